/* boot.c - builds the process's first input, IN_BOOT, from the durable files and a seed. */
#include "base/minmax.h"
#include "base/text.h"
#include "live/loop/loop.h"
#include "live/os/owner.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* A multiple of the largest folio, which Linux drops only as a whole. */
#define LIVE_EVICT_BYTES    (2u << 20)
#define LIVE_PAGE_BYTES_MIN 4096u

struct live_files {
    struct live *live;
    struct file_view *views;
    uint32_t count, room;
};

static void live_drop_files(struct live_files *files)
{
    for (uint32_t i = 0; i < files->count; i++) {
        free((void *)(uintptr_t)files->views[i].name.at);
        free((void *)(uintptr_t)files->views[i].bytes.at);
    }
    free(files->views);
}

static bool live_complain(struct live_files *files, const char *path)
{
    int number = errno;
    char buffer[1024];

    live_log(files->live, "ERROR", "%s: %s; %s", path, strerror(number),
             owner_advice(number, path, buffer, sizeof buffer));
    return false;
}

/* The bytes of a small file. Logs why it cannot be read, and returns NULL. */
static uint8_t *live_read_file(struct live_files *files, const char *path, int fd, size_t size)
{
    uint8_t *bytes = live_need(files->live, malloc(size + 1));
    size_t done = 0;
    ssize_t part = 1;

    while (done < size && (part > 0 || (part < 0 && errno == EINTR))) {
        part = pread(fd, bytes + done, size - done, (off_t)done);
        done += part > 0 ? (size_t)part : 0;
    }
    if (done == size) {
        return bytes;
    }
    if (part < 0) {
        (void)live_complain(files, path);
    } else {
        live_log(
            files->live, "ERROR",
            "%s: the file ended after %zu of its %zu bytes; check the file system, and that no "
            "other process changes the file",
            path, done, size);
    }
    free(bytes);
    return NULL;
}

/* A file that exists but cannot be read must not count as missing: a server that started without
 * its epochs or its log would violate its guarantees. */
static bool live_add_file(struct live_files *files, enum file_dir dir, const char *directory,
                          const char *name)
{
    char path[1024];
    struct stat status;
    struct file_view view = {.dir = dir};
    int fd;

    snprintf(path, sizeof path, "%s/%s", directory, name);
    if (stat(path, &status) != 0) {
        return errno == ENOENT ? true : live_complain(files, path);
    }
    if (!S_ISREG(status.st_mode)) {
        return true;
    }
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return live_complain(files, path);
    }
    view.size = (uint64_t)status.st_size;
    view.wall_ms = (int64_t)status.st_mtim.tv_sec * 1000 + status.st_mtim.tv_nsec / 1000000;
    if (view.size <= BOOT_FILE_MAX) {
        view.bytes = span_make(live_read_file(files, path, fd, view.size), view.size);
        view.whole = true;
    }
    close(fd);
    if (view.whole && view.bytes.at == NULL) {
        return false;
    }
    if (files->count == files->room) {
        files->room = files->room == 0 ? 64 : files->room * 2;
        files->views =
            live_need(files->live, realloc(files->views, files->room * sizeof *files->views));
    }
    view.name = span_text(strdup(name));
    files->views[files->count++] = view;
    return true;
}

/* The configuration directory may also contain other programs' files. */
static bool live_wants(const struct live *live, enum file_dir dir, const char *name)
{
    const char *prefix = live->options->conf_prefix;

    return dir != DIR_CONF || (prefix != NULL && strncmp(name, prefix, strlen(prefix)) == 0);
}

/* Add options->conf_file, unless the directory listing has already added it. */
static bool live_add_conf_file(struct live_files *files)
{
    const char *path = files->live->options->conf_file;
    const char *slash = path == NULL ? NULL : strrchr(path, '/');
    const char *name = slash == NULL ? path : slash + 1;
    char directory[1024];

    if (path == NULL) {
        return true;
    }
    for (uint32_t i = 0; i < files->count; i++) {
        if (files->views[i].dir == DIR_CONF && span_is(files->views[i].name, name)) {
            return true;
        }
    }
    snprintf(directory, sizeof directory, "%.*s", slash == NULL ? 1 : (int)(slash - path + 1),
             slash == NULL ? "." : path);
    return live_add_file(files, DIR_CONF, directory, name);
}

/* Make sure that a directory of the server exists and is writable. */
static bool live_has_directory(struct live_files *files, const char *path)
{
    if (files->live->options->directories_must_exist && access(path, F_OK) != 0) {
        live_log(files->live, "ERROR",
                 "%s: %s, and datadir.autocreate=false: mount its disk, or create the directory if "
                 "this server should start without data",
                 path, strerror(errno));
        return false;
    }
    return (disk_make_directory(path) == ERR_OK && access(path, R_OK | W_OK | X_OK) == 0) ||
           live_complain(files, path);
}

/* Fills `bytes`, unless the file ends. Returns their number, or -1 with errno. */
static ssize_t live_read_part(int fd, uint8_t *bytes, off_t offset)
{
    ssize_t done = 0;
    ssize_t part = 1;

    while (done < LIVE_EVICT_BYTES && (part > 0 || (part < 0 && errno == EINTR))) {
        part = pread(fd, bytes + done, LIVE_EVICT_BYTES - (size_t)done, offset + done);
        done += MAX(part, 0);
    }
    return part < 0 ? -1 : done;
}

/* Linux would read a page that is only partly written. Zeros at the end of a log are padding. */
static bool live_rewrite_part(struct live_files *files, const char *path, uint8_t *bytes,
                              size_t len, off_t offset)
{
    const size_t page = (size_t)sysconf(_SC_PAGESIZE);
    const size_t whole = (len + page - 1) / page * page;
    const int fd = open(path, O_WRONLY | O_CLOEXEC);
    bool good;

    live_log(files->live, "WARN",
             "%s: the disk cannot read data that was in the page cache, probably after a failed "
             "fsync; writing it again",
             path);
    memset(bytes + len, 0, whole - len);
    errno = fd < 0 ? errno : ENOSPC; /* for a short write */
    good = (fd >= 0 && pwrite(fd, bytes, whole, offset) == (ssize_t)whole && fdatasync(fd) == 0) ||
           live_complain(files, path);
    if (fd >= 0) {
        close(fd);
    }
    return good;
}

/* Is any page of this part in the page cache? True if Linux does not say. */
static bool live_is_cached(int fd, off_t offset)
{
    unsigned char resident[LIVE_EVICT_BYTES / LIVE_PAGE_BYTES_MIN] = {0};
    void *map = mmap(NULL, LIVE_EVICT_BYTES, PROT_READ, MAP_SHARED, fd, offset);
    bool cached;

    if (map == MAP_FAILED) {
        return true;
    }
    cached = mincore(map, LIVE_EVICT_BYTES, resident) != 0;
    munmap(map, LIVE_EVICT_BYTES);
    for (size_t i = 0; i < sizeof resident; i++) {
        cached = cached || (resident[i] & 1) != 0;
    }
    return cached;
}

/* After a failed fsync, Linux keeps the unwritten pages readable and marks them as clean. If the
 * last process died before it could repair its log, this one must not take them for durable.
 *
 * Once dropped, they read as zeros, which is a torn write, or fail with EIO until a remount. The
 * same error can hide acknowledged data, so such pages get back the bytes that the cache had. */
static bool live_evict(struct live_files *files, const char *path)
{
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    ssize_t len = LIVE_EVICT_BYTES;
    bool good = true;
    uint8_t *cached;
    off_t size;

    if (fd < 0) {
        return true; /* the listing reports it */
    }
    cached = live_need(files->live, malloc(2 * (size_t)LIVE_EVICT_BYTES));
    size = lseek(fd, 0, SEEK_END);
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM); /* readahead would cache the next part */
    for (off_t offset = 0; good && len == LIVE_EVICT_BYTES && offset < size;
         offset += LIVE_EVICT_BYTES) {
        if (!live_is_cached(fd, offset)) {
            continue;
        }
        len = live_read_part(fd, cached, offset);
        if (len < 0 && errno == EIO) {
            live_log(files->live, "WARN",
                     "%s: a part of it cannot be read; if an fsync has failed since the file "
                     "system was mounted, mount it again or reboot",
                     path);
        }
        (void)posix_fadvise(fd, offset, len == LIVE_EVICT_BYTES ? len : 0, POSIX_FADV_DONTNEED);
        if (len > 0 && live_read_part(fd, cached + LIVE_EVICT_BYTES, offset) < 0) {
            good = live_rewrite_part(files, path, cached, (size_t)len, offset);
        }
    }
    free(cached);
    close(fd);
    return good;
}

static bool live_evict_last_log(struct live_files *files, DIR *stream, const char *directory)
{
    const char *prefix = files->live->options->log_prefix;
    const size_t len = strlen(prefix);
    uint64_t highest = 0;
    uint64_t number;
    char last[1024] = "";

    for (const struct dirent *entry; (entry = readdir(stream)) != NULL;) {
        if (strncmp(entry->d_name, prefix, len) == 0 &&
            text_parse_hex(span_text(entry->d_name + len), &number) == ERR_OK &&
            number >= highest) {
            highest = number;
            snprintf(last, sizeof last, "%s/%s", directory, entry->d_name);
        }
    }
    rewinddir(stream);
    return last[0] == 0 || live_evict(files, last);
}

/* A process that was killed may have replaced options->data_parent_file, but not synced its
 * name. */
static bool live_sync_parent(struct live_files *files, const char *directory)
{
    char path[1024];
    bool good;
    int fd;

    snprintf(path, sizeof path, "%s/%s", directory, files->live->options->data_parent_file);
    if (access(path, F_OK) != 0) {
        return true;
    }
    snprintf(path, sizeof path, "%s/..", directory);
    fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    good = (fd >= 0 && fsync(fd) == 0) || live_complain(files, path);
    if (fd >= 0) {
        close(fd);
    }
    return good;
}

static bool live_list_directory(struct live_files *files, enum file_dir dir, const char *path)
{
    DIR *stream;
    struct dirent *entry;
    bool good = true;

    if (dir != DIR_CONF &&
        (!live_has_directory(files, path) || !live_lock(files->live, dir, path))) {
        return false;
    }
    stream = opendir(path);
    if (stream == NULL) {
        return live_complain(files, path);
    }
    /* After a process crash, new directory entries may not be durable yet. */
    // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): glibc's dirfd cannot fail
    if (dir != DIR_CONF && fsync(dirfd(stream)) != 0) {
        (void)live_complain(files, path);
        closedir(stream);
        return false;
    }
    if (dir == DIR_LOG && files->live->options->log_prefix != NULL) {
        good = live_evict_last_log(files, stream, path);
    }
    while (good && (entry = readdir(stream)) != NULL) {
        good = !live_wants(files->live, dir, entry->d_name) ||
               live_add_file(files, dir, path, entry->d_name);
    }
    closedir(stream);
    if (good && dir != DIR_CONF && files->live->options->parent_file != NULL) {
        good = live_add_file(files, dir, path, files->live->options->parent_file);
    }
    if (good && dir == DIR_DATA && files->live->options->data_parent_file != NULL) {
        good = live_sync_parent(files, path) &&
               live_add_file(files, dir, path, files->live->options->data_parent_file);
    }
    return good;
}

static int live_compare(const void *a, const void *b)
{
    const struct file_view *x = a;
    const struct file_view *y = b;

    return x->dir != y->dir ? (int)x->dir - (int)y->dir : span_compare(x->name, y->name);
}

bool live_boot(struct live *live)
{
    struct live_files files = {.live = live};
    struct input in = {.kind = IN_BOOT};

    for (uint32_t dir = DIR_DATA; dir <= DIR_CONF; dir++) {
        const char *path = live_directory(live, dir);

        if (path != NULL && !live_list_directory(&files, (enum file_dir)dir, path)) {
            live_drop_files(&files);
            return false;
        }
    }
    if (!live_add_conf_file(&files)) {
        live_drop_files(&files);
        return false;
    }
    if (files.count > 0) {
        qsort(files.views, files.count, sizeof *files.views, live_compare);
    }
    in.boot.files = files.views;
    in.boot.count = files.count;
    if (uv_random(NULL, NULL, &in.boot.seed, sizeof in.boot.seed, 0, NULL) != 0) {
        in.boot.seed = uv_hrtime();
    }
    live_give(live, &in);
    live_drop_files(&files);
    return true;
}
