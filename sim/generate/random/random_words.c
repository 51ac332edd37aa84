#include "base/quantity.h"
#include "base/text.h"
#include "sim/generate/random/random_in.h"
#include "sim/scenario/scenario.h"

/* resolves the choices in template lines: [3|5|7], [20ms..2s], [calm]. */

/* The index of `sign` outside of quotes, or `text.len`. */
static size_t find(struct span text, char sign)
{
    bool quoted = false;

    for (size_t at = 0; at < text.len; at++) {
        quoted = quoted != (text.at[at] == '"');
        if (!quoted && text.at[at] == (uint8_t)sign) {
            return at;
        }
    }
    return text.len;
}

static size_t find_end(struct span text)
{
    const uint8_t *end = text.len == 0 ? NULL : memchr(text.at, '\n', text.len);

    return end == NULL ? text.len : (size_t)(end - text.at);
}

static struct span before(struct span text, size_t at)
{
    return span_make(text.at, at);
}

static struct span behind(struct span text, size_t at)
{
    return at >= text.len ? span_make(text.at + text.len, 0)
                          : span_make(text.at + at + 1, text.len - at - 1);
}

static uint64_t draw_from(struct draws *draws, uint64_t low, uint64_t high)
{
    if (high <= low) {
        return low;
    }
    if (low > 0) {
        return draws_spread(draws, low, high);
    }
    return draws_one_in(draws, 4) ? 0 : draws_spread(draws, 1, high);
}

/* Print a number or time from a range, with small magnitudes as likely as large ones. Returns false
 * if `text` is not a range. */
static bool put_between(struct draws *draws, struct span text, struct bytes *out)
{
    struct span low = text;
    struct span high = {0};
    int64_t times[2];
    uint64_t numbers[2];

    for (size_t at = 0; at + 1 < text.len; at++) {
        if (text.at[at] == '.' && text.at[at + 1] == '.') {
            low = before(text, at);
            high = behind(text, at + 1);
            break;
        }
    }
    if (high.len == 0) {
        return false;
    }
    if (text_parse_u64(low, &numbers[0]) == ERR_OK && text_parse_u64(high, &numbers[1]) == ERR_OK) {
        draws_put_u64(out, draw_from(draws, numbers[0], numbers[1]));
        return true;
    }
    if (quantity_read_time(low, false, &times[0]) && quantity_read_time(high, false, &times[1])) {
        uint64_t unit = times[0] % 1000 == 0 ? 1000 : 1; /* whole milliseconds read better */

        draws_put(out, scenario_time_text((int64_t)(draw_from(draws, (uint64_t)times[0] / unit,
                                                              (uint64_t)times[1] / unit) *
                                                    unit))
                           .at);
        return true;
    }
    return false;
}

void random_choose(struct draws *draws, struct span choice, uint64_t calm_us, struct bytes *out)
{
    struct span rest = choice;
    uint64_t count = 1;
    uint64_t nth;

    if (span_is(choice, "calm")) {
        draws_put(out, scenario_time_text((int64_t)calm_us).at);
        return;
    }
    for (size_t at = find(rest, '|'); at < rest.len; at = find(rest, '|')) {
        rest = behind(rest, at);
        count++;
    }
    nth = count == 1 ? 0 : draws_below(draws, count);
    for (rest = choice; nth > 0; nth--) {
        rest = behind(rest, find(rest, '|'));
    }
    rest = before(rest, find(rest, '|'));
    if (!put_between(draws, rest, out)) {
        bytes_raw(out, rest.at, rest.len);
    }
}

bool random_line(struct draws *draws, const char *line, uint64_t calm_us, struct bytes *out)
{
    struct span rest = span_text(line);
    size_t blank = find(rest, ' ');
    uint64_t share;

    if (blank > 1 && blank < rest.len && rest.at[blank - 1] == '%' &&
        text_parse_u64(before(rest, blank - 1), &share) == ERR_OK) {
        if (draws_below(draws, 100) >= share) {
            return false;
        }
        rest = behind(rest, blank);
    }
    while (rest.len > 0) {
        size_t open = find(rest, '[');
        size_t close;

        bytes_raw(out, rest.at, open);
        if (open == rest.len) {
            break;
        }
        rest = behind(rest, open);
        close = find(rest, ']');
        random_choose(draws, before(rest, close), calm_us, out);
        rest = behind(rest, close);
    }
    bytes_u8(out, '\n');
    return true;
}

/* The key of "key=value"; empty when it is another word. */
static struct span key_of(struct span word)
{
    size_t equals = find(word, '=');

    return before(word, equals == word.len ? 0 : equals);
}

static bool has_key(struct span words, struct span key)
{
    while (key.len > 0 && words.len > 0) {
        size_t end = find(words, ' ');

        if (span_equal(key_of(before(words, end)), key)) {
            return true;
        }
        words = behind(words, end);
    }
    return false;
}

/* The length of the word at the start of the line, in which quotes may enclose any text. */
static size_t word_length(struct span line)
{
    bool quoted = false;
    size_t len = 0;

    for (; len < line.len && (quoted || (line.at[len] > ' ' && line.at[len] != '#')); len++) {
        quoted = quoted != (line.at[len] == '"');
        len += quoted && line.at[len] == '\\' && len + 1 < line.len ? 1 : 0;
    }
    return len;
}

/* Print the line without the words that `with` replaces, followed by `with`. The line may come from
 * the user. It loses its comment, and `optional` stays its last word. */
static void put_with(struct span line, const char *with, struct bytes *out)
{
    bool optional = false;

    while (line.len > 0 && line.at[0] != '#') {
        const struct span word = before(line, word_length(line));

        if (span_is(word, "optional")) {
            optional = true;
        } else if (!has_key(span_text(with), key_of(word))) {
            bytes_raw(out, word.at, word.len);
            bytes_u8(out, ' ');
        }
        line.len = word.len < line.len && line.at[word.len] == '#' ? word.len : line.len;
        line = behind(line, word.len);
    }
    draws_put(out, with);
    draws_put(out, optional ? " optional" : "");
}

bool random_add_words(const char *head, const char *with, struct bytes *world)
{
    struct bytes changed;
    size_t at = 0;
    bool found = false;

    bytes_init(&changed, world->mem);
    while (at < world->len) {
        struct span rest = bytes_tail(world, at);
        struct span line = before(rest, find_end(rest));

        if (span_is(before(line, word_length(line)), head)) {
            put_with(line, with, &changed);
            found = true;
        } else {
            bytes_raw(&changed, line.at, line.len);
        }
        bytes_u8(&changed, '\n');
        at += line.len + 1;
    }
    changed.failed = changed.failed || world->failed;
    bytes_drop(world);
    *world = changed;
    return found;
}

void random_add_options(const char *with, struct bytes *options)
{
    struct bytes changed;

    bytes_init(&changed, options->mem);
    draws_put(&changed, options->len == 0 ? " " : "");
    put_with(bytes_span(options), with, &changed);
    changed.failed = changed.failed || options->failed;
    bytes_drop(options);
    *options = changed;
}
