/* net_turn.c - clients take turns, so that timers and other servers never wait long for the loop.
 *
 * libuv reads every ready socket before it runs a timer. So once clients have used their slice of
 * a turn, further readable sockets are parked: they leave libuv, and queue here. Later turns serve
 * the queues, each for a slice of its own. A client with little input does not queue behind those
 * with much, such as thousands that restore their watches. */
#include "live/net/net.h"

#include <sys/ioctl.h>

#define TURN_READS_NS     4000000u /* for the sockets that libuv reports */
#define TURN_QUEUE_NS     2000000u /* for each queue */
#define TURN_LITTLE_BYTES 1024u

static void turn_queue(struct live_conn *conn, size_t input_bytes)
{
    if (list_empty(&conn->turn)) {
        list_push(&conn->live->turns[input_bytes > TURN_LITTLE_BYTES], &conn->turn);
    }
    live_keep_turning(conn->live);
}

bool net_turn_parks(struct live_conn *conn)
{
    struct live *live = conn->live;
    uint64_t now_ns = uv_hrtime();
    uint64_t readable;

    if (live->reads_until_ns == 0) {
        live->reads_until_ns = now_ns + TURN_READS_NS;
    }
    if (now_ns < live->reads_until_ns) {
        return false;
    }
    readable = net_socket_bytes(conn, FIONREAD);
    conn->parked = true;
    /* Without bytes the client has left, which is in no hurry. */
    turn_queue(conn, readable == 0 ? SIZE_MAX : conn->in_len + (size_t)readable);
    return true;
}

void net_turn_offer(struct live_conn *conn)
{
    conn->offering = true;
    turn_queue(conn, conn->in_len);
}

void net_turn_drained(struct live_conn *conn)
{
    if (list_empty(&conn->drained)) {
        list_push(&conn->live->drained[conn->client], &conn->drained);
    }
    live_keep_turning(conn->live);
}

/* Its socket is not read while the process has not seen its earlier input again, so a client that
 * sends faster than it is served fills only its socket. */
static void turn_serve(struct list *link)
{
    struct live_conn *conn = LIST_ITEM(link, struct live_conn, turn);
    bool parked = conn->parked;

    conn->parked = false;
    if (conn->offering) {
        net_offer_number(conn->live, conn->number);
    } else if (parked && !conn->throttled && !conn->live->stopping) {
        net_read_parked(conn);
    }
    if (!conn->closing) {
        net_read(conn, !conn->throttled);
    }
}

static void turn_tell_drained(struct list *link)
{
    struct live_conn *conn = LIST_ITEM(link, struct live_conn, drained);
    struct input in;

    net_describe(conn, &in);
    live_give(conn->live, &in);
}

static void turn_serve_queue(struct live *live, struct list *queue, void (*serve)(struct list *))
{
    uint64_t until_ns = list_empty(queue) ? 0 : uv_hrtime() + TURN_QUEUE_NS;

    while (!list_empty(queue) && !live->halted) {
        struct list *link = queue->next;

        list_take(link);
        serve(link);
        if (uv_hrtime() >= until_ns) {
            return;
        }
    }
}

void net_take_turns(struct live *live)
{
    turn_serve_queue(live, &live->drained[1], turn_tell_drained);
    turn_serve_queue(live, &live->turns[0], turn_serve);
    turn_serve_queue(live, &live->turns[1], turn_serve);
}

static void turn_feed_server(struct list *link)
{
    turn_tell_drained(link);
    net_flush_servers(LIST_ITEM(link, struct live_conn, drained)->live);
}

void net_feed_servers(struct live *live)
{
    net_flush_servers(live);
    turn_serve_queue(live, &live->drained[0], turn_feed_server);
}

bool net_turns_wait(const struct live *live)
{
    return !list_empty(&live->drained[0]) || !list_empty(&live->drained[1]) ||
           !list_empty(&live->turns[0]) || !list_empty(&live->turns[1]);
}
