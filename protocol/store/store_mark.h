/* store_mark.h - records how far the log was synced, in an extra file that Apache does not read.
 *
 * A corrupt record that was synced looks like one that was torn by a power loss. But the first may
 * be the last copy of a committed transaction, while the second was never acknowledged. So after
 * each sync of the log a line, the mark, is appended to `syncedZxid`. This file is synced only once
 * a second: its lines survive a killed process at once, and a power loss a second later. The mark
 * never claims more than was synced; for records after it see enum log_tail in store_log.h.
 *
 * The mark must be lowered before a log is truncated (store_mark_lower), or the next start would
 * report lost data. Apache does not know of the mark, but it joins a later epoch before it
 * truncates anything, and a mark from an epoch before the accepted one is ignored. See
 * protocol/store/files.md. The identifiers in Alagappan et al., "Protocol-Aware Recovery
 * for Consensus-Based Storage", have the same purpose.
 *
 * The file also holds notes about the origin of the history (store_note.h). */
#ifndef PROTOCOL_STORE_STORE_MARK_H
#define PROTOCOL_STORE_STORE_MARK_H

#include "base/step.h"
#include "base/text.h"

#define MARK_FILE "syncedZxid" /* in DIR_DATA */

struct store_mark {
    int64_t zxid;      /* the last transaction that was synced; -1: not known */
    int64_t committed; /* up to here transactions were known to be committed; 0: none */
    int64_t accepted;  /* acceptedEpoch; 0 for a standalone server */
};

#define MARK_NONE ((struct store_mark){.zxid = -1})

/* Format one line; returns its length. */
#define MARK_LINE_MAX 72u
size_t mark_put(char line[MARK_LINE_MAX], const struct store_mark *mark);
/* The last whole line of a file: a power loss may have torn any of them. False: there is none. */
bool mark_find(struct span file, struct store_mark *mark);

struct store;

/* Append how far the log is synced now, if that has changed. */
void store_mark_append(struct store *store, struct fx *fx);
/* Lower the mark to `zxid`, durably before any later effect. */
void store_mark_lower(struct store *store, struct fx *fx, int64_t zxid);
/* The same when a whole tree at `zxid`, received in epoch `accepted`, is on disk. */
void store_mark_install(struct store *store, struct fx *fx, int64_t zxid, int64_t accepted);
/* The accepted epoch is about to change. */
void store_mark_epoch(struct store *store, struct fx *fx);
/* A file effect failed: write the file again, before anything else is repaired. */
void store_mark_restore(struct store *store, struct fx *fx);
/* A load has ended: everything that it read counts as synced. If a standalone server wrote it, all
 * of it is committed, and that is made durable before any later effect. */
void store_mark_loaded(struct store *store, struct fx *fx);
/* The lineage has changed: append it. */
void store_mark_note(struct store *store, struct fx *fx);
/* A received tree is about to be installed. If it may be fuzzy, record that first. */
void store_mark_expect_tree(struct store *store, struct fx *fx);
/* The server begins to serve, so its tree is exact and its history is that of the ensemble. */
void store_mark_serving(struct store *store);
/* Sync what was appended, once a second; sets fx->wake_us for it. */
void store_mark_flush(struct store *store, struct fx *fx);
/* Call it when that sync has completed, or when an effect on the file has failed. */
void store_mark_synced(struct store *store, enum err err);

/* ---- for the load ---- */

/* Take the file as it was read; the mark is then store->mark. */
void store_mark_load(struct store *store, struct span file);
/* Was a transaction between `from` and `to` (exclusive) synced? Calls must be in ascending
 * order. */
bool store_mark_misses(struct store *store, int64_t from, int64_t to);

#endif
