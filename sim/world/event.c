/* event.c - the total order of events, and individually scheduled events. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/world/world.h"

#define SCHEDULED_NONE       UINT32_MAX
#define SCHEDULED_KEEP_BYTES 4096u /* buffer size that a free event may keep for reuse */

static uint64_t event_payload(enum sim_source source, uint32_t index)
{
    return ((uint64_t)source << 32) | index;
}

static void event_push(struct sim *sim, uint64_t *token, uint64_t due_us, uint64_t payload)
{
    struct heap_item item = {.due = due_us, .tie = ++sim->tie, .payload = payload};

    ENSURE(due_us >= sim->now_us);
    *token = item.tie;
    if (heap_push(&sim->heap, item) != ERR_OK) {
        sim_full(sim);
    }
}

void sim_arm(struct sim *sim, uint64_t *token, uint64_t due_us, enum sim_source source,
             uint32_t index)
{
    event_push(sim, token, MAX(due_us, sim->now_us), event_payload(source, index));
}

void sim_hold(struct sim *sim, struct sim_process *p, uint64_t *token, enum sim_source source,
              uint32_t index)
{
    struct sim_held *held = sim_ring_push(sim, &p->held);

    ENSURE(!sim_takes_input(p));
    *token = ++sim->tie;
    held->token = *token;
    held->payload = event_payload(source, index);
}

/* The place where the source keeps its token; NULL if the source is gone. */
static uint64_t *event_token(struct sim *sim, uint64_t payload)
{
    uint32_t index = (uint32_t)payload;

    switch ((enum sim_source)(payload >> 32)) {
    case SOURCE_WAKE:
        return &sim->processes[index]->wake_token;
    case SOURCE_LANE:
        return &sim->processes[index / LANES]->disk.lanes[index % LANES].token;
    case SOURCE_FLOW:
        return &sim->conns[index / 2]->flows[index % 2].token;
    case SOURCE_SCHEDULED:
        return &sim->scheduled[index]->token;
    }
    UNREACHABLE();
}

void sim_release(struct sim *sim, struct sim_process *p)
{
    while (sim_takes_input(p) && ring_count(&p->held) > 0) {
        struct sim_held held = *(const struct sim_held *)ring_at(&p->held, 0);
        uint64_t *token = event_token(sim, held.payload);

        ring_pop(&p->held);
        if (*token == held.token) {
            event_push(sim, token, sim->now_us, held.payload);
            if ((held.payload >> 32) == SOURCE_WAKE) {
                p->wake_armed_us = sim->now_us;
            } else if ((held.payload >> 32) == SOURCE_FLOW) {
                sim->conns[(uint32_t)held.payload / 2]->flows[held.payload % 2].armed_us =
                    sim->now_us;
            } else if ((held.payload >> 32) == SOURCE_SCHEDULED &&
                       sim->scheduled[(uint32_t)held.payload]->kind == SCHEDULED_ASK) {
                sim->scheduled[(uint32_t)held.payload]->released = true;
                p->released_asks++;
            }
        }
    }
}

void sim_unhold(struct sim *sim, struct sim_process *p)
{
    while (ring_count(&p->held) > 0) {
        struct sim_held held = *(const struct sim_held *)ring_at(&p->held, 0);
        uint32_t index = (uint32_t)held.payload;
        uint64_t *token = event_token(sim, held.payload);

        ring_pop(&p->held);
        if (*token != held.token) {
            continue;
        }
        *token = 0;
        if ((held.payload >> 32) == SOURCE_SCHEDULED) {
            sim_scheduled_drop(sim, sim->scheduled[index]);
        } else if ((held.payload >> 32) == SOURCE_FLOW) {
            /* The sender may still be alive: let it detect that the receiver is gone. */
            sim_flow_arm(sim, sim->conns[index / 2], index % 2);
        }
    }
}

/* ---- scheduled events ---- */
static struct sim_scheduled *scheduled_new(struct sim *sim)
{
    struct sim_scheduled *scheduled;

    if (sim->scheduled_free != SCHEDULED_NONE) {
        scheduled = sim->scheduled[sim->scheduled_free];
        ENSURE(scheduled->token == 0); /* no entry of the heap refers to a free event */
        sim->scheduled_free = scheduled->next_free;
        return scheduled;
    }
    if (sim->scheduled_count == sim->scheduled_room) {
        uint32_t capacity = sim->scheduled_room * 2;
        struct sim_scheduled **grown = sim_get(sim, capacity * sizeof(*grown));

        memcpy(grown, sim->scheduled, sim->scheduled_count * sizeof(*grown));
        sim_put(sim, sim->scheduled, sim->scheduled_room * sizeof(*grown));
        sim->scheduled = grown;
        sim->scheduled_room = capacity;
    }
    scheduled = sim_get_zero(sim, sizeof(*scheduled));
    scheduled->index = sim->scheduled_count;
    sim->scheduled[sim->scheduled_count++] = scheduled;
    return scheduled;
}

struct sim_scheduled *sim_scheduled_make(struct sim *sim, enum scheduled_kind kind,
                                         uint32_t process, struct span bytes)
{
    struct sim_scheduled *scheduled = scheduled_new(sim);

    if (bytes.len > scheduled->room) {
        sim_put(sim, scheduled->bytes, scheduled->room);
        scheduled->bytes = NULL;
        scheduled->room = 0;
        scheduled->bytes = sim_get(sim, bytes.len);
        scheduled->room = (uint32_t)bytes.len;
    }
    if (bytes.len > 0) {
        memcpy(scheduled->bytes, bytes.at, bytes.len);
    }
    scheduled->len = (uint32_t)bytes.len;
    scheduled->kind = kind;
    scheduled->process = process;
    scheduled->incarnation =
        process < sim->process_count ? sim->processes[process]->incarnation : 0;
    scheduled->id = 0;
    scheduled->err = ERR_OK;
    scheduled->tag = 0;
    scheduled->of_sync = false;
    scheduled->shown = false;
    scheduled->released = false;
    return scheduled;
}

void sim_scheduled_send(struct sim *sim, struct sim_scheduled *scheduled, uint64_t due_us)
{
    sim_arm(sim, &scheduled->token, due_us, SOURCE_SCHEDULED, scheduled->index);
}

void sim_scheduled_drop(struct sim *sim, struct sim_scheduled *scheduled)
{
    ENSURE(sim->scheduled_free != scheduled->index);
    scheduled->token = 0;
    if (scheduled->room > SCHEDULED_KEEP_BYTES) {
        sim_put(sim, scheduled->bytes, scheduled->room);
        scheduled->bytes = NULL;
        scheduled->room = 0;
    }
    scheduled->next_free = sim->scheduled_free;
    sim->scheduled_free = scheduled->index;
}

/* Give the process its input. */
static void scheduled_give(struct sim *sim, struct sim_process *p, struct sim_scheduled *scheduled)
{
    struct span span = span_make(scheduled->bytes, scheduled->len);
    struct input in;

    if (scheduled->kind == SCHEDULED_HANDSHAKE) {
        in = (struct input){.kind = IN_LISTENING,
                            .listening = {.listener = scheduled->id, .handshake = true}};
    } else if (scheduled->kind == SCHEDULED_LISTENING) {
        in = (struct input){.kind = IN_LISTENING,
                            .listening = {.listener = scheduled->id, .err = scheduled->err}};
        for (uint32_t i = 0; i < p->listener_count; i++) {
            p->listeners[i].told = p->listeners[i].told || p->listeners[i].id == scheduled->id;
        }
    } else if (scheduled->kind == SCHEDULED_ASK) {
        in.kind = IN_ASK;
        in.ask.tag = scheduled->tag;
        in.ask.span = span;
    } else if (scheduled->kind == SCHEDULED_DATA) {
        in.kind = IN_DATA;
        in.data.tag = scheduled->tag;
        in.data.err = scheduled->err;
        in.data.span = span;
    } else {
        ENSURE(scheduled->kind == SCHEDULED_DONE);
        in.kind = IN_DONE;
        in.done.tag = scheduled->tag;
        in.done.err = scheduled->err;
        in.done.took_us = 0;
    }
    sim_give(sim, p, &in, scheduled->of_sync);
}

/* For a connection, which may be gone by now. */
static void scheduled_conn(struct sim *sim, struct sim_process *p,
                           const struct sim_scheduled *scheduled)
{
    struct sim_conn *conn;
    uint32_t side;
    struct sim_end *end = sim_end_find(sim, p, scheduled->id, &conn, &side);

    if (end == NULL) {
        return;
    }
    if (scheduled->kind == SCHEDULED_OFFER) {
        end->offering = false;
        sim_flow_offer(sim, conn, 1 - side);
    } else if (end->usable) {
        struct input in;

        sim_flow_describe(sim, conn, side, &in);
        sim_step(sim, p, &in, NULL);
    }
}

void sim_scheduled_due(struct sim *sim, struct sim_scheduled *scheduled)
{
    struct sim_process *p;

    if (scheduled->kind == SCHEDULED_CALL) {
        sim_call *fn = scheduled->fn;
        void *context = scheduled->context;
        uint64_t argument = scheduled->tag;

        sim_scheduled_drop(sim, scheduled);
        sim->counts.events++;
        fn(sim, context, argument);
        return;
    }
    p = sim->processes[scheduled->process];
    if (scheduled->released) {
        ENSURE(scheduled->kind == SCHEDULED_ASK);
        ENSURE(p->released_asks > 0);
        scheduled->released = false;
        p->released_asks--;
    } else if (scheduled->kind == SCHEDULED_ASK && p->released_asks > 0) {
        scheduled->released = true; /* older requests come first, and later ones wait for it */
        p->released_asks++;
        sim_scheduled_send(sim, scheduled, sim->now_us);
        return;
    }
    if (!p->up || (scheduled->kind != SCHEDULED_POST && scheduled->incarnation != p->incarnation)) {
        sim_scheduled_drop(sim, scheduled);
        return;
    }
    if (scheduled->kind == SCHEDULED_KEEPALIVE) {
        sim_keepalive_due(sim, p, scheduled);
        return;
    }
    if (!sim_takes_input(p) && scheduled->kind != SCHEDULED_REPLACED) {
        sim_hold(sim, p, &scheduled->token, SOURCE_SCHEDULED, scheduled->index);
        return;
    }
    if (scheduled->kind == SCHEDULED_POST && p->starting) {
        sim_scheduled_send(sim, scheduled, sim->now_us); /* IN_BOOT is due, and comes first */
        return;
    }
    scheduled->token = 0;
    if (scheduled->kind == SCHEDULED_BOOT) {
        sim_boot(sim, p);
    } else if (scheduled->kind == SCHEDULED_REPLACED) {
        if (p->replaced) {
            sim_replace_done(sim, p, p->replace_err);
        }
    } else if (scheduled->kind == SCHEDULED_POST) {
        sim_post_due(sim, scheduled);
    } else if (scheduled->kind == SCHEDULED_DRAINED || scheduled->kind == SCHEDULED_OFFER) {
        scheduled_conn(sim, p, scheduled);
    } else if (scheduled->kind == SCHEDULED_LATE) {
        sim_stream_late(sim, p, scheduled->id, scheduled->tag);
    } else {
        scheduled_give(sim, p, scheduled);
    }
    sim_scheduled_drop(sim, scheduled);
}
