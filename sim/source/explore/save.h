/* save.h - `sim explore --save`: the files of one finding. */
#ifndef SIM_SOURCE_EXPLORE_SAVE_H
#define SIM_SOURCE_EXPLORE_SAVE_H

#include "sim/source/explore/jobs.h"

/* Save it as DIR/NAME-explored-N.scn, and set group->file. `group` is from explore_replay. Returns
 * false, after printing an error, if a file cannot be written. */
bool explore_save(const struct explore_search *search, const struct explore_finding *finding,
                  struct finding_group *group);

#endif
