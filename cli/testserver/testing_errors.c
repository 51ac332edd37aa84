#include "base/array.h"
#include "base/nearest.h"
#include "cli/testserver/testing_line.h"
#include "cli/testserver/testing_rules.h"
#include "protocol/wire/wire_client.h"

#include <string.h>

/* testing_errors.c - the outcome "error CODE".
 *
 * The server receives a harmless read with the same xid instead of the request, and the error
 * replaces its response. The error therefore has a true zxid, and keeps its place among the other
 * responses and the watch events. */

/* ---- names ---- */

static const struct {
    const char *name;
    int32_t code;
} codes[] = {
#define X(name, number) {#name, number},
    ZK_CODE_MAP(X)
#undef X
    /* kazoo's names */
    {"NOTREADONLYCALL", ZK_NOTREADONLY},
    {"SYSTEMZOOKEEPER", ZK_SYSTEMERROR},
    {"SESSIONCLOSEDREQUIRESASL", ZK_SESSIONCLOSEDREQUIRESASLAUTH},
};

/* Is `word` the name as C (ZNONODE), Go (ErrNoNode), Java (NoNodeException) or kazoo (NoNodeError)
 * spells it? */
static bool spells(const char *word, const char *name)
{
    static const char *const prefixes[] = {"", "Z", "ERR"};
    static const char *const suffixes[] = {"", "ERROR", "EXCEPTION"};
    char buffer[64];
    struct text text;

    for (size_t p = 0; p < ARRAY_COUNT(prefixes); p++) {
        for (size_t s = 0; s < ARRAY_COUNT(suffixes); s++) {
            text_init(&text, buffer, sizeof(buffer));
            text_format(&text, "%s%s%s", prefixes[p], name, suffixes[s]);
            if (strcmp(word, buffer) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* In upper case, without separators, and without a prefix such as "KeeperException.Code.". */
static void put_plain(struct span words, struct text *word)
{
    for (size_t i = 0; i < words.len; i++) {
        uint8_t c = words.at[i];

        if (c == '.' || c == '$') {
            text_init(word, word->at, word->room);
        } else if (c != ' ' && c != '_' && c != '-') {
            text_char(word, (char)(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c));
        }
    }
}

bool testing_error_read(struct span words, int32_t *code, struct text *why)
{
    int64_t number = 0;
    bool numeric = text_parse_i64(words, &number) == ERR_OK;
    struct nearest near;
    struct text word;
    char buffer[64];

    text_init(&word, buffer, sizeof(buffer));
    put_plain(words, &word);
    nearest_init(&near, span_make(buffer, word.len));
    for (size_t i = 1; i < ARRAY_COUNT(codes); i++) { /* the first one is OK */
        if (numeric ? number == codes[i].code : spells(buffer, codes[i].name)) {
            *code = codes[i].code;
            return true;
        }
        nearest_try(&near, codes[i].name);
    }
    (void)testing_expected(why, "a ZooKeeper error code such as NODEEXISTS or -110", words);
    if (nearest_found(&near)) {
        text_str(why, "; nearest: ");
        text_quoted(why, near.best);
    }
    return false;
}

/* ---- requests and responses ---- */

/* Does the error belong to one part of a multi? Other errors concern the request or its connection,
 * and are in the reply header. Source: Apache FinalRequestProcessor, PrepRequestProcessor. */
static bool is_of_part(const struct testing_effect *effect)
{
    static const int32_t whole[] = {ZK_CONNECTIONLOSS, ZK_MARSHALLINGERROR,
                                    ZK_UNIMPLEMENTED,  ZK_OPERATIONTIMEOUT,
                                    ZK_AUTHFAILED,     ZK_SESSIONMOVED,
                                    ZK_NOTREADONLY,    ZK_REQUESTTIMEOUT,
                                    ZK_THROTTLEDOP,    ZK_SESSIONCLOSEDREQUIRESASLAUTH,
                                    ZK_SESSIONEXPIRED, ZK_RUNTIMEINCONSISTENCY};

    for (size_t i = 0; i < ARRAY_COUNT(whole); i++) {
        if (effect->code == whole[i]) {
            return false;
        }
    }
    return effect->part_count > 0;
}

void testing_error_request(const struct testing_effect *effect, struct span frame,
                           struct bytes *out)
{
    if (effect->type == OP_MULTI_READ && is_of_part(effect)) { /* its other parts still succeed */
        bytes_raw(out, frame.at, frame.len);
        return;
    }
    bytes_u32(out, 0);
    wire_request_header_encode(
        out, &(struct wire_request_header){(int32_t)peek_u32(frame.at + 4), OP_EXISTS});
    wire_request_encode(out, &(struct wire_request){.type = OP_EXISTS, .path = span_text("/")});
    bytes_patch_u32(out, 0, (uint32_t)out->len - 4);
}

static void put_error(struct bytes *out, int32_t code)
{
    wire_result_put(out, &(struct wire_result){.type = OP_ERROR, .err = code, .error = code});
}

/* As in a real failed multi, earlier parts report OK, and later ones RUNTIMEINCONSISTENCY. */
static void put_rollback(const struct testing_effect *effect, struct bytes *out)
{
    for (uint32_t i = 0; i < effect->part_count; i++) {
        put_error(out, i < effect->part    ? ZK_OK
                       : i == effect->part ? effect->code
                                           : ZK_RUNTIMEINCONSISTENCY);
    }
}

static void put_reads(const struct testing_effect *effect, struct wire_multi cursor,
                      struct bytes *out)
{
    struct wire_result result;

    for (uint32_t i = 0; wire_result_next(&cursor, &result); i++) {
        if (i == effect->part) {
            put_error(out, effect->code);
        } else {
            wire_result_put(out, &result);
        }
    }
}

void testing_error_response(const struct testing_effect *effect, struct span frame,
                            struct bytes *out)
{
    struct span record = span_make(frame.at + 4, frame.len - 4);
    struct wire_reply_header header = {0};
    struct wire_reply reply = {0};
    bool parts = is_of_part(effect);

    (void)wire_reply_header_take(&record, &header);
    if (parts && effect->type == OP_MULTI_READ) {
        parts = wire_reply_decode(OP_MULTI_READ, record, &reply) == ERR_OK;
    }
    header.err = parts ? ZK_OK : effect->code;
    bytes_u32(out, 0);
    wire_reply_header_encode(out, &header);
    if (parts && effect->type == OP_MULTI) {
        put_rollback(effect, out);
    } else if (parts) {
        put_reads(effect, reply.multi, out);
    }
    if (parts) {
        wire_multi_end(out);
    }
    bytes_patch_u32(out, 0, (uint32_t)out->len - 4);
}
