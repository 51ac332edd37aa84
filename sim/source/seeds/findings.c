#include "sim/source/seeds/findings.h"

#include "base/ensure.h"
#include "base/mem.h"
#include "base/strings.h"
#include "sim/finding/file/save.h"
#include "sim/finding/file/shrunk.h"
#include "sim/generate/random/random_in.h"
#include "sim/load/options.h"
#include "sim/load/saved.h"
#include "sim/report/findings.h"
#include "sim/report/junit.h"
#include "sim/search/stop.h"
#include "sim/support/release.h"

#include <limits.h>
#include <stdlib.h>

struct seeds_findings *seeds_findings_make(const struct search_limits *limits)
{
    struct seeds_findings *findings = calloc(1, sizeof(*findings));

    if (findings != nullptr) {
        findings->known = limits->known;
    }
    return findings;
}

void seeds_findings_drop(struct seeds_findings *findings)
{
    for (uint32_t i = 0; findings != nullptr && i < findings->groups.count; i++) {
        free(findings->groups.at[i].shrunk);
    }
    free(findings);
}

/* ---- saving ---- */

/* The file's own comments could be taken for those of a saved finding, so they are left out. */
static void put_statements(const struct scenario *scenario, struct bytes *out)
{
    const size_t size = (scenario->line_count + 1) * sizeof(struct scn_line);
    struct scenario bare = {.lines = malloc(size)};

    for (uint32_t i = 0; bare.lines != nullptr && i < scenario->line_count; i++) {
        struct scn_line line = scenario->lines[i];

        line.comment = (struct span){};
        if (line.token_count > 0 && line.kind != SCN_RELEASE) {
            bare.lines[bare.line_count++] = line;
        }
    }
    scenario_print(&bare, out);
    out->failed = out->failed || bare.lines == nullptr;
    free(bare.lines);
}

/* The scenario, with a `fuzz` line that selects this seed. */
static void put_world(const struct scenario *scenario, uint64_t seed, struct bytes *out)
{
    char seeds[40];

    snprintf(seeds, sizeof(seeds), "seeds=%s", decimal_u64(seed).at);
    put_statements(scenario, out);
    if (!random_add_words("fuzz", seeds, out)) {
        bytes_str(out, "fuzz      ");
        bytes_str(out, seeds);
        bytes_u8(out, '\n');
    }
    release_put_line(out);
}

static enum finding_saved save_group(const struct seeds_findings *findings,
                                     const struct scenario *scenario,
                                     const struct search_limits *limits,
                                     struct finding_group *group)
{
    const struct finding_save save = {
        .limits = limits,
        .name = file_name_of(group->name, decimal_u64(group->first_seed).at),
        .shrinks = !group->died && !stop_asked(),
        .keeps_guess = finding_groups_have_unguessed(&findings->groups, group)};
    char file[4 * PATH_MAX];
    struct found_world world = {.seed = group->first_seed,
                                .command = "run",
                                .options = file,
                                .own_workload = saved_nearby_rules(scenario).own_workload};
    enum finding_saved saved = FINDING_CANNOT_BE_WRITTEN;
    struct mem_heap heap;
    struct bytes text;
    struct text word;

    text_init(&word, file, sizeof(file));
    cli_shell_word(&word, scenario->file);
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    put_world(scenario, group->first_seed, &text);
    world.text = bytes_span(&text);
    if (text.failed) {
        cli_error("--save", "out of memory");
    } else {
        saved = finding_save(&save, &world, group);
    }
    bytes_drop(&text);
    return saved;
}

/* ---- the report ---- */

static void print_saved(FILE *out, const struct finding_group *group)
{
    char buffer[CLI_TESTED_BYTES + 5 * PATH_MAX];
    struct text command;

    if (out == nullptr || group->file[0] == 0) {
        return;
    }
    if (group->shrunk != nullptr) {
        cli_shrunk_print(out, group->file);
    }
    findings_print_file(out, group);
    text_init(&command, buffer, sizeof(buffer));
    saved_put_command(group->file, &command);
    fprintf(out, "  timeline: %s\n", buffer);
}

static void json_group(struct json *list, const struct scenario *scenario,
                       const struct finding_group *group)
{
    char title[FINDING_TITLE_BYTES];

    json_put_map(list, nullptr);
    json_put_str(list, "file", scenario->file);
    json_put_str(list, "title", finding_group_title(group, title));
    json_put_u64(list, "count", group->count);
    json_put_u64(list, "seed", group->first_seed);
    json_put_bool(list, "known", false);
    json_put_str(list, "saved", group->file);
    json_map_end(list);
}

static void json_known(struct json *list, const struct scenario *scenario,
                       const struct known_findings *known)
{
    for (uint32_t i = 0; i < known->count; i++) {
        if (known->at[i].worlds > 0) {
            json_put_map(list, nullptr);
            json_put_str(list, "file", scenario->file);
            json_put_str(list, "title", known->at[i].text);
            json_put_u64(list, "count", known->at[i].worlds);
            json_put_u64(list, "seed", known->at[i].first_seed);
            json_put_bool(list, "known", true);
            json_map_end(list);
        }
    }
}

/* Without these options, the one seed that has failed is shown in full, and that says it all. */
static bool lists_groups(const struct search_limits *limits)
{
    return limits->save != nullptr || limits->findings > 1;
}

int seeds_findings_report(struct seeds_findings *findings, const struct scenario *scenario,
                          const struct search_limits *limits, struct json *list)
{
    int code = CLI_OK;

    if (limits->json) {
        json_known(list, scenario, &findings->known);
    } else if (known_worlds(&findings->known) > 0) {
        findings_print_known(stdout, &findings->known);
    }
    for (uint32_t i = 0; lists_groups(limits) && i < findings->groups.count; i++) {
        struct finding_group *group = &findings->groups.at[i];

        ENSURE(group->result != RUN_GOOD);
        if (!limits->json) {
            findings_print_count(stdout, group);
            fflush(stdout); /* shrinking may take minutes */
        }
        if (limits->save != nullptr && group->result != RUN_UNDECIDED &&
            save_group(findings, scenario, limits, group) == FINDING_CANNOT_BE_WRITTEN) {
            code = CLI_USAGE;
        }
        if (limits->json) {
            json_group(list, scenario, group);
        } else {
            print_saved(stdout, group);
        }
        print_saved(junit_details(), group);
    }
    return code;
}
