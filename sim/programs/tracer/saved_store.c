/* The store is visible only in its mount namespace, so a child process does the work. An overlay
 * keeps all its state in its upper layer, as devices and extended attributes, so a complete copy of
 * the files is enough. */
#define _GNU_SOURCE
#include "sim/programs/tracer/saved_store.h"

#include "base/hash.h"
#include "base/map.h"
#include "sim/programs/tracer/tracer_in.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <linux/limits.h>
#include <linux/magic.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_SECOND 1000000000

/* The texts end with a zero. */
struct entry {
    const char *path;
    const char *target; /* of a symbolic link, or the first name of a hard link; else empty */
    bool is_further_name, is_mount;
    uint32_t mode, user, group;
    uint64_t device, length;
    struct timespec modified;
    struct span attributes; /* pairs of a name and a value */
    struct span extents;    /* pairs of an offset and bytes, so that holes take no space */
};

struct job {
    int store;
    bool (*work)(struct job *job);
    struct span saved; /* to load */
    int output;        /* to save */
    int64_t since_ns;
    struct map firsts; /* from the identity of a file to its first name */
    struct bytes attributes, extents;
};

static bool run_in_store(struct job *job)
{
    const pid_t child = fork();
    int status = 0;

    if (child == 0) {
        errno = EIO;
        _exit(setns(job->store, CLONE_NEWNS) == 0 && job->work(job) ? 0 : errno == 0 ? EIO : errno);
    }
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    if (status != 0) {
        errno = WIFEXITED(status) ? WEXITSTATUS(status) : EINTR;
    }
    return child > 0 && status == 0;
}

/* ---- the format ---- */

static void put_text(struct bytes *out, const char *text)
{
    bytes_buffer(out, span_make(text, strlen(text) + 1));
}

static const char *get_text(struct reader *in)
{
    return (const char *)reader_buffer(in, NULL).at;
}

static void put_span(struct bytes *out, struct span span)
{
    bytes_u64(out, span.len);
    bytes_raw(out, span.at, span.len);
}

static struct span get_span(struct reader *in)
{
    const uint64_t len = reader_u64(in);

    return reader_raw(in, len);
}

static void put_entry(struct bytes *out, const struct entry *entry)
{
    put_text(out, entry->path);
    put_text(out, entry->target);
    bytes_bool(out, entry->is_further_name);
    bytes_bool(out, entry->is_mount);
    bytes_u32(out, entry->mode);
    bytes_u32(out, entry->user);
    bytes_u32(out, entry->group);
    bytes_u64(out, entry->device);
    bytes_u64(out, entry->length);
    bytes_i64(out, entry->modified.tv_sec);
    bytes_i64(out, entry->modified.tv_nsec);
    put_span(out, entry->attributes);
    put_span(out, entry->extents);
}

static struct entry get_entry(struct reader *in)
{
    struct entry entry;

    entry.path = get_text(in);
    entry.target = get_text(in);
    entry.is_further_name = reader_bool(in);
    entry.is_mount = reader_bool(in);
    entry.mode = reader_u32(in);
    entry.user = reader_u32(in);
    entry.group = reader_u32(in);
    entry.device = reader_u64(in);
    entry.length = reader_u64(in);
    entry.modified.tv_sec = reader_i64(in);
    entry.modified.tv_nsec = reader_i64(in);
    entry.attributes = get_span(in);
    entry.extents = get_span(in);
    return entry;
}

/* ---- saving ---- */

/* SELinux labels each new file by itself. */
static bool read_attributes(const char *path, struct bytes *out)
{
    static char names[XATTR_LIST_MAX];
    static char value[XATTR_SIZE_MAX];
    const ssize_t total = llistxattr(path, names, sizeof(names));

    for (const char *name = names; total > 0 && name < names + total; name += strlen(name) + 1) {
        const ssize_t len = lgetxattr(path, name, value, sizeof(value));

        if (len < 0) {
            return false;
        }
        if (strcmp(name, "security.selinux") != 0) {
            put_text(out, name);
            put_span(out, span_make(value, (size_t)len));
        }
    }
    return total >= 0 || errno == ENOTSUP;
}

/* One call of read or write moves less than 2 GiB. */
static bool read_all(int file, off_t offset, size_t len, struct bytes *out)
{
    ssize_t part = 1;

    for (size_t done = 0; done < len && part > 0; done += (size_t)part) {
        part = bytes_reserve(out, len - done)
                   ? pread(file, out->at + out->len, len - done, offset + (off_t)done)
                   : -1;
        out->len += part > 0 ? (size_t)part : 0;
    }
    return part > 0;
}

static bool write_all(int file, off_t offset, struct span bytes)
{
    ssize_t part = 1;

    for (size_t done = 0; done < bytes.len && part > 0; done += (size_t)part) {
        part = pwrite(file, bytes.at + done, bytes.len - done, offset + (off_t)done);
    }
    return part > 0;
}

static bool read_extents(const char *path, struct bytes *out)
{
    const int file = open(path, O_RDONLY);
    bool good = file >= 0;

    for (off_t from, end = 0; good && (from = lseek(file, end, SEEK_DATA)) >= 0;) {
        end = lseek(file, from, SEEK_HOLE);
        bytes_i64(out, from);
        bytes_i64(out, end - from);
        good = end > from && read_all(file, from, (size_t)(end - from), out);
    }
    return good && errno == ENXIO && close(file) == 0;
}

static bool was_changed(const struct job *job, struct timespec modified)
{
    return modified.tv_sec >= 0 && modified.tv_sec <= time(NULL) + 1 &&
           modified.tv_sec * NS_PER_SECOND + modified.tv_nsec >= job->since_ns;
}

/* NULL if this is the file's first name. */
static const char *find_first_name(struct job *job, const FTSENT *file)
{
    const uint64_t identity[] = {file->fts_statp->st_dev, file->fts_statp->st_ino};
    const uint64_t key = hash_bytes(span_make(identity, sizeof(identity)), 0);
    const char *first = map_find(&job->firsts, key);

    if (first == NULL && file->fts_info != FTS_D && file->fts_statp->st_nlink > 1) {
        job->extents.failed = map_put(&job->firsts, key, strdup(file->fts_path)) != ERR_OK;
    }
    return first;
}

static bool save_file(struct job *job, const FTSENT *file, bool is_mount, struct bytes *out)
{
    const struct stat *status = file->fts_statp;
    char target[PATH_MAX] = {0};
    struct entry entry = {.path = file->fts_path,
                          .is_mount = is_mount,
                          .mode = status->st_mode,
                          .user = status->st_uid,
                          .group = status->st_gid,
                          .device = status->st_rdev,
                          .length = (uint64_t)status->st_size,
                          .modified = status->st_mtim};

    bytes_clear(&job->attributes);
    bytes_clear(&job->extents);
    entry.target = find_first_name(job, file);
    entry.is_further_name = entry.target != NULL;
    entry.target = entry.is_further_name ? entry.target : target;
    if (was_changed(job, status->st_mtim)) {
        entry.modified = (struct timespec){.tv_nsec = UTIME_NOW};
    }
    if (!entry.is_further_name &&
        (!read_attributes(entry.path, &job->attributes) ||
         (S_ISREG(entry.mode) && !read_extents(entry.path, &job->extents)) ||
         (S_ISLNK(entry.mode) && readlink(entry.path, target, sizeof(target) - 1) < 0))) {
        return false;
    }
    entry.attributes = bytes_span(&job->attributes);
    entry.extents = bytes_span(&job->extents);
    put_entry(out, &entry);
    return !job->attributes.failed && !job->extents.failed && !out->failed;
}

/* The order of creation decides the numbers of the files, which a program can see. */
static int order_names(const FTSENT **one, const FTSENT **other)
{
    return strcmp((*one)->fts_name, (*other)->fts_name);
}

/* A tmpfs in the store is the /tmp of a host. Any other mount is an overlay, which the next start
 * mounts again. That also replaces the simulator's own files in /tmp, such as the disk. */
static bool save_next(struct job *job, FTS *walk, FTSENT *file, struct bytes *out)
{
    struct statfs system;

    if (file->fts_info == FTS_DNR || file->fts_info == FTS_ERR || file->fts_info == FTS_NS) {
        errno = file->fts_errno;
        return false;
    }
    if (file->fts_info == FTS_DP || file->fts_level == FTS_ROOTLEVEL) {
        return true;
    }
    if (file->fts_statp->st_dev == file->fts_parent->fts_statp->st_dev) {
        const bool is_own = file->fts_parent->fts_number != 0 && tracer_is_own_name(file->fts_name);

        return save_file(job, file, false, out) && (!is_own || fts_set(walk, file, FTS_SKIP) == 0);
    }
    if (statfs(file->fts_path, &system) != 0) {
        return false;
    }
    file->fts_number = 1; /* it is a mount */
    return system.f_type == TMPFS_MAGIC ? save_file(job, file, true, out)
                                        : fts_set(walk, file, FTS_SKIP) == 0;
}

/* The end of the child frees the memory. */
static bool save_all(struct job *job)
{
    char top[] = STORE;
    FTS *walk = fts_open((char *[]){top, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, order_names);
    bool good = walk != NULL;
    struct mem_heap heap;
    struct bytes out;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&out, &heap.mem);
    bytes_init(&job->attributes, &heap.mem);
    bytes_init(&job->extents, &heap.mem);
    map_init(&job->firsts, &heap.mem, 0);
    for (FTSENT *file; good && (file = fts_read(walk)) != NULL;) {
        good = save_next(job, walk, file, &out);
    }
    return good && errno == 0 && write_all(job->output, 0, bytes_span(&out));
}

bool tracer_save_store(int store, int64_t since_ns, struct bytes *out)
{
    struct job job = {.store = store,
                      .work = save_all,
                      .output = memfd_create("store", MFD_CLOEXEC),
                      .since_ns = since_ns};
    const bool good = job.output >= 0 && run_in_store(&job) &&
                      read_all(job.output, 0, (size_t)lseek(job.output, 0, SEEK_END), out);

    if (job.output >= 0) {
        close(job.output);
    }
    return good;
}

/* ---- loading ---- */

static bool write_extents(const struct entry *entry)
{
    const int file = open(entry->path, O_WRONLY | O_CREAT | O_EXCL, 0600);
    bool good = file >= 0 && ftruncate(file, (off_t)entry->length) == 0;
    struct reader in;

    for (reader_init(&in, entry->extents, READER_MAX_WHOLE); good && reader_left(&in) > 0;) {
        const off_t offset = reader_i64(&in);

        good = write_all(file, offset, get_span(&in));
    }
    return good && close(file) == 0;
}

static bool create(const struct entry *entry)
{
    if (entry->is_further_name) {
        return link(entry->target, entry->path) == 0;
    }
    if (S_ISDIR(entry->mode)) {
        return mkdir(entry->path, 0700) == 0 && (!entry->is_mount || mounts_add_tmpfs(entry->path));
    }
    if (S_ISLNK(entry->mode)) {
        return symlink(entry->target, entry->path) == 0;
    }
    return S_ISREG(entry->mode) ? write_extents(entry)
                                : mknod(entry->path, entry->mode, entry->device) == 0;
}

/* chown comes first, because it clears the set-user-ID bit and the capabilities. */
static bool set_status(const struct entry *entry)
{
    const struct timespec times[] = {entry->modified, entry->modified};
    struct reader in;
    bool good;

    if (entry->is_further_name) {
        return true;
    }
    good = lchown(entry->path, entry->user, entry->group) == 0 &&
           (S_ISLNK(entry->mode) || chmod(entry->path, entry->mode & 07777) == 0);
    for (reader_init(&in, entry->attributes, READER_MAX_WHOLE); good && reader_left(&in) > 0;) {
        const char *name = get_text(&in);
        const struct span value = get_span(&in);

        good = lsetxattr(entry->path, name, value.at, value.len, 0) == 0;
    }
    return good && utimensat(AT_FDCWD, entry->path, times, AT_SYMLINK_NOFOLLOW) == 0;
}

static bool apply(struct span saved, bool (*step)(const struct entry *entry))
{
    struct reader in;
    bool good = true;

    for (reader_init(&in, saved, READER_MAX_WHOLE); good && reader_left(&in) > 0;) {
        const struct entry entry = get_entry(&in);

        good = in.err == ERR_OK && step(&entry);
    }
    return good;
}

/* A new file changes the time of its folder, and inherits a part of its status. */
static bool load_all(struct job *job)
{
    return apply(job->saved, create) && apply(job->saved, set_status);
}

bool tracer_load_store(int store, struct span saved)
{
    return run_in_store(&(struct job){.store = store, .work = load_all, .saved = saved});
}
