/* sim_fuzz_timeline.c - `sim fuzz --timeline`: runs one random world as `sim run` would. */
#include "sim/cmd/sim_fuzz_options.h"

#include "base/mem.h"
#include "sim/cmd/sim_run.h"
#include "sim/load/scenarios.h"
#include "sim/source/random/text.h"

int cli_fuzz_timeline(const struct campaign_settings *settings)
{
    static char name[] = "world.scn";
    char *paths[] = {name};
    bool in_folder[] = {false};
    struct sim_run run = {.files = {.paths = paths, .in_folder = in_folder, .count = 1},
                          .seed = settings->first,
                          .keep.stacks = settings->stacks,
                          .trace = SIM_TRACE_ROLES};
    struct world_options ask = settings->ask;
    char note[CAMPAIGN_NOTE_BYTES];
    struct mem_heap heap;
    struct bytes text;
    int result;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    ask.seed = settings->first;
    if (campaign_put_world(&ask, &text, note)) {
        cli_scenario_supply(name, bytes_span(&text));
        result = sim_run_files(&run);
    } else {
        result = campaign_invalid(&ask, ask.seed, note);
    }
    bytes_drop(&text);
    return result;
}
