#include "sim/programs/layer/blame.h"

#include "sim/programs/layer/events.h"
#include "sim/programs/layer/exits.h"
#include "sim/programs/layer/stall.h"
#include "sim/programs/layer/witness.h"
#include "sim/programs/symptoms.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_clues.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/scenario/date.h"
#include "sim/support/portable.h"
#include "sim/support/protocol_traits.h"
#include "sim/world/program.h"

#define INVOLVED_MAX   4u
#define ID_BYTES_LEAST 4u /* longer than the usual name of a process */

#define READ_ONLY "writes are refused after a disk error"

/* Is the finding about servers that do not serve? */
static bool is_outage(const struct run *run, const struct run_found *found)
{
    return found->line == 0 && run->has_program &&
           (strcmp(found->check, OUTPUT_HANG_CHECK) == 0 ||
            (strcmp(found->check, "responsive") == 0 && !output_of(run)->has_culprit));
}

/* ---- the programs involved ---- */

/* Those that the failure names. The checks of a service name its clients, but judge its servers. */
static struct guest_set involved(const struct run *run, const struct run_found *found,
                                 uint32_t blamed)
{
    bool of_servers = run->scenario->guest->service != NULL;
    struct guest_set named = {0};
    struct guest_set all = {0};

    if (output_of(run)->has_culprit) {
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
        if ((p == found->process || p == blamed ||
             run_text_names(found->why, run_process_name(run, p))) &&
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

static const char *party_of(const struct run *run, const struct guest_set *who)
{
    uint32_t clients = 0;

    for (uint32_t p = guest_set_next(who, 0); p != SIM_NONE; p = guest_set_next(who, p + 1)) {
        clients += run->processes[p].client ? 1 : 0;
    }
    return clients == 0                      ? RUN_BLAME_SERVERS
           : clients == guest_set_count(who) ? RUN_BLAME_CLIENTS
                                             : "";
}

/* A client may only be reporting the bug of a server, unless ZooKeeper's checks vouch for those. */
static const char *witness_of(const struct run *run, const struct guest_set *who)
{
    const char *party = guest_set_count(who) == 0 ? "" : party_of(run, who);

    return strcmp(party, RUN_BLAME_CLIENTS) == 0 &&
                   !protocol_traits_of(run->scenario->guest).tests_clients
               ? ""
               : party;
}

/* Two holders are nobody's bug if one of them could not run. */
static bool was_paused(const struct run *run, const struct guest_set *who, uint64_t at_us)
{
    struct guest_set paused = {0};

    for (uint32_t i = 0; i < output_of(run)->count && output_of(run)->entries[i].at_us < at_us;
         i++) {
        const struct output_entry *entry = &output_of(run)->entries[i];

        if (entry->at == SIM_AT_PAUSE && guest_set_has(who, entry->process)) {
            guest_set_add(&paused, entry->process);
        } else if (entry->at != SIM_AT_TRACE) {
            paused.bits[entry->process / 64] &= ~(1ull << entry->process % 64);
        }
    }
    return guest_set_count(&paused) > 0;
}

static void advise(struct run_story *story, const char *advice)
{
    struct text text;

    text_init(&text, story->advice, sizeof(story->advice));
    text_str(&text, advice);
}

/* The next two functions return NULL if the runner's own blame and advice stand. */

static const char *blame_line(struct run *run, const struct scn_line *line,
                              const struct guest_set *who, struct run_story *story)
{
    const struct scn_condition *condition = &line->condition;

    if (condition->words.len == 0 || line->kind == SCN_WHEN) {
        return NULL;
    }
    if (strstr(story->what, OUTPUT_CLIENT_IS_BUSY) != NULL) {
        return RUN_BLAME_CLIENTS;
    }
    if (strstr(story->what, OUTPUT_CLIENT_CRASHED) != NULL) {
        return ""; /* a fault, its own bug or a server's reply may have ended it */
    }
    if (!run_reads_output(run->scenario, condition)) {
        return NULL;
    }
    if (run->scenario->guest->conditions[condition->index].ask == output_ask_exclusive &&
        was_paused(run, who, story->at_us)) {
        advise(story, "a paused program cannot give up what it holds; the option grace= of "
                      "`exclusive` excuses that, and `increasing` checks a fencing token");
        return RUN_BLAME_SCENARIO;
    }
    return witness_of(run, who);
}

static const char *blame_check(const struct run *run, const struct run_found *found,
                               const struct guest_set *who, struct run_story *story)
{
    if (witness_is_bystander(run, found)) {
        advise(story, "");
        return story->process[0] == 0 ? "" : RUN_BLAME_SERVERS;
    }
    if (strcmp(found->check, RUN_CHECKER) == 0 ||
        strcmp(found->check, OUTPUT_ASSERTION_CHECK) == 0) {
        advise(story, "");
        return witness_of(run, who);
    }
    if (strcmp(found->check, OUTPUT_SETUP_CHECK) == 0) {
        advise(story, exits_of(run)->advice);
        return "";
    }
    if (strcmp(found->check, OUTPUT_EXIT_CHECK) == 0) {
        advise(story, exits_of(run)->advice);
        return exits_of(run)->crashed || evidence_faults(run_evidence(run)) > 0 ? party_of(run, who)
                                                                                : "";
    }
    if (output_of(run)->has_culprit && run->processes[found->process].client) {
        advise(story, "a client program must reply within timeout_ms, if only with an error");
        return RUN_BLAME_CLIENTS;
    }
    if (!is_outage(run, found) && story->advice[0] == 0 && run->scenario->guest->service != NULL &&
        run->server_count < run->process_count &&
        sim_is_program(run->sim, run->process_count - 1)) {
        advise(story, "this assumes that the client program reports each outcome truly");
    }
    return NULL;
}

/* ---- the cause ---- */

static bool follows_ids(const struct run *run, const struct run_found *found)
{
    return found->line == 0 ? strcmp(found->check, RUN_CHECKER) == 0
                            : run_output_is_finished(
                                  run->scenario, &run->scenario->lines[found->line - 1].condition);
}

static struct run_cited cited_by(const struct run *run, const struct run_found *found)
{
    if (output_of(run)->has_culprit) {
        return output_of(run)->cited;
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
    char buffer[RUN_STORY_TEXT_BYTES];
    struct text message;

    if (output_of(run)->has_culprit) {
        memcpy(story->cause, output_of(run)->cause, sizeof(story->cause));
        memcpy(story->details, output_of(run)->details, sizeof(story->details));
        text_init(&message, story->frame, sizeof(story->frame));
        run_put_printable(exits_of(run)->frame, &message);
    } else if (number != 0 &&
               scenario->guest->conditions[scenario->lines[found->line - 1].condition.index].ask ==
                   output_ask_printed) {
        text_init(&message, buffer, sizeof(buffer));
        symptom_put_message(output_of(run)->entries[number - 1].text, &message);
        run_put_cause(buffer, story->cause);
    }
}

/* The new part must fit, since it is what tells two titles apart. */
static void extend_cause(struct run_story *story, const char *part)
{
    char buffer[RUN_STORY_CAUSE_BYTES];
    struct text text;

    text_init(&text, buffer, sizeof(buffer) - strlen(part) - strlen("; "));
    run_put_printable(span_text(story->cause), &text);
    text_init(&text, story->cause, sizeof(story->cause));
    text_format(&text, "%s%s%s", buffer, buffer[0] == 0 || part[0] == 0 ? "" : "; ", part);
}

static struct output_repeat repeat_of(const struct run *run, const struct run_found *found)
{
    return output_find_repeat(run, output_of(run)->has_culprit ? found->process : SIM_NONE,
                              output_of(run)->outage.served_us);
}

static void tell_outage(const struct run *run, const struct run_found *found,
                        struct run_story *story)
{
    const struct output_repeat repeat = repeat_of(run, found);
    char shape[RUN_STORY_TEXT_BYTES];
    char part[RUN_STORY_CAUSE_BYTES / 2];
    struct text text;

    memcpy(story->errors, output_of(run)->outage.errors, sizeof(story->errors));
    extend_cause(story, output_of(run)->outage.cause);
    if (repeat.number == 0) {
        return;
    }
    output_quote_repeat(run, &repeat, story);
    text_init(&text, shape, sizeof(shape));
    symptom_put_shape(output_of(run)->entries[repeat.number - 1].text, &text);
    text_init(&text, part, sizeof(part));
    text_str(&text, OUTPUT_REPEATS "\"");
    run_put_printable(span_text(shape), &text);
    text_char(&text, '"');
    extend_cause(story, part);
}

/* A loss counts if the server has read that file, and if nothing shows that it has got over it. */
static bool follows_lost_sync(const struct run *run, const struct run_story *story,
                              uint32_t process)
{
    const struct run_life *life = &exits_of(run)->lives[process];
    const struct guest_outage *outage = &output_of(run)->outage;
    uint64_t from_us = story->conflict_count > 0 ? UINT64_MAX : life->sound_us;

    for (uint32_t i = 0; i < story->conflict_count; i++) {
        if (story->conflicts[i].client[0] != 0 && story->conflicts[i].from_us < from_us) {
            from_us = story->conflicts[i].from_us;
        }
    }
    from_us = outage->cause[0] != 0 ? outage->served_us : from_us;
    return life->lost_us > from_us && life->lost_us <= story->since_us;
}

static void tell_lost_sync(const struct run *run, const struct run_found *found,
                           struct run_story *story)
{
    story->unusual &= ~run_unusual_bit("fail-fsync");
    for (uint32_t p = 0; p < run->process_count; p++) {
        if ((!output_of(run)->has_culprit || p == found->process) &&
            follows_lost_sync(run, story, p)) {
            story->unusual |= run_unusual_bit("fail-fsync");
            extend_cause(story, OUTPUT_LOST_SYNC);
            return;
        }
    }
}

/* A server that gives the clients' error has met a disk error since its start, and no write has
 * succeeded since then. */
static bool refuses_since_disk_error(const struct run *run)
{
    const struct guest_outage *outage = &output_of(run)->outage;

    for (uint32_t p = guest_set_next(&outage->servers, 0); outage->refuses && p != SIM_NONE;
         p = guest_set_next(&outage->servers, p + 1)) {
        const struct run_life *life = &exits_of(run)->lives[p];

        if (life->now.hurt && !life->now.corrupt && life->now.hurt_us >= outage->written_us) {
            return true;
        }
    }
    return false;
}

/* Some engines do that by design. */
static void tell_read_only(const struct run *run, struct run_story *story)
{
    struct text text;

    text_init(&text, story->cause, sizeof(story->cause));
    text_str(&text, READ_ONLY);
    extend_cause(story, output_of(run)->outage.cause);
    advise(story, "if the server is meant to refuse writes until its restart, list \"" READ_ONLY
                  "\" in the file of --known");
}

void guest_explain_outage(struct guest_run *run, const struct guest_outage *outage)
{
    if (!sim_get_finding(run->sim, &(struct sim_finding){0})) {
        output_of(run_of(run))->outage = *outage;
        run_note_last_service(run_of(run), outage->served_us);
    }
}

void run_put_cause(const char *words, char cause[RUN_STORY_CAUSE_BYTES])
{
    char portable[RUN_STORY_TEXT_BYTES];
    char buffer[RUN_STORY_TEXT_BYTES];
    struct text text;

    /* Otherwise the length of a path would decide how much of the message fits. */
    text_init(&text, portable, sizeof(portable));
    portable_put(&text, span_text(words));
    text_init(&text, buffer, sizeof(buffer));
    symptom_put_without_numbers(span_text(portable), &text);
    text_init(&text, cause, RUN_STORY_CAUSE_BYTES);
    run_put_printable(span_text(buffer), &text);
}

void guest_fail_by(struct guest_run *run, const char *check, uint32_t process, const char *cause,
                   struct span why)
{
    struct run_output *output = output_of(run_of(run));

    if (sim_get_finding(run->sim, &(struct sim_finding){0})) {
        return;
    }
    guest_fail_at(run, check, process, sim_now(run->sim), why);
    output->has_culprit = sim_get_finding(run->sim, &(struct sim_finding){0});
    run_put_cause(cause, output->cause);
}

/* The only server that gives the clients' error, or else the only one that keeps complaining. */
static uint32_t suspect_of_outage(const struct run *run, const struct run_found *found)
{
    struct guest_set set = output_of(run)->outage.servers;

    set = guest_set_count(&set) == 1 ? set : repeat_of(run, found).printers;
    return guest_set_count(&set) == 1 ? guest_set_next(&set, 0) : SIM_NONE;
}

/* A failure that names no process is most likely due to a server that cannot start. */
void blame_suspect(const struct run *run, const struct run_found *found, uint32_t *process,
                   uint64_t *since_us)
{
    const struct run_life *lives = exits_of(run)->lives;
    const struct run_cited cited = cited_by(run, found);
    const uint32_t line = cited.lines[cited.lines[1] > cited.lines[0]];

    if (output_of(run)->has_culprit) {
        *process = found->process;
    } else if (line != 0) {
        *process = output_of(run)->entries[line - 1].process;
    }
    for (uint32_t p = 0; lives != NULL && p < run->process_count; p++) {
        if ((*process == p || (*process == SIM_NONE && run_keeps_failing(run, p))) &&
            lives[p].failure.at_us != 0 && lives[p].failure.at_us <= found->at_us) {
            *process = p;
            *since_us = lives[p].failure.at_us;
        }
    }
    if (*process == SIM_NONE && is_outage(run, found)) {
        *process = suspect_of_outage(run, found);
    }
    if (witness_is_bystander(run, found)) {
        *process = witness_suspect(run, found);
    }
}

static uint32_t blamed_of(const struct run *run, const struct run_story *story)
{
    for (uint32_t p = 0; p < run->process_count; p++) {
        if (strcmp(run_process_name(run, p), story->process) == 0) {
            return p;
        }
    }
    return SIM_NONE;
}

/* After a fault, a wrong clock may be the cause instead of the date. */
static bool tell_date(const struct run *run, struct run_story *story)
{
    const struct run_output *output = output_of(run);
    const struct scn_arg *date = &run->scenario->common_args[SCN_CLUSTER_DATE];
    const uint32_t count = story->fault_count == 0 ? output->count : output->count_before_faults;
    struct text text;

    for (uint32_t i = 0; i < count; i++) {
        if (symptom_is_certificate_date(output->entries[i].text)) {
            text_init(&text, story->advice, sizeof(story->advice));
            text_format(&text, "%s rejects the dates of a certificate, and the world begins on ",
                        run_process_name(run, output->entries[i].process));
            text_span(&text, date->given ? date->text : span_text(DATE_DEFAULT));
            text_str(&text, "; set date=YYYY-MM-DD on the `cluster` line to a day after the "
                            "certificate was issued, and before it expires");
            return true;
        }
    }
    return false;
}

void blame_tell(struct run *run, const struct run_report *report, const struct run_found *found,
                struct run_story *story)
{
    const uint32_t blamed = blamed_of(run, story);
    const struct guest_set who = involved(run, found, blamed);
    const char *blame;
    struct text text;

    run_tell_stalls(run, &who, story);
    tell_cause(run, found, story);
    if (is_outage(run, found)) {
        tell_outage(run, found, story);
    }
    if (exits_of(run)->lives != NULL) {
        tell_lost_sync(run, found, story);
    }
    if (is_outage(run, found) && refuses_since_disk_error(run)) {
        tell_read_only(run, story);
    }
    output_quote(run, cited_by(run, found), &who,
                 follows_ids(run, found) ? find_id(found->why) : (struct span){0}, story);
    if (blamed != SIM_NONE && sim_is_program(run->sim, blamed) &&
        !witness_is_bystander(run, found)) {
        output_quote_first_error(run, blamed, story);
    }
    if (witness_has_failed(run, found)) {
        events_tell_test(run, found->process, story);
    } else if (run->has_program) {
        events_tell_conflict(run, story);
    }
    blame = found->line == 0 ? blame_check(run, found, &who, story)
                             : blame_line(run, &run->scenario->lines[found->line - 1], &who, story);
    blame = run_tell_refusals(run, report, &who, story) ? "" : blame;
    blame = tell_date(run, story) ? "" : blame;
    if (blame != NULL) {
        text_init(&text, story->blame, sizeof(story->blame));
        text_str(&text, blame);
    }
}
