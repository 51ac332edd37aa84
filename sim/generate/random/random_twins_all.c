/* random_twins_all.c - numbers all schedules of twins, up to symmetry.
 *
 * A schedule chooses the servers that have twins, and for each round a partition into at most two
 * sides. A process thus has a column of bits: its side in each round. Two symmetries are removed:
 *
 * - The sides of a round can be swapped, so the first honest server is always on side 0.
 * - The two copies of a server can be swapped in all rounds at once, so their columns are an
 *   unordered pair.
 *
 * Servers are never swapped, because a protocol may choose its leaders by their numbers. With
 * c = 2^rounds columns, there are (servers choose twins) * c^(honest - 1) * (c(c+1)/2)^twins
 * schedules, and the number of a schedule has these digits. */
#include "base/ensure.h"
#include "sim/generate/random/random_twins.h"
#include "sim/scenario/twins.h"

static uint64_t choose(uint32_t all, uint32_t some)
{
    uint64_t count = some <= all ? 1 : 0;

    for (uint32_t i = 0; i < some && i < all; i++) {
        count = count * (all - i) / (i + 1);
    }
    return count;
}

uint64_t twins_count(const struct twins_space *space)
{
    uint64_t columns = 1ull << space->rounds;
    uint64_t count = choose(space->servers, space->twins);

    ENSURE(space->twins < space->servers && space->servers <= TWINS_SERVERS_MAX);
    ENSURE(space->rounds <= TWINS_ROUNDS_MAX);
    for (uint32_t i = 1; i < space->servers; i++) {
        uint64_t factor = i <= space->twins ? columns * (columns + 1) / 2 : columns;

        if (count > TWINS_COUNT_MAX / factor) {
            return 0;
        }
        count *= factor;
    }
    return count;
}

static uint64_t take_digit(uint64_t *number, uint64_t base)
{
    uint64_t digit;

    ENSURE(base > 0);
    digit = *number % base;
    *number /= base;
    return digit;
}

static uint64_t nth_subset(const struct twins_space *space, uint64_t nth)
{
    uint32_t left = space->twins;
    uint64_t set = 0;

    for (uint32_t i = 0; left > 0; i++) {
        uint64_t with = choose(space->servers - i - 1, left - 1);

        if (nth < with) {
            set |= 1ull << i;
            left--;
        } else {
            nth -= with;
        }
    }
    return set;
}

void twins_schedule(const struct twins_space *space, uint64_t nth, struct twins_schedule *schedule)
{
    uint64_t columns = 1ull << space->rounds;
    bool anchored = false;

    ENSURE(nth < twins_count(space));
    *schedule = (struct twins_schedule){0};
    schedule->twins = nth_subset(space, take_digit(&nth, choose(space->servers, space->twins)));
    for (uint32_t i = 0; i < space->servers; i++) {
        uint64_t first = 0;
        uint64_t second = 0;

        if ((schedule->twins >> i & 1) != 0) {
            first = take_digit(&nth, columns * (columns + 1) / 2);
            while (first > second) { /* the pairs (0,0), (0,1), (1,1), (0,2), ... */
                first -= ++second;
            }
        } else if (anchored) {
            first = take_digit(&nth, columns);
        } else {
            anchored = true;
        }
        for (uint32_t round = 0; round < space->rounds; round++) {
            schedule->sides[round].first |= (first >> round & 1) << i;
            schedule->sides[round].second |= (second >> round & 1) << i;
        }
    }
}

/* ---- worlds ---- */

struct twins_space random_space_of(const struct world *world)
{
    uint32_t usual = world->tolerated > 0 ? world->tolerated : 1;

    return (struct twins_space){.servers = world->servers,
                                .twins = world->ask->faulty > 0 ? world->ask->faulty : usual,
                                .rounds = world->ask->rounds};
}

void random_write_schedule(struct world *world)
{
    const struct twins_space space = random_space_of(world);
    struct twins_schedule schedule;

    twins_schedule(&space, world->ask->seed - 1, &schedule);
    schedule.twins = random_has(world, BIT(TWIN)) ? schedule.twins : 0;
    random_put_twins(world, schedule.twins);
    random_put_shuffle(world, schedule.twins);
    for (uint32_t i = 0; i < space.rounds && random_has(world, BIT(ROUND_CUT)); i++) {
        struct twins_side side = {schedule.sides[i].first,
                                  schedule.sides[i].second & schedule.twins};
        struct twins_side rest = {((1ull << space.servers) - 1) & ~side.first,
                                  schedule.twins & ~side.second};
        struct twins_when when = {.numbered = scn_has_rounds(world->guest),
                                  .low = (uint64_t)world->ask->first_round + i,
                                  .high = (uint64_t)world->ask->first_round + i,
                                  .until_ms = world->faults_end_ms};

        if (!when.numbered) {
            when.from_ms = world->faults_end_ms * i / space.rounds;
            when.until_ms = world->faults_end_ms * (i + 1) / space.rounds;
        }
        random_put_split(world, &when, rest, side);
    }
}
