/* zab_spill.h - temporary files that hold the packets for a learner that lags (lag files).
 *
 * A spill is a queue of records in a series of files lag.<number>.tmp of DIR_DATA. Records are
 * appended to the last file and read from the first, which is removed when all of it has been read.
 * A spill has one append and one read in flight at most. Nothing is ever synced, because the files
 * are useless without the connection, and a start removes those that it finds.
 *
 *     record = length (4 bytes), checksum (8 bytes), packets
 *
 * A learner would log whatever it is sent, so the checksum covers the record's place as well as its
 * bytes. After any error the spill is unusable. */
#ifndef PROTOCOL_ZAB_ZAB_SPILL_H
#define PROTOCOL_ZAB_ZAB_SPILL_H

#include "base/list.h"
#include "base/splice.h"
#include "base/step.h"

#define ZAB_SPILL_PREFIX    "lag."
#define ZAB_SPILL_TAG_COUNT (UINT64_C(1) << 48)

/* The lag files of one server. They outlive roles, because their removal takes time. */
struct zab_spills {
    struct mem *mem;
    uint64_t tag_base; /* its effects use ZAB_SPILL_TAG_COUNT tags from here on */
    uint64_t last_tag;
    uint64_t next_number; /* of a file; no name is used twice */
    struct list open;     /* struct zab_spill */
    struct list unused;   /* struct zab_spill_file that must be removed */
    uint64_t remove_tag;  /* of the removal of the first one; 0 if none is in flight */
    uint64_t retry_at_us; /* after a removal has failed */
};

struct zab_spill_file {
    struct list link;
    uint64_t number;
    uint64_t size; /* confirmed by an IN_DONE */
};

struct zab_spill {
    struct list link;
    struct zab_spills *all;
    struct list files;    /* struct zab_spill_file, oldest first */
    uint64_t file_bytes;  /* of those, with the append in flight */
    uint64_t bytes;       /* of the packets that were put and not taken */
    uint64_t put, taken;  /* numbers of records */
    struct bytes out;     /* records for the next append, or those in flight */
    struct bytes in;      /* read from the first file */
    size_t in_taken;      /* of `in` */
    uint64_t read_offset; /* in the first file */
    uint64_t read_bytes;  /* of the read in flight */
    uint64_t write_tag, read_tag;
    enum err err; /* of an effect; ERR_CHECKSUM if a file has changed */
};

void zab_spills_init(struct zab_spills *all, struct mem *mem, uint64_t tag_base);
/* Find the files of an earlier process in an IN_BOOT. */
void zab_spills_boot(struct zab_spills *all, struct fx *fx, const struct input *in);
/* Pass every IN_DONE and IN_DATA to this. Returns true if it completes an effect of a spill. */
bool zab_spills_on_input(struct zab_spills *all, struct fx *fx, const struct input *in);
/* Remove the unused files, one at a time. Call it at the end of each step. */
void zab_spills_sweep(struct zab_spills *all, struct fx *fx, uint64_t now_us);
/* Is this the name of a lag file? */
bool zab_spill_parse_name(struct span name, uint64_t *number);

/* An empty spill, which has no file yet. Returns NULL without memory. */
struct zab_spill *zab_spill_open(struct zab_spills *all);
/* Discard the records, and have the files removed. `spill` may be NULL. */
void zab_spill_close(struct zab_spill *spill);

/* Add a record to the next append. No append may be in flight (write_tag). */
void zab_spill_put(struct zab_spill *spill, const struct spliced *packets);
/* Append those records, to a new file if the last one has `file_bytes_max`. The append fails if it
 * would leave less than `keep_free` bytes on the disk. */
void zab_spill_write(struct zab_spill *spill, struct fx *fx, uint64_t file_bytes_max,
                     uint64_t keep_free);
/* Read about so many further bytes, unless a read is in flight or nothing more is written. */
void zab_spill_read(struct zab_spill *spill, struct fx *fx, uint64_t about);
/* The oldest record, which is valid until the next call. False if it has not been read yet. */
bool zab_spill_take(struct zab_spill *spill, struct span *packets);

#endif
