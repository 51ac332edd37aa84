/* random_dense.c - the plan of a dense world: its kinds of faults, its workload, the series of its
 * episodes, and its ending. */
#include "sim/generate/random/random_dense.h"

#include "base/array.h"
#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/generate/random/dense.h"
#include "sim/scenario/scenario.h"

#define FAILOVER_FIXED_MS   2000u
#define FAILOVER_LEAST_MS   500u
#define LONG_OUTAGE_MS      60000u
#define LONG_OUTAGE_EVERY   8u /* of the turns; by chance, a short campaign might get none */
#define PACE_BUSY           160u
#define LINGER_RATE_MAX     10u /* operations per second */
#define SETTLE_MS           1000u
#define LENGTH_MAX_MS       110000u /* in which episodes begin, even if a failover is slow */
#define LENGTH_TESTS_MS     20000u  /* the same with test templates, whose drivers set the load */
#define CALIBRATION_GAP_MS  80u     /* between the operations of a dense_system */
#define TXN_COST            6u      /* the round trips of a burst of transactions, roughly */
#define OWN_WRITE_MS        250u    /* assumed for the workload of the user's file */
#define WALK_EPISODES       14u
#define OPERATOR_EPISODES   12u
#define GROWTH_EPISODES     24u
#define CONTENTION_EPISODES 40u
#define PAIRS_SHORT         7u /* they take about LENGTH_TESTS_MS */
#define UNUSUAL_PAIRS       4u
#define PACE_OPERATOR       6u
#define CALM_RATE           12u /* operations per second, as in the calibration */
#define PACE_CALM_MAX       24u
/* The CPU time of a world, in operations. Even without any, each failover time costs heartbeats,
 * elections and restarts. */
#define WORLD_COST 1200u
#define IDLE_COST  25u

#define KINDS_CALM   (KINDS_CRASH | BIT(PAUSE) | BIT(CUT) | BIT(BREAK) | KINDS_DISK)
#define KINDS_OUTAGE (BIT(CRASH) | BIT(POWER) | BIT(CUT))

/* The operations of all clients in the time of a failover. The seeds take turns, so that a short
 * campaign has each pace. */
static uint64_t pace_of(const struct world *world)
{
    static const uint8_t paces[] = {32, 12, 18, 9, 24, 6, PACE_BUSY};

    return paces[world->ask->seed % ARRAY_COUNT(paces)];
}

bool random_is_busy(const struct world *world)
{
    return world->form == FORM_DENSE && world->style == STYLE_MIXED && pace_of(world) == PACE_BUSY;
}

kind_set random_dense_kinds(struct world *world, kind_set all)
{
    const kind_set dense = random_basic_kinds() | BIT(STALL);
    kind_set kinds = BIT(EPISODE) | BIT(EVENT) | (dense & random_unusual_kinds()) |
                     (random_is_busy(world) ? BIT(STALL) : 0);

    random_part_enter(&world->draws, PART_DENSE_KINDS);
    for (uint32_t place = 0; place < world->order.count; place++) {
        const uint32_t kind = world->order.kinds[place];
        const uint64_t eighths = kind_set_has(KINDS_OUTAGE, kind) ? 7 : 5;

        kinds |= draws_below(&world->draws, 8) < eighths ? dense & kind_set_of(kind) : 0;
    }
    if (world->style != STYLE_MIXED) {
        kinds = BIT(EPISODE) | KINDS_CALM;
    }
    kinds |= world->style == STYLE_GROWTH ? BIT(GROWTH) : 0;
    kinds |= random_turn(world->ask) % STYLE_CYCLE == TURN_FEW_PAIRS ? BIT(LASTING_HOLD) : 0;
    /* A restart repairs whatever an action has left behind in memory. */
    if (world->style == STYLE_OPERATOR && (all & BIT(CUT)) != 0 && draws_one_in(&world->draws, 2)) {
        kinds = BIT(EPISODE) | BIT(EVENT) | BIT(CUT) | BIT(PAUSE);
    }
    if ((kinds & all & (BIT(CRASH) | BIT(CUT))) == 0) {
        kinds |= BIT(CRASH) | BIT(CUT) | BIT(PAUSE);
    }
    return kinds & all & ((kinds & all & BIT(POWER)) == 0 ? ~BIT(TEAR) : KINDS_EVERY);
}

/* ---- the plan ---- */

struct plan {
    uint64_t failover_ms;
    uint64_t operations;     /* of all clients, in the time of a failover */
    uint64_t length_ms;      /* in which episodes begin */
    uint64_t long_outage_ms; /* 0: it has none */
};

static uint64_t measured_ms(const struct world *world)
{
    return world->ask->calibration == NULL ? 0 : world->ask->calibration->failover_ms;
}

static bool has_run_line(const struct world *world)
{
    return world->ask->base != NULL && world->ask->base->run != NULL;
}

/* The options for transactions at the end of the template's workload, if the world gets them. */
static const char *txn_options(const struct world *world)
{
    if (world->form == FORM_CALIBRATION || !world->ask->traits.has_programs ||
        random_base_replaces(world->ask->base, "workload")) {
        return NULL;
    }
    for (const char *const *line = world->guest->worlds; *line != NULL; line++) {
        if (strstr(*line, " burst=") != NULL) {
            return strstr(*line, " burst=");
        }
    }
    return NULL;
}

bool random_has_transactions(const struct world *world)
{
    return txn_options(world) != NULL;
}

/* A busier world is shorter, so that the worlds cost about the same. */
static struct plan plan_of(struct world *world)
{
    struct plan plan = {.failover_ms =
                            measured_ms(world) == 0 ? FAILOVER_FIXED_MS : measured_ms(world)};

    random_part_enter(&world->draws, PART_DENSE_PLAN);
    plan.failover_ms = MAX(plan.failover_ms, FAILOVER_LEAST_MS);
    plan.operations = pace_of(world);
    if (world->style == STYLE_OPERATOR) {
        plan.operations = PACE_OPERATOR;
    } else if (world->style == STYLE_CONTENTION) {
        plan.operations = PACE_BUSY;
    } else if (world->style != STYLE_MIXED) {
        plan.operations = CALM_RATE * plan.failover_ms / 1000;
        plan.operations = MIN(plan.operations, PACE_CALM_MAX);
    }
    plan.length_ms = plan.failover_ms * WORLD_COST / (plan.operations + IDLE_COST);
    plan.length_ms /= random_has_transactions(world) ? TXN_COST : 1;
    plan.length_ms = MIN(plan.length_ms, LENGTH_MAX_MS) / random_start_weight(world->ask);
    if (random_has_tests(world->ask) && plan.length_ms > LENGTH_TESTS_MS) {
        plan.length_ms = LENGTH_TESTS_MS;
    }
    if (has_run_line(world)) {
        plan.length_ms = world->ask->base->run->time_us / 1000;
        plan.failover_ms =
            plan.failover_ms < plan.length_ms / 4 ? plan.failover_ms : plan.length_ms / 4 + 1;
    }
    if (random_turn(world->ask) % LONG_OUTAGE_EVERY == 0 &&
        (!has_run_line(world) || plan.length_ms > 2ull * LONG_OUTAGE_MS)) {
        plan.long_outage_ms = draws_between(&world->draws, LONG_OUTAGE_MS, 3 * LONG_OUTAGE_MS / 2);
    }
    if (plan.long_outage_ms > 0 || random_has_own_faults(world->ask)) {
        plan.operations = 2 + 3 * plan.failover_ms / 1000;
    }
    return plan;
}

/* ---- the workload ---- */

/* With few keys, operations conflict. With many, a lost write is not overwritten before a read. */
static const char *keys_of(const struct world *world)
{
    if (world->form == FORM_CALIBRATION) {
        return " keys=4";
    }
    switch (world->style) {
    case STYLE_MIXED:
        return " keys=[1..31]";
    case STYLE_GROWTH:
        return " keys=64";
    case STYLE_CONTENTION:
        return " keys=[1..3]";
    case STYLE_FEW_PAIRS:
    case STYLE_MANY_PAIRS:
    case STYLE_OPERATOR:
    case STYLE_WALK:
        return " keys=[24..31]";
    }
    UNREACHABLE();
}

void random_write_dense_workload(struct world *world, const char *line)
{
    const struct plan plan = plan_of(world);
    const bool fixed = world->form == FORM_CALIBRATION;
    const char *own_options = txn_options(world);
    const bool is_crowded =
        own_options != NULL || random_is_busy(world) || world->style == STYLE_CONTENTION;
    uint64_t clients;

    random_part_enter(&world->draws, PART_DENSE_WORKLOAD);
    clients = is_crowded || draws_one_in(&world->draws, 6) ? draws_between(&world->draws, 4, 6) : 3;
    (void)random_put_if(world, 0, "workload  clients=# every=#ms",
                        fixed ? NUMBERS(3, 250)
                              : NUMBERS(clients, plan.failover_ms * clients / plan.operations + 1));
    random_put(world, own_options != NULL ? own_options : "");
    if (own_options == NULL && strstr(line, " keys=") != NULL) {
        random_put(world, keys_of(world));
    }
    if (own_options == NULL && strstr(line, " reads=") != NULL) {
        random_put(world, fixed ? " reads=20%" : " reads=[20|35|50]%");
    }
    random_put(world, fixed || draws_one_in(&world->draws, 3) ? "" : " route=aimed");
    random_put(world, " seed=[1000..999999]\n");
}

/* The periods differ a little, so that the operations meet in every order. */
void random_write_system_workload(struct world *world, uint64_t until_ms)
{
    const char *const *lines = random_system(world) == NULL ? NULL : random_system(world)->workload;
    const struct plan plan = plan_of(world);
    const uint64_t gap_ms = world->form == FORM_CALIBRATION
                                ? CALIBRATION_GAP_MS
                                : plan.failover_ms / plan.operations + 1;
    struct bytes *out = world->out;
    uint64_t count = 0;

    while (lines != NULL && lines[count] != NULL) {
        count++;
    }
    random_part_enter(&world->draws, PART_DENSE_WORKLOAD);
    world->out = &world->text.sections[WORLD_SETUP];
    for (uint64_t i = 0; i < count; i++) {
        const uint64_t period_ms =
            draws_between(&world->draws, 3 * count * gap_ms / 4 + 1, 5 * count * gap_ms / 4 + 1);

        (void)random_put_if(world, 0, lines[i], NUMBERS(period_ms, until_ms));
        draws_put(world->out, "\n");
    }
    world->out = out;
}

/* The bounds and the timing of a user's workload may not allow for further writes. */
static bool may_change_pace(const struct world *world)
{
    const struct scenario *base = world->ask->base;

    return world->guest->streams_only && random_system(world) == NULL &&
           (base == NULL || base->measure_count == 0);
}

static bool may_add_writes(const struct world *world)
{
    const struct scenario *base = world->ask->base;

    return may_change_pace(world) && !random_base_has(base, "workload", "load") &&
           !random_base_has(base, "workload", "from");
}

void random_add_load(struct world *world)
{
    random_part_enter(&world->draws, PART_DENSE_LOAD);
    /* Most anomalies need many conflicts but no fault, and conflicts are cheapest before the
     * faults. */
    if (random_has_transactions(world) && may_add_writes(world)) {
        draws_put(&world->workload, " load=");
        draws_put_u64(&world->workload, draws_between(&world->draws, 1000, 2500));
        return;
    }
    if (!may_add_writes(world) || world->style == STYLE_GROWTH ||
        (world->form == FORM_DENSE &&
         (measured_ms(world) == 0 || draws_one_in(&world->draws, 5)))) {
        return;
    }
    draws_put(&world->workload, " load=");
    draws_put_u64(&world->workload,
                  world->form == FORM_DENSE ? draws_spread(&world->draws, 8, 63) : 10);
}

/* ---- the episodes ---- */

static bool has_endless_workload(const struct world *world)
{
    return world->guest->service != NULL && !random_base_has(world->ask->base, "workload", "until");
}

bool random_may_rush(const struct world *world)
{
    return has_endless_workload(world) && may_add_writes(world);
}

static struct dense dense_of(struct world *world, const struct plan *plan)
{
    const bool own = random_base_replaces(world->ask->base, "workload");

    return (struct dense){.world = world,
                          .failover_ms = plan->failover_ms,
                          .write_ms =
                              own ? OWN_WRITE_MS : 2 * plan->failover_ms / plan->operations + 1,
                          .long_outage_ms = plan->long_outage_ms};
}

static void wait_until(struct dense *dense, uint64_t time_ms)
{
    dense_wait(dense, time_ms > dense->least_ms ? time_ms - dense->least_ms : 0);
}

/* The upgrade begins in the first half, so that faults hit old, mixed and new versions. */
static uint64_t upgraded_percent(struct dense *dense, const struct plan *plan)
{
    struct draws *draws = &dense->world->draws;
    uint64_t from_ms;
    uint64_t lasts_ms;

    random_part_enter(draws, PART_UPGRADE_PLAN);
    from_ms = draws_between(draws, 0, plan->length_ms / 2);
    lasts_ms = draws_between(draws, 0, plan->length_ms) + 1;
    if (dense->expected_ms >= from_ms + lasts_ms) {
        return 100;
    }
    return dense->expected_ms < from_ms ? 0 : 100 * (dense->expected_ms - from_ms) / lasts_ms;
}

/* What the operator does before the nth episode. */
static void put_operator(struct dense *dense, const struct plan *plan, uint32_t nth)
{
    struct world *world = dense->world;
    const uint64_t percent = random_has(world, BIT(UPGRADE)) ? upgraded_percent(dense, plan) : 0;

    random_part_enter_variant(&world->draws, PART_OPERATOR, nth);
    for (uint64_t left = draws_between(&world->draws, nth == 0 ? 1 : 0, 2); left > 0; left--) {
        dense_put_operator_episode(dense);
    }
    dense_put_upgrades(dense, percent);
}

static void put_mixed_episodes(struct dense *dense, const struct plan *plan)
{
    struct world *world = dense->world;
    const bool strikes_clients = random_system(world) != NULL &&
                                 world->ask->traits.has_applications &&
                                 world->processes > world->servers;

    for (uint32_t i = 0; i < EPISODES_MAX && dense->expected_ms < plan->length_ms; i++) {
        put_operator(dense, plan, i);
        random_part_enter_variant(&world->draws, PART_EPISODES, i);
        if (strikes_clients) {
            dense_put_client_episode(dense);
        }
        if (random_tests_locking(world->ask)) {
            dense_put_locking_episode(dense);
        } else {
            dense_put_episode(dense);
        }
    }
}

static bool has_time(const struct dense *dense, const struct plan *plan)
{
    return !has_run_line(dense->world) || dense->expected_ms < plan->length_ms;
}

static void put_only_operator(struct dense *dense, const struct plan *plan)
{
    for (uint32_t i = 0; i < OPERATOR_EPISODES && has_time(dense, plan); i++) {
        put_operator(dense, plan, i);
    }
}

static void put_walk(struct dense *dense, const struct plan *plan)
{
    const uint64_t episodes = WALK_EPISODES / random_start_weight(dense->world->ask);

    put_operator(dense, plan, 0);
    random_part_enter(&dense->world->draws, PART_CALM);
    dense_begin_walk(dense);
    for (uint32_t i = 0; i < episodes && has_time(dense, plan); i++) {
        random_part_enter_variant(&dense->world->draws, PART_EPISODES, i);
        dense_put_walk_episode(dense);
    }
    dense_end_walk(dense);
}

static void put_growth(struct dense *dense, const struct plan *plan)
{
    const uint64_t episodes = GROWTH_EPISODES / random_start_weight(dense->world->ask);

    for (uint32_t i = 0; i < episodes && has_time(dense, plan); i++) {
        random_part_enter_variant(&dense->world->draws, PART_EPISODES, i);
        dense_put_growth_episode(dense);
    }
    dense_rush(dense, 1); /* the workload resumes */
    put_operator(dense, plan, 0);
}

static void put_contention(struct dense *dense, const struct plan *plan)
{
    for (uint32_t i = 0; i < CONTENTION_EPISODES && dense->expected_ms < plan->length_ms; i++) {
        random_part_enter_variant(&dense->world->draws, PART_EPISODES, i);
        dense_put_contention_episode(dense);
    }
    put_operator(dense, plan, 0);
}

/* A long world spreads the cost of the first start over many faults. Without that cost, a world of
 * test templates may as well be short, which makes its finding cheaper to shrink and to replay. */
static uint64_t pairs_of_turn(const struct dense *dense, uint64_t turn)
{
    static const uint8_t counts[] = {
        [STYLE_FEW_PAIRS] = 4, [STYLE_MANY_PAIRS] = 24, [STYLE_WALK] = 10};
    const struct world_options *ask = dense->world->ask;
    const enum dense_style style = random_style_of_turn(ask, turn);
    const uint64_t count = style == STYLE_WALK && dense_can_walk(dense) ? 0 : counts[style];

    return random_has_tests(ask) && random_base_skips_first_start(ask->base)
               ? MIN(count, PAIRS_SHORT)
               : count;
}

static uint64_t pairs_before_turn(const struct dense *dense, uint64_t turn)
{
    uint64_t count = 0;

    for (uint64_t other = 0; other < STYLE_CYCLE; other++) {
        count += pairs_of_turn(dense, other) * (turn / STYLE_CYCLE + (other < turn % STYLE_CYCLE));
    }
    return count;
}

/* Each seed continues in the list of pairs where the previous one has stopped. */
static uint64_t first_pair(const struct dense *dense)
{
    const uint64_t turn = random_turn(dense->world->ask);
    const uint64_t turn_of_seed_1 = turn - dense->world->ask->seed + 1;

    return pairs_before_turn(dense, turn) - pairs_before_turn(dense, turn_of_seed_1);
}

/* Afterwards, neither an election nor a restart repairs the last server that was hit. */
static void put_pairs(struct dense *dense, const struct plan *plan)
{
    struct world *world = dense->world;
    const struct calibration *calibration = world->ask->calibration;
    const kind_set unusual = random_unusual_kinds();
    const uint64_t count = pairs_of_turn(dense, random_turn(world->ask));
    const uint64_t first = first_pair(dense);

    put_operator(dense, plan, 0);
    for (uint32_t i = 0; i < count && (i == 0 || has_time(dense, plan)); i++) {
        random_part_enter_variant(&world->draws, PART_EPISODES, i);
        dense_put_aimed_episode(dense, pairs_at(calibration, ~unusual, first + i));
    }
    /* These come last, since they may end every world of a system that excludes them. */
    for (uint32_t i = 0;
         i < UNUSUAL_PAIRS && i < pairs_count(calibration, world->kinds & unusual) &&
         has_time(dense, plan);
         i++) {
        random_part_enter_variant(&world->draws, PART_EPISODES, count + i);
        dense_put_aimed_episode(
            dense, pairs_at(calibration, unusual, draws_below(&world->draws, UINT32_MAX)));
    }
    random_part_enter(&world->draws, PART_CALM);
    dense_wait(dense, 2 * dense_draw_outage(dense));
    dense_put_same_leader(dense, true);
}

/* The episodes follow the faults of the user's `fuzz` line, which their repairs would cut short. */
void random_write_episodes(struct world *world)
{
    const struct plan plan = plan_of(world);
    const uint64_t from_ms = random_has_own_faults(world->ask) ? world->faults_end_ms : 0;
    const bool locking = random_tests_locking(world->ask);
    const bool timed = has_run_line(world) || random_base_acts_early(world->ask->base);
    struct dense dense = dense_of(world, &plan);

    if (!has_endless_workload(world) || (measured_ms(world) == 0 && world->servers > 1)) {
        dense.write_ms = 0;
    }
    dense.in_round = locking;
    dense.has_workload = has_endless_workload(world);
    dense.may_rush = random_may_rush(world);
    dense.may_retry = has_endless_workload(world) && may_change_pace(world);
    dense.may_linger =
        !has_run_line(world) && plan.operations * 1000 <= LINGER_RATE_MAX * plan.failover_ms;
    dense.least_ms = dense.most_ms = from_ms;
    if (locking) {
        dense_put_faulty_nodes(world);
    }
    if (random_has(world, BIT(UPGRADE))) {
        dense_hold_back(world);
    }
    (void)random_put_if(world, 0, "at #ms", &from_ms);
    dense.open = true;
    if (world->style == STYLE_OPERATOR) {
        put_only_operator(&dense, &plan);
    } else if (world->style == STYLE_GROWTH) {
        put_growth(&dense, &plan);
    } else if (world->style == STYLE_CONTENTION) {
        put_contention(&dense, &plan);
    } else if (world->style == STYLE_WALK && dense_can_walk(&dense)) {
        put_walk(&dense, &plan);
    } else if (world->style != STYLE_MIXED &&
               pairs_count(world->ask->calibration, ~random_unusual_kinds()) > 0) {
        put_pairs(&dense, &plan);
    } else {
        put_mixed_episodes(&dense, &plan);
    }
    if (random_has(world, BIT(UPGRADE))) {
        dense_put_upgrades(&dense, 100);
    }
    if (random_system(world) != NULL && random_system(world)->workload != NULL) {
        random_write_system_workload(world, dense.expected_ms);
        random_await(world, dense.expected_ms);
    }
    world->out = &world->text.sections[WORLD_REPAIRS];
    wait_until(&dense, timed ? world->faults_end_ms : 0);
    dense_begin_action(&dense);
    random_put_repairs(world);
    random_await(world, dense.least_ms + SETTLE_MS);
    wait_until(&dense, world->arrived_ms);
    dense_begin_action(&dense);
    random_put_restarts(world);
    world->faults_end_ms = dense.most_ms;
}

/* ---- the ending ---- */

/* During the episodes, stalled threads or other faults may have excused the service. */
void random_write_survival(struct world *world)
{
    const struct plan plan = plan_of(world);
    struct dense dense = dense_of(world, &plan);

    if (world->survives > 0 && !random_tests_locking(world->ask) && has_endless_workload(world) &&
        random_has(world, BIT(CRASH) | BIT(CUT))) {
        random_part_enter(&world->draws, PART_SURVIVAL);
        dense_put_survival(&dense);
        if (random_has(world, BIT(LASTING_HOLD))) {
            dense_put_lasting_hold(&dense);
        }
        dense_end_line(&dense);
        world->deadlines_ms += dense.most_ms;
    }
}

bool random_write_last_upgrades(struct world *world)
{
    const struct plan plan = plan_of(world);
    struct dense dense = dense_of(world, &plan);

    dense_complete_upgrade(&dense);
    world->deadlines_ms += dense.most_ms;
    return world->held_back != 0;
}

/* The first reads may have come from memory. */
bool random_write_restart(struct world *world)
{
    const bool checked = world->guest->service != NULL || random_has_tests(world->ask) ||
                         (random_system(world) != NULL && random_system(world)->checks_recovery);

    random_part_enter(&world->draws, PART_RESTART);
    return checked && (draws_one_in(&world->draws, 2) || world->style == STYLE_FEW_PAIRS) &&
           random_put_if(world, BIT(CRASH), "at +0s    crash all<power> for [5ms..200ms]\n", NULL);
}
