/* root_disk.c - fills a folder of the entry `disk` with the files that the image has there, as
 * Docker does with a new volume. That happens before the first start, and after a wipe. */
#define _GNU_SOURCE
#include "sim/programs/kernel/root.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define COPIED_BYTES_MAX (256u << 20)
#define COPIED_FILES_MAX 10000u

struct filling {
    struct kernel *kernel;
    char name[NAME_BYTES]; /* on the disk */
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

static void put(const struct filling *filling, const struct stat *real, struct span bytes)
{
    const struct kernel *kernel = filling->kernel;
    const struct file_view view = {.dir = DIR_DATA, .name = span_text(filling->name)};
    struct sim_file_status status;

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
        filling->mistake = "the folders of `disk` may begin with 256 MiB and 10,000 files at most";
    } else if (S_ISDIR(status.st_mode)) {
        memcpy(stpcpy(filling->name + len, name), "/", 2);
        copy_folder(filling, openat(folder, name, O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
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
    const int count =
        fstat(folder, &status) != 0 ? -1 : scandirat(folder, ".", &entries, is_inner, order_names);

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

/* The folder that the program would otherwise see at this path; -1 if there is none. */
static int open_covered(const struct program_host *host, const char *path)
{
    const char *const *copy = host_find_copy(host, path);
    const int top = open(copy == NULL ? host_root(host) : copy[0], O_PATH | O_CLOEXEC);
    const char *rest = copy == NULL ? path : host_path_below(path, copy[1]);
    const int folder = top < 0 ? -1 : root_open(top, rest[0] == 0 ? "/" : rest, O_DIRECTORY);

    if (top >= 0) {
        close(top);
    }
    return folder;
}

static void fill_folder(struct filling *filling, const char *path)
{
    const struct stat plain = {.st_mode = S_IFDIR | 0755, .st_uid = geteuid(), .st_gid = getegid()};

    for (const char *end = path; *end != 0 && filling->mistake == NULL;) {
        int covered;

        end += 1 + strcspn(end + 1, "/");
        snprintf(filling->name, NAME_BYTES, "%.*s/", (int)(end - path - 1), path + 1);
        if (disk_has(filling->kernel, filling->name)) {
            continue;
        }
        covered = *end == 0 ? open_covered(filling->kernel->setup->host, path) : -1;
        if (covered >= 0) {
            copy_folder(filling, covered);
        } else {
            put(filling, &plain, (struct span){0});
        }
    }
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
    if (filling.mistake != NULL) {
        text_str(why, "cannot be started: copying /");
        text_quoted(why, span_text(filling.name));
        text_format(why, " to its simulated disk: %s", filling.mistake);
    }
    return filling.mistake == NULL;
}
