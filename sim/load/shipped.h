/* shipped.h - the bundled scenario files and their short names.
 *
 * They are in share/terrarium/scenarios next to bin/, or in scenarios/ of the source tree. The
 * short name of ROOT/failover/behind_diff.scn is failover/behind_diff, or just its last
 * component. */
#ifndef SIM_LOAD_SHIPPED_H
#define SIM_LOAD_SHIPPED_H

#include <limits.h>
#include <stdint.h>

struct shipped {
    char root[PATH_MAX]; /* relative if it is below the working directory */
    char **names;        /* "failover/behind_diff", sorted */
    uint32_t count;
};

/* Returns false if no bundled scenarios are found, or if out of memory. Call shipped_close in
 * either case. */
bool shipped_open(struct shipped *shipped);
void shipped_close(struct shipped *shipped);
/* ROOT/NAME.scn; false: too long. */
bool shipped_path(const struct shipped *shipped, uint32_t nth, char path[PATH_MAX]);

/* Resolve `typed` as a path with or without its suffix, or else as a short name. On failure, prints
 * an error that lists the candidates. */
bool shipped_find(const char *typed, char path[PATH_MAX]);
/* Is `typed` a folder, or the short name of a bundled folder and of no bundled file? Call this
 * after the options are parsed: a test of the user's own code gets no bundled folder. */
bool shipped_find_folder(const char *typed, char path[PATH_MAX]);

#endif
