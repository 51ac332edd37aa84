#include "cli/incident/messages.h"

#include "base/array.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "base/strings.h"

#include <stdio.h>

constexpr uint32_t SIGNS_MAX = 250'000; /* of each list */
constexpr int64_t WAKING_MAX_MS = 2500;
constexpr int64_t QUIET_MIN_MS = 500;
constexpr int64_t STEP_BACK_MS = 60'000; /* threads may log out of order */
constexpr int64_t SAME_START_MS = 5000;
constexpr size_t HOST_BYTES_MAX = 64;
/* No decimal number of a log is used beyond this, so sums cannot overflow. */
constexpr int64_t NUMBER_MAX = INT64_C(1) << 40u;

/* A message matches only at its start, so a path or other text of a client cannot imitate one. */
struct message {
    enum sign_kind kind;
    const char *start;
    const char *part;  /* that must follow; may be null */
    const char *a, *b; /* what precedes each number; "": `start`; null: there is none */
    const char *host;  /* what precedes the client's host; may be null */
};

/* Source: QuorumPeer, Leader, LearnerHandler, Learner, Follower, ZooKeeperServer; 3.5 to 3.10. */
static const struct message apache_messages[] = {
    {.kind = SIGN_STARTS, .start = "Reading configuration from: "},
    {.kind = SIGN_FAILS, .start = "Unexpected exception, exiting abnormally"},
    {.kind = SIGN_FAILS, .start = "Severe unrecoverable error"},
    {.kind = SIGN_PAUSED, .start = "Detected pause in JVM", .a = "approximately"},
    {.kind = SIGN_SLOW_FSYNC, .start = "fsync-ing the write ahead log", .a = " took"},
    {.kind = SIGN_LOOKS, .start = "New election. ", .a = "zxid="},
    {.kind = SIGN_ELECTED, .start = "LEADING - LEADER ELECTION TOOK"},
    {.kind = SIGN_ELECTED, .start = "FOLLOWING - LEADER ELECTION TOOK"},
    {.kind = SIGN_LEADS, .start = "Have quorum of supporters", .b = "processed zxid:"},
    {.kind = SIGN_SYNCS, .start = "Synchronizing with ", .a = "sid:", .b = "peerLastZxid="},
    {.kind = SIGN_SYNCING, .start = "Getting a diff from the leader"},
    {.kind = SIGN_SYNCING, .start = "Getting a snapshot from leader"},
    {.kind = SIGN_SYNCING, .start = "Truncating log to get in sync"},
    {.kind = SIGN_JOINS, .start = "Learner received UPTODATE message"},
    {.kind = SIGN_LEAVES, .start = "Exception when following the leader"},
    {.kind = SIGN_LEAVES, .start = "Exception when observing the leader"},
    {.kind = SIGN_DROPS, .start = "Unexpected exception causing shutdown while sock still open"},
    {.kind = SIGN_DROPS, .start = "Unexpected exception in LearnerHandler"},
    {.kind = SIGN_EXPIRING, .start = "Expiring session ", .a = "", .b = "timeout of"},
    {.kind = SIGN_REJECTS, .start = "Invalid session ", .a = "", .host = "for client /"},
};

/* Source: cli/server/server_log.c and its neighbours. */
static const struct message terrarium_messages[] = {
    {.kind = SIGN_STARTS, .start = "terrarium ", .part = "(commit "},
    {.kind = SIGN_STOPS, .start = "stopping on signal "},
    {.kind = SIGN_FAILS, .start = "cannot load the data in "},
    {.kind = SIGN_PAUSED, .start = "this server did not run for ", .a = "least", .b = "most"},
    {.kind = SIGN_SLOW_FSYNC, .start = "disk: writing and syncing ", .a = " took"},
    {.kind = SIGN_LOADED, .start = "loaded the data up to zxid ", .a = ""},
    {.kind = SIGN_LOOKS, .start = "server state is now looking"},
    {.kind = SIGN_ELECTED, .start = "server ", .part = " was elected leader in ", .a = ""},
    {.kind = SIGN_LEADS, .start = "this server leads epoch ", .a = ""},
    {.kind = SIGN_LEADS, .start = "serving clients as leading, epoch ", .a = "", .b = "zxid"},
    {.kind = SIGN_SYNCS, .start = "synchronising server ", .a = "", .b = "zxid"},
    {.kind = SIGN_JOINS, .start = "serving clients as following, epoch ", .a = ""},
    {.kind = SIGN_JOINS, .start = "serving clients as observing, epoch ", .a = ""},
    {.kind = SIGN_LEAVES, .start = "this server stops following: ", .part = "(reason: leader-"},
    {.kind = SIGN_LEAVES, .start = "this server stops observing: ", .part = "(reason: leader-"},
    {.kind = SIGN_DROPS,
     .start = "closed the connection to server ",
     .part = "(reason: learner-timeout)",
     .a = ""},
    {.kind = SIGN_HANDS_OVER,
     .start = "this server stops leading: ",
     .part = "(reason: hand-over)"},
    {.kind = SIGN_EXPIRING,
     .start = "session ",
     .part = "[Expiring session ",
     .a = "",
     .b = "expired (timeout",
     .host = "): its client was at "},
    {.kind = SIGN_REJECTS,
     .start = "rejected client ",
     .part = " is unknown: it has expired",
     .a = "[Invalid session",
     .host = ""},
    {.kind = SIGN_CLIENT, .start = "the leader has expired session ", .a = "", .host = "was at "},
};

static struct span leading(struct span text, const char *characters)
{
    struct span run = span_make(text.at, 0);

    while (run.len < text.len && text.at[run.len] != 0 &&
           strchr(characters, text.at[run.len]) != nullptr) {
        run.len++;
    }
    return run;
}

/* INCIDENT_NONE if there is none. A session id may be negative. */
static int64_t number_after(struct span text, const char *marker)
{
    uint64_t number;

    if (marker == nullptr || !lines_find(text, marker, &text)) {
        return INCIDENT_NONE;
    }
    text = text_trim(text);
    if (span_cut_prefix(&text, "0x")) {
        return text_parse_hex(leading(text, "0123456789abcdef"), &number) == ERR_OK
                   ? (int64_t)number
                   : INCIDENT_NONE;
    }
    if (text_parse_u64(leading(text, "0123456789"), &number) != ERR_OK || number > NUMBER_MAX) {
        return INCIDENT_NONE;
    }
    return (int64_t)number;
}

static const struct message *find_row(const struct message *rows, uint32_t count, struct span text)
{
    struct span rest;

    for (uint32_t i = 0; text.len > 0 && i < count; i++) {
        if (text.at[0] == (uint8_t)rows[i].start[0] && span_has_prefix(text, rows[i].start) &&
            (rows[i].part == nullptr || lines_find(text, rows[i].part, &rest))) {
            return &rows[i];
        }
    }
    return nullptr;
}

static const struct message *find_own_row(struct span text)
{
    return find_row(terrarium_messages, ARRAY_COUNT(terrarium_messages), text);
}

/* ---- what a line tells about its server ---- */

static void take_id(struct log_source *source, int64_t id)
{
    if (id >= 0) {
        source->has_two_ids |= source->id != INCIDENT_NONE && source->id != id;
        source->id = id;
        source->is_zookeeper = true;
    }
}

static void take_release(struct log_source *source, struct span text)
{
    const struct span release = leading(text, "0123456789.");

    snprintf(source->release, sizeof source->release, "%.*s",
             (int)MIN(release.len, sizeof source->release - 1), (const char *)release.at);
}

/* A zoo.cfg takes precedence. */
static void take_setting(struct span text, const char *start, int64_t *setting)
{
    if (*setting == 0 && span_cut_prefix(&text, start)) {
        const int64_t number = number_after(text, "");

        *setting = MIN(MAX(number, 0), SETTINGS_NUMBER_MAX);
    }
}

static void take_facts(struct incident *incident, struct log_source *source,
                       const struct log_line *line)
{
    struct span text = line->message;

    take_setting(text, "tickTime set to ", &incident->settings.tick_ms);
    take_setting(text, "Created server with tickTime ", &incident->settings.tick_ms);
    take_setting(text, "initLimit set to ", &incident->settings.init_ticks);
    take_setting(text, "syncLimit set to ", &incident->settings.sync_ticks);
    if (span_cut_prefix(&text, "this server has the id ")) {
        take_id(source, number_after(text, ""));
        source->is_terrarium = true;
        source->logs_pauses = true; /* both lines came with the same release */
    } else if (span_cut_prefix(&text, "New election. My id =")) {
        take_id(source, number_after(text, ""));
    } else if (span_has_prefix(text, "server state is now leading")) {
        take_id(source, source->elected);
    } else if (span_cut_prefix(&text, "Server environment:zookeeper.version=") ||
               span_cut_prefix(&text, "terrarium ")) {
        take_release(source, text);
    } else if (source->id == INCIDENT_NONE) {
        take_id(source, number_after(line->header, "[myid:"));
        take_id(source, number_after(line->header, "[myid="));
    }
}

static void take_time(struct log_source *source, int64_t ms)
{
    /* A leader that wakes logs a few lines, and steps down only at its next tick. */
    const bool is_waking = source->quiet_from_ms != INCIDENT_BEFORE &&
                           ms < source->quiet_to_ms + WAKING_MAX_MS &&
                           ms - source->last_ms < source->quiet_to_ms - source->quiet_from_ms;

    if (ms - source->last_ms >= QUIET_MIN_MS && !is_waking) {
        source->quiet_from_ms = source->last_ms;
        source->quiet_to_ms = ms;
    }
    source->steps_back |= ms < source->last_ms - STEP_BACK_MS;
    source->first_ms = MIN(source->first_ms, ms);
    source->last_ms = ms;
}

/* ---- signs ---- */

/* The thread's name in `[LearnerHandler-/10.0.0.2:32773:LearnerHandler@629]` ends with the port. */
static uint64_t thread_hash_of(struct span header)
{
    return lines_find(header, "LearnerHandler-/", &header)
               ? hash_bytes(leading(header, "0123456789abcdef.:[]"), 0) | 1u
               : 0;
}

static int64_t learner_of(const struct log_source *source, uint64_t thread_hash)
{
    for (uint32_t i = 0; i < SOURCE_LEARNERS && thread_hash != 0; i++) {
        if (source->learners[i].thread_hash == thread_hash) {
            return source->learners[i].id;
        }
    }
    return INCIDENT_NONE;
}

/* Apache spreads over several lines what Terrarium has in one. */
static void complete_apache(struct log_source *source, const struct log_line *line,
                            struct sign *sign)
{
    if (sign->kind == SIGN_LOOKS) {
        source->last_zxid = sign->a;
    } else if (sign->kind == SIGN_SYNCING) {
        sign->a = source->last_zxid;
    } else if (sign->kind == SIGN_LEADS) {
        sign->a = sign->b < 0 ? INCIDENT_NONE : (int64_t)((uint64_t)sign->b >> 32u);
        sign->b = source->last_zxid;
    } else if (sign->kind == SIGN_SYNCS && sign->a >= 0) {
        source->learners[sign->a % SOURCE_LEARNERS].thread_hash = thread_hash_of(line->header);
        source->learners[sign->a % SOURCE_LEARNERS].id = sign->a;
    } else if (sign->kind == SIGN_DROPS) {
        sign->a = learner_of(source, thread_hash_of(line->header));
    }
    source->awaits_exception = sign->kind == SIGN_LEAVES || sign->kind == SIGN_DROPS;
}

static void complete_terrarium(struct log_source *source, struct span text, struct sign *sign)
{
    source->is_terrarium = true;
    if (sign->kind == SIGN_ELECTED) {
        source->elected = sign->a;
    } else if (sign->kind == SIGN_LEAVES) {
        sign->by_timeout =
            span_contains(text, "leader-timeout") || span_contains(text, "leader-silent");
    } else if (sign->kind == SIGN_DROPS) {
        sign->by_timeout = true;
    }
}

/* Apache appends the port. */
static uint32_t keep_host(struct incident *incident, struct span text, bool has_port)
{
    const uint32_t offset = (uint32_t)incident->hosts.len;
    struct span host = leading(text, "0123456789abcdef.:[]");

    while (has_port && host.len > 0 && !span_has_suffix(host, ":")) {
        host.len--;
    }
    host.len -= span_has_suffix(host, ":") ? 1 : 0;
    if (host.len == 0 || host.len > HOST_BYTES_MAX) {
        return 0;
    }
    bytes_raw(&incident->hosts, host.at, host.len);
    bytes_u8(&incident->hosts, 0);
    return incident->hosts.failed ? 0 : offset;
}

/* A standalone Apache server reads its configuration twice. */
static bool repeats_start(const struct incident *incident, const struct log_source *source,
                          const struct sign *sign)
{
    const struct sign *last =
        source->last_sign == 0 ? nullptr : &incident->signs.at[source->last_sign - 1];

    return sign->kind == SIGN_STARTS && last != nullptr && last->kind == SIGN_STARTS &&
           !source->is_terrarium && sign->ms - last->ms < SAME_START_MS;
}

/* The period is not exact yet, since time zones and clocks differ. */
static bool is_far_from_period(const struct incident *incident, int64_t ms)
{
    const struct moment *from = &incident->from;
    const struct moment *to = &incident->to;

    return (from->has_date && ms < from->ms - 2 * MOMENT_DAY_MS) ||
           (to->has_date && ms > to->ms + 2 * MOMENT_DAY_MS);
}

static bool has_room(struct incident *incident, const struct sign *sign)
{
    if (sign->kind < SIGN_EXPIRING) {
        if (incident->signs.count == SIGNS_MAX) {
            incident_note(incident,
                          "The logs have more than 250,000 lines about elections, starts and "
                          "stalls, and the further ones were not used. Name fewer files.");
        }
        return incident->signs.count < SIGNS_MAX;
    }
    if (is_far_from_period(incident, sign->ms)) {
        return false;
    }
    if (incident->session_signs.count == SIGNS_MAX) {
        incident_note(incident, "The logs have more than 250,000 lines about expired sessions, and "
                                "the further ones were not used. Give --from and --to a date.");
    }
    return incident->session_signs.count < SIGNS_MAX;
}

/* `rest` follows the start of the message. */
static struct sign sign_make(const struct message *row, struct span rest,
                             const struct log_source *source)
{
    struct sign sign = {.ms = source->last_ms,
                        .kind = row->kind,
                        .a = number_after(rest, row->a),
                        .b = number_after(rest, row->b),
                        .quiet_from_ms = source->quiet_from_ms,
                        .quiet_to_ms = source->quiet_to_ms};

    if (sign.kind == SIGN_PAUSED || sign.kind == SIGN_SLOW_FSYNC) {
        sign.a = MIN(MAX(sign.a, 0), NUMBER_MAX);
        sign.b = MIN(MAX(sign.b, sign.a), NUMBER_MAX);
    }
    return sign;
}

static void take_sign(struct incident *incident, struct log_source *source,
                      const struct log_line *line, int64_t previous_ms)
{
    const struct message *own = find_own_row(line->message);
    const struct message *row =
        own != nullptr ? own
                       : find_row(apache_messages, ARRAY_COUNT(apache_messages), line->message);
    struct span rest;
    struct sign sign;

    if (row == nullptr) {
        return;
    }
    source->is_zookeeper = true;
    rest = span_after(line->message, strlen(row->start));
    sign = sign_make(row, rest, source);
    sign.order = incident->signs.count;
    sign.source = (uint32_t)(source - incident->sources.at);
    if (sign.kind == SIGN_STARTS) {
        sign.quiet_from_ms = previous_ms;
        sign.quiet_to_ms = sign.ms;
    }
    if (repeats_start(incident, source, &sign) || !has_room(incident, &sign)) {
        return;
    }
    if (own != nullptr) {
        complete_terrarium(source, rest, &sign);
    } else {
        complete_apache(source, line, &sign);
    }
    if (sign.kind < SIGN_EXPIRING) {
        INCIDENT_ADD(incident, incident->signs, sign);
        source->last_sign = incident->signs.count;
        return;
    }
    if (row->host != nullptr && lines_find(rest, row->host, &rest)) {
        sign.host = keep_host(incident, rest, own == nullptr);
    }
    INCIDENT_ADD(incident, incident->session_signs, sign);
}

void messages_take(struct incident *incident, uint32_t index, const struct log_line *line)
{
    struct log_source *source = &incident->sources.at[index];
    int64_t previous_ms;
    struct span rest;

    if (source->awaits_exception) {
        source->awaits_exception = false;
        incident->signs.at[source->last_sign - 1].by_timeout =
            lines_find(line->message, "SocketTimeoutException", &rest);
    }
    if (line->clock == LINE_UNDATED || line->clock < source->clock) {
        source->has_undated_signs |=
            source->clock == LINE_UNDATED && find_own_row(line->message) != nullptr;
        return; /* it continues a message, as a stack trace does */
    }
    if (line->clock > source->clock) { /* a start script has printed lines before the server */
        source->clock = line->clock;
        source->first_ms = INCIDENT_NEVER;
        source->last_ms = INCIDENT_BEFORE;
    }
    previous_ms = source->last_ms;
    take_time(source, line->ms);
    take_facts(incident, source, line);
    take_sign(incident, source, line, previous_ms);
}
