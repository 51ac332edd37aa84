/* files.c - the calls that read, write and sync open files of the simulated disk. */
#define _GNU_SOURCE
#include "sim/programs/kernel/volume.h"

#include "base/minmax.h"
#include "sim/programs/kernel/root.h"
#include "sim/world/cached.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define WRITE_BYTES_MAX (256u << 20)
#define COMPARED_BYTES  4096u /* direct writes repeat the start of their first block */
#define SETTABLE_FLAGS  (O_APPEND | O_DIRECT)
#define ZEROS_BYTES     (1u << 20) /* in one write */

struct object *file_find(const struct thread *thread, int descriptor)
{
    struct object *object = descriptor_find(thread, descriptor);

    return object != NULL && object->kind == OBJECT_FILE ? object : NULL;
}

int64_t file_borrow(struct thread *thread, struct object *file, int descriptor)
{
    if (file->copy < 0) {
        file->copy = tracee_borrow(thread->tracee, descriptor);
    }
    if (file->copy < 0) {
        return kernel_fail(thread->kernel, TOO_MANY_FILES);
    }
    return 0;
}

/* ---- reads and writes ---- */

/* O_DIRECT needs whole sectors on ext4 and XFS; see the notes of open(2). tmpfs accepts all. */
static bool transfer_is_aligned(const struct transfer *transfer, uint64_t offset)
{
    uint64_t bits = offset;

    for (size_t i = 0; i < transfer->count; i++) {
        if (transfer->parts[i].iov_len > 0) {
            bits |= (uintptr_t)transfer->parts[i].iov_base | transfer->parts[i].iov_len;
        }
    }
    return bits % SECTOR_BYTES == 0;
}

static uint64_t transfer_offset(const struct object *file, const struct transfer *transfer)
{
    // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): file_borrow has succeeded
    return (uint64_t)(transfer->offset < 0 ? lseek(file->copy, 0, SEEK_CUR) : transfer->offset);
}

/* The number of leading bytes that the disk has, or will get, at `offset` already. */
static size_t file_same_bytes(struct object *file, uint64_t offset, struct span bytes)
{
    uint8_t old[COMPARED_BYTES];
    uint64_t most = file->node->stored > offset ? file->node->stored - offset : 0;
    size_t same = 0;
    ssize_t len;

    if (most == 0 || file->node->status.stale || file->node->evicted ||
        !list_empty(&file->node->watched)) {
        return 0;
    }
    if (file->reader < 0) { /* the program may have opened it only for writing */
        char path[40];
        struct text text;

        text_init(&text, path, sizeof(path));
        text_format(&text, "/proc/self/fd/%d", file->copy);
        file->reader = open(path, O_RDONLY | O_CLOEXEC);
    }
    len = pread(file->reader, old, MIN(most, sizeof(old)), (off_t)offset);
    while ((ssize_t)same < len && same < bytes.len && old[same] == bytes.at[same]) {
        same++;
    }
    return same;
}

static bool is_zeros(const uint8_t *bytes, size_t len)
{
    return bytes[0] == 0 && memcmp(bytes, bytes + 1, len - 1) == 0;
}

/* The simulator writes through a copy of the descriptor, which saves a stop. */
static int64_t file_write_at(struct thread *thread, struct object *file,
                             const struct transfer *transfer, uint64_t offset, size_t len)
{
    const int flags = file->flags | transfer->file_flags;
    struct node *node = file->node;
    const uint8_t *bytes = transfer_gather(thread, transfer, len);
    ssize_t written;
    size_t same;

    if (bytes == NULL) {
        return -EFAULT;
    }
    if (offset > node->stored + HOLE_BYTES_MAX && offset <= (uint64_t)INT64_MAX - len &&
        !is_zeros(bytes, len)) {
        return unsupported(thread, EFBIG, "a data file with a hole of more than 1 GiB",
                           "configure smaller files");
    }
    same = file_same_bytes(file, offset, span_make(bytes, len));
    written = transfer->offset < 0 ? write(file->copy, bytes, len)
                                   : pwrite(file->copy, bytes, len, transfer->offset);
    if (written < 0) {
        return -errno;
    }
    len = (size_t)written;
    volume_write(thread->kernel, node, offset, span_make(bytes, len), MIN(same, len));
    if ((flags & O_DSYNC) != 0) { /* O_SYNC has that bit too */
        volume_sync_range(thread, node, (flags & O_SYNC) != O_SYNC,
                          (struct sim_range){offset, offset + len});
    }
    return volume_await(thread, written);
}

static int64_t file_write(struct thread *thread, struct object *file,
                          const struct transfer *transfer)
{
    const struct node *node = file->node;
    size_t len = MIN(transfer->len, WRITE_BYTES_MAX);
    int64_t result = file_borrow(thread, file, transfer->descriptor);
    uint64_t offset;

    if (result != 0) {
        return result;
    }
    /* Linux appends even with pwrite; see the bugs in pwrite(2). */
    offset = (file->flags & O_APPEND) != 0 ? node->status.length : transfer_offset(file, transfer);
    if ((file->flags & O_DIRECT) != 0 && !transfer_is_aligned(transfer, offset)) {
        return -EINVAL;
    }
    /* ext4 would wait for the page cache, or for new blocks. Source: Linux fs/ext4/file.c. */
    if ((transfer->file_flags & O_NONBLOCK) != 0 &&
        ((file->flags & O_DIRECT) == 0 || offset + len > volume_space(node))) {
        return (file->flags & O_DIRECT) == 0 ? -EOPNOTSUPP : -EAGAIN;
    }
    result = volume_check_write(thread, node, offset, &len);
    if (result != 0) {
        return result;
    }
    return file_write_at(thread, file, transfer, offset, len);
}

/* The simulated disk gets the changes of a step only at its end. */
static bool has_pending_changes(const struct kernel *kernel)
{
    for (uint32_t i = 0; i < kernel->fx->count; i++) {
        if (kernel->fx->list[i].kind == FX_APPEND || kernel->fx->list[i].kind == FX_TRUNCATE) {
            return true;
        }
    }
    return false;
}

/* A read is short before a page that cannot be read, and fails at that page. */
static int64_t file_read_evicted(struct thread *thread, struct object *file,
                                 const struct transfer *transfer, uint64_t offset)
{
    struct kernel *kernel = thread->kernel;
    const uint64_t end =
        sim_file_readable_end(kernel->run->sim, kernel->number, file->node->status.number, offset);
    uint8_t *bytes;
    ssize_t len;

    if (offset >= file->node->status.length || end >= offset + transfer->len ||
        (file->flags & O_ACCMODE) == O_WRONLY) {
        return CALL_PASSES;
    }
    if (has_pending_changes(kernel) && !kernel->frozen) { /* one of them may replace that page */
        thread->state = THREAD_DISK;
        thread->deadline_ns = kernel->limit_ns + CALL_NS;
        return CALL_WAITS;
    }
    if (end <= offset) {
        volume_note_error(kernel, SIM_IMPACT_IO_FAILED);
        return -EIO;
    }
    bytes = kernel_scratch(kernel, end - offset);
    len = transfer->offset < 0 ? read(file->copy, bytes, end - offset)
                               : pread(file->copy, bytes, end - offset, transfer->offset);
    if (len < 0) {
        return -errno;
    }
    return tracee_scatter(thread->tracee, transfer->parts, transfer->count, bytes, (size_t)len)
               ? len
               : -EFAULT;
}

static int64_t file_read(struct thread *thread, struct object *file,
                         const struct transfer *transfer)
{
    const bool direct = (file->flags & O_DIRECT) != 0;
    int64_t result = volume_check_at(thread, SIM_AT_READ, file->node, false);
    uint64_t offset;

    if (result != 0) {
        return result;
    }
    volume_note_read(thread->kernel, file->node);
    if (!direct && !file->node->evicted) {
        return CALL_PASSES;
    }
    result = file_borrow(thread, file, transfer->descriptor);
    if (result != 0) {
        return result;
    }
    offset = transfer_offset(file, transfer);
    if (direct && offset < file->node->status.length && !transfer_is_aligned(transfer, offset)) {
        return -EINVAL;
    }
    return file->node->evicted ? file_read_evicted(thread, file, transfer, offset) : CALL_PASSES;
}

int64_t files_check_read(struct thread *thread, int descriptor)
{
    const struct object *file = file_find(thread, descriptor);

    return file == NULL ? 0 : volume_check_at(thread, SIM_AT_READ, file->node, false);
}

int64_t files_take_flags(struct thread *thread, int flags, struct transfer *transfer)
{
    if ((flags & ~(RWF_HIPRI | RWF_DSYNC | RWF_SYNC | RWF_NOWAIT)) != 0) {
        return unsupported_probe(thread, EOPNOTSUPP, "RWF_APPEND or a newer flag for one write",
                                 "older kernels lack them too");
    }
    transfer->file_flags = ((flags & RWF_DSYNC) != 0 ? O_DSYNC : 0) |
                           ((flags & RWF_SYNC) != 0 ? O_SYNC : 0) |
                           ((flags & RWF_NOWAIT) != 0 ? O_NONBLOCK : 0);
    return 0;
}

int64_t files_transfer(struct thread *thread, struct object *object,
                       const struct transfer *transfer)
{
    if (transfer->len == 0) {
        return CALL_PASSES;
    }
    if (!object->node->on_disk) {
        if (transfer->writes) {
            volume_touch(thread->kernel, object->node);
        }
        return CALL_PASSES;
    }
    if ((transfer->file_flags & O_NONBLOCK) != 0 &&
        sim_disk_state(thread->kernel->run->sim, thread->kernel->number, object->node->dir) ==
            SIM_DISK_STALLS) {
        return -EAGAIN;
    }
    if (transfer->writes) {
        return file_write(thread, object, transfer);
    }
    return file_read(thread, object, transfer);
}

int64_t files_set_flags(struct thread *thread, struct object *file, int flags)
{
    int64_t result = tracee_execute(thread->tracee);

    if (result == 0) {
        file->flags = (file->flags & ~SETTABLE_FLAGS) | (flags & SETTABLE_FLAGS);
    }
    return result;
}

/* ---- syncs ---- */

/* Since Linux 4.13, each open file reports a failure once (errseq_t), even if another one has
 * caused it. A file that is opened after the report never does. */
bool file_learns_of_failure(struct object *file)
{
    const bool failed = file->failures_seen != file->node->failures;

    file->failures_seen = file->node->failures;
    return failed;
}

int64_t file_sync(struct thread *thread, int descriptor, bool data_only)
{
    const struct object *file = file_find(thread, descriptor);

    if (file != NULL && (file->flags & O_PATH) != 0) {
        return -EBADF;
    }
    if (file == NULL || !file->node->on_disk) {
        root_question_sync(thread, descriptor);
    }
    if (file != NULL) {
        volume_sync(thread, file->node, data_only);
        return volume_await(thread, 0);
    }
    if (descriptor_find(thread, descriptor) != NULL) {
        return -EINVAL;
    }
    if (!descriptor_is_open(thread, descriptor)) {
        return -EBADF;
    }
    return 0; /* Linux would wait for a disk of the host */
}

HANDLER(fsync)
{
    return file_sync(thread, arg_int(thread, 0), false);
}

HANDLER(fdatasync)
{
    return file_sync(thread, arg_int(thread, 0), true);
}

/* With a node, only the files of its file system are synced. */
static int64_t files_sync_all(struct thread *thread, const struct node *within)
{
    const struct list *nodes = &thread->kernel->volume->nodes;

    for (struct list *at = nodes->next; at != nodes; at = at->next) {
        struct node *node = LIST_ITEM(at, struct node, link);

        if (within == NULL || (within->on_disk && node->dir == within->dir)) {
            volume_sync(thread, node, false);
        }
    }
    return volume_await(thread, 0);
}

HANDLER(sync)
{
    return files_sync_all(thread, NULL);
}

HANDLER(syncfs)
{
    const int descriptor = arg_int(thread, 0);
    const struct object *file = file_find(thread, descriptor);

    if (file == NULL) {
        return descriptor_is_open(thread, descriptor) ? 0 : -EBADF;
    }
    if ((file->flags & O_PATH) != 0) {
        return -EBADF;
    }
    return files_sync_all(thread, file->node);
}

/* POSIX_FADV_DONTNEED. Linux keeps the pages that are mapped, or only partly in the range. */
static int64_t file_evict(struct kernel *kernel, struct node *node, uint64_t from, uint64_t len)
{
    const uint64_t end = len == 0 || from + len >= node->status.length
                             ? UINT64_MAX
                             : (from + len) / SIM_PAGE_BYTES * SIM_PAGE_BYTES;
    struct span bytes;
    bool written;
    int fd;

    if (node->name[0] == 0 || !list_empty(&node->watched) || has_pending_changes(kernel)) {
        return 0;
    }
    from = (from + SIM_PAGE_BYTES - 1) / SIM_PAGE_BYTES * SIM_PAGE_BYTES;
    bytes = sim_file_evict(kernel->run->sim, kernel->number, node->status.number, &from, end);
    if (bytes.len == 0) {
        return 0;
    }
    node->evicted = kernel->volume->lost_pages_fail;
    fd = volume_open(kernel, node, O_WRONLY);
    written = fd >= 0 && pwrite(fd, bytes.at, bytes.len, (off_t)from) == (ssize_t)bytes.len;
    if (fd >= 0) {
        close(fd);
    }
    return written ? 0
                   : kernel_fail(kernel, "has dropped a file from the page cache that the "
                                         "simulator cannot open; make it writable");
}

/* Linux checks the arguments. These calls promise no durability, and must not reach the host. */
HANDLER(file_advice)
{
    const int descriptor = arg_int(thread, 0);
    const struct object *file = file_find(thread, descriptor);

    if (descriptor_find(thread, descriptor) == NULL && descriptor_is_open(thread, descriptor)) {
        return 0;
    }
    if (file != NULL && thread->call.number == SYS_fadvise64 &&
        arg_int(thread, 3) == POSIX_FADV_DONTNEED &&
        (int64_t)(arg(thread, 1) | arg(thread, 2)) >= 0 &&
        file_evict(thread->kernel, file->node, arg(thread, 1), arg(thread, 2)) != 0) {
        return CALL_GONE;
    }
    return CALL_PASSES;
}

/* ---- the length and the space ---- */

HANDLER(ftruncate)
{
    const struct object *file = file_find(thread, arg_int(thread, 0));
    const uint64_t length = arg(thread, 1);
    int64_t result;

    if (file == NULL) {
        return CALL_PASSES;
    }
    result = volume_check_at(thread, SIM_AT_RESIZE, file->node, false);
    if (result != 0) {
        return result;
    }
    mapping_collect(thread->kernel, file->node, 0, UINT64_MAX);
    result = tracee_execute(thread->tracee);
    if (result == 0) {
        volume_resize(thread->kernel, file->node, length);
    }
    return result;
}

static int64_t file_zero(struct thread *thread, struct object *file, uint64_t offset, uint64_t end)
{
    int64_t result = file_borrow(thread, file, arg_int(thread, 0));

    end = MIN(end, file->node->stored);
    if (result != 0 || offset >= end) {
        return result;
    }
    if (fallocate(file->copy, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)offset,
                  (off_t)(end - offset)) != 0) {
        return -errno;
    }
    while (offset < end) {
        size_t len = MIN(end - offset, ZEROS_BYTES);
        uint8_t *zeros = memset(kernel_scratch(thread->kernel, len), 0, len);

        volume_write(thread->kernel, file->node, offset, span_make(zeros, len), 0);
        offset += len;
    }
    return 0;
}

/* Real space would only use up the memory of the tmpfs. */
static int64_t file_reserve(struct thread *thread, struct node *node, uint64_t end, bool extends)
{
    const struct tracee_call extend = {SYS_ftruncate, {arg(thread, 0), end}};
    uint64_t length = node->status.length;

    if (extends && end > length) {
        int64_t result = tracee_substitute(thread->tracee, &extend);

        if (result != 0) {
            return result;
        }
        length = end;
    }
    if (end > node->status.reserved) {
        node->status.reserved = end;
    }
    if (extends && length == node->status.length) {
        volume_allocate(thread->kernel, node, end);
    } else {
        volume_resize(thread->kernel, node, length);
    }
    return 0;
}

/* The checks of vfs_fallocate come first. Where one fails, it fails on tmpfs too. */
HANDLER(fallocate)
{
    struct object *file = file_find(thread, arg_int(thread, 0));
    const int mode = arg_int(thread, 1);
    const int64_t offset = (int64_t)arg(thread, 2);
    const int64_t len = (int64_t)arg(thread, 3);
    const uint64_t end = arg(thread, 2) + arg(thread, 3);
    const int action = mode & ~FALLOC_FL_KEEP_SIZE;
    const bool punches = mode == (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE);
    int64_t result;

    if (file == NULL || !file->node->on_disk || (file->flags & O_ACCMODE) == O_RDONLY ||
        offset < 0 || len <= 0 || end > INT64_MAX) {
        return CALL_PASSES;
    }
    if (mode == FALLOC_FL_COLLAPSE_RANGE || mode == FALLOC_FL_INSERT_RANGE) {
        return unsupported(thread, EOPNOTSUPP, "fallocate that moves data", NO_ADVICE);
    }
    if (action != 0 && action != FALLOC_FL_ZERO_RANGE && !punches) {
        return CALL_PASSES;
    }
    result = volume_check_at(thread, SIM_AT_RESIZE, file->node,
                             !punches && end > volume_space(file->node));
    if (result == 0 && action != 0) {
        result = file_zero(thread, file, (uint64_t)offset, end);
    }
    if (result != 0 || punches) {
        return result;
    }
    return file_reserve(thread, file->node, end, (mode & FALLOC_FL_KEEP_SIZE) == 0);
}
