/* plan.h - the part of an incident that a scenario replays, and what it should reproduce.
 *
 * The files leave some things open, such as the servers that a client knew. The first draft takes
 * the simplest explanation. For each event that it misses, the next draft assumes more. */
#ifndef CLI_INCIDENT_PLAN_H
#define CLI_INCIDENT_PLAN_H

#include "cli/incident/incident.h"

#include <stdio.h>

constexpr int64_t PLAN_LEAD_IN_MS = 10'000; /* for the servers to start, before the first event */

enum goal_kind : uint8_t {
    GOAL_FIRST_LEADER,
    GOAL_LEADER,
    GOAL_LAST_LEADER, /* no further one follows */
    GOAL_EXPIRY,
    GOAL_SURVIVOR,
};

struct goal {
    enum goal_kind kind;
    const struct term *term;       /* of a leader */
    const struct session *session; /* of the other kinds */
    uint32_t client;               /* its number in the scenario */
    uint32_t assumptions;          /* 0 in the first draft */
    uint32_t line;                 /* of its expectation */
    bool is_reproduced;
    int64_t replay_ms; /* when, on the timeline's clock */
};

struct plan {
    int64_t from_ms, to_ms; /* of the events; there are none if from_ms > to_ms */
    int64_t zero_ms;        /* the beginning of the scenario */
    int64_t end_ms;
    bool has_earlier_events;
    uint32_t left_out; /* expiries for which there is no room */
    INCIDENT_LIST(struct goal) goals;
    /* Set by replay_draft: */
    bool has_run;
    char violation[400]; /* of a check, which has ended the run; empty: none */
};

static inline bool plan_is_empty(const struct plan *plan)
{
    return plan->from_ms > plan->to_ms;
}

/* ---- plan.c ---- */
/* Choose the latest episode of the period. Free it with INCIDENT_DROP of its goals. */
struct plan plan_make(struct incident *incident);
/* A fault that could have kept the client of an expired session from the leader, or null. */
const struct fault *plan_find_cause(const struct incident *incident, const struct session *expired);
/* Its timeout, or a usual one if that is not known. */
int64_t plan_timeout_ms(const struct incident *incident, const struct session *session);
/* The server that has opened the session. */
static inline int64_t plan_home_of(const struct session *session)
{
    return (int64_t)((uint64_t)session->id >> 56u);
}
uint32_t plan_count_reproduced(const struct plan *plan);

/* ---- draft.c ---- */
/* Append the scenario, and set the line of each goal. */
void draft_write(const struct incident *incident, struct plan *plan, FILE *out);

/* ---- replay.c ---- */
/* Run drafts until one reproduces all goals, and leave the best in `text` and its results in the
 * plan. `servers` is as in `--program servers=`, or null. Prints an error on failure. */
bool replay_draft(struct incident *incident, struct plan *plan, const char *servers,
                  struct bytes *text);

#endif
