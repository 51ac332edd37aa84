#include "sim/runner/runner_match.h"

#include "sim/runner/builtin.h"
#include "sim/runner/runner_role.h"
#include "sim/world/program.h"
#include "sim/world/twin.h"

const struct sim_event *run_twins_as_original(const struct run *run, const struct sim_event *event,
                                              struct sim_event *buffer)
{
    *buffer = *event;
    buffer->process = sim_original(run->sim, event->process);
    buffer->peer = sim_original(run->sim, event->peer);
    return buffer;
}

static bool compare(enum scn_test_op op, int64_t left, int64_t right)
{
    switch (op) {
    case SCN_EQUAL:
        return left == right;
    case SCN_UNEQUAL:
        return left != right;
    case SCN_LESS:
        return left < right;
    case SCN_MORE:
        return left > right;
    case SCN_AT_MOST:
        return left <= right;
    case SCN_AT_LEAST:
        return left >= right;
    case SCN_ABOUT:
        break;
    }
    return false;
}

static bool test_number(struct run *run, const struct scn_test *test, const struct run_where *where,
                        int64_t value)
{
    struct guest_set set;
    bool in = false;

    if (test->roles.count == 0) {
        return compare(test->op, value, test->value);
    }
    run_resolve(run, &test->roles, where, NULL, &set);
    for (uint32_t p = guest_set_next(&set, 0); p != SIM_NONE; p = guest_set_next(&set, p + 1)) {
        in = in || run_identity(run, p) == value;
    }
    return test->op == SCN_UNEQUAL ? !in : in;
}

static bool test_trace(struct run *run, const struct scn_pattern *pattern,
                       const struct scn_test *test, const struct run_where *where,
                       const struct effect *effect)
{
    const struct guest_trace_event *trace = pattern->trace;

    if (trace->bytes != NULL && span_is(test->field, trace->bytes)) {
        const struct guest *guest = run->scenario->guest;
        bool matches = span_equal(effect->bytes, test->text) ||
                       (guest->trace_text_matches != NULL &&
                        guest->trace_text_matches(effect->bytes, test->text));

        return matches == (test->op != SCN_UNEQUAL);
    }
    if (trace->a != NULL && span_is(test->field, trace->a)) {
        return test_number(run, test, where, (int64_t)effect->a);
    }
    if (trace->b != NULL && span_is(test->field, trace->b)) {
        return test_number(run, test, where, (int64_t)effect->b);
    }
    return test_number(run, test, where, (int64_t)effect->c);
}

const struct guest_record *run_find_record(const struct run *run, const char *name)
{
    const struct guest *guest = run->scenario->guest;

    for (uint32_t i = 0; name != NULL && i < guest->record_count; i++) {
        if (strcmp(guest->records[i].name, name) == 0) {
            return &guest->records[i];
        }
    }
    return NULL;
}

/* Test a field that the codec leaves out, by its place in the bytes of the record. */
static bool test_bytes(struct run *run, const struct guest_record *record,
                       const struct scn_test *test, const struct run_where *where,
                       struct span bytes)
{
    for (uint32_t i = 0; record != NULL && i < record->field_count; i++) {
        const struct guest_field *field = &record->fields[i];
        uint64_t value = 0;

        if (field->bytes == 0 || !span_is(test->field, field->name) ||
            bytes.len < (size_t)field->at + field->bytes) {
            continue;
        }
        for (uint32_t k = 0; k < field->bytes; k++) {
            value = value << 8 | bytes.at[field->at + k];
        }
        return test_number(run, test, where, (int64_t)value);
    }
    return false;
}

static bool test_record(struct run *run, const struct scn_pattern *pattern,
                        const struct scn_test *test, const struct run_where *where,
                        const struct sim_event *event)
{
    const struct sim_record *record = event->record;

    for (uint32_t i = 0; i < record->field_count; i++) {
        if (span_is(test->field, record->fields[i].name)) {
            return test_number(run, test, where, record->fields[i].value);
        }
    }
    return test_bytes(
        run, pattern->record != NULL ? pattern->record : run_find_record(run, record->name), test,
        where, event->bytes);
}

static bool tests_hold(struct run *run, const struct scn_pattern *pattern,
                       const struct run_where *where, const struct sim_event *event)
{
    const struct guest *guest = run->scenario->guest;

    for (uint32_t i = 0; i < pattern->test_count; i++) {
        const struct scn_test *test = &pattern->tests[i];
        bool holds;

        if (test->op == SCN_ABOUT) {
            const struct guest_op *op = run->bound_op[test->name];
            struct sim_event buffer;

            holds = op != NULL && guest->about != NULL &&
                    guest->about(run->guest_run, run_twins_as_original(run, event, &buffer), op);
        } else if (pattern->trace != NULL) {
            holds = test_trace(run, pattern, test, where, event->effect);
        } else {
            holds = event->record != NULL && test_record(run, pattern, test, where, event);
        }
        if (!holds) {
            return false;
        }
    }
    return true;
}

bool run_file_fits(struct span pattern, struct span name)
{
    size_t at = 0;
    size_t after_star = 0; /* in the pattern; 0 before the first `*` */
    size_t star_end = 0;   /* in the name: the end of what that `*` matches */

    for (size_t i = 0; i < name.len && pattern.len > 0;) {
        if (at < pattern.len && pattern.at[at] == '*') {
            after_star = ++at;
            star_end = i;
        } else if (at < pattern.len && pattern.at[at] == name.at[i]) {
            at++;
            i++;
        } else if (after_star > 0) {
            at = after_star;
            i = ++star_end;
        } else {
            return false;
        }
    }
    while (at < pattern.len && pattern.at[at] == '*') {
        at++;
    }
    return at == pattern.len;
}

bool run_fits(struct run *run, const struct scn_pattern *pattern, const struct sim_event *event)
{
    const struct run_where where = {.self = event->process, .peer = event->peer};
    struct span rest;

    if (pattern->until_us > 0 && sim_now(run->sim) > run_time_us(run, pattern->until_us)) {
        return false;
    }
    if (pattern->prints && (!sim_is_output(run->sim, event) ||
                            !run_line_contains(event->effect->bytes, pattern->printed, &rest))) {
        return false;
    }
    if (pattern->record != NULL && (event->record == NULL || event->record->name == NULL ||
                                    (event->record->name != pattern->record->name &&
                                     strcmp(event->record->name, pattern->record->name) != 0))) {
        return false;
    }
    if (pattern->trace != NULL &&
        (event->effect == NULL || event->effect->id != pattern->trace->kind)) {
        return false;
    }
    if (pattern->file.len > 0 &&
        (event->effect == NULL || !run_file_fits(pattern->file, event->effect->name))) {
        return false;
    }
    return run_in(run, &pattern->who, &where, event->process) &&
           (pattern->peer.count == 0 || run_in(run, &pattern->peer, &where, event->peer)) &&
           tests_hold(run, pattern, &where, event);
}
