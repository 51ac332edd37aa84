/* sasl_login.h - private to sasl: the state of a login, which the mechanisms share. */
#ifndef PROTOCOL_SASL_SASL_LOGIN_H
#define PROTOCOL_SASL_SASL_LOGIN_H

#include "base/strings.h"
#include "protocol/sasl/sasl.h"

#define SASL_NONCE_LEN 40u /* characters, as in Java */
#define SASL_HEX_LEN   32u /* an MD5 hash in hexadecimal digits */

/* A mechanism writes `token`, `name` and `detail`, and returns the status. sasl.c clears `token`
 * and `detail` before each step, applies the limits, and makes the result. */
struct sasl_login {
    struct mem *mem;
    struct sasl_options options; /* options.target points into `target` */
    struct bytes target;
    enum sasl_status status; /* of the last step; SASL_SEND before the first */
    uint32_t steps;          /* calls of sasl_step, including the current one */
    struct bytes token;
    bool has_token; /* set it to send `token` with SASL_DONE */
    struct bytes name;
    struct bytes authorization; /* acceptor: the authorization id that the peer sent, if any */
    struct bytes detail;
    enum sasl_failure failure;
    struct {
        char nonce[SASL_NONCE_LEN]; /* this side's */
        char proof[SASL_HEX_LEN];   /* initiator: the rspauth that the acceptor must send */
    } digest;
    struct {
        struct bytes state; /* the driver's, between two steps */
        struct bytes realm;
    } gssapi;
};

/* Record the failure and return SASL_FAILED. `detail` may be empty. */
static inline enum sasl_status sasl_fail(struct sasl_login *login, enum sasl_failure failure,
                                         const char *detail)
{
    login->failure = failure;
    bytes_str(&login->detail, detail);
    return SASL_FAILED;
}

/* sasl_digest.c */
enum sasl_status sasl_digest_step(struct sasl_login *login, struct span token);

/* sasl_gssapi.c */
enum sasl_status sasl_gssapi_step(struct sasl_login *login, struct span token, struct fx *fx);
enum sasl_status sasl_gssapi_resume(struct sasl_login *login, const struct input *in);

#endif
