/* machine.c - the machine that every program sees: one processor, 4 GiB of memory, and random bytes
 * from the seed. */
#define _GNU_SOURCE
#include "sim/programs/kernel/kernel_in.h"

#include <asm/prctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/times.h>
#include <sys/utsname.h>

#define MEMORY_BYTES     (4ull << 30)
#define RANDOM_BYTES_MAX (32u << 20) /* in one call, as on Linux */
#define NS_PER_TICK      10000000u

const uint8_t *machine_noise(struct kernel *kernel, size_t len)
{
    uint8_t *noise = kernel_scratch(kernel, len + sizeof(uint64_t));

    for (size_t at = 0; at < len; at += sizeof(uint64_t)) {
        uint64_t word = rand_next(&kernel->entropy);

        memcpy(noise + at, &word, sizeof(word));
    }
    return noise;
}

HANDLER(getrandom)
{
    size_t len = arg(thread, 1) < RANDOM_BYTES_MAX ? arg(thread, 1) : RANDOM_BYTES_MAX;

    return tracee_write(thread->tracee, arg(thread, 0), machine_noise(thread->kernel, len), len)
               ? (int64_t)len
               : -EFAULT;
}

HANDLER(uname)
{
    struct utsname names = {.sysname = "Linux",
                            .release = "5.15.0",
                            .version = "#1 SMP",
                            .machine = "x86_64",
                            .domainname = "(none)"};
    struct text host;

    text_init(&host, names.nodename, sizeof(names.nodename));
    text_str(&host, sim_name(thread->kernel->run->sim, thread->kernel->number));
    return thread_put(thread, arg(thread, 0), &names, sizeof(names));
}

HANDLER(sysinfo)
{
    struct sysinfo info;

    memset(&info, 0, sizeof(info)); /* its padding, too */
    info.uptime = (long)(thread->kernel->now_ns / NS_PER_SECOND);
    info.totalram = MEMORY_BYTES;
    info.freeram = MEMORY_BYTES / 4 * 3;
    info.procs = 1;
    info.mem_unit = 1;
    return thread_put(thread, arg(thread, 0), &info, sizeof(info));
}

HANDLER(getaffinity)
{
    const uint64_t mask = 1;

    if (arg(thread, 1) < sizeof(mask)) {
        return -EINVAL;
    }
    return thread_put(thread, arg(thread, 2), &mask, sizeof(mask)) == 0 ? (int64_t)sizeof(mask)
                                                                        : -EFAULT;
}

HANDLER(getcpu)
{
    const uint32_t zero = 0;

    (void)thread_put(thread, arg(thread, 1), &zero, sizeof(zero));
    return thread_put(thread, arg(thread, 0), &zero, sizeof(zero));
}

HANDLER(priority)
{
    (void)thread;
    return 20; /* the nice value 0 */
}

HANDLER(getrusage)
{
    const uint64_t usage_at = arg(thread, 1);

    return thread_put(thread, usage_at, &(struct rusage){0}, sizeof(struct rusage));
}

HANDLER(times)
{
    const uint64_t times_at = arg(thread, 0);

    (void)thread_put(thread, times_at, &(struct tms){0}, sizeof(struct tms));
    return (int64_t)(thread->kernel->now_ns / NS_PER_TICK);
}

HANDLER(yield)
{
    thread->now.polled = true;
    thread->kernel->current = NULL;
    return 0;
}

/* A program must not undo what the tracer has set up. */
HANDLER(arch_prctl)
{
    const int option = arg_int(thread, 0);

    return option == ARCH_SET_CPUID ? -ENODEV : CALL_PASSES;
}

HANDLER(prctl)
{
    const int option = arg_int(thread, 0);

    if (option == PR_SET_DUMPABLE) { /* its memory could not be read any more */
        return 0;
    }
    return option == PR_SET_TSC || option == PR_SET_SECCOMP ? -EINVAL : CALL_PASSES;
}
