/* locks.c - the library that is preloaded into programs, so that threads can switch at locks.
 *
 * An uncontended lock makes no system call. So this counts the operations on locks, and yields when
 * the number that the model has allowed is used up. Only one thread runs at a time.
 *
 * It is linked without libc, so that its symbols have no versions and fit any program. */
#define _GNU_SOURCE
#include "sim/programs/preload/lookup.h"
#include "sim/programs/tracer/shared.h"

#include <errno.h>
#include <pthread.h>
#include <sys/auxv.h>
#include <sys/syscall.h>

static void yield(void)
{
    long result = SYS_sched_yield;

    __asm__ volatile("syscall" : "+a"(result) : "D"(SHARED_LOCK_YIELD) : "rcx", "r11", "memory");
}

static void count(void)
{
    static struct tracer_shared *shared;

    if (shared == NULL) {
        shared = (struct tracer_shared *)(getauxval(AT_SYSINFO_EHDR) + SHARED_OFFSET);
    }
    if (--shared->locks_left == 0) {
        yield();
    }
}

/* The next definition may be that of a sanitizer. Other libraries take locks before the constructor
 * of this one would run, so it is looked up at the first use. There may be none
 * before glibc 2.34, as long as the program has no threads. */
#define NEXT(name, lock)                          \
    __extension__({                               \
        static typeof(name) *next;                \
                                                  \
        if (next == NULL) {                       \
            *(void **)&next = lookup_next(#name); \
        }                                         \
        next == NULL ? 0 : next(lock);            \
    })

static int counted(int result)
{
    count();
    return result;
}

int pthread_mutex_lock(pthread_mutex_t *mutex)
{
    count();
    return NEXT(pthread_mutex_lock, mutex);
}

int pthread_mutex_trylock(pthread_mutex_t *mutex)
{
    count();
    return NEXT(pthread_mutex_trylock, mutex);
}

int pthread_mutex_unlock(pthread_mutex_t *mutex)
{
    return counted(NEXT(pthread_mutex_unlock, mutex));
}

int pthread_rwlock_unlock(pthread_rwlock_t *rwlock)
{
    return counted(NEXT(pthread_rwlock_unlock, rwlock));
}

int pthread_spin_trylock(pthread_spinlock_t *lock)
{
    const int result = NEXT(pthread_spin_trylock, lock);

    if (result == EBUSY) {
        yield();
    }
    return result;
}

/* The holder cannot run while this thread spins. */
int pthread_spin_lock(pthread_spinlock_t *lock)
{
    while (NEXT(pthread_spin_trylock, lock) == EBUSY) {
        yield();
    }
    return 0;
}

int pthread_spin_unlock(pthread_spinlock_t *lock)
{
    return counted(NEXT(pthread_spin_unlock, lock));
}

/* GCC's AddressSanitizer wants to be the first library, in case another one defines malloc. This
 * applies even if the user sets ASAN_OPTIONS. */
// NOLINTNEXTLINE(readability-identifier-naming): the sanitizer has chosen the name
const char *__asan_default_options(void);
const char *__asan_default_options(void)
{
    return "verify_asan_link_order=0";
}
