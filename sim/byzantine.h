/* byzantine.h - what a guest declares about Byzantine faults: see docs/byzantine/faults.md. */
#ifndef SIM_BYZANTINE_H
#define SIM_BYZANTINE_H

#include "base/bytes.h"
#include "sim/guest.h"

/* ---- the parts of a message that a Byzantine node can alter ---- */
enum guest_part_kind {
    GUEST_PART_FIXED,   /* never altered on its own: a type code, a signature, padding */
    GUEST_PART_COUNTER, /* a round, view, height or sequence number */
    GUEST_PART_VALUE,   /* a proposed value, a digest or a flag */
    GUEST_PART_NODE,    /* a process, as numbered by guest->identity */
    GUEST_PART_SENDER,  /* like NODE: the author of the message or of the group around it */
    GUEST_PART_GROUP,   /* `members`, one after another: an embedded message */
    GUEST_PART_LIST,    /* a count, then `members` so many times: a certificate */
};
/* The parts of a record follow each other without gaps, from its first byte. Numbers are
 * big-endian. An array of parts ends with a NULL name, and may leave out the end of the record.
 * Give parts that mean the same thing the same name in all records: one line can then alter them
 * consistently, and copy them from one record to another. */
struct guest_part {
    const char *name; /* letters, digits, - and _; "" for the only member of a list of numbers */
    enum guest_part_kind kind;
    uint32_t bytes;                   /* LIST: of its count; GROUP: 0 */
    const struct guest_part *members; /* GROUP and LIST; otherwise NULL */
    bool nullable;                    /* only behind the pipe: the part can be null */
};
#define GUEST_PART_DEPTH_MAX 8u /* a level for each group, and two for each list */
struct guest_layout {
    const char *record; /* a name from guest->records */
    const struct guest_part *parts;
};

/* A record that a Byzantine node has altered, and is about to send. */
struct guest_altered {
    uint32_t process, peer; /* the sender and the receiver */
    const char *name;       /* of the record */
    struct span original;   /* before the alteration */
    struct bytes *record;   /* after it; `resign` edits or replaces the content */
};

struct guest_byzantine {
    /* The number of Byzantine servers that the protocol tolerates in a cluster with these options
     * and this many servers. With guest->voting_power, both numbers are amounts of power. NULL if
     * it makes no such claim. */
    uint32_t (*tolerates)(const struct guest_value *options, uint32_t servers);
    /* The field of the records that numbers rounds or views, such as "view"; may be NULL. */
    const char *round;
    /* Names of checks whose violation loses no safety, for the table of `sim fuzz`. `risks` report
     * that something could be lost, and `liveness` that something did not happen in time. Each list
     * ends with NULL, and may be NULL. */
    const char *const *risks;
    const char *const *liveness;
    /* Set both with GUEST_TABLE(layout, table). In a record without a layout, only the fields with
     * a fixed position can be altered. */
    const struct guest_layout *layouts;
    uint32_t layout_count;
    /* Sign again every part of the record whose author is Byzantine (guest_lies), innermost first,
     * and no other part. Also update lengths and checksums. The record may be malformed. This must
     * not change the state of any process. May be NULL. */
    void (*resign)(struct guest_run *run, const struct guest_altered *altered);
    /* Only for Terrarium's own guests. Append the record as a JSON object, whose members are then
     * altered by name, and `resign` converts it back. Returns false if that is not possible. */
    bool (*to_json)(struct span record, struct bytes *json);
    /* More checks that, like guest->sturdy, must hold with any number of Byzantine nodes. The list
     * ends with NULL, and may be NULL. */
    const char *const *sturdy;
    /* With a claim, `trace` and `tap` normally get no trace events, starts, crashes or halts of
     * Byzantine servers. Set this to get them, and keep them from the checks with guest_lies. */
    bool sees_faulty;
    /* Only for Terrarium's own guests: `trace`, `tap`, `look` and the verbs accept the process
     * number of a twin (sim/world/twin.h). */
    bool knows_twins;
};

static inline bool guest_has_claim(const struct guest *guest)
{
    return guest->byzantine != NULL && guest->byzantine->tolerates != NULL;
}

#endif
