#include "sim/history/history_edn.h"

#include "base/minmax.h"
#include "base/nearest.h"
#include "base/strings.h"

/* history_edn.c - splits EDN into forms, without recursion or allocation. */

#define EDN_DEPTH_MAX  64u
#define EDN_LOOK_BYTES (1u << 20) /* a log begins with the set-up of the cluster */

static bool edn_among(uint8_t c, const char *set)
{
    for (; *set != 0; set++) {
        if (c == (uint8_t)*set) {
            return true;
        }
    }
    return false;
}

/* Besides white space, only these bytes can end an atom. */
static const uint8_t edn_delimiters[256] = {
    ['('] = EDN_LIST,  ['['] = EDN_LIST,   ['{'] = EDN_MAP,  [')'] = EDN_CLOSE, [']'] = EDN_CLOSE,
    ['}'] = EDN_CLOSE, ['"'] = EDN_STRING, [','] = EDN_ATOM, [';'] = EDN_ATOM};

static struct span edn_skip(struct span text, const char *also)
{
    while (text.len > 0 && (text.at[0] <= ' ' || edn_among(text.at[0], also))) {
        text = span_after(text, 1);
    }
    return text;
}

static bool edn_fail(struct edn_reader *in, const uint8_t *at, const char *wrong)
{
    if (in->wrong == NULL) {
        in->wrong = wrong;
        in->wrong_at = at;
    }
    return false;
}

/* The next token. Of a collection, that is only its opening bracket. */
static bool edn_token(struct edn_reader *in, struct edn_form *form)
{
    struct span rest = edn_skip(in->rest, in->json ? ",:" : ",");
    size_t len = 1;
    uint8_t c;

    while (rest.len > 0 && rest.at[0] == ';') {
        const uint8_t *end = memchr(rest.at, '\n', rest.len);

        rest = edn_skip(span_after(rest, end == NULL ? rest.len : (size_t)(end - rest.at)), ",");
    }
    if (rest.len == 0) {
        return false;
    }
    c = rest.at[0];
    *form = (struct edn_form){.start = rest.at};
    if (c == '"') {
        while (len < rest.len && rest.at[len] != '"') {
            len += rest.at[len] == '\\' ? 2u : 1u;
        }
        if (len >= rest.len) {
            return edn_fail(in, rest.at, "this string never ends; the file may be truncated");
        }
        form->kind = EDN_STRING;
        form->text = span_make(rest.at + 1, len - 1);
        len++;
    } else if (edn_delimiters[c] != EDN_ABSENT) {
        form->kind = edn_delimiters[c];
    } else if (c == '#' && rest.len > 1 && edn_among(rest.at[1], "{_")) {
        form->kind = rest.at[1] == '{' ? EDN_SET : EDN_DISCARD;
        len = 2;
    } else {
        len = c == '\\' && rest.len > 1 ? 2u : 1u; /* a character may be a bracket */
        while (len < rest.len && rest.at[len] > ' ' && edn_delimiters[rest.at[len]] == EDN_ABSENT) {
            len++;
        }
        /* ##Inf and Clojure's #'name are values, not tags. */
        form->kind = c == '#' && (len == 1 || !edn_among(rest.at[1], "#'")) ? EDN_TAG : EDN_ATOM;
        form->text = span_make(rest.at, len);
    }
    in->rest = span_after(rest, len);
    return true;
}

static bool edn_opens(const struct edn_form *form)
{
    return form->kind == EDN_LIST || form->kind == EDN_MAP || form->kind == EDN_SET;
}

/* Like edn_token, but it passes over atoms, which is several times faster. A # or a backslash can
 * change the meaning of the next delimiter, so edn_token takes the atom that has one. */
static bool edn_token_of_structure(struct edn_reader *in, struct edn_form *token)
{
    static const bool stops[256] = {['('] = true, ['['] = true, ['{'] = true, [')'] = true,
                                    [']'] = true, ['}'] = true, ['"'] = true, [';'] = true,
                                    ['#'] = true, ['\\'] = true};
    const struct span rest = in->rest;
    size_t at = 0;

    while (at < rest.len && !stops[rest.at[at]]) {
        at++;
    }
    if (at < rest.len && edn_delimiters[rest.at[at]] >= EDN_LIST) {
        *token = (struct edn_form){.kind = edn_delimiters[rest.at[at]], .start = rest.at + at};
        in->rest = span_after(rest, at + 1);
        return true;
    }
    while (at > 0 && rest.at[at - 1] > ' ' && rest.at[at - 1] != ',') {
        at--;
    }
    in->rest = span_after(rest, at);
    return edn_token(in, token);
}

/* Move past the end of the collection whose opening bracket was the last token. */
static bool edn_close(struct edn_reader *in, struct edn_form *form)
{
    const uint8_t *open[EDN_DEPTH_MAX];
    const uint8_t *first = in->rest.at;
    struct edn_form token = *form;
    uint32_t depth = 1;

    open[0] = form->start;
    while (depth > 0) {
        const uint8_t *last = open[depth - 1];
        bool list = *last == '(' || *last == '[';

        if (!edn_token_of_structure(in, &token)) {
            return edn_fail(in, last, "this bracket is never closed; the file may be truncated");
        }
        if (edn_opens(&token)) {
            if (depth == EDN_DEPTH_MAX) {
                return edn_fail(in, token.start, "collections are nested more than 64 deep");
            }
            open[depth++] = token.start;
        } else if (token.kind == EDN_CLOSE) {
            if (*token.start != (!list ? '}' : *last == '(' ? ')' : ']')) {
                /* A list may span the file, so its start would be no help. */
                return list ? edn_fail(in, token.start, "this bracket does not match the open one")
                            : edn_fail(in, last, "this { has no matching }");
            }
            depth--;
        }
    }
    form->text = span_make(first, (size_t)(token.start - first));
    return true;
}

bool edn_next(struct edn_reader *in, struct edn_form *form)
{
    const uint8_t *prefix = NULL; /* a tag or a #_ that still needs its form */
    size_t discards = 0;

    while (edn_token(in, form)) {
        if (form->kind == EDN_CLOSE) {
            return edn_fail(in, form->start, "this bracket closes nothing");
        }
        if (form->kind == EDN_TAG || form->kind == EDN_DISCARD) {
            prefix = form->start;
            discards += form->kind == EDN_DISCARD;
        } else if (edn_opens(form) && !edn_close(in, form)) {
            return false;
        } else if (discards == 0) {
            return true;
        } else if (--discards == 0) {
            prefix = NULL;
        }
    }
    return prefix != NULL && edn_fail(in, prefix, "a value must follow this #");
}

bool edn_next_small_number(struct edn_reader *in, uint32_t *number)
{
    const struct span rest = edn_skip(in->rest, ",");
    uint32_t value = 0;
    size_t len = 0;

    for (; len < rest.len && len < 9 && rest.at[len] >= '0' && rest.at[len] <= '9'; len++) {
        value = 10 * value + (uint32_t)(rest.at[len] - '0');
    }
    if (len == 0 || (len < rest.len && rest.at[len] > ' ' && rest.at[len] != ',')) {
        return false;
    }
    *number = value;
    in->rest = span_after(rest, len);
    return true;
}

static bool edn_has_maps(struct span text)
{
    text = edn_skip(text, ",([");
    if (text.len < 2) {
        return false;
    }
    if (text.at[0] == '{') {
        text = edn_skip(span_after(text, 1), ",");
        return text.len > 0 && text.at[0] == ':';
    }
    return text.at[0] == ';' || (text.at[0] == '#' && text.at[1] >= 'A');
}

/* Whether the first object has the members that Jepsen's operations have. */
static bool edn_has_objects(struct span text)
{
    struct edn_reader in = {.rest = edn_skip(text, "["), .json = true};
    struct edn_form name;
    struct edn_form value;
    bool has_type = false;
    bool has_other = false; /* transactions need no "f" */

    if (!edn_token(&in, &name) || name.kind != EDN_MAP) {
        return false;
    }
    while (edn_next(&in, &name) && edn_next(&in, &value)) {
        has_type = has_type || span_is(name.text, "type");
        has_other = has_other || span_is(name.text, "f") || span_is(name.text, "process");
    }
    return has_type && has_other;
}

struct span edn_find_operation(struct span line)
{
    struct span last = {0};
    uint64_t process;

    for (struct span rest = edn_skip(line, ""); rest.len > 0; rest = edn_skip(rest, "")) {
        struct span word = span_make(rest.at, 0);

        while (word.len < rest.len && rest.at[word.len] > ' ') {
            word.len++;
        }
        rest = span_after(rest, word.len);
        if (word.at[0] == ':' && nearest_index(":invoke|:ok|:fail|:info", word) != NEAREST_NONE &&
            (span_is(last, ":nemesis") || text_parse_u64(last, &process) == ERR_OK)) {
            // NOLINTNEXTLINE(clang-analyzer-core.NullPointerArithm): an empty word is no process
            return span_after(line, (size_t)(last.at - line.at));
        }
        last = word;
    }
    return (struct span){0};
}

enum edn_format edn_format_of(struct span text)
{
    struct span start = edn_skip(text, "");

    text.len = MIN(text.len, EDN_LOOK_BYTES);
    if (edn_has_maps(start)) {
        return EDN_FORMAT_MAPS;
    }
    if (edn_has_objects(text)) {
        return EDN_FORMAT_JSON;
    }
    return start.len > 0 && start.at[0] != '{' && edn_find_operation(text).len > 0
               ? EDN_FORMAT_LINES
               : EDN_FORMAT_NONE;
}
