/* pipe_read.c - checks the objects that the program writes. Nothing is skipped: a member that is
 * unknown, repeated or of the wrong type is an error. */
#include "sim/pipe/pipe_in.h"

/* ---- names ---- */

static const char *name_at(const struct pipe_names *names, uint32_t index)
{
    // NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): it steps through the rows of a table
    return *(const char *const *)(const void *)((const char *)names->first + index * names->stride);
}

/* Like span_is, but most names differ in the first byte, which saves measuring them. */
static inline bool is_name(struct span text, const char *name)
{
    size_t i = 0;

    while (i < text.len && name[i] != 0 && (uint8_t)name[i] == text.at[i]) {
        i++;
    }
    return i == text.len && name[i] == 0;
}

uint32_t pipe_find(const struct pipe_names *names, struct span name)
{
    for (uint32_t i = 0; i < names->count; i++) {
        if (is_name(name, name_at(names, i))) {
            return i;
        }
    }
    return SIM_NONE;
}

void pipe_show_unknown(struct text *why, const struct pipe_names *names, struct span name)
{
    struct nearest near;

    nearest_init(&near, name);
    for (uint32_t i = 0; i < names->count; i++) {
        nearest_try(&near, name_at(names, i));
    }
    text_quoted(why, name);
    if (nearest_found(&near)) {
        text_format(why, "; nearest: \"%.*s\"", (int)near.best.len, (const char *)near.best.at);
        return;
    }
    for (uint32_t i = 0; i < names->count; i++) {
        text_format(why, "%s%s", i == 0 ? "; expected one of: " : ", ", name_at(names, i));
    }
}

uint32_t pipe_process(struct span name)
{
    uint64_t number = 0;
    size_t len = pipe_only.prefix.len;

    if (name.len <= len || memcmp(name.at, pipe_only.prefix.at, len) != 0 ||
        text_parse_u64(span_make(name.at + len, name.len - len), &number) != ERR_OK ||
        number == 0 || number > GUEST_PROCESS_MAX) {
        return SIM_NONE;
    }
    return (uint32_t)number - 1;
}

/* ---- values ---- */

static inline bool has_type(const struct pipe_value *value, enum pipe_type type)
{
    bool nested = value->kind == PIPE_IS_LIST || value->kind == PIPE_IS_MAP;
    int64_t number = 0;

    switch (type) {
    case PIPE_STRING:
        return value->kind == PIPE_IS_STRING;
    case PIPE_BYTES:
        return value->kind == PIPE_IS_STRING || value->kind == PIPE_IS_BYTES;
    case PIPE_SCALAR:
        return !nested && value->kind != PIPE_IS_BYTES;
    case PIPE_INTEGER:
        return pipe_decode_number(value, &number);
    case PIPE_COUNT:
    case PIPE_FLAG:
        return pipe_decode_integer(value, &number) && number >= 0;
    case PIPE_ID:
        return pipe_decode_number(value, &number) && number >= 0 && number <= UINT32_MAX;
    case PIPE_LIST:
    case PIPE_MAP: /* some languages cannot tell an empty list from an empty object */
        return value->kind == (type == PIPE_LIST ? PIPE_IS_LIST : PIPE_IS_MAP) ||
               pipe_is_null(value) || (nested && pipe_is_empty(value));
    case PIPE_JSON:
        return !value->binary;
    }
    UNREACHABLE();
}

bool pipe_expect(const struct pipe_value *value, const struct pipe_member *member,
                 const char *where, struct text *why)
{
    static const char *const types[] = {
        [PIPE_STRING] = "a string",
        [PIPE_BYTES] = "a string",
        [PIPE_SCALAR] = "a string",
        [PIPE_INTEGER] = "a 64-bit integer",
        [PIPE_COUNT] = "an integer from 0 to 2^63 - 1",
        [PIPE_ID] = "an integer from 0 to 2^32 - 1",
        [PIPE_FLAG] = "true or false",
        [PIPE_LIST] = "a list",
        [PIPE_MAP] = "an object",
        [PIPE_JSON] = "JSON text (type 'j')",
    };

    if (has_type(value, member->type)) {
        return true;
    }
    text_format(why, "\"%s\" in %s must be %s, not %s", member->name, where, types[member->type],
                value->kind == PIPE_IS_BYTES ? "the bytes " : "");
    pipe_show(why, value);
    return false;
}

/* ---- objects ---- */

static bool is_complete(const struct pipe_shape *shape, const struct pipe_object *object,
                        struct text *why)
{
    uint32_t missing = shape->required & ~object->given;

    if (missing != 0) {
        text_format(why, "\"%s\" is missing from %s", shape->members[__builtin_ctz(missing)].name,
                    shape->what);
    }
    return missing == 0;
}

bool pipe_read_object(const struct pipe_value *whole, const struct pipe_shape *shape,
                      struct pipe_object *object, struct text *why)
{
    const struct pipe_names names = PIPE_NAMES(shape->members, shape->count);
    struct pipe_reader reader;
    struct pipe_value value;
    struct span name;
    uint32_t seen = 0;

    object->given = 0;
    if (pipe_is_null(whole)) {
        return is_complete(shape, object, why);
    }
    pipe_open(&reader, whole);
    while (pipe_next_member(&reader, &name, &value)) {
        uint32_t i = pipe_find(&names, name);

        if (i == SIM_NONE) {
            text_format(why, "unknown member in %s: ", shape->what);
            pipe_show_unknown(why, &names, name);
            return false;
        }
        if ((seen >> i & 1) != 0) {
            text_format(why, "\"%s\" appears twice in %s", shape->members[i].name, shape->what);
            return false;
        }
        seen |= 1u << i;
        if (pipe_is_null(&value) && shape->members[i].type != PIPE_JSON) {
            continue;
        }
        if (!has_type(&value, shape->members[i].type)) {
            return pipe_expect(&value, &shape->members[i], shape->what, why);
        }
        object->given |= 1u << i;
        object->values[i] = value;
    }
    if (reader.in.wrong != NULL) {
        text_format(why, "%s is not a %s object: %s", shape->what,
                    whole->binary ? "valid binary" : "JSON", reader.in.wrong);
        if (whole->kind == PIPE_IS_LINE) {
            text_str(why, "; the program wrote: ");
            pipe_show(why, whole);
        }
        return false;
    }
    return is_complete(shape, object, why);
}

bool pipe_is_whole(const struct pipe_reader *reader, const char *name, struct text *why)
{
    if (reader->in.wrong != NULL) {
        text_format(why, "\"%s\" is not valid %s: %s", name,
                    reader->binary ? "in the binary framing" : "JSON", reader->in.wrong);
    }
    return reader->in.wrong == NULL;
}

int64_t pipe_get_integer(const struct pipe_object *object, uint32_t member)
{
    int64_t number = 0;

    return pipe_has(object, member) && pipe_decode_integer(&object->values[member], &number)
               ? number
               : 0;
}

struct span pipe_get_text(const struct pipe_object *object, uint32_t member)
{
    struct span text = span_text("");

    if (pipe_has(object, member)) {
        (void)pipe_decode_text(&object->values[member], &text);
    }
    return text;
}

bool pipe_peek(const struct pipe_value *object, const char *name, struct pipe_value *value)
{
    struct pipe_reader reader;
    struct span found;

    pipe_open(&reader, object);
    while (pipe_next_member(&reader, &found, value)) {
        if (is_name(found, name)) {
            return true;
        }
    }
    return false;
}

struct span pipe_peek_text(const struct pipe_value *object, const char *name)
{
    struct span text = span_text("");
    struct pipe_value value;

    if (pipe_peek(object, name, &value) && has_type(&value, PIPE_SCALAR)) {
        (void)pipe_decode_text(&value, &text);
    }
    return text;
}

/* ---- responses ---- */

bool pipe_read_response(const struct pipe_value *whole, struct pipe_object *response,
                        struct text *why)
{
    static const struct pipe_member members[] = {
        [PIPE_WAKE] = {"wake", PIPE_INTEGER},  [PIPE_DO] = {"do", PIPE_LIST},
        [PIPE_ERROR] = {"error", PIPE_SCALAR}, [PIPE_FAIL] = {"fail", PIPE_SCALAR},
        [PIPE_WHY] = {"why", PIPE_SCALAR},
    };
    static const struct pipe_shape shape = {"the response", members, ARRAY_COUNT(members), 0};
    const struct pipe_value *check = &response->values[PIPE_FAIL];

    if (!pipe_read_object(whole, &shape, response, why)) {
        return false;
    }
    if (pipe_has(response, PIPE_FAIL) &&
        (check->text.len == 0 || (check->kind == PIPE_IS_WORD && span_is(check->text, "false")))) {
        response->given &= ~(1u << PIPE_FAIL);
    }
    return true;
}
