/* snappy.c - see snappy.h. Source: google/snappy, format_description.txt; snappy-java,
 * SnappyCodec, SnappyInputStream. */
#include "base/codec/snappy.h"

#include "base/bytes.h"
#include "base/ensure.h"
#include "base/minmax.h"

/* A magic number and two 4-byte versions. The header recurs in concatenated streams. */
#define HEADER_BYTES 16u
#define LENGTH_BYTES 4u
static const uint8_t magic[8] = {0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};

struct unsnappy {
    struct mem *mem;
    struct bytes packed; /* the incomplete header or block received so far */
    struct bytes plain;  /* the last block, decompressed */
    size_t given;        /* bytes of `plain` already returned */
    bool begun;          /* the header has been read */
};

struct unsnappy *unsnappy_make(struct mem *mem)
{
    struct unsnappy *unsnappy = mem_get_zero(mem, sizeof(*unsnappy));

    if (unsnappy != NULL) {
        unsnappy->mem = mem;
        bytes_init(&unsnappy->packed, mem);
        bytes_init(&unsnappy->plain, mem);
    }
    return unsnappy;
}

void unsnappy_drop(struct unsnappy *unsnappy)
{
    if (unsnappy != NULL) {
        bytes_drop(&unsnappy->packed);
        bytes_drop(&unsnappy->plain);
        mem_put(unsnappy->mem, unsnappy, sizeof(*unsnappy));
    }
}

/* ---- a block ---- */

/* Consume a little-endian number of `count` bytes from *rest; false if *rest is too short. */
static bool block_number(struct span *rest, uint32_t count, uint32_t *value)
{
    if (rest->len < count) {
        return false;
    }
    *value = 0;
    for (uint32_t i = 0; i < count; i++) {
        *value |= (uint32_t)rest->at[i] << (8 * i);
    }
    *rest = span_make(rest->at + count, rest->len - count);
    return true;
}

/* The uncompressed length, as a varint: seven bits per byte, least significant first. */
static enum err block_length(struct span *rest, size_t *length)
{
    uint32_t byte = 0x80;

    *length = 0;
    for (uint32_t shift = 0; (byte & 0x80) != 0; shift += 7) {
        if (shift > 28 || !block_number(rest, 1, &byte)) {
            return ERR_FORMAT;
        }
        *length |= (size_t)(byte & 0x7f) << shift;
    }
    return *length > SNAPPY_BLOCK_MAX ? ERR_LONG : ERR_OK;
}

/* A literal: bytes that are stored uncompressed. */
static bool block_literal(struct span *rest, uint32_t tag, struct bytes *out)
{
    uint32_t len = tag >> 2;

    if (len >= 60 && !block_number(rest, len - 59, &len)) {
        return false;
    }
    if (len >= rest->len) {
        return false;
    }
    bytes_raw(out, rest->at, (size_t)len + 1);
    *rest = span_make(rest->at + len + 1, rest->len - len - 1);
    return true;
}

/* A copy of earlier output, `offset` bytes back. It may overlap itself: "a" followed by a copy of 5
 * bytes at offset 1 gives "aaaaaa". */
static bool block_copy(struct span *rest, uint32_t tag, struct bytes *out)
{
    uint32_t kind = tag & 3;
    uint32_t len = kind == 1 ? 4 + (tag >> 2 & 7) : 1 + (tag >> 2);
    uint32_t offset;

    if (!block_number(rest, kind == 3 ? 4 : kind, &offset)) {
        return false;
    }
    offset |= kind == 1 ? (tag >> 5) << 8 : 0;
    if (offset == 0 || offset > out->len) {
        return false;
    }
    for (uint32_t i = 0; i < len; i++) {
        bytes_u8(out, out->at[out->len - offset]);
    }
    return true;
}

static enum err block_unpack(struct span rest, struct bytes *out)
{
    size_t length;
    enum err err = block_length(&rest, &length);

    bytes_clear(out);
    while (err == ERR_OK && rest.len > 0) {
        uint32_t tag = 0;
        bool good = block_number(&rest, 1, &tag) &&
                    ((tag & 3) == 0 ? block_literal(&rest, tag, out) : block_copy(&rest, tag, out));

        if (out->failed) {
            return ERR_MEMORY;
        }
        if (!good || out->len > length) {
            return ERR_FORMAT;
        }
    }
    return err != ERR_OK ? err : out->len == length ? ERR_OK : ERR_FORMAT;
}

/* ---- the stream ---- */

static bool snappy_is_magic(const uint8_t *at)
{
    return memcmp(at, magic, LENGTH_BYTES) == 0;
}

/* The size of the header or block at the start of `packed`, as far as it is known yet. */
static enum err snappy_need(const struct unsnappy *unsnappy, size_t *need)
{
    const struct bytes *packed = &unsnappy->packed;
    uint32_t len;

    *need = unsnappy->begun ? LENGTH_BYTES : HEADER_BYTES;
    if (!unsnappy->begun || packed->len < LENGTH_BYTES) {
        return ERR_OK;
    }
    if (snappy_is_magic(packed->at)) {
        *need = HEADER_BYTES;
        return ERR_OK;
    }
    len = (uint32_t)packed->at[0] << 24 | (uint32_t)packed->at[1] << 16 |
          (uint32_t)packed->at[2] << 8 | packed->at[3];
    *need = LENGTH_BYTES + (size_t)len;
    return len > SNAPPY_BLOCK_MAX ? ERR_LONG : ERR_OK;
}

/* Append the missing bytes to the current header or block; *whole reports if it is complete. */
static enum err snappy_collect(struct unsnappy *unsnappy, struct span *input, bool *whole)
{
    size_t need;
    size_t more;
    enum err err;

    do {
        err = snappy_need(unsnappy, &need);
        if (err != ERR_OK) {
            return err;
        }
        more = need - unsnappy->packed.len;
        more = MIN(more, input->len);
        bytes_raw(&unsnappy->packed, input->at, more);
        *input = span_make(input->at + more, input->len - more);
        if (unsnappy->packed.failed) {
            return ERR_MEMORY;
        }
    } while (more > 0);
    *whole = unsnappy->packed.len == need;
    return ERR_OK;
}

static enum err snappy_take(struct unsnappy *unsnappy)
{
    struct span item = bytes_span(&unsnappy->packed);
    enum err err;

    if (!unsnappy->begun || snappy_is_magic(item.at)) {
        err = memcmp(item.at, magic, sizeof(magic)) == 0 ? ERR_OK : ERR_MAGIC;
        unsnappy->begun = true;
    } else {
        err = block_unpack(span_make(item.at + LENGTH_BYTES, item.len - LENGTH_BYTES),
                           &unsnappy->plain);
        unsnappy->given = 0;
    }
    bytes_clear(&unsnappy->packed);
    return err;
}

enum err unsnappy_next(struct unsnappy *unsnappy, struct span *packed, uint8_t *buffer, size_t size,
                       size_t *len)
{
    bool whole = true;
    enum err err = ERR_OK;

    ENSURE(size > 0);
    *len = 0;
    while (err == ERR_OK && *len < size && whole) {
        size_t left = unsnappy->plain.len - unsnappy->given;
        size_t part = MIN(left, size - *len);

        if (part > 0) {
            memcpy(buffer + *len, unsnappy->plain.at + unsnappy->given, part);
            unsnappy->given += part;
            *len += part;
            continue;
        }
        err = snappy_collect(unsnappy, packed, &whole);
        if (err == ERR_OK && whole) {
            err = snappy_take(unsnappy);
        }
    }
    return err;
}

bool unsnappy_is_whole(const struct unsnappy *unsnappy)
{
    return unsnappy->begun && unsnappy->packed.len == 0;
}
