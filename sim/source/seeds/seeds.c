#include "sim/source/seeds/seeds.h"
#include "base/ensure.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "command/command.h"
#include "sim/finding/finding.h"
#include "sim/load/guests.h"
#include "sim/scenario/violated.h"
#include "sim/search/stop.h"
#include "sim/support/protocol_traits.h"

#include <inttypes.h>
#include <string.h>

/* What one seed, or all seeds so far, have shown about the `sometimes` lines, in file order. */
struct sometimes {
    uint32_t lines[SCN_SOMETIMES_MAX];
    bool seen[SCN_SOMETIMES_MAX];
    uint32_t count;
};

struct seed_counts {
    enum run_result result;
    uint64_t sim_us, seed, fingerprint;
    struct sim_counts counts;
    struct sometimes sometimes;
    bool warned, again;
    struct obligations obligations;
    struct evidence evidence;
    struct workload_summary workload;
};

struct slot {
    struct seed_counts seed;
    /* A story is large, so these are written only after a failure. */
    uint32_t known; /* the index of its entry */
    char name[FINDING_NAME_BYTES];
    struct run_story story;
};

struct range {
    struct run *run;
    const struct cli_seeds *seeds;
    struct cli_seeds_result *result;
    struct sometimes sometimes;
    struct search_state search;
};

static bool is_known(const struct cli_seeds *seeds, const struct slot *slot)
{
    return seeds->findings != nullptr && slot->seed.result != RUN_GOOD &&
           slot->known < seeds->limits->known.count;
}

/* ---- in a worker ---- */

static void take_counts(const struct scenario *scenario, const struct run_report *report,
                        struct seed_counts *seed)
{
    struct sometimes *sometimes = &seed->sometimes;

    *seed = (struct seed_counts){.result = report->result,
                                 .sim_us = report->sim_us,
                                 .seed = report->seed,
                                 .fingerprint = report->fingerprint,
                                 .again = finding_compare(scenario, report) == FINDING_SAME,
                                 .counts = report->counts,
                                 .evidence = report->evidence,
                                 .workload = report->workload};
    obligations_take(&seed->obligations, report->seed, report);
    for (uint32_t i = 0; i < report->noop_count; i++) {
        seed->warned = seed->warned || report->noops[i].warning;
    }
    for (uint32_t i = 0; i < report->verdict_count && sometimes->count < SCN_SOMETIMES_MAX; i++) {
        const struct run_verdict *verdict = &report->verdicts[i];

        if (verdict->mark == RUN_SEEN || verdict->mark == RUN_UNSEEN) {
            sometimes->lines[sometimes->count] = verdict->line->number;
            sometimes->seen[sometimes->count++] = verdict->mark == RUN_SEEN;
        }
    }
}

static void take_failure(const struct range *range, const struct run_report *report,
                         struct slot *slot)
{
    const struct scenario *scenario = run_scenario(range->run);
    struct text name;

    slot->known = known_find_run(&range->seeds->limits->known, scenario, report);
    slot->story = report->story == nullptr ? (struct run_story){} : *report->story;
    text_init(&name, slot->name, sizeof(slot->name));
    finding_put_name(scenario, report, &name);
}

static bool play_seed(void *self, uint64_t task, void *buffer)
{
    const struct range *range = self;
    const struct cli_seeds *seeds = range->seeds;
    const struct run_options options = {
        .seed = seeds->first + task, .stop_at_failure = !seeds->whole, .sabotage = seeds->sabotage};
    struct slot *slot = buffer;
    struct run_report report;

    stop_play(range->run, &options, &report);
    if (report.interrupted && report.result == RUN_GOOD) {
        return false;
    }
    ENSURE(report.seed == options.seed);
    take_counts(run_scenario(range->run), &report, &slot->seed);
    if (report.result != RUN_GOOD) {
        take_failure(range, &report, slot);
    }
    if (seeds->each != nullptr) {
        seeds->each(seeds->context, &report, is_known(seeds, slot));
    }
    return true;
}

/* ---- in the parent ---- */

static void add_counts(struct range *range, const struct seed_counts *seed)
{
    struct cli_seeds_result *result = range->result;
    struct sometimes *sometimes = &range->sometimes;

    result->again = result->again || seed->again;
    result->sim_us += seed->sim_us;
    result->fingerprint += hash_u64(seed->fingerprint, seed->seed);
    result->last_fingerprint = seed->fingerprint;
    result->counts.events += seed->counts.events;
    result->counts.inputs += seed->counts.inputs;
    result->counts.messages += seed->counts.messages;
    result->counts.message_bytes += seed->counts.message_bytes;
    result->counts.syncs += seed->counts.syncs;
    result->counts.crashes += seed->counts.crashes;
    evidence_join(&result->evidence, &seed->evidence);
    workload_range_add(&result->workload, &seed->workload);
    for (uint32_t i = 0; i < seed->sometimes.count; i++) {
        sometimes->lines[i] = seed->sometimes.lines[i];
        sometimes->seen[i] = sometimes->seen[i] || seed->sometimes.seen[i];
        sometimes->count = i < sometimes->count ? sometimes->count : i + 1;
    }
}

/* A run that ends at a known finding says nothing about the lines that it has not reached. */
static void add_doubts(struct cli_seeds_result *result, const struct seed_counts *seed)
{
    obligations_join(&result->obligations, &seed->obligations);
    if (seed->warned && result->warned_seed == 0) {
        result->warned_seed = seed->seed;
    }
}

static void add_to_group(const struct cli_seeds *seeds, const struct slot *slot, bool died)
{
    struct finding_group *group =
        finding_group_of(&seeds->findings->groups, slot->name, &slot->story);

    if (group == nullptr || group->count++ > 0) {
        return;
    }
    group->first_seed = slot->seed.seed;
    group->result = slot->seed.result;
    group->died = died;
    if (seeds->found != nullptr) {
        seeds->found(group);
    }
}

static void add_failure(struct range *range, const struct slot *slot, const char *death)
{
    struct cli_seeds_result *result = range->result;

    ENSURE(slot->seed.result != RUN_GOOD);
    if (result->failed++ == 0) {
        result->first_failed = slot->seed.seed;
        snprintf(result->death, sizeof(result->death), "%s", death == nullptr ? "" : death);
    }
    result->worst = (enum run_result)cli_worse((int)result->worst, (int)slot->seed.result);
    if (range->seeds->findings != nullptr) {
        progress_clear(&range->search.progress);
        add_to_group(range->seeds, slot, death != nullptr);
    }
}

static bool take_seed(void *self, uint64_t task, void *buffer, const char *death)
{
    struct range *range = self;
    const struct cli_seeds *seeds = range->seeds;
    const struct known_findings *known = &seeds->limits->known;
    struct slot *slot = buffer;

    range->result->completed++;
    if (death == nullptr) {
        add_counts(range, &slot->seed);
    } else {
        *slot = (struct slot){.seed = {.result = RUN_DEFECT, .seed = seeds->first + task},
                              .known = known_find_death(known, death)};
        snprintf(slot->name, sizeof(slot->name), "%s", death);
    }
    if (is_known(seeds, slot)) {
        range->result->known++;
        (void)known_add(&seeds->findings->known, known->at[slot->known].text, 1, slot->seed.seed);
        return true;
    }
    if (death == nullptr) {
        add_doubts(range->result, &slot->seed);
    }
    if (slot->seed.result != RUN_GOOD) {
        add_failure(range, slot, death);
    }
    return true;
}

static uint64_t count_findings(const void *self)
{
    return ((const struct range *)self)->result->failed;
}

static void put_progress(const void *self, struct text *line)
{
    const struct range *range = self;
    const struct cli_seeds_result *result = range->result;
    const uint64_t wall_ms = (cli_wall_us() - range->search.start_us) / 1000 + 1;

    text_format(line, "%" PRIu64 " of %" PRIu64 " seeds, %" PRIu64 " seeds/s, ", result->completed,
                range->seeds->last - range->seeds->first + 1, result->completed * 1000 / wall_ms);
    text_format(line, "%" PRIu64 " events/s, %" PRIu64 " failed: %s",
                result->counts.events * 1000 / wall_ms, result->failed, range->seeds->name);
}

/* A user's C code can end this process, so even a single job gets a worker for it. */
static uint32_t jobs_for(const struct guest *guest, const struct cli_seeds *seeds)
{
    const bool is_foreign = !protocol_traits_of(guest).is_default && !guests_in_pipe(guest) &&
                            (cli_program.own || guests_given_count() > 0);

    if (seeds->each != nullptr) {
        return 0;
    }
    if (seeds->limits->jobs > 1) {
        return seeds->limits->jobs;
    }
    return is_foreign ? 1 : 0;
}

static struct search_state begin(const struct guest *guest, const struct cli_seeds *seeds)
{
    struct search_state search = search_begin(seeds->name, seeds->limits, seeds->progress);

    search.jobs = jobs_for(guest, seeds);
    search.findings = MAX(search.findings, 1);
    if (seeds->findings == nullptr) {
        search.findings = 1;
        search.deadline_us = UINT64_MAX;
    }
    return search;
}

void cli_seeds_play(struct run *run, const struct cli_seeds *seeds, struct cli_seeds_result *result)
{
    struct range range = {.run = run,
                          .seeds = seeds,
                          .result = result,
                          .search = begin(run_scenario(run)->guest, seeds)};
    const struct source source = {.count = seeds->last - seeds->first + 1,
                                  .slot_bytes = sizeof(struct slot),
                                  .play = play_seed,
                                  .take = take_seed,
                                  .count_findings = count_findings,
                                  .put_progress = put_progress};

    *result = (struct cli_seeds_result){.name = seeds->name,
                                        .first = seeds->first,
                                        .must_fail = seeds->must_fail,
                                        .worst = RUN_GOOD};
    result->timed_out = search_run(&range.search, &source, &range) == SEARCH_TIMED_OUT;
    result->broken = range.search.broken;
    result->wall_us = cli_wall_us() - range.search.start_us;
    result->interrupted = stop_asked() && result->failed == 0 && result->completed < source.count;
    ENSURE(result->failed + result->known <= result->completed);
    /* After an interruption or a failure, the rest might have seen it. A saved finding does not owe
     * it. */
    for (uint32_t i = range.sometimes.count;
         !result->interrupted && result->worst == RUN_GOOD && i-- > 0;) {
        if (!range.sometimes.seen[i] && !scn_is_finding_of_programs(run_scenario(run))) {
            result->unseen++;
            result->unseen_line = range.sometimes.lines[i];
        }
    }
}
