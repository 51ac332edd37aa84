/* cluster_store.c - Maelstrom's services, which no fault affects: the timestamp oracle lin-tso, and
 * the stores lin-kv (linearizable), seq-kv (sequentially consistent) and lww-kv (last write wins).
 *
 * Keys and values are JSON values, and a missing one is null.
 *
 * Source: doc/services.md of Maelstrom; maelstrom.service. */
#include "sim/cluster/cluster_in.h"

#include "base/nearest.h"
#include "base/rand.h"

#define STORE_KIND    0x73746f72ull /* key for random values */
#define VERSIONS_KEPT 32u           /* seq-kv goes back no further */

#define STORE_NAMES "lin-kv|seq-kv|lww-kv|lin-tso"
enum store_kind {
    STORE_LINEAR,
    STORE_SEQUENTIAL,
    STORE_EVENTUAL,
    STORE_STAMPS
};

struct value {
    uint32_t text;    /* see member_of */
    uint64_t version; /* of the store; in lww-kv, the time of the replica */
    const struct value *older;
};
struct entry {
    const struct value *values[2]; /* NULL for a missing key; only lww-kv has a second replica */
    uint64_t used;                 /* lww-kv: the number of the last request */
};

struct request {
    bool reads, cas, creates;
    uint32_t value, from;
    struct entry *entry;
};
struct outcome {
    const char *type, *text;
    int code;
    bool changes;
    const struct value *found;
};

/* Equal members get equal numbers; HISTORY_NONE when out of memory. */
static uint32_t member_of(struct cluster_store *store, const struct message *message,
                          const char *name)
{
    struct json_value value;

    if (!message_member(message, name, &value)) {
        value = (struct json_value){.kind = JSON_WORD, .text = span_text("null")};
    }
    return custom_intern(&store->texts, &value);
}

/* The outcome of the request if the key has this value. */
static struct outcome try_on(const struct request *request, const struct value *value)
{
    if (value == NULL && (request->reads || (request->cas && !request->creates))) {
        return (struct outcome){"error", "the key does not exist", .code = 20};
    }
    if (request->cas && value != NULL && value->text != request->from) {
        return (struct outcome){"error", "the key has another value", .code = 22};
    }
    if (request->reads) {
        return (struct outcome){.type = "read_ok", .found = value};
    }
    return (struct outcome){.type = request->cas ? "cas_ok" : "write_ok",
                            .changes = value == NULL || value->text != request->value};
}

static struct outcome apply(struct guest_run *run, const struct request *request, uint32_t replica,
                            uint64_t version)
{
    const struct value **newest = &request->entry->values[replica];
    struct outcome outcome = try_on(request, *newest);
    struct value *value =
        request->reads || outcome.text != NULL ? NULL : mem_get(run->mem, sizeof(*value));

    if (value != NULL) {
        *value = (struct value){request->value, version, *newest};
        *newest = value;
    }
    return outcome;
}

/* A request that changes nothing may run on any version that its node has not left behind. */
static struct outcome apply_sequential(struct guest_run *run, const struct request *request,
                                       uint32_t node, uint64_t draw)
{
    struct cluster_store *store = &cluster_run(run)->store;
    const struct value *value = request->entry->values[0];
    uint64_t behind = store->version - store->seen[node];
    struct outcome outcome;

    store->seen[node] =
        store->version - rand_scale(draw, behind < VERSIONS_KEPT ? behind + 1 : VERSIONS_KEPT);
    while (value != NULL && value->version > store->seen[node]) {
        value = value->older;
    }
    outcome = try_on(request, value);
    if (!outcome.changes) {
        return outcome;
    }
    store->seen[node] = ++store->version;
    return apply(run, request, 0, store->version);
}

/* Before each request, one of two replicas may merge the other's state into its own. A key catches
 * up with those merges when it is next used. */
static struct outcome apply_eventual(struct guest_run *run, struct request *request, uint64_t draw)
{
    struct cluster_store *store = &cluster_run(run)->store;
    struct entry *entry = request->entry;
    const struct value **values = entry->values;
    const struct value *winner =
        values[values[0] == NULL || (values[1] != NULL && values[1]->version > values[0]->version)];
    uint32_t merging = draw & 1;
    uint32_t serving = draw >> 1 & 1;

    if ((draw & 4) != 0) {
        store->merged[merging] = store->requests;
        store->clocks[merging] = store->clocks[store->clocks[1] > store->clocks[0]];
    }
    for (uint32_t i = 0; i < 2; i++) {
        values[i] = store->merged[i] > entry->used ? winner : values[i];
    }
    entry->used = store->requests;
    request->creates = false; /* Maelstrom's lww-kv lacks create_if_not_exists */
    store->clocks[serving] += !request->reads;
    return apply(run, request, serving, store->clocks[serving]);
}

static struct outcome serve(struct guest_run *run, const struct message *message,
                            enum store_kind kind, uint32_t node)
{
    struct cluster_store *store = &cluster_run(run)->store;
    uint64_t draw = sim_draw(run->sim, STORE_KIND, node, store->requests++);
    uint64_t key = member_of(store, message, "key");
    bool cas = span_is(message->type, "cas");
    struct json_value flag;
    struct request request = {
        .reads = span_is(message->type, "read"),
        .cas = cas,
        .creates = message_member(message, "create_if_not_exists", &flag) &&
                   (flag.kind != JSON_WORD || span_is(flag.text, "true")),
        .value = member_of(store, message, cas ? "to" : "value"),
        .from = member_of(store, message, "from"),
        .entry = custom_record(&store->entries, key * STORE_STAMPS + kind, sizeof(struct entry))};

    if (!cas && !request.reads && !span_is(message->type, "write")) {
        return (struct outcome){"error", "the types are read, write and cas", .code = 10};
    }
    if (request.entry == NULL || key == HISTORY_NONE ||
        (!request.reads && request.value == HISTORY_NONE)) {
        return (struct outcome){"error", "the service is out of memory", .code = 11};
    }
    return kind == STORE_SEQUENTIAL ? apply_sequential(run, &request, node, draw)
           : kind == STORE_EVENTUAL ? apply_eventual(run, &request, draw)
                                    : apply(run, &request, 0, 0);
}

bool store_serve(struct guest_run *run, const struct message *request, uint32_t node,
                 struct bytes *out)
{
    struct cluster_store *store = &cluster_run(run)->store;
    struct outcome outcome = {"error", "the only type is ts", .code = 10};
    uint32_t kind = nearest_index(STORE_NAMES, request->dest);
    bool stamps = kind == STORE_STAMPS && span_is(request->type, "ts");
    struct json json;
    struct json_value id;

    if (kind == NEAREST_NONE) {
        return false;
    }
    if (kind != STORE_STAMPS) {
        outcome = serve(run, request, (enum store_kind)kind, node);
    }
    json = message_begin(out, request->dest, span_text(sim_name(run->sim, node)),
                         stamps ? "ts_ok" : outcome.type);
    if (message_member(request, "msg_id", &id)) {
        json_put_raw(&json, "in_reply_to", custom_json_text(&id));
    }
    if (stamps) {
        json_put_u64(&json, "ts", store->timestamp++);
    } else if (outcome.text != NULL) {
        json_put_i64(&json, "code", outcome.code);
        json_put_str(&json, "text", outcome.text);
    } else if (outcome.found != NULL) {
        json_put_raw(&json, "value", history_name(&store->texts.names, outcome.found->text));
    }
    message_end(&json);
    return true;
}
