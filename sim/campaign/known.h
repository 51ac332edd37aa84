/* known.h - the file of `sim fuzz --known`: findings that a search counts, but does not report. */
#ifndef SIM_CAMPAIGN_KNOWN_H
#define SIM_CAMPAIGN_KNOWN_H

#include "sim/campaign/world.h"

#define KNOWN_MAX 200u

struct known_findings {
    uint32_t count;
    struct known_finding {
        char text[CAMPAIGN_TITLE_BYTES]; /* a part of a title */
        uint64_t worlds, first_seed;
    } at[KNOWN_MAX];
};

/* Add the lines of a file. Prints an error on failure. */
bool known_read(const char *path, struct known_findings *known);
/* The first entry that the finding matches; known->count if there is none. */
uint32_t known_find(const struct known_findings *known, const struct campaign_outcome *outcome);
/* Count so many worlds for the entry with this text. False if there is no room for a new one. */
bool known_add(struct known_findings *known, const char *text, uint64_t worlds, uint64_t seed);
uint64_t known_worlds(const struct known_findings *known);

#endif
