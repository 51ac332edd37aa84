/* zk_fuzz_aimed.h - faults that are aimed at one server, for triggers and for chains. */
#ifndef SIM_ZK_FUZZ_ZK_FUZZ_AIMED_H
#define SIM_ZK_FUZZ_ZK_FUZZ_AIMED_H

#include "sim/zk/fuzz/zk_fuzz_in.h"

/* What ends a fault that has no duration. */
enum fault_end {
    END_NONE, /* it is over at once, or never */
    END_TIME, /* it always has a duration */
    END_START,
    END_RESUME,
    END_HEAL,
    END_REPAIR,
    END_COUNT
};

struct aimed_fault {
    enum kind kind;
    uint32_t weight;
    const char *words; /* as in fuzz_print, with <target> */
    enum fault_end end;
    uint32_t recoveries; /* that it causes */
};

/* A row of one of these kinds, or NULL if there is none. Some rows need a <client>. */
const struct aimed_fault *fuzz_draw_aimed(struct fuzz *fuzz, uint64_t kinds, bool has_client);
/* Print the fault with this duration, or with none for 0. */
void fuzz_put_aimed(struct fuzz *fuzz, const struct aimed_fault *fault, uint64_t lasts_ms);

#endif
