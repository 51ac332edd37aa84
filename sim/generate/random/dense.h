/* dense.h - writes the sequence of lines of a dense world: its waits, its faults, and the episodes
 * that are made of them. A fault hits world->focus. */
#ifndef SIM_GENERATE_RANDOM_DENSE_H
#define SIM_GENERATE_RANDOM_DENSE_H

#include "sim/generate/random/pairs.h"
#include "sim/generate/random/random_world.h"

struct dense {
    struct world *world;
    uint64_t failover_ms;
    uint64_t write_ms; /* between two writes of the workload; 0: no line may wait for them */
    /* When the last line completes. That depends on the run, so there are three estimates. */
    uint64_t least_ms, expected_ms, most_ms;
    uint64_t long_outage_ms; /* the length of the next outage of a pivot; 0: a usual one */
    bool open; /* the last line is an `at` without an action, and without its line break */
    bool may_lose_leader; /* it would otherwise make up for what an interrupted server has lost */
    bool has_workload;    /* of a service, and until the end */
    bool may_rush;        /* the workload may be sped up */
    bool may_retry;       /* it may pause, while the operations that have failed are repeated */
    bool may_linger;      /* it is cheap enough for an outage of many seconds, and had none */
    bool in_round;        /* an event must come soon, before the current round is over */
    bool at_file;         /* the last event was an operation on a file */
    uint64_t upgraded;    /* the servers with the next version, as bits */
    uint64_t majority;    /* the servers that run in this episode of a walk, as bits */
    uint64_t newcomer;    /* those of them that did not run in the previous one */
    uint32_t victims;     /* the names that events have bound */
    char victim[24];      /* the last of them */
};

static inline bool dense_one_in(struct dense *dense, uint64_t count)
{
    return draws_one_in(&dense->world->draws, count);
}

/* ---- dense_waits.c ---- */

void dense_focus_on_client(struct dense *dense);
/* The focus becomes a new name, which the next event must bind. */
void dense_name_victim(struct dense *dense);

/* A time that is short compared to a failover, and one that is about as long or longer. */
uint64_t dense_draw_moment(struct dense *dense);
uint64_t dense_draw_outage(struct dense *dense);

/* Every line that waits must begin with this. */
void dense_end_line(struct dense *dense);
void dense_wait(struct dense *dense, uint64_t time_ms);
/* So many writes follow without a pause, so that no line waits long for them or their effects. */
void dense_rush(struct dense *dense, uint64_t writes);
void dense_await_writes(struct dense *dense, uint64_t writes, uint64_t limit_ms);
/* Wait until the service has acknowledged up to so many writes. If it `must`, the line waits for so
 * long that the check `responsive` fails first. */
void dense_await_progress(struct dense *dense, uint64_t writes, bool must);
/* Wait until each kind of operation has succeeded, or `responsive` has failed. That check is
 * suspended for `excused_ms`. */
void dense_await_survival(struct dense *dense, uint64_t excused_ms);
/* The same for the operations of `trickle`. */
void dense_await_trickle(struct dense *dense);
/* The same for the operations that have failed, before a restart repairs their cause. */
void dense_await_retry(struct dense *dense);

struct trigger {
    const struct event_kind *kind; /* NULL: there is none */
    enum event_actor actor;
    uint64_t slack_ms; /* it may come so much later than in the calibration */
    bool at_call;      /* the fault must hit the call itself */
    uint32_t nth;      /* 0: a random one */
};
/* `role` is a pattern. */
void dense_await_trigger(struct dense *dense, const char *role, const struct trigger *trigger,
                         enum event_phase phase);

/* The actions after these are skipped if the event does not occur in time. The first six wait for
 * an event that concerns the focus. The others make the server of the event the focus. */
void dense_await_own_event(struct dense *dense, enum event_phase phase);
void dense_await_own_message(struct dense *dense);
void dense_await_own_write(struct dense *dense);
void dense_await_soon(struct dense *dense, const char *words); /* the pattern of its line */
void dense_await_next_step(struct dense *dense);               /* of any kind, and soon */
void dense_await_recovery_step(struct dense *dense, enum event_phase phase);
void dense_await_any_event(struct dense *dense, enum event_phase phase);
void dense_await_election(struct dense *dense);
void dense_await_new_leader(struct dense *dense); /* its election, or its first steps */
/* The event of an application. Returns its class, or EVENT_CLASSES if it waits for a time. */
enum event_class dense_await_client_event(struct dense *dense);

/* ---- dense_faults.c: these add actions to the last line ---- */

/* The caller prints the action itself. */
void dense_begin_action(struct dense *dense);
/* `words` is a pattern, in which # is `number`. */
void dense_put_action(struct dense *dense, const char *words, uint64_t number);

/* The row may be NULL. Returns its kinds. */
kind_set dense_put_row(struct dense *dense, const struct random_row *row, uint64_t for_ms);

/* One of the world's faults for this use. Returns its kind (`crash` for any crash), or 0. */
kind_set dense_put_fault(struct dense *dense, enum fault_use use, kind_set kinds, uint64_t for_ms);

struct outage {
    kind_set kinds; /* 0: the world has no outages */
    uint64_t began_ms;
};
/* With `clean`, it is one that survives= covers. */
struct outage dense_begin_outage(struct dense *dense, bool clean);
void dense_end_outage(struct dense *dense, struct outage outage, struct span servers);

/* These faults end by themselves. With the first, the server works only in part. */
void dense_impair(struct dense *dense, uint64_t for_ms);
/* The server is back before the others have noticed. Returns true if it restarts. */
bool dense_interrupt(struct dense *dense);
/* An impairment, an interruption or both, and a wait for their end. Returns true if the server
 * restarts. */
bool dense_strike(struct dense *dense);
/* All servers become slow, which widens the moments between the steps of their protocol. */
void dense_slow_down(struct dense *dense, uint64_t for_ms);

/* ---- dense_episodes.c ---- */

void dense_put_episode(struct dense *dense);
/* The focus and the leader form the only majority, until it has made progress. */
void dense_put_same_leader(struct dense *dense, bool survivable);
/* As many nodes fail as the service survives, until it has made progress. */
void dense_put_survival(struct dense *dense);
/* The same, while the connections of one of the other nodes stay silent. */
void dense_put_lasting_hold(struct dense *dense);

/* ---- dense_aimed.c: the server that is hit becomes the focus ---- */

void dense_put_aimed_episode(struct dense *dense, struct pair pair);
/* For a world that begins without data. */
void dense_put_growth_episode(struct dense *dense);

/* ---- dense_walk.c ---- */

/* Can `trickle` replace the workload for a while? It would overrule a user's `reads=`. */
bool dense_can_trickle(const struct dense *dense);
bool dense_can_walk(const struct dense *dense);
void dense_begin_walk(struct dense *dense);
void dense_put_walk_episode(struct dense *dense);
void dense_end_walk(struct dense *dense);

/* ---- dense_actions.c: without the world's kinds for them, these write nothing ---- */

/* Named actions, or the replacement of a server. */
void dense_put_operator_episode(struct dense *dense);
/* Upgrade servers until this share of them has the next version. One may then go back. */
void dense_put_upgrades(struct dense *dense, uint64_t percent);
/* Choose world->held_back. dense_put_upgrades leaves those servers to dense_complete_upgrade. */
void dense_hold_back(struct world *world);
void dense_complete_upgrade(struct dense *dense);
void dense_act_in_outage(struct dense *dense);

/* ---- dense_clients.c ---- */

/* Only for a dense_system that has clients. */
void dense_put_client_episode(struct dense *dense);
/* For the client programs of a service. */
void dense_put_contention_episode(struct dense *dense);

/* ---- dense_locking.c ---- */

/* The set-up lines that make servers Byzantine. */
void dense_put_faulty_nodes(struct world *world);
void dense_put_locking_episode(struct dense *dense);

#endif
