/* zk_directories.c - a part of the check `structures`: what a server remembers of its files agrees
 * with its disk, and syncedZxid with what the simulator has seen.
 *
 * Purges, synchronisations and the word `dirs` rely on that memory. A wrong syncedZxid shows
 * otherwise only after a crash together with a corrupt file.
 *
 * It also judges what a purge leaves, and the description of a replaced history.
 *
 * Exempt: a server whose files a fault may have changed, or whose disk has reported an error. */
#include "base/strings.h"
#include "protocol/store/store_note.h"
#include "protocol/store/store_state.h"
#include "sim/world/faults.h"
#include "sim/zk/checks/zk_inspections.h"

#include <ctype.h>
#include <inttypes.h>

#define MARK_BYTES_MAX (65536u + NOTE_LINE_MAX + MARK_LINE_MAX) /* protocol/store/files.md */

#define RETAIN_LEAST 3 /* autopurge.snapRetainCount */

struct directories_server {
    uint64_t written;     /* snapshots since its last load, or since the last one of a leader */
    uint64_t snapshot_us; /* the last of those events, by its own clock */
    bool must_make_room;  /* its disk was full while it served, and it has not tried again since */
    uint64_t snap_begun_us; /* of its last snapshot before that */
};

struct listing {
    uint64_t snapshots, scraps;
    uint64_t data_bytes;       /* as the word `dirs` reports them */
    uint64_t known;            /* logs and snapshots */
    uint64_t log_bytes;        /* with those of replaced history */
    uint64_t sets, kept_bytes; /* of replaced history */
};

static bool is_at_rest(const struct store *store)
{
    return store->state == STORE_READY && store->job.load == LOAD_NONE &&
           store->job.change == CHANGE_NONE && store->snap.phase == SNAP_NONE &&
           store->purge.phase == PURGE_NONE && store->write_tag == 0 && store->sync_tag == 0;
}

/* ---- syncedZxid ---- */

static void inspect_note(const struct zk_inspection *inspection, const struct store *store,
                         struct span bytes)
{
    const struct lineage *lineage = &store->keep.lineage;
    struct store_note note;

    note_find(bytes, &note);
    zk_inspect_require(inspection,
                       note.standalone == store->keep.standalone &&
                           note.fuzzy_zxid == store->fuzzy_zxid,
                       "has an outdated note in " MARK_FILE);
    for (uint32_t i = 0; i < lineage->count; i++) {
        const struct lineage_epoch *own = &lineage->epochs[i];
        const struct lineage_epoch *noted = lineage_find(&note.lineage, own->epoch);

        zk_inspect_require(inspection, noted != NULL && noted->id == own->id,
                           "has not noted the id of an epoch in " MARK_FILE);
        zk_inspect_require(inspection, zxid_epoch(own->last_zxid) <= own->epoch,
                           "has a lineage that gives an epoch the transactions of a later one");
        zk_inspect_require(inspection,
                           noted == NULL || own->epoch >= store->accepted_epoch ||
                               !store->serving || noted->last_zxid == own->last_zxid,
                           "has not noted the end of an epoch in " MARK_FILE);
        zk_inspect_require(inspection, i == 0 || own[-1].epoch < own->epoch,
                           "has a lineage that is out of order");
        zk_inspect_require(
            inspection,
            !store->serving || own->epoch >= store->accepted_epoch ||
                own->last_zxid <= history_last_zxid(store->history),
            "has a lineage that names transactions of old epochs which it does not have");
    }
}

static void inspect_mark(const struct zk_inspection *inspection, const struct store *store,
                         const struct file_view *file)
{
    const struct zk_server *seen = &inspection->zk->servers[inspection->process];
    struct store_mark mark = MARK_NONE;

    if (store->mark_bytes > MARK_BYTES_MAX || store->mark_bytes != file->size) {
        zk_inspect_require(inspection, store->mark_sync_us != 0 || store->mark_bytes > file->size,
                           "does not know the size of " MARK_FILE);
        return; /* its last lines are on their way */
    }
    (void)mark_find(file->bytes, &mark);
    zk_inspect_require(inspection, mark.zxid == seen->durable,
                       "does not have its last durable transaction in " MARK_FILE);
    zk_inspect_require(inspection, mark.accepted == (store->config.ensemble ? seen->accepted : 0),
                       "does not have its accepted epoch in " MARK_FILE);
    if (!store->note_due) {
        inspect_note(inspection, store, file->bytes);
    }
}

/* ---- logs and snapshots ---- */

static const struct store_file *find_entry(const struct sorted *entries, struct span name)
{
    void *value;

    for (uint64_t key = 0; sorted_seek(entries, key, &key, &value); key++) {
        if (span_equal(store_file_name(value), name)) {
            return value;
        }
    }
    return NULL;
}

static void inspect_entry(const struct zk_inspection *inspection, const struct store_file *entry,
                          const struct file_view *file)
{
    zk_inspect_count(inspection, "bytes in its entry of a file", entry->size, file->size);
    zk_inspect_count(inspection, "durable bytes in its entry of a file", entry->durable,
                     file->size);
    zk_inspect_require(inspection, entry->repair == REPAIR_NONE && entry->tidy == REPAIR_NONE,
                       "would cut or remove an intact file at its next reload");
}

/* ---- replaced histories ---- */

/* Does the file have this line? */
static bool has_line(const struct file_view *file, const char *name, uint64_t value)
{
    char buffer[ZK_WORDS_MAX];
    struct text line;

    text_init(&line, buffer, sizeof(buffer));
    text_format(&line, "\n%s: %" PRIu64 "\n", name, value);
    return zk_inspect_contains(file->bytes, buffer);
}

/* After a crash, a server completes the move by this description. */
static void inspect_about(const struct zk_inspection *inspection, const struct file_view *about)
{
    const uint32_t number = aside_parse(about->name, NULL);
    const struct store_aside *aside = &inspection->server->store->aside;
    /* After a crash it copies no epochs, because a server can restore those. */
    const bool was_undisturbed = aside->installing && aside->number == number;
    uint64_t files = 0;
    uint64_t bytes = 0;
    uint64_t epochs = 0;
    struct file_view file;
    struct span rest;

    for (uint32_t i = 0; sim_file_at(inspection->zk->run->sim, inspection->process, i, &file);
         i++) {
        if (aside_parse(file.name, &rest) == number) {
            const bool is_data =
                span_has_prefix(rest, "log.") || span_has_prefix(rest, "snapshot.");

            files += is_data;
            bytes += is_data ? file.size : 0;
            epochs +=
                file.size > 0 && (span_is(rest, "acceptedEpoch") || span_is(rest, "currentEpoch"));
        }
    }
    zk_inspect_require(inspection,
                       span_has_prefix(about->bytes, "state: complete\n") &&
                           has_line(about, "files", files) && has_line(about, "bytes", bytes),
                       "has a description of a replaced history that does not match its files");
    zk_inspect_require(inspection,
                       epochs == 2 || !was_undisturbed || inspection->server->config.standalone,
                       "has not kept the epochs of a replaced history");
}

/* ---- the listing ---- */

static void add_file(const struct zk_inspection *inspection, const struct file_view *file,
                     struct listing *listing)
{
    const struct store *store = inspection->server->store;
    const bool is_log = span_has_prefix(file->name, "log.");
    struct span rest;
    uint64_t zxid;

    if (is_log &&
        (text_parse_hex(span_make(file->name.at + 4, file->name.len - 4), &zxid) != ERR_OK ||
         zxid > INT64_MAX)) {
        return; /* without a zxid in its name, it is not a log */
    }
    if (is_log || span_has_prefix(file->name, "snapshot.")) {
        const struct store_file *entry =
            find_entry(is_log ? &store->logs : &store->snapshots, file->name);

        zk_inspect_require(inspection, entry != NULL || !is_log,
                           "has a log that it does not know of");
        if (entry != NULL) {
            inspect_entry(inspection, entry, file);
            listing->log_bytes += is_log ? file->size : 0;
            listing->known++;
            listing->snapshots += !is_log;
        }
        listing->scraps += entry == NULL;
        listing->data_bytes += is_log ? 0 : file->size;
    } else if (aside_parse(file->name, &rest) != 0) {
        if (file->dir == DIR_DATA && span_is(rest, ASIDE_ABOUT)) {
            listing->sets++;
            inspect_about(inspection, file);
        }
        listing->data_bytes += span_has_prefix(rest, "snapshot.") ? file->size : 0;
        listing->log_bytes += span_has_prefix(rest, "log.") ? file->size : 0;
        listing->kept_bytes +=
            span_has_prefix(rest, "log.") || span_has_prefix(rest, "snapshot.") ? file->size : 0;
    } else if (span_is(file->name, MARK_FILE) && store->trusted) {
        inspect_mark(inspection, store, file);
    } else if (span_is(file->name, "acceptedEpoch") || span_is(file->name, "currentEpoch")) {
        listing->data_bytes += store->config.ensemble ? file->size : 0;
    }
}

/* A purge that falls due while the previous one still runs is skipped. That one has not seen the
 * snapshots that were written meanwhile. */
static bool has_newer_snapshots(const struct store *store, uint64_t retain)
{
    uint64_t kept = 0;
    void *value;

    for (uint64_t zxid = (uint64_t)store->purge.limit;
         sorted_seek(&store->snapshots, zxid, &zxid, &value); zxid++) {
        kept++;
    }
    return store->purge.found == retain && kept > retain;
}

/* A purge leaves the newest snapshots, and the logs after the oldest of them. */
static void inspect_retention(const struct zk_inspection *inspection, const struct listing *listing)
{
    const struct server *server = inspection->server;
    const struct directories_server *own =
        zk_server_state(inspection->zk, ZK_FAMILY_DIRECTORIES, inspection->process);
    const uint64_t retain = server->config.purge_ms > 0
                                ? (uint64_t)MAX(server->config.purge_retain, RETAIN_LEAST)
                                : UINT64_MAX;
    uint64_t oldest;
    uint64_t log;
    void *value;

    zk_inspect_require(inspection, listing->snapshots >= MIN(own->written, retain),
                       "has removed a snapshot that it should retain");
    if (server->config.purge_ms == 0 || !server->store->trusted ||
        server->purge_at_us <= own->snapshot_us + config_us(server->config.purge_ms) ||
        own->written < retain || has_newer_snapshots(server->store, retain)) {
        return;
    }
    zk_inspect_count(inspection, "snapshots after a purge", listing->snapshots, retain);
    zk_inspect_require(inspection,
                       !sorted_seek(&server->store->snapshots, 0, &oldest, &value) ||
                           !sorted_seek(&server->store->logs, 0, &log, &value) ||
                           !sorted_seek(&server->store->logs, log + 1, &log, &value) ||
                           log > oldest,
                       "has not purged a log that no snapshot needs");
}

/* A server that has met a full disk has removed what it can spare before it writes again. */
static void inspect_room(const struct zk_inspection *inspection,
                         const struct directories_server *own)
{
    const struct config *config = &inspection->server->config;
    const struct store *store = inspection->server->store;
    const uint64_t new_scraps = store->snap.begun_us != own->snap_begun_us ? 1 : 0;
    uint64_t snapshots = 0;
    void *value;

    for (uint64_t zxid = 0; sorted_seek(&store->snapshots, zxid, &zxid, &value); zxid++) {
        const struct store_file *file = value;

        snapshots += file->good && file->repair == REPAIR_NONE;
    }
    zk_inspect_require(inspection,
                       config->purge_ms == 0 ||
                           snapshots <= (uint64_t)MAX(config->purge_retain, RETAIN_LEAST),
                       "writes to a disk that was full without purging old snapshots first");
    zk_inspect_require(inspection, store->scraps.count <= new_scraps,
                       "writes to a disk that was full without removing its temporary snapshot");
}

/* What a job has needed is freed at its end. */
static void inspect_jobs(const struct zk_inspection *inspection, const struct store *store)
{
    struct file_view snapshot;
    int64_t zxid;

    zk_inspect_require(inspection,
                       store->job.reader.image == NULL && store->marks.len == 0 &&
                           store->snap.writer == NULL && store->snap.gzip == NULL,
                       "keeps the buffers of a load or snapshot that has ended");
    zk_inspect_require(inspection, store->replacing_zxid < 0,
                       "still expects a snapshot to replace its history");
    zk_inspect_require(inspection,
                       store->roll_txns_at >= store->config.snap_count / 2 &&
                           store->roll_bytes_at >= store->config.snap_size_bytes / 2,
                       "plans a snapshot before half of snapCount or snapSizeLimitInKb");
    zk_inspect_require(inspection, !store->aside.wanted && !store->aside.moving,
                       "would set its files aside without a reason");
    zk_inspect_require(inspection,
                       !store->serving || store->snapshot_due ||
                           store_find_snapshot(store, &zxid, &snapshot),
                       "knows of no intact snapshot, and plans none");
}

/* A truncation or a leader's snapshot abandons a purge. The entry of the file that it was removing,
 * which is the oldest of its kind, then stays until the next purge. */
static bool lacks_oldest(const struct zk_inspection *inspection, const struct sorted *entries)
{
    struct file_view file;
    uint64_t zxid;
    void *oldest;

    if (inspection->server->config.purge_ms == 0 || !sorted_seek(entries, 0, &zxid, &oldest)) {
        return false;
    }
    for (uint32_t i = 0; sim_file_at(inspection->zk->run->sim, inspection->process, i, &file);
         i++) {
        if (span_equal(file.name, store_file_name(oldest))) {
            return false;
        }
    }
    return true;
}

void zk_directories_inspect(const struct zk_inspection *inspection)
{
    const struct store *store = inspection->server->store;
    struct listing listing = {0};
    struct file_view file;
    uint64_t data_bytes;
    uint64_t log_bytes;

    if (!is_at_rest(store)) {
        return;
    }
    inspect_jobs(inspection, store);
    if (!inspection->is_complete || inspection->zk->servers[inspection->process].may_lose ||
        lacks_oldest(inspection, &store->snapshots) || lacks_oldest(inspection, &store->logs)) {
        return;
    }
    for (uint32_t i = 0; sim_file_at(inspection->zk->run->sim, inspection->process, i, &file);
         i++) {
        add_file(inspection, &file, &listing);
    }
    zk_inspect_count(inspection, "entries of logs and snapshots",
                     store->logs.count + store->snapshots.count, listing.known);
    store_get_sizes(store, &data_bytes, &log_bytes);
    zk_inspect_count(inspection, "bytes in its total of logs", log_bytes, listing.log_bytes);
    if (listing.scraps == 0) { /* a file that it does not know may be an operator's */
        zk_inspect_count(inspection, "bytes in its total of dataDir", data_bytes,
                         listing.data_bytes);
    }
    inspect_retention(inspection, &listing);
    zk_inspect_count(inspection, "replaced histories in its total", store->aside.sets,
                     listing.sets);
    zk_inspect_count(inspection, "bytes in its total of replaced histories", store->aside.bytes,
                     listing.kept_bytes);
}

/* ---- events ---- */

/* A lineage that names a lost transaction could prove that a leader has it. */
static void inspect_cut(const struct zk_inspection *inspection, int64_t zxid)
{
    const struct lineage *lineage = &inspection->server->store->keep.lineage;

    zk_inspect_require(inspection,
                       lineage->count == 0 ||
                           inspection->zk->servers[inspection->process].syncing ||
                           lineage->epochs[lineage->count - 1].last_zxid <= zxid,
                       "has loaded a lineage that names transactions which it does not have");
}

static void on_files_changed(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct directories_server *own = zk_server_state(zk, ZK_FAMILY_DIRECTORIES, process);
    struct zk_inspection inspection;
    const struct store *store;
    int64_t newest;
    int64_t wall_ms;

    if (!zk_inspect_begin(zk, process, ZK_CHECK_STRUCTURES, &inspection)) {
        *own = (struct directories_server){0};
        return;
    }
    store = inspection.server->store;
    if (own->must_make_room && effect->id == TRACE_RECOVERED) {
        inspect_room(&inspection, own);
    }
    own->must_make_room = false;
    own->written = effect->id == TRACE_SNAPSHOT && effect->c == 0 ? own->written + 1 : 0;
    own->snapshot_us = sim_step_mono_us(zk->run->sim, process);
    if (store->state != STORE_READY || !store->trusted) {
        return;
    }
    if (effect->id == TRACE_RECOVERED) {
        inspect_cut(&inspection, (int64_t)effect->a);
    } else if (effect->id == TRACE_SNAPSHOT) {
        store_get_snapshot(store, &newest, &wall_ms);
        zk_inspect_require(&inspection,
                           newest == (int64_t)effect->a &&
                               wall_ms == inspection.server->metrics.wall_ms,
                           "does not report its new snapshot as the last one");
    }
}

/* Only this knowledge keeps a leader without those transactions from truncating them. */
static void on_retired(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_server *seen = &zk->servers[process];
    struct zk_inspection inspection;

    (void)effect;
    if (seen->serving && zk_inspect_begin(zk, process, ZK_CHECK_STRUCTURES, &inspection)) {
        zk_inspect_require(&inspection,
                           inspection.server->store->state != STORE_READY ||
                               inspection.server->store->committed_known >= seen->applied,
                           "has forgotten that a transaction which it served is committed");
    }
}

static void on_disk_error(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct zk_inspection inspection;

    if (zk_inspect_begin(zk, process, ZK_CHECK_STRUCTURES, &inspection)) {
        struct directories_server *own = zk_server_state(zk, ZK_FAMILY_DIRECTORIES, process);
        const bool is_full = effect->a == ERR_NO_SPACE && effect->b == 0 &&
                             inspection.server->store->state == STORE_FAILED;
        const struct span what = effect->bytes;

        if (own->must_make_room && is_full) {
            inspect_room(&inspection, own);
        }
        own->must_make_room = is_full && zk->servers[process].serving;
        own->snap_begun_us = inspection.server->store->snap.begun_us;
        zk_inspect_require(&inspection,
                           what.len > 0 && isalpha(what.at[0]) && what.at[what.len - 1] != ' ' &&
                               (effect->a != ERR_REFUSED || zk_inspect_contains(what, ": ")),
                           "reports a disk error without its file or its cause");
    }
}

static void on_start(struct zk_run *zk, const struct sim_event *event)
{
    if (zk_is_server(zk, event->process)) {
        struct directories_server *own = zk_server_state(zk, ZK_FAMILY_DIRECTORIES, event->process);

        own->must_make_room = false;
    }
}

const struct zk_family zk_directories_family = {
    .checks = ZK_CHECK_BIT(STRUCTURES),
    .server_bytes = sizeof(struct directories_server),
    .on_start = on_start,
    .on_trace = {[TRACE_RECOVERED] = on_files_changed,
                 [TRACE_TRUNCATED] = on_files_changed,
                 [TRACE_SNAPSHOT] = on_files_changed,
                 [TRACE_RETIRED] = on_retired,
                 [TRACE_DISK_ERROR] = on_disk_error},
};
