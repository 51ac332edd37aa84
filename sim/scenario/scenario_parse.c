#include "sim/scenario/scenario_in.h"

#include "base/ensure.h"
#include "sim/layers/layers.h"

#include <stdlib.h>

/* ---- which kind of line ---- */

static bool head_unknown(struct scn_parse *parse)
{
    const struct guest *guest = parse->scenario->guest;
    const struct scn_token *token = scn_peek(parse);
    struct nearest near;

    if (span_is(token->text, "expect")) {
        return scn_wrong(parse, token->column,
                         "expected a time qualifier first, as in `within 5s expect ...` or "
                         "`finally expect ...`, found ",
                         token->text);
    }
    if (scn_action_begins(parse)) {
        return scn_wrong(parse, token->column,
                         "expected a time before the action, as in `at +0s c1 ...`, found ",
                         token->text);
    }
    nearest_init(&near, scn_peek(parse)->text);
    for (uint32_t i = 0; i < scn_head_count; i++) {
        nearest_try(&near, scn_heads[i].name);
    }
    for (uint32_t i = 0; i < guest->setup_count; i++) {
        nearest_try(&near, guest->setups[i].name);
    }
    return scn_expected(parse, "a keyword such as at, when, on or within", &near);
}

bool scenario_guest_has_setup(const struct guest *guest, const char *word)
{
    for (uint32_t i = 0; i < guest->setup_count; i++) {
        if (strcmp(guest->setups[i].name, word) == 0) {
            return true;
        }
    }
    return false;
}

static bool head_find(struct scn_parse *parse)
{
    struct scn_line *line = parse->line;
    const struct guest *guest = parse->scenario->guest;
    const struct scn_token *token = scn_peek(parse);

    if (token == NULL) {
        line->kind = SCN_BLANK;
        return true;
    }
    if (line->indented) {
        line->kind = SCN_ACTION;
        return true;
    }
    for (uint32_t i = 0; token->kind == SCN_WORD && i < scn_head_count; i++) {
        if (span_is(token->text, scn_heads[i].name)) {
            line->kind = scn_heads[i].kind;
            parse->at++;
            return true;
        }
    }
    for (uint32_t i = 0; token->kind == SCN_WORD && i < guest->setup_count; i++) {
        if (span_is(token->text, guest->setups[i].name)) {
            line->kind = SCN_SETUP;
            line->setup = &guest->setups[i];
            parse->at++;
            return true;
        }
    }
    line->kind = SCN_WRONG;
    return head_unknown(parse);
}

static bool once(struct scn_parse *parse, const struct scn_line *before)
{
    if (before == NULL) {
        return true;
    }
    return scn_wrong(parse, 1, "a file can have only one line that begins with ",
                     parse->line->tokens[0].text);
}

static bool head_once(struct scn_parse *parse)
{
    const struct scenario *scenario = parse->scenario;

    switch (parse->line->kind) {
    case SCN_CLUSTER:
        return once(parse, scenario->cluster);
    case SCN_RUN:
        return once(parse, scenario->run);
    case SCN_FUZZ:
        return once(parse, scenario->fuzz);
    case SCN_MUST:
        return once(parse, scenario->must);
    case SCN_WARMUP:
        return once(parse, scenario->warmup);
    default:
        return true;
    }
}

static bool can_have_actions(enum scn_kind kind)
{
    return kind == SCN_AT || kind == SCN_WHEN || kind == SCN_ON || kind == SCN_WHENEVER ||
           kind == SCN_EVERY || kind == SCN_WITHIN;
}

/* Parse the line, which may end with `optional`. That word keeps its own meaning where the line
 * can use it, such as the data of a `create`. */
static bool parse_waivable(struct scn_parse *parse, bool (*body)(struct scn_parse *parse))
{
    struct scenario *scenario = parse->scenario;
    struct scn_line *line = parse->line;
    const struct scn_line unparsed = *line;
    const struct scn_token *last =
        line->token_count < 2 ? NULL : &line->tokens[line->token_count - 1];
    const uint32_t counts[] = {parse->at, scenario->problem_count, scenario->error_count,
                               scenario->measure_count};
    bool good = body(parse);

    if (good || last == NULL || last->kind != SCN_WORD || !span_is(last->text, "optional")) {
        return good;
    }
    parse->at = counts[0];
    scenario->problem_count = counts[1];
    scenario->error_count = counts[2];
    scenario->measure_count = counts[3];
    *line = unparsed;
    line->waived = true;
    line->token_count--;
    good = body(parse);
    line->token_count++;
    return good;
}

static void line_parse(struct scn_parse *parse, uint32_t index, uint32_t *head)
{
    struct scenario *scenario = parse->scenario;
    struct scn_line *line = &scenario->lines[index];

    parse->line = line;
    parse->at = 0;
    if (!head_find(parse) || !head_once(parse) || !parse_waivable(parse, scn_parse_body) ||
        !scn_each_allows(parse)) {
        line->kind = SCN_WRONG;
        return;
    }
    if (line->kind == SCN_ACTION) {
        line->parent = *head;
        line->waived = line->waived || (*head != SCN_NONE && scenario->lines[*head].waived);
        if (*head == SCN_NONE) {
            line->lost = true;
            scn_warn(parse, 1,
                     "this line has no effect: an indented action must follow a line such as `at`, "
                     "`when` or `on`",
                     (struct span){0});
        }
    } else if (line->kind != SCN_BLANK) {
        *head = can_have_actions(line->kind) ? index : SCN_NONE;
    }
}

/* ---- names that lines define, collected before any line is parsed ---- */

static void collect_as(struct scn_parse *parse, const struct scn_line *line)
{
    const struct scn_token *first = &line->tokens[0];
    bool op = line->indented || span_is(first->text, "at") || span_is(first->text, "every");

    for (uint32_t i = 1; i < line->token_count; i++) {
        if (line->tokens[i - 1].kind == SCN_WORD && span_is(line->tokens[i - 1].text, "as") &&
            line->tokens[i].kind == SCN_WORD && scn_name_shape(line->tokens[i].text)) {
            scn_name_add(parse, line->tokens[i].text, op ? SCN_NAME_OP : SCN_NAME_BOUND, 0);
        }
    }
}

static void collect_names(struct scn_parse *parse)
{
    struct scenario *scenario = parse->scenario;
    uint32_t clients = 0;

    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        parse->line = &scenario->lines[i];
        if (line->token_count == 0 || line->kind == SCN_WRONG) {
            continue;
        }
        if (!line->indented && span_is(line->tokens[0].text, "client")) {
            scn_add_line_clients(parse, &clients);
        } else {
            collect_as(parse, line);
        }
    }
    scn_add_clients(parse, clients);
    scn_add_twins(parse);
}

static bool server_names(struct scn_parse *parse)
{
    struct scenario *scenario = parse->scenario;
    const struct guest *guest = scenario->guest;
    struct guest_value *values = scn_get(parse, (guest->option_count + 1) * sizeof(*values));
    char name[32];

    if (values == NULL) {
        return false;
    }
    parse->options = values;
    scenario_cluster_values(scenario, values);
    parse->line = NULL;
    for (uint32_t i = 0; i < GUEST_PROCESS_MAX && guest->server_name(values, i, name); i++) {
        struct span copy = bump_copy(&scenario->bump, span_text(name));

        if (copy.len == 0) {
            parse->failed = true;
            return false;
        }
        scn_name_add(parse, copy, SCN_NAME_SERVER, i);
        scenario->server_count++;
    }
    return true;
}

/* Parse the cluster line first, wherever it is, since it determines the names of servers. */
static bool cluster_first(struct scn_parse *parse)
{
    struct scenario *scenario = parse->scenario;
    struct scn_line none = {.number = 1};
    struct scn_line *line = &none;

    for (uint32_t i = 0; i < scenario->line_count; i++) {
        if (!scenario->lines[i].indented && scenario->lines[i].token_count > 0 &&
            span_is(scenario->lines[i].tokens[0].text, "cluster")) {
            line = &scenario->lines[i];
            break;
        }
    }
    parse->line = line;
    parse->at = line == &none ? 0 : 1;
    if (!parse_waivable(parse, scn_parse_cluster)) {
        return false;
    }
    if (line == &none) {
        scenario->cluster = NULL;
    }
    return server_names(parse);
}

static void parse_with(struct scn_parse *parse, const struct guest *guest)
{
    struct scenario *scenario = parse->scenario;
    uint32_t head = SCN_NONE;

    guest = layers_select(guest, NULL);
    if (guest == NULL) {
        parse->failed = true;
        return;
    }
    scenario->guest = guest;
    if (!cluster_first(parse)) {
        return;
    }
    scn_each_mark(scenario);
    collect_names(parse);
    scenario->cluster = NULL;
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        if (scenario->lines[i].kind != SCN_WRONG) {
            line_parse(parse, i, &head);
        }
    }
    scn_warn_lines(parse);
}

/* ---- the file ---- */

/* Is KEY=VALUE among the first SCN_FILE_MAX bytes, after a space? */
static bool scn_has_option(struct span text, const char *option)
{
    size_t len = strlen(option);

    for (size_t at = 0; at + len < text.len && at <= SCN_FILE_MAX; at++) {
        if (text.at[at] == ' ' && memcmp(text.at + at + 1, option, len) == 0) {
            return true;
        }
    }
    return false;
}

bool scn_is_recording(struct span text)
{
    return scn_has_option(text, "door=yes");
}

/* True if a line ends at `at`. LF, CR and CRLF each end one line. */
static bool line_ends(struct span text, size_t at)
{
    return at == text.len || text.at[at] == '\n' ||
           (text.at[at] == '\r' && (at + 1 == text.len || text.at[at + 1] != '\n'));
}

static bool split_lines(struct scn_parse *parse, struct span text)
{
    struct scenario *scenario = parse->scenario;
    uint32_t count = 1;
    size_t start = 0;

    for (size_t i = 0; i < text.len; i++) {
        count += line_ends(text, i) ? 1 : 0;
    }
    if (count > SCN_LINES_MAX && !scn_is_recording(text)) {
        return scn_wrong(parse, 1, "the file is too long: the limit is 20000 lines",
                         (struct span){0});
    }
    scenario->lines = scn_get(parse, count * sizeof(*scenario->lines));
    scenario->names = scn_get(parse, SCN_NAMES_MAX * sizeof(*scenario->names));
    if (scenario->lines == NULL || scenario->names == NULL) {
        return false;
    }
    for (size_t i = 0; i <= text.len; i++) {
        struct scn_line *line;

        if (!line_ends(text, i)) {
            continue;
        }
        line = &scenario->lines[scenario->line_count++];
        *line = (struct scn_line){
            .number = scenario->line_count,
            .parent = SCN_NONE,
            .as = SCN_NONE,
            .name = SCN_NONE,
        };
        parse->line = line;
        if (!scn_lex(parse, span_make(text.at + start, i - start), line)) {
            line->kind = SCN_WRONG;
        }
        if (parse->binary) {
            return false;
        }
        start = i + 1;
    }
    return true;
}

/* Report an unknown protocol. There are few, so list them all. */
static bool guest_unknown(struct scn_parse *parse, const struct guest *const *guests,
                          uint32_t count, const struct nearest *near)
{
    char what[120];
    struct text text;

    text_init(&text, what, sizeof(what));
    text_str(&text, "the name of a protocol: ");
    for (uint32_t i = 0; i < count; i++) {
        text_str(&text, i == 0 ? "" : "|");
        text_str(&text, guests[i]->name);
    }
    return scn_expected(parse, what, near);
}

/* The guest named on the cluster line; NULL when there is no such line or it names none. */
static bool guest_named(struct scn_parse *parse, const struct guest *const *guests, uint32_t count,
                        const struct guest **found)
{
    struct scenario *scenario = parse->scenario;
    struct nearest near;

    *found = NULL;
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        struct scn_line *line = &scenario->lines[i];

        if (line->indented || line->token_count < 2 || !span_is(line->tokens[0].text, "cluster") ||
            line->tokens[1].kind != SCN_WORD) {
            continue;
        }
        nearest_init(&near, line->tokens[1].text);
        for (uint32_t j = 0; j < count; j++) {
            nearest_try(&near, guests[j]->name);
            if (span_is(line->tokens[1].text, guests[j]->name)) {
                *found = layers_select(guests[j], line);
                parse->failed = parse->failed || *found == NULL;
                return *found != NULL;
            }
        }
        parse->line = line;
        parse->at = 1;
        return guest_unknown(parse, guests, count, &near);
    }
    return true;
}

static enum err scenario_open(const char *file, struct scenario **scenario)
{
    struct scenario *made = calloc(1, sizeof(*made));

    if (made == NULL) {
        return ERR_MEMORY;
    }
    bump_init(&made->bump);
    made->file = file;
    *scenario = made;
    return ERR_OK;
}

static enum err parse_once(const struct scn_setting *setting, const char *file, struct span text,
                           struct scenario **scenario)
{
    const struct guest *const *guests = setting->guests;
    struct scn_parse parse = {0};
    const struct guest *named;
    struct span copy;
    enum err err = scenario_open(file, scenario);

    if (err != ERR_OK) {
        return err;
    }
    parse.scenario = *scenario;
    (*scenario)->guest = guests[0];
    (*scenario)->traits = setting->traits;
    if (scn_is_recording(text)) {
        (*scenario)->bump.mem.limit_bytes += (uint64_t)text.len * SCN_RECORDING_EXPANSION;
    }
    copy = bump_copy(&(*scenario)->bump, text);
    (*scenario)->text = copy;
    if (text.len > SCN_FILE_MAX && !scn_is_recording(text)) {
        scn_wrong(&parse, 1, "the file is too large: the limit is 1 MiB", (struct span){0});
    } else if (copy.at == NULL) {
        parse.failed = true;
    } else if (split_lines(&parse, copy) &&
               guest_named(&parse, guests, setting->guest_count, &named)) {
        parse_with(&parse, named == NULL ? guests[0] : named);
    }
    if (parse.failed) {
        scenario_drop(*scenario);
        *scenario = NULL;
        return ERR_MEMORY;
    }
    return (*scenario)->error_count == 0 ? ERR_OK : ERR_FORMAT;
}

bool scenario_names_guest(const struct scenario *scenario)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        if (!line->indented && line->token_count > 1 && span_is(line->tokens[0].text, "cluster") &&
            line->tokens[1].kind == SCN_WORD) {
            return true;
        }
    }
    return false;
}

enum err scenario_parse_in(const struct scn_setting *setting, const char *file, struct span text,
                           struct scenario **scenario)
{
    enum err err = parse_once(setting, file, text, scenario);

    if (err != ERR_FORMAT || scenario_names_guest(*scenario)) {
        return err;
    }
    /* No protocol is named: try whether the words of another guest fit. If none does, report the
     * problems for the guest that fits best. */
    for (uint32_t i = 1; i < setting->guest_count; i++) {
        struct scenario *other;

        err = parse_once(&(struct scn_setting){&setting->guests[i], 1, setting->traits}, file, text,
                         &other);
        if (err == ERR_OK) {
            scenario_drop(*scenario);
            *scenario = other;
            return ERR_OK;
        }
        if (err == ERR_MEMORY) {
            scenario_drop(*scenario);
            *scenario = NULL;
            return err;
        }
        if (other->error_count < (*scenario)->error_count) {
            struct scenario *worse = *scenario;

            *scenario = other;
            other = worse;
        }
        scenario_drop(other);
    }
    return ERR_FORMAT;
}

enum err scenario_parse(const char *file, struct span text, const struct guest *const *guests,
                        uint32_t guest_count, struct scenario **scenario)
{
    return scenario_parse_in(&(struct scn_setting){.guests = guests, .guest_count = guest_count},
                             file, text, scenario);
}

void scenario_drop(struct scenario *scenario)
{
    if (scenario == NULL) {
        return;
    }
    bump_drop(&scenario->bump);
    free(scenario);
}

void scenario_cluster_values(const struct scenario *scenario, struct guest_value *values)
{
    for (uint32_t i = 0; i < scenario->guest->option_count; i++) {
        const struct scn_arg *arg = &scenario->cluster_args[i];

        values[i] = (struct guest_value){.given = arg->given,
                                         .number = arg->number,
                                         .number_high = arg->number_high,
                                         .text = arg->text};
    }
}
