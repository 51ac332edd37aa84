/* series.h - writes the sequence of lines of a dense world: its waits, its faults, and the episodes
 * that are made of them. A fault hits world->focus. */
#ifndef SIM_SEARCH_RANDOM_SERIES_H
#define SIM_SEARCH_RANDOM_SERIES_H

#include "sim/search/random/pairs.h"
#include "sim/search/random/random_world.h"

struct series {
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
    bool may_linger;      /* it is cheap enough for an outage of many seconds, and had none */
    bool in_round;        /* an event must come soon, before the current round is over */
    bool at_file;         /* the last event was an operation on a file */
    uint64_t upgraded;    /* the servers with the next version, as bits */
    uint64_t majority;    /* the servers that run in this episode of a walk, as bits */
    uint64_t newcomer;    /* those of them that did not run in the previous one */
    uint32_t victims;     /* the names that events have bound */
    char victim[24];      /* the last of them */
};

static inline bool series_one_in(struct series *series, uint64_t count)
{
    return draws_one_in(&series->world->draws, count);
}

/* ---- series_waits.c ---- */

void series_focus_on_client(struct series *series);

/* A time that is short compared to a failover, and one that is about as long or longer. */
uint64_t series_draw_moment(struct series *series);
uint64_t series_draw_outage(struct series *series);

/* Every line that waits must begin with this. */
void series_end_line(struct series *series);
void series_wait(struct series *series, uint64_t time_ms);
/* So many writes follow without a pause, so that no line waits long for them or their effects. */
void series_rush(struct series *series, uint64_t writes);
void series_await_writes(struct series *series, uint64_t writes, uint64_t limit_ms);
/* Wait until the service has acknowledged up to so many writes. If it `must`, the line waits for so
 * long that the check `responsive` fails first. */
void series_await_progress(struct series *series, uint64_t writes, bool must);
/* Wait until each kind of operation has succeeded, or `responsive` has failed. */
void series_await_survival(struct series *series);
/* The same for the operations of `trickle`. */
void series_await_trickle(struct series *series);

struct trigger {
    const struct event_kind *kind; /* NULL: there is none */
    enum event_actor actor;
    uint64_t slack_ms; /* it may come so much later than in the calibration */
    bool at_call;      /* the fault must hit the call itself */
    uint32_t nth;      /* 0: a random one */
};
/* `role` is a template. */
void series_await_trigger(struct series *series, const char *role, const struct trigger *trigger,
                          enum event_phase phase);

/* The actions after these are skipped if the event does not occur in time. The first six wait for
 * an event that concerns the focus. The others make the server of the event the focus. */
void series_await_own_event(struct series *series, enum event_phase phase);
void series_await_own_message(struct series *series);
void series_await_own_write(struct series *series);
void series_await_soon(struct series *series, const char *words); /* the template of its line */
void series_await_next_step(struct series *series);               /* of any kind, and soon */
void series_await_recovery_step(struct series *series, enum event_phase phase);
void series_await_any_event(struct series *series, enum event_phase phase);
void series_await_election(struct series *series);
void series_await_new_leader(struct series *series); /* its election, or its first steps */
/* The event of an application. Returns its class, or EVENT_CLASSES if it waits for a time. */
enum event_class series_await_client_event(struct series *series);

/* ---- series_faults.c: these add actions to the last line ---- */

/* The caller prints the action itself. */
void series_begin_action(struct series *series);
/* `words` is a template, in which # is `number`. */
void series_put_action(struct series *series, const char *words, uint64_t number);

/* The row may be NULL. Returns its kinds. */
kind_set series_put_row(struct series *series, const struct random_row *row, uint64_t for_ms);

/* One of the world's faults for this use. Returns its kind (`crash` for any crash), or 0. */
kind_set series_put_fault(struct series *series, enum fault_use use, kind_set kinds,
                          uint64_t for_ms);

struct outage {
    kind_set kinds; /* 0: the world has no outages */
    uint64_t began_ms;
};
/* With `clean`, it is one that survives= covers. */
struct outage series_begin_outage(struct series *series, bool clean);
void series_end_outage(struct series *series, struct outage outage, struct span servers);

/* These faults end by themselves. With the first, the server works only in part. */
void series_impair(struct series *series, uint64_t for_ms);
/* The server is back before the others have noticed. Returns true if it restarts. */
bool series_interrupt(struct series *series);
/* An impairment, an interruption or both, and a wait for their end. Returns true if the server
 * restarts. */
bool series_strike(struct series *series);
/* All servers become slow, which widens the moments between the steps of their protocol. */
void series_slow_down(struct series *series, uint64_t for_ms);

/* ---- series_episodes.c ---- */

void series_put_episode(struct series *series);
/* The focus and the leader form the only majority, until it has made progress. */
void series_put_same_leader(struct series *series, bool survivable);
/* As many nodes fail as the service survives, until it has made progress. */
void series_put_survival(struct series *series);

/* ---- series_aimed.c: the server that is hit becomes the focus ---- */

void series_put_aimed_episode(struct series *series, struct pair pair);

/* ---- series_walk.c ---- */

/* Can `trickle` replace the workload for a while? It would overrule a user's `reads=`. */
bool series_can_trickle(const struct series *series);
bool series_can_walk(const struct series *series);
void series_begin_walk(struct series *series);
void series_put_walk_episode(struct series *series);
void series_end_walk(struct series *series);

/* ---- series_actions.c: without the world's kinds for them, these write nothing ---- */

/* Named actions, or the replacement of a server. */
void series_put_operator_episode(struct series *series);
/* Upgrade servers until this share of them has the next version. One may then go back. */
void series_put_upgrades(struct series *series, uint64_t percent);
void series_act_in_outage(struct series *series);

/* ---- series_clients.c ---- */

/* Only for a dense_system that has clients. */
void series_put_client_episode(struct series *series);

/* ---- series_locking.c ---- */

/* The set-up lines that make servers Byzantine. */
void series_put_faulty_nodes(struct world *world);
void series_put_locking_episode(struct series *series);

#endif
