/* sockets.c - the calls that create and connect sockets. Only TCP over IPv4 carries data. */
#include "sim/programs/kernel/kernel_in.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>

#define BACKLOG_MAX     4096u /* the default of somaxconn */
#define SEND_BYTES_IDLE 16384u
#define TYPE_MASK       0xf
#define PORT_DNS        53u

struct object *socket_make(struct kernel *kernel, enum object_kind kind, int domain, int type)
{
    struct object *object = object_make(kernel, kind, O_RDWR);
    struct socket *socket = kernel_get(kernel, sizeof(*socket));

    socket->domain = domain;
    socket->type = type;
    socket->local.sin_family = (sa_family_t)domain;
    socket->remote.sin_family = (sa_family_t)domain;
    socket->send_bytes = SEND_BYTES_IDLE;
    options_init(&socket->options);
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

/* The address of bind or connect. It is zero beyond the length that the program gives. */
static int64_t socket_get_address(const struct thread *thread, struct sockaddr_in *address)
{
    const uint64_t at = arg(thread, 1);
    const uint32_t len = (uint32_t)arg(thread, 2);

    *address = (struct sockaddr_in){0};
    if (len > sizeof(struct sockaddr_storage) || len < sizeof(address->sin_family)) {
        return -EINVAL;
    }
    if (!tracee_read(thread->tracee, at, address,
                     len < sizeof(*address) ? len : sizeof(*address))) {
        return -EFAULT;
    }
    memset(address->sin_zero, 0, sizeof(address->sin_zero));
    return 0;
}

static int64_t socket_check_address(const struct thread *thread, const struct sockaddr_in *address)
{
    const uint32_t len = (uint32_t)arg(thread, 2);

    if (len < sizeof(*address)) {
        return -EINVAL;
    }
    if (address->sin_family != AF_INET) {
        return -EAFNOSUPPORT;
    }
    return 0;
}

static int64_t socket_put_address(const struct thread *thread, uint64_t at, uint64_t len_at,
                                  struct span address)
{
    const int len = (int)address.len;
    int room;

    if (!tracee_read(thread->tracee, len_at, &room, sizeof(room))) {
        return -EFAULT;
    }
    if (room < 0) {
        return -EINVAL;
    }
    if (!tracee_write(thread->tracee, at, address.at, (size_t)(room < len ? room : len))) {
        return -EFAULT;
    }
    return thread_put(thread, len_at, &len, sizeof(len));
}

int64_t socket_wait(struct thread *thread, struct object *object, uint32_t events, int flags)
{
    const struct socket *socket = object->socket;
    uint64_t timeout_ns = NEVER;

    if ((object->flags & O_NONBLOCK) != 0 || (flags & MSG_DONTWAIT) != 0) {
        return -EAGAIN;
    }
    if (socket != NULL) {
        timeout_ns =
            events == POLLIN ? socket->options.receive_timeout_ns : socket->options.send_timeout_ns;
    }
    thread_watch(thread, object, events);
    return thread_wait(thread, (struct wait){.state = THREAD_POLLS,
                                             .timeout_ns = timeout_ns,
                                             .timed_out = -EAGAIN,
                                             .restarts = timeout_ns == NEVER});
}

/* A datagram to an address outside the world fails as it would without a route. */
int64_t socket_send_unusable(struct thread *thread, const struct object *object)
{
    struct sockaddr_in to = object->socket->remote;
    uint64_t at = thread->call.number == SYS_sendto ? arg(thread, 4) : 0;
    uint32_t host;

    if (thread->call.number == SYS_sendmsg) {
        (void)tracee_read(thread->tracee, arg(thread, 1), &at, sizeof(at)); /* msg_name */
    }
    if (object->socket->domain != AF_INET) {
        return at != 0 && object->socket->type == SOCK_DGRAM ? -ENOENT : -ENOTCONN;
    }
    if (at == 0 && to.sin_port == 0) {
        return -EDESTADDRREQ;
    }
    if (at != 0 && !tracee_read(thread->tracee, at, &to, sizeof(to))) {
        return -EFAULT;
    }
    host = network_find(thread->kernel, to.sin_addr);
    if (host == SIM_NONE) {
        return -ENETUNREACH;
    }
    if (host == thread->kernel->number && ntohs(to.sin_port) == PORT_DNS) {
        return unsupported_probe(thread, ENETUNREACH, "a name server",
                                 "all simulated hosts are in /etc/hosts");
    }
    return unsupported(thread, ENETUNREACH, "UDP", "configure it to use TCP");
}

/* Nothing ever arrives, and a program that sends to this socket is told so. */
int64_t socket_receive_unusable(const struct object *object, int flags)
{
    const bool blocks = (object->flags & O_NONBLOCK) == 0 && (flags & MSG_DONTWAIT) == 0;

    if (object->socket->type != SOCK_DGRAM) {
        return -EINVAL;
    }
    return object->in_ended && blocks ? 0 : -EAGAIN;
}

static int64_t socket_lacks_domain(struct thread *thread, int domain)
{
    char room[48];
    struct text what;

    if (domain == AF_INET6) {
        return unsupported_probe(thread, EAFNOSUPPORT, "IPv6", "many hosts have only IPv4");
    }
    if (domain == AF_NETLINK) { /* glibc's getaddrinfo asks for the addresses of the host */
        return unsupported_probe(thread, EAFNOSUPPORT, "a netlink socket",
                                 "many sandboxes forbid these, too");
    }
    if (domain <= AF_UNSPEC || domain >= AF_MAX) {
        return -EAFNOSUPPORT;
    }
    text_init(&what, room, sizeof(room));
    text_format(&what, "a socket of address family %u", (unsigned)domain);
    return unsupported(thread, EAFNOSUPPORT, room, "configure it to use TCP over IPv4");
}

static int64_t socket_check_protocol(struct thread *thread, int domain, int type, int protocol)
{
    if (domain == AF_UNIX) {
        return protocol == 0 || protocol == PF_UNIX ? 0 : -EPROTONOSUPPORT;
    }
    if (protocol < 0 || protocol >= IPPROTO_MAX) {
        return -EINVAL;
    }
    if (type == SOCK_RAW) {
        return unsupported(thread, EPERM, "a raw socket", NO_ADVICE);
    }
    if (protocol == IPPROTO_MPTCP) { /* Go's listeners try it first */
        return unsupported_probe(thread, EPROTONOSUPPORT, "Multipath TCP",
                                 "many kernels are built without it");
    }
    if (protocol != 0 && protocol != IPPROTO_TCP && protocol != IPPROTO_UDP) {
        return unsupported(thread, EPROTONOSUPPORT, "a protocol other than TCP",
                           "configure it to use TCP");
    }
    if (type != SOCK_STREAM && type != SOCK_DGRAM) {
        return -ESOCKTNOSUPPORT;
    }
    if (protocol != 0 && (protocol == IPPROTO_TCP) != (type == SOCK_STREAM)) {
        return -EPROTONOSUPPORT;
    }
    return 0;
}

HANDLER(socket)
{
    const int domain = arg_int(thread, 0);
    const int type = arg_int(thread, 1) & TYPE_MASK;
    const int flags = arg_int(thread, 1) & ~TYPE_MASK;
    const int protocol = arg_int(thread, 2);
    const bool tcp = domain == AF_INET && type == SOCK_STREAM;
    struct object *object;
    int64_t result;

    if ((flags & ~(O_NONBLOCK | O_CLOEXEC)) != 0 || type > SOCK_PACKET) {
        return -EINVAL;
    }
    if (domain != AF_INET && domain != AF_UNIX) {
        return socket_lacks_domain(thread, domain);
    }
    result = socket_check_protocol(thread, domain, type, protocol);
    if (result != 0) {
        return result;
    }
    object = socket_make(thread->kernel, tcp ? OBJECT_SOCKET : OBJECT_UNUSABLE, domain, type);
    object->flags |= flags & O_NONBLOCK;
    return descriptor_open(thread, object, flags);
}

static int64_t socket_lacks_names(struct thread *thread)
{
    return unsupported(thread, EOPNOTSUPP, "a named Unix socket", "configure it to use TCP");
}

/* Clients of the system's journal let Linux choose a name, which nobody else needs. It is a zero
 * and five hexadecimal digits: see "Autobind feature" in unix(7). */
static int64_t socket_choose_name(struct kernel *kernel, struct socket *socket)
{
    struct text name;

    if (socket->name[1] == 0) {
        text_init(&name, socket->name + 1, sizeof(socket->name) - 1);
        text_format(&name, "%x", 0x10000u + kernel->socket_names++ % 0xf0000u);
    }
    return 0;
}

/* ---- listening ---- */

/* Source: Linux net/ipv4/af_inet.c, __inet_bind. */
HANDLER(bind)
{
    const uint32_t len = (uint32_t)arg(thread, 2);
    struct sockaddr_in address;
    struct object *object;
    struct socket *socket;
    int64_t result = socket_find(thread, &object);

    if (result != 0) {
        return result;
    }
    socket = object->socket;
    if (socket->domain != AF_INET) {
        return len == sizeof(sa_family_t) ? socket_choose_name(thread->kernel, socket)
                                          : socket_lacks_names(thread);
    }
    result = socket_get_address(thread, &address);
    if (result != 0) {
        return result;
    }
    if (address.sin_family == AF_UNSPEC && address.sin_addr.s_addr == INADDR_ANY) {
        address.sin_family = AF_INET;
    }
    result = socket_check_address(thread, &address);
    if (result != 0) {
        return result;
    }
    if (network_find(thread->kernel, address.sin_addr) != thread->kernel->number) {
        return -EADDRNOTAVAIL;
    }
    if (socket->state != SOCKET_CLOSED || socket->has_port) {
        return -EINVAL;
    }
    socket->local.sin_addr = address.sin_addr;
    result = port_take(thread->kernel, object, address.sin_port);
    if (result != 0) {
        socket->local.sin_addr.s_addr = INADDR_ANY;
        return result;
    }
    socket->keeps_address = socket->keeps_address || address.sin_addr.s_addr != INADDR_ANY;
    socket->keeps_port = address.sin_port != 0;
    socket->remote = (struct sockaddr_in){.sin_family = AF_INET};
    return 0;
}

HANDLER(listen)
{
    const uint32_t backlog = (uint32_t)arg(thread, 1);
    struct object *object;
    struct socket *socket;
    int64_t result = socket_find(thread, &object);

    if (result != 0) {
        return result;
    }
    socket = object->socket;
    if (socket->domain != AF_INET && object->kind == OBJECT_UNUSABLE) {
        return socket_lacks_names(thread);
    }
    if (socket->type != SOCK_STREAM) {
        return -EOPNOTSUPP;
    }
    if (object->kind != OBJECT_SOCKET || socket->phase != PHASE_UNCONNECTED) {
        return -EINVAL;
    }
    socket->backlog_max = backlog < BACKLOG_MAX ? backlog : BACKLOG_MAX;
    if (socket->state == SOCKET_LISTENS) {
        return 0;
    }
    /* Sockets with SO_REUSEADDR can share a port only until one of them listens. */
    result = port_take(thread->kernel, object, socket->has_port ? socket->local.sin_port : 0);
    if (result != 0) {
        return result;
    }
    result = network_listen(thread->kernel, socket);
    if (result != 0) {
        return result;
    }
    socket->state = SOCKET_LISTENS;
    return 0;
}

HANDLER(accept)
{
    const uint64_t address_at = arg(thread, 1);
    const uint64_t len_at = arg(thread, 2);
    const int flags = thread->call.number == SYS_accept4 ? arg_int(thread, 3) : 0;
    struct object *listener;
    struct object *object;
    int64_t result = socket_find(thread, &listener);

    if (result != -EBADF && (flags & ~(O_NONBLOCK | O_CLOEXEC)) != 0) {
        return -EINVAL;
    }
    if (result != 0) {
        return result;
    }
    if (listener->socket->type != SOCK_STREAM) {
        return -EOPNOTSUPP;
    }
    if (listener->socket->state != SOCKET_LISTENS) {
        return -EINVAL;
    }
    if (list_empty(&listener->socket->backlog)) {
        return socket_wait(thread, listener, POLLIN, 0);
    }
    object = LIST_ITEM(listener->socket->backlog.next, struct object, member);
    if (address_at != 0) {
        result = socket_put_address(thread, address_at, len_at,
                                    span_make(&object->socket->remote, sizeof(struct sockaddr_in)));
    }
    if (result != 0) {
        return result;
    }
    result = descriptor_open(thread, object, flags);
    if (result >= 0) {
        object->flags |= flags & O_NONBLOCK;
        list_take(&object->member);
        listener->socket->backlog_count--;
        object_release(thread->kernel, object);
    }
    return result;
}

/* ---- connecting ---- */

/* Choose the addresses and the port. Source: Linux net/ipv4/tcp_ipv4.c, tcp_v4_connect. */
static int64_t connect_route(struct thread *thread, struct object *object, struct sockaddr_in to)
{
    struct kernel *kernel = thread->kernel;
    struct socket *socket = object->socket;
    struct in_addr from = socket->local.sin_addr;
    const uint32_t host = network_find(kernel, to.sin_addr);
    int64_t result = socket_check_address(thread, &to);

    if (result != 0) {
        return result;
    }
    if (host == SIM_NONE) {
        return -ENETUNREACH;
    }
    if (host != kernel->number && network_is_loopback(from)) {
        return -EINVAL;
    }
    if (from.s_addr == INADDR_ANY) {
        from = to.sin_addr.s_addr == INADDR_ANY || network_is_loopback(to.sin_addr)
                   ? (struct in_addr){htonl(INADDR_LOOPBACK)}
                   : network_address(kernel, kernel->number);
    }
    if (to.sin_addr.s_addr == INADDR_ANY) {
        to.sin_addr = from;
    }
    socket->local.sin_addr = from;
    socket->remote = to;
    result = port_take_for_peer(kernel, object);
    if (result != 0) {
        socket->has_port = socket->has_port && socket->keeps_port;
        connection_disconnect(kernel, object);
    }
    return result;
}

static int64_t connect_begin(struct thread *thread, struct object *object, struct sockaddr_in to)
{
    struct socket *socket = object->socket;
    int64_t result;

    if (socket->state != SOCKET_CLOSED) {
        return -EISCONN;
    }
    result = connect_route(thread, object, to);
    if (result != 0) {
        return result;
    }
    socket->phase = PHASE_CONNECTING;
    connection_dial(thread->kernel, object, network_find(thread->kernel, to.sin_addr));
    return 0;
}

/* Source: Linux net/ipv4/af_inet.c, __inet_stream_connect. */
static int64_t connect_stream(struct thread *thread, struct object *object, struct sockaddr_in to)
{
    struct socket *socket = object->socket;
    const bool begins = !thread->now.again && socket->phase == PHASE_UNCONNECTED;
    int64_t result;

    if (socket->phase == PHASE_ABANDONED) {
        return -EINVAL;
    }
    if (!thread->now.again && socket->phase == PHASE_CONNECTED) {
        return -EISCONN;
    }
    result = begins ? connect_begin(thread, object, to) : 0;
    if (result != 0) {
        return result;
    }
    if (begins && (object->flags & O_NONBLOCK) != 0) {
        return -EINPROGRESS; /* even over loopback */
    }
    if (socket->state == SOCKET_DIALS) {
        result = socket_wait(thread, object, POLLOUT, 0);
        if (result != -EAGAIN) {
            return result;
        }
        return thread->now.again ? -EINPROGRESS : -EALREADY;
    }
    if (socket->state == SOCKET_OPEN) {
        socket->phase = PHASE_CONNECTED;
        return 0;
    }
    result = object->error != 0 ? -object->error : -ECONNABORTED;
    object->error = 0;
    socket->phase = PHASE_UNCONNECTED; /* the program may try again */
    connection_disconnect(thread->kernel, object);
    return result;
}

HANDLER(connect)
{
    struct sockaddr_in to;
    struct object *object;
    int64_t result = socket_find(thread, &object);

    if (result != 0) {
        return result;
    }
    if (object->socket->domain != AF_INET) {
        return -ENOENT; /* no socket has a name, and those of the host are out of reach */
    }
    result = socket_get_address(thread, &to);
    if (result != 0) {
        return result;
    }
    if (to.sin_family == AF_UNSPEC) {
        object->socket->phase = PHASE_UNCONNECTED;
        connection_disconnect(thread->kernel, object);
        return 0;
    }
    if (object->kind == OBJECT_UNUSABLE) { /* this is how programs learn their own address */
        return connect_route(thread, object, to);
    }
    return connect_stream(thread, object, to);
}

static bool socket_is_connected(const struct object *object)
{
    if (object->kind == OBJECT_SOCKET) {
        return object->socket->state == SOCKET_OPEN;
    }
    return object->kind == OBJECT_PIPE || object->socket->remote.sin_port != 0;
}

HANDLER(socket_name)
{
    const bool peer = thread->call.number == SYS_getpeername;
    const uint64_t address_at = arg(thread, 1);
    const uint64_t len_at = arg(thread, 2);
    const struct socket *socket;
    struct object *object;
    int64_t result = socket_find(thread, &object);

    if (result != 0) {
        return result;
    }
    if (peer && !socket_is_connected(object)) {
        return -ENOTCONN;
    }
    socket = object->socket;
    if (socket->domain != AF_INET) {
        struct sockaddr_un address = {.sun_family = AF_UNIX};
        const size_t len = peer || socket->name[1] == 0 ? 0 : sizeof(socket->name) - 1;

        memcpy(address.sun_path, socket->name, len);
        return socket_put_address(thread, address_at, len_at,
                                  span_make(&address, sizeof(sa_family_t) + len));
    }
    return socket_put_address(
        thread, address_at, len_at,
        span_make(peer ? &socket->remote : &socket->local, sizeof(socket->local)));
}

/* Source: Linux net/ipv4/af_inet.c, inet_shutdown. */
HANDLER(shutdown)
{
    const int how = arg_int(thread, 1);
    struct kernel *kernel = thread->kernel;
    struct object *object;
    struct socket *socket;
    int64_t result = socket_find(thread, &object);
    bool connected;

    if (result != 0) {
        return result;
    }
    if (how < SHUT_RD || how > SHUT_RDWR) {
        return -EINVAL;
    }
    socket = object->socket;
    connected = socket_is_connected(object);
    if (socket->state == SOCKET_LISTENS && how == SHUT_WR) {
        return 0;
    }
    if (socket->state == SOCKET_LISTENS || socket->state == SOCKET_DIALS) {
        socket->phase = PHASE_UNCONNECTED;
        connection_disconnect(kernel, object); /* this ends a waiting accept or connect */
        return 0;
    }
    if (socket->phase == PHASE_CONNECTING) {
        socket->phase = connected ? PHASE_CONNECTED : PHASE_ABANDONED;
    }
    object->in_ended = object->in_ended || how != SHUT_WR;
    object->out_ended = object->out_ended || how != SHUT_RD;
    object_touch(kernel, object);
    if (how != SHUT_RD) {
        connection_send_fin(kernel, object);
    }
    if (object->peer != NULL) { /* a socket pair */
        object->peer->in_ended = object->peer->in_ended || how != SHUT_RD;
        object->peer->out_ended = object->peer->out_ended || how != SHUT_WR;
        object_touch(kernel, object->peer);
    }
    return connected ? 0 : -ENOTCONN;
}
