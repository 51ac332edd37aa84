/* faults.c - the faults that a server's own log reveals: pauses, stalled disks and restarts.
 *
 * A log does not say when its process died. That lies between its last sign of life and the first
 * sign that another server misses it. */
#include "base/minmax.h"
#include "cli/incident/incident.h"
#include "protocol/store/history.h"

#include <stdlib.h>

/* The inference compares signs with each other, so it looks only at the latest of the period. */
constexpr uint32_t INFERRED_SIGNS_MAX = 10'000;
constexpr int64_t CLOCK_ERROR_MS = 50;

#define LOGGED "Its log says so."

const struct fault *faults_find(const struct incident *incident, int64_t server, int64_t from_ms,
                                int64_t to_ms)
{
    for (uint32_t i = 0; i < incident->faults.count; i++) {
        const struct fault *fault = &incident->faults.at[i];

        if (fault->server == server && fault->from_ms <= to_ms && fault->to_ms >= from_ms) {
            return fault;
        }
    }
    return nullptr;
}

void faults_add(struct incident *incident, struct fault fault)
{
    fault.to_ms = MAX(fault.to_ms, fault.from_ms + 1);
    INCIDENT_ADD(incident, incident->faults, fault);
}

/* The next start that does not end in an error, from the sign at `index` on. */
static int64_t find_good_start(const struct incident *incident, uint32_t index)
{
    int64_t start_ms = INCIDENT_NEVER;

    for (uint32_t i = index; i < incident->signs.count; i++) {
        const struct sign *sign = &incident->signs.at[i];

        if (sign->server != incident->signs.at[index].server) {
            continue;
        }
        if (sign->kind == SIGN_STARTS && start_ms == INCIDENT_NEVER) {
            start_ms = sign->ms;
        } else if (sign->kind == SIGN_FAILS) {
            start_ms = INCIDENT_NEVER;
        } else if (start_ms != INCIDENT_NEVER) {
            break;
        }
    }
    return start_ms;
}

/* The last zxid on the disk of a server that starts. */
static int64_t loaded_zxid(const struct incident *incident, const struct sign *start)
{
    const uint32_t kinds = SIGN_BIT(LOADED) | SIGN_BIT(LOOKS);
    const struct sign *sign = incident_find_sign(incident, kinds, incident_id_of(incident, start),
                                                 start->ms, INCIDENT_NEVER);

    return sign != nullptr ? sign->a : incident->servers[start->server].last_zxid;
}

/* Narrow the time of the death by the last transaction that the server had, and the first that it
 * lacked. Those of a later epoch tell nothing. */
static void narrow_by_txns(const struct incident *incident, int64_t zxid, int64_t *from_ms,
                           int64_t *to_ms)
{
    const struct probe *probe = committed_find_probe(incident, zxid);
    int64_t ms;

    if (probe == nullptr || probe->before.zxid == 0 ||
        !terms_of_zxid(incident, probe->before.zxid)->is_aligned) {
        return;
    }
    ms = terms_time_of(incident, probe->before);
    *from_ms = MIN(MAX(*from_ms, ms), *to_ms);
    if (probe->after.zxid != 0 && zxid_epoch(probe->after.zxid) == zxid_epoch(zxid)) {
        ms = terms_time_of(incident, probe->after);
        *to_ms = ms >= *from_ms ? MIN(*to_ms, ms) : *to_ms;
    }
}

/* The first sign that the others miss a server whose last sign of life was at `from_ms`. */
static const struct sign *find_missed(const struct incident *incident, int64_t server,
                                      int64_t from_ms, int64_t to_ms)
{
    const struct term *term = terms_find_at(incident, from_ms + CLOCK_ERROR_MS);
    const struct sign *first = nullptr;

    if (term != nullptr && term->leader != server) { /* its successor may have been that fast */
        term = terms_find_at(incident, from_ms - CLOCK_ERROR_MS);
    }
    if (term == nullptr || term->leader != server) {
        return incident_find_about(incident, SIGN_BIT(DROPS), server, from_ms - CLOCK_ERROR_MS,
                                   to_ms);
    }
    to_ms = MIN(to_ms, terms_next_ms(incident, term));
    for (uint32_t i = incident_first_sign(incident, from_ms - CLOCK_ERROR_MS);
         i < incident->signs.count && incident->signs.at[i].ms <= to_ms; i++) {
        const struct sign *sign = &incident->signs.at[i];

        /* A follower that has left much earlier than the next had a fault of its own. */
        if (sign->kind == SIGN_LEAVES &&
            (first == nullptr || (first->by_timeout && sign->by_timeout &&
                                  sign->ms > first->ms + incident_limit_ms(incident)))) {
            first = sign;
        }
    }
    return first;
}

static void explain_restart(struct incident *incident, uint32_t index)
{
    const struct sign *start = &incident->signs.at[index];
    const int64_t limit_ms = incident_limit_ms(incident);
    const int64_t zxid = loaded_zxid(incident, start);
    struct fault fault = {
        .kind = FAULT_KILL,
        .server = incident_id_of(incident, start),
        .to_ms = find_good_start(incident, index),
        .evidence =
            incident->servers[start->server].is_terrarium
                ? "It started again, and its log has no sign of a planned stop."
                : "It started again. Apache's log does not tell a crash from a planned stop."};
    int64_t earliest_ms = start->quiet_from_ms;
    int64_t latest_ms = start->ms;
    const struct sign *missed;

    if (earliest_ms == INCIDENT_BEFORE &&
        (zxid <= 0 || terms_find_at(incident, start->ms - limit_ms) == nullptr)) {
        return; /* the files begin with this start */
    }
    earliest_ms = earliest_ms == INCIDENT_BEFORE ? incident->first_ms : earliest_ms;
    narrow_by_txns(incident, zxid, &earliest_ms, &latest_ms);
    missed =
        find_missed(incident, fault.server, earliest_ms, start->ms + incident->settings.tick_ms);
    if (missed == nullptr) {
        fault.from_ms = latest_ms < start->ms ? latest_ms - 1 : start->ms - limit_ms;
    } else if (missed->by_timeout) {
        fault.kind = FAULT_POWER;
        fault.evidence = "It fell silent without closing its connections, and then started again.";
        fault.from_ms = missed->ms - limit_ms;
    } else if (missed->ms > start->ms) {
        fault.kind = FAULT_POWER;
        fault.evidence = "The other servers noticed nothing until it had started again.";
        fault.from_ms = start->ms - limit_ms + incident->settings.tick_ms;
    } else {
        fault.from_ms = missed->ms;
    }
    fault.from_ms = MIN(MAX(fault.from_ms, earliest_ms), latest_ms);
    faults_add(incident, fault);
}

static void explain_sign(struct incident *incident, uint32_t index)
{
    const struct sign *sign = &incident->signs.at[index];
    const int64_t server = incident_id_of(incident, sign);
    const struct fault *known = faults_find(incident, server, sign->ms, sign->ms);

    if (known != nullptr && known->kind <= FAULT_STOP) { /* it is down */
        return;
    }
    if (sign->kind == SIGN_STARTS) {
        explain_restart(incident, index);
    } else if (sign->kind == SIGN_STOPS || sign->kind == SIGN_FAILS) {
        faults_add(incident,
                   (struct fault){sign->kind == SIGN_STOPS ? FAULT_STOP : FAULT_KILL, server,
                                  sign->ms, find_good_start(incident, index), LOGGED});
    } else if (sign->kind == SIGN_PAUSED) {
        faults_add(incident,
                   (struct fault){FAULT_FREEZE, server, sign->ms - sign->b, sign->ms, LOGGED});
    } else if (sign->kind == SIGN_SLOW_FSYNC && sign->a >= incident->settings.tick_ms &&
               faults_find(incident, server, sign->ms - sign->a, sign->ms) == nullptr) {
        faults_add(incident,
                   (struct fault){FAULT_DISK, server, sign->ms - sign->a, sign->ms,
                                  "Its log has a slow fsync, which a freeze can also cause."});
    } else if (sign->kind == SIGN_HANDS_OVER) {
        faults_add(incident, (struct fault){FAULT_HAND_OVER, server, sign->ms, sign->ms, LOGGED});
    }
}

static int order_faults(const void *left, const void *right)
{
    const struct fault *a = left;
    const struct fault *b = right;

    return a->from_ms != b->from_ms ? incident_compare(a->from_ms, b->from_ms)
                                    : incident_compare(a->server, b->server);
}

/* Some signs after the period are kept, since they may end a fault that begins in it. */
void faults_infer(struct incident *incident)
{
    const uint32_t after = incident_first_sign(incident, incident->to_ms + 1);
    const uint32_t end = MIN(incident->signs.count, after + INFERRED_SIGNS_MAX / 10);
    const uint32_t first = end > INFERRED_SIGNS_MAX ? end - INFERRED_SIGNS_MAX : 0;

    if (first > 0 && incident->signs.at[first].ms > incident->from_ms) {
        incident_note(incident,
                      "There are so many events that no faults are inferred before %s. Use --to "
                      "for an earlier time.",
                      moment_print(incident->signs.at[first].ms).at);
    }
    incident->signs.count = end;
    for (uint32_t i = first; i < end; i++) {
        explain_sign(incident, i);
    }
    timeouts_explain(incident, first);
    INCIDENT_SORT(incident->faults, order_faults);
}
