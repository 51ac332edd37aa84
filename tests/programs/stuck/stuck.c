/* A server whose two threads deadlock after a restart. usage: stuck DATA [spins] */
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

static pthread_mutex_t log_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_mutex_t index_lock = PTHREAD_MUTEX_INITIALIZER;

static void *compact(void *unused)
{
    pthread_mutex_lock(&index_lock);
    pthread_mutex_lock(&log_lock);
    return unused;
}

static void replay(volatile int spins)
{
    pthread_t thread;

    pthread_mutex_lock(&log_lock);
    pthread_create(&thread, NULL, compact, NULL);
    sleep(1);
    while (spins) {
    }
    pthread_mutex_lock(&index_lock);
}

int main(int argc, char **argv)
{
    const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(7000)};
    const int listener = socket(AF_INET, SOCK_STREAM, 0);

    puts("starts");
    if (chdir(argv[1]) != 0 || mkdir("began", 0700) != 0) {
        replay(argc > 2);
    }
    return bind(listener, (const void *)&address, sizeof(address)) || listen(listener, 1) ||
           accept(listener, NULL, NULL);
}
