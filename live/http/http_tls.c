/* http_tls.c - the listener of an HTTP port that accepts TLS, and the limits on its connections.
 *
 * libmicrohttpd has TLS only with GnuTLS, which does not read Java's stores. So it has no listener
 * for such a port, and gets each connection from a tunnel (http_tunnel.c) instead. */
#define _GNU_SOURCE /* accept4 */
#include "live/http/http_tunnel.h"

#include <errno.h>
#include <unistd.h>

#define SECURE_RETRY_MS 100u

int secure_bind(const struct sockaddr *address)
{
    const int on = 1;
    const int off = 0;
    bool six = address->sa_family == AF_INET6;
    int fd = socket(address->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    int number;

    if (fd < 0) {
        return -1;
    }
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (six) {
        (void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    }
    if (bind(fd, address, http_address_len(address)) == 0 && listen(fd, SOMAXCONN) == 0) {
        return fd;
    }
    number = errno;
    close(fd);
    errno = number;
    return -1;
}

/* At the limit, close the oldest tunnel that is still in its handshake, or else the oldest one
 * whose client is behind with reading. False: there is neither. */
static bool secure_make_room(struct http_site *site)
{
    struct http_tunnel *shaking = NULL;
    struct http_tunnel *behind = NULL;
    uint32_t count = 0;

    for (struct list *at = site->tunnels.prev; at != &site->tunnels; at = at->prev, count++) {
        struct http_tunnel *tunnel = LIST_ITEM(at, struct http_tunnel, link);

        shaking = tunnel->library.fd < 0 ? tunnel : shaking;
        behind = tunnel->client.out.len > 0 ? tunnel : behind;
    }
    /* More than the library accepts, so that it goes on replacing its idle connections. */
    if (count < site->http->connections_max + HTTP_SPARE) {
        return true;
    }
    if (shaking == NULL && behind == NULL) {
        return false;
    }
    tunnel_close(shaking != NULL ? shaking : behind);
    return true;
}

static void secure_on_connection(uv_poll_t *poll, int status, int events);

static void secure_on_retry(uv_timer_t *timer)
{
    struct http_site *site = timer->data;

    uv_poll_start(&site->accepts, UV_READABLE, secure_on_connection);
}

static void secure_on_connection(uv_poll_t *poll, int status, int events)
{
    struct http_site *site = poll->data;
    struct sockaddr_storage address = {0};
    socklen_t len = sizeof address;
    int fd =
        accept4(site->listener, (struct sockaddr *)&address, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);

    (void)events;
    if (status < 0 || (fd < 0 && errno != EAGAIN && errno != ECONNABORTED)) {
        /* Without free descriptors the listener stays readable, and the loop would spin. */
        uv_poll_stop(poll);
        uv_timer_start(&site->retry, secure_on_retry, SECURE_RETRY_MS, 0);
    }
    if (fd >= 0 && !(secure_make_room(site) && tunnel_open(site, fd, &address))) {
        close(fd);
    }
}

bool secure_start(struct http_site *site)
{
    uv_loop_t *loop = &site->http->live->loop;

    if (uv_poll_init(loop, &site->accepts, site->listener) != 0) {
        return false;
    }
    uv_timer_init(loop, &site->retry);
    site->accepts.data = site;
    site->retry.data = site;
    uv_poll_start(&site->accepts, UV_READABLE, secure_on_connection);
    return true;
}

bool secure_is_tunnel(struct MHD_Connection *connection)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
    int domain = AF_UNSPEC;
    socklen_t len = sizeof domain;

    return info != NULL &&
           getsockopt(info->connect_fd, SOL_SOCKET, SO_DOMAIN, &domain, &len) == 0 &&
           domain == AF_UNIX;
}

void secure_stop(struct http_site *site)
{
    while (!list_empty(&site->tunnels)) {
        tunnel_close(LIST_ITEM(site->tunnels.next, struct http_tunnel, link));
    }
    if (site->accepts.data != NULL) {
        http_close_handle((uv_handle_t *)&site->accepts);
        http_close_handle((uv_handle_t *)&site->retry);
    }
    if (site->listener >= 0) {
        close(site->listener);
    }
}
