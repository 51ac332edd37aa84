/* procfs.c - the files of /proc and /sys that describe the simulated machine, and the links in
 * /proc/self/fd for the objects of the model. */
#define _GNU_SOURCE
#include "sim/programs/kernel/volume.h"

#include "base/array.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

/* They agree with machine.c. Source of the formats: proc(5). */
static const char *const fixed[][2] = {
    {"/proc/cpuinfo",
     "processor\t: 0\nvendor_id\t: Terrarium\nmodel name\t: simulated\ncpu MHz\t\t: 2000.000\n"
     "physical id\t: 0\nsiblings\t: 1\ncore id\t\t: 0\ncpu cores\t: 1\nflags\t\t: fpu tsc cx8 cmov "
     "mmx fxsr sse sse2 lm\n\n"},
    {"/proc/meminfo",
     "MemTotal:        4194304 kB\nMemFree:         3145728 kB\nMemAvailable:    3145728 kB\n"
     "Buffers:               0 kB\nCached:                0 kB\nSwapTotal:             0 "
     "kB\nSwapFree:              0 kB\n"
     "Hugepagesize:       2048 kB\n"},
    {"/proc/loadavg", "0.00 0.00 0.00 1/1 2\n"},
    {"/proc/version", "Linux version 5.15.0 (terrarium) #1 SMP\n"},
    {"/proc/sys/kernel/osrelease", "5.15.0\n"},
    {"/proc/sys/net/core/somaxconn", "4096\n"},
    {"/sys/devices/system/cpu/online", "0\n"},
    {"/sys/devices/system/cpu/possible", "0\n"},
    {"/sys/devices/system/cpu/present", "0\n"},
};

/* A process has 1 GiB of addresses and uses 64 MiB, whatever it does. */
static void process_describe(struct thread *thread, const char *name, struct text *text)
{
    const struct process *process = thread->process;

    if (strcmp(name, "statm") == 0) {
        text_str(text, "262144 16384 0 0 0 16384 0\n");
    } else if (strcmp(name, "cmdline") == 0) {
        text->len = tracee_read_proc(thread->tracee, "cmdline", text->at, text->room - 1);
    } else if (strcmp(name, "stat") == 0) {
        const struct tracee_ids ids = tracee_get_ids(thread->tracee);
        const char state = thread->state == THREAD_READY ? 'R' : 'S';

        text_format(text, "%d (program) %c %d %d %d 0 -1 0 0 0 0 0 %u 0 0 0 20 %d %u 0 %u",
                    ids.thread, process->stopped ? 'T' : state,
                    process->parent == NULL ? 1 : thread_id(process->parent->first), ids.group,
                    ids.session, (unsigned)(process->cpu_ns / NS_PER_TICK), process->nice,
                    threads_count(thread->kernel, process),
                    (unsigned)(process->start_ns / NS_PER_TICK));
        text_str(text,
                 " 1073741824 16384 0 0 0 0 0 0 0 0 0 0 0 0 0 17 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n");
    }
}

static void procfs_describe(struct thread *thread, const char *path, struct text *text)
{
    const struct kernel *kernel = thread->kernel;
    const unsigned ticks = (unsigned)(kernel->now_ns / NS_PER_TICK);
    char *name;
    struct thread *named = thread_find(kernel, (pid_t)strtol(path + strlen("/proc/"), &name, 10));

    for (uint32_t i = 0; i < ARRAY_COUNT(fixed); i++) {
        text_str(text, strcmp(path, fixed[i][0]) == 0 ? fixed[i][1] : "");
    }
    if (strcmp(path, "/proc/uptime") == 0) {
        text_format(text, "%u.00 0.00\n", ticks / 100);
    } else if (strcmp(path, "/proc/stat") == 0) { /* the processor is always idle */
        text_format(text, "cpu  0 0 0 %u 0 0 0 0 0 0\ncpu0 0 0 0 %u 0 0 0 0 0 0\nbtime %u\n", ticks,
                    ticks, (unsigned)(kernel->wall_ns / NS_PER_SECOND));
    } else if (path_begins(path, "/proc/self/")) {
        process_describe(thread->process->first, path + strlen("/proc/self/"), text);
    } else if (named != NULL && path_begins(path, "/proc/") && name[0] == '/') {
        process_describe(named, name + 1, text);
    }
}

/* The program gets a memfd with the text. */
int64_t procfs_open(struct thread *thread, const char *path, int flags)
{
    const struct timespec times[2] = {{SIM_WALL_START_MS / 1000, 0}, {SIM_WALL_START_MS / 1000, 0}};
    const struct tracee_call call = {SYS_memfd_create,
                                     {arg(thread, thread->call.number == SYS_openat ? 1 : 0),
                                      (flags & O_CLOEXEC) != 0 ? MFD_CLOEXEC : 0}};
    char room[PATH_BYTES];
    struct text text;
    int64_t result;
    int copy;

    text_init(&text, room, sizeof(room));
    procfs_describe(thread, path, &text);
    if (text.len == 0 || (flags & (O_ACCMODE | O_DIRECTORY)) != O_RDONLY) {
        return -ENOENT;
    }
    result = tracee_substitute(thread->tracee, &call);
    if (result < 0) {
        return result;
    }
    copy = tracee_borrow(thread->tracee, (int)result);
    if (copy < 0 || pwrite(copy, room, text.len, 0) < 0 || futimens(copy, times) != 0) {
        result =
            kernel_fail(thread->kernel, "cannot be traced: filling a file of /proc has failed");
    }
    if (copy >= 0) {
        close(copy);
    }
    return result;
}

static const char *object_link(const struct object *object)
{
    if (object->socket != NULL) {
        return "socket:[1]";
    }
    if (object->kind == OBJECT_PIPE) {
        return "pipe:[1]";
    }
    if (object->kind == OBJECT_EVENT) {
        return "anon_inode:[eventfd]";
    }
    if (object->kind == OBJECT_TIMER) {
        return "anon_inode:[timerfd]";
    }
    if (object->kind == OBJECT_SIGNALS) {
        return "anon_inode:[signalfd]";
    }
    if (object->kind == OBJECT_EPOLL) {
        return "anon_inode:[eventpoll]";
    }
    return object->kind == OBJECT_RANDOM ? "/dev/urandom" : "/dev/pts/0";
}

/* The object behind a path such as /proc/self/fd/3; NULL for other paths and for files. */
static const struct object *object_named(const struct thread *thread, int folder, uint64_t path_at)
{
    char path[PATH_BYTES];
    const struct object *object;
    uint64_t number;
    char *name;

    if (paths_resolve(thread, folder, path_at, path) != 0 ||
        (!path_begins(path, "/proc/") && !path_begins(path, "/dev/fd/"))) {
        return NULL;
    }
    name = strrchr(path, '/') + 1;
    if (!path_begins(name - strlen("/fd/"), "/fd/") ||
        text_parse_u64(span_text(name), &number) != ERR_OK || number >= DESCRIPTORS_MAX) {
        return NULL;
    }
    object = descriptor_find(thread, (int)number);
    return object == NULL || object->kind == OBJECT_FILE ? NULL : object;
}

/* Linux would name the socket that stands in for an object, with an inode number of the host. */
static int64_t procfs_read_link(struct thread *thread, int folder, uint64_t path_at,
                                uint64_t text_at, int room)
{
    const struct object *object = object_named(thread, folder, path_at);
    size_t len;

    if (object == NULL || room <= 0) {
        return CALL_PASSES;
    }
    len = strlen(object_link(object));
    len = len < (size_t)room ? len : (size_t)room;
    return tracee_write(thread->tracee, text_at, object_link(object), len) ? (int64_t)len : -EFAULT;
}

HANDLER(readlink)
{
    return procfs_read_link(thread, AT_FDCWD, arg(thread, 0), arg(thread, 1), arg_int(thread, 2));
}

HANDLER(readlinkat)
{
    return procfs_read_link(thread, arg_int(thread, 0), arg(thread, 1), arg(thread, 2),
                            arg_int(thread, 3));
}
