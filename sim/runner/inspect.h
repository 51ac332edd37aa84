/* inspect.h - lets code outside the simulation look at a world while it is still open. */
#ifndef SIM_RUNNER_INSPECT_H
#define SIM_RUNNER_INSPECT_H

#include "sim/runner/runner.h"

/* For run_options.keeper. */
struct run_keeper {
    void *context;
    uint64_t look_us; /* call `look` at this time; UINT64_MAX: at the first violation */
    void (*look)(void *context, struct run *run); /* may be NULL */
    void (*begin)(void *context, struct run *run);
    void (*end)(void *context, struct run *run);
};

/* If not NULL, this judges every run that would otherwise pass. It returns RUN_GOOD, or else
 * RUN_VIOLATED or RUN_INVALID with the reason in `why`. */
extern enum run_result (*run_checker)(struct run *run, struct text *why);

/* The history of the clients' operations, as for `sim check`. It may be empty. */
struct span run_history(const struct run *run);
/* Append the data of the servers as JSON. False if the protocol cannot, or if no server is
 * running. */
bool run_put_dump(struct run *run, struct bytes *out);

#endif
