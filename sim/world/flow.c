/* flow.c - one direction of a connection: bytes in one buffer, and segments that record when each
 * part arrives.
 *
 *     start      taken        arrived                   sent       stream positions
 *       |  done    | offered, |  on its way              |
 *                    not taken  [segment][segment][ ... ]
 *
 * Only the first segment has an entry in the event queue. Bytes are copied once, when they are
 * sent; the receiver gets a span of the buffer. A codec, if there is one, reads the bytes in
 * place. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/world/firewall.h"
#include "sim/world/world.h"

#define FLOW_ROOM_FIRST 256u
#define FLOW_ROOM_KEEP  (64u << 10)  /* buffer size that a closed connection may keep for reuse */
#define FLOW_RECORD_MAX (8ull << 20) /* longer records count as undecodable */

/* ---- creation and destruction ---- */
void sim_flow_init(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_flow *flow = &conn->flows[side];
    uint8_t *at = flow->at;
    struct sim_segment *segments = flow->segments;
    uint64_t capacity = flow->room;
    uint32_t segment_room = flow->segment_room;
    uint32_t socket_bytes = sim->processes[conn->ends[0].process]->reader.socket_bytes;

    *flow = (struct sim_flow){
        .at = at, .room = capacity, .segments = segments, .segment_room = segment_room};
    flow->socket_bytes = socket_bytes != 0 ? socket_bytes : SEND_LOW_MARK;
    ring_init(&flow->passages, sim->mem, sizeof(struct sim_passage));
    flow->coded = conn->codec != NULL &&
                  (sim->options.seed != 0 || sim->options.trace >= SIM_TRACE_MESSAGES ||
                   sim_watched(sim, SIM_AT_SEND) || sim_watched(sim, SIM_AT_RECEIVE));
    if (flow->coded && conn->codec->state_bytes > 0) {
        flow->codec_state = sim_get_zero(sim, conn->codec->state_bytes);
    }
}

void sim_flow_drop(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_flow *flow = &conn->flows[side];

    flow->token = 0;
    if (flow->codec_state != NULL) {
        sim_put(sim, flow->codec_state, conn->codec->state_bytes);
        flow->codec_state = NULL;
    }
    ring_drop(&flow->passages);
    if (flow->room > FLOW_ROOM_KEEP) {
        sim_put(sim, flow->at, flow->room);
        flow->at = NULL;
        flow->room = 0;
    }
}

void sim_flow_clear(struct sim_flow *flow)
{
    flow->segment_count = 0;
    flow->waiting = false;
    flow->has_lost = flow->has_lost || flow->sent > flow->arrived;
    flow->sent = flow->arrived;
    if (flow->cut > flow->sent) {
        flow->cut = flow->sent;
    }
    while (ring_count(&flow->passages) > 0) {
        const struct sim_passage *last = ring_at(&flow->passages, ring_count(&flow->passages) - 1);

        if (last->end <= flow->arrived) {
            break;
        }
        ring_pop_back(&flow->passages);
    }
}

/* ---- queueing ---- */
void sim_flow_arm(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_flow *flow = &conn->flows[side];
    uint64_t due_us;

    if (flow->waiting || flow->segment_count == 0) {
        return;
    }
    due_us = sim_flow_due_us(flow);
    due_us = MAX(due_us, sim->now_us);
    if (flow->token == 0 || flow->armed_us > due_us) {
        flow->armed_us = due_us;
        sim_arm(sim, &flow->token, due_us, SOURCE_FLOW, conn->index * 2 + side);
    }
}

static void flow_widen_segments(struct sim *sim, struct sim_flow *flow)
{
    uint32_t capacity = flow->segment_room == 0 ? 8 : flow->segment_room * 2;
    struct sim_segment *grown = sim_get(sim, capacity * sizeof(*grown));

    for (uint32_t i = 0; i < flow->segment_count; i++) {
        grown[i] = *sim_flow_segment(flow, i);
    }
    sim_put(sim, flow->segments, flow->segment_room * sizeof(*grown));
    flow->segments = grown;
    flow->segment_head = 0;
    flow->segment_room = capacity;
}

/* Put everything before `end` that is not in a segment yet into one that arrives at `due_us`, but
 * never before earlier data. */
static inline void flow_queue(struct sim *sim, struct sim_conn *conn, uint32_t side, uint64_t end,
                              struct sim_segment want)
{
    struct sim_flow *flow = &conn->flows[side];

    ENSURE(end <= flow->sent);
    want.end = end;
    want.sent_us = sim->now_us;
    if (want.due_us < flow->last_due_us) {
        want.due_us = flow->last_due_us;
    }
    flow->last_due_us = want.due_us;
    if (flow->segment_count > 0 && want.mark == SEGMENT_BYTES) {
        struct sim_segment *last = sim_flow_segment(flow, flow->segment_count - 1);

        if (last->mark == SEGMENT_BYTES && last->due_us == want.due_us) {
            last->end = end;
            last->sent_us = want.sent_us;
            return;
        }
    }
    if (flow->segment_count == flow->segment_room) {
        flow_widen_segments(sim, flow);
    }
    *sim_flow_segment(flow, flow->segment_count++) = want;
    sim_flow_arm(sim, conn, side);
}

/* A reset is noticed even by a process that reads nothing, or lags behind. */
static bool flow_unread(const struct sim *sim, const struct sim_end *receiver)
{
    const struct sim_process *p = sim->processes[receiver->process];

    return receiver->throttled || p->deaf || p->reader.bytes_per_s != 0;
}

void sim_flow_mark(struct sim *sim, struct sim_conn *conn, uint32_t side, enum segment_mark mark,
                   uint64_t due_us)
{
    struct sim_flow *flow = &conn->flows[side];

    if (mark == SEGMENT_GONE ||
        (mark == SEGMENT_RESET && flow_unread(sim, &conn->ends[1 - side]))) {
        sim_flow_clear(flow);
        flow->last_due_us = mark == SEGMENT_GONE ? 0 : flow->last_due_us;
    }
    flow_queue(sim, conn, side, flow->sent, (struct sim_segment){.due_us = due_us, .mark = mark});
}

/* Make room for `len` more bytes after `sent`. */
static void flow_reserve(struct sim *sim, struct sim_flow *flow, size_t len)
{
    uint64_t keep = flow->coded && flow->cut < flow->taken ? flow->cut : flow->taken;
    uint64_t live = flow->sent - keep;

    if (live == 0) {
        flow->start = flow->sent;
    }
    if (flow->sent - flow->start + len <= flow->room) {
        return;
    }
    ENSURE(keep >= flow->start);
    ENSURE(keep <= flow->sent);
    if ((live + len) * 2 <= flow->room) {
        memmove(flow->at, sim_flow_byte(flow, keep), live);
    } else {
        uint64_t capacity = flow->room == 0 ? FLOW_ROOM_FIRST : flow->room;
        uint8_t *grown;

        while (capacity < (live + len) * 2) {
            capacity *= 2;
        }
        grown = sim_get(sim, capacity);
        if (live > 0) {
            memcpy(grown, sim_flow_byte(flow, keep), live);
        }
        sim_put(sim, flow->at, flow->room);
        flow->at = grown;
        flow->room = capacity;
    }
    flow->start = keep;
}

/* The stream position up to which bytes are on their way, or have arrived. */
static uint64_t flow_queued_to(const struct sim_flow *flow)
{
    return flow->segment_count > 0 ? sim_flow_segment(flow, flow->segment_count - 1)->end
                                   : flow->arrived;
}

/* ---- sending ---- */
static void flow_queue_fate(struct sim *sim, struct sim_conn *conn, uint32_t side, uint64_t end,
                            const struct sim_fate *fate)
{
    struct sim_segment segment = {.due_us = sim->now_us + fate->delay_us, .mark = SEGMENT_BYTES};
    uint64_t from = end;

    if (fate->chop_at > 0) {
        from = flow_queued_to(&conn->flows[side]);
    }
    if (from + fate->chop_at < end) {
        flow_queue(sim, conn, side, from + fate->chop_at, segment);
        /* The delay counts from the time of this segment: otherwise the delays of all pieces would
         * add up, and last long after the link has recovered. It is at least one microsecond, or
         * the pieces would arrive as one. */
        segment.due_us += fate->chop_delay_us;
        if (segment.due_us <= conn->flows[side].last_due_us) {
            segment.due_us = conn->flows[side].last_due_us + 1;
        }
    }
    if (fate->reset) {
        segment.mark = SEGMENT_BREAK;
    }
    flow_queue(sim, conn, side, end, segment);
}

/* Each piece follows the previous one, and is no sooner than the link's own delay allows. */
static void flow_queue_trickle(struct sim *sim, struct sim_conn *conn, uint32_t side, uint64_t end,
                               const struct sim_link *link)
{
    const struct sim_flow *flow = &conn->flows[side];

    for (uint64_t queued = flow_queued_to(flow); queued < end;) {
        const struct sim_trickle piece = sim_firewall_trickle(sim, conn, end - queued);
        const uint64_t begins_us = MAX(flow->last_due_us, sim->now_us + link->delay_min_us);

        queued += piece.bytes;
        flow_queue(sim, conn, side, queued,
                   (struct sim_segment){.due_us = begins_us + piece.us, .mark = SEGMENT_BYTES});
    }
}

/* Queue everything before `end` by the settings of the link: usually with one delay and no
 * faults. */
static void flow_queue_link(struct sim *sim, struct sim_conn *conn, uint32_t side, uint64_t end,
                            uint64_t key, uint64_t len)
{
    uint32_t from = conn->ends[side].process;
    uint32_t to = conn->ends[1 - side].process;
    const struct sim_link *link = &sim_pair_at(sim, from, to)->link;
    struct sim_fate fate;

    if (conn->filter.kind == SIM_FILTER_TRICKLES) {
        sim_link_carries(sim, from, to, &(struct sim_fate){0});
        flow_queue_trickle(sim, conn, side, end, link);
        return;
    }
    if (__builtin_expect(sim_link_is_plain(sim, link), 1)) {
        sim_link_carries(sim, from, to, &(struct sim_fate){0});
        flow_queue(sim, conn, side, end,
                   (struct sim_segment){.due_us = sim->now_us + link->delay_min_us,
                                        .mark = SEGMENT_BYTES});
        return;
    }
    sim_fate_stream(sim, from, to, key, len, &fate);
    sim_link_carries(sim, from, to, &fate);
    flow_queue_fate(sim, conn, side, end, &fate);
}

/* Remove the bytes [from, end), none of which has arrived. */
void sim_flow_remove(struct sim_flow *flow, uint64_t from, uint64_t end)
{
    uint64_t len = end - from;

    ENSURE(from <= end);
    ENSURE(end <= flow->sent);
    memmove(sim_flow_byte(flow, from), sim_flow_byte(flow, end), flow->sent - end);
    flow->sent -= len;
    flow->cut -= flow->cut >= end ? len : 0;
    flow->arrived -= flow->arrived >= end ? len : 0;
    for (uint32_t i = 0; i < flow->segment_count; i++) {
        struct sim_segment *segment = sim_flow_segment(flow, i);

        segment->end -= segment->end >= end ? len : (segment->end > from ? segment->end - from : 0);
    }
    for (uint64_t i = 0; i < ring_count(&flow->passages); i++) {
        struct sim_passage *passage = ring_at(&flow->passages, i);

        if (passage->start >= end) {
            passage->start -= len;
            passage->end -= len;
        }
    }
}

/* Remove the segments after `position`, to queue them again: the record that begins there is
 * complete now. */
static void flow_recall(struct sim_flow *flow, uint64_t position)
{
    while (flow->segment_count > 0) {
        struct sim_segment *last = sim_flow_segment(flow, flow->segment_count - 1);
        uint64_t before = flow->segment_count > 1
                              ? sim_flow_segment(flow, flow->segment_count - 2)->end
                              : flow->arrived;

        if (last->end <= position || last->mark != SEGMENT_BYTES) {
            return;
        }
        if (before < position) {
            last->end = position;
            return;
        }
        flow->segment_count--;
    }
}

/* Show a record to the taps before it leaves. */
static enum sim_verdict flow_tell_send(struct sim *sim, const struct sim_conn *conn, uint32_t side,
                                       struct sim_event *event)
{
    const struct sim_flow *flow = &conn->flows[side];

    event->now_us = sim->now_us;
    event->serial = ++sim->serial;
    if (event->arrival_us < flow->last_due_us) {
        event->arrival_us = flow->last_due_us;
    }
    if (sim_conn_is_cut(sim, conn, side) || flow->stalled || flow->waiting) {
        event->arrival_us = UINT64_MAX;
    }
    if (sim_traces(sim, SIM_TRACE_MESSAGES)) {
        sim_trace_record(sim, event, "send");
    }
    sim->forged = (struct span){0};
    return sim_watched(sim, SIM_AT_SEND) ? sim_tell(sim, event) : SIM_GO;
}

/* Replace [from, end), none of which has arrived, by `bytes`; returns their new end. */
static uint64_t flow_replace(struct sim *sim, struct sim_flow *flow, uint64_t from, uint64_t end,
                             struct span bytes)
{
    uint64_t to = from + bytes.len;

    ENSURE(flow->arrived <= from);
    ENSURE(end <= flow->sent);
    if (to > end) {
        flow_reserve(sim, flow, (size_t)(to - end));
    }
    memmove(sim_flow_byte(flow, to), sim_flow_byte(flow, end), flow->sent - end);
    memcpy(sim_flow_byte(flow, from), bytes.at, bytes.len);
    flow->sent += to - end;
    for (uint32_t i = 0; i < flow->segment_count; i++) {
        struct sim_segment *segment = sim_flow_segment(flow, i);

        if (segment->end >= end) {
            segment->end += to - end;
        } else if (segment->end > to) {
            segment->end = to;
        }
    }
    return to;
}

/* Send the record between flow->cut and `to`. */
static void flow_release(struct sim *sim, struct sim_conn *conn, uint32_t side, uint64_t to,
                         const struct sim_record *record)
{
    struct sim_flow *flow = &conn->flows[side];
    uint64_t from = flow->cut;

    ENSURE(to <= flow->sent);
    flow->cut = to;
    if (sim->options.seed != 0) {
        /* The earlier pieces of a long record have occupied the link already. */
        uint64_t queued = flow_queued_to(flow);
        uint64_t rest = queued > from && queued < to ? queued : from;

        sim->counts.messages++;
        flow_queue_link(sim, conn, side, to, record->key, to - rest);
    }
    if (sim_watched(sim, SIM_AT_RECEIVE) || sim_traces(sim, SIM_TRACE_FULL)) {
        *(struct sim_passage *)sim_ring_push(sim, &flow->passages) = (struct sim_passage){
            .start = from, .end = to, .serial = sim->serial, .record = *record};
    }
}

/* Carry out the verdict on a record; false: nothing after it is sent. */
static bool flow_send_judged(struct sim *sim, struct sim_conn *conn, uint32_t side,
                             const struct sim_event *event, enum sim_verdict verdict)
{
    struct sim_flow *flow = &conn->flows[side];
    uint64_t from = flow->cut;
    uint64_t to = from + event->bytes.len;

    if (sim->forged.at != NULL && flow->arrived <= from && verdict != SIM_CRASH_BEFORE &&
        verdict != SIM_DROP) {
        to = flow_replace(sim, flow, from, to, sim->forged);
    }
    if (verdict == SIM_DROP && flow->arrived <= from) {
        sim_flow_remove(flow, from, to);
        return true;
    }
    if (verdict == SIM_CRASH_BEFORE || verdict == SIM_CRASH_AFTER) {
        sim_schedule_crash(sim, sim->processes[event->process], sim->verdict_kind);
    }
    if (verdict == SIM_CRASH_BEFORE) {
        flow_recall(flow, from);
        flow->sent = MAX(flow->arrived, from);
        return false;
    }
    flow_release(sim, conn, side, to, event->record);
    if (verdict == SIM_CRASH_AFTER) {
        flow->sent = to;
    }
    return verdict != SIM_CRASH_AFTER;
}

/* Run the taps on the record of `len` bytes at flow->cut; false: nothing after it is sent. */
static bool flow_ask_record(struct sim *sim, struct sim_conn *conn, uint32_t side, size_t len,
                            const struct sim_record *record)
{
    struct sim_flow *flow = &conn->flows[side];
    const struct sim_end *end = &conn->ends[side];
    uint64_t to = flow->cut + len;
    const bool more_follows = flow->sent > to;
    struct sim_event event = {
        .at = SIM_AT_SEND,
        .process = end->process,
        .peer = conn->ends[1 - side].process,
        .port = conn->port,
        .conn = end->number,
        .dialer = side == 0,
        .record = record,
        .bytes = span_make(sim_flow_byte(flow, flow->cut), len),
    };
    enum sim_verdict verdict;

    event.arrival_us = sim->now_us + sim_fate_delay(sim, event.process, event.peer, record->key);
    verdict = flow_tell_send(sim, conn, side, &event);
    if (!conn->live || !end->open) {
        return false;
    }
    if (flow->sent < to) {
        /* A tap has broken the connection. If it has discarded records that no tap has seen, the
         * later ones would seem to skip them, so they are not shown either. */
        flow->coded = flow->coded && !more_follows;
        return false;
    }
    return flow_send_judged(sim, conn, side, &event, verdict);
}

/* Cut sent bytes into records. The rest, an incomplete record, is sent as it is. Without a seed the
 * bytes are sent in one segment, so that watching records changes nothing. */
static void flow_send_coded(struct sim *sim, struct sim_conn *conn, uint32_t side)
{
    struct sim_flow *flow = &conn->flows[side];
    bool asks = sim_watched(sim, SIM_AT_SEND) || sim_traces(sim, SIM_TRACE_MESSAGES);
    bool more = true;
    uint64_t queued;

    while (more && flow->cut < flow->sent) {
        size_t left = (size_t)(flow->sent - flow->cut);
        struct sim_record record;
        size_t len;

        record.name = "?";
        record.key = 0;
        record.field_count = 0;
        record.essential = false;
        record.brief = !asks && !sim_watched(sim, SIM_AT_RECEIVE);
        len = conn->codec->cut(flow->codec_state, side == 0,
                               span_make(sim_flow_byte(flow, flow->cut), left), &record);
        if (len == 0 || len > left) {
            break;
        }
        if (sim->options.seed != 0 && conn->filter.kind != SIM_FILTER_TRICKLES) {
            flow_recall(flow, flow->cut);
        }
        if (!asks) {
            flow_release(sim, conn, side, flow->cut + len, &record);
            continue;
        }
        more = flow_ask_record(sim, conn, side, len, &record);
        if (!conn->live || !conn->ends[side].open) {
            return; /* a tap broke it */
        }
    }
    if (flow->sent - flow->cut > FLOW_RECORD_MAX) {
        flow->coded = false; /* treat the rest of the connection as one unknown record */
    }
    queued = flow_queued_to(flow);
    if (queued < flow->sent) {
        sim->counts.messages += sim->options.seed == 0 ? 1 : 0;
        flow_queue_link(sim, conn, side, flow->sent, 0, flow->sent - queued);
    }
}

void sim_flow_send(struct sim *sim, struct sim_conn *conn, uint32_t side, struct span bytes)
{
    struct sim_flow *flow = &conn->flows[side];
    const struct sim_end *peer = &conn->ends[1 - side];

    ENSURE(conn->ends[side].open);
    if (conn->accepted && !peer->open && !peer->vanished && !conn->severed &&
        !conn->ends[side].tcp.used) {
        return;
    }
    if (conn->ends[side].vanished) { /* its host knows of the break, the process not yet */
        return;
    }
    if (conn->stranded) {
        return;
    }
    flow_reserve(sim, flow, bytes.len);
    ENSURE(flow->sent - flow->start + bytes.len <= flow->room);
    memcpy(sim_flow_byte(flow, flow->sent), bytes.at, bytes.len);
    flow->sent += bytes.len;
    sim->counts.message_bytes += bytes.len;
    if (flow->coded) {
        flow_send_coded(sim, conn, side);
        return;
    }
    sim->counts.messages++;
    flow_queue_link(sim, conn, side, flow->sent, 0, bytes.len);
}
