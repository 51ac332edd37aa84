/* prep.h - turns a request into the bytes of a transaction, at the leader or a standalone server.
 *
 * A request is checked against the tree plus every change that is prepared and not applied yet.
 * Those changes are kept per path (stat, child count, ACL, running checksum of path and data) until
 * the last transaction that touched the path is applied. Every write takes a zxid, also when it
 * fails: it then becomes an `error` transaction, so that the client gets the error in order.
 *
 * How the owner uses it:
 *
 *     for each request from connections_next_request, from a learner, or for an expired session:
 *         stamp.zxid = the next zxid; bytes_clear(txn);
 *         if (prep_request(prep, &request, &stamp, txn) != ERR_OK) -> no memory: give up the role
 *         propose or log `txn`; the zxid is used up in any case
 *     for each transaction that tree_apply has applied, before the next prep_request:
 *         prep_applied(prep, zxid);
 *     when the role ends:
 *         prep_drop(prep); pending changes are forgotten with it
 *
 * Nothing may be in flight when prep is made, and the tree may change only by transactions that
 * prep_applied is told of.
 *
 * Source: Apache PrepRequestProcessor; protocol/request/README.md. */
#ifndef PROTOCOL_REQUEST_PREP_H
#define PROTOCOL_REQUEST_PREP_H

#include "base/bytes.h"
#include "base/err.h"
#include "protocol/config/config.h"
#include "protocol/request/request.h"
#include "protocol/request/session.h"
#include "tree/quota.h"
#include "tree/tree.h"

struct prep;

struct prep_options {
    bool ensemble;       /* unknown session: SESSIONEXPIRED; standalone: UNKNOWNSESSION */
    bool extended_types; /* zookeeper.extendedTypesEnabled: TTL nodes */
    bool emulate_353;    /* zookeeper.emulate353TTLNodes */
    bool enforce_quota;  /* zookeeper.enforceQuota */
    bool check_quotas;   /* terrarium.validateQuotas; not with terrarium.compat=3.8 */
    bool digest;         /* zookeeper.digest.enabled: a TxnDigest ends each transaction */
    bool digest_errors;  /* also for refused operations; not with terrarium.compat=3.8 */
    bool close_paths;    /* zookeeper.closeSessionTxn.enabled: closeSession lists its ephemerals */
    bool reconfig;       /* reconfigEnabled */
    uint64_t sessions_max; /* terrarium.maxSessions: createSession fails above it */
    uint64_t nodes_max;    /* terrarium.maxNodes, with those in flight; 0: no limit */
    int64_t unused_ms;     /* znode.container.maxNeverUsedIntervalMs */
    uint32_t txn_max;      /* jute.maxbuffer + extrasize, which is what Apache reads back */
    uint64_t late_us;      /* maximum transit time of a learner's requests */
    struct acl_policy acl;
};

/* Options from the configuration. The defaults are those of Apache 3.9. */
struct prep_options prep_options_default(bool ensemble);
struct prep_options prep_options_of(const struct config *config, bool ensemble);

/* tree and tracker must outlive prep. Returns NULL if out of memory. */
struct prep *prep_make(struct mem *mem, const struct prep_options *options, const struct tree *tree,
                       struct session_tracker *tracker);
void prep_drop(struct prep *prep);
/* Enable local sessions (localSessionsEnabled). An unknown session may then be local to another
 * server, or to this one if it is in `locals` (borrowed). `server_id` identifies this server's
 * session ids. */
void prep_know_locals(struct prep *prep, const struct session_tracker *locals, int64_t server_id);
/* Record that a session has ended. Its requests may still be in transit from a learner that does
 * not know yet, and must not be mistaken for those of a local session (Apache executes them).
 * Returns false if out of memory. */
bool prep_session_ended(struct prep *prep, int64_t session, uint64_t now_us);

/* The ensemble state that reconfig needs; borrowed. A standalone server has none. */
struct prep_ensemble {
    const struct config *config;
    const struct ensemble *ensemble;
    /* Are the leader and the followers that are synchronised a quorum of `next`? */
    bool (*is_synced)(void *context, const struct membership *next);
    void *context;
};
void prep_know_ensemble(struct prep *prep, const struct prep_ensemble *ensemble);

/* The limit of the tree for the next requests (prep_limit.h). 0, as at first, means none. */
void prep_set_tree_limit(struct prep *prep, int64_t bytes);

struct prep_stamp {
    int64_t zxid;    /* greater than every earlier one */
    int64_t wall_ms; /* becomes the transaction's time */
    uint64_t now_us; /* for deadlines of sessions */
};

/* Append the transaction of `request` (kind REQUEST_WRITE): TxnHeader, record, TxnDigest.
 *
 * A refused request appends an error transaction (a failed multi keeps its type). createSession
 * adds the session to the tracker, with the owner of the request; closeSession marks it as closing.
 * Errors: ERR_MEMORY: `out` and the pending changes are not to be used any more.
 * Source: PrepRequestProcessor.pRequest2Txn. */
enum err prep_request(struct prep *prep, const struct request *request,
                      const struct prep_stamp *stamp, struct bytes *out);
/* Why the last request was refused (enum zk_code), 0 when it was not. */
int32_t prep_last_code(const struct prep *prep);

/* The quota that the last request exceeded, whether or not it was refused; NULL if none. Valid
 * until the next request. */
const struct quota_excess *prep_last_excess(const struct prep *prep);

/* If the limit of the tree has refused the last request, the size that it asked for; else 0. */
int64_t prep_last_refused_bytes(const struct prep *prep);

/* The tree now contains everything up to `zxid`. */
void prep_applied(struct prep *prep, int64_t zxid);

/* The number of paths with a change in flight, for limits, metrics and tests. */
uint64_t prep_pending(const struct prep *prep);

#endif
