/* series_faults.c - the faults of a dense world. */
#include "sim/search/random/series.h"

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

static kind_set await_end(struct series *series, kind_set kinds, uint64_t for_ms)
{
    random_await(series->world, series->least_ms + for_ms);
    if ((kinds & (BIT(CUT) | BIT(LOSE))) != 0) {
        random_await_retransmission(series->world, series->least_ms + for_ms, for_ms);
    }
    return kinds;
}

kind_set series_put_row(struct series *series, const struct random_row *row, uint64_t for_ms)
{
    if (row == NULL) {
        return 0;
    }
    series_put_action(series, row->words, for_ms);
    return await_end(series, row->kinds, for_ms);
}

kind_set series_put_fault(struct series *series, enum fault_use use, kind_set kinds,
                          uint64_t for_ms)
{
    struct world *world = series->world;
    const struct fault_choice fault = random_choose_fault(
        world, use, random_has(world, BIT(CRASH)) ? kinds : kinds & ~KINDS_CRASH);

    if (fault.form == NULL) {
        return 0;
    }
    series_begin_action(series);
    random_put_fault(world, fault.form, for_ms);
    return await_end(series, fault.form->end == END_START ? BIT(CRASH) : kind_set_of(fault.kind),
                     for_ms);
}

/* ---- outages ---- */

struct outage series_begin_outage(struct series *series, bool clean)
{
    const struct outage outage = {
        series_put_fault(series, USE_OUTAGE, clean ? BIT(CRASH) | BIT(CUT) : KINDS_EVERY, 0),
        series->expected_ms};

    if (outage.kinds == BIT(CUT) && !clean && series_one_in(series, 2)) {
        (void)series_put_fault(series, USE_DELUSION, KINDS_EVERY,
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

void series_impair(struct series *series, uint64_t for_ms)
{
    if (!series->at_file || series_put_fault(series, USE_AT_FILE, KINDS_EVERY, for_ms) == 0) {
        (void)series_put_fault(series, USE_IMPAIRMENT, KINDS_EVERY, for_ms);
    }
}

void series_slow_down(struct series *series, uint64_t for_ms)
{
    (void)series_put_fault(series, USE_SLOWNESS, KINDS_EVERY, for_ms);
}

bool series_interrupt(struct series *series)
{
    const uint64_t for_ms = draws_spread(&series->world->draws, 2, 127);

    if (series_put_fault(series, USE_INTERRUPTION, KINDS_EVERY, for_ms) != BIT(CRASH)) {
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
