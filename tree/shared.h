/* shared.h - the memory of a large transaction, in which a znode can keep its value without a copy.
 *
 * The history of transactions and the znode each hold a reference, and either may outlive the
 * other. The value never changes: a later write gives the znode other memory. */
#ifndef TREE_SHARED_H
#define TREE_SHARED_H

#include "base/mem.h"
#include "base/span.h"

struct txn;

struct shared_txn {
    struct mem *mem;
    size_t room; /* of `at` */
    uint32_t references;
    bool has_crc;
    uint32_t text_crc; /* digest_text of the path and the value */
    struct span value; /* lies in `at`; empty if no znode may keep it */
    alignas(uint64_t) uint8_t at[];
};

/* Returns one reference, or NULL if there is no memory. */
struct shared_txn *shared_txn_make(struct mem *mem, size_t capacity);
void shared_txn_hold(struct shared_txn *shared);
/* The last reference frees it at once. */
void shared_txn_release(struct shared_txn *shared);

/* Find the value of `encoded`, a transaction in `at` that no longer changes. Call it at once,
 * because the checksum for the `digest` takes three times as long when the bytes have left the
 * processor's caches. */
void shared_txn_seal(struct shared_txn *shared, struct span encoded, bool digest);
/* Let tree_apply keep the value, if there is one. `txn` must be decoded from the sealed bytes, or
 * from a copy of them. */
void shared_txn_attach(struct shared_txn *shared, struct txn *txn);

#endif
