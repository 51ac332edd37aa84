/* zk_faulty.c - what honest servers and clients have lost to Byzantine servers, as violations of
 * `committed-kept` and `prefix` (docs/byzantine/zookeeper.md).
 *
 * A Byzantine server's trace events say nothing about what the others have received. So a loss is
 * judged by witnesses: every later epoch must have what an honest server has served, and what was
 * acknowledged to a client.
 *
 * Exempt: runs without a Byzantine server, and transactions that the forged zxid of a snapshot may
 * hide. */
#include "protocol/wire/wire_quorum.h"
#include "sim/zk/checks/zk_checks.h"

#include <inttypes.h>
#include <string.h>

/* The last transaction that a server has served, or that was acknowledged to a client. */
struct witness {
    int64_t zxid;  /* 0: none */
    int64_t epoch; /* in which that happened; every later epoch must have the transaction */
};

/* The zxid of the last snapshot for a learner, as its leader meant it and as it arrived. */
struct label {
    int64_t sent, received;
    bool forged; /* it has installed that snapshot, and the two differ */
};

struct faulty_run {
    struct label hidden; /* the last snapshot that arrived with a lower zxid than its own */
};

static struct faulty_run *faulty_run_of(const struct zk_run *zk)
{
    return zk_run_state(zk, ZK_FAMILY_FAULTY);
}

struct faulty_server {
    struct witness served;
    struct label label;
};

static struct faulty_server *faulty_server_of(const struct zk_run *zk, uint32_t process)
{
    return zk_server_state(zk, ZK_FAMILY_FAULTY, process);
}

struct faulty_client {
    struct witness acknowledged;
};

static struct faulty_client *faulty_client_of(const struct zk_run *zk,
                                              const struct zk_client *client)
{
    return zk_client_state(zk, ZK_FAMILY_FAULTY, client);
}

/* ---- forged zxids of snapshots ---- */

/* Remember the zxid of a SNAP, before a `byz` line can alter it. */
static void on_send(struct zk_run *zk, const struct sim_event *event)
{
    struct wire_packet packet;
    size_t used;

    if (event->record->key == PACKET_SNAP && zk_is_server(zk, event->peer) &&
        strcmp(event->record->name, "SNAP") == 0 &&
        wire_packet_next(event->bytes, INT32_MAX, &packet, &used) == ERR_OK) {
        faulty_server_of(zk, event->peer)->label.sent =
            zk_is_mislabelled(zk, event->process, packet.zxid)
                ? faulty_server_of(zk, event->process)->label.sent
                : packet.zxid;
    }
}

bool zk_is_mislabelled(const struct zk_run *zk, uint32_t process, int64_t zxid)
{
    const struct label *label = &faulty_server_of(zk, process)->label;

    return label->forged && label->received == zxid;
}

static void on_snapshot(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    int64_t zxid = (int64_t)effect->a;
    struct label *label = &faulty_server_of(zk, process)->label;

    if (effect->c == 0 || !zk->servers[process].syncing || zk->has_door) {
        return; /* it has not installed a snapshot from its leader */
    }
    label->received = zxid;
    label->forged = zxid != label->sent && zk_has_faulty_server(zk) && !zk->liar_speaks;
    if (label->forged && zxid < label->sent) {
        faulty_run_of(zk)->hidden = (struct label){.sent = label->sent, .received = zxid};
    }
}

/* May a history have this transaction although its zxids do not show it? */
static bool may_be_hidden(const struct zk_run *zk, int64_t zxid)
{
    return faulty_run_of(zk)->hidden.received < zxid && zxid <= faulty_run_of(zk)->hidden.sent;
}

/* ---- losses ---- */

/* `now` is the state of `process`, and `before` an earlier state of `witness`. */
static void check_has(struct zk_run *zk, uint32_t process, struct witness now, uint32_t witness,
                      struct witness before)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (now.epoch <= before.epoch || before.zxid == 0 || guest_lies(zk->run, witness)) {
        return;
    }
    zk_meets(zk, ZK_CHECK_COMMITTED_KEPT, !may_be_hidden(zk, before.zxid));
    if (may_be_hidden(zk, before.zxid) || zk_ledger_contains(&zk->ledger, now.zxid, before.zxid)) {
        return;
    }
    zk_text_begin(zk, &text, buffer, process);
    text_format(&text, "%s%" PRId64 " without zxid ",
                zk_is_server(zk, process) ? " serves epoch " : " has written in epoch ", now.epoch);
    zk_text_zxid(&text, before.zxid);
    text_str(&text, zk_is_server(zk, witness) ? ", which was served as committed by "
                                              : ", which was acknowledged to ");
    text_str(&text, sim_name(zk->run->sim, witness));
    zk_fail(zk, ZK_CHECK_COMMITTED_KEPT, &text);
}

static void check_tree(struct zk_run *zk, uint32_t process, const struct server_view *view)
{
    struct witness now = {tree_zxid(view->tree), zk->servers[process].serves_epoch};
    const struct zk_txn *txn = zk_ledger_find(&zk->ledger, now.zxid);
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (!zk_has_faulty_server(zk)) {
        return;
    }
    if (zk_is_mislabelled(zk, process, now.zxid)) {
        zk_text_begin(zk, &text, buffer, process);
        text_str(&text, " serves clients at zxid ");
        zk_text_zxid(&text, now.zxid);
        text_str(&text, ", but its snapshot has the tree of another zxid");
        zk_fail(zk, ZK_CHECK_PREFIX, &text);
        return;
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        check_has(zk, process, now, p, faulty_server_of(zk, p)->served);
    }
    for (uint32_t i = 0; i < zk->client_count; i++) {
        check_has(zk, process, now, zk->clients[i].process,
                  faulty_client_of(zk, &zk->clients[i])->acknowledged);
    }
    if (txn != NULL) {
        faulty_server_of(zk, process)->served = now;
    }
}

static void on_ok(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_client *client = zk_client_of(zk, process);
    const struct zk_ask *op = zk_clients_op(zk, client, effect);
    struct witness *acknowledged = &faulty_client_of(zk, client)->acknowledged;
    struct witness now = {(int64_t)effect->b, zxid_epoch((int64_t)effect->b)};

    if (op == NULL || !op->is_write || now.zxid <= 0 ||
        zk_replies_doubt(zk, op, now.zxid) != NULL) {
        return;
    }
    if (zk_has_faulty_server(zk)) {
        check_has(zk, process, now, process, *acknowledged);
    }
    *acknowledged = now;
}

/* A server applies the successor of `skipped`, but not that transaction itself. */
static void check_gap(struct zk_run *zk, uint32_t process, int64_t skipped)
{
    const struct zk_txn *txn = zk_ledger_find(&zk->ledger, skipped);
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (txn == NULL || !txn->served || may_be_hidden(zk, skipped) || !zk_has_faulty_server(zk)) {
        return;
    }
    zk_text_begin(zk, &text, buffer, process);
    text_str(&text, " skips zxid ");
    zk_text_zxid(&text, skipped);
    text_format(&text, ", which was served as committed by %s",
                sim_name(zk->run->sim, txn->served_by));
    zk_fail(zk, ZK_CHECK_COMMITTED_KEPT, &text);
}

static void on_apply(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    int64_t applied = zk->servers[process].applied;
    int64_t before = zk_ledger_before(&zk->ledger, (int64_t)effect->a);

    if (applied >= 0 && before > applied) {
        check_gap(zk, process, before);
    }
}

static void after_apply(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_server *server = &zk->servers[process];

    if (server->serving && !zk->liar_speaks) {
        faulty_server_of(zk, process)->served =
            (struct witness){(int64_t)effect->a, server->serves_epoch};
    }
}

const struct zk_family zk_faulty_family = {
    .checks = ZK_CHECK_BIT(COMMITTED_KEPT) | ZK_CHECK_BIT(PREFIX),
    .run_bytes = sizeof(struct faulty_run),
    .server_bytes = sizeof(struct faulty_server),
    .client_bytes = sizeof(struct faulty_client),
    .on_tree = {[ZK_TREE_SERVING] = check_tree, [ZK_TREE_FINAL] = check_tree},
    .on_trace = {[TRACE_SNAPSHOT] = on_snapshot, [TRACE_OK] = on_ok, [TRACE_APPLY] = on_apply},
    .after_trace = {[TRACE_APPLY] = after_apply},
    .on_peer_send = on_send,
};
