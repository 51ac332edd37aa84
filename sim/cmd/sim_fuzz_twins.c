/* sim_fuzz_twins.c - `sim fuzz --enumerate`: runs every schedule of twins, with its number as the
 * seed. Jobs and shards thus divide the schedules as they divide seeds. */
#include "command/command.h"
#include "sim/cmd/sim_fuzz_options.h"
#include "sim/generate/random/twins_space.h"
#include "sim/scenario/twins.h"

#include <string.h>

#define UNLIMITED_MAX 10000000u /* schedules that run without --seeds or --budget */

bool cli_fuzz_enumerate_parse(const char *value, struct world_options *ask)
{
    const char *dots = strstr(value, "..");
    struct span low = dots == NULL ? span_text(value) : span_make(value, (size_t)(dots - value));
    uint64_t first;
    uint64_t last;

    if (text_parse_u64(text_trim(low), &first) != ERR_OK ||
        text_parse_u64(text_trim(dots == NULL ? low : span_text(dots + 2)), &last) != ERR_OK ||
        last < first || last > INT32_MAX || last - first >= TWINS_ROUNDS_MAX) {
        cli_error("--enumerate", "expected a round such as 0, or a range of at most 12 rounds such "
                                 "as 0..2");
        return false;
    }
    ask->first_round = (uint32_t)first;
    ask->rounds = (uint32_t)(last - first + 1);
    return true;
}

static bool take_profile(struct campaign_settings *settings, bool given)
{
    const char *const *profiles = campaign_generator()->profiles;

    if (campaign_generator() != &random_any) {
        cli_error("--enumerate", "this protocol has its own twins; use --profile byzantine, or "
                                 "choose another protocol with --guest");
        return false;
    }
    if ((given && strcmp(settings->profile, "twins") != 0) || settings->ask.omit != 0) {
        cli_error("--enumerate", "the worlds have only twins and partitions; remove --profile and "
                                 "--omit");
        return false;
    }
    settings->ask.profile = 0;
    while (strcmp(profiles[settings->ask.profile], "twins") != 0) {
        settings->ask.profile++;
    }
    settings->profile = profiles[settings->ask.profile];
    return true;
}

/* False, after printing an error, if the template gives no valid cluster. */
static bool find_space(const struct campaign_settings *settings, struct twins_space *space)
{
    struct world_options ask = settings->ask;
    char note[CAMPAIGN_NOTE_BYTES] = "";
    struct mem_heap heap;
    struct bytes text;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    ask.seed = 1;
    *space = random_space(&ask, &text);
    if (space->servers == 0) {
        scenario_drop(campaign_parse(&ask, &text, note));
        (void)campaign_invalid(&ask, 1, note);
    }
    bytes_drop(&text);
    return space->servers > 0;
}

/* The number of schedules; 0 after printing an error. */
static uint64_t count_schedules(const struct campaign_settings *settings,
                                const struct twins_space *space)
{
    uint64_t count;

    if (space->servers > TWINS_SERVERS_MAX || space->twins >= space->servers) {
        fprintf(cli_message(),
                "--enumerate: needs at most 16 servers, of which at least one is honest, but %u of "
                "%u are faulty; change that with --with or --faulty\n",
                space->twins, space->servers);
        return 0;
    }
    count = twins_count(space);
    if (count == 0) {
        cli_error("--enumerate",
                  "there are more than 10^18 schedules; use fewer rounds or servers, "
                  "or sample them with --profile twins");
    } else if (settings->seeds_given && settings->last > count) {
        fprintf(cli_message(), "--seeds: there are only %llu schedules\n",
                (unsigned long long)count);
        return 0;
    } else if (count > UNLIMITED_MAX && !settings->seeds_given && settings->limits.budget_us == 0 &&
               !settings->print) {
        fprintf(cli_message(),
                "--enumerate: there are %llu schedules, which is more than 10 million; use fewer "
                "rounds or servers, or choose how many to run with --seeds or --budget\n",
                (unsigned long long)count);
        return 0;
    }
    return count;
}

bool cli_fuzz_enumerate_begin(struct campaign_settings *settings, bool profile_given)
{
    struct twins_space space;
    uint64_t count;

    if (!campaign_is_possible() || !take_profile(settings, profile_given) ||
        !find_space(settings, &space)) {
        return false;
    }
    count = count_schedules(settings, &space);
    if (count == 0) {
        return false;
    }
    settings->last = settings->seeds_given ? settings->last : count;
    settings->seeds_given = true;
    if (!settings->print) {
        fprintf(settings->limits.json ? stderr : stdout,
                "%llu schedules up to symmetry: %u of %u servers with a twin, %u %s%s\n",
                (unsigned long long)count, space.twins, space.servers, space.rounds,
                scn_has_rounds(settings->ask.guest) ? "round" : "period",
                space.rounds == 1 ? "" : "s");
        fflush(stdout);
    }
    return true;
}
