/* plot_file.h - `--plot`: draws a run or a violated history with gnuplot. */
#ifndef SIM_REPORT_PLOT_FILE_H
#define SIM_REPORT_PLOT_FILE_H

#include "sim/runner/runner.h"

/* Parse "130ms..160ms". Prints an error on failure. */
bool cli_window(const char *text, uint64_t window_us[2]);
/* Run gnuplot; prints an error on failure. `path` must have passed cli_plot_name. The window
 * selects a part of the run; {0, 0} selects all of it. */
bool cli_plot(const char *path, const uint64_t window_us[2], const struct run *run,
              const struct run_report *report);
struct history_ops;
struct history_result;
/* The same for the conflicting operations of a violated history. */
bool cli_plot_history(const char *path, const struct history_ops *history,
                      const struct history_result *result);
struct isolation_history;
struct isolation_result;
bool cli_plot_txn(const char *path, const struct isolation_history *history,
                  const struct isolation_result *result);

#endif
