/* estimate.h - estimates the cost of a world from its scenario text, before the world runs.
 *
 * The logarithm of the cost is a sum with one weight for each distinct word of the text. Each world
 * that has run corrects the weights of its words. The arithmetic is integer, so a search repeats.
 *
 * Source: the normalised least-mean-squares filter, with feature hashing. */
#ifndef SIM_SEARCH_GUIDED_ESTIMATE_H
#define SIM_SEARCH_GUIDED_ESTIMATE_H

#include "base/span.h"

#include <stdint.h>

#define ESTIMATE_WEIGHTS 8192u /* words are hashed to so many weights */
#define ESTIMATE_WORDS   512u  /* of one text; further distinct words are ignored */
#define ESTIMATE_SAMPLES 1024u
#define ESTIMATE_TWICE   65536 /* added to a logarithm, this doubles the number */

struct estimate_sample {
    int64_t log_cost;
    uint32_t word_count;
    uint16_t words[ESTIMATE_WORDS]; /* indexes of weights */
};

/* All zero at the start. */
struct estimate {
    int64_t base; /* the logarithm of the first cost */
    uint64_t learned;
    int32_t weights[ESTIMATE_WEIGHTS];
    struct estimate_sample samples[ESTIMATE_SAMPLES]; /* the latest worlds */
};

/* The binary logarithm of a number above 0, times ESTIMATE_TWICE; linear between powers of two. */
int64_t estimate_log(uint64_t number);
/* The expected estimate_log of the cost, minus that of the first cost that was learned. */
int64_t estimate_of(const struct estimate *estimate, struct span text);
void estimate_learn(struct estimate *estimate, struct span text, uint64_t cost);

#endif
