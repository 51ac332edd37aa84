#include "protocol/zab/zab_link.h"

#include "base/mem.h"

#define HELD_SPARE_BYTES 4096u /* so that small packets share an allocation */
/* After a corrupt length, the peer's pings look like parts of a long packet. They are far less. */
#define PARTIAL_STEP_BYTES 4096u
#define SPEED_PERIOD_US    100000u /* the shortest measurement of the link's speed */
#define EXTRA_US           10000u  /* the driver may also have what the link carries in this time */
#define EXTRA_TIMES        15u     /* but at most so many usual shares: the link may slow down */

struct zab_held {
    struct zab_held *next;
    size_t len, room;
    uint8_t at[];
};

static uint64_t link_share(const struct zab_link *link)
{
    return (uint64_t)link->config->peer_queue_bytes;
}

void zab_link_init(struct zab_link *link, struct mem *mem, const struct config *config,
                   uint32_t conn)
{
    *link = (struct zab_link){.mem = mem, .config = config, .conn = conn};
}

/* ---- held packets ---- */

static bool link_hold(struct zab_link *link, struct span packets)
{
    struct zab_held *held = link->last;

    if (held == NULL || held->room - held->len < packets.len) {
        size_t spare =
            link_share(link) < HELD_SPARE_BYTES ? (size_t)link_share(link) : HELD_SPARE_BYTES;

        held = mem_get(link->mem, sizeof(*held) + packets.len + spare);
        if (held == NULL) {
            return false;
        }
        *held = (struct zab_held){.room = packets.len + spare};
        if (link->last == NULL) {
            link->first = held;
        } else {
            link->last->next = held;
        }
        link->last = held;
    }
    memcpy(held->at + held->len, packets.at, packets.len);
    held->len += packets.len;
    link->held_bytes += packets.len;
    return true;
}

static void link_free_first(struct zab_link *link)
{
    struct zab_held *held = link->first;

    link->first = held->next;
    if (link->first == NULL) {
        link->last = NULL;
    }
    link->held_bytes -= held->len;
    link->fence_bytes = link->fence_bytes > held->len ? link->fence_bytes - held->len : 0;
    mem_put(link->mem, held, sizeof(*held) + held->room);
}

static void link_release_first(struct zab_link *link, struct fx *fx)
{
    fx_send(fx, link->conn, span_make(link->first->at, link->first->len));
    link->queued_bytes += link->first->len;
    link_free_first(link);
}

void zab_link_drop(struct zab_link *link)
{
    while (link->first != NULL) {
        link_free_first(link);
    }
}

void zab_link_flush(struct zab_link *link, struct fx *fx)
{
    while (link->first != NULL) {
        link_release_first(link, fx);
    }
}

/* ---- sending ---- */

static void link_measure_speed(struct zab_link *link, uint64_t now_us)
{
    uint64_t period_us = now_us - link->carried_since_us;

    if (period_us >= SPEED_PERIOD_US) {
        uint64_t extra = link->carried_bytes * EXTRA_US / period_us;
        uint64_t most = link_share(link) * EXTRA_TIMES;

        link->extra_bytes = extra < most ? extra : most;
        link->carried_bytes = 0;
        link->carried_since_us = now_us;
    }
}

static bool link_driver_has_room(const struct zab_link *link)
{
    return link->queued_bytes < link_share(link) + link->extra_bytes;
}

bool zab_link_is_full(const struct zab_link *link)
{
    return link->first != NULL || !link_driver_has_room(link);
}

uint64_t zab_link_unsent(const struct zab_link *link)
{
    return link->queued_bytes + link->held_bytes;
}

/* It asks early, so that a peer that keeps up seldom makes a packet wait. */
static void link_request_drain(struct zab_link *link, struct fx *fx)
{
    if (!link->draining && link->queued_bytes >= link_share(link) / 2) {
        link->draining = true;
        fx_tell_drained(fx, link->conn);
    }
}

static void link_give(struct zab_link *link, struct fx *fx, struct span lent)
{
    fx_send_lent(fx, link->conn, lent);
    link->queued_bytes += lent.len;
    link_request_drain(link, fx);
}

void zab_link_send(struct zab_link *link, struct fx *fx, struct span lent)
{
    if (fx->failed) {
        return; /* `lent` may be a copy that has failed */
    }
    if (!zab_link_is_full(link)) {
        link_give(link, fx, lent);
    } else if (!link_hold(link, lent)) {
        fx->failed = true;
    } else if (zab_link_unsent(link) > (uint64_t)link->config->send_limit_bytes) {
        zab_link_flush(link, fx); /* the driver enforces that limit, for all connections */
    }
}

void zab_link_send_out(struct zab_link *link, struct fx *fx, const struct bytes *out)
{
    fx->failed = fx->failed || out->failed;
    /* Holding makes its own copy. */
    zab_link_send(link, fx,
                  zab_link_is_full(link) ? bytes_span(out) : fx_copy(fx, bytes_span(out)));
}

void zab_link_send_ahead(struct zab_link *link, struct fx *fx, struct span lent)
{
    if (link->fence_bytes > 0) {
        zab_link_send(link, fx, lent);
    } else {
        link_give(link, fx, lent);
    }
}

void zab_link_fence(struct zab_link *link)
{
    link->fence_bytes = link->held_bytes;
}

void zab_link_on_drained(struct zab_link *link, struct fx *fx, const struct input *in)
{
    link->draining = false;
    link->blocked = in->drained.blocked;
    if (link->queued_bytes > in->drained.queued) {
        link->carried_bytes += link->queued_bytes - in->drained.queued;
    }
    link_measure_speed(link, in->mono_us);
    link->queued_bytes = in->drained.queued;
    while (link->first != NULL && link_driver_has_room(link)) {
        link_release_first(link, fx);
    }
    link_request_drain(link, fx);
}

/* ---- progress ---- */

void zab_link_ask_progress(const struct zab_link *link, struct fx *fx)
{
    if (link->draining || link->blocked) {
        fx_tell_queued(fx, link->conn);
    }
}

bool zab_link_on_partial(struct zab_link *link, size_t len)
{
    if (len < link->partial_bytes + PARTIAL_STEP_BYTES) {
        return false;
    }
    link->partial_bytes = len;
    return true;
}

void zab_link_on_packet(struct zab_link *link, uint64_t now_us)
{
    link->partial_bytes = 0;
    link_measure_speed(link, now_us); /* so that an idle link forgets its speed */
}
