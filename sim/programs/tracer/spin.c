/* spin.c - recognises a thread that spins until another thread has run.
 *
 * Real time decides when the tracer looks, so the result must not depend on that. The thread is
 * single-stepped, and it spins only if all its registers repeat at every instruction of a loop. It
 * is then in the same state after any number of rounds. A counter in memory shows in the parity
 * flag, which never repeats three times in a row within 256 increments.
 *
 * A loop without PAUSE counts only after a long run, so that ordinary computations cost little. */
#define _GNU_SOURCE
#include "sim/programs/tracer/tracer_in.h"

#include "base/hash.h"

#include <errno.h>
#include <signal.h>
#include <sys/ptrace.h>
#include <sys/wait.h>

#define LOOP_STEPS_MAX 400u
#define GLANCE_STEPS   24u
#define ROUNDS         4u
#define RESULT_FLAGS   0xcd5u /* those of RFLAGS that instructions compute */

struct walk {
    struct tracee *tracee;
    int status; /* of a stop that was no step; 0 until then */
    uint32_t count;
    bool has_paused;
    uint64_t states[ROUNDS * LOOP_STEPS_MAX]; /* before each instruction */
    bool pauses[ROUNDS * LOOP_STEPS_MAX];
};

static int request_stop(const struct tracee *tracee, enum __ptrace_request request)
{
    int status = SIGKILL;

    (void)ptrace(request, tracee->tid, NULL, NULL);
    while (waitpid(tracee->tid, &status, __WALL) < 0 && errno == EINTR) {
    }
    return status;
}

static uint64_t state_of(const struct tracee *tracee)
{
    struct user_regs_struct registers = tracee->registers;
    struct user_fpregs_struct vectors = {0};

    registers.orig_rax = 0;
    registers.eflags &= RESULT_FLAGS;
    (void)ptrace(PTRACE_GETFPREGS, tracee->tid, NULL, &vectors);
    return hash_bytes(span_make(&registers, sizeof(registers)),
                      hash_bytes(span_make(vectors.xmm_space, sizeof(vectors.xmm_space)), 0));
}

/* SYSCALL, PUSHF, POPF, INT3 and INT would show the trap flag to the program, or trap too. */
static bool can_be_stepped(const uint8_t code[2])
{
    return !(code[0] == 0x0f && code[1] == 0x05) && code[0] != 0x9c && code[0] != 0x9d &&
           code[0] != 0xcc && code[0] != 0xcd;
}

static bool walk_step(struct walk *walk)
{
    const int status = request_stop(walk->tracee, PTRACE_SINGLESTEP);

    walk->status = status >> 8 == SIGTRAP ? 0 : status;
    return walk->status == 0;
}

static bool walk_record(struct walk *walk)
{
    uint8_t code[2];

    tracee_load(walk->tracee);
    if (!tracee_read(walk->tracee, walk->tracee->registers.rip, code, sizeof(code)) ||
        !can_be_stepped(code)) {
        return false;
    }
    walk->states[walk->count] = state_of(walk->tracee);
    walk->pauses[walk->count] = code[0] == 0xf3 && code[1] == 0x90;
    walk->has_paused |= walk->pauses[walk->count];
    walk->count++;
    return true;
}

static uint64_t round_hash(const struct walk *walk, uint32_t from, uint32_t len)
{
    return hash_bytes(span_make(walk->states + from, (len + 1) * sizeof(uint64_t)), 0);
}

/* One round is enough for a thread that was spinning at its last stop. */
static bool walk_repeats_loop(struct walk *walk)
{
    const uint32_t len = walk->tracee->loop_len;

    while (walk_record(walk) && walk->count <= len && walk_step(walk)) {
    }
    return walk->count > len && round_hash(walk, 0, len) == walk->tracee->loop_hash;
}

/* The number of instructions of the loop; 0 if there is none. */
static uint32_t walk_find_loop(struct walk *walk, bool thoroughly)
{
    const uint32_t most = thoroughly ? LOOP_STEPS_MAX : GLANCE_STEPS;
    bool may_spin = false;

    while (walk->count < (may_spin ? ROUNDS * most : most) && walk_record(walk) &&
           walk_step(walk)) {
        const uint32_t len = walk->count / ROUNDS;
        const bool is_back = walk->count > 1 && walk->states[walk->count - 1] == walk->states[0];

        may_spin |= walk->has_paused || (thoroughly && is_back);
        if (may_spin && walk->count % ROUNDS == 0 &&
            memcmp(walk->states, walk->states + len, (walk->count - len) * sizeof(uint64_t)) == 0) {
            return len;
        }
    }
    return 0;
}

static bool walk_may_stop_at(const struct walk *walk, uint32_t step)
{
    return walk->pauses[step] || !walk->has_paused;
}

/* The thread always stops at the same instruction of the loop, wherever the walk has begun. */
static bool walk_to_stop(struct walk *walk, uint32_t len)
{
    uint32_t best = 0;

    for (uint32_t i = 1; i < len; i++) {
        if (walk_may_stop_at(walk, i) &&
            (!walk_may_stop_at(walk, best) ||
             memcmp(walk->states + i, walk->states + best, len * sizeof(uint64_t)) < 0)) {
            best = i;
        }
    }
    walk->tracee->loop_len = len;
    walk->tracee->loop_hash = round_hash(walk, best, len);
    while (best > 0 && walk_step(walk)) {
        best--;
    }
    return best == 0;
}

/* Linux would reset the handler of a blocked or ignored SIGTRAP (force_sig_info_to_task). */
int spin_examine(struct tracee *tracee, bool thoroughly)
{
    const struct tracee_signals signals = tracee_get_signals(tracee);
    const uint64_t trap = 1ull << (SIGTRAP - 1);
    const uint64_t mask = signals.blocked & ~trap;
    struct walk walk = {.tracee = tracee};
    bool spins;

    if (((signals.ignored | signals.pending) & trap) != 0) {
        return 0;
    }
    (void)ptrace(PTRACE_SETSIGMASK, tracee->tid, sizeof(mask), &mask);
    if (tracee->spins) {
        spins = walk_repeats_loop(&walk);
    } else {
        const uint32_t len = walk_find_loop(&walk, thoroughly);

        spins = len > 0 && walk_to_stop(&walk, len);
    }
    (void)ptrace(PTRACE_SETSIGMASK, tracee->tid, sizeof(mask), &signals.blocked);
    return spins ? SPIN_STATUS : walk.status;
}

int spin_interrupt(struct tracee *tracee, bool thoroughly)
{
    int status = request_stop(tracee, PTRACE_INTERRUPT);

    if (status >> 16 == PTRACE_EVENT_STOP) {
        status = spin_examine(tracee, thoroughly);
    } else if (status >> 16 == PTRACE_EVENT_SECCOMP) {
        /* The request has come too late, and would interrupt this call. So it is made again. */
        tracee_load(tracee);
        tracee_repeat(tracee);
        tracee->registers.orig_rax = UINT64_MAX;
        status = 0;
    }
    if (status == 0) {
        tracee_resume(tracee, PTRACE_CONT);
    }
    return status;
}
