/* dense_locking.c - the episodes that test whether a BFT protocol carries a decision from one
 * round to the next.
 *
 * A bare quorum, the insiders, works until its first honest member decides. At that instant, no
 * other one has. That server is cut off, and the remaining insiders form a new quorum with the
 * outsiders, which have seen nothing. The faulty nodes take part in both, through a twin or after
 * amnesia. So only the memory of the remaining honest insiders prevents a fork.
 *
 * Programs get a series of such episodes in a dense world. A world of a library is cheap, so it has
 * only one, and needs no calibration. */
#include "sim/generate/random/dense.h"

#include "base/array.h"
#include "sim/generate/random/line_pattern.h"
#include "sim/generate/random/random_twins.h"
#include "sim/scenario/twins.h"

#define PATIENCE 4u /* the most failovers that a line waits for a decision */

struct episode {
    struct dense *dense;
    struct world *world;
    uint64_t honest, twins; /* nodes, as bits */
    uint32_t quorum;
    /* The insiders: the honest ones, and one copy of each faulty node. */
    struct twins_side voters, helpers;
    const char *decision; /* the trace event of a library */
};

static uint64_t faulty_servers(const struct world *world)
{
    uint64_t servers = 0;

    for (uint32_t i = 0; i < world->faulty_count; i++) {
        servers |= 1ull << world->faulty[i];
    }
    return servers;
}

/* `restore` alone would not make a node Byzantine, so it also forgets once at its start. */
void dense_put_faulty_nodes(struct world *world)
{
    random_put_twins(world, random_has(world, BIT(TWIN)) ? faulty_servers(world) : 0);
    if (random_has(world, BIT(AMNESIA))) {
        draws_put(world->out, "byz       ");
        random_put_side(world, (struct twins_side){faulty_servers(world), 0});
        draws_put(world->out, " on any forget\n");
    }
}

/* ---- lines ---- */

/* The role `honest` would include the servers of other groups. */
static void put_honest(void *context)
{
    const struct episode *episode = context;

    random_put_side(episode->world, (struct twins_side){episode->honest, 0});
}

static void put_voters(void *context)
{
    const struct episode *episode = context;

    random_put_side(episode->world, episode->voters);
}

static void put_helpers(void *context)
{
    const struct episode *episode = context;

    random_put_side(episode->world, episode->helpers);
}

static void put_insiders(void *context)
{
    const struct episode *episode = context;
    struct twins_side side = episode->helpers;

    side.first |= episode->voters.first;
    random_put_side(episode->world, side);
}

static void put_first(void *context)
{
    const struct episode *episode = context;

    (void)random_put_if(episode->world, 0, "First#", NUMBERS(episode->dense->victims));
}

static void put_decision(void *context)
{
    const struct episode *episode = context;

    draws_put(episode->world->out, episode->decision);
}

/* The first decider, and the copies that have helped it. */
static void put_winners(void *context)
{
    const struct episode *episode = context;

    draws_put(episode->world->out, "{");
    put_first(context);
    for (uint64_t left = episode->twins; left != 0; left &= left - 1) {
        const uint64_t node = left & -left;

        draws_put(episode->world->out, ", ");
        random_put_side(episode->world, (struct twins_side){episode->helpers.first & node,
                                                            episode->helpers.second & node});
    }
    draws_put(episode->world->out, "}");
}

static void put_words(struct episode *episode, const char *words, const uint64_t *numbers)
{
    static const struct line_placeholder placeholders[] = {
        {"voters", put_voters},     {"helpers", put_helpers},
        {"insiders", put_insiders}, {"first", put_first},
        {"winners", put_winners},   {"honest", put_honest},
        {"decision", put_decision}, {0}};
    struct world *world = episode->world;

    line_pattern_put(&(struct line_pattern){&world->draws, world->out, placeholders, episode},
                     words, numbers);
    draws_put(world->out, "\n");
}

/* `words` must make no random choice, so that omitting a kind changes no other line. */
static void put_action(struct episode *episode, kind_set kinds, const char *words,
                       const uint64_t *numbers)
{
    if ((episode->world->kinds & kinds) == kinds) {
        dense_begin_action(episode->dense);
        put_words(episode, words, numbers);
    }
}

static void await_decision(struct episode *episode, const char *words)
{
    struct dense *dense = episode->dense;
    const uint64_t limit_ms = PATIENCE * dense->failover_ms;

    dense_end_line(dense);
    (void)random_put_if(episode->world, 0, "within #ms await decided ", &limit_ms);
    put_words(episode, words, NULL);
    dense->expected_ms += dense->failover_ms;
    dense->most_ms += limit_ms;
}

/* A reset discards the data that a cut has held back. Otherwise that arrives late. If the twins
 * share an address, only a reset lets a peer move to the other copy. */
static void put_resets(struct episode *episode, const char *words)
{
    const bool needed = episode->twins != 0 && !episode->world->twins_apart;

    if (!dense_one_in(episode->dense, needed ? 8 : 2)) {
        put_action(episode, BIT(BREAK), words, NULL);
    }
}

/* ---- the first quorum ---- */

/* `size` counts the faulty nodes too. */
static void choose_insiders(struct episode *episode, uint32_t size)
{
    struct world *world = episode->world;
    const uint32_t voters = size > world->faulty_count ? size - world->faulty_count : 1;
    const bool second = dense_one_in(episode->dense, 2) && random_has(world, BIT(TWIN));

    episode->voters.first =
        random_choose_voters(world, (struct voters_wanted){.among = episode->honest,
                                                           .helpers = faulty_servers(world),
                                                           .count = voters,
                                                           .falls_short = size < episode->quorum});
    episode->helpers = second ? (struct twins_side){0, episode->twins}
                              : (struct twins_side){faulty_servers(world), 0};
}

static void separate_insiders(struct episode *episode)
{
    put_action(episode, 0, "partition <insiders> | rest", NULL);
    if (!episode->world->twins_apart) {
        put_resets(episode, "break <insiders> <-> rest");
    }
}

static void await_step_of_voter(struct episode *episode)
{
    struct world *world = episode->world;

    world->focus = world->names[__builtin_ctzll(random_some_of(world, episode->voters.first, 1))];
    if (dense_one_in(episode->dense, 2)) {
        dense_await_own_message(episode->dense);
    } else {
        dense_await_own_event(episode->dense, PHASE_STEADY);
    }
}

/* On fast links, the last votes reach all insiders before the first of them has printed its
 * decision. So the links become slow, and some stop in one direction within the round. */
static void stagger_votes(struct episode *episode)
{
    static const struct random_row one_way[] = {
        {0, "cut all -> <focus> for #ms"},
        {0, "cut <focus> -> all for #ms"},
        {BIT(HOLD), "hold all -> <focus> for #ms"},
        {BIT(HOLD), "hold <focus> -> all for #ms"},
    };
    struct dense *dense = episode->dense;
    struct world *world = episode->world;
    const uint64_t delay_ms = dense->failover_ms / draws_between(&world->draws, 100, 400) + 1;

    put_action(episode, BIT(SLOW_LINK), "delay all <-> all #ms..#ms",
               NUMBERS(delay_ms, 4 * delay_ms));
    if (dense_one_in(dense, 3)) {
        const struct random_row *row = random_choose_row(world, one_way, ARRAY_COUNT(one_way));
        const uint64_t for_ms = dense_draw_moment(dense);

        await_step_of_voter(episode);
        if ((row->kinds & ~world->kinds) == 0) {
            dense_put_action(dense, row->words, for_ms);
        }
    }
}

/* A round stops halfway, so some servers may keep a lock on a value that is never decided. */
static void put_abandoned_round(struct episode *episode)
{
    choose_insiders(episode, episode->quorum);
    separate_insiders(episode);
    await_step_of_voter(episode);
    put_action(episode, 0, "cut all -> <voters>", NULL);
    dense_wait(episode->dense, dense_draw_outage(episode->dense));
    put_action(episode, 0, "heal all <-> all", NULL);
    put_resets(episode, "break all <-> all");
}

/* ---- the second quorum ---- */

/* Honest nodes keep their disks. */
static void restart_voters(struct episode *episode)
{
    const uint64_t for_ms = draws_spread(&episode->world->draws, 2, 127);
    const bool power = dense_one_in(episode->dense, 2) && random_has(episode->world, BIT(POWER));

    put_action(episode, BIT(CRASH),
               power ? "crash <voters> power for #ms" : "crash <voters> for #ms", &for_ms);
}

static void put_second_quorum(struct episode *episode, bool forgets)
{
    put_action(episode, 0, "heal all <-> all", NULL);
    put_action(episode, 0, forgets ? "cut <first> <-> all" : "partition <winners> | rest", NULL);
    put_resets(episode, "break all <-> all");
    if (forgets) {
        put_action(episode, BIT(AMNESIA), "crash <helpers> for 1ms", NULL);
        put_action(episode, BIT(AMNESIA), "restore <helpers>", NULL);
    }
}

/* Mostly the outsiders first get the time to give up on the round, which they would otherwise only
 * complete. */
static void put_lone_decision(struct episode *episode)
{
    struct dense *dense = episode->dense;
    const bool forgets = (episode->world->drawn & BIT(AMNESIA)) != 0 &&
                         (episode->twins == 0 || dense_one_in(dense, 2));
    const uint64_t restart = draws_below(&episode->world->draws, 8);

    choose_insiders(episode, episode->quorum);
    separate_insiders(episode);
    if (forgets) {
        put_action(episode, BIT(AMNESIA), "backup <helpers>", NULL);
    }
    stagger_votes(episode);
    dense->victims++;
    await_decision(episode, dense_one_in(dense, 6) ? "<voters> servers=1 keys=2 as <first>"
                                                   : "<voters> servers=1 as <first>");
    if (restart < 2) {
        restart_voters(episode);
    }
    if (!dense_one_in(dense, 4)) {
        put_action(episode, 0, "cut all -> <insiders>", NULL);
        dense_wait(dense, dense_draw_outage(dense));
    }
    put_second_quorum(episode, forgets);
    if (restart == 2) {
        await_step_of_voter(episode);
        restart_voters(episode);
    }
    await_decision(episode, "honest servers=1");
}

/* ---- episodes ---- */

/* The insiders lack one node for a quorum, or have one only if both copies of a node count. */
static void put_near_quorum(struct episode *episode)
{
    choose_insiders(episode, episode->quorum - 1);
    if (dense_one_in(episode->dense, 3) && random_has(episode->world, BIT(TWIN))) {
        episode->helpers = (struct twins_side){episode->twins, episode->twins};
    }
    separate_insiders(episode);
    dense_wait(episode->dense, 2 * dense_draw_outage(episode->dense));
}

static struct episode episode_among(struct dense *dense, uint64_t nodes)
{
    struct world *world = dense->world;

    return (struct episode){.dense = dense,
                            .world = world,
                            .honest = nodes & ~faulty_servers(world),
                            .twins = (world->drawn & BIT(TWIN)) != 0 ? faulty_servers(world) : 0,
                            .quorum = (random_node_count(world) + world->tolerated) / 2 + 1};
}

void dense_put_locking_episode(struct dense *dense)
{
    struct world *world = dense->world;
    const uint64_t began_ms = dense->most_ms;
    struct episode episode = episode_among(dense, random_group_of(world, random_node(world, 0)));

    if (episode.honest == 0) {
        dense_wait(dense, dense->failover_ms);
        return;
    }
    await_decision(&episode, "<honest>");
    dense_wait(dense, dense_one_in(dense, 4) ? dense_draw_moment(dense) : 0);
    if (dense_one_in(dense, 5)) {
        put_abandoned_round(&episode);
    }
    if (dense_one_in(dense, 5)) {
        put_near_quorum(&episode);
    } else {
        put_lone_decision(&episode);
    }
    dense_wait(dense, 0);
    put_action(&episode, 0, "heal all <-> all", NULL);
    if (random_has(world, BIT(BREAK))) { /* TCP would wait for as long again as the cuts lasted */
        put_action(&episode, 0, "break all <-> all", NULL);
    } else {
        random_await_retransmission(world, dense->least_ms, dense->most_ms - began_ms);
    }
}

/* ---- libraries ---- */

#define FLIGHT_MS 21u /* longer than the latency of a message in a random world */

/* Without a declaration, any trace event may be the decision. One that stands for an earlier step
 * leaves a server alone with its lock, which is worth a test too. */
static const char *choose_decision(struct world *world)
{
    const struct guest *guest = world->guest;
    const struct guest_trace_event *declared = scn_decision_event(guest);
    const uint64_t nth = draws_below(&world->draws, guest->trace_event_count);

    return declared != NULL ? declared->name : guest->trace_events[nth].name;
}

/* The waits of the episode add up to less than the time of the faults. Clients are cut off from the
 * first decider too, because they may pass its decision on. */
static void put_lone_trace(struct episode *episode)
{
    struct dense *dense = episode->dense;
    struct world *world = episode->world;
    const uint64_t quarter_ms = world->faults_end_ms / 4;
    const uint64_t outage_ms = draws_spread(&world->draws, 1, quarter_ms / 2 + 1);
    const bool later = dense_one_in(dense, 4);
    const bool waits = dense_one_in(dense, 3);
    const bool restarts = dense_one_in(dense, 2);

    draws_put(world->out, "at 0ms");
    dense->open = true;
    if (later) { /* a later height has another leader, and the insiders have a history */
        dense_end_line(dense);
        put_words(episode, "on        <honest> notes <decision> within #ms, [4|5|6|7|8|9]th",
                  NUMBERS(quarter_ms / 2 + 1));
        dense_wait(dense, 0);
    }
    choose_insiders(episode, episode->quorum);
    put_action(episode, 0, "partition <insiders> | rest", NULL);
    dense->victims++;
    put_words(episode, "on        <voters> as <first> notes <decision> within #ms",
              NUMBERS(2 * quarter_ms + 1));
    put_action(episode, 0, "heal all <-> all", NULL);
    put_action(episode, 0, "cut <first> <-> everyone", NULL);
    if (episode->twins != 0 && random_has(world, BIT(TWIN))) {
        put_action(episode, 0, "cut <helpers> <-> everyone", NULL);
    }
    /* The votes on their way are lost, and the outsiders may get the time to give up the round. */
    put_action(episode, 0, "cut all <-> all for #ms", NUMBERS(FLIGHT_MS + (waits ? outage_ms : 0)));
    if (restarts) {
        restart_voters(episode);
    }
}

void random_write_locking(void *context)
{
    struct world *world = context;
    struct dense dense = {.world = world};
    struct episode episode = episode_among(&dense, (1ull << world->servers) - 1);
    struct bytes *out;

    (void)random_put_copies(world);
    random_part_enter(&world->draws, PART_LOCKING);
    episode.decision = choose_decision(world);
    out = random_keep_if(world, BIT(ROUND_CUT));
    put_lone_trace(&episode);
    world->out = out;
}
