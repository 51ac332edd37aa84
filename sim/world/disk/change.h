/* change.h - one change of a name, a status or a length, as entries.c and tree_log.c know it. */
#ifndef SIM_WORLD_DISK_CHANGE_H
#define SIM_WORLD_DISK_CHANGE_H

#include "sim/world/world.h"

struct entry {
    struct sim_file *folder; /* NULL: there is no entry */
    int64_t folder_ns;       /* its time of modification before the change */
    char name[SIM_FILE_NAME_MAX + 1];
};
/* A creation has only `to`, a removal only `from`, and a change of the status or length neither. */
struct change {
    uint64_t serial, at_us;
    uint64_t write_mark; /* of a change of the length: file->writes.tail after it; else 0 */
    bool kept;
    bool from_kept, to_kept; /* with `kept`: nothing of the old state of that entry remains */
    bool exchanges;          /* `replaced` has got the entry `from` */
    struct sim_file *file;
    struct sim_file *replaced; /* the file that had the entry `to`, or NULL */
    struct entry from, to;
    struct sim_file_status before;
    int64_t modified_ns; /* of the file after the change */
};

static inline struct span file_path(const struct sim_file *file)
{
    return span_make(file->name, file->name_len);
}

static inline bool is_folder(const struct sim_file *file)
{
    return cache_is_folder(file_path(file));
}

static inline bool is_of_status(const struct change *change)
{
    return change->from.folder == NULL && change->to.folder == NULL;
}

static inline bool is_creation(const struct change *change)
{
    return change->from.folder == NULL && change->to.folder != NULL;
}

static inline bool entry_equal(const struct entry *one, const struct entry *other)
{
    return one->folder == other->folder && strcmp(one->name, other->name) == 0;
}

/* ---- tree_log.c: only for Btrfs ---- */
/* The change is new, or its file has been synced. */
void tree_log_note(const struct change *change);
/* Could the fsync of another file have saved it? */
bool tree_log_may_have(const struct change *change);
/* The log has only the latest name of a file, so this keeps its later changes among the first
 * `count`. Returns true if there were any. */
bool tree_log_follow(struct sim_cache *cache, const struct ring *changes, uint64_t count);
/* Replace each rename of which only a half is kept by the removal that is not durable yet. */
void tree_log_split(struct sim *sim, struct sim_cache *cache, const struct ring *changes);

#endif
