#include "sim/scenario/scenario_in.h"

/* scenario_buggify.c - reads the line `buggify SITE RATE`. */

const struct guest_param scn_buggify_params[] = {
    {.name = "RATE",
     .kind = GUEST_RATE,
     .help = "share of calls that take the branch, such as 25%"},
};

/* The earlier line that enables the same site; NULL if there is none. */
static const struct scn_line *earlier_line(const struct scn_parse *parse)
{
    for (const struct scn_line *line = parse->scenario->lines; line < parse->line; line++) {
        if (line->kind == SCN_BUGGIFY && line->name == parse->line->name) {
            return line;
        }
    }
    return NULL;
}

bool scn_parse_buggify(struct scn_parse *parse)
{
    const struct guest *guest = parse->scenario->guest;
    const struct scn_token *token = scn_peek(parse);
    struct scn_line *line = parse->line;
    struct span site = token == NULL || token->kind != SCN_WORD ? (struct span){0} : token->text;
    struct nearest near;

    if (guest->buggify_site_count == 0) {
        return scn_wrong(parse, 1,
                         "`buggify` lines are not allowed, because no buggify site is declared by "
                         "the protocol ",
                         span_text(guest->name));
    }
    nearest_init(&near, site);
    for (uint32_t i = 0; i < guest->buggify_site_count; i++) {
        nearest_try(&near, guest->buggify_sites[i]);
        line->name = span_is(site, guest->buggify_sites[i]) ? i : line->name;
    }
    if (token == NULL || line->name == SCN_NONE) {
        return scn_expected(parse, "a buggify site that the protocol declares", &near);
    }
    if (earlier_line(parse) != NULL) {
        return scn_wrong(parse, token->column,
                         "an earlier `buggify` line already sets the rate of ", site);
    }
    parse->at++;
    return scn_parse_args(parse, scn_buggify_params, 1, "buggify SITE", &line->args) &&
           scn_line_end(parse);
}

uint32_t scenario_buggify_ppm(const struct scenario *scenario, uint32_t site)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        if (scenario->lines[i].kind == SCN_BUGGIFY && scenario->lines[i].name == site) {
            return (uint32_t)scenario->lines[i].args[0].number;
        }
    }
    return 0;
}
