#include "sim/cmd/cmd.h"

#include "sim/pipe/pipe.h"

#include <time.h>

uint64_t cli_wall_us(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

/* The clock of the whole process is updated only now and then while a CPU timer is running. */
uint64_t cli_cpu_us(void)
{
    struct timespec now;

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000 + pipe_guest_cpu_us();
}
