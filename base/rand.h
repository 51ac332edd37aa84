/* rand.h - random numbers: keyed values for the simulator, and a small generator for processes.
 *
 * A keyed value depends on its purpose, not on how many values were generated before it. When one
 * fault is removed from a scenario, all other random values therefore stay the same, which
 * shrinking relies on (sim/finding/shrink/README.md). */
#ifndef BASE_RAND_H
#define BASE_RAND_H

#include "base/names.h"

#include <stdbool.h>
#include <stdint.h>

/* 64 uniform bits from four words: the world's seed, the purpose, the process or place concerned,
 * and the number of the occurrence. */
uint64_t rand_keyed(uint64_t seed, uint64_t kind, uint64_t who, uint64_t nth);

struct rand {
    uint64_t state[4]; /* xoshiro256** */
};
void rand_init(struct rand *rand, uint64_t seed);
uint64_t rand_next(struct rand *rand);
/* Uniform in [0, bound), bound > 0: from a given 64-bit random value, or from the generator. */
uint64_t rand_scale(uint64_t draw, uint64_t bound);
uint64_t rand_below(struct rand *rand, uint64_t bound);
/* True with probability ppm / 1,000,000. */
bool rand_ppm(uint64_t draw, uint32_t ppm);

#endif
