#include "sim/runner/lines/runner_fuzz.h"

#include "base/ensure.h"
#include "base/rand.h"
#include "sim/runner/evidence/runner_warn.h"
#include "sim/runner/faults/runner_disk.h"
#include "sim/runner/faults/runner_fault.h"
#include "sim/runner/faults/runner_link.h"
#include "sim/runner/faults/runner_log.h"
#include "sim/runner/lines/runner_chain.h"

/* After run_redraw, faults that had not yet begun get the number `nth | FUZZ_ANEW`, and with it new
 * random values. Their old timers still fire, but do nothing. */
#define FUZZ_ANEW   (1ull << 32)
#define UNROLL_LINE 4096u /* bytes of one unrolled line: 256 names in a partition */

struct run_fuzz {
    bool quiet;  /* the last part of the run, without faults, has begun */
    bool healed; /* see run_fuzz_heal */
    /* With until=heal: the links and clocks without the faults of this line; else NULL. */
    struct sim_link *plain_links;
    struct sim_clock *plain_clocks;
    uint64_t redrawn; /* the seed of run_redraw, 0 if none; and its time */
    uint64_t redrawn_us;
};
RUN_STRUCT_SIZE(fuzz);

enum draw_what {
    DRAW_COUNT,
    DRAW_WHEN,
    DRAW_WHO,
    DRAW_OTHER,
    DRAW_LONG,
    DRAW_KIND,
    DRAW_OMIT
};

static uint64_t draw(const struct run *run, enum scn_fuzz_param feature, enum draw_what what,
                     uint64_t nth)
{
    return rand_keyed((nth & FUZZ_ANEW) != 0 ? run->fuzz->redrawn : run->guest_run->seed,
                      0x66757a7au, (uint64_t)feature << 8 | what, nth);
}

/* Uniform in low..high, both included. */
static uint64_t draw_between(const struct run *run, enum scn_fuzz_param feature,
                             enum draw_what what, uint64_t nth, const struct scn_arg *range)
{
    uint64_t low = (uint64_t)range->number;

    return low + rand_scale(draw(run, feature, what, nth), (uint64_t)range->number_high - low + 1);
}

static bool fuzzing(const struct run *run)
{
    return run->guest_run->seed != 0 && run->scenario->fuzz != NULL;
}

static const struct scn_arg *fuzz_arg(const struct run *run, enum scn_fuzz_param feature)
{
    return &run->scenario->fuzz->args[feature];
}

/* Is the feature in the file, and not left out by this seed? The options after `omit` stay. */
static bool fuzz_on(const struct run *run, enum scn_fuzz_param feature)
{
    const struct scn_arg *omit = fuzz_arg(run, SCN_FUZZ_OMIT);

    if (!fuzz_arg(run, feature)->given) {
        return false;
    }
    return omit->number == 0 || feature > SCN_FUZZ_OMIT ||
           rand_scale(draw(run, feature, DRAW_OMIT, 0), 3) != 0;
}

/* ---- unrolling: the generated faults as lines that need no seed ---- */

static void unroll_begin(struct text *text, char *buffer, const char *words)
{
    text_init(text, buffer, UNROLL_LINE);
    text_str(text, words);
}

static void unroll_end(struct bytes *out, struct text *text)
{
    text_char(text, '\n');
    if (!text->cut) {
        bytes_raw(out, text->at, text->len);
    }
}

/* "at TIME " */
static void unroll_now(const struct run *run, struct text *text, char *buffer)
{
    unroll_begin(text, buffer, "at ");
    scenario_print_time(text, (int64_t)(sim_now(run->sim) - run_time_us(run, 0)));
    text_char(text, ' ');
}

static void unroll_fault(const struct run *run, const struct fault *fault)
{
    char buffer[UNROLL_LINE];
    struct text text;

    unroll_now(run, &text, buffer);
    if (fault_print(run, fault, &text)) {
        unroll_end(&run->options.unroll->faults, &text);
    }
}

static void unroll_times(const struct run *run, const char *words, const struct scn_arg *range)
{
    char buffer[UNROLL_LINE];
    struct text text;

    unroll_begin(&text, buffer, words);
    scenario_print_time(&text, range->number);
    if (range->number_high != range->number) {
        text_str(&text, "..");
        scenario_print_time(&text, range->number_high);
    }
    unroll_end(&run->options.unroll->world, &text);
}

static void unroll_clock(const struct run *run, uint32_t process)
{
    const struct sim_clock *clock = &run->processes[process].clock;
    char buffer[UNROLL_LINE];
    struct text text;

    if (clock->offset_ms == 0 && clock->rate_ppm == 0) {
        return;
    }
    unroll_begin(&text, buffer, "clock ");
    text_str(&text, run_process_name(run, process));
    if (clock->offset_ms != 0) {
        text_str(&text, clock->offset_ms > 0 ? " offset=+" : " offset=");
        scenario_print_time(&text, clock->offset_ms * 1000);
    }
    if (clock->rate_ppm != 0) {
        text_format(&text, "%s%dppm", clock->rate_ppm > 0 ? " rate=+" : " rate=", clock->rate_ppm);
    }
    unroll_end(&run->options.unroll->world, &text);
}

/* ---- before the start ---- */

static void fuzz_rate(const struct run *run, enum scn_fuzz_param feature, uint32_t *ppm)
{
    if (fuzz_on(run, feature)) {
        *ppm = (uint32_t)fuzz_arg(run, feature)->number;
    }
}

/* The steps that form a cluster are spared the faults of single records. */
static bool rates_wait(const struct run *run)
{
    return run->scenario->traits.has_steps && run->scenario->warmup != NULL &&
           run->scenario->warmup->time_us > 0;
}

static void fuzz_rates(const struct run *run, struct sim_link *link)
{
    fuzz_rate(run, SCN_FUZZ_LOSE, &link->lose_ppm);
    fuzz_rate(run, SCN_FUZZ_DUP, &link->double_ppm);
    fuzz_rate(run, SCN_FUZZ_REORDER, &link->reorder_ppm);
    fuzz_rate(run, SCN_FUZZ_CHOP, &link->chop_ppm);
    fuzz_rate(run, SCN_FUZZ_RESET, &link->reset_ppm);
    fuzz_rate(run, SCN_FUZZ_LATE, &link->late_ppm);
}

static void fuzz_links(struct run *run, bool with_rates)
{
    for (uint32_t from = 0; from < run->process_count; from++) {
        for (uint32_t to = 0; to < run->process_count; to++) {
            struct sim_link link;

            if (from == to || from == run->operator_process || to == run->operator_process) {
                continue;
            }
            sim_get_link(run->sim, from, to, &link);
            if (fuzz_on(run, SCN_FUZZ_DELAY)) {
                link.delay_min_us = (uint32_t)fuzz_arg(run, SCN_FUZZ_DELAY)->number;
                link.delay_max_us = (uint32_t)fuzz_arg(run, SCN_FUZZ_DELAY)->number_high;
            }
            if (with_rates) {
                fuzz_rates(run, &link);
            }
            if (with_rates && run_base_link(run, from, to) != NULL) {
                fuzz_rates(run, run_base_link(run, from, to));
            }
            sim_set_link(run->sim, from, to, &link);
        }
    }
}

static void fuzz_machines(struct run *run)
{
    for (uint32_t p = 0; p < run->process_count; p++) {
        struct sim_disk disk;

        if (p == run->operator_process) {
            continue;
        }
        sim_get_disk(run->sim, p, &disk);
        if (fuzz_on(run, SCN_FUZZ_SYNC)) {
            disk.sync_min_us = (uint32_t)fuzz_arg(run, SCN_FUZZ_SYNC)->number;
            disk.sync_max_us = (uint32_t)fuzz_arg(run, SCN_FUZZ_SYNC)->number_high;
        }
        fuzz_rate(run, SCN_FUZZ_KEEP, &disk.keep_ppm);
        fuzz_rate(run, SCN_FUZZ_TEAR, &disk.tear_ppm);
        sim_set_disk(run->sim, p, &disk);
        if (fuzz_on(run, SCN_FUZZ_SKEW)) {
            uint64_t most_ms = (uint64_t)fuzz_arg(run, SCN_FUZZ_SKEW)->number / 1000;

            run->processes[p].clock.offset_ms =
                (int64_t)rand_scale(draw(run, SCN_FUZZ_SKEW, DRAW_WHO, p), 2 * most_ms + 1) -
                (int64_t)most_ms;
        }
        if (fuzz_on(run, SCN_FUZZ_DRIFT)) {
            uint64_t most = (uint64_t)fuzz_arg(run, SCN_FUZZ_DRIFT)->number;

            run->processes[p].clock.rate_ppm =
                (int32_t)((int64_t)rand_scale(draw(run, SCN_FUZZ_DRIFT, DRAW_WHO, p),
                                              2 * most + 1) -
                          (int64_t)most);
        }
        sim_set_clock(run->sim, p, &run->processes[p].clock);
    }
}

/* A fuzz line with only the choices that are made for each record, sync and power loss. */
static void unroll_parameters(const struct run *run)
{
    static const enum scn_fuzz_param knobs[] = {
        SCN_FUZZ_DELAY, SCN_FUZZ_LOSE,  SCN_FUZZ_DUP,   SCN_FUZZ_REORDER,
        SCN_FUZZ_CHOP,  SCN_FUZZ_RESET, SCN_FUZZ_LATE,  SCN_FUZZ_SYNC,
        SCN_FUZZ_KEEP,  SCN_FUZZ_TEAR,  SCN_FUZZ_UNTIL, SCN_FUZZ_TRIGGERS};
    char buffer[UNROLL_LINE];
    struct text text;

    unroll_begin(&text, buffer, "fuzz");
    for (uint32_t i = 0; i < sizeof(knobs) / sizeof(knobs[0]); i++) {
        if (fuzz_on(run, knobs[i])) {
            text_char(&text, ' ');
            text_str(&text, scn_fuzz_params[knobs[i]].name);
            text_char(&text, '=');
            text_span(&text, fuzz_arg(run, knobs[i])->text);
        }
    }
    unroll_end(&run->options.unroll->knobs, &text);
}

static void unroll_world(const struct run *run)
{
    struct bytes *out = &run->options.unroll->world;
    char buffer[UNROLL_LINE];
    struct text text;

    if (fuzz_on(run, SCN_FUZZ_DELAY)) {
        unroll_times(run, "link delay=", fuzz_arg(run, SCN_FUZZ_DELAY));
    }
    if (fuzz_on(run, SCN_FUZZ_SYNC)) {
        unroll_times(run, "disk sync=", fuzz_arg(run, SCN_FUZZ_SYNC));
    }
    for (uint32_t p = 0; p < run->process_count; p++) {
        unroll_clock(run, p);
    }
    if (run->scenario->run == NULL) {
        unroll_begin(&text, buffer, "run ");
        scenario_print_time(&text, (int64_t)run->length_us);
        unroll_end(out, &text);
    }
}

/* For until=heal, save the links and clocks before this line changes them. False: no memory. */
static bool remember_plain(struct run *run)
{
    uint32_t count = run->process_count;

    if (run->scenario->fuzz->args[SCN_FUZZ_UNTIL].number == 0) {
        return true;
    }
    run->fuzz->plain_links = run_get(run, (size_t)count * count * sizeof(*run->fuzz->plain_links));
    run->fuzz->plain_clocks = run_get(run, count * sizeof(*run->fuzz->plain_clocks));
    if (run->fuzz->plain_links == NULL || run->fuzz->plain_clocks == NULL) {
        return false;
    }
    for (uint32_t from = 0; from < count; from++) {
        run->fuzz->plain_clocks[from] = run->processes[from].clock;
        for (uint32_t to = 0; to < count; to++) {
            sim_get_link(run->sim, from, to, &run->fuzz->plain_links[from * count + to]);
        }
    }
    return true;
}

void run_fuzz_set_up(struct run *run)
{
    if (!fuzzing(run) || !remember_plain(run)) {
        return;
    }
    fuzz_links(run, !rates_wait(run));
    fuzz_machines(run);
    if (run->options.unroll != NULL) {
        unroll_world(run);
        unroll_parameters(run);
    }
}

/* ---- during the run ---- */

static void fuzz_schedule(struct run *run, uint64_t due_us, sim_call *fn, uint64_t nth)
{
    sim_schedule(run->sim, due_us, fn, run, nth);
}

/* The time of the lines after which no fault begins. */
static uint64_t fuzz_last_us(const struct run *run)
{
    const struct scn_arg *to = fuzz_arg(run, SCN_FUZZ_TO);
    const uint64_t quiet_us = (uint64_t)fuzz_arg(run, SCN_FUZZ_QUIET)->number;
    const uint64_t last_us = run->length_us > quiet_us ? run->length_us - quiet_us : 0;

    return to->given && (uint64_t)to->number < last_us ? (uint64_t)to->number : last_us;
}

/* The time of the nth fault of a feature. */
static uint64_t fuzz_when(const struct run *run, enum scn_fuzz_param feature, uint64_t nth)
{
    uint64_t from = run_time_us(run, (uint64_t)fuzz_arg(run, SCN_FUZZ_FROM)->number);
    uint64_t end = run_time_us(run, fuzz_last_us(run));

    if ((nth & FUZZ_ANEW) != 0 && from <= run->fuzz->redrawn_us) {
        from = run->fuzz->redrawn_us + 1;
    }
    return end <= from ? from : from + rand_scale(draw(run, feature, DRAW_WHEN, nth), end - from);
}

/* True if run_redraw has moved the nth fault to another time. */
static bool fuzz_moved(const struct run *run, enum scn_fuzz_param feature, uint64_t nth)
{
    return run->fuzz->redrawn != 0 && (nth & FUZZ_ANEW) == 0 &&
           fuzz_when(run, feature, nth) > run->fuzz->redrawn_us;
}

static bool fuzz_cancelled(const struct run *run, enum scn_fuzz_param feature, uint64_t nth)
{
    return run->over || run->fuzz->healed || fuzz_moved(run, feature, nth);
}

static uint64_t fuzz_duration(const struct run *run, enum scn_fuzz_param feature, uint64_t nth)
{
    static const struct scn_arg standard = {.number = 100000, .number_high = SCN_FUZZ_LASTS_US};
    const struct scn_arg *range = fuzz_arg(run, feature);
    const uint64_t time_us =
        draw_between(run, feature, DRAW_LONG, nth, range->given ? range : &standard);

    return time_us == 0 ? 1 : time_us; /* as `for 0s`, because 0 stands for no end */
}

static uint32_t fuzz_server(const struct run *run, enum scn_fuzz_param feature, uint64_t nth)
{
    return (uint32_t)rand_scale(draw(run, feature, DRAW_WHO, nth), run->server_count);
}

/* A fault without arguments. Its first group has the process, unless that is SIM_NONE. */
static struct fault fault_at(enum scn_fault kind, uint32_t process, uint64_t for_us)
{
    static const struct scn_arg none[GUEST_PARAM_MAX];
    struct fault fault = {.verb = &scn_verbs[kind],
                          .args = none,
                          .group_count = process == SIM_NONE ? 0 : 1,
                          .for_us = for_us};

    guest_set_add(&fault.groups[0], process);
    return fault;
}

static struct fault fault_between(enum scn_fault kind, uint32_t from, enum scn_link_form form,
                                  uint32_t to)
{
    struct fault fault = fault_at(kind, from, 0);

    fault.form = form;
    guest_set_add(&fault.groups[fault.group_count++], to);
    return fault;
}

/* An end that comes after the repair would only disturb the run again. */
static bool is_repaired(const struct run *run, const struct fault *fault)
{
    const uint32_t process = guest_set_next(&fault->groups[0], 0);

    if (fault->verb->fault == SCN_CRASH) {
        return sim_is_up(run->sim, process);
    }
    return fault->verb->fault == SCN_PAUSE ? !run->processes[process].paused
                                           : run->fuzz->quiet || run->fuzz->healed;
}

static void fuzz_end(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;
    const struct fault *fault = (const struct fault *)(uintptr_t)argument;

    (void)sim;
    if (!run->over && !is_repaired(run, fault)) {
        fault_end(run, fault);
    }
}

static void fuzz_begin(struct run *run, struct fault *fault)
{
    const struct fault *kept;

    if (run->options.unroll != NULL) {
        unroll_fault(run, fault);
    }
    if (fault_begin(run, fault) && fault->for_us > 0 && (kept = fault_keep(run, fault)) != NULL) {
        fuzz_schedule(run, sim_now(run->sim) + fault->for_us, fuzz_end, (uint64_t)(uintptr_t)kept);
    }
}

static void fuzz_crash(struct sim *sim, void *context, uint64_t nth)
{
    static const struct scn_arg power_loss[SCN_CRASH_PARAMS] = {
        [SCN_CRASH_KIND] = {.given = true, .number = 1, .text = {(const uint8_t *)"power", 5}}};
    struct run *run = context;
    const uint32_t process = fuzz_server(run, SCN_FUZZ_CRASH, nth);
    const bool power = rand_ppm(draw(run, SCN_FUZZ_CRASH, DRAW_KIND, nth),
                                (uint32_t)fuzz_arg(run, SCN_FUZZ_POWER)->number);
    struct fault fault = fault_at(SCN_CRASH, process, fuzz_duration(run, SCN_FUZZ_DOWN, nth));

    if (sim_is_up(sim, process) && !fuzz_cancelled(run, SCN_FUZZ_CRASH, nth)) {
        fault.args = power ? power_loss : fault.args;
        run_note_fault(run, NULL, power ? "random power loss" : "random crash", process);
        fuzz_begin(run, &fault);
    }
}

static void fuzz_pause(struct sim *sim, void *context, uint64_t nth)
{
    struct run *run = context;
    const uint32_t process = fuzz_server(run, SCN_FUZZ_PAUSE, nth);
    struct fault fault = fault_at(SCN_PAUSE, process, fuzz_duration(run, SCN_FUZZ_PAUSE_FOR, nth));

    if (sim_is_up(sim, process) && !run->processes[process].paused &&
        !fuzz_cancelled(run, SCN_FUZZ_PAUSE, nth)) {
        run_note_fault(run, NULL, "random pause", process);
        fuzz_begin(run, &fault);
    }
}

/* One end or both are notified: `break A -> B` notifies only B. */
static void fuzz_break(struct sim *sim, void *context, uint64_t nth)
{
    struct run *run = context;
    const uint32_t a = fuzz_server(run, SCN_FUZZ_BREAK, nth);
    const uint32_t b =
        (uint32_t)rand_scale(draw(run, SCN_FUZZ_BREAK, DRAW_OTHER, nth), run->process_count);
    const uint64_t kind = rand_scale(draw(run, SCN_FUZZ_BREAK, DRAW_KIND, nth), 4);
    struct fault fault =
        fault_between(SCN_BREAK, kind == 0 ? b : a, kind < 2 ? SCN_LINK_ONE_WAY : SCN_LINK_BOTH,
                      kind == 0 ? a : b);

    (void)sim;
    if (a != b && !fuzz_cancelled(run, SCN_FUZZ_BREAK, nth)) {
        run_note_fault(run, NULL, "random break of a connection", a);
        fuzz_begin(run, &fault);
    }
}

/* Two sides, chosen by one random bit for each process. */
static struct fault choose_partition(const struct run *run, uint64_t sides)
{
    struct fault fault = fault_at(SCN_PARTITION, SIM_NONE, 0);

    fault.group_count = 2;
    for (uint32_t p = 0; p < run->process_count; p++) {
        guest_set_add(&fault.groups[sides >> (p % 64) & 1], p);
    }
    return fault;
}

static struct fault choose_cut(const struct run *run, uint64_t nth)
{
    const uint32_t server = fuzz_server(run, SCN_FUZZ_CUT, nth);
    const uint64_t other = draw(run, SCN_FUZZ_CUT, DRAW_OTHER, nth);
    const uint32_t peer = (uint32_t)rand_scale(other, run->process_count);

    switch (rand_scale(draw(run, SCN_FUZZ_CUT, DRAW_KIND, nth), 4)) {
    case 0:
        return fault_between(SCN_CUT, server, SCN_LINK_ONE_WAY, peer);
    case 1:
        return fault_between(SCN_CUT, server, SCN_LINK_BOTH, peer);
    case 2:
        return fault_at(SCN_ISOLATE, server, 0);
    default:
        return choose_partition(run, other);
    }
}

static void fuzz_cut(struct sim *sim, void *context, uint64_t nth)
{
    struct run *run = context;
    struct fault fault = choose_cut(run, nth);

    (void)sim;
    fault.for_us = fuzz_duration(run, SCN_FUZZ_CUT_FOR, nth);
    if (!fuzz_cancelled(run, SCN_FUZZ_CUT, nth)) {
        run_note_fault(run, NULL, "random cut or partition", SIM_NONE);
        fuzz_begin(run, &fault);
    }
}

static void repair(struct run *run, enum scn_fault kind, uint32_t process)
{
    struct fault fault = fault_at(kind, process, 0);

    (void)fault_begin(run, &fault);
}

static void fuzz_quiet(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;

    (void)argument;
    if (run->over) {
        return;
    }
    run->fuzz->quiet = true;
    guest_say(run->guest_run, GUEST_SAY_FAULT, SIM_NONE,
              span_text("quiet period: links heal and all processes run"));
    if (run->options.unroll != NULL) {
        char buffer[UNROLL_LINE];
        struct text text;

        unroll_now(run, &text, buffer);
        text_str(&text, "heal\n          start all\n          resume all");
        unroll_end(&run->options.unroll->faults, &text);
    }
    repair(run, SCN_HEAL, SIM_NONE);
    for (uint32_t p = 0; p < run->process_count; p++) {
        if (!sim_is_up(sim, p)) {
            repair(run, SCN_START, p);
        } else if (run->processes[p].paused) {
            repair(run, SCN_RESUME, p);
        }
    }
    run_dirty(run);
}

static void fuzz_feature(struct run *run, enum scn_fuzz_param feature, sim_call *fn)
{
    uint64_t count;

    if (!fuzz_on(run, feature) || run->server_count == 0) {
        return;
    }
    count = draw_between(run, feature, DRAW_COUNT, 0, fuzz_arg(run, feature));
    for (uint64_t nth = 1; nth <= count; nth++) {
        if (run->fuzz->redrawn == 0) {
            fuzz_schedule(run, fuzz_when(run, feature, nth), fn, nth);
        } else if (fuzz_moved(run, feature, nth)) {
            fuzz_schedule(run, fuzz_when(run, feature, nth | FUZZ_ANEW), fn, nth | FUZZ_ANEW);
        }
    }
}

static void fuzz_features(struct run *run)
{
    fuzz_feature(run, SCN_FUZZ_CRASH, fuzz_crash);
    fuzz_feature(run, SCN_FUZZ_CUT, fuzz_cut);
    fuzz_feature(run, SCN_FUZZ_PAUSE, fuzz_pause);
    fuzz_feature(run, SCN_FUZZ_BREAK, fuzz_break);
}

void run_fuzz_start(struct run *run)
{
    uint64_t quiet;

    if (fuzzing(run) && rates_wait(run)) {
        fuzz_links(run, true);
    }
    if (!fuzzing(run) || run->options.without_faults) {
        return;
    }
    fuzz_features(run);
    quiet = (uint64_t)fuzz_arg(run, SCN_FUZZ_QUIET)->number;
    if (quiet > 0) {
        uint64_t length = run->length_us;

        fuzz_schedule(run, run_time_us(run, length > quiet ? length - quiet : 0), fuzz_quiet, 0);
    }
}

/* The ranges of `delay` and `sync` remain, because they are the normal timing of the world. A clock
 * keeps its offset, because setting it back would be another fault. */
bool run_fuzz_outlasts_heal(const struct run *run)
{
    return run->scenario->fuzz != NULL && run->fuzz->plain_links == NULL &&
           (fuzz_arg(run, SCN_FUZZ_CRASH)->given || fuzz_arg(run, SCN_FUZZ_PAUSE)->given ||
            fuzz_arg(run, SCN_FUZZ_CUT)->given || fuzz_arg(run, SCN_FUZZ_BREAK)->given);
}

void run_fuzz_heal(struct run *run)
{
    if (run->fuzz->plain_links == NULL || run->fuzz->healed || !run_link_remember(run)) {
        return;
    }
    run->fuzz->healed = true;
    for (uint32_t i = 0; i < run->process_count * run->process_count; i++) {
        const struct sim_link *plain = &run->fuzz->plain_links[i];
        struct sim_link *base = run_base_link(run, i / run->process_count, i % run->process_count);

        base->lose_ppm = plain->lose_ppm;
        base->double_ppm = plain->double_ppm;
        base->reorder_ppm = plain->reorder_ppm;
        base->chop_ppm = plain->chop_ppm;
        base->reset_ppm = plain->reset_ppm;
        base->late_ppm = plain->late_ppm;
    }
    for (uint32_t p = 0; run->scenario->fuzz->args[SCN_FUZZ_DRIFT].given && p < run->process_count;
         p++) {
        run->processes[p].clock.rate_ppm = run->fuzz->plain_clocks[p].rate_ppm;
        sim_set_clock(run->sim, p, &run->processes[p].clock);
    }
}

void run_redraw(struct run *run, uint64_t seed)
{
    uint32_t count = run->process_count;

    ENSURE(run->fuzz->redrawn == 0 && seed != 0);
    sim_redraw(run->sim, seed);
    for (uint32_t i = 0;
         run->guest_run->seed == 0 && i < count * count && run_base_link(run, 0, 0) != NULL; i++) {
        sim_link_vary(run_base_link(run, i / count, i % count));
    }
    for (uint32_t i = 0; run->guest_run->seed == 0 && i < count && run_base_disk(run, i) != NULL;
         i++) {
        sim_disk_vary(run_base_disk(run, i));
    }
    run->fuzz->redrawn = seed;
    run->fuzz->redrawn_us = sim_now(run->sim);
    if (fuzzing(run)) {
        fuzz_features(run);
    }
}

/* ---- the end of a run ---- */

void run_fuzz_idle(struct run *run, const struct scn_line *line)
{
    static const struct {
        enum scn_fuzz_param detail, fault;
    } needs[] = {{SCN_FUZZ_DOWN, SCN_FUZZ_CRASH},
                 {SCN_FUZZ_POWER, SCN_FUZZ_CRASH},
                 {SCN_FUZZ_CUT_FOR, SCN_FUZZ_CUT},
                 {SCN_FUZZ_PAUSE_FOR, SCN_FUZZ_PAUSE}};
    const struct scn_arg *args = line->args;
    char buffer[RUN_NOOP_WHY_MAX];
    struct text text;

    if (run->guest_run->seed == 0) {
        run_noop(run, line, RUN_NOOP_NO_SEEDS);
        return;
    }
    if (scenario_fuzz_is_timed(line) && (uint64_t)args[SCN_FUZZ_FROM].number >= fuzz_last_us(run)) {
        run_warn(run, line, "no-time",
                 args[SCN_FUZZ_TO].given && args[SCN_FUZZ_TO].number <= args[SCN_FUZZ_FROM].number
                     ? "from= and to= leave no time for faults; to= must be the later time"
                     : "from= and quiet= leave no time for faults; " RUN_MORE_TIME);
    }
    for (size_t i = 0; i < sizeof(needs) / sizeof(needs[0]); i++) {
        if (args[needs[i].detail].given && !args[needs[i].fault].given) {
            text_init(&text, buffer, sizeof(buffer));
            text_format(&text, "%s= is ignored, because the line has no %s=",
                        scn_fuzz_params[needs[i].detail].name,
                        scn_fuzz_params[needs[i].fault].name);
            run_warn(run, line, "ignored-option", buffer);
        }
    }
}
