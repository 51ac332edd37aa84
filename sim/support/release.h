/* release.h - the releases that a scenario file can name in its `release` line.
 *
 * The line selects the default settings that the servers had in that release. A release is
 * identified by its name, such as "0.2". NULL stands for the current one. */
#ifndef SIM_SUPPORT_RELEASE_H
#define SIM_SUPPORT_RELEASE_H

#include "base/bytes.h"

#define RELEASE_CURRENT "0.9"
#define RELEASE_LIST    "0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8 or " RELEASE_CURRENT /* for messages */

/* Oldest first, and ended by NULL. */
extern const char *const release_names[];

/* The entry of release_names for "0.3" or for the version "0.3.0"; NULL if there is none. */
const char *release_find(struct span word);
/* The index of a release in release_names. */
uint32_t release_index(const char *release);

/* Append the scenario `text` to `out`, with a line for `release` before its first statement. The
 * line replaces an existing one. */
void release_put_first(struct span text, const char *release, struct bytes *out);
/* Like release_put_first, but all lines keep their numbers: a new line goes to the end. */
void release_put_in_place(struct span text, const char *release, struct bytes *out);

#endif
