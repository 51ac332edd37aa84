/* ids.c - the conditions `finished`, `once`, `agree` and `advanced`, which follow the ids,
 * keys and values in printed lines.
 *
 * In their patterns, {NAME} stands for one word, and a blank for any number of blanks. */
#include "sim/programs/layer/output.h"

#include "base/ascii.h"
#include "base/hash.h"
#include "base/strings.h"
#include "sim/runner/builtin.h"
#include "sim/runner/lines/runner_chain.h"
#include "sim/world/misuse.h"
#include "sim/world/program.h"

#define WORD_BYTES  256u /* a longer word matches no placeholder, which keeps matching linear */
#define SHOWN_BYTES 64u

struct output_id {
    struct output_id *next;
    struct span id, value;
    uint32_t process, line;
    uint64_t at_us;
    bool finished;
};

/* ---- patterns ---- */

/* The length of the placeholder at the start of the pattern; 0 if there is none. */
static size_t placeholder_length(struct span pattern)
{
    size_t len = 1;

    if (pattern.len == 0 || pattern.at[0] != '{') {
        return 0;
    }
    while (len < pattern.len && (pattern.at[len] | 0x20) >= 'a' &&
           (pattern.at[len] | 0x20) <= 'z') {
        len++;
    }
    return len < pattern.len && pattern.at[len] == '}' ? len + 1 : 0;
}

static struct span skip_blanks(struct span span)
{
    while (span.len > 0 && ascii_is_blank(span.at[0])) {
        span = span_after(span, 1);
    }
    return span;
}

/* Consume the pattern up to its next placeholder, and the same text of the line. */
static bool take_text(struct span *line, struct span *pattern)
{
    while (pattern->len > 0 && placeholder_length(*pattern) == 0) {
        if (line->len > 0 && ascii_is_blank(line->at[0]) && ascii_is_blank(pattern->at[0])) {
            *line = skip_blanks(*line);
            *pattern = skip_blanks(*pattern);
        } else if (line->len > 0 && line->at[0] == pattern->at[0]) {
            *line = span_after(*line, 1);
            *pattern = span_after(*pattern, 1);
        } else {
            return false;
        }
    }
    return true;
}

/* The word ends where the text after the placeholder begins, or else at a blank. */
static size_t word_length(struct span line, struct span rest)
{
    for (size_t len = 0; len <= WORD_BYTES; len++) {
        struct span after = span_after(line, len);
        struct span text = rest;

        if (after.len == 0 || ascii_is_blank(after.at[0]) ||
            (len > 0 && rest.len > 0 && take_text(&after, &text))) {
            return len;
        }
    }
    return 0;
}

static bool match_at(struct span line, struct span pattern, struct output_match *match)
{
    while (take_text(&line, &pattern)) {
        const struct span name = span_make(pattern.at, placeholder_length(pattern));
        struct span word;

        if (pattern.len == 0) {
            return true;
        }
        pattern = span_after(pattern, name.len);
        word = span_make(line.at, word_length(line, pattern));
        if (word.len == 0) {
            return false;
        }
        match->key = span_is(name, "{id}") || span_is(name, "{key}") ? word : match->key;
        match->value = span_is(name, "{value}") ? word : match->value;
        line = span_after(line, word.len);
    }
    return false;
}

bool output_match(struct span line, struct span pattern, struct output_match *match)
{
    bool anchored = pattern.len > 0 && pattern.at[0] == '^';
    bool at_words;

    pattern = anchored ? span_after(pattern, 1) : pattern;
    at_words = placeholder_length(pattern) > 0;
    for (size_t at = 0; at < line.len && (at == 0 || !anchored); at++) {
        bool after_blank = at == 0 || ascii_is_blank(line.at[at - 1]);

        *match = (struct output_match){0};
        if ((after_blank ? at == 0 || !ascii_is_blank(line.at[at]) : !at_words) &&
            match_at(span_after(line, at), pattern, match)) {
            return true;
        }
    }
    return false;
}

bool output_matches(struct span line, struct span pattern)
{
    return output_match(line, pattern, &(struct output_match){0});
}

/* Ends the run without a verdict if the pattern lacks the placeholder. */
static bool needs(struct run *run, struct span pattern, const char *placeholder)
{
    char buffer[RUN_NOOP_WHY_MAX];
    struct span rest;
    struct text why;

    if (run_line_contains(pattern, span_text(placeholder), &rest)) {
        return true;
    }
    text_init(&why, buffer, sizeof(buffer));
    text_format(&why, "line %u: the pattern needs %s where the program prints that word: \"",
                run->acting, placeholder);
    text_quoted(&why, pattern);
    text_char(&why, '"');
    sim_misuse(run->sim, SIM_NONE, MISUSE_SCENARIO, span_make(buffer, why.len));
    return false;
}

/* ---- ids ---- */

/* NULL if the line does not match. Otherwise the record of its id, which is new if *known is
 * false. */
static struct output_id *id_of(struct run *run, struct output_reader *reader,
                               const struct output_entry *entry, struct span pattern, bool *known)
{
    struct output_id *id;
    struct output_match match;

    if (entry->at != SIM_AT_TRACE || !output_match(entry->raw, pattern, &match)) {
        return NULL;
    }
    id = map_find(&reader->ids, hash_bytes(match.key, 0));
    *known = id != NULL;
    if (id != NULL) {
        return id;
    }
    id = run_get(run, sizeof(*id));
    if (id == NULL || map_put(&reader->ids, hash_bytes(match.key, 0), id) != ERR_OK) {
        run->failed = true;
        return NULL;
    }
    *id = (struct output_id){.id = match.key,
                             .value = match.value,
                             .process = entry->process,
                             .line = reader->cursor + 1,
                             .at_us = entry->at_us};
    return id;
}

static void put_word(struct span word, struct text *why)
{
    char buffer[SHOWN_BYTES];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    run_put_printable(word, &text);
    text_str(why, buffer);
}

/* " by c1 at 1250ms" */
static void put_source(const struct run *run, uint32_t process, uint64_t at_us, struct text *why)
{
    text_format(why, " by %s at ", run_process_name(run, process));
    scenario_print_time(why, (int64_t)(at_us / 1000 * 1000));
}

/* ---- finished ---- */

const struct guest_param output_finished_params[3] = {
    {.name = "BEGIN", .kind = GUEST_TEXT},
    {.name = "END", .kind = GUEST_TEXT},
    OUTPUT_BY_PARAM,
};

/* Another program may finish an id before its beginning is printed. */
static void take_finished(struct run *run, struct output_reader *reader,
                          const struct output_entry *entry)
{
    bool known = false;
    struct output_id *id = id_of(run, reader, entry, reader->end, &known);

    if (id != NULL) {
        reader->unfinished -= known && !id->finished ? 1 : 0;
        id->finished = true;
        return;
    }
    id = id_of(run, reader, entry, reader->begin, &known);
    reader->seen = reader->seen || id != NULL;
    if (id != NULL && !known) {
        *(reader->oldest == NULL ? &reader->oldest : &reader->newest->next) = id;
        reader->newest = id;
        reader->unfinished++;
    }
}

enum guest_truth output_ask_finished(struct guest_run *run, const struct guest_value *values,
                                     struct guest_answer *answer)
{
    struct run *whole = run_of(run);
    const struct output_reader like = {
        .take = take_finished, .begin = values[0].text, .end = values[1].text};
    struct output_reader *reader =
        needs(whole, like.begin, "{id}") && needs(whole, like.end, "{id}")
            ? output_reader_find(whole, &like, &values[2])
            : NULL;

    if (reader == NULL || reader->unfinished == 0) {
        return GUEST_HOLDS;
    }
    while (reader->oldest->finished) {
        reader->oldest = reader->oldest->next;
    }
    answer->process = reader->oldest->process;
    reader->cited.lines[0] = reader->oldest->line;
    text_format(answer->why, "%u unfinished; the oldest is ", reader->unfinished);
    put_word(reader->oldest->id, answer->why);
    text_str(answer->why, ", begun");
    put_source(whole, reader->oldest->process, reader->oldest->at_us, answer->why);
    return GUEST_NOT_YET;
}

/* ---- once ---- */

const struct guest_param output_pattern_params[2] = {
    {.name = "PATTERN", .kind = GUEST_TEXT},
    OUTPUT_BY_PARAM,
};

static void take_once(struct run *run, struct output_reader *reader,
                      const struct output_entry *entry)
{
    bool known = false;
    const struct output_id *id = id_of(run, reader, entry, reader->begin, &known);
    struct text why;

    reader->seen = reader->seen || id != NULL;
    if (id != NULL && known && reader->why[0] == 0) {
        reader->cited = (struct run_cited){{id->line, reader->cursor + 1}};
        text_init(&why, reader->why, sizeof(reader->why));
        text_str(&why, "it was printed twice for ");
        put_word(id->id, &why);
        text_char(&why, ':');
        put_source(run, id->process, id->at_us, &why);
        text_str(&why, ", and");
        put_source(run, entry->process, entry->at_us, &why);
    }
}

enum guest_truth output_ask_once(struct guest_run *run, const struct guest_value *values,
                                 struct guest_answer *answer)
{
    struct run *whole = run_of(run);
    const struct output_reader like = {.take = take_once, .begin = values[0].text};

    return needs(whole, like.begin, "{id}")
               ? output_reader_truth(output_reader_find(whole, &like, &values[1]), answer)
               : GUEST_HOLDS;
}

/* ---- agree ---- */

static void take_agree(struct run *run, struct output_reader *reader,
                       const struct output_entry *entry)
{
    bool known = false;
    const struct output_id *first = id_of(run, reader, entry, reader->begin, &known);
    struct output_match match;
    struct text why;

    reader->seen = reader->seen || first != NULL;
    if (first == NULL || !known) {
        return;
    }
    reader->compared++;
    (void)output_match(entry->raw, reader->begin, &match);
    if (!span_equal(match.value, first->value) && reader->why[0] == 0) {
        reader->cited = (struct run_cited){{first->line, reader->cursor + 1}};
        text_init(&why, reader->why, sizeof(reader->why));
        text_str(&why, "there are two values for ");
        put_word(first->id, &why);
        text_str(&why, ": ");
        put_word(first->value, &why);
        put_source(run, first->process, first->at_us, &why);
        text_str(&why, ", and ");
        put_word(match.value, &why);
        put_source(run, entry->process, entry->at_us, &why);
    }
}

enum guest_truth output_ask_agree(struct guest_run *run, const struct guest_value *values,
                                  struct guest_answer *answer)
{
    struct run *whole = run_of(run);
    const struct output_reader like = {.take = take_agree, .begin = values[0].text};

    return needs(whole, like.begin, "{key}") && needs(whole, like.begin, "{value}")
               ? output_reader_truth(output_reader_find(whole, &like, &values[1]), answer)
               : GUEST_HOLDS;
}

/* ---- advanced ---- */

static void take_advanced(struct run *run, struct output_reader *reader,
                          const struct output_entry *entry)
{
    struct output_number number;
    struct output_match match;

    (void)run;
    if (entry->at != SIM_AT_TRACE || !output_match(entry->raw, reader->begin, &match) ||
        !output_read_number(match.value, &number)) {
        return;
    }
    if (reader->seen && output_compare_numbers(&number, &reader->highest) <= 0) {
        return;
    }
    if (entry->at_us > (uint64_t)reader->option) {
        reader->processes[entry->process].matched = true;
    } else {
        reader->highest = number;
        reader->highest.text = match.value;
        reader->seen = true;
    }
}

/* Without by=, the servers count if they are programs, and otherwise the applications. */
static bool must_advance(const struct run *run, const struct guest_value *by, uint32_t process)
{
    return by->given ? guest_set_has(&by->set, process)
                     : sim_is_program(run->sim, process) && process != run->operator_process &&
                           !run->processes[process].away && !run->processes[process].retired &&
                           (!run->processes[process].client || !sim_is_program(run->sim, 0));
}

enum guest_truth output_ask_advanced(struct guest_run *run, const struct guest_value *values,
                                     struct guest_answer *answer)
{
    struct run *whole = run_of(run);
    const struct output_reader like = {
        .take = take_advanced, .begin = values[0].text, .option = (int64_t)run_reached_us(whole)};
    const struct output_reader *reader =
        needs(whole, like.begin, "{value}") ? output_reader_find(whole, &like, &values[1]) : NULL;
    bool any = false;

    if (!whole->has_program) {
        guest_refuse(run, 0, "advanced", "only a --program prints lines");
    }
    for (uint32_t p = 0; reader != NULL && p < whole->process_count; p++) {
        if (must_advance(whole, &values[1], p) && !reader->processes[p].matched) {
            answer->process = p;
            text_format(answer->why, "%s has printed no %s", run_process_name(whole, p),
                        reader->seen ? "value above " : "such line with a number");
            put_word(reader->highest.text, answer->why);
            return GUEST_NOT_YET;
        }
        any = any || must_advance(whole, &values[1], p);
    }
    text_str(answer->why, any ? "" : "no program has that role");
    return any ? GUEST_HOLDS : GUEST_NOT_YET;
}
