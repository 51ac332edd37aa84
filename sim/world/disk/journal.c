/* journal.c - ties the writes of a program's file to the order of all changes on its disk.
 * README.md has the rules and their sources. */
#include "sim/world/disk/journal.h"
#include "base/minmax.h"

#define TICK_NS    10000000 /* the coarsest clock for the times of files, that of HZ=100 */
#define REWRITE_US 1000000u /* stands for the time from O_TRUNC to close, which no disk sees */

static struct sim_write *newest_write(const struct sim_file *file)
{
    return ring_at(&file->writes, ring_count(&file->writes) - 1);
}

static uint64_t allocated_bytes(const struct sim_file *file, uint64_t length)
{
    const uint64_t pages = (file->inode->written_end + SIM_PAGE_BYTES - 1) / SIM_PAGE_BYTES;

    return MIN(pages * SIM_PAGE_BYTES, length);
}

void journal_note_change(const struct sim_cache *cache, struct sim_file *file, bool of_data)
{
    struct sim_inode *inode = file == NULL ? NULL : sim_file_original(file)->inode;

    if (inode == NULL) {
        return;
    }
    inode->sync_serial = cache->serial;
    if (of_data || cache->file_system == SIM_FS_XFS) {
        inode->data_serial = cache->serial;
    }
}

void journal_note_write(const struct sim_cache *cache, struct sim_file *file, uint64_t length,
                        struct sim_range written)
{
    const uint64_t end = written.end;
    struct sim_write *write = newest_write(file);

    write->written = written;
    if (!journal_orders_lengths(cache)) {
        return;
    }
    write->serial = cache->serial;
    write->early = write->at_us < file->inode->rewrite_end_us;
    write->allocated = allocated_bytes(file, length);
    write->allocates = end > write->allocated;
    if (write->allocates) {
        file->inode->sync_serial = cache->serial;
        file->inode->allocation_serial = cache->serial;
    }
    if (end > file->inode->written_end) {
        file->inode->written_end = end;
    }
}

void journal_flush(struct sim_file *file)
{
    for (uint64_t i = ring_count(&file->writes); i-- > 0;) {
        struct sim_write *write = ring_at(&file->writes, i);

        if (write->early) {
            break;
        }
        write->early = true;
    }
}

void journal_note_resize(struct sim *sim, struct sim_store *disk, struct sim_file *file,
                         uint64_t length)
{
    struct sim_write *write = newest_write(file);

    if (!journal_orders_lengths(disk->cache) || file->length == length) {
        return;
    }
    write->resizes = true;
    write->zeroes_tail = disk->cache->file_system == SIM_FS_XFS && write->truncates &&
                         file->length % SIM_PAGE_BYTES != 0;
    write->allocated = allocated_bytes(file, length);
    if (file->length < file->inode->written_end) {
        file->inode->written_end = file->length;
    }
    if (file->length == 0) {
        file->inode->rewrite_end_us = sim->now_us + REWRITE_US;
        journal_flush(file);
    }
    sim_entries_resize(sim, disk, file);
}

void journal_note_space(const struct sim_cache *cache, struct sim_file *file, uint64_t end)
{
    newest_write(file)->fallocate_end = cache->file_system == SIM_FS_EXT4 ? end : 0;
}

void journal_note_time(const struct sim_cache *cache, struct sim_file *file, int64_t now_ns)
{
    if (now_ns / TICK_NS != file->inode->status.modified_ns / TICK_NS) {
        file->inode->sync_serial = cache->serial;
    }
}

uint64_t journal_reach(const struct sim_cache *cache, const struct sim_file *file, bool data_only)
{
    if (!journal_is_shared(cache) || file == NULL || file->inode == NULL) {
        return cache->serial;
    }
    return data_only ? MAX(file->inode->data_serial, file->inode->allocation_serial)
                     : file->inode->sync_serial;
}

/* On Btrfs, an fsync that was under way may have logged the writes without the earlier changes. */
void journal_cut(const struct sim_cache *cache, struct sim_file *file, uint64_t serial)
{
    for (uint64_t i = 0; i < ring_count(&file->writes); i++) {
        struct sim_write *write = ring_at(&file->writes, i);

        if (write->allocates && write->serial > serial &&
            (journal_is_shared(cache) || file->writes.head + i >= file->inode->submitted)) {
            write->undone = true;
        }
    }
}
