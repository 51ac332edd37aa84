/* shrink_slow.c - shrinks a world in which each run takes seconds.
 *
 * It removes what the run shows to be idle in one step, then tries a few large cuts, and then gives
 * each remaining group of faults a single chance to go. It keeps the lines that nearly every
 * failure needs without a trial. Of the candidates of a step, the first that fails is taken,
 * however many run at once. */
#include "sim/finding/shrink/shrink_in.h"

#include "base/minmax.h"
#include "sim/scenario/verbs.h"

#define UNITS_MAX   63u          /* the bits of a cut; further units stay */
#define LINES_LEAST 4u           /* a shorter sequence goes or stays as a whole */
#define ENDLESS     (1ull << 63) /* in a cut: the outages that stay do not end */
#define GRACE_US    10000000u    /* time for a few rounds whose proposers are out of reach */

/* A set-up line, or a sequence from an absolute `at` line on. */
struct unit {
    uint32_t from, count;
    uint64_t at_us;
    uint64_t outage_us; /* how long it takes a process or a link out of service */
    uint64_t hits;      /* the processes at which its faults aim */
    bool breaks;        /* it has a fault */
    bool acts;          /* it has a verb of the guest */
};
struct step {
    struct shrink *shrink;
    struct unit units[UNITS_MAX]; /* the faults by time, then the set-up lines */
    uint32_t fault_count, count;
    uint64_t cuts[UNITS_MAX]; /* the candidates: bit i removes units[i] */
    uint32_t cut_count;
};

static uint64_t outage_us(const struct scn_action *action)
{
    enum scn_fault fault = action->fault->fault;

    if (fault != SCN_CUT && fault != SCN_PARTITION && fault != SCN_ISOLATE && fault != SCN_CRASH &&
        fault != SCN_STOP && fault != SCN_PAUSE) {
        return 0;
    }
    return action->for_us > 0 ? action->for_us : UINT64_MAX;
}

/* ---- idle lines ---- */

static bool is_idle(const struct shrink *shrink, uint32_t at)
{
    return at < OUTCOMES_LINES && shrink->outcomes->lines[at].idle;
}

/* A line stays if a later one of its sequence has had an effect, unless it is a mere action. */
static void put_sequence(struct shrink *shrink, uint32_t from, uint32_t count)
{
    struct shrink_text *spare = &shrink->spare;
    uint32_t end = from + count;

    while (end > from &&
           (is_idle(shrink, end - 1) || (shrink_line(shrink, end - 1)->action == NULL &&
                                         shrink_line(shrink, end - 1)->kind != SCN_WITHIN))) {
        end--;
    }
    for (uint32_t i = from; i < end; i++) {
        if (shrink_line(shrink, i)->kind != SCN_ACTION || !is_idle(shrink, i) ||
            shrink_is_guarded(shrink, i)) {
            spare->lines[spare->count++] = shrink->text.lines[i];
        }
    }
}

/* An outage that found no target, such as a leader, may find one in a world with fewer faults. */
static void spare_outages(struct shrink *shrink)
{
    for (uint32_t at = 0; at < shrink->text.count && at < OUTCOMES_LINES; at++) {
        const struct scn_line *line = shrink_line(shrink, at);

        if (line->kind == SCN_AT && !line->relative && line->time_us < shrink->until_us &&
            line->action != NULL && line->action->fault != NULL && outage_us(line->action) > 0) {
            shrink->outcomes->lines[at].idle = false;
        }
    }
}

/* The failure has moved far ahead of the end of the run. */
static bool runs_on(const struct shrink *shrink)
{
    return shrink->parsed != NULL && shrink->parsed->run != NULL &&
           shrink->parsed->run->time_us > 3 * shrink->until_us;
}

/* A failure that needs no more time gets a `run` line that ends soon after it. The `last` call
 * ignores the budget. */
static void remove_idle(struct shrink *shrink, bool last)
{
    struct shrink_text *spare = &shrink->spare;
    const bool ends = !shrink_needs_repairs(shrink);

    spare->count = 0;
    for (uint32_t at = 0; at < shrink->text.count;) {
        const struct scn_line *line = shrink_line(shrink, at);
        uint32_t count = shrink_is_timed(line) ? shrink_sequence_length(shrink, at) : 1;
        bool useless =
            (line->kind == SCN_RUN && ends) || (line->kind == SCN_WARMUP && line->time_us == 0) ||
            (line->kind > SCN_WITHIN && line->kind <= SCN_SOMETIMES && is_idle(shrink, at));

        if (shrink_is_timed(line)) {
            put_sequence(shrink, at, count);
        } else if (!useless) {
            spare->lines[spare->count++] = shrink->text.lines[at];
        }
        at += count;
    }
    if (ends && spare->count < shrink->text.count) {
        spare->lines[spare->count++] = shrink_run_line(shrink, shrink->until_us);
    }
    if (spare->count < shrink->text.count || (ends && runs_on(shrink))) {
        (void)(last ? shrink_try_anyway : shrink_try)(shrink, spare);
    }
}

/* ---- units ---- */

static struct unit sequence_at(struct shrink *shrink, uint32_t at)
{
    const struct scn_line *line = shrink_line(shrink, at);
    struct unit unit = {.from = at,
                        .count = shrink_sequence_length(shrink, at),
                        .at_us = line->kind == SCN_AT ? line->time_us : 0};

    for (uint32_t i = at; i < at + unit.count; i++) {
        const struct scn_action *action = shrink_line(shrink, i)->action;

        unit.acts = unit.acts || (action != NULL && action->fault == NULL);
        if (action != NULL && shrink_breaks(action)) {
            unit.hits |= i < OUTCOMES_LINES ? shrink->outcomes->lines[i].hits : UINT64_MAX;
            unit.breaks = true;
        }
        if (action != NULL && action->fault != NULL && outage_us(action) > unit.outage_us) {
            unit.outage_us = outage_us(action);
        }
    }
    return unit;
}

static bool is_optional_setting(const struct scn_line *line)
{
    return line->kind == SCN_LINK || (line->kind == SCN_DISK && !shrink_names_file_system(line)) ||
           line->kind == SCN_CLOCK || line->kind == SCN_FUZZ || line->kind == SCN_BUGGIFY ||
           line->kind == SCN_TWIN || line->kind == SCN_BYZ || line->kind == SCN_ROUND;
}

static void list_units(struct step *step)
{
    struct shrink *shrink = step->shrink;

    step->count = 0;
    for (uint32_t at = 0; at < shrink->text.count && step->count < UNITS_MAX;) {
        const bool timed = shrink_is_timed(shrink_line(shrink, at));
        const struct unit unit = timed ? sequence_at(shrink, at) : (struct unit){.count = 1};
        uint32_t place = step->count;

        /* A sequence that only heals or expects frames a missed deadline, and is no cause. */
        if (timed && (unit.breaks || unit.acts || !shrink_needs_repairs(shrink))) {
            for (; place > 0 && step->units[place - 1].at_us > unit.at_us; place--) {
                step->units[place] = step->units[place - 1];
            }
            step->units[place] = unit;
            step->count++;
        }
        at += unit.count;
    }
    step->fault_count = step->count;
    for (uint32_t at = 0; at < shrink->text.count && step->count < UNITS_MAX; at++) {
        if (is_optional_setting(shrink_line(shrink, at)) ||
            (shrink_line(shrink, at)->kind == SCN_CLIENT && is_idle(shrink, at))) {
            step->units[step->count++] = (struct unit){.from = at, .count = 1};
        }
    }
}

/* ---- cuts ---- */

static uint64_t bits(uint32_t from, uint32_t to)
{
    return from >= to ? 0 : UINT64_MAX >> (64 - (to - from)) << from;
}

static struct span without_end(struct shrink *shrink, uint32_t at)
{
    const struct scn_line *line = shrink_line(shrink, at);
    struct span text = shrink->text.lines[at];

    /* A failure at the very end of the run would only move with it. */
    if (line->kind == SCN_RUN && shrink->until_us < shrink->outcomes->origin_us + line->time_us) {
        return shrink_run_line(shrink, shrink->until_us + shrink->grace_us);
    }
    if (line->action != NULL && line->action->fault != NULL && outage_us(line->action) > 0 &&
        line->token_count > 2 && span_is(line->tokens[line->token_count - 2].text, "for")) {
        text.len = line->tokens[line->token_count - 2].column - 1;
    }
    return text;
}

static void write_cut(void *context, uint32_t task)
{
    const struct step *step = context;
    const uint64_t cut = step->cuts[task];
    struct shrink *shrink = step->shrink;

    shrink->spare.count = 0;
    for (uint32_t at = 0; at < shrink->text.count; at++) {
        bool gone = false;

        for (uint32_t i = 0; i < step->count; i++) {
            gone = gone || ((cut >> i & 1) != 0 && at - step->units[i].from < step->units[i].count);
        }
        if (!gone) {
            shrink->spare.lines[shrink->spare.count++] =
                (cut & ENDLESS) != 0 ? without_end(shrink, at) : shrink->text.lines[at];
        }
    }
}

/* Take the first cut after which the text still fails, and return its index; else cut_count. */
static uint32_t try_cuts(struct step *step)
{
    const uint32_t first = shrink_try_first(step->shrink, step->cut_count, write_cut, step);

    if (first < step->cut_count) {
        list_units(step);
    }
    return first;
}

/* The faults other than the `kept` longest outages. */
static uint64_t all_but_longest(const struct step *step, uint32_t kept)
{
    uint64_t cut = 0;

    for (uint32_t i = 0; i < step->fault_count; i++) {
        uint32_t longer = 0;

        for (uint32_t j = 0; j < step->fault_count; j++) {
            longer += step->units[j].outage_us > step->units[i].outage_us ? 1 : 0;
        }
        if (step->units[i].breaks && (longer >= kept || step->units[i].outage_us == 0)) {
            cut |= bits(i, i + 1);
        }
    }
    return cut;
}

static uint64_t repairs(const struct step *step)
{
    uint64_t cut = 0;

    for (uint32_t i = 0; i < step->fault_count; i++) {
        cut |= step->units[i].breaks || step->units[i].acts ? 0 : bits(i, i + 1);
    }
    return cut;
}

static uint64_t fuzz_line(const struct step *step)
{
    uint32_t at = step->fault_count;

    while (at < step->count && shrink_line(step->shrink, step->units[at].from)->kind != SCN_FUZZ) {
        at++;
    }
    return at < step->count ? bits(at, at + 1) : 0;
}

static void add_cut(struct step *step, uint64_t cut)
{
    for (uint32_t i = 0; i < step->cut_count; i++) {
        cut = step->cuts[i] == cut ? 0 : cut;
    }
    if (cut != 0) {
        step->cuts[step->cut_count++] = cut;
    }
}

/* Only the faults before the first symptom, and if possible only those of the blamed server. */
static void keep_suspects(struct step *step)
{
    const struct line_outcomes *outcomes = step->shrink->outcomes;
    uint64_t late = 0;
    uint64_t others = 0;

    for (uint32_t i = 0; i < step->fault_count; i++) {
        const struct unit *unit = &step->units[i];

        if (unit->breaks && outcomes->origin_us + unit->at_us > outcomes->symptom_us) {
            late |= bits(i, i + 1);
        } else if (unit->hits != 0 && (unit->hits & outcomes->blamed) == 0) {
            others |= bits(i, i + 1);
        }
    }
    step->cut_count = 0;
    add_cut(step, late | others);
    add_cut(step, late);
    (void)try_cuts(step);
}

/* Twins often need several partitions only because each one is short. A single endless one may
 * take longer to cause the failure. */
static bool keep_one_outage(struct step *step)
{
    struct shrink *shrink = step->shrink;
    bool kept;

    if (shrink_needs_repairs(shrink) || all_but_longest(step, 1) == 0 ||
        shrink->report->claim.faulty == 0) {
        return false;
    }
    step->cut_count = 0;
    add_cut(step, all_but_longest(step, 1) | repairs(step) | fuzz_line(step) | ENDLESS);
    shrink->grace_us = GRACE_US;
    kept = try_cuts(step) == 0;
    shrink->grace_us = 0;
    return kept;
}

/* The cause is mostly among the longest outages, and needs no noise from the `fuzz` line.
 * Otherwise it is mostly among the last faults. */
static void keep_likely_faults(struct step *step)
{
    step->cut_count = 0;
    for (uint32_t kept = 2; kept <= 16; kept *= 2) {
        if (kept <= 4) {
            add_cut(step, all_but_longest(step, kept) | fuzz_line(step));
        }
        add_cut(step, all_but_longest(step, kept));
    }
    for (uint32_t kept = 2; kept < step->fault_count; kept *= 4) {
        add_cut(step, bits(0, step->fault_count - kept));
    }
    (void)try_cuts(step);
}

/* One pass over the units, `size` at a time. */
static void remove_groups(struct step *step, uint32_t size)
{
    for (uint32_t from = 0; from < step->count && !step->shrink->stop;) {
        step->cut_count = 0;
        for (uint32_t at = from; at < step->count && step->cut_count < 4; at += size) {
            step->cuts[step->cut_count++] = bits(at, MIN(at + size, step->count));
        }
        from += size * try_cuts(step);
    }
}

/* A world that is mostly one sequence has no units to spare. NULL for another world. */
static const struct unit *main_sequence(struct step *step)
{
    uint32_t lines = 0;

    list_units(step);
    for (uint32_t i = 0; i < step->fault_count; i++) {
        lines += step->units[i].count;
    }
    for (uint32_t i = 0; i < step->fault_count; i++) {
        const struct unit *unit = &step->units[i];

        if (unit->breaks && 2 * unit->count > lines && unit->count >= LINES_LEAST) {
            return unit;
        }
    }
    return NULL;
}

static void shrink_main_sequence(struct step *step)
{
    struct shrink *shrink = step->shrink;
    const struct unit *unit = main_sequence(step);

    if (unit == NULL || !shrink_steps(shrink, unit->from)) {
        spare_outages(shrink);
        remove_idle(shrink, false);
        unit = main_sequence(step);
        if (unit == NULL) {
            return;
        }
        if (!shrink_steps(shrink, unit->from)) {
            (void)shrink_lines(shrink);
        }
    }
    remove_idle(shrink, false);
    list_units(step);
}

void shrink_slow(struct shrink *shrink)
{
    struct step step = {.shrink = shrink};

    shrink_length(shrink);
    if (shrink_restart(shrink) || shrink_isolated_holder(shrink)) {
        remove_idle(shrink, false);
    }
    if (shrink_lost_write(shrink)) { /* its final reads must stay, or it would fail less often */
        shrink_features(shrink);
        list_units(&step);
        remove_groups(&step, 1);
        return;
    }
    shrink_main_sequence(&step);
    keep_suspects(&step);
    shrink_features(shrink);
    if (!keep_one_outage(&step)) {
        keep_likely_faults(&step);
    }
    remove_idle(shrink, false);
    list_units(&step);
    for (uint32_t size = step.count / 4; size > 1; size /= 2) {
        remove_groups(&step, size);
    }
    remove_groups(&step, 1);
    shrink_tests(shrink);
    shrink_stalls(shrink);
    remove_idle(shrink, true);
    shrink_triggers(shrink);
}
