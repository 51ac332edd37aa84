#include "cli/incident/plan.h"

#include "base/minmax.h"

#include <stdlib.h>

constexpr int64_t EPISODE_GAP_MS = 300'000; /* events that are further apart are unrelated */
constexpr int64_t EPISODE_MAX_MS = 1'800'000;
constexpr uint32_t EPISODE_EVENTS_MAX = 400;
constexpr int64_t AFTERMATH_MS = 120'000; /* in which an expiry still belongs to an episode */
constexpr uint32_t EXPIRIES_MAX = 50;     /* the simulator needs about 2 MB for each client */
constexpr uint32_t SURVIVORS_MAX = 10;
constexpr int64_t RECONNECT_MS = 3000;

struct instants {
    INCIDENT_LIST(int64_t) times;
};

static int order_times(const void *a, const void *b)
{
    return incident_compare(*(const int64_t *)a, *(const int64_t *)b);
}

static void add_instant(struct incident *incident, struct instants *instants, int64_t ms)
{
    if (ms != INCIDENT_NEVER && ms != INCIDENT_BEFORE && incident_covers(incident, ms, ms)) {
        INCIDENT_ADD(incident, instants->times, ms);
    }
}

/* Sessions also expire on quiet days, so they make an episode only if nothing else does. */
static void find_episode(struct incident *incident, struct plan *plan)
{
    struct instants instants = {};
    uint32_t first;

    for (uint32_t i = 0; i < incident->faults.count; i++) {
        add_instant(incident, &instants, incident->faults.at[i].from_ms);
        add_instant(incident, &instants, incident->faults.at[i].to_ms);
    }
    for (uint32_t i = 1; i < incident->terms.count; i++) {
        add_instant(incident, &instants, incident->terms.at[i].ms);
    }
    for (uint32_t i = instants.times.count == 0 ? 0 : incident->expiries.count;
         i < incident->expiries.count; i++) {
        add_instant(incident, &instants, incident->expiries.at[i].ms);
    }
    if (instants.times.count == 0) {
        return;
    }
    INCIDENT_SORT(instants.times, order_times);
    first = instants.times.count - 1;
    plan->to_ms = instants.times.at[first];
    while (first > 0 && instants.times.at[first] - instants.times.at[first - 1] <= EPISODE_GAP_MS &&
           plan->to_ms - instants.times.at[first - 1] <= EPISODE_MAX_MS &&
           instants.times.count - first < EPISODE_EVENTS_MAX) {
        first--;
    }
    plan->from_ms = instants.times.at[first];
    plan->has_earlier_events = first > 0;
    INCIDENT_DROP(incident, instants.times);
}

int64_t plan_timeout_ms(const struct incident *incident, const struct session *session)
{
    return session->timeout_ms > 0 ? MIN(session->timeout_ms, EPISODE_MAX_MS)
                                   : 10 * incident->settings.tick_ms;
}

/* A client sends a heartbeat at least every third of its timeout. */
static bool spans_silence(const struct incident *incident, const struct fault *fault,
                          const struct session *expired)
{
    const int64_t timeout_ms = plan_timeout_ms(incident, expired);
    const bool was_open =
        expired->opened.zxid == 0 || terms_time_of(incident, expired->opened) < fault->from_ms;
    /* Heartbeats after a fault rule it out. A new leader starts the timeout without one. */
    const int64_t heard_ms = expired->ms - timeout_ms - 2 * incident->settings.tick_ms;
    const struct term *term = terms_find_at(incident, expired->ms);
    const bool is_recent =
        fault->from_ms >= heard_ms - RECONNECT_MS || term == nullptr || term->ms >= heard_ms;

    return was_open && is_recent && fault->kind != FAULT_HAND_OVER &&
           fault->from_ms <= expired->ms - timeout_ms / 2 &&
           fault->to_ms >= expired->ms - MIN(timeout_ms, RECONNECT_MS) - incident->settings.tick_ms;
}

const struct fault *plan_find_cause(const struct incident *incident, const struct session *expired)
{
    const struct fault *cause = nullptr;

    for (uint32_t i = 0; i < incident->faults.count; i++) {
        const struct fault *fault = &incident->faults.at[i];

        if (spans_silence(incident, fault, expired) &&
            (cause == nullptr || fault->server == plan_home_of(expired))) {
            cause = fault;
        }
    }
    return cause;
}

/* Returns the number of clients. */
static uint32_t add_expiries(struct incident *incident, struct plan *plan)
{
    const int64_t from_ms = plan->from_ms - AFTERMATH_MS;
    const int64_t to_ms = plan->to_ms + AFTERMATH_MS;
    uint32_t clients = 0;

    for (uint32_t i = 0; i < incident->expiries.count; i++) {
        const struct session *expired = &incident->expiries.at[i];
        const int64_t silent_ms =
            expired->ms - plan_timeout_ms(incident, expired) - incident->settings.tick_ms;

        if (expired->ms < from_ms || expired->ms > to_ms || !expired->is_certain ||
            !incident_covers(incident, expired->ms, expired->ms)) {
            continue;
        }
        if (clients == EXPIRIES_MAX) {
            plan->left_out++;
            continue;
        }
        INCIDENT_ADD(incident, plan->goals,
                     (struct goal){.kind = GOAL_EXPIRY, .session = expired, .client = ++clients});
        plan->zero_ms = MIN(plan->zero_ms, silent_ms - PLAN_LEAD_IN_MS);
        plan->end_ms = MAX(plan->end_ms, expired->ms + plan_timeout_ms(incident, expired));
    }
    return clients;
}

static void add_survivors(struct incident *incident, struct plan *plan, uint32_t clients)
{
    const uint32_t most = clients + SURVIVORS_MAX;

    for (uint32_t i = 0; i < incident->survivors.count && clients < most; i++) {
        const struct session *survivor = &incident->survivors.at[i];

        if (survivor->opened.zxid == 0 ||
            terms_time_of(incident, survivor->opened) < plan->from_ms) {
            INCIDENT_ADD(
                incident, plan->goals,
                (struct goal){.kind = GOAL_SURVIVOR, .session = survivor, .client = ++clients});
        }
    }
}

static void add_leaders(struct incident *incident, struct plan *plan)
{
    const struct term *last = terms_find_at(incident, plan->from_ms - 1);

    if (incident->server_count == 1) {
        return;
    }
    if (last != nullptr && last->leader != INCIDENT_NONE) {
        INCIDENT_ADD(incident, plan->goals, (struct goal){.kind = GOAL_FIRST_LEADER, .term = last});
    }
    for (uint32_t i = 0; i < incident->terms.count; i++) {
        const struct term *term = &incident->terms.at[i];

        if (term->ms >= plan->from_ms && term->ms <= plan->to_ms) {
            INCIDENT_ADD(incident, plan->goals,
                         (struct goal){.kind = last == nullptr ? GOAL_FIRST_LEADER : GOAL_LEADER,
                                       .term = term});
            last = term;
        }
    }
    /* The files show that it stays, unless they end with a fault that lasts. */
    for (uint32_t i = 0; i < incident->faults.count; i++) {
        const struct fault *fault = &incident->faults.at[i];

        last = fault->to_ms > plan->to_ms && last != nullptr && fault->from_ms > last->ms ? nullptr
                                                                                          : last;
    }
    if (last != nullptr && last->leader != INCIDENT_NONE &&
        terms_next_ms(incident, last) > plan->end_ms) {
        INCIDENT_ADD(incident, plan->goals, (struct goal){.kind = GOAL_LAST_LEADER, .term = last});
    }
}

struct plan plan_make(struct incident *incident)
{
    struct plan plan = {.from_ms = INCIDENT_NEVER, .to_ms = INCIDENT_BEFORE};

    find_episode(incident, &plan);
    if (plan_is_empty(&plan)) {
        return plan;
    }
    plan.zero_ms = plan.from_ms - PLAN_LEAD_IN_MS;
    plan.end_ms = plan.to_ms;
    add_leaders(incident, &plan);
    add_survivors(incident, &plan, add_expiries(incident, &plan));
    plan.zero_ms -= plan.zero_ms % 1000;
    /* Other timeouts, or other servers, may need longer. */
    plan.end_ms += 3 * MIN(incident_limit_ms(incident), EPISODE_GAP_MS) + PLAN_LEAD_IN_MS;
    plan.end_ms -= plan.end_ms % 1000;
    return plan;
}

uint32_t plan_count_reproduced(const struct plan *plan)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < plan->goals.count; i++) {
        count += plan->goals.at[i].is_reproduced ? 1 : 0;
    }
    return count;
}
