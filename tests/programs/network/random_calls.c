/* random_calls.c - makes random sequences of socket, poll and epoll calls over loopback. The
 * simulator and Linux must print the same.
 *
 * usage: random_calls FIRST COUNT [details]. It prints a hash of the results of each sequence, or
 * the results themselves. It needs the ports 2000 to 30000, so run it in a network namespace. */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/select.h>
#include <sys/uio.h>
#include <unistd.h>

#define SLOTS 6
#define STEPS 60

static uint64_t state, hash;
static int details, base_port, epoll;
static int sockets[SLOTS];
/* Only recent kernels refuse to listen on a socket that has connected, or the reverse. Only they
 * pass a failed shutdown on to the connections that the socket accepts later. */
static enum {
    NONE,
    LISTENER,
    PEER
} roles[SLOTS];
static int is_shut[SLOTS], has_sent_fin[SLOTS];
static char data[2000];

static unsigned below(unsigned limit)
{
    state = state * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(state >> 33) % limit;
}

__attribute__((format(printf, 2, 3))) static long show(long result, const char *format, ...)
{
    const char *error = strerrorname_np(errno);
    char line[200];
    va_list list;
    int len;

    va_start(list, format);
    len = vsnprintf(line, 150, format, list);
    va_end(list);
    if (result < 0) {
        snprintf(line + len, 50, ": %s", error);
    } else {
        snprintf(line + len, 50, ": %ld", result);
    }
    for (const char *at = line; *at != 0; at++) {
        hash = (hash ^ (uint8_t)*at) * 1099511628211u;
    }
    if (details) {
        puts(line);
    }
    return result;
}

static const char *describe(const struct sockaddr_in *address)
{
    static char text[40];
    const int port = ntohs(address->sin_port);

    snprintf(text, sizeof(text), "%s:%s", inet_ntoa(address->sin_addr),
             port == 0 ? "0" : (port > 30000 ? "ephemeral" : (port == base_port ? "a" : "b")));
    return text;
}

static struct sockaddr_in any_address(void)
{
    static const uint32_t hosts[] = {0x7f000001, 0x7f000001, 0x7f000001, 0x7f000002, 0};
    const uint32_t host = hosts[below(5)];

    return (struct sockaddr_in){.sin_family = AF_INET,
                                .sin_port = htons((uint16_t)(base_port + (below(5) == 0))),
                                .sin_addr = {htonl(host)}};
}

static void do_close(int slot)
{
    if (sockets[slot] >= 0) {
        show(close(sockets[slot]), "close %d", slot);
    }
    sockets[slot] = -1;
    roles[slot] = NONE;
    is_shut[slot] = 0;
    has_sent_fin[slot] = 0;
}

/* Without TCP_NODELAY, the arrival of data would depend on Linux's delayed acknowledgements. */
static void do_socket(int slot)
{
    const int reuse = below(3) > 0;

    do_close(slot);
    sockets[slot] = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    setsockopt(sockets[slot], SOL_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    show(setsockopt(sockets[slot], SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof(reuse)),
         "socket %d reuse=%d", slot, reuse);
}

static void do_bind(int slot)
{
    struct sockaddr_in address = any_address();

    address.sin_port = below(8) == 0 ? 0 : address.sin_port;
    show(bind(sockets[slot], &address, sizeof(address)), "bind %d %s", slot, describe(&address));
}

static void do_listen(int slot)
{
    const int backlog = (int)below(4);

    if (roles[slot] != PEER && !is_shut[slot]) {
        roles[slot] = LISTENER;
        show(listen(sockets[slot], backlog), "listen %d %d", slot, backlog);
    }
}

static void do_connect(int slot)
{
    const struct sockaddr_in address = any_address();

    if (roles[slot] != LISTENER) {
        roles[slot] = PEER;
        show(connect(sockets[slot], &address, sizeof(address)), "connect %d %s", slot,
             describe(&address));
    }
}

static void do_disconnect(int slot)
{
    const struct sockaddr address = {.sa_family = AF_UNSPEC};

    show(connect(sockets[slot], &address, sizeof(address)), "disconnect %d", slot);
}

static void do_accept(int slot)
{
    const int from = below(4) == 0 ? (int)below(SLOTS) : 0;
    struct sockaddr_in peer = {0};
    const int accepted = accept4(sockets[from], &peer, &(socklen_t){sizeof(peer)}, SOCK_NONBLOCK);

    show(accepted < 0 ? -1 : 0, "accept %d into %d from %s", from, slot, describe(&peer));
    if (accepted >= 0) {
        do_close(slot);
        sockets[slot] = accepted;
        roles[slot] = PEER;
    }
}

static void do_send(int slot)
{
    const size_t len = below(6) == 0 ? 0 : below(900);
    struct iovec parts[] = {{data + below(100), len / 2}, {data, len - len / 2}};
    const struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};
    const int fd = sockets[slot];

    switch (below(4)) {
    case 0:
        show(write(fd, data, len), "write %d %zu", slot, len);
        break;
    case 1:
        show(writev(fd, parts, 2), "writev %d %zu", slot, len);
        break;
    case 2:
        show(sendmsg(fd, &message, MSG_NOSIGNAL), "sendmsg %d %zu", slot, len);
        break;
    default:
        show(send(fd, data, len, MSG_DONTWAIT), "send %d %zu", slot, len);
    }
}

static void do_receive(int slot)
{
    static const int choices[] = {0, 0, MSG_PEEK, MSG_WAITALL, MSG_TRUNC, MSG_DONTWAIT};
    const int flags = choices[below(6)];
    const size_t len = below(8) == 0 ? 0 : below(sizeof(data));
    unsigned char got[sizeof(data)] = {0};
    struct iovec parts[] = {{got, len / 2}, {got + len / 2, len - len / 2}};
    struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};
    const int fd = sockets[slot];
    long sum = 0;

    switch (below(4)) {
    case 0:
        show(read(fd, got, len), "read %d %zu", slot, len);
        break;
    case 1:
        show(readv(fd, parts, 2), "readv %d %zu", slot, len);
        break;
    case 2:
        show(recvmsg(fd, &message, flags), "recvmsg %d %zu %#x", slot, len, flags);
        break;
    default:
        show(recv(fd, got, len, flags), "recv %d %zu %#x", slot, len, flags);
    }
    for (size_t i = 0; i < len; i++) {
        sum += got[i] * (long)(i + 1);
    }
    show(sum, "  checksum");
}

static void do_shutdown(int slot)
{
    const int how = below(2) == 0 ? SHUT_WR : (int)below(4);

    is_shut[slot] |= show(shutdown(sockets[slot], how), "shutdown %d %d", slot, how) < 0;
    has_sent_fin[slot] |= !is_shut[slot] && how != SHUT_RD;
}

static void do_linger(int slot)
{
    const struct linger linger = {.l_onoff = below(4) > 0};

    show(setsockopt(sockets[slot], SOL_SOCKET, SO_LINGER, &linger, sizeof(linger)), "linger %d %d",
         slot, linger.l_onoff);
}

static void do_error(int slot)
{
    int error = 0;
    const int result = getsockopt(sockets[slot], SOL_SOCKET, SO_ERROR, &error, &(socklen_t){4});

    show(result < 0 ? result : error, "error %d", slot);
}

static void do_names(int slot)
{
    struct sockaddr_in address = {0};
    int result = getsockname(sockets[slot], &address, &(socklen_t){sizeof(address)});

    show(result, "name %d %s", slot, describe(&address));
    result = getpeername(sockets[slot], &address, &(socklen_t){sizeof(address)});
    show(result, "peer %d %s", slot, describe(&address));
}

static void do_unread(int slot)
{
    int count = 0;
    const int result = ioctl(sockets[slot], FIONREAD, &count);

    show(result < 0 ? result : count, "unread %d", slot);
}

static void do_poll(int slot)
{
    struct pollfd list[SLOTS];

    (void)slot;
    for (int i = 0; i < SLOTS; i++) {
        list[i] = (struct pollfd){sockets[i], (short)(below(2) ? 0x23c7 : below(8)), 0};
    }
    show(poll(list, SLOTS, 0), "poll");
    for (int i = 0; i < SLOTS; i++) {
        show(list[i].revents, "  events of %d among %#x", i, list[i].events);
    }
}

static void do_select(int slot)
{
    const int fd = sockets[slot] < 0 ? epoll : sockets[slot];
    fd_set sets[3];
    int count;

    for (int i = 0; i < 3; i++) {
        FD_ZERO(&sets[i]);
        FD_SET(fd, &sets[i]);
    }
    count = select(fd + 1, &sets[0], &sets[1], &sets[2], &(struct timeval){0});
    show(count, "select %d %d%d", slot, FD_ISSET(fd, &sets[0]), FD_ISSET(fd, &sets[1]));
}

static void do_control(int slot)
{
    static const int operations[] = {EPOLL_CTL_ADD, EPOLL_CTL_ADD, EPOLL_CTL_MOD, EPOLL_CTL_DEL};
    static const uint32_t kinds[] = {EPOLLIN, EPOLLOUT, EPOLLIN | EPOLLOUT | EPOLLRDHUP,
                                     EPOLLRDNORM};
    static const uint32_t modes[] = {0, EPOLLET, EPOLLET, EPOLLONESHOT};
    const int operation = operations[below(4)];
    struct epoll_event event = {.events = kinds[below(4)], .data.u32 = (uint32_t)slot};

    event.events |= modes[below(4)];
    if (has_sent_fin[slot] && event.events == (EPOLLOUT | EPOLLET)) {
        return; /* the FIN's acknowledgement is an edge, and Linux may delay it */
    }
    show(epoll_ctl(epoll, operation, sockets[slot], &event), "epoll_ctl %d %d %#x", slot, operation,
         event.events);
}

/* The order of the events is not specified. */
static void do_wait(int slot)
{
    struct epoll_event events[SLOTS];
    const long count = show(epoll_wait(epoll, events, SLOTS, 0), "epoll_wait");

    for (slot = 0; slot < SLOTS; slot++) {
        for (int i = 0; i < count; i++) {
            if (events[i].data.u32 == (uint32_t)slot) {
                show(events[i].events, "  events of %d", slot);
            }
        }
    }
}

static void do_pair(int slot)
{
    do_socket(slot);
    do_connect(slot);
    do_accept(1 + (int)below(SLOTS - 1));
}

static void run(unsigned number)
{
    static void (*const steps[])(int slot) = {
        do_socket,  do_bind,    do_bind,    do_listen,     do_connect,  do_connect,  do_accept,
        do_pair,    do_pair,    do_pair,    do_send,       do_send,     do_send,     do_send,
        do_receive, do_receive, do_receive, do_receive,    do_shutdown, do_shutdown, do_close,
        do_linger,  do_error,   do_names,   do_unread,     do_poll,     do_poll,     do_select,
        do_control, do_control, do_control, do_disconnect, do_wait,     do_wait};

    state = number * 0x9e3779b97f4a7c15u;
    hash = 0;
    base_port = 2000 + 2 * (int)(number % 14000);
    epoll = epoll_create1(0);
    for (int slot = 0; slot < SLOTS; slot++) {
        sockets[slot] = -1;
    }
    do_socket(0);
    do_bind(0);
    do_listen(0);
    for (int slot = 1; slot < SLOTS; slot += 2) {
        do_pair(slot);
    }
    for (int i = 0; i < STEPS; i++) {
        const int slot = below(20) == 0 ? 0 : 1 + (int)below(SLOTS - 1); /* spare the listener */

        steps[below(sizeof(steps) / sizeof(steps[0]))](slot);
    }
    for (int slot = 0; slot < SLOTS; slot++) {
        do_close(slot);
    }
    for (int i = 0; i < 3; i++) { /* which ports are still in use? */
        do_socket(0);
        do_bind(0);
    }
    do_close(0);
    close(epoll);
    printf("sequence %u: %016llx\n", number, (unsigned long long)hash);
}

int main(int count, char **words)
{
    const unsigned first = count > 2 ? (unsigned)strtoul(words[1], NULL, 10) : 0;
    const unsigned sequences = count > 2 ? (unsigned)strtoul(words[2], NULL, 10) : 0;

    details = count > 3;
    signal(SIGPIPE, SIG_IGN);
    for (size_t i = 0; i < sizeof(data); i++) {
        data[i] = (char)(i * 7);
    }
    for (unsigned i = 0; i < sequences; i++) {
        run(first + i);
        usleep(1);
    }
    return 0;
}
