#include "sim/zk/setup/zk_defaults.h"

#include "base/array.h"
#include "base/mem.h"
#include "protocol/config/properties.h"
#include "sim/support/release.h"
#include "sim/zk/zk_guest.h"

/* Every default that has changed, oldest first. A key that is newer than a release has a row if one
 * of its values restores the behaviour of that release. tests/zk/test_defaults.c finds missing
 * rows. docs/operate/upgrading.md describes each row. */
static const struct {
    const char *until; /* the last release that behaved like this */
    const char *key, *value;
} changes[] = {
    {"0.1", "leader.maxTimeToWaitForEpoch", "-1"},
    {"0.1", "terrarium.keepClients", "false"},
    {"0.2", "terrarium.confirmHeartbeats", "false"},
    {"0.3", "terrarium.strictLeases", "true"},
    {"0.3", "terrarium.overlapEpochWrites", "false"},
    {"0.6", "terrarium.validateQuotas", "false"},
    {"0.6", "terrarium.lagFileBytes", "0"},
    {"0.7", "terrarium.leaderSilenceMs", "-1"},
    {"0.7", "terrarium.serveStaleData", "true"},
    {"0.8", "terrarium.resyncNeededFollowers", "false"},
};

/* Does the text of config= set `key`, with or without Apache's prefix? */
static bool is_set(struct span config, const char *key)
{
    static const char prefix[] = "zookeeper.";
    size_t len = sizeof(prefix) - 1;
    struct properties properties;
    struct mem_heap heap;
    bool found = false;

    mem_heap_init(&heap, UINT64_MAX);
    properties_init(&properties, &heap.mem, config);
    while (!found && properties_next(&properties) == ERR_OK) {
        struct span name = properties.key;

        if (name.len > len && memcmp(name.at, prefix, len) == 0) {
            name = span_make(name.at + len, name.len - len);
        }
        found = span_is(name, key);
    }
    properties_drop(&properties);
    return found;
}

/* The row that gives `key` its value in `release`. A default can change more than once. */
static size_t row_of(const char *release, const char *key)
{
    size_t row = 0;

    while (row < ARRAY_COUNT(changes) &&
           (release_index(changes[row].until) < release_index(release) ||
            strcmp(changes[row].key, key) != 0)) {
        row++;
    }
    return row;
}

void zk_old_defaults(const char *release, const struct guest_value *options, struct text *out)
{
    const struct guest_value *config = &options[ZK_OPTION_CONFIG];

    for (size_t i = 0; release != NULL && i < ARRAY_COUNT(changes); i++) {
        if (row_of(release, changes[i].key) == i &&
            !(config->given && is_set(config->text, changes[i].key))) {
            text_format(out, "%s=%s\n", changes[i].key, changes[i].value);
        }
    }
}
