/* runner_byz_in.h - internal declarations for the files that carry out `byz` lines. */
#ifndef SIM_RUNNER_BYZANTINE_RUNNER_BYZ_IN_H
#define SIM_RUNNER_BYZANTINE_RUNNER_BYZ_IN_H

#include "sim/runner/byzantine/runner_attack_log.h"
#include "sim/runner/run.h"
#include "sim/support/parts.h"
#include "sim/world/twin.h"

#define LIE_KEPT_BYTES 65536u /* longer records and parts are not kept for a replay or a copy */

/* A `byz` line, and what it has seen so far. */
#define RUN_BYZ_KEPT 8u
struct run_shape {
    uint32_t kind; /* enum guest_part_kind */
    const void *members;
    size_t bytes;
};
struct run_kept {
    struct bytes bytes;
    struct run_shape shape; /* of a part */
};
struct run_byz {
    const struct scn_line *line;
    uint64_t seen;                      /* records that matched */
    uint32_t told;                      /* records that were changed or withheld */
    struct run_kept kept[RUN_BYZ_KEPT]; /* the last records or parts, for `replay` and `copy` */
    struct guest_set forgotten;         /* the processes that `forget` has acted on */
    uint64_t label_hash;                /* of its last label in the plot */
    bool held; /* `delay`: it has held a message back, which may never have been sent */
};

/* The first part that a line has altered in a record, for the timeline. Each text may be empty. */
struct run_alteration {
    char path[64], original[96], altered[96];
};

/* A record while it is being altered. */
struct run_draft {
    const struct guest_record *record; /* NULL if the guest does not declare it */
    const char *name;
    uint32_t process, peer;
    struct bytes bytes; /* as it would be sent, except for the edits in `text` */
    struct bytes text;  /* the form in which parts are edited: JSON, or a copy of `bytes` */
    struct parts parts; /* of `text` */
    bool open;          /* `text` and `parts` are valid */
    bool json;
    bool edited; /* `text` has changes that are neither signed nor in `bytes` */
};

/* A datagram that a line has made, and that only the lines below it apply to. */
struct run_extra {
    struct run *run;
    struct run_byz *lie;
    uint32_t process, peer;
    struct span bytes;
    struct run_alteration note;
    struct run_attack_source source;
};

struct run_mutation {
    struct run_draft draft; /* the record that is being sent */
    struct run_draft other; /* one that is sent in addition */
    struct bytes spare, value;
    const struct run_extra *extra; /* being sent now; otherwise NULL */
    uint32_t extra_count;
    uint64_t extra_bytes;
    struct run_alteration note;      /* of the current line */
    struct run_attack_source source; /* of the record that is being sent */
    bool reused;                     /* a line has put older content into it */
    struct run_archive *archive;     /* NULL without `reuse` lines */
};

struct run_lies {
    struct run_byz *at;
    uint32_t count;
    struct run_mutation *mutation; /* NULL without `byz` lines */
};

/* ---- runner_byz_report.c ---- */
/* Count that the line has acted on the event's record, and add mutation->note to the timeline. */
void run_byz_report(struct run *run, struct run_byz *lie, const struct sim_event *event);

/* ---- the parts of a record: runner_byz_parts.c ---- */
void run_draft_init(struct run *run, struct run_draft *draft);
/* Start again with `bytes`, which are of the type of the event's record. */
void run_draft_begin(struct run *run, struct run_draft *draft, const struct sim_event *event,
                     struct span bytes);
/* Have the guest sign the edits, and move them into draft->bytes. */
void run_draft_seal(struct run *run, struct run_draft *draft);
/* Note that draft->bytes, which was sealed, has been changed directly and must be signed again. */
void run_draft_touch(struct run *run, struct run_draft *draft);
/* Carry out `set`, `copy`, `drop`, `repeat` or `fill`. False if there was nothing to alter. */
bool run_draft_edit(struct run *run, struct run_draft *draft, const struct run_byz *lie);
/* Carry out a `set` that belongs to no line. */
bool run_draft_set(struct run *run, struct run_draft *draft, const struct scn_byz *how);
/* Make draft->text and draft->parts valid. */
void run_draft_open(struct run_draft *draft, const struct guest *guest);
/* Replace each part for which `writer` appends a content and returns true. False without any. */
typedef bool run_part_writer(void *context, uint32_t index, struct bytes *out);
bool run_draft_rewrite(struct run *run, struct run_draft *draft, run_part_writer *writer,
                       void *context);
/* Replace the whole text of an open draft by mutation->spare. */
void run_draft_replace(struct run *run, struct run_draft *draft);
/* Name draft->process as the author. */
void run_draft_adopt(struct run *run, struct run_draft *draft);
/* Keep the parts that a `copy` line may use later. */
void run_draft_remember(struct run_draft *draft, const struct guest *guest, struct run_byz *lie);

/* ---- signed evidence: runner_byz_reuse.c ---- */
/* NULL when memory has run out. */
struct run_archive *run_archive_make(struct run *run);
/* Keep the certificates in a message that the Byzantine nodes see, or the vote that it is. */
void run_archive_add(struct run *run, struct run_draft *draft);
/* Carry out `reuse`. False if there is no other evidence that fits. */
bool run_draft_reuse(struct run *run, struct run_draft *draft, const struct scn_byz *how);

/* ---- single values: runner_byz_value.c ---- */
/* Append the new content of a part whose content is `old`. False if the line cannot alter it. */
bool run_byz_value(struct run *run, const struct run_draft *draft, const struct scn_byz *how,
                   struct span old, struct bytes *out);
/* The same for a part that is to name a process. */
void run_byz_name(struct run *run, const struct run_draft *draft, uint32_t process, struct span old,
                  struct bytes *out);
/* Add `amount` to a big-endian number, or to 0 if `old` is NULL, and append it in `len` bytes. */
void run_byz_number(const uint8_t *old, size_t len, int64_t amount, struct bytes *out);
/* Describe the content of a part for run_alteration. */
void run_byz_show(const struct run_draft *draft, bool scalar, struct span content, char *buffer,
                  size_t size);

/* ---- raw bytes: runner_byz_bytes.c ---- */
/* These return false if the record stays as it is. */
bool run_byz_noise(const struct run_byz *lie, struct bytes *bytes);
bool run_byz_swap(const struct scn_byz *how, struct bytes *bytes);
bool run_byz_replay(struct run_byz *lie, const struct sim_event *event, struct bytes *bytes);

#endif
