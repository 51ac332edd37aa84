#include "protocol/connections/watch_limits.h"

#include "base/ensure.h"
#include "base/minmax.h"

static bool limits_allow_count(uint64_t most, const struct watch_usage *usage, bool is_restored)
{
    if (most == 0 || usage->watches < most) {
        return true;
    }
    return is_restored && usage->own_paths <= WATCH_RESTORED_TIMES * most &&
           usage->watches < MAX(WATCH_RESTORED_TIMES * most, WATCH_RESTORED_LEAST);
}

static bool limits_allow_bytes(uint64_t most, const struct watch_usage *usage, bool is_restored)
{
    return most == 0 || usage->path_bytes <= (is_restored ? WATCH_RESTORED_TIMES * most : most);
}

static bool limits_allow(struct watch_limits limits, const struct watch_table *table,
                         const struct watch_wish *wish)
{
    const struct watch_usage usage = watch_predict(table, wish->conn, wish->path, wish->modes);
    const bool adds_path = usage.path_bytes > watch_path_bytes(table);

    return !usage.grows ||
           (limits_allow_count(limits.count, &usage, wish->is_restored) &&
            (!adds_path || limits_allow_bytes(limits.path_bytes, &usage, wish->is_restored)));
}

/* This spares almost every read the lookups of an exact answer. */
static bool limits_are_far(struct watch_limits limits, const struct watch_table *table,
                           struct span path)
{
    struct watch_counts counts;

    watch_count(table, &counts);
    return (limits.count == 0 || counts.watches < limits.count) &&
           (limits.path_bytes == 0 || watch_path_bytes(table) + path.len <= limits.path_bytes);
}

bool watch_limits_admit(struct watch_limits limits, struct watch_table *table,
                        const struct watch_wish *wish)
{
    ENSURE(wish->modes != 0);
    if (limits_are_far(limits, table, wish->path)) {
        return true;
    }
    /* Doubling keeps the repeated lookups of a long path cheap. */
    for (uint64_t batch = 1; !limits_allow(limits, table, wish); batch *= 2) {
        if (watch_reap(table, batch) == 0) {
            return false;
        }
    }
    return true;
}
