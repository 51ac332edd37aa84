/* process_calls.c - like syscalls.c, for processes, signals and the waits between processes. */
#define _GNU_SOURCE
#include "show.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/wait.h>

#define PAGE 4096

static int channel[2];
static volatile sig_atomic_t handled;

static void handle(int number)
{
    handled = number;
}

static void tell(void)
{
    if (write(channel[1], "a", 1) != 1) {
        _exit(9);
    }
}

/* Has a process called `tell` within so many milliseconds? */
static long hear(int timeout_ms)
{
    char byte;

    if (poll(&(struct pollfd){.fd = channel[0], .events = POLLIN}, 1, timeout_ms) != 1) {
        return 0;
    }
    return read(channel[0], &byte, 1);
}

/* Run `body` in a child, and wait until that has called `tell`. */
static pid_t start(void (*body)(void))
{
    pid_t child = fork();

    if (child == 0) {
        body();
        _exit(0);
    }
    (void)hear(-1);
    return child;
}

static long status_of(pid_t id, int options)
{
    int status;

    return waitpid(id, &status, options) <= 0 ? -1 : status;
}

static void idle(void)
{
    tell();
    (void)pause();
}

static void lead_group(void)
{
    (void)setpgid(0, 0);
    idle();
}

static void test_errors(void)
{
    const siginfo_t queued = {.si_code = SI_QUEUE};
    siginfo_t info;
    sigset_t set;
    pid_t child;

    SHOW(RAW(wait4, -1, NULL, 0x100, NULL));
    SHOW(waitid(P_ALL, 0, &info, WEXITED));
    SHOW(waitid(P_ALL, 0, &info, 0));
    SHOW(kill(NOBODY, SIGKILL));
    SHOW(kill(-NOBODY, SIGKILL));
    SHOW(kill(getpid(), 65));
    SHOW(RAW(tkill, NOBODY, SIGKILL));
    SHOW(RAW(tkill, 0, SIGKILL));
    SHOW(RAW(tgkill, NOBODY, gettid(), SIGKILL));
    SHOW(RAW(rt_sigqueueinfo, NOBODY, SIGKILL, &queued));
    SHOW(RAW(rt_tgsigqueueinfo, getpid(), gettid(), SIGKILL, BAD));
    SHOW(sigemptyset(&set) + RAW(rt_sigsuspend, &set, 4));
    SHOW(RAW(rt_sigsuspend, NULL, 8));
    SHOW(RAW(rt_sigtimedwait, &set, NULL, NULL, 4));
    SHOW(RAW(rt_sigtimedwait, BAD, NULL, NULL, 8));
    SHOW(RAW(rt_sigtimedwait, &set, NULL, &(struct timespec){-1, 0}, 8));
    SHOW(RAW(rt_sigaction, SIGCHLD, BAD, NULL, 8));
    SHOW(RAW(clone, CLONE_SIGHAND, NULL, NULL, NULL, 0));
    SHOW(RAW(execve, "/missing", NULL, NULL));
    SHOW(RAW(execve, BAD, NULL, NULL));
    child = (pid_t)syscall(SYS_fork);
    if (child == 0) {
        (void)RAW(exit, RAW(set_tid_address, NULL) == getpid() ? 7 : 1);
    }
    SHOW(waitid(P_PID, (id_t)child, &info, WEXITED | WNOWAIT) + info.si_status);
    SHOW(status_of(child, 0));
    child = vfork(); /* NOLINT: the call is under test */
    if (child == 0) {
        _exit(5);
    }
    SHOW(status_of(child, 0));
}

static void *wait_for_signal(void *result)
{
    sigset_t none;

    sigemptyset(&none);
    *(int *)result = sigsuspend(&none) < 0 ? handled : 0;
    return NULL;
}

static void test_thread_signals(void)
{
    pthread_t thread;
    siginfo_t info;
    sigset_t set;
    int result = 0;

    SHOW(sigemptyset(&set) + sigaddset(&set, SIGUSR1) + sigprocmask(SIG_BLOCK, &set, NULL));
    SHOW(sigaction(SIGUSR1, &(struct sigaction){.sa_handler = handle}, NULL));
    SHOW(pthread_create(&thread, NULL, wait_for_signal, &result) + usleep(5000));
    SHOW(pthread_kill(thread, SIGUSR1));
    SHOW(pthread_join(thread, NULL) == 0 ? result : 0);
    SHOW(sigqueue(getpid(), SIGUSR1, (union sigval){.sival_int = 5}));
    SHOW(sigwaitinfo(&set, &info) == SIGUSR1 ? info.si_int : 0);
}

static void test_groups(void)
{
    const pid_t leader = start(lead_group);
    const pid_t member = start(idle);
    const pid_t other = start(idle);

    SHOW(setpgid(member, leader));
    SHOW(kill(-leader, SIGKILL));
    SHOW(status_of(-leader, 0) + status_of(-leader, 0));
    SHOW(status_of(-leader, 0));
    SHOW(waitpid(other, NULL, WNOHANG));
    SHOW(RAW(tkill, other, SIGKILL) + status_of(other, 0));
}

static void answer_after_stop(void)
{
    (void)setpgid(0, 0);
    tell();
    (void)raise(SIGSTOP);
    idle();
}

/* Its group has no parent in its session. */
static void stop_as_orphan(void)
{
    (void)setsid();
    (void)raise(SIGTSTP);
    tell();
}

static void test_stops(void)
{
    const pid_t child = start(answer_after_stop);
    siginfo_t info;
    sigset_t set;

    SHOW(status_of(child, WUNTRACED));
    SHOW(waitpid(child, NULL, WUNTRACED | WNOHANG));
    SHOW(hear(30));
    SHOW(kill(child, SIGCONT));
    SHOW(status_of(child, WCONTINUED) + hear(-1));
    SHOW(sigemptyset(&set) + sigaddset(&set, SIGCHLD) + sigprocmask(SIG_BLOCK, &set, NULL));
    SHOW(kill(-child, SIGTSTP));
    SHOW(sigwaitinfo(&set, NULL));
    SHOW(waitid(P_PGID, (id_t)child, &info, WSTOPPED | WNOWAIT) == 0 && info.si_pid == child);
    SHOW(info.si_code * 100 + info.si_status + status_of(child, WUNTRACED));
    SHOW(sigaction(SIGCHLD, &(struct sigaction){.sa_handler = handle, .sa_flags = SA_NOCLDSTOP},
                   NULL));
    SHOW(kill(child, SIGCONT) + kill(child, SIGSTOP));
    SHOW(status_of(child, WUNTRACED));
    SHOW(sigtimedwait(&set, NULL, &(struct timespec){0, 10 * MS}));
    SHOW(kill(child, SIGTERM) + usleep(10000));
    SHOW(waitpid(child, NULL, WNOHANG));
    SHOW(kill(child, SIGCONT));
    SHOW(status_of(child, 0));
    SHOW(status_of(start(stop_as_orphan), WUNTRACED));
}

static int death_signal;

static void await_death(void)
{
    int number = 0;

    (void)prctl(PR_SET_PDEATHSIG, (long)death_signal);
    (void)prctl(PR_GET_PDEATHSIG, &number);
    if (number == death_signal) {
        idle();
    }
}

static void leave_child(void)
{
    if (fork() == 0) {
        await_death();
    }
    (void)pause();
}

static void test_orphans(void)
{
    SHOW(prctl(PR_SET_PDEATHSIG, 65L));
    SHOW(prctl(PR_SET_CHILD_SUBREAPER, 1L));
    for (death_signal = SIGKILL; death_signal <= SIGTERM; death_signal += SIGTERM - SIGKILL) {
        const pid_t child = start(leave_child);

        SHOW(kill(child, SIGHUP));
        SHOW(status_of(child, 0));
        SHOW(status_of(-1, 0));
    }
}

/* ---- waits between processes ---- */

struct shared {
    sem_t semaphore;
    pthread_mutex_t mutex;
};
static struct shared *shared;
static int memory;

/* At another address than in the parent, as after execve. */
static void post_elsewhere(void)
{
    char *pages = mmap(NULL, 2L * PAGE, PROT_READ | PROT_WRITE, MAP_SHARED, memory, 0);
    struct shared *own = (void *)(pages + PAGE);

    (void)pthread_mutex_lock(&own->mutex);
    tell();
    (void)usleep(10000);
    (void)sem_post(&own->semaphore);
    (void)usleep(10000);
}

static void test_shared_memory(void)
{
    pthread_mutexattr_t robust;
    pid_t child;

    memory = memfd_create("shared", 0);
    SHOW(ftruncate(memory, 2L * PAGE));
    shared = mmap(NULL, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED, memory, PAGE);
    SHOW(pthread_mutexattr_init(&robust) + pthread_mutexattr_setpshared(&robust, 1) +
         pthread_mutexattr_setrobust(&robust, PTHREAD_MUTEX_ROBUST));
    SHOW(pthread_mutex_init(&shared->mutex, &robust) + sem_init(&shared->semaphore, 1, 0));
    child = start(post_elsewhere);
    SHOW(sem_wait(&shared->semaphore));
    SHOW(pthread_mutex_lock(&shared->mutex));
    SHOW(status_of(child, 0));
}

static int lock_command; /* of fcntl, or 0 for flock */

static int lock(int file, short type, off_t byte)
{
    if (lock_command == 0) {
        return flock(file, type == F_UNLCK ? LOCK_UN : LOCK_EX);
    }
    return fcntl(file, lock_command, &(struct flock){.l_type = type, .l_start = byte, .l_len = 1});
}

static void hold_locks(void)
{
    int file = open("lock", O_RDWR);

    (void)lock(file, F_WRLCK, 0);
    tell();
    (void)usleep(10000);
    (void)lock(file, F_UNLCK, 0);
    (void)pause();
}

static void hold_until_exit(void)
{
    (void)lock(open("lock", O_RDWR), F_WRLCK, 0);
    tell();
    (void)usleep(10000);
}

static void hold_and_want(void)
{
    int file = open("lock", O_RDWR);

    (void)lock(file, F_WRLCK, 1);
    tell();
    _exit(lock(file, F_WRLCK, 0) == 0 ? 0 : errno);
}

static void test_locks(void)
{
    static const int commands[] = {0, F_OFD_SETLKW, F_SETLKW};
    const int file = open("lock", O_RDWR | O_CREAT, 0644);
    pid_t child;
    int error;

    SHOW(flock(file, LOCK_SH | LOCK_EX));
    SHOW(flock(999, LOCK_EX));
    for (int i = 0; i < 3; i++) {
        lock_command = commands[i];
        child = start(hold_locks);
        SHOW(lock(file, F_WRLCK, 0));
        SHOW(lock(file, F_UNLCK, 0) + kill(child, SIGKILL));
        SHOW(status_of(child, 0));
        child = start(hold_until_exit);
        SHOW(lock(file, F_WRLCK, 0));
        SHOW(lock(file, F_UNLCK, 0) + status_of(child, 0));
    }
    SHOW(lock(file, F_WRLCK, 0));
    child = start(hold_and_want);
    error = lock(file, F_WRLCK, 1) == 0 ? 0 : errno; /* one of the two finds the deadlock */
    SHOW(close(file) + error + (status_of(child, 0) >> 8));
}

/* Errors of calls on files that the random sequences do not reach. */
static void test_file_errors(void)
{
    const int file = open("lock", O_RDONLY);
    char text[8];

    SHOW(dup2(999, 70));
    SHOW(RAW(readv, file, BAD, 1));
    SHOW(RAW(preadv, file, NULL, 0, -1L, 0));
    SHOW(RAW(pwritev, file, &(struct iovec){text, 1}, 1, 0L, 0));
    SHOW(readlinkat(999, "a", text, sizeof(text)));
    SHOW(RAW(fstatfs, file, BAD));
    SHOW(RAW(mprotect, BAD, PAGE, PROT_READ | PROT_WRITE));
    SHOW(fchmod(file, 0600));
    SHOW(fchmod(999, 0600));
    SHOW(link("/missing/a", "/missing/b"));
    SHOW(linkat(999, "a", 999, "b", 0));
    SHOW(symlink("/missing/a", "/missing/b"));
    SHOW(symlinkat("a", 999, "b"));
}

int main(int argc, char **argv)
{
    if (argc != 2 || chdir(argv[1]) != 0 || setvbuf(stdout, NULL, _IOLBF, 0) != 0 ||
        pipe(channel) != 0 || signal(SIGHUP, SIG_DFL) == SIG_ERR ||
        signal(SIGTSTP, SIG_DFL) == SIG_ERR) {
        return 2;
    }
    test_errors();
    test_thread_signals();
    test_groups();
    test_stops();
    test_orphans();
    test_shared_memory();
    test_locks();
    test_file_errors();
    puts("done");
    return 0;
}
