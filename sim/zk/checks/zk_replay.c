/* zk_replay.c - the `connection` lines of a recording: their effect, and their comparison with the
 * servers' output. */
#include "sim/zk/checks/zk_replay.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/world/door.h"
#include "sim/world/external.h"
#include "sim/world/misuse.h"
#include "sim/zk/checks/zk_replay_in.h"

#define LATE_US      100000u /* a result may come this much later than in the recording */
#define QUOTE_BYTES  48u     /* of a frame's text in a message */
#define BEFORE_BYTES 24u     /* of those, before the first difference */

enum connection_param {
    CONNECTION_N,
    CONNECTION_EVENT,
    CONNECTION_TEXT,
    CONNECTION_RAW,
    CONNECTION_PARTIAL
};
const struct guest_param zk_connection_params[5] = {
    [CONNECTION_N] = {.name = "N", .kind = GUEST_NUMBER},
    [CONNECTION_EVENT] = {.name = "EVENT",
                          .kind = GUEST_CHOICE,
                          .words = "connects|sends|drop-request|inject-response|drop-response|"
                                   "receives|disconnects|closed-by-server"},
    [CONNECTION_TEXT] = {.name = "TEXT", .kind = GUEST_WORD, .flags = GUEST_OPTIONAL},
    [CONNECTION_RAW] = {.name = "raw",
                        .kind = GUEST_WORD,
                        .flags = GUEST_KEYED,
                        .help = "percent-encoded bytes that are not a frame"},
    [CONNECTION_PARTIAL] = {.name = "-p",
                            .kind = GUEST_FLAG,
                            .help = "the response may be longer, and have any zxid"},
};

bool zk_replay_open(struct zk_run *zk, uint32_t door, bool verify)
{
    struct mem *mem = zk->run->mem;
    struct zk_replay *replay = mem_get_zero(mem, sizeof(*replay));

    if (replay == NULL) {
        return false;
    }
    *replay = (struct zk_replay){.zk = zk, .door = door, .verify = verify};
    map_init(&replay->conns, mem, 0);
    map_init(&replay->clients, mem, 0);
    list_init(&replay->all);
    bytes_init(&replay->scratch[0], mem);
    bytes_init(&replay->scratch[1], mem);
    zk->replay = replay;
    zk_report_checks_off(zk);
    return true;
}

void zk_replay_begin(struct guest_run *run)
{
    const struct zk_run *zk = run->state;

    for (uint32_t p = 0; zk->has_door && p < sim_count(run->sim); p++) {
        sim_start(run->sim, p);
    }
}

static void line_drop(struct replay_line *line)
{
    struct mem *mem = line->bytes.mem;

    bytes_drop(&line->bytes);
    mem_put(mem, line, sizeof(*line));
}

static struct replay_line *line_first(const struct list *lines)
{
    return list_empty(lines) ? NULL : LIST_ITEM(lines->next, struct replay_line, link);
}

/* ---- differences ---- */

/* Report the first difference. `at_us` and `number` identify the line of the file. */
static void differ(struct zk_replay *replay, uint64_t at_us, uint32_t number, const char *what)
{
    char buffer[256];
    struct text text;

    if (replay->differs) {
        return;
    }
    replay->differs = true;
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "at %lluus connection %u %s", (unsigned long long)at_us, number, what);
    guest_fail(replay->zk->run, "replay", span_make(text.at, text.len));
}

/* A malformed line is invalid input, and not a result that differs. */
static void refuse(struct zk_replay *replay, const struct replay_line *line, const char *what)
{
    char buffer[256];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "at %lluus connection %u %s", (unsigned long long)line->at_us, line->number,
                what);
    sim_misuse(replay->zk->run->sim, SIM_NONE, MISUSE_RECORDING, span_make(text.at, text.len));
}

/* The text of the first frame in `bytes`, or of all bytes if they are not framed. */
static struct span describe(const struct replay_conn *conn, struct span bytes, bool framed,
                            struct bytes *out)
{
    size_t size = zk_frame_size(bytes);

    bytes_clear(out);
    if (framed) {
        zk_response_text(&conn->frames, size == 0 ? bytes : span_make(bytes.at, size), out);
    } else {
        zk_percent_text(bytes, out);
    }
    return bytes_span(out);
}

static void quote(struct text *text, struct span whole, size_t from)
{
    size_t len = MIN(whole.len - from, QUOTE_BYTES);

    text_str(text, from > 0 ? "\"... " : "\"");
    if (len > 0) {
        text_span(text, span_make(whole.at + from, len));
    }
    text_str(text, from + len < whole.len ? " ...\"" : "\"");
}

/* `line` is NULL if the recording has no more output, and `found` is empty if the replay has
 * none. */
static void differ_in_bytes(struct zk_replay *replay, const struct replay_conn *conn,
                            const struct replay_line *line, struct span found)
{
    bool framed = line == NULL ? zk_frame_size(found) > 0 : line->framed;
    struct span wanted = line == NULL ? span_make(NULL, 0) : bytes_span(&line->bytes);
    struct span old = describe(conn, wanted, framed, &replay->scratch[0]);
    struct span new = describe(conn, found, framed, &replay->scratch[1]);
    size_t from = 0;
    char buffer[220];
    struct text text;

    while (from < old.len && from < new.len && old.at[from] == new.at[from]) {
        from++;
    }
    for (size_t back = 0; back < BEFORE_BYTES && from > 0 && old.at[from - 1] != ' '; back++) {
        from--;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, found.len == 0 ? "gets no response" : "gets ");
    if (found.len > 0) {
        quote(&text, new, from);
    }
    text_str(&text, line == NULL ? ", which is not in the recording" : ", but the recording has ");
    if (line != NULL) {
        quote(&text, old, from);
    }
    differ(replay, line == NULL ? sim_now(replay->zk->run->sim) : line->at_us, conn->number,
           buffer);
}

/* Report a result that only the recording or only the replay has had since `until_us`. */
static void check_late(struct zk_replay *replay, const struct replay_conn *conn, uint64_t until_us)
{
    const struct replay_line *line = line_first(&conn->expected);
    struct span rest = bytes_tail(&conn->output, conn->matched);
    bool gone = conn->disconnected_us != 0 && conn->disconnected_us <= until_us;

    if (!replay->verify) {
        return;
    }
    if (line != NULL && line->at_us <= until_us) {
        differ_in_bytes(replay, conn, line, rest);
    } else if (line == NULL && (gone || until_us == UINT64_MAX) &&
               (rest.len > 0 || conn->injected != NULL)) {
        differ_in_bytes(replay, conn, NULL,
                        conn->injected == NULL ? rest : bytes_span(&conn->injected->bytes));
    } else if (conn->closed_us != 0 && conn->closed_us <= until_us &&
               conn->recorded_closed_us == 0) {
        differ(replay, conn->closed_us, conn->number,
               "is closed by the server, but it stays open in the recording");
    } else if (conn->recorded_closed_us != 0 && conn->recorded_closed_us <= until_us &&
               conn->closed_us == 0) {
        differ(replay, conn->recorded_closed_us, conn->number,
               "stays open, but the server closes it in the recording");
    }
}

static void on_late(struct sim *sim, void *context, uint64_t number)
{
    struct zk_replay *replay = context;

    check_late(replay, map_find(&replay->conns, number), sim_now(sim) - LATE_US);
}

static void check_later(struct zk_replay *replay, const struct replay_conn *conn)
{
    struct sim *sim = replay->zk->run->sim;

    sim_schedule(sim, sim_now(sim) + LATE_US, on_late, replay, conn->number);
}

void zk_replay_end(struct zk_run *zk)
{
    struct zk_replay *replay = zk->replay;
    struct sim_finding finding;

    if (replay == NULL || sim_get_finding(zk->run->sim, &finding)) {
        return;
    }
    for (struct list *at = replay->all.next; at != &replay->all; at = at->next) {
        check_late(replay, LIST_ITEM(at, struct replay_conn, link), UINT64_MAX);
    }
}

/* ---- the servers' output ---- */

/* Compare two frames, except for their lengths, their zxids and what follows `wanted`. */
static bool begins_like(struct span found, struct span wanted)
{
    const size_t xid_at = 4;
    const size_t zxid_at = 8;
    const size_t code_at = 16;

    for (size_t at = xid_at; at < wanted.len && found.len >= wanted.len; at++) {
        if (found.at[at] != wanted.at[at] && (at < zxid_at || at >= code_at)) {
            return false;
        }
    }
    return found.len >= wanted.len;
}

/* Returns false if the line must wait for more output, or if it differs. */
static bool match_line(struct zk_replay *replay, struct replay_conn *conn,
                       const struct replay_line *line)
{
    struct span wanted = bytes_span(&line->bytes);
    struct span found = conn->injected != NULL ? bytes_span(&conn->injected->bytes)
                                               : bytes_tail(&conn->output, conn->matched);
    bool complete = conn->injected != NULL || (found.len >= wanted.len && !line->partial) ||
                    (line->framed && zk_frame_size(found) > 0);

    if (!complete) {
        return false;
    }
    if (conn->injected == NULL && found.len > wanted.len) {
        found.len = line->framed && zk_frame_size(found) > 0 ? zk_frame_size(found) : wanted.len;
    }
    wanted = line->partial && begins_like(found, wanted) ? found : wanted;
    if (!span_equal(found, wanted)) {
        differ_in_bytes(replay, conn, line, found);
        return false;
    }
    if (line->framed) {
        zk_replay_response(replay, conn, wanted, line->event == REPLAY_RECEIVES);
    }
    if (conn->injected != NULL) {
        line_drop(conn->injected);
        conn->injected = NULL;
    } else {
        conn->matched += wanted.len;
    }
    return true;
}

static void match(struct zk_replay *replay, struct replay_conn *conn)
{
    struct replay_line *line;
    size_t size;

    while ((line = line_first(&conn->expected)) != NULL) {
        if (line->event == REPLAY_INJECT_RESPONSE && conn->injected == NULL) {
            list_take(&line->link);
            conn->injected = line;
        } else if (match_line(replay, conn, line)) {
            list_take(&line->link);
            line_drop(line);
        } else {
            break;
        }
    }
    while (!replay->verify &&
           (size = zk_frame_size(bytes_tail(&conn->output, conn->matched))) > 0) {
        zk_replay_response(replay, conn, span_make(conn->output.at + conn->matched, size), true);
        conn->matched += size;
    }
    if (conn->matched > conn->output.len / 2) {
        bytes_consume(&conn->output, conn->matched);
        conn->matched = 0;
    }
    zk_replay_settle(replay, conn);
}

static void ask_door(struct zk_replay *replay, const struct replay_line *line, enum door_ask what)
{
    struct bytes *ask = &replay->scratch[0];

    bytes_clear(ask);
    bytes_u8(ask, (uint8_t)what);
    bytes_raw(ask, line->bytes.at, line->bytes.len);
    sim_ask(replay->zk->run->sim, replay->door, line->number, bytes_span(ask));
}

static void send_unsent(struct zk_replay *replay, struct replay_conn *conn)
{
    struct replay_line *line;

    while (conn->opened && (line = line_first(&conn->unsent)) != NULL) {
        list_take(&line->link);
        ask_door(replay, line, DOOR_SEND);
        line_drop(line);
    }
}

bool zk_replay_on_answer(struct zk_run *zk, const struct sim_event *event)
{
    struct zk_replay *replay = zk->replay;
    struct span answer = event->effect->bytes;
    struct replay_conn *conn;

    if (replay == NULL || event->process != replay->door) {
        return false;
    }
    conn = map_find(&replay->conns, event->effect->tag);
    if (conn == NULL) { /* a connection of a running test-server */
        return true;
    }
    if (answer.at[0] == DOOR_OPENED) {
        conn->opened = true;
        send_unsent(replay, conn);
    } else if (answer.at[0] == DOOR_CLOSED) {
        conn->closed_us = event->now_us;
        zk_replay_say(replay, conn, GUEST_SAY_CLIENT, "is disconnected by the server");
        check_later(replay, conn);
    } else if (answer.at[0] == DOOR_BYTES) {
        bytes_raw(&conn->output, answer.at + 1, answer.len - 1);
    }
    match(replay, conn);
    return true;
}

/* ---- lines ---- */

static void conn_make(struct zk_replay *replay, const struct replay_line *line)
{
    struct mem *mem = replay->zk->run->mem;
    struct replay_conn *conn = mem_get_zero(mem, sizeof(*conn));

    if (conn == NULL || map_put(&replay->conns, line->number, conn) != ERR_OK) {
        return; /* the runner reports a failed allocation */
    }
    conn->number = line->number;
    list_push(&replay->all, &conn->link);
    list_init(&conn->unsent);
    list_init(&conn->expected);
    bytes_init(&conn->output, mem);
    zk_frames_init(&conn->frames, mem);
    ask_door(replay, line, DOOR_DIAL);
}

/* Returns true if the connection keeps the line. */
static bool carry_out(struct zk_replay *replay, struct replay_conn *conn, struct replay_line *line)
{
    switch (line->event) {
    case REPLAY_CONNECTS:
        refuse(replay, line, "has a second `connects` line");
        return false;
    case REPLAY_SENDS:
    case REPLAY_DROP_REQUEST:
        if (line->framed) {
            zk_replay_request(replay, conn, bytes_span(&line->bytes));
        }
        conn->substitutes = line->event == REPLAY_DROP_REQUEST;
        if (line->event == REPLAY_DROP_REQUEST) {
            zk_replay_say(replay, conn, GUEST_SAY_FAULT,
                          "sends a request that does not reach the server");
            return false;
        }
        list_push(&conn->unsent, &line->link);
        send_unsent(replay, conn);
        return true;
    case REPLAY_INJECT_RESPONSE:
    case REPLAY_DROP_RESPONSE:
    case REPLAY_RECEIVES:
        if (replay->verify) {
            list_push(&conn->expected, &line->link);
        }
        return replay->verify;
    case REPLAY_DISCONNECTS:
        conn->disconnected_us = line->at_us;
        ask_door(replay, line, DOOR_CLOSE);
        check_later(replay, conn);
        return false;
    case REPLAY_CLOSED:
        conn->recorded_closed_us = line->at_us;
        check_later(replay, conn);
        return false;
    }
    UNREACHABLE();
}

static void on_line(struct sim *sim, void *context, uint64_t argument)
{
    struct zk_replay *replay = context;
    struct replay_line *line = (struct replay_line *)(uintptr_t)argument;
    struct replay_conn *conn = map_find(&replay->conns, line->number);

    (void)sim;
    if (conn == NULL && line->event == REPLAY_CONNECTS) {
        conn_make(replay, line);
    } else if (conn == NULL && replay->verify) {
        refuse(replay, line, "has no `connects` line before this one");
    }
    if (conn == NULL || !carry_out(replay, conn, line)) {
        line_drop(line);
    }
    if (conn != NULL) {
        match(replay, conn);
    }
    if (conn != NULL && !list_empty(&conn->expected)) {
        check_later(replay, conn);
    }
}

/* Returns false after reporting a text that is invalid. */
static bool line_read(struct zk_replay *replay, const struct guest_value *values,
                      struct replay_line *line)
{
    const struct guest_value *words = &values[CONNECTION_TEXT];
    const struct guest_value *raw = &values[CONNECTION_RAW];
    bool bare = line->event == REPLAY_DISCONNECTS || line->event == REPLAY_CLOSED;
    struct span bad = raw->text;
    char buffer[160];
    struct text text;

    if ((words->given ? 1 : 0) + (raw->given ? 1 : 0) != (bare ? 0 : 1)) {
        refuse(replay, line,
               bare ? "has a text, but this event takes none"
                    : "needs either a text in quotes or raw=");
        return false;
    }
    line->framed = words->given && line->event != REPLAY_CONNECTS;
    line->partial = line->framed && values[CONNECTION_PARTIAL].given;
    if (line->framed ? zk_frame_parse(words->text, &line->bytes, &bad)
                     : zk_percent_parse(words->given ? words->text : raw->text, &line->bytes)) {
        return true;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, "has an invalid word or percent escape: ");
    quote(&text, bad, 0);
    refuse(replay, line, buffer);
    return false;
}

enum err zk_run_connection(struct guest_run *run, const struct guest_call *call)
{
    struct zk_replay *replay = ((struct zk_run *)run->state)->replay;
    int64_t number = call->values[CONNECTION_N].number;
    struct replay_line *line;

    if (replay == NULL || number < 1 || number >= CONN_ACCEPTED) {
        sim_misuse(run->sim, SIM_NONE, MISUSE_RECORDING,
                   span_text("a `connection` line needs a number from 1 to 2147483647, and the "
                             "line `client Outside door=yes`"));
        return ERR_OK;
    }
    line = mem_get(run->mem, sizeof(*line));
    if (line == NULL) {
        return ERR_MEMORY;
    }
    *line = (struct replay_line){.event = (enum replay_event)call->values[CONNECTION_EVENT].number,
                                 .number = (uint32_t)number,
                                 .at_us = sim_now(run->sim)};
    bytes_init(&line->bytes, run->mem);
    if (line_read(replay, call->values, line)) {
        sim_schedule_last(run->sim, on_line, replay, (uint64_t)(uintptr_t)line);
    } else {
        line_drop(line);
    }
    return ERR_OK;
}
