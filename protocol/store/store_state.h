/* store_state.h - internals of a store; for the store_*.c files only.
 *
 * Only one main job at a time changes the history on disk (load, truncate, install): `phase`. Other
 * work runs in parallel: the log (one write in flight), one snapshot write, one purge, and any
 * number of scans. Each waits for at most one tag, and tags are never reused, so completions of
 * cancelled work are ignored.
 *
 * When a file effect fails, it is unknown whether it has happened or is durable. So before the
 * effect is emitted, `repair` records what must be true of the file; success clears it.
 * store_reload durably repairs all such files before it reads anything. */
#ifndef PROTOCOL_STORE_STORE_STATE_H
#define PROTOCOL_STORE_STORE_STATE_H

#include "base/codec/gzip.h"
#include "base/ring.h"
#include "base/sorted.h"
#include "base/splice.h"
#include "base/text.h"
#include "protocol/store/digest_check.h"
#include "protocol/store/snapshot_reader.h"
#include "protocol/store/store.h"
#include "protocol/store/store_aside.h"
#include "protocol/store/store_keep.h"
#include "protocol/store/store_log.h"
#include "protocol/store/store_mark.h"

#define STORE_PIECE_BYTES 131072u /* of one FX_READ */
#define STORE_NAME_MAX    40u
#define STORE_WHY_MAX     480u

enum store_kind {
    FILE_LOG,
    FILE_SNAPSHOT,
    FILE_SCRAP /* snapshot.<zxid>.tmp */
};

enum store_repair {
    REPAIR_NONE,
    REPAIR_CUT,   /* must be `cut` bytes long at most */
    REPAIR_ERASE, /* must not exist */
};

struct store_file {
    enum store_kind kind;
    enum store_repair repair;
    int64_t zxid;           /* of the name */
    uint64_t size;          /* bytes, padding included */
    uint64_t durable;       /* bytes that are synced; the rest is in flight */
    uint64_t records_end;   /* of a log that was replayed: where its padding begins; otherwise 0 */
    uint64_t cut;           /* for REPAIR_CUT */
    enum store_repair tidy; /* action for the end of the load; tidy_cut is its `cut` */
    uint64_t tidy_cut;
    uint64_t swept;          /* tag of the batch that removes it */
    int64_t wall_ms;         /* a snapshot: when it was written; 0: not known */
    enum snapshot_form form; /* of a snapshot */
    uint32_t others; /* other forms in which the same snapshot exists, as bits: Apache writes one at
                        each start, and its method of compression may have changed */
    bool good;       /* a snapshot that this server loaded or wrote */
    bool bad;        /* a snapshot that was found to be corrupt */
    bool seen;       /* replay has met the txn that a bad snapshot is named after */
    uint32_t name_len;
    char name[STORE_NAME_MAX];
};

enum load_phase { /* store_load.c */
    LOAD_NONE,
    LOAD_FREE_SCRAPS, /* these two come before a load, after a full disk: store_purge.c */
    LOAD_FREE_OLD,
    LOAD_REPAIR,
    LOAD_ACCEPTED,
    LOAD_CURRENT,
    LOAD_MARK,
    LOAD_IMAGE,
    LOAD_REPLAY,
    LOAD_TIDY,
    LOAD_SYNC,
    LOAD_UNMARK,
    LOAD_FRESH,
};
enum change_phase { /* store_change.c */
    CHANGE_NONE,
    TRUNCATE_FIND,
    TRUNCATE_SNAPSHOTS,
    TRUNCATE_LOGS,
    TRUNCATE_CUT,
    INSTALL_WRITE,
    INSTALL_LOGS,
    INSTALL_FIND,
    INSTALL_CUT,
    INSTALL_RENAME,
    INSTALL_SNAPSHOTS,
    INSTALL_OLD,
    SET_ASIDE, /* store_aside.c; also before a load */
};

/* A new epoch begins in a new file, so whole epochs may be missing before it. The next digest that
 * matches shows that none is. */
struct store_gap {
    int64_t before;          /* zxid of the last txn before it; -1: no gap is suspected */
    struct store_file *file; /* file where the first digest after it mismatched; or NULL */
    uint64_t offset;
    int64_t zxid;
    uint64_t count; /* digests that differ; none has matched yet */
};

#define STORE_SWEEP_MAX 100u /* files removed together */

struct store_job {
    enum load_phase load; /* at most one of the two is not NONE */
    enum change_phase change;
    uint64_t tag;            /* tag of the awaited completion; 0 if none */
    struct store_file *file; /* the file of that effect */
    uint32_t sweep;          /* completions still due for a batch of removals; or 0 */
    uint64_t asked;          /* offset of the read */
    int64_t zxid;            /* target of truncate, label of install */
    uint64_t cut;            /* length that the file with the target keeps */
    bool was_cut;            /* the cut was emitted, or is not needed */
    bool cut_needed;         /* install: the log continues after the label */
    bool truncating;         /* the load that ends a truncation */
    bool after_error;        /* the data being read may not be durable */
    bool joining_read;       /* currentEpoch has a leading zero */
    bool distrusted;         /* epochs are missing: the server starts without history and vote */
    bool pledging;           /* reads the logs again, to find how far they went */
    bool salvaged;           /* pledging has found a record */
    /* load */
    int64_t accepted_read, current_read; /* epoch files; -1 missing */
    int64_t snapshot_zxid;               /* label loaded; -1: none exists */
    int64_t first_bad;                   /* newest corrupt snapshot; -1 if none */
    enum err first_bad_err;
    int64_t standalone_zxid; /* the mark, if a standalone server wrote it; otherwise 0 */
    int64_t fuzzy_zxid;      /* digests of txns up to here may not match */
    struct digest_check digests;
    uint64_t replayed;          /* txns applied */
    uint64_t begun_us;          /* start of the load, for metrics */
    uint64_t replay_us;         /* start of its replay */
    int64_t last_zxid;          /* of the state reached */
    int64_t log_zxid;           /* last zxid met in the logs, also below the label; 0 none */
    int64_t jump_from, jump_to; /* the last pair of adjacent txns with different epochs */
    struct store_gap gap;
    int64_t first_log;        /* name of the log that the replay began with */
    struct store_file *doubt; /* a log with a torn tail: the next record must follow at once */
    uint64_t warn_offset;
    struct snapshot_reader reader;
    struct log_reader log;
    struct store_file *last; /* the last log with records */
    uint64_t last_end;       /* offset at which its records end */
    struct tree_result result;
};

enum snap_phase {
    SNAP_NONE,
    SNAP_CLEAR,
    SNAP_WRITE,
    SNAP_SYNC,
    SNAP_WAIT,
    SNAP_RENAME
};
enum snap_purpose {
    SNAP_PERIODIC,
    SNAP_FRESH,
    SNAP_INSTALL
};

struct store_snap {
    enum snap_phase phase;
    enum snap_purpose purpose;
    uint64_t tag;
    struct image_writer *writer;
    struct gzip *gzip; /* compresses what it writes; NULL: plain */
    struct bytes plain;
    struct bytes piece;
    struct store_file *scrap; /* the .tmp */
    struct store_file *target;
    int64_t zxid;
    uint64_t begun_us; /* for metrics */
    bool written;      /* the last piece has been emitted */
};

enum purge_phase {
    PURGE_NONE,
    PURGE_CHECK,
    PURGE_SNAPSHOTS,
    PURGE_LOGS,
    PURGE_SCRAPS /* on its own, after a snapshot */
};

/* The files that a failed store knows to be unnecessary, without loading again. */
enum store_spare : uint8_t {
    SPARE_NOTHING,
    SPARE_SCRAPS,
    SPARE_OLD_FILES /* also those that a purge removes */
};

struct store_purge_job {
    enum purge_phase phase;
    uint64_t tag;
    struct store_file *file;
    uint32_t keep;
    uint32_t found; /* valid ones so far */
    int64_t limit;  /* label of the oldest one kept, or of the one looked at */
};

/* The bytes of one log write: space for a file header, then records. At most LOG_BATCH_BYTES,
 * unless it is a single record; the reader uses that limit to recognise torn writes. */
struct store_batch {
    struct bytes bytes;
    struct splice *loans; /* large txns, which stay in the history's memory */
    uint32_t loan_count, loan_room;
    size_t loan_bytes;
    int64_t first_zxid, last_zxid;
    uint32_t count; /* of records */
};

/* Whether other servers may rely on this member's files; see store_is_empty. */
enum store_standing {
    STANDING_FULL,
    STANDING_NEW,    /* empty, as its files show: they have no history and no accepted epoch */
    STANDING_JOINING /* empty, as a leading zero in currentEpoch records */
};

struct store {
    struct mem *mem;
    struct store_config config;
    struct tree **tree;
    struct history *history;
    struct rand rand;
    enum store_state state;
    char why[STORE_WHY_MAX];
    uint64_t serial; /* of the last tag */
    uint32_t events; /* of the current input */
    bool trusted;
    enum store_standing standing;
    bool initialized; /* STORE_INITIALIZE existed when this process started */
    bool marked[2];   /* by enum file_dir: STORE_INITIALIZE exists */
    uint64_t digest_mismatches;

    struct sorted logs, snapshots, scraps; /* of struct store_file *, by zxid */

    /* log: queue -> flying -> durable */
    struct store_file *log; /* being written; NULL: the next write opens one */
    struct ring queue;      /* of struct store_batch, each of them one write */
    struct store_batch flying;
    struct bytes spare; /* buffer of the previous batch, for the next one */
    bool append_failed; /* no memory: the next flush fails the store */
    int64_t appended_zxid, durable_zxid;
    uint64_t write_tag, sync_tag;   /* 0 once completed */
    uint64_t write_us;              /* when they were emitted */
    uint64_t took_us[2];            /* by the last two batches */
    uint64_t roll_txns, roll_bytes; /* since the last snapshot was begun */
    uint64_t roll_txns_at, roll_bytes_at;
    bool snapshot_due;
    int64_t replacing_zxid; /* label of an install that is not over; -1: none */
    bool tree_awaited;      /* the owner is filling the tree: no snapshot of it yet */
    bool unsynced;          /* a sync failed: the end of the log may never reach the disk */
    bool roll;              /* the next write opens a new file */

    int64_t accepted_epoch, current_epoch;
    uint64_t other_tag; /* of the last removal of a snapshot in another form */

    struct store_mark mark;  /* the file's current or pending mark */
    uint64_t mark_bytes;     /* size of the file; above the limit it is rewritten */
    uint64_t mark_sync_tag;  /* of the last FX_SYNC */
    struct bytes marks;      /* the file's contents, during a load */
    size_t marks_read;       /* bytes of `marks` that are already processed */
    bool mark_kept;          /* one line is durable, so the log may have long writes */
    uint64_t mark_sync_us;   /* when to sync the appended lines; 0 if they are durable */
    int64_t committed_known; /* up to here transactions are known to be committed; -1: not known */
    int64_t fuzzy_zxid;      /* a received tree may hold effects of transactions up to here */
    bool note_due;           /* the note in the mark's file is out of date */
    bool was_member;         /* a standalone server found the epoch files of an ensemble */
    bool pledged;            /* synced data was lost; set until a leader's tree is installed */
    bool serving;            /* the history's committed txns were committed by a quorum */

    struct store_job job;
    struct store_snap snap;
    struct store_purge_job purge;
    enum store_spare unneeded; /* at the last failure */
    bool was_full;             /* that failure was a full disk */
    struct store_aside aside;
    struct store_keep keep;
    struct list scans;
    int64_t scan_floor; /* the logs have a hole before this zxid: no scan begins there; 0 none */
};

/* ---- store.c ---- */
uint64_t store_tag(struct store *store);
/* State FAILED: `what` (such as "writing") failed on the file `name` with `err`. */
void store_fail(struct store *store, struct fx *fx, enum err err, const char *what,
                const char *name);
/* State REFUSED; `offset` UINT64_MAX: not about a place in the file. */
void store_refuse(struct store *store, struct fx *fx, const char *name, uint64_t offset,
                  const char *why);
/* Print a problem with a file, and its location. */
void store_print_place(struct text *text, const char *name, uint64_t offset, const char *why);
void store_trace(struct fx *fx, uint32_t kind, uint64_t a, uint64_t b);
/* Forget all queued and in-flight writes. */
void store_forget_writes(struct store *store);
void store_draw_roll(struct store *store);

/* ---- store_files.c ---- */
/* The entry of a file, created if necessary; NULL: no memory. */
struct store_file *store_file_put(struct store *store, enum store_kind kind, int64_t zxid);
/* A snapshot's form, and name. There is one entry for a zxid. */
void store_file_set_form(struct store_file *file, enum snapshot_form form);
struct store_file *store_file_find(struct store *store, enum store_kind kind, int64_t zxid);
/* With the greatest zxid <= `zxid`, or the least >= it; NULL when none. */
struct store_file *store_file_down(struct store *store, enum store_kind kind, int64_t zxid);
struct store_file *store_file_up(struct store *store, enum store_kind kind, int64_t zxid);
void store_file_drop(struct store *store, struct store_file *file);
void store_files_drop(struct store *store);
/* Take the names of an IN_BOOT. False: no memory. */
bool store_files_boot(struct store *store, const struct input *in);
/* A log in DIR_DATA or a snapshot in DIR_LOG, when these are two directories: the configuration has
 * changed, and a start without the file would lose data. NULL: there is none.
 * Source: Apache FileTxnSnapLog.checkLogDir, checkSnapDir. */
const struct file_view *store_files_stray(const struct input *in);
enum file_dir store_file_dir(const struct store_file *file);
struct span store_file_name(const struct store_file *file);
/* Emit an effect on a file; returns its tag. Removing and cutting set `repair`. */
uint64_t store_emit_read(struct store *store, struct fx *fx, struct store_file *file,
                         uint64_t offset);
uint64_t store_emit_remove(struct store *store, struct fx *fx, struct store_file *file);
/* Remove a file for the job, in a batch with the others of this step, which the disk makes durable
 * together. The job continues after the last completion. */
void store_sweep(struct store *store, struct fx *fx, struct store_file *file);
/* Are more completions of this batch due? */
bool store_sweep_lasts(struct store *store, const struct input *in);
/* Forget the files of this kind that were removed together, with this tag. */
void store_sweep_end(struct store *store, enum store_kind kind, uint64_t tag);
uint64_t store_emit_cut(struct store *store, struct fx *fx, struct store_file *file, uint64_t size);
/* The cut is done. */
void store_file_was_cut(struct store_file *file);

/* ---- store_load.c ---- */
void store_load_begin(struct store *store, struct fx *fx, bool after_error);
/* Handle the completion of job.tag. */
void store_load_go(struct store *store, const struct input *in, struct fx *fx);
/* snapshot.0 of an empty server is durable. */
void store_load_fresh_done(struct store *store, struct fx *fx);
void store_load_drop(struct store *store);
/* Free the state of the snapshot that is being written. */
void store_snap_drop(struct store *store);

/* Every log was read and found good. */
void store_load_replayed(struct store *store, struct fx *fx);
/* The logs do not form one history. The files stay until a leader has sent its tree. */
void store_load_distrust(struct store *store, struct fx *fx);
/* Synced data is corrupt or missing. A standalone server, or one without a mark, is REFUSED. In an
 * ensemble, other servers may have the data: until a leader has sent its tree, this server votes
 * only for those that do. */
void store_lose(struct store *store, struct fx *fx, const char *name, uint64_t offset,
                const char *why);

/* ---- store_epoch.c ---- */
/* The files that FX_REPLACE writes. Each kind has its own tag: a failure drops the rest of the
 * step's effects, and a dropped later FX_REPLACE must not hide which one failed. */
enum store_replaced {
    REPLACED_ACCEPTED_EPOCH = 1,
    REPLACED_CURRENT_EPOCH,
    REPLACED_MARK,
    REPLACED_FILE, /* the job's current file */
    REPLACED_LAST = REPLACED_FILE,
};
uint64_t store_replace_tag(const struct store *store, enum store_replaced what);
/* Does `in` answer an FX_REPLACE? A failure fails the store. */
bool store_replace_answer(struct store *store, const struct input *in, struct fx *fx);
/* Like store_set_current_epoch, but an empty member stays empty. */
void store_write_current_epoch(struct store *store, struct fx *fx, int64_t epoch);

/* ---- store_pledge.c ---- */
/* Handle the completion of job.tag while job.pledging is set. */
void store_pledge_go(struct store *store, const struct input *in, struct fx *fx);

/* ---- store_replay.c ---- */
/* A snapshot was loaded, or there is none: the tree is at job.last_zxid. */
void store_replay_begin(struct store *store, struct fx *fx);
void store_replay_go(struct store *store, const struct input *in, struct fx *fx);

/* ---- store_change.c ---- */
void store_change_go(struct store *store, const struct input *in, struct fx *fx);
/* The .tmp of an install is durable; later: it is renamed, durably. */
void store_install_written(struct store *store, struct fx *fx);
void store_install_renamed(struct store *store, struct fx *fx);
/* The old history is gone: only the installed tree is on disk. */
void store_installed(struct store *store);

/* ---- store_snap.c ---- */
/* Begin to write the tree. Returns an error if the snapshot could not be started. */
enum err store_snap_begin(struct store *store, struct fx *fx, enum snap_purpose purpose);
void store_snap_go(struct store *store, const struct input *in, struct fx *fx);
void store_snap_rename(struct store *store, struct fx *fx);
/* The log's durable zxid grew: a snapshot may have waited for it. */
void store_snap_log_grew(struct store *store, struct fx *fx);
void store_snap_cancel(struct store *store, struct fx *fx);

/* ---- store_purge.c ---- */
void store_purge_go(struct store *store, const struct input *in, struct fx *fx);
/* The store is about to fail with `err`. Record which files it can spare. */
void store_purge_note_failure(struct store *store, enum err err);
/* Remove those files, and then begin the load. */
void store_purge_make_room(struct store *store, struct fx *fx);
/* Continue that after a completion, if it is in progress. */
void store_purge_continue_room(struct store *store, struct fx *fx);
/* End the purge with a warning about its present file. */
void store_purge_fail(struct store *store, struct fx *fx, enum err err);
/* Remove the temporary files that are left of snapshots before the zxid `below`. */
void store_purge_scraps(struct store *store, struct fx *fx, int64_t below);
/* Report that a file could not be cleaned up. The store continues. */
void store_warn_cleanup(struct fx *fx, enum err err, const struct store_file *file);

/* ---- store_scan.c ---- */
/* True when `in` answers a scan. */
bool store_scan_on_input(struct store *store, const struct input *in, struct fx *fx);
void store_scans_break(struct store *store);
void store_scans_drop(struct store *store);

#endif
