/* zk_results.c - responses as text, for the condition `returned`. */
#include "base/hash.h"
#include "base/strings.h"
#include "protocol/lines/zk_acl_text.h"
#include "sim/zk/report/zk_report.h"

#define SHARED_BYTES_MIN 1024u

static void put_span(struct bytes *out, struct span span)
{
    bytes_raw(out, span.at, span.len);
}

static void put_str(struct bytes *out, const char *str)
{
    put_span(out, span_text(str));
}

/* "a b c". */
static void put_names(struct bytes *out, struct wire_vector names)
{
    struct span name;
    bool first = true;

    while (wire_next_string(&names, &name)) {
        put_str(out, first ? "" : " ");
        put_span(out, name);
        first = false;
    }
}

/* "ip:s1 digest:bob". Hosts are shown by name, since scenario files do not contain their
 * addresses. */
static void put_ids(struct bytes *out, const struct sim *sim, struct wire_vector ids)
{
    struct wire_id id;
    bool first = true;

    while (wire_next_id(&ids, &id)) {
        uint32_t process = span_is(id.scheme, "ip") ? sim_find(sim, id.id) : SIM_NONE;

        put_str(out, first ? "" : " ");
        put_span(out, id.scheme);
        bytes_u8(out, ':');
        put_span(out, process == SIM_NONE ? id.id : span_text(sim_name(sim, process)));
        first = false;
    }
}

/* One result of a multi: the created path, the data read, OK, or the error. */
static void put_result(struct bytes *out, const struct wire_result *result)
{
    switch (result->type) {
    case OP_CREATE:
    case OP_CREATE2:
        put_span(out, result->reply.path);
        return;
    case OP_GET_DATA:
        put_span(out, result->reply.data);
        return;
    case OP_GET_CHILDREN:
        put_names(out, result->reply.strings);
        return;
    default:
        put_str(out, zk_code_name(result->err));
        return;
    }
}

static void put_multi(struct bytes *out, struct wire_multi results)
{
    struct wire_result result;
    bool first = true;

    while (wire_result_next(&results, &result)) {
        put_str(out, first ? "" : "; ");
        put_result(out, &result);
        first = false;
    }
}

static void put_reply(struct bytes *out, const struct sim *sim, const struct client_answer *answer)
{
    const struct wire_reply *reply = &answer->reply;

    switch (answer->op) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
        put_span(out, reply->path);
        return;
    case OP_GET_DATA:
    case OP_RECONFIG:
        put_span(out, reply->data);
        return;
    case OP_GET_CHILDREN:
    case OP_GET_CHILDREN2:
    case OP_GET_EPHEMERALS:
        put_names(out, reply->strings);
        return;
    case OP_GET_ACL:
        zk_acl_text(out, reply->acl);
        return;
    case OP_WHO_AM_I:
        put_ids(out, sim, reply->strings);
        return;
    case OP_GET_ALL_CHILDREN_NUMBER:
        put_span(out, span_text(decimal_i64(reply->number).at));
        return;
    case OP_MULTI:
    case OP_MULTI_READ:
        put_multi(out, reply->multi);
        return;
    default:
        return;
    }
}

static bool has_stat(int32_t op)
{
    return op == OP_EXISTS || op == OP_GET_DATA || op == OP_SET_DATA || op == OP_GET_ACL ||
           op == OP_SET_ACL || op == OP_GET_CHILDREN2 || op == OP_CREATE2 ||
           op == OP_CREATE_CONTAINER || op == OP_CREATE_TTL;
}

/* A copy that lasts for the run. Large results are shared, since clients may read the same
 * megabyte thousands of times. */
static struct span share(struct zk_run *zk, struct span result)
{
    uint64_t key;
    struct span *kept;

    if (result.len < SHARED_BYTES_MIN) {
        return zk_copy(zk, result);
    }
    key = hash_bytes(result, 0);
    kept = map_find(&zk->results, key);
    if (kept != NULL && span_equal(*kept, result)) {
        return *kept;
    }
    kept = mem_get(zk->run->mem, sizeof(*kept));
    if (kept == NULL) {
        return wire_empty();
    }
    *kept = zk_copy(zk, result);
    return map_put(&zk->results, key, kept) == ERR_OK ? *kept : wire_empty();
}

void zk_result_keep(struct zk_run *zk, struct zk_ask *op, const struct client_answer *answer)
{
    struct bytes *out = &zk->result_text;

    bytes_clear(out);
    put_reply(out, zk->run->sim, answer);
    op->result = out->failed || out->len == 0 ? wire_empty() : share(zk, bytes_span(out));
    if (has_stat(answer->op)) {
        op->stat = answer->reply.stat;
        op->has_stat = true;
    }
}
