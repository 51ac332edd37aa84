/* procfs.c - what a program learns instead of the parts of /proc and /sys that show the host. */
#include "sim/programs/kernel/kernel_in.h"

#include "base/array.h"

#include <fcntl.h>

static bool begins(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

/* Runtimes read these at their start, to adapt to the machine, and have defaults. */
static bool is_probe(const char *path)
{
    static const char *const starts[] = {"/sys/",
                                         "/proc/sys/",
                                         "/proc/cpuinfo",
                                         "/proc/meminfo",
                                         "/proc/stat",
                                         "/proc/cgroups",
                                         "/proc/filesystems",
                                         "/proc/mounts",
                                         "/proc/version",
                                         "/proc/net/if_inet6",
                                         "/proc/net/ipv6_route",
                                         "/proc/self/auxv",
                                         "/proc/self/cgroup",
                                         "/proc/self/mount",
                                         "/proc/self/coredump_filter"};
    const char *rest;

    for (uint32_t i = 0; i < ARRAY_COUNT(starts); i++) {
        if (begins(path, starts[i])) {
            return true;
        }
    }
    /* The JVM looks up its threads, and the start time of each process that it creates. */
    rest = path + strlen("/proc/");
    rest += strspn(rest, "0123456789");
    if (rest[0] == 0 || strcmp(rest, "/stat") == 0) {
        return true;
    }
    return strcmp(strrchr(path, '/'), "/comm") == 0; /* the name of a thread */
}

int64_t procfs_hide(struct thread *thread, const char *path)
{
    char room[100];
    struct text what;

    if (is_probe(path)) {
        return unsupported_probe(thread, ENOENT, "the description of the machine in /proc and /sys",
                                 "many containers hide it too");
    }
    text_init(&what, room, sizeof(room));
    text_str(&what, "the file ");
    text_quoted(&what, span_text(path));
    return unsupported(thread, ENOENT, room,
                       "turn off its metrics of processes and of the machine");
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
        (!begins(path, "/proc/") && !begins(path, "/dev/fd/"))) {
        return NULL;
    }
    name = strrchr(path, '/') + 1;
    if (!begins(name - strlen("/fd/"), "/fd/") ||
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
