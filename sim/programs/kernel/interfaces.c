/* interfaces.c - the interfaces lo and eth0, as netlink and the ioctls of sockets show them. */
#define _GNU_SOURCE
#include "sim/programs/kernel/kernel_in.h"

#include "base/array.h"

#include <linux/rtnetlink.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

static const char *const interfaces[] = {"lo", "eth0"};

static void put_address(struct ifreq *request, in_addr_t address)
{
    const struct sockaddr_in whole = {.sin_family = AF_INET, .sin_addr = {address}};

    memcpy(&request->ifr_addr, &whole, sizeof(whole));
}

static in_addr_t interface_address(const struct kernel *kernel, uint32_t index)
{
    return index == 0 ? htonl(INADDR_LOOPBACK) : network_address(kernel, kernel->number).s_addr;
}

static int64_t interfaces_list(const struct thread *thread)
{
    struct ifreq list[ARRAY_COUNT(interfaces)];
    struct ifconf request;

    if (!tracee_read(thread->tracee, arg(thread, 2), &request, sizeof(request))) {
        return -EFAULT;
    }
    memset(list, 0, sizeof(list));
    for (uint32_t i = 0; i < ARRAY_COUNT(interfaces); i++) {
        memcpy(list[i].ifr_name, interfaces[i], strlen(interfaces[i]));
        put_address(&list[i], interface_address(thread->kernel, i));
    }
    request.ifc_len =
        request.ifc_buf == NULL || request.ifc_len >= (int)sizeof(list) ? (int)sizeof(list) : 0;
    (void)thread_put(thread, (uintptr_t)request.ifc_buf, list, (size_t)request.ifc_len);
    return thread_put(thread, arg(thread, 2), &request, sizeof(request));
}

static bool interface_describe(const struct kernel *kernel, uint32_t index, uint32_t question,
                               struct ifreq *request)
{
    in_addr_t address = interface_address(kernel, index);
    in_addr_t mask = htonl(index == 0 ? IN_CLASSA_NET : IN_CLASSB_NET);

    memset(&request->ifr_ifru, 0, sizeof(request->ifr_ifru));
    if (question == SIOCGIFFLAGS) {
        request->ifr_flags = IFF_UP | IFF_RUNNING | (index == 0 ? IFF_LOOPBACK : IFF_BROADCAST);
    } else if (question == SIOCGIFINDEX) {
        request->ifr_ifindex = (int)index + 1;
    } else if (question == SIOCGIFNAME) {
        memset(request->ifr_name, 0, IFNAMSIZ);
        memcpy(request->ifr_name, interfaces[index], strlen(interfaces[index]));
        request->ifr_ifindex = (int)index + 1;
    } else if (question == SIOCGIFMTU) {
        request->ifr_mtu = index == 0 ? 65536 : 1500;
    } else if (question == SIOCGIFADDR || question == SIOCGIFBRDADDR) {
        put_address(request, question == SIOCGIFADDR ? address : address | ~mask);
    } else if (question == SIOCGIFNETMASK) {
        put_address(request, mask);
    } else if (question == SIOCGIFHWADDR && index > 0) {
        request->ifr_hwaddr.sa_data[0] = 2; /* a local address */
        memcpy(request->ifr_hwaddr.sa_data + 2, &address, sizeof(address));
    } else {
        return question == SIOCGIFHWADDR;
    }
    return true;
}

static int64_t interfaces_lack(struct thread *thread, uint32_t question)
{
    char buffer[48];
    struct text what;

    text_init(&what, buffer, sizeof(buffer));
    text_format(&what, "ioctl %u on a socket", (unsigned)question);
    return unsupported(thread, ENOTTY, buffer, NO_ADVICE);
}

static int64_t interfaces_ask(struct thread *thread, uint32_t question, uint64_t at)
{
    struct ifreq request;

    if (!tracee_read(thread->tracee, at, &request, sizeof(request))) {
        return -EFAULT;
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(interfaces); i++) {
        if (question == SIOCGIFNAME ? request.ifr_ifindex != (int)i + 1
                                    : strncmp(request.ifr_name, interfaces[i], IFNAMSIZ) != 0) {
            continue;
        }
        if (!interface_describe(thread->kernel, i, question, &request)) {
            return interfaces_lack(thread, question);
        }
        return thread_put(thread, at, &request, sizeof(request));
    }
    return -ENODEV;
}

/* ---- netlink: only the lists of interfaces and addresses; see rtnetlink(7) ---- */

int64_t netlink_bind(struct thread *thread, struct socket *socket)
{
    if (socket->name.netlink[1] == 0) { /* nothing ever changes, so its groups do not matter */
        socket->name.netlink[1] = 0x10000u + thread->kernel->socket_names++;
    }
    return 0;
}

static void netlink_attribute(struct bytes *out, uint16_t type, const void *value, size_t len)
{
    bytes_raw(out, &(struct rtattr){(uint16_t)RTA_LENGTH(len), type}, sizeof(struct rtattr));
    bytes_raw(out, value, len);
    bytes_fill(out, 0, RTA_ALIGN(len) - len);
}

static void netlink_describe(const struct kernel *kernel, struct bytes *out, uint32_t index,
                             bool link)
{
    const in_addr_t address = interface_address(kernel, index);
    struct ifreq request;

    if (link) {
        (void)interface_describe(kernel, index, SIOCGIFFLAGS, &request);
        bytes_raw(out,
                  &(struct ifinfomsg){.ifi_type = index == 0 ? ARPHRD_LOOPBACK : ARPHRD_ETHER,
                                      .ifi_index = (int)index + 1,
                                      .ifi_flags = (unsigned)request.ifr_flags},
                  sizeof(struct ifinfomsg));
        (void)interface_describe(kernel, index, SIOCGIFMTU, &request);
        netlink_attribute(out, IFLA_MTU, &request.ifr_mtu, sizeof(request.ifr_mtu));
        (void)interface_describe(kernel, index, SIOCGIFHWADDR, &request);
        netlink_attribute(out, IFLA_ADDRESS, request.ifr_hwaddr.sa_data, IFHWADDRLEN);
    } else {
        bytes_raw(out,
                  &(struct ifaddrmsg){AF_INET, index == 0 ? 8 : 16, IFA_F_PERMANENT,
                                      index == 0 ? RT_SCOPE_HOST : RT_SCOPE_UNIVERSE, index + 1},
                  sizeof(struct ifaddrmsg));
        netlink_attribute(out, IFA_ADDRESS, &address, sizeof(address));
        netlink_attribute(out, IFA_LOCAL, &address, sizeof(address));
    }
    netlink_attribute(out, link ? IFLA_IFNAME : IFA_LABEL, interfaces[index],
                      strlen(interfaces[index]) + 1);
}

int64_t netlink_send(struct thread *thread, struct object *object, const struct transfer *transfer)
{
    const struct address from = {.len = sizeof(from.netlink), .netlink = {AF_NETLINK}};
    const uint8_t *request = transfer_gather(thread, transfer, NLMSG_HDRLEN + 1);
    struct bytes *out = &thread->kernel->scratch;
    struct nlmsghdr header = {0};
    uint32_t count = ARRAY_COUNT(interfaces);
    bool link;

    if (request != NULL) {
        memcpy(&header, request, sizeof(header));
    }
    link = header.nlmsg_type == RTM_GETLINK;
    if (request == NULL || (!link && header.nlmsg_type != RTM_GETADDR) ||
        (header.nlmsg_flags & NLM_F_DUMP) == 0) {
        return unsupported_probe(thread, EOPNOTSUPP, "netlink for more than the list of addresses",
                                 "many sandboxes forbid that, too");
    }
    count = !link && request[NLMSG_HDRLEN] == AF_INET6 ? 0 : count;
    (void)netlink_bind(thread, object->socket);
    for (uint32_t i = 0; i <= count; i++) {
        bytes_clear(out);
        bytes_fill(out, 0, NLMSG_HDRLEN + (i < count ? 0 : sizeof(int)));
        if (i < count) {
            netlink_describe(thread->kernel, out, i, link);
        }
        header = (struct nlmsghdr){(uint32_t)out->len, link ? RTM_NEWLINK : RTM_NEWADDR,
                                   NLM_F_MULTI, header.nlmsg_seq, object->socket->name.netlink[1]};
        header.nlmsg_type = i < count ? header.nlmsg_type : NLMSG_DONE;
        memcpy(out->at, &header, sizeof(header));
        (void)packet_put(thread->kernel, object, bytes_span(out), &(struct arrival){.from = from});
    }
    return (int64_t)transfer->len;
}

/* ---- the ioctls ---- */

static int64_t socket_count_bytes(struct thread *thread, struct object *object, bool input,
                                  uint64_t at)
{
    int count;

    if (object->socket->state == SOCKET_LISTENS) {
        return -EINVAL;
    }
    if (!input) {
        network_count_queued(thread->kernel, object->socket);
    }
    count = (int)(input ? object_unread(object) : connection_queued(object->socket));
    if (object->kind == OBJECT_PACKETS && input) {
        count = (int)packets_unread(object->socket);
    }
    thread->now.polled = input == (count == 0);
    return thread_put(thread, at, &count, sizeof(count));
}

int64_t socket_ioctl(struct thread *thread, struct object *object)
{
    const uint32_t question = (uint32_t)arg(thread, 1);
    const uint64_t at = arg(thread, 2);

    if (question == SIOCINQ || question == SIOCOUTQ || question == SIOCOUTQNSD) {
        return socket_count_bytes(thread, object, question == SIOCINQ, at);
    }
    if (question == SIOCATMARK) { /* there is no urgent data */
        return thread_put(thread, at, &(int){0}, sizeof(int));
    }
    if (question == SIOCGIFCONF) {
        return interfaces_list(thread);
    }
    if (question >= SIOCGIFNAME && question <= SIOCGIFINDEX) {
        return interfaces_ask(thread, question, at);
    }
    if (question == SIOCETHTOOL) {
        return unsupported_probe(thread, EOPNOTSUPP, "the settings of a network card",
                                 "many virtual ones have none");
    }
    if (_IOC_TYPE(question) == SOCK_IOC_TYPE) {
        return interfaces_lack(thread, question);
    }
    return -ENOTTY;
}
