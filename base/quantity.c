#include "base/quantity.h"

#define TIME_MAX_US 1000000000000000ll /* 10^9 seconds */

/* Read digits[.digits] and multiply by `unit`; the rest of `text` goes to *unit_text. */
static bool read_decimal(struct span text, uint64_t *whole, uint64_t *millionths,
                         struct span *unit_text)
{
    size_t at = 0;
    uint64_t scale = 100000;

    *whole = 0;
    *millionths = 0;
    for (; at < text.len && text.at[at] >= '0' && text.at[at] <= '9'; at++) {
        *whole = *whole * 10 + (uint64_t)(text.at[at] - '0');
        if (*whole > (uint64_t)TIME_MAX_US) {
            return false;
        }
    }
    if (at == 0) {
        return false;
    }
    if (at < text.len && text.at[at] == '.') {
        size_t dot = at++;

        for (; at < text.len && text.at[at] >= '0' && text.at[at] <= '9'; at++) {
            *millionths += (uint64_t)(text.at[at] - '0') * scale;
            scale /= 10;
        }
        if (at == dot + 1) {
            return false;
        }
    }
    *unit_text = span_make(text.at + at, text.len - at);
    return true;
}

static struct span take_sign(struct span text, bool sign, bool *negative)
{
    *negative = false;
    if (sign && text.len > 0 && (text.at[0] == '+' || text.at[0] == '-')) {
        *negative = text.at[0] == '-';
        return span_make(text.at + 1, text.len - 1);
    }
    return text;
}

bool quantity_read_time(struct span text, bool sign, int64_t *time_us)
{
    static const struct {
        const char *name;
        uint64_t us;
    } units[] = {{"us", 1}, {"ms", 1000}, {"s", 1000000}, {"m", 60000000}, {"h", 3600000000u}};
    bool negative;
    uint64_t whole;
    uint64_t millionths;
    struct span unit;

    if (!read_decimal(take_sign(text, sign, &negative), &whole, &millionths, &unit)) {
        return false;
    }
    if (unit.len == 0 && whole == 0 && millionths == 0) {
        *time_us = 0;
        return true;
    }
    for (uint32_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
        if (span_is(unit, units[i].name)) {
            if (whole > (uint64_t)TIME_MAX_US / units[i].us) {
                return false;
            }
            *time_us = (int64_t)(whole * units[i].us + millionths * units[i].us / 1000000);
            *time_us = negative ? -*time_us : *time_us;
            return true;
        }
    }
    return false;
}

bool quantity_read_rate(struct span text, bool sign, int64_t *ppm)
{
    bool negative;
    uint64_t whole;
    uint64_t millionths;
    struct span unit;
    uint64_t value;

    if (!read_decimal(take_sign(text, sign, &negative), &whole, &millionths, &unit)) {
        return false;
    }
    if (span_is(unit, "%") && whole <= 1000) {
        value = whole * 10000 + millionths / 100;
    } else if ((span_is(unit, "ppm") || (unit.len == 0 && whole == 0)) && whole <= 10000000) {
        value = whole;
    } else {
        return false;
    }
    if (!sign && value > 1000000) {
        return false;
    }
    *ppm = negative ? -(int64_t)value : (int64_t)value;
    return true;
}
