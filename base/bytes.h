/* bytes.h - a growable buffer, and big-endian readers and writers for jute's primitive types.
 *
 * Writes need no checks: when memory runs out, the buffer sets `failed` and ignores later writes,
 * so the caller checks once at the end. A reader sets `err` at the first bad read and returns zeros
 * from then on, so a decoder can read all fields and check once.
 *
 * Source: Apache BinaryOutputArchive, BinaryInputArchive; protocol/wire/README.md. */
#ifndef BASE_BYTES_H
#define BASE_BYTES_H

#include "base/err.h"
#include "base/mem.h"
#include "base/span.h"

#include <stdbool.h>

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "readers and writers swap bytes");

struct bytes {
    struct mem *mem;
    uint8_t *at;
    size_t len;
    size_t room;
    bool failed; /* memory ran out: the contents are incomplete */
};

/* Initialise an empty buffer, which allocates from `mem` at its first write. */
void bytes_init(struct bytes *bytes, struct mem *mem);
void bytes_drop(struct bytes *bytes);
/* Empty the buffer and clear `failed`; the capacity is kept. */
void bytes_clear(struct bytes *bytes);
/* The slow path of bytes_reserve; do not call it directly. */
bool bytes_widen(struct bytes *bytes, size_t more);
/* Ensure capacity for `more` further bytes. Returns false and sets `failed` when out of memory. */
static inline bool bytes_reserve(struct bytes *bytes, size_t more)
{
    if (__builtin_expect(bytes->room - bytes->len < more || bytes->failed, 0)) {
        return bytes_widen(bytes, more);
    }
    return true;
}
/* Remove the first `count` bytes (<= len), moving the rest down. */
void bytes_consume(struct bytes *bytes, size_t count);
static inline struct span bytes_span(const struct bytes *bytes)
{
    return span_make(bytes->at, bytes->len);
}
/* The contents from offset `from` to the end. */
struct span bytes_tail(const struct bytes *bytes, size_t from);

static inline void bytes_raw(struct bytes *bytes, const void *at, size_t len)
{
    if (len > 0 && bytes_reserve(bytes, len)) {
        memcpy(bytes->at + bytes->len, at, len);
        bytes->len += len;
    }
}

void bytes_fill(struct bytes *bytes, uint8_t value, size_t count);

static inline void bytes_u8(struct bytes *bytes, uint8_t value)
{
    if (bytes_reserve(bytes, 1)) {
        bytes->at[bytes->len++] = value;
    }
}

static inline void bytes_u32(struct bytes *bytes, uint32_t value)
{
    if (bytes_reserve(bytes, 4)) {
        value = __builtin_bswap32(value);
        memcpy(bytes->at + bytes->len, &value, 4);
        bytes->len += 4;
    }
}

static inline void bytes_u64(struct bytes *bytes, uint64_t value)
{
    if (bytes_reserve(bytes, 8)) {
        value = __builtin_bswap64(value);
        memcpy(bytes->at + bytes->len, &value, 8);
        bytes->len += 8;
    }
}

static inline void bytes_i32(struct bytes *bytes, int32_t value)
{
    bytes_u32(bytes, (uint32_t)value);
}

static inline void bytes_i64(struct bytes *bytes, int64_t value)
{
    bytes_u64(bytes, (uint64_t)value);
}

static inline void bytes_bool(struct bytes *bytes, bool value)
{
    bytes_u8(bytes, value ? 1 : 0);
}

/* Overwrite 4 bytes at `offset` (offset + 4 <= len, unless failed): to patch a length that was not
 * known before. */
void bytes_patch_u32(struct bytes *bytes, size_t offset, uint32_t value);
/* Write a jute buffer: a 32-bit length, then the bytes. A null buffer has length -1. */
void bytes_buffer(struct bytes *bytes, struct span value);
void bytes_buffer_null(struct bytes *bytes);
/* Write a jute ustring: UTF-8 text, encoded like a buffer. */
void bytes_ustring(struct bytes *bytes, struct span value);

struct reader {
    const uint8_t *at;
    size_t len;       /* length of the whole input */
    size_t pos;       /* offset of the next byte; equals len after a failure */
    enum err err;     /* first failure */
    uint32_t max_len; /* limit of one buffer or string, in bytes */
};

/* The limit that Apache applies by default: 2 * 0xfffff (jute.maxbuffer + extrasize). */
#define READER_MAX_DEFAULT 2097150u
/* No limit except the end of the input. For input that is completely in memory and whose size has
 * already been checked. */
#define READER_MAX_WHOLE UINT32_MAX

void reader_init(struct reader *reader, struct span input, uint32_t max_len);
/* Set `err` unless it is already set, and skip to the end of the input. A decoder calls this when a
 * field has an invalid value. */
void reader_fail(struct reader *reader, enum err err);
/* The first error; ERR_LONG when there was none but bytes are left over. */
enum err reader_finish(const struct reader *reader);

/* Read a big-endian integer without a reader. The caller ensures that `at` has enough bytes. */
static inline uint32_t peek_u32(const uint8_t *at)
{
    uint32_t value;

    memcpy(&value, at, sizeof(value));
    return __builtin_bswap32(value);
}

static inline uint64_t peek_u64(const uint8_t *at)
{
    uint64_t value;

    memcpy(&value, at, sizeof(value));
    return __builtin_bswap64(value);
}

/* Unread bytes; 0 after a failure. */
static inline size_t reader_left(const struct reader *reader)
{
    return reader->len - reader->pos;
}

/* The next `len` bytes; an empty span and ERR_SHORT if fewer are left. */
static inline struct span reader_raw(struct reader *reader, size_t len)
{
    struct span span = {.at = NULL, .len = 0};

    if (__builtin_expect(len > reader_left(reader), 0)) {
        reader_fail(reader, ERR_SHORT);
        return span;
    }
    if (len > 0) {
        span = span_make(reader->at + reader->pos, len);
        reader->pos += len;
    }
    return span;
}

static inline uint8_t reader_u8(struct reader *reader)
{
    if (__builtin_expect(reader_left(reader) < 1, 0)) {
        reader_fail(reader, ERR_SHORT);
        return 0;
    }
    return reader->at[reader->pos++];
}

static inline uint32_t reader_u32(struct reader *reader)
{
    if (__builtin_expect(reader_left(reader) < 4, 0)) {
        reader_fail(reader, ERR_SHORT);
        return 0;
    }
    reader->pos += 4;
    return peek_u32(reader->at + reader->pos - 4);
}

static inline uint64_t reader_u64(struct reader *reader)
{
    if (__builtin_expect(reader_left(reader) < 8, 0)) {
        reader_fail(reader, ERR_SHORT);
        return 0;
    }
    reader->pos += 8;
    return peek_u64(reader->at + reader->pos - 8);
}

static inline int32_t reader_i32(struct reader *reader)
{
    return (int32_t)reader_u32(reader);
}

static inline int64_t reader_i64(struct reader *reader)
{
    return (int64_t)reader_u64(reader);
}

/* Any nonzero byte is true, as in Java's DataInput. */
static inline bool reader_bool(struct reader *reader)
{
    return reader_u8(reader) != 0;
}

/* Read a jute buffer or ustring, as a span into the input. Length -1 gives an empty span and sets
 * *is_null (may be NULL). A length below -1, above max_len or past the end sets `err`. */
struct span reader_buffer(struct reader *reader, bool *is_null);
struct span reader_ustring(struct reader *reader, bool *is_null);
/* Read the count of a jute vector. -1 sets *is_null; smaller counts read as 0, as in Java. If that
 * many items of `item_min` (>= 1) bytes cannot fit in the remaining input, the error is ERR_FORMAT.
 * This bounds memory use by the size of the input. */
uint32_t reader_count(struct reader *reader, size_t item_min, bool *is_null);

#endif
