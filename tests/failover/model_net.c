/* model_net.c - listeners and connections. A host's name is s1, s2 and so on. */
#include "base/text.h"
#include "tests/failover/model.h"

#include <string.h>

#define PORT_DIGITS     4u
#define HANDSHAKE_TRIPS 2u

struct dial_path dial_paths[HOSTS_MAX][HOSTS_MAX];

static uint32_t port_of(struct span address)
{
    uint64_t port = 0;

    (void)text_parse_u64(span_make(address.at + address.len - PORT_DIGITS, PORT_DIGITS), &port);
    return (uint32_t)port;
}

static void post(uint32_t end, struct event event)
{
    if (world.ends[end].open) {
        event.host = world.ends[end].host;
        event.at = end;
        model_post(event);
    }
}

static void drop_events(uint32_t end)
{
    for (uint32_t i = world.event_count; i-- > 0;) {
        if (world.events[i].kind <= EVENT_OFFER && world.events[i].at == end) {
            model_drop_event(i);
        }
    }
}

/* The other end learns of it after everything that was sent before. */
static void close_end(uint32_t end, enum err err)
{
    world.ends[end].open = false;
    drop_events(end);
    post(end ^ 1, (struct event){.kind = EVENT_CLOSED, .err = err});
}

/* Whatever is on its way to this end is lost. */
static void reset_end(uint32_t end)
{
    drop_events(end);
    if (world.ends[end].number == 0) { /* it was not accepted yet */
        world.ends[end].open = false;
    }
    post(end, (struct event){.kind = EVENT_CLOSED, .err = ERR_IO});
}

/* Returns the accepting end. */
static uint32_t dial(uint32_t from, uint32_t number, uint32_t to, uint32_t port)
{
    uint32_t end = 0;

    while (end < world.end_count && (world.ends[end].open || world.ends[end + 1].open)) {
        end += 2;
    }
    ENSURE(end < 2 * CONNS_MAX && to < world.host_count);
    world.end_count += end == world.end_count ? 2 : 0;
    world.ends[end] =
        (struct end){.host = from, .number = number, .port = port, .open = from != CLIENT};
    world.ends[end + 1] = (struct end){.host = to, .port = port, .open = true};
    post(end + 1, (struct event){.kind = EVENT_ACCEPT});
    return end + 1;
}

static void send_to(uint32_t end, struct span bytes)
{
    if (bytes.len > 0) {
        post(end, (struct event){.kind = EVENT_BYTES, .bytes = model_keep(bytes, span_text(""))});
    }
}

void net_add_client(uint32_t host, struct span bytes)
{
    send_to(dial(CLIENT, 0, host, CLIENT_PORT), bytes);
}

static void on_end_effect(uint32_t end, const struct effect *effect)
{
    if (effect->kind == FX_SEND) {
        /* With this syncLimit, there is no limit of silence. */
        ENSURE(effect->tell_drained != SEND_KEEPALIVE);
        send_to(end ^ 1, effect->bytes);
        if (effect->tell_drained != 0) {
            post(end, (struct event){.kind = EVENT_DRAINED});
        }
    } else if (effect->kind == FX_CLOSE) {
        close_end(end, effect->abort != 0 ? ERR_IO : ERR_OK);
    } else {
        ENSURE(effect->kind == FX_THROTTLE);
        world.ends[end].throttled = effect->stop != 0;
        if (effect->stop == 0) {
            post(end, (struct event){.kind = EVENT_OFFER});
        }
    }
}

void net_on_effect(uint32_t host, const struct effect *effect)
{
    if (effect->kind == FX_LISTEN) {
        world.hosts[host].ports[effect->listener] = port_of(effect->bytes);
        world.hosts[host].tell_handshakes[effect->listener] = effect->tell_handshakes == 1;
        model_post((struct event){.kind = EVENT_LISTENING, .host = host, .at = effect->listener});
    } else if (effect->kind == FX_UNLISTEN) {
        world.hosts[host].ports[effect->listener] = 0;
    } else if (effect->kind == FX_DIAL) {
        dial(host, effect->conn, effect->bytes.at[1] - (uint32_t)'1', port_of(effect->bytes));
    } else {
        for (uint32_t i = 0; i < world.end_count; i++) {
            if (world.ends[i].open && world.ends[i].host == host &&
                world.ends[i].number == effect->conn) {
                on_end_effect(i, effect);
            }
        }
    }
}

/* ---- deliveries ---- */

static const char *peer_name(uint32_t end)
{
    static const char *const names[] = {"s1", "s2", "s3", "s4", [CLIENT] = "a client"};

    return names[world.ends[end ^ 1].host];
}

static void open_end(uint32_t end, uint32_t listener)
{
    static const char *const addresses[] = {"s1:1", "s2:1", "s3:1", "s4:1", [CLIENT] = "c1:1"};
    const struct end *own = &world.ends[end];

    model_print(own->host, "is connected with %s, port %u", peer_name(end), own->port);
    model_step(own->host,
               (struct input){.kind = IN_OPENED,
                              .opened = {.conn = own->number,
                                         .listener = listener,
                                         .peer = span_text(addresses[world.ends[end ^ 1].host]),
                                         .local = span_text(addresses[own->host])}});
}

/* The path of the dial that leads to this accepting end. */
static struct dial_path path_of(uint32_t end)
{
    const uint32_t from = world.ends[end ^ 1].host;

    return from == CLIENT ? (struct dial_path){0} : dial_paths[from][world.ends[end].host];
}

/* 0 if no listener has the port of this accepting end. */
static uint32_t listener_of(uint32_t end)
{
    const struct end *own = &world.ends[end];

    for (uint32_t listener = 1; listener < LISTENERS_MAX; listener++) {
        if (world.hosts[own->host].ports[listener] == own->port) {
            return listener;
        }
    }
    return 0;
}

/* A handshake needs the target, so its dialer cannot tell a proxy from a refusal. */
static bool proxy_answers(uint32_t end)
{
    return listener_of(end) == 0 && path_of(end).proxy && !path_of(end).handshake;
}

static void refuse_end(uint32_t end)
{
    const struct end *own = &world.ends[end];
    const bool proxied = proxy_answers(end);

    model_print(own->host, "refuses %s%s, port %u", proxied ? "the proxy of " : "", peer_name(end),
                own->port);
    if (proxied) {
        post(end ^ 1, (struct event){.kind = EVENT_OPENED});
    }
    close_end(end, proxied ? ERR_OK : ERR_REFUSED);
}

/* `trips` counts the round trips of its handshake so far. */
static void accept_end(uint32_t end, uint64_t trips)
{
    struct end *own = &world.ends[end];
    struct host *host = &world.hosts[own->host];
    const uint32_t listener = listener_of(end);

    if (listener == 0) {
        refuse_end(end);
    } else if (!path_of(end).handshake || trips == HANDSHAKE_TRIPS) {
        own->number = CONN_ACCEPTED + host->accepted++;
        post(end ^ 1, (struct event){.kind = EVENT_OPENED});
        open_end(end, listener);
    } else if (!world.ends[end ^ 1].open) {
        close_end(end, ERR_IO); /* the dialer has given up */
    } else {
        model_print(own->host, "continues a handshake with %s, port %u", peer_name(end), own->port);
        post(end, (struct event){.kind = EVENT_ACCEPT, .tag = trips + 1});
        if (trips > 0 && host->tell_handshakes[listener]) {
            model_step(own->host,
                       (struct input){.kind = IN_LISTENING,
                                      .listening = {.listener = listener, .handshake = true}});
        }
    }
}

static void offer(struct end *end)
{
    const struct span bytes = end->unconsumed;
    size_t taken;

    if (bytes.len == 0 || end->throttled) {
        return;
    }
    taken = model_step(
        end->host, (struct input){.kind = IN_BYTES, .bytes = {.conn = end->number, .span = bytes}});
    if (end->unconsumed.at == bytes.at) { /* otherwise another connection has got this place */
        end->unconsumed = span_make(bytes.at + taken, bytes.len - taken);
    }
}

void net_deliver(const struct event *event)
{
    struct end *end = &world.ends[event->at];

    if (event->kind == EVENT_LISTENING) {
        model_step(event->host,
                   (struct input){.kind = IN_LISTENING, .listening = {.listener = event->at}});
    } else if (event->kind == EVENT_ACCEPT) {
        accept_end(event->at, event->tag);
    } else if (event->kind == EVENT_OPENED) {
        open_end(event->at, 0);
    } else if (event->kind == EVENT_DRAINED) {
        model_step(end->host, (struct input){.kind = IN_DRAINED, .drained = {.conn = end->number}});
    } else if (event->kind == EVENT_CLOSED && end->number == 0) {
        close_end(event->at, ERR_IO); /* its handshake has not ended, so its host knows nothing */
    } else if (event->kind == EVENT_CLOSED) {
        model_print(end->host, "has no connection with %s, port %u", peer_name(event->at),
                    end->port);
        end->open = false;
        drop_events(event->at);
        model_step(end->host, (struct input){.kind = IN_CLOSED,
                                             .closed = {.conn = end->number, .err = event->err}});
    } else if (event->kind == EVENT_BYTES) {
        model_print(end->host, "receives %zu bytes from %s, port %u", event->bytes.len,
                    peer_name(event->at), end->port);
        end->unconsumed = model_keep(end->unconsumed, event->bytes);
        offer(end);
    } else {
        offer(end);
    }
}

/* ---- faults ---- */

void net_on_crash(uint32_t host, bool power)
{
    memset(world.hosts[host].ports, 0, sizeof world.hosts[host].ports);
    for (uint32_t i = 0; i < world.end_count; i++) {
        if (world.ends[i].host != host) {
            continue;
        }
        if (world.ends[i].open) {
            close_end(i, ERR_IO);
        }
        if (power) {
            reset_end(i ^ 1);
        }
    }
}

static bool is_on_link(uint32_t end, uint32_t one, uint32_t other)
{
    return (1u << world.ends[end].host | 1u << world.ends[end ^ 1].host) ==
           (1u << one | 1u << other);
}

bool net_is_linked(uint32_t one, uint32_t other)
{
    for (uint32_t i = 0; i < world.end_count; i++) {
        if (world.ends[i].open && is_on_link(i, one, other)) {
            return true;
        }
    }
    return false;
}

void net_reset_link(uint32_t one, uint32_t other)
{
    for (uint32_t i = 0; i < world.end_count; i++) {
        if (is_on_link(i, one, other)) {
            reset_end(i);
        }
    }
}

bool net_can_strand(void)
{
    const uint32_t index = model_next_event();

    return index < world.event_count && world.events[index].kind == EVENT_ACCEPT &&
           proxy_answers(world.events[index].at);
}

void net_strand(uint64_t until_us)
{
    uint32_t end;

    ENSURE(net_can_strand());
    end = world.events[model_next_event()].at;
    world.ends[end].open = false;
    drop_events(end);
    world.ends[end ^ 1].stranded = true;
    post(end ^ 1, (struct event){.kind = EVENT_OPENED});
    world.silent_until_us = until_us;
}

void net_close_stranded(void)
{
    for (uint32_t i = 0; i < world.end_count; i++) {
        if (world.ends[i].stranded) {
            world.ends[i].stranded = false;
            post(i, (struct event){.kind = EVENT_CLOSED, .err = ERR_IO});
        }
    }
    world.silent_until_us = 0;
    world.fault_us = world.now_us;
}
