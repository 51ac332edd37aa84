/* random_world.h - one random world of a guest while it is being written: its kinds of faults, its
 * processes, and the parts that write its lines.
 *
 * Leaving out a kind must not change the other lines. A part therefore makes its choices by
 * `drawn`, and only then tests `kinds` to decide whether a line is kept. */
#ifndef SIM_GENERATE_RANDOM_RANDOM_WORLD_H
#define SIM_GENERATE_RANDOM_RANDOM_WORLD_H

#include "base/minmax.h"
#include "sim/generate/random/dense_system.h"
#include "sim/generate/random/random_actions.h"
#include "sim/generate/random/random_in.h"
#include "sim/generate/random/random_kind_table.h"
#include "sim/generate/random/random_table.h"
#include "sim/generate/random/world_text.h"
#include "sim/guest.h"
#include "sim/support/voting.h"

#define KINDS_CRASH (BIT(CRASH) | BIT(EVENT) | BIT(POWER) | BIT(TEAR))
#define KINDS_LINK  (BIT(CUT) | BIT(HOLD) | BIT(BREAK) | BIT(SLOW_LINK) | BIT(LATE))
#define KINDS_POST  (BIT(LOSE) | BIT(DOUBLE) | BIT(REORDER))
#define KINDS_MUTATION                                                                           \
    (BIT(LIE) | BIT(REPLAY) | BIT(WITHHOLD) | BIT(NOISE) | BIT(ALTER) | BIT(EQUIVOCATE) |        \
     BIT(COPY) | BIT(CERTIFICATE) | BIT(IMPERSONATE) | BIT(ECHO) | BIT(RELAY) | BIT(DUPLICATE) | \
     BIT(LAG) | BIT(AMNESIA) | BIT(REUSE) | BIT(FLOOD))
#define KINDS_LIES     (KINDS_MUTATION | BIT(TWIN))
#define KINDS_STRAGGLE (BIT(STRAGGLER) | BIT(LATE_COPY))
#define KINDS_OPERATOR (BIT(ACTION) | BIT(MEMBERSHIP) | BIT(UPGRADE))

enum profile {
    PROFILE_QUIET,
    PROFILE_NETWORK,
    PROFILE_CRASH,
    PROFILE_DISK,
    PROFILE_CLOCK,
    PROFILE_ALL,
    PROFILE_BYZANTINE,
    PROFILE_DAMAGE,
    PROFILE_MUTATION,
    PROFILE_TWINS,
    PROFILES
};

#define PROCESSES_MAX 64u /* maximum number that faults are generated for */

enum world_form {
    FORM_SCATTERED, /* its faults are independent of each other */
    FORM_DENSE,
    FORM_CALIBRATION
};

/* The episodes of a dense world. All but the first are calm: nothing else happens around them. */
enum dense_style {
    STYLE_MIXED,
    STYLE_FEW_PAIRS,
    STYLE_MANY_PAIRS,
    STYLE_OPERATOR,
    STYLE_GROWTH,
    STYLE_CONTENTION,
    STYLE_WALK /* pairs instead, if the system does not allow for it */
};
#define STYLE_CYCLE    8u /* of the turns: see random_turn */
#define TURN_FEW_PAIRS 4u /* its worlds are short */

/* How the partitions of a scattered world prepare the attack of its Byzantine nodes. */
enum plot {
    PLOT_ROUNDS,   /* they change with the round: random_twins.c */
    PLOT_LOCK,     /* lost types of messages let one server decide alone: random_byz_lock.c */
    PLOT_ECLIPSE,  /* one server hears only the Byzantine nodes: random_byz_lock.c */
    PLOT_EPISODE,  /* they change at the first decision: dense_locking.c */
    PLOT_EVIDENCE, /* they leave certificates that can be reused: random_byz_evidence.c */
};

/* When the Byzantine nodes stop sending, so that the honest ones must manage alone. */
enum silence {
    SILENCE_NEVER,
    SILENCE_AT_CALM,
    SILENCE_EARLY, /* already after the rounds that have faults of their own */
};

struct world {
    enum world_form form;
    enum dense_style style;
    const struct world_options *ask;
    const struct guest *guest;
    struct draws draws;
    struct kind_order order;
    struct world_text text;
    struct bytes *out; /* the member that takes the next words */
    /* Words for the `workload`, `tests` and `fuzz` lines, each after a space. Those may be the
     * user's, so they get the words when the world is printed. */
    struct bytes workload, tests, rates;
    bool has_cluster;                /* the options of a `cluster` line are in `text` */
    uint64_t deadlines_ms;           /* of the `within` lines after the faults */
    const struct scenario *scenario; /* the lines before the faults */
    kind_set kinds, drawn;           /* fault kinds in use; and before `omit` was applied */
    bool triggers; /* faults may wait for events: the kind `event` was not ruled out */
    bool sparse;   /* it has only one wave or only bursts, which other faults would disturb */
    uint64_t faults_end_ms; /* when the faults end */
    uint64_t arrived_ms;    /* when the last straggler has arrived */
    struct span focus;      /* the process or role that related faults are aimed at */
    struct span names[PROCESSES_MAX];
    uint32_t servers, processes; /* number of server names; number of all names */
    /* The first `faulty_count` servers are Byzantine, if the world has one of KINDS_LIES. */
    uint8_t faulty[PROCESSES_MAX];
    uint32_t faulty_count;
    uint32_t tolerated; /* servers, by the guest's claim; 0 without one, and 1 with voting power */
    struct voting voting;
    struct span round;  /* the text that a program prints in each round; may be empty */
    struct span leader; /* the same, when it becomes the leader; or dense_system.elected */
    bool twins_apart;   /* the twin of a program has an address of its own */
    uint32_t survives;
    uint64_t held_back; /* the servers that are upgraded only after the final checks, as bits */
    uint64_t recovery_ms;
    uint64_t value_bytes; /* 0: the values are plain numbers */
    enum plot plot;
    enum silence silence;
    bool withholds;      /* it has the kind `withhold` not only for its silence */
    uint64_t last_round; /* with faults of its own */
};

/* NULL unless the guest has a generator of its own. */
static inline const struct dense_system *random_system(const struct world *world)
{
    return world->ask->request == NULL ? NULL : &world->ask->request->system;
}

static inline struct random_operator random_operator_of(struct world *world)
{
    return (struct random_operator){programs_of(&world->ask->traits),
                                    &world->draws,
                                    world->out,
                                    world->names,
                                    world->servers,
                                    world->recovery_ms};
}

/* True if the world has one of these kinds. */
static inline bool random_has(const struct world *world, kind_set kinds)
{
    return (world->kinds & kinds) != 0;
}

static inline bool random_is_one_wave(const struct world *world)
{
    return world->sparse && (world->drawn & BIT(BURST)) == 0;
}

/* A straggler may arrive as late as this. The expectations after the faults wait for it. */
static inline void random_await(struct world *world, uint64_t arrival_ms)
{
    world->arrived_ms = MAX(world->arrived_ms, arrival_ms);
}

/* ---- random_base.c: the user's file ---- */
/* Has it a line that begins with `head` and has this option? `base` may be NULL. */
bool random_base_has(const struct scenario *base, const char *head, const char *key);
/* Does it have `first-start once`? */
bool random_base_skips_first_start(const struct scenario *base);
bool random_base_has_clients(const struct scenario *base);
bool random_base_has_condition(const struct scenario *base, const char *name);
/* Does it have a line of its own in place of this line of the template? */
bool random_base_replaces(const struct scenario *base, const char *line);
/* The service may need its timed lines in order to come up. */
bool random_base_acts_early(const struct scenario *base);
/* Does its `fuzz` line have faults at random times? */
bool random_has_own_faults(const struct world_options *ask);
/* Copy its lines for the time after the faults, or all the others, like random_put_base. */
void random_copy_base(struct world *world, bool late);
/* May the generator set this option of the `fuzz` line? */
bool random_base_leaves_rate(const struct scenario *base, const char *key);
/* Let the faults of its line begin before the calm, and postpone that until they have ended. */
void random_fit_own_faults(struct world *world);
/* TCP may take as long again as a cut to send what was lost. The file's deadlines wait for that. */
void random_await_retransmission(struct world *world, uint64_t healed_ms, uint64_t for_ms);

/* ---- random_kinds.c ---- */
extern const char *const random_kind_names[];
extern const char *const random_profile_names[];
/* True if the guest has a generator of its own, but this one writes the world, for `request`. */
bool random_takes_over(const struct world_options *ask, struct dense_request *request);
/* The kinds of faults that calm worlds aim at events. */
kind_set random_aimed_kinds(const struct world_options *ask);
/* Applications and Byzantine nodes have episodes of their own instead. */
bool random_has_calm_worlds(const struct world_options *ask);
enum dense_style random_style_of_turn(const struct world_options *ask, uint64_t turn);
/* The kinds that a scattered world chooses alike, and injects at independent times. */
kind_set random_basic_kinds(void);
/* The kinds that many systems exclude. With programs, one seed of so many has them. */
kind_set random_unusual_kinds(void);
#define UNUSUAL_EVERY 3u
/* Set `order`, `form`, `style`, `kinds`, `drawn`, `triggers`, `sparse`, `silence` and
 * `withholds`. */
void random_choose_kinds(struct world *world);
/* True for a template line that lists kinds of faults, and is not copied into the world. */
bool random_lists_kinds(const struct guest *guest, const char *line);
/* The two verbs of the template's line `membership ADD REMOVE`; false if it has no valid one. */
bool random_membership_verbs(const struct guest *guest, const char *verbs[2]);

/* ---- random_turns.c ---- */
/* From 1 to 4. Worlds that mostly restart servers are so many times shorter. */
uint64_t random_start_weight(const struct world_options *ask);
/* The number that decides the kind of the world. It is the seed, unless starts are costly. Then it
 * is shifted, so that a search begins with the aimed worlds. */
uint64_t random_turn(const struct world_options *ask);
/* A duration or a number of faults of a scattered world, divided by that weight and rounded up. */
uint64_t random_scale_down(const struct world *world, uint64_t amount);

/* ---- random_tests.c: the worlds of test templates ---- */
bool random_has_tests(const struct world_options *ask);
/* The kinds of faults that can hit none of their servers. */
kind_set random_sheltered_kinds(const struct world_options *ask);
/* Complete the `tests` line, once the duration of the faults is known. */
void random_write_tests(struct world *world);

/* ---- random_put.c ---- */
/* Print a template (line_pattern.h) with these placeholders:
 *   <server>  by name or role      <link>   two processes and a direction, or both
 *   <focus>   world->focus         <power>  " power", or nothing
 *   <name>    a server by name     <target> the same as <focus>, for fault_kinds.def
 *   <bandwidth> in KiB/s, near the traffic of the calibration */
void random_put(struct world *world, const char *words);
/* Like random_put, with each # replaced by the next of `numbers`. Returns false, and prints
 * nothing, if the world lacks one of `kinds`. */
bool random_put_if(struct world *world, kind_set kinds, const char *words, const uint64_t *numbers);
#define NUMBERS(...) ((const uint64_t[]){__VA_ARGS__})
/* Let the next words count only if the world has all these kinds. The caller then restores `out`
 * from the result. */
struct bytes *random_keep_if(struct world *world, kind_set kinds);
/* Append a complete line of the user or of the template. A `cluster` line becomes options. */
void random_copy_line(struct world *world, struct span line);
void random_put_name(struct world *world, uint64_t index);
/* The servers n1 to nN of a cluster of programs, or all servers of another guest. */
bool random_is_node(const struct world *world, uint32_t server);
uint32_t random_node_count(const struct world *world);
struct span random_node(const struct world *world, uint64_t nth);
/* The servers whose names differ from this one only in their number, as bits. */
uint64_t random_group_of(const struct world *world, struct span name);
/* A random subset of `set` with `count` members, or all of them. */
uint64_t random_some_of(struct world *world, uint64_t set, uint32_t count);
void random_put_nth(struct world *world, uint64_t nth); /* ", 2nd" */
void random_put_at(struct world *world, uint64_t at_ms);
/* Print an event without its keyword and subject: a message, a trace event or a write. */
void random_put_moment(struct world *world);
/* Print " until #ms, Nth", and begin the indented line below it. */
void random_put_until(struct world *world, uint64_t until_ms, uint64_t nth);
/* Set `focus` to a server, by its name or by a role. A role named `leader` is preferred. */
void random_choose_focus(struct world *world);
/* Move a random choice of `count` servers to the front of `order`, which gets all of them. */
void random_choose_servers(struct world *world, uint32_t count, uint8_t order[PROCESSES_MAX]);

/* One of the forms for this use, of those of the kinds that were drawn for this world. */
struct fault_choice random_choose_fault(struct world *world, enum fault_use use, kind_set kinds);
/* Print it for the focus, and end the line. With a duration of 0, the caller must end it. */
void random_put_fault(struct world *world, const struct fault_form *form, uint64_t for_ms);

/* The words of a fault, and the kinds that a world needs for it. */
struct random_row {
    kind_set kinds;
    const char *words;
};
/* One of the rows whose kinds were drawn for this world; NULL if there is none. */
const struct random_row *random_choose_row(struct world *world, const struct random_row *rows,
                                           uint32_t count);

/* Call `put` for one or more items of the part, each in its own stream and with a time before the
 * calm. */
typedef void random_fault(struct world *world, uint64_t at_ms);
void random_repeat(struct world *world, enum part_id part, random_fault *put);

/* ---- Byzantine nodes ---- */
/* random_byz_put.c: set `faulty`. */
void random_choose_faulty(struct world *world);
/* random_byz_lock.c: set `plot`, for random_choose_faulty. */
void random_choose_plot(struct world *world);
/* random_byz_lock.c: the types of messages with a round and a value of their own, as bits. */
uint64_t random_phases(struct world *world);
/* random_byz_lock.c: the types that come after all of these in the protocol, as bits. */
uint64_t random_types_after(struct world *world, uint64_t types);

/* A side of a partition, for random_choose_voters. */
struct voters_wanted {
    uint64_t among;   /* the servers to choose from */
    uint64_t helpers; /* those that are on the side anyway */
    uint32_t count;   /* how many to choose if votes are equal */
    bool falls_short; /* the side lacks one server for a quorum; otherwise it is a bare one */
};
/* random_byz_power.c */
uint64_t random_choose_voters(struct world *world, struct voters_wanted wanted);
/* Set `faulty` for a world with voting power. */
void random_choose_by_power(struct world *world);

/* random_byz_put.c: a time before the calm. A protocol may decide within milliseconds and then
 * rest, so half of these times are spread evenly over the orders of magnitude. */
uint64_t random_choose_open_time(struct world *world);

/* random.c: complete a line with the actions that end all faults, or with those that start the
 * processes that have exited because of them. */
void random_put_repairs(struct world *world);
void random_put_restarts(struct world *world);

/* ---- the parts that write faults ---- */
void random_write_rates(struct world *world); /* random_faults.c: the `fuzz` line */
/* The sections of random_table.h. Their context is the world. */
void random_write_faults(void *context);  /* random_faults.c: independent faults */
void random_write_byz(void *context);     /* random_byz.c */
void random_write_locking(void *context); /* dense_locking.c */
void random_write_damage(void *context);  /* random_damage.c */
/* random_network.c */
void random_write_partitions(void *context);
void random_write_wave(void *context);
void random_write_stragglers(void *context);
void random_write_late_copies(void *context);
/* random_events.c */
void random_write_storm(void *context);
void random_write_reboot(void *context);
void random_write_torn_writes(void *context);
void random_write_triggers(void *context);
/* random_leaders.c */
void random_write_succession(void *context);
void random_write_membership(void *context);
/* The role that leads: `leader`, or else the first one. NULL if the guest has no role. */
const char *random_leading_role(const struct guest *guest);
/* Print a partition into two halves, in which the server order[0] reaches both. It needs three
 * servers. */
void random_put_bridge(struct world *world, const uint8_t *order);

#endif
