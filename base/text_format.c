/* text_format.c - text_format of text.h. */
#include "base/ensure.h"
#include "base/text.h"

#include <stdarg.h>

/* The modifier of an integer: 0 to 2 times `l`, or `z`. */
enum width {
    WIDTH_INT,
    WIDTH_LONG,
    WIDTH_LONG_LONG,
    WIDTH_SIZE
};

static int64_t take_signed(va_list *args, enum width width)
{
    if (width == WIDTH_INT) {
        return va_arg(*args, int);
    }
    if (width == WIDTH_LONG_LONG) {
        return va_arg(*args, long long);
    }
    return va_arg(*args, long); /* also ssize_t */
}

static uint64_t take_unsigned(va_list *args, enum width width)
{
    if (width == WIDTH_INT) {
        return va_arg(*args, unsigned int);
    }
    if (width == WIDTH_LONG_LONG) {
        return va_arg(*args, unsigned long long);
    }
    return va_arg(*args, unsigned long); /* also size_t */
}

/* Unlike printf, %.*s takes exactly that many bytes: spans may contain NUL. */
static void put_counted(struct text *text, va_list *args)
{
    int len = va_arg(*args, int);
    const char *at = va_arg(*args, const char *);

    ENSURE(len >= 0);
    text_span(text, span_make(at, (size_t)len));
}

/* `at` follows a percent sign. Returns the text after the conversion. */
static const char *put_conversion(struct text *text, const char *at, va_list *args)
{
    enum width width = WIDTH_INT;

    if (strncmp(at, ".*s", 3) == 0) {
        put_counted(text, args);
        return at + 3;
    }
    if (*at == 'z') {
        width = WIDTH_SIZE;
        at++;
    } else if (*at == 'l') {
        width = at[1] == 'l' ? WIDTH_LONG_LONG : WIDTH_LONG;
        at += width == WIDTH_LONG_LONG ? 2 : 1;
    }
    if (*at == 'd') {
        text_i64(text, take_signed(args, width));
    } else if (*at == 'u') {
        text_u64(text, take_unsigned(args, width));
    } else if (*at == 'x') {
        text_hex(text, take_unsigned(args, width));
    } else if (*at == 's') {
        text_str(text, va_arg(*args, const char *));
    } else if (*at == 'c') {
        text_char(text, (char)va_arg(*args, int));
    } else {
        ENSURE(*at == '%');
        text_char(text, '%');
    }
    return at + 1;
}

void text_format(struct text *text, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    for (const char *mark = strchr(format, '%'); mark != NULL; mark = strchr(format, '%')) {
        text_span(text, span_make(format, (size_t)(mark - format)));
        format = put_conversion(text, mark + 1, &args);
    }
    text_str(text, format);
    va_end(args);
}
