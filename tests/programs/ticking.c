/* ticking MODE [NAME]: threads that wake up every millisecond (timers.py).
 *
 *   count   each way of waiting prints how often it has woken in two seconds
 *   sleep   it never wakes up
 *   clock   it renews a lease for ever, and measures that with the clock
 *   ticks   it counts ticks instead, so with late timers it holds the lease too long and prints BUG
 *
 * With a NAME, a start also prints BUG if a crash has left that file empty. */
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define LEASE_MS 200

static long now_ms(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void wait_once(const char *way)
{
    pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    pthread_cond_t never = PTHREAD_COND_INITIALIZER;
    struct timespec until;
    int ends[2];

    if (strcmp(way, "condition") == 0) {
        clock_gettime(CLOCK_REALTIME, &until);
        until.tv_sec += (until.tv_nsec + 1000000) / 1000000000;
        until.tv_nsec = (until.tv_nsec + 1000000) % 1000000000;
        pthread_mutex_lock(&lock);
        pthread_cond_timedwait(&never, &lock, &until);
        pthread_mutex_unlock(&lock);
    } else if (strcmp(way, "poll") == 0) {
        poll(NULL, 0, 0);
        poll(NULL, 0, 1);
    } else {
        usleep(strcmp(way, "long") == 0 ? 20000 : 1000);
    }
    if (strcmp(way, "busy") == 0 && pipe(ends) == 0) {
        close(ends[0]);
        close(ends[1]);
    }
}

static void *count(void *way)
{
    int wakeups = 0;

    for (const long end_ms = now_ms() + 2000; now_ms() < end_ms; wakeups++) {
        wait_once(way);
    }
    printf("%s woke %d times\n", (char *)way, wakeups);
    return NULL;
}

static void hold_lease(int counts_ticks)
{
    const long from_ms = now_ms();

    for (int ticks = 0; counts_ticks ? ticks < LEASE_MS : now_ms() < from_ms + LEASE_MS; ticks++) {
        if (now_ms() > from_ms + 2 * LEASE_MS) {
            puts("BUG: the lease has outlasted its term");
        }
        usleep(1000);
    }
}

static void save(const char *name)
{
    const int file = open(name, O_WRONLY | O_CREAT | O_TRUNC, 0600);

    if (write(file, "x", 1) == 1) {
        fsync(file);
    }
    close(file);
}

int main(int argc, char **argv)
{
    static char *ways[] = {"sleep", "condition", "poll", "long", "busy"};
    struct stat status;

    setvbuf(stdout, NULL, _IOLBF, 0);
    if (strcmp(argv[1], "count") == 0) {
        for (int i = 0; i < 5; i++) {
            pthread_create(&(pthread_t){0}, NULL, count, ways[i]);
        }
        return pause();
    }
    if (strcmp(argv[1], "sleep") == 0) {
        return pause();
    }
    if (argc > 2 && stat(argv[2], &status) == 0 && status.st_size == 0) {
        puts("BUG: the file is empty");
    }
    for (puts("ready");;) {
        hold_lease(strcmp(argv[1], "ticks") == 0);
        if (argc > 2) {
            save(argv[2]);
        } else {
            (void)getppid();
        }
    }
}
