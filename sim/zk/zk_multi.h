/* zk_multi.h - words, ACLs and multis as text, in scenario files and in responses. */
#ifndef SIM_ZK_ZK_MULTI_H
#define SIM_ZK_ZK_MULTI_H

#include "base/bytes.h"
#include "tree/acl.h"

/* Is it a valid path? An invalid one is rejected here, since the server would only return
 * BADARGUMENTS. */
bool zk_is_path(struct span path);

/* Take the next word off `rest`, where words are separated by spaces; false at the end. */
bool zk_word_next(struct span *rest, struct span *word);

/* ---- ACLs as zkCli writes them: SCHEME:ID:PERMS,... with PERMS of the letters cdrwa ---- */
/* Append the items to `raw`; false: not an ACL. */
bool zk_acl_parse(struct span text, struct bytes *raw, struct acl_list *list);

/* ---- multi: OP; OP; ... ----
 * Ops are `create PATH [DATA] [-e] [-s] [-c] [-2] [ttl=MS] [acl=ACL]`, `set PATH DATA [version=N]`,
 * `delete PATH [version=N]`, `check PATH [version=N]`; of a multiRead `get PATH` and `ls PATH`.
 * Data is one word. Appends the request record; false when the text is not understood, and *wrong
 * is the op that is wrong. */
bool zk_multi_parse(struct span text, bool is_read, struct bytes *out, struct span *wrong);

#endif
