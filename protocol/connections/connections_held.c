/* connections_held.c - stores the output of a connection that cannot be sent yet.
 *
 * It is a queue of pieces: short buffers, and references to shared values. So a long backlog is
 * never copied as a whole, and its memory is freed while it drains. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/connections/connections_internal.h"

#define HELD_PIECE_BYTES 8192u

void conn_held_init(struct connections *connections, struct connection *connection)
{
    ring_init(&connection->held.pieces, connections->mem, (uint32_t)sizeof(struct held_piece));
}

static void held_pop(struct connections *connections, struct conn_held *held)
{
    struct held_piece *piece = ring_at(&held->pieces, 0);

    if (piece->value != NULL) {
        connections_value_release(connections, piece->value);
    }
    bytes_drop(&piece->bytes);
    ring_pop(&held->pieces);
    held->front_sent = 0;
}

void conn_held_clear(struct connections *connections, struct connection *connection)
{
    struct conn_held *held = &connection->held;

    while (ring_count(&held->pieces) > 0) {
        held_pop(connections, held);
    }
    ENSURE(connections->unread.bytes >= held->copied_bytes);
    connections->unread.bytes -= held->copied_bytes;
    ring_drop(&held->pieces);
    *held = (struct conn_held){0};
    conn_held_init(connections, connection);
}

/* The last piece if it has room, or else a new one for `more` bytes. Pieces are never enlarged, but
 * grow with the backlog. NULL: out of memory. */
static struct held_piece *held_open_piece(struct connections *connections, struct conn_held *held,
                                          size_t more)
{
    uint64_t count = ring_count(&held->pieces);
    struct held_piece *piece = count == 0 ? NULL : ring_at(&held->pieces, count - 1u);
    uint64_t capacity = held->copied_bytes + more;

    if (piece != NULL && piece->bytes.len < piece->bytes.room) {
        return piece;
    }
    piece = ring_push(&held->pieces);
    if (piece == NULL) {
        return NULL;
    }
    bytes_init(&piece->bytes, connections->mem);
    return bytes_reserve(&piece->bytes,
                         capacity < HELD_PIECE_BYTES ? (size_t)capacity : HELD_PIECE_BYTES)
               ? piece
               : NULL;
}

enum err conn_held_append(struct connections *connections, struct connection *connection,
                          struct span bytes)
{
    struct conn_held *held = &connection->held;

    while (bytes.len > 0) {
        struct held_piece *piece = held_open_piece(connections, held, bytes.len);
        size_t len;

        if (piece == NULL) {
            return ERR_MEMORY;
        }
        len = piece->bytes.room - piece->bytes.len;
        len = MIN(bytes.len, len);
        bytes_raw(&piece->bytes, bytes.at, len);
        held->bytes += len;
        held->copied_bytes += len;
        connections->unread.bytes += len;
        bytes = span_make(bytes.at + len, bytes.len - len);
    }
    return ERR_OK;
}

enum err conn_held_append_value(struct connections *connections, struct connection *connection,
                                struct shared_value *value)
{
    struct held_piece *piece = ring_push(&connection->held.pieces);

    ENSURE(value->len > 0);
    if (piece == NULL) {
        return ERR_MEMORY;
    }
    bytes_init(&piece->bytes, connections->mem);
    piece->value = value;
    value->refs++;
    connection->held.bytes += value->len;
    return ERR_OK;
}

/* A read that may wait for a listing begins with nothing held, so only its header comes first. */
bool conn_held_awaits_listing(const struct connections *connections,
                              const struct connection *connection)
{
    const struct held_piece *piece = ring_at(&connection->held.pieces, 1);

    return piece != NULL && piece->value != NULL && piece->value == connections->values.listed;
}

struct span conn_held_take(struct connections *connections, struct connection *connection,
                           uint64_t most, struct fx *fx)
{
    struct conn_held *held = &connection->held;
    const struct held_piece *piece = ring_at(&held->pieces, 0);
    const struct bytes *bytes = piece->value != NULL ? &piece->value->bytes : &piece->bytes;
    struct span next = bytes_tail(bytes, held->front_sent);

    ENSURE(next.len > 0);
    next = fx_copy(fx, span_make(next.at, next.len < most ? next.len : (size_t)most));
    held->front_sent += next.len;
    held->bytes -= next.len;
    if (piece->value == NULL) {
        held->copied_bytes -= next.len;
        connections->unread.bytes -= next.len;
    }
    if (held->bytes == 0) {
        conn_held_clear(connections, connection); /* a rare burst: its memory is not kept */
    } else if (held->front_sent == bytes->len) {
        held_pop(connections, held);
    }
    return next;
}
