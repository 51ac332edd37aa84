#include "sim/runner/lines/runner_workload.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/runner/lines/runner_chain.h"
#include "sim/runner/lines/runner_meter.h"
#include "sim/runner/runner_role.h"

#define ANY_RELATION (SCN_BELOW | SCN_AT_BOUND | SCN_ABOVE)

RUN_STRUCT_SIZE(meters);

static const struct scn_measure everything = {
    .kind = SCN_MEASURE_GAP, .name = SCN_NONE, .until_us = UINT64_MAX};

/* ---- counting ---- */

void run_workload_make(struct run *run)
{
    const struct scenario *scenario = run->scenario;
    const struct run_where nowhere = {.self = SIM_NONE, .peer = SIM_NONE};

    run->meters->elected_state = scn_elected_state(scenario->guest);
    run->meters->at = run_get(run, (scenario->measure_count + 1) * sizeof(*run->meters->at));
    if (run->meters->at == NULL) {
        return;
    }
    run->meters->count = scenario->measure_count + 1;
    run->meters->at[scenario->measure_count].measure = &everything; /* for the summary */
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_measure *measure = scenario->lines[i].condition.measure;

        if (measure != NULL) {
            run->meters->at[measure->index].measure = measure;
            run_resolve(run, &measure->roles, &nowhere, NULL,
                        &run->meters->at[measure->index].processes);
        }
    }
}

static bool in_window(const struct scn_measure *measure, uint64_t at_us)
{
    return at_us >= measure->from_us && at_us <= measure->until_us;
}

/* Does the operation match the `of` part of the condition? */
static bool belongs(const struct run *run, const struct run_meter *meter, const struct guest_op *op)
{
    const struct scn_measure *measure = meter->measure;

    if (op->verb == UINT32_MAX) {
        return false;
    }
    if (measure->name != SCN_NONE) {
        return span_equal(op->label, run->scenario->names[measure->name].text);
    }
    return measure->roles.count == 0 || guest_set_has(&meter->processes, op->process);
}

static bool selects(const struct run *run, const struct run_meter *meter, const struct guest_op *op)
{
    return belongs(run, meter, op) && in_window(meter->measure, op->begin_us);
}

/* Until when the line that is acting now repeats its action; 0 if it is not an `every` line. */
static uint64_t repeats_until_us(const struct run *run)
{
    const struct scn_line *line = run_acting_head(run);

    if (line == NULL || line->kind != SCN_EVERY) {
        return 0;
    }
    return line->until_us == 0 ? UINT64_MAX : line->until_us;
}

static void write_begun(struct run_meter *meter, const struct guest_op *op, uint64_t until_us)
{
    const struct scn_measure *measure = meter->measure;

    if (in_window(measure, op->begin_us)) {
        /* If the workload began before the window, a gap can start with the window. */
        if (meter->writes == 0) {
            meter->gap_from_us =
                meter->repeat_until_us > measure->from_us ? measure->from_us : op->begin_us;
        }
        meter->writes++;
        meter->writes_pending++;
    }
    until_us = MIN(until_us, measure->until_us);
    if (until_us > meter->repeat_until_us) {
        meter->repeat_until_us = until_us;
    }
}

void run_workload_begun(struct run *run, const struct guest_op *op)
{
    for (uint32_t i = 0; i < run->meters->count; i++) {
        struct run_meter *meter = &run->meters->at[i];

        if (!belongs(run, meter, op)) {
            continue;
        }
        if (run->scenario->guest->verbs[op->verb].writes) {
            write_begun(meter, op, repeats_until_us(run));
        }
        if (in_window(meter->measure, op->begin_us)) {
            meter->first_us = meter->counts.operations++ == 0 ? op->begin_us : meter->first_us;
            meter->counts.pending++;
        }
    }
}

static uint64_t gap_us(const struct workload_gap *gap)
{
    return gap->to_us - gap->from_us;
}

static void write_ended(struct run_meter *meter, const struct guest_op *op)
{
    const struct workload_gap gap = {.from_us = meter->gap_from_us, .to_us = op->end_us};

    meter->writes_pending--;
    meter->write_lost = op->fate != GUEST_OP_OK;
    if (op->fate != GUEST_OP_OK) {
        return;
    }
    if (meter->writes_acknowledged == 0 || gap_us(&gap) > gap_us(&meter->longest)) {
        meter->longest = gap;
    }
    meter->writes_acknowledged++;
    meter->gap_from_us = op->end_us;
}

static uint32_t errors_of(const struct run_meter *meter)
{
    enum scn_measure_kind kind = meter->measure->kind;

    return (kind == SCN_MEASURE_UNKNOWN ? 0 : meter->counts.failed) +
           (kind == SCN_MEASURE_FAILED ? 0 : meter->counts.unknown);
}

static void op_ended(struct run_meter *meter, const struct guest_op *op)
{
    uint64_t took_us = op->end_us - op->begin_us;

    if (errors_of(meter) == 0) {
        meter->first_error_us = op->end_us;
    }
    meter->last_us = op->end_us;
    meter->counts.pending--;
    meter->counts.failed += op->fate == GUEST_OP_FAILED ? 1 : 0;
    meter->counts.unknown += op->fate == GUEST_OP_UNKNOWN ? 1 : 0;
    meter->overdue -= op->tag <= meter->aged ? 1 : 0;
    if (op->fate == GUEST_OP_OK) {
        meter->counts.acknowledged++;
        meter->faster += took_us < meter->measure->bound ? 1 : 0;
        meter->as_fast += took_us == meter->measure->bound ? 1 : 0;
    }
}

void run_workload_ended(struct run *run, const struct guest_op *op)
{
    for (uint32_t i = 0; i < run->meters->count; i++) {
        struct run_meter *meter = &run->meters->at[i];
        bool writes;

        if (!selects(run, meter, op)) {
            continue;
        }
        writes = run->scenario->guest->verbs[op->verb].writes;
        op_ended(meter, op);
        if (writes) {
            write_ended(meter, op);
        }
        if (op->begin_us > meter->measured_us &&
            (meter->measure->kind != SCN_MEASURE_GAP || (writes && op->fate == GUEST_OP_OK))) {
            meter->measured_us = op->begin_us;
        }
    }
}

void run_workload_state(struct run *run, uint32_t process, uint32_t state)
{
    for (uint32_t i = 0; state == run->meters->elected_state && i < run->meters->count; i++) {
        struct run_meter *meter = &run->meters->at[i];

        if (in_window(meter->measure, sim_now(run->sim))) {
            meter->elections++;
            meter->elected = process;
            meter->elected_us = sim_now(run->sim);
        }
    }
}

/* ---- values ---- */

/* The time after the last acknowledged write is a gap while the workload still tries to write, or
 * if its last attempt did not succeed. */
static struct workload_gap longest_gap(const struct run *run, const struct run_meter *meter)
{
    struct workload_gap open = {
        .from_us = meter->gap_from_us, .to_us = sim_now(run->sim), .open = true};

    if (meter->writes_pending == 0 && !meter->write_lost && meter->repeat_until_us < open.to_us) {
        open.to_us = MAX(meter->repeat_until_us, open.from_us);
    } else if (meter->writes_pending == 0 && meter->measure->until_us < open.to_us) {
        open.to_us = MAX(meter->measure->until_us, open.from_us);
    }
    return meter->writes_acknowledged == 0 || gap_us(&open) > gap_us(&meter->longest)
               ? open
               : meter->longest;
}

/* The time in which the workload was active. An operation that waits extends it. */
static uint64_t active_us(const struct run *run, const struct run_meter *meter)
{
    return (meter->counts.pending > 0 ? sim_now(run->sim) : meter->last_us) - meter->first_us;
}

static uint64_t per_kilosecond(const struct run *run, const struct run_meter *meter)
{
    uint64_t time_us = active_us(run, meter);

    return time_us == 0 ? 0 : (uint64_t)meter->counts.acknowledged * 1000000000 / time_us;
}

/* The position of a percentile among the sorted operations, from 1 (the nearest-rank method). */
static uint32_t rank_of(const struct run_meter *meter, uint32_t rank_ppm)
{
    return (uint32_t)(((uint64_t)meter->counts.operations * rank_ppm + SCN_WHOLE_PPM - 1) /
                      SCN_WHOLE_PPM);
}

/* The operation at a percentile of the latencies; NULL if it was not acknowledged. Each pass at
 * least halves the range of latencies that is left, and no memory is needed. */
static const struct guest_op *percentile_op(const struct run *run, const struct run_meter *meter,
                                            uint32_t rank_ppm)
{
    uint32_t rank = rank_of(meter, rank_ppm);
    const struct guest_op *found = NULL;
    uint64_t low_us = 0;
    uint64_t high_us = sim_now(run->sim);

    if (rank > meter->counts.acknowledged) {
        return NULL;
    }
    while (found == NULL || low_us < high_us) {
        uint64_t middle_us = low_us + (high_us - low_us) / 2;
        const struct guest_op *below = NULL; /* the slowest one up to middle_us */
        uint64_t above_us = UINT64_MAX;      /* the next latency after middle_us */
        uint32_t count = 0;

        for (uint32_t i = 0; i < run->op_count; i++) {
            const struct guest_op *op = run->ops[i];
            uint64_t took_us = op->end_us - op->begin_us;

            if (op->fate != GUEST_OP_OK || !selects(run, meter, op)) {
                continue;
            }
            if (took_us > middle_us) {
                above_us = MIN(took_us, above_us);
                continue;
            }
            count++;
            below = below == NULL || took_us > below->end_us - below->begin_us ? op : below;
        }
        if (below != NULL && count >= rank) {
            found = below;
            high_us = below->end_us - below->begin_us;
        } else {
            low_us = above_us;
        }
    }
    return found;
}

/* ---- conditions ---- */

static uint32_t relation(uint64_t value, uint64_t bound)
{
    return value < bound ? SCN_BELOW : (value == bound ? SCN_AT_BOUND : SCN_ABOVE);
}

/* The relations from `low` to `high`. */
static uint32_t between(uint32_t low, uint32_t high)
{
    ENSURE(low <= high);
    return 2 * high - low;
}

static uint32_t latency_relation(const struct run_meter *meter, uint32_t faster)
{
    uint32_t rank = rank_of(meter, meter->measure->rank_ppm);

    return rank <= faster ? SCN_BELOW
                          : (rank <= faster + meter->as_fast ? SCN_AT_BOUND : SCN_ABOVE);
}

/* At best, every pending operation that is not yet overdue is acknowledged in time. */
static uint32_t latency_relations(const struct run *run, struct run_meter *meter)
{
    for (; meter->aged < run->op_count; meter->aged++) {
        const struct guest_op *op = run->ops[meter->aged];

        if (sim_now(run->sim) - op->begin_us <= meter->measure->bound) {
            break;
        }
        meter->overdue += op->fate == GUEST_OP_OPEN && selects(run, meter, op) ? 1 : 0;
    }
    return between(latency_relation(meter, meter->faster + meter->counts.pending - meter->overdue),
                   latency_relation(meter, meter->faster));
}

static uint32_t error_relation(const struct run_meter *meter, uint64_t errors)
{
    const struct scn_measure *measure = meter->measure;

    return measure->share
               ? relation(errors * SCN_WHOLE_PPM, measure->bound * meter->counts.operations)
               : relation(errors, measure->bound);
}

static uint32_t gap_relations(const struct run *run, const struct run_meter *meter)
{
    struct workload_gap gap = longest_gap(run, meter);
    uint32_t now = relation(gap_us(&gap), meter->measure->bound);

    return meter->writes_acknowledged == 0 ? between(now, SCN_ABOVE) : now;
}

static bool is_empty(const struct run *run, const struct run_meter *meter)
{
    if (meter->measure->kind == SCN_MEASURE_ELECTIONS) {
        return sim_now(run->sim) < meter->measure->from_us;
    }
    return (meter->measure->kind == SCN_MEASURE_GAP ? meter->writes : meter->counts.operations) ==
           0;
}

static uint32_t relations(const struct run *run, struct run_meter *meter)
{
    run_meter_evaluated(run, meter);
    if (is_empty(run, meter)) {
        return ANY_RELATION;
    }
    switch (meter->measure->kind) {
    case SCN_MEASURE_GAP:
        return gap_relations(run, meter);
    case SCN_MEASURE_LATENCY:
        return latency_relations(run, meter);
    case SCN_MEASURE_ERRORS:
    case SCN_MEASURE_FAILED:
    case SCN_MEASURE_UNKNOWN:
        return between(error_relation(meter, errors_of(meter)),
                       error_relation(meter, errors_of(meter) + meter->counts.pending));
    case SCN_MEASURE_ELECTIONS:
        return relation(meter->elections, meter->measure->bound);
    case SCN_MEASURE_THROUGHPUT:
        return meter->counts.pending == meter->counts.operations || active_us(run, meter) == 0
                   ? ANY_RELATION
                   : relation(per_kilosecond(run, meter), meter->measure->bound * 1000);
    }
    UNREACHABLE();
}

bool run_workload_holds(const struct run *run, const struct scn_condition *condition)
{
    uint32_t possible = relations(run, &run->meters->at[condition->measure->index]);
    uint32_t accepted = possible & condition->measure->accepts;

    return accepted == (condition->negated ? 0 : possible);
}

bool run_workload_is_decided(const struct run *run, const struct scn_condition *condition)
{
    uint32_t possible = relations(run, &run->meters->at[condition->measure->index]);
    uint32_t accepted = possible & condition->measure->accepts;

    return accepted == 0 || accepted == possible;
}

/* ---- messages ---- */

void workload_put_ms(struct text *text, uint64_t us)
{
    text_u64(text, us / 1000);
    text_char(text, '.');
    text_padded(text, (int64_t)(us % 1000), 3);
    text_str(text, " ms");
}

void workload_put_rate(struct text *text, uint64_t per_kilosecond)
{
    text_format(text, "%llu.%u per second", (unsigned long long)(per_kilosecond / 1000),
                (uint32_t)(per_kilosecond / 100 % 10));
}

static void put_moment(struct text *text, const char *before, uint64_t us)
{
    text_str(text, before);
    text_u64(text, us / 1000000);
    text_char(text, '.');
    text_padded(text, (int64_t)(us % 1000000), 6);
    text_str(text, " s");
}

void workload_put_gap(struct text *text, const struct workload_gap *gap)
{
    workload_put_ms(text, gap_us(gap));
    put_moment(text, ", from ", gap->from_us);
    put_moment(text, " to ", gap->to_us);
    text_str(text, gap->open ? ", and still open" : "");
}

/* There must be one. */
static const struct guest_op *first_unacknowledged(const struct run *run,
                                                   const struct run_meter *meter)
{
    uint32_t first = 0;

    while (run->ops[first]->fate == GUEST_OP_OK || !selects(run, meter, run->ops[first])) {
        first++;
    }
    return run->ops[first];
}

static void put_latency(const struct run *run, const struct run_meter *meter, struct text *text)
{
    const struct guest_op *op = percentile_op(run, meter, meter->measure->rank_ppm);

    text_str(text, "the ");
    text_span(text, meter->measure->rank_words);
    if (op != NULL) {
        text_format(text, " latency of %u operations is ", meter->counts.operations);
        workload_put_ms(text, op->end_us - op->begin_us);
        put_moment(text, "; an operation that took this long began at ", op->begin_us);
        return;
    }
    text_format(text, " latency is unbounded: %u of %u operations were not acknowledged",
                meter->counts.operations - meter->counts.acknowledged, meter->counts.operations);
    put_moment(text, "; the first began at ", first_unacknowledged(run, meter)->begin_us);
}

static void put_errors(const struct run_meter *meter, struct text *text)
{
    enum scn_measure_kind kind = meter->measure->kind;
    uint32_t errors = errors_of(meter);
    uint32_t count = meter->counts.operations;
    /* Rounded up, so that a share above the bound never looks equal to it. */
    uint32_t hundredths = (uint32_t)(((uint64_t)errors * 10000 + count - 1) / count);

    text_format(text, "%u of %u operations (%u.", errors, count, hundredths / 100);
    text_padded(text, hundredths % 100, 2);
    text_str(text, kind == SCN_MEASURE_FAILED    ? "%) failed"
                   : kind == SCN_MEASURE_UNKNOWN ? "%) have an unknown outcome"
                                                 : "%) failed or have an unknown outcome");
    if (errors > 0) {
        put_moment(text, ", the first at ", meter->first_error_us);
    }
}

static void put_value(const struct run *run, const struct run_meter *meter, struct text *text)
{
    struct workload_gap gap = longest_gap(run, meter);

    switch (meter->measure->kind) {
    case SCN_MEASURE_GAP:
        text_str(text, meter->writes_acknowledged == 0
                           ? "no write at all was acknowledged in "
                           : "the longest time without an acknowledged write is ");
        workload_put_gap(text, &gap);
        return;
    case SCN_MEASURE_LATENCY:
        put_latency(run, meter, text);
        return;
    case SCN_MEASURE_ERRORS:
    case SCN_MEASURE_FAILED:
    case SCN_MEASURE_UNKNOWN:
        put_errors(meter, text);
        return;
    case SCN_MEASURE_THROUGHPUT:
        text_format(text, "%u operations were acknowledged, which is ", meter->counts.acknowledged);
        workload_put_rate(text, per_kilosecond(run, meter));
        return;
    case SCN_MEASURE_ELECTIONS:
        text_format(text, "the number of elections is %u", meter->elections);
        if (meter->elections > 0) {
            text_format(text, "; %s won the last one", run_process_name(run, meter->elected));
            put_moment(text, " at ", meter->elected_us);
        }
        return;
    }
}

void run_workload_put(const struct run *run, const struct scn_condition *condition,
                      struct text *text)
{
    const struct run_meter *meter = &run->meters->at[condition->measure->index];
    enum scn_measure_kind kind = meter->measure->kind;

    if (is_empty(run, meter)) {
        text_str(text, kind == SCN_MEASURE_ELECTIONS
                           ? "nothing was measured: the `from` time was not reached"
                       : kind == SCN_MEASURE_GAP
                           ? "nothing was measured: the selected workload has no writes"
                           : "nothing was measured: the selected workload has no operations");
        if (run->scenario->run == NULL && run_unrepeated_line(run) != 0) {
            text_format(text, "; line %u has not repeated yet (add a `run` line)",
                        run_unrepeated_line(run));
        }
        return;
    }
    put_value(run, meter, text);
    if (kind != SCN_MEASURE_GAP && !run_workload_is_decided(run, condition)) {
        text_format(text, "; %u still pending (end the workload earlier with `every ... until`)",
                    meter->counts.pending);
    }
}

void run_workload_locate(const struct run *run, struct run_verdict *verdict)
{
    const struct run_meter *meter = &run->meters->at[verdict->line->condition.measure->index];
    enum scn_measure_kind kind = meter->measure->kind;
    const struct guest_op *op = NULL;

    if (is_empty(run, meter)) {
        return;
    }
    if (kind == SCN_MEASURE_GAP) {
        verdict->from_us = longest_gap(run, meter).from_us;
        verdict->to_us = longest_gap(run, meter).to_us;
    } else if (kind == SCN_MEASURE_ELECTIONS && meter->elections > 0) {
        verdict->from_us = verdict->to_us = meter->elected_us;
    } else if (kind == SCN_MEASURE_LATENCY) {
        op = percentile_op(run, meter, meter->measure->rank_ppm);
        op = op != NULL ? op : first_unacknowledged(run, meter);
        verdict->from_us = op->begin_us;
        verdict->to_us = op->fate == GUEST_OP_OPEN ? verdict->at_us : op->end_us;
    } else if (kind != SCN_MEASURE_ELECTIONS && errors_of(meter) > 0) {
        verdict->from_us = verdict->to_us = meter->first_error_us;
    }
}

/* ---- the end of a run ---- */

void guest_report_traffic(struct guest_run *run, struct workload_traffic traffic)
{
    run_of(run)->meters->traffic = traffic;
}

void run_workload_summarise(const struct run *run, struct workload_summary *summary)
{
    static const uint32_t ranks_ppm[WORKLOAD_RANKS] = {
#define X(name, ppm) ppm,
        WORKLOAD_RANK_MAP(X)
#undef X
    };
    const struct run_meter *meter;

    if (run->meters->count == 0) {
        return;
    }
    meter = &run->meters->at[run->meters->count - 1];
    *summary = (struct workload_summary){
        .traffic = run->meters->traffic,
        .counts = meter->counts,
        .has_writes = meter->writes > 0,
        .gap = longest_gap(run, meter),
        .per_kilosecond = per_kilosecond(run, meter),
        .has_elections = run->meters->elected_state != SCN_NONE,
        .elections = meter->elections,
    };
    for (uint32_t i = 0; i < WORKLOAD_RANKS && meter->counts.operations > 0; i++) {
        const struct guest_op *op = percentile_op(run, meter, ranks_ppm[i]);

        summary->latency_us[i] = op == NULL ? WORKLOAD_NEVER : op->end_us - op->begin_us;
    }
}

static void spread_add(struct workload_spread *spread, uint64_t value, bool first)
{
    spread->low = first || value < spread->low ? value : spread->low;
    spread->high = MAX(value, spread->high);
    spread->sum += value == WORKLOAD_NEVER ? 0 : value;
}

void workload_range_add(struct workload_range *range, const struct workload_summary *summary)
{
    if (summary->counts.operations > 0) {
        spread_add(&range->per_kilosecond, summary->per_kilosecond, range->runs == 0);
        spread_add(&range->p50_us, summary->latency_us[0], range->runs == 0);
        spread_add(&range->p99_us, summary->latency_us[2], range->runs == 0);
        range->runs++;
    }
}
