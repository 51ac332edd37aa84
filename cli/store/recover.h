/* recover.h - `terrarium recover`: histories that were moved aside, and data that a server refuses.
 *
 * The server's own store loads the files, with the server's settings and with its writes disabled
 * (recover_load.c), so the result is the same as in a server. Files are changed only by links and
 * renames, so nothing is lost if the program is interrupted (recover_files.c). A "set" is the files
 * replaced-N.* of one history that was moved aside. */
#ifndef CLI_STORE_RECOVER_H
#define CLI_STORE_RECOVER_H

#include "base/step.h"
#include "protocol/store/store.h"
#include "protocol/store/store_mark.h"
#include "tree/txn.h"

#include <stdint.h>

#define RECOVER_PATH_MAX 2048u
#define RECOVER_NAME_MAX 64u

struct recover_file {
    enum file_dir dir;
    char name[RECOVER_NAME_MAX];
    uint64_t size; /* on disk */
    uint64_t keep; /* usable length; less than `size` if the file must be truncated */
    bool drop;     /* no part of the file is usable */
};

/* The version-2 of dataDir and of dataLogDir, which may be the same one. */
struct recover_place {
    char paths[2][RECOVER_PATH_MAX]; /* by enum file_dir */
    int locks[2];
    bool one;
    bool busy; /* a running server uses it */
    struct recover_file *files;
    uint32_t count;
    struct recover_file *others; /* the server also sees these, but they are never changed */
    uint32_t other_count;
    struct store_config settings; /* of the server */
};

/* The result of loading the files as a server does. */
struct recover_state {
    bool intact;       /* a server can start with all of the data */
    bool only_mark;    /* it could start without syncedZxid and acceptedEpoch */
    bool unusable;     /* it could not start even after `keep` and `drop` */
    bool from_empty;   /* the logs begin with the first transaction, so no snapshot is needed */
    char why[512];     /* the error of the store: file, offset, reason */
    int64_t last_zxid; /* everything up to this zxid is good */
};

/* ---- recover_files.c: on failure, functions print an error and return false ---- */
/* List the files, and lock the directories against servers until recover_leave. */
bool recover_enter(struct recover_place *place);
void recover_leave(struct recover_place *place);
/* The path of a file, valid until the next call. */
const char *recover_path(const struct recover_place *place, const struct recover_file *file);
/* Read the last synced zxid from the syncedZxid file. Returns false if the file is missing, or
 * another program has written to the log since. */
bool recover_read_mark(const struct recover_place *place, struct store_mark *mark);
/* The greatest number of an existing set. */
uint32_t recover_last_set(const struct recover_place *place);
/* Preserve all files that are in use as the set `number`, before `drop` and `keep` are applied. */
bool recover_keep(const struct recover_place *place, uint32_t number, int64_t last_zxid);
/* The file with this name, even if it is to be dropped; or NULL. */
struct recover_file *recover_find_file(const struct recover_place *place, enum file_dir dir,
                                       struct span name);
/* Remove a file of dataDir, durably. */
bool recover_remove_file(const struct recover_place *place, const char *name);
/* Rename dataDir/membership, if it exists, to RECOVER_OLD_RECORD, which no server reads. */
#define RECOVER_OLD_RECORD "membership.of-backup"
bool recover_set_record_aside(const struct recover_place *place, bool *found);
/* Truncate or remove the files in use according to `keep` and `drop`, and remove syncedZxid. */
bool recover_cut(const struct recover_place *place);
/* Replace the files in use by the set `number`. */
bool recover_go_back(const struct recover_place *place, uint32_t number);
bool recover_remove(const struct recover_place *place, uint32_t number);

/* ---- recover_load.c ---- */
/* Set `keep` and `drop` of the files. False: out of memory. */
bool recover_load(struct recover_place *place, struct recover_state *state);

/* Write the snapshot of an empty server, which must come before the first log. Prints an error on
 * failure. */
bool recover_write_empty_snapshot(const struct recover_place *place);

/* ---- recover_lost.c: transactions after `last_zxid` ---- */
struct recover_lost {
    int64_t first, last; /* readable ones; 0: none */
    uint64_t readable;
    int64_t known;    /* the last one that ever existed, as far as known */
    uint64_t missing; /* unreadable ones; UINT64_MAX: an unknown number */
};
/* Calls `show` for each readable transaction, including those after a corrupt record. */
void recover_scan_lost(const struct recover_place *place, int64_t last_zxid,
                       void (*show)(void *context, const struct txn *txn), void *context,
                       struct recover_lost *lost);

#endif
