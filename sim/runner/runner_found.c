#include "sim/runner/runner.h"

#include "base/ensure.h"

/* the result of a run, and the reported cause if it failed. */

const char *run_mark_word(enum run_mark mark)
{
    switch (mark) {
    case RUN_UNREACHED:
        return "unreached";
    case RUN_OPEN:
        return "open";
    case RUN_HELD:
        return "held";
    case RUN_FAILED:
        return "failed";
    case RUN_SKIPPED:
        return "skipped";
    case RUN_SEEN:
        return "seen";
    case RUN_UNSEEN:
        return "unseen";
    }
    UNREACHABLE();
}

const char *run_result_word(enum run_result result)
{
    switch (result) {
    case RUN_GOOD:
        return "good";
    case RUN_VIOLATED:
        return "violated";
    case RUN_NO_PROGRESS:
        return "no progress";
    case RUN_UNDECIDED:
        return "undecided";
    case RUN_INVALID:
        return "invalid";
    case RUN_DEFECT:
        return "defect";
    }
    UNREACHABLE();
}

void run_put_expectation(const struct scn_line *line, struct text *text)
{
    text_span(text, line->tokens[0].text);
    if (line->kind == SCN_WITHIN) {
        text_char(text, ' ');
        scenario_print_time(text, (int64_t)line->time_us);
    }
    text_str(text, line->renewed ? " of progress expect " : " expect ");
    text_span(text, line->condition.words);
}

bool run_get_found(const struct run_report *report, struct run_found *found)
{
    struct text why;

    *found = (struct run_found){.process = SIM_NONE};
    text_init(&why, found->why, sizeof(found->why));
    if (report->found) {
        found->check = report->finding.check == NULL ? "" : report->finding.check;
        found->at_us = report->finding.at_us;
        found->from_us = found->at_us;
        found->to_us = found->at_us;
        found->process = report->finding.process;
        text_str(&why, report->finding.why);
        return true;
    }
    for (uint32_t i = 0; i < report->verdict_count; i++) {
        const struct run_verdict *verdict = &report->verdicts[i];

        if (verdict->mark == RUN_FAILED) {
            found->check = "expectation";
            found->at_us = verdict->at_us;
            found->from_us = verdict->to_us == 0 ? verdict->at_us : verdict->from_us;
            found->to_us = verdict->to_us == 0 ? verdict->at_us : verdict->to_us;
            found->line = verdict->line->number;
            run_put_expectation(verdict->line, &why);
            text_str(&why, verdict->why[0] == 0 ? "" : ": ");
            text_str(&why, verdict->why);
            return true;
        }
    }
    if (report->stuck_line != 0) {
        found->check = "progress";
        found->at_us = report->sim_us;
        found->from_us = report->stuck_us;
        found->to_us = report->sim_us;
        found->line = report->stuck_line;
        if (report->stuck_why[0] != 0) {
            text_format(&why, "line %u: %s", found->line, report->stuck_why);
        } else {
            text_format(&why, "line %u waits for a condition or event that never occurred",
                        found->line);
        }
    }
    return found->check != NULL;
}
