/* unnamed.h - the files of O_TMPFILE, before they get a name (SIM_UNNAMED in cached.h). */
#ifndef SIM_WORLD_DISK_UNNAMED_H
#define SIM_WORLD_DISK_UNNAMED_H

#include "sim/world/world.h"

/* Both return NULL if there is no such file. */
struct sim_file *unnamed_at(const struct sim_cache *cache, uint64_t index);
struct sim_file *unnamed_find(const struct sim_cache *cache, struct span name);
/* The list holds a reference to each of its files. */
void unnamed_add(struct sim *sim, struct sim_cache *cache, struct sim_file *file);
void unnamed_remove(struct sim *sim, struct sim_cache *cache, struct sim_file *file);

#endif
