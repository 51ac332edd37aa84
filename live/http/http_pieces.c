/* http_pieces.c - the JSON answer of a command. A long one comes in pieces, and the next piece is
 * requested when the client has taken the last one (protocol/admin/admin.h). */
#include "base/minmax.h"
#include "live/http/http_state.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PIECES_BLOCK 65536u

struct http_pieces {
    struct http *http;
    struct bytes ask;
    size_t line_len;    /* of its first line, which alone abandons the answer */
    struct bytes piece; /* without its first byte */
    size_t sent;
    bool more;
};

static bool pieces_next(struct http_pieces *pieces)
{
    struct bytes *answer = &pieces->http->answer;

    pieces->more = false;
    if (pieces->ask.failed || !http_ask(pieces->http, bytes_span(&pieces->ask))) {
        return false;
    }
    pieces->more = answer->at[0] == '+';
    pieces->sent = 0;
    bytes_clear(&pieces->piece);
    bytes_raw(&pieces->piece, answer->at + 1, answer->len - 1);
    if (pieces->piece.len == 0) {
        bytes_u8(&pieces->piece, ' '); /* the library needs progress, and JSON allows it */
    }
    return !pieces->piece.failed;
}

static ssize_t pieces_read(void *context, uint64_t position, char *out, size_t capacity)
{
    struct http_pieces *pieces = context;
    size_t len;

    (void)position;
    if (pieces->sent == pieces->piece.len) {
        if (!pieces->more) {
            return MHD_CONTENT_READER_END_OF_STREAM;
        }
        if (!pieces_next(pieces)) {
            return MHD_CONTENT_READER_END_WITH_ERROR;
        }
    }
    len = MIN(pieces->piece.len - pieces->sent, capacity);
    memcpy(out, pieces->piece.at + pieces->sent, len);
    pieces->sent += len;
    return (ssize_t)len;
}

static void pieces_drop(void *context)
{
    struct http_pieces *pieces = context;

    if (pieces->more && !pieces->http->stopping) {
        (void)http_ask(pieces->http, span_make(pieces->ask.at, pieces->line_len));
    }
    bytes_drop(&pieces->ask);
    bytes_drop(&pieces->piece);
    free(pieces);
}

struct MHD_Response *pieces_respond(struct http *http, struct span ask)
{
    struct http_pieces *pieces = live_need(http->live, calloc(1, sizeof *pieces));
    struct MHD_Response *response = NULL;
    char line[40];

    pieces->http = http;
    pieces->line_len =
        (size_t)snprintf(line, sizeof line, "piece %llu\n", (unsigned long long)++http->tag);
    bytes_init(&pieces->ask, &http->live->own.mem);
    bytes_init(&pieces->piece, &http->live->own.mem);
    bytes_raw(&pieces->ask, line, pieces->line_len);
    bytes_raw(&pieces->ask, ask.at, ask.len);
    if (pieces_next(pieces)) {
        response =
            MHD_create_response_from_callback(pieces->more ? MHD_SIZE_UNKNOWN : pieces->piece.len,
                                              PIECES_BLOCK, pieces_read, pieces, pieces_drop);
    }
    if (response == NULL) {
        pieces_drop(pieces);
    }
    return response;
}
