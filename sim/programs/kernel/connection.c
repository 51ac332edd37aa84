/* connection.c - the states of a TCP connection, as a program sees them.
 *
 *     CLOSED --connect--> DIALS --> OPEN --both FINs, a reset or a timeout--> CLOSED
 *
 * The object's in_ended and out_ended are Linux's RCV_SHUTDOWN and SEND_SHUTDOWN. A connection
 * within one host is handled here, in the call itself; network.c carries the others. */
#include "sim/programs/kernel/kernel_in.h"

#include "base/ensure.h"
#include "base/minmax.h"

#include <poll.h>

/* The send buffers with which Linux begins a connection over Ethernet and over loopback. */
#define SEND_BYTES_FIRST 87040u
#define SEND_BYTES_LOCAL 2626560u

/* ---- ending ---- */

/* Source: Linux net/ipv4/tcp.c, tcp_set_state. */
static void connection_leave(struct kernel *kernel, struct object *object, bool reset)
{
    struct socket *socket = object->socket;

    if (socket->wire != WIRE_LOCAL) {
        network_detach(kernel, socket, reset);
    } else if (socket->peer != NULL) {
        socket->peer->socket->peer = NULL;
        socket->peer = NULL;
    }
    socket->state = SOCKET_CLOSED;
    socket->has_port = socket->has_port && socket->keeps_port;
    object_touch(kernel, object);
}

void connection_fail(struct kernel *kernel, struct object *object, int error)
{
    connection_leave(kernel, object, error != 0);
    object->error = error;
    object->in_ended = true;
    object->out_ended = true;
}

/* Source: Linux net/ipv4/tcp_input.c, tcp_reset. */
void connection_got_reset(struct kernel *kernel, struct object *object)
{
    const struct socket *socket = object->socket;

    ENSURE(socket->state == SOCKET_DIALS || socket->state == SOCKET_OPEN);
    if (socket->state == SOCKET_DIALS) {
        connection_fail(kernel, object, ECONNREFUSED);
    } else {
        connection_fail(kernel, object, socket->fin_received ? EPIPE : ECONNRESET);
    }
}

static void connection_send_reset(struct kernel *kernel, struct object *object)
{
    const struct socket *socket = object->socket;

    if (socket->peer != NULL) {
        connection_got_reset(kernel, socket->peer);
    } else if (socket->wire == WIRE_LOCAL && socket->state == SOCKET_OPEN) {
        port_forget(kernel, socket->remote, socket->local);
    }
    connection_leave(kernel, object, true);
}

void connection_got_fin(struct kernel *kernel, struct object *object)
{
    struct socket *socket = object->socket;

    ENSURE(socket->state == SOCKET_OPEN);
    socket->fin_received = true;
    object->in_ended = true;
    object_touch(kernel, object);
    if (socket->fin_sent) {
        port_linger(kernel, socket);
        connection_fail(kernel, object, 0);
    }
}

void connection_send_fin(struct kernel *kernel, struct object *object)
{
    struct socket *socket = object->socket;

    if (socket->state != SOCKET_OPEN || socket->fin_sent) {
        return;
    }
    socket->fin_sent = true;
    if (socket->peer != NULL) {
        connection_got_fin(kernel, socket->peer);
    }
    if (socket->fin_received) {
        connection_fail(kernel, object, 0);
    } else if (socket->wire == WIRE_WORLD) {
        network_send_fin(kernel, socket);
    }
}

/* The connections in its backlog are reset. */
static void listener_stop(struct kernel *kernel, struct object *object)
{
    struct socket *socket = object->socket;

    connection_leave(kernel, object, false);
    network_unlisten(kernel, socket);
    while (!list_empty(&socket->backlog)) {
        struct object *waiting = LIST_ITEM(socket->backlog.next, struct object, member);

        list_take(&waiting->member);
        connection_disconnect(kernel, waiting);
        object_release(kernel, waiting);
    }
    socket->backlog_count = 0;
}

/* Source: Linux net/ipv4/tcp.c, tcp_disconnect. */
void connection_disconnect(struct kernel *kernel, struct object *object)
{
    struct socket *socket = object->socket;

    if (socket->state == SOCKET_LISTENS) {
        listener_stop(kernel, object);
    } else if (socket->state != SOCKET_CLOSED) {
        connection_send_reset(kernel, object);
        object->error = ECONNRESET;
    }
    bytes_clear(&object->in);
    object->in_from = 0;
    object->in_ended = false;
    object->out_ended = false;
    socket->fin_received = false;
    socket->remote.sin_port = 0;
    if (!socket->keeps_address) {
        socket->local.sin_addr.s_addr = INADDR_ANY;
    }
    object_touch(kernel, object);
}

/* Source: Linux net/ipv4/tcp.c, __tcp_close. */
bool connection_close_resets(const struct object *object)
{
    const struct socket_options *options = &object->socket->options;

    return object->socket->state != SOCKET_OPEN || object_unread(object) > 0 ||
           (options->lingers && options->linger_s == 0);
}

void connection_close(struct kernel *kernel, struct object *object)
{
    struct socket *socket = object->socket;

    if (connection_close_resets(object)) {
        connection_disconnect(kernel, object);
        return;
    }
    if (socket->wire == WIRE_LOCAL) { /* for the others, closing the wire sends the FIN */
        connection_send_fin(kernel, object);
    }
    if (!socket->fin_received) {
        port_linger(kernel, socket);
    }
    connection_leave(kernel, object, false);
}

/* ---- connecting ---- */

void connection_opened(struct kernel *kernel, struct object *object)
{
    struct socket *socket = object->socket;

    socket->state = SOCKET_OPEN;
    socket->send_bytes = socket->wire == WIRE_WORLD ? SEND_BYTES_FIRST : SEND_BYTES_LOCAL;
    network_configure(kernel, object);
    object_touch(kernel, object);
}

struct object *connection_accept(struct kernel *kernel, struct object *listener,
                                 struct sockaddr_in local, struct sockaddr_in remote)
{
    struct object *object = socket_make(kernel, OBJECT_SOCKET, AF_INET, SOCK_STREAM);
    struct socket *socket = object->socket;

    ENSURE(listener->socket->state == SOCKET_LISTENS);
    socket->options = listener->socket->options;
    socket->ipv6 = listener->socket->ipv6;
    socket->keeps_address = listener->socket->keeps_address;
    socket->phase = PHASE_CONNECTED;
    socket->local = local;
    socket->remote = remote;
    socket->has_port = true;
    object->users++;
    list_push(&listener->socket->backlog, &object->member);
    listener->socket->backlog_count++;
    object_touch(kernel, listener);
    return object;
}

uint64_t connection_dial_limit_us(const struct socket *socket)
{
    const uint64_t limit_us = sim_tcp_connect_limit_us((uint32_t)socket->options.syn_retries);
    const uint64_t user_us = (uint64_t)socket->options.user_timeout_ms * 1000;

    return user_us != 0 && user_us < limit_us ? user_us : limit_us;
}

/* Such a socket receives its own SYN, which TCP takes as a simultaneous open (RFC 9293, 3.5). */
static bool connection_is_to_itself(const struct socket *socket)
{
    return socket->local.sin_addr.s_addr == socket->remote.sin_addr.s_addr &&
           socket->local.sin_port == socket->remote.sin_port;
}

/* A full backlog drops the SYN, which is sent again later. */
static void connection_send_syn(struct kernel *kernel, struct object *object)
{
    struct socket *socket = object->socket;
    struct object *listener = port_listener(kernel, socket->remote, socket->local.sin_port);
    const uint64_t elapsed_us = (kernel->now_ns - socket->dial_ns) / 1000;
    const uint64_t limit_us = connection_dial_limit_us(socket);
    const uint64_t next_us = sim_tcp_next_syn_us(elapsed_us);

    if (elapsed_us >= limit_us) {
        connection_fail(kernel, object, ETIMEDOUT);
    } else if (connection_is_to_itself(socket)) {
        socket->peer = object;
        connection_opened(kernel, object);
        if (object->out_ended) { /* Linux: tcp_rcv_state_process, SYN_RECV */
            connection_send_fin(kernel, object);
        }
    } else if (listener == NULL) {
        connection_got_reset(kernel, object);
    } else if (port_backlog_room(listener) <= 0) {
        socket->retry_ns = socket->dial_ns + MIN(next_us, limit_us) * 1000;
        kernel->dials_again = true;
    } else {
        socket->peer = connection_accept(kernel, listener, socket->remote, socket->local);
        socket->peer->socket->peer = object;
        connection_opened(kernel, socket->peer);
        connection_opened(kernel, object);
    }
}

void connection_dial(struct kernel *kernel, struct object *object, uint32_t host)
{
    struct socket *socket = object->socket;

    ENSURE(socket->state == SOCKET_CLOSED);
    ENSURE(socket->has_port);
    socket->state = SOCKET_DIALS;
    socket->wire = host == kernel->number ? WIRE_LOCAL : WIRE_WORLD;
    socket->fin_sent = false;
    socket->fin_received = false;
    object->error = 0;
    if (socket->wire == WIRE_WORLD) {
        network_dial(kernel, object, host);
        return;
    }
    socket->dial_ns = kernel->now_ns;
    connection_send_syn(kernel, object);
}

static bool connection_dials_locally(const struct socket *socket)
{
    return socket != NULL && socket->state == SOCKET_DIALS && socket->wire == WIRE_LOCAL;
}

uint64_t connection_retry(struct kernel *kernel, uint64_t next_ns)
{
    if (!kernel->dials_again) {
        return next_ns;
    }
    kernel->dials_again = false;
    for (struct list *at = kernel->objects.next; at != &kernel->objects; at = at->next) {
        struct object *object = LIST_ITEM(at, struct object, link);
        const struct socket *socket = object->socket;

        if (connection_dials_locally(socket) && socket->retry_ns <= kernel->now_ns) {
            connection_send_syn(kernel, object);
        }
        if (connection_dials_locally(socket)) {
            kernel->dials_again = true;
            next_ns = MIN(socket->retry_ns, next_ns);
        }
    }
    return next_ns;
}

/* ---- buffers ---- */

uint32_t connection_send_bytes(const struct socket *socket)
{
    return socket->options.send_bytes != 0 ? (uint32_t)socket->options.send_bytes
                                           : socket->send_bytes;
}

uint32_t connection_receive_bytes(const struct socket *socket)
{
    const uint32_t low_bytes = (uint32_t)socket->options.receive_low_bytes;
    const uint32_t bytes = socket->options.receive_bytes != 0
                               ? (uint32_t)socket->options.receive_bytes
                               : SIM_TCP_WINDOW_BYTES;

    return MAX(bytes, low_bytes);
}

/* Source: Linux include/net/sock.h, sk_stream_min_wspace: a third of the buffer must be free. */
uint32_t connection_writable_bytes(const struct socket *socket)
{
    return connection_send_bytes(socket) / 3 * 2;
}

/* A local peer holds these bytes, beyond its own buffer. */
uint64_t connection_queued(const struct socket *socket)
{
    size_t unread;
    size_t received;

    if (socket->peer == NULL) {
        return socket->queued;
    }
    unread = object_unread(socket->peer);
    received = connection_receive_bytes(socket->peer->socket);
    return unread > received ? unread - received : 0;
}

/* Source: Linux net/ipv4/tcp.c, tcp_poll. */
uint32_t connection_ready(const struct object *object)
{
    const struct socket *socket = object->socket;
    uint32_t events = 0;

    if (socket->state == SOCKET_LISTENS) {
        return list_empty(&socket->backlog) ? 0 : POLLIN;
    }
    if (socket->state == SOCKET_CLOSED || (object->in_ended && object->out_ended)) {
        events |= POLLHUP;
    }
    if (object->in_ended) {
        events |= POLLIN | POLL_READ_ENDED;
    }
    if (object_unread(object) >= (size_t)socket->options.receive_low_bytes) {
        events |= POLLIN;
    }
    if (socket->state != SOCKET_DIALS &&
        (object->out_ended || connection_queued(socket) <= connection_writable_bytes(socket))) {
        events |= POLLOUT;
    }
    return events | (object->error != 0 ? POLLERR : 0);
}

/* ---- data ---- */

/* A call that has already transferred some bytes returns those, and leaves the error. */
static int64_t connection_take_error(const struct thread *thread, struct object *object)
{
    const int error = object->error;

    ENSURE(error != 0);
    object->error = thread->now.moved > 0 ? error : 0;
    return -error;
}

void connection_got_bytes(struct kernel *kernel, struct object *object, struct span bytes)
{
    struct socket *socket = object->socket;

    ENSURE(socket->state == SOCKET_OPEN);
    if (socket->fin_sent && object->in_ended) { /* Linux: tcp_rcv_state_process, FIN_WAIT2 */
        connection_send_reset(kernel, object);
        connection_fail(kernel, object, ECONNRESET);
        return;
    }
    bytes_raw(&object->in, bytes.at, bytes.len);
    socket->arrivals++;
    object_touch(kernel, object);
    network_throttle(kernel, object);
}

/* Source: Linux net/ipv4/tcp.c, tcp_sendmsg_locked. */
int64_t connection_send(struct thread *thread, struct object *object,
                        const struct transfer *transfer)
{
    struct kernel *kernel = thread->kernel;
    struct socket *socket = object->socket;
    const uint64_t capacity = connection_send_bytes(socket);
    struct span bytes = {.len = transfer->len};
    uint64_t queued;

    if (object->error != 0) {
        return connection_take_error(thread, object);
    }
    if (socket->state == SOCKET_DIALS) {
        return -EAGAIN;
    }
    if (socket->state != SOCKET_OPEN || object->out_ended) {
        return -EPIPE;
    }
    if (transfer->len == 0) {
        return 0;
    }
    if (socket->queued + transfer->len > connection_writable_bytes(socket)) {
        network_count_queued(kernel, socket);
    }
    queued = connection_queued(socket);
    if (queued >= capacity) {
        return -EAGAIN;
    }
    bytes.len = MIN(bytes.len, capacity - queued);
    bytes.at = transfer_gather(thread, transfer, bytes.len);
    if (bytes.at == NULL) {
        return -EFAULT;
    }
    if (socket->wire != WIRE_LOCAL) {
        network_send(kernel, object, bytes);
    } else if (socket->peer != NULL) {
        connection_got_bytes(kernel, socket->peer, bytes);
    } else { /* the peer has closed, and its host responds with a reset */
        port_forget(kernel, socket->remote, socket->local);
        connection_got_reset(kernel, object);
    }
    return (int64_t)bytes.len;
}

/* Source: Linux net/ipv4/tcp.c, tcp_recvmsg_locked. */
int64_t connection_nothing_to_read(const struct thread *thread, struct object *object)
{
    const struct socket *socket = object->socket;

    if (socket->state == SOCKET_LISTENS) {
        return -ENOTCONN;
    }
    if (socket->fin_received) {
        return 0;
    }
    if (object->error != 0) {
        return connection_take_error(thread, object);
    }
    if (object->in_ended) {
        return 0;
    }
    if (socket->state == SOCKET_CLOSED) {
        return -ENOTCONN;
    }
    return -EAGAIN;
}

void connection_taken(struct kernel *kernel, struct object *object, size_t len)
{
    struct object *peer = object->socket->peer;

    if (peer != NULL && object_unread(object) + len > connection_receive_bytes(object->socket) +
                                                          connection_writable_bytes(peer->socket)) {
        object_touch(kernel, peer); /* it was not writable */
    }
    network_throttle(kernel, object);
}
