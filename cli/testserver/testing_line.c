#include "cli/testserver/testing_line.h"

#include "base/ascii.h"
#include "base/quantity.h"
#include "base/strings.h"
#include "protocol/request/session.h"
#include "protocol/server/server.h"
#include "sim/scenario/scenario.h"
#include "tree/path.h"
#include "tree/tree.h"

#include <string.h>
#include <strings.h>

/* testing_line.c - words, durations, paths, and the names of servers and sessions in commands. */

#define TIME_MAX_US 3600000000000ll

/* ---- words ---- */

size_t testing_next_line(struct span text, size_t at)
{
    while (at < text.len && text.at[at] != '\n' && text.at[at] != '\r') {
        at++;
    }
    at += at + 1 < text.len && text.at[at] == '\r' && text.at[at + 1] == '\n' ? 1 : 0;
    return at < text.len ? at + 1 : at;
}

static bool is_quote(uint8_t c)
{
    return c == '"' || c == '\'';
}

static size_t arrow_length(struct span text)
{
    if (text.len >= 3 && memcmp(text.at, "<->", 3) == 0) {
        return 3;
    }
    return text.len >= 2 && memcmp(text.at, "->", 2) == 0 ? 2 : 0;
}

static size_t word_length(struct span text)
{
    size_t len = 1;

    if (is_quote(text.at[0])) {
        while (len < text.len && text.at[len] != text.at[0]) {
            len += text.at[0] == '"' && text.at[len] == '\\' ? 2 : 1;
        }
        return len < text.len ? len + 1 : text.len;
    }
    if (arrow_length(text) > 0) {
        return arrow_length(text);
    }
    while (
        len < text.len && !ascii_is_blank(text.at[len]) &&
        (text.at[0] == '/' || (text.at[len] != ',' && arrow_length(span_after(text, len)) == 0))) {
        len++;
    }
    while (text.at[len - 1] == ',') {
        len--;
    }
    return len;
}

struct span testing_take_word(struct span *rest)
{
    struct span word;

    while (rest->len > 0 && (ascii_is_blank(rest->at[0]) || rest->at[0] == ',')) {
        *rest = span_after(*rest, 1);
    }
    word = span_make(rest->at, rest->len == 0 ? 0 : word_length(*rest));
    *rest = span_after(*rest, word.len);
    return word;
}

static bool same(struct span a, struct span b)
{
    return a.len == b.len && strncasecmp((const char *)a.at, (const char *)b.at, a.len) == 0;
}

bool testing_word_is(struct span word, const char *wanted)
{
    return same(word, span_text(wanted));
}

bool testing_takes(struct span *rest, const char *words)
{
    struct span wanted = span_text(words);
    struct span left = *rest;

    while (wanted.len > 0) {
        if (!same(testing_take_word(&left), testing_take_word(&wanted))) {
            return false;
        }
    }
    *rest = left;
    return true;
}

struct span testing_uncomment(struct span line)
{
    for (struct span rest = line; rest.len > 0;) {
        struct span word = testing_take_word(&rest);

        if (word.len > 0 && word.at[0] == '#') {
            return text_trim(span_make(line.at, (size_t)(word.at - line.at)));
        }
    }
    return line;
}

bool testing_expected(struct text *why, const char *what, struct span found)
{
    text_format(why, "expected %s, found %s", what, found.len == 0 ? "nothing" : "\"");
    text_quoted(why, found);
    text_str(why, found.len == 0 ? "" : "\"");
    return false;
}

bool testing_take_end(struct span rest, struct text *why)
{
    struct span left = rest;

    return testing_take_word(&left).len == 0 ||
           testing_expected(why, "the end of the command", text_trim(rest));
}

/* ---- durations and servers ---- */

bool testing_take_time(struct span *rest, uint64_t *time_us, struct text *why)
{
    struct span word = testing_take_word(rest);
    int64_t read_us;

    if (!quantity_read_time(word, false, &read_us) || read_us <= 0 || read_us > TIME_MAX_US) {
        return testing_expected(why, "a duration from 1us to 1000h, such as 500ms", word);
    }
    *time_us = (uint64_t)read_us;
    return true;
}

bool testing_take_until(const struct testing *testing, struct span rest, uint64_t *until_us,
                        struct text *why)
{
    uint64_t time_us = 0;

    if (testing_takes(&rest, "for") && !testing_take_time(&rest, &time_us, why)) {
        return false;
    }
    *until_us = time_us == 0 ? UINT64_MAX : sim_now(testing->sim) + time_us;
    return testing_take_end(rest, why);
}

bool testing_take_servers(const struct testing *testing, struct span *rest, uint32_t *servers,
                          struct text *why)
{
    struct span word = testing_take_word(rest);
    uint32_t leader = testing_word_is(word, "leader") ? testing_leader(testing) : SIM_NONE;

    *servers = 0;
    for (uint32_t i = 0; i < testing->server_count; i++) {
        if (i == leader || testing_word_is(word, "all") ||
            testing_word_is(word, sim_name(testing->sim, i))) {
            *servers |= 1u << i;
        }
    }
    if (*servers == 0 && testing_word_is(word, "leader")) {
        text_str(why, "there is no leader at the moment");
        return false;
    }
    return *servers != 0 ||
           testing_expected(why, "a server of this ensemble such as s1, \"leader\" or \"all\"",
                            word);
}

/* ---- paths ---- */

/* The escapes are those of scenario files. No legal path contains a line break or a tab. */
static bool unquote(struct span word, struct bytes *path, struct text *why)
{
    size_t at = 1;

    while (at < word.len && word.at[at] != word.at[0]) {
        struct span left = span_after(word, at + 1);
        uint64_t byte = word.at[at++];

        if (byte == '\\' && word.at[0] == '"') {
            if (left.len > 0 && (left.at[0] == '"' || left.at[0] == '\\')) {
                byte = word.at[at++];
            } else if (left.len > 2 && left.at[0] == 'x' &&
                       text_parse_hex(span_make(left.at + 1, 2), &byte) == ERR_OK) {
                at += 3;
            } else {
                text_str(why, "a backslash in a quoted path must begin \\\\, \\\" or \\xHH");
                return false;
            }
        }
        bytes_u8(path, (uint8_t)byte);
    }
    if (at == word.len) {
        text_str(why, "the path has no closing quote");
    }
    return at < word.len;
}

bool testing_read_path(struct span word, bool prefix, struct bytes *path, struct text *why)
{
    bool legal;

    if (word.len == 0 || !is_quote(word.at[0])) {
        bytes_raw(path, word.at, word.len);
    } else if (!unquote(word, path, why)) {
        return false;
    }
    if (path->len == 0 || path->at[0] != '/') {
        return testing_expected(why, "a path that begins with a slash", bytes_span(path));
    }
    bytes_raw(path, "0", prefix ? 1 : 0);
    legal = path_valid(bytes_span(path));
    path->len -= prefix ? 1 : 0;
    return legal || testing_expected(why,
                                     "a legal znode path (no trailing slash, no empty, \".\" or "
                                     "\"..\" part, no character that ZooKeeper forbids)",
                                     bytes_span(path));
}

/* ---- sessions ---- */

/* A follower may not have applied a write that its client has already seen acknowledged. */
static const struct tree *newest_tree(const struct testing *testing)
{
    struct server_view best = {.tree = NULL};

    for (uint32_t i = 0; i < testing->server_count; i++) {
        const void *self = sim_self(testing->sim, i);
        struct server_view view = {.tree = NULL};

        if (self != NULL) {
            server_get_view(self, &view);
        }
        if (view.tree != NULL && (best.tree == NULL || view.commit_zxid > best.commit_zxid)) {
            best = view;
        }
    }
    return best.tree;
}

static bool owns(const struct tree *tree, uint64_t session, const struct bytes *path, bool prefix)
{
    struct bytes owned;
    bool found = false;

    bytes_init(&owned, path->mem);
    for (const struct node *node = tree_ephemeral_first(tree, (int64_t)session);
         node != NULL && !found; node = tree_linked_next(tree, node)) {
        bytes_clear(&owned);
        node_path(node, true, &owned);
        found = (prefix ? owned.len >= path->len : owned.len == path->len) &&
                memcmp(owned.at, path->at, path->len) == 0;
    }
    bytes_drop(&owned);
    return found;
}

bool testing_find_owners(struct testing *testing, struct span word, struct bytes *sessions,
                         struct text *why)
{
    const struct tree *tree = newest_tree(testing);
    bool prefix = word.len > 1 && word.at[word.len - 1] == '*';
    struct bytes path;
    bool good;

    bytes_init(&path, &testing->heap.mem);
    good = testing_read_path(span_make(word.at, word.len - (prefix ? 1 : 0)), prefix, &path, why);
    for (uint32_t i = 0; good && tree != NULL && i < testing->session_count; i++) {
        if (owns(tree, testing->sessions[i].id, &path, prefix)) {
            bytes_u64(sessions, testing->sessions[i].id);
        }
    }
    bytes_drop(&path);
    if (good && sessions->len == 0) {
        text_str(why, "no session owns an ephemeral znode at ");
        text_quoted(why, word);
        text_str(why, tree == NULL ? ", because no server is running"
                                   : "; if the client has a chroot, begin the path with it");
    }
    return sessions->len > 0;
}

static bool read_client(struct span word, uint64_t *number)
{
    return word.len > 1 && (word.at[0] == 'c' || word.at[0] == 'C') &&
           text_parse_u64(span_after(word, 1), number) == ERR_OK;
}

/* Java and kazoo print a session id as a signed number. */
static bool read_id(struct span word, uint64_t *session)
{
    int64_t negative;

    if (word.len > 2 && testing_word_is(span_make(word.at, 2), "0x")) {
        return text_parse_hex(span_after(word, 2), session) == ERR_OK;
    }
    if (text_parse_i64(word, &negative) == ERR_OK) {
        *session = (uint64_t)negative;
        return true;
    }
    return text_parse_u64(word, session) == ERR_OK;
}

bool testing_is_client(const struct testing *testing, struct span word)
{
    uint64_t number;

    if (word.len > 0 && word.at[0] == '{') { /* not supported, but the error should say so */
        word = span_after(word, 1);
        word.len -= word.len > 0 && word.at[word.len - 1] == '}' ? 1 : 0;
    }
    return sim_find(testing->sim, word) == SIM_NONE &&
           (testing_word_is(word, "session") || read_client(word, &number) ||
            read_id(word, &number));
}

bool testing_take_sessions(struct testing *testing, struct span *rest, struct bytes *sessions,
                           struct text *why)
{
    struct span word;
    uint64_t number;
    bool client;

    (void)testing_takes(rest, "session");
    if (testing_takes(rest, "of")) {
        return testing_find_owners(testing, testing_take_word(rest), sessions, why);
    }
    word = testing_take_word(rest);
    client = read_client(word, &number);
    if (!client && !read_id(word, &number)) {
        return testing_expected(why, "a client such as c1, \"session of /PATH\" or \"session ID\"",
                                word);
    }
    for (uint32_t i = 0; i < testing->session_count; i++) {
        if (number == (client ? i + 1 : testing->sessions[i].id)) {
            bytes_u64(sessions, testing->sessions[i].id);
            return true;
        }
    }
    text_str(why, client ? "there is no such client: " : "there is no such session: ");
    text_quoted(why, word);
    text_format(why, "; the number of sessions so far is %u (see GET /clients)",
                testing->session_count);
    return false;
}

bool testing_sessions_have(struct span sessions, uint64_t session)
{
    for (size_t at = 0; at < sessions.len; at += sizeof(session)) {
        if (peek_u64(sessions.at + at) == session) {
            return true;
        }
    }
    return false;
}

bool testing_session_is_live(const struct testing *testing, uint64_t session)
{
    const struct tree *tree = newest_tree(testing);
    struct session_view local;
    int32_t timeout_ms;

    for (uint32_t i = 0; i < testing->server_count; i++) {
        const void *self = sim_self(testing->sim, i);
        struct server_view view = {.locals = NULL};

        if (self != NULL) {
            server_get_view(self, &view);
        }
        if (view.locals != NULL && session_tracker_view(view.locals, (int64_t)session, &local)) {
            return true;
        }
    }
    return tree == NULL || tree_session_find(tree, (int64_t)session, &timeout_ms);
}

bool testing_sessions_live(const struct testing *testing, struct span sessions, struct text *why)
{
    for (size_t at = 0; at < sessions.len; at += sizeof(uint64_t)) {
        if (testing_session_is_live(testing, peek_u64(sessions.at + at))) {
            return true;
        }
    }
    text_str(why, "this session has already ended; a client that connects again has a new session "
                  "and a new name (see GET /clients)");
    return false;
}
