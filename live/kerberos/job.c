#include "live/kerberos/job.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

struct job *job_make(struct span datagram)
{
    struct job *job = calloc(1, sizeof *job);

    if (job == NULL) {
        return NULL;
    }
    list_init(&job->link);
    mem_heap_init(&job->heap, UINT64_MAX);
    bytes_init(&job->datagram, &job->heap.mem);
    bytes_init(&job->result.state, &job->heap.mem);
    bytes_init(&job->result.token, &job->heap.mem);
    bytes_init(&job->result.name, &job->heap.mem);
    bytes_init(&job->result.default_realm, &job->heap.mem);
    job->result.outcome = KERBEROS_UNUSABLE;
    bytes_raw(&job->datagram, datagram.at, datagram.len);
    if (job->datagram.failed || !kerberos_request_read(bytes_span(&job->datagram), &job->request)) {
        job_drop(job);
        return NULL;
    }
    return job;
}

void job_drop(struct job *job)
{
    if (job == NULL) {
        return;
    }
    bytes_drop(&job->datagram);
    bytes_drop(&job->result.state);
    bytes_drop(&job->result.token);
    bytes_drop(&job->result.name);
    bytes_drop(&job->result.default_realm);
    free(job);
}

void job_drop_all(struct list *jobs)
{
    struct list *link = jobs->next;

    while (link != jobs) {
        struct job *job = LIST_ITEM(link, struct job, link);

        link = link->next;
        job_drop(job);
    }
    list_init(jobs);
}

struct job *job_take(struct list *jobs)
{
    struct list *link = jobs->next;

    if (link == jobs) {
        return NULL;
    }
    jobs->next = link->next;
    list_take(link);
    return LIST_ITEM(link, struct job, link);
}

void job_fail(struct job_result *result, enum kerberos_outcome outcome, const char *format, ...)
{
    va_list arguments;

    result->outcome = outcome;
    bytes_clear(&result->state);
    bytes_clear(&result->token);
    bytes_clear(&result->name);
    va_start(arguments, format);
    (void)vsnprintf(result->reason, sizeof result->reason, format, arguments);
    va_end(arguments);
    for (char *at = result->reason; *at != '\0'; at++) {
        if (*at < ' ' || *at > '~') {
            *at = '?';
        }
    }
}

int64_t job_now_ms(void)
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}
