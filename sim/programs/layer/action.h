/* action.h - what an operator does: named commands, changes of membership, and upgrades
 * (docs/your-system/servers.md). */
#ifndef SIM_PROGRAMS_LAYER_ACTION_H
#define SIM_PROGRAMS_LAYER_ACTION_H

#include "sim/programs/actions.h"
#include "sim/programs/layer/layer.h"
#include "sim/runner/run.h"
#include "sim/scenario/param_limits.h"

/* One run of a line, for one server. */
struct action {
    struct action *before;
    const struct scn_line *line;
    struct guest_op *op;
    const char *name; /* as in the summary: "transfer", "leave" */
    uint32_t target;  /* may be SIM_NONE */
    uint64_t timeout_us;
    char result[160]; /* of its last attempt; may be empty */
};

/* Each file allocates its own state when a line first needs it. */
struct run_actions {
    struct action *last;
    uint32_t open_count;
    struct operator_host *host;
    struct member *members;   /* by server */
    struct version *versions; /* by server */
};
struct run_actions *actions_of(const struct run *run);

#define ACTION_TARGET_PARAM(more) \
    {.name = "WHO", .kind = GUEST_ROLE, .flags = PARAM_TARGET | (more)}
#define ACTION_TIMEOUT_PARAM(what) \
    {"timeout", GUEST_TIME, GUEST_KEYED | PARAM_LIMITED, "1ms..10m", "10s", (what)}

/* ---- action.c: the timeline, the evidence and the obligations of all actions ---- */

/* The entry of the call's server. If it has none, this rejects the call and returns NULL. */
const struct program_command *action_entry(struct run *run, const struct guest_call *call,
                                           enum part_kind kind);
/* The line has no effect, because its server "is a member", or whatever `why` says. */
void action_reject(struct run *run, const struct guest_call *call, enum guest_fate fate,
                   const char *why);
/* NULL when out of memory. */
struct action *action_begin(struct run *run, const struct guest_call *call, const char *name,
                            const struct guest_value *timeout);
void action_say(struct run *run, const struct action *action, const char *words);
void action_end(struct run *run, struct action *action, enum guest_fate fate);
void actions_finish(struct guest_run *guest_run);
enum guest_truth actions_ask_done(struct guest_run *run, const struct guest_value *values,
                                  struct guest_answer *answer);

/* ---- operator.c: the operator's host, which runs one command at a time ---- */

/* For struct run_hooks. */
bool operator_add(struct run *run);
typedef void operator_done(struct run *run, struct action *action, enum guest_fate fate);
/* Sets action->result before it calls `done`. */
void operator_submit(struct run *run, struct action *action, const struct program_command *command,
                     operator_done *done);
void operator_take_life_event(struct run *run, const struct sim_event *event);
extern const struct guest_param operator_do_params[3];
enum err operator_run_do(struct guest_run *run, const struct guest_call *call);

/* ---- membership.c ---- */

extern const struct guest_param membership_params[3];
enum err membership_run_leave(struct guest_run *run, const struct guest_call *call);
enum err membership_run_join(struct guest_run *run, const struct guest_call *call);
enum guest_truth membership_ask_joined(struct guest_run *run, const struct guest_value *values,
                                       struct guest_answer *answer);
bool membership_explains_exit(const struct run *run, uint32_t process, enum program_crash crash);
/* The whole program has ended in such a way. */
void membership_take_exit(struct run *run, uint32_t process);

/* ---- upgrade.c ---- */

extern const struct guest_param upgrade_params[2];
enum err upgrade_run(struct guest_run *run, const struct guest_call *call);
enum err upgrade_run_rollback(struct guest_run *run, const struct guest_call *call);
void upgrade_take_life_event(struct run *run, const struct sim_event *event);
/* A server that joins gets the next version if another server of its group has that. */
void upgrade_follow_group(struct run *run, uint32_t process);

#endif
