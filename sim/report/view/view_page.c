#include "sim/report/view/view.h"

#include "base/minmax.h"
#include "sim/report/view/view_files.h"

/* writes the page as one HTML file, by inserting the recording into the template that is embedded
 * in `terrarium`. */

/* ---- uncompressed gzip, for programs without a compression library ---- */

static uint32_t crc32_of(struct span span)
{
    uint32_t crc = UINT32_MAX;

    for (size_t i = 0; i < span.len; i++) {
        crc ^= span.at[i];
        for (int bit = 0; bit < 8; bit++) {
            crc = crc >> 1 ^ (0xedb88320u & (0u - (crc & 1)));
        }
    }
    return ~crc;
}

static void put_little(struct bytes *out, uint32_t value, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        bytes_u8(out, (uint8_t)(value >> i * 8));
    }
}

/* RFC 1952 around the stored blocks of RFC 1951. */
static void store(struct span plain, struct bytes *out)
{
    static const uint8_t head[] = {0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 255};
    size_t at = 0;

    bytes_raw(out, head, sizeof(head));
    do {
        size_t len = MIN(plain.len - at, UINT16_MAX);

        bytes_u8(out, at + len == plain.len ? 1 : 0);
        put_little(out, (uint32_t)len, 2);
        put_little(out, ~(uint32_t)len, 2);
        bytes_raw(out, plain.at + at, len);
        at += len;
    } while (at < plain.len);
    put_little(out, crc32_of(plain), 4);
    put_little(out, (uint32_t)plain.len, 4);
}

/* ---- the page ---- */

static void put_base64(struct bytes *out, struct span span)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

    for (size_t i = 0; i < span.len; i += 3) {
        size_t left = span.len - i;
        uint32_t three = (uint32_t)span.at[i] << 16 |
                         (left > 1 ? (uint32_t)span.at[i + 1] << 8 : 0) |
                         (left > 2 ? span.at[i + 2] : 0);

        bytes_u8(out, (uint8_t)digits[three >> 18]);
        bytes_u8(out, (uint8_t)digits[three >> 12 & 63]);
        bytes_u8(out, left > 1 ? (uint8_t)digits[three >> 6 & 63] : '=');
        bytes_u8(out, left > 2 ? (uint8_t)digits[three & 63] : '=');
    }
}

static void put_packed(struct bytes *out, struct span plain, view_pack *pack)
{
    struct bytes packed;

    if (plain.len >= 2 && plain.at[0] == 0x1f && plain.at[1] == 0x8b) {
        put_base64(out, plain);
        return;
    }
    bytes_init(&packed, out->mem);
    if (pack == NULL || !pack(plain, &packed)) {
        bytes_clear(&packed);
        store(plain, &packed);
    }
    put_base64(out, bytes_span(&packed));
    out->failed = out->failed || packed.failed;
    bytes_drop(&packed);
}

void view_page(struct span recording, struct span module, view_pack *pack, struct bytes *out)
{
    view_files_put(VIEW_PART_BEFORE, out);
    put_packed(out, recording, pack);
    view_files_put(VIEW_PART_BETWEEN, out);
    if (module.len > 0) {
        put_packed(out, module, pack);
    }
    view_files_put(VIEW_PART_AFTER, out);
}
