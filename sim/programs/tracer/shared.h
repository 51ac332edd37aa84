/* shared.h - the page that the simulator shares with all processes of a program. The code in vdso.c
 * knows the offsets of its first four members. */
#ifndef SIM_PROGRAMS_TRACER_SHARED_H
#define SIM_PROGRAMS_TRACER_SHARED_H

#include <stdint.h>

#define SHARED_OFFSET 4096u /* from the start of the vDSO */
/* The libraries of preload/ call sched_yield with these first arguments. */
#define SHARED_LOCK_YIELD  0x6c6f636bl
#define SHARED_BLOCK_YIELD 0x626c6f636b2e7472l /* then the stack pointer, or 0 */
#define SHARED_MESSAGE     0x6173736572742e74l /* then the address and length of a JSON object */

/* Selects the blocks whose address, hashed with the salt, is below the limit. */
struct shared_sites {
    uint64_t salt, limit;
};

struct tracer_shared {
    /* The program reads this clock without stopping, as long as now_ns < limit_ns. */
    uint64_t now_ns, limit_ns;
    int64_t wall_ns;           /* the wall clock minus now_ns */
    uint64_t read_ns;          /* each read advances it by this much */
    uint64_t locks_left;       /* the thread yields at the last of so many operations on locks */
    uint64_t blocks_left;      /* the same for basic blocks; with 0, they are not counted */
    struct shared_sites sites; /* at which it yields earlier */
    uint64_t random;           /* the state of fuzz_get_random; 0 until its first call */
};

#endif
