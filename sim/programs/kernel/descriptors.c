/* descriptors.c - the objects of the model, and the descriptors that refer to them.
 *
 * For each such descriptor, Linux has an unconnected socket of the same number. It therefore
 * allocates the numbers, and closes them on exec, as it would for the real thing. */
#define _GNU_SOURCE
#include "sim/programs/kernel/kernel_in.h"

#include <fcntl.h>
#include <linux/close_range.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define TERMIOS_BYTES 36u /* of the kernel's structure */

/* ---- objects ---- */

struct object *object_make(struct kernel *kernel, enum object_kind kind, int flags)
{
    struct object *object = kernel_get(kernel, sizeof(*object));

    object->kind = kind;
    object->flags = flags;
    object->inode = kind <= OBJECT_PIPE || kind == OBJECT_OUTPUT ? ++kernel->last_inode : 0;
    object->changes = 1;
    object->copy = -1;
    object->reader = -1;
    list_init(&object->member);
    list_init(&object->items);
    bytes_init(&object->in, &kernel->heap.mem);
    list_push(&kernel->objects, &object->link);
    return object;
}

void object_touch(struct kernel *kernel, struct object *object)
{
    object->changes++;
    kernel->changed = true;
}

void object_free(struct kernel *kernel, struct object *object)
{
    while (object->socket != NULL && !list_empty(&object->socket->backlog)) {
        list_take(object->socket->backlog.next);
    }
    if (object->socket != NULL) {
        packets_clear(kernel, object->socket, false);
    }
    if (object->copy >= 0) {
        close(object->copy);
    }
    if (object->reader >= 0) {
        close(object->reader);
    }
    epoll_clear(kernel, object);
    list_take(&object->link);
    list_take(&object->member);
    bytes_drop(&object->in);
    kernel_put(kernel, object->socket, sizeof(*object->socket));
    kernel_put(kernel, object, sizeof(*object));
}

void object_release(struct kernel *kernel, struct object *object)
{
    if (--object->users > 0) {
        return;
    }
    epoll_forget(kernel, object);
    if (object->kind == OBJECT_SOCKET) {
        connection_close(kernel, object);
    } else if (object->kind == OBJECT_PACKETS) {
        local_close(kernel, object);
    } else if (object->kind == OBJECT_PIPE) {
        pipe_close(kernel, object);
    } else if (object->kind == OBJECT_FIFO) {
        fifo_close(kernel, object);
    } else if (object->kind == OBJECT_OUTPUT) {
        output_flush(kernel, object);
    } else if (object->kind == OBJECT_FILE) {
        output_flush(kernel, object); /* it may have assertions */
        volume_release(kernel, object->node);
    }
    object_free(kernel, object);
}

/* ---- the table ---- */

struct object *descriptor_find(const struct thread *thread, int descriptor)
{
    return descriptor >= 0 && descriptor < DESCRIPTORS_MAX ? thread->process->table[descriptor]
                                                           : NULL;
}

bool descriptor_is_open(const struct thread *thread, int descriptor)
{
    char ignored[8];

    return descriptor_find(thread, descriptor) != NULL ||
           (descriptor >= 0 &&
            tracee_path_of(thread->tracee, descriptor, ignored, sizeof(ignored)));
}

void descriptor_set(struct kernel *kernel, struct process *process, int descriptor,
                    struct object *object)
{
    struct object *old;

    if (descriptor >= DESCRIPTORS_MAX) {
        (void)kernel_refuse(kernel, "more than 4096 descriptors", "close those that it has left");
        return;
    }
    // NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): close_range stops at table_end
    old = process->table[descriptor];
    process->table[descriptor] = object;
    if (object != NULL) {
        object->users++;
        process->table_end = descriptor < process->table_end ? process->table_end : descriptor + 1;
    }
    if (old != NULL) {
        object_release(kernel, old);
    }
}

int64_t descriptor_open(struct thread *thread, struct object *object, int flags)
{
    const struct tracee_call stand_in = {SYS_socket,
                                         {AF_UNIX, (uint64_t)(SOCK_DGRAM | (flags & O_CLOEXEC))}};
    int64_t result = tracee_substitute(thread->tracee, &stand_in);

    object->users++;
    if (result >= 0) {
        descriptor_set(thread->kernel, thread->process, (int)result, object);
    }
    object_release(thread->kernel, object);
    return result;
}

/* ---- calls ---- */

HANDLER(close)
{
    const int descriptor = arg_int(thread, 0);

    if (descriptor_find(thread, descriptor) != NULL) {
        descriptor_set(thread->kernel, thread->process, descriptor, NULL);
    }
    locks_notice(thread->kernel);
    return CALL_PASSES;
}

HANDLER(close_range)
{
    const uint32_t first = (uint32_t)arg(thread, 0);
    const uint32_t last = (uint32_t)arg(thread, 1);
    const uint32_t flags = (uint32_t)arg(thread, 2);

    if ((flags & ~(CLOSE_RANGE_CLOEXEC | CLOSE_RANGE_UNSHARE)) != 0) {
        return -EINVAL;
    }
    if ((flags & CLOSE_RANGE_UNSHARE) != 0) {
        return unsupported_probe(thread, EINVAL, "CLOSE_RANGE_UNSHARE",
                                 "kernels before 5.9 lack it too");
    }
    if (flags == CLOSE_RANGE_CLOEXEC) {
        return CALL_PASSES;
    }
    for (uint32_t i = first; i <= last && i < (uint32_t)thread->process->table_end; i++) {
        descriptor_set(thread->kernel, thread->process, (int)i, NULL);
    }
    locks_notice(thread->kernel);
    return CALL_PASSES;
}

HANDLER(dup)
{
    struct object *object = descriptor_find(thread, arg_int(thread, 0));
    const int64_t result = tracee_execute(thread->tracee);

    if (result >= 0 && (object != NULL || descriptor_find(thread, (int)result) != NULL)) {
        descriptor_set(thread->kernel, thread->process, (int)result, object);
    }
    locks_notice(thread->kernel);
    return result;
}

static void set_nonblocking(struct object *object, bool nonblocking)
{
    object->flags = nonblocking ? object->flags | O_NONBLOCK : object->flags & ~O_NONBLOCK;
}

/* Linux answers the other commands for the file, or for the socket that stands in for an object. */
HANDLER(fcntl)
{
    const int command = arg_int(thread, 1);
    const int flags = arg_int(thread, 2);
    struct object *object = descriptor_find(thread, arg_int(thread, 0));

    if (locks_has_command(command)) {
        return locks_fcntl(thread);
    }
    if (command == F_NOTIFY || command == F_SETLEASE) {
        return unsupported(thread, EINVAL, "signals for changes of files (F_NOTIFY or F_SETLEASE)",
                           "turn off the watching of files");
    }
    if (object != NULL && (command == F_DUPFD || command == F_DUPFD_CLOEXEC)) {
        return call_dup(thread);
    }
    if (object != NULL && object->kind == OBJECT_FILE && command == F_SETFL) {
        return files_set_flags(thread, object, flags);
    }
    if (object == NULL || object->kind == OBJECT_FILE) {
        return CALL_PASSES;
    }
    if (command == F_SETSIG && flags != 0) { /* only Linux can put the descriptor into a signal */
        return unsupported(thread, EINVAL, "a chosen signal for O_ASYNC (F_SETSIG)", NO_ADVICE);
    }
    if (command == F_SETOWN || command == F_SETOWN_EX) {
        return async_set_owner(thread, object);
    }
    if (command == F_SETFL) {
        (void)async_set(thread->kernel, object, (flags & O_ASYNC) != 0);
        set_nonblocking(object, (flags & O_NONBLOCK) != 0);
        return 0;
    }
    if (command == F_GETPIPE_SZ || command == F_SETPIPE_SZ) {
        return pipe_size(thread, object->kind == OBJECT_FIFO ? object->peer : object,
                         command == F_SETPIPE_SZ);
    }
    return command == F_GETFL ? object->flags : CALL_PASSES;
}

static int64_t ioctl_terminal(struct thread *thread, uint32_t request)
{
    static const uint8_t settings[TERMIOS_BYTES];
    static const struct winsize size = {.ws_row = 50, .ws_col = 200};

    if (request == TCGETS) {
        return thread_put(thread, arg(thread, 2), settings, sizeof(settings));
    }
    /* The settings only concern input and display. Node.js aborts if it cannot restore them. */
    if (request == TCSETS || request == TCSETSW || request == TCSETSF) {
        return 0;
    }
    if (request == TIOCGWINSZ) {
        return thread_put(thread, arg(thread, 2), &size, sizeof(size));
    }
    return unsupported_probe(thread, ENOTTY, "the control of a terminal",
                             "the output of a service is seldom a terminal");
}

HANDLER(ioctl)
{
    struct object *object = descriptor_find(thread, arg_int(thread, 0));
    uint32_t request = (uint32_t)arg(thread, 1);
    const bool terminal = output_is_terminal(thread, arg_int(thread, 0));
    int number = 0;

    if (object == NULL || (object->kind == OBJECT_FILE && !terminal) ||
        object->kind == OBJECT_PROC || request == FIOCLEX || request == FIONCLEX) {
        return CALL_PASSES;
    }
    if ((request == FIOASYNC || request == FIONBIO) &&
        !tracee_read(thread->tracee, arg(thread, 2), &number, sizeof(number))) {
        return -EFAULT;
    }
    if (request == FIOASYNC) {
        return async_set(thread->kernel, object, number != 0) ? 0 : -ENOTTY;
    }
    if (request == FIONBIO) {
        set_nonblocking(object, number != 0);
        return 0;
    }
    if (terminal) {
        return ioctl_terminal(thread, request);
    }
    if (object->socket != NULL) {
        return socket_ioctl(thread, object);
    }
    if (request == FIONREAD) {
        number = (int)object_unread(object->kind == OBJECT_FIFO ? object->peer->peer : object);
        thread->now.polled = number == 0;
        return thread_put(thread, arg(thread, 2), &number, sizeof(number));
    }
    return -ENOTTY;
}
