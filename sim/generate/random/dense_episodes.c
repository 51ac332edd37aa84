/* dense_episodes.c - the kinds of episodes: one server is harmed and the service then depends on
 * it, one leader after another fails, two servers compete, or all servers fail alike. */
#include "sim/generate/random/dense.h"

#include "base/array.h"
#include "base/bits.h"
#include "base/minmax.h"
#include "sim/scenario/faults.h"

#define SIDE_MAX      28u /* two lists of so many servers fit into one line */
#define SURVIVALS_MAX 5u  /* each of these outages may last a failover */

/* ---- common parts ---- */

/* A server that is cut off may still acknowledge writes, so progress alone shows no failover. */
static void let_outage_last(struct dense *dense, struct outage outage, uint64_t writes,
                            bool survivable)
{
    const bool clean = (outage.kinds & BIT(PAUSE)) == 0;

    dense_act_in_outage(dense);
    if (dense->write_ms > 0 && dense_one_in(dense, outage.kinds == BIT(CRASH) ? 8 : 3)) {
        dense_wait(dense, dense_draw_outage(dense));
    }
    dense_await_progress(dense, writes, survivable && clean && dense->world->survives > 0);
}

static uint64_t draw_writes(struct dense *dense)
{
    return draws_spread(&dense->world->draws, 1, 5);
}

/* Hit the focus while it recovers, perhaps several times. */
static void put_relapses(struct dense *dense, bool restarts)
{
    dense->may_lose_leader = true;
    for (uint32_t i = 0; i < 3 && dense_one_in(dense, 2 + i); i++) {
        dense_await_own_event(dense, restarts ? PHASE_RESTART : PHASE_REJOIN);
        restarts = dense_strike(dense);
    }
    dense->may_lose_leader = false;
}

/* ---- one server, on which the service then depends ---- */

/* The servers of one group: the pivot, and two sides with each of which it forms a majority. */
struct cast {
    uint64_t pivot, sides[2];
    bool survivable; /* survives= applies to them */
    char role[SIDE_MAX * 34];
};

static struct cast choose_cast(struct world *world, bool nodes)
{
    const struct span member =
        nodes ? random_node(world, 0) : world->names[draws_below(&world->draws, world->servers)];
    const uint64_t group = random_group_of(world, member);
    struct cast cast = {.pivot = random_some_of(world, group, 1), .survivable = nodes};
    uint32_t size = nodes && world->survives > 0 ? world->survives : (bits_count(group) - 1) / 2;

    size = size == 0 ? 1 : MIN(size, SIDE_MAX);
    cast.sides[0] = random_some_of(world, group & ~cast.pivot, size);
    cast.sides[1] = random_some_of(world, group & ~cast.pivot & ~cast.sides[0], size);
    return cast;
}

/* Returns the new focus. */
static struct span focus_on(struct dense *dense, struct cast *cast, uint64_t servers)
{
    const bool several = bits_count(servers) > 1;
    struct text role;

    text_init(&role, cast->role, sizeof(cast->role));
    for (; servers != 0; servers &= servers - 1) {
        text_str(&role, role.len > 0 ? ", " : several ? "{" : "");
        text_span(&role, dense->world->names[__builtin_ctzll(servers)]);
    }
    text_str(&role, several ? "}" : "");
    dense->world->focus = span_text(cast->role);
    return dense->world->focus;
}

static void put_strikes(struct dense *dense, bool at_files)
{
    for (uint64_t left = draws_between(&dense->world->draws, 1, 3); left > 0; left--) {
        if (at_files) {
            dense_await_own_write(dense);
        } else {
            dense_await_own_event(dense, PHASE_STEADY);
        }
        if (dense_strike(dense) && dense_one_in(dense, 2)) {
            put_relapses(dense, true);
        }
        dense_await_progress(dense, draws_between(&dense->world->draws, 1, 4), false);
    }
}

/* Some absences last until retries have backed off, and sessions and leases have expired. A crash
 * needs no timeout to be noticed, so it may end as soon as the server has missed the writes. */
static void let_absence_last(struct dense *dense, struct outage outage)
{
    const uint64_t writes = draws_spread(&dense->world->draws, 20, 79);
    const uint64_t usual_ms = dense_draw_outage(dense);

    dense_rush(dense, writes);
    if (dense->long_outage_ms > 0) {
        dense_wait(dense, dense->long_outage_ms);
        dense->long_outage_ms = 0;
        dense->may_linger = false;
    } else if (dense->may_linger && dense_one_in(dense, 4)) {
        dense_wait(dense, usual_ms + draws_spread(&dense->world->draws, 5000, 30000));
        dense->may_linger = false;
    } else if (dense->may_rush && outage.kinds == BIT(CRASH) && dense_one_in(dense, 2)) {
        dense_await_writes(dense, writes, usual_ms);
        dense_wait(dense, dense_draw_moment(dense));
    } else {
        dense_wait(dense, usual_ms);
    }
}

/* The focus misses so much that it may need a snapshot. */
static void put_absence(struct dense *dense, bool survivable)
{
    struct outage outage;

    if (dense->long_outage_ms > 0 || dense_one_in(dense, 2)) {
        dense_wait(dense, 0);
    } else {
        dense_await_own_event(dense, PHASE_STEADY);
    }
    outage = dense_begin_outage(dense, false);
    if (dense->world->servers > 1) {
        dense_await_progress(
            dense, 1, survivable && outage.kinds != BIT(PAUSE) && dense->world->survives > 0);
    }
    let_absence_last(dense, outage);
    dense_end_outage(dense, outage, dense->world->focus);
    put_relapses(dense, outage.kinds == BIT(CRASH));
}

/* An election would repair much of what is wrong between the leader and the pivot. So these two
 * first have to form the majority. */
void dense_put_same_leader(struct dense *dense, bool survivable)
{
    struct world *world = dense->world;

    if (world->survives != 1 || world->servers != 3 || world->leader.len == 0 ||
        !random_has(world, BIT(CUT))) {
        return;
    }
    dense_wait(dense, 0);
    dense_put_action(dense, "partition {leader, <focus>} | rest", 0);
    dense_await_progress(dense, 1, survivable);
    dense_wait(dense, 0);
    dense_end_outage(dense, (struct outage){BIT(CUT), dense->expected_ms}, span_text("all"));
}

/* With `gap`, the pivot is alone for a while, and begins work that it cannot finish. */
static struct outage put_exchange(struct dense *dense, struct cast *cast, struct outage outage,
                                  bool gap)
{
    const uint64_t returning = cast->sides[0];
    struct outage next = {0};

    cast->sides[0] = cast->sides[1];
    cast->sides[1] = returning;
    if (gap) {
        focus_on(dense, cast, cast->sides[0]);
        next = dense_begin_outage(dense, false);
        dense_wait(dense,
                   dense_one_in(dense, 2) ? dense_draw_outage(dense) : dense_draw_moment(dense));
    }
    dense_end_outage(dense, outage, focus_on(dense, cast, returning));
    focus_on(dense, cast, cast->sides[0]);
    if (!gap) {
        return dense_begin_outage(dense, false);
    }
    if (outage.kinds == BIT(CUT) && next.kinds == BIT(CUT)) { /* one link has just been healed */
        dense_put_action(dense, "cut <focus> <-> all", 0);
    }
    return next;
}

/* The sides change places, so only the pivot knows what the service has just acknowledged. */
static struct outage put_switch(struct dense *dense, struct cast *cast, struct outage outage)
{
    const bool gap = dense_one_in(dense, 2);

    dense_wait(dense, 0);
    outage = put_exchange(dense, cast, outage, gap);
    focus_on(dense, cast, cast->pivot);
    if (draws_below(&dense->world->draws, 3) < (gap ? 1 : 2)) {
        (void)dense_interrupt(dense);
    }
    return outage;
}

/* The pivot is hit first, because a program is past the event by the time of the next line. */
static struct outage put_switch_at_event(struct dense *dense, struct cast *cast,
                                         struct outage outage)
{
    focus_on(dense, cast, cast->pivot);
    if (dense_one_in(dense, 3)) {
        dense_impair(dense, dense_draw_outage(dense) / 2 + 1);
    } else {
        (void)dense_interrupt(dense);
    }
    dense_wait(dense, 0);
    return put_exchange(dense, cast, outage, false);
}

/* A hasty switch does not wait until the returning server has caught up. The service then mostly
 * depends on that server, and loses the one from which it was learning. */
static void put_switches(struct dense *dense, struct cast *cast, struct outage outage)
{
    bool hasty = false;

    for (uint64_t left = draws_between(&dense->world->draws, 1, 4); cast->sides[1] != 0 && left > 0;
         left--) {
        const enum event_phase phase =
            (outage.kinds & BIT(CRASH)) != 0 ? PHASE_RESTART : PHASE_REJOIN;
        const bool single = bits_count(cast->sides[0]) == 1;
        const uint64_t pivot = cast->pivot;

        outage = hasty ? put_switch_at_event(dense, cast, outage) : put_switch(dense, cast, outage);
        hasty = single && left > 1 && draws_below(&dense->world->draws, 4) < (hasty ? 1 : 3);
        if (hasty) {
            focus_on(dense, cast, cast->sides[1]);
            dense_await_recovery_step(dense, phase);
        } else {
            if (dense_one_in(dense, 4)) {
                focus_on(dense, cast, pivot);
                dense_await_own_event(dense, PHASE_FAILOVER);
                (void)dense_strike(dense);
            }
            let_outage_last(dense, outage, draw_writes(dense), cast->survivable);
        }
        if (single && !dense_one_in(dense, hasty ? 6 : 2)) {
            cast->pivot = cast->sides[1];
            cast->sides[1] = pivot;
        }
    }
    dense_wait(dense, 0);
    dense_end_outage(dense, outage, focus_on(dense, cast, cast->sides[0]));
}

/* What happens before the service depends on the pivot, or for HARM_IN_MAJORITY while it does. */
enum harm {
    HARM_ABSENCE,
    HARM_STRIKES,
    HARM_IN_MAJORITY,
};

static void put_harm(struct dense *dense, struct cast *cast, enum harm harm)
{
    focus_on(dense, cast, cast->pivot);
    if (harm == HARM_ABSENCE) {
        put_absence(dense, cast->survivable);
        dense_put_same_leader(dense, cast->survivable);
    } else if (harm == HARM_STRIKES || cast->sides[0] == 0) {
        put_strikes(dense, false);
        dense_put_same_leader(dense, cast->survivable);
    }
}

static void put_pivot_episode(struct dense *dense)
{
    static const enum harm harms[] = {HARM_ABSENCE, HARM_ABSENCE, HARM_STRIKES, HARM_IN_MAJORITY,
                                      HARM_IN_MAJORITY};
    struct world *world = dense->world;
    struct cast cast =
        choose_cast(world, !dense_one_in(dense, 4) || random_node_count(world) == world->servers);
    const enum harm harm = dense->long_outage_ms > 0
                               ? HARM_ABSENCE
                               : harms[draws_below(&world->draws, ARRAY_COUNT(harms))];
    struct outage outage;

    put_harm(dense, &cast, harm);
    if (cast.sides[0] == 0) {
        return;
    }
    dense_wait(dense, 0);
    focus_on(dense, &cast, cast.sides[0]);
    outage = dense_begin_outage(dense, false);
    let_outage_last(dense, outage, harm == HARM_IN_MAJORITY ? 1 : draw_writes(dense),
                    cast.survivable);
    if (harm == HARM_IN_MAJORITY) {
        focus_on(dense, &cast, cast.pivot);
        put_strikes(dense, true);
    }
    // NOLINTNEXTLINE(clang-analyzer-core.StackAddressEscape): each episode sets a new focus
    put_switches(dense, &cast, outage);
}

/* Without leader=, no fault aims at a node on which the service depends, so all fail in turn. */
void dense_put_survival(struct dense *dense)
{
    struct world *world = dense->world;
    struct cast cast = choose_cast(world, true);
    uint64_t failed = cast.sides[0];
    uint64_t spared = world->leader.len > 0 ? 0 : random_group_of(world, random_node(world, 0));

    for (uint32_t i = 0; i < SURVIVALS_MAX && failed != 0; i++) {
        struct outage outage;

        dense_wait(dense, 0);
        focus_on(dense, &cast, failed);
        outage = dense_begin_outage(dense, true);
        dense_await_survival(dense, 0);
        dense_wait(dense, 0);
        dense_end_outage(dense, outage, world->focus);
        spared &= ~failed;
        failed = spared == 0 ? 0 : random_some_of(world, spared, bits_count(failed));
    }
}

/* As behind a firewall that has lost its state, no reset tells either end. The nodes of the last
 * outage first get time to connect. Clients are spared, because they are not under test. */
void dense_put_lasting_hold(struct dense *dense)
{
    struct cast cast = choose_cast(dense->world, true);
    struct outage outage;

    dense_wait(dense, dense_draw_outage(dense));
    focus_on(dense, &cast, cast.pivot);
    dense_put_action(dense, "hold <focus> -> all lasting", 0);
    dense_put_action(dense, "hold all -> <focus> lasting", 0);
    focus_on(dense, &cast, cast.sides[0]);
    outage = dense_begin_outage(dense, true);
    dense_await_survival(dense, SCN_NOTICE_MINUTES * UINT64_C(60000));
    dense_wait(dense, 0);
    outage.kinds |= BIT(CUT); /* so that the links are healed */
    dense_end_outage(dense, outage, span_text("all"));
}

/* ---- one leader after another ---- */

static struct outage depose(struct dense *dense)
{
    if (dense_one_in(dense, 3)) {
        const uint64_t for_ms = dense_draw_moment(dense);

        dense_impair(dense, for_ms + 1);
        dense_wait(dense, for_ms);
    }
    return dense_begin_outage(dense, false);
}

/* The predecessor returns as its successor fails, so each leaves work that only some servers
 * know. */
static void put_leader_episode(struct dense *dense)
{
    struct outage outage;

    dense_await_any_event(dense, PHASE_STEADY);
    outage = depose(dense);
    for (uint32_t i = 0; i < 4 && dense_one_in(dense, 2); i++) {
        if (dense_one_in(dense, 3)) {
            dense_await_any_event(dense, PHASE_FAILOVER);
            (void)dense_strike(dense);
        } else {
            dense_await_new_leader(dense);
            dense_end_outage(dense, outage, span_text("{peer, rest}"));
            outage.kinds |= depose(dense).kinds;
        }
    }
    let_outage_last(dense, outage, draws_spread(&dense->world->draws, 2, 15), false);
    dense_wait(dense, 0);
    dense_end_outage(dense, outage, span_text("all"));
    put_relapses(dense, (outage.kinds & BIT(CRASH)) != 0);
}

/* ---- two sides that compete for the pivot ---- */

/* The sides cannot reach each other, so only the memory of the pivot keeps both from winning. */
static void put_rivals_episode(struct dense *dense)
{
    struct world *world = dense->world;
    struct cast cast = choose_cast(world, true);
    const struct outage bridge = {BIT(CUT), dense->expected_ms};
    const uint64_t silent_ms = dense_draw_outage(dense);

    dense_wait(dense, 0);
    dense_begin_action(dense);
    focus_on(dense, &cast, cast.sides[0]);
    random_put(world, "cut <focus> <-> ");
    focus_on(dense, &cast, cast.sides[1]);
    random_put(world, "<focus>\n");
    dense_put_action(dense, "crash all for [2ms..100ms]", 0);
    dense_await_election(dense);
    dense_put_action(dense,
                     random_has(world, BIT(PAUSE)) ? "pause <focus> for #ms"
                                                   : "cut <focus> <-> all for #ms",
                     silent_ms);
    focus_on(dense, &cast, cast.pivot);
    dense_put_action(dense, "crash <focus><power> for [2ms..100ms]", 0);
    dense_wait(dense, silent_ms);
    dense_await_progress(dense, 2 * draw_writes(dense), false);
    dense_wait(dense, 0);
    dense_end_outage(dense, bridge, span_text("all"));
}

static bool can_have_rivals(const struct world *world)
{
    return random_has(world, BIT(CUT)) && random_has(world, BIT(CRASH)) &&
           random_node_count(world) > 2 && random_node_count(world) > world->survives + 1;
}

/* ---- all servers alike ---- */

static void put_common_episode(struct dense *dense)
{
    dense->world->focus = span_text("all");
    dense_await_own_write(dense);
    if (random_has(dense->world, KINDS_DISK) && !dense_one_in(dense, 3)) {
        dense_impair(dense, dense_draw_moment(dense));
        dense_await_progress(dense, draws_between(&dense->world->draws, 1, 3), false);
        dense_wait(dense, 0);
    }
    if (dense_interrupt(dense) && dense_one_in(dense, 2)) {
        put_relapses(dense, true);
    }
}

/* A single server has no failover to wait for, so the time goes into many crashes at its writes. */
static void put_restarts_episode(struct dense *dense)
{
    dense->world->focus = dense->world->names[0];
    for (uint64_t left = draws_between(&dense->world->draws, 2, 6); left > 0; left--) {
        dense_await_progress(dense, draw_writes(dense), false);
        dense_await_retry(dense);
        dense_await_own_write(dense);
        (void)(dense_one_in(dense, 4) ? dense_strike(dense) : dense_interrupt(dense));
    }
}

void dense_put_episode(struct dense *dense)
{
    const uint64_t kind = draws_below(&dense->world->draws, 8);

    if (dense_one_in(dense, 4)) {
        dense_wait(dense, 0);
        dense_slow_down(dense, 2 * dense_draw_outage(dense));
    }
    if (dense->world->servers == 1 && dense->long_outage_ms == 0 && kind > 1) {
        put_restarts_episode(dense);
    } else if (dense->world->servers == 1 || dense->long_outage_ms > 0 || kind < 3) {
        put_pivot_episode(dense);
    } else if (kind == 3 && can_have_rivals(dense->world)) {
        put_rivals_episode(dense);
    } else if (kind >= 6 && random_has(dense->world, BIT(CRASH))) {
        put_common_episode(dense);
    } else {
        put_leader_episode(dense);
    }
    dense_await_progress(dense, draw_writes(dense), false);
    dense_await_retry(dense);
}
