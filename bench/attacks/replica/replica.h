/* replica.h - the parts of a replica that the benchmark's protocols share.
 *
 * It verifies and stores messages, keeps the durable state on disk, and synchronises views. After
 * a timeout, a replica wishes for the next view. It joins f + 1 wishes, and enters the view with
 * 2f + 1. Each protocol is a library of its own, which defines `protocol`. Its function `advance`
 * runs after every input, and applies the rules whose conditions the stored messages satisfy. */
#ifndef BENCH_ATTACKS_REPLICA_REPLICA_H
#define BENCH_ATTACKS_REPLICA_REPLICA_H

#include "bench/attacks/replica/wire.h"

#define TYPES_MAX    8u
#define VIEWS_KEPT   4u
#define TO_ALL       UINT32_MAX
#define FIRST_HEIGHT 1u

enum replica_trace {
    TRACE_ENTERED = 1, /* height, view */
    TRACE_VOTED,       /* height, view, value */
    TRACE_CERTIFIED,   /* height, view, value: the replica has stored a certificate */
    TRACE_DECIDED,     /* height, view, value */
    TRACE_LINKED,      /* height, parent, block */
    TRACE_STUCK,       /* height, view: the leader's reports allow no value */
};

/* What a replica knows about one height. A new height starts with zeros. */
struct progress {
    uint32_t height, view, wish;
    uint32_t done;           /* a bit for each type that the replica has sent in this view */
    struct statement vote;   /* its last one */
    struct certificate high; /* the certificate that it reports to new leaders */
    struct certificate lock;
    struct message proposal; /* its last one, if `expired` may have to repeat it */
};

/* It is written before the next message or trace event, so change it before you send. */
struct durable {
    struct progress at;
    struct certificate decision; /* the last one */
};

/* The replicas that vote at one height. They are the first `count`, and take turns to lead. */
struct validators {
    uint32_t count;
    uint32_t power[REPLICAS];
    uint32_t quorum;
    uint32_t some_honest; /* more power than the faulty replicas can have */
};

struct replica_config {
    uint32_t id;
    uint32_t flawed; /* 1: as published; 0: with the repair */
    uint64_t timeout_us;
};

struct replica {
    struct replica_config config;
    struct durable state, saved;
    uint64_t seed, now_us, entered_us, deadline_us;
    struct fx *fx;
    struct mem *mem;
    void *own;    /* for the protocol's `received` */
    bool changed; /* `advance` must run again */
    bool decided; /* in this view */
    uint32_t wishes[REPLICAS];
    struct message inbox[TYPES_MAX][VIEWS_KEPT][REPLICAS]; /* the first of each sender */
};

enum heights {
    ONE_SLOT,    /* views follow each other for ever, and each may decide the slot again */
    MANY_SLOTS,  /* a decision begins the next height, at view 0 */
    BLOCK_CHAIN, /* each view adds a block, whose height is in its messages */
};

struct protocol {
    enum heights heights;
    uint32_t type_count;
    const struct shape *const *shapes;
    uint32_t proposal, vote, report, wish; /* types; certificates consist of `vote` */
    /* The type that carries a decision to a replica that lags, and the type of the votes in it,
     * indexed by `flawed`. 0 if the protocol has no such message. */
    uint32_t decision, decisive[2];
    void (*advance)(struct replica *replica);
    /* May be NULL. It is called at each timeout, and returns false to stay in the view. */
    bool (*expired)(struct replica *replica);
    /* May be NULL, for four equal votes at every height. */
    const struct validators *(*validators)(bool flawed, uint32_t height);
    /* May be NULL. It is called with each valid message, before that is stored. */
    void (*received)(struct replica *replica, const struct claim *claim);
    /* May be NULL. With the flaw, a signature covers only what this leaves of a statement. */
    struct statement (*covered)(struct statement says);
    bool reports_of_any_height; /* with the flaw, a proposal may show those */
};
extern const struct protocol protocol;
extern const struct process_ops replica_ops;

const struct validators *replica_validators(bool flawed, uint32_t height);
/* The power of a set of replicas, which has a bit for each. */
uint32_t replica_power(const struct validators *validators, uint32_t replicas);
/* The power of a quorum at the replica's height. */
uint32_t replica_quorum(const struct replica *replica);
uint32_t replica_leader(uint32_t height, uint32_t view);
/* The timeout of this view. It grows, so that a view is eventually long enough for slow links and
 * disks. A new height, or a commit in a chain, resets it. */
uint64_t replica_timeout_us(const struct replica *replica);
/* True once the view has lasted so long. Otherwise `advance` runs again at that time. */
bool replica_waited(struct replica *replica, uint64_t time_us);
bool replica_has_sent(const struct replica *replica, uint32_t type);
/* A new value, which differs between twins. */
uint32_t replica_own_value(const struct replica *replica);
/* A message of the current height and view. */
struct message replica_draft(const struct replica *replica, uint32_t type, uint32_t value);
/* Sign and send. A replica receives its own messages at once. */
void replica_send(struct replica *replica, struct message *message, uint32_t to);
void replica_send_value(struct replica *replica, uint32_t type, uint32_t value, uint32_t to);
void replica_trace(struct replica *replica, enum replica_trace kind, uint32_t a, uint32_t b,
                   uint32_t c);

/* The stored message, or NULL. Messages are kept from the previous view on. */
const struct message *replica_received(const struct replica *replica, uint32_t type, uint32_t view,
                                       uint32_t from);
/* True if replicas with so much power have sent equal messages of this type and view. */
bool replica_collect(const struct replica *replica, uint32_t type, uint32_t view, uint32_t needed,
                     struct certificate *certificate);
/* True if the replica leads this view, and has yet to propose. */
bool replica_must_propose(struct replica *replica);
/* Add a quorum of reports to the proposal; view 0 needs none. False if there are too few. */
bool replica_add_reports(const struct replica *replica, struct message *proposal);
/* The leader's proposal if the replica has yet to vote in this view, or NULL. It has either no
 * reports, or those of a quorum for this view. */
const struct message *replica_open_proposal(const struct replica *replica);
void replica_vote(struct replica *replica, uint32_t value, uint32_t to);
/* Store the certificate as `high`, unless that is at least as recent. */
void replica_keep(struct replica *replica, const struct certificate *certificate);
/* The second phase of PBFT: if a quorum has cast the replica's own vote, keep the certificate as
 * `high` and `lock`, and send `commit` to all. */
void replica_commit_if_prepared(struct replica *replica, uint32_t commit);
/* Decide if replicas with so much power have sent equal messages of this type in this view. */
void replica_decide_if(struct replica *replica, uint32_t type, uint32_t needed);

#endif
