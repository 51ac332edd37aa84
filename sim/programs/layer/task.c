#include "sim/programs/layer/task.h"

#include "base/ensure.h"
#include "base/strings.h"
#include "sim/programs/layer/exits.h"
#include "sim/runner/builtin.h"

#define KILLED_CODE (PROGRAM_SIGNALLED + 9)

static void request(struct run *run, const struct task *task, uint64_t tag)
{
    sim_ask(run->sim, task->host, tag, span_text(decimal_u64(task->number).at));
}

void task_start(struct run *run, struct task *task)
{
    struct run_tasks *tasks = tasks_of(run);

    ENSURE(sim_is_up(run->sim, task->host));
    if (run_reserve(run, &tasks->at, &tasks->room, tasks->count, sizeof(struct task *))) {
        tasks->at[tasks->count++] = task;
        task->number = tasks->count;
        task->state = TASK_RUNS;
        task->started_us = sim_now(run->sim);
        request(run, task, PROGRAM_ASK_TASK);
    }
}

const struct program_task *guest_get_task(const struct guest_run *run, uint32_t number)
{
    const struct run_tasks *tasks = tasks_of(run_of(run));

    ENSURE(number - 1 < tasks->count);
    return &tasks->at[number - 1]->command;
}

void task_kill(struct run *run, struct task *task)
{
    if (task->state == TASK_RUNS && !task->doomed) {
        task->doomed = true;
        request(run, task, PROGRAM_ASK_KILL);
    }
}

/* ---- the end ---- */

static void task_end(struct run *run, struct task *task, enum task_state state)
{
    struct run_tasks *tasks = tasks_of(run);

    task->state = state;
    while (tasks->settled < tasks->count && tasks->at[tasks->settled]->state != TASK_RUNS) {
        tasks->settled++;
    }
    task->done(run, task);
}

void tasks_take_end(struct run *run, const struct effect *trace)
{
    struct task *task = tasks_of(run)->at[trace->TRACE_TASK - 1];

    if (task->state != TASK_RUNS) {
        return;
    }
    task->code = trace->CRASH_CODE;
    task->crash = (enum program_crash)trace->CRASH_KIND;
    task->symptom = bump_copy(&run->bump, trace->bytes);
    if (task->doomed && task->code == KILLED_CODE) {
        task_end(run, task, TASK_KILLED);
    } else {
        task_end(run, task, task->code == 0 ? TASK_SUCCEEDED : TASK_FAILED);
    }
}

void tasks_take_life_event(struct run *run, const struct sim_event *event)
{
    const struct run_tasks *tasks = tasks_of(run);

    for (uint32_t i = tasks->settled;
         (event->at == SIM_AT_HALT || event->at == SIM_AT_CRASH) && i < tasks->count; i++) {
        if (tasks->at[i]->host == event->process && tasks->at[i]->state == TASK_RUNS) {
            task_end(run, tasks->at[i], TASK_KILLED);
        }
    }
}

/* ---- the finding ---- */

/* Unlike those of an error message, the digits of a name tell two findings apart. */
static void put_name_before_cause(struct run_output *output, struct span name)
{
    char cause[RUN_STORY_CAUSE_BYTES];
    struct text text;

    memcpy(cause, output->cause, sizeof(cause));
    text_init(&text, output->cause, sizeof(output->cause));
    text_format(&text, "%.*s: ", (int)name.len, (const char *)name.at);
    run_put_printable(span_text(cause), &text);
}

void task_report(struct run *run, struct task *task, const char *check, struct span name)
{
    char buffer[sizeof(((struct sim_finding *)NULL)->why)];
    char how[60];
    struct output_error error = {0};
    struct text text;

    if (sim_get_finding(run->sim, &(struct sim_finding){0})) {
        return;
    }
    output_find_error(run, (struct output_source){task->host, task->number}, task->symptom,
                      task->crash != CRASH_NONE, &error);
    text_init(&text, how, sizeof(how));
    programs_put_end(task->code, &text);
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%.*s has failed on %s with %s", (int)name.len, (const char *)name.at,
                run_process_name(run, task->host), how);
    if (error.words[0] != 0) {
        text_str(&text, RUN_STORY_QUOTE);
        run_put_printable(span_text(error.words), &text);
    }
    output_of(run)->cited = error.cited;
    task->error_line =
        task->crash == CRASH_MEMORY ? 0 : error.cited.lines[error.cited.lines[0] == 0];
    exits_of(run)->failed_task = task;
    if (task->crash != CRASH_NONE) {
        exits_of(run)->frame = exits_of(run)->lives[task->host].now.frame;
    }
    guest_fail_by(run->guest_run, check, task->host, error.words[0] != 0 ? error.words : how,
                  span_text(buffer));
    put_name_before_cause(output_of(run), name);
}

void task_report_hang(struct run *run, const struct task *task, const char *check, struct span name,
                      const char *why)
{
    if (!sim_get_finding(run->sim, &(struct sim_finding){0})) {
        exits_of(run)->failed_task = task;
        guest_fail_by(run->guest_run, check, task->host, "it does not end", span_text(why));
        put_name_before_cause(output_of(run), name);
    }
}
