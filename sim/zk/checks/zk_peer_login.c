/* zk_peer_login.c - the check `peer-identity`: with SASL between servers, a server sends votes and
 * ZAB packets only to peers that have proved the password. There are no exemptions.
 *
 * The check compares the passwords in the configurations of the two servers, and watches what each
 * server sends. It does not use the servers' own opinion of a login. A server that has admitted a
 * peer responds to it with a vote or a ZAB packet, and that record reveals a wrong admission. */
#include "base/rand.h"
#include "protocol/server/server_state.h"
#include "sim/zk/checks/zk_checks.h"

#include <string.h>

/* What is known about one end of a connection. Each fact is a key of the family's map. */
enum fact {
    SHARES_PASSWORD, /* when this end last sent a token, the passwords of the two ends matched */
    SENT_SUCCESS
};

struct peer_login_run {
    struct map facts; /* those that hold */
};

static struct peer_login_run *peer_login_run_of(const struct zk_run *zk)
{
    return zk_run_state(zk, ZK_FAMILY_PEER_LOGIN);
}

static uint64_t fact_key(const struct zk_run *zk, const struct sim_event *event, enum fact fact)
{
    return rand_keyed(zk->servers[event->process].started_us, fact, event->process, event->conn);
}

static bool fact_holds(const struct zk_run *zk, const struct sim_event *event, enum fact fact)
{
    return map_find(&peer_login_run_of(zk)->facts, fact_key(zk, event, fact)) != NULL;
}

static void fact_set(struct zk_run *zk, const struct sim_event *event, enum fact fact, bool holds)
{
    if (!holds) {
        map_take(&peer_login_run_of(zk)->facts, fact_key(zk, event, fact));
    } else if (map_put(&peer_login_run_of(zk)->facts, fact_key(zk, event, fact), zk) != ERR_OK) {
        zk->ledger.failed = true;
    }
}

/* NULL if the process is not a running server. */
static const struct config *config_of(const struct zk_run *zk, uint32_t process)
{
    const struct server *server =
        zk_is_server(zk, process) ? sim_self(zk->run->sim, process) : NULL;

    return server == NULL ? NULL : &server->config;
}

static bool shares_password(const struct config *initiator, const struct config *acceptor)
{
    bool shares = false;

    for (uint32_t i = 0;
         initiator != NULL && acceptor != NULL && initiator->sasl_learner_required &&
         i < acceptor->sasl.quorum_server.user_count;
         i++) {
        const struct sasl_user *user = &acceptor->sasl.quorum_server.users[i];

        if (span_equal(user->name, initiator->sasl.quorum_learner.username)) {
            shares = span_equal(user->password, initiator->sasl.quorum_learner.password);
        }
    }
    return shares;
}

static void fail(struct zk_run *zk, const struct sim_event *event, const char *what,
                 const char *why)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s sends %s to %s, %s", sim_name(zk->run->sim, event->process), what,
                sim_name(zk->run->sim, event->peer), why);
    zk_fail(zk, ZK_CHECK_PEER_IDENTITY, &text);
}

/* Only the incarnation that runs when a token is sent can respond to it, so its password counts. */
static void on_login_packet(struct zk_run *zk, const struct sim_event *event,
                            const struct config *own, enum wire_auth_status status)
{
    const struct config *other = config_of(zk, event->peer);

    if (status == WIRE_AUTH_IN_PROGRESS) {
        fact_set(zk, event, SHARES_PASSWORD,
                 event->dialer ? shares_password(own, other) : shares_password(other, own));
    } else if (status == WIRE_AUTH_SUCCESS && !fact_holds(zk, event, SHARES_PASSWORD)) {
        fail(zk, event, "the success of a SASL login", "which does not have a valid password");
    }
    fact_set(zk, event, SENT_SUCCESS, status == WIRE_AUTH_SUCCESS);
}

static void on_send(struct zk_run *zk, const struct sim_event *event)
{
    const struct config *own = zk->peers_log_in ? config_of(zk, event->process) : NULL;
    struct wire_auth packet;
    size_t used;

    if (own == NULL || zk->has_door) {
        return;
    }
    if (event->dialer ? own->sasl_learner_required : own->sasl_server_required) {
        zk_meets(zk, ZK_CHECK_PEER_IDENTITY, true);
    }
    if (wire_auth_next(event->bytes, INT32_MAX, &packet, &used) == ERR_OK) {
        on_login_packet(zk, event, own, packet.status);
    } else if (!event->dialer && own->sasl_server_required &&
               !fact_holds(zk, event, SENT_SUCCESS)) {
        fail(zk, event, event->record->name, "which has not logged in on this connection");
    } else if (event->dialer && own->sasl_learner_required &&
               strcmp(event->record->name, "HELLO") != 0 &&
               !fact_holds(zk, event, SHARES_PASSWORD)) {
        fail(zk, event, event->record->name, "which cannot have proved that it knows the password");
    }
}

static bool begin(struct zk_run *zk)
{
    map_init(&peer_login_run_of(zk)->facts, zk->run->mem, 0);
    return true;
}

const struct zk_family zk_peer_login_family = {
    .checks = ZK_CHECK_BIT(PEER_IDENTITY),
    .run_bytes = sizeof(struct peer_login_run),
    .begin = begin,
    .on_peer_send = on_send,
};
