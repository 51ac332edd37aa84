/* guided_search.c - `sim fuzz --guided`: runs the worlds of the corpus, and then those that the
 * search derives. Results are taken in the order of the worlds, so timing has no effect on it. */
#include "sim/source/fuzz/guided.h"

#include "base/minmax.h"
#include "command/command.h"
#include "command/files.h"
#include "sim/search/stop.h"
#include "sim/source/fuzz/guided_report.h"

#include <stdlib.h>

/* A world is chosen before the results of the worlds in the queue are known. The queue has the same
 * length for up to JOBS_ALIKE jobs, so they all run the same worlds. */
#define SLOTS_PER_JOB 8u
#define JOBS_ALIKE    4u

struct guided {
    const struct campaign_settings *settings;
    struct search *search;
    struct guided_corpus corpus;
    const struct genome_file *files; /* the worlds to run; NULL: new ones */
    struct guided_report report;
    struct mem_heap heap;
    struct bytes text;
    bool over; /* there was an error */
};

static void fail(struct guided *guided, int code)
{
    guided->report.error = cli_worse(guided->report.error, code);
    guided->over = true;
}

static void save(void *context, const struct search_result *world)
{
    struct guided *guided = context;
    const char *directory = guided->settings->corpus;

    if (directory != NULL && guided->report.error == CLI_OK &&
        !guided_corpus_write(directory, world)) {
        fail(guided, CLI_USAGE);
    }
}

/* The search does not learn from failures, since their descendants would mostly repeat them. */
static void take(struct guided *guided, const struct guided_slot *slot)
{
    const struct campaign_settings *settings = guided->settings;
    const struct campaign_outcome *outcome = &slot->outcome;
    const uint64_t hash = genome_write(&slot->genome, &settings->ask, &guided->text, NULL);
    const struct search_result result = {.genome = &slot->genome,
                                         .hash = hash,
                                         .cost = outcome->cost,
                                         .text = bytes_span(&guided->text),
                                         .marks = slot->marks,
                                         .mark_count = slot->mark_count};
    uint32_t fresh = 0;

    if (outcome->invalid) {
        fail(guided, campaign_invalid(&settings->ask, outcome->seed, outcome->note));
        return;
    }
    if ((outcome->result == RUN_GOOD || outcome->lost) &&
        !search_take(guided->search, &result, &fresh)) {
        cli_error("sim fuzz", "out of memory");
        fail(guided, CLI_DEFECT);
    }
    if (fresh > 0 && slot->origin != NULL) {
        save(guided, &result);
    }
    guided->report.reached = search_reached(guided->search);
    guided_report_take(&guided->report, slot, result.hash, fresh);
}

static uint64_t count_findings(const void *self)
{
    return ((const struct guided *)self)->report.sum.found;
}

static void put_progress(const void *self, struct text *line)
{
    guided_report_put_progress(&((const struct guided *)self)->report, line);
}

static void prepare_world(void *context, uint64_t task, void *buffer)
{
    struct guided *guided = context;
    struct guided_slot *slot = buffer;

    slot->origin = guided->files == NULL ? search_next(guided->search, &slot->genome) : NULL;
    if (guided->files != NULL) {
        slot->genome = guided->files[task].genome;
    }
    slot->twice = (task + 1) % CAMPAIGN_TWICE == 0;
}

static bool play_world(void *context, uint64_t task, void *slot)
{
    struct guided *guided = context;

    (void)task;
    return guided_play(&guided->settings->ask, &guided->text, slot);
}

static bool take_world(void *context, uint64_t, void *buffer, const char *death)
{
    struct guided *guided = context;
    struct guided_slot *slot = buffer;

    if (death != NULL) {
        slot->mark_count = 0;
        campaign_died(slot->genome.seed, death, &slot->outcome);
    }
    take(guided, slot);
    return !guided->over;
}

/* Run `count` worlds: those of `files`, or new ones if it is NULL. Returns true if all have run. */
static bool run_worlds(struct guided *guided, const struct genome_file *files, uint64_t count)
{
    struct guided_report *report = &guided->report;
    const uint64_t worlds_before = report->sum.worlds;
    const struct source source = {.count = guided->over ? 0 : count,
                                  .window = SLOTS_PER_JOB * MAX(report->search.jobs, JOBS_ALIKE),
                                  .slot_bytes = guided_slot_bytes(report->places),
                                  .cpu_s = CAMPAIGN_WORLD_CPU_S,
                                  .prepare = prepare_world,
                                  .play = play_world,
                                  .take = take_world,
                                  .count_findings = count_findings,
                                  .put_progress = put_progress};
    enum search_end end;

    guided->files = files;
    end = search_run(&report->search, &source, guided);
    report->sum.timed_out = report->sum.timed_out || end == SEARCH_TIMED_OUT;
    if (end == SEARCH_BROKEN) {
        fail(guided, CLI_DEFECT);
    }
    return report->sum.worlds - worlds_before == count;
}

static bool read_corpus(struct guided *guided)
{
    const struct campaign_settings *settings = guided->settings;
    struct guided_corpus *corpus = &guided->corpus;

    for (uint32_t i = 0; i < settings->file_count; i++) {
        uint32_t before = corpus->count;

        if (!guided_corpus_read(corpus, &settings->ask, settings->files[i])) {
            return false;
        }
        if (corpus->count == before) {
            cli_error(settings->files[i], "this directory has no usable corpus file (NAME.world)");
            return false;
        }
    }
    if (settings->corpus != NULL &&
        (!cli_can_fill(settings->corpus) ||
         !guided_corpus_read(corpus, &settings->ask, settings->corpus))) {
        return false;
    }
    if (corpus->skipped > 0) {
        fprintf(cli_message(), "note: %u of the corpus files cannot be used\n", corpus->skipped);
    }
    if (corpus->changed > 0) {
        fprintf(cli_message(),
                "note: %u of %u corpus files come from another version or other options, and now "
                "generate different worlds; all worlds are evaluated again\n",
                corpus->changed, corpus->count);
    }
    guided_corpus_sort(corpus);
    guided->report.corpus_count = corpus->count;
    return true;
}

static int run_campaign(struct guided *guided)
{
    const struct campaign_settings *settings = guided->settings;
    bool whole = run_worlds(guided, guided->corpus.files, guided->corpus.count);

    if (whole && !settings->merge) {
        search_seed(guided->search, settings->first);
        (void)run_worlds(guided, NULL, settings->last - settings->first + 1);
    }
    if (whole) {
        guided->report.minimal = search_minimal(guided->search, save, guided);
    } else if (settings->merge) {
        cli_error(settings->corpus, "nothing was merged, because not all worlds have run");
        fail(guided, guided->report.sum.found > 0 ? CLI_OK : CLI_NO_PROGRESS);
    } else if (guided->report.sum.timed_out) {
        cli_error("--budget",
                  "the time ended before all worlds of the corpus had run, so the search "
                  "did not begin; allow more time, or minimise the corpus with --merge");
        fail(guided, guided->report.sum.found > 0 ? CLI_OK : CLI_NO_PROGRESS);
    }
    if (guided->report.minimal == UINT32_MAX) {
        cli_error("sim fuzz", "out of memory");
        return CLI_DEFECT;
    }
    guided->report.sum.interrupted = stop_asked();
    return guided->report.error != CLI_OK && guided->report.sum.worlds == 0
               ? guided->report.error
               : guided_report_end(&guided->report);
}

int guided_campaign(const struct campaign_settings *settings)
{
    struct guided *guided = calloc(1, sizeof(*guided));
    int result = CLI_DEFECT;

    if (guided == NULL) {
        cli_error("sim fuzz", "out of memory");
        return CLI_DEFECT;
    }
    guided->settings = settings;
    mem_heap_init(&guided->heap, UINT64_MAX);
    bytes_init(&guided->text, &guided->heap.mem);
    guided_report_begin(&guided->report, settings);
    if (!read_corpus(guided)) {
        result = CLI_USAGE;
    } else {
        guided->report.places = guided_places(&settings->ask);
        guided->search = search_make(&settings->ask, guided->report.places);
        if (guided->search == NULL) {
            cli_error("sim fuzz", "out of memory");
        } else {
            result = run_campaign(guided);
        }
    }
    search_drop(guided->search);
    guided_corpus_drop(&guided->corpus);
    bytes_drop(&guided->text);
    free(guided);
    return result;
}
