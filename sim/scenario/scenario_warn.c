#include "sim/scenario/scenario_in.h"

#include "base/ascii.h"

/* warns about valid words that refer to nothing in this file: a role that no process can have, a
 * node that no line creates, a server that does not exist. A condition on them is always or never
 * true, whatever the servers do. The line still runs unchanged. */

/* What an application does is known only when it runs. `sim fuzz` also adds its clients. */
static bool has_application(const struct scenario *scenario)
{
    if (scenario->traits.has_applications) {
        return true;
    }
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        for (uint32_t t = 0;
             scenario->lines[i].kind == SCN_CLIENT && t < scenario->lines[i].token_count; t++) {
            if (span_is(scenario->lines[i].tokens[t].key, "program")) {
                return true;
            }
        }
    }
    return false;
}

/* ---- roles ---- */

/* True if the run reports nothing when a role in this kind of line is empty. For actions and set-up
 * lines, the run reports that they had no effect. */
static bool stays_silent(enum scn_kind kind)
{
    return kind == SCN_BYZ || kind == SCN_ROUND || kind == SCN_WHEN || kind == SCN_ON ||
           kind == SCN_WHENEVER || (kind >= SCN_WITHIN && kind <= SCN_SOMETIMES);
}

/* The name of a `for each` line refers to one process at a time. */
static void warn_turn(struct scn_parse *parse, const struct scn_token *token, uint32_t name)
{
    const struct scenario *scenario = parse->scenario;
    uint32_t defined = scenario->names[name].line;

    if (scenario->names[name].kind == SCN_NAME_BOUND && defined > 0 &&
        scenario->lines[defined - 1].kind == SCN_EACH && parse->line->block == NULL &&
        (parse->line->kind == SCN_FINALLY || parse->line->kind == SCN_WITHIN)) {
        scn_warn(parse, token->column,
                 "this line is outside the `for each` block, so it tests only the last value of ",
                 token->text);
    }
}

void scn_warn_role(struct scn_parse *parse, const struct scn_token *token,
                   const struct scn_role *role)
{
    const struct scenario *scenario = parse->scenario;
    uint32_t clients = 0;
    uint32_t most = UINT32_MAX;
    struct span words = token->text;

    for (uint32_t i = 0; i < scenario->name_count; i++) {
        clients += scenario->names[i].kind == SCN_NAME_CLIENT ? 1 : 0;
    }
    clients = clients == 0 && has_application(scenario) ? GUEST_PROCESS_MAX : clients;
    if (role->kind == SCN_ROLE_NAME) {
        warn_turn(parse, token, role->index);
    }
    if (role->kind == SCN_ROLE_REST &&
        (parse->line->kind == SCN_ON || parse->line->kind == SCN_WHENEVER)) {
        most = 0; /* both sides take part in the event */
    } else if (role->kind == SCN_ROLE_CLIENTS) {
        most = clients;
    } else if (role->kind == SCN_ROLE_GUEST && scenario->guest->role_most != NULL) {
        most = scenario->guest->role_most(parse->options, clients, role->index);
    }
    if (most >= (role->number == 0 ? 1 : role->number) || !stays_silent(parse->line->kind)) {
        return;
    }
    if (role->number > 0) { /* its number is the next token */
        words.len = (size_t)(token[1].text.at + token[1].text.len - words.at);
    }
    scn_warn(parse, token->column, "this line tests nothing: no process can ever have the role ",
             words);
}

/* ---- states and codes ---- */

/* The word for guest->can_be; NULL if the role can be a server or a client. */
static const char *role_word(const struct scenario *scenario, const struct scn_role *role)
{
    enum scn_name_kind name =
        role->kind == SCN_ROLE_NAME ? scenario->names[role->index].kind : SCN_NAME_LOST;

    if (role->kind == SCN_ROLE_GUEST) {
        return scenario->guest->roles[role->index].name;
    }
    if (name == SCN_NAME_SERVER || role->kind == SCN_ROLE_ALL || role->kind == SCN_ROLE_REST ||
        role->kind == SCN_ROLE_HONEST) {
        return "all";
    }
    return name == SCN_NAME_CLIENT || role->kind == SCN_ROLE_CLIENTS ? "clients" : NULL;
}

static void warn_state(struct scn_parse *parse, const struct scn_condition *condition)
{
    static const char *const common[] = {"up", "down", "paused"};
    const struct guest *guest = parse->scenario->guest;
    const char *state = condition->index >= SCN_STATE_UP ? common[condition->index - SCN_STATE_UP]
                                                         : guest->states[condition->index].name;

    for (uint32_t i = 0; guest->can_be != NULL && i < condition->roles.count; i++) {
        const char *role = role_word(parse->scenario, &condition->roles.at[i]);

        if (role != NULL && !guest->can_be(role, state)) {
            scn_warn(parse, 1, "this line tests nothing: no process with that role can ever be ",
                     span_text(state));
            return;
        }
    }
}

static bool is_sentence(struct span text)
{
    return text.len > 0 && memchr(text.at, ' ', text.len) != NULL;
}

/* A sentence may be followed by a colon and a detail. */
static bool spells(struct span text, struct span code)
{
    const bool has_detail = is_sentence(code) && text.len > code.len && text.at[code.len] == ':';

    return span_equal(has_detail ? span_make(text.at, code.len) : text, code);
}

void scn_warn_text(struct scn_parse *parse, const struct scn_token *token,
                   const struct guest_trace_event *trace, const struct scn_test *test)
{
    const struct guest *guest = parse->scenario->guest;
    bool lists_such_texts = false;
    struct nearest near;
    const char *code;

    if (guest->trace_text_code == NULL) {
        return;
    }
    nearest_init(&near, test->text);
    for (uint32_t i = 0; (code = guest->trace_text_code(trace->kind, i)) != NULL; i++) {
        if (spells(test->text, span_text(code))) {
            return;
        }
        if (is_sentence(span_text(code)) == is_sentence(test->text)) {
            lists_such_texts = true;
            nearest_try(&near, code);
        }
    }
    if (lists_such_texts) {
        scn_warn_near(parse, token->column,
                      is_sentence(test->text)
                          ? "use a reason code, because no event has the sentence "
                          : "no event has the reason code ",
                      &near);
    }
}

/* ---- names that another line must create ---- */

/* True if this character can continue a name. */
static bool is_name_char(uint8_t c)
{
    return ascii_is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' ||
           c == '-' || c == '.' || c >= 0x80;
}

/* The offset of `name` as a whole word, or SIZE_MAX: "create /a/b; set /c" has /a and /a/b, but not
 * /a/ba. */
static size_t find(struct span text, struct span name)
{
    for (size_t at = 0; at + name.len <= text.len; at++) {
        if (memcmp(text.at + at, name.at, name.len) == 0 &&
            (at + name.len == text.len || !is_name_char(text.at[at + name.len]))) {
            return at;
        }
    }
    return SIZE_MAX;
}

/* True if a counter ($n, a sequential node) could supply the rest of the name. */
static bool counts_up_to(struct span text, struct span name)
{
    for (size_t at = 0; at < text.len; at++) {
        size_t same = 0;

        while (at + same < text.len && same < name.len && text.at[at + same] == name.at[same]) {
            same++;
        }
        if (same >= 2 && same < name.len && ascii_is_digit(name.at[same]) &&
            (at + same == text.len || !is_name_char(text.at[at + same]))) {
            return true;
        }
    }
    return false;
}

/* True if the line has the name split into parent and last part: /a/b as "register /a b". */
static bool has_parts(const struct scn_line *line, struct span name)
{
    size_t slash = name.len;
    bool above = false;
    bool last = false;

    while (slash > 0 && name.at[slash - 1] != '/') {
        slash--;
    }
    for (uint32_t i = 0; slash > 1 && i < line->token_count; i++) {
        above = above || span_equal(line->tokens[i].text, span_make(name.at, slash - 1));
        last =
            last || span_equal(line->tokens[i].text, span_make(name.at + slash, name.len - slash));
    }
    return above && last;
}

static bool begins_with_one(const char *beginnings, struct span name)
{
    while (beginnings != NULL && *beginnings != 0) {
        size_t len = strcspn(beginnings, "|");

        if (name.len >= len && memcmp(name.at, beginnings, len) == 0) {
            return true;
        }
        beginnings += len + (beginnings[len] == '|' ? 1 : 0);
    }
    return false;
}

/* True if a line that changes state mentions the name. */
static bool is_named(const struct scenario *scenario, struct span name)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];
        bool acts = line->action != NULL || line->kind == SCN_SETUP || line->kind == SCN_FILE ||
                    line->kind == SCN_BYZ;

        if (acts && has_parts(line, name)) {
            return true;
        }
        for (uint32_t t = 0; acts && t < line->token_count; t++) {
            if (find(line->tokens[t].text, name) != SIZE_MAX ||
                counts_up_to(line->tokens[t].text, name)) {
                return true;
            }
        }
    }
    return false;
}

/* ---- lists of processes in a text: "s1 s2 s4:observer" ---- */

/* The first name in the list that is not a process; empty if there is none. */
static struct span first_unknown_process(const struct scenario *scenario, struct span text)
{
    size_t start = 0;

    for (size_t at = 0; at <= text.len; at++) {
        struct span word = span_make(text.at + start, at - start);
        uint32_t name;

        if (at < text.len && (is_name_char(text.at[at]) || text.at[at] == '/')) {
            continue;
        }
        start = at + 1;
        if (word.len == 0 || word.at[0] < 'a' || word.at[0] > 'z' || !scn_name_shape(word)) {
            continue;
        }
        name = scn_name_find(scenario, word);
        if (name == SCN_NONE || scenario->names[name].kind == SCN_NAME_LOST) {
            return word;
        }
    }
    return (struct span){0};
}

/* ---- all parameters ---- */

/* The column of `word` in the line. */
static uint32_t column_of(const struct scn_line *line, struct span word)
{
    for (uint32_t i = 0; i < line->token_count; i++) {
        const struct scn_token *token = &line->tokens[i];
        size_t at = find(token->text, word);

        if (at != SIZE_MAX) {
            return token->column + (uint32_t)at +
                   (token->kind == SCN_KEYED ? (uint32_t)token->key.len + 1 : 0) +
                   (token->kind == SCN_QUOTED || token->quoted ? 1 : 0);
        }
    }
    return 1;
}

/* The znodes of `history tree=FILE` are not known here. */
static bool has_given_tree(const struct scenario *scenario)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        for (uint32_t t = 0; line->kind == SCN_SETUP && t < line->token_count; t++) {
            if (span_is(line->tokens[t].key, "tree")) {
                return true;
            }
        }
    }
    return false;
}

static void warn_unnamed(struct scn_parse *parse, struct span name)
{
    if (has_given_tree(parse->scenario)) {
        return;
    }
    if (has_application(parse->scenario)) {
        parse->line->unnamed = name;
    } else if (!parse->line->waived) {
        scn_warn(parse, column_of(parse->line, name),
                 "this line tests nothing: no action or set-up line mentions ", name);
    }
}

static void warn_args(struct scn_parse *parse, const struct guest_param *params, uint32_t count,
                      const struct scn_arg *args)
{
    const struct scenario *scenario = parse->scenario;

    for (uint32_t i = 0; args != NULL && i < count; i++) {
        struct span text = args[i].text;
        struct span unknown;

        if (!args[i].given) {
            continue;
        }
        if ((params[i].flags & GUEST_PATH) != 0 && (text.len == 0 || text.at[0] != '/')) {
            scn_warn(parse, column_of(parse->line, text), "a path must begin with a slash, found ",
                     text);
        } else if ((params[i].flags & GUEST_NAMED) != 0 &&
                   !begins_with_one(params[i].words, text) && !is_named(scenario, text)) {
            warn_unnamed(parse, text);
        }
        unknown = (params[i].flags & GUEST_PROCESSES) != 0 ? first_unknown_process(scenario, text)
                                                           : (struct span){0};
        if (unknown.len > 0) {
            scn_warn(parse, column_of(parse->line, unknown), "no process has the name ", unknown);
        }
    }
}

/* Warn about a line that begins after the end of the run. */
static void warn_time(struct scn_parse *parse)
{
    const struct scn_line *line = parse->line;
    const struct scn_line *run = parse->scenario->run;
    bool late = line->kind == SCN_AT ? !line->relative
                                     : line->kind == SCN_ALWAYS || line->kind == SCN_NEVER;

    if (run != NULL && run->kind == SCN_RUN && late && line->time_us > run->time_us) {
        scn_warn(parse, 1, "this line is never reached: the run ends after ", run->tokens[1].text);
    }
}

/* `drop` without a link needs a message to drop. */
static void warn_drop(struct scn_parse *parse)
{
    const struct scn_line *line = parse->line;
    const struct scn_action *action = line->action;
    const struct scn_pattern *event =
        line->kind == SCN_ACTION ? parse->scenario->lines[line->parent].pattern : NULL;

    if (action != NULL && action->fault != NULL && action->fault->fault == SCN_DROP &&
        action->group_count == 0 &&
        (event == NULL || (event->at != SIM_AT_SEND && event->at != SIM_AT_RECEIVE))) {
        scn_warn(parse, 1,
                 "this line drops no message: put `drop` below a `sends` or `receives` event, or "
                 "name a link and a rate",
                 (struct span){0});
    }
}

/* Only `every` and times= replace $n. Quoted data that is written once is as good with "$n" as with
 * a number, and random worlds use the same operations inside and outside `every`. */
static void warn_counter(struct scn_parse *parse)
{
    const struct scenario *scenario = parse->scenario;
    const struct scn_line *line = parse->line;
    bool below = line->kind == SCN_ACTION && line->parent != SCN_NONE;
    enum scn_kind head = below ? scenario->lines[line->parent].kind : line->kind;
    bool once = line->action != NULL && head != SCN_WHENEVER && line->block == NULL;

    if (line->action != NULL ? line->action->times > 0 || head == SCN_EVERY
                             : line->condition.words.len == 0) {
        return;
    }
    if (scenario->fuzz != NULL && scenario->fuzz->kind == SCN_FUZZ &&
        scenario->fuzz->args[SCN_FUZZ_TRIGGERS].number != 0) {
        return;
    }
    for (uint32_t i = 0; i < line->token_count; i++) {
        const struct scn_token *token = &line->tokens[i];

        if ((!once || token->kind == SCN_WORD) && find(token->text, span_text("$n")) != SIZE_MAX) {
            scn_warn(parse, token->column,
                     "only an action with `every` or times= replaces $n, so it stays in ",
                     token->text);
            return;
        }
    }
}

/* In ZooKeeper's conditions, such as `present /a at s1`, the role after `at` names servers. */
static void warn_place(struct scn_parse *parse, const struct guest_condition *condition)
{
    const struct scenario *scenario = parse->scenario;

    for (uint32_t i = 1; scenario->guest->can_be != NULL && i < condition->param_count; i++) {
        const struct scn_roles *roles = &parse->line->condition.args[i].roles;

        if (condition->params[i].kind != GUEST_ROLE ||
            strcmp(condition->params[i - 1].name, "at") != 0) {
            continue;
        }
        for (uint32_t r = 0; r < roles->count; r++) {
            const char *role = role_word(scenario, &roles->at[r]);

            if (role != NULL && strcmp(role, "clients") == 0) {
                scn_warn(parse, 1,
                         "this line tests nothing: the role after `at` must select only servers, "
                         "but it includes a client",
                         (struct span){0});
                return;
            }
        }
    }
}

void scn_warn_lines(struct scn_parse *parse)
{
    const struct scenario *scenario = parse->scenario;
    const struct guest *guest = scenario->guest;
    uint32_t sometimes = 0;

    for (uint32_t i = 0; i < scenario->line_count; i++) {
        struct scn_line *line = &scenario->lines[i];
        const struct guest_verb *verb = line->action == NULL ? NULL : line->action->verb;

        parse->line = line;
        if (line->kind == SCN_WRONG || line->lost) {
            continue;
        }
        scn_check_ranges(parse);
        warn_time(parse);
        warn_drop(parse);
        warn_counter(parse);
        if (line->kind == SCN_SOMETIMES && sometimes++ == SCN_SOMETIMES_MAX) {
            scn_warn(parse, 1,
                     "a range of seeds evaluates only the first 64 lines that begin with ",
                     line->tokens[0].text);
        }
        if (guest->service != NULL && line->kind == SCN_WITHIN &&
            line->condition.kind == SCN_IF_CHECKS && !line->condition.negated) {
            scn_warn(parse, 1,
                     "a check holds until it fails, so `within` does not wait; use `always "
                     "expect` for ",
                     line->condition.words);
        }
        if (line->condition.words.len > 0 && line->condition.kind == SCN_IF_STATE) {
            warn_state(parse, &line->condition);
        }
        if (line->condition.words.len > 0 && line->condition.kind == SCN_IF_GUEST) {
            const struct guest_condition *condition = &guest->conditions[line->condition.index];

            warn_args(parse, condition->params, condition->param_count, line->condition.args);
            warn_place(parse, condition);
        }
        if (verb != NULL) {
            warn_args(parse, verb->params, verb->param_count, line->action->args);
        }
    }
}
