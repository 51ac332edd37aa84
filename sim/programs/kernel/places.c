/* places.c - finds out where a path leads, before Linux executes its call.
 *
 * The answer only has to be right if Linux accepts the path. Symbolic links can lead to the
 * simulated disk, and away from it. */
#define _GNU_SOURCE
#include "sim/programs/kernel/volume.h"

#include <fcntl.h>
#include <unistd.h>

#define LINKS_MAX 40u /* in one path; see path_resolution(7) */

/* A path that is being resolved. */
struct walk {
    const struct thread *thread;
    char *path; /* the parts so far; empty for the root */
    size_t len;
    char room[PATH_BYTES];
    const char *rest; /* in `room` */
    uint32_t links;
};

struct path path_plain(const struct thread *thread, uint32_t nth, bool follows)
{
    return (struct path){.folder = AT_FDCWD, .at = arg(thread, nth), .follows = follows};
}

struct path path_in_folder(const struct thread *thread, uint32_t nth, bool follows)
{
    return (struct path){
        .folder = arg_int(thread, nth), .at = arg(thread, nth + 1), .follows = follows};
}

bool place_stat(const struct kernel *kernel, const char *path, struct stat *status)
{
    return fstatat(kernel->volume->root, path + strspn(path, "/"), status,
                   AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH) == 0;
}

/* The name of an absolute path on the simulated disk; NULL if it is elsewhere. */
static const char *name_on_disk(const struct kernel *kernel, const char *path, enum file_dir *dir)
{
    for (uint32_t i = 0; i <= DIR_CONF; i++) {
        const char *folder = kernel->setup->folders[i];
        size_t len = folder == NULL ? 0 : strlen(folder) - 1;

        if (len > 0 && strncmp(path, folder, len) == 0 && (path[len] == 0 || path[len] == '/')) {
            *dir = (enum file_dir)i;
            return path[len] == 0 ? "." : path + len + 1;
        }
    }
    return NULL;
}

/* ---- links ---- */

/* In /proc, only the links to the thread's own folders and files are followed. */
static bool read_own_link(const struct thread *thread, const char *path, char target[PATH_BYTES])
{
    const char *name;
    uint64_t number;
    int descriptor = AT_FDCWD;

    if (!path_begins(path, "/proc/self/") && !path_begins(path, "/proc/thread-self/")) {
        return false;
    }
    name = strchr(path + strlen("/proc/"), '/') + 1;
    if (strcmp(name, "root") == 0) {
        memcpy(target, "/", 2);
        return true;
    }
    if (path_begins(name, "fd/") && text_parse_u64(span_text(name + 3), &number) == ERR_OK &&
        number < DESCRIPTORS_MAX) {
        descriptor = (int)number;
    } else if (strcmp(name, "cwd") != 0) {
        return false;
    }
    return tracee_path_of(thread->tracee, descriptor, target, PATH_BYTES) && target[0] == '/' &&
           strstr(target, " (deleted)") == NULL;
}

static bool read_link(const struct thread *thread, const char *path, char target[PATH_BYTES])
{
    ssize_t len;

    if (path_begins(path, "/proc/")) {
        return read_own_link(thread, path, target);
    }
    if (path_begins(path, "/sys/")) {
        return false;
    }
    len = readlinkat(thread->kernel->volume->root, path + 1, target, PATH_BYTES - 1);
    target[len < 0 ? 0 : len] = 0;
    return len > 0;
}

static void walk_up(struct walk *walk)
{
    while (walk->len > 0 && walk->path[--walk->len] != '/') {
    }
    walk->path[walk->len] = 0;
}

/* If the last part so far is a link, its target takes its place. */
static int64_t walk_follow(struct walk *walk)
{
    char target[PATH_BYTES];
    size_t len;

    if (!read_link(walk->thread, walk->path, target)) {
        return 0;
    }
    if (++walk->links > LINKS_MAX) {
        return -ELOOP;
    }
    len = strlen(target);
    if (len + strlen(walk->rest) >= PATH_BYTES) {
        return -ENAMETOOLONG;
    }
    memmove(walk->room + len, walk->rest, strlen(walk->rest) + 1);
    memcpy(walk->room, target, len);
    walk->rest = walk->room;
    walk->len = target[0] == '/' ? 0 : walk->len;
    walk_up(walk);
    return 0;
}

/* ---- paths ---- */

static int64_t walk_begin(struct walk *walk, struct path path)
{
    const struct tracee *tracee = walk->thread->tracee;

    if (!tracee_read_string(tracee, path.at, walk->room, sizeof(walk->room))) {
        return -EFAULT;
    }
    walk->rest = walk->room;
    walk->len = 0;
    walk->links = 0;
    if (walk->room[0] != '/') {
        if (!tracee_path_of(tracee, path.folder, walk->path, PATH_BYTES) || walk->path[0] != '/') {
            return -EBADF;
        }
        walk->len = strcmp(walk->path, "/") == 0 ? 0 : strlen(walk->path);
    }
    walk->path[walk->len] = 0;
    return 0;
}

static int64_t walk_parts(struct walk *walk, bool follows_inner, bool follows_last)
{
    int64_t result = 0;

    while (result == 0 && *(walk->rest += strspn(walk->rest, "/")) != 0) {
        struct span name = span_make(walk->rest, strcspn(walk->rest, "/"));

        walk->rest += name.len;
        if (span_is(name, "..") && path_begins(walk->path, "/proc/")) {
            result = -ENOENT; /* it may be a link that is not followed */
        } else if (span_is(name, "..")) {
            walk_up(walk);
        } else if (walk->len + name.len + 2 > PATH_BYTES) {
            result = -ENAMETOOLONG;
        } else if (!span_is(name, ".")) {
            walk->path[walk->len++] = '/';
            memcpy(walk->path + walk->len, name.at, name.len);
            walk->len += name.len;
            walk->path[walk->len] = 0;
            if (*walk->rest == 0 ? follows_last : follows_inner) {
                result = walk_follow(walk);
            }
        }
    }
    return result;
}

int64_t paths_resolve(const struct thread *thread, int folder, uint64_t at, char path[PATH_BYTES])
{
    struct walk walk;
    int64_t result;

    walk.thread = thread;
    walk.path = path;
    result = walk_begin(&walk, (struct path){.folder = folder, .at = at});
    if (result != 0) {
        return result;
    }
    return walk_parts(&walk, false, false);
}

static void place_look_up(struct kernel *kernel, struct place *place)
{
    char *slash = strrchr(place->path, '/');
    struct stat status;

    if (strcmp(place->path, "/tmp") == 0) {
        place->folder = place_stat(kernel, "/tmp", &status) ? volume_get(kernel, &status) : NULL;
    } else if (path_begins(place->path, "/tmp/")) {
        *slash = 0;
        if (place_stat(kernel, place->path, &status) && S_ISDIR(status.st_mode)) {
            place->folder = volume_get(kernel, &status);
        }
        *slash = '/';
    }
    if (place->folder == NULL || !place_stat(kernel, place->path, &status)) {
        return;
    }
    place->node = volume_get(kernel, &status);
    place->has_other_names = !S_ISDIR(status.st_mode) && status.st_nlink > 1;
    if (place->node == NULL) { /* an entry of the host that is mounted here */
        place->folder = NULL;
    }
}

int64_t place_find(const struct thread *thread, struct path path, struct place *place)
{
    struct walk walk;
    int64_t result;

    walk.thread = thread;
    walk.path = place->path;
    result = walk_begin(&walk, path);
    if (result == 0) {
        result = walk_parts(&walk, true, path.follows);
    }
    if (result == -EFAULT || result == -EBADF || result == -ELOOP) {
        return CALL_PASSES; /* Linux fails too, and knows which error comes first */
    }
    if (result == -ENAMETOOLONG) { /* Linux limits only the path that the program gives */
        unsupported_note(thread->kernel, "a file whose absolute path has more than 4,095 bytes",
                         "configure shorter names");
    }
    if (result != 0) {
        return result;
    }
    place->dir = DIR_DATA;
    place->name = name_on_disk(thread->kernel, place->path, &place->dir);
    place->on_disk = place->name != NULL;
    place->folder = NULL;
    place->node = NULL;
    place->has_other_names = false;
    place_look_up(thread->kernel, place);
    return 0;
}

int64_t place_find_changed(struct thread *thread, struct path path, struct place *place)
{
    int64_t result = place_find(thread, path, place);

    if (result == 0 && path_begins(place->path, "/proc/")) {
        return unsupported(thread, ENOENT, "a change of a file through /proc", NO_ADVICE);
    }
    return result;
}
