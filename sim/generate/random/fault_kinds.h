/* fault_kinds.h - the table of random faults that both generators share (fault_kinds.def).
 *
 * The table has the words of each fault. A generator chooses only its target and its moment. It
 * numbers its own kinds from FAULT_KINDS on, and may override the forms of a common one. */
#ifndef SIM_GENERATE_RANDOM_FAULT_KINDS_H
#define SIM_GENERATE_RANDOM_FAULT_KINDS_H

#include "sim/generate/random/draws.h"
#include "sim/generate/random/kind_set.h"

enum {
#define FAULT(id, ...) KIND_##id,
#include "sim/generate/random/fault_kinds.def"
#undef FAULT
    FAULT_KINDS
};
#define BIT(name) KIND_BIT(KIND_##name)

#define KINDS_DISK \
    (BIT(DISK_ERROR) | BIT(DISK_FULL) | BIT(DISK_STUCK) | BIT(DISK_SLOW) | BIT(SYNC_FAILS))
/* Disks that lose data after a successful sync. */
#define KINDS_LOSS (BIT(SYNC_LIES) | BIT(WIPE) | BIT(OLD_DISK) | BIT(DAMAGE))

/* The profiles that have a kind, besides `all`. Each generator has its own rule for lost data. */
enum {
    IN_NETWORK = 1 << 0,
    IN_CRASH = 1 << 1,
    IN_DISK = 1 << 2,
    IN_CLOCK = 1 << 3,
    IN_LOSS = 1 << 4,
    IN_USUAL = IN_NETWORK | IN_CRASH | IN_DISK | IN_CLOCK,
};

enum {
    FOR_ZOOKEEPER = 1 << 0,
    FOR_GUESTS = 1 << 1, /* other protocols that are written for the simulator */
    FOR_PROGRAMS = 1 << 2,
};

/* What a guest and its file can offer. */
enum {
    HAS_PROGRAMS = 1 << 0,
    HAS_DATAGRAMS = 1 << 1,
    HAS_FIELDS = 1 << 2,  /* its messages are not opaque */
    HAS_LAYOUTS = 1 << 3, /* they have signatures and certificates */
    HAS_LEADER = 1 << 4,
    HAS_MEMBERSHIP = 1 << 5,
    HAS_BUGGIFY_SITES = 1 << 6,
    HAS_NO_OWN_FAULTS = 1 << 7, /* the user's `fuzz` line has none at random times */
    HAS_ACTIONS = 1 << 8,
    HAS_NEXT_VERSION = 1 << 9,
    HAS_STREAMS = 1 << 10,
    HAS_CLAIM = 1 << 11,
    HAS_SIZES = 1 << 12, /* the memory of its servers can be measured */
};

/* The occasions for a fault. In all but the first, the caller chooses <target> and a duration. */
enum fault_use {
    USE_SCATTERED = 1 << 0, /* at a random time */
    USE_TRIGGERED = 1 << 1, /* at a random event */
    USE_CHAINED = 1 << 2,   /* at a step of the recovery from another fault */
    /* In the episodes of a dense world: */
    USE_OUTAGE = 1 << 3,       /* the other servers must go on without the target */
    USE_DELUSION = 1 << 4,     /* it is cut off, and does not notice that in time */
    USE_IMPAIRMENT = 1 << 5,   /* it works only in part */
    USE_AT_FILE = 1 << 6,      /* the same, at one of its calls on a file */
    USE_INTERRUPTION = 1 << 7, /* it is back before the others have noticed */
    USE_SLOWNESS = 1 << 8,     /* all servers become slow */
    USE_PAIRED = 1 << 9,       /* see pairs.h */
};

/* What ends a fault that is given no duration. */
enum fault_end {
    END_NONE, /* it is over at once, or never */
    END_TIME, /* it always has a duration */
    END_START,
    END_RESUME,
    END_HEAL,
    END_REPAIR,
    END_COUNT
};

struct fault_form {
    uint32_t uses;     /* 0 ends a list */
    const char *words; /* a template (line_pattern.h) */
    enum fault_end end;
    uint8_t weight; /* among the forms of its use; 0 counts as 1 */
    uint8_t mark;   /* for the generator that has this form as an override */
    /* The duration of a scattered fault: a pattern, or a range if the repairs do not end it. */
    const char *lasts;
    uint32_t least_ms, most_ms;
};
#define FORM_LIST(...) ((const struct fault_form[]){__VA_ARGS__, {0}})

struct fault_kind {
    const char *name;
    const char *help; /* in Markdown, for docs/reference/searches.md */
    uint32_t profiles;
    uint32_t not_for;
    uint32_t only_if;   /* the guest has all of these HAS_ bits */
    bool breaks_apache; /* Apache does not fsync snapshots, and may hang after a disk error */
    const struct fault_form *forms; /* may be NULL */
};
extern const struct fault_kind fault_kinds[FAULT_KINDS];

struct fault_profile {
    uint32_t common; /* IN_ bits */
    kind_set further;
};

/* The kinds of one of these profiles, and those that one of these systems can have. */
kind_set fault_kinds_in(uint32_t profiles);
kind_set fault_kinds_for(uint32_t systems);
kind_set fault_kinds_breaking_apache(void);

/* The order in which a generator makes its choices for the kinds. The place of a kind also numbers
 * its random streams, so the world of a seed does not depend on the order of the table. */
struct kind_order {
    uint32_t count;
    uint8_t kinds[KINDS_MAX];
};
/* The kinds `first`, then the generator's own kinds in `known`, and then the common ones. */
struct kind_order kind_order_make(const uint8_t *first, uint32_t count, kind_set known);
uint32_t kind_order_place(const struct kind_order *order, uint32_t kind);

struct fault_filter {
    enum fault_use use;
    kind_set kinds;
    const char *without; /* a placeholder that the world cannot fill; may be NULL */
    /* By kind, and may be NULL. A list replaces the table's forms for the uses that it has. */
    const struct fault_form *const *overrides;
    const struct kind_order *order; /* NULL: that of the table */
};
struct fault_choice {
    uint32_t kind;
    const struct fault_form *form; /* NULL: none fits, and no value was drawn */
};
struct fault_choice fault_choose(struct draws *draws, const struct fault_filter *filter);

#endif
