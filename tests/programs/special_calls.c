/* special_calls.c - O_ASYNC, named pipes, O_TMPFILE, RENAME_EXCHANGE and inotify, on Linux and in
 * the simulator (kernel.py). usage: special_calls FOLDER */
#define _GNU_SOURCE
#include "show.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>

#define EXCHANGE(one, other) renameat2(AT_FDCWD, one, AT_FDCWD, other, RENAME_EXCHANGE)

static char bytes[1 << 17];
static volatile sig_atomic_t signals;

static void count_signal(int number)
{
    (void)number;
    signals++;
}

/* Has a signal come since the last time? */
static int signalled(void)
{
    const int before = signals;

    signals = 0;
    return before > 0;
}

static int ready(int descriptor)
{
    struct pollfd one = {descriptor, POLLIN | POLLOUT, 0};

    return poll(&one, 1, 0) < 0 ? -1 : one.revents;
}

static int unread(int descriptor)
{
    int count;

    return ioctl(descriptor, FIONREAD, &count) < 0 ? -1 : count;
}

static void put(const char *path, const char *text)
{
    const int file = open(path, O_WRONLY | O_CREAT | O_APPEND, 0644);

    (void)!write(file, text, strlen(text));
    close(file);
}

static void show_file(const char *path)
{
    const int file = open(path, O_RDONLY);
    const ssize_t len = read(file, bytes, 100);
    struct stat status = {0};

    fstat(file, &status);
    printf("%s: %o, %d names, '%.*s'\n", path, status.st_mode, (int)status.st_nlink,
           len < 0 ? 0 : (int)len, bytes);
    close(file);
}

static void test_async_pair(void)
{
    const struct f_owner_ex thread = {F_OWNER_TID, gettid()};
    int ends[2];

    socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends);
    SHOW(ioctl(ends[0], FIOASYNC, BAD));
    SHOW(ioctl(ends[0], FIOASYNC, &(int){1}));
    SHOW(fcntl(ends[0], F_GETFL));
    SHOW(write(ends[1], "without an owner", 1) == 1 && signalled());
    SHOW(fcntl(ends[0], F_SETOWN, NOBODY));
    SHOW(fcntl(ends[0], F_SETOWN, getpid()));
    SHOW(fcntl(ends[0], F_GETOWN) == getpid());
    SHOW(write(ends[1], "more input", 1) == 1 && signalled());
    SHOW(read(ends[0], bytes, 9) == 2 && signalled());
    SHOW(write(ends[0], "output", 1) == 1 && read(ends[1], bytes, 9) == 1 && signalled());
    while (write(ends[0], bytes, 4096) > 0) {
    }
    SHOW(signalled());
    while (read(ends[1], bytes, sizeof(bytes)) > 0) {
    }
    SHOW(signalled());
    SHOW(fcntl(ends[0], F_SETFL, 0));
    SHOW(write(ends[1], "without the flag", 1) == 1 && signalled());
    SHOW(fcntl(ends[0], F_SETFL, O_ASYNC));
    SHOW(fcntl(ends[0], F_SETOWN_EX, &thread));
    SHOW(close(ends[1]) == 0 && signalled());
    close(ends[0]);
}

static void test_async_others(void)
{
    struct sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {0}};
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    const int event = eventfd(0, 0);
    int ends[2];
    int status;

    SHOW(ioctl(event, FIOASYNC, &(int){1}));
    SHOW(fcntl(event, F_SETFL, O_ASYNC) + fcntl(event, F_GETFL));
    (void)!bind(listener, (void *)&address, sizeof(address));
    getsockname(listener, (void *)&address, &(socklen_t){sizeof(address)});
    listen(listener, 5);
    SHOW(fcntl(listener, F_SETFL, O_ASYNC) + fcntl(listener, F_SETOWN, getpid()));
    for (int i = 0; i < 2; i++) {
        SHOW(connect(socket(AF_INET, SOCK_STREAM, 0), (void *)&address, sizeof(address)));
        usleep(20000);
        SHOW(signalled());
    }
    (void)!pipe(ends);
    signal(SIGIO, SIG_DFL);
    const pid_t child = fork();
    if (child == 0) {
        pause();
    }
    setpgid(child, child);
    SHOW(fcntl(ends[0], F_SETFL, O_ASYNC) + fcntl(ends[0], F_SETOWN, -child));
    SHOW(write(ends[1], "to a group", 1));
    SHOW(wait(&status) == child ? status : -1);
}

static void test_fifo_ends(void)
{
    const int epoll = epoll_create1(0);
    struct epoll_event event = {EPOLLIN | EPOLLET, {0}};
    struct stat named;
    struct stat opened;
    int in;
    int out[2];

    SHOW(RAW(mknod, "pipe", S_IFIFO | 0640, 0));
    SHOW(RAW(mknod, "pipe", S_IFIFO | 0640, 0));
    SHOW(mkfifo("missing/pipe", 0600));
    SHOW(mknod("plain", 0600, 0));
    show_file("plain");
    SHOW(open("pipe", O_WRONLY | O_NONBLOCK));
    SHOW(open("pipe", O_RDWR | O_CREAT | O_EXCL, 0600));
    SHOW(open("pipe", O_DIRECTORY));
    in = open("pipe", O_RDONLY | O_NONBLOCK);
    SHOW(epoll_ctl(epoll, EPOLL_CTL_ADD, in, &event));
    SHOW(stat("pipe", &named) + fstat(in, &opened) + opened.st_mode);
    SHOW(named.st_ino == opened.st_ino && named.st_dev == opened.st_dev);
    SHOW(ready(in));
    SHOW(read(in, bytes, 9));
    for (int i = 0; i < 2; i++) {
        out[i] = open("pipe", O_WRONLY | O_NONBLOCK | O_CREAT | O_TRUNC, 0600);
        SHOW(write(out[i], "ab", 2));
        SHOW(epoll_wait(epoll, &event, 1, 0));
        SHOW(epoll_wait(epoll, &event, 1, 0));
    }
    SHOW(unread(out[0]));
    SHOW(close(out[0]) + ready(in));
    SHOW(read(in, bytes, 9));
    SHOW(read(in, bytes, 9));
    SHOW(write(in, "a", 1));
    SHOW(lseek(in, 0, SEEK_SET));
    SHOW(fsync(out[1]));
    SHOW(fcntl(in, F_SETPIPE_SZ, 8192));
    SHOW(write(out[1], bytes, sizeof(bytes)));
    SHOW(ready(out[1]));
    SHOW(close(out[1]) + ready(in));
    SHOW(read(in, bytes, sizeof(bytes)));
    SHOW(read(in, bytes, 9));
    out[0] = open("pipe", O_WRONLY);
    SHOW(ready(in));
    SHOW(write(out[0], "lost", 4) + close(in));
    SHOW(ready(out[0]));
    SHOW(write(out[0], "a", 1));
    close(out[0]);
    in = open("pipe", O_RDWR);
    SHOW(ready(in));
    SHOW(write(in, "own", 3) + read(in, bytes, 9));
    close(in);
}

/* The second open does not wait, and its process is gone before the first one has to return. */
static void test_fifo_waits(void)
{
    struct stat status;
    int end;

    sigaction(SIGALRM, &(struct sigaction){.sa_handler = count_signal}, NULL);
    setitimer(ITIMER_REAL, &(struct itimerval){{0, 20000}, {0, 20000}}, NULL);
    SHOW(open("pipe", O_RDONLY));
    SHOW(open("pipe", O_WRONLY));
    setitimer(ITIMER_REAL, &(struct itimerval){{0, 0}, {0, 0}}, NULL);
    SHOW(open("pipe", O_WRONLY | O_NONBLOCK));
    for (int removes = 0; removes < 2; removes++) {
        if (fork() == 0) {
            while ((end = open("pipe", O_WRONLY | O_NONBLOCK)) < 0) {
                usleep(1000);
            }
            _exit((removes && unlink("pipe") != 0) || write(end, "hello", 5) != 5);
        }
        end = open("pipe", O_RDONLY);
        SHOW(fstat(end, &status) == 0 && S_ISFIFO(status.st_mode));
        SHOW(read(end, bytes, 9));
        SHOW(read(end, bytes, 9));
        close(end);
        wait(NULL);
    }
    mkfifo("pipe", 0600);
    if (fork() == 0) {
        usleep(20000);
        _exit((int)read(open("pipe", O_RDONLY), bytes, 9));
    }
    SHOW(write(open("pipe", O_WRONLY), "abc", 3));
    SHOW(wait(&end) > 0 ? WEXITSTATUS(end) : -1);
}

static int link_unnamed(int file, const char *path)
{
    char link[40];

    snprintf(link, sizeof(link), "/proc/self/fd/%d", file);
    return linkat(AT_FDCWD, link, AT_FDCWD, path, AT_SYMLINK_FOLLOW);
}

static void test_unnamed(void)
{
    const int file = open(".", O_TMPFILE | O_RDWR, 0600);
    const int never = open(".", O_TMPFILE | O_WRONLY | O_EXCL, 0600);
    struct stat before;
    struct stat after;

    SHOW(open(".", O_TMPFILE | O_RDONLY, 0600));
    SHOW(open("plain", O_TMPFILE | O_RDWR, 0600));
    SHOW(open("missing", O_TMPFILE | O_RDWR, 0600));
    SHOW(link_unnamed(never, "never"));
    SHOW(write(file, "unnamed", 7) + fchmod(file, 0640) + fsync(file));
    *(char *)mmap(NULL, 1, PROT_WRITE, MAP_SHARED, file, 0) = 'U';
    SHOW(fstat(file, &before) + before.st_nlink);
    SHOW(link_unnamed(file, "plain"));
    SHOW(link_unnamed(file, "first"));
    SHOW(link_unnamed(file, "second"));
    SHOW(write(file, "!", 1) + close(file) + close(never));
    SHOW(stat("first", &after) == 0 && after.st_ino == before.st_ino);
    show_file("second");
}

static void test_exchange(void)
{
    put("a", "A");
    put("b", "B");
    mkdir("d", 0755);
    put("d/c", "C");
    SHOW(EXCHANGE("a", "missing"));
    SHOW(EXCHANGE("d", "d/c"));
    SHOW(EXCHANGE("first", "second"));
    SHOW(EXCHANGE("a", "b"));
    SHOW(EXCHANGE("a", "d"));
    SHOW(EXCHANGE("a/c", "second"));
    put("a/c", "+");
    show_file("b");
    show_file("d");
    show_file("first");
    show_file("second");
}

static void show_events(int watcher)
{
    const ssize_t len = read(watcher, bytes, sizeof(bytes));
    struct inotify_event event = {0};

    for (ssize_t at = 0; at < len; at += (ssize_t)(sizeof(event) + event.len)) {
        const uint32_t cookie = event.cookie;

        memcpy(&event, bytes + at, sizeof(event));
        printf("event %d %x %.*s%s\n", event.wd, event.mask, (int)event.len,
               bytes + at + sizeof(event), cookie != 0 && cookie == event.cookie ? " (pair)" : "");
    }
}

static void test_inotify(void)
{
    const uint32_t changes = IN_ALL_EVENTS & ~(IN_OPEN | IN_ACCESS | IN_CLOSE_NOWRITE);
    const int watcher = inotify_init1(IN_NONBLOCK);
    const int waiter = (int)RAW(inotify_init, 0);
    int file;

    mkdir("w", 0755);
    SHOW(inotify_init1(1));
    SHOW(inotify_add_watch(watcher, "missing", IN_MODIFY));
    SHOW(inotify_add_watch(watcher, "plain", IN_MODIFY | IN_ONLYDIR));
    SHOW(inotify_add_watch(watcher, "w", 0));
    SHOW(inotify_add_watch(1, "w", IN_MODIFY));
    SHOW(inotify_add_watch(watcher, "w", changes));
    SHOW(inotify_add_watch(watcher, "/etc", IN_CREATE));
    SHOW(ready(watcher));
    SHOW(read(watcher, bytes, sizeof(bytes)));
    file = open("w/a", O_RDWR | O_CREAT, 0644);
    SHOW(write(file, "a", 1) + write(file, "b", 1) + ftruncate(file, 1) + fchmod(file, 0600));
    SHOW(close(file) + ready(watcher));
    SHOW(unread(watcher));
    SHOW(read(watcher, bytes, 20));
    SHOW(inotify_add_watch(watcher, "w/a", IN_MOVE_SELF | IN_DELETE_SELF));
    SHOW(rename("w/a", "w/b") + mkdir("w/d", 0755) + unlink("w/b"));
    show_events(watcher);
    SHOW(inotify_rm_watch(watcher, 1));
    SHOW(inotify_rm_watch(watcher, 1));
    show_events(watcher);
    SHOW(inotify_add_watch(waiter, "w", IN_CLOSE_WRITE));
    if (fork() == 0) {
        usleep(20000);
        _exit(open("w/at-exit", O_WRONLY | O_CREAT, 0644) < 0);
    }
    show_events(waiter);
    wait(NULL);
}

int main(int argc, char **argv)
{
    setvbuf(stdout, NULL, _IOLBF, 0);
    umask(022);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGIO, count_signal);
    if (argc != 2 || chdir(argv[1]) != 0) {
        return 2;
    }
    test_async_pair();
    test_async_others();
    test_fifo_ends();
    test_fifo_waits();
    test_unnamed();
    test_exchange();
    test_inotify();
    puts("done");
    return getchar() != EOF;
}
