/* The C client of slow_link.py. usage: slow_link HOST:PORT READS */
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <zookeeper/zookeeper.h>

static atomic_int replies;
static atomic_int changes;
static sem_t done;

static void on_event(zhandle_t *zk, int type, int state, const char *path, void *context)
{
    (void)zk, (void)type, (void)path, (void)context;
    changes += state != ZOO_CONNECTED_STATE;
}

static void on_data(int code, const char *data, int len, const struct Stat *stat,
                    const void *context)
{
    (void)data, (void)len, (void)stat, (void)context;
    replies += code == ZOK;
    sem_post(&done);
}

int main(int count, char **arguments)
{
    long reads = count == 3 ? strtol(arguments[2], NULL, 10) : 0;
    zhandle_t *zk;

    zoo_set_debug_level(ZOO_LOG_LEVEL_ERROR);
    sem_init(&done, 0, 0);
    zk = reads == 0 ? NULL : zookeeper_init(arguments[1], on_event, 6000, NULL, NULL, 0);
    if (zk == NULL ||
        zoo_create(zk, "/c", "", 0, &ZOO_OPEN_ACL_UNSAFE, ZOO_EPHEMERAL, NULL, 0) != ZOK) {
        return 1;
    }
    for (long i = 0; i < reads; i++) {
        if (zoo_aget(zk, "/data", 0, on_data, NULL) != ZOK) {
            return 1;
        }
    }
    for (long i = 0; i < reads; i++) {
        sem_wait(&done);
    }
    sleep(1);
    printf("%d %d\n", replies, changes);
    return 0;
}
