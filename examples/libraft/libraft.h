/* libraft.h - Debian's libraft 0.15 as a guest (a protocol under test) of the simulator.
 *
 * libraft_ops is a Raft server that uses the unmodified library. libraft_guest defines the
 * vocabulary for scenario files (docs/your-system/protocols.md). Only this folder links libraft
 * (LGPL 3), and none of its code is copied here. */
#ifndef EXAMPLES_LIBRAFT_H
#define EXAMPLES_LIBRAFT_H

#include "base/step.h"
#include "sim/guest.h"

extern const struct guest libraft_guest;
extern const struct process_ops libraft_ops; /* config: libraft_config_write */

/* Trace events of a server. */
enum libraft_trace {
    LIBRAFT_TRACE_STATE = 1, /* a = state of raft.h, b = term */
    LIBRAFT_TRACE_APPLIED,   /* a = index, b = hash of the command, c = hash of all commands so far,
                               bytes = the command */
    LIBRAFT_TRACE_RESTORED,  /* from a snapshot: a = index, b = commands, c = hash of all
                              * commands */
    LIBRAFT_TRACE_ENDED,     /* bytes = the reason */
};

/* First byte of an IN_ASK; the rest is its argument. */
enum libraft_ask {
    LIBRAFT_ASK_APPLY = 'a',    /* the command */
    LIBRAFT_ASK_TRANSFER = 't', /* u32 id of the new leader */
};
/* First byte of an FX_ANSWER; the index of the entry (u64) follows LIBRAFT_OK. */
enum libraft_answer {
    LIBRAFT_OK,
    LIBRAFT_REFUSED, /* nothing was appended */
    LIBRAFT_LOST,    /* leadership was lost; the command may still be applied */
};

#endif
