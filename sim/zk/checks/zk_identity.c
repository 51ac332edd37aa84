/* zk_identity.c - follows the logins of all client connections, and checks the replies that need no
 * model of the tree: to logins, to whoAmI, and to any request where a login is required. */
#include "sim/zk/checks/zk_identity.h"

#include "base/codec/sums.h"
#include "base/hash.h"
#include "base/strings.h"
#include "protocol/config/properties.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/zk_sasl.h"

#define MD5_BYTES 16u

void zk_identity_text_begin(const struct zk_run *zk, struct text *text, char *buffer,
                            uint32_t client)
{
    text_init(text, buffer, ZK_WORDS_MAX);
    text_format(text, "%s: ", sim_name(zk->run->sim, zk->clients[client].process));
}

void zk_identity_meets(struct zk_run *zk)
{
    zk_meets(zk, ZK_CHECK_IDENTITY, guest_set_count(&zk->run->liars) == 0);
}

void zk_identity_fail(struct zk_run *zk, struct text *text, uint32_t users)
{
    const struct zk_access *access = &zk_identity_of(zk)->access;
    const char *before = "; its connection has logged in as ";

    if (guest_set_count(&zk->run->liars) > 0) {
        return; /* the records here are those before a `byz` line has altered them */
    }
    text_str(text, users == 0 ? "; its connection has not logged in" : "");
    for (uint32_t i = 0; i < access->user_count; i++) {
        if ((users >> i & 1) != 0) {
            text_str(text, before);
            text_span(text, access->names[i]);
            before = " and ";
        }
    }
    zk_fail(zk, ZK_CHECK_IDENTITY, text);
}

/* ---- settings ---- */

static void set_password(struct zk_identity *identity, uint32_t user, struct span password)
{
    if (user != 0) {
        identity->passwords[__builtin_ctz(user)] = password;
    }
}

static bool requires_login(const struct config *config)
{
    return config->require_client_sasl ||
           (config->enforce_auth && span_is(config->enforced_auth_schemes, "sasl"));
}

static void read_users(struct zk_run *zk)
{
    struct zk_identity *identity = zk_identity_of(zk);
    struct zk_access *access = &identity->access;
    struct span list = zk_copy(zk, zk->run->options[ZK_OPTION_USERS].text);
    struct zk_sasl_user user;

    while (zk_sasl_user_take(&list, &user)) { /* zk_sasl_print has checked them */
        if (zk_access_user(access, user.name) == 0) {
            access->names[access->user_count++] = user.name;
        }
        set_password(identity, zk_access_user(access, user.name), user.password);
    }
}

/* The keys that give users more permissions are read here, not taken from struct config, so that a
 * bug in their rules shows. */
static void read_privileges(struct zk_run *zk, struct span lines)
{
    struct zk_identity *identity = zk_identity_of(zk);
    struct zk_access *access = &identity->access;
    struct properties pair;

    properties_init(&pair, zk->run->mem, lines);
    while (properties_next(&pair) == ERR_OK) {
        struct span key = pair.key;

        (void)span_cut_prefix(&key, "zookeeper.");
        if (span_is(key, "superUser") || span_cut_prefix(&key, "superUser.")) {
            access->supers |= zk_access_user(access, pair.value);
        } else if (span_is(key, "letAnySaslUserDoX")) {
            access->any_user = zk_copy(zk, pair.value);
        } else if (span_is(key, "skipACL")) {
            access->skip = span_is(pair.value, "yes");
        } else if (span_is(key, "SASLAuthenticationProvider.superPassword")) {
            set_password(identity, zk_access_user(access, span_text("super")),
                         zk_copy(zk, pair.value));
        }
    }
    properties_drop(&pair);
}

static enum sim_verdict identity_tap(void *context, struct sim *sim, const struct sim_event *event)
{
    (void)sim;
    zk_identity_on_record(context, event);
    return SIM_GO;
}

static bool applies(const struct zk_run *zk)
{
    return zk->has_users;
}

static bool begin(struct zk_run *zk)
{
    const struct guest_value *options = zk->run->options;
    struct zk_identity *identity = zk_identity_of(zk);

    zk_access_init(&identity->access, zk->run->mem);
    map_init(&identity->nonces, zk->run->mem, 0);
    identity->proved_count = 1;
    read_users(zk);
    if (options[ZK_OPTION_CONFIG].given) {
        read_privileges(zk, options[ZK_OPTION_CONFIG].text);
    }
    identity->enforced = requires_login(&zk->config);
    identity->super_digest = zk->config.super_digest.len > 0;
    /* A tap of its own, so that runs without users do not pay for SIM_AT_RECEIVE. */
    sim_add_tap(zk->run->sim, 1u << SIM_AT_SEND | 1u << SIM_AT_RECEIVE, identity_tap, zk);
    return true;
}

/* ---- DIGEST-MD5 (RFC 2831, section 2.1.2.1) ---- */

/* The value of `key` in a token of the form a=b,c="d"; empty if there is none. */
static struct span directive(struct span token, const char *key)
{
    while (token.len > 0) {
        struct span item = span_make(token.at, 0);
        bool quoted = false;

        while (item.len < token.len && (quoted || token.at[item.len] != ',')) {
            quoted = quoted != (token.at[item.len++] == '"');
        }
        token = span_make(token.at + item.len, token.len - item.len);
        (void)span_cut_prefix(&token, ",");
        if (span_cut_prefix(&item, key) && span_cut_prefix(&item, "=")) {
            return item.len >= 2 && item.at[0] == '"' ? span_make(item.at + 1, item.len - 2) : item;
        }
    }
    return wire_empty();
}

/* Append the MD5 of `part` to `out`, and empty `part`. */
static void put_md5(struct text *out, struct text *part, bool hex)
{
    uint8_t sum[SUMS_DIGEST_MAX];

    (void)sums_digest(SUMS_MD5, span_make(part->at, part->len), sum);
    part->len = 0;
    for (uint32_t i = 0; i < MD5_BYTES; i++) {
        if (hex) {
            text_hex(out, sum[i] >> 4);
            text_hex(out, sum[i] & 15u);
        } else {
            text_char(out, (char)sum[i]);
        }
    }
}

static void put_field(struct text *out, struct span field)
{
    text_char(out, ':');
    text_span(out, field);
}

/* The user whose password the response proves for this challenge, as a set. */
static uint32_t responder_of(const struct zk_identity *identity, struct span nonce,
                             struct span token)
{
    struct span name = directive(token, "username");
    struct span cnonce = directive(token, "cnonce");
    uint32_t user = zk_access_user(&identity->access, name);
    char rooms[2][ZK_CONFIG_MAX + 2 * ZK_NONCE_MAX];
    struct text inner;
    struct text outer;

    if (user == 0 || nonce.len == 0) {
        return 0;
    }
    text_init(&inner, rooms[0], sizeof(rooms[0]));
    text_init(&outer, rooms[1], sizeof(rooms[1]));
    text_span(&outer, name);
    text_str(&outer, ":zk-sasl-md5");
    put_field(&outer, identity->passwords[__builtin_ctz(user)]);
    put_md5(&inner, &outer, false);
    put_field(&inner, nonce);
    put_field(&inner, cnonce);
    if (directive(token, "authzid").len > 0) {
        put_field(&inner, directive(token, "authzid"));
    }
    put_md5(&outer, &inner, true);
    put_field(&outer, nonce);
    text_str(&outer, ":00000001");
    put_field(&outer, cnonce);
    text_str(&outer, ":auth:");
    text_str(&inner, "AUTHENTICATE:zookeeper/zk-sasl-md5");
    put_md5(&outer, &inner, true);
    put_md5(&inner, &outer, true);
    return span_equal(directive(token, "response"), span_make(inner.at, inner.len)) ? user : 0;
}

/* ---- what a client sends ---- */

static struct zk_ask *op_of_xid(const struct zk_run *zk, uint32_t index, int32_t xid)
{
    const struct zk_client *client = &zk->clients[index];
    uint32_t at = zk_xid_index(client, xid);
    struct zk_ask *op = at < client->tag_room ? zk_op_of(zk, client->tags[at]) : NULL;

    return op != NULL && op->xid == xid && !op->answered ? op : NULL;
}

static void on_connect(struct zk_run *zk, struct zk_identity_client *client, uint32_t conn)
{
    struct zk_identity *identity = zk_identity_of(zk);

    *client = (struct zk_identity_client){
        .conn = conn, .ever_lacked = client->ever_lacked, .sent_auth = client->sent_auth};
    if (zk_reserve(zk, &identity->proved, &identity->proved_room, identity->proved_count,
                   sizeof(*identity->proved))) {
        client->place = identity->proved_count++;
    }
}

static bool names_sasl_user(struct wire_request *request)
{
    struct wire_request part;

    while (request->type == OP_MULTI && wire_multi_next(&request->multi, &part)) {
        if (zk_acl_has_scheme(part.acl, "sasl")) {
            return true;
        }
    }
    return request->type != OP_MULTI && zk_acl_has_scheme(request->acl, "sasl");
}

static void on_request(struct zk_run *zk, uint32_t index, struct span frame)
{
    struct zk_identity_client *client = &zk_identity_of(zk)->clients[index];
    struct wire_request_header header;
    struct wire_request request;
    struct zk_ask *op;

    if (wire_request_header_take(&frame, &header) != ERR_OK ||
        wire_request_decode(header.type, frame, &request) != ERR_OK) {
        return;
    }
    if (header.type == OP_SASL) {
        client->xid = header.xid;
        client->responds = request.data.len > 0;
        client->responder = responder_of(zk_identity_of(zk),
                                         span_make(client->nonce, client->nonce_len), request.data);
        client->nonce_len = 0;
        zk_identity_of(zk)->proved[client->place] |= client->responder;
        return;
    }
    client->ever_lacked |= ~client->confirmed;
    client->sent_auth = client->sent_auth || header.type == OP_AUTH;
    op = op_of_xid(zk, index, header.xid);
    if (op != NULL && op->op == header.type) {
        op->login = (struct zk_ask_login){.connection = client->place,
                                          .confirmed = client->confirmed,
                                          .names_user = names_sasl_user(&request)};
    }
}

/* ---- what a client receives ---- */

static void report(struct zk_run *zk, uint32_t index, const char *what, struct span name)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    zk_identity_text_begin(zk, &text, buffer, index);
    text_str(&text, what);
    text_quoted(&text, name);
    zk_identity_fail(zk, &text,
                     zk_identity_of(zk)->proved[zk_identity_of(zk)->clients[index].place]);
}

static void on_challenge(struct zk_run *zk, uint32_t index, struct span nonce)
{
    struct zk_identity_client *client = &zk_identity_of(zk)->clients[index];
    uint64_t hash = hash_bytes(nonce, 0);

    if (nonce.len == 0 || nonce.len > ZK_NONCE_MAX) {
        return;
    }
    memcpy(client->nonce, nonce.at, nonce.len);
    client->nonce_len = (uint32_t)nonce.len;
    if (map_find(&zk_identity_of(zk)->nonces, hash) != NULL) {
        report(zk, index, "a recorded login could be replayed, because a server repeats the nonce ",
               nonce);
    } else if (map_put(&zk_identity_of(zk)->nonces, hash, client) != ERR_OK) {
        zk->ledger.failed = true;
    }
}

static void on_login_reply(struct zk_run *zk, uint32_t index, int32_t code, struct span record)
{
    struct zk_identity_client *client = &zk_identity_of(zk)->clients[index];
    struct wire_reply reply = {.data = wire_empty()};

    client->xid = 0;
    if (code == ZK_OK) {
        (void)wire_reply_decode(OP_SASL, record, &reply);
    }
    zk_identity_meets(zk);
    if (!client->responds) {
        on_challenge(zk, index, directive(reply.data, "nonce"));
    } else if (directive(reply.data, "rspauth").len == 0) {
        if (client->responder != 0) {
            report(zk, index, "the server refuses a correct password", wire_empty());
        }
    } else if (client->responder == 0) {
        report(zk, index, "the server accepts a login that proves no user's password",
               wire_empty());
    } else {
        client->confirmed |= client->responder;
    }
}

static void check_who_am_i(struct zk_run *zk, const struct zk_ask *op, struct wire_vector ids)
{
    const struct zk_identity *identity = zk_identity_of(zk);
    uint32_t proved = identity->proved[op->login.connection];
    uint32_t missing = op->login.confirmed;
    struct wire_id id;

    while (wire_next_id(&ids, &id)) {
        uint32_t user = zk_access_user(&identity->access, id.id);

        if (span_is(id.scheme, "sasl") && (user & proved) == 0) {
            report(zk, op->client, "whoAmI returns the SASL user ", id.id);
        } else if (span_is(id.scheme, "sasl")) {
            missing &= ~user;
        } else if (span_is(id.scheme, "super") && (proved & identity->access.supers) == 0 &&
                   !(identity->super_digest && identity->clients[op->client].sent_auth)) {
            report(zk, op->client, "whoAmI returns a super user", wire_empty());
        }
    }
    if (missing != 0) {
        report(zk, op->client, "whoAmI omits the SASL user ",
               identity->access.names[__builtin_ctz(missing)]);
    }
}

static void on_op_reply(struct zk_run *zk, const struct zk_ask *op, int32_t code,
                        struct span record)
{
    struct wire_reply reply;

    if (zk_identity_of(zk)->enforced || op->op == OP_WHO_AM_I) {
        zk_identity_meets(zk);
    }
    if (zk_identity_of(zk)->enforced && zk_identity_of(zk)->proved[op->login.connection] == 0 &&
        op->op != OP_CLOSE_SESSION && (zk_oracle_is_judged(code) || code == ZK_NOAUTH)) {
        report(zk, op->client, "a login is required, but the server executes its ",
               span_text(zk_op_name(op->op)));
    } else if (op->op == OP_WHO_AM_I && code == ZK_OK &&
               wire_reply_decode(OP_WHO_AM_I, record, &reply) == ERR_OK) {
        check_who_am_i(zk, op, reply.strings);
    }
}

static void on_reply(struct zk_run *zk, uint32_t index, struct span frame)
{
    const struct zk_identity_client *client = &zk_identity_of(zk)->clients[index];
    struct wire_reply_header header;
    struct wire_event event;
    const struct zk_ask *op;

    if (wire_reply_header_take(&frame, &header) != ERR_OK) {
        return;
    }
    op = op_of_xid(zk, index, header.xid);
    if (header.xid == XID_EVENT) {
        if (wire_event_decode(frame, &event) == ERR_OK) {
            zk_identity_event(zk, index, &event, header.zxid);
        }
    } else if (client->xid != 0 && header.xid == client->xid) {
        on_login_reply(zk, index, header.err, frame);
    } else if (op != NULL && op->login.connection == client->place) {
        on_op_reply(zk, op, header.err, frame);
    }
}

void zk_identity_on_record(struct zk_run *zk, const struct sim_event *event)
{
    uint32_t index = event->process - zk->server_count;
    struct zk_identity_client *client;
    struct span frame;
    size_t used;

    if (event->port != ZK_PORT_CLIENT || zk->has_door || zk_client_of(zk, event->process) == NULL ||
        wire_frame_next(event->bytes, INT32_MAX, &frame, &used) != ERR_OK) {
        return;
    }
    client = &zk_identity_of(zk)->clients[index];
    if (strcmp(event->record->name, "CONNECT") == 0) {
        on_connect(zk, client, event->conn);
    } else if (client->place == 0 || event->conn != client->conn) {
        return;
    } else if (event->at == SIM_AT_SEND) {
        on_request(zk, index, frame);
    } else if (strcmp(event->record->name, "CONNECTED") != 0) {
        on_reply(zk, index, frame);
    }
}

bool zk_identity_is_refused(const struct zk_run *zk, const struct zk_client *client)
{
    return requires_login(&zk->config) &&
           (!zk->has_users ||
            zk_identity_of(zk)->clients[client->process - zk->server_count].confirmed == 0);
}

const struct zk_family zk_identity_family = {
    .checks = ZK_CHECK_BIT(IDENTITY),
    .applies = applies,
    .run_bytes = sizeof(struct zk_identity),
    .begin = begin,
    .on_change = zk_identity_commit,
    .on_response = {[ZK_RESPONSE_DECODED] = zk_identity_answer},
};
