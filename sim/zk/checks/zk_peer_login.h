/* zk_peer_login.h - the check `peer-identity`: SASL between servers.
 *
 * The check compares the passwords in the configurations of the two servers, and watches what each
 * server sends. It does not use the servers' own opinion of a login. A server that has admitted a
 * peer responds to it with a vote or a ZAB packet, and that record reveals a wrong admission. */
#ifndef SIM_ZK_CHECKS_ZK_PEER_LOGIN_H
#define SIM_ZK_CHECKS_ZK_PEER_LOGIN_H

#include "sim/zk/zk_guest.h"

/* Call it for every SIM_AT_SEND if zk->peers_log_in is set. */
void zk_peer_login_on_send(struct zk_run *zk, const struct sim_event *event);

#endif
