/* stream.c - connections: listening, dialing, closing. flow.c handles the bytes.
 *
 *     dialer  --SYN-->  acceptor            at the host: refused, or IN_OPENED there
 *     dialer  <--OPEN or REFUSED--          IN_OPENED, or IN_CLOSED(REFUSED), here
 *     bytes both ways, first in, first out
 *     END (orderly) or RESET                IN_CLOSED at the other end
 *
 * An end is `open` while its process uses the number. When both ends are shut, the connection is
 * freed, with all data in flight. An end is `vanished` when its host died silently: a peer that
 * sends to it gets a reset once the host is back, or after SIM_FATAL_US. The ends of programs have
 * the timeouts of tcp.c instead. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/support/shared_codec.h"
#include "sim/world/firewall.h"
#include "sim/world/twin.h"
#include "sim/world/world.h"

#define STREAM_PORT_FIRST 32768u
#define STREAM_PORT_COUNT 28232u

/* ---- connection numbers of one process ---- */
static uint32_t numbers_slot(const struct sim_numbers *numbers, uint32_t number)
{
    return (uint32_t)(((uint64_t)number * 0x9e3779b97f4a7c15u) >> 40) & (numbers->room - 1);
}

static struct sim_number *numbers_find(const struct sim_numbers *numbers, uint32_t number)
{
    if (numbers->count == 0) {
        return NULL;
    }
    for (uint32_t i = numbers_slot(numbers, number);; i = (i + 1) & (numbers->room - 1)) {
        if (numbers->slots[i].value == 0) {
            return NULL;
        }
        if (numbers->slots[i].number == number) {
            return &numbers->slots[i];
        }
    }
}

static void numbers_insert(struct sim_numbers *numbers, struct sim_number item)
{
    uint32_t i = numbers_slot(numbers, item.number);

    ENSURE(numbers->count < numbers->room);
    while (numbers->slots[i].value != 0) {
        i = (i + 1) & (numbers->room - 1);
    }
    numbers->slots[i] = item;
    numbers->count++;
}

static void numbers_put(struct sim *sim, struct sim_numbers *numbers, struct sim_number item)
{
    if ((numbers->count + 1) * 4 > numbers->room * 3) {
        struct sim_numbers old = *numbers;

        numbers->room = old.room == 0 ? 16 : old.room * 2;
        numbers->slots = sim_get_zero(sim, numbers->room * sizeof(*numbers->slots));
        numbers->count = 0;
        for (uint32_t i = 0; i < old.room; i++) {
            if (old.slots[i].value != 0) {
                numbers_insert(numbers, old.slots[i]);
            }
        }
        sim_put(sim, old.slots, old.room * sizeof(*old.slots));
    }
    numbers_insert(numbers, item);
}

/* Remove an entry and close the gap, so that searches do not stop there too early. */
static void numbers_take(struct sim_numbers *numbers, struct sim_number *slot)
{
    uint32_t mask = numbers->room - 1;
    uint32_t hole = (uint32_t)(slot - numbers->slots);

    ENSURE(numbers->count > 0);
    for (uint32_t i = (hole + 1) & mask; numbers->slots[i].value != 0; i = (i + 1) & mask) {
        uint32_t home = numbers_slot(numbers, numbers->slots[i].number);

        if (((i - home) & mask) >= ((i - hole) & mask)) {
            numbers->slots[hole] = numbers->slots[i];
            hole = i;
        }
    }
    numbers->slots[hole].value = 0;
    numbers->count--;
}

struct sim_end *sim_end_find(struct sim *sim, struct sim_process *p, uint32_t number,
                             struct sim_conn **conn, uint32_t *side)
{
    const struct sim_number *slot = numbers_find(&p->numbers, number);

    if (slot == NULL) {
        return NULL;
    }
    *conn = sim->conns[(slot->value - 1) / 2];
    *side = (slot->value - 1) % 2;
    ENSURE((*conn)->ends[*side].open);
    return &(*conn)->ends[*side];
}

/* ---- connections ---- */
static struct sim_conn *conn_make(struct sim *sim)
{
    struct sim_conn *conn;

    if (sim->conn_free != UINT32_MAX) {
        conn = sim->conns[sim->conn_free];
        sim->conn_free = conn->next_free;
    } else {
        if (sim->conn_count == sim->conn_room) {
            uint32_t capacity = sim->conn_room * 2;
            struct sim_conn **grown = sim_get(sim, capacity * sizeof(*grown));

            memcpy(grown, sim->conns, sim->conn_count * sizeof(*grown));
            sim_put(sim, sim->conns, sim->conn_room * sizeof(*grown));
            sim->conns = grown;
            sim->conn_room = capacity;
        }
        conn = sim_get_zero(sim, sizeof(*conn));
        conn->index = sim->conn_count;
        sim->conns[sim->conn_count++] = conn;
    }
    ENSURE(!conn->live);
    memset(conn->ends, 0, sizeof(conn->ends));
    list_init(&conn->ends[0].link);
    list_init(&conn->ends[1].link);
    conn->live = true;
    conn->severed = false;
    conn->accepted = false;
    conn->stranded = false;
    conn->round_trips = 0;
    return conn;
}

static void conn_drop(struct sim *sim, struct sim_conn *conn)
{
    ENSURE(conn->live);
    sim_flow_drop(sim, conn, 0);
    sim_flow_drop(sim, conn, 1);
    conn->live = false;
    conn->next_free = sim->conn_free;
    sim->conn_free = conn->index;
}

static void end_open(struct sim *sim, struct sim_conn *conn, uint32_t side, struct sim_process *p,
                     uint32_t number)
{
    struct sim_end *end = &conn->ends[side];

    ENSURE(!end->open);
    ENSURE((number >= CONN_ACCEPTED) == (side == 1)); /* sim_conn_of relies on this */
    end->process = p->index;
    end->number = number;
    end->open = true;
    end->tcp.used = p->program != NULL;
    list_push(&p->ends, &end->link);
    numbers_put(sim, &p->numbers,
                (struct sim_number){.number = number, .value = conn->index * 2 + side + 1});
}

void sim_end_shut(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_end *end = &conn->ends[side];
    struct sim_process *p = sim->processes[end->process];

    sim_link_forget(sim, conn);
    if (end->open) {
        struct sim_number *slot = numbers_find(&p->numbers, end->number);

        ENSURE(slot != NULL);
        numbers_take(&p->numbers, slot);
        list_take(&end->link);
        end->open = false;
    }
    if (!conn->ends[1 - side].open) {
        conn_drop(sim, conn);
    }
}

/* ---- listening ---- */
/* The number after the last colon; 0 if there is none. */
static uint32_t stream_port(struct span address, struct span *host)
{
    size_t at = address.len;
    uint64_t port;

    while (at > 0 && address.at[at - 1] != ':') {
        at--;
    }
    if (at == 0 || text_parse_u64(span_make(address.at + at, address.len - at), &port) != ERR_OK ||
        port > UINT16_MAX) {
        return 0;
    }
    *host = span_make(address.at, at - 1);
    return (uint32_t)port;
}

static enum err stream_listen_at(struct sim_process *p, const struct effect *effect,
                                 struct span address)
{
    struct span host;
    uint32_t port = stream_port(address, &host);

    if (port == 0) {
        return ERR_FORMAT;
    }
    for (uint32_t i = 0; i < p->listener_count; i++) {
        if (p->listeners[i].port == port) { /* a simulated process has only one address */
            return p->listeners[i].id == effect->listener ? ERR_OK : ERR_EXISTS;
        }
    }
    if (p->listener_count == SIM_LISTENERS_MAX) {
        return ERR_RANGE;
    }
    p->listeners[p->listener_count++] = (struct sim_listener){
        .id = effect->listener, .port = port, .tell_handshakes = effect->tell_handshakes == 1};
    return ERR_OK;
}

void sim_stream_listen(struct sim *sim, struct sim_process *p, const struct effect *effect)
{
    struct span rest = effect->bytes;
    struct sim_scheduled *scheduled =
        sim_scheduled_make(sim, SCHEDULED_LISTENING, p->index, span_make(NULL, 0));

    scheduled->id = effect->listener;
    if (effect->listener == 0) {
        sim_fault(sim, p->index, "step contract",
                  span_text("the process listens with the listener number 0; use 1 or more"));
    }
    for (uint32_t i = 0; i < p->listener_count; i++) {
        if (p->listeners[i].id == effect->listener) {
            sim_fault(
                sim, p->index, "step contract",
                span_text("the process listens with a listener number that is already in use"));
        }
    }
    do {
        const uint8_t *bar = rest.len == 0 ? NULL : memchr(rest.at, '|', rest.len);
        size_t len = bar == NULL ? rest.len : (size_t)(bar - rest.at);
        size_t used = bar == NULL ? len : len + 1;

        scheduled->err = stream_listen_at(p, effect, span_make(rest.at, len));
        rest = span_make(rest.at + used, rest.len - used);
    } while (scheduled->err == ERR_OK && rest.len > 0);
    if (scheduled->err != ERR_OK) {
        sim_stream_unlisten(p, effect->listener);
    }
    sim_scheduled_send(sim, scheduled, sim->now_us);
}

void sim_stream_unlisten(struct sim_process *p, uint32_t id)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < p->listener_count; i++) {
        if (p->listeners[i].id != id) {
            p->listeners[kept++] = p->listeners[i];
        }
    }
    p->listener_count = kept;
}

/* ---- dialing ---- */
static uint32_t stream_host(struct sim *sim, const struct sim_process *p, struct span host)
{
    uint32_t process = sim_find(sim, host);
    uint32_t rerouted;

    if (process == SIM_NONE) {
        return span_is(host, "localhost") || span_is(host, "127.0.0.1") ? p->index : SIM_NONE;
    }
    rerouted = sim_pair_at(sim, p->index, process)->rerouted;
    sim_impact_if(sim, rerouted != 0, SIM_IMPACT_REROUTED, p->index, process);
    return rerouted == 0 ? sim_twin_dialed(sim, p, process) : rerouted - 1;
}

/* Does a cut stop a connection attempt? */
static bool stream_cut(const struct sim *sim, const struct sim_conn *conn)
{
    sim_conn_report_cut(sim, conn, 0);
    sim_conn_report_cut(sim, conn, 1);
    return sim_conn_is_cut(sim, conn, 0) || sim_conn_is_cut(sim, conn, 1);
}

/* Send the dialer's SYN, or schedule the failure of the dial. */
static void stream_connect(struct sim *sim, struct sim_conn *conn, struct sim_process *p,
                           uint32_t target)
{
    struct sim_route route = sim_look_up(sim, p, target);

    sim_pair_at(sim, p->index, target)->uses++;
    conn->dial_us = route.from_us;
    if (!route.found) {
        sim_flow_mark(sim, conn, 1, SEGMENT_REFUSED, route.from_us);
    } else if (route.lost ||
               (route.from_us == sim->now_us && p->program == NULL && stream_cut(sim, conn))) {
        /* No SYN gets a response. The dial of a program runs into its own limit. */
        if (!sim_proxy_answers(sim, conn, route.from_us + SIM_DIAL_US) && p->program == NULL) {
            sim_flow_mark(sim, conn, 1, SEGMENT_REFUSED, route.from_us + conn->limit_us);
        }
    } else {
        sim_flow_mark(sim, conn, 0, SEGMENT_SYN,
                      route.from_us + sim_link_delay(sim, p->index, target, DRAW_SYN));
    }
}

void sim_stream_limit(struct sim *sim, const struct sim_conn *conn, uint32_t side, uint64_t due_us)
{
    struct sim_scheduled *scheduled =
        sim_scheduled_make(sim, SCHEDULED_LATE, conn->ends[side].process, span_make(NULL, 0));

    scheduled->id = conn->ends[side].number;
    scheduled->tag = conn->dial_us;
    sim_scheduled_send(sim, scheduled, due_us);
}

void sim_stream_late(struct sim *sim, struct sim_process *p, uint32_t number, uint64_t dial_us)
{
    struct sim_conn *conn;
    uint32_t side;
    struct sim_end *end = sim_end_find(sim, p, number, &conn, &side);

    if (end != NULL && end->tcp.timed_out) {
        sim_stream_closed(sim, conn, side, SIM_TCP_TIMED_OUT);
        return;
    }
    if (end == NULL || end->usable || conn->dial_us != dial_us) {
        return;
    }
    if (conn->round_trips > 0 && !end->tcp.used) {
        return; /* as in the driver for real sockets, the limit covers only TCP's own handshake */
    }
    if (conn->ends[1].open) {
        sim_flow_mark(sim, conn, 0, SEGMENT_RESET,
                      sim->now_us + sim_link_delay(sim, p->index, conn->ends[1].process, DRAW_END));
    }
    sim_stream_closed(sim, conn, 0, end->tcp.used ? SIM_TCP_TIMED_OUT : ERR_REFUSED);
}

uint16_t sim_stream_next_port(struct sim_process *p)
{
    return (uint16_t)(STREAM_PORT_FIRST + p->next_port++ % STREAM_PORT_COUNT);
}

void sim_stream_dial(struct sim *sim, struct sim_process *p, const struct effect *effect)
{
    struct span host = {0};
    uint32_t port = stream_port(effect->bytes, &host);
    uint32_t target = port == 0 ? SIM_NONE : stream_host(sim, p, host);
    struct sim_conn *conn;

    if (effect->conn >= CONN_ACCEPTED) {
        sim_fault(sim, p->index, "step contract",
                  span_text("the process dials with a connection number of 2^31 or more; those "
                            "numbers are for accepted connections"));
        return;
    }
    if (numbers_find(&p->numbers, effect->conn) != NULL) {
        sim_fault(sim, p->index, "step contract",
                  span_text("the process dials with a connection number that is already in use"));
        return;
    }
    conn = conn_make(sim);
    conn->port = port;
    conn->codec = sim_codec_find(sim, port);
    conn->codec = conn->codec != NULL ? conn->codec : sim_codec_find(sim, SIM_PORT_OTHER);
    conn->dial_us = sim->now_us;
    conn->limit_us = effect->limit_us;
    if (p->program == NULL && (effect->limit_us == 0 || effect->limit_us > SIM_DIAL_US)) {
        conn->limit_us = SIM_DIAL_US;
    }
    conn->ends[0].port = p->program != NULL ? (uint16_t)effect->b : sim_stream_next_port(p);
    conn->ends[1].process = target;
    host.len = MIN(host.len, SIM_NAME_MAX);
    memcpy(conn->host, host.at == NULL ? (const uint8_t *)"" : host.at, host.len);
    conn->host[host.len] = '\0';
    if (target == SIM_NONE) {
        conn->ends[1].process = p->index;
    }
    end_open(sim, conn, 0, p, effect->conn);
    conn->filter = sim_firewall_filter_of(sim, conn);
    sim_flow_init(sim, conn, 0);
    sim_flow_init(sim, conn, 1);
    if (target == SIM_NONE) {
        sim_flow_mark(sim, conn, 1, SEGMENT_REFUSED, sim->now_us);
    } else {
        stream_connect(sim, conn, p, target);
    }
    if (effect->limit_us != 0) { /* it ends the dial even if a response is in flight */
        sim_stream_limit(sim, conn, 0, conn->dial_us + conn->limit_us);
    }
}

static void stream_lose_syn(struct sim *sim, struct sim_conn *conn)
{
    if (sim_proxy_answers(sim, conn, conn->dial_us + SIM_DIAL_US)) {
        return;
    }
    if (conn->ends[0].tcp.used) {
        sim_tcp_retry_dial(sim, conn, 0);
        return;
    }
    sim_flow_mark(sim, conn, 1, SEGMENT_REFUSED, conn->dial_us + conn->limit_us);
    sim_flow_clear(&conn->flows[0]);
}

bool sim_stream_syn(struct sim *sim, struct sim_conn *conn)
{
    uint32_t from = conn->ends[0].process;
    struct sim_process *p = sim->processes[conn->ends[1].process];
    uint64_t back_us;
    const struct sim_listener *listener = NULL;

    ENSURE(!conn->accepted);
    if (stream_cut(sim, conn) || p->power_off) {
        stream_lose_syn(sim, conn);
        return false;
    }
    back_us = sim->now_us + sim_link_delay(sim, p->index, from, DRAW_ACCEPT);
    for (uint32_t i = 0; p->up && i < p->listener_count; i++) {
        if (p->listeners[i].port == conn->port) {
            listener = &p->listeners[i];
        }
    }
    sim_impact_if(sim, conn->filter.kind == SIM_FILTER_REFUSES, SIM_IMPACT_BLOCKED, from, p->index);
    if (listener == NULL || conn->filter.kind == SIM_FILTER_REFUSES) {
        if (!sim_proxy_answers(sim, conn, back_us)) {
            sim_flow_mark(sim, conn, 1, SEGMENT_REFUSED, back_us);
            sim_flow_clear(&conn->flows[0]);
        }
        return false;
    }
    if (p->program != NULL && sim_tcp_backlog_room(p, conn) <= 0) {
        stream_lose_syn(sim, conn);
        return false;
    }
    if (sim_handshake_continues(sim, conn, listener, back_us)) {
        return false;
    }
    conn->ends[1].listener = listener->id;
    end_open(sim, conn, 1, p, CONN_ACCEPTED + p->next_accepted++);
    conn->accepted = true;
    sim_flow_segment(&conn->flows[0], 0)->mark = SEGMENT_ACCEPT;
    sim_flow_mark(sim, conn, 1, SEGMENT_OPEN, back_us);
    if (!listener->told) {
        sim_flow_arm(sim, conn, 0); /* IN_LISTENING is due at this instant, and comes first */
    }
    return listener->told;
}

static void stream_tell(struct sim *sim, enum sim_at at, const struct sim_conn *conn, uint32_t side)
{
    const struct sim_end *end = &conn->ends[side];
    struct sim_event event = {
        .at = at,
        .process = end->process,
        .peer = conn->ends[1 - side].process,
        .port = conn->port,
        .conn = end->number,
        .dialer = side == 0,
    };
    enum sim_verdict verdict = sim_watched(sim, at) ? sim_tell(sim, &event) : SIM_GO;

    if (verdict == SIM_CRASH_BEFORE || verdict == SIM_CRASH_AFTER) {
        sim_schedule_crash(sim, sim->processes[end->process], sim->verdict_kind);
    }
}

static const char *stream_name(const struct sim *sim, uint32_t process)
{
    return sim->processes[sim_host(sim, process)]->name;
}

static void stream_address(struct text *text, const char *host, uint32_t port)
{
    text_str(text, host);
    text_char(text, ':');
    text_u64(text, port);
}

void sim_set_origin(struct sim *sim, uint32_t process, struct sim_origin origin)
{
    ENSURE(process < sim->process_count);
    ENSURE(origin.host.len <= SIM_ORIGIN_HOST_MAX);
    sim->processes[process]->origin = origin;
}

void sim_stream_opened(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_end *end = &conn->ends[side];
    struct sim_process *p = sim->processes[end->process];
    const struct sim_origin *origin = &sim->processes[conn->ends[0].process]->origin;
    char dialer_at[SIM_NAME_MAX + SIM_ORIGIN_HOST_MAX + 8];
    char acceptor_at[SIM_NAME_MAX + 8];
    struct text dialer;
    struct text acceptor;
    struct input in = {.kind = IN_OPENED};
    uint32_t incarnation = p->incarnation;

    ENSURE(!end->usable); /* an end gets IN_OPENED once */
    stream_tell(sim, SIM_AT_OPENED, conn, side);
    if (!p->up || p->incarnation != incarnation || !conn->live || !end->open) {
        return;
    }
    end->usable = true;
    end->tcp.opened_us = sim->now_us;
    if (conn->flows[side].tell_drained) {
        sim_flow_tell_drained(sim, conn, side); /* requested before the connection was open */
    }
    text_init(&dialer, dialer_at, sizeof(dialer_at));
    text_span(&dialer, origin->host);
    stream_address(&dialer, origin->host.len > 0 ? "" : stream_name(sim, conn->ends[0].process),
                   conn->ends[0].port);
    text_init(&acceptor, acceptor_at, sizeof(acceptor_at));
    stream_address(&acceptor, side == 0 ? conn->host : stream_name(sim, p->index), conn->port);
    in.opened.conn = end->number;
    in.opened.listener = end->listener;
    in.opened.peer =
        side == 0 ? span_make(acceptor.at, acceptor.len) : span_make(dialer.at, dialer.len);
    in.opened.local =
        side == 0 ? span_make(dialer.at, dialer.len) : span_make(acceptor.at, acceptor.len);
    in.opened.subject = side == 0 ? span_make(NULL, 0) : origin->subject;
    sim_step(sim, p, &in, NULL);
}

/* ---- closing ---- */
void sim_stream_closed(struct sim *sim, struct sim_conn *conn, uint32_t side, enum err err)
{
    struct sim_end *end = &conn->ends[side];
    struct sim_process *p = sim->processes[end->process];
    struct input in = {.kind = IN_CLOSED, .closed = {.conn = end->number, .err = err}};
    uint32_t incarnation = p->incarnation;

    if (!end->tcp.ended) {
        stream_tell(sim, SIM_AT_CLOSED, conn, side);
    }
    if (!p->up || p->incarnation != incarnation || !conn->live || !end->open) {
        return;
    }
    if (err == SIM_TCP_END_OF_FILE) {
        end->tcp.ended = true;
    } else {
        sim_end_shut(sim, conn, side);
    }
    sim_step(sim, p, &in, NULL);
}

/* TCP cannot tell a close from a half close, so a program may still send. */
void sim_stream_ended(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    sim_stream_closed(sim, conn, side, conn->ends[side].tcp.used ? SIM_TCP_END_OF_FILE : ERR_OK);
}

void sim_stream_close(struct sim *sim, struct sim_process *p, uint32_t number, bool abort)
{
    struct sim_conn *conn;
    uint32_t side;
    struct sim_end *end = sim_end_find(sim, p, number, &conn, &side);
    uint32_t peer;
    bool reached;

    if (end == NULL) {
        return;
    }
    peer = conn->ends[1 - side].process;
    reached = conn->ends[1 - side].open;
    end->closed = true;
    if (abort && end->tcp.used) {
        sim_tcp_abort(conn, side);
    }
    if (abort && reached) {
        uint64_t draw = sim_draw_next(sim, DRAW_ABORT, p->index, peer);

        /* A reset may overtake data that the receiver has not read. */
        if (sim_draw_ppm(sim, draw, 500000)) {
            sim_flow_clear(&conn->flows[side]);
        }
    }
    if (reached) {
        sim_flow_mark(sim, conn, side, abort ? SEGMENT_RESET : SEGMENT_END,
                      sim->now_us + sim_link_delay(sim, p->index, peer, DRAW_END));
    }
    sim_end_shut(sim, conn, side);
}

static void stream_end_sending(struct sim *sim, struct sim_conn *conn, uint32_t side,
                               enum segment_mark mark)
{
    const struct sim_end *peer = &conn->ends[1 - side];

    if (peer->open || (peer->vanished && conn->ends[side].tcp.used)) {
        sim_flow_mark(sim, conn, side, mark,
                      sim->now_us +
                          sim_link_delay(sim, conn->ends[side].process, peer->process, DRAW_END));
    }
}

void sim_stream_close_half(struct sim *sim, struct sim_process *p, uint32_t number)
{
    struct sim_conn *conn;
    uint32_t side;

    if (sim_end_find(sim, p, number, &conn, &side) != NULL) {
        stream_end_sending(sim, conn, side, SEGMENT_HALF);
    }
}

/* The step contract has no such state, so other processes than programs close their half, too. */
void sim_stream_closed_half(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    const struct sim_end *end = &conn->ends[side];
    struct sim_process *p = sim->processes[end->process];
    struct input in = {.kind = IN_CLOSED,
                       .closed = {.conn = end->number, .err = SIM_TCP_END_OF_FILE}};

    if (p->program != NULL) {
        sim_step(sim, p, &in, NULL);
        return;
    }
    stream_end_sending(sim, conn, side, SEGMENT_END);
    sim_stream_closed(sim, conn, side, ERR_OK);
}

/* The end `side` reads again: first data that has arrived, then data that was held back. */
static void stream_read_on(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_end *end = &conn->ends[side];
    struct sim_flow *flow = &conn->flows[1 - side];

    if (flow->arrived > flow->taken && !end->offering) {
        struct sim_scheduled *scheduled =
            sim_scheduled_make(sim, SCHEDULED_OFFER, end->process, span_make(NULL, 0));

        scheduled->id = end->number;
        end->offering = true;
        sim_scheduled_send(sim, scheduled, sim->now_us);
    }
    if (flow->waiting) {
        flow->waiting = false;
        sim_flow_arm(sim, conn, 1 - side);
    }
}

void sim_stream_throttle(struct sim *sim, struct sim_process *p, uint32_t number, bool stop)
{
    struct sim_conn *conn;
    uint32_t side;
    struct sim_end *end = sim_end_find(sim, p, number, &conn, &side);

    if (end == NULL || end->throttled == stop) {
        return;
    }
    end->throttled = stop;
    if (!stop) {
        stream_read_on(sim, conn, side);
    }
}

void sim_stream_hears(struct sim *sim, struct sim_process *p)
{
    for (struct list *at = p->ends.next; at != &p->ends && !p->deaf; at = at->next) {
        struct sim_end *end = LIST_ITEM(at, struct sim_end, link);
        uint32_t side;
        struct sim_conn *conn = sim_conn_of(end, &side);

        if (!end->throttled) {
            stream_read_on(sim, conn, side);
        }
    }
}

/* The host of a killed process closes its sockets. Between two built-in processes, that is always
 * a reset. */
static void stream_killed(struct sim *sim, struct sim_conn *conn, uint32_t side, bool forgotten)
{
    const uint32_t from = conn->ends[side].process;
    const uint32_t to = conn->ends[1 - side].process;
    const bool has_program = conn->ends[0].tcp.used || conn->ends[1].tcp.used;

    if (has_program && forgotten) {
        conn->ends[side].vanished = true;
        return;
    }
    if (has_program && !sim_tcp_kill_resets(sim, conn, side)) {
        stream_end_sending(sim, conn, side, SEGMENT_END);
        return;
    }
    if (conn->ends[side].tcp.used) {
        sim_tcp_abort(conn, side);
    }
    if (sim_draw_ppm(sim, sim_draw_next(sim, DRAW_ABORT, from, to), 250000)) {
        sim_flow_clear(&conn->flows[side]);
    }
    stream_end_sending(sim, conn, side, SEGMENT_RESET);
}

void sim_stream_died(struct sim *sim, struct sim_process *p, enum sim_crash_kind kind)
{
    while (!list_empty(&p->ends)) {
        struct sim_end *end = LIST_ITEM(p->ends.next, struct sim_end, link);
        uint32_t side;
        struct sim_conn *conn = sim_conn_of(end, &side);
        struct sim_flow *flow = &conn->flows[side];
        const bool forgotten = end->vanished;

        end->vanished = kind == SIM_POWER;
        end->throttled = false; /* a peer that sends to it must eventually be notified */
        if ((p->deaf || conn->ends[1 - side].tcp.used) && conn->flows[1 - side].waiting) {
            conn->flows[1 - side].waiting = false;
            sim_flow_arm(sim, conn, 1 - side);
        }
        if (conn->ends[1 - side].open) {
            if (kind == SIM_KILL) {
                stream_killed(sim, conn, side, forgotten);
            } else if (end->tcp.lost_us != 0) {
                sim_tcp_drop_output(conn, side);
            } else if (flow->waiting) {
                /* Data that the link held back was still in the memory of the host. */
                sim_flow_clear(flow);
            }
        }
        sim_end_shut(sim, conn, side);
    }
    if (kind == SIM_POWER) {
        sim_tcp_power_off(p);
    }
    ENSURE(p->numbers.count == 0);
    p->deaf = false;
}

/* ---- links ---- */
void sim_stream_stall(struct sim *sim, uint32_t from, uint32_t to)
{
    struct list *ends = &sim->processes[from]->ends;

    for (struct list *at = ends->next; at != ends; at = at->next) {
        uint32_t side;
        struct sim_conn *conn = sim_conn_of(LIST_ITEM(at, struct sim_end, link), &side);

        if (conn->ends[1 - side].process == to) {
            conn->flows[side].stalled = true;
        }
    }
}

/* The response to a dial was held back, and may now arrive before the dialer gives up. */
static void stream_hasten(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_flow *flow = &conn->flows[side];
    struct sim_segment *head = flow->segment_count == 0 ? NULL : sim_flow_segment(flow, 0);
    uint64_t soon_us;

    if (head == NULL || head->mark != SEGMENT_OPEN) {
        return;
    }
    soon_us = sim->now_us + sim_link_delay(sim, conn->ends[side].process,
                                           conn->ends[1 - side].process, DRAW_ACCEPT);
    if (head->due_us > soon_us) {
        head->due_us = soon_us;
        sim_flow_arm(sim, conn, side);
    }
}

/* When a bandwidth limit is lifted, the link delivers its backlog at once. */
static void stream_widen(struct sim *sim, struct sim_conn *conn, uint32_t side,
                         const struct sim_link *link)
{
    struct sim_flow *flow = &conn->flows[side];
    uint64_t soon_us = sim->now_us + link->delay_max_us;

    for (uint32_t i = 0; i < flow->segment_count; i++) {
        struct sim_segment *segment = sim_flow_segment(flow, i);

        segment->due_us = MIN(segment->due_us, soon_us);
    }
    flow->last_due_us = MIN(flow->last_due_us, soon_us);
    if (flow->segment_count > 0 && !flow->waiting) {
        sim_flow_arm(sim, conn, side);
    }
}

/* Release the held-back segments of direction `side`, if the link and the receiver allow it. */
static void stream_heal_flow(struct sim *sim, struct sim_conn *conn, uint32_t side,
                             const struct sim_link *link, bool widened)
{
    struct sim_flow *flow = &conn->flows[side];

    if (widened) {
        stream_widen(sim, conn, side, link);
    }
    flow->stalled = flow->stalled && link->stall;
    stream_hasten(sim, conn, side);
    if (flow->waiting && !sim_conn_is_cut(sim, conn, side) && !flow->stalled &&
        !conn->ends[1 - side].throttled && !sim->processes[conn->ends[1 - side].process]->deaf) {
        flow->waiting = false;
        sim_flow_segment(flow, 0)->due_us =
            sim->now_us +
            sim_link_delay(sim, conn->ends[side].process, conn->ends[1 - side].process, DRAW_END);
        sim_flow_arm(sim, conn, side);
    }
}

/* Ends that `from` has shut may have bytes in flight, so go through the connections of the
 * receiver. But a receiver that died silently has no ends any more, and its peer must still get a
 * reset. */
void sim_stream_heal(struct sim *sim, uint32_t from, uint32_t to, bool widened)
{
    const struct sim_link *link = &sim_pair_at(sim, from, to)->link;
    struct list *ends = &sim->processes[to]->ends;
    uint32_t side;

    for (struct list *at = ends->next; at != ends; at = at->next) {
        struct sim_conn *conn = sim_conn_of(LIST_ITEM(at, struct sim_end, link), &side);

        if (conn->ends[1 - side].process == from) {
            stream_heal_flow(sim, conn, 1 - side, link, widened);
        }
    }
    ends = &sim->processes[from]->ends;
    for (struct list *at = ends->next; at != ends; at = at->next) {
        struct sim_conn *conn = sim_conn_of(LIST_ITEM(at, struct sim_end, link), &side);

        if (conn->ends[1 - side].process == to && conn->ends[1 - side].vanished &&
            !conn->ends[1 - side].open) {
            stream_heal_flow(sim, conn, side, link, widened);
        }
    }
}

/* Break a connection; only the ends that `hears` selects are notified at once. */
static void stream_break(struct sim *sim, struct sim_conn *conn, uint32_t hears)
{
    for (uint32_t side = 0; side < 2; side++) {
        sim_flow_clear(&conn->flows[side]);
        conn->flows[side].has_lost = true; /* perhaps also bytes that had already arrived */
        conn->flows[side].tried_us = 0;    /* a reset in flight is lost; another will follow */
        if (conn->ends[side].tcp.used) {
            sim_tcp_drop_output(conn, side);
        }
    }
    conn->severed = hears == SIM_NONE;
    for (uint32_t side = 0; side < 2; side++) {
        bool hears_here = hears == SIM_ALL || conn->ends[side].process == hears;

        if (!hears_here && side == 0 && conn->ends[0].open && !conn->ends[0].usable) {
            /* This end still waits for the response to its dial, and will time out. A program
             * would send its SYN again, so it is not kept waiting. */
            sim_flow_mark(sim, conn, 1, SEGMENT_GONE,
                          conn->ends[0].tcp.used ? sim->now_us : conn->dial_us + conn->limit_us);
        }
        if (hears_here && conn->ends[side].open) {
            conn->ends[side].vanished = hears != SIM_ALL;
            conn->flows[1 - side].waiting = false;
            sim_flow_mark(sim, conn, 1 - side, SEGMENT_GONE, sim->now_us);
        }
    }
}

void sim_break(struct sim *sim, uint32_t a, uint32_t b, uint32_t hears)
{
    struct list *ends;

    ENSURE(a < sim->process_count && b < sim->process_count);
    sim_pair_at(sim, a, b)->broken_us = sim->now_us;
    ends = &sim->processes[a]->ends;
    for (struct list *at = ends->next; at != ends; at = at->next) {
        uint32_t side;
        struct sim_conn *conn = sim_conn_of(LIST_ITEM(at, struct sim_end, link), &side);

        if (conn->ends[1 - side].process == b && conn->accepted && !conn->severed) {
            sim_impact_if(sim, true, SIM_IMPACT_BROKEN, a, b);
            conn->breaks++;
            stream_break(sim, conn, hears);
        }
    }
}

void sim_stream_set_filter(struct sim *sim, struct sim_conn *conn, struct sim_filter filter)
{
    const bool widened =
        conn->filter.kind == SIM_FILTER_TRICKLES && filter.kind != SIM_FILTER_TRICKLES;

    conn->filter = filter;
    if (filter.kind == SIM_FILTER_REFUSES && conn->accepted && !conn->severed) {
        sim_impact_if(sim, true, SIM_IMPACT_BLOCKED, conn->ends[0].process, conn->ends[1].process);
        conn->breaks++;
        stream_break(sim, conn, SIM_ALL);
    }
    for (uint32_t side = 0; side < 2; side++) {
        const struct sim_pair *pair =
            sim_pair_at(sim, conn->ends[side].process, conn->ends[1 - side].process);

        stream_heal_flow(sim, conn, side, &pair->link, widened);
    }
}

uint64_t sim_broken_us(const struct sim *sim, uint32_t a, uint32_t b)
{
    uint64_t there_us = sim_pair_at(sim, a, b)->broken_us;
    uint64_t back_us = sim_pair_at(sim, b, a)->broken_us;

    return MAX(there_us, back_us);
}
