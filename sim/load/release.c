#include "sim/load/release.h"

#include "command/command.h"
#include "sim/support/quirks.h"
#include "sim/support/release.h"

#include <stdlib.h>
#include <string.h>

static const char *selected;

bool cli_release_set(const char *value)
{
    const char *release = value == NULL ? NULL : release_find(span_text(value));

    if (release == NULL) {
        fprintf(cli_message(),
                "--release: expected a release that this program knows (%s), found \"%s\"\n",
                RELEASE_LIST, value == NULL ? "" : value);
        return false;
    }
    if (selected != NULL && selected != release) {
        fprintf(cli_message(), "--release: both %s and %s are given; specify one release\n",
                selected, release);
        return false;
    }
    selected = release;
    return true;
}

const char *cli_release(void)
{
    return selected;
}

bool cli_release_apply(struct scenario *scenario)
{
    struct bytes text;

    if (selected == NULL || selected == scenario_rules(scenario) ||
        !scenario_takes_release(scenario)) {
        return true;
    }
    if (scenario->release != NULL) {
        fprintf(cli_message(), "%s: --release %s overrides the line `release %s%s`\n",
                scenario->file, selected, scenario->release,
                scenario->servers_only ? " servers-only" : "");
    }
    bytes_init(&text, &scenario->bump.mem);
    release_put_in_place(scenario->text, selected, &text);
    if (text.failed) {
        cli_error(scenario->file, "out of memory");
        return false;
    }
    scenario->release = selected;
    scenario->servers_only = false;
    scenario->text = bytes_span(&text);
    return true;
}

void cli_release_renew(struct scenario *scenario)
{
    scenario->release = selected != NULL ? selected : scenario->release;
    scenario->servers_only = selected == NULL;
}

void cli_release_note(const struct scenario *scenario)
{
    if (scenario->traits.has_programs && quirks_of_release(scenario_rules(scenario)).bits != 0) {
        fflush(stdout);
        fprintf(cli_message(),
                "%s: note: this run used the model and the rules of release %s, which can hide a "
                "failure; --release " RELEASE_CURRENT " tests it with the current ones\n",
                scenario->file, scenario->release);
    }
}
