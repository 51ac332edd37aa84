/* shrink_length.c - shortens a run that the user's checker has rejected.
 *
 * A checker judges only the end of a run, so the time of the symptom must be searched for. It may
 * also reject any run that is too short for the programs to finish their work. So it must accept
 * the very beginning of the run, and the result is twice as long as one that it rejects. */
#include "base/minmax.h"
#include "base/strings.h"
#include "sim/finding/shrink/shrink_in.h"

/* The first length that is tried. It doubles while it is below a third of the run, because the
 * result is twice as long, and should still be clearly shorter. */
#define LEAST_US   2500000u
#define INSTANT_US 1u /* such a run has no warm-up either */

static void add_line(struct shrink *shrink, const char *head, uint64_t time_us, struct span rest)
{
    bytes_clear(&shrink->bytes);
    bytes_str(&shrink->bytes, head);
    bytes_str(&shrink->bytes, scenario_time_text((int64_t)time_us).at);
    bytes_raw(&shrink->bytes, rest.at, rest.len);
    shrink->spare.lines[shrink->spare.count++] =
        bump_copy(&shrink->bump, bytes_span(&shrink->bytes));
}

/* An `at` line with another time. */
static void add_moved(struct shrink *shrink, uint32_t at, uint64_t time_us)
{
    const struct scn_line *line = shrink_line(shrink, at);
    const struct span text = shrink->text.lines[at];
    const size_t rest = line->token_count > 2 ? line->tokens[2].column - 2 : text.len;

    add_line(shrink, line->relative ? "at +" : "at ", time_us,
             span_make(text.at + rest, text.len - rest));
}

/* When a timed line began, or for `at` was due, counted from the end of the warm-up. */
static uint64_t due_us(struct shrink *shrink, uint32_t at)
{
    const struct scn_line *line = shrink_line(shrink, at);
    const uint64_t begin_us = shrink->outcomes->lines[at].begin_us;

    return begin_us == OUTCOMES_NEVER ? OUTCOMES_NEVER
                                      : begin_us - shrink->outcomes->origin_us +
                                            (line->kind == SCN_AT ? line->time_us : 0);
}

/* The lines that are due by this time, and then the ending that begins at the line `tail`. Without
 * an ending, the run just stops. */
static void write_until(struct shrink *shrink, uint64_t end_us, uint32_t tail)
{
    const bool stops = tail == shrink->text.count;
    uint64_t last_us = 0;
    bool late = false;

    shrink->spare.count = 0;
    for (uint32_t at = 0; at < shrink->text.count; at++) {
        const struct scn_line *line = shrink_line(shrink, at);

        if (line->kind != SCN_ACTION) {
            late = at < tail && scn_is_timed(line) && due_us(shrink, at) > end_us;
        }
        if (at == tail) {
            add_moved(shrink, at, line->relative ? end_us - last_us : end_us);
        } else if (at > tail && line->kind == SCN_AT && !line->relative && !line->ending &&
                   line->time_us >= due_us(shrink, tail)) {
            add_moved(shrink, at, line->time_us - due_us(shrink, tail) + end_us);
        } else if (!late && !(stops && line->kind == SCN_RUN) &&
                   !(end_us == INSTANT_US && line->kind == SCN_WARMUP)) {
            shrink->spare.lines[shrink->spare.count++] = shrink->text.lines[at];
            last_us = scn_is_timed(line) ? due_us(shrink, at) : last_us;
        }
    }
    if (stops) {
        add_line(shrink, "run ", end_us, span_text(""));
    }
}

static bool fails_until(struct shrink *shrink, uint64_t end_us, uint32_t tail)
{
    struct finding_signature signature;

    if (!shrink_may_run(shrink)) {
        return false;
    }
    write_until(shrink, end_us, tail);
    signature = shrink_result_of(shrink, shrink_join(shrink, &shrink->spare));
    return finding_is_preserved(&signature, &shrink->signature);
}

/* The repairs stay if the failure needs faults. */
static uint32_t find_tail(struct shrink *shrink)
{
    for (uint32_t at = shrink->text.count; shrink->control && at-- > 0;) {
        if (shrink_heals_all(shrink_line(shrink, at)) && !shrink_line(shrink, at)->ending &&
            due_us(shrink, at) != OUTCOMES_NEVER) {
            return at;
        }
    }
    return shrink->text.count;
}

void shrink_length(struct shrink *shrink)
{
    const uint64_t calm_us = shrink->calm_us;
    uint64_t length_us;
    uint32_t tail;

    if (!shrink->by_checker || shrink->text.count > OUTCOMES_LINES ||
        shrink->until_us < shrink->outcomes->origin_us) {
        return;
    }
    tail = find_tail(shrink);
    length_us = tail < shrink->text.count ? due_us(shrink, tail)
                                          : shrink->until_us - shrink->outcomes->origin_us;
    if (length_us <= 3ull * LEAST_US ||
        (!shrink->control && fails_until(shrink, INSTANT_US, tail))) {
        return;
    }
    for (uint64_t end_us = LEAST_US; 3 * end_us < length_us; end_us *= 2) {
        if (fails_until(shrink, end_us, tail)) {
            shrink->calm_us = !shrink->control ? 0 : MIN(calm_us, end_us);
            write_until(shrink, 2 * end_us, tail);
            if (shrink_try(shrink, &shrink->spare)) {
                return;
            }
            shrink->calm_us = calm_us;
        }
    }
}
