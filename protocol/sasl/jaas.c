/* jaas.c - the syntax of a JAAS file:
 *
 *     file    = { NAME "{" { CLASS FLAG { KEY "=" VALUE } ";" } "}" ";" }
 *
 * Messages never quote the text, because a misplaced password can appear as any token. */
#include "base/encoding.h"
#include "base/text.h"
#include "protocol/sasl/jaas_parsed.h"
#include "protocol/sasl/sasl_directives.h"

#define JAAS_SECTIONS_MAX 1024u

enum token_kind {
    TOKEN_END,
    TOKEN_TEXT, /* a word or a quoted string */
    TOKEN_MARK  /* any other character */
};

struct parser {
    struct jaas *jaas;
    const struct jaas_properties *properties;
    struct jaas_error *error;
    struct span text;
    size_t at;
    uint32_t line; /* of `at` */
    enum token_kind kind;
    uint8_t mark;
    struct bytes token; /* TOKEN_TEXT, without quotes and escapes */
    uint32_t token_line, previous_line;
};

enum err jaas_refuse(struct jaas_error *error, enum err err, uint32_t line, const char *why)
{
    struct text out;

    error->line = line;
    text_init(&out, error->why, sizeof(error->why));
    text_str(&out, why);
    return err;
}

static enum err refuse(const struct parser *parser, uint32_t line, const char *why)
{
    return jaas_refuse(parser->error, ERR_FORMAT, line, why);
}

/* -- tokens -- */

/* Returns 0 at the end; the text has no NUL. */
static uint8_t peek(const struct parser *parser, size_t ahead)
{
    return parser->at + ahead < parser->text.len ? parser->text.at[parser->at + ahead] : 0;
}

static uint8_t take(struct parser *parser)
{
    uint8_t c = parser->text.at[parser->at++];

    parser->line += c == '\n' || (c == '\r' && peek(parser, 0) != '\n') ? 1 : 0;
    return c;
}

static bool ends_line(uint8_t c)
{
    return c == 0 || c == '\n' || c == '\r';
}

static enum err skip_block_comment(struct parser *parser)
{
    uint32_t line = parser->line;

    parser->at += 2;
    while (peek(parser, 0) != '*' || peek(parser, 1) != '/') {
        if (peek(parser, 0) == 0) {
            return refuse(parser, line, "this comment is not closed: add */");
        }
        (void)take(parser);
    }
    parser->at += 2;
    return ERR_OK;
}

/* Java takes a single / as the start of a comment, and so reads key=a/b as key=a. Such a value is
 * refused here. Java does not know # as a comment, but many files have it. */
static enum err skip_blanks(struct parser *parser, bool before_value)
{
    size_t from = parser->at;
    enum err err = ERR_OK;

    for (uint8_t c = peek(parser, 0); c != 0 && err == ERR_OK; c = peek(parser, 0)) {
        bool apart = !before_value && (parser->at > from || parser->kind != TOKEN_TEXT);

        if (c <= ' ') {
            (void)take(parser);
        } else if (c == 0xc2 && peek(parser, 1) == 0xa0) { /* a no-break space, from a web page */
            parser->at += 2;
        } else if (c == '/' && peek(parser, 1) == '*') {
            err = skip_block_comment(parser);
        } else if ((c == '/' && peek(parser, 1) == '/') || (apart && (c == '/' || c == '#'))) {
            while (!ends_line(peek(parser, 0))) {
                parser->at++;
            }
        } else {
            break;
        }
    }
    return err;
}

/* After the backslash: a letter as in C, up to three octal digits, or the character itself. */
static void read_escape(struct parser *parser)
{
    static const char letters[] = "abfnrtv";
    uint8_t c = take(parser);
    const char *letter = strchr(letters, c);
    uint32_t code = (uint32_t)c - '0';

    if (letter != NULL) {
        bytes_u8(&parser->token, (uint8_t)"\a\b\f\n\r\t\v"[letter - letters]);
    } else if (code < 8) {
        for (int more = code <= 3 ? 2 : 1; more > 0 && (peek(parser, 0) & 0xf8) == '0'; more--) {
            code = code * 8 + (uint32_t)(take(parser) - '0');
        }
        encoding_put(&parser->token, code);
    } else {
        bytes_u8(&parser->token, c);
    }
}

static enum err read_quoted(struct parser *parser)
{
    parser->at++;
    while (!ends_line(peek(parser, 0))) {
        uint8_t c = take(parser);

        if (c == '"') {
            return ERR_OK;
        }
        if (c == '\\' && peek(parser, 0) != 0) {
            read_escape(parser);
        } else {
            bytes_u8(&parser->token, c);
        }
    }
    return refuse(parser, parser->token_line,
                  "the closing quote is missing; inside quotes, write \\\" for \" and \\\\ for \\");
}

static bool sees_curved_quote(const struct parser *parser)
{
    return peek(parser, 0) == 0xe2 && peek(parser, 1) == 0x80 && (peek(parser, 2) & 0xf8) == 0x98;
}

static bool sees_word(const struct parser *parser)
{
    uint8_t c = peek(parser, 0);

    if (c >= 0x80) {
        return !sees_curved_quote(parser) && (c != 0xc2 || peek(parser, 1) != 0xa0);
    }
    return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || (c >= '0' && c <= '9') ||
           (c != 0 && strchr("$_-*.", c) != NULL);
}

static bool is_mark(const struct parser *parser, uint8_t mark)
{
    return parser->kind == TOKEN_MARK && parser->mark == mark;
}

static enum err advance(struct parser *parser)
{
    enum err err = skip_blanks(parser, is_mark(parser, '='));

    parser->previous_line = parser->token_line;
    parser->token_line = parser->line;
    parser->kind = TOKEN_TEXT;
    bytes_clear(&parser->token);
    if (err != ERR_OK || peek(parser, 0) == 0) {
        parser->kind = TOKEN_END;
    } else if (peek(parser, 0) == '"') {
        err = read_quoted(parser);
    } else if (peek(parser, 0) == '\'' || sees_curved_quote(parser)) {
        err = refuse(parser, parser->line, "only the straight double quote \" encloses a value");
    } else if (sees_word(parser)) {
        while (sees_word(parser)) {
            bytes_u8(&parser->token, take(parser));
        }
    } else {
        parser->kind = TOKEN_MARK;
        parser->mark = take(parser);
    }
    return parser->token.failed ? ERR_MEMORY : err;
}

/* -- values -- */

static struct jaas_text text_since(const struct jaas *jaas, size_t from)
{
    return (struct jaas_text){.at = (uint32_t)from, .len = (uint32_t)(jaas->texts.len - from)};
}

static struct jaas_text keep(struct jaas *jaas, struct span span)
{
    size_t from = jaas->texts.len;

    bytes_raw(&jaas->texts, span.at, span.len);
    return text_since(jaas, from);
}

static struct span find_property(const struct parser *parser, struct span name)
{
    const struct jaas_properties *properties = parser->properties;

    if (span_is(name, "/")) {
        return name;
    }
    return properties == NULL ? span_text("") : properties->find(properties->context, name);
}

/* Keep the token as the option's value, with each ${NAME} replaced. ${{...}} and a ${ without its
 * brace stay as they are. An unset property is an error only where the value is used, since a file
 * often has sections for other programs. Source: Java's PropertyExpander. */
static enum err keep_value(struct parser *parser, struct jaas_option *option)
{
    struct jaas *jaas = parser->jaas;
    struct span value = bytes_span(&parser->token);
    size_t from = jaas->texts.len;
    bool has_brace = true;

    for (size_t at = 0; at < value.len; at++) {
        const uint8_t *close = NULL;
        struct span part = span_make(value.at + at, 1);

        if (has_brace && value.len - at > 2 && memcmp(part.at, "${", 2) == 0 && part.at[2] != '{') {
            close = memchr(part.at, '}', value.len - at);
            has_brace = close != NULL;
        }
        if (close != NULL) {
            struct span name = span_make(part.at + 2, (size_t)(close - part.at) - 2);

            at += name.len + 2;
            part = find_property(parser, name);
            if (part.len == 0) {
                option->unset = true;
                option->value = keep(jaas, name);
                return ERR_OK;
            }
        }
        if (jaas->texts.len + part.len > JAAS_TEXT_MAX) {
            return jaas_refuse(parser->error, ERR_LONG, parser->token_line,
                               "the values have more than 262144 bytes with their properties");
        }
        (void)keep(jaas, part);
    }
    option->value = text_since(jaas, from);
    return ERR_OK;
}

/* -- grammar -- */

static bool is_flag(const struct parser *parser)
{
    struct span word = bytes_span(&parser->token);

    return parser->kind == TOKEN_TEXT &&
           (directives_is(word, "required") || directives_is(word, "requisite") ||
            directives_is(word, "sufficient") || directives_is(word, "optional"));
}

static enum err parse_option(struct parser *parser)
{
    struct jaas *jaas = parser->jaas;
    struct jaas_option option = {.key = keep(jaas, bytes_span(&parser->token)),
                                 .line = parser->token_line};
    uint32_t line_before = parser->previous_line;
    enum err err = advance(parser);

    if (err == ERR_OK && is_flag(parser)) {
        return refuse(parser, line_before, "a semicolon is missing before the next login module");
    }
    if (err == ERR_OK && !is_mark(parser, '=')) {
        return refuse(parser, option.line,
                      "expected name=\"value\"; put a name or value in double quotes if it has "
                      "other characters than letters, digits and . - _");
    }
    err = err == ERR_OK ? advance(parser) : err;
    if (err == ERR_OK && parser->kind != TOKEN_TEXT) {
        return refuse(parser, option.line, "expected a value in double quotes after =");
    }
    err = err == ERR_OK ? keep_value(parser, &option) : err;
    if (err != ERR_OK) {
        return err;
    }
    if (!mem_reserve(jaas->mem, &jaas->options, &jaas->option_room, jaas->option_count,
                     sizeof(option))) {
        return ERR_MEMORY;
    }
    jaas->options[jaas->option_count++] = option;
    return advance(parser);
}

static enum err parse_module(struct parser *parser)
{
    struct jaas *jaas = parser->jaas;
    struct jaas_module module = {.name = keep(jaas, bytes_span(&parser->token)),
                                 .line = parser->token_line,
                                 .first = jaas->option_count};
    enum err err = advance(parser);

    if (err == ERR_OK && !is_flag(parser)) {
        return refuse(parser, module.line,
                      is_mark(parser, '{')
                          ? "the previous section is not closed: add }; before this line"
                      : is_mark(parser, '=')
                          ? "an option stands where a login module must begin; only the last "
                            "option of a module has a semicolon after it"
                          : "expected required, requisite, sufficient or optional after the class "
                            "of the login module");
    }
    err = err == ERR_OK ? advance(parser) : err;
    while (err == ERR_OK && parser->kind == TOKEN_TEXT) {
        err = parse_option(parser);
    }
    if (err != ERR_OK) {
        return err;
    }
    if (parser->kind == TOKEN_END || is_mark(parser, '}')) {
        return refuse(parser, parser->previous_line,
                      "a semicolon is missing after the last option of the login module");
    }
    if (!is_mark(parser, ';')) {
        return refuse(parser, parser->token_line,
                      "unexpected character; separate options by spaces, and put a value in double "
                      "quotes if it has other characters than letters, digits and . - _");
    }
    if (!mem_reserve(jaas->mem, &jaas->modules, &jaas->module_room, jaas->module_count,
                     sizeof(module))) {
        return ERR_MEMORY;
    }
    module.count = jaas->option_count - module.first;
    jaas->modules[jaas->module_count++] = module;
    return advance(parser);
}

static enum err add_section(struct parser *parser, struct jaas_section *section)
{
    struct jaas *jaas = parser->jaas;

    if (jaas->texts.failed) {
        return ERR_MEMORY;
    }
    for (uint32_t i = 0; i < jaas->section_count; i++) {
        if (span_equal(jaas_span(jaas, jaas->sections[i].name), jaas_span(jaas, section->name))) {
            return refuse(parser, section->line,
                          "an earlier section has the same name: merge the two, or remove one");
        }
    }
    if (jaas->section_count == JAAS_SECTIONS_MAX) {
        return jaas_refuse(parser->error, ERR_LONG, section->line, "more than 1024 sections");
    }
    if (!mem_reserve(jaas->mem, &jaas->sections, &jaas->section_room, jaas->section_count,
                     sizeof(*section))) {
        return ERR_MEMORY;
    }
    section->count = jaas->module_count - section->first;
    jaas->sections[jaas->section_count++] = *section;
    return ERR_OK;
}

static enum err parse_section(struct parser *parser)
{
    struct jaas *jaas = parser->jaas;
    struct jaas_section section = {.name = keep(jaas, bytes_span(&parser->token)),
                                   .line = parser->token_line,
                                   .first = jaas->module_count};
    bool named = parser->kind == TOKEN_TEXT;
    enum err err = named ? advance(parser) : ERR_OK;

    if (err == ERR_OK && (!named || !is_mark(parser, '{'))) {
        return refuse(parser, section.line, "expected the start of a section, such as: Server {");
    }
    err = err == ERR_OK ? advance(parser) : err;
    while (err == ERR_OK && parser->kind == TOKEN_TEXT) {
        err = parse_module(parser);
    }
    if (err == ERR_OK && parser->kind == TOKEN_END) {
        return refuse(parser, section.line, "this section is not closed: add }; at its end");
    }
    if (err == ERR_OK && !is_mark(parser, '}')) {
        return refuse(parser, parser->token_line, "expected the class of a login module, or };");
    }
    err = err == ERR_OK ? advance(parser) : err;
    if (err == ERR_OK && !is_mark(parser, ';')) {
        return refuse(parser, parser->previous_line, "a semicolon is missing after }");
    }
    err = err == ERR_OK ? add_section(parser, &section) : err;
    return err == ERR_OK ? advance(parser) : err;
}

static enum err parse_file(struct parser *parser, struct bytes *buffer)
{
    enum err err;

    if (parser->text.len > JAAS_TEXT_MAX) {
        return jaas_refuse(parser->error, ERR_LONG, 0, "the file is longer than 262144 bytes");
    }
    err = encoding_plain(&parser->text, buffer);
    if (err != ERR_OK) {
        return jaas_refuse(parser->error, err, 0, "the file " ENCODING_WHY);
    }
    err = advance(parser);
    while (err == ERR_OK && parser->kind != TOKEN_END) {
        err = parse_section(parser);
    }
    return err;
}

enum err jaas_parse(struct mem *mem, struct span text, const struct jaas_properties *properties,
                    struct jaas **jaas, struct jaas_error *error)
{
    struct parser parser = {.jaas = mem_get_zero(mem, sizeof(struct jaas)),
                            .properties = properties,
                            .error = error,
                            .text = text,
                            .line = 1};
    struct bytes buffer;
    enum err err = ERR_MEMORY;

    if (parser.jaas != NULL) {
        parser.jaas->mem = mem;
        bytes_init(&parser.jaas->texts, mem);
        bytes_init(&parser.token, mem);
        bytes_init(&buffer, mem);
        err = parse_file(&parser, &buffer);
        bytes_drop(&parser.token);
        bytes_drop(&buffer);
    }
    if (err != ERR_OK) {
        jaas_drop(parser.jaas);
        return err == ERR_MEMORY ? jaas_refuse(error, err, 0, "out of memory") : err;
    }
    *jaas = parser.jaas;
    return ERR_OK;
}

void jaas_drop(struct jaas *jaas)
{
    if (jaas == NULL) {
        return;
    }
    for (uint32_t i = 0; i < jaas->section_count; i++) {
        const struct jaas_users *users = jaas->sections[i].users;

        mem_put(jaas->mem, users[0].at, users[0].room * sizeof(struct sasl_user));
        mem_put(jaas->mem, users[1].at, users[1].room * sizeof(struct sasl_user));
    }
    mem_put(jaas->mem, jaas->sections, jaas->section_room * sizeof(*jaas->sections));
    mem_put(jaas->mem, jaas->modules, jaas->module_room * sizeof(*jaas->modules));
    mem_put(jaas->mem, jaas->options, jaas->option_room * sizeof(*jaas->options));
    bytes_drop(&jaas->texts);
    mem_put(jaas->mem, jaas, sizeof(*jaas));
}
