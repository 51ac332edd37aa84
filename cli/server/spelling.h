/* spelling.h - detects data in a slightly different directory than the configured one, where a
 * server would miss it and start empty.
 *
 * Java reads a zoo.cfg byte by byte, so Apache's server turns the UTF-8 path /srv/prüf into
 * /srv/prÃ¼f, or into /srv/pr??f in the POSIX locale. A server that used the correct name would
 * find nothing. Users also configure version-2 itself, where they see the files, instead of its
 * parent, or add quotes or a comment to the line. */
#ifndef CLI_SERVER_SPELLING_H
#define CLI_SERVER_SPELLING_H

#include <stddef.h>

/* Returns true and writes advice to `why` if `path` has no data but a mangled spelling of it does,
 * or if the data files are directly in `path`. */
bool spelling_complain(const char *path, char *why, size_t capacity);
/* Is this a space or a tab, and then a comment in the syntax of some configuration format? */
bool spelling_begins_comment(const char *text);

#endif
