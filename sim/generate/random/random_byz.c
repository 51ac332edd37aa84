/* random_byz.c - the tactics of the Byzantine nodes of a random world, one kind of fault each. */
#include "sim/generate/random/random_byz.h"
#include "base/array.h"
#include "sim/scenario/twins.h"

#define TYPES_MAX  8u /* of messages that one tactic has separate lines for */
#define FLOODS_MAX 2u

static bool one_in(const struct tactic *tactic, uint64_t count)
{
    return draws_one_in(&tactic->world->draws, count);
}

static void put_line(const struct tactic *tactic, const struct guest_record *record,
                     const char *words, uint64_t receivers)
{
    tactic_put(tactic, record, words);
    tactic_put_end(tactic, receivers);
}

/* Three tactics of four lose their limit to some rounds or to a period. */
static struct tactic widen(const struct tactic *tactic)
{
    struct tactic wide = *tactic;

    if (!one_in(tactic, 4) && !tactic->attack->after_decision) {
        wide.counter = NULL;
        wide.from_ms = 0;
        wide.until_ms = tactic->attack->lasts ? 0 : tactic->world->faults_end_ms;
    }
    return wide;
}

/* ---- altering fields ---- */

/* How far a change of one part spreads, so that the parts of that name stay consistent. */
enum reach {
    REACH_PART,
    REACH_MESSAGE,
    REACH_ALL /* types of messages */
};

static enum reach choose_reach(const struct tactic *tactic, const struct target *target)
{
    uint64_t choice = draws_below(&tactic->world->draws, 6);

    if (target->part.name == NULL || part_is_node(&target->part) || choice < 3) {
        return REACH_PART;
    }
    return choice < 5 ? REACH_MESSAGE : REACH_ALL;
}

static bool is_nested(const struct tactic *tactic)
{
    const struct guest_byzantine *byzantine = tactic->world->guest->byzantine;

    return byzantine != NULL && byzantine->layout_count > 0;
}

/* Begin a line with a verb and the target's path. */
static void put_edit(const struct tactic *tactic, const struct target *target, enum reach reach,
                     const char *verb)
{
    tactic_put(tactic, reach == REACH_ALL ? NULL : target->record, verb);
    draws_put(tactic->world->out, reach != REACH_PART && is_nested(tactic) ? " **." : " ");
    draws_put(tactic->world->out, reach != REACH_PART ? target->part.name : target->path);
}

static void put_small_change(const struct tactic *tactic, const struct target *target)
{
    struct world *world = tactic->world;
    const struct guest_part *declared = target->part.declared;

    if (declared != NULL && declared->nullable && parts_are_json(world->guest) &&
        one_in(tactic, 3)) {
        draws_put(world->out, " null");
    } else if (part_is_node(&target->part)) {
        draws_put(world->out, " ");
        random_put_name(world, draws_below(&world->draws, world->servers));
    } else {
        random_put(world, " [+1|+1|+1|-1|-1|+2]");
    }
}

static void put_alter(const struct tactic *tactic)
{
    const char *verb = one_in(tactic, 6) ? "also set" : "set";
    struct target target;

    if (tactic_choose_target(tactic, NULL, one_in(tactic, 5) ? WANT_SCALAR : WANT_CONTENT,
                             &target) ||
        tactic_choose_target(tactic, NULL, WANT_SCALAR, &target)) {
        put_edit(tactic, &target, choose_reach(tactic, &target), verb);
        put_small_change(tactic, &target);
        tactic_put_end(tactic, tactic_choose_receivers(tactic));
    }
}

static void put_arbitrary(const struct tactic *tactic)
{
    struct target target;

    if (tactic_choose_target(tactic, NULL, WANT_SCALAR, &target)) {
        put_edit(tactic, &target, choose_reach(tactic, &target), "set");
        random_put(tactic->world, one_in(tactic, 2) ? " [0|0|1|255|2147483647|9223372036854775807]"
                                                    : " [+|+|-][3..1000]");
        tactic_put_end(tactic, tactic_choose_receivers(tactic));
    }
}

static void put_copy(const struct tactic *tactic)
{
    const char *verb = one_in(tactic, 6) ? "also copy" : "copy";
    struct target target;

    if (tactic_choose_target(tactic, NULL, WANT_ANY, &target)) {
        put_edit(tactic, &target, choose_reach(tactic, &target), verb);
        random_put(tactic->world, one_in(tactic, 2) ? "" : " [2..4]");
        tactic_put_end(tactic, tactic_choose_receivers(tactic));
    }
}

/* ---- equivocation ---- */

/* Replace the votes of the Byzantine nodes, so that they agree with whatever the receivers vote
 * for. This works even if a vote names the value by a hash. */
static void put_support(const struct tactic *tactic, const struct guest_record *proposal,
                        uint64_t receivers)
{
    const struct guest *guest = tactic->world->guest;
    uint32_t count = 0;

    for (uint32_t i = 0; i < guest->record_count && count < TYPES_MAX; i++) {
        const struct guest_record *record = &guest->records[i];

        if (record != proposal && tactic_record_has(tactic, record, WANT_VALUE)) {
            put_line(tactic, record, "withhold", receivers);
            count++;
        }
    }
    put_line(tactic, NULL, "echo", receivers);
}

/* Every honest server gets both values, and the victims get the other one first. A server that
 * accepts the second one too lets both reach a quorum, above all if the Byzantine nodes vote for
 * both. They may propose in few rounds, so this tactic is seldom limited. */
static void put_both_values(const struct tactic *tactic, const struct target *target)
{
    const struct tactic wide = widen(tactic);
    const enum reach reach =
        target->part.name == NULL || one_in(tactic, 4) ? REACH_PART : REACH_ALL;
    const uint64_t others = random_some_of(
        tactic->world, attack_honest(tactic->attack) & ~tactic->victims, SCN_ROLES_MAX);
    const struct {
        const char *verb, *change;
        uint64_t receivers;
    } lines[] = {{"set", " +1", tactic->victims},
                 {"also set", " -1", tactic->victims},
                 {"also set", " +1", others}};

    for (uint32_t i = 0; i < ARRAY_COUNT(lines); i++) {
        if (lines[i].receivers != 0) {
            put_edit(&wide, target, reach, lines[i].verb);
            draws_put(tactic->world->out, lines[i].change);
            tactic_put_end(&wide, lines[i].receivers);
        }
    }
    if (!tactic->world->guest->streams_only && one_in(tactic, 2)) {
        put_line(&wide, NULL, "echo", 0);
    }
}

/* The victims get another value than the other servers: in all types of messages, or in one. */
static void put_equivocation(const struct tactic *tactic)
{
    bool everywhere = one_in(tactic, 2);
    bool twice = one_in(tactic, 2) && !tactic->attack->after_decision;
    /* After a decision, it is enough that the others get one new value. */
    uint64_t victims = tactic->attack->after_decision && !one_in(tactic, 4) ? 0 : tactic->victims;
    const struct guest_record *proposal =
        one_in(tactic, 2) || twice ? tactic_first_phase(tactic) : NULL;
    struct target target;

    if (!tactic_choose_target(tactic, proposal, WANT_VALUE, &target) &&
        !tactic_choose_target(tactic, NULL, WANT_CONTENT, &target)) {
        return;
    }
    if (twice) {
        put_both_values(tactic, &target);
        return;
    }
    everywhere = everywhere && target.part.name != NULL;
    if (one_in(tactic, 4)) {
        put_edit(tactic, &target, everywhere ? REACH_ALL : REACH_PART, "copy");
    } else {
        put_edit(tactic, &target, everywhere ? REACH_ALL : REACH_PART, "set");
        put_small_change(tactic, &target);
    }
    tactic_put_end(tactic, victims);
    if (!everywhere && !tactic->world->guest->streams_only && !one_in(tactic, 4)) {
        put_support(tactic, target.record, one_in(tactic, 2) ? victims : 0);
    }
}

static void put_echo(const struct tactic *tactic)
{
    const struct guest_record *record = tactic_choose_record(tactic, 2);
    uint64_t receivers = tactic_choose_receivers(tactic);

    if (record != NULL && one_in(tactic, 2)) {
        put_line(tactic, record, "withhold", receivers);
    }
    put_line(tactic, record, "echo", receivers);
}

/* The nodes send messages that their role does not allow, such as a proposal from a backup. */
static void put_relay(const struct tactic *tactic)
{
    const struct guest_record *record = tactic_choose_record(tactic, UINT32_MAX);
    uint64_t receivers = tactic_choose_receivers(tactic);
    struct target target;

    put_line(tactic, record, "relay", receivers);
    if (record != NULL && !one_in(tactic, 4) &&
        tactic_choose_target(tactic, record, WANT_CONTENT, &target)) {
        put_edit(tactic, &target, target.part.name == NULL ? REACH_PART : REACH_MESSAGE, "set");
        put_small_change(tactic, &target);
        tactic_put_end(tactic, receivers);
    }
}

/* ---- signatures and certificates ---- */

/* The guest cannot sign for an honest node, so the receivers must reject these messages. */
static void put_impersonation(const struct tactic *tactic)
{
    uint64_t left = attack_honest(tactic->attack);
    uint64_t receivers = tactic_choose_receivers(tactic);
    bool everywhere = !one_in(tactic, 3);
    struct target target;

    if (!tactic_choose_target(tactic, NULL, WANT_SENDER, &target)) {
        return;
    }
    for (uint32_t i = 0; i < 4 && left != 0 && (i == 0 || !one_in(tactic, 4)); i++) {
        uint32_t server = tactic_choose_server(tactic, left);

        tactic_put(tactic, everywhere ? NULL : target.record, "also set ");
        draws_put(tactic->world->out, target.path);
        draws_put(tactic->world->out, " ");
        random_put_name(tactic->world, server);
        tactic_put_end(tactic, receivers);
        left &= ~(1ull << server);
    }
}

/* A list that is too short, or that counts a signer twice. */
static void put_list_change(const struct tactic *tactic, const struct guest_record *record,
                            uint64_t receivers)
{
    static const char *const verbs[] = {"drop", "drop", "drop", "fill", "fill", "repeat"};
    const char *verb = verbs[draws_below(&tactic->world->draws, ARRAY_COUNT(verbs))];
    struct target target;

    if (one_in(tactic, 3) && tactic_choose_target(tactic, record, WANT_SIGNER, &target)) {
        put_edit(tactic, &target, REACH_PART, "set");
        draws_put(tactic->world->out, " self");
        tactic_put_end(tactic, receivers);
    } else if (tactic_choose_target(tactic, record, WANT_ELEMENT, &target)) {
        put_edit(tactic, &target, REACH_PART, verb);
        tactic_put_end(tactic, receivers);
    }
}

/* Evidence for another value, often from a later round, so that it wins over the true evidence. */
static void put_forgery(const struct tactic *tactic, const struct guest_record *record)
{
    uint64_t receivers = one_in(tactic, 4) ? tactic->victims : 0;
    bool inner = tactic_record_has(tactic, record, WANT_INNER_VALUE);
    bool lists = one_in(tactic, 3) || (!inner && one_in(tactic, 2));
    struct target target;

    if (lists) {
        put_list_change(tactic, record, receivers);
    }
    if ((!lists || !one_in(tactic, 3)) &&
        tactic_choose_target(tactic, record, inner ? WANT_INNER_VALUE : WANT_VALUE, &target)) {
        put_edit(tactic, &target, choose_reach(tactic, &target), "set");
        put_small_change(tactic, &target);
        tactic_put_end(tactic, receivers);
    }
    if (one_in(tactic, 3) && tactic_choose_target(tactic, record, WANT_INNER_COUNTER, &target)) {
        put_edit(tactic, &target, REACH_PART, "set");
        draws_put(tactic->world->out, " +1");
        tactic_put_end(tactic, receivers);
    }
}

/* Messages with certificates are rare, and few of them matter. So this tactic takes several types
 * at once, and is seldom limited to some rounds. */
static void put_certificates(const struct tactic *tactic)
{
    const struct guest *guest = tactic->world->guest;
    uint64_t first = draws_below(&tactic->world->draws, guest->record_count);
    const struct tactic wide = widen(tactic);
    uint32_t count = 0;

    for (uint32_t i = 0; i < guest->record_count && count < TYPES_MAX; i++) {
        const struct guest_record *record = &guest->records[(first + i) % guest->record_count];

        if ((tactic_record_has(tactic, record, WANT_ELEMENT) ||
             tactic_record_has(tactic, record, WANT_INNER_VALUE)) &&
            (count++ == 0 || !one_in(tactic, 4))) {
            put_forgery(&wide, record);
        }
    }
}

/* ---- whole messages ---- */

/* A line for one type of message, or for any in one of `any_in` cases. */
static void put_plain(const struct tactic *tactic, uint64_t any_in, const char *words)
{
    const struct guest_record *record = tactic_choose_record(tactic, any_in);

    put_line(tactic, record, words, tactic_choose_receivers(tactic));
}

static void put_withhold(const struct tactic *tactic)
{
    put_plain(tactic, 4, "withhold");
}

static void put_replay(const struct tactic *tactic)
{
    if (!tactic->world->guest->streams_only && one_in(tactic, 3)) {
        put_plain(tactic, UINT32_MAX, "forward");
    } else {
        put_plain(tactic, 4, one_in(tactic, 2) ? "replay [1..7]" : "also replay [1..7]");
    }
}

static void put_duplicates(const struct tactic *tactic)
{
    const struct guest_record *record = tactic_choose_record(tactic, 2);
    uint64_t receivers = tactic_choose_receivers(tactic);

    for (uint64_t count = draws_between(&tactic->world->draws, 1, 3); count > 0; count--) {
        put_line(tactic, record, "replay 0", receivers);
    }
}

static void put_noise(const struct tactic *tactic)
{
    put_plain(tactic, 4, "noise [1..1000000] [1..100]%");
}

static void put_lag(const struct tactic *tactic)
{
    put_plain(tactic, 4, "delay [5ms..1s]");
}

static void put_amnesia(const struct tactic *tactic)
{
    struct tactic once = *tactic;

    once.until_ms = tactic->until_ms == 0 ? tactic->world->faults_end_ms : tactic->until_ms;
    put_line(&once, tactic_choose_record(tactic, 4), "forget", 0);
}

/* Messages of future rounds or heights, or one message again and again. A victim that is cut off
 * cannot move on, which might release what it has kept. */
static void put_floods(struct attack *attack)
{
    struct world *world = attack->world;

    random_part_enter(&world->draws, PART_FLOODS);
    for (uint32_t i = 0; i < FLOODS_MAX && attack_honest(attack) != 0; i++) {
        const struct tactic tactic = tactic_begin(attack);
        const struct guest_record *record = tactic_choose_record(&tactic, UINT32_MAX);
        const uint32_t victim = tactic_choose_server(&tactic, attack->victims);
        struct target target;

        tactic_put(&tactic, record, "flood ");
        draws_put_u64(world->out, scn_flood_size(world->guest));
        if (record != NULL && !one_in(&tactic, 4) &&
            tactic_choose_target(&tactic, record, WANT_COUNTER, &target)) {
            draws_put(world->out, " ");
            draws_put(world->out, target.path);
        }
        tactic_put_end(&tactic, 1ull << victim);
    }
}

/* ---- all tactics ---- */

/* A message that a line makes passes only the lines below it. In this order, relayed messages can
 * be altered, echoes stay true to their receiver, and both can be multiplied. */
static const struct {
    uint32_t kind;
    uint64_t most;
    void (*put)(const struct tactic *tactic);
} tactics[] = {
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

static void put_silence(struct attack *attack)
{
    struct world *world = attack->world;
    struct tactic tactic = {.world = world,
                            .senders = attack->faulty,
                            .with_twins = random_has(world, BIT(TWIN)),
                            .sign = ">",
                            .round = world->last_round};

    if (world->silence == SILENCE_NEVER || !random_has(world, BIT(WITHHOLD))) {
        return;
    }
    if (world->silence == SILENCE_EARLY && world->plot != PLOT_EPISODE &&
        scn_has_rounds(world->guest)) {
        tactic.counter = world->guest->byzantine->round;
        put_line(&tactic, NULL, "withhold", 0);
    }
    tactic.counter = NULL;
    tactic.from_ms = world->faults_end_ms;
    put_line(&tactic, NULL, "withhold", 0);
}

void random_write_byz(void *context)
{
    struct world *world = context;
    const kind_set kinds = world->withholds ? world->kinds : world->kinds & ~BIT(WITHHOLD);
    struct attack attack;

    if (!random_has(world, KINDS_MUTATION) && world->plot == PLOT_ROUNDS) {
        return;
    }
    attack_begin(&attack, world);
    attack_write_plot(&attack);
    for (uint32_t i = 0; i < ARRAY_COUNT(tactics); i++) {
        uint64_t count;

        random_part_enter_variant(&world->draws, PART_TACTICS,
                                  kind_order_place(&world->order, tactics[i].kind));
        count = draws_spread(&world->draws, 1, tactics[i].most);
        while (kind_set_has(kinds, tactics[i].kind) && count-- > 0) {
            struct tactic tactic = tactic_begin(&attack);

            tactics[i].put(&tactic);
        }
    }
    if (random_has(world, BIT(FLOOD))) {
        put_floods(&attack);
    }
    put_silence(&attack); /* below the lines that add messages, so that it applies to those too */
    attack_end(&attack);
}
