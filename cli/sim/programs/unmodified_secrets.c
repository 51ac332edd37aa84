/* unmodified_secrets.c - the entry `{secrets} = FOLDER`, and the placeholder {secret:NAME} for the
 * content of a file in that folder. A programs file can thus be committed and saved as it is. */
#include "cli/sim/programs/unmodified.h"

#include "command/command.h"
#include "command/files.h"
#include "sim/support/masks.h"

#include <dirent.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

#define PLACEHOLDER  "{secret:"
#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."
#define PATH_BYTES   (PATH_MAX + NAME_MAX + 2)

static char *folder;

const char *unmodified_secrets_folder(void)
{
    return folder;
}

/* Like the shell's $(cat FILE), this drops the line end that an editor or `echo` has added. */
static bool read_value(struct span name, struct cli_text *value)
{
    char path[PATH_BYTES];
    struct stat status;

    snprintf(path, sizeof(path), "%s/%.*s", folder, (int)name.len, (const char *)name.at);
    if (stat(path, &status) != 0 || !S_ISREG(status.st_mode) || !cli_read(path, value)) {
        return false;
    }
    value->len -= value->len > 0 && value->at[value->len - 1] == '\n' ? 1 : 0;
    return true;
}

/* With the password "postgres", reports must still name the host of that name. */
static bool is_name_of_entry(struct span value, const char *entries)
{
    for (const char *line = entries; *line != 0; line += strcspn(line, "\n"), line += *line != 0) {
        if (span_equal(span_make(line, strcspn(line, " \t.:=\n")), value)) {
            return true;
        }
    }
    return false;
}

static bool declare(const char *name, const char *entries)
{
    struct cli_text file;
    bool good = true;

    if (name[0] != '.' && read_value(span_text(name), &file)) {
        const struct span value = span_make(file.at, file.len);

        good = is_name_of_entry(value, entries) || masks_add(name, value);
        free(file.at);
    }
    return good;
}

bool unmodified_take_secrets(const char *place, const char *path, const char *entries)
{
    DIR *files = opendir(path);
    bool good;

    if (files == NULL) {
        fprintf(cli_message(),
                "%s: cannot read the folder %s; create it, which `make images` does in a project "
                "of `sim new --compose`\n",
                place, path);
        return false;
    }
    free(folder);
    folder = strdup(path);
    good = folder != NULL;
    for (const struct dirent *file; good && (file = readdir(files)) != NULL;) {
        good = declare(file->d_name, entries);
    }
    closedir(files);
    if (!good) {
        cli_error(place, "out of memory");
    }
    return good;
}

/* No part of a value may be taken for a placeholder later. */
static bool put_value(const char *place, struct span name, FILE *out)
{
    struct cli_text value;

    if (!read_value(name, &value)) {
        fprintf(cli_message(),
                "%s: the secret %.*s is missing; write its value into a file of that name in %s\n",
                place, (int)name.len, (const char *)name.at, folder);
        return false;
    }
    for (size_t at = 0; at < value.len; at++) {
        if (value.at[at] == '{') {
            fputs(PROGRAM_BRACE, out);
        } else {
            fputc(value.at[at], out);
        }
    }
    free(value.at);
    return true;
}

static bool put_filled(const char *place, const char *text, FILE *out)
{
    for (const char *at; (at = strstr(text, PLACEHOLDER)) != NULL;) {
        const char *name = at + strlen(PLACEHOLDER);
        const size_t len = strspn(name, NAME_LETTERS);

        if (len == 0 || name[len] != '}') {
            cli_error(place, "expected {secret:NAME}, with letters, digits and _-. in the name");
            return false;
        }
        fprintf(out, "%.*s", (int)(at - text), text);
        if (!put_value(place, span_make(name, len), out)) {
            return false;
        }
        text = name + len + 1;
    }
    fputs(text, out);
    return true;
}

/* ${secret:-word} is the shell's. */
bool unmodified_fill_secrets(const char *place, char **word)
{
    const char *first = strstr(*word, PLACEHOLDER);
    char *filled = NULL;
    size_t size;
    FILE *out;
    bool good;

    if (first == NULL || (folder == NULL && first > *word && first[-1] == '$')) {
        return true;
    }
    if (folder == NULL) {
        cli_error(place, "{secret:NAME} needs a line `{secrets} = FOLDER` before it "
                         "(docs/your-system/servers.md)");
        return false;
    }
    out = open_memstream(&filled, &size);
    good = out != NULL && put_filled(place, *word, out);
    if (out == NULL || fclose(out) != 0) {
        cli_error(place, "out of memory");
        good = false;
    }
    free(good ? *word : filled);
    *word = good ? filled : *word;
    return good;
}
