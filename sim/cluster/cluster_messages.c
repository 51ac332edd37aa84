/* cluster_messages.c - requests and replies in Maelstrom's format.
 *
 * Source: doc/protocol.md and doc/workloads.md of Maelstrom; docs/your-system/servers.md has the
 * extensions. */
#include "sim/cluster/cluster_in.h"

#include "base/array.h"
#include "base/ensure.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "sim/service/service_wire.h"

#define ERROR_NO_KEY   20
#define ERROR_MISMATCH 22
#define ERROR_CONFLICT 30
#define ECHO_FORMAT    "echo %lld"

/* ---- any message ---- */

bool message_member(const struct message *message, const char *name, struct json_value *value)
{
    struct json_reader in;
    struct span key;

    json_open(&in, &message->body);
    while (json_next_member(&in, &key, value)) {
        if (span_is(key, name)) {
            return true;
        }
    }
    return false;
}

bool message_number(const struct message *message, const char *name, int64_t *number)
{
    struct json_value value;

    return message_member(message, name, &value) && json_number(&value, number);
}

bool message_parse(struct span line, struct message *message, struct text *why)
{
    struct json_reader in;
    struct json_value value;
    struct span key;

    *message = (struct message){0};
    json_open_line(&in, line);
    while (json_next_member(&in, &key, &value)) {
        if (span_is(key, "body")) {
            message->body = value;
        } else if (span_is(key, "src") || span_is(key, "dest")) {
            *(span_is(key, "src") ? &message->src : &message->dest) = value.text;
        }
    }
    if (in.wrong != NULL) {
        text_str(why, "is not a JSON object (logs belong on the standard error)");
        return false;
    }
    if (message->body.kind != JSON_MAP || !message_member(message, "type", &value) ||
        value.kind != JSON_STRING) {
        text_str(why, "has no body with a type");
        return false;
    }
    message->type = value.text;
    return true;
}

struct json message_begin(struct bytes *out, struct span src, struct span dest, const char *type)
{
    struct json json = json_begin(out);

    json_put_text(&json, "src", src);
    json_put_text(&json, "dest", dest);
    json_put_map(&json, "body");
    json_put_str(&json, "type", type);
    return json;
}

void message_end(struct json *json)
{
    json_map_end(json);
    json_end_line(json);
}

static struct span name_of(const struct guest_run *run, uint32_t process)
{
    return span_text(sim_name(run->sim, process));
}

/* ---- the first messages to a node ---- */

void message_put_init(const struct guest_run *run, uint32_t node, struct bytes *out)
{
    struct json json =
        message_begin(out, span_text(MESSAGE_SETUP_NAME), name_of(run, node), "init");

    json_put_i64(&json, "msg_id", MESSAGE_INIT_ID);
    json_put_text(&json, "node_id", name_of(run, node));
    json_put_list(&json, "node_ids");
    for (uint32_t other = 0; other < cluster_run(run)->node_count; other++) {
        json_put_text(&json, NULL, name_of(run, other));
    }
    json_list_end(&json);
    message_end(&json);
}

static bool are_neighbours(const struct cluster_run *cluster, uint32_t one, uint32_t other)
{
    uint32_t low = MIN(one, other);
    uint32_t high = MAX(one, other);
    uint32_t side = 1;

    while (side * side < cluster->node_count) {
        side++;
    }
    switch (cluster->topology) {
    case TOPOLOGY_GRID:
        return high - low == side || (high - low == 1 && high % side != 0);
    case TOPOLOGY_LINE:
        return high - low == 1;
    case TOPOLOGY_TREE:
        return high > 0 && low == (high - 1) / 2;
    case TOPOLOGY_TREE2:
    case TOPOLOGY_TREE3:
    case TOPOLOGY_TREE4:
        return high > 0 && low == (high - 1) / (2 + cluster->topology - TOPOLOGY_TREE2);
    case TOPOLOGY_TOTAL:
        break;
    }
    return low != high;
}

void message_put_topology(const struct guest_run *run, uint32_t node, struct bytes *out)
{
    const struct cluster_run *cluster = cluster_run(run);
    struct json json =
        message_begin(out, span_text(MESSAGE_SETUP_NAME), name_of(run, node), "topology");

    json_put_i64(&json, "msg_id", MESSAGE_TOPOLOGY_ID);
    json_put_map(&json, "topology");
    for (uint32_t one = 0; one < cluster->node_count; one++) {
        json_put_list(&json, sim_name(run->sim, one));
        for (uint32_t other = 0; other < cluster->node_count; other++) {
            if (are_neighbours(cluster, one, other)) {
                json_put_text(&json, NULL, name_of(run, other));
            }
        }
        json_list_end(&json);
    }
    json_map_end(&json);
    message_end(&json);
}

/* ---- requests ---- */

static const char *type_of(const struct guest_run *run, const struct service_request *request)
{
    const struct custom_op *custom = service_custom_op(run, request);

    return custom != NULL               ? custom_type_of(custom)
           : request->op == SERVICE_GET ? "read"
           : request->op == SERVICE_PUT ? "write"
           : request->op == SERVICE_ADD ? cluster_run(run)->workload->add
                                        : service_op_name(request->op);
}

/* Maelstrom's keys are integers, and nodes in typed languages rely on that. */
static void put_key(const struct cluster_run *cluster, struct json *json, const char *key)
{
    uint64_t number;

    if (cluster->maelstrom && key[0] == 'k' && key[1] >= '1' && strlen(key) < 10 &&
        text_parse_u64(span_text(key + 1), &number) == ERR_OK) {
        json_put_u64(json, "key", number);
    } else {
        json_put_str(json, "key", key);
    }
}

static struct span echo_of(const struct service_request *request, char buffer[32])
{
    struct text text;

    text_init(&text, buffer, 32);
    text_format(&text, ECHO_FORMAT, (long long)request->value);
    return span_make(buffer, text.len);
}

void message_put_request(const struct guest_run *run, const struct service_request *request,
                         uint32_t node, uint64_t timeout_us, struct bytes *out)
{
    const struct cluster_workload *workload = cluster_run(run)->workload;
    uint32_t members = workload->custom != NULL ? 0 : service_op_members(request->op);
    struct json json = message_begin(out, name_of(run, request->client), name_of(run, node),
                                     type_of(run, request));
    const struct custom_op *custom = service_custom_op(run, request);
    char buffer[32];

    ENSURE(custom == NULL || workload->custom != NULL);
    json_put_u64(&json, "msg_id", request->id);
    if ((members & SERVICE_HAS_KEY) != 0) {
        put_key(cluster_run(run), &json, request->key);
    }
    if (custom != NULL && workload->custom->put_request != NULL) {
        workload->custom->put_request(custom, &json);
    } else if (request->op == SERVICE_CAS) {
        json_put_i64(&json, "from", request->expected);
        json_put_i64(&json, "to", request->value);
    } else if (workload->promise == SERVICE_ECHOES) {
        json_put_text(&json, workload->added, echo_of(request, buffer));
    } else if ((members & SERVICE_HAS_VALUE) != 0) {
        json_put_i64(&json, request->op == SERVICE_ADD ? workload->added : "value", request->value);
    }
    if (timeout_us != 0) {
        json_put_u64(&json, "timeout_ms", timeout_us / 1000);
    }
    if (service_value_bytes(run) != 0) {
        json_put_u64(&json, "bytes", service_value_bytes(run));
    }
    message_end(&json);
}

/* ---- replies ---- */

/* null is a key without a value, and a lock replies with true or false. */
static bool take_integer(const struct json_value *value, int64_t *number)
{
    *number = value->kind == JSON_WORD && span_is(value->text, "true") ? 1 : 0;
    return value->kind == JSON_WORD || json_number(value, number);
}

static void take_error(const struct guest_run *run, const struct message *message,
                       const struct service_request *request, struct service_reply *reply)
{
    static const uint8_t definite[] = {1, 10, 11, 12, 14, 20, 21, 22, 30};
    struct json_value value;
    int64_t code = 0;
    bool known;

    (void)message_number(message, "code", &code);
    known = code == ERROR_NO_KEY ||
            (message_member(message, "value", &value) && take_integer(&value, &reply->value));
    reply->fate = code > 0 && code < 256 && memchr(definite, (int)code, sizeof(definite)) != NULL
                      ? SERVICE_FAILED
                      : SERVICE_UNKNOWN;
    if (request->op == SERVICE_GET && code == ERROR_NO_KEY) {
        reply->fate = SERVICE_OK;
    } else if (request->op == SERVICE_CAS && (code == ERROR_NO_KEY || code == ERROR_MISMATCH)) {
        /* A cas that expects 0 fails on a missing key, although that reads as 0. */
        known = known && reply->value != request->expected;
        reply->fate = known ? SERVICE_OK : SERVICE_FAILED;
        reply->has_leader = !known;
        reply->leader = SERVICE_MISMATCH;
    } else if (cluster_run(run)->workload->custom == &custom_append && code == ERROR_CONFLICT) {
        reply->has_leader = true; /* the client neither retries nor turns to another server */
        reply->leader = SERVICE_MISMATCH;
    } else if (message_member(message, "leader", &value)) {
        const uint32_t leader = sim_find(run->sim, value.text);
        const uint32_t first = cluster_run(run)->groups.at[0].first;

        reply->has_leader = leader != SIM_NONE && leader >= first;
        reply->leader = reply->has_leader ? leader - first : SIM_NONE;
    }
}

static bool is_ok_of(struct span type, const char *request)
{
    size_t len = strlen(request);

    return type.len == len + 3 && memcmp(type.at, request, len) == 0 &&
           memcmp(type.at + len, "_ok", 3) == 0;
}

/* Returns false. */
static bool lacks(struct text *why, const char *form, const char *member)
{
    text_format(why, "should have %s in \"%s\"", form, member);
    return false;
}

/* Take the result of a successful reply, if its operation has one. */
static bool take_result(const struct guest_run *run, const struct message *message,
                        const struct service_request *request, struct service_reply *reply,
                        struct bytes *values, struct text *why)
{
    const struct cluster_workload *workload = cluster_run(run)->workload;
    const struct custom_op *custom = service_custom_op(run, request);
    const char *member = request->op == SERVICE_APPEND ? "offset" : workload->read;
    struct json_value value;
    bool found;

    if (custom != NULL) {
        member = custom->type->member;
    }
    if (member == NULL || request->op == SERVICE_PUT || request->op == SERVICE_CAS ||
        request->op == SERVICE_ADD) {
        return true;
    }
    found = message_member(message, member, &value);
    if (custom != NULL) {
        return (found && workload->custom->take_reply(custom, value, values)) ||
               lacks(why, custom->type->form, member);
    }
    if (request->op == SERVICE_READ && workload->kind != SERVICE_COUNTER) {
        return (found && custom_take_list(&value, values)) ||
               lacks(why, "a list of integers", member);
    }
    return (found && take_integer(&value, &reply->value)) || lacks(why, "an integer", member);
}

enum message_verdict message_take_reply(const struct guest_run *run, const struct message *message,
                                        const struct service_request *request,
                                        struct service_reply *reply, struct bytes *values,
                                        struct text *why)
{
    const struct cluster_workload *workload = cluster_run(run)->workload;
    struct json_value value;
    char buffer[32];

    if (span_is(message->type, "error")) {
        take_error(run, message, request, reply);
        return MESSAGE_GOOD;
    }
    if (!is_ok_of(message->type, type_of(run, request))) {
        text_format(why, "should have the type %s_ok or error", type_of(run, request));
        return MESSAGE_WRONG;
    }
    if (workload->promise == SERVICE_ECHOES &&
        (!message_member(message, "echo", &value) ||
         !span_equal(value.text, echo_of(request, buffer)))) {
        text_format(why, "does not return \"" ECHO_FORMAT "\"", (long long)request->value);
        return MESSAGE_WRONG_ECHO;
    }
    reply->value = request->expected;
    bytes_clear(values);
    if (!take_result(run, message, request, reply, values, why)) {
        return MESSAGE_WRONG;
    }
    reply->values = (const int64_t *)(const void *)values->at;
    reply->value_count = (uint32_t)(values->len / sizeof(int64_t));
    return MESSAGE_GOOD;
}

/* ---- records ---- */

/* The name of a record must outlive the run, so the first types that occur are kept for good. */
static const char *keep_type(struct span type)
{
    static char kept[128][32];
    uint32_t i = 0;

    for (size_t at = 0; at < type.len; at++) {
        i = type.at[at] <= ' ' || type.at[at] > '~' ? ARRAY_COUNT(kept) : i;
    }
    while (i < ARRAY_COUNT(kept) && kept[i][0] != 0 && !span_is(type, kept[i])) {
        i++;
    }
    if (i == ARRAY_COUNT(kept) || type.len == 0 || type.len >= sizeof(kept[i])) {
        return "message";
    }
    memcpy(kept[i], type.at, type.len);
    return kept[i];
}

static size_t cut(void *state, bool from_dialer, struct span input, struct sim_record *record)
{
    struct message message;
    char buffer[80];
    struct text why;

    (void)state;
    (void)from_dialer;
    text_init(&why, buffer, sizeof(buffer));
    if (!message_parse(input, &message, &why)) {
        return 0;
    }
    *record = (struct sim_record){
        .name = keep_type(message.type), .key = hash_bytes(message.type, 0), .essential = true};
    return input.len;
}

const struct sim_codec message_codec = {.name = "maelstrom", .cut = cut};
