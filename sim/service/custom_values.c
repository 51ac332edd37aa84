/* custom_values.c - compares JSON values as Maelstrom does, by their hashes. The order of members,
 * escapes and the notation of a fraction do not matter, but 1 and 1.0 differ, as in Clojure. */
#include "sim/service/custom.h"

#include "base/hash.h"
#include "base/rand.h"

static uint64_t hash_string(struct span text, struct bytes *scratch)
{
    bytes_clear(scratch);
    return hash_bytes(json_unescape(text, scratch) ? bytes_span(scratch) : text, JSON_STRING);
}

/* From its significant digits and their power of ten. */
static uint64_t hash_number(struct span text, struct bytes *digits)
{
    bool has_point = false;
    uint64_t power = 0; /* modulo 2^64 */
    int64_t exponent = 0;
    size_t at = 0;

    bytes_clear(digits);
    for (; at < text.len && text.at[at] != 'e' && text.at[at] != 'E'; at++) {
        power -= has_point ? 1 : 0;
        has_point = has_point || text.at[at] == '.';
        if (text.at[at] > '0' || (text.at[at] == '0' && digits->len > 0)) {
            bytes_u8(digits, text.at[at]);
        }
    }
    if (at + 1 < text.len) {
        const size_t from = at + (text.at[at + 1] == '+' ? 2 : 1);

        (void)text_parse_i64(span_make(text.at + from, text.len - from), &exponent);
    }
    for (; digits->len > 0 && digits->at[digits->len - 1] == '0'; digits->len--) {
        power++;
    }
    return rand_keyed(hash_bytes(bytes_span(digits), JSON_NUMBER), has_point || at < text.len,
                      digits->len == 0 ? 0 : power + (uint64_t)exponent,
                      digits->len > 0 && text.at[0] == '-');
}

/* The reader limits the depth. */
static uint64_t hash_value(const struct json_value *value, struct bytes *scratch)
{
    uint64_t hash = value->kind;
    struct json_reader in;
    struct json_value part;
    struct span key;

    if (value->kind == JSON_STRING || value->kind == JSON_NUMBER) {
        return (value->kind == JSON_STRING ? hash_string : hash_number)(value->text, scratch);
    }
    if (value->kind == JSON_WORD) {
        return hash_bytes(value->text, JSON_WORD);
    }
    json_open(&in, value);
    while (value->kind == JSON_LIST && json_next_item(&in, &part)) {
        hash = rand_keyed(hash, JSON_LIST, hash_value(&part, scratch), 0);
    }
    while (value->kind == JSON_MAP && json_next_member(&in, &key, &part)) {
        hash += rand_keyed(hash_string(key, scratch), JSON_MAP, hash_value(&part, scratch), 0);
    }
    return in.wrong == NULL ? hash : hash_bytes(value->text, value->kind);
}

void custom_texts_init(struct custom_texts *texts, struct mem *mem)
{
    history_ops_init(&texts->names, mem, HISTORY_KV);
    map_init(&texts->by_hash, mem, 0);
    bytes_init(&texts->scratch, mem);
}

struct span custom_json_text(const struct json_value *value)
{
    return value->kind == JSON_NUMBER || value->kind == JSON_WORD
               ? value->text
               : span_make(value->text.at - 1, value->text.len + 2);
}

static struct span without_blanks(const struct json_value *value, struct bytes *out)
{
    const struct span text = custom_json_text(value);
    bool quoted = false;

    bytes_clear(out);
    for (size_t at = 0; at < text.len; at++) {
        size_t len = quoted && text.at[at] == '\\' ? 2 : 1;

        quoted = quoted != (text.at[at] == '"');
        bytes_raw(out, text.at + at, quoted || text.at[at] > ' ' ? len : 0);
        at += len - 1;
    }
    return bytes_span(out);
}

uint32_t custom_intern(struct custom_texts *texts, const struct json_value *value)
{
    struct {
        bool known;
        uint32_t number;
    } *entry = custom_record(&texts->by_hash, hash_value(value, &texts->scratch), sizeof(*entry));

    if (entry != NULL && !entry->known) {
        entry->known = true;
        entry->number = history_intern(&texts->names, without_blanks(value, &texts->scratch));
    }
    return entry == NULL || texts->scratch.failed ? HISTORY_NONE : entry->number;
}
