#include "cli/server/server_log.h"

#include "base/minmax.h"
#include "base/text.h"
#include "cli/server/server_audit.h"
#include "cli/server/server_away.h"
#include "cli/server/server_debug.h"
#include "cli/server/server_incident.h"
#include "cli/server/server_limit_text.h"
#include "cli/server/server_peer_login.h"
#include "cli/server/server_phrase.h"
#include "cli/server/server_sasl.h"
#include "cli/server/systemd.h"
#include "live/os/log_queue.h"
#include "live/os/owner.h"
#include "protocol/reason.h"
#include "protocol/trace.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* A leader steps down for a voter with a later epoch, but not for any other server. */
#define SERVER_EPOCH_ADVICE                                                                      \
    ". If this repeats, check that this server's dataDir belongs to this ensemble. If it does, " \
    "run the admin command hand_over on the leader until its epoch is high enough"

/* Enough for a message with two paths, or with the server lines of a large ensemble. */
#define SERVER_TRACE_MAX 16384u
#define SERVER_LINE_MAX  (SERVER_TRACE_MAX + SERVER_LOG_STAMP)
#define SERVER_REPEAT_S  10

bool server_log_open(struct server_log *log)
{
    int fd = STDERR_FILENO;

    if (log->path != NULL) {
        fd = owner_open(log->path, O_WRONLY | O_APPEND, 0640);
        if (fd < 0) {
            return false;
        }
    }
    log->fd = fd;
    log->journal = systemd_is_journal(fd);
    return true;
}

void server_log_id(struct server_log *log)
{
    char line[64];

    if (log->has_id) {
        snprintf(line, sizeof line, "this server has the id %" PRId64, log->id);
        server_log_line(log, "INFO", span_text(line));
    }
}

void server_log_reopen(void *context)
{
    struct server_log *log = context;
    int old = log->fd;
    char why[4352];

    server_audit_reopen(log);
    if (log->path == NULL) {
        return;
    }
    if (!server_log_open(log)) { /* keep writing to the old one */
        snprintf(why, sizeof why,
                 "cannot reopen the log file %s: %s; still writing to the old file", log->path,
                 strerror(errno));
        server_log_line(log, "ERROR", span_text(why));
        return;
    }
    log_queue_close(old);
    log->last[0] = '\0';
    server_log_line(log, "INFO", span_text("reopened the log file"));
    server_log_id(log);
}

/* The priority prefix of syslog, as the journal expects it on standard error. */
static int server_priority(char buffer[SERVER_LOG_STAMP], const char *level)
{
    static const int numbers[CONFIG_LOG_UNKNOWN + 1] = {7, 6, 4, 3, 6};

    return snprintf(buffer, SERVER_LOG_STAMP, "<%d>",
                    numbers[config_find_log_level(span_text(level))]);
}

int server_log_stamp(const struct server_log *log, char buffer[SERVER_LOG_STAMP], const char *level)
{
    struct timespec now;
    struct tm parts;
    char date[64];

    if (log->journal) {
        return server_priority(buffer, level);
    }
    clock_gettime(CLOCK_REALTIME, &now);
    localtime_r(&now.tv_sec, &parts);
    strftime(date, sizeof date, "%Y-%m-%d %H:%M:%S", &parts);
    return snprintf(buffer, SERVER_LOG_STAMP, "%s,%03ld %-5s ", date, now.tv_nsec / 1000000, level);
}

/* Each line is a single write, so that lines of several processes do not mix in one file. */
static void server_write(const struct server_log *log, const char *level, struct span text)
{
    char stamp[SERVER_LOG_STAMP];
    char line[SERVER_LINE_MAX];
    int len;

    (void)server_log_stamp(log, stamp, level);
    len = snprintf(line, sizeof line, "%s%.*s\n", stamp, (int)text.len, (const char *)text.at);
    if (len >= (int)sizeof line) {
        len = (int)sizeof line;
        line[len - 1] = '\n';
    }
    if (len > 0) {
        log_queue_write(log->fd, &(struct iovec){.iov_base = line, .iov_len = (size_t)len}, 1,
                        false);
    }
    if (strcmp(level, "ERROR") == 0) {
        log_queue_settle(); /* the process may be about to exit */
    }
}

/* Does this line repeat the previous one within a short time? Clients must not be able to fill the
 * disk with repeats, for example by opening a thousand empty connections. */
static bool server_is_repeat(struct server_log *log, struct span text)
{
    struct timespec now;
    char kept[sizeof log->last];
    bool same;

    clock_gettime(CLOCK_MONOTONIC, &now);
    snprintf(kept, sizeof kept, "%.*s", (int)text.len, (const char *)text.at);
    same = strcmp(kept, log->last) == 0 && now.tv_sec - log->last_s < SERVER_REPEAT_S;
    if (!same) {
        memcpy(log->last, kept, sizeof kept);
        log->last_s = now.tv_sec;
    }
    return same;
}

/* ---- lines of Apache's server that test suites and compose files wait for ---- */

/* Scripts connect as soon as they see these lines, so hold them back until clients are served.
 * Returns false for any other line, or if clients are already served. */
static bool server_keep_awaited(struct server_log *log, struct span text)
{
    static const char *const begins[] = {"binding to port ", "Started AdminServer "};
    size_t len = strlen(log->awaited);

    for (size_t i = 0; i < sizeof begins / sizeof begins[0] && !log->ready; i++) {
        if (text.len > strlen(begins[i]) && memcmp(text.at, begins[i], strlen(begins[i])) == 0) {
            snprintf(log->awaited + len, sizeof log->awaited - len, "%.*s\n", (int)text.len,
                     (const char *)text.at);
            return true;
        }
    }
    return false;
}

static bool server_is_same_file(int a, int b)
{
    struct stat first;
    struct stat second;

    return fstat(a, &first) == 0 && fstat(b, &second) == 0 && first.st_dev == second.st_dev &&
           first.st_ino == second.st_ino;
}

static void server_log_awaited(struct server_log *log)
{
    struct server_log out = {.fd = STDOUT_FILENO};
    bool logged = log->level <= CONFIG_LOG_INFO;
    bool printed = log->announce && !(logged && server_is_same_file(log->fd, STDOUT_FILENO));
    const char *line = log->awaited;
    size_t len;

    if (log->ready) {
        return;
    }
    log->ready = true;
    for (; *line != '\0'; line += len + 1) {
        len = strcspn(line, "\n");
        if (logged) {
            server_write(log, "INFO", span_make(line, len));
        }
        if (printed) {
            server_write(&out, "INFO", span_make(line, len));
        }
        if (line[len] == '\0') {
            return;
        }
    }
}

void server_log_line(void *context, const char *level, struct span text)
{
    struct server_log *log = context;
    char buffer[64];

    if (server_keep_awaited(log, text) || config_find_log_level(span_text(level)) < log->level) {
        return;
    }
    if (server_is_repeat(log, text)) {
        log->repeats += 1;
        return;
    }
    if (log->repeats > 0) {
        snprintf(buffer, sizeof buffer, "last message repeated %" PRIu32 " times", log->repeats);
        log->repeats = 0;
        server_write(log, log->level <= CONFIG_LOG_INFO ? "INFO" : "WARN", span_text(buffer));
    }
    server_write(log, level, text);
}

static const char *const server_roles[] = {"loading", "looking",   "following",
                                           "leading", "observing", "standalone"};

static const char *server_role_name(uint64_t role)
{
    return role < sizeof server_roles / sizeof server_roles[0] ? server_roles[role] : "?";
}

/* ", epoch 3"; empty if there is no epoch, as for a standalone server. */
static const char *server_epoch(uint64_t epoch, char buffer[32])
{
    buffer[0] = '\0';
    if ((int64_t)epoch >= 0) {
        snprintf(buffer, 32, ", epoch %" PRIu64, epoch);
    }
    return buffer;
}

#define SERVER_PAUSE_S 60

/* Report the recovery. Warn if there is no snapshot and no txn, and db.autocreate=false keeps the
 * server from starting empty. */
static const char *server_recovered_text(const struct effect *trace, char buffer[SERVER_TRACE_MAX])
{
    char epoch[32];

    if (trace->a == 0 && trace->b == UINT64_MAX) {
        snprintf(buffer, SERVER_TRACE_MAX,
                 "there is no data, and db.autocreate=false: this server cannot vote until it has "
                 "synced from a leader. For a new ensemble, create an empty file \"initialize\" in "
                 "every dataDir and restart");
        return "WARN";
    }
    snprintf(buffer, SERVER_TRACE_MAX,
             "loaded the data up to zxid 0x%" PRIx64 ", starting from snapshot 0x%" PRIx64 "%s",
             trace->a, trace->b, server_epoch(trace->c, epoch));
    return "INFO";
}

static const char *server_awaits_text(const struct effect *trace, char buffer[SERVER_TRACE_MAX])
{
    snprintf(buffer, SERVER_TRACE_MAX,
             "this server has not synchronised since it started without data, so it does not vote "
             "until it hears from %s %.*s, which may have writes that the others lack. If that "
             "data is lost for good, create an empty file \"initialize\" in dataDir and restart",
             trace->a == 1 ? "server" : "servers", (int)trace->bytes.len,
             (const char *)trace->bytes.at);
    return "WARN";
}

/* Format the trace event and return its log level; NULL if the event is only for checkers. */
static const char *server_trace_text(const struct effect *trace, char buffer[SERVER_TRACE_MAX])
{
    const char *level = "INFO";
    char epoch[32];

    switch (trace->id) {
    case TRACE_RECOVERED:
        return server_recovered_text(trace, buffer);
    case TRACE_AWAITS_VOTERS:
        return server_awaits_text(trace, buffer);
    case TRACE_ROLE:
        snprintf(buffer, SERVER_TRACE_MAX, "server state is now %s%s", server_role_name(trace->a),
                 server_epoch(trace->b, epoch));
        break;
    case TRACE_ELECTED:
        snprintf(buffer, SERVER_TRACE_MAX,
                 "server %" PRId64 " was elected leader in round %" PRIu64 ": %.*s",
                 (int64_t)trace->a, trace->b, (int)trace->bytes.len, (const char *)trace->bytes.at);
        break;
    case TRACE_ESTABLISHED:
        snprintf(buffer, SERVER_TRACE_MAX,
                 "this server leads epoch %" PRIu64 " with %" PRIu64 " synchronised learners",
                 trace->a, trace->c);
        break;
    case TRACE_SERVING:
        snprintf(buffer, SERVER_TRACE_MAX, "serving clients as %s%s, zxid 0x%" PRIx64,
                 server_role_name(trace->a), server_epoch(trace->b, epoch), trace->c);
        break;
    case TRACE_RETIRED:
        snprintf(buffer, SERVER_TRACE_MAX, "this server stops %s: %.*s (reason: %s)%s",
                 server_role_name(trace->a), (int)trace->bytes.len, (const char *)trace->bytes.at,
                 reason_code(reason_of(trace->bytes)),
                 reason_of(trace->bytes) == REASON_LEADER_EPOCH_LOWER ? SERVER_EPOCH_ADVICE : "");
        level = "WARN";
        break;
    case TRACE_SYNC_CHOICE:
        snprintf(buffer, SERVER_TRACE_MAX,
                 "synchronising server %" PRId64 " with %s from zxid 0x%" PRIx64, (int64_t)trace->a,
                 trace->b == SYNC_DIFF    ? "DIFF"
                 : trace->b == SYNC_TRUNC ? "TRUNC"
                                          : "SNAP",
                 trace->c);
        break;
    case TRACE_SNAPSHOT:
        snprintf(buffer, SERVER_TRACE_MAX,
                 "wrote a snapshot at zxid 0x%" PRIx64 ", %" PRIu64 " bytes", trace->a, trace->b);
        break;
    case TRACE_PEER_REFUSED:
        snprintf(buffer, SERVER_TRACE_MAX,
                 "closed the connection to server %" PRId64 ": %.*s (reason: %s)",
                 (int64_t)trace->a, (int)trace->bytes.len, (const char *)trace->bytes.at,
                 reason_code(reason_of(trace->bytes)));
        level = "WARN";
        break;
    case TRACE_CONFIG:
        snprintf(buffer, SERVER_TRACE_MAX,
                 "ensemble members in configuration version 0x%" PRIx64 ": %.*s", trace->a,
                 (int)trace->bytes.len, (const char *)trace->bytes.at);
        break;
    case TRACE_PAUSED:
    case TRACE_SESSION_EXPIRED:
    case TRACE_SESSION_CLOSED:
        return server_incident_text(trace, buffer, SERVER_TRACE_MAX);
    case TRACE_CLIENTS_KEPT:
        snprintf(buffer, SERVER_TRACE_MAX,
                 "kept %" PRIu64 " clients connected for %" PRIu64 " ms without a leader; %" PRIu64
                 " clients had to reconnect",
                 trace->a, trace->c, trace->b);
        break;
    default:
        return NULL;
    }
    return level;
}

/* Rate limit: returns false if a line of this kind was logged recently. Otherwise sets *suppressed
 * to the number of lines suppressed since the last one. */
static bool server_may_log(struct server_pause *pause, uint32_t *suppressed)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    if (pause->logged_s != 0 && now.tv_sec - pause->logged_s < SERVER_PAUSE_S) {
        pause->suppressed++;
        return false;
    }
    *suppressed = pause->suppressed;
    *pause = (struct server_pause){.logged_s = now.tv_sec};
    return true;
}

/* There may be a mismatch with every transaction, so limit the lines. */
static bool server_digest_text(struct server_log *log, const struct effect *trace,
                               char buffer[SERVER_TRACE_MAX])
{
    uint32_t suppressed;

    if (!server_may_log(&log->digest, &suppressed)) {
        return false;
    }
    snprintf(buffer, SERVER_TRACE_MAX,
             "digest mismatch at zxid 0x%" PRIx64 ": expected 0x%" PRIx64
             ", but this server's tree has 0x%" PRIx64
             " (%u more since the last such line). This server's data may differ from that of the "
             "others. Compare the output of the four-letter word `hash` on all servers. To repair "
             "an ensemble member, stop it, move its version-2 directories away and restart it",
             trace->a, trace->b, trace->c, suppressed);
    return true;
}

/* Many misconfigured clients may reconnect all the time, so limit the lines. */
static bool server_ensemble_text(struct server_log *log, const struct effect *trace,
                                 char buffer[SERVER_TRACE_MAX])
{
    char name[100];
    struct text text;
    uint32_t suppressed;

    if (!server_may_log(&log->ensemble, &suppressed)) {
        return false;
    }
    text_init(&text, name, sizeof name);
    text_quoted(&text, trace->bytes); /* untrusted text */
    snprintf(buffer, SERVER_TRACE_MAX,
             "closed the connection of session 0x%" PRIx64
             ": it expects the ensemble \"%s\", which is not in ensembleAuthName (%u more since "
             "the last such line)",
             trace->a, name, suppressed);
    return true;
}

/* Every write beyond a limit causes a trace event, so limit the lines. */
static bool server_quota_text(struct server_log *log, const struct effect *trace,
                              char buffer[SERVER_TRACE_MAX])
{
    char path[4096];
    struct text text;
    uint32_t suppressed;

    if (!server_may_log(&log->quota, &suppressed)) {
        return false;
    }
    text_init(&text, path, sizeof path);
    text_quoted(&text, trace->bytes);
    snprintf(buffer, SERVER_TRACE_MAX,
             "quota of %s exceeded: %" PRId64 " %s, the limit is %" PRId64
             "%s (%u more since the last such line)",
             path, (int64_t)trace->a, (trace->c & QUOTA_TRACE_BYTES) != 0 ? "bytes" : "nodes",
             (int64_t)trace->b,
             (trace->c & QUOTA_TRACE_REFUSED) != 0 ? "; the write was rejected" : "", suppressed);
    return true;
}

/* NULL unless the event is about the limit of the tree. */
static const char *server_tree_text(struct server_log *log, const struct effect *trace,
                                    char buffer[SERVER_TRACE_MAX])
{
    uint32_t suppressed = 0;
    const bool is_logged = trace->id == TRACE_TREE_FULL
                               ? server_may_log(&log->tree_full, &suppressed)
                               : trace->id == TRACE_TREE_FILLS || trace->id == TRACE_TREE_HAS_ROOM;

    return is_logged ? server_limit_text(trace, suppressed, buffer, SERVER_TRACE_MAX) : NULL;
}

/* Data was replaced, or soon will be, and there may be no other copy. */
static const char *server_replaced_text(const struct effect *trace, char buffer[SERVER_TRACE_MAX])
{
    if (trace->id == TRACE_OVERWRITES && trace->bytes.len > 0) {
        snprintf(buffer, SERVER_TRACE_MAX,
                 "the history of server %" PRId64 " up to zxid 0x%" PRIx64
                 " is about to be replaced by that of this ensemble, which ends at zxid 0x%" PRIx64
                 ". The last commit that this server knows of is zxid %.*s. The leader sent no "
                 "proof that it has that commit (Apache sends none), so the old files are kept. "
                 "This is normal after a change of leader: only uncommitted transactions are lost, "
                 "unless a member's data was deleted, replaced or used standalone",
                 (int64_t)trace->a, trace->b, trace->c, (int)trace->bytes.len,
                 (const char *)trace->bytes.at);
        return "WARN";
    }
    if (trace->id == TRACE_OVERWRITES) {
        snprintf(buffer, SERVER_TRACE_MAX,
                 "the history of server %" PRId64 " up to zxid 0x%" PRIx64
                 " is about to be replaced by that of this ensemble, which ends at zxid 0x%" PRIx64
                 " and may not contain it. To keep that server's data instead, run `terrarium "
                 "recover DATADIR` on it for instructions",
                 (int64_t)trace->a, trace->b, trace->c);
        return "WARN";
    }
    snprintf(buffer, SERVER_TRACE_MAX,
             "version-2/replaced-%" PRIu64
             ".* holds this server's previous data up to zxid 0x%" PRIx64 " (%" PRIu64
             " bytes), which was replaced. The server never deletes these files. Run `terrarium "
             "recover DATADIR` to see how to restore or delete them",
             trace->a, trace->c, trace->b);
    return "WARN";
}

/* The conflict is noticed again and again, so limit the lines. */
static bool server_same_id_text(struct server_log *log, const struct effect *trace,
                                char buffer[SERVER_TRACE_MAX])
{
    uint32_t suppressed;

    if (!server_may_log(&log->same_id, &suppressed)) {
        return false;
    }
    snprintf(buffer, SERVER_TRACE_MAX,
             "two servers claim to be server %" PRId64
             ", from %.*s (%u more since the last such line). Unless one of them has been "
             "permanently removed, one has a wrong myid file, for example because its machine was "
             "cloned. Set myid to the number of its own server line and restart it",
             (int64_t)trace->a, (int)trace->bytes.len, (const char *)trace->bytes.at, suppressed);
    return true;
}

/* The address can come from the peer's opening message, so it is untrusted text. */
static const char *server_silent_text(const struct effect *trace, char buffer[SERVER_TRACE_MAX])
{
    char address[1100];
    struct text text;

    if (trace->c == 0) {
        snprintf(buffer, SERVER_TRACE_MAX, "server %" PRId64 " responds on its election port again",
                 (int64_t)trace->a);
        return "INFO";
    }
    text_init(&text, address, sizeof address);
    text_quoted(&text, trace->bytes);
    snprintf(buffer, SERVER_TRACE_MAX,
             "server %" PRId64 " has not responded for %" PRIu64
             " s, although its election port %s accepts connections (%" PRIu64
             " so far). If a proxy, a sidecar or a published container port accepts them, check "
             "that the server behind it is running and reachable. Otherwise check that server's "
             "log, its server lines and its sslQuorum setting",
             (int64_t)trace->a, trace->b / 1000u, address, trace->c);
    return "WARN";
}

/* A learner's id is only its own claim, so the line has its address, too. */
static const char *server_faulty_text(const struct effect *trace, char buffer[SERVER_TRACE_MAX])
{
    enum reason reason = reason_of(trace->bytes);
    struct span sentence = reason_text(reason);
    size_t from = MIN(sentence.len + 2, trace->bytes.len);
    int len = (int)(trace->bytes.len - from);

    snprintf(buffer, SERVER_TRACE_MAX,
             "%s%.*s%sserver %" PRId64 " has violated the protocol on %" PRIu64
             " connections: %.*s (reason: %s). Backing off from it for %" PRIu64
             " ms. That server is faulty, or the network alters its packets; stop it and check its "
             "software and hardware",
             len > 0 ? "the peer at " : "", len, (const char *)trace->bytes.at + from,
             len > 0 ? " that claims to be " : "", (int64_t)trace->a, trace->b, (int)sentence.len,
             (const char *)sentence.at, reason_code(reason), trace->c);
    return "ERROR";
}

static const char *server_unconfirmed_text(const struct effect *trace,
                                           char buffer[SERVER_TRACE_MAX])
{
    snprintf(buffer, SERVER_TRACE_MAX,
             "closed the connection of session 0x%" PRIx64 " (timeout %" PRIu64
             " ms): no quorum confirmed its heartbeats in time, so it may expire. Check the"
             " network between the servers. Connections closed for this reason since the last"
             " such line: %" PRIu64,
             trace->a, trace->b, trace->c);
    return "WARN";
}

static const char *server_lag_text(const struct effect *trace, char buffer[SERVER_TRACE_MAX])
{
    if (trace->b == 0) {
        snprintf(buffer, SERVER_TRACE_MAX, "server %" PRId64 " has caught up", (int64_t)trace->a);
        return "INFO";
    }
    snprintf(buffer, SERVER_TRACE_MAX,
             "server %" PRId64 " is %" PRIu64 ".%" PRIu64 " s and %" PRIu64
             " transactions behind, so its clients get reads and watch events that much late. "
             "Check its disk and the network to it, or lower the rate of writes",
             (int64_t)trace->a, trace->b / 1000, trace->b % 1000 / 100, trace->c);
    return "WARN";
}

static const char *server_stale_text(const struct effect *trace, char buffer[SERVER_TRACE_MAX])
{
    if (trace->a == 0) {
        snprintf(buffer, SERVER_TRACE_MAX,
                 "accepting clients again, because the data is only %" PRIu64 " ms old", trace->b);
        return "INFO";
    }
    snprintf(
        buffer, SERVER_TRACE_MAX,
        "disconnecting all clients, because the log disk is slower than the writes and the "
        "data is %" PRIu64 " ms old (syncLimit). The server continues to replicate, and "
        "accepts clients again below half of that age. Check the disk of dataLogDir, or lower the "
        "rate of writes",
        trace->b);
    return "WARN";
}

static const char *server_discards_text(const struct effect *trace, char buffer[SERVER_TRACE_MAX])
{
    snprintf(buffer, SERVER_TRACE_MAX,
             "discarding the unacknowledged proposals after zxid 0x%" PRIx64
             " and requesting a snapshot, because the log disk would need %" PRIu64
             " ms to write them. Check the disk of dataLogDir",
             trace->a, trace->b);
    return "WARN";
}

static const char *server_login_text(struct server_log *log, const struct effect *trace,
                                     char buffer[SERVER_TRACE_MAX])
{
    uint32_t suppressed;

    return server_may_log(&log->login, &suppressed)
               ? server_sasl_login_text(trace, suppressed, buffer, SERVER_TRACE_MAX)
               : NULL;
}

static const char *server_disk_text(const struct effect *trace, char buffer[SERVER_TRACE_MAX])
{
    if (trace->b != 0) {
        snprintf(buffer, SERVER_TRACE_MAX,
                 "disk: the removal of old files has failed at %.*s: %s. The server continues, and "
                 "will try again. If this repeats, correct the cause before the disk fills up",
                 (int)trace->bytes.len, (const char *)trace->bytes.at,
                 err_text((enum err)trace->a));
        return "WARN";
    }
    snprintf(buffer, SERVER_TRACE_MAX, "disk: %.*s%s%s", (int)trace->bytes.len,
             (const char *)trace->bytes.at, trace->a == ERR_REFUSED ? "" : ": ",
             trace->a == ERR_REFUSED ? "" : err_text((enum err)trace->a));
    return "ERROR";
}

/* The same for trace events about problems with the data or its disk. */
static const char *server_fault_text(struct server_log *log, const struct effect *trace,
                                     char buffer[SERVER_TRACE_MAX])
{
    switch (trace->id) {
    case TRACE_DISK_ERROR:
        return server_disk_text(trace, buffer);
    case TRACE_DIGEST_MISMATCH:
        return server_digest_text(log, trace, buffer) ? "ERROR" : NULL;
    case TRACE_QUOTA_EXCEEDED:
        return server_quota_text(log, trace, buffer) ? "WARN" : NULL;
    case TRACE_WRONG_ENSEMBLE:
        return server_ensemble_text(log, trace, buffer) ? "WARN" : NULL;
    case TRACE_WAS_MEMBER:
        snprintf(
            buffer, SERVER_TRACE_MAX,
            "this standalone server is starting on the data directory of an ensemble member "
            "(version-2/currentEpoch exists). If the other members form a quorum again without "
            "it, the ensemble discards the writes that it accepts now; it then keeps them only "
            "as version-2/replaced-N.*. Before you add members again, empty their data "
            "directories and start this server first");
        return "WARN";
    case TRACE_SET_ASIDE:
    case TRACE_OVERWRITES:
        return server_replaced_text(trace, buffer);
    case TRACE_SAME_ID:
        return server_same_id_text(log, trace, buffer) ? "ERROR" : NULL;
    case TRACE_PEER_SILENT:
        return server_silent_text(trace, buffer);
    case TRACE_STALE:
        return server_stale_text(trace, buffer);
    case TRACE_DISCARDS:
        return server_discards_text(trace, buffer);
    case TRACE_LAGS:
        return server_lag_text(trace, buffer);
    case TRACE_PEER_FAULTY:
        return server_faulty_text(trace, buffer);
    case TRACE_PEER_LOGIN:
        return server_peer_login_text(trace, buffer, SERVER_TRACE_MAX);
    case TRACE_LOGGED_IN:
        return server_login_text(log, trace, buffer);
    case TRACE_SASL_ACLS:
        return server_sasl_acls_text(trace, buffer, SERVER_TRACE_MAX);
    case TRACE_UNCONFIRMED:
        return server_unconfirmed_text(trace, buffer);
    case TRACE_CLIENT_CUT:
        snprintf(buffer, SERVER_TRACE_MAX,
                 "closed the connection of session 0x%" PRIx64 ", which left %" PRIu64
                 " bytes unread or incomplete: %.*s (%" PRIu64
                 " such connections since the last such line)",
                 trace->a, trace->b, (int)trace->bytes.len, (const char *)trace->bytes.at,
                 trace->c);
        return "WARN";
    case TRACE_TURNED_AWAY:
        return server_away_text(trace, buffer, SERVER_TRACE_MAX);
    case TRACE_SLOW_SYNC:
        if (trace->c > trace->a / 2) {
            snprintf(buffer, SERVER_TRACE_MAX,
                     "server: a write to %.*s waited %" PRIu64
                     " ms for the event loop, and only %" PRIu64
                     " ms for the disk. The event loop was busy or got no CPU time: check the "
                     "machine's load, and the CPU limit of the server's container",
                     (int)trace->bytes.len, (const char *)trace->bytes.at, trace->c,
                     trace->a - trace->c);
            return "WARN";
        }
        snprintf(buffer, SERVER_TRACE_MAX,
                 "disk: writing and syncing %.*s took %" PRIu64
                 " ms. All writes wait for this fsync, and sessions may expire meanwhile. Put "
                 "dataLogDir on a dedicated disk, or remove other load from this disk",
                 (int)trace->bytes.len, (const char *)trace->bytes.at, trace->a);
        return "WARN";
    default:
        return NULL;
    }
}

/* A peer whose login this server does not understand tries again several times a second. */
static bool server_is_repeated(struct server_log *log, const struct effect *trace)
{
    uint32_t suppressed;

    return trace->id == TRACE_PEER_REFUSED && reason_of(trace->bytes) == REASON_PEER_USES_SASL &&
           !server_may_log(&log->peer_sasl, &suppressed);
}

void server_log_trace(void *context, const struct effect *trace)
{
    char buffer[SERVER_TRACE_MAX];
    const char *level;
    bool ready;

    if (trace->id == TRACE_AUDIT) {
        server_audit_trace(context, trace);
        return;
    }
    level = server_trace_text(trace, buffer);
    if (level == NULL) {
        level = server_fault_text(context, trace, buffer);
    }
    if (level == NULL) {
        level = server_tree_text(context, trace, buffer);
    }
    if (level == NULL && ((struct server_log *)context)->level == CONFIG_LOG_DEBUG) {
        server_debug_text(trace, buffer, sizeof buffer);
        server_log_line(context, "DEBUG", span_text(buffer));
    }
    if (trace->id == TRACE_DISK_ERROR && trace->a == ERR_REFUSED) {
        ((struct server_log *)context)->refused = true;
    }
    if (level == NULL || server_is_repeated(context, trace)) {
        return;
    }
    server_phrase_append(trace, buffer, sizeof buffer);
    /* A member without a quorum also counts as started: it cannot do more alone. */
    ready = trace->id == TRACE_SERVING || (trace->id == TRACE_ROLE && trace->a == ROLE_LOOKING);
    if (ready) {
        server_log_awaited(context);
    }
    server_log_line(context, level, span_text(buffer));
    if (trace->id == TRACE_RETIRED) {
        server_log_id(context);
    }
    if (trace->id == TRACE_ROLE || trace->id == TRACE_SERVING) {
        systemd_tell(ready, buffer);
    }
}
