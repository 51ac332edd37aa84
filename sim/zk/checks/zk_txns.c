/* zk_txns.c - proposals, commits and applies; checks of agreement, order and durability. */
#include "sim/zk/checks/zk_checks.h"

#include "sim/runner/builtin.h"

/* ---- proposing ---- */

/* Does it change nothing? Errors are transactions, too, and a failed multi is a multi of errors.
 * *code is the first one. */
static bool txn_refused(const struct history_txn *entry, int32_t *code)
{
    struct txn txn;
    struct txn sub;

    *code = ZK_OK;
    if ((entry->type != OP_MULTI && entry->type != OP_ERROR) ||
        txn_decode(entry->bytes, &txn) != ERR_OK) {
        return false;
    }
    if (entry->type == OP_ERROR) {
        *code = txn.error;
        return true;
    }
    if (!txn_multi_next(&txn.multi, &txn, &sub) || sub.header.type != OP_ERROR) {
        return false;
    }
    *code = sub.error;
    return true;
}

/* Find the operation of a transaction, from its bytes in the proposer's memory. */
static void txn_describe(struct zk_run *zk, struct zk_txn *txn, uint32_t process)
{
    struct server_view view;
    const struct history_txn *found;
    const struct zk_session *session;
    const struct zk_client *client;
    int32_t code;

    if (!zk_view(zk, process, &view)) {
        return;
    }
    found = view.history != NULL                      ? history_find(view.history, txn->zxid)
            : zk->programs.proposal.zxid == txn->zxid ? &zk->programs.proposal
                                                      : NULL;
    if (found == NULL) {
        return;
    }
    if (found->type == OP_RECONFIG) {
        zk_members_proposed(zk, txn->zxid, found->bytes);
    }
    txn->session = found->session;
    txn->cxid = found->cxid;
    txn->type = found->type;
    txn->refused = txn_refused(found, &code);
    txn->bytes = zk_copy(zk, found->bytes);
    session = zk_session_find(zk, txn->session);
    if (session == NULL || session->client == SIM_NONE || txn->cxid == 0 ||
        code == SESSION_MOVE_CODE) {
        return;
    }
    client = &zk->clients[session->client];
    if (guest_lies(zk->run, client->process)) {
        return; /* a Byzantine client's requests differ from its reports */
    }
    if (client->renumbers && zk_is_server(zk, client->served_by) &&
        zk->servers[client->served_by].current > zxid_epoch(txn->zxid)) {
        return; /* a deposed leader has a request of an old connection, whose xid is in use again */
    }
    if (zk_xid_index(client, txn->cxid) < client->tag_room) {
        uint64_t tag = client->tags[zk_xid_index(client, txn->cxid)];
        struct zk_ask *op = zk_op_of(zk, tag);

        /* A refusal may be that of a request with the same number on an older connection. */
        bool over = code == ZK_SESSIONMOVED || code == ZK_SESSIONEXPIRED;

        if (op != NULL && op->session == txn->session && (!over || op->zxid == 0)) {
            struct guest_op *shown = guest_op_find(zk->run, tag);

            txn->tag = tag;
            /* A stalled leader may send a proposal long after it has accepted the request. */
            txn->late = client->state == CLIENT_CONNECTED && client->session == txn->session &&
                        op->sent_us < client->state_us &&
                        !guest_was_stalled(zk->run, process, client->state_us);
            op->zxid = txn->zxid;
            if (shown != NULL) {
                shown->c = (uint64_t)txn->zxid;
            }
            if (op->op == OP_RECONFIG) {
                zk_reconfigs_proposed(zk, process, txn, code);
            } else {
                zk_quota_proposed(zk, process, txn, code);
            }
        }
    }
}

/* A standalone server is not elected: when an epoch is full, it continues with the next one. */
static void find_lone_base(struct zk_run *zk, int64_t zxid)
{
    int64_t before = zxid_make(zxid_epoch(zxid) - 1, (uint32_t)zk->config.counter_max);
    struct zk_epoch *epoch;

    if (zxid_counter(zxid) == 1 && zk_ledger_find(&zk->ledger, before) != NULL) {
        epoch = zk_ledger_put_epoch(&zk->ledger, zxid_epoch(zxid));
        if (epoch != NULL) {
            epoch->base = before;
            epoch->has_base = true;
        }
    }
}

static void on_propose(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    int64_t zxid = (int64_t)effect->a;
    const struct zk_epoch *epoch = zk_ledger_epoch(&zk->ledger, zxid_epoch(zxid));
    struct zk_txn *txn = zk_ledger_find(&zk->ledger, zxid);

    zk_meets(zk, ZK_CHECK_ONE_LEADER, true);
    if (zxid_counter(zxid) > 1 && !zk->standalone) {
        zk_meets(zk, ZK_CHECK_PREFIX, true);
    }
    if (!zk->standalone && (epoch == NULL || !epoch->established || epoch->leader != process)) {
        zk_fail_zxid(zk, zk_fork_check(zk, ZK_CHECK_ONE_LEADER), process, " proposes zxid ", zxid,
                     ", but is not the established leader of that epoch");
    }
    if (zxid_counter(zxid) > zk->config.counter_max) {
        zk_fail_zxid(zk, ZK_CHECK_ONE_LEADER, process, " proposes zxid ", zxid,
                     ", which exceeds the maximum zxid counter of an epoch");
    }
    if (txn != NULL && !zk->standalone) {
        zk_fail_zxid(zk, zk_fork_check(zk, ZK_CHECK_AGREEMENT), process, " proposes zxid ", zxid,
                     ", which already belongs to another transaction");
    }
    if (zxid_counter(zxid) > 1 && !zk->standalone &&
        zk_ledger_find(&zk->ledger, zxid - 1) == NULL) {
        zk_fail_zxid(zk, ZK_CHECK_PREFIX, process, " proposes zxid ", zxid,
                     ", but has skipped the previous zxid");
    }
    if (zk->standalone) {
        find_lone_base(zk, zxid);
    }
    txn = zk_ledger_put(&zk->ledger, zxid);
    if (txn == NULL) {
        return;
    }
    if (txn->served && zk_has_faulty_server(zk)) {
        return; /* later applies are compared with what an honest server has served */
    }
    *txn = (struct zk_txn){.zxid = zxid,
                           .hash = effect->b,
                           .session = (int64_t)effect->c,
                           .proposer = process,
                           .digest_from = SIM_NONE};
    txn_describe(zk, txn, process);
}

/* Source: Apache DataTree.processTxn, which relabels the parts before a DIFF encodes them. */
bool zk_txns_may_vary(const struct zk_run *zk, const struct zk_txn *txn)
{
    struct txn multi;
    struct txn part;

    if (!zk->programs.has_apache || txn->type != OP_MULTI ||
        txn_decode(txn->bytes, &multi) != ERR_OK) {
        return false;
    }
    while (txn_multi_next(&multi.multi, &multi, &part)) {
        if (part.header.type == OP_ERROR) {
            return true;
        }
    }
    return false;
}

void zk_txns_adopt(struct zk_run *zk, uint32_t process, int64_t zxid, uint64_t hash)
{
    struct zk_txn *txn = zk_ledger_put(&zk->ledger, zxid);

    if (txn != NULL) {
        txn->hash = hash;
        txn_describe(zk, txn, process);
    }
}

void zk_txns_adopt_unreported(struct zk_run *zk, uint32_t process)
{
    const struct history_txn *txn;
    struct server_view view;

    if (zk->servers[process].role != ROLE_LEADING || !zk_view(zk, process, &view) ||
        view.history == NULL) {
        return;
    }
    for (uint64_t i = history_after(view.history, view.commit_zxid);
         (txn = history_at(view.history, i)) != NULL; i++) {
        const struct zk_epoch *epoch = zk_ledger_epoch(&zk->ledger, zxid_epoch(txn->zxid));

        /* An epoch that could not be stored leaves nothing behind, and may begin again. */
        if (epoch != NULL && epoch->established && zk_ledger_find(&zk->ledger, txn->zxid) == NULL) {
            zk_txns_adopt(zk, process, txn->zxid, txn->hash);
        }
    }
}

/* ---- disks ---- */

static bool is_log(const struct zk_run *zk, uint32_t process, uint32_t index)
{
    struct file_view file;

    return sim_file_at(zk->run->sim, process, index, &file) && file.dir == DIR_LOG &&
           file.name.len > 4 && memcmp(file.name.at, "log.", 4) == 0;
}

/* Its newest log: the last one of those with the longest names, since names end with a hexadecimal
 * number. It seldom changes its place in the directory, so the last result is tried first. */
static uint32_t newest_log(struct zk_run *zk, uint32_t process)
{
    uint32_t *place = &zk->servers[process].log_place;
    struct file_view file;
    size_t len = 0;

    if (zk->standalone || !is_log(zk, process, *place) || is_log(zk, process, *place + 1)) {
        *place = SIM_NONE;
        for (uint32_t i = 0; sim_file_at(zk->run->sim, process, i, &file); i++) {
            if (is_log(zk, process, i) && file.name.len >= len) {
                *place = i;
                len = file.name.len;
            }
        }
    }
    return *place;
}

/* Does a snapshot contain everything up to `zxid`, so that the log need not? */
static bool is_in_snapshot(const struct zk_run *zk, uint32_t process, int64_t zxid)
{
    static const char prefix[] = "snapshot.";
    struct file_view file;

    for (uint32_t i = 0; sim_file_at(zk->run->sim, process, i, &file); i++) {
        size_t from = sizeof(prefix) - 1;
        size_t end = from;
        uint64_t label;

        while (end < file.name.len && file.name.at[end] != '.') { /* before a suffix */
            end++;
        }
        if (end > from && memcmp(file.name.at, prefix, from) == 0 &&
            text_parse_hex(span_make(file.name.at + from, end - from), &label) == ERR_OK &&
            (int64_t)label >= zxid && sim_file_is_durable(zk->run->sim, process, i, false)) {
            return true;
        }
    }
    return false;
}

void zk_txns_check_log(struct zk_run *zk, uint32_t process, int64_t zxid, bool wrote)
{
    uint32_t newest = newest_log(zk, process);

    if (newest == SIM_NONE || sim_is_program(zk->run->sim, process)) {
        return;
    }
    zk_meets(zk, ZK_CHECK_ACK_DURABLE, zk->config.force_sync);
    if (zk->config.force_sync && !sim_file_is_durable(zk->run->sim, process, newest, wrote) &&
        !is_in_snapshot(zk, process, zxid)) {
        zk_fail_zxid(zk, ZK_CHECK_ACK_DURABLE, process,
                     " reports that its log is durable up to zxid ", zxid,
                     ", but the data is not fsynced and a power loss could destroy it");
    }
}

static void on_logged(struct zk_run *zk, uint32_t process, int64_t zxid)
{
    struct zk_server *server = &zk->servers[process];

    zk_txns_check_log(zk, process, zxid, true);
    zk_maintenance_logged(zk, process, zxid);
    server->durable_before = server->durable;
    server->durable = zxid;
    /* A program's files do not show whether it has counted its own vote; see zk_shadow_move. */
    if ((server->role == ROLE_LEADING || server->role == ROLE_STANDALONE) &&
        !sim_is_program(zk->run->sim, process)) {
        server->promised = zxid; /* the leader counts itself in the quorum from now on */
    }
}

static void on_ack(struct zk_run *zk, uint32_t process, int64_t zxid)
{
    struct zk_server *server = &zk->servers[process];

    zk_meets(zk, ZK_CHECK_ACK_DURABLE, true);
    if (!zk_ledger_contains(&zk->ledger, server->durable, zxid)) {
        zk_fail_zxid(zk, ZK_CHECK_ACK_DURABLE, process, " acknowledges zxid ", zxid,
                     ", which is not on its disk");
    }
    server->acked_before = server->acked;
    server->acked = zxid;
    server->promised = zxid;
}

/* Servers that have `zxid` on disk. */
static uint64_t durable_bits(const struct zk_run *zk, int64_t zxid)
{
    uint64_t bits = 0;

    for (uint32_t p = 0; p < zk->server_count; p++) {
        if (zk_ledger_contains(&zk->ledger, zk->servers[p].durable, zxid)) {
            bits |= 1ull << p;
        }
    }
    return bits;
}

/* Servers that have lost `zxid`, know that, and follow no leader that lacks it. */
static uint64_t pledged_bits(const struct zk_run *zk, int64_t zxid)
{
    uint64_t bits = 0;

    for (uint32_t p = 0; p < zk->server_count; p++) {
        if (zk_ledger_contains(&zk->ledger, zk->servers[p].pledged, zxid)) {
            bits |= 1ull << p;
        }
    }
    return bits;
}

void zk_txns_check_kept(struct zk_run *zk, uint32_t process)
{
    uint64_t has;

    if (zk->ledger.committed == 0 || zk_check_needs_builtin(zk, ZK_CHECK_COMMIT_DURABLE) != NULL) {
        return;
    }
    zk_meets(zk, zk_has_faulty_server(zk) ? ZK_CHECK_COMMITTED_QUORUM : ZK_CHECK_COMMITTED_KEPT,
             true);
    if (zk_ledger_contains(&zk->ledger, zk->servers[process].durable, zk->ledger.committed)) {
        return;
    }
    has = durable_bits(zk, zk->ledger.committed) | pledged_bits(zk, zk->ledger.committed);
    if (!zk_has_quorum(zk, ~has)) {
        return;
    }
    if (zk_has_faulty_server(zk)) {
        zk_faulty_at_risk(zk, ~has);
    } else {
        zk_fail_zxid(zk, ZK_CHECK_COMMITTED_KEPT, process, " no longer has the committed zxid ",
                     zk->ledger.committed,
                     " on its disk, so a quorum could now continue without it");
    }
}

/* ---- commits ---- */

void zk_txns_commit_history(struct zk_run *zk, int64_t zxid)
{
    int64_t last = zxid;

    for (; zxid > 0; zxid = zk_ledger_before(&zk->ledger, zxid)) {
        struct zk_txn *txn = zk_ledger_find(&zk->ledger, zxid);

        if (txn == NULL && zxid == last) {
            continue; /* logged in a step that failed before it reported the proposal */
        }
        if (txn == NULL || txn->committed) {
            break;
        }
        txn->committed = true;
        txn->committed_us = sim_now(zk->run->sim);
    }
    if (last > zk->ledger.committed) {
        int64_t before = zk->ledger.committed;

        zk->ledger.committed = last;
        zk_judge_advance(zk, last);
        for (uint32_t i = 0; i < zk->ledger.count; i++) { /* sessions open and close in order */
            const struct zk_txn *txn = &zk->ledger.txns[i];

            if (txn->committed && txn->zxid > before && txn->zxid <= last) {
                zk_clients_committed(zk, txn);
            }
        }
    }
}

static void on_commit(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    int64_t zxid = (int64_t)effect->a;
    struct zk_txn *txn = zk_ledger_find(&zk->ledger, zxid);
    int64_t before;

    if (txn == NULL) {
        zk_fail_zxid(zk, ZK_CHECK_PREFIX, process, " commits zxid ", zxid,
                     ", which no server has proposed");
        return;
    }
    if (zk_has_faulty_server(zk)) {
        zk_meets(zk, ZK_CHECK_ONE_HISTORY, true);
    }
    if (txn->hash != effect->b) {
        zk_fail_zxid(zk, zk_fork_check(zk, ZK_CHECK_AGREEMENT), process,
                     " commits a transaction at zxid ", zxid, " that differs from the proposal");
    }
    if (txn->committed) {
        return; /* by a leader that got it from this server */
    }
    before = zk_ledger_before(&zk->ledger, zxid);
    if (before != zk->ledger.committed && before >= 0 && !zk->standalone) {
        zk_fail_zxid(zk, zk_fork_check(zk, ZK_CHECK_PREFIX), process, " commits zxid ", zxid,
                     " out of order");
    }
    zk_meets(zk, ZK_CHECK_COMMIT_DURABLE, true);
    if (!zk_has_quorum_for(zk, durable_bits(zk, zxid) | pledged_bits(zk, zxid), zxid)) {
        zk_fail_zxid(zk, ZK_CHECK_COMMIT_DURABLE, process, " commits zxid ", zxid,
                     ", which is not on the disks of a quorum");
    }
    if (zk->liar_speaks) {
        zk_faulty_adopt_time(zk, txn);
    }
    txn->committed = true;
    txn->committed_us = sim_now(zk->run->sim);
    zk->ledger.committed = zxid;
    zk_clients_committed(zk, txn);
    zk_judge_advance(zk, zxid);
}

/* ---- applies ---- */

static bool is_program(const struct zk_run *zk, uint32_t process)
{
    return zk->programs.has_server && process != SIM_NONE && sim_is_program(zk->run->sim, process);
}

static void digest_fail(struct zk_run *zk, uint32_t process, int64_t zxid, uint32_t other)
{
    char room[ZK_WORDS_MAX];
    struct text text;

    text_init(&text, room, sizeof(room));
    text_format(&text, ", but its tree differs from that of %s at the same zxid",
                other == SIM_NONE ? "the set-up lines" : sim_name(zk->run->sim, other));
    zk_fail_zxid(zk, ZK_CHECK_DIGEST, process, " is at zxid ", zxid, room);
}

static void digest_check(struct zk_run *zk, struct zk_txn *txn, uint32_t process, uint64_t digest)
{
    if (guest_lies(zk->run, process)) {
        return; /* its tree depends on the history that it claimed during synchronisation */
    }
    if (!zk->servers[process].serving && zk_has_faulty_server(zk)) {
        return; /* no client sees this tree, and the next leader may replace it */
    }
    if (zk_is_mislabelled(zk, process, txn->zxid)) {
        return;
    }
    if (!txn->has_digest) {
        txn->has_digest = true;
        txn->digest = digest;
        txn->digest_from = process;
        return;
    }
    /* The trees of unmodified servers are all computed by zk_shadow.c. */
    zk_meets(zk, ZK_CHECK_DIGEST, !is_program(zk, process) || !is_program(zk, txn->digest_from));
    if (txn->digest != digest) {
        digest_fail(zk, process, txn->zxid, txn->digest_from);
    }
}

void zk_txns_check_tree(struct zk_run *zk, uint32_t process, const struct server_view *view)
{
    struct zk_txn *txn = zk_ledger_find(&zk->ledger, tree_zxid(view->tree));

    if (txn != NULL) {
        digest_check(zk, txn, process, tree_digest(view->tree));
    }
}

static void on_apply(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct zk_server *server = &zk->servers[process];
    int64_t zxid = (int64_t)effect->a;
    struct zk_txn *txn = zk_ledger_find(&zk->ledger, zxid);
    int64_t before = zk_ledger_before(&zk->ledger, zxid);

    if (txn != NULL && !is_program(zk, process)) { /* otherwise the ledger is its only source */
        zk_meets(zk, ZK_CHECK_PREFIX, true);
        zk_meets(zk, ZK_CHECK_AGREEMENT, !zk_has_faulty_server(zk));
    }
    if (server->applied >= 0 && before >= 0 && before != server->applied) {
        char room[80];
        struct text text;

        text_init(&text, room, sizeof(room));
        text_str(&text, " out of order, directly after ");
        zk_text_zxid(&text, server->applied);
        zk_fail_zxid(zk, ZK_CHECK_PREFIX, process, " applies zxid ", zxid, room);
        if (before > server->applied) {
            zk_faulty_check_gap(zk, process, before);
        }
    }
    server->applied = zxid;
    if (txn == NULL) { /* a disk error suppressed the proposer's report, or it came from a file */
        zk_txns_adopt(zk, process, zxid, effect->b);
        txn = zk_ledger_find(&zk->ledger, zxid);
    }
    if (txn == NULL) {
        return;
    }
    if (server->serving && !zk->liar_speaks) {
        zk_faulty_served(zk, process, txn, effect->b);
    }
    if (txn->hash != effect->b && !zk_has_faulty_server(zk) && !zk_txns_may_vary(zk, txn)) {
        zk_fail_zxid(zk, ZK_CHECK_AGREEMENT, process, " applies a transaction at zxid ", zxid,
                     " that differs from the proposal");
    }
    if (server->serving && !txn->committed) {
        zk_fail_zxid(zk, ZK_CHECK_PREFIX, process, " applies zxid ", zxid,
                     ", which is not committed, while it serves clients");
    }
    digest_check(zk, txn, process, effect->c);
}

void zk_txns_trace(struct zk_run *zk, const struct sim_event *event)
{
    const struct effect *effect = event->effect;
    uint32_t process = event->process;

    if (!zk_is_server(zk, process)) {
        return;
    }
    switch (effect->id) {
    case TRACE_PROPOSE:
        on_propose(zk, process, effect);
        return;
    case TRACE_LOGGED:
        on_logged(zk, process, (int64_t)effect->a);
        return;
    case TRACE_ACK:
        on_ack(zk, process, (int64_t)effect->a);
        return;
    case TRACE_COMMIT:
        on_commit(zk, process, effect);
        return;
    case TRACE_APPLY:
        on_apply(zk, process, effect);
        return;
    default:
        return;
    }
}
