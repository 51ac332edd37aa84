/* runner_epilogue.h - the time after the verdicts, which only the guest sees
 * (guest_set_epilogue). */
#ifndef SIM_RUNNER_PLAY_RUNNER_EPILOGUE_H
#define SIM_RUNNER_PLAY_RUNNER_EPILOGUE_H

#include "sim/runner/run.h"

void run_epilogue_play(struct run *run);
/* An event after the end of the run. */
void run_epilogue_event(struct run *run, const struct sim_event *event);

#endif
