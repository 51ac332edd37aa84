/* exits.h - how the programs have ended, and which of them must be back. */
#ifndef SIM_PROGRAMS_LAYER_EXITS_H
#define SIM_PROGRAMS_LAYER_EXITS_H

#include "sim/programs/layer/layer.h"
#include "sim/programs/layer/output.h"
#include "sim/programs/programs.h"

#define LIFE_PORTS_MAX 16u /* as many as a program can listen on */

struct life_ports {
    uint16_t at[LIFE_PORTS_MAX];
    uint32_t count;
};

/* What the runner knows about the program of one process. */
struct run_life {
    struct { /* cleared at each start */
        uint64_t started_us;
        bool has_served;           /* see run_note_served */
        bool hurt;                 /* by a disk error or by corruption */
        bool corrupt;              /* by the latter */
        uint64_t hurt_us;          /* when that last happened, plus the pauses since then */
        uint64_t paused_us;        /* when its last pause began */
        enum program_crash crash;  /* of its first process, which is about to end */
        struct span symptom;       /* the line that has shown that; may be empty */
        struct span frame;         /* see guest_crashes_in */
        struct life_ports awaited; /* see guest_awaits_connections */
        uint32_t announcement;     /* the entry of intended-exit= that has explained an end, or 0 */
        uint64_t announced_us;     /* when it first did */
        bool declined;             /* its entry `restart` does not start it again after this exit */
    } now;
    bool has_listened, has_sent, has_served; /* at any of its starts */
    bool failed_early;                       /* a start has failed before any fault */
    bool rests;          /* its last exit was that of a supervised server that has done its work */
    bool can_be_asked;   /* see guest_set_asked */
    bool mute;           /* see guest_set_mute */
    bool watched;        /* the check for hangs has judged it */
    uint32_t error_line; /* the number of the entry in which it has explained its last end, or 0 */
    struct corruption *corruptions;
    uint64_t lost_us;   /* when a file that it then read has last lost the data of a failed fsync */
    uint64_t sound_us;  /* the start of the last earlier life in which it has served */
    struct {            /* its first failed start without an excuse since it has last served */
        uint64_t at_us; /* of the exit; 0: there is none */
        struct run_cited cited; /* its error */
    } failure;
    uint64_t first_hurt_us; /* in its last life with a disk error or corruption, before `failure` */
    uint32_t failed_starts; /* in a row */
    uint32_t equal_failures;        /* the last of those that have ended in the same way */
    uint64_t failure_shape;         /* that way */
    uint64_t restarts, back_off_us; /* by its entry `restart`: their number, and the last wait */
    uint64_t failing_us;            /* when the first of those began */
    uint64_t longest_failure_us;    /* how long such a start has lasted */
    uint64_t probation_us;          /* how long it must run after its last error exit; 0: it has */
    bool abandoned;                 /* it keeps refusing corrupt files */
    struct life_ports ports;        /* on which it must listen again */
    uint64_t *sent_us;              /* by process; see guest_sent_us */
};

/* A program, or one of its processes, has ended by itself. */
struct program_ending {
    uint64_t at_us;
    uint32_t process;
    uint32_t error_line; /* the number of the entry in which it has explained that, or 0 */
    uint64_t code;       /* as in FX_HALT */
    bool whole;
};

/* How programs have ended. */
struct run_exits {
    struct program_ending *endings; /* in the order of their times */
    uint32_t ending_count, ending_room;
    struct run_life *lives;         /* by process; NULL without programs */
    bool watches_servers;           /* see guest_watch_servers */
    bool crashed;                   /* the finding is about a crash */
    const char *advice;             /* for a finding about an exit */
    struct span frame;              /* of that crash */
    const struct task *failed_task; /* that the finding is about, or NULL */
    uint64_t recovery_us;
};

struct run_exits *exits_of(const struct run *run);

/* Call this before the start, if the world has a program. */
void run_watchdog_begin(struct run *run);
/* Complete the evidence about the watchdog. */
void run_watchdog_count(struct run *run, bool passed);
/* A program has started, ended, paused or resumed. */
void run_take_life_event(struct run *run, const struct sim_event *event);
void run_take_crash(struct run *run, uint32_t process, const struct effect *trace);
void run_note_sent(struct run *run, uint32_t from, uint32_t to);
/* A server has shown that its start is complete. */
void run_note_served(struct run *run, uint32_t process);
/* See `corruption` and `power_loss` in struct run_hooks. */
void run_note_corruption(struct run *run, uint32_t process, uint64_t file, bool awaits_power);
void run_note_power_loss(struct run *run, uint32_t process);

/* ---- unsupported.c ---- */
/* After the verdict, while the world is open: list what the programs have missed. */
void run_unsupported_report(struct run *run, const struct run_report *report);
/* For an exit or a hang before any fault. Returns true if the model may be the cause. */
bool run_tell_refusals(const struct run *run, const struct run_report *report,
                       const struct guest_set *who, struct run_story *story);
/* After run_close: withdraw the verdict if a missing feature has caused it. */
void run_unsupported_blame(struct run *run, struct run_report *report);

/* ---- excuse.c ---- */
void run_excuse_event(struct run *run, const struct sim_event *event);
/* Has the program met a disk error or corruption so recently that this explains its end? */
bool run_disk_explains(const struct run *run, uint32_t process);
/* One of its processes ends now. Has it announced that with a text of intended-exit=? */
bool run_take_announcement(struct run *run, uint32_t process);

/* ---- listeners.c ---- */
/* The names of a group differ only in their numbers. */
bool run_is_same_group(const struct run *run, uint32_t one, uint32_t other);
/* The first fault follows: learn on which ports the servers must listen afterwards. */
void run_note_ports(struct run *run);
/* 0 if the server lacks none of them, or if they do not matter. */
uint32_t run_missing_port(const struct run *run, uint32_t process);

/* ---- watchdog.c ---- */
/* The check for hangs knows a port of this server. */
void run_count_ports(struct run *run, uint32_t process);
/* A line that names that check stays open for a server that it has not judged. */
void run_watchdog_review(struct run *run, uint32_t process);
/* Have its last starts failed, and has it not run for clearly longer since then? */
bool run_keeps_failing(const struct run *run, uint32_t process);
/* See struct run_hooks. */
bool run_is_restarting(const struct run *run);
uint64_t run_recovery_us(const struct run *run);
/* A start has failed without an excuse. After the recovery time, go to the repairs. */
void run_note_failed_start(struct run *run, uint32_t process, uint64_t code,
                           const struct output_error *error);
/* A supervised server has exited with an error, and may do so after each start. */
void run_begin_probation(struct run *run, uint32_t process);
enum scn_watchdog run_watchdog(const struct run *run);
/* The program has exited. Apply its entry `restart`, before the exit is judged. */
void run_apply_policy(struct run *run, uint32_t process, uint64_t code);
/* The delay of the entry `restart` or of supervisor=; -1 if nothing would start it again. */
int64_t run_supervisor_us(const struct run *run, uint32_t process);
/* Has the program got through its start? */
bool run_has_served(const struct run *run, uint32_t process);
/* The program has exited. Let its supervisor or the watchdog start it again. Returns false instead
 * if it still cannot start although the recovery time has passed. */
bool run_restart(struct run *run, uint32_t process, bool failed_start);

#endif
