/* children.c - process groups, stopped processes, and the waits of a parent for its children.
 *
 * Linux knows the groups and the exits. Only the model knows that a process is stopped, because for
 * Linux every traced thread is stopped most of the time. */
#define _GNU_SOURCE
#include "sim/programs/kernel/kernel_in.h"

#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>

#define ANY_PROCESS      (-1)
#define STATUS_CONTINUED 0xffff

static struct tracee_ids process_ids(const struct process *process)
{
    return tracee_get_ids(process->first->tracee);
}

bool process_matches(const struct process *caller, const struct process *process, pid_t id)
{
    if (id > 0) {
        return thread_id(process->first) == id;
    }
    if (id == ANY_PROCESS) {
        return process != caller;
    }
    if (id == 0) {
        return process_ids(process).group == process_ids(caller).group;
    }
    return -process_ids(process).group == id;
}

void children_notice(struct kernel *kernel, struct process *parent)
{
    parent->child_changes++;
    threads_wake(kernel, parent, THREAD_CHILD);
}

/* ---- stop and continue ---- */

/* Source: Linux kernel/exit.c, will_become_orphaned_pgrp. No shell could continue such a group. */
static bool group_is_orphaned(const struct kernel *kernel, struct tracee_ids ids)
{
    for (struct list *at = kernel->processes.next; at != &kernel->processes; at = at->next) {
        const struct process *member = LIST_ITEM(at, struct process, link);

        if (member->parent != NULL && process_ids(member).group == ids.group &&
            process_ids(member->parent).group != ids.group &&
            process_ids(member->parent).session == ids.session) {
            return false;
        }
    }
    return true;
}

static void job_change(struct kernel *kernel, struct process *process, int number)
{
    process->stopped = number != SIGCONT;
    process->job_signal = number;
    if (process->parent == NULL) {
        return;
    }
    children_notice(kernel, process->parent);
    if ((process->parent->child_flags & SA_NOCLDSTOP) == 0) {
        signals_send(kernel, process->parent, SIGCHLD);
    }
}

void process_stop(struct kernel *kernel, struct process *process, int number)
{
    if (!process->stopped &&
        (number == SIGSTOP || !group_is_orphaned(kernel, process_ids(process)))) {
        job_change(kernel, process, number);
    }
}

void process_continue(struct kernel *kernel, struct process *process)
{
    if (process->stopped) {
        job_change(kernel, process, SIGCONT);
    }
}

/* ---- waiting ---- */

/* A child that has stopped or continued, and whose parent has not seen that; NULL if none has. */
static struct process *job_find(const struct thread *thread, pid_t id, int options)
{
    const struct list *all = &thread->kernel->processes;

    for (struct list *at = all->next; at != all; at = at->next) {
        struct process *child = LIST_ITEM(at, struct process, link);

        if (child->parent == thread->process && child->job_signal != 0 &&
            (options & (child->stopped ? WSTOPPED : WCONTINUED)) != 0 &&
            process_matches(thread->process, child, id)) {
            return child;
        }
    }
    return NULL;
}

static int64_t wait_finds_none(struct thread *thread, int options)
{
    thread->now.polled = true;
    if ((options & WNOHANG) == 0) {
        thread_retry(thread, thread->process->child_changes);
    }
    return CALL_ANSWERED;
}

/* Real usage would differ from run to run. */
static void wait_has_found(struct thread *thread, uint64_t usage_at, bool reaped)
{
    (void)thread_put(thread, usage_at, &(struct rusage){0}, sizeof(struct rusage));
    if (reaped && thread->process->zombies > 0) {
        thread->process->zombies--;
    }
}

HANDLER(wait4)
{
    const pid_t id = arg_int(thread, 0);
    const uint64_t status_at = arg(thread, 1);
    const int options = arg_int(thread, 2);
    const uint64_t usage_at = arg(thread, 3);
    const struct tracee_call attempt = {thread->call.number,
                                        {arg(thread, 0), status_at, (uint32_t)options | WNOHANG}};
    struct process *job = job_find(thread, id, options);
    int64_t result;

    if (job != NULL) {
        const int status = job->stopped ? W_STOPCODE(job->job_signal) : STATUS_CONTINUED;

        job->job_signal = 0;
        wait_has_found(thread, usage_at, false);
        return thread_put(thread, status_at, &status, sizeof(status)) == 0 ? thread_id(job->first)
                                                                           : -EFAULT;
    }
    if (thread_retry_is_early(thread, thread->process->child_changes)) {
        return thread_retry_wait(thread, THREAD_CHILD);
    }
    result = tracee_substitute(thread->tracee, &attempt);
    if (result == 0) {
        return wait_finds_none(thread, options);
    }
    if (result > 0) {
        wait_has_found(thread, usage_at, true);
    }
    return result;
}

static struct process *waitid_job(const struct thread *thread, int type, pid_t id, int options)
{
    if (type == P_ALL) {
        return job_find(thread, ANY_PROCESS, options);
    }
    if (type == P_PID && id > 0) {
        return job_find(thread, id, options);
    }
    if (type == P_PGID && id >= 0) {
        return job_find(thread, -id, options);
    }
    return NULL;
}

HANDLER(waitid)
{
    const int type = arg_int(thread, 0);
    const pid_t id = arg_int(thread, 1);
    const uint64_t info_at = arg(thread, 2);
    const int options = arg_int(thread, 3);
    const uint64_t usage_at = arg(thread, 4);
    const struct tracee_call attempt = {
        thread->call.number,
        {arg(thread, 0), arg(thread, 1), info_at, (uint32_t)options | WNOHANG}};
    struct process *job = waitid_job(thread, type, id, options);
    siginfo_t info = {.si_signo = SIGCHLD};
    int64_t result;

    if (job != NULL) {
        info.si_code = job->stopped ? CLD_STOPPED : CLD_CONTINUED;
        info.si_pid = thread_id(job->first);
        info.si_status = job->job_signal;
        job->job_signal = (options & WNOWAIT) != 0 ? job->job_signal : 0;
        wait_has_found(thread, usage_at, false);
        return thread_put(thread, info_at, &info, sizeof(info));
    }
    if (info_at == 0) { /* only that structure shows whether a child was found */
        return unsupported(thread, EFAULT, "waitid without a siginfo_t", NO_ADVICE);
    }
    if (thread_retry_is_early(thread, thread->process->child_changes)) {
        return thread_retry_wait(thread, THREAD_CHILD);
    }
    result = tracee_substitute(thread->tracee, &attempt);
    if (result != 0 || !tracee_read(thread->tracee, info_at, &info, sizeof(info))) {
        return result;
    }
    if (info.si_pid == 0) {
        return wait_finds_none(thread, options);
    }
    wait_has_found(thread, usage_at, (options & WNOWAIT) == 0);
    return 0;
}
