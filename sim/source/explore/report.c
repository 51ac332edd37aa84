#include "sim/source/explore/jobs.h"

#include "base/ensure.h"
#include "command/json.h"
#include "sim/load/guests.h"
#include "sim/load/options.h"
#include "sim/report/closing.h"
#include "sim/report/evidence.h"
#include "sim/report/findings.h"
#include "sim/report/junit.h"
#include "sim/report/story.h"
#include "sim/source/explore/report.h"
#include "sim/source/explore/save.h"

#include <limits.h>
#include <string.h>

/* report.c - the verdict of `sim explore`, its counts and its findings. */

#define ULL(number) ((unsigned long long)(number))

struct conclusion {
    struct verdict verdict;
    char why[EXPLORE_WHY_MAX + 200];
};

/* A finding, after it was run again. */
struct shown {
    const struct explore_finding *finding;
    struct run_found found;
    struct finding_group group;
    bool reproduced;
};

static const char *const outcome_words[EXPLORE_OUTCOMES] = {
    [EXPLORE_PASSED] = "passed",
    [EXPLORE_UNDECIDED] = "undecided",
    [EXPLORE_BEYOND] = "beyond-promise",
    [EXPLORE_VIOLATED] = "violated",
};
static const char *const stage_names[EXPLORE_DEPTH_MAX] = {"singles", "pairs"};

/* ---- the verdict ---- */

static bool has_failed(const struct explore_search *search)
{
    return search->end == SEARCH_STOPPED || search->end == SEARCH_OUTPUT_FAILED ||
           search->end == SEARCH_BROKEN;
}

static const char *name_end(enum search_end end)
{
    switch (end) {
    case SEARCH_INTERRUPTED:
        return "the search was interrupted";
    case SEARCH_TIMED_OUT:
        return "the time limit was reached";
    case SEARCH_FOUND_ENOUGH:
        return "--findings ended the search";
    case SEARCH_STOPPED:
    case SEARCH_OUTPUT_FAILED:
    case SEARCH_BROKEN:
        return "the search failed";
    case SEARCH_COMPLETE:
        break;
    }
    UNREACHABLE();
}

static void put_incomplete(const struct explore_search *search, struct text *why)
{
    bool in_pairs = search->stages[0].done == search->stages[0].units;
    const struct explore_stage *stage = &search->stages[in_pairs ? 1 : 0];

    text_str(why, name_end(search->end));
    text_format(why, " after %u%% of the %s",
                (uint32_t)(stage->units == 0 ? 0 : stage->done * 100 / stage->units),
                in_pairs ? "pairs" : "single faults");
    if (stage->done > 0 && !has_failed(search)) {
        text_str(why, "; the rest of them would take ");
        explore_put_remaining(stage, why);
    }
}

static bool was_off(const struct explore_tally *sum, uint32_t check)
{
    return check < SCN_CHECKS_MAX && (sum->checks_on >> check & 1) == 0;
}

/* Some checks apply only to some files, such as those with Byzantine servers. */
static bool most_checks_were_off(const struct guest *guest, const struct explore_tally *sum)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < guest->check_count; i++) {
        count += was_off(sum, i) ? 1 : 0;
    }
    return 2 * count > guest->check_count;
}

/* The reason why runs without a violation prove too little; false if there is none. */
static bool put_undecided(const struct explore_search *search, const struct explore_tally *sum,
                          struct text *why)
{
    const struct explore_plan *plan = explore_get_plan(search->explore);

    if (sum->outcomes[EXPLORE_BEYOND] > 0 && plan->loss_line != 0) {
        text_format(why,
                    "some runs failed, but line %u destroys data, so the extra fault may exceed "
                    "what the protocol promises to survive; examine the findings",
                    plan->loss_line);
    } else if (sum->outcomes[EXPLORE_BEYOND] > 0) {
        text_str(why, "some runs failed, but with more Byzantine servers than the protocol "
                      "tolerates; examine the findings");
    } else if (sum->outcomes[EXPLORE_UNDECIDED] > 0) {
        text_str(why, "no run failed, but some have no verdict");
    } else if (sum->failed_first > 0) {
        text_str(why, "a single fault passed at first, but not when it was repeated for the pairs; "
                      "use `sim twice` to check that the protocol is deterministic");
    } else if (plan->unjudged[0] != 0) {
        text_format(why, "no check was violated, but the recovery cannot be judged: %s",
                    plan->unjudged);
    } else if (!plan->has_checks) {
        text_str(why, "every run recovered, but safety was not tested, because the protocol has no "
                      "checks; add `always` or `never` lines below an `at end` line");
    } else if (most_checks_were_off(search->guest, sum)) {
        text_str(why, "every run recovered, but most of the protocol's checks were off");
    }
    return why->len > 0;
}

/* The run with the ending alone does not count as a pass, since it has no extra fault. */
static bool has_only_known(const struct explore_plan *plan, const struct explore_tally *sum)
{
    const uint64_t known = sum->outcomes[EXPLORE_KNOWN];

    return known > 0 && known + plan->control.outcomes[EXPLORE_PASSED] == sum->runs;
}

/* Only the search knows some of the reasons. It writes the first one that applies to `why`. */
static void gather(const struct explore_search *search, const struct explore_tally *sum,
                   struct verdict_facts *facts, struct text *why)
{
    const struct explore_plan *plan = explore_get_plan(search->explore);
    uint64_t violated = sum->outcomes[EXPLORE_VIOLATED];

    if (plan->state != EXPLORE_READY) {
        facts->worst = CLI_USAGE;
        if (plan->state == EXPLORE_FAILS_ALONE) {
            text_str(why, "the file does not pass `sim run`, so no fault was injected: ");
        }
        text_str(why, plan->why);
    } else if (violated > 0) {
        facts->worst = CLI_VIOLATED;
        text_format(why, "%llu %s failed", ULL(violated), violated == 1 ? "run" : "runs");
        if (search->end != SEARCH_COMPLETE) {
            text_str(why, "; ");
            put_incomplete(search, why);
        }
    } else if (search->end != SEARCH_COMPLETE) {
        *(has_failed(search) ? &facts->broken : &facts->incomplete) = why->at;
        put_incomplete(search, why);
    } else if (has_only_known(plan, sum)) {
        facts->untested = why->at;
        text_str(why, "every run has ended at a known finding; leave out its faults with --faults");
    } else if (sum->finding_count == 0 && search->stages[0].tally.runs == 0) {
        facts->untested = why->at;
        text_str(why, "no event in the window allows one of the faults; the file's run ends at ");
        scenario_print_time(why, (int64_t)plan->length_us);
    } else if (sum->finding_count == 0 && sum->no_effect + 1 == sum->runs) {
        facts->untested = why->at;
        text_str(why, "none of the faults had an effect; use other --faults or a wider --window");
    } else if (put_undecided(search, sum, why)) {
        facts->undecided = why->at;
    } else if (sum->outcomes[EXPLORE_KNOWN] > 0) {
        text_str(why,
                 "apart from the known findings, no check was violated, and every run recovered");
    } else {
        text_str(why, "no check was violated, and every run recovered");
    }
}

static void decide(const struct explore_search *search, const struct explore_tally *sum,
                   struct conclusion *conclusion)
{
    const struct explore_settings *settings = search->settings;
    const struct explore_plan *plan = explore_get_plan(search->explore);
    struct verdict_facts facts = {.guest = search->guest,
                                  .evidence = &sum->evidence,
                                  .strict = settings->limits.strict,
                                  .warned = settings->warned || plan->warning[0] != 0};
    struct verdict *verdict = &conclusion->verdict;
    struct text why;

    facts.warned = guests_end(settings->limits.strict) || facts.warned;
    if (plan->state == EXPLORE_READY && plan->warning[0] != 0) {
        fprintf(cli_message(), "%s: warning: %s\n", settings->file, plan->warning);
    }
    text_init(&why, conclusion->why, sizeof(conclusion->why));
    gather(search, sum, &facts, &why);
    cli_conclude(&facts, settings->file, verdict);
    verdict->why = verdict->refused ? "warnings are errors" : conclusion->why;
    verdict->word = plan->state == EXPLORE_FAILS_ALONE ? "FAILS-ALONE" : verdict->word;
}

/* ---- findings ---- */

/* The entries of --known, with their numbers of runs. */
static void count_known(const struct explore_search *search, const struct explore_tally *sum,
                        struct known_findings *known)
{
    *known = search->settings->limits.known;
    for (uint32_t i = 0; i < known->count; i++) {
        known->at[i].worlds = sum->known[i];
    }
}

/* Empty if the run has no verdict. */
static const char *title_of(const struct shown *shown, char title[FINDING_TITLE_BYTES])
{
    return shown->group.result == RUN_UNDECIDED ? "" : finding_group_title(&shown->group, title);
}

static void print_finding(FILE *out, const struct explore_search *search, const struct shown *shown)
{
    const struct explore_finding *finding = shown->finding;
    char buffer[512];
    char title[FINDING_TITLE_BYTES];
    struct text text;

    fprintf(out, "  %s, in %llu %s: ", outcome_words[finding->outcome], ULL(finding->runs),
            finding->runs == 1 ? "run" : "runs");
    if (!shown->reproduced) {
        fprintf(out, "the run ended differently when it was repeated; use `sim twice` on it\n");
    } else if (finding->outcome == EXPLORE_UNDECIDED) {
        fprintf(out, "%s\n", shown->found.why);
    } else {
        fprintf(out, "%s: %s\n", shown->found.check, shown->found.why);
    }
    for (uint32_t i = 0; i < finding->depth; i++) {
        text_init(&text, buffer, sizeof(buffer));
        explore_describe(search->explore, &finding->faults[i], &text);
        fprintf(out, "    %s %s\n", i == 0 ? "with" : " and", buffer);
    }
    if (finding->depth == 0) {
        fprintf(out, "    with the ending alone, without an extra fault\n");
    }
    if (title_of(shown, title)[0] != 0) {
        fprintf(out, "    title: %s\n", title);
    }
    cli_story_print(out, &shown->group.story, CLI_STORY_REST);
}

static void print_file(FILE *out, const struct finding_group *group)
{
    char buffer[4 * sizeof(group->file)];
    struct text word;

    if (group->file[0] != 0) {
        text_init(&word, buffer, sizeof(buffer));
        cli_shell_word(&word, group->file);
        fprintf(out, "    again: %s %s\n", cli_again("run"), buffer);
    }
}

static void json_finding(struct json *json, const struct explore_search *search,
                         const struct shown *shown)
{
    const struct explore_finding *finding = shown->finding;
    char title[FINDING_TITLE_BYTES];

    json_put_map(json, NULL);
    json_put_str(json, "outcome", outcome_words[finding->outcome]);
    json_put_u64(json, "runs", finding->runs);
    json_put_bool(json, "reproduced", shown->reproduced);
    json_put_str(json, "check", shown->found.check == NULL ? "" : shown->found.check);
    json_put_str(json, "why", shown->found.why);
    json_put_str(json, "title", title_of(shown, title));
    json_put_list(json, "faults");
    for (uint32_t i = 0; i < finding->depth; i++) {
        char buffer[512];
        struct text text;

        text_init(&text, buffer, sizeof(buffer));
        explore_describe(search->explore, &finding->faults[i], &text);
        json_put_str(json, NULL, buffer);
    }
    json_list_end(json);
    cli_story_json(json, &shown->group.story);
    if (shown->group.file[0] != 0) {
        json_put_str(json, "file", shown->group.file);
    }
    json_map_end(json);
}

/* Print them as text if `json` is NULL. False if a file could not be written. */
static bool report_findings(const struct explore_search *search, const struct explore_tally *sum,
                            struct json *json, char first_saved[PATH_MAX])
{
    bool good = true;

    for (uint32_t i = 0; i < sum->finding_count; i++) {
        struct shown shown = {.finding = &sum->findings[i]};

        shown.reproduced =
            explore_replay(search->explore, shown.finding, &shown.found, &shown.group);
        if (json == NULL) {
            print_finding(stdout, search, &shown);
            fflush(stdout); /* shrinking may take minutes */
        }
        if (search->settings->limits.save != NULL) {
            good = explore_save(search, shown.finding, &shown.group) && good;
        }
        if (i == 0) {
            snprintf(first_saved, PATH_MAX, "%s", shown.group.file);
        }
        if (json != NULL) {
            json_finding(json, search, &shown);
        } else {
            print_file(stdout, &shown.group);
        }
        if (junit_details() != NULL) {
            print_finding(junit_details(), search, &shown);
            print_file(junit_details(), &shown.group);
        }
    }
    return good;
}

/* ---- what was tried ---- */

static void print_time(const char *before, uint64_t time_us)
{
    printf("%s%s", before, scenario_time_text((int64_t)time_us).at);
}

static void print_kinds(uint32_t kinds)
{
    const char *before = "";

    for (uint32_t kind = 0; kind < EXPLORE_KINDS; kind++) {
        if ((kinds >> kind & 1) != 0) {
            printf("%s%s", before, explore_kind_names[kind]);
            before = ", ";
        }
    }
}

static uint64_t window_end_us(const struct explore_search *search)
{
    const struct explore_options *options = &search->settings->options;
    uint64_t length_us = explore_get_plan(search->explore)->length_us;

    return options->until_us < length_us || options->from_us > length_us ? options->until_us
                                                                         : length_us;
}

static void print_scope(const struct explore_search *search)
{
    const struct explore_settings *settings = search->settings;
    const struct explore_options *options = &settings->options;

    printf("%s: %llu events", settings->file, ULL(explore_get_plan(search->explore)->events));
    print_time(" from ", options->from_us);
    print_time(" to ", window_end_us(search));
    if (options->seed != 0) {
        printf(", with seed %llu", ULL(options->seed));
    }
    fputs("\n  faults:  ", stdout);
    print_kinds(options->kinds);
    for (uint32_t i = 0; i < options->duration_count; i++) {
        print_time(i == 0 ? "; each for " : ", ", options->durations_us[i]);
    }
    if (settings->depth > 1 && options->gap_us != UINT64_MAX) {
        print_time("; the second at most ", options->gap_us);
        fputs(" after the first", stdout);
    }
    if (settings->excepted != 0) {
        fputs("\n  omitted: ", stdout);
        print_kinds(settings->excepted);
        fputs(" (the protocol's `except` line)", stdout);
    }
    if (explore_get_plan(search->explore)->relaxed > 0) {
        printf(
            "\n  dropped: %u of the file's expectations, since a fault may break them; lines below "
            "`at end` are kept",
            explore_get_plan(search->explore)->relaxed);
    }
    fputs("\n", stdout);
}

static void print_stage(const struct explore_stage *stage, const char *name)
{
    const struct explore_tally *tally = &stage->tally;

    printf("  %s:%*s %llu points: %llu run, %llu skipped as equivalent, %llu skipped on a stopped "
           "server\n",
           name, (int)(7 - strlen(name)), "", ULL(tally->points), ULL(tally->runs),
           ULL(tally->equivalent), ULL(tally->inapplicable));
    printf("           %llu run%s in which the fault had no effect, %llu in which a line of the "
           "file never completed; took %llu.%llu s\n",
           ULL(tally->no_effect), cli_plural(tally->no_effect), ULL(tally->unfinished),
           ULL(stage->wall_us / 1000000), ULL(stage->wall_us % 1000000 / 100000));
}

static void json_stage(struct json *json, const struct explore_stage *stage, const char *name)
{
    const struct explore_tally *tally = &stage->tally;

    json_put_map(json, name);
    json_put_bool(json, "complete", stage->done == stage->units);
    json_put_u64(json, "points", tally->points);
    json_put_u64(json, "runs", tally->runs);
    json_put_u64(json, "equivalent", tally->equivalent);
    json_put_u64(json, "inapplicable", tally->inapplicable);
    json_put_u64(json, "no_effect", tally->no_effect);
    json_put_u64(json, "unfinished", tally->unfinished);
    json_put_u64(json, "copied", tally->copied);
    json_put_u64(json, "violated", tally->outcomes[EXPLORE_VIOLATED]);
    json_put_u64(json, "beyond_promise", tally->outcomes[EXPLORE_BEYOND]);
    json_put_u64(json, "undecided", tally->outcomes[EXPLORE_UNDECIDED]);
    json_put_u64(json, "known", tally->outcomes[EXPLORE_KNOWN]);
    json_put_hex(json, "fingerprint", tally->fingerprint, 16);
    json_put_seconds(json, "wall_seconds", stage->wall_us);
    json_map_end(json);
}

static void json_scope(struct json *json, const struct explore_search *search)
{
    const struct explore_options *options = &search->settings->options;

    json_put_u64(json, "seed", options->seed);
    json_put_u64(json, "events", explore_get_plan(search->explore)->events);
    json_put_list(json, "faults");
    for (uint32_t kind = 0; kind < EXPLORE_KINDS; kind++) {
        if ((options->kinds >> kind & 1) != 0) {
            json_put_str(json, NULL, explore_kind_names[kind]);
        }
    }
    json_list_end(json);
    if (options->duration_count > 0) {
        json_put_list(json, "for_seconds");
        for (uint32_t i = 0; i < options->duration_count; i++) {
            json_put_seconds(json, NULL, options->durations_us[i]);
        }
        json_list_end(json);
    }
    json_put_list(json, "window_seconds");
    json_put_seconds(json, NULL, options->from_us);
    json_put_seconds(json, NULL, window_end_us(search));
    json_list_end(json);
    if (search->settings->depth > 1 && options->gap_us != UINT64_MAX) {
        json_put_seconds(json, "gap_seconds", options->gap_us);
    }
}

/* This and report_text return false if a file could not be written. */
static bool report_json(const struct explore_search *search, const struct explore_tally *sum,
                        const struct verdict *verdict, bool searched)
{
    struct json json = json_begin_file(stdout);
    struct known_findings known;
    bool saved;

    json_put_str(&json, "file", search->settings->file);
    json_put_str(&json, "verdict", verdict->word);
    json_put_i64(&json, "exit", verdict->exit_code);
    json_put_str(&json, "why", verdict->why);
    json_put_bool(&json, "interrupted", search->end == SEARCH_INTERRUPTED);
    json_put_bool(&json, "timed_out", search->end == SEARCH_TIMED_OUT);
    json_scope(&json, search);
    if (searched) {
        for (uint32_t i = 0; i < search->settings->depth; i++) {
            json_stage(&json, &search->stages[i], stage_names[i]);
        }
        json_put_list(&json, "checks_off");
        for (uint32_t i = 0; i < search->guest->check_count; i++) {
            if (was_off(sum, i)) {
                json_put_str(&json, NULL, search->guest->checks[i].name);
            }
        }
        json_list_end(&json);
        json_put_u64(&json, "expectations_not_tested", explore_get_plan(search->explore)->relaxed);
        cli_evidence_json(&json, search->guest, &sum->evidence);
    }
    json_put_list(&json, "findings");
    saved = report_findings(search, sum, &json, (char[PATH_MAX]){0});
    json_list_end(&json);
    count_known(search, sum, &known);
    findings_json_known(&json, &known);
    json_end_line(&json);
    return saved;
}

/* After a pass, the next search has pairs of faults, and then another seed. */
static void put_next(const struct explore_search *search, const struct closing *closing,
                     struct text *command)
{
    const struct explore_settings *settings = search->settings;
    const bool passed = closing->verdict->exit_code == CLI_OK && !closing->interrupted;
    const bool searches = passed || closing->failed > 0 || search->end != SEARCH_COMPLETE;
    const uint64_t seed = settings->options.seed + (passed && settings->depth > 1 ? 1 : 0);

    text_format(command, "%s ", cli_again(searches ? "explore" : "run"));
    cli_shell_word(command, settings->file);
    if (seed != 0) {
        text_format(command, " --seed %llu", ULL(seed));
    }
    if (searches) {
        text_format(command, "%s%s%s%s", settings->scope, settings->limits.known_options,
                    passed || settings->depth > 1 ? " --pairs" : "",
                    closing->failed > 0 ? " --save findings" : "");
    }
}

static void print_closing(const struct explore_search *search, const struct explore_tally *sum,
                          const struct verdict *verdict, const char *first_saved)
{
    char buffer[CLI_TESTED_BYTES + SEARCH_KNOWN_OPTIONS_BYTES + (size_t)2 * PATH_MAX];
    const struct closing closing = {.verdict = verdict,
                                    .evidence = &sum->evidence,
                                    .worlds = sum->runs,
                                    .failed = sum->outcomes[EXPLORE_VIOLATED],
                                    .known = sum->outcomes[EXPLORE_KNOWN],
                                    .interrupted = search->end == SEARCH_INTERRUPTED,
                                    .next = buffer};
    struct text next;

    text_init(&next, buffer, sizeof(buffer));
    if (first_saved[0] != 0) {
        text_format(&next, "%s ", cli_again("run"));
        cli_shell_word(&next, first_saved);
    } else {
        put_next(search, &closing, &next);
    }
    closing_print(&closing);
}

static bool report_text(const struct explore_search *search, const struct explore_tally *sum,
                        const struct verdict *verdict, bool searched)
{
    const struct explore_settings *settings = search->settings;
    const struct verdict unsaved = {.exit_code = CLI_USAGE, .word = "INVALID"};
    char first_saved[PATH_MAX] = "";
    struct known_findings known;
    uint32_t off = 0;
    bool saved;

    if (searched) {
        print_scope(search);
        for (uint32_t i = 0; i < settings->depth; i++) {
            print_stage(&search->stages[i], stage_names[i]);
        }
        for (uint32_t i = 0; i < search->guest->check_count; i++) {
            if (was_off(sum, i)) {
                printf("%s%s", off++ == 0 ? "  checks that were off in every run: " : ", ",
                       search->guest->checks[i].name);
            }
        }
        fputs(off > 0 ? "\n" : "", stdout);
    }
    count_known(search, sum, &known);
    findings_print_known(stdout, &known);
    saved = report_findings(search, sum, NULL, first_saved);
    if (sum->finding_count > 0 && settings->limits.save == NULL) {
        fputs("  --save DIR writes each finding as a scenario file\n", stdout);
    }
    printf("%s: %s%s%s: %s\n", settings->file,
           cli_colour(stdout, verdict->exit_code == CLI_OK ? CLI_GREEN : CLI_RED), verdict->word,
           cli_colour(stdout, CLI_PLAIN), verdict->why);
    print_closing(search, sum, saved ? verdict : &unsaved, first_saved);
    return saved;
}

int explore_report(const struct explore_search *search)
{
    const struct explore_settings *settings = search->settings;
    const struct explore_plan *plan = explore_get_plan(search->explore);
    bool searched = plan->state == EXPLORE_READY && plan->control.finding_count == 0;
    struct explore_tally sum = plan->control;
    struct conclusion conclusion;
    struct verdict verdict;
    bool saved;

    for (uint32_t i = 0; i < EXPLORE_DEPTH_MAX; i++) {
        explore_tally_join(&sum, &search->stages[i].tally);
    }
    decide(search, &sum, &conclusion);
    verdict = conclusion.verdict;
    saved = (settings->limits.json ? report_json : report_text)(search, &sum, &verdict, searched);
    junit_case(settings->file, verdict.exit_code, verdict.why,
               cli_wall_us() - search->state.start_us);
    return saved ? verdict.exit_code : cli_worse(verdict.exit_code, CLI_USAGE);
}
