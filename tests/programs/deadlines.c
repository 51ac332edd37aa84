/* deadlines.c - waits for 10 s in several ways, and prints when each wait has ended. */
#define _GNU_SOURCE
#include "show.h"

#include <linux/futex.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <sys/timerfd.h>

static const char *const ways[] = {
    "sleep", "futex", "timerfd", "timer", "relative-sleep", "relative-timerfd", "monotonic-futex"};
static sigset_t alarms;

static struct timespec deadline(clockid_t clock)
{
    struct timespec time;

    clock_gettime(clock, &time);
    time.tv_sec += 10;
    return time;
}

static long wait_by_timerfd(int flags, struct timespec time)
{
    const int timer = timerfd_create(CLOCK_REALTIME, 0);
    uint64_t count;

    (void)timerfd_settime(timer, flags, &(struct itimerspec){.it_value = time}, NULL);
    return read(timer, &count, sizeof(count));
}

static long wait_by(uintptr_t way)
{
    const struct timespec wall = deadline(CLOCK_REALTIME);
    const struct timespec monotonic = deadline(CLOCK_MONOTONIC);
    const struct timespec period = {10, 0};
    uint32_t word = 0;
    timer_t timer;

    switch (way) {
    case 0:
        return clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &wall, NULL);
    case 1:
        return RAW(futex, &word, FUTEX_WAIT_BITSET | FUTEX_CLOCK_REALTIME, 0, &wall, NULL, 1);
    case 2:
        return wait_by_timerfd(TFD_TIMER_ABSTIME, wall);
    case 3:
        (void)timer_create(CLOCK_REALTIME, NULL, &timer);
        (void)timer_settime(timer, TIMER_ABSTIME, &(struct itimerspec){.it_value = wall}, NULL);
        return sigwaitinfo(&alarms, NULL);
    case 4:
        return clock_nanosleep(CLOCK_REALTIME, 0, &period, NULL);
    case 5:
        return wait_by_timerfd(0, period);
    default:
        return RAW(futex, &word, FUTEX_WAIT_BITSET, 0, &monotonic, NULL, 1);
    }
}

static void *measure(void *way)
{
    const long start_ns = now_ns(CLOCK_MONOTONIC);

    (void)wait_by((uintptr_t)way);
    printf("%s %ld\n", ways[(uintptr_t)way],
           ((now_ns(CLOCK_MONOTONIC) - start_ns) / MS + 500) / 1000);
    return NULL;
}

int main(void)
{
    pthread_t thread;

    sigemptyset(&alarms);
    sigaddset(&alarms, SIGALRM);
    (void)sigprocmask(SIG_BLOCK, &alarms, NULL);
    for (uintptr_t way = 0; way < sizeof(ways) / sizeof(ways[0]); way++) {
        (void)pthread_create(&thread, NULL, measure, (void *)way);
    }
    return pause();
}
