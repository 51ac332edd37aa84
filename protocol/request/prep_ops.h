/* prep_ops.h - part of prep: one operation at a time, checked in ZooKeeper's order.
 *
 * Each function returns the code of the first check that fails (enum zk_code), or ZK_OK with *txn
 * filled in (except its header) and the change added to the view. Spans of *txn point into the
 * request and into prep's scratch, valid until the next operation. ZK_SYSTEMERROR with prep->failed
 * means out of memory. Source: Apache PrepRequestProcessor.pRequest2Txn;
 * protocol/request/README.md, "Order of checks". */
#ifndef PROTOCOL_REQUEST_PREP_OPS_H
#define PROTOCOL_REQUEST_PREP_OPS_H

#include "protocol/request/prep.h"
#include "protocol/request/prep_view.h"
#include "protocol/wire/wire_client.h"

/* An ended session, and the time until which its requests may still arrive. */
struct prep_ended {
    int64_t session;
    uint64_t until_us;
};

struct prep {
    struct mem *mem;
    struct prep_options options;
    struct session_tracker *tracker;
    const struct session_tracker *locals; /* NULL: there are no local sessions */
    uint64_t server_id;   /* its low byte is the top byte of this server's session ids */
    struct ring ended;    /* struct prep_ended, oldest first; with local sessions */
    struct map ended_ids; /* the same by session */
    struct prep_ensemble ensemble;
    struct prep_view view;
    int64_t tree_limit; /* prep_set_tree_limit */
    /* the current request */
    const struct request *request;
    struct prep_stamp stamp;
    struct acl_id *ids;
    uint32_t id_room;
    struct acl_who who; /* the identities of its connection that count for ACLs: some of `ids` */
    bool failed;        /* memory ran out */
    int32_t last_code;
    struct quota_excess excess; /* its path is stored in excess_path */
    bool has_excess;
    int64_t refused_bytes; /* prep_last_refused_bytes */
    /* scratch */
    struct bytes path; /* of a sequential node */
    struct bytes acl;  /* a list after fix-up */
    struct bytes list; /* of closeSession and multi, text of a membership */
    struct bytes excess_path;
};

/* `type` is the effective op code: the request's, or wire_multi_type for an op of a multi. */
int32_t prep_op(struct prep *prep, const struct wire_request *op, int32_t type, struct txn *txn);

/* prep_reconfig.c: change the ensemble's members. */
int32_t prep_reconfig(struct prep *prep, struct txn *txn);

/* May the request's owner do something for its session? ZK_OK or the error code. */
int32_t prep_session_check(struct prep *prep);
/* The same for creating an ephemeral node, which a local session may not do. */
int32_t prep_global_check(struct prep *prep);

/* May a transaction hold `len` bytes of paths, data and lists? The rest (header, digest,
 * versions, lengths) has room reserved. */
bool prep_fits(const struct prep *prep, size_t len);

/* Take `path` out of the view: the node, and its parent's child count and pzxid. */
enum err prep_remove(struct prep *prep, struct span path);

/* The part of `path` before its last '/'; false when it has none. "" for a top-level path. */
bool prep_parent_path(struct span path, struct span *parent);

#endif
