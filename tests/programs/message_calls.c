/* message_calls.c - prints the results of sendmmsg and recvmmsg, and their control messages. */
#define _GNU_SOURCE
#include "show.h"

#include <arpa/inet.h>
#include <netinet/udp.h>
#include <stdlib.h>

#define COUNT 3

static struct mmsghdr batch[COUNT];
static struct iovec parts[COUNT];
static char texts[COUNT][8];
static _Alignas(struct cmsghdr) char controls[COUNT][200];

static struct mmsghdr *fresh(size_t len, size_t control_len)
{
    for (int i = 0; i < COUNT; i++) {
        parts[i] = (struct iovec){texts[i], len + i};
        batch[i] = (struct mmsghdr){{NULL, 0, &parts[i], 1, controls[i], control_len}};
    }
    return batch;
}

static int set(int fd, int level, int name, int value)
{
    return setsockopt(fd, level, name, &value, sizeof(value));
}

static int get(int fd, int level, int name)
{
    int value;

    return getsockopt(fd, level, name, &value, &(socklen_t){sizeof(value)}) < 0 ? -1 : value;
}

static long send_with(int fd, int level, int type, const void *value, size_t len)
{
    memcpy(controls[0], &(struct cmsghdr){CMSG_LEN(len), level, type}, CMSG_LEN(0));
    memcpy(controls[0] + CMSG_LEN(0), value, len);
    return sendmmsg(fd, fresh(1, CMSG_SPACE(len)), 1, 0);
}

static void show_control(int fd, size_t capacity)
{
    struct msghdr *message = &fresh(4, capacity)->msg_hdr;

    SHOW(recvmmsg(fd, batch, 1, 0, NULL));
    printf("flags %d, length %zu", message->msg_flags, message->msg_controllen);
    for (struct cmsghdr *it = CMSG_FIRSTHDR(message); it != NULL; it = CMSG_NXTHDR(message, it)) {
        const int first = *(int *)CMSG_DATA(it);

        printf("; %d/%d of %zu:", it->cmsg_level, it->cmsg_type, it->cmsg_len);
        for (size_t i = 0; it->cmsg_level == SOL_IP && CMSG_LEN(i) < it->cmsg_len; i++) {
            printf(" %d", CMSG_DATA(it)[i]);
        }
        if (it->cmsg_level == SOL_SOCKET) { /* a process, or the seconds of a timestamp */
            printf(" %d", first == getpid() || labs(first - time(NULL)) < 30);
        }
    }
    puts("");
}

static void test_batches(int from, int to)
{
    SHOW(recvmmsg(to, fresh(4, 0), COUNT, MSG_DONTWAIT, NULL));
    SHOW(sendmmsg(from, fresh(2, 0), COUNT, 0));
    SHOW(batch[2].msg_len);
    SHOW(recvmmsg(to, fresh(1, 0), COUNT, 0, &(struct timespec){0}));
    SHOW(batch[0].msg_hdr.msg_flags);
    SHOW(recvmmsg(to, fresh(4, 0), COUNT, MSG_WAITFORONE, NULL));
    SHOW(batch[1].msg_len);
    fresh(2, 0)[1].msg_hdr.msg_iov = BAD;
    SHOW(sendmmsg(from, batch, COUNT, 0));
    SHOW(sendmmsg(from, batch + 1, 1, 0));
    setsockopt(to, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){0, 50000}, sizeof(struct timeval));
    SHOW(recvmmsg(to, fresh(4, 0), COUNT, 0, NULL));
    SHOW(recvmmsg(to, batch, 1, 0, &(struct timespec){0, -1}));
    SHOW(sendmmsg(from, batch, 0, 0));
    SHOW(sendmmsg(1, batch, 1, 0));
}

static void test_udp_control(int from, int to)
{
    SHOW(get(to, SOL_IP, IP_RECVTOS) + get(to, SOL_IP, IP_RECVTTL));
    SHOW(set(to, SOL_IP, IP_RECVTOS, 1) + set(to, SOL_IP, IP_RECVTTL, 1));
    SHOW(set(to, SOL_IP, IP_PKTINFO, 1) + set(to, SOL_UDP, UDP_GRO, 1));
    SHOW(set(from, SOL_IP, IP_TOS, 0x12) + set(from, SOL_SOCKET, SO_NO_CHECK, 1));
    SHOW(sendmmsg(from, fresh(1, 0), COUNT, 0));
    show_control(to, 200);
    show_control(to, 50);
    show_control(to, 8);
    SHOW(set(to, SOL_SOCKET, SO_TIMESTAMP, 1));
    SHOW(send_with(from, SOL_IP, IP_TOS, "\1", 1));
    show_control(to, 200);
    SHOW(set(to, SOL_SOCKET, SO_TIMESTAMPNS, 1));
    SHOW(send_with(from, SOL_IP, IP_PKTINFO, &(struct in_pktinfo){0}, sizeof(struct in_pktinfo)));
    show_control(to, 200);
    SHOW(send_with(from, SOL_IP, IP_TOS, &(int){256}, sizeof(int)));
    SHOW(send_with(from, SOL_IP, IP_TTL, &(int){0}, sizeof(int)));
    SHOW(send_with(from, SOL_IP, IP_PKTINFO, "", 1));
}

int main(void)
{
    struct sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    const struct sockaddr_in foreign = {AF_INET, 0, {inet_addr("192.0.2.77")}};
    const int from = socket(AF_INET, SOCK_DGRAM, 0);
    const int to = socket(AF_INET, SOCK_DGRAM, 0);
    const int idle = socket(AF_INET, SOCK_DGRAM, 0);
    int pair[2];

    bind(to, &address, sizeof(address));
    getsockname(to, &address, &(socklen_t){sizeof(address)});
    connect(from, &address, sizeof(address));
    test_batches(from, to);
    test_udp_control(from, to);
    socketpair(AF_UNIX, SOCK_DGRAM, 0, pair);
    test_batches(pair[0], pair[1]);
    SHOW(set(pair[1], SOL_SOCKET, SO_PASSCRED, 1));
    SHOW(send_with(pair[0], SOL_SOCKET, SCM_RIGHTS, &idle, sizeof(idle)));
    show_control(pair[1], 200);
    SHOW(get(idle, SOL_IP, IP_MULTICAST_ALL));
    SHOW(bind(idle, &foreign, sizeof(foreign)));
    SHOW(set(idle, SOL_IP, IP_FREEBIND, 1));
    SHOW(bind(idle, &foreign, sizeof(foreign)));
    puts("done");
}
