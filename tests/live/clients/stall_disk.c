/* stall_disk.c - an LD_PRELOAD library that stalls a directory as fsfreeze does, without needing
 * root.
 *
 * While the file $STALL_CONTROL exists, writes and syncs block for every file whose path begins
 * with its content. If $STALL_SYNCS is set, the path of each fsync is appended to that file.
 * With $STALL_MS, only syncs block, and each for that long. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static void stall_path(int fd, char path[PATH_MAX])
{
    char link[64];
    ssize_t len;

    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    len = readlink(link, path, PATH_MAX - 1);
    path[len > 0 ? len : 0] = '\0';
}

static bool stall_lasts(int fd)
{
    const char *name = getenv("STALL_CONTROL");
    int control = name == NULL ? -1 : open(name, O_RDONLY | O_CLOEXEC);
    char prefix[PATH_MAX];
    char path[PATH_MAX];
    ssize_t len;

    if (control < 0) {
        return false;
    }
    len = read(control, prefix, sizeof prefix);
    close(control);
    stall_path(fd, path);
    return len > 0 && strncmp(path, prefix, (size_t)len) == 0;
}

static void stall(int fd)
{
    while (getenv("STALL_MS") == NULL && stall_lasts(fd)) {
        usleep(20000);
    }
}

static void stall_sync(int fd)
{
    const char *ms = getenv("STALL_MS");

    if (ms != NULL && stall_lasts(fd)) {
        usleep((useconds_t)strtoul(ms, NULL, 10) * 1000);
    }
    stall(fd);
}

ssize_t write(int fd, const void *buf, size_t n)
{
    stall(fd);
    return syscall(SYS_write, fd, buf, n);
}

ssize_t writev(int fd, const struct iovec *iovec, int count)
{
    stall(fd);
    return syscall(SYS_writev, fd, iovec, count);
}

ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset)
{
    stall(fd);
    return syscall(SYS_pwrite64, fd, buf, n, offset);
}

ssize_t pwrite64(int fd, const void *buf, size_t n, off64_t offset)
{
    return pwrite(fd, buf, n, offset);
}

int fdatasync(int fildes)
{
    stall_sync(fildes);
    return (int)syscall(SYS_fdatasync, fildes);
}

int fsync(int fd)
{
    const char *name = getenv("STALL_SYNCS");
    FILE *syncs = name == NULL ? NULL : fopen(name, "a");
    char path[PATH_MAX];

    if (syncs != NULL) {
        stall_path(fd, path);
        (void)fprintf(syncs, "%s\n", path);
        (void)fclose(syncs);
    }
    stall_sync(fd);
    return (int)syscall(SYS_fsync, fd);
}
