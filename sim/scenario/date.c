#include "sim/scenario/date.h"

#include "base/text.h"

#define MS_PER_DAY 86400000

static uint64_t days_of(uint64_t year, uint64_t month)
{
    static const uint8_t days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    const bool leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);

    return month == 2 && leap ? 29 : days[month - 1];
}

static bool read_part(const uint8_t *at, size_t len, uint64_t least, uint64_t most, uint64_t *value)
{
    return text_parse_u64(span_make(at, len), value) == ERR_OK && *value >= least && *value <= most;
}

/* The range leaves room for the faults of clocks, whose nanoseconds must fit into 63 bits. */
int64_t date_read(struct span word)
{
    uint64_t year;
    uint64_t month;
    uint64_t days;

    if (word.len != strlen(DATE_DEFAULT) || word.at[4] != '-' || word.at[7] != '-' ||
        !read_part(word.at, 4, 1971, 2199, &year) || !read_part(word.at + 5, 2, 1, 12, &month) ||
        !read_part(word.at + 8, 2, 1, days_of(year, month), &days)) {
        return 0;
    }
    for (uint64_t past = 1970ull * 12; past < year * 12 + month - 1; past++) {
        days += days_of(past / 12, past % 12 + 1);
    }
    return (int64_t)(days - 1) * MS_PER_DAY;
}
