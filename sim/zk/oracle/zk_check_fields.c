#include "sim/zk/oracle/zk_check_fields.h"

#include "base/array.h"
#include "base/hash.h"
#include "base/nearest.h"

static const char *const key_names[] = {
#define X(name, text) text,
    KEY_MAP(X)
#undef X
};

static const char *const op_names[] = {
#define X(name, number, text) text,
    ZK_OP_MAP(X)
#undef X
};
static const int32_t op_numbers[] = {
#define X(name, number, text) number,
    ZK_OP_MAP(X)
#undef X
};
static const char *const code_names[] = {
#define X(name, number) #name,
    ZK_CODE_MAP(X)
#undef X
};
static const int32_t code_numbers[] = {
#define X(name, number) number,
    ZK_CODE_MAP(X)
#undef X
};

static uint8_t name_slot(const uint8_t *at, size_t len)
{
    return (uint8_t)(at[0] * 5u + at[len / 2] * 3u + at[len - 1] + len * 31u);
}

static void names_init(struct check_names *names, const char *const *list, uint32_t count)
{
    *names = (struct check_names){.names = list};
    for (uint32_t i = 0; i < count; i++) {
        size_t len = strlen(list[i]);
        uint8_t slot = name_slot((const uint8_t *)list[i], len);

        while (names->slots[slot] != 0) {
            slot++;
        }
        names->slots[slot] = (uint8_t)(i + 1);
        names->lengths[slot] = (uint8_t)len;
    }
}

/* The index of the name, or UINT32_MAX. */
static uint32_t names_find(const struct check_names *names, struct span name)
{
    uint8_t slot = name.len == 0 ? 0 : name_slot(name.at, name.len);

    while (name.len > 0 && names->slots[slot] != 0) {
        if (names->lengths[slot] == name.len &&
            memcmp(names->names[names->slots[slot] - 1], name.at, name.len) == 0) {
            return names->slots[slot] - 1u;
        }
        slot++;
    }
    return UINT32_MAX;
}

/* ---- members ---- */

void check_read_init(struct check_read *read, struct zk_check *check)
{
    *read = (struct check_read){.check = check};
    names_init(&read->keys, key_names, ARRAY_COUNT(key_names));
    names_init(&read->ops, op_names, ARRAY_COUNT(op_names));
    names_init(&read->codes, code_names, ARRAY_COUNT(code_names));
}

bool read_wrong(struct check_read *read, const uint8_t *at, const char *what)
{
    if (read->wrong == NULL) {
        read->wrong = what;
        read->at = at;
    }
    return false;
}

static void put_nearest(struct text *why, const struct nearest *near)
{
    if (nearest_found(near)) {
        text_format(why, "; nearest: \"%.*s\"", (int)near->best.len, (const char *)near->best.at);
    }
}

static void warn_unknown(struct check_read *read, struct span key)
{
    struct nearest near;
    struct text why;

    if (!check_warn(read->check, ZK_CHECK_WARN_UNKNOWN_MEMBER, read->line, &why)) {
        return;
    }
    nearest_init(&near, key);
    for (uint32_t i = 0; i < KEYS; i++) {
        nearest_try(&near, key_names[i]);
    }
    text_str(&why, "the unknown field \"");
    text_quoted(&why, key);
    text_str(&why, "\" is ignored");
    put_nearest(&why, &near);
}

bool fields_take(struct check_read *read, struct json_reader *in, struct check_fields *fields)
{
    struct json_value value;
    struct span key;
    struct span unknown = {0};
    struct text why;

    fields->has = 0;
    while (json_next_member(in, &key, &value)) {
        uint32_t index = names_find(&read->keys, key);

        if (index == UINT32_MAX) {
            unknown = unknown.at == NULL ? key : unknown;
            continue;
        }
        if ((fields->has >> index & 1) != 0 &&
            check_warn(read->check, ZK_CHECK_WARN_REPEATED_MEMBER, read->line, &why)) {
            text_format(&why, "the field \"%s\" appears twice, and only the last one counts",
                        key_names[index]);
        }
        fields->has |= 1ull << index;
        fields->value[index] = value;
    }
    if (unknown.at != NULL && !field_has(fields, KEY_SUMMARY)) {
        warn_unknown(read, unknown);
    }
    return in->wrong == NULL || read_wrong(read, in->at, in->wrong);
}

int64_t field_number(struct check_read *read, const struct check_fields *fields, enum check_key key,
                     int64_t otherwise)
{
    int64_t number = otherwise;

    if (field_has(fields, key) && !json_number(&fields->value[key], &number)) {
        (void)read_wrong(read, fields->value[key].text.at, "expected an integer");
    }
    return number;
}

int32_t field_small(struct check_read *read, const struct check_fields *fields, enum check_key key,
                    int32_t otherwise)
{
    int64_t number = field_number(read, fields, key, otherwise);

    if (number < INT32_MIN || number > INT32_MAX) {
        (void)read_wrong(read, fields->value[key].text.at, "expected a 32-bit integer");
    }
    return (int32_t)number;
}

struct span field_plain(struct check_read *read, const struct json_value *value)
{
    struct bytes out;

    if (value->kind == JSON_STRING && !value->escaped) {
        return value->text;
    }
    if (value->kind != JSON_STRING) {
        if (value->kind != JSON_WORD || !span_is(value->text, "null")) {
            (void)read_wrong(read, value->text.at, "expected a string");
        }
        return span_make("", 0);
    }
    bytes_init(&out, &read->check->bump.mem);
    if (!json_unescape(value->text, &out)) {
        (void)read_wrong(read, value->text.at, "invalid escape sequence");
    }
    read->check->failed = read->check->failed || out.failed;
    return out.failed ? span_make("", 0) : bytes_span(&out);
}

struct span field_text(struct check_read *read, const struct check_fields *fields,
                       enum check_key key)
{
    return field_has(fields, key) ? field_plain(read, &fields->value[key]) : span_make("", 0);
}

void field_warn_value(struct check_read *read, const struct check_fields *fields,
                      enum check_key key, const char *words, const char *effect)
{
    struct nearest near;
    struct text why;

    if (!check_warn(read->check, ZK_CHECK_WARN_UNKNOWN_VALUE, read->line, &why)) {
        return;
    }
    nearest_init(&near, fields->value[key].text);
    nearest_try_words(&near, words);
    text_format(&why, "the field \"%s\" has the unknown value \"", key_names[key]);
    text_quoted(&why, near.word);
    text_format(&why, "\", %s", effect);
    put_nearest(&why, &near);
}

bool field_true(struct check_read *read, const struct check_fields *fields, enum check_key key)
{
    if (!field_has(fields, key) || span_is(fields->value[key].text, "false") ||
        span_is(fields->value[key].text, "null")) {
        return false;
    }
    if (span_is(fields->value[key].text, "true")) {
        return true;
    }
    field_warn_value(read, fields, key, "true|false", "which counts as false");
    return false;
}

uint64_t field_data(struct check_read *read, const struct check_fields *fields, uint32_t *length)
{
    struct span text = field_text(read, fields, KEY_DATA);
    size_t padding = 0;

    while (padding < 2 && padding < text.len && text.at[text.len - 1 - padding] == '=') {
        padding++;
    }
    *length = (uint32_t)(text.len / 4 * 3 - (text.len < 4 ? 0 : padding));
    return hash_bytes(text, 0);
}

uint64_t field_acl(struct check_read *read, const struct check_fields *fields)
{
    struct span text = field_text(read, fields, KEY_ACL);

    return !field_has(fields, KEY_ACL) || span_is(text, "world:anyone:cdrwa") ? ZK_MODEL_ACL_OPEN
                                                                              : hash_bytes(text, 0);
}

static int32_t named(struct check_read *read, const struct check_names *names,
                     const struct json_value *value, const int32_t *numbers)
{
    uint32_t index = value->kind == JSON_STRING ? names_find(names, value->text) : UINT32_MAX;

    if (index == UINT32_MAX) {
        (void)read_wrong(read, value->text.at, "unknown ZooKeeper operation or result code");
        return 0;
    }
    return numbers[index];
}

int32_t field_code(struct check_read *read, const struct check_fields *fields, int32_t otherwise)
{
    return field_has(fields, KEY_CODE)
               ? named(read, &read->codes, &fields->value[KEY_CODE], code_numbers)
               : otherwise;
}

int32_t field_op(struct check_read *read, const struct check_fields *fields, enum check_key key)
{
    return named(read, &read->ops, &fields->value[key], op_numbers);
}
