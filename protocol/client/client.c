#include "protocol/client/client.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/client/client_state.h"

static void *client_make(struct mem *mem, struct span config)
{
    struct client *client = mem_get_zero(mem, sizeof *client);

    if (client == NULL) {
        return NULL;
    }
    client->mem = mem;
    client->state = CLIENT_CLOSED;
    client->phase = CLIENT_PHASE_IDLE;
    client->seek_at_us = WAKE_NEVER;
    ring_init(&client->ops, mem, sizeof(struct client_call));
    ring_init(&client->pings, mem, sizeof(struct client_ping));
    client_watches_init(&client->watches, mem);
    bytes_init(&client->scratch, mem);
    bytes_init(&client->scratch_list, mem);
    return client_config_read(&client->config, mem, config) == ERR_OK ? client : NULL;
}

static void client_boot(struct client *client, struct fx *fx, uint64_t seed)
{
    rand_init(&client->rand, seed);
    client->login.seed = seed;
    client_shuffle_hosts(client);
    if (!client->config.start_by_ask) {
        client_open_session(client, fx);
    }
}

static void client_received(struct client *client, struct fx *fx, struct span input)
{
    uint32_t conn = client->conn;
    enum err err = ERR_OK;
    struct span frame;
    size_t used;

    if (input.len > client->incomplete_len) { /* a driver may offer the same bytes again */
        client->last_heard_us = client->now_us;
    }
    while (client->conn == conn && fx->taken < input.len) {
        err = wire_frame_next(span_make(input.at + fx->taken, input.len - fx->taken),
                              CLIENT_REPLY_MAX, &frame, &used);
        if (err != ERR_OK) {
            break;
        }
        fx->taken += used;
        if (client->phase == CLIENT_PHASE_GREETING) {
            client_connected(client, fx, frame);
        } else {
            client_replied(client, fx, frame);
        }
    }
    if (client->conn == conn && err == ERR_LONG) {
        client_lost(client, fx, true);
    }
    if (client->conn != conn) {
        fx->taken = input.len;
    }
    client->incomplete_len = input.len - fx->taken;
}

static bool client_is_linked(const struct client *client)
{
    return client->phase == CLIENT_PHASE_GREETING || client->phase == CLIENT_PHASE_LOGGING_IN ||
           client->phase == CLIENT_PHASE_CONNECTED;
}

static void client_handle(struct client *client, const struct input *in, struct fx *fx)
{
    switch (in->kind) {
    case IN_BOOT:
        client_boot(client, fx, in->boot.seed);
        return;
    case IN_OPENED:
        if (in->opened.conn == client->conn && client->phase == CLIENT_PHASE_DIALING) {
            client_greet(client, fx);
        } else if (client_seek_owns(client, in->opened.conn)) {
            client_seek_opened(client, fx);
        }
        return;
    case IN_BYTES:
        if (in->bytes.conn == client->conn && client_is_linked(client)) {
            client_received(client, fx, in->bytes.span);
        } else if (client_seek_owns(client, in->bytes.conn)) {
            client_seek_answered(client, fx, in->bytes.span);
        } else {
            fx->taken = in->bytes.span.len;
        }
        return;
    case IN_CLOSED:
        if (client->conn != 0 && in->closed.conn == client->conn) {
            client->conn = 0;
            client_lost(client, fx, false);
        } else if (client_seek_owns(client, in->closed.conn)) {
            client_seek_closed(client);
        }
        return;
    case IN_ASK:
        client_asked(client, fx, in->ask.tag, in->ask.span);
        return;
    case IN_POST:
        client_login_resume(client, in, fx);
        return;
    case IN_WAKE:
    case IN_LISTENING:
    case IN_DRAINED:
    case IN_DONE:
    case IN_DATA:
        return;
    }
}

/* Source: Apache ClientCnxn.SendThread and zookeeper_interest; ConnectionHandler._connect_attempt
 * of kazoo 2.8; ZkIo of the Rust crate `zookeeper`. */
static uint64_t client_ping_due_us(const struct client *client)
{
    uint64_t sent_us = client->last_sent_us;

    switch (client->config.pings) {
    case CLIENT_PINGS_JAVA:
        break;
    case CLIENT_PINGS_C: /* none while a request is outstanding */
        return client->sent_count > 0 ? WAKE_NEVER : sent_us + client->ping_us;
    case CLIENT_PINGS_KAZOO: /* input postpones the ping */
        return MAX(sent_us, client->last_heard_us) + client->ping_us;
    case CLIENT_PINGS_RUST: /* every 2/3 of the session timeout */
        return sent_us + 2u * client->ping_us;
    }
    return sent_us + client->ping_us;
}

/* Run the timers that are due. */
static void client_run_timers(struct client *client, struct fx *fx)
{
    uint64_t now_us = client->now_us;

    if (client->login.exchange != NULL && now_us >= client->deadline_us) {
        client_login_time_out(client, fx);
    }
    switch (client->phase) {
    case CLIENT_PHASE_IDLE:
    case CLIENT_PHASE_LOGGING_IN: /* no pings: a server that requires a login would refuse them */
        return;
    case CLIENT_PHASE_WAITING:
        if (now_us >= client->deadline_us) {
            client_dial(client, fx);
        }
        return;
    case CLIENT_PHASE_DIALING:
    case CLIENT_PHASE_GREETING:
        if (now_us >= client->deadline_us) {
            client_lost(client, fx, true);
        }
        return;
    case CLIENT_PHASE_CONNECTED:
        if (now_us >= client->last_heard_us + client->read_us) {
            client_lost(client, fx, true);
        } else if (now_us >= client_ping_due_us(client)) {
            client_send_ping(client, fx);
        }
        if (client->phase == CLIENT_PHASE_CONNECTED) {
            client_seek_run(client, fx);
        }
        return;
    }
}

static void client_set_wake(const struct client *client, struct fx *fx)
{
    switch (client->phase) {
    case CLIENT_PHASE_IDLE:
        return;
    case CLIENT_PHASE_WAITING:
    case CLIENT_PHASE_DIALING:
    case CLIENT_PHASE_GREETING:
    case CLIENT_PHASE_LOGGING_IN:
        fx_wake(fx, client->deadline_us);
        return;
    case CLIENT_PHASE_CONNECTED:
        fx_wake(fx, client->login.exchange != NULL ? client->deadline_us : WAKE_NEVER);
        fx_wake(fx, client->last_heard_us + client->read_us);
        fx_wake(fx, client_ping_due_us(client));
        fx_wake(fx, client->seek_at_us);
        return;
    }
}

static void client_step(void *self, const struct input *in, struct fx *fx)
{
    struct client *client = self;

    client->now_us = in->mono_us;
    client_handle(client, in, fx);
    client_run_timers(client, fx);
    client_set_wake(client, fx);
}

const struct process_ops client_ops = {
    .name = "client",
    .make = client_make,
    .step = client_step,
    .digest = client_digest,
};

enum client_state client_get_state(const void *self)
{
    return ((const struct client *)self)->state;
}

int64_t client_get_session(const void *self)
{
    return ((const struct client *)self)->session;
}

int64_t client_get_last_zxid(const void *self)
{
    return ((const struct client *)self)->last_zxid;
}

bool client_is_read_only(const void *self)
{
    const struct client *client = self;

    return client->phase == CLIENT_PHASE_CONNECTED && client->on_read_only;
}

uint32_t client_get_timeout_ms(const void *self)
{
    return ((const struct client *)self)->granted_ms;
}

uint64_t client_get_pending(const void *self)
{
    const struct client *client = self;
    uint64_t count = ring_count(&client->ops) + (client->open_waiting ? 1 : 0);

    count += client->login.waiting ? 1 : 0;
    for (uint64_t i = 0; i < ring_count(&client->pings); i++) {
        const struct client_ping *ping = ring_at(&client->pings, i);

        count += ping->asked ? 1 : 0;
    }
    for (uint32_t i = 0; i < client->auth_count; i++) {
        count += client->auths[i].waiting ? 1 : 0;
    }
    return count;
}
