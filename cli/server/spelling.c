#include "cli/server/spelling.h"

#include "base/text.h"
#include "base/utf8.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PATH_ROOM 4096u

/* Ways in which a non-ASCII character can be mangled. */
enum spelling {
    AS_LETTERS,  /* each of its bytes becomes a character */
    AS_MARKS,    /* each of its bytes becomes a question mark */
    AS_ONE_MARK, /* it becomes one question mark: the file was in ISO-8859-1 */
    AS_ONE_BYTE, /* it stays in ISO-8859-1 */
    SPELLING_COUNT
};

static bool holds_data(const char *path)
{
    char inner[PATH_ROOM + 16];

    snprintf(inner, sizeof inner, "%s/version-2", path);
    return access(inner, F_OK) == 0;
}

/* Is this a ZooKeeper log or snapshot (log.1a, snapshot.0)? Check the magic number, because other
 * programs number their logs too. */
static bool is_of_server(int directory, const char *name)
{
    const char *dot = strchr(name, '.');
    const char *wanted = strncmp(name, "log.", 4) == 0 ? "ZKLG" : "ZKSN";
    char magic[4] = "";
    ssize_t got;
    int file;

    if ((strncmp(name, "log.", 4) != 0 && strncmp(name, "snapshot.", 9) != 0) || dot[1] == '\0' ||
        dot[1 + strspn(dot + 1, "0123456789abcdef")] != '\0') {
        return false;
    }
    // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): glibc's dirfd cannot fail
    file = openat(directory, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file < 0) {
        return false;
    }
    got = read(file, magic, sizeof magic);
    close(file);
    return got == (ssize_t)sizeof magic && memcmp(magic, wanted, sizeof magic) == 0;
}

static bool holds_files(const char *path)
{
    DIR *directory = opendir(path);
    const struct dirent *entry = NULL;
    bool found = false;

    while (directory != NULL && !found && (entry = readdir(directory)) != NULL) {
        found = is_of_server(dirfd(directory), entry->d_name);
    }
    if (directory != NULL) {
        closedir(directory);
    }
    return found;
}

/* Report data files that are directly in `path` instead of in its version-2. */
static bool complain_inner(const char *path, char *why, size_t capacity)
{
    static const char inner[] = "version-2";
    char below[PATH_ROOM + 16];
    size_t len = strlen(path);

    snprintf(below, sizeof below, "%s/%s", path, inner);
    if (!holds_files(path) || holds_files(below)) {
        return false;
    }
    while (len > 1 && path[len - 1] == '/') {
        len--;
    }
    if (len > sizeof inner && strncmp(path + len - sizeof inner, "/version-2", sizeof inner) == 0) {
        snprintf(why, capacity, "%s is the version-2 directory itself: specify its parent, %.*s",
                 path, (int)(len - sizeof inner), path);
    } else {
        snprintf(why, capacity,
                 "%s directly contains snapshots or transaction logs: move them into %s", path,
                 below);
    }
    return true;
}

static void put_letter(struct text *out, struct span letter, enum spelling spelling)
{
    uint8_t encoded[UTF8_BYTES_MAX];
    uint32_t code;

    if (spelling == AS_ONE_BYTE && utf8_decode(letter, &code) > 0 && code <= UINT8_MAX) {
        text_char(out, (char)code);
        return;
    }
    if (spelling == AS_ONE_MARK || spelling == AS_ONE_BYTE) {
        text_char(out, '?');
        return;
    }
    for (size_t i = 0; i < letter.len; i++) {
        if (spelling == AS_LETTERS) {
            text_span(out, span_make(encoded, utf8_encode(letter.at[i], encoded)));
        } else {
            text_char(out, '?');
        }
    }
}

static void spell(const char *path, enum spelling spelling, struct text *out)
{
    struct span rest = span_text(path);

    while (rest.len > 0) {
        size_t size = text_utf8_size(rest);

        if (size < 2) {
            text_char(out, (char)rest.at[0]);
            size = 1;
        } else {
            put_letter(out, span_make(rest.at, size), spelling);
        }
        rest = span_make(rest.at + size, rest.len - size);
    }
}

bool spelling_begins_comment(const char *text)
{
    static const char *const comments[] = {"#", "!", ";", "//"};

    for (size_t i = 0; i < sizeof comments / sizeof comments[0]; i++) {
        if ((text[0] == ' ' || text[0] == '\t') &&
            strncmp(text + 1, comments[i], strlen(comments[i])) == 0) {
            return true;
        }
    }
    return false;
}

/* The directory that a value with quotes or a trailing comment was meant to name. */
static void strip(const char *path, char meant[PATH_ROOM])
{
    bool quoted = path[0] == '"' || path[0] == '\'';
    size_t len = 0;

    snprintf(meant, PATH_ROOM, "%s", path + (quoted ? 1 : 0));
    while (meant[len] != '\0' && !(quoted && meant[len] == path[0]) &&
           !spelling_begins_comment(meant + len)) {
        len++;
    }
    while (len > 0 && (meant[len - 1] == ' ' || meant[len - 1] == '\t')) {
        len--;
    }
    meant[len] = '\0';
}

bool spelling_complain(const char *path, char *why, size_t capacity)
{
    char other[PATH_ROOM];
    struct text text;

    if (complain_inner(path, why, capacity)) {
        return true;
    }
    if (holds_data(path)) {
        return false;
    }
    strip(path, other);
    if (other[0] != '\0' && holds_data(other)) {
        snprintf(why, capacity,
                 "%s contains no data, but %s does; quotes and a trailing comment are part of the "
                 "value. Remove them from the line",
                 path, other);
        return true;
    }
    for (int spelling = 0; spelling < SPELLING_COUNT; spelling++) {
        text_init(&text, other, sizeof other);
        spell(path, (enum spelling)spelling, &text);
        if (!text.cut && strcmp(other, path) != 0 && holds_data(other)) {
            snprintf(why, capacity,
                     "%s contains no data, but %s does; a server that decodes the configuration "
                     "file differently used that name. Rename the directory: mv '%s' '%s'",
                     path, other, other, path);
            return true;
        }
    }
    return false;
}
