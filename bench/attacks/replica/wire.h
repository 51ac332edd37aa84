/* wire.h - the signed messages of the benchmark's protocols, and their encoding.
 *
 * A signature is a hash of the content and the signer. It is unforgeable here because wire_resign
 * computes it only for faulty replicas. Values are never 0, which stands for none. */
#ifndef BENCH_ATTACKS_REPLICA_WIRE_H
#define BENCH_ATTACKS_REPLICA_WIRE_H

#include "sim/byzantine.h"

/* A protocol can define another number before it includes this. guests.py then compiles the shared
 * code with it, too. */
#ifndef REPLICAS
#define REPLICAS 4u
#endif
#define QUORUM 3u /* of four replicas */

struct statement {
    uint32_t type, height, view, value;
    uint32_t parent, parent_view; /* only in a chain of blocks */
};

/* Equal votes of several replicas. Without votes it stands for none, and is all zeros. */
struct certificate {
    struct statement says;
    uint32_t count;
    uint32_t signers[REPLICAS], signatures[REPLICAS];
};

/* The signature covers the statement of the certificate, so a leader cannot remove it. */
struct claim {
    struct statement says;
    uint32_t from;
    uint32_t voted_view; /* in a report: the view in which the sender voted for `says.value` */
    struct certificate certificate;
    uint32_t signature;
};

/* A report is what a replica tells the leader of a new view. The leader shows a quorum of them. */
struct message {
    struct claim claim;
    uint32_t report_count;
    struct claim reports[REPLICAS];
};

/* ---- shapes: the members that a type of message has, and their layout for the simulator ---- */

enum {
    WIRE_VALUE = 1,
    WIRE_VOTED_VIEW = 2,
    WIRE_PARENT = 4,
    WIRE_CERTIFICATE = 8,
    WIRE_REPORTS = 16,
};
struct shape {
    uint32_t members;
    struct guest_part parts[10];
};

/* clang-format off */
#define PART(text, sort, size) {.name = (text), .kind = GUEST_PART_##sort, .bytes = (size)}
#define GROUP(text, list)      {.name = (text), .kind = GUEST_PART_GROUP, .members = (list)}
#define LIST(text, list)       {.name = (text), .kind = GUEST_PART_LIST, .bytes = 1, .members = (list)}
#define PARTS_SLOT     PART("type", FIXED, 1), PART("height", COUNTER, 4), PART("view", COUNTER, 4)
#define PARTS_VALUE    PART("value", VALUE, 4)
#define PARTS_PARENT   PART("parent", VALUE, 4), PART("parent-view", COUNTER, 4)
#define PARTS_SIGNED   PART("from", SENDER, 1), PART("signature", FIXED, 4)
/* clang-format on */

extern const struct guest_part wire_signer[];
extern const struct shape shape_bare;              /* only a height and a view */
extern const struct shape shape_value;             /* a value */
extern const struct shape shape_certificate;       /* a certificate */
extern const struct shape shape_certified_value;   /* both */
extern const struct shape shape_history;           /* the last vote, and a certificate */
extern const struct shape shape_with_certificates; /* a value, and reports of shape_certificate */
extern const struct shape shape_with_histories;    /* a value, and reports of shape_history */

/* The hash by which a block names its parent; never 0. */
uint32_t wire_digest(const struct statement *says);
void wire_sign(struct claim *claim, bool flawed);
void wire_write(const struct message *message, struct bytes *out);
/* False if the bytes are malformed. It verifies no signature. */
bool wire_read(struct span bytes, struct message *message);
/* True if all signatures fit, and each certificate is empty or has a quorum of distinct signers. */
bool wire_verify(const struct message *message, bool flawed);
/* The function `resign` of struct guest_byzantine. */
void wire_resign(struct guest_run *run, const struct guest_altered *altered);

#endif
