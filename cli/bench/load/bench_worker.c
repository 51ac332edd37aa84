/* bench_worker.c - one thread of the load: it sends the operations of its sessions when they are
 * due, reads the replies, and reconnects. */
#define _GNU_SOURCE 1 /* ppoll */

#include "cli/bench/load/bench_load_in.h"

#include "base/ensure.h"
#include "base/minmax.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <time.h>

#define WORKER_EVENTS   64
#define FRAME_BYTES_MAX (64u << 20)
#define PING_NS         (NS_PER_SECOND / 2) /* between two searches for silent sessions */
#define RECONNECT_NS    500000u             /* between two turns of a session that is down */
#define WAIT_MAX_NS     20000000u           /* then it looks at the times in `load` again */
#define NS_PER_MS       (NS_PER_SECOND / 1000)
#define STRIDES_MAX     256u

uint64_t load_now_ns(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * NS_PER_SECOND + (uint64_t)now.tv_nsec;
}

uint64_t load_due_ns(const struct load *load, uint64_t number)
{
    uint64_t rate = load->plan->rate;

    return load->start_ns + number / rate * NS_PER_SECOND + number % rate * NS_PER_SECOND / rate;
}

uint64_t load_due_before(const struct load *load, uint64_t time_ns)
{
    uint64_t since_ns = time_ns > load->start_ns ? time_ns - load->start_ns : 0;
    uint64_t rate = load->plan->rate;

    return since_ns / NS_PER_SECOND * rate +
           (since_ns % NS_PER_SECOND * rate + NS_PER_SECOND - 1) / NS_PER_SECOND;
}

/* Sessions take turns. */
static uint64_t next_due_ns(const struct session *session, uint64_t later)
{
    const struct load *load = session->worker->load;

    return load_due_ns(load, (session->begun + later) * load->plan->sessions + session->number);
}

/* ---- results ---- */

uint64_t load_gap_ns(const struct load *load, uint64_t served_ns, uint64_t now_ns)
{
    uint64_t from_ns =
        load->plan->rate == 0 ? served_ns : load_due_ns(load, load_due_before(load, served_ns));

    return now_ns > from_ns ? now_ns - from_ns : 0;
}

static void add_latency(struct worker *worker, enum bench_kind kind, uint64_t latency_ns)
{
    bench_histogram_add(&worker->counts.latency, latency_ns);
    if (worker->kind_latencies != NULL) {
        bench_histogram_add(&worker->kind_latencies[kind], latency_ns);
    }
}

void worker_complete(struct session *session, enum bench_kind kind, uint64_t due_ns, int32_t code)
{
    struct worker *worker = session->worker;
    struct counts *counts = &worker->counts;

    if (due_ns == 0) {
        return;
    }
    session->open--;
    worker->open--;
    add_latency(worker, kind, worker->now_ns > due_ns ? worker->now_ns - due_ns : 0);
    if (code != ZK_OK) {
        counts->first_error = counts->errors++ == 0 ? code : counts->first_error;
        counts->kinds[kind].errors++;
        counts->interrupted += code == ZK_CONNECTIONLOSS ? 1 : 0;
        return;
    }
    counts->operations++;
    counts->kinds[kind].operations++;
    if (atomic_load_explicit(&worker->load->served_ns, memory_order_relaxed) < worker->now_ns) {
        uint64_t gap_ns =
            load_gap_ns(worker->load, atomic_exchange(&worker->load->served_ns, worker->now_ns),
                        worker->now_ns);

        counts->gap_ns = MAX(gap_ns, counts->gap_ns);
    }
}

/* Open loop: the operations that were due before the end, but that the session has not begun. */
static uint64_t count_unsent(const struct session *session)
{
    const struct load *load = session->worker->load;
    uint64_t all = load->plan->rate == 0 ? 0 : load_due_before(load, load->end_ns);
    uint64_t own = (all + load->plan->sessions - 1 - session->number) / load->plan->sessions;

    return own > session->begun ? own - session->begun : 0;
}

/* Their kind was never drawn, so it is drawn here. */
static void add_unsent(struct session *session, uint64_t latency_ns, uint64_t count)
{
    struct worker *worker = session->worker;

    bench_histogram_add_many(&worker->counts.latency, latency_ns, count);
    if (worker->kind_latencies != NULL) {
        bench_histogram_add_many(&worker->kind_latencies[ops_draw(session)], latency_ns, count);
    }
}

uint64_t worker_give_up(struct session *session, uint64_t now_ns)
{
    uint64_t unsent = count_unsent(session);
    uint64_t stride = unsent / STRIDES_MAX + 1;
    uint64_t count = unsent + session->open;

    for (uint64_t i = 0; i < ring_count(&session->requests); i++) {
        struct request *request = ring_at(&session->requests, i);

        if (request->due_ns != 0) {
            add_latency(session->worker, request->kind, now_ns - request->due_ns);
        }
        *request = (struct request){.step = STEP_IGNORED};
    }
    if (session->lock.waits && session->lock.due_ns != 0) {
        add_latency(session->worker, BENCH_LOCK, now_ns - session->lock.due_ns);
    }
    for (uint64_t i = 0; i < unsent; i += stride) {
        add_unsent(session, now_ns - next_due_ns(session, i), MIN(unsent - i, stride));
    }
    session->lock.waits = false;
    session->begun += unsent;
    return count;
}

/* ---- connections ---- */

static void worker_detach(struct session *session)
{
    struct worker *worker = session->worker;
    struct request *request;

    while ((request = ring_at(&session->requests, 0)) != NULL) {
        ops_replied(session, *request, ZK_CONNECTIONLOSS, (struct span){0});
        ring_pop(&session->requests);
        worker->in_flight--;
    }
    ops_lost(session);
    bytes_clear(&worker->out);
    (void)epoll_ctl(worker->epoll, EPOLL_CTL_DEL, session->conn->fd, NULL);
    if (session->closing) {
        blocking_socket_shut(session->conn);
    } else {
        const struct bench_servers *servers = worker->load->plan->servers;

        worker->others_lost += servers == NULL || session->port != servers->victim_port ? 1 : 0;
        worker->broken += session->was_broken ? 0 : 1;
        session->was_broken = true;
        blocking_client_take_back(session->link);
        list_push(&worker->down, &session->down);
    }
    session->conn = NULL;
}

void worker_flush(struct session *session)
{
    struct worker *worker = session->worker;
    struct blocking_socket *conn = session->conn;

    ENSURE(!worker->out.failed);
    if (worker->out.len > 0) {
        blocking_socket_send(conn, bytes_span(&worker->out));
        bytes_clear(&worker->out);
        session->sent_ns = worker->now_ns;
    }
    if (!blocking_socket_flush(conn)) {
        worker_detach(session);
    } else if ((conn->out.len > 0) != session->wants_out) {
        struct epoll_event wanted = {.events = conn->out.len > 0 ? EPOLLIN | EPOLLOUT : EPOLLIN,
                                     .data.ptr = session};

        session->wants_out = conn->out.len > 0;
        (void)epoll_ctl(worker->epoll, EPOLL_CTL_MOD, conn->fd, &wanted);
    }
}

/* Begin as many operations as are due and allowed now. */
static void worker_fill(struct session *session)
{
    struct worker *worker = session->worker;
    const struct bench_plan *plan = worker->load->plan;
    uint64_t end_ns = worker->load->end_ns;

    while (session->open < plan->outstanding) {
        uint64_t due_ns = plan->rate == 0 ? worker->now_ns : next_due_ns(session, 0);

        if (due_ns > worker->now_ns || due_ns >= end_ns || !ops_begin(session, due_ns)) {
            break;
        }
        session->open++;
        session->begun++;
        worker->open++;
    }
    worker_flush(session);
}

static int peer_port(int fd)
{
    struct sockaddr_in address = {0}; /* IPv6 has the port in the same place */
    socklen_t len = sizeof address;

    return getpeername(fd, (struct sockaddr *)&address, &len) == 0 ? ntohs(address.sin_port) : -1;
}

void worker_attach(struct session *session)
{
    struct epoll_event wanted = {.events = EPOLLIN, .data.ptr = session};

    session->conn = blocking_client_lend(session->link);
    session->port = peer_port(session->conn->fd);
    session->wants_out = false;
    session->sent_ns = session->worker->now_ns;
    (void)epoll_ctl(session->worker->epoll, EPOLL_CTL_ADD, session->conn->fd, &wanted);
    ops_connected(session);
    worker_fill(session);
}

/* False if the frame is not what the session expects. */
static bool worker_take(struct session *session, struct span frame)
{
    struct request *oldest = ring_at(&session->requests, 0);
    struct wire_reply_header header;
    struct request request;

    if (wire_reply_header_take(&frame, &header) != ERR_OK) {
        return false;
    }
    if (header.xid == XID_EVENT) {
        ops_notified(session, frame);
        return true;
    }
    if (header.xid == XID_PING && session->worker->load->plan->weights[BENCH_IDLE] == 0) {
        return true;
    }
    if (oldest == NULL) {
        return header.xid == XID_PING;
    }
    request = *oldest;
    ring_pop(&session->requests);
    session->worker->in_flight--;
    ops_replied(session, request, header.err, frame);
    return true;
}

static void worker_read(struct session *session)
{
    struct bytes *in = &session->conn->in;
    bool fine = blocking_socket_serve(session->conn, POLLIN) == BLOCKING_SOCKET_OPEN;
    struct span frame;
    size_t at = 0;
    size_t used;
    enum err err;

    session->worker->now_ns = load_now_ns();
    while ((err = wire_frame_next(bytes_tail(in, at), FRAME_BYTES_MAX, &frame, &used)) == ERR_OK &&
           worker_take(session, frame)) {
        at += used;
    }
    bytes_consume(in, at);
    if (fine && err == ERR_SHORT) {
        worker_fill(session);
    } else {
        worker_detach(session);
    }
}

/* ---- the loop ---- */

static void worker_reconnect(struct worker *worker)
{
    for (struct list *at = worker->down.next, *next; at != &worker->down; at = next) {
        struct session *session = LIST_ITEM(at, struct session, down);

        next = at->next;
        (void)blocking_client_turn(session->link, -1, 0);
        if (blocking_client_get_state(session->link) != BLOCKING_CLIENT_CONNECTING) {
            list_take(at);
        }
        if (blocking_client_get_state(session->link) == BLOCKING_CLIENT_CONNECTED) {
            worker->reconnections++;
            worker_attach(session);
        } else if (blocking_client_get_state(session->link) == BLOCKING_CLIENT_EXPIRED) {
            worker->expired++;
        }
    }
}

/* Only a load with long pauses needs pings. */
static void worker_ping(struct worker *worker)
{
    const struct load *load = worker->load;

    worker->pinged_ns = worker->now_ns;
    for (uint32_t i = worker->index; i < load->plan->sessions; i += load->plan->threads) {
        struct session *session = &load->sessions[i];

        if (session->conn != NULL && !session->closing && ring_count(&session->requests) == 0 &&
            worker->now_ns > session->sent_ns + session->ping_ns) {
            ops_ping(session);
            worker_flush(session);
        }
    }
}

/* epoll_wait counts milliseconds, which is too coarse for an open loop, and epoll_pwait2 needs
 * Linux 5.11. */
static int worker_wait(const struct worker *worker, struct epoll_event *events, uint64_t wait_ns)
{
    struct pollfd ready = {.fd = worker->epoll, .events = POLLIN};

    if (wait_ns % NS_PER_MS == 0) {
        return epoll_wait(worker->epoll, events, WORKER_EVENTS, (int)(wait_ns / NS_PER_MS));
    }
    return ppoll(&ready, 1, &(struct timespec){.tv_nsec = (long)wait_ns}, NULL) > 0
               ? epoll_wait(worker->epoll, events, WORKER_EVENTS, 0)
               : 0;
}

void worker_turn(struct worker *worker, uint64_t wait_ns)
{
    struct epoll_event events[WORKER_EVENTS];
    int count;

    wait_ns = list_empty(&worker->down) || wait_ns < RECONNECT_NS ? wait_ns : RECONNECT_NS;
    count = worker_wait(worker, events, wait_ns);
    pthread_mutex_lock(&worker->lock);
    worker->now_ns = load_now_ns();
    for (int i = 0; i < count; i++) {
        struct session *session = events[i].data.ptr;

        if (session->conn != NULL && (events[i].events & ~(uint32_t)EPOLLOUT) != 0) {
            worker_read(session);
        } else if (session->conn != NULL) {
            worker_flush(session);
        }
    }
    worker_reconnect(worker);
    if (worker->now_ns > worker->pinged_ns + PING_NS) {
        worker_ping(worker);
    }
    pthread_mutex_unlock(&worker->lock);
}

/* Open loop: let each session whose turn has come begin its operation. One that has too many in
 * progress does so after a reply. Returns how long the worker may wait. */
static uint64_t worker_arrive(struct worker *worker)
{
    const struct load *load = worker->load;
    uint32_t own = (load->plan->sessions - worker->index - 1) / load->plan->threads + 1;

    for (uint32_t batch = 0; batch < 1024; batch++) {
        struct session *session =
            &load->sessions[worker->arrivals % own * load->plan->threads + worker->index];
        uint64_t round = worker->arrivals / own;
        uint64_t due_ns = load_due_ns(load, round * load->plan->sessions + session->number);

        worker->now_ns = load_now_ns();
        if (due_ns >= load->end_ns) {
            return WAIT_MAX_NS;
        }
        if (due_ns > worker->now_ns) {
            return MIN(due_ns - worker->now_ns, WAIT_MAX_NS);
        }
        worker->arrivals++;
        if (session->conn != NULL && session->begun <= round) {
            worker_fill(session);
            worker->counts.queued += session->begun <= round ? 1 : 0;
        }
    }
    return 0;
}

static bool worker_is_done(const struct worker *worker)
{
    const struct load *load = worker->load;
    bool done = worker->now_ns >= load->end_ns && worker->open == 0;

    for (uint32_t i = worker->index; done && i < load->plan->sessions; i += load->plan->threads) {
        done = count_unsent(&load->sessions[i]) == 0;
    }
    return done || (worker->now_ns > load->end_ns && worker->now_ns - load->end_ns > LOAD_GRACE_NS);
}

void *worker_run(void *context)
{
    struct worker *worker = context;
    const struct load *load = worker->load;

    (void)prctl(PR_SET_TIMERSLACK, 1); /* a late wake-up would count as latency */
    pthread_mutex_lock(&worker->lock);
    worker->now_ns = load_now_ns();
    for (uint32_t i = worker->index; i < load->plan->sessions; i += load->plan->threads) {
        if (load->sessions[i].conn != NULL) {
            worker_fill(&load->sessions[i]);
        }
    }
    while (!worker_is_done(worker)) {
        uint64_t wait_ns = load->plan->rate == 0 ? WAIT_MAX_NS : worker_arrive(worker);

        pthread_mutex_unlock(&worker->lock);
        worker_turn(worker, wait_ns);
        pthread_mutex_lock(&worker->lock);
    }
    pthread_mutex_unlock(&worker->lock);
    return NULL;
}
