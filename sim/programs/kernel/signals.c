/* signals.c - Linux keeps and delivers the signals. Their targets are stopped, so each one arrives
 * at a known place. This file only ends the simulated waits that a signal would interrupt. */
#include "sim/programs/kernel/kernel_in.h"

#include <signal.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#define SIGNALS_MAX 64

void signals_notice(struct kernel *kernel, struct process *process)
{
    for (struct list *at = kernel->threads.next; at != &kernel->threads; at = at->next) {
        struct thread *thread = LIST_ITEM(at, struct thread, link);

        if (process != NULL && thread->process != process) {
            continue;
        }
        thread->signalled = true;
        if (thread->has_call && thread->state != THREAD_DISK && thread->state != THREAD_EXITED) {
            thread_wake(thread);
        }
    }
    if (process != NULL) { /* Linux prefers the first thread, and Python relies on that */
        kernel->urgent = process->first;
    }
}

void signals_send(struct kernel *kernel, struct process *process, int number)
{
    tracee_signal(process->first->tracee, number, false);
    signals_notice(kernel, process);
}

bool signals_interrupt(struct thread *thread)
{
    struct tracee_signals signals;

    if (!thread->signalled && (thread->now.mask_at == 0 || thread->now.again)) {
        return false;
    }
    thread->signalled = false;
    signals = tracee_get_signals(thread->tracee);
    if (thread->now.mask_at != 0) {
        (void)tracee_read(thread->tracee, thread->now.mask_at, &signals.blocked,
                          sizeof(signals.blocked));
    }
    for (int number = 1; number <= SIGNALS_MAX; number++) {
        uint64_t bit = 1ull << (number - 1);

        if ((signals.pending & ~signals.blocked & bit) != 0 &&
            tracee_signal_matters(&signals, number)) {
            return true;
        }
    }
    return false;
}

int64_t signals_broken_pipe(struct thread *thread, int flags)
{
    if ((flags & MSG_NOSIGNAL) == 0) {
        tracee_signal(thread->tracee, SIGPIPE, true);
    }
    return -EPIPE;
}

/* A process group counts as the whole program. */
static struct process *signals_target(const struct thread *thread)
{
    const struct list *all = &thread->kernel->processes;

    if (thread->call.number == SYS_tkill) {
        return thread->process;
    }
    for (struct list *at = all->next; at != all; at = at->next) {
        struct process *process = LIST_ITEM(at, struct process, link);

        if (arg_int(thread, 0) <= 0 ||
            tracee_get_signals(process->first->tracee).own_pid == arg_int(thread, 0)) {
            return process;
        }
    }
    return NULL;
}

/* SIGKILL acts even on stopped threads, so the model must end their process itself. */
HANDLER(kill)
{
    uint64_t call = thread->call.number;
    int number = arg_int(thread, call == SYS_tgkill || call == SYS_rt_tgsigqueueinfo ? 2 : 1);
    struct kernel *kernel = thread->kernel;
    struct process *own = thread->process;
    struct process *target = number == SIGKILL || call == SYS_kill ? signals_target(thread) : NULL;
    int64_t result;

    if (number == SIGKILL && target != NULL) {
        tracee_signal(target->first->tracee, SIGKILL, false);
        (void)process_end(kernel, target);
        return target == own || kernel->over ? CALL_GONE : 0;
    }
    result = tracee_execute(thread->tracee);
    if (result == 0 && number != 0) {
        signals_notice(kernel, arg_int(thread, 0) > 0 ? target : NULL);
    }
    return result;
}

HANDLER(pause)
{
    return thread_wait(thread, (struct wait){.state = THREAD_SLEEPS, .timeout_ns = NEVER});
}

HANDLER(sigsuspend)
{
    const uint64_t mask_at = arg(thread, 0);

    thread->now.mask_at = mask_at;
    return call_pause(thread);
}

HANDLER(sigtimedwait)
{
    const uint64_t wanted_at = arg(thread, 0);
    const uint64_t timeout_at = arg(thread, 2);
    struct wait wait = {.state = THREAD_SLEEPS, .timed_out = -EAGAIN};
    uint64_t wanted;
    int64_t result = clocks_read(thread, timeout_at, 1, &wait.timeout_ns);

    if (result != 0) {
        return result;
    }
    if (!tracee_read(thread->tracee, wanted_at, &wanted, sizeof(wanted))) {
        return -EFAULT;
    }
    if ((tracee_get_signals(thread->tracee).pending & wanted) != 0) {
        return CALL_PASSES;
    }
    return thread_wait(thread, wait);
}
