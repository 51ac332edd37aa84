/* twins_space.h - all schedules of twins and partitions for a cluster, up to symmetry. */
#ifndef SIM_GENERATE_RANDOM_TWINS_SPACE_H
#define SIM_GENERATE_RANDOM_TWINS_SPACE_H

#include "sim/generate/random/random.h"

/* Partitions name only so many servers, since a set in a scenario has at most 32 members. */
#define TWINS_SERVERS_MAX 16u
#define TWINS_ROUNDS_MAX  12u
#define TWINS_COUNT_MAX   1000000000000000000ull

/* A set of processes. Bit i of `first` is process i, and bit i of `second` is its twin. */
struct twins_side {
    uint64_t first, second;
};
struct twins_space {
    uint32_t servers;
    uint32_t twins; /* fewer than `servers` */
    uint32_t rounds;
};
struct twins_schedule {
    uint64_t twins;                            /* a bit for each server that has one */
    struct twins_side sides[TWINS_ROUNDS_MAX]; /* the other side has all other processes */
};

/* The number of schedules; 0 if it is above TWINS_COUNT_MAX. */
uint64_t twins_count(const struct twins_space *space);
/* The schedule with the number `nth`, from 0. */
void twins_schedule(const struct twins_space *space, uint64_t nth, struct twins_schedule *schedule);

/* The space that `ask` enumerates, which may be beyond the limits above. It has no servers if the
 * guest's template is invalid. `text` is a buffer. */
struct twins_space random_space(const struct world_options *ask, struct bytes *text);

#endif
