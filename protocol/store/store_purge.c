/* store_purge.c - removes obsolete snapshots, logs and temporary files in the background.
 *
 * No guarantee depends on these removals, so a failure is only a warning, and the next purge tries
 * again. It does not skip the file: a log that stayed while later ones went would leave a gap,
 * which a scan cannot detect at the end of an epoch. */
#include "base/ensure.h"
#include "protocol/store/store_state.h"
#include "protocol/trace.h"

/* Apache's cheap test of a snapshot: the file ends with the ustring "/"; a compressed one only has
 * to begin with the right bytes. */
#define SNAPSHOT_BYTES_MIN 10u
#define SNAPSHOT_END_BYTES 5u

void store_warn_cleanup(struct fx *fx, enum err err, const struct store_file *file)
{
    fx_trace(fx, TRACE_DISK_ERROR, (uint64_t)err, 1, 0, store_file_name(file));
}

void store_purge_fail(struct store *store, struct fx *fx, enum err err)
{
    store_warn_cleanup(fx, err, store->purge.file);
    store->purge.phase = PURGE_NONE;
    store->purge.tag = 0;
}

/* Find the oldest snapshot to keep: walk down from the newest, counting valid ones. */
static void purge_check(struct store *store, struct fx *fx)
{
    struct store_purge_job *purge = &store->purge;
    struct store_file *file = purge->file;

    while (file != NULL && purge->found < purge->keep) {
        /* The load that follows removes a snapshot whose rename has failed. */
        const bool is_doomed = store->state == STORE_LOADING && file->repair != REPAIR_NONE;

        purge->file = file;
        if (!is_doomed && !file->good && !file->bad) {
            uint64_t from = file->form != SNAPSHOT_PLAIN || file->size < SNAPSHOT_END_BYTES
                                ? 0
                                : file->size - SNAPSHOT_END_BYTES;

            purge->tag = store_tag(store);
            fx_read(fx, DIR_DATA, store_file_name(file), from, SNAPSHOT_END_BYTES, purge->tag);
            return;
        }
        if (!is_doomed && file->good) {
            purge->found++;
            purge->limit = file->zxid;
        }
        file = store_file_down(store, FILE_SNAPSHOT, file->zxid - 1);
    }
    purge->phase = purge->found == 0 ? PURGE_NONE : PURGE_SNAPSHOTS;
}

static void purge_checked(struct store *store, const struct input *in)
{
    static const uint8_t end[SNAPSHOT_END_BYTES] = {0, 0, 0, 1, '/'};
    struct store_file *file = store->purge.file;
    struct span read = in->data.span;
    bool whole =
        in->data.err == ERR_OK && file->size >= SNAPSHOT_BYTES_MIN &&
        (file->form != SNAPSHOT_PLAIN ? read.len > 0 && snapshot_form_of(read.at[0]) == file->form
                                      : span_equal(read, span_make(end, sizeof(end))));

    /* The read may have begun before this server gave a new snapshot that name. */
    file->good = file->good || whole;
    file->bad = !file->good;
}

/* Remove the oldest file that nothing needs; false when there is none.
 *
 * First snapshots, the oldest first, then logs in the same order: so at any time the rest has no
 * gap, and each snapshot has the logs after it. The newest log that begins at or before limit + 1
 * is needed, and every later one. */
static bool purge_remove(struct store *store, struct fx *fx)
{
    struct store_purge_job *purge = &store->purge;
    bool snapshots = purge->phase == PURGE_SNAPSHOTS;
    enum store_kind kind = snapshots ? FILE_SNAPSHOT : FILE_LOG;
    struct store_file *file = store_file_up(store, kind, 0);
    struct store_file *needed = store_file_down(store, FILE_LOG, purge->limit + 1);
    int64_t limit = snapshots ? purge->limit : (needed == NULL ? 0 : needed->zxid);

    if (file == NULL || file->zxid >= limit || file == store->log) {
        return false;
    }
    ENSURE(store->state == STORE_READY || store->job.load == LOAD_FREE_OLD);
    ENSURE(purge->found > 0); /* a valid snapshot remains */
    purge->file = file;
    purge->tag = store_emit_remove(store, fx, file);
    file->repair = REPAIR_NONE; /* a load works with and without it */
    return true;
}

static void purge_next(struct store *store, struct fx *fx)
{
    struct store_purge_job *purge = &store->purge;

    if (purge->phase == PURGE_CHECK) {
        purge_check(store, fx);
    }
    while ((purge->phase == PURGE_SNAPSHOTS || purge->phase == PURGE_LOGS) &&
           !purge_remove(store, fx)) {
        purge->phase = purge->phase == PURGE_SNAPSHOTS ? PURGE_LOGS : PURGE_NONE;
    }
}

/* Remove the newest temporary file below purge.limit. */
static void purge_next_scrap(struct store *store, struct fx *fx)
{
    struct store_purge_job *purge = &store->purge;

    purge->file = store_file_down(store, FILE_SCRAP, purge->limit - 1);
    purge->phase = purge->file == NULL ? PURGE_NONE : PURGE_SCRAPS;
    if (purge->file != NULL) {
        purge->limit = purge->file->zxid;
        purge->tag = store_emit_remove(store, fx, purge->file);
    }
}

void store_purge_go(struct store *store, const struct input *in, struct fx *fx)
{
    struct store_purge_job *purge = &store->purge;
    enum purge_phase phase = purge->phase;
    enum err err = phase == PURGE_CHECK ? in->data.err : in->done.err;

    if (err != ERR_OK && err != ERR_MISSING) {
        store_purge_fail(store, fx, err);
    } else if (phase == PURGE_CHECK) {
        purge_checked(store, in);
    } else {
        store_file_drop(store, purge->file);
    }
    if (phase == PURGE_SCRAPS) {
        purge_next_scrap(store, fx);
    } else {
        purge_next(store, fx);
    }
}

void store_purge_scraps(struct store *store, struct fx *fx, int64_t below)
{
    if (store->purge.phase == PURGE_NONE) {
        store->purge.limit = below;
        purge_next_scrap(store, fx);
    }
}

static void purge_begin(struct store *store, struct fx *fx, uint32_t keep)
{
    ENSURE(keep > 0);
    ENSURE(store->purge.phase == PURGE_NONE);
    store->purge = (struct store_purge_job){
        .phase = PURGE_CHECK,
        .keep = keep,
        .file = store_file_down(store, FILE_SNAPSHOT, INT64_MAX),
    };
    purge_next(store, fx);
}

void store_purge(struct store *store, struct fx *fx, uint32_t keep)
{
    if (store->state == STORE_READY && store->purge.phase == PURGE_NONE && store->trusted) {
        purge_begin(store, fx, keep);
    }
}

/* ---- a full disk ----
 *
 * The first effect of a reload is a write, which fails while the disk is full. So the room must be
 * made before it, when no load has verified the files. That is safe for exactly those files that a
 * purge could have removed just before the failure. */

static enum store_spare purge_find_spare(const struct store *store)
{
    const struct store_job *job = &store->job;

    if (store->state == STORE_READY || job->load == LOAD_FRESH) {
        return store->trusted ? SPARE_OLD_FILES : SPARE_SCRAPS;
    }
    if (job->change == INSTALL_WRITE) { /* it has changed no old file yet */
        return job->cut_needed || store->aside.wanted ? SPARE_SCRAPS : SPARE_OLD_FILES;
    }
    /* A reload that fails in its first writes has learned nothing new about the files. */
    return job->load == LOAD_REPAIR && job->after_error ? store->unneeded : SPARE_NOTHING;
}

void store_purge_note_failure(struct store *store, enum err err)
{
    store->unneeded = purge_find_spare(store);
    store->was_full = err == ERR_NO_SPACE;
}

void store_purge_continue_room(struct store *store, struct fx *fx)
{
    if (store->job.load == LOAD_FREE_SCRAPS && store->purge.phase == PURGE_NONE) {
        store->job.load = LOAD_FREE_OLD;
        if (store->unneeded == SPARE_OLD_FILES && store->config.purge_keep > 0) {
            purge_begin(store, fx, store->config.purge_keep);
        }
    }
    if (store->job.load == LOAD_FREE_OLD && store->purge.phase == PURGE_NONE) {
        store->job.load = LOAD_NONE;
        store_load_begin(store, fx, true);
    }
}

void store_purge_make_room(struct store *store, struct fx *fx)
{
    ENSURE(store->state == STORE_FAILED);
    ENSURE(store->unneeded != SPARE_NOTHING);
    store->state = STORE_LOADING;
    store->job.load = LOAD_FREE_SCRAPS;
    store_purge_scraps(store, fx, INT64_MAX);
    store_purge_continue_room(store, fx);
}
