/* directory.c - the directory of a disk: files by directory and name, and directory changes that
 * are not durable yet.
 */
#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/world/world.h"

static int directory_compare(const struct sim_file *file, enum file_dir dir, struct span name)
{
    if (file->dir != dir) {
        return file->dir < dir ? -1 : 1;
    }
    return span_compare(span_make(file->name, file->name_len), name);
}

/* The first file that is not before (dir, name). */
static uint32_t directory_seek(const struct sim_store *disk, enum file_dir dir, struct span name)
{
    uint32_t low = 0;
    uint32_t high = disk->count;

    while (low < high) {
        uint32_t middle = low + (high - low) / 2;

        if (directory_compare(disk->files[middle], dir, name) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct sim_file *sim_file_find(struct sim_store *disk, enum file_dir dir, struct span name)
{
    struct sim_file *last = disk->last;
    uint32_t at;

    if (last != NULL && last->dir == dir && last->name_len == name.len &&
        memcmp(last->name, name.at, name.len) == 0) {
        return last;
    }
    at = directory_seek(disk, dir, name);
    if (at == disk->count || directory_compare(disk->files[at], dir, name) != 0) {
        return NULL;
    }
    disk->last = disk->files[at];
    return disk->last;
}

struct sim_file *sim_file_find_below(const struct sim_store *disk, enum file_dir dir,
                                     struct span folder)
{
    uint32_t at = directory_seek(disk, dir, folder);
    struct sim_file *file = at < disk->count ? disk->files[at] : NULL;

    if (file == NULL || file->dir != dir || file->name_len < folder.len ||
        memcmp(file->name, folder.at, folder.len) != 0) {
        return NULL;
    }
    return file;
}

void sim_file_name(struct sim_file *file, const char *name, uint32_t len)
{
    ENSURE(!file->linked);
    ENSURE(len <= SIM_FILE_NAME_MAX);
    memcpy(file->name, name, len);
    file->name[len] = '\0';
    file->name_len = len;
}

struct sim_file *sim_file_make(struct sim *sim, enum file_dir dir, struct span name)
{
    struct sim_file *file = sim_get_zero(sim, sizeof(*file));

    file->dir = dir;
    sim_file_name(file, (const char *)name.at, (uint32_t)name.len);
    ring_init(&file->writes, sim->mem, sizeof(struct sim_write));
    ring_init(&file->holes, sim->mem, sizeof(struct sim_write));
    return file;
}

/* Free the file unless something still refers to it. */
void sim_file_free(struct sim *sim, struct sim_file *file)
{
    if (file->refs > 0) {
        return;
    }
    ENSURE(!file->linked);
    sim_file_settle(sim, file, file->writes.tail);
    ring_drop(&file->writes);
    ring_drop(&file->holes);
    if (file->inode != NULL) {
        sim_inode_free(sim, file->inode);
    }
    sim_put(sim, file->at, file->room);
    sim_put(sim, file, sizeof(*file));
}

void sim_file_link(struct sim *sim, struct sim_store *disk, struct sim_file *file)
{
    uint32_t at = directory_seek(disk, file->dir, span_make(file->name, file->name_len));

    ENSURE(!file->linked);
    ENSURE(at == disk->count || directory_compare(disk->files[at], file->dir,
                                                  span_make(file->name, file->name_len)) > 0);
    if (disk->count == disk->room) {
        uint32_t capacity = disk->room == 0 ? 8 : disk->room * 2;
        struct sim_file **grown = sim_get(sim, capacity * sizeof(struct sim_file *));

        if (disk->count > 0) {
            memcpy(grown, disk->files, disk->count * sizeof(struct sim_file *));
        }
        sim_put(sim, disk->files, disk->room * sizeof(struct sim_file *));
        disk->files = grown;
        disk->room = capacity;
    }
    memmove(&disk->files[at + 1], &disk->files[at], (disk->count - at) * sizeof(struct sim_file *));
    disk->files[at] = file;
    disk->count++;
    file->linked = true;
    file->refs++;
}

/* Remove the file from the directory; the caller takes over that reference. */
void sim_file_unlink(struct sim_store *disk, struct sim_file *file)
{
    uint32_t at = directory_seek(disk, file->dir, span_make(file->name, file->name_len));

    ENSURE(file->linked && disk->files[at] == file);
    ENSURE(file->refs > 0);
    disk->count--;
    memmove(&disk->files[at], &disk->files[at + 1], (disk->count - at) * sizeof(struct sim_file *));
    disk->last = NULL;
    file->linked = false;
    file->refs--;
}

/* ---- changes that can be undone ---- */
void sim_file_release(struct sim *sim, struct sim_file *file)
{
    if (file != NULL) {
        ENSURE(file->refs > 0);
        file->refs--;
        sim_file_free(sim, file);
    }
}

void sim_relinks_settle(struct sim *sim, struct sim_disk_journal *journal, uint64_t mark)
{
    while (journal->relinks.head < mark && ring_count(&journal->relinks) > 0) {
        struct sim_relink relink = *(const struct sim_relink *)ring_at(&journal->relinks, 0);

        ring_pop(&journal->relinks);
        sim_file_release(sim, relink.file);
        sim_file_release(sim, relink.old);
    }
}

void sim_relinks_settle_all(struct sim *sim, struct sim_store *disk)
{
    for (uint32_t device = 0; device < DEVICES; device++) {
        sim_relinks_settle(sim, &disk->journals[device], UINT64_MAX);
    }
}

/* Restore a file under its name. A newer file of that name exists only because of the change that
 * is undone. */
static void directory_restore(struct sim *sim, struct sim_store *disk, struct sim_file *file)
{
    struct sim_file *newer = sim_file_find(disk, file->dir, span_make(file->name, file->name_len));

    if (newer != NULL) {
        sim_file_unlink(disk, newer);
        sim_file_free(sim, newer);
    }
    sim_file_link(sim, disk, file);
}

/* Undo the newest change. */
void sim_relink_undo(struct sim *sim, struct sim_store *disk, struct sim_relink *relink)
{
    if (relink->file->linked) {
        sim_file_unlink(disk, relink->file);
    }
    if (relink->kind == FX_RENAME) {
        sim_file_name(relink->file, relink->from, relink->from_len);
    }
    if (relink->kind != FX_REPLACE) {
        directory_restore(sim, disk, relink->file);
    }
    if (relink->old != NULL) {
        directory_restore(sim, disk, relink->old);
    }
    sim_file_release(sim, relink->file);
    sim_file_release(sim, relink->old);
}

/* ---- access from outside the process ---- */
struct file_view sim_file_view(const struct sim_file *file)
{
    bool whole = file->size <= BOOT_FILE_MAX;

    return (struct file_view){
        .dir = file->dir,
        .whole = whole,
        .name = span_make(file->name, file->name_len),
        .size = file->size,
        .bytes = span_make(whole ? file->at : NULL, whole ? file->size : 0),
    };
}

bool sim_file_at(const struct sim *sim, uint32_t process, uint32_t index, struct file_view *view)
{
    const struct sim_store *disk;

    ENSURE(process < sim->process_count);
    disk = &sim->processes[process]->disk;
    if (index >= disk->count) {
        return false;
    }
    *view = sim_file_view(disk->files[index]);
    view->whole = true;
    view->size = sim_file_original(disk->files[index])->size;
    view->bytes = span_make(sim_file_original(disk->files[index])->at, view->size);
    return true;
}

bool sim_file_is_durable(const struct sim *sim, uint32_t process, uint32_t index, bool strict)
{
    const struct sim_store *disk = &sim->processes[process]->disk;
    const struct sim_file *file;

    ENSURE(index < disk->count);
    file = disk->files[index];
    for (uint64_t i = 0; strict && i < ring_count(&file->holes); i++) {
        const struct sim_write *hole = ring_at(&file->holes, i);

        if (!hole->unknown && hole->len > 0 && hole->offset < file->size) {
            return false;
        }
    }
    return ring_count(&file->writes) == 0 || file->lied;
}

uint64_t sim_file_durable_bytes(const struct sim *sim, uint32_t process, uint32_t index)
{
    const struct sim_store *disk = &sim->processes[process]->disk;
    const struct sim_file *file;
    uint64_t bytes;

    ENSURE(index < disk->count);
    file = disk->files[index];
    bytes = file->entry_durable ? file->size : 0;
    for (uint64_t i = 0; i < ring_count(&file->writes); i++) {
        const struct sim_write *write = ring_at(&file->writes, i);

        bytes = MIN(write->offset, bytes);
    }
    for (uint64_t i = 0; i < ring_count(&file->holes); i++) {
        const struct sim_write *hole = ring_at(&file->holes, i);

        bytes = hole->len > 0 && hole->offset < bytes ? hole->offset : bytes;
    }
    if (file->inode != NULL && file->inode->stale != NULL && file->inode->stale_from < bytes) {
        return file->inode->stale_from;
    }
    return bytes;
}

/* A program's changes of names could not be undone around this one, so they become durable. */
static void directory_drop(struct sim *sim, struct sim_store *disk, struct sim_file *file)
{
    sim_entries_settle(sim, disk, UINT64_MAX);
    sim_file_unlink(disk, file);
    sim_file_free(sim, file);
}

enum err sim_file_put(struct sim *sim, uint32_t process, enum file_dir dir, struct span name,
                      struct span bytes)
{
    struct sim_store *disk;
    struct sim_file *file;

    ENSURE(process < sim->process_count);
    if (name.len == 0 || name.len > SIM_FILE_NAME_MAX) {
        return ERR_RANGE;
    }
    disk = &sim->processes[process]->disk;
    sim_entries_settle(sim, disk, UINT64_MAX);
    file = sim_file_find(disk, dir, name);
    if (file != NULL) {
        directory_drop(sim, disk, file);
    }
    file = sim_file_make(sim, dir, name);
    sim_file_resize(sim, file, bytes.len);
    if (bytes.len > 0) {
        memcpy(file->at, bytes.at, bytes.len);
    }
    file->entry_durable = true;
    sim_file_link(sim, disk, file);
    return ERR_OK;
}

enum err sim_file_remove(struct sim *sim, uint32_t process, enum file_dir dir, struct span name)
{
    struct sim_file *file;

    ENSURE(process < sim->process_count);
    file = sim_file_find(&sim->processes[process]->disk, dir, name);
    if (file == NULL) {
        return ERR_MISSING;
    }
    directory_drop(sim, &sim->processes[process]->disk, file);
    return ERR_OK;
}

enum err sim_file_rot(struct sim *sim, uint32_t process, enum file_dir dir, struct span name,
                      uint64_t offset)
{
    struct sim_file *file;

    ENSURE(process < sim->process_count);
    file = sim_file_original(sim_file_find(&sim->processes[process]->disk, dir, name));
    if (file == NULL) {
        return ERR_MISSING;
    }
    if (offset >= file->size) {
        return ERR_RANGE;
    }
    file->at[offset] ^= 1;
    return ERR_OK;
}

enum err sim_file_misdirect(struct sim *sim, uint32_t process, const struct file_view *view,
                            uint64_t from, uint64_t to)
{
    struct sim_file *file;
    uint64_t len;

    ENSURE(process < sim->process_count);
    file = sim_file_original(sim_file_find(&sim->processes[process]->disk, view->dir, view->name));
    if (file == NULL) {
        return ERR_MISSING;
    }
    if (from >= file->size || to >= file->size) {
        return ERR_RANGE;
    }
    from -= from % DISK_SECTOR;
    to -= to % DISK_SECTOR;
    len = file->size - MAX(from, to);
    len = MIN(len, DISK_SECTOR);
    memmove(file->at + to, file->at + from, len);
    if (from != to) {
        memset(file->at + from, 0, len);
    }
    return ERR_OK;
}

enum err sim_file_blank(struct sim *sim, uint32_t process, const struct file_view *view,
                        uint64_t offset, uint64_t len)
{
    struct sim_file *file;

    ENSURE(process < sim->process_count);
    file = sim_file_original(sim_file_find(&sim->processes[process]->disk, view->dir, view->name));
    if (file == NULL) {
        return ERR_MISSING;
    }
    if (offset >= file->size) {
        return ERR_RANGE;
    }
    memset(file->at + offset, 0, MIN(len, file->size - offset));
    return ERR_OK;
}

enum err sim_file_shorten(struct sim *sim, uint32_t process, const struct file_view *view,
                          uint64_t len)
{
    struct sim_file *file;

    ENSURE(process < sim->process_count && !sim->processes[process]->up);
    file = sim_file_original(sim_file_find(&sim->processes[process]->disk, view->dir, view->name));
    if (file == NULL) {
        return ERR_MISSING;
    }
    if (len >= file->size) {
        return ERR_RANGE;
    }
    /* Make pending writes durable now, so that nothing in the rest of the file can be undone. */
    sim_file_settle(sim, file, file->writes.tail);
    file->size = len;
    file->length = 0;
    file->durable_length = 0;
    sim_file_cut_holes(file);
    return ERR_OK;
}

void sim_disk_wipe(struct sim *sim, uint32_t process, bool configuration)
{
    struct sim_store *disk;

    ENSURE(process < sim->process_count);
    disk = &sim->processes[process]->disk;
    for (uint32_t i = disk->count; i-- > 0;) {
        if (configuration || disk->files[i]->dir != DIR_CONF) {
            directory_drop(sim, disk, disk->files[i]);
        }
    }
    sim_relinks_settle_all(sim, disk);
    sim_entries_settle(sim, disk, UINT64_MAX);
}
