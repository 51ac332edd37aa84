/* shared.h - the page that the simulator shares with all processes of a program. The code in vdso.c
 * knows the offsets of its first four members. */
#ifndef SIM_PROGRAMS_TRACER_SHARED_H
#define SIM_PROGRAMS_TRACER_SHARED_H

#include <stdint.h>

#define SHARED_OFFSET     4096u       /* from the start of the vDSO */
#define SHARED_LOCK_YIELD 0x6c6f636bl /* the argument with which a lock calls sched_yield */

struct tracer_shared {
    /* The program reads this clock without stopping, as long as now_ns < limit_ns. */
    uint64_t now_ns, limit_ns;
    int64_t wall_ns;     /* the wall clock minus now_ns */
    uint64_t read_ns;    /* each read advances it by this much */
    uint64_t locks_left; /* the thread yields at the last of so many operations on locks */
};

#endif
