/* calibrate.h - runs the worlds with which a campaign learns about its programs. */
#ifndef SIM_SOURCE_RANDOM_CALIBRATE_H
#define SIM_SOURCE_RANDOM_CALIBRATE_H

#include "sim/source/random/settings.h"

struct calibration_result {
    struct calibration learned;
    uint64_t runs, cpu_us;
    struct campaign_outcome
        failure; /* the first finding that is not known; its seed is 0 without one */
};

/* Do the worlds of the command depend on a calibration? */
bool calibration_is_needed(const struct campaign_settings *settings);
/* `result` must be zeroed. After Ctrl-C, it is incomplete. False, after printing an error, if the
 * workers have failed. */
bool calibration_run(const struct campaign_settings *settings, struct calibration_result *result);

#endif
