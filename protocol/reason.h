/* reason.h - why a server leaves its role, drops a peer or a client, ends an election or halts.
 *
 * X(NAME, "code", "sentence") declares each reason once. The code is stable: scenario files and
 * scripts may rely on it. The sentence is for people, and may be reworded. A trace event or FX_HALT
 * carries the sentence in its bytes, optionally followed by ": " and a detail. Code that needs the
 * meaning calls reason_of, and never compares the text itself. */
#ifndef PROTOCOL_REASON_H
#define PROTOCOL_REASON_H

#include "base/span.h"

#define REASON_MAP(X)                                                                              \
    /* Why a leader steps down (TRACE_RETIRED). */                                                 \
    X(NOT_A_MEMBER, "not-a-member", "this server is not a member of the ensemble")                 \
    X(EPOCH_EXHAUSTED, "epoch-exhausted", "the epoch has reached its maximum value")               \
    X(ZXID_ROLLOVER, "zxid-rollover",                                                              \
      "the zxid counter has reached its maximum, so a new epoch is needed")                        \
    X(QUORUM_PORT_BIND, "quorum-port-bind", "the quorum port cannot be bound")                     \
    X(DISCOVERY_TIMEOUT, "discovery-timeout", "no quorum of followers connected within initLimit") \
    X(EPOCH_ACK_TIMEOUT, "epoch-ack-timeout",                                                      \
      "no quorum acknowledged the new epoch within initLimit")                                     \
    X(SYNC_TIMEOUT, "sync-timeout",                                                                \
      "no quorum has synchronised, and no transfer has made progress within initLimit")            \
    X(EPOCH_ACK_IMPOSSIBLE, "epoch-ack-impossible",                                                \
      "too many voters reconnected after accepting the new epoch, so another epoch is needed")     \
    X(VOTER_LEFT, "voter-left", "no quorum of followers has connected in time after its election") \
    X(VOTER_EPOCH_HIGHER, "voter-epoch-higher",                                                    \
      "a voter has accepted a higher epoch than the leader's")                                     \
    X(LEADER_EMPTY, "leader-empty", "this server has no data, and another voter has a history")    \
    X(QUORUM_LOST, "quorum-lost", "the leader lost its quorum of followers")                       \
    X(FOLLOWERS_SILENT, "followers-silent",                                                        \
      "the followers that a quorum needs have sent nothing for their terrarium.leaderSilenceMs")   \
    X(LEADER_DISK_STALLED, "leader-disk-stalled",                                                  \
      "the leader's transaction log has been stalled for longer than syncLimit")                   \
    X(RECONFIG_DEMOTED, "reconfig-demoted",                                                        \
      "the new configuration does not allow this server to lead")                                  \
    X(RECONFIG_HANDED_OVER, "reconfig-handed-over",                                                \
      "leadership passed to another server after a reconfiguration")                               \
    X(HAND_OVER, "hand-over", "the leader is handing over to another server")                      \
    /* Why a follower or observer leaves its leader (TRACE_RETIRED). */                            \
    X(LEADER_NOT_A_MEMBER, "leader-not-a-member",                                                  \
      "the elected leader is not a member of the ensemble")                                        \
    X(LEADER_REFUSES, "leader-refuses", "the leader does not accept connections")                  \
    X(LEADER_CONNECT_TIMEOUT, "leader-connect-timeout", "the leader could not be reached in time") \
    X(LEADER_DOWN, "leader-down",                                                                  \
      "the elected leader is unreachable on its quorum and election ports")                        \
    X(LEADER_CHANGED_VOTE, "leader-changed-vote",                                                  \
      "the elected leader has voted for another server")                                           \
    X(LEADER_LOOKING, "leader-looking",                                                            \
      "the elected leader is still looking, so it probably does not receive the votes")            \
    X(OTHER_QUORUM_WAITS, "other-quorum-waits", /* of a new leader, too */                         \
      "this server does not serve yet, and enough other voters are waiting to form a quorum")      \
    X(LEADER_CLOSED, "leader-closed", "the leader closed the connection")                          \
    X(OBSERVER_MASTER_CLOSED, "observer-master-closed",                                            \
      "the observer master closed the connection")                                                 \
    X(LEADER_SILENT, "leader-silent", "the leader has sent nothing for terrarium.leaderSilenceMs") \
    X(LEADER_TIMEOUT, "leader-timeout",                                                            \
      "the connection to the leader timed out (syncLimit, or at most initLimit before serving)")   \
    X(EXPECTED_LEADERINFO, "expected-leaderinfo",                                                  \
      "the leader did not respond with a valid LEADERINFO")                                        \
    X(LEADER_EPOCH_LOWER, "leader-epoch-lower",                                                    \
      "the leader's epoch is lower than this server's acceptedEpoch")                              \
    X(LEADER_EPOCH_IMPLAUSIBLE, "leader-epoch-implausible",                                        \
      "the leader sent an implausibly high epoch")                                                 \
    X(EXPECTED_SYNC, "expected-sync",                                                              \
      "the leader did not start synchronisation with DIFF, TRUNC or SNAP")                         \
    X(EXPECTED_SNAP, "expected-snap",                                                              \
      "this server needs a snapshot because its log cannot be truncated, but the leader did not "  \
      "send SNAP")                                                                                 \
    X(LINEAGE_DIFFERS, "lineage-differs",                                                          \
      "this server may have different transactions than the leader under the same zxids, so it "   \
      "needs a snapshot")                                                                          \
    X(TRUNC_OUT_OF_RANGE, "trunc-out-of-range",                                                    \
      "the leader sent TRUNC with a zxid that is outside this server's log")                       \
    X(TRUNC_FAILED, "trunc-failed",                                                                \
      "the log cannot be truncated to the zxid that the leader requested")                         \
    X(SNAP_BAD_ZXID, "snap-bad-zxid",                                                              \
      "the zxid of the leader's snapshot is negative or from a future epoch")                      \
    X(SNAP_MALFORMED, "snap-malformed", "the leader's snapshot is malformed")                      \
    X(SNAP_BAD_SIGNATURE, "snap-bad-signature",                                                    \
      "the leader's snapshot does not end with the expected signature")                            \
    X(SNAP_NO_MEMORY, "snap-no-memory", "out of memory while receiving the leader's snapshot")     \
    X(NEWLEADER_UNEXPECTED, "newleader-unexpected",                                                \
      "the leader sent NEWLEADER for the wrong epoch or at the wrong time")                        \
    X(UPTODATE_UNEXPECTED, "uptodate-unexpected",                                                  \
      "the leader sent an UPTODATE that does not follow a NEWLEADER")                              \
    X(PROPOSAL_OUT_OF_ORDER, "proposal-out-of-order",                                              \
      "the leader sent a proposal out of zxid order")                                              \
    X(PROPOSAL_MALFORMED, "proposal-malformed", "the leader sent a malformed proposal")            \
    X(PROPOSAL_NO_MEMORY, "proposal-no-memory", "out of memory while receiving a proposal")        \
    X(COMMIT_OUT_OF_ORDER, "commit-out-of-order",                                                  \
      "the leader sent a commit that does not match the oldest pending proposal")                  \
    X(LEADER_PACKET_UNEXPECTED, "leader-packet-unexpected",                                        \
      "the leader sent a packet of an unexpected type")                                            \
    X(LEADER_PACKET_MALFORMED, "leader-packet-malformed", "the leader sent a malformed packet")    \
    X(LEADER_REVALIDATE_MALFORMED, "leader-revalidate-malformed",                                  \
      "the leader sent a malformed REVALIDATE")                                                    \
    X(ACTIVATE_MALFORMED, "activate-malformed",                                                    \
      "the leader sent a malformed COMMITANDACTIVATE or INFORMANDACTIVATE")                        \
    X(ACTIVATE_NOT_RECONFIG, "activate-not-reconfig",                                              \
      "the leader tried to activate a transaction that is not a reconfiguration")                  \
    X(LEADER_CONFIG_MALFORMED, "leader-config-malformed",                                          \
      "the leader's configuration is malformed")                                                   \
    X(LEADER_CONFIG_OLDER, "leader-config-older",                                                  \
      "the leader's configuration is older than this server's")                                    \
    X(CONFIG_CHANGES_ROLE, "config-changes-role",                                                  \
      "the leader's configuration gives this server a different role or leader")                   \
    X(RECONFIG_NEW_ROLE, "reconfig-new-role", "a reconfiguration changed this server's role")      \
    X(RECONFIG_NEW_LEADER, "reconfig-new-leader",                                                  \
      "a reconfiguration made another server the leader")                                          \
    X(OBSERVER_PROMOTED, "observer-promoted",                                                      \
      "this observer is becoming a voter, and must start logging transactions")                    \
    /* Why a server leaves any role (TRACE_RETIRED). STORAGE_FAILED has a detail. */               \
    X(MEMBERS_NO_MEMORY, "members-no-memory",                                                      \
      "out of memory while updating the ensemble's membership")                                    \
    X(CONFIG_WRITE_FAILED, "config-write-failed", "the configuration files cannot be written")     \
    X(STORAGE_FAILED, "storage-failed", "a storage operation failed")                              \
    X(RESTORE, "restore", "a snapshot is being restored")                                          \
    /* Why a leader or observer master drops a learner (TRACE_PEER_REFUSED). */                    \
    X(EXPECTED_LEARNER_INFO, "expected-learner-info",                                              \
      "the learner did not start with a valid FOLLOWERINFO or OBSERVERINFO")                       \
    X(LEARNER_PROTOCOL_OLD, "learner-protocol-old",                                                \
      "the learner uses a protocol older than ZooKeeper 3.4")                                      \
    X(LEARNER_CONFIG_NEWER, "learner-config-newer",                                                \
      "the learner has a newer configuration than the leader")                                     \
    X(LEARNER_CONFIG_STALE, "learner-config-stale",                                                \
      "the learner does not have the current configuration")                                       \
    X(LEARNER_INFO_INVALID, "learner-info-invalid",                                                \
      "the learner sent the leader's own server id or a negative epoch")                           \
    X(LEARNER_EPOCH_IMPLAUSIBLE, "learner-epoch-implausible",                                      \
      "the learner sent an implausibly high epoch")                                                \
    X(LEARNER_NOT_OBSERVER, "learner-not-observer",                                                \
      "a follower connected to observerMasterPort, which serves only observers")                   \
    X(LEARNER_RECONNECTED, "learner-reconnected",                                                  \
      "a new connection with the same server id replaced this one")                                \
    X(LEARNER_AHEAD, "learner-ahead", "the learner has a more recent history than the leader")     \
    X(OBSERVER_AHEAD, "observer-ahead", "the observer is ahead of this observer master")           \
    X(EXPECTED_ACKEPOCH, "expected-ackepoch",                                                      \
      "the learner did not respond to LEADERINFO with a valid ACKEPOCH")                           \
    X(EXPECTED_NEWLEADER_ACK, "expected-newleader-ack",                                            \
      "the learner did not respond to NEWLEADER with the matching ACK")                            \
    X(ACK_NOT_PROPOSED, "ack-not-proposed",                                                        \
      "the learner acknowledged a zxid that was never proposed")                                   \
    X(PING_MALFORMED, "ping-malformed", "the learner sent a malformed PING")                       \
    X(REQUEST_MALFORMED, "request-malformed", "the learner sent a malformed REQUEST")              \
    X(REVALIDATE_MALFORMED, "revalidate-malformed", "the learner sent a malformed REVALIDATE")     \
    X(CONFIRM_MALFORMED, "confirm-malformed", "the learner sent a malformed or duplicate CONFIRM") \
    X(LEARNER_PACKET_UNEXPECTED, "learner-packet-unexpected",                                      \
      "the learner sent a packet of an unexpected type")                                           \
    X(LEARNER_PACKET_EARLY, "learner-packet-early",                                                \
      "the learner sent a packet while it should have been waiting for the leader")                \
    X(LEARNER_PACKET_TOO_LONG, "learner-packet-too-long",                                          \
      "the learner sent a packet that exceeds the size limit")                                     \
    X(LEARNER_PACKET_MALFORMED, "learner-packet-malformed", "the learner sent a malformed packet") \
    X(LEARNER_TIMEOUT, "learner-timeout",                                                          \
      "the connection to the learner timed out (syncLimit, or initLimit while synchronising)")     \
    X(ACK_TIMEOUT, "ack-timeout",                                                                  \
      "the follower has not acknowledged any pending proposal within syncLimit")                   \
    X(LEARNER_TOO_FAR_BEHIND, "learner-too-far-behind",                                            \
      "the learner is too far behind the committed transactions")                                  \
    X(SNAPSHOT_IS_FASTER, "snapshot-is-faster",                                                    \
      "the quorum needs this follower, and a snapshot reaches it much sooner than its backlog")    \
    X(OBSERVER_TOO_SLOW, "observer-too-slow", "the observer reads transactions too slowly")        \
    X(LAG_FILE_LIMIT, "lag-file-limit", "the learner is more than terrarium.lagFileBytes behind")  \
    X(LAG_FILE_FAILED, "lag-file-failed",                                                          \
      "the learner lags, and its lag file in dataDir cannot be written or read")                   \
    X(LAG_FILE_SLOW, "lag-file-slow",                                                              \
      "the learner lags, and the disk of dataDir is too slow for its lag file")                    \
    X(SNAP_OUTDATED, "snap-outdated",                                                              \
      "more znodes have changed during the snapshot's transfer than this server can keep copies "  \
      "of; raise terrarium.lagMemoryBytes if that repeats")                                        \
    X(TOO_MANY_SNAPS, "too-many-snaps", "too many SNAP synchronisations are in progress")          \
    X(TOO_MANY_DIFFS, "too-many-diffs", "too many DIFF synchronisations are in progress")          \
    X(SNAP_SEND_FAILED, "snap-send-failed",                                                        \
      "the snapshot for the learner could not be serialised")                                      \
    X(LOG_SCAN_GAP, "log-scan-gap",                                                                \
      "the leader's log files lack transactions that the learner needs")                           \
    X(LOG_SCAN_TIMEOUT, "log-scan-timeout",                                                        \
      "reading the leader's log files for the learner timed out")                                  \
    X(LEADER_CHANGING, "leader-changing",                                                          \
      "a reconfiguration is passing leadership to another server")                                 \
    X(TOO_MANY_SYNCS, "too-many-syncs", "too many sync requests are pending")                      \
    X(TOO_MANY_REVALIDATIONS, "too-many-revalidations",                                            \
      "too many session revalidations are pending")                                                \
    X(TOO_MANY_REQUESTS, "too-many-requests",                                                      \
      "the learner forwarded more requests than the leader can queue")                             \
    X(TOO_MANY_HEARTBEATS, "too-many-heartbeats",                                                  \
      "the observer reported more session heartbeats than this observer master can queue")         \
    X(REPLIES_UNREAD, "replies-unread", "the peer keeps sending, but does not read the replies")   \
    X(CONFIRM_UNAVAILABLE, "confirm-unavailable",                                                  \
      "the observer sent session heartbeats that this observer master cannot get confirmed")       \
    /* Why a connection to the election or quorum port is closed (TRACE_PEER_REFUSED). */          \
    X(TOO_MANY_HANDSHAKES, "too-many-handshakes",                                                  \
      "too many connections have not yet sent their initial message")                              \
    X(TOO_MANY_UNKNOWN_IDS, "too-many-unknown-ids",                                                \
      "too many servers with unknown ids are connected")                                           \
    X(PEER_USES_TLS, "peer-uses-tls",                                                              \
      "the peer uses TLS and this server does not; set sslQuorum=true on this server too")         \
    X(HANDSHAKE_VERSION, "handshake-version",                                                      \
      "the peer's initial message has an unknown protocol version")                                \
    X(HANDSHAKE_LENGTH, "handshake-length", "the peer's initial message has an invalid length")    \
    X(HANDSHAKE_MALFORMED, "handshake-malformed", "the peer's initial message is malformed")       \
    X(HANDSHAKE_TIMEOUT, "handshake-timeout", "the peer did not send its initial message in time") \
    X(NOTIFICATION_LENGTH, "notification-length",                                                  \
      "the peer sent an election notification with an invalid length")                             \
    X(PEER_USES_SASL, "peer-uses-sasl",                                                            \
      "the peer logs in with SASL, which this server does not accept; set "                        \
      "quorum.auth.enableSasl=true here, and add the JAAS section QuorumServer")                   \
    /* How a SASL login between servers ended (TRACE_PEER_LOGIN). Each has a detail. */            \
    X(LOGGED_IN, "logged-in", "the SASL login succeeded")                                          \
    X(LOGIN_MISSING, "login-missing",                                                              \
      "the peer did not log in with SASL; if it is a server of this ensemble, set "                \
      "quorum.auth.learnerRequireSasl=true there, and check its log")                              \
    X(LOGIN_FAILED, "login-failed", "the SASL login failed")                                       \
    X(LOGIN_FOREIGN_HOST, "login-foreign-host",                                                    \
      "the peer's Kerberos principal is not service/host@REALM with the host of a server line; "   \
      "spell the host alike in both, and add a new server with reconfig before it connects")       \
    X(LOGIN_REJECTED, "login-rejected",                                                            \
      "the peer refused this server's SASL login, and its log has the cause; compare the JAAS "    \
      "section QuorumLearner here with QuorumServer there")                                        \
    X(LOGIN_CLOSED, "login-closed",                                                                \
      "the peer closed the connection during the SASL login; unless it has just stopped, check "   \
      "its log, and that it has quorum.auth.enableSasl=true")                                      \
    X(LOGIN_MALFORMED, "login-malformed",                                                          \
      "the peer sent an invalid, oversized or untimely packet during the SASL login; check that "  \
      "it is a ZooKeeper server with quorum.auth.enableSasl=true and the same mechanism")          \
    X(LOGIN_TIMEOUT, "login-timeout",                                                              \
      "the peer did not continue the SASL login in time; check the network, the peer's log, and "  \
      "its quorum.auth settings")                                                                  \
    X(LOGIN_KERBEROS_TIMEOUT, "login-kerberos-timeout",                                            \
      "this server's Kerberos library did not finish in time; check the KDC, and its address in "  \
      "krb5.conf")                                                                                 \
    X(TOO_MANY_LOGINS, "too-many-logins",                                                          \
      "too many connections have not finished their SASL login, and this host has the most; "      \
      "allow only the ensemble's servers to reach this port")                                      \
    /* A problem that a server survives (TRACE_PEER_REFUSED with its own id). */                   \
    X(NEW_CLIENT_PORT_BIND, "new-client-port-bind",                                                \
      "the client port of the new configuration cannot be bound")                                  \
    /* Why an election ended (TRACE_ELECTED), unless the text compares two candidates. */          \
    X(ELECTED_UNOPPOSED, "elected-unopposed",                                                      \
      "a quorum voted for it, and there was no other candidate")                                   \
    X(ELECTED_IN_ROUND, "elected-in-round",                                                        \
      "a quorum has already chosen this leader in this round")                                     \
    X(ELECTED_ESTABLISHED, "elected-established", "a quorum already follows this leader")          \
    X(ELECTED_COMPLETES_QUORUM, "elected-completes-quorum",                                        \
      "this leader needs only this server to complete its quorum")                                 \
    X(ELECTED_BY_RECONFIG, "elected-by-reconfig", "a reconfiguration designated this leader")      \
    /* Why a session expires (TRACE_SESSION_EXPIRED). */                                           \
    X(SESSION_TIMEOUT, "session-timeout",                                                          \
      "the leader has received no heartbeat within the session timeout")                           \
    X(LOCAL_SESSION_TIMEOUT, "local-session-timeout",                                              \
      "the server of this local session has received no heartbeat within the session timeout")     \
    /* Why a server closes a connection to its client port (TRACE_DISCONNECTS). */                 \
    X(WORD_ANSWERED, "word-answered", "the four-letter word has been answered")                    \
    X(SESSION_REFUSED, "session-refused", "the server cannot give this client a session")          \
    X(CLIENT_CLOSED, "client-closed", "the client has closed the connection")                      \
    X(CLIENT_MALFORMED, "client-malformed", "the client sent a malformed request")                 \
    X(CLIENT_REJECTED, "client-rejected",                                                          \
      "the client has failed to authenticate, or has sent an unknown operation")                   \
    X(REQUEST_TOO_LONG, "request-too-long", "a request exceeds jute.maxbuffer")                    \
    X(REQUEST_TOO_LARGE, "request-too-large", "a large request exceeds largeRequestMaxBytes")      \
    X(CLIENT_IDLE, "client-idle", "the client has sent nothing within its session timeout")        \
    X(CLIENT_FROZEN, "client-frozen", "the client is frozen, and other clients need its memory")   \
    X(CLIENT_MEMORY, "client-memory", "the connection has reached a hard limit of memory")         \
    X(CLIENT_SHED, "client-shed", "the server was told to shed connections or to shut down")       \
    X(CLIENT_RECONNECTED, "client-reconnected",                                                    \
      "a new connection to this server presents the same session")                                 \
    X(SESSION_MOVED, "session-moved", "the session has moved to another connection")               \
    X(SESSION_ENDED, "session-ended", "the session has expired or was closed")                     \
    X(HEARTBEATS_UNCONFIRMED, "heartbeats-unconfirmed",                                            \
      "the client's heartbeats were not confirmed in time")                                        \
    /* The same, at a server that has left its role. RESTORE and STORAGE_FAILED occur too. */      \
    X(CLIENTS_NOT_KEPT, "clients-not-kept",                                                        \
      "the server has left its role, and cannot keep its clients")                                 \
    X(LISTING_INTERRUPTED, "listing-interrupted",                                                  \
      "the server has left its role while it listed children for the client")                      \
    X(NO_LEADER, "no-leader", "the server has not joined a leader within a tick")                  \
    X(DATA_STALE, "data-stale", "a slow disk keeps the data of this server older than syncLimit")  \
    X(CUT_OFF, "cut-off", "the server cannot rejoin its leader, which a quorum still follows")     \
    X(SYNCED_BY_SNAP, "synced-by-snap", "a snapshot from the leader replaces the server's tree")   \
    X(SYNCED_BY_TRUNC, "synced-by-trunc",                                                          \
      "the leader truncates transactions that may concern the client")                             \
    X(WRITES_UNKNOWN, "writes-unknown",                                                            \
      "the server cannot tell which of the client's writes the leader has")                        \
    X(LEADER_DOES_NOT_SERVE, "leader-does-not-serve",                                              \
      "the server has become the leader, and leaderServes=no")                                     \
    X(READ_ONLY_BEGINS, "read-only-begins", "the server enters read-only mode")                    \
    X(READ_ONLY_ENDS, "read-only-ends", "the server leaves read-only mode")                        \
    /* Why a server halts (FX_HALT). The simulator uses the text of OUT_OF_MEMORY too. */          \
    X(OUT_OF_MEMORY, "out-of-memory", "out of memory")                                             \
    X(ELECTION_PORT_BIND, "election-port-bind", "the election port cannot be bound")

enum reason {
    REASON_NONE = 0,
#define X(name, code, sentence) REASON_##name,
    REASON_MAP(X)
#undef X
    REASON_COUNT
};

/* The stable code, such as "quorum-lost"; "" for REASON_NONE. */
const char *reason_code(enum reason reason);
/* The sentence, for the bytes of a trace event or FX_HALT; empty for REASON_NONE. */
struct span reason_text(enum reason reason);
/* The reason in the bytes of a trace event or FX_HALT; REASON_NONE if they hold other text. */
enum reason reason_of(struct span bytes);

#endif
