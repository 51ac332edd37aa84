/* store_aside.h - keeps replaced history that may exist nowhere else.
 *
 * When a leader sends its tree, the old files are removed only if it provably contains their
 * committed transactions (store_keep.h). Otherwise they are renamed, in the same directories, so
 * that no server reads or purges them:
 *
 *      replaced-1.log.5  replaced-1.snapshot.0     as they were
 *      replaced-1.acceptedEpoch, .currentEpoch     copies
 *      replaced-1.about                            human-readable text, with some fields
 *
 * With the prefix `replaced-1.` removed, a server can start with them. Only an operator removes
 * them: `terrarium recover` lists them. */
#ifndef PROTOCOL_STORE_STORE_ASIDE_H
#define PROTOCOL_STORE_STORE_ASIDE_H

#include "base/step.h"
#include "protocol/store/snapshot_reader.h"

#define ASIDE_PREFIX "replaced-"
#define ASIDE_ABOUT  "about"

struct store_aside {
    uint32_t sets;      /* number of existing sets */
    uint64_t bytes;     /* their total size */
    uint64_t log_bytes; /* the part of `bytes` that is in DIR_LOG */
    uint32_t number;    /* of the newest one */

    /* The set that is being created, from its first effect to its last. */
    bool wanted; /* the install in progress will make one */
    bool moving;
    bool unrecorded;  /* its about file and the copies of the epochs may not be on disk yet */
    bool installing;  /* for store_install; else a load that finishes what a crash interrupted */
    bool after_error; /* of that load */
    bool disturbed;   /* another program has changed the files meanwhile: nothing more is moved */
    int64_t zxid;     /* of the new snapshot, and its form: */
    enum snapshot_form form;
    int64_t last_zxid; /* of the old history */
    int64_t accepted;  /* acceptedEpoch, for the mark: a start resumes before it reads that file */
    uint32_t files;
    uint64_t size;
    uint64_t moved_log_bytes;
    int64_t wall_ms;
};

/* The value of a field of an about file: "files: 3". False: there is none. */
bool aside_field(struct span about, const char *name, struct span *value);
/* The number in `replaced-N.REST`, 0 for other names; *rest may be NULL. */
uint32_t aside_parse(struct span name, struct span *rest);

struct store;

/* Does the install in progress move the old history aside? *last_zxid is the end of that. */
bool store_sets_aside(const struct store *store, int64_t *last_zxid);

/* ---- for store*.c ---- */
/* Find existing sets at boot; the load finishes one that a crash interrupted. */
void store_aside_boot(struct store *store, const struct input *in, struct fx *fx);
/* At the start of a load. True: the load starts again once this is finished. */
bool store_aside_resume(struct store *store, struct fx *fx, bool after_error);
/* The tree is now the one that a leader sent, at `zxid`. Decide whether to keep the old history. */
void store_aside_judge(struct store *store, int64_t zxid);
/* The new snapshot is durable as .tmp: move the old files, then rename it. */
void store_aside_begin(struct store *store, struct fx *fx);
void store_aside_go(struct store *store, const struct input *in, struct fx *fx);

#endif
