/* runner_plain.h - describes a fault to a reader who does not know the scenario language. */
#ifndef SIM_RUNNER_REVIEW_RUNNER_PLAIN_H
#define SIM_RUNNER_REVIEW_RUNNER_PLAIN_H

#include "sim/runner/faults/runner_log.h"

/* "power loss of n1 for 50ms, just after n1 writes to wal". `end` follows the duration. It appends
 * nothing for a verb of the guest, or for a fault of the `fuzz` line. */
void run_put_plain_fault(const struct run *run, const struct run_fault *fault, const char *end,
                         struct text *text);

#endif
