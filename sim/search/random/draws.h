/* draws.h - the random choices of one random world, and lines of its scenario file.
 *
 * Values come from numbered streams, which belong to the parts of a world (random_part.h). */
#ifndef SIM_SEARCH_RANDOM_DRAWS_H
#define SIM_SEARCH_RANDOM_DRAWS_H

#include "base/bytes.h"

/* Replaces one random value or, as a `tail`, the seed of a stream from that value on. */
struct draws_edit {
    uint64_t stream;
    uint64_t value; /* 64 random bits, which the generator scales to its range; or a seed */
    uint32_t nth;
    bool tail;
};

/* One random choice of a generator. */
struct draws_choice {
    uint64_t stream;
    uint64_t bound, value; /* the value is below the bound */
    uint32_t nth;
    uint32_t edit; /* the index of the edit that decided it, or UINT32_MAX */
};
#define DRAWS_LOG_MAX 4096u
struct draws_log {
    uint32_t count; /* choices beyond DRAWS_LOG_MAX are not recorded */
    struct draws_choice choices[DRAWS_LOG_MAX];
};

/* The random values of a world that guided search has derived from another. A generator accepts any
 * values, so an edited world obeys the same rules as the world of a seed. */
struct draws_script {
    uint64_t base;                  /* replaces the seed for values without an edit */
    const struct draws_edit *edits; /* of several that apply to a value, the last one counts */
    uint32_t edit_count;
    struct draws_log *log;           /* every choice is appended to it; may be NULL */
    struct random_part_audit *audit; /* may be NULL */
};

struct random_part;
struct draws {
    const struct random_part *parts; /* the table of the generator */
    uint64_t seed;
    uint64_t kind; /* the kind of world */
    uint64_t stream;
    uint64_t nth;                      /* index of the next value in the stream */
    const struct draws_script *script; /* NULL: all values come from the seed */
};
uint64_t draws_below(struct draws *draws, uint64_t bound);
uint64_t draws_between(struct draws *draws, uint64_t low, uint64_t high); /* both included */
bool draws_one_in(struct draws *draws, uint64_t count);
/* Roughly log-uniform: small magnitudes are as frequent as large ones. */
uint64_t draws_spread(struct draws *draws, uint64_t low, uint64_t high);

void draws_put(struct bytes *out, const char *words);
void draws_put_u64(struct bytes *out, uint64_t number);

#endif
