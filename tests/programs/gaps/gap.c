/* gap HOW: two threads on their own timers add to a counter. Between reading and writing it, they
 * make a system call (call), or only leave their critical section (locks). With `safe`, they hold
 * the mutex during the call. */
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int counter;
static int ends[2];

static void *add(void *how)
{
    const int leaves = strcmp(how, "safe") != 0;
    unsigned noise;

    for (int i = 0; i < 100 && getrandom(&noise, sizeof(noise), 0) > 0; i++) {
        int seen;

        usleep(1000 + noise % 40000);
        pthread_mutex_lock(&mutex);
        seen = counter;
        if (leaves) {
            pthread_mutex_unlock(&mutex);
        }
        if (strcmp(how, "locks") != 0 && write(ends[1], "x", 1) != 1) {
            perror("write");
        }
        if (leaves) {
            pthread_mutex_lock(&mutex);
        }
        if (counter != seen) {
            puts("LOST");
        }
        counter = seen + 1;
        pthread_mutex_unlock(&mutex);
    }
    return NULL;
}

int main(int argc, char **argv)
{
    pthread_t other;

    if (argc != 2 || pipe(ends) != 0) {
        return 2;
    }
    puts("adding");
    pthread_create(&other, NULL, add, argv[1]);
    add(argv[1]);
    pause();
}
