/* random_events.c - faults that wait for an event of the protocol, and crashes that follow each
 * other closely. Every trigger expires before the calm, so that the repairs do not set it off. */
#include "base/array.h"
#include "base/minmax.h"
#include "sim/generate/random/random_world.h"

#define STORM_MAX_MS          8000u
#define STORM_PROGRAM_CRASHES 6u

/* ---- one fault at one event ---- */

/* Only servers are struck: a client has no disk, and its clock measures the protocol. */
static void put_triggered(struct world *world, uint64_t at_ms)
{
    const struct fault_choice fault = random_choose_fault(world, USE_TRIGGERED, KINDS_EVERY);
    uint64_t for_ms = draws_spread(&world->draws, 20, 4000);

    if (fault.form == NULL || !kind_set_has(world->kinds, fault.kind)) {
        return;
    }
    for_ms = for_ms < (world->faults_end_ms - at_ms) / 2 ? for_ms
                                                         : (world->faults_end_ms - at_ms + 1) / 2;
    (void)random_put_if(world, 0, "at #ms\non all ", &at_ms);
    random_put_moment(world);
    /* The repairs do not end a clock fault, so it must be over by then. */
    random_put_until(world, world->faults_end_ms - for_ms, draws_spread(&world->draws, 1, 20));
    world->focus = span_text("self");
    random_put_fault(world, fault.form, for_ms);
}

/* A power loss in the middle of a write. */
static void put_torn(struct world *world, uint64_t at_ms)
{
    (void)random_put_if(world, 0, "at #ms\non any appends *", &at_ms);
    random_put_until(world, world->faults_end_ms - 1, draws_spread(&world->draws, 1, 20));
    random_put(world, "crash self disk=tear for [5ms..1s]\n");
}

/* A machine restarts with a wall clock that is far behind. */
static void put_reboot(struct world *world, uint64_t at_ms)
{
    world->focus = world->names[draws_below(&world->draws, world->servers)];
    (void)random_put_if(world, 0,
                        "at #ms crash <focus> for [5ms..3s]\n          jump <focus> -[1s..10m]\n",
                        &at_ms);
}

/* ---- bursts of crashes ---- */

/* Makes the protocol send the messages of its recovery, which are rare otherwise. */
static const struct random_row disruptions[] = {
    {BIT(CRASH), "at #ms crash all for [5ms..50ms]\n"},
    {BIT(CRASH), "at #ms crash <focus> for [5ms..1s]\n"},
    {BIT(CUT), "at #ms partition <focus> | rest for [500ms..3s]\n"},
    {BIT(PAUSE), "at #ms pause all for [500ms..3s]\n"},
};

/* A competing request must still be on its way when the server is back. */
static const struct random_row slownesses[] = {
    {BIT(STRAGGLER), "at #ms late all <-> all [30|60|100]% by=1ms..#ms for #ms\n"},
    {BIT(SLOW_LINK), "at #ms delay all <-> all 1ms..#ms for #ms\n"},
};

static void put_bridge(struct world *world, const uint8_t *order, uint64_t at_ms, uint64_t for_ms)
{
    if (random_has(world, BIT(CUT)) && world->servers > 2) {
        random_put_at(world, at_ms);
        random_put_bridge(world, order);
        (void)random_put_if(world, 0, " for #ms\n", &for_ms);
    }
}

/* A start of an unmodified program may cost seconds of CPU time, and most send as soon as they
 * start. So a storm crashes one only a few times, and lets it send some messages in between. */
static void put_program_crashes(struct world *world, struct span server, uint64_t at_ms,
                                uint64_t until_ms)
{
    (void)random_put_if(world, 0, "at #ms\n", &at_ms);
    for (uint32_t i = 0; i < STORM_PROGRAM_CRASHES; i++) {
        draws_put(world->out, "on ");
        bytes_raw(world->out, server.at, server.len);
        draws_put(world->out, " sends any");
        random_put_until(world, until_ms, draws_spread(&world->draws, 1, 20));
        random_put(world, "crash self<power> for [1ms..20ms]\n");
    }
}

static void put_crashes(struct world *world, uint64_t server, uint64_t at_ms, uint64_t until_ms)
{
    const struct guest *guest = world->guest;

    if (world->ask->base != NULL) {
        put_program_crashes(world, world->names[server], at_ms, until_ms);
        return;
    }
    (void)random_put_if(world, 0, "at #ms\nwhenever optional ", &at_ms);
    random_put_name(world, server);
    draws_put(world->out, " sends ");
    draws_put(world->out,
              guest->record_count == 0 || draws_one_in(&world->draws, 2)
                  ? "any"
                  : guest->records[draws_below(&world->draws, guest->record_count)].name);
    (void)random_put_if(world, 0, " until #ms\n          crash self<power> for [1ms..20ms]\n",
                        &until_ms);
}

/* For a while, a server crashes right after it has sent a message, and is back before its peers
 * notice. It must remember what it has promised in that message. This matters most if it is the
 * only server that two quorums have in common, so it is often the bridge of a partition. */
static void put_storm(struct world *world, uint64_t at_ms)
{
    const struct random_row *disruption =
        random_choose_row(world, disruptions, ARRAY_COUNT(disruptions));
    uint64_t until_ms = at_ms + draws_spread(&world->draws, 500, STORM_MAX_MS);
    const struct random_row *slowness;
    uint8_t order[PROCESSES_MAX];

    until_ms = until_ms < world->faults_end_ms ? until_ms : world->faults_end_ms - 1;
    random_choose_servers(world, world->servers, order);
    put_crashes(world, order[0], at_ms, until_ms);
    if (!draws_one_in(&world->draws, 3)) {
        put_bridge(world, order, at_ms, until_ms - at_ms + 1);
    }
    random_choose_focus(world);
    if (disruption != NULL && draws_one_in(&world->draws, 2)) {
        (void)random_put_if(world, disruption->kinds, disruption->words, &at_ms);
    }
    slowness = random_choose_row(world, slownesses, ARRAY_COUNT(slownesses));
    if (slowness != NULL && !draws_one_in(&world->draws, 4)) {
        uint64_t late_ms = draws_spread(&world->draws, 30, 500);

        if (random_put_if(world, slowness->kinds, slowness->words,
                          NUMBERS(at_ms, late_ms, until_ms - at_ms + 1))) {
            random_await(world, until_ms + 1 + late_ms);
        }
    }
}

/* A storm with all of its parts. It begins at the start, when no server leads and all compete. */
static void put_full_storm(struct world *world)
{
    uint64_t for_ms =
        draws_between(&world->draws, world->faults_end_ms / 2, world->faults_end_ms - 1);
    uint8_t order[PROCESSES_MAX];

    for_ms = MIN(for_ms, STORM_MAX_MS);
    random_choose_servers(world, world->servers, order);
    world->focus = world->names[order[0]];
    if (world->ask->base != NULL) {
        put_program_crashes(world, world->focus, 0, for_ms);
    } else {
        (void)random_put_if(world, 0,
                            "at 0s\nwhenever optional <focus> sends any until #ms\n"
                            "          crash self<power> for [1ms..5ms]\n",
                            &for_ms);
    }
    put_bridge(world, order, 0, for_ms);
    if (world->servers > 1) {
        (void)random_put_if(world, BIT(SLOW_LINK),
                            "at 0s delay all <-> all 1ms..[50ms..400ms] for #ms\n", &for_ms);
    }
}

/* A server is killed between a write and its sync, and finds the data in the page cache when it
 * restarts. It then loses power soon after it has sent something that may rely on that data. */
static void put_second_crash(struct world *world, uint64_t at_ms)
{
    /* Two chains that begin at the same time share a name, which is harmless. */
    (void)random_put_if(world, 0, "at #ms\non all as Crashed# syncs *", NUMBERS(at_ms, at_ms));
    random_put_until(world, world->faults_end_ms - 1, draws_spread(&world->draws, 1, 4));
    (void)random_put_if(world, 0, "crash self for [1ms..20ms]\non Crashed# sends any", &at_ms);
    random_put_until(world, world->faults_end_ms - 1, draws_spread(&world->draws, 1, 8));
    random_put(world, random_has(world, BIT(POWER)) ? "crash self power" : "crash self");
    random_put(world, " for [1ms..500ms]\n");
}

static void put_burst(struct world *world, uint64_t at_ms)
{
    if (draws_one_in(&world->draws, 2)) {
        put_storm(world, at_ms);
    } else {
        put_second_crash(world, at_ms);
    }
}

void random_write_storm(void *context)
{
    struct world *world = context;

    if (world->sparse && !draws_one_in(&world->draws, 3)) {
        put_full_storm(world);
    } else {
        random_repeat(world, PART_BURSTS, put_burst);
    }
}

void random_write_reboot(void *context)
{
    random_repeat(context, PART_REBOOT, put_reboot);
}

void random_write_torn_writes(void *context)
{
    random_repeat(context, PART_TORN_WRITES, put_torn);
}

void random_write_triggers(void *context)
{
    struct world *world = context;

    if (draws_one_in(&world->draws, 2)) {
        random_repeat(world, PART_TRIGGERED_FAULTS, put_triggered);
    }
}
