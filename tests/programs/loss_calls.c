/* loss_calls.c - makes the calls of a sequence, which a power loss then ends (file_systems.py).
 *
 * usage: loss_calls FOLDER CALL...
 *
 * Each CALL is one word, such as "rename a d/b". `show` prints the files on one line, and `reset`
 * replaces them with the durable initial ones. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_BYTES_MAX (1 << 17)

static char bytes[FILE_BYTES_MAX];

/* "d/a:644=x100,_20" has 100 letters and 20 zeros. */
static int show(const char *path, const struct stat *status, int kind, struct FTW *place)
{
    const int file = open(path, O_RDONLY);
    const ssize_t len = kind == FTW_F ? read(file, bytes, sizeof(bytes)) : 0;

    close(file);
    if (place->level == 0) {
        return 0;
    }
    printf(" %s%s:%o=", path + 2, kind == FTW_F ? "" : "/", status->st_mode & 0777);
    for (ssize_t at = 0, from = 0; at < len; at++) {
        if (at + 1 == len || bytes[at + 1] != bytes[at]) {
            printf("%s%c%zd", from == 0 ? "" : ",", bytes[at] == 0 ? '_' : bytes[at],
                   at + 1 - from);
            from = at + 1;
        }
    }
    return len < 0;
}

static int delete (const char *path, const struct stat *status, int kind, struct FTW *place)
{
    (void)status;
    (void)kind;
    return place->level == 0 ? 0 : remove(path);
}

static int put(const char *path, int flags, char letter, size_t len)
{
    const int file = open(path, O_WRONLY | O_CREAT | flags, 0644);

    memset(bytes, letter, len);
    return write(file, bytes, len) != (ssize_t)len || close(file) != 0;
}

static int on_file(const char *path, int (*call)(int file))
{
    const int file = open(path, O_RDONLY);

    return call(file) != 0 || close(file) != 0;
}

static int reset(void)
{
    return nftw(".", delete, 8, FTW_DEPTH) || mkdir("d", 0755) || put("a", 0, 'A', 5000) ||
           put("b", 0, 'B', 100) || put("d/a", 0, 'D', 100) || on_file(".", syncfs);
}

static int perform(const char *words, char letter)
{
    char call[16] = "";
    char path[64] = "";
    char more[64] = "";

    (void)sscanf(words, "%15s %63s %63s", call, path, more);
    if (strcmp(call, "show") == 0) {
        return printf("files") < 0 || nftw(".", show, 8, 0) || puts("") < 0 || fflush(stdout);
    }
#define CALL(name, result)         \
    if (strcmp(call, name) == 0) { \
        return result;             \
    }
    CALL("reset", reset())
    CALL("wait", pause())
    CALL("append", put(path, O_APPEND, letter, strtoul(more, NULL, 10)))
    CALL("overwrite", put(path, 0, letter, strtoul(more, NULL, 10)))
    CALL("truncate", truncate(path, strtol(more, NULL, 10)))
    CALL("rename", rename(path, more))
    CALL("link", link(path, more))
    CALL("remove", remove(path))
    CALL("mkdir", mkdir(path, 0755))
    CALL("chmod", chmod(path, 0700))
    CALL("fsync", on_file(path, fsync))
    CALL("fdatasync", on_file(path, fdatasync))
    return 1;
}

int main(int argc, char **argv)
{
    char letter = 'a';

    umask(022);
    if (argc < 2 || chdir(argv[1]) != 0) {
        return 2;
    }
    for (int i = 2; i < argc; i++) {
        if (perform(argv[i], letter) != 0) {
            perror(argv[i]);
            return 1;
        }
        letter = (char)(letter + (strchr(argv[i], ' ') != NULL));
    }
    return 0;
}
