/* server_attempt.c - when a server gives up an attempt, and what the next election learns from it.
 *
 * An attempt lasts from the end of an election until the server serves. zab_learner.c and
 * zab_leader.c end it when their own connections are silent. This file uses what only the election
 * port shows:
 *
 * - The elected leader does not lead.
 * - The attempt is overdue, and a quorum could form without its slow end.
 *
 * Servers that serve send no notification unless they are asked, and LOOKING servers repeat theirs.
 * So a server announces an overdue attempt by repeating its own, and from then on takes any
 * notification for a sign that its sender does not serve either. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/server/server_state.h"
#include "protocol/zab/zab_peer.h"

/* A vote that is this late was probably not in transit at the end of the election. */
constexpr uint64_t VOTE_TRANSIT_US = 1'000'000;

void server_attempt_on_look(struct server *server, uint64_t now_us)
{
    /* A former leader may be unable to receive, and then cannot reconnect. Its followers need its
     * repeated vote to notice that (attempt_find_defect). */
    const bool led = server->election.state == VOTE_LEADING;

    if (server->election.attempts == 0) {
        peers_allow_time(&server->peers, now_us, led ? 2 * VOTE_TRANSIT_US : VOTE_TRANSIT_US / 2);
    }
}

void server_attempt_begin(struct server *server, uint64_t now_us)
{
    const uint32_t timeouts = election_get_timeouts(&server->election, server->follows);
    const uint64_t patience_us = server->election.timing.patience_us;
    /* The votes that show another quorum then arrive before the patience ends. */
    const uint64_t margin_us = MIN(config_us(server->config.notification_max_ms), patience_us / 2);
    /* A slow attempt may be the only one that can succeed, so each candidate loses at most one. */
    const bool may_be_overdue = server->election.votes && timeouts == 0;

    ENSURE(server->phase == SERVER_JOINING);
    server->learner.timeouts = timeouts;
    server->attempt = (struct server_attempt){
        .due_us = may_be_overdue ? now_us + patience_us - margin_us : WAKE_NEVER};
}

/* ---- the elected leader does not lead ---- */

static bool attempt_votes_have_arrived(const struct server *server, uint64_t now_us)
{
    return now_us - server->role_us >= election_back_off_us(&server->election, VOTE_TRANSIT_US);
}

/* A server that can send but not receive may win an election without ever learning it, and then
 * repeats its vote. One that has stepped down votes long before its close arrives on a slow link.
 * (Apache's followers wait until initLimit.) A follower first completes the work of its disk. */
static enum reason attempt_find_defect(const struct server *server, uint64_t now_us,
                                       const struct wire_vote *notice)
{
    const enum zab_learner_phase phase = server->learner.phase;
    const int64_t round = server->election.current.round; /* -1: named by a reconfiguration */

    if (notice->state != VOTE_LOOKING || server->learner.throttled) {
        return REASON_NONE;
    }
    if (phase == LEARNER_CONNECT && notice->leader != server->follows &&
        notice->election_epoch == round) {
        return REASON_LEADER_CHANGED_VOTE; /* it has seen a better candidate at the last moment */
    }
    if (round != -1 && notice->election_epoch > round) {
        return REASON_LEADER_LOOKING;
    }
    /* A leader that has responded may still resend its last vote on a new connection. */
    if (phase <= LEARNER_REGISTER && attempt_votes_have_arrived(server, now_us)) {
        return REASON_LEADER_LOOKING;
    }
    return REASON_NONE;
}

/* ---- another quorum ---- */

void server_attempt_on_time(struct server *server, struct fx *fx, const struct input *in)
{
    if (in->mono_us < server_attempt_wake_us(server)) {
        return;
    }
    server->attempt.due_us = WAKE_NEVER;
    server->attempt.overdue = true;
    election_announce(&server->election);
    server_after_election(server, fx, in);
}

uint64_t server_attempt_wake_us(const struct server *server)
{
    return server->phase == SERVER_JOINING ? server->attempt.due_us : WAKE_NEVER;
}

/* Is this server still without the connections that its role needs, although the voters have had
 * time to make them? A follower's wait grows, because its login may be slow. In a contested
 * election nobody waits, because the next candidate's turn would be over by then. */
static bool attempt_is_unconnected(const struct server *server, uint64_t now_us)
{
    const bool contested = election_is_contested(&server->election);

    if (server->role == ROLE_LEADING) {
        return server->leader.phase == LEADER_DISCOVERY && !server->leader.login_pending &&
               (contested || now_us - server->role_us >= VOTE_TRANSIT_US);
    }
    return server->election.votes && server->learner.phase == LEARNER_CONNECT &&
           (contested || attempt_votes_have_arrived(server, now_us));
}

/* A server need not wait until it is overdue if it has no connection to show for its attempt, or if
 * the others' reports have led it back to a candidate that it passes over. Only a later `round`
 * counts for the first, which a server that cannot receive never reaches. */
static bool attempt_is_doubtful(const struct server *server, uint64_t now_us, int64_t round)
{
    return (round > server->election.round && attempt_is_unconnected(server, now_us)) ||
           election_is_passed_over(&server->election, server->follows);
}

/* Early in an attempt, a report may be the reply to this server's last vote. */
static bool attempt_shows_waiting(const struct server *server, uint64_t now_us,
                                  const struct wire_vote *notice)
{
    return server->attempt.overdue || (notice->state == VOTE_LOOKING &&
                                       attempt_is_doubtful(server, now_us, notice->election_epoch));
}

static struct acks attempt_waiting_except(const struct server *server, struct acks slow)
{
    return (struct acks){.committed = server->attempt.waiting.committed & ~slow.committed,
                         .seen = server->attempt.waiting.seen & ~slow.seen};
}

/* A leader's slow ends are the connected learners that have not completed its present phase. */
static struct acks attempt_others_of_leader(const struct server *server)
{
    const struct zab_leader *leader = &server->leader;
    const enum zab_peer_phase done = leader->phase == LEADER_DISCOVERY   ? ZAB_PEER_INFO
                                     : leader->phase == LEADER_EPOCH_ACK ? ZAB_PEER_ACKED
                                                                         : ZAB_PEER_READY;
    struct acks others =
        attempt_waiting_except(server, zab_leader_bits(leader, ZAB_PEER_INFO, false));

    acks_join(&others, zab_leader_bits(leader, done, false));
    return others;
}

/* A follower's slow end is its leader. If it waits for its own disk, no other leader would help. */
static bool attempt_has_alternative(const struct server *server)
{
    const struct ensemble *ensemble = &server->members.ensemble;
    struct acks others;

    if (server->role == ROLE_LEADING) {
        return ensemble_has_quorum(ensemble, attempt_others_of_leader(server));
    }
    others = attempt_waiting_except(server, ensemble_bits(ensemble, server->follows));
    acks_join(&others, ensemble_bits(ensemble, server->config.own_id));
    return !server->learner.throttled && ensemble_has_quorum(ensemble, others);
}

/* The server no longer reports its role, because the sender would otherwise join it. */
static void attempt_give_up(struct server *server, enum reason why)
{
    if (server->role == ROLE_LEADING) {
        zab_leader_retire(&server->leader, why);
    } else {
        zab_learner_give_up(&server->learner, why);
    }
    election_rest(&server->election);
}

void server_attempt_on_notification(struct server *server, uint64_t now_us, int64_t from,
                                    const struct wire_vote *notice)
{
    enum reason why = REASON_NONE;

    if (server->phase != SERVER_JOINING) {
        return;
    }
    if (from == server->follows) {
        why = server->role == ROLE_FOLLOWING ? attempt_find_defect(server, now_us, notice) : why;
    } else if (attempt_shows_waiting(server, now_us, notice)) {
        acks_join(&server->attempt.waiting, ensemble_bits(&server->members.ensemble, from));
        acks_join(&server->attempt.waiting, election_find_later_voters(&server->election));
        why = attempt_has_alternative(server) ? REASON_OTHER_QUORUM_WAITS : why;
    }
    if (why != REASON_NONE) {
        attempt_give_up(server, why);
    }
}

/* ---- the end of a role ---- */

/* Did the role end because a peer was slow or silent? More patience might then have helped. */
static bool attempt_has_timed_out(const struct server *server, enum reason why)
{
    return why == REASON_LEADER_TIMEOUT || why == REASON_LEADER_CONNECT_TIMEOUT ||
           (why == REASON_OTHER_QUORUM_WAITS && server->attempt.overdue);
}

/* A leader that is down or has changed its vote is no candidate anyway. The remaining reasons are
 * about the follower's own data or disk. */
static bool attempt_has_lost_leader(enum reason why)
{
    return why == REASON_LEADER_REFUSES || why == REASON_LEADER_LOOKING ||
           why == REASON_LEADER_CLOSED || why == REASON_LEADER_TIMEOUT ||
           why == REASON_LEADER_CONNECT_TIMEOUT;
}

/* A candidate is passed over only for a quorum without it. Otherwise it may be needed, or may have
 * failed only because it did not hear all of the voters that this server heard. */
void server_attempt_end(struct server *server, enum reason why)
{
    struct election *election = &server->election;

    if (server->phase != SERVER_JOINING) {
        return;
    }
    if (attempt_has_timed_out(server, why)) {
        election_count_timeout(election, server->follows);
    }
    if (server->role == ROLE_FOLLOWING &&
        (why == REASON_OTHER_QUORUM_WAITS ||
         (attempt_has_lost_leader(why) &&
          election_has_quorum_without(election, server->follows)))) {
        election_pass_over(election, server->follows);
    }
}
