/* random_byz_lock.c - partitions in which one honest server decides alone.
 *
 * The rules for locks, view changes and their certificates matter only if a value has been decided
 * and the other servers do not know it. Independent partitions rarely have that result, so some
 * worlds arrange it:
 *
 * - Some servers miss one phase of a round, so that the others are a bare quorum.
 * - One of those others is not heard from a later phase on. Only it can collect that quorum.
 *
 * The order of the guest's records is taken as the order of its phases. */
#include "sim/search/random/random_byz.h"

#include "base/bits.h"
#include "sim/scenario/twins.h"

/* A phase has a round and a value. */
static bool is_phase(const struct tactic *tactic, uint32_t index)
{
    const struct guest *guest = tactic->world->guest;

    return scn_round_field(guest, &guest->records[index]) != NULL &&
           tactic_record_has(tactic, &guest->records[index], WANT_VALUE);
}

/* The nth phase from 0, or the last one if there are fewer; SIM_NONE if there is none. */
static uint32_t find_phase(const struct tactic *tactic, uint64_t nth)
{
    uint32_t found = SIM_NONE;
    uint64_t seen = 0;

    for (uint32_t i = 0; i < tactic->world->guest->record_count && seen <= nth; i++) {
        if (is_phase(tactic, i)) {
            found = i;
            seen++;
        }
    }
    return found;
}

const struct guest_record *tactic_first_phase(const struct tactic *tactic)
{
    uint32_t index = scn_has_rounds(tactic->world->guest) ? find_phase(tactic, 0) : SIM_NONE;

    return index == SIM_NONE ? NULL : &tactic->world->guest->records[index];
}

void random_choose_lock(struct world *world)
{
    const kind_set exploits = BIT(EQUIVOCATE) | BIT(CERTIFICATE) | BIT(COPY) | BIT(AMNESIA);
    const struct guest *guest = world->guest;

    random_part_enter(&world->draws, PART_LOCK_CHOICE);
    world->locks = (world->drawn & (BIT(ROUND_CUT) | BIT(TWIN))) == BIT(ROUND_CUT) &&
                   (world->drawn & exploits) != 0 && scn_has_rounds(guest) &&
                   !guest->streams_only && world->servers >= world->faulty_count + 3 &&
                   draws_below(&world->draws, 5) < 2;
}

static void put_types(struct world *world, uint32_t from, uint32_t count)
{
    for (uint32_t i = from; i < world->guest->record_count && i < from + count; i++) {
        draws_put(world->out, i == from ? " on " : ", ");
        draws_put(world->out, world->guest->records[i].name);
    }
    draws_put(world->out, "\n");
}

void attack_write_lock(struct attack *attack)
{
    static const uint8_t last_phases[] = {1, 2, 2, 2, 2, 3};
    struct world *world = attack->world;
    struct draws *draws = &world->draws;
    const struct tactic tactic = {.attack = attack, .world = world};
    uint32_t quorum = (world->servers + world->tolerated) / 2 + 1;
    uint64_t others = attack_honest(attack);
    uint64_t late = 0;
    struct bytes *out = random_keep_if(world, BIT(ROUND_CUT));
    uint32_t missed;
    uint32_t hidden;
    uint32_t alone;

    random_part_enter(draws, PART_LOCK);
    attack->round = draws_one_in(draws, 6) ? 1 : 0;
    missed = find_phase(&tactic, draws_one_in(draws, 3) ? 1 : 0);
    hidden = find_phase(&tactic, last_phases[draws_below(draws, sizeof(last_phases))]);
    alone = tactic_choose_server(&tactic, others);
    others &= ~(1ull << alone);
    for (uint32_t i = quorum; i < world->servers && i < quorum + SCN_ROLES_MAX && late != others;
         i++) {
        late |= 1ull << tactic_choose_server(&tactic, others & ~late);
    }
    if (missed != SIM_NONE && late != 0) {
        (void)random_put_if(world, 0, "round     # cut all -> ", &attack->round);
        attack_put_servers(world, late);
        put_types(world, missed, 1);
        draws_put(world->out, "round     any cut ");
        random_put_name(world, alone);
        draws_put(world->out, " -> all");
        put_types(world, hidden, SCN_ROUND_RECORDS_MAX);
    }
    world->out = out;
    attack->round++; /* the Byzantine nodes act in the next round */
}
