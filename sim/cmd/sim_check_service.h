/* sim_check_service.h - `sim check` for the history of a service. */
#ifndef SIM_CMD_SIM_CHECK_SERVICE_H
#define SIM_CMD_SIM_CHECK_SERVICE_H

#include "command/command.h"
#include "sim/history/isolation.h"

#define CLI_CHECK_JSON {"json", 0, NULL, "print each result as one JSON object"}
#define CLI_CHECK_STEPS \
    {"steps", 0, "N", "for a service: give up after N steps of the search (default: 20000000)"}
#define CLI_CHECK_EXPORT \
    {"export", 0, "OUT", \
     "for a service: also write the history to OUT, for Jepsen if it ends in .edn"}
#define CLI_CHECK_PLOT \
    {"plot", 0, "OUT", "for a service: draw a violation to OUT.svg or OUT.png (requires gnuplot)"}
#define CLI_CHECK_INITIAL   \
    {"initial", 0, "VALUE", \
     "for a history from Jepsen: the first value of each register (default: nil)"}
#define CLI_CHECK_ISOLATION                                                        \
    {"isolation", 0, "LEVEL",                                                      \
     "for transactions: read-uncommitted, read-committed, snapshot-isolation or\n" \
     "serializable; the prefix strong-session- adds session order, strong- real time"}
#define CLI_CHECK_NO_PLOT "note: not written, because there is no violation to draw"
#define CLI_CHECK_NO_TXN \
    "--isolation applies only to a history of transactions from Jepsen or service=txn"
struct cli_check {
    bool json, strict, has_level;
    struct isolation_level level;
    uint64_t steps;                      /* 0: the default */
    const char *export, *plot, *initial; /* may be NULL */
};
/* Apply one of the options above, by its name. Prints an error on failure. */
bool cli_check_option(struct cli_check *judge, const char *name, const char *value);
/* Check that the options suit these input files. Prints an error if not. */
bool cli_check_ready(const struct cli_check *judge, uint32_t count);
bool cli_is_service_history(struct span text);
/* Check the history of a service, print the result, and return the exit code. */
int cli_check_service(const struct cli_check *judge, const char *path, struct span text);
/* Its part for transactions, whose text is in UTF-8: sim_check_txn.c. */
int cli_check_txn(const struct cli_check *judge, const char *path, struct span text,
                  struct mem *mem);
/* Print an error of history_read or isolation_read. */
void cli_history_error(const char *path, enum err err, const struct history_problem *problem);
/* If `path` ends in .edn, rewrite the history that a run has recorded there in that format. Prints
 * an error on failure. */
bool cli_history_finish(const char *path);

#endif
