/* loss.h - the world reports what a power loss has done to each file. That never changes it. */
#ifndef SIM_WORLD_LOSS_H
#define SIM_WORLD_LOSS_H

#include "sim/sim.h"

#define LOSS_OF_FAILED_SYNC "lost the data of a failed fsync"

struct sim_losses {
    /* `words` are lent, and begin with a file's name: "wal lost 512 of 4096 unsynced bytes". */
    void (*call)(void *context, uint32_t process, struct span words);
    void *context;
};
void sim_want_losses(struct sim *sim, struct sim_losses losses);
/* When this file of a program has lost the data of a failed fsync, at a power loss or an eviction.
 * It is 0 if it has not, or if the program has written that part again since. */
uint64_t sim_file_lost_us(struct sim *sim, uint32_t process, uint64_t number);

#endif
