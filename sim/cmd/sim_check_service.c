#include "sim/cmd/sim_check_service.h"
#include "base/encoding.h"
#include "command/files.h"
#include "command/gnuplot.h"
#include "command/json.h"
#include "sim/cmd/commands.h"
#include "sim/cmd/strict.h"
#include "sim/history/history.h"
#include "sim/load/guests.h"
#include "sim/load/options.h"
#include "sim/report/plot_file.h"
#include "sim/support/bump.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

/* sim_check_service.c - `sim check` for the histories of services, and for protocols that check
 * their own histories (guest->judge). */

#define JUDGE_BYTES_MAX (UINT64_C(4) << 30)
#define OVERLAPS_ENOUGH 5u

static_assert(HISTORY_BUDGET_DEFAULT == 20000000, "the help of --steps names the default");

/* ---- services ---- */

struct judged {
    const char *path;
    struct mem_heap heap;
    struct bytes converted;
    struct span text; /* in UTF-8 */
    struct history_ops history;
    struct history_result result;
    uint32_t outcomes[HISTORY_OUTCOME_COUNT];
    uint64_t wall_us;
    struct bytes initial; /* a value for --initial that removes the violation; may be empty */
};

static bool take_level(struct cli_check *judge, const char *name)
{
    char buffer[200];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    judge->has_level = isolation_parse_level(span_text(name), &judge->level, &why);
    if (!judge->has_level) {
        cli_error("--isolation", buffer);
    }
    return judge->has_level;
}

bool cli_check_option(struct cli_check *judge, const char *name, const char *value)
{
    if (strcmp(name, "json") == 0) {
        judge->json = true;
    } else if (strcmp(name, "strict") == 0 || strcmp(name, "no-strict") == 0) {
        judge->strict = strcmp(name, "strict") == 0;
    } else if (strcmp(name, "export") == 0) {
        judge->export = value;
    } else if (strcmp(name, "plot") == 0) {
        judge->plot = value;
        return cli_plot_name(value);
    } else if (strcmp(name, "initial") == 0) {
        judge->initial = value[0] == 0 ? "\"\"" : value;
    } else if (strcmp(name, "isolation") == 0) {
        return take_level(judge, value);
    } else if (strcmp(name, "steps") == 0) {
        return cli_number("steps", value, 1, UINT64_MAX / 4, &judge->steps);
    } else {
        cli_error("sim check", "this option applies only to ZooKeeper histories");
        return false;
    }
    return true;
}

bool cli_check_ready(const struct cli_check *judge, uint32_t count)
{
    if (count == 0) {
        cli_error("sim check", "expected a HISTORY (see --help)");
        return false;
    }
    if (judge->export != NULL && count > 1) {
        cli_error("--export", "this option writes a single history; specify one HISTORY");
        return false;
    }
    if (judge->export != NULL && strcmp(judge->export, "-") == 0) {
        cli_error("--export", "the verdict goes to standard output; specify a file name");
        return false;
    }
    if (judge->plot != NULL && count > 1) {
        cli_error("--plot", "this option draws a single history; specify one HISTORY");
        return false;
    }
    return (judge->export == NULL || cli_can_write(judge->export)) &&
           (judge->plot == NULL || cli_plot_ready(judge->plot));
}

static enum history_look judge_look(struct span text)
{
    struct mem_heap heap;

    mem_heap_init(&heap, JUDGE_BYTES_MAX);
    return history_look_at(text, &heap.mem);
}

bool cli_is_service_history(struct span text)
{
    return judge_look(text) != HISTORY_LOOK_OTHER;
}

static bool has_registers(const struct history_ops *history)
{
    return history->named && history->service == HISTORY_KV && !history->mutex;
}

static const char *kind_of(const struct history_ops *history)
{
    return history->mutex ? "mutex" : history_service_name(history->service);
}

void cli_history_error(const char *path, enum err err, const struct history_problem *problem)
{
    if (err == ERR_FORMAT) {
        fprintf(cli_message(), "%s:%u:%u: %s\n", path, problem->line, problem->column,
                problem->why);
    } else {
        fprintf(cli_message(),
                "%s:%u: the history is too long: the limits are 4 GiB of memory and 100 million "
                "operations\n",
                path, problem->line);
    }
}

/* This and the next print an error on failure. Call judged_drop in either case. */
static bool judged_open(struct judged *judged, const char *path, struct span text)
{
    enum err err;

    *judged = (struct judged){.path = path, .text = text};
    mem_heap_init(&judged->heap, JUDGE_BYTES_MAX);
    bytes_init(&judged->converted, &judged->heap.mem);
    bytes_init(&judged->initial, &judged->heap.mem);
    history_ops_init(&judged->history, &judged->heap.mem, HISTORY_KV);
    err = encoding_plain(&judged->text, &judged->converted);
    if (err == ERR_FORMAT) {
        cli_error(path, "the file " ENCODING_WHY);
    } else if (err != ERR_OK) {
        cli_history_error(path, err, &(struct history_problem){.line = 1});
    }
    return err == ERR_OK;
}

static bool judged_read(struct judged *judged, const char *initial)
{
    struct history_problem problem;
    const enum err err = history_read(&judged->history, &judged->heap.mem, judged->text,
                                      span_text(initial == NULL ? "" : initial), &problem);

    if (err != ERR_OK) {
        cli_history_error(judged->path, err, &problem);
    }
    if (err == ERR_OK && initial != NULL && !has_registers(&judged->history)) {
        cli_error(judged->path, "--initial applies only to the registers of a history from Jepsen");
        return false;
    }
    return err == ERR_OK;
}

static void judged_drop(struct judged *judged)
{
    history_ops_drop(&judged->history);
    bytes_drop(&judged->converted);
    bytes_drop(&judged->initial);
}

static bool is_edn(const char *path)
{
    return strlen(path) >= 4 && strcmp(path + strlen(path) - 4, ".edn") == 0;
}

static bool judged_export(struct judged *judged, const char *path)
{
    struct bytes out;
    bool good;

    if (judged->history.named) {
        cli_error("--export", "this option converts JSON lines, but the history is in EDN or "
                              "another of Jepsen's formats");
        return false;
    }
    bytes_init(&out, &judged->heap.mem);
    if (is_edn(path)) {
        history_write_edn(&judged->history, &out);
    } else {
        history_write_header(&judged->history, &out);
        for (uint32_t event = 0; event < judged->history.event_count; event++) {
            history_write_event(&judged->history, event, &out);
        }
    }
    if (out.failed) {
        cli_error(path, "out of memory");
    }
    good = !out.failed && cli_write(path, bytes_span(&out));
    bytes_drop(&out);
    return good;
}

bool cli_history_finish(const char *path)
{
    struct judged judged;
    struct cli_text text;
    struct stat status;
    bool good = true;

    if (!is_edn(path) || stat(path, &status) != 0 || !S_ISREG(status.st_mode)) {
        return true;
    }
    if (!cli_read(path, &text)) {
        cli_error(path, "the file has JSON lines; convert them with `sim check --export OUT.edn`");
        return false;
    }
    if (judge_look(span_make(text.at, text.len)) == HISTORY_LOOK_HEADER) {
        good = judged_open(&judged, path, span_make(text.at, text.len)) &&
               judged_read(&judged, NULL) && judged_export(&judged, path);
        judged_drop(&judged);
    } else if (text.len < 2 || memcmp(text.at, "{:", 2) != 0) { /* it may be EDN already */
        cli_error(path, "note: only the history of a service can be written as EDN; this file has "
                        "the protocol's own format");
    }
    free(text.at);
    return good;
}

static uint32_t judged_line(const struct judged *judged, uint32_t op)
{
    return judged->history.ops[op].invoked_line;
}

/* A history does not say how its registers begin. Try the value that the violation is about. */
static void judged_try_initial(struct judged *judged, uint64_t steps)
{
    const struct history_op *op = &judged->history.ops[judged->result.op];
    int64_t value = op->outcome == HISTORY_OK ? op->result : op->value;
    struct span name = history_name(&judged->history, (uint32_t)value);
    struct history_result result = {.verdict = HISTORY_UNDECIDED};
    struct history_problem problem;
    struct history_ops other;

    if (value == 0 || name.len > HISTORY_NAME_BYTES_MAX) {
        return;
    }
    if (name.at[0] == '"') {
        json_quote(&judged->initial, span_make(name.at + 1, name.len - 1));
    } else {
        bytes_raw(&judged->initial, name.at, name.len);
    }
    if (history_read(&other, &judged->heap.mem, judged->text, bytes_span(&judged->initial),
                     &problem) == ERR_OK) {
        history_check(&other, &judged->heap.mem, steps, &result);
    }
    history_ops_drop(&other);
    if (result.verdict == HISTORY_UNDECIDED ||
        (result.verdict == HISTORY_VIOLATED && result.event <= judged->result.event)) {
        bytes_clear(&judged->initial);
    }
}

static void judged_print_advice(const struct judged *judged)
{
    char value[8 * HISTORY_NAME_BYTES_MAX];
    char word[sizeof(value)];
    struct text text;

    if (judged->initial.len > 0) {
        text_init(&text, value, sizeof(value));
        text_span(&text, bytes_span(&judged->initial));
        text_init(&text, word, sizeof(word));
        cli_shell_word(&text, value);
        printf("  This is no violation if the register starts with that value. If so, add "
               "--initial %s.\n",
               word);
    } else if (judged->history.named && judged->history.service != HISTORY_KV) {
        printf("  Jepsen's checker for a %s demands less than linearizability, and may accept this "
               "history.\n",
               kind_of(&judged->history));
    }
}

static void judged_print(const struct judged *judged)
{
    static const enum cli_colour colours[] = {[HISTORY_HOLDS] = CLI_GREEN,
                                              [HISTORY_VIOLATED] = CLI_RED,
                                              [HISTORY_UNDECIDED] = CLI_YELLOW};
    const struct history_result *result = &judged->result;
    char buffer[HISTORY_WORDS_BYTES];
    struct text words;

    if (result->verdict == HISTORY_VIOLATED) {
        printf("%s:%u: %slinearizable%s: %s\n", judged->path,
               judged->history.ops[result->op].completed_line, cli_colour(stdout, CLI_RED),
               cli_colour(stdout, CLI_PLAIN), result->why);
        for (uint32_t i = 0; i < result->conflict_count; i++) {
            text_init(&words, buffer, sizeof(buffer));
            history_describe_op(&judged->history, result->conflict[i], &words);
            printf("  line %u: %s\n", judged_line(judged, result->conflict[i]), buffer);
        }
        if (!result->earliest) {
            printf("  The checker could not rule out a violation in an earlier line.\n");
        }
        judged_print_advice(judged);
    } else if (result->verdict == HISTORY_UNDECIDED) {
        text_init(&words, buffer, sizeof(buffer));
        history_describe(&judged->history, result, &words);
        printf("%s: %s; %s\n", judged->path, buffer,
               result->out_of_memory ? "record a shorter history"
                                     : "raise the limit with --steps N");
    }
    printf("%s %s%s%s %s, %u operation%s (%u ok, %u failed, %u unknown), %" PRIu64
           " steps, %" PRIu64 ".%03" PRIu64 " ms\n",
           judged->path, cli_colour(stdout, colours[result->verdict]),
           history_verdict_name(result->verdict), cli_colour(stdout, CLI_PLAIN),
           kind_of(&judged->history), judged->history.op_count,
           cli_plural(judged->history.op_count), judged->outcomes[HISTORY_OK],
           judged->outcomes[HISTORY_FAILED], judged->outcomes[HISTORY_UNKNOWN], result->steps,
           judged->wall_us / 1000, judged->wall_us % 1000);
}

static void judged_put_finding(struct json *json, const struct judged *judged)
{
    const struct history_result *result = &judged->result;

    json_put_map(json, NULL);
    json_put_str(json, "file", judged->path);
    json_put_u64(json, "line", judged->history.ops[result->op].completed_line);
    json_put_str(json, "check", "linearizable");
    json_put_str(json, "anomaly", result->anomaly);
    json_put_u64(json, "time_us", result->moment_us);
    json_put_bool(json, "earliest", result->earliest);
    json_put_str(json, "why", result->why);
    if (judged->initial.len > 0) {
        json_put_text(json, "initial", bytes_span(&judged->initial));
    }
    json_put_list(json, "conflict");
    for (uint32_t i = 0; i < result->conflict_count; i++) {
        json_put_u64(json, NULL, judged_line(judged, result->conflict[i]));
    }
    json_list_end(json);
    json_map_end(json);
}

static void judged_print_json(const struct judged *judged)
{
    const struct history_result *result = &judged->result;
    struct json json = json_begin_file(stdout);

    json_put_str(&json, "verdict", history_verdict_name(result->verdict));
    json_put_str(&json, "file", judged->path);
    json_put_str(&json, "service", kind_of(&judged->history));
    json_put_u64(&json, "operations", judged->history.op_count);
    json_put_u64(&json, "ok", judged->outcomes[HISTORY_OK]);
    json_put_u64(&json, "failed", judged->outcomes[HISTORY_FAILED]);
    json_put_u64(&json, "unknown", judged->outcomes[HISTORY_UNKNOWN]);
    json_put_u64(&json, "steps", result->steps);
    json_put_seconds(&json, "wall_seconds", judged->wall_us);
    if (result->verdict == HISTORY_UNDECIDED) {
        json_put_str(&json, "out_of", result->out_of_memory ? "memory" : "steps");
    }
    json_put_list(&json, "findings");
    if (result->verdict == HISTORY_VIOLATED) {
        judged_put_finding(&json, judged);
    }
    json_list_end(&json);
    json_end_line(&json);
}

/* The history of a recorder that has written all invocations first allows the operations in any
 * order. A few operations may really overlap. */
static bool lacks_order(const struct history_ops *history)
{
    return history->op_count >= OVERLAPS_ENOUGH &&
           history->ops[history->op_count - 1].invoked == history->op_count - 1;
}

static int judged_check(struct judged *judged, const struct cli_check *judge)
{
    static const int codes[] = {[HISTORY_HOLDS] = CLI_OK,
                                [HISTORY_VIOLATED] = CLI_VIOLATED,
                                [HISTORY_UNDECIDED] = CLI_UNDECIDED};
    const struct history_ops *history = &judged->history;
    uint64_t steps = judge->steps == 0 ? HISTORY_BUDGET_DEFAULT : judge->steps;
    uint64_t start_us = cli_wall_us();
    bool testable = false;

    for (uint32_t i = 0; i < history->op_count; i++) {
        uint32_t members = history_members_in(history, history->ops[i].function);

        judged->outcomes[history->ops[i].outcome]++;
        testable = testable || (history->ops[i].outcome == HISTORY_OK &&
                                (members & (HISTORY_HAS_RESULT | HISTORY_HAS_VALUES)) != 0);
    }
    if (!testable && history->named && !judge->strict) { /* Jepsen calls such a history valid */
        cli_error(judged->path, "warning: no operation in the history returned a result");
    } else if (!testable) {
        cli_error(judged->path,
                  "nothing was checked: no operation in the history returned a result");
        return CLI_USAGE;
    }
    history_check(history, &judged->heap.mem, steps, &judged->result);
    judged->wall_us = cli_wall_us() - start_us;
    if (judged->result.verdict == HISTORY_HOLDS && lacks_order(history)) {
        cli_error(judged->path, "warning: all operations overlap, so their order was not checked; "
                                "record each event when it happens, or add --no-strict");
        if (judge->strict) {
            return CLI_USAGE;
        }
    }
    if (judged->result.verdict == HISTORY_VIOLATED && has_registers(history) &&
        judge->initial == NULL) {
        judged_try_initial(judged, steps);
    }
    (judge->json ? judged_print_json : judged_print)(judged);
    fflush(stdout);
    if (judge->plot != NULL && judged->result.verdict != HISTORY_VIOLATED) {
        cli_error(judge->plot, CLI_CHECK_NO_PLOT);
    } else if (judge->plot != NULL && !cli_plot_history(judge->plot, history, &judged->result)) {
        return CLI_USAGE;
    }
    return codes[judged->result.verdict];
}

static int judged_run(struct judged *judged, const struct cli_check *judge)
{
    if (isolation_is_history(judged->text)) {
        return cli_check_txn(judge, judged->path, judged->text, &judged->heap.mem);
    }
    if (!judged_read(judged, judge->initial)) {
        return CLI_USAGE;
    }
    if (judge->has_level) {
        cli_error(judged->path, CLI_CHECK_NO_TXN);
        return CLI_USAGE;
    }
    return judge->export == NULL || judged_export(judged, judge->export)
               ? judged_check(judged, judge)
               : CLI_USAGE;
}

int cli_check_service(const struct cli_check *judge, const char *path, struct span text)
{
    struct judged judged;
    const int result = judged_open(&judged, path, text) ? judged_run(&judged, judge) : CLI_USAGE;

    judged_drop(&judged);
    return result;
}

/* ---- protocols with their own checker ---- */

struct judging {
    const char *file;
    uint32_t found;
};

static void found(void *context, uint32_t line, const char *check, struct span why)
{
    struct judging *judging = context;

    judging->found++;
    printf("%s:%u: %s%s%s: %.*s\n", judging->file, line, cli_colour(stdout, CLI_RED), check,
           cli_colour(stdout, CLI_PLAIN), (int)why.len, (const char *)why.at);
}

static int judge_own(const struct guest *guest, const char *path, struct cli_text text)
{
    struct judging judging = {.file = path};
    struct guest_history history = {.found = found, .context = &judging};
    struct bump bump;
    enum err err;

    history.lines = span_make(text.at, text.len);
    if (text.len >= 3 && memcmp(text.at, "\xef\xbb\xbf", 3) == 0) { /* a byte order mark */
        history.lines = span_make(text.at + 3, text.len - 3);
    }
    if (text_trim(history.lines).len == 0) {
        cli_error(path, "nothing was checked: the history is empty");
        return CLI_USAGE;
    }
    bump_init(&bump);
    history.mem = &bump.mem;
    err = guest->judge(&history);
    if (err == ERR_OK && bump.mem.refused > 0) { /* the check may have given up silently */
        err = ERR_MEMORY;
    }
    bump_drop(&bump);
    if (err != ERR_OK) {
        cli_error(path,
                  err == ERR_FORMAT ? "not a client history of this protocol" : err_text(err));
        return CLI_USAGE;
    }
    printf("%s %s\n", path, judging.found == 0 ? "holds" : "VIOLATED");
    return judging.found == 0 ? CLI_OK : CLI_VIOLATED;
}

static int judge_file(const struct cli_check *judge, const char *path)
{
    uint32_t count;
    const struct guest *guest = cli_guests(&count)[0];
    struct cli_text text;
    enum history_look look;
    int result = CLI_USAGE;

    if (!cli_read(path, &text)) {
        return CLI_USAGE;
    }
    /* A protocol's own format may resemble that of a service. */
    look = judge_look(span_make(text.at, text.len));
    if (look == HISTORY_LOOK_HEADER || (look == HISTORY_LOOK_SIMILAR && guest->judge == NULL)) {
        result = cli_check_service(judge, path, span_make(text.at, text.len));
    } else if (guest->judge == NULL) {
        fprintf(cli_message(),
                "%s: this protocol cannot check client histories: its struct guest has no `judge` "
                "function, and %s is not the history of a service\n",
                guest->name, path);
    } else if (judge->has_level) {
        cli_error(path, CLI_CHECK_NO_TXN);
    } else if (judge->json || judge->steps != 0 || judge->export != NULL || judge->plot != NULL ||
               judge->initial != NULL) {
        cli_error(
            path,
            "--initial, --json, --steps, --plot and --export do not apply to a history in the "
            "protocol's own format");
    } else {
        result = judge_own(guest, path, text);
    }
    free(text.at);
    return result;
}

static int sim_judge_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    struct cli_check judge = {.strict = true};
    char **paths = calloc((size_t)argc + 1, sizeof(char *));
    uint32_t count = 0;
    const char *value;
    int result = CLI_OK;
    int option;

    if (paths == NULL) {
        cli_error(command->name, "out of memory");
        return CLI_USAGE;
    }
    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_WORD) {
            paths[count++] = argv[parse.at - 1];
        } else if (option < 0 || !cli_check_option(&judge, command->options[option].name, value)) {
            free(paths);
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        }
    }
    if (!cli_check_ready(&judge, count)) {
        free(paths);
        return CLI_USAGE;
    }
    for (uint32_t i = 0; i < count; i++) {
        result = cli_worse(result, judge_file(&judge, paths[i]));
    }
    free(paths);
    return result;
}

static const struct cli_option judge_options[] = {
    CLI_CHECK_JSON,    CLI_CHECK_STEPS,     CLI_CHECK_EXPORT, CLI_CHECK_PLOT,
    CLI_CHECK_INITIAL, CLI_CHECK_ISOLATION, STRICT_OPTION,    NO_STRICT_OPTION};

const struct cli_command cli_sim_check_service = {
    .name = "sim check",
    .usage = "sim check HISTORY...",
    .summary = "Checks a recorded client history against the protocol's guarantees.\n"
               "`run --history` records a HISTORY. The history of a service must be linearizable.\n"
               "Exit code: 0 all guarantees hold, 1 a guarantee is violated, 2 the file is not a "
               "valid history,\n"
               "5 the checker could not decide.",
    CLI_OPTIONS(judge_options),
    .shared = &cli_guest_options,
    .run = sim_judge_main,
};
