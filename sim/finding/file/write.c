#include "sim/finding/file/write.h"

#include "base/ensure.h"
#include "base/mem.h"
#include "base/strings.h"
#include "command/files.h"
#include "sim/finding/fields.h"
#include "sim/finding/file/shrink_watch.h"
#include "sim/finding/file/shrunk.h"
#include "sim/generate/random/random.h"
#include "sim/load/guests.h"
#include "sim/load/options.h"
#include "sim/load/saved.h"
#include "sim/report/page.h"
#include "sim/search/stop.h"
#include "sim/search/workers.h"

#include <limits.h>
#include <string.h>

constexpr size_t PATH_BYTES = PATH_MAX + 128;
/* After Ctrl-C, the worker may complete its last draft. */
constexpr uint32_t SHRINK_GRACE_MS = 10'000;

struct found_label finding_label(const struct found_world *world)
{
    struct found_label label = {"a finding"};

    if (world->seed != 0) {
        snprintf(label.at, sizeof(label.at), "seed %llu", (unsigned long long)world->seed);
    }
    return label;
}

void finding_put_whole(const struct found_world *world, const struct finding_group *group,
                       struct bytes *out)
{
    const struct cli_shrunk origin = {.command = cli_again(world->command),
                                      .from = world->options,
                                      .seed = world->seed,
                                      .own_workload = world->own_workload};
    const bool is_loss = span_has_prefix(span_text(group->name), FINDING_LOSS);
    const char *name = group->name + (is_loss ? strlen(FINDING_LOSS) : 0);
    char title[FINDING_TITLE_BYTES];
    struct cli_whole whole = {.violated = name,
                              .message = group->story.what,
                              .title = finding_put_title(name, &group->story, title),
                              .failed_us = group->story.at_us};

    ENSURE(world->text.len > 0);
    if (group->result == RUN_UNDECIDED) { /* it has violated nothing, so it can confirm no fix */
        field_put_remark(out, "This run had no verdict.");
        whole.violated = nullptr;
    }
    cli_whole_put_comments(&origin, &whole, world->text, out);
    bytes_raw(out, world->text.at, world->text.len);
}

static void put_path(const struct finding_file *file, const char *ending, char path[PATH_BYTES])
{
    const bool is_scenario = saved_path(file->path, ending, path, PATH_BYTES);

    ENSURE(is_scenario);
}

enum finding_written finding_write_text(struct span text, uint64_t seed,
                                        const struct finding_file *file)
{
    char path[PATH_BYTES];
    const struct cli_page page = {.path = path, .alone = file->alone};

    put_path(file, ".html", path);
    cli_shrunk_save_programs(file->path, text);
    if (!cli_write_whole(file->path, text) ||
        (file->view && !cli_view_text(&page, file->path, text, seed))) {
        return FINDING_NOT_WRITTEN;
    }
    return FINDING_WRITTEN;
}

/* Returns false unless the world has failed again. */
static bool shrink_world(const struct found_world *world, struct shrink_options *options,
                         struct bytes *text, struct shrink_report *report)
{
    struct scenario *scenario = nullptr;
    bool fails = false;

    if (cli_parse_scenario("world", world->text, &scenario) == ERR_OK) {
        const struct random_generator *generator = random_generator_of(scenario->guest);

        options->guards = generator == nullptr ? nullptr : generator->guards;
        options->guests = cli_guests(&options->guest_count);
        fails = shrink_scenario(scenario, options, text, report) == ERR_OK && report->fails;
    }
    scenario_drop(scenario);
    return fails;
}

enum finding_written finding_write_shrunk(const struct found_world *world,
                                          const struct finding_file *file)
{
    struct shrink_watch watch;
    struct shrink_options options = {.seed = world->seed,
                                     .generated = world->generated,
                                     .keeps_guess = file->keeps_guess,
                                     .own_workload = world->own_workload};
    struct shrink_report report = {};
    enum finding_written written = FINDING_NOT_WRITTEN;
    struct mem_heap heap;
    struct bytes text;
    char command[CLI_TESTED_BYTES + 300];
    char page[PATH_BYTES];
    const struct cli_shrunk shrunk = {
        .path = file->path,
        .command = command,
        .from = world->options,
        .seed = world->seed,
        .view = file->view ? page : nullptr,
        .alone = file->alone,
        .own_workload = world->own_workload,
        .has_reported = file->has_reported,
    };

    snprintf(command, sizeof(command), "%s", cli_again(world->command));
    put_path(file, ".html", page);
    shrink_watch_begin(&watch, file->shrink_us, file->jobs, &options);
    watch.file = &shrunk;
    watch.known = file->known;
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    if (!shrink_world(world, &options, &text, &report)) {
        fprintf(cli_message(),
                "%s was not shrunk, because a single run does not reproduce its failure\n",
                finding_label(world).at);
    } else if (cli_shrunk_write(&shrunk, &report, bytes_span(&text))) {
        written = report.stopped ? FINDING_WRITTEN_ROUGH : FINDING_WRITTEN;
    }
    shrink_watch_end(&watch);
    bytes_drop(&text);
    return written;
}

/* Write the page of the original world next to that of the shrunk file, as
 * DIR/NAME-SEED-world.html. That world still has randomness, so its page can show when the
 * violation became likely. */
static void view_world(const struct found_world *world, const struct finding_file *file)
{
    char name[PATH_BYTES];
    char page[PATH_BYTES];

    put_path(file, "-world.scn", name);
    put_path(file, "-world.html", page);
    (void)cli_view_text(&(struct cli_page){.path = page}, name, world->text, world->seed);
}

struct apart {
    const struct found_world *world;
    const struct finding_file *file;
    enum finding_written written;
};

static bool apart_work(void *context, uint64_t, void *slot)
{
    const struct apart *apart = context;
    enum finding_written *written = slot;

    *written = finding_write_shrunk(apart->world, apart->file);
    if (*written != FINDING_NOT_WRITTEN && apart->file->view_world && !stop_asked()) {
        view_world(apart->world, apart->file);
    }
    fflush(stdout);
    return true;
}

static bool apart_take(void *context, uint64_t, void *slot, const char *)
{
    ((struct apart *)context)->written = *(enum finding_written *)slot;
    return true;
}

enum finding_written finding_write_apart(const struct found_world *world,
                                         const struct finding_file *file)
{
    struct apart apart = {.world = world, .file = file, .written = FINDING_NOT_WRITTEN};
    const char *why;

    (void)workers_run(&(struct workers_plan){.count = 1,
                                             .jobs = 1,
                                             .slot_bytes = sizeof(apart.written),
                                             .grace_ms = SHRINK_GRACE_MS,
                                             .context = &apart,
                                             .work = apart_work,
                                             .take = apart_take},
                      &why);
    return apart.written;
}
