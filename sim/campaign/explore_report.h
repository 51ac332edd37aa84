/* explore_report.h - the report of `sim explore`. */
#ifndef SIM_CAMPAIGN_EXPLORE_REPORT_H
#define SIM_CAMPAIGN_EXPLORE_REPORT_H

#include "sim/campaign/explore_jobs.h"

/* Save the findings, print the result, and return the exit code. */
int explore_report(const struct explore_search *search);

#endif
