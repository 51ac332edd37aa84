/* clocks.c - finds the offsets between the clocks of the logs, and puts all signs on one clock.
 *
 * When a learner joins an epoch, both it and its leader log that within milliseconds. So each such
 * pair of lines gives the offset between two servers. The lines do not always name the epoch, so
 * all pairs that fit get a vote, and the offset on which most of them agree wins. */
#include "base/minmax.h"
#include "cli/incident/incident.h"

#include <inttypes.h>
#include <stdlib.h>

constexpr uint32_t RECENT_MAX = 32; /* lines of each side; clocks drift, so old ones mislead */
constexpr int64_t AGREEMENT_MS = 400;
constexpr uint32_t SAME_MS_SIGNS_MAX = 64;

struct votes {
    int64_t offsets_ms[2 * RECENT_MAX * RECENT_MAX];
    uint32_t count;
};

/* The synchronisations that one server has logged, newest first. */
struct side {
    struct {
        int64_t ms, epoch, zxid;
    } at[RECENT_MAX];
    uint32_t count;
};

static int order_signs(const void *left, const void *right)
{
    const struct sign *a = left;
    const struct sign *b = right;

    return a->ms != b->ms ? incident_compare(a->ms, b->ms) : incident_compare(a->order, b->order);
}

/* The synchronisations before SIGN_LEADS belong to its epoch, and so do those after it, up to the
 * next election. Returns that of the sign at `index`. */
static int64_t epoch_of_sync(const struct incident *incident, uint32_t index)
{
    const struct sign *signs = incident->signs.at;
    const uint8_t leader = signs[index].server;

    for (uint32_t i = index; i < incident->signs.count; i++) {
        if (signs[i].server == leader && signs[i].kind == SIGN_LEADS) {
            return signs[i].a;
        }
        if (signs[i].server == leader && signs[i].kind == SIGN_LOOKS) {
            break;
        }
    }
    for (uint32_t i = index; i-- > 0;) {
        if (signs[i].server == leader && signs[i].kind == SIGN_LEADS) {
            return signs[i].a;
        }
        if (signs[i].server == leader && signs[i].kind == SIGN_LOOKS) {
            return 0; /* this attempt has failed */
        }
    }
    return INCIDENT_NONE;
}

static bool is_after_period(const struct incident *incident, int64_t ms)
{
    return incident->to.has_date && ms > incident->to.ms + 2 * MOMENT_DAY_MS;
}

static void collect(const struct incident *incident, uint32_t leader, uint32_t learner,
                    struct side *sent, struct side *received)
{
    for (uint32_t i = incident->signs.count; i-- > 0;) {
        const struct sign *sign = &incident->signs.at[i];
        const bool is_sent = sign->server == leader && sign->kind == SIGN_SYNCS &&
                             sign->a == incident->servers[learner].id;
        const bool names_epoch = sign->kind == SIGN_JOINS && sign->a != INCIDENT_NONE;
        const bool is_received =
            sign->server == learner && (sign->kind == SIGN_SYNCING || names_epoch);
        struct side *side = is_sent ? sent : received;

        if ((!is_sent && !is_received) || side->count == RECENT_MAX ||
            is_after_period(incident, sign->ms)) {
            continue;
        }
        side->at[side->count].ms = sign->ms;
        if (is_sent) {
            side->at[side->count].epoch = epoch_of_sync(incident, i);
            side->at[side->count].zxid = sign->b;
        } else {
            side->at[side->count].epoch = names_epoch ? sign->a : INCIDENT_NONE;
            side->at[side->count].zxid = names_epoch ? INCIDENT_NONE : sign->a;
        }
        side->count++;
    }
}

static bool may_be_equal(int64_t a, int64_t b)
{
    return a == INCIDENT_NONE || b == INCIDENT_NONE || a == b;
}

/* Vote on how far the learner's clock is ahead, times `direction`. */
static void vote(const struct incident *incident, uint32_t leader, uint32_t learner,
                 int64_t direction, struct votes *votes)
{
    struct side sent = {};
    struct side received = {};

    collect(incident, leader, learner, &sent, &received);
    for (uint32_t i = 0; i < sent.count; i++) {
        for (uint32_t k = 0; k < received.count; k++) {
            if (may_be_equal(sent.at[i].epoch, received.at[k].epoch) &&
                may_be_equal(sent.at[i].zxid, received.at[k].zxid)) {
                votes->offsets_ms[votes->count++] = direction * (received.at[k].ms - sent.at[i].ms);
            }
        }
    }
}

/* Returns the number of votes for *offset_ms. Of two equal candidates, the smaller one wins. */
static uint32_t count_votes(const struct votes *votes, int64_t *offset_ms)
{
    uint32_t most = 0;

    for (uint32_t i = 0; i < votes->count; i++) {
        const int64_t candidate_ms = votes->offsets_ms[i];
        uint32_t count = 0;
        int64_t sum_ms = 0;

        for (uint32_t k = 0; k < votes->count; k++) {
            if (llabs(votes->offsets_ms[k] - candidate_ms) <= AGREEMENT_MS) {
                sum_ms += votes->offsets_ms[k];
                count++;
            }
        }
        if (count > most || (count == most && llabs(candidate_ms) < llabs(*offset_ms))) {
            most = count;
            *offset_ms = sum_ms / MAX(count, 1u);
        }
    }
    return most;
}

/* Let the aligned server offer an offset to each other one. */
static void offer_offsets(struct incident *incident, uint32_t known)
{
    for (uint32_t i = 0; i < incident->server_count; i++) {
        struct server *server = &incident->servers[i];
        struct votes votes = {};
        int64_t offset_ms = 0;
        uint32_t count;

        if (server->is_aligned || !server->has_log) {
            continue;
        }
        vote(incident, known, i, 1, &votes);
        vote(incident, i, known, -1, &votes);
        count = count_votes(&votes, &offset_ms);
        if (count > server->shared_count) {
            server->shared_count = count;
            server->offset_ms = incident->servers[known].offset_ms + offset_ms;
        }
    }
}

/* The server with the best offer, or null. */
static struct server *next_to_align(struct incident *incident)
{
    struct server *best = nullptr;

    for (uint32_t i = 0; i < incident->server_count; i++) {
        struct server *server = &incident->servers[i];

        if (!server->is_aligned &&
            server->shared_count > (best == nullptr ? 0 : best->shared_count)) {
            best = server;
        }
    }
    return best;
}

static void find_offsets(struct incident *incident)
{
    struct server *server = nullptr;

    for (uint32_t i = incident->server_count; i-- > 0;) {
        server = incident->servers[i].has_log ? &incident->servers[i] : server;
    }
    incident->reference = server == nullptr ? INCIDENT_NONE : server->id;
    for (; server != nullptr; server = next_to_align(incident)) {
        server->is_aligned = true;
        offer_offsets(incident, (uint32_t)(server - incident->servers));
    }
}

static void shift_signs(const struct incident *incident, struct sign *signs, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const int64_t offset_ms = incident->servers[signs[i].server].offset_ms;

        signs[i].ms -= offset_ms;
        signs[i].quiet_to_ms -= offset_ms;
        signs[i].quiet_from_ms -= signs[i].quiet_from_ms == INCIDENT_BEFORE ? 0 : offset_ms;
    }
}

/* A server may log to two files. */
static bool is_copy(const struct sign *kept, uint32_t count, const struct sign *sign)
{
    for (uint32_t i = count; i-- > 0 && kept[i].ms == sign->ms && count - i < SAME_MS_SIGNS_MAX;) {
        if (kept[i].source != sign->source && kept[i].server == sign->server &&
            kept[i].kind == sign->kind && kept[i].a == sign->a && kept[i].b == sign->b) {
            return true;
        }
    }
    return false;
}

/* Returns the new count. */
static uint32_t remove_copies(struct sign *signs, uint32_t count)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < count; i++) {
        if (!is_copy(signs, kept, &signs[i])) {
            signs[kept++] = signs[i];
        }
    }
    return kept;
}

/* A synchronisation begins after the learner's election, so its leader logs it no earlier. */
static void pair_joins(struct incident *incident)
{
    int64_t elected_ms[SETTINGS_SERVERS_MAX] = {};

    for (uint32_t i = 0; i < incident->signs.count; i++) {
        struct sign *sign = &incident->signs.at[i];

        if (sign->kind == SIGN_ELECTED) {
            elected_ms[sign->server] = sign->ms;
        } else if (sign->kind == SIGN_JOINS) {
            const int64_t from_ms =
                elected_ms[sign->server] == 0 ? sign->ms : elected_ms[sign->server];

            sign->is_paired =
                incident_find_about(incident, SIGN_BIT(SYNCS), incident_id_of(incident, sign),
                                    from_ms - AGREEMENT_MS, sign->ms + AGREEMENT_MS) != nullptr;
            elected_ms[sign->server] = 0;
        }
    }
}

void clocks_align(struct incident *incident)
{
    INCIDENT_SORT(incident->signs, order_signs);
    incident->signs.count = remove_copies(incident->signs.at, incident->signs.count);
    find_offsets(incident);
    shift_signs(incident, incident->signs.at, incident->signs.count);
    shift_signs(incident, incident->session_signs.at, incident->session_signs.count);
    INCIDENT_SORT(incident->signs, order_signs);
    INCIDENT_SORT(incident->session_signs, order_signs);
    incident->session_signs.count =
        remove_copies(incident->session_signs.at, incident->session_signs.count);
    pair_joins(incident);
    for (uint32_t i = 0; i < incident->server_count; i++) {
        struct server *server = &incident->servers[i];

        if (!server->has_log) {
            incident_note(incident,
                          "There is no log of server %" PRId64
                          ". Its starts, its pauses and its clock are not known, and its faults "
                          "can only be inferred from the other servers.",
                          server->id);
            continue;
        }
        server->first_ms -= server->offset_ms;
        server->last_ms -= server->offset_ms;
        incident->first_ms = MIN(incident->first_ms, server->first_ms);
        incident->last_ms = MAX(incident->last_ms, server->last_ms);
        if (!server->is_aligned) {
            incident_note(
                incident,
                "The clock of server %" PRId64 " could not be compared with that of server %" PRId64
                ", because the logs have no epoch that connects them. Its times are not corrected.",
                server->id, incident->reference);
        }
    }
}
