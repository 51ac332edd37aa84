/* actions.h - finds the entries of a programs file that an operator can use
 * (docs/your-system/servers.md). */
#ifndef SIM_PROGRAMS_ACTIONS_H
#define SIM_PROGRAMS_ACTIONS_H

#include "sim/programs/parts.h"

#define ACTIONS_NAMED_MAX 12u
#define ACTION_NAME_BYTES 31u

/* The n-th `action.NAME`; NULL after the last one. */
const struct program_command *actions_nth(const struct programs *programs, uint32_t nth);
/* `name` is that of an action, a server or a group. NULL if there is no such entry. */
const struct program_command *actions_find(const struct programs *programs, enum part_kind kind,
                                           struct span name);
/* "node" for n1, "servers" for s1, "proxy" for proxy1 */
struct span actions_group_of(struct span server);
/* The entry of a server, or else that of its group. NULL also stands for `rollback = no`. */
const struct program_command *actions_of_server(const struct programs *programs,
                                                enum part_kind kind, struct span server);
bool actions_have(const struct programs *programs, enum part_kind kind);
/* Does the command have a placeholder that describes the target? */
bool actions_need_target(const struct program_command *command);

#endif
