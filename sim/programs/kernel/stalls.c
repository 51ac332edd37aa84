/* stalls.c - the fault `stall-threads`, and the switches of threads at locks.
 *
 * Computation takes no time, so without a stall no other thread would wake up between two calls of
 * a thread. Both have a random stream of their own. */
#include "sim/programs/kernel/kernel_in.h"

#include "base/array.h"
#include "base/minmax.h"
#include "sim/programs/layer/layer.h"
#include "sim/runner/builtin.h"

#include <sys/syscall.h>

/* A loop around a lock yields after so many operations, and is then slowed down like polling. */
#define LOCKS_IN_A_LOOP 20000u
#define LOCKS_FEW_BITS  6u
#define PPM             1000000ull

void stalls_reset(struct kernel *kernel, uint64_t seed)
{
    static const uint64_t switch_odds[] = {0, 64, 16, 4};

    rand_init(&kernel->stalling, seed ^ 0x7374616c6cu);
    kernel->lock_switch_one_in =
        switch_odds[rand_below(&kernel->stalling, ARRAY_COUNT(switch_odds))];
}

void stalls_update(struct kernel *kernel)
{
    const bool were_on = kernel->stalls.rate_ppm > 0;

    guest_get_stalls(kernel->run, kernel->number, &kernel->stalls);
    if (were_on && kernel->stalls.rate_ppm == 0) {
        threads_wake(kernel, NULL, THREAD_STALLED);
    }
}

/* With so many halves of the rate. A call has two chances, before and after it. */
static bool draw_stall(struct kernel *kernel, uint64_t halves)
{
    return kernel->stalls.rate_ppm > 0 && !kernel->frozen &&
           rand_below(&kernel->stalling, 2 * PPM) < halves * kernel->stalls.rate_ppm;
}

uint64_t stalls_draw_spread(struct kernel *kernel, uint64_t least, uint64_t most)
{
    uint64_t octaves = 1;

    least = least == 0 ? 1 : least;
    most = MAX(most, least);
    while (least << octaves < most) {
        octaves++;
    }
    least <<= rand_below(&kernel->stalling, octaves);
    return least + rand_below(&kernel->stalling, MIN(most, 2 * least) - least + 1);
}

static bool is_at_lock(const struct thread *thread)
{
    return thread->call.number == SYS_sched_yield && arg(thread, 0) == SHARED_LOCK_YIELD;
}

void stalls_begin(struct thread *thread)
{
    struct kernel *kernel = thread->kernel;
    const uint64_t time_us =
        stalls_draw_spread(kernel, kernel->stalls.least_us, kernel->stalls.most_us);
    char name[TRACEE_NAME_BYTES];
    char buffer[160];
    struct text text;

    thread->state = THREAD_STALLED;
    thread->deadline_ns = kernel->now_ns + time_us * 1000;
    tracee_name(thread->tracee, name);
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "thread %d (", thread_id(thread));
    text_quoted(&text, span_text(name));
    if (is_at_lock(thread)) {
        text_str(&text, ") stalls at a lock");
    } else if (blocks_is_at_one(thread)) {
        text_str(&text, ") stalls at a basic block");
    } else {
        text_format(&text, ") stalls %s %s", thread->has_call ? "before" : "after",
                    calls_name(thread->call.number));
    }
    guest_thread_stalls(kernel->run, kernel->number, buffer, time_us);
}

void stalls_offer(struct thread *thread)
{
    if (blocks_is_at_one(thread)) { /* blocks.c has decided */
        return;
    }
    if ((thread->stalls_at_lock && thread->has_call && is_at_lock(thread)) ||
        draw_stall(thread->kernel, 1)) {
        stalls_begin(thread);
    }
}

bool stalls_draw_switch(struct thread *thread, bool *stalls)
{
    struct kernel *kernel = thread->kernel;

    /* This is decided in advance, for a lock or a basic block that most turns end before they
     * reach. Three times the rate makes up for those lost chances. */
    *stalls = draw_stall(kernel, 6);
    return *stalls || (kernel->lock_switch_one_in > 0 &&
                       rand_below(&kernel->stalling, kernel->lock_switch_one_in) == 0 &&
                       thread_has_rival(thread));
}

uint64_t stalls_allow_locks(struct thread *thread, bool continues, uint64_t left)
{
    struct kernel *kernel = thread->kernel;
    const uint64_t few = 1u << LOCKS_FEW_BITS;

    if (thread->blocks.locks_left > 0) {
        return thread->blocks.locks_left;
    }
    if (continues) {
        return left > 0 && left <= few ? left : LOCKS_IN_A_LOOP;
    }
    return stalls_draw_switch(thread, &thread->stalls_at_lock) ? stalls_draw_spread(kernel, 1, few)
                                                               : LOCKS_IN_A_LOOP;
}
