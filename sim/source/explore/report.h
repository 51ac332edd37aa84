/* report.h - the report of `sim explore`. */
#ifndef SIM_SOURCE_EXPLORE_REPORT_H
#define SIM_SOURCE_EXPLORE_REPORT_H

#include "sim/source/explore/jobs.h"

/* Save the findings, print the result, and return the exit code. */
int explore_report(const struct explore_search *search);

#endif
