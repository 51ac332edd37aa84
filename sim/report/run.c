#include "sim/report/run.h"
#include "base/ensure.h"
#include "command/command.h"
#include "command/json.h"
#include "sim/report/assertions.h"
#include "sim/report/evidence.h"
#include "sim/report/story.h"
#include "sim/report/warnings.h"
#include "sim/report/workload.h"
#include "sim/world/abandon.h"

#include <string.h>

typedef unsigned long long llu;

/* ---- the timeline ---- */

static enum cli_colour line_colour(const struct run_line *line)
{
    if (strcmp(line->code, RUN_CODE_VIOLATED) == 0) {
        return CLI_RED;
    }
    switch (line->level) {
    case GUEST_SAY_ROLE:
        return CLI_BOLD;
    case GUEST_SAY_FAULT:
        return strcmp(line->code, RUN_CODE_HELD) == 0 ? CLI_GREEN : CLI_YELLOW;
    case GUEST_SAY_CLIENT:
        return CLI_BLUE;
    case GUEST_SAY_DETAIL:
        return CLI_GREY;
    }
    UNREACHABLE();
}

void cli_tell(void *context, const struct run_line *line)
{
    const struct cli_timeline *timeline = context;

    if (line->level == GUEST_SAY_DETAIL && !timeline->details) {
        return;
    }
    fprintf(timeline->out, "%4llu.%06llu  %-*s %s%.*s%s\n", (llu)(line->at_us / 1000000),
            (llu)(line->at_us % 1000000), (int)timeline->name_width,
            line->process == SIM_NONE ? "--" : line->name,
            cli_colour(timeline->out, line_colour(line)), (int)line->words.len,
            (const char *)line->words.at, cli_colour(timeline->out, CLI_PLAIN));
}

/* ---- verdicts ---- */

static const char *mark_word(enum run_mark mark)
{
    switch (mark) {
    case RUN_FAILED:
        return "VIOLATED";
    case RUN_UNREACHED:
        return "not reached";
    case RUN_UNSEEN:
        return "not seen";
    case RUN_OPEN:
    case RUN_HELD:
    case RUN_SKIPPED:
    case RUN_SEEN:
        return run_mark_word(mark);
    }
    UNREACHABLE();
}

static enum cli_colour mark_colour(enum run_mark mark)
{
    switch (mark) {
    case RUN_HELD:
    case RUN_SEEN:
        return CLI_GREEN;
    case RUN_FAILED:
        return CLI_RED;
    case RUN_UNREACHED:
    case RUN_OPEN:
    case RUN_SKIPPED:
    case RUN_UNSEEN:
        return CLI_YELLOW;
    }
    UNREACHABLE();
}

static void print_head(FILE *out, const struct scn_line *line)
{
    char buffer[48];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_span(&text, line->tokens[0].text);
    if (line->kind == SCN_WITHIN) {
        text_char(&text, ' ');
        scenario_print_time(&text, (int64_t)line->time_us);
        text_str(&text, line->renewed ? " of progress" : "");
    }
    fprintf(out, "%s expect %.*s", buffer, (int)line->condition.words.len,
            (const char *)line->condition.words.at);
}

static enum run_result result_of(const struct run_report *report, bool refused)
{
    return refused && report->result == RUN_GOOD && !report->interrupted ? RUN_INVALID
                                                                         : report->result;
}

static enum cli_colour result_colour(const struct run_report *report, bool refused)
{
    return run_is_failure(result_of(report, refused))               ? CLI_RED
           : report->interrupted || report->result == RUN_UNDECIDED ? CLI_YELLOW
                                                                    : CLI_GREEN;
}

static const char *result_word(const struct run_report *report, bool refused)
{
    switch (result_of(report, refused)) {
    case RUN_GOOD:
        return report->interrupted ? "interrupted"
               : report->inverted  ? "fails-as-it-must"
                                   : "holds";
    case RUN_VIOLATED:
        return "VIOLATED";
    case RUN_NO_PROGRESS:
        return "NO-PROGRESS";
    case RUN_UNDECIDED:
        return "UNDECIDED";
    case RUN_INVALID:
        return "INVALID";
    case RUN_DEFECT:
        return "DEFECT";
    }
    UNREACHABLE();
}

/* Point out two beginners' mistakes: expectations that were skipped because they refer to nothing,
 * and a run that ended before its responses could arrive. */
static void print_missed(FILE *out, const struct scenario *scenario,
                         const struct run_report *report)
{
    uint32_t skipped = 0;
    uint32_t open = 0;

    for (uint32_t i = 0; i < report->verdict_count; i++) {
        skipped += report->verdicts[i].mark == RUN_SKIPPED ? 1 : 0;
    }
    for (uint32_t i = 0; i < report->op_count; i++) {
        open += report->ops[i]->fate == GUEST_OP_OPEN ? 1 : 0;
    }
    if (skipped > 0) {
        fprintf(out, "  %sskipped%s     %u of %u expectations\n", cli_colour(out, CLI_YELLOW),
                cli_colour(out, CLI_PLAIN), skipped, report->verdict_count);
    }
    if (open > 0 && !report->found && report->verdict_count == 0 && scenario->run == NULL) {
        fprintf(out,
                "  no answer   to %u of %u operations: the run ended at the scenario's last line; "
                "add a line such as `run 5s` to extend it\n",
                open, report->op_count);
    }
}

/* The other checks that Byzantine nodes have broken, and what the guest's claim makes of it all. */
static void print_claim(FILE *out, const struct run_report *report)
{
    const struct run_claim *claim = &report->claim;
    char buffer[120];
    struct text text;

    for (uint32_t i = 0; i < report->violation_count; i++) {
        const struct sim_finding *also = &report->violations[i];

        if (!report->found || strcmp(also->check, report->finding.check) != 0) {
            fprintf(out, "  %salso violated%s %s at %llu.%06llu: %s\n", cli_colour(out, CLI_RED),
                    cli_colour(out, CLI_PLAIN), also->check, (llu)(also->at_us / 1000000),
                    (llu)(also->at_us % 1000000), also->why);
        }
    }
    if (report->lost || (claim->made && claim->faulty > 0 && report->result != RUN_INVALID)) {
        text_init(&text, buffer, sizeof(buffer));
        run_put_claim(claim, &text);
        fprintf(out, "  %s: %s\n",
                report->lost                    ? "expected loss"
                : report->harm != RUN_HARM_NONE ? "finding"
                : run_claim_is_exceeded(claim)  ? "beyond the claim"
                                                : "within the claim",
                buffer);
    }
}

static bool is_crash(const struct run_report *report)
{
    return report->finding.assertion && report->finding.check != NULL &&
           strcmp(report->finding.check, SIM_CHECK_CRASH) == 0;
}

void cli_report_verdicts(FILE *out, const struct scenario *scenario,
                         const struct run_report *report)
{
    for (uint32_t i = 0; i < report->verdict_count; i++) {
        const struct run_verdict *verdict = &report->verdicts[i];

        fprintf(out, "  %s%-11s%s", cli_colour(out, mark_colour(verdict->mark)),
                mark_word(verdict->mark), cli_colour(out, CLI_PLAIN));
        fprintf(out, " line %-3u ", verdict->line->number);
        print_head(out, verdict->line);
        if (verdict->mark == RUN_HELD || verdict->mark == RUN_SEEN || verdict->mark == RUN_FAILED) {
            fprintf(out, "  at %llu.%06llu", (llu)(verdict->at_us / 1000000),
                    (llu)(verdict->at_us % 1000000));
        }
        fprintf(out, "%s%s\n", verdict->why[0] != 0 ? ": " : "", verdict->why);
    }
    cli_report_warnings(out, report);
    if (report->found) {
        fprintf(out, "  %s%s%s %s at %llu.%06llu: %s\n", cli_colour(out, CLI_RED),
                report->result == RUN_INVALID ? "INVALID"
                : is_crash(report)            ? "DEFECT"
                : report->finding.assertion   ? "ASSERTION"
                                              : "VIOLATED",
                cli_colour(out, CLI_PLAIN),
                report->finding.check == NULL ? "" : report->finding.check,
                (llu)(report->finding.at_us / 1000000), (llu)(report->finding.at_us % 1000000),
                report->finding.why);
    }
    print_claim(out, report);
    if (report->result == RUN_UNDECIDED) {
        fprintf(out, "  %sUNDECIDED%s %s: %s\n", cli_colour(out, CLI_YELLOW),
                cli_colour(out, CLI_PLAIN), report->undecided.check, report->undecided.why);
    }
    if (report->untriggered > 0 && !report->found) {
        fprintf(out, "  never fired %u of the optional faults, whose triggers did not occur\n",
                report->untriggered);
    }
    print_missed(out, scenario, report);
    if (report->stuck_line != 0) {
        fprintf(out, "  %sunfinished%s  line %u: %s\n", cli_colour(out, CLI_YELLOW),
                cli_colour(out, CLI_PLAIN), report->stuck_line,
                report->stuck_why[0] != 0 ? report->stuck_why
                                          : "the awaited condition or event never occurred");
    }
    if (report->defect[0] != 0) {
        fprintf(out, "  %s: %s\n", scenario->file, report->defect);
    }
    if (scenario->must != NULL && !report->inverted && report->result != RUN_INVALID &&
        report->result != RUN_UNDECIDED) {
        fprintf(out, "  %sVIOLATED%s    line %-3u must fail %.*s: it did not\n",
                cli_colour(out, CLI_RED), cli_colour(out, CLI_PLAIN), scenario->must->number,
                (int)scenario->must->target.len, (const char *)scenario->must->target.at);
    }
}

void cli_report_closing(FILE *out, const char *name, const struct run_report *report,
                        uint64_t wall_us, bool refused)
{
    char seed[32] = "-";

    if (report->seed != 0) {
        snprintf(seed, sizeof(seed), "%llu", (llu)report->seed);
    }
    fprintf(out,
            "%s %s%s%s seed %s, %llu.%06llu s simulated, %llu events, %llu.%03llu ms, fingerprint "
            "%016llx\n",
            name, cli_colour(out, result_colour(report, refused)), result_word(report, refused),
            cli_colour(out, CLI_PLAIN), seed, (llu)(report->sim_us / 1000000),
            (llu)(report->sim_us % 1000000), (llu)report->counts.events, (llu)(wall_us / 1000),
            (llu)(wall_us % 1000), (llu)report->fingerprint);
}

void cli_report_seeds(FILE *out, const struct cli_seeds_result *result, bool refused)
{
    const char *name = result->name;
    const struct run_report word = {
        .result = result->worst, .interrupted = result->interrupted, .inverted = result->must_fail};
    uint64_t last = result->first + result->completed - 1;
    bool good = result->worst == RUN_GOOD && result->unseen == 0;

    if (result->unseen > 0 && result->worst == RUN_GOOD) {
        fprintf(out, "  %snot seen%s    line %u: the condition was not true with any seed\n",
                cli_colour(out, CLI_RED), cli_colour(out, CLI_PLAIN), result->unseen_line);
    }
    if (last < result->first) {
        fprintf(out, "%s interrupted before the first seed finished\n", name);
        return;
    }
    fprintf(out,
            "%s %s%s%s seeds %llu..%llu (%llu %s), %llu.%06llu s simulated, %llu events, "
            "%llu.%03llu ms, "
            "fingerprint %016llx\n",
            name, cli_colour(out, good ? result_colour(&word, refused) : CLI_RED),
            result->unseen > 0 && result->worst == RUN_GOOD ? "VIOLATED"
                                                            : result_word(&word, refused),
            cli_colour(out, CLI_PLAIN), (llu)result->first, (llu)last, (llu)result->failed,
            result->worst == RUN_UNDECIDED ? "undecided"
            : good && result->must_fail    ? "unexpected"
                                           : "failed",
            (llu)(result->sim_us / 1000000), (llu)(result->sim_us % 1000000),
            (llu)result->counts.events, (llu)(result->wall_us / 1000),
            (llu)(result->wall_us % 1000), (llu)result->fingerprint);
}

/* ---- JSON ---- */

static uint64_t per_second(uint64_t count, uint64_t wall_us)
{
    return wall_us == 0 ? 0 : count * 1000000 / wall_us;
}

static const struct run_verdict *first_failed(const struct run_report *report)
{
    for (uint32_t i = 0; i < report->verdict_count; i++) {
        if (report->verdicts[i].mark == RUN_FAILED) {
            return &report->verdicts[i];
        }
    }
    return NULL;
}

static void json_finding(struct json *json, const char *name, const struct run_report *report)
{
    const struct run_verdict *failed = first_failed(report);
    const char *kind = "expectation";
    struct span check = {0};
    const char *why = "";
    uint32_t line = 0;

    if (report->found) {
        kind = report->result == RUN_INVALID ? "invalid"
               : report->finding.assertion   ? "assertion"
                                             : "check";
        check = span_text(report->finding.check == NULL ? "" : report->finding.check);
        why = report->finding.why;
    } else if (report->result == RUN_UNDECIDED) {
        kind = "undecided";
        check = span_text(report->undecided.check);
        why = report->undecided.why;
    } else if (run_is_aborted(report->result)) {
        kind = report->result == RUN_DEFECT ? "defect" : "limit";
        check = span_text(report->defect);
    } else if (failed != NULL) {
        kind = report->result == RUN_NO_PROGRESS ? "progress" : kind;
        check = failed->line->condition.words;
        why = failed->why;
        line = failed->line->number;
    } else if (report->result == RUN_NO_PROGRESS) {
        kind = "progress";
        line = report->stuck_line;
        why = report->stuck_why;
    } else {
        check = span_text("must fail");
        why = "it did not";
    }
    json_put_map(json, NULL);
    json_put_str(json, "kind", kind);
    json_put_text(json, "check", check);
    json_put_u64(json, "seed", report->seed);
    json_put_str(json, "file", name);
    if (report->found) {
        json_put_seconds(json, "at", report->finding.at_us);
    }
    if (line != 0) {
        json_put_u64(json, "line", line);
    }
    if (why[0] != 0) {
        json_put_str(json, "why", why);
    }
    cli_story_json(json, report->story);
    json_map_end(json);
}

static void json_claim(struct json *json, const struct run_report *report)
{
    const struct run_claim *claim = &report->claim;

    if (!claim->made && claim->faulty == 0) {
        return;
    }
    json_put_map(json, "byzantine");
    json_put_u64(json, "servers", claim->servers);
    json_put_u64(json, "faulty", claim->faulty);
    if (claim->made) {
        json_put_u64(json, "tolerated", claim->tolerated);
    } else {
        json_put_null(json, "tolerated");
    }
    if (claim->power > 0) {
        json_put_u64(json, "power", claim->power);
        json_put_u64(json, "faulty_power", claim->faulty_power);
    }
    json_put_bool(json, "misbehaved", claim->misdeeds > 0);
    json_put_u64(json, "altered_messages", claim->delivered.altered);
    json_put_u64(json, "reused_messages", claim->delivered.reused);
    json_put_bool(json, "expected_loss", report->lost);
    if (claim->depth.reached) {
        json_put_i64(json, "highest_round", claim->depth.highest);
    }
    if (claim->decided.keys > 0) {
        json_put_u64(json, "decisions", claim->decided.keys);
        json_put_u64(json, "lone_decisions", claim->decided.lone);
    }
    json_put_list(json, "violations");
    for (uint32_t i = 0; i < report->violation_count; i++) {
        json_put_map(json, NULL);
        json_put_str(json, "check", report->violations[i].check);
        json_put_seconds(json, "at", report->violations[i].at_us);
        json_put_str(json, "why", report->violations[i].why);
        json_map_end(json);
    }
    json_list_end(json);
    json_map_end(json);
}

static void json_expectation(struct json *json, const struct run_verdict *verdict)
{
    json_put_map(json, NULL);
    json_put_u64(json, "line", verdict->line->number);
    json_put_str(json, "verdict", mark_word(verdict->mark));
    json_put_text(json, "condition", verdict->line->condition.words);
    json_put_seconds(json, "at", verdict->at_us);
    json_put_map(json, "evaluations");
    json_put_u64(json, "all", verdict->evaluations.all);
    json_put_u64(json, "late", verdict->evaluations.late);
    json_map_end(json);
    if (verdict->why[0] != 0) {
        json_put_str(json, "why", verdict->why);
    }
    json_map_end(json);
}

void cli_json_run(FILE *out, const struct scenario *scenario, const struct run_report *report,
                  uint64_t wall_us, bool refused)
{
    struct json json = json_begin_file(out);

    json_put_str(&json, "file", scenario->file);
    json_put_str(&json, "verdict", result_word(report, refused));
    json_put_i64(&json, "exit", result_of(report, refused));
    json_put_u64(&json, "seed", report->seed);
    json_put_u64(&json, "events", report->counts.events);
    json_put_u64(&json, "messages", report->counts.messages);
    json_put_seconds(&json, "sim_seconds", report->sim_us);
    json_put_seconds(&json, "wall_seconds", wall_us);
    json_put_u64(&json, "events_per_second", per_second(report->counts.events, wall_us));
    json_put_hex(&json, "fingerprint", report->fingerprint, 16);
    json_put_list(&json, "expectations");
    for (uint32_t i = 0; i < report->verdict_count; i++) {
        json_expectation(&json, &report->verdicts[i]);
    }
    json_list_end(&json);
    cli_json_warnings(&json, report);
    json_put_list(&json, "findings");
    if (report->found || report->result != RUN_GOOD) {
        json_finding(&json, scenario->file, report);
    }
    json_list_end(&json);
    json_claim(&json, report);
    cli_json_workload(&json, &report->workload);
    cli_assertions_json(&json, report->assertions);
    cli_evidence_json(&json, scenario->guest, &report->evidence);
    json_end_line(&json);
}

void cli_json_add_counts(struct cli_json_sum *sum, const struct run_report *report,
                         uint64_t wall_us)
{
    sum->seeds++;
    sum->events += report->counts.events;
    sum->messages += report->counts.messages;
    sum->sim_us += report->sim_us;
    sum->wall_us += wall_us;
}

void cli_json_add(struct cli_json_sum *sum, const char *name, const struct run_report *report,
                  uint64_t wall_us)
{
    struct json findings = json_entries(&sum->findings);

    cli_json_add_counts(sum, report, wall_us);
    if (report->result != RUN_GOOD) {
        json_finding(&findings, name, report);
    }
}

void cli_json_summary(FILE *out, const struct cli_json_sum *sum, bool interrupted)
{
    struct json json = json_begin_file(out);

    json_put_bool(&json, "summary", true);
    json_put_flag(&json, "interrupted", interrupted);
    json_put_u64(&json, "seeds", sum->seeds);
    json_put_u64(&json, "events", sum->events);
    json_put_u64(&json, "messages", sum->messages);
    json_put_seconds(&json, "sim_seconds", sum->sim_us);
    json_put_seconds(&json, "wall_seconds", sum->wall_us);
    json_put_u64(&json, "files", sum->files);
    json_put_u64(&json, "files_passed", sum->files_passed);
    json_put_u64(&json, "files_failed", sum->files_failed);
    json_put_u64(&json, "files_not_run", sum->files_not_run);
    json_put_list(&json, "fixes");
    json_put_raw(&json, NULL, bytes_span(&sum->fixes));
    json_list_end(&json);
    json_put_u64(&json, "events_per_second", per_second(sum->events, sum->wall_us));
    json_put_list(&json, "findings");
    json_put_raw(&json, NULL, bytes_span(&sum->findings));
    json_list_end(&json);
    if (sum->groups.len > 0) {
        json_put_list(&json, "groups");
        json_put_raw(&json, NULL, bytes_span(&sum->groups));
        json_list_end(&json);
    }
    json_put_list(&json, "probes");
    json_list_end(&json);
    json_end_line(&json);
}
