/* runner_in.h - internal declarations for the files of the runner. */
#ifndef SIM_RUNNER_RUNNER_IN_H
#define SIM_RUNNER_RUNNER_IN_H

#include "sim/layers/layers_run.h"
#include "sim/runner/obligations.h"
#include "sim/runner/runner.h"
#include "sim/runner/runner_hooks.h"
#include "sim/runner/runner_twin.h"
#include "sim/scenario/verbs.h"

/* The processes of the event that fired a line. */
struct run_where {
    uint32_t self, peer; /* SIM_NONE when there are none */
    uint64_t round;      /* $n: which firing of the `every` line this is, from 1 */
};

enum chain_wait {
    CHAIN_READY,
    CHAIN_TIME,
    CHAIN_CONDITION,
    CHAIN_EVENT,
    CHAIN_DONE
};
struct run_chain {
    uint32_t first, last; /* indexes in run->steps, `last` excluded */
    uint32_t next;        /* the step it waits at */
    enum chain_wait wait;
    bool listed;           /* in run->waiting */
    uint64_t base_us;      /* when the line above was finished */
    uint64_t deadline_us;  /* of a `within` */
    uint64_t generation;   /* a timer with an older generation is ignored */
    struct run_each *each; /* the `for each` block that it is in, or NULL */
};

/* An armed `on` or `whenever` line. */
struct run_trap {
    const struct scn_line *line;
    uint32_t line_index;
    uint32_t chain; /* the chain that waits for it, or SCN_NONE */
    uint32_t left;  /* matching events still to skip */
    bool armed;
    bool fired; /* at least once */
};

/* An `every` line that has been reached. */
struct run_every {
    struct run *run;
    uint32_t line_index;
    uint64_t round;  /* repetitions so far */
    uint64_t due_us; /* of the next one */
    struct run_every *next;
};

/* The operations that one execution of an action has begun under a name. */
struct run_batch {
    uint32_t name;
    uint32_t line;
    uint32_t counts[GUEST_OP_UNKNOWN + 1]; /* by enum guest_fate */
};
struct run_op {
    struct guest_op op;      /* first: the part that the guest sees */
    struct run_batch *batch; /* NULL if it has no name */
    struct run_op *ended_before;
};

/* A `byz` line, and what it has seen so far. */
#define RUN_BYZ_KEPT 8u
struct run_shape {
    uint32_t kind; /* enum guest_part_kind */
    const void *members;
    size_t bytes;
};
struct run_kept {
    struct bytes bytes;
    struct run_shape shape; /* of a part */
};
struct run_byz {
    const struct scn_line *line;
    uint64_t seen;                      /* records that matched */
    uint32_t told;                      /* records that were changed or withheld */
    struct run_kept kept[RUN_BYZ_KEPT]; /* the last records or parts, for `replay` and `copy` */
    struct guest_set forgotten;         /* the processes that `forget` has acted on */
    bool held; /* `delay`: it has held a message back, which may never have been sent */
};

/* An action to do right after the effect that fired it. */
struct run_later {
    const struct scn_line *line; /* the action */
    struct run_where where;
};
#define RUN_LATER_MAX   64u
#define RUN_INSTANT_MAX 100000u /* this many actions at one instant mean an endless loop */

struct fault;
struct run_backup;

struct run_process {
    char name[32];
    bool client;
    bool down, paused;
    bool exited;    /* its last end was no crash, but its own exit */
    bool stopped;   /* for good, so scheduled restarts are ignored */
    bool stalling;  /* by the fault `stall-threads` */
    bool disk_back; /* restore the base settings of its disk when it crashes */
    uint32_t state; /* of guest->states */
    struct sim_clock clock;
    uint64_t started_us; /* its last start */
    uint64_t touched_us; /* when a fault of it has last begun or ended, or will have ended */
    uint64_t deaf_us;    /* the same for `deaf`, which does not stop it from sending */
    struct span death;   /* see run_note_death */
    const struct fault *crash_end; /* a crash that waits for the end of the current effect */
};

struct run {
    struct layers_run layers;
    struct guest_run *face; /* of the lowest layer */
    const struct scenario *scenario;
    struct run_options options;
    struct bump bump; /* freed after each run */
    struct sim *sim;
    struct sim *volatile playing; /* for run_interrupt: `sim` while it can be stopped */
    volatile bool interrupted;
    struct guest_value *options_given;
    uint32_t server_count, client_count, process_count;
    uint32_t *client_process; /* by the index of the client's name */
    struct run_process *processes;
    uint32_t *bound;            /* by name: a process, or SIM_NONE */
    struct guest_op **bound_op; /* by name: the newest operation with it */
    struct run_op *ended;       /* named operations that have ended since the last evaluation */

    uint32_t *steps; /* timed lines, as indexes in scenario->lines */
    uint32_t step_count;
    struct run_chain *chains;
    uint32_t chain_count, done_count;
    uint32_t ending_chain;  /* of the `at end` line; 0 if it has no sequence to wait for */
    uint32_t stopped_above; /* index of that line, once it has begun; else 0 */
    struct run_ending ending;
    uint64_t activity; /* see run_activity */
    uint32_t *waiting; /* chains that wait for a condition, in ascending order */
    uint32_t waiting_count;
    uint32_t *sometimes; /* `sometimes` lines, as indexes in `verdicts` */
    uint32_t sometimes_count;
    struct run_trap *traps;
    uint32_t trap_count, expired_traps;
    struct run_every *everies;
    struct run_twins twins;
    struct run_rounds *rounds; /* NULL without `round` and `twin` lines */
    struct run_byz *lies;
    uint32_t byz_count;
    struct run_mutation *mutation; /* see runner_byz.h; NULL without `byz` lines */
    uint64_t misdeeds;             /* calls of guest_misbehaved */
    uint64_t honest_traces;
    struct sim_finding *violations; /* see struct run_report; NULL until there is one */
    uint32_t violation_count;
    struct sim_finding dated;     /* the time and process of guest_fail_at; check NULL: none */
    struct sim_finding undecided; /* of guest_check_is_undecided; check NULL: none */
    uint64_t undecided_checks;    /* as in scn_condition.checks */
    struct run_verdict **watches; /* of the `always` and `never` lines */
    uint32_t watch_count;
    const char *check_off[SCN_CHECKS_MAX]; /* why each check was turned off; NULL: it is on */
    struct run_verdict *verdicts;
    uint32_t verdict_count;
    uint32_t *verdict_of; /* by line index */
    struct run_noop noops[RUN_NOOPS_MAX];
    uint32_t noop_count;
    uint64_t noop_times; /* including repetitions */
    struct run_obligations obligations;
    struct run_warmup warmup;
    struct run_later later[RUN_LATER_MAX];
    uint32_t later_count;
    bool later_scheduled, poll_scheduled;
    uint32_t acting;        /* number of the line whose action is being carried out; 0: none */
    uint64_t instant_us;    /* time of the last action */
    uint32_t instant_count; /* actions at that time */
    bool endless;           /* lines fire each other endlessly */
    bool over;              /* nothing more fires */
    bool failed;
    bool ended_by_line;                /* by the action `end` */
    bool any_started;                  /* a server has run */
    const struct scn_line *last_fault; /* the last line that injected a fault, and when */
    uint64_t last_fault_us;
    struct evidence evidence;
    bool exit_warned;
    uint64_t idle_checks;    /* bit i: guest->checks[i] is off only because it has no input */
    uint64_t counted_checks; /* bit i: guest->checks[i] counts its own opportunities */
    bool booted;             /* the servers that start at time 0 have taken their first step */

    struct guest_op **ops; /* tag - 1 */
    uint32_t op_count, op_room;
    struct workload_traffic traffic;
    struct run_meter *meters; /* by scn_measure.index; the last one is for the summary */
    uint32_t meter_count;
    uint32_t elected_state;      /* see scn_elected_state */
    struct sim_link *base_links; /* process_count squared; NULL until a fault changes a link */
    struct sim_disk *base_disks;
    struct run_backup **backups, **first_files; /* by process; NULL until there is one */
    uint32_t *cut_depth;  /* per direction: active cuts, then active holds, then its last
                                  * heal */
    uint32_t link_serial; /* of the last heal */
    bool quiet;           /* the last part of a fuzzed run, without faults */
    /* For `fuzz until=heal`: the links and clocks without the faults of that line; else NULL. */
    struct sim_link *plain_links;
    struct sim_clock *plain_clocks;
    bool fuzz_healed;
    uint64_t healed_before_us; /* just after the last `heal` of all links; 0: none */
    uint64_t redrawn;          /* the seed of run_redraw, 0 if none; and its time */
    uint64_t redrawn_us;
    uint64_t disturbed_us;         /* when a fault began or ended last; see guest_calm_us */
    uint64_t acted_us;             /* see guest_acted_us */
    uint64_t slow_until_us;        /* syncs begun on a slow disk are done by this time */
    uint64_t *link_touched_us;     /* by direction; allocated with base_links */
    const struct run_hooks *hooks; /* NULL if no layer has any */
    bool has_program;              /* see sim_is_program */
    bool (*epilogue)(struct guest_run *run);
    bool in_epilogue;
    uint64_t restarted_us;    /* when a server that had exited was last started again */
    struct run_fault *faults; /* for the story */
    uint32_t fault_count, fault_room;
    struct bytes history; /* only if run_is_inspected */
    bool (*put_dump)(struct guest_run *run, struct bytes *out);
    bool looked;          /* the keeper has */
    uint64_t end_us;      /* of the scenario, without an epilogue */
    uint64_t overtime_us; /* if not 0, it goes on until then because a deadline is open */
    struct run_record record;
    uint32_t bar_room, arrow_room, tick_room, cut_room;
    char why[256];
    char defect[200];
    struct run_situation *situations; /* by process; NULL without options.states */
    const struct scn_line *refused;   /* the line that the guest refused when the world was built */
};

static inline struct run *run_of(const struct guest_run *face)
{
    return layers_of(face)->run;
}

/* The process is Byzantine from now on. */
static inline void run_add_liar(struct run *run, uint32_t process)
{
    guest_set_add(&run->face->liars, process);
    layers_share(&run->layers);
}

/* ---- memory ---- */
/* Zeroed memory for this run; NULL ends the world with a defect. */
void *run_get(struct run *run, size_t size);
/* Grow an array of the arena by doubling; false when memory ran out. */
bool run_reserve(struct run *run, void *array, uint32_t *room, uint32_t count, size_t item);

/* Discard the state of the last run. */
void run_reset(struct run *run, const struct run_options *options);

/* ---- from a scenario to a world: runner_world.c ---- */
/* On failure, returns false and sets run->defect. */
bool run_set_up(struct run *run);
/* Set run->defect; always false. */
bool run_defect(struct run *run, const char *what, const char *why);

/* ---- roles and values: runner_role.c ---- */
/* The processes that `roles` means now. `named` collects those that `rest` leaves out; may be
 * NULL. */
void run_resolve(struct run *run, const struct scn_roles *roles, const struct run_where *where,
                 struct guest_set *named, struct guest_set *set);
bool run_in(struct run *run, const struct scn_roles *roles, const struct run_where *where,
            uint32_t process);
void run_values(struct run *run, const struct guest_param *params, uint32_t count,
                const struct scn_arg *args, const struct run_where *where,
                struct guest_value *values);
/* The text with each $n replaced. */
struct span run_with_round(struct run *run, struct span text, uint64_t round);
void run_set_text(const struct run *run, const struct guest_set *set, struct text *text);

/* ---- actions: runner_act.c, runner_link.c ---- */
/* Execute the action now. `where` has the processes of the event that fired it. */
void run_act(struct run *run, const struct scn_line *line, const struct scn_action *action,
             const struct run_where *where);
/* Crash the process of the event through the verdict of its tap. */
enum sim_verdict run_act_crash_in_step(struct run *run, const struct scn_line *line,
                                       const struct run_where *where, bool before);
/* Lose the message of the event in the same way. */
enum sim_verdict run_drop_message(struct run *run, const struct scn_line *line,
                                  const struct sim_event *event);
/* Once it has crashed, the time until its restart begins. */
void run_act_crashed(struct run *run, uint32_t process);
/* A process has crashed: do what was deferred until then. */
void run_crash_happened(struct run *run, uint32_t process);
/* Faults of disks: runner_disk.c. */
/* Save the settings of all disks, once; false: no memory. */
bool run_disk_remember(struct run *run);
/* A program has its keys among its files, so `forget` returns to those of its first start. */
void run_disk_keep_first(struct run *run, uint32_t process);
void run_disk_forget(struct run *run, uint32_t process);
/* Why a scenario line has no effect: X(NAME, "stable code", "explanation"). */
#define RUN_NOOP_MAP(X)                                                                           \
    X(NO_ROLE, "no-role", "no process has that role now")                                         \
    X(NO_ROLE_YET, "no-role-at-start", "no process has that role before the start")               \
    X(UNDEFINED, "undefined-name", "the line uses a name that no line defines")                   \
    X(UNBOUND, "unbound-name", "the line uses a name that was never bound during the run")        \
    X(DOWN, "down", "the process is down")                                                        \
    X(UP, "already-up", "the process is already running")                                         \
    X(NOT_PAUSED, "not-paused", "the process is not paused")                                      \
    X(NO_THREADS, "no-threads", "only an unmodified program has threads")                         \
    X(NOT_DOWN, "not-down", "this disk fault requires the process to be down")                    \
    X(SERVER_ONLY, "server-only", "only a server can perform this action")                        \
    X(CLIENT_ONLY, "client-only", "only a client can perform this action")                        \
    X(NO_FILE, "no-file", "the process has no such file")                                         \
    X(NO_RECORD, "no-record", "the file has no such record")                                      \
    X(SHORT_FILE, "file-too-short", "the file is too short for this fault")                       \
    X(NO_BACKUP, "no-backup", "the process has no backup")                                        \
    X(NO_MESSAGE, "no-message", "no message was sent that this line could alter")                 \
    X(NO_LINK, "no-link", "its roles select no link between two different processes")             \
    X(NO_DATAGRAMS, "no-datagrams",                                                               \
      "this fault affects only datagrams, and the protocol sends none")                           \
    X(NO_SEED, "no-seed",                                                                         \
      "a rate below 100% needs a seed; use --seed or a line `fuzz seeds=1..100`")                 \
    X(NO_SEEDS, "no-seed", "random faults need a seed; add seeds=1..100 or use --seed")           \
    X(NO_ACTION, "no-action", "it has no action")                                                 \
    X(NO_SUBJECT, "no-subject", "no process ever had the role that the condition tests")          \
    X(NOT_BOUND_YET, "unbound-name", "the line was evaluated before its name was bound")          \
    X(TOO_LATE, "too-late", "it was reached after its `until` time, which counts from the start") \
    X(NEVER_FIRED, "never-fired",                                                                 \
      "its event never occurred; write `whenever optional` if that is intended")                  \
    X(TOO_MANY, "too-many-actions", "too many actions are triggered by one event")
enum run_noop_reason {
    RUN_NOOP_NONE,
#define X(name, code, why) RUN_NOOP_##name,
    RUN_NOOP_MAP(X)
#undef X
};
/* runner_warn.c: report that a line has no effect, for a listed reason, for another one, or because
 * of an error. */
void run_noop(struct run *run, const struct scn_line *line, enum run_noop_reason reason);
void run_noop_text(struct run *run, const struct scn_line *line, const char *code, const char *why);
void run_noop_error(struct run *run, const struct scn_line *line, enum err err);
void run_noop_part(struct run *run, const struct scn_line *line, uint32_t part, const char *code,
                   const char *why);
/* False for the faults and operations of a random world, which may find nothing to act on. */
bool run_is_required(const struct run *run, const struct scn_line *line);
/* "the run ended at 5s, before WHAT; ..." */
void run_put_ended(const struct run *run, const char *what, struct text *text);
/* A verb of the guest has run. It had an effect unless run->noop_times has grown since `before`. */
void run_note_effect(struct run *run, const struct scn_line *line, uint64_t before);
/* Warn about a line that had only part of its effect. */
void run_warn(struct run *run, const struct scn_line *line, const char *code, const char *why);
/* Report a rate of a link that cannot affect any message of this run. */
void run_link_warn_rate(struct run *run, const struct scn_line *line, enum scn_fault fault,
                        const struct scn_arg *rate);
/* runner_idle.c: at the end of a run, report the lines that tested nothing. */
void run_find_idle(struct run *run);
/* A line does not hold if it names a check that was off for a part of the run. */
void run_skip_checks_off(struct run *run, struct run_verdict *verdict);
/* Add a line about a fault to the timeline and the plot. `code` is one of RUN_CODE_*. */
void run_tell_fault(struct run *run, uint32_t process, const char *code, const char *values,
                    struct span words);
/* Append ` name="value"` to the values of a line. */
void run_put_value(struct text *values, const char *name, struct span value);
/* Notify the guest of a fault before it takes effect. */
void run_hit(struct run *run, uint32_t process, const char *fault);
/* runner_calm.c. A fault begins or ends now: somewhere, at a process, or on a link. */
void run_disturb(struct run *run);
void run_touch(struct run *run, uint32_t process, uint64_t until_us);
void run_touch_link(struct run *run, uint32_t from, uint32_t to);
/* Like guest_calm_us, but a server that has exited by itself is no fault. */
uint64_t run_faultless_us(const struct run *run);
/* Save the original links, once; false: no memory. */
bool run_link_remember(struct run *run);
/* Is every link as it was at the start, except those of the `ignored` processes? */
bool run_link_is_well(const struct run *run, const struct guest_set *ignored);

/* ---- chains and conditions: runner_chain.c, runner_ask.c ---- */
void run_chains_make(struct run *run);
void run_chains_start(struct run *run);
/* Continue a chain whose event has come. */
void run_chain_fired(struct run *run, uint32_t chain);
/* Something has changed that conditions may depend on. */
void run_dirty(struct run *run);
/* Evaluate the condition of a line. */
enum guest_truth run_ask(struct run *run, const struct scn_line *line, uint32_t *process,
                         struct text *why);
/* When the line that is being evaluated was reached. */
uint64_t run_reached_us(const struct run *run);
/* Does every name in the condition refer to something by now? */
bool run_is_bound(const struct run *run, const struct scn_condition *condition);
bool run_none_runs(const struct run *run);
/* Does some process have each role of the condition now? */
bool run_has_subject(struct run *run, const struct scn_condition *condition);
/* Warn if the line has held while no server was running, and the guest may not have noticed. */
void run_warn_nodes(struct run *run, const struct scn_line *line);
/* The fault of this line follows: note which `within` lines below it hold already. */
void run_ask_before_fault(struct run *run, const struct scn_line *line);
void run_warn_instant(struct run *run, const struct run_verdict *verdict);
/* Evaluate an `always`, `never` or `sometimes` line now. */
void run_lasting_ask(struct run *run, struct run_verdict *verdict);
/* The line at which a chain still waits; 0 for none. A `within` has its own verdict. */
uint32_t run_stuck_line(const struct run *run);
/* The latest deadline of a `within` line that is waiting; 0 if there is none. */
uint64_t run_open_deadline_us(const struct run *run);
/* Keep running until all `finally` lines hold, for at most a second. */
void run_settle(struct run *run);
void run_finish_verdicts(struct run *run);
/* The actions of a line: its own, then the indented ones. */
void run_actions(struct run *run, uint32_t line_index, const struct run_where *where);
void run_fail(struct run *run, struct run_verdict *verdict, struct span why);

/* ---- `at end`: runner_ending.c ---- */
/* True if the chain begins with `at end`, and all chains above it are done. */
bool run_ending_is_due(const struct run *run, uint32_t chain);
/* Stop the lines above this chain. */
void run_ending_begin(struct run *run, uint32_t chain);

/* ---- `for each`: runner_each.c ---- */
/* Enter the block at which the chain stands; false if the chain cannot continue. */
bool run_each_begin(struct run *run, struct run_chain *chain);
/* If the chain is at the end of a block, begin the next turn or leave the block. */
void run_each_continue(struct run *run, struct run_chain *chain);
/* Append "with F = s2, " if the line is in a block. */
void run_each_put_turn(const struct run *run, const struct scn_line *line, struct text *text);
/* Report a block that has not finished as the stuck line, unless another line is stuck. */
void run_each_report(const struct run *run, struct run_report *report);

/* ---- conditions over the workload: runner_workload.c ---- */
void run_workload_make(struct run *run);
void run_workload_begun(struct run *run, const struct guest_op *op);
void run_workload_ended(struct run *run, const struct guest_op *op);
void run_workload_elected(struct run *run, uint32_t process);
/* Is the condition, including its `not`, true however the pending operations end? */
bool run_workload_holds(const struct run *run, const struct scn_condition *condition);
/* False if nothing was measured yet, or if the result depends on pending operations. */
bool run_workload_is_decided(const struct run *run, const struct scn_condition *condition);
/* Append the measured value and its time. This reads all operations. */
void run_workload_put(const struct run *run, const struct scn_condition *condition,
                      struct text *text);
/* Set the period of a failed expectation to that of the measured value, if it has one. */
void run_workload_locate(const struct run *run, struct run_verdict *verdict);
/* Fail the `always` and `never` lines that are still undecided. */
void run_workload_finish(struct run *run);
/* Does the action that is running now belong to an `every` or `whenever` line? */
bool run_acting_repeats(const struct run *run);
/* A server's verb that is not an operation, such as `shutdown`, counts as a fault. */
bool run_disturbs(const struct scn_action *action);
/* Note an action, in case it is a fault that the workload conditions should measure. */
void run_workload_acts(struct run *run, const struct scn_action *action);
/* A `within` line that has held does not see the faults in the rest of its time. */
void run_workload_held(struct run *run, const struct run_verdict *verdict);
/* Warn if this expectation, which has held, missed its last fault or a part of its period. */
void run_workload_warn(struct run *run, const struct scn_line *line);
void run_workload_summarise(const struct run *run, struct workload_summary *summary);

/* ---- chains that wait for a condition: runner_wait.c ---- */
void run_wait_begin(struct run *run, uint32_t chain);
/* Remove the chain from run->waiting if it no longer waits. */
void run_wait_update(struct run *run, uint32_t chain);
/* Does a chain or a `sometimes` line wait for a condition? */
bool run_wait_any(const struct run *run);

/* ---- operations that share a name: runner_name.c ---- */
struct run_op *run_op_of(struct guest_op *op);
/* NULL if `name` is SCN_NONE, or if memory ran out. */
struct run_batch *run_batch_begin(struct run *run, const struct scn_line *line, uint32_t name);
/* Add an operation that has just begun, and bind the name to it. */
void run_batch_add(struct run *run, struct run_batch *batch, struct guest_op *op);
void run_batch_ended(struct run *run, struct guest_op *op);
/* The worst fate in the batch: open, then unknown, then failed. */
enum guest_fate run_batch_fate(const struct run_batch *batch);
/* `OP is FATE`. Unless `at_once` is set, a batch fails or is unknown only when it is over. */
bool run_batch_is(const struct run_batch *batch, uint32_t fate, bool at_once);
/* Evaluate the lasting expectations for the operations that have just ended. */
void run_ended_ask(struct run *run);
/* The same for all named operations, since one can take effect after it has ended. */
void run_earlier_ask(struct run *run);

/* ---- taps: runner_trap.c ---- */
/* True if the file name matches a pattern from a scenario line, in which `*` is any text. */
bool run_file_fits(struct span pattern, struct span name);
void run_taps_add(struct run *run);
/* Does the event match the pattern, apart from its count (`2nd`)? */
bool run_fits(struct run *run, const struct scn_pattern *pattern, const struct sim_event *event);
/* NULL if the guest declares no record with this name. */
const struct guest_record *run_find_record(const struct run *run, const char *name);
/* The number that stands for a process in records. */
int64_t run_identity(struct run *run, uint32_t process);
void run_trap_arm(struct run *run, uint32_t line_index, uint32_t chain);
/* The time of `on EVENT within TIME` is over. */
void run_trap_expire(struct run *run, uint32_t line_index);
/* Do the actions that waited for the end of an effect; `scheduled`: no process is inside a step. */
void run_later_do(struct run *run, bool scheduled);

/* ---- Byzantine nodes: runner_byz.c ---- */
void run_byz_set_up(struct run *run);
/* A record is about to be sent: apply the `byz` lines to it. */
enum sim_verdict run_byz_lines(struct run *run, const struct sim_event *event);

/* ---- the claim to tolerate them: runner_claim.c ---- */
void run_claim_begin(struct run *run);
/* At the end of a run, show the checks the trace events that still wait for a disk. */
void run_claim_flush(struct run *run);
/* True if more servers are Byzantine than the guest tolerates. Byzantine clients do not count. */
bool run_is_beyond_claim(struct run *run);
/* True if there are enough Byzantine servers to break this check. */
bool run_excused(struct run *run, const char *check);
/* Call this once for each event. False if the guest must not see it. */
bool run_shows(struct run *run, const struct sim_event *event);
void run_claim_report(struct run *run, struct run_claim *claim);

/* ---- excused violations, and their harm: runner_harm.c ---- */
/* NULL if the check has not been violated yet. */
const struct sim_finding *run_violation_find(const struct run *run, const char *check);
void run_violation_keep(struct run *run, const char *check, struct span why);
/* True if the line only tests progress. */
bool run_asks_progress(const struct run *run, const struct run_verdict *verdict);
/* Set the finding, the violations and the harm of a report that has its stuck line. */
void run_harm_judge(struct run *run, struct run_report *report);

/* ---- evidence: runner_evidence.c ---- */
void run_count(struct run *run, enum evidence_kind kind);
void run_count_evaluation(struct run *run, const struct scn_line *line);
/* A fault has begun or ended. `word` is as for guest->fault, or "byz". */
void run_count_change(struct run *run);
void run_count_fault(struct run *run, const char *word);
void run_count_trace(struct run *run, uint32_t kind);
/* A server has exited by itself. Warns if nothing explains that. */
void run_count_exit(struct run *run, uint32_t process, const struct effect *halt);
/* The process has exited, and must be started again; run_warn_died warns otherwise. */
void run_note_death(struct run *run, uint32_t process, struct span how);
void run_warn_died(struct run *run);
/* True if the file waits for the process to exit, or expects it to be down. */
bool run_expects_exit(struct run *run, uint32_t process);
/* The index of a check of the guest; SCN_NONE if it has no such check. */
uint32_t run_find_check(const struct run *run, const char *name);
/* Has this check compared anything, so that it could have failed? */
bool run_check_has_judged(const struct run *run, uint32_t check);
/* The report must have its result and its claim. */
void run_evidence_report(const struct run *run, struct run_report *report);

/* ---- runner_story.c ---- */
/* A fault of a line, or one of the `fuzz` line with this word, begins now. */
void run_note_fault(struct run *run, const struct scn_line *line, const char *word,
                    uint32_t process);
void run_note_action(struct run *run, const struct scn_line *line, const struct run_where *where);
/* NULL unless the run has failed. The world must be open. */
const struct run_story *run_tell_story(struct run *run, const struct run_report *report);

/* ---- runner_inspect.c ---- */
bool run_is_inspected(const struct run *run);
void run_inspect_begin(struct run *run);
void run_inspect_failure(struct run *run);
/* After the last event: call the checker if the run has passed so far, and then the keeper. */
void run_inspect_end(struct run *run, bool passed);

static inline bool run_leaves_out(const struct run *run, const struct scn_action *action)
{
    return run->options.without_faults && action->fault != NULL && scn_breaks(action->fault->fault);
}

/* ---- mistakes of the guest: runner_misuse.c ---- */
/* Warn if `check` is not declared. `user` says where the guest uses it. */
void run_check_name(struct run *run, const char *user, const char *check);
/* Returns false and ends the world unless value < count. */
bool run_check_range(struct run *run, const char *what, uint64_t value, uint64_t count);
/* End the world, because the guest cannot receive a trace event. */
void run_lacks_trace(struct run *run);
/* At the end of a run: warn about parts of the guest that had no effect. */
void run_check_guest(struct run *run);

/* ---- checks of a whole history: runner_late.c ---- */
/* If the finding came from guest_fail_at, give it that time and process. */
void run_date_finding(const struct run *run, struct sim_finding *finding);
/* If the line expects a check that is undecided, leave it open and return true. */
bool run_leave_undecided(const struct run *run, struct run_verdict *verdict);

/* ---- random faults: runner_fuzz.c ---- */
void run_fuzz_set_up(struct run *run);
void run_fuzz_start(struct run *run);
/* The time of the lines after which no fault of the `fuzz` line begins. */
uint64_t run_fuzz_last_us(const struct run *run);
/* runner_fuzz_heal.c: save links and clocks before the `fuzz` line changes them (false: no memory),
 * and restore them in run->base_links when all links are healed. */
bool run_fuzz_remember(struct run *run);
void run_fuzz_heal(struct run *run);
/* runner_wait.c: may the chain wait until the end of the run? How many chains do? */
bool run_wait_is_optional(const struct run *run, const struct run_chain *chain);
uint32_t run_untriggered(const struct run *run);
/* Length of the run; 0 if only the lines decide. */
uint64_t run_length_us(const struct run *run);

/* ---- abstract states: runner_states.c; each does nothing without options.states ---- */
void run_states_begin(struct run *run);
/* `state` is one of the guest's, SCN_STATE_DOWN or SCN_STATE_PAUSED. */
void run_states_change(struct run *run, uint32_t process, uint32_t state);
void run_states_fault(struct run *run, uint32_t process, const char *fault);

/* ---- recording: runner_guest.c ---- */
void run_record_state(struct run *run, uint32_t process, uint32_t state);
void run_record_arrow(struct run *run, const struct sim_event *event);
void run_record_tick(struct run *run, uint32_t process, enum guest_level level, struct span words);
void run_record_cut(struct run *run, uint32_t from, uint32_t to, bool cut);
struct guest_op *run_op_begin(struct run *run, uint32_t process, uint32_t verb, struct span label,
                              struct span words);
void run_record_end(struct run *run);

#endif
