/* random_tests.c - chooses the template, the commands and the pace of a world with test templates.
 * The options of the user's own `tests` line stay. */
#include "sim/generate/random/calibration.h"
#include "sim/generate/random/random_world.h"
#include "sim/layers/layers.h"
#include "sim/templates/templates_list.h"

#define LIST_BYTES 2000u
/* Each command costs the start of a process, so a world has a limited number of rounds. */
#define ROUNDS_LEAST   16u
#define ROUNDS_MOST    63u
#define AIMED_EVERY_MS 500u /* the triggers expect the pace of the calibration */

bool random_has_tests(const struct world_options *ask)
{
    return layers_have(ask->guest, LAYER_TEMPLATES);
}

uint32_t random_sheltered_servers(const struct world_options *ask)
{
    return ask->base != NULL && random_has_tests(ask) ? templates_sheltered_servers(ask->base) : 0;
}

/* Episodes are made of crashes and partitions, and a single server then has neither. */
kind_set random_sheltered_kinds(const struct world_options *ask)
{
    const uint32_t sheltered = random_sheltered_servers(ask);

    if (sheltered == 0 || sheltered < ask->base->server_count) {
        return 0;
    }
    return KINDS_CRASH | KINDS_DISK | KINDS_LOSS | BIT(BURST) |
           (ask->base->server_count == 1 ? BIT(EPISODE) : 0);
}

/* The seeds take turns, but not in step with the styles of dense worlds. */
static struct span choose_template(const struct world *world, struct test_selection selection)
{
    const uint64_t seed = world->ask->seed;
    struct span template = {0};
    uint64_t count = 0;

    while ((template = templates_next_template(world->scenario, selection, template)).len > 0) {
        count++;
    }
    for (uint64_t left = count == 0 ? 0 : 1 + (seed + seed / STYLE_CYCLE) % count; left > 0;
         left--) {
        template = templates_next_template(world->scenario, selection, template);
    }
    return template;
}

/* One command can hide the bugs of another, so most worlds leave some out. A list needs a driver,
 * and without a list all commands run. */
static void put_commands(struct world *world, struct span template)
{
    const uint64_t quarters = draws_between(&world->draws, 2, 4);
    char buffer[LIST_BYTES];
    struct text list;
    bool drives = false;

    text_init(&list, buffer, sizeof(buffer));
    for (struct span name = {0};
         (name = templates_next_name(world->scenario, template, name)).len > 0;) {
        if (draws_below(&world->draws, 4) < quarters) {
            text_str(&list, list.len == 0 ? " commands=" : ",");
            text_span(&list, name);
            drives = drives || test_is_driver(test_kind_of(name));
        }
    }
    draws_put(world->out, drives && !list.cut ? buffer : "");
}

static void put_pace(struct world *world, const struct scn_arg *own)
{
    const bool fixed = world->form == FORM_CALIBRATION;
    const uint64_t rounds = draws_spread(&world->draws, ROUNDS_LEAST, ROUNDS_MOST);

    if (!own[TESTS_WIDTH].given) {
        random_put(world, fixed ? " width=2" : " width=[1|2|2|4|4|6]");
    }
    if (!own[TESTS_EVERY].given) {
        (void)random_put_if(world, 0, " every=#ms",
                            NUMBERS(fixed || world->style != STYLE_MIXED
                                        ? AIMED_EVERY_MS
                                        : world->faults_end_ms / rounds + 1));
    }
    if (!own[TESTS_SEED].given) {
        random_put(world, " seed=[1000..999999]");
    }
}

void random_write_tests(struct world *world)
{
    static const struct scn_arg none[TESTS_OPTIONS] = {0};
    const struct scn_line *line = templates_line(world->ask->base);
    const struct scn_arg *own = line == NULL ? none : line->args;
    struct bytes *out = world->out;
    struct span template;

    if (!random_has_tests(world->ask) || world->servers == 0) {
        return;
    }
    draws_put(&world->text.sections[WORLD_SETUP], line == NULL ? TESTS_WORD "     \n" : "");
    template = choose_template(world, templates_selection(world->ask->base));
    world->out = &world->tests;
    random_part_enter(&world->draws, PART_TEST_LINE);
    if (!own[TESTS_TEMPLATE].given && template.len > 0) {
        draws_put(world->out, " template=");
        bytes_raw(world->out, template.at, template.len);
    }
    if (!own[TESTS_HOST_FAULTS].given && random_sheltered_servers(world->ask) > 0 &&
        !random_asks_for_host_faults(world->ask)) {
        draws_put(world->out, " host-faults=off"); /* so the world does not owe those faults */
    }
    put_pace(world, own);
    if (!own[TESTS_COMMANDS].given && world->form != FORM_CALIBRATION) {
        put_commands(world, template);
    }
    world->out = out;
}
