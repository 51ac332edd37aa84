/* twin.h - twins: second processes with the identity of a server (docs/byzantine/faults.md).
 *
 * A twin has the code and configuration of its original, and its own disk, clock, links and random
 * seed. Other processes cannot tell the two apart. Twins are numbered after all other processes,
 * and sim_count leaves them out, so that a guest never has to know about them.
 *
 * Source: Bano et al., "Twins: BFT Systems Made Robust" (2021). */
#ifndef SIM_WORLD_TWIN_H
#define SIM_WORLD_TWIN_H

#include "sim/sim.h"

/* Add the twin of `original`, which must not have one yet. Only twins can be added after it. */
uint32_t sim_add_twin(struct sim *sim, const char *name, uint32_t original);
/* The same for an unmodified program. With `apart`, the twin has its own name and address on the
 * network, and gets nothing that is meant for the original. */
struct sim_program;
uint32_t sim_add_program_twin(struct sim *sim, const char *name, uint32_t original,
                              struct sim_program *program, bool apart);
/* The number that the next process gets. Unlike sim_count, it includes the twins. */
uint32_t sim_count_with_twins(const struct sim *sim);
/* The process whose name and address `process` has on the network. */
uint32_t sim_host(const struct sim *sim, uint32_t process);
/* The process whose identity `process` has: its original if it is a twin, and otherwise `process`
 * itself, which may be SIM_NONE. */
uint32_t sim_original(const struct sim *sim, uint32_t process);
static inline bool sim_is_twin(const struct sim *sim, uint32_t process)
{
    return sim_original(sim, process) != process;
}
/* Until this is called with SIM_NONE, sim_ask, sim_self and sim_is_up take the number of the
 * original to mean `twin`. A guest's function can thus work on a twin. */
void sim_stand_in(struct sim *sim, uint32_t twin);
/* The process whose `make` or `step` is running. */
uint32_t sim_stepping(const struct sim *sim);

#endif
