/* series_walk.c - the episodes in which one bare majority follows another.
 *
 * Each majority does very little before it stops: it holds an election, commits a write, or lets
 * one server begin writes alone. So the servers' histories differ in many ways, and neither later
 * writes nor a third server repair them before the next election depends on them. */
#include "sim/search/random/series.h"

#include "base/bits.h"
#include "sim/search/random/random_dense.h"

#define WALK_CLIENTS 6u /* each of them adds one write that only one server knows */

static uint64_t all_servers(const struct world *world)
{
    return random_group_of(world, world->names[0]);
}

static void put_each(struct series *series, const char *words, uint64_t servers)
{
    for (; servers != 0; servers &= servers - 1) {
        series->world->focus = series->world->names[__builtin_ctzll(servers)];
        series_put_action(series, words, 0);
    }
}

static void focus_on_member(struct series *series)
{
    struct world *world = series->world;

    world->focus = world->names[__builtin_ctzll(random_some_of(world, series->majority, 1))];
}

static void start_majority(struct series *series)
{
    series_wait(series, 1);
    put_each(series, "start <focus>", series->majority);
}

/* The focus starts early, so that it is mostly the first candidate. */
static void give_head_start(struct series *series)
{
    series_wait(series, 1);
    series_put_action(series, "start <focus>", 0);
    series_wait(series, series->failover_ms / 4);
}

static void stop_all(struct series *series, bool loses_power)
{
    series_put_action(series,
                      loses_power && random_has(series->world, BIT(POWER))
                          ? "crash all disk=lose-unsynced"
                          : "crash all",
                      0);
}

static void trickle(struct series *series, const char *words)
{
    series_wait(series, 0);
    series_put_action(series, words, 0);
}

static void trickle_and_wait(struct series *series, const char *words)
{
    trickle(series, words);
    series_await_trickle(series);
}

/* ---- what a majority does ---- */

static void put_election(struct series *series)
{
    if (series_one_in(series, 4)) {
        series_await_any_event(series, PHASE_FAILOVER);
    } else if (!series_one_in(series, 3)) {
        series_await_election(series);
    } else {
        series_await_new_leader(series);
    }
    stop_all(series, false);
    series_wait(series, 0); /* in case the event has not occurred */
    stop_all(series, series_one_in(series, 4));
}

/* A read that waits for the election meets a leader that has only just begun. */
static void put_commit(struct series *series, bool reads)
{
    if (reads) {
        trickle_and_wait(series, "trickle reads=2");
    }
    trickle_and_wait(series, "trickle writes=1");
    series_wait(series, 0);
    stop_all(series, series_one_in(series, 3));
}

/* A server that has kept its side of a fork answers differently from the others. */
static void compare_members(struct series *series)
{
    trickle_and_wait(series, "trickle reads=2 via=Lone");
    for (uint64_t left = series->majority; left != 0; left &= left - 1) {
        series->world->focus = series->world->names[__builtin_ctzll(left)];
        trickle_and_wait(series, "trickle reads=2 via=<focus>");
    }
}

/* The others then go on without that server, so its history and theirs have forked when it
 * returns. */
static void put_lone_writes(struct series *series)
{
    trickle_and_wait(series, "trickle writes=1");
    focus_on_member(series);
    if (series->world->leader.len > 0) {
        series->world->focus = span_text("leader");
    }
    series_wait(series, 0);
    series_put_action(series, "trickle writes=# via=<focus>", WALK_CLIENTS);
    series_await_soon(series, "before <focus> as Lone receives any from clients");
    series_put_action(series, "cut Lone -> all", 0);
    series_wait(series, series->failover_ms / 8 + 100);
    stop_all(series, false);
    series_put_action(series, "heal all <-> everyone", 0);
    if (series_one_in(series, 3)) {
        start_majority(series);
        put_election(series);
    }
    series_wait(series, 1);
    series_put_action(series, "start all", 0);
    series_put_action(series, "crash Lone", 0);
    put_commit(series, false);
    series->world->focus = span_text("Lone");
    if (series_one_in(series, 2)) {
        give_head_start(series);
    }
    start_majority(series);
    trickle_and_wait(series, "trickle reads=1");
    compare_members(series);
    put_commit(series, false);
}

/* The other servers take part in the election, but miss the first writes after it. */
static void put_dropouts(struct series *series)
{
    series_put_action(series, "start all", 0);
    trickle_and_wait(series, "trickle reads=1");
    series_wait(series, series->failover_ms / 4);
    put_each(series, "crash <focus>", all_servers(series->world) & ~series->majority);
    put_commit(series, false);
}

/* Only reads follow the fault, since the next fsync would make up for one that is missing. */
static void put_hit_write(struct series *series)
{
    const bool fails = random_has(series->world, BIT(SYNC_FAILS)) && series_one_in(series, 2);

    trickle_and_wait(series, "trickle writes=[1..3]");
    focus_on_member(series);
    trickle(series, series->world->leader.len > 0 ? "trickle writes=1 via=leader"
                                                  : "trickle writes=1 via=<focus>");
    series_await_soon(series, "before <focus> syncs *");
    series_put_action(series, fails ? "fail-fsync <focus> for 50ms" : "crash <focus> for 50ms", 0);
    series_wait(series, series->failover_ms / 4 + 50);
    series_put_action(series, "start <focus>", 0);
    trickle_and_wait(series, "trickle reads=1");
    series_wait(series, 0);
    stop_all(series, true);
}

/* ---- the walk ---- */

bool series_can_trickle(const struct series *series)
{
    const struct world *world = series->world;

    return series->may_rush && series->write_ms > 0 && !random_has_transactions(world) &&
           !random_base_has(world->ask->base, "workload", "reads") &&
           !random_base_has_clients(world->ask->base);
}

bool series_can_walk(const struct series *series)
{
    const struct world *world = series->world;

    return series_can_trickle(series) && !random_base_replaces(world->ask->base, "workload") &&
           random_has(world, BIT(CRASH)) && world->survives > 0 &&
           world->survives + 1 < world->servers && world->servers == random_node_count(world);
}

void series_begin_walk(struct series *series)
{
    struct world *world = series->world;

    bytes_clear(&world->workload);
    draws_put(&world->workload, " route=leader clients=");
    draws_put_u64(&world->workload, WALK_CLIENTS);
    series->majority = random_some_of(world, all_servers(world), world->servers - world->survives);
    trickle_and_wait(series, "trickle writes=1");
    series_wait(series, 0);
    stop_all(series, false);
}

void series_put_walk_episode(struct series *series)
{
    struct world *world = series->world;
    const uint64_t absent = all_servers(world) & ~series->majority;
    const uint64_t kind = draws_below(&world->draws, 10);

    if (series->newcomer != 0 && series_one_in(series, 2)) { /* it knows least */
        world->focus = world->names[__builtin_ctzll(series->newcomer)];
        give_head_start(series);
    }
    start_majority(series);
    if (kind < 3) {
        put_election(series);
        for (uint32_t i = 0; i < 2 && series_one_in(series, 2 + 2 * i); i++) {
            start_majority(series);
            put_election(series);
        }
    } else if (kind < 5 && random_has(world, BIT(CUT))) {
        put_lone_writes(series);
    } else if (kind < 7) {
        put_hit_write(series);
    } else if (kind == 7) {
        put_dropouts(series);
    } else {
        put_commit(series, series_one_in(series, 2));
    }
    series->newcomer = absent;
    series->majority =
        all_servers(world) & ~random_some_of(world, series->majority, bits_count(absent));
}

void series_end_walk(struct series *series)
{
    start_majority(series);
    trickle_and_wait(series, "trickle reads=2");
    series_wait(series, 0);
    series_put_action(series, "start all", 0);
    series_wait(series, series->failover_ms);
    trickle_and_wait(series, "trickle reads=12");
    series_rush(series, 1);
}
