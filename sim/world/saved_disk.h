/* saved_disk.h - carries the disk of a program from one world into another of the same binary. */
#ifndef SIM_WORLD_SAVED_DISK_H
#define SIM_WORLD_SAVED_DISK_H

#include "base/bytes.h"
#include "sim/sim.h"

/* Append the files as the page cache has them, with their status and hard links. */
void sim_disk_save(struct sim *sim, uint32_t process, struct bytes *out);
/* Replace all files of a process that has never started. They are durable. */
void sim_disk_load(struct sim *sim, uint32_t process, struct reader *saved);

#endif
