/* stop.h - Ctrl-C handling: long-running work stops early and reports its partial results.
 *
 * The first SIGINT or SIGTERM requests a stop. The command checks stop_asked between steps, prints
 * a summary and ends with stop_exit. A second signal ends the program immediately. */
#ifndef SIM_SEARCH_STOP_H
#define SIM_SEARCH_STOP_H

#include "sim/runner/runner.h"

/* Also calls crashes_catch. */
void stop_catch(void);
bool stop_asked(void);
/* As run_play, but a signal interrupts it. */
void stop_play(struct run *run, const struct run_options *options, struct run_report *report);
/* Call after the summary. If a signal requested the stop, the program now dies by that signal, so
 * that a shell sees 130 or 143 and also ends its loops. Otherwise returns `result`. */
int stop_exit(int result);

/* Call in a worker process right after fork. The terminal sends it Ctrl-C too, but its parent
 * decides how it stops. It never outlives its parent. */
void stop_child(void);

#endif
