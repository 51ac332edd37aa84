/* scenario_measure.c - parses and explains conditions over the workload:
 *
 *     MEASURE COMPARISON BOUND [of OP|ROLE] [from TIME] [until TIME] */
#include "sim/scenario/measure.h"
#include "sim/scenario/scenario_in.h"

#include "base/array.h"
#include "base/quantity.h"

static const struct {
    const char *sign, *words;
    uint32_t accepts;
} comparisons[] = {
    {"<=", "at most", SCN_BELOW | SCN_AT_BOUND},
    {"<", "less than", SCN_BELOW},
    {"==", "exactly", SCN_AT_BOUND},
    {"!=", "not", SCN_BELOW | SCN_ABOVE},
    {">", "more than", SCN_ABOVE},
    {">=", "at least", SCN_AT_BOUND | SCN_ABOVE},
};

uint32_t scn_elected_state(const struct guest *guest)
{
    const char *name = guest->elected == NULL ? "leading" : guest->elected;

    for (uint32_t i = 0; i < guest->state_count; i++) {
        if (strcmp(guest->states[i].name, name) == 0) {
            return i;
        }
    }
    return SCN_NONE;
}

bool scn_measures_throughput(const struct scenario *scenario)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_measure *measure = scenario->lines[i].condition.measure;

        if (measure != NULL && measure->kind == SCN_MEASURE_THROUGHPUT) {
            return true;
        }
    }
    return false;
}

/* A guest may use the same word for a condition, check, role or server of its own, and keeps it. */
static bool guest_uses(const struct scenario *scenario, struct span word)
{
    const struct guest *guest = scenario->guest;
    bool uses = scn_name_find(scenario, word) != SCN_NONE;

    for (uint32_t i = 0; i < guest->condition_count; i++) {
        uses = uses || span_is(word, guest->conditions[i].name);
    }
    for (uint32_t i = 0; i < guest->check_count; i++) {
        uses = uses || span_is(word, guest->checks[i].name);
    }
    for (uint32_t i = 0; i < guest->role_count; i++) {
        uses = uses || span_is(word, guest->roles[i].name);
    }
    return uses;
}

bool scn_measure_begins(const struct scn_parse *parse)
{
    const struct scn_token *token = scn_peek(parse);

    return token->kind == SCN_WORD && nearest_index(SCN_MEASURE_WORDS, token->text) != SCN_NONE &&
           !guest_uses(parse->scenario, token->text);
}

/* "p99.9" or "max" in ppm; 0 if the word is neither. */
static uint32_t read_rank(struct span word)
{
    char buffer[12];
    struct text text;
    int64_t ppm;

    if (span_is(word, "max")) {
        return SCN_WHOLE_PPM;
    }
    if (word.len < 2 || word.at[0] != 'p') {
        return 0;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_span(&text, span_make(word.at + 1, word.len - 1));
    text_char(&text, '%');
    return quantity_read_rate(span_make(text.at, text.len), false, &ppm) ? (uint32_t)ppm : 0;
}

static bool parse_rank(struct scn_parse *parse, struct scn_measure *measure)
{
    const struct scn_token *token = scn_peek(parse);

    measure->rank_ppm = token == NULL || token->kind != SCN_WORD ? 0 : read_rank(token->text);
    if (measure->rank_ppm == 0) {
        return scn_expected(parse, "a percentile such as p50, p99 or p99.9, or max", NULL);
    }
    parse->at++;
    measure->rank_words = scn_words(parse, parse->at - 1, parse->at);
    return true;
}

static bool parse_comparison(struct scn_parse *parse, struct scn_measure *measure)
{
    for (uint32_t i = 0; i < ARRAY_COUNT(comparisons); i++) {
        if (scn_take_word(parse, comparisons[i].sign) ||
            scn_take_sign(parse, comparisons[i].sign)) {
            measure->accepts = comparisons[i].accepts;
            return true;
        }
    }
    return scn_expected(parse, "one of <=, <, ==, !=, > and >=, with a space on each side", NULL);
}

static bool parse_amount(struct scn_parse *parse, struct scn_measure *measure)
{
    const struct scn_token *token = scn_peek(parse);
    struct span word = token == NULL || token->kind != SCN_WORD ? span_text("?") : token->text;
    bool counts = measure->kind == SCN_MEASURE_ELECTIONS;
    uint8_t last = word.at[word.len - 1];
    int64_t value = -1;

    measure->share = !counts && (last == '%' || last == 'm');
    if (!(measure->share ? quantity_read_rate(word, false, &value)
                         : scn_read_number(word, &value)) ||
        value < 0) {
        return scn_expected(parse,
                            counts ? "a number of elections"
                                   : "a share such as 0.5%, or a number of operations",
                            NULL);
    }
    measure->bound = (uint64_t)value;
    parse->at++;
    return true;
}

/* "900/s" or "900" */
static bool parse_per_second(struct scn_parse *parse, struct scn_measure *measure)
{
    const struct scn_token *token = scn_peek(parse);
    struct span word = token == NULL || token->kind != SCN_WORD ? span_text("?") : token->text;

    word.len -= word.len > 2 && memcmp(word.at + word.len - 2, "/s", 2) == 0 ? 2 : 0;
    if (text_parse_u64(word, &measure->bound) != ERR_OK || measure->bound > UINT32_MAX) {
        return scn_expected(parse, "a whole number of operations per second, such as 900/s", NULL);
    }
    parse->at++;
    return true;
}

/* No value is below 0 and no share is above 100%, so such a bound can decide the result. */
static void warn_bound(struct scn_parse *parse, const struct scn_measure *measure)
{
    uint32_t possible = SCN_AT_BOUND | (measure->bound == 0 ? 0 : SCN_BELOW) |
                        (measure->share && measure->bound == SCN_WHOLE_PPM ? 0 : SCN_ABOVE);
    uint32_t accepted = possible & measure->accepts;

    if (accepted == 0 || accepted == possible) {
        scn_warn(parse, parse->line->tokens[parse->at - 1].column,
                 "this line tests nothing: every value gives the same result with the bound ",
                 measure->bound_words);
    }
}

static bool parse_bound(struct scn_parse *parse, struct scn_measure *measure)
{
    bool time = measure->kind == SCN_MEASURE_GAP || measure->kind == SCN_MEASURE_LATENCY;

    if (!(time                                      ? scn_parse_time(parse, &measure->bound)
          : measure->kind == SCN_MEASURE_THROUGHPUT ? parse_per_second(parse, measure)
                                                    : parse_amount(parse, measure))) {
        return false;
    }
    measure->bound_words = scn_words(parse, parse->at - 1, parse->at);
    warn_bound(parse, measure);
    return true;
}

/* An operation must be selected in the same way when it begins and when it ends. */
static bool is_fixed(const struct scenario *scenario, const struct scn_role *role)
{
    if (role->kind == SCN_ROLE_NAME) {
        return scenario->names[role->index].kind == SCN_NAME_CLIENT ||
               scenario->names[role->index].kind == SCN_NAME_SERVER;
    }
    return role->kind == SCN_ROLE_CLIENTS || role->kind == SCN_ROLE_ALL;
}

static bool parse_of(struct scn_parse *parse, struct scn_measure *measure)
{
    static const char what[] = "the name of an operation or of a client that this file defines, "
                               "such as w1, c1 or {c1, c2}";
    const struct scenario *scenario = parse->scenario;
    const struct scn_token *token = scn_peek(parse);
    uint32_t name = token == NULL ? SCN_NONE : scn_name_find(scenario, token->text);
    uint32_t start = parse->at;

    if (token == NULL || (name == SCN_NONE && scn_name_shape(token->text))) {
        return scn_expected(parse, what, NULL);
    }
    if (name != SCN_NONE && scenario->names[name].kind == SCN_NAME_OP) {
        measure->name = name;
        parse->at++;
    } else if (!scn_parse_roles(parse, &measure->roles)) {
        return false;
    }
    measure->of_words = scn_words(parse, start, parse->at);
    for (uint32_t i = 0; i < measure->roles.count; i++) {
        if (!is_fixed(scenario, &measure->roles.at[i])) {
            parse->at = start;
            return scn_expected(parse, what, NULL);
        }
    }
    return true;
}

static bool parse_selection(struct scn_parse *parse, struct scn_measure *measure)
{
    if (measure->kind == SCN_MEASURE_ELECTIONS && scn_at_word(parse, "of")) {
        return scn_expected(parse,
                            "from, until or the end of the line: elections are counted for "
                            "the whole cluster",
                            NULL);
    }
    if ((scn_take_word(parse, "of") && !parse_of(parse, measure)) ||
        (scn_take_word(parse, "from") && !scn_parse_time(parse, &measure->from_us)) ||
        (scn_take_word(parse, "until") && !scn_parse_time(parse, &measure->until_us))) {
        return false;
    }
    if (measure->until_us <= measure->from_us) {
        parse->at--;
        return scn_expected(parse, "a time after the start of the measurement", NULL);
    }
    return true;
}

bool scn_parse_measure(struct scn_parse *parse, struct scn_condition *condition)
{
    const struct scn_token *token = scn_peek(parse);
    struct scn_measure *measure = scn_get(parse, sizeof(*measure));

    if (measure == NULL) {
        return false;
    }
    *measure = (struct scn_measure){
        .kind = (enum scn_measure_kind)nearest_index(SCN_MEASURE_WORDS, token->text),
        .index = parse->scenario->measure_count++,
        .name = SCN_NONE,
        .until_us = UINT64_MAX,
    };
    condition->kind = SCN_IF_MEASURE;
    condition->measure = measure;
    if (measure->kind == SCN_MEASURE_ELECTIONS &&
        scn_elected_state(parse->scenario->guest) == SCN_NONE) {
        return scn_wrong(parse, token->column,
                         "elections cannot be counted, because there is no state `leading` in the "
                         "protocol ",
                         span_text(parse->scenario->guest->name));
    }
    parse->at++;
    return (measure->kind != SCN_MEASURE_LATENCY || parse_rank(parse, measure)) &&
           parse_comparison(parse, measure) && parse_bound(parse, measure) &&
           parse_selection(parse, measure);
}

/* ---- `sim explain` ---- */

static void explain_subject(const struct scn_measure *measure, struct text *text)
{
    const char *amount = measure->share ? "share" : "number";

    switch (measure->kind) {
    case SCN_MEASURE_GAP:
        text_str(text, "the longest time without an acknowledged write");
        return;
    case SCN_MEASURE_LATENCY:
        text_str(text, "the ");
        text_span(text, measure->rank_words);
        text_str(text, " latency of the operations");
        return;
    case SCN_MEASURE_ERRORS:
        text_format(text, "the %s of failed or unknown operations", amount);
        return;
    case SCN_MEASURE_FAILED:
        text_format(text, "the %s of failed operations", amount);
        return;
    case SCN_MEASURE_UNKNOWN:
        text_format(text, "the %s of operations with an unknown outcome", amount);
        return;
    case SCN_MEASURE_ELECTIONS:
        text_str(text, "the number of elections");
        return;
    case SCN_MEASURE_THROUGHPUT:
        text_str(text, "the rate of acknowledged operations");
        return;
    }
}

void scn_explain_measure(const struct scn_measure *measure, struct text *text)
{
    explain_subject(measure, text);
    if (measure->of_words.len > 0) {
        text_str(text, measure->name == SCN_NONE ? " of " : " named ");
        text_span(text, measure->of_words);
    }
    if (measure->from_us > 0) {
        text_str(text, " from ");
        scenario_print_time(text, (int64_t)measure->from_us);
    }
    if (measure->until_us != UINT64_MAX) {
        text_str(text, " until ");
        scenario_print_time(text, (int64_t)measure->until_us);
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(comparisons); i++) {
        if (comparisons[i].accepts == measure->accepts) {
            text_format(text, " is %s ", comparisons[i].words);
        }
    }
    text_span(text, measure->bound_words);
}
