/* calibration_cache.h - keeps what calibration runs have learned, until an input changes. */
#ifndef SIM_SOURCE_RANDOM_CALIBRATION_CACHE_H
#define SIM_SOURCE_RANDOM_CALIBRATION_CACHE_H

#include "sim/generate/random/calibration.h"

/* These work like those of run_cache.h. */
bool calibration_cache_load(uint64_t key, struct calibration *learned);
void calibration_cache_store(uint64_t key, const struct calibration *learned);

#endif
