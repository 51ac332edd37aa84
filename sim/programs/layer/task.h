/* task.h - further processes on a running host, such as the commands of test templates.
 *
 * A task shares the files, the address and the environment of its host's program, and ends with
 * that program. Its exit is no exit of the program: only its starter judges it. */
#ifndef SIM_PROGRAMS_LAYER_TASK_H
#define SIM_PROGRAMS_LAYER_TASK_H

#include "sim/programs/layer/output.h"

enum task_state {
    TASK_RUNS,
    TASK_SUCCEEDED,
    TASK_FAILED,
    TASK_KILLED /* by task_kill, or with its host */
};

struct task;
typedef void task_done(struct run *run, struct task *task);

/* The starter sets the first three members. The memory must last as long as the run. */
struct task {
    uint32_t host;
    struct program_task command;
    task_done *done;
    enum task_state state;
    uint32_t number; /* from 1 */
    bool doomed;
    uint64_t started_us;
    uint32_t error_line; /* after task_report: the number of the entry with its error, or 0 */
    uint64_t code;       /* as in FX_HALT */
    enum program_crash crash;
    struct span symptom; /* of that crash; may be empty */
};

struct run_tasks {
    struct task **at; /* by number - 1 */
    uint32_t count, room;
    uint32_t settled; /* so many at the start have all ended */
};
struct run_tasks *tasks_of(const struct run *run);

/* The host must be up. */
void task_start(struct run *run, struct task *task);
/* Kill the task with all its descendants. `done` follows later. */
void task_kill(struct run *run, struct task *task);
/* Report a task that has just failed as a violation of the check. `name` begins its title. */
void task_report(struct run *run, struct task *task, const char *check, struct span name);
/* The same for one that should have ended by now. */
void task_report_hang(struct run *run, const struct task *task, const char *check, struct span name,
                      const char *why);

/* For layer.c. */
void tasks_take_end(struct run *run, const struct effect *trace);
void tasks_take_life_event(struct run *run, const struct sim_event *event);

#endif
