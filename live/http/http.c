/* http.c - runs libmicrohttpd in the event loop. */
#include "live/http.h"

#include "base/ensure.h"
#include "live/http/http_state.h"
#include "live/net/net.h"
#include "live/os/machine.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#define HTTP_NAME_MAX 256u
#define HTTP_ASK_MAX  4096u

/* ---- a request ---- */

bool http_ask(struct http *http, struct span what)
{
    struct input in = {.kind = IN_ASK};

    bytes_clear(&http->answer);
    http->answered = false;
    in.ask.tag = HTTP_TAG_SHORT;
    in.ask.span = what;
    live_give(http->live, &in);
    return http->answered && !http->answer.failed && http->answer.len > 0;
}

void http_on_answer(struct http *http, const struct effect *effect)
{
    if (http == NULL) {
        return;
    }
    if (effect->tag != HTTP_TAG_SHORT) {
        call_on_answer(http, effect);
        return;
    }
    bytes_raw(&http->answer, effect->bytes.at, effect->bytes.len);
    http->answered = true;
}

enum MHD_Result http_queue(struct MHD_Connection *connection, unsigned int status,
                           struct MHD_Response *response)
{
    enum MHD_Result result;

    if (secure_is_tunnel(connection)) { /* Source: Apache JettyAdminServer */
        MHD_add_response_header(response, "Strict-Transport-Security",
                                "max-age=86400; includeSubDomains");
    }
    result = MHD_queue_response(connection, status, response);
    MHD_destroy_response(response);
    return result;
}

#define HTTP_ALLOWED "GET, HEAD, OPTIONS"

/* `allow` is the Allow header, for OPTIONS and for status 405; NULL omits it. */
static enum MHD_Result http_send(struct MHD_Connection *connection, unsigned int status,
                                 struct MHD_Response *response, const char *type, const char *allow)
{
    if (response == NULL) {
        return MHD_NO;
    }
    MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, type);
    if (allow != NULL) {
        MHD_add_response_header(response, MHD_HTTP_HEADER_ALLOW, allow);
    }
    return http_queue(connection, status, response);
}

static enum MHD_Result http_respond(struct MHD_Connection *connection, unsigned int status,
                                    struct span body, const char *type, const char *allow)
{
    /* The library copies the body, but its parameter is not const. */
    return http_send(connection, status,
                     MHD_create_response_from_buffer(body.len, (void *)(uintptr_t)body.at,
                                                     MHD_RESPMEM_MUST_COPY),
                     type, allow);
}

enum MHD_Result http_refuse(struct MHD_Connection *connection, unsigned int status, const char *why)
{
    return http_respond(connection, status, span_text(why), "text/plain; charset=utf-8", NULL);
}

static enum MHD_Result http_refuse_method(struct MHD_Connection *connection, const char *why,
                                          const char *allow)
{
    return http_respond(connection, MHD_HTTP_METHOD_NOT_ALLOWED, span_text(why),
                        "text/plain; charset=utf-8", allow);
}

/* The text of an IN_ASK under construction: the command line, then one argument per line. */
struct http_words {
    char text[HTTP_ASK_MAX];
    size_t len;
    bool bad;
};

static void words_add(struct http_words *words, const char *text)
{
    size_t len = strlen(text);

    if (words->len + len > sizeof words->text || strchr(text, '\n') != NULL) {
        words->bad = true;
        return;
    }
    memcpy(words->text + words->len, text, len);
    words->len += len;
}

static enum MHD_Result words_add_argument(void *context, enum MHD_ValueKind kind, const char *key,
                                          const char *value)
{
    struct http_words *words = context;

    (void)kind;
    if (words->len < sizeof words->text) {
        words->text[words->len++] = '\n';
    }
    words_add(words, key);
    words_add(words, "=");
    words_add(words, value != NULL ? value : "");
    return words->bad ? MHD_NO : MHD_YES;
}

static enum MHD_Result http_command(struct http_call *call, const char *name)
{
    struct http_site *site = call->site;
    struct MHD_Connection *connection = call->connection;
    struct http_words words = {.len = 0};
    struct MHD_Response *response;

    if (name[0] == '\0') {
        if (!http_ask(site->http, span_text("index"))) {
            return http_refuse(connection, MHD_HTTP_SERVICE_UNAVAILABLE,
                               "the server is not ready yet\n");
        }
        return http_respond(connection, MHD_HTTP_OK, bytes_span(&site->http->answer),
                            "text/html; charset=utf-8", NULL);
    }
    words_add(&words, "json ");
    words_add(&words, name);
    MHD_get_connection_values(connection, MHD_GET_ARGUMENT_KIND, words_add_argument, &words);
    if (!words.bad) {
        enum call_admission admission = call_admit(call, name);

        if (admission == CALL_REFUSED) {
            return call_respond(call);
        }
        if (admission == CALL_PUBLIC) {
            (void)words_add_argument(&words, MHD_GET_ARGUMENT_KIND, "public", "true");
        }
    }
    if (words.bad) {
        return http_refuse(connection, MHD_HTTP_BAD_REQUEST,
                           "the command or its arguments are too long\n");
    }
    response = pieces_respond(site->http, span_make(words.text, words.len));
    if (response == NULL) {
        return http_refuse(connection, MHD_HTTP_SERVICE_UNAVAILABLE,
                           "the server is not ready yet\n");
    }
    return http_send(connection, MHD_HTTP_OK, response, "application/json", NULL);
}

static enum MHD_Result http_metrics(struct http_site *site, struct MHD_Connection *connection)
{
    if (!http_ask(site->http, span_text("metrics"))) {
        return http_refuse(connection, MHD_HTTP_SERVICE_UNAVAILABLE,
                           "the server is not ready yet\n");
    }
    if (site->endpoint->process_facts) {
        const char *const *directories = site->http->live->options->directories;

        machine_put_metrics(&site->http->answer);
        machine_put_space(&site->http->answer, "data_disk", directories[DIR_DATA]);
        machine_put_space(&site->http->answer, "log_disk", directories[DIR_LOG]);
        net_tls_put_metrics(site->http->live, &site->http->answer);
    }
    return http_respond(connection, MHD_HTTP_OK, bytes_span(&site->http->answer),
                        "text/plain; version=0.0.4; charset=utf-8", NULL);
}

const char *http_rest(const struct http_endpoint *endpoint, const char *url)
{
    size_t len = strlen(endpoint->path);

    if (strncmp(url, endpoint->path, len) != 0) {
        return NULL;
    }
    if (url[len] == '\0') {
        return url + len;
    }
    return url[len] == '/' ? url + len + 1 : NULL;
}

/* NULL if the URL is not a command, or is a command that is answered immediately. */
static const struct http_verb *http_find_verb(const struct http_site *site, const char *url)
{
    const char *rest = http_rest(site->endpoint, url);

    return site->endpoint->service == HTTP_COMMANDS && rest != NULL ? call_find(rest) : NULL;
}

/* Called when the headers of a request have arrived. */
static enum MHD_Result http_begin(struct http_call *call, const char *url, const char *method)
{
    const struct http_verb *verb = http_find_verb(call->site, url);
    const char *name = http_rest(call->site->endpoint, url);

    if (call->site->endpoint->service == HTTP_COMMANDS) {
        call->refusal = access_judge(call, name == NULL ? "" : name);
    }
    if (verb == NULL || strcmp(verb->method, method) != 0) {
        return MHD_YES;
    }
    if (call->refusal != NULL) {
        access_log(call, verb->word, MHD_HTTP_FORBIDDEN);
        return MHD_YES;
    }
    return call_begin(call, verb);
}

/* Called when the whole request has arrived. */
static enum MHD_Result http_serve(struct http_call *call, const char *url, const char *method)
{
    struct http_site *site = call->site;
    struct MHD_Connection *connection = call->connection;
    const struct http_verb *verb = http_find_verb(site, url);
    const char *rest;

    if (call->refusal != NULL) {
        return http_refuse(connection, MHD_HTTP_FORBIDDEN, call->refusal);
    }
    if (verb != NULL && strcmp(method, verb->method) == 0) {
        return call_serve(call, verb);
    }
    if (strcmp(method, MHD_HTTP_METHOD_OPTIONS) == 0) {
        return http_respond(connection, MHD_HTTP_OK, span_make(NULL, 0), "text/plain",
                            HTTP_ALLOWED);
    }
    if (strcmp(method, MHD_HTTP_METHOD_TRACE) == 0) {
        return http_refuse(connection, MHD_HTTP_FORBIDDEN, "TRACE is not allowed\n");
    }
    if (strcmp(method, MHD_HTTP_METHOD_GET) != 0 && strcmp(method, MHD_HTTP_METHOD_HEAD) != 0) {
        return http_refuse_method(connection, "this path supports only GET\n", HTTP_ALLOWED);
    }
    if (verb != NULL && verb->advice != NULL) {
        return http_refuse_method(connection, verb->advice, "POST, OPTIONS");
    }
    rest = http_rest(site->endpoint, url);
    switch (site->endpoint->service) {
    case HTTP_COMMANDS:
        if (rest != NULL) {
            return http_command(call, rest);
        }
        break;
    case HTTP_METRICS:
        if (rest != NULL && rest[0] == '\0') {
            return http_metrics(site, connection);
        }
        break;
    }
    return http_refuse(connection, MHD_HTTP_NOT_FOUND, "this path does not exist\n");
}

/* MHD_AccessHandlerCallback: called once for the headers of a request, once for each chunk of its
 * body (which few commands use), and once at the end of the body. It is called again when a
 * suspended request resumes. */
/* NOLINTNEXTLINE(readability-function-size): the parameters are the library's */
static enum MHD_Result http_on_request(void *context, struct MHD_Connection *connection,
                                       const char *url, const char *method, const char *version,
                                       const char *upload, size_t *upload_size, void **state)
{
    struct http_call *call = *state;

    (void)version;
    if (call == NULL) {
        idle_on_request(context, connection, true);
        call = call_make(context, connection);
        *state = call;
        return call == NULL ? MHD_NO : http_begin(call, url, method);
    }
    if (*upload_size > 0) {
        call_take(call, span_make(upload, *upload_size));
        *upload_size = 0;
        return MHD_YES;
    }
    return http_serve(call, url, method);
}

/* MHD_RequestCompletedCallback */
static void http_on_completed(void *context, struct MHD_Connection *connection, void **state,
                              enum MHD_RequestTerminationCode code)
{
    (void)code;
    idle_on_request(context, connection, false);
    if (*state != NULL) {
        call_drop(*state);
        *state = NULL;
    }
}

/* ---- event loop integration ---- */

static void site_run(struct http_site *site);

static void site_on_poll(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    site_run(poll->data);
}

static void site_on_timer(uv_timer_t *timer)
{
    site_run(timer->data);
}

static void site_on_idle(uv_idle_t *idle)
{
    site_run(idle->data);
}

/* With a timer of 0 ms, libuv would not poll until a long response is finished. */
void http_run_soon(struct http_site *site)
{
    if (!site->http->stopping) {
        uv_idle_start(&site->idle, site_on_idle);
    }
}

static unsigned int site_connections(const struct http_site *site)
{
    return MHD_get_daemon_info(site->daemon, MHD_DAEMON_INFO_CURRENT_CONNECTIONS)->num_connections;
}

/* Run the library, and schedule its next run. At the connection limit it resumes accepting only in
 * the run after a connection has closed, hence the loop. */
static void site_run(struct http_site *site)
{
    MHD_UNSIGNED_LONG_LONG wait_ms;
    unsigned int before;
    bool watches;

    uv_idle_stop(&site->idle);
    call_resume(site, site->http->stopping);
    do {
        before = site_connections(site);
        MHD_run(site->daemon);
    } while (site_connections(site) < before);
    if (site->http->stopping) {
        return;
    }
    watches = call_watch_bodies(site);
    if (MHD_get_timeout(site->daemon, &wait_ms) != MHD_YES) {
        uv_timer_stop(&site->timer);
    } else if (wait_ms == 0) {
        http_run_soon(site);
    } else {
        wait_ms = watches && wait_ms > HTTP_WATCH_MS ? HTTP_WATCH_MS : wait_ms;
        uv_timer_start(&site->timer, site_on_timer, wait_ms, 0);
    }
}

static bool site_resolve_family(const struct http_endpoint *endpoint, int family,
                                struct addrinfo **found)
{
    const struct addrinfo hints = {
        .ai_family = family, .ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE | AI_NUMERICSERV};
    char port[16];

    snprintf(port, sizeof port, "%u", (unsigned int)endpoint->port);
    return getaddrinfo(endpoint->host, port, &hints, found) == 0;
}

/* The first address that is found is the one that Java would choose. */
static bool site_resolve(const struct http_endpoint *endpoint, enum live_families families,
                         struct addrinfo **found)
{
    int preferred = families == LIVE_IPV6_FIRST ? AF_INET6 : AF_INET;

    return (families != LIVE_ANY_FIRST && site_resolve_family(endpoint, preferred, found)) ||
           (families != LIVE_IPV4_ONLY && site_resolve_family(endpoint, AF_UNSPEC, found));
}

socklen_t http_address_len(const struct sockaddr *address)
{
    return address->sa_family == AF_INET6 ? sizeof(struct sockaddr_in6)
                                          : sizeof(struct sockaddr_in);
}

static bool site_is_secure(const struct http_site *site)
{
    return site->endpoint->security != LIVE_PLAIN &&
           site->http->live->tls[site->endpoint->keys] != NULL;
}

static struct MHD_Daemon *site_bind(struct http_site *site, const struct sockaddr *address)
{
    const struct http_endpoint *endpoint = site->endpoint;
    unsigned int flags = MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME |
                         (address->sa_family == AF_INET6 ? MHD_USE_DUAL_STACK : 0);
    unsigned int idle_s = (endpoint->idle_ms + 999) / 1000;

    errno = 0;
    if (site_is_secure(site)) {
        site->listener = site->listener >= 0 ? site->listener : secure_bind(address);
        if (site->listener < 0) {
            return NULL;
        }
        flags = MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | MHD_USE_NO_LISTEN_SOCKET;
    }
    /* The driver ignores SIGPIPE. Only if it knows that does the library use sendfile. */
    return MHD_start_daemon(
        flags, endpoint->port, NULL, NULL, http_on_request, site, MHD_OPTION_SOCK_ADDR, address,
        MHD_OPTION_CONNECTION_LIMIT, site->http->connections_max, MHD_OPTION_SIGPIPE_HANDLED_BY_APP,
        1, MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)HTTP_MEMORY_MAX,
        MHD_OPTION_CONNECTION_TIMEOUT, idle_s, MHD_OPTION_NOTIFY_COMPLETED, http_on_completed, site,
        MHD_OPTION_NOTIFY_CONNECTION, idle_on_connection, site, MHD_OPTION_END);
}

/* As in Java and at the client port, 0.0.0.0 includes IPv6 where the machine has it. */
static struct MHD_Daemon *site_listen(struct http_site *site, const struct sockaddr *address)
{
    const struct sockaddr_in6 any = {.sin6_family = AF_INET6,
                                     .sin6_port = htons(site->endpoint->port)};
    struct MHD_Daemon *daemon = NULL;

    if (strcmp(site->endpoint->host, "0.0.0.0") == 0 &&
        site->http->live->options->families != LIVE_IPV4_ONLY) {
        daemon = site_bind(site, (const struct sockaddr *)&any);
    }
    return daemon != NULL ? daemon : site_bind(site, address);
}

static void site_start(struct http_site *site)
{
    const struct http_endpoint *endpoint = site->endpoint;
    struct live *live = site->http->live;
    const union MHD_DaemonInfo *info = NULL;
    struct addrinfo *address = NULL;
    const bool bracket = strchr(endpoint->host, ':') != NULL;

    if (endpoint->security == LIVE_TLS && !site_is_secure(site)) {
        return; /* the check of the settings has reported why */
    }
    if (!site_resolve(endpoint, live->options->families, &address)) {
        live_log(live, "WARN",
                 "%s: cannot resolve the address %s; the server runs without this HTTP port",
                 endpoint->name, endpoint->host);
        return;
    }
    site->daemon = site_listen(site, address->ai_addr);
    freeaddrinfo(address);
    if (site->daemon != NULL) {
        info = MHD_get_daemon_info(site->daemon, MHD_DAEMON_INFO_EPOLL_FD);
    }
    if (info == NULL || (site->listener >= 0 && !secure_start(site)) ||
        uv_poll_init(&live->loop, &site->poll, info->epoll_fd) != 0) {
        live_log(live, "WARN",
                 "%s: cannot listen on %s port %u: %s; the server runs without this HTTP port",
                 endpoint->name, endpoint->host, (unsigned int)endpoint->port,
                 errno != 0 ? strerror(errno) : "libmicrohttpd did not start");
        secure_stop(site);
        if (site->daemon != NULL) {
            MHD_stop_daemon(site->daemon);
            site->daemon = NULL;
        }
        return;
    }
    uv_timer_init(&live->loop, &site->timer);
    uv_idle_init(&live->loop, &site->idle);
    site->idle.data = site;
    site->poll.data = site;
    site->timer.data = site;
    uv_poll_start(&site->poll, UV_READABLE, site_on_poll);
    live_log(live, "INFO", "%s: %s://%s%s%s:%u%s%s", endpoint->name,
             site_is_secure(site) ? "https" : "http", bracket ? "[" : "", endpoint->host,
             bracket ? "]" : "", (unsigned int)endpoint->port, endpoint->path,
             site_is_secure(site) && endpoint->security == LIVE_EITHER ? ", also without TLS" : "");
    if (endpoint->service == HTTP_COMMANDS) { /* scripts wait for this JettyAdminServer line */
        live_log(live, "INFO", "Started AdminServer on address %s, port %u and command URL %s",
                 endpoint->host, (unsigned int)endpoint->port, endpoint->path);
    }
}

/* A connection with TLS has three descriptors, and most of them must remain for clients. */
static uint32_t http_connections_max(void)
{
    struct rlimit files = {0};
    uint64_t share = getrlimit(RLIMIT_NOFILE, &files) == 0 ? files.rlim_cur / 16 : 0;

    if (share < HTTP_CONNECTIONS_LEAST) {
        return HTTP_CONNECTIONS_LEAST;
    }
    return share < HTTP_CONNECTIONS_MAX ? (uint32_t)share : HTTP_CONNECTIONS_MAX;
}

struct http *http_start(struct live *live, const struct http_endpoint *endpoints, uint32_t count)
{
    struct http *http = calloc(1, sizeof *http + count * sizeof http->sites[0]);

    if (http == NULL) {
        return NULL;
    }
    http->live = live;
    http->count = count;
    http->connections_max = http_connections_max();
    http->users = 1;
    http->tag = HTTP_TAG_SHORT;
    list_init(&http->calls);
    bytes_init(&http->answer, &live->own.mem);
    for (uint32_t i = 0; i < count; i++) {
        http->sites[i].http = http;
        http->sites[i].endpoint = &endpoints[i];
        http->sites[i].listener = -1;
        list_init(&http->sites[i].conns);
        list_init(&http->sites[i].tunnels);
        site_start(&http->sites[i]);
        if (endpoints[i].token_path != NULL) {
            (http->sites[i].daemon != NULL ? token_issue : token_withdraw)(&http->sites[i]);
        }
    }
    return http;
}

void http_release(struct http *http)
{
    ENSURE(http->users > 0);
    if (--http->users == 0) {
        free(http);
    }
}

static void http_on_handle_closed(uv_handle_t *handle)
{
    const struct http_site *site = handle->data;

    http_release(site->http);
}

void http_close_handle(uv_handle_t *handle)
{
    const struct http_site *site = handle->data;

    site->http->users++;
    uv_close(handle, http_on_handle_closed);
}

void http_stop(struct http *http)
{
    if (http == NULL) {
        return;
    }
    http->stopping = true;
    for (uint32_t i = 0; i < http->count; i++) {
        struct http_site *site = &http->sites[i];

        if (site->token[0] != '\0') {
            token_withdraw(site);
        }
        if (site->daemon != NULL) {
            uv_poll_stop(&site->poll);
            uv_timer_stop(&site->timer);
            call_resume(site, true);
            MHD_stop_daemon(site->daemon);
            secure_stop(site);
            http_close_handle((uv_handle_t *)&site->poll);
            http_close_handle((uv_handle_t *)&site->timer);
            http_close_handle((uv_handle_t *)&site->idle);
        }
    }
    bytes_drop(&http->answer);
    http_release(http);
}
