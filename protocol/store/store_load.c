/* store_load.c - recovery: loads tree, history and epochs from whatever a crash has left on disk.
 *
 * - REPAIR: remove snapshot.*.tmp; after a failed effect bring the file into a known state.
 * - ACCEPTED, CURRENT: read the epoch files (ensembles).
 * - MARK: read how far the log was synced.
 * - IMAGE: load the newest snapshot; a corrupt one: the next older one.
 * - REPLAY: apply every logged txn after the snapshot, check that none is missing.
 * - TIDY: cut off a torn write, remove log files without a record, finish an interrupted install.
 * - SYNC: the last log, which a killed process may have left in the system's cache only.
 * - FRESH: an empty server writes snapshot.0, so that logs without a snapshot are always an error.
 *   After a failed sync it writes a snapshot as well: a later sync may succeed and still lose data.
 * - UNMARK: remove the files that allowed this server to start empty.
 * - At last write the epoch files if they are missing.
 *
 * store_replay.c says which files are accepted.
 * Source: Apache FileTxnSnapLog.restore, FileSnap.deserialize, QuorumPeer.loadDataBase; they check
 * less. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/store/store_state.h"
#include "protocol/trace.h"

#define EPOCH_BYTES_MAX 32u

static void load_start_image(struct store *store, struct fx *fx);
static void load_start_repairs(struct store *store, struct fx *fx);
static void load_unmark(struct store *store, struct fx *fx);
static void load_epochs(struct store *store, struct fx *fx);

void store_load_drop(struct store *store)
{
    snapshot_reader_drop(&store->job.reader);
}

/* ---- repair, tidy ---- */

/* Mark all files of a kind except `keep`: the load will do `tidy` to them. */
static void load_tidy_all(struct store *store, enum store_kind kind, enum store_repair tidy,
                          const struct store_file *keep)
{
    struct store_file *file = store_file_up(store, kind, 0);

    for (; file != NULL; file = store_file_up(store, kind, file->zxid + 1)) {
        if (file != keep) {
            file->tidy = tidy;
        }
    }
}

/* An install was interrupted, by a lost connection for example, after its snapshot was renamed:
 * remove everything else. */
static void load_replace(struct store *store)
{
    struct store_file *kept = store_file_find(store, FILE_SNAPSHOT, store->job.snapshot_zxid);

    if (store->replacing_zxid >= 0 && store->job.snapshot_zxid == store->replacing_zxid &&
        store->job.replayed == 0 && !store->job.distrusted) {
        load_tidy_all(store, FILE_SNAPSHOT, REPAIR_ERASE, kept);
        load_tidy_all(store, FILE_LOG, REPAIR_ERASE, NULL);
    }
    store->replacing_zxid = -1;
}

/* The next file to repair or tidy, by kind and zxid. */
static struct store_file *load_next_repair(struct store *store)
{
    static const enum store_kind kinds[] = {FILE_SCRAP, FILE_SNAPSHOT, FILE_LOG};

    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        struct store_file *file = store_file_up(store, kinds[i], 0);

        while (file != NULL && file->repair == REPAIR_NONE && file->tidy == REPAIR_NONE) {
            file = store_file_up(store, kinds[i], file->zxid + 1);
        }
        if (file != NULL) {
            return file;
        }
    }
    return NULL;
}

/* Does this file only need to be removed? */
static bool load_erases(const struct store *store, const struct store_file *file)
{
    return file->repair == REPAIR_NONE ? file->tidy == REPAIR_ERASE
                                       : file->repair == REPAIR_ERASE && !store->job.after_error;
}

/* Remove this file, together with the following files that are also to be removed. */
static void load_sweep(struct store *store, struct fx *fx, struct store_file *file)
{
    while (file != NULL && load_erases(store, file) && store->job.sweep < STORE_SWEEP_MAX) {
        store_sweep(store, fx, file);
        file = store_file_up(store, file->kind, file->zxid + 1);
    }
}

/* Emit the effect for the next file to repair or tidy; false when there is none. */
static bool load_repair(struct store *store, struct fx *fx)
{
    struct store_job *job = &store->job;
    struct store_file *file = load_next_repair(store);
    bool doubtful;

    if (file == NULL) {
        return false;
    }
    if (file->kind == FILE_SCRAP) { /* no load reads it, so its removal need not be durable */
        job->file = file;
        job->tag = store_emit_remove(store, fx, file);
        return true;
    }
    if (load_erases(store, file)) {
        load_sweep(store, fx, file);
        return true;
    }
    doubtful = job->after_error && file->repair != REPAIR_NONE;
    job->file = file;
    if (file->repair == REPAIR_NONE) {
        file->repair = file->tidy;
        file->cut = file->tidy_cut;
    }
    if (file->repair == REPAIR_CUT) {
        job->tag = store_emit_cut(store, fx, file, file->cut);
        return true;
    }
    if (doubtful) {
        /* A removal that failed may have happened in the cache, but not on disk, and then cannot be
         * repeated. So first replace the file by an empty one, durably: an empty log is ignored. */
        fx_replace(fx, store_file_dir(file), store_file_name(file), span_make(NULL, 0),
                   store_replace_tag(store, REPLACED_FILE));
    }
    job->tag = store_emit_remove(store, fx, file);
    return true;
}

static void load_repaired(struct store *store, const struct input *in, struct fx *fx)
{
    struct store_file *file = store->job.file;
    bool cut = file->repair == REPAIR_CUT;
    bool failed = in->done.err != ERR_OK && in->done.err != ERR_MISSING;

    if (failed && file->kind != FILE_SCRAP) {
        store_fail(store, fx, in->done.err, cut ? "truncate" : "remove", file->name);
        return;
    }
    file->tidy = REPAIR_NONE;
    if (failed) { /* store_purge_scraps tries again */
        store_warn_cleanup(fx, in->done.err, file);
        file->repair = REPAIR_NONE;
    } else if (file->swept == in->done.tag) {
        store_sweep_end(store, file->kind, in->done.tag);
    } else if (!cut || in->done.err == ERR_MISSING) {
        store_file_drop(store, file);
    } else {
        store_file_was_cut(file);
    }
    load_start_repairs(store, fx);
}

/* ---- epoch files ---- */

static void load_read_epoch(struct store *store, struct fx *fx, const char *name)
{
    store->job.tag = store_tag(store);
    fx_read(fx, DIR_DATA, span_text(name), 0, EPOCH_BYTES_MAX, store->job.tag);
}

/* -1 when the file is missing. False: FAILED or REFUSED now. */
static bool load_parse_epoch(struct store *store, const struct input *in, struct fx *fx,
                             int64_t *epoch)
{
    const char *name = store->job.load == LOAD_ACCEPTED ? "acceptedEpoch" : "currentEpoch";
    struct span text = in->data.span;
    uint64_t value;

    if (in->data.err == ERR_MISSING) {
        *epoch = -1;
        return true;
    }
    if (in->data.err != ERR_OK) {
        store_fail(store, fx, in->data.err, "read", name);
        return false;
    }
    if (text.len > 0 && text.at[text.len - 1] == '\n') {
        text.len--; /* edited by hand */
    }
    if (text_parse_u64(text, &value) != ERR_OK || value > INT32_MAX) {
        store_refuse(store, fx, name, UINT64_MAX, "the file does not contain a valid epoch number");
        return false;
    }
    *epoch = (int64_t)value;
    if (store->job.load == LOAD_CURRENT) {
        store->job.joining_read = text.len > 1 && text.at[0] == '0';
    }
    return true;
}

/* ---- the mark ---- */

static void load_start_mark(struct store *store, struct fx *fx)
{
    store->job.load = LOAD_MARK;
    store->job.tag = store_tag(store);
    fx_read(fx, DIR_DATA, span_text(MARK_FILE), 0, STORE_PIECE_BYTES, store->job.tag);
}

static void load_mark(struct store *store, const struct input *in, struct fx *fx)
{
    if (in->data.err != ERR_OK && in->data.err != ERR_MISSING) {
        store_fail(store, fx, in->data.err, "read", MARK_FILE);
        return;
    }
    store_mark_load(store, in->data.err == ERR_OK ? in->data.span : span_make(NULL, 0));
    if (store->marks.failed) {
        store_fail(store, fx, ERR_MEMORY, "read", MARK_FILE);
        return;
    }
    load_start_image(store, fx);
}

/* ---- snapshot ---- */

static void load_drop_tree(struct store *store)
{
    store_load_drop(store);
    tree_drop(*store->tree);
    *store->tree = NULL;
}

/* No snapshot could be loaded. */
static void load_without_snapshot(struct store *store, struct fx *fx)
{
    struct store_job *job = &store->job;

    if (job->first_bad >= 0) {
        struct store_file *bad = store_file_find(store, FILE_SNAPSHOT, job->first_bad);
        char why[STORE_WHY_MAX];
        struct text text;

        text_init(&text, why, sizeof(why));
        text_str(&text, err_text(job->first_bad_err));
        text_str(&text, ", and no older snapshot can be loaded");
        store_lose(store, fx, bad->name, UINT64_MAX, why);
        return;
    }
    job->snapshot_zxid = -1;
    job->last_zxid = 0;
    job->fuzzy_zxid = 0;
    *store->tree = tree_make(store->mem, &store->config.tree);
    if (*store->tree == NULL) {
        store_fail(store, fx, ERR_MEMORY, "create", "tree");
        return;
    }
    history_reset(store->history, 0);
    store_replay_begin(store, fx);
}

/* Try the snapshot `job.file`, then older ones. */
static void load_try_image(struct store *store, struct fx *fx)
{
    struct store_job *job = &store->job;

    if (job->file == NULL) {
        load_without_snapshot(store, fx);
        return;
    }
    *store->tree = tree_make_bare(store->mem, &store->config.tree);
    if (*store->tree == NULL || !snapshot_reader_init(&job->reader, *store->tree, store->mem,
                                                      job->file->form, TXN_BYTES_MAX)) {
        store_fail(store, fx, ERR_MEMORY, "load", job->file->name);
        return;
    }
    job->asked = 0;
    job->tag = store_emit_read(store, fx, job->file, 0);
}

static void load_start_image(struct store *store, struct fx *fx)
{
    store->job.load = LOAD_IMAGE;
    store->job.file = store_file_down(store, FILE_SNAPSHOT, INT64_MAX);
    load_try_image(store, fx);
}

/* `job.file` cannot be loaded: continue with the next older one. */
static void load_bad_image(struct store *store, struct fx *fx, enum err err)
{
    struct store_job *job = &store->job;
    struct store_file *bad = job->file;

    load_drop_tree(store);
    job->file = store_file_down(store, FILE_SNAPSHOT, bad->zxid - 1);
    if (err == ERR_MISSING) {
        store_file_drop(store, bad);
    } else {
        fx_trace(fx, TRACE_DISK_ERROR, (uint64_t)err, 0, 0, span_text(bad->name));
        bad->bad = true;
        bad->good = false;
        bad->seen = false;
        if (job->first_bad < 0) {
            job->first_bad = bad->zxid;
            job->first_bad_err = err;
        }
    }
    load_try_image(store, fx);
}

static void load_image_done(struct store *store, struct fx *fx)
{
    struct store_job *job = &store->job;
    uint64_t digest;

    if (!image_reader_digest(job->reader.image, &job->fuzzy_zxid, &digest)) {
        job->fuzzy_zxid = job->file->zxid;
    }
    store_load_drop(store);
    if (job->fuzzy_zxid < store->fuzzy_zxid) {
        job->fuzzy_zxid = store->fuzzy_zxid;
    }
    job->file->good = true;
    job->file->bad = false;
    job->snapshot_zxid = job->file->zxid;
    job->last_zxid = job->file->zxid;
    history_reset(store->history, job->last_zxid);
    store_replay_begin(store, fx);
}

static void load_image(struct store *store, const struct input *in, struct fx *fx)
{
    struct store_job *job = &store->job;
    bool eof = in->data.span.len < STORE_PIECE_BYTES;
    enum err err = in->data.err;

    if (err != ERR_OK && err != ERR_MISSING) {
        store_fail(store, fx, err, "read", job->file->name);
        return;
    }
    if (err == ERR_OK && in->data.span.len > 0) {
        err = snapshot_reader_feed(&job->reader, in->data.span);
    }
    if (err == ERR_OK && eof) {
        err = snapshot_reader_end(&job->reader, job->file->zxid);
        if (err == ERR_OK) {
            job->file->size = job->asked + in->data.span.len;
            load_image_done(store, fx);
            return;
        }
    }
    if (err == ERR_MEMORY) {
        store_fail(store, fx, err, "load", job->file->name);
    } else if (err != ERR_OK) {
        /* load_repair may have emptied the very first snapshot and been interrupted before removing
         * it. The tree at zxid 0 is empty, so nothing is lost. */
        bool nothing = job->file->zxid == 0 && job->asked + in->data.span.len == 0;

        load_bad_image(store, fx, nothing ? ERR_MISSING : err);
    } else {
        job->asked += in->data.span.len;
        job->tag = store_emit_read(store, fx, job->file, job->asked);
    }
}

/* ---- the end ---- */

/* Write the loaded tree as a snapshot. */
static void load_write(struct store *store, struct fx *fx)
{
    enum err err;

    store->job.load = LOAD_FRESH;
    err = store_snap_begin(store, fx, SNAP_FRESH);
    if (err != ERR_OK) {
        store_fail(store, fx, err, "write", "snapshot");
    }
}

/* The loaded data may not be durable: after a killed process some records may exist only in the
 * page cache. This server is going to vote with them and append after them, so sync them now. Only
 * the last log can have such records, since a new file is begun only when the old one is
 * durable. */
static void load_sync(struct store *store, struct fx *fx)
{
    struct store_job *job = &store->job;
    struct store_file *last = store_file_down(store, FILE_LOG, INT64_MAX);

    if (last == NULL) {
        load_unmark(store, fx);
        return;
    }
    if (store->unsynced && store->trusted && job->replayed > 0) {
        load_write(store, fx);
        return;
    }
    job->load = LOAD_SYNC;
    job->tag = store_tag(store);
    job->file = last;
    fx_sync(fx, store_file_dir(last), store_file_name(last), job->tag);
}

void store_load_replayed(struct store *store, struct fx *fx)
{
    struct metrics *metrics = store->config.metrics;

    if (store->job.replayed > 0) {
        metrics_add(metrics, METRIC_STARTUP_TXNS, store->job.replayed);
        metrics_add(metrics, METRIC_STARTUP_TXNS_MS,
                    metrics_ms_since(metrics, store->job.replay_us));
    }
    bytes_drop(&store->marks);
    bytes_init(&store->marks, store->mem);
    load_replace(store);
    store->job.load = LOAD_TIDY;
    load_start_repairs(store, fx);
}

void store_load_distrust(struct store *store, struct fx *fx)
{
    load_tidy_all(store, FILE_SNAPSHOT, REPAIR_NONE, NULL);
    load_tidy_all(store, FILE_LOG, REPAIR_NONE, NULL);
    if (*store->tree != NULL) { /* to compare a leader's tree with it later */
        store_keep_remember(store, false);
    }
    tree_drop(*store->tree);
    *store->tree = tree_make(store->mem, &store->config.tree);
    if (*store->tree == NULL) {
        store_fail(store, fx, ERR_MEMORY, "create", "tree");
        return;
    }
    history_reset(store->history, 0);
    store->job.last_zxid = 0;
    store->job.distrusted = true;
    store_load_replayed(store, fx);
}

static void load_tidied(struct store *store, struct fx *fx)
{
    struct store_job *job = &store->job;
    bool fresh = job->snapshot_zxid < 0 && job->last_zxid == 0 && !job->distrusted;

    store->trusted = !job->distrusted && (!fresh || store->config.autocreate ||
                                          store->marked[DIR_DATA] || store->marked[DIR_LOG]);
    if (!store->trusted && !store->config.ensemble) {
        store_refuse(store, fx, "snapshot", UINT64_MAX,
                     "no snapshot or transaction log was found, and db.autocreate=false: to start "
                     "this server without data, create an empty file \"initialize\" in dataDir");
        return;
    }
    if (fresh && job->current_read > 0) {
        /* This server could be elected for its epoch, and then remove from the others the data that
         * it has lost. */
        store_lose(store, fx, "currentEpoch", UINT64_MAX,
                   "this server has joined an epoch, but has neither a snapshot nor a transaction "
                   "log: to sync all data from the other servers, delete this file too");
        return;
    }
    if (!fresh || !store->trusted) {
        load_sync(store, fx);
        return;
    }
    load_write(store, fx);
}

void store_load_fresh_done(struct store *store, struct fx *fx)
{
    ENSURE(store->job.load == LOAD_FRESH);
    store->job.snapshot_zxid = store->job.last_zxid;
    store->unsynced = false;
    load_unmark(store, fx);
}

/* If these files stayed, the server would start empty again after losing its disk. Source: Apache
 * FileTxnSnapLog.restore, which removes them before anything is written. */
static void load_unmark(struct store *store, struct fx *fx)
{
    enum file_dir dir = store->marked[DIR_DATA] ? DIR_DATA : DIR_LOG;

    if (!store->marked[dir]) {
        load_epochs(store, fx);
        return;
    }
    store->job.load = LOAD_UNMARK;
    store->job.tag = store_tag(store);
    fx_remove(fx, dir, span_text(STORE_INITIALIZE), store->job.tag);
}

static void load_unmarked(struct store *store, const struct input *in, struct fx *fx)
{
    if (in->done.err != ERR_OK && in->done.err != ERR_MISSING) {
        store_fail(store, fx, in->done.err, "remove", STORE_INITIALIZE);
        return;
    }
    store->marked[store->marked[DIR_DATA] ? DIR_DATA : DIR_LOG] = false;
    load_unmark(store, fx);
}

/* Data of Apache or of an earlier release has no leading zero, so it makes a full member. */
static enum store_standing load_standing(const struct store *store)
{
    const struct store_job *job = &store->job;
    bool has_history = job->last_zxid > 0 || job->current_read > 0 || job->distrusted;

    if (!store->config.ensemble || store->initialized) {
        return STANDING_FULL;
    }
    if (job->joining_read) {
        return STANDING_JOINING;
    }
    if (has_history) {
        return STANDING_FULL;
    }
    if (job->accepted_read <= 0) {
        return STANDING_NEW;
    }
    /* It has promised an epoch to a new ensemble, unless currentEpoch was deleted with its data. */
    return job->current_read == 0 ? STANDING_FULL : STANDING_JOINING;
}

/* Compare the epoch files with the history, and write them if they are missing or too low.
 *
 * A current epoch below that of the last txn comes from a crash during a synchronisation, which
 * first writes the history and then currentEpoch. Histories are received in order: one with a txn
 * of epoch e has everything that e began with, so it is correct to set currentEpoch to e. Apache
 * refuses to start unless there is a currentEpoch.tmp, and then takes the number in that, which may
 * be higher. */
static void load_epochs(struct store *store, struct fx *fx)
{
    struct store_job *job = &store->job;
    int64_t least = zxid_epoch(job->last_zxid);
    int64_t current = MAX(job->current_read, least);
    int64_t accepted = job->accepted_read < 0 ? current : job->accepted_read;

    store->pledged = !store->trusted && store->mark.zxid >= 0;
    if (store->config.ensemble) {
        if (accepted < least) {
            store_refuse(store, fx, "acceptedEpoch", UINT64_MAX,
                         "the accepted epoch is less than the epoch of the last transaction");
            return;
        }
        if (accepted < current) {
            store_refuse(store, fx, "acceptedEpoch", UINT64_MAX,
                         "the accepted epoch is less than currentEpoch");
            return;
        }
        store->accepted_epoch = accepted;
        store->current_epoch = current;
    }
    store->standing = load_standing(store);
    store->appended_zxid = job->last_zxid;
    store->durable_zxid = job->last_zxid;
    if (store->trusted) {
        store_mark_loaded(store, fx);
    }
    if (store->config.ensemble) {
        if (job->accepted_read != accepted || job->after_error) {
            store_set_accepted_epoch(store, fx, accepted);
        }
        if (job->current_read != current || job->after_error ||
            job->joining_read != (store->standing == STANDING_JOINING)) {
            store_write_current_epoch(store, fx, current);
        }
    }
    store_draw_roll(store);
    store->roll_txns = job->replayed;
    store->state = STORE_READY;
    store->unneeded = SPARE_NOTHING;
    store->events |= STORE_LOADED;
    metrics_add(store->config.metrics, METRIC_LOAD_MS,
                metrics_ms_since(store->config.metrics, job->begun_us));
    job->load = LOAD_NONE;
    fx_trace(fx, TRACE_RECOVERED, (uint64_t)job->last_zxid,
             (uint64_t)(store->trusted || store_promised_zxid(store) < 0 ? job->snapshot_zxid : 0),
             (uint64_t)store->current_epoch, span_make(NULL, 0));
    if (job->truncating) {
        store->events |= STORE_TRUNCATED;
        store_trace(fx, TRACE_TRUNCATED, (uint64_t)job->last_zxid, 0);
    }
}

/* ---- phases ---- */

/* Repair the next file, or enter the next phase. */
static void load_start_repairs(struct store *store, struct fx *fx)
{
    struct store_job *job = &store->job;

    if (load_repair(store, fx)) {
        return;
    }
    if (job->load == LOAD_TIDY) {
        load_tidied(store, fx);
    } else if (store->config.ensemble) {
        job->load = LOAD_ACCEPTED;
        load_read_epoch(store, fx, "acceptedEpoch");
    } else {
        load_start_mark(store, fx);
    }
}

void store_load_begin(struct store *store, struct fx *fx, bool after_error)
{
    struct store_job *job = &store->job;
    struct store_file *scrap = store_file_up(store, FILE_SCRAP, 0);

    load_drop_tree(store);
    history_reset(store->history, 0);
    descent_clear(&store->keep.descent);
    if (store_aside_resume(store, fx, after_error)) {
        return;
    }
    load_tidy_all(store, FILE_SNAPSHOT, REPAIR_NONE, NULL);
    load_tidy_all(store, FILE_LOG, REPAIR_NONE, NULL);
    log_reader_restart(&job->log);
    *job = (struct store_job){
        .load = LOAD_REPAIR,
        .after_error = after_error,
        .truncating = job->change == TRUNCATE_CUT,
        .zxid = job->zxid,
        .accepted_read = -1,
        .current_read = -1,
        .gap.before = -1,
        .first_bad = -1,
        .log = job->log,
        .result = job->result,
        .begun_us = metrics_now_us(store->config.metrics),
    };
    store->state = STORE_LOADING;
    store->why[0] = '\0';
    store->trusted = true;
    store->serving = false;
    store->tree_awaited = false;
    store->log = NULL;
    store->scan_floor = 0;
    if (after_error) {
        store_mark_restore(store, fx);
    }
    for (; scrap != NULL; scrap = store_file_up(store, FILE_SCRAP, scrap->zxid + 1)) {
        scrap->repair = REPAIR_ERASE;
    }
    load_start_repairs(store, fx);
}

void store_load_go(struct store *store, const struct input *in, struct fx *fx)
{
    struct store_job *job = &store->job;

    switch (job->load) {
    case LOAD_REPAIR:
    case LOAD_TIDY:
        load_repaired(store, in, fx);
        return;
    case LOAD_SYNC:
        if (in->done.err != ERR_OK) {
            store->unsynced = true;
            store_fail(store, fx, in->done.err, "sync", job->file->name);
            return;
        }
        load_unmark(store, fx);
        return;
    case LOAD_UNMARK:
        load_unmarked(store, in, fx);
        return;
    case LOAD_ACCEPTED:
        if (load_parse_epoch(store, in, fx, &job->accepted_read)) {
            job->load = LOAD_CURRENT;
            load_read_epoch(store, fx, "currentEpoch");
        }
        return;
    case LOAD_CURRENT:
        if (load_parse_epoch(store, in, fx, &job->current_read)) {
            load_start_mark(store, fx);
        }
        return;
    case LOAD_MARK:
        load_mark(store, in, fx);
        return;
    case LOAD_IMAGE:
        load_image(store, in, fx);
        return;
    case LOAD_REPLAY:
        if (store->job.pledging) {
            store_pledge_go(store, in, fx);
        } else {
            store_replay_go(store, in, fx);
        }
        return;
    case LOAD_NONE:
    case LOAD_FREE_SCRAPS:
    case LOAD_FREE_OLD:
    case LOAD_FRESH:
        break;
    }
    UNREACHABLE();
}
