/* root_disk.c - fills a folder of the entry `disk` with the files that the image has there, as
 * Docker does with a new volume. That happens before the first start, and after a wipe. The
 * entry `fill` can do the same for /tmp. */
#define _GNU_SOURCE
#include "sim/programs/kernel/root.h"

#include "base/ensure.h"
#include "sim/programs/container.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define COPIED_BYTES_MAX (256u << 20)
#define COPIED_FILES_MAX 10000u

struct filling {
    struct kernel *kernel;
    struct bytes *list;    /* of struct tracer_file; NULL if the files go to the disk */
    char name[NAME_BYTES]; /* in the root, without the first slash */
    uint64_t bytes, files;
    const char *mistake;
};

static bool disk_has(const struct kernel *kernel, const char *name)
{
    struct file_view view;

    for (uint32_t i = 0; sim_file_at(kernel->run->sim, kernel->number, i, &view); i++) {
        if (view.dir == DIR_DATA && span_is(view.name, name)) {
            return true;
        }
    }
    return false;
}

static void put_on_list(const struct filling *filling, const struct stat *real, struct span bytes)
{
    struct fx *fx = filling->kernel->fx;
    struct tracer_file file = {
        .bytes = fx_copy(fx, bytes), .length = bytes.len, .has_status = true};
    struct sim_file_status status;
    char path[NAME_BYTES + 1];

    if (strcmp(filling->name, "tmp/") == 0) { /* it stays open to all users */
        return;
    }
    snprintf(path, sizeof(path), "/%s", filling->name);
    volume_take_status(&status, real);
    file.path = (const char *)fx_copy(fx, span_make(path, strlen(path) + 1)).at;
    file.mode = status.mode;
    file.user = status.user;
    file.group = status.group;
    ENSURE(file.path != NULL && file.bytes.len == bytes.len);
    bytes_raw(filling->list, &file, sizeof(file));
}

static void put(const struct filling *filling, const struct stat *real, struct span bytes)
{
    const struct kernel *kernel = filling->kernel;
    const struct file_view view = {.dir = DIR_DATA, .name = span_text(filling->name)};
    struct sim_file_status status;

    if (filling->list != NULL) {
        put_on_list(filling, real, bytes);
        return;
    }
    (void)sim_file_put(kernel->run->sim, kernel->number, view.dir, view.name, bytes);
    status = sim_file_get_status(kernel->run->sim, kernel->number, view.dir, view.name);
    volume_take_status(&status, real);
    sim_file_put_status(kernel->run->sim, kernel->number, &view, &status);
}

static void copy_content(struct filling *filling, int folder, const char *name,
                         const struct stat *status)
{
    const size_t size = (size_t)status->st_size;
    uint8_t *bytes = kernel_scratch(filling->kernel, size);
    const int file =
        S_ISLNK(status->st_mode) ? -1 : openat(folder, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    const ssize_t len = S_ISLNK(status->st_mode) ? readlinkat(folder, name, (char *)bytes, size)
                                                 : read(file, bytes, size);

    if (len == status->st_size) {
        put(filling, status, span_make(bytes, size));
    } else {
        filling->mistake = "it cannot be read";
    }
    if (file >= 0) {
        close(file);
    }
}

static int is_inner(const struct dirent *entry)
{
    return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

static int order_names(const struct dirent **one, const struct dirent **other)
{
    return strcmp((*one)->d_name, (*other)->d_name);
}

/* Does an entry give this folder other content than the one around it would? */
static bool has_own_content(const struct filling *filling)
{
    const struct program_host *host = filling->kernel->setup->host;
    char path[NAME_BYTES + 1];

    snprintf(path, sizeof(path), "/%.*s", (int)strlen(filling->name) - 1, filling->name);
    if (!host_has_word(host, PART_DISK, path) && !host_has_word(host, PART_SHARE, path)) {
        return host_has_word(host, PART_TMPFS, path);
    }
    return host_has_word(host, PART_FILL, path) || host_has_word(host, PART_EMPTY, path);
}

static void copy_folder(struct filling *filling, int folder);

/* Devices, pipes and sockets are left out. */
// NOLINTNEXTLINE(misc-no-recursion): the length of a name limits the depth
static void copy_entry(struct filling *filling, int folder, const char *name)
{
    const size_t len = strlen(filling->name);
    struct stat status;

    if (fstatat(folder, name, &status, AT_SYMLINK_NOFOLLOW) != 0) {
        filling->mistake = "it cannot be read";
        return;
    }
    filling->bytes += (uint64_t)status.st_size;
    if (len + strlen(name) + 1 >= NAME_BYTES) {
        filling->mistake = "a path in it has more than 255 bytes";
    } else if (filling->bytes > COPIED_BYTES_MAX || ++filling->files > COPIED_FILES_MAX) {
        filling->mistake =
            filling->list != NULL
                ? "/tmp may begin with 256 MiB and 10,000 files at most"
                : "the folders of `disk` may begin with 256 MiB and 10,000 files at most";
    } else if (S_ISDIR(status.st_mode)) {
        memcpy(stpcpy(filling->name + len, name), "/", 2);
        if (!has_own_content(filling)) {
            copy_folder(filling, openat(folder, name, O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
        }
    } else if (S_ISREG(status.st_mode) || S_ISLNK(status.st_mode)) {
        memcpy(filling->name + len, name, strlen(name) + 1);
        copy_content(filling, folder, name, &status);
    }
    if (filling->mistake == NULL) {
        filling->name[len] = 0;
    }
}

/* This closes the folder. */
// NOLINTNEXTLINE(misc-no-recursion)
static void copy_folder(struct filling *filling, int folder)
{
    struct dirent **entries;
    struct stat status;
    // NOLINTBEGIN(clang-analyzer-unix.StdCLibraryFunctions): -1 fails with EBADF
    const int count =
        fstat(folder, &status) != 0 ? -1 : scandirat(folder, ".", &entries, is_inner, order_names);
    // NOLINTEND(clang-analyzer-unix.StdCLibraryFunctions)

    if (count < 0) {
        filling->mistake = "it cannot be read";
    } else {
        put(filling, &status, (struct span){0});
        for (int i = 0; i < count; i++) {
            if (filling->mistake == NULL) {
                copy_entry(filling, folder, entries[i]->d_name);
            }
            free(entries[i]);
        }
        free(entries);
    }
    if (folder >= 0) {
        close(folder);
    }
}

/* The folder with which a volume at this path begins; -1 if there is none. */
static int open_covered(const struct program_host *host, const char *path)
{
    const char *const *copy =
        host_has_word(host, PART_FILL, path) ? NULL : host_find_copy(host, path);

    return copy == NULL ? root_open_folder(host_root(host), path)
                        : root_open_folder(root_locate(copy[0]), host_path_below(path, copy[1]));
}

static void take_options(struct mount_options options, struct stat *status)
{
    status->st_uid = options.user == MOUNT_UNCHANGED ? status->st_uid : options.user;
    status->st_gid = options.group == MOUNT_UNCHANGED ? status->st_gid : options.group;
    status->st_mode = options.mode == MOUNT_UNCHANGED ? status->st_mode : S_IFDIR | options.mode;
}

static void fill_folder(struct filling *filling, const char *path)
{
    const struct program_host *host = filling->kernel->setup->host;

    for (const char *end = path; *end != 0 && filling->mistake == NULL;) {
        struct stat status = {.st_mode = S_IFDIR | 0755, .st_uid = geteuid(), .st_gid = getegid()};
        int covered;

        end += 1 + strcspn(end + 1, "/");
        snprintf(filling->name, NAME_BYTES, "%.*s/", (int)(end - path - 1), path + 1);
        if (disk_has(filling->kernel, filling->name)) {
            continue;
        }
        covered = *end == 0 ? open_covered(host, path) : -1;
        if (covered >= 0 && !host_has_word(host, PART_EMPTY, path)) {
            copy_folder(filling, covered);
            continue;
        }
        if (covered >= 0) { /* the owner stays, or the user of the image could not write there */
            (void)fstat(covered, &status);
            close(covered);
        }
        if (*end == 0) {
            take_options(mount_options_of(host, path), &status);
        }
        put(filling, &status, (struct span){0});
    }
}

static bool has_succeeded(const struct filling *filling, const char *target, struct text *why)
{
    if (filling->mistake != NULL) {
        text_str(why, "cannot be started: copying /");
        text_quoted(why, span_text(filling->name));
        text_format(why, " to %s: %s", target, filling->mistake);
    }
    return filling->mistake == NULL;
}

/* An outer folder comes first, since an inner one would make it look filled. */
bool root_fill_disk(struct kernel *kernel, struct text *why)
{
    const char *const *paths = host_entry(kernel->setup->host, PART_DISK);
    struct filling filling = {.kernel = kernel};

    for (size_t len = 0; len < NAME_BYTES && filling.mistake == NULL; len++) {
        for (const char *const *path = paths; *path != NULL; path++) {
            if (strlen(*path) == len) {
                fill_folder(&filling, *path);
            }
        }
    }
    return has_succeeded(&filling, "its simulated disk", why);
}

bool root_list_tmp(struct kernel *kernel, struct bytes *files, struct text *why)
{
    struct filling filling = {.kernel = kernel, .list = files, .name = "tmp/"};
    const int folder = root_open_folder(host_root(kernel->setup->host), "/tmp");

    if (folder >= 0) {
        copy_folder(&filling, folder);
    }
    return has_succeeded(&filling, "its /tmp", why);
}
