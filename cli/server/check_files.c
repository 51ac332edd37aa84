#include "cli/cli.h"
#include "cli/server/check.h"
#include "cli/server/server_record.h"
#include "cli/server/spelling.h"
#include "command/files.h"
#include "live/os/owner.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* check_files.c - checks a server's directories, its myid and its data files. */

#define PATH_ROOM      4096u
#define FREE_BYTES_MIN (UINT64_C(256) << 20)

/* Shorten `path` to the nearest parent directory that exists. */
static void files_parent(char *path)
{
    struct stat status;

    do {
        char *slash = strrchr(path, '/');

        if (slash == NULL) {
            memcpy(path, ".", 2);
            return;
        }
        slash[slash == path ? 1 : 0] = '\0';
    } while (strcmp(path, "/") != 0 && stat(path, &status) != 0);
}

static void files_check_space(struct check *check, uint32_t line, const char *key, const char *path)
{
    struct statvfs space;
    uint64_t left;

    if (statvfs(path, &space) != 0) {
        return;
    }
    left = (uint64_t)space.f_bavail * space.f_frsize;
    if (left < FREE_BYTES_MIN) {
        check_warning(check, line,
                      "%s: %s has only %" PRIu64
                      " MiB free: free some space, because a full disk stops the server",
                      key, path, left >> 20);
    }
}

/* Check a directory that a server reads and writes, and would create. False: it does not exist. */
static bool files_check_directory(struct check *check, uint32_t line, const char *key,
                                  const char *path)
{
    struct stat status;
    char parent[PATH_ROOM];
    char buffer[1024];

    if (stat(path, &status) == 0) {
        if (!S_ISDIR(status.st_mode)) {
            check_error(check, line,
                        "%s: %s is not a directory: specify a directory, or move the file away",
                        key, path);
        } else if (access(path, R_OK | W_OK | X_OK) != 0) {
            check_error(check, line, "%s: %s is not readable and writable: %s; %s", key, path,
                        strerror(errno), owner_advice(errno, path, buffer, sizeof buffer));
        } else {
            files_check_space(check, line, key, path);
        }
        return S_ISDIR(status.st_mode);
    }
    if (errno != ENOENT) {
        check_error(check, line, "%s: %s: %s; %s", key, path, strerror(errno),
                    owner_advice(errno, path, buffer, sizeof buffer));
        return false;
    }
    snprintf(parent, sizeof parent, "%s", path);
    files_parent(parent);
    if (!check->config.create_directories) {
        check_error(check, line,
                    "%s: %s does not exist, and datadir.autocreate=false: create the directory",
                    key, path);
    } else if (access(parent, W_OK | X_OK) != 0) {
        check_error(check, line, "%s: %s does not exist and cannot be created: %s: %s; %s", key,
                    path, parent, strerror(errno),
                    owner_advice(errno, path, buffer, sizeof buffer));
    }
    return false;
}

/* The server must be the owner of existing files. */
static void files_check_content(struct check *check, const char *directory)
{
    char path[PATH_ROOM];
    char buffer[1024];
    DIR *stream = opendir(directory);
    struct dirent *entry;
    struct stat status;

    while (stream != NULL && (entry = readdir(stream)) != NULL) {
        int len = snprintf(path, sizeof path, "%s/%s", directory, entry->d_name);

        if (len > 0 && (size_t)len < sizeof path && stat(path, &status) == 0 &&
            S_ISREG(status.st_mode) && access(path, R_OK | W_OK) != 0) {
            check_error(check, 0, "%s is not readable and writable: %s; %s", path, strerror(errno),
                        owner_advice(errno, path, buffer, sizeof buffer));
        }
    }
    if (stream != NULL) {
        closedir(stream);
    }
}

/* Can other users reach and read a log or a snapshot in `inner`, which is version-2 of `outer`? */
static bool files_are_open(const char *outer, const char *inner)
{
    struct stat status;
    bool found = false;
    DIR *stream;

    if (stat(outer, &status) != 0 || (status.st_mode & S_IXOTH) == 0 || stat(inner, &status) != 0 ||
        (status.st_mode & S_IXOTH) == 0 || (stream = opendir(inner)) == NULL) {
        return false;
    }
    for (const struct dirent *entry; !found && (entry = readdir(stream)) != NULL;) {
        // NOLINTBEGIN(clang-analyzer-unix.StdCLibraryFunctions): glibc's dirfd cannot fail
        found =
            (strstr(entry->d_name, "log.") != NULL || strstr(entry->d_name, "snapshot.") != NULL) &&
            fstatat(dirfd(stream), entry->d_name, &status, 0) == 0 &&
            (status.st_mode & S_IROTH) != 0;
        // NOLINTEND(clang-analyzer-unix.StdCLibraryFunctions)
    }
    closedir(stream);
    return found;
}

/* A job that reads the files as another user would back up only the old ones from now on. */
static void files_check_modes(struct check *check, const char *key, const char *outer,
                              const char *inner)
{
    char step[PATH_ROOM + 160];

    if (files_are_open(outer, inner)) {
        snprintf(
            step, sizeof step,
            "add the user of any backup job to the group of these files, and run: chmod -R o= %s",
            inner);
        check_upgrade(check, check_line_of(check, key), CHECK_ADVISED, step,
                      "%s: all users can read the data in %s, whatever its ACLs say. Only the "
                      "server's user and group can read new files",
                      key, inner);
    }
}

const char *check_path_advice(const char *path)
{
    for (const char *at = path; *at != '\0'; at++) {
        if (spelling_begins_comment(at)) {
            return "the comment is part of the directory name, as in Apache ZooKeeper, so the "
                   "server does not use the directory that you meant. Put the comment on its "
                   "own line; if a server has already run with this name, move its data too";
        }
    }
    switch (path[0]) {
    case '/':
        return config_value_flaw(span_text(path));
    case '"':
    case '\'':
        return "the quotes are part of the directory name: remove them";
    case '~':
        return "~ is not expanded: use an absolute path";
    case '$':
        return "variables are not expanded: use an absolute path";
    default:
        return "a relative path depends on the server's working directory: use an absolute path";
    }
}

static void files_check_place(struct check *check, const char *key, struct span value)
{
    char path[PATH_ROOM];
    char inner[PATH_ROOM + 16];
    char why[4 * PATH_ROOM + 256];
    uint32_t line = check_line_of(check, key);

    check_copy(path, sizeof path, value);
    if (spelling_complain(path, why, sizeof why)) {
        check_error(check, line, "%s: %s", key, why);
    }
    if (check_path_advice(path) != NULL) {
        check_warning(check, line, "%s: %s: %s", key, path, check_path_advice(path));
    } else if (strncmp(path, "/tmp/", 5) == 0 || strcmp(path, "/tmp") == 0) {
        check_warning(check, line,
                      "%s: %s: the system may delete files in /tmp: choose another directory", key,
                      path);
    }
    if (files_check_directory(check, line, key, path)) {
        snprintf(inner, sizeof inner, "%s/version-2", path);
        if ((access(inner, F_OK) == 0 || !check->config.create_directories) &&
            files_check_directory(check, line, key, inner)) {
            files_check_content(check, inner);
            files_check_modes(check, key, path, inner);
        }
    }
}

/* Find the first file in `directory` whose name begins with `prefix`; its name goes to `name`. */
static bool files_find(const char *directory, const char *prefix, char *name, size_t capacity)
{
    DIR *stream = opendir(directory);
    struct dirent *entry;
    bool found = false;

    while (!found && stream != NULL && (entry = readdir(stream)) != NULL) {
        found = strncmp(entry->d_name, prefix, strlen(prefix)) == 0;
        if (found) {
            snprintf(name, capacity, "%s", entry->d_name);
        }
    }
    if (stream != NULL) {
        closedir(stream);
    }
    return found;
}

/* Detect logs in the snapshot directory or the reverse, which prevent a start (store_files_stray).
 * This happens when dataLogDir is set later, or the two keys are swapped. */
static void files_check_mixture(struct check *check)
{
    char paths[2][PATH_ROOM + 16];
    static const char *const strangers[2] = {"log.", "snapshot."};
    const struct config *config = &check->config;
    struct stat data;
    struct stat logs;
    char name[256];

    snprintf(paths[0], sizeof paths[0], "%.*s/version-2", (int)config->data_dir.len,
             (const char *)config->data_dir.at);
    snprintf(paths[1], sizeof paths[1], "%.*s/version-2", (int)config->log_dir.len,
             (const char *)config->log_dir.at);
    if (stat(paths[0], &data) == 0 && stat(paths[1], &logs) == 0 && data.st_dev == logs.st_dev &&
        data.st_ino == logs.st_ino) {
        return;
    }
    for (int i = 0; i < 2; i++) {
        if (files_find(paths[i], strangers[i], name, sizeof name)) {
            check_error(check, check_line_of(check, "dataLogDir"),
                        "dataLogDir: %s contains %s, which the server would ignore there: move all "
                        "%s* files to %s",
                        paths[i], name, strangers[i], paths[1 - i]);
        }
    }
}

/* ---- myid ---- */

/* "1, 2, 3" */
static void files_list_ids(const struct membership *membership, char *buffer, size_t size)
{
    size_t len = 0;

    buffer[0] = '\0';
    for (uint32_t i = 0; i < membership->count && len + 24 < size; i++) {
        len += (size_t)snprintf(buffer + len, size - len, "%s%" PRId64, i > 0 ? ", " : "",
                                membership->members[i].sid);
    }
}

static void files_check_id(struct check *check)
{
    char path[PATH_ROOM];
    char text[64];
    char ids[512];
    char buffer[1024];
    struct config *config = &check->config;
    struct config_error error;

    if (config->standalone || config->own_id >= 0 || config->data_dir.len == 0) {
        return;
    }
    snprintf(path, sizeof path, "%.*s/myid", (int)config->data_dir.len,
             (const char *)config->data_dir.at);
    files_list_ids(&config->membership, ids, sizeof ids);
    if (!cli_first_line(path, text, sizeof text)) {
        if (errno == ENOENT) {
            check_error(check, 0, "%s does not exist: create it with this server's id, one of %s",
                        path, ids);
        } else {
            check_error(check, 0, "%s cannot be read: %s; %s", path, strerror(errno),
                        owner_advice(errno, path, buffer, sizeof buffer));
        }
        return;
    }
    if (config_set_id(config, span_text(text), &error) == ERR_OK) {
        return;
    }
    if (config->own_id < 0) {
        check_error(check, 0,
                    "%s contains \"%s\", which is not a number: it must contain one of %s", path,
                    text, ids);
    } else if (config_own(config) == NULL) {
        check_error(check, 0,
                    "%s contains %" PRId64 ", but there is no line server.%" PRId64
                    ": use one of %s, or add the line on all servers",
                    path, config->own_id, config->own_id, ids);
    } else {
        check_error(check, 0, "%s %s%s", error.key, error.why,
                    strchr(error.why, ':') == NULL ? ": an ensemble needs it" : "");
    }
}

/* ---- the dynamic configuration file ---- */

static void files_check_members(struct check *check)
{
    static char path[PATH_ROOM];
    struct config *config = &check->config;
    uint32_t line = check_line_of(check, "dynamicConfigFile");
    struct config_error error;
    struct cli_text text;

    if (config->dynamic_file.len == 0) {
        return;
    }
    check_copy(path, sizeof path, config->dynamic_file);
    if (config->has_membership) {
        check_error(
            check, line,
            "dynamicConfigFile is set, but this file also has server lines: move them all to %s",
            path);
        return;
    }
    if (access(path, R_OK) != 0) {
        check_error(check, line, "dynamicConfigFile: %s cannot be read: %s", path, strerror(errno));
        return;
    }
    if (!cli_read_text(path, &text)) { /* it has printed the cause */
        check_error(check, line, "dynamicConfigFile: %s cannot be read as text", path);
        return;
    }
    check->members_path = path;
    check->members = text.at;
    check->members_len = text.len;
    if (config_set_membership(config, span_make(text.at, text.len), 0, &error) != ERR_OK) {
        check_error(check, error.line == 0 ? line : error.line + CHECK_MEMBERS_LINE,
                    "dynamicConfigFile: %s%s%s", error.key, error.key[0] != '\0' ? " " : "",
                    error.why);
    }
}

/* Does a Terrarium server hold the lock of live/loop/lock.c? */
static bool files_in_use(struct span data_dir)
{
    char path[PATH_ROOM + 16];
    bool used;
    int fd;

    snprintf(path, sizeof path, "%.*s/version-2", (int)data_dir.len, (const char *)data_dir.at);
    fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    used = flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    close(fd);
    return used;
}

void check_files(struct check *check)
{
    const struct config *config = &check->config;

    if (config->data_dir.len > 0) {
        files_check_place(check, "dataDir", config->data_dir);
        check->running = files_in_use(config->data_dir);
    }
    if (!span_equal(config->log_dir, config->data_dir)) {
        files_check_place(check, "dataLogDir", config->log_dir);
        files_check_mixture(check);
    }
    files_check_members(check);
    files_check_id(check);
    check_record(check);
    check_record_upgrade(check);
}
