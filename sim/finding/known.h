/* known.h - the file of `--known`: findings that a search counts, but does not report. */
#ifndef SIM_FINDING_KNOWN_H
#define SIM_FINDING_KNOWN_H

#include "sim/finding/finding.h"

#define KNOWN_MAX 200u

struct known_findings {
    uint32_t count;
    struct known_finding {
        char text[FINDING_TITLE_BYTES]; /* a part of a title */
        uint64_t worlds, first_seed;
    } at[KNOWN_MAX];
};

/* Add the lines of a file. Returns NULL, or the mistake in the line `number`. */
const char *known_parse(struct span file, struct known_findings *known, uint32_t *number);
/* The first entry that the finding matches; known->count if there is none. */
uint32_t known_find(const struct known_findings *known, const char *name,
                    const struct run_story *story);
/* The same for the failure of a run. An expected loss and an invalid run match no entry. */
uint32_t known_find_run(const struct known_findings *known, const struct scenario *scenario,
                        const struct run_report *report);
/* The same for a run that has ended its worker process in this way. */
uint32_t known_find_death(const struct known_findings *known, const char *death);
/* Does the failure of a run match an entry? */
bool known_has(const struct known_findings *known, const struct scenario *scenario,
               const struct run_report *report);
/* Count so many worlds for the entry with this text. False if there is no room for a new one. */
bool known_add(struct known_findings *known, const char *text, uint64_t worlds, uint64_t seed);
uint64_t known_worlds(const struct known_findings *known);

#endif
