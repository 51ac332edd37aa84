#include "base/encoding.h"

#include "base/utf8.h"

void encoding_put(struct bytes *out, uint32_t code)
{
    uint8_t encoded[UTF8_BYTES_MAX];

    bytes_raw(out, encoded, utf8_encode(code, encoded));
}

/* Convert UTF-16, which is big-endian if `big`. */
static enum err encoding_wide(struct span text, bool big, struct bytes *out)
{
    uint32_t high = 0; /* pending high surrogate, or 0 */

    if (text.len % 2 != 0) {
        return ERR_FORMAT;
    }
    for (size_t i = 0; i < text.len; i += 2) {
        uint32_t unit = (uint32_t)text.at[big ? i : i + 1] << 8 | text.at[big ? i + 1 : i];
        bool is_low = unit >= 0xdc00 && unit < 0xe000;

        if (unit == 0 || is_low != (high != 0)) {
            return ERR_FORMAT;
        }
        if (unit >= 0xd800 && unit < 0xdc00) {
            high = unit;
            continue;
        }
        encoding_put(out, is_low ? 0x10000 + ((high - 0xd800) << 10) + (unit - 0xdc00) : unit);
        high = 0;
    }
    return high == 0 ? ERR_OK : ERR_FORMAT;
}

enum err encoding_plain(struct span *text, struct bytes *buffer)
{
    struct span rest = *text;
    uint8_t first = rest.len < 2 ? 0 : rest.at[0];
    uint8_t second = rest.len < 2 ? 0 : rest.at[1];
    bool marked = (first == 0xff && second == 0xfe) || (first == 0xfe && second == 0xff);
    enum err err = ERR_OK;

    bytes_clear(buffer);
    if (marked || (first == 0) != (second == 0)) { /* the first letter is ASCII */
        size_t skipped = marked ? 2 : 0;

        err = encoding_wide(span_make(rest.at + skipped, rest.len - skipped),
                            marked ? first == 0xfe : first == 0, buffer);
    } else {
        if (rest.len >= 3 && memcmp(rest.at, "\xef\xbb\xbf", 3) == 0) {
            rest = span_make(rest.at + 3, rest.len - 3);
        }
        if (rest.len > 0 && memchr(rest.at, 0, rest.len) != NULL) {
            return ERR_FORMAT;
        }
        if (utf8_is_valid(rest)) {
            *text = rest;
            return ERR_OK;
        }
        for (size_t i = 0; i < rest.len; i++) {
            encoding_put(buffer, rest.at[i]);
        }
    }
    if (err == ERR_OK && buffer->failed) {
        return ERR_MEMORY;
    }
    *text = err == ERR_OK ? bytes_span(buffer) : *text;
    return err;
}
