/* exact_timers.c - repeats the failure of a world with late timers, with exact ones.
 *
 * A thread that measures a lease or a timeout by counting its ticks looks idle, and late timers
 * make it many times too slow. So such a failure is never reported or saved itself. A world with
 * exact timers takes its place, which also keeps the shrinker from drifting to such a failure. */
#include "sim/source/random/exact_timers.h"

#include "sim/generate/nearby/nearby.h"
#include "sim/generate/random/random_in.h"
#include "sim/load/guests.h"
#include "sim/search/stop.h"
#include "sim/source/random/steering.h"

#include <string.h>

/* Any failure of this world is a finding, so it must not make a correct program miss a deadline.
 * It keeps the seed of the run, which is all that the first nearby world would change. */
static bool put_nearby(const struct world_options *ask, const struct scenario *world,
                       struct bytes *text)
{
    char seeds[40];

    bytes_clear(text);
    nearby_write(world, &(struct nearby_rules){.gently = true}, ask->nearby + 1, text);
    snprintf(seeds, sizeof(seeds), "seeds=%s", decimal_u64(ask->seed).at);
    return random_add_words("fuzz", seeds, text);
}

void exact_timers_write(const struct world_options *ask, struct bytes *text)
{
    struct world_options seeded = *ask;
    struct scenario *world = NULL;

    seeded.seeded = true; /* the nearby worlds depend on the seed in the `fuzz` line */
    steering_write_world(&seeded, text);
    if (cli_parse_scenario("world", bytes_span(text), &world) == ERR_OK &&
        world->error_count == 0) {
        text->failed = !put_nearby(ask, world, text) || text->failed;
    }
    scenario_drop(world);
}

static bool is_violation(const struct campaign_outcome *outcome)
{
    return campaign_is_finding(outcome) && outcome->result != RUN_INVALID;
}

/* The outcome becomes that of the first exact world with a violation, or else of the same world. */
static bool play_exactly(const struct world_options *ask, struct bytes *text,
                         struct campaign_outcome *outcome)
{
    const uint32_t worlds = is_violation(outcome) ? CAMPAIGN_EXACT_WORLDS : 1;
    uint64_t wall_us = outcome->wall_us;
    uint64_t cpu_us = outcome->cpu_us;

    for (uint32_t i = 0; i < worlds && (i == 0 || !is_violation(outcome)); i++) {
        const struct world_options exact = campaign_only(ask, CAMPAIGN_ONLY_EXACT + i);
        struct campaign_outcome again;

        if (stop_asked() || !campaign_watch(&exact, text, &again, NULL)) {
            return false;
        }
        wall_us += again.wall_us;
        cpu_us += again.cpu_us;
        if (i == 0 || is_violation(&again)) {
            *outcome = again;
            outcome->only = CAMPAIGN_ONLY_EXACT + i;
        }
    }
    outcome->wall_us = wall_us;
    outcome->cpu_us = cpu_us;
    return true;
}

bool exact_timers_confirm(const struct world_options *ask, struct bytes *text,
                          struct campaign_outcome *outcome)
{
    char late[FINDING_TITLE_BYTES] = "";
    char exact[FINDING_TITLE_BYTES] = "";

    if (outcome->result == RUN_GOOD || outcome->invalid) {
        outcome->search_effort.late_timers = 1;
        return true;
    }
    if (is_violation(outcome)) {
        (void)finding_put_title(outcome->name, &outcome->story, late);
    }
    if (!play_exactly(ask, text, outcome)) {
        return false;
    }
    if (is_violation(outcome)) {
        (void)finding_put_title(outcome->name, &outcome->story, exact);
    }
    if (late[0] != 0 && strcmp(late, exact) != 0) {
        memcpy(outcome->unconfirmed, late, sizeof(late));
        outcome->search_effort.unconfirmed = 1;
    }
    return true;
}
