/* watchdog.c - starts programs again after they have exited, and checks that each server is
 * back after the faults. */
#include "sim/programs/layer/exits.h"

#include "base/minmax.h"
#include "sim/programs/hosts.h"
#include "sim/programs/layer/jobs.h"
#include "sim/programs/layer/order.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_checks.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/evidence/runner_warn.h"
#include "sim/runner/faults/runner_birth.h"
#include "sim/runner/faults/runner_fault_free.h"
#include "sim/runner/faults/runner_hit.h"
#include "sim/runner/faults/runner_link.h"
#include "sim/runner/lines/runner_chain.h"

#define RECOVERY_USUAL_US  30000000u
#define BACK_OFF_US        250000u
#define BACK_OFF_DOUBLINGS 4u
#define ROUND_US           500000u /* between two looks at the servers */
#define SETTLED_US         1000000u
#define POLICY_WAIT_US     100000u
#define POLICY_RESET_US    10000000u

constexpr uint32_t EQUAL_FAILURES_MAX = 3; /* then a further start needs a reason */

enum scn_watchdog run_watchdog(const struct run *run)
{
    return (enum scn_watchdog)run->scenario->common_args[SCN_CLUSTER_WATCHDOG].number;
}

/* ---- supervisors ---- */

static uint64_t uptime_us(const struct run *run, uint32_t process)
{
    return sim_now(run->sim) - run->processes[process].started_us;
}

static bool find_policy(const struct run *run, uint32_t process, struct host_policy *policy)
{
    const struct program_host *host = guest_hosts(run->guest_run)->at[process];

    return host != NULL && host_entry(host, PART_POLICY)[0] != NULL &&
           host_parse_policy(host_entry(host, PART_POLICY)[0], policy);
}

/* Docker's waits grow to a minute, which would look like a server that does not recover.
 * Source: Moby, restartmanager.ShouldRestart. */
void run_apply_policy(struct run *run, uint32_t process, uint64_t code)
{
    struct run_life *life = &exits_of(run)->lives[process];
    const uint64_t longer_us = MIN(2 * life->back_off_us, exits_of(run)->recovery_us / 4);
    struct host_policy policy;

    if (!find_policy(run, process, &policy)) {
        return;
    }
    life->now.declined =
        policy.when == HOST_RESTART_ON_FAILURE &&
        (code == 0 || (policy.count_max > 0 && life->restarts >= policy.count_max));
    life->back_off_us = uptime_us(run, process) >= POLICY_RESET_US ? POLICY_WAIT_US
                                                                   : MAX(longer_us, POLICY_WAIT_US);
}

int64_t run_supervisor_us(const struct run *run, uint32_t process)
{
    const struct scenario *scenario = run->scenario;
    const struct scn_arg *arg = &scenario->common_args[SCN_CLUSTER_SUPERVISOR];
    struct host_policy policy;

    if (find_policy(run, process, &policy)) {
        const struct run_life *life = &exits_of(run)->lives[process];

        return policy.when == HOST_RESTART_NO || life->now.declined ? -1
                                                                    : (int64_t)life->back_off_us;
    }
    if (!run->processes[process].client) {
        return arg->given ? arg->number : -1;
    }
    for (uint32_t i = 0; i < scenario->name_count; i++) {
        const struct scn_line *line = scn_client_line(scenario, i);

        if (line != NULL && run->client_process[scenario->names[i].index] == process) {
            arg = &line->args[scenario->guest->client_option_count + SCN_CLIENT_SUPERVISOR];
            return arg->given ? arg->number : -1;
        }
    }
    return -1;
}

static bool has_supervised_server(const struct run *run)
{
    for (uint32_t p = 1; p < run->server_count; p++) {
        if (run_supervisor_us(run, p) >= 0) {
            return true;
        }
    }
    return run_supervisor_us(run, 0) >= 0;
}

/* ---- signs of life ---- */

void run_note_served(struct run *run, uint32_t process)
{
    exits_of(run)->lives[process].now.has_served = true;
    exits_of(run)->lives[process].has_served = true;
    exits_of(run)->lives[process].failed_starts = 0;
    exits_of(run)->lives[process].failure.at_us = 0;
    run_hurry_end(run, process);
}

bool run_has_served(const struct run *run, uint32_t process)
{
    return exits_of(run)->lives[process].now.has_served;
}

void run_note_sent(struct run *run, uint32_t from, uint32_t to)
{
    struct run_life *life = &exits_of(run)->lives[from];

    if (to >= run->process_count || to == run->operator_process) {
        return;
    }
    life->has_sent = true;
    if (run->processes[from].client != run->processes[to].client) {
        life->sent_us[to] = sim_now(run->sim);
        run_note_served(run, from);
    }
}

uint64_t guest_sent_us(const struct guest_run *run, uint32_t from, uint32_t to)
{
    return exits_of(run_of(run))->lives[from].sent_us[to];
}

bool run_keeps_failing(const struct run *run, uint32_t process)
{
    const struct run_life *life = &exits_of(run)->lives[process];

    return life->failed_starts > 0 &&
           (run->processes[process].down ||
            uptime_us(run, process) < 2 * life->longest_failure_us + SETTLED_US);
}

/* A crash loop looks healthy between its exits, so `recovered` waits for a clearly longer life. */
void run_begin_probation(struct run *run, uint32_t process)
{
    const uint64_t longer_us = 2 * uptime_us(run, process) + SETTLED_US;
    const uint64_t recovery_us = exits_of(run)->recovery_us;

    if (guest_has_watchdog(run->guest_run) && uptime_us(run, process) < recovery_us) {
        exits_of(run)->lives[process].probation_us = MIN(longer_us, recovery_us);
    }
}

/* ---- restarts ---- */

/* Would a start at this time come after the whole recovery time without faults? */
static bool is_overdue(const struct run *run, uint32_t process, uint64_t start_us)
{
    const uint64_t recovery_us = exits_of(run)->recovery_us;

    return start_us >= exits_of(run)->lives[process].failing_us + recovery_us &&
           run_faultless_us(run) >= recovery_us + (sim_now(run->sim) - start_us);
}

static bool has_other_started(const struct run *run, uint64_t since_us)
{
    for (uint32_t p = 0; p < run->process_count; p++) {
        if (!run->processes[p].down && run->processes[p].started_us > since_us) {
            return true;
        }
    }
    return false;
}

/* A start can cost seconds of CPU time. One that keeps failing in the same way is repeated only if
 * the world has changed, or to reach the verdict. Under a fault without an end there is no verdict,
 * but the cause may still expire. */
static bool is_start_futile(const struct run *run, uint32_t process)
{
    const struct run_life *life = &exits_of(run)->lives[process];
    const uint64_t last_us = run->processes[process].started_us;

    if (MIN(life->failed_starts, life->equal_failures) < EQUAL_FAILURES_MAX) {
        return false;
    }
    const bool has_changed = MAX(run_disturbed_us(run), guest_acted_us(run->guest_run)) > last_us ||
                             has_other_started(run, last_us);
    const bool is_due =
        is_overdue(run, process, sim_now(run->sim)) ||
        (run_faultless_us(run) == 0 && sim_now(run->sim) >= last_us + exits_of(run)->recovery_us);

    return !has_changed && !is_due;
}

static void restart(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;
    const uint32_t process = (uint32_t)(argument % GUEST_PROCESS_MAX);
    const bool supervised = run_supervisor_us(run, process) >= 0;

    if (run->over || sim_is_up(sim, process) || run->processes[process].stopped ||
        sim_incarnation(sim, process) != argument / GUEST_PROCESS_MAX) {
        return;
    }
    if (!supervised &&
        (guest_disk_fails(run->guest_run, process) || is_start_futile(run, process))) {
        sim_schedule(sim, sim_now(sim) + BACK_OFF_US, restart, run, argument);
        return;
    }
    run_tell_fault(run, process, RUN_CODE_FAULT, "kind=start",
                   span_text(supervised ? "start by its supervisor" : "start by the watchdog"));
    if (!run->processes[process].client) {
        run_note_restart(run);
    }
    exits_of(run)->lives[process].restarts += supervised ? 1 : 0;
    run_twins_prepare(run, process);
    sim_start(sim, process);
}

/* A server may well refuse to start while it can reach no other. */
void run_note_failed_start(struct run *run, uint32_t process, uint64_t code,
                           const struct output_error *error)
{
    struct run_life *life = &exits_of(run)->lives[process];
    const struct guest_set cut = run_cut_servers(run, process);
    const uint64_t shape = output_shape_of(span_text(error->words)) + code;

    life->equal_failures =
        life->failed_starts > 0 && shape == life->failure_shape ? life->equal_failures + 1 : 1;
    life->failure_shape = shape;
    if (life->failure.at_us == 0) {
        life->failure.at_us = sim_now(run->sim);
        life->failure.cited = error->cited;
    }
    if (sim_now(run->sim) < life->failure.at_us + exits_of(run)->recovery_us ||
        process >= run->server_count || !guest_has_watchdog(run->guest_run) ||
        (run->server_count > 1 && guest_set_count(&cut) == run->server_count - 1)) {
        return;
    }
    if (run_hurry(run, process)) {
        guest_say(run->guest_run, GUEST_SAY_ROLE, process,
                  span_text("has failed to start for the recovery time, so the world skips its "
                            "remaining outages"));
    }
}

bool run_restart(struct run *run, uint32_t process, bool failed_start)
{
    struct run_life *life = &exits_of(run)->lives[process];
    int64_t delay_us = run_supervisor_us(run, process);

    if (failed_start && life->failed_starts == 0) {
        life->failing_us = run->processes[process].started_us;
        life->longest_failure_us = 0;
    }
    life->failed_starts = failed_start ? life->failed_starts + 1 : 0;
    if (failed_start && uptime_us(run, process) > life->longest_failure_us) {
        life->longest_failure_us = uptime_us(run, process);
    }
    if (delay_us < 0 && run_watchdog(run) == SCN_WATCHDOG_OFF) {
        return true;
    }
    if (failed_start && is_overdue(run, process, run->processes[process].started_us)) {
        return false;
    }
    if (delay_us < 0) {
        delay_us = (int64_t)BACK_OFF_US << MIN(life->failed_starts, BACK_OFF_DOUBLINGS);
    }
    sim_schedule(run->sim, sim_now(run->sim) + (uint64_t)delay_us, restart, run,
                 (uint64_t)sim_incarnation(run->sim, process) * GUEST_PROCESS_MAX + process);
    return true;
}

/* ---- servers that hang ---- */

bool guest_must_recover(const struct guest_run *run, uint32_t process)
{
    return !guest_hides(run, process) && !guest_is_away(run, process) &&
           !exits_of(run_of(run))->lives[process].abandoned &&
           !run_of(run)->processes[process].retired;
}

enum guest_truth guest_ask_recovered(struct guest_run *run, const struct guest_value *values,
                                     struct guest_answer *answer)
{
    const struct run *whole = run_of(run);

    (void)values;
    for (uint32_t p = 0; p < whole->server_count; p++) {
        const struct run_life *life = &exits_of(whole)->lives[p];
        const char *name = run_process_name(whole, p);

        if (!guest_must_recover(run, p) ||
            (life->rests && whole->processes[p].down && whole->processes[p].exited)) {
            continue;
        }
        if (whole->processes[p].down || whole->processes[p].paused) {
            text_format(
                answer->why, "%s is %s%s", name, whole->processes[p].down ? "down" : "paused",
                whole->processes[p].down && whole->processes[p].exited ? " after it has exited"
                                                                       : "");
        } else if (run_missing_port(whole, p) != 0) {
            text_format(answer->why, "%s does not listen on port %u", name,
                        run_missing_port(whole, p));
        } else if (run_keeps_failing(whole, p) || life->probation_us > 0) {
            text_format(answer->why, "%s has only just been started again", name);
        } else {
            continue;
        }
        answer->process = p;
        return GUEST_NOT_YET;
    }
    return GUEST_HOLDS;
}

/* During a fault, a server may rightly wait for its peers before it listens. */
bool run_is_restarting(const struct run *run)
{
    for (uint32_t p = 0; exits_of(run)->lives != NULL && p < run->server_count; p++) {
        if (guest_must_recover(run->guest_run, p) && run_faultless_us(run) > 0 &&
            (run_keeps_failing(run, p) ||
             (!run->processes[p].down && run_missing_port(run, p) != 0))) {
            return true;
        }
    }
    return false;
}

uint64_t run_recovery_us(const struct run *run)
{
    return exits_of(run)->recovery_us;
}

static void report_closed_port(struct run *run, uint32_t process)
{
    char buffer[RUN_NOOP_WHY_MAX];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_format(&why, "%s runs, but does not listen on port %u again after ",
                run_process_name(run, process), run_missing_port(run, process));
    scenario_print_time(&why, (int64_t)exits_of(run)->recovery_us);
    text_str(&why, " without faults");
    guest_fail_by(run->guest_run, OUTPUT_HANG_CHECK, process, "a server does not listen",
                  span_text(buffer));
}

/* No client may ever ask a server, so one that has run for the recovery time has served too. */
static void look_at_servers(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;
    const uint64_t recovery_us = exits_of(run)->recovery_us;

    if (run->over) {
        return;
    }
    for (uint32_t p = 0; p < run->server_count; p++) {
        struct run_life *life = &exits_of(run)->lives[p];

        /* A server that also ends on purpose may never run for that long. */
        if ((!run->processes[p].down && uptime_us(run, p) >= life->probation_us) ||
            run_faultless_us(run) > 2 * recovery_us) {
            life->probation_us = 0;
        }
        if (run->processes[p].down || uptime_us(run, p) < recovery_us ||
            guest_hides(run->guest_run, p) || guest_is_away(run->guest_run, p)) {
            continue;
        }
        if (run_missing_port(run, p) == 0) {
            run_note_served(run, p);
        } else if (guest_has_watchdog(run->guest_run) && run_faultless_us(run) >= recovery_us &&
                   guest_calm_us(run->guest_run) >= recovery_us) {
            report_closed_port(run, p);
        }
    }
    run_dirty(run); /* no event tells `recovered` that a port is open */
    sim_schedule(sim, sim_now(sim) + ROUND_US, look_at_servers, run, argument);
}

void guest_watch_servers(struct guest_run *run, uint64_t recovery_us)
{
    struct run *whole = run_of(run);

    exits_of(whole)->watches_servers = true;
    exits_of(whole)->recovery_us = recovery_us;
}

void guest_set_asked(struct guest_run *run, uint32_t process, bool asked)
{
    exits_of(run_of(run))->lives[process].can_be_asked = asked;
}

void guest_set_mute(struct guest_run *run, uint32_t process, bool mute)
{
    exits_of(run_of(run))->lives[process].mute = mute;
}

static bool asks_recovered(const struct scenario *scenario)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_condition *condition = &scenario->lines[i].condition;

        if (condition->words.len > 0 && condition->kind == SCN_IF_GUEST &&
            scenario->guest->conditions[condition->index].ask == guest_ask_recovered) {
            return true;
        }
    }
    return false;
}

void run_watchdog_begin(struct run *run)
{
    struct run_exits *exits = exits_of(run);

    guest_check_counts(run->guest_run, run_find_check(run, OUTPUT_ASSERTION_CHECK));
    guest_check_counts(run->guest_run, run_find_check(run, OUTPUT_HANG_CHECK));
    exits->recovery_us = exits->watches_servers ? exits->recovery_us : RECOVERY_USUAL_US;
    exits->lives = run_get(run, run->process_count * sizeof(*exits->lives));
    if (exits->lives == NULL) {
        return;
    }
    for (uint32_t p = 0; p < run->process_count; p++) {
        exits->lives[p].sent_us = run_get(run, run->process_count * sizeof(uint64_t));
    }
    if (guest_has_watchdog(run->guest_run) || has_supervised_server(run) ||
        asks_recovered(run->scenario)) {
        sim_schedule(run->sim, ROUND_US, look_at_servers, run, 0);
    }
}

/* ---- evidence ---- */

static void count_server(struct run *run, uint32_t process)
{
    exits_of(run)->lives[process].watched = true;
    guest_check_meets(run->guest_run, run_find_check(run, OUTPUT_HANG_CHECK),
                      guest_has_watchdog(run->guest_run));
}

void run_count_ports(struct run *run, uint32_t process)
{
    run_evidence(run)->counts[EVIDENCE_PORTS_KNOWN].all = 1;
    count_server(run, process);
}

void guest_count_answer(struct guest_run *run, uint32_t process)
{
    count_server(run_of(run), process);
}

void guest_count_all_answers(struct guest_run *run)
{
    run_evidence(run_of(run))->counts[EVIDENCE_ANSWERED].all = 1;
}

static bool is_unwatched(const struct run *run, uint32_t process)
{
    const struct run_life *lives = exits_of(run)->lives;

    return exits_of(run)->watches_servers && guest_has_watchdog(run->guest_run) &&
           process < run->server_count && sim_is_program(run->sim, process) &&
           !guest_hides(run->guest_run, process) && !guest_is_away(run->guest_run, process) &&
           !order_may_exit(run, process) && !run->processes[process].retired &&
           (!lives[process].watched || lives[process].mute);
}

void run_watchdog_review(struct run *run, uint32_t process)
{
    const char *name = run_process_name(run, process);
    char buffer[RUN_NOOP_WHY_MAX];
    struct text why;

    if (!is_unwatched(run, process)) {
        return;
    }
    text_init(&why, buffer, sizeof(buffer));
    text_format(&why,
                "the check " OUTPUT_HANG_CHECK " could not judge %s, which %s; add `optional` if "
                "that is intended",
                name,
                exits_of(run)->lives[process].watched
                    ? "listens, but has answered no request that was meant for it"
                    : "neither answered a request nor listened on a fixed port before a fault");
    for (uint32_t i = 0; i < run->verdict_count; i++) {
        const struct scn_line *line = run->verdicts[i].line;

        if (line->condition.kind == SCN_IF_CHECKS &&
            (line->condition.checks >> run_find_check(run, OUTPUT_HANG_CHECK) & 1) != 0) {
            run_noop_part(run, line, jobs_part_of(run, process), "not-judged", buffer);
        }
    }
}

void run_watchdog_count(struct run *run, bool passed)
{
    struct evidence_count *counts = run_evidence(run)->counts;
    const bool watched = passed && exits_of(run)->watches_servers &&
                         guest_has_watchdog(run->guest_run) &&
                         evidence_faults(run_evidence(run)) > 0;

    counts[EVIDENCE_WATCHED].all = watched;
    counts[EVIDENCE_PORTS_KNOWN].all &= watched;
    counts[EVIDENCE_ANSWERED].all &= watched;
    for (uint32_t p = 0; watched && p < run->server_count; p++) {
        counts[EVIDENCE_UNWATCHED].all |= is_unwatched(run, p);
    }
}
