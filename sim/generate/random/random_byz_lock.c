/* random_byz_lock.c - the plots of worlds: partitions that prepare an attack.
 *
 * The rules for locks, view changes and their certificates matter only if a value has been decided
 * and the other servers do not know it. Independent partitions rarely have that result, so some
 * worlds arrange it:
 *
 * - Some servers miss one phase of a round, so that the others are a bare quorum.
 * - One of those others is not heard from a later phase on. Only it can collect that quorum.
 *
 * The order of the phases is that in which a run without faults has first sent them.
 *
 * A forged message matters only while its receiver does not know better. So in other worlds, one
 * server hears only the Byzantine nodes. */
#include "sim/generate/random/random_byz.h"

#include "base/bits.h"
#include "sim/generate/random/twins_space.h"
#include "sim/scenario/twins.h"

/* A phase has a round and a value. */
static bool is_phase(const struct tactic *tactic, uint32_t index)
{
    const struct guest *guest = tactic->world->guest;

    return scn_round_field(guest, &guest->records[index]) != NULL &&
           tactic_record_has(tactic, &guest->records[index], WANT_VALUE);
}

struct message_order attack_order_types(struct attack *attack, uint64_t *calm)
{
    const struct world *world = attack->world;
    const struct message_order *seen = &world->ask->calm_order;
    const struct tactic tactic = {.attack = attack, .world = attack->world};
    struct message_order order = {};
    uint64_t listed = 0;

    for (uint32_t i = 0; i < seen->count; i++) {
        if (is_phase(&tactic, seen->types[i])) {
            order.types[order.count++] = seen->types[i];
            listed |= 1ull << seen->types[i];
        }
    }
    for (uint32_t type = 0; type < MIN(world->guest->record_count, RANDOM_TYPES_MAX); type++) {
        if ((listed >> type & 1) == 0) {
            order.types[order.count++] = (uint8_t)type;
        }
    }
    if (calm != NULL) {
        *calm = listed;
    }
    return order;
}

uint64_t random_types_after(struct world *world, uint64_t types)
{
    struct attack attack = {.world = world};
    struct message_order order;
    uint64_t later = 0;

    bytes_init(&attack.outline.table, world->out->mem);
    order = attack_order_types(&attack, NULL);
    attack_end(&attack);
    for (uint32_t i = order.count; i-- > 0 && (types >> order.types[i] & 1) == 0;) {
        later |= 1ull << order.types[i];
    }
    return types == 0 ? 0 : later;
}

/* The nth phase from 0, or the last one if there are fewer; SIM_NONE if there is none. */
static uint32_t find_phase(const struct tactic *tactic, uint64_t nth)
{
    const struct message_order order = attack_order_types(tactic->attack, NULL);
    uint32_t found = SIM_NONE;
    uint64_t seen = 0;

    for (uint32_t i = 0; i < order.count && seen <= nth; i++) {
        if (is_phase(tactic, order.types[i])) {
            found = order.types[i];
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

uint64_t random_phases(struct world *world)
{
    struct attack attack = {.world = world};
    const struct tactic tactic = {.attack = &attack, .world = world};
    uint64_t types = 0;

    bytes_init(&attack.outline.table, world->out->mem);
    for (uint32_t i = 0; i < world->guest->record_count && i < 64; i++) {
        types |= is_phase(&tactic, i) ? 1ull << i : 0;
    }
    attack_end(&attack);
    return types;
}

static bool can_have_episode(const struct world *world)
{
    return guest_has_claim(world->guest) && world->guest->trace_event_count > 0 &&
           world->servers <= TWINS_SERVERS_MAX && world->servers >= world->faulty_count + 2;
}

void random_choose_plot(struct world *world)
{
    const kind_set exploits = BIT(EQUIVOCATE) | BIT(CERTIFICATE) | BIT(COPY) | BIT(AMNESIA);
    const struct guest *guest = world->guest;
    const bool exploitable = (world->drawn & exploits) != 0 && scn_has_rounds(guest) &&
                             !guest->streams_only && world->servers >= world->faulty_count + 3;
    uint64_t choice;

    if ((world->drawn & BIT(REUSE)) != 0) {
        world->plot = PLOT_EVIDENCE;
        return;
    }
    if ((world->drawn & BIT(ROUND_CUT)) == 0 || world->ask->traits.has_programs ||
        world->ask->rounds > 0) {
        return;
    }
    random_part_enter(&world->draws, PART_LOCK_CHOICE);
    choice = draws_below(&world->draws, 10);
    if ((world->drawn & BIT(TWIN)) != 0) {
        world->plot = choice < 2 && can_have_episode(world) ? PLOT_EPISODE : PLOT_ROUNDS;
    } else if (choice < 4 && exploitable) {
        world->plot = PLOT_LOCK;
    } else if (choice == 4 && exploitable && can_have_episode(world)) {
        world->plot = PLOT_EPISODE;
    } else if ((choice >= 8 || (world->drawn & BIT(FLOOD)) != 0) && !guest->streams_only &&
               world->servers >= world->faulty_count + 2) {
        world->plot = PLOT_ECLIPSE;
    }
}

void attack_put_types(struct attack *attack, uint64_t types)
{
    const struct message_order order = attack_order_types(attack, NULL);
    struct world *world = attack->world;
    uint32_t count = 0;

    for (uint32_t i = 0; i < order.count && count < SCN_ROUND_RECORDS_MAX; i++) {
        if ((types >> order.types[i] & 1) != 0) {
            draws_put(world->out, count++ == 0 ? " on " : ", ");
            draws_put(world->out, world->guest->records[order.types[i]].name);
        }
    }
}

uint64_t attack_choose_late(struct attack *attack, uint64_t insiders)
{
    struct world *world = attack->world;
    const struct tactic tactic = {.attack = attack, .world = world};
    const uint32_t quorum = (world->servers + world->tolerated) / 2 + 1;
    const uint64_t others = attack_honest(attack) & ~insiders;
    uint64_t late = 0;

    if (world->voting.count > 0) {
        late = others & ~random_choose_voters(
                            world, (struct voters_wanted){.among = others,
                                                          .helpers = attack->faulty | insiders});
        return random_some_of(world, late, SCN_ROLES_MAX);
    }
    for (uint32_t i = quorum; i < world->servers && i < quorum + SCN_ROLES_MAX && late != others;
         i++) {
        late |= 1ull << tactic_choose_server(&tactic, others & ~late);
    }
    return late;
}

static void write_lock(struct attack *attack)
{
    static const uint8_t last_phases[] = {1, 2, 2, 2, 2, 3};
    struct world *world = attack->world;
    struct draws *draws = &world->draws;
    const struct tactic tactic = {.attack = attack, .world = world};
    struct bytes *out = random_keep_if(world, BIT(ROUND_CUT));
    uint64_t late;
    uint32_t missed;
    uint32_t hidden;
    uint32_t alone;

    random_part_enter(draws, PART_LOCK);
    attack->round = draws_one_in(draws, 6) ? 1 : 0;
    missed = find_phase(&tactic, draws_one_in(draws, 3) ? 1 : 0);
    hidden = find_phase(&tactic, last_phases[draws_below(draws, sizeof(last_phases))]);
    alone = tactic_choose_server(&tactic, attack_honest(attack));
    late = attack_choose_late(attack, 1ull << alone);
    if (missed != SIM_NONE && hidden != SIM_NONE && late != 0) {
        (void)random_put_if(world, 0, "round     # cut all -> ", &attack->round);
        attack_put_servers(world, late);
        attack_put_types(attack, 1ull << missed);
        draws_put(world->out, "\nround     any cut ");
        random_put_name(world, alone);
        draws_put(world->out, " -> all");
        attack_put_types(attack, 1ull << hidden | random_types_after(world, 1ull << hidden));
        draws_put(world->out, "\n");
    }
    world->out = out;
}

/* The others go on deciding, so the Byzantine nodes have decisions and certificates to alter. */
static void write_eclipse(struct attack *attack)
{
    struct world *world = attack->world;
    const struct tactic tactic = {.attack = attack, .world = world};
    struct bytes *out = random_keep_if(world, BIT(ROUND_CUT));

    random_part_enter(&world->draws, PART_LOCK);
    attack->victims = 1ull << tactic_choose_server(&tactic, attack_honest(attack));
    draws_put(world->out, "round     any cut ");
    attack_put_servers(
        world, random_some_of(world, attack_honest(attack) & ~attack->victims, SCN_ROLES_MAX));
    draws_put(world->out, " -> ");
    attack_put_servers(world, attack->victims);
    draws_put(world->out, "\n");
    world->out = out;
}

void attack_write_plot(struct attack *attack)
{
    struct world *world = attack->world;

    if (world->plot == PLOT_EVIDENCE) {
        attack_write_evidence(attack);
    } else if (world->plot == PLOT_ECLIPSE) {
        write_eclipse(attack);
    } else if (world->plot == PLOT_LOCK) {
        write_lock(attack);
        world->last_round = attack->round++;
        attack->after_decision = true;
    } else if (world->plot == PLOT_EPISODE && (world->drawn & BIT(TWIN)) == 0) {
        attack->round = 1;
        attack->after_decision = true;
    }
}
