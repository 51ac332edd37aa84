/* external.c - orders input from outside the world among the events of an instant. */
#include "sim/world/external.h"

#include "base/ensure.h"
#include "sim/world/world.h"

#define TIE_LAST (1ull << 63) /* above the tie of every ordinary event */

static void external_send_last(struct sim *sim, struct sim_scheduled *scheduled)
{
    const struct heap_item item = {.due = sim->now_us,
                                   .tie = TIE_LAST | ++sim->tie,
                                   .payload = (uint64_t)SOURCE_SCHEDULED << 32 | scheduled->index};

    scheduled->token = item.tie;
    if (heap_push(&sim->heap, item) != ERR_OK) {
        sim_full(sim);
    }
}

void sim_schedule_last(struct sim *sim, sim_call *fn, void *context, uint64_t argument)
{
    struct sim_scheduled *scheduled =
        sim_scheduled_make(sim, SCHEDULED_CALL, SIM_NONE, span_make(NULL, 0));

    scheduled->fn = fn;
    scheduled->context = context;
    scheduled->tag = argument;
    external_send_last(sim, scheduled);
}

void sim_ask_last(struct sim *sim, uint32_t process, uint64_t tag, struct span span)
{
    ENSURE(sim->options.outside == NULL);
    if (sim_is_up(sim, process)) {
        struct sim_scheduled *scheduled = sim_scheduled_make(sim, SCHEDULED_ASK, process, span);

        scheduled->tag = tag;
        external_send_last(sim, scheduled);
    }
}

static bool external_is_due(struct sim *sim, uint64_t until_us)
{
    const struct heap_item *top = heap_peek(&sim->heap);

    return !sim->found && top != NULL && top->due <= until_us;
}

void sim_finish_instant(struct sim *sim)
{
    while (external_is_due(sim, sim->now_us)) { /* sim_stop can interrupt sim_run */
        sim_run(sim, sim->now_us);
    }
}

void sim_run_to_gap(struct sim *sim)
{
    while (external_is_due(sim, sim->now_us + 1)) {
        sim_run(sim, sim->now_us + 1);
    }
    sim_run(sim, sim->now_us + 1);
}
