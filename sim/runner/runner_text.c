/* runner_text.c - searches and quotes the lines that processes print. */
#include "sim/runner/builtin.h"

bool run_line_contains(struct span line, struct span text, struct span *rest)
{
    bool anchored = text.len > 0 && text.at[0] == '^';

    text = anchored ? span_make(text.at + 1, text.len - 1) : text;
    for (size_t at = 0; at + text.len <= line.len && (at == 0 || !anchored); at++) {
        if (span_equal(span_make(line.at + at, text.len), text)) {
            *rest = span_make(line.at + at + text.len, line.len - at - text.len);
            return true;
        }
    }
    return false;
}

void run_put_printable(struct span line, struct text *text)
{
    while (line.len > 0 && text->len + 8 < text->room) {
        size_t size = text_utf8_size(line);
        bool control = size == 0 || line.at[0] < ' ' || line.at[0] == 0x7f ||
                       (line.at[0] == 0xc2 && line.at[1] < 0xa0);

        size = control ? 1 : size;
        (control ? text_quoted : text_span)(text, span_make(line.at, size));
        line = span_make(line.at + size, line.len - size);
    }
    text_str(text, line.len > 0 ? "..." : "");
}
