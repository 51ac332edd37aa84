/* terrarium_loop.c - the connection's thread: gives inputs to the protocol client, and carries out
 * its effects. */
#define _GNU_SOURCE 1 /* ppoll */

#include "client/terrarium_state.h"
#include "live/kerberos/kerberos.h"
#include "protocol/recipes/recipes.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#define CLOSE_US 1000000u

uint64_t terrarium_now_us(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

void terrarium_wake(struct terrarium *client)
{
    uint64_t one = 1;

    if (!client->woken) {
        client->woken = true;
        (void)!write(client->wake_fd, &one, sizeof one);
    }
}

/* ---- effects ---- */

static void loop_set_state(struct terrarium *client, enum terrarium_state state, struct span server)
{
    struct terrarium_notice notice = {.client = client, .zxid = -1};
    bool changed = client->state != state;

    terrarium_sasl_note(client,
                        state == TERRARIUM_CONNECTED || state == TERRARIUM_CONNECTED_READ_ONLY);
    pthread_mutex_lock(&client->lock);
    client->state = state;
    client->session = client_get_session(client->protocol);
    client->timeout_ms = (int)client_get_timeout_ms(client->protocol);
    if (server.len > 0) {
        snprintf(client->server, sizeof client->server, "%.*s", (int)server.len,
                 (const char *)server.at);
    }
    pthread_cond_broadcast(&client->changed);
    pthread_mutex_unlock(&client->lock);
    if (changed) {
        terrarium_watches_state(
            &client->watches,
            (struct terrarium_listener){.event = client->options.event,
                                        .context = client->options.context},
            (struct terrarium_hit){.hit = terrarium_due_event, .context = &notice});
    }
    if (state == TERRARIUM_EXPIRED || state == TERRARIUM_AUTH_FAILED || state == TERRARIUM_CLOSED) {
        terrarium_watches_drop(&client->watches);
    }
}

static void loop_trace_state(struct terrarium *client, const struct effect *trace)
{
    enum terrarium_state state = TERRARIUM_CONNECTING;

    switch ((enum client_state)trace->a) {
    case CLIENT_CONNECTING:
        break;
    case CLIENT_CONNECTED:
        state = client_is_read_only(client->protocol) ? TERRARIUM_CONNECTED_READ_ONLY
                                                      : TERRARIUM_CONNECTED;
        break;
    case CLIENT_EXPIRED:
        state = TERRARIUM_EXPIRED;
        break;
    case CLIENT_CLOSED: /* unrequested only when credentials were rejected */
        if (client->close_tag != 0) {
            return; /* terrarium_close reports this after the last response */
        }
        state = TERRARIUM_AUTH_FAILED;
        break;
    }
    loop_set_state(client, state, trace->bytes);
}

static void loop_trace(struct terrarium *client, const struct effect *trace)
{
    if (trace->id == TRACE_CLIENT_STATE) {
        loop_trace_state(client, trace);
    } else if (trace->id == TRACE_EVENT) {
        struct terrarium_notice notice = {.client = client, .zxid = (int64_t)trace->b};

        terrarium_watches_fire(
            &client->watches, trace->bytes, (enum terrarium_event_type)(int64_t)trace->a,
            (struct terrarium_hit){.hit = terrarium_due_event, .context = &notice});
    } else if (trace->id == TRACE_CLAIM) {
        terrarium_claim_trace(client, trace);
    }
}

static void loop_do(struct terrarium *client, const struct effect *effect)
{
    switch (effect->kind) {
    case FX_DIAL:
        terrarium_link_dial(client, effect->id, effect->bytes);
        return;
    case FX_SEND:
        terrarium_link_send(client, effect->id, effect->bytes);
        return;
    case FX_CLOSE:
        terrarium_sasl_note(client, false);
        terrarium_link_close(client, effect->id, effect->a == 1);
        return;
    case FX_ANSWER:
        if (client->close_tag != 0 && effect->b == client->close_tag) {
            client->close_by_us = 0; /* the session is closed */
        }
        terrarium_call_answered(client, effect->b, effect->bytes);
        return;
    case FX_TRACE:
        loop_trace(client, effect);
        return;
    case FX_HALT:
        client->fatal = true;
        return;
    case FX_POST: /* only a GSSAPI login sends datagrams */
        kerberos_submit(client->kerberos, effect->bytes);
        return;
    default: /* a client has no files or listeners */
        return;
    }
}

void terrarium_step(struct terrarium *client, struct input *in)
{
    struct timespec wall;
    uint64_t taken;

    if (client->fatal) {
        return;
    }
    clock_gettime(CLOCK_REALTIME, &wall);
    in->mono_us = terrarium_now_us() - client->start_us + 1;
    in->wall_ms = (int64_t)wall.tv_sec * 1000 + wall.tv_nsec / 1000000;
    fx_clear(&client->fx);
    recipes_ops.step(client->process, in, &client->fx);
    taken = client->fx.taken;
    client->wake_us =
        client->fx.wake_us == WAKE_NEVER ? WAKE_NEVER : client->fx.wake_us + client->start_us - 1;
    for (uint32_t i = 0; i < client->fx.count; i++) {
        loop_do(client, &client->fx.list[i]);
    }
    client->fx.taken = taken;
    client->fatal = client->fatal || client->fx.failed;
}

/* ---- loop iterations ---- */

/* Send a request that originates in this thread, not in the application. */
static void loop_ask(struct terrarium *client, int32_t op)
{
    struct input in = {.kind = IN_ASK};
    struct bytes ask;

    bytes_init(&ask, &client->mem);
    client_ask_encode(&ask, &(struct wire_request){.type = op});
    in.ask.tag = ++client->last_tag;
    in.ask.span = bytes_span(&ask);
    if (op == OP_CLOSE_SESSION) {
        client->close_tag = in.ask.tag; /* the step may already deliver the response */
    }
    terrarium_step(client, &in);
    bytes_drop(&ask);
}

/* For terrarium_move: done before requests that were made after it. */
static void loop_move(struct terrarium *client)
{
    bool moving;

    pthread_mutex_lock(&client->lock);
    moving = client->moving;
    client->moving = false;
    pthread_mutex_unlock(&client->lock);
    if (moving) {
        loop_ask(client, CLIENT_OP_MOVE);
    }
}

/* For terrarium_close: done after requests that were made before it. */
static void loop_close(struct terrarium *client)
{
    bool closing;

    pthread_mutex_lock(&client->lock);
    closing = client->closing;
    pthread_mutex_unlock(&client->lock);
    if (closing && client->close_tag == 0) {
        client->close_by_us =
            client_get_session(client->protocol) == 0 ? 0 : terrarium_now_us() + CLOSE_US;
        loop_ask(client, OP_CLOSE_SESSION);
    }
}

static bool loop_is_over(const struct terrarium *client)
{
    return client->close_tag != 0 &&
           (client->fatal || client->close_by_us == 0 || terrarium_now_us() >= client->close_by_us);
}

static void loop_wait(struct terrarium *client)
{
    struct pollfd wanted[3] = {
        {.fd = client->wake_fd, .events = POLLIN},
        {.fd = client->kerberos == NULL ? -1 : kerberos_get_fd(client->kerberos),
         .events = POLLIN}};
    uint64_t now_us = terrarium_now_us();
    uint64_t until_us = client->fatal ? WAKE_NEVER : client->wake_us;
    uint64_t left_us;
    struct timespec wait;
    nfds_t count = 2;
    bool paused;
    int got;

    pthread_mutex_lock(&client->lock);
    paused = client->paused;
    pthread_mutex_unlock(&client->lock);
    count += terrarium_link_wants(client, paused, &wanted[2]) ? 1 : 0;
    if (client->close_tag != 0 && client->close_by_us < until_us) {
        until_us = client->close_by_us;
    }
    left_us = until_us > now_us ? until_us - now_us : 0;
    wait = (struct timespec){.tv_sec = (time_t)(left_us / 1000000),
                             .tv_nsec = (long)(left_us % 1000000) * 1000};
    got = ppoll(wanted, count, until_us == WAKE_NEVER ? NULL : &wait, NULL);
    if (got > 0 && wanted[0].revents != 0) {
        uint64_t times;

        pthread_mutex_lock(&client->lock);
        // NOLINTNEXTLINE(clang-analyzer-unix.BlockInCriticalSection): it has EFD_NONBLOCK
        (void)!read(client->wake_fd, &times, sizeof times);
        client->woken = false;
        pthread_mutex_unlock(&client->lock);
    }
    terrarium_link_ready(client, got > 0 && count > 2 ? wanted[2].revents : 0);
    if (got > 0 && wanted[1].revents != 0) {
        terrarium_sasl_collect(client);
    }
}

static void loop_boot(struct terrarium *client)
{
    struct input in = {.kind = IN_BOOT};

    client->start_us = terrarium_now_us();
    if (getrandom(&in.boot.seed, sizeof in.boot.seed, 0) != sizeof in.boot.seed) {
        in.boot.seed = client->start_us;
    }
    terrarium_step(client, &in);
}

static void loop_end(struct terrarium *client)
{
    pthread_mutex_lock(&client->lock);
    client->refusing = true;
    pthread_mutex_unlock(&client->lock);
    terrarium_calls_take(client); /* requests made during the last iteration */
    terrarium_calls_fail(client, client->fatal ? TERRARIUM_SYSTEMERROR : TERRARIUM_SESSIONEXPIRED);
    terrarium_link_flush(client);
    terrarium_link_drop(client);
    loop_set_state(client, TERRARIUM_CLOSED, wire_empty());
    terrarium_due_flush(client);
    pthread_mutex_lock(&client->lock);
    client->stopped = true;
    pthread_cond_broadcast(&client->wanted);
    pthread_cond_broadcast(&client->changed);
    pthread_mutex_unlock(&client->lock);
}

void *terrarium_loop_run(void *argument)
{
    struct terrarium *client = argument;

    loop_boot(client);
    for (;;) {
        loop_move(client);
        terrarium_calls_take(client);
        loop_close(client);
        terrarium_link_ready(client, 0); /* connections started in this iteration */
        terrarium_link_flush(client);
        if (client->fatal && client->state != TERRARIUM_CLOSED) {
            terrarium_calls_fail(client, TERRARIUM_SYSTEMERROR);
            loop_set_state(client, TERRARIUM_CLOSED, wire_empty());
        }
        terrarium_due_flush(client);
        if (loop_is_over(client)) {
            break;
        }
        loop_wait(client);
        if (client->wake_us != WAKE_NEVER && terrarium_now_us() >= client->wake_us) {
            struct input in = {.kind = IN_WAKE};

            terrarium_step(client, &in);
        }
    }
    loop_end(client);
    return NULL;
}
