/* random_calibration.c - the faults of the calibration runs: the leader, or one node after another,
 * fails until the service works again, and then comes back. */
#include "sim/generate/random/random_dense.h"
#include "sim/generate/random/twins_space.h"
#include "sim/scenario/scenario.h"

#define VICTIMS_MAX   3u
#define PROPOSERS     2u     /* a lasting leader is mostly one of the first two nodes */
#define FIXED_MS      3000u  /* an outage whose end no service can show */
#define LAG_MS        6000u  /* the most time for the writes that the victim misses */
#define BACKGROUND_MS 2000u  /* for the snapshots and compactions that they cause */
#define ELECTION_MS   60000u /* the most time for the next leader of a dense_system */
#define RETURN_MS     4000u

struct fixed_outage {
    kind_set kinds;
    const char *begin, *end;
};
/* Each run has the first of its rows that is allowed. A power loss closes no connection, so it
 * shows the timeouts of the other servers. */
static const struct fixed_outage outages[CALIBRATION_RUNS][2] = {
    {{BIT(CRASH) | BIT(POWER), "crash <focus> power", "start all"},
     {BIT(CRASH), "crash <focus>", "start all"}},
    {{BIT(CUT), "isolate <focus>", "heal all <-> everyone"},
     {BIT(PAUSE), "pause <focus>", "resume all"}},
};

static const struct fixed_outage *outage_of(uint64_t run, kind_set kinds)
{
    for (uint32_t i = 0; i < 2; i++) {
        if ((outages[run][i].kinds & ~kinds) == 0) {
            return &outages[run][i];
        }
    }
    return NULL;
}

kind_set random_calibration_kinds(const struct world_options *ask, kind_set allowed)
{
    const struct fixed_outage *outage = outage_of(ask->seed - CALIBRATION_SEED, allowed);

    if (random_tests_locking(ask)) { /* one run is enough, because no episode waits for a restart */
        return ask->seed == CALIBRATION_SEED ? BIT(ROUND_CUT) : 0;
    }
    return outage == NULL ? 0 : outage->kinds;
}

static void put_outage(struct world *world, const struct fixed_outage *outage)
{
    const bool by_election = random_system(world) != NULL && world->servers > 2;

    random_put(world, by_election ? "when      leader ready as Old\n          " : "at +0s    ");
    random_put(world, outage->begin);
    if (by_election) {
        (void)random_put_if(world, 0, "\nwithin #ms await leader != Old\nat +#ms ",
                            NUMBERS(ELECTION_MS, FIXED_MS + BACKGROUND_MS));
        world->faults_end_ms += ELECTION_MS + FIXED_MS + BACKGROUND_MS;
    } else if (world->guest->service != NULL && random_node_count(world) > 1) {
        (void)random_put_if(world, 0,
                            "\nwithin #ms await progressed\n"
                            "within #ms await progressed writes=#\nat +#ms ",
                            NUMBERS(world->recovery_ms, LAG_MS, CALIBRATION_MISSED, BACKGROUND_MS));
        world->faults_end_ms += world->recovery_ms + LAG_MS + BACKGROUND_MS;
    } else {
        (void)random_put_if(world, 0, "\nat +#ms ", NUMBERS(FIXED_MS + BACKGROUND_MS));
        world->faults_end_ms += FIXED_MS + BACKGROUND_MS;
    }
    random_put(world, outage->end);
    if (world->servers == 1 && random_may_rush(world)) { /* its rare events need many writes */
        (void)random_put_if(world, 0, "\nat +#ms rush #",
                            NUMBERS(CALIBRATION_RUSH_MS, CALIBRATION_RUSH));
        world->faults_end_ms += CALIBRATION_RUSH_MS;
    }
    (void)random_put_if(world, 0, "\nat +#ms\n", NUMBERS(RETURN_MS));
    world->faults_end_ms += RETURN_MS;
}

/* Each victim stays away until it has missed its turn as the proposer. It returns before the next
 * one leaves. Episodes cannot name more servers than twins can, so those get no measurement. */
static void put_absent_proposers(struct world *world)
{
    const uint32_t nodes = random_node_count(world);

    for (uint32_t i = 0; nodes > 2 && world->servers <= TWINS_SERVERS_MAX && i < PROPOSERS; i++) {
        world->focus = random_node(world, i);
        (void)random_put_if(world, 0,
                            "at +0s    isolate <focus>\n"
                            "within #ms await decided all servers=1 keys=#\n"
                            "at +0s    heal all <-> everyone\n"
                            "within #ms await decided all servers=# keys=2\n",
                            NUMBERS(world->recovery_ms, nodes + 1, world->recovery_ms, nodes));
        world->faults_end_ms += 2 * world->recovery_ms;
    }
}

void random_write_calibration(struct world *world)
{
    const struct fixed_outage *outage =
        outage_of(world->ask->seed - CALIBRATION_SEED, world->kinds);
    const bool has_leader = world->leader.len > 0;
    const uint32_t victims = has_leader ? 1 : random_node_count(world);

    world->faults_end_ms = CALIBRATION_OUTAGE_MS;
    (void)random_put_if(world, 0, "at #ms\n", &world->faults_end_ms);
    if (random_has(world, BIT(ROUND_CUT))) {
        put_absent_proposers(world);
    }
    for (uint32_t i = 0; outage != NULL && i < victims && i < VICTIMS_MAX; i++) {
        world->focus = has_leader ? span_text("leader") : random_node(world, i);
        put_outage(world, outage);
    }
    random_write_system_workload(world, world->faults_end_ms);
}
