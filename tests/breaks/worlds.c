/* worlds.c - lets tools/mutants_sample enable a break in `terrarium`, and choose the worlds of
 * `sim fuzz`. The linker puts it in front of workers_run (--wrap). It includes no other header of
 * the simulator, so it also fits older checkouts.
 *
 * The environment controls it:
 *     BREAKS_ON       the number of the break
 *     BREAKS_WORLDS   the seeds to run, separated by spaces; the command must have `--seeds 1..N`
 *     BREAKS_REACHED  a file that gets a line for each of those worlds: its seed, and the breaks
 *                     that would have changed it */
#include "sim/search/workers.h"
#include "tests/breaks/breaks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

enum {
    WORLDS_MAX = 4096,
    WORLD_CPU_S = 20 /* twice the time after which the simulator reports a step that hangs */
};

/* A mutant may allocate in an endless loop. Worlds with large values reserve over 8 GiB. */
#define MEMORY_BYTES (16ull << 30)

static unsigned char reached[BREAKS_MAX];
unsigned char *breaks_reached = reached;
unsigned breaks_on = BREAKS_NONE;

static unsigned chosen = BREAKS_NONE;
static uint64_t seeds[WORLDS_MAX];
static const struct workers_plan *search;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */
enum workers_end __real_workers_run(const struct workers_plan *plan, const char **why);
enum workers_end __wrap_workers_run(const struct workers_plan *plan, const char **why);
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */

/* In a search, only the workers have the break, so it cannot affect the report. */
[[gnu::constructor]] static void begin(void)
{
    const char *number = getenv("BREAKS_ON");

    chosen = number == NULL ? BREAKS_NONE : (unsigned)strtoul(number, NULL, 10);
    breaks_on = getenv("BREAKS_WORLDS") == NULL ? chosen : BREAKS_NONE;
    setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    setrlimit(RLIMIT_DATA, &(struct rlimit){MEMORY_BYTES, MEMORY_BYTES});
}

static bool record(const char *path, uint64_t seed)
{
    FILE *out = fopen(path, "a");

    if (out == NULL) {
        return false;
    }
    fprintf(out, "%llu", (unsigned long long)seed);
    for (unsigned i = 0; i < BREAKS_MAX; i++) {
        if (reached[i] != 0) {
            fprintf(out, " %u", i);
        }
    }
    fprintf(out, "\n");
    memset(reached, 0, sizeof(reached));
    return fclose(out) == 0;
}

static bool work(void *context, uint64_t task, void *slot)
{
    const char *path = getenv("BREAKS_REACHED");

    breaks_on = chosen;
    return search->work(context, seeds[task] - 1, slot) &&
           (path == NULL || record(path, seeds[task]));
}

static bool take(void *context, uint64_t task, void *slot, const char *death)
{
    return search->take(context, seeds[task] - 1, slot, death);
}

enum workers_end __wrap_workers_run(const struct workers_plan *plan, const char **why)
{
    char *words = getenv("BREAKS_WORLDS");
    struct workers_plan own = *plan;

    if (words == NULL) {
        return __real_workers_run(plan, why);
    }
    for (own.count = 0; *words != 0 && own.count < WORLDS_MAX; own.count++) {
        seeds[own.count] = strtoull(words, &words, 10);
    }
    if (*words != 0 || plan->prepare != NULL) {
        *why = "tests/breaks/worlds.c cannot choose the worlds of this search";
        return WORKERS_BROKEN;
    }
    search = plan;
    own.work = work;
    own.take = take;
    own.cpu_s = WORLD_CPU_S;
    own.grace_ms = 0; /* the tool stops the search once it has its result */
    memset(reached, 0, sizeof(reached));
    return __real_workers_run(&own, why);
}
