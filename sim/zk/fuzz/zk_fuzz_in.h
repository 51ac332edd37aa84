/* zk_fuzz_in.h - private declarations of the world generator (zk_fuzz*.c). */
#ifndef SIM_ZK_FUZZ_ZK_FUZZ_IN_H
#define SIM_ZK_FUZZ_ZK_FUZZ_IN_H

#include "sim/generate/random/fault_kinds.h"
#include "sim/generate/random/world_text.h"
#include "sim/zk/fuzz/zk_fuzz.h"
#include "sim/zk/fuzz/zk_fuzz_table.h"

#include <stdarg.h>

/* ZooKeeper's own kinds, which follow those of fault_kinds.def. */
#define KIND_MAP(X)                                                                           \
    X(RECONFIG, "reconfig") /* membership changes; not a fault */                             \
    X(LIE_VOTE, "lie-vote") /* from here to "twin": a Byzantine server */                     \
    X(LIE_SYNC, "lie-sync")                                                                   \
    X(LIE_TXN, "lie-txn")                                                                     \
    X(LIE_REPLY, "lie-reply") /* to clients */                                                \
    X(REPLAY, "replay")                                                                       \
    X(WITHHOLD, "withhold")                                                                   \
    X(NOISE, "noise")                                                                         \
    X(TWIN, "twin")                   /* two servers with the same id */                      \
    X(BAD_CLIENT, "bad-client")       /* sends corrupt requests */                            \
    X(SETTINGS, "settings")           /* not a fault: unusual zoo.cfg settings */             \
    X(RARE_LOAD, "rare-load")         /* not a fault: unusual operations */                   \
    X(ALONE, "alone")                 /* a server with data joins empty ones */               \
    X(DECAY, "decay")                 /* corruption anywhere in a minority's files */         \
    X(CALM, "calm")                   /* one disturbance in a healthy ensemble */             \
    X(PLANNED, "planned")             /* hand-overs, shutdowns, shed connections */           \
    X(NAMES, "names")                 /* slow or failing DNS, changing addresses */           \
    X(FALSE_HISTORY, "false-history") /* from here to "disrupt": zk_fuzz_schemes.c */         \
    X(FALSE_SNAPSHOT, "false-snapshot")                                                       \
    X(FALSE_TRUNC, "false-trunc")                                                             \
    X(EQUIVOCATE, "equivocate")                                                               \
    X(SKIP, "skip")                                                                           \
    X(EARLY_COMMIT, "early-commit")                                                           \
    X(WRONG_TYPE, "wrong-type")                                                               \
    X(FALSE_SESSION, "false-session")                                                         \
    X(FALSE_CONFIG, "false-config")                                                           \
    X(AMNESIA, "amnesia")                                                                     \
    X(DISRUPT, "disrupt")                                                                     \
    X(TWO_FAULTY, "two-faulty")           /* two of five voters are Byzantine */              \
    X(FAULTY_OBSERVER, "faulty-observer") /* the Byzantine server is an observer */           \
    X(SASL, "sasl")                       /* not a fault: logins, and ACLs that name users */ \
    X(HOLDER, "holder")                   /* a client with an ephemeral node is cut off */    \
    X(PRESSURE, "pressure")   /* not a fault: tiny buffers, and clients that read slowly */   \
    X(CHAIN, "chain")         /* each fault hits the recovery from the one before */          \
    X(TUNNELS, "tunnels")     /* proxies, and handshakes before the first byte */             \
    X(SATURATED, "saturated") /* tiny limits, constant load and bursts of faults */           \
    X(SUDDEN, "sudden")       /* in the middle of the faults, all but a quorum freeze */      \
    X(FLOOD, "flood")         /* a Byzantine server repeats a message very often */

enum {
    KIND_LAST_COMMON = FAULT_KINDS - 1,
#define X(name, text) KIND_##name,
    KIND_MAP(X)
#undef X
    KIND_COUNT
};
static_assert(KIND_COUNT < KINDS_MAX, "a set has a bit for each kind");

#define KINDS_CRASH (BIT(CRASH) | BIT(SITE) | BIT(EVENT))
#define KINDS_POWER (BIT(POWER) | BIT(TEAR))
#define KINDS_SCHEMES                                                                              \
    (BIT(FALSE_HISTORY) | BIT(FALSE_SNAPSHOT) | BIT(FALSE_TRUNC) | BIT(EQUIVOCATE) | BIT(SKIP) |   \
     BIT(EARLY_COMMIT) | BIT(WRONG_TYPE) | BIT(FALSE_SESSION) | BIT(FALSE_CONFIG) | BIT(AMNESIA) | \
     BIT(DISRUPT))
#define KINDS_BEHAVIOURS                                                                           \
    (BIT(LIE_VOTE) | BIT(LIE_SYNC) | BIT(LIE_TXN) | BIT(LIE_REPLY) | BIT(REPLAY) | BIT(WITHHOLD) | \
     BIT(NOISE) | BIT(TWIN) | BIT(BAD_CLIENT) | BIT(FLOOD) | KINDS_SCHEMES)
#define KINDS_LIES (KINDS_BEHAVIOURS | BIT(TWO_FAULTY) | BIT(FAULTY_OBSERVER))

#define KINDS_HARD (BIT(SATURATED) | BIT(SUDDEN))

/* Rare features, which are chosen separately from the faults. */
#define KINDS_RARE                                                                         \
    (BIT(SETTINGS) | BIT(RARE_LOAD) | BIT(ALONE) | BIT(DECAY) | BIT(CALM) | BIT(PLANNED) | \
     BIT(NAMES) | BIT(SASL) | BIT(HOLDER) | BIT(PRESSURE) | BIT(CHAIN) | BIT(TUNNELS) |    \
     KINDS_HARD)

/* What a theme may get in addition. */
#define KINDS_ADDED                                                                  \
    (BIT(EVENT) | BIT(PAUSE) | BIT(CUT) | BIT(HOLD) | BIT(BREAK) | BIT(DISK_ERROR) | \
     BIT(DISK_FULL) | BIT(DISK_STUCK) | BIT(DISK_SLOW) | BIT(HOLDER))

/* The longest latencies of the links and disks of an ordinary world. */
#define FUZZ_DELAY_MOST_MS UINT64_C(20)
#define FUZZ_FSYNC_MOST_MS UINT64_C(40)

#define FUZZ_NODES 8u /* paths that several clients use */

#define FUZZ_RECONFIG "reconfigEnabled=true\nskipACL=yes"
/* The name that a chain binds to the leader. */
#define FUZZ_LEADER "L"
/* The super user's credentials are super:root. */
#define FUZZ_SUPER_DIGEST \
    "DigestAuthenticationProvider.superDigest=super:zUZ0bpqYS7FucDXsnUgxOWTto1s="

/* The order of the choices of the part `rare-kinds`. */
enum rare {
    RARE_SETTINGS,
    RARE_LOAD,
    RARE_ALONE,
    RARE_DECAY,
    RARE_CALM,
    RARE_NAMES,
    RARE_PLANNED,
    RARE_HOLDER,
    RARE_PRESSURE,
    RARE_CHAIN,
    RARE_TUNNELS,
    RARE_COUNT
};

#define FUZZ_SETTINGS_MAX 64u

struct fuzz_config {
    struct fuzz_setting {
        char key[64], value[64];
    } settings[FUZZ_SETTINGS_MAX];
    uint32_t count;
    bool keeps_values; /* otherwise a key that is set again gets the new value */
};

struct fuzz {
    const struct world_options *ask;
    struct world_text *world;
    struct fuzz_config *config;
    struct bytes *out; /* the section of `world` that is being written */
    struct draws draws;
    struct kind_order order;
    uint32_t voters, observers, joiners, clients;
    bool short_epochs;     /* epochs end after a few transactions */
    bool purges;           /* old snapshots are removed */
    kind_set kinds, drawn; /* kinds of faults after and before some were omitted */
    uint64_t liar;         /* id of the first Byzantine server; 0: none */
    uint64_t faulty;       /* bit 1 << id for each Byzantine server */
    uint64_t client;       /* the client whose operation is being written */
    bool read_only;        /* servers without a quorum serve reads */
    uint64_t faults_ms;    /* length of the fault phase */
    uint64_t tick_ms;
    uint64_t sync_ticks;        /* syncLimit, unless a theme sets it */
    uint64_t reader;            /* a client that writes little; 0: none */
    bool weighted;              /* not every majority of the voters is a quorum */
    bool few_at_once;           /* a limit on requests in progress makes clients wait */
    bool needs_login;           /* servers disconnect clients that have not logged in with SASL */
    bool peers_log_in;          /* quorum SASL */
    bool idle, busy;            /* the clients repeat no requests, or very many */
    bool has_lied;              /* a disk has ignored fsync */
    bool exact;                 /* the world expects particular results at particular times */
    bool tunnelled;             /* its theme gets the lines of `tunnels` */
    bool own_members;           /* its theme chooses weights or changes the membership */
    struct fuzz_scene {         /* what several lines have in common */
        uint64_t focus, faulty; /* ids of servers; a focus of 0 is FUZZ_LEADER */
        uint64_t absent;        /* a server that stays down; 0: none */
        const char *target;     /* of an aimed fault, as in fuzz_print */
        uint64_t from_ms, until_ms;
    } scene;
};

/* ---- random numbers: zk_fuzz.c ---- */
uint64_t fuzz_below(struct fuzz *fuzz, uint64_t bound);
uint64_t fuzz_between(struct fuzz *fuzz, uint64_t low, uint64_t high); /* both included */
bool fuzz_one_in(struct fuzz *fuzz, uint64_t count);
/* Spread over orders of magnitude: each is about equally likely. */
uint64_t fuzz_spread(struct fuzz *fuzz, uint64_t low, uint64_t high);
#define FUZZ_PICK(fuzz, rows) ((rows)[fuzz_below(fuzz, sizeof(rows) / sizeof((rows)[0]))])
/* Does the world have any of these kinds? */
bool fuzz_has(const struct fuzz *fuzz, kind_set kinds);
/* Does it have this kind, or did it before some kinds were omitted? */
bool fuzz_had(const struct fuzz *fuzz, uint32_t kind);
uint64_t fuzz_servers(const struct fuzz *fuzz);
/* The common kinds of these profiles that built-in servers can have: zk_fuzz_kinds.c. */
kind_set fuzz_kinds_in(uint32_t common);
/* Set `order`, `kinds`, `drawn` and `faults_ms`. */
void fuzz_choose_kinds(struct fuzz *fuzz);

/* The kinds that the programs of the command line allow, and the voters that they need or 0. */
kind_set fuzz_kinds_for_programs(const struct fuzz *fuzz);
uint32_t fuzz_voters_for_programs(const struct fuzz *fuzz);
kind_set fuzz_operator_kinds(const struct world_options *ask);
void fuzz_write_actions(void *context);
void fuzz_write_applications(struct fuzz *fuzz);
bool fuzz_describe_dense(const struct world_options *ask, struct dense_system *system);

/* ---- text: zk_fuzz_put.c ---- */
void fuzz_put(struct fuzz *fuzz, const char *words);
/* Print a template (line_pattern.h). Each # takes a uint64_t. The placeholders are:
 *   <server>      a server, often the leader
 *   <link>        two processes and a direction, or both directions
 *   <sides>       two sides of a partition
 *   <bridged>     two sides, without some servers that both can reach
 *   <power>       how much data a crash loses, if the world has such faults
 *   <client>      the number of the current client
 *   <any-client>  the number of any client
 *   <node>        the number of a znode: often the same one, so that clients contend
 *   <calm>        the end of the fault phase
 *   <focus>, <faulty>, <target>, <from>, <until>  those of the scene
 *   <others>      the servers besides its focus and its faulty one
 *   <running>     the servers besides its absent one
 *   <expect>      `expect` in an exact world, and otherwise `await` */
void fuzz_print(struct fuzz *fuzz, const char *words, ...);
void fuzz_print_to(struct fuzz *fuzz, struct bytes *out, const char *words, va_list numbers);
/* The same for one section, wherever the other text goes. */
void fuzz_add(struct fuzz *fuzz, enum world_section section, const char *words, ...);
/* The same for options of the cluster line, each after a space. */
void fuzz_add_options(struct fuzz *fuzz, const char *words, ...);
/* Write to this section from now on. */
void fuzz_enter(struct fuzz *fuzz, enum world_section section);
/* If the kind is omitted, discard the text until the caller puts the result back in `out`. */
struct bytes *fuzz_begin_kind(struct fuzz *fuzz, uint32_t kind);
/* Print the ordinal of an event, such as ", 2nd", unless it is 1. */
void fuzz_put_ordinal(struct fuzz *fuzz, uint64_t nth);
uint64_t fuzz_draw_node(struct fuzz *fuzz);

/* ---- zoo.cfg: zk_fuzz_config.c ---- */
/* Set keys. `words` is as in fuzz_print, and has lines `key=value`. */
void fuzz_set(struct fuzz *fuzz, const char *words, ...);
/* Set each of these rows in one of `one_in` worlds. */
void fuzz_set_some(struct fuzz *fuzz, const char *const *rows, size_t count, uint64_t one_in);
bool fuzz_is_set(const struct fuzz *fuzz, const char *key);
/* Print the option `config`, once all keys are set. */
void fuzz_put_config(struct fuzz *fuzz);

/* ---- chains of faults: zk_fuzz_chain.c ---- */
/* What the servers do after a fault. */
enum {
    RECOVERY_START = 1 << 0,    /* one loads its files */
    RECOVERY_DISK = 1 << 1,     /* one handles an error of its disk */
    RECOVERY_ELECTION = 1 << 2, /* some find a leader and synchronise */
    RECOVERY_CONFIG = 1 << 3,   /* they change the membership */
    RECOVERY_REQUEST = 1 << 4,  /* they commit a write */
    RECOVERY_SESSION = 1 << 5,  /* they expire a session */
    RECOVERY_CONNECT = 1 << 6,  /* a client reconnects */
    RECOVERY_TIMEOUT = 1 << 7,  /* the others begin only after a timeout */
};
#define FUZZ_CHAIN_SESSION_TICKS 8u /* the longest session timeout in a world with chains */
struct fuzz_chain {
    uint64_t longest_ms;  /* of a fault with a duration */
    bool awaits_timeouts; /* a fault may last until the servers give up on each other */
};
/* Continue the present sequence with a fault and further links. They have the kinds `drawn`. */
void fuzz_put_chain(struct fuzz *fuzz, const struct fuzz_chain *limits);
/* Only the further links, for recoveries of the scene's focus that the caller has caused. */
void fuzz_put_links(struct fuzz *fuzz, const struct fuzz_chain *limits, uint32_t recoveries);
void fuzz_write_chains(void *context);

/* These worlds always have a steady load, because a Byzantine server needs messages to alter. */
static inline bool fuzz_is_byzantine_world(const struct fuzz *fuzz)
{
    return fuzz->ask->profile == ZK_FUZZ_BYZANTINE;
}
static inline bool fuzz_is_faulty(const struct fuzz *fuzz, uint64_t id)
{
    return (fuzz->faulty >> id & 1) != 0;
}
/* Print the option of a client line that selects the ping timer of some client library. */
void fuzz_put_pings(struct fuzz *fuzz, uint64_t client);
/* Print the servers that are not Byzantine, separated by `between`. */
void fuzz_put_honest(struct fuzz *fuzz, const char *between);

/* ---- parts of a world: zk_fuzz_load.c, zk_fuzz_faults.c, zk_fuzz_byz.c, zk_fuzz_end.c ---- */
/* Write a section of zk_fuzz_table.h, if the world meets its conditions. The functions with a
 * `context`, which is the `struct fuzz`, are called only in this way. */
void fuzz_write_part(struct fuzz *fuzz, enum part_id part);
void fuzz_write_cluster(void *context);
void fuzz_write_clients(void *context);
void fuzz_write_rates(void *context);
/* An operation for a client: a verb with its arguments. */
void fuzz_put_operation(struct fuzz *fuzz, uint64_t client);
/* Set some unusual keys: zk_fuzz_settings.c. */
void fuzz_choose_settings(struct fuzz *fuzz);
/* Does the world's rare load set many long watches? */
bool fuzz_sets_long_watches(struct fuzz *fuzz);
/* Add the cluster options that the world's rare load needs. */
void fuzz_add_workload_options(struct fuzz *fuzz);
void fuzz_write_load(void *context);
/* For some faults, a few requests in quick succession that are in progress at `at_ms`. */
void fuzz_write_requests_near(struct fuzz *fuzz, uint64_t at_ms);
void fuzz_write_rare_load(void *context);
void fuzz_write_alone(void *context);
void fuzz_write_decay(void *context);
/* A whole world in which little happens: zk_fuzz_calm.c. */
void fuzz_write_calm(struct fuzz *fuzz);
/* For a theme: end its client lines, and begin its timeline with the usual latencies. */
void fuzz_begin_timeline(struct fuzz *fuzz);
/* For a theme: add a line about the whole run, if the world is exact. */
void fuzz_expect(struct fuzz *fuzz, const char *line);
/* For a theme: its chains use these kinds of faults. */
void fuzz_allow(struct fuzz *fuzz, kind_set kinds);
/* A fault at a random event after `at_ms`. */
void fuzz_put_event(struct fuzz *fuzz, uint64_t at_ms);
/* The same at a given event, such as "on any starts". */
void fuzz_put_fault_on(struct fuzz *fuzz, uint64_t at_ms, const char *moment);
/* A client changes the membership. */
void fuzz_put_reconfig(struct fuzz *fuzz);
/* Lost data, of a kind in KINDS_LOSS: zk_fuzz_loss.c. A chain has links between its two halves. */
void fuzz_put_loss(struct fuzz *fuzz, uint32_t kind, uint64_t at_ms);
void fuzz_put_chained_loss_begin(struct fuzz *fuzz, uint32_t kind, uint64_t server);
void fuzz_put_chained_loss(struct fuzz *fuzz, uint32_t kind, uint64_t server);
/* A client with an ephemeral node that can no longer send: zk_fuzz_stranded.c. */
void fuzz_write_cut_holder(void *context);
/* A new client must be able to write. `core` is its servers, as in "s1,s2"; NULL for all. */
void fuzz_put_last_write(struct fuzz *fuzz, const char *core);
/* An empty member cannot be a part of a minimal quorum. If `core` has one, all servers are repaired
 * until it has synchronised. Otherwise these lines take no time. */
void fuzz_put_first_synchronisation(struct fuzz *fuzz, const char *core);
/* Separate devices for dataDir and dataLogDir: zk_fuzz_devices.c. */
void fuzz_write_devices(void *context);
void fuzz_write_calm_stall(struct fuzz *fuzz);
/* Calm worlds that fork the history: a member is wiped and the rest continue; three servers are
 * scaled to one and back to three: zk_fuzz_fork.c. */
void fuzz_write_wiped(struct fuzz *fuzz);
void fuzz_write_scaled(struct fuzz *fuzz);
/* Calm worlds with idle lock holders, at servers that are cut off or healthy:
 * zk_fuzz_stranded.c. */
void fuzz_write_holder(struct fuzz *fuzz);
void fuzz_write_late_locks(struct fuzz *fuzz);
void fuzz_write_stranded(struct fuzz *fuzz);
/* Calm worlds with strict expectations: zk_fuzz_promises.c, zk_fuzz_return.c. */
void fuzz_write_contention(struct fuzz *fuzz);
void fuzz_write_sessions(struct fuzz *fuzz);
void fuzz_write_read_only(struct fuzz *fuzz);
void fuzz_write_members(struct fuzz *fuzz);
void fuzz_write_failover(struct fuzz *fuzz);
void fuzz_write_catch_up(struct fuzz *fuzz);
/* Disturbed elections: zk_fuzz_elections.c. */
void fuzz_write_votes(struct fuzz *fuzz);
void fuzz_write_resets(struct fuzz *fuzz);
void fuzz_write_slow_names(struct fuzz *fuzz);
/* Clients at the limits of a server: zk_fuzz_limits.c. */
void fuzz_write_burst(struct fuzz *fuzz);
void fuzz_write_slow_logs(struct fuzz *fuzz);
void fuzz_write_crowd(struct fuzz *fuzz);
void fuzz_write_slices(struct fuzz *fuzz);
void fuzz_write_pipeline(struct fuzz *fuzz);
void fuzz_write_throttled(struct fuzz *fuzz);
void fuzz_write_flapping(struct fuzz *fuzz);
/* Back pressure: zk_fuzz_pressure.c. The parts of an ordinary world are zoo.cfg lines, options of a
 * client line, and the timeline. fuzz_write_readers is a calm world. */
void fuzz_choose_pressure_settings(struct fuzz *fuzz);
void fuzz_put_pressure_client(struct fuzz *fuzz, uint64_t client);
void fuzz_write_pressure(void *context);
void fuzz_write_readers(struct fuzz *fuzz);
/* Lag files: zk_fuzz_lag.c. The parts of an ordinary world are zoo.cfg lines and the timeline. */
void fuzz_choose_lag_settings(struct fuzz *fuzz);
void fuzz_write_lag(void *context);
/* A fault while a lag file is written. */
void fuzz_put_lag_fault(struct fuzz *fuzz);
/* Calm worlds in which one server waits for another: zk_fuzz_links.c. */
void fuzz_write_narrow_link(struct fuzz *fuzz);
void fuzz_write_lasting_fault(struct fuzz *fuzz);
/* Proxies and handshakes, in any world and as a theme: zk_fuzz_tunnels.c. */
void fuzz_write_tunnels(void *context);
void fuzz_write_distant(struct fuzz *fuzz);
/* Calm worlds in which waiting could take minutes: zk_fuzz_patience.c. */
void fuzz_write_needed_followers(struct fuzz *fuzz);
void fuzz_write_long_sync_limit(struct fuzz *fuzz);
void fuzz_write_long_outage(struct fuzz *fuzz);
/* Transactions that are delayed between the servers: zk_fuzz_delays.c. */
void fuzz_write_backlog(struct fuzz *fuzz);
void fuzz_write_lagging(struct fuzz *fuzz);
void fuzz_write_stale_leader(struct fuzz *fuzz);
void fuzz_write_joining(struct fuzz *fuzz);
void fuzz_write_overtaken(struct fuzz *fuzz);
void fuzz_write_demoted(struct fuzz *fuzz);
/* Changes that overtake a delayed write: zk_fuzz_overtaking.c. */
void fuzz_write_overtaking(struct fuzz *fuzz);
/* Restarts with a faulty disk: zk_fuzz_recoveries.c. */
void fuzz_write_recoveries(struct fuzz *fuzz);
/* For a theme: add `clients` ordinary clients, and begin its timeline. */
void fuzz_put_calm_clients(struct fuzz *fuzz);
/* For a theme: choose observers, and their settings. */
void fuzz_choose_observers(struct fuzz *fuzz);
/* In some worlds, rounds of random requests on a few znodes: zk_fuzz_mixed.c. */
void fuzz_write_mixed(void *context);
void fuzz_write_mixed_rounds(struct fuzz *fuzz, uint64_t rounds, uint64_t period_ms);
/* In some worlds, four-letter words and admin commands until that time: zk_fuzz_planned.c. */
void fuzz_write_queries(struct fuzz *fuzz, uint64_t until_ms);
bool fuzz_has_recipes(struct fuzz *fuzz);
void fuzz_write_recipes(void *context);
void fuzz_write_names(void *context);
/* SASL: zk_fuzz_sasl.c. The parts are zoo.cfg lines, options of the cluster line, an option of a
 * client line, and the timeline. */
bool fuzz_chooses_sasl(struct fuzz *fuzz);
void fuzz_choose_sasl_settings(struct fuzz *fuzz);
void fuzz_put_sasl_login(struct fuzz *fuzz, uint64_t client);
void fuzz_write_sasl(void *context);
/* Intruders among the servers, and restarts that switch quorum SASL on: zk_fuzz_peer_login.c. */
void fuzz_write_peer_login(void *context);
void fuzz_write_planned(void *context);
/* The lines of a calm world that follow its cluster and clients: zk_fuzz_planned.c. */
void fuzz_write_planned_rounds(struct fuzz *fuzz);
void fuzz_write_joiners(void *context);
void fuzz_write_faults(void *context);
void fuzz_write_end(void *context);
/* Upper limits of what the links and disks of a repaired quorum take. */
struct fuzz_pace {
    uint64_t fsync_ms;
    uint64_t write_ms;      /* one commit */
    uint64_t narrow_server; /* the links to it stay narrow; 0: none, and the next two are 0 */
    uint64_t tree_ms;       /* a snapshot on such a link */
    uint64_t drain_ms;      /* the output for it that a leader can no longer take back */
};
/* End the faults at `at_ms` at the latest, and freeze all but a quorum: zk_fuzz_sudden.c. */
void fuzz_write_sudden_end(struct fuzz *fuzz, const struct fuzz_pace *pace, uint64_t at_ms);
/* Set the keys with which the new client of an ending outwaits the queues, and is not refused. */
void fuzz_let_last_client_wait(struct fuzz *fuzz, const struct fuzz_pace *pace);
/* A whole world in which every queue is full: zk_fuzz_saturated.c. */
void fuzz_write_saturated(struct fuzz *fuzz);
/* The ending of a theme that is not exact. */
void fuzz_write_calm_end(struct fuzz *fuzz);
/* See random_generator.write_recovery. */
void fuzz_write_recovery(const struct scenario *scenario, struct bytes *out);
/* If the server refuses to start with its files, it gets an empty disk. */
void fuzz_put_refusal(struct fuzz *fuzz, uint64_t server);
/* Does a disk that ignored fsync keep some of that data after a power loss? Then its files may be
 * inconsistent. */
static inline bool fuzz_keeps_parts(const struct fuzz *fuzz)
{
    return fuzz_has(fuzz, BIT(SYNC_LIES)) && fuzz_has(fuzz, BIT(WIPE));
}
/* Narrow the Byzantine kinds of a world down to a few. */
void fuzz_choose_behaviours(struct fuzz *fuzz);
/* Choose the Byzantine servers, and add voters or an observer if they need that. */
void fuzz_choose_flood_settings(struct fuzz *fuzz);
void fuzz_choose_faulty(struct fuzz *fuzz);
void fuzz_write_forgeries(void *context);
void fuzz_write_twin(void *context);
void fuzz_write_bad_client(void *context);
/* One behaviour of a kind in KINDS_SCHEMES, by the server `faulty`: zk_fuzz_schemes.c. */
void fuzz_put_scheme(struct fuzz *fuzz, uint32_t kind, uint64_t faulty);

#endif
