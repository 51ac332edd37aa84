/* mutate.h - derives new worlds from old ones by editing the random values of their generator. */
#ifndef SIM_SEARCH_GUIDED_MUTATE_H
#define SIM_SEARCH_GUIDED_MUTATE_H

#include "base/rand.h"
#include "sim/search/guided/genome.h"

/* X(name, text, relative probability) */
#define MUTATION_MAP(X)                                                              \
    X(VALUE, "value", 5)   /* one choice gets another value */                       \
    X(STREAM, "stream", 4) /* one part of the world is generated again */            \
    X(REDRAW, "redraw", 4) /* all but its rare features and a few other parts are */ \
    X(SPLICE, "splice", 3) /* some parts come from another world */                  \
    X(RARITY, "rarity", 3) /* a rare feature is added, or gets another variant */    \
    X(ALIGN, "align", 2)   /* one time moves close to another */                     \
    X(TIMING, "timing", 1) /* the same scenario runs with another seed */

enum mutation {
#define X(name, text, weight) MUTATION_##name,
    MUTATION_MAP(X)
#undef X
    MUTATION_COUNT
};
const char *mutation_name(enum mutation mutation);

/* The world that is being edited, with its choices and its hash (genome_write). */
struct mutator {
    const struct world_options *ask;
    struct rand *rand;
    struct bytes *text; /* a buffer */
    struct genome genome;
    uint64_t hash;
    struct draws_log log;
};

void mutate_begin(struct mutator *mutator, const struct genome *genome);
/* Apply one mutation, and try again a few times if it has no effect on the world. Returns false if
 * the world is still the same. `other` is the second parent of a splice. */
bool mutate_apply(struct mutator *mutator, enum mutation mutation, const struct genome *other);
enum mutation mutate_choose(struct rand *rand);

#endif
