/* progress.h - the progress line of a long command, on standard error. */
#ifndef COMMAND_PROGRESS_H
#define COMMAND_PROGRESS_H

#include <stdint.h>

enum progress_place : uint8_t {
    PROGRESS_NOWHERE,
    PROGRESS_ON_TERMINAL,
    PROGRESS_ALSO_IN_LOG, /* without a terminal, a line is printed every 30 s */
};

struct progress {
    bool on_terminal, in_log;
    uint64_t shown_us;
};

struct progress progress_begin(enum progress_place place);
/* Is it time for the next line? */
bool progress_is_due(const struct progress *progress);
/* Print a line that is due. On a terminal, it replaces the previous one. */
[[gnu::format(printf, 2, 3)]] void progress_print(struct progress *progress, const char *format,
                                                  ...);
/* Remove the line from the terminal, before other output or at the end. */
void progress_clear(const struct progress *progress);

#endif
