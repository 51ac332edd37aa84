#define _GNU_SOURCE 1 /* unshare, setns */
/* realnet_net.c - hosts as network namespaces without names, which exist as long as a process uses
 * them. */
#include "cli/sim/realnet/realnet_in.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define HOSTS_PATH "/etc/hosts"
#define WIRE_PATH  "/dev/net/tun"

static bool net_write(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    bool good = fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text);

    if (fd >= 0) {
        close(fd);
    }
    return good;
}

/* Become root of a new user namespace, like `unshare -Ur`. */
static bool net_become_root(void)
{
    unsigned user = (unsigned)geteuid();
    unsigned group = (unsigned)getegid();
    char users[64];
    char groups[64];

    snprintf(users, sizeof users, "0 %u 1", user);
    snprintf(groups, sizeof groups, "0 %u 1", group);
    return unshare(CLONE_NEWUSER) == 0 && net_write("/proc/self/setgroups", "deny") &&
           net_write("/proc/self/uid_map", users) && net_write("/proc/self/gid_map", groups);
}

bool realnet_enter(const char **why)
{
    if (geteuid() != 0 && !net_become_root()) {
        *why = "this user is not allowed to create namespaces (test with `unshare -Urn`); run the "
               "command as root";
        return false;
    }
    if (unshare(CLONE_NEWNS) != 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0) {
        *why = "this system does not allow creating namespaces (test with `unshare -mn`)";
        return false;
    }
    return true;
}

static bool net_up(int control, const char *name)
{
    struct ifreq request;

    memset(&request, 0, sizeof request);
    snprintf(request.ifr_name, sizeof request.ifr_name, "%s", name);
    request.ifr_flags = IFF_UP | IFF_RUNNING;
    return ioctl(control, SIOCSIFFLAGS, &request) == 0;
}

static bool net_address(int control, const char *name, unsigned long what, uint32_t number)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(number)};
    struct ifreq request;

    memset(&request, 0, sizeof request);
    snprintf(request.ifr_name, sizeof request.ifr_name, "%s", name);
    memcpy(&request.ifr_addr, &address, sizeof address);
    return ioctl(control, what, &request) == 0;
}

/* In a container udev may be missing: then root creates the device node itself. */
static int net_open_wire(void)
{
    int wire = open(WIRE_PATH, O_RDWR | O_CLOEXEC | O_NONBLOCK);

    if (wire < 0 && errno == ENOENT) {
        (void)mkdir("/dev/net", 0755);
        (void)mknod(WIRE_PATH, S_IFCHR | 0600, makedev(10, 200));
        wire = open(WIRE_PATH, O_RDWR | O_CLOEXEC | O_NONBLOCK);
    }
    return wire;
}

/* Create the interface of this namespace; returns its other end, or -1. */
static int net_wire(int control, uint32_t index)
{
    struct ifreq request;
    int wire = net_open_wire();

    if (wire < 0) {
        return -1;
    }
    memset(&request, 0, sizeof request);
    snprintf(request.ifr_name, sizeof request.ifr_name, "wire");
    request.ifr_flags = IFF_TUN | IFF_NO_PI;
    if (ioctl(wire, TUNSETIFF, &request) != 0 ||
        !net_address(control, "wire", SIOCSIFADDR, REALNET_NETWORK + index + 1) ||
        !net_address(control, "wire", SIOCSIFNETMASK, 0xffffff00u) || !net_up(control, "wire") ||
        !net_up(control, "lo")) {
        close(wire);
        return -1;
    }
    return wire;
}

bool machine_open(struct machine *machine, uint32_t index, const char **why)
{
    int before = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
    int control;

    *machine = (struct machine){.space = -1, .wire = -1};
    if (unshare(CLONE_NEWNET) != 0) {
        *why = "this system does not allow creating network namespaces (test with `unshare -n`)";
    } else {
        machine->space = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
        control = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        machine->wire = net_wire(control, index);
        close(control);
        *why = WIRE_PATH " is missing, or this user has no permission to open it";
    }
    /* If we have made a user namespace, we may not return; then we stay on the last host. */
    (void)setns(before, CLONE_NEWNET);
    close(before);
    if (machine->wire < 0) {
        machine_close(machine);
        return false;
    }
    return true;
}

void machine_close(struct machine *machine)
{
    if (machine->space >= 0) {
        close(machine->space);
    }
    if (machine->wire >= 0) {
        close(machine->wire);
    }
    *machine = (struct machine){.space = -1, .wire = -1};
}

bool machine_enter(const struct machine *machine)
{
    return setns(machine->space, CLONE_NEWNET) == 0;
}

bool hosts_cover(const char *path, const char **why)
{
    *why = HOSTS_PATH " cannot be replaced with a bind mount";
    return mount(path, HOSTS_PATH, NULL, MS_BIND, NULL) == 0;
}

void hosts_uncover(void)
{
    (void)umount2(HOSTS_PATH, MNT_DETACH);
}
