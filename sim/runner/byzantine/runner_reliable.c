#include "sim/runner/byzantine/runner_reliable.h"

#include "base/map.h"
#include "base/minmax.h"
#include "sim/world/faults.h"

constexpr uint64_t TICK_US = 20000; /* also the first timeout, which then doubles */
constexpr uint64_t TIMEOUT_MAX_US = 320000;

struct parcel {
    struct parcel *next;
    uint32_t from, to;
    uint32_t serial;     /* of its latest copy, which is the only one that counts; 0: it is done */
    uint64_t started_us; /* of its sender */
    uint64_t due_us, timeout_us;
    struct bytes bytes;
};

struct reliable {
    struct run *run;
    struct map by_serial;
    struct parcel *first, **end; /* in the order in which they were first sent */
    struct parcel *unused;
    struct parcel *resent; /* the one that is being sent again, or nullptr */
    bool ticking;
};

static bool is_honest_link(const struct run *run, uint32_t from, uint32_t to)
{
    return !guest_lies(run->guest_run, from) && !guest_lies(run->guest_run, to);
}

static void forget_copy(struct reliable *reliable, struct parcel *parcel)
{
    (void)map_take(&reliable->by_serial, parcel->serial);
    parcel->serial = 0;
}

/* ---- sending again ---- */

static bool is_abandoned(const struct run *run, const struct parcel *parcel)
{
    const struct run_process *sender = &run->processes[parcel->from];

    return sender->down || sender->started_us != parcel->started_us ||
           !is_honest_link(run, parcel->from, parcel->to);
}

static bool can_arrive(const struct run *run, const struct parcel *parcel)
{
    struct sim_link link;

    sim_get_link(run->sim, parcel->from, parcel->to, &link);
    return !link.cut && !run->processes[parcel->to].down;
}

static void retry(struct reliable *reliable, struct parcel *parcel)
{
    struct run *run = reliable->run;

    if (run->processes[parcel->to].paused) { /* the last copy may be waiting for it */
        parcel->due_us = sim_now(run->sim) + TICK_US;
    } else if (is_abandoned(run, parcel)) {
        forget_copy(reliable, parcel);
    } else if (can_arrive(run, parcel)) {
        parcel->timeout_us = MIN(2 * parcel->timeout_us, TIMEOUT_MAX_US);
        reliable->resent = parcel;
        sim_inject(run->sim, parcel->from, parcel->to, bytes_span(&parcel->bytes));
        reliable->resent = nullptr;
    }
}

static void tick(struct sim *sim, void *context, [[maybe_unused]] uint64_t argument)
{
    struct reliable *reliable = context;
    struct parcel **place = &reliable->first;

    while (*place != nullptr && !reliable->run->over) {
        struct parcel *parcel = *place;

        if (parcel->serial != 0 && parcel->due_us <= sim_now(sim)) {
            retry(reliable, parcel);
        }
        if (parcel->serial != 0) {
            place = &parcel->next;
            continue;
        }
        *place = parcel->next;
        reliable->end = *place == nullptr ? place : reliable->end;
        parcel->next = reliable->unused;
        reliable->unused = parcel;
    }
    reliable->ticking = reliable->first != nullptr && !reliable->run->over;
    if (reliable->ticking) {
        sim_schedule(sim, sim_now(sim) + TICK_US, tick, reliable, 0);
    }
}

/* ---- following datagrams ---- */

/* nullptr when memory has run out. */
static struct parcel *add_parcel(struct reliable *reliable, const struct sim_event *event)
{
    struct run *run = reliable->run;
    struct parcel *parcel = reliable->unused;

    if (parcel == nullptr) {
        parcel = run_get(run, sizeof(*parcel));
        if (parcel == nullptr) {
            return nullptr;
        }
        bytes_init(&parcel->bytes, &run->bump.mem);
    }
    reliable->unused = parcel->next;
    parcel->next = nullptr;
    parcel->from = event->process;
    parcel->to = event->peer;
    parcel->started_us = run->processes[event->process].started_us;
    parcel->timeout_us = TICK_US;
    bytes_clear(&parcel->bytes);
    bytes_raw(&parcel->bytes, event->bytes.at, event->bytes.len);
    *reliable->end = parcel;
    reliable->end = &parcel->next;
    return parcel;
}

static void on_send(struct reliable *reliable, const struct sim_event *event)
{
    struct run *run = reliable->run;
    struct parcel *parcel =
        reliable->resent != nullptr ? reliable->resent : add_parcel(reliable, event);

    if (parcel == nullptr) {
        return;
    }
    forget_copy(reliable, parcel);
    parcel->serial = event->serial;
    parcel->due_us =
        (event->arrival_us == UINT64_MAX ? event->now_us : event->arrival_us) + parcel->timeout_us;
    if (map_put(&reliable->by_serial, parcel->serial, parcel) != ERR_OK) {
        run->failed = true;
    }
    if (!reliable->ticking) {
        reliable->ticking = true;
        sim_schedule(run->sim, event->now_us + TICK_US, tick, reliable, 0);
    }
}

static enum sim_verdict tap(void *context, [[maybe_unused]] struct sim *sim,
                            const struct sim_event *event)
{
    struct reliable *reliable = context;
    struct parcel *parcel;

    if (event->port != 0 || !is_honest_link(reliable->run, event->process, event->peer)) {
        return SIM_GO;
    }
    if (event->at == SIM_AT_SEND) {
        on_send(reliable, event);
        return SIM_GO;
    }
    parcel = map_find(&reliable->by_serial, event->serial);
    if (parcel == nullptr) {
        return SIM_DROP;
    }
    forget_copy(reliable, parcel);
    return SIM_GO;
}

void run_reliable_set_up(struct run *run)
{
    const struct scn_arg *links = &run->scenario->common_args[SCN_CLUSTER_LINKS];
    struct reliable *reliable = links->given && span_is(links->text, "reliable")
                                    ? run_get(run, sizeof(*reliable))
                                    : nullptr;

    if (reliable != nullptr) {
        *reliable = (struct reliable){.run = run, .end = &reliable->first};
        map_init(&reliable->by_serial, &run->bump.mem, 0);
        sim_add_tap(run->sim, 1u << SIM_AT_SEND | 1u << SIM_AT_RECEIVE, tap, reliable);
    }
}
