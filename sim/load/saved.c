#include "sim/load/saved.h"

#include "base/quantity.h"
#include "command/command.h"
#include "sim/inspect/checker.h"
#include "sim/load/host.h"
#include "sim/load/options.h"
#include "sim/programs/programs.h"
#include "sim/scenario/violated.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#define NEEDS            "# The replay needs: "
#define RATE             "# Nearby worlds that fail in the same way: "
#define WORLDS           "# Nearby worlds that a fix must pass: "
#define OLD_RATE         "# Other seeds that fail in the same way: " /* up to release 0.7 */
#define UNUSUAL          "# No run has failed without these kinds of faults:"
#define EXPLORED         "# Found by `sim explore` in "
#define EXPLORED_FAILURE "# Failure: "

#define COUNT_MAX 1000000u

struct span saved_comment(const struct scenario *scenario, const char *start)
{
    const size_t len = strlen(start);

    for (uint32_t i = 0; i < scenario->line_count && scenario->lines[i].kind == SCN_BLANK; i++) {
        const struct span comment = text_trim(scenario->lines[i].comment);

        if (comment.len > len && memcmp(comment.at, start, len) == 0) {
            return span_make(comment.at + len, comment.len - len);
        }
    }
    return span_text("");
}

static struct span take_word(struct span *rest)
{
    struct span word = span_make(rest->at, 0);

    while (word.len < rest->len && strchr(" ,.", rest->at[word.len]) == NULL) {
        word.len++;
    }
    *rest = word.len == rest->len
                ? span_text("")
                : text_trim(span_make(rest->at + word.len + 1, rest->len - word.len - 1));
    return word;
}

/* ---- what it needs ---- */

void saved_put_needs(FILE *out, const struct scenario *scenario)
{
    const struct programs *programs = programs_of(&scenario->traits);
    bool any = false;

    for (uint32_t i = 0; i < programs->count; i++) {
        if (cli_host.programs->runs(scenario, i)) {
            fprintf(out, "%s--program %s", any ? ", " : NEEDS, programs->commands[i].name);
            any = true;
        }
    }
    if (checker_command() != NULL) {
        fprintf(out, "%s--check", any ? ", " : NEEDS);
        any = true;
    }
    fputs(any ? ".\n" : "", out);
}

bool saved_has_needs(const struct scenario *scenario)
{
    return saved_comment(scenario, NEEDS).len > 0;
}

bool saved_path(const char *file, const char *ending, char *path, size_t capacity)
{
    const size_t len = strlen(file);

    return len > 4 && strcmp(file + len - 4, ".scn") == 0 &&
           (size_t)snprintf(path, capacity, "%.*s%s", (int)len - 4, file, ending) < capacity;
}

static bool find_programs(const char *file, char path[PATH_MAX])
{
    return saved_path(file, ".programs", path, PATH_MAX) && access(path, R_OK) == 0;
}

static bool refuse_without(const struct scenario *scenario, struct span name)
{
    char path[PATH_MAX];
    char buffer[2 * PATH_MAX];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_str(&why, "this saved finding needs --program ");
    text_quoted(&why, name);
    text_str(&why, "=COMMAND");
    if (find_programs(scenario->file, path)) {
        text_str(&why, "; for the commands with which it was found, add --programs ");
        cli_shell_word(&why, path);
    }
    cli_error(scenario->file, buffer);
    return false;
}

bool saved_needs_are_met(const struct scenario *scenario)
{
    struct span rest = saved_comment(scenario, NEEDS);

    while (rest.len > 0) {
        const struct span word = take_word(&rest);

        if (span_is(word, "--check") && checker_command() == NULL) {
            cli_error(scenario->file, "this finding was saved with a checker, and may pass without "
                                      "it; add --check COMMAND");
            return false;
        }
        if (span_is(word, "--program")) {
            const struct span name = take_word(&rest);

            if (programs_find(programs_of(&scenario->traits), name) == NULL) {
                return refuse_without(scenario, name);
            }
        }
    }
    return true;
}

void saved_put_command(const char *file, struct text *command)
{
    const struct programs *programs = cli_traits().programs;
    char path[PATH_MAX];

    if (programs->count == 0 || !cli_host.programs->has_saved_commands(file) ||
        !find_programs(file, path)) {
        text_format(command, "%s ", cli_again("run"));
        cli_shell_word(command, file);
        return;
    }
    text_format(command, "%srun ", cli_program.sim);
    cli_shell_word(command, file);
    text_str(command, " --programs ");
    cli_shell_word(command, path);
    if (programs->memory_mib != PROGRAM_MEMORY_MIB) {
        text_format(command, " --program-memory %llu", (unsigned long long)programs->memory_mib);
    }
    for (uint32_t i = 0; i < programs->accepted_count; i++) {
        text_str(command, " --accept-unsupported ");
        cli_shell_word(command, programs->accepted[i]);
    }
    if (checker_command() != NULL) {
        text_str(command, " --check ");
        cli_shell_word(command, checker_command());
    }
}

/* ---- what it gives ---- */

bool saved_is_compared(const struct scenario *scenario)
{
    return scenario->traits.has_commands && saved_comment(scenario, SAVED_FINGERPRINT).len > 0;
}

void saved_compare(const struct scenario *scenario, uint64_t fingerprint)
{
    struct span rest = saved_comment(scenario, SAVED_FINGERPRINT);
    uint64_t saved;

    if (saved_is_compared(scenario) && text_parse_hex(take_word(&rest), &saved) == ERR_OK &&
        saved != fingerprint) {
        fprintf(cli_message(),
                "%s: note: this replay differs from the saved run: its fingerprint is %016llx "
                "instead of %016llx\n",
                scenario->file, (unsigned long long)fingerprint, (unsigned long long)saved);
    }
}

/* ---- what it has violated ---- */

/* A comment of the user's may also begin with "Violates", so the origin must be there too. */
struct span saved_violation(const struct scenario *scenario)
{
    if (scenario->must != NULL || saved_comment(scenario, "# Found by ").len +
                                          saved_comment(scenario, "# Shrunk from ").len +
                                          saved_comment(scenario, NEEDS).len ==
                                      0) {
        return span_text("");
    }
    return saved_comment(scenario, saved_comment(scenario, EXPLORED).len > 0 ? EXPLORED_FAILURE
                                                                             : SAVED_VIOLATES);
}

bool saved_is_violated_again(struct span violated, const struct run_report *report)
{
    if (!run_is_failure(report->result)) {
        return false;
    }
    for (uint32_t i = 0; i < report->verdict_count; i++) {
        if (report->verdicts[i].mark == RUN_FAILED &&
            violated_is_line(violated, report->verdicts[i].line)) {
            return true;
        }
    }
    if (report->found) {
        const char *why = report->finding.why;

        /* The line number and the values of a guest's assertion change with its code. */
        return violated_is(violated, report->finding.assertion ? span_make(why, strcspn(why, ":"))
                                                               : span_text(report->finding.check));
    }
    return violated_is(violated, span_text(report->stuck_line != 0 ? "progress" : report->defect));
}

bool saved_is_judged(const struct scenario *scenario, const struct evidence *evidence)
{
    const struct guest *guest = scenario->guest;

    /* A fixed program never reports an assertion that must be unreachable. */
    if (violated_is(scenario->violated, span_text(OUTPUT_ASSERTION_CHECK))) {
        return true;
    }
    for (uint32_t i = 0; i < guest->check_count && i < EVIDENCE_CHECKS; i++) {
        if (violated_is(scenario->violated, span_text(guest->checks[i].name))) {
            return evidence->judged[i].all > 0;
        }
    }
    return true; /* an expectation is an obligation of each run */
}

void saved_put_unusual(FILE *out, uint32_t unusual)
{
    if (unusual == 0) {
        return;
    }
    fputs(UNUSUAL, out);
    for (uint32_t i = 0; run_unusual_faults[i].kind != NULL; i++) {
        if ((unusual >> i & 1) != 0) {
            fprintf(out, " %s", run_unusual_faults[i].kind);
        }
    }
    fputs(".\n", out);
}

uint32_t saved_unusual(const struct scenario *scenario)
{
    uint32_t unusual = 0;

    for (uint32_t i = 0; run_unusual_faults[i].kind != NULL; i++) {
        unusual |= span_contains(saved_comment(scenario, UNUSUAL), run_unusual_faults[i].kind)
                       ? 1u << i
                       : 0;
    }
    return unusual;
}

/* ---- its nearby worlds ---- */

void saved_put_plan(FILE *out, struct saved_plan plan)
{
    if (plan.rate.tried > 0) {
        fprintf(out, RATE "%u of %u.\n" WORLDS "%u.\n", plan.rate.failed, plan.rate.tried,
                plan.worlds);
    }
}

static bool take_count(struct span *rest, uint32_t *count)
{
    uint64_t number;

    *rest = text_trim(*rest);
    if (text_parse_u64(take_word(rest), &number) != ERR_OK || number > COUNT_MAX) {
        return false;
    }
    *count = (uint32_t)number;
    return true;
}

struct saved_plan saved_plan(const struct scenario *scenario)
{
    struct span rest = saved_comment(scenario, RATE);
    struct saved_plan plan = {0};

    rest = rest.len > 0 ? rest : saved_comment(scenario, OLD_RATE);
    if (!take_count(&rest, &plan.rate.failed) || !span_is(take_word(&rest), "of") ||
        !take_count(&rest, &plan.rate.tried) || plan.rate.failed > plan.rate.tried) {
        plan.rate = (struct nearby_rate){0};
    }
    plan.worlds = nearby_count(plan.rate, 0);
    rest = saved_comment(scenario, WORLDS);
    if (rest.len > 0 && !take_count(&rest, &plan.worlds)) {
        fprintf(cli_message(),
                "%s: note: the comment with the number of nearby worlds has no number from 0 to "
                "%u, so %u run\n",
                scenario->file, COUNT_MAX, plan.worlds);
    }
    return plan;
}

struct nearby_rules saved_nearby_rules(const struct scenario *scenario)
{
    struct span rest = saved_comment(scenario, SAVED_FAILED_AT);
    struct nearby_rules rules = {.violated = saved_violation(scenario)};
    int64_t failed_us;

    rules.own_workload = rules.violated.len == 0 || saved_comment(scenario, EXPLORED).len > 0 ||
                         saved_comment(scenario, SAVED_OWN_WORKLOAD).len > 0;
    /* A checker judges the end of the run, which must then stay where it is. */
    if (checker_command() == NULL && quantity_read_time(take_word(&rest), false, &failed_us)) {
        rules.failed_us = (uint64_t)failed_us;
    }
    return rules;
}
