/* files.h - reads and writes the files that a command line names. */
#ifndef COMMAND_FILES_H
#define COMMAND_FILES_H

#include "base/span.h"

struct cli_text {
    char *at;
    size_t len;
};
/* Read a whole file; `-` is standard input. Prints an error on failure. */
bool cli_read(const char *path, struct cli_text *text);
/* Like cli_read, but converts the text to UTF-8 (base/encoding.h). */
bool cli_read_text(const char *path, struct cli_text *text);
bool cli_write(const char *path, struct span bytes);
/* Replace a regular file in one step, or create it, so that it is never incomplete. Prints nothing,
 * and returns false if that is not possible. */
bool cli_replace(const char *path, struct span bytes);
/* Like cli_replace, but also writes through a link or to a device, and prints an error on failure.
 * A regular file is never left with a part of the bytes. */
bool cli_write_whole(const char *path, struct span bytes);
/* Write all bytes to a descriptor. Prints nothing, but sets errno on failure, which a short write
 * does not. */
bool cli_write_all(int fd, struct span bytes);
/* Check that an output file can be written, without changing it. Call it before the work that
 * produces the output. Prints an error on failure. */
bool cli_can_write(const char *path);
/* Like cli_can_write for an output directory, which is created if it is missing. */
bool cli_can_fill(const char *directory);
/* Read the first line of a small text file, without its newline, truncated to fit. Sets errno on
 * failure. */
bool cli_first_line(const char *path, char *buffer, int size);

#endif
