/* mit_ticket.c - tickets in this program's own memory. */
#include "live/kerberos/mit/mit.h"

#include <stdlib.h>

struct backend_ticket *mit_ticket_make(struct mit_call *call, const krb5_creds *credentials)
{
    struct backend_ticket *ticket = calloc(1, sizeof *ticket);

    if (ticket != NULL) {
        ticket->mit = call->mit;
        if (call->mit->krb5_init_context(&ticket->context) == 0 &&
            call->mit->krb5_copy_creds(ticket->context, credentials, &ticket->credentials) == 0) {
            return ticket;
        }
    }
    backend_ticket_drop(ticket);
    job_fail(call->result, KERBEROS_UNAVAILABLE, "out of memory");
    return NULL;
}

krb5_ccache mit_ticket_store(struct mit_call *call, const struct backend_ticket *ticket)
{
    const struct mit_library *mit = call->mit;
    krb5_ccache cache;

    if (mit->krb5_cc_new_unique(call->context, "MEMORY", NULL, &cache) == 0) {
        if (mit->krb5_cc_initialize(call->context, cache, ticket->credentials->client) == 0 &&
            mit->krb5_cc_store_cred(call->context, cache, ticket->credentials) == 0) {
            return cache;
        }
        (void)mit->krb5_cc_destroy(call->context, cache);
    }
    job_fail(call->result, KERBEROS_UNAVAILABLE, "out of memory");
    return NULL;
}

int64_t backend_ticket_end_ms(const struct backend_ticket *ticket)
{
    /* The type is signed, but the library treats times after 2038 as unsigned. */
    return (int64_t)(uint32_t)ticket->credentials->times.endtime * 1000;
}

void backend_ticket_drop(struct backend_ticket *ticket)
{
    if (ticket != NULL) {
        ticket->mit->krb5_free_creds(ticket->context, ticket->credentials);
        ticket->mit->krb5_free_context(ticket->context);
        free(ticket);
    }
}
