/* resolve.h - resolves the address of a server. */
#ifndef CLI_LINK_RESOLVE_H
#define CLI_LINK_RESOLVE_H

#include "base/span.h"

struct addrinfo;
/* Resolve "host:port" or "[host]:port"; free the result with freeaddrinfo. `port` is the default
 * port, or NULL if one is required. On failure, returns NULL and sets *why. */
struct addrinfo *cli_resolve(struct span address, const char *port, const char **why);

#endif
