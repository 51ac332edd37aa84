/* A program whose variables a test reads with gdb. It misbehaves after 25 tenths of a second. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static volatile int ticks;

static void step(volatile int doubled, int crashes)
{
    if (ticks == 25 && crashes) {
        abort();
    }
    printf("finished %d\n", ticks == 25 ? 24 : ticks);
    fflush(stdout);
    usleep(100000 + (unsigned)(doubled - 2 * ticks));
}

int main(int count, char **words)
{
    for (;; ticks++) {
        step(2 * ticks, count > 1 && strcmp(words[1], "crash") == 0);
    }
}
