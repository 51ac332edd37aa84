/* syscalls.c - prints what system calls return. The simulator and Linux must print the same.
 *
 * usage: syscalls FOLDER. Nothing that is printed may depend on timing, addresses or ports. */
#define _GNU_SOURCE
#include "show.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static char buffer[1 << 20];
static volatile sig_atomic_t handled;

/* The events of a descriptor, after waiting for `wanted`. */
static int events(int descriptor, short wanted)
{
    struct pollfd item = {.fd = descriptor, .events = wanted};

    (void)poll(&item, 1, wanted == 0 ? 0 : 10000);
    item.events = POLLIN | POLLOUT | POLLRDHUP;
    return poll(&item, 1, 0) < 0 ? -1 : item.revents;
}

static void handle(int number)
{
    handled = number;
}

static void test_pipes(void)
{
    int ends[2];
    int waiting = 0;

    SHOW(pipe2(ends, O_NONBLOCK | O_CLOEXEC));
    SHOW(read(ends[0], buffer, 1));
    SHOW(read(ends[1], buffer, 1));
    SHOW(fcntl(ends[0], F_GETFD));
    SHOW(fcntl(ends[1], F_GETFL));
    SHOW(writev(ends[1], (struct iovec[]){{buffer, 2}, {buffer, 3}}, 2));
    SHOW(ioctl(ends[0], FIONREAD, &waiting) + waiting);
    SHOW(events(ends[0], 0));
    SHOW(lseek(ends[0], 0, SEEK_SET));
    SHOW(read(ends[0], buffer, 100));
    SHOW(write(ends[1], buffer, sizeof(buffer)));
    SHOW(write(ends[1], buffer, 1));
    SHOW(dup2(ends[1], 50));
    SHOW(close(ends[1]));
    SHOW(events(ends[0], 0));
    SHOW(close(50));
    SHOW(close(50));
    SHOW(read(ends[0], buffer, sizeof(buffer)));
    SHOW(events(ends[0], 0));
    SHOW(read(ends[0], buffer, 1));
    SHOW(socketpair(AF_UNIX, SOCK_STREAM, 0, ends));
    SHOW(write(ends[0], "ab", 2));
    SHOW(shutdown(ends[0], SHUT_WR));
    SHOW(recv(ends[1], buffer, 9, MSG_PEEK));
    SHOW(read(ends[1], buffer, 9));
    SHOW(read(ends[1], buffer, 9));
    SHOW(close(ends[0]));
    SHOW(send(ends[1], "a", 1, MSG_NOSIGNAL));
}

static void test_epoll(void)
{
    int poller = epoll_create1(0);
    int event = eventfd(0, EFD_NONBLOCK);
    struct epoll_event found[4];
    uint64_t count = 2;

    SHOW(read(event, &count, 8));
    SHOW(read(event, &count, 4));
    SHOW(epoll_ctl(poller, EPOLL_CTL_MOD, event, &(struct epoll_event){EPOLLIN, {0}}));
    SHOW(epoll_ctl(poller, EPOLL_CTL_ADD, event, &(struct epoll_event){EPOLLIN | EPOLLET, {0}}));
    SHOW(epoll_ctl(poller, EPOLL_CTL_ADD, event, &(struct epoll_event){EPOLLIN, {0}}));
    SHOW(epoll_wait(poller, found, 4, 5));
    SHOW(write(event, &count, 8));
    SHOW(epoll_wait(poller, found, 4, 0));
    SHOW(epoll_wait(poller, found, 4, 0));
    SHOW(write(event, &count, 8));
    SHOW(epoll_wait(poller, found, 4, 0));
    SHOW(epoll_ctl(poller, EPOLL_CTL_MOD, event,
                   &(struct epoll_event){EPOLLIN | EPOLLONESHOT, {0}}));
    SHOW(epoll_wait(poller, found, 4, 0));
    SHOW(epoll_wait(poller, found, 4, 0));
    SHOW(epoll_ctl(poller, EPOLL_CTL_MOD, event, &(struct epoll_event){EPOLLIN | EPOLLOUT, {0}}));
    SHOW(epoll_wait(poller, found, 4, 0) * 100 + (int)found[0].events);
    SHOW(events(poller, 0));
    SHOW(read(event, &count, 8) + (long)count);
    SHOW(close(event));
    SHOW(epoll_wait(poller, found, 4, 0));
    SHOW(epoll_wait(poller, found, 0, 0));
}

static void test_sockets(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct sockaddr *to = (struct sockaddr *)&address;
    socklen_t len = sizeof(address);
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    int client = socket(AF_INET, SOCK_STREAM, 0);
    int other = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    int value = 1;
    int server;

    SHOW(read(client, buffer, 1));
    SHOW(getpeername(client, to, &len));
    SHOW(accept(listener, NULL, NULL));
    SHOW(bind(listener, to, len) + listen(listener, 5) + getsockname(listener, to, &len));
    SHOW(bind(other, to, len));
    SHOW(accept(listener, NULL, NULL));
    SHOW(connect(client, to, len));
    SHOW(connect(client, to, len));
    SHOW(events(listener, POLLIN));
    server = accept4(listener, NULL, NULL, SOCK_NONBLOCK);
    SHOW(setsockopt(client, IPPROTO_TCP, TCP_NODELAY, &value, sizeof(value)));
    SHOW(getsockopt(client, IPPROTO_TCP, TCP_NODELAY, &value, &(socklen_t){4}) + value);
    SHOW(getsockopt(client, SOL_SOCKET, SO_TYPE, &value, &(socklen_t){4}) + value);
    SHOW(setsockopt(client, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){0, 5000}, 16));
    SHOW(read(client, buffer, 1));
    SHOW(read(server, buffer, 1));
    SHOW(send(client, "hello", 5, 0));
    SHOW(events(server, POLLIN));
    SHOW(recv(server, buffer, 2, MSG_PEEK));
    SHOW(shutdown(client, SHUT_WR));
    SHOW(events(server, POLLRDHUP));
    SHOW(read(server, buffer, 100));
    SHOW(read(server, buffer, 100));
    SHOW(send(client, "a", 1, MSG_NOSIGNAL));
    SHOW(write(server, "unread", 6));
    SHOW(events(client, POLLIN) & POLLIN);
    SHOW(read(client, buffer, 100));
    SHOW(close(client) + close(server) + close(listener));
    SHOW(connect(other, to, len));
    SHOW(events(other, POLLOUT) & (POLLERR | POLLHUP));
    SHOW(getsockopt(other, SOL_SOCKET, SO_ERROR, &value, &(socklen_t){4}) + value);
    SHOW(getsockopt(other, SOL_SOCKET, SO_ERROR, &value, &(socklen_t){4}) + value);
}

static void test_files(void)
{
    int file = open("a", O_RDWR | O_CREAT | O_EXCL, 0644);
    int folder = open(".", O_RDONLY | O_DIRECTORY);
    struct stat status;
    const char *mapped;

    SHOW(open("a", O_RDWR | O_CREAT | O_EXCL, 0644));
    SHOW(open("missing/a", O_RDWR | O_CREAT, 0644));
    SHOW(write(file, "0123456789", 10));
    SHOW(pwrite(file, "ab", 2, 4));
    SHOW(lseek(file, 0, SEEK_CUR));
    SHOW(pwrite(file, "z", 1, 5000));
    SHOW(fsync(file) + fsync(folder));
    SHOW(pread(file, buffer, sizeof(buffer), 0) + buffer[4] + buffer[20]);
    SHOW(ftruncate(file, 8) + fstat(file, &status) + status.st_size);
    SHOW(posix_fallocate(file, 0, 9000) + fstat(file, &status) + status.st_size);
    mapped = mmap(NULL, 8, PROT_READ, MAP_SHARED, file, 0);
    SHOW(pwrite(file, "Q", 1, 0));
    SHOW(mapped[0]);
    SHOW(flock(file, LOCK_EX | LOCK_NB));
    SHOW(flock(open("a", O_RDONLY), LOCK_EX | LOCK_NB));
    SHOW(write(open("a", O_WRONLY | O_APPEND), "end", 3));
    SHOW(write(open("a", O_RDONLY), "x", 1));
    SHOW(mkdir("d", 0755));
    SHOW(mkdir("d", 0755));
    SHOW(renameat(folder, "a", folder, "d/b"));
    SHOW(rename("d", "e"));
    SHOW(rmdir("e"));
    SHOW(stat("a", &status));
    SHOW(stat("e/b", &status) + status.st_size);
    SHOW(open("e", O_WRONLY));
    SHOW(unlink("e/b"));
    SHOW(unlink("e/b"));
    SHOW(write(file, "gone", 4) + fdatasync(file));
    SHOW(rmdir("e"));
}

static void test_time(void)
{
    int timer = timerfd_create(CLOCK_MONOTONIC, 0);
    long start_ns = now_ns(CLOCK_MONOTONIC);
    struct timeval timeout = {0, 5000};
    uint64_t count = 0;
    uint32_t word = 1;

    SHOW(nanosleep(&(struct timespec){0, 5 * MS}, NULL));
    SHOW(nanosleep(&(struct timespec){0, 2000 * MS}, NULL));
    SHOW(select(0, NULL, NULL, NULL, &timeout) + timeout.tv_usec);
    SHOW(timerfd_settime(timer, 0, &(struct itimerspec){{0, 0}, {0, 5 * MS}}, NULL));
    SHOW(read(timer, &count, 8) + (long)count);
    SHOW(syscall(SYS_futex, &word, FUTEX_WAIT_PRIVATE, 2, NULL));
    SHOW(syscall(SYS_futex, &word, FUTEX_WAIT_PRIVATE, 1, &(struct timespec){0, 5 * MS}));
    SHOW(syscall(SYS_futex, &word, FUTEX_WAKE_PRIVATE, 1));
    SHOW(now_ns(CLOCK_MONOTONIC) - start_ns >= 20 * MS);
    SHOW(now_ns(CLOCK_REALTIME) / 1000 / MS > 1600000000);
    SHOW(clock_gettime(999, &(struct timespec){0}));
    SHOW(getrandom(buffer, 100, 0));
    SHOW(read(open("/dev/urandom", O_RDONLY), buffer, 100));
}

static void *write_later(void *descriptor)
{
    (void)usleep(50000);
    return write(*(int *)descriptor, "a", 1) == 1 ? descriptor : NULL;
}

static void test_signal_timers(void)
{
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR2};
    struct itimerspec left;
    timer_t timer;

    SHOW(sigaction(SIGUSR2, &(struct sigaction){.sa_handler = handle}, NULL));
    SHOW(timer_create(CLOCK_MONOTONIC, &event, &timer));
    SHOW(timer_settime(timer, 0, &(struct itimerspec){{0, 5 * MS}, {0, 5 * MS}}, NULL));
    SHOW(pause() + pause());
    SHOW(timer_settime(timer, 0, &(struct itimerspec){{0, 0}, {100, 0}}, NULL));
    SHOW(timer_gettime(timer, &left) + (left.it_value.tv_sec > 50));
    SHOW(timer_delete(timer));
    SHOW(timer_delete(timer));
}

static void test_signals(void)
{
    struct sigaction action = {.sa_handler = handle};
    const struct itimerval often = {{0, 5000}, {0, 5000}};
    pthread_t thread;
    void *result;
    sigset_t set;
    int ends[2];

    SHOW(pipe(ends) + sigaction(SIGALRM, &action, NULL) + sigaction(SIGPIPE, &action, NULL));
    SHOW(setitimer(ITIMER_REAL, &often, NULL));
    SHOW(read(ends[0], buffer, 1));
    SHOW(handled);
    SHOW(poll(NULL, 0, -1));
    SHOW(pause());
    action.sa_flags = SA_RESTART;
    SHOW(sigaction(SIGALRM, &action, NULL) + pthread_create(&thread, NULL, write_later, &ends[1]));
    SHOW(read(ends[0], buffer, 1));
    SHOW(pthread_join(thread, &result) + (result != NULL));
    SHOW(setitimer(ITIMER_REAL, &(struct itimerval){0}, NULL) + close(ends[0]));
    SHOW(write(ends[1], "a", 1));
    SHOW(handled);
    sigemptyset(&set);
    sigaddset(&set, SIGUSR1);
    SHOW(sigprocmask(SIG_BLOCK, &set, NULL));
    SHOW(sigtimedwait(&set, NULL, &(struct timespec){0, MS}));
    SHOW(kill(getpid(), SIGUSR1));
    SHOW(sigtimedwait(&set, NULL, &(struct timespec){1, 0}));
}

static void test_processes(void)
{
    char shell[] = "sh";
    char option[] = "-c";
    char command[] = "echo one two | wc -w; exit 3";
    int status = 0;
    pid_t child;
    int ends[2];

    SHOW(wait(NULL));
    SHOW(pipe(ends));
    child = fork();
    if (child == 0) {
        _exit(write(ends[1], "child", 5) == 5 ? pause() : 1);
    }
    SHOW(close(ends[1]) + read(ends[0], buffer, 100));
    SHOW(waitpid(child, &status, WNOHANG));
    SHOW(kill(child, SIGTERM));
    SHOW(waitpid(child, &status, 0) == child);
    SHOW(WTERMSIG(status));
    SHOW(read(ends[0], buffer, 100));
    SHOW(posix_spawn(&child, "/missing", NULL, NULL, (char *[]){shell, NULL}, environ));
    (void)posix_spawn(&child, "/bin/sh", NULL, NULL, (char *[]){shell, option, command, NULL},
                      environ);
    SHOW(waitpid(child, &status, 0) == child);
    SHOW(WEXITSTATUS(status));
}

int main(int argc, char **argv)
{
    if (argc != 2 || chdir(argv[1]) != 0 || setvbuf(stdout, NULL, _IOLBF, 0) != 0) {
        return 2;
    }
    test_pipes();
    test_epoll();
    test_sockets();
    test_files();
    test_time();
    test_signal_timers();
    test_signals();
    test_processes();
    puts("done");
    return 0;
}
