/* tcp_ports.c - what the host of a program remembers about ports when the program has ended. */
#include "sim/world/world.h"

#define TIME_WAIT_US 60000000u /* Source: Linux include/net/tcp.h, TCP_TIMEWAIT_LEN. */

uint16_t sim_tcp_next_port(struct sim *sim, uint32_t process)
{
    return sim_stream_next_port(sim->processes[process]);
}

void sim_tcp_add_remnant(struct sim *sim, uint32_t process, const struct sim_tcp_remnant *remnant)
{
    struct ring *remnants = &sim->processes[process]->remnants;
    struct sim_tcp_remnant *added;

    while (ring_count(remnants) > 0 &&
           ((const struct sim_tcp_remnant *)ring_at(remnants, 0))->until_us <= sim->now_us) {
        ring_pop(remnants);
    }
    added = ring_push(remnants); /* sim_close comes here too, even if the world is out of memory */
    if (added != NULL) {
        *added = *remnant;
        added->until_us = sim->now_us + TIME_WAIT_US;
    }
}

struct sim_tcp_remnant *sim_tcp_next_remnant(struct sim *sim, uint32_t process, uint16_t port,
                                             uint64_t *cursor)
{
    struct ring *remnants = &sim->processes[process]->remnants;

    while (*cursor < ring_count(remnants)) {
        struct sim_tcp_remnant *remnant = ring_at(remnants, (*cursor)++);

        if (remnant->port == port && remnant->until_us > sim->now_us) {
            return remnant;
        }
    }
    return NULL;
}

void sim_tcp_power_off(struct sim_process *p)
{
    while (ring_count(&p->remnants) > 0) {
        ring_pop(&p->remnants);
    }
}
