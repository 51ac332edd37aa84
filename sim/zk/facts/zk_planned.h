/* zk_planned.h - scenario verbs for planned operations on a healthy server: a leadership hand-over,
 * a graceful shutdown, and shedding connections. */
#ifndef SIM_ZK_FACTS_ZK_PLANNED_H
#define SIM_ZK_FACTS_ZK_PLANNED_H

#include "sim/zk/zk_guest.h"

enum err zk_run_hand_over(struct guest_run *run, const struct guest_call *call);
enum err zk_run_shutdown(struct guest_run *run, const struct guest_call *call);
extern const struct guest_param zk_query_params[1];
enum err zk_run_query(struct guest_run *run, const struct guest_call *call);
enum err zk_run_shed(struct guest_run *run, const struct guest_call *call);
extern const struct guest_param zk_shed_params[1];

/* A server has replied to one of these verbs. */
void zk_planned_on_answer(struct zk_run *zk, const struct sim_event *event);
/* Was the client's server told to close this connection? */
bool zk_planned_disconnects(const struct zk_run *zk, const struct zk_client *client);

#endif
