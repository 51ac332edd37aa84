/* spinning.c - threads that wait in a loop. usage: spinning MODE (starts.py has the modes) */
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

static _Atomic int state;
static volatile unsigned long rounds;
static const char *mode;

static void *answer(void *unused)
{
    while (state != 1) {
        for (volatile int i = 0; i < 3; i++) {
            __builtin_ia32_pause();
        }
    }
    usleep(20000);
    state = 2;
    return unused;
}

static void *idle(void *unused)
{
    while (strcmp(mode, "ticking") == 0) {
        usleep(100000);
    }
    pause();
    return unused;
}

static void await_answer(void)
{
    while (state != 2 && strcmp(mode, "bare") == 0) { /* without PAUSE, as in MongoDB's recovery */
    }
    while (state != 2) {
        __builtin_ia32_pause();
    }
}

static void on_trap(int number)
{
    state = number;
}

/* The tracer looks at these computations, and must disturb neither them nor the next call. */
static void compute(void)
{
    for (unsigned long i = 0; i < 60; i++) {
        for (rounds = 0; rounds < 500000 + 30000 * i; rounds++) {
        }
        if (fork() == 0) {
            _exit(0);
        }
        printf("%d\n", wait(NULL));
    }
}

static void take_turns(void)
{
    pthread_t thread;
    sigset_t all;

    signal(SIGTRAP, on_trap);
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, NULL);
    for (int i = 0; i < 5; i++) {
        state = 0;
        pthread_create(&thread, NULL, answer, NULL);
        usleep(1000);
        state = 1;
        await_answer();
    }
    compute();
    sigprocmask(SIG_UNBLOCK, &all, NULL);
    raise(SIGTRAP);
}

int main(int argc, char **argv)
{
    pthread_t thread;

    mode = argv[argc - 1];
    pthread_create(&thread, NULL, idle, NULL);
    if (strcmp(mode, "turns") == 0 || strcmp(mode, "bare") == 0) {
        take_turns();
    } else if (strcmp(mode, "counting") == 0) {
        __asm__ volatile("1: incq %0; pause; jmp 1b" : "+m"(rounds));
    } else {
        await_answer();
    }
    puts("done");
    return pause();
}
