/* closing.h - the three lines that end every search: its result, what it has tested, and the next
 * command (docs/understand/verdicts.md). */
#ifndef SIM_REPORT_CLOSING_H
#define SIM_REPORT_CLOSING_H

#include "sim/search/verdict.h"

struct closing {
    const struct verdict *verdict;
    const struct evidence *evidence;
    uint64_t worlds;
    uint64_t failed, known, lost; /* those with a new finding, a known one, an expected loss */
    uint32_t pairs, pairs_tried;  /* of an event and a fault */
    uint32_t sheltered;           /* the servers that were spared faults of the profile */
    bool calibration_failed;      /* one of `failed`, but none of `worlds` */
    bool interrupted;
    const char *next;
};
void closing_print(const struct closing *closing);

#endif
