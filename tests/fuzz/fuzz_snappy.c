/* Fuzzes decompression of snappy-java streams. Decoding at once and in chunks must give the same
 * data or the same error. The first byte is the chunk size. */
#include "base/bytes.h"
#include "base/codec/snappy.h"
#include "base/ensure.h"
#include "base/minmax.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#define ROOM_BYTES 4096u
#define PLAIN_MAX  (1u << 20) /* decompression stops here: copies of copies grow fast */

static struct mem_heap heap;

static enum err unpack(struct span input, size_t piece, struct bytes *plain, bool *whole)
{
    struct unsnappy *unsnappy = unsnappy_make(&heap.mem);
    enum err err = ERR_OK;

    for (size_t at = 0; err == ERR_OK && at < input.len && plain->len < PLAIN_MAX; at += piece) {
        size_t len = MIN(input.len - at, piece);
        uint8_t *copy = malloc(len); /* exact size: reads past the end are noticed */
        struct span rest = span_make(copy, len);
        size_t got = ROOM_BYTES;

        memcpy(copy, input.at + at, len);
        while (err == ERR_OK && got == ROOM_BYTES && plain->len < PLAIN_MAX) {
            uint8_t buffer[ROOM_BYTES];

            err = unsnappy_next(unsnappy, &rest, buffer, sizeof(buffer), &got);
            bytes_raw(plain, buffer, got);
        }
        free(copy);
    }
    *whole = unsnappy_is_whole(unsnappy);
    unsnappy_drop(unsnappy);
    return err;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes whole;
    struct bytes parts;
    struct span input;
    bool whole_ends;
    bool parts_end;
    enum err err;

    if (size < 2) {
        return 0;
    }
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&whole, &heap.mem);
    bytes_init(&parts, &heap.mem);
    input = span_make(data + 1, size - 1);
    err = unpack(input, input.len, &whole, &whole_ends);
    ENSURE(unpack(input, data[0] + 1u, &parts, &parts_end) == err || whole.len >= PLAIN_MAX);
    if (whole.len < PLAIN_MAX) {
        ENSURE(span_equal(bytes_span(&whole), bytes_span(&parts)));
        ENSURE(err != ERR_OK || whole_ends == parts_end);
    }
    bytes_drop(&whole);
    bytes_drop(&parts);
    ENSURE(heap.mem.used_bytes == 0);
    return 0;
}
