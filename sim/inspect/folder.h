/* folder.h - writes what a world has left behind into a folder, for --keep and --check. */
#ifndef SIM_INSPECT_FOLDER_H
#define SIM_INSPECT_FOLDER_H

#include "sim/runner/inspect.h"

#include <stdio.h>

/* `folder` exists and is empty; docs/your-system/properties.md lists its files. A failure returns
 * false and sets `why`. Secrets in the output of programs are masked. */
bool folder_write(struct run *run, const char *folder, struct text *why);
/* The same for a checker, which must judge what was really printed. */
bool folder_write_unmasked(struct run *run, const char *folder, struct text *why);
/* Remove everything in the folder, without following the links in it. */
void folder_clear(const char *root);
/* Write only the lines of its output.log. */
void folder_print_log(struct run *run, FILE *file);

#endif
