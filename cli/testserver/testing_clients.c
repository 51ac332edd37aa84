#include "base/minmax.h"
#include "cli/testserver/testing_line.h"

#include <stdio.h>

/* testing_clients.c - network faults of one client, such as "isolate c1 for 5s".
 *
 * All clients share one process in the world, so its links cannot separate them. These faults
 * belong to a session id instead, which the client repeats on each new connection. testing_net.c
 * queues the frames that a fault holds, as TCP would. */

#define WAYS_BOTH (1u << TESTING_TO_SERVER | 1u << TESTING_TO_CLIENT)

enum link_kind {
    LINK_ISOLATE,
    LINK_CUT,
    LINK_HOLD,
    LINK_DELAY,
    LINK_BREAK,
    LINK_HEAL,
    LINK_KINDS
};
static const char *const kind_words[LINK_KINDS] = {"isolate", "cut",   "hold",
                                                   "delay",   "break", "heal"};

/* A command that names several sessions has one entry for each. */
struct testing_link {
    enum link_kind kind;
    uint64_t session;
    struct bytes path; /* the word after "session of", if the command had one */
    uint32_t servers;  /* one bit for each */
    uint32_t ways;     /* 1 << enum testing_way */
    uint64_t delay_us, until_us;
    uint64_t dials; /* hold: connections with a higher serial number are not affected */
    uint64_t fault;
};

/* ---- effects ---- */

static bool covers(const struct testing *testing, const struct testing_link *link,
                   const struct testing_conn *conn, enum testing_way way)
{
    /* TCP cannot open a connection unless packets pass in both directions. */
    uint32_t ways = link->kind == LINK_CUT && !conn->begun ? WAYS_BOTH : link->ways;

    return conn->fd >= 0 && (ways & 1u << way) != 0 && (link->servers & 1u << conn->server) != 0 &&
           sim_now(testing->sim) < link->until_us &&
           (link->kind != LINK_HOLD || conn->serial <= link->dials) &&
           link->session == conn->session;
}

bool testing_client_is_cut(const struct testing *testing, const struct testing_conn *conn,
                           enum testing_way way)
{
    for (uint32_t i = 0; i < testing->link_count; i++) {
        if (testing->links[i].kind != LINK_DELAY &&
            covers(testing, &testing->links[i], conn, way)) {
            return true;
        }
    }
    return false;
}

uint64_t testing_client_send(struct testing *testing, const struct testing_conn *conn,
                             enum testing_way way)
{
    uint64_t delay_us = 0;

    for (uint32_t i = 0; i < testing->link_count; i++) {
        const struct testing_link *link = &testing->links[i];

        if (covers(testing, link, conn, way)) {
            testing_fault_fire(testing, link->fault);
            delay_us = MAX(link->delay_us, delay_us);
        }
    }
    return delay_us;
}

/* ---- the end of faults ---- */

static void sweep(struct testing *testing, enum testing_fault_state state)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < testing->link_count; i++) {
        struct testing_link *link = &testing->links[i];
        bool expired = sim_now(testing->sim) >= link->until_us;

        if (expired || link->servers == 0) {
            testing_fault_end(testing, link->fault, expired ? TESTING_FAULT_EXPIRED : state);
            bytes_drop(&link->path);
        } else {
            testing->links[kept++] = *link;
        }
    }
    testing->link_count = kept;
}

void testing_clients_expire(struct testing *testing)
{
    sweep(testing, TESTING_FAULT_EXPIRED);
}

void testing_clients_clear(struct testing *testing, enum testing_fault_state state)
{
    for (uint32_t i = 0; i < testing->link_count; i++) {
        testing->links[i].servers = 0;
    }
    sweep(testing, state);
}

static bool heal(struct testing *testing, const struct testing_link *healed, struct span sessions,
                 struct text *why)
{
    bool any = false;

    if (healed->ways != WAYS_BOTH || healed->until_us != UINT64_MAX) {
        text_str(why, "expected \"heal CLIENT\" or \"heal CLIENT <-> SERVER\"");
        return false;
    }
    for (uint32_t i = 0; i < testing->link_count; i++) {
        struct testing_link *link = &testing->links[i];

        if (testing_sessions_have(sessions, link->session) &&
            (link->servers & healed->servers) != 0) {
            link->servers &= ~healed->servers;
            any = true;
        }
    }
    sweep(testing, TESTING_FAULT_HEALED);
    if (!any) {
        text_str(why, "there is nothing to heal: this client has no such network fault");
    }
    return any;
}

/* ---- commands ---- */

/* For `heal`, a path means the sessions that it meant when the fault began. By now the znode may be
 * gone, or belong to the next leader. */
static bool read_client(struct testing *testing, struct testing_link *link, struct span *rest,
                        struct bytes *sessions, struct text *why)
{
    struct span left = *rest;

    if (testing_takes(&left, "session of")) {
        struct span word = testing_take_word(&left);

        bytes_raw(&link->path, word.at, word.len);
    }
    for (uint32_t i = 0; link->kind == LINK_HEAL && i < testing->link_count; i++) {
        if (link->path.len > 0 &&
            span_equal(bytes_span(&link->path), bytes_span(&testing->links[i].path))) {
            bytes_u64(sessions, testing->links[i].session);
        }
    }
    if (sessions->len > 0) {
        *rest = left;
        return true;
    }
    return testing_take_sessions(testing, rest, sessions, why);
}

/* "CLIENT", "CLIENT -> SERVERS", "SERVERS -> CLIENT", or either with "<->". */
static bool read_ends(struct testing *testing, struct testing_link *link, struct span *rest,
                      struct bytes *sessions, struct text *why)
{
    struct span left = *rest;
    bool from_client =
        link->kind == LINK_ISOLATE || testing_is_client(testing, testing_take_word(&left));

    if (from_client ? !read_client(testing, link, rest, sessions, why)
                    : !testing_take_servers(testing, rest, &link->servers, why)) {
        return false;
    }
    if (link->kind == LINK_ISOLATE) {
        return true;
    }
    if (testing_takes(rest, "->")) {
        link->ways = 1u << (from_client ? TESTING_TO_SERVER : TESTING_TO_CLIENT);
    } else if (!testing_takes(rest, "<->")) {
        return from_client || testing_expected(why, "-> or <->", testing_take_word(rest));
    }
    return from_client ? testing_take_servers(testing, rest, &link->servers, why)
                       : read_client(testing, link, rest, sessions, why);
}

static bool break_connections(struct testing *testing, const struct testing_link *link,
                              struct span sessions, struct text *why)
{
    bool any = false;

    if (link->ways != WAYS_BOTH || link->until_us != UINT64_MAX) {
        text_str(why, "expected \"break CLIENT\" or \"break CLIENT <-> SERVER\"");
        return false;
    }
    for (uint32_t i = 1; i < testing->conn_count; i++) {
        struct testing_conn *conn = &testing->conns[i];

        if (conn->used && (link->servers & 1u << conn->server) != 0 &&
            testing_sessions_have(sessions, conn->session)) {
            conn->reset = true;
            testing_net_drop(testing, i);
            any = true;
        }
    }
    if (!any) {
        text_str(why, "there is nothing to break: this client has no such connection");
    }
    return any;
}

static bool add(struct testing *testing, const struct testing_link *link, struct span sessions,
                struct span line, struct text *why)
{
    uint64_t fault;

    if (!testing_sessions_live(testing, sessions, why)) {
        return false;
    }
    fault = testing_fault_add(testing, line, 1);
    for (size_t at = 0; at < sessions.len; at += sizeof(uint64_t)) {
        struct testing_link *added;

        if (!mem_reserve(&testing->heap.mem, &testing->links, &testing->link_room,
                         testing->link_count, sizeof(*added))) {
            text_str(why, "out of memory");
            return false;
        }
        added = &testing->links[testing->link_count++];
        *added = *link;
        added->session = peek_u64(sessions.at + at);
        added->fault = fault;
        bytes_init(&added->path, &testing->heap.mem);
        bytes_raw(&added->path, link->path.at, link->path.len);
    }
    return true;
}

static bool carry_out(struct testing *testing, const struct testing_link *link,
                      struct span sessions, struct span line, struct text *why)
{
    bool good;

    if (link->kind != LINK_HEAL && link->kind != LINK_BREAK) {
        return add(testing, link, sessions, line, why);
    }
    good = link->kind == LINK_HEAL ? heal(testing, link, sessions, why)
                                   : break_connections(testing, link, sessions, why);
    if (good) {
        testing_fault_done(testing, line, true);
    }
    return good;
}

bool testing_names_client(const struct testing *testing, struct span line)
{
    bool isolates = testing_word_is(testing_take_word(&line), "isolate");
    bool operand = true;

    while (line.len > 0) {
        struct span word = testing_take_word(&line);

        if (operand &&
            (testing_is_client(testing, word) || (isolates && word.len > 0 && word.at[0] == '/'))) {
            return true;
        }
        operand = span_is(word, "->") || span_is(word, "<->") || span_is(word, "|");
    }
    return false;
}

bool testing_client_order(struct testing *testing, struct span line, struct text *why)
{
    struct testing_link link = {.servers = UINT32_MAX >> (32 - testing->server_count),
                                .ways = WAYS_BOTH,
                                .dials = testing->dials};
    struct span rest = line;
    struct bytes sessions;
    bool good;

    while (link.kind < LINK_KINDS && !testing_takes(&rest, kind_words[link.kind])) {
        link.kind++;
    }
    if (link.kind == LINK_KINDS) {
        return testing_expected(
            why, "a command for a client (isolate, cut, hold, delay, break, heal or expire)",
            testing_take_word(&rest));
    }
    bytes_init(&sessions, &testing->heap.mem);
    bytes_init(&link.path, &testing->heap.mem);
    good = read_ends(testing, &link, &rest, &sessions, why) &&
           (link.kind != LINK_DELAY || testing_take_time(&rest, &link.delay_us, why)) &&
           testing_take_until(testing, rest, &link.until_us, why) &&
           carry_out(testing, &link, bytes_span(&sessions), line, why);
    bytes_drop(&sessions);
    bytes_drop(&link.path);
    return good;
}

/* ---- GET /clients ---- */

void testing_clients_print(const struct testing *testing, struct bytes *out)
{
    struct json json = json_begin(out);

    json_put_list(&json, "clients");
    for (uint32_t i = 0; i < testing->session_count; i++) {
        const struct testing_session *session = &testing->sessions[i];
        char name[16];

        snprintf(name, sizeof(name), "c%u", i + 1);
        json_put_map(&json, NULL);
        json_put_str(&json, "name", name);
        json_put_id(&json, "session", (int64_t)session->id);
        json_put_str(&json, "server", sim_name(testing->sim, session->server));
        json_put_u64(&json, "timeout_ms", session->timeout_ms);
        json_put_bool(&json, "ended", !testing_session_is_live(testing, session->id));
        json_map_end(&json);
    }
    json_list_end(&json);
    json_end_line(&json);
}
