/* ticks.c - finds the threads that only tick, and lets their waits end late (`timer-slack=`).
 *
 * A tick is a short wait that times out. Each costs a stop, although most find no work. Linux may
 * end any wait late. A thread that counts its ticks instead of reading the clock looks idle too,
 * which is why a search repeats its findings with exact timers
 * (sim/source/random/exact_timers.c). */
#include "sim/programs/kernel/kernel_in.h"

#include "base/minmax.h"

#include <linux/futex.h>
#include <sys/syscall.h>

#define TICK_MAX_NS 10500000u /* 10 ms, and the rounding of a deadline */
#define IDLE_TICKS  4u        /* in a row */

/* The delay grows with the idle time, so a thread that polls for something brief is hardly late. */
uint64_t ticks_begin_wait(struct thread *thread, uint64_t timeout_ns)
{
    const struct kernel *kernel = thread->kernel;
    uint64_t half_us;

    thread->now.is_short = timeout_ns <= TICK_MAX_NS;
    if (!thread->now.is_short || thread->ticks < IDLE_TICKS) {
        return 0;
    }
    half_us = (kernel->now_ns - thread->first_tick_ns) / 2000;
    return 1000 * MIN(half_us, kernel->rules.timer_slack_us);
}

static bool has_found_nothing(const struct thread *thread, int64_t result)
{
    return !thread->now.woken && (result == 0 || result == -ETIMEDOUT || result == -EAGAIN);
}

/* The C library ends a timed wait on a condition variable with such a call. */
static bool wakes_nobody(const struct thread *thread, int64_t result)
{
    return thread->call.number == SYS_futex &&
           (arg_int(thread, 1) & FUTEX_CMD_MASK) == FUTEX_WAKE && result == 0;
}

/* Incidental calls are among these, because they must not steer a run. */
static bool is_no_work(const struct thread *thread, int64_t result)
{
    return thread->continues || thread->now.read_clock || blocks_is_at_one(thread) ||
           wakes_nobody(thread, result) ||
           ((thread->now.polled || result == -EAGAIN) && has_found_nothing(thread, result));
}

void ticks_end_call(struct thread *thread, int64_t result)
{
    struct kernel *kernel = thread->kernel;

    if (thread->now.is_short && kernel->now_ns >= thread->deadline_ns &&
        has_found_nothing(thread, result)) {
        thread->first_tick_ns = thread->ticks == 0 ? kernel->now_ns : thread->first_tick_ns;
        kernel->program.idle_ticks += ++thread->ticks > IDLE_TICKS ? 1 : 0;
    } else if (!is_no_work(thread, result)) {
        thread->ticks = 0;
    }
}
