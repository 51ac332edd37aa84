/* sockets.c - the calls that create and connect sockets. Only TCP over IPv4 carries data. */
#include "sim/programs/kernel/kernel_in.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>

/* Above the ports that the world gives to outgoing connections. */
#define PORTS_FIRST 61000u
#define PORTS_COUNT 4000u

struct object *socket_make(struct kernel *kernel, enum object_kind kind, int domain, int type)
{
    struct object *object = object_make(kernel, kind, O_RDWR);
    struct socket *socket = kernel_get(kernel, sizeof(*socket));

    socket->domain = domain;
    socket->type = type;
    socket->local.sin_family = (sa_family_t)domain;
    socket->remote.sin_family = (sa_family_t)domain;
    list_init(&socket->backlog);
    object->socket = socket;
    return object;
}

int64_t socket_find(const struct thread *thread, struct object **object)
{
    const int descriptor = arg_int(thread, 0);

    *object = descriptor_find(thread, descriptor);
    if (!descriptor_is_open(thread, descriptor)) {
        return -EBADF;
    }
    if (*object == NULL || (*object)->socket == NULL) {
        return -ENOTSOCK;
    }
    return 0;
}

/* The address of bind or connect. */
static int64_t socket_get_address(const struct thread *thread, struct sockaddr_in *address)
{
    const uint64_t at = arg(thread, 1);
    const uint32_t len = (uint32_t)arg(thread, 2);

    if (len < sizeof(*address)) {
        return -EINVAL;
    }
    if (!tracee_read(thread->tracee, at, address, sizeof(*address))) {
        return -EFAULT;
    }
    if (address->sin_family != AF_INET) {
        return -EAFNOSUPPORT;
    }
    return 0;
}

int64_t socket_put_address(const struct thread *thread, uint64_t at, uint64_t len_at,
                           const struct sockaddr_in *address)
{
    socklen_t len = address->sin_family == AF_INET ? sizeof(*address) : sizeof(sa_family_t);
    socklen_t room;

    if (at == 0) {
        return 0;
    }
    if (!tracee_read(thread->tracee, len_at, &room, sizeof(room))) {
        return -EFAULT;
    }
    if (!tracee_write(thread->tracee, at, address, room < len ? room : len)) {
        return -EFAULT;
    }
    return thread_put(thread, len_at, &len, sizeof(len));
}

int64_t socket_wait(struct thread *thread, struct object *object, uint32_t events, int flags)
{
    const void *option = object->socket == NULL
                             ? NULL
                             : options_find(object->socket, SOL_SOCKET,
                                            events == POLLIN ? SO_RCVTIMEO : SO_SNDTIMEO);
    struct timeval limit = {0};
    uint64_t timeout_ns;

    if ((object->flags & O_NONBLOCK) != 0 || (flags & MSG_DONTWAIT) != 0) {
        return -EAGAIN;
    }
    if (option != NULL) {
        memcpy(&limit, option, sizeof(limit));
    }
    timeout_ns = (uint64_t)limit.tv_sec * NS_PER_SECOND + (uint64_t)limit.tv_usec * 1000;
    timeout_ns = timeout_ns == 0 || limit.tv_sec > INT32_MAX ? NEVER : timeout_ns;
    thread_watch(thread, object, events);
    return thread_wait(thread,
                       (struct wait){THREAD_POLLS, timeout_ns, -EAGAIN, timeout_ns == NEVER});
}

/* Nothing listens on this host or outside the world, so datagrams for metrics or logs only fail.
 * Other simulated hosts would expect them. */
int64_t socket_send_unusable(struct thread *thread, const struct object *object)
{
    struct sockaddr_in to = object->socket->remote;
    uint64_t at = thread->call.number == SYS_sendto ? arg(thread, 4) : 0;
    uint32_t host;

    if (object->socket->domain != AF_INET) {
        return -ENOTCONN;
    }
    if (thread->call.number == SYS_sendmsg) {
        (void)tracee_read(thread->tracee, arg(thread, 1), &at, sizeof(at)); /* msg_name */
    }
    if (at != 0 && !tracee_read(thread->tracee, at, &to, sizeof(to))) {
        return -EFAULT;
    }
    host = network_find(thread->kernel, to.sin_addr);
    return host == SIM_NONE || host == thread->kernel->number
               ? -ENETUNREACH
               : kernel_refuse(thread->kernel, "UDP", "configure it to use TCP");
}

HANDLER(socket)
{
    int domain = arg_int(thread, 0);
    int flags = arg_int(thread, 1) & (O_NONBLOCK | O_CLOEXEC);
    int type = arg_int(thread, 1) & ~flags;
    bool tcp = domain == AF_INET && type == SOCK_STREAM;
    struct object *object;

    if (domain != AF_INET && domain != AF_UNIX) {
        return -EAFNOSUPPORT;
    }
    if (domain == AF_INET && !tcp && type != SOCK_DGRAM) {
        return -EPERM;
    }
    if (tcp && arg_int(thread, 2) != 0 && arg_int(thread, 2) != IPPROTO_TCP) {
        return -EPROTONOSUPPORT;
    }
    object = socket_make(thread->kernel, tcp ? OBJECT_SOCKET : OBJECT_UNUSABLE, domain, type);
    object->flags |= flags & O_NONBLOCK;
    return descriptor_open(thread, object, flags);
}

/* ---- listening ---- */

static bool port_is_taken(const struct kernel *kernel, const struct sockaddr_in *address)
{
    for (struct list *at = kernel->objects.next; at != &kernel->objects; at = at->next) {
        const struct socket *other = LIST_ITEM(at, struct object, link)->socket;

        if (other != NULL && other->state == SOCKET_LISTENS &&
            other->local.sin_port == address->sin_port &&
            (other->local.sin_addr.s_addr == address->sin_addr.s_addr ||
             other->local.sin_addr.s_addr == INADDR_ANY ||
             address->sin_addr.s_addr == INADDR_ANY)) {
            return true;
        }
    }
    return false;
}

static void port_choose(struct kernel *kernel, struct sockaddr_in *address)
{
    while (address->sin_port == 0) {
        address->sin_port = htons((uint16_t)(PORTS_FIRST + ++kernel->serial % PORTS_COUNT));
        address->sin_port = port_is_taken(kernel, address) ? 0 : address->sin_port;
    }
}

HANDLER(bind)
{
    struct kernel *kernel = thread->kernel;
    struct sockaddr_in address;
    struct object *object;
    int64_t result = socket_find(thread, &object);

    if (result != 0) {
        return result;
    }
    if (object->socket->domain != AF_INET) {
        /* Clients of the system's journal let Linux choose a name, which nobody else needs. */
        return arg(thread, 2) == sizeof(sa_family_t)
                   ? 0
                   : kernel_refuse(kernel, "a named Unix socket", "configure it to use TCP");
    }
    result = socket_get_address(thread, &address);
    if (result != 0) {
        return result;
    }
    if (object->socket->local.sin_port != 0) {
        return -EINVAL;
    }
    if (network_find(kernel, address.sin_addr) != kernel->number) {
        return -EADDRNOTAVAIL;
    }
    if (object->kind == OBJECT_SOCKET && port_is_taken(kernel, &address)) {
        return -EADDRINUSE;
    }
    port_choose(kernel, &address);
    object->socket->local = address;
    return 0;
}

HANDLER(listen)
{
    struct object *object;
    int64_t result = socket_find(thread, &object);

    if (result != 0) {
        return result;
    }
    if (object->kind != OBJECT_SOCKET) {
        return -EOPNOTSUPP;
    }
    if (object->socket->state != SOCKET_FRESH) {
        return object->socket->state == SOCKET_LISTENS ? 0 : -EINVAL;
    }
    port_choose(thread->kernel, &object->socket->local);
    if (port_is_taken(thread->kernel, &object->socket->local)) {
        return -EADDRINUSE;
    }
    return network_listen(thread->kernel, object);
}

HANDLER(accept)
{
    const uint64_t address_at = arg(thread, 1);
    const uint64_t len_at = arg(thread, 2);
    const int flags = thread->call.number == SYS_accept4 ? arg_int(thread, 3) : 0;
    struct object *listener;
    struct object *object;
    int64_t result = socket_find(thread, &listener);

    if (result != 0) {
        return result;
    }
    if (listener->socket->state != SOCKET_LISTENS) {
        return -EINVAL;
    }
    if (list_empty(&listener->socket->backlog)) {
        return socket_wait(thread, listener, POLLIN, 0);
    }
    object = LIST_ITEM(listener->socket->backlog.next, struct object, member);
    result = socket_put_address(thread, address_at, len_at, &object->socket->remote);
    if (result != 0) {
        return result;
    }
    result = descriptor_open(thread, object, flags);
    if (result >= 0) {
        object->flags |= flags & O_NONBLOCK;
        list_take(&object->member);
        object_release(thread->kernel, object);
    }
    return result;
}

/* ---- connecting ---- */

static int64_t connect_begin(struct thread *thread, struct object *object)
{
    struct kernel *kernel = thread->kernel;
    struct socket *socket = object->socket;
    struct sockaddr_in address;
    int64_t result = socket_get_address(thread, &address);
    uint32_t host = result == 0 ? network_find(kernel, address.sin_addr) : SIM_NONE;

    if (result != 0) {
        return result;
    }
    if (host == SIM_NONE) {
        return -ENETUNREACH;
    }
    if (address.sin_addr.s_addr == INADDR_ANY) {
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    }
    socket->remote = address;
    socket->local.sin_addr =
        network_is_loopback(address.sin_addr) ? address.sin_addr : network_address(kernel->number);
    if (object->kind == OBJECT_SOCKET) {
        network_dial(kernel, object, host);
    }
    return 0;
}

HANDLER(connect)
{
    struct object *object;
    struct socket *socket;
    int64_t result = socket_find(thread, &object);
    bool begins;

    if (result != 0) {
        return result;
    }
    if (object->socket->domain != AF_INET) {
        return -ENOENT;
    }
    socket = object->socket;
    begins = socket->state == SOCKET_FRESH;
    result = begins ? connect_begin(thread, object) : 0;
    if (result != 0 || object->kind != OBJECT_SOCKET) {
        return result;
    }
    if (socket->state == SOCKET_DIALS) {
        result = socket_wait(thread, object, POLLOUT, 0);
        return result != -EAGAIN ? result
                                 : (begins || thread->now.again ? -EINPROGRESS : -EALREADY);
    }
    if (socket->state == SOCKET_LISTENS || socket->reported) {
        return -EISCONN;
    }
    if (socket->local.sin_port != 0) {
        socket->reported = true;
        return 0;
    }
    result = object->error != 0 ? -object->error : -ECONNABORTED;
    socket->state = SOCKET_FRESH; /* the program may try again */
    object->error = 0;
    object->in_ended = false;
    object->out_ended = false;
    return result;
}

static bool socket_is_connected(const struct object *object)
{
    const struct socket *socket = object->socket;

    if (object->kind == OBJECT_SOCKET) {
        return socket->state == SOCKET_OPEN ||
               (socket->state == SOCKET_ENDED && !object->out_ended);
    }
    return object->kind == OBJECT_PIPE || socket->remote.sin_port != 0;
}

HANDLER(socket_name)
{
    const bool peer = thread->call.number == SYS_getpeername;
    const uint64_t address_at = arg(thread, 1);
    const uint64_t len_at = arg(thread, 2);
    struct object *object;
    int64_t result = socket_find(thread, &object);

    if (result != 0) {
        return result;
    }
    if (peer && !socket_is_connected(object)) {
        return -ENOTCONN;
    }
    return socket_put_address(thread, address_at, len_at,
                              peer ? &object->socket->remote : &object->socket->local);
}

HANDLER(shutdown)
{
    struct kernel *kernel = thread->kernel;
    int how = arg_int(thread, 1);
    struct object *object;
    int64_t result = socket_find(thread, &object);

    if (result != 0) {
        return result;
    }
    if (how < SHUT_RD || how > SHUT_RDWR) {
        return -EINVAL;
    }
    object_touch(kernel, object);
    if (object->socket->state == SOCKET_LISTENS || object->socket->state == SOCKET_DIALS) {
        network_close(kernel, object); /* this ends a waiting accept or connect */
        return 0;
    }
    if (!socket_is_connected(object)) {
        return -ENOTCONN;
    }
    if (how != SHUT_RD && !object->out_ended && object->peer != NULL) {
        object->peer->in_ended = true;
        object_touch(kernel, object->peer);
    } else if (how != SHUT_RD && !object->out_ended && object->socket->state == SOCKET_OPEN &&
               !object->socket->probe) {
        fx_emit(kernel->fx, (struct effect){.kind = FX_CLOSE,
                                            .conn = object->socket->conn,
                                            .abort = SIM_CLOSE_HALF});
    }
    object->in_ended = object->in_ended || how != SHUT_WR;
    object->out_ended = object->out_ended || how != SHUT_RD;
    return 0;
}
