/* sasl_digest.h - private to sasl and its tests: the hashes of DIGEST-MD5. */
#ifndef PROTOCOL_SASL_SASL_DIGEST_H
#define PROTOCOL_SASL_SASL_DIGEST_H

#include "protocol/sasl/sasl_directives.h"
#include "protocol/sasl/sasl_login.h"

/* The initiator's `response`, or the acceptor's `rspauth`, for the first use of a nonce and without
 * a security layer. It reads username, realm, nonce, cnonce, uri and authzid.
 *
 * Source: RFC 2831, sections 2.1.2.1 and 2.1.3. */
void sasl_digest_hash(const struct directives *parts, struct span password, enum sasl_role prover,
                      char out[SASL_HEX_LEN]);

#endif
