/* paths.c - the calls that name files. Linux executes them, and volume.c repeats what succeeds. */
#define _GNU_SOURCE
#include "sim/programs/kernel/volume.h"

#include "base/array.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

/* 0 if the place can get a new name, or if Linux rejects it anyway. `node` is NULL for a new file.
 */
static int64_t place_check_length(struct thread *thread, const struct place *place,
                                  const struct node *node)
{
    if (!place->on_disk || strlen(strrchr(place->path, '/') + 1) > NAME_MAX ||
        volume_fits(thread->kernel, node, place)) {
        return 0;
    }
    return unsupported(thread, ENAMETOOLONG, "a path of more than 254 bytes below {data}",
                       "configure shorter names");
}

/* 0 if a file can be created there now. */
static int64_t place_check_new(struct thread *thread, const struct place *place)
{
    int64_t result = place_check_length(thread, place, NULL);

    if (result != 0) {
        return result;
    }
    return volume_check(thread, place->folder, true);
}

/* Execute the call, if the disk allows a change of the node. */
static int64_t execute_on(struct thread *thread, struct node *node)
{
    int64_t result = volume_check(thread, node, false);

    if (result != 0) {
        return result;
    }
    mapping_collect(thread->kernel, node, 0, UINT64_MAX); /* a kill may still prevent the change */
    return tracee_execute(thread->tracee);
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
    return (path_begins(path, "/dev/fd/") || path_begins(path, "/proc/self/fd/")) &&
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
    return path_begins(path, "/proc/") || path_begins(path, "/sys/");
}

/* Runtimes and libraries read these for their metrics and tuning. */
static bool is_probed(const char *path)
{
    static const char *const names[] = {
        "auxv",         "cgroup",    "cgroups", "comm",       "coredump_filter", "cpuinfo",
        "filesystems",  "if_inet6",  "io",      "ipv6_route", "limits",          "loadavg",
        "meminfo",      "mountinfo", "mounts",  "netstat",    "oom_score_adj",   "smaps",
        "smaps_rollup", "stat",      "statm",   "status",     "uptime",          "version"};
    const char *name = strrchr(path, '/') + 1;

    if (strcmp(path, "/proc/self/stat") == 0) { /* many readers have no fallback, such as Node.js */
        return false;
    }
    if (strspn(name, "0123456789") == strlen(name)) { /* the JVM looks up its threads */
        return true;
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(names); i++) {
        if (strcmp(name, names[i]) == 0) {
            return true;
        }
    }
    return path_begins(path, "/sys/") || path_begins(path, "/proc/sys/");
}

static int64_t open_hidden(struct thread *thread, const char *path)
{
    char room[80];
    struct text what;

    if (is_probed(path)) {
        return unsupported_probe(thread, ENOENT, "statistics and settings in /proc or /sys",
                                 "sandboxes often hide them");
    }
    text_init(&what, room, sizeof(room));
    text_str(&what, "the file ");
    text_quoted(&what, span_text(path));
    return unsupported(thread, ENOENT, room, NO_ADVICE);
}

/* The private /dev has only the devices that tracer/mounts.c lists. */
static int64_t open_device(struct thread *thread, const char *path, int flags)
{
    struct stat status;

    if (strcmp(path, "/dev/ptmx") == 0 || path_begins(path, "/dev/pts/")) {
        return unsupported(thread, ENOENT, "a pseudo-terminal", "run it without a terminal");
    }
    if (strcmp(path, "/dev/tty") == 0) {
        return -ENXIO; /* a service has no controlling terminal */
    }
    if ((flags & O_CREAT) != 0 || path_begins(path, "/dev/shm/") ||
        place_stat(thread->kernel, path, &status)) {
        return CALL_PASSES;
    }
    return unsupported_probe(thread, ENOENT, "a device in /dev", "containers also have only a few");
}

static int64_t open_check(struct thread *thread, const struct place *place, int flags)
{
    if (place->node == NULL) {
        return (flags & O_CREAT) != 0 ? place_check_new(thread, place) : 0;
    }
    if ((flags & O_TMPFILE) == O_TMPFILE && (flags & O_ACCMODE) != O_RDONLY && place->on_disk) {
        return unsupported_probe(thread, EOPNOTSUPP, "O_TMPFILE on the simulated disk",
                                 "many file systems lack it");
    }
    return (flags & O_TRUNC) != 0 ? volume_check(thread, place->node, false) : 0;
}

static int64_t open_in_tmpfs(struct thread *thread, const struct place *place, int flags)
{
    struct kernel *kernel = thread->kernel;
    struct node *node = place->node;
    struct object *file;
    int64_t result = open_check(thread, place, flags);

    if (result != 0) {
        return result;
    }
    result = tracee_execute(thread->tracee);
    if (result < 0 || (flags & O_TMPFILE) == O_TMPFILE) {
        return result;
    }
    /* A fixed file of the setup comes onto the disk when it is opened for writing. */
    if (node == NULL || (place->on_disk && !node->on_disk && (flags & O_ACCMODE) != O_RDONLY)) {
        node = volume_create(kernel, place);
    } else if ((flags & O_TRUNC) != 0) {
        volume_resize(kernel, node, 0);
    }
    if (node == NULL) {
        return CALL_GONE;
    }
    file = object_make(kernel, OBJECT_FILE,
                       flags & (O_ACCMODE | O_APPEND | O_SYNC | O_DIRECT | O_PATH));
    file->node = node;
    file->failures_seen = node->failures;
    node->users++;
    descriptor_set(kernel, thread->process, (int)result, file);
    return result;
}

/* A read-only mount does not protect named pipes and devices. */
static int64_t open_on_host(struct thread *thread, struct path path, const struct place *place,
                            int flags)
{
    char given[PATH_BYTES];
    struct stat status;

    if (path_begins(place->path, "/dev/")) {
        return open_device(thread, place->path, flags);
    }
    if (path_begins(place->path, "/proc/")) {
        return CALL_PASSES;
    }
    if ((flags & O_ACCMODE) != O_RDONLY && place_stat(thread->kernel, place->path, &status) &&
        !S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode) && !S_ISLNK(status.st_mode)) {
        return kernel_refuse(thread->kernel, "a named pipe or device of the host",
                             "write to the standard output or below {data} instead");
    }
    /* The path with its links, since they can change too. */
    if (kernel_reads != NULL && !place->on_disk &&
        paths_resolve(thread, path.folder, path.at, given) == 0) {
        kernel_reads(path_begins(given, "/proc/") ? place->path : given);
    }
    return CALL_PASSES;
}

static int64_t open_path(struct thread *thread, struct path path, int flags)
{
    struct place place;
    struct object *object;
    int64_t result;

    if ((flags & O_PATH) != 0) { /* open(2): the other flags are ignored */
        flags &= O_PATH | O_CLOEXEC | O_DIRECTORY | O_NOFOLLOW;
    }
    path.follows = (flags & O_NOFOLLOW) == 0 && (flags & (O_CREAT | O_EXCL)) != (O_CREAT | O_EXCL);
    result = place_find(thread, path, &place);
    if (result != 0) {
        return result;
    }
    if (place.folder != NULL) {
        return open_in_tmpfs(thread, &place, flags);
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
        return open_hidden(thread, place.path);
    }
    return open_on_host(thread, path, &place, flags);
}

HANDLER(open)
{
    const int flags = arg_int(thread, 1);

    return open_path(thread, path_plain(thread, 0, true), flags);
}

HANDLER(openat)
{
    const int flags = arg_int(thread, 2);

    return open_path(thread, path_in_folder(thread, 0, true), flags);
}

HANDLER(creat)
{
    return open_path(thread, path_plain(thread, 0, true), O_WRONLY | O_CREAT | O_TRUNC);
}

HANDLER(truncate)
{
    const uint64_t length = arg(thread, 1);
    struct place place;
    int64_t result = place_find_changed(thread, path_plain(thread, 0, true), &place);

    if (result != 0) {
        return result;
    }
    if (place.node == NULL) {
        return CALL_PASSES;
    }
    result = execute_on(thread, place.node);
    if (result == 0) {
        volume_resize(thread->kernel, place.node, length);
    }
    return result;
}

/* ---- changes of folders ---- */

/* Each folder of the simulated disk behaves like a mounted file system. */
static bool is_mount_point(const struct place *place)
{
    return place->on_disk ? strcmp(place->name, ".") == 0 : strcmp(place->path, PROGRAM_DISK) == 0;
}

static bool is_same_mount(const struct place *one, const struct place *other)
{
    return one->on_disk == other->on_disk && one->dir == other->dir;
}

static int64_t create_at(struct thread *thread, const struct place *place)
{
    int64_t result;

    if (place->folder == NULL || place->node != NULL) {
        return CALL_PASSES;
    }
    result = place_check_new(thread, place);
    if (result != 0) {
        return result;
    }
    result = tracee_execute(thread->tracee);
    if (result == 0 && volume_create(thread->kernel, place) == NULL) {
        return CALL_GONE;
    }
    return result;
}

static int64_t mkdir_path(struct thread *thread, struct path path)
{
    struct place place;
    int64_t result = place_find_changed(thread, path, &place);

    if (result != 0) {
        return result;
    }
    return create_at(thread, &place);
}

HANDLER(mkdir)
{
    return mkdir_path(thread, path_plain(thread, 0, false));
}

HANDLER(mkdirat)
{
    return mkdir_path(thread, path_in_folder(thread, 0, false));
}

static int64_t remove_path(struct thread *thread, struct path path, int flags)
{
    struct place place;
    int64_t result = place_find_changed(thread, path, &place);

    if (result != 0) {
        return result;
    }
    if (place.node == NULL) {
        return CALL_PASSES;
    }
    if (flags == AT_REMOVEDIR && is_mount_point(&place)) {
        return -EBUSY;
    }
    result = execute_on(thread, place.node);
    if (result == 0) {
        volume_remove(thread->kernel, &place);
    }
    return result;
}

HANDLER(unlink)
{
    return remove_path(thread, path_plain(thread, 0, false), 0);
}

HANDLER(rmdir)
{
    return remove_path(thread, path_plain(thread, 0, false), AT_REMOVEDIR);
}

HANDLER(unlinkat)
{
    const int flags = arg_int(thread, 2);

    return remove_path(thread, path_in_folder(thread, 0, false), flags);
}

static int64_t rename_path(struct thread *thread, struct path old, struct path new, uint32_t flags)
{
    struct place from;
    struct place to;
    int64_t result = place_find_changed(thread, old, &from);

    if (result != 0) {
        return result;
    }
    result = place_find_changed(thread, new, &to);
    if (result != 0) {
        return result;
    }
    if (from.folder == NULL || to.folder == NULL) {
        return CALL_PASSES;
    }
    if (!is_same_mount(&from, &to)) {
        return -EXDEV;
    }
    if (from.node == NULL) {
        return CALL_PASSES;
    }
    if (is_mount_point(&from) || is_mount_point(&to)) {
        return -EBUSY;
    }
    if (from.on_disk && (flags & (RENAME_EXCHANGE | RENAME_WHITEOUT)) != 0) {
        return unsupported(thread, EINVAL, "RENAME_EXCHANGE or RENAME_WHITEOUT of a data file",
                           NO_ADVICE);
    }
    result = place_check_length(thread, &to, from.node);
    if (result != 0) {
        return result;
    }
    result = execute_on(thread, from.node);
    if (result == 0 && (flags & RENAME_EXCHANGE) == 0) {
        volume_rename(thread->kernel, &from, &to);
    }
    return result;
}

HANDLER(rename)
{
    return rename_path(thread, path_plain(thread, 0, false), path_plain(thread, 1, false), 0);
}

HANDLER(renameat)
{
    return rename_path(thread, path_in_folder(thread, 0, false), path_in_folder(thread, 2, false),
                       0);
}

HANDLER(renameat2)
{
    const uint32_t flags = (uint32_t)arg_int(thread, 4);

    return rename_path(thread, path_in_folder(thread, 0, false), path_in_folder(thread, 2, false),
                       flags);
}

/* ---- links: link(2) and symlink(2) give EPERM on a file system that has none ---- */

static int64_t link_path(struct thread *thread, struct path old, struct path new)
{
    struct place from;
    struct place to;
    int64_t result = place_find(thread, old, &from);

    if (result != 0) {
        return result;
    }
    result = place_find_changed(thread, new, &to);
    if (result != 0) {
        return result;
    }
    if (to.folder == NULL || to.node != NULL) {
        return CALL_PASSES;
    }
    if (!is_same_mount(&from, &to)) {
        return from.folder != NULL && from.node == NULL ? -ENOENT : -EXDEV;
    }
    if (to.on_disk && from.node != NULL) {
        return unsupported(thread, EPERM, "a hard link on the simulated disk",
                           "configure it to copy or rename its files");
    }
    result = tracee_execute(thread->tracee);
    if (result == 0) {
        volume_touch(thread->kernel, to.folder);
    }
    return result;
}

HANDLER(link)
{
    return link_path(thread, path_plain(thread, 0, false), path_plain(thread, 1, false));
}

HANDLER(linkat)
{
    const bool follows = (arg_int(thread, 4) & AT_SYMLINK_FOLLOW) != 0;

    return link_path(thread, path_in_folder(thread, 0, follows), path_in_folder(thread, 2, false));
}

static int64_t symlink_path(struct thread *thread, struct path path)
{
    struct place place;
    int64_t result = place_find_changed(thread, path, &place);

    if (result != 0) {
        return result;
    }
    if (place.on_disk && place.folder != NULL && place.node == NULL) {
        return unsupported(thread, EPERM, "a symbolic link on the simulated disk",
                           "configure it to copy or rename its files");
    }
    return create_at(thread, &place);
}

HANDLER(symlink)
{
    return symlink_path(thread, path_plain(thread, 1, false));
}

HANDLER(symlinkat)
{
    return symlink_path(thread, path_in_folder(thread, 1, false));
}
