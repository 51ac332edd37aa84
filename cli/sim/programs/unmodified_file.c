/* unmodified_file.c - reads the file of --programs, whose entries are values of --program.
 *
 *     NAME = VALUE
 *         further lines of the value
 *     NAME := "the exact value"
 *     accept-unsupported = FEATURE, FEATURE
 *     {secrets} = FOLDER
 *     {here} := "the folder of the entries below" */
#include "cli/sim/programs/unmodified.h"

#include "base/array.h"
#include "base/minmax.h"
#include "command/command.h"
#include "command/files.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#define FILE_BYTES 1000000u
#define BLANKS     " \t"

struct reading {
    struct unmodified_source source;
    char folder[PATH_MAX], here[2 * PATH_MAX];
    char *rest; /* NULL at the end */
    uint32_t line_number;
};

static char *take_line(struct reading *reading)
{
    char *line = strsep(&reading->rest, "\n");
    size_t len = strlen(line);

    if (len > 0 && line[len - 1] == '\r') {
        line[len - 1] = 0;
    }
    reading->line_number++;
    return line;
}

/* Also skips the comments before it that are not indented. */
static bool next_is_indented(struct reading *reading)
{
    while (reading->rest != NULL && reading->rest[0] == '#') {
        (void)take_line(reading);
    }
    return reading->rest != NULL && strchr(BLANKS "\r\n", reading->rest[0]) != NULL;
}

/* One line of a command, without a comment, and without a backslash that continues it. */
static void put_words(FILE *out, const char *line, char *quote)
{
    struct span words = span_make(line, 0);

    for (const char *at = line; *at != 0; at++, words.len++) {
        if (*quote == 0 && *at == '#' && (at == line || strchr(BLANKS, at[-1]) != NULL)) {
            break;
        }
        if (*at == *quote) {
            *quote = 0;
        } else if (*quote == 0 && (*at == '"' || *at == '\'')) {
            *quote = *at;
        }
    }
    words = text_trim(words);
    words.len -= words.len > 0 && words.at[words.len - 1] == '\\' ? 1 : 0;
    fprintf(out, "%.*s ", (int)words.len, (const char *)words.at);
}

/* The lines lose the indentation of the first one. Empty lines at both ends are left out. */
static void put_text(FILE *out, struct reading *reading)
{
    size_t indent = 0;
    uint32_t empty = 0;

    fputc('\n', out);
    while (next_is_indented(reading)) {
        const char *line = take_line(reading);
        size_t own = strspn(line, BLANKS);

        if (line[own] == 0) {
            empty += indent > 0 ? 1 : 0;
            continue;
        }
        for (; empty > 0; empty--) {
            fputc('\n', out);
        }
        indent = indent == 0 ? own : indent;
        fprintf(out, "%s\n", line + MIN(own, indent));
    }
}

/* Returns false if a quote is left open. */
static bool put_entry(FILE *out, struct reading *reading, struct span name, const char *value)
{
    char quote = 0;

    fprintf(out, "%.*s=", (int)name.len, (const char *)name.at);
    put_words(out, value, &quote);
    if (name.len > 5 && memcmp(name.at + name.len - 5, ".file", 5) == 0) {
        put_text(out, reading);
    }
    while (next_is_indented(reading)) {
        put_words(out, take_line(reading), &quote);
    }
    return quote == 0;
}

/* Replace a text in quotes by its value. Returns false if it has another form. */
static bool unquote(char *text)
{
    const char *at = text + strspn(text, BLANKS);
    uint64_t byte;

    if (*at++ != '"') {
        return false;
    }
    while (*at != 0 && *at != '"') {
        if (*at != '\\') {
            *text++ = *at++;
        } else if (at[1] != 0 && strchr("n\\\"", at[1]) != NULL) {
            *text++ = (char)(at[1] == 'n' ? '\n' : at[1]);
            at += 2;
        } else if (at[1] == 'x' && strnlen(at, 4) == 4 &&
                   text_parse_hex(span_make(at + 2, 2), &byte) == ERR_OK && byte != 0) {
            *text++ = (char)byte;
            at += 4;
        } else {
            return false;
        }
    }
    *text = 0;
    return *at == '"' && strchr("#", at[1 + strspn(at + 1, BLANKS)]) != NULL;
}

/* The absolute path at the end of a way from the file's folder. That folder has no links, and the
 * other one need not exist. */
static void follow(const struct reading *reading, char *way, char path[2 * PATH_MAX])
{
    struct text here;

    text_init(&here, path, 2 * (size_t)PATH_MAX);
    text_str(&here, way[0] == '/' || reading->folder[1] == 0 ? "" : reading->folder);
    for (const char *name; (name = strsep(&way, "/")) != NULL;) {
        if (strcmp(name, "..") == 0) {
            while (here.len > 0 && here.at[--here.len] != '/') {
            }
        } else if (name[0] != 0 && strcmp(name, ".") != 0) {
            text_format(&here, "/%s", name);
        }
    }
    here.at[here.len] = 0;
    text_str(&here, here.len == 0 ? "/" : "");
}

static void move_here(struct reading *reading, char *way)
{
    reading->source.here = way[0] == 0 ? NULL : reading->here;
    follow(reading, way, reading->here);
}

static bool take_secrets(const struct reading *reading, const char *place, char *way)
{
    char path[2 * PATH_MAX];

    follow(reading, way + (strncmp(way, "{here}/", 7) == 0 ? 7 : 0), path);
    return unmodified_take_secrets(place, path, reading->rest == NULL ? "" : reading->rest);
}

/* The line begins with a name of `len` bytes, and becomes the binding. */
static bool take_exact(struct reading *reading, const char *place, char *line, size_t len)
{
    char *value = strchr(line, '=') + 1;
    struct unmodified_source source = reading->source;

    if (!unquote(value)) {
        cli_error(place, "expected a text in double quotes after :=, in which a backslash begins "
                         "\\n, \\\\, \\\" or \\xHH (docs/your-system/servers.md)");
        return false;
    }
    if (span_is(span_make(line, len), "{here}")) {
        move_here(reading, value);
        return true;
    }
    if (span_is(span_make(line, len), "{secrets}")) {
        return take_secrets(reading, place, value);
    }
    memmove(line + len, value - 1, strlen(value) + 2);
    source.place = place;
    return unmodified_take(&source, line);
}

static struct span strip_quotes(struct span name)
{
    const bool is_quoted =
        name.len > 1 && strchr("'\"", name.at[0]) != NULL && name.at[name.len - 1] == name.at[0];

    return is_quoted ? span_make(name.at + 1, name.len - 2) : name;
}

/* The warning puts a name with blanks in quotes, which a user may copy. */
static bool take_accepted(const char *place, char *names)
{
    bool good = true;

    // NOLINTNEXTLINE(clang-analyzer-unix.Malloc): unmodified_accept keeps each copy
    for (const char *item; good && (item = strsep(&names, ",")) != NULL;) {
        const struct span name = strip_quotes(text_trim(span_text(item)));
        char *copy = strndup((const char *)name.at, name.len);

        good = unmodified_accept(place, copy);
        if (!good) {
            free(copy);
        }
    }
    return good;
}

/* These come from web pages and word processors, and look like ordinary spaces or line ends. */
static void name_odd_space(const char *place, const char *line)
{
    static const char *const odd[][2] = {
        {"\r", "a carriage return without a line feed"},
        {"\f", "a form feed"},
        {"\v", "a vertical tab"},
        {"\xc2\x85", "a next-line character (U+0085)"},
        {"\u00a0", "a no-break space (U+00A0)"},
        {"\u2002", "an en space (U+2002)"},
        {"\u2003", "an em space (U+2003)"},
        {"\u2009", "a thin space (U+2009)"},
        {"\u200b", "a zero-width space (U+200B)"},
        {"\u2028", "a line separator (U+2028)"},
        {"\u2029", "a paragraph separator (U+2029)"},
        {"\u202f", "a narrow no-break space (U+202F)"},
        {"\u3000", "an ideographic space (U+3000)"},
        {"\ufeff", "a byte order mark (U+FEFF)"},
    };
    const char *end = line + strcspn(line, "\n");

    for (uint32_t i = 0; i < ARRAY_COUNT(odd); i++) {
        const char *found = strstr(line, odd[i][0]);

        if (found != NULL && found < end) {
            fprintf(cli_message(),
                    "%s: note: the text has %s, which separates neither words nor lines; retype "
                    "it\n",
                    place, odd[i][1]);
        }
    }
}

/* `binding` is NAME=VALUE, with a name of `len` bytes. */
static bool take_binding(const struct reading *reading, char *binding, size_t len)
{
    const struct span name = span_make(binding, len);
    char *value = binding + len + 1;

    if (span_is(name, "accept-unsupported")) {
        return take_accepted(reading->source.place, value);
    }
    if (span_is(name, "{secrets}")) {
        const struct span way = strip_quotes(text_trim(span_text(value)));

        value += way.at - (const uint8_t *)value;
        value[way.len] = 0;
        return take_secrets(reading, reading->source.place, value);
    }
    return unmodified_take(&reading->source, binding);
}

static bool take_entry(struct reading *reading, char *line)
{
    const size_t len = strcspn(line, BLANKS ":=");
    const char *sign = line + len + strspn(line + len, BLANKS);
    char place[PATH_MAX + 16];
    char *binding = NULL;
    size_t size;
    FILE *out;
    bool good;

    snprintf(place, sizeof(place), "%s:%u", reading->source.file, reading->line_number);
    if (len > 0 && strncmp(sign, ":=", 2) == 0) {
        return take_exact(reading, place, line, len);
    }
    if (len == 0 || *sign != '=') {
        cli_error(place, "expected NAME = COMMAND at the start of the line; indent only the lines "
                         "that continue a command or a file (docs/your-system/servers.md)");
        name_odd_space(place, line);
        return false;
    }
    out = open_memstream(&binding, &size);
    good = out != NULL && put_entry(out, reading, span_make(line, len), sign + 1);
    if (out == NULL || fclose(out) != 0) {
        cli_error(place, "out of memory");
        good = false;
    } else if (!good) {
        cli_error(place, "a quote is not closed");
    }
    reading->source.place = place;
    if (good) {
        name_odd_space(place, binding);
        good = take_binding(reading, binding, len);
    }
    reading->source.place = NULL;
    free(binding);
    return good;
}

/* The command of a host may come before its root. */
static bool mentions_root(const char *text)
{
    for (const char *line = text; *line != 0; line += strcspn(line, "\n"), line += *line != 0) {
        const size_t len = strcspn(line, BLANKS ":=#\n");

        if (len > 5 && strncmp(line + len - 5, ".root", 5) == 0 &&
            strncmp(line, "action.", 7) != 0) {
            return true;
        }
    }
    return false;
}

static bool take_entries(struct reading *reading)
{
    const char *start = reading->rest;
    uint32_t count = 0;

    if (strchr(start, '\n') == NULL) { /* the line ends of classic Mac OS */
        for (char *at = reading->rest; (at = strchr(at, '\r')) != NULL;) {
            *at = '\n';
        }
    }
    if (mentions_root(start) && !unmodified_expect_roots(reading->source.file)) {
        return false;
    }
    while (reading->rest != NULL) {
        char *line = take_line(reading);
        const char first = line[strspn(line, BLANKS)];

        if (first != 0 && first != '#') {
            count++;
            if (!take_entry(reading, line)) {
                return false;
            }
        }
    }
    if (count == 0) {
        cli_error(reading->source.file,
                  "the file has no line NAME = COMMAND (docs/your-system/servers.md)");
        name_odd_space(reading->source.file, start);
    }
    return count > 0;
}

/* The folder as the user has named it, so a link to the file keeps its own neighbours. */
bool unmodified_find_folder(const char *path, char *here)
{
    const char *slash = strrchr(path, '/');
    char folder[PATH_MAX];

    snprintf(folder, sizeof(folder), "%.*s.", slash == NULL ? 0 : (int)(slash - path + 1), path);
    return realpath(folder, here) != NULL;
}

bool unmodified_read_file(const char *path)
{
    struct reading reading = {.source = {.file = path, .here = reading.folder}};
    struct cli_text file;
    char *text = NULL;
    bool good;

    if (!cli_read_text(path, &file)) {
        return false;
    }
    if (file.len > FILE_BYTES || (file.len > 0 && memchr(file.at, 0, file.len) != NULL)) {
        cli_error(path, "expected a text file of at most 1 MB with lines NAME = COMMAND; to run "
                        "a program, use --program NAME=COMMAND");
    } else if (!unmodified_find_folder(path, reading.folder) ||
               (text = strndup(file.len == 0 ? "" : file.at, file.len)) == NULL) {
        cli_error(path, "cannot find the folder of this file");
    }
    reading.rest = text;
    good = text != NULL && take_entries(&reading);
    free(text);
    free(file.at);
    return good;
}
