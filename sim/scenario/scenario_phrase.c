#include "sim/byzantine.h"
#include "sim/scenario/measure.h"
#include "sim/scenario/scenario_in.h"

/* ---- roles ---- */

static const struct guest_role *role_find(const struct guest *guest, struct span word,
                                          uint32_t *index)
{
    for (uint32_t i = 0; i < guest->role_count; i++) {
        if (span_is(word, guest->roles[i].name)) {
            *index = i;
            return &guest->roles[i];
        }
    }
    return NULL;
}

static bool role_unknown(struct scn_parse *parse, struct span word)
{
    const struct scenario *scenario = parse->scenario;
    struct nearest near;

    if (span_is(word, "honest")) {
        return scn_expected(parse,
                            "another role, because `honest` needs a protocol that declares "
                            "`tolerates` (see docs/byzantine/faults.md)",
                            NULL);
    }
    nearest_init(&near, word);
    if (guest_has_claim(scenario->guest)) {
        nearest_try(&near, "honest");
    }
    for (uint32_t i = 0; i < scn_role_word_count; i++) {
        nearest_try(&near, scn_role_words[i].name);
    }
    for (uint32_t i = 0; i < scenario->guest->role_count; i++) {
        nearest_try(&near, scenario->guest->roles[i].name);
    }
    for (uint32_t i = 0; i < scenario->name_count; i++) {
        if (scenario->names[i].kind != SCN_NAME_LOST && scenario->names[i].kind != SCN_NAME_OP) {
            nearest_try_span(&near, scenario->names[i].text);
        }
    }
    return scn_expected(parse, "a role such as leader, all or s1", &near);
}

/* A name that no line defines: the line does nothing, and gets a warning. */
static void name_lost(struct scn_parse *parse, const struct scn_token *token)
{
    const struct scenario *scenario = parse->scenario;
    struct nearest near;

    nearest_init(&near, token->text);
    for (uint32_t i = 0; i < scenario->name_count; i++) {
        if (scenario->names[i].kind != SCN_NAME_LOST) {
            nearest_try_span(&near, scenario->names[i].text);
        }
    }
    parse->line->lost = true;
    scn_warn_near(parse, token->column, "this line has no effect: no line defines the name ",
                  &near);
}

static bool role_term(struct scn_parse *parse, struct scn_role *role)
{
    const struct scn_token *token;
    uint32_t name;

    scn_take_word(parse, "client");
    token = scn_peek(parse);
    if (token == NULL || token->kind != SCN_WORD) {
        return scn_expected(parse, "a role such as leader, all or s1", NULL);
    }
    *role = (struct scn_role){.kind = SCN_ROLE_NAME};
    name = scn_name_find(parse->scenario, token->text);
    for (uint32_t i = 0; name == SCN_NONE && i < scn_role_word_count; i++) {
        if (span_is(token->text, scn_role_words[i].name)) {
            role->kind = scn_role_words[i].kind;
            parse->at++;
            return true;
        }
    }
    if (name == SCN_NONE) {
        const struct guest_role *found =
            role_find(parse->scenario->guest, token->text, &role->index);

        if (found != NULL) {
            const struct scn_token *next;
            int64_t number;

            role->kind = SCN_ROLE_GUEST;
            parse->at++;
            next = scn_peek(parse);
            if (found->indexed && next != NULL && next->kind == SCN_WORD &&
                scn_read_number(next->text, &number) && number > 0 && number <= GUEST_PROCESS_MAX) {
                role->number = (uint32_t)number;
                parse->at++;
            }
            return true;
        }
        if (span_is(token->text, "honest") && guest_has_claim(parse->scenario->guest)) {
            role->kind = SCN_ROLE_HONEST;
            parse->at++;
            return true;
        }
        if (!scn_name_shape(token->text) && !scn_is_twin_name(parse->scenario, token->text)) {
            return role_unknown(parse, token->text);
        }
        name = scn_name_add(parse, token->text, SCN_NAME_LOST, 0);
        if (name == SCN_NONE) {
            return scn_expected(parse, "at most 1024 names in a file", NULL);
        }
    }
    if (parse->scenario->names[name].kind == SCN_NAME_OP) {
        return scn_expected(parse, "a process, not an operation", NULL);
    }
    if (parse->scenario->names[name].kind == SCN_NAME_LOST) {
        name_lost(parse, token);
    }
    role->index = name;
    parse->at++;
    return true;
}

bool scn_parse_roles(struct scn_parse *parse, struct scn_roles *roles)
{
    struct scn_role terms[SCN_ROLES_MAX];
    struct scn_role *kept;
    uint32_t count = 0;

    if (scn_take_sign(parse, "{")) {
        do {
            if (count == SCN_ROLES_MAX) {
                return scn_expected(parse, "at most 32 roles", NULL);
            }
            if (!role_term(parse, &terms[count])) {
                return false;
            }
            count++;
        } while (scn_take_sign(parse, ","));
        if (!scn_take_sign(parse, "}")) {
            return scn_expected(parse, "a comma or the closing brace", NULL);
        }
    } else {
        const struct scn_token *token = scn_peek(parse);

        if (!role_term(parse, &terms[0])) {
            return false;
        }
        scn_warn_role(parse, token, &terms[0]);
        count = 1;
    }
    kept = scn_get(parse, count * sizeof(*kept));
    if (kept == NULL) {
        return false;
    }
    memcpy(kept, terms, count * sizeof(*kept));
    *roles = (struct scn_roles){.at = kept, .count = count};
    return true;
}

bool scn_parse_link(struct scn_parse *parse, struct scn_roles *from, struct scn_roles *to,
                    enum scn_link_form *form)
{
    if (!scn_parse_roles(parse, from)) {
        return false;
    }
    if (scn_take_sign(parse, "->")) {
        *form = SCN_LINK_ONE_WAY;
    } else if (scn_take_sign(parse, "<->")) {
        *form = SCN_LINK_BOTH;
    } else {
        return scn_expected(parse, "-> or <->", NULL);
    }
    return scn_parse_roles(parse, to);
}

/* ---- names ---- */

bool scn_parse_as(struct scn_parse *parse, enum scn_name_kind kind, uint32_t *name)
{
    const struct scn_token *token;

    *name = SCN_NONE;
    if (!scn_take_word(parse, "as")) {
        return true;
    }
    token = scn_peek(parse);
    if (token == NULL || token->kind != SCN_WORD || !scn_name_shape(token->text)) {
        return scn_expected(parse, "a name that begins with a capital letter or ends in a digit",
                            NULL);
    }
    *name = scn_name_find(parse->scenario, token->text);
    if (*name == SCN_NONE) {
        *name = scn_name_add(parse, token->text, kind, 0);
    }
    if (*name == SCN_NONE) {
        return scn_expected(parse, "at most 1024 names in a file", NULL);
    }
    if (parse->scenario->names[*name].kind != kind) {
        return scn_expected(parse, "a name that is not already in use", NULL);
    }
    parse->at++;
    return true;
}

bool scn_parse_op(struct scn_parse *parse, uint32_t *name)
{
    const struct scn_token *token = scn_peek(parse);
    struct scenario *scenario = parse->scenario;
    struct nearest near;

    if (token == NULL || token->kind != SCN_WORD || !scn_name_shape(token->text)) {
        nearest_init(&near, token == NULL ? (struct span){0} : token->text);
        for (uint32_t i = 0; i < scenario->name_count; i++) {
            if (scenario->names[i].kind == SCN_NAME_OP) {
                nearest_try_span(&near, scenario->names[i].text);
            }
        }
        return scn_expected(parse, "the name of an operation such as w1", &near);
    }
    *name = scn_name_find(scenario, token->text);
    if (*name == SCN_NONE) {
        *name = scn_name_add(parse, token->text, SCN_NAME_LOST, 0);
    }
    if (*name == SCN_NONE) {
        return scn_expected(parse, "at most 1024 names in a file", NULL);
    }
    if (scenario->names[*name].kind == SCN_NAME_LOST) {
        name_lost(parse, token);
    } else if (scenario->names[*name].kind != SCN_NAME_OP) {
        return scn_expected(parse, "the name of an operation, not of a process", NULL);
    }
    parse->at++;
    return true;
}

/* ---- conditions ---- */

#define FATE_WORDS "open|acknowledged|failed|unknown|over"

static bool condition_fate(struct scn_parse *parse, struct scn_condition *condition)
{
    const struct scn_token *token = scn_peek(parse);
    struct nearest near;
    uint32_t choice = token == NULL ? SCN_NONE : nearest_index(FATE_WORDS, token->text);

    if (choice == SCN_NONE) {
        nearest_init(&near, token == NULL ? (struct span){0} : token->text);
        nearest_try_words(&near, FATE_WORDS);
        return scn_expected(parse, "acknowledged, failed, unknown, open or over", &near);
    }
    condition->kind = SCN_IF_FATE;
    condition->index = choice == 4 ? SCN_FATE_OVER : choice;
    parse->at++;
    return true;
}

/* Report an unknown state. Common mistakes are "leader is ready" for "leader ready", and "leader is
 * s2" for ==. */
static bool state_unknown(struct scn_parse *parse, const struct nearest *near)
{
    const struct guest *guest = parse->scenario->guest;
    const struct scn_token *token = scn_peek(parse);
    const struct scn_token *role = parse->at < 2 ? NULL : &parse->line->tokens[parse->at - 2];
    uint32_t index;
    bool process = token != NULL && (scn_name_find(parse->scenario, token->text) != SCN_NONE ||
                                     role_find(guest, token->text, &index) != NULL);

    for (uint32_t i = 0; token != NULL && role != NULL && i < guest->condition_count; i++) {
        const struct guest_condition *found = &guest->conditions[i];

        if (span_is(role->text, found->name) && found->param_count > 0 &&
            found->params[0].kind == GUEST_CHOICE &&
            nearest_index(found->params[0].words, token->text) != SCN_NONE) {
            char what[100];
            struct text text;

            text_init(&text, what, sizeof(what));
            text_str(&text, "expected `");
            text_span(&text, role->text);
            text_char(&text, ' ');
            text_span(&text, token->text);
            text_str(&text, "`, without the word ");
            return scn_wrong(parse, token[-1].column, what, token[-1].text);
        }
    }
    return scn_expected(parse,
                        process ? "a state (use == to compare two processes)"
                                : "up, down, paused or a state of the protocol",
                        near);
}

static bool condition_state(struct scn_parse *parse, struct scn_condition *condition)
{
    const struct guest *guest = parse->scenario->guest;
    const struct scn_token *token = scn_peek(parse);
    struct nearest near;

    condition->kind = SCN_IF_STATE;
    nearest_init(&near, token == NULL ? (struct span){0} : token->text);
    nearest_try_words(&near, "up|down|paused");
    condition->index = token == NULL ? SCN_NONE : nearest_index("up|down|paused", token->text);
    if (condition->index != SCN_NONE) {
        condition->index += SCN_STATE_UP;
        parse->at++;
        return true;
    }
    for (uint32_t i = 0; token != NULL && i < guest->state_count; i++) {
        nearest_try(&near, guest->states[i].name);
        if (span_is(token->text, guest->states[i].name)) {
            condition->index = i;
            parse->at++;
            return true;
        }
    }
    return state_unknown(parse, &near);
}

/* ROLE is STATE, ROLE == ROLE, ROLE != ROLE, OP is FATE */
static bool condition_compare(struct scn_parse *parse, struct scn_condition *condition)
{
    const struct scn_token *token = scn_peek(parse);
    uint32_t name = token == NULL ? SCN_NONE : scn_name_find(parse->scenario, token->text);
    const struct scn_token *third =
        parse->at + 2 < parse->line->token_count ? &parse->line->tokens[parse->at + 2] : NULL;
    bool lost = token != NULL &&
                (name == SCN_NONE || parse->scenario->names[name].kind == SCN_NAME_LOST) &&
                scn_name_shape(token->text);

    if ((name != SCN_NONE && parse->scenario->names[name].kind == SCN_NAME_OP) ||
        (lost && third != NULL && nearest_index(FATE_WORDS, third->text) != SCN_NONE)) {
        if (!scn_parse_op(parse, &condition->name)) {
            return false;
        }
        return scn_take_word(parse, "is") ? condition_fate(parse, condition)
                                          : scn_expected(parse, "is", NULL);
    }
    if (!scn_parse_roles(parse, &condition->roles)) {
        return false;
    }
    if (scn_take_word(parse, "is") || scn_take_word(parse, "are")) {
        return condition_state(parse, condition);
    }
    if (scn_take_sign(parse, "==")) {
        condition->kind = SCN_IF_SAME;
    } else if (scn_take_sign(parse, "!=")) {
        condition->kind = SCN_IF_DIFFER;
    } else {
        return scn_expected(parse, "is, are, == or !=", NULL);
    }
    return scn_parse_roles(parse, &condition->other);
}

static uint32_t check_find(const struct guest *guest, struct span word)
{
    for (uint32_t i = 0; i < guest->check_count && i < SCN_CHECKS_MAX; i++) {
        if (span_is(word, guest->checks[i].name)) {
            return i;
        }
    }
    return SCN_NONE;
}

static bool condition_checks(struct scn_parse *parse, struct scn_condition *condition)
{
    const struct guest *guest = parse->scenario->guest;
    struct nearest near;

    condition->kind = SCN_IF_CHECKS;
    while (scn_peek(parse) != NULL && !scn_at_word(parse, "as") && !scn_at_word(parse, "from")) {
        uint32_t index = check_find(guest, scn_peek(parse)->text);

        if (index == SCN_NONE) {
            nearest_init(&near, scn_peek(parse)->text);
            for (uint32_t i = 0; i < guest->check_count; i++) {
                nearest_try(&near, guest->checks[i].name);
            }
            return scn_expected(parse, "the name of a check", &near);
        }
        condition->checks |= UINT64_C(1) << index;
        parse->at++;
    }
    return true;
}

static uint32_t condition_find(const struct guest *guest, struct span word)
{
    for (uint32_t i = 0; i < guest->condition_count; i++) {
        if (span_is(word, guest->conditions[i].name)) {
            return i;
        }
    }
    return SCN_NONE;
}

/* A name may belong to a check and also to a condition with a parameter: alone, or before another
 * check, it means the check. */
static bool names_check(const struct scn_parse *parse)
{
    const struct guest *guest = parse->scenario->guest;
    const struct scn_line *line = parse->line;
    uint32_t next = parse->at + 1;

    return check_find(guest, line->tokens[parse->at].text) != SCN_NONE &&
           (next >= line->token_count || check_find(guest, line->tokens[next].text) != SCN_NONE ||
            span_is(line->tokens[next].text, "as") || span_is(line->tokens[next].text, "from"));
}

/* Not a condition, a check or a role: suggest the nearest of all these words. */
static bool condition_unknown(struct scn_parse *parse, struct span word)
{
    const struct scenario *scenario = parse->scenario;
    const struct guest *guest = scenario->guest;
    struct nearest near;

    nearest_init(&near, word);
    for (uint32_t i = 0; i < guest->condition_count; i++) {
        nearest_try(&near, guest->conditions[i].name);
    }
    for (uint32_t i = 0; i < guest->check_count; i++) {
        nearest_try(&near, guest->checks[i].name);
    }
    for (uint32_t i = 0; i < guest->role_count; i++) {
        nearest_try(&near, guest->roles[i].name);
    }
    for (uint32_t i = 0; i < scn_role_word_count; i++) {
        nearest_try(&near, scn_role_words[i].name);
    }
    nearest_try_words(&near, SCN_MEASURE_WORDS);
    nearest_try(&near, "not");
    return scn_expected(parse, "a condition such as `leader != L` or `s1 is up`", &near);
}

/* Is the token after the role at the cursor a comparison? A role like `follower 2` has two
 * words. */
static bool compares(const struct scn_parse *parse)
{
    const struct scn_line *line = parse->line;

    for (uint32_t at = parse->at + 1; at < line->token_count && at <= parse->at + 2; at++) {
        struct span text = line->tokens[at].text;

        if (line->tokens[at].kind == SCN_KEYED || line->tokens[at].kind == SCN_QUOTED) {
            return false;
        }
        if (span_is(text, "is") || span_is(text, "are") || span_is(text, "==") ||
            span_is(text, "!=")) {
            return true;
        }
    }
    return scn_at_sign(parse, "{");
}

/* Is it "leader = L", where == is meant? */
static bool assigns(const struct scn_parse *parse)
{
    return parse->at + 1 < parse->line->token_count &&
           span_is(parse->line->tokens[parse->at + 1].text, "=");
}

bool scn_parse_condition(struct scn_parse *parse, struct scn_condition *condition)
{
    const struct guest *guest = parse->scenario->guest;
    const struct scn_token *token;
    uint32_t start = parse->at;
    bool good;

    *condition = (struct scn_condition){.name = SCN_NONE};
    condition->negated = scn_take_word(parse, "not");
    token = scn_peek(parse);
    if (token == NULL) {
        return scn_expected(parse, "a condition such as `leader != L` or `s1 is up`", NULL);
    }
    if (scn_measure_begins(parse)) {
        good = scn_parse_measure(parse, condition);
    } else if (compares(parse)) {
        good = condition_compare(parse, condition);
    } else if (!names_check(parse) && !assigns(parse) &&
               (condition->index = condition_find(guest, token->text)) != SCN_NONE) {
        const struct guest_condition *found = &guest->conditions[condition->index];

        condition->kind = SCN_IF_GUEST;
        parse->at++;
        good =
            scn_parse_args(parse, found->params, found->param_count, found->name, &condition->args);
    } else if (check_find(guest, token->text) != SCN_NONE) {
        condition->index = 0;
        good = condition_checks(parse, condition);
    } else {
        struct scn_roles roles;
        uint32_t index;
        bool role = scn_name_shape(token->text) ||
                    scn_name_find(parse->scenario, token->text) != SCN_NONE ||
                    role_find(guest, token->text, &index) != NULL;

        for (uint32_t i = 0; i < scn_role_word_count; i++) {
            role = role || span_is(token->text, scn_role_words[i].name);
        }
        if (!role) {
            return condition_unknown(parse, token->text);
        }
        return scn_parse_roles(parse, &roles) && scn_expected(parse, "is, are, == or !=", NULL);
    }
    condition->words = scn_words(parse, start, parse->at);
    return good;
}
