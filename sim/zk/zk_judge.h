/* zk_judge.h - the oracle (zk_oracle.h) of a running world, which has the model of the tree. */
#ifndef SIM_ZK_ZK_JUDGE_H
#define SIM_ZK_ZK_JUDGE_H

#include "sim/zk/oracle/zk_parts.h"

struct zk_judge {
    struct zk_oracle oracle;
    struct zk_parts parts;
    int64_t base;   /* zxid of the empty tree with which all histories begin; usually 0 */
    int64_t *ahead; /* committed transactions that are not in the model yet, newest first */
    uint32_t ahead_room;
    bool blind; /* a transaction is missing: nothing is checked from here on */
};

#endif
