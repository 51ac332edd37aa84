/* sim_run_saved.c - what `sim run` adds for a saved finding: the option --nearby, and the answer to
 * whether its bug is fixed. */
#include "sim/cmd/sim_run.h"

#include "sim/report/junit.h"
#include "sim/scenario/violated.h"
#include "sim/search/stop.h"
#include "sim/source/nearby/confirm.h"

#include <string.h>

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
        if (!scn_is_finding_of_programs(scenarios[i])) {
            cli_error(scenarios[i]->file, "--nearby requires a saved finding of programs, with its "
                                          "comments; use --seeds for other files");
            return false;
        }
    }
    return true;
}

bool sim_saved_is_confirmed(const struct sim_run *settings, const struct scenario *scenario)
{
    return settings->seed == 0 && !settings->seeds_given &&
           settings->saved.nearby != SIM_NEARBY_ONE && settings->against == NULL &&
           !settings->live && confirm_is_possible(scenario);
}

/* If the file itself fails again, its summary says so, which scripts expect as the last line. */
static bool is_printed(const struct confirmation *result)
{
    return result->verdict == CONFIRM_STILL_FAILS && confirm_is_file(&result->again);
}

static void report(struct sim_run *settings, const struct confirm_ask *ask,
                   const struct confirmation *result)
{
    FILE *junit =
        result->exit_code == CLI_OK && !is_printed(result) ? junit_output() : junit_details();

    if (settings->limits.json) {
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
                      const struct sim_replay *replay, int replayed)
{
    const struct sim_saved *saved = &settings->saved;
    const struct confirm_ask ask = {.scenario = scenario,
                                    .limits = &settings->limits,
                                    .first = saved->first,
                                    .last = saved->last,
                                    .file_failed = replay->failed,
                                    .failed_seed = replay->failed_seed};
    const struct span title = violated_title(&scenario->finding);
    struct confirmation result = {.verdict = CONFIRM_STILL_FAILS, .again.count = 1};

    if (stop_asked()) {
        return replayed;
    }
    if (replay->again) {
        snprintf(result.again.title, sizeof(result.again.title), "%.*s", (int)title.len,
                 (const char *)title.at);
    } else {
        confirm_run(&ask, &result);
    }
    if (result.verdict == CONFIRM_PASSED && replayed != CLI_OK && !replay->failed) {
        sim_closing_print(&settings->closing, true);
        cli_error(scenario->file, "no fix is confirmed, because of the error above");
        return replayed;
    }
    /* In JSON, the line of a run is one of many, and the summary has the answer about the fix. */
    if (result.exit_code == CLI_OK || settings->limits.json) {
        sim_closing_print(&settings->closing, replayed != CLI_OK);
    }
    sim_closing_drop(&settings->closing);
    report(settings, &ask, &result);
    if (result.exit_code != CLI_OK && !replay->failed && sim_run_has_outputs(settings)) {
        fflush(stdout);
        cli_error(scenario->file, "note: the output shows the run of the file itself; for another "
                                  "world, add the option to that world's command");
    }
    if (result.file_is_known && result.verdict == CONFIRM_PASSED) {
        return result.exit_code; /* the failure of the file itself was set aside */
    }
    if (!replay->failed && result.exit_code != CLI_OK) {
        return result.exit_code; /* a warning of the file must not hide a failure */
    }
    return cli_worse(replayed, result.exit_code);
}
