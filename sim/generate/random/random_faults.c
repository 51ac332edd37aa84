/* random_faults.c - faults that are independent of each other, each at a random time or event. */
#include "base/array.h"
#include "base/minmax.h"
#include "sim/generate/random/random_world.h"
#include "sim/scenario/scenario.h"

static void put_fault(struct world *world, uint32_t kind, uint64_t at_ms)
{
    const struct fault_filter filter = {USE_SCATTERED, kind_set_of(kind),
                                        .without = world->processes > 1 ? NULL : "<link>"};
    const struct fault_form *form = fault_choose(&world->draws, &filter).form;
    const uint64_t left_ms = world->faults_end_ms - at_ms;

    if (form == NULL) {
        return;
    }
    random_put_at(world, at_ms);
    random_put(world, form->words);
    if (form->most_ms > 0) {
        const uint64_t for_ms = draws_spread(&world->draws, form->least_ms, form->most_ms);

        (void)random_put_if(world, 0, " for #ms", NUMBERS(MIN(for_ms, left_ms)));
    } else if (form->lasts != NULL) {
        draws_put(world->out, " for ");
        random_put(world, form->lasts);
    }
    draws_put(world->out, "\n");
}

static void put_event(struct world *world, uint64_t at_ms)
{
    static const char *const blows[] = {"crash self<power> for [5ms..3s]",
                                        "crash self<power> for [5ms..3s]",
                                        "crash self<power> for [5ms..3s]",
                                        "pause self for [5ms..3s]", "isolate self for [5ms..3s]"};
    uint64_t nth = draws_spread(&world->draws, 1, 20);

    random_put_at(world, at_ms);
    draws_put(world->out, "\non any ");
    random_put_moment(world);
    random_put_until(world, world->faults_end_ms - 1, nth); /* the repairs must not trigger it */
    random_put(world, blows[draws_below(&world->draws, ARRAY_COUNT(blows))]);
    draws_put(world->out, "\n");
}

void random_write_faults(void *context)
{
    struct world *world = context;
    const kind_set kinds = world->kinds & random_basic_kinds();
    const bool early = (world->drawn & KINDS_LIES) != 0 && !world->ask->traits.has_programs;

    for (uint32_t place = 0; place < world->order.count; place++) {
        const uint32_t kind = world->order.kinds[place];
        uint64_t count;

        random_part_enter_variant(&world->draws, PART_FAULTS, place);
        if (!kind_set_has(kinds, kind)) {
            continue;
        }
        count = draws_spread(&world->draws, 1, world->draws.parts[PART_FAULTS].items);
        count = random_scale_down(world, count);
        for (uint64_t i = 1; i <= count; i++) {
            uint64_t at_ms;

            random_part_enter_item(&world->draws, PART_FAULTS, place, i);
            at_ms = early ? random_choose_open_time(world)
                          : draws_between(&world->draws, 1, world->faults_end_ms);
            at_ms -= at_ms == world->faults_end_ms ? 1 : 0;
            if (kind == KIND_EVENT) {
                put_event(world, at_ms);
            } else {
                put_fault(world, kind, at_ms);
            }
        }
    }
}

/* ---- faults that are decided separately for each message, sync and power loss ---- */

/* The value is drawn even if it is not used, so that the other rates stay the same. */
static void put_rate(struct world *world, kind_set kinds, const char *key, const char *value)
{
    struct bytes *out = random_keep_if(world, kinds);

    if (!random_base_leaves_rate(world->ask->base, key)) {
        world->out = &world->text.omitted;
    }
    draws_put(world->out, " ");
    draws_put(world->out, key);
    draws_put(world->out, "=");
    random_put(world, value);
    world->out = out;
}

static void put_rates(struct world *world)
{
    static const struct {
        kind_set kind;
        const char *key, *value;
    } rates[] = {
        {BIT(LOSE), "lose", "[1..20]%"},        {BIT(DOUBLE), "dup", "[1..20]%"},
        {BIT(REORDER), "reorder", "[1..20]%"},  {BIT(LATE), "late", "[1..5]%"},
        {BIT(BREAK), "reset", "[50..1000]ppm"}, {BIT(CUT), "chop", "[1..20]%"},
        {BIT(POWER), "keep", "[1..100]%"},      {BIT(TEAR), "tear", "[1..100]%"},
    };
    /* Lossy links would keep a dense world from the healthy periods that its episodes need. */
    const kind_set kinds =
        world->drawn &
        (world->form == FORM_DENSE ? ~(BIT(LOSE) | BIT(BREAK) | BIT(LATE)) : KINDS_EVERY);
    const bool staggers = world->plot == PLOT_EPISODE;

    /* An episode needs servers that decide one after another, soon after their last vote. */
    put_rate(world, 0, "delay",
             staggers ? "[50us..500us]..[4ms..20ms]" : "[50us..500us]..[600us..20ms]");
    put_rate(world, 0, "sync", staggers ? "50us..100us" : "[50us..500us]..[600us..40ms]");
    for (uint32_t i = 0; i < ARRAY_COUNT(rates); i++) {
        if (draws_one_in(&world->draws, 2) && (kinds & rates[i].kind) != 0) {
            put_rate(world, rates[i].kind, rates[i].key, rates[i].value);
        }
    }
    put_rate(world, 0, "until", "heal");
}

void random_write_rates(struct world *world)
{
    struct bytes *out = world->out;

    if (world->ask->base == NULL || world->ask->base->fuzz == NULL) {
        draws_put(out, "fuzz      \n");
    }
    world->out = &world->rates;
    random_part_enter(&world->draws, PART_RATES);
    if (world->form == FORM_CALIBRATION) {
        put_rate(world, 0, "delay", "200us..2ms");
        put_rate(world, 0, "sync", "200us..4ms");
    } else {
        put_rates(world);
    }
    world->out = out;
}
