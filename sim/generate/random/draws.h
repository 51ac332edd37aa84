/* draws.h - the random choices of one random world, and lines of its scenario file.
 *
 * Values come from numbered streams, which belong to the parts of a world (random_part.h). */
#ifndef SIM_GENERATE_RANDOM_DRAWS_H
#define SIM_GENERATE_RANDOM_DRAWS_H

#include "base/bytes.h"

struct random_part;
struct random_part_audit;
struct draws {
    const struct random_part *parts; /* the table of the generator */
    uint64_t seed;
    uint64_t kind; /* the kind of world */
    uint64_t stream;
    uint64_t nth;                    /* index of the next value in the stream */
    struct random_part_audit *audit; /* may be NULL */
};
uint64_t draws_below(struct draws *draws, uint64_t bound);
uint64_t draws_between(struct draws *draws, uint64_t low, uint64_t high); /* both included */
bool draws_one_in(struct draws *draws, uint64_t count);
/* Roughly log-uniform: small magnitudes are as frequent as large ones. */
uint64_t draws_spread(struct draws *draws, uint64_t low, uint64_t high);

void draws_put(struct bytes *out, const char *words);
void draws_put_u64(struct bytes *out, uint64_t number);

#endif
