#include "sim/search/shrink/shrink_in.h"

#include "base/hash.h"
#include "sim/programs/layer/layer.h"

/* shrink_name.c - names the way in which a run failed, so that two failures can be compared. */

#define DIGITS "0123456789"

/* The words of the event, without the deadline and the count, which the shrinker may change. */
static void put_event(const struct scn_line *line, struct text *name)
{
    for (uint32_t i = 1; i < line->token_count; i++) {
        struct span word = line->tokens[i].text;

        if (span_is(word, "until") || span_is(word, ",") || span_is(word, "(")) {
            return;
        }
        text_str(name, i > 1 ? " " : "");
        text_span(name, word);
    }
}

/* One checker may test several properties. The words with digits are its ids and counts. */
static void put_complaint(const char *why, struct text *name)
{
    text_str(name, RUN_CHECKER ":");
    while (*why != 0) {
        size_t len = strcspn(why, " ");

        if (strcspn(why, DIGITS) >= len && len > 0) {
            text_format(name, " %.*s", (int)len, why);
        }
        why += len + strspn(why + len, " ");
    }
}

/* The checker's own title, or an empty text. */
static const char *title_of(const struct run_report *report)
{
    return report->found && report->story != NULL && strcmp(report->finding.check, RUN_CHECKER) == 0
               ? report->story->kind
               : "";
}

void shrink_name(const struct scenario *scenario, const struct run_report *report,
                 struct text *name)
{
    if (report->found && strcmp(report->finding.check, RUN_CHECKER) == 0 &&
        title_of(report)[0] == 0) {
        put_complaint(report->finding.why, name);
        return;
    }
    if (report->found) {
        text_str(name, report->finding.assertion ? report->finding.why : report->finding.check);
        return;
    }
    if (report->result == RUN_UNDECIDED) {
        text_format(name, "%s is undecided: %s", report->undecided.check, report->undecided.why);
        return;
    }
    if (report->result == RUN_DEFECT || report->defect[0] != 0) {
        text_str(name, report->defect);
        return;
    }
    for (uint32_t i = 0; i < report->verdict_count; i++) {
        if (report->verdicts[i].mark == RUN_FAILED) {
            text_span(name, report->verdicts[i].line->condition.words);
            return;
        }
    }
    if (report->stuck_line != 0) {
        const struct scn_line *line = &scenario->lines[report->stuck_line - 1];

        text_str(name, "progress: still waiting for ");
        if (line->kind == SCN_WHEN) {
            text_span(name, line->condition.words);
        } else {
            put_event(line, name);
        }
    } else if (report->result != RUN_GOOD && scenario->must != NULL) {
        text_str(name, "must fail ");
        text_span(name, scenario->must->target);
    }
}

/* Numbers and names of servers may change. */
static void sign_reason(const char *why, struct text *reason)
{
    for (; *why != '\0'; why++) {
        if (*why < '0' || *why > '9') {
            text_span(reason, span_make(why, 1));
        }
    }
}

void shrink_sign(const struct scenario *scenario, const struct run_report *report,
                 struct shrink_signature *signature)
{
    struct text text;

    *signature = (struct shrink_signature){.result = report->result};
    if (report->claim.made) {
        signature->lost = report->lost;
        signature->honest_stopped =
            report->harm == RUN_HARM_LIVENESS ? report->claim.honest_stopped : 0;
        signature->unhealed = report->harm == RUN_HARM_LIVENESS && report->claim.unhealed;
    }
    text_init(&text, signature->words, sizeof(signature->words));
    shrink_name(scenario, report, &text);
    text_init(&text, signature->why, sizeof(signature->why));
    if (report->story != NULL) {
        signature->title = hash_bytes(span_text(report->story->kind), 0);
        signature->title = hash_bytes(span_text(report->story->cause), signature->title);
        signature->title = hash_bytes(span_text(report->story->frame), signature->title);
    }
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        signature->title += shrink_names_file_system(&scenario->lines[i]) ? 1 : 0;
    }
    for (uint32_t i = 0; !report->found && i < report->verdict_count; i++) {
        if (report->verdicts[i].mark == RUN_FAILED) {
            const struct run_verdict *verdict = &report->verdicts[i];

            /* Ids and values, such as hashes, differ between runs that fail in the same way. */
            sign_reason(run_output_has_ids(scenario, &verdict->line->condition) ? "" : verdict->why,
                        &text);
            return;
        }
    }
    if (!report->found) {
        sign_reason(report->stuck_why, &text);
    }
}

/* The length of the text up to the end of its first ":LINE: "; 0 if it has none. */
static size_t location_end(const char *words)
{
    for (const char *colon = strchr(words, ':'); colon != NULL; colon = strchr(colon + 1, ':')) {
        size_t digits = strspn(colon + 1, DIGITS);

        if (digits > 0 && strncmp(colon + 1 + digits, ": ", 2) == 0) {
            return (size_t)(colon - words) + digits + 3;
        }
    }
    return 0;
}

/* A guest's panic often prints values, as in "node.go:66: index 89 is out of range". They change as
 * the scenario shrinks, so only the location and the words must be equal. */
static bool same_panic(const char *a, const char *b)
{
    size_t end = location_end(a);

    if (end == 0 || strncmp(a, b, end) != 0) {
        return false;
    }
    for (a += end, b += end;; a++, b++) {
        a += strspn(a, DIGITS);
        b += strspn(b, DIGITS);
        if (*a != *b || *a == '\0') {
            return *a == *b;
        }
    }
}

bool shrink_same(const struct shrink_signature *a, const struct shrink_signature *b)
{
    return a->result == b->result && a->title == b->title && (b->known || !a->known) &&
           strcmp(a->why, b->why) == 0 && (b->lost || !a->lost) &&
           a->honest_stopped <= b->honest_stopped && (b->unhealed || !a->unhealed) &&
           (strcmp(a->words, b->words) == 0 ||
            (a->result == RUN_DEFECT && same_panic(a->words, b->words)));
}

uint64_t shrink_time(const struct run_report *report)
{
    for (uint32_t i = 0; !report->found && i < report->verdict_count; i++) {
        if (report->verdicts[i].mark == RUN_FAILED) {
            return report->verdicts[i].at_us;
        }
    }
    return report->found ? report->finding.at_us : report->sim_us;
}

void shrink_describe(const struct run_report *report, const struct shrink_signature *signature,
                     struct shrink_report *into)
{
    struct text text;

    text_init(&text, into->what, sizeof(into->what));
    text_str(&text, report->found && !report->finding.assertion ? report->finding.check
                                                                : signature->words);
    if (report->found && !report->finding.assertion) {
        text_str(&text, ": ");
        text_str(&text, report->finding.why);
    }
    into->result = report->result;
    into->claim = report->claim;
    into->lost = report->lost;
    into->fingerprint = report->fingerprint;
}
