/* search.h - decides which world to run next, from what the earlier worlds have reached.
 *
 * A *feature* is an edge that was taken at least so many times, an abstract state, or a probe. For
 * each feature, the search keeps the cheapest world that reached it and a random one. It mutates
 * worlds in proportion to the rarity of their features, divided by their cost. It skips most of the
 * new worlds that it expects to be expensive. Nothing here reads a clock: the same calls give the
 * same worlds. See sim/search/guided/README.md.
 *
 * Source: AFL's favoured inputs and hit counts; the power schedule of AFLFast. */
#ifndef SIM_SEARCH_GUIDED_SEARCH_H
#define SIM_SEARCH_GUIDED_SEARCH_H

#include "sim/search/guided/mutate.h"

/* What a world has reached at one place: an edge, an abstract state or a probe. */
#define SEARCH_LEVELS 4u
static inline uint32_t search_mark(uint32_t place, uint32_t times)
{
    return place * SEARCH_LEVELS + (times >= 256 ? 3 : (times >= 32 ? 2 : (times >= 4 ? 1 : 0)));
}

/* The places are numbered in this order. */
struct search_places {
    uint32_t edges, states, probes;
};

struct search_result {
    const struct genome *genome;
    uint64_t hash;    /* of genome_write */
    uint64_t cost;    /* above 0 */
    struct span text; /* of the scenario */
    const uint32_t *marks;
    uint32_t mark_count;
};

struct search;
/* `ask` must outlive the search. Returns NULL when out of memory. */
struct search *search_make(const struct world_options *ask, struct search_places places);
void search_drop(struct search *search); /* NULL is allowed */

/* Begin to derive worlds. `seed` decides all new worlds, and is the seed of the first
 * candidate. If the search already has worlds, they change the seed, so that a resumed search
 * does not repeat itself. */
void search_seed(struct search *search, uint64_t seed);
/* The next world. Returns its origin: "random", or the name of its last mutation. */
const char *search_next(struct search *search, struct genome *genome);
/* Learn from a world that passed. `fresh` gets the number of its features that are new. Returns
 * false when out of memory. */
bool search_take(struct search *search, const struct search_result *result, uint32_t *fresh);

/* The places that were reached. */
struct search_places search_reached(const struct search *search);
/* Call `each` (without marks) for few and cheap worlds that together have all features. Returns
 * their number, or UINT32_MAX when out of memory. */
uint32_t search_minimal(const struct search *search,
                        void (*each)(void *context, const struct search_result *world),
                        void *context);

#endif
