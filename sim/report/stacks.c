#include "sim/report/stacks.h"

#include "base/strings.h"
#include "sim/load/host.h"

static bool has_waited_in_vain(const struct run_story *story)
{
    return span_has_prefix(span_text(story->what), "program-hang:") ||
           span_has_prefix(span_text(story->what), "responsive:");
}

void cli_stacks_advise(FILE *out, const struct run_story *story, const char *replay)
{
    if (story == NULL || !cli_traits().has_commands || !has_waited_in_vain(story)) {
        return;
    }
    if (replay == NULL) {
        fputs("  stacks: add --stacks to this command to see where the threads wait\n", out);
    } else {
        fprintf(out, "  stacks: %s --stacks\n", replay);
    }
}
