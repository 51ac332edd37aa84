/* tcp.c - retransmission, timeouts and keepalive for the connections of programs (program.h).
 *
 * There are no packets. The first segment of a flow is lost if it cannot arrive when it is due, and
 * is then due again at the next retransmission; later segments wait behind it. Acknowledgements are
 * never lost. tests/programs/network.py compares these rules with Linux. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/world/firewall.h"
#include "sim/world/world.h"

#define SECOND_US 1000000ull
/* Source: Linux include/net/tcp.h, TCP_RTO_MIN and TCP_RTO_MAX. */
#define RTO_MIN_US 200000ull
#define RTO_MAX_US SIM_TCP_BACK_OFF_MAX_US
/* Source: the defaults of tcp_retries2, tcp_orphan_retries and tcp_syn_linear_timeouts in Linux's
 * Documentation/networking/ip-sysctl.rst. */
#define RETRIES         15u
#define ORPHAN_RETRIES  8u
#define LINEAR_TIMEOUTS 4u

static uint64_t tcp_earlier(uint64_t one, uint64_t other)
{
    return MIN(one, other);
}

static uint64_t tcp_later(uint64_t one, uint64_t other)
{
    return MAX(one, other);
}

/* Linux turns a number of retries into the time that they take with the smallest timeout.
 * Source: net/ipv4/tcp_timer.c, tcp_model_timeout. */
static uint64_t tcp_retries_us(uint32_t retries, uint64_t timeout_us)
{
    uint64_t sum_us = 0;

    for (uint32_t i = 0; i <= retries; i++) {
        sum_us += timeout_us;
        timeout_us = tcp_earlier(2 * timeout_us, RTO_MAX_US);
    }
    return sum_us;
}

/* Can a segment of the end `side` reach the other host now? */
static bool tcp_passes(const struct sim *sim, const struct sim_conn *conn, uint32_t side)
{
    const uint32_t to = conn->ends[1 - side].process;
    const struct sim_link *link = &sim_pair_at(sim, conn->ends[side].process, to)->link;

    return !sim_conn_is_cut(sim, conn, side) && !(link->stall && conn->flows[side].stalled) &&
           !conn->severed && !sim->processes[to]->power_off;
}

/* The same for a segment that is really sent, so that a fault which stops it has had an impact. */
static bool tcp_carries(const struct sim *sim, const struct sim_conn *conn, uint32_t side)
{
    const uint32_t from = conn->ends[side].process;
    const uint32_t to = conn->ends[1 - side].process;
    const struct sim_link *link = &sim_pair_at(sim, from, to)->link;

    sim_conn_report_cut(sim, conn, side);
    sim_impact_if(sim, link->stall && conn->flows[side].stalled, SIM_IMPACT_HELD, from, to);
    return tcp_passes(sim, conn, side);
}

/* ---- connecting ---- */

uint64_t sim_tcp_next_syn_us(uint64_t elapsed_us)
{
    uint64_t timeout_us = SECOND_US;
    uint64_t at_us = timeout_us;

    for (uint32_t i = 0; at_us <= elapsed_us; i++) {
        timeout_us = i < LINEAR_TIMEOUTS ? timeout_us : tcp_earlier(2 * timeout_us, RTO_MAX_US);
        at_us += timeout_us;
    }
    return at_us;
}

uint64_t sim_tcp_connect_limit_us(uint32_t retries)
{
    return sim_tcp_next_syn_us(tcp_retries_us(retries, SECOND_US) - 1);
}

static void tcp_retry_at(struct sim *sim, struct sim_conn *conn, uint32_t side, uint64_t due_us)
{
    struct sim_flow *flow = &conn->flows[side];

    ENSURE(due_us > sim->now_us);
    conn->ends[side].tcp.retry_us = due_us;
    sim->retry_us = tcp_later(sim->retry_us, due_us);
    sim_flow_segment(flow, 0)->due_us = due_us;
    flow->last_due_us = tcp_later(flow->last_due_us, due_us);
    sim_flow_arm(sim, conn, side);
}

void sim_tcp_retry_dial(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    const uint64_t next_us = sim_tcp_next_syn_us(sim->now_us - conn->dial_us);

    ENSURE(conn->ends[0].tcp.used);
    tcp_retry_at(sim, conn, side,
                 conn->dial_us + next_us +
                     sim_link_delay(sim, conn->ends[0].process, conn->ends[1].process, DRAW_SYN));
}

int64_t sim_tcp_backlog_room(const struct sim_process *p, const struct sim_conn *conn)
{
    int64_t capacity =
        p->program->backlog_room(p->program, (uint16_t)conn->port, conn->ends[0].port);

    /* The host of a paused program completes handshakes of which the program knows nothing. */
    for (struct list *at = p->ends.next; p->paused && at != &p->ends; at = at->next) {
        uint32_t side;
        const struct sim_conn *other = sim_conn_of(LIST_ITEM(at, struct sim_end, link), &side);

        capacity -= side == 1 && !other->ends[1].usable && other->port == conn->port ? 1 : 0;
    }
    return capacity;
}

/* ---- giving up ---- */

void sim_tcp_drop_output(struct sim_conn *conn, uint32_t side)
{
    sim_flow_clear(&conn->flows[side]);
    conn->flows[side].last_due_us = 0;
    conn->ends[side].tcp.lost_us = 0;
    conn->ends[side].tcp.retry_us = 0;
}

/* The host forgets the connection, and its peer learns that only by sending. */
static void tcp_forget(struct sim_conn *conn, uint32_t side)
{
    sim_tcp_drop_output(conn, side);
    conn->ends[side].vanished = true;
    conn->ends[side].tcp.aborted = false;
    conn->flows[1 - side].tried_us = 0;
}

static void tcp_time_out(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_end *end = &conn->ends[side];

    tcp_forget(conn, side);
    if (end->open) {
        end->tcp.timed_out = true;
        sim_stream_limit(sim, conn, side, sim->now_us);
    }
}

void sim_tcp_abort(struct sim_conn *conn, uint32_t side)
{
    if (conn->ends[side].tcp.lost_us != 0) {
        sim_tcp_drop_output(conn, side);
    }
    conn->ends[side].vanished = true;
    conn->ends[side].tcp.aborted = true;
}

void sim_tcp_will_reset(struct sim *sim, uint32_t process, uint32_t number)
{
    struct sim_conn *conn;
    uint32_t side;
    struct sim_end *end = sim_end_find(sim, sim->processes[process], number, &conn, &side);

    if (end != NULL) {
        end->tcp.aborted = true;
    }
}

bool sim_tcp_kill_resets(const struct sim *sim, const struct sim_conn *conn, uint32_t side)
{
    const struct sim_end *end = &conn->ends[side];
    const struct sim_flow *input = &conn->flows[1 - side];
    const bool arrives = input->segment_count > 0 && input->sent > input->arrived &&
                         sim_flow_due_us(input) <= sim->now_us && tcp_passes(sim, conn, 1 - side);

    /* Source: Linux net/ipv4/tcp.c, __tcp_close; inet_csk_listen_stop for the backlog. */
    return end->tcp.aborted || arrives || (side == 1 && !end->usable);
}

/* ---- sending ---- */

/* Retransmissions follow the first attempt after 1, 2, 4, ... timeouts, since a tail loss probe
 * precedes the first regular one. The limits count from the second retransmission. */
static void tcp_retransmit(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_end *end = &conn->ends[side];
    const struct sim_link *link =
        &sim_pair_at(sim, end->process, conn->ends[1 - side].process)->link;
    const uint64_t timeout_us = RTO_MIN_US + 2ull * link->delay_max_us;
    const uint64_t user_us = end->tcp.options.user_timeout_ms * 1000ull;
    uint64_t limit_us;
    uint64_t due_us;

    end->tcp.lost_us = end->tcp.lost_us == 0 ? sim->now_us : end->tcp.lost_us;
    due_us = sim->now_us +
             tcp_earlier(tcp_later(sim->now_us - end->tcp.lost_us, timeout_us), RTO_MAX_US);
    limit_us = end->tcp.lost_us + 2 * timeout_us;
    if (user_us != 0) {
        limit_us += user_us;
        due_us = tcp_earlier(due_us, limit_us);
    } else {
        limit_us += tcp_retries_us(end->open ? RETRIES : ORPHAN_RETRIES, RTO_MIN_US);
    }
    if (sim->now_us >= limit_us) {
        tcp_time_out(sim, conn, side);
    } else {
        tcp_retry_at(sim, conn, side, due_us);
    }
}

static void tcp_lose(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    const struct sim_end *end = &conn->ends[side];
    const struct sim_flow *flow = &conn->flows[side];
    const bool resets = sim_flow_segment(flow, flow->segment_count - 1)->mark == SEGMENT_RESET;

    if (resets && !end->tcp.aborted) {
        /* This reset responds to data, which the peer would send again. */
        tcp_retry_at(sim, conn, side, sim->now_us + SECOND_US);
    } else if (end->vanished || sim->processes[end->process]->power_off) {
        tcp_forget(conn, side);
    } else {
        tcp_retransmit(sim, conn, side);
    }
}

static void tcp_window_due(struct sim *sim, void *context, uint64_t side)
{
    struct sim_conn *conn = context;

    if (conn->live && conn->ends[side].tcp.window_us == sim->now_us && !conn->ends[side].vanished) {
        tcp_time_out(sim, conn, (uint32_t)side);
    }
}

/* TCP_USER_TIMEOUT also limits how long the peer's window may stay closed. Source: tcp(7). */
static void tcp_watch_window(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_tcp *tcp = &conn->ends[side].tcp;
    const struct sim_end *peer = &conn->ends[1 - side];
    const struct sim_flow *flow = &conn->flows[side];

    if (!peer->tcp.used || !peer->throttled || flow->sent == flow->arrived) {
        tcp->window_us = 0;
    } else if (tcp->window_us == 0 && tcp->options.user_timeout_ms != 0) {
        tcp->window_us = sim->now_us + RTO_MIN_US + tcp->options.user_timeout_ms * 1000ull;
        sim_schedule(sim, tcp->window_us, tcp_window_due, conn, side);
    }
}

static uint16_t tcp_port(const struct sim_conn *conn, uint32_t side)
{
    return side == 0 ? conn->ends[0].port : (uint16_t)conn->port;
}

/* Data for a closed socket ends what is left of it, and arrive.c responds with a reset. */
static void tcp_meet_closed(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_end *peer = &conn->ends[1 - side];
    struct sim_tcp_remnant *remnant;
    uint64_t cursor = 0;

    if (peer->tcp.lost_us != 0) {
        sim_tcp_drop_output(conn, 1 - side);
    }
    peer->vanished = true;
    peer->tcp.aborted = false;
    while (peer->tcp.used && (remnant = sim_tcp_next_remnant(
                                  sim, peer->process, tcp_port(conn, 1 - side), &cursor)) != NULL) {
        if (remnant->peer_port == tcp_port(conn, side)) {
            remnant->until_us = 0;
        }
    }
}

static void tcp_recover(struct sim *sim, struct sim_tcp *tcp)
{
    if (tcp->lost_us != 0) {
        sim->recovered_us = sim->now_us;
        tcp->lost_us = 0;
    }
}

uint64_t sim_tcp_recovered_us(const struct sim *sim)
{
    uint64_t recovered_us = sim->recovered_us;

    for (uint32_t i = 0; sim->retry_us > sim->now_us && i < 2 * sim->conn_count; i++) {
        const struct sim_conn *conn = sim->conns[i / 2];
        const struct sim_tcp *tcp = &conn->ends[i % 2].tcp;

        if (conn->live && tcp->lost_us != 0 && tcp_passes(sim, conn, i % 2)) {
            recovered_us = tcp_later(recovered_us, tcp->retry_us);
        }
    }
    return recovered_us;
}

bool sim_tcp_holds(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_tcp *tcp = &conn->ends[side].tcp;
    const struct sim_end *peer = &conn->ends[1 - side];
    const enum segment_mark mark = sim_flow_segment(&conn->flows[side], 0)->mark;
    const bool responds = mark == SEGMENT_OPEN || mark == SEGMENT_REFUSED;

    if (mark == SEGMENT_ACCEPT || mark == SEGMENT_GONE || conn->stranded ||
        !(responds ? peer->tcp.used && peer->open : tcp->used)) {
        return false;
    }
    if (sim->now_us < tcp->retry_us) { /* a link that heals does not end the back-off */
        tcp_retry_at(sim, conn, side, tcp->retry_us);
        return true;
    }
    if (mark == SEGMENT_SYN) { /* sim_stream_syn decides what becomes of it */
        if (tcp_passes(sim, conn, 0) && tcp_passes(sim, conn, 1)) {
            tcp_recover(sim, tcp);
        } else {
            tcp->lost_us = sim->now_us;
        }
        return false;
    }
    if (responds && !tcp_carries(sim, conn, side)) {
        tcp->lost_us = sim->now_us;
        sim_tcp_retry_dial(sim, conn, side);
        return true;
    }
    if (!tcp_carries(sim, conn, side) || (!peer->open && !tcp_carries(sim, conn, 1 - side))) {
        tcp_lose(sim, conn, side);
        return true;
    }
    conn->flows[side].stalled = false;
    tcp_recover(sim, tcp);
    tcp_watch_window(sim, conn, side);
    if (!peer->open && mark == SEGMENT_BYTES) {
        tcp_meet_closed(sim, conn, side);
    }
    return false;
}

static uint64_t tcp_unacknowledged(const struct sim *sim, const struct sim_conn *conn,
                                   uint32_t side)
{
    const struct sim_flow *flow = &conn->flows[side];
    const struct sim_end *peer = &conn->ends[1 - side];
    const struct sim_process *p = sim->processes[peer->process];
    const uint64_t bytes = flow->sent - flow->offered;

    /* A flow holds what a real host would have put into the socket of such a process. */
    if ((p->paused || p->deaf || (peer->throttled && !peer->tcp.used)) &&
        tcp_passes(sim, conn, side)) {
        return bytes - tcp_earlier(bytes, SIM_TCP_WINDOW_BYTES);
    }
    return bytes;
}

uint64_t sim_tcp_unacknowledged(struct sim *sim, uint32_t process, uint32_t number)
{
    struct sim_conn *conn;
    uint32_t side;

    if (sim_end_find(sim, sim->processes[process], number, &conn, &side) == NULL) {
        return 0;
    }
    return tcp_unacknowledged(sim, conn, side);
}

bool sim_tcp_is_drained(const struct sim *sim, const struct sim_conn *conn, uint32_t side)
{
    return tcp_unacknowledged(sim, conn, side) <= conn->ends[side].tcp.options.drained_bytes;
}

/* ---- keepalive. Source: Linux net/ipv4/tcp_timer.c, tcp_keepalive_timer. ---- */

static void tcp_keepalive_due(struct sim *sim, void *context, uint64_t side);

static void tcp_keepalive_at(struct sim *sim, struct sim_conn *conn, uint32_t side, uint64_t due_us)
{
    conn->ends[side].tcp.keepalive_us = due_us;
    sim_schedule(sim, due_us, tcp_keepalive_due, conn, side);
}

/* When the end last got data, or an acknowledgement. */
static uint64_t tcp_heard_us(const struct sim_conn *conn, uint32_t side)
{
    return tcp_later(tcp_later(conn->flows[0].read_us, conn->flows[1].read_us),
                     tcp_later(conn->ends[side].tcp.answered_us, conn->ends[side].tcp.opened_us));
}

static void tcp_probe(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_end *end = &conn->ends[side];
    struct sim_end *peer = &conn->ends[1 - side];

    end->tcp.probes++;
    end->tcp.probed_us = sim->now_us;
    if (!tcp_carries(sim, conn, side) || !tcp_carries(sim, conn, 1 - side)) {
        return;
    }
    if (peer->vanished) {
        peer->tcp.aborted = false;
        sim_flow_mark(sim, conn, 1 - side, SEGMENT_RESET,
                      sim->now_us + sim_link_delay(sim, peer->process, end->process, DRAW_END));
    }
    end->tcp.answered_us = sim->now_us;
}

static void tcp_keepalive(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_tcp *tcp = &conn->ends[side].tcp;
    const uint64_t idle_us = tcp->options.keep_idle_s * SECOND_US;
    const uint64_t user_us = tcp->options.user_timeout_ms * 1000ull;
    const uint64_t heard_us = tcp_heard_us(conn, side);

    if (heard_us >= tcp->probed_us) {
        tcp->probes = 0;
    }
    if (tcp->lost_us != 0 || conn->flows[side].waiting) { /* other timers watch unsent data */
        tcp_keepalive_at(sim, conn, side, sim->now_us + idle_us);
    } else if (sim->now_us < heard_us + idle_us) {
        tcp_keepalive_at(sim, conn, side, heard_us + idle_us);
    } else if (user_us != 0 ? tcp->probes > 0 && sim->now_us >= heard_us + user_us
                            : tcp->probes >= tcp->options.keep_count) {
        tcp_time_out(sim, conn, side);
    } else {
        tcp_probe(sim, conn, side);
        tcp_keepalive_at(sim, conn, side, sim->now_us + tcp->options.keep_interval_s * SECOND_US);
    }
}

static void tcp_keepalive_due(struct sim *sim, void *context, uint64_t side)
{
    struct sim_conn *conn = context;
    const struct sim_end *end = &conn->ends[side];

    /* The connection may have been reused, or the timer set again. */
    if (conn->live && end->open && !end->vanished && end->tcp.keepalive_us == sim->now_us) {
        tcp_keepalive(sim, conn, (uint32_t)side);
    }
}

void sim_tcp_configure(struct sim *sim, uint32_t process, uint32_t number,
                       const struct sim_tcp_options *options)
{
    struct sim_conn *conn;
    uint32_t side;
    struct sim_end *end = sim_end_find(sim, sim->processes[process], number, &conn, &side);
    uint32_t old_idle_s;
    uint64_t from_us;

    if (end == NULL) {
        return;
    }
    ENSURE(end->tcp.used);
    old_idle_s = end->tcp.options.keep_idle_s;
    end->tcp.options = *options;
    if (options->keep_idle_s == 0) {
        end->tcp.keepalive_us = 0;
    } else if (options->keep_idle_s != old_idle_s) {
        from_us = old_idle_s == 0 ? sim->now_us : tcp_heard_us(conn, side);
        tcp_keepalive_at(sim, conn, side,
                         tcp_later(from_us + options->keep_idle_s * SECOND_US, sim->now_us));
    }
}
