#include "sim/support/release.h"

#include "base/array.h"
#include "base/ensure.h"
#include "base/strings.h"
#include "base/text.h"

#include <string.h>

#define KEYWORD "release"

#define X(name, version, commit) name,
const char *const release_names[] = {RELEASE_MAP(X) RELEASE_CURRENT, NULL};
#undef X

const char *release_find(struct span word)
{
    for (uint32_t i = 0; release_names[i] != NULL; i++) {
        size_t len = strlen(release_names[i]);

        if (word.len >= len && memcmp(word.at, release_names[i], len) == 0 &&
            (word.len == len || span_is(span_make(word.at + len, word.len - len), ".0"))) {
            return release_names[i];
        }
    }
    return NULL;
}

uint32_t release_index(const char *release)
{
    uint32_t index = 0;

    while (strcmp(release_names[index], release == NULL ? RELEASE_CURRENT : release) != 0) {
        index++;
        ENSURE(index < ARRAY_COUNT(release_names) - 1);
    }
    return index;
}

/* ---- writing the line ---- */

/* The line that begins at `from`, without its end. CRLF counts as an additional empty line. */
static struct span line_at(struct span text, size_t from)
{
    size_t end = from;

    while (end < text.len && text.at[end] != '\n' && text.at[end] != '\r') {
        end++;
    }
    return span_make(text.at + from, end - from);
}

static bool is_statement(struct span line)
{
    struct span words = text_trim(line);

    return words.len > 0 && words.at[0] != '#';
}

static bool is_release(struct span line)
{
    size_t len = strlen(KEYWORD);

    return line.len > len && memcmp(line.at, KEYWORD, len) == 0 &&
           (line.at[len] == ' ' || line.at[len] == '\t');
}

/* The offset of the first line that is `wanted`, or the length of the text. */
static size_t line_find(struct span text, bool (*wanted)(struct span line))
{
    for (size_t from = 0; from < text.len; from += line_at(text, from).len + 1) {
        if (wanted(line_at(text, from))) {
            return from;
        }
    }
    return text.len;
}

static void put_part(struct span text, size_t from, size_t to, struct bytes *out)
{
    if (to > from) {
        bytes_raw(out, text.at + from, to - from);
    }
}

/* Write the new line at the offset `at`, which is not after the old line. Keep the old comment. */
static void put_at(struct span text, size_t at, const char *release, struct bytes *out)
{
    size_t old = line_find(text, is_release);
    size_t old_end = old == text.len ? old : old + line_at(text, old).len;
    size_t comment = old;

    ENSURE(at <= old);
    while (comment < old_end && text.at[comment] != '#') {
        comment++;
    }
    put_part(text, 0, at, out);
    if (at > 0 && text.at[at - 1] != '\n' && text.at[at - 1] != '\r') {
        bytes_u8(out, '\n');
    }
    bytes_str(out, KEYWORD "   ");
    bytes_str(out, release);
    bytes_fill(out, ' ', comment < old_end ? 2 : 0);
    put_part(text, comment, old_end, out);
    bytes_u8(out, '\n');
    put_part(text, at, old, out);
    old_end += old_end < text.len && text.at[old_end] == '\r' ? 1 : 0;
    old_end += old_end < text.len && text.at[old_end] == '\n' ? 1 : 0;
    put_part(text, old_end, text.len, out);
}

void release_put_first(struct span text, const char *release, struct bytes *out)
{
    put_at(text, line_find(text, is_statement), release == NULL ? RELEASE_CURRENT : release, out);
}

void release_put_in_place(struct span text, const char *release, struct bytes *out)
{
    put_at(text, line_find(text, is_release), release == NULL ? RELEASE_CURRENT : release, out);
}
