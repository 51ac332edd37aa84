#include "sim/zk/oracle/zk_versions.h"

#include <string.h>

#define VERSIONS_FIRST 64u

static bool versions_grow(struct zk_versions *versions, uint32_t capacity)
{
    uint8_t *at = capacity <= versions->room
                      ? NULL
                      : mem_grow(versions->mem, versions->at, versions->room * versions->size,
                                 capacity * versions->size);

    if (at == NULL) {
        return false;
    }
    versions->at = at;
    versions->room = capacity;
    return true;
}

bool zk_versions_reserve(struct zk_versions *versions, uint32_t more)
{
    return versions->room - versions->count >= more ||
           versions_grow(versions, versions->count + more);
}

bool zk_versions_init(struct zk_versions *versions, struct mem *mem, size_t size)
{
    *versions = (struct zk_versions){.mem = mem, .size = size};
    if (!versions_grow(versions, VERSIONS_FIRST)) {
        return false;
    }
    memset(versions->at, 0, size);
    zk_version_at(versions, 0)->zxid = INT64_MIN;
    versions->count = 1;
    return true;
}

void zk_versions_drop(struct zk_versions *versions)
{
    mem_put(versions->mem, versions->at, versions->room * versions->size);
}

uint32_t zk_versions_seek(const struct zk_versions *versions, uint32_t place, int64_t zxid)
{
    while (place != 0 && zk_version_at(versions, place)->zxid > zxid) {
        const struct zk_version *version = zk_version_at(versions, place);

        place =
            zk_version_at(versions, version->jump)->zxid > zxid ? version->jump : version->before;
    }
    return place;
}

uint32_t zk_versions_add(struct zk_versions *versions, uint32_t before,
                         const struct zk_version *head)
{
    struct zk_version *version;
    struct zk_version *last;
    const struct zk_version *jump;
    uint32_t place = versions->count;

    if (place >= versions->room && !versions_grow(versions, versions->room * 2)) {
        return 0;
    }
    versions->count++;
    version = zk_version_at(versions, place);
    last = zk_version_at(versions, before);
    memcpy(version, last, versions->size);
    *version = (struct zk_version){
        .zxid = head->zxid, .node = head->node, .before = before, .depth = last->depth + 1};
    /* Two jumps of equal length are joined to one of twice the length. */
    jump = zk_version_at(versions, last->jump);
    version->jump =
        last->depth - jump->depth == jump->depth - zk_version_at(versions, jump->jump)->depth
            ? jump->jump
            : before;
    if (before != 0) {
        last->after = place;
    }
    return place;
}

void zk_versions_cut(struct zk_versions *versions, uint32_t count)
{
    for (uint32_t i = count; i < versions->count; i++) {
        uint32_t before = zk_version_at(versions, i)->before;

        if (before != 0 && before < count) {
            zk_version_at(versions, before)->after = 0;
        }
    }
    versions->count = count;
}
