/* zk_story.c - the text of a run's timeline: elections with their votes and reasons, epochs,
 * synchronisation, which servers serve and why they stop, sessions, watch events, and the progress
 * of every write that is named in the scenario. Everything else is detail, which is shown only on
 * request.
 *
 * The code of each line is the name of its trace event, and its values are the event's fields.
 *
 * This file is called before the rest of the guest handles a trace event, so it sees the previous
 * state. */
#include "base/ensure.h"
#include "protocol/reason.h"
#include "protocol/recipes/recipe_ask.h"
#include "sim/zk/report/zk_report.h"
#include "tree/txn.h"

#include <inttypes.h>
#include <string.h>

static const char *mode_name(enum sync_mode mode)
{
    switch (mode) {
    case SYNC_DIFF:
        return "DIFF";
    case SYNC_TRUNC:
        return "TRUNC";
    case SYNC_SNAP:
        return "SNAP";
    }
    return "?";
}

static const char *role_does(enum server_role role)
{
    switch (role) {
    case ROLE_LOADING:
        return "loading";
    case ROLE_LOOKING:
        return "looking";
    case ROLE_FOLLOWING:
        return "following";
    case ROLE_LEADING:
        return "leading";
    case ROLE_OBSERVING:
        return "observing";
    case ROLE_STANDALONE:
        return "running standalone";
    }
    return "?";
}

static const char *client_state_name(enum client_state state)
{
    switch (state) {
    case CLIENT_CONNECTING:
        return "connecting";
    case CLIENT_CONNECTED:
        return "connected";
    case CLIENT_EXPIRED:
        return "expired";
    case CLIENT_CLOSED:
        return "closed";
    }
    return "?";
}

struct story {
    struct zk_run *zk;
    const struct effect *effect;
    uint32_t process;
    const struct guest_op *op; /* the named operation that the line is about, or NULL */
    struct text text;
    char room[ZK_WORDS_MAX];
};

/* ---- the code and the values of a line ---- */

/* Format a field of the trace event as the timeline does: servers by name, zxids as 1:3. */
static void put_field(const struct story *story, const char *name, uint64_t value,
                      struct text *values)
{
    ENSURE(name != NULL); /* only TRACE_MAP's events are emitted */
    bool is_server =
        strcmp(name, "leader") == 0 || strcmp(name, "learner") == 0 || strcmp(name, "peer") == 0;
    bool is_hex = strcmp(name, "session") == 0 || strcmp(name, "hash") == 0 ||
                  strcmp(name, "digest") == 0 || strcmp(name, "found") == 0;

    if (name[0] == 0) {
        return;
    }
    text_format(values, "%s%s=", values->len == 0 ? "" : " ", name);
    if (strstr(name, "zxid") != NULL) {
        zk_text_zxid(values, (int64_t)value);
    } else if (is_server && zk_process(story->zk, (int64_t)value) != SIM_NONE) {
        zk_text_server(story->zk, values, (int64_t)value);
    } else if (is_hex) {
        text_format(values, "0x%" PRIx64, value);
    } else if (strcmp(name, "mode") == 0) {
        text_str(values, mode_name((enum sync_mode)value));
    } else if (strcmp(name, "type") == 0) {
        text_str(values, zk_event_name((int32_t)(int64_t)value));
    } else if (strcmp(name, "state") == 0 && story->effect->id == TRACE_CLIENT_STATE) {
        text_str(values, client_state_name((enum client_state)value));
    } else if (strcmp(name, "state") == 0 && story->effect->id == TRACE_CLAIM) {
        text_str(values, value == RECIPE_CLAIM_HELD         ? "held"
                         : value == RECIPE_CLAIM_IN_DOUBT   ? "in-doubt"
                         : value == RECIPE_CLAIM_GIVEN_BACK ? "released"
                                                            : "lost");
    } else {
        text_i64(values, (int64_t)value);
    }
}

static void say(struct story *story, enum guest_level level)
{
    static const struct {
        const char *code, *a, *b, *c, *bytes;
    } events[TRACE_COUNT] = {
#define X(name, word, a, b, c, bytes) [TRACE_##name] = {word, a, b, c, bytes},
        TRACE_MAP(X)
#undef X
    };
    const struct effect *effect = story->effect;
    const char *bytes = events[effect->id].bytes;
    char room[ZK_WORDS_MAX];
    struct text values;

    text_init(&values, room, sizeof(room));
    put_field(story, events[effect->id].a, effect->a, &values);
    put_field(story, events[effect->id].b, effect->b, &values);
    put_field(story, events[effect->id].c, effect->c, &values);
    if (story->op != NULL) {
        text_format(&values, " name=%.*s", (int)story->op->label.len,
                    (const char *)story->op->label.at);
    }
    if (strcmp(bytes, "why") == 0) {
        enum reason reason = reason_of(effect->bytes);

        text_format(&values, "%s%s", reason == REASON_NONE ? "" : " why=", reason_code(reason));
    } else if (bytes[0] != 0) {
        text_format(&values, " %s=\"", bytes);
        text_quoted(&values, effect->bytes);
        text_char(&values, '"');
    }
    guest_say_line(story->zk->run,
                   &(struct guest_line){level, story->process, events[effect->id].code, values.at,
                                        span_make(story->room, story->text.len)});
}

/* ---- the words of a line ---- */

static void put(struct story *story, const char *words)
{
    text_str(&story->text, words);
}

static void put_number(struct story *story, const char *words, int64_t number)
{
    put(story, words);
    text_i64(&story->text, number);
}

static void put_zxid(struct story *story, const char *words, int64_t zxid)
{
    put(story, words);
    zk_text_zxid(&story->text, zxid);
}

static void put_server(struct story *story, const char *words, int64_t sid)
{
    put(story, words);
    zk_text_server(story->zk, &story->text, sid);
}

/* Reasons contain ids of servers: "larger id than server 2". */
static void put_why(struct story *story, struct span why)
{
    static const char word[] = "server ";
    const size_t len = sizeof(word) - 1;
    uint64_t sid;

    if (why.len == 0) {
        return;
    }
    put(story, ": ");
    for (size_t i = 0; i + len < why.len; i++) {
        if (memcmp(why.at + i, word, len) == 0 &&
            text_parse_u64(span_make(why.at + i + len, why.len - i - len), &sid) == ERR_OK) {
            text_span(&story->text, span_make(why.at, i));
            zk_text_server(story->zk, &story->text, (int64_t)sid);
            return;
        }
    }
    text_span(&story->text, why);
}

static void mark(struct story *story, const char *words)
{
    guest_mark(story->zk->run, story->process, span_text(words));
}

/* Mark the server that a client is connected to. */
static void mark_server(struct story *story, struct span host)
{
    char room[48];
    struct text text;

    text_init(&text, room, sizeof(room));
    text_str(&text, "at ");
    text_span(&text, host);
    guest_mark(story->zk->run, story->process, span_make(room, text.len));
}

static void mark_number(struct story *story, const char *words, int64_t number)
{
    char room[48];
    struct text text;

    text_init(&text, room, sizeof(room));
    text_str(&text, words);
    text_i64(&text, number);
    guest_mark(story->zk->run, story->process, span_make(room, text.len));
}

/* ---- election ---- */

static void tell_looking(struct story *story)
{
    const struct effect *effect = story->effect;

    put_number(story, "starts leader election, round ", (int64_t)effect->a);
    if ((int64_t)effect->b < 0 || !zk_is_voter(story->zk, story->process)) {
        put(story, ", as a non-voting server");
    } else {
        put_zxid(story, ": votes for itself (zxid ", (int64_t)effect->b);
        put_number(story, ", epoch ", (int64_t)effect->c);
        put(story, ")");
    }
    say(story, GUEST_SAY_ROLE);
}

static void tell_vote(struct story *story)
{
    const struct effect *effect = story->effect;
    uint32_t round = (uint32_t)(effect->c >> 32);

    put_server(story, "votes for ", (int64_t)effect->a);
    put_zxid(story, " (zxid ", (int64_t)effect->b);
    put_number(story, ", epoch ", (int64_t)(effect->c & UINT32_MAX));
    put(story, ")");
    if (round != story->zk->servers[story->process].round) {
        put_number(story, " in round ", round);
    }
    put_why(story, effect->bytes);
    say(story, !zk_is_voter(story->zk, story->process) ? GUEST_SAY_DETAIL : GUEST_SAY_ROLE);
}

static void tell_elected(struct story *story)
{
    const struct effect *effect = story->effect;
    bool self = (int64_t)effect->a == (int64_t)story->process + 1;
    bool joins = reason_of(effect->bytes) == REASON_ELECTED_ESTABLISHED;

    if (self) {
        put_number(story, "is elected leader in round ", (int64_t)effect->b);
        mark(story, "elected");
    } else {
        put_server(story, "accepts ", (int64_t)effect->a);
        put_number(story, " as leader in round ", (int64_t)effect->b);
    }
    put_why(story, effect->bytes);
    say(story, self || joins ? GUEST_SAY_ROLE : GUEST_SAY_DETAIL);
}

/* ---- epochs and roles ---- */

static void tell_established(struct story *story)
{
    const struct effect *effect = story->effect;

    put_number(story, "becomes the leader of epoch ", (int64_t)effect->a);
    put_zxid(story, ": a quorum is synchronised up to zxid ", (int64_t)effect->b);
    mark_number(story, "epoch ", (int64_t)effect->a);
    say(story, GUEST_SAY_ROLE);
}

static void tell_serving(struct story *story)
{
    const struct zk_server *server = &story->zk->servers[story->process];
    const struct effect *effect = story->effect;

    if (effect->a == ROLE_LEADING) {
        put(story, "starts serving clients");
        say(story, GUEST_SAY_DETAIL);
        return;
    }
    if (effect->a == ROLE_STANDALONE) {
        put_zxid(story, "serves clients in standalone mode at zxid ", (int64_t)effect->c);
        say(story, GUEST_SAY_ROLE);
        return;
    }
    put_server(story, effect->a == ROLE_OBSERVING ? "observes " : "follows ", server->follows);
    put_number(story, " in epoch ", (int64_t)effect->b);
    put(story, " and serves clients");
    if (server->synced) {
        put(story, ": synchronised by ");
        put(story, mode_name(server->mode));
        if (server->synced_from >= 0 && server->synced_from != (int64_t)effect->c) {
            put_zxid(story, " from zxid ", server->synced_from);
            put_zxid(story, " to ", (int64_t)effect->c);
        } else {
            put_zxid(story, " at zxid ", (int64_t)effect->c);
        }
        mark(story, mode_name(server->mode));
    }
    say(story, GUEST_SAY_ROLE);
}

static void tell_retired(struct story *story)
{
    const struct effect *effect = story->effect;

    put(story, "stops ");
    put(story, role_does((enum server_role)effect->a));
    put_number(story, " in epoch ", (int64_t)effect->b);
    put_zxid(story, " at zxid ", (int64_t)effect->c);
    put_why(story, effect->bytes);
    say(story, GUEST_SAY_ROLE);
}

static void tell_sync_choice(struct story *story)
{
    const struct effect *effect = story->effect;

    put(story, "sends ");
    put(story, mode_name((enum sync_mode)effect->b));
    put_server(story, " to ", (int64_t)effect->a);
    put_zxid(story, ", whose last zxid is ", (int64_t)effect->c);
    say(story, GUEST_SAY_DETAIL);
}

static void tell_epoch(struct story *story, const char *words)
{
    put_number(story, words, (int64_t)story->effect->a);
    say(story, GUEST_SAY_DETAIL);
}

/* ---- disks ---- */

static void tell_recovered(struct story *story)
{
    const struct effect *effect = story->effect;
    bool fresh = effect->a == 0 && effect->c == 0;

    if (story->zk->servers[story->process].syncing) {
        return; /* a truncation loads the store again, and has a line of its own */
    }
    put_zxid(story, "loads its data up to zxid ", (int64_t)effect->a);
    if ((int64_t)effect->c >= 0) { /* otherwise standalone */
        put_number(story, ", epoch ", (int64_t)effect->c);
        put(story, ",");
    }
    put_zxid(story, " from snapshot ", (int64_t)effect->b);
    put(story, " and the transaction log");
    say(story, fresh ? GUEST_SAY_DETAIL : GUEST_SAY_ROLE);
}

static void tell_truncated(struct story *story)
{
    put_zxid(story, "truncates its log to zxid ", (int64_t)story->effect->a);
    mark(story, "log truncated");
    say(story, GUEST_SAY_ROLE);
}

static void tell_snapshot(struct story *story)
{
    put_zxid(story, "writes snapshot ", (int64_t)story->effect->a);
    put_number(story, " (", (int64_t)story->effect->b);
    put(story, " bytes)");
    say(story, GUEST_SAY_DETAIL);
}

static void tell_set_aside(struct story *story)
{
    put_zxid(story, "keeps a copy of its replaced history up to zxid ", (int64_t)story->effect->c);
    put_number(story, " in the files replaced-", (int64_t)story->effect->a);
    mark(story, "moved aside");
    say(story, GUEST_SAY_ROLE);
}

static void tell_disk_error(struct story *story)
{
    put(story, "disk error on ");
    text_span(&story->text, story->effect->bytes);
    put(story, ": ");
    put(story, err_text((enum err)story->effect->a));
    say(story, GUEST_SAY_FAULT);
}

static void tell_digest_mismatch(struct story *story)
{
    put(story, "detects a digest mismatch: its data tree differs from the leader's at zxid ");
    zk_text_zxid(&story->text, (int64_t)story->effect->a);
    say(story, GUEST_SAY_FAULT);
}

/* ---- transactions of named operations ---- */

static const struct guest_op *named_op(const struct story *story, uint64_t tag)
{
    const struct guest_op *op = guest_op_find(story->zk->run, tag);

    return op != NULL && op->label.len > 0 ? op : NULL;
}

static const struct guest_op *op_of_zxid(const struct story *story)
{
    const struct zk_txn *txn = zk_ledger_find(&story->zk->ledger, (int64_t)story->effect->a);

    return txn == NULL ? NULL : named_op(story, txn->tag);
}

/* " (NODEEXISTS)": why the transaction was refused; it changes nothing. */
static void put_refusal(struct story *story)
{
    struct server_view view;
    const struct history_txn *entry;
    struct txn txn;

    if (!zk_view(story->zk, story->process, &view) || view.history == NULL) {
        return;
    }
    entry = history_find(view.history, (int64_t)story->effect->a);
    if (entry != NULL && txn_decode(entry->bytes, &txn) == ERR_OK && txn.header.type == OP_ERROR) {
        put(story, " (");
        put(story, zk_code_name(txn.error));
        put(story, ")");
    }
}

static void tell_commit(struct story *story)
{
    const struct guest_op *op = op_of_zxid(story);
    const struct zk_txn *txn = zk_ledger_find(&story->zk->ledger, (int64_t)story->effect->a);
    bool first = true;

    if (op == NULL) {
        return;
    }
    story->op = op;
    put(story, txn->type == OP_ERROR ? "commits an error transaction for " : "commits ");
    text_span(&story->text, op->label);
    put_refusal(story);
    put_zxid(story, ": zxid ", (int64_t)story->effect->a);
    put(story, " is on disk at ");
    for (uint32_t p = 0; p < story->zk->server_count; p++) {
        if (zk_ledger_contains(&story->zk->ledger, story->zk->servers[p].durable,
                               (int64_t)story->effect->a)) {
            put(story, first ? "" : ", ");
            put(story, sim_name(story->zk->run->sim, p));
            first = false;
        }
    }
    if (!op->routine) {
        guest_mark(story->zk->run, story->process, op->label);
    }
    say(story, op->routine ? GUEST_SAY_DETAIL : GUEST_SAY_CLIENT);
}

static void tell_apply(struct story *story)
{
    const struct guest_op *op = op_of_zxid(story);

    if (op != NULL) {
        story->op = op;
        put(story, "applies ");
        text_span(&story->text, op->label);
        say(story, GUEST_SAY_DETAIL);
    }
}

/* Which operation a proposal belongs to is known only after this trace event, so the line has just
 * its zxid. */
static void tell_zxid(struct story *story, const char *words)
{
    put_zxid(story, words, (int64_t)story->effect->a);
    say(story, GUEST_SAY_DETAIL);
}

/* The ids of the voters of proposed or new members. */
static void tell_config(struct story *story)
{
    const struct effect *effect = story->effect;
    bool committed = effect->id == TRACE_CONFIG;

    put_zxid(story,
             committed ? "activates the configuration of zxid "
                       : "receives the proposed configuration of zxid ",
             (int64_t)effect->a);
    put(story, ": members ");
    text_quoted(&story->text, effect->bytes);
    if (committed && (int64_t)effect->b >= 0) {
        put_server(story, ", leader ", (int64_t)effect->b);
    }
    say(story, committed ? GUEST_SAY_ROLE : GUEST_SAY_DETAIL);
}

/* ---- sessions and clients ---- */

static void put_session(struct story *story, const char *words)
{
    put(story, words);
    zk_text_session(story->zk, &story->text, (int64_t)story->effect->a);
}

static void tell_session(struct story *story)
{
    const struct effect *effect = story->effect;
    bool leads = story->zk->servers[story->process].role == ROLE_LEADING ||
                 story->zk->servers[story->process].role == ROLE_STANDALONE;

    if (effect->id == TRACE_SESSION_OPENED) {
        put_session(story, effect->c == 0 ? "opens local session " : "opens session ");
        say(story, GUEST_SAY_DETAIL);
    } else if (effect->id == TRACE_SESSION_EXPIRED) {
        put_session(story, "expires session ");
        put(story, ": no heartbeat within the session timeout");
        mark(story, "expires a session");
        say(story, GUEST_SAY_ROLE);
    } else {
        put_session(story, "closes session ");
        put_number(story, "; ephemeral znodes deleted: ", (int64_t)effect->b);
        say(story, leads ? GUEST_SAY_ROLE : GUEST_SAY_DETAIL);
    }
}

static void tell_upgraded(struct story *story)
{
    put_session(story, "upgrades local session ");
    put_zxid(story, " to a global session at zxid ", (int64_t)story->effect->c);
    say(story, GUEST_SAY_ROLE);
}

static void tell_read_only(struct story *story)
{
    put_zxid(story, "finds no quorum and enters read-only mode at zxid ",
             (int64_t)story->effect->a);
    mark(story, "read-only");
    say(story, GUEST_SAY_ROLE);
}

static void tell_fired(struct story *story)
{
    put(story, "sends the watch event ");
    put(story, zk_event_name((int32_t)(int64_t)story->effect->b));
    put(story, " ");
    text_quoted(&story->text, story->effect->bytes);
    put_session(story, " to session ");
    say(story, GUEST_SAY_DETAIL);
}

static void tell_client(struct story *story, const struct zk_client *client)
{
    const struct effect *effect = story->effect;
    struct span host = effect->bytes;

    for (size_t i = 0; i < host.len; i++) {
        if (host.at[i] == ':') {
            host.len = i;
        }
    }
    switch ((enum client_state)effect->a) {
    case CLIENT_CONNECTING:
        if (client->state != CLIENT_CONNECTED) {
            put(story, "tries to connect to ");
            text_span(&story->text, host);
            say(story, GUEST_SAY_DETAIL);
            return;
        }
        put(story, "is disconnected from ");
        put(story, client->server == SIM_NONE ? "its server"
                                              : sim_name(story->zk->run->sim, client->server));
        say(story, GUEST_SAY_CLIENT);
        return;
    case CLIENT_CONNECTED:
        put(story, "is connected to ");
        text_span(&story->text, host);
        mark_server(story, host);
        put(story,
            client->session == (int64_t)effect->b ? ", same session 0x" : ", new session 0x");
        text_hex(&story->text, effect->b);
        say(story, GUEST_SAY_CLIENT);
        return;
    case CLIENT_EXPIRED:
        put(story, "learns that its session has expired");
        say(story, GUEST_SAY_CLIENT);
        return;
    case CLIENT_CLOSED:
        put(story, "closes its session");
        say(story, GUEST_SAY_CLIENT);
        return;
    }
}

static void tell_event(struct story *story)
{
    put(story, "receives the watch event ");
    put(story, zk_event_name((int32_t)(int64_t)story->effect->a));
    put(story, " ");
    text_quoted(&story->text, story->effect->bytes);
    if ((int64_t)story->effect->b > 0) {
        put_zxid(story, " at zxid ", (int64_t)story->effect->b);
    } else if (story->zk->config.compat != CONFIG_COMPAT_38) { /* there, no event has a zxid */
        put(story, ", which occurred while the client was disconnected");
    }
    say(story, GUEST_SAY_CLIENT);
}

static void tell_claim(struct story *story)
{
    const struct guest_op *op = guest_op_find(story->zk->run, story->effect->a);

    put(story, story->effect->b == RECIPE_CLAIM_GIVEN_BACK
                   ? "releases"
                   : recipe_claim_state_name(story->effect->b));
    put(story, " ");
    text_quoted(&story->text, story->effect->bytes);
    if (op != NULL && op->label.len > 0) {
        story->op = op;
        put(story, ", claim ");
        text_span(&story->text, op->label);
    }
    say(story, GUEST_SAY_CLIENT);
}

/* A leader drops a learner: this explains why the learner leaves. */
static void tell_refused(struct story *story)
{
    bool leads = story->zk->servers[story->process].serving && (int64_t)story->effect->a > 0;

    put_server(story, "disconnects ", (int64_t)story->effect->a);
    put_why(story, story->effect->bytes);
    say(story, leads ? GUEST_SAY_ROLE : GUEST_SAY_DETAIL);
}

static void tell_faulty(struct story *story)
{
    put_server(story, "backs off from ", (int64_t)story->effect->a);
    put_number(story, " for ", (int64_t)story->effect->c);
    put_number(story, "ms after ", (int64_t)story->effect->b);
    put(story, " protocol violations");
    put_why(story, story->effect->bytes);
    say(story, GUEST_SAY_ROLE);
}

/* ---- all trace events ---- */

/* Trace events about elections, epochs and roles; false for other trace events. */
static bool tell_role(struct story *story)
{
    switch (story->effect->id) {
    case TRACE_LOOKING:
        tell_looking(story);
        return true;
    case TRACE_VOTE:
        tell_vote(story);
        return true;
    case TRACE_ELECTED:
        tell_elected(story);
        return true;
    case TRACE_EPOCH_NEW:
        tell_epoch(story, "proposes the new epoch ");
        return true;
    case TRACE_EPOCH_ACCEPTED:
        tell_epoch(story, "sets acceptedEpoch to ");
        return true;
    case TRACE_EPOCH_CURRENT:
        tell_epoch(story, "sets currentEpoch to ");
        return true;
    case TRACE_SYNC_CHOICE:
        tell_sync_choice(story);
        return true;
    case TRACE_ESTABLISHED:
        tell_established(story);
        return true;
    case TRACE_SERVING:
        tell_serving(story);
        return true;
    case TRACE_RETIRED:
        tell_retired(story);
        return true;
    case TRACE_READ_ONLY:
        tell_read_only(story);
        return true;
    case TRACE_PEER_REFUSED:
        tell_refused(story);
        return true;
    case TRACE_PEER_FAULTY:
        tell_faulty(story);
        return true;
    case TRACE_CONFIG_SEEN:
    case TRACE_CONFIG:
        tell_config(story);
        return true;
    default:
        return false;
    }
}

/* Trace events about transactions, files, sessions and watches. */
static void tell_data(struct story *story)
{
    switch (story->effect->id) {
    case TRACE_PROPOSE:
        tell_zxid(story, "proposes zxid ");
        return;
    case TRACE_LOGGED:
        tell_zxid(story, "has fsynced its log up to zxid ");
        return;
    case TRACE_COMMIT:
        tell_commit(story);
        return;
    case TRACE_APPLY:
        tell_apply(story);
        return;
    case TRACE_RECOVERED:
        tell_recovered(story);
        return;
    case TRACE_TRUNCATED:
        tell_truncated(story);
        return;
    case TRACE_SNAPSHOT:
        tell_snapshot(story);
        return;
    case TRACE_SET_ASIDE:
        tell_set_aside(story);
        return;
    case TRACE_DISK_ERROR:
        tell_disk_error(story);
        return;
    case TRACE_DIGEST_MISMATCH:
        tell_digest_mismatch(story);
        return;
    case TRACE_SESSION_UPGRADED:
        tell_upgraded(story);
        return;
    case TRACE_SESSION_OPENED:
    case TRACE_SESSION_EXPIRED:
    case TRACE_SESSION_CLOSED:
        tell_session(story);
        return;
    case TRACE_WATCH_FIRED:
        tell_fired(story);
        return;
    default:
        return;
    }
}

void zk_story_trace(struct zk_run *zk, const struct sim_event *event)
{
    const struct zk_client *client = zk_client_of(zk, event->process);
    struct story story = {.zk = zk, .effect = event->effect, .process = event->process};

    text_init(&story.text, story.room, sizeof(story.room));
    if (zk_is_server(zk, event->process)) {
        if (!tell_role(&story)) {
            tell_data(&story);
        }
    } else if (client != NULL && event->effect->id == TRACE_CLIENT_STATE) {
        tell_client(&story, client);
    } else if (client != NULL && event->effect->id == TRACE_EVENT) {
        tell_event(&story);
    } else if (client != NULL && event->effect->id == TRACE_CLAIM) {
        tell_claim(&story);
    }
}
