/* timeouts.c - the faults that only lost connections reveal: freezes, partitions, and servers that
 * have died or whose log is missing.
 *
 * A connection has two ends. If one follower times out and its leader goes on, the follower is the
 * suspect. If the leader loses its quorum that way, the leader is. The suspect's own log then tells
 * a freeze from a partition: a server that is cut off goes on running, and times out on time. */
#include "base/minmax.h"
#include "cli/incident/incident.h"

constexpr int64_t CLOCK_ERROR_MS = 100;
/* A server that can reach the others ends its election within this time. */
constexpr int64_t ELECTION_MS = 1500;
constexpr int64_t WAKING_MS = 500; /* from the first tick after a freeze to the election */
constexpr int64_t RETRY_MS = 1000;

/* When a leader next synchronises the server, or the server leads again. */
static int64_t find_return_ms(const struct incident *incident, int64_t server, int64_t from_ms)
{
    const struct sign *synced =
        incident_find_about(incident, SIGN_BIT(SYNCS), server, from_ms, INCIDENT_NEVER);
    int64_t ms = synced == nullptr ? INCIDENT_NEVER : synced->ms;

    for (const struct term *term = terms_find_at(incident, from_ms);
         term != nullptr && terms_next_ms(incident, term) < ms; term++) {
        ms = term[1].leader == server ? term[1].ms : ms;
    }
    return ms;
}

/* The network was repaired a while before the server came back, since TCP and the election wait
 * before they try again. */
static int64_t heal_ms(const struct incident *incident, int64_t noticed_ms, int64_t back_ms)
{
    const int64_t retry_ms = MIN(incident->settings.tick_ms, RETRY_MS);

    if (back_ms == INCIDENT_NEVER) {
        return back_ms;
    }
    return MIN(back_ms, MAX(back_ms - retry_ms, noticed_ms + CLOCK_ERROR_MS));
}

/* `looks` begins the suspect's next election, and `noticed_ms` is when the others gave it up. */
static void judge_by_own_log(const struct incident *incident, const struct sign *looks,
                             int64_t noticed_ms, struct fault *fault)
{
    const struct sign *elected = incident_find_sign(incident, SIGN_BIT(ELECTED) | SIGN_BIT(STARTS),
                                                    fault->server, looks->ms, INCIDENT_NEVER);
    const int64_t back_ms = elected == nullptr ? INCIDENT_NEVER : elected->ms;
    const int64_t tick_ms = incident->settings.tick_ms;
    const bool is_late = looks->ms > noticed_ms + 2 * tick_ms;
    const bool was_quiet = looks->quiet_from_ms <= fault->from_ms + tick_ms &&
                           looks->quiet_to_ms >= looks->ms - tick_ms - WAKING_MS;
    const bool stays_away = back_ms > looks->ms + ELECTION_MS;

    fault->kind = FAULT_CUT;
    if (incident->servers[looks->server].logs_pauses) {
        fault->evidence = "A connection timed out, and this server would have logged a freeze.";
    } else if (!was_quiet) {
        fault->evidence = "A connection timed out, while this server went on logging.";
    } else if (is_late) {
        fault->kind = FAULT_FREEZE;
        fault->evidence = "It logged nothing, and noticed the timeout much later than the others.";
    } else if (stays_away) {
        fault->evidence = "It timed out together with the others, and then found no leader.";
    } else {
        fault->kind = FAULT_FREEZE_OR_CUT;
        fault->evidence =
            "It logged nothing, and returned right after the timeout. Both faults look like that.";
    }
    fault->to_ms = fault->kind == FAULT_CUT
                       ? heal_ms(incident, noticed_ms, back_ms)
                       : MAX(looks->quiet_to_ms, noticed_ms + CLOCK_ERROR_MS / 10);
}

/* The others have lost their connection to the suspect at `sign`. */
static void blame(struct incident *incident, int64_t suspect, const struct sign *sign)
{
    const struct server *server = incident_find_server(incident, suspect);
    const int64_t from_ms = sign->ms - (sign->by_timeout ? incident_limit_ms(incident) : 0);
    const int64_t alive_ms = sign->by_timeout ? from_ms + CLOCK_ERROR_MS : from_ms - CLOCK_ERROR_MS;
    const struct sign *looks =
        incident_find_sign(incident, SIGN_BIT(LOOKS), suspect, alive_ms, INCIDENT_NEVER);
    struct fault fault = {.server = suspect, .from_ms = from_ms};

    if (server == nullptr || (!sign->by_timeout && looks != nullptr)) {
        return;
    }
    if (looks != nullptr) {
        judge_by_own_log(incident, looks, sign->ms, &fault);
    } else if (sign->by_timeout) {
        fault.kind = FAULT_SILENT;
        fault.to_ms = heal_ms(incident, sign->ms, find_return_ms(incident, suspect, sign->ms));
        fault.evidence = server->has_log ? "A connection to it timed out, and its log ends."
                                         : "A connection to it timed out, and its log is missing.";
    } else {
        fault.kind = FAULT_KILL;
        fault.to_ms = heal_ms(incident, sign->ms, find_return_ms(incident, suspect, sign->ms));
        fault.evidence = server->has_log ? "Its connections were closed, and its log ends."
                                         : "Its connections were closed. Its log is missing, so it "
                                           "may also have only left its role.";
    }
    faults_add(incident, fault);
}

/* A timeout needs a fault in the later half of its time. A closed connection may be noticed only
 * when a freeze or a partition has ended. */
static bool is_explained(const struct incident *incident, int64_t server, const struct sign *sign)
{
    const int64_t limit_ms = incident_limit_ms(incident);
    const int64_t from_ms = sign->ms - (sign->by_timeout ? limit_ms / 2 : limit_ms);

    return faults_find(incident, server, from_ms, sign->ms + CLOCK_ERROR_MS) != nullptr;
}

/* Have the followers that leave at about this time cost the leader its term? */
static bool is_leader_abandoned(const struct incident *incident, const struct term *term,
                                const struct sign *first)
{
    const int64_t tick_ms = incident->settings.tick_ms;
    const bool is_replaced = terms_next_ms(incident, term) < first->ms + 2 * tick_ms + ELECTION_MS;
    uint32_t left = 0;
    uint32_t remaining = 0;

    for (uint32_t i = 0; i < incident->server_count; i++) {
        const struct server *server = &incident->servers[i];
        const struct sign *leaves =
            incident_find_sign(incident, SIGN_BIT(LEAVES), server->id, first->ms,
                               first->ms + tick_ms + CLOCK_ERROR_MS);
        const bool is_faulty = faults_find(incident, server->id, first->ms, first->ms) != nullptr;
        const bool has_left =
            leaves != nullptr && leaves->by_timeout == first->by_timeout && !is_faulty;

        left += has_left ? 1 : 0;
        remaining += !has_left && !is_faulty && !server->observes ? 1 : 0;
    }
    return left > 0 && (remaining <= incident_count_voters(incident) / 2 || is_replaced);
}

static void explain_loss(struct incident *incident, const struct sign *sign)
{
    const struct term *term = terms_find_at(incident, sign->ms);
    const int64_t own = incident_id_of(incident, sign);
    const int64_t learner = sign->kind == SIGN_DROPS ? sign->a : own;

    if (term == nullptr || term->leader == learner ||
        (sign->kind == SIGN_DROPS && term->leader != own)) {
        return;
    }
    if (is_explained(incident, term->leader, sign) || is_explained(incident, learner, sign)) {
        return;
    }
    if (is_leader_abandoned(incident, term, sign)) {
        blame(incident, term->leader, sign);
    } else if (sign->by_timeout || sign->kind == SIGN_DROPS) {
        blame(incident, learner, sign);
    }
}

void timeouts_explain(struct incident *incident, uint32_t first)
{
    bool is_electing[SETTINGS_SERVERS_MAX] = {};

    for (uint32_t i = first; i < incident->signs.count; i++) {
        const struct sign *sign = &incident->signs.at[i];

        if (sign->kind == SIGN_LOOKS || sign->kind == SIGN_JOINS || sign->kind == SIGN_LEADS) {
            is_electing[sign->server] = sign->kind == SIGN_LOOKS;
        } else if ((sign->kind == SIGN_LEAVES || sign->kind == SIGN_DROPS) &&
                   !is_electing[sign->server]) {
            explain_loss(incident, sign);
        }
    }
}
