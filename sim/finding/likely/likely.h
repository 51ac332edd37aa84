/* likely.h - finds the moment at which a run's violation became likely.
 *
 * From selected moments, copies of the run continue with different random values: other delays, and
 * other faults if a fuzz line generates them. The result for each moment is the share of copies
 * that end in the same violation. The first moments are evenly spaced; further ones are added where
 * the share changes most, down to a single instant. All moments use the same seeds for their
 * copies, so that two neighbours differ only by what happened between them.
 * (docs/understand/tutorial.md, "When it became likely")
 *
 * The caller may distribute the copies among any number of processes:
 *
 *     while (likely_next(likely, &moment))
 *         likely_put(likely, moment, likely_play(likely, moment, 0, 1)); */
#ifndef SIM_FINDING_LIKELY_LIKELY_H
#define SIM_FINDING_LIKELY_LIKELY_H

#include "base/bytes.h"
#include "base/text.h"
#include "sim/scenario/scenario.h"

#define LIKELY_MOMENTS_MAX 50u
#define LIKELY_COPIES_MAX  10000u

struct likely_count {
    uint32_t failed; /* copies that ended in the same violation */
    uint64_t cost;   /* in events */
    bool broken;     /* there was no memory for the copies */
};

struct likely;
/* Run `scenario` with this seed (0: none) and prepare the analysis. `copies` is the number per
 * moment; 0 means up to 100, within a budget of a few seconds. Returns NULL if the run does not
 * fail, is too long for the budget, or memory runs out. */
struct likely *likely_make(const struct scenario *scenario, uint64_t seed, uint32_t copies);
void likely_drop(struct likely *likely); /* NULL is allowed */
/* The next moment to examine; false when the result is precise enough. */
bool likely_next(struct likely *likely, uint32_t *moment);
/* Run the copies `first`, first + step, ... of that moment. */
struct likely_count likely_play(struct likely *likely, uint32_t moment, uint32_t first,
                                uint32_t step);
/* Store the totals over all copies of that moment. */
void likely_put(struct likely *likely, uint32_t moment, struct likely_count count);

/* The number of moments examined so far. */
uint32_t likely_done(const struct likely *likely);
/* True if all copies fail, even those from the start; there is then nothing to report. */
bool likely_is_certain(const struct likely *likely);
/* The time at which the violation became likely; false if there is no single such moment. */
bool likely_at(const struct likely *likely, uint64_t *at_us);
/* Write the result as members of a recording (sim/report/view/README.md). */
void likely_write(const struct likely *likely, struct bytes *out);
/* Write the result as a sentence. */
void likely_say(struct likely *likely, struct text *text);

#endif
