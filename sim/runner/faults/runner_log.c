#include "sim/runner/faults/runner_log.h"

#include "base/ensure.h"
#include "sim/runner/runner_role.h"

#define FAULTS_KEPT 4096u

struct run_log {
    struct run_fault *faults;
    uint32_t fault_count, fault_room;
};
RUN_STRUCT_SIZE(log);

void run_note_fault(struct run *run, const struct scn_line *line, const char *word,
                    uint32_t process)
{
    struct run_fault *last =
        run->log->fault_count == 0 ? NULL : &run->log->faults[run->log->fault_count - 1];

    /* The line has hit the process of its event, and now hits the rest of its role. */
    if (line != NULL && process == SIM_NONE && last != NULL && last->line == line &&
        last->process != SIM_NONE && last->at_us == sim_now(run->sim)) {
        last->process = SIM_NONE;
        return;
    }
    if (run->log->fault_count < FAULTS_KEPT &&
        run_reserve(run, &run->log->faults, &run->log->fault_room, run->log->fault_count,
                    sizeof(*run->log->faults))) {
        run->log->faults[run->log->fault_count++] =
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

uint32_t run_fault_count(const struct run *run)
{
    return run->log->fault_count;
}

const struct run_fault *run_fault_at(const struct run *run, uint32_t index)
{
    ENSURE(index < run->log->fault_count);
    return &run->log->faults[index];
}
