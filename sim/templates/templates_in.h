/* templates_in.h - internal declarations for the files of this folder. */
#ifndef SIM_TEMPLATES_TEMPLATES_IN_H
#define SIM_TEMPLATES_TEMPLATES_IN_H

#include "sim/programs/layer/task.h"
#include "sim/templates/templates.h"
#include "sim/templates/templates_list.h"

/* A command that this run may use. */
struct offer {
    struct test_command command;
    uint32_t process;
    uint64_t key; /* for its random choices, which must not depend on the other commands */
    bool has_started, has_succeeded;
};

/* One execution of a command. */
struct execution {
    struct task task; /* first */
    struct offer *offer;
    struct guest_op *op;
    const char *words[2];
    bool began_in_fault;
    uint64_t earlier_faults; /* the number of those before its start */
    struct execution *next;  /* that is running */
};

enum templates_phase {
    TESTS_SET_UP, /* it lasts until the first command has ended */
    TESTS_DRIVE,
    TESTS_DRAIN, /* after `verify`, until no command runs */
    TESTS_CHECK, /* the last command runs */
    TESTS_DONE,
    TESTS_SPOILT /* a fault has hit the first or the last command */
};

struct templates_run {
    const struct scn_line *line; /* the `tests` line, or else the `cluster` line */
    struct test_selection selection;
    uint64_t seed, every_us;
    uint32_t width;
    struct offer *offers;
    uint32_t offer_count, offer_room;
    struct test_progress progress;
    struct execution *running;
    enum templates_phase phase;
    bool verifies;         /* a line has asked for the last command */
    uint64_t phase_us;     /* when the phase began */
    uint64_t round;        /* the number of the next one */
    struct offer *waiting; /* a serial driver that starts when the other drivers have ended */
};

static inline struct templates_run *templates_of(const struct run *run)
{
    return layers_get(run->guest_run, LAYER_TEMPLATES)->guest_run.state;
}

/* ---- templates_schedule.c ---- */

void templates_begin(struct run *run);
void templates_verify(struct run *run);
void templates_take_end(struct run *run, const struct execution *execution);
/* How long a command may continue without faults after `verify`. */
uint64_t templates_patience_us(uint64_t recovery_us);

/* ---- templates_execute.c ---- */

bool templates_can_reach(const struct run *run, const struct offer *offer);
/* A failure is a finding. After any other end, this calls templates_take_end. */
void templates_execute(struct run *run, struct offer *offer);

/* ---- templates_review.c ---- */

/* Record which commands must succeed. */
void templates_declare(struct run *run);
void templates_count_success(struct run *run, const struct offer *offer);
/* Why the set-up is not complete. Returns the advice for that. */
const char *templates_explain_set_up(const struct run *run, struct text *why);
void templates_review(struct run *run);

#endif
