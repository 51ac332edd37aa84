/* random_byz.c - the moves of the Byzantine nodes of a random world, one kind of fault each. */
#include "sim/search/random/random_byz.h"
#include "base/array.h"
#include "sim/programs/programs.h"

#define TYPES_MAX 8u /* of messages that one move has separate lines for */

static bool one_in(const struct move *move, uint64_t count)
{
    return draws_one_in(&move->world->draws, count);
}

static void put_line(const struct move *move, const struct guest_record *record, const char *words,
                     uint64_t receivers)
{
    move_put(move, record, words);
    move_put_end(move, receivers);
}

/* ---- altering fields ---- */

/* How far a change of one part spreads, so that the parts of that name stay consistent. */
enum reach {
    REACH_PART,
    REACH_MESSAGE,
    REACH_ALL /* types of messages */
};

static enum reach choose_reach(const struct move *move, const struct target *target)
{
    uint64_t choice = draws_below(&move->world->draws, 6);

    if (target->part.name == NULL || part_is_node(&target->part) || choice < 3) {
        return REACH_PART;
    }
    return choice < 5 ? REACH_MESSAGE : REACH_ALL;
}

static bool is_nested(const struct move *move)
{
    const struct guest_byzantine *byzantine = move->world->guest->byzantine;

    return byzantine != NULL && byzantine->layout_count > 0;
}

/* Begin a line with a verb and the target's path. */
static void put_edit(const struct move *move, const struct target *target, enum reach reach,
                     const char *verb)
{
    move_put(move, reach == REACH_ALL ? NULL : target->record, verb);
    draws_put(move->world->out, reach != REACH_PART && is_nested(move) ? " **." : " ");
    draws_put(move->world->out, reach != REACH_PART ? target->part.name : target->path);
}

static void put_small_change(const struct move *move, const struct target *target)
{
    struct world *world = move->world;
    const struct guest_part *declared = target->part.declared;

    if (declared != NULL && declared->nullable && parts_are_json(world->guest) && one_in(move, 3)) {
        draws_put(world->out, " null");
    } else if (part_is_node(&target->part)) {
        draws_put(world->out, " ");
        random_put_name(world, draws_below(&world->draws, world->servers));
    } else {
        random_put(world, " [+1|+1|+1|-1|-1|+2]");
    }
}

static void put_alter(const struct move *move)
{
    const char *verb = one_in(move, 6) ? "also set" : "set";
    struct target target;

    if (move_choose_target(move, NULL, one_in(move, 5) ? WANT_SCALAR : WANT_CONTENT, &target) ||
        move_choose_target(move, NULL, WANT_SCALAR, &target)) {
        put_edit(move, &target, choose_reach(move, &target), verb);
        put_small_change(move, &target);
        move_put_end(move, move_choose_receivers(move));
    }
}

static void put_arbitrary(const struct move *move)
{
    struct target target;

    if (move_choose_target(move, NULL, WANT_SCALAR, &target)) {
        put_edit(move, &target, choose_reach(move, &target), "set");
        random_put(move->world, one_in(move, 2) ? " [0|0|1|255|2147483647|9223372036854775807]"
                                                : " [+|+|-][3..1000]");
        move_put_end(move, move_choose_receivers(move));
    }
}

static void put_copy(const struct move *move)
{
    const char *verb = one_in(move, 6) ? "also copy" : "copy";
    struct target target;

    if (move_choose_target(move, NULL, WANT_ANY, &target)) {
        put_edit(move, &target, choose_reach(move, &target), verb);
        random_put(move->world, one_in(move, 2) ? "" : " [2..4]");
        move_put_end(move, move_choose_receivers(move));
    }
}

/* ---- equivocation ---- */

/* Replace the votes of the Byzantine nodes, so that they agree with whatever the receivers vote
 * for. This works even if a vote names the value by a hash. */
static void put_support(const struct move *move, const struct guest_record *proposal,
                        uint64_t receivers)
{
    const struct guest *guest = move->world->guest;
    uint32_t count = 0;

    for (uint32_t i = 0; i < guest->record_count && count < TYPES_MAX; i++) {
        const struct guest_record *record = &guest->records[i];

        if (record != proposal && move_record_has(move, record, WANT_VALUE)) {
            put_line(move, record, "withhold", receivers);
            count++;
        }
    }
    put_line(move, NULL, "echo", receivers);
}

/* The victims get another value than the other servers: in all types of messages, or in one. */
static void put_equivocation(const struct move *move)
{
    bool everywhere = one_in(move, 2);
    bool twice = one_in(move, 6); /* the victims get both values */
    /* After a decision, it is enough that the others get one new value. */
    uint64_t victims = move->world->locks && !one_in(move, 4) ? 0 : move->victims;
    const struct guest_record *proposal = one_in(move, 2) ? move_first_phase(move) : NULL;
    struct target target;

    if (!move_choose_target(move, proposal, WANT_VALUE, &target) &&
        !move_choose_target(move, NULL, WANT_CONTENT, &target)) {
        return;
    }
    everywhere = everywhere && target.part.name != NULL;
    if (one_in(move, 4)) {
        put_edit(move, &target, everywhere ? REACH_ALL : REACH_PART, twice ? "also copy" : "copy");
    } else {
        put_edit(move, &target, everywhere ? REACH_ALL : REACH_PART, twice ? "also set" : "set");
        put_small_change(move, &target);
    }
    move_put_end(move, victims);
    if (!everywhere && !move->world->guest->streams_only && !one_in(move, 4)) {
        put_support(move, target.record, one_in(move, 2) ? victims : 0);
    }
}

static void put_echo(const struct move *move)
{
    const struct guest_record *record = move_choose_record(move, 2);
    uint64_t receivers = move_choose_receivers(move);

    if (record != NULL && one_in(move, 2)) {
        put_line(move, record, "withhold", receivers);
    }
    put_line(move, record, "echo", receivers);
}

/* The nodes send messages that their role does not allow, such as a proposal from a backup. */
static void put_relay(const struct move *move)
{
    const struct guest_record *record = move_choose_record(move, UINT32_MAX);
    uint64_t receivers = move_choose_receivers(move);
    struct target target;

    put_line(move, record, "relay", receivers);
    if (record != NULL && !one_in(move, 4) &&
        move_choose_target(move, record, WANT_CONTENT, &target)) {
        put_edit(move, &target, target.part.name == NULL ? REACH_PART : REACH_MESSAGE, "set");
        put_small_change(move, &target);
        move_put_end(move, receivers);
    }
}

/* ---- signatures and certificates ---- */

/* The guest cannot sign for an honest node, so the receivers must reject these messages. */
static void put_impersonation(const struct move *move)
{
    uint64_t left = plot_honest(move->plot);
    uint64_t receivers = move_choose_receivers(move);
    bool everywhere = !one_in(move, 3);
    struct target target;

    if (!move_choose_target(move, NULL, WANT_SENDER, &target)) {
        return;
    }
    for (uint32_t i = 0; i < 4 && left != 0 && (i == 0 || !one_in(move, 4)); i++) {
        uint32_t server = move_choose_server(move, left);

        move_put(move, everywhere ? NULL : target.record, "also set ");
        draws_put(move->world->out, target.path);
        draws_put(move->world->out, " ");
        random_put_name(move->world, server);
        move_put_end(move, receivers);
        left &= ~(1ull << server);
    }
}

/* A list that is too short, or that counts a signer twice. */
static void put_list_change(const struct move *move, const struct guest_record *record,
                            uint64_t receivers)
{
    static const char *const verbs[] = {"drop", "drop", "drop", "fill", "fill", "repeat"};
    const char *verb = verbs[draws_below(&move->world->draws, ARRAY_COUNT(verbs))];
    struct target target;

    if (one_in(move, 3) && move_choose_target(move, record, WANT_SIGNER, &target)) {
        put_edit(move, &target, REACH_PART, "set");
        draws_put(move->world->out, " self");
        move_put_end(move, receivers);
    } else if (move_choose_target(move, record, WANT_ELEMENT, &target)) {
        put_edit(move, &target, REACH_PART, verb);
        move_put_end(move, receivers);
    }
}

/* Evidence for another value, often from a later round, so that it wins over the true evidence. */
static void put_forgery(const struct move *move, const struct guest_record *record)
{
    uint64_t receivers = one_in(move, 4) ? move->victims : 0;
    bool inner = move_record_has(move, record, WANT_INNER_VALUE);
    bool lists = one_in(move, 3) || (!inner && one_in(move, 2));
    struct target target;

    if (lists) {
        put_list_change(move, record, receivers);
    }
    if ((!lists || !one_in(move, 3)) &&
        move_choose_target(move, record, inner ? WANT_INNER_VALUE : WANT_VALUE, &target)) {
        put_edit(move, &target, choose_reach(move, &target), "set");
        put_small_change(move, &target);
        move_put_end(move, receivers);
    }
    if (one_in(move, 3) && move_choose_target(move, record, WANT_INNER_COUNTER, &target)) {
        put_edit(move, &target, REACH_PART, "set");
        draws_put(move->world->out, " +1");
        move_put_end(move, receivers);
    }
}

/* Messages with certificates are rare, and few of them matter. So this move takes several types at
 * once, and is seldom limited to some rounds. */
static void put_certificates(const struct move *move)
{
    const struct guest *guest = move->world->guest;
    uint64_t first = draws_below(&move->world->draws, guest->record_count);
    struct move wide = *move;
    uint32_t count = 0;

    if (!one_in(move, 4) && !move->world->locks) {
        wide.counter = NULL;
        wide.from_ms = 0;
        wide.until_ms = move->plot->lasts ? 0 : move->world->calm_ms;
    }
    for (uint32_t i = 0; i < guest->record_count && count < TYPES_MAX; i++) {
        const struct guest_record *record = &guest->records[(first + i) % guest->record_count];

        if ((move_record_has(move, record, WANT_ELEMENT) ||
             move_record_has(move, record, WANT_INNER_VALUE)) &&
            (count++ == 0 || !one_in(move, 4))) {
            put_forgery(&wide, record);
        }
    }
}

/* ---- whole messages ---- */

/* A line for one type of message, or for any in one of `any_in` cases. */
static void put_plain(const struct move *move, uint64_t any_in, const char *words)
{
    const struct guest_record *record = move_choose_record(move, any_in);

    put_line(move, record, words, move_choose_receivers(move));
}

static void put_withhold(const struct move *move)
{
    put_plain(move, 4, "withhold");
}

static void put_replay(const struct move *move)
{
    if (!move->world->guest->streams_only && one_in(move, 3)) {
        put_plain(move, UINT32_MAX, "forward");
    } else {
        put_plain(move, 4, one_in(move, 2) ? "replay [1..7]" : "also replay [1..7]");
    }
}

static void put_duplicates(const struct move *move)
{
    const struct guest_record *record = move_choose_record(move, 2);
    uint64_t receivers = move_choose_receivers(move);

    for (uint64_t count = draws_between(&move->world->draws, 1, 3); count > 0; count--) {
        put_line(move, record, "replay 0", receivers);
    }
}

static void put_noise(const struct move *move)
{
    put_plain(move, 4, "noise [1..1000000] [1..100]%");
}

static void put_lag(const struct move *move)
{
    put_plain(move, 4, "delay [5ms..1s]");
}

static void put_amnesia(const struct move *move)
{
    struct move once = *move;

    once.until_ms = move->until_ms == 0 ? move->world->calm_ms : move->until_ms;
    put_line(&once, move_choose_record(move, 4), "forget", 0);
}

/* ---- all moves ---- */

/* A message that a line makes passes only the lines below it. In this order, relayed messages can
 * be altered, echoes stay true to their receiver, and both can be multiplied. */
static const struct {
    enum kind kind;
    uint64_t most;
    void (*put)(const struct move *move);
} moves[] = {
    {KIND_WITHHOLD, 4, put_withhold},
    {KIND_RELAY, 2, put_relay},
    {KIND_COPY, 4, put_copy},
    {KIND_ALTER, 4, put_alter},
    {KIND_LIE, 4, put_arbitrary},
    {KIND_CERTIFICATE, 1, put_certificates},
    {KIND_REPLAY, 3, put_replay},
    {KIND_EQUIVOCATE, 3, put_equivocation},
    {KIND_ECHO, 2, put_echo},
    {KIND_IMPERSONATE, 1, put_impersonation},
    {KIND_DUPLICATE, 1, put_duplicates},
    {KIND_NOISE, 3, put_noise},
    {KIND_LAG, 2, put_lag},
    {KIND_AMNESIA, 3, put_amnesia},
};

void random_write_byz(struct world *world)
{
    struct plot plot;

    if (!random_has(world, KINDS_MUTATION) && !world->locks) {
        return;
    }
    plot_begin(&plot, world);
    if (one_in(&(struct move){.world = world}, 3) && plot.lasts &&
        random_has(world, BIT(WITHHOLD))) { /* the honest nodes must then manage alone */
        put_line(&(struct move){.world = world, .senders = plot.faulty, .from_ms = world->calm_ms},
                 NULL, "withhold", 0);
    }
    if (world->locks) {
        plot_write_lock(&plot);
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(moves); i++) {
        uint64_t count;

        draws_stream(&world->draws, 100 + moves[i].kind);
        count = draws_spread(&world->draws, 1, moves[i].most);
        while (random_has(world, 1ull << moves[i].kind) && count-- > 0) {
            struct move move = move_begin(&plot);

            moves[i].put(&move);
        }
    }
    plot_end(&plot);
}

uint64_t random_byz_impossible(const struct guest *guest)
{
    uint64_t kinds = guest->streams_only ? BIT(ECHO) | BIT(RELAY) | BIT(LAG) : 0;
    bool layouts = guest->byzantine != NULL && guest->byzantine->layout_count > 0;

    if (programs.count > 0) { /* their messages are opaque */
        return KINDS_MUTATION & ~BIT(AMNESIA);
    }
    return kinds | (layouts ? 0 : BIT(CERTIFICATE) | BIT(IMPERSONATE));
}
