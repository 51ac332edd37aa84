#include "sim/scenario/feature_list.h"

static bool is_name_byte(uint8_t byte)
{
    return (byte >= '0' && byte <= '9') || ((byte | 0x20) >= 'a' && (byte | 0x20) <= 'z') ||
           byte == '-' || byte == '_';
}

static const char *add_name(struct feature_list *list, struct span name)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (span_equal(list->names[i], name)) {
            return "expected each feature only once, found ";
        }
    }
    if (span_is(name, FEATURES_NONE)) {
        return "expected either features or `" FEATURES_NONE "`, found ";
    }
    if (list->count == FEATURES_MAX) {
        return "expected at most 64 features, found ";
    }
    list->names[list->count++] = name;
    return NULL;
}

const char *feature_list_read(struct span text, struct feature_list *list)
{
    const char *wrong = NULL;

    list->count = 0;
    if (span_is(text, FEATURES_NONE)) {
        return NULL;
    }
    if (text.len >= FEATURES_BYTES) {
        return "expected at most 511 bytes of features, found ";
    }
    for (size_t from = 0, to = 0; wrong == NULL && from <= text.len; from = ++to) {
        while (to < text.len && is_name_byte(text.at[to])) {
            to++;
        }
        if (to == from || (to < text.len && text.at[to] != ',')) {
            return "expected names of letters, digits, - and _, with commas but no spaces between "
                   "them, found ";
        }
        wrong = add_name(list, span_make(text.at + from, to - from));
    }
    return wrong;
}

void feature_list_put(const struct feature_list *list, uint64_t kept, struct text *out)
{
    const size_t from = out->len;

    for (uint32_t i = 0; i < list->count; i++) {
        if ((kept >> i & 1) != 0) {
            text_str(out, out->len == from ? "" : ",");
            text_span(out, list->names[i]);
        }
    }
    text_str(out, out->len == from ? FEATURES_NONE : "");
}
