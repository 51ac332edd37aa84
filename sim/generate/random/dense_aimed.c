/* dense_aimed.c - the episodes that provoke one kind of event, and inject one fault at it. */
#include "sim/generate/random/dense.h"
#include "sim/service.h"

#define KEYS_MOST     31u /* of the workload of an aimed world */
#define FIRST_CALLS   4u
#define GROWTH_WRITES 8u
#define BRIEF_MS      10u
#define EARLY_MS      150u /* a server has such an event after a restart, whatever it has missed */

/* ---- provoking the event ---- */

/* Prefers the phase that is cheapest to provoke. */
static struct trigger choose_sighting(const struct event_kind *kind, enum event_phase *phase)
{
    static const enum event_phase order[] = {PHASE_STEADY, PHASE_FAILOVER, PHASE_RESTART,
                                             PHASE_REJOIN};

    for (uint32_t i = 0; i < PHASES; i++) {
        *phase = order[i];
        for (enum event_actor actor = ACTOR_SUBJECT; actor <= ACTOR_OTHER; actor++) {
            if (kind->seen[*phase][actor].count > 0) {
                return (struct trigger){kind, .actor = actor};
            }
        }
    }
    return (struct trigger){0};
}

/* The same kind of outage as in the calibration run that has shown the event. */
static struct outage begin_outage(struct dense *dense, const struct event_sighting *seen,
                                  bool of_leader)
{
    static const struct random_row crash = {BIT(CRASH), "crash <focus><power>"};
    static const struct random_row cut = {BIT(CUT), "isolate <focus>"};
    static const struct random_row pause = {BIT(PAUSE), "pause <focus>"};
    struct world *world = dense->world;
    const struct random_row *unreachable = random_has(world, BIT(CUT)) ? &cut : &pause;

    world->focus = of_leader && world->leader.len > 0
                       ? span_text("leader")
                       : random_node(world, draws_below(&world->draws, random_node_count(world)));
    dense_wait(dense, 0);
    return (struct outage){dense_put_row(dense, seen->after_crash ? &crash : unreachable, 0),
                           dense->expected_ms};
}

static void provoke_return(struct dense *dense, const struct event_sighting *seen)
{
    const bool brief = dense->world->servers == 1 ||
                       (seen->after_crash && seen->first_ms < EARLY_MS && !dense_one_in(dense, 3));
    const struct outage outage = begin_outage(dense, seen, !brief);

    if (!brief) {
        dense_await_progress(dense, 1, false);
        dense_rush(dense, CALIBRATION_MISSED);
    }
    dense_wait(dense, brief ? BRIEF_MS : dense->failover_ms / 2);
    dense_end_outage(dense, outage, span_text("all"));
}

/* Does a single server have this event only after many writes? */
static bool needs_rush(const struct dense *dense, const struct event_sighting *seen,
                       enum event_phase phase)
{
    return phase != PHASE_STEADY && dense->world->servers == 1 &&
           seen->first_ms >= CALIBRATION_RUSH_MS;
}

/* Returns the outage that lasts during the event. */
static struct outage provoke(struct dense *dense, const struct event_sighting *seen,
                             enum event_phase phase)
{
    struct outage outage = {0};

    if (phase == PHASE_FAILOVER) {
        outage = begin_outage(dense, seen, true);
        if (seen->first_ms > dense->failover_ms) {
            dense_rush(dense, CALIBRATION_MISSED);
        }
    } else if (needs_rush(dense, seen, phase)) {
        dense_rush(dense, CALIBRATION_RUSH);
    } else if (phase != PHASE_STEADY) {
        provoke_return(dense, seen);
    }
    return outage;
}

/* ---- the fault ---- */

static bool ever_syncs(const struct calibration *calibration)
{
    for (uint32_t i = 0; i < calibration->kind_count; i++) {
        if ((calibration->kinds[i].traits & EVENT_SYNCS) != 0) {
            return true;
        }
    }
    return false;
}

/* A change is most at risk while the program waits for its sync, since all the writes that belong
 * to it are unsynced then. The program has got there by the next line. Returns the duration of the
 * fault. */
static uint64_t inject(struct dense *dense, struct pair pair)
{
    const bool power = pair.fault == PAIR_POWER;
    const bool needs_timeout =
        pair.fault == PAIR_CUT || pair.fault == PAIR_PAUSE || pair.fault == PAIR_STUCK;
    const uint64_t for_ms =
        needs_timeout ? dense_draw_outage(dense) : draws_spread(&dense->world->draws, 8, 255);

    if (power && pair.event->class == EVENT_FILE && (pair.event->traits & EVENT_SYNCS) == 0 &&
        ever_syncs(dense->world->ask->calibration) && dense_one_in(dense, 2)) {
        dense_wait(dense, 0);
    }
    if (pair.fault == PAIR_SHORT) {
        dense_put_action(dense, "full <focus> short for #ms", for_ms);
    } else {
        (void)dense_put_fault(dense, USE_PAIRED,
                              kind_set_of(pair_fault_kind(pair.fault)) | (power ? BIT(TEAR) : 0),
                              for_ms);
    }
    return for_ms;
}

/* Code that undoes a failed call must cope with the calls that have succeeded meanwhile. Returns
 * the time by which the error has arrived. */
static uint64_t inject_late(struct dense *dense, enum pair_fault fault)
{
    const uint64_t late_ms = draws_spread(&dense->world->draws, 64, 2047);

    dense_put_action(dense,
                     fault == PAIR_EIO    ? "eio <focus> nth=1 late=#ms for 10ms"
                     : fault == PAIR_FULL ? "full <focus> nth=1 late=#ms for 10ms"
                                          : "fail-fsync <focus> nth=1 late=#ms for 10ms",
                     late_ms);
    return late_ms + UINT64_C(2) * BRIEF_MS;
}

static void trickle(struct dense *dense, const char *words, uint64_t count)
{
    dense_wait(dense, 0);
    dense_put_action(dense, words, count);
}

/* A server that has mishandled an error still has the right data in memory, and later writes and
 * snapshots repair its files. So it must recover from those files soon. That in turn repairs its
 * memory, so the few operations that have failed are repeated first. */
static void restart(struct dense *dense)
{
    dense_await_retry(dense);
    dense_wait(dense, 0);
    (void)dense_put_fault(dense, USE_PAIRED, KINDS_CRASH, BRIEF_MS);
    dense_wait(dense, BRIEF_MS);
}

/* No other server hides what a single one has lost, so a client reads everything. */
static void examine_single_server(struct dense *dense)
{
    trickle(dense, "trickle writes=#", 1);
    dense_await_trickle(dense);
    restart(dense);
    trickle(dense, "trickle reads=#",
            dense->world->guest->service->kind == SERVICE_KV ? KEYS_MOST : 1);
    dense_await_trickle(dense);
    dense_rush(dense, 1);
}

static void put_attempt(struct dense *dense, struct pair pair, const struct trigger *trigger,
                        enum event_phase phase)
{
    const bool is_error = trigger->at_call && pair.fault != PAIR_STUCK;
    /* A restart shows the damage in the files, but erases that in memory. */
    const bool restarts = is_error && dense_one_in(dense, 2);
    const bool goes_on = is_error && !restarts;
    const bool is_late = goes_on && pair.fault != PAIR_SHORT && !dense_one_in(dense, 4);
    const bool examines = restarts && dense->world->servers == 1 && dense_can_trickle(dense);
    const struct event_sighting *seen = &pair.event->seen[phase][trigger->actor];
    const uint64_t writes = needs_rush(dense, seen, phase) ? CALIBRATION_RUSH : CALIBRATION_MISSED;
    struct outage outage = provoke(dense, seen, phase);
    uint64_t for_ms;

    dense->world->focus = span_text("Hit");
    dense_await_trigger(dense, "all as <focus> ", trigger, phase);
    for_ms = is_late ? inject_late(dense, pair.fault) : inject(dense, pair);
    if (examines) {
        trickle(dense, "trickle", 0);
    } else if (is_late) {
        dense_rush(dense, writes);
    }
    dense_wait(dense, for_ms);
    outage.kinds |= is_error ? BIT(CRASH) : 0; /* it may have exited */
    dense_end_outage(dense, outage, span_text("all"));
    if (examines) {
        examine_single_server(dense);
    } else if (restarts) {
        dense_await_progress(dense, 2, false);
        restart(dense);
    } else if (goes_on) {
        dense_rush(dense, writes);
    }
    dense_await_progress(dense, 2, false);
    dense_await_retry(dense);
}

/* The first calls of a burst mostly come from different lines of code, for example for a header and
 * its data. A single server restarts so cheaply that each of them gets its error. */
void dense_put_aimed_episode(struct dense *dense, struct pair pair)
{
    enum event_phase phase;
    struct trigger trigger = choose_sighting(pair.event, &phase);
    const struct event_sighting *seen = &pair.event->seen[phase][trigger.actor];

    if (trigger.kind == NULL) {
        return;
    }
    trigger.at_call = kind_set_has(KINDS_DISK, pair_fault_kind(pair.fault));
    put_attempt(dense, pair, &trigger, phase);
    if (pair.fault == PAIR_EIO && dense->world->servers == 1 && seen->count >= 2 * seen->bursts) {
        while (++trigger.nth <= FIRST_CALLS && trigger.nth <= seen->count / seen->bursts) {
            put_attempt(dense, pair, &trigger, phase);
        }
    }
}

/* ---- files that grow ---- */

/* The calibration has too little data to show these events. A file grows by a write at its end, or
 * seldom and in large steps by a new size. The program has got from there to its sync by the next
 * line. */
static void hit_growth(struct dense *dense)
{
    const uint64_t kind = draws_below(&dense->world->draws, 8);
    const bool tears = dense_one_in(dense, 2) && random_has(dense->world, BIT(TEAR));

    dense_name_victim(dense);
    if (kind == 0 && random_has(dense->world, BIT(DISK_FULL))) {
        dense_await_soon(dense, "before all as <focus> resizes *");
        (void)dense_put_fault(dense, USE_PAIRED, BIT(DISK_FULL), BRIEF_MS);
        return;
    }
    dense_await_soon(dense,
                     kind < 6 ? "on all as <focus> resizes *" : "on all as <focus> appends *");
    dense_wait(dense, 0);
    /* A torn write can separate the size from the data, but that takes several attempts. */
    (void)dense_put_fault(dense, USE_PAIRED, tears ? BIT(TEAR) : KINDS_CRASH, BRIEF_MS);
}

/* Only reads wait for the restart, so the next episode can hit a lost step of growth again. */
void dense_put_growth_episode(struct dense *dense)
{
    dense_rush(dense, GROWTH_WRITES);
    hit_growth(dense);
    if (dense_can_trickle(dense)) {
        trickle(dense, "trickle reads=#", 1);
    }
    dense_wait(dense, UINT64_C(2) * BRIEF_MS);
    dense_end_outage(dense, (struct outage){.kinds = BIT(CRASH)}, span_text("all"));
    if (dense_can_trickle(dense)) {
        dense_await_trickle(dense);
    } else {
        dense_await_progress(dense, 1, false);
    }
}
