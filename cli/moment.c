#include "cli/moment.h"

#include "base/minmax.h"
#include "base/strings.h"
#include "command/command.h"

#include <time.h>

constexpr int64_t MOMENT_LAST_MS = 253'402'300'799'999; /* the end of the year 9999 */

static bool is_digit_next(struct span text)
{
    return text.len > 0 && text.at[0] >= '0' && text.at[0] <= '9';
}

static bool take_digits(struct span *text, uint32_t count, int most, int *number)
{
    *number = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (!is_digit_next(*text)) {
            return false;
        }
        *number = *number * 10 + (text->at[0] - '0');
        *text = span_after(*text, 1);
    }
    return *number <= most;
}

/* False for a day that the month lacks. */
static bool midnight_of(int year, int month, int day, int64_t *ms)
{
    struct tm parts = {.tm_year = year - 1900, .tm_mon = month - 1, .tm_mday = day};

    *ms = (int64_t)timegm(&parts) * 1000;
    return parts.tm_mon == month - 1 && parts.tm_mday == day;
}

static bool take_date(struct span *text, int64_t *ms)
{
    int year;
    int month;
    int day;

    return take_digits(text, 4, 9999, &year) && span_cut_prefix(text, "-") &&
           take_digits(text, 2, 12, &month) && span_cut_prefix(text, "-") &&
           take_digits(text, 2, 31, &day) && midnight_of(year, month, day, ms);
}

static int64_t take_fraction_ms(struct span *text)
{
    int64_t ms = 0;

    if (text->len < 2 || (text->at[0] != '.' && text->at[0] != ',') ||
        !is_digit_next(span_after(*text, 1))) {
        return 0;
    }
    *text = span_after(*text, 1);
    for (int64_t unit = 100; is_digit_next(*text); unit /= 10) {
        ms += unit * (text->at[0] - '0');
        *text = span_after(*text, 1);
    }
    return ms;
}

static bool take_clock(struct span *text, int64_t *ms)
{
    int hour;
    int minute;
    int second = 0;

    if (!take_digits(text, 2, 23, &hour) || !span_cut_prefix(text, ":") ||
        !take_digits(text, 2, 59, &minute)) {
        return false;
    }
    if (span_cut_prefix(text, ":") && !take_digits(text, 2, 60, &second)) {
        return false;
    }
    *ms = (((int64_t)hour * 60 + minute) * 60 + second) * 1000 + take_fraction_ms(text);
    return true;
}

/* Z, +01:00 or -0700 */
static void take_zone(struct span *text, struct moment *moment)
{
    struct span rest = *text;
    const int64_t sign = span_has_prefix(rest, "-") ? -1 : 1;
    int hours;
    int minutes;

    if (span_cut_prefix(text, "Z")) {
        moment->has_zone = true;
        return;
    }
    if ((!span_cut_prefix(&rest, "+") && !span_cut_prefix(&rest, "-")) ||
        !take_digits(&rest, 2, 14, &hours)) {
        return;
    }
    (void)span_cut_prefix(&rest, ":");
    if (take_digits(&rest, 2, 59, &minutes)) {
        moment->has_zone = true;
        moment->zone_ms = sign * (hours * 60 + minutes) * 60'000;
        *text = rest;
    }
}

bool moment_take(struct span *text, struct moment *moment)
{
    struct span rest = *text;
    int64_t midnight_ms;
    int64_t clock_ms;

    if (!take_date(&rest, &midnight_ms) ||
        (!span_cut_prefix(&rest, " ") && !span_cut_prefix(&rest, "T")) ||
        !take_clock(&rest, &clock_ms)) {
        return false;
    }
    *moment = (struct moment){.ms = midnight_ms + clock_ms, .has_date = true};
    take_zone(&rest, moment);
    *text = rest;
    return true;
}

/* 0 if the text does not begin with a month. */
static int take_month(struct span *text)
{
    static const char *const months[] = {"Jan ", "Feb ", "Mar ", "Apr ", "May ", "Jun ",
                                         "Jul ", "Aug ", "Sep ", "Oct ", "Nov ", "Dec "};

    for (int i = 0; i < 12; i++) {
        if (span_cut_prefix(text, months[i])) {
            return i + 1;
        }
    }
    return 0;
}

bool moment_take_syslog(struct span *text, int64_t before_ms, struct moment *moment)
{
    const time_t latest = (time_t)((before_ms + MOMENT_DAY_MS) / 1000);
    struct span rest = *text;
    const int month = take_month(&rest);
    struct tm parts;
    int64_t clock_ms;
    int64_t midnight_ms;
    int day;

    if (month == 0 || !take_digits(&rest, span_cut_prefix(&rest, " ") ? 1 : 2, 31, &day) ||
        !span_cut_prefix(&rest, " ") || !take_clock(&rest, &clock_ms) ||
        gmtime_r(&latest, &parts) == nullptr) {
        return false;
    }
    for (int back = 0; back <= 4; back++) { /* February 29 may be four years ago */
        if (midnight_of(parts.tm_year + 1900 - back, month, day, &midnight_ms) &&
            midnight_ms + clock_ms <= before_ms + MOMENT_DAY_MS) {
            *moment = (struct moment){.ms = midnight_ms + clock_ms, .has_date = true};
            *text = rest;
            return true;
        }
    }
    return false;
}

bool moment_read_option(const char *option, const char *value, struct moment *moment)
{
    const struct span whole = text_trim(span_text(value));
    struct span rest = whole;

    if (moment_take(&rest, moment) && rest.len == 0) {
        return true;
    }
    rest = whole;
    *moment = (struct moment){.has_date = true};
    if (take_date(&rest, &moment->ms) && rest.len == 0) {
        return true;
    }
    rest = whole;
    *moment = (struct moment){};
    if (take_clock(&rest, &moment->ms) && rest.len == 0) {
        return true;
    }
    fprintf(cli_message(), "--%s: expected a time such as \"2027-01-09 21:30:05\", found \"%s\"\n",
            option, value);
    return false;
}

struct moment_text moment_print(int64_t ms)
{
    const int64_t printable_ms = MIN(MAX(ms, 0), MOMENT_LAST_MS);
    const time_t seconds = (time_t)(printable_ms / 1000);
    struct moment_text text = {};
    struct tm parts;
    size_t len;

    gmtime_r(&seconds, &parts);
    len = strftime(text.at, sizeof text.at, "%Y-%m-%d %H:%M:%S", &parts);
    snprintf(text.at + len, sizeof text.at - len, ".%03d", (int)(printable_ms % 1000));
    return text;
}
