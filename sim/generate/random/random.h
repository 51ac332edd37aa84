/* random.h - random worlds as scenario files: one seed is one world.
 *
 * A generator randomly chooses the cluster, its settings, the workload, and which faults happen at
 * which time or event. Features are omitted at random, so that one cannot hide the bugs that
 * another would reveal ("swarm testing", Groce et al. 2012). In the last part of a world everything
 * is healed, and the protocol's guarantees must hold.
 *
 * `random_any` serves every protocol that describes its setup, workload and expectations in
 * guest->worlds. ZooKeeper has its own generator (sim/zk/fuzz/). See docs/reference/searches.md. */
#ifndef SIM_GENERATE_RANDOM_RANDOM_H
#define SIM_GENERATE_RANDOM_RANDOM_H

#include "base/bytes.h"
#include "base/text.h"
#include "sim/generate/random/kind_set.h"
#include "sim/support/traits.h"
#include "sim/world/impact.h"

struct avoided_pairs;
struct calibration;
struct dense_request;
struct dense_system;
struct guest;
struct random_part;
struct random_part_audit;
struct scenario;

/* Types of messages, as indexes into guest->records. */
#define RANDOM_TYPES_MAX 64u
struct message_order {
    uint32_t count;
    uint8_t types[RANDOM_TYPES_MAX];
};

struct world_options {
    const struct guest *guest;
    struct traits traits;
    uint64_t seed;    /* above 0 */
    uint32_t profile; /* index into generator->profiles */
    uint32_t servers; /* ZooKeeper voters; 0: chosen at random from 1, 3 and 5 */
    kind_set omit;    /* kinds of faults to leave out; the world stays the same otherwise */
    const char *with; /* words for the cluster line, which override random ones; or NULL */
    /* The number of Byzantine servers in a world that has any. 0: chosen at random from 1 to the
     * number that the guest tolerates, and at least 1. */
    uint32_t faulty;
    /* If `rounds` is not 0, the seed is the number of a schedule of twins for so many rounds, from
     * 1 to twins_count (twins_space.h). Only for random_any. */
    uint32_t first_round, rounds;
    /* The types that servers send each other in a run without faults, as they first occur. Without
     * any, the order of their declaration counts as that of the phases. */
    struct message_order calm_order;
    struct random_part_audit *audit;       /* for tests of the generator; or NULL */
    bool strict;                           /* a program that exits without a reason is a finding */
    bool seeded;                           /* write the seed into the world's `fuzz` line */
    bool late_timers;                      /* most dense worlds get `timer-slack=` */
    uint32_t nearby;                       /* campaign_parse takes this nearby world; 0: none */
    const struct scenario *base;           /* lines for every world with programs; or NULL */
    const struct calibration *calibration; /* for dense worlds; or NULL */
    const struct avoided_pairs *avoided;   /* campaign_parse leaves them out; or NULL */
    const struct dense_request *request;   /* set only by dense_system.c */
};

/* What a profile is for. Some world of a search must have a fault with one of these impacts
 * (sim/world/impact.h), or use this verb or check. Without either, the profile needs nothing. */
struct random_purpose {
    uint64_t impacts;
    const char *word;
    const char *missing; /* "no network fault had an effect" */
};
#define RANDOM_COMMON_PURPOSES(prefix)                                                        \
    [prefix##NETWORK] = {IMPACTS_NETWORK, NULL, "no network fault had an effect"},            \
    [prefix##CRASH] = {IMPACTS_CRASH, NULL, "no process crashed"},                            \
    [prefix##DISK] = {IMPACTS_DISK, NULL, "no disk fault had an effect"},                     \
    [prefix##CLOCK] = {IMPACT(CLOCK), NULL, "no clock fault had an effect"},                  \
    [prefix##DAMAGE] = {IMPACT(DAMAGED) | IMPACT(SYNC_IGNORED), NULL, "no file was damaged"}, \
    [prefix##ALL] = {IMPACTS_FAULTS, NULL, "no fault had an effect"}

/* For a protocol without a claim: how a Byzantine search tells what it has shown. */
struct random_loss {
    const char *ability; /* completes "One faulty server can"; NULL ends the table */
    const char *checks;  /* whose violation shows it, with | between them */
    uint32_t otherwise;  /* enum run_harm: it also stands for all other losses of this harm */
};
struct random_alarm {
    const char *event; /* a trace event of an honest server; NULL ends the table */
    const char *sign;  /* what an operator sees of it, in a few words */
    const char *help;
};
struct random_losses {
    const char *survival; /* completes "No faulty server could" */
    const struct random_loss *losses;
    const struct random_alarm *alarms;
    const char *limits; /* a sentence about what the search does not try */
};

struct random_generator {
    const char *const *profiles;           /* names, ended by NULL */
    const struct random_purpose *purposes; /* by profile */
    uint32_t usual;                        /* index of the default profile */
    const char *const *kinds; /* fault names, ended by NULL; bit i of a set stands for name i */
    uint32_t systems;         /* the FOR_ bits of fault_kinds.h */
    const struct random_part *parts;
    uint32_t part_count;
    kind_set (*kinds_of)(const struct world_options *ask); /* the fault kinds in this world */
    /* Write the world into `out` (cleared first) as a scenario file, to be run with the same
     * seed. */
    void (*write)(const struct world_options *ask, struct bytes *out);
    /* Words that make a fault legitimate, such as `expendable`; ended by NULL. The shrinker does
     * not separate them from the fault. May be NULL. */
    const char *const *guards;
    /* The kinds that are behaviours of Byzantine nodes: the rows of the table of `sim fuzz`. Each
     * must work when all the others are omitted. With all of them omitted, no node is Byzantine. */
    kind_set behaviours;
    /* Append the lines that test whether the cluster of `scenario`, which was not generated, has
     * recovered after all faults were healed. May be NULL, and may append nothing. */
    void (*write_recovery)(const struct scenario *scenario, struct bytes *out);
    /* Returns false if these programs get no dense worlds. May be NULL. See dense_system.h. */
    bool (*describe_dense)(const struct world_options *ask, struct dense_system *system);
    const struct random_losses *losses; /* may be NULL */
};

extern const struct random_generator random_any;

/* Returns NULL if the guest does not define random worlds. */
const struct random_generator *random_generator_of(const struct guest *guest);
/* True if an `except` or `also` line of the guest's template has a word that means nothing there.
 * `why` then gets a sentence about the first one. */
bool random_template_warning(const struct guest *guest, struct text *why);
/* True if an `except` line of the guest's template, or one of the traits, excludes the kind of
 * fault with this name. */
bool random_is_excepted(const struct guest *guest, const struct traits *traits, const char *kind);
/* Those of generator->kinds that its systems can have. */
kind_set random_known_kinds(const struct random_generator *generator);
/* Like generator->kinds_of, but also for the dense worlds that a generator does not write
 * itself. */
kind_set random_kinds_of(const struct world_options *ask);
/* Is this world a series of episodes, which needs ask->calibration? */
bool random_is_dense(const struct world_options *ask);
/* Does the generator give this world `timer-slack=`? */
bool random_has_late_timers(const struct world_options *ask);
/* Its dense worlds are Byzantine, and follow the decisions of the servers. */
bool random_tests_locking(const struct world_options *ask);
/* The guest declares its `decision`, and these worlds can have the episodes that need it. */
bool random_guest_asks_for_locking(const struct world_options *ask);
/* The number of servers that get no crashes or disk faults, because they have test commands. */
uint32_t random_sheltered_servers(const struct world_options *ask);
/* Does the profile have crashes or disk faults that are not omitted? */
bool random_asks_for_host_faults(const struct world_options *ask);
/* Do these worlds depend on ask->calm_order? */
bool random_follows_phases(const struct world_options *ask);
/* Can these worlds have twins that the generator of all guests adds? */
bool random_wants_twins(const struct world_options *ask);
/* The kinds `omit` and their stronger forms: `late-dup` is one of `dup`. */
kind_set random_omit_stronger(const struct guest *guest, kind_set omit);
/* Append the lines of ask->base for the time after the faults, which are its `within` lines, or all
 * the others. Its `run` line is left out, since that gives the duration of the faults. */
void random_put_base(const struct scenario *base, bool late, struct bytes *out);
/* Append the `warmup` line of a world with programs; `until` is its condition, or NULL. */
void random_put_warmup(const struct world_options *ask, const char *until, struct bytes *out);
/* Does this world have stalled threads, if its profile allows them? `part` is the generator's row
 * for stalls, with a variant for this choice and one for each role. */
#define RANDOM_STALL_VARIANTS 3u
struct draws;
bool random_chooses_stalls(const struct draws *draws, uint32_t part);
/* Append a `stall-threads` line for the role `all` or `clients`. It ends at `faults_end_ms`. */
void random_put_stalls(struct draws *draws, uint32_t part, const char *role, uint64_t faults_end_ms,
                       struct bytes *out);
/* Write the world, with ask->with applied to its cluster line. The faults of every world have
 * optional triggers (`fuzz triggers=optional`). */
void random_write(const struct world_options *ask, struct bytes *out);

#endif
