#define _GNU_SOURCE /* renameat2 */
#include "cli/testserver/testing.h"

#include "command/command.h"
#include "command/files.h"
#include "live/os/owner.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* testing_data.c - --data-dir: copies DIR/version-2 to a server's simulated disk at the start, and
 * back at the exit.
 *
 * No file is overwritten. The new files are written to a sibling directory and fsynced, and one
 * rename then exchanges the two directories. An old file is deleted only if the new file of the
 * same name contains it, because a fault may have wiped or corrupted the simulated disk. */

#define DATA_BYTES_MAX   (512u << 20) /* half of a server's memory */
#define LOG_HEADER_BYTES 16u
#define LOCK_TRIES       150u /* the previous test-server may still be exiting */
#define LOCK_TRY_US      20000u

static bool fail(const char *path)
{
    cli_error(path, strerror(errno));
    return false;
}

static bool join(char path[PATH_MAX], const char *directory, const char *name)
{
    if (snprintf(path, PATH_MAX, "%s/%s", directory, name) >= PATH_MAX) {
        errno = ENAMETOOLONG;
        return fail(directory);
    }
    return true;
}

static bool is_log(const char *name)
{
    return strncmp(name, "log.", 4) == 0 ||
           (strncmp(name, "replaced-", 9) == 0 && strstr(name, ".log.") != NULL);
}

/* Read a file without the zeros that Apache preallocates after a log's last record. */
static bool read_file(const char *directory, const char *name, struct bytes *out)
{
    char path[PATH_MAX];
    ssize_t got = 1;
    int fd;

    bytes_clear(out);
    if (!join(path, directory, name)) {
        return false;
    }
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return fail(path);
    }
    while (got > 0 && out->len <= DATA_BYTES_MAX && bytes_reserve(out, 65536)) {
        got = read(fd, out->at + out->len, out->room - out->len);
        out->len += got > 0 ? (size_t)got : 0;
    }
    errno = got > 0 ? EFBIG : errno;
    if (got != 0) {
        (void)fail(path);
    }
    close(fd);
    while (is_log(name) && out->len > LOG_HEADER_BYTES && out->at[out->len - 1] == 0) {
        out->len--;
    }
    return got == 0;
}

/* The name of the next regular file; NULL after the last. */
static const char *next_file(DIR *listing)
{
    struct stat status;

    /* NOLINTNEXTLINE(concurrency-mt-unsafe): test-server has one thread */
    for (const struct dirent *entry; (entry = readdir(listing)) != NULL;) {
        /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): glibc's dirfd cannot fail */
        if (fstatat(dirfd(listing), entry->d_name, &status, 0) != 0 || S_ISREG(status.st_mode)) {
            return entry->d_name;
        }
    }
    return NULL;
}

/* ---- loading ---- */

/* Take the lock that a real server takes. The descriptor stays open until the exit. Each attempt
 * opens the path again, because the lock's owner replaces the directory. */
static bool lock(const char *path)
{
    for (uint32_t i = 0; i < LOCK_TRIES; i++) {
        int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        if (fd < 0) {
            return fail(path);
        }
        if (flock(fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) {
            return true;
        }
        close(fd);
        usleep(LOCK_TRY_US);
    }
    cli_error(path, "another server is using this directory; each server needs its own");
    return false;
}

/* Create DIR/version-2 if it is missing, and resolve symbolic links, which a rename would move. */
static bool prepare(const char *directory, char path[PATH_MAX])
{
    char inner[PATH_MAX];

    if (!cli_can_fill(directory) || !join(inner, directory, "version-2")) {
        return false;
    }
    if ((owner_make_directory(inner, OWNER_DIRECTORY_MODE) != 0 && errno != EEXIST) ||
        realpath(inner, path) == NULL) {
        return fail(inner);
    }
    return true;
}

bool testing_data_load(struct testing *testing, uint32_t server, const char *directory)
{
    char path[PATH_MAX];
    struct bytes file;
    size_t total = 0;
    bool good = true;
    DIR *listing;

    if (!prepare(directory, path) || !lock(path)) {
        return false;
    }
    listing = opendir(path);
    if (listing == NULL) {
        return fail(path);
    }
    bytes_init(&file, &testing->heap.mem);
    for (const char *name; good && (name = next_file(listing)) != NULL;) {
        good = read_file(path, name, &file);
        total += file.len;
        if (good && total > DATA_BYTES_MAX) {
            cli_error(path, "test-server loads at most 512 MiB; delete old snapshots and logs");
            good = false;
        } else if (good && sim_file_put(testing->sim, server, is_log(name) ? DIR_LOG : DIR_DATA,
                                        span_text(name), bytes_span(&file)) != ERR_OK) {
            cli_error(name, "this name is too long for a file in a data directory");
            good = false;
        }
    }
    bytes_drop(&file);
    closedir(listing);
    return good;
}

/* ---- storing ---- */

/* Write `content` to `fd`, which is the result of opening `path`. Then fsync and close it. */
static bool make_durable(int fd, const char *path, struct span content)
{
    const bool good = (fd >= 0 && cli_write_all(fd, content) && fsync(fd) == 0) || fail(path);

    if (fd >= 0) {
        close(fd);
    }
    return good;
}

static bool sync_directory(const char *path)
{
    return make_durable(open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC), path, span_text(""));
}

/* Fill `directory`, which is to replace `model`. It and its files keep their permissions. */
static bool write_files(const struct testing *testing, uint32_t server, const char *directory,
                        const char *model)
{
    const int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct file_view view;

    if (fd < 0) {
        return fail(directory);
    }
    owner_imitate(fd, model);
    close(fd);
    for (uint32_t i = 0; sim_file_at(testing->sim, server, i, &view); i++) {
        char name[NAME_MAX + 1];
        char path[PATH_MAX];
        char old[PATH_MAX];

        snprintf(name, sizeof(name), "%.*s", (int)view.name.len, (const char *)view.name.at);
        if (view.dir != DIR_CONF &&
            (!join(path, directory, name) || !join(old, model, name) ||
             !make_durable(owner_create_like(path, old), path, view.bytes))) {
            return false;
        }
    }
    return sync_directory(directory);
}

/* Does the simulated disk have everything that this old file had? */
static bool is_contained(const struct testing *testing, uint32_t server, const char *name,
                         struct span old)
{
    bool marker = strcmp(name, "acceptedEpoch") == 0 || strcmp(name, "currentEpoch") == 0 ||
                  strcmp(name, "syncedZxid") == 0; /* they hold no znodes, and are rewritten */
    struct file_view view;

    for (uint32_t i = 0; sim_file_at(testing->sim, server, i, &view); i++) {
        if (view.dir != DIR_CONF && span_is(view.name, name)) {
            return marker || (view.bytes.len >= old.len &&
                              span_equal(span_make(view.bytes.at, old.len), old));
        }
    }
    return false;
}

static void remove_contained(struct testing *testing, uint32_t server, const char *directory)
{
    DIR *listing = opendir(directory);
    struct bytes file;

    if (listing == NULL) {
        return;
    }
    bytes_init(&file, &testing->heap.mem);
    for (const char *name; (name = next_file(listing)) != NULL;) {
        if (read_file(directory, name, &file) &&
            is_contained(testing, server, name, bytes_span(&file))) {
            /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): dirfd cannot fail */
            (void)unlinkat(dirfd(listing), name, 0);
        }
    }
    bytes_drop(&file);
    closedir(listing);
}

/* Put `fresh` in the place of `path`, whose files move to the empty directory `old`. */
static bool exchange(const char *fresh, const char *path, const char *old)
{
    if (renameat2(AT_FDCWD, fresh, AT_FDCWD, path, RENAME_EXCHANGE) == 0) {
        return rename(fresh, old) == 0 || fail(old);
    }
    /* Some file systems cannot exchange. A crash between these renames leaves both copies. */
    return (rename(path, old) == 0 && rename(fresh, path) == 0) || fail(path);
}

bool testing_data_store(struct testing *testing, uint32_t server, const char *directory)
{
    char path[PATH_MAX];
    char parent[PATH_MAX];
    char fresh[PATH_MAX + 16];
    char old[PATH_MAX + 16];

    if (access(directory, F_OK) != 0 && errno == ENOENT) {
        return true; /* the test has deleted it, and does not want it back */
    }
    if (!prepare(directory, path) || !join(parent, path, "..")) {
        return false;
    }
    snprintf(fresh, sizeof(fresh), "%s.new-XXXXXX", path);
    snprintf(old, sizeof(old), "%s.old-XXXXXX", path);
    if (mkdtemp(fresh) == NULL) {
        return fail(fresh);
    }
    if (!write_files(testing, server, fresh, path) || (mkdtemp(old) == NULL && !fail(old)) ||
        !exchange(fresh, path, old) || !sync_directory(parent)) {
        cli_error(directory, "the data of this run was not stored; no earlier file was deleted");
        return false;
    }
    remove_contained(testing, server, old);
    if (rmdir(old) != 0) {
        cli_error(old, "this directory keeps the files that the server changed or removed");
    }
    return true;
}
