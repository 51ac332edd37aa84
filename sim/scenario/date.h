/* date.h - the option `date=` of the `cluster` line. */
#ifndef SIM_SCENARIO_DATE_H
#define SIM_SCENARIO_DATE_H

#include "base/span.h"

#define DATE_DEFAULT  "2023-11-14" /* the day of SIM_WALL_START_MS */
#define DATE_EXPECTED "expected a date from 1971 to 2199 in the form 2027-03-31, found "

/* The midnight in UTC at which this day begins, in milliseconds since 1970; 0 if it is no date. */
int64_t date_read(struct span word);

#endif
