/* zk_learners.c - the check `leader-kept`: a learner stays with a leader that is still leading, and
 * neither of them has to reject the other's packets.
 *
 * Exempt: syncLimit and two ticks after a fault between the two, or after a change of the
 * membership. For rejected packets, runs with a Byzantine process. */
#include "sim/zk/checks/zk_checks.h"

/* Clocks that are off by 10% are no excuse, since every timeout of the protocol allows for that. A
 * reconfiguration may force a follower to leave. It must leave when the leader has dropped it,
 * perhaps because of acknowledgements that were delayed by an earlier fault. */
bool zk_must_keep_leader(const struct zk_run *zk, uint32_t process)
{
    uint32_t leader = zk_leader_of(zk, process);

    return zk->servers[process].role == ROLE_FOLLOWING && zk_is_server(zk, leader) &&
           zk->servers[leader].role == ROLE_LEADING &&
           zk_is_well_for(zk, zk->members_us, zk_recovery_us(zk)) &&
           zk_is_well_for(zk, zk_learner_well_us(zk, process, leader), zk_recovery_us(zk));
}

static void check_leader_kept(struct zk_run *zk, uint32_t process)
{
    uint32_t leader = zk_leader_of(zk, process);
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (!zk_must_keep_leader(zk, process)) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text,
                "%s stops following %s, although that server is still the leader and there was no "
                "recent fault",
                sim_name(zk->run->sim, process), sim_name(zk->run->sim, leader));
    zk_fail(zk, ZK_CHECK_LEADER_KEPT, &text);
}

/* A correct follower never leaves, so the end of the run samples whether that would be reported. */
static void finish_server(struct zk_run *zk, uint32_t process)
{
    if (zk->servers[process].role == ROLE_FOLLOWING) {
        zk_meets(zk, ZK_CHECK_LEADER_KEPT, zk_must_keep_leader(zk, process));
    }
}

/* ---- packets that servers reject ---- */

/* Reasons for leaving a leader whose packets are inconsistent, which no correct leader causes. */
const enum reason zk_byzantine_leader_reasons[] = {
    REASON_PROPOSAL_OUT_OF_ORDER,   REASON_COMMIT_OUT_OF_ORDER, REASON_PROPOSAL_MALFORMED,
    REASON_NEWLEADER_UNEXPECTED,    REASON_UPTODATE_UNEXPECTED, REASON_LEADER_PACKET_UNEXPECTED,
    REASON_LEADER_PACKET_MALFORMED, REASON_SNAP_MALFORMED,      REASON_SNAP_BAD_SIGNATURE,
    REASON_TRUNC_OUT_OF_RANGE,      REASON_EXPECTED_SYNC,       REASON_NONE,
};
/* The corresponding reasons for dropping a learner. */
const enum reason zk_byzantine_learner_reasons[] = {
    REASON_ACK_NOT_PROPOSED,         REASON_EXPECTED_ACKEPOCH,
    REASON_EXPECTED_NEWLEADER_ACK,   REASON_CONFIRM_MALFORMED,
    REASON_PING_MALFORMED,           REASON_REQUEST_MALFORMED,
    REASON_REVALIDATE_MALFORMED,     REASON_LEARNER_PACKET_UNEXPECTED,
    REASON_LEARNER_PACKET_EARLY,     REASON_LEARNER_PACKET_TOO_LONG,
    REASON_LEARNER_PACKET_MALFORMED, REASON_NONE,
};

static void check_not_byzantine(struct zk_run *zk, uint32_t process, int64_t other, struct span why,
                                const enum reason *reasons)
{
    enum reason reason = reason_of(why);
    char buffer[ZK_WORDS_MAX];
    struct text text;

    zk_meets(zk, ZK_CHECK_LEADER_KEPT, true);
    for (; *reasons != REASON_NONE; reasons++) {
        if (reason == *reasons) {
            text_init(&text, buffer, sizeof(buffer));
            text_format(&text, "%s disconnects from ", sim_name(zk->run->sim, process));
            zk_text_server(zk, &text, other);
            text_str(&text, " because of a protocol error, although no process is Byzantine: ");
            text_span(&text, why);
            zk_fail(zk, ZK_CHECK_LEADER_KEPT, &text);
            return;
        }
    }
}

static void on_retired(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_server *server = &zk->servers[process];

    check_leader_kept(zk, process);
    if ((server->role == ROLE_FOLLOWING || server->role == ROLE_OBSERVING) &&
        guest_set_count(&zk->run->liars) == 0) {
        check_not_byzantine(zk, process, server->follows, effect->bytes,
                            zk_byzantine_leader_reasons);
    }
}

static void on_refused(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    if (zk_is_server(zk, process) && zk->servers[process].role == ROLE_LEADING &&
        guest_set_count(&zk->run->liars) == 0) {
        check_not_byzantine(zk, process, (int64_t)effect->a, effect->bytes,
                            zk_byzantine_learner_reasons);
    }
}

const struct zk_family zk_learners_family = {
    .checks = ZK_CHECK_BIT(LEADER_KEPT),
    .finish_server = finish_server,
    .on_trace = {[TRACE_RETIRED] = on_retired, [TRACE_PEER_REFUSED] = on_refused},
};
