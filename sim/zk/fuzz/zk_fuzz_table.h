/* zk_fuzz_table.h - the parts of ZooKeeper's worlds. random_part.h explains the rows. */
#ifndef SIM_ZK_FUZZ_ZK_FUZZ_TABLE_H
#define SIM_ZK_FUZZ_ZK_FUZZ_TABLE_H

#include "sim/search/random/random_part.h"

#define FUZZ_CLIENTS            4u
#define FUZZ_FAULTS_MOST        12u /* of one kind */
#define FUZZ_PLANNED_MOST       6u
#define APPLICATION_FAULTS_MOST 6u
#define LOST_MESSAGES_MOST      6u

/* The properties of a world, for `when` and `unless`. */
enum {
    FUZZ_SEVERAL_VOTERS = 1 << 0,
    FUZZ_JOINERS = 1 << 1,
    FUZZ_WEIGHTS = 1 << 2,
    FUZZ_COMMANDS = 1 << 3, /* it has unmodified programs */
};

/* The kinds that zk_fuzz_faults.c writes. */
#define KINDS_TIMED (((1ull << KIND_STALL) - 1) & ~(1ull << KIND_POWER) & ~KINDS_LIES & ~KINDS_RARE)
/* The behaviours that forge or withhold the messages of a server. */
#define KINDS_FORGED (KINDS_BEHAVIOURS & ~(1ull << KIND_TWIN | 1ull << KIND_BAD_CLIENT))

/* clang-format off */
#define PART_MAP(X)                                                                                \
    /* the sections of an ordinary world */                                                        \
    X(CLUSTER, "cluster", .stream = 1, .write = write_cluster)                                     \
    X(CLIENTS, "clients", .stream = 2, .write = write_clients)                                     \
    X(RATES, "rates", .stream = 3, .write = write_rates)                                           \
    X(DEVICES, "devices", .stream = 80, .write = fuzz_write_devices)                               \
    X(SASL, "sasl", .stream = 93, .needs = 1ull << KIND_SASL, .write = fuzz_write_sasl)            \
    /* With reconfiguration, a server starts from the zoo.cfg that it has rewritten itself. */     \
    X(PEER_LOGIN, "peer-login", .stream = 95, .needs = 1ull << KIND_SASL | 1ull << KIND_CRASH,     \
      .excludes = 1ull << KIND_ALONE, .when = FUZZ_SEVERAL_VOTERS, .unless = FUZZ_JOINERS,         \
      .write = fuzz_write_peer_login)                                                              \
    X(LOAD, "load", .stream = 4, .write = fuzz_write_load)                                         \
    X(RARE_LOAD, "rare-load", .stream = 13, .needs = 1ull << KIND_RARE_LOAD,                       \
      .write = fuzz_write_rare_load)                                                               \
    X(ALONE, "alone", .stream = 14, .needs = 1ull << KIND_ALONE, .write = fuzz_write_alone)        \
    /* With weights, a single server may be more than a minority. */                               \
    X(DECAY, "decay", .stream = 15, .needs = 1ull << KIND_DECAY, .when = FUZZ_SEVERAL_VOTERS,      \
      .unless = FUZZ_WEIGHTS, .write = fuzz_write_decay)                                           \
    X(RECIPES, "recipes", .stream = 7, .write = fuzz_write_recipes)                                \
    X(MIXED, "mixed", .stream = 60, .items = RANDOM_ITEMS_MAX, .write = fuzz_write_mixed)          \
    X(QUERIES, "queries", .stream = 62, .unless = FUZZ_COMMANDS, .write = write_queries)           \
    X(NAMES, "names", .stream = 18, .needs = 1ull << KIND_NAMES, .write = fuzz_write_names)        \
    X(JOINERS, "joiners", .stream = 6, .when = FUZZ_JOINERS, .write = fuzz_write_joiners)          \
    X(PLANNED, "planned", .stream = 100 + KIND_PLANNED, .items = FUZZ_PLANNED_MOST,                \
      .needs = 1ull << KIND_PLANNED, .write = fuzz_write_planned)                                  \
    X(FAULTS, "faults", .stream = 100, .per_kind = KINDS_TIMED, .items = FUZZ_FAULTS_MOST,         \
      .write = fuzz_write_faults)                                                                  \
    X(STALLS, "stalls", .stream = 0x7374, .variants = RANDOM_STALL_VARIANTS,                       \
      .needs = 1ull << KIND_STALL, .write = write_stalls)                                          \
    X(HOLDER, "holder", .stream = 20, .needs = 1ull << KIND_HOLDER,                                \
      .write = fuzz_write_cut_holder)                                                              \
    X(PRESSURE, "pressure", .stream = 130001, .needs = 1ull << KIND_PRESSURE,                      \
      .write = fuzz_write_pressure)                                                                \
    X(LAG, "lag", .stream = 140001, .write = fuzz_write_lag)                                       \
    X(FORGERIES, "forgeries", .stream = 100, .per_kind = KINDS_FORGED, .items = RANDOM_ITEMS_MAX,  \
      .needs_any = KINDS_FORGED, .write = fuzz_write_forgeries)                                    \
    X(TWIN, "twin", .stream = 100 + KIND_TWIN, .needs = 1ull << KIND_TWIN,                         \
      .write = fuzz_write_twin)                                                                    \
    X(BAD_CLIENT, "bad-client", .stream = 100 + KIND_BAD_CLIENT, .needs = 1ull << KIND_BAD_CLIENT, \
      .write = fuzz_write_bad_client)                                                              \
    X(END, "end", .stream = 8, .write = fuzz_write_end)                                            \
    /* the kinds of faults */                                                                      \
    X(KINDS, "kinds", .stream = 5)                                                                 \
    X(RARE_KINDS, "rare-kinds", .stream = 11)                                                      \
    X(SASL_CHOICE, "sasl-choice", .stream = 90)                                                    \
    X(BEHAVIOURS, "behaviours", .stream = 90, .shares = "sasl-choice")                             \
    /* choices inside the sections */                                                              \
    X(FAULTY_SERVERS, "faulty-servers", .stream = 91, .shares = "sasl-settings")                   \
    X(SETTINGS, "settings", .stream = 12)                                                          \
    X(SPELLING, "spelling", .stream = 22)                                                          \
    X(SASL_SETTINGS, "sasl-settings", .stream = 91)                                                \
    X(SASL_LOGINS, "sasl-logins", .stream = 92, .items = RANDOM_ITEMS_MAX)                         \
    X(PRESSURE_SETTINGS, "pressure-settings", .stream = 130000)                                    \
    X(PRESSURE_CLIENTS, "pressure-clients", .stream = 130011, .variants = FUZZ_CLIENTS)            \
    X(LAG_SETTINGS, "lag-settings", .stream = 140000)                                              \
    X(LAG_FAULT, "lag-fault", .stream = 140002)                                                    \
    X(FIRST_XIDS, "first-xids", .stream = 2, .fixed = true)                                        \
    X(PINGS, "pings", .stream = 19, .fixed = true)                                                 \
    X(OWNERS, "owners", .stream = 19)                                                              \
    X(RARE_WORKLOAD, "rare-workload", .stream = 16)                                                \
    X(MIXED_FEATURES, "mixed-features", .stream = 61)                                              \
    X(NEAR_REQUESTS, "near-requests", .stream = 200, .per_kind = KINDS_TIMED,                      \
      .items = FUZZ_FAULTS_MOST)                                                                   \
    X(SLOW_DISKS, "slow-disks", .stream = 9)                                                       \
    X(EXPECTATIONS, "expectations", .stream = 10)                                                  \
    /* calm worlds */                                                                              \
    X(THEME, "theme", .stream = 17)                                                                \
    X(THEME_FAULT, "theme-fault", .stream = 21)                                                    \
    /* the worlds of applications */                                                               \
    X(APPLICATIONS, "applications", .stream = 1, .shares = "cluster")                              \
    X(APPLICATION_FAULTS, "application-faults", .stream = 200,                                     \
      .variants = APPLICATION_FAULTS_MOST, .shares = "near-requests")                              \
    X(ENSEMBLE_PAUSE, "ensemble-pause", .stream = 300)                                             \
    X(ENSEMBLE_WIPE, "ensemble-wipe", .stream = 301)                                               \
    X(LOST_MESSAGES, "lost-messages", .stream = 310, .variants = LOST_MESSAGES_MOST)
/* clang-format on */

enum part_id {
#define X(name, ...) PART_##name,
    PART_MAP(X)
#undef X
    PART_COUNT
};

#endif
