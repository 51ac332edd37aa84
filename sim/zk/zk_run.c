/* zk_run.c - looks things up in the state of a run, and reports violations. */
#include "base/ensure.h"
#include "sim/runner/builtin.h"
#include "sim/zk/zk_guest.h"

struct zk_client *zk_client_of(const struct zk_run *zk, uint32_t process)
{
    return process >= zk->server_count && process - zk->server_count < zk->client_count
               ? &zk->clients[process - zk->server_count]
               : NULL;
}

/* Search from the newest session, which is the usual match. */
struct zk_session *zk_session_find(const struct zk_run *zk, int64_t session)
{
    for (uint32_t i = zk->session_count; i-- > 0;) {
        if (zk->sessions[i].id == session) {
            return &zk->sessions[i];
        }
    }
    return NULL;
}

struct zk_ask *zk_op_of(const struct zk_run *zk, uint64_t tag)
{
    struct zk_ask *op = tag < zk->op_room ? zk_op_at(zk, tag) : NULL;

    return op != NULL && op->op != 0 ? op : NULL;
}

uint32_t zk_process(const struct zk_run *zk, int64_t sid)
{
    return sid >= 1 && sid <= (int64_t)zk->server_count ? (uint32_t)(sid - 1) : SIM_NONE;
}

uint32_t zk_client_server(const struct zk_run *zk, const struct zk_client *client)
{
    if (!sim_is_up(zk->run->sim, client->process)) {
        return SIM_NONE;
    }
    if (sim_is_program(zk->run->sim, client->process)) {
        const struct zk_observed *program = &zk->programs.processes[client->process].now;

        return program->connected ? program->peer : SIM_NONE;
    }
    return client->state == CLIENT_CONNECTED ? client->server : SIM_NONE;
}

static void view_program(const struct zk_run *zk, uint32_t process, struct server_view *view)
{
    const struct zk_server *server = &zk->servers[process];
    const struct zk_observed *seen = &zk->programs.processes[process].now;
    int64_t last = seen->last > seen->written ? seen->last : seen->written;

    *view = (struct server_view){.sid = zk_sid(zk, process),
                                 .role = server->role,
                                 .serving = server->serving,
                                 .leader = server->follows == 0 ? -1 : server->follows,
                                 .epoch = seen->current,
                                 .accepted = seen->accepted,
                                 .last_zxid =
                                     server->serving && seen->applied > last ? seen->applied : last,
                                 .commit_zxid = seen->applied,
                                 .durable_zxid = seen->durable,
                                 .tree = seen->tree,
                                 .read_only = server->read_only,
                                 .trusted = true,
                                 .promised = -1};
}

bool zk_view(const struct zk_run *zk, uint32_t process, struct server_view *view)
{
    const void *self = zk_is_server(zk, process) ? sim_self(zk->run->sim, process) : NULL;

    if (self == NULL && zk->programs.has_server && zk_is_server(zk, process) &&
        sim_is_up(zk->run->sim, process) && sim_is_program(zk->run->sim, process)) {
        view_program(zk, process, view);
        return true;
    }
    if (self == NULL) {
        return false;
    }
    server_get_view(self, view);
    return true;
}

bool zk_reserve(struct zk_run *zk, void *array, uint32_t *room, uint32_t count, size_t item)
{
    if (!mem_reserve(zk->run->mem, array, room, count, item)) {
        zk->ledger.failed = true;
        return false;
    }
    return true;
}

struct span zk_copy(struct zk_run *zk, struct span span)
{
    uint8_t *at = span.len == 0 ? NULL : mem_get(zk->run->mem, span.len);

    if (at == NULL) {
        return span_make("", 0);
    }
    memcpy(at, span.at, span.len);
    return span_make(at, span.len);
}

void zk_text_begin(const struct zk_run *zk, struct text *text, char *room, uint32_t process)
{
    text_init(text, room, ZK_WORDS_MAX);
    text_str(text, sim_name(zk->run->sim, process));
}

void zk_fail_zxid(struct zk_run *zk, enum zk_check check, uint32_t process, const char *does,
                  int64_t zxid, const char *what)
{
    char room[ZK_WORDS_MAX];
    struct text text;

    zk_text_begin(zk, &text, room, process);
    text_str(&text, does);
    zk_text_zxid(&text, zxid);
    text_str(&text, what);
    zk_fail(zk, check, &text);
}

void zk_text_server(const struct zk_run *zk, struct text *text, int64_t sid)
{
    uint32_t process = zk_process(zk, sid);

    if (process == SIM_NONE) {
        text_str(text, "server ");
        text_i64(text, sid);
    } else {
        text_str(text, sim_name(zk->run->sim, process));
    }
}

void zk_text_session(const struct zk_run *zk, struct text *text, int64_t session)
{
    const struct zk_session *found = zk_session_find(zk, session);

    text_str(text, "0x");
    text_hex(text, (uint64_t)session);
    if (found != NULL && found->client != SIM_NONE) {
        text_str(text, " (");
        text_str(text, sim_name(zk->run->sim, zk->clients[found->client].process));
        text_char(text, ')');
    }
}

bool zk_is_modelled(const struct zk_run *zk)
{
    return !zk->judge.blind && !zk_model_has_failed(&zk->judge.oracle.model) && !zk->forked &&
           !zk->record_dropped && !zk->has_door && guest_set_count(&zk->run->liars) == 0;
}

static const char *check_name(enum zk_check check)
{
    switch (check) {
#define X(name, text, help) \
    case ZK_CHECK_##name:   \
        return text;
        ZK_CHECK_MAP(X)
#undef X
    case ZK_CHECKS:
        break;
    }
    UNREACHABLE();
}

#define BIT(name) (UINT64_C(1) << ZK_CHECK_##name)
static bool are_programs(const struct zk_run *zk, uint32_t from, uint32_t count)
{
    for (uint32_t p = from; p < from + count; p++) {
        if (!sim_is_program(zk->run->sim, p)) {
            return false;
        }
    }
    return true;
}

const char *zk_check_needs_builtin(const struct zk_run *zk, enum zk_check check)
{
    const uint64_t of_memory = BIT(VOTE_TRUTH) | BIT(EXPIRY) | BIT(IN_TURN) | BIT(LEADER_KEPT) |
                               BIT(MEMBERS) | BIT(QUOTA) | BIT(ANSWERED) | BIT(UNBLOCKED) |
                               BIT(UPKEEP) | BIT(CLIENT_NOTIFIED) | BIT(CLIENTS_RELEASED) |
                               BIT(BUDGETS) | BIT(HISTORY_KEPT) | BIT(BLAME) | BIT(REJOINS) |
                               BIT(IDENTITY) | BIT(PEER_IDENTITY) | BIT(FLOW_CONTROL);
    const uint64_t of_disks = BIT(EPOCHS) | BIT(ACK_DURABLE) | BIT(RECOVERY) | BIT(COMMIT_DURABLE) |
                              BIT(COMMITTED_QUORUM);
    const uint64_t of_clients = BIT(ACKNOWLEDGED) | BIT(SESSION_ORDER) | BIT(WATCH_ORDER) |
                                BIT(WATCH_ONCE) | BIT(EXPIRY) | BIT(IN_TURN) | BIT(ANSWERED) |
                                BIT(SYNC) | BIT(ONE_HOLDER) | BIT(REGISTRY) | BIT(EXACTLY_ONCE) |
                                BIT(NO_ORPHAN) | BIT(CLIENT_NOTIFIED) | BIT(PERMISSIONS) |
                                BIT(REFUSALS);

    if (zk->programs.has_server && (of_memory >> check & 1) != 0) {
        return "it needs the memory of built-in servers";
    }
    if (zk->programs.has_server && check == ZK_CHECK_DIGEST &&
        are_programs(zk, 0, zk->server_count)) {
        return "it needs the tree of a built-in server; expect read-back instead";
    }
    if (zk->programs.has_client && (of_clients >> check & 1) != 0 &&
        are_programs(zk, zk->server_count, zk->client_count)) {
        return "it follows only built-in clients; for the output of a program, use `exclusive` or "
               "`increasing`";
    }
    if (zk->programs.has_apache && ((of_disks | BIT(SYNC) | BIT(REFUSALS)) >> check & 1) != 0) {
        return "Apache ZooKeeper does not give this guarantee";
    }
    if (zk->programs.disks_unknown && (of_disks >> check & 1) != 0) {
        return "a fault has corrupted the files of an unmodified server";
    }
    return NULL;
}
#undef BIT

/* Returns NULL if the check is on. The checks up to `committed-kept` need no knowledge of the
 * clients. */
static const char *why_off(const struct zk_run *zk, enum zk_check check)
{
    if (zk->has_door && check > ZK_CHECK_COMMITTED_KEPT) {
        return "it needs simulated clients, so it never runs with door=yes";
    }
    if (zk->has_door && !zk->door_checks) {
        return "add checks=yes to the client line that has door=yes";
    }
    if (zk->forked && check != ZK_CHECK_HISTORY_KEPT) {
        return "after allow-fork or configure, only history-kept runs";
    }
    if (check == ZK_CHECK_IDENTITY && zk->identity == NULL) {
        return "it needs users= in the cluster line";
    }
    return zk_check_needs_builtin(zk, check);
}

void zk_report_checks_off(struct zk_run *zk)
{
    for (uint32_t check = 0; check < ZK_CHECKS; check++) {
        const char *why = why_off(zk, (enum zk_check)check);

        if (why != NULL && check == ZK_CHECK_IDENTITY && zk->identity == NULL) {
            guest_check_is_idle(zk->run, check, why);
        } else if (why != NULL) {
            guest_check_is_off(zk->run, check, why);
        }
    }
}

static bool is_defence(enum zk_check check)
{
    return check == ZK_CHECK_NO_EXIT || check == ZK_CHECK_BLAME || check == ZK_CHECK_REJOINS;
}

bool zk_may_fail(const struct zk_run *zk, enum zk_check check)
{
    return is_defence(check) ||
           (zk_has_faulty_server(zk) ? zk_faulty_counts(zk, check)
                                     : !zk->failed && !zk->ledger.failed && !zk->liar_speaks);
}

void zk_fail(struct zk_run *zk, enum zk_check check, const struct text *text)
{
    if (why_off(zk, check) != NULL || !zk_may_fail(zk, check)) {
        return;
    }
    if (zk_has_faulty_server(zk)) {
        zk_faulty_reported(zk, check);
    }
    zk->failed = true;
    guest_fail(zk->run, check_name(check), span_make(text->at, text->len));
}
