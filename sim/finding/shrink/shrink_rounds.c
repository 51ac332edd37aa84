/* shrink_rounds.c - shrinks twins and partitions by round.
 *
 * Removing whole lines is not enough for them. A twin cannot go while partitions name it, and an
 * attack on a few consecutive rounds works only if all its partitions move together. */
#include "sim/finding/shrink/shrink_words.h"

#include "base/minmax.h"
#include "base/strings.h"
#include "sim/byzantine.h"
#include "sim/runner/byzantine/runner_attack_log.h"
#include "sim/scenario/twins.h"

#include <ctype.h>

#define STRETCHES_MAX 8u /* a line is written out as at most so many */
#define ROUNDS_FIRST  32 /* an attack is tried in so many of the first rounds */

static const struct scn_round *numbered_round(struct shrink *shrink, uint32_t at)
{
    const struct scn_line *line = shrink_line(shrink, at);

    return line->kind == SCN_ROUND && !line->lost && !line->round->any ? line->round : NULL;
}

/* Has the `round` line an option that repeats its rounds? */
static bool recurs(struct shrink *shrink, uint32_t at)
{
    return shrink_line(shrink, at)->tokens[2].kind == SCN_KEYED;
}

/* The `round` line for other rounds. It loses that option, unless `keeps_option` is set. */
static struct span line_for(struct shrink *shrink, uint32_t at, int64_t first, int64_t last,
                            bool keeps_option)
{
    char buffer[LINE_ROOM];
    char rounds[48];
    struct words words;
    struct text text;

    shrink_split(shrink, at, &words);
    text_init(&text, rounds, sizeof(rounds));
    text_i64(&text, first);
    if (last != first) {
        text_format(&text, "..%lld", (long long)last);
    }
    return bump_copy(&shrink->bump, shrink_with_words(shrink->text.lines[at], &words, 1,
                                                      !keeps_option && recurs(shrink, at) ? 2 : 1,
                                                      span_text(rounds), buffer));
}

/* ---- twins ---- */

static bool is_name_byte(uint8_t byte)
{
    return isalnum(byte) || byte == '_';
}

/* Where the line has this whole word; line.len if it does not. */
static size_t find_name(struct span line, struct span name)
{
    for (size_t at = 1; at + name.len <= line.len; at++) {
        if (memcmp(line.at + at, name.at, name.len) == 0 && !is_name_byte(line.at[at - 1]) &&
            (at + name.len == line.len || !is_name_byte(line.at[at + name.len]))) {
            return at;
        }
    }
    return line.len;
}

static struct span without_bytes(struct shrink *shrink, struct span line, size_t at, size_t count)
{
    bytes_clear(&shrink->bytes);
    bytes_raw(&shrink->bytes, line.at, at);
    bytes_raw(&shrink->bytes, line.at + at + count, line.len - at - count);
    return bump_copy(&shrink->bump, bytes_span(&shrink->bytes));
}

/* Take a name out of the sets of a line. The result is empty if the name also stands alone. */
static struct span without_name(struct shrink *shrink, struct span line, struct span name)
{
    for (size_t at; (at = find_name(line, name)) < line.len;) {
        if (span_has_prefix(span_make(line.at + at + name.len, line.len - at - name.len), ", ")) {
            line = without_bytes(shrink, line, at, name.len + 2);
        } else if (at >= 2 && line.at[at - 2] == ',') {
            line = without_bytes(shrink, line, at - 2, name.len + 2);
        } else {
            return (struct span){0};
        }
    }
    return line;
}

/* Try the text without a `twin` line. With `exchanged`, the server takes the place of its twin in
 * the partitions. */
static bool try_without_twin(struct shrink *shrink, uint32_t twin_line, bool exchanged)
{
    const uint32_t index = shrink_line(shrink, twin_line)->name;
    const struct span twin = bump_copy(&shrink->bump, shrink->parsed->names[index].text);
    struct shrink_text *spare = &shrink->spare;

    spare->count = 0;
    for (uint32_t i = 0; twin.len > 1 && i < shrink->text.count; i++) {
        struct span line = shrink->text.lines[i];

        if (exchanged && find_name(line, twin) < line.len) {
            line = without_name(shrink, line, span_make(twin.at, twin.len - 1));
            for (size_t at; (at = find_name(line, twin)) < line.len;) {
                line = without_bytes(shrink, line, at + twin.len - 1, 1);
            }
        } else {
            line = without_name(shrink, line, twin);
        }
        if (i != twin_line && line.len > 0) {
            spare->lines[spare->count++] = line;
        }
    }
    return shrink_try(shrink, spare);
}

static bool remove_twins(struct shrink *shrink)
{
    bool any = false;

    for (uint32_t at = shrink->text.count; at-- > 0;) {
        if (shrink_line(shrink, at)->kind == SCN_TWIN) {
            any = try_without_twin(shrink, at, false) || try_without_twin(shrink, at, true) || any;
        }
    }
    return any;
}

/* ---- the rounds of one line ---- */

/* Replace `round any` by a range, from which the later steps cut the rounds that do not matter. */
static bool number_lines(struct shrink *shrink)
{
    bool any = false;

    for (uint32_t at = 0; at < shrink->text.count; at++) {
        const struct scn_line *line = shrink_line(shrink, at);

        if (line->kind == SCN_ROUND && !line->lost && line->round->any &&
            scn_has_rounds(shrink->parsed->guest)) {
            any =
                shrink_try_line(shrink, at, line_for(shrink, at, 0, ROUNDS_FIRST - 1, true)) || any;
        }
    }
    return any;
}

/* Write a line out for just the rounds in which it has dropped a message. */
static bool fit_line(struct shrink *shrink, uint32_t at, const struct run_attack_stretch *stretches,
                     uint32_t stretch_count)
{
    const struct scn_round *round = numbered_round(shrink, at);
    struct span lines[STRETCHES_MAX];
    uint32_t count = 0;

    for (uint32_t i = 0; round != NULL && i < stretch_count; i++) {
        if (stretches[i].line->number == at + 1 && count++ < STRETCHES_MAX) {
            lines[count - 1] = line_for(shrink, at, stretches[i].first, stretches[i].last, false);
        }
    }
    if (count == 0 || count > STRETCHES_MAX) {
        return false;
    }
    /* A single range may have gaps without messages, and is still easier to read as one line. */
    if (!recurs(shrink, at) &&
        (count > 1 || span_equal(lines[0], line_for(shrink, at, round->low, round->high, true)))) {
        return false;
    }
    return shrink_replace_by_lines(shrink, at, lines, count) && shrink_try(shrink, &shrink->spare);
}

static bool fit_lines(struct shrink *shrink)
{
    struct shrink_replay replay;
    bool any = false;

    if (shrink_replay(shrink, &replay)) {
        const struct run_attack_log *log = run_attack_log_of(replay.run);
        struct run_attack_stretch *stretches =
            mem_get(&shrink->bump.mem, (log->drop_count + 1) * sizeof(*stretches));
        const uint32_t count =
            stretches == NULL ? 0 : run_attack_stretches(log, shrink->until_us, stretches);

        /* From the end, so that the numbers of the other lines stay. */
        for (uint32_t at = shrink->text.count; at-- > 0;) {
            any = fit_line(shrink, at, stretches, count) || any;
        }
    }
    shrink_replay_drop(&replay);
    return any;
}

/* Cut rounds off one end of a range, in steps that halve. */
static bool narrow_range(struct shrink *shrink, uint32_t at, bool low_end)
{
    const struct scn_round *round;
    int64_t step = INT64_MAX;
    bool any = false;

    while (step > 0 && (round = numbered_round(shrink, at)) != NULL && round->low < round->high) {
        step = MIN(step, (int64_t)(((uint64_t)round->high - (uint64_t)round->low - 1) / 2 + 1));
        if (shrink_try_line(shrink, at,
                            line_for(shrink, at, round->low + (low_end ? step : 0),
                                     round->high - (low_end ? 0 : step), true))) {
            any = true;
        } else {
            step /= 2;
        }
    }
    return any;
}

/* Try the list after `on` without one of its types. */
static bool try_fewer_types(struct shrink *shrink, uint32_t line, const struct words *words)
{
    for (uint32_t at = 2; at + 1 < words->count; at++) {
        const struct span word = words->at[at];
        const struct span next = words->at[at + 1];

        if (word.at[word.len - 1] == ',' &&
            (shrink_try_words(shrink, line, words, at, 1, (struct span){0}) ||
             (next.at[next.len - 1] != ',' &&
              shrink_try_words(shrink, line, words, at, 2, span_make(word.at, word.len - 1))))) {
            return true;
        }
    }
    return false;
}

/* Fewer types or fewer cut links. A partition keeps its members, because a process on no side
 * would reach all sides. */
static bool try_smaller_split(struct shrink *shrink, uint32_t line)
{
    const bool is_partition = shrink_line(shrink, line)->round->split.fault->fault == SCN_PARTITION;
    struct words words;

    shrink_split(shrink, line, &words);
    for (uint32_t at = 2; !is_partition && at < words.count; at++) {
        if (words.at[at].at[0] == '{' && shrink_try_smaller_set(shrink, line, &words, at)) {
            return true;
        }
    }
    return try_fewer_types(shrink, line, &words);
}

static bool narrow_lines(struct shrink *shrink)
{
    bool any = false;

    for (uint32_t at = 0; at < shrink->text.count; at++) {
        any = narrow_range(shrink, at, false) || any;
        any = narrow_range(shrink, at, true) || any;
        while (shrink_line(shrink, at)->kind == SCN_ROUND && !shrink_line(shrink, at)->lost &&
               try_smaller_split(shrink, at)) {
            any = true;
        }
    }
    return any;
}

/* ---- several lines ---- */

/* Let one line also take the rounds of another one that is next to it. */
static bool try_taking_over(struct shrink *shrink, uint32_t kept, uint32_t gone)
{
    const struct scn_round *one = numbered_round(shrink, kept);
    const struct scn_round *other = numbered_round(shrink, gone);
    struct span line;

    if (kept == gone || one == NULL || other == NULL ||
        ((uint64_t)one->high + 1 != (uint64_t)other->low &&
         (uint64_t)other->high + 1 != (uint64_t)one->low)) {
        return false;
    }
    line = line_for(shrink, kept, MIN(one->low, other->low), MAX(one->high, other->high), true);
    (void)shrink_replace_by_lines(shrink, gone, NULL, 0);
    shrink->spare.lines[kept - (gone < kept ? 1 : 0)] = line;
    return shrink_try(shrink, &shrink->spare);
}

static bool merge_lines(struct shrink *shrink)
{
    const uint32_t before = shrink->text.count;

    for (uint32_t gone = before; gone-- > 0;) {
        uint32_t kept = 0;

        while (kept < shrink->text.count && !try_taking_over(shrink, kept, gone)) {
            kept++;
        }
    }
    return shrink->text.count < before;
}

/* The line with a lower number in its test of the round, such as `PREPARE(view=7)`. */
static struct span with_earlier_test(struct shrink *shrink, struct span line, int64_t by)
{
    const struct span field = span_text(shrink->parsed->guest->byzantine->round);
    const size_t sign = find_name(line, field) + field.len;
    size_t from = sign;
    size_t to;
    int64_t number;

    while (from < line.len && strchr("=<>", line.at[from]) != NULL) {
        from++;
    }
    for (to = from; to < line.len && isdigit(line.at[to]);) {
        to++;
    }
    if (from == sign || text_parse_i64(span_make(line.at + from, to - from), &number) != ERR_OK) {
        return line;
    }
    bytes_clear(&shrink->bytes);
    bytes_raw(&shrink->bytes, line.at, from);
    bytes_str(&shrink->bytes, decimal_u64((uint64_t)MAX(number - by, 0)).at);
    bytes_raw(&shrink->bytes, line.at + to, line.len - to);
    return bump_copy(&shrink->bump, bytes_span(&shrink->bytes));
}

static bool try_shift(struct shrink *shrink, int64_t by)
{
    struct shrink_text *spare = &shrink->spare;

    spare->count = shrink->text.count;
    for (uint32_t at = 0; at < shrink->text.count; at++) {
        const struct scn_round *round = numbered_round(shrink, at);

        spare->lines[at] = shrink->text.lines[at];
        if (round != NULL) {
            spare->lines[at] = line_for(shrink, at, round->low - by, round->high - by, true);
        } else if (shrink_line(shrink, at)->kind == SCN_BYZ) {
            spare->lines[at] = with_earlier_test(shrink, spare->lines[at], by);
        }
    }
    return shrink_try(shrink, spare);
}

/* Move the whole attack to earlier rounds. Leaders rotate, so only some distances work. */
static bool shift_lines(struct shrink *shrink)
{
    int64_t lowest = INT64_MAX;

    for (uint32_t at = 0; at < shrink->text.count; at++) {
        const struct scn_round *round = numbered_round(shrink, at);

        lowest = round == NULL ? lowest : MIN(lowest, round->low);
    }
    for (int64_t first = 0; lowest != INT64_MAX && first < MIN(lowest, (int64_t)ROUNDS_FIRST);
         first++) {
        if (try_shift(shrink, lowest - first)) {
            return true;
        }
    }
    return false;
}

static bool has_rounds(struct shrink *shrink)
{
    for (uint32_t at = 0; at < shrink->text.count; at++) {
        if (numbered_round(shrink, at) != NULL) {
            return true;
        }
    }
    return false;
}

bool shrink_rounds(struct shrink *shrink)
{
    bool any = remove_twins(shrink);

    any = number_lines(shrink) || any;
    any = (has_rounds(shrink) && fit_lines(shrink)) || any;
    any = shift_lines(shrink) || any;
    any = merge_lines(shrink) || any;
    return narrow_lines(shrink) || any;
}
