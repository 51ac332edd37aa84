#include "live/kerberos/wallet.h"
#include "base/minmax.h"

#include <stdlib.h>

#define WALLET_ENTRIES_MAX 256u
#define WALLET_WAITING_MAX 16u   /* logins that wait for one ticket */
#define WALLET_PATIENCE_MS 4000  /* how long each of them waits; the fetch continues */
#define WALLET_PAUSE_MS    1000  /* minimum time between two fetches of one ticket */
#define WALLET_RETRY_MS    60000 /* maximum time between two attempts to replace a ticket */

struct wallet_entry {
    struct list link;
    struct backend_ticket *ticket; /* may be NULL, or have expired */
    struct list waiting;           /* jobs, oldest first */
    uint32_t waiting_count;
    int64_t fetched_ms; /* when the last fetch ended */
    int64_t refresh_ms; /* when the next one begins; INT64_MAX: when a login needs it */
    bool failed;        /* the last fetch failed, and `job->result` has the reason */
    bool unconfirmed;   /* the last login with `ticket` has not succeeded */
    bool fetching;
    /* While `fetching`, the other thread may write these, except for `job->request`. */
    struct list fetch;
    struct job *job;
    struct backend_ticket *fresh;
};

void wallet_init(struct wallet *wallet)
{
    *wallet = (struct wallet){0};
    list_init(&wallet->entries);
    list_init(&wallet->done);
    list_init(&wallet->fetches);
}

static void wallet_entry_drop(struct wallet_entry *entry)
{
    job_drop_all(&entry->waiting);
    job_drop(entry->job);
    backend_ticket_drop(entry->ticket);
    backend_ticket_drop(entry->fresh);
    free(entry);
}

void wallet_drop(struct wallet *wallet)
{
    struct list *link = wallet->entries.next;

    while (link != &wallet->entries) {
        struct wallet_entry *entry = LIST_ITEM(link, struct wallet_entry, link);

        link = link->next;
        wallet_entry_drop(entry);
    }
    job_drop_all(&wallet->done);
    backend_ticket_drop(wallet->granting);
    job_drop(wallet->granting_for);
}

/* ---- entries ---- */

static bool wallet_same_identity(const struct kerberos_identity *a,
                                 const struct kerberos_identity *b)
{
    return span_equal(a->principal, b->principal) && span_equal(a->keytab, b->keytab) &&
           span_equal(a->ticket_cache, b->ticket_cache) && a->use_keytab == b->use_keytab &&
           a->use_ticket_cache == b->use_ticket_cache;
}

static struct wallet_entry *wallet_find(struct wallet *wallet,
                                        const struct kerberos_request *request)
{
    for (struct list *link = wallet->entries.next; link != &wallet->entries; link = link->next) {
        struct wallet_entry *entry = LIST_ITEM(link, struct wallet_entry, link);
        const struct kerberos_request *known = &entry->job->request;

        if (span_equal(known->target, request->target) &&
            known->canonicalize == request->canonicalize &&
            wallet_same_identity(&known->identity, &request->identity)) {
            return entry;
        }
    }
    return NULL;
}

static void wallet_evict(struct wallet *wallet)
{
    for (struct list *link = wallet->entries.next; link != &wallet->entries; link = link->next) {
        struct wallet_entry *entry = LIST_ITEM(link, struct wallet_entry, link);

        if (!entry->fetching && entry->waiting_count == 0) {
            list_take(link);
            wallet_entry_drop(entry);
            wallet->count--;
            return;
        }
    }
}

/* Returns NULL if there is no capacity or no memory. */
static struct wallet_entry *wallet_add(struct wallet *wallet, const struct job *job)
{
    struct wallet_entry *entry;

    if (wallet->count == WALLET_ENTRIES_MAX) {
        wallet_evict(wallet);
    }
    entry = wallet->count < WALLET_ENTRIES_MAX ? calloc(1, sizeof *entry) : NULL;
    if (entry == NULL) {
        return NULL;
    }
    entry->job = job_make(bytes_span(&job->datagram));
    if (entry->job == NULL) {
        free(entry);
        return NULL;
    }
    entry->refresh_ms = INT64_MAX;
    list_init(&entry->waiting);
    list_push(&wallet->entries, &entry->link);
    wallet->count++;
    return entry;
}

/* Fetch a ticket as soon as the pause after the last fetch is over. */
static void wallet_want(struct wallet_entry *entry, int64_t now_ms)
{
    bool pausing = entry->fetched_ms <= now_ms && now_ms < entry->fetched_ms + WALLET_PAUSE_MS;

    entry->refresh_ms = pausing ? entry->fetched_ms + WALLET_PAUSE_MS : now_ms;
}

/* ---- logins ---- */

static void wallet_step(struct wallet *wallet, struct wallet_entry *entry, struct job *job)
{
    backend_step(&job->request, entry->ticket, &job->result);
    entry->unconfirmed = true;
    list_push(&wallet->done, &job->link);
}

/* Fail the login that has waited longest. */
static void wallet_give_up(struct wallet *wallet, struct wallet_entry *entry)
{
    struct job *job = job_take(&entry->waiting);

    entry->waiting_count--;
    job_fail(&job->result, KERBEROS_WAITING,
             "the KDC has not responded to the request for a ticket for %.*s: check that the KDC "
             "runs, and that this host can reach the address in krb5.conf",
             (int)job->request.target.len, (const char *)job->request.target.at);
    list_push(&wallet->done, &job->link);
}

static void wallet_begin(struct wallet *wallet, struct wallet_entry *entry, struct job *job)
{
    int64_t now_ms = job_now_ms();

    list_take(&entry->link);
    list_push(&wallet->entries, &entry->link);
    if (entry->ticket != NULL && backend_ticket_end_ms(entry->ticket) > now_ms) {
        /* An acceptor whose key has changed refuses the old ticket until it expires, and does not
         * send the reason. So any failed login is a reason to replace the ticket. */
        if (entry->unconfirmed) {
            wallet_want(entry, now_ms);
        }
        wallet_step(wallet, entry, job);
        return;
    }
    if (entry->waiting_count == WALLET_WAITING_MAX) {
        wallet_give_up(wallet, entry);
    }
    job->deadline_ms = now_ms + WALLET_PATIENCE_MS;
    list_push(&entry->waiting, &job->link);
    entry->waiting_count++;
    wallet_want(entry, now_ms);
}

void wallet_serve(struct wallet *wallet, struct job *job)
{
    struct wallet_entry *entry = wallet_find(wallet, &job->request);

    if (job->request.state.len > 0) {
        backend_step(&job->request, NULL, &job->result);
        if (entry != NULL && job->result.outcome == KERBEROS_DONE) {
            entry->unconfirmed = false;
        }
        list_push(&wallet->done, &job->link);
        return;
    }
    if (entry == NULL) {
        entry = wallet_add(wallet, job);
    }
    if (entry == NULL) {
        job_fail(&job->result, KERBEROS_UNAVAILABLE,
                 "too many logins are waiting for the KDC: check that it runs");
        list_push(&wallet->done, &job->link);
        return;
    }
    wallet_begin(wallet, entry, job);
}

/* ---- fetches ---- */

void wallet_fetch(struct wallet *wallet, struct list *fetch)
{
    struct wallet_entry *entry = LIST_ITEM(fetch, struct wallet_entry, fetch);
    struct job *job = entry->job;

    if (wallet->granting_for == NULL ||
        !wallet_same_identity(&wallet->granting_for->request.identity, &job->request.identity)) {
        backend_ticket_drop(wallet->granting);
        job_drop(wallet->granting_for);
        wallet->granting = NULL;
        wallet->granting_for = job_make(bytes_span(&job->datagram));
    }
    entry->fresh = backend_fetch(&job->request, &wallet->granting, &job->result);
}

/* No login has failed yet, so only a warning lets the operator act in time. */
static void wallet_warn(struct wallet *wallet, const struct wallet_entry *entry, int64_t left_ms)
{
    struct job *job = job_make(bytes_span(&entry->job->datagram));

    if (job != NULL) {
        job->warning = true;
        job_fail(&job->result, entry->job->result.outcome,
                 "cannot renew the Kerberos ticket for %.*s, which expires in %lld s: %s",
                 (int)job->request.target.len, (const char *)job->request.target.at,
                 (long long)(left_ms > 0 ? left_ms / 1000 : 0), entry->job->result.reason);
        list_push(&wallet->done, &job->link);
    }
}

static int64_t wallet_next_refresh_ms(const struct wallet_entry *entry, int64_t left_ms)
{
    int64_t wait_ms = MAX(left_ms / 2, WALLET_PAUSE_MS);

    if (entry->failed && left_ms <= 0) {
        /* Endless attempts with a wrong key could make the KDC lock the account. */
        if (entry->ticket == NULL || entry->job->result.outcome != KERBEROS_UNAVAILABLE) {
            return INT64_MAX;
        }
        wait_ms = WALLET_RETRY_MS;
    }
    if (entry->failed && wait_ms > WALLET_RETRY_MS) {
        wait_ms = WALLET_RETRY_MS;
    }
    return entry->fetched_ms + wait_ms;
}

void wallet_fetched(struct wallet *wallet, struct list *fetch)
{
    struct wallet_entry *entry = LIST_ITEM(fetch, struct wallet_entry, fetch);
    bool failed_before = entry->failed;
    int64_t left_ms;
    struct job *job;

    entry->fetching = false;
    entry->fetched_ms = job_now_ms();
    entry->failed = entry->fresh == NULL;
    if (!entry->failed) {
        backend_ticket_drop(entry->ticket);
        entry->ticket = entry->fresh;
        entry->fresh = NULL;
        entry->unconfirmed = false;
    }
    left_ms = entry->ticket == NULL ? 0 : backend_ticket_end_ms(entry->ticket) - entry->fetched_ms;
    entry->refresh_ms = wallet_next_refresh_ms(entry, left_ms);
    if (entry->failed && !failed_before && entry->ticket != NULL) {
        wallet_warn(wallet, entry, left_ms);
    }
    while ((job = job_take(&entry->waiting)) != NULL) {
        if (entry->failed) {
            job_fail(&job->result, entry->job->result.outcome, "%s", entry->job->result.reason);
            list_push(&wallet->done, &job->link);
        } else {
            wallet_step(wallet, entry, job);
        }
    }
    entry->waiting_count = 0;
}

static int64_t wallet_wake_entry(struct wallet *wallet, struct wallet_entry *entry, int64_t now_ms)
{
    int64_t next_ms = INT64_MAX;

    while (!list_empty(&entry->waiting)) {
        int64_t deadline_ms = LIST_ITEM(entry->waiting.next, struct job, link)->deadline_ms;

        if (deadline_ms > now_ms) {
            next_ms = deadline_ms;
            break;
        }
        wallet_give_up(wallet, entry);
    }
    if (!entry->fetching && entry->refresh_ms <= now_ms) {
        entry->fetching = true;
        list_push(&wallet->fetches, &entry->fetch);
    }
    return !entry->fetching && entry->refresh_ms < next_ms ? entry->refresh_ms : next_ms;
}

int64_t wallet_wake(struct wallet *wallet)
{
    int64_t now_ms = job_now_ms();
    int64_t next_ms = INT64_MAX;

    for (struct list *link = wallet->entries.next; link != &wallet->entries; link = link->next) {
        int64_t at_ms =
            wallet_wake_entry(wallet, LIST_ITEM(link, struct wallet_entry, link), now_ms);

        next_ms = MIN(at_ms, next_ms);
    }
    return next_ms;
}
