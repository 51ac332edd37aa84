/* zk_observed.h - what is known of an unmodified program from outside (sim/zk/programs/). */
#ifndef SIM_ZK_ZK_OBSERVED_H
#define SIM_ZK_ZK_OBSERVED_H

#include "protocol/store/history.h"
#include "sim/programs/programs.h"
#include "tree/tree.h"

/* The last record that was found in one part of a log. */
struct zk_log_mark {
    size_t at, end;
    int64_t zxid; /* 0: there is none */
};
struct zk_log_scan {
    uint64_t first; /* the number in its name */
    struct zk_log_mark written, synced;
};

/* The life of one process. */
struct zk_observed {
    uint32_t conn, peer; /* to the leader of a learner, or to the server of a client */
    bool connected;      /* a client has a session on that connection */
    bool dirty;          /* its files may have changed */
    bool has_port;       /* it has listened on the quorum port in this role */
    bool doubted;        /* its disk has failed since it last sent something to a client */
    uint32_t syncs;      /* in progress */
    int64_t written, durable, snapshot, accepted, current; /* in its files */
    int64_t last;                                          /* the last zxid that it has proposed */
    int64_t round, vote;
    /* Its tree if it has applied the same transactions as the ledger; NULL if one is unknown. */
    struct tree *tree;
    int64_t applied;
    int64_t epoch;                /* that it leads or follows; 0: not known yet */
    int64_t sync_end;             /* a learner: the last committed zxid that it has received */
    int64_t new_leader_end;       /* the same at NEWLEADER; -1 before that */
    int64_t acks[64], stands[64]; /* a leader: of each learner, its last ACK and its zxid before */
    struct zk_log_scan *logs;
    uint32_t log_count, log_room;
};

struct zk_program {
    enum program_kind kind; /* of a server */
    bool disk_unknown;      /* a fault has made its files a poor witness */
    /* The epochs of which it has told others. Only these must survive a crash. */
    int64_t accepted_told, current_told;
    struct zk_observed now;
};

struct zk_programs {
    struct zk_program *processes; /* NULL if the run has no program */
    bool has_server, has_apache, has_client;
    bool disks_unknown;          /* of any program */
    struct history_txn proposal; /* while its trace event is being handled */
    struct map sessions;         /* by the connection of a server */
    struct tree_result result;
    int64_t *path; /* scratch space of zk_shadow.c */
    uint32_t path_room;
    struct zk_read_back *read_back;
};

#endif
