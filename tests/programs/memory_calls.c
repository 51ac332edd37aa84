/* memory_calls.c - prints the results of calls for shared memory and signalfd. usage: FOLDER */
#define _GNU_SOURCE
#include "show.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>

static void test_mapping(void)
{
    const int file = open("mapped", O_RDWR | O_CREAT, 0644);
    char text[8] = "";
    char *at;

    SHOW(ftruncate(file, 10000));
    at = mmap(NULL, 20000, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    memcpy(at + 4094, "mapped", 6);
    SHOW(pwrite(file, "P", 1, 4096));
    SHOW(pread(file, text, 6, 4094));
    printf("%s %.6s\n", text, at + 4094);
    SHOW(msync(at, 20000, MS_SYNC));
    SHOW(msync(at + 1, 1, MS_SYNC));
    SHOW(madvise(at + 4096, 4096, MADV_REMOVE));
    SHOW(strlen(at + 4094));
    SHOW(ftruncate(file, 4095));
    SHOW(fsync(file));
    SHOW(mmap(NULL, 1, PROT_WRITE, MAP_SHARED, open("mapped", O_RDONLY), 0));
}

static void test_segments(void)
{
    const int id = shmget(IPC_PRIVATE, 100, 0600);
    char *at = shmat(id, NULL, 0);
    struct shmid_ds status;
    struct stat folder;

    SHOW(shmctl(id, IPC_RMID, NULL));
    if (fork() == 0) {
        _exit(*(char *)shmat(id, NULL, 0) = 7);
    }
    wait(NULL);
    SHOW(*at);
    SHOW(shmctl(id, IPC_STAT, &status));
    SHOW(status.shm_nattch);
    SHOW(status.shm_segsz);
    SHOW(status.shm_cpid == getpid());
    SHOW(status.shm_ctime <= time(NULL) + 1 && status.shm_ctime > time(NULL) - 100);
    SHOW(shmctl(id, IPC_STAT, BAD));
    SHOW(shmdt(at));
    SHOW(shmctl(id, IPC_STAT, &status));
    SHOW(shmget(IPC_PRIVATE, 0, 0600));
    SHOW(stat("/dev/shm", &folder) == 0 ? folder.st_mode & 07777 : 0);
}

static void signal_later(int number)
{
    if (fork() == 0) {
        usleep(20000);
        _exit(kill(getppid(), number));
    }
}

static void test_signalfd(void)
{
    const int epoll = epoll_create1(0);
    struct epoll_event event = {EPOLLIN | EPOLLET};
    struct signalfd_siginfo info[2];
    sigset_t set;
    int fd;

    sigemptyset(&set);
    sigaddset(&set, SIGURG);
    sigaddset(&set, SIGUSR1);
    sigprocmask(SIG_BLOCK, &set, NULL);
    SHOW(RAW(signalfd, -1, &set, 7));
    SHOW(signalfd(-1, &set, 1));
    SHOW(signalfd(epoll, &set, 0));
    fd = signalfd(-1, &set, SFD_NONBLOCK);
    SHOW(read(fd, info, sizeof(info)));
    SHOW(read(fd, info, 1));
    SHOW(write(fd, info, sizeof(info)));
    SHOW(epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event));
    signal_later(SIGURG);
    SHOW(epoll_wait(epoll, &event, 1, 10000));
    SHOW(event.events);
    wait(NULL);
    epoll_wait(epoll, &event, 1, 0); /* in the model, even an ignored SIGCHLD is an edge */
    SHOW(epoll_wait(epoll, &event, 1, 0));
    if (fork() == 0) { /* a child sees its own signals */
        _exit(poll(&(struct pollfd){fd, POLLIN}, 1, 0) != 0 && kill(getppid(), SIGTERM) == 0);
    }
    while (wait(NULL) > 0) {
    }
    raise(SIGUSR1);
    SHOW(epoll_wait(epoll, &event, 1, 0));
    SHOW(read(fd, info, sizeof(info)));
    SHOW(info[0].ssi_signo * 100 + info[1].ssi_signo);
    sigdelset(&set, SIGURG);
    SHOW(RAW(signalfd, fd, &set, 8) == fd);
    raise(SIGURG);
    SHOW(poll(&(struct pollfd){fd, POLLIN}, 1, 0));
    fcntl(fd, F_SETFL, 0);
    signal_later(SIGUSR1);
    SHOW(read(fd, info, sizeof(info)));
    SHOW(info[0].ssi_pid == (unsigned)wait(NULL));
}

int main(int count, char **words)
{
    setvbuf(stdout, NULL, _IOLBF, 0);
    SHOW(count == 2 ? chdir(words[1]) : -1);
    test_mapping();
    test_segments();
    test_signalfd();
    puts("done");
}
