/* wallet.h - private to live/kerberos/: an initiator's tickets, and when to replace them.
 *
 * There is one ticket for each identity and target. It is replaced when half of its lifetime has
 * passed, so a login waits for the KDC only if it is the first for its target, or after a long
 * outage. Only the service's login thread calls these functions, except for wallet_fetch. */
#ifndef LIVE_KERBEROS_WALLET_H
#define LIVE_KERBEROS_WALLET_H

#include "live/kerberos/backend.h"

struct wallet {
    struct list entries; /* least recently used first */
    uint32_t count;
    struct list done;    /* output: finished jobs */
    struct list fetches; /* output: links for wallet_fetch */
    /* These belong to the thread that calls wallet_fetch. */
    struct backend_ticket *granting;
    struct job *granting_for; /* a request with the identity of `granting` */
};

void wallet_init(struct wallet *wallet);
/* Free everything, including the entries that were being fetched. */
void wallet_drop(struct wallet *wallet);

/* Take an initiator's step. The job appears in `done`, now or after a fetch. */
void wallet_serve(struct wallet *wallet, struct job *job);
/* Ask the KDC for the ticket that a link from `fetches` needs. This blocks. */
void wallet_fetch(struct wallet *wallet, struct list *fetch);
/* Take the link back after wallet_fetch. */
void wallet_fetched(struct wallet *wallet, struct list *fetch);
/* Handle deadlines. Returns the next one as job_now_ms would; INT64_MAX if there is none. */
int64_t wallet_wake(struct wallet *wallet);

#endif
