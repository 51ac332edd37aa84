#include "base/array.h"
#include "protocol/config/config_parse.h"

/* Decimal, or hexadecimal after 0x, as Java's Integer.decode reads system properties:
 * jute.maxbuffer=0x400000 is in many guides. */
static enum err config_parse_number(struct span value, int64_t *number)
{
    uint64_t bits;
    enum err err;

    if (value.len <= 2 || value.at[0] != '0' || (value.at[1] | 0x20) != 'x') {
        return text_parse_i64(value, number);
    }
    err = text_parse_hex(span_make(value.at + 2, value.len - 2), &bits);
    if (err == ERR_OK && bits > INT64_MAX) {
        err = ERR_RANGE;
    }
    *number = err == ERR_OK ? (int64_t)bits : 0;
    return err;
}

enum err config_read_number(struct config_parser *parser, int64_t least, int64_t most,
                            int64_t *number)
{
    char why[96];
    struct text text;
    int64_t value;
    enum err err = config_parse_number(parser->properties.value, &value);

    if (err == ERR_FORMAT) {
        return config_refuse(parser, ERR_FORMAT, "is not a number");
    }
    if (err != ERR_OK || value < least || value > most) {
        text_init(&text, why, sizeof(why));
        text_str(&text, least == most ? "can only be " : "is not between ");
        text_i64(&text, least);
        if (least != most) {
            text_str(&text, " and ");
            text_i64(&text, most);
        }
        return config_refuse(parser, ERR_RANGE, why);
    }
    *number = value;
    return ERR_OK;
}

bool config_is_word(struct span value, const char *word)
{
    if (value.len != strlen(word)) {
        return false;
    }
    for (size_t i = 0; i < value.len; i++) {
        uint8_t c = value.at[i];

        if (c >= 'A' && c <= 'Z') {
            c = (uint8_t)(c + ('a' - 'A'));
        }
        if (c != (uint8_t)word[i]) {
            return false;
        }
    }
    return true;
}

enum config_log_level config_find_log_level(struct span name)
{
    static const char *const names[CONFIG_LOG_UNKNOWN] = {"debug", "info", "warn", "error"};
    uint32_t level = 0;

    while (level < ARRAY_COUNT(names) && !config_is_word(name, names[level])) {
        level++;
    }
    return (enum config_log_level)level;
}

enum err config_read_flag(struct config_parser *parser, bool *flag)
{
    struct span value = parser->properties.value;

    if (config_is_word(value, "true") || config_is_word(value, "yes")) {
        *flag = true;
    } else if (config_is_word(value, "false") || config_is_word(value, "no")) {
        *flag = false;
    } else {
        return config_refuse(parser, ERR_FORMAT, "must be true or false");
    }
    return ERR_OK;
}

enum err config_read_interval(struct config_parser *parser, int64_t *ms)
{
    static const struct {
        const char *name;
        int64_t ms;
    } units[] = {{"ms", 1}, {"s", 1000}, {"m", 60000}, {"h", 3600000}, {"d", 86400000}};
    struct span value = parser->properties.value;
    size_t digits = 0;
    int64_t number;

    while (digits < value.len && value.at[digits] >= '0' && value.at[digits] <= '9') {
        digits++;
    }
    for (size_t i = 0; i < ARRAY_COUNT(units); i++) {
        if (config_is_word(span_make(value.at + digits, value.len - digits), units[i].name) &&
            text_parse_i64(span_make(value.at, digits), &number) == ERR_OK && number <= INT32_MAX) {
            *ms = number * units[i].ms;
            return ERR_OK;
        }
    }
    return config_refuse(
        parser, ERR_FORMAT,
        "must be a number of hours, or a duration such as 12h (units: ms, s, m, h, d)");
}
