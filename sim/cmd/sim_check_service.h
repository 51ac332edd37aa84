/* sim_check_service.h - `sim check` for the history of a service. */
#ifndef SIM_CMD_SIM_CHECK_SERVICE_H
#define SIM_CMD_SIM_CHECK_SERVICE_H

#include "command/command.h"

#define CLI_CHECK_JSON                                          \
    {                                                           \
        "json", 0, NULL, "print each result as one JSON object" \
    }
#define CLI_CHECK_STEPS                                                                           \
    {                                                                                             \
        "steps", 0, "N", "for a service: give up after N steps of the search (default: 20000000)" \
    }
#define CLI_CHECK_EXPORT                                                                  \
    {                                                                                     \
        "export", 0, "OUT",                                                               \
            "for a service: also write the history to OUT, for Jepsen if it ends in .edn" \
    }
#define CLI_CHECK_PLOT                                                                 \
    {                                                                                  \
        "plot", 0, "OUT",                                                              \
            "for a service: draw a violation to OUT.svg or OUT.png (requires gnuplot)" \
    }
#define CLI_CHECK_INITIAL                                                                \
    {                                                                                    \
        "initial", 0, "VALUE",                                                           \
            "for a history from Jepsen: the first value of each register (default: nil)" \
    }
struct cli_check {
    bool json, strict;
    uint64_t steps;                      /* 0: the default */
    const char *export, *plot, *initial; /* may be NULL */
};
/* Apply one of the options above, by its name. Prints an error on failure. */
bool cli_check_option(struct cli_check *judge, const char *name, const char *value);
/* Check that the options suit these input files. Prints an error if not. */
bool cli_check_ready(const struct cli_check *judge, char **paths, uint32_t count);
bool cli_is_service_history(struct span text);
/* Check the history of a service, print the result, and return the exit code. */
int cli_check_service(const struct cli_check *judge, const char *path, struct span text);
/* If `path` ends in .edn, rewrite the history that a run has recorded there in that format. Prints
 * an error on failure. */
bool cli_history_finish(const char *path);

#endif
