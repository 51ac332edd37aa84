/* saved_servers.h - what the servers of one run leave to another that begins after it.
 *
 * The record has their disks, the changed files of their roots and shared volumes, the jobs that
 * are done, the warnings of the run, and its duration. It is valid only for the same binary and the
 * same servers. */
#ifndef SIM_PROGRAMS_LAYER_SAVED_SERVERS_H
#define SIM_PROGRAMS_LAYER_SAVED_SERVERS_H

#include "sim/runner/run.h"

/* After run_begin: no client starts, and nothing waits for one. */
void servers_run_alone(struct run *run);
/* After run_finish: stop the servers, and append the record. Both return 0, or a value of errno. */
int servers_save(struct run *run, const struct run_report *report, struct bytes *record);
/* Before the first start of any process. */
int servers_load(struct run *run, struct span record);

#endif
