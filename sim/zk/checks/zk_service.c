/* zk_service.c - checks the obligations of healthy servers to their clients and to each other: to
 * respond in time, to answer a sync with the newest state, and to send nothing that the receiver
 * must reject. */
#include "protocol/connections/connection.h"
#include "protocol/server/server_state.h"
#include "sim/runner/builtin.h"
#include "sim/world/faults.h"
#include "sim/world/outside.h"
#include "sim/zk/checks/zk_checks.h"

#include <inttypes.h>

#define ANSWER_US 150000u /* allowed in addition to link and disk delays */
#define SAMPLED   8u      /* see sample_guards */
#define WAYS      8u      /* maximum number of link and disk delays per response */

/* ---- responses ---- */

static uint64_t later(uint64_t one, uint64_t other)
{
    return one > other ? one : other;
}

/* The longest delay of a link between two processes that is not due to a fault. */
static uint64_t usual_delay_us(const struct zk_run *zk, uint32_t one, uint32_t other)
{
    struct sim_link there;
    struct sim_link back;

    sim_get_link(zk->run->sim, one, other, &there);
    sim_get_link(zk->run->sim, other, one, &back);
    return one == other || guest_link_well_us(zk->run, one, other) == GUEST_UNWELL
               ? 0
               : later(there.delay_max_us, back.delay_max_us);
}

uint64_t zk_service_slowness_us(const struct zk_run *zk, uint32_t client, uint32_t server)
{
    uint32_t leader = zk_leader_of(zk, server);
    struct sim_link link;
    struct sim_disk disk;
    uint64_t link_us;
    uint64_t disk_us;

    sim_get_link(zk->run->sim, client, server, &link);
    sim_get_disk(zk->run->sim, server, &disk);
    link_us = later(link.delay_max_us, usual_delay_us(zk, client, server));
    disk_us = (uint64_t)disk.sync_max_us + disk.read_us;
    for (uint32_t p = 0; p < zk->server_count && leader != SIM_NONE; p++) {
        sim_get_disk(zk->run->sim, p, &disk);
        link_us =
            later(link_us, later(usual_delay_us(zk, p, leader), usual_delay_us(zk, p, server)));
        disk_us = later(disk_us, guest_disk_is_slow(zk->run, p) ? 0 : disk.sync_max_us);
    }
    return WAYS * (link_us + disk_us);
}

static uint64_t slowest_sync_us(const struct zk_run *zk)
{
    uint64_t most_us = 0;

    for (uint32_t p = 0; p < zk->server_count; p++) {
        struct sim_disk disk;

        sim_get_disk(zk->run->sim, p, &disk);
        most_us = later(most_us, disk.sync_max_us);
    }
    return most_us;
}

/* The time since which the client's server has had no excuse for not responding, or GUEST_UNWELL.
 * If every path has a slow disk, that only moves the deadline by `slow_us`. */
static uint64_t well_since_us(const struct zk_run *zk, const struct zk_client *client,
                              uint64_t *slow_us)
{
    uint64_t since_us = zk_client_well_us(zk, client, true);

    *slow_us = since_us == GUEST_UNWELL ? WAYS * slowest_sync_us(zk) : 0;
    since_us = since_us == GUEST_UNWELL ? zk_client_well_us(zk, client, false) : since_us;
    return since_us == GUEST_UNWELL ? since_us
                                    : later(since_us, zk->servers[client->server].serving_us);
}

static struct zk_memory_waits memory_waits(const struct zk_run *zk, uint32_t process)
{
    const struct server *server =
        zk_is_server(zk, process) ? sim_self(zk->run->sim, process) : NULL;

    return server == NULL || !server->booted
               ? (struct zk_memory_waits){0}
               : (struct zk_memory_waits){server->connections->flow.throttled,
                                          server->connections->unread.waits,
                                          server->connections->work.slices};
}

/* For how long the client may have waited for memory that others hold: that for requests during the
 * slices of their reads, and that for responses for T/3 and a round (docs/internals/pipeline.md).
 * The check `flow-control` judges whether a response had to wait. */
static uint64_t shared_budget_us(const struct zk_run *zk, const struct zk_client *client)
{
    struct zk_memory_waits waits = memory_waits(zk, client->server);
    uint64_t most_us = waits.requests != client->memory_waits.requests &&
                               waits.slices > client->memory_waits.slices
                           ? (waits.slices - client->memory_waits.slices) * WORK_GAP_US
                           : 0;

    if (waits.responses != client->memory_waits.responses) {
        most_us += (config_us(client->timeout_ms) / 3u + zk_flow_round_us(zk)) * 9u / 8u;
    }
    return most_us;
}

/* A leader holds back requests for a tick while it looks for a successor. Returns the end of that
 * tick if no follower could have been one; otherwise 0. */
static uint64_t hand_over_end_us(const struct zk_run *zk, const struct zk_client *client)
{
    uint32_t leader = zk_leader_of(zk, client->server);
    uint64_t asked_us = zk->servers[leader].hand_over_us;

    for (uint32_t p = 0; p < zk->server_count && asked_us != 0; p++) {
        if (zk->servers[p].role == ROLE_FOLLOWING && !zk_is_weightless(zk, p) &&
            zk_learner_well_us(zk, p, leader) <= asked_us) {
            return 0;
        }
    }
    return asked_us == 0 ? 0 : asked_us + config_us(zk->config.tick_ms) * 9u / 8u;
}

bool zk_service_awaits_ping(const struct zk_run *zk, const struct zk_client *client,
                            const struct zk_session *session)
{
    uint64_t prompt_us = zk_leases_prompt_us(zk, session);
    uint64_t silent_us = sim_now(zk->run->sim) - session->sent_us;

    return prompt_us != UINT64_MAX && zk_is_server(zk, client->server) &&
           silent_us + zk_service_slowness_us(zk, client->process, client->server) > prompt_us;
}

/* The time that a server needs to restore the client's watches in slices. */
static uint64_t restoring_us(const struct zk_run *zk, const struct zk_client *client)
{
    return client->armed_count * WORK_WATCH / (uint64_t)zk->config.step_work * WORK_GAP_US;
}

/* Has the client waited longer since `waits_us` than a healthy server needs? A slow client's time
 * does not count while it has something to read; `reading_us` is its total before the wait. */
static bool is_late(const struct zk_run *zk, const struct zk_client *client, uint64_t waits_us,
                    uint64_t reading_us)
{
    uint64_t now_us = sim_now(zk->run->sim);
    uint64_t slow_us = 0;
    const struct zk_session *session;
    uint64_t since_us =
        now_us - waits_us <= ANSWER_US ? GUEST_UNWELL : well_since_us(zk, client, &slow_us);

    if (since_us == GUEST_UNWELL) {
        return false;
    }
    session = zk_session_find(zk, client->session);
    if (session != NULL && session->client != SIM_NONE &&
        zk_service_awaits_ping(zk, client, session)) {
        return false;
    }
    since_us = later(later(since_us, waits_us), session == NULL ? 0 : session->renewed_us);
    since_us = later(since_us, sim_outside_stalled_us(zk->run->sim));
    since_us = later(since_us, hand_over_end_us(zk, client));
    since_us += later(sim_reading_us(zk->run->sim, client->process), reading_us) - reading_us;
    return since_us < now_us &&
           now_us - since_us > ANSWER_US + slow_us +
                                   zk_service_slowness_us(zk, client->process, client->server) +
                                   shared_budget_us(zk, client) + restoring_us(zk, client);
}

/* Requests are answered in order, so a client with many pending requests must keep receiving
 * responses. */
static void check_waits(struct zk_run *zk, const struct zk_client *client)
{
    uint64_t now_us = sim_now(zk->run->sim);
    char room[ZK_WORDS_MAX];
    struct text text;

    if (client->waits == 0 || !is_late(zk, client, client->waits_us, client->reading_us)) {
        return;
    }
    text_init(&text, room, sizeof(room));
    text_format(&text,
                "%s has received no response for %" PRIu64
                " ms from %s, although that server is healthy; pending requests: %u",
                sim_name(zk->run->sim, client->process), (now_us - client->waits_us) / 1000,
                sim_name(zk->run->sim, client->server), client->waits);
    zk_fail(zk, ZK_CHECK_ANSWERED, &text);
}

void zk_service_check_event(struct zk_run *zk, const struct zk_client *client)
{
    const struct zk_fire *fire = client->fires;
    char room[ZK_WORDS_MAX];
    struct text text;

    if (client->fire_count == 0 || !is_late(zk, client, fire->fired_us, fire->reading_us)) {
        return;
    }
    text_init(&text, room, sizeof(room));
    text_format(&text, "%s has waited %llu ms for the watch event of ",
                sim_name(zk->run->sim, client->process),
                (unsigned long long)((sim_now(zk->run->sim) - fire->fired_us) / 1000u));
    text_quoted(&text, fire->path);
    text_format(&text, " from %s, although that server is healthy",
                sim_name(zk->run->sim, client->server));
    zk_fail(zk, ZK_CHECK_ANSWERED, &text);
}

void zk_service_sent(struct zk_run *zk, struct zk_client *client, struct zk_ask *op)
{
    zk->has_asked = true;
    if (client->waits++ == 0) {
        client->waits_us = sim_now(zk->run->sim);
        client->reading_us = sim_reading_us(zk->run->sim, client->process);
        client->memory_waits = memory_waits(zk, client->server);
    }
    if (op->op == OP_SYNC) {
        op->epoch = zk->epoch;
        /* A correct server of an older epoch never answers, so check_sync does not see this. */
        if (zk_is_server(zk, client->server) &&
            zk->servers[client->server].serves_epoch < op->epoch) {
            zk_meets(zk, ZK_CHECK_SYNC, true);
        }
    }
}

/* The server of a sync must have heard from a quorum after the request. A quorum that has joined a
 * later epoch does not answer older leaders, so a server in an older epoch cannot have heard from
 * it. */
static void check_sync(struct zk_run *zk, const struct zk_client *client, const struct zk_ask *op)
{
    const struct zk_server *server = &zk->servers[client->server];
    char room[ZK_WORDS_MAX];
    struct text text;

    zk_meets(zk, ZK_CHECK_SYNC, !zk->standalone);
    if (zk->standalone || server->serves_epoch >= op->epoch) {
        return;
    }
    text_init(&text, room, sizeof(room));
    text_format(&text,
                "%s: a sync is answered by %s in epoch %" PRId64 ", although epoch %" PRId64
                " had begun before the client sent it",
                sim_name(zk->run->sim, client->process), sim_name(zk->run->sim, client->server),
                server->serves_epoch, op->epoch);
    zk_fail(zk, ZK_CHECK_SYNC, &text);
}

/* ---- evidence ---- */

/* A request is judged if its deadline is running when it ends. */
static void count_requests(struct zk_run *zk, const struct zk_client *client, uint32_t count)
{
    uint64_t slow_us;
    bool judged = count > 0 && well_since_us(zk, client, &slow_us) != GUEST_UNWELL;

    for (uint32_t i = 0; i < count; i++) {
        zk_meets(zk, ZK_CHECK_ANSWERED, judged);
    }
}

/* These checks wait for an event that a correct server never causes. Some of the responses, and
 * the end of the run, sample whether they would report it. */
static void sample_guards(struct zk_run *zk, const struct zk_client *client)
{
    zk_meets(zk, ZK_CHECK_IN_TURN, zk_must_keep_client(zk, client));
    zk_meets(zk, ZK_CHECK_EXPIRY, zk_must_keep_session(zk, client));
    if (zk->servers[client->server].role == ROLE_FOLLOWING) {
        zk_meets(zk, ZK_CHECK_LEADER_KEPT, zk_must_keep_leader(zk, client->server));
    }
}

void zk_service_answered(struct zk_run *zk, struct zk_client *client, const struct zk_ask *op,
                         bool done)
{
    if (op == NULL || op->xid == 0 || client->waits == 0) {
        return; /* it was never sent */
    }
    check_waits(zk, client);
    count_requests(zk, client, 1);
    /* The client would reject a response that is out of order. Counting all of them would hide the
     * samples below. */
    if (client->waits > 1 && zk_xid_index(client, op->xid) < SAMPLED) {
        zk_meets(zk, ZK_CHECK_IN_TURN,
                 !zk->record_dropped && guest_set_count(&zk->run->liars) == 0);
    }
    if ((uint32_t)op->xid % SAMPLED == 1 && client->state == CLIENT_CONNECTED &&
        zk_is_server(zk, client->server)) {
        sample_guards(zk, client);
    }
    client->waits--;
    client->waits_us = sim_now(zk->run->sim);
    client->reading_us = sim_reading_us(zk->run->sim, client->process);
    if (done && op->op == OP_SYNC && zk_is_server(zk, client->server)) {
        check_sync(zk, client, op);
    }
}

void zk_service_lost(struct zk_run *zk, const struct zk_client *client)
{
    zk_leases_check_released(zk, client->server);
    if (!client->leaves) {
        count_requests(zk, client, client->waits);
        check_waits(zk, client);
        zk_service_check_event(zk, client);
    }
}

void zk_service_end(struct zk_run *zk)
{
    if (!zk->has_door && !zk->has_asked) {
        guest_check_is_idle(zk->run, ZK_CHECK_ANSWERED, "no client sent a request");
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        zk_budgets_check(zk, p);
        if (zk->servers[p].role == ROLE_FOLLOWING) {
            zk_meets(zk, ZK_CHECK_LEADER_KEPT, zk_must_keep_leader(zk, p));
        }
    }
    for (uint32_t i = 0; i < zk->client_count; i++) {
        const struct zk_client *client = &zk->clients[i];

        if (client->state == CLIENT_CONNECTED && sim_is_up(zk->run->sim, client->process)) {
            count_requests(zk, client, client->waits);
            check_waits(zk, client);
            zk_service_check_event(zk, client);
            if (zk_is_server(zk, client->server)) {
                sample_guards(zk, client);
            }
        }
    }
}

/* ---- packets that servers reject ---- */

/* Reasons for leaving a leader whose packets are inconsistent, which no correct leader causes. */
const enum reason zk_byzantine_leader_reasons[] = {
    REASON_PROPOSAL_OUT_OF_ORDER,   REASON_COMMIT_OUT_OF_ORDER, REASON_PROPOSAL_MALFORMED,
    REASON_NEWLEADER_UNEXPECTED,    REASON_UPTODATE_UNEXPECTED, REASON_LEADER_PACKET_UNEXPECTED,
    REASON_LEADER_PACKET_MALFORMED, REASON_SNAP_MALFORMED,      REASON_SNAP_BAD_SIGNATURE,
    REASON_TRUNC_OUT_OF_RANGE,      REASON_EXPECTED_SYNC,       REASON_NONE,
};
/* The corresponding reasons for dropping a learner. */
const enum reason zk_byzantine_learner_reasons[] = {
    REASON_ACK_NOT_PROPOSED,         REASON_EXPECTED_ACKEPOCH,
    REASON_EXPECTED_NEWLEADER_ACK,   REASON_CONFIRM_MALFORMED,
    REASON_PING_MALFORMED,           REASON_REQUEST_MALFORMED,
    REASON_REVALIDATE_MALFORMED,     REASON_LEARNER_PACKET_UNEXPECTED,
    REASON_LEARNER_PACKET_EARLY,     REASON_LEARNER_PACKET_TOO_LONG,
    REASON_LEARNER_PACKET_MALFORMED, REASON_NONE,
};

static void check_not_byzantine(struct zk_run *zk, uint32_t process, int64_t other, struct span why,
                                const enum reason *reasons)
{
    enum reason reason = reason_of(why);
    char room[ZK_WORDS_MAX];
    struct text text;

    zk_meets(zk, ZK_CHECK_LEADER_KEPT, true);
    for (; *reasons != REASON_NONE; reasons++) {
        if (reason == *reasons) {
            text_init(&text, room, sizeof(room));
            text_format(&text, "%s disconnects from ", sim_name(zk->run->sim, process));
            zk_text_server(zk, &text, other);
            text_str(&text, " because of a protocol error, although no process is Byzantine: ");
            text_span(&text, why);
            zk_fail(zk, ZK_CHECK_LEADER_KEPT, &text);
            return;
        }
    }
}

void zk_service_retired(struct zk_run *zk, uint32_t process, struct span why)
{
    const struct zk_server *server = &zk->servers[process];

    if ((server->role == ROLE_FOLLOWING || server->role == ROLE_OBSERVING) &&
        guest_set_count(&zk->run->liars) == 0) {
        check_not_byzantine(zk, process, server->follows, why, zk_byzantine_leader_reasons);
    }
}

void zk_service_refused(struct zk_run *zk, uint32_t process, int64_t learner, struct span why)
{
    if (zk->servers[process].role == ROLE_LEADING && guest_set_count(&zk->run->liars) == 0) {
        check_not_byzantine(zk, process, learner, why, zk_byzantine_learner_reasons);
    }
}
