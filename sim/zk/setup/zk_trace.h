/* zk_trace.h - hands the events of a run to its facts and reports. */
#ifndef SIM_ZK_SETUP_ZK_TRACE_H
#define SIM_ZK_SETUP_ZK_TRACE_H

#include "sim/zk/zk_guest.h"

bool zk_run_init(struct zk_run *zk);
void zk_trace(struct guest_run *run, const struct sim_event *event);
enum sim_verdict zk_tap(struct guest_run *run, const struct sim_event *event);
void zk_fault(struct guest_run *run, uint32_t process, const char *fault);
void zk_finish(struct guest_run *run);
bool zk_about(struct guest_run *run, const struct sim_event *event, const struct guest_op *op);

#endif
