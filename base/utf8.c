#include "base/utf8.h"

#include "base/strings.h"

/* By size: the bits that mark the first byte, and the least character that needs this size. */
static const struct {
    uint8_t mask, lead;
    uint32_t least;
} forms[UTF8_BYTES_MAX + 1] = {[1] = {0x80, 0x00, 0},
                               [2] = {0xe0, 0xc0, 0x80},
                               [3] = {0xf0, 0xe0, 0x800},
                               [4] = {0xf8, 0xf0, 0x10000}};

size_t utf8_encode(uint32_t code, uint8_t *to)
{
    size_t size = UTF8_BYTES_MAX;

    while (code < forms[size].least) {
        size--;
    }
    for (size_t i = size - 1; i > 0; i--) {
        to[i] = (uint8_t)(0x80 | (code & 0x3f));
        code >>= 6;
    }
    to[0] = (uint8_t)(forms[size].lead | code);
    return size;
}

static size_t utf8_decode_form(struct span text, size_t size, uint32_t *code)
{
    uint32_t value = text.at[0] & (uint8_t)~forms[size].mask;

    for (size_t i = 1; i < size; i++) {
        if (!utf8_continues(text.at[i])) {
            return 0;
        }
        value = value << 6 | (text.at[i] & 0x3f);
    }
    if (value < forms[size].least || value > 0x10ffff || (value >= 0xd800 && value < 0xe000)) {
        return 0;
    }
    *code = value;
    return size;
}

size_t utf8_decode(struct span text, uint32_t *code)
{
    for (size_t size = 1; size <= UTF8_BYTES_MAX && size <= text.len; size++) {
        if ((text.at[0] & forms[size].mask) == forms[size].lead) {
            return utf8_decode_form(text, size, code);
        }
    }
    return 0;
}

bool utf8_is_valid(struct span text)
{
    while (text.len > 0) {
        const bool ascii = text.len >= 8 && (peek_u64(text.at) & 0x8080808080808080ull) == 0;
        uint32_t code;
        const size_t size = ascii ? 8 : utf8_decode(text, &code);

        if (size == 0) {
            return false;
        }
        text = span_after(text, size);
    }
    return true;
}

size_t utf8_malformed_size(struct span text)
{
    const uint8_t lead = text.at[0];
    const size_t most = lead >= 0xe0 && lead <= 0xf4 ? 3 : 1;
    uint8_t low = lead == 0xe0 ? 0xa0 : lead == 0xf0 ? 0x90 : 0x80;
    uint8_t high = lead == 0xf4 ? 0x8f : 0xbf;
    size_t size = 1;

    while (size < most && size < text.len && text.at[size] >= low && text.at[size] <= high) {
        low = 0x80;
        high = 0xbf;
        size++;
    }
    return size;
}
