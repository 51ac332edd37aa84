/* die HOW FOLDER: after two seconds, writes a file and then ends. Other languages do the same. */
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int counter;

static void *count(void *unused)
{
    counter++;
    return unused;
}

int main(int argc, char **argv)
{
    char *volatile block = malloc(8);
    pthread_t other;

    sleep(2);
    if (argc != 3 || chdir(argv[2]) != 0 || creat("file", 0600) < 0) {
        fputs("the disk is broken\n", stderr);
    }
    pthread_create(&other, NULL, count, NULL);
    if (strcmp(argv[1], "race") == 0) {
        count(NULL);
    }
    pthread_join(other, NULL);
    free(block);
    if (strcmp(argv[1], "free") == 0) {
        free(block);
    } else if (strcmp(argv[1], "memory") == 0) {
        block = NULL;
        *block = 1;
    } else if (strcmp(argv[1], "none") != 0) {
        fputs("error: the reason\n", stderr);
        if (strcmp(argv[1], "panic") == 0) {
            abort();
        }
        return 1;
    }
    return counter - 1;
}
