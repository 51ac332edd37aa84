/* store.h - the files of a server: transaction logs, snapshots, epochs, and recovery from them.
 *
 * A store owns the files log.<zxid> (DIR_LOG), snapshot.<zxid>, acceptedEpoch and currentEpoch
 * (DIR_DATA), in Apache's formats (docs/reference/formats/). It does all I/O by effects; answers
 * come back through store_on_input. It loads the owner's tree and history, and writes them; it
 * knows nothing else of the server.
 *
 *      store_boot, store_reload
 *               |
 *               v                       the files contradict each other,
 *            LOADING ---------------> REFUSED: an operator must act
 *             |   ^  \
 *             v   |   `-------------> FAILED: a file effect failed (from any
 *            READY                      state); nothing is durable until store_reload
 *             |   ^
 *             v   |
 *      TRUNCATING (store_truncate), INSTALLING (store_install)
 *
 * Group commit. store_append queues a record; store_flush, called once at the end of a step, writes
 * what is queued, up to 1 MiB, as one FX_APPEND and one FX_SYNC, unless a sync is still in flight:
 * then the queue waits for it. So at any time at most one write of the log is not durable. A mark
 * in another file tells how far the log was synced (store_mark.h): corruption up to there cannot be
 * a torn write, and such a server gets the tree from the others, or refuses to start.
 *
 * After a load everything in the log counts as applied: tree and history include the last
 * transactions, which may never have been committed (as in Apache; synchronisation decides). All
 * trace events about files (RECOVERED, LOGGED, SNAPSHOT, TRUNCATED, EPOCH_*, DISK_ERROR) come from
 * here. Source: Apache FileTxnSnapLog, FileTxnLog, FileSnap, SyncRequestProcessor, QuorumPeer;
 * protocol/store/README.md. */
#ifndef PROTOCOL_STORE_STORE_H
#define PROTOCOL_STORE_STORE_H

#include "base/list.h"
#include "base/rand.h"
#include "base/step.h"
#include "protocol/metrics.h"
#include "protocol/request/session.h"
#include "protocol/store/history.h"
#include "tree/image.h"
#include "tree/tree.h"

/* A file next to the directory version-2, in dataDir or dataLogDir. When it exists, the server may
 * start with empty directories, whatever `autocreate` says, and is a full member even so
 * (store_is_empty). It is removed after that start. */
#define STORE_INITIALIZE "../initialize"

struct store_config {
    uint64_t tag_base;   /* its effects use the tags tag_base .. tag_base + STORE_TAG_COUNT - 1 */
    bool ensemble;       /* keeps the epoch files */
    bool autocreate;     /* an empty directory may be used: zookeeper.db.autocreate */
    bool trust_empty;    /* logs without any snapshot may be used: zookeeper.snapshot.trust.empty */
    bool force_sync;     /* false: written counts as durable: zookeeper.forceSync=no */
    uint32_t snap_count; /* txns between snapshots: zookeeper.snapCount, 100000; 0 never */
    bool snap_rarely;    /* raise snap_count to a quarter of the number of znodes */
    uint64_t snap_size_bytes;     /* log bytes between snapshots: snapSizeLimitInKb; 0 no limit */
    uint64_t log_size_bytes;      /* a larger log file is rolled: txnLogSizeLimitInKb; 0 no limit */
    uint32_t snapshot_factor_ppm; /* size rule of store_scan_open: snapshotSizeFactor, 330000 */
    struct tree_options tree;     /* of every tree that a load makes */
    struct image_options image;   /* of every snapshot that is written; form is ignored */
    bool pack_snapshots;          /* write them as gzip: snapshot.compression.method=gz */
    bool scan_enabled;            /* DIFF from log files at all: snapshotSizeFactor >= 0 */
    struct metrics *metrics;      /* NULL disables counting */
    uint32_t purge_keep;          /* autopurge.snapRetainCount; 0: autopurge is off */
    uint64_t sync_warning_ms;     /* longer syncs count as slow: fsync.warningthresholdms */
    struct session_ids *ids;      /* session_ids_seen is called for replayed ones; may be NULL */
};
#define STORE_TAG_COUNT ((uint64_t)1 << 48)

void store_config_default(struct store_config *config);

enum store_state {
    STORE_DOWN, /* before store_boot */
    STORE_LOADING,
    STORE_READY,
    STORE_TRUNCATING,
    STORE_INSTALLING,
    STORE_FAILED,
    STORE_REFUSED,
};

/* The result of store_on_input, as bits. (Any call may fail the store for lack of memory.
 * store_state shows that at once, and STORE_BROKE comes with the next completion.) */
enum store_event {
    STORE_LOADED = 1,    /* tree, history and epochs are what the disk holds; state READY */
    STORE_SYNCED = 2,    /* store_durable_zxid has grown */
    STORE_TRUNCATED = 4, /* cut, durable, and loaded again; state READY (STORE_LOADED is set too) */
    STORE_INSTALLED = 8, /* the installed tree is what recovery would find; state READY */
    STORE_SNAPSHOT = 16, /* a periodic snapshot is durable */
    STORE_SCANNED = 32,  /* a scan has more: call store_scan_next for each */
    STORE_BROKE = 64,    /* state FAILED; once for each failure */
    STORE_GAVE_UP = 128, /* state REFUSED */
    STORE_NO_TRUNC = 256, /* store_truncate: zxid is not in the log or no snapshot precedes it.
                             Nothing was changed; state READY */
    STORE_MINE = 512,     /* the input completed one of the store's effects */
};

struct store; /* protocol/store/store_state.h has the fields; owners use the functions */

/* `history` is the caller's and outlives the store; `config` is copied. *tree is the owner's tree:
 * the store reads it when it writes a snapshot. Each load drops it, and sets it to the new one
 * (NULL while loading), so pointers into the old tree are invalid then. The owner may replace it as
 * well (SNAP). Returns NULL without memory. */
struct store *store_make(struct mem *mem, const struct store_config *config, struct tree **tree,
                         struct history *history);
void store_drop(struct store *store);

/* Take the listing and the epoch files of an IN_BOOT and start loading. `in` is needed only during
 * the call. */
void store_boot(struct store *store, const struct input *in, struct fx *fx);

/* Load again from disk, from any state but LOADING: after a failure (the owner decides how soon),
 * or to discard what is in memory. Queued appends are forgotten, scans end with ERR_IO. A write
 * that failed, or whose sync failed, is first cut off, durably, since it may or may not be on
 * disk. Loading writes, so after a full disk it first removes temporary snapshots, and purges if
 * config.purge_keep allows it. */
void store_reload(struct store *store, struct fx *fx);

/* Pass every IN_DONE and IN_DATA to this first. Returns bits of enum store_event, or 0 if the input
 * is not the store's. Long jobs advance by themselves with each completion. */
uint32_t store_on_input(struct store *store, const struct input *in, struct fx *fx);

enum store_state store_state(const struct store *store);
/* Why it FAILED or is REFUSED: one line that names the file and the offset. Never NULL. */
const char *store_why(const struct store *store);
/* False if the directory was empty and config.autocreate is off, or if synced data is corrupt or
 * missing. The server must then not offer its history to others. */
bool store_is_trusted(const struct store *store);
/* For an untrusted store: the last zxid that it had synced. Other servers may rely on it, so this
 * server may vote only for servers that have that zxid. -1 if trusted or unknown. */
int64_t store_promised_zxid(const struct store *store);
/* Tell the store whether the server is serving clients. Only then is every committed txn of the
 * history certain to have been committed by a quorum. */
void store_set_serving(struct store *store, bool serving);
/* An FX_REPLACE of another module has failed, so the effects after it were dropped. They may
 * include an append to the mark, and those appends report no completion. */
void store_rewrite_mark(struct store *store);

/* How many replayed transactions did not match the tree's digest, in all loads. */
uint64_t store_digest_mismatches(const struct store *store);
/* The loaded snapshot may hold effects of transactions up to this zxid (Apache's snapshots are
 * fuzzy). Digests are compared only after it. */
int64_t store_fuzzy_zxid(const struct store *store);

/* ---- the log ---- */

/* Queue a txn for the log. A large one that lies in the history is borrowed, and others are copied.
 * Its zxid must be greater than every earlier one. In state INSTALLING the queue waits until that
 * is done. ERR_REFUSED: the state is neither READY nor INSTALLING, or the server is not trusted;
 * ERR_MEMORY: the next flush fails the store. */
enum err store_append(struct store *store, int64_t zxid, struct span txn);
/* Write and sync what is queued, and begin a periodic snapshot when one is due. Call it at the end
 * of a step. */
void store_flush(struct store *store, struct fx *fx);
/* Everything up to here is on disk: in the log, or in a snapshot. */
int64_t store_durable_zxid(const struct store *store);
/* The last one given to store_append, or loaded. */
int64_t store_appended_zxid(const struct store *store);
/* READY, nothing queued, nothing in flight (except a periodic snapshot): the log has everything
 * that is in memory. After a role has ended, a server waits for this before it votes with its last
 * zxid. */
bool store_is_settled(const struct store *store);
/* What it would cost to wait for that, and to reload instead. */
struct store_backlog {
    uint64_t batches;     /* that wait for the log, which takes one at a time */
    uint64_t batch_bytes; /* the limit of one */
    uint64_t batch_us;    /* the shorter of the last two writes, so that one stall does not count */
    uint64_t replay_bytes; /* logged since the last snapshot */
};
struct store_backlog store_get_backlog(const struct store *store);

/* ---- epochs ---- */

/* The epoch is durable before any later effect of this step (FX_REPLACE is a barrier), so call this
 * first and then send. */
void store_set_accepted_epoch(struct store *store, struct fx *fx, int64_t epoch);
void store_set_current_epoch(struct store *store, struct fx *fx, int64_t epoch);
/* Is this an empty member: one that started without data, and so may have lost its disk? That ends
 * with store_set_current_epoch, or with a store_set_accepted_epoch that store_stay_empty has not
 * preceded. It survives restarts. */
bool store_is_empty(const struct store *store);
/* Record, durably before any later effect, that accepted epochs and received transactions do not
 * make this member a full one. */
void store_stay_empty(struct store *store, struct fx *fx);
/* Raise the current epoch to that of the last transaction, as a load does. For a server whose
 * synchronisation was interrupted, before it votes. */
void store_follow_history(struct store *store, struct fx *fx);
int64_t store_accepted_epoch(const struct store *store);
int64_t store_current_epoch(const struct store *store);

/* ---- snapshots, truncation, installation ---- */

/* Begin a snapshot of the tree as it is now, unless one is being written. It is written in the
 * background, and does not contain later changes. */
void store_snapshot(struct store *store, struct fx *fx);

/* The owner is about to drop its tree and fill another one. No snapshot is taken until
 * store_install or the next load. */
void store_await_tree(struct store *store);

/* Truncate the log after `zxid` and load again (TRUNC). The store must be settled. Ends with
 * STORE_TRUNCATED, STORE_NO_TRUNC, or a failure. */
void store_truncate(struct store *store, struct fx *fx, int64_t zxid);

/* The owner has got a whole new tree (SNAP) and reset its history to it: replace the files, so that
 * recovery finds the tree as it is now. The store must be settled; the tree may change meanwhile.
 * Ends with STORE_INSTALLED or a failure. */
void store_install(struct store *store, struct fx *fx);

/* Remove all snapshots but the `keep` newest valid ones, and the logs that none of these needs, in
 * the background. No-op unless READY. Source: PurgeTxnLog. */
void store_purge(struct store *store, struct fx *fx, uint32_t keep);

/* ---- DIFF from the log files ---- */

enum scan_result {
    SCAN_TXN,    /* *txn is the next one */
    SCAN_WAIT,   /* a read is under way: ask again after STORE_SCANNED */
    SCAN_END,    /* the durable end of the log */
    SCAN_BROKEN, /* a gap, corruption or a disk error: use SNAP */
};

struct scan_txn {
    int64_t zxid;
    struct span bytes; /* valid until the next call with this scan */
};

struct store_scan; /* belongs to the store; close it */

/* Begin to read txns with zxid > `after` from the log files, in order and without gaps. It starts
 * at the beginning of the file that contains `after`, for store_scan_floor.
 *
 * Errors: ERR_REFUSED switched off or not READY; ERR_MISSING no file contains it; ERR_LONG the
 * later files are larger than snapshot_factor_ppm of the newest snapshot, or the first one is far
 * larger than the tree (SNAP is cheaper); ERR_MEMORY. The scan also breaks before its first txn if
 * the rest of that file is larger than the tree.
 * Source: Apache LearnerHandler, ZKDatabase.getProposalsFromTxnLog. */
enum err store_scan_open(struct store *store, int64_t after, struct store_scan **scan);
enum scan_result store_scan_next(struct store *store, struct store_scan *scan, struct fx *fx,
                                 struct scan_txn *txn);
/* After the first SCAN_TXN or SCAN_END: the greatest zxid <= `after` that the file holds, 0 for
 * none. Equal to `after`: DIFF; less, same epoch: TRUNC to it. */
int64_t store_scan_floor(const struct store_scan *scan);
void store_scan_close(struct store *store, struct store_scan *scan);

/* ---- for reports, checkers and tests ---- */

/* Bytes of the store's files in DIR_DATA and in DIR_LOG, including those that were moved aside. */
void store_get_sizes(const struct store *store, uint64_t *data_bytes, uint64_t *log_bytes);

/* History that was moved aside (store_aside.h): how many sets there are, and their size. */
void store_get_aside(const struct store *store, uint32_t *sets, uint64_t *bytes);

/* The newest snapshot that was loaded or written: its zxid, and its wall-clock write time. Both are
 * -1 if there is none; the time alone is -1 if it is unknown. */
void store_get_snapshot(const struct store *store, int64_t *zxid, int64_t *wall_ms);
/* Its name and size; false: there is none. */
bool store_find_snapshot(const struct store *store, int64_t *zxid, struct file_view *view);
/* The i-th file the store knows of, by directory and name; false past the end. */
bool store_file_at(const struct store *store, uint32_t index, struct file_view *view);

#endif
