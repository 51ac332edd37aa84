/* file_calls.c - seeded random sequences of file calls, for Linux and for the simulator.
 *
 * usage: file_calls FOLDER FIRST COUNT [links] [extents] [verbose]
 *
 * Each sequence runs in a new folder, and prints a hash of all results. Then, and instead after a
 * restart, the program prints a hash of each folder's tree. A line of input makes it call sync.
 * `links` adds hard and symbolic links, and `extents` what only ext4 and XFS have. */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define STEPS     40
#define SLOTS     4
#define DATA_MAX  12288
#define OLD_TIMES 100000 /* seconds: a time below this one was set by a call */
#define CALLS_MAX 512

static uint64_t state, hash;
static bool links, extents, verbose;
static int slots[SLOTS], folder;
static _Alignas(4096) char data[DATA_MAX + 1];
static struct {
    const char *name;
    bool succeeded, failed;
} calls[CALLS_MAX];

static long below(long count)
{
    state = state * 6364136223846793005u + 1442695040888963407u;
    return (long)((state >> 33) % (uint64_t)count);
}

/* The compiler may evaluate arguments in any order, but both runs use the same executable. */
#define ONE_OF(...) \
    ((const long[]){__VA_ARGS__})[below(sizeof((const long[]){__VA_ARGS__}) / sizeof(long))]

static void note(const char *what, long value)
{
    hash = (hash ^ (uint64_t)value) * 0x100000001b3u + (hash >> 40);
    if (verbose) {
        printf("%s: %ld\n", what, value);
    }
}

static void note_bytes(const char *bytes, long len)
{
    uint64_t sum = 0;

    for (long i = 0; i < len; i++) {
        sum = sum * 31 + (uint8_t)bytes[i];
    }
    note("bytes", (long)(sum >> 1));
}

static long call(const char *name, long number, const long args[6])
{
    long result = syscall(number, args[0], args[1], args[2], args[3], args[4], args[5]);

    result = result == -1 ? -errno : result;
    calls[number].name = name;
    calls[number].succeeded |= result >= 0;
    calls[number].failed |= result < 0;
    note(name, number == SYS_mmap && result > 0 ? 1 : result);
    return result;
}
#define CALL(name, ...) call(#name, SYS_##name, (const long[6]){__VA_ARGS__})

/* ---- arguments ---- */

static long path(void)
{
    static const char *const usual[] = {"a",   "b",   "c",   "d",   "e",
                                        "d/a", "d/b", "d/e", "e/a", "d/e/a"};
    static const char *const odd[] = {"",    "a/",     "d/",  "d/.",    "./b",   "d//a",
                                      "a/.", "d/../c", "x/y", "x/../a", "d/e/.."};
    static char too_long[300];
    const char *chosen = usual[below(sizeof(usual) / sizeof(*usual))];

    if (below(8) == 0) {
        chosen = odd[below(sizeof(odd) / sizeof(*odd))];
    } else if (below(100) == 0) {
        chosen = memset(too_long, 'n', sizeof(too_long) - 1);
    } else if (below(100) == 0) {
        return 1;
    }
    if (verbose) {
        printf("path \"%.20s\"\n", chosen);
    }
    return (long)chosen;
}

static long descriptor(void)
{
    return below(15) == 0 ? 99 : slots[below(SLOTS)];
}

static long base(void)
{
    return below(6) == 0 ? descriptor() : ONE_OF(AT_FDCWD, folder);
}

static long size(void)
{
    return below(2) == 0 ? ONE_OF(0, 1, 512, 1024, 4096, 8192) : below(ONE_OF(20, 6000, DATA_MAX));
}

static long offset(void)
{
    return below(30) == 0 ? -1 : size();
}

/* The owner keeps all permissions, so that the tree can be read by any user. */
static long mode(void)
{
    return 0700 | below(0100);
}

static long owner(void)
{
    return geteuid() == 0 ? ONE_OF(-1, 0, 7, 1234) : -1;
}

/* Zeros and repeated bytes are special for the simulated disk. */
static long fill(void)
{
    long zeros_from = below(2) == 0 ? size() : DATA_MAX;

    memset(data, (int)ONE_OF(0, 'x', 'x', 'y', 'z'), sizeof(data));
    data[below(600)] = (char)below(256);
    memset(data + zeros_from, 0, (size_t)(DATA_MAX - zeros_from));
    return (long)data;
}

static long open_flags(void)
{
    return ONE_OF(O_RDONLY, O_WRONLY, O_RDWR, O_RDWR, O_RDWR) |
           ONE_OF(0, O_CREAT, O_CREAT, O_CREAT | O_EXCL, O_CREAT | O_TRUNC, O_TRUNC) |
           (below(3) == 0 ? ONE_OF(O_APPEND, O_DSYNC, O_DIRECTORY, O_NOFOLLOW, O_PATH) : 0);
}

/* ---- calls ---- */

static void keep(long opened)
{
    long slot = below(SLOTS);

    if (opened >= 0) {
        close(slots[slot]);
        slots[slot] = (int)opened;
    }
}

static void call_names(void)
{
    switch (below(links ? 19 : 15)) {
    case 0:
    case 1:
    case 2:
        keep(CALL(open, path(), open_flags(), mode()));
        break;
    case 3:
    case 4:
        keep(CALL(openat, base(), path(), open_flags(), mode()));
        break;
    case 5:
        keep(below(2) == 0 ? CALL(creat, path(), mode()) : CALL(open, path(), O_RDONLY));
        break;
    case 6:
        CALL(mkdir, path(), mode());
        break;
    case 7:
        CALL(mkdirat, base(), path(), mode());
        break;
    case 8:
        CALL(unlink, path());
        break;
    case 9:
        CALL(rmdir, path());
        break;
    case 10:
        CALL(unlinkat, base(), path(), ONE_OF(0, 0, AT_REMOVEDIR, AT_REMOVEDIR, 1));
        break;
    case 11:
    case 12:
        CALL(rename, path(), path());
        break;
    case 13:
        CALL(renameat, base(), path(), base(), path());
        break;
    case 14:
        CALL(renameat2, base(), path(), base(), path(), ONE_OF(0, RENAME_NOREPLACE, 64));
        break;
    case 15:
        CALL(link, path(), path());
        break;
    case 16:
        CALL(linkat, base(), path(), base(), path(), ONE_OF(0, AT_SYMLINK_FOLLOW));
        break;
    case 17:
        CALL(symlink, (long)"a", path());
        break;
    default:
        CALL(symlinkat, (long)"e", base(), path());
    }
}

/* File systems differ in whether these calls change the time when they change nothing else. */
static void forget_time(long result, int file)
{
    if (result == 0) {
        futimens(file, NULL);
    }
}

static bool is_file(long file)
{
    struct stat status;

    return fstat((int)file, &status) != 0 || S_ISREG(status.st_mode);
}

static void call_space(long file)
{
    const long punch = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    const long zero = extents ? FALLOC_FL_ZERO_RANGE : 0;
    long name;

    switch (below(3)) {
    case 0:
        CALL(ftruncate, file, offset());
        break;
    case 1:
        name = path();
        if (CALL(truncate, name, offset()) == 0) {
            utimensat(AT_FDCWD, (const char *)name, NULL, 0);
        }
        break;
    default:
        forget_time(
            CALL(fallocate, file,
                 ONE_OF(0, 0, FALLOC_FL_KEEP_SIZE, punch, FALLOC_FL_PUNCH_HOLE, zero, 1 << 20),
                 offset(), offset()),
            (int)file);
    }
}

static void call_mapping(long file)
{
    long at = CALL(mmap, 0, 4096, PROT_READ, MAP_SHARED, file, ONE_OF(0, 0, 0, 1));

    if (at > 0) {
        CALL(msync, at + ONE_OF(0, 0, 1), 4096, ONE_OF(MS_SYNC, MS_ASYNC, MS_SYNC | MS_ASYNC));
        if ((fcntl((int)file, F_GETFL) & O_ACCMODE) == O_RDONLY) {
            CALL(mprotect, at, 4096, ONE_OF(PROT_READ, PROT_READ | PROT_WRITE));
            CALL(madvise, at, 4096, ONE_OF(MADV_NORMAL, MADV_REMOVE));
        }
        munmap((void *)at, 4096);
    }
}

/* File systems differ in whether an unaligned read at the end or in a hole fails. */
static void call_direct(long file)
{
    int flags = fcntl((int)file, F_GETFL);
    long at = ONE_OF(0, 4096, 4096, 100);

    if (extents && (flags & O_APPEND) == 0 && CALL(fcntl, file, F_SETFL, O_DIRECT) == 0) {
        if (CALL(pwrite64, file, fill(), ONE_OF(4096, 8192, 100), at) > 0) {
            CALL(pread64, file, (long)data, ONE_OF(4096, 100), at);
        }
        forget_time(CALL(fcntl, file, F_SETFL, 0), (int)file); /* ext4 sets it before it fails */
    }
}

static void call_content(void)
{
    const struct iovec parts[2] = {{data, (size_t)size() / 2}, {data + 7, (size_t)size() / 2}};
    long file = descriptor();

    switch (below(is_file(file) ? 18 : 7)) {
    case 0:
        CALL(fsync, file);
        break;
    case 1:
        CALL(fdatasync, file);
        break;
    case 2:
        note_bytes(data, CALL(read, file, (long)data, size()));
        break;
    case 3:
    case 4:
        /* `links` is for /tmp. A write with a bad address can extend a file of a tmpfs. */
        CALL(write, file, below(40) == 0 && !links ? 1 : fill(), size());
        forget_time(errno == EFAULT ? 0 : -1, (int)file);
        break;
    case 5:
    case 6:
        call_space(file);
        break;
    case 7:
    case 8:
    case 9:
        CALL(pwrite64, file, fill(), size(), offset());
        break;
    case 10:
        fill();
        below(2) == 0 ? CALL(writev, file, (long)parts, 2)
                      : CALL(pwritev, file, (long)parts, 2, offset());
        break;
    case 11:
        note_bytes(data, CALL(pread64, file, (long)data, size(), offset()));
        break;
    case 12:
        below(2) == 0 ? CALL(readv, file, (long)parts, 2)
                      : CALL(preadv, file, (long)parts, 2, offset());
        break;
    case 13:
        CALL(lseek, file, offset(), ONE_OF(SEEK_SET, SEEK_CUR, SEEK_END));
        break;
    case 14:
        CALL(fcntl, file, F_SETFL, ONE_OF(0, O_APPEND));
        break;
    case 15:
        CALL(sync_file_range, file, offset(), size(), ONE_OF(0, SYNC_FILE_RANGE_WRITE, 64));
        CALL(fadvise64, file, 0, size(), ONE_OF(POSIX_FADV_NORMAL, POSIX_FADV_RANDOM));
        CALL(readahead, file, 0, size());
        break;
    case 16:
        call_mapping(file);
        file = CALL(open, path(), O_RDONLY);
        call_mapping(file);
        close((int)file);
        break;
    default:
        call_direct(file);
    }
}

static void note_status(long result, const struct stat *status)
{
    if (result == 0) {
        note("mode", status->st_mode);
        note("owner", status->st_uid * 65536L + status->st_gid);
        note("size", S_ISDIR(status->st_mode) ? 0 : status->st_size);
        note("names", S_ISDIR(status->st_mode) ? 0 : (long)status->st_nlink);
        note("time", status->st_mtime < OLD_TIMES
                         ? status->st_mtime * 1000000000 + status->st_mtim.tv_nsec
                         : -1);
    }
}

static void call_times(void)
{
    const long times[4] = {below(OLD_TIMES), ONE_OF(0, 5, UTIME_OMIT), below(OLD_TIMES) - 100,
                           ONE_OF(0, 7, 999999, UTIME_OMIT, UTIME_NOW, -1)};
    const long at = below(8) == 0 ? 0 : (long)times;

    switch (below(5)) {
    case 0:
        CALL(utime, path(), at);
        break;
    case 1:
        CALL(utimes, path(), at);
        break;
    case 2:
        CALL(futimesat, base(), path(), at);
        break;
    case 3:
        CALL(utimensat, base(), path(), at, ONE_OF(0, AT_SYMLINK_NOFOLLOW, 1));
        break;
    default:
        CALL(utimensat, descriptor(), 0, at, 0);
    }
}

static void call_status(void)
{
    const long flags = ONE_OF(0, 0, AT_SYMLINK_NOFOLLOW, AT_EMPTY_PATH, 1);
    struct statfs system;
    struct stat status;

    switch (below(13)) {
    case 0:
        note_status(below(2) == 0 ? CALL(stat, path(), (long)&status)
                                  : CALL(lstat, path(), (long)&status),
                    &status);
        break;
    case 1:
        note_status(CALL(fstat, descriptor(), (long)&status), &status);
        break;
    case 2:
        note_status(CALL(newfstatat, base(), path(), (long)&status, flags), &status);
        break;
    case 3:
        below(2) == 0 ? CALL(statfs, path(), (long)&system)
                      : CALL(fstatfs, descriptor(), (long)&system);
        break;
    case 4:
        below(2) == 0 ? CALL(chmod, path(), mode()) : CALL(fchmod, descriptor(), mode());
        break;
    case 5:
        CALL(fchmodat, base(), path(), mode());
        break;
    case 6:
        below(2) == 0 ? CALL(chown, path(), owner(), owner())
                      : CALL(lchown, path(), owner(), owner());
        break;
    case 7:
        below(2) == 0 ? CALL(fchown, descriptor(), owner(), owner())
                      : CALL(fchownat, base(), path(), owner(), owner(), flags);
        break;
    case 8: {
        long listed = CALL(open, ONE_OF((long)".", (long)"d", path()), O_RDONLY);

        below(2) == 0 ? CALL(getdents, listed, (long)data, ONE_OF(DATA_MAX, 1))
                      : CALL(getdents64, listed, (long)data, ONE_OF(DATA_MAX, 1));
        close((int)listed);
        break;
    }
    default:
        call_times();
    }
}

static void run_sequence(const char *name, long number)
{
    state = (uint64_t)number * 0x9e3779b97f4a7c15u;
    hash = 0;
    if (mkdir(name, 0755) != 0 || chdir(name) != 0 || (below(4) > 0 && mkdir("d", 0755) != 0)) {
        exit(2);
    }
    folder = open(".", O_RDONLY);
    for (int i = 0; i < SLOTS; i++) {
        slots[i] = open(i % 2 == 0 ? "a" : "b", O_RDWR | O_CREAT, 0744);
    }
    for (int step = 0; step < STEPS; step++) {
        static void (*const groups[])(void) = {call_names, call_names, call_content, call_content,
                                               call_status};

        errno = 0;
        groups[below(sizeof(groups) / sizeof(*groups))]();
    }
    printf("calls %ld %016llx\n", number, (unsigned long long)hash);
    for (int i = 0; i < SLOTS; i++) {
        close(slots[i]);
    }
    if (close(folder) != 0 || chdir("..") != 0) {
        exit(2);
    }
}

/* ---- trees ---- */

/* `own` gets what may differ from Linux, but not after a restart. */
static void note_tree(const char *name, uint64_t listed_number, uint64_t *own)
{
    struct dirent **entries;
    struct stat status = {0};
    long len;
    int count;

    if (verbose) {
        printf("file %s\n", name);
    }
    note_bytes(name, (long)strlen(name));
    note_status(lstat(name, &status), &status);
    note("the entry has its number", listed_number == 0 || listed_number == status.st_ino);
    *own = *own * 31 + status.st_ino + (uint64_t)status.st_blocks * 1000003;
    for (const struct timespec *time = &status.st_atim; time <= &status.st_ctim; time++) {
        *own = *own * 31 + (uint64_t)time->tv_sec * 1000000000 + (uint64_t)time->tv_nsec;
    }
    if (S_ISREG(status.st_mode)) {
        int file = open(name, O_RDONLY);

        while ((len = read(file, data, DATA_MAX)) > 0) {
            note_bytes(data, len);
        }
        close(file);
    }
    count = S_ISDIR(status.st_mode) ? scandir(name, &entries, NULL, alphasort) : -1;
    for (int i = 0; i < count; i++) {
        char inner[1024];

        snprintf(inner, sizeof(inner), "%s/%s", name, entries[i]->d_name);
        if (entries[i]->d_name[0] != '.') {
            note_tree(inner, entries[i]->d_ino, own);
        }
        free(entries[i]);
    }
    free(count < 0 ? NULL : entries);
}

int main(int argc, char **argv)
{
    const long first = atol(argv[2]);
    const long end = first + atol(argv[3]);
    uint64_t own = 0;
    char name[24];
    bool restarted;

    for (int i = 4; i < argc; i++) {
        links |= strcmp(argv[i], "links") == 0;
        extents |= strcmp(argv[i], "extents") == 0;
        verbose |= strcmp(argv[i], "verbose") == 0;
    }
    umask(022);
    if (chdir(argv[1]) != 0) {
        return 2;
    }
    restarted = mkdir("started", 0755) != 0;
    folder = open(".", O_RDONLY);
    if (fsync(folder) != 0 || close(folder) != 0) {
        return 2;
    }
    CALL(syncfs, 99);
    for (long number = first; number < end && !restarted; number++) {
        snprintf(name, sizeof(name), "%ld", number);
        run_sequence(name, number);
    }
    for (long number = first; number < end; number++) {
        snprintf(name, sizeof(name), "%ld", number);
        hash = 0;
        note_tree(name, 0, &own);
        printf("tree %ld %016llx\n", number, (unsigned long long)hash);
    }
    for (int i = 0; i < CALLS_MAX && !restarted; i++) {
        if (calls[i].name != NULL) {
            printf("made %s%s%s\n", calls[i].name, calls[i].succeeded ? " success" : "",
                   calls[i].failed ? " error" : "");
        }
    }
    printf("own %016llx\n", (unsigned long long)own);
    while (fflush(stdout) == 0 && getchar() != EOF) {
        sync();
    }
    return 0;
}
