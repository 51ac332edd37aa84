/* scenarios.c - turns `terrarium` into a test-run server (serve.h). Its arguments are scenario
 * files, and each test is `terrarium sim run --quiet FILE`. */
#include "tests/breaks/serve.h"

#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv);

static char **files;

static void print(unsigned test)
{
    printf("%s ", files[test]);
}

static void run(unsigned test)
{
    static char sim[] = "sim";
    static char verb[] = "run";
    static char quiet[] = "--quiet";
    char *words[] = {files[-1], sim, verb, quiet, files[test], NULL};

    exit(main(5, words));
}

/* glibc hands the arguments to constructors, too. */
[[gnu::constructor]] static void begin(int argc, char **argv)
{
    files = argv + 1;
    serve(&(struct serve){.count = (unsigned)argc - 1, .print = print, .run = run});
    exit(0);
}
