/* packets.c - the input of Unix, UDP and netlink sockets, and the descriptors that it carries. */
#define _GNU_SOURCE
#include "base/minmax.h"
#include "sim/programs/kernel/kernel_in.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#define OVERHEAD_BYTES 768u /* about what Linux charges a buffer for each packet */

/* Passed descriptors: the simulator's copies, and their objects or NULL. */
struct rights {
    uint32_t count;
    int copies[TRACEE_OFFER_MAX];
    struct object *objects[TRACEE_OFFER_MAX];
};
struct packet {
    struct list link;
    struct arrival arrival;
    struct rights *rights; /* may be NULL */
    size_t len, taken;
    uint8_t bytes[];
};

/* ---- descriptors ---- */

static void rights_drop(struct kernel *kernel, struct rights *rights, bool closes)
{
    for (uint32_t i = 0; rights != NULL && i < rights->count; i++) {
        close(rights->copies[i]);
        if (closes && rights->objects[i] != NULL) {
            object_release(kernel, rights->objects[i]);
        }
        locks_notice(kernel);
    }
    kernel_put(kernel, rights, sizeof(*rights));
}

static int64_t rights_add(struct thread *thread, struct rights *rights, int descriptor)
{
    struct object *object = descriptor_find(thread, descriptor);

    if (rights->count == TRACEE_OFFER_MAX) {
        return -EINVAL;
    }
    rights->copies[rights->count] = tracee_borrow(thread->tracee, descriptor);
    if (rights->copies[rights->count] < 0) {
        return errno == EBADF ? -EBADF : -ETOOMANYREFS;
    }
    rights->objects[rights->count++] = object;
    if (object != NULL) {
        object->users++;
    }
    return 0;
}

/* The receiver gets the true credentials of the sender, whatever that claims. */
static int64_t rights_take(struct thread *thread, const struct cmsghdr *header, struct span value,
                           void *rights)
{
    int64_t result = 0;
    int descriptor;

    if (header->cmsg_level != SOL_SOCKET) {
        return 0;
    }
    if (header->cmsg_type != SCM_RIGHTS) {
        return header->cmsg_type == SCM_CREDENTIALS && value.len == sizeof(struct ucred) ? 0
                                                                                         : -EINVAL;
    }
    for (size_t at = 0; result == 0 && at + sizeof(int) <= value.len; at += sizeof(int)) {
        memcpy(&descriptor, value.at + at, sizeof(descriptor));
        result = rights_add(thread, rights, descriptor);
    }
    return result;
}

/* Linux installs them, through the socket that stands in for the object. */
static int64_t rights_give(struct thread *thread, const struct rights *rights,
                           struct transfer *transfer)
{
    const uint64_t message_at = arg(thread, 1);
    const uint64_t flags = MSG_DONTWAIT | (arg(thread, 2) & MSG_CMSG_CLOEXEC);
    struct msghdr message = {
        .msg_control = (void *)((uintptr_t)transfer->message.msg_control + transfer->control_len),
        .msg_controllen = transfer->message.msg_controllen - transfer->control_len};
    int numbers[TRACEE_OFFER_MAX];
    size_t count;

    if (thread->call.number != SYS_recvmsg) {
        return 0;
    }
    if (!tracee_offer(thread->tracee, arg_int(thread, 0), rights->copies, rights->count)) {
        return kernel_fail(thread->kernel, "cannot be traced: passing a descriptor has failed");
    }
    (void)thread_put(thread, message_at, &message, sizeof(message));
    if (tracee_substitute(
            thread->tracee,
            &(struct tracee_call){SYS_recvmsg, {arg(thread, 0), message_at, flags}}) != 0 ||
        !tracee_read(thread->tracee, message_at, &message, sizeof(message))) {
        return -EFAULT;
    }
    thread->now.got_rights = true;
    transfer->control_len += message.msg_controllen;
    transfer->found_flags |= message.msg_flags & MSG_CTRUNC;
    count = 0;
    if (message.msg_controllen > 0) {
        (void)tracee_read(thread->tracee, (uintptr_t)message.msg_control, &count, sizeof(count));
        count = (count - CMSG_LEN(0)) / sizeof(int) % (TRACEE_OFFER_MAX + 1);
        (void)tracee_read(thread->tracee, (uintptr_t)message.msg_control + CMSG_LEN(0), numbers,
                          count * sizeof(int));
    }
    for (size_t i = 0; i < count && i < rights->count; i++) {
        descriptor_set(thread->kernel, thread->process, numbers[i], rights->objects[i]);
    }
    return 0;
}

/* ---- the queue ---- */

struct packet *packet_put(struct kernel *kernel, struct object *object, struct span bytes,
                          const struct arrival *arrival)
{
    struct packet *packet = kernel_get(kernel, sizeof(*packet) + bytes.len);

    packet->arrival = *arrival;
    packet->arrival.wall_ns = (int64_t)clocks_now(kernel, (struct clock){.wall = true});
    packet->len = bytes.len;
    memcpy(packet->bytes, bytes.at, bytes.len);
    list_push(&object->socket->packets, &packet->link);
    object->socket->packet_count++;
    object->socket->packet_bytes += (uint32_t)bytes.len + OVERHEAD_BYTES;
    object->socket->arrivals++;
    object_touch(kernel, object);
    return packet;
}

int64_t packets_send(struct thread *thread, struct object *object, const struct transfer *transfer,
                     size_t len, const struct address *from)
{
    const uint8_t *bytes = transfer_gather(thread, transfer, len);
    struct arrival arrival = {.from = *from};
    struct rights *rights = NULL;
    int64_t result = bytes == NULL ? -EFAULT : 0;

    if (result == 0 && transfer->message.msg_controllen > 0 && thread->now.moved == 0) {
        rights = kernel_get(thread->kernel, sizeof(*rights));
        result = control_read(thread, &transfer->message, rights_take, rights);
    }
    if (result != 0 || (rights != NULL && rights->count == 0)) {
        rights_drop(thread->kernel, rights, true);
        rights = NULL;
    }
    if (result != 0) {
        return result;
    }
    if (object->socket->options.pass_credentials) {
        arrival.sender = local_credentials(thread);
    }
    packet_put(thread->kernel, object, span_make(bytes, len), &arrival)->rights = rights;
    return (int64_t)len;
}

static void packet_drop(struct kernel *kernel, struct socket *socket, bool closes)
{
    struct packet *packet = LIST_ITEM(socket->packets.next, struct packet, link);

    list_take(&packet->link);
    socket->packet_count--;
    socket->packet_bytes -= (uint32_t)packet->len + OVERHEAD_BYTES;
    rights_drop(kernel, packet->rights, closes);
    kernel_put(kernel, packet, sizeof(*packet) + packet->len);
}

void packets_clear(struct kernel *kernel, struct socket *socket, bool closes)
{
    while (socket->packet_count > 0) {
        packet_drop(kernel, socket, closes);
    }
}

size_t packets_unread(const struct socket *socket)
{
    size_t len = 0;

    for (struct list *at = socket->packets.next; at != &socket->packets; at = at->next) {
        len += LIST_ITEM(at, struct packet, link)->len - LIST_ITEM(at, struct packet, link)->taken;
        if (socket->type == SOCK_DGRAM) {
            break;
        }
    }
    return len;
}

/* Source: Linux net/unix/af_unix.c, unix_poll. */
uint32_t packets_ready(const struct object *object)
{
    const struct socket *socket = object->socket;
    const bool lacks_peer = socket->domain == AF_UNIX && socket->type != SOCK_DGRAM &&
                            socket->phase != PHASE_CONNECTED && socket->awaited == NULL;
    uint32_t events = socket->packet_count > 0 || socket->backlog_count > 0 ? POLLIN : 0;

    events |= object->error != 0 ? POLLERR : 0;
    events |= object->in_ended ? POLLIN | POLL_READ_ENDED : 0;
    events |= object->in_ended && object->out_ended ? POLLHUP : 0;
    if (socket->state == SOCKET_LISTENS) {
        return events;
    }
    return events | (lacks_peer ? POLLHUP : 0) | (local_is_writable(object) ? POLLOUT : 0);
}

/* ---- reading ---- */

/* A stream joins packets, up to one with descriptors. Returns the last packet that it has read. */
static struct packet *packets_gather(struct socket *socket, uint8_t *bytes, size_t *len,
                                     size_t capacity)
{
    for (struct list *at = socket->packets.next;; at = at->next) {
        struct packet *packet = LIST_ITEM(at, struct packet, link);
        size_t part = packet->len - packet->taken;

        part = MIN(part, capacity - *len);
        memcpy(bytes + *len, packet->bytes + packet->taken, part);
        *len += part;
        if (socket->type != SOCK_STREAM || packet->rights != NULL || *len == capacity ||
            at->next == &socket->packets) {
            return packet;
        }
    }
}

static void packets_consume(struct kernel *kernel, struct socket *socket, size_t len)
{
    do {
        struct packet *packet = LIST_ITEM(socket->packets.next, struct packet, link);

        if (socket->type == SOCK_STREAM && len < packet->len - packet->taken) {
            packet->taken += len;
            rights_drop(kernel, packet->rights, true);
            packet->rights = NULL;
            return;
        }
        len = socket->type == SOCK_STREAM ? len - (packet->len - packet->taken) : 0;
        packet_drop(kernel, socket, true);
    } while (len > 0);
}

int64_t packets_receive(struct thread *thread, struct object *object, struct transfer *transfer)
{
    struct socket *socket = object->socket;
    const bool stream = socket->type == SOCK_STREAM;
    const bool blocks = (object->flags & O_NONBLOCK) == 0 && (transfer->flags & MSG_DONTWAIT) == 0;
    const size_t capacity = MIN(transfer->len, socket->packet_bytes);
    uint8_t *bytes = kernel_scratch(thread->kernel, capacity);
    const struct packet *last;
    int64_t result = -object->error;
    size_t len = 0;

    if (socket->type != SOCK_DGRAM && socket->phase != PHASE_CONNECTED) {
        return stream ? -EINVAL : -ENOTCONN;
    }
    if (result != 0 && (!stream || socket->packet_count == 0)) {
        object->error = 0;
        return result;
    }
    if (socket->packet_count == 0) {
        return object->in_ended && (blocks || socket->type != SOCK_DGRAM) ? 0 : -EAGAIN;
    }
    last = packets_gather(socket, bytes, &len, capacity);
    if (!tracee_scatter(thread->tracee, transfer->parts, transfer->count, bytes, len)) {
        return -EFAULT;
    }
    result = (int64_t)(!stream && (transfer->flags & MSG_TRUNC) != 0 ? last->len : len);
    transfer->address = last->arrival.from;
    ipv6_show(socket, &transfer->address);
    transfer->found_flags = !stream && len < last->len ? MSG_TRUNC : 0;
    control_report(thread, socket, &last->arrival, transfer);
    if (last->rights != NULL) {
        const int64_t given = rights_give(thread, last->rights, transfer);

        transfer->flags &= ~MSG_WAITALL;
        result = given != 0 ? given : result;
    }
    if ((transfer->flags & MSG_PEEK) == 0) {
        packets_consume(thread->kernel, socket, len);
        local_taken(thread->kernel, object);
    }
    return result;
}
