#include "protocol/store/store_mark.h"

#include "base/codec/sums.h"
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/store/store_note.h"
#include "protocol/store/store_state.h"

#define MARK_FIELDS     4u
#define MARK_FILE_BYTES 65536u /* then it is rewritten, since a load reads it in one piece */
#define MARK_SYNC_US    1000000u

/* ---- the line ---- */

/* As text_hex, with a blank after it. This runs after every sync. */
static size_t mark_number(char *at, uint64_t number)
{
    size_t digits = number == 0 ? 1 : (67u - (size_t)__builtin_clzll(number)) / 4u;

    for (size_t i = digits; i > 0; i--) {
        at[i - 1] = "0123456789abcdef"[number & 15u];
        number >>= 4;
    }
    at[digits] = ' ';
    return digits + 1;
}

size_t mark_put(char line[MARK_LINE_MAX], const struct store_mark *mark)
{
    size_t len = mark_number(line, (uint64_t)mark->zxid);

    len += mark_number(line + len, (uint64_t)mark->committed);
    len += mark_number(line + len, (uint64_t)mark->accepted);
    len += mark_number(line + len, sums_adler32(1, span_make(line, len)));
    line[len - 1] = '\n';
    return len;
}

/* `line` without its end. */
static bool mark_parse(struct span line, struct store_mark *mark)
{
    uint64_t fields[MARK_FIELDS];
    size_t from = 0;
    size_t sum_from = 0;
    uint32_t count = 0;

    line = note_skip_hole(line);
    for (size_t i = 0; i <= line.len; i++) {
        if (i < line.len && line.at[i] != ' ') {
            continue;
        }
        if (count == MARK_FIELDS ||
            text_parse_hex(span_make(line.at + from, i - from), &fields[count]) != ERR_OK) {
            return false;
        }
        count++;
        sum_from = from;
        from = i + 1;
    }
    if (count != MARK_FIELDS ||
        sums_adler32(1, span_make(line.at, sum_from)) != fields[MARK_FIELDS - 1]) {
        return false;
    }
    *mark = (struct store_mark){.zxid = (int64_t)fields[0],
                                .committed = (int64_t)fields[1],
                                .accepted = (int64_t)fields[2]};
    return mark->zxid >= 0;
}

bool mark_find(struct span file, struct store_mark *mark)
{
    size_t end = file.len;

    while (end > 0) {
        size_t from = end;

        while (from > 0 && file.at[from - 1] != '\n') {
            from--;
        }
        if (end < file.len && mark_parse(span_make(file.at + from, end - from), mark)) {
            return true;
        }
        end = from == 0 ? 0 : from - 1;
    }
    return false;
}

/* The next whole line. */
static bool mark_next(struct span *rest, struct store_mark *mark)
{
    while (rest->len > 0) {
        const uint8_t *end = memchr(rest->at, '\n', rest->len);
        struct span line = *rest;

        if (end == NULL) {
            return false;
        }
        line.len = (size_t)(end - line.at);
        *rest = span_make(end + 1, rest->len - line.len - 1);
        if (mark_parse(line, mark)) {
            return true;
        }
    }
    return false;
}

/* ---- the store's mark ---- */

static struct store_note mark_get_note(const struct store *store)
{
    return (struct store_note){.standalone = store->keep.standalone,
                               .unknown = store->committed_known < 0 && store->mark.zxid > 0,
                               .fuzzy_zxid = store->fuzzy_zxid,
                               .lineage = store->keep.lineage};
}

static bool mark_needs_note(const struct store *store)
{
    return store->keep.lineage.count > 0 || store->keep.standalone || store->fuzzy_zxid != 0 ||
           (store->committed_known < 0 && store->mark.zxid > 0);
}

/* The mark's line, after the note if `noted`. The bytes belong to `fx`. */
static struct span mark_print(struct store *store, struct fx *fx, bool noted)
{
    char buffer[NOTE_LINE_MAX + MARK_LINE_MAX];
    struct text text;

    text_init(&text, buffer, NOTE_LINE_MAX);
    if (noted) {
        struct store_note note = mark_get_note(store);

        note_print(&note, &text);
        ENSURE(!text.cut);
    }
    store->note_due = false;
    return fx_copy(fx, span_make(buffer, text.len + mark_put(buffer + text.len, &store->mark)));
}

static bool mark_equal(const struct store_mark *a, const struct store_mark *b)
{
    return a->zxid == b->zxid && a->committed == b->committed && a->accepted == b->accepted;
}

/* Replace the file by the present note and mark. */
static void mark_replace(struct store *store, struct fx *fx)
{
    struct span lines = mark_print(store, fx, mark_needs_note(store));

    fx_replace(fx, DIR_DATA, span_text(MARK_FILE), lines, store_replace_tag(store, REPLACED_MARK));
    store->mark_bytes = lines.len;
    store->mark_sync_us = 0;
    store->mark_kept = true;
}

/* The mark for the current state. */
static struct store_mark mark_now(struct store *store)
{
    struct store_mark mark = {.zxid = store->durable_zxid,
                              .accepted = MAX(store->accepted_epoch, 0)};

    if (store->serving) {
        store->committed_known = history_commit_zxid(store->history);
    }
    lineage_extend(&store->keep.lineage, store->accepted_epoch, store->durable_zxid);
    mark.committed = MAX(store->committed_known, 0);
    return mark;
}

/* Nothing waits for the fsync of this line. It is written after the log is durable, so losing it
 * leaves a mark that is too low, never one that claims more than the log has. */
void store_mark_append(struct store *store, struct fx *fx)
{
    struct store_mark mark;
    struct span lines;

    if (!store->trusted) {
        return; /* a server that has lost something keeps its mark */
    }
    mark = mark_now(store);
    if (mark_equal(&mark, &store->mark) && !store->note_due) {
        return;
    }
    store->mark = mark;
    if (store->mark_bytes > MARK_FILE_BYTES) {
        /* No barrier: clients must not wait for dataDir. */
        lines = mark_print(store, fx, mark_needs_note(store));
        fx_rewrite(fx, DIR_DATA, span_text(MARK_FILE), lines,
                   store_replace_tag(store, REPLACED_MARK));
        store->mark_bytes = lines.len;
    } else {
        lines = mark_print(store, fx, store->note_due);
        fx_append_lent(fx, DIR_DATA, span_text(MARK_FILE), store->mark_bytes, lines, 0);
        store->mark_bytes += lines.len;
    }
    if (store->mark_sync_us == 0) {
        store->mark_sync_us = metrics_now_us(store->config.metrics) + MARK_SYNC_US;
    }
}

void store_mark_serving(struct store *store)
{
    if (store->fuzzy_zxid == INT64_MAX) {
        store->fuzzy_zxid = history_last_zxid(store->history);
        store->note_due = true;
    }
    store->note_due = store->note_due || store->keep.standalone;
    store->keep.standalone = false;
    store->keep.refused = false;
}

/* Apache streams its tree while it applies transactions. The learner knows which transactions are
 * affected only once it is up to date. */
static bool mark_tree_is_fuzzy(const struct store *store)
{
    return store->config.ensemble && !store_keep_is_offered(store);
}

void store_mark_expect_tree(struct store *store, struct fx *fx)
{
    if (mark_tree_is_fuzzy(store) && store->mark.zxid >= 0) {
        store->fuzzy_zxid = INT64_MAX;
        mark_replace(store, fx);
    }
}

void store_mark_lower(struct store *store, struct fx *fx, int64_t zxid)
{
    if (store->state == STORE_TRUNCATING) {
        lineage_cut(&store->keep.lineage, zxid);
    }
    if (store->mark.zxid <= zxid) {
        return;
    }
    store->mark.zxid = zxid;
    mark_replace(store, fx);
}

void store_mark_install(struct store *store, struct fx *fx, int64_t zxid, int64_t accepted)
{
    store->pledged = false;
    store->fuzzy_zxid = mark_tree_is_fuzzy(store) ? INT64_MAX : 0;
    store->keep.lineage = store->keep.offered;
    if (!store_keep_is_offered(store)) {
        store->keep.lineage.count = 0;
    }
    store->keep.standalone = false;
    store->keep.refused = false;
    store->committed_known = zxid; /* a leader sends what is committed */
    store->mark =
        (struct store_mark){.zxid = zxid, .committed = zxid, .accepted = MAX(accepted, 0)};
    mark_replace(store, fx);
}

static void mark_sync(struct store *store, struct fx *fx)
{
    store->mark_sync_us = 0;
    if (store->mark_bytes > 0) {
        store->mark_sync_tag = store_tag(store);
        fx_sync(fx, DIR_DATA, span_text(MARK_FILE), store->mark_sync_tag);
    }
}

void store_mark_note(struct store *store, struct fx *fx)
{
    store->note_due = true;
    if (store->state == STORE_READY) {
        store_mark_append(store, fx);
        mark_sync(store, fx); /* transactions of the new epoch should not outlive its id */
    }
}

void store_mark_epoch(struct store *store, struct fx *fx)
{
    if (store->state != STORE_READY) {
        return; /* the end of the load records it */
    }
    if (store->trusted) {
        /* An adopted lineage is ahead of the history if the synchronisation was interrupted. */
        lineage_cut(&store->keep.lineage, store->durable_zxid);
        store->note_due = store->note_due || store->keep.lineage.count > 0;
        /* Not made durable before the epoch file, since an election waits for that. After a power
         * loss between the two, the mark is from an earlier epoch and is ignored. */
        store_mark_append(store, fx);
        mark_sync(store, fx);
    } else if (store->mark.zxid >= 0) {
        store->mark.accepted = store->accepted_epoch;
        mark_replace(store, fx);
    }
}

void store_mark_restore(struct store *store, struct fx *fx)
{
    if (store->mark.zxid >= 0) {
        mark_replace(store, fx);
    }
}

void store_mark_loaded(struct store *store, struct fx *fx)
{
    const struct store_job *job = &store->job;
    int64_t last = store->durable_zxid;
    /* Another program may have continued after the standalone server, in a later epoch. */
    bool standalone = job->standalone_zxid > 0 && last >= job->standalone_zxid &&
                      zxid_epoch(last) == zxid_epoch(job->standalone_zxid);
    bool no_epochs = last > 0 && job->accepted_read < 0 && job->current_read < 0;
    /* The ensemble's mark must not outlive the first write of a standalone server. */
    bool leaves = store->was_member && (store->mark.zxid < 0 || store->mark.accepted != 0);

    lineage_cut(&store->keep.lineage, last);
    if (last == 0) {
        store->committed_known = 0;
    }
    store->note_due = store->config.ensemble && store->committed_known < 0;
    if (store->config.ensemble ? standalone || no_epochs : leaves) {
        store->keep.standalone = store->config.ensemble && (standalone || zxid_epoch(last) == 0);
        store->keep.lineage.count = 0;
        store->committed_known = last;
        store->mark = mark_now(store);
        mark_replace(store, fx);
    } else if (store->mark_bytes <= MARK_FILE_BYTES) {
        store_mark_append(store, fx); /* this server is about to vote with it */
    } else {
        store->mark_sync_us = metrics_now_us(store->config.metrics) + 1; /* clients are waiting */
    }
}

void store_mark_flush(struct store *store, struct fx *fx)
{
    if (store->mark_sync_us == 0 || store->config.metrics == NULL) {
        return;
    }
    if (store->config.metrics->now_us < store->mark_sync_us) {
        fx_wake(fx, store->mark_sync_us);
        return;
    }
    store_mark_append(store, fx); /* record later commits */
    mark_sync(store, fx);
}

void store_mark_synced(struct store *store, enum err err)
{
    store->mark_kept = err == ERR_OK;
    if (err != ERR_OK) {
        store->mark_bytes = UINT64_MAX; /* content unknown: rewrite it */
    }
}

void store_mark_load(struct store *store, struct span file)
{
    struct store_note note;

    note_find(file, &note);
    store->mark_bytes =
        file.len == 0 || file.at[file.len - 1] == '\n' ? file.len : MARK_FILE_BYTES + 1;
    store->mark_sync_us = 0;
    store->mark_sync_tag = 0;
    store->mark_kept = false; /* a killed process may have left it in the system's cache */
    bytes_clear(&store->marks);
    bytes_raw(&store->marks, file.at, file.len);
    store->marks_read = 0;
    if (!mark_find(file, &store->mark)) {
        store->mark = MARK_NONE;
    }
    store->job.log.batch_max = store->mark.zxid < 0 ? LOG_BATCH_BYTES_UNMARKED : LOG_BATCH_BYTES;
    store->job.standalone_zxid =
        store->mark.accepted == 0 && store->mark.zxid > 0 ? store->mark.zxid : 0;
    if (store->config.ensemble && store->mark.accepted < store->job.accepted_read) {
        store->mark = MARK_NONE; /* another program has continued with these files */
        store->mark_bytes = MARK_FILE_BYTES + 1;
        bytes_clear(&store->marks);
    }
    store->committed_known = store->mark.zxid < 0 ? -1 : store->mark.committed;
    if (note.unknown && store->committed_known == 0) {
        store->committed_known = -1;
    }
    store->keep.standalone = store->config.ensemble && note.standalone;
    store->keep.lineage = note.lineage;
    store->fuzzy_zxid = note.fuzzy_zxid;
    if (store->mark.zxid < 0 || store->mark.accepted == 0) {
        store->keep.lineage.count = 0;
    } else if (store->mark.zxid > 0) { /* an install lowers it to 0 for a moment */
        lineage_extend(&store->keep.lineage, store->mark.accepted, store->mark.zxid);
    }
}

bool store_mark_misses(struct store *store, int64_t from, int64_t to)
{
    struct span rest = bytes_tail(&store->marks, store->marks_read);
    struct store_mark mark;

    while (mark_next(&rest, &mark)) {
        if (mark.zxid >= to) {
            return false;
        }
        if (mark.zxid > from && zxid_counter(mark.zxid) != 0) {
            return true;
        }
        store->marks_read = store->marks.len - rest.len;
    }
    return false;
}
