/* futex.c - the waits behind mutexes, condition variables and parked threads. */
#include "sim/programs/kernel/kernel_in.h"

#include <linux/futex.h>

#define PAGE_BYTES 4096u

/* Source: Linux kernel/futex/core.c, get_futex_key. A shared futex is a place in a file or in
 * shared memory, which processes may map at any address. */
static bool futex_is_same(const struct thread *waiter, const struct thread *waker, uint64_t at,
                          bool shared)
{
    struct tracee_mapping one;
    struct tracee_mapping other;

    if (waiter->process->space == waker->process->space && waiter->now.futex_at == at) {
        return true;
    }
    if (!shared || !waiter->now.shared || waiter->now.futex_at % PAGE_BYTES != at % PAGE_BYTES) {
        return false;
    }
    return tracee_find_shared(waker->tracee, at, at + 1, &one) &&
           tracee_find_shared(waiter->tracee, waiter->now.futex_at, waiter->now.futex_at + 1,
                              &other) &&
           one.device == other.device && one.inode == other.inode && one.offset == other.offset;
}

static struct thread *futex_oldest(const struct thread *waker, uint64_t at, bool shared,
                                   uint32_t bits)
{
    const struct list *all = &waker->kernel->threads;
    struct thread *oldest = NULL;

    for (struct list *link = all->next; link != all; link = link->next) {
        struct thread *thread = LIST_ITEM(link, struct thread, link);

        if (thread->state == THREAD_FUTEX && !thread->process->stopped &&
            (thread->now.bits & bits) != 0 &&
            (oldest == NULL || thread->now.order < oldest->now.order) &&
            futex_is_same(thread, waker, at, shared)) {
            oldest = thread;
        }
    }
    return oldest;
}

static int64_t futex_wake_bits(struct thread *thread, uint64_t at, bool shared, int most,
                               uint32_t bits)
{
    struct thread *waiter;
    int64_t count = 0;

    while (count < most && (waiter = futex_oldest(thread, at, shared, bits)) != NULL) {
        waiter->now.woken = true;
        thread_wake(waiter);
        count++;
    }
    return count;
}

int64_t futex_wake(struct thread *thread, uint64_t at, bool shared, int most)
{
    return futex_wake_bits(thread, at, shared, most, FUTEX_BITSET_MATCH_ANY);
}

static int64_t futex_compare(const struct thread *thread, uint64_t at, int expected)
{
    int value;

    if (!tracee_read(thread->tracee, at, &value, sizeof(value))) {
        return -EFAULT;
    }
    return value == expected ? 0 : -EAGAIN;
}

/* Each waiter compares its word again. */
void futex_notice(struct kernel *kernel)
{
    for (struct list *at = kernel->threads.next; at != &kernel->threads; at = at->next) {
        struct thread *thread = LIST_ITEM(at, struct thread, link);
        uint32_t word;

        if (thread->state == THREAD_FUTEX && thread->now.shared &&
            tracee_read(thread->tracee, thread->now.futex_at, &word, sizeof(word)) &&
            (word & FUTEX_OWNER_DIED) != 0) {
            thread_wake(thread);
        }
    }
}

/* The arguments of the call. */
struct futex_call {
    uint64_t at;
    int value;           /* the expected one, or the number of threads to wake */
    uint64_t timeout_at; /* or, for a requeue, the number of threads to move */
    uint64_t target_at;  /* of a requeue */
    uint32_t bits;       /* or, for FUTEX_CMP_REQUEUE, the expected value */
    bool shared, wall;
};

static int64_t futex_wait(struct thread *thread, const struct futex_call *call, bool absolute)
{
    struct kernel *kernel = thread->kernel;
    struct wait wait = {.state = THREAD_FUTEX, .timed_out = -ETIMEDOUT};
    int64_t result;

    if (thread->now.woken) {
        return 0;
    }
    if (thread->now.again && kernel->now_ns >= thread->deadline_ns) {
        return -ETIMEDOUT;
    }
    result = clocks_read(thread, call->timeout_at, 1, &wait.timeout_ns);
    if (result != 0) {
        return result;
    }
    /* After a wake-up for a signal, the thread may have missed one for the futex. */
    result = futex_compare(thread, call->at, call->value);
    if (result != 0) {
        return result;
    }
    if (absolute) {
        thread->now.follows_wall = call->wall;
        wait.timeout_ns = clocks_until(kernel, wait.timeout_ns, call->wall);
    }
    /* Source: signal(7). With a timeout, a handler ends the wait despite SA_RESTART. */
    wait.restarts = wait.timeout_ns == NEVER;
    thread->now.futex_at = call->at;
    thread->now.shared = call->shared;
    thread->now.bits = absolute ? call->bits : FUTEX_BITSET_MATCH_ANY;
    thread->now.order = ++kernel->serial;
    return thread_wait(thread, wait);
}

static int64_t futex_requeue(struct thread *thread, const struct futex_call *call)
{
    const int moved_max = (int)(uint32_t)call->timeout_at;
    int64_t count;

    if (call->value < 0 || moved_max < 0 || call->target_at % sizeof(uint32_t) != 0) {
        return -EINVAL;
    }
    count = futex_wake(thread, call->at, call->shared, call->value);
    for (int moved = 0; moved < moved_max && call->target_at != call->at; moved++) {
        struct thread *waiter =
            futex_oldest(thread, call->at, call->shared, FUTEX_BITSET_MATCH_ANY);

        if (waiter == NULL) {
            break;
        }
        waiter->now.futex_at = call->target_at;
        count++;
    }
    return count;
}

HANDLER(futex)
{
    const int operation = arg_int(thread, 1);
    const struct futex_call call = {.at = arg(thread, 0),
                                    .value = arg_int(thread, 2),
                                    .timeout_at = arg(thread, 3),
                                    .target_at = arg(thread, 4),
                                    .bits = (uint32_t)arg(thread, 5),
                                    .shared = (operation & FUTEX_PRIVATE_FLAG) == 0,
                                    .wall = (operation & FUTEX_CLOCK_REALTIME) != 0};
    /* Source: Linux kernel/futex/waitwake.c, futex_wake, which counts only after a wake-up. */
    const int most = call.value > 0 ? call.value : 1;
    const int command = operation & FUTEX_CMD_MASK;
    int64_t result;

    if (command > FUTEX_LOCK_PI2 || command == FUTEX_FD ||
        (call.wall && command != FUTEX_WAIT_BITSET && command < FUTEX_WAIT_REQUEUE_PI)) {
        return -ENOSYS;
    }
    if (call.at % sizeof(uint32_t) != 0) {
        return -EINVAL;
    }
    if (call.bits == 0 && (command == FUTEX_WAIT_BITSET || command == FUTEX_WAKE_BITSET)) {
        return -EINVAL;
    }
    switch (command) {
    case FUTEX_WAIT:
        return futex_wait(thread, &call, false);
    case FUTEX_WAIT_BITSET:
        return futex_wait(thread, &call, true);
    case FUTEX_WAKE:
        return futex_wake(thread, call.at, call.shared, most);
    case FUTEX_WAKE_BITSET:
        return futex_wake_bits(thread, call.at, call.shared, most, call.bits);
    case FUTEX_REQUEUE:
        return futex_requeue(thread, &call);
    case FUTEX_CMP_REQUEUE:
        result = futex_compare(thread, call.at, (int)call.bits);
        if (result != 0) {
            return result;
        }
        return futex_requeue(thread, &call);
    case FUTEX_WAKE_OP:
        return unsupported(thread, ENOSYS, "FUTEX_WAKE_OP", "use a build for glibc 2.25 or later");
    default:
        return unsupported(thread, ENOSYS, "a mutex with priority inheritance",
                           "turn off its options for real-time scheduling");
    }
}
