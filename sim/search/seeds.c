#include "sim/search/seeds.h"
#include "base/hash.h"
#include "command/command.h"
#include "sim/finding/finding.h"
#include "sim/load/guests.h"
#include "sim/scenario/verbs.h"
#include "sim/scenario/violated.h"
#include "sim/search/stop.h"
#include "sim/search/workers.h"
#include "sim/support/protocol_traits.h"

#include <string.h>
#include <unistd.h>

void cli_seeds_warn_if_single(const char *value)
{
    char buffer[160];
    struct text why;
    uint64_t seed;

    if (text_parse_u64(text_trim(span_text(value)), &seed) == ERR_OK && seed > 1) {
        text_init(&why, buffer, sizeof(buffer));
        text_format(&why,
                    "%llu is one seed; write 1..%llu for that many, or %llu..%llu for that one",
                    (unsigned long long)seed, (unsigned long long)seed, (unsigned long long)seed,
                    (unsigned long long)seed);
        cli_option_warn("seeds", buffer);
    }
}

bool cli_seeds_of(const struct scenario *scenario, uint64_t *first, uint64_t *last)
{
    const struct scn_arg *seeds;

    if (scenario->fuzz == NULL) {
        return false;
    }
    seeds = &scenario->fuzz->args[SCN_FUZZ_SEEDS];
    if (!seeds->given || seeds->number < 1) {
        return false;
    }
    *first = (uint64_t)seeds->number;
    *last = (uint64_t)seeds->number_high;
    return true;
}

/* ---- a range of seeds ---- */

/* What one seed, or all seeds so far, have shown about the `sometimes` lines, in file order. */
struct sometimes {
    uint32_t lines[SCN_SOMETIMES_MAX];
    bool seen[SCN_SOMETIMES_MAX];
    uint32_t count;
};

struct slot {
    enum run_result result;
    uint64_t sim_us, seed, fingerprint;
    struct sim_counts counts;
    struct sometimes sometimes;
    bool warned, again;
    struct obligations obligations;
    struct evidence evidence;
    struct workload_summary workload;
};

struct loop {
    struct run *run;
    const struct cli_seeds *seeds;
    void (*each)(void *context, const struct run_report *report);
    void *context;
    struct cli_seeds_result *result;
    struct sometimes sometimes;
    uint64_t start_us, shown_us;
    bool show;
};

static bool play_seed(void *context, uint64_t task, void *buffer)
{
    const struct loop *loop = context;
    const struct run_options options = {.seed = loop->seeds->first + task,
                                        .stop_at_failure = !loop->seeds->whole,
                                        .elsewhere = loop->seeds->elsewhere,
                                        .fill = loop->seeds->fill,
                                        .sabotage = loop->seeds->sabotage};
    struct slot *slot = buffer;
    struct sometimes *sometimes = &slot->sometimes;
    struct run_report report;

    stop_play(loop->run, &options, &report);
    if (report.interrupted && report.result == RUN_GOOD) {
        return false;
    }
    *slot =
        (struct slot){.result = report.result,
                      .sim_us = report.sim_us,
                      .seed = options.seed,
                      .fingerprint = report.fingerprint,
                      .again = finding_compare(run_scenario(loop->run), &report) == FINDING_SAME,
                      .counts = report.counts,
                      .evidence = report.evidence,
                      .workload = report.workload};
    obligations_take(&slot->obligations, options.seed, &report);
    for (uint32_t i = 0; i < report.noop_count; i++) {
        slot->warned = slot->warned || report.noops[i].warning;
    }
    for (uint32_t i = 0; i < report.verdict_count && sometimes->count < SCN_SOMETIMES_MAX; i++) {
        const struct run_verdict *verdict = &report.verdicts[i];

        if (verdict->mark == RUN_SEEN || verdict->mark == RUN_UNSEEN) {
            sometimes->lines[sometimes->count] = verdict->line->number;
            sometimes->seen[sometimes->count++] = verdict->mark == RUN_SEEN;
        }
    }
    if (loop->each != NULL) {
        loop->each(loop->context, &report);
    }
    return true;
}

static void add_slot(struct loop *loop, const struct slot *slot)
{
    struct cli_seeds_result *result = loop->result;
    struct sometimes *sometimes = &loop->sometimes;

    result->again = result->again || slot->again;
    result->sim_us += slot->sim_us;
    result->fingerprint += hash_u64(slot->fingerprint, slot->seed);
    result->last_fingerprint = slot->fingerprint;
    result->counts.events += slot->counts.events;
    result->counts.inputs += slot->counts.inputs;
    result->counts.messages += slot->counts.messages;
    result->counts.message_bytes += slot->counts.message_bytes;
    result->counts.syncs += slot->counts.syncs;
    result->counts.crashes += slot->counts.crashes;
    obligations_join(&result->obligations, &slot->obligations);
    if (slot->warned && result->warned_seed == 0) {
        result->warned_seed = slot->obligations.seed;
    }
    evidence_join(&result->evidence, &slot->evidence);
    workload_range_add(&result->workload, &slot->workload);
    for (uint32_t i = 0; i < slot->sometimes.count; i++) {
        sometimes->lines[i] = slot->sometimes.lines[i];
        sometimes->seen[i] = sometimes->seen[i] || slot->sometimes.seen[i];
        sometimes->count = i < sometimes->count ? sometimes->count : i + 1;
    }
}

static void show_progress(struct loop *loop)
{
    const struct cli_seeds_result *result = loop->result;
    uint64_t now_us = cli_wall_us();
    uint64_t wall_ms = (now_us - loop->start_us) / 1000 + 1;

    if (now_us - loop->shown_us < 200000) {
        return;
    }
    loop->shown_us = now_us;
    fprintf(stderr,
            CLI_PROGRESS_BEGIN "%llu of %llu seeds, %llu seeds/s, %llu events/s, %llu failed: "
                               "%s" CLI_PROGRESS_END,
            (unsigned long long)result->completed,
            (unsigned long long)loop->seeds->last - (unsigned long long)loop->seeds->first + 1,
            (unsigned long long)result->completed * 1000 / wall_ms,
            (unsigned long long)result->counts.events * 1000 / wall_ms,
            (unsigned long long)result->failed, loop->seeds->name);
}

static bool take_seed(void *context, uint64_t task, void *buffer, const char *death)
{
    struct loop *loop = context;
    struct cli_seeds_result *result = loop->result;
    const struct slot *slot = buffer;
    enum run_result outcome = death != NULL ? RUN_DEFECT : slot->result;

    result->completed++;
    if (death == NULL) {
        add_slot(loop, slot);
    }
    if (outcome != RUN_GOOD && result->failed++ == 0) {
        result->first_failed = loop->seeds->first + task;
        snprintf(result->death, sizeof(result->death), "%s", death == NULL ? "" : death);
    }
    result->worst = (enum run_result)cli_worse((int)result->worst, (int)outcome);
    if (loop->show) {
        show_progress(loop);
    }
    return (outcome == RUN_GOOD || loop->seeds->keep_going) && ferror(stdout) == 0;
}

/* A user's C code can end this process, so even a single job gets a worker for it. */
static uint32_t jobs_for(const struct loop *loop)
{
    const struct guest *guest = run_scenario(loop->run)->guest;
    bool foreign = !protocol_traits_of(guest).is_default && !guests_in_pipe(guest) &&
                   (cli_program.own || guests_given_count() > 0);

    return loop->each != NULL ? 0 : loop->seeds->jobs > 1 ? loop->seeds->jobs : foreign ? 1 : 0;
}

void cli_seeds_play(struct run *run, const struct cli_seeds *seeds,
                    void (*each)(void *context, const struct run_report *report), void *context,
                    struct cli_seeds_result *result)
{
    struct loop loop = {.run = run,
                        .seeds = seeds,
                        .each = each,
                        .context = context,
                        .result = result,
                        .start_us = cli_wall_us(),
                        .shown_us = cli_wall_us(),
                        .show = seeds->progress && isatty(STDERR_FILENO) != 0};
    const struct workers_plan plan = {.count = seeds->last - seeds->first + 1,
                                      .jobs = jobs_for(&loop),
                                      .slot_bytes = sizeof(struct slot),
                                      .context = &loop,
                                      .work = play_seed,
                                      .take = take_seed};
    const char *why;

    *result = (struct cli_seeds_result){.worst = RUN_GOOD};
    if (workers_run(&plan, &why) == WORKERS_BROKEN) {
        result->broken = why;
    }
    if (loop.show) {
        fprintf(stderr, "\r\033[K");
    }
    result->wall_us = cli_wall_us() - loop.start_us;
    result->interrupted = stop_asked() && result->failed == 0 && result->completed < plan.count;
    /* After an interruption or a failure, the rest might have seen it. A saved finding does not owe
     * it. */
    for (uint32_t i = loop.sometimes.count;
         !result->interrupted && result->worst == RUN_GOOD && i-- > 0;) {
        if (!loop.sometimes.seen[i] && !scn_is_finding_of_programs(run_scenario(run))) {
            result->unseen++;
            result->unseen_line = loop.sometimes.lines[i];
        }
    }
}
