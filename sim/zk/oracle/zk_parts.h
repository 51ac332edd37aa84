/* zk_parts.h - requests, transactions and responses in the common form that the oracle compares: a
 * part for each operation, with hashes for data, names and ACLs. */
#ifndef SIM_ZK_ORACLE_ZK_PARTS_H
#define SIM_ZK_ORACLE_ZK_PARTS_H

#include "protocol/client/client_ask.h"
#include "sim/zk/oracle/zk_oracle.h"
#include "tree/txn.h"

/* Memory that is reused: results of the functions below are valid until the next call of the same
 * function. */
struct zk_parts {
    struct mem *mem;
    struct zk_part *parts;
    struct zk_found *found;
    struct zk_stat *stats;
    uint32_t part_room, found_room, stat_room;
};
void zk_parts_init(struct zk_parts *buffer, struct mem *mem);
/* The hash of an access list. */
uint64_t zk_parts_acl(struct acl_list list);

/* Fill call->op and call->parts, with copies of the paths from `mem`. False: no memory. */
bool zk_parts_of_request(struct mem *mem, const struct wire_request *request, struct zk_call *call);
/* Paths point into the bytes of the transaction. False: no memory. */
bool zk_parts_of_txn(struct zk_parts *buffer, const struct txn *txn, struct zk_commit *commit);
/* One item for each part of `call`, at least one. NULL: no memory, or the response has no
 * information about the parts. */
const struct zk_found *zk_parts_of_answer(struct zk_parts *buffer,
                                          const struct client_answer *answer,
                                          const struct zk_call *call);

#endif
