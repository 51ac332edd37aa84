/* paths.c - the calls that name files. Linux executes them, and volume.c repeats what succeeds. */
#define _GNU_SOURCE
#include "sim/programs/kernel/kernel_in.h"

#include "base/array.h"
#include "base/ensure.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

/* A path argument: its address, and the descriptor at which a relative path begins. */
struct path {
    int folder;
    uint64_t at;
};
/* Where such a path leads. */
struct place {
    char path[PATH_BYTES];
    bool on_disk;
    enum file_dir dir;
    const char *name;
};

static bool begins(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

/* Symbolic links are not followed: none can lead to the simulated disk (see call_link). */
int64_t paths_resolve(const struct thread *thread, int folder, uint64_t at, char path[PATH_BYTES])
{
    char given[PATH_BYTES];
    size_t len = 0;

    if (!tracee_read_string(thread->tracee, at, given, sizeof(given))) {
        return -EFAULT;
    }
    if (given[0] != '/') {
        if (!tracee_path_of(thread->tracee, folder, path, PATH_BYTES)) {
            return -EBADF;
        }
        len = strcmp(path, "/") == 0 ? 0 : strlen(path);
    }
    for (const char *part = given; *part != 0; part += strspn(part, "/")) {
        struct span name = span_make(part, strcspn(part, "/"));

        part += name.len;
        if (span_is(name, "..")) {
            while (len > 0 && path[--len] != '/') {
            }
        } else if (len + name.len + 2 > PATH_BYTES) {
            return -ENAMETOOLONG;
        } else if (name.len > 0 && !span_is(name, ".")) {
            path[len++] = '/';
            memcpy(path + len, name.at, name.len);
            len += name.len;
        }
    }
    path[len] = 0;
    return 0;
}

static struct path path_plain(const struct thread *thread, uint32_t nth)
{
    return (struct path){.folder = AT_FDCWD, .at = arg(thread, nth)};
}

/* The folder is argument `nth`, and the path follows it. */
static struct path path_in_folder(const struct thread *thread, uint32_t nth)
{
    return (struct path){.folder = arg_int(thread, nth), .at = arg(thread, nth + 1)};
}

static int64_t place_find(const struct thread *thread, struct path path, struct place *place)
{
    int64_t result = paths_resolve(thread, path.folder, path.at, place->path);

    if (result != 0) {
        return result;
    }
    place->dir = DIR_DATA;
    place->name = "";
    place->on_disk = volume_locate(thread->kernel, place->path, &place->dir, &place->name);
    if (strlen(place->name) + 2 > NAME_BYTES) {
        return -ENAMETOOLONG;
    }
    return 0;
}

static struct node *place_node(const struct kernel *kernel, const struct place *place)
{
    struct node *file;

    if (!place->on_disk) {
        return NULL;
    }
    file = volume_find(kernel, place->dir, place->name, false);
    return file != NULL ? file : volume_find(kernel, place->dir, place->name, true);
}

/* ---- open ---- */

/* The descriptor that a path such as /dev/stdout names; -1 for other paths. */
static int descriptor_named(const char *path)
{
    static const char *const standard[] = {"/dev/stdin", "/dev/stdout", "/dev/stderr"};
    uint64_t number;

    for (uint32_t i = 0; i < ARRAY_COUNT(standard); i++) {
        if (strcmp(path, standard[i]) == 0) {
            return (int)i;
        }
    }
    return (begins(path, "/dev/fd/") || begins(path, "/proc/self/fd/")) &&
                   text_parse_u64(span_text(strrchr(path, '/') + 1), &number) == ERR_OK &&
                   number < DESCRIPTORS_MAX
               ? (int)number
               : -1;
}

/* The rest of /proc and /sys describes the real machine, and changes from run to run. */
static bool is_hidden(const char *path)
{
    static const char *const visible[] = {"/proc/self/exe", "/proc/self/maps", "/proc/self/cmdline",
                                          "/proc/self/environ", "/proc/self/fd"};

    for (uint32_t i = 0; i < ARRAY_COUNT(visible); i++) {
        if (strcmp(path, visible[i]) == 0) {
            return false;
        }
    }
    return begins(path, "/proc/") || begins(path, "/sys/");
}

static int64_t open_on_disk(struct thread *thread, const struct place *place, int flags)
{
    struct kernel *kernel = thread->kernel;
    struct node *node = place_node(kernel, place);
    bool changes = (flags & O_TRUNC) != 0 || (node == NULL && (flags & O_CREAT) != 0);
    int64_t result = changes ? volume_check(thread, place->dir, node == NULL) : 0;
    struct object *file;

    if (result != 0) {
        return result;
    }
    if ((flags & O_TMPFILE) == O_TMPFILE) {
        return -EOPNOTSUPP;
    }
    result = tracee_execute(thread->tracee);
    if (result < 0 || (node == NULL && (flags & (O_ACCMODE | O_CREAT)) == O_RDONLY)) {
        return result; /* the second case is a fixed file of the setup */
    }
    if (node == NULL) {
        node = volume_create(kernel, place->dir, place->name, false);
    } else if ((flags & O_TRUNC) != 0 && node->length > 0) {
        volume_resize(kernel, node, 0);
    }
    file = object_make(kernel, OBJECT_FILE, flags & (O_ACCMODE | O_DSYNC));
    file->node = node;
    node->users++;
    descriptor_set(kernel, thread->process, (int)result, file);
    return result;
}

/* A read-only mount does not protect named pipes and devices. */
static int64_t open_on_host(struct thread *thread, const char *path, int flags)
{
    struct stat status;

    if (begins(path, "/dev/")) {
        return CALL_PASSES;
    }
    if ((flags & O_ACCMODE) != O_RDONLY && stat(path, &status) == 0 && !S_ISREG(status.st_mode) &&
        !S_ISDIR(status.st_mode)) {
        return kernel_refuse(thread->kernel, "a named pipe or device of the host",
                             "write to the standard output or below {data} instead");
    }
    if (kernel_reads != NULL && !begins(path, "/proc/")) {
        kernel_reads(path);
    }
    return CALL_PASSES;
}

static int64_t open_path(struct thread *thread, struct path path, int flags)
{
    struct place place;
    struct object *object;
    int64_t result = place_find(thread, path, &place);

    if (result != 0) {
        return result;
    }
    if (place.on_disk) {
        return open_on_disk(thread, &place, flags);
    }
    if (strcmp(place.path, "/dev/urandom") == 0 || strcmp(place.path, "/dev/random") == 0) {
        return descriptor_open(
            thread, object_make(thread->kernel, OBJECT_RANDOM, flags & O_ACCMODE), flags);
    }
    object = descriptor_find(thread, descriptor_named(place.path));
    if (object != NULL && object->kind != OBJECT_FILE) {
        return descriptor_open(thread, object, flags);
    }
    if (is_hidden(place.path)) {
        return -ENOENT;
    }
    return open_on_host(thread, place.path, flags);
}

HANDLER(open)
{
    const int flags = arg_int(thread, 1);

    return open_path(thread, path_plain(thread, 0), flags);
}

HANDLER(openat)
{
    const int flags = arg_int(thread, 2);

    return open_path(thread, path_in_folder(thread, 0), flags);
}

HANDLER(creat)
{
    return open_path(thread, path_plain(thread, 0), O_WRONLY | O_CREAT | O_TRUNC);
}

/* ---- changes of directories ---- */

/* Execute the call, if the disk allows it. */
static int64_t place_execute(struct thread *thread, const struct place *place, bool needs_space)
{
    int64_t result = volume_check(thread, place->dir, needs_space);

    ENSURE(place->on_disk);
    if (result != 0) {
        return result;
    }
    return tracee_execute(thread->tracee);
}

static int64_t mkdir_path(struct thread *thread, struct path path)
{
    struct place place;
    int64_t result = place_find(thread, path, &place);

    if (result != 0) {
        return result;
    }
    if (!place.on_disk || place_node(thread->kernel, &place) != NULL) {
        return CALL_PASSES;
    }
    result = place_execute(thread, &place, true);
    if (result == 0) {
        (void)volume_create(thread->kernel, place.dir, place.name, true);
    }
    return result;
}

HANDLER(mkdir)
{
    return mkdir_path(thread, path_plain(thread, 0));
}

HANDLER(mkdirat)
{
    return mkdir_path(thread, path_in_folder(thread, 0));
}

static int64_t remove_path(struct thread *thread, struct path path)
{
    struct place place;
    struct node *node;
    int64_t result = place_find(thread, path, &place);

    if (result != 0) {
        return result;
    }
    node = place_node(thread->kernel, &place);
    if (node == NULL) {
        return CALL_PASSES;
    }
    if (strcmp(place.name, ".") == 0) {
        return -EBUSY; /* as for a mount point */
    }
    result = place_execute(thread, &place, false);
    if (result == 0) {
        volume_remove(thread->kernel, node);
    }
    return result;
}

HANDLER(remove)
{
    return remove_path(thread, path_plain(thread, 0));
}

HANDLER(unlinkat)
{
    return remove_path(thread, path_in_folder(thread, 0));
}

static int64_t places_find(const struct thread *thread, struct path old, struct path new,
                           struct place *from, struct place *to)
{
    int64_t result = place_find(thread, old, from);

    if (result != 0) {
        return result;
    }
    return place_find(thread, new, to);
}

/* Each folder of the simulated disk behaves like a file system of its own. */
static int64_t rename_path(struct thread *thread, struct path old, struct path new, int flags)
{
    struct kernel *kernel = thread->kernel;
    struct place from;
    struct place to;
    struct node *node;
    int64_t result = places_find(thread, old, new, &from, &to);

    if (result != 0) {
        return result;
    }
    if (!from.on_disk && !to.on_disk) {
        return CALL_PASSES;
    }
    if (from.on_disk != to.on_disk || from.dir != to.dir) {
        return -EXDEV;
    }
    if ((flags & ~RENAME_NOREPLACE) != 0) {
        return -EINVAL;
    }
    node = place_node(kernel, &from);
    if (node != NULL && !volume_rename(kernel, node, to.name, true)) {
        return -ENAMETOOLONG;
    }
    if (strcmp(from.name, ".") == 0) {
        return -EBUSY;
    }
    result = place_execute(thread, &from, false);
    if (result == 0 && node != NULL) {
        (void)volume_rename(kernel, node, to.name, false);
    }
    return result;
}

HANDLER(rename)
{
    return rename_path(thread, path_plain(thread, 0), path_plain(thread, 1), 0);
}

HANDLER(renameat)
{
    return rename_path(thread, path_in_folder(thread, 0), path_in_folder(thread, 2), 0);
}

HANDLER(renameat2)
{
    const int flags = arg_int(thread, 4);

    return rename_path(thread, path_in_folder(thread, 0), path_in_folder(thread, 2), flags);
}

static int64_t link_path(struct thread *thread, struct path old, struct path new)
{
    struct place from;
    struct place to;
    int64_t result = places_find(thread, old, new, &from, &to);

    if (result != 0) {
        return result;
    }
    if (begins(from.path, PROGRAM_DISK) || begins(to.path, PROGRAM_DISK)) {
        return kernel_refuse(thread->kernel, "a hard or symbolic link on the simulated disk",
                             "configure it to copy or rename its files");
    }
    return CALL_PASSES;
}

HANDLER(link)
{
    return link_path(thread, path_plain(thread, 0), path_plain(thread, 1));
}

HANDLER(linkat)
{
    return link_path(thread, path_in_folder(thread, 0), path_in_folder(thread, 2));
}

HANDLER(symlink)
{
    return link_path(thread, path_plain(thread, 0), path_plain(thread, 1));
}

HANDLER(symlinkat)
{
    return link_path(thread, path_plain(thread, 0), path_in_folder(thread, 1));
}

HANDLER(truncate)
{
    const uint64_t length = arg(thread, 1);
    struct place place;
    struct node *node;
    int64_t result = place_find(thread, path_plain(thread, 0), &place);

    if (result != 0) {
        return result;
    }
    node = place_node(thread->kernel, &place);
    if (node == NULL) {
        return CALL_PASSES;
    }
    result = place_execute(thread, &place, false);
    if (result == 0) {
        volume_resize(thread->kernel, node, length);
    }
    return result;
}
