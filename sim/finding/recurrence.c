/* recurrence.c - does a run of a saved finding, perhaps with other programs, fail as it did? */
#include "sim/finding/finding.h"

#include "base/ascii.h"
#include "base/minmax.h"
#include "base/strings.h"
#include "sim/programs/layer/layer.h"
#include "sim/programs/symptoms.h"
#include "sim/scenario/violated.h"

#include <ctype.h>

#define TEXT_BYTES sizeof(((struct run_story *)NULL)->what)
#define DELIMITERS " \"'`([<="
#define LONG_CAUSE 120u /* a longer one may have been cut, */
#define LONG_SAVED 190u /* and so may a longer message */
#define CUT_LEAST  8u   /* so much of a cut cause must be left */

struct plain {
    char at[TEXT_BYTES];
    size_t len;
    bool is_cut;
};

/* ---- texts without what a new build changes ---- */

/* The length of the line number or the address at the start of the text. */
static size_t place_length(struct span text)
{
    const bool is_address = span_has_prefix(text, "+0x");
    size_t len = is_address ? strlen("+0x") : 1;

    if (span_has_prefix(text, ":N") && (text.len == 2 || !isalpha(text.at[2]))) {
        return strlen(":N"); /* a cause has already lost its numbers */
    }
    if (!is_address && (text.len < 2 || text.at[0] != ':' || !ascii_is_digit(text.at[1]))) {
        return 0;
    }
    while (len < text.len && (ascii_is_digit(text.at[len]) ||
                              (is_address && text.at[len] >= 'a' && text.at[len] <= 'f'))) {
        len++;
    }
    return len;
}

/* Leaves out directories, line numbers and addresses. A cut text also loses its last word, which
 * may be a part of a directory. */
static struct plain plain_of(struct span text, size_t cut_from)
{
    struct plain plain = {.is_cut = text.len >= cut_from};
    size_t word_at = 0;

    for (size_t at = 0; at < text.len && plain.len + 1 < sizeof(plain.at);) {
        const size_t place = place_length(span_make(text.at + at, text.len - at));

        if (place == 0 && text.at[at] == '/') {
            plain.len = word_at;
        } else if (place == 0) {
            plain.at[plain.len++] = (char)text.at[at];
            word_at = strchr(DELIMITERS, text.at[at]) != NULL ? plain.len : word_at;
        }
        at += MAX(place, 1);
    }
    plain.len = plain.is_cut && word_at > 0 ? word_at : plain.len;
    plain.at[plain.len] = 0;
    return plain;
}

static bool is_equal(struct span one, struct span other)
{
    const struct plain a = plain_of(one, LONG_CAUSE);
    const struct plain b = plain_of(other, LONG_CAUSE);
    const struct plain *shorter = a.len < b.len ? &a : &b;

    return (a.len == b.len || shorter->is_cut) && memcmp(a.at, b.at, shorter->len) == 0;
}

/* ---- titles ---- */

struct title {
    struct span main, repeated, frame;
};

/* Removes `mark` and all that follows it from the text, and returns the latter. */
static struct span split_off(struct span *text, const char *mark)
{
    const size_t len = strlen(mark);

    for (size_t at = 0; at + len <= text->len; at++) {
        if (memcmp(text->at + at, mark, len) == 0) {
            const struct span rest = span_make(text->at + at + len, text->len - at - len);

            while (at > 0 && strchr(" ;:", text->at[at - 1]) != NULL) {
                at--;
            }
            text->len = at;
            return rest;
        }
    }
    return span_text("");
}

static struct title split_title(struct span text)
{
    struct title title = {.frame = split_off(&text, FINDING_FRAME)};

    (void)split_off(&text, OUTPUT_LOST_SYNC); /* a guess, which another schedule may not suggest */
    title.repeated = split_off(&text, OUTPUT_REPEATS);
    title.main = text;
    return title;
}

/* A change of the logging or of the symbols can remove a repeated line or a frame. */
static bool has_saved_title(const struct scenario *scenario, const struct run_report *report)
{
    char buffer[FINDING_TITLE_BYTES];
    const struct title was = split_title(scenario->finding.title);
    const struct title now = split_title(span_text(finding_put_title_of(scenario, report, buffer)));

    return is_equal(was.main, now.main) &&
           (was.repeated.len == 0 || now.repeated.len == 0 ||
            is_equal(was.repeated, now.repeated)) &&
           (was.frame.len == 0 || now.frame.len == 0 || is_equal(was.frame, now.frame));
}

/* ---- files without a title ---- */

static struct plain without_numbers(struct span text, size_t cut_from)
{
    char buffer[TEXT_BYTES];
    struct text shape;
    struct plain plain = plain_of(text, cut_from);
    const bool is_cut = plain.is_cut;

    text_init(&shape, buffer, sizeof(buffer));
    symptom_put_without_numbers(span_text(plain.at), &shape);
    plain = (struct plain){.len = shape.len, .is_cut = is_cut};
    memcpy(plain.at, buffer, shape.len + 1);
    return plain;
}

static bool quotes(const struct plain *message, const struct plain *part)
{
    for (size_t at = 0; at < message->len; at++) {
        const size_t len = MIN(part->len, message->len - at);

        if ((len == part->len || (message->is_cut && len >= CUT_LEAST)) &&
            memcmp(message->at + at, part->at, len) == 0) {
            return true;
        }
    }
    return false;
}

/* Such a file has only the message of its failure. A part of a title can be compared
 * only if messages quote it, which the new message shows. */
static bool is_in_saved_message(const struct scenario *scenario, const struct run_story *story,
                                const char *text)
{
    const struct plain part = without_numbers(split_title(span_text(text)).main, LONG_CAUSE);
    const struct plain was = without_numbers(scenario->finding.message, LONG_SAVED);
    const struct plain now = without_numbers(span_text(story->what), LONG_SAVED);

    return part.len == 0 || !quotes(&now, &part) || quotes(&was, &part);
}

static bool has_saved_message(const struct scenario *scenario, const struct run_report *report)
{
    const struct run_story *story = report->story;
    char buffer[FINDING_NAME_BYTES];
    struct text name;

    text_init(&name, buffer, sizeof(buffer));
    finding_put_name(scenario, report, &name);
    return story == NULL || span_is(scenario->finding.message, buffer) ||
           (is_in_saved_message(scenario, story, story->kind) &&
            is_in_saved_message(scenario, story, story->cause));
}

/* ---- the comparison ---- */

/* The line number and the values of a guest's assertion change with its code. */
static enum finding_likeness compare_assertions(struct span was, struct span now)
{
    const struct plain words[2] = {without_numbers(was, LONG_SAVED),
                                   without_numbers(now, LONG_SAVED)};

    if (is_equal(span_text(words[0].at), span_text(words[1].at))) {
        return FINDING_SAME;
    }
    (void)split_off(&was, ":");
    (void)split_off(&now, ":");
    return is_equal(was, now) ? FINDING_SAME_CHECK : FINDING_UNRELATED;
}

static bool violates_the_same(struct span violated, const struct run_report *report)
{
    for (uint32_t i = 0; i < report->verdict_count; i++) {
        if (report->verdicts[i].mark == RUN_FAILED &&
            violated_is_line(violated, report->verdicts[i].line)) {
            return true;
        }
    }
    return violated_is(violated, span_text(report->found             ? report->finding.check
                                           : report->stuck_line != 0 ? "progress"
                                                                     : report->defect));
}

enum finding_likeness finding_compare(const struct scenario *scenario,
                                      const struct run_report *report)
{
    const struct scn_finding *saved = &scenario->finding;

    if (!run_is_failure(report->result) || saved->violated.len == 0) {
        return FINDING_UNRELATED;
    }
    if (report->found && report->finding.assertion) {
        return compare_assertions(saved->violated, span_text(report->finding.why));
    }
    if (!violates_the_same(saved->violated, report)) {
        return FINDING_UNRELATED;
    }
    return (saved->title.len > 0 ? has_saved_title(scenario, report)
                                 : has_saved_message(scenario, report))
               ? FINDING_SAME
               : FINDING_SAME_CHECK;
}
