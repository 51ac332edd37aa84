/* shrink_nearby.c - makes a shrunk world with programs fit to be a regression test.
 *
 * Any change of a program changes its schedule. So among the texts that have failed, the shortest
 * is only the best if it also fails in many of its nearby worlds. */
#include "sim/finding/shrink/shrink_in.h"

#include "base/ensure.h"

/* A sample only has to tell a frequent failure from a rare one, and each of its worlds can cost CPU
 * seconds. So it ends at the first batch that brings enough failures. The size of a batch is fixed,
 * so that the result does not depend on the number of workers. */
#define BATCH            6u
#define FAILURES_ENOUGH  4u
#define SAMPLE_MAX       24u
#define RIVAL_SAMPLE_MAX 12u /* a rival that wins is measured again, with SAMPLE_MAX */
/* A longer text explains nothing, and the reported world is saved anyway. */
#define RIVAL_LINES_MAX 60u
/* A text that fails in one of so many worlds needs no rival. */
#define ROBUST_ONE_IN 4u
#define RIVALS_MAX    3u       /* longer ones */
#define RECOUNT_FROM  1000001u /* numbers of worlds that no choice has seen */

struct sample {
    struct shrink *shrink;
    const struct shrink_stage *stage;
    uint64_t first;   /* the number of its first world */
    uint64_t failing; /* that of one that has failed, or 0 */
    struct nearby_rate rate;
    uint64_t cpu_us;
};

void shrink_write_nearby(struct shrink *shrink, const struct shrink_text *text, uint64_t number)
{
    const struct nearby_rules rules = {.violated = span_text(shrink->report->what),
                                       .own_workload = shrink->options->own_workload};
    struct scenario *scenario = shrink_parse(shrink, shrink_join(shrink, text));
    struct bytes world;

    bytes_init(&world, &shrink->heap.mem);
    if (scenario != NULL) {
        nearby_write(scenario, &rules, number, &world);
    }
    shrink->memory_failed = shrink->memory_failed || world.failed;
    shrink_set_spare(shrink, bytes_span(&world));
    bytes_drop(&world);
    scenario_drop(scenario);
}

/* ---- samples ---- */

static bool fails_alike(void *context, uint32_t task, void *slot)
{
    const struct sample *sample = context;
    struct shrink *shrink = sample->shrink;
    struct finding_signature signature;

    (void)slot;
    shrink_write_nearby(shrink, &sample->stage->text, sample->first + sample->rate.tried + task);
    signature = shrink_result_of(shrink, shrink_join(shrink, &shrink->spare));
    return finding_is_preserved(&signature, &shrink->signature);
}

static uint64_t spent_us(const struct shrink *shrink)
{
    const struct shrink_options *options = shrink->options;

    return options->spent_us == NULL ? 0 : options->spent_us(options->context);
}

static struct sample measure(struct shrink *shrink, const struct shrink_stage *stage,
                             uint64_t first, uint32_t most)
{
    struct sample sample = {.shrink = shrink, .stage = stage, .first = first};
    const uint64_t start_us = spent_us(shrink);
    const uint64_t runs = shrink->report->runs;

    while (sample.rate.tried < most && sample.rate.failed < FAILURES_ENOUGH &&
           shrink_may_run(shrink)) {
        bool failed[BATCH] = {false};
        const struct shrink_tasks tasks = {.count = BATCH,
                                           .slot_bytes = 1,
                                           .context = &sample,
                                           .work = fails_alike,
                                           .results = failed};

        (void)shrink_first(shrink, &tasks, &(char){0});
        for (uint32_t i = 0; i < BATCH; i++, sample.rate.tried++) {
            sample.rate.failed += failed[i] ? 1 : 0;
            sample.failing = failed[i] ? first + sample.rate.tried : sample.failing;
        }
    }
    ENSURE(sample.rate.tried <= most); /* both limits are whole batches */
    ENSURE((sample.failing != 0) == (sample.rate.failed > 0));
    shrink->report->runs = runs;
    sample.cpu_us = spent_us(shrink) - start_us;
    return sample;
}

/* ---- the choice ---- */

static bool is_robust(const struct sample *sample)
{
    return sample->rate.failed * ROBUST_ONE_IN >= sample->rate.tried;
}

/* The samples are small, so only a clear difference counts. */
static bool beats(const struct sample *rival, const struct sample *best)
{
    return rival->rate.failed > 1 &&
           rival->rate.failed * best->rate.tried >= 2 * best->rate.failed * rival->rate.tried;
}

/* One of several rivals may win by luck, so it must do so again in other worlds. */
static void challenge(struct sample *best, const struct shrink_stage *stage)
{
    struct sample rival = measure(best->shrink, stage, 1, RIVAL_SAMPLE_MAX);

    if (beats(&rival, best)) {
        rival = measure(best->shrink, stage, RECOUNT_FROM, SAMPLE_MAX);
        *best = beats(&rival, best) ? rival : *best;
    }
}

/* A world that has failed often has a workload that suits the bug better, and it is no longer. */
static void challenge_with_neighbour(struct sample *best)
{
    struct shrink *shrink = best->shrink;

    if (is_robust(best) || best->failing == 0) {
        return;
    }
    shrink_restore(shrink, best->stage);
    shrink_write_nearby(shrink, &shrink->text, best->failing);
    if (shrink_try(shrink, &shrink->spare)) {
        challenge(best, shrink->stage);
    }
}

/* Each of these rivals is longer by a quarter than the one before it. */
static void challenge_with_longer(struct sample *best, const struct shrink_stage *stage)
{
    uint32_t lines = stage->text.count;

    for (uint32_t rivals = 0; stage != NULL && rivals < RIVALS_MAX && !is_robust(best);
         stage = stage->earlier) {
        if (4 * stage->text.count >= 5 * lines && stage->text.count <= RIVAL_LINES_MAX) {
            lines = stage->text.count;
            rivals++;
            challenge(best, stage);
        }
    }
}

static void report_rate(struct shrink *shrink, struct sample sample)
{
    if (sample.stage != shrink->stage) {
        sample = measure(shrink, shrink->stage, RECOUNT_FROM, SAMPLE_MAX);
    }
    ENSURE(sample.stage == shrink->stage); /* the saved rate must be that of the saved text */
    shrink->report->rate = sample.rate;
    shrink->report->nearby_count =
        nearby_count(sample.rate, sample.rate.tried == 0 ? 0 : sample.cpu_us / sample.rate.tried);
    if (sample.rate.tried == 0 || !is_robust(&sample)) {
        shrink->report->unusual = 0; /* the runs without those faults may have passed by chance */
    }
}

void shrink_choose_robust(struct shrink *shrink)
{
    const struct shrink_stage *shortest = shrink->stage;
    const struct shrink_stage *plain;
    struct sample best;

    shrink->spare_rotation = 0;
    shrink->measures = true;
    shrink->stop = false;
    shrink_counted_triggers(shrink);
    plain = shrink->stage;
    best = measure(shrink, plain, 1, plain == shortest ? SAMPLE_MAX : RIVAL_SAMPLE_MAX);
    if (plain != shortest && 2 * best.rate.failed <= best.rate.tried) {
        challenge(&best, shortest);
    }
    challenge_with_neighbour(&best);
    challenge_with_longer(&best, shortest);
    shrink_restore(shrink, best.failing == 0 ? shortest : best.stage);
    shrink_unusual(shrink);
    shrink_idle_faults(shrink);
    report_rate(shrink, best);
}
