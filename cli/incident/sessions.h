/* sessions.h - follows the open sessions and their ephemeral znodes through the transactions. */
#ifndef CLI_INCIDENT_SESSIONS_H
#define CLI_INCIDENT_SESSIONS_H

#include "base/list.h"
#include "cli/incident/incident.h"
#include "tree/tree.h"

struct sessions {
    struct incident *incident;
    struct map by_id;   /* struct open_session */
    struct map by_path; /* struct ephemeral, by the hash of its path */
    struct list all;
    uint64_t era; /* counts the holes in the history, from 1 */
};

void sessions_init(struct sessions *sessions, struct incident *incident);
void sessions_drop(struct sessions *sessions);
/* Transactions are missing, so the known ephemeral znodes may no longer be the true ones. */
void sessions_doubt(struct sessions *sessions);
/* Add what a snapshot has, at the moment of its zxid. */
void sessions_take_tree(struct sessions *sessions, const struct tree *tree);
/* Returns true if the transaction is an expiry. It then fills *expired, whose paths the caller
 * owns. */
bool sessions_apply(struct sessions *sessions, const struct txn *txn, struct session *expired);
/* Fill incident->survivors. */
void sessions_list_survivors(const struct sessions *sessions);

#endif
