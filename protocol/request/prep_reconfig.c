/* prep_reconfig.c - a change of the ensemble's members, checked in ZooKeeper's order.
 *
 * Source: Apache PrepRequestProcessor, case reconfig; QuorumServer.checkAddressDuplicate;
 * docs/operate/admin.md, "The request". */
#include "base/ensure.h"
#include "protocol/config/properties.h"
#include "protocol/request/prep_ops.h"
#include "tree/digest.h"
#include "tree/path.h"

/* The next item of a comma-separated list, trimmed. Empty items are skipped. */
static bool reconfig_next(struct span *rest, struct span *item)
{
    while (rest->len > 0) {
        const uint8_t *comma = memchr(rest->at, ',', rest->len);
        size_t len = comma == NULL ? rest->len : (size_t)(comma - rest->at);

        *item = text_trim(span_make(rest->at, len));
        len += comma == NULL ? 0 : 1;
        *rest = span_make(rest->at + len, rest->len - len);
        if (item->len > 0) {
            return true;
        }
    }
    return false;
}

/* Split "server.N=LINE" or "N=LINE"; only the part of the key after its last dot counts. Errors:
 * ERR_FORMAT for any other form; ERR_RANGE if N is not a number (Apache's parser fails with
 * MARSHALLINGERROR). */
static enum err reconfig_split(struct span joiner, struct span *value, int64_t *sid)
{
    const uint8_t *equals = memchr(joiner.at, '=', joiner.len);
    struct span key;
    size_t from;

    if (equals == NULL) {
        return ERR_FORMAT;
    }
    key = text_trim(span_make(joiner.at, (size_t)(equals - joiner.at)));
    *value = text_trim(span_make(equals + 1, joiner.len - (size_t)(equals - joiner.at) - 1));
    if (key.len == 0 || value->len == 0 || memchr(value->at, '=', value->len) != NULL) {
        return ERR_FORMAT;
    }
    for (from = key.len; from > 0 && key.at[from - 1] != '.'; from--) {
    }
    return text_parse_i64(span_make(key.at + from, key.len - from), sid) == ERR_OK ? ERR_OK
                                                                                   : ERR_RANGE;
}

/* Every item of `leaving` is a number. */
static bool reconfig_leaving_ok(struct span leaving)
{
    struct span item;
    int64_t sid;

    while (reconfig_next(&leaving, &item)) {
        if (text_parse_i64(item, &sid) != ERR_OK) {
            return false;
        }
    }
    return true;
}

static bool reconfig_leaves(struct span leaving, int64_t sid)
{
    struct span item;
    int64_t gone;

    while (reconfig_next(&leaving, &item)) {
        if (text_parse_i64(item, &gone) == ERR_OK && gone == sid) {
            return true;
        }
    }
    return false;
}

static enum err reconfig_take(struct membership_builder *builder, int64_t sid, struct span line)
{
    char key[32];
    struct text text;
    bool taken;

    text_init(&text, key, sizeof(key));
    text_str(&text, "server.");
    text_i64(&text, sid);
    return membership_builder_take(builder, span_make(key, text.len), line, 0, NULL, &taken);
}

static enum err reconfig_take_members(struct membership_builder *builder,
                                      const struct membership *membership, struct span leaving)
{
    enum err err = ERR_OK;

    for (uint32_t i = 0; err == ERR_OK && i < membership->count; i++) {
        const struct member *member = &membership->members[i];

        if (!reconfig_leaves(leaving, member->sid)) {
            err = reconfig_take(builder, member->sid, member->line);
        }
    }
    return err;
}

/* Addresses such as 0.0.0.0, which say nothing about the machine: two of them are not a
 * conflict. */
static bool reconfig_is_anywhere(struct span host)
{
    static const char *const names[] = {"0.0.0.0",   "::",  "0:0:0:0:0:0:0:0",
                                        "localhost", "::1", "0:0:0:0:0:0:0:1"};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (span_is(host, names[i])) {
            return true;
        }
    }
    return host.len > 4 && memcmp(host.at, "127.", 4) == 0;
}

#define MEMBER_PORTS_MAX (2u * MEMBER_ADDRESSES_MAX + 2u)

/* Add a port for clients, "host:port" or empty. */
static uint32_t reconfig_client_port(struct span client, struct span *port)
{
    struct span host;
    struct span number;

    if (!text_split_address(client, &host, &number) || reconfig_is_anywhere(host)) {
        return 0;
    }
    *port = client;
    return 1;
}

/* The addresses that a server listens on, as "host:port". */
static uint32_t reconfig_ports(const struct member *member, struct span *ports)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < member->address_count; i++) {
        if (!reconfig_is_anywhere(member->addresses[i].host)) {
            ports[count++] = member->addresses[i].quorum;
            ports[count++] = member->addresses[i].election;
        }
    }
    count += reconfig_client_port(member->client, &ports[count]);
    count += reconfig_client_port(member->secure, &ports[count]);
    return count;
}

static bool reconfig_collide(const struct member *a, const struct member *b)
{
    struct span ports_a[MEMBER_PORTS_MAX];
    struct span ports_b[MEMBER_PORTS_MAX];
    uint32_t count_a = reconfig_ports(a, ports_a);
    uint32_t count_b = reconfig_ports(b, ports_b);

    for (uint32_t i = 0; i < count_a; i++) {
        for (uint32_t j = 0; j < count_b; j++) {
            if (span_equal(ports_a[i], ports_b[j])) {
                return true;
            }
        }
    }
    return false;
}

/* The line of a joining server must have a client port, and no port that another server uses. */
static bool reconfig_joiner_ok(const struct membership *next, int64_t sid)
{
    const struct member *joiner = membership_find(next, sid);

    ENSURE(joiner != NULL);
    for (uint32_t i = 0; i < next->count; i++) {
        if (next->members[i].sid != sid && reconfig_collide(joiner, &next->members[i])) {
            return false;
        }
    }
    return joiner->client.len > 0 || joiner->secure.len > 0;
}

/* The current members, minus the leaving servers, plus the joining ones. Errors: as
 * membership_build; ERR_RANGE if an id is not a number. */
static enum err reconfig_change(struct prep *prep, const struct wire_request *op,
                                struct membership *next)
{
    const struct membership *now = prep->ensemble.ensemble->committed;
    struct membership_builder builder;
    struct span rest = op->reconfig.joining;
    struct span joiner;
    struct span value;
    int64_t sid;
    enum err err;

    if (now->hierarchical) {
        return ERR_FORMAT;
    }
    if (!reconfig_leaving_ok(op->reconfig.leaving)) {
        return ERR_RANGE;
    }
    membership_builder_init(&builder, prep->mem);
    err = reconfig_take_members(&builder, now, op->reconfig.leaving);
    while (err == ERR_OK && reconfig_next(&rest, &joiner)) {
        err = reconfig_split(joiner, &value, &sid);
        if (err == ERR_OK) {
            err = reconfig_take(&builder, sid, value);
        }
    }
    if (err == ERR_OK) {
        err = membership_build(&builder, next, NULL);
    }
    membership_builder_drop(&builder);
    rest = op->reconfig.joining;
    while (err == ERR_OK && reconfig_next(&rest, &joiner)) {
        if (reconfig_split(joiner, &value, &sid) != ERR_OK || !reconfig_joiner_ok(next, sid)) {
            membership_drop(next);
            err = ERR_FORMAT;
        }
    }
    return err;
}

/* A whole new list, its lines separated by newlines or commas. */
static enum err reconfig_replace(struct prep *prep, const struct wire_request *op,
                                 struct membership *next)
{
    struct span members = op->reconfig.members;

    bytes_clear(&prep->list);
    bytes_raw(&prep->list, members.at, members.len);
    if (prep->list.failed) {
        return ERR_MEMORY;
    }
    for (size_t i = 0; i < prep->list.len; i++) {
        if (prep->list.at[i] == ',') {
            prep->list.at[i] = '\n';
        }
    }
    return membership_parse(next, prep->mem, bytes_span(&prep->list), NULL);
}

/* Rules of the configuration that hold for every membership. */
static bool reconfig_fits(const struct prep *prep, const struct membership *next)
{
    const struct config *config = prep->ensemble.config;

    for (uint32_t i = 0; i < next->count; i++) {
        if (next->members[i].address_count > 1 && !config->multi_address) {
            return false;
        }
    }
    return next->voter_count >= (config->standalone_enabled ? 2u : 1u);
}

/* The checks that need the new membership, and the transaction. */
static int32_t reconfig_prepare(struct prep *prep, const struct membership *next, struct txn *txn)
{
    struct span path = span_text(PATH_CONFIG);
    struct prep_change change = {.path = path, .zxid = prep->stamp.zxid};
    struct prep_state node;

    if (!reconfig_fits(prep, next)) {
        return ZK_BADARGUMENTS;
    }
    if (!prep->ensemble.is_synced(prep->ensemble.context, next)) {
        return ZK_NEWCONFIGNOQUORUM;
    }
    prep_view_look(&prep->view, path, &node);
    if (!node.exists) {
        return ZK_NONODE;
    }
    if (!acl_check(node.acl, PERM_WRITE, &prep->who)) {
        return ZK_NOAUTH;
    }
    bytes_clear(&prep->list);
    membership_print(next, &prep->list);
    txn->set = (struct txn_set_data){
        .path = path, .data = {.span = bytes_span(&prep->list)}, .version = -1};
    node.stat.version = -1;
    node.stat.mzxid = prep->stamp.zxid;
    node.stat.mtime = prep->stamp.wall_ms;
    node.data_len = (uint32_t)prep->list.len;
    node.new_text = true;
    node.text_crc = digest_text(path, txn->set.data.span);
    change.state = &node;
    if (prep->list.failed || prep_view_put(&prep->view, &change) != ERR_OK) {
        prep->failed = true;
        return ZK_SYSTEMERROR;
    }
    return ZK_OK;
}

int32_t prep_reconfig(struct prep *prep, struct txn *txn)
{
    const struct ensemble *ensemble = prep->ensemble.ensemble;
    struct wire_request op;
    struct membership next;
    int32_t code;
    enum err err;

    if (wire_request_decode(OP_RECONFIG, prep->request->body, &op) != ERR_OK) {
        return ZK_MARSHALLINGERROR;
    }
    if (!prep->options.reconfig) {
        return ZK_RECONFIGDISABLED;
    }
    code = prep_session_check(prep);
    if (code != ZK_OK) {
        return code;
    }
    if (ensemble == NULL) {
        return ZK_UNIMPLEMENTED;
    }
    if (ensemble_is_changing(ensemble)) {
        return ZK_RECONFIGINPROGRESS;
    }
    /* The new version is the zxid, and must be later than the present one. That fails if a peer
     * has forged the present version, or if the data was wiped and the configuration kept. */
    if ((op.reconfig.config_id != -1 &&
         (uint64_t)op.reconfig.config_id != ensemble->committed->version) ||
        (uint64_t)prep->stamp.zxid <= ensemble->committed->version) {
        return ZK_BADVERSION;
    }
    err = wire_is_null(op.reconfig.members) ? reconfig_change(prep, &op, &next)
                                            : reconfig_replace(prep, &op, &next);
    if (err != ERR_OK) {
        prep->failed = err == ERR_MEMORY;
        return err == ERR_MEMORY  ? ZK_SYSTEMERROR
               : err == ERR_RANGE ? ZK_MARSHALLINGERROR
                                  : ZK_BADARGUMENTS;
    }
    next.version = (uint64_t)prep->stamp.zxid;
    code = reconfig_prepare(prep, &next, txn);
    membership_drop(&next);
    return code;
}
