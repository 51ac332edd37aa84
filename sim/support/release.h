/* release.h - the releases that a scenario file can name in its `release` line.
 *
 * The line selects the default settings that the servers had in that release. A release is
 * identified by its name, such as "0.2". NULL stands for the current one. */
#ifndef SIM_SUPPORT_RELEASE_H
#define SIM_SUPPORT_RELEASE_H

#include "base/bytes.h"

/* The earlier releases, oldest first: X(name, the version that it prints, its commit). This is the
 * only list of them. The tests and the manual read its rows as text, so keep each on one line. */
#define RELEASE_MAP(X)            \
    X("0.1", "0.1.0", "a0d15da")  \
    X("0.2", "0.1.0", "86608249") \
    X("0.3", "0.3.0", "a9c89745") \
    X("0.4", "0.4.0", "e2e69bf3") \
    X("0.5", "0.5.0", "9b56c942") \
    X("0.6", "0.6.0", "d97d4cfa") \
    X("0.7", "0.7.0", "31ca6d44") \
    X("0.8", "0.8.0", "c23a5846")
#define RELEASE_CURRENT "0.9"

/* All names, for messages. */
#define RELEASE_LIST_ITEM(name, version, commit) name ", "
#define RELEASE_LIST                             RELEASE_MAP(RELEASE_LIST_ITEM) "or " RELEASE_CURRENT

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
