#include "harness/load/bench_session.h"

#include "harness/link/resolve.h"
#include "protocol/wire/wire_client.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define SESSION_TIMEOUT_MS 30000

/* Connect and return the socket. On failure, returns -1 and sets *why. */
static int session_dial(struct span host, const char **why)
{
    struct timeval patience = {.tv_sec = 10};
    struct addrinfo *found = cli_resolve(host, "2181", why);
    int one = 1;
    int fd = -1;

    if (found == NULL) {
        return -1;
    }
    *why = "cannot connect; check that a server is running at this address";
    for (const struct addrinfo *at = found; at != NULL && fd < 0; at = at->ai_next) {
        fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (fd < 0 && errno == EMFILE) {
            *why = "too many open files; use fewer sessions or raise the limit (ulimit -Hn)";
        }
        if (fd >= 0 && connect(fd, at->ai_addr, at->ai_addrlen) != 0) {
            close(fd);
            fd = -1;
        }
    }
    freeaddrinfo(found);
    if (fd >= 0) {
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
        (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
        (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    }
    return fd;
}

static bool session_send_all(int fd, struct span bytes)
{
    while (bytes.len > 0) {
        ssize_t sent = send(fd, bytes.at, bytes.len, MSG_NOSIGNAL);

        if (sent <= 0) {
            return false;
        }
        bytes = span_make(bytes.at + sent, bytes.len - (size_t)sent);
    }
    return true;
}

/* Wait for one frame, into session->in. */
static bool session_await(struct bench_session *session, struct span *frame)
{
    size_t used;

    session->in_len = 0;
    while (wire_frame_next(span_make(session->in, session->in_len), BENCH_IN_BYTES - 4, frame,
                           &used) != ERR_OK) {
        ssize_t got =
            recv(session->fd, session->in + session->in_len, BENCH_IN_BYTES - session->in_len, 0);

        if (got <= 0) {
            return false;
        }
        session->in_len += (size_t)got;
    }
    session->in_len = 0;
    return true;
}

static void session_frame(struct bytes *out, int32_t xid, const struct wire_request *request)
{
    size_t mark = wire_frame_begin(out);

    wire_request_header_encode(out,
                               &(struct wire_request_header){.xid = xid, .type = request->type});
    wire_request_encode(out, request);
    wire_frame_end(out, mark);
}

/* The code of the next reply, or CONNECTIONLOSS. */
static int32_t session_answer(struct bench_session *session)
{
    struct wire_reply_header header;
    struct span frame;

    if (!session_await(session, &frame) || wire_reply_header_take(&frame, &header) != ERR_OK) {
        return ZK_CONNECTIONLOSS;
    }
    return header.err;
}

static void session_send(struct bench_session *session, const struct wire_request *request)
{
    session_frame(&session->out, ++session->xid, request);
    (void)session_send_all(session->fd, bytes_span(&session->out)); /* on failure, the read fails */
    bytes_clear(&session->out);
}

/* Send one request and wait for its reply. */
static int32_t session_request(struct bench_session *session, const struct wire_request *request)
{
    session_send(session, request);
    return session_answer(session);
}

const char *bench_session_dial(struct bench_session *session, struct span host)
{
    static const uint8_t password[WIRE_PASSWORD_BYTES];
    const char *why = NULL;
    size_t mark;
    bool sent;

    session->fd = session_dial(host, &why);
    if (session->fd < 0) {
        return why;
    }
    mark = wire_frame_begin(&session->out);
    wire_connect_encode(&session->out,
                        &(struct wire_connect){.timeout_ms = SESSION_TIMEOUT_MS,
                                               .password = span_make(password, sizeof password),
                                               .has_read_only = true});
    wire_frame_end(&session->out, mark);
    sent = !session->out.failed && session_send_all(session->fd, bytes_span(&session->out));
    bytes_clear(&session->out);
    return sent ? NULL : "the server closed the connection";
}

const char *bench_session_greeted(struct bench_session *session)
{
    struct wire_connected connected;
    struct span frame;

    if (session_await(session, &frame) && wire_connected_decode(frame, &connected) == ERR_OK &&
        connected.timeout_ms > 0) {
        return NULL;
    }
    return "the server did not open a session; it may have no quorum, or too many connections "
           "(maxClientCnxns)";
}

/* Send a token, and replace it with the server's. Returns false if the server refuses it. */
static bool session_exchange(struct bench_session *session, struct span *token)
{
    struct wire_reply_header header;
    struct wire_reply reply;
    struct span frame;

    session_send(session, &(struct wire_request){.type = OP_SASL,
                                                 .data = token->len == 0 ? wire_empty() : *token});
    if (!session_await(session, &frame) || wire_reply_header_take(&frame, &header) != ERR_OK ||
        header.err != ZK_OK || wire_reply_decode(OP_SASL, frame, &reply) != ERR_OK) {
        return false;
    }
    *token = reply.data;
    return true;
}

const char *bench_session_log_in(struct bench_session *session, struct bench_login *login)
{
    struct sasl_login *exchange =
        sasl_make(&login->heap.mem, &(struct sasl_options){.role = SASL_INITIATOR,
                                                           .port = SASL_CLIENT_PORT,
                                                           .credentials = &login->credentials,
                                                           .tag = session->number,
                                                           .seed = login->seed});
    struct span token = wire_empty();
    struct sasl_result result;
    struct fx fx; /* DIGEST-MD5 has no effects */

    if (exchange == NULL) {
        return "out of memory";
    }
    fx_init(&fx, &login->heap.mem);
    do {
        result = sasl_step(exchange, token, &fx);
        token = result.token;
    } while (result.status == SASL_SEND && session_exchange(session, &token));
    sasl_drop(exchange);
    fx_drop(&fx);
    session->logged_in = result.status == SASL_DONE;
    if (result.status == SASL_SEND) {
        return "the server refused the login; check the user name and the password";
    }
    return session->logged_in ? NULL : sasl_failure_text(result.failure);
}

void bench_session_make_ping(struct bench_session *session)
{
    size_t mark = wire_frame_begin(&session->get);

    wire_request_header_encode(&session->get,
                               &(struct wire_request_header){.xid = XID_PING, .type = OP_PING});
    wire_frame_end(&session->get, mark);
}

const char *bench_session_make_folder(struct bench_session *session)
{
    struct wire_request folder = {.type = OP_CREATE,
                                  .path = span_text(BENCH_FOLDER),
                                  .data = wire_empty(),
                                  .acl = acl_open()};
    int32_t code = session_request(session, &folder);

    return code == ZK_OK || code == ZK_NODEEXISTS ? NULL : zk_code_name(code);
}

void bench_session_ask_node(struct bench_session *session, struct span data)
{
    struct wire_request node = {
        .type = OP_CREATE, .data = data, .acl = acl_open(), .flags = MODE_EPHEMERAL};
    struct wire_request set = {.type = OP_SET_DATA, .data = data, .version = -1};
    struct wire_request get = {.type = OP_GET_DATA};
    struct bytes acl;

    bytes_init(&acl, session->out.mem);
    if (session->logged_in) {
        acl_write_item(
            &acl, (struct acl){.perms = PERM_ALL, .scheme = span_text("auth"), .id = wire_empty()});
        node.acl = (struct acl_list){.raw = bytes_span(&acl), .count = 1};
    }
    snprintf(session->path, sizeof session->path, BENCH_FOLDER "/%d-%u-", (int)getpid(),
             session->number);
    node.path = set.path = get.path = span_text(session->path);
    session_frame(&session->set, 0, &set);
    session_frame(&session->get, 0, &get);
    session_send(session, &node);
    bytes_drop(&acl);
}

const char *bench_session_has_node(struct bench_session *session)
{
    int32_t code = session_answer(session);

    return code == ZK_OK ? NULL : zk_code_name(code);
}

void bench_session_clean(struct bench_session *session)
{
    struct wire_request request = {
        .type = OP_DELETE, .path = span_text(session->path), .version = -1};

    if (session->fd >= 0 && session->path[0] != '\0') {
        (void)fcntl(session->fd, F_SETFL, 0);
        (void)session_request(session, &request);
        request.path = span_text(BENCH_FOLDER);
        (void)session_request(session, &request);
    }
}

void bench_session_leave(struct bench_session *session)
{
    if (session->fd >= 0) {
        (void)fcntl(session->fd, F_SETFL, 0);
        bytes_clear(&session->out);
        session_frame(&session->out, ++session->xid,
                      &(struct wire_request){.type = OP_CLOSE_SESSION});
        (void)session_send_all(session->fd, bytes_span(&session->out));
    }
}

void bench_session_left(struct bench_session *session)
{
    struct span frame;

    if (session->fd >= 0) {
        (void)session_await(session, &frame);
    }
}
