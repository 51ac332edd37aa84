/* checks_off.h - lets a built-in guest report how much its checks have judged. */
#ifndef SIM_CHECKS_OFF_H
#define SIM_CHECKS_OFF_H

#include "sim/guest.h"

/* `check` is an index into the guest's `checks`. A line that expects this check then counts as
 * skipped instead of held. `why` continues "the check NAME was off: ", and must outlive the run. */
void guest_check_is_off(struct guest_run *run, uint32_t check, const char *why);

/* The check counts its opportunities with guest_check_meets. Otherwise a whole run is one. */
void guest_check_counts(struct guest_run *run, uint32_t check);
/* The check has met something that it could judge, such as a request, and has judged or excused it. */
void guest_check_meets(struct guest_run *run, uint32_t check, bool judged);

#endif
