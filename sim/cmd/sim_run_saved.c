/* sim_run_saved.c - what `sim run` adds for a saved finding: the option --nearby, and the answer to
 * whether its bug is fixed. */
#include "sim/cmd/sim_run.h"

#include "sim/campaign/confirm.h"
#include "sim/report/junit.h"
#include "sim/search/stop.h"

#include <string.h>
#include <unistd.h>

bool sim_saved_parse_nearby(const char *value, struct sim_saved *saved)
{
    saved->nearby = strstr(value, "..") != NULL ? SIM_NEARBY_RANGE : SIM_NEARBY_ONE;
    if (saved->nearby == SIM_NEARBY_ONE) {
        return cli_number("nearby", value, 0, UINT64_MAX, &saved->first);
    }
    return cli_range("nearby", value, &saved->first, &saved->last);
}

bool sim_saved_check(const struct sim_run *settings, struct scenario *const *scenarios)
{
    for (uint32_t i = 0; settings->saved.first > 0 && i < settings->files.count; i++) {
        if (scenarios[i]->violated.len == 0) {
            cli_error(scenarios[i]->file, "--nearby requires a saved finding of programs, with the "
                                          "comments at its top; use --seeds for other files");
            return false;
        }
    }
    return true;
}

bool sim_saved_is_confirmed(const struct sim_run *settings, const struct scenario *scenario)
{
    return !sim_run_is_single(settings) && !settings->seeds_given && settings->against == NULL &&
           !settings->live && confirm_is_possible(scenario);
}

void sim_saved_complain(const struct sim_run *settings, const struct scenario *scenario)
{
    static const char why[] = "the check that this finding has violated had nothing to judge, so "
                              "it could not fail; see whether the programs work at all";

    fflush(stdout);
    fprintf(cli_message(), "%s: %s%s\n", scenario->file, settings->strict ? "" : "warning: ", why);
    if (junit_details() != NULL) {
        fprintf(junit_details(), "warning: %s\n", why);
    }
}

static uint32_t jobs_of(const struct sim_run *settings)
{
    const long cores = sysconf(_SC_NPROCESSORS_ONLN);

    if (settings->jobs > 0) {
        return (uint32_t)settings->jobs;
    }
    return cores < 1 ? 1 : cores > CLI_JOBS_MAX ? CLI_JOBS_MAX : (uint32_t)cores;
}

/* If the file itself fails again, its summary says so, which scripts expect as the last line. */
static bool is_printed(const struct confirmation *result)
{
    return result->verdict == CONFIRM_STILL_FAILS && !result->failure.of_reported &&
           result->failure.number == 0;
}

static void report(struct sim_run *settings, const struct confirm_ask *ask,
                   const struct confirmation *result)
{
    FILE *junit = result->verdict == CONFIRM_PASSED ? junit_output() : junit_details();

    if (settings->json) {
        struct json fixes = json_entries(&settings->sum.fixes);
        struct json findings = json_entries(&settings->sum.findings);

        confirm_json(&fixes, &findings, ask, result);
    } else if (!is_printed(result)) {
        confirm_print(stdout, ask, result);
    }
    if (junit != NULL) {
        confirm_print(junit, ask, result);
    }
}

int sim_saved_confirm(struct sim_run *settings, const struct scenario *scenario,
                      const struct sim_replay *replay)
{
    const struct sim_saved *saved = &settings->saved;
    const struct confirm_ask ask = {.scenario = scenario,
                                    .known = &saved->known,
                                    .known_options = saved->known_options,
                                    .first = saved->first,
                                    .last = saved->last,
                                    .jobs = jobs_of(settings),
                                    .progress = !settings->json};
    struct confirmation result = {.verdict =
                                      replay->again ? CONFIRM_STILL_FAILS : CONFIRM_OTHER_FAILURE};

    if (stop_asked() || (replay->failed && !scenario->traits.has_programs)) {
        return CLI_OK;
    }
    if (!replay->failed) {
        confirm_run(&ask, &result);
    }
    report(settings, &ask, &result);
    if (result.verdict == CONFIRM_PASSED && !replay->judged && result.judged == 0) {
        sim_saved_complain(settings, scenario);
        return settings->strict ? CLI_USAGE : CLI_OK;
    }
    return result.exit_code;
}
