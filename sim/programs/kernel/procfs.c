/* procfs.c - the links in /proc/self/fd, for the objects of the model. */
#include "sim/programs/kernel/kernel_in.h"

#include <fcntl.h>

static bool begins(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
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
