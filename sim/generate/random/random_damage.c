/* random_damage.c - faults that destroy data which a server has synced: corrupt files, wiped disks,
 * restored backups, and disks that lie about fsync.
 *
 * No protocol survives them on a quorum, so they strike a minority that is fixed for each world. */
#include "base/array.h"
#include "sim/generate/random/random_world.h"

/* The file is chosen by number, since the generator does not know the names. The end of a file is
 * often the only part that is not in a snapshot, so half of the positions are near it. */
static const char *const corruptions[] = {
    "          rot <focus> * nth=[1..12] at=#%\n",
    "          rot <focus> * nth=[1..12] at=#%\n",
    "          rot <focus> * nth=[1..12] at=#%\n",
    "          blank <focus> * nth=[1..12] at=#% bytes=[1..512]\n",
    "          misdirect <focus> * nth=[1..12]\n",
    "          shorten <focus> * nth=[1..12] at=#%\n",
    "          lose <focus> * nth=[1..12]\n",
};

static const struct random_row losses[] = {
    {BIT(DAMAGE), "at #ms crash <focus> for [5ms..2s]\n"},
    {BIT(DAMAGE), "at #ms crash <focus> for [5ms..2s]\n"},
    {BIT(WIPE), "at #ms crash <focus> for [5ms..2s]\n          wipe <focus>\n"},
    {BIT(OLD_DISK), "at #ms crash <focus> for [5ms..2s]\n          restore <focus>\n"},
    {BIT(SYNC_LIES), "at #ms crash <focus> power for [5ms..2s]\n          repair <focus>\n"},
};

/* Of a cluster of programs, only the nodes lose data: a minority of all its servers could be a
 * majority of one group. */
static uint32_t minority_of(const struct world *world)
{
    return random_node_count(world) == 0 ? 0 : (random_node_count(world) - 1) / 2;
}

/* Set the focus to a server of the world's minority. */
static void choose_victim(struct world *world)
{
    uint64_t nth = draws_below(&world->draws, minority_of(world));
    struct draws own = world->draws;
    uint8_t order[PROCESSES_MAX];

    random_part_enter(&world->draws, PART_MINORITY);
    random_choose_servers(world, world->servers, order);
    world->draws = own;
    for (uint32_t i = 0; i < world->servers; i++) {
        if (random_is_node(world, order[i]) && nth-- == 0) {
            world->focus = world->names[order[i]];
        }
    }
}

static void put_loss(struct world *world, uint64_t at_ms)
{
    const struct random_row *loss = random_choose_row(world, losses, ARRAY_COUNT(losses));
    uint64_t earlier_ms = draws_spread(&world->draws, 20, 4000);

    if (loss == NULL || !random_has(world, loss->kinds)) {
        return;
    }
    earlier_ms = earlier_ms < at_ms ? at_ms - earlier_ms : at_ms / 2;
    choose_victim(world);
    if (loss->kinds == BIT(OLD_DISK)) {
        (void)random_put_if(world, 0, "at #ms backup <focus>\n", &earlier_ms);
    } else if (loss->kinds == BIT(SYNC_LIES)) {
        (void)random_put_if(world, 0, "at #ms lie-fsync <focus>\n", &earlier_ms);
    }
    (void)random_put_if(world, 0, loss->words, &at_ms);
    if (loss->kinds == BIT(DAMAGE)) {
        const char *how = corruptions[draws_below(&world->draws, ARRAY_COUNT(corruptions))];
        uint64_t from = draws_one_in(&world->draws, 2) ? 90 : 0;
        uint64_t percent = draws_between(&world->draws, from, 100);

        (void)random_put_if(world, 0, how, &percent);
    }
}

void random_write_damage(void *context)
{
    struct world *world = context;

    if (minority_of(world) > 0) {
        random_repeat(world, PART_DAMAGE, put_loss);
    }
}
