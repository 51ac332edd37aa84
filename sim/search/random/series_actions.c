/* series_actions.c - the episodes in which an operator acts: on a healthy or a failed server, and
 * often with a fault while the action is in progress. */
#include "base/bits.h"
#include "sim/search/random/series.h"

#define PATIENCE_MS  10000u /* for a command that a fault may be holding up */
#define ROLLING_MOST 5u

/* ---- common parts ---- */

static void await_actions(struct series *series, uint64_t limit_ms, uint64_t expected_ms)
{
    series_end_line(series);
    (void)random_put_if(series->world, 0, "within #ms await actions-done\n", &limit_ms);
    series->expected_ms += expected_ms;
    series->most_ms += limit_ms;
}

static uint64_t command_ms(const struct series *series)
{
    const struct random_operator op = random_operator_of(series->world);

    return random_command_ms(&op);
}

/* The operator goes on only when the service works in its present state. */
static void await_service(struct series *series)
{
    if (series->has_workload) {
        series_await_survival(series);
        series->expected_ms += series->failover_ms;
    } else {
        series_wait(series, series_draw_outage(series));
    }
}

static struct span choose_node(struct world *world)
{
    return random_node(world, draws_below(&world->draws, random_node_count(world)));
}

static void put_do(struct series *series, const struct program_command *action, struct span target)
{
    const struct random_operator op = random_operator_of(series->world);

    series_wait(series, 0);
    series_begin_action(series);
    random_put_do(&op, action, target);
}

static void put_verb(struct series *series, const char *words, struct span target)
{
    series->world->focus = target;
    series_wait(series, 0);
    series_put_action(series, words, command_ms(series));
}

/* With the given odds, the target has failed, and the others have gone on without it. */
static struct outage let_fail(struct series *series, struct span target, uint64_t one_in)
{
    struct outage outage = {0};

    if (series->world->servers > 1 && series_one_in(series, one_in)) {
        series->world->focus = target;
        series_wait(series, 0);
        outage = series_begin_outage(series, true);
        series_await_progress(series, 1, false);
        series_wait(series, draws_between(&series->world->draws, 0, 3 * series->failover_ms));
    }
    return outage;
}

static void let_return(struct series *series, struct outage outage, struct span servers)
{
    if (outage.kinds != 0) {
        series_wait(series, 0);
        series_end_outage(series, outage, servers);
    }
}

/* The leader carries out most actions, so it is hit more often than their target. */
static void disturb(struct series *series, struct span target)
{
    struct world *world = series->world;

    world->focus = series_one_in(series, 3) ? target
                   : world->leader.len > 0  ? span_text("leader")
                                            : choose_node(world);
    if (series_one_in(series, 3)) {
        series_await_next_step(series);
    } else {
        series->at_file = false;
        series_wait(series, draws_spread(&world->draws, 1, series->failover_ms / 4 + 1));
    }
    if (series_one_in(series, 3)) {
        (void)series_strike(series);
    } else {
        const struct outage outage = series_begin_outage(series, true);

        series_wait(series, series_draw_outage(series));
        series_end_outage(series, outage, span_text("all"));
    }
}

/* ---- named actions ---- */

void series_act_in_outage(struct series *series)
{
    if (random_has(series->world, BIT(ACTION)) && series_one_in(series, 4)) {
        const struct random_operator op = random_operator_of(series->world);
        const struct program_command *action = random_choose_action(&op);

        series_wait(series, series_draw_moment(series));
        put_do(series, action, choose_node(series->world));
    }
}

/* No fault comes between these, so nothing repairs what the earlier attempts have left behind. */
static void put_rolling(struct series *series, const struct program_command *action)
{
    struct world *world = series->world;
    const uint32_t nodes = actions_need_target(action) ? random_node_count(world) : 1;
    const uint64_t first = draws_below(&world->draws, nodes);

    series_await_progress(series, 1, true);
    for (uint32_t i = 0; i < nodes && i < ROLLING_MOST; i++) {
        put_do(series, action, random_node(world, (first + i) % nodes));
        await_actions(series, command_ms(series), 0);
        series_await_progress(series, 1, true);
    }
}

/* An operator repeats a command that has not helped. */
static void put_named_episode(struct series *series)
{
    const struct random_operator op = random_operator_of(series->world);
    const struct program_command *action = random_choose_action(&op);
    const struct span target = choose_node(series->world);
    const struct outage outage = let_fail(series, target, 2);

    for (uint64_t left = draws_between(&series->world->draws, 1, 3); left > 0; left--) {
        put_do(series, action, target);
        if (left == 1 && !series_one_in(series, 4)) {
            disturb(series, target);
        }
        await_actions(series, PATIENCE_MS, 0);
    }
    let_return(series, outage, target);
    if (!series_one_in(series, 3)) {
        put_rolling(series, action);
    }
}

/* ---- a server leaves, and joins again ---- */

static void put_replacement_episode(struct series *series, struct span target)
{
    struct world *world = series->world;
    const struct outage outage = let_fail(series, target, 3);

    put_verb(series, "leave <focus> timeout=#ms", target);
    if (series_one_in(series, 3)) {
        disturb(series, target);
    }
    await_actions(series, PATIENCE_MS, 0);
    let_return(series, outage, target);
    await_actions(series, command_ms(series), 0);
    series_await_progress(series, draws_between(&world->draws, 1, 3), world->survives > 0);
    if (series_one_in(series, 3)) { /* the others must remember the change */
        world->focus = choose_node(world);
        series_wait(series, series_draw_moment(series));
        (void)series_interrupt(series);
    }
    if (series_one_in(series, 3)) {
        series_rush(series, draws_spread(&world->draws, 20, 79));
    }
    put_verb(series, "join <focus> timeout=#ms", target);
    if (series_one_in(series, 3)) {
        disturb(series, target);
    } else if (series_one_in(series, 2)) {
        series_await_recovery_step(series, PHASE_RESTART);
        (void)series_strike(series);
    }
    await_actions(series, world->recovery_ms, 2 * series->failover_ms);
}

void series_put_operator_episode(struct series *series)
{
    struct world *world = series->world;
    const struct random_operator op = random_operator_of(world);
    const uint64_t may_leave = random_has(world, BIT(MEMBERSHIP)) && world->servers > 1
                                   ? random_servers_with(&op, PART_LEAVE)
                                   : 0;

    if (may_leave != 0 && (!random_has(world, BIT(ACTION)) || series_one_in(series, 2))) {
        put_replacement_episode(series, world->names[random_server_of(&op, may_leave)]);
    } else if (random_has(world, BIT(ACTION))) {
        put_named_episode(series);
    }
}

/* ---- upgrades ---- */

static void put_version_change(struct series *series, uint32_t server)
{
    const struct span target = series->world->names[server];
    const struct span failed = choose_node(series->world);
    const struct outage outage = let_fail(series, failed, 4);

    series->upgraded ^= 1ull << server;
    put_verb(series, (series->upgraded >> server & 1) != 0 ? "upgrade <focus>" : "rollback <focus>",
             target);
    if (series_one_in(series, 4)) {
        disturb(series, target);
    } else if (series_one_in(series, 3)) { /* the first start may convert its files */
        series_await_recovery_step(series, PHASE_RESTART);
        (void)series_strike(series);
    }
    await_actions(series, PATIENCE_MS, 0);
    let_return(series, outage, failed);
    await_service(series);
}

/* Servers of one version may form a majority, which hides that they cannot work with the others. So
 * one of the larger group fails. */
static void put_mixed_outage(struct series *series)
{
    struct world *world = series->world;
    const uint64_t nodes = random_group_of(world, random_node(world, 0));
    const uint64_t new = nodes & series->upgraded;
    const uint64_t larger = 2 * bits_count(new) > bits_count(nodes) ? new : nodes & ~new;
    struct outage outage;

    if (world->survives == 0 || larger == nodes || !series->has_workload) {
        return;
    }
    world->focus = world->names[__builtin_ctzll(random_some_of(world, larger, 1))];
    series_wait(series, 0);
    outage = series_begin_outage(series, true);
    await_service(series);
    let_return(series, outage, world->focus);
}

void series_put_upgrades(struct series *series, uint64_t percent)
{
    const struct random_operator op = random_operator_of(series->world);
    const uint64_t all = random_servers_with(&op, PART_NEXT);
    uint64_t may_return;

    while (100ull * bits_count(series->upgraded) < percent * bits_count(all)) {
        put_version_change(series, random_server_of(&op, all & ~series->upgraded));
        put_mixed_outage(series);
    }
    may_return = series->upgraded & random_servers_with(&op, PART_ROLLBACK);
    if (may_return != 0 && series_one_in(series, 3)) {
        put_version_change(series, random_server_of(&op, may_return));
    }
}
