/* mappings.c - shared mappings of data files.
 *
 * The program writes directly into its page cache, the tmpfs. The model finds the changed sectors
 * by comparing the file with a copy: before a sync, for write-back, when the program ends, and
 * all the time while a trigger waits for `stores`. */
#define _GNU_SOURCE
#include "sim/programs/kernel/volume.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/runner/builtin.h"
#include "sim/world/cached.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#define COLLECT_NS  5000000000u /* the default of vm.dirty_writeback_centisecs */
#define PIECE_BYTES 65536u

/* ---- finding the changes ---- */

void mapping_note(struct node *node, uint64_t offset, struct span bytes)
{
    struct bytes *known = &node->known;

    if (!list_empty(&node->watched)) {
        bytes_fill(known, 0, offset + bytes.len > known->len ? offset + bytes.len - known->len : 0);
        ENSURE(!known->failed);
        memcpy(known->at + offset, bytes.at, bytes.len);
    }
}

void mapping_forget(struct node *node)
{
    if (!list_empty(&node->watched)) {
        list_take(&node->watched);
        close(node->reader);
        bytes_drop(&node->known);
    }
}

/* After a failed fsync, a program may write the same bytes again, which no comparison shows. */
static bool sector_has_changed(const struct node *node, uint64_t offset, struct span bytes)
{
    static const uint8_t zeros[SECTOR_BYTES];
    size_t len = node->known.len > offset ? node->known.len - offset : 0;

    len = MIN(len, bytes.len);
    return (len > 0 && (node->rewrites || memcmp(bytes.at, node->known.at + offset, len) != 0)) ||
           memcmp(bytes.at + len, zeros, bytes.len - len) != 0;
}

static void piece_collect(struct kernel *kernel, struct node *node, uint64_t offset,
                          struct span piece)
{
    for (size_t at = 0; at < piece.len && offset <= node->stored + HOLE_BYTES_MAX;
         at += SECTOR_BYTES) {
        const struct span sector = span_make(piece.at + at, MIN(piece.len - at, SECTOR_BYTES));

        if (sector_has_changed(node, offset + at, sector)) {
            mapping_note(node, offset + at, sector);
            node->stored = node->known.len;
            volume_touch(kernel, node);
            sim_file_write_mapped(kernel->run->sim, kernel->number, node->status.number,
                                  offset + at, sector);
        }
    }
}

void mapping_collect(struct kernel *kernel, struct node *node, uint64_t from, uint64_t end)
{
    uint8_t piece[PIECE_BYTES];
    uint64_t at = from;

    while (!list_empty(&node->watched) && at < end) {
        const off_t data =
            at < node->known.len ? (off_t)at : lseek(node->reader, (off_t)at, SEEK_DATA);
        ssize_t len = 0;

        at = (uint64_t)data;
        if (data >= 0 && at < end) {
            len = pread(node->reader, piece, MIN(end - at, PIECE_BYTES), data);
        }
        if (len <= 0) {
            break;
        }
        if (at > node->stored + HOLE_BYTES_MAX && kernel->tracer != NULL &&
            (piece[0] != 0 || memcmp(piece, piece + 1, (size_t)len - 1) != 0)) {
            (void)kernel_refuse(kernel, "a mapped data file with a hole of more than 1 GiB",
                                "configure smaller files");
        }
        piece_collect(kernel, node, at, span_make(piece, (size_t)len));
        at += (uint64_t)len;
    }
    node->rewrites = node->rewrites && (from > 0 || end < node->stored);
}

bool mappings_exist(const struct kernel *kernel)
{
    return !list_empty(&kernel->volume->watched);
}

uint64_t mappings_write_back(struct kernel *kernel, uint64_t next_ns)
{
    struct volume *volume = kernel->volume;
    const bool is_due = kernel->tracer == NULL || kernel->now_ns >= volume->collect_ns;

    if (is_due) {
        volume->collect_ns = kernel->now_ns + COLLECT_NS;
    }
    for (struct list *at = volume->watched.next; at != &volume->watched; at = at->next) {
        struct node *node = LIST_ITEM(at, struct node, watched);

        if (is_due || guest_awaits_store(kernel->run, span_text(node->name))) {
            mapping_collect(kernel, node, 0, UINT64_MAX);
        }
    }
    return mappings_exist(kernel) && volume->collect_ns < next_ns ? volume->collect_ns : next_ns;
}

/* ---- calls ---- */

/* From now on, the file can change without a system call. Returns `result` or CALL_GONE. */
static int64_t mapping_watch(struct kernel *kernel, struct node *node, int64_t result)
{
    if (!list_empty(&node->watched) || node->name[0] == 0) {
        return result;
    }
    node->reader = volume_open(kernel, node, O_RDONLY);
    if (node->reader < 0) {
        return kernel_fail(kernel, "has mapped a file that the simulator cannot open; make it "
                                   "readable, or raise the limit with `ulimit -n`");
    }
    list_push(&kernel->volume->watched, &node->watched);
    node->rewrites = node->status.stale;
    bytes_init(&node->known, &kernel->heap.mem);
    bytes_fill(&node->known, 0, node->stored);
    ENSURE(!node->known.failed);
    (void)!pread(node->reader, node->known.at, node->known.len, 0);
    return result;
}

/* The next mapping of a data file in the range of the call; NULL if there is none. */
static struct node *mapping_next(const struct thread *thread, struct tracee_mapping *mapping)
{
    const uint64_t end =
        arg(thread, 0) + (arg(thread, 1) + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;

    while (thread->kernel->volume->mapped &&
           tracee_find_shared(thread->tracee, mapping->end, end, mapping)) {
        struct node *node = volume_find(thread->kernel, mapping->device, mapping->inode);

        if (node != NULL && node->on_disk) {
            return node;
        }
    }
    return NULL;
}

/* Only shared mappings stop (filter.c). Without O_RDWR, Linux never makes one writable. */
HANDLER(mmap)
{
    const int protection = arg_int(thread, 2);
    const int flags = arg_int(thread, 3);
    const struct object *file = file_find(thread, arg_int(thread, 4));

    if ((flags & MAP_ANONYMOUS) != 0 || file == NULL || !file->node->on_disk ||
        (file->flags & O_ACCMODE) != O_RDWR) {
        return CALL_PASSES;
    }
    thread->kernel->volume->mapped = true;
    if ((protection & PROT_WRITE) == 0) {
        return CALL_PASSES;
    }
    return mapping_watch(thread->kernel, file->node, CALL_PASSES);
}

/* Also madvise. They stop only with PROT_WRITE, and with MADV_REMOVE, which punches a hole. */
HANDLER(mprotect)
{
    struct tracee_mapping mapping = {.end = arg(thread, 0)};
    int64_t result = CALL_PASSES;
    struct node *node;

    while ((node = mapping_next(thread, &mapping)) != NULL) {
        result = mapping_watch(thread->kernel, node, result);
    }
    return result;
}

/* MS_SYNC is an fdatasync of a range. Source: Linux mm/msync.c. */
HANDLER(msync)
{
    const int flags = arg_int(thread, 2);
    struct tracee_mapping mapping = {.end = arg(thread, 0)};
    struct node *node;
    int64_t result;

    if (!thread->kernel->volume->mapped || (flags & MS_SYNC) == 0) {
        return CALL_PASSES;
    }
    result = tracee_execute(thread->tracee);
    if (result != 0) {
        return result;
    }
    while ((node = mapping_next(thread, &mapping)) != NULL) {
        const struct sim_range range = {mapping.offset,
                                        mapping.offset + (mapping.end - mapping.start)};

        volume_sync_range(thread, node, true, range);
    }
    return volume_await(thread, 0);
}
