#include "sim/runner/review/runner_story.h"

#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_obligations.h"
#include "sim/runner/faults/runner_log.h"
#include "sim/runner/runner_hooks.h"

/* ---- faults ---- */

/* "cut c1 -> all for 5s, before c1 receives REPLY" */
static void put_fault(const struct run *run, const struct run_fault *fault,
                      struct run_story_line *into)
{
    const struct scn_line *line = fault->line;
    const struct scn_line *head =
        line == NULL || line->kind != SCN_ACTION ? NULL : &run->scenario->lines[line->parent];
    struct text text;

    into->at_us = fault->at_us;
    text_init(&text, into->process, sizeof(into->process));
    text_str(&text, run_process_name(run, fault->process));
    text_init(&text, into->text, sizeof(into->text));
    run_put_printable(line == NULL ? span_text(fault->word) : line->action->words, &text);
    for (uint32_t i = 0; head != NULL && head->pattern != NULL && i < head->token_count; i++) {
        text_str(&text, i == 0 ? ", " : span_is(head->tokens[i].text, ",") ? "" : " ");
        run_put_printable(head->tokens[i].text, &text);
    }
}

static void tell_faults(const struct run *run, struct run_story *story)
{
    const struct run_fault *last[RUN_STORY_LINES];
    uint32_t count = 0;

    for (uint32_t i = 0; i < run_fault_count(run) && run_fault_at(run, i)->at_us <= story->at_us;
         i++) {
        if (run_fault_at(run, i)->line == NULL ||
            run_is_met(run, run_fault_at(run, i)->line->number, 0)) {
            last[count++ % RUN_STORY_LINES] = run_fault_at(run, i);
        }
    }
    story->earlier_faults = count < RUN_STORY_LINES ? 0 : count - RUN_STORY_LINES;
    for (uint32_t i = story->earlier_faults; i < count; i++) {
        put_fault(run, last[i % RUN_STORY_LINES], &story->faults[story->fault_count++]);
    }
}

/* ---- blame ---- */

static bool has_verb(const struct scenario *scenario, const char *name)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_action *action = scenario->lines[i].action;

        if (action != NULL && action->verb != NULL && strcmp(action->verb->name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* The last fault of this kind before the failure, or with SCN_END, the last that destroys data. */
static const struct run_fault *last_fault(const struct run *run, const struct run_story *story,
                                          enum scn_fault kind)
{
    for (uint32_t i = run_fault_count(run); i-- > 0;) {
        const struct scn_line *line = run_fault_at(run, i)->line;
        const struct scn_verb *verb = line == NULL ? NULL : line->action->fault;

        if (verb != NULL && run_fault_at(run, i)->at_us <= story->at_us &&
            run_is_met(run, line->number, 0) &&
            (kind == SCN_END ? verb->destroys_data : verb->fault == kind)) {
            return run_fault_at(run, i);
        }
    }
    return NULL;
}

static const char *blame_line(const struct run *run, const struct scn_line *line)
{
    if (line->condition.words.len == 0 || line->kind == SCN_WHEN) {
        return "";
    }
    return run->client_count > 0 && run->scenario->guest->service == NULL ? "" : RUN_BLAME_SERVERS;
}

static const char *blame_check(const struct run *run, const struct run_found *found,
                               const struct run_story *story, struct text *advice)
{
    const struct scenario *scenario = run->scenario;
    const struct run_fault *loss = last_fault(run, story, SCN_END);

    if (strcmp(found->check, RUN_CHECKER) == 0) {
        return "";
    }
    if (loss != NULL && scenario->guest->maker != NULL && !run->options.generated &&
        !has_verb(scenario, "forgive") && !has_verb(scenario, "expendable")) {
        text_format(advice,
                    "line %u destroys data that the servers had promised to keep; `forgive SERVER` "
                    "excuses that for a minority, and `allow-fork` for the whole ensemble",
                    loss->line->number);
        return RUN_BLAME_SCENARIO;
    }
    if (strcmp(found->check, "responsive") == 0) {
        text_str(advice, RUN_ADVICE_RECOVERY);
    } else if (loss != NULL && scenario->guest->maker == NULL) {
        text_format(advice,
                    "`%s` destroys data; leave it out unless the servers claim to survive that",
                    loss->line->action->fault->name);
    }
    return found->process != SIM_NONE && run->processes[found->process].client &&
                   scenario->guest->service == NULL && scenario->guest->maker == NULL
               ? ""
               : RUN_BLAME_SERVERS;
}

/* The server of the finding, or the only one that it names. `responsive` names only those that
 * were allowed to fail, and the last one that a client has tried. */
static uint32_t named_server(const struct run *run, const struct run_found *found)
{
    struct guest_set named = {0};

    if (found->process < run->server_count) {
        return found->process;
    }
    for (uint32_t p = 0; p < run->server_count && strcmp(found->check, "responsive") != 0; p++) {
        if (run_text_names(found->why, run_process_name(run, p))) {
            guest_set_add(&named, p);
        }
    }
    return guest_set_count(&named) == 1 ? guest_set_next(&named, 0) : SIM_NONE;
}

static void tell_suspect(const struct run *run, const struct run_found *found,
                         struct run_story *story)
{
    uint32_t process = named_server(run, found);
    struct text text;

    story->since_us = found->at_us;
    if (run->hooks != NULL) {
        run->hooks->suspect(run, found, &process, &story->since_us);
    }
    text_init(&text, story->process, sizeof(story->process));
    text_str(&text, run_process_name(run, process));
}

const struct run_story *run_tell_story(struct run *run, const struct run_report *report)
{
    struct run_story *story;
    struct run_found found;
    struct text advice;
    struct text text;
    const char *blame;

    if (!run_is_failure(report->result) || report->result == RUN_INVALID || run->failed ||
        !run_get_found(report, &found) || (story = run_get(run, sizeof(*story))) == NULL) {
        return NULL;
    }
    story->at_us = found.at_us;
    text_init(&text, story->what, sizeof(story->what));
    text_format(&text, "%s%s%s", found.line == 0 ? found.check : "", found.line == 0 ? ": " : "",
                found.why);
    text_init(&text, story->features, sizeof(story->features));
    text_span(&text, run->scenario->common_args[SCN_CLUSTER_FEATURES].text);
    tell_suspect(run, &found, story);
    tell_faults(run, story);
    text_init(&advice, story->advice, sizeof(story->advice));
    blame = found.line == 0 ? blame_check(run, &found, story, &advice)
                            : blame_line(run, &run->scenario->lines[found.line - 1]);
    text_init(&text, story->blame, sizeof(story->blame));
    text_str(&text, blame);
    if (run->hooks != NULL) {
        run->hooks->tell(run, report, &found, story);
    }
    return story;
}
