/* owner.c - the owner and the permissions of new files.
 *
 * A file that root creates goes to the owner of its directory. The server's own user can then still
 * use a log, a snapshot or an epoch file after the server has once been run as root. Only new files
 * change owner, by their descriptors. Otherwise the directory's owner could use a link to make root
 * hand over any file. */
#include "live/os/owner.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#define OWNER_PATH_MAX 4096u
#define OWNER_ACL_NAME "system.posix_acl_access"
#define OWNER_ACL_MAX  4096u /* 8 bytes for each entry */

/* The directory that `path` is in. */
static const char *owner_parent(const char *path, char buffer[OWNER_PATH_MAX])
{
    char *slash;

    snprintf(buffer, OWNER_PATH_MAX, "%s", path);
    slash = strrchr(buffer, '/');
    if (slash == NULL) {
        return ".";
    }
    slash[slash == buffer ? 1 : 0] = '\0';
    return buffer;
}

static void owner_give(int fd, const char *path)
{
    char buffer[OWNER_PATH_MAX];
    struct stat parent;

    if (stat(owner_parent(path, buffer), &parent) == 0 && parent.st_uid != 0) {
        int ignored =
            fchown(fd, parent.st_uid, parent.st_gid); /* some file systems have no owners */
        (void)ignored;
    }
}

int owner_open(const char *path, int flags, unsigned mode)
{
    int fd;

    if (geteuid() == 0) {
        fd = open(path, flags | O_CREAT | O_EXCL | O_CLOEXEC, mode);
        if (fd >= 0) {
            owner_give(fd, path);
        }
        if (fd >= 0 || errno != EEXIST) {
            return fd;
        }
    }
    return open(path, flags | O_CREAT | O_CLOEXEC, mode);
}

int owner_make_directory(const char *path, unsigned mode)
{
    int fd;

    if (mkdir(path, mode) != 0) {
        return -1;
    }
    fd = geteuid() == 0 ? open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) : -1;
    if (fd >= 0) {
        owner_give(fd, path);
        close(fd);
    }
    return 0;
}

/* ---- replacements ---- */

/* False: the file keeps another group. */
static bool owner_take_over(int fd, const struct stat *own, const struct stat *wanted)
{
    if (own->st_uid != wanted->st_uid && fchown(fd, wanted->st_uid, wanted->st_gid) == 0) {
        return true;
    }
    return own->st_gid == wanted->st_gid || fchown(fd, (uid_t)-1, wanted->st_gid) == 0;
}

/* With an ACL, the group bits of a mode are its mask. Without it, they would open the file to the
 * whole group. An ACL that the directory has handed down must not open it either. False: the two
 * files may differ. */
static bool owner_copy_acl(int fd, const char *model)
{
    char acl[OWNER_ACL_MAX];
    const ssize_t len = getxattr(model, OWNER_ACL_NAME, acl, sizeof acl);

    if (len > 0) {
        return fsetxattr(fd, OWNER_ACL_NAME, acl, (size_t)len, 0) == 0;
    }
    if (errno == ENODATA) {
        return fremovexattr(fd, OWNER_ACL_NAME) == 0 || errno == ENODATA;
    }
    return errno == ENOTSUP;
}

void owner_imitate(int fd, const char *model)
{
    struct stat wanted;
    struct stat own;
    mode_t mode;

    if (stat(model, &wanted) != 0 || fstat(fd, &own) != 0) {
        return;
    }
    mode = wanted.st_mode & (S_ISDIR(wanted.st_mode) ? 07777 : 0777);
    if (!owner_take_over(fd, &own, &wanted) || !owner_copy_acl(fd, model)) {
        const mode_t others_as_group = (mode & S_IRWXO) << 3;

        mode &= ~(mode_t)S_IRWXG | others_as_group;
    }
    (void)fchmod(fd, mode);
}

int owner_create_like(const char *path, const char *model)
{
    const bool has_model = access(model, F_OK) == 0;
    const unsigned mode = has_model ? 0600 : OWNER_FILE_MODE;
    int fd = owner_open(path, O_WRONLY | O_EXCL, mode);

    /* Other users may have the old file open, or it may be a link. */
    if (fd < 0 && errno == EEXIST && unlink(path) == 0) {
        fd = owner_open(path, O_WRONLY | O_EXCL, mode);
    }
    if (fd >= 0 && has_model) {
        owner_imitate(fd, model);
    }
    return fd;
}

/* ---- advice ---- */

static const char *owner_name(uid_t uid, char buffer[32])
{
    const struct passwd *user = getpwuid(uid);

    snprintf(buffer, 32, "%s", user != NULL ? user->pw_name : "");
    if (buffer[0] == '\0') {
        snprintf(buffer, 32, "%u", (unsigned)uid);
    }
    return buffer;
}

/* The dataDir or dataLogDir that contains `path`, or else `path` itself. */
static void owner_top(const char *path, char buffer[OWNER_PATH_MAX])
{
    char *inner;

    snprintf(buffer, OWNER_PATH_MAX, "%s", path);
    inner = strstr(buffer, "/version-2");
    if (inner != NULL && inner > buffer) {
        *inner = '\0';
    }
}

static const char *owner_advise(int number, const char *path, char *buffer, size_t size)
{
    char top[OWNER_PATH_MAX];
    char at[OWNER_PATH_MAX]; /* the path, or its nearest ancestor that stat can reach */
    char owner[32];
    char self[32];
    struct stat status;

    if (number != EACCES && number != EPERM) {
        return live_file_advice(number);
    }
    snprintf(at, sizeof at, "%s", path);
    while (stat(at, &status) != 0) {
        char up[OWNER_PATH_MAX];

        snprintf(up, sizeof up, "%s", owner_parent(at, top));
        if (strcmp(up, at) == 0 || strcmp(up, ".") == 0) {
            return live_file_advice(number);
        }
        memcpy(at, up, sizeof at);
    }
    if (status.st_uid == geteuid()) {
        return live_file_advice(number);
    }
    owner_top(path, top);
    owner_name(status.st_uid, owner);
    owner_name(geteuid(), self);
    if (strlen(at) < strlen(top)) {
        snprintf(buffer, size, "%s is owned by %s: as root, run mkdir -p %s && chown %s: %s", at,
                 owner, top, self, top);
    } else {
        snprintf(buffer, size,
                 "run the server as the owner (%s), or make %s the owner by running as root: chown "
                 "-R %s: %s",
                 owner, self, self, top);
    }
    return buffer;
}

/* Preserves errno, because callers print it in the same line. */
const char *owner_advice(int number, const char *path, char *buffer, size_t size)
{
    int before = errno;
    const char *advice = owner_advise(number, path, buffer, size);

    errno = before;
    return advice;
}

const char *live_file_advice(int number)
{
    switch (number) {
    case EACCES:
    case EPERM:
        return "run the server as the owner of its dataDir and dataLogDir, or change their owner "
               "to the server's user (chown -R)";
    case EROFS:
        return "mount that file system read-write, or change dataDir";
    case ENOSPC:
    case EDQUOT:
        return "free some disk space, or change dataDir";
    case ENOTDIR:
        return "part of the path is a file, not a directory: move that file, or change dataDir";
    default:
        return "the server must be able to read and write all files in dataDir and dataLogDir";
    }
}
