/* zk_elections.c - a part of the check `notifications`: a looking server counts the votes that it
 * has received, waits exactly as long as a better one can come, and names the true reason for its
 * choice (protocol/election/README.md).
 *
 * Safety does not depend on an election, and a repetition repairs most mistakes. So they show only
 * as a longer failover, or as an older leader.
 *
 * Exempt: runs with a Byzantine process, a duplicate id, a dropped record or a reconfiguration. */
#include "base/strings.h"
#include "protocol/election/election_table.h"
#include "protocol/election/peers_table.h"
#include "sim/world/faults.h"
#include "sim/zk/checks/zk_inspections.h"

/* The last notification of one server to another. */
struct notice {
    struct vote vote;
    enum vote_state state;
    uint32_t conn;
    uint64_t sent_us;
};

struct elections_run {
    struct notice *notices; /* by sender and receiver */
    int64_t *support;       /* by voter and candidate: the highest round of a vote for it */
};

struct elections_server {
    struct vote own, proposal; /* a negative zxid: it is no candidate */
    uint64_t round_us;         /* when it entered its round */
};

static struct notice *notice_of(const struct zk_run *zk, uint32_t from, uint32_t to)
{
    const struct elections_run *run = zk_run_state(zk, ZK_FAMILY_ELECTIONS);

    return &run->notices[from * zk->server_count + to];
}

static int64_t *support_of(const struct zk_run *zk, uint32_t voter, uint32_t candidate)
{
    const struct elections_run *run = zk_run_state(zk, ZK_FAMILY_ELECTIONS);

    return &run->support[voter * zk->server_count + candidate];
}

static struct elections_server *server_of(const struct zk_run *zk, uint32_t process)
{
    return zk_server_state(zk, ZK_FAMILY_ELECTIONS, process);
}

static bool begin(struct zk_run *zk)
{
    struct elections_run *run = zk_run_state(zk, ZK_FAMILY_ELECTIONS);
    const size_t pairs = (size_t)zk->server_count * zk->server_count;

    run->notices = mem_get_zero(zk->run->mem, sizeof(struct notice) * pairs);
    run->support = mem_get_zero(zk->run->mem, sizeof(int64_t) * pairs);
    return run->notices != NULL && run->support != NULL;
}

static bool is_exempt(const struct zk_inspection *inspection)
{
    const struct zk_run *zk = inspection->zk;

    return zk->record_dropped || zk->twin != 0 || guest_set_count(&zk->run->liars) > 0 ||
           zk->members_us != 0 || zk->first_joiner < zk->server_count ||
           inspection->server->config.standalone;
}

static bool begin_inspection(struct zk_run *zk, uint32_t process, struct zk_inspection *inspection)
{
    return zk_inspect_begin(zk, process, ZK_CHECK_NOTIFICATIONS, inspection) &&
           !is_exempt(inspection);
}

/* The others follow special rules. */
static bool is_plain_voter(const struct zk_inspection *inspection)
{
    const struct election *election = &inspection->server->election;

    return election->votes && !election->pledged && election->own.zxid >= 0 &&
           !election_is_wary(election) && election->avoided_until_us <= election->started_us;
}

static bool votes_for(const struct election_slot *slot, const struct vote *vote)
{
    const struct vote *own = &slot->current.vote;

    return slot->current.present && own->leader == vote->leader && own->zxid == vote->zxid &&
           own->epoch == vote->epoch;
}

/* Only a better vote, or a supporter that has found another leader, interrupts the final wait. So a
 * server that is not in that wait has no quorum for its proposal. */
static void judge_quorum(struct zk_run *zk, uint32_t process)
{
    struct zk_inspection inspection;
    const struct election *election;
    uint64_t voters = 0;

    if (!begin_inspection(zk, process, &inspection) || inspection.server->role != ROLE_LOOKING ||
        !is_plain_voter(&inspection) || election_is_settling(&inspection.server->election)) {
        return;
    }
    election = &inspection.server->election;
    for (uint32_t i = 0; i < election->slot_count; i++) {
        const struct election_slot *slot = &election->slots[i];
        const uint32_t voter = zk_process(zk, slot->sid);
        const uint32_t candidate = zk_process(zk, election->proposal.leader);

        if (!zk_is_server(zk, voter) || !zk_is_server(zk, candidate)) {
            continue; /* the configuration may list servers that the run lacks */
        }
        if (slot->established.present && *support_of(zk, voter, candidate) >= election->round) {
            return;
        }
        if (slot->current.state == VOTE_LOOKING && votes_for(slot, &election->proposal)) {
            voters |= UINT64_C(1) << voter;
        }
    }
    zk_inspect_require(&inspection, !zk_has_quorum(zk, voters),
                       "continues its election, although a quorum votes for its proposal");
}

static void on_send(struct zk_run *zk, const struct sim_event *event)
{
    struct wire_vote vote;
    struct span payload;
    size_t used;

    if (event->port == ZK_PORT_ELECTION && zk_is_server(zk, event->process) &&
        zk_is_server(zk, event->peer) &&
        wire_frame_next(event->bytes, WIRE_VOTE_FRAME_MAX, &payload, &used) == ERR_OK &&
        wire_vote_decode(payload, &vote) == ERR_OK) {
        *notice_of(zk, event->process, event->peer) =
            (struct notice){.vote = {.leader = vote.leader,
                                     .zxid = vote.zxid,
                                     .round = vote.election_epoch,
                                     .epoch = vote.peer_epoch},
                            .state = vote.state,
                            .conn = event->conn,
                            .sent_us = event->now_us};
        if (zk_is_server(zk, zk_process(zk, vote.leader))) {
            int64_t *round = support_of(zk, event->process, zk_process(zk, vote.leader));

            *round = MAX(*round, vote.election_epoch);
        }
        judge_quorum(zk, event->process);
    }
}

/* ---- counting ---- */

/* The vote of `sid` in the server's round, if that is its last notification and the server has read
 * it during this round, and does not pass over its candidate. Otherwise NULL. */
static const struct vote *find_vote(const struct zk_inspection *inspection, int64_t sid)
{
    const struct zk_run *zk = inspection->zk;
    const struct peer *peer = peers_find(&inspection->server->peers, sid);
    const uint32_t from = zk_process(zk, sid);
    const struct notice *notice;
    struct sim_inflow inflow;

    if (peer == NULL || peer->state != PEER_OPEN || !zk_is_server(zk, from) ||
        !sim_get_inflow(zk->run->sim, inspection->process, peer->conn, &inflow)) {
        return NULL;
    }
    notice = notice_of(zk, from, inspection->process);
    if (notice->state != VOTE_LOOKING || notice->vote.zxid < 0 ||
        notice->vote.round != inspection->server->election.round ||
        election_is_passed_over(&inspection->server->election, notice->vote.leader) ||
        notice->sent_us <= MAX(server_of(zk, inspection->process)->round_us, inflow.dialed_us) ||
        notice->conn != inflow.peer_conn || inflow.taken != inflow.sent || !inflow.peer_open ||
        !zk_inspect_is_intact(inspection, peer->conn)) {
        return NULL;
    }
    return &notice->vote;
}

static void inspect_votes(const struct zk_inspection *inspection, const struct election *election)
{
    for (uint32_t i = 0; i < election->slot_count; i++) {
        const struct election_slot *slot = &election->slots[i];
        const struct vote *vote = find_vote(inspection, slot->sid);

        if (vote != NULL) {
            zk_inspect_require(
                inspection,
                !election_is_better(election->ensemble.committed, vote, &election->proposal),
                "has not adopted a better vote");
            zk_inspect_require(inspection,
                               slot->current.present && slot->current.vote.leader == vote->leader,
                               "has not counted a vote");
        }
    }
}

/* Could this voter still send a better vote than `vote`? */
static bool may_object(const struct server *server, const struct election_slot *slot,
                       const struct vote *vote)
{
    return slot->sid != server->election.sid && !votes_for(slot, vote);
}

static void inspect_settling(const struct zk_inspection *inspection,
                             const struct election *election)
{
    bool awaits = false;

    for (uint32_t i = 0; i < election->slot_count; i++) {
        const struct peer *peer = peers_find(&inspection->server->peers, election->slots[i].sid);

        awaits =
            awaits || (may_object(inspection->server, &election->slots[i], &election->proposal) &&
                       (peer == NULL || peer->state != PEER_IDLE || !peer->absent));
    }
    zk_inspect_require(inspection, awaits, "waits for a better vote, although none can come");
}

void zk_elections_inspect(const struct zk_inspection *inspection)
{
    const struct election *election = &inspection->server->election;

    if (inspection->server->role != ROLE_LOOKING || is_exempt(inspection)) {
        return;
    }
    if (inspection->is_complete && is_plain_voter(inspection)) {
        inspect_votes(inspection, election);
    }
    /* The step that begins an election leaves this question to the next one. */
    if (election_is_settling(election) &&
        inspection->server->metrics.now_us > election->started_us) {
        inspect_settling(inspection, election);
    }
}

/* ---- changes of the vote ---- */

static void on_looking(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct vote own = {
        .leader = zk_sid(zk, process), .zxid = (int64_t)effect->b, .epoch = (int64_t)effect->c};

    *server_of(zk, process) =
        (struct elections_server){.own = own, .proposal = own, .round_us = sim_now(zk->run->sim)};
}

static const char *name_advantage(const struct vote *vote, const struct vote *before)
{
    if (vote->epoch != before->epoch) {
        return "larger epoch";
    }
    if (vote->zxid != before->zxid) {
        return "larger zxid";
    }
    return vote->leader != before->leader ? "larger id" : "own vote";
}

static void on_vote(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct elections_server *own = server_of(zk, process);
    const struct vote vote = {.leader = (int64_t)effect->a,
                              .zxid = (int64_t)effect->b,
                              .epoch = (int64_t)(effect->c & UINT32_MAX)};
    struct zk_inspection inspection;

    if (span_has_prefix(effect->bytes, "new round")) {
        own->round_us = sim_now(zk->run->sim);
        own->proposal = own->own;
    }
    if (own->own.zxid >= 0 && !zk_is_weightless(zk, process) &&
        begin_inspection(zk, process, &inspection)) {
        zk_inspect_require(
            &inspection, zk_inspect_contains(effect->bytes, name_advantage(&vote, &own->proposal)),
            "logs a false reason for its vote");
    }
    own->proposal = vote;
}

/* ---- the end of an election ---- */

/* `why` is "unopposed", or names the best candidate that has lost. */
static void judge_decision(const struct zk_inspection *inspection, struct span why)
{
    const struct server *server = inspection->server;
    const struct election *election = &server->election;

    zk_inspect_require(inspection,
                       reason_of(why) == REASON_ELECTED_UNOPPOSED ||
                           (zk_inspect_contains(why, " than server ") &&
                            !zk_inspect_contains(why, " than server 0")),
                       "logs a false reason for the result of its election");
    /* A leader that is a quorum by itself may already have cleared its table of votes. */
    if (server->metrics.now_us >= election->settled_us ||
        zk_has_quorum(inspection->zk, UINT64_C(1) << inspection->process)) {
        return;
    }
    for (uint32_t i = 0; i < election->slot_count; i++) {
        const struct peer *peer = peers_find(&server->peers, election->slots[i].sid);

        zk_inspect_require(inspection,
                           !may_object(server, &election->slots[i], &election->current) ||
                               (peer != NULL && peer->absent && peer->state != PEER_OPEN),
                           "does not wait for the vote of a server that it can reach");
    }
}

static void on_elected(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const enum reason reason = reason_of(effect->bytes);
    struct zk_inspection inspection;

    for (uint32_t p = 0; p < zk->server_count; p++) {
        if (p != process && begin_inspection(zk, p, &inspection)) {
            inspection.is_complete = sim_waiting_effect(zk->run->sim, p, 0) == NULL;
            zk_elections_inspect(&inspection);
        }
    }
    if (!begin_inspection(zk, process, &inspection) ||
        inspection.server->election.state == VOTE_LOOKING ||
        inspection.server->election.round != (int64_t)effect->b) {
        return; /* the same step has begun another election */
    }
    zk_inspect_require(&inspection,
                       inspection.server->election.found_established ==
                           (reason == REASON_ELECTED_ESTABLISHED),
                       "misjudges whether the others already follow its leader");
    if (reason == REASON_NONE || reason == REASON_ELECTED_UNOPPOSED) {
        judge_decision(&inspection, effect->bytes);
    }
}

/* Clients stay connected while a quorum elects a leader. */
static void on_disconnects(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct zk_inspection inspection;
    uint64_t voters = UINT64_C(1) << process;

    if (zk->servers[process].role != ROLE_LOOKING || reason_of(effect->bytes) != REASON_NO_LEADER ||
        !begin_inspection(zk, process, &inspection) || !is_plain_voter(&inspection) ||
        inspection.server->role != ROLE_LOOKING || inspection.server->kept_leader != -1) {
        return;
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        voters |= find_vote(&inspection, zk_sid(zk, p)) != NULL ? UINT64_C(1) << p : 0;
    }
    zk_inspect_require(&inspection, !zk_has_quorum(zk, voters),
                       "disconnects its clients, although a quorum takes part in its election");
}

const struct zk_family zk_elections_family = {
    .checks = ZK_CHECK_BIT(NOTIFICATIONS),
    .run_bytes = sizeof(struct elections_run),
    .server_bytes = sizeof(struct elections_server),
    .begin = begin,
    .on_peer_send = on_send,
    .on_trace = {[TRACE_LOOKING] = on_looking,
                 [TRACE_VOTE] = on_vote,
                 [TRACE_ELECTED] = on_elected,
                 [TRACE_DISCONNECTS] = on_disconnects},
};
