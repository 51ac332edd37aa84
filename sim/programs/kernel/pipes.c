/* pipes.c - pipes and eventfd. */
#define _GNU_SOURCE
#include "base/minmax.h"
#include "sim/programs/kernel/kernel_in.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>

#define PIPE_ATOMIC_BYTES 4096u    /* a shorter write is never split */
#define PIPE_BYTES_MAX    1048576u /* the default of pipe-max-size */

static size_t pipe_room(const struct object *object)
{
    return object->peer == NULL ? 0 : object->capacity - object_unread(object->peer);
}

uint32_t pipe_ready(const struct object *object)
{
    uint32_t events = object_unread(object) > 0 ? POLLIN : 0;
    bool has_room = object->out_ended || pipe_room(object) >= PIPE_ATOMIC_BYTES;

    if ((object->flags & O_ACCMODE) == O_RDONLY) {
        return events | (object->in_ended ? POLLHUP : 0);
    }
    return (has_room ? POLLOUT : 0) | (object->out_ended ? POLLERR : 0);
}

int64_t pipe_send(struct thread *thread, struct object *object, const struct transfer *transfer)
{
    size_t len = MIN(transfer->len, pipe_room(object));
    const uint8_t *bytes;

    if (object->out_ended || object->peer->in_ended) {
        return -EPIPE;
    }
    if (len < transfer->len && len < PIPE_ATOMIC_BYTES) {
        return -EAGAIN;
    }
    bytes = transfer_gather(thread, transfer, len);
    if (bytes == NULL) {
        return -EFAULT;
    }
    bytes_raw(&object->peer->in, bytes, len);
    object_touch(thread->kernel, object->peer);
    return (int64_t)len;
}

void pipe_close(struct kernel *kernel, struct object *object)
{
    struct object *peer = object->peer;

    if (peer != NULL) {
        peer->peer = NULL;
        peer->in_ended = true;
        peer->out_ended = true;
        object_touch(kernel, peer);
    }
}

/* Source: Linux fs/pipe.c, pipe_set_size, for a process without CAP_SYS_RESOURCE. */
int64_t pipe_size(struct thread *thread, struct object *object, bool sets)
{
    const uint32_t wanted = (uint32_t)arg(thread, 2);
    struct object *other = object->peer != NULL ? object->peer : object;
    uint32_t capacity = PIPE_ATOMIC_BYTES;

    if (object->kind != OBJECT_PIPE) {
        return -EBADF;
    }
    if (!sets) {
        return object->capacity;
    }
    if (wanted > 1u << 31) {
        return -EINVAL;
    }
    if (wanted > PIPE_BYTES_MAX) {
        return -EPERM;
    }
    while (capacity < wanted) {
        capacity *= 2;
    }
    if (object_unread(object) > capacity || object_unread(other) > capacity) {
        return -EBUSY;
    }
    object->capacity = capacity;
    other->capacity = capacity;
    object_touch(thread->kernel, (object->flags & O_ACCMODE) == O_WRONLY ? object : other);
    return capacity;
}

struct object *pipe_make(struct kernel *kernel, int flags)
{
    struct object *reader = object_make(kernel, OBJECT_PIPE, O_RDONLY | (flags & O_NONBLOCK));
    struct object *writer = object_make(kernel, OBJECT_PIPE, O_WRONLY | (flags & O_NONBLOCK));

    reader->capacity = PIPE_BYTES;
    writer->capacity = PIPE_BYTES;
    reader->peer = writer;
    writer->peer = reader;
    return writer;
}

static int64_t pipe_open(struct thread *thread, int flags, uint64_t at)
{
    struct kernel *kernel = thread->kernel;
    struct object *writer;
    int numbers[2];
    int64_t result;

    result = tracee_substitute(
        thread->tracee, &(struct tracee_call){SYS_pipe2, {at, (uint64_t)(flags & O_CLOEXEC)}});
    if (result != 0 || !tracee_read(thread->tracee, at, numbers, sizeof(numbers))) {
        return result;
    }
    writer = pipe_make(kernel, flags);
    descriptor_set(kernel, thread->process, numbers[0], writer->peer);
    descriptor_set(kernel, thread->process, numbers[1], writer);
    return 0;
}

HANDLER(pipe)
{
    const uint64_t numbers_at = arg(thread, 0);
    const int flags = thread->call.number == SYS_pipe ? 0 : arg_int(thread, 1);

    if ((flags & ~(O_NONBLOCK | O_CLOEXEC | O_DIRECT)) != 0) {
        return -EINVAL;
    }
    if ((flags & O_DIRECT) != 0) {
        return unsupported(thread, EINVAL, "a pipe for packets (O_DIRECT)", NO_ADVICE);
    }
    return pipe_open(thread, flags, numbers_at);
}

HANDLER(eventfd)
{
    const int flags = thread->call.number == SYS_eventfd ? 0 : arg_int(thread, 1);
    struct object *event;

    if ((flags & ~(EFD_NONBLOCK | EFD_CLOEXEC | EFD_SEMAPHORE)) != 0) {
        return -EINVAL;
    }
    event = object_make(thread->kernel, OBJECT_EVENT, O_RDWR | (flags & O_NONBLOCK));
    event->count = (uint32_t)arg(thread, 0);
    event->semaphore = (flags & EFD_SEMAPHORE) != 0;
    return descriptor_open(thread, event, flags);
}
