/* random_table.h - the parts of the worlds of any protocol. random_part.h explains the rows. */
#ifndef SIM_GENERATE_RANDOM_RANDOM_TABLE_H
#define SIM_GENERATE_RANDOM_RANDOM_TABLE_H

#include "sim/generate/random/random_part.h"

#define TEMPLATE_STREAMS 1500u /* further lines use them again */
#define REIGNS_MAX       12u
#define ROUNDS_MAX       6u   /* with faults of their own, or periods with a partition */
#define STRETCHES_MAX    12u  /* of later rounds, after which their partitions recur */
#define EPISODES_MAX     150u /* their names must fit into a scenario */

/* The properties of a scattered world, for `when` and `unless`. */
enum {
    WORLD_SPARSE = 1 << 0,
    WORLD_ONE_WAVE = 1 << 1,
    WORLD_TRIGGERS = 1 << 2,
    WORLD_ARRANGED = 1 << 3, /* its plot is not PLOT_ROUNDS */
    WORLD_SEVERAL_SERVERS = 1 << 4,
    WORLD_SEVERAL_PROCESSES = 1 << 5,
    WORLD_EPISODE = 1 << 6,
};

/* clang-format off */
#define PART_MAP(X)                                                                                \
    /* the sections of a scattered world */                                                        \
    X(BUGGIFY, "buggify", .variants = GUEST_BUGGIFY_MAX, .needs = BIT(BUGGIFY),                    \
      .write = write_buggify)                                                                      \
    X(TWINS, "twins", .needs_any = BIT(TWIN) | BIT(ROUND_CUT), .despite_omit = true,               \
      .unless = WORLD_ARRANGED, .write = random_write_twins)                                       \
    X(LOCKING, "locking", .when = WORLD_EPISODE, .write = random_write_locking)                    \
    X(FAULTS, "faults", .variants = KINDS_MAX, .items = 8, .unless = WORLD_SPARSE,                 \
      .write = random_write_faults)                                                                \
    X(PARTITIONS, "partitions", .items = 4, .needs = BIT(CUT), .when = WORLD_SEVERAL_SERVERS,      \
      .unless = WORLD_SPARSE, .write = random_write_partitions)                                    \
    X(WAVE, "wave", .items = 1, .excludes = BIT(SUCCESSION), .despite_omit = true,                 \
      .when = WORLD_SEVERAL_PROCESSES | WORLD_ONE_WAVE, .write = random_write_wave)                \
    X(STRAGGLERS, "stragglers", .items = 3, .needs = BIT(STRAGGLER), .despite_omit = true,         \
      .when = WORLD_SEVERAL_PROCESSES, .unless = WORLD_SPARSE, .write = random_write_stragglers)   \
    X(LATE_COPIES, "late-copies", .items = 3, .needs = BIT(LATE_COPY), .despite_omit = true,       \
      .when = WORLD_SEVERAL_PROCESSES, .unless = WORLD_SPARSE, .write = random_write_late_copies)  \
    X(SUCCESSION, "succession", .items = REIGNS_MAX, .needs = BIT(SUCCESSION),                     \
      .when = WORLD_SEVERAL_SERVERS, .write = random_write_succession)                             \
    X(MEMBERSHIP, "membership", .items = 8, .needs = BIT(MEMBERSHIP),                              \
      .write = random_write_membership)                                                            \
    X(STORM, "storm", .needs = BIT(BURST), .write = random_write_storm)                            \
    X(REBOOT, "reboot", .items = 1, .needs = BIT(CRASH) | BIT(CLOCK_JUMP), .unless = WORLD_SPARSE, \
      .write = random_write_reboot)                                                                \
    X(TORN_WRITES, "torn-writes", .items = 4, .needs = BIT(TEAR), .when = WORLD_TRIGGERS,          \
      .unless = WORLD_SPARSE, .write = random_write_torn_writes)                                   \
    X(TRIGGERS, "triggers", .when = WORLD_TRIGGERS, .unless = WORLD_SPARSE,                        \
      .write = random_write_triggers)                                                              \
    X(DAMAGE, "damage", .items = 6, .needs_any = KINDS_LOSS, .write = random_write_damage)         \
    X(ATTACK, "attack", .write = random_write_byz)                                                 \
    /* choices inside those sections */                                                            \
    X(TWIN_BIRTH, "twin-birth")                                                                    \
    X(TWIN_REQUESTS, "twin-requests")                                                              \
    X(TWIN_ROUNDS, "twin-rounds", .variants = ROUNDS_MAX)                                          \
    X(STRETCHES, "stretches", .variants = STRETCHES_MAX)                                           \
    X(BURSTS, "bursts", .items = 6)                                                                \
    X(TRIGGERED_FAULTS, "triggered-faults", .items = 4)                                            \
    X(MINORITY, "minority")                                                                        \
    X(LOCK, "lock")                                                                                \
    X(EVIDENCE, "evidence")                                                                        \
    X(REUSE, "reuse")                                                                              \
    X(FLOODS, "floods")                                                                            \
    X(TACTICS, "tactics", .variants = KINDS_MAX)                                                   \
    /* the kinds of faults */                                                                      \
    X(KINDS, "kinds")                                                                              \
    X(SPARSE, "sparse")                                                                            \
    X(BEHAVIOURS, "behaviours")                                                                    \
    X(SPECIALITY, "speciality")                                                                    \
    X(PURITY, "purity")                                                                            \
    X(SILENCE, "silence")                                                                          \
    /* every form of world */                                                                      \
    X(ACTION_KINDS, "action-kinds")                                                                \
    X(ACTIONS, "actions", .variants = RANDOM_ACTION_VARIANTS)                                      \
    X(COLD_START, "cold-start", .fixed = true)                                                     \
    X(FEATURES, "features", .fixed = true)                                                         \
    X(TEST_LINE, "test-line")                                                                      \
    X(RATES, "rates")                                                                              \
    X(DURATION, "duration")                                                                        \
    X(TEMPLATE, "template", .variants = TEMPLATE_STREAMS)                                          \
    X(FAULTY_COUNT, "faulty-count")                                                                \
    X(FAULTY_SERVERS, "faulty-servers")                                                            \
    X(LOCK_CHOICE, "lock-choice")                                                                  \
    X(STALLS, "stalls", .variants = RANDOM_STALL_VARIANTS)                                         \
    /* dense worlds */                                                                             \
    X(DENSE_KINDS, "dense-kinds")                                                                  \
    X(DENSE_PLAN, "dense-plan")                                                                    \
    X(DENSE_WORKLOAD, "dense-workload")                                                            \
    X(DENSE_LOAD, "dense-load")                                                                    \
    X(VALUE_BYTES, "value-bytes")                                                                  \
    X(CALM, "calm")                                                                                \
    X(SURVIVAL, "survival")                                                                        \
    X(RESTART, "restart")                                                                          \
    X(UPGRADE_PLAN, "upgrade-plan")                                                                \
    X(HELD_BACK, "held-back")                                                                      \
    X(OPERATOR, "operator", .variants = EPISODES_MAX)                                              \
    X(EPISODES, "episodes", .variants = EPISODES_MAX)
/* clang-format on */

enum part_id {
#define X(name, ...) PART_##name,
    PART_MAP(X)
#undef X
    PART_COUNT
};

#endif
