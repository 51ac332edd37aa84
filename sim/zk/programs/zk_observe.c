/* zk_observe.c - derives the trace events of an unmodified server from its ports and its packets.
 *
 * The threads of a server show one decision in any order: a reply may precede the COMMIT, and the
 * log the PROPOSAL. So each event is emitted at the first sign of it. */
#include "sim/zk/programs/zk_programs_in.h"

#include "base/hash.h"
#include "base/minmax.h"
#include "protocol/wire/wire_quorum.h"
#include "protocol/wire/wire_vote.h"
#include "sim/runner/builtin.h"
#include "sim/zk/facts/zk_facts.h"
#include "tree/digest.h"

static void note_text(struct zk_run *zk, uint32_t process, struct effect effect)
{
    effect.kind = FX_TRACE;
    sim_note_for(zk->run->sim, process, &effect);
}

void zk_note(struct zk_run *zk, uint32_t process, enum trace_kind kind, int64_t a, int64_t b,
             int64_t c)
{
    note_text(zk, process,
              (struct effect){.id = kind, .a = (uint64_t)a, .b = (uint64_t)b, .c = (uint64_t)c});
}

bool zk_programs_observes(uint32_t kind)
{
    return (kind >= TRACE_LOOKING && kind <= TRACE_APPLY) ||
           (kind >= TRACE_RECOVERED && kind <= TRACE_SNAPSHOT) || kind == TRACE_SESSION_OPENED ||
           kind == TRACE_SESSION_EXPIRED || kind == TRACE_WATCH_FIRED ||
           (kind >= TRACE_CLIENT_STATE && kind <= TRACE_EVENT) ||
           (kind >= TRACE_RECIPE_ASKS && kind <= TRACE_CLAIM);
}

/* The value of a field that the codec has decoded; 0 if there is none. */
static int64_t field(const struct sim_event *event, const char *name)
{
    for (uint32_t i = 0; i < event->record->field_count; i++) {
        if (strcmp(event->record->fields[i].name, name) == 0) {
            return event->record->fields[i].value;
        }
    }
    return 0;
}

static bool is(const struct sim_event *event, const char *name)
{
    return strcmp(event->record->name, name) == 0;
}

static bool leads(const struct zk_run *zk, uint32_t process)
{
    return zk->servers[process].role == ROLE_LEADING ||
           zk->servers[process].role == ROLE_STANDALONE;
}

static bool learns(const struct zk_run *zk, uint32_t process)
{
    return zk->servers[process].role == ROLE_FOLLOWING ||
           zk->servers[process].role == ROLE_OBSERVING;
}

/* ---- roles ---- */

static void take_role(struct zk_run *zk, uint32_t process, enum server_role role, uint32_t leader)
{
    struct zk_observed *server = zk_observed(zk, process);

    if (leads(zk, process) || learns(zk, process)) {
        note_text(
            zk, process,
            (struct effect){.id = TRACE_RETIRED,
                            .a = zk->servers[process].role,
                            .b = (uint64_t)server->current,
                            .c = (uint64_t)server->written,
                            .bytes = span_text(leads(zk, process)
                                                   ? "it has closed its quorum port"
                                                   : "its connection to the leader has ended")});
    }
    server->epoch = 0;
    server->last = 0;
    server->has_port = false;
    server->new_leader_end = -1;
    memset(server->acks, 0, sizeof(server->acks));
    if (leader != SIM_NONE) {
        zk_note(zk, process, TRACE_ELECTED, zk_sid(zk, leader), server->round, server->written);
    }
    zk_note(zk, process, TRACE_ROLE, role, server->current, 0);
}

static void serve(struct zk_run *zk, uint32_t process, int64_t zxid)
{
    zk_shadow_move(zk, process, zxid, false);
    zk_note(zk, process, TRACE_SERVING, zk->servers[process].role, zk_observed(zk, process)->epoch,
            zxid);
}

/* A leader that is shutting down closes all its ports first, but still commits its proposals. */
static bool is_finishing(const struct zk_run *zk, uint32_t process)
{
    const struct zk_observed *server = zk_observed(zk, process);

    return server->last > server->applied && sim_program_port(zk->run->sim, process, 0) == 0;
}

/* Both servers listen on the quorum port only while they lead. */
static void update_role(struct zk_run *zk, uint32_t process)
{
    struct sim *sim = zk->run->sim;
    struct zk_observed *server = zk_observed(zk, process);
    enum server_role role = zk->servers[process].role;

    if (zk->standalone) {
        if (role == ROLE_LOADING && sim_is_listening(sim, process, ZK_PORT_CLIENT)) {
            take_role(zk, process, ROLE_STANDALONE, SIM_NONE);
            serve(zk, process, server->written);
        }
    } else if (sim_is_listening(sim, process, ZK_PORT_QUORUM)) {
        if (role != ROLE_LEADING) {
            take_role(zk, process, ROLE_LEADING, process);
        }
        server->has_port = true;
    } else if ((role == ROLE_LEADING && server->has_port && !is_finishing(zk, process)) ||
               (role == ROLE_LOADING && sim_is_listening(sim, process, ZK_PORT_ELECTION)) ||
               (learns(zk, process) && !sim_is_connected(sim, process, server->conn))) {
        take_role(zk, process, ROLE_LOOKING, SIM_NONE);
    }
}

/* A server that is a quorum by itself can begin its epoch before it has bound the port. */
void zk_observe_epoch(struct zk_run *zk, uint32_t process)
{
    if (!zk->standalone && !leads(zk, process) && !learns(zk, process) &&
        zk_has_quorum(zk, 1ull << process)) {
        take_role(zk, process, ROLE_LEADING, process);
    }
}

static void sends_vote(struct zk_run *zk, const struct sim_event *event)
{
    struct zk_observed *server = zk_observed(zk, event->process);
    int64_t round = field(event, "round");
    int64_t leader = field(event, "leader");
    int64_t zxid = field(event, "zxid");
    bool own = leader == zk_sid(zk, event->process);

    if (field(event, "state") != VOTE_LOOKING || round < server->round ||
        (round == server->round && leader == server->vote) ||
        zk->servers[event->process].role != ROLE_LOOKING) {
        return;
    }
    if (round > server->round) {
        zk_note(zk, event->process, TRACE_LOOKING, round, own ? zxid : server->written,
                server->current);
    }
    if (!own && leader > 0) {
        zk_note(zk, event->process, TRACE_VOTE, leader, zxid,
                (int64_t)((uint64_t)round << 32 | (uint32_t)field(event, "epoch")));
    }
    server->round = round;
    server->vote = leader;
}

/* ---- a leader ---- */

static void establish(struct zk_run *zk, uint32_t process, int64_t epoch)
{
    struct zk_observed *server = zk_observed(zk, process);
    int64_t base = server->written;

    if (zk->servers[process].serving || zk->standalone) {
        return;
    }
    server->epoch = epoch;
    zk_note(zk, process, TRACE_ESTABLISHED, epoch, base, 0);
    serve(zk, process, base);
}

static void commit(struct zk_run *zk, uint32_t process, int64_t zxid)
{
    const struct zk_observed *server = zk_observed(zk, process);

    if (leads(zk, process) && zk->servers[process].serving && zxid > server->applied &&
        zxid_counter(zxid) != 0 && (zk->standalone || zxid_epoch(zxid) == server->epoch)) {
        zk_shadow_move(zk, process, zxid, true);
    }
}

/* What a quorum has acknowledged is committed, even before the leader says so. */
static void count_acks(struct zk_run *zk, uint32_t process)
{
    struct zk_observed *server = zk_observed(zk, process);

    server->acks[process] = server->durable;
    for (uint32_t p = 0; p < zk->server_count; p++) {
        uint64_t bits = 0;

        for (uint32_t k = 0; k < zk->server_count; k++) {
            bits |= server->acks[k] >= server->acks[p] ? 1ull << k : 0;
        }
        if (server->acks[p] > server->applied &&
            (zk->standalone || zk_has_quorum_for(zk, bits, server->acks[p]))) {
            commit(zk, process, server->acks[p]);
        }
    }
}

/* Apache 3.5 knows no digests, and drops them from the transactions that a `history` line wrote. */
static bool lacks_only_digest(const struct zk_run *zk, struct span whole, struct span bytes)
{
    constexpr size_t DIGEST_BYTES = sizeof(int32_t) + sizeof(int64_t); /* version and value */

    return zk->programs.has_apache && whole.len == bytes.len + DIGEST_BYTES &&
           peek_u32(whole.at + bytes.len) == DIGEST_VERSION &&
           memcmp(whole.at, bytes.at, bytes.len) == 0;
}

static bool is_same_txn(const struct zk_run *zk, const struct zk_txn *known, struct span bytes)
{
    return known->bytes.len == 0 || span_equal(known->bytes, bytes) ||
           lacks_only_digest(zk, known->bytes, bytes) ||
           (zk_txns_may_vary(zk, known) &&
            memcmp(known->bytes.at, bytes.at, TXN_HEADER_BYTES) == 0);
}

void zk_observe_txn(struct zk_run *zk, uint32_t process, struct span bytes)
{
    struct history_txn *proposal = &zk->programs.proposal;
    struct txn_header header;
    struct zk_txn *known;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (txn_decode_header(bytes, &header) != ERR_OK) {
        return;
    }
    known = zk_ledger_find(&zk->ledger, header.zxid);
    if (known != NULL) {
        zk_meets(zk, ZK_CHECK_AGREEMENT,
                 known->bytes.len > 0 && (known->committed || !zk->standalone));
    }
    if (known != NULL && is_same_txn(zk, known, bytes)) {
        return;
    }
    if (known != NULL && (known->committed || !zk->standalone)) {
        zk->ledger.reused |= zk->forked;
        text_init(&text, buffer, sizeof(buffer));
        text_format(&text, "%s has a transaction at zxid ", sim_name(zk->run->sim, process));
        zk_text_zxid(&text, header.zxid);
        text_str(&text, " that differs from the proposal");
        zk_fail(zk, ZK_CHECK_AGREEMENT, &text);
        return;
    }
    *proposal = (struct history_txn){.zxid = header.zxid,
                                     .hash = hash_bytes(bytes, 0),
                                     .bytes = bytes,
                                     .session = header.client_id,
                                     .cxid = header.cxid,
                                     .type = header.type};
    if (!leads(zk, process)) { /* its proposer has crashed before anyone could see it */
        zk_txns_adopt(zk, process, header.zxid, proposal->hash);
        return;
    }
    establish(zk, process, zxid_epoch(header.zxid));
    zk_observed(zk, process)->last = header.zxid;
    if (header.type == OP_CLOSE_SESSION && header.cxid == 0) {
        zk_note(zk, process, TRACE_SESSION_EXPIRED, header.client_id, 0, 0);
    }
    note_text(zk, process,
              (struct effect){.id = TRACE_PROPOSE,
                              .a = (uint64_t)header.zxid,
                              .b = proposal->hash,
                              .c = (uint64_t)header.client_id,
                              .bytes = span_text(zk_op_name(header.type))});
}

static void sends_to_learner(struct zk_run *zk, const struct sim_event *event,
                             const struct wire_packet *packet)
{
    uint32_t process = event->process;
    struct zk_program *program = &zk->programs.processes[process];
    struct zk_observed *server = &program->now;

    switch (packet->type) {
    case PACKET_LEADERINFO:
        if (server->epoch == 0 && leads(zk, process)) {
            server->epoch = zxid_epoch(packet->zxid);
            zk_note(zk, process, TRACE_EPOCH_NEW, server->epoch, server->written, 0);
        }
        return;
    case PACKET_DIFF:
    case PACKET_TRUNC:
    case PACKET_SNAP:
        zk_note(zk, process, TRACE_SYNC_CHOICE, zk_sid(zk, event->peer), packet->type - PACKET_DIFF,
                server->stands[event->peer]);
        return;
    case PACKET_UPTODATE:
        if (leads(zk, process) && server->epoch != 0) {
            establish(zk, process, server->epoch);
            program->accepted_told = server->accepted;
            program->current_told = server->current;
        }
        return;
    case PACKET_PROPOSAL:
        zk_observe_txn(zk, process, packet->data);
        return;
    case PACKET_COMMIT:
    case PACKET_COMMITANDACTIVATE:
    case PACKET_INFORM:
    case PACKET_INFORMANDACTIVATE:
        commit(zk, process, packet->zxid);
        return;
    default:
        return;
    }
}

static void receives_from_learner(struct zk_run *zk, const struct sim_event *event)
{
    struct zk_observed *server = zk_observed(zk, event->process);
    int64_t zxid = field(event, "zxid");

    if (is(event, "ACKEPOCH")) {
        server->stands[event->peer] = zxid;
        server->acks[event->peer] = 0;
    } else if (is(event, "ACK") && zxid_counter(zxid) != 0 && leads(zk, event->process)) {
        server->acks[event->peer] = zxid;
        count_acks(zk, event->process);
    } else if (is(event, "REQUEST")) {
        zk_clients_arrives(zk, field(event, "session"), (int32_t)field(event, "cxid"));
    }
}

/* ---- a learner ---- */

static void sends_to_leader(struct zk_run *zk, const struct sim_event *event,
                            const struct wire_packet *packet)
{
    uint32_t process = event->process;
    struct zk_program *program = &zk->programs.processes[process];
    struct zk_observed *server = &program->now;

    if (packet->type == PACKET_FOLLOWERINFO || packet->type == PACKET_OBSERVERINFO) {
        server->conn = event->conn;
        take_role(zk, process,
                  packet->type == PACKET_FOLLOWERINFO ? ROLE_FOLLOWING : ROLE_OBSERVING,
                  event->peer);
    } else if (!learns(zk, process) || event->conn != server->conn) {
        return;
    } else if (packet->type == PACKET_ACKEPOCH) {
        /* Apache 3.8 may have applied more than it has logged. */
        server->sync_end = zk_ledger_plain(&zk->ledger, packet->zxid);
    } else if (packet->type == PACKET_ACK && zxid_counter(packet->zxid) != 0) {
        zk_note(zk, process, TRACE_ACK, packet->zxid, 0, 0);
    } else if (packet->type == PACKET_ACK && zk->servers[process].syncing) {
        program->accepted_told = server->accepted;
        program->current_told = server->current;
        zk_note(zk, process, TRACE_SYNC_DONE, zk->servers[process].follows, server->new_leader_end,
                server->epoch);
    }
}

static void receives_from_leader(struct zk_run *zk, const struct sim_event *event)
{
    uint32_t process = event->process;
    struct zk_observed *server = zk_observed(zk, process);
    int64_t zxid = zk_ledger_plain(&zk->ledger, field(event, "zxid"));

    if (!learns(zk, process) || event->conn != server->conn) {
        return;
    }
    if (is(event, "LEADERINFO")) {
        server->epoch = field(event, "epoch");
    } else if (is(event, "DIFF")) { /* its zxid is where the leader's log ends */
        server->sync_end = MIN(server->sync_end, zxid);
    } else if (is(event, "TRUNC") || is(event, "SNAP")) {
        server->sync_end = zxid;
    } else if (is(event, "NEWLEADER")) {
        server->new_leader_end = server->sync_end;
    } else if (is(event, "UPTODATE")) {
        serve(zk, process, server->sync_end);
    } else if (strncmp(event->record->name, "COMMIT", 6) == 0 ||
               strncmp(event->record->name, "INFORM", 6) == 0) {
        server->sync_end = MAX(zxid, server->sync_end);
        if (zk->servers[process].serving) {
            zk_shadow_move(zk, process, zxid, true);
        }
    }
}

/* ---- clients ---- */

static void sends_to_client(struct zk_run *zk, const struct sim_event *event)
{
    uint32_t process = event->process;
    uint64_t key = (uint64_t)process << 32 | event->conn;
    struct wire_connected connected;
    struct wire_event change;
    int64_t *session;

    zk_observed(zk, process)->doubted = false;
    if (zk->standalone && (is(event, "CONNECTED") || is(event, "EVENT"))) {
        count_acks(zk, process);
    }
    if (is(event, "REPLY")) {
        commit(zk, process, field(event, "zxid"));
    } else if (is(event, "CONNECTED") && event->bytes.len > 4 &&
               wire_connected_decode(span_make(event->bytes.at + 4, event->bytes.len - 4),
                                     &connected) == ERR_OK &&
               connected.timeout_ms > 0) {
        session = mem_get(zk->run->mem, sizeof(*session));
        if (session != NULL && map_put(&zk->programs.sessions, key, session) == ERR_OK) {
            *session = connected.session;
        }
        if (connected.read_only && !zk->servers[process].read_only) {
            zk_note(zk, process, TRACE_READ_ONLY, zk_observed(zk, process)->applied, 0, 0);
        }
        if (zk_session_find(zk, connected.session) == NULL ||
            zk_session_find(zk, connected.session)->client == SIM_NONE) {
            zk_note(zk, process, TRACE_SESSION_OPENED, connected.session, connected.timeout_ms, 0);
        }
    } else if (is(event, "EVENT") && event->bytes.len > 4 + WIRE_REPLY_HEADER_BYTES &&
               (session = map_find(&zk->programs.sessions, key)) != NULL &&
               wire_event_decode(span_make(event->bytes.at + 4 + WIRE_REPLY_HEADER_BYTES,
                                           event->bytes.len - 4 - WIRE_REPLY_HEADER_BYTES),
                                 &change) == ERR_OK) {
        note_text(zk, process,
                  (struct effect){.id = TRACE_WATCH_FIRED,
                                  .a = (uint64_t)*session,
                                  .b = (uint64_t)change.type,
                                  .c = (uint64_t)field(event, "zxid"),
                                  .bytes = change.path});
    }
}

static void receives_from_client(struct zk_run *zk, const struct sim_event *event)
{
    const int64_t *session =
        map_find(&zk->programs.sessions, (uint64_t)event->process << 32 | event->conn);

    if (session != NULL) {
        zk_clients_arrives(zk, *session, (int32_t)field(event, "xid"));
    }
}

/* ---- dispatch ---- */

static void observe_record(struct zk_run *zk, const struct sim_event *event)
{
    bool sends = event->at == SIM_AT_SEND;
    struct wire_packet packet;
    size_t used;

    if (event->port == ZK_PORT_CLIENT) {
        if (sends && !event->dialer) {
            sends_to_client(zk, event);
        } else if (!event->dialer) {
            receives_from_client(zk, event);
        }
    } else if (!zk_is_server(zk, event->peer)) {
        return;
    } else if (event->port == ZK_PORT_ELECTION) {
        if (sends && is(event, "NOTIFICATION")) {
            sends_vote(zk, event);
        }
    } else if (!sends) {
        (event->dialer ? receives_from_leader : receives_from_learner)(zk, event);
    } else if (!is(event, "SNAPSHOT") &&
               wire_packet_next(event->bytes, INT32_MAX, &packet, &used) == ERR_OK) {
        (event->dialer ? sends_to_leader : sends_to_learner)(zk, event, &packet);
    }
}

void zk_observe_server(struct zk_run *zk, const struct sim_event *event)
{
    uint32_t process = event->process;
    struct zk_observed *server = zk_observed(zk, process);

    update_role(zk, process);
    server->syncs += event->at == SIM_AT_SYNC ? 1 : 0;
    server->syncs -= event->at == SIM_AT_SYNCED && server->syncs > 0 ? 1 : 0;
    server->doubted |= guest_disk_fails(zk->run, process);
    /* A truncation or a removal is no event, but a learner makes one only while it synchronises. */
    if (server->dirty || event->at == SIM_AT_SYNCED || zk->servers[process].syncing) {
        zk_observe_disk(zk, process);
        if (zk->servers[process].role == ROLE_LEADING && zk_has_quorum(zk, 1ull << process) &&
            server->current > zk->epoch) {
            establish(zk, process, server->current);
        }
        if (leads(zk, process) && !zk->standalone) {
            count_acks(zk, process);
        }
    }
    /* A standalone server may discard what it has not acknowledged if a further fsync fails. */
    if (zk->standalone && event->at == SIM_AT_STEPPED && server->syncs == 0 && !server->doubted) {
        count_acks(zk, process);
    }
    server->dirty = event->at == SIM_AT_APPEND || event->at == SIM_AT_REPLACE;
    if (event->record != NULL && event->record->name != NULL && sim_is_up(zk->run->sim, process)) {
        observe_record(zk, event);
    }
}
