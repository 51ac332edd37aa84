/* cached.h - the rules of a program's disk (program.h) for mappings and links. */
#ifndef SIM_WORLD_CACHED_H
#define SIM_WORLD_CACHED_H

#include "sim/sim.h"

/* Like an FX_APPEND to the file with that number, if it exists. Since the program has made this
 * write long ago, no tap can prevent it, and a program that is being killed may still report it. */
void sim_file_write_mapped(struct sim *sim, uint32_t process, uint64_t number, uint64_t offset,
                           struct span bytes);

#endif
