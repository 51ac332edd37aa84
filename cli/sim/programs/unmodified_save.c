/* unmodified_save.c - writes the commands of this process as NAME.programs, beside a saved finding.
 * unmodified_file.c reads that format. */
#include "cli/sim/programs/unmodified.h"

#include "command/files.h"
#include "sim/load/saved.h"

#include <limits.h>
#include <stdlib.h>

#define HEADER "# The programs of a saved finding. `terrarium sim run` needs them as --programs.\n"

/* The way from one absolute folder to another, such as "/../../a". So a project can be moved. */
static void put_way(FILE *out, const char *from, const char *to, char quote)
{
    size_t common = 0;
    bool quoted;

    for (size_t at = 0; at == 0 || (from[at - 1] == to[at - 1] && from[at - 1] != 0); at++) {
        common = strchr("/", from[at]) != NULL && strchr("/", to[at]) != NULL ? at : common;
    }
    for (const char *at = from + common; *at != 0; at++) {
        fputs(*at == '/' && at[1] != 0 ? "/.." : "", out);
    }
    quoted = quote == 0 && strpbrk(to + common, " \t") != NULL;
    fprintf(out, quoted ? "'%s'" : "%s", to + common);
}

/* False if the format cannot express the binding. */
static bool put_binding(FILE *out, const struct unmodified_binding *binding, const char *folder)
{
    const char *value = strchr(binding->text, '=') + 1;
    const int name_len = (int)(value - 1 - binding->text);
    const bool is_file = name_len > 5 && strncmp(value - 6, ".file", 5) == 0;
    bool good = binding->here == NULL ? strstr(value, "{here}") == NULL
                                      : strpbrk(binding->here, "'\"\n") == NULL;
    char quote = is_file ? '\n' : 0;

    fprintf(out, "%.*s = ", name_len, binding->text);
    for (const char *at = value; *at != 0; at++) {
        if (binding->here != NULL && strncmp(at, "{here}", 6) == 0) {
            fputs("{here}", out);
            put_way(out, folder, binding->here, quote);
            at += 5;
        } else if (is_file) {
            fputc(*at, out);
            fputs(*at == '\n' && at[1] != 0 ? "    " : "", out);
        } else {
            /* These would begin a comment, or continue the line. */
            fprintf(out, quote == 0 && strchr("#\\", *at) != NULL ? "'%c'" : "%c", *at);
            quote = (char)(*at == quote                               ? 0
                           : quote == 0 && strchr("'\"", *at) != NULL ? *at
                                                                      : quote);
            good = good && *at != '\n' && *at != '\r';
        }
    }
    fputc('\n', out);
    return good && (is_file || quote == 0);
}

/* NULL if there can be no such file. */
static char *make_text(const char *file, char path[PATH_MAX], size_t *len)
{
    const struct unmodified_binding *binding;
    char folder[PATH_MAX];
    char *text = NULL;
    bool good =
        saved_path(file, ".programs", path, PATH_MAX) && unmodified_find_folder(path, folder);
    FILE *out = good ? open_memstream(&text, len) : NULL;

    if (out == NULL) {
        return NULL;
    }
    fputs(HEADER, out);
    for (uint32_t i = 0; good && (binding = unmodified_binding(i)) != NULL; i++) {
        good = binding->text != NULL && put_binding(out, binding, folder);
    }
    if (fclose(out) != 0 || !good) {
        free(text);
        return NULL;
    }
    return text;
}

/* Does the file begin with these bytes? `absent` is the result if there is no file. */
static bool begins_with(const char *path, struct span start, bool absent)
{
    FILE *in = fopen(path, "re");
    size_t at = 0;

    if (in == NULL) {
        return absent;
    }
    while (at < start.len && fgetc(in) == start.at[at]) {
        at++;
    }
    fclose(in);
    return at == start.len;
}

/* The user's own file may have the same name, and must stay. */
void unmodified_save_commands(const char *file)
{
    char path[PATH_MAX];
    size_t len = 0;
    char *text = make_text(file, path, &len);

    if (text != NULL && begins_with(path, span_text(HEADER), true)) {
        (void)cli_write(path, span_make(text, len));
    }
    free(text);
}

bool unmodified_has_saved_commands(const char *file)
{
    char path[PATH_MAX];
    size_t len = 0;
    char *text = make_text(file, path, &len);
    const bool has = text != NULL && begins_with(path, span_make(text, len), false);

    free(text);
    return has;
}
