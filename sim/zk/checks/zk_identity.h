/* zk_identity.h - the check `identity`: no request runs under a SASL identity that its connection
 * has not proved.
 *
 * The check uses neither the trace events nor the memory of servers, nor their SASL and ACL code.
 * It reads the records that clients send and receive, and verifies each DIGEST-MD5 response itself,
 * with the passwords of users=. That gives two sets of users for each request:
 *
 *   proved      the connection has sent a correct response for them. The request may use no other.
 *   confirmed   the server had accepted their login before the client sent the request. The request
 *               must have their permissions.
 *
 * The sets differ while a login is in flight. zk_identity.c keeps them, and
 * zk_identity_access.c compares them with the results of requests.
 *
 * The family applies only to runs with users=. Exempt: runs with a Byzantine process, responses of
 * a read-only server, and ACL entries of other schemes than world and sasl. */
#ifndef SIM_ZK_CHECKS_ZK_IDENTITY_H
#define SIM_ZK_CHECKS_ZK_IDENTITY_H

#include "sim/zk/oracle/zk_access.h"
#include "sim/zk/zk_family.h"

#define ZK_NONCE_MAX 128u

/* The newest connection of a client. */
struct zk_identity_client {
    uint32_t conn;        /* its number in the client process */
    uint32_t place;       /* its index in `proved`; 0: the client has had none */
    uint32_t confirmed;   /* set of users */
    uint32_t ever_lacked; /* users that were not confirmed for some request, on any connection */
    bool sent_auth;       /* the client has sent an auth packet, on any connection */
    int32_t xid;          /* of the token that has no reply yet; 0: none */
    bool responds;        /* that token is a response to a challenge */
    uint32_t responder;   /* the user for whom it is correct, as a set */
    uint32_t nonce_len;   /* of the open challenge; 0: none */
    uint8_t nonce[ZK_NONCE_MAX];
};

/* A znode that has had an ACL which not everyone may read. */
struct zk_restricted {
    uint32_t place;
    uint64_t acl;
};

struct zk_identity {
    struct zk_access access;
    struct span passwords[ZK_ACCESS_USERS_MAX];
    bool enforced;     /* servers disconnect a client that has no SASL identity */
    bool super_digest; /* an auth packet can make a super user */
    struct zk_identity_client clients[GUEST_PROCESS_MAX]; /* by index in zk->clients */
    uint32_t *proved;                                     /* set of users, for each connection */
    uint32_t proved_count, proved_room;
    struct map nonces; /* hashes of all challenges */
    struct zk_restricted *restricted;
    uint32_t restricted_count, restricted_room;
};

/* NULL without users=. */
static inline struct zk_identity *zk_identity_of(const struct zk_run *zk)
{
    return zk_run_state(zk, ZK_FAMILY_IDENTITY);
}

/* ---- zk_identity.c ---- */
/* A record of the client port leaves a client, or reaches it. */
void zk_identity_on_record(struct zk_run *zk, const struct sim_event *event);
/* Must a server close the client's connection because it has not logged in? */
bool zk_identity_is_refused(const struct zk_run *zk, const struct zk_client *client);
/* Begin the message of a violation with the client's name. `buffer` has ZK_WORDS_MAX bytes. */
void zk_identity_text_begin(const struct zk_run *zk, struct text *text, char *buffer,
                            uint32_t client);
/* End it with the users that the connection has proved, and report it. */
void zk_identity_fail(struct zk_run *zk, struct text *text, uint32_t users);
/* zk_meets for this check. */
void zk_identity_meets(struct zk_run *zk);

/* ---- zk_identity_access.c ---- */
/* The hooks on_change, and on_response for ZK_RESPONSE_DECODED. */
void zk_identity_commit(struct zk_run *zk, const struct zk_change *change);
void zk_identity_answer(struct zk_run *zk, const struct zk_response *response);
/* A client receives a watch event. */
void zk_identity_event(struct zk_run *zk, uint32_t client, const struct wire_event *event,
                       int64_t zxid);
/* May an ACL have kept a watch event for this znode from the client? */
bool zk_identity_may_hide(struct zk_run *zk, uint32_t client, struct span path);

#endif
