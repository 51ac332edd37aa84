#include "protocol/server/server_gate.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/server/server_state.h"

/* One input of the server. */
struct gate_step {
    struct server *server;
    struct fx *fx;
    const struct input *in;
    struct span rest; /* the bytes of an IN_BYTES that have not been taken */
};

void server_gate_init(struct server *server)
{
    struct server_gate *gate = &server->gate;
    const struct config *config = &server->config;

    /* Earlier releases accepted enableSasl without a JAAS file, and it had no effect. */
    gate->enabled = !config->standalone && config->sasl.quorum_server.mechanism != SASL_NONE;
    ENSURE(gate->enabled || config->standalone || !config->sasl_learner_required);
    map_init(&gate->by_conn, server->mem, server->seed);
    list_init(&gate->accepted);
    list_init(&gate->dialed);
    gate->grace_us = server->peers.settings.nudge_us / 2;
    gate->wake_us = WAKE_NEVER;
}

/* ---- deadlines ---- */

static void gate_set_deadline(struct gate_step *step, struct gate_entry *entry, uint64_t wait_us)
{
    struct server_gate *gate = &step->server->gate;

    entry->until_us = step->in->mono_us + wait_us;
    gate->wake_us = MIN(entry->until_us, gate->wake_us);
}

/* Each packet has the time that the port allows for a peer's first message. */
static void gate_await(struct gate_step *step, struct gate_entry *entry)
{
    const struct config *config = &step->server->config;

    entry->lenient = false;
    gate_set_deadline(step, entry,
                      entry->port == LISTENER_ELECTION
                          ? step->server->peers.settings.opening_us
                          : config_us(config->tick_ms) * (uint64_t)config->init_ticks);
}

/* ---- leaving the gate ---- */

static struct input gate_input(const struct gate_step *step, enum in_kind kind)
{
    return (struct input){.kind = kind, .mono_us = step->in->mono_us, .wall_ms = step->in->wall_ms};
}

static bool gate_has_owner(const struct server *server, uint32_t conn)
{
    return zab_learner_owns(&server->learner, conn) || zab_leader_owns(&server->leader, conn) ||
           zab_leader_owns(&server->observer_master.leader, conn) ||
           peers_owns_conn(&server->peers, conn);
}

/* Offer bytes to the module that has the connection. Returns how many it has taken. */
static size_t gate_offer(struct gate_step *step, uint32_t conn, struct span bytes)
{
    struct input in = gate_input(step, IN_BYTES);
    uint64_t before = step->fx->taken;
    uint64_t taken;

    if (bytes.len == 0 || !gate_has_owner(step->server, conn)) {
        return 0;
    }
    in.bytes.conn = conn;
    in.bytes.span = bytes;
    step->fx->taken = 0;
    server_route(step->server, step->fx, &in);
    taken = step->fx->taken;
    step->fx->taken = before;
    return (size_t)taken;
}

static void gate_tell_closed(struct gate_step *step, uint32_t conn)
{
    struct input in = gate_input(step, IN_CLOSED);

    in.closed.conn = conn;
    in.closed.err = ERR_REFUSED;
    if (gate_has_owner(step->server, conn)) {
        server_route(step->server, step->fx, &in);
    }
}

/* Hand the connection to its module, with everything that the peer has sent for that module. */
static void gate_admit(struct gate_step *step, struct gate_entry *entry)
{
    struct input in = gate_input(step, IN_OPENED);
    size_t taken;

    in.opened.conn = entry->conn;
    in.opened.listener = entry->dialed ? 0 : entry->port;
    in.opened.peer = span_make(entry->address, entry->address_len);
    if (in.opened.listener == LISTENER_QUORUM && entry->phase == GATE_LOGIN) {
        zab_leader_on_login(&step->server->leader, in.mono_us);
    }
    server_route(step->server, step->fx, &in);
    if (!entry->dialed) {
        (void)gate_offer(step, entry->conn, bytes_span(&entry->greeting));
    }
    taken = gate_offer(step, entry->conn, step->rest);
    if (taken > 0) {
        step->rest = span_make(step->rest.at + taken, step->rest.len - taken);
    }
    gate_table_remove(step->server, entry);
}

/* With `flush`, the peer still receives the packet that reports the failure. */
static void gate_close(struct gate_step *step, struct gate_entry *entry,
                       const struct sasl_peer_result *result, bool flush)
{
    uint32_t conn = entry->conn;
    bool dialed = entry->dialed;

    server_gate_report(step->server, step->fx, entry, PEER_LOGIN_CLOSED, result);
    fx_close(step->fx, conn, !flush);
    gate_table_remove(step->server, entry);
    if (dialed) {
        gate_tell_closed(step, conn);
    }
}

static void gate_refuse(struct gate_step *step, struct gate_entry *entry, enum reason why)
{
    gate_close(step, entry, &(struct sasl_peer_result){.status = SASL_PEER_FAILED, .why = why},
               false);
}

/* An accepted peer has proved no identity, and `result` says why. */
static void gate_on_anonymous(struct gate_step *step, struct gate_entry *entry,
                              const struct sasl_peer_result *result)
{
    ENSURE(!entry->dialed);
    if (step->server->config.sasl_server_required) {
        gate_close(step, entry, result, entry->phase == GATE_LOGIN);
        return;
    }
    server_gate_report(step->server, step->fx, entry, PEER_LOGIN_WAIVED, result);
    gate_admit(step, entry);
}

static void gate_on_no_login(struct gate_step *step, struct gate_entry *entry)
{
    gate_on_anonymous(
        step, entry,
        &(struct sasl_peer_result){.status = SASL_PEER_FAILED, .why = REASON_LOGIN_MISSING});
}

/* ---- the login ---- */

static bool gate_lists_host(const struct membership *membership, struct span principal)
{
    for (uint32_t i = 0; i < membership->count; i++) {
        const struct member *member = &membership->members[i];

        for (uint32_t j = 0; j < member->address_count; j++) {
            if (sasl_peer_is_of_host(principal, member->addresses[j].host)) {
                return true;
            }
        }
    }
    return false;
}

/* Every principal of the realm can get a ticket for this server, so only the hosts of members are
 * admitted. Apache keeps the hosts that it had at its start. Here they follow each reconfiguration,
 * from its proposal on, because its commit may need the new server's acknowledgement. */
static bool gate_is_authorized(const struct server *server, struct span name)
{
    const struct ensemble *ensemble = &server->members.ensemble;

    return server->config.sasl.quorum_server.mechanism != SASL_GSSAPI ||
           gate_lists_host(ensemble->committed, name) ||
           (ensemble_is_changing(ensemble) && gate_lists_host(ensemble->seen, name));
}

static void gate_on_result(struct gate_step *step, struct gate_entry *entry,
                           struct sasl_peer_result result)
{
    if (result.status == SASL_PEER_PROVED && !entry->dialed &&
        !gate_is_authorized(step->server, result.step.name)) {
        result.status = SASL_PEER_FAILED;
        result.why = REASON_LOGIN_FOREIGN_HOST;
    }
    switch (result.status) {
    case SASL_PEER_WAITING:
        return;
    case SASL_PEER_PROVED:
        if (!entry->dialed) {
            sasl_peer_accept(&entry->login, step->fx, &result.step);
        }
        server_gate_report(step->server, step->fx, entry, PEER_LOGIN_PROVED, &result);
        gate_admit(step, entry);
        return;
    case SASL_PEER_FAILED:
        if (entry->dialed || result.why == REASON_LOGIN_MALFORMED) {
            gate_close(step, entry, &result, false);
        } else {
            sasl_peer_reject(&entry->login, step->fx);
            gate_on_anonymous(step, entry, &result);
        }
        return;
    }
}

/* `target` is the acceptor's principal. If out of memory, it closes the connection and returns
 * false. */
static bool gate_begin_login(struct gate_step *step, struct gate_entry *entry, struct span target)
{
    const struct config_sasl *sasl = &step->server->config.sasl;
    struct sasl_options options = {.role = entry->dialed ? SASL_INITIATOR : SASL_ACCEPTOR,
                                   .port = SASL_QUORUM_PORT,
                                   .credentials =
                                       entry->dialed ? &sasl->quorum_learner : &sasl->quorum_server,
                                   .target = target,
                                   .canonicalize = step->server->config.kerberos_canonical,
                                   .tag = entry->tag,
                                   .seed = step->server->seed,
                                   .now_us = step->in->mono_us};

    entry->phase = GATE_LOGIN;
    if (entry->greeting.failed ||
        !sasl_peer_begin(&entry->login, step->server->mem, entry->conn, &options)) {
        gate_refuse(step, entry, REASON_OUT_OF_MEMORY);
        return false;
    }
    return true;
}

/* ---- new connections ---- */

/* The server that a module is dialling on `conn`. Returns the kind of port, or 0 if no module waits
 * for that connection. */
static uint32_t gate_dial_of(const struct server *server, uint32_t conn, int64_t *sid,
                             struct span *host)
{
    const struct zab_learner *learner = &server->learner;

    if (zab_learner_owns(learner, conn) && learner->phase == LEARNER_CONNECT) {
        *sid = learner->master == -1 ? learner->leader : learner->master;
        *host = zab_learner_dialed_host(learner);
        return learner->master == -1 ? LISTENER_QUORUM : LISTENER_OBSERVERS;
    }
    return peers_is_dialing(&server->peers, conn, sid, host) ? LISTENER_ELECTION : 0;
}

static void gate_on_dialed(struct gate_step *step)
{
    struct server *server = step->server;
    uint32_t conn = step->in->opened.conn;
    int64_t sid;
    struct span host;
    uint32_t port = gate_dial_of(server, conn, &sid, &host);
    struct gate_entry *entry = port == 0 ? NULL : gate_table_add(step->server, step->in, port);
    char buffer[SASL_NAME_MAX + 2]; /* a principal that is cut is still too long for the login */
    struct text target;

    if (entry == NULL) {
        fx_close(step->fx, conn, true);
        gate_tell_closed(step, conn);
        return;
    }
    entry->sid = sid;
    gate_await(step, entry);
    if (port == LISTENER_ELECTION) {
        bytes_raw(&entry->greeting, server->peers.hello.at, server->peers.hello.len);
    }
    text_init(&target, buffer, sizeof buffer);
    sasl_peer_target(server->config.sasl_principal, host, &target);
    if (gate_begin_login(step, entry, span_make(buffer, target.len))) {
        gate_on_result(step, entry,
                       sasl_peer_start(&entry->login, step->fx, bytes_span(&entry->greeting)));
    }
}

static void gate_on_accepted(struct gate_step *step)
{
    struct server_gate *gate = &step->server->gate;
    struct gate_entry *entry = gate_table_add(step->server, step->in, step->in->opened.listener);

    if (entry == NULL) {
        fx_close(step->fx, step->in->opened.conn, true);
        return;
    }
    entry->phase = entry->port == LISTENER_ELECTION ? GATE_GREETING : GATE_PEEK;
    gate_await(step, entry);
    if (gate->accepted_count > GATE_ACCEPTED_MAX) {
        gate_refuse(step, gate_table_most_crowded(gate), REASON_TOO_MANY_LOGINS);
    }
}

/* Returns false if the gate leaves the connection to its module. */
static bool gate_on_opened(struct gate_step *step)
{
    uint32_t listener = step->in->opened.listener;
    struct gate_entry *stale = map_find(&step->server->gate.by_conn, step->in->opened.conn);

    if (stale != NULL) {
        gate_table_remove(step->server, stale);
    }
    if (listener == 0 && step->server->config.sasl_learner_required) {
        gate_on_dialed(step);
        return true;
    }
    if (listener == LISTENER_ELECTION || listener == LISTENER_QUORUM ||
        listener == LISTENER_OBSERVERS) {
        gate_on_accepted(step);
        return true;
    }
    return false;
}

/* ---- bytes ---- */

/* Returns true if the opening message is complete.
 *
 * A peer that does not log in may send nothing more, because it waits for this server's vote.
 * Apache then waits for its socket timeout. Here such a peer is admitted after a short grace
 * period, unless a login is required. */
static bool gate_on_greeting(struct gate_step *step, struct gate_entry *entry)
{
    struct wire_hello hello;
    size_t used;
    enum err err = wire_hello_next(step->rest, &hello, &used);

    if (err == ERR_SHORT) {
        return false;
    }
    if (err != ERR_OK) {
        gate_refuse(step, entry, peers_why_malformed(step->rest, err));
        return false;
    }
    entry->sid = hello.sid;
    entry->phase = GATE_PEEK;
    bytes_raw(&entry->greeting, step->rest.at, used);
    step->rest = span_make(step->rest.at + used, step->rest.len - used);
    gate_await(step, entry);
    if (!step->server->config.sasl_server_required) {
        gate_set_deadline(step, entry, step->server->gate.grace_us);
        entry->lenient = true;
    }
    return true;
}

/* Returns true if a login begins. */
static bool gate_on_first_bytes(struct gate_step *step, struct gate_entry *entry)
{
    enum err err = wire_auth_peek(step->rest);

    if (err == ERR_MAGIC) {
        gate_on_no_login(step, entry);
        return false;
    }
    if (entry->lenient && step->rest.len > 0) {
        gate_await(step, entry);
    }
    return err == ERR_OK && gate_begin_login(step, entry, span_text(""));
}

static void gate_on_bytes(struct gate_step *step, struct gate_entry *entry)
{
    struct sasl_peer_result result;
    size_t before;

    if ((entry->phase == GATE_GREETING && !gate_on_greeting(step, entry)) ||
        (entry->phase == GATE_PEEK && !gate_on_first_bytes(step, entry))) {
        return;
    }
    do {
        before = step->rest.len;
        result = sasl_peer_on_bytes(&entry->login, step->fx, &step->rest);
        if (step->rest.len < before) {
            gate_await(step, entry); /* at most SASL_STEPS_MAX times */
        }
    } while (result.status == SASL_PEER_WAITING && step->rest.len < before);
    gate_on_result(step, entry, result);
}

/* A peer that was admitted after the grace period may still begin a login, as Apache does after a
 * slow KDC. It may already have received a vote, so it must connect again, and gets more time. */
static bool gate_on_late_login(struct gate_step *step)
{
    struct server *server = step->server;
    uint32_t conn = step->in->bytes.conn;
    uint64_t limit_us = server->peers.settings.opening_us;

    if (server->config.sasl_server_required || conn < CONN_ACCEPTED || step->rest.len < 4 ||
        wire_auth_peek(step->rest) == ERR_MAGIC || !peers_owns_conn(&server->peers, conn)) {
        return false;
    }
    server->gate.grace_us =
        server->gate.grace_us < limit_us / 2 ? 2 * server->gate.grace_us : limit_us;
    fx_close(step->fx, conn, true);
    gate_tell_closed(step, conn);
    return true;
}

/* ---- other inputs ---- */

static void gate_on_closed(struct gate_step *step, struct gate_entry *entry)
{
    uint32_t conn = entry->conn;

    if (entry->dialed) {
        gate_refuse(step, entry, REASON_LOGIN_CLOSED);
    } else if (entry->phase == GATE_PEEK && entry->port == LISTENER_ELECTION) {
        gate_on_no_login(step, entry); /* a nudge consists of the opening message alone */
        gate_tell_closed(step, conn);
    } else {
        gate_table_remove(step->server, entry);
    }
}

static bool gate_on_post(struct gate_step *step)
{
    struct gate_entry *entry;
    uint64_t tag;

    if (!sasl_response_tag(step->in, &tag) || (tag & GATE_TAG) == 0) {
        return false;
    }
    entry = gate_table_find_pending(&step->server->gate, tag);
    if (entry != NULL) {
        gate_on_result(step, entry, sasl_peer_resume(&entry->login, step->fx, step->in));
    }
    return true;
}

/* Returns false if the input is not for the gate. */
static bool gate_take(struct gate_step *step)
{
    const struct map *by_conn = &step->server->gate.by_conn;
    const struct input *in = step->in;
    struct gate_entry *entry;

    if (in->kind == IN_BYTES) {
        step->rest = in->bytes.span;
        entry = map_find(by_conn, in->bytes.conn);
        if (entry == NULL) {
            return gate_on_late_login(step);
        }
        gate_on_bytes(step, entry);
        step->fx->taken = in->bytes.span.len - step->rest.len;
        return true;
    }
    if (in->kind == IN_CLOSED) {
        entry = map_find(by_conn, in->closed.conn);
        if (entry != NULL) {
            gate_on_closed(step, entry);
        }
        return entry != NULL;
    }
    return in->kind == IN_OPENED ? gate_on_opened(step) : in->kind == IN_POST && gate_on_post(step);
}

/* A module closes a connection that it is dialling without telling the gate. */
static void gate_forget_abandoned(struct gate_step *step)
{
    struct list *entries = &step->server->gate.dialed;
    struct list *next;
    int64_t sid;
    struct span host;

    for (struct list *link = entries->next; link != entries; link = next) {
        struct gate_entry *entry = LIST_ITEM(link, struct gate_entry, link);

        next = link->next;
        if (gate_dial_of(step->server, entry->conn, &sid, &host) == 0) {
            gate_table_remove(step->server, entry);
        }
    }
}

static void gate_expire(struct gate_step *step, struct list *entries)
{
    struct server_gate *gate = &step->server->gate;
    struct list *next;

    for (struct list *link = entries->next; link != entries; link = next) {
        struct gate_entry *entry = LIST_ITEM(link, struct gate_entry, link);

        next = link->next;
        if (step->in->mono_us < entry->until_us) {
            gate->wake_us = MIN(entry->until_us, gate->wake_us);
        } else if (entry->lenient) {
            gate_admit(step, entry);
        } else {
            gate_refuse(step, entry,
                        entry->login.pending ? REASON_LOGIN_KERBEROS_TIMEOUT
                                             : REASON_LOGIN_TIMEOUT);
        }
    }
}

void server_gate_route(struct server *server, struct fx *fx, const struct input *in)
{
    struct server_gate *gate = &server->gate;
    struct gate_step step = {.server = server, .fx = fx, .in = in};

    gate_forget_abandoned(&step);
    if (!gate_take(&step)) {
        server_route(server, fx, in);
    }
    if (in->mono_us >= gate->wake_us) {
        step.rest = span_make(NULL, 0);
        gate->wake_us = WAKE_NEVER;
        gate_expire(&step, &gate->accepted);
        gate_forget_abandoned(&step);
        gate_expire(&step, &gate->dialed);
    }
    fx_wake(fx, gate->wake_us);
}
