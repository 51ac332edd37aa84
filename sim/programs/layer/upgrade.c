/* upgrade.c - restarts a server with its other command, as a service manager would: SIGTERM, and
 * SIGKILL if that takes too long. A server that a fault has taken down stays down. */
#include "sim/programs/layer/action.h"

#include "sim/programs/layer/exits.h"
#include "sim/runner/faults/runner_hit.h"

struct version {
    bool is_next;          /* at its next start */
    bool killed;           /* by this file, and not by a fault */
    struct action *change; /* NULL unless the server is being stopped */
};

const struct program_command *guest_next_command(const struct guest_run *run, uint32_t process)
{
    const struct version *versions = actions_of(run_of(run))->versions;

    return versions == NULL || !versions[process].is_next
               ? NULL
               : actions_of_server(guest_programs(run), PART_NEXT,
                                   span_text(sim_name(run->sim, process)));
}

bool guest_has_mixed_versions(const struct guest_run *run)
{
    const struct run *whole = run_of(run);
    const struct version *versions = whole->has_program ? actions_of(whole)->versions : NULL;

    for (uint32_t p = 1; versions != NULL && p < whole->server_count; p++) {
        if (versions[p].is_next != versions[0].is_next) {
            return true;
        }
    }
    return false;
}

/* The others may have completed their upgrade without it, and may refuse an old version then. */
void upgrade_follow_group(struct run *run, uint32_t process)
{
    struct version *versions = actions_of(run)->versions;

    for (uint32_t p = 0; versions != NULL && p < run->server_count; p++) {
        versions[process].is_next |= versions[p].is_next && run_is_same_group(run, p, process);
    }
}

/* ---- the restart ---- */

static void start(struct sim *sim, void *context, uint64_t process)
{
    const struct run *run = context;

    if (!run->over) {
        sim_start(sim, (uint32_t)process);
    }
}

static void complete(struct run *run, uint32_t process, const char *result)
{
    struct version *version = &actions_of(run)->versions[process];
    struct text text;

    text_init(&text, version->change->result, sizeof(version->change->result));
    text_str(&text, result);
    action_end(run, version->change, GUEST_OP_OK);
    *version = (struct version){.is_next = version->is_next};
    run->processes[process].stopping = false;
}

static void time_out(struct sim *sim, void *context, uint64_t process)
{
    const struct run *run = context;
    struct version *version = &actions_of(run)->versions[process];

    if (!run->over && version->change != NULL &&
        sim_now(sim) == version->change->op->begin_us + version->change->timeout_us) {
        version->killed = true;
        sim_crash(sim, (uint32_t)process, SIM_KILL);
    }
}

void upgrade_take_life_event(struct run *run, const struct sim_event *event)
{
    const uint32_t process = event->process;

    if (!run->processes[process].stopping || !run->processes[process].down) {
        return;
    }
    if (event->at == SIM_AT_CRASH && !actions_of(run)->versions[process].killed) {
        complete(run, process, "it applies from the next start");
        return;
    }
    sim_schedule(run->sim, sim_now(run->sim), start, run, process);
    complete(run, process, event->at == SIM_AT_CRASH ? "the server had to be killed" : "");
}

static void restart(struct run *run, uint32_t process, const struct action *change)
{
    if (run->processes[process].down) {
        complete(run, process, "it applies from the next start");
        return;
    }
    run->processes[process].stopping = true;
    run_hit(run, process, "restart");
    guest_terminate(run->guest_run, process);
    sim_schedule(run->sim, sim_now(run->sim) + change->timeout_us, time_out, run, process);
}

/* ---- words ---- */

const struct guest_param upgrade_params[2] = {
    ACTION_TARGET_PARAM(0),
    ACTION_TIMEOUT_PARAM("the time between SIGTERM and SIGKILL"),
};

static void switch_to(struct run *run, const struct guest_call *call, bool next)
{
    struct version *version;

    if (actions_of(run)->versions == NULL) {
        actions_of(run)->versions = run_get(run, run->server_count * sizeof(*version));
    }
    if (run->failed || action_entry(run, call, next ? PART_NEXT : PART_ROLLBACK) == NULL) {
        return;
    }
    version = &actions_of(run)->versions[call->process];
    if (version->change != NULL) {
        action_reject(run, call, GUEST_OP_FAILED, "is still being restarted");
    } else if (version->is_next == next) {
        action_reject(run, call, GUEST_OP_OK, "already has that version");
    } else {
        version->is_next = next;
        version->change = action_begin(run, call, next ? "upgrade" : "rollback", &call->values[1]);
        if (version->change != NULL) {
            restart(run, call->process, version->change);
        }
    }
}

enum err upgrade_run(struct guest_run *run, const struct guest_call *call)
{
    switch_to(run_of(run), call, true);
    return ERR_OK;
}

enum err upgrade_run_rollback(struct guest_run *run, const struct guest_call *call)
{
    switch_to(run_of(run), call, false);
    return ERR_OK;
}
