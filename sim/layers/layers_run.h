/* layers_run.h - the layers of a guest during one run.
 *
 * Each layer has its own `struct guest_run`, with its own state and options. The
 * functions here accept any of them. A process belongs to the layer that has added it, and
 * the joined guest passes calls on by these rules:
 *
 *     build, begin    every layer, from the bottom up
 *     finish          every layer, from the top down
 *     tap, fault      from the top down, as far as the layer that hides the process or its peer
 *     trace           the layer of the process, or else the next one below it that takes traces
 *     look            the layer of the process
 *     add_client      the highest layer that has clients
 *     a word          the layer whose table has it */
#ifndef SIM_LAYERS_LAYERS_RUN_H
#define SIM_LAYERS_LAYERS_RUN_H

#include "base/ensure.h"
#include "sim/layers/layers.h"

struct run;

struct layer_run {
    struct guest_run guest_run; /* first */
    struct layer layer;
    struct layers_run *all;
};

/* It must stay at its address, but may be saved and restored by copying. */
struct layers_run {
    struct run *run;
    struct layer_run at[LAYER_KINDS];
    uint32_t count;
    struct layer_run *by_kind[LAYER_KINDS]; /* NULL if there is no such layer */
    uint8_t owners[GUEST_PROCESS_MAX];      /* the position of the layer of each process */
};

/* Give each layer of like->guest a copy of `like`, with its own zeroed state from like->mem.
 * Returns false when out of memory. */
bool layers_open(struct layers_run *all, struct run *run, const struct guest_run *like);
/* The runner and the lowest layer change `liars` and `telling` in the lowest `guest_run`. This
 * copies them to the others. */
void layers_share(struct layers_run *all);
/* The `guest_run` for the entry with this index in a joined table. */
struct guest_run *layers_guest_run_of(struct layers_run *all, enum layer_table table,
                                      uint32_t index);
/* Tell the layers that take part that the next process is an application of theirs. */
enum err layers_adopt(struct guest_run *run);
/* Set the functions of a joined guest. */
void layers_set_functions(struct guest_layers *layers);

static inline struct layers_run *layers_of(const struct guest_run *run)
{
    return ((const struct layer_run *)(const void *)run)->all;
}

/* The run must have a layer of this kind. */
static inline struct layer_run *layers_get(const struct guest_run *run, enum layer_kind kind)
{
    ENSURE(layers_of(run)->by_kind[kind] != NULL);
    return layers_of(run)->by_kind[kind];
}

#endif
