/* http_tunnel.h - one TLS connection of an HTTP port.
 *
 *      client <- TCP, encrypted -> tunnel <- socket pair, plaintext -> libmicrohttpd
 *
 * The library gets its end of the pair after the handshake, together with the client's address, so
 * access control sees the real caller. A tunnel reads from one side only when it has passed on the
 * previous bytes, which bounds its memory. */
#ifndef LIVE_HTTP_HTTP_TUNNEL_H
#define LIVE_HTTP_HTTP_TUNNEL_H

#include "live/http/http_state.h"

struct tunnel_side {
    int fd;           /* -1: none */
    uv_poll_t poll;   /* data: the tunnel */
    struct bytes out; /* still to be sent to this side */
    bool ended;       /* nothing more is read from this side */
};

struct http_tunnel {
    struct list link; /* in http_site.tunnels, oldest first */
    struct http_site *site;
    struct sockaddr_storage address;
    struct tunnel_side client, library;
    struct tls *tls;  /* NULL until the first byte has arrived */
    uv_timer_t timer; /* limits the handshake, and each wait for the client to read */
    uv_work_t work;
    bool shaking; /* `tls` waits for a worker thread, or belongs to it */
    bool closed;
    uint32_t users; /* the handles and the worker: the last one frees the tunnel */
};

/* Take over the accepted socket `fd`. False: the caller keeps it. */
bool tunnel_open(struct http_site *site, int fd, const struct sockaddr_storage *address);
/* Close both sockets at once. The memory stays valid until the event loop runs again. */
void tunnel_close(struct http_tunnel *tunnel);

#endif
