/* runner_story.c - collects the faults that led to a failure, and blames a party. */
#include "sim/runner/runner_in.h"

#include "sim/runner/builtin.h"

#define FAULTS_KEPT 4096u

struct run_fault {
    uint64_t at_us;
    const struct scn_line *line; /* NULL for a fault of the `fuzz` line */
    const char *word;
    uint32_t process; /* SIM_NONE if the line names it, or has several */
};

/* ---- faults ---- */

void run_note_fault(struct run *run, const struct scn_line *line, const char *word,
                    uint32_t process)
{
    struct run_fault *last = run->fault_count == 0 ? NULL : &run->faults[run->fault_count - 1];

    /* The line has hit the process of its event, and now hits the rest of its role. */
    if (line != NULL && process == SIM_NONE && last != NULL && last->line == line &&
        last->process != SIM_NONE && last->at_us == sim_now(run->sim)) {
        last->process = SIM_NONE;
        return;
    }
    if (run->fault_count < FAULTS_KEPT &&
        run_reserve(run, &run->faults, &run->fault_room, run->fault_count, sizeof(*run->faults))) {
        run->faults[run->fault_count++] =
            (struct run_fault){sim_now(run->sim), line, word, process};
    }
}

/* Other roles may draw a random number, or ask a guest program. */
void run_note_action(struct run *run, const struct scn_line *line, const struct run_where *where)
{
    const struct scn_roles *roles = line->action->group_count == 0 ? NULL : line->action->groups;
    const struct scn_role *role = roles == NULL || roles->count != 1 ? NULL : roles->at;
    struct guest_set set = {0};

    if (role != NULL && run->has_program &&
        (role->kind == SCN_ROLE_GUEST ||
         (role->kind == SCN_ROLE_NAME &&
          run->scenario->names[role->index].kind == SCN_NAME_BOUND))) {
        run_resolve(run, roles, where, NULL, &set);
    }
    run_note_fault(run, line, NULL,
                   guest_set_count(&set) == 1 ? guest_set_next(&set, 0) : SIM_NONE);
}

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

    for (uint32_t i = 0; i < run->fault_count && run->faults[i].at_us <= story->at_us; i++) {
        if (run->faults[i].line == NULL || run_is_met(run, run->faults[i].line->number, 0)) {
            last[count++ % RUN_STORY_LINES] = &run->faults[i];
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
    for (uint32_t i = run->fault_count; i-- > 0;) {
        const struct scn_line *line = run->faults[i].line;
        const struct scn_verb *verb = line == NULL ? NULL : line->action->fault;

        if (verb != NULL && run->faults[i].at_us <= story->at_us &&
            run_is_met(run, line->number, 0) &&
            (kind == SCN_END ? verb->destroys_data : verb->fault == kind)) {
            return &run->faults[i];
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
