/* acl.h - access control lists: encoding, fix-up, permission checks, and the table that stores each
 * distinct list once.
 *
 * A list is always kept in its wire form (the items of a jute vector<ACL>, without the count).
 * Equal lists are therefore equal bytes, decoding allocates nothing, and files and replies copy the
 * bytes unchanged. Source: Apache PrepRequestProcessor.fixupACL, ZooKeeperServer.checkACL,
 * ReferenceCountedACLCache and the providers of org.apache.zookeeper.server.auth. */
#ifndef TREE_ACL_H
#define TREE_ACL_H

#include "base/bytes.h"
#include "base/list.h"
#include "base/map.h"
#include "tree/code.h"

/* A list; its bytes are borrowed. */
struct acl_list {
    struct span raw; /* count x {int perms; ustring scheme; ustring id} */
    uint32_t count;
    bool is_null; /* vector length -1 */
};

/* One item of a list; its bytes are borrowed. */
struct acl {
    int32_t perms;
    struct span scheme, id;
    bool scheme_null, id_null;
};

/* An identity of a connection: ("ip", "10.0.0.1"), ("digest", "bob:..."), ("super", ""). */
struct acl_id {
    struct span scheme, id;
};

/* Configuration that checks depend on; all zero = Apache's defaults. */
struct acl_policy {
    bool skip;              /* skipACL=yes: every check passes */
    bool digest_disabled;   /* DigestAuthenticationProvider.enabled=false */
    struct span any_sasl;   /* zookeeper.letAnySaslUserDoX */
    struct span x509_super; /* X509AuthenticationProvider.superUser */
    /* Providers that are loaded. Without `sasl`, ids of that scheme still count, but only a client
     * with such an id may name the scheme in an ACL. */
    bool sasl, x509;
};

/* -- encoding -- */

/* vector<ACL>; on a malformed list in->err is set and the result is empty. */
struct acl_list acl_list_read(struct reader *in);
void acl_list_write(struct bytes *out, struct acl_list list);
/* Take the first item off `rest`; false at the end. For (rest = list; acl_next(&rest, &acl);). */
bool acl_next(struct acl_list *rest, struct acl *acl);
/* Append one item to the raw bytes of a list under construction. */
void acl_write_item(struct bytes *raw, struct acl acl);
/* world:anyone:cdrwa, a constant. */
struct acl_list acl_open(void);
/* world:anyone:r, a constant. */
struct acl_list acl_world_read(void);

/* -- rules -- */

/* The identities that a request is made with. */
struct acl_who {
    const struct acl_id *ids; /* of the connection */
    uint32_t id_count;
    const struct acl_policy *policy; /* NULL: Apache's defaults */
};

/* Build the list that create and setACL store: remove duplicates, replace "auth" with the ids of
 * the connection, and validate every other scheme and id. The result is appended to `raw`, and
 * *fixed is valid until the next write to `raw`. Returns ZK_OK, ZK_INVALIDACL, or ZK_SYSTEMERROR if
 * out of memory. */
enum zk_code acl_fixup(struct acl_list list, const struct acl_who *who, struct bytes *raw,
                       struct acl_list *fixed);
/* True when an id of `who` (or the world) has one of the permissions `wanted`. */
bool acl_check(struct acl_list list, uint32_t wanted, const struct acl_who *who);
/* True when `who` has an id of scheme "super". */
bool acl_is_super(const struct acl_who *who);
/* Is `id` valid in an ACL of `scheme`? Not for world and auth, which acl_fixup handles. */
bool acl_id_valid(struct span scheme, struct span id, const struct acl_policy *policy);
/* The list as getACL shows it without ADMIN: the ids of scheme digest are cut to "user:x". */
void acl_write_masked(struct bytes *out, struct acl_list list);

/* -- the table -- */

/* A stored list. Nodes point at it; NULL stands for index -1, world:anyone:cdrwa. */
struct acl_entry {
    struct list link;      /* all entries, oldest first, including dead ones */
    struct list dead_link; /* entries without references */
    struct acl_entry *same_hash;
    int64_t index; /* as in snapshot files: from 1, never reused */
    uint64_t refs;
    uint64_t hash;
    uint32_t count;
    uint32_t len;
    uint8_t walks; /* one bit per snapshot walk, see walk.h */
    uint8_t raw[];
};

struct acl_table {
    struct mem *mem;
    struct map by_hash;
    struct list entries;
    struct list dead; /* freed by acl_table_purge */
    uint64_t count;   /* live entries */
    int64_t last_index;
    uint8_t walk_polarity; /* initial `walks` of a new entry */
};

void acl_table_init(struct acl_table *table, struct mem *mem, uint64_t seed);
void acl_table_drop(struct acl_table *table);
/* Find or add the entry for `list` and take a reference; *entry = NULL for a null list. Errors:
 * ERR_MEMORY. */
enum err acl_table_use(struct acl_table *table, struct acl_list list, struct acl_entry **entry);
/* Release a reference. An entry without references is dead, but stays readable until the next
 * purge. `entry` may be NULL. */
void acl_table_release(struct acl_table *table, struct acl_entry *entry);
void acl_table_purge(struct acl_table *table);
/* For loading: an entry of a given index, without a reference. Errors: ERR_MEMORY, ERR_RANGE. */
enum err acl_table_load(struct acl_table *table, int64_t index, struct acl_list list,
                        struct acl_entry **entry);
/* For loading: remove entries without reference. */
void acl_table_drop_unused(struct acl_table *table);
/* The list of an entry, valid as long as the entry; NULL gives acl_open(). */
struct acl_list acl_entry_list(const struct acl_entry *entry);

#endif
