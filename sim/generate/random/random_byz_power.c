/* random_byz_power.c - chooses faulty servers and the sides of partitions by their voting power. */
#include "sim/generate/random/random_byz.h"

#include "sim/scenario/scenario.h"

static const struct validator_set *choose_set(struct world *world)
{
    return &world->voting.sets[draws_below(&world->draws, world->voting.count)];
}

/* ---- faulty servers ---- */

/* Many light servers attack a protocol that counts heads, and one heavy server one that misjudges
 * its thresholds. The first servers usually lead first. */
enum preference {
    PREFER_NONE,
    PREFER_FIRST,
    PREFER_LIGHT,
    PREFER_HEAVY,
    PREFERENCES
};

static void exchange(uint8_t *order, uint32_t one, uint32_t other)
{
    const uint8_t server = order[one];

    order[one] = order[other];
    order[other] = server;
}

/* Put the servers into world->faulty, in the order in which they become faulty if they may. */
static void sort_candidates(struct world *world)
{
    const uint64_t preference = draws_below(&world->draws, PREFERENCES);
    const uint64_t first = draws_below(&world->draws, 2);
    const struct validator_set *set = choose_set(world);
    int64_t ranks[PROCESSES_MAX] = {};

    random_choose_servers(world, world->servers, world->faulty);
    for (uint32_t server = 0; server < world->servers && preference != PREFER_NONE; server++) {
        const int64_t power = set->power[server];

        ranks[server] = preference == PREFER_HEAVY ? -power : power;
        if (preference == PREFER_FIRST) {
            ranks[server] = server < first ? world->servers : server;
        }
    }
    for (uint32_t i = 1; i < world->servers; i++) {
        for (uint32_t k = i; k > 0 && ranks[world->faulty[k]] < ranks[world->faulty[k - 1]]; k--) {
            exchange(world->faulty, k, k - 1);
        }
    }
}

static bool is_validator(const struct voting *voting, uint32_t server)
{
    for (uint32_t i = 0; i < voting->count; i++) {
        if (voting->sets[i].power[server] > 0) {
            return true;
        }
    }
    return false;
}

void random_choose_by_power(struct world *world)
{
    const struct voting *voting = &world->voting;
    uint64_t most = SCN_ROLES_MAX / 2; /* a line must have room for their twins */
    uint64_t chosen = 0;
    uint32_t count = 0;

    random_part_enter(&world->draws, PART_FAULTY_COUNT);
    most = draws_one_in(&world->draws, 3) ? draws_spread(&world->draws, 1, most) : most;
    most = world->ask->faulty > 0 ? world->ask->faulty : most;
    random_part_enter(&world->draws, PART_FAULTY_SERVERS);
    sort_candidates(world);
    for (uint32_t i = 0; i < world->servers && count < most; i++) {
        const uint64_t more = chosen | 1ull << world->faulty[i];

        if (is_validator(voting, world->faulty[i]) &&
            voting_tolerates(voting->sets, voting->count, more)) {
            chosen = more;
            exchange(world->faulty, count++, i);
        }
    }
    count = world->ask->faulty > 0 ? world->ask->faulty : MAX(count, 1u);
    count = MIN(count, world->servers);
    world->faulty_count = MIN(count, SCN_ROLES_MAX);
    world->tolerated = 1;
}

/* ---- sides ---- */

static uint64_t choose_by_power(struct world *world, struct voters_wanted wanted)
{
    const struct validator_set *set = choose_set(world);
    const uint32_t quorum = set->total - MIN(set->tolerated, set->total);
    uint64_t side = wanted.among;
    uint64_t last = 0;

    for (uint64_t left = wanted.among; left != 0;) {
        const uint64_t server = random_some_of(world, left, 1);

        left &= ~server;
        if (side != server && voting_power_of(set, wanted.helpers | (side & ~server)) >= quorum) {
            side &= ~server;
        } else {
            last = server;
        }
    }
    return wanted.falls_short && side != last ? side & ~last : side;
}

uint64_t random_choose_voters(struct world *world, struct voters_wanted wanted)
{
    return world->voting.count > 0 ? choose_by_power(world, wanted)
                                   : random_some_of(world, wanted.among, wanted.count);
}
