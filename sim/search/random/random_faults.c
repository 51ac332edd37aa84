/* random_faults.c - faults that are independent of each other, each at a random time or event. */
#include "base/array.h"
#include "sim/scenario/scenario.h"
#include "sim/search/random/random_world.h"

struct fault_row {
    enum kind kind;
    const char *words;
    /* The repairs do not end every fault. Such a row has the range of its duration here. */
    uint64_t least_ms, most_ms;
};
#define UNTIL_CALM .least_ms = UINT32_MAX, .most_ms = UINT32_MAX

static const struct fault_row faults[] = {
    {KIND_CRASH, .words = "crash <server><power> for [5ms..5s]"},
    {KIND_CRASH, .words = "crash <server><power> for [5ms..5s]"},
    {KIND_CRASH, .words = "crash all<power> for [5ms..1s]"},
    {KIND_PAUSE, .words = "pause <server> for [5ms..5s]"},
    {KIND_CUT, .words = "cut <link> for [5ms..5s]"},
    {KIND_CUT, .words = "isolate <server> for [5ms..5s]"},
    {KIND_HOLD, .words = "hold <link> for [5ms..5s]"},
    {KIND_BREAK, .words = "break <link>"},
    {KIND_SLOW_LINK, .words = "delay <link> [1ms..50ms]..[60ms..900ms] for [200ms..3s]"},
    {KIND_LATE, .words = "late <link> [5..40]% for [200ms..5s]"},
    {KIND_LOSE, .words = "drop <link> [5..100]% for [50ms..3s]"},
    {KIND_DISK_ERROR, .words = "eio <server> for [5ms..2s]"},
    {KIND_DISK_FULL, .words = "full <server> for [5ms..2s]"},
    {KIND_DISK_STUCK, .words = "stuck <server> for [5ms..3s]"},
    {KIND_DISK_SLOW, .words = "slow <server> [1ms..30ms]..[40ms..800ms] for [200ms..3s]"},
    {KIND_SYNC_FAILS, .words = "fail-fsync <server> for [5ms..1s]"},
    {KIND_CLOCK_JUMP, .words = "jump <server> +[10ms..10m]"},
    {KIND_CLOCK_JUMP, .words = "jump <server> -[10ms..10m]"},
    {KIND_CLOCK_DRIFT, .words = "drift <server> +[100..50000]ppm", UNTIL_CALM},
    {KIND_CLOCK_DRIFT, .words = "drift <server> -[100..50000]ppm", UNTIL_CALM},
    {KIND_CLOCK_STOPS, .words = "freeze-clock <server>", .least_ms = 50, .most_ms = 8000},
    {KIND_MEMORY, .words = "starve <server> nth=[1..300]", .least_ms = 500, .most_ms = 5000},
};

static void put_duration(struct world *world, const struct fault_row *row, uint64_t left_ms)
{
    const uint64_t for_ms = draws_spread(&world->draws, row->least_ms, row->most_ms);

    (void)random_put_if(world, 0, " for #ms", NUMBERS(for_ms < left_ms ? for_ms : left_ms));
}

static void put_fault(struct world *world, enum kind kind, uint64_t at_ms)
{
    uint32_t rows[ARRAY_COUNT(faults)];
    uint32_t count = 0;

    for (uint32_t i = 0; i < ARRAY_COUNT(faults); i++) {
        if (faults[i].kind == kind &&
            (world->processes > 1 || strstr(faults[i].words, "<link>") == NULL)) {
            rows[count++] = i;
        }
    }
    if (count > 0) {
        const struct fault_row *row = &faults[rows[draws_below(&world->draws, count)]];

        random_put_at(world, at_ms);
        random_put(world, row->words);
        if (row->most_ms > 0) {
            put_duration(world, row, world->calm_ms - at_ms);
        }
        draws_put(world->out, "\n");
    }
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
    random_put_until(world, world->calm_ms - 1, nth); /* the repairs must not trigger it */
    random_put(world, blows[draws_below(&world->draws, ARRAY_COUNT(blows))]);
    draws_put(world->out, "\n");
}

void random_write_faults(void *context)
{
    struct world *world = context;

    for (uint32_t kind = 0; kind < KIND_LIE; kind++) {
        uint64_t count;

        random_part_enter_variant(&world->draws, PART_FAULTS, kind);
        if ((world->kinds >> kind & 1) == 0) {
            continue;
        }
        count = draws_spread(&world->draws, 1, world->draws.parts[PART_FAULTS].items);
        for (uint64_t i = 1; i <= count; i++) {
            uint64_t at_ms;

            random_part_enter_item(&world->draws, PART_FAULTS, kind, i);
            at_ms = draws_between(&world->draws, 1, world->calm_ms);
            at_ms -= at_ms == world->calm_ms ? 1 : 0;
            if (kind == KIND_EVENT) {
                put_event(world, at_ms);
            } else {
                put_fault(world, (enum kind)kind, at_ms);
            }
        }
    }
}

/* ---- faults that are decided separately for each message, sync and power loss ---- */

/* The value is drawn even if it is not used, so that the other rates stay the same. */
static void put_rate(struct world *world, uint64_t kinds, const char *key, const char *value)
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
        uint64_t kind;
        const char *key, *value;
    } rates[] = {
        {BIT(LOSE), "lose", "[1..20]%"},        {BIT(DOUBLE), "dup", "[1..20]%"},
        {BIT(REORDER), "reorder", "[1..20]%"},  {BIT(LATE), "late", "[1..5]%"},
        {BIT(BREAK), "reset", "[50..1000]ppm"}, {BIT(CUT), "chop", "[1..20]%"},
        {BIT(POWER), "keep", "[1..100]%"},      {BIT(TEAR), "tear", "[1..100]%"},
    };
    /* Lossy links would keep a dense world from the healthy periods that its episodes need. */
    const uint64_t kinds =
        world->drawn & (world->form == FORM_DENSE ? ~(BIT(LOSE) | BIT(BREAK)) : UINT64_MAX);

    put_rate(world, 0, "delay", "[50us..500us]..[600us..20ms]");
    put_rate(world, 0, "sync", "[50us..500us]..[600us..40ms]");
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
