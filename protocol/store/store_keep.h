/* store_keep.h - decides whether replacing a history would delete committed transactions.
 *
 * In a healthy ensemble it never does. It can after a member has lost its disk, or after a server
 * has run standalone. So the old files are kept (store_aside.h) unless one of these proves that the
 * new tree contains the last committed transaction:
 *
 * - the lineage that the leader sends (store_lineage.h);
 * - a znode that both trees have (store_descent.h).
 *
 * A server that does not know what was committed assumes that all of its history was. */
#ifndef PROTOCOL_STORE_STORE_KEEP_H
#define PROTOCOL_STORE_STORE_KEEP_H

#include "base/step.h"
#include "protocol/store/store_descent.h"
#include "protocol/store/store_lineage.h"

struct store_keep {
    struct lineage lineage; /* of the history on disk */
    struct lineage offered; /* of the leader that synchronises this server */
    int64_t offered_epoch;  /* the accepted epoch when it arrived; -1: the leader sent none */
    struct descent descent; /* of the tree that is being replaced */
    uint64_t seed;          /* for the ids of epochs that this server leads */
    bool standalone;        /* a standalone server wrote the end of the history */
    bool refused;           /* a leader has tried to truncate committed transactions */
};

struct store;

/* The lineage for a DIFF, TRUNC or SNAP packet; it needs LINEAGE_TEXT_MAX bytes. `leading`: this
 * server leads the accepted epoch, and is not only an observer master. */
void store_print_lineage(struct store *store, struct fx *fx, bool leading, struct text *text);
/* `data` came with the leader's DIFF, TRUNC or SNAP. False: equal zxids may name different
 * transactions here and at the leader, so only SNAP can synchronise this server. */
bool store_offer_lineage(struct store *store, struct span data);
/* The history is a prefix of the leader's from now on: adopt the lineage that it has offered. */
void store_adopt_lineage(struct store *store, struct fx *fx);
/* Before a leader's tree at `zxid` is installed: the last committed zxid, if the leader sent no
 * lineage and nothing suggests that the tree lacks that transaction; otherwise -1. This is no
 * proof, and only for the log. */
int64_t store_get_presumed_zxid(const struct store *store, int64_t zxid);

/* ---- for store*.c ---- */
/* Has the present leader sent a lineage? Then it is a Terrarium server. */
bool store_keep_is_offered(const struct store *store);
/* The last zxid of the history, even if it is corrupt; -1: not known. */
int64_t store_keep_last_zxid(const struct store *store);
/* Would truncating the history to `zxid` remove committed transactions? */
bool store_keep_forbids(struct store *store, int64_t zxid);
/* The tree is about to be dropped. `complete`: it is the state at the end of the history. */
void store_keep_remember(struct store *store, bool complete);
/* The tree is now the one that a leader sent, at `zxid`. Must the old files be kept? */
bool store_keep_is_needed(struct store *store, int64_t zxid);

#endif
