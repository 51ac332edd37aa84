/* voidstar.c - the library that programs get in place of libvoidstar.so. It is not preloaded: the
 * Antithesis SDKs load it, and instrumented programs call it at each basic block.
 *
 * It needs only getauxval, without a version, so it fits any C library. It uses neither descriptors
 * nor the environment nor errno, because the program owns those. */
#include "sim/programs/tracer/shared.h"

#include <stddef.h>
#include <sys/auxv.h>
#include <sys/syscall.h>

void fuzz_json_data(const char *text, size_t len);
void fuzz_flush(void);
uint64_t fuzz_get_random(void);
bool notify_coverage(size_t block);
size_t init_coverage_module(void);
// NOLINTBEGIN(readability-identifier-naming): the compilers have chosen the names
void __sanitizer_cov_trace_pc(void);
void __sanitizer_cov_trace_pc_guard_internal(const uint32_t *guard);
void __sanitizer_cov_trace_pc_guard_init(void);
// NOLINTEND(readability-identifier-naming)

static struct tracer_shared *page;

static struct tracer_shared *shared(void)
{
    if (page == NULL) {
        page = (struct tracer_shared *)(getauxval(AT_SYSINFO_EHDR) + SHARED_OFFSET);
    }
    return page;
}

/* The first register is cleared, so that a later sched_yield of the program has no such meaning. */
static void call(long number, uintptr_t first, uintptr_t second, uintptr_t third)
{
    __asm__ volatile("syscall; xor %%edi, %%edi"
                     : "+a"(number), "+D"(first)
                     : "S"(second), "d"(third)
                     : "rcx", "r11", "memory", "cc");
}

/* ---- assertions and random numbers ---- */

void fuzz_json_data(const char *text, size_t len)
{
    call(SYS_sched_yield, SHARED_MESSAGE, (uintptr_t)text, len);
}

void fuzz_flush(void)
{
}

/* All processes share the state, so a child does not repeat the numbers of its parent.
 * Source: SplitMix64 (Steele, Lea and Flood, 2014), with the constants of Stafford's Mix13. */
uint64_t fuzz_get_random(void)
{
    uint64_t *state = &shared()->random;
    uint64_t value;

    if (*state == 0) {
        call(SYS_getrandom, (uintptr_t)state, sizeof(*state), 0);
    }
    value = *state += 0x9e3779b97f4a7c15u;
    value = (value ^ value >> 30) * 0xbf58476d1ce4e5b9u;
    value = (value ^ value >> 27) * 0x94d049bb133111ebu;
    return value ^ value >> 31;
}

/* ---- basic blocks ---- */

static bool is_last_block(uint64_t site)
{
    struct tracer_shared *now = shared();

    return now->blocks_left != 0 && (--now->blocks_left == 0 ||
                                     (site + now->sites.salt) * now->sites.salt < now->sites.limit);
}

/* The caller's registers are saved on the stack, where the model compares them (blocks.c). */
[[gnu::noinline]] static void yield_with_state(void)
{
    uintptr_t stack;

    __builtin_unwind_init();
    __asm__ volatile("mov %%rsp, %0" : "=r"(stack) : : "memory");
    call(SYS_sched_yield, SHARED_BLOCK_YIELD, stack, 0);
}

// NOLINTBEGIN(readability-identifier-naming): the compilers and the SDKs have chosen the names
void __sanitizer_cov_trace_pc(void)
{
    if (is_last_block((uintptr_t)__builtin_return_address(0))) {
        yield_with_state();
    }
}

[[gnu::alias("__sanitizer_cov_trace_pc")]] void __sanitizer_cov_trace_pc_guard(void);

/* The SDKs' header for instrumentation forwards its calls here, so only the guard differs. */
void __sanitizer_cov_trace_pc_guard_internal(const uint32_t *guard)
{
    if (is_last_block((uintptr_t)guard)) {
        yield_with_state();
    }
}

void __sanitizer_cov_trace_pc_guard_init(void)
{
}
// NOLINTEND(readability-identifier-naming)

/* For Go, Java and Python, whose state is not on this stack. True asks for the next call too. */
bool notify_coverage(size_t block)
{
    if (is_last_block(block)) {
        call(SYS_sched_yield, SHARED_BLOCK_YIELD, 0, 0);
    }
    return true;
}

/* Returns the number of the module's first block, which does not matter here. */
size_t init_coverage_module(void)
{
    return 0;
}
