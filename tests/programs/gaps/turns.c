/* turns HOW: small programs whose result depends on when their threads get a turn. */
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_spinlock_t spin;
static _Atomic int ready;
static const char *how;
static char order[200];
static _Atomic int length;

static long now_ns(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000000000 + now.tv_nsec;
}

static void *release(void *unused)
{
    pthread_spin_lock(&spin);
    usleep(50000);
    ready = 1;
    pthread_spin_unlock(&spin);
    return unused;
}

/* Wait for the other thread without any call that sleeps. */
static void loop(void)
{
    usleep(1000);
    while (!ready) {
        if (strcmp(how, "mutex") == 0) {
            pthread_mutex_lock(&mutex);
            pthread_mutex_unlock(&mutex);
        } else if (strcmp(how, "spin") == 0) {
            pthread_spin_lock(&spin);
        } else {
            (void)now_ns();
        }
    }
}

static void *note_turns(void *name)
{
    for (int i = 0; i < 40; i++) {
        if (strcmp(how, "noisy") == 0) {
            (void)stat("/absent", &(struct stat){0});
            close(open("/etc/passwd", O_RDONLY));
            printf("%ld\nof two lines\n", now_ns());
        }
        order[length++] = *(char *)name;
        (void)(i % 8 == 0 ? usleep(1000) : getppid());
    }
    return NULL;
}

int main(int argc, char **argv)
{
    pthread_t other;

    how = argv[argc - 1];
    pthread_spin_init(&spin, 0);
    if (strcmp(how, "noisy") == 0 || strcmp(how, "silent") == 0) {
        pthread_create(&other, NULL, note_turns, "a");
        note_turns("b");
    } else {
        pthread_create(&other, NULL, release, NULL);
        loop();
    }
    pthread_join(other, NULL);
    printf("done %s at %ld\n", order, now_ns());
    pause();
}
