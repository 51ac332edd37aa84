/* server_text.h - the text of the configuration with which a server is started. */
#ifndef CLI_SERVER_SERVER_TEXT_H
#define CLI_SERVER_SERVER_TEXT_H

#include "base/span.h"
#include "cli/server/apache_compare.h"
#include "cli/server/server_log.h"
#include "protocol/config/config.h"

#include <stddef.h>

/* Room for a file and for the settings that are appended to it. */
#define SERVER_TEXT_ROOM (2 * (size_t)CONFIG_TEXT_MAX)

/* Read the file at `path`, or the default file if it is NULL. `capacity` must exceed
 * CONFIG_TEXT_MAX. Returns the path, or prints an error and returns NULL. */
const char *server_read_text(const char *path, char *text, size_t capacity);
/* Make the text for `server PORT DATADIR`. Prints an error on failure. */
bool server_make_text(const char *port, const char *directory, char *text, size_t capacity);
/* Append KEY=VALUE to the text, escaped as in a properties file. Returns false and adds nothing if
 * it does not fit or the value is not UTF-8. */
bool server_text_add(char *text, size_t capacity, const char *key, const char *value);
/* Take `text` as the file of `source`, and append the flags of `source` and the values that replace
 * invalid ones (apache_compare.h). The file's text stays as it is, because a server may write it
 * back. Prints an error on failure. */
bool server_text_complete(struct server_source *source, char *text, size_t capacity);
/* Read the server lines of dynamicConfigFile, if there is one, because they tell whether there is
 * an ensemble, and its hosts. Prints an error on failure. */
bool server_read_members(struct config *config);

/* Log warnings about settings that allow a start but are probably mistakes, such as keys without
 * effect, duplicates and "~/data". Also apply the security rules
 * of `server --check`. False: errors were logged, and the server must not start. */
bool server_check_settings(struct server_log *log, const struct server_source *source,
                           struct span text, const struct config *config);

#endif
