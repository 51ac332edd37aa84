/* connections_auth.c - the identities of a client, and the checks that depend on them. */
#include "base/codec/sums.h"
#include "base/text.h"
#include "base/utf8.h"
#include "protocol/connections/connections_internal.h"
#include "protocol/wire/wire_quorum.h"
#include "tree/path.h"

#define AUTH_UNPROVED_BYTES 16384u /* of the ids of a client that enforce.auth still rejects */

/* Of the ids of any client. It has room for the longest id, and for the most ids of usual
 * length. */
constexpr size_t AUTH_BYTES_MAX = 2 * (size_t)WIRE_ID_MAX;

struct wire_vector conn_auth_ids(const struct connection *connection)
{
    return (struct wire_vector){.items = bytes_span(&connection->auth.encoded),
                                .count = connection->auth.who.id_count,
                                .is_null = false};
}

/* Parse connection->auth.encoded again, since its memory may have moved. */
static enum err conn_auth_unpack(struct connections *connections, struct connection *connection,
                                 uint32_t count)
{
    size_t size_old = connection->auth.who.id_count * sizeof(*connection->auth.ids);
    size_t size = count * sizeof(*connection->auth.ids);
    struct wire_vector cursor;
    struct wire_id id;
    struct acl_id *ids = mem_grow(connections->mem, connection->auth.ids, size_old, size);

    if (ids == NULL) {
        return ERR_MEMORY;
    }
    connection->auth.ids = ids;
    connection->auth.who =
        (struct acl_who){.ids = ids, .id_count = count, .policy = &connections->options.acl};
    cursor = conn_auth_ids(connection);
    for (uint32_t i = 0; wire_next_id(&cursor, &id); i++) {
        connection->auth.ids[i] = (struct acl_id){.scheme = id.scheme, .id = id.id};
    }
    return ERR_OK;
}

static bool conn_auth_has(const struct connection *connection, struct span scheme, struct span id)
{
    for (uint32_t i = 0; i < connection->auth.who.id_count; i++) {
        if (span_equal(connection->auth.ids[i].scheme, scheme) &&
            span_equal(connection->auth.ids[i].id, id)) {
            return true;
        }
    }
    return false;
}

/* Add an Id, unless it is there (Apache has a set). One that is too long for a REQUEST packet to
 * the leader is refused here. */
static enum err conn_auth_put(struct connections *connections, struct connection *connection,
                              struct span scheme, struct span id)
{
    size_t before = connection->auth.encoded.len;

    if (conn_auth_has(connection, scheme, id)) {
        return ERR_OK;
    }
    if (connection->auth.who.id_count >= WIRE_AUTHINFO_MAX || id.len > WIRE_ID_MAX ||
        before + id.len > AUTH_BYTES_MAX) {
        return ERR_LONG;
    }
    if (before + id.len > AUTH_UNPROVED_BYTES && span_is(scheme, "digest") &&
        !conn_auth_is_enforced(connections, "digest") &&
        !conn_auth_suffices(connections, connection)) {
        return ERR_LONG;
    }
    bytes_ustring(&connection->auth.encoded, scheme);
    bytes_ustring(&connection->auth.encoded, id);
    if (connection->auth.encoded.failed ||
        conn_auth_unpack(connections, connection, connection->auth.who.id_count + 1u) != ERR_OK) {
        connection->auth.encoded.len = before;
        return ERR_MEMORY;
    }
    return ERR_OK;
}

/* The address, and with TLS the subject of the certificate. Source: NettyServerCnxnFactory,
 * X509AuthenticationProvider.handleAuthentication. */
enum err conn_auth_begin(struct connections *connections, struct connection *connection,
                         const struct input *in)
{
    struct span subject = in->opened.subject;
    enum err err;

    bytes_init(&connection->auth.encoded, connections->mem);
    err = conn_auth_put(connections, connection, span_text("ip"), conn_host(in->opened.peer));
    if (err == ERR_OK && subject.len > 0 && connections->options.acl.x509) {
        err = conn_auth_put(connections, connection, span_text("x509"), subject);
        if (err == ERR_OK && span_equal(subject, connections->options.acl.x509_super)) {
            err = conn_auth_put(connections, connection, span_text("super"), subject);
        }
    }
    return err;
}

enum err conn_auth_add_sasl(struct connections *connections, struct connection *connection,
                            struct span name, bool is_super)
{
    enum err err = conn_auth_put(connections, connection, span_text("sasl"), name);

    return err == ERR_OK && is_super
               ? conn_auth_put(connections, connection, span_text("super"), wire_empty())
               : err;
}

void conn_auth_drop(struct connections *connections, struct connection *connection)
{
    mem_put(connections->mem, connection->auth.ids,
            connection->auth.who.id_count * sizeof(*connection->auth.ids));
    connection->auth.ids = NULL;
    connection->auth.who.id_count = 0;
    bytes_drop(&connection->auth.encoded);
}

/* Convert bytes to text as Java does: each broken character becomes U+FFFD. The digests in ACLs
 * that Apache's servers have stored were computed from that. */
static void put_java_text(struct bytes *out, struct span text)
{
    while (text.len > 0) {
        size_t size = text_utf8_size(text);

        if (size > 0) {
            bytes_raw(out, text.at, size);
        } else {
            size = utf8_malformed_size(text);
            bytes_raw(out, "\xef\xbf\xbd", 3);
        }
        text = span_make(text.at + size, text.len - size);
    }
}

/* DigestAuthenticationProvider: "user:" + base64(digest of "user:password"), over the whole
 * text. */
static enum err conn_auth_digest_text(struct connections *connections,
                                      struct connection *connection, struct span credentials)
{
    struct bytes id;
    uint8_t sum[SUMS_DIGEST_MAX];
    char sum_text[SUMS_DIGEST_MAX * 2];
    size_t sum_len;
    const uint8_t *colon =
        credentials.len > 0 ? memchr(credentials.at, ':', credentials.len) : NULL;
    enum err err = ERR_MEMORY;

    sum_len = sums_digest(connections->options.digest_algorithm, credentials, sum);
    sum_len = sums_base64(span_make(sum, sum_len), sum_text);
    bytes_init(&id, connections->mem);
    bytes_raw(&id, credentials.at,
              colon != NULL ? (size_t)(colon - credentials.at) : credentials.len);
    bytes_u8(&id, ':');
    bytes_raw(&id, sum_text, sum_len);
    if (!id.failed) {
        bool is_super = connections->options.super_digest.len > 0 &&
                        span_equal(bytes_span(&id), connections->options.super_digest);

        err = is_super ? conn_auth_put(connections, connection, span_text("super"), wire_empty())
                       : ERR_OK;
        if (err == ERR_OK) {
            err = conn_auth_put(connections, connection, span_text("digest"), bytes_span(&id));
        }
    }
    bytes_drop(&id);
    return err;
}

static enum err conn_auth_digest(struct connections *connections, struct connection *connection,
                                 struct span credentials)
{
    struct bytes text;
    enum err err;

    bytes_init(&text, connections->mem);
    put_java_text(&text, credentials);
    err = text.failed ? ERR_MEMORY
                      : conn_auth_digest_text(connections, connection, bytes_span(&text));
    bytes_drop(&text);
    return err;
}

/* Take the next name from a comma-separated list, trimming spaces. Returns false at the end. */
static bool names_next(struct span *rest, struct span *name)
{
    size_t from = 0;
    size_t to = 0;
    size_t end;

    if (rest->len == 0) {
        return false;
    }
    while (to < rest->len && rest->at[to] != ',') {
        to++;
    }
    end = to < rest->len ? to + 1 : to;
    while (from < to && rest->at[from] == ' ') {
        from++;
    }
    while (to > from && rest->at[to - 1] == ' ') {
        to--;
    }
    *name = span_make(rest->at + from, to - from);
    *rest = span_make(rest->at + end, rest->len - end);
    return true;
}

/* EnsembleAuthenticationProvider: no authentication, but a client that is connected to the wrong
 * ensemble must try other servers. */
static int32_t conn_auth_ensemble(struct connections *connections, struct span wanted)
{
    struct metrics *metrics = connections->options.metrics;
    struct span rest = connections->options.ensemble_names;
    struct span name;

    if (wanted.len == 0 || rest.len == 0) {
        metrics_count(metrics, METRIC_ENSEMBLE_SKIPPED, 1);
        return ZK_OK;
    }
    while (names_next(&rest, &name)) {
        if (span_equal(name, wanted)) {
            metrics_count(metrics, METRIC_ENSEMBLE_NAMED, 1);
            return ZK_OK;
        }
    }
    metrics_count(metrics, METRIC_ENSEMBLE_REFUSED, 1);
    return ZK_BADARGUMENTS;
}

static bool conn_auth_has_scheme(const struct connection *connection, struct span scheme)
{
    for (uint32_t i = 0; i < connection->auth.who.id_count; i++) {
        if (span_equal(connection->auth.ids[i].scheme, scheme)) {
            return true;
        }
    }
    return false;
}

int32_t conn_auth_add(struct connections *connections, struct connection *connection,
                      const struct wire_request *op)
{
    enum err err = ERR_UNKNOWN;

    if (span_is(op->scheme, "digest") && !connections->options.acl.digest_disabled) {
        err = wire_is_null(op->data) ? ERR_FORMAT
                                     : conn_auth_digest(connections, connection, op->data);
    } else if (span_is(op->scheme, "ip")) {
        err = ERR_OK; /* its address is already an identity */
    } else if (span_is(op->scheme, "x509")) {
        /* X509AuthenticationProvider ignores the data, and accepts the certificate again. */
        err = conn_auth_has_scheme(connection, op->scheme) ? ERR_OK : ERR_REFUSED;
    } else if (span_is(op->scheme, "ensemble") && connections->options.ensemble_scheme) {
        return conn_auth_ensemble(connections, op->data);
    }
    return err == ERR_OK ? ZK_OK : ZK_AUTHFAILED;
}

/* ZooKeeperServer.parentPath: the part before the last '/', even if the name will consist only of a
 * sequence number. */
static bool conn_auth_parent(struct span path, struct span *parent)
{
    if (!path_plausible(path) || path_special(path)) {
        return false;
    }
    while (path.at[path.len - 1] != '/') {
        path.len--;
    }
    *parent = span_make(path.at, path.len - 1);
    return true;
}

/* Find the node whose ACL applies, and the required permission. Returns false if prep must
 * decide. */
static bool conn_auth_target(const struct wire_request *op, struct span *path, uint32_t *wanted)
{
    switch (op->type) {
    case OP_CREATE:
    case OP_CREATE2:
        *wanted = PERM_CREATE;
        return conn_auth_parent(op->path, path);
    case OP_DELETE:
        *wanted = PERM_DELETE;
        return conn_auth_parent(op->path, path);
    case OP_SET_DATA:
        *wanted = PERM_WRITE;
        break;
    case OP_SET_ACL:
        *wanted = PERM_ADMIN;
        break;
    default:
        return false;
    }
    *path = path_canonical(op->path);
    return true;
}

int32_t conn_auth_check_eagerly(const struct connections *connections,
                                const struct connection *connection, int32_t type,
                                struct span record)
{
    struct wire_request op;
    struct acl_list fixed;
    struct bytes raw;
    struct span path;
    uint32_t wanted;
    const struct node *node;
    enum zk_code code = ZK_OK;

    if (!connections->options.eager_acl || !request_is_write(type) || connections->role.read_only ||
        connection->queue.sent_writes > 0 || connection->queue.held_writes > 0 ||
        connection->queue.open_syncs > 0 || wire_request_decode(type, record, &op) != ERR_OK ||
        !conn_auth_target(&op, &path, &wanted)) {
        return ZK_OK;
    }
    if (type != OP_DELETE && type != OP_SET_DATA) {
        bytes_init(&raw, connections->mem);
        code = acl_fixup(op.acl, &connection->auth.who, &raw, &fixed);
        bytes_drop(&raw);
    }
    if (code == ZK_INVALIDACL) {
        return code;
    }
    node = tree_find(connections->role.tree, path);
    return node == NULL || acl_check(node_acl(node), wanted, &connection->auth.who) ? ZK_OK
                                                                                    : ZK_NOAUTH;
}

bool conn_auth_is_enforced(const struct connections *connections, const char *scheme)
{
    struct span rest = connections->options.enforced_schemes;
    struct span name;

    while (connections->options.enforce_auth && names_next(&rest, &name)) {
        if (span_is(name, scheme)) {
            return true;
        }
    }
    return false;
}

/* AuthenticationHelper.enforceAuthentication */
bool conn_auth_suffices(const struct connections *connections, const struct connection *connection)
{
    struct span rest = connections->options.enforced_schemes;
    struct span scheme;

    if (!connections->options.enforce_auth) {
        return true;
    }
    while (names_next(&rest, &scheme)) {
        if (scheme.len > 0 && conn_auth_has_scheme(connection, scheme)) {
            return true;
        }
    }
    return false;
}

/* Check each permission separately, since different ACL entries may grant them. */
enum err connections_check_acl(struct connections *connections,
                               const struct connections_credentials *credentials,
                               struct acl_list list, uint32_t perms)
{
    struct connection connection = {.conn = 0};
    struct input in = {.kind = IN_OPENED};
    struct wire_request op = {.scheme = credentials->scheme, .data = credentials->data};
    struct acl_policy policy = connections->options.acl;
    enum err err;

    in.opened.peer = credentials->peer;
    err = conn_auth_begin(connections, &connection, &in);
    if (err == ERR_OK && conn_auth_add(connections, &connection, &op) != ZK_OK) {
        err = ERR_UNKNOWN;
    }
    policy.skip = false;
    connection.auth.who.policy = &policy;
    for (uint32_t bit = 1; err == ERR_OK && bit <= perms; bit <<= 1) {
        if ((perms & bit) != 0 && !acl_check(list, bit, &connection.auth.who)) {
            err = ERR_REFUSED;
        }
    }
    conn_auth_drop(connections, &connection);
    return err;
}
