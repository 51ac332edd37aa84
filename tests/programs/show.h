/* show.h - for programs that print what system calls return, on Linux and in the simulator. */
#ifndef TESTS_PROGRAMS_SHOW_H
#define TESTS_PROGRAMS_SHOW_H

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define SHOW(call) show(#call, (long)(call))
/* Without the C library, which may check the arguments itself or make another call. */
#define RAW(name, ...) syscall(SYS_##name, __VA_ARGS__)
#define MS             1000000L
#define BAD            ((void *)8) /* an address that is never mapped */
#define NOBODY         3999999     /* an id that no process has */

static inline long show(const char *call, long result)
{
    if (result < 0) {
        printf("%.200s: %s\n", call, strerrorname_np(errno));
    } else {
        printf("%.200s: %ld\n", call, result);
    }
    return result;
}

static inline long now_ns(clockid_t clock)
{
    struct timespec now;

    clock_gettime(clock, &now);
    return now.tv_sec * 1000 * MS + now.tv_nsec;
}

#endif
