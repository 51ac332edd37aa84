/* net_write.c - sends everything of one turn of the loop with one write per connection.
 *
 * A large send is borrowed instead of copied, and written at the end of its step. */
#define _GNU_SOURCE /* POLLRDHUP */
#include "base/ensure.h"
#include "base/minmax.h"
#include "live/net/net.h"

#include <linux/sockios.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/ioctl.h>

#define NET_FLUSH_NS    4000000u /* for writing to clients in one turn */
#define NET_FEW_CLIENTS 256u
#define NET_LOANS_MAX   64u /* of one step, because their writes take no turns */
#define NET_KEPT_BYTES  4096u
#define NET_SPARE_BYTES (2u << 20) /* the largest buffer that is kept for reuse */
#define NET_NO_MEMORY   "are waiting to be sent, and there is no memory for more"

struct net_write {
    uv_write_t request;
    struct live_conn *conn;
    struct bytes bytes;
    size_t left;
};

/* Under load, a connection to another server needs a large buffer in every turn. Growing a new one
 * each time would copy its output twice more. Large TLS replies need one too, but only until
 * they are written, so all clients can share it. */
static void net_release(struct live_conn *conn, struct bytes *buffer)
{
    struct live *live = conn->live;
    bool shared = !conn->client || buffer == &conn->sealed;

    if (shared && buffer->room > LIVE_READ_BYTES / 4 && buffer->room <= NET_SPARE_BYTES &&
        live->spare_output_count < LIVE_SPARE_OUTPUTS) {
        bytes_clear(buffer);
        live->spare_outputs[live->spare_output_count++] = *buffer;
        bytes_init(buffer, &live->own.mem);
    } else {
        bytes_drop(buffer);
    }
}

static void net_take_spare(struct live *live, struct bytes *buffer)
{
    if (buffer->room == 0 && live->spare_output_count > 0) {
        *buffer = live->spare_outputs[--live->spare_output_count];
    }
}

static void net_reuse(struct live_conn *conn, struct bytes *buffer)
{
    if (!conn->client) {
        net_take_spare(conn->live, buffer);
    }
}

void net_drop_spares(struct live *live)
{
    while (live->spare_output_count > 0) {
        bytes_drop(&live->spare_outputs[--live->spare_output_count]);
    }
}

/* libuv counts a partly written buffer by its remainder. */
uint64_t net_unsent(const struct live_conn *conn)
{
    return uv_stream_get_write_queue_size((const uv_stream_t *)&conn->tcp);
}

uint64_t net_socket_bytes(const struct live_conn *conn, unsigned long request)
{
    int bytes = 0;
    int file = -1;

    (void)uv_fileno((const uv_handle_t *)&conn->tcp, &file);
    return ioctl(file, request, &bytes) == 0 && bytes > 0 ? (uint64_t)bytes : 0;
}

/* libuv does not watch a socket that is neither read nor written. */
static bool net_has_ended(const struct live_conn *conn)
{
    struct pollfd watched = {.fd = -1, .events = POLLRDHUP};

    (void)uv_fileno((const uv_handle_t *)&conn->tcp, &watched.fd);
    return poll(&watched, 1, 0) > 0;
}

/* SIOCOUTQNSD counts what the socket has not transmitted. Unlike SIOCOUTQ, it leaves out the bytes
 * that only wait for their acknowledgement, as the last ones of every write do. */
void net_describe(struct live_conn *conn, struct input *in)
{
    uint64_t waiting = net_unsent(conn) + net_socket_bytes(conn, SIOCOUTQNSD);
    uint64_t transmitted = conn->flushed > waiting ? conn->flushed - waiting : 0;

    *in = (struct input){
        .kind = IN_DRAINED,
        .drained = {.conn = conn->number,
                    .queued = net_unsent(conn) + conn->out.len,
                    .received =
                        conn->in_len + (conn->throttled ? net_socket_bytes(conn, FIONREAD) : 0),
                    .blocked = waiting > 0,
                    .progressed = conn->blocked && transmitted > conn->transmitted,
                    .ended = conn->throttled && net_has_ended(conn)}};
    conn->blocked = waiting > 0;
    conn->transmitted = transmitted;
}

void net_check_drained(struct live_conn *conn)
{
    if (conn->tell_drained == 0 || conn->closing ||
        (conn->tell_drained == 1 && conn->queued + conn->out.len > 0)) {
        return;
    }
    conn->tell_drained = 0;
    net_turn_drained(conn);
}

/* Close the connection; the process is told after its step. */
static void net_give_up(struct live_conn *conn)
{
    struct live *live = conn->live;
    struct input in = {.kind = IN_CLOSED, .closed = {.conn = conn->number, .err = ERR_IO}};

    net_let_go(conn, true);
    live_later(live, &in);
}

static void net_on_written(uv_write_t *request, int status)
{
    struct net_write *write = (struct net_write *)(void *)request;
    struct live_conn *conn = write->conn;

    conn->queued -= write->left;
    net_release(conn, &write->bytes);
    free(write);
    if (status == 0) {
        net_check_drained(conn);
    } else if (conn->throttled && !conn->closing) {
        net_give_up(conn); /* otherwise the read side reports the error, after the last input */
    }
}

/* With a slow reader the remainder may wait for a long time, so free the written part and the
 * unused capacity. Returns the offset of the remainder. */
static size_t net_fit(struct live_conn *conn, struct bytes *wire, size_t written)
{
    size_t left = wire->len - written;
    struct bytes fit = {
        .mem = wire->mem, .at = mem_get(wire->mem, left), .room = left, .len = left};

    if (fit.at == NULL) {
        return written;
    }
    memcpy(fit.at, wire->at + written, left);
    net_release(conn, wire);
    *wire = fit;
    return 0;
}

/* Hand the bytes that the socket did not accept to libuv, together with their memory. */
static void net_queue(struct live_conn *conn, struct bytes *wire, size_t written)
{
    struct net_write *write = malloc(sizeof *write);
    uv_buf_t buffer;

    if (write == NULL) {
        live_no_memory(conn->live);
    }
    if (wire->room - (wire->len - written) > LIVE_READ_BYTES / 4) {
        written = net_fit(conn, wire, written);
    }
    write->conn = conn;
    write->bytes = *wire;
    write->left = wire->len - written;
    bytes_init(wire, &conn->live->own.mem);
    buffer = uv_buf_init((char *)write->bytes.at + written, (unsigned)write->left);
    conn->queued += write->left;
    if (uv_write(&write->request, (uv_stream_t *)&conn->tcp, &buffer, 1, net_on_written) != 0) {
        conn->queued -= write->left;
        bytes_drop(&write->bytes);
        free(write);
    }
}

/* Empty a buffer, and give the memory of a large one back. Clients can be many, so they keep less
 * when there are. */
static void net_clear(struct live_conn *conn, struct bytes *buffer)
{
    bool many = conn->client && conn->live->accepted_count > NET_FEW_CLIENTS;

    if (buffer->room > (many ? NET_KEPT_BYTES : LIVE_READ_BYTES / 4)) {
        net_release(conn, buffer);
    } else {
        bytes_clear(buffer);
    }
}

/* Encrypt the output. When TLS is broken there is none; the next read reports the error. */
static struct bytes *net_seal(struct live_conn *conn)
{
    if (conn->tls == NULL) {
        return &conn->out;
    }
    net_reuse(conn, &conn->sealed);
    tls_seal(conn->tls, bytes_span(&conn->out), &conn->sealed);
    if (conn->sealed.failed) {
        live_no_memory(conn->live);
    }
    net_clear(conn, &conn->out);
    return &conn->sealed;
}

void net_flush_conn(struct live_conn *conn)
{
    struct bytes *wire = net_seal(conn);
    int written = 0;

    ENSURE(conn->loan_count == 0);
    conn->responded = conn->responded || wire->len > 0;
    conn->flushed += wire->len;
    if (wire->len > 0 && conn->queued == 0) {
        uv_buf_t buffer = uv_buf_init((char *)wire->at, (unsigned)wire->len);

        written = uv_try_write((uv_stream_t *)&conn->tcp, &buffer, 1);
        written = MAX(written, 0);
    }
    if ((size_t)written < wire->len) {
        net_queue(conn, wire, (size_t)written);
    } else {
        net_clear(conn, wire);
    }
    net_check_drained(conn);
}

/* The number of bytes that the socket has accepted. */
static size_t net_try_write(struct live_conn *conn, const struct spliced *output)
{
    uv_buf_t buffers[2 * NET_LOANS_MAX + 1];
    unsigned count = 0;
    int written;

    ENSURE(output->count <= NET_LOANS_MAX);
    for (uint32_t i = 0; i < spliced_part_count(output); i++) {
        struct span part = spliced_part(output, i);

        if (part.len > 0) {
            buffers[count++] = uv_buf_init((char *)(uintptr_t)part.at, (unsigned)part.len);
        }
    }
    written = uv_try_write((uv_stream_t *)&conn->tcp, buffers, count);
    return written < 0 ? 0 : (size_t)written;
}

static void net_return_loans(struct live_conn *conn)
{
    conn->loan_count = 0;
    list_take(&conn->dirty);
    net_clear(conn, &conn->out);
}

static bool net_write_plain_loans(struct live_conn *conn, const struct spliced *output)
{
    struct bytes rest;

    bytes_init(&rest, &conn->live->own.mem);
    spliced_put(output, net_try_write(conn, output), &rest);
    conn->responded = true;
    conn->flushed += spliced_len(output);
    net_return_loans(conn);
    if (rest.failed) {
        return false;
    }
    if (rest.len > 0) {
        net_queue(conn, &rest, 0);
    }
    net_check_drained(conn);
    return true;
}

/* Once the output is encrypted, nothing refers to the loans, however little the socket accepts. */
static bool net_write_sealed_loans(struct live_conn *conn, const struct spliced *output)
{
    net_take_spare(conn->live, &conn->sealed);
    tls_seal_spliced(conn->tls, output, &conn->sealed);
    net_return_loans(conn);
    if (conn->sealed.failed) {
        return false;
    }
    net_flush_conn(conn);
    return true;
}

bool net_write_loans(struct live_conn *conn)
{
    struct spliced output = {bytes_span(&conn->out), conn->loans, conn->loan_count};

    return conn->tls == NULL ? net_write_plain_loans(conn, &output)
                             : net_write_sealed_loans(conn, &output);
}

static bool net_flush_first(struct list *dirty)
{
    struct live_conn *conn;

    if (list_empty(dirty)) {
        return false;
    }
    conn = LIST_ITEM(dirty->next, struct live_conn, dirty);
    list_take(&conn->dirty);
    net_flush_conn(conn);
    return true;
}

void net_flush(struct live *live)
{
    net_end_loans(live);
    while (net_flush_first(&live->dirty[0]) || net_flush_first(&live->dirty[1])) {
    }
}

void net_flush_servers(struct live *live)
{
    while (net_flush_first(&live->dirty[0])) {
    }
}

void net_flush_some(struct live *live)
{
    uint64_t until_ns;

    net_flush_servers(live);
    until_ns = list_empty(&live->dirty[1]) ? 0 : uv_hrtime() + NET_FLUSH_NS;
    while (net_flush_first(&live->dirty[1]) && !list_empty(&live->dirty[1])) {
        if (uv_hrtime() >= until_ns) {
            live_keep_turning(live);
            return;
        }
    }
}

/* "host:port" of the other side; `buffer` has LIVE_ADDRESS_MAX bytes. */
static struct span net_peer(const struct live_conn *conn, char *buffer)
{
    struct sockaddr_storage address = {0};
    int len = sizeof address;

    uv_tcp_getpeername(&conn->tcp, (struct sockaddr *)&address, &len);
    return net_print(&address, buffer);
}

/* The peer does not read, and too much is waiting for it: close the connection. */
static void net_refuse_more(struct live_conn *conn, const char *why)
{
    char buffer[LIVE_ADDRESS_MAX];
    struct span peer = net_peer(conn, buffer);

    live_log(conn->live, "WARN", "closed the connection to %.*s: %llu bytes %s", (int)peer.len,
             (const char *)peer.at, (unsigned long long)net_unsent(conn), why);
    net_give_up(conn);
}

void net_end_loans(struct live *live)
{
    while (!list_empty(&live->borrowers)) {
        struct live_conn *conn = LIST_ITEM(live->borrowers.next, struct live_conn, dirty);

        if (!net_write_loans(conn)) {
            net_refuse_more(conn, NET_NO_MEMORY);
        }
    }
    live->loan_count = 0;
}

/* Returns false if the bytes must be copied. */
static bool net_borrow(struct live_conn *conn, struct span bytes)
{
    struct live *live = conn->live;

    if (bytes.len < SPLICE_LEAST_BYTES || conn->queued > 0 || live->loan_count == NET_LOANS_MAX ||
        !mem_reserve(&live->own.mem, &conn->loans, &conn->loan_room, conn->loan_count,
                     sizeof *conn->loans)) {
        return false;
    }
    conn->loans[conn->loan_count++] = (struct splice){.at = conn->out.len, .lent = bytes};
    live->loan_count++;
    list_take(&conn->dirty);
    list_push(&live->borrowers, &conn->dirty);
    return true;
}

void net_send(struct live *live, const struct effect *effect)
{
    struct live_conn *conn = net_find(live, effect->conn);

    if (conn == NULL || !conn->open) {
        return;
    }
    if (!net_borrow(conn, effect->bytes)) {
        net_reuse(conn, &conn->out);
        bytes_raw(&conn->out, effect->bytes.at, effect->bytes.len);
    }
    if (conn->out.failed) {
        net_refuse_more(conn, NET_NO_MEMORY);
        return;
    }
    conn->tell_drained = effect->tell_drained != 0 ? effect->tell_drained : conn->tell_drained;
    if (list_empty(&conn->dirty)) {
        list_push(&live->dirty[conn->client], &conn->dirty);
    }
    if (net_unsent(conn) > live->options->send_limit_bytes) {
        net_refuse_more(conn, "are waiting to be sent, and the peer is not reading them");
    }
}
