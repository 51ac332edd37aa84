/* random_search.h - the search of `sim fuzz`, whose source is a range of random worlds. */
#ifndef SIM_SOURCE_FUZZ_RANDOM_SEARCH_H
#define SIM_SOURCE_FUZZ_RANDOM_SEARCH_H

#include "sim/source/random/settings.h"

/* Run the worlds, print the report, and return the exit code. */
int random_search(const struct campaign_settings *settings);

#endif
