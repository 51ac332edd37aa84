/* datagram.c - datagrams, which may be lost, duplicated or reordered, but never split or merged. */
#include "base/ensure.h"
#include "base/rand.h"
#include "sim/support/shared_codec.h"
#include "sim/world/world.h"

/* Decode a datagram with the shared codec, or else that of port 0; false if it cannot. */
static bool post_cut(struct sim *sim, struct span bytes, struct sim_record *record)
{
    const struct sim_codec *codec = sim_codec_find(sim, 0);
    const struct sim_codec *shared = sim_codec_find(sim, SIM_PORT_SHARED);
    void *state = NULL;
    size_t len;

    if (shared != NULL && shared->cut(NULL, true, bytes, record) > 0) {
        return true;
    }
    if (codec == NULL) {
        return false;
    }
    if (codec->state_bytes > 0) {
        state = sim_get_zero(sim, codec->state_bytes);
    }
    *record = (struct sim_record){.name = ""};
    len = codec->cut(state, true, bytes, record);
    if (codec->state_bytes > 0) {
        sim_put(sim, state, codec->state_bytes);
    }
    return len > 0 && len <= bytes.len;
}

/* ---- stragglers ---- */

#define POST_ON_TIME UINT64_MAX

struct sim_stragglers *sim_stragglers_at(struct sim *sim, uint32_t from, uint32_t to,
                                         enum sim_straggler_kind kind)
{
    ENSURE(from < sim->process_count && to < sim->process_count);
    return &sim_pair_at(sim, from, to)->stragglers[kind];
}

static bool post_may_straggle(const struct sim_pair *pair)
{
    return (pair->stragglers[SIM_STRAGGLER_LATE].rate_ppm |
            pair->stragglers[SIM_STRAGGLER_COPY].rate_ppm) != 0;
}

/* The extra delay of the next datagram with this key; POST_ON_TIME if it is not a straggler. With
 * `peek`, the next call returns the same. */
static uint64_t post_straggle_us(struct sim *sim, const struct sim_event *send,
                                 enum sim_straggler_kind kind, bool peek)
{
    const struct sim_stragglers *set = sim_stragglers_at(sim, send->process, send->peer, kind);
    uint64_t who = (uint64_t)send->process << 32 | send->peer;
    uint64_t key = send->record->key + kind;
    uint64_t draw;

    if (set->rate_ppm == 0) {
        return POST_ON_TIME;
    }
    draw = peek ? sim_draw_peek(sim, DRAW_STRAGGLER, who, key)
                : sim_draw_next(sim, DRAW_STRAGGLER, who, key);
    if (!sim_draw_ppm(sim, draw, set->rate_ppm)) {
        return POST_ON_TIME;
    }
    return sim_draw_range(sim, sim_draw_more(draw, DRAW_STRAGGLER_DELAY), set->min_us, set->max_us);
}

/* ---- sending ---- */

static void post_schedule(struct sim *sim, const struct sim_event *send, uint64_t due_us,
                          bool straggler)
{
    struct sim_scheduled *scheduled =
        sim_scheduled_make(sim, SCHEDULED_POST, send->peer, send->bytes);

    scheduled->id = send->process;
    scheduled->serial = sim->serial;
    scheduled->straggler = straggler;
    sim_scheduled_send(sim, scheduled, due_us);
}

/* Put the datagram and its copies on their way. Stragglers are chosen only now, so that a fault
 * that a tap has just injected applies to this datagram. */
static void post_launch(struct sim *sim, const struct sim_event *send, const struct sim_fate *fate,
                        uint64_t due_us)
{
    struct sim_pair *pair = sim_pair_at(sim, send->process, send->peer);
    uint64_t late_us = POST_ON_TIME;
    uint64_t copy_us = POST_ON_TIME;

    if (pair->link.cut || fate->lost) {
        sim_impact_if(sim, true, pair->link.cut ? SIM_IMPACT_BLOCKED : SIM_IMPACT_LOST,
                      send->process, send->peer);
        return;
    }
    if (post_may_straggle(pair)) {
        late_us = post_straggle_us(sim, send, SIM_STRAGGLER_LATE, false);
        copy_us = post_straggle_us(sim, send, SIM_STRAGGLER_COPY, false);
    }
    sim_link_carries(sim, send->process, send->peer, fate);
    sim_impact_if(sim, late_us != POST_ON_TIME, SIM_IMPACT_LATE, send->process, send->peer);
    sim_impact_if(sim, copy_us != POST_ON_TIME, SIM_IMPACT_DOUBLED, send->process, send->peer);
    sim->counts.messages++;
    sim->counts.message_bytes += send->bytes.len;
    if (late_us != POST_ON_TIME) {
        post_schedule(sim, send, due_us + late_us, true);
    } else {
        pair->post_due_us = fate->reordered ? pair->post_due_us : due_us;
        post_schedule(sim, send, due_us, false);
    }
    if (fate->doubled) {
        post_schedule(sim, send, sim->now_us + fate->double_delay_us, false);
    }
    if (copy_us != POST_ON_TIME) {
        post_schedule(sim, send, due_us + copy_us, true);
    }
}

/* Show the datagram to the trace and the taps, which may replace its bytes. False if it is not
 * sent. */
static bool post_tell(struct sim *sim, struct sim_process *p, struct sim_event *send)
{
    enum sim_verdict verdict = SIM_GO;

    send->serial = ++sim->serial;
    if (send->arrival_us != UINT64_MAX) {
        uint64_t late_us = post_straggle_us(sim, send, SIM_STRAGGLER_LATE, true);

        send->arrival_us += late_us == POST_ON_TIME ? 0 : late_us;
    }
    if (sim_traces(sim, SIM_TRACE_MESSAGES)) {
        sim_trace_record(sim, send, "send");
    }
    if (sim_watched(sim, SIM_AT_SEND)) {
        sim->forged = (struct span){0};
        verdict = sim_tell(sim, send);
        send->bytes = sim->forged.at != NULL ? sim->forged : send->bytes;
    }
    if (verdict == SIM_CRASH_BEFORE || verdict == SIM_CRASH_AFTER) {
        sim_schedule_crash(sim, p, sim->verdict_kind);
    }
    return verdict != SIM_CRASH_BEFORE && verdict != SIM_DROP;
}

void sim_spread_delays(struct sim *sim, uint32_t count, enum sim_spread spread)
{
    sim->spread = spread;
    sim->spread_count = spread == SIM_SPREAD_NONE ? 0 : count;
}

/* Von Neumann's method needs no floating point: a descending run of odd length accepts its first
 * number as the fraction, and each rejection adds one. */
static uint64_t draw_exponential(uint64_t draw, uint64_t mean_us)
{
    struct rand source;

    rand_init(&source, draw);
    for (uint64_t whole = 0;; whole++) {
        const uint64_t first = rand_next(&source);
        bool odd = true;

        for (uint64_t last = first, next; (next = rand_next(&source)) < last; last = next) {
            odd = !odd;
        }
        if (odd) {
            return whole * mean_us + rand_scale(first, mean_us + 1);
        }
    }
}

/* False if the datagram keeps its delay. */
static bool post_spread(struct sim *sim, uint32_t from, uint32_t to, struct sim_fate *fate)
{
    uint64_t draw;

    if (from >= sim->spread_count || to >= sim->spread_count || from == to) {
        return false;
    }
    draw = rand_keyed(sim->options.seed, DRAW_POST, sim->spread_draws++, 0);
    fate->delay_us = sim->spread == SIM_SPREAD_UNIFORM ? rand_scale(draw, 2 * fate->delay_us + 1)
                                                       : draw_exponential(draw, fate->delay_us);
    return true;
}

static void post_to(struct sim *sim, struct sim_process *p, uint32_t to, struct span bytes)
{
    struct sim_record record = {.name = "?", .essential = true};
    struct sim_event send = {.at = SIM_AT_SEND,
                             .now_us = sim->now_us,
                             .process = p->index,
                             .peer = to,
                             .record = &record,
                             .bytes = bytes};
    bool told = sim_watched(sim, SIM_AT_SEND) || sim_traces(sim, SIM_TRACE_MESSAGES);
    const struct sim_pair *pair = sim_pair_at(sim, p->index, to);
    struct sim_fate fate;
    uint64_t due_us;
    bool overtakes;

    if (sim->port_count > 0 &&
        (told || sim_link_draws(sim, &pair->link) || post_may_straggle(pair))) {
        (void)post_cut(sim, bytes, &record);
    }
    sim_fate_post(sim, p->index, to, record.key, &fate);
    overtakes = post_spread(sim, p->index, to, &fate) || fate.reordered;
    due_us = sim->now_us + fate.delay_us + sim_link_busy(sim, p->index, to, bytes.len);
    if (!overtakes && due_us < pair->post_due_us) {
        due_us = pair->post_due_us;
    }
    send.arrival_us = pair->link.cut || fate.lost ? UINT64_MAX : due_us;
    if (!told || post_tell(sim, p, &send)) {
        post_launch(sim, &send, &fate, due_us);
    }
}

/* Both copies of the receiver get the datagram, each over its own link. A datagram to the sender's
 * own identity stays on its machine. */
void sim_post(struct sim *sim, struct sim_process *p, const struct effect *effect)
{
    uint32_t to = effect->process;

    if (to >= sim->process_count - sim->twin_count) {
        if (!sim->stray.sent) {
            sim->stray = (struct sim_stray){.sent = true, .from = p->index, .to = to};
        }
        return;
    }
    post_to(sim, p, to == p->identity ? p->index : to, effect->bytes);
    if (sim->processes[to]->twin != SIM_NONE && to != p->identity && p->pending_crash == 0) {
        post_to(sim, p, sim->processes[to]->twin, effect->bytes);
    }
}

/* ---- receiving ---- */

/* A tap has paused the receiver. The datagram has arrived, so a later cut does not stop it. */
static void post_withhold(struct sim *sim, struct sim_process *p, const struct sim_event *receive)
{
    struct sim_scheduled *held = sim_scheduled_make(sim, SCHEDULED_POST, p->index, receive->bytes);

    held->id = receive->peer;
    held->serial = receive->serial;
    held->straggler = true;
    held->shown = true;
    sim_hold(sim, p, &held->token, SOURCE_SCHEDULED, held->index);
}

void sim_post_due(struct sim *sim, struct sim_scheduled *scheduled)
{
    struct sim_process *p = sim->processes[scheduled->process];
    struct span bytes = span_make(scheduled->bytes, scheduled->len);
    uint32_t from = sim->processes[scheduled->id]->identity;
    struct input in = {.kind = IN_POST, .post = {.from = from, .span = bytes}};
    enum sim_verdict verdict = SIM_GO;

    ENSURE(!p->starting);
    ENSURE(sim_takes_input(p));
    if (sim_pair_at(sim, scheduled->id, p->index)->link.cut && !scheduled->straggler) {
        sim_impact_if(sim, true, SIM_IMPACT_BLOCKED, scheduled->id, p->index);
        return;
    }
    if (sim_watched(sim, SIM_AT_RECEIVE) && !scheduled->shown) {
        struct sim_record record = {.name = "?", .essential = true};
        struct sim_event event = {
            .at = SIM_AT_RECEIVE,
            .process = p->index,
            .peer = scheduled->id,
            .record = &record,
            .bytes = bytes,
            .serial = scheduled->serial,
        };

        (void)post_cut(sim, bytes, &record);
        verdict = sim_tell(sim, &event);
        if (verdict == SIM_CRASH_BEFORE || (verdict == SIM_CRASH_AFTER && p->paused)) {
            sim_schedule_crash(sim, p, sim->verdict_kind);
        }
        if (verdict == SIM_DROP || !p->up) {
            return;
        }
        if (!sim_takes_input(p)) {
            post_withhold(sim, p, &event);
            return;
        }
    }
    sim_step(sim, p, &in, NULL);
    if (verdict == SIM_CRASH_AFTER && p->up) {
        sim_schedule_crash(sim, p, sim->verdict_kind);
    }
}

void sim_inject(struct sim *sim, uint32_t from, uint32_t to, struct span bytes)
{
    ENSURE(sim->current == NULL);
    if (sim_is_up(sim, from)) {
        sim_post(sim, sim->processes[from], &(struct effect){.process = to, .bytes = bytes});
    }
}
