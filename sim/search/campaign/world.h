/* world.h - runs one random world, and finds the kinds of faults that it needs to fail. */
#ifndef SIM_CMD_SIM_FUZZ_H
#define SIM_CMD_SIM_FUZZ_H

#include "command/command.h"
#include "sim/runner/runner.h"
#include "sim/search/campaign/observer.h"
#include "sim/search/obligations.h"
#include "sim/search/random/random.h"

#define FUZZ_NAME_BYTES    200u
#define FUZZ_TITLE_BYTES   (FUZZ_NAME_BYTES + RUN_STORY_CAUSE_BYTES + 2)
#define FUZZ_WITH_BYTES    1000u
#define FUZZ_NOTE_BYTES    480u
#define FUZZ_NEEDS_UNKNOWN UINT64_MAX /* in place of a set of kinds: it was not determined */

#define FUZZ_CHECKS_MAX 64u               /* checks whose violations are counted separately */
#define FUZZ_LOSS       "expected loss: " /* the beginning of the name of such a violation */

/* The rows of the table of Byzantine behaviours are kinds of faults, and one more for worlds with
 * several. The same numbers say which behaviours a run has: only that kind, all, or none. */
#define FUZZ_ROW_SEVERAL 64u
#define FUZZ_ROWS        65u
#define FUZZ_ONLY_NONE   65u
/* Its columns; fuzz_columns explains them. */
enum fuzz_effect {
    FUZZ_NO_TRIAL,
    FUZZ_NEVER_FIRED,
    FUZZ_NO_EFFECT,
    FUZZ_RECOVERED,
    FUZZ_AT_RISK,
    FUZZ_UNAVAILABLE,
    FUZZ_SAFETY_LOST,
    FUZZ_DEFECT,
    FUZZ_UNCLEAR,
    FUZZ_EFFECTS
};

/* The result of a world. */
struct fuzz_outcome {
    uint64_t seed, events, messages, sim_us, wall_us;
    uint64_t cpu_us; /* CPU time, so that a busy machine does not matter */
    uint64_t cost;   /* an estimate of cpu_us that depends only on the run; above 0 */
    uint64_t fingerprint;
    uint32_t result; /* enum run_result */
    uint64_t needs;  /* kinds of faults that are each necessary for the failure */
    bool lost;       /* an expected loss: more servers are faulty than the protocol tolerates */
    bool at_end;     /* a `within` line, a `finally` line or --check has failed */
    bool died;       /* it has ended its worker process, so nothing else is known */
    bool invalid;    /* the user's template or options are wrong: `note` says why */
    uint64_t seen;   /* the `sometimes` lines that came true, as bits chosen by their words */
    uint32_t unseen_bit;
    char unseen[FUZZ_NAME_BYTES]; /* the first one that did not, or "" */
    char name[FUZZ_NAME_BYTES];
    char note[FUZZ_NOTE_BYTES];  /* otherwise its first warning, or "" */
    char exit[RUN_NOOP_WHY_MAX]; /* its first warning about a program that has exited, or "" */
    struct run_claim claim;
    bool safety;       /* the checks had input, or an expectation other than a deadline held */
    bool liveness;     /* a deadline or a bound held, or the protocol has checks of liveness */
    uint32_t harm;     /* enum run_harm */
    uint64_t violated; /* the checks that faulty servers broke, as bits by their index */
    uint32_t only;     /* FUZZ_ROW_SEVERAL, unless this is the finding of one of the trials */
    uint8_t effects[FUZZ_ROWS]; /* enum fuzz_effect */
    struct evidence evidence;
    struct hardness hardness; /* only after a calibration */
    struct run_story story;
    struct assertions assertions;
    struct obligations obligations; /* of a world that has passed */
};
static inline bool fuzz_was(const struct fuzz_outcome *outcome, enum evidence_kind kind)
{
    return evidence_all(&outcome->evidence, kind) > 0;
}
/* The outcome of a world that has ended its worker; `death` is from struct workers_plan. */
void fuzz_died(uint64_t seed, const char *death, struct fuzz_outcome *outcome);
static inline bool fuzz_is_finding(const struct fuzz_outcome *outcome)
{
    return run_is_failure(outcome->result) && !outcome->lost && !outcome->invalid;
}

/* The name of a failure and its cause, which together identify a group of findings. */
const char *fuzz_put_title(const char *name, const struct run_story *story,
                           char title[FUZZ_TITLE_BYTES]);

/* The value of "verdict" in JSON. */
static inline const char *fuzz_verdict_word(const struct fuzz_outcome *outcome)
{
    return outcome->result == RUN_GOOD        ? "holds"
           : outcome->lost                    ? "lost"
           : outcome->result == RUN_UNDECIDED ? "UNDECIDED"
                                              : "VIOLATED";
}

/* What each process of a run did: see run_options.conduct. */
struct fuzz_conduct {
    uint32_t count;
    uint64_t names[GUEST_PROCESS_MAX]; /* hashes */
    uint64_t digests[GUEST_PROCESS_MAX];
};

/* The protocol under test: the first of cli_guests. */
const struct guest *fuzz_guest(void);
/* Its world generator, or a fallback if the protocol has none. */
const struct random_maker *fuzz_maker(void);

/* Generate the world as a scenario, with its text in `text`. Returns NULL if it is invalid. `note`
 * (FUZZ_NOTE_BYTES) gets the first error, or else the first warning, or "". */
struct scenario *fuzz_parse(const struct random_ask *ask, struct bytes *text, char *note);
/* Report an invalid world, and return the exit code. */
int fuzz_invalid(const struct random_ask *ask, uint64_t seed, const char *note);
/* False, after printing an error, if the protocol has no random worlds. */
bool fuzz_is_possible(void);
/* For each probe of the guest, the number of worlds that reached it. */
typedef uint64_t fuzz_probes;
/* One in this many worlds is run again with different memory contents and addresses, and must have
 * the same result. */
#define FUZZ_TWICE       20u
#define FUZZ_WORLD_CPU_S 600 /* no world takes a second, but valgrind and sanitizers are slow */
/* These functions return false if the world could not be run or was interrupted. fuzz_play leaves
 * `needs` unknown, and fuzz_needs determines it if it can. `probes` and `conduct` may be NULL. */
bool fuzz_play(const struct random_ask *ask, struct bytes *text, struct fuzz_outcome *outcome,
               fuzz_probes *probes, struct fuzz_conduct *conduct);
bool fuzz_needs(const struct random_ask *ask, struct bytes *text, struct fuzz_outcome *outcome);
/* Like fuzz_play, but never runs the world twice. */
bool fuzz_watch(const struct random_ask *ask, struct bytes *text, struct fuzz_outcome *outcome,
                struct fuzz_conduct *conduct);
/* Like fuzz_watch, but report what the world reached; see run_options.states. */
bool fuzz_reach(const struct random_ask *ask, struct bytes *text, struct fuzz_outcome *outcome,
                fuzz_probes *probes, uint8_t *states);
/* Like fuzz_watch, for a calibration run. */
bool fuzz_learn(const struct random_ask *ask, struct bytes *text, struct fuzz_outcome *outcome,
                struct calibration *learned);
/* Run the world of `outcome` again, and make it a finding if the result differs. */
bool fuzz_repeat(const struct random_ask *ask, struct bytes *text, struct fuzz_outcome *outcome);
/* trials.c: like fuzz_play, with further runs that determine `effects`. */
bool fuzz_play_trials(const struct random_ask *ask, struct bytes *text,
                      struct fuzz_outcome *outcome, fuzz_probes *probes);

/* The same world with fewer Byzantine behaviours; see FUZZ_ROW_SEVERAL. */
struct random_ask fuzz_only(const struct random_ask *ask, uint32_t only);
/* The value of --only; "" for FUZZ_ROW_SEVERAL. Parsing prints an error on failure. */
const char *fuzz_only_name(uint32_t only);
bool fuzz_only_parse(const char *word, uint32_t *only);

/* Parse the values of --profile, --with and --faulty. They print an error on failure. */
bool fuzz_profile_parse(const char *value, struct random_ask *ask);
bool fuzz_with_parse(const char *value, struct random_ask *ask);
bool fuzz_faulty_parse(const char *value, struct random_ask *ask);
/* False, after printing an error, if no world has as many servers as --faulty asks for. */
bool fuzz_faulty_fits(const struct random_ask *ask);
/* The kinds of faults that occur in the worlds of the profile if `omit` is left out. */
uint64_t fuzz_kinds_possible(const struct random_ask *ask, uint64_t omit);
/* True if the profile is meant to have Byzantine nodes. */
bool fuzz_is_byzantine(const struct random_ask *ask);
/* Parse "crash,cut" into a set of kinds. Prints an error on failure. */
bool fuzz_kinds_parse(const char *option, const char *list, uint64_t *kinds);
/* Print a set of kinds, with `between` them; "?" for FUZZ_NEEDS_UNKNOWN. */
void fuzz_kinds_print(FILE *out, uint64_t kinds, const char *between);

#endif
