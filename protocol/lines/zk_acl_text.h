/* zk_acl_text.h - ACLs as zkCli writes them: SCHEME:ID:PERMS,... with the letters cdrwa. */
#ifndef PROTOCOL_LINES_ZK_ACL_TEXT_H
#define PROTOCOL_LINES_ZK_ACL_TEXT_H

#include "tree/acl.h"

/* The permission that `letter` stands for, or 0. */
int32_t zk_perm_of_letter(uint8_t letter);
/* Append the text of `list`. */
void zk_acl_text(struct bytes *out, struct acl_list list);

#endif
