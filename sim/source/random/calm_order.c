#include "sim/source/random/calm_order.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "sim/search/stop.h"
#include "sim/search/workers.h"
#include "sim/source/random/world.h"

#include <string.h>

constexpr uint32_t MESSAGES_MAX = 1000; /* enough for the first decision of a large cluster */

struct listener {
    struct run *run;
    struct message_order *order;
    uint32_t messages;
};

static enum sim_verdict on_send(void *context, [[maybe_unused]] struct sim *sim,
                                const struct sim_event *event)
{
    struct listener *listener = context;
    struct message_order *order = listener->order;
    const struct guest_run *run = guest_run_of(listener->run);

    if (event->record == nullptr || event->record->name == nullptr ||
        guest_is_client(run, event->process) || guest_is_client(run, event->peer)) {
        return SIM_GO;
    }
    for (uint32_t type = 0; type < MIN(run->guest->record_count, RANDOM_TYPES_MAX); type++) {
        if (strcmp(run->guest->records[type].name, event->record->name) == 0 &&
            memchr(order->types, (int)type, order->count) == nullptr) {
            order->types[order->count++] = (uint8_t)type;
        }
    }
    if (++listener->messages == MESSAGES_MAX) {
        run_interrupt(listener->run);
    }
    return SIM_GO;
}

static void listen_to(void *context, struct run *run)
{
    struct listener *listener = context;

    listener->run = run;
    sim_add_tap(guest_run_of(run)->sim, 1u << SIM_AT_SEND, on_send, listener);
}

static bool play(void *context, [[maybe_unused]] uint64_t task, void *slot)
{
    struct world_options ask = *(const struct world_options *)context;
    struct listener listener = {.order = slot};
    const struct run_viewer viewer = {.context = &listener, .open = listen_to};
    const struct run_options options = {
        .seed = 1, .stop_at_failure = true, .viewer = &viewer, .generated = true};
    char note[CAMPAIGN_NOTE_BYTES];
    struct scenario *scenario;
    struct run_report report;
    struct mem_heap heap;
    struct bytes text;
    struct run *run;

    *listener.order = (struct message_order){};
    ask.seed = options.seed;
    (void)campaign_profile_parse("quiet", &ask);
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    scenario = campaign_parse(&ask, &text, note);
    run = scenario == nullptr ? nullptr : run_make(scenario);
    if (run != nullptr) {
        stop_play(run, &options, &report);
        run_drop(run);
    }
    scenario_drop(scenario);
    bytes_drop(&text);
    return true;
}

static bool take(void *context, [[maybe_unused]] uint64_t task, void *slot, const char *death)
{
    struct world_options *ask = context;

    if (death == nullptr) {
        ask->calm_order = *(const struct message_order *)slot;
    }
    return true;
}

/* The run has a worker of its own, because a bug of the guest can end its process. */
void calm_order_learn(struct world_options *ask)
{
    const struct workers_plan plan = {.count = 1,
                                      .jobs = 1,
                                      .slot_bytes = sizeof(struct message_order),
                                      .cpu_s = CAMPAIGN_WORLD_CPU_S,
                                      .context = ask,
                                      .work = play,
                                      .take = take};
    const char *why;

    ask->calm_order = (struct message_order){};
    if (random_follows_phases(ask)) {
        (void)workers_run(&plan, &why);
    }
}
