#include "command/files.h"

#include "base/encoding.h"
#include "base/mem.h"
#include "command/command.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

static bool is_too_large(const struct cli_text *text)
{
    return text->len > (64u << 20) && (cli_program.may_be_longer == NULL ||
                                       !cli_program.may_be_longer(span_make(text->at, text->len)));
}

bool cli_read(const char *path, struct cli_text *text)
{
    bool is_stdin = strcmp(path, "-") == 0;
    FILE *file = is_stdin ? stdin : fopen(path, "rb");
    size_t capacity = 0;
    bool good;

    *text = (struct cli_text){0};
    if (file == NULL) {
        cli_error(path, strerror(errno));
        return false;
    }
    for (;;) {
        size_t count;

        if (text->len == capacity) {
            char *grown =
                is_too_large(text) ? NULL : realloc(text->at, capacity == 0 ? 8192 : capacity * 2);

            if (grown == NULL) {
                free(text->at);
                cli_error(path, "the file is too large");
                text->at = NULL;
                good = false;
                goto done;
            }
            text->at = grown;
            capacity = capacity == 0 ? 8192 : capacity * 2;
        }
        // NOLINTNEXTLINE(clang-analyzer-unix.Stream): EOF is sticky, and an error discards the text
        count = fread(text->at + text->len, 1, capacity - text->len, file);
        if (count == 0) {
            break;
        }
        text->len += count;
    }
    good = ferror(file) == 0;
    if (!good) {
        cli_error(path, strerror(errno));
        free(text->at);
        text->at = NULL;
    }
done:
    if (!is_stdin) {
        fclose(file);
    }
    return good;
}

bool cli_read_text(const char *path, struct cli_text *text)
{
    struct mem_heap heap;
    struct bytes buffer;
    struct span plain;
    enum err err;

    if (!cli_read(path, text)) {
        return false;
    }
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&buffer, &heap.mem);
    plain = span_make(text->at, text->len);
    err = encoding_plain(&plain, &buffer);
    if (err != ERR_OK) {
        cli_error(path, err == ERR_FORMAT ? ENCODING_WHY : err_text(err));
        free(text->at);
        text->at = NULL;
    } else if (buffer.len == 0) {
        text->len = plain.len;
        if (plain.len > 0) {
            memmove(text->at, plain.at, plain.len);
        }
    } else {
        free(text->at);
        *text = (struct cli_text){.at = malloc(buffer.len), .len = buffer.len};
        if (text->at == NULL) {
            cli_error(path, err_text(ERR_MEMORY));
            err = ERR_MEMORY;
        } else {
            memcpy(text->at, buffer.at, buffer.len);
        }
    }
    bytes_drop(&buffer);
    return err == ERR_OK;
}

bool cli_write(const char *path, struct span bytes)
{
    FILE *file = fopen(path, "wb");
    bool good;

    if (file == NULL) {
        cli_error(path, strerror(errno));
        return false;
    }
    good = fwrite(bytes.at, 1, bytes.len, file) == bytes.len;
    good = fclose(file) == 0 && good;
    if (!good) {
        cli_error(path, strerror(errno));
    }
    return good;
}

bool cli_replace(const char *path, struct span bytes)
{
    struct stat status;
    const bool exists = lstat(path, &status) == 0;
    char draft[PATH_MAX];
    bool good;
    int fd;

    if ((exists && (!S_ISREG(status.st_mode) || access(path, W_OK) != 0)) ||
        snprintf(draft, sizeof(draft), "%s.%d.tmp", path, (int)getpid()) >= PATH_MAX) {
        return false;
    }
    fd =
        open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, exists ? status.st_mode & 0777 : 0666);
    if (fd < 0) {
        return false;
    }
    good = cli_write_all(fd, bytes);
    good = close(fd) == 0 && good && rename(draft, path) == 0;
    if (!good) {
        const int error = errno;

        (void)unlink(draft);
        errno = error;
    }
    return good;
}

bool cli_write_whole(const char *path, struct span bytes)
{
    struct stat status;

    errno = 0;
    if (cli_replace(path, bytes)) {
        return true;
    }
    /* Writing in place would destroy the old content, and then fail too. */
    // NOLINTNEXTLINE(clang-analyzer-unix.Errno): glibc keeps the 0 if no call has failed
    if (errno == ENOSPC || errno == EDQUOT || errno == EFBIG || errno == EIO) {
        cli_error(path, strerror(errno));
        return false;
    }
    if (cli_write(path, bytes)) {
        return true;
    }
    if (stat(path, &status) == 0 && S_ISREG(status.st_mode) && access(path, W_OK) == 0) {
        (void)!truncate(path, 0);
    }
    return false;
}

bool cli_write_all(int fd, struct span bytes)
{
    for (size_t done = 0; done < bytes.len;) {
        ssize_t part = write(fd, bytes.at + done, bytes.len - done);

        if (part < 0 && errno != EINTR) {
            return false;
        }
        done += part > 0 ? (size_t)part : 0;
    }
    return true;
}

static bool refuse_output(const char *path, const char *where, const char *why)
{
    fprintf(cli_message(), "%s: cannot be written: %s%s\n", path, where, why);
    return false;
}

/* Is there free space on the file system of `place`? Only root may use the reserved blocks. */
static bool has_space(const char *place)
{
    struct statvfs disk;

    return statvfs(place, &disk) != 0 || disk.f_blocks == 0 ||
           (geteuid() == 0 ? disk.f_bfree : disk.f_bavail) > 0;
}

/* May this user create files in `directory`, and does its file system have free space? */
static bool can_make_in(const char *path, const char *directory)
{
    struct stat status;

    if (stat(directory, &status) != 0) {
        return refuse_output(path, directory,
                             errno == ENOENT ? " does not exist; create that directory first"
                                             : " is not accessible to this user");
    }
    if (!S_ISDIR(status.st_mode)) {
        return refuse_output(path, directory, " is not a directory");
    }
    if (faccessat(AT_FDCWD, directory, W_OK | X_OK, AT_EACCESS) != 0) {
        return refuse_output(path, directory,
                             errno == EROFS
                                 ? " is on a read-only file system"
                                 : " is not writable by this user; choose another directory");
    }
    return has_space(directory) || refuse_output(path, "", "the disk is full");
}

bool cli_can_write(const char *path)
{
    const char *slash = strrchr(path, '/');
    struct stat status;
    char *directory;
    bool good;

    if (path[0] == '\0') {
        return refuse_output("\"\"", "", "the file name is empty");
    }
    if (stat(path, &status) == 0) {
        if (S_ISDIR(status.st_mode)) {
            return refuse_output(path, "", "it is a directory; specify a file name");
        }
        if (faccessat(AT_FDCWD, path, W_OK, AT_EACCESS) != 0) {
            return refuse_output(path, "", strerror(errno));
        }
        return !S_ISREG(status.st_mode) || status.st_size > 0 || has_space(path) ||
               refuse_output(path, "", "the disk is full");
    }
    directory =
        slash == NULL ? strdup(".") : strndup(path, slash == path ? 1 : (size_t)(slash - path));
    good = directory != NULL && can_make_in(path, directory);
    free(directory);
    return good;
}

bool cli_can_fill(const char *directory)
{
    if (mkdir(directory, 0777) != 0 && errno != EEXIST) {
        int error = errno;

        return cli_can_write(directory) && refuse_output(directory, "", strerror(error));
    }
    return can_make_in(directory, directory);
}

#define FIRST_LINE_BYTES 4096u

bool cli_first_line(const char *path, char *buffer, int size)
{
    FILE *file = fopen(path, "r");
    char start[FIRST_LINE_BYTES];
    struct mem_heap heap;
    struct bytes plain;
    struct span text;
    size_t len;
    enum err err;

    if (file == NULL) {
        return false;
    }
    text = span_make(start, fread(start, 1, sizeof start, file));
    fclose(file);
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&plain, &heap.mem);
    err = encoding_plain(&text, &plain);
    if (err == ERR_OK) {
        len = text.len < (size_t)size ? text.len : (size_t)size - 1;
        if (len > 0) {
            memcpy(buffer, text.at, len);
        }
        buffer[len] = '\0';
        buffer[strcspn(buffer, "\r\n")] = '\0';
    }
    bytes_drop(&plain);
    errno = err == ERR_OK ? 0 : EILSEQ;
    return err == ERR_OK;
}
