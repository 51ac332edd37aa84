/* runner_story.c - collects the faults and the output that led to a failure, and blames a party. */
#include "sim/runner/output/output.h"

#include "sim/programs/symptoms.h"
#include "sim/runner/builtin.h"
#include "sim/runner/exits.h"

#define FAULTS_KEPT    4096u
#define INVOLVED_MAX   4u
#define ID_BYTES_LEAST 4u /* longer than the usual name of a process */
#define SERVERS        "servers"
#define CLIENTS        "clients"
#define SCENARIO       "scenario"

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

    if (role != NULL && run->output.has_program &&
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

/* ---- the programs involved ---- */

static bool is_name_byte(char byte)
{
    return (byte >= '0' && byte <= '9') || ((byte | 0x20) >= 'a' && (byte | 0x20) <= 'z') ||
           byte == '_';
}

static bool names(const char *words, const char *name)
{
    for (const char *at = strstr(words, name); at != NULL; at = strstr(at + 1, name)) {
        if ((at == words || !is_name_byte(at[-1])) && !is_name_byte(at[strlen(name)])) {
            return true;
        }
    }
    return false;
}

/* Those that the failure names. The checks of a service name its clients, but judge its servers. */
static struct guest_set involved(const struct run *run, const struct run_found *found)
{
    bool of_servers = run->scenario->guest->service != NULL;
    struct guest_set named = {0};
    struct guest_set all = {0};

    if (run->output.has_culprit) {
        guest_set_add(&named, found->process);
        return named;
    }
    for (uint32_t p = 0; p < run->process_count; p++) {
        if (!sim_is_program(run->sim, p) || (of_servers && run->processes[p].client)) {
            continue;
        }
        if (guest_set_count(&all) < INVOLVED_MAX) {
            guest_set_add(&all, p);
        }
        if ((p == found->process || names(found->why, run_process_name(run, p))) &&
            guest_set_count(&named) < INVOLVED_MAX) {
            guest_set_add(&named, p);
        }
    }
    /* Any server may be the reason why a client waits. */
    return guest_set_count(&named) > 0 && strcmp(found->check, "responsive") != 0 ? named : all;
}

/* The first word of the message that looks like an id, such as job-17; empty if there is none. */
static struct span find_id(const char *why)
{
    for (size_t len; *why != 0; why += len + strspn(why + len, " ,;:()")) {
        len = strcspn(why, " ,;:()");
        if (len >= ID_BYTES_LEAST && strcspn(why, "0123456789") < len &&
            (*why < '0' || *why > '9')) {
            return span_make(why, len);
        }
    }
    return (struct span){0};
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

static const char *party_of(const struct run *run, const struct guest_set *who)
{
    uint32_t clients = 0;

    for (uint32_t p = guest_set_next(who, 0); p != SIM_NONE; p = guest_set_next(who, p + 1)) {
        clients += run->processes[p].client ? 1 : 0;
    }
    return clients == 0 ? SERVERS : clients == guest_set_count(who) ? CLIENTS : "";
}

/* A client may only be reporting the bug of a server, unless ZooKeeper's checks vouch for those. */
static const char *witness_of(const struct run *run, const struct guest_set *who)
{
    const char *party = guest_set_count(who) == 0 ? "" : party_of(run, who);

    return strcmp(party, CLIENTS) == 0 && run->scenario->guest->maker == NULL ? "" : party;
}

/* Two holders are nobody's bug if one of them could not run. */
static bool was_paused(const struct run *run, const struct guest_set *who, uint64_t at_us)
{
    struct guest_set paused = {0};

    for (uint32_t i = 0; i < run->output.count && run->output.entries[i].at_us < at_us; i++) {
        const struct output_entry *entry = &run->output.entries[i];

        if (entry->at == SIM_AT_PAUSE && guest_set_has(who, entry->process)) {
            guest_set_add(&paused, entry->process);
        } else if (entry->at != SIM_AT_TRACE) {
            paused.bits[entry->process / 64] &= ~(1ull << entry->process % 64);
        }
    }
    return guest_set_count(&paused) > 0;
}

static const char *blame_line(struct run *run, const struct scn_line *line,
                              const struct guest_set *who, struct run_story *story,
                              struct text *advice)
{
    const struct scn_condition *condition = &line->condition;

    if (condition->words.len == 0 || line->kind == SCN_WHEN) {
        return "";
    }
    if (strstr(story->what, OUTPUT_CLIENT_IS_BUSY) != NULL) {
        return CLIENTS;
    }
    if (!run_reads_output(run->scenario, condition)) {
        return run->client_count > 0 && run->scenario->guest->service == NULL ? "" : SERVERS;
    }
    if (run->scenario->guest->conditions[condition->index].ask == output_ask_exclusive &&
        was_paused(run, who, story->at_us)) {
        text_str(advice, "a paused program cannot give up what it holds; the option grace= of "
                         "`exclusive` excuses that, and `increasing` checks a fencing token");
        return SCENARIO;
    }
    return witness_of(run, who);
}

static const char *blame_exit(const struct run *run, const struct guest_set *who,
                              struct text *advice)
{
    text_str(advice, run->exits.advice);
    return run->exits.crashed || evidence_faults(&run->evidence) > 0 ? party_of(run, who) : "";
}

static const char *blame_check(struct run *run, const struct run_found *found,
                               const struct guest_set *who, struct run_story *story,
                               struct text *advice)
{
    const struct scenario *scenario = run->scenario;
    const struct run_fault *loss = last_fault(run, story, SCN_END);

    if (strcmp(found->check, RUN_CHECKER) == 0 ||
        strcmp(found->check, OUTPUT_ASSERTION_CHECK) == 0) {
        return witness_of(run, who);
    }
    if (strcmp(found->check, OUTPUT_EXIT_CHECK) == 0) {
        return blame_exit(run, who, advice);
    }
    if (run->output.has_culprit && run->processes[found->process].client) {
        text_str(advice, "a client program must reply within timeout_ms, if only with an error");
        return CLIENTS;
    }
    if (loss != NULL && scenario->guest->maker != NULL && !run->options.generated &&
        !has_verb(scenario, "forgive") && !has_verb(scenario, "expendable")) {
        text_format(advice,
                    "line %u destroys data that the servers had promised to keep; `forgive SERVER` "
                    "excuses that for a minority, and `allow-fork` for the whole ensemble",
                    loss->line->number);
        return SCENARIO;
    }
    if (strcmp(found->check, "responsive") == 0 || strcmp(found->check, OUTPUT_HANG_CHECK) == 0) {
        text_str(advice, "the option recovery= of the `cluster` line allows a slower recovery");
    } else if (loss != NULL && scenario->guest->maker == NULL) {
        text_format(advice,
                    "`%s` destroys data; leave it out unless the servers claim to survive that",
                    loss->line->action->fault->name);
    } else if (scenario->guest->service != NULL && run->server_count < run->process_count &&
               sim_is_program(run->sim, run->process_count - 1)) {
        text_str(advice, "this assumes that the client program reports each outcome truly");
    }
    return found->process != SIM_NONE && run->processes[found->process].client &&
                   scenario->guest->service == NULL && scenario->guest->maker == NULL
               ? ""
               : SERVERS;
}

static bool follows_ids(const struct run *run, const struct run_found *found)
{
    return found->line == 0 ? strcmp(found->check, RUN_CHECKER) == 0
                            : run_output_is_finished(
                                  run->scenario, &run->scenario->lines[found->line - 1].condition);
}

static struct run_cited cited_by(const struct run *run, const struct run_found *found)
{
    if (run->output.has_culprit) {
        return run->output.cited;
    }
    return found->line == 0 || run->verdict_of[found->line - 1] == SCN_NONE
               ? (struct run_cited){0}
               : run->verdicts[run->verdict_of[found->line - 1]].cited;
}

/* Of the conditions, only `printed` matches lines that may say different things. */
static void tell_cause(const struct run *run, const struct run_found *found,
                       struct run_story *story)
{
    const struct scenario *scenario = run->scenario;
    const uint32_t number = cited_by(run, found).lines[0];
    char room[RUN_STORY_TEXT_BYTES];
    struct text message;

    if (run->output.has_culprit) {
        memcpy(story->cause, run->output.cause, sizeof(story->cause));
        memcpy(story->details, run->output.details, sizeof(story->details));
    } else if (number != 0 &&
               scenario->guest->conditions[scenario->lines[found->line - 1].condition.index].ask ==
                   output_ask_printed) {
        text_init(&message, room, sizeof(room));
        symptom_put_message(run->output.entries[number - 1].text, &message);
        run_put_cause(room, story->cause);
    }
}

void run_put_cause(const char *words, char cause[RUN_STORY_CAUSE_BYTES])
{
    char room[RUN_STORY_TEXT_BYTES];
    struct text text;

    text_init(&text, room, sizeof(room));
    symptom_put_without_numbers(span_text(words), &text);
    text_init(&text, cause, RUN_STORY_CAUSE_BYTES);
    run_put_printable(span_text(room), &text);
}

const struct run_story *run_tell_story(struct run *run, const struct run_report *report)
{
    struct run_story *story;
    struct run_found found;
    struct guest_set who;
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
    who = involved(run, &found);
    tell_faults(run, story);
    run_tell_stalls(run, &who, story);
    tell_cause(run, &found, story);
    output_quote(run, cited_by(run, &found), &who,
                 follows_ids(run, &found) ? find_id(found.why) : (struct span){0}, story);
    text_init(&advice, story->advice, sizeof(story->advice));
    blame = found.line == 0
                ? blame_check(run, &found, &who, story, &advice)
                : blame_line(run, &run->scenario->lines[found.line - 1], &who, story, &advice);
    text_init(&text, story->blame, sizeof(story->blame));
    text_str(&text, run_tell_refusals(run, report, &who, story) ? "" : blame);
    return story;
}
