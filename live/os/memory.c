/* memory.c - reads the memory limits of this process.
 *
 * Formats: cgroups(7) for /proc/self/cgroup ("ID:CONTROLLERS:PATH"; "0::" in version 2); the
 * kernel's cgroup-v2.rst for memory.max and memory.high (a number or "max"), and its
 * cgroup-v1/memory.rst for memory.limit_in_bytes (a huge number if unlimited). A limit also applies
 * to all descendant groups. */
#include "live/os/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define MEMORY_PATH_MAX 4096u

/* The smaller of `least` and the number in the file. */
static uint64_t memory_least(const char *directory, const char *name, uint64_t least)
{
    char path[MEMORY_PATH_MAX + 64];
    char line[64];
    char *end = line;
    unsigned long long number = 0;
    FILE *file;

    snprintf(path, sizeof path, "%s/%s", directory, name);
    file = fopen(path, "r");
    if (file == NULL) {
        return least;
    }
    if (fgets(line, sizeof line, file) != NULL) {
        number = strtoull(line, &end, 10);
    }
    fclose(file);
    return end != line && number > 0 && number < least ? number : least;
}

/* The lowest limit of the group at `path` under `mount` and of its ancestors. In a container the
 * path may be the host's, and then only the mount itself exists. */
static uint64_t memory_of_group(const char *mount, const char *path, uint64_t least)
{
    char directory[MEMORY_PATH_MAX];
    size_t root = strlen(mount);

    snprintf(directory, sizeof directory, "%s%s", mount, path);
    for (;;) {
        char *slash;

        least = memory_least(directory, "memory.max", least);
        least = memory_least(directory, "memory.high", least);
        least = memory_least(directory, "memory.limit_in_bytes", least);
        slash = strrchr(directory, '/');
        if (slash == NULL || slash < directory + root) {
            return least;
        }
        *slash = '\0';
    }
}

/* One line of /proc/self/cgroup. */
static uint64_t memory_of_line(const char *root, char *line, uint64_t least)
{
    char mount[MEMORY_PATH_MAX];
    char *controllers = strchr(line, ':');
    char *path = controllers == NULL ? NULL : strchr(controllers + 1, ':');

    if (path == NULL) {
        return least;
    }
    *path++ = '\0';
    path[strcspn(path, "\n")] = '\0';
    controllers++;
    if (*controllers == '\0') {
        snprintf(mount, sizeof mount, "%s/sys/fs/cgroup", root);
        return memory_of_group(mount, path, least);
    }
    if (strstr(controllers, "memory") != NULL) {
        snprintf(mount, sizeof mount, "%s/sys/fs/cgroup/memory", root);
        return memory_of_group(mount, path, least);
    }
    return least;
}

uint64_t memory_installed(void)
{
    return (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
}

uint64_t memory_allowed(const char *root)
{
    uint64_t least = memory_installed();
    char line[MEMORY_PATH_MAX];
    struct rlimit limit;
    FILE *file;

    if (getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY &&
        limit.rlim_cur < least) {
        least = limit.rlim_cur;
    }
    snprintf(line, sizeof line, "%s/proc/self/cgroup", root);
    file = fopen(line, "r");
    if (file != NULL) {
        while (fgets(line, sizeof line, file) != NULL) {
            least = memory_of_line(root, line, least);
        }
        fclose(file);
    }
    return least;
}
