/* foresee.c - predicts the next steps from the queue of events, without changing the world. */
#include "sim/world/foresee.h"

#include "base/ensure.h"
#include "sim/world/world.h"

#define EXAMINED_MAX 8u /* entries of the queue */

enum sight {
    SIGHT_STEP,
    SIGHT_NOTHING, /* handling the entry causes no step */
    SIGHT_UNCLEAR
};

static enum sight see_wake(const struct sim *sim, const struct heap_item *item,
                           struct sim_foreseen *step)
{
    const struct sim_process *p = sim->processes[(uint32_t)item->payload];

    /* Processes of another kind, such as clients, take none of the steps, and keep their plans. */
    if (p->wake_token != item->tie ||
        (p->ops != sim->stepping->ops && p->wake_due_us == UINT64_MAX)) {
        return SIGHT_NOTHING;
    }
    step->process = p->index;
    step->in.kind = IN_WAKE;
    return p->up && p->wake_due_us == item->due ? SIGHT_STEP : SIGHT_UNCLEAR;
}

static enum sight see_post(struct sim *sim, const struct heap_item *item, struct sim_foreseen *step)
{
    const struct sim_scheduled *scheduled = sim->scheduled[(uint32_t)item->payload];

    if (scheduled->token != item->tie) {
        return SIGHT_NOTHING;
    }
    if (scheduled->kind != SCHEDULED_POST || sim_watched(sim, SIM_AT_RECEIVE)) {
        return SIGHT_UNCLEAR;
    }
    if (!sim->processes[scheduled->process]->up ||
        (sim_pair_at(sim, scheduled->id, scheduled->process)->link.cut && !scheduled->straggler)) {
        return SIGHT_NOTHING;
    }
    step->process = scheduled->process;
    step->in.kind = IN_POST;
    step->in.post.from = sim->processes[scheduled->id]->identity;
    step->in.post.span = span_make(scheduled->bytes, scheduled->len);
    return SIGHT_STEP;
}

/* Fill in next[count], which follows the steps before it. */
static enum sight see(struct sim *sim, const struct heap_item *item, struct sim_foreseen *next,
                      uint32_t count)
{
    enum sim_source source = (enum sim_source)(item->payload >> 32);
    struct sim_foreseen *step = &next[count];
    enum sight sight = source == SOURCE_WAKE        ? see_wake(sim, item, step)
                       : source == SOURCE_SCHEDULED ? see_post(sim, item, step)
                                                    : SIGHT_UNCLEAR;
    const struct sim_process *p;
    bool stepped;

    if (sight != SIGHT_STEP) {
        return sight;
    }
    p = sim->processes[step->process];
    stepped = p == sim->stepping;
    for (uint32_t i = 0; i < count; i++) {
        stepped = stepped || next[i].process == p->index;
    }
    /* An earlier step of the same process may move its wake-up. Twins run elsewhere. */
    if (p->ops != sim->stepping->ops || p->identity != p->index || p->starting ||
        !sim_takes_input(p) || (stepped && step->in.kind == IN_WAKE)) {
        return SIGHT_UNCLEAR;
    }
    step->due_us = item->due;
    step->in.mono_us = sim_clock_mono(p, item->due);
    step->in.wall_ms = sim_clock_wall_ms(p, step->in.mono_us);
    return SIGHT_STEP;
}

uint32_t sim_foresee(struct sim *sim, const struct input *now, uint64_t until_us,
                     struct sim_foreseen next[SIM_FORESEE_MAX])
{
    struct heap_item items[EXAMINED_MAX];
    uint32_t examined = 0;
    uint32_t count = 0;

    ENSURE(sim->stepping != NULL);
    /* Other inputs, and taps, may be followed by more work within the same event. */
    if (sim_watched(sim, SIM_AT_STEPPED) ||
        (now->kind != IN_WAKE && (now->kind != IN_POST || sim_watched(sim, SIM_AT_RECEIVE)))) {
        return 0;
    }
    while (count < SIM_FORESEE_MAX && examined < EXAMINED_MAX) {
        const struct heap_item *top = heap_peek(&sim->heap);
        enum sight sight =
            top == NULL || top->due > until_us ? SIGHT_UNCLEAR : see(sim, top, next, count);

        if (sight == SIGHT_UNCLEAR) {
            break;
        }
        count += sight == SIGHT_STEP ? 1 : 0;
        (void)heap_pop(&sim->heap, &items[examined++]);
    }
    while (examined > 0) { /* with their ties, so the order is the same as before */
        enum err err = heap_push(&sim->heap, items[--examined]);

        ENSURE(err == ERR_OK);
    }
    return count;
}

uint64_t sim_wake_after(const struct sim *sim, uint32_t process, uint64_t due_us)
{
    return sim_clock_mono(sim->processes[process], due_us) + 1;
}
