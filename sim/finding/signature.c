#include "sim/finding/signature.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "sim/programs/layer/layer.h"

#define DIGITS "0123456789"

/* Numbers and names of servers may change. */
static void sign_reason(const char *why, struct text *reason)
{
    for (; *why != '\0'; why++) {
        if (*why < '0' || *why > '9') {
            text_span(reason, span_make(why, 1));
        }
    }
}

void finding_sign(const struct scenario *scenario, const struct run_report *report,
                  struct finding_signature *signature)
{
    struct text text;

    *signature = (struct finding_signature){.result = report->result};
    if (report->claim.made) {
        signature->lost = report->lost;
        signature->honest_stopped =
            report->harm == RUN_HARM_LIVENESS ? report->claim.honest_stopped : 0;
        signature->unhealed = report->harm == RUN_HARM_LIVENESS && report->claim.unhealed;
    }
    text_init(&text, signature->words, sizeof(signature->words));
    finding_put_name(scenario, report, &text);
    text_init(&text, signature->why, sizeof(signature->why));
    if (report->story != NULL) {
        signature->title = hash_bytes(span_text(report->story->kind), 0);
        memcpy(signature->cause, report->story->cause, sizeof(signature->cause));
        signature->title = hash_bytes(span_text(report->story->frame), signature->title);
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

static bool is_same_failure(const struct finding_signature *candidate,
                            const struct finding_signature *original)
{
    const bool same_name =
        strcmp(candidate->words, original->words) == 0 ||
        (candidate->result == RUN_DEFECT && same_panic(candidate->words, original->words));

    return same_name && candidate->result == original->result &&
           candidate->title == original->title &&
           finding_same_cause(candidate->cause, original->cause) &&
           strcmp(candidate->why, original->why) == 0;
}

static bool gains_guess(const struct finding_signature *candidate,
                        const struct finding_signature *original)
{
    return finding_is_guessed(candidate->cause) && !finding_is_guessed(original->cause);
}

/* Would the user or the guest's claim excuse the candidate more than the original? */
static bool gains_excuse(const struct finding_signature *candidate,
                         const struct finding_signature *original)
{
    return (candidate->known && !original->known) || (candidate->lost && !original->lost) ||
           (candidate->unhealed && !original->unhealed) ||
           candidate->honest_stopped > original->honest_stopped;
}

bool finding_is_preserved(const struct finding_signature *candidate,
                          const struct finding_signature *original)
{
    ENSURE(run_is_failure(original->result));
    return is_same_failure(candidate, original) && !gains_guess(candidate, original) &&
           !gains_excuse(candidate, original);
}
