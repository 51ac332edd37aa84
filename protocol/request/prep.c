#include "protocol/request/prep.h"

#include "base/ensure.h"
#include "protocol/request/prep_limit.h"
#include "protocol/request/prep_ops.h"
#include "tree/digest.h"

#define PREP_MULTI_ERROR_BYTES 12u /* of an op that failed: type, length, code */

/* A learner can close any id, so the time for which ended sessions are kept is no bound. */
constexpr uint64_t PREP_ENDED_MAX = 1u << 20;

struct prep_options prep_options_default(bool ensemble)
{
    return (struct prep_options){
        .ensemble = ensemble,
        .check_quotas = true,
        .digest = true,
        .close_paths = true,
        .sessions_max = 1000000,
        .txn_max = READER_MAX_DEFAULT,
    };
}

static uint32_t prep_txn_max(const struct config *config)
{
    int64_t max = config->frame_max + config->frame_extra;

    return max < TXN_BYTES_MAX ? (uint32_t)max : TXN_BYTES_MAX;
}

struct prep_options prep_options_of(const struct config *config, bool ensemble)
{
    return (struct prep_options){
        .ensemble = ensemble,
        .extended_types = config->extended_types,
        .emulate_353 = config->emulate_353_ttl,
        .enforce_quota = config->enforce_quota,
        .check_quotas = config->validate_quotas && config->compat != CONFIG_COMPAT_38,
        .digest = config->digest_enabled,
        .digest_errors = config->compat != CONFIG_COMPAT_38,
        .close_paths = config->close_session_txn,
        .reconfig = config->reconfig_enabled,
        .sessions_max = (uint64_t)config->sessions_max,
        .nodes_max = (uint64_t)config->nodes_max,
        .unused_ms = config->container_unused_ms,
        .txn_max = prep_txn_max(config),
        .late_us = 2 * config_us(config->tick_ms * config->sync_ticks), /* round trip */
        .acl = {.skip = config->skip_acl,
                .digest_disabled = !config->digest_auth_enabled,
                .any_sasl = config->let_any_sasl_user,
                .sasl = config_has_sasl(config),
                .x509 = config_has_x509(config),
                .x509_super = config->x509_super_user},
    };
}

struct prep *prep_make(struct mem *mem, const struct prep_options *options, const struct tree *tree,
                       struct session_tracker *tracker)
{
    struct prep *prep = mem_get_zero(mem, sizeof(*prep));

    if (prep == NULL) {
        return NULL;
    }
    prep->mem = mem;
    prep->options = *options;
    prep->tracker = tracker;
    prep_view_init(&prep->view, mem, tree, options->digest);
    bytes_init(&prep->path, mem);
    bytes_init(&prep->acl, mem);
    bytes_init(&prep->list, mem);
    bytes_init(&prep->excess_path, mem);
    ring_init(&prep->ended, mem, sizeof(struct prep_ended));
    map_init(&prep->ended_ids, mem, 0);
    return prep;
}

void prep_know_locals(struct prep *prep, const struct session_tracker *locals, int64_t server_id)
{
    prep->locals = locals;
    prep->server_id = (uint64_t)server_id & 0xffu;
}

bool prep_session_ended(struct prep *prep, int64_t session, uint64_t now_us)
{
    const struct prep_ended *ended;
    struct prep_ended *item;

    if (prep->locals == NULL) {
        return true; /* an unknown session cannot be mistaken for a local one */
    }
    while ((ended = ring_at(&prep->ended, 0)) != NULL &&
           (ended->until_us <= now_us || ring_count(&prep->ended) >= PREP_ENDED_MAX)) {
        (void)map_take(&prep->ended_ids, (uint64_t)ended->session);
        ring_pop(&prep->ended);
    }
    item = ring_push(&prep->ended);
    if (item == NULL || map_put(&prep->ended_ids, (uint64_t)session, prep) != ERR_OK) {
        return false;
    }
    *item = (struct prep_ended){session, now_us + prep->options.late_us};
    return true;
}

void prep_know_ensemble(struct prep *prep, const struct prep_ensemble *ensemble)
{
    prep->ensemble = *ensemble;
}

void prep_set_tree_limit(struct prep *prep, int64_t bytes)
{
    ENSURE(bytes >= 0);
    prep->tree_limit = bytes;
}

void prep_drop(struct prep *prep)
{
    if (prep == NULL) {
        return;
    }
    prep_view_drop(&prep->view);
    ring_drop(&prep->ended);
    map_drop(&prep->ended_ids);
    bytes_drop(&prep->path);
    bytes_drop(&prep->acl);
    bytes_drop(&prep->list);
    bytes_drop(&prep->excess_path);
    mem_put(prep->mem, prep->ids, prep->id_room * sizeof(*prep->ids));
    mem_put(prep->mem, prep, sizeof(*prep));
}

/* Decode the Ids of the request, for ACL checks. */
static enum err prep_take_ids(struct prep *prep, struct wire_vector cursor)
{
    struct wire_id id;

    if (!mem_reserve(prep->mem, &prep->ids, &prep->id_room, cursor.count, sizeof(*prep->ids))) {
        return ERR_MEMORY;
    }
    prep->who = (struct acl_who){.ids = prep->ids, .policy = &prep->options.acl};
    while (wire_next_id(&cursor, &id)) {
        ENSURE(prep->who.id_count < prep->id_room);
        prep->ids[prep->who.id_count] = (struct acl_id){.scheme = id.scheme, .id = id.id};
        prep->who.id_count++;
    }
    return ERR_OK;
}

static int32_t prep_create_session(struct prep *prep, struct txn *txn)
{
    const struct request *request = prep->request;
    struct wire_request op;
    struct session_view view;
    uint32_t timeout_ms;

    if (request->session == 0 ||
        wire_request_decode(OP_CREATE_SESSION, request->body, &op) != ERR_OK) {
        return ZK_MARSHALLINGERROR;
    }
    /* A local session may have ended during its upgrade, and must not be revived. */
    if ((session_tracker_view(prep->tracker, request->session, &view) && view.closing) ||
        map_find(&prep->ended_ids, (uint64_t)request->session) != NULL) {
        return ZK_SESSIONEXPIRED;
    }
    if (prep->tracker->count >= prep->options.sessions_max) {
        return ZK_SYSTEMERROR;
    }
    if (prep->tree_limit > 0 && prep->tracker->count >= prep_limit_sessions(prep->tree_limit)) {
        return ZK_SYSTEMERROR;
    }
    timeout_ms = op.timeout_ms > 0 ? (uint32_t)op.timeout_ms : 0;
    if (session_tracker_add(prep->tracker, request->session, timeout_ms, prep->stamp.now_us) !=
        ERR_OK) {
        prep->failed = true;
        return ZK_SYSTEMERROR;
    }
    session_tracker_set_owner(prep->tracker, request->session, request->owner);
    txn->timeout_ms = op.timeout_ms;
    return ZK_OK;
}

/* From now on requests of the session are refused, and its ephemerals count as deleted. */
static int32_t prep_close_session(struct prep *prep, struct txn *txn)
{
    int64_t session = prep->request->session;
    struct txn_paths paths = {.count = 0};
    struct txn_paths rest;
    struct span path;

    (void)session_tracker_set_closing(prep->tracker, session);
    bytes_clear(&prep->list);
    if (node_kind_of_owner(session, prep->options.extended_types, prep->options.emulate_353) ==
        NODE_EPHEMERAL) {
        paths.count = prep_view_ephemerals(&prep->view, session, &prep->list);
    }
    paths.raw = bytes_span(&prep->list);
    for (rest = paths; txn_paths_next(&rest, &path);) {
        if (prep_remove(prep, path) != ERR_OK) {
            return ZK_SYSTEMERROR;
        }
    }
    if (prep->list.failed) {
        prep->failed = true;
    }
    /* A session may own more ephemerals than fit into a transaction. Then it lists none, and every
     * server deletes those in its own tree, which are the same. */
    txn->close = (struct txn_close){
        .paths = paths,
        .absent = !prep->options.close_paths || !prep_fits(prep, prep->list.len),
    };
    return ZK_OK;
}

/* Does the limit of the tree refuse what the request has put into the view since `before`? */
static bool prep_overfills(struct prep *prep, struct tree_size before)
{
    const struct tree_size after = prep_view_size(&prep->view);

    if (prep->tree_limit == 0 || prep_limit_admits(prep->tree_limit, before, after)) {
        return false;
    }
    prep->refused_bytes = after.total;
    return true;
}

/* The place of an op in its multi. */
struct prep_place {
    size_t list_len; /* of the ops before it */
    uint32_t rest;   /* ops after it */
};

/* The tail of a multi that failed with prep->last_code: `count` ops, the failed one and those
 * after it, which get -2. The ops before it keep their transactions. */
static void prep_multi_fail(struct prep *prep, const struct txn *whole, uint32_t count)
{
    struct txn sub = *whole;

    sub.header.type = OP_ERROR;
    sub.error = prep->last_code;
    txn_multi_add(&prep->list, &sub);
    sub.error = ZK_RUNTIMEINCONSISTENCY;
    for (uint32_t i = 1; i < count; i++) {
        txn_multi_add(&prep->list, &sub);
    }
}

/* Prepare one op of a multi, after the `size` bytes of those before it; `rest` ops follow. There is
 * always room left for the errors of this op and the rest. */
static int32_t prep_multi_op(struct prep *prep, const struct wire_request *op, struct txn *sub,
                             uint32_t rest)
{
    size_t size = prep->list.len;
    int32_t code = prep_op(prep, op, sub->header.type, sub);

    if (code != ZK_OK) {
        return code;
    }
    txn_multi_add(&prep->list, sub);
    if (!prep_fits(prep, prep->list.len + (size_t)rest * PREP_MULTI_ERROR_BYTES)) {
        prep->list.len = size;
        return ZK_BADARGUMENTS;
    }
    return ZK_OK;
}

/* PrepRequestProcessor, case multi: every op sees what the earlier ones did; the first failure
 * undoes all. The transaction is a multi in any case. The limit of the tree judges all ops
 * together, and its refusal is that of the last op that grows the tree. */
static int32_t prep_multi(struct prep *prep, struct txn *txn)
{
    const struct tree_size before = prep_view_size(&prep->view);
    struct prep_place grower = {};
    struct wire_request request;
    struct wire_request op;
    struct wire_multi cursor;
    int32_t code = ZK_OK;
    uint32_t count;

    if (wire_request_decode(OP_MULTI, prep->request->body, &request) != ERR_OK) {
        return ZK_MARSHALLINGERROR;
    }
    cursor = request.multi;
    count = cursor.count;
    bytes_clear(&prep->list);
    prep_view_begin(&prep->view);
    while (code == ZK_OK && wire_multi_next(&cursor, &op)) {
        const struct prep_place place = {.list_len = prep->list.len, .rest = cursor.count};
        const int64_t growth = prep->view.growth.total;
        struct txn sub = {.header = txn->header};

        sub.header.type = wire_multi_type(&op);
        code = prep_multi_op(prep, &op, &sub, cursor.count);
        if (prep->view.growth.total > growth) {
            grower = place;
        }
    }
    if (code == ZK_OK && prep_overfills(prep, before)) {
        code = ZK_QUOTAEXCEEDED;
        prep->list.len = grower.list_len;
        cursor.count = grower.rest;
    }
    if (code == ZK_OK) {
        prep_view_commit(&prep->view);
    } else {
        prep_view_rollback(&prep->view);
        prep->last_code = code;
        prep_multi_fail(prep, txn, cursor.count + 1u);
    }
    if (prep->list.failed) {
        prep->failed = true;
    }
    txn->multi = (struct txn_multi){.raw = bytes_span(&prep->list), .count = count};
    return ZK_OK;
}

/* What an op adds to the tree is known only when it is in the view, so it may have to be undone. */
static int32_t prep_limited_op(struct prep *prep, const struct wire_request *op, struct txn *txn)
{
    const struct tree_size before = prep_view_size(&prep->view);
    int32_t code;

    prep_view_begin(&prep->view);
    code = prep_op(prep, op, prep->request->op, txn);
    if (code == ZK_OK && prep_overfills(prep, before)) {
        code = ZK_QUOTAEXCEEDED;
    }
    if (code == ZK_OK) {
        prep_view_commit(&prep->view);
    } else {
        prep_view_rollback(&prep->view);
    }
    return code;
}

static int32_t prep_single(struct prep *prep, struct txn *txn)
{
    struct wire_request op;

    if (wire_request_decode(prep->request->op, prep->request->body, &op) != ERR_OK) {
        return ZK_MARSHALLINGERROR;
    }
    if (prep->tree_limit > 0) {
        return prep_limited_op(prep, &op, txn);
    }
    return prep_op(prep, &op, prep->request->op, txn);
}

static int32_t prep_dispatch(struct prep *prep, struct txn *txn)
{
    if (!prep_fits(prep, prep->request->body.len)) {
        return ZK_BADARGUMENTS; /* from a server with a larger jute.maxbuffer */
    }
    switch (prep->request->op) {
    case OP_CREATE_SESSION:
        return prep_create_session(prep, txn);
    case OP_CLOSE_SESSION:
        return prep_close_session(prep, txn);
    case OP_MULTI:
        return prep_multi(prep, txn);
    case OP_RECONFIG:
        return prep_reconfig(prep, txn);
    case OP_ERROR: /* request_move_session */
        return SESSION_MOVE_CODE;
    default:
        return request_is_outdated(prep->request) ? ZK_SESSIONMOVED : prep_single(prep, txn);
    }
}

/* Does the transaction end with a digest? Apache's error transactions have none. Terrarium's have
 * one, which Apache accepts (SerializeUtils.deserializeTxn), so the first transaction of every
 * epoch shows whether an earlier one is missing (store_replay.c). A closeSession without its list
 * has none, since Apache would read the digest as that list. */
static bool prep_ends_with_digest(const struct prep *prep, const struct txn *txn)
{
    if (txn->header.type == OP_CLOSE_SESSION && txn->close.absent && prep->options.close_paths) {
        return false;
    }
    return prep->options.digest && (txn->header.type != OP_ERROR || prep->options.digest_errors);
}

enum err prep_request(struct prep *prep, const struct request *request,
                      const struct prep_stamp *stamp, struct bytes *out)
{
    struct txn txn = {.header = {.client_id = request->session,
                                 .cxid = request->cxid,
                                 .zxid = stamp->zxid,
                                 .time = stamp->wall_ms,
                                 .type = request->op}};
    int32_t code;

    ENSURE(request->kind == REQUEST_WRITE);
    prep->request = request;
    prep->stamp = *stamp;
    prep->failed = false;
    prep->last_code = ZK_OK;
    prep->has_excess = false;
    prep->refused_bytes = 0;
    if (prep_take_ids(prep, request->auth_ids) != ERR_OK) {
        return ERR_MEMORY;
    }
    code = prep_dispatch(prep, &txn);
    if (prep->failed) {
        return ERR_MEMORY;
    }
    if (code != ZK_OK) {
        prep->last_code = code;
        txn.header.type = OP_ERROR;
        txn.error = code;
    }
    if (prep_ends_with_digest(prep, &txn)) {
        txn.has_digest = true;
        txn.digest_version = DIGEST_VERSION;
        txn.digest = prep_view_digest(&prep->view);
    }
    txn_encode(out, &txn);
    prep->request = NULL;
    return out->failed ? ERR_MEMORY : ERR_OK;
}

int32_t prep_last_code(const struct prep *prep)
{
    return prep->last_code;
}

const struct quota_excess *prep_last_excess(const struct prep *prep)
{
    return prep->has_excess ? &prep->excess : NULL;
}

int64_t prep_last_refused_bytes(const struct prep *prep)
{
    return prep->refused_bytes;
}

void prep_applied(struct prep *prep, int64_t zxid)
{
    prep_view_applied(&prep->view, zxid);
}

uint64_t prep_pending(const struct prep *prep)
{
    return prep->view.records.count;
}
