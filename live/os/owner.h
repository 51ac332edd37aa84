/* owner.h - keeps files and directories owned by the server's user, even if root creates them. */
#ifndef LIVE_OS_OWNER_H
#define LIVE_OS_OWNER_H

#include <stddef.h>

/* Like open(2) with O_CREAT and O_CLOEXEC, and mkdir(2). A file or directory that root creates gets
 * the owner of its parent directory. */
int owner_open(const char *path, int flags, unsigned mode);
int owner_make_directory(const char *path);
/* Advice for an operator about an errno of a path in dataDir or dataLogDir. If only the owner is
 * wrong, writes the command that fixes it to `buffer`. */
const char *owner_advice(int number, const char *path, char *buffer, size_t size);

/* Advice for an operator about an errno of the server's files and directories. */
const char *live_file_advice(int number);

#endif
