/* disk_file.c - file effects as system calls. */
#define _GNU_SOURCE
#include "base/ensure.h"
#include "base/minmax.h"
#include "live/disk.h"
#include "live/os/owner.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* Start writeback of a snapshot after this many bytes, so that its final sync is short. */
#define DISK_PUSH_BYTES (8u << 20)
/* Temporary files grow under load, and an fsync of the log waits for the writeback in progress. */
#define DISK_SCRATCH_PUSH_BYTES (256u << 10)

enum err disk_err(int number)
{
    switch (number) {
    case 0:
        return ERR_OK;
    case ENOENT:
        return ERR_MISSING;
    case ENOSPC:
    case EDQUOT:
        return ERR_NO_SPACE;
    case EEXIST:
        return ERR_EXISTS;
    default:
        return ERR_IO;
    }
}

static int disk_sync_directory(const char *path)
{
    char directory[DISK_PATH_MAX];
    char *slash;
    int fd;
    int number;

    snprintf(directory, sizeof directory, "%s", path);
    slash = strrchr(directory, '/');
    ENSURE(slash != NULL);
    *slash = '\0';
    fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return errno;
    }
    number = fsync(fd) == 0 ? 0 : errno;
    close(fd);
    return number;
}

static bool disk_is_empty(const char *path)
{
    DIR *stream = opendir(path);
    uint32_t count = 0;

    if (stream == NULL) {
        return false;
    }
    while (count <= 2 && readdir(stream) != NULL) {
        count++;
    }
    closedir(stream);
    return count <= 2;
}

/* Sync all parent directories on the same file system, because a script or a killed start may have
 * just created any of them. One that the server may not read cannot be synced, and is skipped. */
static int disk_sync_parents(const char *path)
{
    char up[2 * DISK_PATH_MAX];
    struct stat below;
    struct stat above;
    int number = stat(path, &below) == 0 ? 0 : errno;
    size_t len = (size_t)snprintf(up, sizeof up, "%s", path);

    for (; number == 0 && len + sizeof "/.." <= sizeof up; len += strlen("/..")) {
        int fd;

        memcpy(up + len, "/..", sizeof "/..");
        if (stat(up, &above) != 0 || above.st_dev != below.st_dev || above.st_ino == below.st_ino) {
            break;
        }
        below = above;
        fd = open(up, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        if (fd >= 0) {
            number = fsync(fd) == 0 || errno == EINVAL || errno == EROFS ? 0 : errno;
            close(fd);
        }
    }
    return number;
}

enum err disk_make_directory(const char *path)
{
    char part[DISK_PATH_MAX];

    snprintf(part, sizeof part, "%s", path);
    for (char *at = part + 1;; at++) {
        if (*at == '/' || *at == '\0') {
            const char end = *at;
            /* Other programs keep files in the parents, such as the PID file. */
            const unsigned mode = end == '\0' ? OWNER_DIRECTORY_MODE : 0775;

            *at = '\0';
            if (owner_make_directory(part, mode) != 0 && errno != EEXIST) {
                return disk_err(errno);
            }
            *at = end;
            if (end == '\0') {
                break;
            }
        }
    }
    errno = disk_is_empty(path) ? disk_sync_parents(path) : 0;
    return disk_err(errno);
}

static int disk_write_all(int fd, const uint8_t *at, size_t len, uint64_t offset)
{
    while (len > 0) {
        ssize_t written = pwrite(fd, at, len, (off_t)offset);
        if (written < 0 && errno == EINTR) {
            continue;
        }
        if (written < 0) {
            return errno;
        }
        at += written;
        len -= (size_t)written;
        offset += (uint64_t)written;
    }
    return 0;
}

int disk_write(int fd, struct span bytes, uint64_t offset)
{
    return disk_write_all(fd, bytes.at, bytes.len, offset);
}

int disk_replace(const char *path, const char *model, struct span bytes)
{
    char scratch[DISK_PATH_MAX + 8];
    int fd;
    int number;

    snprintf(scratch, sizeof scratch, "%s.tmp", path);
    fd = owner_create_like(scratch, model == NULL || access(path, F_OK) == 0 ? path : model);
    if (fd < 0) {
        return errno;
    }
    number = disk_write_all(fd, bytes.at, bytes.len, 0);
    if (number == 0 && fsync(fd) != 0) {
        number = errno;
    }
    close(fd);
    if (number == 0 && rename(scratch, path) != 0) {
        number = errno;
    }
    if (number != 0) {
        (void)unlink(scratch);
    }
    return number == 0 ? disk_sync_directory(path) : number;
}

/* ---- open files ---- */

/* Let a preallocated log end with zeros again, after a truncation or a crash. Errors are ignored,
 * because only other programs need the zeros, and a full disk must not prevent a recovery. */
static void disk_end_log(const struct disk_lane *lane, int fd)
{
    static const uint8_t zeros[DISK_END_BYTES];
    uint8_t last[DISK_END_BYTES];
    off_t size = lane->prealloc > 0 ? lseek(fd, 0, SEEK_END) : 0;

    if (size >= DISK_END_BYTES &&
        pread(fd, last, sizeof last, size - DISK_END_BYTES) == (ssize_t)sizeof last &&
        memcmp(last, zeros, sizeof last) != 0) {
        int ignored = ftruncate(fd, size + DISK_END_BYTES);
        (void)ignored;
    }
}

static void disk_close(struct disk_open *open)
{
    if (open->fd >= 0) {
        if (open->padded > open->end + DISK_END_BYTES && open->end > 0) {
            /* Remove the padding. If that fails, readers skip it. */
            int ignored = ftruncate(open->fd, (off_t)(open->end + DISK_END_BYTES));
            (void)ignored;
        }
        close(open->fd);
    }
    *open = (struct disk_open){.fd = -1};
}

void disk_forget(struct disk_lane *lane)
{
    for (uint32_t i = 0; i < lane->open_count; i++) {
        disk_close(&lane->open[i]);
    }
    free(lane->stage);
    lane->stage = NULL;
}

static void disk_forget_path(struct disk_lane *lane, const char *path)
{
    for (uint32_t i = 0; i < lane->open_count; i++) {
        if (lane->open[i].fd >= 0 && strcmp(lane->open[i].path, path) == 0) {
            disk_close(&lane->open[i]);
        }
    }
}

/* The open file; if necessary it is opened, and the least recently used one closed. NULL: see
 * errno. */
static struct disk_open *disk_open(struct disk_lane *lane, const char *path)
{
    struct disk_open *file = &lane->open[0];

    lane->turn += 1;
    for (uint32_t i = 0; i < lane->open_count; i++) {
        struct disk_open *other = &lane->open[i];

        if (other->fd >= 0 && strcmp(other->path, path) == 0) {
            other->used = lane->turn;
            return other;
        }
        if (other->used < file->used) {
            file = other;
        }
    }
    disk_close(file);
    file->fd = owner_open(path, O_RDWR, OWNER_FILE_MODE);
    if (file->fd < 0) {
        return NULL;
    }
    snprintf(file->path, sizeof file->path, "%s", path);
    file->new_entry = true;
    file->used = lane->turn;
    return file;
}

/* Write zeros up to `to`: later appends then do not change the file's size or blocks, so their
 * syncs write no metadata. Errors are ignored: then the log simply grows. */
static void disk_write_zeros(struct disk_open *open, uint64_t to)
{
    /* Not const, which would store it in the program file. */
    alignas(DISK_BLOCK) static uint8_t zeros[65536];
    uint64_t from = MAX(open->padded, open->end);

    if (open->direct) { /* whole blocks; `padded` is past the block that contains the end */
        from -= from % DISK_BLOCK;
        to += DISK_BLOCK - to % DISK_BLOCK;
    }
    while (from < to) {
        size_t part = to - from < sizeof zeros ? (size_t)(to - from) : sizeof zeros;
        if (disk_write_all(open->fd, zeros, part, from) != 0) {
            return;
        }
        from += part;
        open->padded = from;
    }
}

/* Do not pad after long appends, which occur under load: the zeros would double the bytes written,
 * and the metadata is small in comparison. */
void disk_pad(struct disk_lane *lane)
{
    struct disk_open *open = &lane->open[0];
    uint64_t chunk = MIN(lane->prealloc, DISK_PAD_BYTES);

    if (open->fd >= 0 && open->end > 0 && open->last_len <= DISK_PAD_FOR && chunk > 0 &&
        open->padded < open->end + chunk / 2) {
        disk_write_zeros(open, open->end + chunk);
    }
}

/* A file system without a size, such as ramfs, reports no blocks at all. */
static bool disk_has_room(int fd, uint64_t bytes)
{
    struct statvfs status;

    return fstatvfs(fd, &status) != 0 || status.f_blocks == 0 ||
           (uint64_t)status.f_bavail * status.f_frsize >= bytes;
}

static int disk_append(struct disk_lane *lane, const struct disk_job *job)
{
    struct disk_open *open = disk_open(lane, job->path);
    int number;

    if (open == NULL) {
        return errno;
    }
    if (job->keep_free > 0 && !disk_has_room(open->fd, job->keep_free + job->len)) {
        return ENOSPC;
    }
    number = disk_write_log(lane, open, job);
    if (number != 0) {
        /* A part of the write may have replaced the zeros, and the process may stop before it
         * repairs the log. */
        if (lane->prealloc > 0 && ftruncate(open->fd, (off_t)job->offset) == 0) {
            disk_end_log(lane, open->fd);
            open->padded = 0;
        }
        return number;
    }
    open->end = job->offset + job->len;
    open->last_len = job->len;
    if (lane->prealloc == 0) {
        open->unwritten += job->len;
        if (open->unwritten >=
            (job->dir == DISK_SCRATCH ? DISK_SCRATCH_PUSH_BYTES : DISK_PUSH_BYTES)) {
            sync_file_range(open->fd, (off_t)(open->end - open->unwritten), (off_t)open->unwritten,
                            SYNC_FILE_RANGE_WRITE);
            open->unwritten = 0;
        }
    }
    return 0;
}

static int disk_sync(struct disk_lane *lane, const struct disk_job *job)
{
    struct disk_open *open = disk_open(lane, job->path);
    int number = 0;

    if (open == NULL) {
        return errno;
    }
    if (open->end == 0) { /* a recovery syncs the newest log without appending to it */
        disk_end_log(lane, open->fd);
    }
    if (fdatasync(open->fd) != 0) {
        number = errno;
    } else if (open->new_entry) {
        number = disk_sync_directory(job->path);
        open->new_entry = number != 0;
    }
    if (number != 0) {
        disk_close(open);
    }
    return number;
}

static int disk_read(struct disk_job *job)
{
    int fd = open(job->path, O_RDONLY | O_CLOEXEC);
    size_t got = 0;
    int number = 0;

    if (fd < 0) {
        return errno;
    }
    while (got < job->size) {
        ssize_t part = pread(fd, job->bytes + got, job->size - got, (off_t)(job->offset + got));
        if (part < 0 && errno == EINTR) {
            continue;
        }
        if (part < 0) {
            number = errno;
            break;
        }
        if (part == 0) {
            break;
        }
        got += (size_t)part;
    }
    close(fd);
    job->len = got;
    return number;
}

static int disk_truncate(struct disk_lane *lane, const struct disk_job *job)
{
    int fd;
    int number = 0;

    disk_forget_path(lane, job->path);
    fd = owner_open(job->path, O_RDWR, OWNER_FILE_MODE);
    if (fd < 0) {
        return errno;
    }
    if (ftruncate(fd, (off_t)job->size) != 0) {
        number = errno;
    } else {
        disk_end_log(lane, fd);
        number = fsync(fd) == 0 ? 0 : errno;
    }
    close(fd);
    return number == 0 ? disk_sync_directory(job->path) : number;
}

int disk_do(struct disk_lane *lane, struct disk_job *job)
{
    switch (job->kind) {
    case FX_APPEND:
        return disk_append(lane, job);
    case FX_SYNC:
        return disk_sync(lane, job);
    case FX_READ:
        return disk_read(job);
    case FX_TRUNCATE:
        return disk_truncate(lane, job);
    case FX_REPLACE: /* see disk_release */
        disk_forget_path(lane, job->path);
        return 0;
    case FX_RENAME:
        disk_forget_path(lane, job->path);
        disk_forget_path(lane, job->to);
        return rename(job->path, job->to) == 0 ? disk_sync_directory(job->to) : errno;
    case FX_REMOVE:
        disk_forget_path(lane, job->path);
        if (unlink(job->path) != 0 && errno != ENOENT) {
            return errno;
        }
        return job->more || job->dir == DISK_SCRATCH ? 0 : disk_sync_directory(job->path);
    default:
        UNREACHABLE();
    }
}
