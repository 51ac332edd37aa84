/* kerberos.c - the service's two threads, and the queues between them.
 *
 *     driver  --lanes-->  login thread  --fetches-->  KDC thread
 *             <--done---                <--fetched--
 *
 * The login thread reads files but never contacts the KDC, so a silent KDC blocks only the other
 * thread. Neither can be cancelled inside the library. They are therefore detached, and the last of
 * the three parties to leave frees the service. */
#include "live/kerberos/kerberos.h"

#include "live/kerberos/wallet.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define KERBEROS_LANE_BYTES_MAX (16u << 20) /* about 5,000 ordinary logins */
#define KERBEROS_CLOSE_MS       100

struct kerberos_lane {
    struct list jobs;
    size_t bytes;
};

struct kerberos {
    int fd; /* an eventfd: `done` is not empty */
    struct wallet wallet;
    pthread_mutex_t lock; /* for everything below */
    pthread_cond_t login_wanted, fetch_wanted, left;
    struct kerberos_lane urgent, normal;
    struct list fetches, fetched; /* see wallet.h */
    struct list done;
    uint32_t users; /* the threads and the driver */
    bool closed;
};

/* ---- the threads; the caller of each function below holds the lock, unless stated ---- */

/* Release the lock and this party's share of the service. */
static void kerberos_leave(struct kerberos *kerberos)
{
    bool last = --kerberos->users == 0;

    pthread_cond_signal(&kerberos->left);
    pthread_mutex_unlock(&kerberos->lock);
    if (!last) {
        return;
    }
    wallet_drop(&kerberos->wallet);
    job_drop_all(&kerberos->urgent.jobs);
    job_drop_all(&kerberos->normal.jobs);
    job_drop_all(&kerberos->done);
    if (kerberos->fd >= 0) {
        close(kerberos->fd);
    }
    pthread_cond_destroy(&kerberos->login_wanted);
    pthread_cond_destroy(&kerberos->fetch_wanted);
    pthread_cond_destroy(&kerberos->left);
    pthread_mutex_destroy(&kerberos->lock);
    free(kerberos);
}

/* Returns false if the time has come. */
static bool kerberos_wait(struct kerberos *kerberos, pthread_cond_t *cond, int64_t until_ms)
{
    struct timespec until = {.tv_sec = (time_t)(until_ms / 1000),
                             .tv_nsec = (long)(until_ms % 1000) * 1000000};

    if (until_ms == INT64_MAX) {
        return pthread_cond_wait(cond, &kerberos->lock) == 0;
    }
    return pthread_cond_timedwait(cond, &kerberos->lock, &until) == 0;
}

static void kerberos_finish(struct kerberos *kerberos, struct list *jobs)
{
    if (list_empty(&kerberos->done) && !list_empty(jobs)) {
        (void)eventfd_write(kerberos->fd, 1);
    }
    list_move(&kerberos->done, jobs);
}

static size_t kerberos_job_bytes(const struct job *job)
{
    return sizeof *job + job->datagram.room;
}

static struct job *kerberos_next_job(struct kerberos *kerberos)
{
    struct kerberos_lane *lane =
        list_empty(&kerberos->urgent.jobs) ? &kerberos->normal : &kerberos->urgent;
    struct job *job = job_take(&lane->jobs);

    if (job != NULL) {
        lane->bytes -= kerberos_job_bytes(job);
    }
    return job;
}

/* Runs without the lock. Returns the wallet's next deadline. */
static int64_t kerberos_work(struct wallet *wallet, struct list *fetched, struct job *job)
{
    while (!list_empty(fetched)) {
        struct list *fetch = fetched->next;

        list_take(fetch);
        wallet_fetched(wallet, fetch);
    }
    if (job != NULL && job->request.initiate) {
        wallet_serve(wallet, job);
    } else if (job != NULL) {
        backend_step(&job->request, NULL, &job->result);
        list_push(&wallet->done, &job->link);
    }
    return wallet_wake(wallet);
}

static void *kerberos_run_logins(void *argument)
{
    struct kerberos *kerberos = argument;

    pthread_mutex_lock(&kerberos->lock);
    while (!kerberos->closed) {
        struct job *job = kerberos_next_job(kerberos);
        struct list fetched;
        int64_t wake_ms;

        list_init(&fetched);
        list_move(&fetched, &kerberos->fetched);
        pthread_mutex_unlock(&kerberos->lock);
        wake_ms = kerberos_work(&kerberos->wallet, &fetched, job);
        pthread_mutex_lock(&kerberos->lock);
        kerberos_finish(kerberos, &kerberos->wallet.done);
        if (!list_empty(&kerberos->wallet.fetches)) {
            list_move(&kerberos->fetches, &kerberos->wallet.fetches);
            pthread_cond_signal(&kerberos->fetch_wanted);
        }
        if (!kerberos->closed && list_empty(&kerberos->fetched) &&
            list_empty(&kerberos->urgent.jobs) && list_empty(&kerberos->normal.jobs)) {
            (void)kerberos_wait(kerberos, &kerberos->login_wanted, wake_ms);
        }
    }
    kerberos_leave(kerberos);
    return NULL;
}

static void *kerberos_run_fetches(void *argument)
{
    struct kerberos *kerberos = argument;

    pthread_mutex_lock(&kerberos->lock);
    while (!kerberos->closed) {
        struct list *fetch = kerberos->fetches.next;

        if (list_empty(&kerberos->fetches)) {
            (void)kerberos_wait(kerberos, &kerberos->fetch_wanted, INT64_MAX);
            continue;
        }
        list_take(fetch);
        pthread_mutex_unlock(&kerberos->lock);
        wallet_fetch(&kerberos->wallet, fetch);
        pthread_mutex_lock(&kerberos->lock);
        list_push(&kerberos->fetched, fetch);
        pthread_cond_signal(&kerberos->login_wanted);
    }
    kerberos_leave(kerberos);
    return NULL;
}

/* The thread blocks all signals, which are meant for the program's own threads. Returns an
 * errno. */
static int kerberos_start(struct kerberos *kerberos, void *(*run)(void *))
{
    pthread_t thread;
    sigset_t all;
    sigset_t before;
    int error;

    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    error = pthread_create(&thread, NULL, run, kerberos);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (error == 0) {
        pthread_detach(thread);
        kerberos->users++;
    }
    return error;
}

/* ---- the driver's calls, which take the lock themselves ---- */

struct kerberos *kerberos_open(void)
{
    struct kerberos *kerberos = calloc(1, sizeof *kerberos);
    int error;

    if (kerberos == NULL) {
        return NULL;
    }
    kerberos->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    error = kerberos->fd < 0 ? errno : 0;
    kerberos->users = 1;
    wallet_init(&kerberos->wallet);
    pthread_mutex_init(&kerberos->lock, NULL);
    pthread_cond_init(&kerberos->login_wanted, NULL);
    pthread_cond_init(&kerberos->fetch_wanted, NULL);
    pthread_cond_init(&kerberos->left, NULL);
    list_init(&kerberos->urgent.jobs);
    list_init(&kerberos->normal.jobs);
    list_init(&kerberos->fetches);
    list_init(&kerberos->fetched);
    list_init(&kerberos->done);
    pthread_mutex_lock(&kerberos->lock);
    error = error != 0 ? error : kerberos_start(kerberos, kerberos_run_logins);
    error = error != 0 ? error : kerberos_start(kerberos, kerberos_run_fetches);
    pthread_mutex_unlock(&kerberos->lock);
    if (error != 0) {
        kerberos_close(kerberos);
        errno = error;
        return NULL;
    }
    return kerberos;
}

/* The short wait lets a thread that is computing finish before the program exits, which unloads the
 * library under it. */
void kerberos_close(struct kerberos *kerberos)
{
    int64_t until_ms = job_now_ms() + KERBEROS_CLOSE_MS;
    bool patient = true;

    if (kerberos == NULL) {
        return;
    }
    pthread_mutex_lock(&kerberos->lock);
    kerberos->closed = true;
    pthread_cond_signal(&kerberos->login_wanted);
    pthread_cond_signal(&kerberos->fetch_wanted);
    while (kerberos->users > 1 && patient) {
        patient = kerberos_wait(kerberos, &kerberos->left, until_ms);
    }
    kerberos_leave(kerberos);
}

void kerberos_submit(struct kerberos *kerberos, struct span datagram)
{
    struct job *job = job_make(datagram);
    struct kerberos_lane *lane;
    struct list refused;

    if (job == NULL) {
        return;
    }
    lane = job->request.urgent ? &kerberos->urgent : &kerberos->normal;
    pthread_mutex_lock(&kerberos->lock);
    if (lane->bytes + kerberos_job_bytes(job) <= KERBEROS_LANE_BYTES_MAX) {
        lane->bytes += kerberos_job_bytes(job);
        list_push(&lane->jobs, &job->link);
        pthread_cond_signal(&kerberos->login_wanted);
    } else {
        job_fail(&job->result, KERBEROS_UNAVAILABLE,
                 "too many Kerberos logins are waiting: if this continues, check that the file "
                 "systems of the keytab and of the replay cache respond");
        bytes_drop(&job->datagram);
        job->request = (struct kerberos_request){.tag = job->request.tag};
        list_init(&refused);
        list_push(&refused, &job->link);
        kerberos_finish(kerberos, &refused);
    }
    pthread_mutex_unlock(&kerberos->lock);
}

int kerberos_get_fd(const struct kerberos *kerberos)
{
    return kerberos->fd;
}

static void kerberos_respond(struct job *job, const struct kerberos_receiver *receiver)
{
    const struct job_result *result = &job->result;
    struct input in = {.kind = IN_POST};
    struct bytes out;

    if (result->state.failed || result->token.failed || result->name.failed ||
        result->default_realm.failed) {
        job_fail(&job->result, KERBEROS_UNAVAILABLE, "out of memory");
    }
    bytes_init(&out, &job->heap.mem);
    kerberos_response_write(&out, &(struct kerberos_response){
                                      .tag = job->request.tag,
                                      .outcome = result->outcome,
                                      .state = bytes_span(&result->state),
                                      .token = bytes_span(&result->token),
                                      .name = bytes_span(&result->name),
                                      .default_realm = bytes_span(&result->default_realm),
                                      .reason = span_text(result->reason),
                                  });
    in.post.from = KERBEROS_PROCESS;
    in.post.span = bytes_span(&out);
    if (!out.failed) {
        receiver->respond(receiver->context, &in);
    }
    bytes_drop(&out);
}

void kerberos_collect(struct kerberos *kerberos, const struct kerberos_receiver *receiver)
{
    struct list done;
    eventfd_t count;

    list_init(&done);
    pthread_mutex_lock(&kerberos->lock);
    (void)eventfd_read(kerberos->fd, &count);
    list_move(&done, &kerberos->done);
    pthread_mutex_unlock(&kerberos->lock);
    for (struct list *link = done.next; link != &done; link = link->next) {
        struct job *job = LIST_ITEM(link, struct job, link);

        if (!job->warning) {
            kerberos_respond(job, receiver);
        } else if (receiver->warn != NULL) {
            receiver->warn(receiver->context, job->result.reason);
        }
    }
    job_drop_all(&done);
}
