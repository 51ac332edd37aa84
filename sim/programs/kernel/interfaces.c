/* interfaces.c - the ioctls of sockets. Most describe the interfaces of the host: lo and eth0. */
#define _GNU_SOURCE
#include "sim/programs/kernel/kernel_in.h"

#include "base/array.h"

#include <linux/sockios.h>
#include <net/if.h>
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
    char room[48];
    struct text what;

    text_init(&what, room, sizeof(room));
    text_format(&what, "ioctl %u on a socket", (unsigned)question);
    return unsupported(thread, ENOTTY, room, NO_ADVICE);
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
    if (_IOC_TYPE(question) == SOCK_IOC_TYPE) {
        return interfaces_lack(thread, question);
    }
    return -ENOTTY;
}
