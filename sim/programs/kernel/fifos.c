/* fifos.c - named pipes. Source: fifo(7), and Linux fs/pipe.c, fifo_open.
 *
 * While a named pipe is open, it has an ordinary pipe that no descriptor refers to. Each call of
 * open makes an *end*, whose `peer` is the writing side of that pipe. The data never reaches the
 * disk, and is lost with the last end. */
#define _GNU_SOURCE
#include "sim/programs/kernel/volume.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

static bool end_reads(const struct object *end)
{
    return (end->flags & O_ACCMODE) != O_WRONLY;
}

static bool end_writes(const struct object *end)
{
    return (end->flags & O_ACCMODE) != O_RDONLY;
}

/* The end after `end` in the list of objects that belongs to this pipe; NULL begins and ends. */
static struct object *end_next(const struct kernel *kernel, const struct object *pipe,
                               const struct object *end)
{
    const struct list *all = &kernel->objects;

    for (struct list *at = end == NULL ? all->next : end->link.next; at != all; at = at->next) {
        struct object *other = LIST_ITEM(at, struct object, link);

        if (other->kind == OBJECT_FIFO && other->peer == pipe) {
            return other;
        }
    }
    return NULL;
}

/* NULL if the file has no end. */
static struct object *fifo_find(const struct kernel *kernel, const struct stat *file)
{
    for (struct list *at = kernel->objects.next; at != &kernel->objects; at = at->next) {
        const struct object *end = LIST_ITEM(at, struct object, link);

        if (end->kind == OBJECT_FIFO && end->file_device == file->st_dev &&
            end->file_inode == file->st_ino) {
            return end->peer;
        }
    }
    return NULL;
}

/* An end has been opened or closed. */
static void fifo_count_ends(const struct kernel *kernel, struct object *pipe)
{
    struct object *end = NULL;

    pipe->out_ended = true;
    pipe->peer->in_ended = true;
    while ((end = end_next(kernel, pipe, end)) != NULL) {
        pipe->out_ended = pipe->out_ended && !end_reads(end);
        pipe->peer->in_ended = pipe->peer->in_ended && !end_writes(end);
    }
    while ((end = end_next(kernel, pipe, end)) != NULL) {
        end->has_met = end->has_met || !(end_reads(end) ? pipe->peer->in_ended : pipe->out_ended);
    }
}

void fifo_touch(struct kernel *kernel, const struct object *pipe, bool readers)
{
    for (struct object *end = NULL; (end = end_next(kernel, pipe, end)) != NULL;) {
        if (readers ? end_reads(end) : end_writes(end)) {
            object_touch(kernel, end);
        }
    }
}

/* A reader sees no hang-up before its first writer. */
uint32_t fifo_ready(const struct object *end)
{
    const uint32_t wanted = end->has_met ? POLLIN | POLLHUP : POLLIN;

    return (end_reads(end) ? pipe_ready(end->peer->peer) & wanted : 0) |
           (end_writes(end) ? pipe_ready(end->peer) : 0);
}

void fifo_close(struct kernel *kernel, struct object *end)
{
    struct object *pipe = end->peer;

    end->peer = NULL;
    fifo_count_ends(kernel, pipe);
    if (pipe->out_ended && pipe->peer->in_ended) {
        object_free(kernel, pipe->peer);
        object_free(kernel, pipe);
    } else if (pipe->out_ended || pipe->peer->in_ended) {
        fifo_touch(kernel, pipe, !pipe->out_ended);
    }
}

/* ---- open ---- */

/* The caller has one use of the result. */
static struct object *end_make(struct kernel *kernel, const struct stat *file, int flags)
{
    struct object *pipe = fifo_find(kernel, file);
    struct object *end = object_make(kernel, OBJECT_FIFO, flags & (O_ACCMODE | O_NONBLOCK));

    end->peer = pipe != NULL ? pipe : pipe_make(kernel, 0);
    end->file_device = file->st_dev;
    end->file_inode = file->st_ino;
    end->users++;
    fifo_count_ends(kernel, end->peer);
    for (struct list *at = kernel->threads.next; at != &kernel->threads; at = at->next) {
        struct thread *thread = LIST_ITEM(at, struct thread, link);

        if (thread->now.opening != NULL && thread->now.opening->has_met) {
            thread_wake(thread);
        }
    }
    return end;
}

/* Linux does not block while the simulator has both sides open. */
static int64_t execute_open(struct thread *thread, const struct place *place)
{
    const int both = openat(thread->kernel->volume->root, place->path + 1, O_RDWR | O_CLOEXEC);
    int64_t result;

    if (both < 0) {
        return kernel_fail(thread->kernel, "has a named pipe that the simulator cannot open; make "
                                           "it readable and writable for its owner");
    }
    result = tracee_execute(thread->tracee);
    close(both);
    return result;
}

/* The name may have been removed during the wait. A socket then stands in for the file. */
static int64_t end_install(struct thread *thread, struct object *end, int flags, struct path path)
{
    struct place place;
    struct stat file;
    int64_t result;

    if (place_find(thread, path, &place) != 0 || !place_stat(thread->kernel, place.path, &file) ||
        file.st_dev != end->file_device || file.st_ino != end->file_inode) {
        end->inode = end->peer->inode;
        return descriptor_open(thread, end, flags);
    }
    result = execute_open(thread, &place);
    if (result >= 0) {
        descriptor_set(thread->kernel, thread->process, (int)result, end);
    }
    return result;
}

int64_t fifo_continue_open(struct thread *thread, struct path path, int flags)
{
    const struct wait wait = {.state = THREAD_POLLS, .timeout_ns = NEVER, .restarts = true};
    struct object *end = thread->now.opening;
    const int64_t result = end->has_met || (flags & O_NONBLOCK) != 0
                               ? end_install(thread, end, flags, path)
                               : thread_wait(thread, wait);

    if (result != CALL_WAITS) {
        thread->now.opening = NULL;
        object_release(thread->kernel, end);
    }
    return result;
}

int64_t fifo_open(struct thread *thread, const struct place *place, const struct stat *file,
                  int flags)
{
    const struct object *pipe = fifo_find(thread->kernel, file);
    const int mode = flags & O_ACCMODE;

    if (place_is_shared(thread->kernel, place->path)) {
        return unsupported(thread, ENXIO, "a named pipe on a shared volume",
                           "connect the hosts with TCP");
    }
    if ((mode != O_WRONLY && !paths_permit(thread, file, S_IROTH)) ||
        (mode != O_RDONLY && !paths_permit(thread, file, S_IWOTH))) {
        return -EACCES;
    }
    if (mode == O_ACCMODE) {
        return -EINVAL;
    }
    if (mode == O_WRONLY && (flags & O_NONBLOCK) != 0 && (pipe == NULL || pipe->out_ended)) {
        return -ENXIO;
    }
    thread->now.opening = end_make(thread->kernel, file, flags);
    return fifo_continue_open(thread, place->given, flags);
}
