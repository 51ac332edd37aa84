/* random_twins.c - twins, and partitions that change with the round (Bano et al. 2021).
 *
 * Uniformly random partitions mostly leave no side with a quorum, or one side with everything. The
 * shapes here are therefore built around the size of a quorum. Partitions alone also cannot stop a
 * round between two of its phases, so other lines drop only some types of messages.
 *
 * The first few rounds each get faults of their own, because most protocols leave them only when
 * something fails. Other protocols go through rounds all the time. So the later rounds get a
 * partition for each stretch of a few rounds, and those recur for as long as the faults last.
 *
 * The messages of unmodified programs are opaque, so their partitions follow the clock or their
 * output. */
#include "sim/generate/random/random_twins.h"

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
    bool silenced;          /* its later types of messages are lost in all rounds */
    /* An attack often needs the same phase to fail in several rounds. So a world chooses types of
     * messages once, and most of its rounds use those. */
    uint64_t types;
    uint64_t period_ends_ms[ROUNDS_MAX];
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
    if (when->every > 0) {
        (void)random_put_if(world, 0, "every=# ", &when->every);
    }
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
    const struct world *world = plan->world;

    if (is_empty(present(plan, rest_of(plan, side)))) { /* clients may have a part in a round */
        draws_put(world->out, world->processes > world->servers ? "everyone" : "all");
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
    const struct voters_wanted wanted = {.among = plan->servers.first & ~twins & ~plan->lone,
                                         .helpers = twins,
                                         .count = honest,
                                         .falls_short = count < plan->quorum};
    struct twins_side side = {random_choose_voters(plan->world, wanted), 0};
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

/* A fast path needs all servers, so some partitions only choose the copy that they hear. */
static void write_split(struct plan *plan)
{
    const uint64_t twins = plan->servers.second;
    const uint64_t shape = draws_below(&plan->world->draws, twins != 0 ? 12 : 10);
    struct twins_side other;

    if (shape < 10) {
        other = choose_split(plan, shape);
    } else {
        other = shape == 10 ? (struct twins_side){twins, 0} : (struct twins_side){0, twins};
        plan->last = rest_of(plan, other);
    }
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

    if (types == 0 || is_empty(to) || is_empty(present(plan, link[0])) ||
        !random_has(world, BIT(ROUND_CUT)) || world->guest->streams_only) {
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

/* An honest server on the working side, or the copy of a twin that is there. */
static struct twins_side choose_lone(struct plan *plan)
{
    struct world *world = plan->world;
    const struct twins_side among = is_empty(plan->last) ? plan->servers : plan->last;
    const uint64_t twins = plan->servers.second;
    const uint64_t server = random_some_of(world, among.first & ~twins & ~plan->lone, 1);

    if (twins != 0 && draws_one_in(&world->draws, 5)) {
        return (among.first & twins) != 0 ? (struct twins_side){among.first & twins, 0}
                                          : (struct twins_side){0, among.second};
    }
    return (struct twins_side){server, 0};
}

/* Only one server completes a phase, and so decides or locks a value alone. Dropping its later
 * types keeps that a secret: for good, or until the next round has begun without it. */
static void write_lone(struct plan *plan, uint64_t types)
{
    struct world *world = plan->world;
    const struct twins_side lone = choose_lone(plan);
    const struct twins_side from_lone[] = {lone, plan->servers};
    const uint64_t later = random_types_after(world, types);
    const uint64_t secrecy = draws_below(&world->draws, 4);
    struct twins_when when = {.from_ms = plan->when.from_ms, .until_ms = world->faults_end_ms};

    put_cut(plan, &plan->when, (struct twins_side[]){plan->servers, rest_of(plan, lone)}, types);
    if (secrecy == 0 || plan->silenced) {
        return;
    }
    plan->lone = lone.first & ~plan->servers.second;
    if (secrecy == 1 || !plan->when.numbered) {
        put_cut(plan, &when, from_lone, types_of(plan, false) & later);
        plan->silenced = true;
        return;
    }
    put_cut(plan, &when, from_lone, types_of(plan, false) & ~types_of(plan, true));
    when = plan->when;
    when.high++;
    put_cut(plan, &when, from_lone, types_of(plan, true) & later);
}

/* The loss of a proposal or of votes leaves a round half done. That of other types mostly just
 * delays it. */
static uint64_t choose_types(struct plan *plan)
{
    struct world *world = plan->world;
    const uint32_t count = draws_one_in(&world->draws, 4) ? 2 : 1;
    const uint64_t phases = draws_one_in(&world->draws, 2) ? random_phases(world) : 0;

    return random_some_of(world, phases != 0 ? phases : types_of(plan, plan->numbered), count);
}

/* Drop one type of message, and sometimes a second one. */
static void write_phase(struct plan *plan, bool usual)
{
    struct world *world = plan->world;
    uint64_t shape = draws_below(&world->draws, 8);
    uint64_t types = usual ? plan->types : choose_types(plan);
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
    plan->lone = plan->silenced ? plan->lone : 0;
    phases = draws_between(&world->draws, splits ? 0 : 1, 2);
    for (uint64_t i = 0; i < phases && plan->lone == 0; i++) {
        choose_end(plan);
        write_phase(plan, i == 0 && !draws_one_in(&world->draws, 3));
    }
}

/* One step of an attack on locks: a single server completes the phase. */
static void write_lone_round(struct plan *plan, bool splits)
{
    struct world *world = plan->world;
    struct bytes *out = random_keep_if(world, BIT(ROUND_CUT));

    plan->last = (struct twins_side){0};
    plan->when.until_ms = world->faults_end_ms;
    if (splits) {
        write_split(plan);
    }
    world->out = out;
    write_lone(plan, plan->types);
}

/* Returns their sum, which is no multiple of the number of servers. Otherwise the same servers
 * would lead when the stretches recur. */
static uint64_t choose_lengths(struct world *world, uint64_t lengths[STRETCHES_MAX])
{
    const uint64_t usual = draws_between(&world->draws, 1, 3);
    const bool steady = draws_one_in(&world->draws, 2);
    uint64_t sum = 0;

    for (uint32_t i = 0; i < STRETCHES_MAX; i++) {
        lengths[i] =
            steady && !draws_one_in(&world->draws, 4) ? usual : draws_between(&world->draws, 1, 3);
        sum += lengths[i];
    }
    if (sum % world->servers == 0) {
        lengths[STRETCHES_MAX - 1]++;
        sum++;
    }
    return sum;
}

/* A bare quorum lets the protocol go on while some servers miss it. */
static struct twins_side choose_other_quorum(struct plan *plan, struct twins_side before)
{
    struct twins_side side = side_of(plan, plan->quorum);

    for (uint32_t i = 0; i < 3 && ((side.first ^ before.first) & ~plan->servers.second) == 0; i++) {
        side = side_of(plan, plan->quorum);
    }
    return side;
}

/* Two branches of a fork grow only if each gets a quorum more than once. So most worlds go round
 * two or three quorums. */
static void write_stretches(struct plan *plan, uint64_t round)
{
    static const uint8_t cycles[] = {2, 2, 3, STRETCHES_MAX};
    struct world *world = plan->world;
    struct bytes *out = random_keep_if(world, BIT(ROUND_CUT));
    const uint32_t cycle = cycles[draws_below(&world->draws, sizeof(cycles))];
    uint64_t lengths[STRETCHES_MAX];
    const uint64_t every = choose_lengths(world, lengths);
    struct twins_side sides[STRETCHES_MAX] = {0};

    plan->lone = plan->silenced ? plan->lone : 0;
    for (uint32_t i = 0; i < STRETCHES_MAX; round += lengths[i++]) {
        const struct twins_when when = {.numbered = true,
                                        .low = round,
                                        .high = round + lengths[i] - 1,
                                        .every = every,
                                        .until_ms = world->faults_end_ms};

        random_part_enter_variant(&world->draws, PART_STRETCHES, i);
        sides[i] = i >= cycle ? sides[i - cycle]
                              : choose_other_quorum(plan, i == 0 ? plan->last : sides[i - 1]);
        random_put_split(world, &when, present(plan, sides[i]),
                         present(plan, rest_of(plan, sides[i])));
    }
    world->out = out;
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

/* The first `count` rounds, or as many periods. */
static void write_opening(struct plan *plan, uint64_t count, bool numbered)
{
    struct world *world = plan->world;
    const uint64_t first = draws_one_in(&world->draws, 6) ? 1 : 0;
    const bool lone = draws_one_in(&world->draws, 3) && numbered && count > 1;

    plan->types = choose_types(plan);
    for (uint64_t i = 0; i < count; i++) {
        bool splits;

        random_part_enter_variant(&world->draws, PART_TWIN_ROUNDS, i);
        plan->when = (struct twins_when){.numbered = numbered, .low = first + i, .high = first + i};
        world->last_round = first + i;
        if (i + 1 == count && !draws_one_in(&world->draws, 3) && world->silence != SILENCE_EARLY) {
            plan->when.high += world->servers; /* for the next leaders, too */
        }
        if (!numbered) {
            plan->when.from_ms = i == 0 ? 0 : plan->period_ends_ms[i - 1];
            plan->when.until_ms = plan->period_ends_ms[i];
        }
        splits = draws_below(&world->draws, 4) < (plan->servers.second != 0 ? 3u : 1u) ||
                 (count == 1 && world->silence != SILENCE_EARLY);
        if (lone && (i + 1 < count || world->silence == SILENCE_EARLY)) {
            write_lone_round(plan, splits && draws_one_in(&world->draws, 2));
        } else if (numbered || plan->when.from_ms < plan->when.until_ms) {
            write_round(plan, splits);
        }
    }
}

/* Without rounds, the pace of the protocol is unknown. So the periods are equally long, or each is
 * several times as long as the one before it. */
static void choose_periods(struct plan *plan, uint64_t count)
{
    const uint64_t faults_end_ms = plan->world->faults_end_ms;
    const bool equal = draws_one_in(&plan->world->draws, 2);
    uint64_t end_ms = faults_end_ms;

    for (uint64_t i = count; i-- > 0;) {
        plan->period_ends_ms[i] = equal ? faults_end_ms * (i + 1) / count : end_ms;
        end_ms /=
            draws_spread(&plan->world->draws, 2, 4ull * ROUNDS_MAX * ROUNDS_MAX / count / count);
    }
}

static void write_schedule(struct plan *plan)
{
    struct world *world = plan->world;
    const uint64_t style = draws_below(&world->draws, 10);
    const bool numbered = plan->numbered && style > 0;
    const bool ends = world->silence == SILENCE_EARLY;
    const uint64_t count =
        style < 2 ? 1 : draws_between(&world->draws, 2, style < 6 ? 3 : ROUNDS_MAX);

    if (numbered && style >= 8 && !ends) {
        write_stretches(plan, 0);
        return;
    }
    choose_periods(plan, count);
    write_opening(plan, count, numbered);
    if (numbered && !ends) {
        write_stretches(plan, plan->when.high + 1);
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

uint64_t random_put_copies(struct world *world)
{
    const uint64_t listed = (1ull << MIN(world->servers, TWINS_SERVERS_MAX)) - 1;
    uint64_t twins = 0;

    for (uint32_t i = 0; (world->drawn & BIT(TWIN)) != 0 && i < world->faulty_count; i++) {
        twins |= 1ull << world->faulty[i];
    }
    random_put_twins(world, random_has(world, BIT(TWIN)) ? twins : 0);
    if (world->servers > 1) {
        write_requests(world, twins & listed);
    }
    return twins & listed;
}

void random_write_twins(void *context)
{
    struct world *world = context;
    struct plan plan = {.world = world,
                        .servers.first = (1ull << MIN(world->servers, TWINS_SERVERS_MAX)) - 1,
                        .quorum = world->servers / 2 + 1,
                        .numbered = scn_has_rounds(world->guest)};

    plan.servers.second = random_put_copies(world);
    if (world->tolerated > 0) { /* two such quorums share an honest server */
        plan.quorum = (world->servers + world->tolerated) / 2 + 1;
    }
    if (world->servers > 1) {
        random_part_enter(&world->draws, PART_TWINS);
        (world->ask->traits.messages_are_opaque ? write_periods : write_schedule)(&plan);
    }
}
