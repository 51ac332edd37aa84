#include "sim/support/excerpt.h"

#include "base/array.h"
#include "base/minmax.h"
#include "base/utf8.h"
#include "sim/support/masks.h"

#define SCANNED_BYTES 8192u /* beyond those shown, for a secret that begins among them */

/* The length of the character at `at`; 0 if it is malformed or invisible. */
static size_t visible_size(struct span bytes, size_t at)
{
    /* Controls, and the characters that break a line, reverse its direction or have no width. */
    static const uint32_t hidden[][2] = {{0, 0x1f},        {0x7f, 0x9f},      {0xad, 0xad},
                                         {0x61c, 0x61c},   {0x200b, 0x200f},  {0x2028, 0x202e},
                                         {0x2060, 0x206f}, {0xfeff, 0xfeff},  {0xfff0, 0xfffc},
                                         {0xfffe, 0xffff}, {0xe0000, 0xe0fff}};
    const size_t size = text_utf8_size(span_make(bytes.at + at, bytes.len - at));
    uint32_t code = bytes.at[at] & (0xffu >> size);

    for (size_t i = 1; i < size; i++) {
        code = code << 6 | (bytes.at[at + i] & 0x3fu);
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(hidden); i++) {
        if (code >= hidden[i][0] && code <= hidden[i][1]) {
            return 0;
        }
    }
    return size;
}

/* Binary data has well-formed characters by chance, which would hide the values of their bytes. */
static bool begins_with_text(struct span bytes, size_t len)
{
    for (size_t at = 0, size; at < bytes.len && at < len; at += size) {
        size = text_utf8_size(span_make(bytes.at + at, bytes.len - at));
        if (size == 0 || bytes.at[at] < '\t') {
            return false;
        }
    }
    return true;
}

/* Returns false if the text has reached `end` before the last byte. */
static bool put_part(struct text *text, struct span bytes, bool is_text, size_t end)
{
    size_t at = 0;

    while (at < bytes.len && text->len <= end && !text->cut) {
        const size_t size = is_text ? visible_size(bytes, at) : 0;

        if (size > 1) {
            text_span(text, span_make(bytes.at + at, size));
        } else if (bytes.at[at] == '\r') {
            text_str(text, "\\r");
        } else {
            text_quoted(text, span_make(bytes.at + at, 1));
        }
        at += MAX(size, 1);
    }
    return at == bytes.len;
}

void excerpt_put_quoted(struct text *text, struct span bytes, size_t width)
{
    const bool is_text = begins_with_text(bytes, width);
    const size_t end = text->len + width;
    struct masks_scan scan = {.text = span_make(bytes.at, MIN(bytes.len, width + SCANNED_BYTES))};
    bool is_whole = true;

    text_char(text, '"');
    for (bool has_secret = true; has_secret && is_whole;) {
        struct span plain;

        has_secret = masks_next(&scan, &plain);
        is_whole = put_part(text, plain, is_text, end);
        text_str(text, has_secret && is_whole ? MASKS_TEXT : "");
    }
    text_str(text, is_whole && scan.at == bytes.len ? "\"" : "\"...");
}

void excerpt_put_visible(struct text *text, struct span bytes)
{
    for (size_t at = 0, size; at < bytes.len && !text->cut; at += size) {
        size = visible_size(bytes, at);
        if (size > 0) {
            text_span(text, span_make(bytes.at + at, size));
        } else {
            size = 1;
            text_quoted(text, span_make(bytes.at + at, size));
        }
    }
}

void excerpt_put_plain(struct text *text, struct span bytes)
{
    masks_put_text(text, bytes, excerpt_put_visible);
}

void excerpt_end_at_word(struct text *text)
{
    static const char mark[] = " ...";
    size_t most;
    size_t end;

    if (!text->cut || text->room <= sizeof(mark)) {
        return;
    }
    most = MIN(text->len, text->room - sizeof(mark));
    end = most;
    while (end > 0 && text->at[end] != ' ' && text->at[end] != 0) {
        end--;
    }
    if (end == 0) {
        for (end = most; end > 0 && utf8_continues((uint8_t)text->at[end]);) {
            end--;
        }
    }
    text->len = end;
    text->cut = false;
    text_str(text, mark);
}
