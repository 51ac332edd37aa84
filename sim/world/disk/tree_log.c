/* tree_log.c - the log of Btrfs, which saves the present names of single files and folders instead
 * of the changes that have led to them. README.md has the rules and their sources. */
#include "sim/world/disk/change.h"

static bool is_logged(struct sim_file *file)
{
    return file != NULL && sim_file_original(file)->inode->logged;
}

void tree_log_note(const struct change *change)
{
    if (!is_logged(change->file) ||
        (is_creation(change) && change->file->inode->original == NULL)) {
        return;
    }
    if (change->from.folder != NULL) {
        change->from.folder->inode->logged = true;
    }
    if (change->to.folder != NULL) {
        change->to.folder->inode->logged = true;
    }
}

bool tree_log_may_have(const struct change *change)
{
    return is_logged(change->file) || is_logged(change->replaced) ||
           is_logged(change->from.folder) || is_logged(change->to.folder);
}

bool tree_log_follow(struct sim_cache *cache, const struct ring *changes, uint64_t count)
{
    bool grown = false;

    cache->pass++;
    for (uint64_t i = 0; i < count; i++) {
        struct change *change = ring_at(changes, i);
        struct sim_inode *inode = change->file->inode;
        struct sim_inode *other = change->exchanges ? change->replaced->inode : inode;

        if (!is_of_status(change) &&
            (change->kept || inode->name_pass == cache->pass || other->name_pass == cache->pass)) {
            other->name_pass = cache->pass;
            grown = grown || !change->kept;
            change->kept = true;
            inode->name_pass = cache->pass;
        }
    }
    return grown;
}

/* The change takes over the caller's references to the file and to the entry's folder. */
static void become_removal(struct change *change, struct sim_file *file, struct entry entry)
{
    *change = (struct change){
        .serial = change->serial, .at_us = change->at_us, .file = file, .from = entry};
}

/* The old name remains as a hard link. */
static void leave_old_name(struct sim *sim, struct change *change)
{
    const struct sim_file *folder = change->from.folder;
    char buffer[SIM_FILE_NAME_MAX + 1];
    struct sim_file *link;
    struct text path;

    text_init(&path, buffer, sizeof(buffer));
    text_format(&path, "%s%s", folder->linked ? folder->name : "", change->from.name);
    link = sim_file_make(sim, change->file->dir, span_text(path.cut ? change->from.name : buffer));
    link->entry_durable = true;
    link->refs++;
    link->inode = sim_get_zero(sim, sizeof(*link->inode));
    link->inode->original = sim_file_original(change->file);
    link->inode->original->refs++;
    sim_file_release(sim, change->file);
    sim_file_release(sim, change->replaced);
    sim_file_release(sim, change->to.folder);
    become_removal(change, link, change->from);
}

static void leave_replaced(struct sim *sim, struct change *change)
{
    sim_file_release(sim, change->file);
    sim_file_release(sim, change->from.folder);
    become_removal(change, change->replaced, change->to);
}

/* Is the new name of this rename durably free again, and has nothing taken it since? */
static bool is_vacated(const struct ring *changes, uint64_t index)
{
    const struct change *change = ring_at(changes, index);
    const struct change *later;
    bool vacated = false;

    while ((later = ring_at(changes, ++index)) != NULL) {
        if (entry_equal(&later->to, &change->to) ||
            (later->exchanges && entry_equal(&later->from, &change->to))) {
            return false;
        }
        vacated = vacated || (later->kept && entry_equal(&later->from, &change->to));
    }
    return vacated;
}

void tree_log_split(struct sim *sim, struct sim_cache *cache, const struct ring *changes)
{
    cache->pass++;
    for (uint64_t i = 0; i < ring_count(changes); i++) {
        struct change *change = ring_at(changes, i);
        const bool from_is_durable = change->file->inode->name_pass != cache->pass;

        if (!change->kept || change->to.folder == NULL || is_folder(change->file)) {
            continue;
        }
        change->file->inode->name_pass = cache->pass;
        if (change->exchanges) { /* it is never split */
            change->replaced->inode->name_pass = cache->pass;
        } else if (!change->from_kept && from_is_durable && change->from.folder != NULL &&
                   change->from.folder != change->to.folder) {
            leave_old_name(sim, change);
        } else if (!change->to_kept && change->replaced != NULL && is_vacated(changes, i)) {
            leave_replaced(sim, change);
        }
    }
}
