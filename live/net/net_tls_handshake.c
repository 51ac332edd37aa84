/* net_tls_handshake.c - runs TLS handshakes on worker threads. One takes milliseconds, and
 * thousands of clients may begin one at the same moment.
 *
 * Other servers go first. Then come the clients whose handshake has already cost most of its work,
 * and last those that begin one. */
#define _GNU_SOURCE 1 /* POLLRDHUP */
#include "live/net/net.h"

#include "base/ensure.h"
#include "base/minmax.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define HANDSHAKE_WORKERS_MAX 16

enum handshake_priority {
    HANDSHAKE_SERVER,
    HANDSHAKE_BEGUN,
    HANDSHAKE_NEW,
    HANDSHAKE_PRIORITIES
};

struct net_handshake {
    uv_work_t work;
    struct list link; /* in its queue until it runs */
    enum handshake_priority priority;
    struct live *live;
    struct live_conn *conn; /* NULL: it is gone */
    struct tls *tls;        /* only the worker may use it while it runs */
    bool failed;            /* set by the worker */
    uint64_t left_ms;       /* of a client's time limit, which does not run while it waits here */
};

/* One core is left to the loop. libuv's pool has more threads than clients may use: one for another
 * server's handshake, one for that of each HTTP port, and one for each set of stores, whose reload
 * may wait for a disk. */
void net_handshakes_init(struct live *live)
{
    long workers = (long)live->options->cores - 1;
    char size[24];

    workers = workers < 1 ? 1 : MIN(workers, HANDSHAKE_WORKERS_MAX);
    live->handshakes.workers = (uint32_t)workers;
    snprintf(size, sizeof size, "%ld", workers + 1 + 2 + LIVE_KEYS_COUNT);
    (void)setenv("UV_THREADPOOL_SIZE", size, 0);
    for (int i = 0; i < HANDSHAKE_PRIORITIES; i++) {
        list_init(&live->handshakes.waiting[i]);
    }
}

static struct live *handshakes_starting; /* a signal handler has no argument */

/* Runs inside abort(), on the thread of the loop. */
static void handshakes_on_abort(int number)
{
    (void)number;
    live_tell_no_thread(handshakes_starting, "ERROR", "TLS", UV_EAGAIN);
    _exit(1);
}

static void handshakes_do_nothing(uv_work_t *work)
{
    (void)work;
}

/* libuv creates its threads for the first work. If it cannot, it aborts without a message, and
 * discards the error; pthread_create reports every lack of resources as EAGAIN. */
void net_handshakes_start_threads(struct live *live)
{
    const struct sigaction action = {.sa_handler = handshakes_on_abort};
    struct sigaction before;

    handshakes_starting = live;
    (void)sigaction(SIGABRT, &action, &before);
    (void)uv_queue_work(&live->loop, &live->handshakes.first, handshakes_do_nothing, NULL);
    (void)sigaction(SIGABRT, &before, NULL);
    handshakes_starting = NULL;
}

static void handshake_leave_queue(struct net_handshake *handshake)
{
    list_take(&handshake->link);
    handshake->live->handshakes.waiting_count[handshake->priority]--;
}

static void handshake_run(uv_work_t *work)
{
    struct net_handshake *handshake = work->data;

    handshake->failed = tls_handshake(handshake->tls) == TLS_FAILED;
}

/* Give the session back to its connection. */
static struct live_conn *handshake_end(struct net_handshake *handshake)
{
    struct live_conn *conn = handshake->conn;

    if (conn != NULL) {
        conn->tls = handshake->tls;
        conn->handshake = NULL;
    } else {
        tls_drop(handshake->tls);
    }
    free(handshake);
    return conn;
}

static bool handshake_client_has_left(const struct live_conn *conn)
{
    struct pollfd socket = {.events = POLLRDHUP};

    return uv_fileno((const uv_handle_t *)&conn->tcp, &socket.fd) == 0 && poll(&socket, 1, 0) > 0;
}

static void handshake_on_done(uv_work_t *work, int status);

static void handshakes_start(struct live *live)
{
    struct live_handshakes *all = &live->handshakes;

    for (int i = 0; i < HANDSHAKE_PRIORITIES; i++) {
        while (!list_empty(&all->waiting[i]) &&
               all->running < all->workers + (i == HANDSHAKE_SERVER ? 1u : 0u)) {
            struct net_handshake *handshake =
                LIST_ITEM(all->waiting[i].next, struct net_handshake, link);

            handshake_leave_queue(handshake);
            ENSURE(all->waiting[i].next != &handshake->link);
            if (i == HANDSHAKE_NEW && handshake_client_has_left(handshake->conn)) {
                net_let_go(handshake_end(handshake), false);
                continue;
            }
            all->running++;
            (void)uv_queue_work(&live->loop, &handshake->work, handshake_run, handshake_on_done);
        }
    }
}

static void handshake_on_done(uv_work_t *work, int status)
{
    struct net_handshake *handshake = work->data;
    struct live *live = handshake->live;
    uint64_t left_ms = handshake->left_ms;
    bool failed = handshake->failed;
    struct live_conn *conn = handshake_end(handshake);

    (void)status;
    live->handshakes.running--;
    if (conn != NULL) {
        if (conn->client) {
            net_limit(conn, left_ms);
        } else if (!failed) {
            net_tell_handshake(conn);
        }
        net_lookup_peer(conn);
    }
    handshakes_start(live);
}

void net_handshake_queue(struct live_conn *conn)
{
    struct live *live = conn->live;
    uint32_t most = live->options->handshakes_max;
    uint64_t now_ms = uv_now(&live->loop);
    enum handshake_priority priority = !conn->client     ? HANDSHAKE_SERVER
                                       : conn->responded ? HANDSHAKE_BEGUN
                                                         : HANDSHAKE_NEW;
    struct net_handshake *handshake;

    if (priority == HANDSHAKE_NEW &&
        live->handshakes.waiting_count[priority] >= (most != 0 ? most : LIVE_HANDSHAKES_MAX)) {
        net_tls_fail(conn, "too many handshakes are waiting, so the client must try again later "
                           "(netty.server.outstandingHandshake.limit)");
        return;
    }
    handshake = live_need(live, malloc(sizeof *handshake));
    *handshake = (struct net_handshake){
        .work.data = handshake, .priority = priority, .live = live, .conn = conn, .tls = conn->tls};
    if (conn->client) {
        handshake->left_ms = conn->deadline_ms > now_ms ? conn->deadline_ms - now_ms : 0;
        list_take(&conn->slow);
    }
    conn->tls = NULL;
    conn->handshake = handshake;
    net_read(conn, false);
    list_push(&live->handshakes.waiting[priority], &handshake->link);
    live->handshakes.waiting_count[priority]++;
    handshakes_start(live);
}

void net_handshake_cancel(struct live_conn *conn)
{
    struct net_handshake *handshake = conn->handshake;

    if (handshake == NULL) {
        return;
    }
    conn->handshake = NULL;
    handshake->conn = NULL;
    if (!list_empty(&handshake->link)) {
        handshake_leave_queue(handshake);
        (void)handshake_end(handshake);
    }
}
