#include "sim/runner/byzantine/runner_delivery.h"

#include "base/map.h"

struct run_deliveries {
    struct run_delivered count;
    bool watching;
    struct map awaited; /* the counters of datagrams, by their serial numbers */
};
RUN_STRUCT_SIZE(deliveries);

struct run_delivered *run_delivered_of(struct run *run)
{
    return &run->deliveries->count;
}

static enum sim_verdict on_receive(void *context, [[maybe_unused]] struct sim *sim,
                                   const struct sim_event *event)
{
    const struct run *run = context;
    uint64_t *counter = map_take(&run->deliveries->awaited, event->serial);

    if (counter != nullptr) {
        (*counter)++;
    }
    return SIM_GO;
}

void run_delivery_await(struct run *run, const struct sim_event *event, uint64_t *counter)
{
    struct run_deliveries *deliveries = run->deliveries;

    if (guest_lies(run->guest_run, event->peer) || event->arrival_us == UINT64_MAX) {
        return;
    }
    if (event->port != 0) { /* altered bytes on a stream may no longer form a record */
        (*counter)++;
        return;
    }
    if (!deliveries->watching) { /* the tap makes the world decode each datagram again */
        deliveries->watching = true;
        map_init(&deliveries->awaited, &run->bump.mem, 0);
        sim_add_tap(run->sim, 1u << SIM_AT_RECEIVE, on_receive, run);
    }
    if (map_put(&deliveries->awaited, event->serial, counter) != ERR_OK) {
        run->failed = true;
    }
}
