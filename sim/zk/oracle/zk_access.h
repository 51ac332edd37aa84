/* zk_access.h - an independent model of what an ACL grants to a set of SASL users.
 *
 * It shares only the encoding of lists with tree/acl.c. Entries of the schemes `world` and `sasl`
 * decide. The model does not know a connection's other identities, so an entry of another scheme
 * may or may not match. Source: Apache ZooKeeperServer.checkACL,
 * SASLAuthenticationProvider.matches. */
#ifndef SIM_ZK_ORACLE_ZK_ACCESS_H
#define SIM_ZK_ORACLE_ZK_ACCESS_H

#include "base/map.h"
#include "tree/acl.h"

#define ZK_ACCESS_USERS_MAX 32u /* a set of users has the bit 1 << index for each */

enum zk_grant {
    ZK_DENIED,
    ZK_UNDECIDED,
    ZK_GRANTED
};

struct zk_access {
    struct mem *mem;
    struct span names[ZK_ACCESS_USERS_MAX]; /* borrowed */
    uint32_t user_count;
    uint32_t supers;      /* the users that a key superUser names */
    struct span any_user; /* letAnySaslUserDoX; borrowed */
    bool skip;            /* skipACL=yes */
    struct map lists;     /* struct acl_list, by zk_parts_acl */
};

void zk_access_init(struct zk_access *access, struct mem *mem);
/* The set that contains the user with this name; empty if there is none. */
uint32_t zk_access_user(const struct zk_access *access, struct span name);
/* Keep a copy of a list that a transaction has stored. Returns false if out of memory. */
bool zk_access_keep(struct zk_access *access, struct acl_list list);
/* Does the list with the hash `acl` (zk_parts_acl) grant one of `perms` to a connection that has
 * logged in as `users`? A list that was never kept is undecided. */
enum zk_grant zk_access_grant(const struct zk_access *access, uint64_t acl, uint32_t perms,
                              uint32_t users);

#endif
