/* likelihood.h - runs the copies of a failed run (sim/finding/likely/) in several processes. */
#ifndef SIM_REPORT_LIKELIHOOD_H
#define SIM_REPORT_LIKELIHOOD_H

#include "sim/report/page.h"

/* Estimate when the violation became likely. Appends the result to `members`, as JSON members of
 * the run's recording, and prints a summary. Does nothing if the run has no violation or cannot be
 * copied. */
void cli_likely(const struct cli_page *page, const struct run *run, const struct run_report *report,
                struct bytes *members);

#endif
