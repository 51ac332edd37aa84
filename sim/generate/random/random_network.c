/* random_network.c - partitions, and datagrams that arrive after the cluster has moved on.
 *
 * An old message does harm only if the state has changed while it was on its way, and independent
 * faults rarely meet in that order. Most stragglers are therefore part of a wave:
 *
 *     stragglers are sent    |--------|
 *     the focus is struck             |------------------------|
 *     stragglers arrive           |--------------------------------| */
#include "base/array.h"
#include "base/minmax.h"
#include "sim/generate/random/random_world.h"

#define WAVE_MAX_MS 12000u
#define SIDE_MAX    16u /* servers that one side lists by name; the parser allows 32 roles */

/* ---- partitions ---- */

/* Print the servers order[from] to order[to - 1]; `more` may add a role. */
static void put_side(struct world *world, const uint8_t *order, uint32_t from, uint32_t to,
                     const char *more)
{
    bool braces = to - from > 1 || more[0] != 0;

    draws_put(world->out, braces ? "{" : "");
    for (uint32_t i = from; i < to; i++) {
        draws_put(world->out, i == from ? "" : ", ");
        random_put_name(world, order[i]);
    }
    random_put(world, more);
    draws_put(world->out, braces ? "}" : "");
}

/* Like put_side, with one client that stays with these servers, against all other processes. */
static void put_with_client(struct world *world, const uint8_t *order, uint32_t count)
{
    uint8_t side[SIDE_MAX + 1];

    memcpy(side, order, count);
    side[count] = (uint8_t)draws_between(&world->draws, world->servers, world->processes - 1);
    draws_put(world->out, "isolate ");
    put_side(world, side, 0, count + 1, "");
}

void random_put_bridge(struct world *world, const uint8_t *order)
{
    uint32_t listed = MIN(world->servers, SIDE_MAX);

    draws_put(world->out, "partition ");
    put_side(world, order, 1, listed / 2 + 1, "");
    draws_put(world->out, " | ");
    put_side(world, order, listed / 2 + 1, listed, "");
}

enum shape {
    SHAPE_TWO_SIDES,
    SHAPE_ROLE_AND_OTHERS,
    SHAPE_THREE_SIDES,
    SHAPE_BRIDGE, /* one server reaches both sides */
    SHAPE_ONE_WAY,
    SHAPE_WITH_CLIENT,
    SHAPES
};

/* Clients are on no side, and so reach all servers, except in SHAPE_WITH_CLIENT. */
static void put_shape(struct world *world, enum shape shape)
{
    uint32_t listed = MIN(world->servers, SIDE_MAX);
    uint32_t few = listed / 2; /* mostly the largest minority, or half of the servers */
    uint8_t order[PROCESSES_MAX];

    few = draws_one_in(&world->draws, 4) ? (uint32_t)draws_between(&world->draws, 1, few) : few;
    random_choose_servers(world, listed, order);
    if (shape == SHAPE_WITH_CLIENT && world->processes > world->servers) {
        put_with_client(world, order, few);
    } else if (shape == SHAPE_ONE_WAY) {
        bool out = draws_one_in(&world->draws, 2);

        draws_put(world->out, "cut ");
        put_side(world, order, out ? 0 : few, out ? few : listed, "");
        draws_put(world->out, " -> ");
        put_side(world, order, out ? few : 0, out ? listed : few, "");
    } else if (shape == SHAPE_ROLE_AND_OTHERS && few > 1) {
        draws_put(world->out, "partition ");
        put_side(world, order, 0, few - 1, ", <focus>");
        draws_put(world->out, " | rest");
    } else if ((shape == SHAPE_BRIDGE || shape == SHAPE_THREE_SIDES) && listed > 2) {
        random_put_bridge(world, order);
        draws_put(world->out, shape == SHAPE_BRIDGE ? "" : " | rest");
    } else {
        draws_put(world->out, "partition ");
        put_side(world, order, 0, few, "");
        draws_put(world->out, " | rest");
    }
}

static void put_partition(struct world *world, uint64_t at_ms)
{
    static const char *const aimed[] = {"partition <focus> | rest", "partition <focus> | rest",
                                        "cut <focus> -> all", "cut all -> <focus>"};
    uint64_t choice;

    random_choose_focus(world);
    choice = draws_below(&world->draws, SHAPES + ARRAY_COUNT(aimed));
    random_put_at(world, at_ms);
    if (choice < SHAPES) {
        put_shape(world, (enum shape)choice);
    } else {
        random_put(world, aimed[choice - SHAPES]);
    }
    random_put(world, " for [100ms..8s]\n");
}

/* ---- stragglers ---- */

/* What happens to the focus while its stragglers are on their way. */
static const struct random_row blows[] = {
    {BIT(CUT), "at #ms partition <focus> | rest for #ms\n"},
    {BIT(CUT), "at #ms partition <focus> | rest for #ms\n"},
    {BIT(CUT), "at #ms partition <focus> | rest for #ms\n"},
    {BIT(CUT), "at #ms partition <focus> | rest for #ms\n"},
    {BIT(CUT), "at #ms cut <focus> -> all for #ms\n"},
    {BIT(CUT), "at #ms isolate <focus> for #ms\n"},
    {BIT(PAUSE), "at #ms pause <focus> for #ms\n"},
    {BIT(CRASH), "at #ms crash <focus><power> for #ms\n"},
};

static void put_disruption(struct world *world, uint64_t at_ms, uint64_t for_ms)
{
    const struct random_row *blow = random_choose_row(world, blows, ARRAY_COUNT(blows));

    if (blow == NULL || at_ms >= world->faults_end_ms) {
        return;
    }
    for_ms = MIN(for_ms, world->faults_end_ms - at_ms);
    (void)random_put_if(world, blow->kinds, blow->words, NUMBERS(at_ms, for_ms));
    /* A server whose clock stands still does not notice that it has been cut off. */
    if (blow->kinds == BIT(CUT) && draws_one_in(&world->draws, 2)) {
        (void)random_put_if(world, BIT(CLOCK_STOPS), "at #ms freeze-clock <focus> for #ms\n",
                            NUMBERS(at_ms, for_ms));
    }
}

/* The generator does not know how long the protocol takes to move on, so each wave has a
 * length of its own. Half of the waves have both kinds of stragglers, if the world has both. */
static void put_wave(struct world *world, kind_set kinds, uint64_t at_ms)
{
    static const char *const links[] = {"everyone -> <focus>", "everyone -> <focus>",
                                        "<focus> -> everyone", "<focus> <-> everyone",
                                        "all <-> everyone"};
    const char *link = links[draws_below(&world->draws, ARRAY_COUNT(links))];
    uint64_t room_ms =
        world->faults_end_ms - world->faults_end_ms / 6; /* roles are not filled at once */
    uint64_t most_ms = MIN(room_ms, WAVE_MAX_MS);
    uint64_t length_ms =
        draws_between(&world->draws, (world->sparse ? most_ms * 3 / 4 : most_ms / 8) + 1, most_ms);
    uint64_t for_ms = draws_between(&world->draws, length_ms / 6, length_ms / 3) + 1;
    uint64_t least_ms = draws_between(&world->draws, length_ms / 4, length_ms / 2) + 1;
    uint64_t latest_ms = length_ms - length_ms / 6;
    uint64_t blow_ms = draws_between(&world->draws, for_ms / 2, for_ms);

    at_ms = world->faults_end_ms / 6 + at_ms * (room_ms - length_ms) / world->faults_end_ms;
    kinds |= draws_one_in(&world->draws, 2) || world->sparse ? KINDS_STRAGGLE : 0;
    random_choose_focus(world);
    for (uint32_t i = 0; i < 2; i++) {
        const kind_set kind = i == 0 ? BIT(STRAGGLER) : BIT(LATE_COPY);

        if ((kinds & kind) == 0) {
            continue;
        }
        (void)random_put_if(world, kind, kind == BIT(STRAGGLER) ? "at #ms late " : "at #ms dup ",
                            &at_ms);
        (void)random_put_if(world, kind, link, NULL);
        (void)random_put_if(world, kind,
                            kind == BIT(STRAGGLER) ? " [20|40|60|80]%" : " [30|100|100]%", NULL);
        if (random_put_if(world, kind, " by=#ms..#ms for #ms\n",
                          NUMBERS(least_ms, latest_ms, for_ms))) {
            random_await(world, at_ms + for_ms + latest_ms);
        }
    }
    if (!draws_one_in(&world->draws, 5)) {
        put_disruption(world, at_ms + blow_ms, length_ms);
    }
}

static void put_stragglers(struct world *world, uint64_t at_ms)
{
    put_wave(world, BIT(STRAGGLER), at_ms);
}

static void put_late_copies(struct world *world, uint64_t at_ms)
{
    put_wave(world, BIT(LATE_COPY), at_ms);
}

void random_write_partitions(void *context)
{
    random_repeat(context, PART_PARTITIONS, put_partition);
}

void random_write_wave(void *context)
{
    random_repeat(context, PART_WAVE, put_stragglers);
}

void random_write_stragglers(void *context)
{
    random_repeat(context, PART_STRAGGLERS, put_stragglers);
}

void random_write_late_copies(void *context)
{
    random_repeat(context, PART_LATE_COPIES, put_late_copies);
}
