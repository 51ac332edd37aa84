/* service_eventual.c - the check `eventual`, for a set or counter whose servers may lag. */
#include "sim/service/service_in.h"

#include "sim/scenario/scenario.h"

#define CHECK "eventual"

/* ---- a counter ---- */

static bool is_counter(const struct guest_run *run)
{
    return service_whole(run)->service.kind == SERVICE_COUNTER;
}

/* As in Maelstrom, only the reads after the last add count. */
static void check_sum(struct guest_run *run, const struct service_task *read, int64_t value)
{
    struct service_eventual *all = &service_run(run)->eventual;
    const struct service_sums *sums = &all->sums;
    uint64_t from_us = sim_now(run->sim) - service_calm_us(run);
    bool quiet = all->open_adds == 0 && read->began_us >= all->added_us;
    char room[256];
    struct text why;

    from_us = all->added_us > from_us ? all->added_us : from_us;
    all->lacking = !quiet || !service_sums_has(sums, value);
    if (!all->lacking && all->changed && read->origin != FROM_WORKLOAD) {
        service_checks_judged(run);
    }
    if (!quiet || !all->lacking || from_us + service_run(run)->recovery_us > read->began_us) {
        return;
    }
    text_init(&why, room, sizeof(room));
    text_format(&why, "%s returns %lld, but the acknowledged adds have the sum %lld",
                sim_name(run->sim, read->replier), (long long)value, (long long)sums->sure);
    if (sums->low < sums->high) {
        text_format(&why, ", and those with an unknown outcome cannot explain the difference");
    }
    text_str(&why, "; there has been no add and no fault since ");
    scenario_print_time(&why, (int64_t)(from_us / 1000 * 1000));
    guest_fail(run, CHECK, span_make(room, why.len));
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
        if (reply->outcome != HISTORY_FAILED) {
            service_sums_add(&all->sums, task->request.value, ok);
        }
    } else if (ok) {
        check_sum(run, task, reply->result);
    }
}

/* ---- a set ---- */

void service_eventual_invoked(struct guest_run *run, const struct service_task *task)
{
    struct service_eventual *all = &service_run(run)->eventual;
    struct service_added *added = map_find(&all->by_value, (uint64_t)task->request.value);

    if (task->request.op != SERVICE_ADD) {
        return;
    }
    if (is_counter(run)) {
        all->open_adds++;
        return;
    }
    if (added == NULL) {
        added = mem_get_zero(run->mem, sizeof(*added));
        if (added == NULL ||
            map_put(&all->by_value, (uint64_t)task->request.value, added) != ERR_OK) {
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
    char room[256];
    struct text why;

    text_init(&why, room, sizeof(room));
    text_format(&why, "%s still lacks %lld, which was acknowledged at ",
                sim_name(run->sim, read->replier), (long long)added->value);
    scenario_print_time(&why, (int64_t)(added->acknowledged_us / 1000 * 1000));
    text_str(&why, ", although there has been no fault since ");
    scenario_print_time(&why, (int64_t)((sim_now(run->sim) - service_calm_us(run)) / 1000 * 1000));
    guest_fail(run, CHECK, span_make(room, why.len));
}

/* False after a violation. */
static bool mark_seen(struct guest_run *run, const struct service_task *read,
                      const struct history_reply *reply)
{
    struct service_eventual *all = &service_run(run)->eventual;
    char room[256];
    struct text why;

    for (uint32_t i = 0; i < reply->value_count; i++) {
        struct service_added *added = map_find(&all->by_value, (uint64_t)reply->values[i]);

        if (added == NULL || added->possible == 0) {
            text_init(&why, room, sizeof(room));
            text_format(&why, "%s returns %lld, %s", sim_name(run->sim, read->replier),
                        (long long)reply->values[i],
                        added == NULL ? "which no client has sent" : "although it was refused");
            guest_fail(run, CHECK, span_make(room, why.len));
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

    all->reads++;
    if (!mark_seen(run, read, reply)) {
        return;
    }
    for (struct service_added *it = all->first; it != NULL; it = it->next) {
        uint64_t from_us = it->acknowledged_us > calm_from_us ? it->acknowledged_us : calm_from_us;
        uint64_t *last_us = it->seen_by == all->reads ? &it->seen_us : &it->missed_us;

        *last_us = read->began_us > *last_us ? read->began_us : *last_us;
        any = any || it->acknowledged;
        if (!it->acknowledged || it->seen_by == all->reads) {
            continue;
        }
        all->lacking = true;
        if (from_us + service_run(run)->recovery_us <= read->began_us) {
            report_lost(run, read, it);
            return;
        }
    }
    all->judged = all->judged || (any && !all->lacking);
}

void service_eventual_completed(struct guest_run *run, const struct service_task *task,
                                const struct history_reply *reply)
{
    struct service_eventual *all = &service_run(run)->eventual;
    struct service_added *added = map_find(&all->by_value, (uint64_t)task->request.value);

    all->lacking = false;
    if (is_counter(run)) {
        counter_completed(run, task, reply);
    } else if (task->request.op == SERVICE_READ) {
        if (reply->outcome == HISTORY_OK) {
            check_read(run, task, reply);
        }
    } else if (added != NULL && reply->outcome == HISTORY_FAILED) {
        added->possible--;
    } else if (added != NULL && reply->outcome == HISTORY_OK && !added->acknowledged) {
        added->acknowledged = true;
        added->acknowledged_us = reply->time_us;
        added->known_us = added->known_us == 0 ? reply->time_us : added->known_us;
    }
}

/* ---- the time until a value is visible everywhere. Source: jepsen.checker/set-full. ---- */

static uint32_t count_stable(const struct service_eventual *all, uint64_t within_us)
{
    uint32_t count = 0;

    for (const struct service_added *it = all->first; it != NULL; it = it->next) {
        uint64_t took_us = it->missed_us > it->known_us ? it->missed_us - it->known_us : 0;

        count +=
            it->acknowledged && (it->seen_us > it->missed_us ? took_us : UINT64_MAX) <= within_us;
    }
    return count;
}

const uint64_t *service_stable_us(const struct guest_run *run)
{
    struct service_run *state = service_run(run);
    struct service_eventual *all = &state->eventual;

    for (uint32_t i = 0; i < 2 && all->stable_events != state->history.event_count; i++) {
        uint32_t count = count_stable(all, UINT64_MAX);
        uint32_t rank = i == 0 ? count / 2 + 1 : count;
        uint64_t low = 0;

        if (count == 0) {
            return NULL;
        }
        for (uint64_t high = UINT64_MAX; low < high;) {
            uint64_t middle = low + (high - low) / 2;
            bool enough = count_stable(all, middle) >= rank;

            high = enough ? middle : high;
            low = enough ? low : middle + 1;
        }
        all->stable_us[i] = low;
    }
    all->stable_events = state->history.event_count;
    return all->stable_events == 0 ? NULL : all->stable_us;
}
