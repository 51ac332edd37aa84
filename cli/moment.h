/* moment.h - reads and prints dates with a time of day, in logs and on command lines. */
#ifndef CLI_MOMENT_H
#define CLI_MOMENT_H

#include "base/span.h"

constexpr int64_t MOMENT_DAY_MS = 86'400'000;

struct moment {
    int64_t ms;      /* since 1970, as if the written time were UTC */
    int64_t zone_ms; /* how far the written time is ahead of UTC */
    bool has_zone;
    bool has_date; /* otherwise `ms` counts from midnight */
};

/* Take `2027-01-09 21:30:05,123` off the start of `text`, or a form of ISO 8601 such as
 * `2027-01-09T21:30:05.123456+01:00`. The seconds may be missing. Changes nothing on failure. */
bool moment_take(struct span *text, struct moment *moment);
/* The same for `Jan  9 21:30:05`, as syslog and journalctl print it. Its year is the latest one
 * that puts it no more than a day after `before_ms`. */
bool moment_take_syslog(struct span *text, int64_t before_ms, struct moment *moment);
/* Parse the value of an option, which may also be only a date or only a time of day. Prints an
 * error on failure. */
bool moment_read_option(const char *option, const char *value, struct moment *moment);

/* For use within one expression. */
struct moment_text {
    char at[40];
};
/* 2027-01-09 21:30:05.123. The time of day begins at MOMENT_CLOCK_AT. */
struct moment_text moment_print(int64_t ms);
constexpr size_t MOMENT_CLOCK_AT = 11;

#endif
