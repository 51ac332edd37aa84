#include "live/http/http_tunnel.h"

#include "base/ensure.h"
#include "live/net/net.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <unistd.h>

#define TUNNEL_PIECE_BYTES 32768u /* of one read */
#define TUNNEL_TLS_FIRST   0x16   /* the first byte of a handshake */

/* ---- closing ---- */

static void tunnel_release(struct http_tunnel *tunnel)
{
    struct http *http = tunnel->site->http;

    ENSURE(tunnel->users > 0);
    if (--tunnel->users == 0) {
        tls_drop(tunnel->tls);
        bytes_drop(&tunnel->client.out);
        bytes_drop(&tunnel->library.out);
        free(tunnel);
        http_release(http);
    }
}

static void tunnel_on_closed(uv_handle_t *handle)
{
    tunnel_release(handle->data);
}

static void tunnel_close_side(struct tunnel_side *side)
{
    if (side->fd >= 0) {
        uv_close((uv_handle_t *)&side->poll, tunnel_on_closed);
        close(side->fd);
        side->fd = -1;
    }
}

void tunnel_close(struct http_tunnel *tunnel)
{
    ENSURE(!tunnel->closed);
    tunnel->closed = true;
    list_take(&tunnel->link);
    tunnel_close_side(&tunnel->client);
    tunnel_close_side(&tunnel->library);
    uv_close((uv_handle_t *)&tunnel->timer, tunnel_on_closed);
}

static void tunnel_on_timeout(uv_timer_t *timer)
{
    tunnel_close(timer->data);
}

static void tunnel_start_timer(struct http_tunnel *tunnel)
{
    if (tunnel->site->endpoint->idle_ms > 0) {
        uv_timer_start(&tunnel->timer, tunnel_on_timeout, tunnel->site->endpoint->idle_ms, 0);
    }
}

/* ---- sockets ---- */

static bool tunnel_attach(struct http_tunnel *tunnel, struct tunnel_side *side, int fd)
{
    if (uv_poll_init(&tunnel->site->http->live->loop, &side->poll, fd) != 0) {
        return false;
    }
    side->fd = fd;
    side->poll.data = tunnel;
    tunnel->users++;
    return true;
}

/* The library closes `fd`, also if it refuses the connection. */
static void tunnel_hand_over(const struct http_tunnel *tunnel, int fd)
{
    const struct sockaddr *address = (const struct sockaddr *)&tunnel->address;

    (void)MHD_add_connection(tunnel->site->daemon, fd, address, http_address_len(address));
    http_run_soon(tunnel->site);
}

static bool tunnel_connect_library(struct http_tunnel *tunnel)
{
    int pair[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) != 0) {
        return false;
    }
    if (!tunnel_attach(tunnel, &tunnel->library, pair[0])) {
        close(pair[0]);
        close(pair[1]);
        return false;
    }
    uv_timer_stop(&tunnel->timer);
    tunnel_hand_over(tunnel, pair[1]);
    return true;
}

/* The next bytes from `side`, if there are any. */
static struct span tunnel_receive(struct tunnel_side *side, uint8_t buffer[TUNNEL_PIECE_BYTES])
{
    ssize_t got = recv(side->fd, buffer, TUNNEL_PIECE_BYTES, 0);

    side->ended = got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR);
    return span_make(buffer, got > 0 ? (size_t)got : 0);
}

/* Returns the number of bytes sent, or -1 if that side is gone. */
static ssize_t tunnel_send(struct tunnel_side *side)
{
    ssize_t sent =
        side->out.len == 0 ? 0 : send(side->fd, side->out.at, side->out.len, MSG_NOSIGNAL);

    if (sent > 0) {
        bytes_consume(&side->out, (size_t)sent);
    }
    return sent < 0 && (errno == EAGAIN || errno == EINTR) ? 0 : sent;
}

/* ---- both directions ---- */

static void tunnel_on_ready(uv_poll_t *poll, int status, int events);

/* Input can cause output, such as key updates, so a client that reads nothing must wait too. */
static bool tunnel_reads_client(const struct http_tunnel *tunnel)
{
    return !tunnel->client.ended && tunnel->library.out.len == 0 &&
           tunnel->client.out.len < (size_t)2 * TUNNEL_PIECE_BYTES;
}

static bool tunnel_reads_library(const struct http_tunnel *tunnel)
{
    return tunnel->library.fd >= 0 && !tunnel->library.ended && tunnel->client.out.len == 0;
}

static void tunnel_watch(struct tunnel_side *side, bool reads)
{
    if (side->fd >= 0) {
        uv_poll_start(&side->poll,
                      (reads ? UV_READABLE : 0) | (side->out.len > 0 ? UV_WRITABLE : 0),
                      tunnel_on_ready);
    }
}

/* Send what is waiting, and then wait for the next event, or close the tunnel. */
static void tunnel_flush(struct http_tunnel *tunnel)
{
    struct tunnel_side *client = &tunnel->client;
    struct tunnel_side *library = &tunnel->library;
    bool open = library->fd >= 0;
    ssize_t sent = client->out.failed || library->out.failed ? -1 : tunnel_send(client);

    if (sent < 0 || (open ? library->ended && client->out.len == 0 : client->ended)) {
        tunnel_close(tunnel);
        return;
    }
    if (open) {
        if (tunnel_send(library) < 0) { /* its response may still be on the way */
            bytes_clear(&library->out);
            client->ended = true;
        }
        if (client->ended && library->out.len == 0) {
            (void)shutdown(library->fd, SHUT_WR);
        }
        if (client->out.len == 0) { /* the library limits all other waits */
            uv_timer_stop(&tunnel->timer);
        } else if (sent > 0 || !uv_is_active((uv_handle_t *)&tunnel->timer)) {
            tunnel_start_timer(tunnel);
        }
    }
    tunnel_watch(client, tunnel_reads_client(tunnel));
    tunnel_watch(library, tunnel_reads_library(tunnel));
}

static void tunnel_fail(struct http_tunnel *tunnel)
{
    char text[LIVE_ADDRESS_MAX];
    char host[LIVE_ADDRESS_MAX] = "";
    char port[16];

    (void)net_split(net_print(&tunnel->address, text), host, sizeof host, port, sizeof port);
    net_tls_tell(tunnel->site->http->live, tunnel->site->endpoint->keys, "from", host,
                 tls_why(tunnel->tls));
    (void)tunnel_send(&tunnel->client); /* the alert, if there is one */
    tunnel_close(tunnel);
}

/* Act on the bytes that the session was fed. False: the tunnel is closed. */
static bool tunnel_decrypt(struct http_tunnel *tunnel)
{
    enum tls_state state = tls_read(tunnel->tls, span_make(NULL, 0), &tunnel->library.out);

    tls_take(tunnel->tls, &tunnel->client.out);
    if (state == TLS_FAILED) {
        tunnel_fail(tunnel);
        return false;
    }
    tunnel->client.ended = tunnel->client.ended || state == TLS_ENDED;
    if (state != TLS_SHAKING && tunnel->library.fd < 0 && !tunnel_connect_library(tunnel)) {
        tunnel_close(tunnel);
        return false;
    }
    return true;
}

/* False: the tunnel is closed. */
static bool tunnel_encrypt(struct http_tunnel *tunnel, struct span plain)
{
    if (!tls_seal(tunnel->tls, plain, &tunnel->client.out)) {
        tunnel_fail(tunnel);
        return false;
    }
    if (tunnel->library.ended) {
        tls_end(tunnel->tls, &tunnel->client.out);
    }
    return true;
}

/* ---- handshakes: they take milliseconds, so a worker thread runs them, one for each port ---- */

static void tunnel_shake(uv_work_t *work)
{
    const struct http_tunnel *tunnel = work->data;

    (void)tls_handshake(tunnel->tls);
}

static void tunnel_on_shaken(uv_work_t *work, int status);

static void tunnel_shake_next(struct http_site *site)
{
    for (struct list *at = site->tunnels.next; at != &site->tunnels && !site->shaking;
         at = at->next) {
        struct http_tunnel *tunnel = LIST_ITEM(at, struct http_tunnel, link);

        if (tunnel->shaking) {
            site->shaking = true;
            tunnel->users++;
            (void)uv_queue_work(&site->http->live->loop, &tunnel->work, tunnel_shake,
                                tunnel_on_shaken);
        }
    }
}

static void tunnel_on_shaken(uv_work_t *work, int status)
{
    struct http_tunnel *tunnel = work->data;

    (void)status;
    tunnel->shaking = false;
    tunnel->site->shaking = false;
    if (!tunnel->closed && tunnel_decrypt(tunnel)) {
        tunnel_flush(tunnel);
    }
    tunnel_shake_next(tunnel->site);
    tunnel_release(tunnel);
}

/* ---- events ---- */

/* Begin TLS, or give a plaintext connection to the library. False: there is no session. */
static bool tunnel_begin(struct http_tunnel *tunnel)
{
    const struct http_endpoint *endpoint = tunnel->site->endpoint;
    struct live *live = tunnel->site->http->live;
    int fd = tunnel->client.fd;
    uint8_t first;
    ssize_t got = recv(fd, &first, 1, MSG_PEEK);

    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
        return false;
    }
    if (got > 0 && (first == TUNNEL_TLS_FIRST || endpoint->security != LIVE_EITHER)) {
        tunnel->tls = live_need(live, tls_accept(live->tls[endpoint->keys], ""));
        return true;
    }
    if (got > 0) {
        uv_close((uv_handle_t *)&tunnel->client.poll, tunnel_on_closed);
        tunnel->client.fd = -1;
        tunnel_hand_over(tunnel, fd);
    }
    tunnel_close(tunnel);
    return false;
}

/* Each call moves at most one piece in each direction. Errors show in the reads and writes. */
static void tunnel_on_ready(uv_poll_t *poll, int status, int events)
{
    struct http_tunnel *tunnel = poll->data;
    uint8_t buffer[TUNNEL_PIECE_BYTES];
    struct span piece = span_make(buffer, 0);

    (void)status;
    (void)events;
    if (tunnel->tls == NULL && !tunnel_begin(tunnel)) {
        return;
    }
    if (tunnel_reads_client(tunnel)) {
        piece = tunnel_receive(&tunnel->client, buffer);
    }
    if (!tls_feed(tunnel->tls, piece)) {
        live_no_memory(tunnel->site->http->live);
    }
    if (piece.len > 0 && !tls_was_open(tunnel->tls)) {
        tunnel->shaking = true;
        uv_poll_stop(&tunnel->client.poll);
        tunnel_shake_next(tunnel->site);
        return;
    }
    if (piece.len > 0 && !tunnel_decrypt(tunnel)) {
        return;
    }
    if (!tunnel_reads_library(tunnel) ||
        tunnel_encrypt(tunnel, tunnel_receive(&tunnel->library, buffer))) {
        tunnel_flush(tunnel);
    }
}

bool tunnel_open(struct http_site *site, int fd, const struct sockaddr_storage *address)
{
    struct live *live = site->http->live;
    struct http_tunnel *tunnel = live_need(live, malloc(sizeof *tunnel));
    const int on = 1;

    *tunnel = (struct http_tunnel){
        .site = site, .address = *address, .library.fd = -1, .work.data = tunnel, .users = 1};
    if (!tunnel_attach(tunnel, &tunnel->client, fd)) {
        free(tunnel);
        return false;
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    bytes_init(&tunnel->client.out, &live->own.mem);
    bytes_init(&tunnel->library.out, &live->own.mem);
    uv_timer_init(&live->loop, &tunnel->timer);
    tunnel->timer.data = tunnel;
    list_push(&site->tunnels, &tunnel->link);
    site->http->users++;
    tunnel_start_timer(tunnel);
    tunnel_watch(&tunnel->client, true);
    return true;
}
