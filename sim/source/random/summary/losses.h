/* losses.h - the short report of a Byzantine search for a protocol without a claim: what its honest
 * servers have survived, and what one faulty server can break.
 *
 * A world has many faults. The example of a loss is the one with the fewest Byzantine behaviours
 * and messages, which leaves the least doubt about its cause. */
#ifndef SIM_SOURCE_RANDOM_SUMMARY_LOSSES_H
#define SIM_SOURCE_RANDOM_SUMMARY_LOSSES_H

#include "sim/source/random/world.h"

constexpr uint32_t CAMPAIGN_LOSSES_MAX = 8;
constexpr uint32_t CAMPAIGN_ALARMS_MAX = 4;

/* The worlds with one faulty server whose worst harm is one struct random_loss. */
struct campaign_loss {
    uint64_t worlds;
    uint64_t alarms[CAMPAIGN_ALARMS_MAX]; /* those in which an honest server has raised each */
    uint64_t silent;                      /* those without any */
    uint64_t seed, doubt;                 /* of the example */
    char example[720];
};

struct campaign_losses {
    bool wanted; /* in place of the list of losses and the tables */
    struct campaign_loss at[CAMPAIGN_LOSSES_MAX];
};

void campaign_losses_take(struct campaign_losses *losses, const struct world_options *ask,
                          const struct campaign_outcome *outcome);

struct campaign_report;
/* Only a search that has tested something and found nothing gets the short report. */
bool campaign_losses_apply(const struct campaign_report *report);
void campaign_losses_print(const struct campaign_report *report);

#endif
