/* dense_walk.c - the episodes in which one bare majority follows another.
 *
 * Each majority does very little before it stops: it holds an election, commits a write, or lets
 * one server begin writes alone. So the servers' histories differ in many ways, and neither later
 * writes nor a third server repair them before the next election depends on them. */
#include "sim/generate/random/dense.h"

#include "base/bits.h"
#include "sim/generate/random/random_dense.h"

#define WALK_CLIENTS 6u /* each of them adds one write that only one server knows */

static uint64_t all_servers(const struct world *world)
{
    return random_group_of(world, world->names[0]);
}

static void put_each(struct dense *dense, const char *words, uint64_t servers)
{
    for (; servers != 0; servers &= servers - 1) {
        dense->world->focus = dense->world->names[__builtin_ctzll(servers)];
        dense_put_action(dense, words, 0);
    }
}

static void focus_on_member(struct dense *dense)
{
    struct world *world = dense->world;

    world->focus = world->names[__builtin_ctzll(random_some_of(world, dense->majority, 1))];
}

static void start_majority(struct dense *dense)
{
    dense_wait(dense, 1);
    put_each(dense, "start <focus>", dense->majority);
}

/* The focus starts early, so that it is mostly the first candidate. */
static void give_head_start(struct dense *dense)
{
    dense_wait(dense, 1);
    dense_put_action(dense, "start <focus>", 0);
    dense_wait(dense, dense->failover_ms / 4);
}

static void stop_all(struct dense *dense, bool loses_power)
{
    dense_put_action(dense,
                     loses_power && random_has(dense->world, BIT(POWER))
                         ? "crash all disk=lose-unsynced"
                         : "crash all",
                     0);
}

static void trickle(struct dense *dense, const char *words)
{
    dense_wait(dense, 0);
    dense_put_action(dense, words, 0);
}

static void trickle_and_wait(struct dense *dense, const char *words)
{
    trickle(dense, words);
    dense_await_trickle(dense);
}

/* ---- what a majority does ---- */

static void put_election(struct dense *dense)
{
    if (dense_one_in(dense, 4)) {
        dense_await_any_event(dense, PHASE_FAILOVER);
    } else if (!dense_one_in(dense, 3)) {
        dense_await_election(dense);
    } else {
        dense_await_new_leader(dense);
    }
    stop_all(dense, false);
    dense_wait(dense, 0); /* in case the event has not occurred */
    stop_all(dense, dense_one_in(dense, 4));
}

/* A read that waits for the election meets a leader that has only just begun. */
static void put_commit(struct dense *dense, bool reads)
{
    if (reads) {
        trickle_and_wait(dense, "trickle reads=2");
    }
    trickle_and_wait(dense, "trickle writes=1");
    dense_wait(dense, 0);
    stop_all(dense, dense_one_in(dense, 3));
}

/* A server that has kept its side of a fork answers differently from the others. */
static void compare_members(struct dense *dense)
{
    trickle_and_wait(dense, "trickle reads=2 via=Lone");
    for (uint64_t left = dense->majority; left != 0; left &= left - 1) {
        dense->world->focus = dense->world->names[__builtin_ctzll(left)];
        trickle_and_wait(dense, "trickle reads=2 via=<focus>");
    }
}

/* The others then go on without that server, so its history and theirs have forked when it
 * returns. */
static void put_lone_writes(struct dense *dense)
{
    trickle_and_wait(dense, "trickle writes=1");
    focus_on_member(dense);
    if (dense->world->leader.len > 0) {
        dense->world->focus = span_text("leader");
    }
    dense_wait(dense, 0);
    dense_put_action(dense, "trickle writes=# via=<focus>", WALK_CLIENTS);
    dense_await_soon(dense, "before <focus> as Lone receives any from clients");
    dense_put_action(dense, "cut Lone -> all", 0);
    dense_wait(dense, dense->failover_ms / 8 + 100);
    stop_all(dense, false);
    dense_put_action(dense, "heal all <-> everyone", 0);
    if (dense_one_in(dense, 3)) {
        start_majority(dense);
        put_election(dense);
    }
    dense_wait(dense, 1);
    dense_put_action(dense, "start all", 0);
    dense_put_action(dense, "crash Lone", 0);
    put_commit(dense, false);
    dense->world->focus = span_text("Lone");
    if (dense_one_in(dense, 2)) {
        give_head_start(dense);
    }
    start_majority(dense);
    trickle_and_wait(dense, "trickle reads=1");
    compare_members(dense);
    put_commit(dense, false);
}

/* The other servers take part in the election, but miss the first writes after it. */
static void put_dropouts(struct dense *dense)
{
    dense_put_action(dense, "start all", 0);
    trickle_and_wait(dense, "trickle reads=1");
    dense_wait(dense, dense->failover_ms / 4);
    put_each(dense, "crash <focus>", all_servers(dense->world) & ~dense->majority);
    put_commit(dense, false);
}

/* Only reads follow the fault, since the next fsync would make up for one that is missing. */
static void put_hit_write(struct dense *dense)
{
    const bool fails = random_has(dense->world, BIT(SYNC_FAILS)) && dense_one_in(dense, 2);

    trickle_and_wait(dense, "trickle writes=[1..3]");
    focus_on_member(dense);
    trickle(dense, dense->world->leader.len > 0 ? "trickle writes=1 via=leader"
                                                : "trickle writes=1 via=<focus>");
    dense_await_soon(dense, "before <focus> syncs *");
    dense_put_action(dense, fails ? "fail-fsync <focus> for 50ms" : "crash <focus> for 50ms", 0);
    dense_wait(dense, dense->failover_ms / 4 + 50);
    dense_put_action(dense, "start <focus>", 0);
    trickle_and_wait(dense, "trickle reads=1");
    dense_wait(dense, 0);
    stop_all(dense, true);
}

/* ---- the walk ---- */

bool dense_can_trickle(const struct dense *dense)
{
    const struct world *world = dense->world;

    return dense->may_rush && dense->write_ms > 0 && !random_has_transactions(world) &&
           !random_base_has(world->ask->base, "workload", "reads") &&
           !random_base_has_clients(world->ask->base);
}

bool dense_can_walk(const struct dense *dense)
{
    const struct world *world = dense->world;

    return dense_can_trickle(dense) && !random_base_replaces(world->ask->base, "workload") &&
           random_has(world, BIT(CRASH)) && world->survives > 0 &&
           world->survives + 1 < world->servers && world->servers == random_node_count(world);
}

void dense_begin_walk(struct dense *dense)
{
    struct world *world = dense->world;

    bytes_clear(&world->workload);
    draws_put(&world->workload, " route=leader clients=");
    draws_put_u64(&world->workload, WALK_CLIENTS);
    dense->majority = random_some_of(world, all_servers(world), world->servers - world->survives);
    trickle_and_wait(dense, "trickle writes=1");
    dense_wait(dense, 0);
    stop_all(dense, false);
}

void dense_put_walk_episode(struct dense *dense)
{
    struct world *world = dense->world;
    const uint64_t absent = all_servers(world) & ~dense->majority;
    const uint64_t kind = draws_below(&world->draws, 10);

    if (dense->newcomer != 0 && dense_one_in(dense, 2)) { /* it knows least */
        world->focus = world->names[__builtin_ctzll(dense->newcomer)];
        give_head_start(dense);
    }
    start_majority(dense);
    if (kind < 3) {
        put_election(dense);
        for (uint32_t i = 0; i < 2 && dense_one_in(dense, 2 + 2 * i); i++) {
            start_majority(dense);
            put_election(dense);
        }
    } else if (kind < 5 && random_has(world, BIT(CUT))) {
        put_lone_writes(dense);
    } else if (kind < 7) {
        put_hit_write(dense);
    } else if (kind == 7) {
        put_dropouts(dense);
    } else {
        put_commit(dense, dense_one_in(dense, 2));
    }
    dense->newcomer = absent;
    dense->majority =
        all_servers(world) & ~random_some_of(world, dense->majority, bits_count(absent));
}

void dense_end_walk(struct dense *dense)
{
    start_majority(dense);
    trickle_and_wait(dense, "trickle reads=2");
    dense_wait(dense, 0);
    dense_put_action(dense, "start all", 0);
    dense_wait(dense, dense->failover_ms);
    trickle_and_wait(dense, "trickle reads=12");
    dense_rush(dense, 1);
}
