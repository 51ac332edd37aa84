#include "cli/sim/programs/exchanges.h"

#include "base/hash.h"
#include "base/minmax.h"
#include "sim/world/program.h"
#include "sim/zk/zk_guest.h"

struct change {
    struct change *next;
    uint64_t at_us;
};
struct path_history {
    struct change *first, *last;
    /* By client: its first request with a watch since its last event there. */
    uint64_t watched_us[GUEST_PROCESS_MAX];
    struct guest_set watchers;
};

static struct path_history *path_history(struct exchanges *all, uint64_t path)
{
    struct path_history *history = map_find(&all->paths, path);

    if (history == NULL) {
        history = mem_get_zero(&all->bump.mem, sizeof(*history));
        history = history != NULL && map_put(&all->paths, path, history) == ERR_OK ? history : NULL;
    }
    return history;
}

/* ---- commits ---- */

/* Only watched paths have a history. */
static void path_changes(struct exchanges *all, struct span path)
{
    for (uint32_t level = 0; level < 2 && path.len > 0; level++) {
        struct path_history *history = map_find(&all->paths, hash_bytes(path, 0));
        struct change *change = history == NULL ? NULL : mem_get(&all->bump.mem, sizeof(*change));

        if (change != NULL) {
            *change = (struct change){.at_us = sim_now(all->run->sim)};
            *(history->last == NULL ? &history->first : &history->last->next) = change;
            history->last = change;
        }
        while (path.len > 1 && path.at[--path.len] != '/') {
        }
    }
}

static void on_commit(struct exchanges *all, int64_t zxid)
{
    const struct zk_run *zk = all->run->state;
    const struct zk_txn *known = zk_ledger_find(&zk->ledger, zxid);
    struct span path;
    struct txn txn;
    struct txn part;

    if (known == NULL || txn_decode(known->bytes, &txn) != ERR_OK) {
        return;
    }
    path_changes(all, txn_path(&txn));
    while (txn.header.type == OP_MULTI && txn_multi_next(&txn.multi, &txn, &part)) {
        path_changes(all, txn_path(&part));
    }
    while (txn.header.type == OP_CLOSE_SESSION && txn_paths_next(&txn.close.paths, &path)) {
        path_changes(all, path);
    }
}

uint64_t exchanges_cause_us(const struct exchanges *all, const struct exchange *event)
{
    const struct path_history *history = map_find(&all->paths, event->path);

    if (history == NULL || !guest_set_has(&history->watchers, event->client)) {
        return UINT64_MAX;
    }
    for (const struct change *change = history->first; change != NULL; change = change->next) {
        if (change->at_us >= history->watched_us[event->client]) {
            return change->at_us;
        }
    }
    return UINT64_MAX;
}

/* ---- packets ---- */

static struct exchange *exchange_add(struct exchanges *all, enum exchange_kind kind,
                                     uint32_t client, const char *name, struct span path)
{
    struct exchange *exchange = mem_get_zero(&all->bump.mem, sizeof(*exchange));
    uint64_t first_key = hash_bytes(path, hash_bytes(span_text(name), client));
    uint64_t *count = map_find(&all->by_key, first_key);
    struct text words;

    count = count != NULL ? count : mem_get_zero(&all->bump.mem, sizeof(*count));
    if (exchange == NULL || count == NULL || map_put(&all->by_key, first_key, count) != ERR_OK) {
        return NULL;
    }
    *exchange = (struct exchange){.kind = kind,
                                  .client = client,
                                  .key = hash_u64(++*count, first_key),
                                  .path = hash_bytes(path, 0),
                                  .begin_us = sim_now(all->run->sim)};
    text_init(&words, exchange->words, sizeof(exchange->words));
    text_format(&words, "%s%s", name, path.len > 0 ? " " : "");
    text_quoted(&words, path);
    *all->last = exchange;
    all->last = &exchange->next;
    return map_put(&all->by_key, exchange->key, exchange) == ERR_OK ? exchange : NULL;
}

static void exchange_end(const struct exchanges *all, struct exchange *exchange,
                         const char *failure)
{
    if (exchange != NULL && !exchange->done) {
        exchange->done = true;
        exchange->end_us = sim_now(all->run->sim);
        exchange->failure = failure;
    }
}

static uint64_t xid_key(const struct sim_event *event, int32_t xid)
{
    return hash_u64((uint64_t)event->conn << 32 | (uint32_t)xid, event->process);
}

static void on_request(struct exchanges *all, const struct sim_event *event, struct span frame)
{
    struct wire_request_header header;
    struct wire_request request = {0};
    struct path_history *history;
    struct exchange *exchange;

    if (wire_request_header_take(&frame, &header) != ERR_OK || header.xid < 0) {
        return;
    }
    (void)wire_request_decode(header.type, frame, &request);
    exchange =
        exchange_add(all, EXCHANGE_REQUEST, event->process, zk_op_name(header.type), request.path);
    if (exchange == NULL) {
        return;
    }
    (void)map_put(&all->by_xid, xid_key(event, header.xid), exchange);
    history =
        request.watch || header.type == OP_ADD_WATCH ? path_history(all, exchange->path) : NULL;
    if (history != NULL && !guest_set_has(&history->watchers, event->process)) {
        guest_set_add(&history->watchers, event->process);
        // NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): the tap passes only clients
        history->watched_us[event->process] = exchange->begin_us;
    }
}

static void on_event(struct exchanges *all, uint32_t client, struct span frame)
{
    struct path_history *history;
    struct exchange *exchange;
    struct wire_event change;
    uint64_t cause_us;

    if (wire_event_decode(frame, &change) != ERR_OK) {
        return;
    }
    exchange = exchange_add(all, EXCHANGE_EVENT, client, "watch event for", change.path);
    if (exchange == NULL) {
        return;
    }
    cause_us = exchanges_cause_us(all, exchange);
    history = map_find(&all->paths, exchange->path);
    if (cause_us != UINT64_MAX) {
        exchange->begin_us = cause_us;
        history->watchers.bits[client / 64] &= ~(1ull << client % 64);
    }
    exchange_end(all, exchange, NULL);
}

/* A large reply has its fields, but no bytes. */
static void on_receive(struct exchanges *all, const struct sim_event *event, struct span frame)
{
    const struct sim_record *record = event->record;
    uint32_t client = event->process;

    if (strcmp(record->name, "REPLY") == 0) {
        int64_t code = record->fields[2].value;
        bool failed = code == ZK_SESSIONEXPIRED || code == ZK_SESSIONMOVED ||
                      code == ZK_THROTTLEDOP || code == ZK_NOTREADONLY || (code < 0 && code > -100);

        exchange_end(all, map_take(&all->by_xid, xid_key(event, (int32_t)record->fields[0].value)),
                     failed ? zk_code_name((int32_t)code) : NULL);
    } else if (strcmp(record->name, "EVENT") == 0 && frame.len > WIRE_REPLY_HEADER_BYTES) {
        on_event(
            all, client,
            span_make(frame.at + WIRE_REPLY_HEADER_BYTES, frame.len - WIRE_REPLY_HEADER_BYTES));
    } else if (strcmp(record->name, "CONNECTED") == 0 && record->fields[1].value <= 0) {
        exchange_end(all, exchange_add(all, EXCHANGE_EXPIRY, client, "session", span_text("")),
                     "it has expired");
    } else if (strcmp(record->name, "CONNECTED") == 0) {
        all->clients[client].conn = event->conn;
        all->clients[client].connected = true;
        exchange_end(all, all->clients[client].outage, NULL);
    }
}

/* A client that closes its session or crashes is not waiting for anything. */
static void on_stepped(struct exchanges *all, uint32_t client)
{
    struct sim *sim = all->run->sim;
    bool wanted = !sim_is_up(sim, client);

    if (!all->clients[client].connected ||
        (!wanted && sim_is_connected(sim, client, all->clients[client].conn))) {
        return;
    }
    all->clients[client].connected = false;
    for (struct exchange *it = all->first; it != NULL; it = it->next) {
        if (it->client == client && it->kind == EXCHANGE_REQUEST) {
            wanted =
                !sim_is_up(sim, client) || strcmp(it->words, zk_op_name(OP_CLOSE_SESSION)) == 0;
            exchange_end(all, it, wanted ? NULL : "the connection was lost");
        }
    }
    all->clients[client].outage =
        wanted ? NULL : exchange_add(all, EXCHANGE_OUTAGE, client, "reconnection", span_text(""));
}

static enum sim_verdict tap(void *context, struct sim *sim, const struct sim_event *event)
{
    struct exchanges *all = context;
    bool client = guest_is_client(all->run, event->process);
    size_t header = MIN(event->bytes.len, 4);
    struct span frame = header == 0
                            ? span_text("")
                            : span_make(event->bytes.at + header, event->bytes.len - header);

    (void)sim;
    if (event->at == SIM_AT_TRACE && !client && event->effect->id == TRACE_COMMIT) {
        on_commit(all, (int64_t)event->effect->a);
    } else if (event->at == SIM_AT_STEPPED && client) {
        on_stepped(all, event->process);
    } else if (client && event->port == ZK_PORT_CLIENT && event->record != NULL &&
               event->record->name != NULL) {
        if (event->at == SIM_AT_RECEIVE) {
            on_receive(all, event, frame);
        } else if (strcmp(event->record->name, "CONNECT") != 0) {
            on_request(all, event, frame);
        }
    }
    return SIM_GO;
}

static void on_open(void *context, struct run *run)
{
    struct exchanges *all = context;

    all->run = guest_run_of(run);
    sim_add_tap(all->run->sim,
                1u << SIM_AT_SEND | 1u << SIM_AT_RECEIVE | 1u << SIM_AT_TRACE |
                    1u << SIM_AT_STEPPED,
                tap, all);
}

void exchanges_init(struct exchanges *all)
{
    *all = (struct exchanges){.last = &all->first, .viewer = {.context = all, .open = on_open}};
    bump_init(&all->bump);
    map_init(&all->by_key, &all->bump.mem, 0);
    map_init(&all->by_xid, &all->bump.mem, 0);
    map_init(&all->paths, &all->bump.mem, 0);
}
