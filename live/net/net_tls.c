/* net_tls.c - connections with TLS: handshakes, and decrypting what was read. */
#include "live/net/net_tls.h"

#include "live/net/net.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void net_tls_stop(struct live *live)
{
    if (live->keys != NULL) {
        uv_close((uv_handle_t *)&live->keys->dates, NULL);
        net_tls_reload_stop(live);
    }
}

bool net_tls_load(struct live *live)
{
    char why[NET_TLS_WHY_BYTES];
    bool any = false;

    live->keys = live_need(live, calloc(1, sizeof *live->keys));
    uv_timer_init(&live->loop, &live->keys->dates);
    live->keys->dates.data = live;
    net_tls_reload_start(live);
    for (int i = 0; i < LIVE_KEYS_COUNT; i++) {
        if (live->options->tls[i] == NULL) {
            continue;
        }
        live->tls[i] = tls_context_make(live->options->tls[i], why, sizeof why);
        if (live->tls[i] == NULL && !live->options->tls[i]->http) {
            live_log(live, "ERROR", "TLS: %s", why);
            return false;
        }
        any = true;
    }
    if (any) {
        net_handshakes_start_threads(live);
        net_tls_tell_dates(live);
    }
    return true;
}

void net_tls_drop(struct live *live)
{
    for (int i = 0; i < LIVE_KEYS_COUNT; i++) {
        tls_context_drop(live->tls[i]);
        live->tls[i] = NULL;
    }
    free(live->keys);
    bytes_drop(&live->plain);
}

static void net_tls_peer(const struct live_conn *conn, char *host, size_t capacity)
{
    char text[LIVE_ADDRESS_MAX];
    char port[16];
    struct sockaddr_storage address;
    int len = sizeof address;

    memset(&address, 0, sizeof address);
    uv_tcp_getpeername(&conn->tcp, (struct sockaddr *)&address, &len);
    if (!net_split(net_print(&address, text), host, capacity, port, sizeof port)) {
        host[0] = '\0';
    }
}

static enum live_keys net_tls_keys(const struct live_conn *conn)
{
    const struct live_port *port = net_find_port(conn->live, conn->listener);

    return port != NULL ? port->keys : LIVE_KEYS_QUORUM;
}

static void net_tls_tell_of(const struct live_conn *conn, const char *why)
{
    char host[LIVE_ADDRESS_MAX + 32];

    if (conn->dial != NULL) { /* after a reset the socket no longer has the peer's address */
        snprintf(host, sizeof host, "%s port %s", conn->dial->host, conn->dial->port);
    } else {
        net_tls_peer(conn, host, sizeof host);
    }
    net_tls_tell(conn->live, net_tls_keys(conn), conn->listener == 0 ? "to" : "from", host, why);
}

void net_tls_fail(struct live_conn *conn, const char *why)
{
    net_tls_tell_of(conn, why);
    net_flush_conn(conn); /* the alert, if there is one */
    net_lost(conn, conn->open ? ERR_IO : ERR_REFUSED);
}

void net_tls_cut(struct live_conn *conn)
{
    if (conn->tls != NULL && !conn->open && conn->listener == 0) {
        net_tls_tell_of(
            conn, "it closed the connection during the TLS handshake: set sslQuorum=true there, "
                  "too, or check its log. If a proxy or a sidecar accepts the connection, check "
                  "that the server behind it is running");
    }
}

void net_tls_begin(struct live_conn *conn, const char *host)
{
    struct live *live = conn->live;
    struct tls_context *context = live->tls[net_tls_keys(conn)];
    char peer[LIVE_ADDRESS_MAX];

    if (context == NULL) { /* a reconfiguration has added a secure port to this server's line */
        net_tls_tell_of(conn, "this server started without a secure client port: restart it to "
                              "load ssl.keyStore.location and ssl.trustStore.location");
        net_lost(conn, ERR_REFUSED);
        return;
    }
    if (host == NULL) {
        net_tls_peer(conn, peer, sizeof peer);
        conn->tls = tls_accept(context, peer);
        if (conn->tls == NULL) {
            live_no_memory(live);
        }
        return;
    }
    net_tls_peer(conn, peer, sizeof peer);
    conn->tls = tls_dial(context, host, peer);
    if (conn->tls == NULL) {
        live_no_memory(live);
    }
    bytes_clear(&live->plain);
    if (tls_read(conn->tls, span_make(NULL, 0), &live->plain) == TLS_FAILED) {
        net_tls_fail(conn, tls_why(conn->tls));
        return;
    }
    net_flush_conn(conn);
}

static void net_tls_decrypt(struct live_conn *conn, struct span received)
{
    struct live *live = conn->live;
    uint32_t number = conn->number;
    enum tls_state state;

    bytes_clear(&live->plain);
    bytes_raw(&live->plain, conn->in, conn->in_len);
    if (live->plain.failed) {
        live_no_memory(live);
    }
    state = tls_read(conn->tls, received, &live->plain);
    net_flush_conn(conn);
    if (tls_was_open(conn->tls) && !conn->open) {
        net_opened(conn);
        if (net_find(live, number) != conn) {
            return;
        }
    }
    if (conn->open && live->plain.len > conn->in_len) {
        net_take(conn, live->plain.at, live->plain.len);
        if (net_find(live, number) != conn) {
            return;
        }
    }
    if (live->plain.room > (size_t)LIVE_READ_BYTES * 4) { /* a large frame: give the memory back */
        bytes_drop(&live->plain);
        bytes_init(&live->plain, &live->own.mem);
    }
    if (state == TLS_FAILED) {
        net_tls_fail(conn, tls_why(conn->tls));
    } else if (state == TLS_ENDED) {
        net_lost(conn, ERR_OK);
    }
}

void net_tls_read(struct live_conn *conn, struct span bytes)
{
    if (tls_was_open(conn->tls)) {
        net_tls_decrypt(conn, bytes);
    } else if (tls_feed(conn->tls, bytes)) {
        net_handshake_queue(conn);
    } else {
        live_no_memory(conn->live);
    }
}

void net_tls_continue(struct live_conn *conn)
{
    net_tls_decrypt(conn, span_make(NULL, 0));
}
