/* pipe_write.c - the writer of pipe_value.h. */
#include "sim/pipe/pipe_value.h"

#include "base/encoding.h"
#include "base/ensure.h"

/* ---- binary ---- */

/* The type and length of a value, followed by room for `len` bytes; NULL when out of memory. */
static inline uint8_t *frame_value(struct bytes *out, char type, size_t len)
{
    const uint32_t length = (uint32_t)len;
    uint8_t *at;

    if (!bytes_reserve(out, 5 + len)) {
        return NULL;
    }
    at = out->at + out->len;
    at[0] = (uint8_t)type;
    memcpy(at + 1, &length, sizeof(length));
    out->len += 5 + len;
    return at + 5;
}

static inline void frame_span(struct bytes *out, char type, struct span span)
{
    uint8_t *at = frame_value(out, type, span.len);

    if (at != NULL && span.len > 0) {
        memcpy(at, span.at, span.len);
    }
}

/* Set the length of the value whose content runs from offset `from` to the end. */
static void frame_close(struct bytes *out, size_t from)
{
    const uint32_t length = (uint32_t)(out->len - from);

    if (!out->failed) {
        memcpy(out->at + from - sizeof(length), &length, sizeof(length));
    }
}

/* ---- text ---- */

/* True if the text needs no conversion to UTF-8. */
static inline bool is_ascii(struct span text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.at[i] >= 0x80) {
            return false;
        }
    }
    return true;
}

static void put_utf8(struct bytes *out, struct span text)
{
    for (size_t at = 0; at < text.len;) {
        size_t size = text_utf8_size(span_make(text.at + at, text.len - at));

        if (size == 0) {
            encoding_put(out, text.at[at]);
        } else {
            bytes_raw(out, text.at + at, size);
        }
        at += size == 0 ? 1 : size;
    }
}

static void put_byte(struct bytes *out, uint8_t byte)
{
    static const char hex[] = "0123456789abcdef";

    if (byte < 0x20 || byte == 0x7f) {
        const char escape[] = {'\\', 'u', '0', '0', hex[byte >> 4], hex[byte & 15]};

        bytes_raw(out, escape, sizeof(escape));
    } else if (byte >= 0x80) {
        encoding_put(out, byte);
    } else {
        if (byte == '"' || byte == '\\') {
            bytes_u8(out, '\\');
        }
        bytes_u8(out, byte);
    }
}

/* ---- values ---- */

/* A writer may have been copied or zeroed, so its JSON writer is pointed at `out` for each use. */
static struct json *json_of(struct pipe_writer *writer)
{
    writer->json.out = &writer->out;
    return &writer->json;
}

/* The same, ready for a value. */
static struct json *json_for_value(struct pipe_writer *writer)
{
    if (writer->depth > 0 && writer->open[writer->depth - 1].list) {
        json_item(json_of(writer));
    }
    return json_of(writer);
}

void pipe_write_name(struct pipe_writer *writer, struct span name)
{
    if (writer->binary) {
        ENSURE(name.len <= PIPE_NAME_MAX);
        bytes_u8(&writer->out, (uint8_t)name.len);
        bytes_raw(&writer->out, name.at, name.len);
        return;
    }
    json_key_span(json_of(writer), name);
}

void pipe_write_text(struct pipe_writer *writer, struct span text)
{
    if (!writer->binary) {
        json_text(json_for_value(writer), text);
    } else if (is_ascii(text)) {
        frame_span(&writer->out, 's', text);
    } else {
        size_t from = writer->out.len + 5;

        (void)frame_value(&writer->out, 's', 0);
        put_utf8(&writer->out, text);
        frame_close(&writer->out, from);
    }
}

void pipe_write_bytes(struct pipe_writer *writer, struct span bytes)
{
    if (writer->binary) {
        frame_span(&writer->out, 'b', bytes);
        return;
    }
    bytes_u8(json_for_value(writer)->out, '"');
    for (size_t i = 0; i < bytes.len; i++) {
        put_byte(&writer->out, bytes.at[i]);
    }
    bytes_u8(&writer->out, '"');
}

void pipe_write_json(struct pipe_writer *writer, struct span json)
{
    if (writer->binary) {
        frame_span(&writer->out, 'j', json);
        return;
    }
    bytes_raw(json_for_value(writer)->out, json.at, json.len);
}

void pipe_write_number(struct pipe_writer *writer, int64_t number)
{
    if (writer->binary) {
        bytes_u8(&writer->out, 'i');
        bytes_raw(&writer->out, &number, sizeof(number));
        return;
    }
    json_i64(json_for_value(writer), number);
}

void pipe_write_open(struct pipe_writer *writer, bool list)
{
    ENSURE(writer->depth < PIPE_DEPTH_MAX);
    if (writer->binary) {
        (void)frame_value(&writer->out, list ? 'l' : 'o', 0);
    } else {
        (list ? json_list_begin : json_map_begin)(json_for_value(writer));
    }
    writer->open[writer->depth].at = writer->out.len;
    writer->open[writer->depth++].list = list;
}

void pipe_write_close(struct pipe_writer *writer)
{
    ENSURE(writer->depth > 0);
    writer->depth--;
    if (writer->binary) {
        frame_close(&writer->out, writer->open[writer->depth].at);
    } else {
        (writer->open[writer->depth].list ? json_list_end : json_map_end)(json_of(writer));
    }
}
