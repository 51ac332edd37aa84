/* store.c - the state of a store, log writes, and routing of completions to jobs. */
#include "protocol/store/store.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "protocol/store/store_state.h"
#include "protocol/trace.h"

#define SMALL_TXN_PARTS 8u /* a small txn takes less than this part of a batch */

void store_config_default(struct store_config *config)
{
    *config = (struct store_config){
        .ensemble = true,
        .autocreate = true,
        .force_sync = true,
        .snap_count = 100000,
        .snap_size_bytes = (uint64_t)4 << 30,
        .snapshot_factor_ppm = 330000,
        .scan_enabled = true,
    };
}

struct store *store_make(struct mem *mem, const struct store_config *config, struct tree **tree,
                         struct history *history)
{
    struct store *store = mem_get(mem, sizeof(*store));

    if (store == NULL) {
        return NULL;
    }
    *store = (struct store){
        .mem = mem, .config = *config, .tree = tree, .history = history, .serial = REPLACED_LAST};
    sorted_init(&store->logs, mem);
    sorted_init(&store->snapshots, mem);
    sorted_init(&store->scraps, mem);
    ring_init(&store->queue, mem, (uint32_t)sizeof(struct store_batch));
    bytes_init(&store->flying.bytes, mem);
    bytes_init(&store->spare, mem);
    bytes_init(&store->marks, mem);
    bytes_init(&store->snap.plain, mem);
    bytes_init(&store->snap.piece, mem);
    log_reader_init(&store->job.log, mem, TXN_BYTES_MAX);
    tree_result_init(&store->job.result, mem);
    store->job.result.quiet = true;
    list_init(&store->scans);
    descent_init(&store->keep.descent, mem);
    store->keep.offered_epoch = -1;
    store->accepted_epoch = -1;
    store->current_epoch = -1;
    store->replacing_zxid = -1;
    store->mark = MARK_NONE;
    store->committed_known = -1;
    return store;
}

static void store_end_loans(struct store *store, struct store_batch *batch)
{
    while (batch->loan_count > 0) {
        history_give_back(store->history, batch->loans[--batch->loan_count].lent);
    }
    mem_put(store->mem, batch->loans, batch->loan_room * sizeof(*batch->loans));
    batch->loans = NULL;
    batch->loan_room = 0;
}

static void store_forget_queue(struct store *store)
{
    while (ring_count(&store->queue) > 0) {
        struct store_batch *batch = ring_at(&store->queue, 0);

        store_end_loans(store, batch);
        bytes_drop(&batch->bytes);
        ring_pop(&store->queue);
    }
    store_end_loans(store, &store->flying); /* if its file could not be opened */
    store->append_failed = false;
}

void store_drop(struct store *store)
{
    if (store == NULL) {
        return;
    }
    store_scans_drop(store);
    store_load_drop(store);
    store_snap_drop(store);
    bytes_drop(&store->snap.plain);
    bytes_drop(&store->snap.piece);
    store_forget_queue(store);
    ring_drop(&store->queue);
    bytes_drop(&store->flying.bytes);
    bytes_drop(&store->spare);
    bytes_drop(&store->marks);
    log_reader_drop(&store->job.log);
    tree_result_drop(&store->job.result);
    descent_drop(&store->keep.descent);
    store_files_drop(store);
    mem_put(store->mem, store, sizeof(*store));
}

uint64_t store_tag(struct store *store)
{
    store->serial++;
    ENSURE(store->serial < STORE_TAG_COUNT);
    return store->config.tag_base + store->serial;
}

void store_trace(struct fx *fx, uint32_t kind, uint64_t a, uint64_t b)
{
    fx_trace(fx, kind, a, b, 0, span_make(NULL, 0));
}

void store_forget_writes(struct store *store)
{
    struct store_file *log = store->log;

    if (log != NULL && log->size > log->durable) {
        /* The bytes were written but may not be on disk, so a reload must not take them for
         * durable. */
        log->repair = log->durable == 0 ? REPAIR_ERASE : REPAIR_CUT;
        log->cut = log->durable;
    }
    store->log = NULL;
    store->write_tag = 0;
    store->sync_tag = 0;
    store_forget_queue(store); /* the in-flight batch is borrowed until the next step */
}

/* Cancel everything, without effects: the disk, or memory, has failed. */
static void store_stop(struct store *store)
{
    store_forget_writes(store);
    store_scans_break(store);
    if (store->state == STORE_LOADING) {
        store_load_drop(store);
        tree_drop(*store->tree); /* not complete */
        *store->tree = NULL;
    }
    store_snap_drop(store);
    store->snap.phase = SNAP_NONE;
    store->snap.tag = 0;
    store->purge.phase = PURGE_NONE;
    store->purge.tag = 0;
    store->job.load = LOAD_NONE;
    store->job.change = CHANGE_NONE;
    store->job.tag = 0;
    store->job.sweep = 0;
}

void store_fail(struct store *store, struct fx *fx, enum err err, const char *what,
                const char *name)
{
    struct text text;

    ENSURE(err != ERR_OK);
    if (store->state == STORE_FAILED) {
        return;
    }
    store_purge_note_failure(store, err);
    store_stop(store);
    store->state = STORE_FAILED;
    store->events |= STORE_BROKE;
    metrics_count(store->config.metrics, METRIC_DISK_ERRORS, 1);
    text_init(&text, store->why, sizeof(store->why));
    text_str(&text, name);
    text_str(&text, ": cannot ");
    text_str(&text, what);
    text_str(&text, ": ");
    text_str(&text, err_text(err));
    fx_trace(fx, TRACE_DISK_ERROR, (uint64_t)err, 0, 0, span_text(name));
}

void store_print_place(struct text *text, const char *name, uint64_t offset, const char *why)
{
    text_str(text, name);
    if (offset != UINT64_MAX) {
        text_str(text, ", offset ");
        text_u64(text, offset);
    }
    text_str(text, ": ");
    text_str(text, why);
}

void store_refuse(struct store *store, struct fx *fx, const char *name, uint64_t offset,
                  const char *why)
{
    struct text text;

    ENSURE(store->state != STORE_FAILED);
    store_stop(store);
    store->state = STORE_REFUSED;
    store->events |= STORE_GAVE_UP;
    text_init(&text, store->why, sizeof(store->why));
    store_print_place(&text, name, offset, why);
    fx_trace(fx, TRACE_DISK_ERROR, (uint64_t)ERR_REFUSED, 0, 0, span_text(store->why));
}

static void store_refuse_stray(struct store *store, struct fx *fx, const struct file_view *stray)
{
    char name[STORE_NAME_MAX];
    struct text text;

    text_init(&text, name, sizeof(name));
    text_span(&text, stray->name);
    store_refuse(store, fx, name, UINT64_MAX,
                 stray->dir == DIR_DATA
                     ? "this transaction log is in dataDir, where the server would ignore it: move "
                       "all log.* files to the version-2 directory of dataLogDir"
                     : "this snapshot is in dataLogDir, where the server would ignore it: move all "
                       "snapshot.* files to the version-2 directory of dataDir");
}

/* Warn if a standalone server starts on the directory of an ensemble member. */
static void store_boot_standalone(struct store *store, const struct input *in, struct fx *fx)
{
    for (uint32_t i = 0; i < in->boot.count; i++) {
        const struct file_view *file = &in->boot.files[i];

        if (file->dir == DIR_DATA && span_is(file->name, "currentEpoch") &&
            !span_is(file->bytes, "0")) {
            store->was_member = true;
            store_trace(fx, TRACE_WAS_MEMBER, 0, 0);
        }
    }
}

void store_boot(struct store *store, const struct input *in, struct fx *fx)
{
    const struct file_view *stray;

    ENSURE(store->state == STORE_DOWN);
    ENSURE(in->kind == IN_BOOT);
    rand_init(&store->rand, in->boot.seed);
    store->keep.seed = hash_u64(in->boot.seed, (uint64_t)in->wall_ms);
    store_draw_roll(store);
    if (!store->config.ensemble) {
        store_boot_standalone(store, in, fx);
    }
    stray = store_files_stray(in);
    if (stray != NULL) {
        store_refuse_stray(store, fx, stray);
    } else if (!store_files_boot(store, in)) {
        store_fail(store, fx, ERR_MEMORY, "list", "directory");
    } else {
        store_aside_boot(store, in, fx);
        store_load_begin(store, fx, false);
    }
    if (store->events != 0) {
        /* The load has finished without a read. But events are delivered only with a completion, so
         * issue a dummy read. */
        fx_read(fx, DIR_DATA, span_text("currentEpoch"), 0, 1, store_tag(store));
    }
}

void store_reload(struct store *store, struct fx *fx)
{
    bool after_error = store->state == STORE_FAILED;

    ENSURE(store->state != STORE_DOWN);
    store_snap_cancel(store, fx);
    store_stop(store);
    if (after_error && store->was_full && store->unneeded != SPARE_NOTHING) {
        store_purge_make_room(store, fx);
    } else {
        store_load_begin(store, fx, after_error);
    }
}

enum store_state store_state(const struct store *store)
{
    return store->state;
}

const char *store_why(const struct store *store)
{
    return store->why;
}

uint64_t store_digest_mismatches(const struct store *store)
{
    return store->digest_mismatches;
}

int64_t store_fuzzy_zxid(const struct store *store)
{
    return store->job.fuzzy_zxid;
}

bool store_is_trusted(const struct store *store)
{
    return store->trusted;
}

int64_t store_promised_zxid(const struct store *store)
{
    return store->trusted ? -1 : store->mark.zxid;
}

void store_rewrite_mark(struct store *store)
{
    store_mark_synced(store, ERR_IO);
}

void store_set_serving(struct store *store, bool serving)
{
    struct file_view file;
    int64_t zxid;

    if (store->serving) {
        store->committed_known = history_commit_zxid(store->history);
    }
    store->serving = serving;
    if (serving) {
        store_mark_serving(store);
        /* After a start from logs alone, so that the next one needs no snapshot.trust.empty. */
        store->snapshot_due = store->snapshot_due || !store_find_snapshot(store, &zxid, &file);
    }
}

/* ---- the log ---- */

/* The cost of a snapshot grows with the tree. With ten million znodes, one every 100,000
 * transactions would be four fifths of all work. With one for every (znodes / 4) transactions,
 * replaying them still takes less time than loading the snapshot. */
static uint64_t store_snap_count(const struct store *store)
{
    uint64_t least =
        store->config.snap_rarely && *store->tree != NULL ? tree_node_count(*store->tree) / 4 : 0;

    return MAX(store->config.snap_count, least);
}

/* Choose at random when the next snapshot is due, so that servers do not all write one at once. */
void store_draw_roll(struct store *store)
{
    uint64_t txns = store_snap_count(store) / 2;
    uint64_t bytes = store->config.snap_size_bytes / 2;

    store->roll_txns = 0;
    store->roll_bytes = 0;
    store->roll_txns_at = UINT64_MAX;
    store->roll_bytes_at = UINT64_MAX;
    if (store->config.snap_count > 0) {
        store->roll_txns_at = txns + (txns > 0 ? rand_below(&store->rand, txns) : 0);
    }
    if (bytes > 0) {
        store->roll_bytes_at = bytes + rand_below(&store->rand, bytes);
    }
}

/* The batch that takes a txn of this size; NULL: no memory. */
static struct store_batch *store_batch_for(struct store *store, size_t len, int64_t zxid)
{
    uint64_t count = ring_count(&store->queue);
    struct store_batch *batch = count == 0 ? NULL : ring_at(&store->queue, count - 1);
    size_t max = store->mark_kept ? LOG_BATCH_BYTES : LOG_BATCH_BYTES_UNMARKED;

    if (batch != NULL && batch->bytes.len + batch->loan_bytes + len + LOG_RECORD_BYTES <= max) {
        return batch;
    }
    batch = ring_push(&store->queue);
    if (batch == NULL) {
        return NULL;
    }
    *batch = (struct store_batch){.bytes = store->spare, .first_zxid = zxid};
    bytes_init(&store->spare, store->mem);
    bytes_clear(&batch->bytes);
    if (count > 0 && len < max / SMALL_TXN_PARTS && len < SPLICE_LEAST_BYTES) {
        (void)bytes_reserve(&batch->bytes, max); /* it is likely to fill up like the one before */
    }
    /* Whether the batch begins a file is known only when it is written, so leave space for a
     * header. */
    log_put_header(&batch->bytes);
    return batch;
}

static void store_put_record(struct store *store, struct store_batch *batch, int64_t zxid,
                             struct span txn)
{
    const struct history_txn *entry =
        txn.len < SPLICE_LEAST_BYTES ? NULL : history_find(store->history, zxid);

    if (entry == NULL || entry->bytes.at != txn.at) {
        log_put_record(&batch->bytes, txn);
    } else if (mem_reserve(store->mem, &batch->loans, &batch->loan_room, batch->loan_count,
                           sizeof(*batch->loans))) {
        history_borrow(txn);
        batch->loans[batch->loan_count++] =
            (struct splice){.at = log_put_record_around(&batch->bytes, txn), .lent = txn};
        batch->loan_bytes += txn.len;
    } else {
        batch->bytes.failed = true;
    }
}

enum err store_append(struct store *store, int64_t zxid, struct span txn)
{
    struct store_batch *batch;

    if ((store->state != STORE_READY && store->state != STORE_INSTALLING) || !store->trusted) {
        return ERR_REFUSED;
    }
    ENSURE(zxid > store->appended_zxid);
    batch = store_batch_for(store, txn.len, zxid);
    if (batch != NULL) {
        store_put_record(store, batch, zxid, txn);
    }
    if (batch == NULL || batch->bytes.failed) {
        store->append_failed = true;
        return ERR_MEMORY;
    }
    batch->last_zxid = zxid;
    batch->count++;
    metrics_count(store->config.metrics, METRIC_LOG_APPENDS, 1);
    store->appended_zxid = zxid;
    store->roll_txns++;
    return ERR_OK;
}

static bool store_is_writing(const struct store *store)
{
    return store->write_tag != 0 || store->sync_tag != 0;
}

static bool store_log_is_long(const struct store *store)
{
    uint64_t limit = store->config.log_size_bytes;

    return limit > 0 && store->log->size > limit;
}

/* Append the batch in flight, whose bytes are `own`, with or without the file header. */
static void store_emit_append(struct store *store, struct fx *fx, struct span own)
{
    struct store_batch *batch = &store->flying;
    struct effect append = {.kind = FX_APPEND,
                            .dir = DIR_LOG,
                            .name = fx_copy(fx, store_file_name(store->log)),
                            .offset = store->log->size,
                            .tag = store->write_tag};

    for (uint32_t i = 0; i < batch->loan_count; i++) {
        batch->loans[i].at -= batch->bytes.len - own.len;
    }
    fx_emit_spliced(fx, append, &(struct spliced){own, batch->loans, batch->loan_count});
    store_end_loans(store, batch);
}

/* The next batch becomes the one write in flight. */
static void store_write(struct store *store, struct fx *fx)
{
    struct store_batch *batch = ring_at(&store->queue, 0);
    struct span span;

    ENSURE(batch != NULL && !store_is_writing(store));
    ENSURE(batch->count > 0);
    ENSURE(batch->first_zxid > store->durable_zxid);
    if (store->log != NULL && (store->roll || store_log_is_long(store))) {
        store->log = NULL; /* complete and durable: nothing is in flight */
    }
    store->roll = false;
    bytes_drop(&store->spare);
    store->spare = store->flying.bytes;
    store->flying = *batch;
    ring_pop(&store->queue);
    span = bytes_span(&store->flying.bytes);
    if (store->log == NULL) {
        store->log = store_file_put(store, FILE_LOG, store->flying.first_zxid);
        if (store->log == NULL) {
            store_fail(store, fx, ERR_MEMORY, "open", "log");
            return;
        }
        ENSURE(store->log->size == 0);
    } else {
        span = bytes_tail(&store->flying.bytes, LOG_HEADER_BYTES);
    }
    store->write_us = metrics_now_us(store->config.metrics);
    metrics_add(store->config.metrics, METRIC_LOG_BATCH, store->flying.count);
    metrics_add(store->config.metrics, METRIC_LOG_QUEUE, ring_count(&store->queue));
    store->write_tag = store_tag(store);
    store_emit_append(store, fx, span);
    if (store->config.force_sync) {
        store->sync_tag = store_tag(store);
        fx_sync(fx, DIR_LOG, store_file_name(store->log), store->sync_tag);
    }
    store->log->size += span.len + store->flying.loan_bytes;
    store->roll_bytes += span.len + store->flying.loan_bytes;
}

void store_flush(struct store *store, struct fx *fx)
{
    if (store->append_failed && store->state != STORE_FAILED) {
        store_fail(store, fx, ERR_MEMORY, "append", "log");
    }
    if (store->state != STORE_READY) {
        return;
    }
    if (ring_count(&store->queue) > 0 && !store_is_writing(store)) {
        store_write(store, fx);
        if (store->roll_txns > store->roll_txns_at || store->roll_bytes > store->roll_bytes_at) {
            store->snapshot_due = true;
        }
    }
    if (store->snapshot_due && store->state == STORE_READY) {
        store_snapshot(store, fx);
    }
    store_mark_flush(store, fx);
}

/* Both the write and the sync have succeeded. */
static void store_log_is_durable(struct store *store, struct fx *fx, uint64_t took_us)
{
    uint64_t ms = metrics_ms_since(store->config.metrics, store->write_us);

    ENSURE(store->log != NULL);
    ENSURE(store->state == STORE_READY);
    ENSURE(store->flying.last_zxid <= store->appended_zxid);
    ENSURE(store->flying.last_zxid > store->durable_zxid);
    store->took_us[1] = store->took_us[0];
    store->took_us[0] = metrics_now_us(store->config.metrics) - store->write_us;
    store->log->durable = store->log->size;
    store->durable_zxid = store->flying.last_zxid;
    store->events |= STORE_SYNCED;
    metrics_add(store->config.metrics, METRIC_FSYNC_MS, ms);
    if (store->config.metrics != NULL && ms > store->config.sync_warning_ms) {
        uint64_t loop_ms = took_us != 0 && took_us / 1000u < ms ? ms - took_us / 1000u : 0;

        store->config.metrics->slow_syncs += 1;
        fx_trace(fx, TRACE_SLOW_SYNC, ms, (uint64_t)store->durable_zxid, loop_ms,
                 store_file_name(store->log));
    }
    metrics_spread(store->config.metrics, METRIC_LOG_FLUSH_MS, ms);
    store_trace(fx, TRACE_LOGGED, (uint64_t)store->durable_zxid, 0);
    store_mark_append(store, fx);
    store_snap_log_grew(store, fx);
}

/* A failed fsync is never retried. The kernel reports the error only once, so a second fsync could
 * succeed although the data is not on disk. */
static void store_log_answer(struct store *store, const struct input *in, struct fx *fx)
{
    bool write = in->done.tag == store->write_tag;

    if (in->done.err != ERR_OK) {
        store_fail(store, fx, in->done.err, write ? "append" : "sync", store->log->name);
        return;
    }
    if (write) {
        store->write_tag = 0;
    } else {
        store->sync_tag = 0;
    }
    if (!store_is_writing(store)) {
        store_log_is_durable(store, fx, in->done.took_us);
    }
}

int64_t store_durable_zxid(const struct store *store)
{
    return store->durable_zxid;
}

int64_t store_appended_zxid(const struct store *store)
{
    return store->appended_zxid;
}

bool store_is_settled(const struct store *store)
{
    return store->state == STORE_READY && ring_count(&store->queue) == 0 &&
           !store_is_writing(store);
}

struct store_backlog store_get_backlog(const struct store *store)
{
    return (struct store_backlog){.batches =
                                      store->state == STORE_READY ? ring_count(&store->queue) : 0,
                                  .batch_bytes = LOG_BATCH_BYTES,
                                  .batch_us = MIN(store->took_us[0], store->took_us[1]),
                                  .replay_bytes = store->roll_bytes};
}

/* ---- completions ---- */

static void store_job_go(struct store *store, const struct input *in, struct fx *fx)
{
    if (store_sweep_lasts(store, in)) {
        return;
    }
    store->job.tag = 0;
    if (store->job.load != LOAD_NONE) {
        store_load_go(store, in, fx);
    } else {
        store_change_go(store, in, fx);
    }
}

static void store_other_answer(struct store *store, struct fx *fx, enum err err)
{
    if (err == ERR_OK || err == ERR_MISSING) {
        return;
    }
    if (store->purge.phase == PURGE_SNAPSHOTS) {
        store_purge_fail(store, fx, err);
    } else {
        store_fail(store, fx, err, "remove", "snapshot with a different compression");
    }
}

static void store_dispatch(struct store *store, const struct input *in, uint64_t tag, struct fx *fx)
{
    if (store_replace_answer(store, in, fx)) {
        return;
    }
    if (in->kind == IN_DONE && tag == store->other_tag) {
        store_other_answer(store, fx, in->done.err);
    } else if (in->kind == IN_DONE && tag == store->mark_sync_tag) {
        store_mark_synced(store, in->done.err);
    } else if (in->kind == IN_DONE && (tag == store->write_tag || tag == store->sync_tag)) {
        store_log_answer(store, in, fx);
    } else if (tag == store->job.tag) {
        store_job_go(store, in, fx);
    } else if (tag == store->snap.tag) {
        store->snap.tag = 0;
        store_snap_go(store, in, fx);
    } else if (tag == store->purge.tag) {
        store->purge.tag = 0;
        store_purge_go(store, in, fx);
    } else {
        store_scan_on_input(store, in, fx);
    }
}

uint32_t store_on_input(struct store *store, const struct input *in, struct fx *fx)
{
    uint64_t tag;

    if (in->kind == IN_DONE) {
        tag = in->done.tag;
    } else if (in->kind == IN_DATA) {
        tag = in->data.tag;
    } else {
        return 0;
    }
    if (tag == 0) {
        store_mark_synced(store, ERR_IO); /* perhaps an append to it has failed */
    }
    if (tag <= store->config.tag_base || tag - store->config.tag_base >= STORE_TAG_COUNT) {
        return 0;
    }
    if (store->state != STORE_FAILED && store->state != STORE_REFUSED) {
        store_dispatch(store, in, tag, fx);
        store_purge_continue_room(store, fx);
    }
    uint32_t events = store->events | STORE_MINE;

    store->events = 0;
    return events;
}
