#include "protocol/admin/admin_print.h"

#include "base/text.h"

void admin_put(struct bytes *out, const char *text)
{
    admin_put_span(out, span_text(text));
}

void admin_put_span(struct bytes *out, struct span text)
{
    bytes_raw(out, text.at, text.len);
}

void admin_put_i64(struct bytes *out, int64_t value)
{
    char buffer[24];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_i64(&text, value);
    bytes_raw(out, buffer, text.len);
}

void admin_put_hex(struct bytes *out, int64_t value)
{
    char buffer[24];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, "0x");
    text_hex(&text, (uint64_t)value);
    bytes_raw(out, buffer, text.len);
}

/* `digits` without their zeros at the end, the first `whole` of them before the point; at least one
 * on each side. */
static void put_digits(struct text *text, const char *digits, size_t count, size_t whole)
{
    while (count > whole && digits[count - 1] == '0') {
        count--;
    }
    text_span(text, span_make(digits, whole));
    text_char(text, '.');
    text_span(text, count > whole ? span_make(digits + whole, count - whole) : span_text("0"));
}

/* Double.toString: plain from 10^-3 to below 10^7, else one digit before the point and an
 * exponent. Ten-thousandths have at most four digits after the point, so the shortest text that
 * names the double is that of the decimal number itself. */
void admin_put_ratio(struct bytes *out, uint64_t ten_thousandths)
{
    char digits[24];
    char buffer[40];
    struct text number;
    struct text text;

    text_init(&number, digits, sizeof(digits));
    text_init(&text, buffer, sizeof(buffer));
    if (ten_thousandths == 0) {
        text_str(&text, "0.0");
    } else if (ten_thousandths < 10) { /* below 10^-3 */
        text_u64(&number, ten_thousandths);
        put_digits(&text, digits, number.len, 1);
        text_str(&text, "E-4");
    } else if (ten_thousandths < UINT64_C(100000000000)) {
        text_padded(&number, (int64_t)ten_thousandths, 5);
        put_digits(&text, digits, number.len, number.len - 4);
    } else { /* 10^7 and more */
        text_u64(&number, ten_thousandths);
        put_digits(&text, digits, number.len, 1);
        text_char(&text, 'E');
        text_u64(&text, number.len - 5);
    }
    bytes_raw(out, buffer, text.len);
}

/* Convert days since 1970-01-01 to a date. Years begin in March here, so that the leap day comes
 * last. Source: Howard Hinnant, "chrono-compatible low-level date algorithms". */
static void date_of_days(int64_t days, int64_t *year, uint32_t *month, uint32_t *day)
{
    int64_t since = days + 719468; /* 0000-03-01 */
    int64_t era = (since >= 0 ? since : since - 146096) / 146097;
    uint32_t of_era = (uint32_t)(since - era * 146097);
    uint32_t year_of_era = (of_era - of_era / 1460u + of_era / 36524u - of_era / 146096u) / 365u;
    uint32_t of_year = of_era - (365u * year_of_era + year_of_era / 4u - year_of_era / 100u);
    uint32_t from_march = (5u * of_year + 2u) / 153u;

    *day = of_year - (153u * from_march + 2u) / 5u + 1u;
    *month = from_march < 10u ? from_march + 3u : from_march - 9u;
    *year = (int64_t)year_of_era + era * 400 + (*month <= 2u ? 1 : 0);
}

void admin_put_date(struct bytes *out, int64_t wall_ms)
{
    static const char day_names[] = "ThuFriSatSunMonTueWed"; /* 1970 began with a Thursday */
    static const char month_names[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    int64_t seconds = (wall_ms >= 0 ? wall_ms : wall_ms - 999) / 1000;
    int64_t days = (seconds >= 0 ? seconds : seconds - 86399) / 86400;
    int64_t of_day = seconds - days * 86400;
    int64_t year;
    uint32_t month;
    uint32_t day;
    char buffer[64];
    struct text text;

    date_of_days(days, &year, &month, &day);
    text_init(&text, buffer, sizeof(buffer));
    text_span(&text, span_make(day_names + 3 * ((days % 7 + 7) % 7), 3));
    text_char(&text, ' ');
    text_span(&text, span_make(month_names + (size_t)3 * (month - 1u), 3));
    text_char(&text, ' ');
    text_padded(&text, day, 2);
    text_char(&text, ' ');
    text_padded(&text, of_day / 3600, 2);
    text_char(&text, ':');
    text_padded(&text, of_day / 60 % 60, 2);
    text_char(&text, ':');
    text_padded(&text, of_day % 60, 2);
    text_str(&text, " UTC ");
    text_i64(&text, year);
    bytes_raw(out, buffer, text.len);
}
