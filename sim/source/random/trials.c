/* trials.c - measures what each Byzantine behaviour of a world does on its own.
 *
 * A world has several behaviours, so its outcome belongs to none of them. A trial is the same world
 * with only one. The control is the same world with none: it tells a behaviour without effect from
 * one that the protocol has recovered from, and shows failures that need no behaviour at all. */
#include "sim/source/random/world.h"

#include "command/command.h"
#include "sim/search/stop.h"

#include <string.h>

static const char *const exact_names[CAMPAIGN_EXACT_WORLDS] = {"exact-timers", "exact-nearby-1",
                                                               "exact-nearby-2", "exact-nearby-3"};

struct world_options campaign_only(const struct world_options *ask, uint32_t only)
{
    struct world_options less = *ask;

    if (only >= CAMPAIGN_ONLY_EXACT) {
        less.late_timers = false;
        less.nearby = only - CAMPAIGN_ONLY_EXACT;
    } else if (only != CAMPAIGN_ROW_SEVERAL) {
        less.omit |= campaign_generator()->behaviours &
                     (only < CAMPAIGN_ROW_SEVERAL ? ~kind_set_of(only) : KINDS_EVERY);
    }
    return less;
}

const char *campaign_only_name(uint32_t only)
{
    return only < CAMPAIGN_ROW_SEVERAL   ? campaign_generator()->kinds[only]
           : only == CAMPAIGN_ONLY_NONE  ? "none"
           : only >= CAMPAIGN_ONLY_EXACT ? exact_names[only - CAMPAIGN_ONLY_EXACT]
                                         : "";
}

bool campaign_only_parse(const char *word, uint32_t *only)
{
    const char *words[CAMPAIGN_ROWS + 1] = {"none"};
    uint32_t count = 1;

    if (strcmp(word, "none") == 0) {
        *only = CAMPAIGN_ONLY_NONE;
        return true;
    }
    for (uint32_t i = 0; i < CAMPAIGN_EXACT_WORLDS; i++) {
        if (strcmp(word, exact_names[i]) == 0) {
            *only = CAMPAIGN_ONLY_EXACT + i;
            return true;
        }
    }
    for (uint32_t kind = 0; kind < CAMPAIGN_ROW_SEVERAL; kind++) {
        if (!kind_set_has(campaign_generator()->behaviours, kind)) {
            continue;
        }
        if (strcmp(word, campaign_generator()->kinds[kind]) == 0) {
            *only = kind;
            return true;
        }
        words[count++] = campaign_generator()->kinds[kind];
    }
    cli_unknown("--only", word, words);
    return false;
}

struct trial {
    struct campaign_outcome outcome;
    struct campaign_conduct conduct;
};

/* Processes are matched by name, since a twin can change their numbers. */
static bool same_conduct(const struct trial *trial, const struct campaign_conduct *control)
{
    const struct campaign_conduct *conduct = &trial->conduct;

    for (uint32_t p = 0; p < conduct->count; p++) {
        uint32_t other = 0;

        while (other < control->count && control->names[other] != conduct->names[p]) {
            other++;
        }
        if (!guest_set_has(&trial->outcome.claim.processes, p) &&
            (other == control->count || control->digests[other] != conduct->digests[p])) {
            return false;
        }
    }
    return true;
}

static bool has_passed(const struct campaign_outcome *outcome)
{
    return outcome->result == RUN_GOOD && !outcome->invalid &&
           !campaign_was(outcome, EVIDENCE_CUT_SHORT);
}

static enum campaign_effect effect_of(const struct trial *trial, const struct trial *control)
{
    const struct campaign_outcome *outcome = &trial->outcome;

    if (!has_passed(&control->outcome) || control->outcome.claim.misdeeds > 0 || outcome->invalid ||
        outcome->result == RUN_INVALID) {
        return CAMPAIGN_UNCLEAR;
    }
    if (outcome->claim.misdeeds == 0) {
        return CAMPAIGN_NEVER_FIRED;
    }
    switch ((enum run_harm)outcome->harm) {
    case RUN_HARM_NONE:
        break;
    case RUN_HARM_RISK:
        return CAMPAIGN_AT_RISK;
    case RUN_HARM_LIVENESS:
        return CAMPAIGN_UNAVAILABLE;
    case RUN_HARM_SAFETY:
        return CAMPAIGN_SAFETY_LOST;
    case RUN_HARM_DEFECT:
        return CAMPAIGN_DEFECT;
    }
    if (!has_passed(outcome) || !campaign_was(outcome, EVIDENCE_CHECKED)) {
        return CAMPAIGN_UNCLEAR;
    }
    return same_conduct(trial, &control->conduct) ? CAMPAIGN_NO_EFFECT : CAMPAIGN_RECOVERED;
}

/* Run the trial. Its finding becomes that of the seed, unless the seed already has one. */
static bool try_only(const struct world_options *ask, uint32_t only, struct bytes *text,
                     struct trial *trial, struct campaign_outcome *seed)
{
    const struct world_options less = campaign_only(ask, only);

    if (stop_asked() || !campaign_watch(&less, text, &trial->outcome, &trial->conduct)) {
        return false;
    }
    if (campaign_is_finding(&trial->outcome) && !campaign_is_finding(seed)) {
        *seed = trial->outcome;
        seed->only = only;
    }
    return true;
}

bool campaign_play_trials(const struct world_options *ask, struct bytes *text,
                          struct campaign_outcome *outcome, campaign_probes *probes)
{
    kind_set behaviours = campaign_generator()->kinds_of(ask) & campaign_generator()->behaviours;
    bool several = (behaviours & (behaviours - 1)) != 0;
    uint8_t effects[CAMPAIGN_ROWS] = {CAMPAIGN_NO_TRIAL};
    struct trial control;
    struct trial trial;

    if (!campaign_play(ask, text, outcome, probes, &trial.conduct)) {
        return false;
    }
    if (behaviours == 0 || outcome->invalid) {
        return true;
    }
    trial.outcome = *outcome;
    if (!try_only(ask, CAMPAIGN_ONLY_NONE, text, &control, outcome)) {
        return false;
    }
    if (several) {
        effects[CAMPAIGN_ROW_SEVERAL] = (uint8_t)effect_of(&trial, &control);
    }
    for (uint32_t kind = 0; kind < CAMPAIGN_ROW_SEVERAL; kind++) {
        if (!kind_set_has(behaviours, kind)) {
            continue;
        }
        if (several && !try_only(ask, kind, text, &trial, outcome)) {
            return false;
        }
        effects[kind] = (uint8_t)effect_of(&trial, &control);
    }
    memcpy(outcome->effects, effects, sizeof(effects));
    return true;
}
