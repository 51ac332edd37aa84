/* folders.h - the scenario files that the arguments of a command select. */
#ifndef SIM_LOAD_FOLDERS_H
#define SIM_LOAD_FOLDERS_H

#include <stdint.h>

#define FOLDERS_SUFFIX ".scn"

/* A list that owns its paths. All zero is the empty list. */
struct cli_files {
    char **paths;
    bool *in_folder; /* for each path: it was found in a folder, and not typed */
    uint32_t count;
};

/* Add an argument. A folder, or the short name of a bundled one, stands for all scenario files
 * below it, and must have at least one. Prints an error on failure. */
bool cli_files_add(struct cli_files *files, const char *typed);
/* Add the scenario files below `folder`, sorted by path. Names that begin with a dot are skipped.
 * Symbolic links are followed, but each folder is read only once. Prints an error on failure. */
bool cli_files_add_folder(struct cli_files *files, const char *folder);
/* Remove and report the files of folders that need a protocol which this program does not have.
 * Returns their number. */
uint32_t cli_files_keep_runnable(struct cli_files *files);
void cli_files_drop(struct cli_files *files);

#endif
