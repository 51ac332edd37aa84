/* isolation_reads.c - compares each read with the appends, with the earlier steps of its
 * transaction, and with the other reads of its key. */
#include "sim/history/isolation_in.h"

/* By element. Each number is HISTORY_NONE at first. */
struct note {
    uint32_t earlier, later; /* the neighbouring appends of its writer to its key */
    uint32_t step;           /* the one that appends it */
    uint32_t listed_by;      /* the last step that has returned it */
    uint32_t updater;        /* a transaction that read the list up to it, and then appended */
    uint32_t key_index;      /* of a key: its place in the history's list */
};
struct key {
    const struct isolation_step *longest;
    uint32_t longest_txn;
    struct own { /* the steps of the present transaction so far */
        uint32_t txn;
        const struct isolation_step *first_read, *last_read;
        uint32_t append;      /* the last element, or HISTORY_NONE */
        uint32_t new_appends; /* since the last read */
    } own;
};
struct reads {
    const struct isolation_history *history;
    struct isolation_lists *lists;
    struct isolation_result *result;
    struct note *notes;
    struct key *keys;
    uint32_t txn; /* the present one */
};

/* The present transaction comes last, after `other` if there is one. */
static void report(struct reads *it, enum isolation_anomaly anomaly, uint32_t other,
                   uint32_t element, uint32_t second_element)
{
    struct isolation_finding *finding = &it->result->finding;

    if (!isolation_note(it->result, anomaly)) {
        return;
    }
    if (other != HISTORY_NONE && other != it->txn) {
        finding->links[finding->link_count++].txn = other;
    }
    finding->links[finding->link_count++].txn = it->txn;
    finding->elements[0] = element;
    finding->elements[1] = second_element;
}

static struct key *visit_key(struct reads *it, const struct isolation_step *step)
{
    struct key *key = &it->keys[it->notes[isolation_key_of(it->history, step)].key_index];

    if (key->own.txn != it->txn) {
        key->own = (struct own){.txn = it->txn, .append = HISTORY_NONE};
    }
    return key;
}

static void for_each_step(struct reads *it, void (*take)(struct reads *, uint32_t step))
{
    const struct isolation_history *history = it->history;

    for (uint32_t i = 0; i < history->key_count; i++) {
        it->keys[i].own.txn = HISTORY_NONE;
    }
    for (it->txn = 0; it->txn < history->txn_count; it->txn++) {
        for (uint32_t i = 0; i < history->txns[it->txn].step_count; i++) {
            take(it, history->txns[it->txn].first_step + i);
        }
    }
}

static void index_append(struct reads *it, uint32_t index)
{
    const struct isolation_step *step = &it->history->steps[index];
    struct own *own = &visit_key(it, step)->own;

    if (isolation_appends(it->history, step)) {
        it->notes[step->element].step = index;
        it->notes[step->element].earlier = own->append;
        if (own->append != HISTORY_NONE) {
            it->notes[own->append].later = step->element;
        }
        own->append = step->element;
    }
}

/* ---- one read ---- */

static void check_element(struct reads *it, uint32_t step, uint32_t element)
{
    const struct isolation_txn *txns = it->history->txns;
    const uint32_t writer = it->history->elements[element].writer;
    struct isolation_seen *seen = &it->lists->elements[element];
    struct note *note = &it->notes[element];

    if (writer == HISTORY_NONE) {
        report(it, ISOLATION_INVENTED, writer, element, HISTORY_NONE);
    } else if (note->listed_by == step) {
        report(it, ISOLATION_DUPLICATE, writer, element, HISTORY_NONE);
    } else if (writer == it->txn && note->step > step) {
        report(it, ISOLATION_FUTURE_READ, writer, element, HISTORY_NONE);
    } else if (txns[writer].outcome == HISTORY_FAILED) {
        report(it, ISOLATION_G1A, writer, element, HISTORY_NONE);
    } else if (note->earlier != HISTORY_NONE && it->notes[note->earlier].listed_by != step) {
        report(it, ISOLATION_REORDERED, writer, element, note->earlier);
    } else if (it->result->level.degree >= ISOLATION_READ_COMMITTED) {
        it->lists->committed[writer] = true; /* its outcome may have been unknown */
    }
    it->result->observed = it->result->observed || writer != it->txn;
    note->listed_by = step;
    if (seen->reader == HISTORY_NONE || txns[it->txn].completed < txns[seen->reader].completed) {
        seen->reader = it->txn;
    }
}

/* The number of elements with which both lists begin. */
static uint32_t common_length(const struct isolation_history *history,
                              const struct isolation_step *one, const struct isolation_step *other)
{
    uint32_t length = 0;

    while (length < one->count && length < other->count &&
           history->results[one->first + length] == history->results[other->first + length]) {
        length++;
    }
    return length;
}

static void check_own_steps(struct reads *it, const struct own *own,
                            const struct isolation_step *read)
{
    const struct isolation_step *before = own->last_read;

    if (own->append != HISTORY_NONE && isolation_version_of(it->history, read) != own->append) {
        report(it, ISOLATION_OWN_WRITE, HISTORY_NONE, own->append, HISTORY_NONE);
    } else if (before != NULL && (read->count != before->count + own->new_appends ||
                                  common_length(it->history, read, before) < before->count)) {
        report(it, ISOLATION_NON_REPEATABLE, HISTORY_NONE, read->element, HISTORY_NONE);
    }
}

static void check_other_reads(struct reads *it, struct key *key, const struct isolation_step *read)
{
    const struct isolation_step *longest = key->longest != NULL ? key->longest : read;
    const uint32_t common = common_length(it->history, read, longest);

    if (common < read->count && common < longest->count) {
        report(it, ISOLATION_INCOMPATIBLE, key->longest_txn,
               it->history->results[longest->first + common],
               it->history->results[read->first + common]);
    }
    if (key->longest == NULL || read->count > longest->count) {
        key->longest = read;
        key->longest_txn = it->txn;
    }
}

static void check_read(struct reads *it, struct key *key, uint32_t step)
{
    const struct isolation_history *history = it->history;
    const struct isolation_step *read = &history->steps[step];
    const uint32_t last = isolation_version_of(history, read);

    for (uint32_t i = 0; i < read->count; i++) {
        check_element(it, step, history->results[read->first + i]);
    }
    if (history->elements[last].writer != it->txn && it->notes[last].later != HISTORY_NONE) {
        report(it, ISOLATION_G1B, history->elements[last].writer, last, it->notes[last].later);
    }
    check_own_steps(it, &key->own, read);
    check_other_reads(it, key, read);
    it->lists->external[step] = key->own.append == HISTORY_NONE;
    key->own.first_read = key->own.first_read != NULL ? key->own.first_read : read;
    key->own.last_read = read;
    key->own.new_appends = 0;
}

static void check_append(struct reads *it, struct own *own, uint32_t element)
{
    if (own->append == HISTORY_NONE && own->first_read != NULL) {
        struct note *version = &it->notes[isolation_version_of(it->history, own->first_read)];

        if (version->updater != HISTORY_NONE) {
            report(it, ISOLATION_LOST_UPDATE, version->updater, element, HISTORY_NONE);
        }
        version->updater = it->txn;
    }
    own->append = element;
    own->new_appends++;
}

static void check_step(struct reads *it, uint32_t index)
{
    const struct isolation_step *step = &it->history->steps[index];

    if (it->history->txns[it->txn].outcome != HISTORY_OK) {
        return;
    }
    if (isolation_appends(it->history, step)) {
        check_append(it, &visit_key(it, step)->own, step->element);
    } else {
        check_read(it, visit_key(it, step), index);
    }
}

/* ---- the order of the appends ---- */

/* An element whose transaction may have been rolled back has no place in the order. */
static void place_elements(struct reads *it, const struct isolation_step *longest)
{
    struct isolation_seen *elements = it->lists->elements;
    uint32_t previous = longest->element;

    for (uint32_t i = 0; i < longest->count; i++) {
        const uint32_t element = it->history->results[longest->first + i];
        const uint32_t writer = it->history->elements[element].writer;

        if (writer != HISTORY_NONE && it->lists->committed[writer] &&
            elements[element].place == 0) {
            elements[element].place = i + 1;
            elements[previous].next = element;
            previous = element;
        }
    }
}

/* The first append after a read must directly follow the list that was read. */
static void check_place(struct reads *it, uint32_t index)
{
    const struct isolation_history *history = it->history;
    const struct isolation_step *step = &history->steps[index];
    const struct isolation_seen *seen = it->lists->elements;
    struct own *own = &visit_key(it, step)->own;

    if (!isolation_appends(history, step)) {
        it->lists->external[index] &=
            seen[isolation_version_of(history, step)].place == step->count;
        own->last_read = it->lists->external[index] ? step : NULL;
        return;
    }
    if (own->last_read != NULL) {
        const uint32_t next = seen[isolation_version_of(history, own->last_read)].next;

        if (next != HISTORY_NONE && history->elements[next].writer != it->txn) {
            report(it, ISOLATION_LOST_UPDATE, history->elements[next].writer, step->element, next);
        }
    }
    own->last_read = NULL;
}

void isolation_check_reads(const struct isolation_history *history, struct history_work *work,
                           struct isolation_lists *lists, struct isolation_result *result)
{
    struct reads it = {.history = history, .lists = lists, .result = result};
    const struct history_block *mark;

    lists->elements = history_get(work, history->element_count, sizeof(*lists->elements));
    lists->committed = history_get(work, history->txn_count, sizeof(bool));
    lists->external = history_get(work, history->step_count, sizeof(bool));
    mark = work->blocks;
    it.notes = history_get(work, history->element_count, sizeof(*it.notes));
    it.keys = history_get(work, history->key_count, sizeof(*it.keys));
    if (work->out_of_memory) {
        return;
    }
    memset(it.notes, 0xff, history->element_count * sizeof(*it.notes));
    for (uint32_t i = 0; i < history->element_count; i++) {
        lists->elements[i] = (struct isolation_seen){.reader = HISTORY_NONE, .next = HISTORY_NONE};
    }
    for (uint32_t i = 0; i < history->key_count; i++) {
        it.notes[history->keys[i]].key_index = i;
    }
    for (uint32_t i = 0; i < history->txn_count; i++) {
        lists->committed[i] = history->txns[i].outcome == HISTORY_OK;
    }
    for_each_step(&it, index_append);
    for_each_step(&it, check_step);
    for (uint32_t i = 0; i < history->key_count; i++) {
        if (it.keys[i].longest != NULL) {
            place_elements(&it, it.keys[i].longest);
        }
    }
    for_each_step(&it, check_place);
    history_release(work, mark);
}
