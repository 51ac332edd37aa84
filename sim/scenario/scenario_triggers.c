/* scenario_triggers.c - the `on` and `before` lines of a scenario, for code that examines its
 * faults. */
#include "sim/scenario/scenario.h"

#include "base/ensure.h"

struct span scn_line_words(const struct scn_line *line)
{
    const uint8_t *first;
    struct span last;

    ENSURE(line->token_count > 0);
    first = line->tokens[0].text.at;
    last = line->tokens[line->token_count - 1].text;
    return span_make(first, (size_t)(last.at + last.len - first));
}

static bool acts_at_once(const struct scn_line *line)
{
    return line->action != nullptr &&
           (line->kind == SCN_ACTION ||
            (line->kind == SCN_AT && line->relative && line->time_us == 0));
}

const struct scn_line *scenario_trigger_of(const struct scenario *scenario,
                                           const struct scn_line *line)
{
    const struct scn_line *above;

    if (line == nullptr || line->number < 2 || !acts_at_once(line)) {
        return nullptr;
    }
    above = &scenario->lines[line->number - 2];
    return above->kind == SCN_ON ? above : nullptr;
}
