/* locks.c - locks on files. Linux keeps them, and the model lets threads wait for them. */
#define _GNU_SOURCE
#include "base/ensure.h"
#include "sim/programs/kernel/root.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEADLOCK_STEPS_MAX 10u /* Source: Linux fs/locks.c, MAX_DEADLK_ITERATIONS */

static bool shares_locks(const struct kernel *kernel)
{
    return kernel->has_locks && places_have_shares(kernel);
}

static void notify_host(struct kernel *other)
{
    bool waits = false;

    if (!shares_locks(other)) {
        return;
    }
    other->unlocks++;
    for (struct list *at = other->threads.next; at != &other->threads; at = at->next) {
        waits = waits || LIST_ITEM(at, struct thread, link)->state == THREAD_LOCK;
    }
    if (waits) {
        threads_wake(other, NULL, THREAD_LOCK);
        schedule_step(other);
    }
}

void locks_notice_elsewhere(const struct kernel *kernel)
{
    if (shares_locks(kernel)) {
        kernel_visit_others(kernel, notify_host);
    }
}

void locks_notice(struct kernel *kernel)
{
    if (kernel->has_locks) {
        kernel->unlocks++;
        threads_wake(kernel, NULL, THREAD_LOCK);
        locks_notice_elsewhere(kernel);
    }
}

/* A real lock on a file of the host would affect other simulated machines and real programs. */
static bool is_of_host(const struct thread *thread, int descriptor)
{
    struct stat status;

    return thread->kernel->root == NULL && descriptor_find(thread, descriptor) == NULL &&
           tracee_stat(thread->tracee, descriptor, &status) && status.st_nlink > 0 &&
           !tracer_owns_device(thread->kernel->tracer, status.st_dev);
}

/* Execute a form of the call that does not block. If the lock is taken and the call `blocks`, the
 * thread repeats it after the next call that may have released a lock. */
static int64_t lock_try(struct thread *thread, const struct tracee_call *attempt, bool blocks)
{
    struct kernel *kernel = thread->kernel;
    const int64_t result = tracee_substitute(thread->tracee, attempt);

    kernel->has_locks = true;
    if (result == 0) {
        locks_notice(kernel);
    }
    if (result != -EAGAIN || !blocks) {
        return result;
    }
    thread_retry(thread, kernel->unlocks);
    return CALL_ANSWERED;
}

HANDLER(flock)
{
    const int descriptor = arg_int(thread, 0);
    const int operation = arg_int(thread, 1);
    const int kind = operation & ~LOCK_NB;
    const struct tracee_call attempt = {thread->call.number,
                                        {arg(thread, 0), (uint32_t)operation | LOCK_NB}};

    if (kind != LOCK_SH && kind != LOCK_EX && kind != LOCK_UN) {
        return -EINVAL;
    }
    if (is_of_host(thread, descriptor)) {
        if (kind != LOCK_EX) { /* no exclusive lock can conflict with it */
            return 0;
        }
        return unsupported(thread, ENOLCK, "an exclusive lock on a file of the host",
                           "put its lock file below {data} or /tmp");
    }
    if (thread_retry_is_early(thread, thread->kernel->unlocks)) {
        return thread_retry_wait(thread, THREAD_LOCK);
    }
    return lock_try(thread, &attempt, (operation & LOCK_NB) == 0);
}

/* ---- the locks of fcntl ---- */

/* The process whose lock keeps a thread in F_SETLKW waiting; NULL if that is not known. */
static const struct process *lock_holder(const struct thread *waiter)
{
    const int descriptor = arg_int(waiter, 0);
    const uint64_t lock_at = arg(waiter, 2);
    const struct list *all = &waiter->kernel->processes;
    const int copy = tracee_borrow(waiter->tracee, descriptor);
    struct flock lock;
    const bool taken = tracee_read(waiter->tracee, lock_at, &lock, sizeof(lock)) &&
                       fcntl(copy, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

    if (copy >= 0) {
        close(copy);
    }
    for (struct list *at = all->next; taken && at != all; at = at->next) {
        const struct process *process = LIST_ITEM(at, struct process, link);

        ENSURE(at != NULL);
        if (process != waiter->process && tracee_host_pid(process->first->tracee) == lock.l_pid) {
            return process;
        }
    }
    return NULL;
}

static const struct thread *lock_waiter(const struct kernel *kernel, const struct process *process,
                                        uint64_t call)
{
    for (struct list *at = kernel->threads.next; at != &kernel->threads; at = at->next) {
        const struct thread *thread = LIST_ITEM(at, struct thread, link);

        if (thread->process == process && thread->state == THREAD_LOCK &&
            thread->call.number == call && arg_int(thread, 1) == F_SETLKW) {
            return thread;
        }
    }
    return NULL;
}

/* Linux does not see the waits, so it cannot find their cycles. */
static bool lock_would_deadlock(const struct thread *thread)
{
    const struct thread *waiter = thread;

    for (uint32_t step = 0; step < DEADLOCK_STEPS_MAX && waiter != NULL; step++) {
        const struct process *holder = lock_holder(waiter);

        if (holder == thread->process) {
            return true;
        }
        waiter = lock_waiter(thread->kernel, holder, thread->call.number);
    }
    return false;
}

static int64_t record_on_host(struct thread *thread, bool asks, uint64_t lock_at)
{
    struct flock lock;

    if (!tracee_read(thread->tracee, lock_at, &lock, sizeof(lock))) {
        return -EFAULT;
    }
    if (asks) {
        lock.l_type = F_UNLCK;
        return thread_put(thread, lock_at, &lock, sizeof(lock));
    }
    return lock.l_type == F_WRLCK ? -EBADF : 0; /* the file is open only for reading */
}

bool locks_has_command(int command)
{
    return command == F_GETLK || command == F_SETLK || command == F_SETLKW ||
           command == F_OFD_GETLK || command == F_OFD_SETLK || command == F_OFD_SETLKW;
}

int64_t locks_fcntl(struct thread *thread)
{
    const int descriptor = arg_int(thread, 0);
    const int command = arg_int(thread, 1);
    const uint64_t lock_at = arg(thread, 2);
    const bool asks = command == F_GETLK || command == F_OFD_GETLK;
    const bool of_process = command == F_SETLK || command == F_SETLKW;
    const struct tracee_call attempt = {
        thread->call.number, {arg(thread, 0), of_process ? F_SETLK : F_OFD_SETLK, lock_at}};

    if (is_of_host(thread, descriptor)) {
        return record_on_host(thread, asks, lock_at);
    }
    if (asks) {
        return CALL_PASSES;
    }
    if (!thread_retry_is_early(thread, thread->kernel->unlocks)) {
        return lock_try(thread, &attempt, command == F_SETLKW || command == F_OFD_SETLKW);
    }
    if (of_process && lock_would_deadlock(thread)) {
        thread->retries = false;
        return -EDEADLK;
    }
    return thread_retry_wait(thread, THREAD_LOCK);
}
