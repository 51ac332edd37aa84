#include "sim/runner/faults/runner_hit.h"

#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/evidence/runner_obligations.h"
#include "sim/runner/evidence/runner_warn.h"
#include "sim/runner/faults/faults_in.h"
#include "sim/runner/runner_record.h"
#include "sim/world/twin.h"

void run_tell_fault(struct run *run, uint32_t process, const char *code, const char *values,
                    struct span words)
{
    guest_say_line(run->guest_run,
                   &(struct guest_line){GUEST_SAY_FAULT, process, code, values, words});
    /* The plot shows the end of a fault without a label. */
    if (run->options.record && strcmp(code, RUN_CODE_FAULT_END) != 0) {
        run_record_tick(run, process, GUEST_SAY_FAULT, words);
    }
}

void run_put_value(struct text *values, const char *name, struct span value)
{
    text_format(values, " %s=\"", name);
    text_quoted(values, value);
    text_char(values, '"');
}

static void notify(struct run *run, uint32_t process, const char *word)
{
    if (run->scenario->guest->fault != NULL && !sim_is_twin(run->sim, process)) {
        run->scenario->guest->fault(run->guest_run, process, word);
    }
}

void run_hit(struct run *run, uint32_t process, const char *fault)
{
    run_count_fault(run, fault);
    notify(run, process, fault);
}

/* The evidence counts a random fault once, as the numbers of the `fuzz` line do. */
void fault_hit(struct run *run, const struct fault *fault, uint32_t process, const char *word,
               bool first)
{
    if (fault->line != NULL || first) {
        run_count_fault(run, word);
    }
    notify(run, process, word);
}

void fault_noop(struct run *run, const struct fault *fault, enum run_noop_reason reason)
{
    if (fault->line != NULL) {
        run_noop(run, fault->line, reason);
    }
}

void fault_await(struct run *run, const struct fault *fault, uint32_t from, uint32_t to)
{
    if (fault->line != NULL) {
        run_await(run, fault->verb->impacts, from, to);
    }
}

void fault_await_end(struct run *run, const struct fault *fault, uint32_t from, uint32_t to)
{
    if (fault->line != NULL) {
        run_await_end(run, fault->line->number, 0, from, to);
    }
}

const char *fault_separator(const struct fault *fault, uint32_t index)
{
    if (index == 0) {
        return " ";
    }
    if (fault->verb->fault == SCN_PARTITION) {
        return " | ";
    }
    return fault->form == SCN_LINK_BOTH ? " <-> " : " -> ";
}

void fault_put_args(const struct fault *fault, struct text *text)
{
    for (uint32_t i = 0; i < fault->verb->param_count; i++) {
        if (!fault->args[i].given) {
            continue;
        }
        text_char(text, ' ');
        if ((fault->verb->params[i].flags & GUEST_KEYED) != 0) {
            text_format(text, "%s=", fault->verb->params[i].name);
        }
        text_span(text, fault->args[i].text);
    }
}

void fault_put_duration(const struct fault *fault, struct text *text)
{
    if (fault->for_us > 0) {
        text_str(text, " for ");
        scenario_print_time(text, (int64_t)fault->for_us);
    }
}
