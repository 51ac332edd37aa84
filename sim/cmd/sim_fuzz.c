#include "sim/campaign/world.h"

#include "base/mem.h"
#include "base/strings.h"
#include "command/json.h"
#include "sim/campaign/html.h"
#include "sim/campaign/save.h"
#include "sim/campaign/save_finding.h"
#include "sim/cmd/sim_fuzz_options.h"
#include "sim/cmd/sim_run.h"
#include "sim/load/options.h"
#include "sim/load/scenarios.h"
#include "sim/report/evidence.h"
#include "sim/report/shrunk.h"
#include "sim/report/story.h"
#include "sim/search/stop.h"
#include "sim/search/workers.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* sim_fuzz.c - `sim fuzz`: runs random worlds in worker processes. The parent counts and prints
 * them in the order of their seeds, and saves the first finding of each kind. */

#define SEEDS_NAMED   20u      /* per kind, because a finding may occur in half of all worlds */
#define SLOW_WORLD_US 5000000u /* of CPU time; such a world takes minutes to shrink */

#define GRACE_MS 2000u /* for the worlds that are running at a stop signal */

struct campaign {
    const struct campaign_settings *settings;
    struct bytes text;
    uint64_t start_us, shown_us;
    struct campaign_report report;
    struct finding_group *last; /* the finding that has ended the campaign, if it is a new kind */
    bool show;
    int error; /* the exit code for an invalid world, or for a file that was not saved */
};

struct slot {
    struct campaign_outcome outcome;
    campaign_probes probes[];
};

static uint64_t deadline_us(const struct campaign *campaign)
{
    const uint64_t budget_us = campaign->settings->limits.budget_us;

    return budget_us == 0 ? UINT64_MAX : campaign->start_us + budget_us;
}

/* ---- in a worker ---- */

static bool play(void *context, uint64_t task, void *buffer)
{
    struct campaign *campaign = context;
    const struct campaign_settings *settings = campaign->settings;
    struct slot *slot = buffer;
    struct campaign_outcome *outcome = &slot->outcome;
    struct world_options ask = settings->ask;

    ask.seed = settings->first + task;
    memset(slot->probes, 0, ask.guest->probe_count * sizeof(*slot->probes));
    if (settings->byzantine && ask.seed - settings->whole_first < settings->table
            ? !campaign_play_trials(&ask, &campaign->text, outcome, slot->probes)
            : !campaign_play(&ask, &campaign->text, outcome, slot->probes, NULL)) {
        return false;
    }
    ask = campaign_only(&ask, outcome->only);
    return !campaign_is_finding(outcome) || settings->plain ||
           campaign_find_known(&settings->limits.known, outcome) < settings->limits.known.count ||
           campaign_needs(&ask, &campaign->text, outcome, deadline_us(campaign)) || stop_asked();
}

/* ---- progress ---- */

/* Print the progress, such as " of 300 worlds, 12 of 60 s, ". */
static void print_share(const struct campaign *campaign, uint64_t now_us)
{
    const struct campaign_settings *settings = campaign->settings;
    uint64_t seeds = settings->last - settings->first + 1;
    uint64_t passed_s = (now_us - campaign->start_us) / 1000000;
    uint64_t budget_s = settings->limits.budget_us / 1000000;

    if (settings->seeds_given) {
        fprintf(stderr, " of %llu", (unsigned long long)seeds);
    }
    fprintf(stderr, " worlds, ");
    if (settings->limits.budget_us > 0) {
        fprintf(stderr, "%llu of %llu s, ", (unsigned long long)passed_s,
                (unsigned long long)budget_s);
    }
}

static void progress(struct campaign *campaign, bool last)
{
    uint64_t now_us = cli_wall_us();
    uint64_t wall_us = now_us - campaign->start_us + 1;
    struct campaign_coverage coverage;

    if (!campaign->show || (now_us - campaign->shown_us < 200000 && !last)) {
        return;
    }
    campaign->shown_us = now_us;
    coverage = campaign_coverage(campaign->report.probes);
    fprintf(stderr, CLI_PROGRESS_BEGIN "%s: %llu", campaign->settings->profile,
            (unsigned long long)campaign->report.worlds);
    print_share(campaign, now_us);
    fprintf(stderr,
            "%llu events/s, %llu simulated s/s, %u of %u probes, %u kinds of "
            "findings" CLI_PROGRESS_END,
            (unsigned long long)(campaign->report.events * 1000 / (wall_us / 1000 + 1)),
            (unsigned long long)(campaign->report.sim_us / wall_us), coverage.reached,
            coverage.wanted, campaign->report.groups.count);
    if (last) {
        fprintf(stderr, "\r\033[K");
    }
}

/* ---- findings ---- */

/* The faults that a world needs for an expected loss. Computed once for
 * each kind of finding. */
static kind_set needs_of(const struct campaign *campaign, const struct campaign_outcome *outcome)
{
    const struct campaign_settings *settings = campaign->settings;
    struct world_options ask = settings->ask;
    struct campaign_outcome copy = *outcome;
    struct mem_heap heap;
    struct bytes text;

    if (outcome->lost && !settings->plain) {
        mem_heap_init(&heap, UINT64_MAX);
        bytes_init(&text, &heap.mem);
        ask.seed = outcome->seed;
        (void)campaign_needs(&ask, &text, &copy, deadline_us(campaign));
        bytes_drop(&text);
    }
    return copy.needs;
}

static void save_kind(struct campaign *campaign, struct finding_group *kind, bool shrinks)
{
    const struct campaign_report *report = &campaign->report;
    const struct finding_save save = {
        .limits = &campaign->settings->limits,
        .name = file_name_of(kind->name, decimal_u64(kind->first_seed).at),
        .shrinks = shrinks,
        .keeps_guess = finding_groups_have_unguessed(&report->groups, kind)};
    struct world_options ask = campaign_only(&campaign->settings->ask, kind->only);
    char options[CAMPAIGN_AGAIN_BYTES];
    struct found_world world;

    ask.seed = kind->first_seed;
    campaign_options_again(report->world, kind->only, options);
    if (campaign_put_found(&ask, options, &campaign->text, &world)) {
        (void)finding_save(&save, &world, kind);
    }
}

/* Print and save the first finding of a kind. Its story may wait for the shrunk world, and so
 * may a title with a guessed cause. */
static void tell_kind(struct campaign *campaign, struct finding_group *kind)
{
    const struct campaign_settings *settings = campaign->settings;
    const bool saves = settings->limits.save != NULL && kind->result != RUN_UNDECIDED;
    const bool waits = saves && finding_tells_shrunk(&settings->ask.traits, kind);

    kind->told = !settings->limits.json && !settings->quiet;
    fprintf(stderr, "%s", campaign->show ? "\r\033[K" : "");
    if (kind->told && !(waits && finding_is_guessed(kind->story.cause))) {
        campaign_kind_print_title(stdout, kind);
        if (!waits) {
            campaign_kind_print_story(stdout, &campaign->report, kind);
        } else if (kind->story.what[0] != 0) {
            printf("  before shrinking, at %llu.%06llu: %s\n",
                   (unsigned long long)(kind->story.at_us / 1000000),
                   (unsigned long long)(kind->story.at_us % 1000000), kind->story.what);
            cli_story_print(stdout, kind->slow ? &kind->story : NULL,
                            CLI_STORY_FAULTS | CLI_STORY_REST);
        }
        fflush(stdout);
    }
    if (saves) {
        save_kind(campaign, kind, !kind->died);
        if (kind->told && kind->shrunk != NULL && kind->file[0] != 0) {
            campaign_kind_print_title(stdout, kind);
            cli_shrunk_print(stdout, kind->file);
        }
        campaign_report_regroup(&campaign->report, kind);
        campaign->error =
            kind->file[0] == 0 && kind->result == RUN_GOOD ? CLI_USAGE : campaign->error;
    }
    if (kind->told) {
        campaign_kind_print_title(stdout, kind);
        if (waits) {
            campaign_kind_print_story(stdout, &campaign->report, kind);
        }
        campaign_kind_print_replay(stdout, &campaign->report, kind);
        fflush(stdout);
    }
}

static void save_others(struct campaign *campaign)
{
    const struct campaign_report *report = &campaign->report;

    for (uint32_t i = 0; campaign->settings->limits.save != NULL && i < report->groups.count; i++) {
        struct finding_group *others[OTHERS_SHOWN];

        for (uint32_t left = others_choose(report->others, &report->groups.at[i], others);
             left-- > 0;) {
            save_kind(campaign, others[left], false);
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
    kind->needs = needs_of(campaign, outcome);
    kind->view = settings->view;
    kind->died = outcome->died;
    kind->slow = outcome->cpu_us >= SLOW_WORLD_US;
    if (settings->limits.findings != 0 && campaign->report.found >= settings->limits.findings) {
        campaign->last = kind; /* the workers must not run further worlds while it is shrunk */
    } else {
        tell_kind(campaign, kind);
    }
}

static void print_outcome(const struct campaign_outcome *outcome, bool known, bool evidence)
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
        json_put_bool(&json, "misbehaved", outcome->claim.misdeeds > 0);
    }
    if (outcome->claim.made && outcome->claim.decided.keys > 0) {
        json_put_u64(&json, "lone_decisions", outcome->claim.decided.lone);
    }
    if (evidence) {
        cli_evidence_json(&json, campaign_guest(), &outcome->evidence);
    }
    json_end_line(&json);
    fflush(stdout); /* a script may follow a search that takes hours */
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
        campaign_died(settings->first + task, death, &slot->outcome);
    }
    if (outcome->invalid) {
        campaign->error = campaign_invalid(&settings->ask, outcome->seed, outcome->note);
        return false;
    }
    for (uint32_t i = 0; i < settings->ask.guest->probe_count; i++) {
        report->probes[i] += slot->probes[i];
    }
    campaign_report_take(report, outcome, "seed", outcome->seed, campaign->show);
    known = campaign_find_known(&settings->limits.known, outcome);
    if (settings->limits.json && !settings->quiet) {
        print_outcome(outcome, known < settings->limits.known.count, settings->probes);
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
    progress(campaign, false);
    if (ferror(stdout) != 0 ||
        (settings->limits.findings != 0 && report->found >= settings->limits.findings)) {
        return false;
    }
    if (cli_wall_us() <= deadline_us(campaign)) {
        return true;
    }
    report->timed_out = settings->seeds_given && outcome->seed < settings->last;
    return false;
}

/* ---- the campaign ---- */

/* Every shard calibrates, so only the first one reports this. False: the search is over. */
static bool take_calibration(struct campaign *campaign)
{
    const struct campaign_settings *settings = campaign->settings;
    const struct campaign_outcome *outcome =
        settings->calibration == NULL ? NULL : &settings->calibration->failure;

    if (outcome == NULL || outcome->seed == 0 || settings->shard.nth != 0) {
        return true;
    }
    if (settings->limits.json && !settings->quiet) {
        print_outcome(outcome, false, settings->probes);
    } else if (!settings->quiet) {
        printf("a calibration run has a finding:\n");
    }
    finding(campaign, outcome);
    return settings->limits.findings != 1;
}

static void run_worlds(struct campaign *campaign)
{
    const struct campaign_settings *settings = campaign->settings;
    struct campaign_report *report = &campaign->report;
    const uint32_t runs = settings->ask.late_timers ? 1 + CAMPAIGN_EXACT_WORLDS : 1;
    const struct workers_plan plan = {.count = settings->last - settings->first + 1,
                                      .jobs = workers_count(settings->limits.jobs),
                                      .slot_bytes =
                                          sizeof(struct slot) + settings->ask.guest->probe_count *
                                                                    sizeof(campaign_probes),
                                      .cpu_s = runs * CAMPAIGN_WORLD_CPU_S,
                                      .grace_ms = GRACE_MS,
                                      .context = campaign,
                                      .work = play,
                                      .take = take};
    const char *why = NULL;
    enum workers_end end = take_calibration(campaign) ? workers_run(&plan, &why) : WORKERS_STOPPED;

    progress(campaign, true);
    if (campaign->last != NULL) {
        tell_kind(campaign, campaign->last);
    }
    save_others(campaign);
    if (end == WORKERS_BROKEN) {
        cli_error("sim fuzz", why);
    }
    report->broken = end == WORKERS_BROKEN;
    report->interrupted = end == WORKERS_INTERRUPTED;
    report->failed = campaign->error != CLI_OK;
    report->next = settings->first + report->worlds;
    report->wall_us = cli_wall_us() - campaign->start_us + 1;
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

int cli_fuzz_campaign(const struct campaign_settings *settings)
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
                   .byzantine.wanted = settings->byzantine},
        .start_us = cli_wall_us(),
        .show = !settings->limits.json && isatty(STDERR_FILENO) != 0};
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
    free(campaign.report.probes);
    return result;
}

int cli_fuzz_timeline(const struct campaign_settings *settings)
{
    static char name[] = "world.scn";
    char *paths[] = {name};
    bool in_folder[] = {false};
    struct sim_run run = {.files = {.paths = paths, .in_folder = in_folder, .count = 1},
                          .seed = settings->first,
                          .keep.stacks = settings->stacks,
                          .trace = SIM_TRACE_ROLES};
    struct world_options ask = settings->ask;
    char note[CAMPAIGN_NOTE_BYTES];
    struct mem_heap heap;
    struct bytes text;
    int result;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    ask.seed = settings->first;
    if (campaign_put_world(&ask, &text, note)) {
        cli_scenario_supply(name, bytes_span(&text));
        result = sim_run_files(&run);
    } else {
        result = campaign_invalid(&ask, ask.seed, note);
    }
    bytes_drop(&text);
    return result;
}
