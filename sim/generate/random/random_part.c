#include "sim/generate/random/random_part.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "base/rand.h"

/* ---- streams ----
 *
 * From its highest bit on, the number of a stream has the hash of the part's name, the variant plus
 * one (0 for a part without variants), and the item (0 for the variant itself). */

#define PLACE_BITS   32u /* the variant and the item */
#define PLACE_MASK   ((1ull << PLACE_BITS) - 1)
#define VARIANTS_MAX (PLACE_MASK >> RANDOM_ITEM_BITS)

static bool has_variants(const struct random_part *part)
{
    return part->variants != 0;
}

static bool has_variant(const struct random_part *part, uint64_t variant)
{
    return variant == 0 || variant < part->variants;
}

static uint64_t place_of(const struct random_part *part, uint64_t variant, uint64_t item)
{
    ENSURE(has_variant(part, variant));
    ENSURE(item <= part->items);
    return (has_variants(part) ? variant + 1 : 0) << RANDOM_ITEM_BITS | item;
}

static uint64_t stream_of_name(const struct random_part *part)
{
    return hash_bytes(span_text(part->name), 0) & ~PLACE_MASK;
}

void random_part_ensure_unique(const struct random_part *parts, uint32_t count)
{
    uint64_t streams[RANDOM_PARTS_MAX];

    ENSURE(count <= RANDOM_PARTS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        ENSURE(parts[i].variants <= VARIANTS_MAX);
        ENSURE(parts[i].items <= RANDOM_ITEMS_MAX);
        streams[i] = stream_of_name(&parts[i]);
        for (uint32_t j = 0; j < i; j++) {
            ENSURE(streams[j] != streams[i]);
        }
    }
}

static uint64_t main_stream_of(const struct draws *draws, uint32_t part)
{
    const struct random_part_audit *audit = draws->audit;

    switch (audit == NULL ? STREAMS_BY_NAME : audit->streams) {
    case STREAMS_BY_NAME:
        return stream_of_name(&draws->parts[part]);
    case STREAMS_BY_ROW:
        return (uint64_t)part << PLACE_BITS;
    case STREAMS_SHARED:
        return 0;
    }
    UNREACHABLE();
}

void random_part_enter(struct draws *draws, uint32_t part)
{
    random_part_enter_item(draws, part, 0, 0);
}

void random_part_enter_variant(struct draws *draws, uint32_t part, uint64_t variant)
{
    random_part_enter_item(draws, part, variant, 0);
}

void random_part_enter_item(struct draws *draws, uint32_t part, uint64_t variant, uint64_t item)
{
    const struct random_part *row = &draws->parts[part];

    ENSURE(!row->fixed);
    draws->stream = main_stream_of(draws, part) | place_of(row, variant, item);
    draws->nth = 0;
}

uint64_t random_part_fixed(const struct draws *draws, uint32_t part, uint64_t nth)
{
    ENSURE(draws->parts[part].fixed);
    return rand_keyed(draws->seed, draws->kind, main_stream_of(draws, part), nth);
}

/* ---- sections ---- */

static bool belongs_in(const struct random_part *part, const struct random_part_world *world)
{
    const kind_set kinds = part->despite_omit ? world->drawn : world->kinds;

    return (kinds & part->needs) == part->needs &&
           (part->needs_any == 0 || (kinds & part->needs_any) != 0) &&
           (kinds & part->excludes) == 0 && (world->properties & part->when) == part->when &&
           (world->properties & part->unless) == 0;
}

void random_part_write(const struct random_part_world *world, uint32_t part)
{
    const struct random_part *row = &world->draws->parts[part];
    struct random_part_audit *audit = world->draws->audit;
    const size_t len = world->out->len;

    if (row->write == NULL || !belongs_in(row, world)) {
        return;
    }
    if (!has_variants(row)) {
        random_part_enter(world->draws, part);
    }
    row->write(world->context);
    if (audit != NULL && world->out->len > len) {
        ENSURE(part < 64);
        audit->written |= 1ull << part;
    }
}
