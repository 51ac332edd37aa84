/* ledger.c - a small guest for each kind of service, as a shared library for services.py.
 *
 * The first server is the primary. It writes its whole state to one file before it replies, and
 * sends a copy to the others, which only redirect clients. The guests kv, log, set, counter and
 * lock apply every request that arrives. Those named like kv-dedup skip repeated writes. */
#include "sim/main.h"
#include "sim/service.h"

#define PRIMARY     0u
#define KEYS_MAX    16u
#define CLIENTS_MAX 80u
#define VALUES_MAX  7000u /* so that the file is complete in IN_BOOT */

enum bug {
    BUG_NONE,
    BUG_STALE,   /* the other servers serve reads and locks from their copies */
    BUG_FORGETS, /* every second write is not saved */
    BUG_TWICE,   /* a write that the client sends again is applied again */
    BUG_WEDGES   /* after a restart the primary ignores writes */
};

/* Mistakes that leave the checks with nothing to find. */
enum flaw {
    FLAW_NONE,
    FLAW_NO_READS,
    FLAW_NO_WRITES,
    FLAW_WRONG_ID /* the reply to a read has the next id */
};

struct config {
    uint32_t me, nodes, kind, deduplicates, bug, flaw;
};

struct state {
    uint64_t writes, value_count;
    int64_t sum;
    struct {
        char key[SERVICE_KEY_MAX + 1];
        int64_t value; /* of a lock: its holder + 1 */
    } entries[KEYS_MAX];
    struct {
        uint64_t id;
        int64_t result;
    } last[CLIENTS_MAX];
    int64_t values[VALUES_MAX];
};

struct server {
    struct config config;
    bool restarted;
    struct state state;
};

static void *make(struct mem *mem, struct span config)
{
    struct server *server = mem_get_zero(mem, sizeof(*server));

    if (server != NULL) {
        memcpy(&server->config, config.at, sizeof(server->config));
    }
    return server;
}

static struct span image(const struct state *state)
{
    return span_make(state, offsetof(struct state, values) + state->value_count * sizeof(int64_t));
}

static int64_t *entry(struct state *state, const char *key)
{
    uint32_t i = 0;

    while (i + 1 < KEYS_MAX && state->entries[i].key[0] != 0 &&
           strcmp(state->entries[i].key, key) != 0) {
        i++;
    }
    memcpy(state->entries[i].key, key, SERVICE_KEY_MAX + 1);
    return &state->entries[i].value;
}

static int64_t apply(struct server *server, const struct service_request *request)
{
    struct state *state = &server->state;
    int64_t *value = entry(state, request->key);
    int64_t before = *value;
    int64_t me = request->client + 1;

    switch (request->op) {
    case SERVICE_GET:
        return before;
    case SERVICE_READ:
        return state->sum;
    case SERVICE_PUT:
    case SERVICE_CAS:
        *value =
            request->op == SERVICE_PUT || before == request->expected ? request->value : before;
        return before;
    case SERVICE_APPEND:
    case SERVICE_ADD:
        if (server->config.kind == SERVICE_COUNTER) {
            state->sum += request->value;
        } else if (state->value_count < VALUES_MAX) {
            state->values[state->value_count++] = request->value;
        }
        return (int64_t)state->value_count - 1;
    case SERVICE_ACQUIRE:
        *value = before == 0 ? me : before;
        return *value == me;
    case SERVICE_RELEASE:
        *value = before == me ? 0 : before;
        return before == me;
    }
    return 0;
}

/* Returns false if the request is an old one, which needs no reply. */
static bool write_once(struct server *server, const struct service_request *request,
                       struct service_reply *reply, struct fx *fx)
{
    const struct config *config = &server->config;
    struct state *state = &server->state;
    uint64_t last_id = state->last[request->client].id;

    if (config->deduplicates && config->bug != BUG_TWICE && request->id <= last_id) {
        reply->value = state->last[request->client].result;
        return request->id == last_id;
    }
    reply->value = apply(server, request);
    state->last[request->client].id = request->id;
    state->last[request->client].result = reply->value;
    state->writes++;
    if (config->bug != BUG_FORGETS || state->writes % 2 == 1) {
        fx_replace(fx, DIR_DATA, span_text("state"), image(state), 1);
    }
    for (uint32_t i = PRIMARY + 1; i < config->nodes; i++) {
        fx_post(fx, i, image(state));
    }
    if (config->bug == BUG_TWICE && !config->deduplicates && state->writes % 7 == 0) {
        reply->fate = SERVICE_FAILED;
    }
    return true;
}

static void serve(struct server *server, const struct service_request *request, struct fx *fx)
{
    const struct config *config = &server->config;
    struct service_reply reply = {.client = request->client, .id = request->id};
    bool reads = request->op == SERVICE_GET || request->op == SERVICE_READ;
    bool local = config->bug == BUG_STALE && (reads || request->op == SERVICE_ACQUIRE);

    reply.id += config->flaw == FLAW_WRONG_ID && reads ? 1 : 0;
    if (config->flaw == (reads ? FLAW_NO_READS : FLAW_NO_WRITES)) {
        reply.fate = SERVICE_FAILED;
    } else if (config->me != PRIMARY && !local) {
        reply.fate = SERVICE_FAILED;
        reply.has_leader = true;
        reply.leader = PRIMARY;
    } else if (reads || config->me != PRIMARY) {
        reply.value = apply(server, request);
        reply.values = server->state.values;
        reply.value_count = reads ? (uint32_t)server->state.value_count : 0;
    } else if ((config->bug == BUG_WEDGES && server->restarted) ||
               !write_once(server, request, &reply, fx)) {
        return;
    }
    service_send_reply(fx, &reply);
}

static void step(void *self, const struct input *in, struct fx *fx)
{
    struct server *server = self;
    struct service_request request;

    if (service_take_request(in, &request)) {
        serve(server, &request, fx);
    } else if (in->kind == IN_POST && in->post.span.len <= sizeof(server->state)) {
        memcpy(&server->state, in->post.span.at, in->post.span.len);
        server->state.value_count %= VALUES_MAX + 1; /* a Byzantine primary may have changed it */
    } else if (in->kind == IN_BOOT && in->boot.count > 0) {
        memcpy(&server->state, in->boot.files[0].bytes.at, in->boot.files[0].bytes.len);
        server->restarted = true;
    } else if (in->kind == IN_DONE && in->done.err != ERR_OK) {
        fx_halt(fx, 1, span_text("cannot save the state"));
    }
}

/* ---- the guests ---- */

static const struct process_ops ops = {.name = "ledger", .make = make, .step = step};
static const struct guest_record records[] = {{.name = "STATE"}};
static const struct guest_param options[] = {
    {"nodes", GUEST_NUMBER, GUEST_KEYED, NULL, "3", NULL},
    {"bug", GUEST_CHOICE, GUEST_KEYED | GUEST_PLANTED, "none|stale|forgets|twice|wedges", "none",
     NULL},
    {"flaw", GUEST_CHOICE, GUEST_KEYED, "none|no-reads|no-writes|wrong-id", "none", NULL}};
static const char *const worlds[] = {"run [1s..3s]", NULL};
static const char *const no_budget[] = {"run [1s..3s]", "checker budget=1", NULL};

static size_t cut(void *state, bool from_dialer, struct span input, struct sim_record *record)
{
    (void)state;
    (void)from_dialer;
    *record = (struct sim_record){.name = "STATE", .essential = true};
    return input.len;
}
static const struct sim_codec codec = {.name = "ledger", .cut = cut};

static bool server_name(const struct guest_value *values, uint32_t index, char name[32])
{
    struct text text;

    text_init(&text, name, 32);
    text_format(&text, "n%u", index + 1);
    return index < values[0].number && index < 9;
}

static enum err build(struct guest_run *run, struct text *why)
{
    struct config config = {.nodes = (uint32_t)run->options[0].number,
                            .kind = run->guest->service->kind,
                            .deduplicates = run->guest->service->deduplicates,
                            .bug = (uint32_t)run->options[1].number,
                            .flaw = (uint32_t)run->options[2].number};
    char name[32];

    (void)why;
    sim_set_codec(run->sim, 0, &codec);
    for (; server_name(run->options, config.me, name); config.me++) {
        sim_add(run->sim, name, &ops, span_make(&config, sizeof(config)));
    }
    return ERR_OK;
}

#define LEDGER(word, service_kind, dedup, template)             \
    &(const struct guest){.name = word,                         \
                          .summary = "a primary with one file", \
                          GUEST_TABLE(option, options),         \
                          GUEST_TABLE(record, records),         \
                          .server_name = server_name,           \
                          .build = build,                       \
                          .worlds = template,                   \
                          .service = &(const struct service){service_kind, dedup, 0, 0}}
#define BOTH(word, kind) \
    LEDGER(word, kind, false, worlds), LEDGER(word "-dedup", kind, true, worlds)

SIM_GUESTS(BOTH("kv", SERVICE_KV), BOTH("log", SERVICE_LOG), BOTH("set", SERVICE_SET),
           BOTH("counter", SERVICE_COUNTER), BOTH("lock", SERVICE_LOCK),
           LEDGER("no-template", SERVICE_KV, false, NULL),
           LEDGER("no-budget", SERVICE_KV, false, no_budget));
