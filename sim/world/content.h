/* content.h - the first bytes of what programs send, for traces and pages. */
#ifndef SIM_WORLD_CONTENT_H
#define SIM_WORLD_CONTENT_H

#include "base/text.h"
#include "sim/sim.h"

#define SIM_UDP_HEADER_BYTES 16u /* the model of Linux puts these before a program's datagram */

/* Append the field content="...". */
void sim_put_content(struct text *text, struct span bytes);
/* The same for the record of SIM_AT_SEND or SIM_AT_RECEIVE, unless its fields describe it. */
void sim_put_record_content(const struct sim *sim, const struct sim_event *event,
                            struct text *text);

#endif
