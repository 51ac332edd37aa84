/* runner.c - the life of a run: it is made, begun, run to its end, and judged. */
#include "sim/runner/play/play_in.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/runner/byzantine/runner_claim.h"
#include "sim/runner/byzantine/runner_harm.h"
#include "sim/runner/byzantine/runner_twin.h"
#include "sim/runner/evidence/runner_checks.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/evidence/runner_inspect.h"
#include "sim/runner/evidence/runner_warn.h"
#include "sim/runner/lines/runner_chain.h"
#include "sim/runner/lines/runner_warmup.h"
#include "sim/runner/lines/runner_workload.h"
#include "sim/runner/play/runner_epilogue.h"
#include "sim/runner/review/runner_exits.h"
#include "sim/runner/review/runner_fix.h"
#include "sim/runner/review/runner_guest.h"
#include "sim/runner/review/runner_idle.h"
#include "sim/runner/review/runner_review.h"
#include "sim/runner/review/runner_story.h"
#include "sim/runner/runner_hooks.h"
#include "sim/runner/runner_record.h"
#include "sim/world/abandon.h"
#include "sim/world/foresee.h"
#include "sim/world/misuse.h"

#include <stdlib.h>

#define RECOVERY_STEP_US 250000u
#define RECOVERY_TIMES   3u /* a server that cannot start is judged only after a further attempt */

#define RECORDS_PER_PROCESS 4u /* the memory for the records of a run, as a multiple of memory= */

#define FUZZ_LENGTH_US     30000000ull /* without a `run` line */
#define LENGTH_NO_LINES_US 10000000u   /* for a file without timed lines and `run` line */

/* ---- the block of a run: its core, and then its parts ---- */

static size_t aligned(size_t bytes)
{
    return (bytes + alignof(max_align_t) - 1) / alignof(max_align_t) * alignof(max_align_t);
}

size_t run_bytes(void)
{
    size_t bytes = aligned(sizeof(struct run));

#define X(name) bytes += aligned(run_##name##_bytes);
    RUN_STRUCT_MAP(X)
#undef X
    return bytes;
}

/* The block must be zeroed. */
static void run_init(struct run *run, const struct scenario *scenario)
{
    char *next = (char *)run + aligned(sizeof(*run));

#define X(name)               \
    run->name = (void *)next; \
    next += aligned(run_##name##_bytes);
    RUN_STRUCT_MAP(X)
#undef X
    ENSURE(next == (char *)run + run_bytes());
    run->scenario = scenario;
    /* A run whose world cannot be built needs a `guest_run` too, for its warnings. */
    run->layers.run = run;
    run->layers.at[0].all = &run->layers;
    run->guest_run = &run->layers.at[0].guest_run;
}

struct run *run_make(const struct scenario *scenario)
{
    struct run *run = calloc(1, run_bytes());

    ENSURE(scenario->error_count == 0);
    if (run != NULL) {
        run_init(run, scenario);
        bump_init(&run->bump);
        run->bump.mem.limit_bytes = MAX(
            run->bump.mem.limit_bytes,
            RECORDS_PER_PROCESS * (uint64_t)scenario->common_args[SCN_CLUSTER_MEMORY].number << 20);
    }
    if (run != NULL && scn_is_recording(scenario->text)) {
        run->bump.mem.limit_bytes += (uint64_t)scenario->text.len * SCN_RECORDING_EXPANSION;
    }
    return run;
}

void run_drop(struct run *run)
{
    if (run == NULL) {
        return;
    }
    bump_drop(&run->bump);
    free(run);
}

static uint64_t length_of(const struct scenario *scenario, uint64_t seed)
{
    if (scenario->run != NULL) {
        return scenario->run->time_us;
    }
    if (seed != 0 && scenario->fuzz != NULL) {
        return FUZZ_LENGTH_US;
    }
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        if (scn_is_timed(&scenario->lines[i])) {
            return 0;
        }
    }
    return LENGTH_NO_LINES_US;
}

void run_reset(struct run *run, const struct run_options *options)
{
    const struct scenario *scenario = run->scenario;
    struct bump bump = run->bump;

    ENSURE(options != &run->options);
    bump_clear(&bump);
    bump.fill = options->fill;
    memset(run, 0, run_bytes());
    run_init(run, scenario);
    run->options = *options;
    run->bump = bump;
    run->length_us = length_of(scenario, options->seed);
}

/* ---- running ---- */

static void start_one(struct sim *sim, void *context, uint64_t process)
{
    const struct run *run = context;

    if (!run->processes[process].held && !run->processes[process].retired) {
        sim_start(sim, (uint32_t)process);
    }
}

static void start_all(struct run *run)
{
    const struct scenario *scenario = run->scenario;
    uint32_t client = 0;

    if (scenario->common_args[SCN_CLUSTER_START].number == 0) {
        for (uint32_t p = 0; p < run->server_count; p++) {
            if (scenario->guest->waits == NULL || !scenario->guest->waits(run->guest_run, p)) {
                start_one(run->sim, run, p);
            }
        }
    }
    run_twins_start(run);
    for (uint32_t i = 0; i < scenario->name_count; i++) {
        const struct scn_line *line = scn_client_line(scenario, i);

        if (line != NULL) {
            uint64_t due =
                (uint64_t)line->args[scenario->guest->client_option_count + SCN_CLIENT_START]
                    .number;

            /* The clients of a service need no connection, so `at 0s` can already use them. */
            if (due == 0 && scenario->guest->service != NULL) {
                start_one(run->sim, run, run->client_process[client]);
            } else {
                sim_schedule(run->sim, due, start_one, run, run->client_process[client]);
            }
            client++;
        }
    }
    for (; client < run->client_count; client++) {
        start_one(run->sim, run, run->client_process[client]);
    }
}

/* Run the final checks of a run that was not interrupted. */
static void play_out(void *context)
{
    struct run *run = context;
    struct sim_finding finding;

    if (sim_get_finding(run->sim, &finding) && finding.check != NULL &&
        strcmp(finding.check, SIM_CHECK_CRASH) == 0) {
        return; /* the guest's state cannot be trusted */
    }
    run_claim_flush(run);
    if (run->scenario->guest->finish != NULL && !run->failed) {
        run->scenario->guest->finish(run->guest_run);
    }
    if (run_finish_verdicts(run)) {
        run_find_idle(run);
    }
    run_check_guest(run);
}

static bool any_failed(const struct run *run, bool of_progress);
static bool has_passed(const struct run *run);

/* Progress may postpone the end while the world runs. */
static void play_to_end(struct run *run)
{
    uint64_t end_us;

    do {
        end_us = guest_end_us(run->guest_run);
        sim_run(run->sim, end_us);
    } while (sim_now(run->sim) == end_us && guest_end_us(run->guest_run) > end_us &&
             !run->interrupted && !run->ended_by_line);
}

void run_end_now(struct run *run)
{
    run->ended_by_line = true;
    sim_stop(run->sim);
}

/* Only a `run` line may cut a deadline short. */
static void play_overtime(struct run *run)
{
    while (run->scenario->run == NULL && !run->interrupted && !run->ended_by_line && !run->over &&
           sim_now(run->sim) >= guest_end_us(run->guest_run) &&
           sim_now(run->sim) != run->options.limit_us &&
           run_open_deadline_us(run) > sim_now(run->sim)) {
        run->overtime_us = run_open_deadline_us(run);
        play_to_end(run);
    }
}

/* A shrunk finding ends soon after its failure. A wrong fix that hangs or refuses instead would
 * pass its nearby worlds, unless the checks of liveness get their time. */
static void await_recovery(struct run *run)
{
    for (uint64_t spent_us = 0;
         !run->interrupted && !run->ended_by_line && !run->over && has_passed(run) &&
         run_open_deadline_us(run) == 0 && run_fix_needs_overtime(run) &&
         spent_us < RECOVERY_TIMES * run->hooks->recovery_us(run);
         spent_us += RECOVERY_STEP_US) {
        run->gained_us += RECOVERY_STEP_US;
        sim_run(run->sim, sim_now(run->sim) + RECOVERY_STEP_US);
    }
}

static void play(struct run *run)
{
    run->playing = run->sim;
    if (!run->interrupted && !run->ended_by_line) {
        play_to_end(run);
        play_overtime(run);
        await_recovery(run);
    }
    run->playing = NULL;
    if (!run->interrupted && run->options.outside != NULL) {
        run_settle(run);
    }
    if (!run->interrupted) {
        sim_guard(run->sim, play_out, run);
    }
    run->over = true;
    run_record_end(run);
    run->end_us = sim_now(run->sim);
    if (!run->failed && !any_failed(run, false)) {
        run_epilogue_play(run);
    }
}

static bool any_failed(const struct run *run, bool of_progress)
{
    for (uint32_t i = 0; i < run->verdict_count; i++) {
        if (run->verdicts[i].mark == RUN_FAILED &&
            run_asks_progress(run, &run->verdicts[i]) == of_progress) {
            return true;
        }
    }
    return false;
}

static bool has_passed(const struct run *run)
{
    return !sim_get_finding(run->sim, &(struct sim_finding){0}) && !any_failed(run, false) &&
           !any_failed(run, true) && run_stuck_line(run) == 0 && !run_has_violations(run) &&
           !run->failed && !run->endless;
}

static bool must_have(const struct run *run, const struct run_report *report)
{
    struct span target = run->scenario->must->target;

    if (report->found && !report->finding.assertion) {
        return span_is(target, report->finding.check);
    }
    if (report->found) {
        return span_is(target, "assertion");
    }
    if (report->result == RUN_VIOLATED) {
        return span_is(target, "expectation");
    }
    return report->result == RUN_NO_PROGRESS && span_is(target, "progress");
}

/* After a failed allocation the checks may miss a violation, or report a false one. Byzantine nodes
 * beyond the claim can make a guest request any amount, so there only the runner's own allocations
 * count. */
static bool ran_out_of_memory(struct run *run)
{
    return run->failed || (run->bump.mem.refused > 0 && !run_is_beyond_claim(run));
}

static void report_defect(struct run *run, struct run_report *report)
{
    if (ran_out_of_memory(run)) {
        char buffer[sizeof(run->defect)];
        struct text advice;

        text_init(&advice, buffer, sizeof(buffer));
        text_format(&advice, "shorten the run, or raise it with memory=%llu in the cluster line",
                    (unsigned long long)(run->bump.mem.limit_bytes >> 20));
        (void)run_defect(run, "the simulator reached its memory limit for the records of a run",
                         buffer);
    }
    report->result = ran_out_of_memory(run) ? RUN_INVALID : RUN_DEFECT;
    memcpy(report->defect, run->defect, sizeof(report->defect));
}

/* A guest with a claim may assert what its claim implies, such as that two quorums never conflict.
 * For other guests, a failed assertion is always a bug. */
static bool is_expected_loss(struct run *run, const struct run_report *report)
{
    if (!run_is_failure(report->result) || run->endless || !run_is_beyond_claim(run)) {
        return false;
    }
    if (report->result == RUN_DEFECT) {
        return report->claim.made && run->scenario->guest->sturdy == NULL &&
               strcmp(report->finding.check, "assertion") == 0;
    }
    return !report->found || run_excused(run, report->finding.check);
}

static void judge(struct run *run, struct run_report *report)
{
    report->interrupted = run->interrupted;
    if (ran_out_of_memory(run)) {
        report_defect(run, report);
        return;
    }
    report->stuck_line = run->interrupted ? 0 : run_stuck_line(run);
    report->stuck_us = report->stuck_line == 0 ? 0 : run_stuck_us(run);
    if (!run->interrupted) {
        run_each_report(run, report);
    }
    run_harm_judge(run, report);
    if (report->found && sim_is_misuse(&report->finding)) {
        report->result = RUN_INVALID;
        return;
    }
    if (report->found && report->finding.assertion) {
        report->result = RUN_DEFECT;
    } else if (report->found || any_failed(run, false)) {
        report->result = RUN_VIOLATED;
    } else if (report->stuck_line != 0 || run->endless || any_failed(run, true)) {
        report->result = RUN_NO_PROGRESS;
    } else if (run_undecided(run) != NULL) {
        report->result = RUN_UNDECIDED;
        report->undecided = *run_undecided(run);
    }
    if (run->endless) {
        (void)run_defect(run, "scenario lines trigger each other in an endless loop", "");
        memcpy(report->defect, run->defect, sizeof(report->defect));
    }
    report->lost = is_expected_loss(run, report);
    if (run->scenario->must == NULL || run->scenario->must->lost ||
        (run->interrupted && report->result == RUN_GOOD)) {
        return;
    }
    report->inverted = must_have(run, report);
    if (report->inverted) {
        report->result = RUN_GOOD;
    } else if (report->result == RUN_GOOD) {
        report->result = RUN_VIOLATED;
    }
}

static void report_lists(struct run *run, struct run_report *report)
{
    report->ending = run_get_ending(run);
    report->verdicts = run->verdicts;
    report->verdict_count = run->verdict_count;
    report->noops = run_warnings(run, &report->noop_count);
    report->untriggered = run_untriggered(run);
    report->ops = (const struct guest_op *const *)run->ops;
    report->op_count = run->op_count;
    report->record = run_get_record(run);
    report->reached = run->guest_run->reached;
    run_evidence_report(run, report);
}

bool run_begin(struct run *run, const struct run_options *options, struct run_report *report)
{
    run_reset(run, options);
    *report = (struct run_report){.seed = options->seed};
    if (!run_set_up(run)) {
        report_defect(run, report);
        report_lists(run, report);
        run_close(run);
        return false;
    }
    run_inspect_begin(run);
    run_claim_begin(run);
    start_all(run);
    run_warmup_begin(run);
    return true;
}

void run_finish(struct run *run, struct run_report *report)
{
    *report = (struct run_report){.seed = run->options.seed};
    play(run);
    report->calm_us = run->failed ? 0 : guest_calm_us(run->guest_run);
    run_inspect_end(run, has_passed(run));
    run_claim_report(run, &report->claim);
    judge(run, report);
    if (report->result == RUN_NO_PROGRESS && report->claim.made && any_failed(run, true)) {
        report->result = RUN_VIOLATED; /* a claim covers liveness too */
    }
    if (report->result == RUN_GOOD && !report->inverted && !report->interrupted) {
        run_review(run);
        run_review_fix(run);
        run_warn_died(run);
    } else if (run_is_failure(report->result) && !run->failed) {
        run_find_premises(run, &report->premises);
    }
    report->sim_us = run->end_us;
    report->fingerprint = sim_fingerprint(run->sim);
    sim_get_counts(run->sim, &report->counts);
    run_workload_summarise(run, &report->workload);
    if (run->hooks != NULL) {
        run->hooks->report(run, report);
    }
    report_lists(run, report);
    report->story = run_tell_story(run, report);
}

/* True if a run leaves nothing behind but its report. */
static bool is_repeatable(const struct run_options *options)
{
    return options->tell == NULL && options->trace == SIM_TRACE_NONE && options->history == NULL &&
           options->viewer == NULL && options->journal == NULL && options->unroll == NULL &&
           options->outside == NULL && !options->record && options->keeper == NULL;
}

static void play_once(struct run *run, const struct run_options *options, bool repeatable,
                      struct run_report *report)
{
    if (!run_begin(run, options, report)) {
        return;
    }
    run->guest_run->repeatable = repeatable;
    run_finish(run, report);
    run_close(run);
    if (run->hooks != NULL) {
        run->hooks->reconsider(run, report);
    }
}

/* The number of a line that had failed before the finding, or 0. */
static uint32_t failed_earlier(const struct run_report *report)
{
    for (uint32_t i = 0; report->found && i < report->verdict_count; i++) {
        const struct run_verdict *verdict = &report->verdicts[i];

        if (verdict->mark == RUN_FAILED && verdict->at_us < report->finding.at_us) {
            return verdict->line->number;
        }
    }
    return 0;
}

/* A guest that is not deterministic has still failed if only the first of two runs did. */
static void keep_failure(const struct run_report *first, uint32_t line, struct run_report *report)
{
    struct text why;

    if (first->found && !report->found && strcmp(first->finding.check, SIM_MISPREDICTED) != 0) {
        report->found = true;
        report->finding = first->finding;
        report->result = first->result;
        report->inverted = first->inverted;
        report->lost = first->lost;
        report->harm = first->harm;
        text_init(&why, report->finding.why, sizeof(report->finding.why));
        text_str(&why, first->finding.why);
        text_str(&why, " (not reproduced when the world was run again without batches)");
    } else if (line != 0 && report->result == RUN_GOOD && !report->inverted &&
               !report->interrupted) {
        report->found = true;
        report->finding = (struct sim_finding){
            .check = MISUSE_PIPE, .at_us = report->sim_us, .process = SIM_NONE, .assertion = true};
        report->result = RUN_INVALID;
        text_init(&why, report->finding.why, sizeof(report->finding.why));
        text_format(&why,
                    "line %u failed, but held when the world was run again, so the guest program "
                    "is not deterministic; `sim twice` can find the first difference",
                    line);
    }
}

void run_play(struct run *run, const struct run_options *options, struct run_report *report)
{
    struct run_report first;
    uint32_t line;

    play_once(run, options, is_repeatable(options), report);
    if (!run->guest_run->repeat || run->interrupted) {
        return;
    }
    first = *report;
    line = failed_earlier(&first); /* the next run reuses the memory of the verdicts */
    play_once(run, options, false, report);
    keep_failure(&first, line, report);
}

void run_interrupt(struct run *run)
{
    run->interrupted = true;
    if (run->playing != NULL) {
        sim_stop(run->playing);
    }
}
