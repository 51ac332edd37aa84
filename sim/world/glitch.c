/* glitch.c - fails a single disk operation. A lasting fault soon fails the log too, and the restart
 * then hides how the process handles the first error. */
#include "sim/world/world.h"

void sim_set_glitch(struct sim *sim, uint32_t process, enum sim_disk_glitch kind, uint64_t nth)
{
    sim->processes[process]->disk.glitch = kind;
    sim->processes[process]->disk.glitch_nth = nth;
}

uint64_t sim_glitch_us(const struct sim *sim, uint32_t process)
{
    return sim->processes[process]->disk.glitch_us;
}

bool sim_glitch_begin(struct sim *sim, struct sim_store *disk, const struct effect *effect)
{
    bool counts = disk->glitch == SIM_GLITCH_EIO || effect->kind == FX_REPLACE ||
                  effect->kind == (disk->glitch == SIM_GLITCH_FULL ? FX_APPEND : FX_SYNC);

    if (!counts || --disk->glitch_nth > 0) {
        return false;
    }
    disk->set.eio = disk->set.eio || disk->glitch == SIM_GLITCH_EIO;
    disk->set.full = disk->set.full || disk->glitch == SIM_GLITCH_FULL;
    disk->set.fail_sync = disk->set.fail_sync || disk->glitch == SIM_GLITCH_SYNC;
    disk->glitch_us = sim->now_us + disk->set.sync_max_us + disk->set.read_us;
    return true;
}
