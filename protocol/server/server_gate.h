/* server_gate.h - SASL between servers: holds each new connection until its login has ended.
 *
 * With quorum.auth.enableSasl, the server's inputs pass through the gate. It keeps the IN_OPENED of
 * every connection to or from another server, and the opening message of the election port, and
 * delivers them after the login. The election port, the leader and the learner therefore never
 * learn of a peer that has not passed a required login. To the module that dialled, a failed login
 * looks like a failed dial.
 *
 *     accepted on the election port --> GREETING --opening message--+
 *     accepted on another port -------------------------------------+--> PEEK --magic--> LOGIN
 *     dialled, with learnerRequireSasl ------------------------------------------------> LOGIN
 *
 * Source: Apache QuorumCnxManager.handleConnection and startConnection, LearnerHandler,
 * Learner.connectToLeader; docs/operate/sasl.md. */
#ifndef PROTOCOL_SERVER_SERVER_GATE_H
#define PROTOCOL_SERVER_SERVER_GATE_H

#include "base/list.h"
#include "base/map.h"
#include "protocol/sasl/sasl_peer.h"
#include "protocol/trace.h"

#define GATE_ACCEPTED_MAX 256u /* accepted connections that have not finished their login */
#define GATE_ADDRESS_MAX  72u
#define GATE_REPORTS_MAX  32u
#define GATE_TAG          (UINT64_C(1) << 63) /* the client port has the other tags */

enum gate_phase {
    GATE_GREETING, /* the opening message of the election port is incomplete */
    GATE_PEEK,     /* it is not known yet whether the peer logs in */
    GATE_LOGIN
};

/* A connection in the gate. */
struct gate_entry {
    struct list link;
    uint32_t conn;
    uint32_t port; /* enum server_listener: the kind of port, at either end */
    bool dialed;
    bool lenient; /* PEEK: at the deadline, it counts as a peer that does not log in */
    enum gate_phase phase;
    int64_t sid; /* the server that was dialled, or the id in the opening message; -1: unknown */
    uint64_t tag;
    uint64_t until_us;
    uint64_t host;       /* hash of the remote host */
    uint32_t neighbours; /* other accepted connections from that host */
    uint32_t address_len;
    char address[GATE_ADDRESS_MAX]; /* remote host:port */
    struct bytes greeting;          /* the opening message, received or to be sent */
    struct sasl_peer login;
};

/* The rate limit of one kind of trace event. */
struct gate_report {
    uint64_t key;
    uint64_t quiet_until_us;
    uint64_t suppressed;
};

struct server_gate {
    bool enabled;
    struct map by_conn;
    struct list accepted, dialed; /* struct gate_entry, oldest first */
    uint32_t accepted_count;
    uint64_t serial;
    uint64_t grace_us; /* see gate_on_greeting */
    uint64_t wake_us;  /* no deadline is earlier */
    struct gate_report reports[GATE_REPORTS_MAX];
};

struct server;

/* Call it at boot, after the configuration has been checked. */
void server_gate_init(struct server *server);
/* Takes the place of server_route while the gate is enabled. */
void server_gate_route(struct server *server, struct fx *fx, const struct input *in);

/* -- server_gate_table.c -- */
/* An entry for the connection of the IN_OPENED `in`. NULL if out of memory. */
struct gate_entry *gate_table_add(struct server *server, const struct input *in, uint32_t port);
/* Free the entry. The connection stays as it is. */
void gate_table_remove(struct server *server, struct gate_entry *entry);
/* The oldest accepted connection of the host that has the most, so that a flood displaces only
 * itself. There must be one. */
struct gate_entry *gate_table_most_crowded(const struct server_gate *gate);
/* Has a connection that was accepted on this kind of port begun a login that has not ended? */
bool gate_table_has_login(const struct server_gate *gate, uint32_t port);
/* The entry that waits for the driver's response with this tag, or NULL. */
struct gate_entry *gate_table_find_pending(const struct server_gate *gate, uint64_t tag);

/* -- server_gate_report.c -- */
/* Emit TRACE_PEER_LOGIN, at most once in 10 seconds for each reason, peer and port. */
void server_gate_report(struct server *server, struct fx *fx, const struct gate_entry *entry,
                        enum peer_login outcome, const struct sasl_peer_result *result);

#endif
