/* random_dense.h - the worlds of unmodified programs that are a series of episodes.
 *
 * Such a world costs seconds, so it must make many attempts, with outages that the system notices.
 * Its faults form one sequence of lines, which waits for the events and the progress of the system.
 * See sim/generate/random/README.md. */
#ifndef SIM_GENERATE_RANDOM_RANDOM_DENSE_H
#define SIM_GENERATE_RANDOM_RANDOM_DENSE_H

#include "sim/generate/random/calibration.h"
#include "sim/generate/random/random_world.h"

/* ---- random_dense.c ---- */
kind_set random_dense_kinds(struct world *world, kind_set all);
/* It has many concurrent requests, which races between threads need. */
bool random_is_busy(const struct world *world);
/* `line` is the `workload` line of the template, which this one replaces. */
void random_write_dense_workload(struct world *world, const char *line);
/* Add the workload of a dense_system to the set-up, if the world has one. */
void random_write_system_workload(struct world *world, uint64_t until_ms);
/* Add load= to the `workload` line. */
void random_add_load(struct world *world);
bool random_may_rush(const struct world *world);
/* Its generated workload consists of list-append transactions. */
bool random_has_transactions(const struct world *world);
/* The episodes and the repairs. Their sequence then ends at faults_end_ms at the latest. */
void random_write_episodes(struct world *world);
/* The faults after the repairs: those that the service survives, the rest of an upgrade, and a
 * restart of all servers. The last two return false if the world has none. */
void random_write_survival(struct world *world);
bool random_write_last_upgrades(struct world *world);
bool random_write_restart(struct world *world);

/* ---- random_values.c ---- */
bool random_may_pad(const struct world *world);
/* Can the workload make the data grow? That of the other services does so in every world. */
bool random_may_grow(const struct world *world);
/* Can it make the client programs compete for a few keys? */
bool random_may_contend(const struct world *world);
void random_choose_value_bytes(struct world *world);
/* Add that size to the `workload` line. */
void random_add_value_bytes(struct world *world);

/* ---- random_calibration.c ---- */
kind_set random_calibration_kinds(const struct world_options *ask, kind_set allowed);
/* Its sequence then ends at faults_end_ms at the latest. */
void random_write_calibration(struct world *world);

#endif
