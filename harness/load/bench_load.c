#define _GNU_SOURCE 1 /* epoll_pwait2 */

#include "harness/load/bench_load.h"

#include "base/ensure.h"
#include "base/rand.h"
#include "base/text.h"
#include "harness/load/bench_session.h"
#include "protocol/wire/wire_client.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define LOAD_EVENTS 64
/* Sessions opened or closed at a time. Each takes a transaction, and Apache's accept backlog is
 * only 50 connections. */
#define LOAD_TOGETHER 32u

struct load {
    const struct bench_plan *plan;
    struct bench_result *result;
    struct mem_heap heap;
    struct rand rand;
    struct bench_session *sessions;
    int epoll;
    uint64_t start_ns; /* of the first arrival */
    uint64_t arrivals; /* in an open loop: requests that were due so far */
    bool measuring, stopping;
    char *why;
    uint32_t why_room;
};

static uint64_t load_now_ns(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

static uint64_t load_cpu_us(void)
{
    struct rusage usage;

    getrusage(RUSAGE_SELF, &usage);
    return (uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000000u +
           (uint64_t)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

static bool load_fail(struct load *load, const char *what, const char *why)
{
    snprintf(load->why, load->why_room, "%s: %s", what, why);
    return false;
}

/* ---- opening and closing: blocking ---- */

/* The next host of a list, without blanks around it; false at its end. */
static bool load_next_host(const char **hosts, struct span *host)
{
    do {
        size_t len = strcspn(*hosts, ",");

        *host = text_trim(span_make(*hosts, len));
        *hosts += (*hosts)[len] == ',' ? len + 1 : len;
    } while (host->len == 0 && **hosts != '\0');
    return host->len > 0;
}

/* The host with this number, modulo the number of hosts; empty when there is none. */
static struct span load_host(const char *hosts, uint32_t number)
{
    const char *rest = hosts;
    struct span host;
    uint32_t count = 0;

    while (load_next_host(&rest, &host)) {
        count++;
    }
    rest = hosts;
    for (uint32_t skip = count == 0 ? 0 : number % count + 1; skip > 0; skip--) {
        (void)load_next_host(&rest, &host);
    }
    return host;
}

/* Allocate memory, connect, and request a session. */
static bool load_dial(struct load *load, struct bench_session *session)
{
    struct span host = load_host(load->plan->hosts, session->number);
    char where[300];
    const char *why;

    session->in = malloc(BENCH_IN_BYTES);
    session->asked_ns = calloc(load->plan->outstanding, sizeof *session->asked_ns);
    if (session->in == NULL || session->asked_ns == NULL) {
        return load_fail(load, "sessions", "out of memory");
    }
    if (host.len == 0) {
        return load_fail(load, load->plan->hosts, "expected host[:port][,host[:port]...]");
    }
    why = bench_session_dial(session, host);
    snprintf(where, sizeof where, "%.*s", (int)host.len, (const char *)host.at);
    return why == NULL || load_fail(load, where, why);
}

/* Complete the session, and request its node. */
static bool load_join(struct load *load, struct bench_session *session, struct span data)
{
    const char *why = bench_session_greeted(session);

    if (why != NULL) {
        return load_fail(load, "session", why);
    }
    why = load->plan->login == NULL ? NULL : bench_session_log_in(session, load->plan->login);
    if (why != NULL) {
        return load_fail(load, "cannot log in", why);
    }
    if (load->plan->idle) {
        bench_session_make_ping(session);
        return true;
    }
    why = session->number == 0 ? bench_session_make_folder(session) : NULL;
    if (why != NULL) {
        return load_fail(load, "cannot create " BENCH_FOLDER, why);
    }
    bench_session_ask_node(session, data);
    return true;
}

/* The node exists: from now on the socket does not block. */
static bool load_release(struct load *load, struct bench_session *session)
{
    struct epoll_event wanted = {.events = EPOLLIN, .data.ptr = session};
    const char *why = load->plan->idle ? NULL : bench_session_has_node(session);

    if (why != NULL) {
        return load_fail(load, "cannot create a znode below " BENCH_FOLDER, why);
    }
    if (fcntl(session->fd, F_SETFL, O_NONBLOCK) != 0 ||
        epoll_ctl(load->epoll, EPOLL_CTL_ADD, session->fd, &wanted) != 0) {
        return load_fail(load, "epoll", strerror(errno));
    }
    return true;
}

static bool load_open(struct load *load, struct span data)
{
    uint32_t count = load->plan->sessions;
    bool fine = true;

    for (uint32_t first = 0; first < count && fine; first += LOAD_TOGETHER) {
        uint32_t end = count - first < LOAD_TOGETHER ? count : first + LOAD_TOGETHER;

        for (uint32_t i = first; i < end && fine; i++) {
            fine = load_dial(load, &load->sessions[i]);
        }
        for (uint32_t i = first; i < end && fine; i++) {
            fine = load_join(load, &load->sessions[i], data);
        }
        for (uint32_t i = first; i < end && fine; i++) {
            fine = load_release(load, &load->sessions[i]);
        }
    }
    return fine;
}

/* ---- the load ---- */

static void load_break(struct load *load, struct bench_session *session)
{
    close(session->fd);
    session->fd = -1;
    session->in_flight = 0;
    load->result->broken++;
}

static void load_flush(struct load *load, struct bench_session *session)
{
    bool waits;

    while (session->out_sent < session->out.len) {
        ssize_t sent = send(session->fd, session->out.at + session->out_sent,
                            session->out.len - session->out_sent, MSG_NOSIGNAL);

        if (sent < 0 && (errno == EAGAIN || errno == EINTR)) {
            break;
        }
        if (sent < 0) {
            load_break(load, session);
            return;
        }
        session->out_sent += (size_t)sent;
    }
    waits = session->out_sent < session->out.len;
    if (!waits) {
        bytes_clear(&session->out);
        session->out_sent = 0;
    }
    if (waits != session->wants_out) {
        struct epoll_event wanted = {.events = waits ? EPOLLIN | EPOLLOUT : EPOLLIN,
                                     .data.ptr = session};

        session->wants_out = waits;
        (void)epoll_ctl(load->epoll, EPOLL_CTL_MOD, session->fd, &wanted);
    }
}

/* When an operation is due in an open loop. Sessions take turns. */
static uint64_t load_due_ns(const struct load *load, uint64_t number)
{
    uint64_t rate = load->plan->rate;

    return load->start_ns + number / rate * 1000000000u + number % rate * 1000000000u / rate;
}

/* Send as many requests as are allowed now. */
static void load_fill(struct load *load, struct bench_session *session, uint64_t now_ns)
{
    const struct bench_plan *plan = load->plan;
    uint32_t read_percent = plan->read_percent;

    while (!load->stopping && session->fd >= 0 && session->in_flight < plan->outstanding) {
        uint64_t number = session->sent_count * plan->sessions + session->number;
        uint64_t asked_ns = plan->rate == 0 ? now_ns : load_due_ns(load, number);
        const struct bytes *frame = &session->set;
        size_t at = session->out.len;

        if (asked_ns > now_ns) {
            break;
        }
        if (read_percent == 100 ||
            (read_percent > 0 && rand_below(&load->rand, 100) < read_percent)) {
            frame = &session->get;
        }
        bytes_raw(&session->out, frame->at, frame->len);
        ENSURE(!session->out.failed);
        if (!plan->idle) {
            session->xid = session->xid == INT32_MAX ? 1 : session->xid + 1;
            wire_set_u32(session->out.at + at + 4, (uint32_t)session->xid);
        }
        session->asked_ns[(session->first + session->in_flight) % plan->outstanding] = asked_ns;
        session->in_flight++;
        session->sent_count++;
    }
    if (session->fd >= 0 && session->out.len > 0 && !session->wants_out) {
        load_flush(load, session);
    }
}

static void load_reply(struct load *load, struct bench_session *session, struct span frame,
                       uint64_t now_ns)
{
    struct wire_reply_header header;
    uint64_t asked_ns;

    if (wire_reply_header_take(&frame, &header) != ERR_OK || session->in_flight == 0) {
        load_break(load, session);
        return;
    }
    asked_ns = session->asked_ns[session->first];
    session->first = (session->first + 1) % load->plan->outstanding;
    session->in_flight--;
    if (!load->measuring) {
        return;
    }
    if (header.err != ZK_OK) {
        load->result->first_error =
            load->result->errors == 0 ? header.err : load->result->first_error;
        load->result->errors++;
        return;
    }
    load->result->operations++;
    bench_histogram_add(&load->result->latency, now_ns > asked_ns ? now_ns - asked_ns : 0);
}

static void load_read(struct load *load, struct bench_session *session)
{
    ssize_t got =
        recv(session->fd, session->in + session->in_len, BENCH_IN_BYTES - session->in_len, 0);
    uint64_t now_ns = load_now_ns();
    struct span frame;
    size_t at = 0;
    size_t used;

    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    if (got <= 0) {
        load_break(load, session);
        return;
    }
    session->in_len += (size_t)got;
    while (session->fd >= 0 && wire_frame_next(span_make(session->in + at, session->in_len - at),
                                               BENCH_IN_BYTES - 4, &frame, &used) == ERR_OK) {
        at += used;
        load_reply(load, session, frame, now_ns);
    }
    session->in_len -= at;
    memmove(session->in, session->in + at, session->in_len);
    load_fill(load, session, now_ns);
}

/* In an open loop: let each session whose turn has come send a request. One that already has all
 * its requests in flight sends it after the next reply. Returns the time of the next request, at
 * most `until_ns`. */
static uint64_t load_arrive(struct load *load, uint64_t until_ns)
{
    uint64_t due_ns;

    if (load->plan->rate == 0) {
        return until_ns;
    }
    while ((due_ns = load_due_ns(load, load->arrivals)) < until_ns) {
        uint64_t now_ns = load_now_ns();

        if (due_ns > now_ns) {
            return due_ns;
        }
        load_fill(load, &load->sessions[load->arrivals++ % load->plan->sessions], now_ns);
    }
    return until_ns;
}

static bool load_is_interrupted(void)
{
    sigset_t pending;

    return sigpending(&pending) == 0 &&
           (sigismember(&pending, SIGINT) == 1 || sigismember(&pending, SIGTERM) == 1);
}

/* Run the load until `until_ns`. */
static void load_run(struct load *load, uint64_t until_ns)
{
    while (load_now_ns() < until_ns && load->result->broken < load->plan->sessions &&
           (load->stopping || !load_is_interrupted())) {
        struct epoll_event events[LOAD_EVENTS];
        uint64_t next_ns = load_arrive(load, until_ns);
        uint64_t now_ns = load_now_ns();
        struct timespec wait;
        int count;

        next_ns = next_ns > now_ns ? next_ns - now_ns : 0;
        wait = (struct timespec){.tv_sec = (time_t)(next_ns / 1000000000u),
                                 .tv_nsec = (long)(next_ns % 1000000000u)};
        count = epoll_pwait2(load->epoll, events, LOAD_EVENTS, &wait, NULL);
        for (int i = 0; i < count; i++) {
            struct bench_session *session = events[i].data.ptr;

            if (session->fd >= 0 && (events[i].events & EPOLLOUT) != 0) {
                load_flush(load, session);
            }
            if (session->fd >= 0 && (events[i].events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) {
                load_read(load, session);
            }
        }
    }
}

static void load_measure(struct load *load)
{
    const struct bench_servers *servers = load->plan->servers;
    uint64_t begin_ns = load_now_ns();
    uint64_t servers_cpu_us;
    uint64_t cpu_us;

    load->start_ns = begin_ns;
    for (uint32_t i = 0; i < load->plan->sessions && load->plan->rate == 0; i++) {
        load_fill(load, &load->sessions[i], begin_ns);
    }
    load_run(load, begin_ns + load->plan->warm_us * 1000);
    load->measuring = true;
    cpu_us = load_cpu_us();
    servers_cpu_us = servers == NULL ? 0 : bench_servers_cpu_us(servers);
    begin_ns = load_now_ns();
    load_run(load, begin_ns + load->plan->run_us * 1000);
    load->result->wall_us = (load_now_ns() - begin_ns) / 1000;
    load->result->cpu_us = load_cpu_us() - cpu_us;
    load->result->servers_cpu_us =
        servers == NULL ? 0 : bench_servers_cpu_us(servers) - servers_cpu_us;
    load->result->servers_kib = servers == NULL ? 0 : bench_servers_memory_kib(servers);
    load->measuring = false;
    load->stopping = true;
}

static bool load_is_idle(const struct load *load)
{
    for (uint32_t i = 0; i < load->plan->sessions; i++) {
        if (load->sessions[i].fd >= 0 && load->sessions[i].in_flight > 0) {
            return false;
        }
    }
    return true;
}

/* Close all sessions, the last one after the others, since it deletes the folder. */
static void load_leave(struct load *load)
{
    uint64_t until_ns = load_now_ns() + 5000000000u;
    uint32_t others = load->plan->sessions - 1;

    while (!load_is_idle(load) && load_now_ns() < until_ns) {
        load_run(load, load_now_ns() + 5000000u);
    }
    for (uint32_t first = 0; first < others; first += LOAD_TOGETHER) {
        uint32_t end = others - first < LOAD_TOGETHER ? others : first + LOAD_TOGETHER;

        for (uint32_t i = first; i < end; i++) {
            bench_session_leave(&load->sessions[i]);
        }
        for (uint32_t i = first; i < end; i++) {
            bench_session_left(&load->sessions[i]);
        }
    }
    bench_session_clean(&load->sessions[others]);
    bench_session_leave(&load->sessions[others]);
    bench_session_left(&load->sessions[others]);
}

static void load_close(struct load *load)
{
    for (uint32_t i = 0; i < load->plan->sessions; i++) {
        struct bench_session *session = &load->sessions[i];

        if (session->fd >= 0) {
            close(session->fd);
        }
        bytes_drop(&session->set);
        bytes_drop(&session->get);
        bytes_drop(&session->out);
        free(session->in);
        free(session->asked_ns);
    }
    free(load->sessions);
    close(load->epoll);
}

/* Each connection is an open file, and the usual limit is 1,024. */
static void load_raise_limit(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
}

bool bench_load(const struct bench_plan *plan, struct bench_result *result, char *why,
                uint32_t room)
{
    struct load load = {.plan = plan, .result = result, .why = why, .why_room = room};
    uint8_t *data = malloc(plan->size + 1);
    bool fine;

    *result = (struct bench_result){.first_error = ZK_OK};
    mem_heap_init(&load.heap, UINT64_MAX);
    rand_init(&load.rand, load_now_ns());
    load_raise_limit();
    load.epoll = epoll_create1(EPOLL_CLOEXEC);
    load.sessions = calloc(plan->sessions, sizeof *load.sessions);
    fine = data != NULL && load.sessions != NULL && load.epoll >= 0;
    if (!fine) {
        free(data);
        free(load.sessions);
        return load_fail(&load, "sessions", "out of memory or file descriptors");
    }
    memset(data, 'x', plan->size);
    for (uint32_t i = 0; i < plan->sessions; i++) {
        load.sessions[i].number = i;
        load.sessions[i].fd = -1;
        bytes_init(&load.sessions[i].set, &load.heap.mem);
        bytes_init(&load.sessions[i].get, &load.heap.mem);
        bytes_init(&load.sessions[i].out, &load.heap.mem);
    }
    fine = load_open(&load, span_make(data, plan->size));
    if (fine) {
        load_measure(&load);
    }
    if (fine && !plan->abandon) {
        load_leave(&load);
    }
    load_close(&load);
    free(data);
    return fine;
}
