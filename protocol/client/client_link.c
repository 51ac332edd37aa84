#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/client/client_state.h"

#define BACK_OFF_MIN_US 50000u
#define BACK_OFF_MAX_US 1000000u
#define PING_MAX_US     10000000u /* Apache MAX_SEND_PING_INTERVAL */
#define PING_MIN_US     10000u    /* regardless of the server's timeout */
#define PASSWORD_BYTES  WIRE_PASSWORD_BYTES

static struct span client_host_span(const struct client *client)
{
    const struct client_host *host = &client->config.hosts[client->host];

    return span_make(host->text, host->len);
}

void client_trace_state(struct client *client, struct fx *fx, enum client_state state)
{
    client->state = state;
    fx_trace(fx, TRACE_CLIENT_STATE, state, (uint64_t)client->session,
             state == CLIENT_CONNECTED ? client->granted_ms : 0, client_host_span(client));
}

uint32_t client_next_conn(struct client *client)
{
    client->last_conn = client->last_conn + 1 < CONN_ACCEPTED ? client->last_conn + 1 : 1;
    return client->last_conn;
}

void client_dial(struct client *client, struct fx *fx)
{
    uint64_t share_us = (uint64_t)client->config.timeout_ms * 1000 / client->config.host_count;

    client->conn = client_next_conn(client);
    client->phase = CLIENT_PHASE_DIALING;
    client->deadline_us = client->now_us + share_us + 1;
    fx_dial(fx, client->conn, client_host_span(client));
}

void client_open_session(struct client *client, struct fx *fx)
{
    ENSURE(client->phase == CLIENT_PHASE_IDLE);
    client->session = 0;
    client->last_zxid = 0;
    client->password_len = PASSWORD_BYTES;
    memset(client->password, 0, sizeof client->password);
    client->seen_writable = false;
    client->closing = false;
    client->attempts = 0;
    client_trace_state(client, fx, CLIENT_CONNECTING);
    client_dial(client, fx);
}

/* One setWatches packet with the entries from *cursor on, as many as fit; false when there are
 * none. */
static bool client_send_watches(struct client *client, struct fx *fx,
                                struct client_watch_cursor *cursor)
{
    struct client_watch_cursor end = *cursor;
    const uint32_t old_lists = (1u << WATCH_LIST_PERSISTENT) - 1;
    uint32_t count = 0;
    uint32_t seen = 0;
    size_t size = 0;
    struct span path;
    uint32_t bits;
    int32_t type;

    while (size < CLIENT_SET_WATCHES_BYTES &&
           client_watches_next(&client->watches, &end, &path, &bits)) {
        for (uint32_t list = 0; list < WIRE_WATCH_LISTS; list++) {
            size += (bits & 1u << list) != 0 ? path.len + 4 : 0;
        }
        seen |= bits;
        count++;
    }
    if (count == 0) {
        return false;
    }
    /* As Apache's client: the older packet unless there are watches that only the newer one has. */
    type = (seen & ~old_lists) == 0 ? OP_SET_WATCHES : OP_SET_WATCHES2;
    bytes_clear(&client->scratch);
    bytes_i64(&client->scratch, client->last_zxid);
    for (uint32_t list = 0; list < (type == OP_SET_WATCHES ? 3u : WIRE_WATCH_LISTS); list++) {
        struct client_watch_cursor walk = *cursor;
        size_t mark = wire_vector_begin(&client->scratch);
        uint32_t listed = 0;

        for (uint32_t i = 0; i < count; i++) {
            (void)client_watches_next(&client->watches, &walk, &path, &bits);
            if ((bits & 1u << list) != 0) {
                wire_put_buffer(&client->scratch, path);
                listed++;
            }
        }
        wire_vector_end(&client->scratch, mark, listed);
    }
    if (client->scratch.failed) {
        fx_halt(fx, 1, span_text("out of memory"));
        return false;
    }
    client_send(client, fx, (struct wire_request_header){.xid = XID_SET_WATCHES, .type = type},
                bytes_span(&client->scratch));
    client->set_watches++;
    *cursor = end;
    return true;
}

/* Give a new connection the identities and watches of the session. */
static void client_restore(struct client *client, struct fx *fx)
{
    struct client_watch_cursor cursor = {0};

    client->held_back = false;
    client_send_auths(client, fx);
    while (client_send_watches(client, fx, &cursor)) {
    }
}

void client_greet(struct client *client, struct fx *fx)
{
    uint64_t share_us = (uint64_t)client->config.timeout_ms * 1000 / client->config.host_count;
    struct bytes *out = fx_out(fx);
    size_t mark = wire_frame_begin(out);

    if (client->config.renumber) {
        client->last_xid = 0; /* client_take_xid begins again */
    }
    /* Other servers do not know the session of a read-only server. */
    wire_connect_encode(
        out,
        &(struct wire_connect){
            .last_zxid = client->last_zxid,
            .timeout_ms = (int32_t)client->config.timeout_ms,
            .session = client->config.read_only && !client->seen_writable ? 0 : client->session,
            .password = span_make(client->password, client->password_len),
            .has_read_only = true,
            .read_only = client->config.read_only,
        });
    wire_frame_end(out, mark);
    fx_send(fx, client->conn, bytes_span(out));
    client->phase = CLIENT_PHASE_GREETING;
    client->deadline_us = client->now_us + share_us + 1;
    client->last_sent_us = client->now_us;
    client->last_heard_us = client->now_us;
    client->incomplete_len = 0;
    client->held_back = client_login_is_wanted(client);
    if (!client->held_back) {
        client_restore(client, fx);
    }
}

void client_connected(struct client *client, struct fx *fx, struct span frame)
{
    struct wire_connected connected;
    uint64_t timeout_us;

    if (wire_connected_decode(frame, &connected) != ERR_OK ||
        connected.password.len > CLIENT_PASSWORD_BYTES) {
        client_lost(client, fx, true);
        return;
    }
    if (connected.timeout_ms <= 0) {
        client_end_session(client, fx, CLIENT_EXPIRED, ZK_SESSIONEXPIRED);
        if (client->config.reopen) {
            client_open_session(client, fx);
        }
        return;
    }
    client->session = connected.session;
    client->password_len = (uint32_t)connected.password.len;
    if (connected.password.len > 0) {
        memcpy(client->password, connected.password.at, connected.password.len);
    }
    client->granted_ms = (uint32_t)connected.timeout_ms;
    client->on_read_only = connected.read_only;
    client->seen_writable = client->seen_writable || !connected.read_only;
    timeout_us = (uint64_t)connected.timeout_ms * 1000;
    client->read_us = timeout_us * 2 / 3;
    client->ping_us = MIN(client->read_us / 2, PING_MAX_US);
    client->ping_us = MAX(client->ping_us, PING_MIN_US);
    if (client->config.pings == CLIENT_PINGS_RUST) {
        client->read_us = timeout_us; /* the reply to its ping comes after 2/3 of the timeout */
    }
    if (client_login_is_wanted(client)) {
        client->phase = CLIENT_PHASE_LOGGING_IN;
        client_login_begin(client, fx);
    } else {
        client_ready(client, fx);
    }
}

void client_ready(struct client *client, struct fx *fx)
{
    if (client->held_back) {
        client_restore(client, fx);
    } else {
        client_send_auths(client, fx);
    }
    client->attempts = 0;
    client->phase = CLIENT_PHASE_CONNECTED;
    client_seek_begin(client);
    client_trace_state(client, fx, CLIENT_CONNECTED);
    if (client->open_waiting) {
        client->open_waiting = false;
        client_answer_ok(fx, client->open_tag, &(struct wire_reply){.type = CLIENT_OP_OPEN}, -1,
                         wire_empty());
    }
    client_send_waiting(client, fx);
}

/* Nothing that was sent on this connection will be answered any more. */
static void client_lose_sent(struct client *client, struct fx *fx)
{
    struct client_ping *ping;

    while (client->sent_count > 0) {
        struct client_call *op = ring_at(&client->ops, 0);

        client_answer_unknown(fx, op->tag, op->op);
        client_pop_op(client);
    }
    while ((ping = ring_at(&client->pings, 0)) != NULL) {
        if (ping->asked) {
            client_answer_unknown(fx, ping->tag, OP_PING);
        }
        ring_pop(&client->pings);
    }
    client->set_watches = 0;
}

void client_lost(struct client *client, struct fx *fx, bool close)
{
    bool was_connected = client->phase == CLIENT_PHASE_CONNECTED;
    bool close_was_sent;
    uint64_t back_off_us;
    uint32_t rounds;

    if (close && client->conn != 0) {
        fx_close(fx, client->conn, true);
    }
    client->conn = 0;
    client_seek_end(client, fx);
    client_login_stop(client);
    /* closeSession is the last op of a session, so it is sent exactly when all ops are sent. */
    close_was_sent = client->closing && client->sent_count == ring_count(&client->ops);
    client_lose_sent(client, fx);
    client->auth_sent = 0;
    client->auth_replied = 0;
    if (close_was_sent) {
        client_end_session(client, fx, CLIENT_CLOSED, ZK_SESSIONEXPIRED);
        return;
    }
    if (was_connected) {
        client_trace_state(client, fx, CLIENT_CONNECTING);
    } else {
        client->attempts++;
    }
    client->host = (client->host + 1) % client->config.host_count;
    rounds = client->attempts / client->config.host_count;
    back_off_us = rounds < 8 ? BACK_OFF_MIN_US << rounds : BACK_OFF_MAX_US;
    back_off_us = MIN(back_off_us, BACK_OFF_MAX_US);
    client->phase = CLIENT_PHASE_WAITING;
    client->deadline_us = client->now_us + 1 + rand_below(&client->rand, back_off_us);
}

void client_fail_auths(struct client *client, struct fx *fx, int32_t code)
{
    for (uint32_t i = 0; i < client->auth_count; i++) {
        struct client_auth *auth = &client->auths[i];

        if (auth->waiting) {
            auth->waiting = false;
            client_answer_fail(fx, auth->tag,
                               &(struct client_answer){.code = code, .zxid = -1, .op = OP_AUTH},
                               wire_empty());
        }
    }
    client->auth_sent = 0;
    client->auth_replied = 0;
}

void client_end_session(struct client *client, struct fx *fx, enum client_state state, int32_t code)
{
    if (client->conn != 0) {
        fx_close(fx, client->conn, false);
        client->conn = 0;
    }
    client_seek_end(client, fx);
    client_login_stop(client);
    client->phase = CLIENT_PHASE_IDLE;
    client_trace_state(client, fx, state);
    client_lose_sent(client, fx);
    while (ring_count(&client->ops) > 0) {
        struct client_call *op = ring_at(&client->ops, 0);

        client_answer_fail(fx, op->tag,
                           &(struct client_answer){.code = code, .zxid = -1, .op = op->op},
                           wire_empty());
        client_pop_op(client);
    }
    if (client->open_waiting) {
        client->open_waiting = false;
        client_answer_fail(fx, client->open_tag,
                           &(struct client_answer){.code = code, .zxid = -1, .op = CLIENT_OP_OPEN},
                           wire_empty());
    }
    client_fail_auths(client, fx, code);
    client_login_answer(client, fx, code);
    client_watches_drop(&client->watches);
    client->closing = false;
    client->session = 0;
}
