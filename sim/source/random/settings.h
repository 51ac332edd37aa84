/* settings.h - what a campaign of random worlds is asked to do. */
#ifndef SIM_SOURCE_RANDOM_SETTINGS_H
#define SIM_SOURCE_RANDOM_SETTINGS_H

#include "sim/search/limits.h"
#include "sim/source/random/world.h"

#define CAMPAIGN_WORLD_BYTES                            \
    (4 * CAMPAIGN_WITH_BYTES + STEERING_OPTIONS_BYTES + \
     600u) /* a quote takes four bytes in a shell word */

/* A part of a range of seeds, numbered from 0; of = 0: the whole range. */
struct campaign_shard {
    uint64_t nth, of;
};

struct campaign_settings {
    struct world_options ask;
    const struct calibration_result *calibration; /* NULL without dense worlds */
    struct search_limits limits;
    const char *profile, *report, *seeds;
    kind_set omit;                /* as given; ask.omit adds what they imply */
    struct avoided_pairs avoided; /* as given */
    uint32_t only;                /* see CAMPAIGN_ROW_SEVERAL */
    uint64_t table;               /* so many seeds at the start of the whole range get trials */
    bool byzantine;               /* see campaign_is_byzantine */
    bool brief;                   /* a Byzantine search gets the report of summary/losses.h */
    uint64_t first, last;
    uint64_t whole_first, whole_last; /* the range that first..last is a shard of */
    struct campaign_shard shard;
    bool seeds_given, view, plain, print, timeline, stacks, probes, quiet, merge;
    char **files; /* of --merge */
    uint32_t file_count;
};

/* The options that generate the same worlds, and judge them alike: "--profile all". */
void campaign_options_print(const struct campaign_settings *settings, char *text, size_t capacity);
/* Whether --with selects a deliberate bug of the guest. */
bool campaign_plants_bug(const struct campaign_settings *settings);

#endif
