/* blocks HOW: three threads work without a system call or a pthread lock inside their steps. Build
 * it with the manual's flags for basic blocks. It prints LOST if it notices a race.
 *
 * `tickets` and `stack` have races, and `tickets-safe` and `stack-safe` do not. The modes that
 * begin with `lock` protect the racy tickets with a spin lock. The others end with "done". */
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define THREADS 3
#define ROUNDS  60
#define NUMBERS 2000000

struct item {
    struct item *next;
};

static const char *how;
static atomic_int tickets, busy, ready;
static struct item *_Atomic top;
static atomic_uint work;

static bool is(const char *name)
{
    return strcmp(how, name) == 0;
}

/* The race is at a varying depth of the thread's turn. */
static void compute(int rounds)
{
    while (rounds-- > 0) {
        work++;
    }
}

/* Check, then act: two threads can both see the only ticket. */
static void use_ticket(bool safe)
{
    int none = 0;
    int one = 1;

    if (tickets <= 0) {
        atomic_compare_exchange_strong(&tickets, &none, 1);
    } else if (safe) {
        atomic_compare_exchange_strong(&tickets, &one, 0);
    } else {
        tickets--;
    }
    if (tickets < 0) {
        puts("LOST");
    }
}

/* An item is published before it is complete. */
static void use_stack(bool safe)
{
    static struct item bottom;
    struct item *item = calloc(1, sizeof(*item));
    struct item *below = top;

    if (below != NULL && below->next == NULL) {
        puts("LOST");
    }
    do {
        item->next = !safe ? NULL : below != NULL ? below : &bottom;
    } while (!atomic_compare_exchange_strong(&top, &below, item));
    if (!safe) {
        item->next = below != NULL ? below : &bottom;
    }
}

static void use_lock(void)
{
    const bool pauses = is("lock-pause");
    const unsigned step = is("lock-counting") ? 1 : 0;
    volatile unsigned rounds = 0;

    while (atomic_exchange(&busy, 1) != 0) {
        rounds += step;
        if (pauses) {
            __builtin_ia32_pause();
        }
    }
    use_ticket(false);
    busy = 0;
}

static void *take_steps(void *unused)
{
    for (int i = 0; i < ROUNDS; i++) {
        usleep(2000 + work % 7 * 3000);
        compute(i * 50);
        if (strncmp(how, "lock", 4) == 0) {
            use_lock();
        } else {
            (how[0] == 't' ? use_ticket : use_stack)(strstr(how, "safe") != NULL);
        }
    }
    return unused;
}

static long now_us(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static int compare(const void *one, const void *other)
{
    return *(const int *)one < *(const int *)other ? -1 : *(const int *)one > *(const int *)other;
}

static void sort(void)
{
    static int numbers[NUMBERS];

    for (int i = 0; i < NUMBERS; i++) {
        numbers[i] = rand();
    }
    qsort(numbers, NUMBERS, sizeof(*numbers), compare);
}

static void *become_ready(void *unused)
{
    usleep(is("wait-access") ? 1000 : 50000); /* that loop is never slowed down */
    while (is("wait-never")) {
        pause();
    }
    ready = 1;
    return unused;
}

/* Each kind of loop must let the time pass. All but `flag` count their rounds. */
static void wait_for_other(void)
{
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    const char kind = how[strlen("wait-")];
    volatile unsigned rounds = 0;

    pthread_create(&(pthread_t){0}, NULL, become_ready, NULL);
    while (!ready) {
        rounds += kind == 'f' ? 0 : 1;
        if (kind == 'y') {
            syscall(SYS_sched_yield, 0);
        } else if (kind == 'c') {
            now_us();
        } else if (kind == 'a') {
            access("/absent", F_OK);
        } else if (kind == 'm') {
            pthread_mutex_lock(&mutex);
            pthread_mutex_unlock(&mutex);
        }
    }
}

int main(int argc, char **argv)
{
    const long start_us = now_us();

    how = argv[argc - 1];
    tickets = 1;
    puts("adding");
    if (is("sort")) {
        sort();
    } else if (strncmp(how, "wait-", 5) == 0) {
        wait_for_other();
    } else {
        for (int i = 1; i < THREADS; i++) {
            pthread_create(&(pthread_t){0}, NULL, take_steps, NULL);
        }
        take_steps(NULL);
    }
    printf("done after %ld us\n", now_us() - start_us);
    pause();
}
