#include "sim/scenario/scenario_in.h"

#include "sim/support/release.h"

/* scenario_release.c - reads and writes the `release` line. */

bool scenario_takes_release(const struct scenario *scenario)
{
    return !scenario_guest_has_setup(scenario->guest, "release");
}

bool scn_parse_release(struct scn_parse *parse)
{
    const struct scn_token *token = scn_peek(parse);
    const char *release =
        token == NULL || token->kind != SCN_WORD ? NULL : release_find(token->text);

    if (parse->scenario->release != NULL) {
        return scn_wrong(parse, 1, "a file can have only one line that begins with ",
                         parse->line->tokens[0].text);
    }
    if (release == NULL) {
        return scn_expected(parse, "a release that this program knows (" RELEASE_LIST ")", NULL);
    }
    parse->scenario->release = release;
    parse->at++;
    return scn_line_end(parse);
}

void scenario_add_release(const struct scenario *scenario, struct bytes *text)
{
    struct bytes changed;

    if (text->failed || !scenario_takes_release(scenario)) {
        return;
    }
    bytes_init(&changed, text->mem);
    release_put_first(bytes_span(text), scenario->release, &changed);
    bytes_drop(text);
    *text = changed;
}
