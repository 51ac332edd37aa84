#include "sim/finding/file/shrunk.h"

#include "command/command.h"
#include "command/files.h"
#include "sim/finding/shrink/shrink.h"
#include "sim/load/guests.h"
#include "sim/load/host.h"
#include "sim/load/options.h"
#include "sim/load/saved.h"
#include "sim/load/scenarios.h"
#include "sim/report/page.h"
#include "sim/support/masks.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>

#define SHOWN_LINES_MAX 16u
#define VALUE_BYTES     (CLI_TESTED_BYTES + 2 * PATH_MAX)

/* NULL if it has errors. */
static struct scenario *parse(const char *path, struct span text)
{
    struct scenario *scenario = NULL;

    if (cli_parse_scenario(path, text, &scenario) != ERR_OK) {
        scenario_drop(scenario);
        return NULL;
    }
    return scenario;
}

static void put_needs(struct bytes *out, struct span text)
{
    struct scenario *scenario = parse("finding", text);

    if (scenario != NULL) {
        saved_put_needs(out, scenario);
    }
    scenario_drop(scenario);
}

static void put_origin(struct bytes *out, const struct cli_shrunk *shrunk, const char *violated,
                       const char *title)
{
    char buffer[VALUE_BYTES];
    struct text origin;

    text_init(&origin, buffer, sizeof(buffer));
    if (shrunk->command != NULL) {
        masks_put_text(&origin, span_text(shrunk->command), text_span);
        text_char(&origin, ' ');
    }
    masks_put_text(&origin, span_text(shrunk->from), text_span);
    if (shrunk->seed != 0) {
        text_format(&origin, ", seed %llu", (unsigned long long)shrunk->seed);
    }
    text_char(&origin, '.');
    field_put(out, shrunk->command != NULL ? FIELD_FOUND_BY : FIELD_SHRUNK_FROM, buffer);
    field_put(out, FIELD_VIOLATES, violated);
    field_put(out, FIELD_TITLE, title);
}

static void put_replay(struct bytes *out, const struct cli_shrunk *shrunk, struct span text)
{
    if (shrunk->own_workload && cli_traits().has_programs && span_contains(text, "\nworkload ")) {
        field_put(out, FIELD_OWN_WORKLOAD, "because you have chosen them.");
    }
    if (shrunk->has_reported) {
        field_put(out, FIELD_REPORTED, SAVED_REPORTED_ENDING);
    }
    put_needs(out, text);
}

void cli_whole_put_comments(const struct cli_shrunk *origin, const struct cli_whole *whole,
                            struct span text, struct bytes *out)
{
    char value[VALUE_BYTES];

    if (whole->violated != NULL) {
        put_origin(out, origin, whole->violated, whole->title);
        snprintf(value, sizeof(value), "%" PRIu64 "ms. %s", whole->failed_us / 1000,
                 whole->message);
        field_put(out, FIELD_FAILED_AT, value);
    }
    put_replay(out, origin, text);
}

static void save_depends(const char *path, struct span text, uint64_t seed, bool runs)
{
    struct scenario *scenario = cli_traits().has_commands ? parse(path, text) : NULL;

    if (scenario != NULL) {
        cli_host.programs->save_depends(scenario, seed, runs);
    }
    scenario_drop(scenario);
}

void cli_shrunk_save_programs(const char *path, struct span text)
{
    save_depends(path, text, 0, false);
}

static void put_premises(struct bytes *out, const struct run_premises *premises)
{
    char buffer[160];
    struct text list;

    text_init(&list, buffer, sizeof(buffer));
    run_put_premises(premises, &list);
    if (list.len > 0) {
        field_put(out, FIELD_PREMISES, buffer);
    }
}

static void put_remarks(struct bytes *out, const struct shrink_report *report)
{
    char buffer[200];
    struct text remark;

    if (report->claim.made && report->claim.faulty > 0) {
        text_init(&remark, buffer, sizeof(buffer));
        text_format(&remark, "This is %s: ", report->lost ? "an expected loss" : "a finding");
        run_put_claim(&report->claim, &remark);
        text_char(&remark, '.');
        field_put_remark(out, buffer);
    }
    if (report->frozen) {
        field_put_remark(out, "No fault is needed, so the workload was kept: without it, any "
                              "protocol would fail.");
    }
    if (report->needs_seed) {
        snprintf(buffer, sizeof(buffer),
                 "The violation depends on random choices of seed %llu, such as message delays "
                 "and losses.",
                 (unsigned long long)report->seed);
        field_put_remark(out, buffer);
    }
}

/* A trial ends at its failure, so a draft has no fingerprint of the whole run. */
static void put_file(struct bytes *out, const struct cli_shrunk *shrunk,
                     const struct shrink_report *report, struct span text, bool draft)
{
    char fingerprint[32];

    put_origin(out, shrunk, report->what, report->title);
    put_premises(out, &report->premises);
    if (draft) {
        field_put(out, FIELD_DRAFT, "`sim shrink` can continue with this file.");
    } else {
        snprintf(fingerprint, sizeof(fingerprint), "%016" PRIx64 ".", report->fingerprint);
        field_put(out, FIELD_FINGERPRINT, fingerprint);
    }
    put_remarks(out, report);
    if (report->places[0] != 0) {
        field_put(out, FIELD_PLACES, report->places);
    }
    if (!draft) {
        saved_put_plan(out, (struct saved_plan){report->rate, report->nearby_count});
        saved_put_unusual(out, report->unusual);
    }
    put_replay(out, shrunk, text);
    bytes_raw(out, text.at, text.len);
}

void cli_shrunk_write_draft(const struct cli_shrunk *shrunk, const struct shrink_report *report,
                            struct span text)
{
    struct mem_heap heap;
    struct bytes file;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&file, &heap.mem);
    put_file(&file, shrunk, report, text, true);
    if (!file.failed && shrunk->path != NULL) {
        cli_shrunk_save_programs(shrunk->path, text);
        (void)cli_replace(shrunk->path, bytes_span(&file));
    }
    bytes_drop(&file);
}

/* The story lists neither delays nor random losses, and a shrunk guest has only those that it
 * needs. */
static bool is_shown(const struct scenario *scenario, const struct scn_line *line)
{
    return scn_is_timed(line) || line->kind == SCN_ACTION || line->kind == SCN_TWIN ||
           line->kind == SCN_BYZ || line->kind == SCN_ROUND ||
           (!scenario->traits.runs_are_costly &&
            (line->kind == SCN_CLUSTER || line->kind == SCN_LINK || line->kind == SCN_FUZZ));
}

static void print_lines(FILE *out, const struct scenario *scenario)
{
    const struct span places = field_get(scenario, FIELD_PLACES);
    const struct span file = scenario->text;
    uint32_t count = 0;

    for (uint32_t i = 0; i < scenario->line_count; i++) {
        count += is_shown(scenario, &scenario->lines[i]) ? 1 : 0;
    }
    if (count == 0 || count > SHOWN_LINES_MAX) {
        fprintf(out, "  shrunk to %u %slines%s%.*s\n", count,
                scenario->traits.runs_are_costly ? "timed " : "",
                places.len == 0 ? "" : ", in which ", (int)places.len, (const char *)places.at);
        return;
    }
    fprintf(out, "  shrunk to these lines%s%.*s:\n", places.len == 0 ? "" : ", in which ",
            (int)places.len, (const char *)places.at);
    for (size_t at = 0, from = 0, line = 0; at < file.len && line < scenario->line_count; at++) {
        if (file.at[at] == '\n' && is_shown(scenario, &scenario->lines[line++])) {
            fprintf(out, "     %.*s\n", (int)(at - from), (const char *)file.at + from);
        }
        from = file.at[at] == '\n' ? at + 1 : from;
    }
}

void cli_shrunk_print(FILE *out, const char *path)
{
    struct scenario *scenario = cli_scenario(path, false);

    if (scenario != nullptr) {
        print_lines(out, scenario);
    }
    scenario_drop(scenario);
}

bool cli_shrunk_write(const struct cli_shrunk *shrunk, const struct shrink_report *report,
                      struct span text)
{
    struct mem_heap heap;
    struct bytes file;
    bool good;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&file, &heap.mem);
    put_file(&file, shrunk, report, text, false);
    good = !file.failed;
    if (!good) {
        cli_error(shrunk->from, "out of memory");
    } else if (shrunk->path == NULL) {
        good = fwrite(file.at, 1, file.len, stdout) == file.len;
    } else {
        good = cli_write_whole(shrunk->path, bytes_span(&file));
        if (good) {
            save_depends(shrunk->path, text, report->seed, true);
        } else { /* print the result so that the work is not lost */
            fwrite(file.at, 1, file.len, stdout);
        }
    }
    if (shrunk->view != NULL && !file.failed) {
        good = cli_view_text(&(struct cli_page){.path = shrunk->view, .alone = shrunk->alone},
                             shrunk->path == NULL ? shrunk->from : shrunk->path, bytes_span(&file),
                             report->seed) &&
               good;
    }
    bytes_drop(&file);
    return good;
}
