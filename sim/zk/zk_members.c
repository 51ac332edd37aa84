/* zk_members.c - tracks every proposed membership independently of the servers, and the quorums
 * that count for a history.
 *
 * A reconfiguration is a transaction, so a history determines which memberships apply to it: the
 * last committed one in it, and every later one, which is still in flight. To be committed, the
 * history must be on the disks of a quorum of each of them. */
#include "base/ensure.h"
#include "protocol/store/store_log.h"
#include "sim/zk/zk_guest.h"

/* ---- memberships ---- */

static bool members_put(struct zk_run *zk, struct membership *membership, int64_t version)
{
    struct zk_members *members;

    if (!zk_reserve(zk, &zk->members, &zk->members_room, zk->members_count, sizeof(*zk->members))) {
        return false;
    }
    zk->members_us = zk->members_count > 0 ? sim_now(zk->run->sim) : 0;
    members = &zk->members[zk->members_count++];
    *members = (struct zk_members){.version = version, .membership = *membership};
    for (uint32_t p = 0; p < zk->server_count; p++) {
        members->bit[p] = membership_voter_bit(membership, zk_sid(zk, p));
    }
    return true;
}

bool zk_members_init(struct zk_run *zk)
{
    struct membership first = {0};

    if (!zk->standalone &&
        membership_copy(&first, &zk->config.membership, zk->run->mem) != ERR_OK) {
        return false;
    }
    return members_put(zk, &first, 0);
}

static struct zk_members *members_find(const struct zk_run *zk, int64_t version)
{
    for (uint32_t i = 0; i < zk->members_count; i++) {
        if (zk->members[i].version == version) {
            return &zk->members[i];
        }
    }
    return NULL;
}

void zk_members_proposed(struct zk_run *zk, int64_t zxid, struct span bytes)
{
    struct membership membership;
    struct txn txn;

    if (zk->standalone || members_find(zk, zxid) != NULL || txn_decode(bytes, &txn) != ERR_OK ||
        txn.header.type != OP_RECONFIG) {
        return;
    }
    if (membership_parse(&membership, zk->run->mem, txn.set.data.span, NULL) != ERR_OK ||
        !members_put(zk, &membership, zxid)) {
        zk->ledger.failed = true;
    }
}

static bool members_committed(const struct zk_run *zk, const struct zk_members *members)
{
    const struct zk_txn *txn =
        members->version == 0 ? NULL : zk_ledger_find(&zk->ledger, members->version);

    return members->version == 0 || members->adopted || (txn != NULL && txn->committed);
}

static const struct zk_members *members_now(const struct zk_run *zk)
{
    uint32_t i = zk->members_count - 1;

    while (!members_committed(zk, &zk->members[i])) {
        i--;
    }
    return &zk->members[i];
}

/* More than half of the weight in more than half of the groups that have any weight. Without
 * groups, all voters are one group and have the weight 1. The servers' own function is not used, so
 * that a bug in it shows. */
static bool is_quorum(const struct membership *membership, uint64_t bits)
{
    uint32_t groups = 0;
    uint32_t won = 0;

    if (!membership->hierarchical) {
        return 2 * (uint32_t)__builtin_popcountll(bits) > membership->voter_count;
    }
    for (uint32_t group = 0; group < membership->group_count; group++) {
        uint64_t all = 0;
        uint64_t present = 0;

        for (uint32_t i = 0; i < membership->count; i++) {
            const struct member *member = &membership->members[i];

            if (member->role == MEMBER_PARTICIPANT && member->group == group) {
                all += member->weight;
                present += (bits >> i & 1) != 0 ? member->weight : 0;
            }
        }
        groups += all > 0 ? 1 : 0;
        won += 2 * present > all ? 1 : 0;
    }
    return 2 * won > groups;
}

static bool members_have_quorum(const struct zk_run *zk, const struct zk_members *members,
                                uint64_t processes)
{
    uint64_t bits = 0;

    if (zk->standalone) {
        return processes != 0;
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        bits |= ((processes >> p) & 1) != 0 ? members->bit[p] : 0;
    }
    return is_quorum(&members->membership, bits);
}

bool zk_has_quorum(const struct zk_run *zk, uint64_t processes)
{
    return members_have_quorum(zk, members_now(zk), processes);
}

bool zk_has_configured_quorum(const struct zk_run *zk, uint64_t processes)
{
    return members_have_quorum(zk, &zk->members[0], processes);
}

bool zk_has_quorum_for(const struct zk_run *zk, uint64_t processes, int64_t zxid)
{
    for (uint32_t i = zk->members_count; i-- > 0;) {
        const struct zk_members *members = &zk->members[i];

        if (!members->adopted && !zk_ledger_contains(&zk->ledger, zxid, members->version)) {
            continue;
        }
        if (!members_have_quorum(zk, members, processes)) {
            return false;
        }
        if (members_committed(zk, members)) {
            break;
        }
    }
    return true;
}

/* The newest committed members, and all that were proposed since, which may still be committed. */
bool zk_may_count(const struct zk_run *zk, uint32_t process)
{
    const struct zk_members *now = members_now(zk);

    for (; !zk->standalone && now < zk->members + zk->members_count; now++) {
        if (now->bit[process] != 0) {
            return true;
        }
    }
    return zk->standalone;
}

bool zk_has_every_quorum(const struct zk_run *zk, uint64_t processes)
{
    for (const struct zk_members *now = members_now(zk); now < zk->members + zk->members_count;
         now++) {
        if (!members_have_quorum(zk, now, processes)) {
            return false;
        }
    }
    return true;
}

bool zk_is_voter(const struct zk_run *zk, uint32_t process)
{
    return zk->standalone || members_now(zk)->bit[process] != 0;
}

bool zk_is_observer(const struct zk_run *zk, uint32_t process)
{
    const struct member *member =
        membership_find(&members_now(zk)->membership, zk_sid(zk, process));

    return member != NULL && member->role == MEMBER_OBSERVER;
}

bool zk_is_member(const struct zk_run *zk, uint32_t process)
{
    return zk->standalone ||
           membership_find(&members_now(zk)->membership, zk_sid(zk, process)) != NULL;
}

bool zk_is_weightless(const struct zk_run *zk, uint32_t process)
{
    const struct membership *membership = &members_now(zk)->membership;
    const struct member *member = membership_find(membership, zk_sid(zk, process));

    return membership->hierarchical && member != NULL && member->weight == 0;
}

int64_t zk_members_version(const struct zk_run *zk)
{
    return members_now(zk)->version;
}

/* ---- reports of servers ---- */

/* A leader may know proposed members whose transaction is in no history any more. It sends them
 * with NEWLEADER, and they become active once quorums of the old and of the new members have
 * acknowledged that. Source: Leader.lead, getLastSeenQuorumVerifier; protocol/config/README.md, "A
 * change without its transaction". */
static bool members_brought(const struct zk_run *zk, uint32_t process,
                            const struct zk_members *members)
{
    int64_t current = zk->servers[process].current_durable;
    const struct zk_epoch *epoch = zk_ledger_epoch(&zk->ledger, current);
    uint64_t acked = 0;

    if (epoch == NULL || !epoch->established || epoch->leader != process ||
        current <= zxid_epoch(members->version)) {
        return false;
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        acked |= zk->servers[p].current_durable >= current ? 1ull << p : 0;
    }
    return members_have_quorum(zk, members, acked) && zk_has_quorum(zk, acked);
}

/* A leader knows new members before it proposes them, and may crash before that. */
void zk_members_seen(struct zk_run *zk, uint32_t process, int64_t version)
{
    const struct zk_epoch *epoch = zk_ledger_epoch(&zk->ledger, zxid_epoch(version));
    const struct membership *seen;
    struct membership membership = {0};
    struct server_view view;

    if (zxid_counter(version) == 0 || members_find(zk, version) != NULL || epoch == NULL ||
        !epoch->established || epoch->leader != process || !zk_view(zk, process, &view)) {
        return;
    }
    seen = view.ensemble->seen;
    if (seen != NULL && (int64_t)seen->version == version &&
        (membership_copy(&membership, seen, zk->run->mem) != ERR_OK ||
         !members_put(zk, &membership, version))) {
        zk->ledger.failed = true;
    }
}

void zk_members_kept(struct zk_run *zk, uint32_t process)
{
    struct server_view view;

    if (zk_view(zk, process, &view) && view.ensemble != NULL && view.ensemble->seen != NULL) {
        zk_members_seen(zk, process, (int64_t)view.ensemble->seen->version);
    }
}

/* The first leader gives the initial membership the version (epoch, 0), which is not a
 * transaction. */
enum zk_activation zk_members_activation(const struct zk_run *zk, uint32_t process, int64_t version)
{
    const struct zk_members *members = members_find(zk, version);
    uint64_t durable = 0;

    if (zxid_counter(version) == 0) {
        return ZK_ACTIVATION_INITIAL;
    }
    if (members == NULL) {
        return ZK_ACTIVATION_UNPROPOSED;
    }
    if (members_committed(zk, members)) {
        return ZK_ACTIVATION_COMMITTED;
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        durable |= zk_ledger_contains(&zk->ledger, zk->servers[p].durable, version) ? 1ull << p : 0;
    }
    return members_brought(zk, process, members) || zk_has_quorum_for(zk, durable, version)
               ? ZK_ACTIVATION_ADOPTED
               : ZK_ACTIVATION_PREMATURE;
}

void zk_members_trace(struct zk_run *zk, uint32_t process, int64_t version)
{
    struct zk_members *members = members_find(zk, version);

    if (zk->members_count > 1) {
        zk->members_us = sim_now(zk->run->sim);
    }
    zk->servers[process].members = version;
    if (zk_members_activation(zk, process, version) == ZK_ACTIVATION_ADOPTED) {
        ENSURE(members != NULL);
        members->adopted = true;
    }
}
