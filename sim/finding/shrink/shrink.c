#include "sim/finding/shrink/shrink_in.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "base/rand.h"
#include "sim/layers/layers.h"
#include "sim/scenario/verbs.h"
#include "sim/support/protocol_traits.h"
#include "sim/support/release.h"

#include <inttypes.h>

#define CALM_US       10000000u /* see shrink.at_end */
#define SLACK_US      3000000u  /* a slow candidate may fail so much later than the text */
#define ATTACK_PASSES 4u

/* ---- running candidates ---- */

/* `sim run` refuses a file without lines, and takes one without a protocol for ZooKeeper's. */
static bool can_be_replayed(const struct shrink *shrink, const struct scenario *scenario)
{
    bool has_lines = false;

    for (uint32_t i = 0; i < scenario->line_count; i++) {
        has_lines |= scenario->lines[i].kind != SCN_BLANK && scenario->lines[i].kind != SCN_RELEASE;
    }
    return has_lines && (!shrink->names_guest || scenario_names_guest(scenario));
}

struct scenario *shrink_parse(struct shrink *shrink, struct span bytes)
{
    const struct scn_setting setting = {shrink->options->guests, shrink->options->guest_count,
                                        shrink->traits};
    struct scenario *scenario = NULL;

    if (scenario_parse_in(&setting, shrink->file, bytes, &scenario) == ERR_OK &&
        scenario->error_count == 0 && can_be_replayed(shrink, scenario)) {
        return scenario;
    }
    shrink->memory_failed = shrink->memory_failed || scenario == NULL;
    scenario_drop(scenario);
    return NULL;
}

bool shrink_may_run(struct shrink *shrink)
{
    struct shrink_state state = {
        .runs = shrink->report->runs, .lines = shrink->text.count, .measures = shrink->measures};

    if (shrink->stop || shrink->memory_failed) {
        return false;
    }
    if (shrink->options->may_continue != NULL &&
        !shrink->options->may_continue(shrink->options->context, &state)) {
        shrink->stop = true;
        return false;
    }
    shrink->report->runs++;
    return true;
}

uint64_t shrink_seed_of(const struct scenario *scenario)
{
    const struct scn_arg *seeds =
        scenario->fuzz == NULL ? NULL : &scenario->fuzz->args[SCN_FUZZ_SEEDS];

    return seeds != NULL && seeds->given && seeds->number > 0 ? (uint64_t)seeds->number : 0;
}

static void describe(const struct scenario *scenario, const struct run_report *report,
                     const struct finding_signature *signature, struct shrink_report *into)
{
    const bool was_usual =
        into->premises.event_is_usual && strcmp(into->premises.event, report->premises.event) == 0;
    struct text text;

    text_init(&text, into->what, sizeof(into->what));
    text_str(&text, report->found && !report->finding.assertion ? report->finding.check
                                                                : signature->words);
    if (report->found && !report->finding.assertion) {
        text_str(&text, ": ");
        text_str(&text, report->finding.why);
    }
    (void)finding_put_title_of(scenario, report, into->title);
    into->premises = report->premises;
    into->premises.event_is_usual |= was_usual; /* a smaller run may fail on the first such event */
    into->result = report->result;
    into->claim = report->claim;
    into->lost = report->lost;
    into->fingerprint = report->fingerprint;
}

/* What else a run shows, besides its signature. */
struct measured {
    struct shrink_size size;
    uint64_t fingerprint;
    uint32_t misuses;
    bool by_check; /* a check, an assertion or a defect ended it */
    bool missed;   /* something that it waited for did not happen */
    bool at_end;   /* see struct shrink */
    uint64_t calm_us;
    bool by_checker;
    struct line_outcomes *outcomes; /* NULL: not wanted */
};

/* The number of actions about which the guest has warned, such as `forgive` of a running server. */
static uint32_t misuses_of(const struct scenario *scenario, const struct run_report *report)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < report->noop_count; i++) {
        const struct run_noop *noop = &report->noops[i];
        const struct scn_action *action =
            noop->line == 0 ? NULL : scenario->lines[noop->line - 1].action;

        count += noop->warning && action != NULL && action->verb != NULL ? 1 : 0;
    }
    return count;
}

static void measure(const struct scenario *scenario, const struct run_report *report,
                    struct measured *into)
{
    into->size = (struct shrink_size){
        .lines = scenario->line_count, .sim_us = report->sim_us, .events = report->counts.events};
    into->fingerprint = report->fingerprint;
    into->misuses = misuses_of(scenario, report);
}

/* `sim run` continues after a failed expectation, so measure such a run again to its end. */
static void measure_whole(struct shrink *shrink, const struct scenario *scenario,
                          struct measured *measured)
{
    struct run_options options = {.seed = shrink_seed_of(scenario)};
    struct run *run = measured->by_check ? NULL : run_make(scenario);
    struct run_report report;

    if (run == NULL) {
        shrink->memory_failed = shrink->memory_failed || !measured->by_check;
        return;
    }
    run_play(run, &options, &report);
    measure(scenario, &report, measured);
    run_drop(run);
}

static bool fits(const struct shrink *shrink, const struct shrink_size *size)
{
    return shrink->options->may_grow ||
           (size->lines <= shrink->original.lines && size->events <= shrink->original.events);
}

static bool fails_at_end(const struct run_report *report)
{
    for (uint32_t i = 0; !report->found && i < report->verdict_count; i++) {
        if (report->verdicts[i].mark == RUN_FAILED) {
            return report->verdicts[i].line->kind == SCN_FINALLY;
        }
    }
    return report->found && strcmp(report->finding.check, RUN_CHECKER) == 0;
}

/* Run the scenario as a standalone file would be run, with the seed that it names, if any. */
static void play(struct shrink *shrink, const struct scenario *scenario,
                 struct finding_signature *signature, struct measured *into, uint64_t limit_us)
{
    struct run_options options = {
        .seed = shrink_seed_of(scenario), .stop_at_failure = true, .limit_us = limit_us};
    struct run *run = run_make(scenario);
    struct run_report report;

    if (run == NULL) {
        shrink->memory_failed = true;
        *signature = (struct finding_signature){.result = RUN_GOOD};
        return;
    }
    if (into != NULL && into->outcomes != NULL && shrink->traits.runs_are_costly) {
        line_outcomes_play(run, options, &report, into->outcomes);
    } else {
        run_play(run, &options, &report);
    }
    finding_sign(scenario, &report, signature);
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        signature->title += shrink_names_file_system(&scenario->lines[i]) ? 1 : 0;
    }
    signature->known = shrink->options->is_known != NULL &&
                       shrink->options->is_known(shrink->options->context, scenario, &report);
    shrink->until_us = finding_time_us(&report);
    describe(scenario, &report, signature, shrink->report);
    if (into != NULL) {
        measure(scenario, &report, into);
        into->at_end = shrink->traits.runs_are_costly && fails_at_end(&report);
        into->calm_us = MIN(report.calm_us, CALM_US);
        into->by_check = (report.found && !into->at_end) || report.result == RUN_DEFECT;
        into->by_checker = report.found && into->at_end;
        into->missed = !into->by_check && shrink_is_missed(&report);
    }
    run_drop(run);
}

struct finding_signature shrink_result_of(struct shrink *shrink, struct span text)
{
    struct scenario *scenario = shrink_parse(shrink, text);
    struct finding_signature signature = {.result = RUN_GOOD};
    struct shrink_report report = *shrink->report;
    uint64_t until_us = shrink->until_us;

    if (scenario != NULL) {
        play(shrink, scenario, &signature, NULL, 0);
    }
    scenario_drop(scenario);
    *shrink->report = report;
    shrink->until_us = until_us;
    return signature;
}

static uint32_t warnings_of(const struct scenario *scenario)
{
    return scenario->problem_count - scenario->error_count;
}

/* True if a `whenever` line crashes a process that restarts within a millisecond. If the restart
 * triggers the line again, a run takes minutes. */
static bool may_spin(const struct scenario *scenario)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];
        const struct scn_action *action = line->action;

        if (line->kind == SCN_ACTION && line->parent != SCN_NONE &&
            scenario->lines[line->parent].kind == SCN_WHENEVER && action->fault != NULL &&
            action->fault->fault == SCN_CRASH && action->for_us > 0 && action->for_us < 1000) {
            return true;
        }
    }
    return false;
}

/* The lines that compare what programs print. After a crash has been fixed, only these can show
 * that the programs still do their work. */
static uint32_t comparisons_of(const struct scenario *scenario)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < scenario->line_count; i++) {
        count += scenario_compares_output(scenario, &scenario->lines[i]) ? 1 : 0;
    }
    return count;
}

static bool loses_comparison(const struct shrink *shrink, const struct scenario *scenario)
{
    return comparisons_of(scenario) < shrink->comparisons &&
           strcmp(shrink->signature.words, "program-exit") == 0;
}

struct span shrink_join(struct shrink *shrink, const struct shrink_text *text)
{
    bytes_clear(&shrink->bytes);
    for (uint32_t i = 0; i < text->count; i++) {
        bytes_raw(&shrink->bytes, text->lines[i].at, text->lines[i].len);
        bytes_u8(&shrink->bytes, '\n');
    }
    shrink->memory_failed = shrink->memory_failed || shrink->bytes.failed;
    return bytes_span(&shrink->bytes);
}

static void copy_text(struct shrink_text *to, const struct shrink_text *from)
{
    if (from->lines != to->lines) {
        memcpy(to->lines, from->lines, from->count * sizeof(from->lines[0]));
    }
    to->count = from->count;
}

static void set_text(struct shrink *shrink, const struct shrink_text *text)
{
    copy_text(&shrink->text, text);
    scenario_drop(shrink->parsed);
    shrink->parsed = NULL;
}

const struct scn_line *shrink_line(struct shrink *shrink, uint32_t at)
{
    static const struct scn_line blank = {.kind = SCN_BLANK};

    if (shrink->parsed == NULL) {
        shrink->parsed = shrink_parse(shrink, shrink_join(shrink, &shrink->text));
    }
    return shrink->parsed == NULL || at >= shrink->parsed->line_count ? &blank
                                                                      : &shrink->parsed->lines[at];
}

static void tell_improved(struct shrink *shrink)
{
    struct shrink_report report = *shrink->report;
    struct bytes text;

    (void)shrink_line(shrink, 0); /* parses the text */
    if (shrink->parsed == NULL) {
        return;
    }
    report.seed = shrink_seed_of(shrink->parsed);
    report.needs_seed = report.seed != 0;
    bytes_init(&text, &shrink->heap.mem);
    scenario_print(shrink->parsed, &text);
    release_put_line(&text);
    if (!text.failed) {
        shrink->options->improved(shrink->options->context, &report, bytes_span(&text));
    }
    bytes_drop(&text);
}

static void add_stage(struct shrink *shrink)
{
    struct shrink_stage *stage = mem_get(&shrink->bump.mem, sizeof(*stage));
    struct span *lines = mem_get(&shrink->bump.mem, (shrink->text.count + 1) * sizeof(*lines));

    if (stage == NULL || lines == NULL) {
        shrink->memory_failed = true;
        return;
    }
    *stage = (struct shrink_stage){
        .earlier = shrink->stage, .text.lines = lines, .rotation = shrink->rotation};
    copy_text(&stage->text, &shrink->text);
    memcpy(stage->places, shrink->report->places, sizeof(stage->places));
    shrink->stage = stage;
}

void shrink_restore(struct shrink *shrink, const struct shrink_stage *stage)
{
    if (stage == shrink->stage) {
        return;
    }
    shrink->stage = stage;
    shrink->rotation = stage->rotation;
    memcpy(shrink->report->places, stage->places, sizeof(stage->places));
    set_text(shrink, &stage->text);
    (void)shrink_line(shrink, 0); /* parses the text */
    if (shrink->parsed != NULL) {
        play(shrink, shrink->parsed, &(struct finding_signature){0},
             &(struct measured){.outcomes = shrink->outcomes}, 0);
    }
}

static void keep(struct shrink *shrink, const struct shrink_text *text,
                 const struct shrink_size *size)
{
    ENSURE(text->count <= SCN_LINES_MAX);
    ENSURE(!shrink->must_fit || fits(shrink, size));
    set_text(shrink, text);
    if (shrink->traits.runs_are_costly) {
        add_stage(shrink);
    }
    shrink->fits = fits(shrink, size);
    if (shrink->fits) {
        copy_text(&shrink->fitting, text);
    }
    if (shrink->options->improved != NULL && (shrink->fits || shrink->traits.runs_are_costly)) {
        tell_improved(shrink);
    }
}

/* Without its `cluster` line, a saved file would test ZooKeeper, unless --guest names another
 * protocol. A guest with variants is chosen by that line alone. */
static bool is_same_protocol(const struct shrink *shrink, const struct scenario *scenario)
{
    return strcmp(scenario->guest->name, shrink->guest) == 0 &&
           (!layers_have(scenario->guest, LAYER_CLUSTER) || scenario->cluster != NULL);
}

/* A run that lasts longer than this is rejected, so it need not finish. */
static uint64_t limit_us(const struct shrink *shrink)
{
    if (!shrink->traits.runs_are_costly) {
        return shrink->original.sim_us;
    }
    return MIN(shrink->until_us, shrink->original.sim_us) + (shrink->control ? CALM_US : SLACK_US) +
           shrink->grace_us;
}

/* A guessed cause that has gone must not return. */
static bool has_allowed_guess(const struct shrink *shrink, const struct shrink_report *before)
{
    const bool had = finding_is_guessed(before->title);

    if (had == finding_is_guessed(shrink->report->title)) {
        return true;
    }
    return had &&
           (!shrink->options->keeps_guess || strcmp(before->what, shrink->report->what) == 0);
}

/* `exact`: the run must also be identical. */
bool shrink_judge(struct shrink *shrink, const struct shrink_text *text, bool exact,
                  struct shrink_trial *trial)
{
    struct shrink_report *report = shrink->report;
    const struct shrink_report before = *report;
    const uint64_t until_us = shrink->until_us;
    const uint64_t longest_us = limit_us(shrink);
    struct scenario *scenario = shrink_parse(shrink, shrink_join(shrink, text));
    struct finding_signature signature = {.result = RUN_GOOD};
    struct measured measured = {.outcomes = &trial->outcomes};
    /* If more lines do nothing, for example because their client was removed, it fails for another
     * reason. */
    bool same = scenario != NULL && warnings_of(scenario) <= shrink->warnings &&
                (shrink->spins || !may_spin(scenario)) && is_same_protocol(shrink, scenario) &&
                !loses_comparison(shrink, scenario);

    if (same) {
        play(shrink, scenario, &signature, &measured, longest_us + 1);
        same = finding_is_preserved(&signature, &shrink->signature) &&
               has_allowed_guess(shrink, &before) &&
               (!exact || report->fingerprint == before.fingerprint) &&
               (!shrink->frozen || shrink->until_us == until_us) &&
               (!shrink->at_end || measured.calm_us >= shrink->calm_us);
    }
    if (same) {
        measured.by_check = measured.by_check || shrink->traits.runs_are_costly;
        measure_whole(shrink, scenario, &measured);
        same = measured.misuses <= shrink->misuses &&
               (shrink->traits.runs_are_costly ? shrink->until_us : measured.size.sim_us) <=
                   longest_us &&
               (!shrink->must_fit || fits(shrink, &measured.size));
    }
    same = same && shrink_controls_pass(shrink, scenario, text);
    scenario_drop(scenario);
    trial->signature = signature;
    trial->report = *report;
    trial->size = measured.size;
    trial->until_us = shrink->until_us;
    *report = before;
    shrink->until_us = until_us;
    return same;
}

void shrink_adopt(struct shrink *shrink, const struct shrink_text *text,
                  const struct shrink_trial *trial)
{
    const uint64_t runs = shrink->report->runs;

    /* The trial may come from a worker process. A saved file stands for its finding, so it must
     * fail like the original, with the same title. */
    ENSURE(run_is_failure(trial->signature.result));
    ENSURE(finding_is_preserved(&trial->signature, &shrink->signature));
    ENSURE(!shrink->frozen || trial->until_us == shrink->until_us);
    if (finding_is_guessed(shrink->report->title) && !finding_is_guessed(trial->report.title)) {
        shrink->stage = NULL; /* no earlier text is a rival */
    }
    *shrink->report = trial->report;
    shrink->report->runs = runs;
    shrink->until_us = trial->until_us;
    if (shrink->traits.runs_are_costly) {
        *shrink->outcomes = trial->outcomes;
        shrink->rotation += shrink->spare_rotation;
        shrink_describe_places(shrink);
    }
    keep(shrink, text, &trial->size);
}

static bool try_text(struct shrink *shrink, const struct shrink_text *text, bool exact)
{
    struct shrink_trial trial;

    if (!shrink_judge(shrink, text, exact, &trial)) {
        return false;
    }
    shrink_adopt(shrink, text, &trial);
    return true;
}

bool shrink_try(struct shrink *shrink, const struct shrink_text *text)
{
    return shrink_may_run(shrink) && try_text(shrink, text, shrink->frozen);
}

bool shrink_try_anyway(struct shrink *shrink, const struct shrink_text *text)
{
    shrink->report->runs++;
    return try_text(shrink, text, shrink->frozen);
}

bool shrink_try_idle(struct shrink *shrink, const struct shrink_text *text)
{
    return shrink_may_run(shrink) && try_text(shrink, text, true);
}

void shrink_replace_line(struct shrink *shrink, uint32_t at, struct span line)
{
    struct shrink_text *spare = &shrink->spare;

    memcpy(spare->lines, shrink->text.lines, shrink->text.count * sizeof(spare->lines[0]));
    spare->count = shrink->text.count;
    spare->lines[at] = bump_copy(&shrink->bump, line);
    shrink->memory_failed = shrink->memory_failed || spare->lines[at].at == NULL;
}

bool shrink_try_line(struct shrink *shrink, uint32_t at, struct span line)
{
    shrink_replace_line(shrink, at, line);
    return shrink_try(shrink, &shrink->spare);
}

/* ---- the initial text ---- */

/* Append the lines of `bytes` to `text`, without comments, blank lines, and lines that begin with
 * the word `but`. */
static void text_add(struct shrink *shrink, struct shrink_text *text, struct span bytes,
                     const char *but)
{
    size_t start = 0;

    for (size_t i = 0; i < bytes.len; i++) {
        struct span line;

        if (bytes.at[i] != '\n') {
            continue;
        }
        line = span_make(bytes.at + start, i - start);
        start = i + 1;
        if (shrink_word(line).len == 0 || shrink_word(line).at[0] == '#' ||
            (but != NULL && span_is(shrink_word(line), but)) || text->count >= SCN_LINES_MAX) {
            continue;
        }
        text->lines[text->count] = bump_copy(&shrink->bump, line);
        shrink->memory_failed = shrink->memory_failed || text->lines[text->count].at == NULL;
        text->count++;
    }
}

void shrink_set_spare(struct shrink *shrink, struct span bytes)
{
    shrink->spare.count = 0;
    text_add(shrink, &shrink->spare, bytes, NULL);
}

/* Write the seed into the fuzz line; a text without one gets one. */
static void name_seed(struct shrink *shrink, struct shrink_text *lines)
{
    char buffer[1024];
    struct text text;
    uint32_t at = 0;

    while (at < lines->count && (!span_is(shrink_word(lines->lines[at]), "fuzz") ||
                                 shrink_is_indented(lines->lines[at]))) {
        at++;
    }
    if (at == SCN_LINES_MAX) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "fuzz seeds=%" PRIu64, shrink->seed);
    if (at < lines->count) {
        struct span line = lines->lines[at];

        for (size_t from = shrink_word(line).len; from < line.len;) {
            struct span word = shrink_word(span_make(line.at + from, line.len - from));

            if (word.len > 0 && (word.len < 6 || memcmp(word.at, "seeds=", 6) != 0)) {
                text_char(&text, ' ');
                text_span(&text, word);
            }
            from = word.len == 0 ? line.len : (size_t)(word.at - line.at) + word.len;
        }
    }
    if (!text.cut) {
        lines->count += at == lines->count ? 1 : 0;
        lines->lines[at] = bump_copy(&shrink->bump, span_make(text.at, text.len));
        shrink->memory_failed = shrink->memory_failed || lines->lines[at].at == NULL;
    }
}

/* Print the scenario without its `release` line and the comments at the ends of lines. */
static void print_bare(struct scenario *scenario, struct bytes *out)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        scenario->lines[i].comment = (struct span){0};
        if (scenario->lines[i].kind == SCN_RELEASE) {
            scenario->lines[i].token_count = 0;
        }
    }
    scenario_print(scenario, out);
}

/* ---- removing the seed ---- */

/* Write a link line for each direction, with a random delay from the range of the fuzz line, so
 * that links differ even without a seed. */
static void spread_delays(const struct run *run, const struct scenario *from, uint64_t attempt,
                          struct bytes *out)
{
    const struct scn_arg *range = &from->fuzz->args[SCN_FUZZ_DELAY];

    for (uint32_t a = 0; a < run_process_count(run); a++) {
        for (uint32_t b = 0; b < run_process_count(run); b++) {
            uint64_t width = (uint64_t)(range->number_high - range->number) + 1;
            char buffer[200];
            struct text text;

            if (a == b) {
                continue;
            }
            text_init(&text, buffer, sizeof(buffer));
            text_format(&text, "link %s -> %s delay=", run_process_name(run, a),
                        run_process_name(run, b));
            scenario_print_time(
                &text, range->number + (int64_t)rand_scale(rand_keyed(attempt, a, b, 0), width));
            text_char(&text, '\n');
            bytes_raw(out, text.at, text.len);
        }
    }
}

/* Attempts to find fixed delays with which the world fails without its seed. The original is long,
 * so it gets few. The shrunk file runs fast and has fewer races to win, so it gets many. */
#define SPREADS_FIRST 64u
#define SPREADS_LAST  500u

/* The parts of an unrolled seed, to be combined in several ways. */
struct drawn {
    struct run_unroll lines;
    struct bytes links; /* for one attempt */
    struct run *run;    /* gives the names of processes */
    const struct scenario *scenario;
};

static bool drawn_begin(struct shrink *shrink, const struct scenario *scenario, struct drawn *drawn)
{
    struct run_options options = {
        .seed = shrink->seed, .stop_at_failure = true, .unroll = &drawn->lines};
    struct run_report report;

    *drawn = (struct drawn){.run = run_make(scenario), .scenario = scenario};
    bytes_init(&drawn->lines.world, &shrink->heap.mem);
    bytes_init(&drawn->lines.knobs, &shrink->heap.mem);
    bytes_init(&drawn->lines.faults, &shrink->heap.mem);
    bytes_init(&drawn->links, &shrink->heap.mem);
    if (drawn->run != NULL) {
        run_play(drawn->run, &options, &report);
    }
    return drawn->run != NULL;
}

static void drawn_drop(struct drawn *drawn)
{
    run_drop(drawn->run);
    bytes_drop(&drawn->links);
    bytes_drop(&drawn->lines.faults);
    bytes_drop(&drawn->lines.knobs);
    bytes_drop(&drawn->lines.world);
}

/* Try the lines of `bare` without a seed: first with the ranges as they are (without a seed a world
 * uses the lowest value), then with a fixed delay per direction, chosen at random in each
 * attempt. */
static bool without_seed(struct shrink *shrink, struct drawn *drawn, struct span bare,
                         struct span faults, uint32_t attempts)
{
    bool spread = drawn->scenario->fuzz->args[SCN_FUZZ_DELAY].given;

    for (uint64_t attempt = 0; attempt <= (spread ? attempts : 0); attempt++) {
        bytes_clear(&drawn->links);
        if (attempt > 0) {
            spread_delays(drawn->run, drawn->scenario, attempt, &drawn->links);
        }
        shrink->spare.count = 0;
        text_add(shrink, &shrink->spare, bare, "fuzz");
        text_add(shrink, &shrink->spare, bytes_span(&drawn->lines.world), NULL);
        text_add(shrink, &shrink->spare, bytes_span(&drawn->links), NULL);
        text_add(shrink, &shrink->spare, faults, NULL);
        if (shrink_try(shrink, &shrink->spare)) {
            return true;
        }
    }
    return false;
}

/* Write the faults as lines; the seed is then only used for records, syncs and power losses. */
static bool with_parameters(struct shrink *shrink, struct drawn *drawn, struct span bare)
{
    shrink->spare.count = 0;
    text_add(shrink, &shrink->spare, bare, "fuzz");
    text_add(shrink, &shrink->spare, bytes_span(&drawn->lines.knobs), NULL);
    text_add(shrink, &shrink->spare, bytes_span(&drawn->lines.world), "link");
    text_add(shrink, &shrink->spare, bytes_span(&drawn->lines.faults), NULL);
    name_seed(shrink, &shrink->spare);
    return shrink_try(shrink, &shrink->spare);
}

/* ---- the whole process ---- */

static bool begin(struct shrink *shrink, const struct shrink_options *options)
{
    bump_init(&shrink->bump);
    mem_heap_init(&shrink->heap, UINT64_MAX);
    bytes_init(&shrink->bytes, &shrink->heap.mem);
    shrink->options = options;
    shrink->seed = options->seed;
    shrink->text.lines =
        mem_get_zero(&shrink->bump.mem, SCN_LINES_MAX * sizeof(shrink->text.lines[0]));
    shrink->spare.lines =
        mem_get_zero(&shrink->bump.mem, SCN_LINES_MAX * sizeof(shrink->spare.lines[0]));
    shrink->fitting.lines =
        mem_get_zero(&shrink->bump.mem, SCN_LINES_MAX * sizeof(shrink->fitting.lines[0]));
    shrink->outcomes = mem_get(&shrink->bump.mem, sizeof(*shrink->outcomes));
    return shrink->outcomes != NULL && shrink->text.lines != NULL && shrink->spare.lines != NULL &&
           shrink->fitting.lines != NULL;
}

static void reduce(struct shrink *shrink)
{
    uint64_t before = 0;
    struct span text = shrink_join(shrink, &shrink->text);
    bool smaller = true;

    while (smaller && hash_bytes(text, 0) != before && !shrink->stop && !shrink->memory_failed) {
        before = hash_bytes(text, 0);
        smaller = shrink_lines(shrink);
        smaller = shrink_words(shrink) || smaller;
        smaller = shrink_numbers(shrink) || smaller;
        smaller = shrink_gaps(shrink) || smaller;
        text = shrink_join(shrink, &shrink->text); /* one pass may enable another */
    }
}

/* Each change of the partitions can make other lines useless. */
static void reduce_attack(struct shrink *shrink)
{
    for (uint32_t pass = 0; pass < ATTACK_PASSES && shrink_rounds(shrink); pass++) {
        reduce(shrink);
    }
    shrink_messages(shrink);
}

/* First try without the seed. If that fails, keep the seed only for single records, shrink the
 * file, and try again without it. If even that is impossible, the fuzz line stays as it is. */
static void reduce_drawn(struct shrink *shrink, struct scenario *scenario, struct span bare)
{
    const struct span nothing = {0};
    struct drawn drawn;
    struct span smaller;

    if (!drawn_begin(shrink, scenario, &drawn)) {
        shrink->memory_failed = true;
    } else if (!without_seed(shrink, &drawn, bare, bytes_span(&drawn.lines.faults),
                             SPREADS_FIRST)) {
        (void)with_parameters(shrink, &drawn, bare);
        reduce(shrink);
        bytes_clear(&drawn.lines.world);
        bytes_clear(&drawn.lines.faults);
        smaller = shrink_join(shrink, &shrink->text);
        bytes_raw(&drawn.lines.faults, smaller.at, smaller.len);
        (void)without_seed(shrink, &drawn, bytes_span(&drawn.lines.faults), nothing, SPREADS_LAST);
    }
    drawn_drop(&drawn);
}

/* The attempts without a seed take dozens of runs and remove nothing, so large cuts precede
 * them. */
static void reduce_seeded(struct shrink *shrink)
{
    struct scenario *scenario;
    struct span bare;

    shrink_large_parts(shrink);
    bare = bump_copy(&shrink->bump, shrink_join(shrink, &shrink->text));
    scenario = shrink_parse(shrink, bare);
    if (scenario != NULL && shrink_seed_of(scenario) != 0) {
        reduce_drawn(shrink, scenario, bare);
    }
    scenario_drop(scenario);
}

/* The faults of a `fuzz` line can only be removed one by one after they have become lines. */
static void unroll_faults(struct shrink *shrink, struct scenario *scenario, struct span bare)
{
    const struct scn_arg *args = scenario->fuzz == NULL ? NULL : scenario->fuzz->args;
    struct drawn drawn;

    if (args != NULL && (args[SCN_FUZZ_CRASH].given || args[SCN_FUZZ_CUT].given ||
                         args[SCN_FUZZ_PAUSE].given || args[SCN_FUZZ_BREAK].given)) {
        if (drawn_begin(shrink, scenario, &drawn)) {
            (void)with_parameters(shrink, &drawn, bare);
        }
        drawn_drop(&drawn);
    }
}

/* Run the given file to see how it fails; false if it does not. */
static bool first_play(struct shrink *shrink, const struct scenario *scenario)
{
    struct measured measured = {.outcomes = shrink->outcomes};

    play(shrink, scenario, &shrink->signature, &measured, 0);
    shrink->report->runs++;
    shrink->report->fails = run_is_failure(shrink->signature.result);
    if (!shrink->report->fails) {
        return false;
    }
    if (!shrink->traits.runs_are_costly) {
        measure_whole(shrink, scenario, &measured);
    }
    shrink->at_end = measured.at_end;
    shrink->calm_us = measured.calm_us;
    shrink->by_checker = measured.by_checker;
    shrink->original = measured.size;
    shrink->misuses = measured.misuses;
    keep(shrink, &shrink->text, &measured.size);
    shrink_controls_choose(shrink, scenario,
                           measured.by_check || (shrink->traits.runs_are_costly &&
                                                 !measured.missed && !measured.at_end));
    if (measured.missed && shrink->report->claim.faulty > 0 && !shrink->traits.runs_are_costly) {
        shrink_control_stall(shrink, scenario);
    }
    shrink->report->frozen = measured.missed && !shrink->control && !shrink->planted;
    return true;
}

/* Continue from the last text that was not longer than the original, and keep it that way. */
static void reduce_within_size(struct shrink *shrink)
{
    shrink->must_fit = true;
    if (!shrink->fits) {
        set_text(shrink, &shrink->fitting);
        (void)shrink_try(shrink, &shrink->text); /* updates the report */
        reduce(shrink);
    }
    ENSURE(shrink->options->may_grow || shrink->text.count <= shrink->original.lines);
}

/* An empty file also misses a deadline, and no control run tells the two apart. So the workload and
 * the options stay, and only lines without any effect go. A random world must also pass without its
 * faults, so those go as well. */
static void reduce_frozen(struct shrink *shrink, const struct scenario *scenario)
{
    if (shrink->options->generated) {
        struct span faultless =
            bump_copy(&shrink->bump, shrink_faultless(shrink, scenario, &shrink->text));

        shrink_set_spare(shrink, faultless);
        (void)shrink_try(shrink, &shrink->spare);
    }
    shrink->frozen = true;
    (void)shrink_lines(shrink);
}

/* `bare` is the text without comments; it must fail, too. */
static void shrink_all(struct shrink *shrink, struct bytes *bare)
{
    struct scenario *scenario;
    struct span all;

    text_add(shrink, &shrink->text, bytes_span(bare), "must");
    if (shrink->seed != 0) {
        name_seed(shrink, &shrink->text);
    }
    shrink->report->lines_before = shrink->text.count;
    bytes_clear(bare);
    all = shrink_join(shrink, &shrink->text);
    bytes_raw(bare, all.at, all.len);
    scenario = shrink_parse(shrink, bytes_span(bare));
    if (scenario == NULL) {
        return;
    }
    shrink->warnings = warnings_of(scenario);
    shrink->guest = scenario->guest->name;
    shrink->spins = may_spin(scenario);
    shrink->comparisons = comparisons_of(scenario);
    if (first_play(shrink, scenario) && shrink->report->frozen) {
        reduce_frozen(shrink, scenario);
    } else if (shrink->report->fails && shrink->traits.runs_are_costly) {
        unroll_faults(shrink, scenario, bytes_span(bare));
        shrink_slow(shrink);
    } else if (shrink->report->fails) {
        if (shrink->seed != 0) {
            reduce_seeded(shrink);
        }
        reduce(shrink);
        reduce_attack(shrink);
        shrink_end(shrink);
        reduce_within_size(shrink);
        shrink_order(shrink);
    }
    scenario_drop(scenario);
}

/* Print the result, and run the printed text. Returns false if it does not fail in the same way. */
static bool finish(struct shrink *shrink, struct bytes *out)
{
    struct scenario *last = shrink_parse(shrink, shrink_join(shrink, &shrink->text));
    struct finding_signature signature = {.result = RUN_GOOD};
    struct measured measured = {0};

    if (last == NULL) {
        return false;
    }
    bytes_clear(out);
    scenario_print(last, out);
    release_put_line(out);
    scenario_drop(last);
    last = shrink_parse(shrink, bytes_span(out));
    if (last == NULL) {
        return false;
    }
    play(shrink, last, &signature, &measured, 0);
    measure_whole(shrink, last, &measured);
    shrink->report->fingerprint = measured.fingerprint;
    shrink->report->seed = shrink_seed_of(last);
    shrink->report->needs_seed = shrink->report->seed != 0;
    scenario_drop(last);
    return finding_is_preserved(&signature, &shrink->signature);
}

static void text_again(struct shrink *shrink, struct span bare)
{
    shrink->report->places[0] = 0;
    shrink->report->rate = (struct nearby_rate){0};
    shrink->report->unusual = 0;
    shrink->text.count = 0;
    text_add(shrink, &shrink->text, bare, NULL);
}

enum err shrink_scenario(const struct scenario *scenario, const struct shrink_options *options,
                         struct bytes *out, struct shrink_report *report)
{
    struct shrink shrink = {.file = scenario->file,
                            .traits = scenario->traits,
                            .report = report,
                            .names_guest = scenario_names_guest(scenario) &&
                                           !protocol_traits_of(scenario->guest).is_default};
    struct scenario *copy = NULL;
    struct bytes bare;
    bool finished = false;

    *report = (struct shrink_report){0};
    if (!begin(&shrink, options)) {
        bump_drop(&shrink.bump);
        return ERR_MEMORY;
    }
    bytes_init(&bare, &shrink.heap.mem);
    scenario_print(scenario, &bare);
    copy = shrink_parse(&shrink, bytes_span(&bare));
    if (copy != NULL) {
        bytes_clear(&bare);
        print_bare(copy, &bare);
        scenario_drop(copy);
        shrink_all(&shrink, &bare);
    }
    report->stopped = shrink.stop;
    if (report->fails && shrink.traits.runs_are_costly && !shrink.memory_failed) {
        shrink_choose_robust(&shrink);
    }
    /* Ctrl-C may end a checker in the first attempt. */
    for (uint32_t attempt = 0; report->fails && !finished && attempt < 2; attempt++) {
        finished = finish(&shrink, out);
    }
    if (report->fails && !finished) {
        /* The result must fail in the same way when it is run as a file. If it does not, return the
         * original file. */
        text_again(&shrink, bytes_span(&bare));
        (void)finish(&shrink, out);
    }
    report->lines = shrink.text.count;
    scenario_drop(shrink.parsed);
    bytes_drop(&bare);
    bytes_drop(&shrink.bytes);
    bump_drop(&shrink.bump);
    return copy == NULL || shrink.memory_failed || out->failed ? ERR_MEMORY : ERR_OK;
}
