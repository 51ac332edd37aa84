/* places.h - finds the other programs and the files that belong to the running program.
 *
 * A build directory has the complete program `terrarium`, and `terrarium-server`, which lacks the
 * simulator. An installation has the small one as bin/terrarium, and the complete one in
 * libexec/terrarium/. All paths are derived from the program's own, so a prefix can be moved. */
#ifndef COMMAND_PLACES_H
#define COMMAND_PLACES_H

#include <limits.h>

/* Find a file or folder at `installed` below the prefix, or else at `built`, which is relative to
 * the folder of this program. */
bool cli_find_own(const char *installed, const char *built, char path[PATH_MAX]);
/* For the small program: find the complete one. */
bool cli_find_complete(char path[PATH_MAX]);
/* For the complete program: find the small one, which operators run. A copy that stands alone, such
 * as a mutant, gets its own path. Fails only if that is unknown. */
bool cli_find_server(char path[PATH_MAX]);

#endif
