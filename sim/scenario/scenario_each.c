/* scenario_each.c - parses `for each ROLE as NAME` and the block of indented lines below it.
 *
 * The depth of the indentation has no meaning. An indented line that begins with a keyword such as
 * `at` is a timed line of the block, and is then parsed like one that is not indented. Any other
 * indented line is an action of the timed line above it, as usual. */
#include "sim/scenario/scenario_in.h"

static bool begins_block(const struct scn_line *line)
{
    return line->token_count > 1 && span_is(line->tokens[0].text, "for") &&
           span_is(line->tokens[1].text, "each");
}

static bool is_timed(const struct scn_line *line)
{
    for (uint32_t i = 0; i < scn_head_count; i++) {
        if (scn_heads[i].kind >= SCN_AT && span_is(line->tokens[0].text, scn_heads[i].name)) {
            return true;
        }
    }
    return false;
}

void scn_each_mark(struct scenario *scenario)
{
    const struct scn_line *block = NULL;

    for (uint32_t i = 0; i < scenario->line_count; i++) {
        struct scn_line *line = &scenario->lines[i];

        if (line->token_count > 0 && !line->indented) {
            block = begins_block(line) ? line : NULL;
        } else if (line->indented && block != NULL) {
            line->block = block;
            line->indented = line->token_count == 0 || !is_timed(line);
        }
    }
}

bool scn_guest_has_role(const struct guest *guest, const char *name)
{
    for (uint32_t i = 0; i < guest->role_count; i++) {
        if (strcmp(guest->roles[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* `server` and `client` are the singular of the roles `all` and `clients`. */
static bool parse_members(struct scn_parse *parse)
{
    static const struct scn_role servers = {.kind = SCN_ROLE_ALL};
    static const struct scn_role clients = {.kind = SCN_ROLE_CLIENTS};
    struct scn_line *line = parse->line;
    uint32_t start = parse->at;

    if (!scn_guest_has_role(parse->scenario->guest, "server") && scn_take_word(parse, "server")) {
        line->from = (struct scn_roles){.at = &servers, .count = 1};
        return true;
    }
    if (scn_take_word(parse, "client")) {
        line->from = (struct scn_roles){.at = &clients, .count = 1};
        return true;
    }
    if (!scn_parse_roles(parse, &line->from)) {
        return false;
    }
    if (line->lost) {
        parse->at = start;
        return scn_expected(parse, "processes that this file defines", NULL);
    }
    return true;
}

/* The next line that is neither blank nor a comment, or NULL. */
static const struct scn_line *next_line(const struct scenario *scenario,
                                        const struct scn_line *line)
{
    for (line++; line < scenario->lines + scenario->line_count; line++) {
        if (line->token_count > 0) {
            return line;
        }
    }
    return NULL;
}

bool scn_parse_each(struct scn_parse *parse)
{
    struct scn_line *line = parse->line;
    const struct scn_line *first = next_line(parse->scenario, line);

    if (!scn_take_word(parse, "each")) {
        return scn_expected(parse, "each, as in `for each follower as F`", NULL);
    }
    if (!parse_members(parse)) {
        return false;
    }
    if (!scn_at_word(parse, "as")) {
        return scn_expected(
            parse, "`as` and a name for the process, as in `for each follower as F`", NULL);
    }
    if (!scn_parse_as(parse, SCN_NAME_BOUND, &line->as) || !scn_line_end(parse)) {
        return false;
    }
    if (line->block == NULL && (first == NULL || first->block != line || first->indented)) {
        return scn_wrong(parse, 1,
                         "`for each` must be followed by indented lines that begin with at, when, "
                         "on or within, as in `at +1s restart F`",
                         (struct span){0});
    }
    return true;
}

bool scn_each_allows(struct scn_parse *parse)
{
    const struct scn_line *line = parse->line;

    if (line->block == NULL || line->indented || line->kind == SCN_WHEN || line->kind == SCN_ON ||
        line->kind == SCN_WITHIN || (line->kind == SCN_AT && line->relative)) {
        return true;
    }
    if (line->kind == SCN_AT) {
        return scn_wrong(
            parse, line->tokens[1].column,
            "expected a delay such as +1s, because `for each` repeats this line, found ",
            line->tokens[1].text);
    }
    return scn_wrong(parse, line->tokens[0].column,
                     "`for each` can repeat only at, when, on, after, before and within lines; "
                     "remove the indentation before ",
                     line->tokens[0].text);
}
