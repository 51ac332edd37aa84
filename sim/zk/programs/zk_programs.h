/* zk_programs.h - unmodified programs as the servers and clients of a ZooKeeper cluster.
 *
 * Such a server emits no trace events. An observer derives them from its packets and its files, so
 * the usual checks, conditions and triggers work (docs/your-system/applications.md). */
#ifndef SIM_ZK_PROGRAMS_ZK_PROGRAMS_H
#define SIM_ZK_PROGRAMS_ZK_PROGRAMS_H

#include "sim/programs/programs.h"
#include "sim/zk/zk_guest.h"

/* ---- zk_programs.c ---- */
/* Append the settings that those programs require of the other servers. */
void zk_programs_print_config(const struct guest_run *run, struct text *text);
/* Add the next server: the built-in one, or the program that the command line has chosen. */
enum err zk_programs_add_server(struct zk_run *zk, const char *name, struct span config,
                                struct text *why);
/* Add a client that runs the program with this name. `hosts` is its connect string. */
enum err zk_programs_add_client(struct zk_run *zk, const char *name, struct span program,
                                struct span hosts, struct text *why);
/* The process that is added next is an application, which a cluster of programs runs. */
enum err zk_programs_adopt(struct guest_run *run);
/* Before the processes start. */
void zk_programs_begin(struct zk_run *zk);
/* Call this after the usual handling of an event of a program. */
void zk_programs_event(struct zk_run *zk, const struct sim_event *event);
/* Can the observer derive trace events of this kind? */
bool zk_programs_observes(uint32_t kind);

#endif
