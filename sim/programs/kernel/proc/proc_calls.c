/* proc_calls.c - answers the calls on paths and open files of /proc and /sys. */
#define _GNU_SOURCE
#include "sim/programs/kernel/proc.h"

#include "base/ensure.h"
#include "base/hash.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The position in a folder: after . and .. come the rows of its table, and then its numbers. */
#define POSITION_OF_ROWS    2
#define POSITION_OF_NUMBERS 1000

static const mode_t modes[] = {[PROC_TEXT] = S_IFREG | 0444,   [PROC_SETTING] = S_IFREG | 0644,
                               [PROC_REAL] = S_IFREG | 0444,   [PROC_LINK] = S_IFLNK | 0777,
                               [PROC_FOLDER] = S_IFDIR | 0555, [PROC_MISSING] = S_IFREG};

static uint64_t inode_of(const char *path)
{
    return (uint32_t)hash_bytes(span_text(path), 0) | 1ull << 31;
}

/* ---- status ---- */

/* Linux also lacks the processes and descriptors that the model does not find. */
static int64_t refuse_missing(struct thread *thread, const struct place *place,
                              const struct proc_node *node)
{
    if (node->descriptor >= 0 || (node->table == proc_process_files && node->owner == NULL &&
                                  !path_begins(place->path, "/proc/1/"))) {
        return -ENOENT;
    }
    return place_refuse(thread, place, ENOENT);
}

int64_t proc_access(struct thread *thread, const struct place *place, int mode)
{
    const struct proc_node node = proc_find(thread, place->path);

    if (node.kind == PROC_MISSING) {
        return refuse_missing(thread, place, &node);
    }
    if ((mode & W_OK) != 0 && (modes[node.kind] & S_IWUSR) == 0) { /* as in a container */
        return place_refuse(thread, place, EROFS);
    }
    return (mode & X_OK) != 0 && node.kind != PROC_FOLDER ? -EACCES : 0;
}

int64_t proc_stat(struct thread *thread, const char *path, uint64_t status_at)
{
    const struct proc_node node = proc_find(thread, path);
    const struct timespec time = {.tv_sec = SIM_WALL_START_MS / 1000};
    const struct tracee_ids ids =
        node.owner == NULL ? (struct tracee_ids){0} : tracee_get_ids(node.owner->tracee);
    const struct stat status = {.st_dev = PRIVATE_DEVICE,
                                .st_ino = inode_of(path),
                                .st_mode = modes[node.kind],
                                .st_nlink = 1,
                                .st_uid = ids.user,
                                .st_gid = ids.user_group,
                                .st_blksize = 1024,
                                .st_atim = time,
                                .st_mtim = time,
                                .st_ctim = time};

    return tracee_write(thread->tracee, status_at, &status, sizeof(status)) ? 0 : -EFAULT;
}

/* ---- files: the program gets a memfd with the text ---- */

/* Returns 0 or CALL_GONE. */
static int64_t fill(const struct proc_node *node, int copy)
{
    const struct timespec times[2] = {{SIM_WALL_START_MS / 1000, 0}, {SIM_WALL_START_MS / 1000, 0}};
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);
    bool filled;

    ENSURE(out != NULL);
    proc_write(node, out);
    filled = fclose(out) == 0 && ftruncate(copy, 0) == 0 &&
             pwrite(copy, text, len, 0) == (ssize_t)len && futimens(copy, times) == 0;
    free(text);
    return filled
               ? 0
               : kernel_fail(node->kernel, "cannot be traced: filling a file of /proc has failed");
}

static int64_t open_text(const struct proc_node *node, const struct place *place, int flags)
{
    struct tracee *tracee = node->reader->tracee;
    const struct tracee_call call = {SYS_memfd_create,
                                     {place->given.at, (flags & O_CLOEXEC) != 0 ? MFD_CLOEXEC : 0}};
    const int64_t descriptor = tracee_substitute(tracee, &call);
    int64_t result;
    int copy;

    if (descriptor < 0) {
        return descriptor;
    }
    copy = tracee_borrow(tracee, (int)descriptor);
    result = fill(node, copy);
    if (copy >= 0) {
        close(copy);
    }
    return result != 0 ? result : descriptor;
}

/* The link leads to something without a path. */
static int64_t open_link(const struct proc_node *node, int flags)
{
    struct object *object = proc_object(node);

    if ((flags & O_NOFOLLOW) != 0) {
        return CALL_PASSES;
    }
    if (object != NULL && object->kind != OBJECT_FILE) {
        return descriptor_open(node->reader, object, flags);
    }
    if (object != NULL && object->node->on_disk) {
        return unsupported(node->reader, ENOENT, "a removed data file through /proc", NO_ADVICE);
    }
    return CALL_PASSES;
}

int64_t proc_open(struct thread *thread, const struct place *place, int flags)
{
    const struct proc_node node = proc_find(thread, place->path);
    int64_t result = proc_access(thread, place, (flags & O_ACCMODE) == O_RDONLY ? R_OK : W_OK);
    struct object *object;

    if (result != 0) {
        return result;
    }
    if (node.kind == PROC_LINK) {
        return open_link(&node, flags);
    }
    if ((flags & O_DIRECTORY) != 0 && node.kind != PROC_FOLDER) {
        return -ENOTDIR;
    }
    result =
        node.kind <= PROC_SETTING ? open_text(&node, place, flags) : tracee_execute(thread->tracee);
    if (result < 0) {
        return result;
    }
    object = object_make(thread->kernel, OBJECT_PROC, flags & O_ACCMODE);
    bytes_raw(&object->in, place->path, strlen(place->path) + 1);
    descriptor_set(thread->kernel, thread->process, (int)result, object);
    return result;
}

/* Monitoring code keeps a file open, and gets a new text by reading it from its start again. */
int64_t proc_transfer(struct thread *thread, struct object *object, const struct transfer *transfer)
{
    struct proc_node node;

    if (transfer->writes || object->reads++ == 0) {
        return CALL_PASSES;
    }
    if (file_borrow(thread, object, transfer->descriptor) != 0) {
        return CALL_GONE;
    }
    if ((transfer->offset < 0 ? lseek(object->copy, 0, SEEK_CUR) : transfer->offset) != 0) {
        return CALL_PASSES;
    }
    node = proc_find(thread, proc_path(object));
    if (node.kind == PROC_MISSING) {
        return -ESRCH;
    }
    return node.kind == PROC_TEXT && fill(&node, object->copy) != 0 ? CALL_GONE : CALL_PASSES;
}

/* ---- folders ---- */

struct listing {
    struct thread *thread;
    const char *folder;
    off_t position; /* of the next entry */
    size_t len;
    int64_t end; /* why it takes no more entries: -errno, or 0 */
};

static void list_entry(struct listing *listing, off_t position, const char *name)
{
    const uint64_t entries_at = arg(listing->thread, 1);
    const uint32_t capacity = (uint32_t)arg(listing->thread, 2);
    const bool is_old = listing->thread->call.number == SYS_getdents; /* its type comes last */
    const size_t len = strcspn(name, "/");
    const size_t size = (offsetof(struct dirent64, d_name) + len + 1 + 7) / 8 * 8;
    char path[PATH_BYTES];
    uint8_t entry[sizeof(struct dirent64)] = {0};
    enum proc_kind kind;

    if (position < listing->position || listing->end != 0) {
        return;
    }
    snprintf(path, sizeof(path), "%s/%.*s", listing->folder, (int)len, name);
    kind = name[0] == '.' ? PROC_FOLDER : proc_find(listing->thread, path).kind;
    if (kind == PROC_MISSING) {
        return;
    }
    memcpy(entry,
           &(struct dirent64){
               .d_ino = inode_of(path), .d_off = position + 1, .d_reclen = (uint16_t)size},
           offsetof(struct dirent64, d_type));
    memcpy(entry + offsetof(struct dirent64, d_name) - (is_old ? 1 : 0), name, len);
    entry[is_old ? size - 1 : offsetof(struct dirent64, d_type)] = (uint8_t)IFTODT(modes[kind]);
    listing->end = listing->len + size > capacity
                       ? -EINVAL
                       : thread_put(listing->thread, entries_at + listing->len, entry, size);
    if (listing->end == 0) {
        listing->len += size;
        listing->position = position + 1;
    }
}

/* The rows of one folder are next to each other. */
static void list_rows(struct listing *listing, const struct proc_node *node)
{
    const size_t len = strlen(node->rest);
    struct span last = span_text("");

    for (const struct proc_file *file = node->table; file->path != NULL; file++) {
        if (path_begins(file->path, node->rest) && file->path[len] == '/') {
            const char *name = file->path + len + 1;
            const struct span part = span_make(name, strcspn(name, "/"));

            if (part.len > 0 && !span_equal(part, last)) {
                list_entry(listing, POSITION_OF_ROWS + (file - node->table), name);
            }
            last = part;
        }
    }
}

/* Linux lists the processes, threads and descriptors, in ascending order. */
static void list_numbers(struct listing *listing, int folder)
{
    const int own = openat(folder, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *real = own < 0 ? NULL : fdopendir(own);
    uint64_t number;

    if (real == NULL) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(real)) != NULL;) {
        if (text_parse_u64(span_text(entry->d_name), &number) == ERR_OK) {
            list_entry(listing, POSITION_OF_NUMBERS + (off_t)number, entry->d_name);
        }
    }
    closedir(real);
}

/* The real folder keeps the position, since lseek does not stop. */
int64_t proc_list(struct thread *thread, struct object *folder)
{
    const struct proc_node node = proc_find(thread, proc_path(folder));
    struct listing listing = {.thread = thread, .folder = proc_path(folder)};

    if (node.kind != PROC_FOLDER) {
        return node.kind == PROC_MISSING ? -ENOENT : -ENOTDIR;
    }
    if (file_borrow(thread, folder, arg_int(thread, 0)) != 0) {
        return CALL_GONE;
    }
    listing.position = lseek(folder->copy, 0, SEEK_CUR);
    if (listing.position < 0) {
        return -errno;
    }
    list_entry(&listing, 0, ".");
    list_entry(&listing, 1, "..");
    list_rows(&listing, &node);
    list_numbers(&listing, folder->copy);
    (void)lseek(folder->copy, listing.position, SEEK_SET);
    return listing.len > 0 ? (int64_t)listing.len : listing.end;
}

/* ---- links ---- */

static int64_t read_link(struct thread *thread, struct path path, uint64_t text_at, int capacity)
{
    char target[PATH_BYTES];
    struct proc_node node;
    struct place place;
    size_t len;

    if (capacity <= 0 || !place_find_in_proc(thread, path, &place)) {
        return CALL_PASSES;
    }
    node = proc_find(thread, place.path);
    if (node.kind != PROC_LINK) {
        return node.kind == PROC_MISSING ? refuse_missing(thread, &place, &node) : -EINVAL;
    }
    proc_read_link(&node, target);
    len = strnlen(target, (size_t)capacity);
    return tracee_write(thread->tracee, text_at, target, len) ? (int64_t)len : -EFAULT;
}

HANDLER(readlink)
{
    return read_link(thread, path_plain(thread, 0, false), arg(thread, 1), arg_int(thread, 2));
}

HANDLER(readlinkat)
{
    return read_link(thread, path_in_folder(thread, 0, false), arg(thread, 2), arg_int(thread, 3));
}
