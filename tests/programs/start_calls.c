/* start_calls.c - the calls with which servers and their launchers start. The output must be the
 * same in the simulator and on Linux. With an argument, it needs a host without IPv6 addresses. */
#define _GNU_SOURCE
#include "show.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>

static void limits(void)
{
    struct rlimit limit = {8, 100};

    SHOW(RAW(setrlimit, RLIMIT_NOFILE, &limit));
    SHOW(dup2(0, 8));
    SHOW(RAW(prlimit64, getpid(), RLIMIT_NOFILE, (&(struct rlimit){50, 60}), &limit));
    SHOW(limit.rlim_cur);
    SHOW(dup2(0, 8));
    SHOW(RAW(getrlimit, RLIMIT_NOFILE, &limit));
    SHOW(limit.rlim_max);
    SHOW(RAW(setrlimit, RLIMIT_NOFILE, (&(struct rlimit){9, 8})));
    SHOW(RAW(setrlimit, RLIMIT_NOFILE, (&(struct rlimit){9, RLIM_INFINITY})));
    SHOW(RAW(setrlimit, RLIMIT_NOFILE, BAD));
    SHOW(RAW(getrlimit, 16, &limit));
    SHOW(RAW(prlimit64, NOBODY, RLIMIT_NOFILE, NULL, &limit));
    if (fork() == 0) {
        _exit(execlp("grep", "grep", "Limit\\|open files", "/proc/self/limits", NULL));
    }
    wait(NULL);
}

static void *nap(void *microseconds)
{
    usleep((useconds_t)(long)microseconds);
    return NULL;
}

/* The other threads survive a call that fails. */
static void *launch(void *unused)
{
    pthread_t other;
    char pid[16];

    (void)unused;
    pthread_create(&other, NULL, nap, (void *)1000);
    SHOW(execl("/missing", "missing", NULL));
    SHOW(pthread_join(other, NULL));
    snprintf(pid, sizeof(pid), "%d", getpid());
    _exit(execl("/bin/sh", "sh", "-c", "[ \"$(ls /proc/$$/task)\" = $0 ] && exit 7", pid, NULL));
}

/* The caller is the first thread, or another one while the first waits or has exited. */
static void exec_among_threads(void)
{
    for (int caller = 0; caller < 3; caller++) {
        pthread_t thread;
        int status = 0;

        if (fork() == 0) {
            pthread_create(&thread, NULL, nap, (void *)900000000);
            if (caller == 0) {
                launch(NULL);
            }
            pthread_create(&thread, NULL, launch, NULL);
            if (caller == 1) {
                pause();
            }
            pthread_exit(NULL);
        }
        wait(&status);
        SHOW(status);
    }
}

static long at(long call, int socket, const char *host, uint16_t port)
{
    struct sockaddr_in6 six = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    struct sockaddr_in four = {.sin_family = AF_INET, .sin_port = htons(port)};

    if (inet_pton(AF_INET, host, &four.sin_addr) == 1) {
        return syscall(call, socket, &four, sizeof(four));
    }
    inet_pton(AF_INET6, host, &six.sin6_addr);
    return syscall(call, socket, &six, sizeof(six));
}

static void show_name(long call, int socket)
{
    struct sockaddr_in6 name = {0};
    socklen_t len = sizeof(name);
    char text[INET6_ADDRSTRLEN];

    SHOW(syscall(call, socket, &name, &len));
    printf("%s %u\n", inet_ntop(name.sin6_family, &name.sin6_addr, text, sizeof(text)), len);
}

static int tcp(int family, int only)
{
    const int made = socket(family, SOCK_STREAM, 0);

    (void)setsockopt(made, SOL_IPV6, IPV6_V6ONLY, &only, sizeof(only));
    return made;
}

static void ipv6_streams(void)
{
    const int both = tcp(AF_INET6, 0);
    const int only = tcp(AF_INET6, 1);

    SHOW(at(SYS_bind, both, "::1", 7000));
    SHOW(at(SYS_bind, both, "0.0.0.0", 7000));
    SHOW(at(SYS_bind, both, "::", 7000) + listen(both, 5));
    SHOW(setsockopt(both, SOL_IPV6, IPV6_V6ONLY, &(int){1}, sizeof(int)));
    SHOW(at(SYS_bind, tcp(AF_INET, 0), "0.0.0.0", 7000));
    SHOW(at(SYS_bind, only, "::", 7000));
    SHOW(at(SYS_connect, tcp(AF_INET, 0), "127.0.0.1", 7000));
    SHOW(at(SYS_connect, tcp(AF_INET6, 0), "::ffff:127.0.0.1", 7000));
    SHOW(at(SYS_connect, tcp(AF_INET6, 1), "::ffff:127.0.0.1", 7000));
    SHOW(at(SYS_connect, tcp(AF_INET6, 0), "::1", 7000));
    show_name(SYS_getsockname, both);
    show_name(SYS_getpeername, accept(both, NULL, NULL));
    show_name(SYS_getsockname, accept(both, NULL, NULL));
    SHOW(at(SYS_bind, only, "::ffff:127.0.0.1", 7001));
    SHOW(at(SYS_bind, only, "::", 7001) + listen(only, 5));
    show_name(SYS_getsockname, only);
    SHOW(at(SYS_connect, tcp(AF_INET, 0), "127.0.0.1", 7001));
    SHOW(at(SYS_bind, tcp(AF_INET6, 0), "::", 7001));
    SHOW(at(SYS_bind, tcp(AF_INET, 0), "0.0.0.0", 7001));
}

static void ipv6_datagrams(void)
{
    const int server = socket(AF_INET6, SOCK_DGRAM, 0);
    const int client = socket(AF_INET6, SOCK_DGRAM, 0);
    _Alignas(struct cmsghdr) unsigned char control[64] = {0};
    char text[INET6_ADDRSTRLEN];
    struct sockaddr_in6 from;
    struct msghdr message = {
        &from, sizeof(from), &(struct iovec){text, 1}, 1, control, sizeof(control), 0};

    SHOW(setsockopt(server, SOL_IPV6, IPV6_RECVPKTINFO, &(int){1}, sizeof(int)));
    SHOW(at(SYS_bind, server, "::", 7000));
    SHOW(at(SYS_connect, client, "127.0.0.2", 7000));
    SHOW(write(client, "x", 1));
    SHOW(recvmsg(server, &message, 0));
    puts(inet_ntop(AF_INET6, &from.sin6_addr, text, sizeof(text)));
    puts(inet_ntop(AF_INET6, control + sizeof(struct cmsghdr), text, sizeof(text)));
    SHOW(sendmsg(server, &message, 0));
    SHOW(read(client, text, sizeof(text)));
}

int main(int argc, char **argv)
{
    (void)argv;
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (argc > 1) {
        ipv6_streams();
        ipv6_datagrams();
    }
    exec_among_threads();
    limits();
    SHOW(RAW(chroot, "/"));
    SHOW(RAW(chroot, BAD));
    puts("done");
    return 0;
}
