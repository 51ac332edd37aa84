/* random_byz_put.c - chooses the Byzantine nodes, and the scopes and targets of their tactics. */
#include "base/array.h"
#include "base/bits.h"
#include "base/minmax.h"
#include "sim/generate/random/random_byz.h"
#include "sim/generate/random/random_twins.h"
#include "sim/scenario/scenario.h"

/* ---- the Byzantine nodes ---- */

/* Set `voting`, and `tolerated` for equal votes. A run reports an invalid voting power. */
static void read_claim(struct world *world)
{
    const struct guest *guest = world->guest;
    size_t size = (guest->option_count + 1) * sizeof(struct guest_value);
    struct guest_value *options =
        guest_has_claim(guest) ? mem_get_zero(world->out->mem, size) : NULL;
    const struct voting_cluster cluster = {guest, options, world->scenario->server_count};
    char buffer[200];
    struct text why;

    if (options == NULL) {
        return;
    }
    scenario_cluster_values(world->scenario, options);
    world->tolerated = guest->byzantine->tolerates(options, cluster.servers);
    text_init(&why, buffer, sizeof(buffer));
    if (!voting_read(&cluster, &world->voting, &why)) {
        world->voting.count = 0;
    }
    mem_put(world->out->mem, options, size);
}

/* Most protocols rotate their leader, beginning with one of the first servers, and a Byzantine
 * leader can do the most harm. So half of the worlds take consecutive servers from there. */
static void choose_by_number(struct world *world)
{
    uint64_t count = world->tolerated;
    uint64_t first;

    random_part_enter(&world->draws, PART_FAULTY_COUNT);
    count = count == 0 ? 1 : count;
    count = draws_one_in(&world->draws, 3) ? draws_between(&world->draws, 1, count) : count;
    count = world->ask->faulty > 0 ? world->ask->faulty : count;
    count = MIN(count, world->servers);
    world->faulty_count = (uint32_t)MIN(count, SCN_ROLES_MAX);
    random_part_enter(&world->draws, PART_FAULTY_SERVERS);
    first = draws_below(&world->draws, 4);
    random_choose_servers(world, world->faulty_count, world->faulty);
    for (uint32_t i = 0; first < 2 && i < world->servers; i++) {
        world->faulty[i] = (uint8_t)((first + i) % world->servers);
    }
}

void random_choose_faulty(struct world *world)
{
    read_claim(world);
    (world->voting.count > 0 ? random_choose_by_power : choose_by_number)(world);
    random_choose_plot(world);
}

/* ---- scopes ---- */

static uint32_t choose_server(struct world *world, uint64_t servers)
{
    for (uint64_t skip = draws_below(&world->draws, bits_count(servers)); skip > 0; skip--) {
        servers &= servers - 1;
    }
    return (uint32_t)__builtin_ctzll(servers);
}

uint32_t tactic_choose_server(const struct tactic *tactic, uint64_t servers)
{
    return choose_server(tactic->world, servers);
}

/* Some of the honest servers, but not all of several; often half of them. */
static uint64_t choose_victims(const struct attack *attack)
{
    struct draws *draws = &attack->world->draws;
    uint64_t left = attack_honest(attack);
    uint64_t most = bits_count(left);
    uint64_t count = most;
    uint64_t victims = 0;

    if (most > 1) {
        count = draws_one_in(draws, 2) ? (most + draws_below(draws, 2)) / 2
                                       : draws_between(draws, 1, most - 1);
    }
    for (uint64_t i = 0; i < count && i < SCN_ROLES_MAX; i++) {
        victims |= 1ull << choose_server(attack->world, left & ~victims);
    }
    return victims;
}

uint64_t random_choose_open_time(struct world *world)
{
    return (draws_one_in(&world->draws, 2) ? draws_spread : draws_between)(&world->draws, 1,
                                                                           world->faults_end_ms);
}

static uint64_t choose_round(struct draws *draws)
{
    static const uint8_t rounds[] = {0, 0, 0, 1, 1, 1, 2, 3};

    return rounds[draws_below(draws, ARRAY_COUNT(rounds))];
}

void attack_begin(struct attack *attack, struct world *world)
{
    *attack = (struct attack){.world = world};
    bytes_init(&attack->outline.table, world->out->mem);
    for (uint32_t i = 0; i < world->faulty_count; i++) {
        attack->faulty |= 1ull << world->faulty[i];
    }
    attack->victims = choose_victims(attack);
    attack->round = choose_round(&world->draws);
    attack->lasts = draws_one_in(&world->draws, 2) && guest_has_claim(world->guest);
}

void attack_end(struct attack *attack)
{
    bytes_drop(&attack->outline.table);
}

/* A name that a scenario line can contain as it is. */
static bool is_word(const char *name)
{
    return name[0] != 0 &&
           name[strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-")] ==
               0;
}

static bool has_field(const struct guest_record *record, const char *name)
{
    for (uint32_t i = 0; i < record->field_count; i++) {
        if (strcmp(record->fields[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* A counter of a random record that a line can test: a round, a height or a sequence number. */
static const char *choose_counter(const struct tactic *tactic)
{
    const struct guest_record *record = tactic_choose_record(tactic, UINT32_MAX);
    struct parts *outline = &tactic->attack->outline;
    const char *chosen = NULL;
    uint64_t seen = 0;

    if (record == NULL) {
        return NULL;
    }
    parts_outline(outline, tactic->world->guest, record);
    for (uint32_t i = 0; i < parts_count(outline); i++) {
        const struct part *part = parts_at(outline, i);

        if (part->kind == GUEST_PART_COUNTER && part->depth == 0 && is_word(part->name) &&
            has_field(record, part->name) && draws_one_in(&tactic->world->draws, ++seen)) {
            chosen = part->name;
        }
    }
    return chosen;
}

struct tactic tactic_begin(struct attack *attack)
{
    struct world *world = attack->world;
    struct draws *draws = &world->draws;
    struct tactic tactic = {
        .attack = attack, .world = world, .senders = attack->faulty, .sign = "="};
    const struct guest_byzantine *byzantine = world->guest->byzantine;
    uint64_t scope = draws_below(draws, 8);

    tactic.victims = draws_one_in(draws, 4) ? choose_victims(attack) : attack->victims;
    tactic.until_ms = attack->lasts ? 0 : world->faults_end_ms;
    if (attack->after_decision && scope < 6) { /* they follow the protocol until then */
        tactic.counter = byzantine->round;
        tactic.round = attack->round - 1;
        tactic.sign = ">";
    } else if (world->plot == PLOT_ECLIPSE && scope < 6) {
        tactic.victims = attack->victims;
    } else if (scope < 3) {
        tactic.counter = choose_counter(&tactic);
        tactic.round = draws_one_in(draws, 4) ? choose_round(draws) : attack->round;
        tactic.sign = draws_one_in(draws, 4) ? ">" : "=";
        /* Heights and sequence numbers usually begin at 1. */
        if (tactic.counter != NULL &&
            (byzantine->round == NULL || strcmp(tactic.counter, byzantine->round) != 0)) {
            tactic.round++;
        }
    } else if (scope < 5) {
        tactic.from_ms = world->ask->traits.has_programs ? draws_below(draws, world->faults_end_ms)
                                                         : random_choose_open_time(world) - 1;
        tactic.until_ms = scope == 3
                              ? draws_between(draws, tactic.from_ms + 1, world->faults_end_ms)
                              : tactic.until_ms;
    }
    return tactic;
}

/* ---- targets ---- */

const struct guest_record *tactic_choose_record(const struct tactic *tactic, uint64_t one_in)
{
    const struct guest *guest = tactic->world->guest;

    if (draws_one_in(&tactic->world->draws, one_in) || guest->record_count == 0) {
        return NULL;
    }
    return &guest->records[draws_below(&tactic->world->draws, guest->record_count)];
}

static bool is_wanted(const struct parts *outline, const struct part *part, enum want want)
{
    bool listed = false;

    for (const struct part *step = part;; step = parts_at(outline, step->parent)) {
        if (step->name != NULL && !is_word(step->name)) {
            return false;
        }
        listed = listed || step->name == NULL;
        if (step->parent == SIM_NONE) {
            break;
        }
    }
    switch (want) {
    case WANT_SCALAR:
        return part_is_scalar(part) && part->kind != GUEST_PART_FIXED;
    case WANT_VALUE:
        return part->kind == GUEST_PART_VALUE && !listed;
    case WANT_OWN_VALUE:
        return part->kind == GUEST_PART_VALUE && part->depth == 0;
    case WANT_CONTENT:
        return part->kind == GUEST_PART_VALUE || part->kind == GUEST_PART_COUNTER;
    case WANT_INNER_VALUE:
        return part->kind == GUEST_PART_VALUE && part->depth > 0;
    case WANT_INNER_COUNTER:
        return part->kind == GUEST_PART_COUNTER && part->depth > 0;
    case WANT_COUNTER:
        return part->kind == GUEST_PART_COUNTER && part->depth == 0;
    case WANT_EVIDENCE:
        return part_is_evidence(part) && !listed;
    case WANT_ANY:
        return part->kind != GUEST_PART_FIXED && !part_is_node(part);
    case WANT_ELEMENT:
        return part->name == NULL;
    case WANT_SENDER:
        return part->kind == GUEST_PART_SENDER && !listed;
    case WANT_SIGNER:
        return part_is_node(part) && listed;
    }
    return false;
}

bool tactic_record_has(const struct tactic *tactic, const struct guest_record *record,
                       enum want want)
{
    struct parts *outline = &tactic->attack->outline;

    parts_outline(outline, tactic->world->guest, record);
    for (uint32_t i = 0; i < parts_count(outline); i++) {
        if (is_wanted(outline, parts_at(outline, i), want)) {
            return true;
        }
    }
    return false;
}

/* Each type of message is equally likely, however many parts it has. */
static const struct guest_record *choose_record_with(const struct tactic *tactic, enum want want)
{
    const struct guest *guest = tactic->world->guest;
    const struct guest_record *chosen = NULL;
    uint64_t seen = 0;

    for (uint32_t i = 0; i < guest->record_count; i++) {
        if (tactic_record_has(tactic, &guest->records[i], want) &&
            draws_one_in(&tactic->world->draws, ++seen)) {
            chosen = &guest->records[i];
        }
    }
    return chosen;
}

bool tactic_choose_target(const struct tactic *tactic, const struct guest_record *record,
                          enum want want, struct target *target)
{
    static const char *const elements[] = {"*", "*", "0", "last"};
    struct parts *outline = &tactic->attack->outline;
    struct draws *draws = &tactic->world->draws;
    uint32_t chosen = SIM_NONE;
    uint64_t seen = 0;
    struct text path;

    target->record = record == NULL ? choose_record_with(tactic, want) : record;
    if (target->record == NULL) {
        return false;
    }
    parts_outline(outline, tactic->world->guest, target->record);
    for (uint32_t i = 0; i < parts_count(outline); i++) {
        if (is_wanted(outline, parts_at(outline, i), want) && draws_one_in(draws, ++seen)) {
            chosen = i;
        }
    }
    if (chosen == SIM_NONE) {
        return false;
    }
    target->part = *parts_at(outline, chosen);
    text_init(&path, target->path, sizeof(target->path));
    parts_put_path(outline, chosen, elements[draws_below(draws, ARRAY_COUNT(elements))], &path);
    return !path.cut;
}

uint64_t tactic_choose_receivers(const struct tactic *tactic)
{
    return draws_one_in(&tactic->world->draws, 2) ? tactic->victims : 0;
}

/* ---- lines ---- */

void attack_put_servers(struct world *world, uint64_t servers)
{
    bool braces = bits_count(servers) > 1;

    draws_put(world->out, braces ? "{" : "");
    for (; servers != 0; servers &= servers - 1) {
        random_put_name(world, (uint64_t)__builtin_ctzll(servers));
        draws_put(world->out, (servers & (servers - 1)) != 0 ? ", " : "");
    }
    draws_put(world->out, braces ? "}" : "");
}

void tactic_put(const struct tactic *tactic, const struct guest_record *record, const char *words)
{
    struct world *world = tactic->world;

    draws_put(world->out, "byz       ");
    random_put_side(
        world, (struct twins_side){tactic->senders,
                                   tactic->with_twins
                                       ? random_some_of(world, tactic->senders,
                                                        SCN_ROLES_MAX - bits_count(tactic->senders))
                                       : 0});
    draws_put(world->out, " on ");
    draws_put(world->out, record == NULL ? "any" : record->name);
    if (tactic->counter != NULL && (record == NULL || has_field(record, tactic->counter))) {
        draws_put(world->out, "(");
        draws_put(world->out, tactic->counter);
        draws_put(world->out, tactic->sign);
        draws_put_u64(world->out, tactic->round);
        draws_put(world->out, ")");
    }
    draws_put(world->out, " ");
    random_put(world, words);
}

void tactic_put_end(const struct tactic *tactic, uint64_t receivers)
{
    struct world *world = tactic->world;

    if (receivers != 0) {
        draws_put(world->out, " to ");
        attack_put_servers(world, receivers);
    } else if (world->guest->service != NULL && guest_has_claim(world->guest)) {
        draws_put(world->out, " to all"); /* the clients of a service believe a single server */
    }
    if (tactic->from_ms > 0) {
        (void)random_put_if(world, 0, " from #ms", &tactic->from_ms);
    }
    if (tactic->until_ms > 0) {
        (void)random_put_if(world, 0, " until #ms", &tactic->until_ms);
    }
    draws_put(world->out, "\n");
}
