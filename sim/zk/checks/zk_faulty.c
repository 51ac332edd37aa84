/* zk_faulty.c - what honest servers and clients have lost to Byzantine servers, and the checks of
 * the servers' defences. */
#include "protocol/wire/wire_quorum.h"
#include "sim/zk/checks/zk_checks.h"

#include <inttypes.h>

/* A correct learner leaves one leader at most 21 times in this period. The rest is for fast
 * clocks. */
#define REJOINS_PERIOD_US 2000000u
#define REJOINS_MAX       40u

#define TXN_TIME_AT    20u /* after the session, the cxid and the zxid */
#define TXN_TIME_BYTES 8u

/* ---- which violations count ---- */

bool zk_has_faulty_server(const struct zk_run *zk)
{
    return guest_set_next(&zk->run->liars, 0) < zk->server_count;
}

/* Can the check do without the ledger's idea of the committed history? */
static bool survives_fork(enum zk_check check)
{
    return check == ZK_CHECK_AGREEMENT || check == ZK_CHECK_DIGEST ||
           check == ZK_CHECK_COMMITTED_KEPT || check == ZK_CHECK_ONE_LEADER ||
           check == ZK_CHECK_PREFIX || check == ZK_CHECK_WATCH_ONCE || check == ZK_CHECK_ANSWERED;
}

bool zk_faulty_counts(const struct zk_run *zk, enum zk_check check)
{
    const struct zk_faulty *faulty = &zk->faulty;
    bool counts = !zk->ledger.failed && (!zk->liar_speaks || check == ZK_CHECK_ONE_HISTORY) &&
                  (!faulty->forked || survives_fork(check));

    return (counts || check == ZK_CHECK_BUDGETS) && (faulty->reported >> check & 1) == 0;
}

void zk_faulty_reported(struct zk_run *zk, enum zk_check check)
{
    struct zk_faulty *faulty = &zk->faulty;

    faulty->reported |= UINT64_C(1) << check;
    faulty->forked = faulty->forked || check == ZK_CHECK_ONE_HISTORY ||
                     check == ZK_CHECK_ONE_LEADER || check == ZK_CHECK_PREFIX;
}

enum zk_check zk_fork_check(const struct zk_run *zk, enum zk_check check)
{
    bool named = !zk->liar_speaks && (check == ZK_CHECK_ONE_LEADER || check == ZK_CHECK_PREFIX);

    return named || !zk_has_faulty_server(zk) ? check : ZK_CHECK_ONE_HISTORY;
}

/* ---- losses ---- */

void zk_faulty_on_send(struct zk_run *zk, const struct sim_event *event)
{
    struct wire_packet packet;
    size_t used;

    if (event->record->key == PACKET_SNAP && zk_is_server(zk, event->peer) &&
        strcmp(event->record->name, "SNAP") == 0 &&
        wire_packet_next(event->bytes, INT32_MAX, &packet, &used) == ERR_OK) {
        zk->servers[event->peer].label.sent = zk_is_mislabelled(zk, event->process, packet.zxid)
                                                  ? zk->servers[event->process].label.sent
                                                  : packet.zxid;
    }
}

bool zk_is_mislabelled(const struct zk_run *zk, uint32_t process, int64_t zxid)
{
    return zk->servers[process].label.forged && zk->servers[process].label.received == zxid;
}

/* The server has installed a snapshot from its leader. */
static void note_label(struct zk_run *zk, uint32_t process, int64_t zxid)
{
    struct zk_label *label = &zk->servers[process].label;

    label->received = zxid;
    label->forged = zxid != label->sent && zk_has_faulty_server(zk) && !zk->liar_speaks;
    if (label->forged && zxid < label->sent) {
        zk->faulty.hidden = (struct zk_label){.sent = label->sent, .received = zxid};
    }
}

/* May a history have this transaction although its zxids do not show it? */
static bool may_be_hidden(const struct zk_run *zk, int64_t zxid)
{
    return zk->faulty.hidden.received < zxid && zxid <= zk->faulty.hidden.sent;
}

/* `now` is the state of `process`, and `before` an earlier state of `witness`. */
static void check_has(struct zk_run *zk, uint32_t process, struct zk_witness now, uint32_t witness,
                      struct zk_witness before)
{
    char room[ZK_WORDS_MAX];
    struct text text;

    if (now.epoch <= before.epoch || before.zxid == 0 || guest_lies(zk->run, witness)) {
        return;
    }
    zk_meets(zk, ZK_CHECK_COMMITTED_KEPT, !may_be_hidden(zk, before.zxid));
    if (may_be_hidden(zk, before.zxid) || zk_ledger_contains(&zk->ledger, now.zxid, before.zxid)) {
        return;
    }
    zk_text_begin(zk, &text, room, process);
    text_format(&text, "%s%" PRId64 " without zxid ",
                zk_is_server(zk, process) ? " serves epoch " : " has written in epoch ", now.epoch);
    zk_text_zxid(&text, before.zxid);
    text_str(&text, zk_is_server(zk, witness) ? ", which was served as committed by "
                                              : ", which was acknowledged to ");
    text_str(&text, sim_name(zk->run->sim, witness));
    zk_fail(zk, ZK_CHECK_COMMITTED_KEPT, &text);
}

void zk_faulty_check_kept(struct zk_run *zk, uint32_t process, const struct server_view *view)
{
    struct zk_witness now = {tree_zxid(view->tree), zk->servers[process].serves_epoch};
    const struct zk_txn *txn = zk_ledger_find(&zk->ledger, now.zxid);
    char room[ZK_WORDS_MAX];
    struct text text;

    if (!zk_has_faulty_server(zk)) {
        return;
    }
    if (zk_is_mislabelled(zk, process, now.zxid)) {
        zk_text_begin(zk, &text, room, process);
        text_str(&text, " serves clients at zxid ");
        zk_text_zxid(&text, now.zxid);
        text_str(&text, ", but its snapshot has the tree of another zxid");
        zk_fail(zk, ZK_CHECK_PREFIX, &text);
        return;
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        check_has(zk, process, now, p, zk->servers[p].served);
    }
    for (uint32_t i = 0; i < zk->client_count; i++) {
        check_has(zk, process, now, zk->clients[i].process, zk->clients[i].acknowledged);
    }
    if (txn != NULL) {
        zk->servers[process].served = now;
    }
}

void zk_faulty_acknowledged(struct zk_run *zk, struct zk_client *client, int64_t zxid)
{
    struct zk_witness now = {zxid, zxid_epoch(zxid)};

    if (zk_has_faulty_server(zk)) {
        check_has(zk, client->process, now, client->process, client->acknowledged);
    }
    client->acknowledged = now;
}

void zk_faulty_served(struct zk_run *zk, uint32_t process, struct zk_txn *txn, uint64_t hash)
{
    char room[ZK_WORDS_MAX];
    struct text text;

    zk->servers[process].served = (struct zk_witness){txn->zxid, zk->servers[process].serves_epoch};
    if (!txn->served) {
        txn->served = true;
        txn->served_by = process;
        txn->served_hash = hash;
        return;
    }
    if (!zk_has_faulty_server(zk)) {
        return;
    }
    zk_meets(zk, ZK_CHECK_AGREEMENT, true);
    if (txn->served_hash != hash) {
        zk_text_begin(zk, &text, room, process);
        text_str(&text, " serves a different transaction at zxid ");
        zk_text_zxid(&text, txn->zxid);
        text_format(&text, " than %s did", sim_name(zk->run->sim, txn->served_by));
        zk_fail(zk, ZK_CHECK_AGREEMENT, &text);
    }
}

void zk_faulty_check_gap(struct zk_run *zk, uint32_t process, int64_t skipped)
{
    const struct zk_txn *txn = zk_ledger_find(&zk->ledger, skipped);
    char room[ZK_WORDS_MAX];
    struct text text;

    if (txn == NULL || !txn->served || may_be_hidden(zk, skipped) || !zk_has_faulty_server(zk)) {
        return;
    }
    zk_text_begin(zk, &text, room, process);
    text_str(&text, " skips zxid ");
    zk_text_zxid(&text, skipped);
    text_format(&text, ", which was served as committed by %s",
                sim_name(zk->run->sim, txn->served_by));
    zk_fail(zk, ZK_CHECK_COMMITTED_KEPT, &text);
}

static bool differs_only_in_time(struct span a, struct span b)
{
    size_t rest = TXN_TIME_AT + TXN_TIME_BYTES;

    return a.len == b.len && a.len >= rest && memcmp(a.at, b.at, TXN_TIME_AT) == 0 &&
           memcmp(a.at + rest, b.at + rest, a.len - rest) == 0;
}

void zk_faulty_adopt_time(struct zk_run *zk, struct zk_txn *txn)
{
    struct server_view view;

    for (uint32_t p = 0; p < zk->server_count; p++) {
        const struct history_txn *found =
            !guest_lies(zk->run, p) && zk_view(zk, p, &view) && view.history != NULL
                ? history_find(view.history, txn->zxid)
                : NULL;

        if (found != NULL && differs_only_in_time(found->bytes, txn->bytes)) {
            txn->bytes = found->hash == txn->hash ? txn->bytes : zk_copy(zk, found->bytes);
            return;
        }
    }
}

void zk_faulty_at_risk(struct zk_run *zk, uint64_t lacking)
{
    const char *between = "";
    char room[ZK_WORDS_MAX];
    struct text text;

    text_init(&text, room, sizeof(room));
    text_str(&text, "the committed zxid ");
    zk_text_zxid(&text, zk->ledger.committed);
    text_str(&text, " is at risk, because a quorum does not have it on disk: ");
    for (uint32_t p = 0; p < zk->server_count; p++) {
        if ((lacking >> p & 1) != 0 && zk_is_voter(zk, p)) {
            text_str(&text, between);
            text_str(&text, sim_name(zk->run->sim, p));
            between = ", ";
        }
    }
    zk_fail(zk, ZK_CHECK_COMMITTED_QUORUM, &text);
}

/* ---- defences ---- */

/* The process that a TRACE_PEER_FAULTY names: by its address if it has one, since a learner may
 * have claimed the id of another server. */
static uint32_t find_blamed(const struct zk_run *zk, const struct effect *effect)
{
    size_t from = reason_text(reason_of(effect->bytes)).len + 2;

    if (effect->bytes.len <= from) {
        return zk_process(zk, (int64_t)effect->a);
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        struct span name = span_text(sim_name(zk->run->sim, p));

        if (effect->bytes.len > from + name.len && effect->bytes.at[from + name.len] == ':' &&
            memcmp(effect->bytes.at + from, name.at, name.len) == 0) {
            return p;
        }
    }
    return SIM_NONE;
}

void zk_faulty_check_blame(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    uint32_t blamed = find_blamed(zk, effect);
    char room[ZK_WORDS_MAX];
    struct text text;

    zk_meets(zk, ZK_CHECK_BLAME, blamed != SIM_NONE && !guest_lies(zk->run, process));
    if (blamed == SIM_NONE || guest_lies(zk->run, blamed) || guest_lies(zk->run, process)) {
        return;
    }
    zk_text_begin(zk, &text, room, process);
    text_format(&text, " names the honest server %s as faulty: ", sim_name(zk->run->sim, blamed));
    text_span(&text, effect->bytes);
    zk_fail(zk, ZK_CHECK_BLAME, &text);
}

void zk_faulty_check_rejoins(struct zk_run *zk, uint32_t process)
{
    struct zk_server *server = &zk->servers[process];
    struct zk_rejoins *rejoins = &server->rejoins;
    uint64_t now_us = sim_now(zk->run->sim);
    char room[ZK_WORDS_MAX];
    struct text text;

    if (server->role != ROLE_FOLLOWING && server->role != ROLE_OBSERVING) {
        return;
    }
    if (rejoins->leader != server->follows || now_us - rejoins->since_us > REJOINS_PERIOD_US) {
        rejoins->leader = server->follows;
        rejoins->since_us = now_us;
        rejoins->count = 0;
    }
    zk_meets(zk, ZK_CHECK_REJOINS, true);
    if (++rejoins->count <= REJOINS_MAX) {
        return;
    }
    zk_text_begin(zk, &text, room, process);
    text_str(&text, " has joined and left ");
    zk_text_server(zk, &text, server->follows);
    text_format(&text, " %u times within %u s", rejoins->count, REJOINS_PERIOD_US / 1000000u);
    zk_fail(zk, ZK_CHECK_REJOINS, &text);
}

void zk_faulty_check_snapshot(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct zk_server *server = &zk->servers[process];
    struct zk_rejoins *rejoins = &server->rejoins;
    char room[ZK_WORDS_MAX];
    struct text text;

    if (effect->id == TRACE_SNAPSHOT && effect->c != 0) {
        rejoins->has_snapshot = server->syncing;
        rejoins->snapshot_zxid = (int64_t)effect->a;
        rejoins->contradicted = false;
        if (server->syncing) {
            note_label(zk, process, (int64_t)effect->a);
        }
    } else if (effect->id == TRACE_RETIRED) {
        rejoins->contradicted |= rejoins->has_snapshot && !server->syncing &&
                                 rejoins->snapshot_zxid == (int64_t)effect->c &&
                                 reason_of(effect->bytes) == REASON_PROPOSAL_OUT_OF_ORDER;
        rejoins->has_snapshot = false;
    } else if (effect->id == TRACE_SYNC_DONE && rejoins->contradicted) {
        zk_text_begin(zk, &text, room, process);
        text_str(&text, " rejoins with the snapshot at zxid ");
        zk_text_zxid(&text, rejoins->snapshot_zxid);
        text_str(&text, ", which the next proposal has contradicted");
        zk_fail(zk, ZK_CHECK_REJOINS, &text);
    }
}
