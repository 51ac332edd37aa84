/* pairs.h - the pairs of a kind of event and a fault, which aimed worlds try in turn. */
#ifndef SIM_GENERATE_RANDOM_PAIRS_H
#define SIM_GENERATE_RANDOM_PAIRS_H

#include "sim/generate/random/calibration.h"
#include "sim/generate/random/kind_set.h"

struct world_options;
struct scn_action;

enum pair_fault {
    PAIR_KILL,
    PAIR_POWER,
    PAIR_CUT,
    PAIR_BREAK,
    PAIR_PAUSE,
    PAIR_STUCK,
    PAIR_EIO,
    PAIR_FULL,
    PAIR_FAIL_FSYNC,
    PAIR_SHORT,
    PAIR_FAULTS
};

struct pair {
    const struct event_kind *event;
    enum pair_fault fault;
};

const char *pair_fault_name(enum pair_fault fault);
/* Its kind in fault_kinds.def. */
uint32_t pair_fault_kind(enum pair_fault fault);
/* PAIR_FAULTS if the action is none of them. */
enum pair_fault pair_fault_of(const struct scn_action *action);

/* Set the `faults` of each kind to those that suit it, and that the search allows. */
void pairs_list(const struct world_options *ask, struct calibration *calibration);
/* These two consider only the pairs whose fault is of these kinds. */
uint64_t pairs_count(const struct calibration *calibration, kind_set kinds);
/* Any pairs_count successive numbers give each pair once. From 0 on, those of files and messages
 * precede those of printed lines. That count must not be 0. */
struct pair pairs_at(const struct calibration *calibration, kind_set kinds, uint64_t number);

#endif
