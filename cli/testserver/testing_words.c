#include "base/strings.h"
#include "cli/testserver/testing.h"
#include "protocol/lines/zk_acl_text.h"
#include "protocol/wire/wire_client.h"

#include <stdio.h>
#include <string.h>

/* testing_words.c - formats requests for the timeline, in the style of the scenario language. */

static void put(struct bytes *out, const char *words)
{
    bytes_str(out, words);
}

static void put_quoted(struct bytes *out, struct span bytes)
{
    static const char hex[] = "0123456789abcdef";

    bytes_u8(out, '"');
    for (size_t i = 0; i < bytes.len; i++) {
        uint8_t byte = bytes.at[i];

        if (byte == '"' || byte == '\\') {
            bytes_u8(out, '\\');
            bytes_u8(out, byte);
        } else if (byte < 0x20 || byte >= 0x7f || byte == '$') {
            put(out, "\\x");
            bytes_u8(out, (uint8_t)hex[byte >> 4]);
            bytes_u8(out, (uint8_t)hex[byte & 15]);
        } else {
            bytes_u8(out, byte);
        }
    }
    bytes_u8(out, '"');
}

static void put_version(struct bytes *out, int32_t version)
{
    char buffer[24];
    int len = version < 0 ? 0 : snprintf(buffer, sizeof(buffer), " version=%d", version);

    bytes_raw(out, buffer, len < 0 ? 0 : (size_t)len);
}

static void put_acl_text(struct bytes *out, struct acl_list list, bool quoted)
{
    struct bytes text;

    bytes_init(&text, out->mem);
    zk_acl_text(&text, list);
    if (quoted) {
        put_quoted(out, bytes_span(&text));
    } else {
        bytes_raw(out, text.at, text.len);
    }
    bytes_drop(&text);
}

/* The default ACL, world:anyone:cdrwa, is omitted. */
static void put_acl(struct bytes *out, struct acl_list list, bool quoted)
{
    struct span open = acl_open().raw;

    if (list.count > 0 &&
        (list.raw.len != open.len || memcmp(list.raw.at, open.at, open.len) != 0)) {
        put(out, " acl=");
        put_acl_text(out, list, quoted);
    }
}

/* The options after path and data, for a single create or one in a multi. */
static void put_mode(struct bytes *out, const struct wire_request *request, bool alone)
{
    char buffer[40];
    int len = 0;

    if (request->flags == MODE_CONTAINER) {
        put(out, " -c");
    } else if (request->flags == MODE_EPHEMERAL || request->flags == MODE_EPHEMERAL_SEQUENTIAL) {
        put(out, " -e");
    }
    if (request->flags == MODE_PERSISTENT_SEQUENTIAL ||
        request->flags == MODE_EPHEMERAL_SEQUENTIAL ||
        request->flags == MODE_PERSISTENT_SEQUENTIAL_TTL) {
        put(out, " -s");
    }
    if (request->type == OP_CREATE_TTL) {
        len = snprintf(buffer, sizeof(buffer), " ttl=%lld%s", (long long)request->ttl_ms,
                       alone ? "ms" : "");
    }
    bytes_raw(out, buffer, len < 0 ? 0 : (size_t)len);
    put_acl(out, request->acl, alone);
}

/* ---- multi: one text, in which nothing can be quoted ---- */

static void put_word(struct bytes *out, struct span word)
{
    bytes_raw(out, " ", word.len > 0 ? 1 : 0);
    bytes_raw(out, word.at, word.len);
}

static void put_op(struct bytes *out, const struct wire_request *op)
{
    switch (op->type) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
        put(out, "create");
        break;
    case OP_SET_DATA:
        put(out, "set");
        break;
    case OP_DELETE:
        put(out, "delete");
        break;
    case OP_CHECK:
        put(out, "check");
        break;
    case OP_GET_DATA:
        put(out, "get");
        break;
    case OP_GET_CHILDREN:
        put(out, "ls");
        break;
    default:
        return;
    }
    put_word(out, op->path);
    put_word(out, op->data);
    if (op->type == OP_SET_DATA || op->type == OP_DELETE || op->type == OP_CHECK) {
        put_version(out, op->version);
    } else if (op->type != OP_GET_DATA && op->type != OP_GET_CHILDREN) {
        put(out, op->type == OP_CREATE2 ? " -2" : "");
        put_mode(out, op, false);
    }
}

static void put_multi(struct bytes *out, const struct wire_request *request)
{
    struct wire_multi cursor = request->multi;
    struct wire_request op;
    struct bytes text;

    bytes_init(&text, out->mem);
    while (wire_multi_next(&cursor, &op)) {
        put(&text, text.len > 0 ? "; " : "");
        put_op(&text, &op);
    }
    put(out, request->type == OP_MULTI ? "multi " : "multiread ");
    put_quoted(out, bytes_span(&text));
    bytes_drop(&text);
}

/* ---- others ---- */

static void put_write(struct bytes *out, const struct wire_request *request)
{
    switch (request->type) {
    case OP_SET_DATA:
        put(out, "set ");
        put_quoted(out, request->path);
        bytes_u8(out, ' ');
        put_quoted(out, request->data);
        break;
    case OP_DELETE:
        put(out, "delete ");
        put_quoted(out, request->path);
        break;
    case OP_SET_ACL:
        put(out, "setacl ");
        put_quoted(out, request->path);
        bytes_u8(out, ' ');
        put_acl_text(out, request->acl, true);
        break;
    default: /* create in all its forms */
        put(out, request->type == OP_CREATE2 ? "create2 " : "create ");
        put_quoted(out, request->path);
        bytes_u8(out, ' ');
        put_quoted(out, request->data);
        put_mode(out, request, true);
        return;
    }
    put_version(out, request->version);
}

/* The scenario word for a request that has only a path and perhaps a watch. */
static const char *read_word(int32_t type)
{
    switch (type) {
    case OP_GET_DATA:
        return "get ";
    case OP_EXISTS:
        return "exists ";
    case OP_GET_CHILDREN:
        return "ls ";
    case OP_GET_CHILDREN2:
        return "ls2 ";
    case OP_GET_ACL:
        return "getacl ";
    case OP_GET_EPHEMERALS:
        return "getephemerals ";
    case OP_GET_ALL_CHILDREN_NUMBER:
        return "getallchildrennumber ";
    case OP_SYNC:
        return "sync ";
    default:
        return NULL;
    }
}

void testing_words(struct bytes *out, const struct wire_request *request)
{
    const char *word = read_word(request->type);

    if (word != NULL) {
        put(out, word);
        put_quoted(out, request->path);
        put(out, request->watch ? " -w" : "");
        return;
    }
    switch (request->type) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
    case OP_SET_DATA:
    case OP_DELETE:
    case OP_SET_ACL:
        put_write(out, request);
        return;
    case OP_MULTI:
    case OP_MULTI_READ:
        put_multi(out, request);
        return;
    case OP_AUTH:
        put(out, "auth ");
        bytes_raw(out, request->scheme.at, request->scheme.len);
        bytes_u8(out, ' ');
        put_quoted(out, request->data);
        return;
    case OP_WHO_AM_I:
        put(out, "whoami");
        return;
    case OP_CLOSE_SESSION:
        put(out, "close");
        return;
    default:
        put(out, zk_op_name(request->type));
        return;
    }
}
