#include "sim/finding/file/names.h"

#include "base/array.h"
#include "base/ensure.h"
#include "command/command.h"
#include "command/files.h"
#include "sim/load/saved.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NAME_MAX_BYTES 47u
#define PATH_BYTES     (FILE_STEM_BYTES + 32u)

static const char *const endings[] = {
    ".scn",  SAVED_REPORTED_ENDING, ".programs",  ".depends", ".log",
    ".html", "-world.scn",          "-world.html"};

/* Characters of the name other than letters and digits become dashes. */
struct file_name file_name_of(const char *name, const char *id)
{
    struct file_name result = {};
    struct text text;

    text_init(&text, result.at, sizeof(result.at));
    for (size_t at = 0; name[at] != 0 && at < NAME_MAX_BYTES; at++) {
        const char c = name[at];

        if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')) {
            text_char(&text, c);
        } else {
            text_char(&text, '-');
        }
    }
    text_format(&text, "-%s", id);
    ENSURE(!text.cut);
    return result;
}

/* False if it is too long. */
static bool put_stem(const struct file_claim *claim, uint32_t nth, char *stem)
{
    struct text text;

    text_init(&text, stem, FILE_STEM_BYTES);
    text_format(&text, "%s/%s", claim->directory, claim->name.at);
    if (nth > 1 || claim->name.is_numbered) {
        text_format(&text, "-%u", nth);
    }
    return !text.cut;
}

static bool is_taken(const char *stem)
{
    char path[PATH_BYTES];
    struct stat status;

    for (size_t i = 0; i < ARRAY_COUNT(endings); i++) {
        snprintf(path, sizeof(path), "%s%s", stem, endings[i]);
        if (lstat(path, &status) == 0) {
            return true;
        }
    }
    return false;
}

static bool has_text(const char *path, struct span text)
{
    struct cli_text file = {0};
    struct stat status;
    const bool has = stat(path, &status) == 0 && S_ISREG(status.st_mode) &&
                     (uint64_t)status.st_size == text.len && cli_read(path, &file) &&
                     span_equal(span_make(file.at, file.len), text);

    free(file.at);
    return has;
}

/* Another search may save into the same folder at the same time. Returns 0 or an errno. */
static int create(const char *path, struct span text)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    int error;

    if (fd < 0) {
        return errno;
    }
    error = cli_write_all(fd, text) ? 0 : errno;
    error = close(fd) != 0 && error == 0 ? errno : error;
    if (error != 0) {
        (void)unlink(path); /* a part of a world might pass */
    }
    return error;
}

enum file_claimed file_claim(const struct file_claim *claim, char stem[FILE_STEM_BYTES])
{
    char path[PATH_BYTES];
    int error = EEXIST;

    for (uint32_t nth = 1; error == EEXIST; nth++) {
        if (!put_stem(claim, nth, stem)) {
            cli_error(claim->directory,
                      "this name is too long; choose another directory with --save");
            return FILE_UNCLAIMED;
        }
        snprintf(path, sizeof(path), "%s%s", stem, claim->ending);
        if (has_text(path, claim->world) &&
            (claim->is_usable == NULL || claim->is_usable(claim->context, stem))) {
            return FILE_SAVED_BEFORE;
        }
        error = is_taken(stem) ? EEXIST : create(path, claim->world);
    }
    if (error != 0) {
        cli_error(path, strerror(error));
    }
    return error == 0 ? FILE_CLAIMED : FILE_UNCLAIMED;
}

void file_unclaim(const char *stem)
{
    char path[PATH_BYTES];

    for (size_t i = 0; i < ARRAY_COUNT(endings); i++) {
        snprintf(path, sizeof(path), "%s%s", stem, endings[i]);
        (void)unlink(path);
    }
}
