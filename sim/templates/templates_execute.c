/* templates_execute.c - runs one test command, and judges its end. */
#include "sim/templates/templates_in.h"

#include "sim/programs/layer/exits.h"
#include "sim/programs/layer/jobs.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_checks.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/faults/runner_fault_free.h"

bool templates_can_reach(const struct run *run, const struct offer *offer)
{
    return sim_is_up(run->sim, offer->process) && !run->processes[offer->process].paused;
}

/* "parallel_driver_put #7 starts" */
static void say(struct run *run, const struct execution *execution, const char *words)
{
    const struct span name = execution->offer->command.name;
    char buffer[320];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%.*s #%u %s", (int)name.len, (const char *)name.at, execution->task.number,
                words);
    guest_say(run->guest_run, GUEST_SAY_CLIENT, execution->task.host, span_text(buffer));
}

static void take_off_list(struct templates_run *tests, const struct execution *execution)
{
    struct execution **at = &tests->running;

    while (*at != execution) {
        at = &(*at)->next;
    }
    *at = execution->next;
    tests->progress.running[execution->offer->command.kind]--;
}

/* A template may rely on the absence of faults in its first and last command. No command must
 * survive an error of its own disk. */
static bool is_excused(const struct run *run, const struct execution *execution, bool met_fault)
{
    return (met_fault && test_stage_of(execution->offer->command.kind) != STAGE_WORKLOAD) ||
           (execution->task.crash != CRASH_MEMORY && run_disk_explains(run, execution->task.host));
}

static void take_end(struct run *run, struct task *task)
{
    static const enum guest_fate fates[] = {[TASK_SUCCEEDED] = GUEST_OP_OK,
                                            [TASK_FAILED] = GUEST_OP_FAILED,
                                            [TASK_KILLED] = GUEST_OP_UNKNOWN};
    struct execution *execution = (struct execution *)task;
    struct templates_run *tests = templates_of(run);
    const bool met_fault =
        execution->began_in_fault || evidence_faults(run_evidence(run)) > execution->earlier_faults;
    const bool fails = task->state == TASK_FAILED && !is_excused(run, execution, met_fault);
    char buffer[80];
    struct text words;

    text_init(&words, buffer, sizeof(buffer));
    text_str(&words, task->state == TASK_KILLED ? "is killed" : "ends with ");
    if (task->state != TASK_KILLED) {
        programs_put_end(task->code, &words);
        guest_check_meets(run->guest_run, run_find_check(run, OUTPUT_COMMAND_CHECK),
                          task->state == TASK_SUCCEEDED || fails);
    }
    say(run, execution, buffer);
    guest_op_end(run->guest_run, execution->op->tag, fates[task->state], (struct span){0});
    take_off_list(tests, execution);
    run_count(run, EVIDENCE_COMMANDS);
    if (met_fault && test_stage_of(execution->offer->command.kind) == STAGE_WORKLOAD) {
        run_count(run, EVIDENCE_FAULTED);
    }
    if (fails) {
        task_report(run, task, OUTPUT_COMMAND_CHECK, execution->offer->command.name);
        return;
    }
    if (task->state == TASK_SUCCEEDED) {
        execution->offer->has_succeeded = true;
        templates_count_success(run, execution->offer);
        run_program_works(run, task->host);
    } else {
        tests->progress.has_killed = true;
    }
    templates_take_end(run, execution);
}

void templates_execute(struct run *run, struct offer *offer)
{
    struct templates_run *tests = templates_of(run);
    struct execution *execution = run_get(run, sizeof(*execution));
    struct guest_op *op = guest_op_begin(run->guest_run, offer->process, offer->command.name);

    if (execution == NULL || op == NULL) {
        return;
    }
    *execution =
        (struct execution){.task = {.host = offer->process,
                                    .command = {PARTS_DATA, offer->command.path, execution->words},
                                    .done = take_end},
                           .offer = offer,
                           .op = op,
                           .words = {offer->command.path},
                           .began_in_fault = run_faultless_us(run) == 0,
                           .earlier_faults = evidence_faults(run_evidence(run)),
                           .next = tests->running};
    tests->running = execution;
    tests->progress.started[offer->command.kind]++;
    tests->progress.running[offer->command.kind]++;
    offer->has_started = true;
    task_start(run, &execution->task);
    say(run, execution, "starts");
}
