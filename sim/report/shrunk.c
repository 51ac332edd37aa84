#include "sim/report/shrunk.h"

#include "command/command.h"
#include "command/files.h"
#include "sim/load/guests.h"
#include "sim/load/host.h"
#include "sim/load/saved.h"
#include "sim/report/page.h"
#include "sim/report/story.h"
#include "sim/search/shrink/shrink.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SHOWN_LINES_MAX 16u

/* A line break in a file name would end the comment, and the rest would become a scenario line. */
static void put_comment_words(FILE *out, const char *words)
{
    for (const char *at = words; *at != 0; at++) {
        fputc((unsigned char)*at < ' ' ? '?' : *at, out);
    }
}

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

static void put_needs(FILE *out, struct span text)
{
    struct scenario *scenario = parse("finding", text);

    if (scenario != NULL) {
        saved_put_needs(out, scenario);
    }
    scenario_drop(scenario);
}

void cli_shrunk_put_needs(struct span text, struct bytes *out)
{
    char *comment = NULL;
    size_t len = 0;
    FILE *memory = open_memstream(&comment, &len);

    if (memory != NULL) {
        put_needs(memory, text);
    }
    if (memory != NULL && fclose(memory) == 0) {
        bytes_raw(out, comment, len);
    }
    free(comment);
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

/* A trial ends at its failure, so a draft has no fingerprint of the whole run. */
static void put_comments(FILE *memory, const struct cli_shrunk *shrunk,
                         const struct shrink_report *report, bool draft)
{
    fputs("# ", memory);
    put_comment_words(memory, shrunk->how);
    fputc(' ', memory);
    put_comment_words(memory, shrunk->from);
    if (shrunk->seed != 0) {
        fprintf(memory, ", seed %llu", (unsigned long long)shrunk->seed);
    }
    fputs(".\n# Violates ", memory);
    put_comment_words(memory, report->what);
    if (draft) {
        fputs("\n# Shrinking has not finished; `sim shrink` can continue with this file.\n",
              memory);
    } else {
        fprintf(memory, "\n" SAVED_FINGERPRINT "%016llx.\n",
                (unsigned long long)report->fingerprint);
    }
    if (report->claim.made && report->claim.faulty > 0) {
        char room[120];
        struct text claim;

        text_init(&claim, room, sizeof(room));
        run_put_claim(&report->claim, &claim);
        fprintf(memory, "# This is %s: %s.\n", report->lost ? "an expected loss" : "a finding",
                room);
    }
    if (report->places[0] != 0) {
        fprintf(memory, SAVED_PLACES "%s\n", report->places);
    }
    if (report->frozen) {
        fputs("# No fault is needed, so the workload was kept: without it, any protocol would "
              "fail.\n",
              memory);
    }
    if (report->needs_seed) {
        fprintf(memory,
                "# The violation depends on random choices of seed %llu, such as message delays "
                "and losses.\n",
                (unsigned long long)report->seed);
    }
    saved_put_rate(memory, report->other_failures, report->other_seeds);
}

/* The caller must free the result, whose `at` is NULL when out of memory. */
static struct cli_text make_file(const struct cli_shrunk *shrunk,
                                 const struct shrink_report *report, struct span text, bool draft)
{
    struct cli_text file = {0};
    FILE *memory = open_memstream(&file.at, &file.len);

    if (memory == NULL) {
        return file;
    }
    put_comments(memory, shrunk, report, draft);
    put_needs(memory, text);
    fwrite(text.at, 1, text.len, memory);
    if (fclose(memory) != 0) {
        free(file.at);
        file.at = NULL;
    }
    return file;
}

void cli_shrunk_write_draft(const struct cli_shrunk *shrunk, const struct shrink_report *report,
                            struct span text)
{
    const struct cli_text file = make_file(shrunk, report, text, true);

    if (file.at != NULL && shrunk->path != NULL) {
        cli_shrunk_save_programs(shrunk->path, text);
        (void)cli_replace(shrunk->path, span_make(file.at, file.len));
    }
    free(file.at);
}

static bool is_shown(const struct scn_line *line)
{
    return scn_is_timed(line) || line->kind == SCN_ACTION || line->kind == SCN_TWIN ||
           line->kind == SCN_BYZ;
}

static bool has_kind(const struct scenario *scenario, const char *kind)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_action *action = scenario->lines[i].action;
        const struct scn_verb *verb = action == NULL ? NULL : action->fault;
        const char *own = verb == NULL         ? NULL
                          : verb->kind != NULL ? verb->kind
                                               : verb->wider_kinds[0];

        if (own != NULL && strcmp(own, kind) == 0) {
            return true;
        }
    }
    return false;
}

void cli_shrunk_print(FILE *out, const char *path, bool as_needs)
{
    struct cli_text file;
    struct scenario *scenario =
        cli_read(path, &file) ? parse(path, span_make(file.at, file.len)) : NULL;
    uint32_t count = 0;

    for (uint32_t i = 0; scenario != NULL && i < scenario->line_count; i++) {
        count += is_shown(&scenario->lines[i]) ? 1 : 0;
    }
    if (count > 0 && count <= SHOWN_LINES_MAX) {
        const struct span places = saved_comment(scenario, SAVED_PLACES);

        fprintf(out, "  shrunk to these lines%s%.*s:\n", places.len == 0 ? "" : ", in which ",
                (int)places.len, (const char *)places.at);
        for (size_t at = 0, from = 0, line = 0; at < file.len && line < scenario->line_count;
             at++) {
            if (file.at[at] == '\n' && is_shown(&scenario->lines[line++])) {
                fprintf(out, "     %.*s\n", (int)(at - from), file.at + from);
            }
            from = file.at[at] == '\n' ? at + 1 : from;
        }
    }
    for (const struct run_unusual *it = run_unusual_faults; it->kind != NULL; it++) {
        if (as_needs && count > 0 && count <= SHOWN_LINES_MAX && has_kind(scenario, it->kind)) {
            cli_story_print_need(out, it->kind);
        }
    }
    scenario_drop(scenario);
    free(file.at);
}

bool cli_shrunk_write(const struct cli_shrunk *shrunk, const struct shrink_report *report,
                      struct span text)
{
    const struct cli_text file = make_file(shrunk, report, text, false);
    char *all = file.at;
    const size_t len = file.len;
    bool good = all != NULL;

    if (!good) {
        cli_error(shrunk->from, "out of memory");
    } else if (shrunk->path == NULL) {
        good = fwrite(all, 1, len, stdout) == len;
    } else {
        good = cli_replace(shrunk->path, span_make(all, len)) ||
               cli_write(shrunk->path, span_make(all, len));
        if (good) {
            save_depends(shrunk->path, text, report->seed, true);
        } else { /* print the result so that the work is not lost */
            fwrite(all, 1, len, stdout);
        }
    }
    if (shrunk->view != NULL && all != NULL) {
        good = cli_view_text(&(struct cli_page){.path = shrunk->view, .alone = shrunk->alone},
                             shrunk->path == NULL ? shrunk->from : shrunk->path,
                             span_make(all, len), report->seed) &&
               good;
    }
    free(all);
    return good;
}
