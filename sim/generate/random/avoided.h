/* avoided.h - the pairs of a fault and an event that random worlds leave out. */
#ifndef SIM_GENERATE_RANDOM_AVOIDED_H
#define SIM_GENERATE_RANDOM_AVOIDED_H

#include "sim/generate/random/calibration.h"

constexpr uint32_t AVOIDED_MAX = 8;
constexpr uint32_t PAIR_WORDS_BYTES = EVENT_WORDS_BYTES + 16;

struct avoided_pairs {
    uint32_t count;
    char at[AVOIDED_MAX][PAIR_WORDS_BYTES]; /* the name of a fault, and an event: eio reads "log" */
};

#endif
