#include "client/terrarium.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "base/strings.h"
#include "client/terrarium_state.h"
#include "live/kerberos/kerberos.h"
#include "protocol/recipes/recipes.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#define DEFAULT_TIMEOUT_MS  30000
#define DEFAULT_QUEUE       10000
#define QUEUE_MAX           1000000
#define DEFAULT_REQUEST_MAX 1048575

/* ---- opening and closing ---- */

static bool open_options(struct terrarium *client, const struct terrarium_options *options)
{
    struct terrarium_options *own = &client->options;
    const char *slash = options->hosts == NULL ? NULL : strchr(options->hosts, '/');

    *own = *options;
    own->hosts = NULL;
    own->timeout_ms = own->timeout_ms == 0 ? DEFAULT_TIMEOUT_MS : own->timeout_ms;
    own->queue_max = own->queue_max == 0 ? DEFAULT_QUEUE : own->queue_max;
    own->max_request_bytes =
        own->max_request_bytes == 0 ? DEFAULT_REQUEST_MAX : own->max_request_bytes;
    client->chroot_len = slash == NULL ? 0 : strlen(slash);
    return own->timeout_ms > 0 && own->queue_max > 0 && own->queue_max <= QUEUE_MAX &&
           own->max_request_bytes > 0 && own->patience_ms >= 0;
}

/* Create the protocol client. Returns NULL, or what is wrong. */
static const char *open_process(struct terrarium *client, const char *hosts,
                                const struct terrarium_sasl *sasl)
{
    const struct terrarium_options *options = &client->options;
    const char *problem = NULL;
    struct bytes config;
    char words[256];

    bytes_init(&config, &client->mem);
    if (sasl != NULL) {
        problem = terrarium_sasl_open(client, sasl, &config);
    }
    /* The limit of the queue is checked here; the protocol client needs one more for
     * closeSession. */
    snprintf(words, sizeof words,
             "timeout=%d order=%s reopen=%s readonly=%s queue=%d connect=", options->timeout_ms,
             options->fixed_order ? "fixed" : "shuffle", options->reopen ? "yes" : "no",
             options->read_only ? "yes" : "no", options->queue_max + 16);
    bytes_str(&config, words);
    bytes_str(&config, hosts);
    if (problem == NULL && config.failed) {
        problem = "out of memory";
    }
    if (problem == NULL &&
        (client->process = recipes_ops.make(&client->mem, bytes_span(&config))) == NULL) {
        problem = "hosts: expected host[:port][,host[:port]...][/chroot], with at most 64 hosts";
    }
    bytes_drop(&config);
    return problem;
}

/* A condition variable that uses the clock of deadline_in. */
static bool open_condition(pthread_cond_t *condition)
{
    pthread_condattr_t attributes;
    bool fine;

    if (pthread_condattr_init(&attributes) != 0) {
        return false;
    }
    fine = pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC) == 0 &&
           pthread_cond_init(condition, &attributes) == 0;
    (void)pthread_condattr_destroy(&attributes);
    return fine;
}

static bool open_locks(struct terrarium *client)
{
    return pthread_mutex_init(&client->lock, NULL) == 0 && open_condition(&client->changed) &&
           open_condition(&client->wanted);
}

/* Block signals in the new threads: they are for the program's own threads. */
static bool open_threads(struct terrarium *client)
{
    sigset_t all;
    sigset_t before;
    bool started = false;

    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    if (pthread_create(&client->due_thread, NULL, terrarium_due_run, client) == 0) {
        started = pthread_create(&client->loop_thread, NULL, terrarium_loop_run, client) == 0;
        if (!started) {
            pthread_mutex_lock(&client->lock);
            client->stopped = true;
            pthread_cond_signal(&client->wanted);
            pthread_mutex_unlock(&client->lock);
            (void)pthread_join(client->due_thread, NULL);
        }
    }
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return started;
}

static void close_rest(struct terrarium *client)
{
    kerberos_close(client->kerberos);
    terrarium_watches_drop(&client->watches);
    terrarium_memory_drop(client);
    if (client->wake_fd >= 0) {
        close(client->wake_fd);
    }
    free(client);
}

static const char *open_parts(struct terrarium *client, const struct terrarium_options *options,
                              const struct terrarium_sasl *sasl)
{
    const char *problem;

    client->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    client->state = TERRARIUM_CONNECTING;
    list_init(&client->asked);
    list_init(&client->due);
    list_init(&client->taken);
    list_init(&client->ready);
    terrarium_memory_init(client);
    terrarium_link_init(client);
    terrarium_watches_init(&client->watches, &client->mem);
    map_init(&client->calls, &client->mem, 0);
    map_init(&client->claims, &client->mem, 0);
    fx_init(&client->fx, &client->mem);
    client->wake_us = WAKE_NEVER;
    if (options->hosts == NULL || !open_options(client, options)) {
        return "options: hosts is not set, or a numeric option is out of range";
    }
    problem = open_process(client, options->hosts, sasl);
    if (problem != NULL) {
        return problem;
    }
    client->protocol = recipes_client(client->process);
    if (client->wake_fd < 0) {
        return "cannot create a file descriptor; check the limits of the process";
    }
    if (!open_locks(client) || !open_threads(client)) {
        return "cannot create a thread; check the limits of the process";
    }
    return NULL;
}

struct terrarium *terrarium_open(const struct terrarium_options *options, const char **why)
{
    return terrarium_open_sasl(options, NULL, why);
}

struct terrarium *terrarium_open_sasl(const struct terrarium_options *options,
                                      const struct terrarium_sasl *sasl, const char **why)
{
    struct terrarium *client = calloc(1, sizeof *client);
    const char *problem = "out of memory";

    if (client != NULL) {
        problem = open_parts(client, options, sasl);
        if (problem == NULL) {
            return client;
        }
        close_rest(client);
    }
    if (why != NULL) {
        *why = problem;
    }
    return NULL;
}

void terrarium_close(struct terrarium *client)
{
    if (client == NULL) {
        return;
    }
    pthread_mutex_lock(&client->lock);
    client->closing = true;
    terrarium_wake(client);
    pthread_mutex_unlock(&client->lock);
    (void)pthread_join(client->loop_thread, NULL);
    (void)pthread_join(client->due_thread, NULL);
    pthread_cond_destroy(&client->wanted);
    pthread_cond_destroy(&client->changed);
    pthread_mutex_destroy(&client->lock);
    close_rest(client);
}

/* ---- state ---- */

static struct timespec deadline_in(int ms)
{
    uint64_t at_us = terrarium_now_us() + (uint64_t)ms * 1000;

    return (struct timespec){.tv_sec = (time_t)(at_us / 1000000),
                             .tv_nsec = (long)(at_us % 1000000) * 1000};
}

/* The result of waiting for a connection in this state; 1: continue to wait. */
static int wait_code(enum terrarium_state state, bool reopen)
{
    switch (state) {
    case TERRARIUM_CONNECTED:
    case TERRARIUM_CONNECTED_READ_ONLY:
        return TERRARIUM_OK;
    case TERRARIUM_EXPIRED:
        return reopen ? 1 : TERRARIUM_SESSIONEXPIRED;
    case TERRARIUM_AUTH_FAILED:
        return TERRARIUM_AUTHFAILED;
    case TERRARIUM_CLOSED:
        return TERRARIUM_SESSIONEXPIRED;
    case TERRARIUM_CONNECTING:
        break;
    }
    return 1;
}

int terrarium_wait_connected(struct terrarium *client, int timeout_ms)
{
    struct timespec deadline = deadline_in(MAX(timeout_ms, 0));
    int code;

    pthread_mutex_lock(&client->lock);
    while ((code = wait_code(client->state, client->options.reopen)) == 1) {
        if (timeout_ms < 0) {
            (void)pthread_cond_wait(&client->changed, &client->lock);
        } else if (pthread_cond_timedwait(&client->changed, &client->lock, &deadline) != 0) {
            code = wait_code(client->state, client->options.reopen);
            code = code == 1 ? TERRARIUM_OPERATIONTIMEOUT : code;
            break;
        }
    }
    pthread_mutex_unlock(&client->lock);
    return code;
}

enum terrarium_state terrarium_get_state(struct terrarium *client)
{
    enum terrarium_state state;

    pthread_mutex_lock(&client->lock);
    state = client->state;
    pthread_mutex_unlock(&client->lock);
    return state;
}

int64_t terrarium_get_session(struct terrarium *client)
{
    int64_t session;

    pthread_mutex_lock(&client->lock);
    session = client->session;
    pthread_mutex_unlock(&client->lock);
    return session;
}

int terrarium_get_timeout_ms(struct terrarium *client)
{
    int timeout_ms;

    pthread_mutex_lock(&client->lock);
    timeout_ms = client->timeout_ms;
    pthread_mutex_unlock(&client->lock);
    return timeout_ms;
}

void terrarium_get_server(struct terrarium *client, char *text, size_t capacity)
{
    pthread_mutex_lock(&client->lock);
    snprintf(text, capacity, "%s", client->server);
    pthread_mutex_unlock(&client->lock);
}

void terrarium_move(struct terrarium *client)
{
    pthread_mutex_lock(&client->lock);
    client->moving = true;
    terrarium_wake(client);
    pthread_mutex_unlock(&client->lock);
}

/* ---- requests ---- */

/* True if this request can set a watch with an application callback. */
static bool ask_watches(const struct terrarium_request *request)
{
    switch (request->op) {
    case TERRARIUM_EXISTS:
    case TERRARIUM_GET:
    case TERRARIUM_CHILDREN:
    case TERRARIUM_ADD_WATCH:
        return request->watch != NULL || request->set_watch;
    default:
        return false;
    }
}

static bool ask_keep(struct terrarium *client, struct terrarium_call *call,
                     const struct terrarium_request *request)
{
    call->op = request->op;
    call->watches = ask_watches(request);
    if (!call->watches && call->op != TERRARIUM_REMOVE_WATCHES) {
        return true;
    }
    call->which = request->which;
    call->recursive = request->recursive;
    call->local = request->local;
    call->listener =
        (struct terrarium_listener){.event = request->watch, .context = request->watch_context};
    if (call->watches && request->watch == NULL) {
        call->listener = (struct terrarium_listener){.event = client->options.event,
                                                     .context = client->options.context};
    }
    call->path = strdup(request->path);
    return call->path != NULL;
}

struct terrarium_call *terrarium_call_make(void)
{
    struct terrarium_call *call = calloc(1, sizeof *call);

    if (call != NULL) {
        mem_heap_init(&call->heap, UINT64_MAX);
        bytes_init(&call->ask, &call->heap.mem);
        list_init(&call->link);
    }
    return call;
}

/* Create a call without sending it. Errors: those of terrarium_ask. */
static int ask_make(struct terrarium *client, const struct terrarium_request *request,
                    struct terrarium_call **made)
{
    struct terrarium_call *call = terrarium_call_make();
    int code;

    if (call == NULL) {
        return TERRARIUM_SYSTEMERROR;
    }
    code = terrarium_request_write(client, request, &call->ask);
    if (code == TERRARIUM_OK && !ask_keep(client, call, request)) {
        code = TERRARIUM_SYSTEMERROR;
    }
    if (code != TERRARIUM_OK) {
        terrarium_call_free(call);
        return code;
    }
    *made = call;
    return TERRARIUM_OK;
}

/* The caller must hold the lock. */
static int ask_push(struct terrarium *client, struct terrarium_call *call)
{
    if (client->refusing) {
        return TERRARIUM_SESSIONEXPIRED;
    }
    if (client->outstanding >= (uint32_t)client->options.queue_max) {
        return TERRARIUM_REQUESTTIMEOUT;
    }
    client->outstanding++;
    list_push(&client->asked, &call->link);
    terrarium_wake(client);
    return TERRARIUM_OK;
}

int terrarium_call_ask(struct terrarium *client, struct terrarium_call *call,
                       terrarium_on_reply *done, void *context)
{
    int code = TERRARIUM_OK;

    if (done != NULL) {
        call->due = malloc(sizeof *call->due);
        code = call->due == NULL ? TERRARIUM_SYSTEMERROR : TERRARIUM_OK;
    }
    if (code == TERRARIUM_OK) {
        if (call->due != NULL) {
            *call->due = (struct terrarium_due){.done = done, .context = context};
        }
        pthread_mutex_lock(&client->lock);
        code = ask_push(client, call);
        pthread_mutex_unlock(&client->lock);
    }
    if (code != TERRARIUM_OK) {
        terrarium_call_free(call);
    }
    return code;
}

int terrarium_ask(struct terrarium *client, const struct terrarium_request *request,
                  terrarium_on_reply *done, void *context)
{
    struct terrarium_call *call = NULL;
    int code = ask_make(client, request, &call);

    return code == TERRARIUM_OK ? terrarium_call_ask(client, call, done, context) : code;
}

/* Wait for the response; the caller must hold the lock. Returns false after patience_ms. */
static bool do_wait(struct terrarium *client, struct terrarium_call *call, int patience_ms)
{
    struct timespec deadline = deadline_in(patience_ms);

    while (!call->answered) {
        if (patience_ms == 0) {
            (void)pthread_cond_wait(&call->cond, &client->lock);
        } else if (pthread_cond_timedwait(&call->cond, &client->lock, &deadline) != 0) {
            break;
        }
    }
    return call->answered;
}

int terrarium_call_do(struct terrarium *client, struct terrarium_call *call, int patience_ms,
                      struct terrarium_reply **reply)
{
    struct terrarium_reply *got;
    int code;

    call->blocking = open_condition(&call->cond);
    code = call->blocking ? TERRARIUM_OK : TERRARIUM_SYSTEMERROR;
    pthread_mutex_lock(&client->lock);
    code = code == TERRARIUM_OK ? ask_push(client, call) : code;
    if (code == TERRARIUM_OK && !do_wait(client, call, patience_ms)) {
        call->abandoned = true; /* the connection's thread frees it */
        pthread_mutex_unlock(&client->lock);
        return TERRARIUM_OPERATIONTIMEOUT;
    }
    pthread_mutex_unlock(&client->lock);
    got = call->reply;
    code = code == TERRARIUM_OK ? call->code : code;
    terrarium_call_free(call);
    if (reply != NULL) {
        *reply = got;
    } else {
        terrarium_reply_free(got);
    }
    return code;
}

int terrarium_do(struct terrarium *client, const struct terrarium_request *request,
                 struct terrarium_reply **reply)
{
    struct terrarium_call *call = NULL;
    int code = ask_make(client, request, &call);

    if (reply != NULL) {
        *reply = NULL;
    }
    return code == TERRARIUM_OK
               ? terrarium_call_do(client, call, client->options.patience_ms, reply)
               : code;
}

int terrarium_create(struct terrarium *client, const char *path, const void *data, size_t data_len,
                     enum terrarium_mode mode)
{
    struct terrarium_request request = {
        .op = TERRARIUM_CREATE, .path = path, .data = data, .data_len = data_len, .mode = mode};

    return terrarium_do(client, &request, NULL);
}

int terrarium_delete(struct terrarium *client, const char *path, int32_t version)
{
    struct terrarium_request request = {.op = TERRARIUM_DELETE, .path = path, .version = version};

    return terrarium_do(client, &request, NULL);
}

int terrarium_exists(struct terrarium *client, const char *path, struct terrarium_stat *stat)
{
    struct terrarium_request request = {.op = TERRARIUM_EXISTS, .path = path};
    struct terrarium_reply *reply;
    int code = terrarium_do(client, &request, &reply);

    if (code == TERRARIUM_OK && stat != NULL && reply->stat != NULL) {
        *stat = *reply->stat;
    }
    terrarium_reply_free(reply);
    return code;
}

int terrarium_get(struct terrarium *client, const char *path, struct terrarium_reply **reply)
{
    struct terrarium_request request = {.op = TERRARIUM_GET, .path = path};

    return terrarium_do(client, &request, reply);
}

int terrarium_set(struct terrarium *client, const char *path, const void *data, size_t data_len,
                  int32_t version)
{
    struct terrarium_request request = {
        .op = TERRARIUM_SET, .path = path, .data = data, .data_len = data_len, .version = version};

    return terrarium_do(client, &request, NULL);
}

int terrarium_children(struct terrarium *client, const char *path, struct terrarium_reply **reply)
{
    struct terrarium_request request = {.op = TERRARIUM_CHILDREN, .path = path};

    return terrarium_do(client, &request, reply);
}

int terrarium_multi(struct terrarium *client, const struct terrarium_request *ops, size_t op_count,
                    struct terrarium_reply **reply)
{
    struct terrarium_request request = {.op = TERRARIUM_MULTI, .ops = ops, .op_count = op_count};

    return terrarium_do(client, &request, reply);
}
