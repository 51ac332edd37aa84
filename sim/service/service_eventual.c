/* service_eventual.c - the check `eventual`, for a set or counter whose servers may lag. */
#include "sim/service/service_in.h"

#include "base/minmax.h"
#include "sim/scenario/scenario.h"

#define CHECK "eventual"

/* Before the recovery time, a read may lack anything, so it has tested nothing by itself. But a
 * client gets to the last read of `verify` only after every other server has caught up. */
static bool ends_verify(const struct guest_run *run, const struct service_task *read)
{
    return read->origin == FROM_VERIFY &&
           service_next_member(run, read->via + 1) == service_run(run)->server_count;
}

/* ---- a counter ---- */

/* That is so if those adds, followed by a read of the sum, are linearizable. The checker is much
 * faster without negative adds, so each of those counts as applied, and can be taken back. */
enum history_verdict service_find_sum(const struct history_ops *history, int64_t sum)
{
    struct history_result result;
    struct history_ops adds;
    uint32_t op;

    history_ops_init(&adds, history->mem, HISTORY_COUNTER);
    for (uint32_t i = 0; i < history->op_count; i++) {
        const struct history_op *it = &history->ops[i];
        int64_t amount = it->value < 0 ? (int64_t)(0 - (uint64_t)it->value) : it->value;

        if (it->function == HISTORY_ADD && it->outcome == HISTORY_UNKNOWN) {
            sum = it->value < 0 ? (int64_t)((uint64_t)sum + (uint64_t)amount) : sum;
            (void)history_invoke(
                &adds, &(struct history_call){.function = HISTORY_ADD, .value = amount}, &op);
        }
    }
    if (history_invoke(&adds, &(struct history_call){.function = HISTORY_READ}, &op) == ERR_OK) {
        (void)history_complete(&adds, op, &(struct history_reply){HISTORY_OK, .result = sum});
    }
    history_check(&adds, history->mem, HISTORY_BUDGET_DEFAULT, &result); /* sees any error above */
    history_ops_drop(&adds);
    return result.verdict;
}

/* Only the reads after the last add count. Source: maelstrom.workload.pn-counter. */
static void check_sum(struct guest_run *run, const struct service_task *read, int64_t value)
{
    struct service_run *state = service_run(run);
    struct service_eventual *all = &state->eventual;
    uint64_t calm_from_us = sim_now(run->sim) - service_calm_us(run);
    uint64_t from_us = MAX(all->added_us, calm_from_us);
    bool overdue = from_us + state->recovery_us <= read->began_us;
    enum history_verdict verdict = HISTORY_HOLDS;
    char buffer[256];
    struct text why;

    all->lacking = all->open_adds > 0 || read->began_us < all->added_us;
    if (all->lacking || (!overdue && read->origin != FROM_VERIFY)) {
        return;
    }
    if (value != all->possible) {
        verdict = service_find_sum(&state->history, (int64_t)((uint64_t)value - all->sum));
    }
    all->undecided = all->undecided || verdict == HISTORY_UNDECIDED;
    all->lacking = verdict == HISTORY_VIOLATED;
    all->possible = all->lacking ? all->possible : value;
    if (!all->lacking && all->changed && (overdue || ends_verify(run, read))) {
        service_checks_judged(run);
    }
    if (!all->lacking || !overdue) {
        return;
    }
    text_init(&why, buffer, sizeof(buffer));
    text_format(
        &why,
        "%s returns %lld, but the acknowledged adds have the sum %lld, and no add with an "
        "unknown outcome explains the difference; there has been no add and no fault since ",
        sim_name(run->sim, read->witness.process), (long long)value, (long long)all->sum);
    scenario_print_time(&why, (int64_t)(from_us / 1000 * 1000));
    guest_fail(run, CHECK, span_make(buffer, why.len));
}

static void counter_completed(struct guest_run *run, const struct service_task *task,
                              const struct history_reply *reply)
{
    struct service_eventual *all = &service_run(run)->eventual;
    bool ok = reply->outcome == HISTORY_OK;

    if (task->request.op == SERVICE_ADD) {
        all->open_adds--;
        all->added_us = reply->time_us;
        all->changed = all->changed || (ok && task->request.value != 0);
        all->sum += ok ? (uint64_t)task->request.value : 0;
        all->possible = (int64_t)all->sum;
    } else if (ok) {
        check_sum(run, task, reply->result);
    }
}

/* ---- a set ---- */

void service_eventual_invoked(struct guest_run *run, const struct service_task *task)
{
    struct service_eventual *all = &service_run(run)->eventual;
    struct service_added *added = map_find(&all->by_value, (uint64_t)task->request.value);

    all->open_adds += task->request.op == SERVICE_ADD;
    if (task->request.op != SERVICE_ADD || service_whole(run)->form.promise != SERVICE_EVENTUAL) {
        return;
    }
    if (added == NULL) {
        added = custom_record(&all->by_value, (uint64_t)task->request.value, sizeof(*added));
        if (added == NULL) {
            return;
        }
        added->value = task->request.value;
        *(all->last == NULL ? &all->first : &all->last->next) = added;
        all->last = added;
    }
    added->possible++;
}

static void report_lost(struct guest_run *run, const struct service_task *read,
                        const struct service_added *added)
{
    char buffer[256];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_format(&why, "%s still lacks %lld, which was acknowledged at ",
                sim_name(run->sim, read->witness.process), (long long)added->value);
    scenario_print_time(&why, (int64_t)(added->acknowledged_us / 1000 * 1000));
    text_str(&why, ", although there has been no fault since ");
    scenario_print_time(&why, (int64_t)((sim_now(run->sim) - service_calm_us(run)) / 1000 * 1000));
    guest_fail(run, CHECK, span_make(buffer, why.len));
    if (!service_run(run)->eventual.explained) {
        service_run(run)->eventual.explained = true;
        guest_explain(run, CHECK, "", service_suspect(run, added->task, read));
        service_add_recorded(run, added->task);
        service_add_recorded(run, read);
    }
}

/* Why the current read must not list the value, or NULL. */
static const char *why_wrong(const struct guest_run *run, const struct service_added *added)
{
    if (added == NULL) {
        return "which no client has sent";
    }
    if (added->possible == 0) {
        return "although it was refused";
    }
    if (added->seen_by == service_run(run)->eventual.reads && !service_whole(run)->form.repeats) {
        return "which appears twice in one read";
    }
    return NULL;
}

/* False after a violation. */
static bool mark_seen(struct guest_run *run, const struct service_task *read,
                      const struct history_reply *reply)
{
    struct service_eventual *all = &service_run(run)->eventual;
    char buffer[256];
    struct text why;

    for (uint32_t i = 0; i < reply->value_count; i++) {
        struct service_added *added = map_find(&all->by_value, (uint64_t)reply->values[i]);
        const char *wrong = why_wrong(run, added);

        if (wrong != NULL) {
            text_init(&why, buffer, sizeof(buffer));
            text_format(&why, "%s returns %lld, %s", sim_name(run->sim, read->witness.process),
                        (long long)reply->values[i], wrong);
            guest_fail(run, CHECK, span_make(buffer, why.len));
            return false;
        }
        added->seen_by = all->reads;
        added->known_us = added->known_us == 0 ? reply->time_us : added->known_us;
    }
    return true;
}

static void check_read(struct guest_run *run, const struct service_task *read,
                       const struct history_reply *reply)
{
    struct service_eventual *all = &service_run(run)->eventual;
    uint64_t calm_from_us = sim_now(run->sim) - service_calm_us(run);
    bool any = false;
    bool any_overdue = false;

    all->reads++;
    if (!mark_seen(run, read, reply) || guest_is_away(run, read->witness.process)) {
        return;
    }
    for (struct service_added *it = all->first; it != NULL; it = it->next) {
        uint64_t from_us = MAX(it->acknowledged_us, calm_from_us);
        uint64_t *last_us = it->seen_by == all->reads ? &it->seen_us : &it->missed_us;
        bool overdue =
            it->acknowledged && from_us + service_run(run)->recovery_us <= read->began_us;

        *last_us = MAX(read->began_us, *last_us);
        any = any || it->acknowledged;
        any_overdue = any_overdue || overdue;
        if (!it->acknowledged || it->seen_by == all->reads) {
            continue;
        }
        all->lacking = true;
        if (overdue) {
            report_lost(run, read, it);
            return;
        }
    }
    if (any_overdue || (any && !all->lacking && ends_verify(run, read))) {
        service_checks_judged(run);
    }
}

void service_eventual_completed(struct guest_run *run, const struct service_task *task,
                                const struct history_reply *reply)
{
    struct service_eventual *all = &service_run(run)->eventual;
    struct service_added *added = map_find(&all->by_value, (uint64_t)task->request.value);

    all->lacking = false;
    if (service_whole(run)->form.promise == SERVICE_SUMS) {
        counter_completed(run, task, reply);
    } else if (task->request.op == SERVICE_READ) {
        if (reply->outcome == HISTORY_OK) {
            check_read(run, task, reply);
        }
    } else if (added != NULL && reply->outcome == HISTORY_FAILED) {
        added->possible--;
    } else if (added != NULL && reply->outcome == HISTORY_OK && !added->acknowledged) {
        added->acknowledged = true;
        added->task = task;
        added->acknowledged_us = reply->time_us;
        added->known_us = added->known_us == 0 ? reply->time_us : added->known_us;
    }
}

/* ---- the time until a value is visible everywhere. Source: jepsen.checker/set-full. ---- */

bool service_stable_us(const struct guest_run *run, uint64_t stable_us[2])
{
    struct service_run *state = service_run(run);
    struct service_eventual *all = &state->eventual;
    bool current = all->stable_events == state->history.event_count;
    uint32_t count = 0;
    struct heap_item item;

    for (const struct service_added *it = all->first; !current && it != NULL; it = it->next) {
        uint64_t took_us = it->missed_us > it->known_us ? it->missed_us - it->known_us : 0;

        item = (struct heap_item){it->seen_us > it->missed_us ? took_us : UINT64_MAX, .tie = count};
        count += it->acknowledged && heap_push(&all->sorter, item) == ERR_OK;
    }
    for (uint32_t rank = 0; heap_pop(&all->sorter, &item); rank++) {
        all->stable_us[0] = rank <= count / 2 ? item.due : all->stable_us[0];
        all->stable_us[1] = item.due;
        all->stable_events = state->history.event_count;
    }
    memcpy(stable_us, all->stable_us, sizeof(all->stable_us));
    return all->stable_events > 0;
}
