/* world.h - runs one random world, and finds the kinds of faults that it needs to fail. */
#ifndef SIM_SOURCE_RANDOM_WORLD_H
#define SIM_SOURCE_RANDOM_WORLD_H

#include "command/command.h"
#include "sim/finding/groups.h"
#include "sim/finding/known.h"
#include "sim/generate/random/random.h"
#include "sim/programs/layer/assertions.h"
#include "sim/runner/runner.h"
#include "sim/search/obligations.h"
#include "sim/source/random/observer.h"
#include "sim/source/random/steering.h"

#define CAMPAIGN_WITH_BYTES    1000u
#define CAMPAIGN_NOTE_BYTES    480u
#define CAMPAIGN_NEEDS_UNKNOWN KINDS_EVERY /* in place of a set of kinds: it was not determined */

#define CAMPAIGN_CHECKS_MAX 64u /* checks whose violations are counted separately */

/* The rows of the table of Byzantine behaviours are kinds of faults, and one more for worlds with
 * several. The same numbers say which behaviours a run has: only that kind, all, or none. */
#define CAMPAIGN_ROW_SEVERAL KINDS_MAX
#define CAMPAIGN_ROWS        (KINDS_MAX + 1)
#define CAMPAIGN_ONLY_NONE   (KINDS_MAX + 1)
/* The numbers from here on select the same world with exact timers, and then its nearby worlds. */
#define CAMPAIGN_ONLY_EXACT   (KINDS_MAX + 2)
#define CAMPAIGN_EXACT_WORLDS 4u
/* Its columns; campaign_columns explains them. */
enum campaign_effect {
    CAMPAIGN_NO_TRIAL,
    CAMPAIGN_NEVER_FIRED,
    CAMPAIGN_NO_EFFECT,
    CAMPAIGN_RECOVERED,
    CAMPAIGN_AT_RISK,
    CAMPAIGN_UNAVAILABLE,
    CAMPAIGN_SAFETY_LOST,
    CAMPAIGN_DEFECT,
    CAMPAIGN_UNCLEAR,
    CAMPAIGN_EFFECTS
};

/* The result of a world. */
struct campaign_outcome {
    uint64_t seed, events, messages, sim_us, wall_us;
    uint64_t cpu_us; /* CPU time, so that a busy machine does not matter */
    uint64_t fingerprint;
    uint32_t result;   /* enum run_result */
    kind_set needs;    /* kinds of faults that are each necessary for the failure */
    bool awaits_needs; /* `needs` is to be determined after the finding has been printed */
    bool lost;         /* an expected loss: more servers are faulty than the protocol tolerates */
    bool at_end;       /* a `within` line, a `finally` line or --check has failed */
    bool died;         /* it has ended its worker process, so nothing else is known */
    bool invalid;      /* the user's template or options are wrong: `note` says why */
    uint64_t seen;     /* the `sometimes` lines that came true, as bits chosen by their words */
    uint32_t unseen_bit;
    char unseen[FINDING_NAME_BYTES]; /* the first one that did not, or "" */
    char name[FINDING_NAME_BYTES];
    char note[CAMPAIGN_NOTE_BYTES]; /* otherwise its first warning, or "" */
    char exit[RUN_NOOP_WHY_MAX];    /* its first warning about a program that has exited, or "" */
    char unconfirmed[FINDING_TITLE_BYTES]; /* a violation that only late timers gave, or "" */
    char suspect[PAIR_WORDS_BYTES]; /* the pair that has probably caused the failure, or "" */
    struct run_claim claim;
    bool safety;       /* the checks had input, or an expectation other than a deadline held */
    bool liveness;     /* a deadline needed progress, a bound held, or there are such checks */
    uint32_t harm;     /* enum run_harm */
    uint64_t violated; /* the checks that faulty servers broke, as bits by their index */
    uint32_t only;     /* CAMPAIGN_ROW_SEVERAL, unless a trial or an exact world has replaced it */
    uint8_t effects[CAMPAIGN_ROWS]; /* enum campaign_effect */
    struct evidence evidence;
    struct search_effort search_effort; /* only after a calibration */
    struct run_story story;
    struct assertions assertions;
    struct obligations obligations; /* of a world that has passed */
};
static inline bool campaign_was(const struct campaign_outcome *outcome, enum evidence_kind kind)
{
    return evidence_all(&outcome->evidence, kind) > 0;
}
/* The outcome of a world that has ended its worker; `death` is from struct workers_plan. */
void campaign_died(uint64_t seed, const char *death, struct campaign_outcome *outcome);
static inline bool campaign_is_finding(const struct campaign_outcome *outcome)
{
    return run_is_failure(outcome->result) && !outcome->lost && !outcome->invalid;
}

/* The first entry of --known that the world matches; known->count if there is none. */
uint32_t campaign_find_known(const struct known_findings *known,
                             const struct campaign_outcome *outcome);

/* The value of "verdict" in JSON. */
static inline const char *campaign_verdict_word(const struct campaign_outcome *outcome)
{
    return outcome->result == RUN_GOOD        ? "holds"
           : outcome->lost                    ? "lost"
           : outcome->result == RUN_UNDECIDED ? "UNDECIDED"
                                              : "VIOLATED";
}

/* What each process of a run did: see run_options.conduct. */
struct campaign_conduct {
    uint32_t count;
    uint64_t names[GUEST_PROCESS_MAX]; /* hashes */
    uint64_t digests[GUEST_PROCESS_MAX];
};

/* The protocol under test: the first of cli_guests. */
const struct guest *campaign_guest(void);
/* Its world generator, or a fallback if the protocol has none. */
const struct random_generator *campaign_generator(void);

/* Generate the world as a scenario, with its text in `text`. Returns NULL if it is invalid. `note`
 * (CAMPAIGN_NOTE_BYTES) gets the first error, or else the first warning, or "". */
struct scenario *campaign_parse(const struct world_options *ask, struct bytes *text, char *note);
/* Report an invalid world, and return the exit code. */
int campaign_invalid(const struct world_options *ask, uint64_t seed, const char *note);
/* False, after printing an error, if the protocol has no random worlds. */
bool campaign_is_possible(void);
/* For each probe of the guest, the number of worlds that reached it. */
typedef uint64_t campaign_probes;
/* One in this many worlds is run again with different memory contents and addresses, and must have
 * the same result. */
#define CAMPAIGN_TWICE       20u
#define CAMPAIGN_WORLD_CPU_S 600 /* no world takes a second, but valgrind and sanitizers are slow */
/* These functions return false if the world could not be run or was interrupted. campaign_play
 * leaves `needs` unknown, and campaign_needs determines it if it can by that wall time.
 * `probes` and `conduct` may be NULL. */
bool campaign_play(const struct world_options *ask, struct bytes *text,
                   struct campaign_outcome *outcome, campaign_probes *probes,
                   struct campaign_conduct *conduct);
bool campaign_needs(const struct world_options *ask, struct bytes *text,
                    struct campaign_outcome *outcome, uint64_t deadline_us);
/* Like campaign_play, but never runs the world twice. */
bool campaign_watch(const struct world_options *ask, struct bytes *text,
                    struct campaign_outcome *outcome, struct campaign_conduct *conduct);
/* Like campaign_watch, for a calibration run. */
bool campaign_learn(const struct world_options *ask, struct bytes *text,
                    struct campaign_outcome *outcome, struct calibration *learned);
/* trials.c: like campaign_play, with further runs that determine `effects`. */
bool campaign_play_trials(const struct world_options *ask, struct bytes *text,
                          struct campaign_outcome *outcome, campaign_probes *probes);

/* The same world with fewer Byzantine behaviours or exact timers; see CAMPAIGN_ROW_SEVERAL. */
struct world_options campaign_only(const struct world_options *ask, uint32_t only);
/* The value of --only; "" for CAMPAIGN_ROW_SEVERAL. Parsing prints an error on failure. */
const char *campaign_only_name(uint32_t only);
bool campaign_only_parse(const char *word, uint32_t *only);

/* Parse the values of --profile, --with and --faulty. They print an error on failure. */
bool campaign_profile_parse(const char *value, struct world_options *ask);
bool campaign_with_parse(const char *value, struct world_options *ask);
bool campaign_faulty_parse(const char *value, struct world_options *ask);
/* False, after printing an error, if no world has as many servers as --faulty asks for. */
bool campaign_faulty_fits(const struct world_options *ask);
/* The kinds of faults that occur in the worlds of the profile if `omit` is left out. */
kind_set campaign_kinds_possible(const struct world_options *ask, kind_set omit);
/* True if the profile is meant to have Byzantine nodes. */
bool campaign_is_byzantine(const struct world_options *ask);
/* The profile without --profile: `byzantine` for a protocol with a claim, and `quiet` for one whose
 * template excepts every fault. */
uint32_t campaign_default_profile(const struct world_options *ask);
/* Parse "crash,cut" into a set of kinds. Prints an error on failure. */
bool campaign_kinds_parse(const char *option, const char *list, kind_set *kinds);
/* Print a set of kinds, with `between` them; "?" for CAMPAIGN_NEEDS_UNKNOWN. */
void campaign_kinds_print(FILE *out, kind_set kinds, const char *between);
/* Print a line for each of these kinds of faults that many systems exclude. */
void campaign_needs_explain(FILE *out, kind_set kinds);

#endif
