/* shrink_control.c - control runs, which keep a candidate from failing for a reason of its own.
 *
 * A saved finding must pass once the bug is fixed. If the original passes without its faults, or
 * without its planted bugs, every candidate must therefore do the same. If it stalls for good, no
 * candidate may be merely slow. */
#include "sim/finding/shrink/shrink_in.h"

#include "sim/scenario/verbs.h"

constexpr uint64_t PATIENCE = 10; /* so many times as long is a much longer deadline */

/* Repairs do not count, since some servers never run without them. */
static bool is_fault(const struct scn_line *line)
{
    return (line->action != NULL && line->action->fault != NULL &&
            (scn_breaks(line->action->fault->fault) || line->action->fault->fault == SCN_BACKUP)) ||
           line->kind == SCN_LINK || (line->kind == SCN_DISK && !shrink_names_file_system(line)) ||
           line->kind == SCN_CLOCK || line->kind == SCN_FUZZ || line->kind == SCN_BYZ ||
           line->kind == SCN_BUGGIFY || line->kind == SCN_TWIN || line->kind == SCN_ROUND;
}

struct span shrink_faultless(struct shrink *shrink, const struct scenario *scenario,
                             const struct shrink_text *text)
{
    struct bytes *bytes = &shrink->bytes;

    bytes_clear(bytes);
    for (uint32_t i = 0; i < text->count && i < scenario->line_count; i++) {
        if (!is_fault(&scenario->lines[i])) {
            bytes_raw(bytes, text->lines[i].at, text->lines[i].len);
            bytes_u8(bytes, '\n');
        } else if (scenario->lines[i].block != NULL && !scenario->lines[i].indented) {
            bytes_raw(bytes, " at +0s\n", 8); /* a `for each` block must not be empty */
        }
    }
    return bytes_span(bytes);
}

static bool is_planted(const struct guest *guest, struct span word)
{
    for (uint32_t i = 0; i < guest->option_count; i++) {
        size_t len = strlen(guest->options[i].name);

        if ((guest->options[i].flags & GUEST_PLANTED) != 0 && word.len > len &&
            word.at[len] == '=' && memcmp(word.at, guest->options[i].name, len) == 0) {
            return true;
        }
    }
    return false;
}

/* The text without the options that plant bugs; empty if it has none. */
static struct span unplanted(struct shrink *shrink, const struct scenario *scenario,
                             const struct shrink_text *text)
{
    struct bytes *bytes = &shrink->bytes;
    bool any = false;

    bytes_clear(bytes);
    for (uint32_t i = 0; i < text->count && i < scenario->line_count; i++) {
        struct span rest = text->lines[i];

        while (scenario->lines[i].kind == SCN_CLUSTER && shrink_word(rest).len > 0) {
            struct span word = shrink_word(rest);
            size_t len = (size_t)(word.at - rest.at) + word.len;
            bool planted = is_planted(scenario->guest, word);

            bytes_raw(bytes, rest.at, planted ? 0 : len);
            any = any || planted;
            rest = span_make(rest.at + len, rest.len - len);
        }
        bytes_raw(bytes, rest.at, rest.len);
        bytes_u8(bytes, '\n');
    }
    return any ? bytes_span(bytes) : (struct span){0};
}

static bool passes_unplanted(struct shrink *shrink, const struct scenario *scenario,
                             const struct shrink_text *text)
{
    struct span fixed = unplanted(shrink, scenario, text);

    return fixed.len > 0 && shrink_result_of(shrink, fixed).result == RUN_GOOD;
}

static bool needs_faults(struct shrink *shrink, const struct scenario *scenario,
                         const struct shrink_text *text)
{
    const struct finding_signature faultless =
        shrink_result_of(shrink, shrink_faultless(shrink, scenario, text));

    return !finding_is_preserved(&faultless, &shrink->signature);
}

/* The text with much longer deadlines, and a run that has room for them. */
static struct span patient(struct shrink *shrink, const struct scenario *scenario,
                           const struct shrink_text *text)
{
    struct bytes *bytes = &shrink->bytes;

    bytes_clear(bytes);
    for (uint32_t i = 0; i < text->count && i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];
        struct span rest = text->lines[i];

        if (line->kind == SCN_WITHIN || line->kind == SCN_RUN) {
            const struct span head = shrink_word(rest);
            const uint8_t *end = rest.at + rest.len;
            const struct span time =
                shrink_word(span_make(head.at + head.len, (size_t)(end - head.at) - head.len));

            bytes_raw(bytes, rest.at, (size_t)(time.at - rest.at));
            bytes_str(bytes, scenario_time_text((int64_t)(PATIENCE * line->time_us)).at);
            rest = span_make(time.at + time.len, (size_t)(end - time.at) - time.len);
        }
        bytes_raw(bytes, rest.at, rest.len);
        bytes_u8(bytes, '\n');
    }
    return bytes_span(bytes);
}

static bool stalls_for_good(struct shrink *shrink, const struct scenario *scenario,
                            const struct shrink_text *text)
{
    const enum run_result result = shrink_result_of(shrink, patient(shrink, scenario, text)).result;

    return run_is_failure(result) && !run_is_aborted(result);
}

void shrink_control_stall(struct shrink *shrink, const struct scenario *scenario)
{
    shrink->endless = stalls_for_good(shrink, scenario, &shrink->text);
}

void shrink_controls_choose(struct shrink *shrink, const struct scenario *scenario, bool by_check)
{
    shrink->control = !by_check && needs_faults(shrink, scenario, &shrink->text);
    shrink->planted = passes_unplanted(shrink, scenario, &shrink->text);
}

bool shrink_controls_pass(struct shrink *shrink, const struct scenario *scenario,
                          const struct shrink_text *text)
{
    return (!shrink->control || needs_faults(shrink, scenario, text)) &&
           (!shrink->planted || passes_unplanted(shrink, scenario, text)) &&
           (!shrink->endless || stalls_for_good(shrink, scenario, text));
}

bool shrink_is_missed(const struct run_report *report)
{
    for (uint32_t i = 0; i < report->verdict_count; i++) {
        const struct scn_line *line = report->verdicts[i].line;

        if (report->verdicts[i].mark == RUN_FAILED) {
            return !line->condition.negated &&
                   (line->kind == SCN_WITHIN || line->kind == SCN_FINALLY);
        }
    }
    return report->stuck_line != 0;
}
