/* sim_run.h - what the files of `sim run` share. */
#ifndef SIM_CMD_SIM_RUN_H
#define SIM_CMD_SIM_RUN_H

#include "sim/load/folders.h"
#include "sim/report/page.h"
#include "sim/report/run.h"
#include "sim/runner/inspect.h"

/* --keep and --core: sim_run_keep.c. The functions print their errors. */
struct sim_keep {
    const char *folder; /* NULL: nothing is kept */
    bool cores, failed;
    uint64_t core_us; /* UINT64_MAX: at the failure */
    struct run_keeper keeper;
};
bool sim_keep_parse_core(const char *value, struct sim_keep *keep);
bool sim_keep_ready(const struct sim_keep *keep);
/* For run_options.keeper. */
const struct run_keeper *sim_keep_follow(struct sim_keep *keep);

/* The options of the command, and its state while it runs. */
struct sim_run {
    const char *sabotage; /* see struct run_options */
    struct cli_files files;
    uint64_t seed, first, last, jobs;
    bool seeds_given;
    uint32_t not_run; /* files of folders whose protocol is missing */
    enum sim_trace trace;
    const char *plot;
    uint64_t window_us[2]; /* of the plot; {0, 0}: all */
    struct cli_page view;  /* view.path is NULL if no view was requested */
    struct sim_keep keep;
    const char *history, *junit;
    const char *shortened; /* see struct verdict_facts */
    FILE *history_file;
    const char *against;
    uint64_t tolerance_us; /* 0: the default */
    bool json, quiet, strict, live, check;
    bool canary; /* one is running; as after any failed run, its warnings are not errors */
    struct realnet *realnet; /* real processes; NULL: a simulated world */
    struct cli_json_sum sum;
    struct mem_heap heap;
};

/* Load and run settings->files, and return the exit code. */
int sim_run_files(struct sim_run *settings);

#endif
