/* zk_replay_ops.c - shows the frames of a replay as operations and as lines of the timeline. */
#include "sim/zk/checks/zk_replay_in.h"

static void put_client(struct text *text, const struct replay_conn *conn)
{
    if (conn->client == 0) {
        text_format(text, "connection %u ", conn->number);
    } else {
        text_format(text, "c%u ", conn->client);
    }
}

void zk_replay_say(struct zk_replay *replay, const struct replay_conn *conn, enum guest_level level,
                   const char *what)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    put_client(&text, conn);
    text_str(&text, what);
    guest_say(replay->zk->run, level, replay->door, span_make(text.at, text.len));
}

void zk_replay_request(struct zk_replay *replay, struct replay_conn *conn, struct span frame)
{
    const size_t header = 4 + WIRE_REQUEST_HEADER_BYTES;
    struct zk_pending *pending = zk_frames_request(&conn->frames, frame);
    struct wire_request request = {0};
    const struct guest_op *op;
    char buffer[160];
    struct text text;

    if (pending == NULL || conn->substitutes) {
        return;
    }
    (void)wire_request_decode(pending->type, span_make(frame.at + header, frame.len - header),
                              &request);
    text_init(&text, buffer, sizeof(buffer));
    put_client(&text, conn);
    text_str(&text, zk_op_name(pending->type));
    if (request.path.len > 0) {
        text_str(&text, " \"");
        text_quoted(&text, request.path);
        text_char(&text, '"');
    }
    op = guest_op_begin(replay->zk->run, replay->door, span_make(text.at, text.len));
    pending->tag = op == NULL ? 0 : op->tag;
}

static void end_operation(struct zk_replay *replay, uint64_t tag, enum guest_fate fate,
                          const char *result)
{
    struct guest_run *run = replay->zk->run;
    const struct guest_op *op = guest_op_find(run, tag);
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (op == NULL || op->fate != GUEST_OP_OPEN) {
        return;
    }
    guest_op_end(run, tag, fate, span_text(result));
    if (run->telling) { /* the runner shows an operation without a verb only as a detail */
        text_init(&text, buffer, sizeof(buffer));
        text_span(&text, op->words);
        text_str(&text, fate == GUEST_OP_UNKNOWN ? ": outcome unknown, " : ": ");
        text_str(&text, result);
        guest_say(run, GUEST_SAY_CLIENT, replay->door, span_make(text.at, text.len));
    }
}

static void take_handshake(struct zk_replay *replay, struct replay_conn *conn, struct span record)
{
    struct wire_connected connected;
    const struct replay_conn *first;
    char buffer[80];
    struct text text;

    if (wire_connected_decode(record, &connected) != ERR_OK || connected.timeout_ms <= 0) {
        zk_replay_say(replay, conn, GUEST_SAY_CLIENT, "learns that its session has expired");
        return;
    }
    first = map_find(&replay->clients, (uint64_t)connected.session);
    conn->client = first == NULL ? ++replay->client_count : first->client;
    if (first == NULL) { /* the runner reports a failed allocation */
        (void)map_put(&replay->clients, (uint64_t)connected.session, conn);
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s session 0x%llx on connection %u", first == NULL ? "opens" : "resumes",
                (unsigned long long)connected.session, conn->number);
    zk_replay_say(replay, conn, GUEST_SAY_CLIENT, buffer);
}

static void take_watch_event(struct zk_replay *replay, const struct replay_conn *conn,
                             struct span record)
{
    struct wire_event event;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (replay->zk->run->telling && wire_event_decode(record, &event) == ERR_OK) {
        text_init(&text, buffer, sizeof(buffer));
        text_format(&text, "receives the watch event %s for \"", zk_event_name(event.type));
        text_quoted(&text, event.path);
        text_char(&text, '"');
        zk_replay_say(replay, conn, GUEST_SAY_CLIENT, buffer);
    }
}

void zk_replay_response(struct zk_replay *replay, struct replay_conn *conn, struct span frame,
                        bool received)
{
    bool handshake = !conn->frames.answered;
    struct zk_pending request = zk_frames_response(&conn->frames, frame);
    struct span record = span_make(frame.at + 4, frame.len - 4);
    struct wire_reply_header header;

    if (handshake) {
        take_handshake(replay, conn, record);
    } else if (!received) {
        end_operation(replay, request.tag, GUEST_OP_UNKNOWN, "the response was dropped");
    } else if (wire_reply_header_take(&record, &header) != ERR_OK) {
        return;
    } else if (header.xid == XID_EVENT) {
        take_watch_event(replay, conn, record);
    } else {
        end_operation(replay, request.tag, header.err == ZK_OK ? GUEST_OP_OK : GUEST_OP_FAILED,
                      zk_code_name(header.err));
    }
}

void zk_replay_settle(struct zk_replay *replay, struct replay_conn *conn)
{
    struct ring *pending = &conn->frames.pending;

    if ((conn->disconnected_us == 0 && conn->closed_us == 0) || !list_empty(&conn->expected) ||
        (replay->verify && conn->matched < conn->output.len)) {
        return;
    }
    for (; ring_count(pending) > 0; ring_pop(pending)) {
        end_operation(replay, ((const struct zk_pending *)ring_at(pending, 0))->tag,
                      GUEST_OP_UNKNOWN, "the connection was lost");
    }
}
