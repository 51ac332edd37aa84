/* zk_frames.c - converts frames of the client port to text and back. */
#include "sim/zk/zk_frames.h"

#include "base/array.h"
#include "base/strings.h"
#include "base/text.h"
#include "protocol/wire/wire_client.h"

/* A layout lists the fields of a record as LABEL=KIND or KIND. The kinds are:
 *
 *   i  int         l  long, in hexadecimal    t  long, in decimal    b  boolean    s  buffer
 *   o  op code     e  error code              w  event type
 *   S  vector of buffers        P  vector of pairs of buffers        A  ACL
 *
 * Source: Apache zookeeper.jute; protocol/wire/README.md. */
#define STAT                                                                                       \
    " czxid=l mzxid=l ctime=t mtime=t version=i cversion=i aversion=i owner=l length=i children=i" \
    " pzxid=l"
#define CREATE      "path=s data=s acl=A flags=i"
#define WATCHES     "zxid=l data=S exist=S child=S"
#define CONNECT     "protocol=i zxid=l timeout=i session=l password=s readonly=b"
#define CONNECTED   "protocol=i timeout=i session=l password=s readonly=b"
#define MULTI_FIELD 9u /* bytes of the header before each part of a multi */

static const struct layout {
    int32_t type;
    const char *request, *response;
} layouts[] = {
    {OP_CREATE, CREATE, "path=s"},
    {OP_CREATE2, CREATE, "path=s" STAT},
    {OP_CREATE_CONTAINER, CREATE, "path=s" STAT},
    {OP_CREATE_TTL, CREATE " ttl=t", "path=s" STAT},
    {OP_DELETE, "path=s version=i", ""},
    {OP_EXISTS, "path=s watch=b", STAT},
    {OP_GET_DATA, "path=s watch=b", "data=s" STAT},
    {OP_SET_DATA, "path=s data=s version=i", STAT},
    {OP_GET_ACL, "path=s", "acl=A" STAT},
    {OP_SET_ACL, "path=s acl=A version=i", STAT},
    {OP_GET_CHILDREN, "path=s watch=b", "names=S"},
    {OP_GET_CHILDREN2, "path=s watch=b", "names=S" STAT},
    {OP_SYNC, "path=s", "path=s"},
    {OP_CHECK, "path=s version=i", ""},
    {OP_RECONFIG, "joining=s leaving=s members=s version=l", "data=s" STAT},
    {OP_CHECK_WATCHES, "path=s type=i", ""},
    {OP_REMOVE_WATCHES, "path=s type=i", ""},
    {OP_AUTH, "type=i scheme=s credentials=s", ""},
    {OP_SET_WATCHES, WATCHES, ""},
    {OP_SET_WATCHES2, WATCHES " persistent=S recursive=S", ""},
    {OP_SASL, "token=s", "token=s"},
    {OP_GET_EPHEMERALS, "prefix=s", "paths=S"},
    {OP_GET_ALL_CHILDREN_NUMBER, "path=s", "count=i"},
    {OP_ADD_WATCH, "path=s mode=i", "e"},
    {OP_WHO_AM_I, "", "ids=P"},
    {OP_ERROR, "", "e"},
};

/* The numbers that have a name, with the kind of field in which they have it. */
static const struct name {
    char kind;
    int32_t number;
    const char *text;
} names[] = {
#define X(name, number, text) {'o', number, text},
    ZK_OP_MAP(X)
#undef X
#define X(name, number) {'e', number, #name},
        ZK_CODE_MAP(X)
#undef X
#define X(name, number, text) {'w', number, text},
            ZK_EVENT_MAP(X)
#undef X
};

/* ---- pending requests ---- */

void zk_frames_init(struct zk_frames *frames, struct mem *mem)
{
    *frames = (struct zk_frames){.asked = false};
    ring_init(&frames->pending, mem, sizeof(struct zk_pending));
}

void zk_frames_drop(struct zk_frames *frames)
{
    ring_drop(&frames->pending);
}

size_t zk_frame_size(struct span bytes)
{
    return bytes.len >= 4 && peek_u32(bytes.at) <= bytes.len - 4 ? (size_t)peek_u32(bytes.at) + 4
                                                                 : 0;
}

struct zk_pending *zk_frames_request(struct zk_frames *frames, struct span frame)
{
    bool first = !frames->asked;
    struct zk_pending *pending;

    frames->asked = true;
    if (first || frame.len < 4 + WIRE_REQUEST_HEADER_BYTES ||
        (int32_t)peek_u32(frame.at + 4) == XID_PING) {
        return NULL;
    }
    pending = ring_push(&frames->pending);
    if (pending != NULL) {
        *pending = (struct zk_pending){.xid = (int32_t)peek_u32(frame.at + 4),
                                       .type = (int32_t)peek_u32(frame.at + 8)};
    }
    return pending;
}

static struct zk_pending *pending_find(const struct zk_frames *frames, struct span frame)
{
    int32_t xid = frame.len < 8 ? XID_EVENT : (int32_t)peek_u32(frame.at + 4);

    if (!frames->answered || xid == XID_EVENT || xid == XID_PING) {
        return NULL;
    }
    for (uint64_t i = 0; i < ring_count(&frames->pending); i++) {
        struct zk_pending *pending = ring_at(&frames->pending, i);

        if (!pending->over && pending->xid == xid) {
            return pending;
        }
    }
    return NULL;
}

struct zk_pending zk_frames_response(struct zk_frames *frames, struct span frame)
{
    struct zk_pending *pending = pending_find(frames, frame);
    struct zk_pending found = {0};

    frames->answered = true;
    if (pending != NULL) {
        found = *pending;
        pending->over = true;
    }
    while (ring_count(&frames->pending) > 0 &&
           ((const struct zk_pending *)ring_at(&frames->pending, 0))->over) {
        ring_pop(&frames->pending);
    }
    return found;
}

/* ---- bytes to text ---- */

struct printer {
    struct span rest; /* the bytes that have no text yet */
    struct bytes *out;
    size_t begin;      /* of this text in `out` */
    struct span label; /* of the next word, with its equals sign */
    bool stuck;        /* a field did not fit, so the rest is printed as it is */
};

static void put(struct bytes *out, const char *words)
{
    bytes_str(out, words);
}

void zk_percent_text(struct span bytes, struct bytes *out)
{
    static const char hex[] = "0123456789ABCDEF";

    for (size_t i = 0; i < bytes.len; i++) {
        uint8_t c = bytes.at[i];

        if (c < 0x20 || c >= 0x7f || c == '%' || c == '"' || c == '\'' || c == '\\' || c == '$') {
            const char escape[3] = {'%', hex[c >> 4], hex[c & 15]};

            bytes_raw(out, escape, sizeof(escape));
        } else {
            bytes_u8(out, c);
        }
    }
}

/* Begin a word for the next `size` bytes, and return them. NULL if there are fewer. */
static const uint8_t *print_begin(struct printer *printer, size_t size)
{
    const uint8_t *at = printer->rest.at;

    printer->stuck = printer->stuck || size > printer->rest.len;
    if (printer->stuck) {
        return NULL;
    }
    put(printer->out, printer->out->len > printer->begin ? " " : "");
    bytes_raw(printer->out, printer->label.at, printer->label.len);
    printer->label.len = 0;
    printer->rest = span_make(at + size, printer->rest.len - size);
    return at;
}

static int32_t print_int(struct printer *printer, char kind)
{
    const uint8_t *at = print_begin(printer, 4);
    int32_t number = at == NULL ? 0 : (int32_t)peek_u32(at);

    if (at == NULL) {
        return 0;
    }
    for (uint32_t i = 0; kind != 'i' && i < ARRAY_COUNT(names); i++) {
        if (names[i].kind == kind && names[i].number == number) {
            put(printer->out, names[i].text);
            return number;
        }
    }
    put(printer->out, decimal_i64(number).at);
    return number;
}

static void print_long(struct printer *printer, bool hexadecimal)
{
    const uint8_t *at = print_begin(printer, 8);
    char buffer[32];
    struct text text;

    if (at == NULL) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    if (hexadecimal && (int64_t)peek_u64(at) != -1 && peek_u64(at) != 0) {
        text_str(&text, "0x");
        text_hex(&text, peek_u64(at));
    } else {
        text_i64(&text, (int64_t)peek_u64(at));
    }
    text_char(&text, 'L');
    put(printer->out, buffer);
}

static bool print_bool(struct printer *printer)
{
    const uint8_t *at;

    printer->stuck = printer->stuck || printer->rest.len == 0 || printer->rest.at[0] > 1;
    at = print_begin(printer, 1);
    if (at != NULL) {
        put(printer->out, at[0] == 1 ? "true" : "false");
    }
    return at != NULL && at[0] == 1;
}

static void print_buffer(struct printer *printer)
{
    size_t size = zk_frame_size(printer->rest);
    bool is_null = printer->rest.len >= 4 && peek_u32(printer->rest.at) == UINT32_MAX;
    const uint8_t *at;

    printer->stuck = printer->stuck || (size == 0 && !is_null);
    at = print_begin(printer, is_null ? 4 : size);
    if (at != NULL && is_null) {
        put(printer->out, "null");
    } else if (at != NULL) {
        bytes_u8(printer->out, '\'');
        zk_percent_text(span_make(at + 4, size - 4), printer->out);
        bytes_u8(printer->out, '\'');
    }
}

static void print_vector(struct printer *printer, char kind)
{
    for (int32_t left = print_int(printer, 'i'); left > 0 && !printer->stuck; left--) {
        if (kind == 'A') {
            (void)print_int(printer, 'i');
        }
        print_buffer(printer);
        if (kind != 'S') {
            print_buffer(printer);
        }
    }
}

/* Returns the value of the last field that is an int. */
static int32_t print_layout(struct printer *printer, const char *layout)
{
    const char *word = layout;
    int32_t number = 0;

    for (const char *at = layout; *at != 0; at++) {
        word = *at == ' ' ? at + 1 : word;
        if (*at == ' ' || (at[1] != ' ' && at[1] != 0)) {
            continue;
        }
        printer->label = span_make(word, (size_t)(at - word));
        if (*at == 's') {
            print_buffer(printer);
        } else if (*at == 'l' || *at == 't') {
            print_long(printer, *at == 'l');
        } else if (*at == 'b') {
            (void)print_bool(printer);
        } else if (*at == 'S' || *at == 'P' || *at == 'A') {
            print_vector(printer, *at);
        } else {
            number = print_int(printer, *at);
        }
    }
    return number;
}

static void print_record(struct printer *printer, int32_t type, bool request)
{
    for (uint32_t i = 0; i < ARRAY_COUNT(layouts); i++) {
        if (layouts[i].type == type) {
            (void)print_layout(printer, request ? layouts[i].request : layouts[i].response);
        }
    }
}

static void print_operation(struct printer *printer, int32_t type, bool request)
{
    if (type != OP_MULTI && type != OP_MULTI_READ) {
        print_record(printer, type, request);
        return;
    }
    while (!printer->stuck && printer->rest.len >= MULTI_FIELD) {
        bool done = printer->rest.at[4] != 0;
        int32_t part = print_layout(printer, done ? "op=i" : "op=o");

        (void)print_layout(printer, request || done ? "done=b err=i" : "done=b err=e");
        if (done) {
            return;
        }
        print_record(printer, part, request);
    }
}

static struct printer printer_make(struct span frame, struct bytes *out)
{
    struct span rest = frame.len < 4 ? span_make(NULL, 0) : span_make(frame.at + 4, frame.len - 4);

    return (struct printer){.rest = rest, .out = out, .begin = out->len};
}

static void print_rest(struct printer *printer)
{
    if (printer->rest.len > 0) {
        put(printer->out, printer->out->len > printer->begin ? " raw'" : "raw'");
        zk_percent_text(printer->rest, printer->out);
        bytes_u8(printer->out, '\'');
    }
}

void zk_request_text(const struct zk_frames *frames, struct span frame, struct bytes *out)
{
    struct printer printer = printer_make(frame, out);

    if (frames->asked) {
        print_operation(&printer, print_layout(&printer, "xid=i o"), true);
    } else {
        (void)print_layout(&printer, CONNECT);
    }
    print_rest(&printer);
}

void zk_response_text(const struct zk_frames *frames, struct span frame, struct bytes *out)
{
    const struct zk_pending *pending = pending_find(frames, frame);
    struct printer printer = printer_make(frame, out);

    if (!frames->answered) {
        (void)print_layout(&printer, CONNECTED);
    } else if (print_layout(&printer, "xid=i") == XID_EVENT) {
        (void)print_layout(&printer, "zxid=l e w state=i path=s");
    } else {
        (void)print_layout(&printer, "zxid=l e");
        print_operation(&printer, pending == NULL ? OP_PING : pending->type, false);
    }
    print_rest(&printer);
}

/* ---- text to bytes ---- */

bool zk_percent_parse(struct span text, struct bytes *out)
{
    for (size_t at = 0; at < text.len; at++) {
        uint64_t byte = text.at[at];

        if (byte == '%') {
            if (text.len - at < 3 ||
                text_parse_hex(span_make(text.at + at + 1, 2), &byte) != ERR_OK) {
                return false;
            }
            at += 2;
        }
        bytes_u8(out, (uint8_t)byte);
    }
    return true;
}

static bool parse_long(struct span digits, struct bytes *out)
{
    uint64_t bits = 0;
    int64_t number = 0;
    bool hexadecimal = digits.len > 2 && digits.at[0] == '0' && digits.at[1] == 'x';
    enum err err = hexadecimal ? text_parse_hex(span_make(digits.at + 2, digits.len - 2), &bits)
                               : text_parse_i64(digits, &number);

    bytes_u64(out, hexadecimal ? bits : (uint64_t)number);
    return err == ERR_OK;
}

static bool parse_quoted(struct span word, struct bytes *out)
{
    size_t begin = out->len;

    if (word.len >= 5 && memcmp(word.at, "raw'", 4) == 0) {
        return zk_percent_parse(span_make(word.at + 4, word.len - 5), out);
    }
    bytes_u32(out, 0);
    if (word.len < 2 || word.at[0] != '\'' ||
        !zk_percent_parse(span_make(word.at + 1, word.len - 2), out)) {
        return false;
    }
    bytes_patch_u32(out, begin, (uint32_t)(out->len - begin - 4));
    return true;
}

static bool parse_word(struct span word, struct bytes *out)
{
    int64_t number;

    if (word.len == 0) {
        return false;
    }
    if (word.at[word.len - 1] == '\'') {
        return parse_quoted(word, out);
    }
    if (word.at[0] == '-' || (word.at[0] >= '0' && word.at[0] <= '9')) {
        if (word.at[word.len - 1] == 'L') {
            return parse_long(span_make(word.at, word.len - 1), out);
        }
        if (text_parse_i64(word, &number) != ERR_OK || number < INT32_MIN || number > INT32_MAX) {
            return false;
        }
        bytes_i32(out, (int32_t)number);
        return true;
    }
    if (span_is(word, "true") || span_is(word, "false")) {
        bytes_bool(out, word.at[0] == 't');
        return true;
    }
    if (span_is(word, "null")) {
        bytes_buffer_null(out);
        return true;
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(names); i++) {
        if (span_is(word, names[i].text)) {
            bytes_i32(out, names[i].number);
            return true;
        }
    }
    return false;
}

bool zk_frame_parse(struct span text, struct bytes *out, struct span *bad)
{
    size_t begin = out->len;
    size_t at = 0;

    bytes_u32(out, 0);
    while (at < text.len) {
        size_t first = at;
        size_t value = at;
        bool quoted = false;

        for (; at < text.len && (quoted || text.at[at] != ' '); at++) {
            quoted = quoted != (text.at[at] == '\'');
            value = !quoted && text.at[at] == '=' && value == first ? at + 1 : value;
        }
        if (at > first && (quoted || !parse_word(span_make(text.at + value, at - value), out))) {
            *bad = span_make(text.at + first, text.len - first);
            return false;
        }
        at++;
    }
    bytes_patch_u32(out, begin, (uint32_t)(out->len - begin - 4));
    return true;
}
