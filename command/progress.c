#include "command/progress.h"

#include "base/ensure.h"
#include "command/command.h"

#include <stdarg.h>
#include <unistd.h>

constexpr uint64_t TERMINAL_INTERVAL_US = 200'000;
constexpr uint64_t LOG_INTERVAL_US = 30'000'000;

/* A narrow terminal must cut the line off, since a wrapped line could not be replaced. */
#define ERASE_LINE "\r\033[K"
#define WRAP_OFF   "\033[?7l"
#define WRAP_ON    "\033[?7h"

struct progress progress_begin(enum progress_place place)
{
    const bool is_terminal = isatty(STDERR_FILENO) != 0;

    return (struct progress){.on_terminal = place != PROGRESS_NOWHERE && is_terminal,
                             .in_log = place == PROGRESS_ALSO_IN_LOG && !is_terminal,
                             .shown_us = cli_wall_us()};
}

bool progress_is_due(const struct progress *progress)
{
    if (progress->on_terminal) {
        return cli_wall_us() - progress->shown_us >= TERMINAL_INTERVAL_US;
    }
    return progress->in_log && cli_wall_us() - progress->shown_us >= LOG_INTERVAL_US;
}

void progress_print(struct progress *progress, const char *format, ...)
{
    va_list arguments;

    ENSURE(progress->on_terminal != progress->in_log);
    progress->shown_us = cli_wall_us();
    fputs(progress->on_terminal ? ERASE_LINE WRAP_OFF : "", stderr);
    va_start(arguments, format);
    vfprintf(stderr, format, arguments);
    va_end(arguments);
    fputs(progress->on_terminal ? WRAP_ON : "\n", stderr);
}

void progress_clear(const struct progress *progress)
{
    if (progress->on_terminal) {
        fputs(ERASE_LINE, stderr);
    }
}
