/* holdings.h - the memory, sockets and file operations that a simulated process holds. */
#ifndef SIM_WORLD_HOLDINGS_H
#define SIM_WORLD_HOLDINGS_H

#include "sim/sim.h"

struct sim_lost {
    uint64_t blocks, bytes; /* sizes are rounded up to those of the allocator */
};
/* Find the allocated blocks to which no chain of pointers leads from sim_self. Any bytes that look
 * like a pointer count as one, so a leak may be missed, but none is invented. `numbers` is empty,
 * or an aligned part of one block that has no pointers and is skipped. Call it between the steps of
 * a process that is up. False: its memory has been full, and cannot be searched. */
bool sim_find_lost(struct sim *sim, uint32_t process, struct span numbers, struct sim_lost *lost);

struct sim_socket {
    uint32_t number; /* the process's own */
    uint32_t peer, port;
    bool is_intact; /* otherwise what the process sends may be lost before any tap sees it */
};
/* Call `visit` for each open connection of which the process has been told. */
typedef void sim_conn_visit(void *context, const struct sim_socket *socket);
void sim_visit_conns(struct sim *sim, uint32_t process, sim_conn_visit *visit, void *context);
bool sim_has_listener(const struct sim *sim, uint32_t process, uint32_t listener);

/* Has a file operation failed whose error the process has not received yet? */
bool sim_has_unreported_error(const struct sim *sim, uint32_t process);

#endif
