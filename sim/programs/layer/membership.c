/* membership.c - servers that leave their cluster, and join it again with an empty disk.
 *
 * Erasing the disk of a member would lose data. A command that has failed may have had its effect,
 * or may still have it once a fault ends. So a disk is erased only after a successful `leave` that
 * began when no earlier request for that server could be under way. */
#include "sim/programs/layer/action.h"

#include "sim/programs/layer/exits.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_warn.h"
#include "sim/runner/faults/runner_fault_free.h"
#include "sim/runner/faults/runner_hit.h"

#define RETRY_US   1000000u
#define DRAINED_US 1000000u /* without faults, so that delayed requests have been carried out */
#define POLL_US    250000u

enum standing {
    MEMBER,
    UNCERTAIN, /* it may have left */
    LEFT,
    JOINING /* its disk has been erased */
};

struct member {
    enum standing standing;
    struct action *join; /* NULL if none is in progress */
    bool busy;           /* the operator has a command for it */
    bool in_doubt;       /* the request of a failed command may be under way */
    bool began_in_doubt; /* that was so when the last command was submitted */
    bool replaced;       /* it has had an empty disk since its first start */
    uint64_t submitted_us, failed_us, joined_us;
    uint64_t due_us; /* of the next call of `advance` */
};

/* False until the first line about membership has run. */
static bool is_tracked(const struct run *run, uint32_t process)
{
    return actions_of(run)->members != NULL && process < run->server_count;
}

static struct member *member_of(const struct run *run, uint32_t process)
{
    ENSURE(is_tracked(run, process));
    return &actions_of(run)->members[process];
}

static void set_standing(struct run *run, uint32_t process, enum standing standing)
{
    member_of(run, process)->standing = standing;
    run->processes[process].away = standing != MEMBER;
}

bool guest_was_replaced(const struct guest_run *run, uint32_t process)
{
    return is_tracked(run_of(run), process) && member_of(run_of(run), process)->replaced;
}

/* ---- commands ---- */

static sim_call advance;

static void wake(struct run *run, uint32_t process, uint64_t delay_us)
{
    member_of(run, process)->due_us = sim_now(run->sim) + delay_us;
    sim_schedule(run->sim, sim_now(run->sim) + delay_us, advance, run, process);
}

static void take_result(struct run *run, struct action *action, enum guest_fate fate)
{
    const uint32_t process = action->target;
    struct member *member = member_of(run, process);

    member->busy = false;
    if (fate != GUEST_OP_OK) {
        member->in_doubt = true;
        member->failed_us = sim_now(run->sim);
    } else if (member->standing == JOINING) {
        set_standing(run, process, MEMBER);
        member->joined_us = sim_now(run->sim);
        member->join = NULL;
    } else if (!member->began_in_doubt) {
        set_standing(run, process, LEFT);
    }
    if (action != member->join) {
        action_end(run, action, fate);
    }
    wake(run, process, fate == GUEST_OP_OK ? 0 : RETRY_US);
}

static void submit(struct run *run, struct action *action, enum part_kind kind)
{
    struct member *member = member_of(run, action->target);

    member->busy = true;
    member->submitted_us = sim_now(run->sim);
    member->began_in_doubt = member->in_doubt;
    operator_submit(run, action,
                    actions_of_server(guest_programs(run->guest_run), kind,
                                      span_text(run_process_name(run, action->target))),
                    take_result);
}

/* ---- joining ---- */

static void replace(struct run *run, uint32_t process)
{
    struct run_life *life = &exits_of(run)->lives[process];

    sim_disk_wipe(run->sim, process, false);
    life->corruptions = NULL;
    life->failed_starts = 0;
    member_of(run, process)->replaced = true;
    set_standing(run, process, JOINING);
    run->processes[process].stopped = false;
    run_disturb(run);
    action_say(run, member_of(run, process)->join, "the server starts with an empty disk");
    upgrade_follow_group(run, process);
    sim_start(run->sim, process);
}

/* A finding needs an attempt that began after the recovery time. */
static bool is_overdue(const struct run *run, const struct member *member)
{
    const uint64_t attempt_us =
        guest_has_watchdog(run->guest_run) ? sim_now(run->sim) - member->submitted_us : 0;

    return member->failed_us > member->join->op->begin_us &&
           run_faultless_us(run) > exits_of(run)->recovery_us + attempt_us;
}

static void give_up(struct run *run, struct member *member)
{
    struct action *join = member->join;
    char buffer[RUN_NOOP_WHY_MAX];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_format(&why, "%s has not joined within the recovery time, because its .%s still fails: %s",
                run_process_name(run, join->target), member->standing == JOINING ? "join" : "leave",
                join->result);
    /* A cluster may refuse a removal, and the server is still a member then. */
    if (guest_has_watchdog(run->guest_run) && member->standing == JOINING) {
        guest_fail_by(run->guest_run, OUTPUT_HANG_CHECK, join->target, "a server cannot join",
                      span_text(buffer));
    } else {
        run_warn(run, join->line, "not-joined", buffer);
    }
    member->join = NULL;
    action_end(run, join, GUEST_OP_FAILED);
}

static void continue_join(struct run *run, uint32_t process, struct member *member)
{
    if (member->standing == LEFT && sim_is_up(run->sim, process)) {
        run_hit(run, process, "crash");
        sim_crash(run->sim, process, SIM_KILL);
        wake(run, process, sim_is_up(run->sim, process) ? POLL_US : 1);
    } else if (member->standing == LEFT) {
        replace(run, process);
        submit(run, member->join, PART_JOIN);
    } else if (is_overdue(run, member)) {
        give_up(run, member);
    } else if (member->standing == JOINING) {
        submit(run, member->join, PART_JOIN);
    } else if (!member->in_doubt) {
        action_say(run, member->join, "its removal is not certain, so the operator repeats that");
        submit(run, member->join, PART_LEAVE);
    }
}

static void advance(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;
    const uint32_t process = (uint32_t)argument;
    struct member *member = member_of(run, process);

    if (run->over || member->busy || member->due_us != sim_now(sim)) {
        return;
    }
    member->in_doubt = member->in_doubt && (sim_now(sim) < member->failed_us + DRAINED_US ||
                                            run_undelayed_us(run, process) < DRAINED_US);
    if (member->in_doubt) {
        wake(run, process, POLL_US);
    }
    if (member->join != NULL) {
        continue_join(run, process, member);
    }
}

/* ---- exits ---- */

/* A new server may give up because the others did not know it yet when it started. */
static bool is_new(const struct run *run, uint32_t process)
{
    const struct member *member = member_of(run, process);

    return member->standing == JOINING ||
           (member->standing == MEMBER && member->replaced && !run_has_served(run, process) &&
            run->processes[process].started_us <= member->joined_us);
}

bool membership_explains_exit(const struct run *run, uint32_t process, enum program_crash crash)
{
    if (!is_tracked(run, process)) {
        return false;
    }
    return is_new(run, process) ? crash == CRASH_NONE
                                : run->processes[process].away && crash != CRASH_MEMORY;
}

static void start_again(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;
    const uint32_t process = (uint32_t)(argument % GUEST_PROCESS_MAX);
    const struct member *member = member_of(run, process);

    if (!run->over && sim_incarnation(sim, process) == argument / GUEST_PROCESS_MAX &&
        (member->join != NULL || member->standing == MEMBER)) {
        run_tell_fault(run, process, RUN_CODE_FAULT, "kind=start",
                       span_text("start by the operator"));
        upgrade_follow_group(run, process);
        sim_start(sim, process);
    }
}

/* A server that may still be a member comes back after a disk fault, as the others do. */
void membership_take_exit(struct run *run, uint32_t process)
{
    if (is_new(run, process)) {
        sim_schedule(run->sim, sim_now(run->sim) + RETRY_US, start_again, run,
                     (uint64_t)sim_incarnation(run->sim, process) * GUEST_PROCESS_MAX + process);
    } else if (member_of(run, process)->standing == UNCERTAIN && run_disk_explains(run, process)) {
        (void)run_restart(run, process, false);
    }
}

/* ---- words ---- */

const struct guest_param membership_params[3] = {
    ACTION_TARGET_PARAM(0),
    ACTION_TIMEOUT_PARAM("each run of the command is killed after this time"),
    {"most", GUEST_NUMBER, GUEST_KEYED | PARAM_LIMITED, "1..63", "1",
     "the most servers that may be outside the cluster at once"},
};

/* NULL if the call has been rejected. */
static struct member *member_for(struct run *run, const struct guest_call *call)
{
    if (action_entry(run, call, PART_LEAVE) == NULL || action_entry(run, call, PART_JOIN) == NULL) {
        return NULL;
    }
    if (actions_of(run)->members == NULL) {
        actions_of(run)->members = run_get(run, run->server_count * sizeof(struct member));
    }
    return run->failed ? NULL : member_of(run, call->process);
}

static const char *why_it_stays(const struct run *run, const struct guest_call *call)
{
    const struct member *member = member_of(run, call->process);
    uint32_t others = 0;

    for (uint32_t p = 0; p < run->server_count; p++) {
        others += p != call->process && run->processes[p].away ? 1 : 0;
    }
    if (member->busy || member->join != NULL) {
        return "is still leaving or joining";
    }
    return others < call->values[2].number
               ? NULL
               : "stays, because too many other servers have not joined again; most= allows more";
}

enum err membership_run_leave(struct guest_run *run, const struct guest_call *call)
{
    struct run *whole = run_of(run);
    struct action *action;

    if (member_for(whole, call) == NULL) {
        return ERR_OK;
    }
    if (why_it_stays(whole, call) != NULL) {
        action_reject(whole, call, GUEST_OP_FAILED, why_it_stays(whole, call));
    } else if ((action = action_begin(whole, call, "leave", &call->values[1])) != NULL) {
        set_standing(whole, call->process, UNCERTAIN);
        submit(whole, action, PART_LEAVE);
    }
    return ERR_OK;
}

enum err membership_run_join(struct guest_run *run, const struct guest_call *call)
{
    struct run *whole = run_of(run);
    struct member *member = member_for(whole, call);

    if (member == NULL) {
        return ERR_OK;
    }
    if (member->standing == MEMBER) {
        action_reject(whole, call, GUEST_OP_OK, "is a member");
    } else if (member->join != NULL) {
        action_reject(whole, call, GUEST_OP_UNKNOWN, "is already joining");
    } else {
        /* After a join that was given up, the server is removed and erased once more. */
        member->standing = member->standing == JOINING ? UNCERTAIN : member->standing;
        member->join = action_begin(whole, call, "join", &call->values[1]);
        wake(whole, call->process, 0);
    }
    return ERR_OK;
}

enum guest_truth membership_ask_joined(struct guest_run *run, const struct guest_value *values,
                                       struct guest_answer *answer)
{
    static const char *const words[] = {
        [UNCERTAIN] = "may have left", [LEFT] = "has left", [JOINING] = "has not finished joining"};
    const struct guest_set *who = &values[0].set;

    for (uint32_t p = guest_set_next(who, 0); p != SIM_NONE; p = guest_set_next(who, p + 1)) {
        if (guest_is_away(run, p)) {
            answer->process = p;
            text_format(answer->why, "%s %s", sim_name(run->sim, p),
                        words[member_of(run_of(run), p)->standing]);
            return GUEST_NOT_YET;
        }
    }
    return GUEST_HOLDS;
}
