/* random_search.c - runs random worlds. The parent counts and prints them in the order of their
 * seeds, and saves the first finding of each kind. */
#include "sim/source/fuzz/random_search.h"

#include "base/ensure.h"
#include "base/mem.h"
#include "base/strings.h"
#include "command/json.h"
#include "sim/finding/file/save.h"
#include "sim/finding/file/shrunk.h"
#include "sim/report/evidence.h"
#include "sim/report/findings.h"
#include "sim/report/story.h"
#include "sim/search/loop.h"
#include "sim/search/stop.h"
#include "sim/search/workers.h"
#include "sim/source/random/summary/html.h"
#include "sim/source/random/text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SEEDS_NAMED   20u      /* per kind, because a finding may occur in half of all worlds */
#define SLOW_WORLD_US 5000000u /* of CPU time; such a world takes minutes to shrink */

#define GRACE_MS 2000u /* for the worlds that are running at a stop signal */

struct campaign {
    const struct campaign_settings *settings;
    uint64_t first; /* the seed of task 0 */
    struct steering steering;
    bool is_steered; /* the later worlds have changed, so the workers must start again */
    struct bytes text;
    struct search_state search;
    struct campaign_report report;
    struct finding_group *last; /* the finding that has ended the campaign, if it is a new kind */
    int error; /* the exit code for an invalid world, or for a file that was not saved */
};

struct slot {
    struct campaign_outcome outcome;
    campaign_probes probes[];
};

/* The options of a world that avoids these pairs, besides those of the user. They point to
 * `all`. */
static struct world_options options_of(const struct campaign_settings *settings, uint64_t seed,
                                       const struct avoided_pairs *added, struct avoided_pairs *all)
{
    struct world_options ask = settings->ask;

    *all = settings->avoided;
    for (uint32_t i = 0; i < added->count; i++) {
        const bool fits = avoided_add(all, added->at[i]);

        ENSURE(fits);
    }
    ask.seed = seed;
    ask.avoided = all;
    return ask;
}

static struct world_options options_of_group(const struct campaign *campaign,
                                             const struct finding_group *group,
                                             struct avoided_pairs *all)
{
    const struct world_options ask =
        options_of(campaign->settings, group->first_seed, &group->avoided, all);

    return campaign_only(&ask, group->only);
}

/* ---- in a worker ---- */

/* The line of each world has its `needs`. All other reports have those of only a few findings. */
static bool prints_each_world(const struct campaign_settings *settings)
{
    return settings->limits.json && !settings->quiet;
}

static bool play(void *context, uint64_t task, void *buffer)
{
    struct campaign *campaign = context;
    const struct campaign_settings *settings = campaign->settings;
    struct slot *slot = buffer;
    struct campaign_outcome *outcome = &slot->outcome;
    struct avoided_pairs avoided;
    struct world_options ask =
        options_of(settings, campaign->first + task, &campaign->report.avoided, &avoided);

    memset(slot->probes, 0, ask.guest->probe_count * sizeof(*slot->probes));
    if (settings->byzantine && ask.seed - settings->whole_first < settings->table
            ? !campaign_play_trials(&ask, &campaign->text, outcome, slot->probes)
            : !campaign_play(&ask, &campaign->text, outcome, slot->probes, NULL)) {
        return false;
    }
    if (settings->plain) {
        return true;
    }
    if (!prints_each_world(settings) || outcome->lost) {
        outcome->awaits_needs = outcome->lost || campaign_is_finding(outcome);
        return true;
    }
    ask = campaign_only(&ask, outcome->only);
    return !campaign_is_finding(outcome) ||
           campaign_find_known(&settings->limits.known, outcome) < settings->limits.known.count ||
           campaign_needs(&ask, &campaign->text, outcome, campaign->search.deadline_us) ||
           stop_asked();
}

/* ---- progress ---- */

static void put_progress(const void *self, struct text *line)
{
    const struct campaign *campaign = self;
    const struct campaign_settings *settings = campaign->settings;
    const struct campaign_report *report = &campaign->report;
    const struct campaign_coverage coverage = campaign_coverage(report->probes);
    const uint64_t wall_us = cli_wall_us() - campaign->search.start_us + 1;

    text_format(line, "%s: %" PRIu64, settings->profile, report->worlds);
    if (settings->seeds_given) {
        text_format(line, " of %" PRIu64, settings->last - settings->first + 1);
    }
    text_str(line, " worlds, ");
    if (settings->limits.budget_us > 0) {
        text_format(line, "%" PRIu64 " of %" PRIu64 " s, ", wall_us / 1000000,
                    settings->limits.budget_us / 1000000);
    }
    text_format(line, "%" PRIu64 " events/s, %" PRIu64 " simulated s/s, ",
                report->events * 1000 / (wall_us / 1000 + 1), report->sim_us / wall_us);
    text_format(line, "%u of %u probes, %u kinds of findings", coverage.reached, coverage.wanted,
                report->groups.count);
}

/* ---- the faults that a finding needs ---- */

struct analysis {
    struct campaign *campaign;
    struct finding_group *kind;
};

static bool analysis_work(void *context, uint64_t, void *slot)
{
    const struct analysis *analysis = context;
    struct campaign *campaign = analysis->campaign;
    const struct finding_group *kind = analysis->kind;
    struct avoided_pairs avoided;
    const struct world_options ask = options_of_group(campaign, kind, &avoided);
    struct campaign_outcome outcome = {.needs = CAMPAIGN_NEEDS_UNKNOWN, .story = kind->story};

    memcpy(outcome.name, kind->name, sizeof(outcome.name));
    (void)campaign_needs(&ask, &campaign->text, &outcome, campaign->search.deadline_us);
    *(kind_set *)slot = outcome.needs;
    return true;
}

static bool analysis_take(void *context, uint64_t, void *slot, const char *death)
{
    if (death == nullptr) {
        ((struct analysis *)context)->kind->needs = *(const kind_set *)slot;
    }
    return true;
}

/* This takes about twenty runs, so it follows the report of the finding. They are other worlds,
 * which may end their process. */
static void analyse(struct campaign *campaign, struct finding_group *kind)
{
    struct analysis analysis = {.campaign = campaign, .kind = kind};
    const char *why;

    if (!kind->awaits_needs) {
        return;
    }
    ENSURE(kind->needs == CAMPAIGN_NEEDS_UNKNOWN);
    kind->awaits_needs = false;
    (void)workers_run(&(struct workers_plan){.count = 1,
                                             .jobs = 1,
                                             .slot_bytes = sizeof(kind_set),
                                             .cpu_s = CAMPAIGN_WORLD_CPU_S,
                                             .context = &analysis,
                                             .work = analysis_work,
                                             .take = analysis_take},
                      &why);
}

/* ---- findings ---- */

static void save_kind(struct campaign *campaign, struct finding_group *kind, bool shrinks)
{
    const struct campaign_report *report = &campaign->report;
    const struct finding_save save = {
        .limits = &campaign->settings->limits,
        .name = file_name_of(kind->name, decimal_u64(kind->first_seed).at),
        .shrinks = shrinks,
        .keeps_guess = finding_groups_have_unguessed(&report->groups, kind)};
    struct avoided_pairs avoided;
    const struct world_options ask = options_of_group(campaign, kind, &avoided);
    char options[CAMPAIGN_AGAIN_BYTES];
    struct found_world world;

    campaign_options_of_group(report, kind, options);
    if (campaign_put_found(&ask, options, &campaign->text, &world)) {
        (void)finding_save(&save, &world, kind);
    }
}

/* Shrinking may remove a guessed cause, so such a title has to wait. */
static void print_before_shrinking(struct finding_group *kind)
{
    if (finding_is_guessed(kind->story.cause)) {
        printf("seed %llu has a finding, whose title follows after shrinking\n",
               (unsigned long long)kind->first_seed);
    } else {
        findings_print_title(stdout, kind);
    }
    if (kind->story.what[0] != 0) {
        printf("  before shrinking, at %llu.%06llu: %s\n",
               (unsigned long long)(kind->story.at_us / 1000000),
               (unsigned long long)(kind->story.at_us % 1000000), kind->story.what);
        cli_story_print(stdout, kind->slow ? &kind->story : NULL,
                        CLI_STORY_FAULTS | CLI_STORY_REST);
    }
    fflush(stdout);
}

static void save_first(struct campaign *campaign, struct finding_group *kind)
{
    save_kind(campaign, kind, !kind->died);
    campaign_report_regroup(&campaign->report, kind);
    /* An expected loss does not fail the search, so the missing file must. */
    if (kind->file[0] == 0 && kind->result == RUN_GOOD) {
        campaign->error = CLI_USAGE;
    }
}

/* The story is that of the world as it was found. */
static void tell_whole(struct campaign *campaign, struct finding_group *kind, bool saves)
{
    if (kind->told) {
        findings_print_title(stdout, kind);
        campaign_kind_print_failure(stdout, kind);
        fflush(stdout);
    }
    analyse(campaign, kind);
    if (kind->told) {
        campaign_kind_print_needs(stdout, kind);
        fflush(stdout);
    }
    if (saves) {
        save_first(campaign, kind);
    }
}

/* The story is that of the shrunk world, whose lines show what it needs. */
static void tell_shrunk(struct campaign *campaign, struct finding_group *kind)
{
    if (kind->told) {
        print_before_shrinking(kind);
    }
    if (campaign->settings->limits.json) {
        analyse(campaign, kind);
    }
    save_first(campaign, kind);
    if (kind->told) {
        findings_print_title(stdout, kind);
    }
    if (kind->shrunk == NULL) {
        analyse(campaign, kind);
    } else if (kind->told && kind->file[0] != 0) {
        cli_shrunk_print(stdout, kind->file);
    }
    if (kind->told) {
        campaign_kind_print_story(stdout, kind);
    }
}

/* Print and save the first finding of a kind. */
static void tell_kind(struct campaign *campaign, struct finding_group *kind)
{
    const struct campaign_settings *settings = campaign->settings;
    const bool saves = settings->limits.save != NULL && kind->result != RUN_UNDECIDED;

    kind->told = !settings->limits.json && !settings->quiet;
    progress_clear(&campaign->search.progress);
    if (saves && finding_tells_shrunk(&settings->ask.traits, kind)) {
        tell_shrunk(campaign, kind);
    } else {
        tell_whole(campaign, kind, saves);
    }
    if (kind->told) {
        campaign_kind_print_replay(stdout, &campaign->report, kind);
        fflush(stdout);
    }
}

/* Which further findings of a group differ most is known only at the end. */
static void finish_others(struct campaign *campaign)
{
    const struct campaign_report *report = &campaign->report;

    for (uint32_t i = 0; i < report->groups.count; i++) {
        struct finding_group *others[OTHERS_SHOWN];

        for (uint32_t left = others_choose(report->others, &report->groups.at[i], others);
             left-- > 0;) {
            analyse(campaign, others[left]);
            if (campaign->settings->limits.save != NULL) {
                save_kind(campaign, others[left], false);
            }
        }
    }
}

static void finding(struct campaign *campaign, const struct campaign_outcome *outcome)
{
    const struct campaign_settings *settings = campaign->settings;
    struct finding_group *kind =
        campaign_report_finding(&campaign->report, outcome, settings->ask.traits.has_programs);
    char title[FINDING_TITLE_BYTES];

    if (kind == NULL || kind->count > 1) {
        if (kind != NULL && campaign_is_finding(outcome) && outcome->result != RUN_INVALID &&
            kind->count <= SEEDS_NAMED && !settings->limits.json && !settings->quiet) {
            printf("seed %llu violates %s, too\n", (unsigned long long)outcome->seed,
                   finding_put_title(outcome->name, &outcome->story, title));
            fflush(stdout);
        }
        return;
    }
    kind->view = settings->view;
    kind->died = outcome->died;
    kind->slow = outcome->cpu_us >= SLOW_WORLD_US;
    if (settings->limits.findings != 0 && campaign->report.found >= settings->limits.findings) {
        campaign->last = kind; /* the workers must not run further worlds while it is shrunk */
    } else if (!outcome->lost || !settings->brief || settings->limits.save != NULL) {
        tell_kind(campaign, kind);
    }
}

static void print_outcome(const struct campaign *campaign, const struct campaign_outcome *outcome,
                          bool known)
{
    struct json json = json_begin_file(stdout);

    json_put_u64(&json, "seed", outcome->seed);
    json_put_str(&json, "verdict", campaign_verdict_word(outcome));
    json_put_u64(&json, "exit", outcome->result);
    json_put_u64(&json, "events", outcome->events);
    json_put_u64(&json, "messages", outcome->messages);
    json_put_seconds(&json, "sim_seconds", outcome->sim_us);
    json_put_seconds(&json, "wall_seconds", outcome->wall_us);
    json_put_seconds(&json, "cpu_seconds", outcome->cpu_us);
    json_put_flag(&json, "known", known);
    json_put_flag(&json, "cut_short", campaign_was(outcome, EVIDENCE_CUT_SHORT));
    json_put_flag(&json, "untriggered", campaign_was(outcome, EVIDENCE_UNTRIGGERED));
    if (outcome->result != RUN_GOOD && outcome->needs != CAMPAIGN_NEEDS_UNKNOWN) {
        json_put_string(&json, "needs");
        campaign_kinds_print(stdout, outcome->needs, " ");
        json_string_end(&json);
    }
    if (outcome->result != RUN_GOOD) {
        campaign_name_json(&json, outcome->name, outcome->lost);
        cli_story_json(&json, outcome->lost ? NULL : &outcome->story);
    }
    if (outcome->only != CAMPAIGN_ROW_SEVERAL) {
        json_put_str(&json, "only", campaign_only_name(outcome->only));
    }
    if (outcome->unconfirmed[0] != 0) {
        json_put_str(&json, "unconfirmed", outcome->unconfirmed);
    }
    if (outcome->claim.faulty > 0 || outcome->claim.misdeeds > 0) {
        json_put_u64(&json, "faulty", outcome->claim.faulty);
        json_put_u64(&json, "tolerated", outcome->claim.tolerated);
        if (outcome->claim.power > 0) {
            json_put_u64(&json, "faulty_power", outcome->claim.faulty_power);
        }
        json_put_bool(&json, "misbehaved", outcome->claim.misdeeds > 0);
    }
    if (outcome->claim.made && outcome->claim.decided.keys > 0) {
        json_put_u64(&json, "lone_decisions", outcome->claim.decided.lone);
    }
    avoided_json(&json, &campaign->report.avoided);
    if (campaign->settings->probes) {
        cli_evidence_json(&json, campaign_guest(), &outcome->evidence);
    }
    json_end_line(&json);
    fflush(stdout); /* a script may follow a search that takes hours */
}

static bool has_later_worlds(const struct campaign *campaign, uint64_t seed)
{
    const uint64_t enough = campaign->settings->limits.findings;

    return seed < campaign->settings->last && (enough == 0 || campaign->report.found < enough) &&
           cli_wall_us() <= campaign->search.deadline_us;
}

/* A pair that is avoided already can still occur in a scattered world, or in the user's lines. */
static bool can_avoid(const struct campaign *campaign, const char *pair)
{
    const struct avoided_pairs *given = &campaign->settings->avoided;
    const struct avoided_pairs *added = &campaign->report.avoided;

    return pair[0] != 0 && given->count + added->count < AVOIDED_MAX && !avoided_has(given, pair) &&
           !avoided_has(added, pair);
}

/* Returns true if the later worlds avoid one more pair. */
static bool steer(struct campaign *campaign, const struct campaign_outcome *outcome)
{
    const struct campaign_settings *settings = campaign->settings;
    char title[FINDING_TITLE_BYTES];

    if (!campaign_is_finding(outcome) || !can_avoid(campaign, outcome->suspect) ||
        !has_later_worlds(campaign, outcome->seed)) {
        return false;
    }
    (void)finding_put_title(outcome->name, &outcome->story, title);
    if (!steering_is_repeated(&campaign->steering, title, outcome->suspect)) {
        return false;
    }
    if (!settings->limits.json && !settings->quiet) {
        progress_clear(&campaign->search.progress);
        printf("from seed %llu on, the worlds avoid `%s`, which keeps causing %s\n",
               (unsigned long long)outcome->seed + 1, outcome->suspect, title);
        fflush(stdout);
    }
    return avoided_add(&campaign->report.avoided, outcome->suspect);
}

static bool take(void *context, uint64_t task, void *buffer, const char *death)
{
    struct campaign *campaign = context;
    const struct campaign_settings *settings = campaign->settings;
    struct campaign_report *report = &campaign->report;
    struct slot *slot = buffer;
    const struct campaign_outcome *outcome = &slot->outcome;
    uint32_t known;

    if (death != NULL) {
        campaign_died(campaign->first + task, death, &slot->outcome);
    }
    if (outcome->invalid) {
        campaign->error = campaign_invalid(&settings->ask, outcome->seed, outcome->note);
        return false;
    }
    for (uint32_t i = 0; i < settings->ask.guest->probe_count; i++) {
        report->probes[i] += slot->probes[i];
    }
    campaign_report_take(report, outcome, "seed", outcome->seed, &campaign->search.progress);
    campaign_losses_take(&report->losses, &settings->ask, outcome);
    known = campaign_find_known(&settings->limits.known, outcome);
    if (settings->limits.json && !settings->quiet) {
        print_outcome(campaign, outcome, known < settings->limits.known.count);
    }
    if (outcome->lost && !settings->byzantine && !report->warned) {
        report->warned = true;
        cli_error("warning",
                  "a world has more Byzantine servers than the protocol tolerates, so "
                  "its violation is no finding; use --profile byzantine for such worlds");
    }
    if (known < settings->limits.known.count) {
        (void)known_add(&report->known, settings->limits.known.at[known].text, 1, outcome->seed);
    } else if (outcome->result != RUN_GOOD) {
        finding(campaign, outcome);
    }
    campaign->is_steered = steer(campaign, outcome);
    return !campaign->is_steered;
}

static uint64_t count_findings(const void *self)
{
    return ((const struct campaign *)self)->report.found;
}

/* ---- the campaign ---- */

/* Every shard calibrates, so only the first one reports this. */
static void take_calibration(struct campaign *campaign)
{
    const struct campaign_settings *settings = campaign->settings;
    const struct campaign_outcome *outcome =
        settings->calibration == NULL ? NULL : &settings->calibration->failure;

    if (outcome == NULL || outcome->seed == 0 || settings->shard.nth != 0) {
        return;
    }
    if (settings->limits.json && !settings->quiet) {
        print_outcome(campaign, outcome, false);
    } else if (!settings->quiet) {
        printf("a calibration run has a finding:\n");
    }
    finding(campaign, outcome);
}

static void run_worlds(struct campaign *campaign)
{
    const struct campaign_settings *settings = campaign->settings;
    struct campaign_report *report = &campaign->report;
    const uint32_t runs = settings->ask.late_timers ? 1 + CAMPAIGN_EXACT_WORLDS : 1;
    struct source source = {.slot_bytes = sizeof(struct slot) + settings->ask.guest->probe_count *
                                                                    sizeof(campaign_probes),
                            .cpu_s = runs * CAMPAIGN_WORLD_CPU_S,
                            .grace_ms = GRACE_MS,
                            .play = play,
                            .take = take,
                            .count_findings = count_findings,
                            .put_progress = put_progress};
    enum search_end end;

    take_calibration(campaign);
    /* The workers may have run ahead of a change. Their results are dropped, so that the worlds do
     * not depend on --jobs. */
    do {
        campaign->first = settings->first + report->worlds;
        campaign->is_steered = false;
        source.count = settings->last - campaign->first + 1;
        end = search_run(&campaign->search, &source, campaign);
    } while (campaign->is_steered);
    if (campaign->last != NULL) {
        tell_kind(campaign, campaign->last);
    }
    finish_others(campaign);
    report->broken = end == SEARCH_BROKEN;
    report->interrupted = end == SEARCH_INTERRUPTED;
    /* Without a last seed, the time limit is the planned end. */
    report->timed_out = end == SEARCH_TIMED_OUT && settings->seeds_given;
    report->failed = campaign->error != CLI_OK;
    report->next = settings->first + report->worlds;
    report->wall_us = cli_wall_us() - campaign->search.start_us + 1;
}

/* Print the summary, and return the exit code. */
static int conclude_campaign(struct campaign *campaign)
{
    const struct campaign_settings *settings = campaign->settings;

    campaign_report_close(&campaign->report, settings);
    if (settings->limits.json) {
        campaign_report_json(&campaign->report);
    } else {
        campaign_report_print(&campaign->report, settings->probes);
    }
    if (settings->report != NULL && !campaign_html_write(settings, &campaign->report)) {
        campaign->error = cli_worse(campaign->error, CLI_USAGE);
    }
    return campaign_report_conclude(&campaign->report, settings, campaign->error);
}

int random_search(const struct campaign_settings *settings)
{
    struct others others = {0};
    struct campaign campaign = {
        .settings = settings,
        .report = {.first = settings->whole_first,
                   .last = settings->whole_last,
                   .shard = settings->shard,
                   .known = settings->limits.known,
                   .others = &others,
                   .probes = calloc(settings->ask.guest->probe_count + 1u, sizeof(campaign_probes)),
                   .byzantine.wanted = settings->byzantine,
                   .losses.wanted = settings->brief},
        .search = search_begin("sim fuzz", &settings->limits, PROGRESS_ON_TERMINAL)};
    struct mem_heap heap;
    int result;

    if (campaign.report.probes == NULL) {
        cli_error("sim fuzz", "out of memory");
        return CLI_DEFECT;
    }
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&campaign.text, &heap.mem);
    campaign_options_print(settings, campaign.report.world, sizeof(campaign.report.world));
    search_effort_begin(&campaign.report.search_effort, settings);
    run_worlds(&campaign);
    result = campaign.error != CLI_OK && campaign.report.worlds == 0 ? campaign.error
                                                                     : conclude_campaign(&campaign);
    for (uint32_t i = 0; i < campaign.report.groups.count; i++) {
        free(campaign.report.groups.at[i].shrunk);
    }
    others_drop(&others);
    bytes_drop(&campaign.text);
    free(campaign.report.probes);
    return result;
}
