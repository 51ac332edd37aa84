#define _GNU_SOURCE
#include "sim/world/libc.h"
#include "base/minmax.h"

#include <dlfcn.h>
#include <errno.h>
#include <link.h>
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

/* ---- memory: each block has its size in a header ---- */

#define HEAD_BYTES 16u

static void *take(size_t size)
{
    uint64_t *head = size > SIZE_MAX - HEAD_BYTES ? NULL : mem_get(libc_mem(), size + HEAD_BYTES);

    if (head == NULL) {
        errno = ENOMEM;
        return NULL;
    }
    *head = size;
    return (uint8_t *)head + HEAD_BYTES;
}

static size_t size_of(const void *at)
{
    uint64_t size;

    memcpy(&size, (const uint8_t *)at - HEAD_BYTES, sizeof(size));
    return size;
}

/* The real functions, by pointer: direct calls might be redirected back to this file. */
static struct {
    void *(*malloc)(size_t size);
    void *(*calloc)(size_t count, size_t size);
    void *(*realloc)(void *at, size_t size);
    void (*free)(void *at);
    time_t (*time)(time_t *at);
    int (*gettimeofday)(struct timeval *now, void *zone);
    int (*clock_gettime)(clockid_t clock, struct timespec *now);
    int (*rand)(void);
    long (*random)(void);
    ssize_t (*getrandom)(void *at, size_t len, unsigned int flags);
    int (*getentropy)(void *at, size_t len);
} real;

static void *own_malloc(size_t size)
{
    return libc_is_inside() ? take(size) : real.malloc(size);
}

static void own_free(void *at)
{
    if (at != NULL && libc_owns(at)) {
        mem_put(libc_mem(), (uint8_t *)at - HEAD_BYTES, size_of(at) + HEAD_BYTES);
    } else {
        real.free(at);
    }
}

static void *own_calloc(size_t count, size_t size)
{
    size_t total;
    void *at;

    if (!libc_is_inside()) {
        return real.calloc(count, size);
    }
    at = ckd_mul(&total, count, size) ? NULL : take(total);
    return at == NULL ? NULL : memset(at, 0, total);
}

static void *own_realloc(void *at, size_t size)
{
    void *grown;

    if (!libc_is_inside() || (at != NULL && !libc_owns(at))) {
        return real.realloc(at, size);
    }
    grown = take(size);
    if (grown != NULL && at != NULL) {
        memcpy(grown, at, MIN(size_of(at), size));
        own_free(at);
    }
    return grown;
}

/* ---- time ---- */

static int own_clock_gettime(clockid_t clock, struct timespec *now)
{
    int64_t us;

    if (!libc_is_inside()) {
        return real.clock_gettime(clock, now);
    }
    us = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE ? libc_wall_ms() * 1000
                                                                   : (int64_t)libc_mono_us();
    *now = (struct timespec){.tv_sec = us / 1000000, .tv_nsec = us % 1000000 * 1000};
    return 0;
}

static int own_gettimeofday(struct timeval *now, void *zone)
{
    if (!libc_is_inside()) {
        return real.gettimeofday(now, zone);
    }
    *now =
        (struct timeval){.tv_sec = libc_wall_ms() / 1000, .tv_usec = libc_wall_ms() % 1000 * 1000};
    return 0;
}

static time_t own_time(time_t *at)
{
    time_t now;

    if (!libc_is_inside()) {
        return real.time(at);
    }
    now = libc_wall_ms() / 1000;
    if (at != NULL) {
        *at = now;
    }
    return now;
}

/* ---- random numbers ---- */

static int own_rand(void)
{
    return libc_is_inside() ? (int)(libc_random() & 0x7fffffffu) : real.rand();
}

static long own_random(void)
{
    return libc_is_inside() ? (long)(libc_random() & 0x7fffffffu) : real.random();
}

static void fill(uint8_t *at, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        at[i] = (uint8_t)libc_random();
    }
}

static ssize_t own_getrandom(void *at, size_t len, unsigned int flags)
{
    if (!libc_is_inside()) {
        return real.getrandom(at, len, flags);
    }
    fill(at, len);
    return (ssize_t)len;
}

static int own_getentropy(void *at, size_t len)
{
    if (!libc_is_inside()) {
        return real.getentropy(at, len);
    }
    fill(at, len);
    return 0;
}

/* ---- calls that are forbidden in a process ---- */

#define THREADS                                                                                 \
    "a simulated process cannot start threads or processes; continue the work in a later step " \
    "with fx_wake"
#define WAITS   "a step must not block; request a wake-up with fx_wake instead"
#define FILES   "use effects such as fx_append and fx_replace to access the simulated disk"
#define SOCKETS "use effects such as fx_post and fx_dial to access the simulated network"

/* Each has its own wrapper, which reports its name, and forwards calls from outside a process. */
#define REFUSED(X)             \
    X(pthread_create, THREADS) \
    X(thrd_create, THREADS)    \
    X(fork, THREADS)           \
    X(sleep, WAITS)            \
    X(usleep, WAITS)           \
    X(nanosleep, WAITS)        \
    X(poll, WAITS)             \
    X(select, WAITS)           \
    X(epoll_wait, WAITS)       \
    X(open, FILES)             \
    X(fopen, FILES)            \
    X(socket, SOCKETS)

typedef long any_function(long a, long b, long c, long d, long e, long f);
#define X(name, why)                                                       \
    static any_function *real_##name;                                      \
    static long own_##name(long a, long b, long c, long d, long e, long f) \
    {                                                                      \
        if (libc_is_inside()) {                                            \
            libc_refuse(#name, why);                                       \
        }                                                                  \
        return real_##name(a, b, c, d, e, f);                              \
    }
REFUSED(X)
#undef X

/* ---- redirecting ---- */

struct call {
    const char *name;
    void (*own)(void);
    void *real; /* where the pointer to the real function is stored */
};
#define OWN(function) {#function, (void (*)(void))own_##function, &real.function}
static const struct call calls[] = {OWN(malloc), OWN(calloc),       OWN(realloc),       OWN(free),
                                    OWN(time),   OWN(gettimeofday), OWN(clock_gettime), OWN(rand),
                                    OWN(random), OWN(getrandom),    OWN(getentropy),
#define X(name, why) {#name, (void (*)(void))own_##name, &real_##name},
                                    REFUSED(X)
#undef X
};
#define CALLS (sizeof(calls) / sizeof(calls[0]))

#if defined(__x86_64__)
#define IS_CALL(type) ((type) == R_X86_64_JUMP_SLOT || (type) == R_X86_64_GLOB_DAT)
#elif defined(__aarch64__)
#define IS_CALL(type) ((type) == R_AARCH64_JUMP_SLOT || (type) == R_AARCH64_GLOB_DAT)
#else
#define IS_CALL(type) ((void)(type), 0)
#endif

static void redirect(uintptr_t place, const char *name)
{
    const uintptr_t page = 4096;

    for (uint32_t i = 0; i < CALLS; i++) {
        if (strcmp(name, calls[i].name) == 0) {
            /* The loader may have made it read-only. */
            if (mprotect((void *)(place / page * page), page, PROT_READ | PROT_WRITE) == 0) {
                memcpy((void *)place, &calls[i].own, sizeof(calls[i].own));
            }
            return;
        }
    }
}

/* Some systems leave addresses in the dynamic section relative to the object. */
static uintptr_t address(const struct dl_phdr_info *info, ElfW(Addr) at)
{
    return at < info->dlpi_addr ? info->dlpi_addr + at : at;
}

static void redirect_all(const struct dl_phdr_info *info, const ElfW(Dyn) * dynamic)
{
    const ElfW(Sym) *symbols = NULL;
    const char *names = NULL;
    const ElfW(Rela) * tables[2] = {NULL, NULL};
    size_t bytes[2] = {0, 0};

    for (; dynamic->d_tag != DT_NULL; dynamic++) {
        uintptr_t at = address(info, dynamic->d_un.d_ptr);

        symbols = dynamic->d_tag == DT_SYMTAB ? (const ElfW(Sym) *)at : symbols;
        names = dynamic->d_tag == DT_STRTAB ? (const char *)at : names;
        tables[0] = dynamic->d_tag == DT_RELA ? (const ElfW(Rela) *)at : tables[0];
        tables[1] = dynamic->d_tag == DT_JMPREL ? (const ElfW(Rela) *)at : tables[1];
        bytes[0] = dynamic->d_tag == DT_RELASZ ? dynamic->d_un.d_val : bytes[0];
        bytes[1] = dynamic->d_tag == DT_PLTRELSZ ? dynamic->d_un.d_val : bytes[1];
    }
    for (uint32_t t = 0; t < 2 && symbols != NULL && names != NULL; t++) {
        for (size_t i = 0; tables[t] != NULL && i < bytes[t] / sizeof(ElfW(Rela)); i++) {
            const ElfW(Rela) *entry = &tables[t][i];

            if (IS_CALL(ELF64_R_TYPE(entry->r_info))) {
                redirect(info->dlpi_addr + entry->r_offset,
                         names + symbols[ELF64_R_SYM(entry->r_info)].st_name);
            }
        }
    }
}

void libc_redirect(const struct dl_phdr_info *info)
{
    for (uint32_t i = 0; i < CALLS; i++) {
        void *found = dlsym(RTLD_DEFAULT, calls[i].name);

        memcpy(calls[i].real, &found, sizeof(found));
    }
    for (uint32_t i = 0; i < info->dlpi_phnum; i++) {
        if (info->dlpi_phdr[i].p_type == PT_DYNAMIC) {
            redirect_all(info, (const ElfW(Dyn) *)(info->dlpi_addr + info->dlpi_phdr[i].p_vaddr));
        }
    }
}
