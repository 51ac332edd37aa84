/* run.h - the core of a run: its processes, names, operations, expectations and time.
 *
 * Everything else belongs to a part, such as the links or the chains of timed lines. Only the files
 * of a part know its struct; all others call the functions in its header. The folders of the parts
 * form a sequence, in which each may call only those before it:
 *
 *     runner/  <  evidence/  <  faults/  <  byzantine/  <  lines/  <  review/  <  play/
 *
 * The core knows no protocol and no program. It reaches them through its layers (sim/layers/) and
 * their hooks (runner_hooks.h). sim/runner/README.md follows one line through all the parts. */
#ifndef SIM_RUNNER_RUN_H
#define SIM_RUNNER_RUN_H

#include "sim/layers/layers_run.h"
#include "sim/runner/runner.h"
#include "sim/scenario/verbs.h"

struct fault;

/* The processes of the event that fired a line. */
struct run_where {
    uint32_t self, peer; /* SIM_NONE when there are none */
    uint64_t round;      /* $n: which firing of the `every` line this is, from 1 */
};

struct run_process {
    char name[32];
    bool client;
    bool down, paused;
    bool exited;           /* its last end was no crash, but its own exit */
    bool stopped;          /* for good, so scheduled restarts are ignored */
    bool away;             /* see guest_is_away */
    bool stopping;         /* an operator waits for its exit */
    bool sheltered;        /* see run_shelters */
    bool held;             /* its first start waits for other processes */
    bool retired;          /* it has done its work and has exited, so nothing starts it again */
    bool born;             /* of a twin: it has got its files */
    bool stalling;         /* by the fault `stall-threads` */
    bool disk_back;        /* restore the base settings of its disk when it crashes */
    uint32_t state;        /* of guest->states */
    uint32_t former_state; /* before that one, since its last start */
    uint64_t state_us, resumed_us, frozen_us; /* when each of these has last happened, or 0 */
    struct sim_clock clock;
    uint64_t started_us; /* its last start */
    uint64_t touched_us; /* when a fault of it has last begun or ended, or will have ended */
    uint64_t stopped_us; /* the same, but without slow fsyncs */
    uint64_t deaf_us;    /* the same for `deaf`, which does not stop it from sending */
    struct span death;   /* see run_note_death */
    const struct fault *crash_end; /* a crash that waits for the end of the current effect */
};

/* The parts that every run has. Each defines `struct run_NAME`, followed by RUN_STRUCT_SIZE(NAME).
 * They lie behind the core in one block, which is zeroed for each run. */
/* clang-format off */
#define RUN_STRUCT_MAP(X)                                                                         \
    X(recorder)                                                                                   \
    /* evidence/ */  X(tally) X(checks) X(warnings) X(obligations) X(inspection) X(clues)         \
    /* faults/ */    X(calm) X(links) X(disks) X(log)                                             \
    /* byzantine/ */ X(lies) X(twins) X(faulty) X(harms) X(floods) X(deliveries) X(statements)    \
    /* lines/ */     X(chains) X(traps) X(acts) X(instant) X(operations) X(meters) X(warmup)      \
                     X(fuzz)                                                                      \
    /* review/ */    X(halts)                                                                     \
    /* play/ */      X(epilogue)
/* clang-format on */
#define RUN_STRUCT_SIZE(name) const size_t run_##name##_bytes = sizeof(struct run_##name)
#define X(name)               extern const size_t run_##name##_bytes;
RUN_STRUCT_MAP(X)
#undef X

struct run {
    const struct scenario *scenario;
    struct run_options options;
    struct bump bump; /* freed after each run */
    struct sim *sim;
    struct sim *volatile playing; /* for run_interrupt: `sim` while it can be stopped */
    volatile bool interrupted;

    struct layers_run layers;
    struct guest_run *guest_run;       /* of the lowest layer */
    const struct run_hooks *hooks;     /* NULL if no layer has any */
    struct guest_value *options_given; /* of the cluster line */

    /* The servers come first, then the clients, the operator and the twins. */
    struct run_process *processes;
    uint32_t server_count, client_count, process_count;
    uint32_t *client_process;  /* by the index of the client's name */
    uint32_t operator_process; /* no role names it, and no fault hits it; or SIM_NONE */
    bool has_program;          /* see sim_is_program */

    uint32_t *bound;            /* by name: a process, or SIM_NONE */
    struct guest_op **bound_op; /* by name: the newest operation with it */
    struct guest_op **ops;      /* by tag - 1 */
    uint32_t op_count;
    struct run_verdict *verdicts;
    uint32_t verdict_count;
    uint32_t *verdict_of; /* by line index; SCN_NONE for a line that expects nothing */

    uint32_t acting;    /* number of the line whose action is being carried out; 0: none */
    uint64_t activity;  /* see run_activity */
    bool booted;        /* the servers that start at time 0 have taken their first step */
    bool is_up;         /* the service of a file with a `warmup` line has come up */
    bool over;          /* nothing more fires */
    bool failed;        /* memory has run out */
    bool endless;       /* lines fire each other endlessly */
    bool ended_by_line; /* by the action `end` */

    uint64_t origin_us;   /* the times of the lines count from here */
    uint64_t length_us;   /* 0 if only the lines decide */
    uint64_t overtime_us; /* if not 0, it goes on until then because a deadline is open */
    uint64_t gained_us;   /* it is longer by as much as progress has postponed deadlines */
    uint64_t end_us;      /* once it is over: of the scenario, without an epilogue */

    char why[256]; /* scratch space for the evaluation of a condition */
    char defect[200];
    const struct scn_line *refused; /* the line that the guest refused when the world was built */

#define X(name) struct run_##name *name;
    RUN_STRUCT_MAP(X)
#undef X
    struct run_rounds *rounds;       /* NULL without `round`, `twin` and `byz` lines */
    struct run_decisions *decisions; /* NULL unless the run follows them */
    struct run_attack_log *attack;   /* NULL until it has an entry */
};

static inline struct run *run_of(const struct guest_run *guest_run)
{
    return layers_of(guest_run)->run;
}

/* Zeroed memory for this run; NULL ends the world with a defect. */
void *run_get(struct run *run, size_t size);
/* Grow an array of the arena by doubling; false when memory ran out. */
bool run_reserve(struct run *run, void *array, uint32_t *capacity, uint32_t count, size_t item);
/* Set run->defect; always false. */
bool run_defect(struct run *run, const char *what, const char *why);
/* The process is Byzantine from now on. */
void run_add_liar(struct run *run, uint32_t process);

/* The time of the world for a time in a line. During the warm-up, this is the latest possible. */
uint64_t run_time_us(const struct run *run, uint64_t time_us);
/* The timed line whose action is running now, or NULL. */
const struct scn_line *run_acting_head(const struct run *run);
/* Does the action that is running now belong to an `every` or `whenever` line? */
bool run_acting_repeats(const struct run *run);
/* A server's verb that is not an operation, such as `shutdown`, counts as a fault. */
bool run_disturbs(const struct scn_action *action);
/* Does the fault spare the process? Test commands keep their own records on their host, so that
 * gets neither crashes nor disk faults unless the scenario allows them. */
bool run_shelters(const struct run *run, uint32_t process, const struct scn_verb *fault);
/* Random worlds have `fuzz triggers=optional`, since many of their actions may never run. */
bool run_triggers_are_optional(const struct run *run);

#endif
