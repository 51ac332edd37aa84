/* isolation_words.c - explains a finding of isolation_check. */
#include "sim/history/history_in.h"
#include "sim/history/isolation.h"

#define LIST_WHOLE_MAX  4u /* elements; a longer list is shortened */
#define LIST_END        2u
#define STEPS_WHOLE_MAX 6u /* a longer transaction shows only the keys of the finding */

/* $A and $B stand for two transactions, $1 and $2 for two elements, and $k for their key. */
static const char *const meanings[ISOLATION_ANOMALY_COUNT] = {
    [ISOLATION_INVENTED] = "$B read $1 in key $k, but no transaction appended that",
    [ISOLATION_DUPLICATE] = "$A appended $1 to key $k once, but $B read it twice",
    [ISOLATION_FUTURE_READ] = "$B read $1 in key $k before it appended that itself",
    [ISOLATION_G1A] =
        "$B read $1 in key $k, although $A, which appended it, had failed (aborted read)",
    [ISOLATION_REORDERED] =
        "$A appended $2 and then $1 to key $k, but $B read $1 without $2 before it",
    [ISOLATION_G1B] = "$A appended $1 and $2 to key $k, but $B read only $1 (intermediate read)",
    [ISOLATION_INCOMPATIBLE] =
        "$A read $1 in key $k, but $B read $2 in its place (lost write, or diverged replicas)",
    [ISOLATION_G0] = "their appends have no common order (write cycle)",
    [ISOLATION_G1C] = "one has seen a result that depends on itself (circular information flow)",
    [ISOLATION_LOST_UPDATE] =
        "$A and $B read the same list of key $k, and then both appended to it and committed",
    [ISOLATION_OWN_WRITE] =
        "$B appended $1 to key $k, and then read a list that does not end with it",
    [ISOLATION_NON_REPEATABLE] = "$B read key $k twice, and saw a change that it had not made",
    [ISOLATION_G_SINGLE] = "one missed an append of another that came before it",
    [ISOLATION_G_NONADJACENT] =
        "their snapshots disagree about the order of the commits (long fork)",
    [ISOLATION_G2_ITEM] =
        "one missed an append of another, which missed an append too (write skew)",
};

static const struct {
    const char *name, *words;
} dependencies[ISOLATION_ONWARD] = {
    [ISOLATION_WW] = {"ww", "$A appended $1 to key $k, and $B appended $2 after it"},
    [ISOLATION_WR] = {"wr", "$A appended $1 to key $k, and $B read it"},
    [ISOLATION_RW] = {"rw", "$A read key $k without the $2 that $B appended"},
    [ISOLATION_SESSION] = {"session", "$B followed $A in one session"},
    [ISOLATION_REAL_TIME] = {"real time", "$A had committed before $B began"},
};
#define UNREAD_WORDS "a read of key $k returned the $1 that $A appended, but not the $2 of $B"

/* `txns` are numbers of the finding, from 1. */
static void put_words(struct text *text, const struct isolation_history *history, const char *words,
                      const uint32_t txns[2], const uint32_t elements[2])
{
    for (const char *at = words; *at != 0; at++) {
        if (*at != '$') {
            text_char(text, *at);
            continue;
        }
        at++;
        if (*at == 'A' || *at == 'B') {
            text_format(text, "T%u", txns[*at == 'B']);
        } else {
            const uint32_t element = elements[*at == '2' || elements[0] == HISTORY_NONE];
            const uint32_t key = history->elements[element].key;

            isolation_put_name(text, history, history->elements[*at == 'k' ? key : element].name);
        }
    }
}

const char *isolation_untested(const struct isolation_result *result)
{
    if (!result->observed) {
        return "no transaction read a value that another one had appended";
    }
    return result->conflicts > 0 ? NULL
                                 : "no transactions conflicted, which needs two that use one key "
                                   "at the same time and commit";
}

void isolation_put_title(struct text *text, const struct isolation_finding *finding)
{
    static const char *const suffixes[] = {[ISOLATION_ORDER_NONE] = "",
                                           [ISOLATION_ORDER_SESSION] = "-process",
                                           [ISOLATION_ORDER_REAL_TIME] = "-realtime"};

    text_format(text, "%s%s", isolation_anomaly_name(finding->anomaly), suffixes[finding->order]);
}

static const char *meaning_of(const struct isolation_finding *finding)
{
    if (finding->anomaly == ISOLATION_G0 && finding->unread != 0) {
        return "a committed append is missing from a later list (lost write)";
    }
    if (finding->anomaly == ISOLATION_LOST_UPDATE && finding->elements[1] != HISTORY_NONE) {
        return "$B read key $k, appended $1 and committed, although $A had appended $2 in between";
    }
    return meanings[finding->anomaly];
}

void isolation_put_violation(struct text *text, const struct isolation_history *history,
                             const struct isolation_result *result)
{
    const struct isolation_finding *finding = &result->finding;

    isolation_put_title(text, finding);
    text_str(text, ", which ");
    isolation_put_level(text, result->level);
    text_str(text, " forbids: ");
    if (finding->cycle_length > 0) {
        text_format(text, "%u transactions form a cycle, in which ", finding->cycle_length);
    }
    put_words(text, history, meaning_of(finding), (uint32_t[]){1, finding->link_count},
              finding->elements);
    if (finding->cycle_length > finding->link_count) {
        text_format(text, "; only %u are shown", finding->link_count);
    }
}

void isolation_put_origin(struct text *text, const struct isolation_history *history, uint32_t txn)
{
    static const char *const outcomes[] = {[HISTORY_OK] = "committed",
                                           [HISTORY_FAILED] = "failed",
                                           [HISTORY_UNKNOWN] = "outcome unknown"};
    const struct isolation_txn *it = &history->txns[txn];

    if (it->line != 0) {
        text_format(text, "line %u, process ", it->line);
    }
    isolation_put_name(text, history, it->client);
    if (it->server != HISTORY_NONE) {
        text_str(text, " at ");
        isolation_put_name(text, history, it->server);
    }
    if (it->invoked_us != 0 || it->completed_us != 0) {
        text_str(text, it->completed == HISTORY_NONE ? ", from " : ", ");
        history_words_time(it->invoked_us, text);
    }
    if (it->completed_us != 0) {
        text_str(text, " to ");
        history_words_time(it->completed_us, text);
    }
    text_format(text, ", %s", outcomes[it->outcome]);
}

/* Whether `wanted` is the element, or its key. */
static bool covers(const struct isolation_history *history, uint32_t wanted, uint32_t element)
{
    return element != HISTORY_NONE &&
           (wanted == element || wanted == history->elements[element].key);
}

static bool is_involved(const struct isolation_history *history,
                        const struct isolation_finding *finding, uint32_t element)
{
    for (uint32_t i = 0; finding->cycle_length > 0 && i < finding->link_count; i++) {
        if (covers(history, element, finding->links[i].own) ||
            covers(history, element, finding->links[i].other)) {
            return true;
        }
    }
    return covers(history, element, finding->elements[0]) ||
           covers(history, element, finding->elements[1]);
}

static void put_list(struct text *text, const struct isolation_history *history,
                     const struct isolation_finding *finding, const struct isolation_step *read)
{
    bool skips = false;

    text_str(text, " -> [");
    for (uint32_t i = 0; i < read->count; i++) {
        const uint32_t element = history->results[read->first + i];
        const bool shown = read->count <= LIST_WHOLE_MAX || i + LIST_END >= read->count ||
                           is_involved(history, finding, element);

        text_str(text, i > 0 && (shown || !skips) ? " " : "");
        if (shown) {
            isolation_put_name(text, history, history->elements[element].name);
        } else if (!skips) {
            text_str(text, "...");
        }
        skips = !shown;
    }
    text_char(text, ']');
}

void isolation_put_steps(struct text *text, const struct isolation_history *history,
                         const struct isolation_finding *finding, uint32_t txn)
{
    const struct isolation_txn *it = &history->txns[txn];
    uint32_t shown = 0;

    for (uint32_t i = 0; i < it->step_count; i++) {
        const struct isolation_step *step = &history->steps[it->first_step + i];
        const uint32_t key = isolation_key_of(history, step);

        if (it->step_count > STEPS_WHOLE_MAX && !is_involved(history, finding, key)) {
            continue;
        }
        text_format(text, "%s%s ", shown++ == 0 ? "" : "; ",
                    isolation_appends(history, step) ? "append" : "r");
        isolation_put_name(text, history, history->elements[key].name);
        if (isolation_appends(history, step)) {
            text_char(text, ' ');
            isolation_put_name(text, history, history->elements[step->element].name);
        } else if (it->outcome == HISTORY_OK) {
            put_list(text, history, finding, step);
        }
    }
    if (shown < it->step_count) {
        text_format(text, " (and %u more on other keys)", it->step_count - shown);
    }
}

void isolation_put_edge(struct text *text, const struct isolation_history *history,
                        const struct isolation_finding *finding, uint32_t link)
{
    const struct isolation_link *it = &finding->links[link];
    const uint32_t txns[2] = {link + 1, link + 1 == finding->cycle_length ? 1 : link + 2};
    const bool unread = it->kind == ISOLATION_WW && (finding->unread >> link & 1) != 0;

    text_format(text, "T%u comes before T%u (%s), because ", txns[0], txns[1],
                dependencies[it->kind].name);
    put_words(text, history, unread ? UNREAD_WORDS : dependencies[it->kind].words, txns,
              (uint32_t[]){it->own, it->other});
    text_char(text, '.');
}

const char *isolation_dependency_name(enum isolation_dependency kind)
{
    return dependencies[kind].name;
}
