/* confirm_report.c - says whether a saved finding still fails, as text and as JSON. */
#include "sim/source/nearby/confirm.h"

#include "sim/load/options.h"
#include "sim/report/stacks.h"
#include "sim/report/story.h"
#include "sim/scenario/violated.h"

#include <string.h>

#define WHY_BYTES     (2 * RUN_NOOP_WHY_MAX + 100u)
#define COMMAND_BYTES (CLI_TESTED_BYTES + 6 * PATH_MAX)
#define MORE_WORLDS   4u /* times as many */

typedef unsigned long long llu;

struct command {
    char at[COMMAND_BYTES];
};

static void put_run(const char *file, struct command *buffer, struct text *command)
{
    text_init(command, buffer->at, sizeof(buffer->at));
    text_format(command, "%s ", cli_again("run"));
    cli_shell_word(command, file);
}

static const char *file_of(const struct confirm_ask *ask, const struct confirmation *result,
                           const struct confirm_failure *failure)
{
    return failure->of_reported ? result->reported : ask->scenario->file;
}

static const char *command_for(const struct confirm_ask *ask, const struct confirmation *result,
                               const struct confirm_failure *failure, struct command *buffer)
{
    struct text command;

    put_run(file_of(ask, result, failure), buffer, &command);
    if (failure->number > 0) {
        text_format(&command, " --nearby %llu", (llu)failure->number);
    }
    return buffer->at;
}

static const char *command_for_more(const struct confirm_ask *ask,
                                    const struct confirmation *result, struct command *buffer)
{
    struct text command;

    put_run(ask->scenario->file, buffer, &command);
    text_format(&command, "%s --nearby %llu..%llu", ask->limits->known_options,
                (llu)result->last + 1, ((llu)result->last + 1) * (MORE_WORLDS + 1));
    return buffer->at;
}

/* The failure that has decided the verdict; NULL if there is none. */
static const struct confirm_failure *deciding(const struct confirmation *result)
{
    return result->verdict == CONFIRM_STILL_FAILS     ? &result->again
           : result->verdict == CONFIRM_OTHER_FAILURE ? &result->other
                                                      : NULL;
}

static void put_world(const struct confirm_failure *failure, struct text *text)
{
    if (failure->number == 0) {
        text_str(text, failure->of_reported ? "the reported world" : "its own world");
    } else {
        text_format(text,
                    failure->of_reported ? "world %llu near the reported one" : "nearby world %llu",
                    (llu)failure->number);
    }
}

static void put_lack(const struct obligation *lack, struct text *why)
{
    if (lack->line != 0) {
        text_format(why, "line %u: ", lack->line);
    }
    text_str(why, lack->why);
}

static void put_set_aside(const struct confirm_tally *nearby, struct text *why)
{
    const llu failed = (llu)nearby->known + nearby->others;

    text_format(
        why,
        "%llu of %llu nearby worlds were set aside, and they may be the ones that reach the "
        "bug: %llu with known findings, %llu with other failures, and %llu in which the "
        "service did not work again",
        failed + nearby->unserved, failed + nearby->passed, (llu)nearby->known, (llu)nearby->others,
        (llu)nearby->unserved);
}

static bool has_set_aside(const struct confirmation *result)
{
    return result->nearby.known + result->nearby.others + result->nearby.unserved > 0;
}

/* Leaves `why` empty if the evidence of a pass is strong. */
static void put_weakness(const struct confirm_ask *ask, const struct confirmation *result,
                         struct text *why)
{
    const struct confirm_tally *nearby = &result->nearby;

    if (result->only_warned) {
        put_world(&result->warning.world, why);
        text_format(why, " has a warning: %s", result->warning.why);
    } else if (result->verdict == CONFIRM_UNTESTED) {
        if (result->lacks_everywhere) {
            put_lack(&result->lack, why);
        } else if (has_set_aside(result)) {
            put_set_aside(nearby, why);
        } else {
            text_str(why, "the file fails with a known finding, which may hide the bug");
        }
    } else if (result->verdict != CONFIRM_PASSED || !ask->scenario->traits.has_programs) {
        return;
    } else if (result->rate.tried == 0) {
        text_str(why, "it is unknown how often these worlds failed; `sim shrink` measures that "
                      "with the programs that have the bug");
    } else if (nearby->passed > 2 * nearby->counted) {
        text_format(why, "%llu of these worlds do not count; ",
                    (llu)(nearby->passed - nearby->counted));
        put_lack(&result->lack, why);
    } else if (confirm_expected_failures(result) < NEARBY_FAILURES_ENOUGH) {
        text_format(
            why,
            "the bug could have passed these worlds by chance; %u of %u failed when it was saved",
            result->rate.failed, result->rate.tried);
    }
}

/* ---- text ---- */

static void print_world(FILE *out, const struct confirm_failure *failure)
{
    char buffer[WHY_BYTES];
    struct text world;

    text_init(&world, buffer, sizeof(buffer));
    put_world(failure, &world);
    fputs(buffer, out);
}

static void print_notes(FILE *out, const struct confirm_ask *ask, const struct confirmation *result)
{
    uint64_t unlisted = result->others;
    struct command command;

    for (uint32_t i = 0; i < result->note_count; i++) {
        const struct confirm_failure *note = &result->notes[i];

        unlisted -= note->count;
        if (result->other.count > 0 && strcmp(note->title, result->other.title) == 0) {
            continue; /* the answer names it */
        }
        fputs("  note: another failure in ", out);
        print_world(out, note);
        if (note->count > 1) {
            fprintf(out, " and %llu more", (llu)note->count - 1);
        }
        fprintf(out, ": %s\n    %s\n", note->title, command_for(ask, result, note, &command));
    }
    if (unlisted > 0) {
        fprintf(out, "  note: further failures in %llu world%s\n", (llu)unlisted,
                cli_plural(unlisted));
    }
    if (result->known > 0) {
        fprintf(out, "  note: known findings in %llu world%s\n", (llu)result->known,
                cli_plural(result->known));
    }
}

static void print_pass(FILE *out, const struct confirm_ask *ask, const struct confirmation *result)
{
    const bool has_nearby = ask->scenario->traits.has_programs;
    struct command command;
    char weakness[WHY_BYTES];
    struct text why;

    text_init(&why, weakness, sizeof(weakness));
    put_weakness(ask, result, &why);
    fprintf(out, "%s %spassed%s", ask->scenario->file,
            cli_colour(out, why.len == 0 ? CLI_GREEN : CLI_YELLOW), cli_colour(out, CLI_PLAIN));
    if (has_nearby) {
        fprintf(out, " %llu nearby world%s", (llu)result->nearby.passed,
                cli_plural(result->nearby.passed));
    }
    if (has_nearby && result->rate.tried > 0) {
        fprintf(out, ", of which about %llu would have failed before",
                (llu)confirm_expected_failures(result));
    }
    if (result->reported_passed) {
        fputs(has_nearby ? ", and the reported world" : " in the reported world", out);
    }
    if (result->passed_near_reported > 0) {
        fprintf(out,
                result->reported_passed ? " with %llu near it"
                                        : ", and %llu worlds near the reported one",
                (llu)result->passed_near_reported);
    }
    fputc('\n', out);
    if (why.len > 0) {
        fprintf(out, "  weak evidence: %s\n  more worlds: %s\n", weakness,
                command_for_more(ask, result, &command));
    }
}

static const char *remedy_for(const struct confirmation *result)
{
    const char *code = result->lack.code;

    if (!result->lacks_everywhere) {
        return "fix those failures first";
    }
    if (strcmp(code, RUN_FIX_NO_WORKLOAD) == 0) {
        return "if the system works, lengthen the workload and the `run` line of the file";
    }
    if (strcmp(code, RUN_FIX_NO_SERVICE) == 0 || strcmp(code, RUN_FIX_NOT_JUDGED) == 0) {
        return "see whether the system works at all, and whether this build has that check";
    }
    return "if your fix has removed what that line needs, aim it at the new behaviour, or retire "
           "the "
           "finding: delete its files, and search again. If the bug does not need the line, add "
           "`optional` to it";
}

static void print_untested(FILE *out, const struct confirm_ask *ask,
                           const struct confirmation *result)
{
    struct command command;
    char reason[WHY_BYTES];
    struct text why;

    text_init(&why, reason, sizeof(reason));
    put_weakness(ask, result, &why);
    fprintf(out, "%s %sconfirms no fix%s, because ", ask->scenario->file,
            cli_colour(out, ask->limits->strict ? CLI_RED : CLI_YELLOW),
            cli_colour(out, CLI_PLAIN));
    if (result->only_warned) {
        fprintf(out, "%s\n  timeline: %s\n", reason,
                command_for(ask, result, &result->warning.world, &command));
    } else {
        fprintf(out, "no evidence remains: %s\n  %s\n", reason, remedy_for(result));
    }
}

static void print_details(FILE *out, const struct confirm_ask *ask,
                          const struct confirmation *result, const struct confirm_failure *failure)
{
    struct command command;

    if (failure == deciding(result) && result->story.what[0] != 0) {
        cli_story_print(out, &result->story, CLI_STORY_ALL);
    }
    fprintf(out, "  timeline: %s\n", command_for(ask, result, failure, &command));
    cli_stacks_advise(out, &result->story, command.at);
}

static void print_again(FILE *out, const struct confirm_ask *ask, const struct confirmation *result)
{
    fprintf(out, "%s %sSTILL FAILS%s", ask->scenario->file, cli_colour(out, CLI_RED),
            cli_colour(out, CLI_PLAIN));
    if (confirm_is_file(&result->again)) {
        fputc('\n', out); /* its run has been printed */
        return;
    }
    fputs(" in ", out);
    print_world(out, &result->again);
    fprintf(out, ": %s\n", result->again.title);
    print_details(out, ask, result, &result->again);
    if (result->again_is_known) {
        fputs("  note: --known lists this title, so it does not change the exit code\n", out);
    }
}

static void print_other(FILE *out, const struct confirm_ask *ask, const struct confirmation *result)
{
    const struct span was = violated_title(&ask->scenario->finding);

    fprintf(out, "%s %sfails in another way%s in ", ask->scenario->file, cli_colour(out, CLI_RED),
            cli_colour(out, CLI_PLAIN));
    print_world(out, &result->other);
    if (result->other.count > 1) {
        fprintf(out, " and %llu more", (llu)result->other.count - 1);
    }
    fprintf(out, ", so it cannot confirm a fix\n  saved: %.*s\n  now:   %s\n", (int)was.len,
            (const char *)was.at, result->other.title);
    if (!confirm_is_file(&result->other)) { /* that run has been printed */
        print_details(out, ask, result, &result->other);
    }
    fputs("  if that is another bug, write its title into a file, and add --known FILE\n", out);
}

void confirm_print(FILE *out, const struct confirm_ask *ask, const struct confirmation *result)
{
    print_notes(out, ask, result);
    if (result->other.count > 0) {
        print_other(out, ask, result);
    }
    switch (result->verdict) {
    case CONFIRM_PASSED:
        print_pass(out, ask, result);
        break;
    case CONFIRM_STILL_FAILS:
        print_again(out, ask, result);
        break;
    case CONFIRM_OTHER_FAILURE:
        break;
    case CONFIRM_UNTESTED:
        print_untested(out, ask, result);
        break;
    case CONFIRM_INCOMPLETE:
        fprintf(out, "%s confirms no fix, because not all of its worlds have run\n",
                ask->scenario->file);
        break;
    }
}

/* ---- JSON ---- */

static void json_world(struct json *json, const struct confirm_ask *ask,
                       const struct confirmation *result, const struct confirm_failure *failure)
{
    struct command command;

    json_put_str(json, "kind",
                 failure->result == RUN_DEFECT      ? "defect"
                 : failure->result == RUN_UNDECIDED ? "undecided"
                                                    : "check");
    json_put_str(json, "check", failure->name);
    json_put_str(json, "title", failure->title);
    json_put_u64(json, "seed", failure->seed);
    json_put_str(json, "file", file_of(ask, result, failure));
    json_put_u64(json, "nearby", failure->number);
    json_put_str(json, "command", command_for(ask, result, failure, &command));
}

static void json_notes(struct json *json, const struct confirm_ask *ask,
                       const struct confirmation *result)
{
    json_put_list(json, "notes");
    for (uint32_t i = 0; i < result->note_count; i++) {
        json_put_map(json, NULL);
        json_world(json, ask, result, &result->notes[i]);
        json_put_u64(json, "count", result->notes[i].count);
        json_map_end(json);
    }
    json_list_end(json);
}

void confirm_json(struct json *fixes, struct json *findings, const struct confirm_ask *ask,
                  const struct confirmation *result)
{
    static const char *const verdicts[] = {[CONFIRM_PASSED] = "passed",
                                           [CONFIRM_STILL_FAILS] = "still-fails",
                                           [CONFIRM_OTHER_FAILURE] = "other-failure",
                                           [CONFIRM_UNTESTED] = "untested",
                                           [CONFIRM_INCOMPLETE] = "incomplete"};
    const struct confirm_failure *failure = deciding(result);
    struct command command;
    char weakness[WHY_BYTES];
    struct text why;

    text_init(&why, weakness, sizeof(weakness));
    put_weakness(ask, result, &why);
    json_put_map(fixes, NULL);
    json_put_str(fixes, "file", ask->scenario->file);
    json_put_str(fixes, "verdict", verdicts[result->verdict]);
    json_put_str(fixes, "command",
                 failure != NULL       ? command_for(ask, result, failure, &command)
                 : result->only_warned ? command_for(ask, result, &result->warning.world, &command)
                 : result->verdict != CONFIRM_PASSED
                     ? command_for(ask, result, &(struct confirm_failure){0}, &command)
                 : why.len > 0 ? command_for_more(ask, result, &command)
                               : "");
    json_put_str(fixes, "title", failure == NULL ? "" : failure->title);
    json_put_u64(fixes, "worlds", result->nearby.passed);
    json_put_u64(fixes, "counted", result->nearby.counted);
    json_put_u64(fixes, "expected_failures", confirm_expected_failures(result));
    json_put_str(fixes, "weak", weakness);
    json_put_bool(fixes, "reported", result->reported_passed);
    json_put_u64(fixes, "near_reported", result->passed_near_reported);
    json_put_u64(fixes, "known", result->known);
    json_notes(fixes, ask, result);
    json_map_end(fixes);
    if (failure != NULL && !confirm_is_file(failure)) {
        json_put_map(findings, NULL);
        json_world(findings, ask, result, failure);
        cli_story_json(findings, &result->story);
        json_map_end(findings);
    }
}
