/* shrunk.h - writes the result of shrinking as a scenario file. */
#ifndef SIM_FINDING_FILE_SHRUNK_H
#define SIM_FINDING_FILE_SHRUNK_H

#include "base/bytes.h"

#include <stdio.h>

struct shrink_report;
struct cli_shrunk {
    const char *path;    /* NULL: standard output */
    const char *command; /* of the search that has found it; NULL for `sim shrink` */
    const char *from;    /* the options of that search, or the source file */
    uint64_t seed;       /* 0: none */
    const char *view;    /* also write a view of its run to this file; may be NULL */
    bool alone;          /* see struct cli_page */
    bool own_workload;   /* see struct nearby_rules */
    bool has_reported;   /* the world from which it was shrunk is saved beside it */
};
/* Write the shrunk scenario, with a comment at the top that names its origin. Prints an error on
 * failure. */
bool cli_shrunk_write(const struct cli_shrunk *shrunk, const struct shrink_report *report,
                      struct span text);
/* The same for the smallest file so far, without a run and without an error message. */
void cli_shrunk_write_draft(const struct cli_shrunk *shrunk, const struct shrink_report *report,
                            struct span text);
/* Write the files that the replay of this scenario needs next to it, if it has programs. */
void cli_shrunk_save_programs(const char *path, struct span text);
/* Print the timed lines of a saved finding, if they are few. */
void cli_shrunk_print(FILE *out, const char *path);
/* Append the comments for a whole world. `violated` is NULL if it has not failed. */
struct cli_whole {
    const char *violated, *message, *title;
    uint64_t failed_us;
};
void cli_whole_put_comments(const struct cli_shrunk *origin, const struct cli_whole *whole,
                            struct span text, struct bytes *out);

#endif
