#include "sim/campaign/save_finding.h"

#include "command/files.h"
#include "sim/campaign/file_names.h"
#include "sim/campaign/save.h"
#include "sim/load/saved.h"
#include "sim/load/scenarios.h"
#include "sim/report/shrunk.h"
#include "sim/search/seeds.h"
#include "sim/search/stop.h"
#include "sim/search/workers.h"

#include <stdlib.h>
#include <unistd.h>

bool campaign_tells_shrunk(const struct traits *traits, const struct finding_group *kind)
{
    return traits->runs_are_costly ||
           (kind->result != RUN_GOOD && run_story_has_attack(&kind->story.attack));
}

/* Returns false if the saved file does not fail like the finding. */
static bool take_story(const struct scenario *scenario, struct finding_group *kind)
{
    struct run_options options = {.stop_at_failure = true};
    struct run *run = run_make(scenario);
    struct run_report report = {0};

    if (run != NULL) {
        (void)cli_seeds_of(scenario, &options.seed, &(uint64_t){0});
        stop_play(run, &options, &report);
    }
    if (report.story != NULL && finding_compare(scenario, &report) != FINDING_UNRELATED &&
        finding_same_but_guess(report.story, &kind->story)) {
        kind->shrunk = malloc(sizeof(*kind->shrunk));
    }
    if (report.story != NULL && kind->shrunk != NULL) {
        *kind->shrunk = *report.story;
        kind->unusual = saved_unusual(scenario);
        if (kind->told) {
            campaign_kind_print_title(stdout, kind);
            cli_shrunk_print(stdout, scenario);
        }
    }
    run_drop(run);
    return kind->shrunk != NULL;
}

/* Returns false unless kind->file is a completely shrunk form of the finding. */
static bool read_shrunk(struct finding_group *kind)
{
    struct scenario *scenario =
        access(kind->file, R_OK) == 0 && !stop_asked() ? cli_scenario(kind->file, false) : NULL;
    const bool good =
        scenario != NULL && field_is_given(scenario, FIELD_FINGERPRINT) &&
        (!campaign_tells_shrunk(&scenario->traits, kind) || take_story(scenario, kind));

    scenario_drop(scenario);
    return good;
}

static bool has_shrunk_file(void *context, const char *stem)
{
    struct finding_group *kind = context;
    char page[CAMPAIGN_FILE_BYTES];

    snprintf(kind->file, sizeof(kind->file), "%s.scn", stem);
    snprintf(page, sizeof(page), "%s.html", stem);
    return (!kind->view || access(page, F_OK) == 0) && read_shrunk(kind);
}

static void shrink(const struct campaign_settings *settings, struct world_options ask,
                   const char *world, bool keeps_guess, struct finding_group *kind)
{
    const struct campaign_file file = {.keeps_guess = keeps_guess,
                                       .path = kind->file,
                                       .world = world,
                                       .view = kind->view,
                                       .view_world = kind->view,
                                       .jobs = settings->limits.jobs,
                                       .known = &settings->limits.known,
                                       .has_reported = true};

    ask.seeded = false;
    kind->rough = campaign_write_apart(&ask, &file) != CAMPAIGN_WRITTEN;
    if (campaign_tells_shrunk(&ask.traits, kind)) {
        (void)read_shrunk(kind);
    }
}

/* ---- the replay of the file ---- */

struct replay {
    const struct finding_group *kind;
    bool fails;
};

/* As `sim run` reads and runs it. */
static bool replay_work(void *context, uint64_t task, void *slot)
{
    const struct finding_group *kind = ((const struct replay *)context)->kind;
    struct scenario *scenario = cli_scenario(kind->file, false);
    struct run *run = scenario == NULL ? NULL : run_make(scenario);
    struct run_options options = {.stop_at_failure = true};
    struct run_report report = {.result = RUN_GOOD};

    (void)task;
    if (run != NULL) {
        (void)cli_seeds_of(scenario, &options.seed, &(uint64_t){0});
        stop_play(run, &options, &report);
    }
    *(bool *)slot = report.result == RUN_INVALID ? kind->result == RUN_INVALID
                                                 : report.result != RUN_GOOD || report.inverted;
    run_drop(run);
    scenario_drop(scenario);
    return true;
}

static bool replay_take(void *context, uint64_t task, void *slot, const char *death)
{
    (void)task;
    ((struct replay *)context)->fails = death != NULL || *(bool *)slot;
    return true;
}

/* A file that passes would later confirm any fix. It gets the benefit of the doubt if the search is
 * interrupted, or if its world has ended a worker. */
static bool replays(const struct finding_group *kind)
{
    struct replay replay = {.kind = kind, .fails = true};
    const char *why;

    if (!kind->died && !stop_asked()) {
        (void)workers_run(&(struct workers_plan){.count = 1,
                                                 .jobs = 1,
                                                 .slot_bytes = sizeof(bool),
                                                 .context = &replay,
                                                 .work = replay_work,
                                                 .take = replay_take},
                          &why);
    }
    return replay.fails || stop_asked();
}

/* Returns false if the claimed files must be removed. */
static bool keep_if_it_replays(struct finding_group *kind, struct span world, bool is_shrunk)
{
    if (replays(kind)) {
        return true;
    }
    kind->rough = true;
    if (is_shrunk && cli_write_whole(kind->file, world) && replays(kind)) {
        return true;
    }
    fprintf(cli_message(),
            "seed %llu was not saved, because its file does not fail again; `sim twice` can show "
            "what is not deterministic\n",
            (unsigned long long)kind->first_seed);
    return false;
}

/* NAME.scn has the whole world at first, so it can be replayed however the shrinker ends. */
void campaign_save(const struct campaign_settings *settings, const struct campaign_report *report,
                   struct finding_group *kind, bool shrinks)
{
    const struct decimal seed = decimal_u64(kind->first_seed);
    struct world_options ask = campaign_only(&settings->ask, kind->only);
    struct campaign_claim claim = {.directory = settings->limits.save,
                                   .name = kind->name,
                                   .id = seed.at,
                                   .ending = shrinks ? SAVED_REPORTED_ENDING : ".scn",
                                   .is_usable = shrinks ? has_shrunk_file : NULL,
                                   .context = kind};
    enum campaign_claimed claimed = CAMPAIGN_UNCLAIMED;
    char world[CAMPAIGN_AGAIN_BYTES];
    char stem[CAMPAIGN_STEM_BYTES] = "";
    struct mem_heap heap;
    struct bytes text;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    ask.seed = kind->first_seed;
    ask.seeded = true;
    campaign_options_again(report->world, kind->only, world);
    if (campaign_put_whole(&ask, world, kind, &text)) {
        claim.world = bytes_span(&text);
        claimed = campaign_claim(&claim, stem);
    }
    snprintf(kind->file, sizeof(kind->file), "%s.scn", stem);
    kind->rough = kind->died;
    if (claimed == CAMPAIGN_CLAIMED) {
        cli_shrunk_save_programs(kind->file, claim.world);
    }
    if (claimed == CAMPAIGN_CLAIMED && shrinks && cli_write_whole(kind->file, claim.world)) {
        shrink(settings, ask, world, finding_groups_have_unguessed(&report->groups, kind), kind);
    } else if (claimed == CAMPAIGN_CLAIMED && shrinks) {
        campaign_unclaim(stem);
        claimed = CAMPAIGN_UNCLAIMED;
    }
    if (claimed == CAMPAIGN_CLAIMED && !keep_if_it_replays(kind, claim.world, shrinks)) {
        campaign_unclaim(stem);
    }
    if (claimed == CAMPAIGN_UNCLAIMED || access(kind->file, F_OK) != 0) {
        kind->file[0] = 0;
    }
    bytes_drop(&text);
}
