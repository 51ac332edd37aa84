#include "sim/zk/oracle/zk_places.h"

#include "base/hash.h"

#include <string.h>

#define SLOTS_FIRST 256u

static bool places_reserve(struct zk_places *places)
{
    if (!mem_reserve(places->mem, &places->at, &places->room, places->count, sizeof(*places->at))) {
        places->failed = true;
        return false;
    }
    return true;
}

static size_t name_start(struct span path)
{
    size_t at = path.len;

    while (at > 0 && path.at[at - 1] != '/') {
        at--;
    }
    return at;
}

static struct span path_above(struct span path)
{
    size_t start = name_start(path);

    return span_make(path.at, start <= 1 ? start : start - 1);
}

struct span zk_places_name(struct span path)
{
    size_t start = name_start(path);

    return span_make(path.at + start, path.len - start);
}

static uint32_t slot_of(const struct zk_places *places, uint64_t hash, struct span path)
{
    uint32_t mask = places->slot_count - 1;
    uint32_t slot = (uint32_t)hash & mask;

    while (places->slots[slot] != 0) {
        const struct zk_place *found = &places->at[places->slots[slot]];

        if (found->hash == hash && span_equal(found->path, path)) {
            break;
        }
        slot = (slot + 1) & mask;
    }
    return slot;
}

static bool slots_widen(struct zk_places *places)
{
    uint32_t count = places->slot_count == 0 ? SLOTS_FIRST : places->slot_count * 2;
    uint32_t *slots = mem_get_zero(places->mem, count * sizeof(*slots));

    if (slots == NULL) {
        places->failed = true;
        return false;
    }
    mem_put(places->mem, places->slots, places->slot_count * sizeof(*slots));
    places->slots = slots;
    places->slot_count = count;
    for (uint32_t i = 1; i < places->count; i++) {
        slots[slot_of(places, places->at[i].hash, places->at[i].path)] = i;
    }
    return true;
}

/* Is it `top`, or a path below it? */
static bool is_below(struct span path, const char *top)
{
    size_t len = strlen(top);

    return path.len >= len && memcmp(path.at, top, len) == 0 &&
           (len <= 1 || path.len == len || path.at[len] == '/');
}

static bool is_covered(const struct zk_places *places, struct span path)
{
    return !is_below(path, "/zookeeper") &&
           (places->under == NULL || is_below(path, places->under));
}

void zk_places_limit(struct zk_places *places, const char *under)
{
    places->under = under;
    for (uint32_t i = 1; i < places->count; i++) {
        places->at[i].covered = is_covered(places, places->at[i].path);
    }
}

uint32_t zk_places_number(struct zk_places *places, struct span path)
{
    uint64_t hash = hash_bytes(path, 0);
    uint32_t slot;

    if (places->failed) {
        return 0;
    }
    slot = slot_of(places, hash, path);
    if (places->slots[slot] != 0) {
        return places->slots[slot];
    }
    if (places->count >= places->slot_count / 2) {
        if (!slots_widen(places)) {
            return 0;
        }
        slot = slot_of(places, hash, path);
    }
    if (!places_reserve(places)) {
        return 0;
    }
    places->at[places->count] = (struct zk_place){
        .hash = hash, .path = path, .covered = is_covered(places, path), .doubt = INT64_MAX};
    places->slots[slot] = places->count;
    return places->count++;
}

uint32_t zk_places_above(struct zk_places *places, uint32_t place)
{
    uint32_t above = places->at[place].above;

    if (above == 0 && place != 0) {
        above = zk_places_number(places, path_above(places->at[place].path));
        places->at[place].above = above;
    }
    return above;
}

static void doubt(struct zk_places *places, uint32_t place, int64_t zxid)
{
    places->doubts += places->at[place].doubt == INT64_MAX ? 1 : 0;
    if (zxid < places->at[place].doubt) {
        places->at[place].doubt = zxid;
    }
}

void zk_places_mark_unknown(struct zk_places *places, uint32_t place, int64_t zxid)
{
    uint32_t above = zk_places_above(places, place);

    if (place != 0 && above != 0) {
        doubt(places, place, zxid);
        doubt(places, above, zxid);
    }
}

bool zk_places_init(struct zk_places *places, struct mem *mem)
{
    *places = (struct zk_places){.mem = mem, .count = 1};
    if (!slots_widen(places) || !places_reserve(places)) {
        return false;
    }
    places->at[0] = (struct zk_place){.doubt = INT64_MAX};
    return true;
}

void zk_places_drop(struct zk_places *places)
{
    mem_put(places->mem, places->at, places->room * sizeof(*places->at));
    mem_put(places->mem, places->slots, places->slot_count * sizeof(*places->slots));
}
