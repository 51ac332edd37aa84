/* random_twins.h - internal declarations for the random and the enumerated schedules of twins. */
#ifndef SIM_GENERATE_RANDOM_RANDOM_TWINS_H
#define SIM_GENERATE_RANDOM_RANDOM_TWINS_H

#include "sim/generate/random/random_world.h"
#include "sim/generate/random/twins_space.h"

/* The messages that a line applies to. */
struct twins_when {
    bool numbered; /* only those of the rounds from `low` to `high` */
    uint64_t low, high;
    uint64_t every; /* they recur after so many rounds; 0: they do not */
    uint64_t from_ms, until_ms;
};

/* ---- random_twins.c ---- */
void random_write_twins(void *context);
/* Give each copy the requests of clients in another order, so that they propose different values.
 * This treats both copies alike. */
void random_put_shuffle(struct world *world, uint64_t twins);
/* Print the `twin` lines of the world, and lines that give the copies different requests. Returns
 * the servers with twins that lines may name, even if that kind is omitted. */
uint64_t random_put_copies(struct world *world);
/* Print a name, or a list in braces. */
void random_put_side(struct world *world, struct twins_side side);
/* Print a `twin` line for each server in the set. */
void random_put_twins(struct world *world, uint64_t twins);
/* Print a line with a partition, unless a side is empty. */
void random_put_split(struct world *world, const struct twins_when *when, struct twins_side one,
                      struct twins_side other);

/* ---- random_twins_all.c ---- */
struct twins_space random_space_of(const struct world *world);
/* Write the schedule with the number world->ask->seed. */
void random_write_schedule(struct world *world);

#endif
