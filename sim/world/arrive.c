/* arrive.c - the receiving side of one direction of a connection (flow.c): arrival, delays, and
 * delivery to the process. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/world/faults.h"
#include "sim/world/firewall.h"
#include "sim/world/world.h"

#define ARRIVE_RETRY_US    1000000u /* between attempts to reach an unresponsive host */
#define ARRIVE_READS_PER_S 20u      /* of a slow reader */

/* The link holds back the first segment. True: it has been handled. */
static bool arrive_blocked(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_flow *flow = &conn->flows[side];
    struct sim_segment *head = sim_flow_segment(flow, 0);
    uint32_t from = conn->ends[side].process;
    uint32_t to = conn->ends[1 - side].process;

    if (head->mark == SEGMENT_SYN || head->mark == SEGMENT_ACCEPT || head->mark == SEGMENT_GONE ||
        conn->stranded) {
        return false;
    }
    sim_conn_report_cut(sim, conn, side);
    sim_impact_if(sim, flow->stalled, SIM_IMPACT_HELD, from, to);
    if (head->mark != SEGMENT_OPEN && head->mark != SEGMENT_REFUSED) {
        flow->waiting = true;
        return true;
    }
    if (sim->now_us < conn->dial_us + conn->limit_us) {
        head->due_us = conn->dial_us + conn->limit_us;
        sim_flow_arm(sim, conn, side);
        return true;
    }
    if (head->mark == SEGMENT_OPEN) {
        /* The dialer gave up; the acceptor gets a reset as soon as the link allows it. */
        head->mark = SEGMENT_REFUSED;
        if (conn->ends[1].open) {
            sim_flow_mark(sim, conn, 0, SEGMENT_RESET, sim->now_us);
        }
    }
    return false;
}

/* The first segment goes to a host that is dead or does not know the connection any more. */
static void arrive_unheard(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_flow *flow = &conn->flows[side];
    uint32_t host = conn->ends[1 - side].process;
    uint32_t sender = conn->ends[side].process;

    flow->tried_us = flow->tried_us == 0 ? sim->now_us : flow->tried_us;
    if (!conn->ends[side].open) {
        sim_flow_clear(flow);
        return;
    }
    if (!conn->severed && !sim->processes[host]->power_off) {
        sim_flow_clear(flow);
        if (flow->tried_us != UINT64_MAX) {
            flow->tried_us = UINT64_MAX;
            sim_flow_mark(sim, conn, 1 - side, SEGMENT_RESET,
                          sim->now_us + sim_link_delay(sim, host, sender, DRAW_END));
        }
        return;
    }
    if (sim->now_us - flow->tried_us >= SIM_FATAL_US) {
        sim_flow_clear(flow);
        sim_flow_mark(sim, conn, 1 - side, SEGMENT_GONE, sim->now_us);
        return;
    }
    sim_flow_segment(flow, 0)->due_us = sim->now_us + ARRIVE_RETRY_US;
    sim_flow_arm(sim, conn, side);
}

static void arrive_offer_later(struct sim *sim, struct sim_end *end)
{
    struct sim_scheduled *scheduled =
        sim_scheduled_make(sim, SCHEDULED_OFFER, end->process, span_make(NULL, 0));

    ENSURE(!end->offering);
    scheduled->id = end->number;
    end->offering = true;
    sim_scheduled_send(sim, scheduled, sim->now_us);
}

/* Show the records that have arrived to the taps, and remove those that a verdict forbids. Returns
 * what happens to the receiver: SIM_GO, SIM_CRASH_AFTER its step, or SIM_DROP for no step at
 * all. */
static enum sim_verdict arrive_tell_receive(struct sim *sim, struct sim_conn *conn, uint32_t side,
                                            uint64_t shown)
{
    struct sim_flow *flow = &conn->flows[side];
    struct sim_end *end = &conn->ends[1 - side];
    struct sim_process *p = sim->processes[end->process];

    while (ring_count(&flow->passages) > 0) {
        struct sim_passage passage = *(const struct sim_passage *)ring_at(&flow->passages, 0);
        bool whole = passage.start >= flow->start;
        struct sim_event event = {
            .at = SIM_AT_RECEIVE,
            .now_us = sim->now_us,
            .process = end->process,
            .peer = conn->ends[side].process,
            .port = conn->port,
            .conn = end->number,
            .dialer = side == 1,
            .record = &passage.record,
            .serial = passage.serial,
            .bytes = span_make(whole ? sim_flow_byte(flow, passage.start) : NULL,
                               whole ? (size_t)(passage.end - passage.start) : 0),
        };
        enum sim_verdict verdict = SIM_GO;
        uint32_t breaks = conn->breaks;

        if (passage.end > flow->arrived) {
            break;
        }
        ring_pop(&flow->passages);
        if (sim_traces(sim, SIM_TRACE_FULL)) {
            sim_trace_record(sim, &event, "receive");
        }
        if (sim_watched(sim, SIM_AT_RECEIVE)) {
            verdict = sim_tell(sim, &event);
        }
        if (!conn->live || !end->open) {
            return SIM_DROP;
        }
        if (conn->breaks != breaks) { /* a tap has broken the connection before this record */
            sim_flow_remove(flow, MAX(passage.start, shown), flow->arrived);
            while (ring_count(&flow->passages) > 0) {
                ring_pop(&flow->passages);
            }
            break;
        }
        if (verdict == SIM_DROP && passage.start >= shown) {
            sim_flow_remove(flow, passage.start, passage.end);
        } else if (verdict == SIM_CRASH_BEFORE || verdict == SIM_CRASH_AFTER) {
            uint64_t last = verdict == SIM_CRASH_BEFORE ? passage.start : passage.end;

            flow->arrived = last;
            if (last <= flow->taken || !sim_takes_input(p)) {
                sim_schedule_crash(sim, p, sim->verdict_kind);
                return SIM_DROP;
            }
            return SIM_CRASH_AFTER;
        }
        if (!sim_takes_input(p)) {
            flow->withheld = true;
            flow->withheld_from = shown;
            if (!end->offering) {
                arrive_offer_later(sim, end);
            }
            return SIM_DROP;
        }
    }
    return flow->arrived > shown ? SIM_GO : SIM_DROP;
}

/* Give the receiver the bytes that have arrived and were not taken. */
static void arrive_give(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_flow *flow = &conn->flows[side];
    struct sim_end *end = &conn->ends[1 - side];
    struct input in;

    ENSURE(end->open);
    ENSURE(flow->start <= flow->taken); /* the buffer keeps what was not consumed */
    in.kind = IN_BYTES;
    in.bytes.conn = end->number;
    in.bytes.span =
        span_make(sim_flow_byte(flow, flow->taken), (size_t)(flow->arrived - flow->taken));
    sim_step(sim, sim->processes[end->process], &in, end);
}

/* Show the bytes from position `shown` on to the taps, and then give them to the receiver. */
static void arrive_deliver(struct sim *sim, struct sim_conn *conn, uint32_t side, uint64_t shown)
{
    struct sim_flow *flow = &conn->flows[side];
    struct sim_process *p = sim->processes[conn->ends[1 - side].process];
    enum sim_verdict verdict = SIM_GO;

    flow->withheld = false;
    if (ring_count(&flow->passages) > 0) {
        verdict = arrive_tell_receive(sim, conn, side, shown);
        if (verdict == SIM_DROP) {
            return;
        }
    }
    arrive_give(sim, conn, side);
    if (verdict == SIM_CRASH_AFTER) {
        sim_schedule_crash(sim, p, sim->verdict_kind);
    }
}

/* Since when the first segment has waited to be read. */
static uint64_t arrive_unread_us(const struct sim_flow *flow)
{
    uint64_t sent_us = sim_flow_segment(flow, 0)->sent_us;

    return MAX(sent_us, flow->read_us);
}

static void arrive_bytes(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_flow *flow = &conn->flows[side];
    struct sim_process *p = sim->processes[conn->ends[1 - side].process];
    uint64_t shown = flow->withheld ? flow->withheld_from : flow->arrived;
    uint64_t rate = p->reader.bytes_per_s;
    uint64_t from = flow->arrived;
    uint64_t last = rate == 0 ? UINT64_MAX : from + rate / ARRIVE_READS_PER_S + 1;

    ENSURE(flow->segment_count > 0);
    ENSURE(sim_flow_segment(flow, 0)->due_us <= sim->now_us);
    p->reading_us += sim->now_us - arrive_unread_us(flow);
    do {
        const struct sim_segment *head = sim_flow_segment(flow, 0);

        p->input_delay_us = sim->now_us - head->sent_us;
        if (head->end > last) {
            flow->arrived = last;
            break;
        }
        flow->arrived = head->end;
        flow->segment_head++;
        flow->segment_count--;
    } while (flow->segment_count > 0 && sim_flow_segment(flow, 0)->mark == SEGMENT_BYTES &&
             sim_flow_segment(flow, 0)->due_us <= sim->now_us);
    flow->read_us = p->read_us = sim->now_us;
    flow->read_due_us = rate == 0 ? 0 : sim->now_us + (flow->arrived - from) * 1000000 / rate;
    sim_flow_arm(sim, conn, side);
    arrive_deliver(sim, conn, side, shown);
}

/* A segment without bytes has arrived. */
static void arrive_mark(struct sim *sim, struct sim_conn *conn, uint32_t side,
                        enum segment_mark mark)
{
    switch (mark) {
    case SEGMENT_ACCEPT:
        ENSURE(side == 0);
        sim_stream_opened(sim, conn, 1);
        return;
    case SEGMENT_OPEN:
        ENSURE(side == 1);
        if (conn->stranded) {
            sim_proxy_opens(sim, conn);
        }
        sim_stream_opened(sim, conn, 0);
        return;
    case SEGMENT_REFUSED:
        sim_stream_closed(sim, conn, 0, ERR_REFUSED);
        return;
    case SEGMENT_END:
        sim_stream_ended(sim, conn, 1 - side);
        return;
    case SEGMENT_HALF:
        sim_stream_closed_half(sim, conn, 1 - side);
        return;
    case SEGMENT_BREAK:
        sim_flow_clear(&conn->flows[1 - side]);
        sim_flow_mark(sim, conn, 1 - side, SEGMENT_RESET,
                      sim->now_us + sim_link_delay(sim, conn->ends[1 - side].process,
                                                   conn->ends[side].process, DRAW_END));
        sim_stream_closed(sim, conn, 1 - side, ERR_IO);
        return;
    case SEGMENT_RESET:
    case SEGMENT_GONE:
        sim_stream_closed(sim, conn, 1 - side, conn->ends[1 - side].usable ? ERR_IO : ERR_REFUSED);
        return;
    case SEGMENT_BYTES:
    case SEGMENT_SYN:
        break;
    }
    UNREACHABLE();
}

uint32_t sim_link_uses(struct sim *sim, uint32_t from, uint32_t to)
{
    return sim_pair_at(sim, from, to)->uses;
}

void sim_flow_due(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_flow *flow = &conn->flows[side];
    const struct sim_end *end = &conn->ends[1 - side];
    struct sim_process *p = sim->processes[end->process];
    struct sim_pair *pair = sim_pair_at(sim, conn->ends[side].process, end->process);
    enum segment_mark mark;

    ENSURE(conn->live);
    flow->token = 0;
    if (flow->segment_count == 0) {
        return;
    }
    if (sim_flow_due_us(flow) > sim->now_us) {
        sim_flow_arm(sim, conn, side);
        return;
    }
    pair->uses++;
    if (__builtin_expect(conn->ends[0].tcp.used || conn->ends[1].tcp.used, 0) &&
        sim_tcp_holds(sim, conn, side)) {
        return;
    }
    if ((flow->stalled || sim_conn_is_cut(sim, conn, side)) && arrive_blocked(sim, conn, side)) {
        return;
    }
    mark = sim_flow_segment(flow, 0)->mark;
    if (mark == SEGMENT_SYN) {
        sim->counts.events++;
        if (!sim_stream_syn(sim, conn)) {
            return;
        }
        mark = sim_flow_segment(flow, 0)->mark;
    }
    if ((conn->severed && mark != SEGMENT_GONE) || !end->open) {
        if (conn->severed || end->vanished) {
            arrive_unheard(sim, conn, side);
        } else {
            sim_flow_clear(flow);
        }
        return;
    }
    if (!sim_takes_input(p)) {
        sim_hold(sim, p, &flow->token, SOURCE_FLOW, conn->index * 2 + side);
        return;
    }
    if (side == 0 && !end->usable && mark != SEGMENT_ACCEPT) {
        /* A reset removed the ACCEPT. As on Linux, the process still accepts the connection. */
        sim_flow_arm(sim, conn, side);
        sim_stream_opened(sim, conn, 1);
        return;
    }
    if ((end->throttled || p->deaf) &&
        (mark == SEGMENT_BYTES || mark == SEGMENT_END || mark == SEGMENT_HALF)) {
        sim_impact_if(sim, p->deaf, SIM_IMPACT_UNREAD, p->index, p->index);
        flow->waiting = true;
        return;
    }
    if (mark == SEGMENT_BYTES) {
        arrive_bytes(sim, conn, side);
        return;
    }
    if (flow->withheld && flow->arrived > flow->taken && !end->throttled && !p->deaf) {
        sim_flow_arm(sim, conn, side); /* a close or reset must not overtake these bytes */
        arrive_deliver(sim, conn, side, flow->withheld_from);
        return;
    }
    flow->segment_head++;
    flow->segment_count--;
    sim_flow_arm(sim, conn, side);
    arrive_mark(sim, conn, side, mark);
}

/* ---- slow readers ---- */
void sim_set_reader(struct sim *sim, uint32_t process, struct sim_reader reader)
{
    ENSURE(process < sim->process_count);
    sim->processes[process]->reader = reader;
}

static bool arrive_is_slow(const struct sim_process *p)
{
    return p->reader.bytes_per_s != 0 || p->reader.socket_bytes != 0;
}

uint64_t sim_read_us(const struct sim *sim, uint32_t process)
{
    return arrive_is_slow(sim->processes[process]) ? sim->processes[process]->read_us : 0;
}

uint64_t sim_idle_us(const struct sim *sim, uint32_t process)
{
    const struct sim_process *p = sim->processes[process];

    return p->read_us > p->reading_us ? p->read_us - p->reading_us : 0;
}

uint64_t sim_reading_us(const struct sim *sim, uint32_t process)
{
    const struct sim_process *p = sim->processes[process];
    uint64_t reading_us = p->reading_us;

    if (!arrive_is_slow(p)) {
        return 0;
    }
    for (struct list *at = p->ends.next; at != &p->ends; at = at->next) {
        uint32_t side;
        const struct sim_conn *conn = sim_conn_of(LIST_ITEM(at, struct sim_end, link), &side);
        const struct sim_flow *flow = &conn->flows[1 - side];

        reading_us += flow->segment_count > 0 && flow->sent > flow->arrived
                          ? sim->now_us - arrive_unread_us(flow)
                          : 0;
    }
    return reading_us;
}

/* ---- consuming ---- */
void sim_flow_offer(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    const struct sim_flow *flow = &conn->flows[side];
    const struct sim_end *end = &conn->ends[1 - side];

    if (!end->open || end->throttled || sim->processes[end->process]->deaf ||
        flow->arrived <= flow->taken) {
        return;
    }
    if (flow->withheld) {
        arrive_deliver(sim, conn, side, flow->withheld_from);
    } else {
        arrive_give(sim, conn, side);
    }
}

/* Does input reach the socket of the end `side`, and wait there? */
static bool arrive_fills_socket(const struct sim *sim, const struct sim_conn *conn, uint32_t side)
{
    return conn->ends[side].throttled && !conn->flows[1 - side].stalled &&
           !sim_conn_is_cut(sim, conn, 1 - side) && !conn->severed;
}

/* The input of the end `side` that is not consumed: offered, or in its socket. */
static uint64_t arrive_received(const struct sim *sim, const struct sim_conn *conn, uint32_t side)
{
    const struct sim_flow *flow = &conn->flows[1 - side];
    bool passes = arrive_fills_socket(sim, conn, side);
    uint64_t full = flow->arrived + flow->socket_bytes;
    uint64_t end = flow->arrived;

    for (uint32_t i = 0; passes && i < flow->segment_count && end < full &&
                         sim_flow_segment(flow, i)->due_us <= sim->now_us;
         i++) {
        end = sim_flow_segment(flow, i)->end;
    }
    return MIN(end, full) - flow->taken;
}

/* Has the peer's FIN reached the socket of the end `side`, which is not being read? */
static bool arrive_has_ended(const struct sim *sim, const struct sim_conn *conn, uint32_t side)
{
    const struct sim_flow *flow = &conn->flows[1 - side];
    const struct sim_segment *last;

    if (flow->segment_count == 0 || !arrive_fills_socket(sim, conn, side)) {
        return false;
    }
    last = sim_flow_segment(flow, flow->segment_count - 1);
    return (last->mark == SEGMENT_END || last->mark == SEGMENT_HALF) &&
           last->due_us <= sim->now_us && last->end <= flow->arrived + flow->socket_bytes;
}

/* The receiver's socket is half of what the sockets hold. The rest waits at the sender. */
void sim_flow_describe(struct sim *sim, struct sim_conn *conn, uint32_t side, struct input *in)
{
    struct sim_flow *flow = &conn->flows[side];

    *in = (struct input){.kind = IN_DRAINED,
                         .drained = {.conn = conn->ends[side].number,
                                     .queued = sim_flow_queued(flow),
                                     .received = arrive_received(sim, conn, side),
                                     .blocked = flow->sent - flow->offered > flow->socket_bytes / 2,
                                     .progressed = flow->blocked && flow->offered > flow->reported,
                                     .ended = arrive_has_ended(sim, conn, side)}};
    flow->blocked = in->drained.blocked;
    flow->reported = flow->offered;
}

void sim_flow_tell_queued(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    const struct sim_end *sender = &conn->ends[side];
    struct sim_scheduled *scheduled;

    if (sender->open) {
        scheduled = sim_scheduled_make(sim, SCHEDULED_DRAINED, sender->process, span_make(NULL, 0));
        scheduled->id = sender->number;
        sim_scheduled_send(sim, scheduled, sim->now_us);
    }
}

/* Send a requested IN_DRAINED once little of the sender's data is still in flight. */
static void arrive_check_drained(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_flow *flow = &conn->flows[side];

    if (flow->tell_drained && conn->ends[side].usable &&
        (conn->ends[side].tcp.used ? sim_tcp_is_drained(sim, conn, side)
                                   : sim_flow_queued(flow) == 0)) {
        flow->tell_drained = false;
        sim_flow_tell_queued(sim, conn, side);
    }
}

void sim_flow_tell_drained(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    conn->flows[side].tell_drained = true;
    arrive_check_drained(sim, conn, side);
}

bool sim_get_inflow(struct sim *sim, uint32_t process, uint32_t number, struct sim_inflow *inflow)
{
    struct sim_conn *conn;
    uint32_t side;
    const struct sim_end *peer;
    const struct sim_flow *flow;

    if (sim_end_find(sim, sim->processes[process], number, &conn, &side) == NULL) {
        return false;
    }
    peer = &conn->ends[1 - side];
    flow = &conn->flows[1 - side];
    *inflow = (struct sim_inflow){.peer = peer->process,
                                  .peer_conn = peer->number,
                                  .peer_open = peer->open,
                                  .peer_closed = peer->closed,
                                  .throttled = conn->ends[side].throttled,
                                  .dialed_us = conn->dial_us,
                                  .sent = flow->sent,
                                  .taken = flow->taken,
                                  .offered_mono_us = flow->offered_mono_us,
                                  .taken_mono_us = flow->taken_mono_us};
    return true;
}

void sim_flow_took(struct sim *sim, struct sim_conn *conn, uint32_t side, uint64_t taken)
{
    struct sim_flow *flow = &conn->flows[side];
    struct sim_end *receiver = &conn->ends[1 - side];
    uint64_t offered = flow->arrived - flow->taken;

    flow->taken += MIN(taken, offered);
    flow->offered = flow->arrived;
    flow->offered_mono_us = sim->processes[receiver->process]->step_mono_us;
    flow->taken_mono_us = taken > 0 ? flow->offered_mono_us : flow->taken_mono_us;
    if (taken > 0 && taken < offered && !receiver->offering &&
        sim->processes[receiver->process]->wake_due_us <= sim->now_us) {
        /* The receiver consumed only a part, and wants to continue at once. */
        arrive_offer_later(sim, receiver);
    }
    arrive_check_drained(sim, conn, side);
}
