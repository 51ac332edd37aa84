/* ports.c - which socket may have a port, and which listener gets a connection. */
#include "sim/programs/kernel/kernel_in.h"

#include "base/ensure.h"

#define EPHEMERAL_PORTS 28232u /* the default of ip_local_port_range */

/* What matters of the socket, or the remnant of one, that has a port. */
struct owner {
    in_addr_t address;
    bool reuse_address, reuse_port, listens, ipv6;
};

static bool same_address(struct sockaddr_in one, struct sockaddr_in other)
{
    return one.sin_addr.s_addr == other.sin_addr.s_addr && one.sin_port == other.sin_port;
}

/* Source: Linux net/ipv4/inet_connection_sock.c, inet_bind_conflict. */
static bool owner_conflicts(const struct socket *socket, struct owner owner, bool may_share)
{
    const in_addr_t address = socket->local.sin_addr.s_addr;

    if (address != owner.address && address != INADDR_ANY && owner.address != INADDR_ANY) {
        return false;
    }
    if ((address == IPV6_ONLY_ADDRESS && !owner.ipv6) ||
        (owner.address == IPV6_ONLY_ADDRESS && !socket->ipv6)) {
        return false;
    }
    if (may_share && socket->options.reuse_address && owner.reuse_address && !owner.listens) {
        return false;
    }
    return !(may_share && socket->options.reuse_port && owner.reuse_port);
}

static bool port_conflicts(const struct kernel *kernel, const struct socket *socket, in_port_t port,
                           bool may_share)
{
    const struct sim_tcp_remnant *remnant;
    uint64_t cursor = 0;

    for (struct list *at = kernel->objects.next; at != &kernel->objects; at = at->next) {
        const struct socket *other = LIST_ITEM(at, struct object, link)->socket;

        if (other != NULL && other != socket && other->has_port && other->type == socket->type &&
            other->local.sin_port == port &&
            owner_conflicts(socket,
                            (struct owner){.address = other->local.sin_addr.s_addr,
                                           .reuse_address = other->options.reuse_address,
                                           .reuse_port = other->options.reuse_port,
                                           .listens = other->state == SOCKET_LISTENS,
                                           .ipv6 = other->ipv6},
                            may_share)) {
            return true;
        }
    }
    while (socket->type == SOCK_STREAM &&
           (remnant = sim_tcp_next_remnant(kernel->run->sim, kernel->number, ntohs(port),
                                           &cursor)) != NULL) {
        if (owner_conflicts(socket,
                            (struct owner){.address = remnant->address,
                                           .reuse_address = remnant->reuse_address,
                                           .reuse_port = remnant->reuse_port},
                            may_share)) {
            return true;
        }
    }
    return false;
}

static in_port_t port_next(const struct kernel *kernel)
{
    return htons(sim_tcp_next_port(kernel->run->sim, kernel->number));
}

static int64_t port_give(struct socket *socket, in_port_t port)
{
    ENSURE(port != 0);
    socket->local.sin_port = port;
    socket->has_port = true;
    return 0;
}

int64_t port_take(struct kernel *kernel, struct object *object, in_port_t port)
{
    struct socket *socket = object->socket;

    if (port != 0) {
        return port_conflicts(kernel, socket, port, true) ? -EADDRINUSE : port_give(socket, port);
    }
    for (uint32_t i = 0; i < EPHEMERAL_PORTS; i++) {
        port = port_next(kernel);
        if (!port_conflicts(kernel, socket, port, false)) {
            return port_give(socket, port);
        }
    }
    return -EADDRINUSE;
}

/* Does another socket use the port in a way that forbids this connection? */
static bool port_is_used(const struct kernel *kernel, const struct socket *socket, in_port_t port)
{
    for (struct list *at = kernel->objects.next; at != &kernel->objects; at = at->next) {
        const struct socket *other = LIST_ITEM(at, struct object, link)->socket;

        if (other == NULL || other == socket || !other->has_port || other->type != socket->type ||
            other->local.sin_port != port) {
            continue;
        }
        if (!socket->has_port ||
            (other->state != SOCKET_CLOSED && same_address(other->local, socket->local) &&
             same_address(other->remote, socket->remote))) {
            return true;
        }
    }
    return false;
}

/* Remnants are no obstacle here, as with tcp_tw_reuse. */
int64_t port_take_for_peer(struct kernel *kernel, struct object *object)
{
    struct socket *socket = object->socket;

    if (socket->has_port) {
        if (port_is_used(kernel, socket, socket->local.sin_port)) {
            return -EADDRNOTAVAIL;
        }
        port_forget(kernel, socket->local, socket->remote);
        return 0;
    }
    for (uint32_t i = 0; i < EPHEMERAL_PORTS; i++) {
        const in_port_t port = port_next(kernel);

        if (!port_is_used(kernel, socket, port)) {
            return port_give(socket, port);
        }
    }
    return -EADDRNOTAVAIL;
}

void port_linger(struct kernel *kernel, const struct socket *socket)
{
    const struct sim_tcp_remnant remnant = {.address = socket->local.sin_addr.s_addr,
                                            .peer_address = socket->remote.sin_addr.s_addr,
                                            .port = ntohs(socket->local.sin_port),
                                            .peer_port = ntohs(socket->remote.sin_port),
                                            .reuse_address = socket->options.reuse_address,
                                            .reuse_port = socket->options.reuse_port};

    sim_tcp_add_remnant(kernel->run->sim, kernel->number, &remnant);
}

void port_forget(struct kernel *kernel, struct sockaddr_in local, struct sockaddr_in remote)
{
    struct sim_tcp_remnant *remnant;
    uint64_t cursor = 0;

    while ((remnant = sim_tcp_next_remnant(kernel->run->sim, kernel->number, ntohs(local.sin_port),
                                           &cursor)) != NULL) {
        if (remnant->address == local.sin_addr.s_addr &&
            remnant->peer_address == remote.sin_addr.s_addr &&
            remnant->peer_port == ntohs(remote.sin_port)) {
            remnant->until_us = 0;
        }
    }
}

/* The nth listener that is bound to exactly this address, or NULL. Counts those before it. */
static struct object *listener_at(const struct kernel *kernel, struct sockaddr_in address,
                                  uint32_t nth, uint32_t *count)
{
    *count = 0;
    for (struct list *at = kernel->objects.next; at != &kernel->objects; at = at->next) {
        struct object *object = LIST_ITEM(at, struct object, link);

        if (object->kind == OBJECT_SOCKET && object->socket->state == SOCKET_LISTENS &&
            same_address(object->socket->local, address) && (*count)++ == nth) {
            return object;
        }
    }
    return NULL;
}

/* A listener on the address itself comes before one on all addresses. Those that share a port by
 * SO_REUSEPORT share its connections. */
struct object *port_listener(const struct kernel *kernel, struct sockaddr_in address,
                             in_port_t peer_port)
{
    uint32_t count;

    (void)listener_at(kernel, address, UINT32_MAX, &count);
    if (count == 0) {
        address.sin_addr.s_addr = INADDR_ANY;
        (void)listener_at(kernel, address, UINT32_MAX, &count);
    }
    return count == 0 ? NULL : listener_at(kernel, address, ntohs(peer_port) % count, &count);
}

/* Linux queues one connection more than listen has asked for. */
int64_t port_backlog_room(const struct object *listener)
{
    return (int64_t)listener->socket->backlog_max + 1 - listener->socket->backlog_count;
}
