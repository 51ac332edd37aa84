/* guided_report.c - the progress, the findings and the summary of a guided search. */
#include "sim/source/fuzz/guided.h"

#include "command/files.h"
#include "command/json.h"
#include "sim/finding/file/names.h"
#include "sim/load/options.h"
#include "sim/report/evidence.h"
#include "sim/search/stop.h"
#include "sim/source/fuzz/guided_report.h"
#include "sim/source/random/text.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#define WHOLE     "-world.scn" /* the ending of a finding's file before shrinking */
#define SAVED_MAX 20u          /* worlds of one kind */
#define SHRINK_US 60000000u    /* of CPU time */

void guided_report_begin(struct guided_report *report, const struct campaign_settings *settings)
{
    report->settings = settings;
    report->sum.guided = true;
    report->sum.byzantine.wanted = settings->byzantine;
    report->search = search_begin("sim fuzz", &settings->limits, PROGRESS_ON_TERMINAL);
    campaign_options_print(settings, report->sum.world, sizeof(report->sum.world));
}

static void put_reached(const struct guided_report *report, struct text *text)
{
    if (report->places.edges > 0) {
        text_format(text, "%u edges, ", report->reached.edges);
    }
    text_format(text, "%u states", report->reached.states);
    if (report->places.probes > 0) {
        text_format(text, ", %u probes", report->reached.probes);
    }
}

void guided_report_put_progress(const struct guided_report *report, struct text *line)
{
    const struct campaign_settings *settings = report->settings;
    const bool in_corpus = report->replayed == report->sum.worlds;

    text_format(line, "%s: %" PRIu64, in_corpus ? "corpus" : "guided", report->sum.worlds);
    if (in_corpus || settings->seeds_given) {
        const uint64_t more = in_corpus ? 0 : settings->last - settings->first + 1;

        text_format(line, " of %" PRIu64, more + report->corpus_count);
    }
    text_format(line, " worlds, %" PRIu64, (cli_wall_us() - report->search.start_us) / 1000000);
    if (settings->limits.budget_us > 0) {
        text_format(line, " of %" PRIu64, settings->limits.budget_us / 1000000);
    }
    text_str(line, " s, ");
    put_reached(report, line);
    text_format(line, ", %u kinds of findings", report->sum.groups.count);
}

/* ---- findings ---- */

/* The whole world is written at once, so that nothing is lost if the search is killed. */
static bool write_finding(const struct campaign_settings *settings, const struct genome *genome,
                          uint64_t hash, struct finding_group *kind)
{
    struct draws_script script;
    struct world_options ask = genome_ask(genome, &settings->ask, &script, NULL);
    char directory[PATH_MAX + 16];
    char stem[FILE_STEM_BYTES] = "";
    char id[17];
    struct file_claim claim = {.directory = directory, .ending = WHOLE};
    struct mem_heap heap;
    struct bytes text;
    bool good;

    if (settings->limits.save != NULL || settings->corpus == NULL) {
        snprintf(directory, sizeof(directory), "%s",
                 settings->limits.save != NULL ? settings->limits.save : "findings");
    } else {
        snprintf(directory, sizeof(directory), "%s/findings", settings->corpus);
    }
    snprintf(id, sizeof(id), "%016llx", (unsigned long long)hash);
    claim.name = file_name_of(kind->name, id);
    ask.seeded = true;
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    good = cli_can_fill(directory) && campaign_put_whole(&ask, &text);
    claim.world = bytes_span(&text);
    good = good && file_claim(&claim, stem) != FILE_UNCLAIMED;
    snprintf(kind->file, sizeof(kind->file), "%s" WHOLE, stem);
    bytes_drop(&text);
    return good;
}

/* No seed reproduces a mutated world, so a finding without a file would be lost. */
static void print_unsaved(const struct guided_slot *slot, uint64_t hash)
{
    struct genome_file file = {.hash = hash, .cost = slot->outcome.cost, .genome = slot->genome};
    struct mem_heap heap;
    struct bytes text;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    genome_guest_name(campaign_guest()->name, file.guest);
    genome_print(&file, &text);
    if (!text.failed) {
        fprintf(
            cli_message(),
            "a finding was not saved. To reproduce it, copy the following lines to "
            "DIR/finding.world in a new directory, and repeat this command with --corpus DIR\n%.*s",
            (int)text.len, (const char *)text.at);
    }
    bytes_drop(&text);
}

static void print_kind(const struct finding_group *kind)
{
    printf("world %llu%s %s\n", (unsigned long long)kind->first_seed,
           kind->result == RUN_UNDECIDED ? ":"
           : kind->result == RUN_INVALID ? " has no verdict:"
                                         : " violates",
           kind->name);
    if (kind->file[0] != 0) {
        printf("  saved: %s\n", kind->file);
    }
    fflush(stdout);
}

/* Different bugs can violate the same check. `kind` is a copy, so the summary keeps the first. */
static void save_another(const struct guided_report *report, const struct guided_slot *slot,
                         uint64_t hash, struct finding_group kind)
{
    const struct campaign_settings *settings = report->settings;

    kind.first_seed = report->sum.worlds;
    progress_clear(&report->search.progress);
    if (write_finding(settings, &slot->genome, hash, &kind) && !settings->limits.json &&
        !settings->quiet) {
        print_kind(&kind);
    }
}

static void finding(struct guided_report *report, const struct guided_slot *slot, uint64_t hash)
{
    const struct campaign_settings *settings = report->settings;
    struct finding_group *kind =
        finding_group_of(&report->sum.groups, slot->outcome.name, &slot->outcome.story);

    report->sum.found += slot->outcome.result == RUN_UNDECIDED ? 0 : 1;
    if (kind == NULL || ++kind->count > SAVED_MAX) {
        return;
    }
    if (kind->count > 1) {
        save_another(report, slot, hash, *kind);
        return;
    }
    kind->first_seed = report->sum.worlds;
    kind->result = slot->outcome.result;
    report->findings[kind - report->sum.groups.at] = (struct guided_finding){
        .genome = slot->genome, .shrinks = !slot->outcome.died && kind->result != RUN_UNDECIDED};
    progress_clear(&report->search.progress);
    if (!write_finding(settings, &slot->genome, hash, kind)) {
        kind->file[0] = 0;
        print_unsaved(slot, hash);
    }
    if (!settings->limits.json && !settings->quiet) {
        print_kind(kind);
    }
}

static void print_world(const struct guided_report *report, const struct guided_slot *slot,
                        uint64_t hash, uint32_t fresh)
{
    const struct campaign_outcome *outcome = &slot->outcome;
    struct json json = json_begin_file(stdout);

    json_put_u64(&json, "world", report->sum.worlds);
    json_put_hex(&json, "hash", hash, 16);
    json_put_str(&json, "origin", slot->origin == NULL ? "corpus" : slot->origin);
    json_put_str(&json, "verdict", campaign_verdict_word(outcome));
    json_put_u64(&json, "exit", outcome->result);
    json_put_u64(&json, "new_features", fresh);
    json_put_u64(&json, "events", outcome->events);
    json_put_u64(&json, "cost", outcome->cost);
    json_put_seconds(&json, "cpu_seconds", outcome->cpu_us);
    if (outcome->result != RUN_GOOD) {
        campaign_name_json(&json, outcome->name, outcome->lost);
    }
    json_end_line(&json);
}

void guided_report_take(struct guided_report *report, const struct guided_slot *slot, uint64_t hash,
                        uint32_t fresh)
{
    const struct campaign_outcome *outcome = &slot->outcome;

    campaign_report_take(&report->sum, outcome, "world", report->sum.worlds + 1,
                         &report->search.progress);
    report->replayed += slot->origin == NULL ? 1 : 0;
    report->losses += outcome->lost ? 1 : 0;
    report->cost += outcome->cost;
    report->cpu_us += outcome->cpu_us;
    if (report->settings->limits.json && !report->settings->quiet) {
        print_world(report, slot, hash, fresh);
    }
    if (outcome->result != RUN_GOOD && !outcome->lost) {
        finding(report, slot, hash);
    }
}

static void shrink(struct guided_report *report, const struct finding_group *kind,
                   struct guided_finding *found)
{
    struct draws_script script;
    const struct world_options ask =
        genome_ask(&found->genome, &report->settings->ask, &script, NULL);
    char from[CAMPAIGN_AGAIN_BYTES];
    const struct finding_file file = {
        .path = found->shrunk, .view = report->settings->view, .shrink_us = SHRINK_US};
    enum finding_written written;

    snprintf(from, sizeof(from), "--guided %s", report->sum.world);
    snprintf(found->shrunk, sizeof(found->shrunk), "%.*s.scn",
             (int)(strlen(kind->file) - strlen(WHOLE)), kind->file);
    if (access(found->shrunk, F_OK) == 0) {
        return; /* an earlier search has saved the same world */
    }
    written = campaign_write_shrunk(&ask, from, &file);
    if (written == FINDING_NOT_WRITTEN) {
        cli_error(kind->file, "note: this world could not be shrunk");
        found->shrunk[0] = 0;
    }
}

/* ---- the summary ---- */

static void print_summary(const struct guided_report *report)
{
    const struct campaign_report *sum = &report->sum;
    const char *corpus = report->settings->corpus;
    char words[100];
    struct text reached;

    for (uint32_t i = 0; i < sum->groups.count; i++) {
        const char *file = report->findings[i].shrunk;
        char buffer[4 * sizeof(sum->groups.at[i].file)];
        struct text word;

        printf("%8llu  %s (first: world %llu)\n", (unsigned long long)sum->groups.at[i].count,
               sum->groups.at[i].name, (unsigned long long)sum->groups.at[i].first_seed);
        if (sum->groups.at[i].file[0] != 0) {
            text_init(&word, buffer, sizeof(buffer));
            cli_shell_word(&word, file[0] != 0 ? file : sum->groups.at[i].file);
            printf("          %s %s\n", cli_again("run"), buffer);
        }
    }
    printf("fuzz --guided %s: %llu world%s (%llu from the corpus), %llu finding%s, ", sum->world,
           (unsigned long long)sum->worlds, cli_plural(sum->worlds),
           (unsigned long long)report->replayed, (unsigned long long)sum->found,
           cli_plural(sum->found));
    if (report->losses > 0) {
        printf("%llu expected losses, ", (unsigned long long)report->losses);
    }
    printf("%llu cut short, %llu.%llu s%s\nreached ",
           (unsigned long long)evidence_all(&sum->evidence, EVIDENCE_CUT_SHORT),
           (unsigned long long)(sum->wall_us / 1000000),
           (unsigned long long)(sum->wall_us % 1000000 / 100000),
           sum->interrupted                                  ? ", interrupted"
           : sum->timed_out && report->settings->seeds_given ? ", time limit reached"
                                                             : "");
    text_init(&reached, words, sizeof(words));
    put_reached(report, &reached);
    fputs(words, stdout);
    if (corpus != NULL && report->minimal > 0 && report->error == CLI_OK) {
        printf("; %u worlds in %s reach all of them", report->minimal, corpus);
    }
    printf("\n");
}

static void print_summary_json(const struct guided_report *report)
{
    const struct campaign_report *sum = &report->sum;
    struct json json = json_begin_file(stdout);

    json_put_bool(&json, "summary", true);
    json_put_bool(&json, "guided", true);
    json_put_str(&json, "commit", cli_program.commit);
    json_put_str(&json, "guest", campaign_guest()->name);
    json_put_str(&json, "options", sum->world);
    json_put_u64(&json, "worlds", sum->worlds);
    json_put_u64(&json, "replayed", report->replayed);
    json_put_u64(&json, "losses", report->losses);
    json_put_u64(&json, "cut_short", evidence_all(&sum->evidence, EVIDENCE_CUT_SHORT));
    json_put_u64(&json, "cost", report->cost);
    json_put_u64(&json, "edges", report->reached.edges);
    json_put_u64(&json, "states", report->reached.states);
    json_put_u64(&json, "probes", report->reached.probes);
    json_put_u64(&json, "minimal", report->minimal);
    json_put_bool(&json, "interrupted", sum->interrupted);
    json_put_bool(&json, "timed_out", sum->timed_out);
    json_put_seconds(&json, "cpu_seconds", report->cpu_us);
    json_put_seconds(&json, "wall_seconds", sum->wall_us);
    json_put_list(&json, "findings");
    for (uint32_t i = 0; i < sum->groups.count; i++) {
        json_put_map(&json, NULL);
        campaign_name_json(&json, sum->groups.at[i].name, false);
        json_put_u64(&json, "world", sum->groups.at[i].first_seed);
        json_put_u64(&json, "count", sum->groups.at[i].count);
        json_put_u64(&json, "exit", sum->groups.at[i].result);
        json_put_str(&json, "file", sum->groups.at[i].file);
        json_put_str(&json, "shrunk", report->findings[i].shrunk);
        json_map_end(&json);
    }
    json_list_end(&json);
    cli_evidence_json(&json, campaign_guest(), &sum->evidence);
    json_end_line(&json);
}

int guided_report_end(struct guided_report *report)
{
    const struct campaign_settings *settings = report->settings;

    report->sum.wall_us = cli_wall_us() - report->search.start_us;
    for (uint32_t i = 0; i < report->sum.groups.count && settings->limits.save != NULL; i++) {
        if (report->findings[i].shrinks && report->sum.groups.at[i].file[0] != 0 && !stop_asked()) {
            shrink(report, &report->sum.groups.at[i], &report->findings[i]);
        }
    }
    campaign_report_close(&report->sum, settings);
    if (settings->limits.json) {
        print_summary_json(report);
    } else {
        print_summary(report);
    }
    /* Without --seeds, the time limit is the planned end. */
    report->sum.timed_out = report->sum.timed_out && settings->seeds_given;
    report->sum.first = settings->first;
    report->sum.last =
        settings->seeds_given ? settings->last : settings->first + report->sum.worlds;
    for (uint32_t i = 0; i < report->sum.groups.count && !settings->limits.json; i++) {
        if (report->findings[i].shrunk[0] != 0) {
            memcpy(report->sum.groups.at[i].file, report->findings[i].shrunk,
                   sizeof(report->sum.groups.at[i].file));
        }
    }
    return campaign_report_conclude(&report->sum, settings, report->error);
}
