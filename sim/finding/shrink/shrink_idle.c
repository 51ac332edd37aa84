/* shrink_idle.c - removes the faults that have had no effect from the chosen text of programs.
 *
 * The reader of a shrunk file takes each of its faults for a cause. */
#include "sim/finding/shrink/shrink_in.h"

static bool is_idle_fault(struct shrink *shrink, uint32_t at)
{
    const struct scn_line *line = shrink_line(shrink, at);

    return at < OUTCOMES_LINES && line->action != NULL && shrink_breaks(line->action) &&
           shrink->outcomes->lines[at].idle && !line->ending && !shrink_is_guarded(shrink, at);
}

/* The lines up to the last one of the sequence that does or expects something. */
static uint32_t needed_end(struct shrink *shrink, uint32_t from, uint32_t end)
{
    while (end > from &&
           (is_idle_fault(shrink, end - 1) || (shrink_line(shrink, end - 1)->action == NULL &&
                                               shrink_line(shrink, end - 1)->kind != SCN_WITHIN))) {
        end--;
    }
    return end;
}

/* An `at` line keeps its time, on which the next lines depend. False if nothing has gone. */
static bool put_sequence(struct shrink *shrink, uint32_t from, uint32_t count)
{
    struct shrink_text *spare = &shrink->spare;
    uint32_t end = from + count;
    bool any = false;

    for (uint32_t at = from; at < end; at++) {
        any = any || is_idle_fault(shrink, at);
    }
    end = any ? needed_end(shrink, from, end) : end;
    for (uint32_t at = from; at < end; at++) {
        const struct scn_line *line = shrink_line(shrink, at);
        struct span text = shrink->text.lines[at];

        if (is_idle_fault(shrink, at)) {
            text.len = line->kind == SCN_AT ? line->tokens[2].column - 1 : 0;
        }
        if (text.len > 0) {
            spare->lines[spare->count++] = text;
        }
    }
    return any;
}

void shrink_idle_faults(struct shrink *shrink)
{
    bool any = false;

    shrink->spare.count = 0;
    for (uint32_t at = 0, count; at < shrink->text.count; at += count) {
        const bool timed = shrink_is_timed(shrink_line(shrink, at));

        count = timed ? shrink_sequence_length(shrink, at) : 1;
        any = put_sequence(shrink, at, count) || any;
    }
    if (any) {
        (void)shrink_try_anyway(shrink, &shrink->spare);
    }
}
