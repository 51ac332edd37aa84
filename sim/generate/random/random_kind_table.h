/* random_kind_table.h - the Byzantine kinds of faults of any protocol, which follow those of
 * fault_kinds.def. random_kinds.c applies the rows. */
#ifndef SIM_GENERATE_RANDOM_RANDOM_KIND_TABLE_H
#define SIM_GENERATE_RANDOM_RANDOM_KIND_TABLE_H

#include "sim/generate/random/fault_kinds.h"
#include "sim/generate/random/kind_rules.h"

struct kind_row {
    /* A kind that `uses` others is a stronger form of them. A protocol that does not tolerate one
     * of those does not tolerate it either. The rule `displaces` does not apply to a kind that the
     * template lists after `also`. */
    struct kind_rule rule;
    kind_set part_of; /* after `except`, the names of these kinds also stand for this one */
    uint32_t only_if; /* the guest has all of these HAS_ bits */

    /* How a scattered world chooses it. A kind with none of these is a basic one: each world
     * chooses how many of those it has. */
    uint8_t sixths; /* so many of six worlds have it */
    uint8_t weight; /* among the Byzantine behaviours */
    bool apart;     /* by a rule of its own */
};

/* Behaviours that lead to well-formed messages have more weight. */
/* clang-format off */
#define KIND_MAP(X)                                                                                \
    /* arbitrary values */                                                                         \
    X(LIE, "lie", .only_if = HAS_FIELDS, .weight = 2)                                              \
    X(REPLAY, "replay", .only_if = HAS_FIELDS, .weight = 2)                                        \
    X(WITHHOLD, "withhold", .only_if = HAS_FIELDS, .weight = 5)                                    \
    X(NOISE, "noise", .only_if = HAS_FIELDS, .weight = 1)                                          \
    /* small changes */                                                                            \
    X(ALTER, "alter", .part_of = BIT(LIE), .only_if = HAS_FIELDS, .weight = 6)                     \
    X(EQUIVOCATE, "equivocate", .part_of = BIT(LIE), .only_if = HAS_FIELDS, .weight = 8)           \
    X(COPY, "copy", .part_of = BIT(LIE), .only_if = HAS_FIELDS, .weight = 3)                       \
    X(CERTIFICATE, "certificate", .part_of = BIT(LIE), .only_if = HAS_FIELDS | HAS_LAYOUTS,        \
      .weight = 4)                                                                                 \
    X(IMPERSONATE, "impersonate", .part_of = BIT(LIE), .only_if = HAS_FIELDS | HAS_LAYOUTS,        \
      .weight = 2)                                                                                 \
    X(ECHO, "echo", .part_of = BIT(LIE), .only_if = HAS_FIELDS | HAS_DATAGRAMS, .weight = 3)       \
    X(RELAY, "relay", .part_of = BIT(LIE), .only_if = HAS_FIELDS | HAS_DATAGRAMS, .weight = 2)     \
    X(DUPLICATE, "duplicate", .part_of = BIT(REPLAY), .only_if = HAS_FIELDS, .weight = 3)          \
    X(LAG, "lag", .part_of = BIT(WITHHOLD), .only_if = HAS_FIELDS | HAS_DATAGRAMS, .weight = 1)    \
    X(AMNESIA, "amnesia", .part_of = BIT(LIE), .weight = 2)                                        \
    X(TWIN, "twin", .part_of = BIT(LIE), .weight = 10)                             \
    /* a partition of one round */                                                                 \
    X(ROUND_CUT, "round-cut", .part_of = BIT(CUT), .apart = true)                                  \
    /* each of these has worlds of its own */                                                      \
    X(REUSE, "reuse", .part_of = BIT(LIE), .apart = true,                                          \
      .only_if = HAS_FIELDS | HAS_LAYOUTS | HAS_DATAGRAMS | HAS_CLAIM)                             \
    X(FLOOD, "flood", .part_of = BIT(LIE) | BIT(REPLAY), .apart = true,                            \
      .only_if = HAS_FIELDS | HAS_DATAGRAMS | HAS_CLAIM | HAS_SIZES)
/* clang-format on */

enum {
    KIND_LAST_COMMON = FAULT_KINDS - 1,
#define X(name, ...) KIND_##name,
    KIND_MAP(X)
#undef X
    KIND_COUNT
};
static_assert(KIND_COUNT < KINDS_MAX, "a set has a bit for each kind");

#endif
