/* settings.h - the part of a zoo.cfg that a scenario can have: the size of the ensemble, its
 * timeouts and its limits. No path, host or password gets into a scenario. */
#ifndef CLI_INCIDENT_SETTINGS_H
#define CLI_INCIDENT_SETTINGS_H

#include "base/text.h"

constexpr uint32_t SETTINGS_SERVERS_MAX = 64;
constexpr uint32_t SETTINGS_KEYS = 16;
constexpr int64_t SETTINGS_NUMBER_MAX = 1'000'000;
constexpr size_t SETTINGS_VALUE_BYTES = 24;

struct settings_member {
    int64_t id;
    bool observes;
};

/* Zero-initialise it. A number that the files do not give is 0. */
struct settings {
    int64_t tick_ms, init_ticks, sync_ticks;
    struct settings_member members[SETTINGS_SERVERS_MAX];
    uint32_t member_count;
    bool has_groups; /* hierarchical quorums, which are not kept */
    char dynamic_file[1024];
    char values[SETTINGS_KEYS][SETTINGS_VALUE_BYTES]; /* of the other keys; empty: not set */
};

/* Add the settings of a zoo.cfg or of a dynamic configuration. Its servers replace those of an
 * earlier file. Returns false if it has no setting of ZooKeeper. */
bool settings_read(struct settings *settings, struct span text);
uint32_t settings_count_observers(const struct settings *settings);
/* The value of one of the other keys; empty if it is not set. */
const char *settings_value(const struct settings *settings, const char *key);
/* After how long Terrarium leaves a silent leader, whatever syncLimit is; -1: it does not. */
int64_t settings_leader_silence_ms(const struct settings *settings);
/* Append the other keys as the text of `config=`, each line with its `\n`. */
void settings_print_config(const struct settings *settings, struct text *out);

#endif
