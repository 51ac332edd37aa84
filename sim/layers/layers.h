/* layers.h - a guest that consists of several layers.
 *
 * A layer is a `struct guest` with its own words, checks, functions and state. The cluster line
 * selects a list of them, from the bottom up:
 *
 *     cluster zookeeper                          protocol, programs
 *     cluster programs zookeeper=3 service=kv    ensemble, programs, cluster, service
 *     cluster programs service=tests             programs, cluster, templates
 *     a user's guest with a service              protocol, service
 *
 * layers_make joins a list into one guest. The parser and the reports read its tables, which have
 * the entries of each layer in turn. Its functions pass each call on to the layers (layers_run.h).
 * Any other guest is a single layer, and is called directly. */
#ifndef SIM_LAYERS_LAYERS_H
#define SIM_LAYERS_LAYERS_H

#include "sim/guest.h"

struct run_hooks;

/* A list has at most one layer of each kind. */
enum layer_kind {
    LAYER_PROTOCOL,  /* a guest that can also run alone */
    LAYER_ENSEMBLE,  /* the servers on which a cluster of programs depends */
    LAYER_PROGRAMS,  /* the output and the exits of unmodified programs */
    LAYER_CLUSTER,   /* servers that are any program */
    LAYER_SERVICE,   /* the clients, workload and checks of sim/service.h */
    LAYER_TEMPLATES, /* the commands of a test template, instead of a service */
    LAYER_KINDS
};

/* The tables that are joined. The lowest layer keeps its indexes. */
#define LAYER_TABLE_MAP(X) \
    X(VERBS, verb)         \
    X(SETUPS, setup)       \
    X(CONDITIONS, condition) X(CHECKS, check) X(RECORDS, record) X(STATES, state) X(ROLES, role)
enum layer_table {
#define X(name, one) LAYER_##name,
    LAYER_TABLE_MAP(X)
#undef X
    LAYER_TABLES
};

struct layer {
    enum layer_kind kind;
    const struct guest *guest;
    const void *setting; /* for the layer's own use */
    /* Lower layers see neither the events nor the faults of the processes that this one adds,
     * except for trace events. Its words must differ from theirs; otherwise the lower word is
     * kept. */
    bool hides;
    bool unrecorded; /* its clients have no part in the history of the run */
    /* The functions may be NULL. This one is called before any layer's `build`. */
    void (*prepare)(struct guest_run *run);
    /* The process that a higher layer adds next uses this layer: see layers_adopt. */
    enum err (*adopt)(struct guest_run *run);
    /* Is the message one of this layer? Otherwise `words` and `about` pass to a lower one. */
    bool (*carries)(const struct sim_event *event);
    const struct run_hooks *hooks; /* see sim/runner/runner_hooks.h */
};

struct guest_layers {
    struct guest guest; /* the joined one */
    struct layer at[LAYER_KINDS];
    uint32_t count;
    uint32_t first[LAYER_KINDS][LAYER_TABLES]; /* by position: its first entry in each table */
};

/* Join the layers. The one with `server_name` supplies the members that are neither tables nor
 * dispatched, such as the name and the options. The caller may still change those.
 *
 * Errors: NULL if two words clash or memory ran out; the reason is appended to `why`.
 * Owns:   the result lasts until the program exits, and so must the layers' guests. */
struct guest *layers_make(const struct layer *layers, uint32_t count, struct text *why);
/* Copy the layers of any guest, and return their number. */
uint32_t layers_list(const struct guest *guest, struct layer layers[LAYER_KINDS]);
/* The guest that a cluster line selects; `cluster` is NULL without one. NULL when out of memory. */
const struct guest *layers_select(const struct guest *guest, const struct scn_line *cluster);

bool layers_have(const struct guest *guest, enum layer_kind kind);
/* The guest of the layer LAYER_PROTOCOL; NULL if there is none. */
const struct guest *layers_protocol(const struct guest *guest);
/* The index in a joined table at which the entries of this layer begin. It must exist. */
uint32_t layers_first(const struct guest *guest, enum layer_kind kind, enum layer_table table);

#endif
