/* help_disk.h - a simulated disk for one store. It executes file effects, completes them later,
 * and can lose power.
 *
 * Every file has two images: `seen` (what a read returns) and `safe` (what survives a power
 * loss). A write changes `seen` immediately, and `safe` when a later sync, or the effect itself,
 * completes. Until then the write is in a list of pending changes, each of which a power loss
 * may keep or drop. */
#ifndef TESTS_PROTOCOL_HELP_DISK_H
#define TESTS_PROTOCOL_HELP_DISK_H

#include "base/step.h"

#define DISK_FILES_MAX 128
#define DISK_OPEN_MAX  256
#define DISK_NAME_MAX  64

struct disk_file {
    enum file_dir dir;
    char name[DISK_NAME_MAX];
    uint8_t *at;
    size_t len;
};

struct disk_image {
    struct disk_file files[DISK_FILES_MAX];
    uint32_t count;
};

struct disk_change {
    enum fx_kind kind; /* APPEND, TRUNCATE, RENAME, REMOVE */
    uint64_t serial;   /* in order of emission */
    enum file_dir dir;
    char name[DISK_NAME_MAX];
    char to[DISK_NAME_MAX];
    uint64_t offset;
    uint8_t *at;
    size_t len;
};

/* An answer that is due. */
struct disk_answer {
    struct effect effect; /* its kind, tag, offset; not its spans */
    char name[DISK_NAME_MAX];
    uint64_t serial;
    enum err err;
};

/* What a power loss does to the open changes. */
enum disk_loss {
    DISK_LOSE,       /* lose all of them */
    DISK_KEEP,       /* keep all */
    DISK_TEAR,       /* the first half of every write */
    DISK_TEAR_HEAD,  /* a few bytes of every write */
    DISK_ZEROS,      /* the length of every write, but zeros as data */
    DISK_SECTORS,    /* only sectors with even numbers of every write */
    DISK_SECTORS2,   /* ... or with odd ones; with the whole length */
    DISK_ALTERNATE,  /* every other change, the first lost */
    DISK_ALTERNATE2, /* every other change, the first kept */
    DISK_LOSS_COUNT
};

struct disk {
    struct disk_image seen, safe;
    struct disk_change open[DISK_OPEN_MAX];
    uint32_t open_count;
    struct disk_answer due[DISK_OPEN_MAX];
    uint32_t due_head, due_tail;
    uint64_t serial;
    uint64_t events;   /* effects carried out and answers given so far */
    uint64_t crash_at; /* power fails before the event with this number (from 1); 0: never */
    bool crashed;
    /* faults: the n-th effect (from 1) of kind fail_kind fails */
    enum fx_kind fail_kind;
    uint32_t fail_nth;
    uint32_t fail_seen;
    bool fail_in_part; /* a failing append still writes half of its bytes, and another failing
                        * effect is done all the same */
    struct mem_heap heap;
    struct bytes data; /* of the last IN_DATA */
};

struct disk *disk_make(void);
void disk_drop(struct disk *disk);
void disk_put(struct disk *disk, enum file_dir dir, const char *name, struct span bytes);
struct disk_file *disk_find(struct disk *disk, enum file_dir dir, const char *name);
/* Carry out the effects of a step; trace events are ignored. */
void disk_run(struct disk *disk, const struct fx *fx);
/* The next answer; false when none is due, or after a power loss. */
bool disk_answer(struct disk *disk, struct input *in);
/* The process dies, the machine stays up: `seen` stays, but is no more durable than before. */
void disk_kill(struct disk *disk);
/* After a power loss: only `safe` is left, with those open changes that `loss` keeps. */
void disk_power_loss(struct disk *disk, enum disk_loss loss);
/* Make an IN_BOOT; the caller frees *views. */
void disk_boot(struct disk *disk, struct input *in, struct file_view **views);

#endif
