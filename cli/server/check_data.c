/* check_data.c - detects logs and snapshots that end before syncedZxid, as a restored copy does,
 * a member that waits because it has no data, and data that may exceed the limit of the tree.
 *
 * It loads no tree, because it may share its memory limit with a running server.
 * `terrarium recover` loads all of the data. */
#include "base/array.h"
#include "base/minmax.h"
#include "cli/server/check.h"
#include "command/files.h"
#include "protocol/store/store_log.h"
#include "tree/txn.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_ROOM   4200u
#define PIECE_BYTES 65536u

static void data_path(char path[PATH_ROOM], struct span directory, const char *name)
{
    snprintf(path, PATH_ROOM, "%.*s/version-2/%s", (int)directory.len, (const char *)directory.at,
             name);
}

int64_t check_newest_file(struct span directory, const char *prefix, int64_t below)
{
    char path[PATH_ROOM];
    int64_t newest = -1;
    struct dirent *entry;
    DIR *stream;

    data_path(path, directory, "");
    stream = opendir(path);
    while (stream != NULL && (entry = readdir(stream)) != NULL) {
        if (strncmp(entry->d_name, prefix, strlen(prefix)) == 0 &&
            strstr(entry->d_name, ".tmp") == NULL) {
            int64_t zxid = strtoll(entry->d_name + strlen(prefix), NULL, 16);

            newest = zxid > newest && zxid < below ? zxid : newest;
        }
    }
    if (stream != NULL) {
        closedir(stream);
    }
    return newest;
}

bool check_has_data(const struct config *config)
{
    return check_newest_file(config->log_dir, "log.", INT64_MAX) >= 0 ||
           check_newest_file(config->data_dir, "snapshot.", INT64_MAX) >= 0;
}

bool check_read_mark(const struct config *config, struct store_mark *mark)
{
    char path[PATH_ROOM];
    struct cli_text file;

    data_path(path, config->data_dir, MARK_FILE);
    if (access(path, R_OK) != 0 || !cli_read(path, &file)) {
        return false;
    }
    if (!mark_find(span_make(file.at, file.len), mark)) {
        *mark = MARK_NONE;
    }
    free(file.at);
    return true;
}

/* The intact part of a log. */
struct data_log {
    int64_t last;  /* zxid; 0 if it has no record */
    int64_t bytes; /* of its transactions after a given zxid */
};

static struct data_log data_read_log(struct check *check, int64_t first, int64_t after)
{
    static uint8_t piece[PIECE_BYTES];
    char name[32];
    char path[PATH_ROOM];
    struct log_reader reader;
    struct log_record record;
    enum log_next next = LOG_NEXT_MORE;
    struct data_log log = {};
    FILE *file;

    snprintf(name, sizeof name, "log.%" PRIx64, (uint64_t)first);
    data_path(path, check->config.log_dir, name);
    file = fopen(path, "rb");
    if (file == NULL) {
        return log;
    }
    log_reader_init(&reader, check->mem, TXN_BYTES_MAX);
    while (next == LOG_NEXT_MORE) {
        // NOLINTNEXTLINE(clang-analyzer-unix.Stream): after a short piece, the reader wants no more
        size_t len = fread(piece, 1, sizeof piece, file);

        if (log_reader_feed(&reader, span_make(piece, len), len < sizeof piece) != ERR_OK) {
            break;
        }
        while ((next = log_reader_next(&reader, &record)) == LOG_NEXT_RECORD) {
            log.last = record.zxid;
            log.bytes += record.zxid > after ? (int64_t)record.txn.len : 0;
        }
    }
    log_reader_drop(&reader);
    fclose(file);
    return log;
}

static int64_t data_last_zxid(struct check *check)
{
    int64_t snapshot = check_newest_file(check->config.data_dir, "snapshot.", INT64_MAX);
    int64_t log = INT64_MAX;
    int64_t last = 0;

    while (last == 0 && (log = check_newest_file(check->config.log_dir, "log.", log)) >= 0) {
        last = data_read_log(check, log, snapshot).last;
    }
    return MAX(snapshot, last);
}

/* A member ignores a mark that another program has outdated (store_mark_load). */
static bool data_mark_counts(const struct config *config, const struct store_mark *mark)
{
    char path[PATH_ROOM];
    char epoch[32];

    data_path(path, config->data_dir, "acceptedEpoch");
    return config->standalone || !cli_first_line(path, epoch, sizeof epoch) ||
           mark->accepted >= strtoll(epoch, NULL, 10);
}

static bool data_has_initialize(struct span directory)
{
    char path[PATH_ROOM];

    snprintf(path, sizeof path, "%.*s/initialize", (int)directory.len, (const char *)directory.at);
    return access(path, F_OK) == 0;
}

/* Has a server started here without data, and not synchronised since (store_is_empty)? A directory
 * in which none has started yet is usually that of a new ensemble, and needs no warning. */
static bool data_is_of_empty_member(const struct config *config)
{
    char path[PATH_ROOM];
    char current[32];
    char accepted[32];

    data_path(path, config->data_dir, "currentEpoch");
    if (access(path, R_OK) != 0 || !cli_first_line(path, current, sizeof current) ||
        current[0] != '0') {
        return false;
    }
    if (strcmp(current, "0") != 0) {
        return true; /* a leading zero */
    }
    data_path(path, config->data_dir, "acceptedEpoch");
    return cli_first_line(path, accepted, sizeof accepted) && strcmp(accepted, "0") == 0 &&
           check_newest_file(config->data_dir, "snapshot.", INT64_MAX) <= 0 &&
           check_newest_file(config->log_dir, "log.", INT64_MAX) < 0;
}

static void data_check_empty_member(struct check *check)
{
    const struct config *config = &check->config;

    if (config->standalone || !membership_is_voter(&config->membership, config->own_id) ||
        data_has_initialize(config->data_dir) || data_has_initialize(config->log_dir) ||
        !data_is_of_empty_member(config)) {
        return;
    }
    check_warning(check, check_line_of(check, "dataDir"),
                  "dataDir: this member has not synchronised since it started without data, so if "
                  "another server has data, it waits for a leader or for all other voters: start "
                  "them. If their data is lost for good, create an empty file \"initialize\" in "
                  "dataDir and restart");
}

/* A small znode counts about three times its bytes in a file. */
constexpr int64_t TREE_BYTES_PER_FILE_BYTE = 4;
constexpr int64_t COMPRESSION_RATIO = 10;

/* The size of a snapshot without compression, which is a guess if it is compressed. */
static int64_t data_snapshot_bytes(const struct config *config, int64_t zxid)
{
    static const char *const endings[] = {"", ".gz", ".snappy"};

    for (size_t i = 0; i < ARRAY_COUNT(endings); i++) {
        char name[48];
        char path[PATH_ROOM];
        struct stat status;

        snprintf(name, sizeof name, "snapshot.%" PRIx64 "%s", (uint64_t)zxid, endings[i]);
        data_path(path, config->data_dir, name);
        if (stat(path, &status) == 0) {
            return i == 0 ? status.st_size : status.st_size * COMPRESSION_RATIO;
        }
    }
    return 0;
}

/* Do the newest snapshot and the transactions after it have more than `most` bytes? */
static bool data_exceeds(struct check *check, int64_t most)
{
    const int64_t snapshot = check_newest_file(check->config.data_dir, "snapshot.", INT64_MAX);
    int64_t bytes = data_snapshot_bytes(&check->config, snapshot);
    int64_t log = INT64_MAX;

    while (bytes <= most && log > snapshot &&
           (log = check_newest_file(check->config.log_dir, "log.", log)) >= 0) {
        bytes += data_read_log(check, log, snapshot).bytes;
    }
    return bytes > most;
}

/* A server of this release reports the exact size itself. */
static void data_check_tree_limit(struct check *check)
{
    const int64_t limit = check->config.tree_bytes_max;

    if (limit <= 0 || !check_is_upgrade(check) ||
        !data_exceeds(check, limit / TREE_BYTES_PER_FILE_BYTE)) {
        return;
    }
    check_upgrade(check, check_line_of(check, "terrarium.maxTreeBytes"), CHECK_ADVISED,
                  "if approximate_data_size plus 215 times znode_count, both from mntr, is near "
                  "the limit, raise the server's memory limit or terrarium.maxTreeBytes",
                  "the tree is now limited to %" PRId64 " bytes, and this data may be larger. It "
                  "then still loads, but writes that grow it fail with QUOTAEXCEEDED",
                  limit);
}

void check_data(struct check *check)
{
    const struct config *config = &check->config;
    struct store_mark mark;
    int64_t last;

    data_check_empty_member(check);
    data_check_tree_limit(check);
    /* After an error, the logs may only be unreadable or in the wrong directory. */
    if (check->running || check->errors > 0 || !check_read_mark(config, &mark) ||
        !data_mark_counts(config, &mark)) {
        return;
    }
    last = data_last_zxid(check);
    if (last < mark.zxid) {
        (config->standalone ? check_error : check_warning)(
            check, check_line_of(check, "dataDir"),
            "dataDir: the data ends at zxid 0x%" PRIx64 ", but " MARK_FILE " records 0x%" PRIx64
            ", so the server %s: if these files are a backup or a copy of a running server, run "
            "`terrarium recover --accept-backup` with this configuration file; otherwise the disk "
            "has lost data",
            (uint64_t)last, (uint64_t)mark.zxid,
            config->standalone ? "cannot start" : "waits for a leader that has the rest");
    }
}
