#include "sim/finding/shrink/shrink_sequence.h"

#include "base/minmax.h"
#include "sim/scenario/verbs.h"

#define PAUSE_US 1000000u /* so long without a fault separates two episodes */

uint32_t shrink_sequence_length(struct shrink *shrink, uint32_t at)
{
    uint32_t end = at + 1;

    while (end < shrink->text.count && shrink_is_timed(shrink_line(shrink, end)) &&
           (shrink_line(shrink, end)->kind != SCN_AT || shrink_line(shrink, end)->relative)) {
        end++;
    }
    return end - at;
}

bool shrink_heals_all(const struct scn_line *line)
{
    return line->action != NULL && line->action->fault == &scn_verbs[SCN_HEAL] &&
           line->action->group_count == 0 && line->kind == SCN_AT;
}

/* A line is done when the next one begins. The last one is done when its fault runs. */
static void find_times(struct sequence *sequence)
{
    struct shrink *shrink = sequence->shrink;
    uint64_t next_us = shrink->until_us;

    for (uint32_t at = sequence->to; at-- > sequence->from;) {
        const struct line_outcome *seen = &shrink->outcomes->lines[at];
        const struct scn_line *line = shrink_line(shrink, at);

        next_us = MIN(seen->fault_us, next_us);
        sequence->done_us[at] = OUTCOMES_NEVER;
        if (seen->begin_us <= next_us) {
            sequence->done_us[at] = line->kind == SCN_AT && seen->begin_us + line->time_us < next_us
                                        ? seen->begin_us + line->time_us
                                        : next_us;
            next_us = seen->begin_us;
        }
    }
    for (uint32_t at = sequence->from + 1; at < sequence->to; at++) {
        if (shrink_line(shrink, at)->kind == SCN_ACTION) {
            sequence->done_us[at] = sequence->done_us[at - 1];
        }
    }
}

/* SCN_END if no line can end the action. */
static enum scn_fault repair_of(const struct scn_action *action)
{
    const struct scn_verb *verb = action->fault;

    if (verb == NULL || !verb->can_end || action->group_count == 0) {
        return SCN_END;
    }
    return verb->area == SCN_AREA_NETWORK ? SCN_HEAL
           : verb->area == SCN_AREA_DISK  ? SCN_REPAIR
           : verb->fault == SCN_CRASH     ? SCN_START
           : verb->fault == SCN_PAUSE     ? SCN_RESUME
                                          : SCN_END;
}

/* Returns true if the repair in this line has ended a step. */
static bool end_steps(struct sequence *sequence, uint32_t at)
{
    struct shrink *shrink = sequence->shrink;
    const struct line_outcome *seen = shrink->outcomes->lines;
    bool any = false;

    for (uint32_t i = 0; i < sequence->step_count; i++) {
        struct sequence_step *step = &sequence->steps[i];

        if (step->to_us > sequence->done_us[at] && (seen[step->line].hits & seen[at].hits) != 0 &&
            repair_of(shrink_line(shrink, step->line)->action) ==
                shrink_line(shrink, at)->action->fault->fault) {
            step->to_us = sequence->done_us[at];
            step->repair = at;
            any = true;
        }
    }
    return any;
}

static void find_steps(struct sequence *sequence)
{
    struct shrink *shrink = sequence->shrink;

    sequence->step_count = 0;
    for (uint32_t at = sequence->from; at < sequence->to; at++) {
        const struct scn_action *action = shrink_line(shrink, at)->action;
        const uint64_t at_us = sequence->done_us[at];

        if (action == NULL || at_us == OUTCOMES_NEVER ||
            (shrink_repairs(action) && end_steps(sequence, at)) ||
            shrink->outcomes->lines[at].idle || action->fault == &scn_verbs[SCN_END] ||
            (at >= sequence->tail && !shrink_breaks(action))) {
            continue;
        }
        sequence->steps[sequence->step_count++] = (struct sequence_step){
            .line = at,
            .repair = SCN_NONE,
            .from_us = at_us,
            .to_us = action->for_us == 0 && repair_of(action) != SCN_END ? OUTCOMES_NEVER
                                                                         : at_us + action->for_us};
    }
}

/* Has one of these lines waited for a condition after this time? */
static bool awaits(const struct sequence *sequence, uint32_t from, uint32_t to, uint64_t since_us)
{
    for (uint32_t at = from; at < to; at++) {
        if (shrink_line(sequence->shrink, at)->kind == SCN_WHEN &&
            sequence->done_us[at] > since_us) {
            return true;
        }
    }
    return false;
}

static void find_episodes(struct sequence *sequence)
{
    const bool ever_awaits = awaits(sequence, sequence->from, sequence->tail, 0);
    bool has_fault = false;
    uint64_t calm_us = 0;

    sequence->episode_count = 0;
    for (uint32_t i = 0; i < sequence->step_count; i++) {
        const struct sequence_step *step = &sequence->steps[i];

        if (i == 0 || (has_fault && step->from_us >= calm_us &&
                       (!ever_awaits || step->from_us - calm_us >= PAUSE_US ||
                        awaits(sequence, step[-1].line, step->line, calm_us)))) {
            sequence->episodes[sequence->episode_count++] = i;
            has_fault = false;
        }
        has_fault = has_fault || shrink_breaks(shrink_line(sequence->shrink, step->line)->action);
        calm_us = MAX(step->to_us, calm_us);
    }
}

bool sequence_read(struct sequence *sequence, uint32_t from)
{
    struct shrink *shrink = sequence->shrink;

    sequence->from = from;
    sequence->to = from;
    if (scn_is_timed(shrink_line(shrink, from))) {
        sequence->to += shrink_sequence_length(shrink, from);
    }
    sequence->tail = sequence->to;
    sequence->step_count = 0;
    sequence->episode_count = 0;
    for (uint32_t at = from; at < sequence->to; at++) {
        const struct scn_line *line = shrink_line(shrink, at);

        if (at >= OUTCOMES_LINES || line->kind == SCN_EACH || line->ending ||
            shrink_is_guarded(shrink, at)) {
            return false;
        }
        sequence->tail = shrink_heals_all(line) ? at : sequence->tail;
    }
    find_times(sequence);
    find_steps(sequence);
    find_episodes(sequence);
    return shrink->text.count < SCN_LINES_MAX - OUTCOMES_LINES;
}
