#include "sim/load/release.h"

#include "command/command.h"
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

    if (selected == NULL || selected == scenario->release || !scenario_takes_release(scenario)) {
        return true;
    }
    if (scenario->release != NULL) {
        fprintf(cli_message(), "%s: --release %s overrides the line `release %s`\n", scenario->file,
                selected, scenario->release);
    }
    bytes_init(&text, &scenario->bump.mem);
    release_put_in_place(scenario->text, selected, &text);
    if (text.failed) {
        cli_error(scenario->file, "out of memory");
        return false;
    }
    scenario->release = selected;
    scenario->text = bytes_span(&text);
    return true;
}
