/* explore_play.c - runs the scenarios with extra faults, and judges them. */
#include "sim/source/explore/points/explore_in.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "sim/finding/shrink/shrink.h"
#include "sim/world/abandon.h"

/* A shorter common part is not worth a copy. */
#define COPY_EVENTS 50u

/* ---- tallies ---- */

/* When the list is full, a more severe finding replaces the last one. */
static void keep_finding(struct explore_tally *tally, const struct explore_finding *finding)
{
    struct explore_finding *last = &tally->findings[EXPLORE_FINDINGS_MAX - 1];

    for (uint32_t i = 0; i < tally->finding_count; i++) {
        if (tally->findings[i].key == finding->key) {
            tally->findings[i].runs += finding->runs;
            return;
        }
    }
    if (tally->finding_count < EXPLORE_FINDINGS_MAX) {
        tally->findings[tally->finding_count++] = *finding;
    } else if (finding->outcome > last->outcome) {
        *last = *finding;
    }
}

void explore_tally_join(struct explore_tally *sum, const struct explore_tally *more)
{
    sum->points += more->points;
    sum->equivalent += more->equivalent;
    sum->inapplicable += more->inapplicable;
    sum->runs += more->runs;
    sum->no_effect += more->no_effect;
    sum->unfinished += more->unfinished;
    sum->copied += more->copied;
    sum->failed_first += more->failed_first;
    sum->checks_on |= more->checks_on;
    sum->fingerprint += more->fingerprint;
    sum->out_of_memory = sum->out_of_memory || more->out_of_memory;
    evidence_join(&sum->evidence, &more->evidence);
    for (uint32_t i = 0; i < EXPLORE_OUTCOMES; i++) {
        sum->outcomes[i] += more->outcomes[i];
    }
    for (uint32_t i = 0; i < KNOWN_MAX; i++) {
        sum->known[i] += more->known[i];
    }
    for (uint32_t i = 0; i < more->finding_count; i++) {
        keep_finding(sum, &more->findings[i]);
    }
}

void explore_tally_died(struct explore_tally *tally, const struct known_findings *known,
                        const char *death)
{
    const uint32_t entry = known_find_death(known, death);
    struct explore_finding *finding = &tally->running;
    struct text text;

    tally->runs++;
    if (entry < known->count) {
        tally->outcomes[EXPLORE_KNOWN]++;
        tally->known[entry]++;
        return;
    }
    finding->outcome = EXPLORE_VIOLATED;
    finding->key = hash_bytes(span_text(death), EXPLORE_VIOLATED);
    finding->runs = 1;
    text_init(&text, finding->death, sizeof(finding->death));
    text_str(&text, death);
    tally->outcomes[EXPLORE_VIOLATED]++;
    keep_finding(tally, finding);
}

void explore_count(const struct explore *explore, const struct explore_points *points,
                   struct explore_tally *tally)
{
    tally->points += points->points * explore->options.duration_count;
    tally->equivalent += points->equivalent * explore->options.duration_count;
    tally->inapplicable += points->inapplicable * explore->options.duration_count;
    tally->out_of_memory = tally->out_of_memory || points->failed;
}

/* ---- judging ---- */

/* A run with its extra faults. */
struct trial {
    struct explore *explore;
    struct explore_fault faults[EXPLORE_DEPTH_MAX];
    uint32_t count;
    struct scenario *scenario;
    struct run *run;
    struct run_report report;
};

/* Why a run that has not failed proves nothing; NULL if it has passed. */
static const char *doubt(const struct trial *trial)
{
    for (uint32_t i = 0; i < trial->count; i++) {
        if (!run_has_fired(trial->run, explore_trigger_line(trial->explore, i))) {
            return "the event of an extra fault did not occur again; use `sim twice` to check "
                   "that the protocol is deterministic";
        }
    }
    for (uint32_t i = 0; i < trial->report.verdict_count; i++) {
        const struct run_verdict *verdict = &trial->report.verdicts[i];

        /* A fault may keep an application from printing anything that an invariant could judge. */
        if (verdict->line->kind != SCN_SOMETIMES && verdict->mark != RUN_HELD &&
            !(verdict->mark == RUN_SKIPPED && (trial->count > 0 || verdict->line->waived) &&
              explore_keeps(trial->explore, verdict->line))) {
            return "an expectation of the ending was not evaluated";
        }
    }
    return trial->report.ending.begun ? NULL : "the run stopped before its ending";
}

static void leave_undecided(struct explore_result *result, const char *why)
{
    struct text text;

    result->outcome = EXPLORE_UNDECIDED;
    result->key = hash_bytes(span_text(why), EXPLORE_UNDECIDED);
    result->found = (struct run_found){.check = "undecided", .process = SIM_NONE};
    text_init(&text, result->found.why, sizeof(result->found.why));
    text_str(&text, why);
}

static bool breaks_promise(const struct trial *trial, const struct run_found *found)
{
    return found->line != 0 && found->line <= trial->explore->head_lines &&
           explore_is_promise(trial->scenario, &trial->scenario->lines[found->line - 1]);
}

/* The file's own faults may exceed what the protocol promises to survive, but they never excuse a
 * failed assertion. */
static bool is_beyond_promise(const struct trial *trial)
{
    return trial->report.lost ||
           (trial->explore->plan.loss_line != 0 && trial->report.result != RUN_DEFECT);
}

static void judge_failure(const struct trial *trial, struct explore_result *result)
{
    const struct known_findings *known = trial->explore->options.known;
    const struct run_report *report = &trial->report;
    char title[FINDING_TITLE_BYTES];
    struct text name;

    ENSURE(run_is_failure(report->result));
    text_init(&name, result->name, sizeof(result->name));
    finding_put_name(trial->scenario, report, &name);
    result->story = report->story == NULL ? result->story : *report->story;
    result->failure = report->result;
    result->by_promise = breaks_promise(trial, &result->found);
    result->outcome = is_beyond_promise(trial) ? EXPLORE_BEYOND : EXPLORE_VIOLATED;
    if (known != NULL) {
        result->known = known_find_run(known, trial->scenario, report);
        result->outcome = result->known < known->count ? EXPLORE_KNOWN : result->outcome;
    }
    finding_put_title(result->name, &result->story, title);
    result->key = hash_bytes(span_text(title), result->outcome);
}

static void judge(const struct trial *trial, struct explore_result *result)
{
    const struct run_report *report = &trial->report;
    char buffer[300];
    struct text name;

    result->outcome = EXPLORE_PASSED;
    result->by_check = report->found;
    result->ending_us = report->ending.at_us;
    if (report->result == RUN_GOOD) {
        if (doubt(trial) != NULL) {
            leave_undecided(result, doubt(trial));
        }
        return;
    }
    if (report->result == RUN_UNDECIDED || report->result == RUN_INVALID ||
        report->defect[0] != 0 || !run_get_found(report, &result->found)) {
        text_init(&name, buffer, sizeof(buffer));
        finding_put_name(trial->scenario, report, &name);
        leave_undecided(result, buffer);
        return;
    }
    judge_failure(trial, result);
}

static void add_run(const struct trial *trial, const struct explore_result *result,
                    struct explore_tally *tally)
{
    struct explore_finding finding = {
        .outcome = result->outcome, .key = result->key, .runs = 1, .depth = trial->count};

    tally->runs++;
    evidence_join(&tally->evidence, &trial->report.evidence);
    tally->outcomes[result->outcome]++;
    tally->fingerprint += trial->report.fingerprint;
    tally->unfinished += trial->report.ending.forced ? 1 : 0;
    tally->checks_on |= trial->run == NULL ? 0 : ~run_checks_off(trial->run);
    if (result->outcome == EXPLORE_KNOWN) {
        tally->known[result->known]++;
    } else if (result->outcome != EXPLORE_PASSED) {
        memcpy(finding.faults, trial->faults, sizeof(finding.faults));
        keep_finding(tally, &finding);
    }
}

/* ---- one run ---- */

static void trial_close(struct trial *trial)
{
    if (trial->run != NULL) {
        run_close(trial->run);
    }
    run_drop(trial->run);
    scenario_drop(trial->scenario);
    trial->run = NULL;
    trial->scenario = NULL;
}

/* False if the run cannot begin. It is then in `tally` already. */
static bool trial_open(struct trial *trial, struct explore_tally *tally,
                       struct explore_result *result)
{
    const struct run_options options = {.seed = trial->explore->options.seed,
                                        .stop_at_failure = true};

    *result = (struct explore_result){0};
    trial->report = (struct run_report){0};
    trial->scenario = explore_parse(trial->explore, trial->faults, trial->count, false);
    if (trial->scenario != NULL && trial->scenario->error_count > 0) {
        const struct scn_problem *problem = trial->scenario->problems;

        while (problem->warning && problem < &trial->scenario->problems[SCN_PROBLEMS_MAX - 1]) {
            problem++;
        }
        leave_undecided(result, problem->text);
    } else if (trial->scenario == NULL || (trial->run = run_make(trial->scenario)) == NULL) {
        tally->out_of_memory = true;
        leave_undecided(result, "out of memory");
    } else if (run_begin(trial->run, &options, &trial->report)) {
        return true;
    } else {
        leave_undecided(result, trial->report.defect);
    }
    add_run(trial, result, tally);
    trial_close(trial);
    return false;
}

/* Run until the last fault has settled. True if all processes have done the same as without it. */
static bool goes_unnoticed(struct trial *trial, const struct explore_points *points)
{
    const struct explore_fault *fault = &trial->faults[trial->count - 1];
    uint64_t deadline_us = explore_deadline_us(trial->explore, trial->faults, trial->count);
    uint64_t settled_us = fault->event.at_us + fault->for_us + EXPLORE_SETTLE_US;
    uint64_t at_us = MIN(settled_us, deadline_us) - 1;
    struct sim_finding finding;

    return (fault->kind == EXPLORE_CUT || fault->kind == EXPLORE_FULL ||
            fault->kind == EXPLORE_EIO) &&
           run_go(trial->run, at_us, &finding) &&
           sim_fingerprint(guest_run_of(trial->run)->sim) == explore_fingerprint_at(points, at_us);
}

static void trial_finish(struct trial *trial, struct explore_tally *tally,
                         struct explore_result *result)
{
    run_finish(trial->run, &trial->report);
    judge(trial, result);
    add_run(trial, result, tally);
}

void explore_run(struct explore *explore, const struct explore_fault *faults, uint32_t count,
                 struct explore_tally *tally, struct explore_result *result)
{
    struct trial trial = {.explore = explore, .count = count};

    ENSURE(count <= EXPLORE_DEPTH_MAX);
    for (uint32_t i = 0; i < count; i++) {
        trial.faults[i] = faults[i];
    }
    if (trial_open(&trial, tally, result)) {
        trial_finish(&trial, tally, result);
        trial_close(&trial);
    }
}

static void set_text(char *buffer, size_t size, const char *words)
{
    struct text text;

    text_init(&text, buffer, size);
    text_str(&text, words);
}

bool explore_replay(struct explore *explore, const struct explore_finding *finding,
                    struct run_found *found, struct finding_group *group)
{
    struct explore_tally tally = {0};
    struct explore_result result;
    bool repeats;

    *group = (struct finding_group){.count = finding->runs};
    if (finding->death[0] != 0) { /* it would end this process, too */
        *found = (struct run_found){.check = SIM_CHECK_CRASH, .process = SIM_NONE};
        set_text(found->why, sizeof(found->why), finding->death);
        set_text(group->name, sizeof(group->name), finding->death);
        group->result = RUN_DEFECT;
        group->died = true;
        return true;
    }
    explore_run(explore, finding->faults, finding->depth, &tally, &result);
    repeats = result.outcome == finding->outcome && result.key == finding->key;
    *found = result.found;
    group->story = result.story;
    group->result = repeats && result.outcome != EXPLORE_UNDECIDED ? result.failure : RUN_UNDECIDED;
    memcpy(group->name, result.name, sizeof(group->name));
    return repeats;
}

/* ---- batches: runs that are equal up to the instant of their last fault ---- */

/* Run up to that instant, and return a copy; NULL if a copy does not pay or cannot be made. */
static struct run_image *save_common_part(struct trial *trial)
{
    const struct explore_event *event = &trial->faults[trial->count - 1].event;
    struct sim_finding finding;

    if (!trial->explore->options.copies || event->at_us == 0 || event->index < COPY_EVENTS ||
        !run_go(trial->run, event->at_us - 1, &finding)) {
        return NULL;
    }
    return run_save(trial->run);
}

/* Continue the copy with another last fault. The run has not reached that fault's lines yet, so
 * they can be replaced by those of the new text. */
static void play_copy(struct trial *trial, const struct run_image *image,
                      const struct explore_points *points, struct explore_tally *tally)
{
    struct scenario *other = explore_parse(trial->explore, trial->faults, trial->count, false);
    uint32_t at = explore_trigger_line(trial->explore, trial->count - 1);
    struct scn_line *lines = &trial->scenario->lines[at];
    const struct scn_line kept[2] = {lines[0], lines[1]};
    struct explore_result result = {0};

    if (other == NULL || other->error_count > 0) {
        tally->out_of_memory = tally->out_of_memory || other == NULL;
        leave_undecided(&result, "the lines of an extra fault cannot be parsed");
        add_run(trial, &result, tally);
    } else {
        lines[0] = other->lines[at];
        lines[1] = other->lines[at + 1];
        run_load(trial->run, image);
        tally->no_effect += goes_unnoticed(trial, points) ? 1 : 0;
        tally->copied++;
        trial_finish(trial, tally, &result);
        lines[0] = kept[0];
        lines[1] = kept[1];
    }
    scenario_drop(other);
}

static void note_running(struct explore_tally *tally, const struct explore_fault *faults,
                         uint32_t count)
{
    tally->running.depth = count;
    memcpy(tally->running.faults, faults, count * sizeof(*faults));
}

/* A break or a reset has no duration, so it runs with the first one only. */
static bool is_repeated(const struct explore *explore, const struct explore_fault *fault)
{
    return (fault->kind == EXPLORE_BREAK || fault->kind == EXPLORE_RESET) &&
           fault->for_us != explore->options.durations_us[0];
}

/* Each fault of the batch at `from` becomes the last fault of `trial`, with that one's duration. */
static void play_batch(struct trial *trial, const struct explore_points *points, uint32_t from,
                       struct explore_tally *tally)
{
    struct explore_fault *last = &trial->faults[trial->count - 1];
    uint64_t for_us = last->for_us;
    uint32_t end = explore_batch_end(points, from);
    struct run_image *image = NULL;
    struct explore_result result;

    for (uint32_t i = from; i < end; i++) {
        *last = points->faults[i];
        last->for_us = for_us;
        if (is_repeated(trial->explore, last)) {
            tally->equivalent++;
            continue;
        }
        note_running(tally, trial->faults, trial->count);
        if (image != NULL) {
            play_copy(trial, image, points, tally);
        } else if (trial_open(trial, tally, &result)) {
            image = i + 1 < end ? save_common_part(trial) : NULL;
            tally->no_effect += goes_unnoticed(trial, points) ? 1 : 0;
            trial_finish(trial, tally, &result);
        }
        if (image == NULL) {
            trial_close(trial);
        }
    }
    run_image_drop(image);
    trial_close(trial);
}

/* ---- units ---- */

/* A first fault that fails alone has been reported as a single fault, and gets no second one. */
static void play_pairs(struct explore *explore, const struct explore_fault *first,
                       struct explore_tally *tally)
{
    struct trial trial = {.explore = explore, .faults = {*first}, .count = 2};
    struct explore_tally alone = {0};
    struct explore_result result;
    struct explore_points points;
    uint64_t gap_us = explore->options.gap_us;

    if (is_repeated(explore, first)) {
        return;
    }
    note_running(tally, first, 1);
    explore_run(explore, first, 1, &alone, &result);
    tally->out_of_memory = tally->out_of_memory || alone.out_of_memory;
    if (result.outcome != EXPLORE_PASSED) {
        tally->failed_first += result.outcome == EXPLORE_KNOWN ? 0 : 1;
        return;
    }
    explore_list(explore, first,
                 result.ending_us - first->event.at_us < gap_us ? result.ending_us
                                                                : first->event.at_us + gap_us,
                 &points);
    explore_count(explore, &points, tally);
    for (uint32_t i = 0; !points.failed && i < points.count; i = explore_batch_end(&points, i)) {
        for (uint32_t d = 0; d < explore->options.duration_count; d++) {
            trial.faults[1].for_us = explore->options.durations_us[d];
            play_batch(&trial, &points, i, tally);
        }
    }
    explore_points_drop(explore, &points);
}

uint64_t explore_unit_count(const struct explore *explore, uint32_t depth)
{
    return (uint64_t)(depth == 1 ? explore->batch_count : explore->singles.count) *
           explore->options.duration_count;
}

static uint64_t common_divisor(uint64_t a, uint64_t b)
{
    while (b != 0) {
        uint64_t rest = a % b;

        a = b;
        b = rest;
    }
    return a;
}

/* A permutation of the numbers below `count`, in steps of the golden ratio. Any part of the work is
 * then a fair sample of it, which makes an estimate of the remaining time useful. */
static uint64_t spread(uint64_t unit, uint64_t count)
{
    uint64_t step = count * 618 / 1000 + 1;

    while (common_divisor(step, count) != 1) {
        step++;
    }
    return unit * step % count;
}

void explore_play(struct explore *explore, uint32_t depth, uint64_t unit,
                  struct explore_tally *tally)
{
    uint64_t count = explore_unit_count(explore, depth);
    struct trial trial = {.explore = explore, .count = 1};
    uint64_t for_us;

    ENSURE(unit < count);
    unit = spread(unit, count);
    for_us = explore->options.durations_us[unit % explore->options.duration_count];
    unit /= explore->options.duration_count;
    if (depth == 1) {
        trial.faults[0].for_us = for_us;
        play_batch(&trial, &explore->singles, explore->batches[unit], tally);
    } else {
        trial.faults[0] = explore->singles.faults[unit];
        trial.faults[0].for_us = for_us;
        play_pairs(explore, &trial.faults[0], tally);
    }
}
