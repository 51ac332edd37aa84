/* loss.h - the world reports what a power loss has done to each file. That never changes it. */
#ifndef SIM_WORLD_LOSS_H
#define SIM_WORLD_LOSS_H

#include "sim/sim.h"

struct sim_losses {
    /* `words` are lent, and begin with a file's name: "wal lost 512 of 4096 unsynced bytes". */
    void (*call)(void *context, uint32_t process, struct span words);
    void *context;
};
void sim_want_losses(struct sim *sim, struct sim_losses losses);

#endif
