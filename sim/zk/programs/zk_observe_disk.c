/* zk_observe_disk.c - derives the trace events about storage from the files of a server. */
#include "sim/zk/programs/zk_programs_in.h"

#include "base/codec/sums.h"
#include "base/minmax.h"
#include "protocol/store/store_log.h"
#include "protocol/wire/wire_jute.h"

/* What the files have. */
struct findings {
    int64_t written, durable, accepted, current;
    int64_t snapshot, snapshot_bytes; /* of the newest one */
};

static void raise_to(int64_t *value, int64_t least)
{
    *value = MAX(least, *value);
}

static void lower_to(int64_t *value, int64_t most)
{
    *value = MIN(most, *value);
}

/* The transaction in the record at `at`; empty if there is no whole and valid one. */
static struct span record_at(struct span log, size_t at, int64_t *zxid)
{
    struct txn_header header;
    struct span txn;

    if (at > log.len || log.len - at < LOG_RECORD_BYTES) {
        return span_text("");
    }
    txn = span_make(log.at + at + 12, peek_u32(log.at + at + 8));
    if (txn.len > log.len - at - LOG_RECORD_BYTES || txn.at[txn.len] != LOG_RECORD_END ||
        peek_u64(log.at + at) != sums_adler32(1, txn) ||
        txn_decode_header(txn, &header) != ERR_OK) {
        return span_text("");
    }
    *zxid = header.zxid;
    return txn;
}

/* Move the mark to the last record of `log`. It starts again if the file was cut or replaced. */
static void mark_advance(struct zk_run *zk, uint32_t process, struct span log,
                         struct zk_log_mark *mark)
{
    int64_t zxid = 0;
    struct span txn;

    if (record_at(log, mark->at, &zxid).len == 0 || zxid != mark->zxid) {
        *mark = (struct zk_log_mark){.end = LOG_HEADER_BYTES};
    }
    while ((process == SIM_NONE || sim_is_up(zk->run->sim, process)) &&
           (txn = record_at(log, mark->end, &zxid)).len > 0) {
        *mark = (struct zk_log_mark){mark->end, mark->end + txn.len + LOG_RECORD_BYTES, zxid};
        if (process != SIM_NONE) {
            zk_observe_txn(zk, process, txn);
        }
    }
}

static void scan_log(struct zk_run *zk, uint32_t process, uint64_t first, struct span log,
                     size_t synced, struct findings *found)
{
    struct zk_observed *server = zk_observed(zk, process);
    uint32_t i = 0;

    while (i < server->log_count && server->logs[i].first != first) {
        i++;
    }
    if (!zk_reserve(zk, &server->logs, &server->log_room, i, sizeof(*server->logs))) {
        return;
    }
    server->log_count += i == server->log_count ? 1 : 0;
    server->logs[i].first = first;
    mark_advance(zk, SIM_NONE, span_make(log.at, synced), &server->logs[i].synced);
    mark_advance(zk, process, log, &server->logs[i].written);
    raise_to(&found->written, server->logs[i].written.zxid);
    raise_to(&found->durable, server->logs[i].synced.zxid);
}

/* Split "PREFIX1a.SUFFIX". */
static bool number_in(struct span name, const char *prefix, uint64_t *number, struct span *suffix)
{
    size_t from = strlen(prefix);
    size_t end = from;

    while (end < name.len && name.at[end] != '.') {
        end++;
    }
    if (name.len <= from || memcmp(name.at, prefix, from) != 0) {
        return false;
    }
    *suffix = span_make(name.at + end, name.len - end);
    return text_parse_hex(span_make(name.at + from, end - from), number) == ERR_OK;
}

/* Apache writes a snapshot under its final name. A plain one ends with the path "/". */
static bool is_whole_snapshot(struct span bytes, struct span suffix)
{
    if (suffix.len > 0) {
        return bytes.len > 0 && (span_is(suffix, ".gz") || span_is(suffix, ".snappy"));
    }
    return bytes.len > 5 && memcmp(bytes.at + bytes.len - 5, "\0\0\0\1/", 5) == 0;
}

static void scan_epoch(const struct file_view *file, const char *name, int64_t *epoch)
{
    if (span_is(file->name, name)) {
        (void)text_parse_i64(text_trim(file->bytes), epoch);
    }
}

static struct findings scan(struct zk_run *zk, uint32_t process)
{
    struct sim *sim = zk->run->sim;
    struct findings found = {0};
    struct file_view file;

    for (uint32_t i = 0; sim_is_up(sim, process) && sim_file_at(sim, process, i, &file); i++) {
        size_t synced = zk->config.force_sync ? sim_file_synced_bytes(sim, process, i) : SIZE_MAX;
        struct span suffix;
        uint64_t number;

        synced = MIN(synced, file.bytes.len);
        if (number_in(file.name, "log.", &number, &suffix) && suffix.len == 0) {
            scan_log(zk, process, number, file.bytes, synced, &found);
        } else if (number_in(file.name, "snapshot.", &number, &suffix) &&
                   is_whole_snapshot(file.bytes, suffix)) {
            found.snapshot_bytes =
                (int64_t)number >= found.snapshot ? (int64_t)file.bytes.len : found.snapshot_bytes;
            raise_to(&found.snapshot, (int64_t)number);
            raise_to(&found.written, (int64_t)number);
            raise_to(&found.durable, synced == file.bytes.len ? (int64_t)number : 0);
        }
        scan_epoch(&file, "acceptedEpoch", &found.accepted);
        scan_epoch(&file, "currentEpoch", &found.current);
    }
    found.written = zk_ledger_plain(&zk->ledger, found.written);
    found.durable = zk_ledger_plain(&zk->ledger, found.durable);
    return found;
}

/* A leader can crash right after its first append, before any packet has shown that its epoch is
 * established. That epoch began with the log that the server had before. */
static void find_base(struct zk_run *zk, const struct zk_observed *before, int64_t written)
{
    struct zk_epoch *epoch = before->epoch == 0 || zxid_epoch(written) != before->epoch
                                 ? NULL
                                 : zk_ledger_put_epoch(&zk->ledger, before->epoch);

    if (epoch != NULL && !epoch->has_base) {
        epoch->has_base = true;
        epoch->base = before->written;
    }
}

void zk_observe_start(struct zk_run *zk, uint32_t process)
{
    struct zk_program *program = &zk->programs.processes[process];
    struct zk_observed *server = &program->now;
    const struct zk_observed before = *server;
    struct findings found;

    /* A file that was only seen may be lost; one that the server has acted on may not. */
    lower_to(&zk->servers[process].accepted_durable, program->accepted_told);
    lower_to(&zk->servers[process].current_durable, program->current_told);
    tree_drop(server->tree);
    *server = (struct zk_observed){0};
    found = scan(zk, process);
    find_base(zk, &before, found.written);
    server->written = server->durable = found.written;
    server->snapshot = found.snapshot;
    server->accepted = found.accepted;
    server->current = found.current;
    if (found.accepted < zk->servers[process].accepted_durable && !zk->servers[process].forgiven) {
        char buffer[ZK_WORDS_MAX];
        struct text text;

        text_init(&text, buffer, sizeof(buffer));
        text_format(&text, "%s: after a restart, acceptedEpoch has decreased from %lld to %lld",
                    sim_name(zk->run->sim, process), (long long)program->accepted_told,
                    (long long)found.accepted);
        zk_fail(zk, ZK_CHECK_EPOCHS, &text);
    }
    zk_shadow_move(zk, process, found.written, false);
    zk_note(zk, process, TRACE_RECOVERED, found.written, found.snapshot, found.current);
    zk->servers[process].accepted = zk->servers[process].accepted_durable = found.accepted;
    lower_to(&program->accepted_told, found.accepted);
    lower_to(&program->current_told, found.current);
}

void zk_observe_disk(struct zk_run *zk, uint32_t process)
{
    struct zk_observed *server = zk_observed(zk, process);
    struct findings found = scan(zk, process);

    if (!sim_is_up(zk->run->sim, process)) {
        return;
    }
    if (found.written < server->written && zk->servers[process].syncing) {
        zk_note(zk, process, TRACE_TRUNCATED, found.written, 0, 0);
    }
    server->written = found.written;
    if (found.durable != server->durable) {
        server->durable = found.durable;
        zk_note(zk, process, TRACE_LOGGED, found.durable, 0, 0);
    }
    if (found.snapshot > server->snapshot) {
        zk_note(zk, process, TRACE_SNAPSHOT, found.snapshot, found.snapshot_bytes, 0);
    }
    server->snapshot = found.snapshot;
    if (found.accepted != server->accepted && found.accepted != 0) {
        server->accepted = found.accepted;
        zk_observe_epoch(zk, process);
        zk_note(zk, process, TRACE_EPOCH_ACCEPTED, found.accepted, 0, 0);
    }
    if (found.current != server->current && found.current != 0) {
        server->current = found.current;
        zk_note(zk, process, TRACE_EPOCH_CURRENT, found.current, 0, 0);
    }
}
