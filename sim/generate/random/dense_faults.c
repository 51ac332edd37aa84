/* dense_faults.c - the faults of a dense world. */
#include "sim/generate/random/dense.h"

void dense_begin_action(struct dense *dense)
{
    draws_put(dense->world->out, dense->open ? " " : "          ");
    dense->open = false;
}

void dense_put_action(struct dense *dense, const char *words, uint64_t number)
{
    dense_begin_action(dense);
    (void)random_put_if(dense->world, 0, words, &number);
    draws_put(dense->world->out, "\n");
}

static kind_set await_end(struct dense *dense, kind_set kinds, uint64_t for_ms)
{
    random_await(dense->world, dense->least_ms + for_ms);
    if ((kinds & (BIT(CUT) | BIT(LOSE))) != 0) {
        random_await_retransmission(dense->world, dense->least_ms + for_ms, for_ms);
    }
    return kinds;
}

kind_set dense_put_row(struct dense *dense, const struct random_row *row, uint64_t for_ms)
{
    if (row == NULL) {
        return 0;
    }
    dense_put_action(dense, row->words, for_ms);
    return await_end(dense, row->kinds, for_ms);
}

kind_set dense_put_fault(struct dense *dense, enum fault_use use, kind_set kinds, uint64_t for_ms)
{
    struct world *world = dense->world;
    const struct fault_choice fault = random_choose_fault(
        world, use, random_has(world, BIT(CRASH)) ? kinds : kinds & ~KINDS_CRASH);

    if (fault.form == NULL) {
        return 0;
    }
    dense_begin_action(dense);
    random_put_fault(world, fault.form, for_ms);
    return await_end(dense, fault.form->end == END_START ? BIT(CRASH) : kind_set_of(fault.kind),
                     for_ms);
}

/* ---- outages ---- */

struct outage dense_begin_outage(struct dense *dense, bool clean)
{
    const struct outage outage = {
        dense_put_fault(dense, USE_OUTAGE, clean ? BIT(CRASH) | BIT(CUT) : KINDS_EVERY, 0),
        dense->expected_ms};

    if (outage.kinds == BIT(CUT) && !clean && dense_one_in(dense, 2)) {
        (void)dense_put_fault(dense, USE_DELUSION, KINDS_EVERY,
                              dense->failover_ms + dense_draw_outage(dense) / 2);
    }
    return outage;
}

void dense_end_outage(struct dense *dense, struct outage outage, struct span servers)
{
    struct world *world = dense->world;
    const struct span focus = world->focus;

    world->focus = servers;
    if ((outage.kinds & BIT(CRASH)) != 0) {
        dense_put_action(dense, "start <focus>", 0);
    }
    if ((outage.kinds & BIT(PAUSE)) != 0) {
        dense_put_action(dense, "resume <focus>", 0);
    }
    if ((outage.kinds & BIT(CUT)) != 0) {
        dense_put_action(dense, "heal <focus> <-> everyone", 0);
        random_await_retransmission(world, dense->least_ms, dense->expected_ms - outage.began_ms);
    }
    world->focus = focus;
}

/* ---- faults that end by themselves ---- */

void dense_impair(struct dense *dense, uint64_t for_ms)
{
    if (!dense->at_file || dense_put_fault(dense, USE_AT_FILE, KINDS_EVERY, for_ms) == 0) {
        (void)dense_put_fault(dense, USE_IMPAIRMENT, KINDS_EVERY, for_ms);
    }
}

void dense_slow_down(struct dense *dense, uint64_t for_ms)
{
    (void)dense_put_fault(dense, USE_SLOWNESS, KINDS_EVERY, for_ms);
}

bool dense_interrupt(struct dense *dense)
{
    const uint64_t for_ms = draws_spread(&dense->world->draws, 2, 127);

    if (dense_put_fault(dense, USE_INTERRUPTION, KINDS_EVERY, for_ms) != BIT(CRASH)) {
        return false;
    }
    if (dense->may_lose_leader && dense->world->leader.len > 0 && dense_one_in(dense, 3)) {
        dense_wait(dense, 0);
        (void)dense_put_row(dense, &(struct random_row){BIT(CRASH), "crash leader for #ms"},
                            dense_draw_outage(dense));
    }
    dense_wait(dense, for_ms);
    return true;
}

bool dense_strike(struct dense *dense)
{
    const bool interrupts = random_has(dense->world, BIT(CRASH) | BIT(BREAK)) &&
                            !dense_one_in(dense, dense->at_file ? 2 : 4);

    if (!interrupts || dense_one_in(dense, 3)) {
        const uint64_t for_ms =
            dense_one_in(dense, 4) ? dense_draw_outage(dense) : dense_draw_moment(dense);

        dense_impair(dense, for_ms + 1);
        dense_wait(dense, for_ms);
    }
    return interrupts && dense_interrupt(dense);
}
