/* time_calls.c - like syscalls.c, for clocks, timers, futexes and the machine. */
#define _GNU_SOURCE
#include "show.h"

#include <asm/prctl.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/times.h>
#include <sys/utsname.h>

static const struct timespec brief = {0, MS};
static const struct timespec wrong = {0, 1000 * MS};
static volatile sig_atomic_t handled;

static void handle(int number)
{
    handled = number;
}

static void test_clocks(void)
{
    static const int ids[] = {0, 1, 2, 3, 4, 5, 6, 7, 10, 11, 12, 999, -1};
    struct timespec spec;
    struct timeval day;
    time_t seconds;
    int timer;

    for (size_t i = 0; i < sizeof(ids) / sizeof(ids[0]); i++) {
        SHOW(ids[i] + 1);
        SHOW(RAW(clock_gettime, ids[i], &spec));
        SHOW(RAW(clock_getres, ids[i], NULL));
        SHOW(ids[i] == 2 ? 0 : RAW(clock_nanosleep, ids[i] < 0 ? 999 : ids[i], 0, &brief, NULL));
        SHOW(RAW(timer_create, ids[i] < 0 ? 999 : ids[i], NULL, &timer));
        SHOW(RAW(timerfd_create, ids[i], 0));
    }
    SHOW(RAW(clock_gettime, CLOCK_MONOTONIC, NULL));
    SHOW(RAW(clock_getres, CLOCK_MONOTONIC, BAD));
    SHOW(RAW(gettimeofday, BAD, NULL));
    SHOW(RAW(gettimeofday, &day, BAD));
    SHOW(RAW(time, BAD));
    SHOW(RAW(time, &seconds) == seconds);
    SHOW(RAW(gettimeofday, &day, NULL) + (day.tv_sec - seconds < 60 && day.tv_usec < MS));
    SHOW(gettimeofday(&day, NULL) + (day.tv_sec - seconds < 60 && day.tv_usec < MS));
    SHOW(now_ns(CLOCK_REALTIME) / 1000 >= day.tv_sec * MS + day.tv_usec);
    SHOW(time(&seconds) == seconds && seconds - day.tv_sec < 60 && day.tv_sec - seconds < 2);
    SHOW(RAW(nanosleep, &brief, NULL));
    SHOW(RAW(nanosleep, NULL, NULL));
    SHOW(RAW(nanosleep, &wrong, NULL));
    SHOW(RAW(clock_nanosleep, CLOCK_REALTIME, TIMER_ABSTIME, &brief, NULL));
    SHOW(RAW(clock_nanosleep, CLOCK_REALTIME, 0, BAD, NULL));
}

static void test_cpu_time(void)
{
    const long start_ns = now_ns(CLOCK_PROCESS_CPUTIME_ID);
    struct rusage usage;
    clockid_t own;

    SHOW(usleep(200000) + (now_ns(CLOCK_PROCESS_CPUTIME_ID) - start_ns < 100 * MS));
    SHOW(pthread_getcpuclockid(pthread_self(), &own) + (now_ns(own) < start_ns + 100 * MS));
    SHOW(clock_getcpuclockid(getpid(), &own) + (now_ns(own) >= start_ns));
    SHOW(clock_getcpuclockid(NOBODY, &own));
    SHOW(sigaction(SIGPROF, &(struct sigaction){.sa_handler = handle}, NULL));
    SHOW(setitimer(ITIMER_PROF, &(struct itimerval){{0, 0}, {0, 20000}}, NULL));
    while (handled != SIGPROF) {
        (void)now_ns(CLOCK_MONOTONIC);
    }
    SHOW(getrusage(RUSAGE_SELF, &usage) + (usage.ru_utime.tv_usec + usage.ru_stime.tv_usec > 0));
    SHOW(getrusage(5, &usage));
    SHOW(RAW(getrusage, RUSAGE_SELF, NULL));
    SHOW(RAW(times, NULL) != -1);
    SHOW(RAW(times, BAD));
}

static void test_itimers(void)
{
    const struct itimerval later = {{50, 0}, {100, 0}};
    struct itimerval left;
    struct timespec rest = {0};

    SHOW(setitimer(9, &later, NULL));
    SHOW(getitimer(9, &left));
    SHOW(RAW(getitimer, ITIMER_REAL, NULL));
    SHOW(RAW(setitimer, ITIMER_REAL, BAD, NULL));
    SHOW(setitimer(ITIMER_REAL, &(struct itimerval){{0, 0}, {0, MS}}, NULL));
    SHOW(setitimer(ITIMER_VIRTUAL, &later, NULL));
    SHOW(getitimer(ITIMER_VIRTUAL, &left) + left.it_interval.tv_sec + (left.it_value.tv_sec > 90));
    SHOW(alarm(1000));
    SHOW(alarm(0) > 900);
    SHOW(alarm(0));
    SHOW(sigaction(SIGALRM, &(struct sigaction){.sa_handler = handle}, NULL));
    SHOW(setitimer(ITIMER_REAL, &(struct itimerval){{0, 5000}, {0, 5000}}, NULL));
    SHOW(RAW(nanosleep, &(struct timespec){100, 0}, &rest));
    SHOW(setitimer(ITIMER_REAL, &(struct itimerval){0}, NULL) + (rest.tv_sec > 50));
}

static void post(union sigval value)
{
    (void)sem_post(value.sival_ptr);
}

static void test_timers(void)
{
    const struct itimerspec often = {{0, MS}, {0, MS}};
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_value.sival_int = 42};
    struct itimerspec left;
    siginfo_t info;
    sigset_t set;
    timer_t timer;
    sem_t fired;
    int id;

    SHOW(timer_create(CLOCK_MONOTONIC, &event, &timer));
    SHOW(RAW(timer_create, CLOCK_MONOTONIC, &(struct sigevent){.sigev_notify = 9}, &id));
    SHOW(RAW(timer_create, CLOCK_MONOTONIC, BAD, &id));
    SHOW(RAW(timer_create, CLOCK_MONOTONIC, NULL, NULL));
    SHOW(RAW(timer_settime, 999, 0, &often, NULL));
    SHOW(RAW(timer_gettime, -1, &left));
    SHOW(RAW(timer_getoverrun, 999));
    event.sigev_signo = SIGRTMIN;
    SHOW(sigemptyset(&set) + sigaddset(&set, SIGRTMIN) + sigprocmask(SIG_BLOCK, &set, NULL));
    SHOW(RAW(timer_create, CLOCK_MONOTONIC, &event, &id));
    SHOW(RAW(timer_settime, id, 0, NULL, NULL));
    SHOW(RAW(timer_settime, id, 0, &(struct itimerspec){.it_value = wrong}, NULL));
    SHOW(RAW(timer_gettime, id, NULL));
    SHOW(RAW(timer_settime, id, 0, &often, NULL) + usleep(20000));
    SHOW(sigwaitinfo(&set, &info) == SIGRTMIN && info.si_code == SI_TIMER);
    SHOW(info.si_int + (RAW(timer_getoverrun, id) > 5) + RAW(timer_delete, id));
    event = (struct sigevent){.sigev_notify = SIGEV_THREAD, .sigev_value.sival_ptr = &fired};
    event.sigev_notify_function = post;
    SHOW(sem_init(&fired, 0, 0) + timer_create(CLOCK_MONOTONIC, &event, &timer));
    SHOW(timer_settime(timer, 0, &(struct itimerspec){.it_value = brief}, NULL) + sem_wait(&fired));
}

static void test_timerfd(void)
{
    const int timer = timerfd_create(CLOCK_REALTIME, TFD_NONBLOCK);
    const struct itimerspec past = {{100, 0}, {time(NULL) - 250, 0}};
    struct itimerspec left;
    uint64_t count = 0;

    SHOW(timerfd_create(CLOCK_MONOTONIC, 1));
    SHOW(timerfd_settime(timer, 4, &past, NULL));
    SHOW(timerfd_settime(999, 0, &past, NULL));
    SHOW(timerfd_gettime(0, &left));
    SHOW(RAW(timerfd_settime, timer, 0, NULL, NULL));
    SHOW(RAW(timerfd_gettime, timer, NULL));
    SHOW(read(timer, &count, 8));
    SHOW(timerfd_settime(timer, TFD_TIMER_ABSTIME, &past, NULL) + usleep(20000));
    SHOW(read(timer, &count, 8) * 100 + (long)count);
    SHOW(timerfd_gettime(timer, &left) + left.it_interval.tv_sec + (left.it_value.tv_sec <= 50));
}

static uint32_t words[2];

static void *wait_for_word(void *result)
{
    *(long *)result = RAW(futex, words, FUTEX_WAIT_BITSET_PRIVATE, 0, NULL, NULL, 1);
    return NULL;
}

static void test_futexes(void)
{
    pthread_t thread;
    long result = 1;

    SHOW(RAW(futex, words, 99, 0, NULL, NULL, 0));
    SHOW(RAW(futex, words, FUTEX_WAKE | FUTEX_CLOCK_REALTIME, 1, NULL, NULL, 0));
    SHOW(RAW(futex, words, FUTEX_WAKE_BITSET, 1, NULL, NULL, 0));
    SHOW(RAW(futex, words, FUTEX_WAIT_BITSET, 0, NULL, NULL, 0));
    SHOW(RAW(futex, (char *)words + 1, FUTEX_WAKE, 1, NULL, NULL, 0));
    SHOW(RAW(futex, BAD, FUTEX_WAIT, 0, NULL, NULL, 0));
    SHOW(RAW(futex, words, FUTEX_WAIT, 1, &wrong, NULL, 0));
    SHOW(RAW(futex, words, FUTEX_WAIT_BITSET | FUTEX_CLOCK_REALTIME, 0, &brief, NULL, 1));
    SHOW(RAW(futex, words, FUTEX_CMP_REQUEUE, 1, 1, words + 1, 7));
    SHOW(RAW(futex, words, FUTEX_REQUEUE, -1, 1, words + 1, 0));
    SHOW(pthread_create(&thread, NULL, wait_for_word, &result));
    while (RAW(futex, words, FUTEX_CMP_REQUEUE_PRIVATE, 0, 1, words + 1, 0) == 0) {
        (void)sched_yield();
    }
    SHOW(RAW(futex, words, FUTEX_WAKE_PRIVATE, 1, NULL, NULL, 0));
    SHOW(RAW(futex, words + 1, FUTEX_WAKE_BITSET_PRIVATE, 1, NULL, NULL, 2));
    SHOW(RAW(futex, words + 1, FUTEX_WAKE_BITSET_PRIVATE, 1, NULL, NULL, 3));
    SHOW(pthread_join(thread, NULL) + result);
}

static void test_machine(void)
{
    cpu_set_t set;
    struct utsname names;
    struct sysinfo info;
    unsigned long base;
    unsigned processor;

    SHOW(RAW(getrandom, &base, 8, 0x80));
    SHOW(RAW(getrandom, &base, 8, GRND_RANDOM | GRND_INSECURE));
    SHOW(RAW(getrandom, NULL, 8, 0));
    SHOW(RAW(getrandom, NULL, 0, GRND_NONBLOCK));
    SHOW(uname(&names) + (strcmp(names.sysname, "Linux") == 0));
    SHOW(RAW(uname, NULL));
    SHOW(sysinfo(&info) + (info.totalram > 0));
    SHOW(RAW(sysinfo, NULL));
    SHOW(RAW(getcpu, &processor, NULL, NULL));
    SHOW(RAW(getcpu, NULL, BAD, NULL));
    SHOW(sched_getaffinity(0, sizeof(set), &set) + sched_setaffinity(0, sizeof(set), &set));
    SHOW(sched_getaffinity(NOBODY, sizeof(set), &set));
    SHOW(sched_setaffinity(NOBODY, sizeof(set), &set));
    SHOW(RAW(sched_getaffinity, 0, sizeof(set) - 1, &set));
    SHOW(RAW(sched_getaffinity, 0, sizeof(set), NULL));
    SHOW(sched_setaffinity(0, sizeof(set), &(cpu_set_t){0}));
    SHOW(sched_yield());
    SHOW(RAW(arch_prctl, ARCH_GET_FS, &base));
    SHOW(RAW(arch_prctl, 0, 0));
    SHOW(prctl(9999));
    SHOW(prctl(PR_SET_DUMPABLE, 5L));
    SHOW(RAW(getpriority, 9, 0));
    SHOW(RAW(getpriority, PRIO_PROCESS, NOBODY));
    SHOW(setpriority(PRIO_PROCESS, NOBODY, 19));
    SHOW(setpriority(PRIO_PROCESS, 0, 99) + getpriority(PRIO_PROCESS, 0));
}

static void test_descriptors(void)
{
    int ends[2];
    int one = 1;
    char link[40] = "";

    SHOW(RAW(pipe2, ends, 1));
    SHOW(RAW(pipe, BAD));
    SHOW(socketpair(AF_INET, SOCK_STREAM, 0, ends));
    SHOW(socketpair(AF_UNIX, SOCK_STREAM | 0x100, 0, ends));
    SHOW(socketpair(AF_UNIX, SOCK_STREAM, 6, ends));
    SHOW(eventfd(0, 0x40));
    SHOW(RAW(eventfd, 1));
    SHOW(RAW(pipe, ends) + fcntl(ends[0], F_GETPIPE_SZ));
    SHOW(dup2(ends[0], 60) + readlink("/proc/self/fd/60", link, 6) + !strcmp(link, "pipe:["));
    SHOW(dup2(eventfd(0, 0), 60) + readlinkat(AT_FDCWD, "/proc/self/fd/60", link, sizeof(link)));
    SHOW(RAW(readlink, "/proc/self/fd/60", link, 0));
    SHOW(RAW(readlink, "/proc/self/fd/60", BAD, 9));
    SHOW(fcntl(ends[0], 9999));
    SHOW(fcntl(999, F_SETLK, &(struct flock){0}));
    SHOW(fcntl(ends[0], F_DUPFD_CLOEXEC, 70) + fcntl(70, F_GETFD));
    SHOW(ioctl(70, FIONBIO, BAD));
    SHOW(ioctl(70, TIOCGWINSZ, &(struct winsize){0}));
    SHOW(ioctl(70, FIONBIO, &one) + read(ends[0], &one, 1));
    SHOW(dup(999));
    SHOW(dup3(ends[1], ends[1], 0));
    SHOW(dup3(ends[1], 71, O_CLOEXEC) + close(ends[1]) + close(dup(71)));
    SHOW(RAW(close_range, 71, 70, 0));
    SHOW(RAW(close_range, 71, 71, 1));
    SHOW(RAW(close_range, 71, 99, 0) + read(70, &one, 1));
}

int main(void)
{
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    test_clocks();
    test_cpu_time();
    test_itimers();
    test_timers();
    test_timerfd();
    test_futexes();
    test_descriptors();
    test_machine();
    puts("done");
    return 0;
}
