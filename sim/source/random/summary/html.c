/* html.c - `sim fuzz --report`: writes the verdict and the table as a web page.
 *
 * Each finding and each measured cell has an example: a scenario file and the page of its run, in
 * a folder next to the report. The report has no scripts, and loads nothing. */

#include "sim/source/random/summary/html.h"
#include "command/files.h"
#include "sim/byzantine.h"
#include "sim/load/options.h"
#include "sim/search/stop.h"
#include "sim/search/workers.h"
#include "sim/source/random/text.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EXAMPLES_MAX (FINDING_GROUPS_MAX + CAMPAIGN_ROWS * CAMPAIGN_EFFECTS)
#define SHRINK_US    20000000ull /* for each example */
#define SUFFIX       ".html"

typedef unsigned long long llu;

struct example {
    char name[80]; /* of its files; only letters, digits, - and _ */
    uint64_t seed;
    uint32_t only;
    bool fails;
    enum finding_written written;
};

struct page {
    const struct campaign_settings *settings;
    const struct campaign_report *report;
    char folder[PATH_MAX];
    struct example *examples;
    uint32_t count;
    const struct example *of_kind[FINDING_GROUPS_MAX], *of_cell[CAMPAIGN_ROWS][CAMPAIGN_EFFECTS];
    FILE *out;
};

static const char style[] =
    ":root{color-scheme:light dark;--paper:#fffefb;--ink:#1b1b1b;--quiet:#616161;--line:#dedbd3;"
    "--shade:#f3f1ea;--link:#1558a6;--good:#e3f2e7;--risk:#fdf3cf;--slow:#fde3c8;--bad:#fbd9d6}\n"
    "@media(prefers-color-scheme:dark){:root{--paper:#16181b;--ink:#e9e7e2;--quiet:#b0aea8;"
    "--line:#363a40;--shade:#1f2226;--link:#9cc7f7;--good:#1a3324;--risk:#3b3413;--slow:#472d12;"
    "--bad:#4d2020}}\n"
    "body{font:15px/1.5 system-ui,sans-serif;color:var(--ink);background:var(--paper);"
    "max-width:68rem;margin:0 auto;padding:1rem 1.25rem 4rem}\n"
    "h1{font-size:1.5rem;margin:.5rem 0}h2{font-size:1.15rem;margin:2rem 0 .5rem}"
    "h3{font-size:1rem;margin:1.5rem 0 .25rem}p{max-width:50rem}h1,h3,p,li{overflow-wrap:anywhere}"
    "a{color:var(--link)}small,dd,.quiet{color:var(--quiet)}\n"
    "pre{background:var(--shade);padding:.6rem .8rem;overflow-x:auto;font-size:.85rem}\n"
    ".verdict{padding:.7rem 1rem;font-size:1.1rem;background:var(--shade)}.wide{overflow-x:auto}\n"
    "table{border-collapse:collapse;font-variant-numeric:tabular-nums}"
    "th,td{padding:.35rem .8rem;border-bottom:1px solid var(--line);text-align:right;"
    "white-space:nowrap}th[scope=row],.left{text-align:left}td small{display:block}\n"
    ".no_effect,.recovered{background:var(--good)}.at_risk{background:var(--risk)}"
    ".unavailable{background:var(--slow)}.safety_lost,.defect,.failed{background:var(--bad)}\n"
    "dl{display:grid;grid-template-columns:max-content 1fr;gap:.2rem .8rem}"
    "dt{padding:0 .5rem;font-weight:600}dd{margin:0}\n";

/* ---- the examples ---- */

static void folder_of(const char *path, char folder[PATH_MAX])
{
    snprintf(folder, PATH_MAX, "%.*s-files", (int)(strlen(path) - strlen(SUFFIX)), path);
}

bool campaign_html_ready(const char *path)
{
    size_t len = strlen(path);
    char folder[PATH_MAX];

    if (len < strlen(SUFFIX) || strcmp(path + len - strlen(SUFFIX), SUFFIX) != 0) {
        cli_error("--report", "expected a file name that ends in .html");
        return false;
    }
    folder_of(path, folder);
    return cli_can_write(path) && cli_can_fill(folder);
}

static void path_of(const struct page *page, const struct example *example, char *buffer,
                    size_t size)
{
    snprintf(buffer, size, "%s/%s.scn", page->folder, example->name);
}

static void list_examples(struct page *page)
{
    const struct campaign_report *report = page->report;

    for (uint32_t i = 0; i < report->groups.count; i++) {
        const struct finding_group *kind = &report->groups.at[i];
        struct example *example = &page->examples[page->count];

        if (run_is_failure(kind->result)) {
            *example =
                (struct example){.seed = kind->first_seed, .only = kind->only, .fails = true};
            snprintf(example->name, sizeof(example->name), "finding-%llu", (llu)example->seed);
            page->of_kind[i] = example;
            page->count++;
        }
    }
    for (uint32_t i = 0; i < CAMPAIGN_ROWS * CAMPAIGN_EFFECTS; i++) {
        uint32_t row = i / CAMPAIGN_EFFECTS;
        uint32_t effect = i % CAMPAIGN_EFFECTS;
        const struct campaign_cell *cell = &report->byzantine.cells[row][effect];
        struct example *example = &page->examples[page->count];

        if (cell->count > 0 && effect != CAMPAIGN_NEVER_FIRED && effect != CAMPAIGN_UNCLEAR) {
            *example = (struct example){
                .seed = cell->seed, .only = row, .fails = effect >= CAMPAIGN_AT_RISK};
            snprintf(example->name, sizeof(example->name), "%s-%s",
                     row == CAMPAIGN_ROW_SEVERAL ? "several" : campaign_row_name(row),
                     campaign_columns[effect].key);
            page->of_cell[row][effect] = example;
            page->count++;
        }
    }
}

static bool write_example(void *context, uint64_t task, void *slot)
{
    const struct page *page = context;
    const struct example *example = &page->examples[task];
    struct world_options ask = campaign_only(&page->settings->ask, example->only);
    char world[CAMPAIGN_AGAIN_BYTES];
    char path[PATH_MAX + sizeof(example->name) + 8];
    const struct finding_file file = {
        .path = path, .view = true, .alone = true, .shrink_us = SHRINK_US};

    ask.seed = example->seed;
    campaign_options_again(page->report->world, example->only, world);
    path_of(page, example, path, sizeof(path));
    *(enum finding_written *)slot = example->fails ? campaign_write_shrunk(&ask, world, &file)
                                                   : campaign_write_whole(&ask, &file);
    return true;
}

static bool take_example(void *context, uint64_t task, void *slot, const char *death)
{
    ((struct page *)context)->examples[task].written =
        death == NULL ? *(enum finding_written *)slot : FINDING_NOT_WRITTEN;
    return true;
}

/* Returns false if an example is missing. */
static bool write_examples(struct page *page)
{
    const struct workers_plan plan = {.count = page->count,
                                      .jobs = workers_count(page->settings->limits.jobs),
                                      .slot_bytes = sizeof(enum finding_written),
                                      .grace_ms = SHRINK_US / 1000,
                                      .context = page,
                                      .work = write_example,
                                      .take = take_example};
    const char *why;
    bool good = workers_run(&plan, &why) == WORKERS_COMPLETE;

    for (uint32_t i = 0; i < page->count; i++) {
        good = good && page->examples[i].written != FINDING_NOT_WRITTEN;
    }
    return good;
}

/* ---- the page ---- */

static void put_span(FILE *out, struct span text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.at[i] == '<' || text.at[i] == '>' || text.at[i] == '&' || text.at[i] == '"') {
            fprintf(out, "&#%u;", text.at[i]);
        } else {
            fputc(text.at[i], out);
        }
    }
}

static void put_text(FILE *out, const char *text)
{
    put_span(out, span_text(text));
}

static void put_link(const struct page *page, const struct example *example, const char *ending,
                     const char *words)
{
    const char *slash = strrchr(page->folder, '/');

    fputs("<a href=\"", page->out);
    for (const char *at = slash == NULL ? page->folder : slash + 1; *at != 0; at++) {
        bool plain = (*at >= 'a' && *at <= 'z') || (*at >= '0' && *at <= '9') || *at == '-';

        fprintf(page->out, plain ? "%c" : "%%%02X", (unsigned char)*at);
    }
    fprintf(page->out, "/%s%s\">%s</a>", example->name, ending, words);
}

static void put_links(const struct page *page, const struct example *example)
{
    fprintf(page->out, "seed %llu: ", (llu)example->seed);
    if (example->written == FINDING_NOT_WRITTEN) {
        fputs("not saved", page->out);
        return;
    }
    put_link(page, example, ".scn", example->fails ? "scenario" : "world");
    fputs(", ", page->out);
    put_link(page, example, ".html", "page");
}

/* The text of a shrunk scenario, so that the report can be read without its folder. */
static void put_scenario(const struct page *page, const struct example *example)
{
    char path[PATH_MAX + sizeof(example->name) + 8];
    struct cli_text text = {0};

    fputs("<p>", page->out);
    put_links(page, example);
    fputs(example->written == FINDING_WRITTEN_ROUGH
              ? ". Shrinking was stopped, so the scenario may not be minimal.</p>\n"
              : "</p>\n",
          page->out);
    path_of(page, example, path, sizeof(path));
    if (example->written != FINDING_NOT_WRITTEN && cli_read(path, &text)) {
        fputs("<pre>", page->out);
        put_span(page->out, span_make(text.at, text.len));
        fputs("</pre>\n", page->out);
    }
    free(text.at);
}

static void put_head(const struct page *page)
{
    const struct campaign_report *report = page->report;
    char buffer[CAMPAIGN_SENTENCE_BYTES];
    struct text verdict;
    FILE *out = page->out;

    fputs("<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\n"
          "<meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">\n"
          "<title>Byzantine fuzzing of ",
          out);
    put_text(out, campaign_guest()->name);
    fprintf(out, "</title>\n<style>\n%s</style></head><body>\n<h1>Byzantine fuzzing of ", style);
    put_text(out, campaign_guest()->name);
    text_init(&verdict, buffer, sizeof(buffer));
    campaign_put_verdict(report, &verdict);
    fprintf(out, "</h1>\n<p class=\"verdict%s\">%s%s</p>\n",
            report->found > 0 || report->broken ? " failed" : "", buffer,
            report->broken || report->interrupted || report->timed_out
                ? " The campaign is INCOMPLETE: some of its seeds were not run."
                : "");
    fprintf(out,
            "<p class=\"quiet\">A <em>world</em> is one simulated run, generated from a seed. "
            "This command ran %llu of them, from seed %llu on: <code>",
            (llu)report->worlds, (llu)page->settings->first);
    put_text(out, cli_again("fuzz"));
    fputc(' ', out);
    put_text(out, report->world);
    fputs("</code></p>\n", out);
}

static void put_findings(const struct page *page)
{
    const char *head = "<h2>Findings</h2>\n";

    for (uint32_t i = 0; i < page->report->groups.count; i++) {
        const struct finding_group *kind = &page->report->groups.at[i];

        if (page->of_kind[i] != NULL) {
            fprintf(page->out, "%s<h3>", head);
            put_text(page->out, kind->name);
            fprintf(page->out, " (%llu %s)</h3>\n", (llu)kind->count,
                    kind->count == 1 ? "world" : "worlds");
            put_scenario(page, page->of_kind[i]);
            head = "";
        }
    }
}

static void put_row(const struct page *page, uint32_t row)
{
    const struct campaign_byzantine *sum = &page->report->byzantine;

    fprintf(page->out, "<tr><th scope=\"row\">%s</th>", campaign_row_name(row));
    for (uint32_t effect = CAMPAIGN_NEVER_FIRED; effect < CAMPAIGN_EFFECTS; effect++) {
        if (page->of_cell[row][effect] != NULL) {
            fprintf(page->out, "<td class=\"%s\"><b>%llu</b><small>", campaign_columns[effect].key,
                    (llu)sum->cells[row][effect].count);
            put_links(page, page->of_cell[row][effect]);
            fputs("</small></td>", page->out);
        } else if (sum->cells[row][effect].count > 0) {
            fprintf(page->out, "<td>%llu<small>seed %llu</small></td>",
                    (llu)sum->cells[row][effect].count, (llu)sum->cells[row][effect].seed);
        } else if (campaign_shows_column(sum, effect)) {
            fputs("<td class=\"quiet\">0</td>", page->out);
        }
    }
    fputs("</tr>\n", page->out);
}

static void put_table(const struct page *page)
{
    const struct campaign_byzantine *sum = &page->report->byzantine;
    char buffer[CAMPAIGN_SENTENCE_BYTES];
    struct text method;

    text_init(&method, buffer, sizeof(buffer));
    campaign_put_method(sum, &method);
    fprintf(page->out,
            "<h2>Behaviour and outcome</h2>\n<p>%s Each cell has the number of runs and an "
            "example: a shrunk <em>scenario</em> if the run failed, or else the whole "
            "<em>world</em>. Its <em>page</em> steps through the run.</p>\n"
            "<div class=\"wide\"><table><tr><th class=\"left\">behaviour</th>",
            buffer);
    for (uint32_t effect = CAMPAIGN_NEVER_FIRED; effect < CAMPAIGN_EFFECTS; effect++) {
        if (campaign_shows_column(sum, effect)) {
            fprintf(page->out, "<th>%s</th>", campaign_columns[effect].name);
        }
    }
    fputs("</tr>\n", page->out);
    for (uint32_t row = 0; row < CAMPAIGN_ROWS; row++) {
        if (campaign_shows_row(sum, row)) {
            put_row(page, row);
        }
    }
    fputs("</table></div>\n<dl>\n", page->out);
    for (uint32_t effect = CAMPAIGN_NEVER_FIRED; effect < CAMPAIGN_EFFECTS; effect++) {
        if (campaign_shows_column(sum, effect)) {
            fprintf(page->out, "<dt class=\"%s\">%s</dt><dd>%s</dd>\n",
                    campaign_columns[effect].key, campaign_columns[effect].name,
                    campaign_columns[effect].meaning);
        }
    }
    fputs("</dl>\n", page->out);
}

static void put_groups(const struct page *page)
{
    const struct campaign_byzantine *sum = &page->report->byzantine;

    fputs("<h2>Faulty servers</h2>\n<p>A world is <em>tested</em> if a Byzantine node misbehaved "
          "in it, and something was checked.</p>\n<div class=\"wide\"><table><tr><th>servers</th>"
          "<th>faulty</th><th>tolerated</th><th>worlds</th><th>tested</th><th>findings</th>"
          "<th>expected losses</th></tr>\n",
          page->out);
    for (uint32_t i = 0; i < sum->group_count; i++) {
        const struct campaign_group *group = &sum->groups[i];

        fprintf(page->out, "<tr><td>%llu</td><td>%llu", (llu)group->servers, (llu)group->faulty);
        if (group->power > 0) {
            fprintf(page->out, " (voting power %llu of %llu)", (llu)group->faulty_power,
                    (llu)group->power);
        }
        fputs("</td><td>", page->out);
        if (campaign_has_claim(sum)) {
            fprintf(page->out, "%llu", (llu)group->tolerated);
        } else {
            fputs("no claim", page->out);
        }
        fprintf(page->out, "</td><td>%llu</td><td>%llu</td><td%s>%llu</td><td>%llu</td></tr>\n",
                (llu)group->worlds, (llu)group->tested,
                group->findings > 0 ? " class=\"failed\"" : "", (llu)group->findings,
                (llu)group->losses);
    }
    fputs("</table></div>\n", page->out);
}

static void put_violations(const struct page *page)
{
    const struct campaign_cell *violations = page->report->byzantine.violations;
    const char *head =
        "<h2>Checks that faulty servers broke</h2>\n"
        "<p>These are expected losses. A world can count for several checks.</p>\n<ul>";

    for (uint32_t i = 0; i < CAMPAIGN_CHECKS_MAX && i < campaign_guest()->check_count; i++) {
        const struct guest_check *check = &campaign_guest()->checks[i];

        if (violations[i].count > 0) {
            fprintf(page->out, "%s<li><b>", head);
            put_text(page->out, check->name);
            fprintf(page->out, "</b>: %llu (first: seed %llu). <span class=\"quiet\">Guarantee: ",
                    (llu)violations[i].count, (llu)violations[i].seed);
            put_text(page->out, check->help == NULL ? "not described" : check->help);
            fputs("</span></li>\n", page->out);
            head = "";
        }
    }
    fputs(head[0] == 0 ? "</ul>\n" : "", page->out);
}

static void put_cell_scenarios(const struct page *page)
{
    const char *head = "<h2>Shrunk scenarios</h2>\n";

    for (uint32_t i = 0; i < CAMPAIGN_ROWS * CAMPAIGN_EFFECTS; i++) {
        const struct example *example = page->of_cell[i / CAMPAIGN_EFFECTS][i % CAMPAIGN_EFFECTS];

        if (example != NULL && example->fails) {
            fprintf(page->out, "%s<details><summary>%s: %s</summary>\n", head,
                    campaign_row_name(i / CAMPAIGN_EFFECTS),
                    campaign_columns[i % CAMPAIGN_EFFECTS].name);
            put_scenario(page, example);
            fputs("</details>\n", page->out);
            head = "";
        }
    }
}

static bool write_page(struct page *page)
{
    char *all = NULL;
    size_t len = 0;
    bool good;

    page->out = open_memstream(&all, &len);
    if (page->out == NULL) {
        cli_error("--report", "out of memory");
        return false;
    }
    put_head(page);
    put_findings(page);
    if (page->report->byzantine.tried > 0) {
        put_table(page);
    }
    put_groups(page);
    put_violations(page);
    put_cell_scenarios(page);
    fputs("</body></html>\n", page->out);
    good = fclose(page->out) == 0 && cli_write(page->settings->report, span_make(all, len));
    free(all);
    return good;
}

bool campaign_html_write(const struct campaign_settings *settings,
                         const struct campaign_report *report)
{
    struct page page = {.settings = settings, .report = report};
    bool complete;
    bool good;

    page.examples = calloc(EXAMPLES_MAX, sizeof(*page.examples));
    if (page.examples == NULL) {
        cli_error("--report", strerror(errno));
        return false;
    }
    folder_of(settings->report, page.folder);
    list_examples(&page);
    fflush(stdout);
    fprintf(stderr, "writing %s, with %u example%s in %s/\n", settings->report, page.count,
            cli_plural(page.count), page.folder);
    complete = write_examples(&page);
    good = write_page(&page);
    if (!complete && !stop_asked()) {
        cli_error("--report", "some examples could not be written, and are marked \"not saved\"");
    }
    free(page.examples);
    return good && (complete || stop_asked());
}
