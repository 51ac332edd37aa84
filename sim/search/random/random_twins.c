/* random_twins.c - twins, and partitions that change with the round (Bano et al. 2021).
 *
 * Uniformly random partitions mostly leave no side with a quorum, or one side with everything. The
 * shapes here are therefore built around the size of a quorum. Partitions alone also cannot stop a
 * round between two of its phases, so other lines drop only some types of messages.
 *
 * The messages of unmodified programs are opaque, so their partitions follow the clock or their
 * output. */
#include "sim/search/random/random_twins.h"

#include "base/bits.h"
#include "base/minmax.h"
#include "sim/scenario/twins.h"

struct plan {
    struct world *world;
    struct twins_side servers; /* those that lines may name, and their twins */
    uint32_t quorum;
    bool numbered; /* messages have rounds */
    struct twins_when when;
    struct twins_side last; /* one side of the last partition */
    uint64_t lone;          /* a server that may have decided alone, as a set */
};

/* ---- printing ---- */

void random_put_side(struct world *world, struct twins_side side)
{
    bool braces = bits_count(side.first) + bits_count(side.second) > 1;
    const char *before = braces ? "{" : "";

    for (uint32_t i = 0; i < 2 * PROCESSES_MAX; i++) {
        if (((i % 2 == 0 ? side.first : side.second) >> (i / 2) & 1) != 0) {
            draws_put(world->out, before);
            random_put_name(world, i / 2);
            bytes_fill(world->out, SCN_TWIN_SUFFIX, i % 2);
            before = ", ";
        }
    }
    draws_put(world->out, braces ? "}" : "");
}

void random_put_twins(struct world *world, uint64_t twins)
{
    for (uint32_t i = 0; i < world->servers; i++) {
        if ((twins >> i & 1) != 0) {
            draws_put(world->out, "twin      ");
            random_put_name(world, i);
            random_part_enter(&world->draws, PART_TWIN_BIRTH);
            if (world->ask->traits.has_commands && world->ask->rounds == 0 &&
                world->form == FORM_SCATTERED && draws_one_in(&world->draws, 4)) {
                (void)random_put_if(
                    world, 0, " from #ms",
                    NUMBERS(draws_between(&world->draws, 1, world->faults_end_ms / 2)));
            }
            draws_put(world->out, "\n");
        }
    }
}

static void put_round(struct world *world, const struct twins_when *when)
{
    (void)random_put_if(world, 0,
                        !when->numbered           ? "round     any "
                        : when->low == when->high ? "round     # "
                                                  : "round     #..# ",
                        NUMBERS(when->low, when->high));
}

static void put_period(struct world *world, const struct twins_when *when)
{
    if (when->from_ms > 0) {
        (void)random_put_if(world, 0, " from #ms", NUMBERS(when->from_ms));
    }
    if (when->until_ms < world->faults_end_ms) { /* otherwise `heal` ends it */
        (void)random_put_if(world, 0, " until #ms", NUMBERS(when->until_ms));
    }
    draws_put(world->out, "\n");
}

static bool is_empty(struct twins_side side)
{
    return (side.first | side.second) == 0;
}

/* A partition by time is an ordinary one, because that also decides which copy a dial reaches. */
void random_put_split(struct world *world, const struct twins_when *when, struct twins_side one,
                      struct twins_side other)
{
    if (is_empty(one) || is_empty(other)) {
        return;
    }
    if (when->numbered) {
        put_round(world, when);
    } else {
        random_put_at(world, when->from_ms);
    }
    draws_put(world->out, "partition ");
    random_put_side(world, one);
    draws_put(world->out, " | ");
    random_put_side(world, other);
    if (when->numbered) {
        put_period(world, when);
    } else {
        (void)random_put_if(world, 0, " for #ms\n", NUMBERS(when->until_ms - when->from_ms));
    }
}

/* ---- sides ---- */

static struct twins_side rest_of(const struct plan *plan, struct twins_side side)
{
    return (struct twins_side){plan->servers.first & ~side.first,
                               plan->servers.second & ~side.second};
}

/* Without the twins, if they are omitted. The choices do not depend on that. */
static struct twins_side present(const struct plan *plan, struct twins_side side)
{
    side.second = random_has(plan->world, BIT(TWIN)) ? side.second : 0;
    return side;
}

static void put_servers(const struct plan *plan, struct twins_side side)
{
    if (is_empty(present(plan, rest_of(plan, side)))) {
        draws_put(plan->world->out, "all");
    } else {
        random_put_side(plan->world, side);
    }
}

/* `count` servers, with one copy of each twin. The other side then has as many as possible, and
 * has the lone server, whose decision this side may contradict. */
static struct twins_side side_of(struct plan *plan, uint32_t count)
{
    uint64_t twins = plan->servers.second;
    uint32_t honest = count > bits_count(twins) ? count - bits_count(twins) : 1;
    struct twins_side side = {
        random_some_of(plan->world, plan->servers.first & ~twins & ~plan->lone, honest), 0};
    bool second = draws_one_in(&plan->world->draws, 2);

    side.first |= second ? 0 : twins;
    side.second |= second ? twins : 0;
    return side;
}

static struct twins_side side_at_random(struct plan *plan)
{
    uint64_t first = draws_below(&plan->world->draws, 1ull << TWINS_SERVERS_MAX);
    uint64_t second = draws_below(&plan->world->draws, 1ull << TWINS_SERVERS_MAX);

    return (struct twins_side){first & plan->servers.first, second & plan->servers.second};
}

/* ---- the lines of one round, or of one period ---- */

/* Returns the second side; the first is plan->last. */
static struct twins_side choose_split(struct plan *plan, uint64_t shape)
{
    struct world *world = plan->world;
    struct twins_side side = side_of(plan, shape < 7 ? plan->quorum : plan->quorum - 1);
    struct twins_side other;

    if (shape == 7) { /* a quorum only if both copies are counted */
        side.first |= plan->servers.second;
        side.second = plan->servers.second;
    } else if (shape == 8) {
        side = side_at_random(plan);
    }
    other = rest_of(plan, side);
    if (shape == 6) { /* an honest server is on no side, and hears both copies */
        side.first &= ~random_some_of(world, side.first & ~plan->servers.second, 1);
    }
    plan->last = side;
    return other;
}

static void write_split(struct plan *plan)
{
    struct twins_side other = choose_split(plan, draws_below(&plan->world->draws, 10));

    random_put_split(plan->world, &plan->when, present(plan, plan->last), present(plan, other));
}

/* The types of messages that the line can name, as bits. */
static uint64_t types_of(const struct plan *plan, bool numbered)
{
    const struct guest *guest = plan->world->guest;
    uint64_t types = 0;

    for (uint32_t i = 0; i < guest->record_count && i < 64; i++) {
        types |= !numbered || scn_round_field(guest, &guest->records[i]) != NULL ? 1ull << i : 0;
    }
    return types;
}

/* Print a line that drops these types of messages, unless it would drop nothing. */
static void put_cut(const struct plan *plan, const struct twins_when *when,
                    const struct twins_side link[2], uint64_t types)
{
    struct world *world = plan->world;
    struct twins_side to = present(plan, link[1]);
    const char *before = " on ";

    if (types == 0 || is_empty(to) || !random_has(world, BIT(ROUND_CUT)) ||
        world->guest->streams_only) {
        return;
    }
    put_round(world, when);
    draws_put(world->out, "cut ");
    put_servers(plan, present(plan, link[0]));
    draws_put(world->out, " -> ");
    put_servers(plan, to);
    for (uint32_t i = 0; i < SCN_ROUND_RECORDS_MAX && types != 0; i++, types &= types - 1) {
        draws_put(world->out, before);
        draws_put(world->out, world->guest->records[__builtin_ctzll(types)].name);
        before = ", ";
    }
    put_period(world, when);
}

/* Only one server completes a phase, and so decides or locks a value alone. Protocols mostly list
 * their messages in the order of the phases, so dropping its later types keeps that a secret. */
static void write_lone(struct plan *plan, uint64_t types)
{
    struct world *world = plan->world;
    uint64_t among = is_empty(plan->last) ? plan->servers.first : plan->last.first;
    struct twins_side lone = {random_some_of(world, among & ~plan->servers.second, 1), 0};
    struct twins_when always = {.from_ms = plan->when.from_ms, .until_ms = world->faults_end_ms};
    uint64_t later = types == 0 ? 0 : UINT64_MAX << (63 - __builtin_clzll(types)) << 1;

    put_cut(plan, &plan->when, (struct twins_side[]){plan->servers, rest_of(plan, lone)}, types);
    if (!is_empty(lone) && !draws_one_in(&world->draws, 3)) {
        put_cut(plan, &always, (struct twins_side[]){lone, plan->servers},
                types_of(plan, false) & later);
        plan->lone = lone.first;
    }
}

/* Drop one type of message, and sometimes a second one. */
static void write_phase(struct plan *plan)
{
    struct world *world = plan->world;
    uint64_t shape = draws_below(&world->draws, 8);
    uint32_t count = draws_one_in(&world->draws, 4) ? 2 : 1;
    uint64_t types = random_some_of(world, types_of(plan, plan->when.numbered), count);
    struct twins_side deaf = side_at_random(plan);

    if (shape < 4) {
        write_lone(plan, types);
        return;
    }
    if (shape == 4) {
        deaf = (struct twins_side){random_some_of(world, plan->servers.first, 1), 0};
    } else if (shape == 5) {
        deaf = plan->servers;
    }
    put_cut(plan, &plan->when, (struct twins_side[]){plan->servers, deaf}, types);
}

/* Most lines last until the calm. If a line ends earlier, resent messages arrive late. */
static void choose_end(struct plan *plan)
{
    uint64_t faults_end_ms = plan->world->faults_end_ms;
    uint64_t early_ms = draws_between(&plan->world->draws, 1, faults_end_ms);

    if (plan->when.numbered) {
        plan->when.until_ms = draws_one_in(&plan->world->draws, 4) ? early_ms : faults_end_ms;
    }
}

static void write_round(struct plan *plan, bool splits)
{
    struct world *world = plan->world;
    struct bytes *out = random_keep_if(world, BIT(ROUND_CUT));
    uint64_t phases;

    plan->last = (struct twins_side){0};
    choose_end(plan);
    if (splits) {
        write_split(plan);
    }
    world->out = out;
    phases = draws_between(&world->draws, splits ? 0 : 1, 2);
    for (uint64_t i = 0; i < phases && plan->lone == 0; i++) {
        choose_end(plan);
        write_phase(plan);
    }
}

/* ---- a schedule ---- */

static void put_requests(struct world *world, uint64_t clients, struct twins_side copies)
{
    draws_put(world->out, "round     any cut ");
    random_put_side(world, (struct twins_side){clients, 0});
    draws_put(world->out, " -> ");
    random_put_side(world, copies);
    draws_put(world->out, "\n");
}

void random_put_shuffle(struct world *world, uint64_t twins)
{
    if (world->processes > world->servers && twins != 0 && !world->guest->streams_only) {
        draws_put(world->out, "at 0ms reorder clients -> ");
        random_put_side(world, (struct twins_side){twins, twins});
        draws_put(world->out, " 100%\n");
    }
}

/* The copies get different requests, so that they propose different values. */
static void write_requests(struct world *world, uint64_t twins)
{
    uint32_t count = world->processes - world->servers;
    uint64_t clients;
    uint64_t some;

    random_part_enter(&world->draws, PART_TWIN_REQUESTS);
    if (count == 0 || twins == 0 || !random_has(world, BIT(TWIN)) || world->guest->streams_only) {
        return;
    }
    if (draws_one_in(&world->draws, 3)) {
        random_put_shuffle(world, twins);
        return;
    }
    if (count == 1 || count > TWINS_SERVERS_MAX || draws_one_in(&world->draws, 3)) {
        draws_put(world->out, "at 0ms drop clients -> ");
        random_put_side(world, (struct twins_side){0, twins});
        draws_put(world->out, " 50%\n");
        return;
    }
    clients = ((1ull << count) - 1) << world->servers;
    some = random_some_of(world, clients, count / 2);
    put_requests(world, some, (struct twins_side){twins, 0});
    put_requests(world, clients & ~some, (struct twins_side){0, twins});
}

static void write_schedule(struct plan *plan)
{
    struct world *world = plan->world;
    uint64_t style = draws_below(&world->draws, 8);
    uint64_t count = style < 2 ? 1 : draws_between(&world->draws, 2, style < 6 ? 3 : ROUNDS_MAX);
    uint64_t first = draws_one_in(&world->draws, 6) ? 1 : 0;

    for (uint64_t i = 0; i < count; i++) {
        bool splits;

        random_part_enter_variant(&world->draws, PART_TWIN_ROUNDS, i);
        plan->when = (struct twins_when){
            .numbered = plan->numbered && style > 0, .low = first + i, .high = first + i};
        if (i + 1 == count && !draws_one_in(&world->draws, 3)) { /* for the next leaders, too */
            plan->when.high += world->servers;
        }
        if (!plan->when.numbered) {
            plan->when.from_ms = world->faults_end_ms * i / count;
            plan->when.until_ms = world->faults_end_ms * (i + 1) / count;
        }
        splits = draws_below(&world->draws, 4) < (plan->servers.second != 0 ? 3u : 1u) || style < 2;
        if (plan->when.numbered || plan->when.from_ms < plan->when.until_ms) {
            write_round(plan, splits);
        }
    }
}

/* ---- programs ---- */

static void put_pair(struct world *world, const char *verb, const struct twins_side sides[2],
                     const char *between)
{
    draws_put(world->out, verb);
    random_put_side(world, sides[0]);
    draws_put(world->out, between);
    random_put_side(world, sides[1]);
}

/* A partition begins when a server on the first side of the one before it prints a later round. */
static void put_at_round(struct world *world, uint64_t from_ms, uint64_t witness, uint64_t nth)
{
    (void)random_put_if(world, 0, "at #ms\non        ", NUMBERS(from_ms));
    random_put_name(world, (uint64_t)__builtin_ctzll(witness));
    draws_put(world->out, " prints \"");
    bytes_raw(world->out, world->round.at, world->round.len);
    draws_put(world->out, "\"");
    random_put_until(world, world->faults_end_ms, nth);
    draws_put(world->out, "heal all <-> all\n          ");
}

/* Rounds take seconds, so there are few periods. Without partitions of single phases, sides just
 * below a quorum are the best test of its size. A connection outlives a partition, so only a reset
 * lets a peer move to the other copy. */
static void write_periods(struct plan *plan)
{
    struct world *world = plan->world;
    const uint64_t count = draws_spread(&world->draws, 1, ROUNDS_MAX);
    const bool by_rounds = draws_one_in(&world->draws, 2) && world->round.len > 0;
    uint64_t from_ms = draws_one_in(&world->draws, 2)
                           ? 0
                           : draws_below(&world->draws, world->faults_end_ms / 3 + 1);
    uint64_t nth = 0;

    for (uint64_t i = 0; i < count && from_ms < world->faults_end_ms; i++) {
        const uint64_t honest = plan->last.first & ~plan->servers.second;
        struct twins_side sides[2];
        uint64_t length_ms = world->faults_end_ms - from_ms;

        random_part_enter_variant(&world->draws, PART_TWIN_ROUNDS, i);
        if (i + 1 < count && !by_rounds) {
            length_ms = draws_between(&world->draws, 1, 2 * length_ms / (count - i + 1) + 1);
        }
        nth += i == 0 ? 0 : draws_between(&world->draws, 1, 3);
        sides[1] = present(plan, choose_split(plan, draws_below(&world->draws, 13)));
        sides[0] = present(plan, plan->last);
        if (!is_empty(sides[0]) && !is_empty(sides[1]) && random_has(world, BIT(ROUND_CUT))) {
            if (by_rounds && honest != 0) {
                put_at_round(world, from_ms, random_some_of(world, honest, 1), nth);
            } else {
                random_put_at(world, from_ms);
            }
            put_pair(world, "partition ", sides, " | ");
            (void)random_put_if(world, 0, by_rounds ? "\n" : " for #ms\n", NUMBERS(length_ms));
            if (draws_one_in(&world->draws, 2) && world->guest->streams_only) {
                put_pair(world, "          break ", sides, " <-> ");
                draws_put(world->out, "\n");
            }
        }
        from_ms += by_rounds ? 0 : length_ms;
    }
}

void random_write_twins(void *context)
{
    struct world *world = context;
    uint32_t listed = MIN(world->servers, TWINS_SERVERS_MAX);
    struct plan plan = {.world = world,
                        .servers.first = (1ull << listed) - 1,
                        .quorum = world->servers / 2 + 1,
                        .numbered = scn_has_rounds(world->guest)};
    uint64_t twins = 0;

    for (uint32_t i = 0; (world->drawn & BIT(TWIN)) != 0 && i < world->faulty_count; i++) {
        twins |= 1ull << world->faulty[i];
    }
    random_put_twins(world, random_has(world, BIT(TWIN)) ? twins : 0);
    plan.servers.second = twins & plan.servers.first;
    if (world->tolerated > 0) { /* two such quorums share an honest server */
        plan.quorum = (world->servers + world->tolerated) / 2 + 1;
    }
    if (world->servers > 1) {
        write_requests(world, plan.servers.second);
        random_part_enter(&world->draws, PART_TWINS);
        (world->ask->traits.messages_are_opaque ? write_periods : write_schedule)(&plan);
    }
}
