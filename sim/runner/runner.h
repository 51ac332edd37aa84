/* runner.h - runs a scenario in a world, and evaluates its expectations.
 *
 * Each line waits for the line above it, except `at TIME`, which begins at that time in any case. A
 * file therefore consists of one or more chains of lines. Roles are resolved when a line fires, and
 * expectations are evaluated after every event that can change them. The result depends only on
 * scenario and seed. A struct run can be reused: a loop over seeds parses once and allocates
 * nothing new. */
#ifndef SIM_RUNNER_RUNNER_H
#define SIM_RUNNER_RUNNER_H

#include "sim/guest.h"
#include "sim/runner/evidence.h"
#include "sim/runner/story.h"
#include "sim/runner/workload.h"
#include "sim/scenario/scenario.h"

#define RUN_LIMIT_US  120000000ull /* time limit for a file without a `run` line */
#define RUN_SETTLE_US 1000000ull   /* real processes: time for messages in flight */
#define RUN_NOOPS_MAX 64u
#define RUN_CHECKER   "checker" /* the name of a finding of run_checker (inspect.h) */
#define RUN_EXITED    "exited"  /* the code of a warning about a process that has ended */

/* The codes of the runner's own timeline lines; see sim/report/view/README.md. */
#define RUN_CODE_FAULT     "sim.fault"
#define RUN_CODE_FAULT_END "sim.fault-end"
#define RUN_CODE_BYZANTINE "sim.byzantine"
#define RUN_CODE_HALT      "sim.halt"
#define RUN_CODE_ASSERTION "sim.assertion"
#define RUN_CODE_OPERATION "sim.operation"
#define RUN_CODE_OUTPUT    "sim.output"
#define RUN_CODE_NO_EFFECT "sim.no-effect"
#define RUN_CODE_HELD      "sim.held"
#define RUN_CODE_VIOLATED  "sim.violated"
#define RUN_CODE_END       "sim.end"
#define RUN_CODE_WARMUP    "sim.warmup"

/* A line of the timeline, as it happens. Programs use its code and values, never its words. */
struct run_line {
    uint64_t at_us;
    enum guest_level level;
    uint32_t process;          /* SIM_NONE: the world */
    const char *name;          /* of the process, or "" */
    struct span words;         /* lent */
    uint32_t line;             /* the scenario line that caused it, or 0 */
    const char *code, *values; /* see struct guest_line; "" if there are none */
};

/* The random choices of a `fuzz` line for one seed, as scenario lines that do the same without a
 * seed. `world` has the lines before the start, and `faults` the faults as they happened. Values
 * that are chosen for each record or sync appear as a range in `world`, and as a fuzz line with
 * only those values in `knobs`. */
struct run_unroll {
    struct bytes world, knobs, faults; /* owned by the caller */
};

/* An observer of a whole run, such as sim/report/view/. Only `open` is required. */
struct run;
struct run_keeper;
struct run_viewer {
    void *context;
    void (*open)(void *context, struct run *run); /* before the start: add taps here */
    void (*line)(void *context, const struct run_line *line);
    void (*state)(void *context, uint32_t process, uint32_t state); /* as in run_bar */
    void (*cut)(void *context, uint32_t from, uint32_t to, bool cut);
    /* An operation has begun (its fate is open), or has ended with `result`. */
    void (*op)(void *context, const struct guest_op *op, struct span result);
};

/* For a viewer: end the run as the line `end` does. */
void run_end_now(struct run *run);

struct run_options {
    uint64_t seed;               /* 0: no seed, nothing is random */
    bool stop_at_failure;        /* end a run at its first failed expectation (loops over seeds) */
    uint64_t limit_us;           /* end the run at this time at the latest; 0: no limit */
    bool without_faults;         /* leave out every fault */
    bool record;                 /* record the data for the plot */
    bool elsewhere;              /* map the world at another base address */
    uint8_t fill;                /* the byte that fills new memory */
    struct sim_journal *journal; /* of twice_run; else NULL */
    struct run_unroll *unroll;   /* NULL: not wanted */
    const struct run_viewer *viewer;   /* NULL: there is none */
    const struct sim_outside *outside; /* if the processes run elsewhere (outside.h); else NULL */
    const struct run_keeper *keeper;   /* see inspect.h; may be NULL */
    enum sim_trace trace;
    void (*tell)(void *context, const struct run_line *line); /* NULL: no timeline */
    void (*trace_line)(void *context, struct span line);
    void (*history)(void *context, struct span lines); /* NULL: no history */
    void *context;
    /* If not NULL, GUEST_PROCESS_MAX digests of what each process did: its trace events and the
     * fates of its operations, without their times and order. */
    uint64_t *conduct;
    /* The run is one world of a search. It then reports only the warnings of its guest, and the
     * open obligations of the user's programs and options, and of the lines of `base`. */
    bool generated;
    const struct scenario *base; /* may be NULL */
    /* For tests of the simulator: the fault with this name does nothing, or this check is blind. */
    const char *sabotage;
};

enum run_result {
    RUN_GOOD = 0,
    RUN_VIOLATED = 1,    /* a check or an expectation failed */
    RUN_INVALID = 2,     /* the guest misused the simulator, or the run is too large: no verdict */
    RUN_NO_PROGRESS = 3, /* a line waited until the end, or the expected progress did not happen */
    RUN_UNDECIDED = 5,   /* nothing failed, but a check could not be decided */
    RUN_DEFECT = 70,     /* an assertion failed inside a process, or the world could not be built */
};

/* True if the run ended before it could pass or fail. */
static inline bool run_is_aborted(enum run_result result)
{
    return result == RUN_INVALID || result == RUN_DEFECT;
}

/* True if the run has shown something to be wrong, with the protocol or with the guest. */
static inline bool run_is_failure(enum run_result result)
{
    return result != RUN_GOOD && result != RUN_UNDECIDED;
}

enum run_mark {
    RUN_UNREACHED, /* the run never got to it */
    RUN_OPEN,      /* it is waiting */
    RUN_HELD,
    RUN_FAILED,
    RUN_SKIPPED, /* the line does nothing */
    RUN_SEEN,    /* `sometimes`: came true in this run */
    RUN_UNSEEN,
};
/* The printed lines on which a finding rests, by their numbers in the log; 0: none. */
struct run_cited {
    uint32_t lines[2];
};
struct run_verdict {
    const struct scn_line *line;
    enum run_mark mark;
    uint64_t at_us; /* when it was decided */
    char why[200];
    bool evaluated;   /* `always`, `never`: at least once */
    bool had_subject; /* the same, while a process had each of its roles */
    struct evidence_count evaluations;
    struct run_cited cited;  /* RUN_FAILED */
    uint64_t from_us, to_us; /* RUN_FAILED: the period that shows why; a `within` line: its wait */
};
/* A warning of a run. `sim run` fails if there is one. */
#define RUN_NOOP_WHY_MAX 280u
struct run_noop {
    uint32_t line;    /* 0: the warning concerns the whole run */
    bool warning;     /* from guest_warn; otherwise the line had no effect */
    bool partial;     /* the line did have an effect at another time, or on another process */
    uint64_t at_us;   /* of the first time */
    uint64_t times;   /* how often it occurred */
    const char *code; /* stable, unlike `why`: "already-up" */
    char why[RUN_NOOP_WHY_MAX];
    bool optional; /* `fuzz triggers=optional` allows it, so it fails no command */
    uint32_t part; /* of the line: see obligations.h */
    uint32_t
        origin;   /* in a search: the line of options.base, or RUN_ASKED_ELSEWHERE; else `line` */
    uint32_t key; /* identifies the part among those with this origin, in all runs */
};
#define RUN_ASKED_ELSEWHERE UINT32_MAX
/* The codes of what a run of a saved finding owes (review/runner_fix.h). */
#define RUN_FIX_NO_FAULT    "fix-no-fault"
#define RUN_FIX_NO_EFFECT   "fix-no-effect"
#define RUN_FIX_NOT_JUDGED  "fix-not-judged"
#define RUN_FIX_NO_WORKLOAD "fix-no-workload"
#define RUN_FIX_NO_SERVICE  "fix-no-service"

/* The data for the plot. Times are in microseconds; process numbers are those of the world. */
struct run_bar {
    uint32_t process;
    uint32_t state; /* of guest->states, SCN_STATE_DOWN or SCN_STATE_PAUSED */
    uint64_t from_us, to_us;
};
struct run_arrow {
    uint32_t from, to;
    uint64_t sent_us, due_us; /* UINT64_MAX: held or lost */
    const char *name;
    bool altered; /* or added, by a `byz` line */
};
struct run_tick {
    uint32_t process;
    uint64_t at_us;
    enum guest_level level;
    char words[96];
};
struct run_cut {
    uint32_t from, to;
    uint64_t from_us, to_us;
};
struct run_record {
    struct run_bar *bars;
    struct run_arrow *arrows;
    struct run_tick *ticks;
    struct run_cut *cuts;
    uint32_t bar_count, arrow_count, tick_count, cut_count;
};

/* The heights, or the keys of `agree`, that honest servers have decided. A decision is lone if
 * another honest server then had to decide that key without those that had done so. */
struct run_decided {
    uint64_t keys, lone;
};

/* A round is reached once more honest servers than the tolerated faulty ones have sent a message of
 * that round or of a later one. A single server that has lost its peers does not get that far. */
struct run_depth {
    bool reached; /* any round */
    bool changed; /* a later round than the first, after a Byzantine node had misbehaved */
    int64_t highest;
};

/* The messages of Byzantine nodes that honest processes have received. */
struct run_delivered {
    uint64_t altered; /* or added */
    uint64_t reused;  /* with content that was signed for another place */
    uint64_t floods;  /* those that were long enough to be judged */
};

/* The Byzantine servers of a run, and how many of them the guest tolerates
 * (docs/byzantine/faults.md). */
struct run_claim {
    bool made;                           /* otherwise `tolerated` is 0 */
    uint32_t servers, faulty, tolerated; /* the copies of a node count once */
    /* With voting power, these two and `tolerated` are amounts of it, in the validator set that is
     * worst for the claim. Otherwise both are 0. */
    uint32_t power, faulty_power;
    uint32_t honest_stopped;        /* honest servers that are down or paused at the end */
    uint64_t misdeeds;              /* see guest_misbehaved */
    uint64_t honest_traces;         /* trace events of honest processes */
    struct guest_set honest_events; /* the kinds of those events */
    struct guest_set processes;     /* all Byzantine ones, including copies and clients */
    struct run_decided decided;
    struct run_depth depth;
    struct run_delivered delivered;
    bool twins_heard; /* honest servers have heard both copies; a guest's must also have differed */
    /* The run had no fault, and each server that sent its first type of message, which is usually
     * the proposal, has too much power to be faulty. */
    bool leaders_too_heavy;
    bool unhealed; /* at the end, a `round` line is active or honest processes lose messages */
};
static inline bool run_claim_is_exceeded(const struct run_claim *claim)
{
    return (claim->power > 0 ? claim->faulty_power : claim->faulty) > claim->tolerated;
}
/* "2 of 4 servers are faulty, and the protocol tolerates 1" */
void run_put_claim(const struct run_claim *claim, struct text *text);

/* The worst thing that a run has shown, in ascending order. */
enum run_harm {
    RUN_HARM_NONE,
    RUN_HARM_RISK,     /* a check in byzantine->risks */
    RUN_HARM_LIVENESS, /* a deadline, a bound on the workload, or a check in byzantine->liveness */
    RUN_HARM_SAFETY,   /* any other check or expectation */
    RUN_HARM_DEFECT,   /* an assertion, or the check guest->sturdy */
};

/* What became of the line `at end by TIME`. */
struct run_ending {
    bool begun;
    bool forced; /* by its time: some lines above it had not completed */
    uint64_t at_us;
};

struct assertions;
/* What a run had when it failed. A later run without these cannot show that the bug is fixed. */
struct run_premises {
    bool operations; /* some had begun */
    bool recovery;   /* its faults had ended */
    char event[64];  /* the trace event on which a check has failed, or empty */
    /* That event has also occurred without a failure. Otherwise the bug may be its only source, and
     * a right fix would remove it. */
    bool event_is_usual;
};
/* Append them as the list with commas that a saved finding has. */
void run_put_premises(const struct run_premises *premises, struct text *list);

struct run_report {
    enum run_result result;
    bool inverted;    /* a canary: it failed as it must */
    bool lost;        /* an expected loss: more servers are faulty than the guest tolerates */
    bool interrupted; /* by run_interrupt; undecided expectations stay open */
    uint64_t seed;
    uint64_t sim_us;
    uint64_t fingerprint;
    struct sim_counts counts;
    bool found; /* a check or an assertion has failed; see `finding` */
    struct sim_finding finding;
    struct sim_finding undecided; /* RUN_UNDECIDED: the check, and why */
    char defect[200];             /* why the world could not be built */
    const struct run_verdict *verdicts;
    uint32_t verdict_count;
    const struct run_noop *noops;
    uint32_t noop_count;
    uint32_t stuck_line; /* a line that still waited at the end; 0 for none */
    uint64_t stuck_us;   /* since when */
    char stuck_why[120]; /* the reason, if a `for each` block is involved; else empty */
    struct workload_summary workload;
    uint32_t untriggered; /* faults that still waited, as `fuzz triggers=optional` allows */
    const struct guest_op *const *ops;
    uint32_t op_count;
    const struct run_record *record; /* NULL unless options.record is set */
    const uint32_t *reached;         /* times that each probe of the guest was reached, or NULL */
    struct run_claim claim;
    enum run_harm harm;
    /* The first violation of each check that Byzantine nodes excuse, in order. The run continues
     * after these, and `finding` is the worst one unless something else has stopped it. */
    const struct sim_finding *violations;
    uint32_t violation_count;
    struct run_ending ending;
    struct evidence evidence;
    const struct assertions *assertions; /* NULL if no program has written any */
    const struct run_story *story;       /* NULL unless it has failed */
    struct run_premises premises;
    uint64_t calm_us; /* for how long there had been no fault at the end */
};
/* False if the guest has no checks, or if they saw only Byzantine processes. */
bool run_checks_had_input(const struct guest *guest, const struct run_report *report);

/* The reported cause of a failed run: the check that failed, or else the first expectation that
 * failed ("expectation"), or else the line that still waits ("progress"). */
struct run_found {
    const char *check;
    uint64_t at_us;
    uint64_t from_us, to_us; /* the period that shows the cause, such as an outage; else at_us */
    uint32_t process;        /* SIM_NONE: no single process */
    uint32_t line;           /* of the expectation, or the line that waits; 0 for a check */
    char why[400];
};
/* Returns false if the run passed. */
bool run_get_found(const struct run_report *report, struct run_found *found);
/* The words used in recordings and on web pages: "violated", "held". */
const char *run_result_word(enum run_result result);
const char *run_mark_word(enum run_mark mark);
/* "within 2s expect converged" */
void run_put_expectation(const struct scn_line *line, struct text *text);

struct run_image;
/* `scenario` must have no errors and must outlive the run. Returns NULL when out of memory. */
struct run *run_make(const struct scenario *scenario);
void run_drop(struct run *run);
/* Check that the guest accepts the cluster and client lines, without running anything. If not,
 * `problem` has the rejected line and the reason. */
bool run_builds(struct run *run, struct scn_problem *problem);
/* Run the scenario once. The report is valid until the next run or run_drop. */
void run_play(struct run *run, const struct run_options *options, struct run_report *report);
/* End the current run after its current event. Safe to call from a signal handler. */
void run_interrupt(struct run *run);

/* ---- a run that can be paused ---- */
/* Like run_play, but pause at the start; run_go, run_save and run_load can then be used. On
 * failure, returns false; see report->defect. */
bool run_begin(struct run *run, const struct run_options *options, struct run_report *report);
/* Use another seed (not 0) for all remaining random choices: delays, losses, and the faults of a
 * fuzz line that have not begun. At most once per run. */
void run_redraw(struct run *run, uint64_t seed);
/* Run to the end and evaluate the result. The report is valid until the next run, run_load or
 * run_drop; the world stays until run_close. */
void run_finish(struct run *run, struct run_report *report);

/* ---- an interactive run ---- */
/* Start a run that continues until run_close. On failure, returns false; see report->defect. */
bool run_open(struct run *run, const struct run_options *options, struct run_report *report);
/* Advance to `until_us`. Returns false if a check has failed, or if memory ran out (`finding` then
 * has no check). */
bool run_go(struct run *run, uint64_t until_us, struct sim_finding *finding);
/* Execute now the `at` lines that `orders` has in addition to the lines of the run's own scenario.
 * `orders` must bind no new names, and must stay valid until run_close, because faults end later.
 * Returns NULL, or the reason why a line did nothing (valid until the next call). */
const char *run_order(struct run *run, const struct scenario *orders);
void run_close(struct run *run);
struct guest_run *guest_run_of(struct run *run);
/* Call the guest's `look` or `words`, which must exist. These two also work for a twin. */
void run_look(struct run *run, uint32_t process, struct guest_look *look);
void run_words(struct run *run, const struct sim_event *event, struct text *text);
/* Save the complete state, to be restored while the run is open. NULL when out of memory. */
struct run_image *run_save(const struct run *run);
void run_load(struct run *run, const struct run_image *image);
void run_image_drop(struct run_image *image); /* NULL is allowed */

/* A counter that grows whenever a timed line completes, acts, or matches an event. */
uint64_t run_activity(const struct run *run);
/* True if the event of this `on`, `before` or `whenever` line has occurred in the last run. */
bool run_has_fired(const struct run *run, uint32_t line_index);
/* True if a fault of the last run had one of these impacts (sim/world/impact.h), or if the verb or
 * check `word` did something. `word` may be NULL. */
bool run_has_tested(const struct run *run, uint64_t impacts, const char *word);
/* True if the action of this line has had an effect in the last run, or its wait has ended. */
bool run_has_met(const struct run *run, uint32_t line_index);
/* The checks that the guest has turned off in the last run: bit i stands for guest->checks[i]. */
uint64_t run_checks_off(const struct run *run);

/* The processes of the last run, for reports that outlive the world. */
uint32_t run_process_count(const struct run *run);
const char *run_process_name(const struct run *run, uint32_t process);
bool run_process_is_client(const struct run *run, uint32_t process);
const struct scenario *run_scenario(const struct run *run);

#endif
