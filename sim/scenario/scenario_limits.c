#include "sim/scenario/scenario_in.h"

#include "base/quantity.h"
#include "sim/scenario/param_limits.h"

/* scenario_limits.c - parameters with the flags of sim/scenario/param_limits.h. */

/* ---- values ---- */

static bool is_integer(struct span word)
{
    char buffer[64];
    struct text plain;
    int64_t value;

    text_init(&plain, buffer, sizeof(buffer));
    for (size_t i = 0; i < word.len; i++) {
        bool counter = word.at[i] == '$' && i + 1 < word.len && word.at[i + 1] == 'n';

        text_char(&plain, (char)(counter ? '1' : word.at[i]));
        i += counter ? 1 : 0;
    }
    return !plain.cut && text_parse_i64(span_make(plain.at, plain.len), &value) == ERR_OK;
}

static bool is_in_range(const struct guest_param *param, int64_t value)
{
    const char *dots = strstr(param->words, "..");
    const struct span ends[] = {span_make(param->words, (size_t)(dots - param->words)),
                                span_text(dots + 2)};
    int64_t bounds[2] = {0};

    for (uint32_t i = 0; i < 2; i++) {
        if (!scn_read_number(ends[i], &bounds[i])) {
            (void)quantity_read_time(ends[i], false, &bounds[i]);
        }
    }
    return value >= bounds[0] && value <= bounds[1];
}

bool scn_is_within_limits(const struct guest_param *param, const struct scn_arg *arg)
{
    struct span rest = arg->text;

    if ((param->flags & PARAM_LIMITED) != 0) {
        return is_in_range(param, param->kind == GUEST_WORD ? (int64_t)rest.len : arg->number);
    }
    if ((param->flags & PARAM_INTEGER) != 0) {
        return is_integer(rest);
    }
    for (struct span word;
         (param->flags & PARAM_INTEGERS) != 0 && (word = param_next_word(&rest)).len > 0;) {
        if (!is_integer(word)) {
            return false;
        }
    }
    return true;
}

bool scn_put_limits(const struct guest_param *param, struct text *what)
{
    if ((param->flags & PARAM_LIMITED) != 0) {
        text_format(what,
                    param->kind == GUEST_WORD   ? "a word of %s bytes"
                    : param->kind == GUEST_TIME ? "a time in the range %s"
                                                : "a number in the range %s",
                    param->words);
    } else if ((param->flags & PARAM_INTEGER) != 0) {
        text_str(what, "a 64-bit integer");
    } else if ((param->flags & PARAM_INTEGERS) != 0) {
        text_str(what, "an integer, or a list such as \"1 2 3\",");
    }
    return what->len > 0;
}

/* ---- clients that a set-up line adds ---- */

/* The parameter of the line's set-up verb that adds clients, or NULL. */
static const struct guest_param *clients_param(const struct guest *guest,
                                               const struct scn_line *line)
{
    if (line->indented || line->token_count == 0 || line->kind == SCN_WRONG) {
        return NULL;
    }
    for (uint32_t i = 0; i < guest->setup_count; i++) {
        const struct guest_verb *setup = &guest->setups[i];

        for (uint32_t k = 0; k < setup->param_count; k++) {
            if ((setup->params[k].flags & PARAM_CLIENTS) != 0 &&
                span_is(line->tokens[0].text, setup->name)) {
                return &setup->params[k];
            }
        }
    }
    return NULL;
}

/* 0 if the line has no valid number; the error is reported when the line is parsed. */
static int64_t clients_wanted(const struct scn_line *line, const struct guest_param *param)
{
    int64_t count;

    for (uint32_t i = 1; i < line->token_count; i++) {
        const struct scn_token *token = &line->tokens[i];

        if (token->kind == SCN_KEYED && span_is(token->key, param->name) &&
            scn_read_number(token->text, &count) && is_in_range(param, count)) {
            return count;
        }
    }
    return 0;
}

static bool add_client(struct scn_parse *parse, int64_t number, uint32_t *clients)
{
    struct scenario *scenario = parse->scenario;
    uint32_t name = scn_name_find(scenario, span_text("c1"));
    bool taken = name != SCN_NONE && scenario->names[name].kind == SCN_NAME_SERVER;
    char buffer[32];
    struct text text;
    struct span copy;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s%d", taken ? "client" : "c", (int)number);
    copy = bump_copy(&scenario->bump, span_text(buffer));
    if (copy.len == 0) {
        parse->failed = true;
        return false;
    }
    name = scn_name_find(scenario, copy);
    if (name != SCN_NONE) {
        return scenario->names[name].kind == SCN_NAME_CLIENT ||
               scn_wrong(parse, 1, "another line already uses the name of this line's client ",
                         copy);
    }
    if (scenario->server_count + *clients >= GUEST_PROCESS_MAX ||
        scn_name_add(parse, copy, SCN_NAME_CLIENT, *clients) == SCN_NONE) {
        return scn_wrong(
            parse, 1, "a run has at most 256 processes and 1024 names, and has no room for ", copy);
    }
    ++*clients;
    return true;
}

void scn_add_clients(struct scn_parse *parse, uint32_t clients)
{
    struct scenario *scenario = parse->scenario;
    bool seen = false;

    for (uint32_t i = 0; i < scenario->line_count; i++) {
        struct scn_line *line = &scenario->lines[i];
        const struct guest_param *param = clients_param(scenario->guest, line);
        int64_t count = param == NULL ? 0 : clients_wanted(line, param);

        parse->line = line;
        if (param != NULL && seen) {
            (void)scn_wrong(parse, 1, "a file can have only one line that begins with ",
                            line->tokens[0].text);
        }
        seen = seen || param != NULL;
        for (int64_t number = 1; number <= count && add_client(parse, number, &clients);) {
            number++;
        }
    }
}
