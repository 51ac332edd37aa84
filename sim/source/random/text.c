#include "sim/source/random/text.h"

#include "base/mem.h"
#include "sim/finding/fields.h"
#include "sim/finding/file/shrunk.h"
#include "sim/generate/random/random_world.h"
#include "sim/load/options.h"
#include "sim/support/release.h"

bool campaign_put_world(const struct world_options *ask, struct bytes *out, char *note)
{
    struct scenario *scenario = campaign_parse(ask, out, note);

    if (scenario != NULL) {
        bytes_clear(out);
        scenario_print(scenario, out);
        release_put_line(out);
    }
    scenario_drop(scenario);
    return scenario != NULL;
}

static bool has_own_workload(const struct world_options *ask)
{
    return random_base_replaces(ask->base, "workload") ||
           random_base_has(ask->base, "tests", "every");
}

static bool has_memory(const struct bytes *text)
{
    if (text->failed) {
        cli_error("--save", "out of memory");
    }
    return !text->failed;
}

/* Prints an error on failure. */
static bool put_valid_world(const struct world_options *ask, struct bytes *out)
{
    char note[CAMPAIGN_NOTE_BYTES];

    if (!campaign_put_world(ask, out, note)) {
        (void)campaign_invalid(ask, ask->seed, note);
        return false;
    }
    return has_memory(out);
}

bool campaign_put_found(const struct world_options *ask, const char *options, struct bytes *text,
                        struct found_world *world)
{
    struct world_options seeded = *ask;

    seeded.seeded = true;
    if (!put_valid_world(&seeded, text)) {
        return false;
    }
    *world = (struct found_world){.text = bytes_span(text),
                                  .seed = ask->seed,
                                  .command = "fuzz",
                                  .options = options,
                                  .generated = true,
                                  .own_workload = has_own_workload(ask)};
    return true;
}

bool campaign_put_whole(const struct world_options *ask, struct bytes *out)
{
    const struct cli_shrunk origin = {.own_workload = has_own_workload(ask)};
    char remark[100];
    struct bytes lines;
    bool good;

    bytes_init(&lines, out->mem);
    good = put_valid_world(ask, &lines);
    if (good) {
        snprintf(remark, sizeof(remark), "A whole random world: %s %llu",
                 ask->seeded ? "its `fuzz` line selects the seed" : "run it with --seed",
                 (unsigned long long)ask->seed);
        field_put_remark(out, remark);
        cli_whole_put_comments(&origin, &(struct cli_whole){}, bytes_span(&lines), out);
        bytes_raw(out, lines.at, lines.len);
    }
    bytes_drop(&lines);
    return good && has_memory(out);
}

enum finding_written campaign_write_whole(const struct world_options *ask,
                                          const struct finding_file *file)
{
    enum finding_written written = FINDING_NOT_WRITTEN;
    struct mem_heap heap;
    struct bytes text;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    if (campaign_put_whole(ask, &text)) {
        written = finding_write_text(bytes_span(&text), ask->seed, file);
    }
    bytes_drop(&text);
    return written;
}

enum finding_written campaign_write_shrunk(const struct world_options *ask, const char *options,
                                           const struct finding_file *file)
{
    enum finding_written written = FINDING_NOT_WRITTEN;
    struct found_world world;
    struct mem_heap heap;
    struct bytes text;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    if (campaign_put_found(ask, options, &text, &world)) {
        written = finding_write_apart(&world, file);
    }
    bytes_drop(&text);
    return written;
}

int campaign_show(const struct world_options *asked, const char *profile, uint64_t seed)
{
    struct world_options ask = *asked;
    struct mem_heap heap;
    struct bytes text;
    char note[CAMPAIGN_NOTE_BYTES];

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    ask.seed = seed;
    if (!campaign_put_world(&ask, &text, note)) {
        bytes_drop(&text);
        return campaign_invalid(&ask, seed, note);
    }
    printf("# Generated from profile %s, seed %llu: run it with %s FILE --seed %llu\n", profile,
           (unsigned long long)seed, cli_again("run"), (unsigned long long)seed);
    fwrite(text.at, 1, text.len, stdout);
    bytes_drop(&text);
    return CLI_OK;
}
