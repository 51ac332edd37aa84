/* blocks.c - switches of threads at the basic blocks of instrumented programs.
 *
 * The library (preload/voidstar.c) counts blocks, and yields after as many as the model allows.
 * A *stretch* is the work of a thread between two system calls. It can stop in two ways:
 *
 * - At a *preemption*, whose place the seed chooses. The thread gives way or stalls there.
 * - At the end of a *slice*, which has a fixed length. Another thread may have been preempted while
 *   it held a spin lock, so no thread may run without end.
 *
 * Only a thread whose registers and stack repeat at the ends of slices counts as polling. */
#include "sim/programs/kernel/kernel_in.h"

#include "base/array.h"
#include "base/hash.h"
#include "base/minmax.h"

#include <sys/syscall.h>

#define PREEMPTIONS_MAX 2u /* in a stretch, so that stalls cannot add up in a long computation */
#define FEW_BLOCKS      64u
#define SITES_LEAST     4u /* one of so many addresses is selected */
#define SITES_MOST      4096u
/* Slices are multiples of 1 to 10, so most short loops stop at the same place each time. */
#define SPIN_SLICE   2520ull
#define SHORT_SLICE  (8 * SPIN_SLICE)
#define LONG_SLICE   (64 * SPIN_SLICE) /* beside which a stop costs little real time */
#define LONG_STRETCH (16 * SHORT_SLICE)
#define STACK_BYTES  1024u
#define SAVED_BYTES  64u /* the registers and the return address */
/* Roughly, in real time. A call from Go, Java or Python takes much longer than a native one. */
#define BLOCKS_PER_SECOND         300000000u
#define RUNTIME_BLOCKS_PER_SECOND 10000000u

bool blocks_is_at_one(const struct thread *thread)
{
    return thread->call.number == SYS_sched_yield && arg(thread, 0) == SHARED_BLOCK_YIELD;
}

/* ---- before a thread runs ---- */

/* A place is chosen by its address or by its count. Addresses give a block that runs once the same
 * chance as a whole loop, and counts reach the later rounds of a loop. */
static void plan_preemption(struct thread *thread)
{
    struct kernel *kernel = thread->kernel;
    struct stretch *now = &thread->blocks.now;
    const uint64_t usual = MAX(thread->blocks.usual, FEW_BLOCKS);

    now->preempt_at = NEVER;
    if (now->preemptions == PREEMPTIONS_MAX || !stalls_draw_switch(thread, &now->stalls)) {
        return;
    }
    now->preemptions++;
    if (rand_below(&kernel->stalling, 3) == 0) {
        now->preempt_at = now->count + 1 + rand_below(&kernel->stalling, usual);
    } else {
        now->sites.salt = rand_next(&kernel->stalling) | 1;
        now->sites.limit =
            UINT64_MAX / stalls_draw_spread(kernel, SITES_LEAST, MIN(usual, SITES_MOST));
    }
}

static uint64_t slice_of(const struct stretch *now)
{
    if (now->spins) {
        return SPIN_SLICE;
    }
    return now->count < LONG_STRETCH ? SHORT_SLICE : LONG_SLICE;
}

/* Until the first block of the program, nothing is chosen at random. */
void blocks_lend(struct thread *thread, struct tracer_shared *shared)
{
    struct stretch *now = &thread->blocks.now;

    if (!thread->kernel->has_blocks) {
        shared->blocks_left = thread->kernel->rules.lock_switches ? 1 : 0;
        return;
    }
    if (now->preempt_at == 0) {
        plan_preemption(thread);
    }
    if (now->stop_at <= now->count) {
        now->stop_at = now->count + slice_of(now);
        if (now->preempt_at > now->count && now->preempt_at < now->stop_at) {
            now->stop_at = now->preempt_at;
        }
    }
    shared->blocks_left = now->stop_at - now->count;
    shared->sites = now->sites;
}

/* ---- after it has stopped ---- */

static bool state_repeats(struct thread *thread)
{
    struct stretch *now = &thread->blocks.now;
    uint8_t stack[STACK_BYTES] = {0};
    bool repeats = false;
    uint64_t state;

    /* The stack of a coroutine may end early. */
    if (arg(thread, 1) == 0 || (!tracee_read(thread->tracee, arg(thread, 1), stack, STACK_BYTES) &&
                                !tracee_read(thread->tracee, arg(thread, 1), stack, SAVED_BYTES))) {
        return false;
    }
    state = hash_bytes(span_make(stack, sizeof(stack)), 0);
    for (uint32_t i = 0; i < ARRAY_COUNT(now->states); i++) {
        repeats = repeats || now->states[i] == state;
    }
    now->states[now->slices++ % ARRAY_COUNT(now->states)] = state;
    return repeats;
}

/* Waiting for them would cost real time, or never end if the loop counts its rounds. */
static void wake_preempted(struct kernel *kernel)
{
    for (struct list *at = kernel->threads.next; at != &kernel->threads; at = at->next) {
        struct thread *thread = LIST_ITEM(at, struct thread, link);

        if (thread->state == THREAD_STALLED && blocks_is_at_one(thread)) {
            thread_wake(thread);
        }
    }
}

static void end_slice(struct thread *thread)
{
    struct stretch *now = &thread->blocks.now;
    const uint64_t per_second = arg(thread, 1) == 0 ? RUNTIME_BLOCKS_PER_SECOND : BLOCKS_PER_SECOND;

    now->spins = state_repeats(thread);
    if (now->spins || now->count >= LONG_STRETCH) {
        wake_preempted(thread->kernel);
    }
    if (!now->spins && now->count / per_second >= tracer_busy_seconds()) {
        (void)kernel_fail(thread->kernel,
                          "has a busy loop: a thread keeps computing without a system call; sleep "
                          "or yield in that loop, or raise TERRARIUM_BUSY_SECONDS");
    }
}

/* The usual length follows the longest of the recent stretches. */
static void end_stretch(struct thread *thread)
{
    const uint64_t count = thread->blocks.now.spins ? 0 : thread->blocks.now.count;
    const uint64_t faded = thread->blocks.usual - thread->blocks.usual / 8;

    thread->blocks.usual = MAX(count, faded);
    thread->blocks.now = (struct stretch){0};
}

static void preempt(struct thread *thread)
{
    struct stretch *now = &thread->blocks.now;

    now->stop_at = now->count;
    now->preempt_at = 0;
    now->sites.limit = 0;
    if (now->stalls) {
        stalls_begin(thread);
    }
}

void blocks_take_back(struct thread *thread, const struct tracer_shared *shared)
{
    struct stretch *now = &thread->blocks.now;
    const bool at_block = thread->has_call && blocks_is_at_one(thread);

    thread->blocks.locks_left = at_block ? shared->locks_left : 0;
    if (!thread->kernel->has_blocks) {
        thread->kernel->has_blocks = at_block;
        return;
    }
    if (shared->blocks_left < now->stop_at - now->count) { /* the program can write to the page */
        now->count = now->stop_at - shared->blocks_left;
    }
    if (at_block && now->count == now->stop_at && now->count != now->preempt_at) {
        end_slice(thread);
    } else if (at_block) {
        preempt(thread);
    } else if (!thread->continues) {
        end_stretch(thread);
    }
}
