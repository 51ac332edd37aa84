/* processes.c - creates and ends threads and processes. The program ends with its first process,
 * like a container. */
#define _GNU_SOURCE
#include "sim/programs/kernel/kernel_in.h"

#include "sim/programs/kernel/root.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#define TASKS_MAX 2000u
#define CLONE_FORBIDDEN                                                                           \
    (CLONE_NEWNS | CLONE_NEWCGROUP | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWUSER | CLONE_NEWPID | \
     CLONE_NEWNET | CLONE_UNTRACED | CLONE_PARENT | CLONE_PIDFD)

struct process *process_make(struct kernel *kernel, struct tracee *tracee)
{
    struct process *process = kernel_get(kernel, sizeof(*process));

    list_push(&kernel->processes, &process->link);
    process->space = process;
    process->start_ns = kernel->now_ns;
    timers_begin(process);
    limits_begin(process->limits);
    process->first = thread_make(process, kernel, tracee);
    return process;
}

struct object *process_begin(struct kernel *kernel, struct tracee *tracee, const char *path,
                             uint32_t task)
{
    struct process *process = process_make(kernel, tracee);
    struct object *input = object_make(kernel, OBJECT_PIPE, O_RDONLY);

    process->starting = path;
    process->task = task;
    process->leads_task = task != 0;
    process->first->call.number = SYS_execve;
    process->first->has_call = true;
    input->capacity = PIPE_BYTES;
    descriptor_set(kernel, process, 0, input);
    for (int descriptor = 1; descriptor <= 2; descriptor++) {
        struct object *output = object_make(kernel, OBJECT_OUTPUT, O_WRONLY);

        output->count = (uint64_t)descriptor;
        output->task = task;
        descriptor_set(kernel, process, descriptor, output);
    }
    return input;
}

uint32_t threads_count(const struct kernel *kernel, const struct process *process)
{
    uint32_t count = 0;

    for (struct list *at = kernel->threads.next; at != &kernel->threads; at = at->next) {
        const struct thread *thread = LIST_ITEM(at, struct thread, link);

        count += (process == NULL || thread->process == process) && thread->state != THREAD_EXITED;
    }
    return count;
}

/* A child that has ended keeps its number until its parent waits for it. */
static uint32_t count_tasks(const struct kernel *kernel)
{
    uint32_t count = threads_count(kernel, NULL);

    for (struct list *at = kernel->processes.next; at != &kernel->processes; at = at->next) {
        count += LIST_ITEM(at, struct process, link)->zombies;
    }
    return count;
}

/* Source: prctl(2). The signal comes when the creating thread ends, not its process. */
static void send_death_signals(struct kernel *kernel, const struct process *parent,
                               const struct thread *thread)
{
    for (struct list *at = kernel->processes.next; at != &kernel->processes; at = at->next) {
        struct process *child = LIST_ITEM(at, struct process, link);

        if (child->parent != parent || (thread != NULL && child->creator != thread)) {
            continue;
        }
        child->creator = NULL;
        if (child->death_signal != 0) {
            signals_send(kernel, child, child->death_signal);
        }
    }
}

/* ---- clone and execve ---- */

static void process_fork(struct thread *thread, struct tracee *tracee, uint64_t flags)
{
    struct process *parent = thread->process;
    struct process *child = process_make(thread->kernel, tracee);

    child->parent = parent;
    child->creator = thread;
    child->task = parent->task;
    child->child_flags = parent->child_flags;
    child->nice = parent->nice;
    memcpy(child->limits, parent->limits, sizeof(child->limits));
    child->space = (flags & CLONE_VM) != 0 ? parent->space : child;
    for (int i = 0; i < parent->table_end; i++) {
        descriptor_set(thread->kernel, child, i, parent->table[i]);
    }
    if ((flags & CLONE_VFORK) != 0) {
        child->lender = thread;
        thread->state = THREAD_LENDS;
    }
}

static int64_t process_clone(struct thread *thread, uint64_t flags, uint64_t clear_at)
{
    bool same_process = (flags & CLONE_THREAD) != 0;
    struct tracee *child;

    if ((flags & CLONE_FORBIDDEN) != 0 || same_process != ((flags & CLONE_FILES) != 0)) {
        return unsupported(thread, EINVAL, "clone with namespaces or unusual flags",
                           "start the program itself, without its container or sandbox");
    }
    if (count_tasks(thread->kernel) >= TASKS_MAX) {
        return kernel_refuse(thread->kernel,
                             "more than 2000 threads, processes and children that it has not "
                             "waited for",
                             "make its pools of threads or workers smaller");
    }
    child = tracee_clone(thread->tracee, same_process);
    if (child != NULL && same_process) {
        thread_make(thread->process, thread->kernel, child)->clear_at =
            (flags & CLONE_CHILD_CLEARTID) != 0 ? clear_at : 0;
    } else if (child != NULL) {
        process_fork(thread, child, flags);
    }
    return CALL_ANSWERED;
}

HANDLER(clone)
{
    const uint64_t flags = arg(thread, 0);
    const uint64_t child_id_at = arg(thread, 3);

    return process_clone(thread, flags, child_id_at);
}

HANDLER(fork)
{
    return process_clone(thread, 0, 0);
}

HANDLER(vfork)
{
    return process_clone(thread, CLONE_VM | CLONE_VFORK, 0);
}

static void process_detach(struct process *process)
{
    if (process->lender != NULL) {
        thread_wake(process->lender);
    }
    process->lender = NULL;
    process->space = process;
}

static int64_t fail_to_start(struct kernel *kernel, const struct process *process, int error)
{
    char buffer[300];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_format(&why, "cannot %s %s: %s",
                process->leads_task ? "run" : "be started:", process->starting,
                error == ENOENT && kernel->root != NULL
                    ? "its root lacks its interpreter or its dynamic linker"
                : error == ENOENT  ? "the interpreter in its #! line does not exist, or is in /tmp"
                : error == ENOEXEC ? "it is neither an x86-64 program nor a script with a #! line"
                                   : strerror(error));
    return kernel_fail(kernel, buffer);
}

static void thread_end_at_exec(struct thread *thread)
{
    struct kernel *kernel = thread->kernel;

    for (struct list *at = kernel->processes.next; at != &kernel->processes; at = at->next) {
        struct process *child = LIST_ITEM(at, struct process, link);

        if (child->lender == thread) {
            process_detach(child);
        }
    }
    timers_forget(thread);
    send_death_signals(kernel, thread->process, thread);
    thread_drop(thread);
}

/* The caller of execve becomes the first and only thread of its process. */
static void thread_take_over(struct thread *thread)
{
    struct kernel *kernel = thread->kernel;
    bool had_others = false;

    thread->process->first = thread;
    thread->id = 0;
    for (struct list *at = kernel->threads.next, *next; at != &kernel->threads; at = next) {
        struct thread *other = LIST_ITEM(at, struct thread, link);

        next = at->next;
        if (other != thread && other->process == thread->process) {
            thread_end_at_exec(other);
            had_others = true;
        }
    }
    if (had_others) {
        futex_notice(kernel);
    }
}

HANDLER(execve)
{
    struct kernel *kernel = thread->kernel;
    struct process *process = thread->process;
    char path[PATH_BYTES];
    int64_t result;

    if (kernel_reads != NULL && process->starting != NULL) {
        root_note_input(kernel, kernel_reads, process->starting);
    } else if (kernel_reads != NULL && paths_resolve(thread, AT_FDCWD, arg(thread, 0), path) == 0) {
        root_note_input(kernel, kernel_reads, path);
    }
    result = tracee_exec(thread->tracee);
    if (result < 0) {
        return process->starting == NULL ? result : fail_to_start(kernel, process, (int)-result);
    }
    process->starting = NULL;
    thread_take_over(thread);
    thread->clear_at = 0;
    process->child_flags = 0;
    timers_exec(process);
    aio_forget(kernel, process);
    locks_notice(kernel);
    process_detach(process);
    for (int i = 0; i < process->table_end; i++) {
        if (process->table[i] != NULL && !tracee_path_of(thread->tracee, i, path, sizeof(path))) {
            descriptor_set(kernel, process, i, NULL); /* close on exec */
        }
    }
    return CALL_ANSWERED;
}

/* ---- exits ---- */

static void process_close_all(struct kernel *kernel, struct process *process)
{
    for (struct list *at = kernel->threads.next, *next; at != &kernel->threads; at = next) {
        next = at->next;
        if (LIST_ITEM(at, struct thread, link)->process == process) {
            thread_drop(LIST_ITEM(at, struct thread, link));
        }
    }
    for (int i = 0; i < process->table_end; i++) {
        descriptor_set(kernel, process, i, NULL);
    }
    aio_forget(kernel, process);
}

static void program_end(struct kernel *kernel, int status)
{
    char buffer[60];
    struct text why;
    uint64_t code;

    for (struct list *at = kernel->processes.next; at != &kernel->processes; at = at->next) {
        process_close_all(kernel, LIST_ITEM(at, struct process, link));
    }
    text_init(&why, buffer, sizeof(buffer));
    code = crashes_judge(kernel, LIST_ITEM(kernel->processes.next, struct process, link), status);
    programs_put_end(code, &why);
    fx_halt(kernel->fx, code, span_make(buffer, why.len));
    kernel->over = true;
}

void process_doom(struct kernel *kernel, struct process *process)
{
    process->doomed = true;
    kernel->has_doomed = true;
}

/* Its children pass to the nearest ancestor that has asked for them, or else to init. */
static void process_leave_children(struct kernel *kernel, const struct process *process)
{
    struct process *heir = process->parent;

    while (heir != NULL && !heir->adopts) {
        heir = heir->parent;
    }
    send_death_signals(kernel, process, NULL);
    for (struct list *at = kernel->processes.next; at != &kernel->processes; at = at->next) {
        struct process *other = LIST_ITEM(at, struct process, link);

        if (other->parent == process) {
            other->lender = NULL;
            other->parent = heir;
        }
        other->space = other->space == process ? other : other->space;
    }
    if (heir != NULL && process->zombies > 0) {
        heir->zombies += process->zombies;
        children_notice(kernel, heir);
        signals_notice(kernel, heir);
    }
}

static void process_tell_parent(struct kernel *kernel, struct process *parent)
{
    const uint64_t ignored = tracee_get_signals(parent->first->tracee).ignored;

    if ((ignored & signal_bit(SIGCHLD)) == 0 && (parent->child_flags & SA_NOCLDWAIT) == 0) {
        parent->zombies++;
    }
    children_notice(kernel, parent);
    signals_notice(kernel, parent);
}

int64_t process_end(struct kernel *kernel, struct process *process)
{
    int status = tracee_reap(process->first->tracee);

    if (&process->link == kernel->processes.next) {
        program_end(kernel, status);
        return CALL_GONE;
    }
    process_detach(process);
    process_close_all(kernel, process);
    (void)crashes_judge(kernel, process, status);
    list_take(&process->link);
    process_leave_children(kernel, process);
    locks_notice(kernel);
    futex_notice(kernel);
    if (process->parent != NULL) {
        process_tell_parent(kernel, process->parent);
    }
    kernel_put(kernel, process, sizeof(*process));
    return CALL_GONE;
}

/* The end of a process may doom its children, which come later in the list. */
void processes_end_doomed(struct kernel *kernel)
{
    const struct list *all = &kernel->processes;

    for (struct list *at = all->next, *next; kernel->has_doomed && !kernel->over && at != all;
         at = next) {
        struct process *process = LIST_ITEM(at, struct process, link);

        next = at->next;
        if (process->doomed) {
            tracee_signal(process->first->tracee, SIGKILL, false);
            (void)process_end(kernel, process);
        }
    }
    kernel->has_doomed = false;
}

HANDLER(exit_group)
{
    tracee_exit_process(thread->tracee, arg_int(thread, 0));
    return process_end(thread->kernel, thread->process);
}

/* Linux would not report the exit of the first thread before the others, so that one only stops. */
HANDLER(exit)
{
    const uint32_t zero = 0;

    if (threads_count(thread->kernel, thread->process) == 1) {
        return call_exit_group(thread);
    }
    if (thread->clear_at != 0) {
        (void)thread_put(thread, thread->clear_at, &zero, sizeof(zero));
        (void)futex_wake(thread, thread->clear_at, false, 1);
    }
    timers_forget(thread);
    send_death_signals(thread->kernel, thread->process, thread);
    if (thread == thread->process->first) {
        thread->state = THREAD_EXITED;
    } else {
        tracee_exit_thread(thread->tracee);
        futex_notice(thread->kernel);
        thread_drop(thread);
    }
    return CALL_GONE;
}

HANDLER(set_tid_address)
{
    thread->clear_at = arg(thread, 0);
    return CALL_PASSES;
}
