/* isolation_jepsen.c - reads the histories of Jepsen's list-append workload. The :value of an
 * operation is a list of steps, such as [[:append 3 7] [:r 4 [1 2]]]. Its :f does not matter. */
#include "sim/history/isolation.h"
#include "sim/history/jepsen_file.h"

#define NAME_BYTES_MAX 4096u
#define READS          "r|read"

struct reading {
    struct jepsen_file file;
    struct isolation_history *history;
    struct map open; /* by process: the number of its transaction, plus 1 */
};
struct step {
    bool appends;
    uint32_t key;
    struct edn_form value;
};

static bool is_nil(const struct edn_form *form)
{
    return form->kind == EDN_ABSENT || (form->kind == EDN_ATOM && jepsen_is(form, "nil|null"));
}

/* 1, +1 and 1N are the same. Any other form is compared as it is written. */
static uint32_t name_of(struct reading *it, const struct edn_form *form)
{
    struct span text = form->text;
    int64_t number;

    if (form->kind == EDN_ATOM) {
        const size_t sign = text.at[0] == '+';
        const size_t suffix = text.at[text.len - 1] == 'N';

        if (text_parse_i64(span_make(text.at + sign, text.len - sign - suffix), &number) ==
            ERR_OK) {
            return isolation_name_number(it->history, number);
        }
    }
    if (is_nil(form)) {
        text = span_text("nil");
    } else if (form->kind != EDN_ATOM) {
        text = span_make(form->start, (size_t)(text.at - form->start) + text.len + 1);
    }
    if (text.len > NAME_BYTES_MAX) {
        jepsen_fail(&it->file, form->start, "this value is longer than the limit of 4096 bytes");
        return 0;
    }
    return isolation_name_text(it->history, text);
}

/* False at the end of the transaction, or on an error. */
static bool next_step(struct reading *it, struct edn_reader *in, struct step *step)
{
    struct edn_form items[4] = {0};
    struct edn_form form;
    uint32_t count;

    if (!jepsen_next(&it->file, in, &form)) {
        return false;
    }
    count = jepsen_items(&it->file, &form, items);
    step->appends = count == 3 && jepsen_is(&items[0], "append");
    if (!step->appends && ((count != 2 && count != 3) || !jepsen_is(&items[0], READS))) {
        jepsen_fail(&it->file, form.start,
                    jepsen_is(&items[0], "w|write")
                        ? "a step must be :append or :r, but :w belongs to a history of register "
                          "transactions, which Elle checks"
                        : "a step must be [:append key value] or [:r key list]");
        return false;
    }
    step->key = name_of(it, &items[1]);
    step->value = count == 3 ? items[2] : (struct edn_form){0};
    return it->file.err == ERR_OK && !it->history->incomplete;
}

static struct edn_reader open_steps(struct reading *it, const struct jepsen_map *map)
{
    if (map->value.kind != EDN_LIST) {
        jepsen_fail(&it->file, map->value.start,
                    ":value must be a list of steps, such as [[:append 3 7] [:r 4 nil]]");
    }
    return jepsen_open(&it->file, &map->value);
}

static void take_invocation(struct reading *it, const struct jepsen_map *map, uint32_t process)
{
    struct edn_reader in = open_steps(it, map);
    struct step step;

    isolation_invoke(it->history, process, jepsen_time_us(map));
    while (next_step(it, &in, &step)) {
        if (!step.appends) {
            isolation_add_read(it->history, step.key);
        } else if (!isolation_add_append(it->history, step.key, name_of(it, &step.value))) {
            jepsen_fail(&it->file, step.value.start,
                        "an earlier step appends this value to this key too; the checker needs "
                        "unique values");
        }
    }
}

static void take_list(struct reading *it, const struct edn_form *list, uint32_t step)
{
    struct edn_reader in = jepsen_open(&it->file, list);
    struct edn_form item;

    if (list->kind != EDN_LIST && !is_nil(list)) {
        jepsen_fail(&it->file, list->start, "a read must return a list or nil");
    }
    while (list->kind == EDN_LIST) {
        uint32_t name;

        if (!edn_next_small_number(&in, &name)) {
            if (!jepsen_next(&it->file, &in, &item)) {
                return;
            }
            name = name_of(it, &item);
        }
        isolation_add_result(it->history, step, name);
    }
}

static bool is_same_step(struct reading *it, const struct step *step,
                         const struct isolation_step *invoked)
{
    const struct isolation_history *history = it->history;

    return step->appends == isolation_appends(history, invoked) &&
           step->key == history->elements[isolation_key_of(history, invoked)].name &&
           (!step->appends ||
            name_of(it, &step->value) == history->elements[invoked->element].name);
}

static void take_results(struct reading *it, const struct jepsen_map *map,
                         const struct isolation_txn *txn)
{
    struct edn_reader in = open_steps(it, map);
    struct step step;
    uint32_t count = 0;

    for (; count < txn->step_count && next_step(it, &in, &step) &&
           is_same_step(it, &step, &it->history->steps[txn->first_step + count]);
         count++) {
        if (!step.appends) {
            take_list(it, &step.value, txn->first_step + count);
        }
    }
    if (count < txn->step_count || next_step(it, &in, &step)) {
        jepsen_fail(&it->file, map->value.start,
                    "these steps differ from those that this process invoked");
    }
}

/* After :fail and :info, clients put anything into :value, so only the invocation counts. */
static void take_completion(struct reading *it, const struct jepsen_map *map, uint32_t txn)
{
    const enum history_outcome outcome = jepsen_outcome(map);

    if (outcome == HISTORY_OK) {
        take_results(it, map, &it->history->txns[txn]);
    }
    isolation_complete(it->history, txn, outcome,
                       is_nil(&map->node) ? HISTORY_NONE
                                          : isolation_name_text(it->history, map->node.text),
                       jepsen_time_us(map));
}

static void take_operation(struct reading *it, const struct jepsen_map *map)
{
    struct isolation_history *history = it->history;
    const uint32_t process = name_of(it, &map->process);
    uintptr_t number = (uintptr_t)map_take(&it->open, process);

    switch (jepsen_event_of(&it->file, map, number != 0)) {
    case JEPSEN_NOTHING:
        return;
    case JEPSEN_INVOKES:
        take_invocation(it, map, process);
        number = history->txn_count;
        history->incomplete =
            history->incomplete || map_put(&it->open, process, (void *)number) != ERR_OK;
        break;
    case JEPSEN_COMPLETES:
        take_completion(it, map, (uint32_t)(number - 1));
        break;
    }
    if (history->incomplete) {
        it->file.err = ERR_MEMORY;
    } else {
        history->txns[number - 1].line = it->file.problem->line;
    }
}

bool isolation_is_history(struct span text)
{
    struct history_problem problem;
    struct jepsen_file file;
    struct jepsen_map map;
    struct edn_form steps[4];
    struct edn_form items[4];

    jepsen_file_init(&file, text, &problem);
    while (file.format != EDN_FORMAT_NONE && jepsen_next_map(&file, &map)) {
        if (!jepsen_is(&map.process, "nemesis") && !jepsen_is(&map.type, "info")) {
            return jepsen_is(&map.f, "txn") || (jepsen_items(&file, &map.value, steps) > 0 &&
                                                jepsen_items(&file, &steps[0], items) > 1 &&
                                                jepsen_is(&items[0], "append|" READS));
        }
    }
    return false;
}

enum err isolation_read(struct isolation_history *history, struct span text,
                        struct history_problem *problem)
{
    struct reading it = {.history = history};
    struct jepsen_map map;

    jepsen_file_init(&it.file, text, problem);
    map_init(&it.open, history->mem, 0);
    while (jepsen_next_map(&it.file, &map)) {
        if (!jepsen_is(&map.process, "nemesis")) {
            take_operation(&it, &map);
        }
    }
    map_drop(&it.open);
    return it.file.err;
}
