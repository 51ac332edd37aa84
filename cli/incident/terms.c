/* terms.c - the epochs: who led each, from when, and which of its transactions were committed. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "cli/incident/incident.h"
#include "protocol/store/history.h"

#include <stdlib.h>

constexpr int64_t ZONE_STEP_MS = 900'000; /* all time zones are multiples of this */
constexpr int64_t ZONE_MAX_MS = 50'400'000;
constexpr int64_t SKEW_MAX_MS = ZONE_STEP_MS / 2; /* a larger offset counts as another zone */
constexpr int64_t SAME_EVENT_MS = 2000;
constexpr int64_t FIRST_TXN_WITHIN_MS =
    120'000; /* of its epoch's beginning, if there are clients */
constexpr int64_t BUSY_INTERVAL_MS = 10'000;

static int order_terms(const void *a, const void *b)
{
    return incident_compare(((const struct term *)a)->epoch, ((const struct term *)b)->epoch);
}

const struct term *terms_of_zxid(const struct incident *incident, int64_t zxid)
{
    const struct term *term = bsearch(&(struct term){.epoch = zxid_epoch(zxid)}, incident->terms.at,
                                      incident->terms.count, sizeof *term, order_terms);

    ENSURE(term != nullptr);
    return term;
}

const struct term *terms_find_at(const struct incident *incident, int64_t ms)
{
    uint32_t low = 0;
    uint32_t high = incident->terms.count;

    while (low < high) {
        const uint32_t middle = low + (high - low) / 2;

        if (incident->terms.at[middle].ms <= ms) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low == 0 ? nullptr : &incident->terms.at[low - 1];
}

static bool is_last(const struct incident *incident, const struct term *term)
{
    return term + 1 == incident->terms.at + incident->terms.count;
}

int64_t terms_next_ms(const struct incident *incident, const struct term *term)
{
    return is_last(incident, term) ? INCIDENT_NEVER : term[1].ms;
}

int64_t terms_time_of(const struct incident *incident, struct txn_mark mark)
{
    return mark.txn_ms + terms_of_zxid(incident, mark.zxid)->shift_ms;
}

/* ---- the epochs ---- */

static struct term term_make(int64_t epoch)
{
    return (struct term){
        .epoch = epoch, .leader = INCIDENT_NONE, .ms = INCIDENT_BEFORE, .base = INCIDENT_NONE};
}

/* The leader's own line counts most, and then the earliest line of a learner. */
static void merge_term(struct term *into, const struct term *from)
{
    const bool is_earlier =
        from->ms != INCIDENT_BEFORE && (into->ms == INCIDENT_BEFORE || from->ms < into->ms);
    const int64_t base = MAX(into->base, from->base);

    if (from->is_logged != into->is_logged ? from->is_logged : is_earlier) {
        *into = *from;
    }
    into->base = base;
}

static void add_logged_terms(struct incident *incident)
{
    int64_t elected[SETTINGS_SERVERS_MAX];

    for (uint32_t i = 0; i < SETTINGS_SERVERS_MAX; i++) {
        elected[i] = INCIDENT_NONE;
    }
    for (uint32_t i = 0; i < incident->signs.count; i++) {
        const struct sign *sign = &incident->signs.at[i];
        struct term term = term_make(sign->a);

        if (sign->kind == SIGN_ELECTED) {
            elected[sign->server] = sign->a;
        }
        if ((sign->kind != SIGN_LEADS && sign->kind != SIGN_JOINS) || sign->a < 0) {
            continue;
        }
        term.is_logged = sign->kind == SIGN_LEADS;
        term.leader = term.is_logged ? incident_id_of(incident, sign) : elected[sign->server];
        term.base = term.is_logged ? MAX(sign->b, INCIDENT_NONE) : INCIDENT_NONE;
        term.ms = sign->ms;
        INCIDENT_ADD(incident, incident->terms, term);
    }
}

static void merge_terms(struct incident *incident)
{
    uint32_t kept = 0;

    INCIDENT_SORT(incident->terms, order_terms);
    for (uint32_t i = 0; i < incident->terms.count; i++) {
        if (kept > 0 && incident->terms.at[kept - 1].epoch == incident->terms.at[i].epoch) {
            merge_term(&incident->terms.at[kept - 1], &incident->terms.at[i]);
        } else {
            incident->terms.at[kept++] = incident->terms.at[i];
        }
    }
    incident->terms.count = kept;
}

/* The next leader's history decides. Without its log, a file that continues with a later epoch
 * shows where this one ended. */
static void find_end(const struct incident *incident, struct term *term, const struct txn_run *runs,
                     uint32_t count)
{
    const int64_t base = is_last(incident, term) ? INCIDENT_NONE : term[1].base;
    int64_t continued = INT64_MAX;

    term->has_txns = true;
    term->has_first_txn = zxid_counter(runs[0].first) == 1;
    term->first_txn_ms = runs[0].first_txn_ms;
    for (uint32_t i = 0; i < count; i++) {
        continued = runs[i].is_continued ? MIN(continued, runs[i].last) : continued;
        term->last_txn_ms = runs[i].last > term->last ? runs[i].last_txn_ms : term->last_txn_ms;
        term->last = MAX(term->last, runs[i].last);
    }
    if (base != INCIDENT_NONE && zxid_epoch(base) <= term->epoch) {
        term->is_complete = base <= term->last;
        term->last = MIN(term->last, base);
        term->certain = term->last;
    } else if (continued != INT64_MAX) {
        term->is_complete = true;
        term->last = continued;
        term->certain = term->last;
    } else {
        term->certain = runs_find_quorum_zxid(runs, count, incident_count_voters(incident) / 2 + 1);
    }
}

void terms_make(struct incident *incident)
{
    const struct txn_run *runs = incident->runs.at;
    uint32_t first = 0;

    add_logged_terms(incident);
    for (uint32_t i = 0; i < incident->runs.count; i++) {
        if (i == 0 || zxid_epoch(runs[i].first) != zxid_epoch(runs[i - 1].first)) {
            INCIDENT_ADD(incident, incident->terms, term_make(zxid_epoch(runs[i].first)));
        }
    }
    merge_terms(incident);
    for (uint32_t i = 0; i < incident->terms.count; i++) {
        struct term *term = &incident->terms.at[i];
        uint32_t end = first;

        while (end < incident->runs.count && zxid_epoch(runs[end].first) == term->epoch) {
            end++;
        }
        if (end > first) {
            find_end(incident, term, runs + first, end - first);
        }
        first = end;
    }
}

/* ---- the time zone ---- */

int64_t terms_round_zone(int64_t ms)
{
    return (ms + (ms < 0 ? -SKEW_MAX_MS : SKEW_MAX_MS)) / ZONE_STEP_MS * ZONE_STEP_MS;
}

/* A server logs at `ms` what its transaction has at `txn_ms`, or up to `within_ms` earlier. */
static bool try_zone(struct incident *incident, const struct server *server, int64_t ms,
                     int64_t txn_ms, int64_t within_ms)
{
    const int64_t ahead_ms = ms + server->offset_ms - txn_ms;
    const int64_t zone_ms = terms_round_zone(ahead_ms);

    if (llabs(zone_ms) > ZONE_MAX_MS || ahead_ms - zone_ms > SAME_EVENT_MS ||
        zone_ms - ahead_ms > within_ms) {
        return false;
    }
    incident->zone_ms = zone_ms - terms_round_zone(server->offset_ms);
    incident->knows_zone = true;
    return true;
}

static bool find_zone_by_expiries(struct incident *incident)
{
    struct map by_session;
    bool found = false;

    map_init(&by_session, &incident->heap.mem, 0);
    for (uint32_t i = 0; i < incident->expiries.count; i++) {
        incident_put(&by_session, (uint64_t)incident->expiries.at[i].id, &incident->expiries.at[i]);
    }
    for (uint32_t i = incident->session_signs.count; !found && i-- > 0;) {
        const struct sign *sign = &incident->session_signs.at[i];
        const struct session *expired = map_find(&by_session, (uint64_t)sign->a);

        found = sign->kind == SIGN_EXPIRING && expired != nullptr &&
                try_zone(incident, &incident->servers[sign->server], sign->ms,
                         expired->closed.txn_ms, SAME_EVENT_MS);
    }
    map_drop(&by_session);
    return found;
}

/* Without a leader's log, a learner's first line of an epoch is near its first transaction. The
 * skew between their clocks is unknown, so this gives only the zone. */
static bool find_zone_by_learners(struct incident *incident)
{
    const struct term *term = &incident->terms.at[incident->terms.count - 1];

    for (uint32_t i = incident->signs.count; term->has_first_txn && i-- > 0;) {
        const struct sign *sign = &incident->signs.at[i];
        const int64_t ahead_ms = sign->ms - term->first_txn_ms;
        const int64_t zone_ms = terms_round_zone(ahead_ms);

        if (sign->kind == SIGN_JOINS && llabs(zone_ms) <= ZONE_MAX_MS &&
            llabs(ahead_ms - zone_ms) <= FIRST_TXN_WITHIN_MS) {
            incident->zone_ms = zone_ms;
            incident->knows_zone = true;
            return true;
        }
    }
    return false;
}

static void find_zone(struct incident *incident)
{
    if (incident->reference == INCIDENT_NONE || incident->runs.count == 0 ||
        find_zone_by_expiries(incident)) {
        return;
    }
    for (uint32_t i = incident->terms.count; i-- > 0;) {
        const struct term *term = &incident->terms.at[i];
        const struct server *leader = incident_find_server(incident, term->leader);

        if (leader != nullptr && term->is_logged && term->has_first_txn &&
            try_zone(incident, leader, term->ms, term->first_txn_ms, FIRST_TXN_WITHIN_MS)) {
            return;
        }
    }
    if (!find_zone_by_learners(incident)) {
        incident_note(incident,
                      "The time zone of the logs is not known, so UTC is assumed. If that is "
                      "wrong, the times of gaps and expiries are off by the difference.");
    }
}

/* ---- leaders that have not logged their beginning ---- */

/* Apache's learners do not log the epoch, so take the one that has joined an unknown leader
 * nearest to the first transaction. Of those that join together, the first counts. */
static int64_t find_beginning(const struct incident *incident, const struct term *term,
                              int64_t from_ms, int64_t to_ms)
{
    const int64_t first_ms = term->first_txn_ms + incident->zone_ms;
    int64_t best_ms = INCIDENT_NEVER;
    bool has_lost_leader = true;

    for (uint32_t i = incident_first_sign(incident, from_ms + 1);
         i < incident->signs.count && incident->signs.at[i].ms < to_ms; i++) {
        const struct sign *sign = &incident->signs.at[i];

        has_lost_leader |= sign->kind == SIGN_LEAVES;
        if (sign->kind != SIGN_JOINS || sign->is_paired || sign->a != INCIDENT_NONE) {
            continue;
        }
        if (has_lost_leader &&
            llabs(sign->ms - first_ms) < llabs(best_ms - first_ms) - SKEW_MAX_MS) {
            best_ms = sign->ms;
        }
        has_lost_leader = false;
    }
    return best_ms;
}

static void date_terms(struct incident *incident)
{
    uint32_t next = 0; /* the next term that has a time */

    for (uint32_t i = 0; i < incident->terms.count; i++) {
        struct term *term = &incident->terms.at[i];
        const int64_t previous_ms = i == 0 ? INCIDENT_BEFORE : term[-1].ms;
        const int64_t first_ms = term->first_txn_ms + incident->zone_ms;
        int64_t next_ms;

        next = MAX(next, i + 1);
        while (next < incident->terms.count && incident->terms.at[next].ms == INCIDENT_BEFORE) {
            next++;
        }
        next_ms = next < incident->terms.count ? incident->terms.at[next].ms : INCIDENT_NEVER;
        if (term->ms == INCIDENT_BEFORE && (term->has_first_txn || i > 0)) {
            const int64_t joined_ms =
                find_beginning(incident, term, previous_ms + SAME_EVENT_MS, next_ms);

            term->is_dated_by_txn = llabs(joined_ms - first_ms) > SKEW_MAX_MS;
            term->ms = term->is_dated_by_txn ? MIN(first_ms, next_ms) : joined_ms;
        }
        term->ms = MAX(term->ms, previous_ms);
    }
}

/* The logs may begin during an epoch of which there are no transactions. */
static void add_earlier_term(struct incident *incident)
{
    const uint32_t kinds = SIGN_BIT(LEAVES) | SIGN_BIT(DROPS) | SIGN_BIT(HANDS_OVER);
    const int64_t first_ms = incident->terms.count == 0 ? INCIDENT_NEVER : incident->terms.at[0].ms;
    const struct sign *sign =
        incident_find_sign(incident, kinds, INCIDENT_NONE, INCIDENT_BEFORE, first_ms);
    const bool was_serving =
        sign != nullptr && incident_find_sign(incident, SIGN_BIT(LOOKS) | SIGN_BIT(STARTS),
                                              incident_id_of(incident, sign), INCIDENT_BEFORE,
                                              sign->ms - 1) == nullptr;

    if (was_serving || (incident->terms.count == 0 && incident->server_count == 1)) {
        INCIDENT_ADD(incident, incident->terms, term_make(INCIDENT_NONE));
        INCIDENT_SORT(incident->terms, order_terms);
    }
}

/* Only a leader synchronises or drops learners. A server that follows does not lead, and neither
 * does one whose log covers the term's beginning without announcing it. */
static int64_t infer_leader(const struct incident *incident, const struct term *term)
{
    const int64_t end_ms = terms_next_ms(incident, term);
    const int64_t doubt_ms = term->is_dated_by_txn ? SKEW_MAX_MS : 0;
    bool is_over[SETTINGS_SERVERS_MAX] = {};
    bool is_excluded[SETTINGS_SERVERS_MAX] = {};
    uint32_t candidates = 0;
    int64_t candidate = INCIDENT_NONE;

    for (uint32_t i = incident_first_sign(incident, term->ms);
         i < incident->signs.count && incident->signs.at[i].ms < end_ms; i++) {
        const struct sign *sign = &incident->signs.at[i];

        if (is_over[sign->server]) {
            continue;
        }
        if (sign->kind == SIGN_SYNCS || sign->kind == SIGN_HANDS_OVER) {
            return incident_id_of(incident, sign);
        }
        is_excluded[sign->server] |= sign->kind == SIGN_LEAVES || sign->kind == SIGN_JOINS;
        is_over[sign->server] = sign->kind == SIGN_LOOKS || sign->kind == SIGN_STARTS;
    }
    for (uint32_t i = 0; i < incident->server_count; i++) {
        const struct server *server = &incident->servers[i];
        const bool would_have_logged = incident->server_count > 1 &&
                                       server->first_ms < term->ms - doubt_ms &&
                                       server->last_ms >= term->ms + doubt_ms;

        if (!is_excluded[i] && !server->observes && !would_have_logged) {
            candidate = server->id;
            candidates++;
        }
    }
    return candidates == 1 ? candidate : INCIDENT_NONE;
}

/* ---- the clock of each term ---- */

static void find_shift(const struct incident *incident, struct term *term)
{
    const struct server *leader = incident_find_server(incident, term->leader);
    const bool is_busy =
        incident->write_interval_ms > 0 && incident->write_interval_ms < BUSY_INTERVAL_MS;

    term->shift_ms = incident->zone_ms;
    term->is_aligned = leader != nullptr && leader->is_aligned && incident->knows_zone;
    if (leader != nullptr && leader->is_aligned) {
        term->shift_ms += terms_round_zone(leader->offset_ms) - leader->offset_ms;
    } else if (term->has_first_txn && !term->is_dated_by_txn) {
        const int64_t late_ms = term->first_txn_ms + term->shift_ms - term->ms;

        /* No transaction precedes its epoch, and with busy clients the first follows soon. */
        term->shift_ms -= late_ms < 0 || (is_busy && late_ms < FIRST_TXN_WITHIN_MS) ? late_ms : 0;
    }
}

void terms_complete(struct incident *incident)
{
    find_zone(incident);
    date_terms(incident);
    add_earlier_term(incident);
    for (uint32_t i = 0; i < incident->terms.count; i++) {
        struct term *term = &incident->terms.at[i];

        if (term->leader == INCIDENT_NONE) {
            term->leader = infer_leader(incident, term);
            term->is_inferred = true;
        }
        find_shift(incident, term);
        if (term->has_txns) {
            incident->first_ms = MIN(incident->first_ms, term->first_txn_ms + term->shift_ms);
            incident->last_ms = MAX(incident->last_ms, term->last_txn_ms + term->shift_ms);
        }
    }
}
