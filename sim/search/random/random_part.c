#include "sim/search/random/random_part.h"

#include "base/ensure.h"
#include "base/rand.h"

bool random_part_has_variant(const struct random_part *part, uint64_t variant)
{
    if (part->per_kind != 0) {
        return variant < 64 && (part->per_kind >> variant & 1) != 0;
    }
    return variant == 0 || variant < part->variants;
}

static struct random_part_audit *audit_of(const struct draws *draws)
{
    return draws->script == NULL ? NULL : draws->script->audit;
}

/* ---- streams ---- */

/* Item 0 stands for the variant itself. */
static uint64_t stream_of(const struct random_part *part, uint64_t variant, uint64_t item)
{
    const uint64_t stream = part->stream + variant;

    ENSURE(random_part_has_variant(part, variant));
    ENSURE(item <= part->items);
    return item == 0 ? stream : stream << RANDOM_ITEM_BITS | item;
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
    const struct random_part_audit *audit = audit_of(draws);

    ENSURE(!row->fixed);
    draws->stream = stream_of(row, variant, item);
    draws->stream |= audit != NULL && audit->apart ? (uint64_t)part << 32 : 0;
    draws->nth = 0;
}

uint64_t random_part_fixed(const struct draws *draws, uint32_t part, uint64_t nth)
{
    const struct random_part *row = &draws->parts[part];

    ENSURE(row->fixed);
    return rand_keyed(draws->seed, draws->kind, stream_of(row, 0, 0), UINT64_MAX - nth);
}

/* ---- sections ---- */

static bool belongs_in(const struct random_part *part, const struct random_part_world *world)
{
    const uint64_t kinds = part->despite_omit ? world->drawn : world->kinds;

    return (kinds & part->needs) == part->needs &&
           (part->needs_any == 0 || (kinds & part->needs_any) != 0) &&
           (kinds & part->excludes) == 0 && (world->properties & part->when) == part->when &&
           (world->properties & part->unless) == 0;
}

void random_part_write(const struct random_part_world *world, uint32_t part)
{
    const struct random_part *row = &world->draws->parts[part];
    struct random_part_audit *audit = audit_of(world->draws);
    const size_t len = world->out->len;

    if (row->write == NULL || !belongs_in(row, world)) {
        return;
    }
    if (row->variants == 0 && row->per_kind == 0) {
        random_part_enter(world->draws, part);
    }
    row->write(world->context);
    if (audit != NULL && world->out->len > len) {
        ENSURE(part < 64);
        audit->written |= 1ull << part;
    }
}
