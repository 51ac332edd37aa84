/* door.h - a process through which external connections enter a world.
 *
 * Its driver dials, sends and closes through sim_ask, with the connection number as the tag, and
 * receives events as SIM_AT_ANSWER with the same tag. The first byte of a message is its type. */
#ifndef SIM_WORLD_DOOR_H
#define SIM_WORLD_DOOR_H

#include "base/step.h"

enum door_ask {
    DOOR_DIAL = 'd', /* an address, as "s1:2181" */
    DOOR_SEND = 's', /* bytes */
    DOOR_CLOSE = 'c',
};
enum door_answer {
    DOOR_OPENED = 'o',
    DOOR_BYTES = 'b',  /* bytes */
    DOOR_CLOSED = 'x', /* closed by the peer; "r" follows after a reset or a failed dial */
};

extern const struct process_ops door_ops;

#endif
