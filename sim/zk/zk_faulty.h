/* zk_faulty.h - the state of the checks for runs with Byzantine servers: see
 * docs/simulate/byzantine-zookeeper.md.
 *
 * A Byzantine server's trace events say nothing about what the others received. So in these runs a
 * loss is judged by what honest servers have served, and by what clients were told. */
#ifndef SIM_ZK_ZK_FAULTY_H
#define SIM_ZK_ZK_FAULTY_H

#include <stdbool.h>
#include <stdint.h>

/* The last transaction that a server has served, or that was acknowledged to a client. */
struct zk_witness {
    int64_t zxid;  /* 0: none */
    int64_t epoch; /* in which that happened; every later epoch must have the transaction */
};

/* How often a learner has left one leader in a row, and whether it needs a new snapshot. */
struct zk_rejoins {
    int64_t leader;
    uint64_t since_us;
    uint32_t count;
    bool has_snapshot; /* it has received one in its present role, with this zxid: */
    int64_t snapshot_zxid;
    bool contradicted; /* the next proposal did not follow that zxid */
};

/* The zxid of the last snapshot for a learner, as its leader meant it and as it arrived. */
struct zk_label {
    int64_t sent, received;
    bool forged; /* it has installed that snapshot, and the two differ */
};

struct zk_faulty {
    uint64_t reported;      /* a bit for each check; each is reported once */
    bool forked;            /* the ledger no longer describes the history of all honest servers */
    struct zk_label hidden; /* the last snapshot that arrived with a lower zxid than its own */
};

#endif
