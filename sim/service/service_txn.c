/* service_txn.c - runs the check `isolated` on list-append transactions, and reports its result.
 *
 * The history is checked whenever it has grown by an eighth, so a run ends soon after a violation,
 * and all checks together still take linear time. */
#include "sim/service/service_in.h"

#include "sim/runner/builtin.h"

#define GROWTH_DIVISOR 8u

static void list_transactions(struct guest_run *run, const struct isolation_finding *finding)
{
    const struct custom *custom = service_custom(run);
    char buffer[ISOLATION_LINE_BYTES];
    struct text text;

    for (uint32_t i = 0; i < finding->link_count; i++) {
        const struct custom_op *op = custom->ops[finding->links[i].txn];

        text_init(&text, buffer, sizeof(buffer));
        text_format(&text, "T%u: %s ", i + 1, op->client_name);
        isolation_put_steps(&text, &custom->lists, finding, op->index);
        if (op->outcome != HISTORY_OK) {
            text_str(&text, op->outcome == HISTORY_FAILED ? ", failed" : ", outcome unknown");
        }
        service_add_conflict(run, op->tag, span_text(buffer));
    }
    for (uint32_t i = 0; finding->cycle_length > 0 && i < finding->link_count; i++) {
        text_init(&text, buffer, sizeof(buffer));
        isolation_put_edge(&text, &custom->lists, finding, i);
        service_add_conflict(run, 0, span_text(buffer));
        if ((i + 1) % finding->cycle_length < finding->link_count) {
            guest_link_conflicts(run, i, (i + 1) % finding->cycle_length,
                                 isolation_dependency_name(finding->links[i].kind));
        }
    }
}

static void report_violation(struct guest_run *run, const struct isolation_result *result)
{
    const struct custom *custom = service_custom(run);
    const struct custom_op *first = custom->ops[result->finding.links[0].txn];
    const struct custom_op *last = custom->ops[result->finding.last];
    char buffer[ISOLATION_LINE_BYTES];
    struct text text;

    service_run(run)->checks.violated = true;
    text_init(&text, buffer, sizeof(buffer));
    isolation_put_violation(&text, &custom->lists, result);
    guest_fail_at(run, "isolated", last->client, last->ended_us, span_text(buffer));
    text_init(&text, buffer, sizeof(buffer));
    isolation_put_title(&text, &result->finding);
    guest_explain(run, "isolated", buffer,
                  service_suspect(run, service_task_with_tag(run, first->tag),
                                  service_task_with_tag(run, last->tag)));
    list_transactions(run, &result->finding);
}

static void check(struct guest_run *run, struct isolation_result *result)
{
    const struct custom *custom = service_custom(run);
    struct mem_heap heap; /* run->mem would never reuse what the checker frees */

    mem_heap_init(&heap, SERVICE_SCRATCH_BYTES);
    isolation_check(&custom->lists, custom->level, &heap.mem, result);
    if (result->verdict == HISTORY_VIOLATED) {
        report_violation(run, result);
    }
}

static void on_check(struct sim *sim, void *context, uint64_t argument)
{
    struct isolation_result result;

    (void)sim;
    (void)argument;
    if (!service_run(context)->checks.violated) {
        check(context, &result);
    }
}

/* This is inside a step of the client, where the heap may not be used. */
void service_txn_completed(struct guest_run *run)
{
    struct service_run *state = service_run(run);
    const uint32_t events = state->custom.lists.event_count;

    if (events >= state->txn_check_due) {
        state->txn_check_due = events + events / GROWTH_DIVISOR;
        sim_schedule(run->sim, sim_now(run->sim), on_check, run, 0);
    }
}

bool service_txn_finish(struct guest_run *run)
{
    const uint32_t index = service_check_index(run, CHECK_RESULTS);
    struct isolation_result result;

    check(run, &result);
    if (result.verdict == HISTORY_UNDECIDED) {
        guest_check_is_undecided(run, index,
                                 span_text("the checker ran out of memory; shorten the run"));
    }
    if (result.verdict != HISTORY_HOLDS) {
        return false;
    }
    guest_count_isolation(run, result.conflicts, result.anomalies);
    /* Written transactions may well follow each other. */
    if (!result.observed || (result.conflicts == 0 && service_run(run)->workload.given)) {
        guest_check_is_idle(run, index, isolation_untested(&result));
    } else {
        service_checks_judged(run);
    }
    return true;
}
