/* explore_text.c - writes the scenario of a run with extra faults. */
#include "sim/source/explore/points/explore_in.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "base/strings.h"
#include "sim/generate/random/random.h"
#include "sim/generate/random/world_text.h"
#include "sim/programs/layer/layer.h"
#include "sim/scenario/verbs.h"
#include "sim/support/release.h"

#include <inttypes.h>

#define FAULT_LINES    4u
#define FUZZ_LENGTH_US 30000000u /* of a seeded run without a `run` line */
#define INDENT         "          "

const char *const explore_kind_names[] = {
#define X(name, text) text,
    EXPLORE_KIND_MAP(X)
#undef X
        NULL};

static void put(struct bytes *out, const char *words)
{
    bytes_str(out, words);
}

static void put_time(struct bytes *out, const char *before, uint64_t time_us, const char *after)
{
    put(out, before);
    put(out, scenario_time_text((int64_t)time_us).at);
    put(out, after);
}

/* ---- the lines of the file ---- */

static bool has_fault(const struct scn_line *line, enum scn_fault fault)
{
    return line->action != NULL && line->action->fault != NULL &&
           line->action->fault->fault == fault;
}

static bool is_invariant_of_output(const struct scenario *scenario, const struct scn_line *line)
{
    const struct scn_condition *condition = &line->condition;

    if (condition->negated || !run_reads_output(scenario, condition)) {
        return false;
    }
    if (run_output_is_finished(scenario, condition)) {
        return line->kind == SCN_FINALLY || line->kind == SCN_WITHIN;
    }
    return run_output_is_lasting(scenario, condition)
               ? line->kind == SCN_ALWAYS || line->kind == SCN_FINALLY
               : line->kind == SCN_NEVER;
}

bool explore_is_promise(const struct scenario *scenario, const struct scn_line *line)
{
    return (line->kind == SCN_ALWAYS || line->kind == SCN_NEVER) &&
           line->condition.kind != SCN_IF_CHECKS && !is_invariant_of_output(scenario, line);
}

bool explore_keeps(const struct explore *explore, const struct scn_line *line)
{
    return is_invariant_of_output(explore->scenario, line) ||
           (explore_is_promise(explore->scenario, line) &&
            explore->promises == EXPLORE_PROMISES_KEPT);
}

/* Change a copy of a line, so that an extra fault cannot make it fail or end the run. */
static void relax(struct scn_line *line, struct bump *bump)
{
    if (line->kind == SCN_WITHIN) {
        struct scn_token *tokens = mem_get(&bump->mem, line->token_count * sizeof(*tokens));

        if (tokens != NULL) {
            memcpy(tokens, line->tokens, line->token_count * sizeof(*tokens));
            tokens[line->renewed ? 4 : 2].text = span_text("await");
            line->tokens = tokens;
        }
    } else if (scn_is_lasting(line) || line->kind == SCN_FINALLY) {
        line->token_count = 0;
    } else if (has_fault(line, SCN_END)) {
        line->token_count = line->kind == SCN_AT ? 2 : 0;
    }
}

/* Print the lines [from, to) without comments, and without those that apply to the whole run. */
static void put_lines(const struct explore *explore, uint32_t from, uint32_t to, struct bytes *out)
{
    struct scenario part = {0};
    struct bump bump;

    bump_init(&bump);
    part.lines = mem_get(&bump.mem, (to - from + 1) * sizeof(*part.lines));
    for (uint32_t i = from; part.lines != NULL && i < to; i++) {
        struct scn_line line = explore->scenario->lines[i];

        line.comment = (struct span){0};
        if (i < explore->own_ending &&
            (line.kind == SCN_WITHIN || !explore_keeps(explore, &line))) {
            relax(&line, &bump);
        }
        if (line.token_count > 0 && line.kind != SCN_RUN && line.kind != SCN_FUZZ &&
            line.kind != SCN_RELEASE) {
            part.lines[part.line_count++] = line;
        }
    }
    scenario_print(&part, out);
    out->failed = out->failed || bump.mem.refused > 0;
    bump_drop(&bump);
}

static void write_head(struct explore *explore)
{
    const struct scenario *scenario = explore->scenario;
    struct bytes *out = &explore->head;

    bytes_clear(out);
    if (scenario->cluster == NULL) {
        put(out, "cluster   ");
        put(out, scenario->guest->name);
        put(out, "\n");
    }
    put_lines(explore, 0, explore->own_ending, out);
    put_time(out, "at ", explore->plan.length_us, "\n\n");
    release_put_line(out);
    explore->head_lines = 0;
    for (size_t i = 0; i < out->len; i++) {
        explore->head_lines += out->at[i] == '\n' ? 1 : 0;
    }
}

/* ---- the ending ---- */

/* The action in the `at end` line itself becomes an indented one, since the time changes. */
static void put_own_ending(const struct explore *explore, struct bytes *out)
{
    const uint32_t head_tokens = 4;
    struct scn_line line = explore->scenario->lines[explore->own_ending];
    const struct scenario part = {.lines = &line, .line_count = 1};

    if (line.action != NULL) {
        line.indented = true;
        line.comment = (struct span){0};
        line.tokens += head_tokens;
        line.token_count -= head_tokens;
        scenario_print(&part, out);
    }
    put_lines(explore, explore->own_ending + 1, explore->scenario->line_count, out);
}

static void write_ending(struct explore *explore, bool recovery)
{
    const struct random_generator *generator = random_generator_of(explore->scenario->guest);
    struct bytes *out = &explore->ending;

    bytes_clear(out);
    if (explore->own_ending < explore->scenario->line_count) {
        put_own_ending(explore, out);
    } else {
        put(out, INDENT);
        world_text_put_repairs(out, "everyone");
        /* A server may still exit because of the last fault. */
        put(out, "at +1s    start all optional\n");
        if (recovery && generator != NULL && generator->write_recovery != NULL) {
            generator->write_recovery(explore->scenario, out);
        }
    }
    if (explore->scenario->traits.has_applications) {
        put(out, "at +10s\n"); /* they reconnect, and finish their work */
    }
    for (uint32_t i = 0; i < explore->own_ending; i++) {
        struct scn_line line = explore->scenario->lines[i];

        if (line.kind == SCN_WITHIN && explore_keeps(explore, &line)) {
            line.indented = false;
            line.block = NULL;
            line.comment = (struct span){0};
            scenario_print(&(struct scenario){.lines = &line, .line_count = 1}, out);
        }
    }
    put(out, "at +0s    end\n");
}

/* ---- the length of the run, and its seed ---- */

static bool heals_all(const struct explore *explore)
{
    for (uint32_t i = 0; i < explore->own_ending; i++) {
        const struct scn_line *line = &explore->scenario->lines[i];

        if (has_fault(line, SCN_HEAL) && line->action->group_count == 0) {
            return true;
        }
    }
    return false;
}

/* The run is longer than the file's own, so `quiet` must grow to keep the random faults where they
 * were. The ending's `heal` also ends the rates, unless an earlier one would do so. */
static void put_fuzz_options(const struct explore *explore, uint64_t run_us, struct bytes *out)
{
    const struct scenario *scenario = explore->scenario;
    const struct scn_line *fuzz = scenario->fuzz;
    const struct scn_arg *args = fuzz->args;
    uint64_t own_us = scenario->run == NULL ? FUZZ_LENGTH_US : scenario->run->time_us;

    for (uint32_t i = 1; i < fuzz->token_count; i++) {
        const struct scn_token *token = &fuzz->tokens[i];

        if (!span_is(token->key, "seeds") && !span_is(token->key, "quiet")) {
            put(out, " ");
            bytes_raw(out, token->key.at, token->key.len);
            put(out, "=");
            bytes_raw(out, token->text.at, token->text.len);
        }
    }
    if (scenario_fuzz_is_timed(fuzz) || args[SCN_FUZZ_QUIET].number > 0) {
        put_time(out, " quiet=", (uint64_t)args[SCN_FUZZ_QUIET].number + run_us - own_us, "");
    }
    if (!args[SCN_FUZZ_UNTIL].given && !heals_all(explore)) {
        put(out, " until=heal");
    }
}

/* The sum of all delays and deadlines of the ending. */
static uint64_t ending_length_us(struct explore *explore)
{
    struct scenario *scenario = explore_parse(explore, NULL, 0, false);
    uint64_t sum_us = EXPLORE_PATIENCE_US;

    for (uint32_t i = explore->head_lines + 1; scenario != NULL && i < scenario->line_count; i++) {
        sum_us += scenario->lines[i].time_us *
                  (scenario->lines[i].block == NULL ? 1 : run_process_count(explore->own));
    }
    scenario_drop(scenario);
    return sum_us;
}

static void write_limits(struct explore *explore)
{
    const struct scenario *scenario = explore->scenario;
    struct bytes *out = &explore->limits;
    uint64_t run_us;
    char buffer[48];
    struct text text;

    bytes_clear(out);
    run_us = explore->patience_us + EXPLORE_DEPTH_MAX * explore->longest_us;
    run_us += ending_length_us(explore);
    if (scenario->fuzz != NULL) {
        run_us += scenario->run == NULL ? FUZZ_LENGTH_US : scenario->run->time_us;
    }
    run_us += 1000000 - run_us % 1000000;
    put_time(out, "run       ", run_us, "\n");
    if (explore->options.seed != 0) {
        text_init(&text, buffer, sizeof(buffer));
        text_format(&text, "fuzz      seeds=%" PRIu64, explore->options.seed);
        put(out, buffer);
        if (scenario->fuzz != NULL) {
            put_fuzz_options(explore, run_us, out);
        }
        put(out, "\n");
    }
}

void explore_prepare(struct explore *explore, bool recovery)
{
    write_head(explore);
    write_ending(explore, recovery);
    write_limits(explore);
}

/* ---- extra faults ---- */

static void put_ordinal(uint32_t nth, struct text *text)
{
    static const char *const suffixes[] = {"th", "st", "nd", "rd"};
    bool regular = nth % 10 <= 3 && nth % 100 / 10 != 1;

    if (nth > 1) {
        text_format(text, ", %u%s", nth, suffixes[regular ? nth % 10 : 0]);
    }
}

static void put_event(const struct explore *explore, const struct explore_event *event,
                      struct text *text)
{
    const struct guest *guest = explore->scenario->guest;
    uint32_t word = 0;

    while (scn_event_words[word].at != event->at) {
        word++;
    }
    text_format(text, "%s %s", run_process_name(explore->own, event->process),
                scn_event_words[word].name);
    if (event->at == SIM_AT_TRACE) {
        text_format(text, " %s", guest->trace_events[event->name].name);
    } else if (event->peer != SIM_NONE) {
        text_format(
            text, " %s %s %s", event->name == SIM_NONE ? "any" : guest->records[event->name].name,
            event->at == SIM_AT_SEND ? "to" : "from", run_process_name(explore->own, event->peer));
    }
    put_ordinal(event->nth, text);
}

static void put_action(const struct explore *explore, const struct explore_fault *fault,
                       struct text *text)
{
    bool power = fault->kind == EXPLORE_POWER || fault->kind == EXPLORE_TEAR;

    if (fault->kind == EXPLORE_RESET) {
        text_format(text, "break %s <-> %s", run_process_name(explore->own, fault->server),
                    run_process_name(explore->own, fault->other));
        return;
    }
    text_format(text, "%s %s",
                power || fault->kind == EXPLORE_KILL ? "crash" : explore_kind_names[fault->kind],
                run_process_name(explore->own, fault->server));
    if (fault->kind == EXPLORE_BREAK) {
        text_str(text, " <-> all");
        return;
    }
    if (power) {
        text_str(text, fault->kind == EXPLORE_TEAR ? " disk=tear" : " disk=lose-unsynced");
    } else if (fault->kind == EXPLORE_CUT) {
        text_format(text, " <-> %s", run_process_name(explore->own, fault->other));
    }
    text_str(text, " for ");
    scenario_print_time(text, (int64_t)fault->for_us);
}

void explore_describe(const struct explore *explore, const struct explore_fault *fault,
                      struct text *text)
{
    put_action(explore, fault, text);
    text_str(text, " at ");
    scenario_print_time(text, (int64_t)fault->event.at_us);
    text_str(text, fault->after ? ", after " : ", before ");
    put_event(explore, &fault->event, text);
}

static void put_fault(const struct explore *explore, const struct explore_fault *fault,
                      struct bytes *out)
{
    char buffer[512];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, fault->after ? "after     " : "before    ");
    put_event(explore, &fault->event, &text);
    text_str(&text, "\n" INDENT);
    put_action(explore, fault, &text);
    put_time(out, "at ", fault->event.at_us, "\n");
    put(out, buffer);
    put_time(out, "\nat +", fault->for_us + EXPLORE_SETTLE_US, "\n");
}

uint32_t explore_trigger_line(const struct explore *explore, uint32_t nth)
{
    return explore->head_lines + nth * FAULT_LINES + 1;
}

uint64_t explore_deadline_us(const struct explore *explore, const struct explore_fault *faults,
                             uint32_t count)
{
    uint64_t deadline_us = explore->patience_us;

    for (uint32_t i = 0; i < count; i++) {
        deadline_us += faults[i].for_us;
    }
    return deadline_us;
}

static void write_run(const struct explore *explore, const struct explore_fault *faults,
                      uint32_t count, bool held, struct bytes *out)
{
    uint64_t deadline_us = explore_deadline_us(explore, faults, count);

    ENSURE(count <= EXPLORE_DEPTH_MAX);
    bytes_clear(out);
    bytes_raw(out, explore->head.at, explore->head.len);
    for (uint32_t i = 0; i < count; i++) {
        put_fault(explore, &faults[i], out);
    }
    if (explore->idle_us != 0) {
        deadline_us = MAX(deadline_us, explore->idle_us);
        put_time(out, "at ", explore->idle_us, "\n");
    }
    if (held) {
        deadline_us += explore->longest_us;
        put_time(out, "at ", deadline_us, "\n");
    }
    put_time(out, count > 0 ? "\nat end by " : "at end by ", deadline_us, " optional\n");
    bytes_raw(out, explore->ending.at, explore->ending.len);
    bytes_raw(out, explore->limits.at, explore->limits.len);
    out->failed =
        out->failed || explore->head.failed || explore->ending.failed || explore->limits.failed;
}

void explore_write(const struct explore *explore, const struct explore_fault *faults,
                   uint32_t count, struct bytes *out)
{
    write_run(explore, faults, count, false, out);
}

struct scenario *explore_parse(struct explore *explore, const struct explore_fault *faults,
                               uint32_t count, bool held)
{
    struct scenario *scenario = NULL;

    write_run(explore, faults, count, held, &explore->text);
    if (!explore->text.failed) {
        (void)scenario_parse_in(
            &(struct scn_setting){&explore->scenario->guest, 1, explore->scenario->traits},
            explore->scenario->file, bytes_span(&explore->text), &scenario);
    }
    return scenario;
}
