#include "sim/source/random/calibrate.h"

#include "base/mem.h"
#include "command/progress.h"
#include "sim/layers/layers.h"
#include "sim/load/run_cache.h"
#include "sim/search/workers.h"
#include "sim/source/random/calibration_cache.h"

struct job {
    const struct campaign_settings *settings;
    struct calibration_result *result;
    uint64_t seeds[CALIBRATION_RUNS];
    uint64_t count, start_us;
    struct progress progress;
};
struct slot {
    struct campaign_outcome outcome;
    struct calibration learned;
};

/* The calibration also decides which seeds have scattered worlds, and how long those are. So every
 * seed needs it, except those of the calibration itself. */
bool calibration_is_needed(const struct campaign_settings *settings)
{
    const uint64_t first = settings->print ? settings->first : settings->whole_first;
    const uint64_t last = settings->print ? settings->first : settings->whole_last;
    struct world_options usual = settings->ask;

    usual.seed = 2; /* it has a dense world if any seed has one */
    return random_is_dense(&usual) &&
           (first < CALIBRATION_SEED || last >= CALIBRATION_SEED + CALIBRATION_RUNS);
}

/* The deadlines and the final checks of the file were written for the length of its worlds. */
static bool has_finding(const struct campaign_outcome *outcome)
{
    return campaign_is_finding(outcome) && !outcome->at_end;
}

static bool play(void *context, uint64_t task, void *buffer)
{
    const struct job *job = context;
    struct slot *slot = buffer;
    struct world_options ask = job->settings->ask;
    struct mem_heap heap;
    struct bytes text;
    bool played = true;
    bool is_valid;
    uint64_t key;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    memset(slot, 0, sizeof(*slot));
    ask.seed = job->seeds[task];
    ask.strict = false; /* that option must not change the faults of a seed */
    random_write(&ask, &text);
    key = run_cache_key(bytes_span(&text));
    if (!calibration_cache_load(key, &slot->learned)) {
        played = campaign_learn(&ask, &text, &slot->outcome, &slot->learned);
        is_valid = played && !slot->outcome.invalid && !run_is_aborted(slot->outcome.result) &&
                   !has_finding(&slot->outcome);
        calibration_cache_store(key, is_valid ? &slot->learned : NULL);
    }
    bytes_drop(&text);
    return played;
}

static void join_kind(struct calibration *sum, const struct event_kind *more)
{
    struct event_kind *kind = calibration_kind(sum, more->class, more->words);

    if (kind == NULL) {
        return;
    }
    kind->traits |= more->traits;
    kind->of_service = kind->of_service || more->of_service;
    kind->servers = kind->servers == 0 ? more->servers : kind->servers;
    for (uint32_t i = 0; i < (uint32_t)PHASES * ACTORS; i++) {
        struct event_sighting *seen = &kind->seen[i / ACTORS][i % ACTORS];

        *seen = seen->count == 0 ? more->seen[i / ACTORS][i % ACTORS] : *seen;
    }
}

/* A run that fails has still shown something. The worlds report an invalid file themselves. */
static bool take(void *context, uint64_t task, void *buffer, const char *death)
{
    const struct job *job = context;
    const struct known_findings *known = &job->settings->limits.known;
    struct calibration_result *result = job->result;
    struct slot *slot = buffer;

    if (death != NULL) {
        memset(slot, 0, sizeof(*slot));
        campaign_died(job->seeds[task], death, &slot->outcome);
    }
    result->runs++;
    result->cpu_us += slot->outcome.cpu_us;
    if (slot->learned.servers != 0) {
        result->learned.servers = slot->learned.servers;
        result->learned.traffic_kib_s = slot->learned.traffic_kib_s;
    }
    /* A run that has seen a failover has done its main job. Test templates have no failover time,
     * and their drivers may well cause a heavy load. */
    if (slot->learned.cut_short_ms != 0 && slot->learned.failover_ms == 0 &&
        !layers_have(job->settings->ask.guest, LAYER_TEMPLATES)) {
        result->learned.cut_short_ms = slot->learned.cut_short_ms;
    }
    if (slot->learned.failover_ms > result->learned.failover_ms) {
        result->learned.failover_ms = slot->learned.failover_ms;
    }
    if (slot->learned.restart_calls > result->learned.restart_calls) {
        result->learned.restart_calls = slot->learned.restart_calls;
    }
    result->learned.ticks = result->learned.ticks || slot->learned.ticks;
    for (uint32_t i = 0; i < slot->learned.kind_count; i++) {
        join_kind(&result->learned, &slot->learned.kinds[i]);
    }
    if (has_finding(&slot->outcome) && result->failure.seed == 0 &&
        campaign_find_known(known, &slot->outcome) == known->count) {
        result->failure = slot->outcome;
    }
    return true;
}

static bool show_progress(void *context)
{
    struct job *job = context;

    if (progress_is_due(&job->progress)) {
        progress_print(&job->progress, "calibrating: %llu of %llu runs are done after %llu s",
                       (unsigned long long)job->result->runs, (unsigned long long)job->count,
                       (unsigned long long)((cli_wall_us() - job->start_us) / 1000000));
    }
    return true;
}

static enum progress_place progress_place_of(const struct campaign_settings *settings)
{
    if (settings->limits.json) {
        return PROGRESS_NOWHERE;
    }
    return settings->quiet ? PROGRESS_ON_TERMINAL : PROGRESS_ALSO_IN_LOG;
}

static void note_if_cut_short(const struct calibration *learned)
{
    if (learned->cut_short_ms != 0) {
        fprintf(cli_message(),
                "note: a calibration run was stopped after %u events in %s of simulated time, so "
                "worlds will be slow and poorly aimed; look for a flood of messages or output with "
                "`sim run --trace messages`\n",
                CALIBRATION_EVENTS_MAX,
                scenario_time_text((int64_t)learned->cut_short_ms * 1000).at);
    }
}

bool calibration_run(const struct campaign_settings *settings, struct calibration_result *result)
{
    struct job job = {.settings = settings,
                      .result = result,
                      .start_us = cli_wall_us(),
                      .progress = progress_begin(progress_place_of(settings))};
    struct workers_plan plan = {.jobs = workers_count(settings->limits.jobs),
                                .window = CALIBRATION_RUNS,
                                .slot_bytes = sizeof(struct slot),
                                .cpu_s = CAMPAIGN_WORLD_CPU_S,
                                .context = &job,
                                .work = play,
                                .take = take,
                                .wait = show_progress};
    struct world_options ask = settings->ask;
    enum workers_end end;
    const char *why;

    for (ask.seed = CALIBRATION_SEED; ask.seed < CALIBRATION_SEED + CALIBRATION_RUNS; ask.seed++) {
        if (random_kinds_of(&ask) != 0) {
            job.seeds[plan.count++] = ask.seed;
        }
    }
    job.count = plan.count;
    end = workers_run(&plan, &why);
    progress_clear(&job.progress);
    pairs_list(&settings->ask, &result->learned);
    note_if_cut_short(&result->learned);
    if (end == WORKERS_BROKEN) {
        cli_error("sim fuzz", why);
    }
    return end != WORKERS_BROKEN;
}
