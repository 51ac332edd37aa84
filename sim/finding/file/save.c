#include "sim/finding/file/save.h"

#include "base/ensure.h"
#include "base/mem.h"
#include "command/files.h"
#include "sim/finding/file/shrunk.h"
#include "sim/load/host.h"
#include "sim/load/saved.h"
#include "sim/load/scenarios.h"
#include "sim/search/stop.h"
#include "sim/search/workers.h"

#include <stdlib.h>
#include <unistd.h>

bool finding_tells_shrunk(const struct traits *traits, const struct finding_group *group)
{
    return traits->runs_are_costly || run_story_has_attack(&group->story.attack);
}

/* Returns false if the saved file does not fail like the finding. */
static bool take_story(const struct scenario *scenario, struct finding_group *group)
{
    struct run_options options = {.stop_at_failure = true};
    struct run *run = run_make(scenario);
    struct run_report report = {0};

    if (run != NULL) {
        (void)cli_seeds_of(scenario, &options.seed, &(uint64_t){0});
        stop_play(run, &options, &report);
    }
    if (report.story != NULL && finding_compare(scenario, &report) != FINDING_UNRELATED &&
        finding_same_but_guess(report.story, &group->story)) {
        group->shrunk = malloc(sizeof(*group->shrunk));
    }
    if (report.story != NULL && group->shrunk != NULL) {
        *group->shrunk = *report.story;
        group->unusual = saved_unusual(scenario);
    }
    run_drop(run);
    return group->shrunk != NULL;
}

/* Returns false unless group->file is a completely shrunk form of the finding. */
static bool read_shrunk(struct finding_group *group)
{
    struct scenario *scenario =
        access(group->file, R_OK) == 0 && !stop_asked() ? cli_scenario(group->file, false) : NULL;
    const bool good =
        scenario != NULL && field_is_given(scenario, FIELD_FINGERPRINT) &&
        (!finding_tells_shrunk(&scenario->traits, group) || take_story(scenario, group));

    scenario_drop(scenario);
    return good;
}

static bool has_shrunk_file(void *context, const char *stem)
{
    struct finding_group *group = context;
    char page[sizeof(group->file)];

    snprintf(group->file, sizeof(group->file), "%s.scn", stem);
    snprintf(page, sizeof(page), "%s.html", stem);
    return (!group->view || access(page, F_OK) == 0) && read_shrunk(group);
}

static void shrink(const struct finding_save *save, const struct found_world *world,
                   struct finding_group *group)
{
    const struct finding_file file = {.keeps_guess = save->keeps_guess,
                                      .path = group->file,
                                      .view = group->view,
                                      .view_world = group->view,
                                      .jobs = save->limits->jobs,
                                      .known = &save->limits->known,
                                      .has_reported = true};
    const struct traits traits = cli_traits();

    group->rough = finding_write_apart(world, &file) != FINDING_WRITTEN;
    if (finding_tells_shrunk(&traits, group)) {
        (void)read_shrunk(group);
    }
}

/* ---- the replay of the file ---- */

struct replay {
    const struct finding_group *group;
    bool fails;
};

/* As `sim run` reads and runs it. */
static bool replay_work(void *context, uint64_t task, void *slot)
{
    const struct finding_group *group = ((const struct replay *)context)->group;
    struct scenario *scenario = cli_scenario(group->file, false);
    struct run *run = scenario == NULL ? NULL : run_make(scenario);
    struct run_options options = {.stop_at_failure = true};
    struct run_report report = {.result = RUN_GOOD};

    (void)task;
    if (run != NULL) {
        (void)cli_seeds_of(scenario, &options.seed, &(uint64_t){0});
        stop_play(run, &options, &report);
    }
    *(bool *)slot = report.result == RUN_INVALID ? group->result == RUN_INVALID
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
 * interrupted, or if its world has ended a worker. A run without a verdict need not fail. */
static bool replays(const struct finding_group *group)
{
    struct replay replay = {.group = group, .fails = true};
    const char *why;

    if (!group->died && group->result != RUN_UNDECIDED && !stop_asked()) {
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

/* If the shrunk file passes, the whole world takes its place. */
static bool keep_if_it_replays(struct finding_group *group, struct span world, bool is_shrunk)
{
    if (replays(group)) {
        return true;
    }
    group->rough = true;
    return is_shrunk && cli_write_whole(group->file, world) && replays(group);
}

/* NAME.scn has the whole world at first, so it can be replayed however the shrinker ends. */
static enum finding_saved fill_claimed(const struct finding_save *save,
                                       const struct found_world *world, struct span whole,
                                       struct finding_group *group)
{
    cli_shrunk_save_programs(group->file, whole);
    if (save->shrinks) {
        if (!cli_write_whole(group->file, whole)) {
            return FINDING_CANNOT_BE_WRITTEN;
        }
        shrink(save, world, group);
    }
    if (!keep_if_it_replays(group, whole, save->shrinks)) {
        fprintf(cli_message(),
                "%s was not saved, because its file does not fail again; `sim twice` can show "
                "what is not deterministic\n",
                finding_label(world).at);
        return FINDING_DOES_NOT_REPLAY;
    }
    return access(group->file, F_OK) == 0 ? FINDING_SAVED : FINDING_CANNOT_BE_WRITTEN;
}

static enum finding_saved save_whole(const struct finding_save *save,
                                     const struct found_world *world, struct span whole,
                                     struct finding_group *group)
{
    const struct file_claim claim = {.directory = save->limits->save,
                                     .name = save->name,
                                     .ending = save->shrinks ? SAVED_REPORTED_ENDING : ".scn",
                                     .world = whole,
                                     .is_usable = save->shrinks ? has_shrunk_file : nullptr,
                                     .context = group};
    char stem[FILE_STEM_BYTES] = "";
    const enum file_claimed claimed = file_claim(&claim, stem);
    enum finding_saved saved;

    snprintf(group->file, sizeof(group->file), "%s.scn", stem);
    group->rough = group->died;
    if (claimed != FILE_CLAIMED) {
        return claimed == FILE_SAVED_BEFORE ? FINDING_SAVED : FINDING_CANNOT_BE_WRITTEN;
    }
    saved = fill_claimed(save, world, whole, group);
    if (saved != FINDING_SAVED) {
        file_unclaim(stem);
    }
    return saved;
}

enum finding_saved finding_save(const struct finding_save *save, const struct found_world *world,
                                struct finding_group *group)
{
    enum finding_saved saved = FINDING_CANNOT_BE_WRITTEN;
    struct mem_heap heap;
    struct bytes whole;

    ENSURE(save->limits->save != nullptr);
    ENSURE(!(save->shrinks && group->died)); /* the shrinker would die, too */
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&whole, &heap.mem);
    finding_put_whole(world, group, &whole);
    if (whole.failed) {
        cli_error("--save", "out of memory");
    } else {
        saved = save_whole(save, world, bytes_span(&whole), group);
    }
    if (saved != FINDING_SAVED) {
        group->file[0] = 0;
    }
    bytes_drop(&whole);
    return saved;
}
