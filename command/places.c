#include "command/places.h"
#include "base/minmax.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SELF    "/proc/self/exe"
#define LIBEXEC "libexec/terrarium"

/* Uses readlink, which also works after an upgrade has replaced the program's file. */
static bool own_folder(char folder[PATH_MAX])
{
    ssize_t len = readlink(SELF, folder, PATH_MAX - 1);
    char *slash;

    folder[MAX(len, 0)] = 0;
    slash = strrchr(folder, '/');
    if (slash != NULL) {
        *slash = 0;
    }
    return slash != NULL;
}

static bool is_libexec(const char *folder)
{
    const size_t len = strlen(folder);
    const size_t end_len = strlen("/" LIBEXEC);

    return len >= end_len && strcmp(folder + len - end_len, "/" LIBEXEC) == 0;
}

static bool exists(const char *folder, const char *up, const char *name, char path[PATH_MAX])
{
    return snprintf(path, PATH_MAX, "%s/%s%s", folder, up, name) < PATH_MAX &&
           access(path, F_OK) == 0;
}

bool cli_find_own(const char *installed, const char *built, char path[PATH_MAX])
{
    char folder[PATH_MAX];

    return own_folder(folder) &&
           (exists(folder, is_libexec(folder) ? "../../" : "../", installed, path) ||
            exists(folder, "", built, path));
}

bool cli_find_complete(char path[PATH_MAX])
{
    char found[PATH_MAX];
    char self[PATH_MAX];

    /* bin/terrarium has the name that the complete program has in a build directory. It must not
     * start itself for ever. */
    return cli_find_own(LIBEXEC "/terrarium", "terrarium", found) &&
           realpath(found, path) != NULL && realpath(SELF, self) != NULL && strcmp(path, self) != 0;
}

bool cli_find_server(char path[PATH_MAX])
{
    char folder[PATH_MAX];
    char found[PATH_MAX];

    /* Outside libexec, ../bin/terrarium may be of any version. */
    const bool has_server =
        own_folder(folder) &&
        exists(folder, "", is_libexec(folder) ? "../../bin/terrarium" : "terrarium-server", found);

    return realpath(has_server ? found : SELF, path) != NULL;
}
