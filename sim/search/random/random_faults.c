/* random_faults.c - faults that are independent of each other, each at a random time or event. */
#include "base/array.h"
#include "sim/scenario/scenario.h"
#include "sim/search/random/random_world.h"

static const struct {
    enum kind kind;
    const char *words;
} faults[] = {
    {KIND_CRASH, "crash <server><power> for [5ms..5s]"},
    {KIND_CRASH, "crash <server><power> for [5ms..5s]"},
    {KIND_CRASH, "crash all<power> for [5ms..1s]"},
    {KIND_PAUSE, "pause <server> for [5ms..5s]"},
    {KIND_CUT, "cut <link> for [5ms..5s]"},
    {KIND_CUT, "isolate <server> for [5ms..5s]"},
    {KIND_HOLD, "hold <link> for [5ms..5s]"},
    {KIND_BREAK, "break <link>"},
    {KIND_SLOW_LINK, "delay <link> [1ms..50ms]..[60ms..900ms] for [200ms..3s]"},
    {KIND_LATE, "late <link> [5..40]% for [200ms..5s]"},
    {KIND_LOSE, "drop <link> [5..100]% for [50ms..3s]"},
    {KIND_DISK_ERROR, "eio <server> for [5ms..2s]"},
    {KIND_DISK_FULL, "full <server> for [5ms..2s]"},
    {KIND_DISK_STUCK, "stuck <server> for [5ms..3s]"},
    {KIND_DISK_SLOW, "slow <server> [1ms..30ms]..[40ms..800ms] for [200ms..3s]"},
    {KIND_SYNC_FAILS, "fail-fsync <server> for [5ms..1s]"},
    {KIND_CLOCK_JUMP, "jump <server> +[10ms..10m]"},
    {KIND_CLOCK_JUMP, "jump <server> -[10ms..10m]"},
    {KIND_CLOCK_DRIFT, "drift <server> +[100..50000]ppm"},
    {KIND_CLOCK_DRIFT, "drift <server> -[100..50000]ppm"},
    {KIND_CLOCK_STOPS, "freeze-clock <server> for [50ms..8s]"},
    {KIND_MEMORY, "starve <server> nth=[1..300] for [500ms..5s]"},
};

/* The repairs at the end of the faults do not end these, so they must end by themselves. */
#define KINDS_LASTING (BIT(CLOCK_DRIFT) | BIT(CLOCK_STOPS) | BIT(MEMORY))

/* Shorten the fault in the line that begins at `line`, so that it lasts at most `most_ms`. */
static void limit_duration(struct world *world, size_t line, uint64_t most_ms)
{
    struct bytes *out = world->out;
    size_t word = out->len;
    int64_t time_us;

    while (word > line && out->at[word - 1] != ' ') {
        word--;
    }
    if (!scn_read_time(bytes_tail(out, word), false, &time_us)) {
        draws_put(out, " for ");
    } else if ((uint64_t)time_us > most_ms * 1000) {
        out->len = word;
    } else {
        return;
    }
    draws_put_u64(out, most_ms);
    draws_put(out, "ms");
}

static void put_fault(struct world *world, enum kind kind, uint64_t at_ms)
{
    uint32_t rows[ARRAY_COUNT(faults)];
    uint32_t count = 0;
    size_t line = world->out->len;

    for (uint32_t i = 0; i < ARRAY_COUNT(faults); i++) {
        if (faults[i].kind == kind &&
            (world->processes > 1 || strstr(faults[i].words, "<link>") == NULL)) {
            rows[count++] = i;
        }
    }
    if (count > 0) {
        random_put_at(world, at_ms);
        random_put(world, faults[rows[draws_below(&world->draws, count)]].words);
        if ((KINDS_LASTING >> kind & 1) != 0) {
            limit_duration(world, line, world->calm_ms - at_ms);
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

static void put_parameter(struct world *world, uint64_t kind, const char *words)
{
    bool some = draws_one_in(&world->draws, 2);
    size_t len = world->out->len;

    /* Lossy links would keep a dense world from the healthy periods that its episodes need. */
    if (world->form == FORM_DENSE && (kind & (BIT(LOSE) | BIT(BREAK))) != 0) {
        return;
    }
    if (some && (world->drawn & kind) != 0) { /* so that `omit` does not change the other rates */
        random_put(world, words);
        world->out->len = random_has(world, kind) ? world->out->len : len;
    }
}

void random_write_fuzz_line(struct world *world)
{
    random_part_enter(&world->draws, PART_RATES);
    if (world->form == FORM_CALIBRATION) {
        draws_put(world->out, "fuzz      delay=200us..2ms sync=200us..4ms\n");
        return;
    }
    random_put(world,
               "fuzz      delay=[50us..500us]..[600us..20ms] sync=[50us..500us]..[600us..40ms]");
    put_parameter(world, BIT(LOSE), " lose=[1..20]%");
    put_parameter(world, BIT(DOUBLE), " dup=[1..20]%");
    put_parameter(world, BIT(REORDER), " reorder=[1..20]%");
    put_parameter(world, BIT(LATE), " late=[1..5]%");
    put_parameter(world, BIT(BREAK), " reset=[50..1000]ppm");
    put_parameter(world, BIT(CUT), " chop=[1..20]%");
    put_parameter(world, BIT(POWER), " keep=[1..100]%");
    put_parameter(world, BIT(TEAR), " tear=[1..100]%");
    draws_put(world->out, " until=heal\n");
}
