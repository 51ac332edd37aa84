/* host.h - what the program `terrarium` adds to the simulator. Other programs have none of it. */
#ifndef SIM_LOAD_HOST_H
#define SIM_LOAD_HOST_H

#include "sim/scenario/scenario.h"

#include <stdio.h>

/* Real processes for `sim run --live`: cli/sim/realnet/. */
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
/* The scenarios of one command. */
struct cli_use {
    struct scenario *const *scenarios;
    uint32_t count;              /* at least 1 */
    bool are_worlds;             /* they are a sample of the worlds of a search */
    const struct scenario *base; /* the file of that search, or NULL */
};
#define CLI_PROGRAM_OPTIONS_BYTES 32000u /* see cli_programs.options */
/* Unmodified programs, for --program: cli/sim/programs/. The functions print their errors. */
struct run;
struct cli_programs {
    const struct programs *given;      /* by the four options below */
    bool (*take)(const char *binding); /* NAME=COMMAND */
    bool (*take_file)(const char *path);
    bool (*take_memory)(const char *mib);
    bool (*take_accepted)(const char *feature);
    const char *(*options)(void); /* those that were given, quoted for a shell */
    uint64_t (*hash)(void);       /* of the files that their commands name */
    uint64_t (*cpu_us)(void);     /* of the programs that have ended */
    /* Does some process of the file run given->commands[index]? */
    bool (*runs)(const struct scenario *scenario, uint32_t index);
    /* Can the lines of the file work? Also report what differs from when it was saved. */
    bool (*can_play)(const struct scenario *scenario);
    /* False if programs for servers were given, and no scenario starts any. Other programs that
     * are not used get a note. */
    bool (*are_used)(const struct cli_use *use);
    /* Record, next to a saved finding, its commands, its log and what its replay depends on.
     * Unless it `runs` the scenario, the log and the files that the programs read are missing. */
    void (*save_depends)(const struct scenario *scenario, uint64_t seed, bool runs);
    /* Record what the following runs depend on, print that, and test whether a printed list is
     * still true. */
    void (*watch_inputs)(void);
    void (*print_inputs)(FILE *out);
    bool (*has_inputs)(struct span list);
    /* Are the present commands next to that file? */
    bool (*has_saved_commands)(const char *file);
    /* For `sim run --core`: from `cores_begin` on, a process that crashes is written into the
     * folder, and `cores_write` writes all. `cores_end` returns their number, or -1 after an
     * error. */
    void (*cores_begin)(struct run *run, const char *folder);
    void (*cores_write)(void);
    int (*cores_end)(void);
    /* For `sim run --stacks`. The programs cannot continue afterwards. */
    void (*put_stacks)(struct run *run, struct bytes *out);
    /* For `sim run --against`. `compare` returns an exit code. */
    bool (*take_rival)(const char *servers);
    int (*compare)(const struct scenario *scenario, uint64_t seed, uint64_t tolerance_us,
                   bool json);
};
struct cli_host {
    const struct cli_programs *programs;                /* NULL: there is no --program */
    const struct cli_realnet *realnet;                  /* NULL: there is no --live */
    bool (*pack)(struct span plain, struct bytes *out); /* gzip; NULL if there is no gzip library */
    /* Returns the simulator module to embed in an HTML page, or an empty span if the module lacks
     * `guest`. NULL if the program has no module. */
    struct span (*module_for)(const struct guest *guest);
    /* If the scenario names other files, read them, and append the text that is run in its place,
     * with the same line numbers. Prints an error on failure. May be NULL. */
    bool (*expand)(const struct scenario *scenario, struct bytes *out);
};
extern struct cli_host cli_host;

/* Those of the programs that the options have given so far. */
struct traits cli_traits(void);

#endif
