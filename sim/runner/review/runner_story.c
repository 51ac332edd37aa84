#include "sim/runner/review/runner_story.h"

#include "base/strings.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_clues.h"
#include "sim/runner/faults/runner_log.h"
#include "sim/runner/review/runner_attack.h"
#include "sim/runner/review/runner_causes.h"
#include "sim/runner/review/runner_suspect.h"
#include "sim/runner/runner_hooks.h"
#include "sim/support/protocol_traits.h"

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

/* The last fault of a line that has destroyed data before the failure. */
static const struct run_fault *last_loss(const struct run *run, const struct run_story *story)
{
    for (uint32_t i = run_fault_count(run); i-- > 0;) {
        if (run_fault_at(run, i)->line != NULL && run_has_destroyed(run, i, story->at_us)) {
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
    const struct run_fault *loss = last_loss(run, story);
    const int64_t memory_mib = scenario->common_args[SCN_CLUSTER_MEMORY].number;

    if (strcmp(found->check, RUN_CHECKER) == 0) {
        return "";
    }
    if (strcmp(found->check, "memory") == 0 && memory_mib != 0) {
        text_format(advice,
                    "the limit is memory=%lld in the cluster line; raise it if the data needs more",
                    (long long)memory_mib);
        return RUN_BLAME_SERVERS;
    }
    if (loss != NULL && protocol_traits_of(scenario->guest).judges_data_losses &&
        !run->options.generated && !has_verb(scenario, "forgive") &&
        !has_verb(scenario, "expendable")) {
        text_format(advice,
                    "line %u destroys data that the servers had promised to keep; `forgive SERVER` "
                    "excuses that for a minority, and `allow-fork` for the whole ensemble",
                    loss->line->number);
        return RUN_BLAME_SCENARIO;
    }
    return found->process != SIM_NONE && run->processes[found->process].client &&
                   scenario->guest->service == NULL &&
                   !protocol_traits_of(scenario->guest).tests_clients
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

/* The service has worked without the server that was restarted last, and now depends on it.
 * If all servers can be reached, the bug may as well be in one that has waited for it. */
static uint32_t last_to_return(const struct run *run)
{
    uint32_t server = SIM_NONE;
    uint64_t last_us = 0;
    bool needed = run->server_count == 1;

    for (uint32_t p = 0; p < run->server_count; p++) {
        const struct guest_standing it = guest_get_standing(run->guest_run, p);

        needed = needed || it.down || it.cut_count > 0;
        if (it.down || (it.cut_count > 0 && it.cut_count + 1u == run->server_count)) {
            continue;
        }
        if (it.restarted_us >= last_us) {
            server = it.restarted_us == last_us ? SIM_NONE : p;
            last_us = it.restarted_us;
        }
    }
    return needed ? server : SIM_NONE;
}

/* A server that has run since the write may never have got it. Then suspect the only one whose
 * files have lost something, or else the one that has acknowledged the write and crashed. */
static uint32_t loser_of_write(const struct run *run, const struct run_story *story,
                               uint32_t reader)
{
    const struct run_story_conflict *write = &story->conflicts[story->conflict_count - 2];
    const uint32_t writer = sim_find(run->sim, span_text(write->server));
    struct guest_set losers = {0};
    bool writer_crashed = false;

    if (reader != SIM_NONE && run->processes[reader].started_us > write->from_us) {
        return reader;
    }
    for (uint32_t i = 0; i < run_fault_count(run); i++) {
        const struct run_fault *fault = run_fault_at(run, i);

        if (fault->at_us < write->from_us || fault->at_us > story->at_us || fault->verb == NULL) {
            continue;
        }
        for (const struct run_loss *loss = fault->losses; loss != NULL; loss = loss->next) {
            guest_set_add(&losers, loss->process < run->server_count ? loss->process : SIM_NONE);
        }
        writer_crashed |= fault->verb->fault == SCN_CRASH && guest_set_has(&fault->hit, writer);
    }
    if (guest_set_count(&losers) == 1) {
        return guest_set_next(&losers, 0);
    }
    return writer_crashed ? writer : reader;
}

static uint32_t tell_suspect(const struct run *run, const struct run_found *found,
                             struct run_story *story)
{
    uint32_t process = named_server(run, found);
    struct text text;

    run_tell_clues(run, found->check, story, &process);
    if (strcmp(story->kind, RUN_LOST_WRITE) == 0 && story->conflict_count >= 2) {
        process = loser_of_write(run, story, process);
    }
    story->since_us = found->at_us;
    if (run->hooks != NULL) {
        run->hooks->suspect(run, found, &process, &story->since_us);
    }
    if (process == SIM_NONE && strcmp(found->check, "responsive") == 0) {
        process = last_to_return(run);
    }
    text_init(&text, story->process, sizeof(story->process));
    text_str(&text, run_process_name(run, process));
    return process;
}

/* A client that waits in vain cannot say which server is the reason. */
static void tell_states(const struct run *run, const struct run_found *found,
                        struct run_story *story)
{
    struct text text;

    text_init(&text, story->states, sizeof(story->states));
    for (uint32_t p = 0; p < run->server_count && strcmp(found->check, "responsive") == 0; p++) {
        const struct guest_standing standing = guest_get_standing(run->guest_run, p);

        text_format(&text, "%s%s (", p == 0 ? "" : ", ", run_process_name(run, p));
        guest_put_standing(run->guest_run, &standing, &text);
        text_char(&text, ')');
    }
}

static bool has_died_or_hung(const struct run_report *report, const struct run_story *story)
{
    return report->finding.assertion || story->frame[0] != 0 ||
           span_has_prefix(span_text(story->what), "program-");
}

/* Checks judge only honest servers, so the one at which an attack shows is its victim, and all of
 * them run the same code. One that has died or hangs is still the place to look at. */
static void blame_attack(const struct run *run, const struct run_report *report,
                         struct run_story *story)
{
    const uint32_t blamed = sim_find(run->sim, span_text(story->process));
    struct text text;

    if (!story->attack.acted && story->attack.partition_count == 0) {
        return;
    }
    if (blamed < run->server_count && !guest_lies(run->guest_run, blamed) &&
        !has_died_or_hung(report, story)) {
        story->process[0] = 0;
        for (uint32_t i = 0; i < story->fault_count; i++) {
            story->faults[i].cited = false;
        }
    }
    if (report->lost || (story->blame[0] == 0 && report->claim.made && !run->has_program)) {
        text_init(&text, story->blame, sizeof(story->blame));
        text_str(&text, report->lost ? RUN_BLAME_SCENARIO : RUN_BLAME_SERVERS);
    }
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
    run_tell_causes(run, tell_suspect(run, &found, story), story);
    run_tell_suspect_fault(run, story);
    if (found.at_us == sim_now(run->sim)) {
        tell_states(run, &found, story);
    }
    text_init(&advice, story->advice, sizeof(story->advice));
    blame = found.line == 0 ? blame_check(run, &found, story, &advice)
                            : blame_line(run, &run->scenario->lines[found.line - 1]);
    text_init(&text, story->blame, sizeof(story->blame));
    text_str(&text, blame);
    if (run->hooks != NULL) {
        run->hooks->tell(run, report, &found, story);
    }
    run_tell_attack(run, report, story);
    blame_attack(run, report, story);
    return story;
}
