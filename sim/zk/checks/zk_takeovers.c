/* zk_takeovers.c - finds out whether another connection may have taken over the session of a
 * client's connection, for the check `in-turn`.
 *
 * A client that gets no response to its CONNECT tries the next server, but the first attempt can
 * still arrive. An attempt is a CONNECT with a session, or the REVALIDATE that a learner makes of
 * it. It is open until its receiver responds or loses the connection. */
#include "sim/zk/checks/zk_checks.h"

#include <string.h>

struct attempt {
    int64_t session;
    struct zk_conn conn; /* of a CONNECT; of a REVALIDATE, only the receiver is set */
    uint32_t learner;    /* that has sent the REVALIDATE; SIM_NONE for a CONNECT */
    uint32_t origin;     /* the server that the client has connected to */
    uint64_t sent_us;    /* when the origin sent its REVALIDATE */
    bool forwarded;      /* by an observer master, as an attempt of its own */
};

struct takeovers_run {
    struct attempt *open; /* oldest first */
    uint32_t count, room;
};

static struct takeovers_run *takeovers_run_of(const struct zk_run *zk)
{
    return zk_run_state(zk, ZK_FAMILY_TAKEOVERS);
}

struct takeovers_client {
    bool contested; /* a rival has ended since the client sent its last CONNECT */
};

static struct takeovers_client *takeovers_client_of(const struct zk_run *zk,
                                                    const struct zk_client *client)
{
    return zk_client_state(zk, ZK_FAMILY_TAKEOVERS, client);
}

/* Is it a CONNECT on another connection than `own`, which its server may have read? */
static bool is_other_connect(const struct zk_run *zk, const struct attempt *attempt,
                             const struct zk_conn *own)
{
    struct sim_inflow inflow;

    return attempt->learner == SIM_NONE && attempt->session == own->session &&
           (attempt->conn.server != own->server || attempt->conn.number != own->number) &&
           (!zk_conns_get_inflow(zk, &attempt->conn, &inflow) || inflow.offered_mono_us != 0);
}

/* Can the attempt reach the leader after that of the connection `own`? It cannot if it is ahead of
 * that one on the same link. */
static bool is_rival(const struct zk_run *zk, const struct attempt *attempt,
                     const struct zk_conn *own)
{
    if (attempt->learner == SIM_NONE) {
        return is_other_connect(zk, attempt, own);
    }
    return attempt->session == own->session &&
           (attempt->origin != own->server ||
            attempt->sent_us < zk->servers[own->server].serving_us);
}

static void attempt_begin(struct zk_run *zk, const struct attempt *attempt)
{
    struct takeovers_run *all = takeovers_run_of(zk);

    if (zk_reserve(zk, &all->open, &all->room, all->count, sizeof(*all->open))) {
        all->open[all->count++] = *attempt;
    }
}

/* `in_vain`: its receiver has refused it. */
static void attempt_end(struct zk_run *zk, uint32_t index, bool in_vain)
{
    struct takeovers_run *all = takeovers_run_of(zk);

    ENSURE(index < all->count);
    for (uint32_t i = 0; i < zk->client_count && !in_vain; i++) {
        const struct zk_client *client = &zk->clients[i];

        if (client->conn.greeted && is_rival(zk, &all->open[index], &client->conn)) {
            takeovers_client_of(zk, client)->contested = true;
        }
    }
    all->count--;
    memmove(all->open + index, all->open + index + 1, (all->count - index) * sizeof(*all->open));
}

/* ---- CONNECT ---- */

static void connect_end(struct zk_run *zk, uint32_t server, uint32_t number, bool in_vain)
{
    const struct takeovers_run *all = takeovers_run_of(zk);

    for (uint32_t i = 0; i < all->count; i++) {
        if (all->open[i].learner == SIM_NONE && zk_conns_is(&all->open[i].conn, server, number)) {
            attempt_end(zk, i, in_vain);
            return;
        }
    }
}

static void after_client_port(struct zk_run *zk, const struct sim_event *event)
{
    const struct zk_client *client = event->dialer ? zk_client_of(zk, event->process) : NULL;
    struct sim_inflow inflow;

    if (client != NULL && zk_conns_is_connect(event)) {
        takeovers_client_of(zk, client)->contested = false;
        if (client->conn.session != 0 && zk_conns_get_inflow(zk, &client->conn, &inflow)) {
            attempt_begin(zk, &(struct attempt){.session = client->conn.session,
                                                .conn = client->conn,
                                                .learner = SIM_NONE});
        }
    } else if (!event->dialer && takeovers_run_of(zk)->count > 0 &&
               strcmp(event->record->name, "CONNECTED") == 0) {
        connect_end(zk, event->process, event->conn, zk_conns_session(event->record) == 0);
    }
}

static void on_disconnects(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    /* Without a session, the server has refused the CONNECT before it asked the leader. */
    connect_end(zk, process, (uint32_t)effect->b,
                effect->a == 0 && reason_of(effect->bytes) == REASON_SESSION_REFUSED);
}

static void on_closed(struct zk_run *zk, const struct sim_event *event)
{
    connect_end(zk, event->process, event->conn, false);
}

/* ---- REVALIDATE ---- */

static void revalidate_begin(struct zk_run *zk, const struct sim_event *event, int64_t session)
{
    const struct takeovers_run *all = takeovers_run_of(zk);
    struct attempt attempt = {.session = session,
                              .conn = {.server = event->peer},
                              .learner = event->process,
                              .origin = event->process,
                              .sent_us = sim_now(zk->run->sim)};

    for (uint32_t i = 0; i < all->count; i++) {
        struct attempt *before = &all->open[i];

        if (before->learner != SIM_NONE && before->conn.server == event->process &&
            before->session == session && !before->forwarded) {
            before->forwarded = true;
            attempt.origin = before->origin;
            attempt.sent_us = before->sent_us;
            break;
        }
    }
    attempt_begin(zk, &attempt);
}

static void on_peer_send(struct zk_run *zk, const struct sim_event *event)
{
    const struct takeovers_run *all = takeovers_run_of(zk);
    int64_t session;

    if (event->record->name[0] != 'R' || strcmp(event->record->name, "REVALIDATE") != 0) {
        return;
    }
    session = zk_conns_session(event->record);
    if (event->dialer) {
        revalidate_begin(zk, event, session);
        return;
    }
    for (uint32_t i = 0; i < all->count; i++) {
        if (all->open[i].learner == event->peer && all->open[i].conn.server == event->process &&
            all->open[i].session == session) {
            attempt_end(zk, i, false);
            return;
        }
    }
}

/* The server no longer reads what `learner` has sent so far; SIM_ALL for every learner. */
static void revalidates_end(struct zk_run *zk, uint32_t server, uint32_t learner)
{
    const struct takeovers_run *all = takeovers_run_of(zk);

    for (uint32_t i = all->count; i-- > 0;) {
        if (all->open[i].conn.server == server && all->open[i].learner != SIM_NONE &&
            (learner == SIM_ALL || all->open[i].learner == learner)) {
            attempt_end(zk, i, false);
        }
    }
}

static void on_role(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    (void)effect;
    revalidates_end(zk, process, SIM_ALL);
}

/* The learner has come back on a new connection. */
static void on_sync_choice(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    revalidates_end(zk, process, zk_process(zk, (int64_t)effect->a));
}

static void on_down(struct zk_run *zk, const struct sim_event *event)
{
    const struct takeovers_run *all = takeovers_run_of(zk);

    for (uint32_t i = all->count; i-- > 0;) {
        if (all->open[i].conn.server == event->process) {
            attempt_end(zk, i, false);
        }
    }
}

/* ---- results ---- */

bool zk_takeovers_elsewhere(const struct zk_run *zk, const struct zk_client *client)
{
    const struct takeovers_run *all = takeovers_run_of(zk);

    for (uint32_t i = 0; i < all->count; i++) {
        if (is_rival(zk, &all->open[i], &client->conn)) {
            return true;
        }
    }
    return takeovers_client_of(zk, client)->contested;
}

bool zk_takeovers_here(const struct zk_run *zk, const struct zk_client *client)
{
    const struct takeovers_run *all = takeovers_run_of(zk);

    for (uint32_t i = 0; i < all->count; i++) {
        if (all->open[i].conn.server == client->conn.server &&
            is_other_connect(zk, &all->open[i], &client->conn)) {
            return true;
        }
    }
    return false;
}

const struct zk_family zk_takeovers_family = {
    .checks = ZK_CHECK_BIT(IN_TURN),
    .run_bytes = sizeof(struct takeovers_run),
    .client_bytes = sizeof(struct takeovers_client),
    .on_trace = {[TRACE_ROLE] = on_role,
                 [TRACE_SYNC_CHOICE] = on_sync_choice,
                 [TRACE_DISCONNECTS] = on_disconnects},
    .on_peer_send = on_peer_send,
    .after_client_port = after_client_port,
    .on_closed = on_closed,
    .on_down = on_down,
};
