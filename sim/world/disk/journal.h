/* journal.h - ties the writes of a program's file to the order of all changes on its disk. */
#ifndef SIM_WORLD_DISK_JOURNAL_H
#define SIM_WORLD_DISK_JOURNAL_H

#include "sim/world/world.h"

static inline bool journal_is_posix(const struct sim_cache *cache)
{
    return cache->file_system == SIM_FS_POSIX;
}

/* An fsync commits all changes up to some point, whatever files they concern. */
static inline bool journal_is_shared(const struct sim_cache *cache)
{
    return cache->file_system == SIM_FS_EXT4 || cache->file_system == SIM_FS_XFS;
}

static inline bool journal_orders_lengths(const struct sim_cache *cache)
{
    return journal_is_shared(cache) || cache->file_system == SIM_FS_BTRFS;
}

/* The latest change concerns this file or folder, which may be NULL. */
void journal_note_change(const struct sim_cache *cache, struct sim_file *file, bool of_data);
/* The newest write of the file covers `written`. Before it, the file had `length` bytes. */
void journal_note_write(const struct sim_cache *cache, struct sim_file *file, uint64_t length,
                        struct sim_range written);
/* The same for a write that has only set the length. */
void journal_note_resize(struct sim *sim, struct sim_store *disk, struct sim_file *file,
                         uint64_t length);
/* The same for an fallocate up to `end`, which has not changed the length. */
void journal_note_space(const struct sim_cache *cache, struct sim_file *file, uint64_t end);
/* Linux begins to write the file back now. */
void journal_flush(struct sim_file *file);
/* Call this before a write sets the time of modification. */
void journal_note_time(const struct sim_cache *cache, struct sim_file *file, int64_t now_ns);
/* An fsync or fdatasync of the file reaches no change from this serial number on. */
uint64_t journal_reach(const struct sim_cache *cache, const struct sim_file *file, bool data_only);
/* A power loss has ended the journal of the file's device before this serial number. */
void journal_cut(const struct sim_cache *cache, struct sim_file *file, uint64_t serial);

#endif
