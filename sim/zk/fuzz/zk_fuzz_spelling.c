/* zk_fuzz_spelling.c - writes the settings of a world in the other spellings of a properties file.
 *
 * The meaning stays the same, so every check still applies. A server must keep that meaning when it
 * rewrites zoo.cfg after a reconfiguration and restarts from the result. */
#include "sim/zk/fuzz/zk_fuzz_in.h"

#include <inttypes.h>

/* The texts are escaped for a scenario file. Keys stay intact, so that a search finds them. */
static const struct spelling {
    const char *before, *between, *after;
    bool escapes; /* the first character of the value is written as \uXXXX */
    bool hex;     /* a number is hexadecimal */
} spellings[] = {
    {"", "=", "", false, false},
    {"", " = ", " ", false, false},
    {"  ", ": ", "", false, false},
    {"", "\\t", "", false, false},
    {"", "=", "\\x0d", false, false},
    {"", "=", "\\\\t", false, false},
    {"", "=\\\\ ", "", false, false},
    {"", "=\\\\\\n    ", "", false, false},
    {"\\\\\\n", "=", "", false, false},
    {"# a comment\\n", "=", "", false, false},
    {"\\n! not continued \\\\\\n", "=", "", false, false},
    {"", "=", "", true, false},
    {"", "=", "", false, true},
};

static void put_line(struct fuzz *fuzz, struct span key, struct span value)
{
    const struct spelling *spelling = &FUZZ_PICK(fuzz, spellings);
    /* The lines of the membership have a syntax of their own. */
    bool plain = key.at[key.len - 1] >= '0' && key.at[key.len - 1] <= '9';
    uint64_t number;
    char room[32];
    struct text text;

    fuzz_put(fuzz, spelling->before);
    bytes_raw(fuzz->out, key.at, key.len);
    fuzz_put(fuzz, spelling->between);
    text_init(&text, room, sizeof(room));
    if (spelling->escapes && value.len > 0) {
        text_format(&text, "\\\\u00%x", (unsigned)value.at[0]);
        value = span_make(value.at + 1, value.len - 1);
    } else if (spelling->hex && !plain && text_parse_u64(value, &number) == ERR_OK) {
        text_format(&text, "0x%" PRIx64, number);
        value.len = 0;
    }
    bytes_raw(fuzz->out, text.at, text.len);
    bytes_raw(fuzz->out, value.at, value.len);
    fuzz_put(fuzz, spelling->after);
}

void fuzz_respell_settings(struct fuzz *fuzz, size_t from)
{
    struct draws outer = fuzz->draws;
    struct bytes lines;

    random_part_enter(&fuzz->draws, PART_SPELLING);
    bytes_init(&lines, fuzz->out->mem);
    if (fuzz_one_in(fuzz, 4) && fuzz_has(fuzz, 1ull << KIND_SETTINGS) && !fuzz->out->failed) {
        /* This is the default. The rewrite must remove the line, and keep a comment before it. */
        fuzz_put(fuzz, fuzz->observers == 0 ? "\\npeerType=participant" : "");
        bytes_raw(&lines, fuzz->out->at + from, fuzz->out->len - from);
        fuzz->out->len = from;
        fuzz->out->failed = fuzz->out->failed || lines.failed;
    }
    for (size_t at = 0, end; at < lines.len; at = end + strlen("\\n")) {
        size_t equals = fuzz_find(&lines, at, span_text("="));

        end = fuzz_find(&lines, at, span_text("\\n"));
        fuzz_put(fuzz, at > 0 ? "\\n" : "");
        put_line(fuzz, span_make(lines.at + at, equals - at),
                 span_make(lines.at + equals + 1, end - equals - 1));
    }
    bytes_drop(&lines);
    fuzz->draws = outer;
}
