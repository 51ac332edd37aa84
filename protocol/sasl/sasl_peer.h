/* sasl_peer.h - the SASL login on one connection between two servers.
 *
 * The server that dialled is the initiator. Each token travels in a QuorumAuthPacket:
 *
 *     initiator                          acceptor
 *     IN_PROGRESS, token   ------->
 *                          <-------      IN_PROGRESS, token      (repeated)
 *     IN_PROGRESS, token   ------->
 *                          <-------      SUCCESS with the last token, or ERROR
 *
 * The login is mutual: an initiator accepts SUCCESS only if the mechanism has also proved the
 * acceptor's identity. Source: Apache SaslQuorumAuthLearner, SaslQuorumAuthServer. */
#ifndef PROTOCOL_SASL_SASL_PEER_H
#define PROTOCOL_SASL_SASL_PEER_H

#include "base/text.h"
#include "protocol/reason.h"
#include "protocol/sasl/sasl.h"

/* RFC 2831 limits a token of DIGEST-MD5 to 4,096 bytes. The margin lets a Kerberos ticket of
 * ordinary size arrive, so that the log can report the different mechanisms. */
#define SASL_PEER_DIGEST_MAX 8192u

struct sasl_peer {
    struct sasl_login *login; /* NULL before sasl_peer_begin */
    uint32_t conn;
    enum sasl_role role;
    uint32_t token_max;
    bool pending;         /* the driver is working on a GSSAPI step */
    bool proved;          /* initiator: its mechanism has finished, and only SUCCESS is missing */
    struct span greeting; /* initiator: borrowed bytes to send before the first packet */
};

enum sasl_peer_status {
    SASL_PEER_WAITING, /* for the peer or for the driver */
    SASL_PEER_PROVED,  /* an acceptor must still call sasl_peer_accept or sasl_peer_reject */
    SASL_PEER_FAILED
};

struct sasl_peer_result {
    enum sasl_peer_status status;
    enum reason why;         /* SASL_PEER_FAILED */
    struct sasl_result step; /* of the mechanism, if it has ended; otherwise zero */
};

/* Create the login. An initiator then calls sasl_peer_start. Returns false if out of memory. */
bool sasl_peer_begin(struct sasl_peer *peer, struct mem *mem, uint32_t conn,
                     const struct sasl_options *options);
/* Allowed in any state, and for a zeroed struct. */
void sasl_peer_drop(struct sasl_peer *peer);

/* Send `greeting` together with the first packet, as soon as there is a token for it. The caller
 * keeps `greeting` valid until the login is dropped. */
struct sasl_peer_result sasl_peer_start(struct sasl_peer *peer, struct fx *fx,
                                        struct span greeting);
/* Take one packet off the front of *input, if it is complete. */
struct sasl_peer_result sasl_peer_on_bytes(struct sasl_peer *peer, struct fx *fx,
                                           struct span *input);
/* Take the driver's response. Call it only while `pending` is set. */
struct sasl_peer_result sasl_peer_resume(struct sasl_peer *peer, struct fx *fx,
                                         const struct input *in);
/* An acceptor's last packet. `step` is that of the result SASL_PEER_PROVED. */
void sasl_peer_accept(const struct sasl_peer *peer, struct fx *fx, const struct sasl_result *step);
void sasl_peer_reject(const struct sasl_peer *peer, struct fx *fx);

/* Append the principal of the server at `host`: `pattern`, in which a host part _HOST is replaced
 * by `host` in lower case. Source: Apache SecurityUtils.getServerPrincipal. */
void sasl_peer_target(struct span pattern, struct span host, struct text *principal);
/* Whether `principal` has the form service/host@REALM, and its host is `host` as it is written or
 * in lower case. Source: Apache SaslQuorumServerCallbackHandler. */
bool sasl_peer_is_of_host(struct span principal, struct span host);

#endif
