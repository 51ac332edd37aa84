/* confirm_report.c - says whether a saved finding still fails, as text and as JSON. */
#include "sim/campaign/confirm.h"

#include "sim/load/options.h"
#include "sim/report/stacks.h"
#include "sim/report/story.h"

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
    text_format(&command, "%s --nearby %llu..%llu", ask->known_options, (llu)result->last + 1,
                ((llu)result->last + 1) * (MORE_WORLDS + 1));
    return buffer->at;
}

/* A world in which the check judged nothing could not have failed. */
static uint64_t expected_failures(const struct confirmation *result)
{
    return nearby_expected_failures(result->rate, result->judged);
}

/* Leaves `why` empty if the evidence of a pass is strong. */
static void put_weakness(const struct confirm_ask *ask, const struct confirmation *result,
                         struct text *why)
{
    if (result->verdict != CONFIRM_PASSED || !ask->scenario->traits.has_programs) {
        return;
    }
    if (result->rate.tried == 0) {
        text_str(why, "it is unknown how often these worlds failed; `sim shrink` measures that "
                      "with the programs that have the bug");
    } else if (result->passed > 2 * result->judged) {
        text_format(why, "the check had nothing to judge in %llu of these worlds",
                    (llu)(result->passed - result->judged));
    } else if (result->idle_line != 0) {
        text_format(why,
                    "the fault in line %u had no effect in any of these worlds, so they may no "
                    "longer reach the bug",
                    result->idle_line);
    } else if (expected_failures(result) < NEARBY_FAILURES_ENOUGH) {
        text_format(
            why,
            "the bug could have passed these worlds by chance; %u of %u failed when it was saved",
            result->rate.failed, result->rate.tried);
    }
}

/* ---- text ---- */

static void print_world(FILE *out, const struct confirm_failure *failure)
{
    if (failure->number == 0) {
        fputs("the reported world", out);
    } else {
        fprintf(out,
                failure->of_reported ? "world %llu near the reported one" : "nearby world %llu",
                (llu)failure->number);
    }
}

static void print_notes(FILE *out, const struct confirm_ask *ask, const struct confirmation *result)
{
    uint64_t unlisted = result->others;
    struct command command;

    for (uint32_t i = 0; i < result->note_count; i++) {
        const struct confirm_failure *note = &result->notes[i];

        fputs("  note: another failure in ", out);
        print_world(out, note);
        if (note->count > 1) {
            fprintf(out, " and %llu more", (llu)note->count - 1);
        }
        fprintf(out, ": %s\n    %s\n", note->title, command_for(ask, result, note, &command));
        unlisted -= note->count;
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
    struct command command;
    char weakness[200];
    struct text why;

    text_init(&why, weakness, sizeof(weakness));
    put_weakness(ask, result, &why);
    if (result->reported_passed || result->passed_near_reported > 0) {
        fprintf(out, "%s passed%s", ask->scenario->file,
                result->reported_passed ? " in the reported world" : "");
        if (result->passed_near_reported > 0) {
            fprintf(out,
                    result->reported_passed ? ", and in %llu near that"
                                            : " in %llu near the reported world",
                    (llu)result->passed_near_reported);
        }
        fputc('\n', out);
    }
    if (!ask->scenario->traits.has_programs) {
        return;
    }
    fprintf(out, "%s %spassed%s %llu nearby world%s", ask->scenario->file,
            cli_colour(out, why.len == 0 ? CLI_GREEN : CLI_YELLOW), cli_colour(out, CLI_PLAIN),
            (llu)result->passed, cli_plural(result->passed));
    if (result->rate.tried > 0) {
        fprintf(out, ", of which about %llu would have failed before",
                (llu)expected_failures(result));
    }
    fputc('\n', out);
    if (why.len > 0) {
        fprintf(out, "  weak evidence: %s\n  more worlds: %s\n", weakness,
                command_for_more(ask, result, &command));
    }
}

static void print_failure(FILE *out, const struct confirm_ask *ask,
                          const struct confirmation *result)
{
    const struct confirm_failure *failure = &result->failure;
    struct command command;

    fprintf(out, "%s %sSTILL FAILS%s", ask->scenario->file, cli_colour(out, CLI_RED),
            cli_colour(out, CLI_PLAIN));
    if (!failure->of_reported && failure->number == 0) {
        fputc('\n', out); /* its run has been printed */
        return;
    }
    fputs(" in ", out);
    print_world(out, failure);
    fprintf(out, ": %s\n", failure->title);
    cli_story_print(out, &result->story, CLI_STORY_ALL);
    fprintf(out, "  timeline: %s\n", command_for(ask, result, failure, &command));
    cli_stacks_advise(out, &result->story, command.at);
}

void confirm_print(FILE *out, const struct confirm_ask *ask, const struct confirmation *result)
{
    print_notes(out, ask, result);
    switch (result->verdict) {
    case CONFIRM_PASSED:
        print_pass(out, ask, result);
        break;
    case CONFIRM_STILL_FAILS:
        print_failure(out, ask, result);
        break;
    case CONFIRM_OTHER_FAILURE:
        fprintf(out, "%s fails in another way than it did, so it cannot confirm a fix\n",
                ask->scenario->file);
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
                                           [CONFIRM_INCOMPLETE] = "incomplete"};
    struct command command;
    char weakness[200];
    struct text why;

    text_init(&why, weakness, sizeof(weakness));
    put_weakness(ask, result, &why);
    json_put_map(fixes, NULL);
    json_put_str(fixes, "file", ask->scenario->file);
    json_put_str(fixes, "verdict", verdicts[result->verdict]);
    json_put_str(fixes, "command",
                 result->verdict != CONFIRM_PASSED
                     ? command_for(ask, result, &result->failure, &command)
                 : why.len > 0 ? command_for_more(ask, result, &command)
                               : "");
    json_put_u64(fixes, "worlds", result->passed);
    json_put_u64(fixes, "expected_failures", expected_failures(result));
    json_put_str(fixes, "weak", weakness);
    json_put_bool(fixes, "reported", result->reported_passed);
    json_put_u64(fixes, "near_reported", result->passed_near_reported);
    json_put_u64(fixes, "known", result->known);
    json_notes(fixes, ask, result);
    json_map_end(fixes);
    if (result->failure.of_reported || result->failure.number > 0) {
        json_put_map(findings, NULL);
        json_world(findings, ask, result, &result->failure);
        cli_story_json(findings, &result->story);
        json_map_end(findings);
    }
}
