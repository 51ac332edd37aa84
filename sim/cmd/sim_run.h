/* sim_run.h - what the files of `sim run` share. */
#ifndef SIM_CMD_SIM_RUN_H
#define SIM_CMD_SIM_RUN_H

#include "sim/load/folders.h"
#include "sim/report/page.h"
#include "sim/report/run.h"
#include "sim/runner/inspect.h"
#include "sim/search/limits.h"

/* --keep, --core and --stacks: sim_run_keep.c. The functions print their errors. */
struct sim_keep {
    const char *folder; /* NULL: nothing is kept */
    bool cores, stacks, failed;
    uint64_t core_us; /* UINT64_MAX: at the failure */
    struct run_keeper keeper;
    struct mem_heap heap;
    struct bytes stack_lines;
};
bool sim_keep_parse_core(const char *value, struct sim_keep *keep);
bool sim_keep_ready(const struct sim_keep *keep);
/* For run_options.keeper. */
const struct run_keeper *sim_keep_follow(struct sim_keep *keep);
/* Call this after that run. */
void sim_keep_print_stacks(struct sim_keep *keep, FILE *out);

/* --nearby */
struct sim_saved {
    enum {
        SIM_NEARBY_PLANNED,
        SIM_NEARBY_ONE,
        SIM_NEARBY_RANGE
    } nearby;
    uint64_t first, last; /* world 0 is the file itself */
};
/* What the runs of a saved finding itself have shown. */
struct sim_replay {
    bool hushed; /* if they pass, the answer about the fix is the only line that is printed */
    bool failed, again;
    uint64_t failed_seed;
};

/* The last line of a file whose runs have passed, until its exit code is known: sim_run_closing.c.
 * Both are NULL if no line is held back. */
struct sim_closing {
    char *passed, *refused;
};
typedef void sim_closing_writer(FILE *out, const void *context, bool refused);
void sim_closing_hold(struct sim_closing *closing, sim_closing_writer *write, const void *context);
void sim_closing_print(struct sim_closing *closing, bool refused);
void sim_closing_drop(struct sim_closing *closing);

/* The options of the command, and its state while it runs. */
struct sim_run {
    const char *sabotage; /* see struct run_options */
    struct cli_files files;
    struct search_limits limits;
    uint64_t seed, first, last;
    bool seeds_given;
    uint32_t not_run; /* files of folders whose protocol is missing */
    enum sim_trace trace;
    const char *plot;
    uint64_t window_us[2]; /* of the plot; {0, 0}: all */
    struct cli_page view;  /* view.path is NULL if no view was requested */
    struct sim_keep keep;
    struct sim_saved saved;
    struct sim_replay *replay; /* NULL unless more worlds follow the file that is running */
    const char *history;
    FILE *history_file;
    const char *against;
    uint64_t tolerance_us; /* 0: the default */
    bool quiet, live, check;
    bool canary; /* one is running; as after any failed run, its warnings are not errors */
    struct realnet *realnet; /* real processes; NULL: a simulated world */
    struct sim_closing closing;
    struct cli_json_sum sum;
    struct mem_heap heap;
};

/* Load and run settings->files, and return the exit code. */
int sim_run_files(struct sim_run *settings);
/* Does an option write the details of one run? It never changes which worlds run. */
bool sim_run_has_outputs(const struct sim_run *settings);

/* sim_run_saved.c. The functions print their errors. */
bool sim_saved_parse_nearby(const char *value, struct sim_saved *saved);
bool sim_saved_check(const struct sim_run *settings, struct scenario *const *scenarios);
/* Do more worlds follow if this file passes? */
bool sim_saved_is_confirmed(const struct sim_run *settings, const struct scenario *scenario);
/* Run those, print whether the bug is fixed, and return the exit code of the file. `replayed` is
 * that of its own runs. */
int sim_saved_confirm(struct sim_run *settings, const struct scenario *scenario,
                      const struct sim_replay *replay, int replayed);

#endif
