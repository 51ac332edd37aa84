/* runaway.c - uses something without end. usage: runaway MODE; only in the simulator. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define MIB (1L << 20)

static char text[MIB];

static void *idle(void *unused)
{
    (void)pause();
    return unused;
}

static void fill(int flags)
{
    memset(mmap(NULL, MIB, PROT_READ | PROT_WRITE, MAP_ANONYMOUS | flags, -1, 0), 1, MIB);
}

/* Like a server that greets its peers as soon as it starts. */
static void greet(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons(7000)};
    const int listener = socket(AF_INET, SOCK_STREAM, 0);

    (void)setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    (void)bind(listener, (void *)&at, sizeof(at));
    (void)listen(listener, 4096);
    for (uint32_t round = 0;; round++) {
        const int link = socket(AF_INET, SOCK_STREAM, 0);

        at.sin_addr.s_addr = htonl(0x0a000001 + round % 3);
        if (connect(link, (void *)&at, sizeof(at)) == 0) {
            (void)send(link, "hello", 5, MSG_NOSIGNAL);
        }
        (void)close(link);
        (void)usleep(round < 3 ? 0 : 100000);
    }
}

/* One round of a mode; false ends the program. */
static bool step(const char *mode)
{
    pthread_t thread;

    if (strcmp(mode, "memory") == 0 || strcmp(mode, "shared") == 0) {
        fill(mode[0] == 'm' ? MAP_PRIVATE : MAP_SHARED);
        return true;
    }
    if (strcmp(mode, "slow-memory") == 0) {
        fill(MAP_PRIVATE);
        for (volatile long i = 0; i < MIB / 4; i++) {
        }
        return true;
    }
    if (strcmp(mode, "memfd") == 0) {
        const int file = memfd_create("runaway", 0);

        return fallocate(file, 0, 0, 16 * MIB) == 0 && dup(file) >= 0;
    }
    if (strcmp(mode, "threads") == 0) {
        return pthread_create(&thread, NULL, idle, NULL) == 0;
    }
    if (strcmp(mode, "forks") == 0) {
        return fork() >= 0;
    }
    if (strcmp(mode, "zombies") == 0) {
        return fork() > 0 && usleep(1000) == 0;
    }
    if (strcmp(mode, "lines") == 0) {
        return write(1, "y\n", 2) > 0;
    }
    return write(1, text, sizeof(text)) > 0;
}

int main(int argc, char **argv)
{
    const char *mode = argc == 2 ? argv[1] : "";

    if (strcmp(mode, "greetings") == 0) {
        greet();
    }
    if (strcmp(mode, "reserve") == 0) {
        const void *at = mmap(NULL, 8192 * MIB, PROT_READ | PROT_WRITE,
                              MAP_ANONYMOUS | MAP_PRIVATE | MAP_NORESERVE, -1, 0);

        for (volatile long i = 0; i < 30 * MIB; i++) { /* until its memory has been measured */
        }
        return puts(at == MAP_FAILED ? "refused" : "reserved") < 0;
    }
    memset(text, 'y', sizeof(text));
    for (long i = 1; strcmp(mode, "many-lines") == 0 && i < MIB; i += 2) {
        text[i] = '\n';
    }
    text[MIB - 1] = strcmp(mode, "one-line") == 0 ? 'y' : '\n';
    while (argc == 2 && step(mode)) {
    }
    return 0;
}
