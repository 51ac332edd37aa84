/* inotify.c - the watching of files.
 *
 * Linux executes every change of a file within the call that causes it, so its own inotify has the
 * right events in a repeatable order. The model moves them into its queue after each call, and lets
 * the threads wait. */
#define _GNU_SOURCE
#include "sim/programs/kernel/proc.h"

#include "base/ensure.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define QUEUED_MAX  16384u /* the default of max_queued_events */
#define EVENT_BYTES (sizeof(struct event) + NAME_MAX + 1)

/* As struct inotify_event, without the `len` bytes of its name. */
struct event {
    int32_t wd;
    uint32_t mask, cookie, len;
};

static struct event event_at(const uint8_t *at)
{
    struct event event;

    memcpy(&event, at, sizeof(event));
    return event;
}

/* ---- the queue: `count` events in `in`, of which the last has `last_bytes` ---- */

/* Like Linux, it drops an event that repeats the last one, whatever its cookie. */
static bool queue_ends_with(const struct object *object, struct event event, const uint8_t *name)
{
    const uint8_t *at;
    struct event last;

    if (object->count == 0) {
        return false;
    }
    at = object->in.at + object->in.len - object->last_bytes;
    last = event_at(at);
    return last.wd == event.wd && last.mask == event.mask && last.len == event.len &&
           memcmp(at + sizeof(last), name, last.len) == 0;
}

static void queue_add(struct kernel *kernel, struct object *object, struct event event,
                      const uint8_t *name)
{
    if (object->count >= QUEUED_MAX) {
        event = (struct event){.wd = -1, .mask = IN_Q_OVERFLOW};
    }
    if (queue_ends_with(object, event, name)) {
        return;
    }
    bytes_raw(&object->in, &event, sizeof(event));
    bytes_raw(&object->in, name, event.len);
    ENSURE(!object->in.failed);
    object->last_bytes = sizeof(event) + event.len;
    object->count++;
    object_touch(kernel, object);
}

/* Linux counts the cookies of renames for the whole machine. One call has at most two. */
static uint32_t show_cookie(struct volume *volume, uint32_t real)
{
    if (real == 0) {
        return 0;
    }
    if (real != volume->cookies.real[0] && real != volume->cookies.real[1]) {
        volume->cookies.real[1] = volume->cookies.real[0];
        volume->cookies.real[0] = real;
        volume->cookies.count++;
    }
    return volume->cookies.count - (real == volume->cookies.real[0] ? 0 : 1);
}

void inotify_collect(struct kernel *kernel)
{
    const struct list *all = &kernel->volume->inotifies;
    uint8_t buffer[16 * EVENT_BYTES];

    for (struct list *at = all->next; at != all; at = at->next) {
        struct object *object = LIST_ITEM(at, struct object, member);
        ssize_t len;

        while ((len = read(object->copy, buffer, sizeof(buffer))) > 0) {
            for (const uint8_t *next = buffer; next < buffer + len;) {
                struct event event = event_at(next);

                event.cookie = show_cookie(kernel->volume, event.cookie);
                queue_add(kernel, object, event, next + sizeof(event));
                next += sizeof(event) + event.len;
            }
        }
    }
}

static void wake_watcher(struct kernel *other)
{
    const struct list *all = &other->volume->inotifies;

    for (struct list *at = all->next; at != all; at = at->next) {
        int pending = 0;

        if (ioctl(LIST_ITEM(at, struct object, member)->copy, FIONREAD, &pending) == 0 &&
            pending > 0) {
            inotify_collect(other);
            schedule_step(other);
        }
    }
}

void inotify_notice_elsewhere(const struct kernel *kernel)
{
    if (places_have_shares(kernel)) {
        kernel_visit_others(kernel, wake_watcher);
    }
}

/* ---- calls ---- */

int64_t inotify_read(struct thread *thread, struct object *object, const struct transfer *transfer)
{
    size_t len = 0;
    uint64_t count = 0;

    if (object->count == 0) {
        return -EAGAIN;
    }
    for (; count < object->count; count++) {
        const size_t size = sizeof(struct event) + event_at(object->in.at + len).len;

        if (len + size > transfer->len) {
            break;
        }
        len += size;
    }
    if (count == 0) {
        return -EINVAL;
    }
    if (!tracee_scatter(thread->tracee, transfer->parts, transfer->count, object->in.at, len)) {
        return -EFAULT;
    }
    bytes_consume(&object->in, len);
    object->count -= count;
    return (int64_t)len;
}

/* The limits are shared with the other programs of this machine, so no result may depend on them.
 */
static int64_t inotify_exhausted(struct thread *thread)
{
    return kernel_fail(thread->kernel,
                       "watches more files than this machine allows; raise the sysctls "
                       "fs.inotify.max_user_instances and fs.inotify.max_user_watches");
}

HANDLER(inotify_init)
{
    const int flags = thread->call.number == SYS_inotify_init1 ? arg_int(thread, 0) : 0;
    const struct tracee_call call = {SYS_inotify_init1, {(uint32_t)flags | IN_NONBLOCK}};
    const int64_t result = tracee_substitute(thread->tracee, &call);
    struct object *object;

    if (result < 0) {
        return result == -EMFILE ? inotify_exhausted(thread) : result;
    }
    object = object_make(thread->kernel, OBJECT_INOTIFY, O_RDONLY | (flags & O_NONBLOCK));
    list_push(&thread->kernel->volume->inotifies, &object->member);
    descriptor_set(thread->kernel, thread->process, (int)result, object);
    return file_borrow(thread, object, (int)result) != 0 ? CALL_GONE : result;
}

/* Other programs use the files of the host, which never change within the world. */
static bool is_of_host(const struct kernel *kernel, const char *path)
{
    struct stat status;

    return proc_contains(path) ||
           (place_stat(kernel, path, &status) &&
            (kernel->root != NULL ? S_ISCHR(status.st_mode)
                                  : !tracer_owns_device(kernel->tracer, status.st_dev)));
}

HANDLER(inotify_add_watch)
{
    const uint32_t mask = (uint32_t)arg(thread, 2);
    struct tracee_call call = thread->call;
    struct place place;
    int64_t result =
        place_find(thread, path_plain(thread, 1, (mask & IN_DONT_FOLLOW) == 0), &place);

    if (result == 0 && (mask & IN_ALL_EVENTS) != 0 && is_of_host(thread->kernel, place.path)) {
        call.args[2] = (mask & ~(uint32_t)IN_ALL_EVENTS) | IN_UNMOUNT; /* it needs some event */
    }
    result = tracee_substitute(thread->tracee, &call);
    return result == -ENOSPC ? inotify_exhausted(thread) : result;
}
