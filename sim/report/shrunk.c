#include "sim/report/shrunk.h"

#include "command/command.h"
#include "command/files.h"
#include "sim/load/guests.h"
#include "sim/load/host.h"
#include "sim/load/saved.h"
#include "sim/report/page.h"
#include "sim/search/shrink/shrink.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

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

static void save_depends(const char *path, struct span text, uint64_t seed)
{
    struct scenario *scenario = cli_traits().has_commands ? parse(path, text) : NULL;

    if (scenario != NULL) {
        cli_host.programs->save_depends(scenario, seed);
    }
    scenario_drop(scenario);
}

bool cli_shrunk_write(const struct cli_shrunk *shrunk, const struct shrink_report *report,
                      struct span text)
{
    char *all = NULL;
    size_t len = 0;
    FILE *memory = open_memstream(&all, &len);
    bool good;

    if (memory == NULL) {
        cli_error(shrunk->from, "out of memory");
        return false;
    }
    fputs("# ", memory);
    put_comment_words(memory, shrunk->how);
    fputc(' ', memory);
    put_comment_words(memory, shrunk->from);
    if (shrunk->seed != 0) {
        fprintf(memory, ", seed %llu", (unsigned long long)shrunk->seed);
    }
    fprintf(memory, ".\n# Violates %s\n" SAVED_FINGERPRINT "%016llx.\n", report->what,
            (unsigned long long)report->fingerprint);
    if (report->claim.made && report->claim.faulty > 0) {
        char room[120];
        struct text claim;

        text_init(&claim, room, sizeof(room));
        run_put_claim(&report->claim, &claim);
        fprintf(memory, "# This is %s: %s.\n", report->lost ? "an expected loss" : "a finding",
                room);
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
    put_needs(memory, text);
    fwrite(text.at, 1, text.len, memory);
    good = fclose(memory) == 0;
    if (!good) {
        cli_error(shrunk->from, "out of memory");
    } else if (shrunk->path == NULL) {
        good = fwrite(all, 1, len, stdout) == len;
    } else {
        good = cli_write(shrunk->path, span_make(all, len));
        if (good) {
            save_depends(shrunk->path, text, report->seed);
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
