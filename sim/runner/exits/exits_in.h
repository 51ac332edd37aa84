/* exits_in.h - internal declarations for the files of this folder. */
#ifndef SIM_RUNNER_EXITS_EXITS_IN_H
#define SIM_RUNNER_EXITS_EXITS_IN_H

#include "sim/programs/programs.h"
#include "sim/runner/builtin.h"
#include "sim/runner/exits.h"
#include "sim/runner/output/output.h"

#define LIFE_PORTS_MAX 8u

/* What the runner knows about the program of one process. */
struct run_life {
    struct {                      /* cleared at each start */
        bool has_served;          /* see run_note_served */
        bool hurt;                /* by a disk error or by corruption */
        bool corrupt;             /* by the latter */
        uint64_t hurt_us;         /* when that last happened, plus the pauses since then */
        uint64_t paused_us;       /* when its last pause began */
        enum program_crash crash; /* of its first process, which is about to end */
        struct span symptom;      /* the line that has shown that; may be empty */
    } now;
    uint32_t error_line; /* the number of the entry in which it has explained its last end, or 0 */
    struct corruption *corruptions;
    uint32_t failed_starts;         /* in a row */
    uint64_t failing_us;            /* when the first of those began */
    uint64_t longest_failure_us;    /* how long such a start has lasted */
    bool abandoned;                 /* it keeps refusing corrupt files */
    uint16_t ports[LIFE_PORTS_MAX]; /* on which it must listen again */
    uint32_t port_count;
    uint64_t *sent_us; /* by process; see guest_sent_us */
};

/* ---- runner_excuse.c ---- */
void run_excuse_event(struct run *run, const struct sim_event *event);
/* Has the program met a disk error or corruption so recently that this explains its end? */
bool run_disk_explains(const struct run *run, uint32_t process);

/* ---- runner_watchdog.c ---- */
enum scn_watchdog run_watchdog(const struct run *run);
/* The delay of supervisor=; -1 if the process has none. */
int64_t run_supervisor_us(const struct run *run, uint32_t process);
/* Has the program got through its start? */
bool run_has_served(const struct run *run, uint32_t process);
/* The program has exited. Let its supervisor or the watchdog start it again. Returns false instead
 * if it still cannot start although the recovery time has passed. */
bool run_restart(struct run *run, uint32_t process, bool failed_start);

#endif
