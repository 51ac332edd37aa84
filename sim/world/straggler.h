/* straggler.h - datagrams that arrive long after they were sent, alone or as a second copy.
 *
 * A straggler does not hold up later datagrams. It is already on its way when it has been sent, so
 * a cut that begins later does not stop it. These settings are not part of struct sim_link, because
 * compiled guests rely on the size of that struct. */
#ifndef SIM_WORLD_STRAGGLER_H
#define SIM_WORLD_STRAGGLER_H

#include "sim/sim.h"

enum sim_straggler_kind {
    SIM_STRAGGLER_LATE, /* the datagram itself is late */
    SIM_STRAGGLER_COPY, /* the datagram is on time, and a copy of it is late */
    SIM_STRAGGLER_KINDS
};
struct sim_stragglers {
    uint32_t rate_ppm;       /* share of the datagrams; 0: none */
    uint32_t min_us, max_us; /* added to the latency; without a seed the minimum */
};

/* The settings of one direction of a link, which the caller may change. The pointer is valid until
 * a process is added. */
struct sim_stragglers *sim_stragglers_at(struct sim *sim, uint32_t from, uint32_t to,
                                         enum sim_straggler_kind kind);

#endif
