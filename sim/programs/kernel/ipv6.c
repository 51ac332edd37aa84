/* ipv6.c - sockets of the family AF_INET6, on a machine that has no IPv6 address.
 *
 * Such a socket is one of IPv4, whose addresses the program sees in their mapped form. Source:
 * Linux net/ipv6/af_inet6.c, __inet6_bind; tcp_v6_connect; __ip6_datagram_connect. */
#include "sim/programs/kernel/kernel_in.h"

#include <stddef.h>

#define ADDRESS_BYTES_MIN offsetof(struct sockaddr_in6, sin6_scope_id)
#define MAPPED_AT         12u

int64_t ipv6_refuse(struct thread *thread, int error)
{
    return unsupported_record(
        thread->kernel, "IPv6",
        (struct sim_unsupported){.error = error,
                                 .advice = "configure an IPv4 address, such as 0.0.0.0",
                                 .harmless = "many hosts have only IPv4"});
}

struct in6_addr ipv6_map(struct in_addr address)
{
    struct in6_addr mapped = IN6ADDR_ANY_INIT;

    if (address.s_addr != INADDR_ANY && address.s_addr != IPV6_ONLY_ADDRESS) {
        memset(mapped.s6_addr + MAPPED_AT - 2, 0xff, 2);
        memcpy(mapped.s6_addr + MAPPED_AT, &address, sizeof(address));
    }
    return mapped;
}

struct in_addr ipv6_unmap(struct in6_addr mapped)
{
    struct in_addr address;

    memcpy(&address, mapped.s6_addr + MAPPED_AT, sizeof(address));
    return address;
}

void ipv6_show(const struct socket *socket, struct address *address)
{
    const struct sockaddr_in inet = address->inet;

    if (socket->ipv6 && address->len > 0) {
        address->len = sizeof(address->inet6);
        address->inet6 = (struct sockaddr_in6){.sin6_family = AF_INET6,
                                               .sin6_port = inet.sin_port,
                                               .sin6_addr = ipv6_map(inet.sin_addr)};
    }
}

static int64_t check_form(const struct address *address)
{
    if (address->len < ADDRESS_BYTES_MIN) {
        return -EINVAL;
    }
    return address->inet6.sin6_family == AF_INET6 ? 0 : -EAFNOSUPPORT;
}

static void convert(struct address *address)
{
    const struct sockaddr_in6 given = address->inet6;

    address->inet = (struct sockaddr_in){.sin_family = AF_INET,
                                         .sin_port = given.sin6_port,
                                         .sin_addr = ipv6_unmap(given.sin6_addr)};
}

int64_t ipv6_take_own(struct thread *thread, const struct socket *socket, struct address *address)
{
    const struct in6_addr given = address->inet6.sin6_addr;

    if (check_form(address) != 0) {
        return check_form(address);
    }
    if (IN6_IS_ADDR_V4MAPPED(&given) && socket->options.ipv6_only) {
        return -EINVAL;
    }
    if (!IN6_IS_ADDR_V4MAPPED(&given) && !IN6_IS_ADDR_UNSPECIFIED(&given)) {
        return ipv6_refuse(thread, EADDRNOTAVAIL);
    }
    convert(address);
    if (socket->options.ipv6_only) {
        address->inet.sin_addr.s_addr = IPV6_ONLY_ADDRESS;
    }
    return 0;
}

/* UDP also takes an address of IPv4 as it is. */
int64_t ipv6_take_peer(struct thread *thread, const struct socket *socket, struct address *address)
{
    const struct in6_addr given = address->inet6.sin6_addr;

    if (address->inet.sin_family == AF_UNSPEC) {
        return 0;
    }
    if (address->inet.sin_family == AF_INET && socket->type == SOCK_DGRAM) {
        return socket->options.ipv6_only ? -ENETUNREACH : 0;
    }
    if (check_form(address) != 0) {
        return check_form(address);
    }
    if (!IN6_IS_ADDR_V4MAPPED(&given)) {
        return ipv6_refuse(thread, EADDRNOTAVAIL);
    }
    convert(address);
    return socket->options.ipv6_only ? -ENETUNREACH : 0;
}
