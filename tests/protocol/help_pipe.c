#include "tests/protocol/help_pipe.h"

#include "base/codec/kerberos_message.h"
#include "protocol/connections/reply.h"
#include "protocol/wire/wire_quorum.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct pipe_options pipe_options_default(void)
{
    return (struct pipe_options){.connections = connections_options_default(2000),
                                 .prep = prep_options_default(false),
                                 .seed = 99};
}

static void pipe_begin_step(struct pipe *pipe)
{
    fx_clear(&pipe->fx);
    connections_begin_step(pipe->connections, pipe->now_us);
}

static void pipe_effect(struct pipe *pipe, const struct effect *effect);

/* Only servers of the first membership are up. */
static bool pipe_is_synced(void *context, const struct membership *next)
{
    const struct pipe *pipe = context;
    uint64_t bits = 0;

    for (uint32_t i = 0; i < pipe->members.count; i++) {
        bits |= membership_voter_bit(next, pipe->members.members[i].sid);
    }
    return membership_has_quorum(next, bits);
}

static void pipe_know_members(struct pipe *pipe, const struct pipe_options *options)
{
    struct span text = span_text(options->members);

    ck_assert_int_eq(membership_parse(&pipe->members, &pipe->heap.mem, text, NULL), ERR_OK);
    pipe->ensemble.committed = &pipe->members;
    prep_know_ensemble(pipe->prep, &(struct prep_ensemble){.config = options->config,
                                                           .ensemble = &pipe->ensemble,
                                                           .is_synced = pipe_is_synced,
                                                           .context = pipe});
    ck_assert_int_eq(
        tree_set_config(pipe->tree, text, (int64_t)pipe->members.version, pipe->wall_ms), ERR_OK);
}

/* New members are in force once the change is applied. */
static void pipe_change_members(struct pipe *pipe, const struct txn *txn)
{
    membership_drop(&pipe->members);
    ck_assert_int_eq(membership_parse(&pipe->members, &pipe->heap.mem, txn->set.data.span, NULL),
                     ERR_OK);
}

struct pipe *pipe_make(const struct pipe_options *options)
{
    struct pipe *pipe = calloc(1, sizeof(*pipe));
    struct tree_options tree_options = {.hash_seed = options->seed,
                                        .digest_off = !options->prep.digest,
                                        .extended_types = options->prep.extended_types};
    struct connections_role role;

    ck_assert_ptr_nonnull(pipe);
    mem_heap_init(&pipe->heap, UINT64_MAX);
    mem_heap_init(&pipe->fx_heap, UINT64_MAX);
    pipe->learner = options->learner;
    pipe->now_us = 1000000;
    pipe->wall_ms = 1700000000000;
    pipe->tree = tree_make(&pipe->heap.mem, &tree_options);
    session_tracker_init(&pipe->tracker, &pipe->heap.mem, options->connections.tick_ms,
                         options->seed);
    session_touches_init(&pipe->touches, &pipe->heap.mem);
    session_ids_init(&pipe->ids, 1, 0x13874);
    pipe->ids.next = 0x0100001387410000u;
    pipe->prep = prep_make(&pipe->heap.mem, &options->prep, pipe->tree, &pipe->tracker);
    pipe->zxid = options->zxid;
    pipe->has_locals = options->locals;
    session_tracker_init(&pipe->locals, &pipe->heap.mem, options->connections.tick_ms,
                         options->seed);
    if (options->locals) {
        prep_know_locals(pipe->prep, &pipe->locals, 1);
    }
    pipe->connections = connections_make(&pipe->heap.mem, &options->connections, options->seed);
    tree_result_init(&pipe->result, &pipe->heap.mem);
    fx_init(&pipe->fx, &pipe->fx_heap.mem);
    bytes_init(&pipe->txn, &pipe->heap.mem);
    for (uint32_t i = 0; i < PIPE_PENDING; i++) {
        bytes_init(&pipe->log[i], &pipe->heap.mem);
    }
    for (uint32_t i = 0; i < PIPE_CONNS; i++) {
        bytes_init(&pipe->conns[i].in, &pipe->heap.mem);
        bytes_init(&pipe->conns[i].out, &pipe->heap.mem);
    }
    for (uint32_t i = 0; i < PIPE_REQUESTS; i++) {
        bytes_init(&pipe->requests[i].packet, &pipe->heap.mem);
    }
    role = (struct connections_role){.role = pipe->learner ? ROLE_FOLLOWING : ROLE_STANDALONE,
                                     .tree = pipe->tree,
                                     .tracker = pipe->learner ? NULL : &pipe->tracker,
                                     .touches = pipe->learner ? &pipe->touches : NULL,
                                     .locals = options->locals ? &pipe->locals : NULL,
                                     .confirms = options->confirms,
                                     .ids = &pipe->ids};
    if (options->members != NULL) {
        pipe_know_members(pipe, options);
    }
    ck_assert_int_eq(connections_serve(pipe->connections, &role, &pipe->fx), ERR_OK);
    return pipe;
}

static void pipe_forget(struct pipe *pipe, struct session_tracker *tracker)
{
    uint32_t tick_ms = (uint32_t)(tracker->tick_us / 1000u);
    uint64_t seed = tracker->sessions.seed;

    session_tracker_drop(tracker);
    session_tracker_init(tracker, &pipe->heap.mem, tick_ms, seed);
}

void pipe_go_read_only(struct pipe *pipe)
{
    struct connections_role role = {.role = ROLE_LOOKING,
                                    .read_only = true,
                                    .tree = pipe->tree,
                                    .locals = &pipe->locals,
                                    .ids = &pipe->ids,
                                    .zxid = tree_zxid(pipe->tree)};

    pipe_begin_step(pipe);
    connections_drop_all(pipe->connections, REASON_CLIENTS_NOT_KEPT, &pipe->fx);
    pipe_forget(pipe, &pipe->tracker);
    pipe_forget(pipe, &pipe->locals);
    pipe->has_locals = true;
    ck_assert_int_eq(connections_serve(pipe->connections, &role, &pipe->fx), ERR_OK);
    for (uint32_t i = 0; i < pipe->fx.count; i++) {
        pipe_effect(pipe, &pipe->fx.list[i]);
    }
}

void pipe_drop(struct pipe *pipe)
{
    ck_assert_uint_eq(pipe->digest_failures, 0);
    connections_drop(pipe->connections);
    prep_drop(pipe->prep);
    session_tracker_drop(&pipe->tracker);
    session_touches_drop(&pipe->touches);
    session_tracker_drop(&pipe->locals);
    tree_result_drop(&pipe->result);
    tree_drop(pipe->tree);
    bytes_drop(&pipe->txn);
    membership_drop(&pipe->members);
    for (uint32_t i = 0; i < PIPE_PENDING; i++) {
        bytes_drop(&pipe->log[i]);
    }
    for (uint32_t i = 0; i < PIPE_CONNS; i++) {
        bytes_drop(&pipe->conns[i].in);
        bytes_drop(&pipe->conns[i].out);
    }
    for (uint32_t i = 0; i < PIPE_REQUESTS; i++) {
        bytes_drop(&pipe->requests[i].packet);
    }
    fx_drop(&pipe->fx);
    ck_assert_uint_eq(pipe->heap.mem.used_bytes, 0);
    free(pipe);
}

/* ---- steps ---- */

static struct input pipe_input(const struct pipe *pipe, enum in_kind kind)
{
    return (struct input){.kind = kind, .mono_us = pipe->now_us, .wall_ms = pipe->wall_ms};
}

static void pipe_log(struct pipe *pipe, const struct request *request)
{
    struct prep_stamp stamp;

    pipe->zxid++;
    stamp =
        (struct prep_stamp){.zxid = pipe->zxid, .wall_ms = pipe->wall_ms, .now_us = pipe->now_us};
    bytes_clear(&pipe->txn);
    ck_assert_int_eq(prep_request(pipe->prep, request, &stamp, &pipe->txn), ERR_OK);
    ck_assert_uint_lt(pipe->log_count, PIPE_PENDING);
    bytes_raw(&pipe->log[pipe->log_count], pipe->txn.at, pipe->txn.len);
    pipe->log_count++;
}

static void pipe_upward(struct pipe *pipe, const struct request *request)
{
    struct pipe_request *kept;

    if (!pipe->learner) {
        if (request->kind == REQUEST_WRITE) {
            pipe_log(pipe, request);
        } else if (request->kind == REQUEST_REVALIDATE) {
            struct wire_revalidate reply = {.session = request->session};

            reply.valid =
                session_tracker_revalidate(&pipe->tracker, request->session, request->timeout_ms,
                                           SESSION_OWNER_LOCAL, pipe->now_us) == SESSION_OK;
            connections_on_verdict(pipe->connections, &reply, pipe->now_us, &pipe->fx);
        } else if (!pipe->hold_syncs) {
            ck_assert_int_eq(request->kind, REQUEST_SYNC);
            connections_on_synced(pipe->connections, pipe->now_us, &pipe->fx);
        }
        return;
    }
    ck_assert_uint_lt(pipe->request_count, PIPE_REQUESTS);
    kept = &pipe->requests[pipe->request_count];
    pipe->request_count++;
    kept->kind = request->kind;
    kept->session = request->session;
    kept->cxid = request->cxid;
    kept->op = request->op;
    bytes_clear(&kept->packet);
    if (request->kind != REQUEST_REVALIDATE) {
        request_forward_encode(&kept->packet, request);
    }
}

static void pipe_effect(struct pipe *pipe, const struct effect *effect)
{
    struct pipe_conn *conn = NULL;
    struct pipe_trace *trace;
    struct kerberos_request request;

    if (effect->kind == FX_POST) {
        ck_assert(kerberos_request_read(effect->bytes, &request));
        pipe->kerberos_tag = request.tag;
        return;
    }
    if (effect->kind != FX_TRACE) {
        ck_assert_uint_ge(effect->id, CONN_ACCEPTED);
        ck_assert_uint_lt(effect->id, CONN_ACCEPTED + PIPE_CONNS);
        conn = &pipe->conns[effect->id - CONN_ACCEPTED];
    }

    switch (effect->kind) {
    case FX_SEND:
        ck_assert(!conn->closed);
        if (effect->bytes.len > 0) {
            bytes_raw(&conn->out, effect->bytes.at, effect->bytes.len);
        }
        if (effect->a == 1) {
            ck_assert(!conn->drain_asked); /* at most one answer to each request */
            conn->drain_asked = true;
        }
        return;
    case FX_CLOSE:
        ck_assert(!conn->closed);
        conn->closed = true;
        conn->aborted = effect->a == 1;
        return;
    case FX_THROTTLE:
        ck_assert(!conn->closed);
        ck_assert(conn->throttled != (effect->a == 1));
        conn->throttled = effect->a == 1;
        conn->throttles += effect->a == 1 ? 1 : 0;
        return;
    case FX_TRACE:
        ck_assert_uint_lt(pipe->trace_event_count, PIPE_TRACE_EVENTS);
        trace = &pipe->trace_events[pipe->trace_event_count++];
        trace->kind = effect->id;
        trace->a = effect->a;
        trace->b = effect->b;
        trace->c = effect->c;
        snprintf(trace->text, sizeof(trace->text), "%.*s", (int)effect->bytes.len,
                 (const char *)effect->bytes.at);
        return;
    default:
        ck_abort_msg("unexpected effect %s", fx_kind_name(effect->kind));
    }
}

/* The end of a step: pass requests on, set deadlines, carry out effects. */
static void pipe_confirm_batch(struct pipe *pipe)
{
    if (connections_want_confirmation(pipe->connections)) {
        connections_request_confirmation(pipe->connections, pipe->now_us, NULL);
        connections_on_confirmed(pipe->connections, pipe->now_us, &pipe->fx);
    }
}

static void pipe_end_step(struct pipe *pipe, const struct input *in)
{
    struct request request;

    if (!pipe->hold_confirmations) {
        pipe_confirm_batch(pipe);
    }
    while (connections_next_request(pipe->connections, &request)) {
        pipe_upward(pipe, &request);
    }
    connections_on_time(pipe->connections, in, &pipe->fx);
    ck_assert(!pipe->fx.failed);
    for (uint32_t i = 0; i < pipe->fx.count; i++) {
        pipe_effect(pipe, &pipe->fx.list[i]);
    }
}

/* Offer the bytes that were not taken yet; true when some were. */
static bool pipe_offer(struct pipe *pipe, uint32_t number)
{
    struct pipe_conn *conn = &pipe->conns[number];
    struct input in = pipe_input(pipe, IN_BYTES);

    if (conn->closed || conn->throttled || conn->in.len == 0) {
        return false;
    }
    in.bytes.conn = CONN_ACCEPTED + number;
    in.bytes.span = bytes_span(&conn->in);
    pipe_begin_step(pipe);
    connections_on_bytes(pipe->connections, &in, &pipe->fx);
    ck_assert_uint_le(pipe->fx.taken, conn->in.len);
    pipe_end_step(pipe, &in);
    bytes_consume(&conn->in, (size_t)pipe->fx.taken);
    return pipe->fx.taken > 0;
}

static void pipe_apply_one(struct pipe *pipe, const struct txn *txn)
{
    struct connections_applied applied = {
        .txn = txn, .result = &pipe->result, .now_us = pipe->now_us, .tree = pipe->tree};
    struct input in = pipe_input(pipe, IN_DONE);

    pipe_begin_step(pipe);
    ck_assert_int_eq(tree_apply(pipe->tree, txn, &pipe->result), ERR_OK);
    if (txn->has_digest && txn->digest != tree_digest(pipe->tree)) {
        pipe->digest_failures++;
    }
    if (txn->header.type == OP_RECONFIG) {
        pipe_change_members(pipe, txn);
    }
    prep_applied(pipe->prep, txn->header.zxid);
    connections_on_applied(pipe->connections, &applied, &pipe->fx);
    pipe_end_step(pipe, &in);
}

static bool pipe_apply_next(struct pipe *pipe)
{
    struct bytes *entry = &pipe->log[pipe->log_applied];
    struct txn txn;

    if (pipe->log_applied == pipe->log_count) {
        return false;
    }
    ck_assert_int_eq(txn_decode(bytes_span(entry), &txn), ERR_OK);
    pipe->log_applied++;
    pipe_apply_one(pipe, &txn);
    bytes_drop(entry);
    bytes_init(entry, &pipe->heap.mem);
    if (pipe->log_applied == pipe->log_count) {
        pipe->log_applied = 0;
        pipe->log_count = 0;
    }
    return true;
}

static void pipe_run(struct pipe *pipe)
{
    bool busy = true;

    while (busy) {
        busy = false;
        for (uint32_t i = 0; i < PIPE_CONNS; i++) {
            busy = pipe_offer(pipe, i) || busy;
        }
        while (!pipe->hold && pipe_apply_next(pipe)) {
            busy = true;
        }
    }
}

void pipe_lose_lead(struct pipe *pipe)
{
    pipe_begin_step(pipe);
    connections_keep(pipe->connections, pipe->now_us, &pipe->fx);
    for (uint32_t i = 0; i < pipe->fx.count; i++) {
        pipe_effect(pipe, &pipe->fx.list[i]);
    }
}

void pipe_lead_again(struct pipe *pipe)
{
    struct connections_role role = {.role = ROLE_LEADING,
                                    .tree = pipe->tree,
                                    .tracker = &pipe->tracker,
                                    .ids = &pipe->ids,
                                    .keeps = true,
                                    .confirms = true,
                                    .now_us = pipe->now_us,
                                    .zxid = tree_zxid(pipe->tree)};
    struct input in = pipe_input(pipe, IN_WAKE);

    pipe_begin_step(pipe);
    ck_assert_int_eq(connections_serve(pipe->connections, &role, &pipe->fx), ERR_OK);
    pipe_end_step(pipe, &in);
    pipe_run(pipe);
}

void pipe_refute(struct pipe *pipe, bool all)
{
    pipe_begin_step(pipe);
    connections_refute(pipe->connections, all ? REASON_SYNCED_BY_SNAP : REASON_SYNCED_BY_TRUNC,
                       &pipe->fx);
    for (uint32_t i = 0; i < pipe->fx.count; i++) {
        pipe_effect(pipe, &pipe->fx.list[i]);
    }
}

void pipe_open(struct pipe *pipe, uint32_t number)
{
    pipe_open_from(pipe, number, "127.0.0.1:40000");
}

void pipe_open_from(struct pipe *pipe, uint32_t number, const char *peer)
{
    struct pipe_conn *conn = &pipe->conns[number];
    struct input in = pipe_input(pipe, IN_OPENED);

    bytes_clear(&conn->in);
    bytes_clear(&conn->out);
    conn->open = true;
    conn->closed = false;
    conn->aborted = false;
    conn->throttled = false;
    conn->drain_asked = false;
    in.opened.conn = CONN_ACCEPTED + number;
    in.opened.listener = 1;
    in.opened.peer = span_text(peer);
    pipe_begin_step(pipe);
    connections_on_opened(pipe->connections, &in, &pipe->fx);
    pipe_end_step(pipe, &in);
}

void pipe_feed(struct pipe *pipe, uint32_t number, struct span bytes)
{
    bytes_raw(&pipe->conns[number].in, bytes.at, bytes.len);
    pipe_run(pipe);
}

void pipe_hang_up(struct pipe *pipe, uint32_t number)
{
    struct input in = pipe_input(pipe, IN_CLOSED);

    pipe_begin_step(pipe);
    pipe->conns[number].closed = true;
    connections_on_closed(pipe->connections, CONN_ACCEPTED + number);
    pipe_end_step(pipe, &in);
}

void pipe_post(struct pipe *pipe, uint32_t from, struct span datagram)
{
    struct input in = pipe_input(pipe, IN_POST);

    in.post.from = from;
    in.post.span = datagram;
    pipe_begin_step(pipe);
    connections_on_login_step(pipe->connections, &in, &pipe->fx);
    pipe_end_step(pipe, &in);
    pipe_run(pipe);
}

static void pipe_report(struct pipe *pipe, uint32_t number, struct input *in)
{
    ck_assert(pipe->conns[number].drain_asked);
    pipe->conns[number].drain_asked = false;
    in->drained.conn = CONN_ACCEPTED + number;
    pipe_begin_step(pipe);
    connections_on_drained(pipe->connections, in, &pipe->fx);
    pipe_end_step(pipe, in);
    pipe_run(pipe);
}

void pipe_drain(struct pipe *pipe, uint32_t number)
{
    struct input in = pipe_input(pipe, IN_DRAINED);

    pipe_report(pipe, number, &in);
}

void pipe_report_blocked(struct pipe *pipe, uint32_t number, uint64_t received, bool progressed)
{
    struct input in = pipe_input(pipe, IN_DRAINED);

    in.drained.queued = pipe->conns[number].out.len;
    in.drained.received = received;
    in.drained.blocked = true;
    in.drained.progressed = progressed;
    pipe_report(pipe, number, &in);
}

void pipe_commit(struct pipe *pipe, uint32_t count)
{
    for (uint32_t i = 0; i < count && pipe_apply_next(pipe); i++) {
    }
    pipe_run(pipe);
}

void pipe_synced(struct pipe *pipe)
{
    struct input in = pipe_input(pipe, IN_BYTES);

    pipe_begin_step(pipe);
    connections_on_synced(pipe->connections, pipe->now_us, &pipe->fx);
    pipe_end_step(pipe, &in);
    pipe_run(pipe);
}

void pipe_confirm(struct pipe *pipe)
{
    struct input in = pipe_input(pipe, IN_BYTES);

    pipe_begin_step(pipe);
    pipe_confirm_batch(pipe);
    pipe_end_step(pipe, &in);
    pipe_run(pipe);
}

void pipe_verdict(struct pipe *pipe, int64_t session, bool valid)
{
    struct input in = pipe_input(pipe, IN_BYTES);

    pipe_begin_step(pipe);
    connections_on_verdict(pipe->connections,
                           &(struct wire_revalidate){.session = session, .valid = valid},
                           pipe->now_us, &pipe->fx);
    pipe_end_step(pipe, &in);
    pipe_run(pipe);
}

void pipe_request(struct pipe *pipe, const struct request *request)
{
    pipe_log(pipe, request);
    pipe_run(pipe);
}

void pipe_apply_txn(struct pipe *pipe, struct txn *txn)
{
    pipe->zxid++;
    txn->header.zxid = pipe->zxid;
    txn->header.time = pipe->wall_ms;
    pipe_apply_one(pipe, txn);
    pipe_run(pipe);
}

void pipe_advance(struct pipe *pipe, uint64_t us)
{
    struct input in;
    int64_t session;

    pipe->now_us += us;
    pipe->wall_ms += (int64_t)(us / 1000);
    while (session_tracker_expire(&pipe->tracker, pipe->now_us, &session)) {
        struct request request = request_close_session(session);

        pipe_log(pipe, &request);
    }
    in = pipe_input(pipe, IN_WAKE);
    pipe_begin_step(pipe);
    while (pipe->has_locals && session_tracker_expire(&pipe->locals, pipe->now_us, &session)) {
        connections_end_local(pipe->connections, session, &pipe->fx);
    }
    pipe_end_step(pipe, &in);
    pipe_run(pipe);
}

/* ---- functions for a client ---- */

bool pipe_next_frame(struct pipe *pipe, uint32_t number, struct bytes *frame)
{
    struct pipe_conn *conn = &pipe->conns[number];
    struct span payload;
    size_t used;

    bytes_clear(frame);
    if (wire_frame_next(bytes_span(&conn->out), UINT32_MAX / 4, &payload, &used) != ERR_OK) {
        return false;
    }
    bytes_raw(frame, payload.at, payload.len);
    bytes_consume(&conn->out, used);
    return true;
}

void pipe_send_connect(struct pipe *pipe, uint32_t conn, const struct wire_connect *connect)
{
    struct bytes frame;
    size_t mark;

    bytes_init(&frame, &pipe->heap.mem);
    mark = wire_frame_begin(&frame);
    wire_connect_encode(&frame, connect);
    wire_frame_end(&frame, mark);
    pipe_feed(pipe, conn, bytes_span(&frame));
    bytes_drop(&frame);
}

int64_t pipe_connect(struct pipe *pipe, uint32_t conn, int32_t timeout_ms)
{
    return pipe_connect_from(pipe, conn, timeout_ms, "127.0.0.1:40000");
}

int64_t pipe_connect_from(struct pipe *pipe, uint32_t conn, int32_t timeout_ms, const char *peer)
{
    uint8_t zeros[16] = {0};
    struct wire_connect connect = {
        .timeout_ms = timeout_ms, .password = span_make(zeros, 16), .has_read_only = true};
    struct wire_connected connected;
    struct bytes frame;
    int64_t session;

    bytes_init(&frame, &pipe->heap.mem);
    pipe_open_from(pipe, conn, peer);
    pipe_send_connect(pipe, conn, &connect);
    ck_assert(pipe_next_frame(pipe, conn, &frame));
    ck_assert_int_eq(wire_connected_decode(bytes_span(&frame), &connected), ERR_OK);
    ck_assert_int_gt(connected.timeout_ms, 0);
    session = connected.session;
    bytes_drop(&frame);
    return session;
}

void pipe_send(struct pipe *pipe, uint32_t conn, int32_t xid, const struct wire_request *request)
{
    struct bytes frame;
    size_t mark;

    bytes_init(&frame, &pipe->heap.mem);
    mark = wire_frame_begin(&frame);
    wire_request_header_encode(&frame,
                               &(struct wire_request_header){.xid = xid, .type = request->type});
    wire_request_encode(&frame, request);
    wire_frame_end(&frame, mark);
    pipe_feed(pipe, conn, bytes_span(&frame));
    bytes_drop(&frame);
}

static struct wire_reply_header last_header;
static uint8_t last_frame[1u << 17];

int32_t pipe_expect(struct pipe *pipe, uint32_t conn, int32_t xid, struct wire_reply *reply,
                    int32_t op)
{
    struct bytes frame;
    struct span rest;

    bytes_init(&frame, &pipe->heap.mem);
    ck_assert_msg(pipe_next_frame(pipe, conn, &frame), "no reply with xid %d", xid);
    ck_assert_uint_le(frame.len, sizeof(last_frame));
    memcpy(last_frame, frame.at, frame.len);
    rest = span_make(last_frame, frame.len);
    bytes_drop(&frame);
    ck_assert_int_eq(wire_reply_header_take(&rest, &last_header), ERR_OK);
    ck_assert_int_eq(last_header.xid, xid);
    if (last_header.err == ZK_OK && reply != NULL) {
        ck_assert_int_eq(wire_reply_decode(op, rest, reply), ERR_OK);
    } else if (last_header.err != ZK_OK && op == OP_SASL) { /* Apache adds a null token */
        ck_assert(span_is(rest, "\xff\xff\xff\xff"));
    } else if (last_header.err != ZK_OK) {
        ck_assert_uint_eq(rest.len, 0);
    }
    return last_header.err;
}

int64_t pipe_last_zxid(const struct pipe *pipe)
{
    (void)pipe;
    return last_header.zxid;
}

int32_t pipe_call(struct pipe *pipe, uint32_t conn, const struct wire_request *request,
                  struct wire_reply *reply)
{
    static int32_t xid;

    xid++;
    pipe_send(pipe, conn, xid, request);
    return pipe_expect(pipe, conn, xid, reply, request->type);
}

void pipe_expect_event(struct pipe *pipe, uint32_t conn, int32_t type, const char *path)
{
    struct bytes frame;
    struct span rest;
    struct wire_event event;

    bytes_init(&frame, &pipe->heap.mem);
    ck_assert_msg(pipe_next_frame(pipe, conn, &frame), "no event at %s", path);
    rest = bytes_span(&frame);
    ck_assert_int_eq(wire_reply_header_take(&rest, &last_header), ERR_OK);
    ck_assert_msg(last_header.xid == XID_EVENT, "xid %d instead of event %d at %s", last_header.xid,
                  type, path);
    ck_assert_int_eq(wire_event_decode(rest, &event), ERR_OK);
    ck_assert_int_eq(event.type, type);
    ck_assert_int_eq(event.state, 3);
    ck_assert_msg(span_is(event.path, path), "event at %.*s instead of %s", (int)event.path.len,
                  (const char *)event.path.at, path);
    bytes_drop(&frame);
}

void pipe_expect_nothing(struct pipe *pipe, uint32_t conn)
{
    ck_assert_uint_eq(pipe->conns[conn].out.len, 0);
}

struct wire_request pipe_create(const char *path, const char *data, int32_t flags)
{
    return (struct wire_request){.type = OP_CREATE,
                                 .path = span_text(path),
                                 .data = data != NULL ? span_text(data) : wire_null(),
                                 .acl = acl_open(),
                                 .flags = flags};
}

struct wire_request pipe_op(int32_t op, const char *path)
{
    return (struct wire_request){.type = op,
                                 .path = span_text(path),
                                 .version = -1,
                                 .data = wire_empty(),
                                 .acl = acl_open()};
}

struct wire_connect pipe_connect_with(int64_t session, int32_t timeout_ms,
                                      const uint8_t password[16])
{
    return (struct wire_connect){.session = session,
                                 .timeout_ms = timeout_ms,
                                 .password = span_make(password, 16),
                                 .has_read_only = true};
}

int32_t pipe_expect_connected(struct pipe *pipe, uint32_t conn, int64_t session)
{
    struct bytes frame;
    struct wire_connected connected;
    uint8_t password[16] = {0};

    bytes_init(&frame, &pipe->heap.mem);
    ck_assert(pipe_next_frame(pipe, conn, &frame));
    ck_assert_int_eq(wire_connected_decode(bytes_span(&frame), &connected), ERR_OK);
    ck_assert_int_eq(connected.session, session);
    if (session != 0) {
        session_password(session, password);
    }
    ck_assert(span_equal(connected.password, span_make(password, 16)));
    bytes_drop(&frame);
    return connected.timeout_ms;
}

struct wire_request pipe_read(int32_t op, const char *path, bool watch)
{
    struct wire_request request = pipe_op(op, path);

    request.watch = watch;
    return request;
}

struct wire_request pipe_set(const char *path, const char *data)
{
    struct wire_request request = pipe_op(OP_SET_DATA, path);

    request.data = span_text(data);
    return request;
}

void pipe_call_create(struct pipe *pipe, uint32_t conn, const char *path, int32_t flags)
{
    struct wire_request request = pipe_create(path, "", flags);

    ck_assert_int_eq(pipe_call(pipe, conn, &request, NULL), ZK_OK);
}
