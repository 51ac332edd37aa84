/* guided_world.c - runs a world of a guided search, and collects what it has reached. */
#include "sim/source/fuzz/guided.h"

#include "sim/search/guided/edges.h"
#include "sim/support/protocol_traits.h"

#include <stdlib.h>
#include <string.h>

struct search_places guided_places(const struct world_options *ask)
{
    return (struct search_places){
        .edges = protocol_traits_of(ask->guest).has_edge_counters ? edges_count() : 0,
        .states = RUN_STATES,
        .probes = ask->guest->probe_count};
}

size_t guided_slot_bytes(struct search_places places)
{
    return sizeof(struct guided_slot) +
           ((size_t)places.edges + places.states + places.probes) * sizeof(uint32_t);
}

struct reach {
    uint8_t states[RUN_STATES];
    campaign_probes probes[]; /* one for each of the guest's */
};

static void take_marks(const struct reach *reach, struct search_places places,
                       struct guided_slot *slot)
{
    const uint32_t *counters = edges_counters();
    uint32_t count = 0;

    for (uint32_t i = 0; i < places.edges; i++) {
        slot->marks[count] = i; /* without a branch, which the CPU could not predict */
        count += counters[i] != 0 ? 1 : 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        slot->marks[i] = search_mark(slot->marks[i], counters[slot->marks[i]]);
    }
    for (uint32_t i = 0; i < places.states; i += sizeof(uint64_t)) {
        uint64_t flags; /* most are clear, and a small world takes less time than reading each */

        memcpy(&flags, reach->states + i, sizeof(flags));
        for (uint32_t at = i; flags != 0 && at < i + sizeof(flags); at++) {
            if (reach->states[at] != 0) {
                slot->marks[count++] = search_mark(places.edges + at, 1);
            }
        }
    }
    for (uint32_t i = 0; i < places.probes; i++) {
        if (reach->probes[i] != 0) {
            slot->marks[count++] = search_mark(places.edges + places.states + i, 1);
        }
    }
    slot->mark_count = count;
}

bool guided_play(const struct world_options *asked, struct bytes *text, struct guided_slot *slot)
{
    const struct search_places places = guided_places(asked);
    struct reach *reach = calloc(1, sizeof(*reach) + places.probes * sizeof(campaign_probes));
    struct draws_script script;
    const struct world_options ask = genome_ask(&slot->genome, asked, &script, NULL);
    bool good;

    if (places.edges > 0) {
        edges_clear();
    }
    good =
        reach != NULL && campaign_reach(&ask, text, &slot->outcome, reach->probes, reach->states);
    if (good) {
        take_marks(reach, places, slot);
    }
    free(reach);
    return good && (!slot->twice || campaign_repeat(&ask, text, &slot->outcome));
}
