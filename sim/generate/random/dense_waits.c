/* dense_waits.c - the lines of a dense world that wait for a time, for progress or for an event.
 * Events are chosen by their kind, so that a rare one is hit as often as a common one. */
#include "sim/generate/random/dense.h"

#include "base/minmax.h"
#include "base/strings.h"
#include "sim/generate/random/random_dense.h"

#define ANY_CLASS    EVENT_CLASSES
#define NTH_MAX      12u
#define NTH_IN_ROUND 3u
#define RARE_COUNT   10u /* a rarer event of PHASE_STEADY may need many writes, like a snapshot */
/* A client that gets no replies waits only for a part of the time, and `responsive` counts that. */
#define JUDGED_RECOVERIES 5u

/* ---- times ---- */

uint64_t dense_draw_moment(struct dense *dense)
{
    return draws_spread(&dense->world->draws, dense->failover_ms / 64 + 1,
                        dense->failover_ms / 2 + 1);
}

uint64_t dense_draw_outage(struct dense *dense)
{
    return draws_between(&dense->world->draws, 3 * dense->failover_ms / 4 + 1,
                         3 * dense->failover_ms / 2 + 1);
}

void dense_end_line(struct dense *dense)
{
    draws_put(dense->world->out, dense->open ? "\n" : "");
    dense->open = false;
}

void dense_wait(struct dense *dense, uint64_t time_ms)
{
    if (time_ms == 0 && dense->open) {
        return;
    }
    dense_end_line(dense);
    (void)random_put_if(dense->world, 0, "at +#ms", &time_ms);
    dense->open = true;
    dense->least_ms += time_ms;
    dense->expected_ms += time_ms;
    dense->most_ms += time_ms;
}

void dense_rush(struct dense *dense, uint64_t writes)
{
    if (dense->may_rush) {
        dense_wait(dense, 0);
        dense_put_action(dense, "rush #", writes);
    }
}

void dense_await_writes(struct dense *dense, uint64_t writes, uint64_t limit_ms)
{
    dense_end_line(dense);
    (void)random_put_if(dense->world, 0, "within #ms await progressed writes=#\n",
                        NUMBERS(limit_ms, writes));
    dense->most_ms += limit_ms;
}

void dense_await_progress(struct dense *dense, uint64_t writes, bool must)
{
    uint64_t limit_ms =
        must ? JUDGED_RECOVERIES * dense->world->recovery_ms : 3 * dense->failover_ms;

    if (dense->write_ms == 0) {
        dense_wait(dense, dense_draw_outage(dense));
        return;
    }
    if (writes > dense->failover_ms / dense->write_ms) {
        writes = dense->failover_ms / dense->write_ms + 1;
    }
    limit_ms += must ? 0 : 2 * writes * dense->write_ms;
    dense_await_writes(dense, writes, limit_ms);
    dense->expected_ms +=
        (dense->world->servers > 1 ? dense->failover_ms / 2 : 0) + writes * dense->write_ms;
}

void dense_await_survival(struct dense *dense, uint64_t excused_ms)
{
    const uint64_t limit_ms = excused_ms + JUDGED_RECOVERIES * dense->world->recovery_ms;

    dense_end_line(dense);
    (void)random_put_if(dense->world, 0, "within #ms await progressed writes=2 each=1\n",
                        &limit_ms);
    dense->most_ms += limit_ms;
}

void dense_await_trickle(struct dense *dense)
{
    const uint64_t limit_ms = JUDGED_RECOVERIES * dense->world->recovery_ms;

    dense_end_line(dense);
    (void)random_put_if(dense->world, 0, "within #ms await trickled\n", &limit_ms);
    dense->expected_ms += dense->failover_ms;
    dense->most_ms += limit_ms;
}

void dense_await_retry(struct dense *dense)
{
    const uint64_t limit_ms = JUDGED_RECOVERIES * dense->world->recovery_ms;

    if (dense->may_retry) {
        dense_wait(dense, 0);
        dense_put_action(dense, "retry-failed", 0);
        (void)random_put_if(dense->world, 0, "within #ms await retry-done\n", &limit_ms);
        dense->most_ms += limit_ms;
    }
}

/* ---- choosing an event ---- */

struct wish {
    enum event_phase phase;
    uint32_t weights[ACTORS];
    uint64_t servers;       /* in PHASE_STEADY, one of these must have had the event */
    enum event_class class; /* the preferred one; ANY_CLASS: none */
};

/* A phase is provoked for the sake of the events that do not occur otherwise. */
static uint64_t weight_of(const struct trigger *trigger, const struct wish *wish)
{
    const struct event_kind *kind = trigger->kind;
    const uint64_t weight = (uint64_t)wish->weights[trigger->actor] * (kind->of_service ? 8 : 1);

    if (kind->seen[wish->phase][trigger->actor].count == 0 || (kind->traits & EVENT_CHANGES) == 0) {
        return 0;
    }
    if (trigger->actor == ACTOR_CLIENT) {
        return wish->weights[ACTOR_CLIENT];
    }
    if (wish->phase == PHASE_STEADY) {
        return (kind->servers & wish->servers) != 0 ? weight : 0;
    }
    return kind->servers == 0 ? 4 * weight : weight;
}

static struct trigger choose_of_class(struct world *world, const struct wish *wish, uint64_t class)
{
    const struct calibration *calibration = world->ask->calibration;
    struct trigger chosen = {0};
    uint64_t sum = 0;

    for (uint32_t i = 0; i < calibration->kind_count * ACTORS; i++) {
        const struct trigger trigger = {&calibration->kinds[i / ACTORS], .actor = i % ACTORS};
        const uint64_t weight = trigger.kind->class == class ? weight_of(&trigger, wish) : 0;

        sum += weight;
        chosen = weight > 0 && draws_below(&world->draws, sum) < weight ? trigger : chosen;
    }
    return chosen;
}

/* The class comes first, so that a verbose log cannot crowd out the files and the messages. */
static struct trigger choose_trigger(struct world *world, const struct wish *wish)
{
    const uint64_t first =
        wish->class != ANY_CLASS ? wish->class : draws_below(&world->draws, EVENT_CLASSES);
    struct trigger trigger = {0};

    if (!world->triggers || world->ask->calibration == NULL) {
        return trigger;
    }
    for (uint64_t i = 0; i < EVENT_CLASSES && trigger.kind == NULL; i++) {
        trigger = choose_of_class(world, wish, (first + i) % EVENT_CLASSES);
    }
    return trigger;
}

/* ---- waiting for it ---- */

/* End the line of an event that is expected after `delay_ms`. */
static void put_limit(struct dense *dense, uint64_t delay_ms, uint64_t nth)
{
    const uint64_t limit_ms = 3 * delay_ms / 2 + dense->failover_ms / 2 + 1;

    (void)random_put_if(dense->world, 0, " within #ms", &limit_ms);
    if (nth > 1) {
        random_put_nth(dense->world, nth);
    }
    draws_put(dense->world->out, "\n");
    dense->expected_ms += delay_ms;
    dense->most_ms += limit_ms;
}

/* What the server has done matters most once it has told some of the others. */
static void await_telling(struct dense *dense)
{
    dense_end_line(dense);
    random_put(dense->world, "[on|before] <focus> sends any to all");
    put_limit(dense, 0, draws_spread(&dense->world->draws, 1, 7));
}

/* A message that carries values has another size than in the calibration if the values do. */
static void put_kind(struct world *world, const struct event_kind *kind)
{
    const char *size = strchr(kind->words, '(');

    if ((kind->traits & EVENT_IS_LARGE) == 0 || size == NULL || !random_may_pad(world) ||
        world->value_bytes == CALIBRATION_VALUE_BYTES) {
        draws_put(world->out, kind->words);
    } else {
        bytes_raw(world->out, kind->words, (size_t)(size - kind->words));
        draws_put(world->out, size + strcspn(size, ")") + 1);
    }
}

/* A later occurrence is chosen only if it does not take much longer. */
void dense_await_trigger(struct dense *dense, const char *role, const struct trigger *trigger,
                         enum event_phase phase)
{
    struct world *world = dense->world;
    const struct event_sighting *seen = &trigger->kind->seen[phase][trigger->actor];
    const uint64_t period_ms = phase == PHASE_STEADY ? CALIBRATION_OUTAGE_MS - CALIBRATION_STEADY_MS
                                                     : seen->last_ms - seen->first_ms;
    const uint64_t gap_ms = period_ms / seen->count;
    uint64_t most = 1 + dense->failover_ms / (4 * gap_ms + 1);
    uint64_t nth;

    most = MIN(most, seen->count);
    most = dense->in_round && most > NTH_IN_ROUND ? NTH_IN_ROUND : most;
    nth = draws_spread(&world->draws, 1, MIN(most, NTH_MAX));
    nth = trigger->nth > 0 ? trigger->nth : nth;
    if (phase == PHASE_STEADY && (seen->bursts < RARE_COUNT || dense_one_in(dense, 3))) {
        dense_rush(dense, seen->bursts < RARE_COUNT ? draws_between(&world->draws, 15, 40) : 5);
    }
    dense_end_line(dense);
    random_put(world, trigger->kind->class == EVENT_LINE ? "on "
                      : trigger->at_call                 ? "before "
                                                         : "[on|before] ");
    random_put(world, role);
    put_kind(world, trigger->kind);
    dense->at_file = trigger->kind->class == EVENT_FILE;
    put_limit(dense,
              (phase == PHASE_STEADY ? period_ms / seen->bursts * 2 / 3 : seen->first_ms) +
                  (nth - 1) * gap_ms + trigger->slack_ms,
              nth);
}

static void put_trigger(struct dense *dense, const char *role, const struct trigger *trigger,
                        enum event_phase phase)
{
    dense_await_trigger(dense, role, trigger, phase);
    if (dense->world->servers > 1 && dense_one_in(dense, 6)) {
        await_telling(dense);
    }
}

void dense_name_victim(struct dense *dense)
{
    struct text name;

    text_init(&name, dense->victim, sizeof(dense->victim));
    text_format(&name, "Victim%u", ++dense->victims);
    dense->world->focus = span_text(dense->victim);
}

/* While a server returns, the rare events of the others mostly concern it. */
static void await_own(struct dense *dense, enum event_phase phase, enum event_class class,
                      uint64_t slack_ms)
{
    struct world *world = dense->world;
    const bool returns = phase == PHASE_RESTART || phase == PHASE_REJOIN;
    const struct wish wish = {phase,
                              {[ACTOR_SUBJECT] = returns ? 16 : 1, [ACTOR_OTHER] = 4},
                              span_is(world->focus, "all") ? UINT64_MAX
                                                           : random_group_of(world, world->focus),
                              class};
    struct trigger trigger = choose_trigger(world, &wish);

    trigger.slack_ms = slack_ms;
    if (trigger.kind == NULL) {
        dense->at_file = class == EVENT_FILE;
        dense_wait(dense, dense_draw_moment(dense));
    } else {
        put_trigger(dense, returns && trigger.actor == ACTOR_OTHER ? "all " : "<focus> ", &trigger,
                    phase);
    }
}

void dense_await_own_event(struct dense *dense, enum event_phase phase)
{
    await_own(dense, phase, ANY_CLASS, 0);
}

void dense_await_own_message(struct dense *dense)
{
    await_own(dense, PHASE_STEADY, EVENT_MESSAGE, 0);
}

void dense_await_own_write(struct dense *dense)
{
    await_own(dense, PHASE_STEADY, EVENT_FILE, 0);
}

void dense_await_soon(struct dense *dense, const char *words)
{
    dense_end_line(dense);
    random_put(dense->world, words);
    put_limit(dense, 0, 1);
}

/* The calibration has not seen the events of an operator's action. */
void dense_await_next_step(struct dense *dense)
{
    if (!dense->world->triggers) {
        dense_wait(dense, dense_draw_moment(dense));
        return;
    }
    dense->at_file = dense_one_in(dense, 2);
    if (dense->at_file) {
        dense_end_line(dense);
        random_put(dense->world, "[on|before] <focus> syncs *");
        put_limit(dense, 0, draws_between(&dense->world->draws, 1, 3));
    } else {
        await_telling(dense);
    }
}

/* The order of its writes and messages decides what a recovery leaves if it is cut short. Unlike in
 * the calibration, it may begin with an election. */
void dense_await_recovery_step(struct dense *dense, enum event_phase phase)
{
    await_own(dense, phase, dense_one_in(dense, 3) ? EVENT_MESSAGE : EVENT_FILE,
              dense->failover_ms / 2);
}

void dense_await_any_event(struct dense *dense, enum event_phase phase)
{
    struct world *world = dense->world;
    const bool steady = phase == PHASE_STEADY;
    const struct wish wish = {
        phase, {[ACTOR_SUBJECT] = steady ? 100 : 0, [ACTOR_OTHER] = 1}, UINT64_MAX, ANY_CLASS};
    const struct trigger trigger = choose_trigger(world, &wish);

    if (trigger.kind == NULL) {
        world->focus = world->names[draws_below(&world->draws, world->servers)];
        dense_wait(dense, steady ? 0 : dense_draw_outage(dense));
        return;
    }
    dense_name_victim(dense);
    put_trigger(dense, trigger.actor == ACTOR_SUBJECT ? "leader as <focus> " : "all as <focus> ",
                &trigger, phase);
}

void dense_focus_on_client(struct dense *dense)
{
    struct world *world = dense->world;

    world->focus = world->names[draws_between(&world->draws, world->servers, world->processes - 1)];
}

/* Requests and replies come first more often, since only they can be lost. */
enum event_class dense_await_client_event(struct dense *dense)
{
    const struct wish wish = {PHASE_STEADY,
                              {[ACTOR_CLIENT] = 1},
                              UINT64_MAX,
                              dense_one_in(dense, 2) ? EVENT_MESSAGE : ANY_CLASS};
    const struct trigger trigger = choose_trigger(dense->world, &wish);

    if (trigger.kind == NULL) {
        dense_focus_on_client(dense);
        dense_wait(dense, dense_draw_moment(dense));
    } else {
        dense->world->focus = span_text("Struck");
        put_trigger(dense, "clients as <focus> ", &trigger, PHASE_STEADY);
    }
    dense->at_file = false;
    return trigger.kind == NULL ? EVENT_CLASSES : trigger.kind->class;
}

void dense_await_election(struct dense *dense)
{
    struct world *world = dense->world;
    const bool prints = random_system(world) == NULL;

    if (world->leader.len == 0 || !world->triggers) {
        dense_await_any_event(dense, PHASE_FAILOVER);
        return;
    }
    dense_name_victim(dense);
    dense->at_file = false;
    dense_end_line(dense);
    random_put(world, prints ? "on all as <focus> prints \"" : "on all as <focus> ");
    bytes_raw(world->out, world->leader.at, world->leader.len);
    draws_put(world->out, prints ? "\"" : "");
    put_limit(dense, dense->failover_ms, 1);
}

void dense_await_new_leader(struct dense *dense)
{
    dense_await_election(dense);
    if (dense->world->leader.len == 0 || !dense->world->triggers) {
        return;
    }
    if (dense_one_in(dense, 2)) {
        await_telling(dense);
    } else if (dense_one_in(dense, 2)) {
        dense_wait(dense, dense_draw_moment(dense));
    }
}
