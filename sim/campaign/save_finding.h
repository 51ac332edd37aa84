/* save_finding.h - `sim fuzz --save`: the files of one finding. */
#ifndef SIM_CAMPAIGN_SAVE_FINDING_H
#define SIM_CAMPAIGN_SAVE_FINDING_H

#include "sim/campaign/summary.h"

/* Write the first world of a kind into the folder of --save, and shrink it if `shrinks`. With
 * campaign_tells_shrunk, that sets kind->shrunk, and prints the shrunk lines if the kind is `told`.
 * On failure it prints the reason, and sets kind->file to "". */
void campaign_save(const struct campaign_settings *settings, const struct campaign_report *report,
                   struct finding_group *kind, bool shrinks);
/* Is the story of the shrunk world reported? It is for programs and for Byzantine findings, whose
 * worlds have dozens of faults. */
bool campaign_tells_shrunk(const struct traits *traits, const struct finding_group *kind);

#endif
