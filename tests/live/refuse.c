/* refuse.c - makes threads and reads fail, in the processes that causes.py preloads it into.
 *
 * With $REFUSE_THREAD=N, the Nth thread and all later ones fail with EAGAIN. With $SHORT_FILE=NAME,
 * a read of that file returns one byte at most, and none after $SHORT_END bytes. Each of these
 * calls leaves EXDEV in errno, as an earlier, unrelated call might have done. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

typedef int create(pthread_t *, const pthread_attr_t *, void *(*)(void *), void *);

int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
                   void *argument)
{
    static atomic_long count;
    const char *first = getenv("REFUSE_THREAD");
    create *system;

    if (first != NULL && ++count >= strtol(first, NULL, 10)) {
        errno = EXDEV;
        return EAGAIN;
    }
    *(void **)&system = dlsym(RTLD_NEXT, "pthread_create");
    return system(thread, attributes, run, argument);
}

static size_t shorten(int fd, size_t len, off_t offset)
{
    const char *name = getenv("SHORT_FILE");
    const char *end = getenv("SHORT_END");
    char link[64];
    char path[4096] = "";
    const char *slash;

    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    slash = readlink(link, path, sizeof path - 1) > 0 ? strrchr(path, '/') : NULL;
    if (name == NULL || slash == NULL || strcmp(slash + 1, name) != 0) {
        return len;
    }
    errno = EXDEV;
    return len > 0 && (end == NULL || offset < strtol(end, NULL, 10)) ? 1 : 0;
}

ssize_t pread(int fd, void *at, size_t len, off_t offset)
{
    return syscall(SYS_pread64, fd, at, getenv("SHORT_COPY") ? len : shorten(fd, len, offset),
                   offset);
}

ssize_t pread64(int fd, void *at, size_t len, off64_t offset)
{
    return pread(fd, at, len, offset);
}

/* With $SHORT_COPY, only read is short, and not pread. */
ssize_t read(int fd, void *at, size_t len)
{
    return syscall(SYS_read, fd, at,
                   getenv("SHORT_COPY") ? shorten(fd, len, lseek(fd, 0, SEEK_CUR)) : len);
}
