/* dense_actions.c - the episodes in which an operator acts: on a healthy or a failed server, and
 * often with a fault while the action is in progress. */
#include "base/bits.h"
#include "sim/generate/random/dense.h"

#define PATIENCE_MS  10000u /* for a command that a fault may be holding up */
#define ROLLING_MOST 5u

/* ---- common parts ---- */

static void await_actions(struct dense *dense, uint64_t limit_ms, uint64_t expected_ms)
{
    dense_end_line(dense);
    (void)random_put_if(dense->world, 0, "within #ms await actions-done\n", &limit_ms);
    dense->expected_ms += expected_ms;
    dense->most_ms += limit_ms;
}

static uint64_t command_ms(const struct dense *dense)
{
    const struct random_operator op = random_operator_of(dense->world);

    return random_command_ms(&op);
}

/* The operator goes on only when the service works in its present state. */
static void await_service(struct dense *dense)
{
    if (dense->has_workload) {
        dense_await_survival(dense, 0);
        dense->expected_ms += dense->failover_ms;
    } else {
        dense_wait(dense, dense_draw_outage(dense));
    }
}

static struct span choose_node(struct world *world)
{
    return random_node(world, draws_below(&world->draws, random_node_count(world)));
}

static void put_do(struct dense *dense, const struct program_command *action, struct span target)
{
    const struct random_operator op = random_operator_of(dense->world);

    dense_wait(dense, 0);
    dense_begin_action(dense);
    random_put_do(&op, action, target);
}

static void put_verb(struct dense *dense, const char *words, struct span target)
{
    dense->world->focus = target;
    dense_wait(dense, 0);
    dense_put_action(dense, words, command_ms(dense));
}

/* With the given odds, the target has failed, and the others have gone on without it. */
static struct outage let_fail(struct dense *dense, struct span target, uint64_t one_in)
{
    struct outage outage = {0};

    if (dense->world->servers > 1 && dense_one_in(dense, one_in)) {
        dense->world->focus = target;
        dense_wait(dense, 0);
        outage = dense_begin_outage(dense, true);
        dense_await_progress(dense, 1, false);
        dense_wait(dense, draws_between(&dense->world->draws, 0, 3 * dense->failover_ms));
    }
    return outage;
}

static void let_return(struct dense *dense, struct outage outage, struct span servers)
{
    if (outage.kinds != 0) {
        dense_wait(dense, 0);
        dense_end_outage(dense, outage, servers);
    }
}

/* The leader carries out most actions, so it is hit more often than their target. */
static void disturb(struct dense *dense, struct span target)
{
    struct world *world = dense->world;

    world->focus = dense_one_in(dense, 3)  ? target
                   : world->leader.len > 0 ? span_text("leader")
                                           : choose_node(world);
    if (dense_one_in(dense, 3)) {
        dense_await_next_step(dense);
    } else {
        dense->at_file = false;
        dense_wait(dense, draws_spread(&world->draws, 1, dense->failover_ms / 4 + 1));
    }
    if (dense_one_in(dense, 3)) {
        (void)dense_strike(dense);
    } else {
        const struct outage outage = dense_begin_outage(dense, true);

        dense_wait(dense, dense_draw_outage(dense));
        dense_end_outage(dense, outage, span_text("all"));
    }
}

/* ---- named actions ---- */

void dense_act_in_outage(struct dense *dense)
{
    if (random_has(dense->world, BIT(ACTION)) && dense_one_in(dense, 4)) {
        const struct random_operator op = random_operator_of(dense->world);
        const struct program_command *action = random_choose_action(&op);

        dense_wait(dense, dense_draw_moment(dense));
        put_do(dense, action, choose_node(dense->world));
    }
}

/* No fault comes between these, so nothing repairs what the earlier attempts have left behind. */
static void put_rolling(struct dense *dense, const struct program_command *action)
{
    struct world *world = dense->world;
    const uint32_t nodes = actions_need_target(action) ? random_node_count(world) : 1;
    const uint64_t first = draws_below(&world->draws, nodes);

    dense_await_progress(dense, 1, true);
    for (uint32_t i = 0; i < nodes && i < ROLLING_MOST; i++) {
        put_do(dense, action, random_node(world, (first + i) % nodes));
        await_actions(dense, command_ms(dense), 0);
        dense_await_progress(dense, 1, true);
    }
}

/* An operator repeats a command that has not helped. */
static void put_named_episode(struct dense *dense)
{
    const struct random_operator op = random_operator_of(dense->world);
    const struct program_command *action = random_choose_action(&op);
    const struct span target = choose_node(dense->world);
    const struct outage outage = let_fail(dense, target, 2);

    for (uint64_t left = draws_between(&dense->world->draws, 1, 3); left > 0; left--) {
        put_do(dense, action, target);
        if (left == 1 && !dense_one_in(dense, 4)) {
            disturb(dense, target);
        }
        await_actions(dense, PATIENCE_MS, 0);
    }
    let_return(dense, outage, target);
    if (!dense_one_in(dense, 3)) {
        put_rolling(dense, action);
    }
}

/* ---- a server leaves, and joins again ---- */

static void put_replacement_episode(struct dense *dense, struct span target)
{
    struct world *world = dense->world;
    const struct outage outage = let_fail(dense, target, 3);

    put_verb(dense, "leave <focus> timeout=#ms", target);
    if (dense_one_in(dense, 3)) {
        disturb(dense, target);
    }
    await_actions(dense, PATIENCE_MS, 0);
    let_return(dense, outage, target);
    await_actions(dense, command_ms(dense), 0);
    dense_await_progress(dense, draws_between(&world->draws, 1, 3), world->survives > 0);
    if (dense_one_in(dense, 3)) { /* the others must remember the change */
        world->focus = choose_node(world);
        dense_wait(dense, dense_draw_moment(dense));
        (void)dense_interrupt(dense);
    }
    if (dense_one_in(dense, 3)) {
        dense_rush(dense, draws_spread(&world->draws, 20, 79));
    }
    put_verb(dense, "join <focus> timeout=#ms", target);
    if (dense_one_in(dense, 3)) {
        disturb(dense, target);
    } else if (dense_one_in(dense, 2)) {
        dense_await_recovery_step(dense, PHASE_RESTART);
        (void)dense_strike(dense);
    }
    await_actions(dense, world->recovery_ms, 2 * dense->failover_ms);
}

void dense_put_operator_episode(struct dense *dense)
{
    struct world *world = dense->world;
    const struct random_operator op = random_operator_of(world);
    /* A server that joins gets the next version, so it could no longer be held back. */
    const uint64_t may_leave = random_has(world, BIT(MEMBERSHIP)) && world->servers > 1
                                   ? random_servers_with(&op, PART_LEAVE) & ~world->held_back
                                   : 0;

    if (may_leave != 0 && (!random_has(world, BIT(ACTION)) || dense_one_in(dense, 2))) {
        put_replacement_episode(dense, world->names[random_server_of(&op, may_leave)]);
    } else if (random_has(world, BIT(ACTION))) {
        put_named_episode(dense);
    }
}

/* ---- upgrades ---- */

static void put_version_change(struct dense *dense, uint32_t server)
{
    const struct span target = dense->world->names[server];
    const struct span failed = choose_node(dense->world);
    const struct outage outage = let_fail(dense, failed, 4);

    dense->upgraded ^= 1ull << server;
    put_verb(dense, (dense->upgraded >> server & 1) != 0 ? "upgrade <focus>" : "rollback <focus>",
             target);
    if (dense_one_in(dense, 4)) {
        disturb(dense, target);
    } else if (dense_one_in(dense, 3)) { /* the first start may convert its files */
        dense_await_recovery_step(dense, PHASE_RESTART);
        (void)dense_strike(dense);
    }
    await_actions(dense, PATIENCE_MS, 0);
    let_return(dense, outage, failed);
    await_service(dense);
}

/* Servers of one version may form a majority, which hides that they cannot work with the others. So
 * one of the larger group fails. */
static void put_mixed_outage(struct dense *dense)
{
    struct world *world = dense->world;
    const uint64_t nodes = random_group_of(world, random_node(world, 0));
    const uint64_t new = nodes & dense->upgraded;
    const uint64_t larger = 2 * bits_count(new) > bits_count(nodes) ? new : nodes & ~new;
    struct outage outage;

    if (world->survives == 0 || larger == nodes || !dense->has_workload) {
        return;
    }
    world->focus = world->names[__builtin_ctzll(random_some_of(world, larger, 1))];
    dense_wait(dense, 0);
    outage = dense_begin_outage(dense, true);
    await_service(dense);
    let_return(dense, outage, world->focus);
}

void dense_put_upgrades(struct dense *dense, uint64_t percent)
{
    const struct random_operator op = random_operator_of(dense->world);
    const uint64_t all = random_servers_with(&op, PART_NEXT) & ~dense->world->held_back;
    uint64_t may_return;

    while (100ull * bits_count(dense->upgraded) < percent * bits_count(all)) {
        put_version_change(dense, random_server_of(&op, all & ~dense->upgraded));
        put_mixed_outage(dense);
    }
    may_return = dense->upgraded & random_servers_with(&op, PART_ROLLBACK);
    if (dense->world->held_back != 0 && percent == 100 && bits_count(dense->upgraded) == 1) {
        return; /* the versions must stay mixed */
    }
    if (may_return != 0 && dense_one_in(dense, 3)) {
        put_version_change(dense, random_server_of(&op, may_return));
    }
}

/* Progress does not show that the versions replicate to each other. Only the final checks do, and
 * the rest of the upgrade would hide the damage from them. */
void dense_hold_back(struct world *world)
{
    const struct random_operator op = random_operator_of(world);
    const uint64_t all = random_servers_with(&op, PART_NEXT);

    random_part_enter(&world->draws, PART_HELD_BACK);
    if (bits_count(all) > 1 && draws_one_in(&world->draws, 2)) {
        world->held_back = random_some_of(
            world, all, (uint32_t)draws_between(&world->draws, 1, bits_count(all) - 1));
    }
}

void dense_complete_upgrade(struct dense *dense)
{
    for (uint64_t left = dense->world->held_back; left != 0; left &= left - 1) {
        put_verb(dense, "upgrade <focus>", dense->world->names[__builtin_ctzll(left)]);
        await_actions(dense, command_ms(dense), 0);
    }
}
