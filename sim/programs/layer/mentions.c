#include "sim/programs/layer/mentions.h"

#include "base/ascii.h"
#include "sim/programs/symptoms.h"

#include <ctype.h>

#define RARE_LINES_MAX 16u
#define LAST_LINES     3u /* of a test command: they may continue its error */
#define ID_BYTES_LEAST 5u

static bool is_alnum_at(struct span line, size_t at)
{
    return at < line.len && isalnum(line.at[at]) != 0;
}

static bool is_one_of(struct span line, size_t at, const char *bytes)
{
    return at < line.len && line.at[at] != 0 && strchr(bytes, line.at[at]) != NULL;
}

/* Is the word a part of a time, a date, an address or a fraction? */
static bool is_in_number(struct span line, size_t from, size_t to)
{
    return (ascii_is_digit_at(line, from) && is_one_of(line, from - 1, ".:/") &&
            ascii_is_digit_at(line, from - 2)) ||
           (ascii_is_digit_at(line, from) && is_one_of(line, to, ".:/") &&
            ascii_is_digit_at(line, to + 1));
}

/* ---- the words of the finding ---- */

static bool may_be_id(struct span line, size_t from, size_t to)
{
    const bool quoted = is_one_of(line, from - 1, "\"'`") && is_one_of(line, to, "\"'`");
    size_t digits = 0;
    size_t joints = 0;

    for (size_t at = from; at < to; at++) {
        digits += ascii_is_digit_at(line, at) ? 1 : 0;
        joints += is_alnum_at(line, at) ? 0 : 1;
    }
    if (is_in_number(line, from, to) || (digits == 8 && joints == 2 && to - from == 10) ||
        (quoted && is_one_of(line, to + 1, ":"))) {
        return false; /* a time, a date, or the name of a member in JSON */
    }
    return digits == to - from ? digits >= 3 : digits > 0 || joints > 0 || quoted;
}

static void add_word(const struct run *run, struct span word, struct mentions *mentions)
{
    for (uint32_t i = 0; i < mentions->count; i++) {
        if (span_equal(mentions->at[i].word, word)) {
            return;
        }
    }
    if (mentions->count < MENTIONS_MAX && sim_find(run->sim, word) == SIM_NONE) {
        mentions->at[mentions->count++] = (struct mention){.word = word};
    }
}

static void take_words(const struct run *run, struct span line, struct mentions *mentions)
{
    for (size_t from = 0, to = 0; from < line.len; from = ++to) {
        while (is_alnum_at(line, to) ||
               (to > from && is_one_of(line, to, "-_") && is_alnum_at(line, to + 1))) {
            to++;
        }
        if (to > from && may_be_id(line, from, to)) {
            add_word(run, span_make(line.at + from, to - from), mentions);
        }
    }
}

/* The list that a read has returned has mostly values that are right. */
void mentions_take_operation(const struct run *run, struct span words, struct mentions *mentions)
{
    for (size_t from = 0, at = 0; at <= words.len; at++) {
        if (from <= at && (at == words.len || words.at[at] == '[')) {
            take_words(run, span_make(words.at + from, at - from), mentions);
            from = SIZE_MAX;
        } else if (at < words.len && words.at[at] == ']') {
            from = at;
        }
    }
}

/* ---- the lines that have them ---- */

bool mention_is_in(const struct mentions *mentions, const struct mention *mention,
                   const struct output_entry *entry)
{
    const struct span line = entry->text;
    const struct span word = mention->word;

    if (!output_is_logged(entry) || (entry->task != 0 && entry->task == mentions->task) ||
        span_has_prefix(line, "{\"antithesis_")) {
        return false;
    }
    for (size_t at = 0; at + word.len <= line.len; at++) {
        if (line.at[at] == word.at[0] && span_equal(span_make(line.at + at, word.len), word) &&
            !is_alnum_at(line, at - 1) && !is_alnum_at(line, at + word.len) &&
            !is_in_number(line, at, at + word.len)) {
            return true;
        }
    }
    return false;
}

static void count_word(const struct run *run, const struct mentions *mentions, uint64_t from_us,
                       uint64_t to_us, struct mention *mention)
{
    for (uint32_t i = 0; i < output_of(run)->count && mention->count <= RARE_LINES_MAX; i++) {
        const struct output_entry *entry = &output_of(run)->entries[i];

        if (entry->at_us < from_us || entry->at_us > to_us ||
            !mention_is_in(mentions, mention, entry)) {
            continue;
        }
        mention->first_us = mention->count++ == 0 ? entry->at_us : mention->first_us;
        mention->last_us = entry->at_us;
        if (entry->process < run->server_count && entry->task == 0 &&
            symptom_rank(entry->text, span_text("")) >= RANK_ERROR) {
            guest_set_add(&mention->complainers, entry->process);
        }
    }
}

void mentions_count(const struct run *run, uint64_t from_us, uint64_t to_us,
                    struct mentions *mentions)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < mentions->count; i++) {
        count_word(run, mentions, from_us, to_us, &mentions->at[i]);
        if (mentions->at[i].count > 0 && mentions->at[i].count <= RARE_LINES_MAX) {
            mentions->at[kept++] = mentions->at[i];
        }
    }
    mentions->count = kept;
}

void mentions_of_test(const struct run *run, uint64_t at_us, struct mentions *mentions)
{
    const struct run_output *output = output_of(run);

    *mentions = (struct mentions){0};
    take_words(run, span_text(output->details), mentions);
    for (uint32_t i = 0; i < 2; i++) {
        if (output->cited.lines[i] != 0) {
            take_words(run, output->entries[output->cited.lines[i] - 1].text, mentions);
            mentions->task = output->entries[output->cited.lines[i] - 1].task;
        }
    }
    for (uint32_t i = output->count, taken = 0;
         mentions->task != 0 && taken < LAST_LINES && i-- > 0;) {
        if (output->entries[i].task == mentions->task && output_is_logged(&output->entries[i])) {
            take_words(run, output->entries[i].text, mentions);
            taken++;
        }
    }
    mentions_count(run, 0, at_us, mentions);
}

bool mention_is_id(const struct mention *mention)
{
    size_t digits = 0;

    for (size_t at = 0; at < mention->word.len; at++) {
        digits += ascii_is_digit_at(mention->word, at) ? 1 : 0;
    }
    return digits > 0 && mention->word.len >= ID_BYTES_LEAST;
}

static uint32_t worth_of(const struct mention *mention)
{
    return (mention_is_id(mention) ? 2u : 0u) +
           (guest_set_count(&mention->complainers) > 0 ? 1u : 0u);
}

const struct mention *mentions_best(const struct mentions *mentions)
{
    const struct mention *best = NULL;

    for (uint32_t i = 0; i < mentions->count; i++) {
        if (best == NULL || worth_of(&mentions->at[i]) > worth_of(best)) {
            best = &mentions->at[i];
        }
    }
    return best;
}
