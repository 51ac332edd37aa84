/* job.h - private to live/kerberos/: a request and its result, which one thread owns at a time. */
#ifndef LIVE_KERBEROS_JOB_H
#define LIVE_KERBEROS_JOB_H

#include "base/list.h"
#include "live/kerberos/kerberos.h"

struct job_result {
    enum kerberos_outcome outcome;
    struct bytes state, token, name, default_realm;
    char reason[KERBEROS_REASON_MAX];
};

struct job {
    struct list link;
    struct mem_heap heap;
    struct bytes datagram;
    struct kerberos_request request; /* points into `datagram` */
    struct job_result result;
    int64_t deadline_ms; /* while it waits for a ticket */
    bool warning;        /* not a response: `result.reason` is for the log */
};

/* Returns NULL if out of memory, or if `datagram` is not a request. */
struct job *job_make(struct span datagram);
void job_drop(struct job *job);
void job_drop_all(struct list *jobs);
/* Remove and return the first job; NULL if there is none. */
struct job *job_take(struct list *jobs);

/* Set the outcome and the reason. Bytes other than printable ASCII become question marks, because
 * the library's messages quote names from a peer's token. */
[[gnu::format(printf, 3, 4)]] void job_fail(struct job_result *result,
                                            enum kerberos_outcome outcome, const char *format, ...);

/* The wall clock, by which tickets expire. */
int64_t job_now_ms(void);

#endif
