/* sim_fuzz_options.h - the command line of `sim fuzz`, and the campaign that it describes. */
#ifndef SIM_CMD_SIM_FUZZ_OPTIONS_H
#define SIM_CMD_SIM_FUZZ_OPTIONS_H

#include "sim/cmd/fuzz/sim_fuzz_report.h"

struct fuzz_settings {
    struct random_ask ask;
    const char *profile, *save, *report, *corpus, *junit;
    uint64_t omit;  /* ask.omit without the kinds that `only` adds */
    uint32_t only;  /* see FUZZ_ROW_SEVERAL */
    uint64_t table; /* so many seeds at the start of the whole range get trials */
    bool byzantine; /* see fuzz_is_byzantine */
    uint64_t first, last, findings, budget_us, jobs;
    uint64_t whole_first, whole_last; /* the range that first..last is a shard of */
    struct fuzz_shard shard;
    bool seeds_given, view, plain, print, probes, json, quiet, merge, strict, guided;
    char **files; /* of --merge */
    uint32_t file_count;
};

/* The options that generate the same worlds: "--profile all". */
void fuzz_options_print(const struct fuzz_settings *settings, char *text, size_t room);

/* sim_fuzz_twins.c: parse the value of --enumerate; then set the profile and the seeds, and print
 * the number of schedules. Both print an error on failure. */
bool fuzz_enumerate_parse(const char *value, struct random_ask *ask);
bool fuzz_enumerate_begin(struct fuzz_settings *settings, bool profile_given);

/* sim_fuzz.c: run the worlds, print the report, and return the exit code. */
int fuzz_campaign(const struct fuzz_settings *settings);

/* sim_fuzz_html.c: check that the page can be written, and create the folder of its examples; then
 * write both. They print an error on failure. */
bool fuzz_html_ready(const char *path);
bool fuzz_html_write(const struct fuzz_settings *settings, const struct fuzz_report *report);

#endif
