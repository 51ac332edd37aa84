#include "protocol/sasl/sasl_rules.h"

#include "base/ascii.h"
#include "base/minmax.h"
#include "base/strings.h"
#include "base/utf8.h"
#include "protocol/sasl/pattern.h"
#include "protocol/sasl/sasl.h"

#define RULES_TEXT_MAX ((size_t)4 * SASL_NAME_MAX) /* bytes of an intermediate result */
#define RULES_FORM     "expected DEFAULT or RULE:[N:FORMAT](FILTER)s/FROM/TO/"

struct rule {
    bool is_default, has_filter, substitutes, repeats;
    uint64_t components;
    struct span format, to;
    struct pattern filter, from;
};

struct sasl_rules {
    struct mem *mem;
    struct rule *at;
    uint32_t count, room;
};

static bool has(struct span text, uint8_t c)
{
    return text.len > 0 && memchr(text.at, c, text.len) != NULL;
}

/* Take what precedes the first `end` off `rest`, and `end` too. False: there is no `end`. */
static bool split(struct span *rest, uint8_t end, struct span *part)
{
    const uint8_t *at = rest->len > 0 ? memchr(rest->at, end, rest->len) : NULL;

    if (at == NULL) {
        return false;
    }
    *part = span_make(rest->at, (size_t)(at - rest->at));
    *rest = span_make(at + 1, rest->len - part->len - 1);
    return true;
}

/* -- templates -- */

/* What $0 to $`last` stand for. */
struct parameters {
    struct span at[PATTERN_GROUPS_MAX];
    uint64_t last;
    bool is_replacement; /* a backslash quotes, and a number ends before it would exceed `last` */
};

/* Errors: ERR_FORMAT: a $ has no valid number, or the text ends with a backslash; ERR_LONG. */
static enum err fill_in(struct span template, const struct parameters *parameters,
                        struct bytes *out)
{
    for (size_t at = 0; at < template.len && out->len <= RULES_TEXT_MAX;) {
        uint8_t c = template.at[at++];
        uint64_t number;

        if (c == '\\' && parameters->is_replacement) {
            if (at == template.len) {
                return ERR_FORMAT;
            }
            bytes_u8(out, template.at[at++]);
            continue;
        }
        if (c != '$') {
            bytes_u8(out, c);
            continue;
        }
        number = ascii_is_digit_at(template, at) ? template.at[at++] - (uint64_t)'0' : UINT64_MAX;
        while (number <= parameters->last && ascii_is_digit_at(template, at) &&
               (!parameters->is_replacement ||
                number * 10 + template.at[at] - '0' <= parameters->last)) {
            number = number * 10 + template.at[at++] - '0';
        }
        if (number > parameters->last) {
            return ERR_FORMAT;
        }
        bytes_raw(out, parameters->at[number].at, parameters->at[number].len);
    }
    return out->failed ? ERR_MEMORY : out->len > RULES_TEXT_MAX ? ERR_LONG : ERR_OK;
}

static enum err try_template(struct mem *mem, struct span template, uint64_t last,
                             bool is_replacement)
{
    const struct parameters empty = {.last = last, .is_replacement = is_replacement};
    struct bytes out;
    enum err err;

    bytes_init(&out, mem);
    err = fill_in(template, &empty, &out);
    bytes_drop(&out);
    return err == ERR_LONG ? ERR_FORMAT : err;
}

/* -- parsing -- */

static enum err parse_substitution(struct mem *mem, struct span *rest, struct rule *rule,
                                   const char **why)
{
    struct span from;
    enum err err;

    if (!split(rest, '/', &from) || !split(rest, '/', &rule->to)) {
        *why = "the substitution must have the form s/FROM/TO/, with an optional g";
        return ERR_FORMAT;
    }
    rule->repeats = span_cut_prefix(rest, "g");
    err = pattern_compile(&rule->from, mem, from, why);
    if (err != ERR_OK) {
        return err;
    }
    *why = "in the replacement, $ needs the number of a group of FROM, and \\ needs a character";
    return try_template(mem, rule->to, rule->from.group_count, true);
}

static enum err parse_rule(struct mem *mem, struct span *rest, struct rule *rule, const char **why)
{
    struct span part;
    enum err err;

    rule->is_default = span_cut_prefix(rest, "DEFAULT");
    if (rule->is_default) {
        return ERR_OK;
    }
    *why = rest->at[0] == ',' ? "separate the rules with spaces, not commas"
           : span_cut_prefix(rest, "L") || span_cut_prefix(rest, "/L")
               ? "Hadoop's flag /L does not exist in ZooKeeper"
               : RULES_FORM;
    if (!span_cut_prefix(rest, "RULE:[") || !split(rest, ':', &part) ||
        text_parse_u64(part, &rule->components) != ERR_OK || !split(rest, ']', &rule->format)) {
        return ERR_FORMAT;
    }
    *why = "in the format, $ needs a number from 0 to the number of components";
    err = try_template(mem, rule->format, MIN(rule->components, 9), false);
    rule->has_filter = err == ERR_OK && span_cut_prefix(rest, "(");
    if (rule->has_filter) {
        *why = "the filter lacks its closing )";
        err = split(rest, ')', &part) ? pattern_compile(&rule->filter, mem, part, why) : ERR_FORMAT;
    }
    rule->substitutes = err == ERR_OK && span_cut_prefix(rest, "s/");
    return rule->substitutes ? parse_substitution(mem, rest, rule, why) : err;
}

static enum err parse_rules(struct sasl_rules *rules, struct span rest, struct text *why)
{
    if (!utf8_is_valid(rest)) {
        text_str(why, "the rules are not valid UTF-8");
        return ERR_FORMAT;
    }
    for (rest = text_trim(rest); rest.len > 0; rest = text_trim(rest)) {
        struct span start = span_make(rest.at, MIN(rest.len, 60));
        const char *cause = "";
        enum err err;

        if (!mem_reserve(rules->mem, &rules->at, &rules->room, rules->count, sizeof(*rules->at))) {
            return ERR_MEMORY;
        }
        err = parse_rule(rules->mem, &rest, &rules->at[rules->count++], &cause);
        if (err != ERR_OK) {
            text_format(why, "rule %u, which begins with \"", rules->count);
            text_quoted(why, start);
            text_format(why, "\", cannot be interpreted: %s", cause);
            return err;
        }
    }
    return ERR_OK;
}

enum err sasl_rules_parse(struct mem *mem, struct span text, struct sasl_rules **rules,
                          struct text *why)
{
    struct sasl_rules *made = mem_get_zero(mem, sizeof(*made));
    enum err err;

    if (made == NULL) {
        return ERR_MEMORY;
    }
    made->mem = mem;
    err = parse_rules(made, text, why);
    if (err != ERR_OK) {
        sasl_rules_drop(made);
        return err;
    }
    *rules = made;
    return ERR_OK;
}

void sasl_rules_drop(struct sasl_rules *rules)
{
    if (rules == NULL) {
        return;
    }
    for (uint32_t i = 0; i < rules->count; i++) {
        pattern_drop(&rules->at[i].filter);
        pattern_drop(&rules->at[i].from);
    }
    mem_put(rules->mem, rules->at, rules->room * sizeof(*rules->at));
    mem_put(rules->mem, rules, sizeof(*rules));
}

/* -- mapping -- */

/* Control characters and line terminators would need the special cases of Java's . and $. A
 * backslash escapes a separator in a principal, so the components would be split wrongly. */
static bool is_plain(struct span text)
{
    if (text.len > RULES_TEXT_MAX || !utf8_is_valid(text)) {
        return false;
    }
    for (uint32_t at = 0; at < text.len;) {
        uint32_t c = pattern_next_character(text, &at);

        if (c < ' ' || c == '\\' || (c >= 0x7f && c < 0xa0) || c == 0x2028 || c == 0x2029) {
            return false;
        }
    }
    return true;
}

/* $0 is the realm, $1 the service or user, and $2 the host. */
static bool split_principal(struct span principal, struct parameters *parts)
{
    struct span name;

    if (!is_plain(principal) || !split(&principal, '@', &name)) {
        return false;
    }
    parts->at[0] = principal;
    parts->last = split(&name, '/', &parts->at[1]) ? 2 : 1;
    parts->at[parts->last] = name;
    return !has(name, '/') && !has(principal, '/') && !has(principal, '@');
}

static enum err put_replacement(const struct rule *rule, const struct pattern_search *search,
                                struct bytes *out)
{
    struct parameters groups = {.last = rule->from.group_count, .is_replacement = true};

    for (size_t i = 0; i <= groups.last; i++) {
        const uint32_t *bounds = &search->bounds[2 * i];

        if (bounds[1] != PATTERN_NOWHERE) {
            groups.at[i] = span_make(search->text.at + bounds[0], bounds[1] - bounds[0]);
        }
    }
    return fill_in(rule->to, &groups, out);
}

/* Java's replaceFirst and replaceAll. After an empty match, the search skips a character. */
static enum err substitute(const struct rule *rule, struct pattern_search *search,
                           struct bytes *out)
{
    const struct span text = search->text;
    uint32_t copied = 0;
    enum err err;

    search->whole = false;
    while ((err = pattern_find(&rule->from, search)) == ERR_OK) {
        bool empty = search->bounds[0] == search->bounds[1];

        bytes_raw(out, text.at + copied, search->bounds[0] - copied);
        copied = search->bounds[1];
        err = put_replacement(rule, search, out);
        if (err != ERR_OK || !rule->repeats || (empty && copied == text.len)) {
            break;
        }
        search->from = copied;
        if (empty) {
            (void)pattern_next_character(text, &search->from);
        }
    }
    bytes_raw(out, text.at + copied, text.len - copied);
    return err == ERR_MISSING ? ERR_OK : err;
}

/* Returns ERR_MISSING if the rule does not apply. */
static enum err apply(const struct rule *rule, const struct parameters *parts, uint32_t *steps,
                      struct bytes *out)
{
    struct pattern_search search = {.whole = true, .steps = *steps};
    struct bytes base;
    enum err err;

    if (rule->components != parts->last) {
        return ERR_MISSING;
    }
    bytes_init(&base, out->mem);
    err = fill_in(rule->format, parts, &base);
    search.text = base.len > 0 ? bytes_span(&base) : span_text("");
    if (err == ERR_OK && rule->has_filter) {
        err = pattern_find(&rule->filter, &search);
    }
    if (err == ERR_OK && rule->substitutes) {
        err = substitute(rule, &search, out);
    } else if (err == ERR_OK) {
        bytes_raw(out, base.at, base.len);
    }
    *steps = search.steps;
    bytes_drop(&base);
    return err;
}

static enum err shorten(const struct sasl_rules *rules, const struct parameters *parts,
                        struct span default_realm, struct bytes *out)
{
    uint32_t steps = SASL_RULES_STEPS;
    enum err err = ERR_MISSING;

    for (uint32_t i = 0; i < rules->count && err == ERR_MISSING; i++) {
        if (!rules->at[i].is_default) {
            err = apply(&rules->at[i], parts, &steps, out);
        } else if (default_realm.len > 0 && span_equal(default_realm, parts->at[0])) {
            bytes_raw(out, parts->at[1].at, parts->at[1].len);
            err = ERR_OK;
        }
    }
    return out->failed ? ERR_MEMORY : err;
}

static enum err map_principal(const struct sasl_rules *rules, const struct sasl_mapping *mapping,
                              struct bytes *out, const char **why)
{
    struct parameters parts = {.is_replacement = false};
    enum err err;

    if (!split_principal(mapping->principal, &parts)) {
        *why = "it is not name@REALM or name/host@REALM without special characters";
        return ERR_FORMAT;
    }
    err = shorten(rules, &parts, mapping->default_realm, out);
    if (err == ERR_MISSING ||
        (err == ERR_OK && (has(bytes_span(out), '/') || has(bytes_span(out), '@')))) {
        bytes_clear(out);
        bytes_raw(out, mapping->principal.at, mapping->principal.len);
        return ERR_OK;
    }
    if (err != ERR_OK) {
        *why = "the rules need too many steps, or give too long a name";
        return err;
    }
    if (out->len == 0) {
        *why = "the first rule that applies gives a name that is empty";
        return ERR_FORMAT;
    }
    if (parts.last == 2 && !mapping->drop_host) {
        bytes_u8(out, '/');
        bytes_raw(out, parts.at[2].at, parts.at[2].len);
    }
    if (!mapping->drop_realm) {
        bytes_u8(out, '@');
        bytes_raw(out, parts.at[0].at, parts.at[0].len);
    }
    return ERR_OK;
}

enum err sasl_rules_map(const struct sasl_rules *rules, const struct sasl_mapping *mapping,
                        struct bytes *out, const char **why)
{
    enum err err = ERR_OK;

    if (has(mapping->principal, '@')) {
        err = map_principal(rules, mapping, out, why);
    } else {
        bytes_raw(out, mapping->principal.at, mapping->principal.len);
    }
    if (err == ERR_MEMORY || out->failed) {
        *why = "out of memory";
        return ERR_MEMORY;
    }
    if (err == ERR_OK && out->len > SASL_NAME_MAX) {
        *why = "the name has more than 1024 bytes";
        return ERR_LONG;
    }
    return err;
}
