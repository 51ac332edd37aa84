/* machine.c - the machine that every program sees: one processor, 4 GiB of memory, and random bytes
 * from the seed. */
#define _GNU_SOURCE
#include "sim/programs/kernel/kernel_in.h"

#include "base/minmax.h"
#include "sim/world/twin.h"

#include <asm/prctl.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/shm.h>
#include <sys/sysinfo.h>
#include <sys/times.h>
#include <sys/utsname.h>

#define MEMORY_BYTES     (4ull << 30)
#define RANDOM_BYTES_MAX (32u << 20) /* in one call, as on Linux */
#define NICE_LEAST       (-20)
#define NICE_MOST        19

const uint8_t *machine_noise(struct kernel *kernel, size_t len)
{
    uint8_t *noise = kernel_scratch(kernel, len + sizeof(uint64_t));

    for (size_t at = 0; at < len; at += sizeof(uint64_t)) {
        uint64_t word = rand_next(&kernel->entropy);

        memcpy(noise + at, &word, sizeof(word));
    }
    return noise;
}

/* Unlike with thread_put, NULL is an error. */
static int64_t machine_put(const struct thread *thread, uint64_t at, const void *from, size_t len)
{
    return tracee_write(thread->tracee, at, from, len) ? 0 : -EFAULT;
}

HANDLER(getrandom)
{
    const uint64_t bytes_at = arg(thread, 0);
    const size_t len = MIN(arg(thread, 1), RANDOM_BYTES_MAX);
    const int flags = arg_int(thread, 2) & ~GRND_NONBLOCK;

    if (flags != 0 && flags != GRND_RANDOM && flags != GRND_INSECURE) {
        return -EINVAL;
    }
    if (machine_put(thread, bytes_at, machine_noise(thread->kernel, len), len) != 0) {
        return -EFAULT;
    }
    return (int64_t)len;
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
    text_str(&host, kernel_host_name(thread->kernel));
    return machine_put(thread, arg(thread, 0), &names, sizeof(names));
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
    return machine_put(thread, arg(thread, 0), &info, sizeof(info));
}

/* Each start has its own segments (CLONE_NEWIPC). Only their times would come from the host. */
HANDLER(shmctl)
{
    const int command = arg_int(thread, 1);
    const uint64_t status_at = arg(thread, 2);
    const int64_t result = tracee_execute(thread->tracee);
    struct shmid_ds status;

    if (result >= 0 && (command == IPC_STAT || command == SHM_STAT || command == SHM_STAT_ANY) &&
        tracee_read(thread->tracee, status_at, &status, sizeof(status))) {
        status.shm_ctime = SIM_WALL_START_MS / 1000;
        status.shm_atime = status.shm_atime == 0 ? 0 : status.shm_ctime;
        status.shm_dtime = status.shm_dtime == 0 ? 0 : status.shm_ctime;
        (void)machine_put(thread, status_at, &status, sizeof(status));
    }
    return result;
}

/* ---- the processor ---- */

/* 0 stands for the caller. */
static struct thread *machine_thread(struct thread *thread, pid_t id)
{
    return id == 0 ? thread : thread_find(thread->kernel, id);
}

HANDLER(getaffinity)
{
    const pid_t id = arg_int(thread, 0);
    const uint32_t mask_len = (uint32_t)arg(thread, 1);
    const uint64_t mask_at = arg(thread, 2);
    const uint64_t mask = 1;

    if (mask_len == 0 || mask_len % sizeof(mask) != 0) {
        return -EINVAL;
    }
    if (machine_thread(thread, id) == NULL) {
        return -ESRCH;
    }
    if (machine_put(thread, mask_at, &mask, sizeof(mask)) != 0) {
        return -EFAULT;
    }
    return sizeof(mask);
}

HANDLER(setaffinity)
{
    const pid_t id = arg_int(thread, 0);
    const uint32_t mask_len = (uint32_t)arg(thread, 1);
    const uint64_t mask_at = arg(thread, 2);
    uint8_t mask = 0;

    if (mask_len > 0 && !tracee_read(thread->tracee, mask_at, &mask, sizeof(mask))) {
        return -EFAULT;
    }
    if (machine_thread(thread, id) == NULL) {
        return -ESRCH;
    }
    return (mask & 1) != 0 ? 0 : -EINVAL;
}

HANDLER(getcpu)
{
    const uint64_t processor_at = arg(thread, 0);
    const uint64_t node_at = arg(thread, 1);
    const uint32_t zero = 0;

    if (thread_put(thread, node_at, &zero, sizeof(zero)) != 0) {
        return -EFAULT;
    }
    return thread_put(thread, processor_at, &zero, sizeof(zero));
}

/* The nice value is only kept, because the seed chooses the next thread. A group or a user stands
 * for the caller. Returns 0 or -errno. */
static int64_t priority_find(struct thread *thread, struct process **process)
{
    const uint32_t which = (uint32_t)arg(thread, 0);
    const pid_t id = arg_int(thread, 1);
    const struct thread *target = which == PRIO_PROCESS ? machine_thread(thread, id) : thread;

    *process = target == NULL ? thread->process : target->process;
    if (which > PRIO_USER) {
        return -EINVAL;
    }
    return target == NULL ? -ESRCH : 0;
}

HANDLER(getpriority)
{
    struct process *process;
    const int64_t result = priority_find(thread, &process);

    if (result != 0) {
        return result;
    }
    return NICE_MOST + 1 - process->nice; /* never negative, unlike an error */
}

HANDLER(setpriority)
{
    const int nice = MAX(arg_int(thread, 2), NICE_LEAST);
    struct process *process;
    const int64_t result = priority_find(thread, &process);

    if (result != 0) {
        return result;
    }
    process->nice = MIN(nice, NICE_MOST);
    return 0;
}

/* Only the CPU time is counted, and not that of children. */
HANDLER(getrusage)
{
    const int who = arg_int(thread, 0);
    const uint64_t usage_at = arg(thread, 1);
    struct rusage usage = {0};
    uint64_t cpu_ns = 0;

    if (who == RUSAGE_SELF) {
        cpu_ns = thread->process->cpu_ns;
    } else if (who == RUSAGE_THREAD) {
        cpu_ns = thread->cpu_ns;
    } else if (who != RUSAGE_CHILDREN) {
        return -EINVAL;
    }
    thread->now.read_clock = true;
    usage.ru_utime.tv_sec = (time_t)(cpu_ns / NS_PER_SECOND);
    usage.ru_utime.tv_usec = (suseconds_t)(cpu_ns % NS_PER_SECOND / 1000);
    return machine_put(thread, usage_at, &usage, sizeof(usage));
}

HANDLER(times)
{
    const uint64_t times_at = arg(thread, 0);
    const struct tms times = {.tms_utime = (clock_t)(thread->process->cpu_ns / NS_PER_TICK)};

    thread->now.read_clock = true;
    if (thread_put(thread, times_at, &times, sizeof(times)) != 0) {
        return -EFAULT;
    }
    return (int64_t)(thread->kernel->now_ns / NS_PER_TICK);
}

HANDLER(yield)
{
    if (sdk_library_sends(thread)) {
        return sdk_library_receive(thread);
    }
    thread->now.polled = !blocks_is_at_one(thread) || thread->blocks.now.spins;
    thread->kernel->current = NULL;
    return 0;
}

/* ---- settings of a process ---- */

HANDLER(arch_prctl)
{
    const int option = arg_int(thread, 0);

    if (option == ARCH_SET_CPUID) { /* the tracer relies on its own setting */
        return unsupported_probe(thread, ENODEV, "ARCH_SET_CPUID", "many processors lack it");
    }
    return CALL_PASSES;
}

/* The other options concern only the process itself. */
HANDLER(prctl)
{
    const int option = arg_int(thread, 0);
    const uint64_t value = arg(thread, 1);
    struct process *process = thread->process;

    switch (option) {
    case PR_SET_DUMPABLE: /* no core is dumped anyway, and its memory must stay readable */
        return value <= 1 ? 0 : -EINVAL;
    case PR_SET_TSC:
        return unsupported(thread, EINVAL, "PR_SET_TSC", NO_ADVICE);
    case PR_SET_SECCOMP:
        return unsupported(thread, EINVAL, "a seccomp filter",
                           "turn off the program's own sandbox");
    case PR_SET_PDEATHSIG:
        if (value > SIGNALS_MAX) {
            return -EINVAL;
        }
        process->death_signal = (int)value;
        return 0;
    case PR_GET_PDEATHSIG:
        return machine_put(thread, value, &process->death_signal, sizeof(process->death_signal));
    case PR_SET_CHILD_SUBREAPER:
        process->adopts = value != 0;
        return CALL_PASSES;
    default:
        return CALL_PASSES;
    }
}
