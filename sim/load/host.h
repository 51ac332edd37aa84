/* host.h - what the program `terrarium` adds to the simulator. Other programs have none of it. */
#ifndef SIM_LOAD_HOST_H
#define SIM_LOAD_HOST_H

#include "sim/scenario/scenario.h"

/* Real processes for `sim run --live`: harness/realnet/. */
struct realnet;
struct cli_realnet {
    /* Enter new namespaces. Prints an error and returns NULL on failure. */
    struct realnet *(*make)(void);
    void (*drop)(struct realnet *realnet);
    const struct sim_outside *(*outside)(const struct realnet *realnet); /* for one world */
    void (*clear)(struct realnet *realnet);                              /* kills the processes */
    /* Can every line of the scenario run live? If `say`, report each line that cannot. */
    bool (*can_play)(const struct scenario *scenario, bool say);
};
struct cli_host {
    const struct cli_realnet *realnet;                  /* NULL: there is no --live */
    bool (*pack)(struct span plain, struct bytes *out); /* gzip; NULL if there is no gzip library */
    /* Returns the simulator module to embed in an HTML page, or an empty span if the module lacks
     * `guest`. NULL if the program has no module. */
    struct span (*module_for)(const struct guest *guest);
};
extern struct cli_host cli_host;

#endif
