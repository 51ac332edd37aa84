/* assertions.c - reads the JSON lines that the Antithesis SDKs write for assertions. */
#include "sim/programs/layer/assertions.h"

#include "base/hash.h"
#include "base/json.h"
#include "base/strings.h"
#include "sim/programs/layer/jobs.h"
#include "sim/programs/layer/layer.h"
#include "sim/programs/layer/output.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_checks.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/evidence/runner_obligations.h"

#define MESSAGE_BYTES 120u

void assertions_add(struct assertions *all, struct assertion one, const char *text)
{
    const uint32_t size = (uint32_t)strlen(text) + 1;

    for (uint32_t i = 0; i < all->count; i++) {
        if (all->at[i].id == one.id) {
            all->at[i].hit = all->at[i].hit || one.hit;
            all->at[i].awaited = all->at[i].awaited && one.awaited;
            return;
        }
    }
    if (all->count == ASSERTIONS_MAX) {
        all->full = true;
        all->overflowed = all->overflowed || one.awaited;
        all->required = all->required || (one.awaited && one.required);
        return;
    }
    one.text_at = 0;
    if (one.awaited && all->text_len + size < ASSERTIONS_TEXT_BYTES) {
        one.text_at = all->text_len + 1;
        memcpy(all->texts + one.text_at, text, size);
        all->text_len += size;
    }
    all->at[all->count++] = one;
}

void assertions_join(struct assertions *sum, const struct assertions *more)
{
    sum->full = sum->full || more->full;
    sum->overflowed = sum->overflowed || more->overflowed;
    sum->required = sum->required || more->required;
    for (uint32_t i = 0; i < more->count; i++) {
        assertions_add(sum, more->at[i], more->texts + more->at[i].text_at);
    }
}

void assertions_put_unmet(const struct assertions *all, uint32_t index, struct text *why)
{
    const struct assertion *it = &all->at[index];

    text_format(why, "%s: %s",
                it->is_command ? "a command has never succeeded"
                : it->hit      ? "an assertion has never held"
                               : "an assertion was never reached",
                it->text_at == 0 ? "(its name was not kept)" : all->texts + it->text_at);
}

/* One world cannot reach every assertion, so only a search owes that. */
static bool is_named_by_search(const struct run *run)
{
    const struct scenario *file = run->options.generated ? run->options.base : NULL;

    for (uint32_t i = 0; file != NULL && i < file->line_count; i++) {
        const struct scn_line *line = &file->lines[i];

        for (uint32_t k = 0; line->condition.kind == SCN_IF_CHECKS && !line->waived &&
                             k < file->guest->check_count && k < SCN_CHECKS_MAX;
             k++) {
            if ((line->condition.checks >> k & 1) != 0 &&
                strcmp(file->guest->checks[k].name, OUTPUT_ASSERTION_CHECK) == 0) {
                return true;
            }
        }
    }
    return false;
}

struct assertions *run_assertions(struct run *run)
{
    struct run_output *output = output_of(run);

    if (output->assertions == NULL) {
        output->assertions = run_get(run, sizeof(*output->assertions));
    }
    return output->assertions;
}

/* ---- one line ---- */

static void put_string(const struct json_value *object, const char *name, struct text *text)
{
    char buffer[MESSAGE_BYTES];
    struct text shown;
    struct mem_heap heap;
    struct bytes plain;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&plain, &heap.mem);
    text_init(&shown, buffer, sizeof(buffer));
    (void)json_unescape(json_member(object, name).text, &plain);
    run_put_printable(bytes_span(&plain), &shown);
    text_str(text, buffer);
    bytes_drop(&plain);
}

/* Always "the log is ordered" */
static void put_name(const struct json_value *assertion, struct text *text)
{
    put_string(assertion, "display_type", text);
    text_str(text, " \"");
    put_string(assertion, "message", text);
    text_char(text, '"');
}

static void put_location(const struct json_value *assertion, struct text *text)
{
    const struct json_value location = json_member(assertion, "location");

    if (json_member(&location, "file").text.len > 0) {
        text_str(text, " at ");
        put_string(&location, "file", text);
        text_char(text, ':');
        put_string(&location, "begin_line", text);
    }
}

static void report(struct run *run, uint32_t process, const struct json_value *assertion)
{
    const struct json_value details = json_member(assertion, "details");
    const bool first = !sim_get_finding(run->sim, &(struct sim_finding){0});
    char buffer[RUN_STORY_TEXT_BYTES];
    struct text text;

    if (first && details.kind == JSON_MAP && text_trim(details.text).len > 0) {
        text_init(&text, output_of(run)->details, sizeof(output_of(run)->details));
        text_char(&text, '{');
        run_put_printable(details.text, &text);
        text_char(&text, '}');
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s has violated ", run_process_name(run, process));
    put_name(assertion, &text);
    put_location(assertion, &text);
    guest_fail_by(run->guest_run, OUTPUT_ASSERTION_CHECK, process, "", span_text(buffer));
    if (first) { /* the message is a constant, so its numbers are a part of its identity */
        text_init(&text, output_of(run)->cause, sizeof(output_of(run)->cause));
        put_name(assertion, &text);
    }
}

static void take_assertion(struct run *run, uint32_t process, const struct json_value *assertion)
{
    const struct span type = json_member(assertion, "assert_type").text;
    const bool hit = json_is_true(assertion, "hit");
    const bool holds = json_is_true(assertion, "condition");
    const bool wanted = json_is_true(assertion, "must_hit");
    const bool is_always = span_is(type, "always");
    const bool is_unreachable = span_is(type, "reachability") && !wanted;
    const struct assertion one = {
        .id = hash_bytes(json_member(assertion, "id").text,
                         hash_bytes(json_member(assertion, "message").text, 0)),
        .hit = hit,
        .required = is_always && is_named_by_search(run),
        .awaited = span_is(type, "sometimes") ? !(hit && holds) : wanted && !hit};
    char buffer[RUN_STORY_TEXT_BYTES];
    struct text text;

    if (run_assertions(run) == NULL) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    put_name(assertion, &text);
    if (is_always && hit && span_contains(run->scenario->finding.message, buffer)) {
        run_meet(run, 0, RUN_PART_ASSERTED);
    }
    put_location(assertion, &text);
    assertions_add(output_of(run)->assertions, one, buffer);
    /* Neither `sometimes` nor `reachable` can fail. An `unreachable` judges by being there. */
    if (is_unreachable || (is_always && hit)) {
        guest_check_meets(run->guest_run, run_find_check(run, OUTPUT_ASSERTION_CHECK), true);
    }
    if (!hit) {
        return;
    }
    if (span_is(type, "sometimes") && run->processes[process].client) {
        output_of(run)->sometimes_held |= holds;
        output_of(run)->sometimes_failed |= !holds;
    }
    run_count(run, EVIDENCE_OBSERVED);
    run_program_works(run, process);
    if (is_unreachable || (is_always && !holds)) {
        report(run, process, assertion);
    }
}

void run_take_assertion(struct run *run, uint32_t process, struct span line)
{
    struct json_reader in;
    struct json_value value;
    struct span key;

    if (text_trim(line).len == 0 || guest_hides(run->guest_run, process)) {
        return;
    }
    json_open_line(&in, line);
    while (json_next_member(&in, &key, &value)) {
        if (span_is(key, "antithesis_assert") && value.kind == JSON_MAP) {
            take_assertion(run, process, &value);
        } else if (span_is(key, "antithesis_setup") &&
                   span_is(json_member(&value, "status").text, "complete")) {
            output_of(run)->is_set_up = true;
            guest_set_add(&output_of(run)->set_up_by, process);
        }
    }
    if (in.wrong != NULL) {
        guest_warn(run->guest_run, "assertion-unread",
                   span_text("a line in the file for assertions is not a JSON object, so a failed "
                             "assertion may have been missed"));
    }
}
