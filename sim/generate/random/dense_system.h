/* dense_system.h - dense worlds for a guest that has a generator of its own.
 *
 * That generator describes its system, and the generator of all guests writes the episodes and the
 * calibration runs. The two match their profiles by name. */
#ifndef SIM_GENERATE_RANDOM_DENSE_SYSTEM_H
#define SIM_GENERATE_RANDOM_DENSE_SYSTEM_H

#include "sim/generate/random/random.h"
#include "sim/generate/random/world_text.h"
#include "sim/guest.h"

/* The guest must have the role `leader`, the condition `leader ready` and the state `leading`. */
struct dense_system {
    kind_set kinds;           /* of its own generator, which its programs can take */
    const char *const *lines; /* a template, like guest->worlds */
    /* Add the options and the lines that depend on the programs. */
    void (*write_setup)(const struct world_options *ask, struct world_text *text);
    /* Templates of the actions that clients repeat, ended by NULL. The first # is the period, and
     * the second is the end. May be NULL. */
    const char *const *workload;
    const char *warmup;   /* the condition of that line, or NULL */
    const char *elected;  /* the event of a new leader, as in an `on` line */
    const char *holder;   /* the role of the client that most faults should hit, or NULL */
    bool checks_recovery; /* each world ends with the lines of generator->write_recovery */
};

/* A request for the generator of all guests. Its members point to each other. */
struct dense_request {
    struct world_options ask;
    struct guest guest; /* with the template of the system */
    struct dense_system system;
    const struct world_options *original;
};

/* False if the guest describes no system for these programs and this profile. */
bool dense_request_make(const struct world_options *ask, struct dense_request *request);

#endif
