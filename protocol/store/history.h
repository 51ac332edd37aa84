/* history.h - the transactions that a server has in memory, in zxid order: the only copy of each.
 *
 *      first            committed | pending                last
 *      [ (2,4) (2,5) ... (2,900) | (2,901) (2,902) (2,903) ]
 *        ^ trimmed here            ^ the next to commit    ^ pushed here
 *
 * The first part is committed and applied to the tree (after recovery: everything that was
 * replayed). The rest are proposals that are not committed yet. A DIFF sends the first part to a
 * learner, and then the rest; the log takes its bytes from here.
 *
 * Lifetime. A txn never moves. What is trimmed or reset stays readable until history_begin_step,
 * which the owner calls at the start of every step: so effects of the current step may point to it.
 * A large txn can be borrowed for longer, so the log and the queues of learners need no copy.
 * The tree can keep its value for good (history_share).
 *
 * Sequence numbers. Every txn has one that counts pushes; it does not change when the front is
 * trimmed, so it can be used as a cursor. After history_cut or history_reset numbers at the end are
 * used again: drop cursors then. Source: Apache ZKDatabase.committedLog and
 * Leader.outstandingProposals in one. */
#ifndef PROTOCOL_STORE_HISTORY_H
#define PROTOCOL_STORE_HISTORY_H

#include "base/err.h"
#include "base/mem.h"
#include "base/ring.h"
#include "base/span.h"
#include "base/step.h"

#include <stdint.h>

struct txn;

/* zxid = epoch << 32 | counter. (epoch, 0) names the epoch and is no txn, with one exception:
 * Apache's standalone server simply counts on, from 0xffffffff to 0x100000000. */
static inline int64_t zxid_epoch(int64_t zxid)
{
    return zxid >> 32;
}

static inline uint32_t zxid_counter(int64_t zxid)
{
    return (uint32_t)((uint64_t)zxid & 0xffffffffu);
}

static inline int64_t zxid_make(int64_t epoch, uint32_t counter)
{
    return (int64_t)((uint64_t)epoch << 32 | counter);
}

/* Each election uses one epoch. A peer that names an epoch this far ahead of the accepted one is
 * Byzantine or broken, and accepting it could exhaust the epochs. */
#define EPOCH_MAX       INT32_MAX /* a zxid has 31 bits for it */
#define EPOCH_AHEAD_MAX (1 << 20)
static inline bool epoch_is_credible(int64_t epoch, int64_t accepted)
{
    return epoch >= 0 && epoch <= accepted + EPOCH_AHEAD_MAX && epoch < EPOCH_MAX;
}

/* Whether `zxid` may follow `previous` without a gap: the next number, or counter 1 of a later
 * epoch. */
bool zxid_follows(int64_t previous, int64_t zxid);

struct history_txn {
    int64_t zxid;
    uint64_t hash;     /* hash_bytes(bytes, 0), as in trace events */
    struct span bytes; /* TxnHeader, record, digest: as in PROPOSAL and in the log */
    /* From the TxnHeader. */
    int64_t session;
    int64_t time_ms;
    int32_t cxid;
    int32_t type;
    struct history_block *block; /* the memory that it lies in */
};

struct history {
    struct mem *mem;
    struct ring ring;              /* of struct history_txn * */
    uint64_t pending;              /* sequence number of the first txn that is not committed */
    int64_t base_zxid;             /* the zxid before the first one held */
    int64_t commit_zxid;           /* of the last committed txn, held or not */
    uint64_t bytes;                /* of all txns held */
    uint32_t keep_count;           /* history_trim keeps this many committed txns */
    uint64_t keep_bytes;           /* but only up to this many bytes */
    struct history_block *filling; /* takes the next txn, if that fits; may be NULL */
    struct history_block *dead;    /* freed by history_begin_step */
    bool unhashed;                 /* nobody reads the hashes in trace events, so they are 0 */
    bool untraced;                 /* nobody reads the trace events of single txns at all */
    bool undigested;               /* the tree has no digest, so it needs no checksums of values */
};

/* Empty, at zxid 0. keep_count: Apache's commitLogCount (500 and up). keep_bytes: UINT64_MAX for no
 * limit. */
void history_init(struct history *history, struct mem *mem, uint32_t keep_count,
                  uint64_t keep_bytes);
void history_drop(struct history *history);

/* Free the txns that were trimmed or cut in the previous step. Call it first in every step. */
void history_begin_step(struct history *history);

/* Forget everything: a snapshot was loaded, and the tree is at `zxid` now. */
void history_reset(struct history *history, int64_t zxid);

/* Append a txn. `bytes` are copied; *txn stays valid until trimmed or cut (see Lifetime).
 *
 * Errors: ERR_FORMAT when `bytes` do not start with a TxnHeader or its zxid names an epoch or is
 *         negative; ERR_ORDER when it does not follow the last one (zxid_follows); ERR_MEMORY.
 * Nothing has changed then. */
enum err history_push(struct history *history, struct span bytes, struct history_txn **txn);

/* Keep the bytes of a txn readable, even if it is trimmed or reset. `bytes` must be those of a
 * struct history_txn, and at least SPLICE_LEAST_BYTES long. The loan holds no other txn in memory,
 * so the borrower counts it against its budget like a copy. */
void history_borrow(struct span bytes);
/* End a loan, at the latest before history_drop. The bytes stay readable until the next step. */
void history_give_back(struct history *history, struct span bytes);
/* Let tree_apply keep a large value of `txn`, the decoded `entry`, instead of copying it. The tree
 * may outlive the history, but not its `mem`. */
void history_share(const struct history_txn *entry, struct txn *txn);

/* Move the commit mark over the first pending txn, which must have this zxid.
 *
 * Errors: ERR_MISSING nothing is pending, ERR_ORDER another one comes first (Apache: exit code
 * 12). */
enum err history_commit(struct history *history, int64_t zxid, struct history_txn **txn);

/* zxid of the last txn, or that of the tree when there is none. */
int64_t history_last_zxid(const struct history *history);
/* zxid of the last committed txn, likewise. */
int64_t history_commit_zxid(const struct history *history);
/* The first committed one that is still held (Apache minCommittedLog), or NULL. */
struct history_txn *history_first_committed(const struct history *history);
/* The next to commit, or NULL. */
struct history_txn *history_first_pending(const struct history *history);
uint64_t history_count(const struct history *history);
uint64_t history_pending_count(const struct history *history);

/* Exactly this one, or NULL. Constant time within an epoch, else logarithmic. */
struct history_txn *history_find(const struct history *history, int64_t zxid);
/* Sequence number of the first txn with a greater zxid; the end (history->ring.tail) when none. */
uint64_t history_after(const struct history *history, int64_t zxid);
/* The txn with this sequence number; NULL when it is trimmed, or past the end. Walk:
 * for (s = history_after(h, z); (txn = history_at(h, s)) != NULL; s++). */
struct history_txn *history_at(const struct history *history, uint64_t sequence);
bool history_is_committed(const struct history *history, uint64_t sequence);

/* Emit a trace event with the zxid and the hash of a txn. */
static inline void history_trace(const struct history *history, struct fx *fx, uint32_t kind,
                                 const struct history_txn *txn, uint64_t c)
{
    if (!history->untraced) {
        fx_trace(fx, kind, (uint64_t)txn->zxid, txn->hash, c, span_make(NULL, 0));
    }
}

/* Remove every txn with a greater zxid, committed or not. The tree is not rolled back. Only the
 * deliberately buggy servers of mutants/ call this. */
void history_cut(struct history *history, int64_t zxid);

/* Remove committed txns from the front while there are more than keep_count or keep_bytes. */
void history_trim(struct history *history);

#endif
