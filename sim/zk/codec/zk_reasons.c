/* zk_reasons.c - matches the `why` of a trace event against the text in a scenario file. */
#include "protocol/reason.h"
#include "sim/zk/zk_tables.h"

/* The sentences of release 0.2 that have been reworded. Scenario files may quote them, so this
 * table never changes. */
static const char *const released[REASON_COUNT] = {
    [REASON_NOT_A_MEMBER] = "not a member of the ensemble",
    [REASON_EPOCH_EXHAUSTED] = "there is no epoch left",
    [REASON_ZXID_ROLLOVER] = "the counter of the zxid is used up: a new epoch is needed",
    [REASON_DISCOVERY_TIMEOUT] = "no quorum of followers came in time",
    [REASON_EPOCH_ACK_TIMEOUT] = "no quorum acknowledged the epoch in time",
    [REASON_SYNC_TIMEOUT] = "no quorum synchronised in time",
    [REASON_EPOCH_ACK_IMPOSSIBLE] = "no quorum can promise the epoch any more",
    [REASON_VOTER_LEFT] = "a voter has left it, and no quorum came",
    [REASON_VOTER_EPOCH_HIGHER] = "a voter has accepted a later epoch",
    [REASON_QUORUM_LOST] = "lost its quorum of followers",
    [REASON_LEADER_DISK_STALLED] = "its own disk does not answer",
    [REASON_RECONFIG_DEMOTED] = "the new configuration does not let it lead",
    [REASON_RECONFIG_HANDED_OVER] = "another server leads by the new configuration",
    [REASON_HAND_OVER] = "hands over to another server",
    [REASON_LEADER_DOWN] = "the elected leader is gone",
    [REASON_LEADER_TIMEOUT] = "the leader was silent for too long",
    [REASON_EXPECTED_LEADERINFO] = "the leader did not answer with LEADERINFO",
    [REASON_LEADER_EPOCH_LOWER] = "the leader's epoch is older than the one accepted",
    [REASON_LEADER_EPOCH_IMPLAUSIBLE] = "the leader names an epoch that no election has reached",
    [REASON_EXPECTED_SYNC] = "the leader did not begin to synchronise",
    [REASON_EXPECTED_SNAP] = "the leader does not send its tree, and the log cannot be truncated",
    [REASON_LINEAGE_DIFFERS] =
        "its zxids may name other transactions than the leader's, so it needs a snapshot",
    [REASON_TRUNC_OUT_OF_RANGE] = "the leader asks to truncate to what is not in the log",
    [REASON_TRUNC_FAILED] = "the log cannot be truncated to where the leader wants it",
    [REASON_SNAP_BAD_ZXID] = "the leader's snapshot is of no epoch that has been led",
    [REASON_SNAP_BAD_SIGNATURE] = "the leader's snapshot does not end as it should",
    [REASON_SNAP_NO_MEMORY] = "out of memory for the leader's tree",
    [REASON_NEWLEADER_UNEXPECTED] = "NEWLEADER of another epoch",
    [REASON_UPTODATE_UNEXPECTED] = "UPTODATE before NEWLEADER",
    [REASON_PROPOSAL_OUT_OF_ORDER] = "a proposal does not follow the one before it",
    [REASON_PROPOSAL_MALFORMED] = "a proposal is malformed",
    [REASON_PROPOSAL_NO_MEMORY] = "out of memory for a proposal",
    [REASON_COMMIT_OUT_OF_ORDER] = "a commit does not name the oldest proposal",
    [REASON_LEADER_PACKET_UNEXPECTED] = "unexpected packet of the leader",
    [REASON_LEADER_PACKET_MALFORMED] = "the leader's stream is malformed",
    [REASON_LEADER_REVALIDATE_MALFORMED] = "malformed REVALIDATE",
    [REASON_ACTIVATE_MALFORMED] = "malformed activation of a configuration",
    [REASON_ACTIVATE_NOT_RECONFIG] = "the leader activates what is no configuration",
    [REASON_LEADER_CONFIG_OLDER] = "the leader's configuration is older than the one in force",
    [REASON_CONFIG_CHANGES_ROLE] = "the configuration gives it another role or leader",
    [REASON_RECONFIG_NEW_ROLE] = "a reconfiguration gives it another role",
    [REASON_RECONFIG_NEW_LEADER] = "a reconfiguration makes another server the leader",
    [REASON_OBSERVER_PROMOTED] = "this observer is to get a vote, and has to log from now on",
    [REASON_MEMBERS_NO_MEMORY] = "out of memory for the members of the ensemble",
    [REASON_CONFIG_WRITE_FAILED] = "its configuration files cannot be written",
    [REASON_RESTORE] = "a snapshot is restored",
    [REASON_EXPECTED_LEARNER_INFO] = "does not say who it is",
    [REASON_LEARNER_PROTOCOL_OLD] = "speaks a protocol older than ZooKeeper 3.4",
    [REASON_LEARNER_CONFIG_NEWER] = "has a newer configuration than the leader",
    [REASON_LEARNER_CONFIG_STALE] = "does not know the configuration in force",
    [REASON_LEARNER_INFO_INVALID] = "claims the leader's own id or a negative epoch",
    [REASON_LEARNER_EPOCH_IMPLAUSIBLE] = "claims an epoch that no election has reached",
    [REASON_LEARNER_NOT_OBSERVER] = "only observers are served here",
    [REASON_LEARNER_RECONNECTED] = "the same server connected again",
    [REASON_LEARNER_AHEAD] = "has a later history than the leader",
    [REASON_OBSERVER_AHEAD] = "is ahead of this follower",
    [REASON_EXPECTED_ACKEPOCH] = "expected ACKEPOCH",
    [REASON_EXPECTED_NEWLEADER_ACK] = "expected the ACK of NEWLEADER",
    [REASON_ACK_NOT_PROPOSED] = "acknowledged what was never proposed",
    [REASON_PING_MALFORMED] = "malformed PING",
    [REASON_REQUEST_MALFORMED] = "malformed REQUEST",
    [REASON_REVALIDATE_MALFORMED] = "malformed REVALIDATE",
    [REASON_CONFIRM_MALFORMED] = "malformed CONFIRM",
    [REASON_LEARNER_PACKET_UNEXPECTED] = "unexpected packet",
    [REASON_LEARNER_PACKET_EARLY] = "spoke out of turn",
    [REASON_LEARNER_PACKET_TOO_LONG] = "longer than its limit",
    [REASON_LEARNER_PACKET_MALFORMED] = "malformed",
    [REASON_LEARNER_TIMEOUT] = "was silent for too long",
    [REASON_ACK_TIMEOUT] = "acknowledges too late",
    [REASON_LEARNER_TOO_FAR_BEHIND] = "is too far behind what the others have committed",
    [REASON_OBSERVER_TOO_SLOW] = "reads too slowly",
    [REASON_TOO_MANY_SNAPS] = "too many snapshots are being sent",
    [REASON_TOO_MANY_DIFFS] = "too many diffs are being sent",
    [REASON_SNAP_SEND_FAILED] = "the tree could not be streamed",
    [REASON_LOG_SCAN_GAP] = "the log files ended before the history in memory",
    [REASON_LOG_SCAN_TIMEOUT] = "the log files do not answer",
    [REASON_LEADER_CHANGING] = "another server leads from now on",
    [REASON_TOO_MANY_SYNCS] = "too many syncs are waiting",
    [REASON_TOO_MANY_REVALIDATIONS] = "too many sessions are asked of",
    [REASON_TOO_MANY_REQUESTS] = "sends more than this server can keep",
    [REASON_CONFIRM_UNAVAILABLE] = "sends heartbeats that cannot be confirmed",
    [REASON_TOO_MANY_HANDSHAKES] = "too many connections without an opening message",
    [REASON_TOO_MANY_UNKNOWN_IDS] = "too many unknown ids",
    [REASON_PEER_USES_TLS] =
        "it speaks TLS, and this server does not: set sslQuorum=true here, too",
    [REASON_HANDSHAKE_VERSION] = "unknown version of the opening message",
    [REASON_HANDSHAKE_LENGTH] = "length in the opening message",
    [REASON_HANDSHAKE_MALFORMED] = "malformed opening message",
    [REASON_HANDSHAKE_TIMEOUT] = "no opening message in time",
    [REASON_NOTIFICATION_LENGTH] = "length of a notification",
    [REASON_NEW_CLIENT_PORT_BIND] = "the client port that a reconfiguration wants cannot be bound",
    [REASON_ELECTED_UNOPPOSED] = "a quorum votes for it, no other candidate",
    [REASON_ELECTED_IN_ROUND] = "a quorum of this round has this leader",
    [REASON_ELECTED_ESTABLISHED] = "joins an established leader",
    [REASON_ELECTED_COMPLETES_QUORUM] = "this leader lacks nobody else",
    [REASON_ELECTED_BY_RECONFIG] = "named by a reconfiguration",
};

/* The same for release 0.7. */
static const char *const released_later[REASON_COUNT] = {
    [REASON_VOTER_LEFT] =
        "a voter no longer supports this leader, and no quorum of followers has connected",
};

bool zk_trace_text_matches(struct span bytes, struct span text)
{
    enum reason reason = reason_of(bytes);
    size_t detail = reason_text(reason).len + sizeof(": ") - 1;

    if (reason == REASON_NONE) {
        return false;
    }
    if (bytes.len > detail && span_equal(span_make(bytes.at + detail, bytes.len - detail), text)) {
        return true; /* release 0.2 reported only the detail */
    }
    return span_is(text, reason_code(reason)) ||
           (released[reason] != NULL && span_is(text, released[reason])) ||
           (released_later[reason] != NULL && span_is(text, released_later[reason]));
}
