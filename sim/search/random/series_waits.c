/* series_waits.c - the lines of a dense world that wait for a time, for progress or for an event.
 * Events are chosen by their kind, so that a rare one is hit as often as a common one. */
#include "sim/search/random/series.h"

#include "base/strings.h"
#include "sim/search/random/random_dense.h"

#define ANY_CLASS    EVENT_CLASSES
#define NTH_MAX      12u
#define NTH_IN_ROUND 3u
#define RARE_COUNT   10u /* a rarer event of PHASE_STEADY may need many writes, like a snapshot */
/* A client that gets no replies waits only for a part of the time, and `responsive` counts that. */
#define JUDGED_RECOVERIES 5u

/* ---- times ---- */

uint64_t series_draw_moment(struct series *series)
{
    return draws_spread(&series->world->draws, series->failover_ms / 64 + 1,
                        series->failover_ms / 2 + 1);
}

uint64_t series_draw_outage(struct series *series)
{
    return draws_between(&series->world->draws, 3 * series->failover_ms / 4 + 1,
                         3 * series->failover_ms / 2 + 1);
}

void series_end_line(struct series *series)
{
    draws_put(series->world->out, series->open ? "\n" : "");
    series->open = false;
}

void series_wait(struct series *series, uint64_t time_ms)
{
    if (time_ms == 0 && series->open) {
        return;
    }
    series_end_line(series);
    (void)random_put_if(series->world, 0, "at +#ms", &time_ms);
    series->open = true;
    series->least_ms += time_ms;
    series->expected_ms += time_ms;
    series->most_ms += time_ms;
}

void series_rush(struct series *series, uint64_t writes)
{
    if (series->may_rush) {
        series_wait(series, 0);
        series_put_action(series, "rush #", writes);
    }
}

void series_await_writes(struct series *series, uint64_t writes, uint64_t limit_ms)
{
    series_end_line(series);
    (void)random_put_if(series->world, 0, "within #ms await progressed writes=#\n",
                        NUMBERS(limit_ms, writes));
    series->most_ms += limit_ms;
}

void series_await_progress(struct series *series, uint64_t writes, bool must)
{
    uint64_t limit_ms =
        must ? JUDGED_RECOVERIES * series->world->recovery_ms : 3 * series->failover_ms;

    if (series->write_ms == 0) {
        series_wait(series, series_draw_outage(series));
        return;
    }
    if (writes > series->failover_ms / series->write_ms) {
        writes = series->failover_ms / series->write_ms + 1;
    }
    limit_ms += must ? 0 : 2 * writes * series->write_ms;
    series_await_writes(series, writes, limit_ms);
    series->expected_ms +=
        (series->world->servers > 1 ? series->failover_ms / 2 : 0) + writes * series->write_ms;
}

void series_await_survival(struct series *series)
{
    const uint64_t limit_ms = JUDGED_RECOVERIES * series->world->recovery_ms;

    series_end_line(series);
    (void)random_put_if(series->world, 0, "within #ms await progressed writes=2 each=1\n",
                        &limit_ms);
    series->most_ms += limit_ms;
}

void series_await_trickle(struct series *series)
{
    const uint64_t limit_ms = JUDGED_RECOVERIES * series->world->recovery_ms;

    series_end_line(series);
    (void)random_put_if(series->world, 0, "within #ms await trickled\n", &limit_ms);
    series->expected_ms += series->failover_ms;
    series->most_ms += limit_ms;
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
static void put_limit(struct series *series, uint64_t delay_ms, uint64_t nth)
{
    const uint64_t limit_ms = 3 * delay_ms / 2 + series->failover_ms / 2 + 1;

    (void)random_put_if(series->world, 0, " within #ms", &limit_ms);
    if (nth > 1) {
        random_put_nth(series->world, nth);
    }
    draws_put(series->world->out, "\n");
    series->expected_ms += delay_ms;
    series->most_ms += limit_ms;
}

/* What the server has done matters most once it has told some of the others. */
static void await_telling(struct series *series)
{
    series_end_line(series);
    random_put(series->world, "[on|before] <focus> sends any to all");
    put_limit(series, 0, draws_spread(&series->world->draws, 1, 7));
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
void series_await_trigger(struct series *series, const char *role, const struct trigger *trigger,
                          enum event_phase phase)
{
    struct world *world = series->world;
    const struct event_sighting *seen = &trigger->kind->seen[phase][trigger->actor];
    const uint64_t period_ms = phase == PHASE_STEADY ? CALIBRATION_OUTAGE_MS - CALIBRATION_STEADY_MS
                                                     : seen->last_ms - seen->first_ms;
    const uint64_t gap_ms = period_ms / seen->count;
    uint64_t most = 1 + series->failover_ms / (4 * gap_ms + 1);
    uint64_t nth;

    most = most < seen->count ? most : seen->count;
    most = series->in_round && most > NTH_IN_ROUND ? NTH_IN_ROUND : most;
    nth = draws_spread(&world->draws, 1, most < NTH_MAX ? most : NTH_MAX);
    nth = trigger->nth > 0 ? trigger->nth : nth;
    if (phase == PHASE_STEADY && (seen->bursts < RARE_COUNT || series_one_in(series, 3))) {
        series_rush(series, seen->bursts < RARE_COUNT ? draws_between(&world->draws, 15, 40) : 5);
    }
    series_end_line(series);
    random_put(world, trigger->kind->class == EVENT_LINE ? "on "
                      : trigger->at_call                 ? "before "
                                                         : "[on|before] ");
    random_put(world, role);
    put_kind(world, trigger->kind);
    series->at_file = trigger->kind->class == EVENT_FILE;
    put_limit(series,
              (phase == PHASE_STEADY ? period_ms / seen->bursts * 2 / 3 : seen->first_ms) +
                  (nth - 1) * gap_ms + trigger->slack_ms,
              nth);
}

static void put_trigger(struct series *series, const char *role, const struct trigger *trigger,
                        enum event_phase phase)
{
    series_await_trigger(series, role, trigger, phase);
    if (series->world->servers > 1 && series_one_in(series, 6)) {
        await_telling(series);
    }
}

static void name_victim(struct series *series)
{
    struct text name;

    text_init(&name, series->victim, sizeof(series->victim));
    text_format(&name, "Victim%u", ++series->victims);
    series->world->focus = span_text(series->victim);
}

/* While a server returns, the rare events of the others mostly concern it. */
static void await_own(struct series *series, enum event_phase phase, enum event_class class,
                      uint64_t slack_ms)
{
    struct world *world = series->world;
    const bool returns = phase == PHASE_RESTART || phase == PHASE_REJOIN;
    const struct wish wish = {phase,
                              {[ACTOR_SUBJECT] = returns ? 16 : 1, [ACTOR_OTHER] = 4},
                              span_is(world->focus, "all") ? UINT64_MAX
                                                           : random_group_of(world, world->focus),
                              class};
    struct trigger trigger = choose_trigger(world, &wish);

    trigger.slack_ms = slack_ms;
    if (trigger.kind == NULL) {
        series->at_file = class == EVENT_FILE;
        series_wait(series, series_draw_moment(series));
    } else {
        put_trigger(series, returns && trigger.actor == ACTOR_OTHER ? "all " : "<focus> ", &trigger,
                    phase);
    }
}

void series_await_own_event(struct series *series, enum event_phase phase)
{
    await_own(series, phase, ANY_CLASS, 0);
}

void series_await_own_message(struct series *series)
{
    await_own(series, PHASE_STEADY, EVENT_MESSAGE, 0);
}

void series_await_own_write(struct series *series)
{
    await_own(series, PHASE_STEADY, EVENT_FILE, 0);
}

void series_await_soon(struct series *series, const char *words)
{
    series_end_line(series);
    random_put(series->world, words);
    put_limit(series, 0, 1);
}

/* The calibration has not seen the events of an operator's action. */
void series_await_next_step(struct series *series)
{
    if (!series->world->triggers) {
        series_wait(series, series_draw_moment(series));
        return;
    }
    series->at_file = series_one_in(series, 2);
    if (series->at_file) {
        series_end_line(series);
        random_put(series->world, "[on|before] <focus> syncs *");
        put_limit(series, 0, draws_between(&series->world->draws, 1, 3));
    } else {
        await_telling(series);
    }
}

/* The order of its writes and messages decides what a recovery leaves if it is cut short. Unlike in
 * the calibration, it may begin with an election. */
void series_await_recovery_step(struct series *series, enum event_phase phase)
{
    await_own(series, phase, series_one_in(series, 3) ? EVENT_MESSAGE : EVENT_FILE,
              series->failover_ms / 2);
}

void series_await_any_event(struct series *series, enum event_phase phase)
{
    struct world *world = series->world;
    const bool steady = phase == PHASE_STEADY;
    const struct wish wish = {
        phase, {[ACTOR_SUBJECT] = steady ? 100 : 0, [ACTOR_OTHER] = 1}, UINT64_MAX, ANY_CLASS};
    const struct trigger trigger = choose_trigger(world, &wish);

    if (trigger.kind == NULL) {
        world->focus = world->names[draws_below(&world->draws, world->servers)];
        series_wait(series, steady ? 0 : series_draw_outage(series));
        return;
    }
    name_victim(series);
    put_trigger(series, trigger.actor == ACTOR_SUBJECT ? "leader as <focus> " : "all as <focus> ",
                &trigger, phase);
}

void series_focus_on_client(struct series *series)
{
    struct world *world = series->world;

    world->focus = world->names[draws_between(&world->draws, world->servers, world->processes - 1)];
}

/* Requests and replies come first more often, since only they can be lost. */
enum event_class series_await_client_event(struct series *series)
{
    const struct wish wish = {PHASE_STEADY,
                              {[ACTOR_CLIENT] = 1},
                              UINT64_MAX,
                              series_one_in(series, 2) ? EVENT_MESSAGE : ANY_CLASS};
    const struct trigger trigger = choose_trigger(series->world, &wish);

    if (trigger.kind == NULL) {
        series_focus_on_client(series);
        series_wait(series, series_draw_moment(series));
    } else {
        series->world->focus = span_text("Struck");
        put_trigger(series, "clients as <focus> ", &trigger, PHASE_STEADY);
    }
    series->at_file = false;
    return trigger.kind == NULL ? EVENT_CLASSES : trigger.kind->class;
}

void series_await_election(struct series *series)
{
    struct world *world = series->world;
    const bool prints = random_system(world) == NULL;

    if (world->leader.len == 0 || !world->triggers) {
        series_await_any_event(series, PHASE_FAILOVER);
        return;
    }
    name_victim(series);
    series->at_file = false;
    series_end_line(series);
    random_put(world, prints ? "on all as <focus> prints \"" : "on all as <focus> ");
    bytes_raw(world->out, world->leader.at, world->leader.len);
    draws_put(world->out, prints ? "\"" : "");
    put_limit(series, series->failover_ms, 1);
}

void series_await_new_leader(struct series *series)
{
    series_await_election(series);
    if (series->world->leader.len == 0 || !series->world->triggers) {
        return;
    }
    if (series_one_in(series, 2)) {
        await_telling(series);
    } else if (series_one_in(series, 2)) {
        series_wait(series, series_draw_moment(series));
    }
}
