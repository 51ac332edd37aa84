/* calls.c - prints what each socket, poll and epoll call returns, for valid and invalid arguments.
 * The simulator and Linux must print the same. random_calls.c covers the states of connections. */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define SHOW(call)  show(#call, (long)(call))
#define OPENS(call) show(#call, opens(call))
#define BAD         ((void *)8) /* an address that is not mapped */
#define CLOSED      900         /* a descriptor that is not open */
#define LEN(n)      (&(socklen_t){n})

static char buffer[1 << 20];
static volatile sig_atomic_t broken_pipes;
static int not_socket;

static long show(const char *call, long result)
{
    if (result < 0) {
        printf("%s: %s\n", call, strerrorname_np(errno));
    } else {
        printf("%s: %ld\n", call, result);
    }
    return result;
}

static long opens(long descriptor)
{
    return descriptor < 0 ? -1 : close((int)descriptor);
}

static int tcp(void)
{
    return socket(AF_INET, SOCK_STREAM, 0);
}

static struct sockaddr_in loopback(uint16_t port)
{
    return (struct sockaddr_in){AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {0}};
}

static int bind_to(int fd, uint16_t port)
{
    const struct sockaddr_in address = loopback(port);

    return bind(fd, &address, sizeof(address));
}

static int connect_to(int fd, uint16_t port)
{
    const struct sockaddr_in address = loopback(port);

    return connect(fd, &address, sizeof(address));
}

static int port_of(int fd)
{
    struct sockaddr_in address = {0};

    return getsockname(fd, &address, LEN(16)) < 0 ? -1 : ntohs(address.sin_port);
}

static int set(int fd, int level, int name, int value)
{
    return setsockopt(fd, level, name, &value, sizeof(value));
}

static int get(int fd, int level, int name)
{
    int value = 0;

    return getsockopt(fd, level, name, &value, LEN(4)) < 0 ? -1 : value;
}

static int events(int fd, int timeout_ms)
{
    struct pollfd item = {fd, POLLIN | POLLOUT | POLLRDHUP, 0};

    return poll(&item, 1, timeout_ms) < 0 ? -1 : item.revents;
}

static void connect_pair(uint16_t port, int *client, int *server)
{
    const int listener = tcp();

    *client = tcp();
    set(*client, SOL_TCP, TCP_NODELAY, 1);
    SHOW(bind_to(listener, port) + listen(listener, 1) + connect_to(*client, port));
    *server = accept(listener, NULL, NULL);
    close(listener);
}

static void test_socket(void)
{
    OPENS(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, IPPROTO_TCP));
    OPENS(socket(AF_INET, SOCK_DGRAM, IPPROTO_UDP));
    OPENS(socket(AF_UNIX, SOCK_SEQPACKET, 0));
    OPENS(socket(AF_UNIX, SOCK_STREAM, 7));
    OPENS(socket(AF_INET, SOCK_STREAM | 0x100, 0));
    OPENS(socket(AF_INET, 14, 0));
    OPENS(socket(AF_INET, SOCK_RDM, 0));
    OPENS(socket(AF_INET, SOCK_STREAM, IPPROTO_UDP));
    OPENS(socket(AF_INET, SOCK_STREAM, -1));
    OPENS(socket(999, SOCK_STREAM, 0));
}

static void test_bad_descriptor(int fd)
{
    struct sockaddr_in address;

    SHOW(bind_to(fd, 0));
    SHOW(listen(fd, 1));
    SHOW(accept(fd, NULL, NULL));
    SHOW(connect_to(fd, 1));
    SHOW(getsockname(fd, &address, LEN(16)));
    SHOW(getpeername(fd, &address, LEN(16)));
    SHOW(shutdown(fd, SHUT_RD));
    SHOW(set(fd, SOL_SOCKET, SO_KEEPALIVE, 1));
    SHOW(get(fd, SOL_SOCKET, SO_KEEPALIVE));
    SHOW(send(fd, "a", 1, 0));
    SHOW(recv(fd, buffer, 1, 0));
    SHOW(sendmsg(fd, &(struct msghdr){0}, 0));
    SHOW(recvmsg(fd, &(struct msghdr){0}, 0));
}

static void test_addresses(void)
{
    const struct sockaddr_in foreign = {AF_INET, htons(9), {htonl(0xc0000201)}, {0}};
    const struct sockaddr_in family = {AF_UNIX, 0, {0}, {0}};
    const int fd = tcp();
    const int udp = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    socklen_t len = 4;

    SHOW(bind(fd, &family, 16));
    SHOW(bind(fd, &foreign, 15));
    SHOW(bind(fd, (const struct sockaddr *)buffer, 129));
    SHOW(bind(fd, (const struct sockaddr *)BAD, 16));
    SHOW(bind(fd, &foreign, 16));
    SHOW(connect(fd, &family, 16));
    SHOW(connect(fd, &foreign, 15));
    SHOW(connect(fd, (const struct sockaddr *)BAD, 16));
    SHOW(connect_to(fd, 1));
    SHOW(getsockname(fd, (struct sockaddr *)BAD, LEN(16)));
    SHOW(getsockname(fd, (struct sockaddr *)buffer, BAD));
    SHOW(getsockname(fd, (struct sockaddr *)buffer, LEN((socklen_t)-1)));
    SHOW(getsockname(fd, (struct sockaddr *)buffer, &len));
    SHOW(len);
    SHOW(accept4(fd, NULL, NULL, 1));
    SHOW(bind_to(udp, 2000) + bind_to(fd, 2000));
    SHOW(listen(udp, 1));
    SHOW(accept(udp, NULL, NULL));
    SHOW(send(udp, "a", 1, 0));
    SHOW(recv(udp, buffer, 1, 0));
    SHOW(bind_to(socket(AF_INET, SOCK_DGRAM, 0), 2000));
    SHOW(connect_to(udp, 9) + port_of(udp));
    SHOW(get(udp, SOL_SOCKET, SO_PROTOCOL));
    SHOW(set(udp, SOL_TCP, TCP_NODELAY, 1));
}

static void test_ports(void)
{
    const int listeners[] = {tcp(), tcp()};
    const int clients[] = {tcp(), tcp(), socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)};
    const struct timeval brief = {0, 20000};
    int client;
    int server;

    for (int i = 0; i < 2; i++) {
        SHOW(set(listeners[i], SOL_SOCKET, SO_REUSEPORT, 1) + bind_to(listeners[i], 2001) +
             listen(listeners[i], 0));
    }
    SHOW(bind_to(tcp(), 2001));
    close(listeners[1]);
    SHOW(setsockopt(listeners[0], SOL_SOCKET, SO_RCVTIMEO, &brief, sizeof(brief)));
    SHOW(accept(listeners[0], NULL, NULL));
    SHOW(bind_to(clients[0], 2002) + connect_to(clients[0], 2001) + port_of(clients[0]));
    SHOW(setsockopt(clients[1], SOL_SOCKET, SO_SNDTIMEO, &brief, sizeof(brief)));
    SHOW(connect_to(clients[1], 2001)); /* the backlog is full */
    close(clients[1]);
    SHOW(connect_to(clients[2], 2001));
    SHOW(connect_to(clients[2], 2001));
    SHOW(events(clients[2], 0));
    OPENS(accept(listeners[0], NULL, NULL));
    SHOW(events(clients[2], 60000));
    connect_pair(2003, &client, &server);
    SHOW(close(server) + close(client));
    SHOW(bind_to(tcp(), 2003)); /* TIME_WAIT */
}

#define OPTION(level, name, good, bad) test_option(#name, level, name, good, bad)
static void test_option(const char *text, int level, int name, int good, int bad)
{
    const int fd = tcp();

    printf("%s\n", text);
    SHOW(get(fd, level, name));
    SHOW(set(fd, level, name, good));
    SHOW(get(fd, level, name));
    SHOW(set(fd, level, name, bad));
    SHOW(setsockopt(fd, level, name, BAD, 4));
    close(fd);
}

static void test_option_values(void)
{
    OPTION(SOL_SOCKET, SO_REUSEADDR, 7, -1);
    OPTION(SOL_SOCKET, SO_REUSEPORT, 7, -1);
    OPTION(SOL_SOCKET, SO_KEEPALIVE, 7, -1);
    OPTION(SOL_SOCKET, SO_SNDBUF, 10000, -1);
    OPTION(SOL_SOCKET, SO_SNDBUF, 1, 0);
    OPTION(SOL_SOCKET, SO_RCVBUF, 10000, -1);
    OPTION(SOL_SOCKET, SO_RCVBUF, 1, 0);
    OPTION(SOL_SOCKET, SO_RCVLOWAT, 101, 0);
    OPTION(SOL_SOCKET, SO_SNDLOWAT, 2, 0);
    OPTION(SOL_SOCKET, SO_ERROR, 1, 0);
    OPTION(SOL_SOCKET, SO_TYPE, 1, 0);
    OPTION(SOL_SOCKET, SO_DOMAIN, 1, 0);
    OPTION(SOL_SOCKET, SO_PROTOCOL, 1, 0);
    OPTION(SOL_SOCKET, SO_ACCEPTCONN, 1, 0);
    OPTION(SOL_SOCKET, SO_BROADCAST, 1, 0);
    OPTION(SOL_SOCKET, SO_OOBINLINE, 1, 0);
    OPTION(SOL_SOCKET, SO_DONTROUTE, 1, 0);
    OPTION(SOL_SOCKET, SO_PRIORITY, 3, 0);
    OPTION(SOL_TCP, TCP_KEEPIDLE, 5, 0);
    OPTION(SOL_TCP, TCP_KEEPINTVL, 5, 32768);
    OPTION(SOL_TCP, TCP_KEEPCNT, 5, 128);
    OPTION(SOL_TCP, TCP_SYNCNT, 2, 0);
    OPTION(SOL_TCP, TCP_USER_TIMEOUT, 2000, -1);
    OPTION(SOL_TCP, TCP_NODELAY, 7, 0);
    OPTION(SOL_TCP, TCP_CORK, 7, 0);
    OPTION(SOL_TCP, TCP_QUICKACK, 0, 1);
    OPTION(SOL_TCP, TCP_MAXSEG, 1000, -1);
    OPTION(SOL_TCP, TCP_DEFER_ACCEPT, 1, 0);
    OPTION(SOL_TCP, TCP_NOTSENT_LOWAT, 1000, 0);
    OPTION(SOL_TCP, TCP_FASTOPEN, 5, -1);
    OPTION(SOL_TCP, TCP_LINGER2, 5, 0);
    OPTION(SOL_IP, IP_TOS, 16, 0);
    OPTION(SOL_IP, IP_TTL, 5, 256);
    OPTION(SOL_IP, IP_MTU_DISCOVER, 0, 9);
    OPTION(SOL_IP, IP_RECVERR, 1, 0);
    OPTION(SOL_IP, IP_BIND_ADDRESS_NO_PORT, 1, 0);
}

static void test_option_errors(void)
{
    const int fd = tcp();
    struct timeval time = {3, 500000};
    struct linger linger = {5, 7};
    struct tcp_info info;

    SHOW(set(fd, SOL_SOCKET, 9999, 1));
    SHOW(get(fd, SOL_TCP, 9999));
    SHOW(set(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1));
    SHOW(get(fd, IPPROTO_IPV6, IPV6_V6ONLY));
    SHOW(setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, buffer, 3));
    SHOW(getsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, BAD, LEN(4)));
    SHOW(getsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, buffer, BAD));
    SHOW(getsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, buffer, LEN((socklen_t)-1)));
    SHOW(set(fd, SOL_SOCKET, SO_LINGER, 1));
    SHOW(setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, sizeof(linger)));
    SHOW(getsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, LEN(8)));
    SHOW(linger.l_onoff * 10 + linger.l_linger);
    SHOW(set(fd, SOL_SOCKET, SO_RCVTIMEO, 1));
    SHOW(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){0, 1000000}, 16));
    SHOW(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof(time)));
    SHOW(getsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &time, LEN(16)));
    SHOW(time.tv_sec);
    SHOW(getsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &time, LEN(16)));
    SHOW(time.tv_sec * 1000000 + time.tv_usec);
    SHOW(setsockopt(fd, SOL_TCP, TCP_CONGESTION, "reno", 4));
    SHOW(getsockopt(fd, SOL_TCP, TCP_CONGESTION, buffer, LEN(16)) || strcmp(buffer, "reno") != 0);
    SHOW(listen(fd, 1) || getsockopt(fd, SOL_TCP, TCP_INFO, &info, LEN(sizeof(info))));
    SHOW(info.tcpi_state);
}

static void count_broken_pipe(int number)
{
    (void)number;
    broken_pipes++;
}

static void test_data(void)
{
    const struct timeval brief = {0, 20000};
    struct iovec part = {buffer, 100};
    struct msghdr message = {.msg_name = buffer + 100,
                             .msg_namelen = 16,
                             .msg_iov = &part,
                             .msg_iovlen = 1,
                             .msg_flags = 7};
    socklen_t len = 16;
    int client;
    int server;

    connect_pair(2004, &client, &server);
    SHOW(ioctl(server, TIOCOUTQ, &(int){0}));
    SHOW(send(client, BAD, 1, 0));
    SHOW(sendmsg(client, BAD, 0));
    SHOW(sendmsg(client, &(struct msghdr){.msg_iov = &part, .msg_iovlen = 2000}, 0));
    SHOW(syscall(SYS_writev, client, &part, 2000));
    SHOW(pwrite(client, "a", 1, 0));
    SHOW(recv(server, buffer, 1, MSG_ERRQUEUE));
    SHOW(send(client, "abcd", 4, MSG_EOR));
    SHOW(recv(server, BAD, 1, 0));
    SHOW(recvfrom(server, buffer, 1, 0, (struct sockaddr *)buffer + 1, &len));
    SHOW(recvmsg(server, &message, 0));
    SHOW(len + message.msg_namelen + (unsigned)message.msg_flags);
    SHOW(setsockopt(server, SOL_SOCKET, SO_RCVTIMEO, &brief, sizeof(brief)));
    SHOW(send(client, "abc", 3, 0));
    SHOW(recv(server, buffer, 10, MSG_WAITALL));
    SHOW(set(server, SOL_SOCKET, SO_RCVLOWAT, 5) + send(client, "abc", 3, 0));
    SHOW(events(server, 0));
    SHOW(send(client, "de", 2, 0));
    SHOW(events(server, 0));
    SHOW(recv(server, buffer, 10, 0));
    SHOW(set(client, SOL_SOCKET, SO_SNDBUF, 4096));
    SHOW((size_t)send(client, buffer, sizeof(buffer), MSG_DONTWAIT) < sizeof(buffer));
    SHOW(setsockopt(client, SOL_SOCKET, SO_SNDTIMEO, &brief, sizeof(brief)));
    while (send(client, buffer, sizeof(buffer), 0) > 0) {
    }
    SHOW(-1);
    close(server);
    SHOW(events(client, 60000));
    SHOW(send(client, "a", 1, 0));
    SHOW(send(client, "a", 1, MSG_NOSIGNAL));
    SHOW(broken_pipes);
    SHOW(send(client, "a", 1, 0));
    SHOW(broken_pipes);
}

static void test_pair(void)
{
    int ends[2];

    SHOW(socketpair(AF_UNIX, SOCK_STREAM, 0, ends));
    SHOW(get(ends[0], SOL_SOCKET, SO_DOMAIN));
    SHOW(set(ends[0], SOL_TCP, TCP_NODELAY, 1));
    SHOW(listen(ends[0], 1));
    SHOW(ioctl(ends[0], FIONREAD, BAD));
    SHOW(read(ends[0], buffer, 0));
    SHOW(shutdown(ends[0], SHUT_RD));
    SHOW(send(ends[1], "a", 1, MSG_NOSIGNAL));
    SHOW(events(ends[0], 0));
    SHOW(shutdown(ends[0], SHUT_WR));
    SHOW(events(ends[1], 0));
}

static void test_poll(void)
{
    const int ready = eventfd(1, 0);
    struct pollfd list[] = {{ready, POLLIN | POLLRDNORM, 0}, {CLOSED, POLLIN, 0}, {-1, POLLIN, 7}};
    struct timespec brief = {0, 1000000};
    struct timeval short_time = {0, 1000};
    fd_set set;

    SHOW(poll(list, 3, -1));
    SHOW(list[0].revents * 10000 + list[1].revents * 10 + list[2].revents);
    SHOW(syscall(SYS_poll, BAD, 1, 0));
    SHOW(syscall(SYS_poll, list, 1 << 30, 0));
    SHOW(poll(NULL, 0, 1));
    SHOW(syscall(SYS_ppoll, NULL, 0, &brief, NULL, 8));
    SHOW(brief.tv_nsec);
    SHOW(syscall(SYS_ppoll, list, 1, &(struct timespec){0, -1}, NULL, 8));
    SHOW(syscall(SYS_ppoll, list, 1, BAD, NULL, 8));
    SHOW(syscall(SYS_ppoll, list, 1, NULL, buffer, 7));
    SHOW(syscall(SYS_ppoll, list, 1, NULL, BAD, 8));
    FD_ZERO(&set);
    FD_SET(ready, &set);
    SHOW(syscall(SYS_select, ready + 1, &set, NULL, NULL, NULL));
    SHOW(syscall(SYS_select, ready + 1, NULL, NULL, &set, &short_time));
    SHOW(FD_ISSET(ready, &set) + short_time.tv_usec);
    SHOW(syscall(SYS_select, -1, NULL, NULL, NULL, NULL));
    SHOW(syscall(SYS_select, 1, BAD, NULL, NULL, NULL));
    SHOW(syscall(SYS_select, 0, NULL, NULL, NULL, &(struct timeval){-1, 0}));
    SHOW(syscall(SYS_pselect6, 0, NULL, NULL, NULL, &brief, NULL));
    SHOW(syscall(SYS_pselect6, 0, NULL, NULL, NULL, &brief, BAD));
    SHOW(syscall(SYS_pselect6, 0, NULL, NULL, NULL, &brief, (long[]){(long)buffer, 7}));
    FD_SET(ready, &set);
    close(ready);
    SHOW(syscall(SYS_pselect6, ready + 1, &set, NULL, NULL, NULL, NULL));
}

static void test_epoll(void)
{
    const int epoll = epoll_create1(EPOLL_CLOEXEC);
    const int outer = (int)syscall(SYS_epoll_create, 1);
    const int ready = eventfd(1, 0);
    struct epoll_event in = {.events = EPOLLIN};
    struct epoll_event got[2];

    OPENS(syscall(SYS_epoll_create, 0));
    OPENS(epoll_create1(1));
    SHOW(fcntl(epoll, F_GETFD));
    SHOW(epoll_ctl(epoll, 99, ready, &in));
    SHOW(epoll_ctl(CLOSED, EPOLL_CTL_ADD, ready, &in));
    SHOW(epoll_ctl(epoll, EPOLL_CTL_ADD, CLOSED, &in));
    SHOW(epoll_ctl(epoll, EPOLL_CTL_ADD, ready, BAD));
    SHOW(epoll_ctl(ready, EPOLL_CTL_ADD, epoll, &in));
    SHOW(epoll_ctl(epoll, EPOLL_CTL_ADD, epoll, &in));
    SHOW(epoll_ctl(epoll, EPOLL_CTL_ADD, open("/bin/sh", O_RDONLY), &in));
    SHOW(epoll_ctl(epoll, EPOLL_CTL_MOD, ready, &in));
    SHOW(epoll_ctl(epoll, EPOLL_CTL_ADD, ready,
                   &(struct epoll_event){.events = EPOLLEXCLUSIVE | EPOLLONESHOT}));
    SHOW(epoll_ctl(epoll, EPOLL_CTL_ADD, ready,
                   &(struct epoll_event){.events = EPOLLEXCLUSIVE | EPOLLIN}));
    SHOW(epoll_ctl(epoll, EPOLL_CTL_MOD, ready, &in));
    SHOW(epoll_ctl(outer, EPOLL_CTL_ADD, epoll, &in));
    SHOW(epoll_ctl(epoll, EPOLL_CTL_ADD, outer, &in));
    SHOW(syscall(SYS_epoll_wait, outer, got, 2, -1));
    SHOW(syscall(SYS_epoll_wait, epoll, got, 0, 0));
    SHOW(syscall(SYS_epoll_wait, epoll, BAD, 1, 0));
    SHOW(syscall(SYS_epoll_wait, ready, got, 1, 0));
    SHOW(syscall(SYS_epoll_wait, CLOSED, got, 1, 0));
    SHOW(syscall(SYS_epoll_pwait, epoll, got, 1, 0, buffer, 7));
    SHOW(syscall(SYS_epoll_pwait, epoll, got, 1, 0, BAD, 8));
    SHOW(epoll_ctl(epoll, EPOLL_CTL_DEL, ready, NULL));
    SHOW(syscall(SYS_epoll_pwait, epoll, got, 1, 1, NULL, 8));
}

static void test_many_events(void)
{
    static struct epoll_event got[400];
    const int epoll = epoll_create1(0);
    int ready[300];

    for (int i = 0; i < 300; i++) {
        ready[i] = eventfd(1, 0);
        epoll_ctl(epoll, EPOLL_CTL_ADD, ready[i], &(struct epoll_event){.events = EPOLLIN});
    }
    SHOW(epoll_wait(epoll, got, 400, 0));
    SHOW(epoll_wait(epoll, got, 299, 0));
    SHOW(syscall(SYS_epoll_wait, epoll, got, INT32_MAX, 0));
    for (int i = 0; i < 300; i++) {
        close(ready[i]);
    }
}

static int events_of(int fd)
{
    struct pollfd entry = {fd, POLLIN | POLLOUT, 0};

    return poll(&entry, 1, 0) < 0 ? -1 : entry.revents;
}

static void test_full_eventfd(void)
{
    const int event = eventfd(0, EFD_NONBLOCK | EFD_SEMAPHORE);
    const int reader = epoll_create1(0);
    const int writer = epoll_create1(0);
    struct epoll_event got;
    eventfd_t count;

    epoll_ctl(reader, EPOLL_CTL_ADD, event, &(struct epoll_event){.events = EPOLLIN | EPOLLET});
    epoll_ctl(writer, EPOLL_CTL_ADD, event, &(struct epoll_event){.events = EPOLLOUT | EPOLLET});
    SHOW(eventfd_write(event, UINT64_MAX));
    SHOW(eventfd_write(event, UINT64_MAX - 1));
    SHOW(events_of(event));
    SHOW(eventfd_write(event, 1));
    SHOW(epoll_wait(reader, &got, 1, 0) * 10 + epoll_wait(writer, &got, 1, 0));
    SHOW(eventfd_read(event, &count));
    SHOW(epoll_wait(reader, &got, 1, 0) * 10 + epoll_wait(writer, &got, 1, 0));
    SHOW(eventfd_write(event, 2));
    SHOW(fcntl(event, F_SETFL, 0));
    if (fork() == 0) {
        _exit(usleep(10000) || eventfd_read(event, &count));
    }
    SHOW(eventfd_write(event, 2));
    SHOW(events_of(event));
}

static void test_pipe_size(void)
{
    int ends[2];

    SHOW(pipe2(ends, O_NONBLOCK));
    SHOW(fcntl(ends[0], F_GETPIPE_SZ));
    SHOW(fcntl(not_socket, F_SETPIPE_SZ, 4096));
    SHOW(fcntl(ends[0], F_SETPIPE_SZ, -1));
    SHOW(fcntl(ends[0], F_SETPIPE_SZ, 1 << 30));
    SHOW(fcntl(ends[0], F_SETPIPE_SZ, 0));
    SHOW(write(ends[1], buffer, 10000));
    SHOW(events_of(ends[1]));
    SHOW(fcntl(ends[1], F_SETPIPE_SZ, 70000));
    SHOW(fcntl(ends[0], F_GETPIPE_SZ));
    SHOW(events_of(ends[1]));
    SHOW(write(ends[1], buffer, sizeof(buffer)));
    SHOW(fcntl(ends[1], F_SETPIPE_SZ, 65536));
}

static void test_chosen_name(void)
{
    const int fd = socket(AF_UNIX, SOCK_DGRAM, 0);
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    socklen_t len = sizeof(name);

    SHOW(bind(fd, &name, sizeof(sa_family_t)));
    SHOW(getsockname(fd, &name, &len));
    SHOW(len);
    SHOW(name.sun_path[0] == 0 && strspn(name.sun_path + 1, "0123456789abcdef") == 5);
}

static void test_interfaces(void)
{
    const int fd = tcp();
    struct ifreq request = {.ifr_name = "lo"};

    SHOW(ioctl(fd, SIOCGIFINDEX, &request));
    SHOW(request.ifr_ifindex);
    SHOW(ioctl(fd, SIOCGIFFLAGS, &request));
    SHOW(request.ifr_flags);
    SHOW(ioctl(fd, SIOCGIFMTU, &request));
    SHOW(request.ifr_mtu);
    SHOW(ioctl(fd, SIOCGIFNETMASK, &request));
    SHOW((unsigned char)request.ifr_addr.sa_data[2]);
    SHOW(ioctl(fd, SIOCGIFADDR, &(struct ifreq){.ifr_name = "none"}));
    SHOW(ioctl(fd, SIOCGIFADDR, BAD));
    request = (struct ifreq){.ifr_ifindex = 1};
    SHOW(ioctl(fd, SIOCGIFNAME, &request) || strcmp(request.ifr_name, "lo") != 0);
    SHOW(ioctl(fd, SIOCGIFNAME, &(struct ifreq){.ifr_ifindex = 99}));
}

int main(void)
{
    signal(SIGPIPE, count_broken_pipe);
    not_socket = eventfd(0, 0);
    test_socket();
    test_bad_descriptor(CLOSED);
    test_bad_descriptor(not_socket);
    test_addresses();
    test_ports();
    test_option_values();
    test_option_errors();
    test_data();
    test_pair();
    test_poll();
    test_epoll();
    test_many_events();
    test_full_eventfd();
    test_pipe_size();
    test_chosen_name();
    test_interfaces();
    puts("done");
    return 0;
}
