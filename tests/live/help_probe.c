#define _GNU_SOURCE
#include "live/help_probe.h"

#include "live/help_rig.h"
#include "protocol/wire/wire_client.h"
#include "tree/code.h"

#include <arpa/inet.h>
#include <check.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/ssl.h>

static struct mem_heap probe_heap;

void probe_init(struct probe *probe)
{
    if (probe_heap.mem.get == NULL) {
        mem_heap_init(&probe_heap, UINT64_MAX);
    }
    *probe = (struct probe){.fd = -1, .timeout_ms = 30000};
    bytes_init(&probe->in, &probe_heap.mem);
    bytes_init(&probe->out, &probe_heap.mem);
}

void probe_drop(struct probe *probe)
{
    probe_hang_up(probe);
    bytes_drop(&probe->in);
    bytes_drop(&probe->out);
}

void probe_use_tls(struct probe *probe, const char *directory, const char *name)
{
    snprintf(probe->trust, sizeof probe->trust, "%s/ca.pem", directory);
    if (strcmp(name, "-") == 0) {
        snprintf(probe->keys, sizeof probe->keys, "-");
    } else {
        snprintf(probe->keys, sizeof probe->keys, "%s/%s.pem", directory, name);
    }
}

/* Do the TLS handshake; the other side needs a certificate of the test's authority. */
static bool probe_shake(struct probe *probe)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    bool good;

    ck_assert_ptr_nonnull(context);
    ck_assert_int_eq(SSL_CTX_load_verify_file(context, probe->trust), 1);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    if (probe->tls_most != 0) {
        SSL_CTX_set_security_level(context, 0);
        SSL_CTX_set_min_proto_version(context, TLS1_VERSION);
        SSL_CTX_set_max_proto_version(context, probe->tls_most);
    }
    if (probe->keys[0] != '-') {
        ck_assert_int_eq(SSL_CTX_use_certificate_chain_file(context, probe->keys), 1);
        ck_assert_int_eq(SSL_CTX_use_PrivateKey_file(context, probe->keys, SSL_FILETYPE_PEM), 1);
    }
    probe->ssl = SSL_new(context);
    SSL_CTX_free(context);
    SSL_set_fd(probe->ssl, probe->fd);
    good = SSL_connect(probe->ssl) == 1;
    ERR_clear_error();
    return good;
}

bool probe_dial(struct probe *probe, int port)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)port),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int one = 1;

    probe_hang_up(probe);
    probe->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ck_assert_int_ge(probe->fd, 0);
    if (connect(probe->fd, (struct sockaddr *)&address, sizeof address) != 0) {
        probe_hang_up(probe);
        return false;
    }
    setsockopt(probe->fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    if (probe->keys[0] != '\0' && !probe_shake(probe)) {
        probe_hang_up(probe);
        return false;
    }
    return true;
}

void probe_hang_up(struct probe *probe)
{
    SSL_free(probe->ssl);
    probe->ssl = NULL;
    if (probe->fd >= 0) {
        close(probe->fd);
        probe->fd = -1;
    }
}

bool probe_send(struct probe *probe, const void *at, size_t len)
{
    const uint8_t *bytes = at;

    while (len > 0) {
        ssize_t sent = probe->ssl != NULL ? SSL_write(probe->ssl, bytes, (int)len)
                                          : send(probe->fd, bytes, len, MSG_NOSIGNAL);

        if (sent < 0 && errno == EINTR) {
            continue;
        }
        if (sent <= 0) {
            return false;
        }
        bytes += sent;
        len -= (size_t)sent;
    }
    return true;
}

static bool probe_receive(struct probe *probe, uint8_t *at, size_t len)
{
    while (len > 0) {
        struct pollfd wait = {.fd = probe->fd, .events = POLLIN};
        ssize_t got;

        if ((probe->ssl == NULL || SSL_pending(probe->ssl) == 0) &&
            poll(&wait, 1, RIG_WAIT_MS * (int)rig_slowness()) <= 0) {
            return false;
        }
        got = probe->ssl != NULL ? SSL_read(probe->ssl, at, (int)len) : recv(probe->fd, at, len, 0);
        if (got <= 0) {
            return false;
        }
        at += got;
        len -= (size_t)got;
    }
    return true;
}

bool probe_read(struct probe *probe)
{
    uint32_t len;

    bytes_clear(&probe->in);
    if (probe->fd < 0 || !probe_receive(probe, (uint8_t *)&len, sizeof len)) {
        return false;
    }
    len = __builtin_bswap32(len);
    ck_assert_uint_lt(len, 256u << 20);
    ck_assert(bytes_reserve(&probe->in, len + 1));
    if (!probe_receive(probe, probe->in.at, len)) {
        return false;
    }
    probe->in.len = len;
    return true;
}

bool probe_open(struct probe *probe, int port)
{
    struct wire_connect request = {.last_zxid = probe->zxid,
                                   .timeout_ms = probe->timeout_ms,
                                   .session = probe->session,
                                   .password = span_make(probe->password, 16),
                                   .has_read_only = true};
    struct wire_connected reply;

    if (!probe_dial(probe, port)) {
        return false;
    }
    bytes_clear(&probe->out);
    bytes_u32(&probe->out, 0);
    wire_connect_encode(&probe->out, &request);
    if (!probe_finish(probe) || !probe_read(probe) ||
        wire_connected_decode(bytes_span(&probe->in), &reply) != ERR_OK || reply.timeout_ms <= 0) {
        probe_hang_up(probe);
        return false;
    }
    ck_assert_uint_eq(reply.password.len, 16);
    memcpy(probe->password, reply.password.at, 16);
    probe->session = reply.session;
    probe->timeout_ms = reply.timeout_ms;
    return true;
}

void probe_open_sure(struct probe *probe, int port)
{
    uint64_t limit_us = rig_now_us() + RIG_WAIT_MS * 1000u * rig_slowness();

    while (!probe_open(probe, port)) {
        ck_assert_msg(rig_now_us() < limit_us, "no session can be opened on port %d", port);
        poll(NULL, 0, 5);
    }
}

void probe_begin(struct probe *probe, int32_t op)
{
    struct wire_request_header header = {.xid = ++probe->xid, .type = op};

    bytes_clear(&probe->out);
    bytes_u32(&probe->out, 0);
    wire_request_header_encode(&probe->out, &header);
}

bool probe_finish(struct probe *probe)
{
    bytes_patch_u32(&probe->out, 0, (uint32_t)probe->out.len - 4);
    return probe_send(probe, probe->out.at, probe->out.len);
}

int32_t probe_take(struct probe *probe)
{
    struct wire_reply_header header;

    do {
        if (!probe_read(probe)) {
            return PROBE_LOST;
        }
        probe->reply = bytes_span(&probe->in);
        ck_assert_int_eq(wire_reply_header_take(&probe->reply, &header), ERR_OK);
    } while (header.xid == XID_EVENT);
    if (header.zxid > 0) {
        probe->zxid = header.zxid;
    }
    return header.err;
}

static int32_t probe_call(struct probe *probe)
{
    return probe_finish(probe) ? probe_take(probe) : PROBE_LOST;
}

bool probe_wait_end(struct probe *probe, int ms)
{
    uint64_t limit_us = rig_now_us() + (uint64_t)ms * 1000u;
    uint8_t buffer[4096];

    for (;;) {
        struct pollfd wait = {.fd = probe->fd, .events = POLLIN};
        uint64_t now_us = rig_now_us();

        if (now_us >= limit_us || poll(&wait, 1, (int)((limit_us - now_us) / 1000) + 1) <= 0) {
            return false;
        }
        if (recv(probe->fd, buffer, sizeof buffer, 0) <= 0) {
            return true;
        }
    }
}

/* ---- requests ---- */

static const uint8_t probe_open_acl[] = {0, 0, 0, 1,   0,   0,   0,   31,  0,
                                         0, 0, 5, 'w', 'o', 'r', 'l', 'd', 0,
                                         0, 0, 6, 'a', 'n', 'y', 'o', 'n', 'e'};

int32_t probe_create(struct probe *probe, const char *path, struct span data, int32_t flags)
{
    probe_begin(probe, OP_CREATE);
    bytes_ustring(&probe->out, span_text(path));
    bytes_buffer(&probe->out, data);
    bytes_raw(&probe->out, probe_open_acl, sizeof probe_open_acl);
    bytes_i32(&probe->out, flags);
    return probe_call(probe);
}

int32_t probe_set(struct probe *probe, const char *path, struct span data)
{
    probe_begin(probe, OP_SET_DATA);
    bytes_ustring(&probe->out, span_text(path));
    bytes_buffer(&probe->out, data);
    bytes_i32(&probe->out, -1);
    return probe_call(probe);
}

static int32_t probe_path(struct probe *probe, int32_t op, const char *path, bool watch)
{
    probe_begin(probe, op);
    bytes_ustring(&probe->out, span_text(path));
    if (op != OP_SYNC) {
        bytes_bool(&probe->out, watch);
    }
    return probe_call(probe);
}

int32_t probe_get(struct probe *probe, const char *path, struct span *data)
{
    int32_t code = probe_path(probe, OP_GET_DATA, path, false);

    if (code == 0) {
        struct reader reader;
        uint32_t len;

        reader_init(&reader, probe->reply, 256u << 20);
        len = reader_u32(&reader);
        *data = reader_raw(&reader, len == UINT32_MAX ? 0 : len);
        ck_assert_int_eq(reader.err, ERR_OK);
    }
    return code;
}

int32_t probe_exists(struct probe *probe, const char *path)
{
    return probe_path(probe, OP_EXISTS, path, false);
}

int32_t probe_sync(struct probe *probe, const char *path)
{
    return probe_path(probe, OP_SYNC, path, false);
}

int32_t probe_children(struct probe *probe, const char *path)
{
    return probe_path(probe, OP_GET_CHILDREN, path, false);
}

int32_t probe_ping(struct probe *probe)
{
    probe_begin(probe, OP_PING);
    bytes_patch_u32(&probe->out, 4, (uint32_t)XID_PING);
    return probe_call(probe);
}

int32_t probe_close_session(struct probe *probe)
{
    probe_begin(probe, OP_CLOSE_SESSION);
    return probe_call(probe);
}
