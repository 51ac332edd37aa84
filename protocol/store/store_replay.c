/* store_replay.c - the second half of recovery: replays the logged txns after the snapshot.
 *
 * The files are accepted only if all of this holds:
 * - After the snapshot's zxid the txns follow each other without a gap (zxid_follows), also from
 *   one file to the next.
 * - A log file's first record is the one that the file is named after.
 * - Corruption counts as a torn write only at the end of the last file that has records, or where
 *   the next file begins with exactly the next zxid, which proves that nothing is missing. It is
 *   then cut off, so that the next recovery need not decide again. Corruption before a valid record
 *   is never a torn write.
 * - A corrupt snapshot may be skipped only if the logs have the txn that it is named after: else
 *   what it held is lost. (A zxid with counter 0 names no txn; there the logs decide alone.)
 * - Where an epoch begins in a new file, a digest matches before the logs end, and `syncedZxid`
 *   knows of no transaction between them: else whole epochs between the files are missing.
 * Source: Apache FileTxnSnapLog.restore, FileTxnLog.FileTxnIterator; they check less. */
#include "base/ensure.h"
#include "protocol/store/store_state.h"
#include "protocol/trace.h"

#include <inttypes.h>

static void replay_ended(struct store *store, struct fx *fx);

static void replay_open_log(struct store *store, struct fx *fx, struct store_file *file)
{
    struct store_job *job = &store->job;

    if (file == NULL) {
        replay_ended(store, fx);
        return;
    }
    job->file = file;
    log_reader_restart(&job->log);
    job->tag = store_emit_read(store, fx, file, 0);
}

void store_replay_begin(struct store *store, struct fx *fx)
{
    struct store_file *file = store_file_down(store, FILE_LOG, store->job.last_zxid + 1);

    store->job.load = LOAD_REPLAY;
    store->job.digests = (struct digest_check){.off = store->config.tree.digest_off,
                                               .fuzzy_zxid = store->job.fuzzy_zxid};
    store->job.replay_us = metrics_now_us(store->config.metrics);
    metrics_add(store->config.metrics, METRIC_STARTUP_SNAP_MS,
                metrics_ms_since(store->config.metrics, store->job.begun_us));
    if (file == NULL) {
        file = store_file_up(store, FILE_LOG, 0);
    }
    store->job.first_log = file == NULL ? 0 : file->zxid;
    replay_open_log(store, fx, file);
}

static void replay_refuse_gap(struct store *store, struct fx *fx, const struct log_record *record)
{
    struct store_job *job = &store->job;
    char why[STORE_WHY_MAX];
    struct text text;

    text_init(&text, why, sizeof(why));
    text_format(&text,
                "txn 0x%" PRIx64 " does not follow 0x%" PRIx64
                ": the transactions between them are missing",
                (uint64_t)record->zxid, (uint64_t)job->last_zxid);
    if (job->doubt != NULL) {
        text_format(&text, "; %s is corrupt at offset %" PRIu64, job->doubt->name,
                    job->warn_offset);
    } else if (store->config.ensemble && store->mark.zxid < 0) {
        text_str(&text,
                 ". Apache ZooKeeper can leave such a gap, and skips it silently. If a quorum of "
                 "the other servers is running, move version-2 of dataDir and dataLogDir away and "
                 "restart: this server will sync from the leader. Otherwise run `terrarium "
                 "recover`");
    }
    store_lose(store, fx, job->file->name, record->offset, why);
}

/* Is `record` allowed at this place? False: REFUSED now. */
static bool replay_check_record(struct store *store, struct fx *fx, const struct log_record *record)
{
    struct store_job *job = &store->job;
    bool first = record->offset == LOG_HEADER_BYTES;

    if (first && record->zxid != job->file->zxid) {
        store_lose(store, fx, job->file->name, record->offset,
                   "the zxid of the first transaction does not match the file name");
        return false;
    }
    if (job->snapshot_zxid < 0 && !store->config.trust_empty) {
        store_lose(store, fx, job->file->name, record->offset,
                   "there are transactions but no snapshot; if ZooKeeper 3.4 wrote this log and "
                   "never took a snapshot, start once with snapshot.trust.empty=true");
        return false;
    }
    if (record->zxid > job->last_zxid &&
        (!zxid_follows(job->last_zxid, record->zxid) ||
         (job->doubt != NULL && record->zxid != job->last_zxid + 1) ||
         (zxid_epoch(record->zxid) != zxid_epoch(job->last_zxid) &&
          store_mark_misses(store, job->last_zxid, record->zxid)))) {
        replay_refuse_gap(store, fx, record);
        return false;
    }
    return true;
}

static void replay_mark_seen(struct store *store, int64_t zxid)
{
    struct store_file *bad = store_file_find(store, FILE_SNAPSHOT, zxid);

    if (bad != NULL) {
        bad->seen = true;
    }
}

static void replay_count_mismatches(struct store *store, uint64_t count)
{
    metrics_count(store->config.metrics, METRIC_DIGEST_MISMATCHES, count);
    store->digest_mismatches += count; /* Apache also counts them and continues */
}

/* Any later epoch may follow, so only digests show whether epochs are missing between two files: in
 * that case no later digest matches. A mismatch for another reason is only counted. Returns false
 * while it is undecided. */
static bool replay_prove_epoch(struct store *store, const struct log_record *record,
                               const struct txn *txn)
{
    struct store_gap *gap = &store->job.gap;

    if (txn->digest != tree_digest(*store->tree)) {
        if (gap->file == NULL) {
            gap->file = store->job.file;
            gap->offset = record->offset;
            gap->zxid = record->zxid;
        }
        gap->count++;
        return false;
    }
    replay_count_mismatches(store, gap->count); /* a later digest matches, so nothing is missing */
    *gap = (struct store_gap){.before = -1};
    return true;
}

/* `record` has been applied: compare its digest with that of the tree. */
static void replay_compare(struct store *store, struct fx *fx, const struct log_record *record,
                           const struct txn *txn)
{
    struct store_job *job = &store->job;
    bool begins = record->offset == LOG_HEADER_BYTES || job->replayed == 0;

    if (begins && job->gap.before < 0 && !job->digests.differs &&
        zxid_epoch(record->zxid) != zxid_epoch(job->last_zxid)) {
        job->gap.before = job->last_zxid;
    }
    if (job->gap.before >= 0 && digest_check_compares(&job->digests, txn) &&
        !replay_prove_epoch(store, record, txn)) {
        return;
    }
    if (!digest_check_applied(&job->digests, fx, txn, *store->tree)) {
        replay_count_mismatches(store, 1);
    }
}

static bool replay_apply(struct store *store, struct fx *fx, const struct log_record *record)
{
    struct store_job *job = &store->job;
    struct tree *tree = *store->tree;
    struct history_txn *held;
    struct txn txn;
    enum err err = txn_decode(record->txn, &txn);

    ENSURE(record->zxid > job->last_zxid); /* no transaction is applied twice */
    if (err != ERR_OK) {
        store_lose(store, fx, job->file->name, record->offset, "a transaction cannot be decoded");
        return false;
    }
    err = history_push(store->history, record->txn, &held);
    if (err == ERR_OK) {
        history_share(held, &txn);
        err = tree_apply(tree, &txn, &job->result);
    }
    if (err == ERR_OK) {
        err = history_commit(store->history, record->zxid, &held);
    }
    if (err != ERR_OK) {
        store_fail(store, fx, err, "replay", job->file->name);
        return false;
    }
    history_trim(store->history);
    /* Also the id of a session that was closed later must not be used again. */
    if (txn.header.type == OP_CREATE_SESSION && store->config.ids != NULL) {
        session_ids_seen(store->config.ids, txn.header.client_id);
    }
    replay_compare(store, fx, record, &txn);
    job->last_zxid = record->zxid;
    job->replayed++;
    if (job->first_bad >= 0) {
        replay_mark_seen(store, record->zxid);
    }
    return true;
}

/* Handle a duplicate txn. An Apache follower that is synchronised a second time logs the same txns
 * again, in new files whose names sort before the current one. Later txns may exist only in such a
 * file. If the replay began after that file, restart it there and return true. */
static bool replay_begin_earlier(struct store *store, struct fx *fx, int64_t zxid)
{
    struct store_job *job = &store->job;
    struct store_file *file = store_file_up(store, FILE_LOG, zxid + 1);

    if (file == NULL || file->zxid >= job->first_log) {
        return false;
    }
    job->first_log = file->zxid;
    job->log_zxid = 0;
    job->jump_to = 0;
    job->doubt = NULL;
    replay_open_log(store, fx, file);
    return true;
}

/* A duplicate txn is harmless. But one that was missing when its epoch seemed to end shows that the
 * later txns are misplaced. Returns false if the store is now REFUSED. */
static bool replay_check_order(struct store *store, struct fx *fx, const struct log_record *record)
{
    struct store_job *job = &store->job;

    if (record->zxid <= job->jump_from || record->zxid >= job->jump_to) {
        return true;
    }
    store_lose(store, fx, job->file->name, record->offset,
               "a transaction comes after transactions of a later epoch");
    return false;
}

/* The logs end before the snapshot. So it was installed, and a crash has interrupted the removal of
 * the old files (store_change.c), or Apache's server has installed it, which removes none. These
 * logs may end with txns that were never committed, and are ignored. */
static void replay_look_below(struct store *store)
{
    const struct store_job *job = &store->job;

    if (job->replayed == 0 && job->log_zxid != 0 && job->log_zxid < job->snapshot_zxid &&
        zxid_counter(job->snapshot_zxid) != 0) {
        store->scan_floor = job->snapshot_zxid + 1;
    }
}

/* False: stop reading this file; the store may be FAILED or REFUSED now. */
static bool replay_record(struct store *store, struct fx *fx, const struct log_record *record)
{
    struct store_job *job = &store->job;

    if (!replay_check_record(store, fx, record)) {
        return false;
    }
    if (record->zxid <= job->log_zxid) {
        return !replay_begin_earlier(store, fx, record->zxid) &&
               replay_check_order(store, fx, record);
    }
    if (job->log_zxid != 0 && zxid_epoch(job->log_zxid) != zxid_epoch(record->zxid)) {
        job->jump_from = job->log_zxid;
        job->jump_to = record->zxid;
    }
    if (record->zxid > job->last_zxid) {
        replay_look_below(store);
    }
    job->log_zxid = record->zxid;
    job->doubt = NULL;
    return record->zxid <= job->last_zxid || replay_apply(store, fx, record);
}

/* The end of `job.file`; `log` says how it ended. */
static void replay_log_ended(struct store *store, struct fx *fx)
{
    struct store_job *job = &store->job;
    struct store_file *file = job->file;
    bool empty = job->log.end <= LOG_HEADER_BYTES;

    switch (job->log.tail) {
    case LOG_TAIL_OPEN:
        UNREACHABLE();
    case LOG_TAIL_WRONG:
        if (zxid_epoch(file->zxid) > job->accepted_read) { /* its epoch was never accepted */
            store_refuse(store, fx, file->name, job->log.damage, job->log.what);
            return;
        }
        store_lose(store, fx, file->name, job->log.damage, job->log.what);
        return;
    case LOG_TAIL_HOLE:
        store_lose(store, fx, file->name, job->log.damage, job->log.what);
        return;
    case LOG_TAIL_TORN:
        /* One record is torn: the next file must begin with exactly that one. */
        job->doubt = file;
        job->warn_offset = job->log.damage;
        file->tidy = REPAIR_CUT;
        file->tidy_cut = job->log.end;
        break;
    case LOG_TAIL_NONE:
    case LOG_TAIL_EMPTY:
        break;
    }
    if (empty) {
        file->tidy = REPAIR_ERASE; /* its name could collide with the next file */
    } else {
        job->last = file;
        job->last_end = job->log.end;
        file->records_end = job->log.end;
    }
    replay_open_log(store, fx, store_file_up(store, FILE_LOG, file->zxid + 1));
}

void store_replay_go(struct store *store, const struct input *in, struct fx *fx)
{
    struct store_job *job = &store->job;
    struct store_file *file = job->file;
    bool eof = in->data.span.len < STORE_PIECE_BYTES;
    struct log_record record;
    enum log_next next;

    if (in->data.err == ERR_MISSING) {
        struct store_file *after = store_file_up(store, FILE_LOG, file->zxid + 1);

        store_file_drop(store, file);
        replay_open_log(store, fx, after);
        return;
    }
    if (in->data.err != ERR_OK) {
        store_fail(store, fx, in->data.err, "read", file->name);
        return;
    }
    if (log_reader_feed(&job->log, in->data.span, eof) != ERR_OK) {
        store_fail(store, fx, ERR_MEMORY, "read", file->name);
        return;
    }
    while ((next = log_reader_next(&job->log, &record)) == LOG_NEXT_RECORD) {
        if (!replay_record(store, fx, &record)) {
            return;
        }
    }
    if (next == LOG_NEXT_END) {
        replay_log_ended(store, fx);
    } else {
        job->tag = store_emit_read(store, fx, file, log_reader_offset(&job->log));
    }
}

/* False: REFUSED now. */
static bool replay_check_bad_images(struct store *store, struct fx *fx)
{
    struct store_job *job = &store->job;
    struct store_file *file = store_file_up(store, FILE_SNAPSHOT, job->snapshot_zxid + 1);

    for (; file != NULL; file = store_file_up(store, FILE_SNAPSHOT, file->zxid + 1)) {
        bool passed = file->seen || (zxid_counter(file->zxid) == 0 && job->last_zxid > file->zxid);

        if (file->bad && !passed) {
            char why[STORE_WHY_MAX];
            struct text text;

            text_init(&text, why, sizeof(why));
            text_format(&text,
                        "the snapshot cannot be loaded (%s), and the logs cannot replace it "
                        "because they end at zxid 0x%" PRIx64,
                        err_text(job->first_bad_err), (uint64_t)job->last_zxid);
            store_lose(store, fx, file->name, UINT64_MAX, why);
            return false;
        }
    }
    return true;
}

/* Whole epochs are missing. A standalone server refuses to start; an ensemble member has no vote
 * until a leader has sent it the tree. */
static void replay_miss_epochs(struct store *store, struct fx *fx)
{
    const struct store_gap *gap = &store->job.gap;
    char why[STORE_WHY_MAX];
    struct text text;

    text_init(&text, why, sizeof(why));
    text_format(&text,
                "whole epochs are missing: the digest in txn 0x%" PRIx64
                " shows that it does not follow txn 0x%" PRIx64,
                (uint64_t)gap->zxid, (uint64_t)gap->before);
    if (!store->config.ensemble) {
        text_str(&text, " (set zookeeper.digest.enabled=false to start anyway)");
        store_refuse(store, fx, gap->file->name, gap->offset, why);
        return;
    }
    text_str(&text, "; this server cannot vote until it has synced a snapshot from a leader");
    fx_trace(fx, TRACE_DISK_ERROR, (uint64_t)ERR_REFUSED, 0, 0, span_text(why));
    store_load_distrust(store, fx);
}

/* The history ends before the mark of the last sync. */
static void replay_miss_end(struct store *store, struct fx *fx)
{
    const struct store_job *job = &store->job;
    char why[STORE_WHY_MAX];
    struct text text;

    text_init(&text, why, sizeof(why));
    text_format(
        &text,
        "later transactions are corrupt or missing: the history ends at 0x%" PRIx64
        ", and was synced up to 0x%" PRIx64 " according to " MARK_FILE
        " (if these files are a backup or a copy of a running server, stop the server and run "
        "`terrarium recover --accept-backup` with its zoo.cfg)",
        (uint64_t)job->last_zxid, (uint64_t)store->mark.zxid);
    if (job->last == NULL) {
        store_lose(store, fx, "log.*", UINT64_MAX, why);
    } else {
        store_lose(store, fx, job->last->name, job->last_end, why);
    }
}

static void replay_ended(struct store *store, struct fx *fx)
{
    struct store_job *job = &store->job;

    if (!replay_check_bad_images(store, fx)) {
        return;
    }
    if (job->last_zxid < store->mark.zxid) {
        replay_miss_end(store, fx);
        return;
    }
    replay_look_below(store);
    if (job->truncating && job->last_zxid != job->zxid) {
        store_refuse(store, fx, "log", UINT64_MAX,
                     "after truncation, the log does not end at the expected zxid");
        return;
    }
    if (job->gap.file != NULL) {
        replay_miss_epochs(store, fx);
    } else {
        store_load_replayed(store, fx);
    }
}
