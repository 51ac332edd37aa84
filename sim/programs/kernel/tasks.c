/* tasks.c - starts and kills further processes on a running host. */
#include "sim/programs/kernel/kernel_in.h"

#include "base/ensure.h"
#include "sim/programs/layer/layer.h"

static void task_start(struct kernel *kernel, uint32_t number)
{
    const struct program_task *task = guest_get_task(kernel->run, number);
    const struct tracer_command command = {task->folder, task->path, task->words};
    char buffer[TRACER_WHY_MAX];
    struct tracee *tracee;
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    tracee = tracer_add(kernel->tracer, &command, &why);
    if (tracee == NULL) {
        (void)kernel_fail(kernel, buffer);
    } else {
        process_begin(kernel, tracee, task->path, number)->in_ended = true;
    }
}

static void task_kill(struct kernel *kernel, uint32_t number)
{
    for (struct list *at = kernel->processes.next; at != &kernel->processes; at = at->next) {
        struct process *process = LIST_ITEM(at, struct process, link);

        if (process->task == number) {
            process_doom(kernel, process);
        }
    }
    processes_end_doomed(kernel);
}

void tasks_take_request(struct kernel *kernel, const struct input *in)
{
    uint64_t number = 0;

    (void)text_parse_u64(in->ask.span, &number);
    ENSURE(number > 0);
    if (in->ask.tag == PROGRAM_ASK_TASK) {
        task_start(kernel, (uint32_t)number);
    } else {
        task_kill(kernel, (uint32_t)number);
    }
}
