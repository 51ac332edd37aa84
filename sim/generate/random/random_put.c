/* random_put.c - prints the words of random faults, and resolves their placeholders. */
#include "base/array.h"
#include "base/bits.h"
#include "base/ensure.h"
#include "sim/generate/random/calibration.h"
#include "sim/generate/random/line_pattern.h"
#include "sim/generate/random/random_world.h"
#include "sim/layers/layers.h"
#include "sim/scenario/scenario.h"

#define TRAFFIC_ASSUMED_KIB_S 16u

/* ---- choosing processes ---- */

void random_put_name(struct world *world, uint64_t index)
{
    bytes_raw(world->out, world->names[index].at, world->names[index].len);
}

bool random_is_node(const struct world *world, uint32_t server)
{
    return !layers_have(world->guest, LAYER_CLUSTER) ||
           span_is(scenario_group_of(world->scenario, world->names[server]), "node");
}

uint32_t random_node_count(const struct world *world)
{
    uint32_t count = 0;

    for (uint32_t server = 0; server < world->servers; server++) {
        count += random_is_node(world, server) ? 1 : 0;
    }
    return count;
}

struct span random_node(const struct world *world, uint64_t nth)
{
    uint32_t first = 0;

    while (!random_is_node(world, first)) {
        first++;
    }
    return world->names[first + nth];
}

static struct span without_number(struct span name)
{
    while (name.len > 0 && name.at[name.len - 1] >= '0' && name.at[name.len - 1] <= '9') {
        name.len--;
    }
    return name;
}

/* The servers of others= are alike only if their names are. */
static struct span group_name(const struct world *world, struct span name)
{
    return span_is(scenario_group_of(world->scenario, name), "node") ? span_text("node")
                                                                     : without_number(name);
}

uint64_t random_group_of(const struct world *world, struct span name)
{
    uint64_t group = 0;

    for (uint32_t i = 0; i < world->servers; i++) {
        group |=
            span_equal(group_name(world, world->names[i]), group_name(world, name)) ? 1ull << i : 0;
    }
    return group;
}

uint64_t random_some_of(struct world *world, uint64_t set, uint32_t count)
{
    while (bits_count(set) > count) {
        uint64_t rest = set;

        for (uint64_t skip = draws_below(&world->draws, bits_count(set)); skip > 0; skip--) {
            rest &= rest - 1;
        }
        set &= ~(rest & -rest);
    }
    return set;
}

static void put_named(void *context)
{
    struct world *world = context;

    random_put_name(world, draws_below(&world->draws, world->servers));
}

/* Print a server, by its name or by a role. */
static void put_server(void *context)
{
    struct world *world = context;
    const struct guest *guest = world->guest;

    if (guest->role_count > 0 && draws_one_in(&world->draws, 3)) {
        draws_put(world->out, guest->roles[draws_below(&world->draws, guest->role_count)].name);
    } else {
        random_put_name(world, draws_below(&world->draws, world->servers));
    }
}

static void put_link(void *context)
{
    struct world *world = context;
    uint64_t first = draws_below(&world->draws, world->processes);
    uint64_t second = draws_below(&world->draws, world->servers);

    second = first == second ? (second + 1) % world->processes : second;
    random_put_name(world, first);
    draws_put(world->out, draws_one_in(&world->draws, 2) ? " -> " : " <-> ");
    random_put_name(world, second);
}

void random_choose_focus(struct world *world)
{
    const struct guest *guest = world->guest;

    if (scn_guest_has_role(guest, "leader") && draws_one_in(&world->draws, 2)) {
        world->focus = span_text("leader");
    } else if (guest->role_count > 0 && !draws_one_in(&world->draws, 3)) {
        world->focus = span_text(guest->roles[draws_below(&world->draws, guest->role_count)].name);
    } else {
        world->focus = world->names[draws_below(&world->draws, world->servers)];
    }
}

void random_choose_servers(struct world *world, uint32_t count, uint8_t order[PROCESSES_MAX])
{
    ENSURE(count <= world->servers);
    for (uint32_t i = 0; i < PROCESSES_MAX; i++) {
        order[i] = (uint8_t)i;
    }
    for (uint32_t i = 0; i < count; i++) {
        uint64_t other = draws_between(&world->draws, i, world->servers - 1);
        uint8_t chosen = order[other];

        order[other] = order[i];
        order[i] = chosen;
    }
}

/* ---- words ---- */

static void put_focus(void *context)
{
    struct world *world = context;

    bytes_raw(world->out, world->focus.at, world->focus.len);
}

static void put_power(void *context)
{
    struct world *world = context;

    draws_put(world->out,
              draws_one_in(&world->draws, 2) && random_has(world, BIT(POWER)) ? " power" : "");
}

/* Queues grow at the low end. At the high end, only a snapshot or a burst has to wait. A scattered
 * world must be the same without a calibration. */
static void put_bandwidth(void *context)
{
    struct world *world = context;
    const struct calibration *calibration =
        world->form == FORM_DENSE ? world->ask->calibration : NULL;
    const uint64_t usual =
        calibration == NULL ? TRAFFIC_ASSUMED_KIB_S : calibration->traffic_kib_s + 1;

    draws_put_u64(world->out, draws_spread(&world->draws, usual / 4 + 1, 8 * usual));
}

static void put_words(struct world *world, const char *words, const uint64_t *numbers)
{
    static const struct line_placeholder placeholders[] = {
        {"server", put_server},       {"name", put_named},
        {"target", put_focus},        {"link", put_link},
        {"focus", put_focus},         {"power", put_power},
        {"bandwidth", put_bandwidth}, {0}};

    line_pattern_put(&(struct line_pattern){&world->draws, world->out, placeholders, world}, words,
                     numbers);
}

void random_put(struct world *world, const char *words)
{
    put_words(world, words, NULL);
}

struct bytes *random_keep_if(struct world *world, kind_set kinds)
{
    struct bytes *out = world->out;

    world->out = (world->kinds & kinds) == kinds ? out : &world->text.omitted;
    return out;
}

bool random_put_if(struct world *world, kind_set kinds, const char *words, const uint64_t *numbers)
{
    struct bytes *out = random_keep_if(world, kinds);

    put_words(world, words, numbers); /* in any case, so that later choices stay the same */
    world->out = out;
    return (world->kinds & kinds) == kinds;
}

/* If `*line` begins with this word, remove it. */
static bool skip_word(struct span *line, const char *word)
{
    const size_t len = strlen(word);

    if (!span_has_prefix(*line, word) || (line->len > len && line->at[len] > ' ')) {
        return false;
    }
    *line = text_trim(span_make(line->at + len, line->len - len));
    return true;
}

/* The parser reports a second `cluster` line, or the name of another protocol. */
void random_copy_line(struct world *world, struct span line)
{
    if (!world->has_cluster && skip_word(&line, "cluster")) {
        world->has_cluster = true;
        (void)skip_word(&line, world->guest->name);
        draws_put(&world->text.options, line.len > 0 ? " " : "");
        bytes_raw(&world->text.options, line.at, line.len);
    } else {
        bytes_raw(world->out, line.at, line.len);
        draws_put(world->out, "\n");
    }
}

void random_put_at(struct world *world, uint64_t at_ms)
{
    put_words(world, "at #ms ", &at_ms);
}

void random_put_moment(struct world *world)
{
    static const char *const writes[] = {"appends *", "syncs *", "replaces *"};
    const struct guest *guest = world->guest;
    uint64_t nth = draws_below(&world->draws, 2ull * guest->record_count +
                                                  guest->trace_event_count + ARRAY_COUNT(writes));

    /* Programs on ZooKeeper have only the last record. ZooKeeper's events must not crowd it out. */
    if (layers_have(guest, LAYER_ENSEMBLE) && draws_one_in(&world->draws, 2)) {
        nth = draws_below(&world->draws, 2 + ARRAY_COUNT(writes));
        nth += 2ull * (guest->record_count - 1) + (nth < 2 ? 0 : guest->trace_event_count);
    }
    if (nth < 2ull * guest->record_count) {
        draws_put(world->out, nth % 2 == 0 ? "sends " : "receives ");
        draws_put(world->out, guest->records[nth / 2].name);
        return;
    }
    nth -= 2ull * guest->record_count;
    if (nth < guest->trace_event_count) {
        draws_put(world->out, "notes ");
        draws_put(world->out, guest->trace_events[nth].name);
    } else {
        draws_put(world->out, writes[nth - guest->trace_event_count]);
    }
}

void random_put_nth(struct world *world, uint64_t nth)
{
    static const char *const ordinals[] = {"th", "st", "nd", "rd"};

    ENSURE(nth >= 1 && nth <= 20);
    put_words(world, ", #", &nth);
    draws_put(world->out, nth < 4 ? ordinals[nth] : "th");
}

void random_put_until(struct world *world, uint64_t until_ms, uint64_t nth)
{
    put_words(world, " until #ms", &until_ms);
    random_put_nth(world, nth);
    draws_put(world->out, "\n          ");
}

/* ---- choosing faults ---- */

struct fault_choice random_choose_fault(struct world *world, enum fault_use use, kind_set kinds)
{
    return fault_choose(&world->draws,
                        &(struct fault_filter){use, world->drawn & kinds, .order = &world->order});
}

void random_put_fault(struct world *world, const struct fault_form *form, uint64_t for_ms)
{
    random_put(world, form->words);
    put_words(world, for_ms == 0 || form->end == END_NONE ? "\n" : " for #ms\n", &for_ms);
}

const struct random_row *random_choose_row(struct world *world, const struct random_row *rows,
                                           uint32_t count)
{
    uint64_t left = 0;

    for (uint32_t i = 0; i < count; i++) {
        left += (rows[i].kinds & ~world->drawn) == 0 ? 1 : 0;
    }
    if (left == 0) {
        return NULL;
    }
    left = draws_below(&world->draws, left);
    while ((rows->kinds & ~world->drawn) != 0 || left-- > 0) {
        rows++;
    }
    return rows;
}

void random_repeat(struct world *world, enum part_id part, random_fault *put)
{
    uint64_t count;

    random_part_enter(&world->draws, part);
    count =
        random_scale_down(world, draws_spread(&world->draws, 1, world->draws.parts[part].items));
    for (uint64_t i = 1; i <= count; i++) {
        random_part_enter_item(&world->draws, part, 0, i);
        put(world, draws_between(&world->draws, 1, world->faults_end_ms - 1));
    }
}
