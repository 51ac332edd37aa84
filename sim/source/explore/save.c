#include "sim/source/explore/save.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "base/strings.h"
#include "sim/finding/file/save.h"
#include "sim/load/folders.h"
#include "sim/search/stop.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

constexpr size_t SCENARIO_NAME_MAX = 200; /* leaves room for the rest of a file name */

static struct file_name name_after(const char *file)
{
    const char *slash = strrchr(file, '/');
    struct span base = span_text(slash == nullptr ? file : slash + 1);
    struct file_name name = {.is_numbered = true};

    if (base.len > strlen(FOLDERS_SUFFIX) && span_has_suffix(base, FOLDERS_SUFFIX)) {
        base.len -= strlen(FOLDERS_SUFFIX);
    }
    snprintf(name.at, sizeof(name.at), "%.*s-explored", (int)MIN(base.len, SCENARIO_NAME_MAX),
             (const char *)base.at);
    return name;
}

/* A run without a verdict has no failure to preserve, and one that has died would end the shrinker
 * too. After Ctrl-C, the user does not want to wait. */
static bool can_be_shrunk(const struct finding_group *group)
{
    return group->result != RUN_UNDECIDED && !group->died && !stop_asked();
}

bool explore_save(const struct explore_search *search, const struct explore_finding *finding,
                  struct finding_group *group)
{
    const struct explore_settings *settings = search->settings;
    const struct finding_save save = {.limits = &settings->limits,
                                      .name = name_after(settings->file),
                                      .shrinks = can_be_shrunk(group)};
    char buffer[(size_t)4 * PATH_MAX + sizeof(settings->scope)];
    struct found_world world = {.seed = settings->options.seed,
                                .command = "explore",
                                .options = buffer,
                                .own_workload = true};
    enum finding_saved saved = FINDING_CANNOT_BE_WRITTEN;
    struct text options;
    struct mem_heap heap;
    struct bytes text;

    text_init(&options, buffer, sizeof(buffer));
    cli_shell_word(&options, settings->file);
    text_format(&options, "%s%s", settings->scope, settings->depth > 1 ? " --pairs" : "");
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    explore_write(search->explore, finding->faults, finding->depth, &text);
    world.text = bytes_span(&text);
    if (text.failed) {
        cli_error(settings->file, "out of memory");
    } else {
        saved = finding_save(&save, &world, group);
    }
    free(group->shrunk); /* the report describes the run with the extra faults */
    group->shrunk = nullptr;
    bytes_drop(&text);
    return saved != FINDING_CANNOT_BE_WRITTEN;
}
