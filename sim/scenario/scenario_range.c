#include "base/minmax.h"
#include "sim/scenario/date.h"
#include "sim/scenario/feature_list.h"
#include "sim/scenario/scenario_in.h"

/* Checks the values of faults and set-up lines after parsing. A value that the simulator cannot
 * run is an error. A value that it would ignore or change is a warning. */

#define LATENCY_MAX_US ((int64_t)UINT32_MAX) /* links and disks keep times in 32 bits */
#define MEMORY_MAX_MIB 1000000
#define FAULTS_MAX     100000 /* of one kind in a `fuzz` line */

/* The column of the token that the value came from. */
static uint32_t column_of(const struct scn_line *line, const struct scn_arg *arg)
{
    for (uint32_t i = 0; i < line->token_count; i++) {
        if (line->tokens[i].text.at == arg->text.at) {
            return line->tokens[i].column;
        }
    }
    return 1;
}

static bool is_outside(const struct scn_arg *arg, int64_t least, int64_t most)
{
    return arg->given && (arg->number < least || arg->number_high > most);
}

static void refuse_outside(struct scn_parse *parse, const struct scn_arg *arg, int64_t least,
                           int64_t most, const char *what)
{
    if (is_outside(arg, least, most)) {
        scn_wrong(parse, column_of(parse->line, arg), what, arg->text);
    }
}

static void warn_if(struct scn_parse *parse, bool wrong, const struct scn_arg *arg,
                    const char *what)
{
    if (wrong) {
        scn_warn(parse, column_of(parse->line, arg), what, arg->text);
    }
}

static void check_latency(struct scn_parse *parse, const struct scn_arg *given)
{
    /* The values belong to the parser until the scenario is finished. */
    struct scn_arg *arg = (struct scn_arg *)(uintptr_t)given;

    if (is_outside(arg, 0, LATENCY_MAX_US)) {
        warn_if(parse, true, arg, "a latency is at most 4294s, which is used instead of ");
        arg->number = MIN(arg->number, LATENCY_MAX_US);
        arg->number_high = LATENCY_MAX_US;
    }
}

static void check_firewall(struct scn_parse *parse, const struct scn_arg *args)
{
    const struct scn_arg *trickle = &args[SCN_FIREWALL_TRICKLE];

    refuse_outside(parse, &args[SCN_FIREWALL_PORT], 1, UINT16_MAX,
                   "a port is from 1 to 65535, found ");
    refuse_outside(parse, trickle, 1, UINT32_MAX, "trickle= is from 1 to 4294967295, found ");
    if (trickle->given && args[SCN_FIREWALL_REFUSE].given) {
        scn_wrong(parse, column_of(parse->line, trickle),
                  "a refused connection carries nothing, so remove `refuse` or the trickle of ",
                  trickle->text);
    }
}

static void check_count(struct scn_parse *parse, const struct scn_arg *arg, int64_t least)
{
    warn_if(parse, is_outside(arg, least, UINT32_MAX), arg,
            least == 0 ? "this value is ignored unless it is from 0 to 4294967295, found "
                       : "this value is ignored unless it is from 1 to 4294967295, found ");
}

static void check_drift(struct scn_parse *parse, const struct scn_arg *arg)
{
    refuse_outside(parse, arg, -500000, 1000000,
                   "expected a clock rate from -50% to +100%, found ");
}

/* "0.5" has no unit, and is read as 0ppm. */
static void check_rates(struct scn_parse *parse, const struct guest_param *params, uint32_t count,
                        const struct scn_arg *args)
{
    for (uint32_t i = 0; i < count; i++) {
        bool rate = params[i].kind == GUEST_RATE || params[i].kind == GUEST_SLOPE;
        struct span text = args[i].text;

        if (rate && args[i].given && args[i].number == 0 && text.len > 2) {
            warn_if(parse, text.at[text.len - 1] != '%' && text.at[text.len - 1] != 'm', &args[i],
                    "a rate without a unit is read as 0; write a rate such as 50% instead of ");
        }
    }
}

static void check_place(struct scn_parse *parse, const struct scn_arg *args)
{
    const struct scn_arg *byte = &args[SCN_PLACE_BYTE];
    const struct scn_arg *at = &args[SCN_PLACE_AT];
    bool record = args[SCN_PLACE_RECORD].given;

    warn_if(parse, byte->given && record, byte, "record= takes precedence over the offset ");
    warn_if(parse, at->given && (record || byte->given), at,
            "another option of this line takes precedence over the position ");
}

/* Only a single error can be late. */
static void check_late_error(struct scn_parse *parse, const struct scn_arg *late, bool is_single)
{
    if (late->given && !is_single) {
        scn_wrong(parse, column_of(parse->line, late),
                  "late= needs nth=, and does not work with `short`; found ", late->text);
    }
    check_latency(parse, late);
}

static void check_fault(struct scn_parse *parse, const struct scn_action *action)
{
    const struct scn_arg *args = action->args;

    check_rates(parse, action->fault->params, action->fault->param_count, args);
    if (action->fault->param_count > 0 && strcmp(action->fault->params[0].name, "FILE") == 0) {
        refuse_outside(parse, &args[action->fault->param_count - 1], 1, UINT32_MAX,
                       "expected the number of a file from 1 to 4294967295, found ");
    }
    switch (action->fault->fault) {
    case SCN_DELAY:
    case SCN_SLOW:
        check_latency(parse, &args[0]);
        return;
    case SCN_LATE:
    case SCN_DUP:
        check_latency(parse, &args[SCN_STRAGGLERS_BY]);
        return;
    case SCN_LOOKUP:
        check_latency(parse, &args[SCN_LOOKUP_TIME]);
        check_count(parse, &args[SCN_LOOKUP_DEAD], 0);
        return;
    case SCN_STALL_THREADS:
        check_latency(parse, &args[SCN_STALL_TIME]);
        return;
    case SCN_EIO:
    case SCN_FAIL_FSYNC:
        check_late_error(parse, &args[1], args[0].given);
        return;
    case SCN_FULL:
        check_late_error(parse, &args[2], args[0].given && !args[1].given);
        return;
    case SCN_NARROW:
    case SCN_HANDSHAKE:
        check_count(parse, &args[0], 1);
        return;
    case SCN_FIREWALL:
        check_firewall(parse, args);
        return;
    case SCN_DRIFT:
        check_drift(parse, &args[0]);
        return;
    case SCN_STARVE:
        check_count(parse, &args[SCN_STARVE_NTH], 1);
        check_count(parse, &args[SCN_STARVE_LEFT], 0);
        return;
    case SCN_CRASH:
        warn_if(parse,
                args[SCN_CRASH_DISK].given && args[SCN_CRASH_KIND].given &&
                    args[SCN_CRASH_KIND].number == 0,
                &args[SCN_CRASH_KIND], "disk= implies a power loss, and takes precedence over ");
        return;
    case SCN_BLANK_OUT:
        check_count(parse, &args[SCN_PLACE_BYTES], 1);
        check_place(parse, args);
        return;
    case SCN_ROT:
    case SCN_SHORTEN:
        check_place(parse, args);
        return;
    default:
        return;
    }
}

static void check_fuzz(struct scn_parse *parse, const struct scn_arg *args)
{
    static const enum scn_fuzz_param counts[] = {SCN_FUZZ_CRASH, SCN_FUZZ_CUT, SCN_FUZZ_PAUSE,
                                                 SCN_FUZZ_BREAK};

    check_rates(parse, scn_fuzz_params, SCN_FUZZ_PARAMS, args);
    for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++) {
        refuse_outside(parse, &args[counts[i]], 0, FAULTS_MAX,
                       "expected a number of faults from 0 to 100000, found ");
    }
    refuse_outside(parse, &args[SCN_FUZZ_DRIFT], 0, 500000,
                   "expected a drift of at most 50%, found ");
    warn_if(parse, is_outside(&args[SCN_FUZZ_SEEDS], 1, INT64_MAX), &args[SCN_FUZZ_SEEDS],
            "no seed is run, because the first seed must be at least 1, found ");
    check_latency(parse, &args[SCN_FUZZ_DELAY]);
    check_latency(parse, &args[SCN_FUZZ_SYNC]);
}

/* A `link`, `disk` or `clock` line. */
static void check_settings(struct scn_parse *parse, const struct guest_param *params,
                           uint32_t count)
{
    const struct scn_arg *args = parse->line->args;
    bool any = false;

    check_rates(parse, params, count, args);
    for (uint32_t i = 0; i < count; i++) {
        any = any || args[i].given;
        if (params[i].kind == GUEST_TIME || params[i].kind == GUEST_TIMES) {
            check_latency(parse, &args[i]);
        } else if (params[i].kind == GUEST_SLOPE) {
            check_drift(parse, &args[i]);
        } else if (params[i].kind == GUEST_NUMBER) {
            check_count(parse, &args[i], 0);
        }
    }
    if (!any) {
        scn_warn(parse, 1, "this line has no effect: it has no name=value option",
                 (struct span){0});
    }
}

/* The runner takes 0 to mean that no time was given. */
static void check_zero_times(struct scn_parse *parse)
{
    const struct scn_line *line = parse->line;

    for (uint32_t i = 1; i < line->token_count; i++) {
        const struct scn_token *token = &line->tokens[i];

        if (token->is_time && token->time_us == 0 && token->kind == SCN_WORD &&
            (line->kind == SCN_RUN || span_is(token[-1].text, "until"))) {
            scn_warn(parse, token->column, "a time of 0 is ignored after ", token[-1].text);
        }
    }
}

static void check_date(struct scn_parse *parse)
{
    const struct scn_arg *date = &parse->scenario->common_args[SCN_CLUSTER_DATE];

    if (date->given && date_read(date->text) == 0) {
        scn_wrong(parse, column_of(parse->line, date), DATE_EXPECTED, date->text);
    }
}

static void check_features(struct scn_parse *parse)
{
    const struct scn_arg *features = &parse->scenario->common_args[SCN_CLUSTER_FEATURES];
    struct feature_list list;
    const char *wrong = features->given ? feature_list_read(features->text, &list) : NULL;

    if (wrong != NULL) {
        scn_wrong(parse, column_of(parse->line, features), wrong, features->text);
    }
}

void scn_check_ranges(struct scn_parse *parse)
{
    const struct scn_line *line = parse->line;
    const struct scn_arg *memory = &parse->scenario->common_args[SCN_CLUSTER_MEMORY];

    check_zero_times(parse);
    if (line->action != NULL && line->action->fault != NULL) {
        check_fault(parse, line->action);
    }
    switch (line->kind) {
    case SCN_CLUSTER:
        refuse_outside(parse, memory, 0, MEMORY_MAX_MIB,
                       "expected a memory limit from 1 to 1000000 MiB, found ");
        warn_if(parse, memory->given && memory->number == 0, memory,
                "the default limit is used instead of ");
        check_features(parse);
        check_date(parse);
        return;
    case SCN_LINK:
        check_settings(parse, scn_link_params, SCN_LINK_PARAMS);
        return;
    case SCN_DISK:
        check_settings(parse, scn_disk_params, SCN_DISK_PARAMS);
        return;
    case SCN_CLOCK:
        check_settings(parse, scn_clock_params, SCN_CLOCK_PARAMS);
        return;
    case SCN_BUGGIFY:
        check_rates(parse, scn_buggify_params, 1, line->args);
        return;
    case SCN_FUZZ:
        check_fuzz(parse, line->args);
        return;
    default:
        return;
    }
}
