#include "sim/report/earlier.h"

#include "base/json.h"
#include "command/command.h"
#include "sim/load/host.h"
#include "sim/load/release.h"
#include "sim/search/seeds.h"
#include "sim/search/stop.h"
#include "sim/support/release.h"

#include <stdlib.h>
#include <string.h>

/* ---- does a scenario fail only because a default has changed? ----
 *
 * Other defaults also change the timing of a run, so a rare failure usually disappears from its
 * seed without being fixed. The comparison therefore uses the file as it is written, with all its
 * seeds, and never just the seed that failed. */

/* The defaults of `release` that differ from the current ones, and that the file does not set. */
static void get_settings(const struct scenario *scenario, const char *release,
                         struct cli_earlier *earlier)
{
    const struct guest *guest = scenario->guest;
    struct guest_value *options = calloc(guest->option_count + 1, sizeof(*options));
    struct text text;

    text_init(&text, earlier->settings, sizeof(earlier->settings));
    if (options == NULL) {
        return;
    }
    scenario_cluster_values(scenario, options);
    guest->old_defaults(release, options, &text);
    free(options);
}

/* Does the scenario hold with the defaults of `release`, for each of these seeds? */
static bool holds(const struct scenario *scenario, const char *release,
                  const struct cli_seeds *seeds)
{
    struct scenario other = *scenario;
    struct cli_seeds_result result;
    struct run *run;

    other.release = release;
    run = run_make(&other);
    if (run == NULL) {
        return false;
    }
    cli_seeds_play(run, seeds, NULL, NULL, &result);
    run_drop(run);
    return result.failed == 0 && result.broken == NULL &&
           (seeds->first == seeds->last || result.unseen == 0) && !stop_asked();
}

/* Does a check or an assertion fail with this seed, as opposed to an expectation of the file? */
static bool finds_bug(const struct scenario *scenario, uint64_t seed)
{
    const struct run_options options = {.seed = seed, .stop_at_failure = true};
    struct run_report report = {.found = true};
    struct run *run = run_make(scenario);

    if (run != NULL) {
        stop_play(run, &options, &report);
    }
    run_drop(run);
    return (report.found && !report.inverted) || report.result == RUN_DEFECT;
}

void cli_earlier_find(const struct scenario *scenario, uint64_t seed, uint32_t jobs,
                      struct cli_earlier *earlier)
{
    const struct cli_seeds failed = {.first = seed, .last = seed};
    struct cli_seeds own = {.progress = true, .name = scenario->file}; /* seed 0 is no seed */
    bool has_seeds = cli_seeds_of(scenario, &own.first, &own.last);

    *earlier = (struct cli_earlier){.seeds = own.last > own.first};
    own.jobs = earlier->seeds ? jobs : 0;
    if (scenario->release != NULL || scenario->guest->old_defaults == NULL || stop_asked() ||
        cli_traits().runs_are_costly) {
        return;
    }
    earlier->bug = finds_bug(scenario, seed);
    if (seed != 0 && (earlier->bug || (!has_seeds && holds(scenario, NULL, &own)))) {
        return;
    }
    for (uint32_t i = release_index(NULL); i-- > 0 && !stop_asked();) {
        get_settings(scenario, release_names[i], earlier);
        if (earlier->settings[0] != 0 && holds(scenario, release_names[i], &failed) &&
            holds(scenario, release_names[i], &own)) {
            earlier->release = release_names[i];
            return;
        }
    }
}

void cli_earlier_print(FILE *out, const struct cli_earlier *earlier)
{
    static const char indent[] = "              ";

    fprintf(out, "  %snote%s        The file holds with the server defaults of release %s:\n",
            cli_colour(out, CLI_YELLOW), cli_colour(out, CLI_PLAIN), earlier->release);
    for (const char *at = earlier->settings; *at != 0; at += strspn(at, "\n")) {
        size_t len = strcspn(at, "\n");

        fprintf(out, "%s  %.*s\n", indent, (int)len, at);
        at += len;
    }
    if (earlier->bug) {
        fprintf(out, "%sA failed check or assertion is a bug with any defaults. Report it.\n",
                indent);
        return;
    }
    fprintf(out,
            "%sIf the file was written for that release, add this line to it:\n"
            "%s  release %s\n"
            "%sOtherwise the failure is real, and the line would only hide it.\n",
            indent, indent, earlier->release, indent);
    if (earlier->seeds) {
        fprintf(out,
                "%sOther defaults also change the timing of each seed. Try more seeds with "
                "--release %s first.\n",
                indent, earlier->release);
    }
}

void cli_earlier_json(struct bytes *items, const char *file, const struct cli_earlier *earlier)
{
    struct json json = json_entries(items);
    char line[64];

    json_put_map(&json, NULL);
    json_put_str(&json, "file", file);
    json_put_str(&json, "release", earlier->release);
    json_put_list(&json, "settings");
    for (const char *at = earlier->settings; *at != 0; at += strspn(at, "\n")) {
        size_t len = strcspn(at, "\n");

        json_put_text(&json, NULL, span_make(at, len));
        at += len;
    }
    json_list_end(&json);
    if (!earlier->bug) {
        snprintf(line, sizeof(line), "release %s", earlier->release);
        json_put_str(&json, "add_line", line);
    }
    json_map_end(&json);
}
