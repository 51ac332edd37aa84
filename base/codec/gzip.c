#include "base/codec/gzip.h"

#include "base/ensure.h"

#include <limits.h>
#include <zlib.h>

#define WINDOW_GZIP  (15 + 16) /* the largest window, gzip's header and trailer */
#define MEMORY_USUAL 8
#define PIECE_BYTES  16384u

/* zlib does not pass the size when it frees a block, so the size is stored in a header. 16 bytes
 * preserve the alignment. */
#define HEAD_BYTES 16u

static voidpf gzip_get(voidpf context, uInt count, uInt size)
{
    uint64_t bytes = (uint64_t)count * size + HEAD_BYTES;
    uint8_t *at = mem_get_zero(context, bytes);

    if (at == NULL) {
        return Z_NULL;
    }
    memcpy(at, &bytes, sizeof(bytes));
    return at + HEAD_BYTES;
}

static void gzip_give_back(voidpf context, voidpf address)
{
    uint8_t *at = (uint8_t *)address - HEAD_BYTES;
    uint64_t bytes;

    memcpy(&bytes, at, sizeof(bytes));
    mem_put(context, at, bytes);
}

static z_stream gzip_stream(struct mem *mem)
{
    return (z_stream){.zalloc = gzip_get, .zfree = gzip_give_back, .opaque = mem};
}

/* zlib does not modify its input, but its pointer is not const. */
static void gzip_set_input(z_stream *stream, struct span input)
{
    union {
        const uint8_t *from;
        Bytef *to;
    } at = {.from = input.at};

    stream->next_in = at.to;
    stream->avail_in = input.len > UINT_MAX ? UINT_MAX : (uInt)input.len;
}

/* ---- compression ---- */

struct gzip {
    struct mem *mem;
    z_stream stream;
};

struct gzip *gzip_make(struct mem *mem)
{
    struct gzip *gzip = mem_get_zero(mem, sizeof(*gzip));

    if (gzip == NULL) {
        return NULL;
    }
    gzip->mem = mem;
    gzip->stream = gzip_stream(mem);
    if (deflateInit2(&gzip->stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, WINDOW_GZIP, MEMORY_USUAL,
                     Z_DEFAULT_STRATEGY) != Z_OK) {
        mem_put(mem, gzip, sizeof(*gzip));
        return NULL;
    }
    return gzip;
}

void gzip_drop(struct gzip *gzip)
{
    if (gzip != NULL) {
        deflateEnd(&gzip->stream);
        mem_put(gzip->mem, gzip, sizeof(*gzip));
    }
}

enum err gzip_put(struct gzip *gzip, struct span plain, bool last, struct bytes *out)
{
    uint8_t buffer[PIECE_BYTES];
    z_stream *stream = &gzip->stream;
    int result;

    ENSURE(plain.len <= UINT_MAX);
    gzip_set_input(stream, plain);
    do {
        stream->next_out = buffer;
        stream->avail_out = sizeof(buffer);
        result = deflate(stream, last ? Z_FINISH : Z_NO_FLUSH);
        ENSURE(result == Z_OK || result == Z_STREAM_END || result == Z_BUF_ERROR);
        bytes_raw(out, buffer, sizeof(buffer) - stream->avail_out);
    } while (stream->avail_out == 0);
    ENSURE(stream->avail_in == 0 && (!last || result == Z_STREAM_END));
    return out->failed ? ERR_MEMORY : ERR_OK;
}

/* ---- decompression ---- */

struct gunzip {
    struct mem *mem;
    z_stream stream;
    bool is_whole;
};

struct gunzip *gunzip_make(struct mem *mem)
{
    struct gunzip *gunzip = mem_get_zero(mem, sizeof(*gunzip));

    if (gunzip == NULL) {
        return NULL;
    }
    gunzip->mem = mem;
    gunzip->stream = gzip_stream(mem);
    if (inflateInit2(&gunzip->stream, WINDOW_GZIP) != Z_OK) {
        mem_put(mem, gunzip, sizeof(*gunzip));
        return NULL;
    }
    return gunzip;
}

void gunzip_drop(struct gunzip *gunzip)
{
    if (gunzip != NULL) {
        inflateEnd(&gunzip->stream);
        mem_put(gunzip->mem, gunzip, sizeof(*gunzip));
    }
}

static enum err gunzip_err(const z_stream *stream, int result)
{
    switch (result) {
    case Z_OK:
    case Z_BUF_ERROR: /* nothing to do */
    case Z_STREAM_END:
        return ERR_OK;
    case Z_MEM_ERROR:
        return ERR_MEMORY;
    default: /* Z_DATA_ERROR; the gzip format never needs a dictionary */
        return stream->msg != NULL && strcmp(stream->msg, "incorrect data check") == 0
                   ? ERR_CHECKSUM
                   : ERR_FORMAT;
    }
}

enum err gunzip_next(struct gunzip *gunzip, struct span *packed, uint8_t *buffer, size_t size,
                     size_t *len)
{
    z_stream *stream = &gunzip->stream;
    enum err err = ERR_OK;
    bool stuck = false;

    ENSURE(size > 0 && size <= UINT_MAX);
    stream->next_out = buffer;
    stream->avail_out = (uInt)size;
    /* Run even without input: the stream may have buffered output. */
    while (err == ERR_OK && !stuck && stream->avail_out > 0 &&
           !(gunzip->is_whole && packed->len == 0)) {
        size_t room_left = stream->avail_out;
        size_t before;
        int result;

        if (gunzip->is_whole) {
            inflateReset(stream);
            gunzip->is_whole = false;
        }
        gzip_set_input(stream, *packed);
        before = stream->avail_in;
        result = inflate(stream, Z_NO_FLUSH);
        stuck = before == stream->avail_in && room_left == stream->avail_out;
        packed->at += before - stream->avail_in;
        packed->len -= before - stream->avail_in;
        gunzip->is_whole = result == Z_STREAM_END;
        err = gunzip_err(stream, result);
    }
    *len = size - stream->avail_out;
    return err;
}

bool gunzip_is_whole(const struct gunzip *gunzip)
{
    return gunzip->is_whole;
}
