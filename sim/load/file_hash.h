/* file_hash.h - identifies the contents of a program under test. */
#ifndef SIM_LOAD_FILE_HASH_H
#define SIM_LOAD_FILE_HASH_H

#include <stdint.h>

/* False unless it is a regular file. */
bool file_hash(const char *path, uint64_t *hash);
/* Add the files that the words of a command name to `sum`. The command may be NULL. */
uint64_t command_hash(const char *command, uint64_t sum);

#endif
