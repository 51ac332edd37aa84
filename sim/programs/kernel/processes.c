/* processes.c - creates and ends threads and processes. The program ends with its first process,
 * like a container. */
#define _GNU_SOURCE
#include "sim/programs/kernel/kernel_in.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#define TASKS_MAX 2000u
#define CLONE_FORBIDDEN                                                                           \
    (CLONE_NEWNS | CLONE_NEWCGROUP | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWUSER | CLONE_NEWPID | \
     CLONE_NEWNET | CLONE_UNTRACED | CLONE_PARENT)

struct process *process_make(struct kernel *kernel, struct tracee *tracee)
{
    struct process *process = kernel_get(kernel, sizeof(*process));

    list_push(&kernel->processes, &process->link);
    process->space = process;
    process->alarms[0] = (struct alarm){.used = true, .signal = SIGALRM, .due_ns = NEVER};
    process->first = thread_make(process, kernel, tracee);
    return process;
}

/* The threads of a process that have not exited; of all processes if it is NULL. */
static uint32_t count_threads(const struct kernel *kernel, const struct process *process)
{
    uint32_t count = 0;

    for (struct list *at = kernel->threads.next; at != &kernel->threads; at = at->next) {
        const struct thread *thread = LIST_ITEM(at, struct thread, link);

        count += (process == NULL || thread->process == process) && thread->state != THREAD_EXITED;
    }
    return count;
}

/* ---- clone and execve ---- */

static void process_fork(struct thread *thread, struct tracee *tracee, uint64_t flags)
{
    struct process *parent = thread->process;
    struct process *child = process_make(thread->kernel, tracee);

    child->parent = parent;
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
        return kernel_refuse(thread->kernel, "clone with namespaces or unusual flags",
                             "run the program outside its container");
    }
    if (count_threads(thread->kernel, NULL) >= TASKS_MAX) {
        return kernel_refuse(thread->kernel, "more than 2000 threads and processes",
                             "make its thread pools smaller");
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

static int64_t fail_to_start(struct kernel *kernel, int error)
{
    char room[300];
    struct text why;

    text_init(&why, room, sizeof(room));
    text_format(&why, "cannot be started: %s: %s", kernel->setup->path,
                error == ENOENT    ? "the interpreter in its #! line does not exist, or is in /tmp"
                : error == ENOEXEC ? "it is neither an x86-64 program nor a script with a #! line"
                                   : strerror(error));
    return kernel_fail(kernel, room);
}

HANDLER(execve)
{
    struct kernel *kernel = thread->kernel;
    struct process *process = thread->process;
    char path[PATH_BYTES];
    int64_t result;

    if (thread != process->first || count_threads(kernel, process) > 1) {
        return kernel_refuse(kernel, "execve in a process with several threads",
                             "start the other program directly, or as a child");
    }
    if (kernel_reads != NULL && !kernel->executed) {
        kernel_reads(kernel->setup->path);
    } else if (kernel_reads != NULL && paths_resolve(thread, AT_FDCWD, arg(thread, 0), path) == 0) {
        kernel_reads(path);
    }
    result = tracee_exec(thread->tracee);
    if (result < 0) {
        return kernel->executed ? result : fail_to_start(kernel, (int)-result);
    }
    kernel->executed = true;
    thread->clear_at = 0;
    memset(process->alarms + 1, 0, sizeof(process->alarms) - sizeof(*process->alarms));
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
}

static void program_end(struct kernel *kernel, int status)
{
    char room[160];
    struct text why;

    for (struct list *at = kernel->processes.next; at != &kernel->processes; at = at->next) {
        process_close_all(kernel, LIST_ITEM(at, struct process, link));
    }
    text_init(&why, room, sizeof(room));
    if (WIFEXITED(status)) {
        text_format(&why, "exit code %d", WEXITSTATUS(status));
    } else {
        text_format(&why, "signal %d (%s)", WTERMSIG(status), strsignal(WTERMSIG(status)));
    }
    if (status != 0 && kernel->last_line[0] != 0) {
        text_str(&why, ", after the line: ");
        text_quoted(&why, span_text(kernel->last_line));
    }
    fx_halt(kernel->fx,
            WIFEXITED(status) ? (uint64_t)WEXITSTATUS(status)
                              : PROGRAM_SIGNALLED + (uint64_t)WTERMSIG(status),
            span_make(room, why.len));
    kernel->over = true;
}

static void process_tell_parent(struct kernel *kernel, struct process *parent)
{
    parent->child_exits++;
    for (struct list *at = kernel->threads.next; at != &kernel->threads; at = at->next) {
        struct thread *thread = LIST_ITEM(at, struct thread, link);

        if (thread->process == parent && thread->state == THREAD_CHILD) {
            thread_wake(thread);
        }
    }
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
    list_take(&process->link);
    for (struct list *at = kernel->processes.next; at != &kernel->processes; at = at->next) {
        struct process *other = LIST_ITEM(at, struct process, link);

        other->lender = other->parent == process ? NULL : other->lender;
        other->parent = other->parent == process ? NULL : other->parent;
        other->space = other->space == process ? other : other->space;
    }
    if (process->parent != NULL) {
        process_tell_parent(kernel, process->parent);
    }
    kernel_put(kernel, process, sizeof(*process));
    return CALL_GONE;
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

    if (count_threads(thread->kernel, thread->process) == 1) {
        return call_exit_group(thread);
    }
    if (thread->clear_at != 0) {
        (void)thread_put(thread, thread->clear_at, &zero, sizeof(zero));
        (void)futex_wake(thread, thread->clear_at, false, 1);
    }
    if (thread == thread->process->first) {
        thread->state = THREAD_EXITED;
    } else {
        tracee_exit_thread(thread->tracee);
        thread_drop(thread);
    }
    return CALL_GONE;
}

HANDLER(set_tid_address)
{
    thread->clear_at = arg(thread, 0);
    return CALL_PASSES;
}

/* ---- waiting for children ---- */

/* Linux knows the children, so the call is tried without blocking. If it finds none that has ended,
 * the thread repeats it, and then waits for the next exit. */
HANDLER(wait)
{
    const uint32_t options = thread->call.number == SYS_wait4 ? 2 : 3;
    struct tracee_call attempt = thread->call;
    bool blocks = (arg(thread, options) & WNOHANG) == 0;
    siginfo_t info = {0};
    int64_t result;

    if (blocks && thread->children_seen == thread->process->child_exits + 1) {
        result = thread_wait(thread, (struct wait){THREAD_CHILD, NEVER, 0, true});
        thread->children_seen = result == CALL_WAITS ? thread->children_seen : 0;
        return result;
    }
    attempt.args[options] |= WNOHANG;
    attempt.args[options + 1] = 0;
    result = tracee_substitute(thread->tracee, &attempt);
    thread->children_seen = 0;
    if (result == 0 && thread->call.number == SYS_waitid) {
        (void)tracee_read(thread->tracee, arg(thread, 2), &info, sizeof(info));
    }
    if (result == 0 && info.si_pid == 0) {
        thread->now.polled = true;
        if (blocks) {
            thread->children_seen = thread->process->child_exits + 1;
            tracee_repeat(thread->tracee);
        }
    } else if (result >= 0) {
        (void)thread_put(thread, arg(thread, options + 1), &(struct rusage){0},
                         sizeof(struct rusage));
    }
    return CALL_ANSWERED;
}
