/* loss_calls.c - makes the calls of a sequence, which a power loss then ends (file_systems.py).
 *
 * usage: loss_calls FOLDER CALL...
 *
 * Each CALL is one word, such as "rename a d/b". `show` prints the files on one line, and `reset`
 * replaces them with the durable initial ones. After `try`, a call may fail. Each call writes
 * another letter, and `sleep` begins again with the first. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_BYTES_MAX (1 << 17)

static _Alignas(4096) char bytes[FILE_BYTES_MAX];

/* What a call such as "write a 4096 100" writes. */
struct part {
    off_t offset, len;
    char letter;
};

/* "d/a:644=x100,_20" has 100 letters and 20 zeros. */
static int show(const char *path, const struct stat *status, int kind, struct FTW *place)
{
    const int file = S_ISREG(status->st_mode) ? open(path, O_RDONLY) : -1;
    const ssize_t len = S_ISREG(status->st_mode) ? read(file, bytes, sizeof(bytes))
                        : kind == FTW_SL         ? readlink(path, bytes, sizeof(bytes))
                                                 : 0;

    close(file);
    if (place->level == 0) {
        return 0;
    }
    printf(" %s:%o:%d=", path + 2, status->st_mode, (int)status->st_uid);
    for (ssize_t at = 0, from = 0; at < len; at++) {
        if (at + 1 == len || bytes[at + 1] != bytes[at]) {
            printf("%s%c%zd", from == 0 ? "" : ",", bytes[at] == 0 ? '_' : bytes[at],
                   at + 1 - from);
            from = at + 1;
        }
    }
    return len < 0;
}

static int delete(const char *path, const struct stat *status, int kind, struct FTW *place)
{
    (void)status;
    (void)kind;
    return place->level == 0 ? 0 : remove(path);
}

static int put(const char *path, int flags, struct part part)
{
    const int file = open(path, O_WRONLY | O_CREAT | flags, 0644);

    memset(bytes, part.letter, (size_t)part.len);
    return pwrite(file, bytes, (size_t)part.len, part.offset) != part.len || close(file) != 0;
}

static int allocate(const char *path, int mode, struct part part)
{
    const int file = open(path, O_WRONLY);

    return fallocate(file, mode, part.offset, part.len) != 0 || close(file) != 0;
}

static int write_back(const char *path, struct part part)
{
    const int file = open(path, O_WRONLY);

    return sync_file_range(file, part.offset, part.len,
                           SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER) != 0 ||
           close(file) != 0;
}

/* It leaves out what is beyond the end of the file. */
static int use_mapping(const char *path, int stores, int syncs, struct part part)
{
    const int file = open(path, O_RDWR);
    const off_t length = lseek(file, 0, SEEK_END);
    const off_t page = part.offset / 4096 * 4096;
    char *map = mmap(NULL, sizeof(bytes), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);

    for (off_t at = part.offset; stores && at < part.offset + part.len && at < length; at++) {
        map[at] = part.letter;
    }
    return (syncs && msync(map + page, (size_t)(part.offset + part.len - page), MS_SYNC) != 0) ||
           munmap(map, sizeof(bytes)) != 0 || close(file) != 0;
}

static int link_unnamed(const char *path, int syncs, struct part part)
{
    const int file = open(".", O_TMPFILE | O_WRONLY, 0644);
    char link[40];

    memset(bytes, part.letter, (size_t)part.len);
    snprintf(link, sizeof(link), "/proc/self/fd/%d", file);
    return pwrite(file, bytes, (size_t)part.len, part.offset) != part.len ||
           (syncs && fsync(file) != 0) ||
           linkat(AT_FDCWD, link, AT_FDCWD, path, AT_SYMLINK_FOLLOW) != 0 || close(file) != 0;
}

static int on_file(const char *path, int (*call)(int file))
{
    const int file = open(path, O_RDONLY);

    return call(file) != 0 || close(file) != 0;
}

/* Linux may write back as a unit what one call has written, so each page gets its own call. */
static int reset(void)
{
    int failed = nftw(".", delete, 8, FTW_DEPTH | FTW_PHYS) || mkdir("d", 0755);

    for (int page = 0; page < 3; page++) {
        failed = failed || put("a", O_APPEND, (struct part){0, page < 2 ? 4096 : 1000, 'A'});
    }
    return failed || put("b", 0, (struct part){0, 100, 'B'}) ||
           put("d/a", 0, (struct part){0, 100, 'D'}) || on_file(".", syncfs);
}

static int perform(const char *words, char letter)
{
    char call[16] = "";
    char path[64] = "";
    char more[64] = "";
    struct part part = {.letter = letter};

    (void)sscanf(words, "%15s %63s %63s %ld", call, path, more, &part.len);
    part.offset = strtol(more, NULL, 10);
    if (strcmp(call, "show") == 0) {
        return printf("files") < 0 || nftw(".", show, 8, FTW_PHYS) || puts("") < 0 ||
               fflush(stdout);
    }
#define CALL(name, result)         \
    if (strcmp(call, name) == 0) { \
        return result;             \
    }
    CALL("reset", reset())
    CALL("wait", pause())
    CALL("commit", chmod(".", 0755) || on_file(".", fsync))
    CALL("sleep", usleep(200000))
    CALL("append", put(path, O_APPEND, part))
    CALL("write", put(path, 0, part))
    CALL("rewrite", put(path, O_TRUNC, part))
    CALL("dsync", put(path, O_DSYNC, part))
    CALL("osync", put(path, O_SYNC, part))
    CALL("direct", put(path, O_DIRECT, part))
    CALL("direct-dsync", put(path, O_DIRECT | O_DSYNC, part))
    CALL("allocate", allocate(path, 0, part))
    CALL("reserve", allocate(path, FALLOC_FL_KEEP_SIZE, part))
    CALL("punch", allocate(path, FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE, part))
    CALL("zero", allocate(path, FALLOC_FL_ZERO_RANGE, part))
    CALL("write-back", write_back(path, part))
    CALL("store", use_mapping(path, 1, 0, part))
    CALL("store-msync", use_mapping(path, 1, 1, part))
    CALL("msync", use_mapping(path, 0, 1, part))
    CALL("unnamed", link_unnamed(path, 0, part))
    CALL("unnamed-fsync", link_unnamed(path, 1, part))
    CALL("exchange", renameat2(AT_FDCWD, path, AT_FDCWD, more, RENAME_EXCHANGE))
    CALL("symlink", symlink("target", path))
    CALL("mkfifo", mkfifo(path, 0644))
    CALL("chown", chown(path, 1, 1))
    CALL("syncfs", on_file(path, syncfs))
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
        if (strncmp(argv[i], "try ", 4) == 0) {
            printf("%s: %s\n", argv[i], perform(argv[i] + 4, letter) == 0 ? "works" : "fails");
            fflush(stdout);
        } else if (perform(argv[i], letter) != 0) {
            perror(argv[i]);
            return 1;
        }
        letter =
            (char)(strcmp(argv[i], "sleep") == 0 ? 'a' : letter + (strchr(argv[i], ' ') != NULL));
    }
    return 0;
}
