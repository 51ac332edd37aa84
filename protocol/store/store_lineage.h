/* store_lineage.h - identifies the leaderships that a history has passed through.
 *
 * A zxid does not identify a transaction once a member has lost its disk or has run standalone: two
 * leaders can then use the same epoch. So every leader chooses a random id for its epoch. A server
 * keeps these ids, each with the last zxid up to which its history equals that leader's history.
 * Two servers that know the same id have the same transactions up to the smaller of their zxids.
 *
 *      follower   1:a7 up to 1:25
 *      leader     1:a7 up to 1:90, 2:3c up to 2:800     contains the follower's history
 *      leader     1:a7 up to 1:4,  2:e1 up to 2:31      lacks 1:5 to 1:25
 *
 * A leader sends its lineage with DIFF, TRUNC and SNAP, and the learner adopts it together with the
 * history. It is stored in syncedZxid (protocol/store/files.md). */
#ifndef PROTOCOL_STORE_STORE_LINEAGE_H
#define PROTOCOL_STORE_STORE_LINEAGE_H

#include "base/span.h"
#include "base/text.h"

#define LINEAGE_EPOCHS   64u /* older ones are forgotten */
#define LINEAGE_TEXT_MAX (16u + LINEAGE_EPOCHS * 3u * 17u)

struct lineage_epoch {
    int64_t epoch;
    uint64_t id;
    int64_t last_zxid; /* of an earlier epoch while this one has no transaction */
};

struct lineage {
    uint32_t count;
    struct lineage_epoch epochs[LINEAGE_EPOCHS]; /* oldest first */
};

/* Add the epoch of a new leader, unless it is the newest one already. True: it was added. */
bool lineage_add(struct lineage *lineage, struct lineage_epoch added);
/* The history has grown to `zxid` under the leader of `epoch`. No effect for an unknown epoch. */
void lineage_extend(struct lineage *lineage, int64_t epoch, int64_t zxid);
/* The history ends at `zxid` at the latest. */
void lineage_cut(struct lineage *lineage, int64_t zxid);

/* NULL if the epoch is not in it. */
const struct lineage_epoch *lineage_find(const struct lineage *lineage, int64_t epoch);
/* The zxid up to which the two histories are proven to be equal; 0 without a common id. */
int64_t lineage_common(const struct lineage *own, const struct lineage *other);
/* Does `own` have transactions of an epoch that had a different leader in `other`? */
bool lineage_conflicts(const struct lineage *own, const struct lineage *other);

/* "lineage", then epoch, id and last zxid of each entry in hexadecimal, separated by spaces. */
void lineage_print(const struct lineage *lineage, struct text *text);
/* False if `text` is anything else; *lineage is empty then. */
bool lineage_parse(struct span text, struct lineage *lineage);

#endif
