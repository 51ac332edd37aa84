/* templates_schedule.c - decides when each test command starts.
 *
 *     SET_UP --the first command has ended--> DRIVE --verify--> DRAIN --> CHECK --> DONE
 *
 * Computing takes no simulated time, so commands overlap only if they start together. The workload
 * therefore consists of rounds. Each choice is keyed by its round and by the name of the command,
 * so that the shrinker can remove one command without changing the others. */
#include "sim/templates/templates_in.h"

#include "base/rand.h"
#include "sim/programs/layer/exits.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_checks.h"
#include "sim/runner/evidence/runner_warn.h"
#include "sim/runner/faults/runner_fault_free.h"
#include "sim/runner/lines/runner_chain.h"
#include "sim/world/program.h"

#define LOOK_US   100000u /* between two looks at a phase that waits */
#define SET_UP_US 120000000u

#define KIND(name) (1u << TEST_##name)
#define DRIVERS    (KIND(PARALLEL) | KIND(SERIAL) | KIND(SINGLETON))

enum draw_what {
    DRAW_COMMAND,
    DRAW_COUNT,
    DRAW_GAP
};

static void enter(struct run *run, enum templates_phase phase)
{
    templates_of(run)->phase = phase;
    templates_of(run)->phase_us = sim_now(run->sim);
    run_dirty(run);
}

/* One of the commands of these kinds that are due; NULL if there is none. */
static struct offer *choose(const struct templates_run *tests, uint32_t kinds, uint64_t nth)
{
    struct offer *chosen = NULL;
    uint64_t highest = 0;

    for (struct offer *it = tests->offers; it < tests->offers + tests->offer_count; it++) {
        const uint64_t draw = rand_keyed(tests->seed, DRAW_COMMAND, it->key, nth);

        if ((kinds >> it->command.kind & 1) != 0 &&
            test_is_due(&tests->progress, it->command.kind) && draw >= highest) {
            chosen = it;
            highest = draw;
        }
    }
    return chosen;
}

/* Has the phase lasted for so long without a fault? */
static bool has_lasted(const struct run *run, uint64_t time_us)
{
    return sim_now(run->sim) >= templates_of(run)->phase_us + time_us &&
           run_faultless_us(run) >= time_us;
}

/* ---- the workload ---- */

static bool start_if_possible(struct run *run, struct offer *offer)
{
    const struct templates_run *tests = templates_of(run);
    const enum test_kind kind = offer->command.kind;
    const bool possible = tests->progress.running[kind] < tests->width &&
                          test_may_start(&tests->progress, kind) && templates_can_reach(run, offer);

    if (possible) {
        templates_execute(run, offer);
    }
    return possible;
}

/* A serial driver would starve if further parallel ones could start while it waits. The first
 * command is a driver, so that faults meet one from the beginning. */
static void start_round(struct run *run)
{
    struct templates_run *tests = templates_of(run);
    const uint64_t count =
        1 + rand_scale(rand_keyed(tests->seed, DRAW_COUNT, 0, tests->round), tests->width);

    if (tests->waiting != NULL &&
        (start_if_possible(run, tests->waiting) || !templates_can_reach(run, tests->waiting))) {
        tests->waiting = NULL;
    }
    for (uint64_t slot = 0; slot < count; slot++) {
        const uint64_t nth = tests->round << 8 | slot;
        const bool needs_driver = test_count_drivers(tests->progress.started) == 0 &&
                                  test_count_drivers(tests->progress.offered) > 0;
        struct offer *offer = choose(
            tests, (needs_driver ? 0 : KIND(ANYTIME)) | (tests->waiting == NULL ? DRIVERS : 0),
            nth);

        if (offer != NULL && !start_if_possible(run, offer) && offer->command.kind == TEST_SERIAL) {
            tests->waiting = offer;
        }
    }
    tests->round++;
}

static void take_round(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;
    const struct templates_run *tests = templates_of(run);
    const uint64_t gap_us =
        1 + rand_scale(rand_keyed(tests->seed, DRAW_GAP, 0, tests->round), 2 * tests->every_us);

    if (!run->over && tests->phase == TESTS_DRIVE) {
        start_round(run);
        sim_schedule(sim, sim_now(sim) + gap_us, take_round, run, argument);
    }
}

static void begin_workload(struct run *run)
{
    guest_check_meets(run->guest_run, run_find_check(run, OUTPUT_SETUP_CHECK), true);
    enter(run, TESTS_DRIVE);
    take_round(run->sim, run, 0);
    if (templates_of(run)->verifies) {
        enter(run, TESTS_DRAIN);
    }
}

/* ---- the set-up ---- */

static void report_set_up(struct run *run, uint64_t limit_us)
{
    const struct execution *first = templates_of(run)->running;
    char buffer[RUN_STORY_TEXT_BYTES];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_str(&why, "the set-up is not complete after ");
    scenario_print_time(&why, (int64_t)limit_us);
    text_str(&why, ": ");
    exits_of(run)->advice = templates_explain_set_up(run, &why);
    guest_fail_by(run->guest_run, OUTPUT_SETUP_CHECK,
                  first != NULL ? first->task.host : templates_of(run)->offers[0].process,
                  strchr(buffer, ':') + 2, span_text(buffer));
}

static bool hosts_are_up(const struct run *run)
{
    const struct templates_run *tests = templates_of(run);

    for (uint32_t i = 0; i < tests->offer_count; i++) {
        if (!templates_can_reach(run, &tests->offers[i])) {
            return false;
        }
    }
    return true;
}

static void continue_set_up(struct run *run)
{
    const struct templates_cluster *cluster =
        layers_get(run->guest_run, LAYER_TEMPLATES)->layer.setting;
    const struct scn_line *warmup = run->scenario->warmup;
    const uint64_t limit_us = warmup != NULL && warmup->time_us > 0 ? warmup->time_us : SET_UP_US;
    struct templates_run *tests = templates_of(run);
    const bool ready = tests->running == NULL && output_of(run)->is_set_up &&
                       cluster->has_done_steps(run->guest_run, NULL) && hosts_are_up(run);

    if (ready && tests->progress.offered[TEST_FIRST] == 0) {
        begin_workload(run);
    } else if (ready && run_faultless_us(run) > 0) {
        templates_execute(run, choose(tests, KIND(FIRST), 0));
    } else if (has_lasted(run, limit_us > LOOK_US ? limit_us - LOOK_US : 0)) {
        report_set_up(run, limit_us); /* before the warm-up ends, and the faults begin */
    }
}

/* ---- the end ---- */

uint64_t templates_patience_us(uint64_t recovery_us)
{
    return recovery_us + SIM_TCP_BACK_OFF_MAX_US;
}

/* "parallel_driver_put has not ended on c1 after 150s without faults" */
static void put_overdue(const struct run *run, const struct execution *execution, struct text *why)
{
    const struct span name = execution->offer->command.name;

    text_format(why, "%.*s has not ended on %s after ", (int)name.len, (const char *)name.at,
                run_process_name(run, execution->task.host));
    scenario_print_time(why, (int64_t)templates_patience_us(exits_of(run)->recovery_us));
    text_str(why, " without faults");
}

static void kill_overdue(struct run *run, struct execution *execution)
{
    char buffer[RUN_NOOP_WHY_MAX];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    put_overdue(run, execution, &why);
    text_str(&why, ", so it was killed; look for a hang, or raise recovery=");
    guest_warn(run->guest_run, "command-overdue", span_text(buffer));
    task_kill(run, &execution->task);
}

/* An `eventually_` command kills the others. It spares those that have never succeeded, because
 * they might never get the chance. */
static void continue_draining(struct run *run, bool overdue)
{
    struct templates_run *tests = templates_of(run);
    struct offer *last = choose(tests, KIND(EVENTUALLY) | KIND(FINALLY), 0);

    for (struct execution *it = tests->running; it != NULL; it = it->next) {
        if (overdue && !it->task.doomed) {
            kill_overdue(run, it);
        } else if (last != NULL && last->command.kind == TEST_EVENTUALLY &&
                   it->offer->has_succeeded) {
            task_kill(run, &it->task);
        }
    }
    if (tests->running != NULL) {
        return;
    }
    if (last == NULL) {
        enter(run, TESTS_DONE);
    } else if (run_faultless_us(run) > 0 && start_if_possible(run, last)) {
        enter(run, TESTS_CHECK);
    }
}

static void report_last(struct run *run)
{
    const struct execution *last = templates_of(run)->running;
    char buffer[RUN_STORY_TEXT_BYTES];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    put_overdue(run, last, &why);
    task_report_hang(run, &last->task, OUTPUT_COMMAND_CHECK, last->offer->command.name, buffer);
}

/* ---- events ---- */

static void look(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;
    const enum templates_phase phase = templates_of(run)->phase;
    const bool overdue = has_lasted(run, templates_patience_us(exits_of(run)->recovery_us));

    if (run->over || phase == TESTS_DONE || phase == TESTS_SPOILT) {
        return;
    }
    if (phase == TESTS_SET_UP) {
        continue_set_up(run);
    } else if (phase == TESTS_DRAIN) {
        continue_draining(run, overdue);
    } else if (phase == TESTS_CHECK && overdue && templates_of(run)->running != NULL) {
        report_last(run);
    }
    sim_schedule(sim, sim_now(sim) + LOOK_US, look, run, argument);
}

void templates_begin(struct run *run)
{
    sim_schedule(run->sim, LOOK_US, look, run, 0);
}

void templates_verify(struct run *run)
{
    templates_of(run)->verifies = true;
    if (templates_of(run)->phase == TESTS_DRIVE) {
        enter(run, TESTS_DRAIN);
    }
}

static void spoil(struct run *run, const struct execution *execution)
{
    const struct span name = execution->offer->command.name;
    char buffer[RUN_NOOP_WHY_MAX];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_format(&why, "%.*s has met a fault and has not succeeded, so the tests end there; %s",
                (int)name.len, (const char *)name.at,
                execution->offer->command.kind == TEST_FIRST
                    ? "begin the faults after `when formed`"
                    : "end all faults before `verify`");
    guest_warn(run->guest_run, "command-disturbed", span_text(buffer));
    enter(run, TESTS_SPOILT);
}

/* Without a driver, further faults of a random world would test nothing. */
static void skip_faults(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;

    (void)sim;
    (void)argument;
    if (!run->over && guest_has_watchdog(run->guest_run) && run_hurry(run, SIM_NONE)) {
        guest_say(run->guest_run, GUEST_SAY_ROLE, SIM_NONE,
                  span_text("the only driver has ended, so the world skips its remaining faults"));
        run_hurry_end(run, SIM_NONE); /* the lines after the repairs still wait */
    }
}

void templates_take_end(struct run *run, const struct execution *execution)
{
    const enum test_kind kind = execution->offer->command.kind;

    if (test_stage_of(kind) != STAGE_WORKLOAD && execution->task.state != TASK_SUCCEEDED) {
        spoil(run, execution);
    } else if (kind == TEST_FIRST) {
        begin_workload(run);
    } else if (test_stage_of(kind) == STAGE_LAST) {
        enter(run, TESTS_DONE);
    } else if (kind == TEST_SINGLETON && templates_of(run)->phase == TESTS_DRIVE) {
        sim_schedule(run->sim, sim_now(run->sim), skip_faults, run, 0);
    }
}
