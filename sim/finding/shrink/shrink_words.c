#include "sim/finding/shrink/shrink_words.h"

#include "base/quantity.h"
#include "base/strings.h"
#include "base/text.h"
#include "sim/scenario/scenario_in.h"

/* shrinks the words of lines: removes options, makes numbers rounder and smaller, and shortens
 * pauses between lines. Expectations are not changed: with a deadline of 0 s, anything would
 * violate them. */

void shrink_split(struct shrink *shrink, uint32_t at, struct words *words)
{
    const struct scn_line *line = shrink_line(shrink, at);
    struct span text = shrink->text.lines[at];
    uint32_t depth = 0;

    words->count = 0;
    for (uint32_t i = 0; i < line->token_count && words->count < WORDS_MAX; i++) {
        const struct scn_token *token = &line->tokens[i];
        const uint8_t *from = text.at + token->column - 1;

        if (i == 0 || (depth == 0 && from[-1] == ' ')) {
            if (i > 0) {
                struct span *last = &words->at[words->count - 1];

                *last = text_trim(span_make(last->at, (size_t)(from - last->at)));
            }
            words->at[words->count++] = span_make(from, (size_t)(text.at + text.len - from));
        }
        if (token->kind == SCN_SIGN) {
            depth += *from == '(' || *from == '{' ? 1 : 0;
            depth -= (*from == ')' || *from == '}') && depth > 0 ? 1 : 0;
        }
    }
}

struct span shrink_with_words(struct span line, const struct words *words, uint32_t at,
                              uint32_t count, struct span word, char *buffer)
{
    struct text text;
    bool first = true;

    text_init(&text, buffer, LINE_ROOM);
    if (shrink_is_indented(line)) {
        text_str(&text, "          ");
    }
    for (uint32_t i = 0; i < words->count; i++) {
        struct span next = words->at[i];

        if (i >= at && i < at + count) {
            if (i > at || word.len == 0) {
                continue;
            }
            next = word;
        }
        if (!first) {
            text_char(&text, ' ');
        }
        first = false;
        text_span(&text, next);
    }
    return span_make(text.at, text.cut ? 0 : text.len);
}

bool shrink_try_words(struct shrink *shrink, uint32_t line, const struct words *words, uint32_t at,
                      uint32_t count, struct span word)
{
    char buffer[LINE_ROOM];
    struct span text = shrink_with_words(shrink->text.lines[line], words, at, count, word, buffer);

    return text.len > 0 && shrink_try_line(shrink, line, text);
}

static bool has_sign(struct span word, uint8_t signature)
{
    return memchr(word.at, signature, word.len) != NULL;
}

/* ---- options ---- */

/* A file with a fuzz line fails because of its seed. */
static bool is_seed(struct span word)
{
    return word.len > 6 && memcmp(word.at, "seeds=", 6) == 0;
}

/* How many words from `at` on form an option that may be removed; 0: none. */
static uint32_t option_at(const struct words *words, uint32_t at)
{
    struct span word = words->at[at];

    if (at + 1 < words->count && (span_is(word, "for") || span_is(word, "until") ||
                                  span_is(word, "as") || span_is(word, "from"))) {
        return 2;
    }
    if (word.at[0] == '-' && word.len == 2 && word.at[1] != '>') {
        return 1;
    }
    if (span_is(word, "power") || span_is(word, "half-open")) {
        return 1;
    }
    return word.at[0] != '"' && has_sign(word, '=') && !has_sign(word, '(') && !is_seed(word) ? 1
                                                                                              : 0;
}

static bool is_editable(struct shrink *shrink, uint32_t at)
{
    const struct scn_line *line = shrink_line(shrink, at);
    bool expects = (line->kind >= SCN_WITHIN && line->kind <= SCN_SOMETIMES) ||
                   (line->kind == SCN_WHEN && line->optional);

    return !expects && !shrink_is_guarded(shrink, at);
}

/* Expectations apply to the time after the faults, so the end of a fault is kept for them. */
static bool ends_fault(struct shrink *shrink, uint32_t line, struct span word)
{
    enum scn_kind kind = shrink_line(shrink, line)->kind;

    return shrink->control &&
           (span_is(word, "for") || (span_is(word, "until") && kind == SCN_ROUND) ||
            (span_is(word, "until=heal") && kind == SCN_FUZZ));
}

static bool line_options(struct shrink *shrink, uint32_t line)
{
    struct words words;
    bool any = false;
    uint32_t at = 1;

    for (;;) {
        uint32_t count;

        shrink_split(shrink, line, &words);
        if (at >= words.count || shrink->stop) {
            return any;
        }
        count = option_at(&words, at);
        if (count > 0 && !ends_fault(shrink, line, words.at[at]) &&
            shrink_try_words(shrink, line, &words, at, count, (struct span){0})) {
            any = true;
        } else {
            at++;
        }
    }
}

/* ---- `byz` lines ---- */

bool shrink_try_smaller_set(struct shrink *shrink, uint32_t line, const struct words *words,
                            uint32_t at)
{
    struct span set = words->at[at];
    const uint8_t *close = memchr(set.at, '}', set.len);
    size_t end = close == NULL ? 0 : (size_t)(close - set.at);
    size_t from = 1;

    for (size_t to = 1; to <= end && has_sign(span_make(set.at, end), ','); to++) {
        char buffer[LINE_ROOM];
        struct text text;
        struct span rest;
        bool braces;

        if (to < end && set.at[to] != ',') {
            continue;
        }
        text_init(&text, buffer, sizeof(buffer));
        text_span(&text, span_make(set.at + 1, from > 1 ? from - 2 : 0));
        text_span(&text, from > 1 ? span_make(set.at + to, end - to)
                                  : text_trim(span_make(set.at + to + 1, end - to - 1)));
        rest = bump_copy(&shrink->bump, span_make(text.at, text.len));
        braces = rest.len > 0 && has_sign(rest, ',');
        text_init(&text, buffer, sizeof(buffer));
        text_str(&text, braces ? "{" : "");
        text_span(&text, rest);
        text_span(&text, span_make(set.at + end + !braces, set.len - end - !braces));
        if (!text.cut &&
            shrink_try_words(shrink, line, words, at, 1, span_make(text.at, text.len))) {
            return true;
        }
        from = to + 1;
    }
    return false;
}

/* Fewer Byzantine nodes or receivers, all receivers alike, no second message, or no tests. */
static bool try_simpler_byz(struct shrink *shrink, uint32_t line)
{
    struct words words;

    shrink_split(shrink, line, &words);
    for (uint32_t at = 1; at < words.count && !shrink->stop; at++) {
        struct span word = words.at[at];
        const uint8_t *tests =
            span_is(words.at[at - 1], "on") ? memchr(word.at, '(', word.len) : NULL;
        uint32_t optional = span_is(word, "also") ? 1 : span_is(word, "to") ? 2 : 0;

        if ((optional > 0 &&
             shrink_try_words(shrink, line, &words, at, optional, (struct span){0})) ||
            (word.at[0] == '{' && shrink_try_smaller_set(shrink, line, &words, at)) ||
            (tests != NULL && shrink_try_words(shrink, line, &words, at, 1,
                                               span_make(word.at, (size_t)(tests - word.at))))) {
            return true;
        }
    }
    return false;
}

bool shrink_words(struct shrink *shrink)
{
    bool any = false;

    for (uint32_t line = 0; line < shrink->text.count && !shrink->stop; line++) {
        if (is_editable(shrink, line)) {
            any = line_options(shrink, line) || any;
            while (shrink_line(shrink, line)->kind == SCN_BYZ && try_simpler_byz(shrink, line)) {
                any = true;
            }
        }
    }
    return any;
}

/* ---- numbers ---- */

struct quantity {
    int64_t value; /* microseconds for times */
    bool is_time;
    bool is_delay;   /* of `at +10ms`, which may become 0 even if it is round */
    size_t from, to; /* of the number in the word */
};

/* The number that begins at `from`; false if there is none, or its unit is not a time. In a range
 * it is the first one. */
static bool quantity_at(struct span word, size_t from, struct quantity *quantity)
{
    size_t end = from;
    size_t digits = from;
    uint64_t number;

    while (digits < word.len && word.at[digits] >= '0' && word.at[digits] <= '9') {
        digits++;
    }
    while (end < word.len &&
           !(word.at[end] == '.' && end + 1 < word.len && word.at[end + 1] == '.')) {
        end++;
    }
    *quantity = (struct quantity){.from = from, .to = end};
    if (digits == end) {
        if (text_parse_u64(span_make(word.at + from, end - from), &number) != ERR_OK ||
            number > INT64_MAX) {
            return false;
        }
        quantity->value = (int64_t)number;
        return true;
    }
    quantity->is_time = true;
    quantity->is_delay = word.at[0] == '+';
    return quantity_read_time(span_make(word.at + from, end - from), false, &quantity->value);
}

/* Where the value of a word begins: after = or the sign of a number; word.len if it is not a
 * number. */
static size_t value_start(struct span word)
{
    const uint8_t *equals = word.at[0] == '"' ? NULL : memchr(word.at, '=', word.len);
    size_t from = equals == NULL ? 0 : (size_t)(equals - word.at) + 1;

    if (from < word.len && (word.at[from] == '+' || word.at[from] == '-')) {
        from++;
    }
    return from < word.len && word.at[from] >= '0' && word.at[from] <= '9' ? from : word.len;
}

static void quantity_text(struct text *text, const struct quantity *quantity, int64_t value)
{
    if (quantity->is_time) {
        scenario_print_time(text, value);
    } else {
        text_i64(text, value);
    }
}

/* The word with another number. */
static struct span word_with(struct span word, const struct quantity *quantity, int64_t value,
                             char *buffer)
{
    struct text text;

    text_init(&text, buffer, 256);
    text_span(&text, span_make(word.at, quantity->from));
    quantity_text(&text, quantity, value);
    text_span(&text, span_make(word.at + quantity->to, word.len - quantity->to));
    return span_make(text.at, text.cut ? 0 : text.len);
}

/* Rounder or smaller values to try, the best first. Each has fewer digits or a smaller value, which
 * guarantees termination. */
#define CHOICES 12u
static uint32_t choices(const struct quantity *quantity, int64_t *values)
{
    static const int64_t steps[] = {60000000, 10000000, 1000000, 100000, 10000, 1000, 100};
    int64_t value = quantity->value;
    uint32_t count = 0;

    if (!quantity->is_time) {
        int64_t tries[] = {0, 1, value / 2, value - 1};

        for (uint32_t i = 0; i < 4; i++) {
            if (tries[i] >= 0 && tries[i] < value) {
                values[count++] = tries[i];
            }
        }
        return count;
    }
    for (uint32_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        int64_t down = value / steps[i] * steps[i];

        if (down != value && value + (quantity->is_delay ? 1 : 0) > steps[i] / 10) {
            values[count++] = down;
            if (count < CHOICES && i > 0) {
                values[count++] = down + steps[i] <= value + steps[i] / 2 ? down + steps[i] : down;
            }
        }
        if (count + 2 > CHOICES) {
            break;
        }
    }
    return count;
}

/* The cost of a value: the length of its text. */
static uint32_t roughness(const struct quantity *quantity, int64_t value)
{
    char buffer[40];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    quantity_text(&text, quantity, value);
    return (uint32_t)text.len;
}

static bool try_quantity(struct shrink *shrink, uint32_t line, uint32_t at,
                         const struct quantity *quantity)
{
    int64_t values[CHOICES];
    uint32_t count = choices(quantity, values);
    struct words words;

    shrink_split(shrink, line, &words);
    for (uint32_t i = 0; i < count && !shrink->stop; i++) {
        char buffer[256];
        struct span word;
        uint32_t old = roughness(quantity, quantity->value);
        uint32_t new = roughness(quantity, values[i]);

        if (quantity->is_time && (new > old || (new == old && values[i] >= quantity->value))) {
            continue;
        }
        /* With a timeout of 0, a protocol may spin at one instant for the whole time limit. */
        if (quantity->is_time && values[i] == 0 && shrink_line(shrink, line)->kind == SCN_CLUSTER) {
            continue;
        }
        word = word_with(words.at[at], quantity, values[i], buffer);
        if (word.len > 0 && shrink_try_words(shrink, line, &words, at, 1, word)) {
            return true;
        }
    }
    return false;
}

/* Replace A..B by B, or by A. */
static bool try_range(struct shrink *shrink, uint32_t line, const struct words *words, uint32_t at)
{
    struct span word = words->at[at];
    size_t from = value_start(word);
    char buffer[256];

    for (size_t i = from; i + 2 < word.len; i++) {
        if (word.at[i] == '.' && word.at[i + 1] == '.') {
            struct text text;

            text_init(&text, buffer, sizeof(buffer));
            text_span(&text, span_make(word.at, from));
            text_span(&text, span_make(word.at + i + 2, word.len - i - 2));
            if (!text.cut &&
                shrink_try_words(shrink, line, words, at, 1, span_make(text.at, text.len))) {
                return true;
            }
            return shrink_try_words(shrink, line, words, at, 1, span_make(word.at, i));
        }
    }
    return false;
}

/* A smaller number would make such a `round` line apply to more rounds. */
static bool is_span_of_rounds(struct shrink *shrink, uint32_t line, uint32_t at)
{
    struct words words;

    shrink_split(shrink, line, &words);
    return shrink_line(shrink, line)->kind == SCN_ROUND && at < words.count &&
           (span_contains(words.at[at], "..") || has_sign(words.at[at], '='));
}

static bool line_numbers(struct shrink *shrink, uint32_t line)
{
    bool any = false;
    struct words words;

    shrink_split(shrink, line, &words);
    for (uint32_t at = 1; at < words.count && !shrink->stop; at++) {
        struct quantity quantity;

        if (words.at[at].len > 200 || is_seed(words.at[at]) ||
            value_start(words.at[at]) == words.at[at].len) {
            continue;
        }
        any = try_range(shrink, line, &words, at) || any;
        while (!is_span_of_rounds(shrink, line, at)) {
            shrink_split(shrink, line, &words);
            if (at >= words.count ||
                !quantity_at(words.at[at], value_start(words.at[at]), &quantity) ||
                !try_quantity(shrink, line, at, &quantity)) {
                break;
            }
            any = true;
        }
        shrink_split(shrink, line, &words);
    }
    return any;
}

bool shrink_numbers(struct shrink *shrink)
{
    bool any = false;

    for (uint32_t line = 0; line < shrink->text.count && !shrink->stop; line++) {
        if (is_editable(shrink, line)) {
            any = line_numbers(shrink, line) || any;
        }
    }
    return any;
}

/* ---- pauses: move all lines after a time to an earlier one ---- */

/* The absolute time of an `at` line; false for others. */
static bool time_of(struct shrink *shrink, uint32_t at, struct words *words,
                    struct quantity *quantity)
{
    const struct scn_line *line = shrink_line(shrink, at);

    if ((line->kind != SCN_AT && line->kind != SCN_RUN) || line->relative || line->block != NULL) {
        return false;
    }
    shrink_split(shrink, at, words);
    return words->count > 1 && quantity_at(words->at[1], 0, quantity) && quantity->is_time;
}

static bool shift(struct shrink *shrink, int64_t from_us, int64_t by_us)
{
    struct shrink_text *spare = &shrink->spare;

    spare->count = shrink->text.count;
    for (uint32_t i = 0; i < shrink->text.count; i++) {
        struct span line = shrink->text.lines[i];
        struct words words;
        struct quantity quantity;
        char number[256];
        char buffer[LINE_ROOM];

        spare->lines[i] = line;
        if (time_of(shrink, i, &words, &quantity) && quantity.value >= from_us) {
            struct span word = word_with(words.at[1], &quantity, quantity.value - by_us, number);

            spare->lines[i] =
                bump_copy(&shrink->bump, shrink_with_words(line, &words, 1, 1, word, buffer));
        }
    }
    return shrink_try(shrink, spare);
}

/* The next time after `above_us` at which a line begins; INT64_MAX: none. */
static int64_t next_time(struct shrink *shrink, int64_t above_us)
{
    int64_t least = INT64_MAX;

    for (uint32_t i = 0; i < shrink->text.count; i++) {
        struct words words;
        struct quantity quantity;

        if (time_of(shrink, i, &words, &quantity) && quantity.value > above_us &&
            quantity.value < least) {
            least = quantity.value;
        }
    }
    return least;
}

bool shrink_gaps(struct shrink *shrink)
{
    bool any = false;
    int64_t before_us = 0;
    int64_t at_us = next_time(shrink, 0);

    while (at_us != INT64_MAX && !shrink->stop) {
        int64_t gap_us = at_us - before_us;

        /* Try to keep nothing, a tenth, or half of the pause, in whole milliseconds. */
        for (int64_t part = 10; part >= 2; part -= 4) {
            int64_t left_us = gap_us / part / 1000 * 1000;

            if (left_us > 0 && shift(shrink, at_us, gap_us - left_us)) {
                any = true;
                break;
            }
        }
        before_us = next_time(shrink, before_us);
        at_us = before_us == INT64_MAX ? INT64_MAX : next_time(shrink, before_us);
    }
    return any;
}

/* ---- order: sort neighbours that begin at a given time ---- */

static bool swap_times(struct shrink *shrink, uint32_t at)
{
    struct shrink_text *spare = &shrink->spare;
    struct span line = shrink->text.lines[at];

    memcpy(spare->lines, shrink->text.lines, shrink->text.count * sizeof(spare->lines[0]));
    spare->count = shrink->text.count;
    spare->lines[at] = spare->lines[at + 1];
    spare->lines[at + 1] = line;
    return shrink_try(shrink, spare);
}

void shrink_order(struct shrink *shrink)
{
    bool swapped = true;

    while (swapped && !shrink->stop) {
        swapped = false;
        for (uint32_t i = 0; i + 1 < shrink->text.count && !shrink->stop; i++) {
            struct words words;
            struct quantity first;
            struct quantity second;

            if (time_of(shrink, i, &words, &first) && time_of(shrink, i + 1, &words, &second) &&
                second.value < first.value && !shrink_is_guarded(shrink, i + 1)) {
                swapped = swap_times(shrink, i) || swapped;
            }
        }
    }
}

struct span shrink_with_option(struct shrink *shrink, uint32_t at, const char *key,
                               const char *value)
{
    const struct scn_line *line = shrink_line(shrink, at);
    const struct span text = shrink->text.lines[at];

    for (uint32_t i = 0; i < line->token_count; i++) {
        const struct scn_token *token = &line->tokens[i];

        if (span_is(token->key, key)) {
            const size_t from = token->column - 1 + (size_t)(token->text.at - token->key.at);
            const size_t to = from + token->text.len;

            bytes_clear(&shrink->bytes);
            bytes_raw(&shrink->bytes, text.at, from);
            bytes_str(&shrink->bytes, value);
            bytes_raw(&shrink->bytes, text.at + to, text.len - to);
            return bump_copy(&shrink->bump, bytes_span(&shrink->bytes));
        }
    }
    return text;
}
