/* random_part.h - the engine of both generators: a world is made of named parts.
 *
 * Each generator has one table of parts (random_table.h, sim/zk/fuzz/zk_fuzz_table.h). The random
 * streams of a part are derived from its name, and code can reach a stream only through a row. So a
 * change in one part does not affect the others, and the choices of two parts are independent.
 *
 * A row with `write` is a section of an ordinary world. The sections appear in the order of the
 * table, each if the world meets the conditions in its row. The other rows make choices for the
 * whole world or inside a section, and their code enters the stream itself. */
#ifndef SIM_GENERATE_RANDOM_RANDOM_PART_H
#define SIM_GENERATE_RANDOM_RANDOM_PART_H

#include "sim/generate/random/draws.h"
#include "sim/generate/random/kind_set.h"

#define RANDOM_PARTS_MAX 128u
#define RANDOM_ITEM_BITS 8u
#define RANDOM_ITEMS_MAX ((1u << RANDOM_ITEM_BITS) - 1)

struct random_part {
    const char *name; /* unique; the worlds of seeds depend on it */

    /* Each variant has a stream of its own, and so has each of its items. */
    uint32_t variants; /* one for each client, round or kind; 0: only variant 0 */
    uint32_t items;    /* the most faults of a variant, each of which can be omitted alone */
    bool fixed;        /* it uses only random_part_fixed */

    kind_set needs;     /* the world has all these kinds of faults, */
    kind_set needs_any; /* and one of these, unless there are none, */
    kind_set excludes;  /* and none of these */
    bool despite_omit;  /* omitted kinds count too, so that its other choices stay the same */
    uint32_t when;      /* the world has all these properties of its generator, */
    uint32_t unless;    /* and none of these */
    /* Gets random_part_world.context. A part with one variant is already in its stream. */
    void (*write)(void *context);
};

/* What the engine knows of a world. */
struct random_part_world {
    void *context;
    struct draws *draws;
    const struct bytes *out;
    kind_set kinds, drawn; /* after and before some were omitted */
    uint32_t properties;
};

/* For testing that the parts are independent. */
enum random_part_streams {
    STREAMS_BY_NAME,
    STREAMS_BY_ROW, /* the parts are certain to differ */
    STREAMS_SHARED  /* all have the same, which a test must notice */
};
struct random_part_audit {
    enum random_part_streams streams;
    uint64_t written; /* gets a bit for each section that has written a line */
};

/* Continue at the start of a stream of draws->parts[part]. Items count from 1. */
void random_part_enter(struct draws *draws, uint32_t part);
void random_part_enter_variant(struct draws *draws, uint32_t part, uint64_t variant);
void random_part_enter_item(struct draws *draws, uint32_t part, uint64_t variant, uint64_t item);
/* The value `nth` of a part, as 64 random bits. The current stream continues undisturbed. */
uint64_t random_part_fixed(const struct draws *draws, uint32_t part, uint64_t nth);

/* Write a section, if the world meets its conditions. Other parts write nothing. */
void random_part_write(const struct random_part_world *world, uint32_t part);

/* Assert that no two parts have the same name, or names with the same hash. */
void random_part_ensure_unique(const struct random_part *parts, uint32_t count);

#endif
