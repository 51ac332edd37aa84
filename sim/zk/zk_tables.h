/* zk_tables.h - the guest's tables, which other files define for zk_guest.c. */
#ifndef SIM_ZK_ZK_TABLES_H
#define SIM_ZK_ZK_TABLES_H

#include "protocol/trace.h"
#include "sim/guest.h"

/* zk_words.c */
#define ZK_RECORDS      56u
#define ZK_TRACE_EVENTS ((uint32_t)TRACE_COUNT - 1u)
extern const struct guest_record zk_records[];
extern const char *const zk_record_colours[];
extern const struct guest_trace_event zk_trace_events[];
/* Does `text` name the reason in `bytes`, by its code or by its detail? */
bool zk_trace_text_matches(struct span bytes, struct span text);
extern const struct sim_trace_event zk_trace_words[];
/* zk_roles.c */
#define ZK_ROLES 12u
extern const struct guest_role zk_roles[];
uint32_t zk_role_most(const struct guest_value *options, uint32_t clients, uint32_t role);
/* Path prefixes of nodes that no operation creates: servers do, or `history` lines (/h1-8). */
#define ZK_NODES_KNOWN "/zookeeper|/h1|/h2|/h3|/h4|/h5|/h6|/h7|/h8|/h9"
/* zk_verbs.c, zk_verbs_ops.c, zk_recipes.c */
#define ZK_VERBS 55u
extern const struct guest_verb zk_verbs[];
/* zk_conditions.c, zk_asks.c */
#define ZK_CONDITIONS 34u
extern const struct guest_condition zk_conditions[];
/* zk_history.c */
#define ZK_SETUPS 1u
extern const struct guest_verb zk_setups[];
/* zk_codec_words.c */
void zk_record_words(struct guest_run *run, const struct sim_event *event, struct text *text);

#endif
