#include "sim/campaign/calibrate.h"

#include "base/mem.h"
#include "sim/search/workers.h"

#include <unistd.h>

struct job {
    const struct campaign_settings *settings;
    struct calibration_result *result;
    uint64_t seeds[CALIBRATION_RUNS];
};
struct slot {
    struct campaign_outcome outcome;
    struct calibration learned;
};

/* Of two successive seeds, at most one is not dense. Each shard needs the time of a failover. */
bool calibration_is_needed(const struct campaign_settings *settings)
{
    struct random_ask first = settings->ask;
    struct random_ask second = settings->ask;
    struct random_ask last = settings->ask;

    first.seed = settings->print ? settings->first : settings->whole_first;
    last.seed = settings->print ? settings->first : settings->whole_last;
    second.seed = first.seed + (first.seed < last.seed ? 1 : 0);
    return random_is_dense(&first) || random_is_dense(&second) || random_is_dense(&last);
}

static bool play(void *context, uint64_t task, void *room)
{
    const struct job *job = context;
    struct slot *slot = room;
    struct random_ask ask = job->settings->ask;
    struct mem_heap heap;
    struct bytes text;
    bool played;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    memset(slot, 0, sizeof(*slot));
    ask.seed = job->seeds[task];
    ask.strict = false; /* that option must not change the faults of a seed */
    played = campaign_learn(&ask, &text, &slot->outcome, &slot->learned);
    bytes_drop(&text);
    return played;
}

static void join_kind(struct calibration *sum, const struct event_kind *more)
{
    struct event_kind *kind = calibration_kind(sum, more->class, more->words);

    if (kind == NULL) {
        return;
    }
    kind->of_service = kind->of_service || more->of_service;
    kind->servers = kind->servers == 0 ? more->servers : kind->servers;
    for (uint32_t i = 0; i < PHASES * ACTORS; i++) {
        struct event_sighting *seen = &kind->seen[i / ACTORS][i % ACTORS];

        *seen = seen->count == 0 ? more->seen[i / ACTORS][i % ACTORS] : *seen;
    }
}

/* A run that fails has still shown something. The worlds report an invalid file themselves. */
static bool take(void *context, uint64_t task, void *room, const char *death)
{
    const struct job *job = context;
    const struct known_findings *known = &job->settings->known;
    struct calibration_result *result = job->result;
    struct slot *slot = room;

    if (death != NULL) {
        memset(slot, 0, sizeof(*slot));
        campaign_died(job->seeds[task], death, &slot->outcome);
    }
    result->runs++;
    result->cpu_us += slot->outcome.cpu_us;
    if (slot->learned.failover_ms > result->learned.failover_ms) {
        result->learned.failover_ms = slot->learned.failover_ms;
    }
    for (uint32_t i = 0; i < slot->learned.kind_count; i++) {
        join_kind(&result->learned, &slot->learned.kinds[i]);
    }
    /* The deadlines and the final checks of the file were written for the length of its worlds. */
    if (campaign_is_finding(&slot->outcome) && !slot->outcome.at_end &&
        known_find(known, &slot->outcome) == known->count) {
        result->failed_seed = job->seeds[task];
        campaign_put_title(slot->outcome.name, &slot->outcome.story, result->failure);
    }
    return true;
}

bool calibration_run(const struct campaign_settings *settings, struct calibration_result *result)
{
    const bool show = !settings->json && isatty(STDERR_FILENO) != 0;
    struct job job = {.settings = settings, .result = result};
    struct workers_plan plan = {.jobs = (uint32_t)settings->jobs,
                                .window = CALIBRATION_RUNS,
                                .slot_bytes = sizeof(struct slot),
                                .cpu_s = CAMPAIGN_WORLD_CPU_S,
                                .context = &job,
                                .work = play,
                                .take = take};
    struct random_ask ask = settings->ask;
    enum workers_end end;
    const char *why;

    for (ask.seed = CALIBRATION_SEED; ask.seed < CALIBRATION_SEED + CALIBRATION_RUNS; ask.seed++) {
        if (random_kinds_of(&ask) != 0) {
            job.seeds[plan.count++] = ask.seed;
        }
    }
    fputs(show ? CLI_PROGRESS_BEGIN
              "calibrating: measuring a failover, and listing events" CLI_PROGRESS_END
               : "",
          stderr);
    end = workers_run(&plan, &why);
    fputs(show ? "\r\033[K" : "", stderr);
    if (end == WORKERS_BROKEN) {
        cli_error("sim fuzz", why);
    }
    return end != WORKERS_BROKEN;
}
