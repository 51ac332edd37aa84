/* operator.c - the operator's host. Each command is one life of its process. */
#include "sim/programs/layer/action.h"

#include "sim/programs/layer/output.h"
#include "sim/runner/builtin.h"

struct job {
    struct job *next;
    struct action *action;
    const struct program_command *command;
    operator_done *done;
};

struct operator_host {
    operator_fill *fill;
    struct job *first, *last; /* the first one is running, or is about to start */
};

/* ---- the process ---- */

void guest_set_operator(struct guest_run *run, operator_fill *fill)
{
    struct operator_host *host = run_get(run_of(run), sizeof(*host));

    if (host != NULL) {
        host->fill = fill;
    }
    actions_of(run_of(run))->host = host;
}

static const struct program_setup *renew(struct guest_run *run, uint32_t process);

static struct program_setup plain_setup(const struct guest_run *run)
{
    return (struct program_setup){
        .programs = guest_programs(run), .folders = {[DIR_DATA] = PARTS_DATA "/"}, .renew = renew};
}

static const struct program_setup *renew(struct guest_run *run, uint32_t process)
{
    const struct operator_host *host = actions_of(run_of(run))->host;
    const struct program_setup setup = plain_setup(run);

    (void)process;
    return host->fill(run, host->first->action->target, host->first->command, &setup);
}

static bool needs_host(const struct scenario *scenario)
{
    const struct programs *programs = programs_of(&scenario->traits);

    for (uint32_t i = 0; programs->part_count > 0 && i < scenario->line_count; i++) {
        const struct scn_action *action = scenario->lines[i].action;

        if (action != NULL && action->verb != NULL &&
            (action->verb->params == operator_do_params ||
             action->verb->params == membership_params)) {
            return true;
        }
    }
    return false;
}

bool operator_add(struct run *run)
{
    struct program_setup *setup;
    struct sim_program *program;

    if (!needs_host(run->scenario)) {
        return true;
    }
    if (sim_count(run->sim) + run->scenario->twin_count >= GUEST_PROCESS_MAX) {
        run->refused = run->scenario->cluster;
        return run_defect(run, "a run with an operator has at most 255 other processes", "");
    }
    setup = run_get(run, sizeof(*setup));
    if (setup == NULL || layers_adopt(run->guest_run) != ERR_OK) {
        return false;
    }
    *setup = plain_setup(run->guest_run);
    program = programs_make(run->guest_run, setup);
    if (program != NULL) {
        run->operator_process = sim_add_program(run->sim, "operator", program, (struct span){0});
    }
    return program != NULL;
}

/* ---- the queue ---- */

static void time_out(struct sim *sim, void *context, uint64_t incarnation)
{
    const struct run *run = context;

    if (!run->over && sim_incarnation(sim, run->operator_process) == incarnation) {
        sim_crash(sim, run->operator_process, SIM_KILL);
    }
}

static void start_next(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;
    const struct job *job = actions_of(run)->host->first;

    (void)argument;
    if (!run->over && job != NULL && !sim_is_up(sim, run->operator_process)) {
        sim_start(sim, run->operator_process);
        sim_schedule(sim, sim_now(sim) + job->action->timeout_us, time_out, run,
                     sim_incarnation(sim, run->operator_process));
    }
}

void operator_submit(struct run *run, struct action *action, const struct program_command *command,
                     operator_done *done)
{
    struct operator_host *host = actions_of(run)->host;
    struct job *job = run_get(run, sizeof(*job));

    if (job != NULL) {
        *job = (struct job){.action = action, .command = command, .done = done};
        *(host->first == NULL ? &host->first : &host->last->next) = job;
        host->last = job;
        sim_schedule(run->sim, sim_now(run->sim), start_next, run, 0);
    }
}

static struct span last_line(const struct run *run)
{
    for (uint32_t i = output_of(run)->count; i-- > 0;) {
        const struct output_entry *entry = &output_of(run)->entries[i];

        if (entry->process == run->operator_process &&
            (entry->at == SIM_AT_START || entry->text.len > 0)) {
            return entry->text;
        }
    }
    return (struct span){0};
}

static enum guest_fate put_result(const struct run *run, const struct sim_event *end,
                                  struct text *result)
{
    if (end->at == SIM_AT_CRASH) {
        text_str(result, "the command has timed out");
        return GUEST_OP_UNKNOWN;
    }
    if (end->effect->code == 0) {
        return GUEST_OP_OK;
    }
    programs_put_end(end->effect->code, result);
    text_str(result, last_line(run).len > 0 ? ": " : "");
    run_put_printable(last_line(run), result);
    return GUEST_OP_FAILED;
}

void operator_take_life_event(struct run *run, const struct sim_event *event)
{
    struct operator_host *host = actions_of(run)->host;
    const struct job *job = host->first;
    struct text result;

    if (event->at != SIM_AT_HALT && event->at != SIM_AT_CRASH) {
        return;
    }
    host->first = job->next;
    text_init(&result, job->action->result, sizeof(job->action->result));
    job->done(run, job->action, put_result(run, event, &result));
    sim_schedule(run->sim, sim_now(run->sim), start_next, run, 0);
}

/* ---- the verb `do` ---- */

const struct guest_param operator_do_params[3] = {
    {.name = "ACTION", .kind = GUEST_WORD},
    ACTION_TARGET_PARAM(GUEST_OPTIONAL),
    ACTION_TIMEOUT_PARAM("the command is killed after this time"),
};

enum err operator_run_do(struct guest_run *run, const struct guest_call *call)
{
    const struct program_command *command =
        actions_find(guest_programs(run), PART_ACTION, call->values[0].text);
    struct action *action;

    /* The host is missing if the line was typed into a running world. */
    if (command == NULL || run_of(run)->operator_process == SIM_NONE) {
        return ERR_UNKNOWN;
    }
    action = action_begin(run_of(run), call, command->name, &call->values[2]);
    if (action != NULL) {
        operator_submit(run_of(run), action, command, action_end);
    }
    return ERR_OK;
}
