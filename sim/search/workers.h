/* workers.h - the pool of worker processes that every search uses.
 *
 * Tasks are numbered from 0, and each has a slot in shared memory. They run in any order, but the
 * parent takes their results in the order of their numbers, so a search depends on neither the
 * number of workers nor their speed. A task that ends its worker has that death as its result, and
 * the worker is replaced. */
#ifndef SIM_SEARCH_WORKERS_H
#define SIM_SEARCH_WORKERS_H

#include <stddef.h>
#include <stdint.h>

#define WORKERS_MAX 256u

/* The number of workers for --jobs. Without that option, `jobs` is 0, and each core that this
 * process may use gets one. */
uint32_t workers_count(uint32_t jobs);

struct workers_plan {
    uint64_t count;    /* of tasks */
    uint32_t jobs;     /* worker processes; 0: run the tasks in this process */
    uint32_t window;   /* tasks that may be prepared but not yet taken; 0: enough for any load */
    size_t slot_bytes; /* a slot is not cleared between tasks */
    uint32_t cpu_s;    /* a task that needs more CPU time ends its worker; 0: no limit */
    uint32_t grace_ms; /* after Ctrl-C, the time that running tasks have to finish */
    void *context;
    /* In the parent, in order; may be NULL. */
    void (*prepare)(void *context, uint64_t task, void *slot);
    /* In a worker. Returns false if the task was interrupted, or memory ran out. */
    bool (*work)(void *context, uint64_t task, void *slot);
    /* In the parent, in order. `death` is NULL, or says how the task ended its worker; the slot
     * then has what `work` had written so far. Returns false to end the search. */
    bool (*take)(void *context, uint64_t task, void *slot, const char *death);
    /* In the parent, several times a second while it waits; may be NULL. False ends the search. */
    bool (*wait)(void *context);
};

enum workers_end {
    WORKERS_COMPLETE,    /* all results were taken */
    WORKERS_STOPPED,     /* by `take` or `wait` */
    WORKERS_INTERRUPTED, /* see stop.h */
    WORKERS_BROKEN,      /* `why` is set */
};

enum workers_end workers_run(const struct workers_plan *plan, const char **why);

#endif
