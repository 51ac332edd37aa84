/* cluster_store.c - Maelstrom's services, which no fault affects: the timestamp oracle lin-tso, and
 * the stores lin-kv (linearizable), seq-kv (sequentially consistent) and lww-kv (last write wins).
 *
 * Keys and values are JSON. Two are equal if their texts are, apart from white space.
 *
 * Source: doc/services.md of Maelstrom; maelstrom.service. */
#include "sim/cluster/cluster_in.h"

#include "base/hash.h"
#include "base/rand.h"

#define STORE_KIND    0x73746f72ull /* key for random values */
#define VERSIONS_KEPT 32u           /* seq-kv goes back no further */

enum store_kind {
    STORE_LINEAR,
    STORE_SEQUENTIAL,
    STORE_EVENTUAL
};

struct value {
    struct span text;
    uint64_t version; /* of the store; in lww-kv, the time of the replica */
    const struct value *older;
};
struct entry {
    struct entry *next; /* with the same hash */
    struct span key;
    const struct value *values[2]; /* NULL for a missing key; only lww-kv has a second replica */
    uint64_t used;                 /* lww-kv: the version of the store at the last request */
};

struct request {
    bool reads, cas, creates;
    struct span value, from;
    struct entry *entry;
};
struct outcome {
    const char *type, *text;
    int code;
    bool changes;
    const struct value *found;
};

/* The member as compact JSON, which lasts for the run; empty if it is missing. */
static struct span keep_member(struct guest_run *run, const struct message *message,
                               const char *name)
{
    struct json_value value;
    struct bytes kept;

    bytes_init(&kept, run->mem);
    if (message_member(message, name, &value)) {
        custom_put_compact(&kept, &value);
    }
    return bytes_span(&kept);
}

/* NULL when out of memory. */
static struct entry *find_entry(struct guest_run *run, struct map *entries, struct span key)
{
    struct entry *first = map_find(entries, hash_bytes(key, 0));
    struct entry *entry = first;

    while (entry != NULL && !span_equal(entry->key, key)) {
        entry = entry->next;
    }
    if (entry != NULL || (entry = mem_get(run->mem, sizeof(*entry))) == NULL) {
        return entry;
    }
    *entry = (struct entry){.next = first, .key = key};
    return map_put(entries, hash_bytes(key, 0), entry) == ERR_OK ? entry : NULL;
}

/* The outcome of the request if the key has this value. */
static struct outcome try_on(const struct request *request, const struct value *value)
{
    if (value == NULL && (request->reads || (request->cas && !request->creates))) {
        return (struct outcome){"error", "the key does not exist", .code = 20};
    }
    if (request->cas && value != NULL && !span_equal(value->text, request->from)) {
        return (struct outcome){"error", "the key has another value", .code = 22};
    }
    if (request->reads) {
        return (struct outcome){.type = "read_ok", .found = value};
    }
    return (struct outcome){.type = request->cas ? "cas_ok" : "write_ok",
                            .changes = value == NULL || !span_equal(value->text, request->value)};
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
    struct cluster_store *store = &cluster_run(run)->stores[STORE_SEQUENTIAL];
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
    struct cluster_store *store = &cluster_run(run)->stores[STORE_EVENTUAL];
    struct entry *entry = request->entry;
    const struct value **values = entry->values;
    const struct value *winner =
        values[values[0] == NULL || (values[1] != NULL && values[1]->version > values[0]->version)];
    uint32_t merging = draw & 1;
    uint32_t serving = draw >> 1 & 1;

    store->version++;
    if ((draw & 4) != 0) {
        store->merged[merging] = store->version;
        store->clocks[merging] = store->clocks[store->clocks[1] > store->clocks[0]];
    }
    for (uint32_t i = 0; i < 2; i++) {
        values[i] = store->merged[i] > entry->used ? winner : values[i];
    }
    entry->used = store->version;
    request->creates = false; /* Maelstrom's lww-kv lacks create_if_not_exists */
    store->clocks[serving] += !request->reads;
    return apply(run, request, serving, store->clocks[serving]);
}

static struct outcome serve(struct guest_run *run, const struct message *message,
                            enum store_kind kind, uint32_t node)
{
    struct cluster_run *cluster = cluster_run(run);
    uint64_t draw = sim_draw(run->sim, STORE_KIND, node, cluster->store_requests++);
    bool cas = span_is(message->type, "cas");
    struct request request = {
        .reads = span_is(message->type, "read"),
        .cas = cas,
        .creates = span_is(keep_member(run, message, "create_if_not_exists"), "true"),
        .value = keep_member(run, message, cas ? "to" : "value"),
        .from = keep_member(run, message, "from"),
        .entry = find_entry(run, &cluster->stores[kind].entries, keep_member(run, message, "key"))};

    if (!cas && !request.reads && !span_is(message->type, "write")) {
        return (struct outcome){"error", "the types are read, write and cas", .code = 10};
    }
    if (request.entry == NULL || request.entry->key.len == 0 ||
        (!request.reads && request.value.len == 0)) {
        return (struct outcome){"error", "the request lacks its key or its value", .code = 12};
    }
    return kind == STORE_SEQUENTIAL ? apply_sequential(run, &request, node, draw)
           : kind == STORE_EVENTUAL ? apply_eventual(run, &request, draw)
                                    : apply(run, &request, 0, 0);
}

bool store_serve(struct guest_run *run, const struct message *request, uint32_t node,
                 struct bytes *out)
{
    static const char *const names[STORE_COUNT] = {"lin-kv", "seq-kv", "lww-kv"};
    struct outcome outcome = {"error", "the only type is ts", .code = 10};
    bool stamps = span_is(request->dest, "lin-tso") && span_is(request->type, "ts");
    uint32_t kind = 0;
    struct json json;
    int64_t id;

    while (kind < STORE_COUNT && !span_is(request->dest, names[kind])) {
        kind++;
    }
    if (kind < STORE_COUNT) {
        outcome = serve(run, request, (enum store_kind)kind, node);
    } else if (!span_is(request->dest, "lin-tso")) {
        return false;
    }
    json = message_begin(out, request->dest, span_text(sim_name(run->sim, node)),
                         stamps ? "ts_ok" : outcome.type);
    if (message_number(request, "msg_id", &id)) {
        json_put_i64(&json, "in_reply_to", id);
    }
    if (stamps) {
        json_put_u64(&json, "ts", cluster_run(run)->timestamp++);
    } else if (outcome.text != NULL) {
        json_put_i64(&json, "code", outcome.code);
        json_put_str(&json, "text", outcome.text);
    } else if (outcome.found != NULL) {
        json_put_raw(&json, "value", outcome.found->text);
    }
    message_end(&json);
    return true;
}
