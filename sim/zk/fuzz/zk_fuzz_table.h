/* zk_fuzz_table.h - the parts of ZooKeeper's worlds. random_part.h explains the rows. */
#ifndef SIM_ZK_FUZZ_ZK_FUZZ_TABLE_H
#define SIM_ZK_FUZZ_ZK_FUZZ_TABLE_H

#include "sim/generate/random/random_actions.h"
#include "sim/generate/random/random_part.h"

#define FUZZ_CLIENTS            4u
#define FUZZ_FAULTS_MOST        12u /* of one kind */
#define FUZZ_CHAINS_MOST        24u
#define FUZZ_BURSTS_MOST        3u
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

/* The behaviours that forge or withhold the messages of a server. */
#define KINDS_FORGED (KINDS_BEHAVIOURS & ~(BIT(TWIN) | BIT(BAD_CLIENT)))

/* clang-format off */
#define PART_MAP(X)                                                                                \
    /* the sections of an ordinary world */                                                        \
    X(CLUSTER, "cluster", .write = fuzz_write_cluster)                                             \
    X(CLIENTS, "clients", .write = fuzz_write_clients)                                             \
    X(RATES, "rates", .write = fuzz_write_rates)                                                   \
    X(CHAINS, "chains", .items = FUZZ_CHAINS_MOST, .needs = BIT(CHAIN),                            \
      .write = fuzz_write_chains)                                                                  \
    X(DEVICES, "devices", .write = fuzz_write_devices)                                             \
    X(SASL, "sasl", .needs = BIT(SASL), .write = fuzz_write_sasl)                                  \
    /* With reconfiguration, a server starts from the zoo.cfg that it has rewritten itself. */     \
    X(PEER_LOGIN, "peer-login", .needs = BIT(SASL) | BIT(CRASH),                                   \
      .excludes = BIT(ALONE), .when = FUZZ_SEVERAL_VOTERS, .unless = FUZZ_JOINERS,                 \
      .write = fuzz_write_peer_login)                                                              \
    X(LOAD, "load", .write = fuzz_write_load)                                                      \
    X(RARE_LOAD, "rare-load", .needs = BIT(RARE_LOAD), .write = fuzz_write_rare_load)              \
    X(ALONE, "alone", .needs = BIT(ALONE), .write = fuzz_write_alone)                              \
    /* With weights, a single server may be more than a minority. */                               \
    X(DECAY, "decay", .needs = BIT(DECAY), .when = FUZZ_SEVERAL_VOTERS,                            \
      .unless = FUZZ_WEIGHTS, .write = fuzz_write_decay)                                           \
    X(RECIPES, "recipes", .write = fuzz_write_recipes)                                             \
    X(MIXED, "mixed", .items = RANDOM_ITEMS_MAX, .write = fuzz_write_mixed)                        \
    X(QUERIES, "queries", .unless = FUZZ_COMMANDS, .write = write_queries)                         \
    X(NAMES, "names", .needs = BIT(NAMES), .write = fuzz_write_names)                              \
    X(TUNNELS, "tunnels", .needs = BIT(TUNNELS), .write = fuzz_write_tunnels)                      \
    X(JOINERS, "joiners", .when = FUZZ_JOINERS, .write = fuzz_write_joiners)                       \
    X(PLANNED, "planned", .items = FUZZ_PLANNED_MOST, .needs = BIT(PLANNED),                       \
      .write = fuzz_write_planned)                                                                 \
    X(FAULTS, "faults", .variants = KINDS_MAX, .items = FUZZ_FAULTS_MOST,                          \
      .excludes = BIT(CHAIN), .write = fuzz_write_faults)                                          \
    X(STALLS, "stalls", .variants = RANDOM_STALL_VARIANTS, .needs = BIT(STALL),                    \
      .write = write_stalls)                                                                       \
    X(ACTIONS, "actions", .variants = RANDOM_ACTION_VARIANTS,                                      \
      .needs_any = BIT(ACTION) | BIT(UPGRADE), .write = fuzz_write_actions)                        \
    X(HOLDER, "holder", .needs = BIT(HOLDER), .write = fuzz_write_cut_holder)                      \
    X(PRESSURE, "pressure", .needs = BIT(PRESSURE), .write = fuzz_write_pressure)                  \
    X(LAG, "lag", .write = fuzz_write_lag)                                                         \
    X(FORGERIES, "forgeries", .variants = KINDS_MAX, .items = RANDOM_ITEMS_MAX,                    \
      .needs_any = KINDS_FORGED, .write = fuzz_write_forgeries)                                    \
    X(TWIN, "twin", .needs = BIT(TWIN), .write = fuzz_write_twin)                                  \
    X(BAD_CLIENT, "bad-client", .needs = BIT(BAD_CLIENT), .write = fuzz_write_bad_client)          \
    X(END, "end", .write = fuzz_write_end)                                                         \
    /* the kinds of faults */                                                                      \
    X(KINDS, "kinds")                                                                              \
    X(RARE_KINDS, "rare-kinds")                                                                    \
    X(SASL_CHOICE, "sasl-choice")                                                                  \
    X(BEHAVIOURS, "behaviours")                                                                    \
    /* choices inside the sections */                                                              \
    X(FAULTY_SERVERS, "faulty-servers")                                                            \
    X(SETTINGS, "settings")                                                                        \
    X(SPELLING, "spelling")                                                                        \
    X(SASL_SETTINGS, "sasl-settings")                                                              \
    X(SASL_LOGINS, "sasl-logins", .items = RANDOM_ITEMS_MAX)                                       \
    X(PRESSURE_SETTINGS, "pressure-settings")                                                      \
    X(PRESSURE_CLIENTS, "pressure-clients", .variants = FUZZ_CLIENTS)                              \
    X(LAG_SETTINGS, "lag-settings")                                                                \
    X(LAG_FAULT, "lag-fault")                                                                      \
    X(FIRST_XIDS, "first-xids", .fixed = true)                                                     \
    X(PINGS, "pings", .fixed = true)                                                               \
    X(OWNERS, "owners")                                                                            \
    X(RARE_WORKLOAD, "rare-workload")                                                              \
    X(MIXED_FEATURES, "mixed-features")                                                            \
    X(NEAR_REQUESTS, "near-requests", .variants = KINDS_MAX, .items = FUZZ_FAULTS_MOST)            \
    X(SLOW_DISKS, "slow-disks")                                                                    \
    X(EXPECTATIONS, "expectations")                                                                \
    /* saturated worlds, and the sudden ending */                                                  \
    X(SATURATED_CHOICE, "saturated-choice")                                                        \
    X(SATURATED, "saturated")                                                                      \
    X(SATURATED_LIMITS, "saturated-limits")                                                        \
    X(SATURATED_LOAD, "saturated-load")                                                            \
    X(BURSTS, "bursts", .variants = FUZZ_BURSTS_MOST, .items = FUZZ_FAULTS_MOST)                   \
    X(SUDDEN_CHOICE, "sudden-choice")                                                              \
    X(SUDDEN, "sudden")                                                                            \
    /* calm worlds */                                                                              \
    X(THEME, "theme")                                                                              \
    X(FEATURE_THEMES, "feature-themes")                                                            \
    X(THEME_FAULT, "theme-fault")                                                                  \
    /* the worlds of applications */                                                               \
    X(APPLICATIONS, "applications")                                                                \
    X(APPLICATION_FAULTS, "application-faults", .variants = APPLICATION_FAULTS_MOST)               \
    X(ENSEMBLE_PAUSE, "ensemble-pause")                                                            \
    X(ENSEMBLE_WIPE, "ensemble-wipe")                                                              \
    X(LOST_MESSAGES, "lost-messages", .variants = LOST_MESSAGES_MOST)
/* clang-format on */

enum part_id {
#define X(name, ...) PART_##name,
    PART_MAP(X)
#undef X
    PART_COUNT
};

#endif
