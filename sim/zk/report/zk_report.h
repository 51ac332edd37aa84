/* zk_report.h - a run as users see it: timeline, states, results and history. */
#ifndef SIM_ZK_REPORT_ZK_REPORT_H
#define SIM_ZK_REPORT_ZK_REPORT_H

#include "sim/zk/zk_guest.h"

/* zk_look.c */
void zk_look(struct guest_run *run, uint32_t process, struct guest_look *to);
/* Format a transaction, for example: create /a "1" */
void zk_text_txn(struct text *text, struct span bytes);
void zk_text_data(struct text *text, struct txn_data data); /* with a leading space */

/* zk_results.c */
/* Keep the content of a response in op->result and op->stat, for `returned` and `stat`. */
void zk_result_keep(struct zk_run *zk, struct zk_ask *op, const struct client_answer *answer);

/* zk_record.c: these do nothing unless run->recording is set */
void zk_record_begin(struct zk_run *zk);
void zk_record_ask(struct zk_run *zk, struct zk_ask *op, struct span ask);
void zk_record_answer(struct zk_run *zk, uint64_t tag, const struct client_answer *answer);
void zk_record_news(struct zk_run *zk, const struct zk_client *client, const struct effect *effect);
void zk_record_txn(struct zk_run *zk, const struct txn *txn);
/* Record the operations that never got a response. */
void zk_record_end(struct zk_run *zk);
/* zk_timeline.c: called before the trace event has any other effect */
void zk_timeline_trace(struct zk_run *zk, const struct sim_event *event);

/* zk_znodes.c: for guest_set_dump. */
bool zk_put_znodes(struct guest_run *run, struct bytes *out);

#endif
