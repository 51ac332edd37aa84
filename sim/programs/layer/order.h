/* order.h - the entries `ready`, `health`, `after` and `once` (docs/your-system/containers.md). */
#ifndef SIM_PROGRAMS_LAYER_ORDER_H
#define SIM_PROGRAMS_LAYER_ORDER_H

#include "sim/programs/layer/task.h"

/* Docker's view of one start of a host with the entry `health`. */
struct order_health {
    uint64_t incarnation;
    uint64_t due_us; /* of its next check */
    uint32_t streak; /* of failures that count */
};
struct run_order {
    struct guest_set ready;     /* their health check has succeeded once */
    struct guest_set unhealthy; /* it has failed too often, and no longer runs */
    struct order_health health[GUEST_PROCESS_MAX];
    bool has_waits, has_checks;
};
struct run_order *order_of(const struct run *run);

void order_begin(struct run *run);
void order_take_start(struct run *run, uint32_t process);
/* With once = yes or optional. */
bool order_may_exit(const struct run *run, uint32_t process);
/* With once = optional. */
bool order_may_fail(const struct run *run, uint32_t process);
/* The program exits with 0. Has it done its work, according to its entry `once`? */
bool order_is_done(const struct run *run, uint32_t process);
/* Such a program has exited with 0. */
void order_retire(struct run *run, uint32_t process);

#endif
