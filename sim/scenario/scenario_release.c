#include "sim/scenario/scenario_in.h"

#include "sim/support/quirks.h"
#include "sim/support/release.h"

/* scenario_release.c - reads and writes the `release` line. */

#define SERVERS_ONLY "servers-only"

const char *scenario_rules(const struct scenario *scenario)
{
    return scenario->servers_only ? NULL : scenario->release;
}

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
    token = scn_peek(parse);
    if (token != NULL && token->kind == SCN_WORD && span_is(token->text, SERVERS_ONLY)) {
        parse->scenario->servers_only = true;
        parse->at++;
    }
    return scn_line_end(parse);
}

void scenario_add_release(const struct scenario *scenario, struct bytes *text)
{
    struct bytes changed;
    char buffer[32];
    struct text words;

    if (text->failed || !scenario_takes_release(scenario)) {
        return;
    }
    text_init(&words, buffer, sizeof(buffer));
    text_str(&words, release_names[release_index(scenario->release)]);
    if (scenario->servers_only && quirks_of_release(scenario->release).bits != 0) {
        text_str(&words, " " SERVERS_ONLY);
    }
    bytes_init(&changed, text->mem);
    release_put_first(bytes_span(text), buffer, &changed);
    bytes_drop(text);
    *text = changed;
}
