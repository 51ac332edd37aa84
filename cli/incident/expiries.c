/* expiries.c - joins what the transactions and the logs tell about expired sessions.
 *
 * A leader logs an expiry before it is committed. One that has been cut off expires the sessions of
 * the other servers, and those sessions survive. So the transactions decide, where they exist. */
#include "base/minmax.h"
#include "cli/incident/incident.h"
#include "protocol/store/history.h"

#include <stdlib.h>

constexpr uint32_t EXPIRIES_MAX = 200'000;

/* A leader without a quorum goes on for at most this long. */
static int64_t doubt_ms(const struct incident *incident)
{
    return incident_limit_ms(incident) + 2 * incident->settings.tick_ms;
}

static void place_expiry(const struct incident *incident, struct session *expired)
{
    const struct term *term = terms_of_zxid(incident, expired->closed.zxid);

    expired->ms = terms_time_of(incident, expired->closed);
    expired->leader = term->leader;
    expired->is_aligned = term->is_aligned;
    expired->is_certain = expired->closed.zxid <= term->certain ||
                          expired->closed.txn_ms + doubt_ms(incident) < term->last_txn_ms;
}

/* The map has indexes, because the list may move. */
static void index_expiry(struct map *by_session, const struct incident *incident, uint32_t index)
{
    incident_put(by_session, (uint64_t)incident->expiries.at[index].id,
                 (void *)((uintptr_t)index + 1));
}

static struct session *find_expiry(const struct map *by_session, const struct incident *incident,
                                   int64_t id)
{
    const uintptr_t number = (uintptr_t)map_find(by_session, (uint64_t)id);

    return number == 0 ? nullptr : &incident->expiries.at[number - 1];
}

/* Would the files have this expiry, if it had been committed? */
static bool is_refuted(const struct incident *incident, const struct sign *sign,
                       const struct term *term)
{
    const bool is_in_files =
        term->has_first_txn || (term->is_aligned && sign->ms > term->first_txn_ms + term->shift_ms);

    return term->is_complete && is_in_files && sign->ms > incident->expiries_from_ms;
}

/* Has the leader gone on for longer than it could have without a quorum? */
static bool has_kept_quorum(const struct incident *incident, const struct sign *sign,
                            const struct term *term)
{
    const int64_t until_ms = sign->ms + doubt_ms(incident);
    const uint32_t kinds = SIGN_BIT(LOOKS) | SIGN_BIT(STARTS);

    return incident->server_count == 1 ||
           (incident->servers[sign->server].last_ms > until_ms &&
            terms_next_ms(incident, term) > until_ms &&
            incident_find_sign(incident, kinds, incident_id_of(incident, sign), sign->ms,
                               until_ms) == nullptr);
}

/* The term in which the sign's server believed to lead, or null. It may have been replaced. */
static const struct term *term_of(const struct incident *incident, const struct sign *sign)
{
    const struct term *term = terms_find_at(incident, sign->ms);
    const int64_t id = incident_id_of(incident, sign);

    if (term != nullptr && term->leader != id && term > incident->terms.at) {
        term--;
    }
    return term != nullptr && (term->leader == id || term->leader == INCIDENT_NONE) ? term
                                                                                    : nullptr;
}

static void take_expiring(struct incident *incident, struct map *by_session,
                          const struct sign *sign)
{
    const bool may_be_local =
        strcmp(settings_value(&incident->settings, "localSessionsEnabled"), "true") == 0;
    const struct term *term = term_of(incident, sign);
    struct session *expired = find_expiry(by_session, incident, sign->a);
    const bool is_committed = expired != nullptr && expired->closed.zxid != 0;
    const struct session logged = {.id = sign->a,
                                   .timeout_ms = MIN(MAX(sign->b, 0), INT32_MAX),
                                   .ephemerals = INCIDENT_NONE,
                                   .ms = sign->ms,
                                   .leader = incident_id_of(incident, sign),
                                   .is_certain =
                                       term != nullptr && has_kept_quorum(incident, sign, term),
                                   .is_aligned = incident->servers[sign->server].is_aligned,
                                   .returned_ms = INCIDENT_NEVER};

    if (is_committed && (term == nullptr || term->epoch == zxid_epoch(expired->closed.zxid))) {
        expired->timeout_ms = expired->timeout_ms > 0 ? expired->timeout_ms : logged.timeout_ms;
    } else if (may_be_local) {
        return; /* such a session has no transactions, and no ephemeral znodes */
    } else if (is_committed || (term != nullptr && is_refuted(incident, sign, term))) {
        INCIDENT_ADD(incident, incident->attempts, *sign);
    } else if (expired != nullptr) { /* an earlier leader had only tried */
        *expired = logged;
    } else if (incident->expiries.count < EXPIRIES_MAX) {
        INCIDENT_ADD(incident, incident->expiries, logged);
        index_expiry(by_session, incident, incident->expiries.count - 1);
    }
}

static int order_expiries(const void *left, const void *right)
{
    const struct session *a = left;
    const struct session *b = right;

    return a->ms != b->ms ? incident_compare(a->ms, b->ms) : incident_compare(a->id, b->id);
}

static void mark_holes(struct incident *incident)
{
    for (uint32_t i = 0; i < incident->gaps.count; i++) {
        const struct gap *gap = &incident->gaps.at[i];

        if (gap->is_hole) {
            incident->terms.at[terms_of_zxid(incident, gap->before.zxid) - incident->terms.at]
                .is_complete = false;
        }
    }
}

void expiries_complete(struct incident *incident)
{
    struct map by_session;

    map_init(&by_session, &incident->heap.mem, 0);
    mark_holes(incident);
    for (uint32_t i = 0; i < incident->expiries.count; i++) {
        place_expiry(incident, &incident->expiries.at[i]);
        index_expiry(&by_session, incident, i);
    }
    incident->expiries_from_ms =
        incident->has_dropped_expiries ? incident->expiries.at[0].ms : INCIDENT_BEFORE;
    for (uint32_t i = 0; i < incident->session_signs.count; i++) {
        const struct sign *sign = &incident->session_signs.at[i];
        struct session *expired;

        if (sign->kind == SIGN_EXPIRING && incident_covers(incident, sign->ms, sign->ms)) {
            take_expiring(incident, &by_session, sign);
        }
        expired = find_expiry(&by_session, incident, sign->a);
        if (expired == nullptr) {
            continue;
        }
        expired->host = sign->host != 0 ? sign->host : expired->host;
        if (sign->kind == SIGN_REJECTS && sign->ms >= expired->ms) {
            expired->returned_ms = MIN(expired->returned_ms, sign->ms);
        }
    }
    map_drop(&by_session);
    INCIDENT_SORT(incident->expiries, order_expiries);
}
