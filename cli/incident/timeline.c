/* timeline.c - selects what the report shows, and keeps the observed apart from the inferred. */
#include "base/minmax.h"
#include "cli/incident/report.h"
#include "protocol/store/history.h"

#include <inttypes.h>
#include <stdlib.h>

constexpr int64_t GAP_MIN_MS = 1000;
constexpr uint32_t CAUSES_MAX = 20;

static void add(struct incident *incident, struct report *report, struct entry entry)
{
    if (incident_covers(incident, entry.ms, MAX(entry.ms, entry.until_ms))) {
        entry.order = report->entries.count;
        INCIDENT_ADD(incident, report->entries, entry);
    }
}

static void add_terms(struct incident *incident, struct report *report)
{
    const int64_t begin_ms = MAX(incident->from_ms, incident->first_ms);

    for (uint32_t i = 0; i < incident->terms.count && incident->server_count > 1; i++) {
        const struct term *term = &incident->terms.at[i];
        const struct server *leader = incident_find_server(incident, term->leader);

        if (terms_next_ms(incident, term) < begin_ms) {
            continue;
        }
        add(incident, report,
            (struct entry){.kind = ENTRY_LEADER,
                           .is_inferred = term->is_inferred,
                           .is_estimate =
                               term->is_dated_by_txn ||
                               (term->is_logged && leader != nullptr && !leader->is_aligned),
                           .ms = MAX(term->ms, begin_ms),
                           .server = term->leader,
                           .term = term});
    }
}

/* Without its own line, a freeze shows only as a silence. Idle servers are silent too, so only that
 * of a suspect is listed. */
static void add_silence(struct incident *incident, struct report *report, const struct sign *sign)
{
    const int64_t id = incident_id_of(incident, sign);
    const struct fault *fault = faults_find(incident, id, sign->quiet_to_ms - 1, sign->quiet_to_ms);
    const bool is_suspect = fault != nullptr && !incident->servers[sign->server].logs_pauses &&
                            (fault->kind == FAULT_FREEZE || fault->kind == FAULT_FREEZE_OR_CUT);
    const struct entry *last =
        report->entries.count == 0 ? nullptr : &report->entries.at[report->entries.count - 1];

    if (sign->quiet_from_ms != INCIDENT_BEFORE && (sign->kind == SIGN_STARTS || is_suspect) &&
        (last == nullptr || last->kind != ENTRY_SILENCE || last->ms != sign->quiet_to_ms)) {
        add(incident, report,
            (struct entry){.kind = ENTRY_SILENCE,
                           .is_estimate = !incident->servers[sign->server].is_aligned,
                           .ms = sign->quiet_to_ms,
                           .server = id,
                           .sign = sign});
    }
}

/* `role` is the last of SIGN_LOOKS, SIGN_LEADS and SIGN_JOINS. False: the sign has no entry. */
static bool kind_of(const struct sign *sign, enum sign_kind role, enum entry_kind *kind)
{
    static const enum entry_kind kinds[] = {
        [SIGN_STARTS] = ENTRY_STARTS,         [SIGN_STOPS] = ENTRY_STOPS,
        [SIGN_FAILS] = ENTRY_FAILS,           [SIGN_PAUSED] = ENTRY_PAUSED,
        [SIGN_SLOW_FSYNC] = ENTRY_SLOW_FSYNC, [SIGN_LOOKS] = ENTRY_STEPS_DOWN,
        [SIGN_JOINS] = ENTRY_JOINS,           [SIGN_LEAVES] = ENTRY_LEAVES,
        [SIGN_DROPS] = ENTRY_DROPS,           [SIGN_HANDS_OVER] = ENTRY_HANDS_OVER};

    *kind = kinds[sign->kind];
    if (sign->kind == SIGN_LOOKS) {
        return role == SIGN_LEADS;
    }
    if (sign->kind == SIGN_LEAVES) {
        return role != SIGN_LOOKS;
    }
    if (sign->kind == SIGN_DROPS) {
        return role != SIGN_LOOKS && sign->by_timeout && sign->a != INCIDENT_NONE;
    }
    return *kind != ENTRY_LEADER;
}

static void add_signs(struct incident *incident, struct report *report)
{
    enum sign_kind roles[SETTINGS_SERVERS_MAX] = {};

    for (uint32_t i = 0; i < incident->signs.count; i++) {
        const struct sign *sign = &incident->signs.at[i];
        struct entry entry = {.is_estimate = !incident->servers[sign->server].is_aligned,
                              .ms = sign->ms,
                              .server = incident_id_of(incident, sign),
                              .sign = sign};

        if (sign->kind == SIGN_STARTS ||
            (sign->kind == SIGN_LOOKS && roles[sign->server] != SIGN_LOOKS)) {
            add_silence(incident, report, sign);
        }
        if (kind_of(sign, roles[sign->server], &entry.kind)) {
            add(incident, report, entry);
        }
        if (sign->kind == SIGN_LOOKS || sign->kind == SIGN_LEADS || sign->kind == SIGN_JOINS) {
            roles[sign->server] = sign->kind;
        } else if (sign->kind == SIGN_STARTS) {
            roles[sign->server] = SIGN_LOOKS;
        }
    }
}

static void add_gap(struct incident *incident, struct report *report, const struct gap *gap)
{
    const struct term *before = terms_of_zxid(incident, gap->before.zxid);
    const struct term *after = terms_of_zxid(incident, gap->after.zxid);
    const bool is_estimate = !before->is_aligned || !after->is_aligned;
    const struct entry entry = {.kind = ENTRY_GAP,
                                .is_inferred = is_estimate && before != after,
                                .is_estimate = is_estimate,
                                .ms = terms_time_of(incident, gap->before),
                                .until_ms = terms_time_of(incident, gap->after),
                                .server = INCIDENT_NONE,
                                .gap = gap};

    if (gap->is_hole && incident_covers(incident, entry.ms, entry.until_ms)) {
        incident_note(incident,
                      "No file has the transactions between zxid 0x%" PRIx64 " (%s) and 0x%" PRIx64
                      " (%s), so the gaps and expiries of that time may be missing.",
                      (uint64_t)gap->before.zxid, moment_print(entry.ms).at,
                      (uint64_t)gap->after.zxid, moment_print(entry.until_ms).at);
    }
    if (!gap->is_hole &&
        entry.until_ms - entry.ms >=
            MAX(GAP_MIN_MS, before == after ? 0 : 2 * incident->write_interval_ms)) {
        add(incident, report, entry);
    }
}

static void add_sessions(struct incident *incident, struct report *report)
{
    uint32_t causes = 0;

    for (uint32_t i = 0; i < incident->attempts.count; i++) {
        const struct sign *sign = &incident->attempts.at[i];

        add(incident, report,
            (struct entry){.kind = ENTRY_ATTEMPT,
                           .is_estimate = !incident->servers[sign->server].is_aligned,
                           .ms = sign->ms,
                           .server = incident_id_of(incident, sign),
                           .sign = sign});
    }
    for (uint32_t i = 0; i < incident->expiries.count; i++) {
        const struct session *expired = &incident->expiries.at[i];

        add(incident, report,
            (struct entry){.kind = ENTRY_EXPIRY,
                           .is_inferred = !expired->is_certain,
                           .is_estimate = !expired->is_aligned,
                           .ms = expired->ms,
                           .server = expired->leader,
                           .session = expired});
    }
    for (uint32_t i = incident->expiries.count; i-- > 0 && causes < CAUSES_MAX;) {
        const struct session *expired = &incident->expiries.at[i];

        if (expired->is_certain && expired->timeout_ms > 0 &&
            incident_covers(incident, expired->ms, expired->ms)) {
            add(incident, report,
                (struct entry){.kind = ENTRY_CAUSE,
                               .is_inferred = true,
                               .is_estimate = !expired->is_aligned,
                               .ms = expired->ms,
                               .server = expired->leader,
                               .session = expired});
            causes++;
        }
    }
}

/* Is there a fault since the previous leader began, or one that lasted until then? */
static bool has_cause(const struct incident *incident, const struct term *term)
{
    for (uint32_t i = 0; i < incident->faults.count; i++) {
        if (incident->faults.at[i].from_ms <= term->ms &&
            incident->faults.at[i].to_ms >= term[-1].ms) {
            return true;
        }
    }
    return false;
}

static void add_notes(struct incident *incident, const struct report *report)
{
    for (uint32_t i = 0; i < report->entries.count; i++) {
        const struct entry *entry = &report->entries.at[i];
        const bool is_change = entry->kind == ENTRY_LEADER && entry->term > incident->terms.at &&
                               entry->ms == entry->term->ms;

        if (entry->is_estimate && incident->reference != INCIDENT_NONE) {
            incident_note(
                incident,
                "A time with ~ comes from a clock that could not be compared with the others.");
        }
        if (entry->kind == ENTRY_EXPIRY && entry->session->host == 0) {
            incident_note(incident, "The logs lack the client's address for some expired sessions. "
                                    "Search your clients' logs for their ids.");
        }
        if (is_change && incident_covers(incident, report->plan->from_ms, report->plan->to_ms) &&
            entry->ms >= report->plan->from_ms && !has_cause(incident, entry->term)) {
            incident_note(incident, "The files show no cause for the change of leader at %s.",
                          moment_print(entry->ms).at);
        }
    }
}

static int order_entries(const void *left, const void *right)
{
    const struct entry *a = left;
    const struct entry *b = right;

    return a->ms != b->ms ? incident_compare(a->ms, b->ms) : incident_compare(a->order, b->order);
}

void timeline_make(struct incident *incident, struct report *report)
{
    add_terms(incident, report);
    add_signs(incident, report);
    for (uint32_t i = 0; i < incident->gaps.count; i++) {
        add_gap(incident, report, &incident->gaps.at[i]);
    }
    add_sessions(incident, report);
    for (uint32_t i = 0; i < incident->faults.count; i++) {
        const struct fault *fault = &incident->faults.at[i];

        add(incident, report,
            (struct entry){.kind = ENTRY_FAULT,
                           .is_inferred = true,
                           .ms = fault->from_ms,
                           .until_ms = fault->to_ms,
                           .server = fault->server,
                           .fault = fault});
    }
    INCIDENT_SORT(report->entries, order_entries);
    add_notes(incident, report);
}
