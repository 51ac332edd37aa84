/* explore.h - the report of `sim explore`. */
#ifndef SIM_REPORT_EXPLORE_H
#define SIM_REPORT_EXPLORE_H

#include "sim/search/campaign/explore_jobs.h"

/* Save the findings, print the result, and return the exit code. */
int explore_report(const struct explore_search *search);

#endif
