/* shared_codec.h - a second codec for datagrams, for the simulator's own clients (sim/service/).
 *
 * Set it with sim_set_codec(sim, SIM_PORT_SHARED, &shared.codec). It sees each datagram before the
 * guest's codec of port 0, which gets only those for which its `cut` returns 0. */
#ifndef SIM_SUPPORT_SHARED_CODEC_H
#define SIM_SUPPORT_SHARED_CODEC_H

#include "sim/sim.h"

#define SIM_PORT_SHARED UINT32_MAX
/* For sim_set_codec: the connections to every port that has no codec of its own. */
#define SIM_PORT_OTHER (UINT32_MAX - 1)

struct sim_shared_codec {
    struct sim_codec codec; /* must be first; its state_bytes must be 0 */
    /* Append what the numeric fields cannot express, such as " key=x". Append nothing if the bytes
     * are not a datagram of this codec. */
    void (*words)(const struct sim *sim, struct span bytes, struct text *text);
};

#endif
