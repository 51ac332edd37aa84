/* interfaces.c - the ioctls that describe the network interfaces of a host: lo and eth0. */
#define _GNU_SOURCE
#include "sim/programs/kernel/kernel_in.h"

#include "base/array.h"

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
    return index == 0 ? htonl(INADDR_LOOPBACK) : network_address(kernel->number).s_addr;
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
    } else if (question == SIOCGIFMTU) {
        request->ifr_mtu = 1500;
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

int64_t options_interfaces(struct thread *thread)
{
    uint32_t question = (uint32_t)arg(thread, 1);
    struct ifreq request;

    if (question == SIOCGIFCONF) {
        return interfaces_list(thread);
    }
    if (question < SIOCGIFNAME || question > SIOCGIFINDEX ||
        !tracee_read(thread->tracee, arg(thread, 2), &request, sizeof(request))) {
        return -ENOTTY;
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(interfaces); i++) {
        if (strncmp(request.ifr_name, interfaces[i], IFNAMSIZ) == 0) {
            return interface_describe(thread->kernel, i, question, &request)
                       ? thread_put(thread, arg(thread, 2), &request, sizeof(request))
                       : -EINVAL;
        }
    }
    return -ENODEV;
}
