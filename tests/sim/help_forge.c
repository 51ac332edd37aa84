#include "sim/help_forge.h"

#include "base/array.h"
#include "sim/runner/runner.h"
#include "sim/scenario/measure.h"

#include <check.h>
#include <stdio.h>
#include <string.h>

#define TEXT_MAX  8192u
#define VERBS_MAX 128u

static struct {
    const struct guest *real;
    struct guest guest; /* the real one, with the added verbs */
    struct guest_verb verbs[VERBS_MAX];
    void (*tamper)(struct guest_run *run);
    bool honest; /* the added verbs do nothing */
    uint32_t hidden_process;
    struct span hidden;
} forge;

/* ---- verbs ---- */

static uint32_t trace_kind(struct span name)
{
    for (uint32_t i = 0; i < forge.real->trace_event_count; i++) {
        if (span_is(name, forge.real->trace_events[i].name)) {
            return forge.real->trace_events[i].kind;
        }
    }
    return UINT32_MAX;
}

void forge_trace(struct guest_run *run, uint32_t process, const struct effect *effect)
{
    forge.real->trace(run, &(struct sim_event){.at = SIM_AT_TRACE,
                                               .now_us = sim_now(run->sim),
                                               .process = process,
                                               .peer = SIM_NONE,
                                               .effect = effect});
}

static enum err run_forge(struct guest_run *run, const struct guest_call *call)
{
    const struct effect effect = {.kind = FX_TRACE,
                                  .id = trace_kind(call->values[0].text),
                                  .a = (uint64_t)call->values[1].number,
                                  .b = (uint64_t)call->values[2].number,
                                  .c = (uint64_t)call->values[3].number,
                                  .bytes = call->values[4].text};

    ck_assert_uint_ne(effect.id, UINT32_MAX);
    if (!forge.honest) {
        forge_trace(run, call->process, &effect);
    }
    return ERR_OK;
}

static enum err run_hide(struct guest_run *run, const struct guest_call *call)
{
    (void)run;
    forge.hidden_process = forge.honest ? SIM_NONE : call->process;
    forge.hidden = call->values[0].text;
    return ERR_OK;
}

static enum err run_tamper(struct guest_run *run, const struct guest_call *call)
{
    (void)call;
    if (!forge.honest) {
        forge.tamper(run);
    }
    return ERR_OK;
}

static const struct guest_param forge_params[] = {
    {.name = "NOTE", .kind = GUEST_WORD},
    {.name = "A", .kind = GUEST_NUMBER, .flags = GUEST_OPTIONAL, .standard = "0"},
    {.name = "B", .kind = GUEST_NUMBER, .flags = GUEST_OPTIONAL, .standard = "0"},
    {.name = "C", .kind = GUEST_NUMBER, .flags = GUEST_OPTIONAL, .standard = "0"},
    {.name = "text", .kind = GUEST_TEXT, .flags = GUEST_KEYED, .standard = ""},
};

/* A verb is either for servers or for clients, so the clients' verbs have other names. */
static const struct guest_verb added_verbs[] = {
    {"forge", GUEST_ON_SERVER, false, false, forge_params, 5, "forge {NOTE}", run_forge},
    {"client-forge", GUEST_ON_CLIENT, false, false, forge_params, 5, "forge {NOTE}", run_forge},
    {"hide", GUEST_ON_SERVER, false, false, forge_params, 1, "hide {NOTE}", run_hide},
    {"client-hide", GUEST_ON_CLIENT, false, false, forge_params, 1, "hide {NOTE}", run_hide},
    {"tamper", GUEST_ON_NONE, false, false, NULL, 0, "tamper with the run", run_tamper},
};

/* ---- the guest ---- */

static void filter_trace(struct guest_run *run, const struct sim_event *event)
{
    if (event->process != forge.hidden_process || event->effect->id != trace_kind(forge.hidden)) {
        forge.real->trace(run, event);
    }
}

static enum sim_verdict filter_tap(struct guest_run *run, const struct sim_event *event)
{
    if (event->at == SIM_AT_SEND && event->process == forge.hidden_process &&
        event->record != NULL && span_is(forge.hidden, event->record->name)) {
        return SIM_GO;
    }
    return forge.real->tap(run, event);
}

static struct scenario *parse(const struct guest *guest, const char *text)
{
    const struct guest *guests[] = {&forge.guest};
    struct scenario *scenario;

    ck_assert_uint_le(guest->verb_count + ARRAY_COUNT(added_verbs), VERBS_MAX);
    memcpy(forge.verbs, guest->verbs, guest->verb_count * sizeof(*guest->verbs));
    memcpy(forge.verbs + guest->verb_count, added_verbs, sizeof(added_verbs));
    forge.real = guest;
    forge.guest = *guest;
    forge.guest.variant = NULL; /* which would select the real guest again */
    forge.guest.verbs = forge.verbs;
    forge.guest.verb_count += ARRAY_COUNT(added_verbs);
    forge.guest.trace = filter_trace;
    forge.guest.tap = guest->tap == NULL ? NULL : filter_tap;
    ck_assert_msg(scenario_parse("forged.scn", span_text(text), guests, 1, &scenario) == ERR_OK,
                  "line %u: %s", scenario->problems[0].line, scenario->problems[0].text);
    return scenario;
}

static void play(struct run *run, bool honest, struct run_report *report)
{
    ck_assert_ptr_nonnull(run);
    forge.honest = honest;
    forge.hidden_process = SIM_NONE;
    run_play(run, &(struct run_options){.seed = 0}, report);
    ck_assert_msg(report->defect[0] == 0, "%s", report->defect);
    ck_assert_msg(report->stuck_line == 0 || report->found, "line %u waits", report->stuck_line);
}

/* ---- checks ---- */

void forge_expect_violation(const struct guest *guest, const struct forge_case *test)
{
    struct scenario *scenario = parse(guest, test->text);
    struct run *run = run_make(scenario);
    struct run_report report;

    forge.tamper = test->tamper;
    play(run, true, &report);
    ck_assert_msg(report.result == RUN_GOOD, "%s (%s): the honest run fails: %s", test->check,
                  test->why, report.finding.why);

    play(run, false, &report);
    ck_assert_msg(report.result == RUN_VIOLATED && report.found, "%s (%s) is not violated: %s",
                  test->check, test->why, report.finding.why);
    ck_assert_msg(strcmp(report.finding.check, test->check) == 0 &&
                      strstr(report.finding.why, test->why) != NULL,
                  "%s (%s): found %s (%s)", test->check, test->why, report.finding.check,
                  report.finding.why);
    run_drop(run);
    scenario_drop(scenario);
}

bool forge_has_case(const struct forge_case *cases, size_t count, const char *check)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(cases[i].check, check) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- conditions ---- */

/* Add a line for each condition of the list, and return their number. */
static uint32_t add_expectations(char text[TEXT_MAX], const char *head, const char *list)
{
    uint32_t count = 0;

    for (; *list != 0; count++) {
        size_t len = strcspn(list, ";");
        size_t used = strlen(text);

        ck_assert_int_lt(
            snprintf(text + used, TEXT_MAX - used, "%s expect %.*s\n", head, (int)len, list),
            (int)(TEXT_MAX - used));
        list += len + (list[len] == ';');
    }
    return count;
}

/* The expectations of the case are the last lines: first those that hold, from `first_line` on,
 * then the others, from `violated_line` on. */
struct parsed {
    struct scenario *scenario;
    uint32_t first_line, violated_line;
};

static struct parsed parse_conditions(const struct guest *guest,
                                      const struct forge_conditions *test)
{
    /* A violated check ends the run before `finally` is evaluated. */
    const char *head = strstr(test->text, "must fail") == NULL ? "finally" : "always";
    struct parsed parsed = {.first_line = 1};
    char text[TEXT_MAX];

    snprintf(text, sizeof(text), "%s", test->text);
    for (const char *at = text; *at != 0; at++) {
        parsed.first_line += *at == '\n';
    }
    parsed.violated_line = parsed.first_line + add_expectations(text, head, test->holding);
    add_expectations(text, head, test->violated);
    parsed.scenario = parse(guest, text);
    return parsed;
}

void forge_expect_conditions(const struct guest *guest, const struct forge_conditions *test)
{
    struct parsed parsed = parse_conditions(guest, test);
    struct run *run = run_make(parsed.scenario);
    struct run_report report;

    play(run, false, &report);
    for (uint32_t i = 0; i < report.verdict_count; i++) {
        const struct run_verdict *verdict = &report.verdicts[i];
        struct span words = verdict->line->condition.words;
        bool must_hold = verdict->line->number < parsed.violated_line;

        ck_assert_msg(verdict->mark == (must_hold ? RUN_HELD : RUN_FAILED), "`%.*s` %s: %s %s",
                      (int)words.len, (const char *)words.at,
                      must_hold ? "does not hold" : "is not violated", verdict->why,
                      report.finding.why);
    }
    run_drop(run);
    scenario_drop(parsed.scenario);
}

/* Distinguishes the conditions of one kind. */
static uint32_t index_of(const struct scn_condition *condition)
{
    if (condition->kind == SCN_IF_MEASURE) {
        return condition->measure->kind;
    }
    return condition->kind == SCN_IF_GUEST ? condition->index : 0;
}

static void expect_condition(const struct parsed *cases, size_t count, enum scn_condition_kind kind,
                             uint32_t index, const char *name)
{
    bool seen[2] = {false, false};

    for (size_t i = 0; i < count; i++) {
        for (uint32_t j = 0; j < cases[i].scenario->line_count; j++) {
            const struct scn_line *line = &cases[i].scenario->lines[j];

            if (line->number >= cases[i].first_line && line->kind != SCN_BLANK &&
                !line->condition.negated && line->condition.kind == kind &&
                index_of(&line->condition) == index) {
                seen[line->number >= cases[i].violated_line] = true;
            }
        }
    }
    ck_assert_msg(seen[0], "add a case in which the condition `%s` holds", name);
    ck_assert_msg(seen[1], "add a case in which the condition `%s` is violated", name);
}

/* The built-in conditions of a kind, separated by bars; NULL past the last kind. The compiler
 * requires a case for each new kind. */
static const char *kind_name(enum scn_condition_kind kind)
{
    switch (kind) {
    case SCN_IF_GUEST:
        return "";
    case SCN_IF_STATE:
        return "ROLE is STATE";
    case SCN_IF_SAME:
        return "ROLE == ROLE";
    case SCN_IF_DIFFER:
        return "ROLE != ROLE";
    case SCN_IF_FATE:
        return "OP is FATE";
    case SCN_IF_CHECKS:
        return "CHECK";
    case SCN_IF_MEASURE:
        return SCN_MEASURE_WORDS;
    }
    return NULL;
}

void forge_expect_all_conditions(const struct guest *guest, const struct forge_conditions *cases,
                                 size_t count, bool built_in)
{
    struct parsed parsed[32];

    ck_assert_uint_le(count, ARRAY_COUNT(parsed));
    for (size_t i = 0; i < count; i++) {
        parsed[i] = parse_conditions(guest, &cases[i]);
    }
    for (uint32_t i = 0; i < guest->condition_count; i++) {
        expect_condition(parsed, count, SCN_IF_GUEST, i, guest->conditions[i].name);
    }
    for (enum scn_condition_kind kind = 0; built_in && kind_name(kind) != NULL; kind++) {
        const char *names = kind_name(kind);

        for (uint32_t i = 0; *names != 0; i++) {
            size_t len = strcspn(names, "|");
            char name[32];

            snprintf(name, sizeof(name), "%.*s", (int)len, names);
            expect_condition(parsed, count, kind, i, name);
            names += len + (names[len] == '|');
        }
    }
    for (size_t i = 0; i < count; i++) {
        scenario_drop(parsed[i].scenario);
    }
}

void forge_expect_guest(const struct forge_guest *test)
{
    const struct guest *guest = test->guest;

    for (size_t i = 0; i < test->check_count; i++) {
        forge_expect_violation(guest, &test->checks[i]);
    }
    for (uint32_t i = 0; i < guest->check_count; i++) {
        ck_assert_msg(forge_has_case(test->checks, test->check_count, guest->checks[i].name),
                      "add a case that violates the check `%s`", guest->checks[i].name);
    }
    for (size_t i = 0; i < test->condition_count; i++) {
        forge_expect_conditions(guest, &test->conditions[i]);
    }
    forge_expect_all_conditions(guest, test->conditions, test->condition_count, false);
}
