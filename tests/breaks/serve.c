#include "tests/breaks/serve.h"

#include "tests/breaks/breaks.h"

#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    LINE_MAX_BYTES = 1 << 16,
    TRIED_MAX = 4096
};

unsigned breaks_on = BREAKS_NONE;
unsigned char *breaks_reached;

static struct shared {
    int line;    /* of the assertion that failed */
    unsigned at; /* which test of a batch runs */
} *shared;

struct asked {
    unsigned test;
    uint64_t limit_us;
};

void serve_failed_at(int line)
{
    shared->line = line;
}

/* CPU time, so that a busy machine changes nothing. */
static void limit(uint64_t cpu_us)
{
    struct itimerval timer = {{0, 0},
                              {(time_t)(cpu_us / 1000000), (suseconds_t)(cpu_us % 1000000)}};

    setitimer(ITIMER_PROF, &timer, NULL);
}

[[noreturn]] static void child(const struct serve *tests, const struct asked *asked, unsigned count)
{
    const struct rlimit none = {0, 0};
    int nowhere = open("/dev/null", O_RDWR);

    setrlimit(RLIMIT_CORE, &none);
    dup2(nowhere, STDIN_FILENO);
    dup2(nowhere, STDOUT_FILENO);
    dup2(nowhere, STDERR_FILENO);
    for (unsigned i = 0; i < count; i++) {
        shared->at = i;
        limit(asked[i].limit_us);
        tests->run(asked[i].test);
    }
    shared->at = count;
    _exit(0);
}

/* How many of them passed, and what became of the next. */
static unsigned run(const struct serve *tests, const struct asked *asked, unsigned count,
                    char *came)
{
    int status = 0;
    pid_t pid;

    *shared = (struct shared){0, 0};
    pid = fork();
    if (pid == 0) {
        child(tests, asked, count);
    }
    if (pid < 0 || waitpid(pid, &status, 0) != pid) {
        abort();
    }
    if (WIFSIGNALED(status)) {
        *came = WTERMSIG(status) == SIGPROF ? 'T' : 'C';
    } else {
        *came = WEXITSTATUS(status) == 0 ? '.' : WEXITSTATUS(status) == SERVE_FAILED ? 'F' : 'C';
    }
    return *came == '.' ? count : shared->at;
}

static void record(const struct serve *tests, unsigned test)
{
    const struct asked asked = {test, 60000000};
    struct rusage before, after;
    char came;

    memset(breaks_reached, 0, BREAKS_MAX);
    breaks_on = BREAKS_NONE;
    getrusage(RUSAGE_CHILDREN, &before);
    run(tests, &asked, 1, &came);
    getrusage(RUSAGE_CHILDREN, &after);
    printf("%c %ld", came,
           (after.ru_utime.tv_sec - before.ru_utime.tv_sec + after.ru_stime.tv_sec -
            before.ru_stime.tv_sec) *
                   1000000 +
               after.ru_utime.tv_usec - before.ru_utime.tv_usec + after.ru_stime.tv_usec -
               before.ru_stime.tv_usec);
    for (unsigned i = 0; i < BREAKS_MAX; i++) {
        if (breaks_reached[i] != 0) {
            printf(" %u", i);
        }
    }
}

static void try(const struct serve *tests, char *words)
{
    static struct asked asked[TRIED_MAX];
    unsigned count = 0;
    unsigned most;

    breaks_on = (unsigned)strtoul(words, &words, 10);
    most = (unsigned)strtoul(words, &words, 10);
    for (; *words == ' ' && count < TRIED_MAX; count++) {
        asked[count].test = (unsigned)strtoul(words, &words, 10);
        asked[count].limit_us = strtoull(words + 1, &words, 10); /* behind the colon */
    }
    for (unsigned i = 0; i < count && most > 0;) {
        char came;
        unsigned passed = run(tests, asked + i, tests->together ? count - i : 1, &came);

        if (passed > 0 && came != '.') { /* alone, since those before may have left something */
            i += passed;
            run(tests, asked + i, 1, &came);
            for (unsigned j = 0; j < passed; j++) {
                printf(". ");
            }
            passed = 0;
        }
        for (unsigned j = 0; j < passed; j++) {
            printf(". ");
        }
        i += passed;
        if (passed == 0) {
            printf(came == 'F' ? "%c%d " : "%c ", came, shared->line);
            i += 1;
            most -= came == '.'               ? 0
                    : came == 'T' && most > 2 ? 2
                                              : 1; /* an endless loop is seen by all */
        }
    }
}

void serve(const struct serve *tests)
{
    static char line[LINE_MAX_BYTES];

    breaks_reached = mmap(NULL, BREAKS_MAX + sizeof *shared, PROT_READ | PROT_WRITE,
                          MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (breaks_reached == MAP_FAILED) {
        abort();
    }
    shared = (struct shared *)(void *)(breaks_reached + BREAKS_MAX);
    while (fgets(line, sizeof line, stdin) != NULL) {
        if (strncmp(line, "try ", 4) == 0) {
            try(tests, line + 4);
        } else if (strncmp(line, "record ", 7) == 0) {
            record(tests, (unsigned)strtoul(line + 7, NULL, 10));
        } else {
            for (unsigned i = 0; i < tests->count; i++) {
                tests->print(i);
            }
        }
        printf("\n");
        fflush(stdout);
    }
}
