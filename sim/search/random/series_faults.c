/* series_faults.c - the faults of a dense world. In the tables, # is the duration, and a row is
 * repeated to make it more frequent. */
#include "base/array.h"
#include "sim/search/random/series.h"

#define CHOOSE(series, rows) random_choose_row((series)->world, rows, ARRAY_COUNT(rows))

void series_begin_action(struct series *series)
{
    draws_put(series->world->out, series->open ? " " : "          ");
    series->open = false;
}

void series_put_action(struct series *series, const char *words, uint64_t number)
{
    series_begin_action(series);
    (void)random_put_if(series->world, 0, words, &number);
    draws_put(series->world->out, "\n");
}

kind_set series_put_row(struct series *series, const struct random_row *row, uint64_t for_ms)
{
    if (row == NULL) {
        return 0;
    }
    series_put_action(series, row->words, for_ms);
    random_await(series->world, series->least_ms + for_ms);
    if ((row->kinds & (BIT(CUT) | BIT(LOSE))) != 0) {
        random_await_retransmission(series->world, series->least_ms + for_ms, for_ms);
    }
    return row->kinds;
}

/* ---- outages ---- */

/* Only the last row is not covered by survives=. */
static const struct random_row outages[] = {
    {BIT(CRASH), "crash <focus>"},        {BIT(CRASH), "crash <focus><power>"},
    {BIT(CRASH), "crash <focus><power>"}, {BIT(CUT), "cut <focus> <-> all"},
    {BIT(CUT), "cut <focus> <-> all"},    {BIT(CUT), "cut <focus> <-> all"},
    {BIT(CUT), "isolate <focus>"},        {BIT(PAUSE), "pause <focus>"},
};

/* A server that is cut off does not notice that in time. */
static const struct random_row delusions[] = {
    {BIT(PAUSE), "pause <focus> for #ms"},
    {BIT(DISK_STUCK), "stuck <focus> for #ms"},
    {BIT(CLOCK_JUMP), "skew <focus> -[4s..8s] for #ms"},
    {BIT(CLOCK_STOPS), "freeze-clock <focus> for #ms"},
    {BIT(CLOCK_STOPS), "freeze-clock <focus> for #ms"},
};

struct outage series_begin_outage(struct series *series, bool clean)
{
    const struct random_row *row =
        random_choose_row(series->world, outages, ARRAY_COUNT(outages) - (clean ? 1 : 0));
    const struct outage outage = {series_put_row(series, row, 0), series->expected_ms};

    if (outage.kinds == BIT(CUT) && !clean && series_one_in(series, 2)) {
        (void)series_put_row(series, CHOOSE(series, delusions),
                             series->failover_ms + series_draw_outage(series) / 2);
    }
    return outage;
}

void series_end_outage(struct series *series, struct outage outage, struct span servers)
{
    struct world *world = series->world;
    const struct span focus = world->focus;

    world->focus = servers;
    if ((outage.kinds & BIT(CRASH)) != 0) {
        series_put_action(series, "start <focus>", 0);
    }
    if ((outage.kinds & BIT(PAUSE)) != 0) {
        series_put_action(series, "resume <focus>", 0);
    }
    if ((outage.kinds & BIT(CUT)) != 0) {
        series_put_action(series, "heal <focus> <-> everyone", 0);
        random_await_retransmission(world, series->least_ms, series->expected_ms - outage.began_ms);
    }
    world->focus = focus;
}

/* ---- faults that end by themselves ---- */

/* A clock that is set back by more could delay timers beyond the recovery time. */
static const struct random_row impairments[] = {
    {BIT(CUT), "cut <focus> -> all for #ms"},
    {BIT(CUT), "cut all -> <focus> for #ms"},
    {BIT(CUT), "cut <focus> <-> <name> for #ms"},
    {BIT(PAUSE), "pause <focus> for #ms"},
    {BIT(HOLD), "hold <focus> -> [all|everyone] for #ms"},
    {BIT(HOLD), "hold all -> <focus> for #ms"},
    {BIT(SLOW_LINK), "delay <focus> <-> all [1ms..50ms]..[60ms..900ms] for #ms"},
    {BIT(LOSE), "drop <focus> <-> all [10..60]% for #ms"},
    {BIT(DISK_STUCK), "stuck <focus> for #ms"},
    {BIT(DISK_SLOW), "slow <focus> [10ms..50ms]..[60ms..2s] for #ms"},
    {BIT(STALL), "stall-threads <focus> [1ms..10ms]..[20ms..500ms] rate=[5|10|30]% for #ms"},
    {BIT(STALL), "stall-threads <focus> [1ms..10ms]..[20ms..500ms] rate=[5|10|30]% for #ms"},
    {BIT(CLOCK_JUMP), "skew <focus> [+|-][500ms..8s] for #ms"},
    {BIT(CLOCK_DRIFT), "drift <focus> [+|-]5% for #ms"},
    {BIT(CLOCK_STOPS), "freeze-clock <focus> for #ms"},
};

static const struct random_row disk_impairments[] = {
    {BIT(DISK_STUCK), "stuck <focus> for #ms"},
    {BIT(DISK_ERROR), "eio <focus> for #ms"},
    {BIT(DISK_FULL), "full <focus> for #ms"},
    {BIT(SYNC_FAILS), "fail-fsync <focus> for #ms"},
    {BIT(SYNC_FAILS), "fail-fsync <focus> for #ms"},
};

static const struct random_row interruptions[] = {
    {BIT(CRASH), "crash <focus> for #ms"},
    {BIT(CRASH) | BIT(POWER), "crash <focus> power for #ms"},
    {BIT(CRASH) | BIT(POWER), "crash <focus> disk=lose-unsynced for #ms"},
    {BIT(CRASH) | BIT(POWER), "crash <focus> disk=lose-unsynced for #ms"},
    {BIT(CRASH) | BIT(TEAR), "crash <focus> disk=tear for #ms"},
    {BIT(CRASH), "crash all<power> for #ms"},
    {BIT(BREAK), "break <focus> <-> everyone"},
};

static const struct random_row slownesses[] = {
    {BIT(DISK_SLOW), "slow all 20ms..[40ms..160ms] for #ms"},
    {BIT(SLOW_LINK), "delay all <-> all 10ms..[40ms..160ms] for #ms"},
    {BIT(STALL), "stall-threads all 1ms..[20ms..160ms] rate=[3|10|20]% for #ms"},
};

void series_impair(struct series *series, uint64_t for_ms)
{
    const struct random_row *row = series->at_file ? CHOOSE(series, disk_impairments) : NULL;

    (void)series_put_row(series, row != NULL ? row : CHOOSE(series, impairments), for_ms);
}

void series_slow_down(struct series *series, uint64_t for_ms)
{
    (void)series_put_row(series, CHOOSE(series, slownesses), for_ms);
}

bool series_interrupt(struct series *series)
{
    const struct random_row *row = CHOOSE(series, interruptions);
    const uint64_t for_ms = draws_spread(&series->world->draws, 2, 127);

    if ((series_put_row(series, row, for_ms) & BIT(CRASH)) == 0) {
        return false;
    }
    if (series->may_lose_leader && series->world->leader.len > 0 && series_one_in(series, 3)) {
        series_wait(series, 0);
        (void)series_put_row(series, &(struct random_row){BIT(CRASH), "crash leader for #ms"},
                             series_draw_outage(series));
    }
    series_wait(series, for_ms);
    return true;
}

bool series_strike(struct series *series)
{
    const bool interrupts = random_has(series->world, BIT(CRASH) | BIT(BREAK)) &&
                            !series_one_in(series, series->at_file ? 2 : 4);

    if (!interrupts || series_one_in(series, 3)) {
        const uint64_t for_ms =
            series_one_in(series, 4) ? series_draw_outage(series) : series_draw_moment(series);

        series_impair(series, for_ms + 1);
        series_wait(series, for_ms);
    }
    return interrupts && series_interrupt(series);
}
