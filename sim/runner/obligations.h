/* obligations.h - everything that a scenario asks for starts as not yet tested.
 *
 * An obligation is a line, or one part of a line, such as an option or a named check. Only the code
 * that has the effect meets it. run_review reports those that are still open at the end, so a
 * forgotten call causes a false warning, and never a false pass (docs/simulate/verdicts.md). */
#ifndef SIM_RUNNER_OBLIGATIONS_H
#define SIM_RUNNER_OBLIGATIONS_H

#include "sim/runner/runner.h"
#include "sim/world/impact.h"
#include "sim/world/program.h"

/* The line as a whole is part 0. */
#define RUN_PART_SEQUEL    1u /* of an action: see run_await_sequel */
#define RUN_PART_NAME_SEEN 1u /* of an expectation: a program has used scn_line.unnamed */

#define RUN_REACT_US 20000u /* a run must continue so long after a fault */

struct run_wait;
struct run_where;
struct run_obligation {
    uint64_t met;      /* bit i: part i */
    uint64_t awaited;  /* the impacts for which part 0 has waited */
    uint64_t sequel;   /* the same for RUN_PART_SEQUEL */
    bool reached;      /* its action has run */
    uint64_t since_us; /* when part 0 was met; until then, when its action last ran */
    const char *lacks; /* of an expectation: why its last evaluation had no subject */
    /* Of a `within` line that held just before a fault: until when that fault has shown nothing. */
    uint64_t unaffected_us;
};
struct run_obligations {
    struct run_obligation *lines; /* by line number; 0 is for what no line asks for */
    uint32_t count;
    struct run_wait *waits;
    bool features_taken;    /* a program has got those of the `cluster` line */
    uint64_t options;       /* bit i: guest->options[i] has matched */
    uint64_t wait_ended_us; /* when a line last got the event or condition that it waited for */
    uint64_t waited_us;     /* the same, for a line that really had to wait */
    uint64_t fault_us;      /* when a fault last had its first impact */
    uint64_t acknowledged_before; /* operations, before the last fault */
    uint64_t tested;              /* the impacts of the faults so far */
};

/* ---- runner_obligations.c ---- */
void run_obligations_make(struct run *run);
/* Wait for the impacts that the set-up lines and the programs must have. */
void run_obligations_begin(struct run *run);
/* The commands of an interactive run come after the last line, and get a NULL. */
struct run_obligation *run_obligation_of(const struct run *run, uint32_t line);
bool run_is_met(const struct run *run, uint32_t line, uint32_t part);
void run_meet(struct run *run, uint32_t line, uint32_t part);
/* The action of this line runs now. */
void run_reach(struct run *run, const struct scn_line *line);
/* Call this before applying the fault of the running action, for each direction of a link. For a
 * process, `from` and `to` are equal. The first of these impacts there meets the line. */
void run_await(struct run *run, uint64_t impacts, uint32_t from, uint32_t to);
/* The running action matters only if one of these impacts follows at the process. */
void run_await_sequel(struct run *run, uint64_t impacts, uint32_t process);
/* The fault of this line has ended there. For line 0, all faults with these impacts have. */
void run_await_end(struct run *run, uint32_t line, uint64_t impacts, uint32_t from, uint32_t to);
/* The impacts that a parameter of a `link`, `disk` or `fuzz` line must have; 0 if it needs none. */
uint64_t run_param_impacts(const struct scn_line *line, uint32_t param);
/* Tell the world which impacts the run waits for. */
void run_want_impacts(struct run *run);
/* True if a test has turned off the fault or the check with this name: see run_options.sabotage. */
bool run_is_sabotaged(const struct run *run, const char *name);

/* ---- runner_subject.c ---- */
/* Meet an expectation that is being evaluated now, if it has a subject. */
void run_meet_expectation(struct run *run, const struct scn_line *line);
/* Does each of the roles select a process now? */
bool run_roles_filled(struct run *run, const struct scn_roles *roles,
                      const struct run_where *where);

/* ---- runner_review.c ---- */
/* Report the open obligations of a run that has passed. */
void run_review(struct run *run);
/* Is this timed line or expectation in every world, because the guest's template has it? */
bool run_is_of_template(const struct run *run, const struct scn_line *line);
/* In a random world: the number of the equal line in options.base, RUN_ASKED_ELSEWHERE for a line
 * that the user's options have caused, or 0 if the generator has made it up. */
uint32_t run_origin(const struct run *run, const struct scn_line *line);

/* ---- runner_warmup.c ---- */
struct run_warmup {
    bool waiting;       /* the timed lines have not begun */
    bool held;          /* see guest_hold_warmup */
    bool up;            /* the service has come up */
    uint64_t up_us;     /* when it did */
    uint64_t origin_us; /* the times of the lines count from here */
};
/* Begin the timed lines and the random faults, now or after the warm-up. */
void run_warmup_begin(struct run *run);
/* An operation was acknowledged, or a program has done its job. */
void run_warmup_progress(struct run *run);
/* Evaluate the condition of the `warmup` line, while run_warmup_asks. */
bool run_warmup_asks(const struct run *run);
void run_warmup_poll(struct run *run);
/* The time of the world for a time in a line. During the warm-up, this is the latest possible. */
uint64_t run_time_us(const struct run *run, uint64_t time_us);

#endif
