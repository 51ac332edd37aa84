/* Fuzzes gzip decompression. Decoding at once and in chunks must give the same data or the same
 * error, and compressed data must round-trip. The first byte is the chunk size. */
#include "base/codec/gzip.h"
#include "base/ensure.h"
#include "base/minmax.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#define ROOM_BYTES 4096u
#define PLAIN_MAX  (1u << 20) /* decompression stops here, because of bombs */

static struct mem_heap heap;

static enum err unpack(struct span input, size_t piece, struct bytes *plain, bool *whole)
{
    struct gunzip *gunzip = gunzip_make(&heap.mem);
    enum err err = ERR_OK;

    for (size_t at = 0; err == ERR_OK && at < input.len && plain->len < PLAIN_MAX; at += piece) {
        size_t len = MIN(input.len - at, piece);
        uint8_t *copy = malloc(len); /* exact size: reads past the end are noticed */
        struct span rest = span_make(copy, len);
        size_t got = ROOM_BYTES;

        memcpy(copy, input.at + at, len);
        while (err == ERR_OK && got == ROOM_BYTES && plain->len < PLAIN_MAX) {
            uint8_t buffer[ROOM_BYTES];

            err = gunzip_next(gunzip, &rest, buffer, sizeof(buffer), &got);
            bytes_raw(plain, buffer, got);
        }
        free(copy);
    }
    *whole = gunzip_is_whole(gunzip);
    gunzip_drop(gunzip);
    return err;
}

static void check_pieces(struct span input, size_t piece)
{
    struct bytes whole;
    struct bytes parts;
    bool whole_ends;
    bool parts_end;
    enum err err;

    bytes_init(&whole, &heap.mem);
    bytes_init(&parts, &heap.mem);
    err = unpack(input, input.len + 1, &whole, &whole_ends);
    ENSURE(unpack(input, piece, &parts, &parts_end) == err || whole.len >= PLAIN_MAX);
    if (err == ERR_OK && whole.len < PLAIN_MAX) {
        ENSURE(span_equal(bytes_span(&whole), bytes_span(&parts)));
        ENSURE(whole_ends == parts_end);
    }
    bytes_drop(&whole);
    bytes_drop(&parts);
}

static void check_back(struct span input, size_t piece)
{
    struct gzip *gzip = gzip_make(&heap.mem);
    struct bytes packed;
    struct bytes back;
    bool ends;

    bytes_init(&packed, &heap.mem);
    bytes_init(&back, &heap.mem);
    for (size_t at = 0; at < input.len; at += piece) {
        size_t len = MIN(input.len - at, piece);

        ENSURE(gzip_put(gzip, span_make(input.at + at, len), false, &packed) == ERR_OK);
    }
    ENSURE(gzip_put(gzip, span_make("", 0), true, &packed) == ERR_OK);
    gzip_drop(gzip);
    ENSURE(unpack(bytes_span(&packed), piece, &back, &ends) == ERR_OK);
    ENSURE(ends && span_equal(bytes_span(&back), input));
    bytes_drop(&packed);
    bytes_drop(&back);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    size_t piece;

    if (size < 2) {
        return 0;
    }
    mem_heap_init(&heap, UINT64_MAX);
    piece = data[0] == 0 ? 256 : data[0];
    check_pieces(span_make(data + 1, size - 1), piece);
    check_back(span_make(data + 1, size - 1), piece);
    ENSURE(heap.mem.used_bytes == 0);
    return 0;
}
