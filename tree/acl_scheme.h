/* acl_scheme.h - which ids each authentication scheme accepts, and which clients they match.
 *
 * Source: Apache IPAuthenticationProvider (3.9.4), DigestAuthenticationProvider,
 * X509AuthenticationProvider, SASLAuthenticationProvider; tree/README.md, "Access
 * control". */
#ifndef TREE_ACL_SCHEME_H
#define TREE_ACL_SCHEME_H

#include "tree/acl.h"

/* Does the connection id `mine` (of the same scheme) match the id `wanted` of an ACL item? */
bool acl_scheme_match(struct span scheme, struct span mine, struct span wanted,
                      const struct acl_policy *policy);
/* Does an id of this scheme count as authentication (for "auth" items)? An address does not. */
bool acl_scheme_proves(struct span scheme, const struct acl_policy *policy);

#endif
