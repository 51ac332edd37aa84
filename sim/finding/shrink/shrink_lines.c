#include "sim/finding/shrink/shrink_in.h"

#include "sim/scenario/scenario.h"
#include "sim/scenario/verbs.h"

/* removes lines: first in ever smaller chunks, then each line with the indented ones below it, then
 * one by one. */

constexpr uint32_t LARGE_PARTS_MAX = 8;

struct span shrink_word(struct span line)
{
    size_t from = 0;
    size_t end;

    while (from < line.len && line.at[from] == ' ') {
        from++;
    }
    end = from;
    while (end < line.len && line.at[end] != ' ') {
        end++;
    }
    return span_make(line.at + from, end - from);
}

bool shrink_is_indented(struct span line)
{
    return line.len > 0 && line.at[0] == ' ';
}

bool shrink_replace_by_lines(struct shrink *shrink, uint32_t at, const struct span *lines,
                             uint32_t count)
{
    const struct shrink_text *text = &shrink->text;
    struct shrink_text *spare = &shrink->spare;

    if (text->count - 1 + count > SCN_LINES_MAX) {
        return false;
    }
    spare->count = 0;
    for (uint32_t i = 0; i < text->count; i++) {
        for (uint32_t k = 0; k < (i == at ? count : 1); k++) {
            spare->lines[spare->count++] = i == at ? lines[k] : text->lines[i];
        }
    }
    return true;
}

/* `words` is ended by NULL. */
static bool has_word(const struct scn_line *line, const char *const *words)
{
    for (uint32_t at = 0; at < line->token_count; at++) {
        for (uint32_t i = 0; line->tokens[at].kind == SCN_WORD && words[i] != NULL; i++) {
            if (span_is(line->tokens[at].text, words[i])) {
                return true;
            }
        }
    }
    return false;
}

/* Expectations apply to the time after a repair, so a violated one keeps the lines that repair
 * something. `at end` keeps the faults above it from following the repairs. */
static bool is_repair(const struct scn_line *line)
{
    const struct scn_verb *verb = line->action == NULL ? NULL : line->action->fault;

    return line->ending ||
           (verb != NULL && (scn_repairs(verb->fault) || verb->fault == SCN_RESTART));
}

/* Length of the block that begins at `at`: a line and its indented actions. */
static uint32_t block_length(const struct shrink_text *text, uint32_t at)
{
    uint32_t end = at + 1;

    while (end < text->count && shrink_is_indented(text->lines[end])) {
        end++;
    }
    return end - at;
}

bool shrink_is_guarded(struct shrink *shrink, uint32_t at)
{
    const struct shrink_text *text = &shrink->text;

    if (shrink->options->guards == NULL) {
        return false;
    }
    while (at > 0 && shrink_is_indented(text->lines[at])) {
        at--;
    }
    for (uint32_t end = at + block_length(text, at); at < end; at++) {
        if (has_word(shrink_line(shrink, at), shrink->options->guards)) {
            return true;
        }
    }
    return false;
}

/* Would a cut before line `at` go through a guarded block? */
static bool splits_guarded(struct shrink *shrink, uint32_t at)
{
    return at < shrink->text.count && shrink_is_indented(shrink->text.lines[at]) &&
           shrink_is_guarded(shrink, at);
}

/* Is the line a guard that may protect a fault in another line? */
static bool is_lone_guard(struct shrink *shrink, uint32_t at)
{
    return !shrink_is_indented(shrink->text.lines[at]) && block_length(&shrink->text, at) == 1 &&
           shrink_is_guarded(shrink, at);
}

/* Try the text without `count` lines, starting at `at`. */
static bool try_without(struct shrink *shrink, uint32_t at, uint32_t count)
{
    struct shrink_text *spare = &shrink->spare;
    uint32_t repairs = 0;

    if ((shrink->frozen && at == 0) /* the options of the `cluster` line may cause the failure */ ||
        splits_guarded(shrink, at) || splits_guarded(shrink, at + count)) {
        return false;
    }
    spare->count = 0;
    for (uint32_t i = 0; i < shrink->text.count; i++) {
        if (i < at || i - at >= count) {
            spare->lines[spare->count++] = shrink->text.lines[i];
        } else if (shrink_is_guarded(shrink, i)
                       ? is_lone_guard(shrink, i)
                       : shrink->control && is_repair(shrink_line(shrink, i))) {
            repairs++;
        }
    }
    if (spare->count == shrink->text.count || (repairs > 0 && repairs < count)) {
        return false;
    }
    return repairs > 0 ? shrink_try_idle(shrink, spare) : shrink_try(shrink, spare);
}

static bool remove_chunks(struct shrink *shrink, uint32_t size)
{
    bool any = false;
    uint32_t at = 0;

    /* Start from the end, since late lines often do not matter. */
    while (at < shrink->text.count && !shrink->stop) {
        uint32_t count = shrink->text.count;
        uint32_t from = count - at > size ? count - at - size : 0;

        if (try_without(shrink, from, count - at - from)) {
            any = true;
        } else {
            at += size;
        }
    }
    return any;
}

static bool remove_blocks(struct shrink *shrink)
{
    bool any = false;
    uint32_t at = 0;

    while (at < shrink->text.count && !shrink->stop) {
        uint32_t length = block_length(&shrink->text, at);

        if (length > 1 && try_without(shrink, at, length)) {
            any = true;
        } else {
            at++;
        }
    }
    return any;
}

void shrink_large_parts(struct shrink *shrink)
{
    for (uint32_t parts = 2; parts <= LARGE_PARTS_MAX && shrink->text.count / parts > 1;
         parts *= 2) {
        (void)remove_chunks(shrink, shrink->text.count / parts);
    }
}

bool shrink_lines(struct shrink *shrink)
{
    bool any = false;

    for (uint32_t size = shrink->text.count / 2; size > 1 && !shrink->stop; size /= 2) {
        any = remove_chunks(shrink, size) || any;
    }
    any = remove_blocks(shrink) || any;
    while (!shrink->stop && remove_chunks(shrink, 1)) {
        any = true;
    }
    return any;
}

struct span shrink_run_line(struct shrink *shrink, uint64_t until_us)
{
    static const uint8_t steps[] = {1, 2, 5};
    uint64_t power = 1;
    uint32_t step = 0;
    char buffer[64];
    struct text text;

    while (steps[step] * power <= until_us && power < 1000000000000u) {
        step = (step + 1) % 3;
        power *= step == 0 ? 10 : 1;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, "run ");
    scenario_print_time(&text, (int64_t)(steps[step] * power));
    return bump_copy(&shrink->bump, span_make(text.at, text.len));
}

void shrink_end(struct shrink *shrink)
{
    uint32_t before = shrink->text.count;
    struct span *lines = mem_get(&shrink->bump.mem, (before + 1) * sizeof(*lines));
    struct shrink_text longer = {.lines = lines, .count = before + 1};

    if (lines == NULL || before == 0 || before == SCN_LINES_MAX) {
        return;
    }
    memcpy(lines, shrink->text.lines, before * sizeof(*lines));
    lines[before] = shrink_run_line(shrink, shrink->until_us);
    if (lines[before].at == NULL || !shrink_try(shrink, &longer)) {
        return;
    }
    for (uint32_t at = before; at-- > 0;) {
        if (try_without(shrink, at, block_length(&shrink->text, at))) {
            at = shrink->text.count - 1; /* start over: other lines may be useless now */
        }
    }
    if (shrink->text.count > before) {
        longer.count = before;
        (void)shrink_try(shrink, &longer); /* it has failed before */
    }
}
