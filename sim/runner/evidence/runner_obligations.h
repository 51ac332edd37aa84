/* runner_obligations.h - everything that a scenario asks for starts as not yet tested.
 *
 * An obligation is a line, or one part of a line, such as an option or a named check. Only the code
 * that has the effect meets it. run_review reports those that are still open at the end, so a
 * forgotten call causes a false warning, and never a false pass (docs/understand/verdicts.md). */
#ifndef SIM_RUNNER_EVIDENCE_RUNNER_OBLIGATIONS_H
#define SIM_RUNNER_EVIDENCE_RUNNER_OBLIGATIONS_H

#include "sim/runner/run.h"
#include "sim/world/impact.h"

/* The line as a whole is part 0. */
#define RUN_PART_SEQUEL    1u /* of an action: see run_await_sequel */
#define RUN_PART_NAME_SEEN 1u /* of an expectation: a program has used scn_line.unnamed */
#define RUN_PART_ASSERTED  1u /* of line 0: the assertion of a saved finding was evaluated */

#define RUN_REACT_US 20000u /* a run must continue so long after a fault */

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

/* What the run as a whole has reached. */
struct run_marks {
    bool features_taken;    /* a program has got those of the `cluster` line */
    uint64_t options;       /* bit i: guest->options[i] has matched */
    uint64_t wait_ended_us; /* when a line last got the event or condition that it waited for */
    uint64_t waited_us;     /* the same, for a line that really had to wait */
    uint64_t fault_us;      /* when a fault last had its first impact */
    uint64_t acknowledged_before; /* operations, before the last fault */
    const char *unsurvived;       /* see guest_miss_survival; may be NULL */
    uint64_t tested;              /* the impacts of the faults so far */
};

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

const struct run_marks *run_marks(const struct run *run);
/* A line has got its event or condition. Unless `waited` is set, it was there from the start. */
void run_mark_wait_end(struct run *run, bool waited);
/* A fault that no line awaits has had these impacts. */
void run_mark_tested(struct run *run, uint64_t impacts);

#endif
