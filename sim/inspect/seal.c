#define _GNU_SOURCE /* nftw */
#include "sim/inspect/seal.h"

#include "base/hash.h"
#include "command/files.h"

#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#define SEAL_NAME ".terrarium-keep"

static uint64_t sum; /* nftw passes no context */

/* Writing, renaming or copying a file changes its ctime, which a user cannot set. */
static int add_entry(const char *path, const struct stat *status, int type, struct FTW *walk)
{
    const char *name = path + walk->base;
    const int64_t facts[] = {(int64_t)status->st_ino, status->st_size, status->st_ctim.tv_sec,
                             status->st_ctim.tv_nsec};

    if (walk->level > 1 || (walk->level == 1 && strcmp(name, SEAL_NAME) != 0)) {
        sum += hash_bytes(span_text(name), hash_bytes(span_make(facts, sizeof(facts)), 0));
    }
    return type == FTW_DNR || type == FTW_NS;
}

struct seal {
    char path[PATH_MAX];
    char line[24];
};

static bool find_seal(const char *folder, struct seal *seal)
{
    return snprintf(seal->path, PATH_MAX, "%s/" SEAL_NAME, folder) < PATH_MAX;
}

static bool compute_line(const char *folder, struct seal *seal)
{
    char inside[PATH_MAX]; /* the folder may be a link */

    sum = 0;
    if (snprintf(inside, PATH_MAX, "%s/.", folder) >= PATH_MAX ||
        nftw(inside, add_entry, 16, FTW_PHYS) != 0) {
        return false;
    }
    snprintf(seal->line, sizeof(seal->line), "%016llx", (unsigned long long)sum);
    return true;
}

void seal_write(const char *folder)
{
    struct seal seal;

    if (find_seal(folder, &seal) && compute_line(folder, &seal)) {
        (void)cli_replace(seal.path, span_text(seal.line));
    }
}

enum seal_state seal_check(const char *folder)
{
    struct seal seal;
    char written[sizeof(seal.line)];

    if (!find_seal(folder, &seal) || !cli_first_line(seal.path, written, sizeof(written))) {
        return SEAL_ABSENT;
    }
    return compute_line(folder, &seal) && strcmp(seal.line, written) == 0 ? SEAL_INTACT
                                                                          : SEAL_BROKEN;
}
