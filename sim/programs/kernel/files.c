/* files.c - the calls on open files of the simulated disk, and the status of all files. */
#define _GNU_SOURCE
#include "sim/programs/kernel/kernel_in.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define WRITE_BYTES_MAX (256u << 20)
#define COMPARED_BYTES  4096u /* direct writes repeat the start of their first block */
#define BLOCK_BYTES     4096
#define DISK_BLOCKS     (1u << 24)

static struct object *file_find(const struct thread *thread, int descriptor)
{
    struct object *object = descriptor_find(thread, descriptor);

    return object != NULL && object->kind == OBJECT_FILE ? object : NULL;
}

/* ---- writes ---- */

/* The number of leading bytes that the file has at `offset` already. */
static size_t file_same_bytes(struct object *file, uint64_t offset, struct span bytes)
{
    uint8_t old[COMPARED_BYTES];
    uint64_t most = file->node->stored > offset ? file->node->stored - offset : 0;
    size_t same = 0;
    ssize_t len;

    if (most == 0 || file->node->suspect) {
        return 0;
    }
    if (file->reader < 0) { /* the program may have opened it only for writing */
        char path[40];
        struct text text;

        text_init(&text, path, sizeof(path));
        text_format(&text, "/proc/self/fd/%d", file->copy);
        file->reader = open(path, O_RDONLY | O_CLOEXEC);
    }
    len = pread(file->reader, old, most < sizeof(old) ? most : sizeof(old), (off_t)offset);
    while ((ssize_t)same < len && same < bytes.len && old[same] == bytes.at[same]) {
        same++;
    }
    return same;
}

/* The simulator writes through a copy of the descriptor, which saves a stop. */
static int64_t file_write(struct thread *thread, struct object *file,
                          const struct transfer *transfer)
{
    struct node *node = file->node;
    size_t len = transfer->len < WRITE_BYTES_MAX ? transfer->len : WRITE_BYTES_MAX;
    uint64_t offset = (uint64_t)transfer->offset;
    const uint8_t *bytes;
    int64_t result;
    size_t same;

    file->copy = file->copy >= 0 ? file->copy : tracee_borrow(thread->tracee, arg_int(thread, 0));
    if (file->copy < 0) {
        return kernel_fail(thread->kernel, "has more open files than the simulator may have; raise "
                                           "the limit with `ulimit -n`");
    }
    if ((fcntl(file->copy, F_GETFL) & O_APPEND) != 0) {
        offset = node->length;
    } else if (transfer->offset < 0) {
        offset = (uint64_t)lseek(file->copy, 0, SEEK_CUR);
    }
    result = volume_check(thread, node->dir, offset + len > node->stored);
    if (result != 0) {
        return result;
    }
    bytes = transfer_gather(thread, transfer, len);
    if (bytes == NULL) {
        return -EFAULT;
    }
    same = file_same_bytes(file, offset, span_make(bytes, len));
    result = transfer->offset < 0 ? write(file->copy, bytes, len)
                                  : pwrite(file->copy, bytes, len, transfer->offset);
    if (result < 0) {
        return -errno;
    }
    if (result == 0) {
        return 0;
    }
    len = (size_t)result;
    volume_write(thread->kernel, node, offset, span_make(bytes, len), same < len ? same : len);
    return (file->flags & O_DSYNC) != 0 ? volume_sync(thread, node, result) : result;
}

int64_t files_transfer(struct thread *thread, struct object *object,
                       const struct transfer *transfer)
{
    int64_t result;

    if (transfer->writes) {
        return file_write(thread, object, transfer);
    }
    result = volume_check(thread, object->node->dir, false);
    if (result != 0) {
        return result;
    }
    return CALL_PASSES;
}

HANDLER(fsync)
{
    const int descriptor = arg_int(thread, 0);
    const struct object *file = file_find(thread, descriptor);

    if (file != NULL) {
        return volume_sync(thread, file->node, 0);
    }
    if (descriptor_find(thread, descriptor) != NULL) {
        return -EINVAL;
    }
    if (!descriptor_is_open(thread, descriptor)) {
        return -EBADF;
    }
    return 0;
}

HANDLER(ftruncate)
{
    const struct object *file = file_find(thread, arg_int(thread, 0));
    const uint64_t length = arg(thread, 1);
    int64_t result;

    if (file == NULL) {
        return CALL_PASSES;
    }
    result = volume_check(thread, file->node->dir, false);
    if (result != 0) {
        return result;
    }
    result = tracee_execute(thread->tracee);
    if (result == 0) {
        volume_resize(thread->kernel, file->node, length);
    }
    return result;
}

/* Real space would only use up the memory of the tmpfs. */
HANDLER(fallocate)
{
    const int descriptor = arg_int(thread, 0);
    const int mode = arg_int(thread, 1);
    const uint64_t end = arg(thread, 2) + arg(thread, 3);
    const struct object *file = file_find(thread, descriptor);
    int64_t result;

    if (file == NULL) {
        return CALL_PASSES;
    }
    result = volume_check(thread, file->node->dir, true);
    if (result != 0) {
        return result;
    }
    if ((mode & ~FALLOC_FL_KEEP_SIZE) != 0) {
        return -EOPNOTSUPP;
    }
    if (mode == FALLOC_FL_KEEP_SIZE || end <= file->node->length) {
        return 0;
    }
    result = tracee_substitute(thread->tracee,
                               &(struct tracee_call){SYS_ftruncate, {(uint64_t)descriptor, end}});
    if (result == 0) {
        volume_resize(thread->kernel, file->node, end);
    }
    return result;
}

/* Only shared mappings stop (filter.c). */
HANDLER(mmap)
{
    const int protection = arg_int(thread, 2);
    const int flags = arg_int(thread, 3);
    const int descriptor = arg_int(thread, 4);

    if ((flags & MAP_ANONYMOUS) == 0 && (protection & PROT_WRITE) != 0 &&
        file_find(thread, descriptor) != NULL) {
        return kernel_refuse(thread->kernel, "a writable shared mapping (mmap) of a data file",
                             "configure it to write with write or pwrite");
    }
    return CALL_PASSES;
}

/* ---- status ---- */

static int64_t stat_object(const struct thread *thread, const struct object *object, uint64_t at)
{
    struct stat status = {.st_mode = 0600, .st_nlink = 1, .st_blksize = BLOCK_BYTES};

    if (object->socket != NULL) {
        status.st_mode |= S_IFSOCK;
    } else if (object->kind == OBJECT_PIPE) {
        status.st_mode |= S_IFIFO;
    } else if (object->kind == OBJECT_OUTPUT || object->kind == OBJECT_RANDOM) {
        status.st_mode |= S_IFCHR;
        status.st_rdev = object->kind == OBJECT_RANDOM ? makedev(1, 9) : makedev(136, 0);
    }
    return thread_put(thread, at, &status, sizeof(status));
}

/* The files of the host keep their times of modification, which the JVM and Python compare with
 * those in their caches. */
static int64_t stat_into(struct thread *thread, const struct object *object, uint64_t at)
{
    struct stat status;
    int64_t result;

    if (object != NULL && object->kind != OBJECT_FILE) {
        return stat_object(thread, object, at);
    }
    result = tracee_execute(thread->tracee);
    if (result != 0 || !tracee_read(thread->tracee, at, &status, sizeof(status))) {
        return result;
    }
    if (tracer_owns_device(thread->kernel->tracer, status.st_dev)) {
        status.st_ino = status.st_blksize == BLOCK_BYTES ? status.st_ino : 1; /* /proc */
        status.st_dev = 1;
        status.st_mtim = (struct timespec){.tv_sec = SIM_WALL_START_MS / 1000};
    }
    status.st_atim = status.st_mtim;
    status.st_ctim = status.st_mtim;
    return thread_put(thread, at, &status, sizeof(status));
}

HANDLER(stat)
{
    const uint64_t status_at = arg(thread, 1);

    return stat_into(thread, NULL, status_at);
}

HANDLER(fstat)
{
    const int descriptor = arg_int(thread, 0);
    const uint64_t status_at = arg(thread, 1);

    return stat_into(thread, descriptor_find(thread, descriptor), status_at);
}

HANDLER(newfstatat)
{
    const int descriptor = arg_int(thread, 0);
    const uint64_t status_at = arg(thread, 2);
    const int flags = arg_int(thread, 3);

    if ((flags & AT_EMPTY_PATH) == 0) {
        return stat_into(thread, NULL, status_at);
    }
    return stat_into(thread, descriptor_find(thread, descriptor), status_at);
}

HANDLER(statfs)
{
    const uint64_t status_at = arg(thread, 1);
    const struct statfs status = {.f_type = EXT4_SUPER_MAGIC,
                                  .f_bsize = BLOCK_BYTES,
                                  .f_frsize = BLOCK_BYTES,
                                  .f_blocks = DISK_BLOCKS,
                                  .f_bfree = DISK_BLOCKS / 2,
                                  .f_bavail = DISK_BLOCKS / 2,
                                  .f_files = DISK_BLOCKS,
                                  .f_ffree = DISK_BLOCKS / 2,
                                  .f_namelen = NAME_BYTES - 1};
    int64_t result = tracee_execute(thread->tracee);

    if (result != 0) {
        return result;
    }
    return thread_put(thread, status_at, &status, sizeof(status));
}
