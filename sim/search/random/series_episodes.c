/* series_episodes.c - the kinds of episodes: one server is harmed and the service then depends on
 * it, one leader after another fails, two servers compete, or all servers fail alike. */
#include "sim/search/random/series.h"

#include "base/array.h"
#include "base/bits.h"

#define SIDE_MAX      28u /* two lists of so many servers fit into one line */
#define SURVIVALS_MAX 5u  /* each of these outages may last a failover */

/* ---- common parts ---- */

/* A server that is cut off may still acknowledge writes, so progress alone shows no failover. */
static void let_outage_last(struct series *series, struct outage outage, uint64_t writes,
                            bool survivable)
{
    const bool clean = (outage.kinds & BIT(PAUSE)) == 0;

    series_act_in_outage(series);
    if (series->write_ms > 0 && series_one_in(series, outage.kinds == BIT(CRASH) ? 8 : 3)) {
        series_wait(series, series_draw_outage(series));
    }
    series_await_progress(series, writes, survivable && clean && series->world->survives > 0);
}

static uint64_t draw_writes(struct series *series)
{
    return draws_spread(&series->world->draws, 1, 5);
}

/* Hit the focus while it recovers, perhaps several times. */
static void put_relapses(struct series *series, bool restarts)
{
    series->may_lose_leader = true;
    for (uint32_t i = 0; i < 3 && series_one_in(series, 2 + i); i++) {
        series_await_own_event(series, restarts ? PHASE_RESTART : PHASE_REJOIN);
        restarts = series_strike(series);
    }
    series->may_lose_leader = false;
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

    size = size == 0 ? 1 : size < SIDE_MAX ? size : SIDE_MAX;
    cast.sides[0] = random_some_of(world, group & ~cast.pivot, size);
    cast.sides[1] = random_some_of(world, group & ~cast.pivot & ~cast.sides[0], size);
    return cast;
}

/* Returns the new focus. */
static struct span focus_on(struct series *series, struct cast *cast, uint64_t servers)
{
    const bool several = bits_count(servers) > 1;
    struct text role;

    text_init(&role, cast->role, sizeof(cast->role));
    for (; servers != 0; servers &= servers - 1) {
        text_str(&role, role.len > 0 ? ", " : several ? "{" : "");
        text_span(&role, series->world->names[__builtin_ctzll(servers)]);
    }
    text_str(&role, several ? "}" : "");
    series->world->focus = span_text(cast->role);
    return series->world->focus;
}

static void put_strikes(struct series *series, bool at_files)
{
    for (uint64_t left = draws_between(&series->world->draws, 1, 3); left > 0; left--) {
        if (at_files) {
            series_await_own_write(series);
        } else {
            series_await_own_event(series, PHASE_STEADY);
        }
        if (series_strike(series) && series_one_in(series, 2)) {
            put_relapses(series, true);
        }
        series_await_progress(series, draws_between(&series->world->draws, 1, 4), false);
    }
}

/* Some absences last until retries have backed off, and sessions and leases have expired. A crash
 * needs no timeout to be noticed, so it may end as soon as the server has missed the writes. */
static void let_absence_last(struct series *series, struct outage outage)
{
    const uint64_t writes = draws_spread(&series->world->draws, 20, 79);
    const uint64_t usual_ms = series_draw_outage(series);

    series_rush(series, writes);
    if (series->long_outage_ms > 0) {
        series_wait(series, series->long_outage_ms);
        series->long_outage_ms = 0;
        series->may_linger = false;
    } else if (series->may_linger && series_one_in(series, 4)) {
        series_wait(series, usual_ms + draws_spread(&series->world->draws, 5000, 30000));
        series->may_linger = false;
    } else if (series->may_rush && outage.kinds == BIT(CRASH) && series_one_in(series, 2)) {
        series_await_writes(series, writes, usual_ms);
        series_wait(series, series_draw_moment(series));
    } else {
        series_wait(series, usual_ms);
    }
}

/* The focus misses so much that it may need a snapshot. */
static void put_absence(struct series *series, bool survivable)
{
    struct outage outage;

    if (series->long_outage_ms > 0 || series_one_in(series, 2)) {
        series_wait(series, 0);
    } else {
        series_await_own_event(series, PHASE_STEADY);
    }
    outage = series_begin_outage(series, false);
    if (series->world->servers > 1) {
        series_await_progress(
            series, 1, survivable && outage.kinds != BIT(PAUSE) && series->world->survives > 0);
    }
    let_absence_last(series, outage);
    series_end_outage(series, outage, series->world->focus);
    put_relapses(series, outage.kinds == BIT(CRASH));
}

/* An election would repair much of what is wrong between the leader and the pivot. So these two
 * first have to form the majority. */
void series_put_same_leader(struct series *series, bool survivable)
{
    struct world *world = series->world;

    if (world->survives != 1 || world->servers != 3 || world->leader.len == 0 ||
        !random_has(world, BIT(CUT))) {
        return;
    }
    series_wait(series, 0);
    series_put_action(series, "partition {leader, <focus>} | rest", 0);
    series_await_progress(series, 1, survivable);
    series_wait(series, 0);
    series_end_outage(series, (struct outage){BIT(CUT), series->expected_ms}, span_text("all"));
}

/* With `gap`, the pivot is alone for a while, and begins work that it cannot finish. */
static struct outage put_exchange(struct series *series, struct cast *cast, struct outage outage,
                                  bool gap)
{
    const uint64_t returning = cast->sides[0];
    struct outage next = {0};

    cast->sides[0] = cast->sides[1];
    cast->sides[1] = returning;
    if (gap) {
        focus_on(series, cast, cast->sides[0]);
        next = series_begin_outage(series, false);
        series_wait(series, series_one_in(series, 2) ? series_draw_outage(series)
                                                     : series_draw_moment(series));
    }
    series_end_outage(series, outage, focus_on(series, cast, returning));
    focus_on(series, cast, cast->sides[0]);
    if (!gap) {
        return series_begin_outage(series, false);
    }
    if (outage.kinds == BIT(CUT) && next.kinds == BIT(CUT)) { /* one link has just been healed */
        series_put_action(series, "cut <focus> <-> all", 0);
    }
    return next;
}

/* The sides change places, so only the pivot knows what the service has just acknowledged. */
static struct outage put_switch(struct series *series, struct cast *cast, struct outage outage)
{
    const bool gap = series_one_in(series, 2);

    series_wait(series, 0);
    outage = put_exchange(series, cast, outage, gap);
    focus_on(series, cast, cast->pivot);
    if (draws_below(&series->world->draws, 3) < (gap ? 1 : 2)) {
        (void)series_interrupt(series);
    }
    return outage;
}

/* The pivot is hit first, because a program is past the event by the time of the next line. */
static struct outage put_switch_at_event(struct series *series, struct cast *cast,
                                         struct outage outage)
{
    focus_on(series, cast, cast->pivot);
    if (series_one_in(series, 3)) {
        series_impair(series, series_draw_outage(series) / 2 + 1);
    } else {
        (void)series_interrupt(series);
    }
    series_wait(series, 0);
    return put_exchange(series, cast, outage, false);
}

/* A hasty switch does not wait until the returning server has caught up. The service then mostly
 * depends on that server, and loses the one from which it was learning. */
static void put_switches(struct series *series, struct cast *cast, struct outage outage)
{
    bool hasty = false;

    for (uint64_t left = draws_between(&series->world->draws, 1, 4);
         cast->sides[1] != 0 && left > 0; left--) {
        const enum event_phase phase =
            (outage.kinds & BIT(CRASH)) != 0 ? PHASE_RESTART : PHASE_REJOIN;
        const bool single = bits_count(cast->sides[0]) == 1;
        const uint64_t pivot = cast->pivot;

        outage =
            hasty ? put_switch_at_event(series, cast, outage) : put_switch(series, cast, outage);
        hasty = single && left > 1 && draws_below(&series->world->draws, 4) < (hasty ? 1 : 3);
        if (hasty) {
            focus_on(series, cast, cast->sides[1]);
            series_await_recovery_step(series, phase);
        } else {
            if (series_one_in(series, 4)) {
                focus_on(series, cast, pivot);
                series_await_own_event(series, PHASE_FAILOVER);
                (void)series_strike(series);
            }
            let_outage_last(series, outage, draw_writes(series), cast->survivable);
        }
        if (single && !series_one_in(series, hasty ? 6 : 2)) {
            cast->pivot = cast->sides[1];
            cast->sides[1] = pivot;
        }
    }
    series_wait(series, 0);
    series_end_outage(series, outage, focus_on(series, cast, cast->sides[0]));
}

/* What happens before the service depends on the pivot, or for HARM_IN_MAJORITY while it does. */
enum harm {
    HARM_ABSENCE,
    HARM_STRIKES,
    HARM_IN_MAJORITY,
};

static void put_harm(struct series *series, struct cast *cast, enum harm harm)
{
    focus_on(series, cast, cast->pivot);
    if (harm == HARM_ABSENCE) {
        put_absence(series, cast->survivable);
        series_put_same_leader(series, cast->survivable);
    } else if (harm == HARM_STRIKES || cast->sides[0] == 0) {
        put_strikes(series, false);
        series_put_same_leader(series, cast->survivable);
    }
}

static void put_pivot_episode(struct series *series)
{
    static const enum harm harms[] = {HARM_ABSENCE, HARM_ABSENCE, HARM_STRIKES, HARM_IN_MAJORITY,
                                      HARM_IN_MAJORITY};
    struct world *world = series->world;
    struct cast cast =
        choose_cast(world, !series_one_in(series, 4) || random_node_count(world) == world->servers);
    const enum harm harm = series->long_outage_ms > 0
                               ? HARM_ABSENCE
                               : harms[draws_below(&world->draws, ARRAY_COUNT(harms))];
    struct outage outage;

    put_harm(series, &cast, harm);
    if (cast.sides[0] == 0) {
        return;
    }
    series_wait(series, 0);
    focus_on(series, &cast, cast.sides[0]);
    outage = series_begin_outage(series, false);
    let_outage_last(series, outage, harm == HARM_IN_MAJORITY ? 1 : draw_writes(series),
                    cast.survivable);
    if (harm == HARM_IN_MAJORITY) {
        focus_on(series, &cast, cast.pivot);
        put_strikes(series, true);
    }
    put_switches(series, &cast, outage);
}

/* Without leader=, no fault aims at a node on which the service depends, so all fail in turn. */
void series_put_survival(struct series *series)
{
    struct world *world = series->world;
    struct cast cast = choose_cast(world, true);
    uint64_t failed = cast.sides[0];
    uint64_t spared = world->leader.len > 0 ? 0 : random_group_of(world, random_node(world, 0));

    for (uint32_t i = 0; i < SURVIVALS_MAX && failed != 0; i++) {
        struct outage outage;

        series_wait(series, 0);
        focus_on(series, &cast, failed);
        outage = series_begin_outage(series, true);
        series_await_survival(series);
        series_wait(series, 0);
        series_end_outage(series, outage, world->focus);
        spared &= ~failed;
        failed = spared == 0 ? 0 : random_some_of(world, spared, bits_count(failed));
    }
}

/* ---- one leader after another ---- */

static struct outage depose(struct series *series)
{
    if (series_one_in(series, 3)) {
        const uint64_t for_ms = series_draw_moment(series);

        series_impair(series, for_ms + 1);
        series_wait(series, for_ms);
    }
    return series_begin_outage(series, false);
}

/* The predecessor returns as its successor fails, so each leaves work that only some servers
 * know. */
static void put_leader_episode(struct series *series)
{
    struct outage outage;

    series_await_any_event(series, PHASE_STEADY);
    outage = depose(series);
    for (uint32_t i = 0; i < 4 && series_one_in(series, 2); i++) {
        if (series_one_in(series, 3)) {
            series_await_any_event(series, PHASE_FAILOVER);
            (void)series_strike(series);
        } else {
            series_await_new_leader(series);
            series_end_outage(series, outage, span_text("{peer, rest}"));
            outage.kinds |= depose(series).kinds;
        }
    }
    let_outage_last(series, outage, draws_spread(&series->world->draws, 2, 15), false);
    series_wait(series, 0);
    series_end_outage(series, outage, span_text("all"));
    put_relapses(series, (outage.kinds & BIT(CRASH)) != 0);
}

/* ---- two sides that compete for the pivot ---- */

/* The sides cannot reach each other, so only the memory of the pivot keeps both from winning. */
static void put_rivals_episode(struct series *series)
{
    struct world *world = series->world;
    struct cast cast = choose_cast(world, true);
    const struct outage bridge = {BIT(CUT), series->expected_ms};
    const uint64_t silent_ms = series_draw_outage(series);

    series_wait(series, 0);
    series_begin_action(series);
    focus_on(series, &cast, cast.sides[0]);
    random_put(world, "cut <focus> <-> ");
    focus_on(series, &cast, cast.sides[1]);
    random_put(world, "<focus>\n");
    series_put_action(series, "crash all for [2ms..100ms]", 0);
    series_await_election(series);
    series_put_action(series,
                      random_has(world, BIT(PAUSE)) ? "pause <focus> for #ms"
                                                    : "cut <focus> <-> all for #ms",
                      silent_ms);
    focus_on(series, &cast, cast.pivot);
    series_put_action(series, "crash <focus><power> for [2ms..100ms]", 0);
    series_wait(series, silent_ms);
    series_await_progress(series, 2 * draw_writes(series), false);
    series_wait(series, 0);
    series_end_outage(series, bridge, span_text("all"));
}

static bool can_have_rivals(const struct world *world)
{
    return random_has(world, BIT(CUT)) && random_has(world, BIT(CRASH)) &&
           random_node_count(world) > 2 && random_node_count(world) > world->survives + 1;
}

/* ---- all servers alike ---- */

static void put_common_episode(struct series *series)
{
    series->world->focus = span_text("all");
    series_await_own_write(series);
    if (random_has(series->world, KINDS_DISK) && !series_one_in(series, 3)) {
        series_impair(series, series_draw_moment(series));
        series_await_progress(series, draws_between(&series->world->draws, 1, 3), false);
        series_wait(series, 0);
    }
    if (series_interrupt(series) && series_one_in(series, 2)) {
        put_relapses(series, true);
    }
}

/* A single server has no failover to wait for, so the time goes into many crashes at its writes. */
static void put_restarts_episode(struct series *series)
{
    series->world->focus = series->world->names[0];
    for (uint64_t left = draws_between(&series->world->draws, 2, 6); left > 0; left--) {
        series_await_progress(series, draw_writes(series), false);
        series_await_own_write(series);
        (void)(series_one_in(series, 4) ? series_strike(series) : series_interrupt(series));
    }
}

void series_put_episode(struct series *series)
{
    const uint64_t kind = draws_below(&series->world->draws, 8);

    if (series_one_in(series, 4)) {
        series_wait(series, 0);
        series_slow_down(series, 2 * series_draw_outage(series));
    }
    if (series->world->servers == 1 && series->long_outage_ms == 0 && kind > 1) {
        put_restarts_episode(series);
    } else if (series->world->servers == 1 || series->long_outage_ms > 0 || kind < 3) {
        put_pivot_episode(series);
    } else if (kind == 3 && can_have_rivals(series->world)) {
        put_rivals_episode(series);
    } else if (kind >= 6 && random_has(series->world, BIT(CRASH))) {
        put_common_episode(series);
    } else {
        put_leader_episode(series);
    }
    series_await_progress(series, draw_writes(series), false);
}
