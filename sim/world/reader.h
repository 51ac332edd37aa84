/* reader.h - processes that read slowly, or have small sockets. */
#ifndef SIM_WORLD_READER_H
#define SIM_WORLD_READER_H

#include "sim/sim.h"

struct sim_reader {
    uint32_t bytes_per_s; /* from each connection; 0: no limit */
    uint32_t
        socket_bytes; /* what the sockets of the connections that it dials hold; 0: SEND_LOW_MARK */
};
/* It applies to later connections. */
void sim_set_reader(struct sim *sim, uint32_t process, struct sim_reader reader);
/* For how long in total such a process has had input that it had not read yet; 0 for others. */
uint64_t sim_reading_us(const struct sim *sim, uint32_t process);
/* When such a process last read; 0 for others. */
uint64_t sim_read_us(const struct sim *sim, uint32_t process);

#endif
