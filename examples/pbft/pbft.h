/* pbft.h - Practical Byzantine Fault Tolerance: the processes, their settings and trace events.
 *
 * n replicas order the requests of clients, although up to f = (n - 1) / 3 of them are Byzantine.
 * The replicated service is a ledger: it appends each request once, and returns its position.
 * Requests are numbered from 1, and the number stands for both the request and its digest.
 *
 * Read the files in this order:
 *   pbft_wire.h        messages, certificates and signatures
 *   pbft_replica.h     the state of a replica
 *   pbft_order.c       the three phases, and execution
 *   pbft_view.c        view changes
 *   pbft_checkpoint.c  checkpoints, watermarks and state transfer
 *   pbft_status.c      retransmission
 *   pbft_checks.c      the guarantees, as the simulator checks them
 *
 * Source: Castro and Liskov, "Practical Byzantine Fault Tolerance", OSDI 1999, section 4.
 * examples/pbft/README.md lists the differences from the paper. */
#ifndef EXAMPLES_PBFT_H
#define EXAMPLES_PBFT_H

#include "base/ensure.h"
#include "base/step.h"

#define PBFT_NODES_MIN   4u
#define PBFT_NODES_MAX   7u
#define PBFT_REQUEST_MAX 63u /* so that a set of requests fits into 64 bits */
#define PBFT_NULL        0u /* the request that fills a gap after a view change, and does nothing */
/* Real systems use about a hundred. These values make even a short run move its watermarks. */
#define PBFT_INTERVAL 2u                  /* sequence numbers between two checkpoints */
#define PBFT_WINDOW   (2 * PBFT_INTERVAL) /* from the low to the high watermark */

/* Deliberate bugs for `sim mutants`. examples/pbft/README.md names the source of each. */
#define PBFT_BUG_MAP(X)                               \
    X(SMALL_QUORUM, "small-quorum")                   \
    X(COUNTS_TWICE, "counts-twice")                   \
    X(ANY_DIGEST, "any-digest")                       \
    X(VOTES_TWICE, "votes-twice")                     \
    X(EXECUTES_TWICE, "executes-twice")               \
    X(FORGETS_PREPARED, "forgets-prepared")           \
    X(UNCHECKED_CERTIFICATE, "unchecked-certificate") \
    X(UNCHECKED_NEW_VIEW, "unchecked-new-view")       \
    X(KEEPS_LOCK, "keeps-lock")                       \
    X(UNCHECKED_STATE, "unchecked-state")             \
    X(FORGETS_VOTES, "forgets-votes")                 \
    X(TRUSTS_STATUS, "trusts-status")
enum pbft_bug {
    PBFT_BUG_NONE,
#define X(name, text) PBFT_BUG_##name,
    PBFT_BUG_MAP(X)
#undef X
    PBFT_BUGS
};

struct pbft_config {
    uint32_t id; /* the process number: replicas from 0, then clients */
    uint32_t nodes;
    enum pbft_bug bug;
    uint64_t timeout_us; /* how long a request may wait before the first view change */
};

static inline uint32_t pbft_faulty_max(uint32_t nodes)
{
    return (nodes - 1) / 3;
}

static inline uint32_t pbft_primary(uint32_t nodes, uint32_t view)
{
    ENSURE(nodes > 0);
    return view % nodes;
}

/* Any two quorums share f + 1 replicas, and therefore an honest one. For n = 3f + 1, this is the
 * 2f + 1 of the paper. For other sizes, 2f + 1 is too small. */
static inline uint32_t pbft_quorum(const struct pbft_config *config)
{
    uint32_t f = pbft_faulty_max(config->nodes);

    return config->bug == PBFT_BUG_SMALL_QUORUM ? 2 * f + 1 : (config->nodes + f) / 2 + 1;
}

/* The comments name the fields a, b, c and bytes. */
enum pbft_trace {
    PBFT_TRACE_PROPOSED = 1, /* view, sequence, request */
    PBFT_TRACE_PRE_PREPARED, /* view, sequence, request */
    PBFT_TRACE_PREPARED,     /* view, sequence, request */
    PBFT_TRACE_COMMITTED,    /* view, sequence, request */
    PBFT_TRACE_EXECUTED,     /* position in the ledger (0: no effect), sequence, request */
    PBFT_TRACE_CHANGING,     /* view, 1 if the replica follows others instead of its own timer */
    PBFT_TRACE_ENTERED,      /* view */
    PBFT_TRACE_STABLE,       /* -, sequence */
    PBFT_TRACE_INSTALLED,    /* -, sequence, -, ledger */
    PBFT_TRACE_STARTED,      /* view, last executed sequence, 1 if the view is active, ledger */
};

extern const struct process_ops pbft_replica_ops;
/* IN_ASK carries the number of a new request in one byte. The response is its position in the
 * ledger, also in one byte. */
extern const struct process_ops pbft_client_ops;

#endif
