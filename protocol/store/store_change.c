/* store_change.c - replaces the history on disk by that of a leader: TRUNC and SNAP.
 *
 * Every numbered line below is one effect, durable before the next one is emitted. So a crash
 * leaves the files as they are after one of the lines, and "Recovery" says what the next start
 * finds then. The old history is H, with last zxid P.
 *
 * Truncate to z (an entry of H, or the label of a snapshot of H):
 * - 1: remove snapshots labelled > z, newest first. Recovery: H, from an older snapshot and logs.
 * - 2: remove logs that begin after z, newest first. Recovery: a prefix of H that ends after z.
 * - 3: cut the log with z in it. Recovery: H up to z.
 * - 4: load.
 *
 * 1 before 2 and 3: a snapshot that holds what is cut away must not survive it (ZOOKEEPER-4837).
 * Newest first: what is left never has a gap. Nothing of H up to z is ever missing; what comes
 * after z was not committed, since the elected leader does not have it.
 *
 * Install the tree as it is now, labelled Z:
 * - 1: write snapshot.Z.tmp, sync. Recovery: H.
 * - 2, only if P > Z: remove logs that begin after Z, newest first. Recovery: a prefix of H that
 *   ends after Z, or, with a snapshot S > Z in place, H up to S.
 * - 3, only if P > Z: cut the log that Z falls into. Recovery: H up to Z or less, or S.
 * - 4: rename to snapshot.Z. Recovery: Z, or S while an S > Z exists.
 * - 5: remove snapshots labelled > Z, newest first. Recovery: the next S, and at last Z.
 * - 6: remove all older snapshots, many at once. Recovery: Z.
 * - 7: remove all logs, many at once. Recovery: Z.
 *
 * 2 and 3 before 4: records after Z would be replayed on top of Z (ZOOKEEPER-2832). They may go
 * before the snapshot counts, as with TRUNC: the leader's history holds every committed txn, it
 * ends at Z, so records of H after Z are not committed, and everything of H up to Z stays until 4.
 * In particular, if P <= Z, the usual case, 4 alone switches from H to Z. 5 after 3: an S > Z
 * without its logs is still a prefix of H. 6 and 7: H up to Z and what follows Z must never be read
 * as one log with a gap in it, not even when snapshot.Z is corrupt later and recovery looks for an
 * older one: logs without a snapshot are refused. So when an install is interrupted after 4, the
 * next load finishes it (load_replace). Only a crash among the removals of 6 leaves old snapshots
 * for good, and they matter only when the disk loses snapshot.Z later.
 *
 * The committed part of H is removed only when the new tree provably contains it (store_keep.h).
 * Otherwise a truncation is refused, the leader then sends its tree, and 1 is followed by:
 * - A: write replaced-N.about, which says "moving" and how many files there are. Copy the epochs.
 * - B: rename all logs, then all snapshots, to replaced-N.*, newest first.
 * - C: rename to snapshot.Z.
 * - D: write replaced-N.about, which says "complete".
 *
 * Recovery after A: the load does B, C and D before it reads anything, so it finds Z, and all of H
 * is moved aside. If the files are not those of A any more, another program has changed them: then
 * they all stay where they are. */
#include "base/ensure.h"
#include "protocol/store/store_state.h"

static void change_next(struct store *store, struct fx *fx);

/* The newest file that has something after `zxid`, or NULL. */
static struct store_file *change_file_behind(struct store *store, enum store_kind kind,
                                             int64_t zxid)
{
    struct store_file *file = store_file_down(store, kind, INT64_MAX);

    return file != NULL && file->zxid > zxid ? file : NULL;
}

static void change_begin(struct store *store, struct fx *fx, enum store_state state, int64_t zxid)
{
    ENSURE(store->job.load == LOAD_NONE);
    ENSURE(store->job.change == CHANGE_NONE);
    store_snap_cancel(store, fx);
    store_scans_break(store);
    store->purge.phase = PURGE_NONE;
    store->purge.tag = 0;
    store->log = NULL;
    store->roll = false;
    store->snapshot_due = false;
    store->state = state;
    store->job.zxid = zxid;
    store->job.cut = 0;
    store->job.file = NULL;
}

/* ---- finding the place to cut ---- */

static void change_find(struct store *store, struct fx *fx)
{
    struct store_job *job = &store->job;

    job->file = store_file_down(store, FILE_LOG, job->zxid);
    job->last_zxid = 0;
    job->cut = 0;
    if (job->file == NULL && job->change == INSTALL_FIND) {
        change_next(store, fx);
        return;
    }
    if (job->file == NULL) {
        /* There is no file to read. But events are delivered only with a completion, so issue a
         * dummy read. */
        job->tag = store_tag(store);
        fx_read(fx, DIR_DATA, span_text("currentEpoch"), 0, 1, job->tag);
        return;
    }
    log_reader_restart(&job->log);
    job->tag = store_emit_read(store, fx, job->file, 0);
}

/* Sets cut to the end of the last record <= zxid, and last_zxid to its zxid. */
static void change_found(struct store *store, const struct input *in, struct fx *fx)
{
    struct store_job *job = &store->job;
    bool eof = in->data.span.len < STORE_PIECE_BYTES;
    struct log_record record;
    enum log_next next;

    if (in->data.err != ERR_OK && in->data.err != ERR_MISSING) {
        store_fail(store, fx, in->data.err, "read", job->file == NULL ? "log" : job->file->name);
        return;
    }
    if (job->file == NULL) {
        change_next(store, fx);
        return;
    }
    if (log_reader_feed(&job->log, in->data.span, eof) != ERR_OK) {
        store_fail(store, fx, ERR_MEMORY, "read", job->file->name);
        return;
    }
    while ((next = log_reader_next(&job->log, &record)) == LOG_NEXT_RECORD) {
        if (record.zxid > job->zxid) {
            break;
        }
        job->last_zxid = record.zxid;
        job->cut = job->log.end;
    }
    if (next == LOG_NEXT_MORE) {
        job->tag = store_emit_read(store, fx, job->file, log_reader_offset(&job->log));
        return;
    }
    change_next(store, fx);
}

/* ---- truncate ---- */

void store_truncate(struct store *store, struct fx *fx, int64_t zxid)
{
    ENSURE(store_is_settled(store));
    change_begin(store, fx, STORE_TRUNCATING, zxid);
    store->job.change = TRUNCATE_FIND;
    change_find(store, fx);
}

/* False when it cannot be done: the state is READY again. */
static bool change_check_target(struct store *store)
{
    struct store_job *job = &store->job;
    struct store_file *snapshot = store_file_down(store, FILE_SNAPSHOT, job->zxid);
    bool is_label = snapshot != NULL && snapshot->zxid == job->zxid;

    if (snapshot != NULL && (is_label || job->last_zxid == job->zxid) &&
        !store_keep_forbids(store, job->zxid)) {
        return true;
    }
    job->change = CHANGE_NONE;
    store->state = STORE_READY;
    store->events |= STORE_NO_TRUNC;
    return false;
}

/* ---- install ---- */

void store_install(struct store *store, struct fx *fx)
{
    int64_t zxid = tree_zxid(*store->tree);
    enum err err;

    ENSURE(store_is_settled(store));
    if (zxid < 0) {
        store_fail(store, fx, ERR_RANGE, "install", "snapshot"); /* input from a peer */
        return;
    }
    change_begin(store, fx, STORE_INSTALLING, zxid);
    store->tree_awaited = false;
    store->job.change = INSTALL_WRITE;
    store->replacing_zxid = zxid;
    /* Records after Z are cut off below; what the owner appends from now on follows Z. */
    store->job.cut_needed = store->appended_zxid > zxid || !store->trusted;
    store_aside_judge(store, zxid);
    store_mark_expect_tree(store, fx);
    store->trusted = true;
    store->appended_zxid = zxid;
    err = store_snap_begin(store, fx, SNAP_INSTALL);
    if (err != ERR_OK) {
        store_fail(store, fx, err, "write", "snapshot");
    }
}

void store_install_written(struct store *store, struct fx *fx)
{
    ENSURE(store->job.change == INSTALL_WRITE);
    if (store->aside.wanted) {
        store_aside_begin(store, fx);
    } else if (store->job.cut_needed) {
        store->job.change = INSTALL_LOGS;
        change_next(store, fx);
    } else {
        store->job.change = INSTALL_RENAME;
        store_snap_rename(store, fx);
    }
}

void store_install_renamed(struct store *store, struct fx *fx)
{
    ENSURE(store->job.change == INSTALL_RENAME);
    store->job.change = INSTALL_SNAPSHOTS;
    change_next(store, fx);
}

void store_installed(struct store *store)
{
    struct store_job *job = &store->job;

    ENSURE(store->state == STORE_INSTALLING);
    ENSURE(store->appended_zxid >= job->zxid);
    job->change = CHANGE_NONE;
    store->replacing_zxid = -1;
    store->durable_zxid = job->zxid;
    store->state = STORE_READY;
    store->events |= STORE_INSTALLED;
    store_draw_roll(store);
}

/* ---- one effect after the other ---- */

static bool change_remove(struct store *store, struct fx *fx, struct store_file *file)
{
    if (file == NULL) {
        return false;
    }
    store->job.file = file;
    store->job.tag = store_emit_remove(store, fx, file);
    return true;
}

/* Servers without autopurge have thousands of old files, and each removal takes a sync. */
static bool change_sweep(struct store *store, struct fx *fx, struct store_file *newest)
{
    struct store_file *file = newest;

    while (file != NULL && store->job.sweep < STORE_SWEEP_MAX) {
        store_sweep(store, fx, file);
        file = store_file_down(store, file->kind, file->zxid - 1);
    }
    return newest != NULL;
}

/* Cut the log that the target falls into; false when nothing is to be cut. */
static bool change_cut(struct store *store, struct fx *fx)
{
    struct store_job *job = &store->job;
    struct store_file *file = store_file_down(store, FILE_LOG, job->zxid);

    if (file == NULL || job->cut >= file->size) {
        return false;
    }
    if (job->cut == 0) {
        return change_remove(store, fx, file); /* no record at all */
    }
    job->file = file;
    job->tag = store_emit_cut(store, fx, file, job->cut);
    return true;
}

/* The next effect of the current phase; false when the phase has nothing (more) to do. */
static bool change_effect(struct store *store, struct fx *fx)
{
    struct store_job *job = &store->job;
    struct store_file *file;

    switch (job->change) {
    case TRUNCATE_SNAPSHOTS:
    case INSTALL_SNAPSHOTS:
        return change_remove(store, fx, change_file_behind(store, FILE_SNAPSHOT, job->zxid));
    case TRUNCATE_LOGS:
    case INSTALL_LOGS:
        return change_remove(store, fx, change_file_behind(store, FILE_LOG, job->zxid));
    case TRUNCATE_CUT:
    case INSTALL_CUT:
        if (job->was_cut) {
            return false;
        }
        job->was_cut = true;
        return change_cut(store, fx);
    case INSTALL_OLD:
        file = store_file_down(store, FILE_SNAPSHOT, job->zxid - 1);
        if (file == NULL) {
            file = store_file_down(store, FILE_LOG, INT64_MAX);
        }
        return change_sweep(store, fx, file);
    case CHANGE_NONE:
    case TRUNCATE_FIND:
    case INSTALL_WRITE:
    case INSTALL_FIND:
    case INSTALL_RENAME:
    case SET_ASIDE:
        return false;
    }
    UNREACHABLE();
}

/* Enter the next phases, until one has emitted an effect. */
static void change_next(struct store *store, struct fx *fx)
{
    struct store_job *job = &store->job;

    if (job->change == TRUNCATE_FIND && !change_check_target(store)) {
        return;
    }
    while (!change_effect(store, fx)) {
        switch (job->change) {
        case TRUNCATE_FIND:
            job->change = TRUNCATE_SNAPSHOTS;
            break;
        case TRUNCATE_SNAPSHOTS:
            job->change = TRUNCATE_LOGS;
            break;
        case TRUNCATE_LOGS:
            job->was_cut = false;
            job->change = TRUNCATE_CUT;
            break;
        case TRUNCATE_CUT:
            store_load_begin(store, fx, false);
            return;
        case INSTALL_LOGS:
            job->change = INSTALL_FIND;
            change_find(store, fx);
            return;
        case INSTALL_FIND:
            job->was_cut = false;
            job->change = INSTALL_CUT;
            break;
        case INSTALL_CUT:
            job->change = INSTALL_RENAME;
            store_snap_rename(store, fx);
            return;
        case INSTALL_SNAPSHOTS:
            job->change = INSTALL_OLD;
            break;
        case INSTALL_OLD:
            store_installed(store);
            return;
        case CHANGE_NONE:
        case INSTALL_WRITE:
        case INSTALL_RENAME:
        case SET_ASIDE:
            UNREACHABLE();
        }
    }
}

void store_change_go(struct store *store, const struct input *in, struct fx *fx)
{
    struct store_job *job = &store->job;
    struct store_file *file = job->file;
    bool cut;

    if (job->change == TRUNCATE_FIND || job->change == INSTALL_FIND) {
        change_found(store, in, fx);
        return;
    }
    if (job->change == SET_ASIDE) {
        store_aside_go(store, in, fx);
        return;
    }
    cut = file->repair == REPAIR_CUT;
    if (in->done.err != ERR_OK && in->done.err != ERR_MISSING) {
        store_fail(store, fx, in->done.err, cut ? "truncate" : "remove", file->name);
        return;
    }
    if (job->change == INSTALL_OLD) {
        store_sweep_end(store, file->kind, in->done.tag);
    } else if (!cut || in->done.err == ERR_MISSING) {
        store_file_drop(store, file);
    } else {
        store_file_was_cut(file);
    }
    change_next(store, fx);
}
