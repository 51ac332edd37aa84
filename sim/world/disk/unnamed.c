/* unnamed.c - the files of O_TMPFILE, before they get a name. They have writes and fsyncs like any
 * other file, but are in no folder, and no crash leaves them. */
#include "sim/world/disk/unnamed.h"

struct sim_file *unnamed_at(const struct sim_cache *cache, uint64_t index)
{
    struct sim_file **file = ring_at(&cache->unnamed, index);

    return file == NULL ? NULL : *file;
}

struct sim_file *unnamed_find(const struct sim_cache *cache, struct span name)
{
    struct sim_file *file;

    for (uint64_t i = 0; (file = unnamed_at(cache, i)) != NULL; i++) {
        if (span_is(name, file->name)) {
            break;
        }
    }
    return file;
}

void unnamed_add(struct sim *sim, struct sim_cache *cache, struct sim_file *file)
{
    *(struct sim_file **)sim_ring_push(sim, &cache->unnamed) = file;
    file->refs++;
}

void unnamed_remove(struct sim *sim, struct sim_cache *cache, struct sim_file *file)
{
    uint64_t index = 0;

    while (unnamed_at(cache, index) != file) {
        index++;
    }
    *(struct sim_file **)ring_at(&cache->unnamed, index) = unnamed_at(cache, 0);
    ring_pop(&cache->unnamed);
    sim_file_release(sim, file);
}
