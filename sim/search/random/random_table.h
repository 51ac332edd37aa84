/* random_table.h - the parts of the worlds of any protocol. random_part.h explains the rows. */
#ifndef SIM_SEARCH_RANDOM_RANDOM_TABLE_H
#define SIM_SEARCH_RANDOM_RANDOM_TABLE_H

#include "sim/search/random/random_part.h"

#define TEMPLATE_STREAMS 1500u /* further lines use them again */
#define REIGNS_MAX       12u
#define ROUNDS_MAX       6u   /* with a partition of their own */
#define EPISODES_MAX     150u /* their names must fit into a scenario */

/* The properties of a scattered world, for `when` and `unless`. */
enum {
    WORLD_SPARSE = 1 << 0,
    WORLD_ONE_WAVE = 1 << 1,
    WORLD_TRIGGERS = 1 << 2,
    WORLD_LOCKS = 1 << 3,
    WORLD_SEVERAL_SERVERS = 1 << 4,
    WORLD_SEVERAL_PROCESSES = 1 << 5,
};

/* clang-format off */
#define PART_MAP(X)                                                                                \
    /* the sections of a scattered world */                                                        \
    X(BUGGIFY, "buggify", .stream = 5u << 16, .variants = GUEST_BUGGIFY_MAX,                       \
      .needs = BIT(BUGGIFY), .write = write_buggify)                                               \
    X(TWINS, "twins", .stream = 400, .needs_any = BIT(TWIN) | BIT(ROUND_CUT),                      \
      .despite_omit = true, .unless = WORLD_LOCKS, .write = random_write_twins)                    \
    X(FAULTS, "faults", .stream = 100, .per_kind = BIT(LIE) - 1, .items = 8,                       \
      .unless = WORLD_SPARSE, .write = random_write_faults)                                        \
    X(PARTITIONS, "partitions", .stream = 200, .items = 4, .needs = BIT(CUT),                      \
      .when = WORLD_SEVERAL_SERVERS, .unless = WORLD_SPARSE, .write = random_write_partitions)     \
    X(WAVE, "wave", .stream = 201, .items = 1, .shares = "stragglers",                             \
      .excludes = BIT(SUCCESSION), .despite_omit = true,                                           \
      .when = WORLD_SEVERAL_PROCESSES | WORLD_ONE_WAVE, .write = random_write_wave)                \
    X(STRAGGLERS, "stragglers", .stream = 201, .items = 3, .needs = BIT(STRAGGLER),                \
      .despite_omit = true, .when = WORLD_SEVERAL_PROCESSES, .unless = WORLD_SPARSE,               \
      .write = random_write_stragglers)                                                            \
    X(LATE_COPIES, "late-copies", .stream = 202, .items = 3, .needs = BIT(LATE_COPY),              \
      .despite_omit = true, .when = WORLD_SEVERAL_PROCESSES, .unless = WORLD_SPARSE,               \
      .write = random_write_late_copies)                                                           \
    X(SUCCESSION, "succession", .stream = 10, .items = REIGNS_MAX, .needs = BIT(SUCCESSION),       \
      .when = WORLD_SEVERAL_SERVERS, .write = random_write_succession)                             \
    X(MEMBERSHIP, "membership", .stream = 209, .items = 8, .needs = BIT(MEMBERSHIP),               \
      .write = random_write_membership)                                                            \
    X(STORM, "storm", .stream = 9, .needs = BIT(BURST), .write = random_write_storm)               \
    X(REBOOT, "reboot", .stream = 206, .items = 1, .needs = BIT(CRASH) | BIT(CLOCK_JUMP),          \
      .unless = WORLD_SPARSE, .write = random_write_reboot)                                        \
    X(TORN_WRITES, "torn-writes", .stream = 204, .items = 4, .needs = BIT(TEAR),                   \
      .when = WORLD_TRIGGERS, .unless = WORLD_SPARSE, .write = random_write_torn_writes)           \
    X(TRIGGERS, "triggers", .stream = 8, .shares = "behaviours", .excludes = KINDS_LIES,           \
      .despite_omit = true, .when = WORLD_TRIGGERS, .unless = WORLD_SPARSE,                        \
      .write = random_write_triggers)                                                              \
    /* The same for the worlds that depend on `behaviours`. */                                     \
    X(BYZANTINE_TRIGGERS, "byzantine-triggers", .stream = 13, .needs_any = KINDS_LIES,             \
      .despite_omit = true, .when = WORLD_TRIGGERS, .unless = WORLD_SPARSE,                        \
      .write = random_write_triggers)                                                              \
    X(DAMAGE, "damage", .stream = 207, .items = 6, .needs_any = KINDS_DAMAGE,                      \
      .write = random_write_damage)                                                                \
    X(ATTACK, "attack", .stream = 10, .shares = "succession", .write = random_write_byz)           \
    /* choices inside those sections */                                                            \
    X(TWIN_BIRTH, "twin-birth", .stream = 399)                                                     \
    X(TWIN_REQUESTS, "twin-requests", .stream = 401)                                               \
    X(TWIN_ROUNDS, "twin-rounds", .stream = 402, .variants = ROUNDS_MAX)                           \
    X(BURSTS, "bursts", .stream = 205, .items = 6)                                                 \
    X(TRIGGERED_FAULTS, "triggered-faults", .stream = 203, .items = 4)                             \
    X(MINORITY, "minority", .stream = 208)                                                         \
    X(LOCK, "lock", .stream = 12)                                                                  \
    X(TACTICS, "tactics", .stream = 100, .per_kind = KINDS_MUTATION)                               \
    /* the kinds of faults */                                                                      \
    X(KINDS, "kinds", .stream = 1)                                                                 \
    X(LATER_KINDS, "later-kinds", .stream = 6)                                                     \
    X(SPARSE, "sparse", .stream = 7)                                                               \
    X(BEHAVIOURS, "behaviours", .stream = 8)                                                       \
    /* every form of world */                                                                      \
    X(COLD_START, "cold-start", .stream = 0, .fixed = true)                                        \
    X(FEATURES, "features", .stream = 1, .fixed = true)                                            \
    X(RATES, "rates", .stream = 2)                                                                 \
    X(DURATION, "duration", .stream = 4)                                                           \
    X(TEMPLATE, "template", .stream = 1000, .variants = TEMPLATE_STREAMS)                          \
    X(FAULTY_COUNT, "faulty-count", .stream = 3)                                                   \
    X(FAULTY_SERVERS, "faulty-servers", .stream = 9, .shares = "storm")                            \
    X(LOCK_CHOICE, "lock-choice", .stream = 11)                                                    \
    X(STALLS, "stalls", .stream = 0x7374, .variants = RANDOM_STALL_VARIANTS)                       \
    /* dense worlds */                                                                             \
    X(DENSE_KINDS, "dense-kinds", .stream = 500)                                                   \
    X(DENSE_PLAN, "dense-plan", .stream = 501)                                                     \
    X(DENSE_WORKLOAD, "dense-workload", .stream = 502)                                             \
    X(DENSE_LOAD, "dense-load", .stream = 503)                                                     \
    X(SURVIVAL, "survival", .stream = 504)                                                         \
    X(RESTART, "restart", .stream = 505)                                                           \
    X(EPISODES, "episodes", .stream = 506, .variants = EPISODES_MAX)
/* clang-format on */

enum part_id {
#define X(name, ...) PART_##name,
    PART_MAP(X)
#undef X
    PART_COUNT
};

#endif
