#include "cli/testserver/testing.h"
#include "protocol/server/server.h"
#include "protocol/wire/wire_client.h"

/* testing_sessions.c - the requests that test-server sends on behalf of its clients. */

#define EXPIRE_US 10000000u /* simulated time limit for ending a session */

static void frame_begin(struct bytes *frame, struct testing *testing)
{
    bytes_init(frame, &testing->heap.mem);
    bytes_u32(frame, 0);
}

static void frame_send(struct bytes *frame, struct testing *testing, uint32_t conn)
{
    bytes_patch_u32(frame, 0, (uint32_t)frame->len - 4);
    testing_net_send(testing, conn, bytes_span(frame));
    bytes_drop(frame);
}

void testing_sessions_keep_alive(struct testing *testing)
{
    for (uint32_t i = 1; i < testing->conn_count; i++) {
        struct testing_conn *conn = &testing->conns[i];
        struct bytes frame;
        bool cut = false;

        if (!conn->used || !conn->met || conn->closing || conn->ended || conn->raw) {
            continue;
        }
        /* A client that receives no responses would soon give up this connection too. */
        for (enum testing_way way = TESTING_TO_SERVER; way < TESTING_WAYS; way++) {
            if (testing_client_is_cut(testing, conn, way)) {
                (void)testing_client_send(testing, conn, way);
                cut = true;
            }
        }
        if (!cut) {
            frame_begin(&frame, testing);
            wire_request_header_encode(&frame, &(struct wire_request_header){XID_PING, OP_PING});
            frame_send(&frame, testing, i);
            conn->pings++;
        }
    }
}

static bool is_usable(const struct testing *testing, uint32_t server)
{
    const void *self = sim_self(testing->sim, server);
    struct server_view view = {.serving = false};
    struct sim_timing timing;
    struct sim_link there;
    struct sim_link back;

    if (self != NULL) {
        server_get_view(self, &view);
    }
    sim_get_timing(testing->sim, server, &timing);
    sim_get_link(testing->sim, testing->door, server, &there);
    sim_get_link(testing->sim, server, testing->door, &back);
    return view.serving && !timing.suspended && !there.cut && !back.cut;
}

/* Only the session's own server knows a local session, so that server comes first. */
static uint32_t choose_server(const struct testing *testing, uint32_t own)
{
    for (uint32_t i = 0; i < testing->server_count; i++) {
        if (is_usable(testing, (own + i) % testing->server_count)) {
            return (own + i) % testing->server_count;
        }
    }
    return own;
}

/* Run the world until `flag` of the connection is set, or the connection has closed. */
static bool wait_for(struct testing *testing, const struct testing_conn *conn, const bool *flag,
                     uint64_t limit_us)
{
    while (!*flag && !conn->closing && sim_next(testing->sim, limit_us)) {
    }
    return *flag;
}

/* Any connection that has the session's password may close the session. Its client then learns that
 * the session has expired. */
bool testing_session_expire(struct testing *testing, const struct testing_session *session)
{
    const struct testing_session known = *session;
    const struct wire_connect connect = {.session = (int64_t)known.id,
                                         .timeout_ms = (int32_t)known.timeout_ms,
                                         .password = {known.password, sizeof(known.password)}};
    uint64_t begin_us = sim_now(testing->sim);
    uint64_t limit_us = begin_us + EXPIRE_US;
    uint32_t number = testing_net_dial(testing, choose_server(testing, known.server), -1);
    struct testing_conn *conn = &testing->conns[number];
    struct bytes frame;
    bool good;

    if (number == 0) {
        return false;
    }
    if (wait_for(testing, conn, &conn->opened, limit_us) && !conn->closing) {
        frame_begin(&frame, testing);
        wire_connect_encode(&frame, &connect);
        frame_send(&frame, testing, number);
    }
    good = wait_for(testing, conn, &conn->met, limit_us);
    if (good && !conn->closing) {
        frame_begin(&frame, testing);
        wire_request_header_encode(&frame, &(struct wire_request_header){1, OP_CLOSE_SESSION});
        frame_send(&frame, testing, number);
        good = wait_for(testing, conn, &conn->closing, limit_us);
    }
    testing_net_drop(testing, number);
    testing->ahead_us += sim_now(testing->sim) - begin_us; /* or the world would stand still */
    return good;
}
