/* Mistakes of a C guest in its use of sim/guest.h give an error or a warning, and never a crash or
 * a silent pass. */
#include "base/array.h"
#include "sim/runner/runner.h"
#include "sim/world/misuse.h"

#include <check.h>

enum mistake {
    NONE,
    STATE_TOO_HIGH,
    STATE_OF_NOBODY,
    FATE_TOO_HIGH,
    UNKNOWN_TAG,
    MISSPELT_CHECK,
    MISSPELT_STURDY,
    MISSPELT_PROGRESS,
    NO_TRACE_FUNCTION,
    NO_TAP_MASK,
    NO_CALLBACKS,
    STRAY_DATAGRAM,
    ROLE_OF_NOBODY,
    TRUTH_TOO_HIGH,
    CONDITION_OF_NOBODY
};
static enum mistake mistake;

static void *make(struct mem *mem, struct span config)
{
    (void)config;
    return mem_get_zero(mem, 1);
}

static void step(void *self, const struct input *in, struct fx *fx)
{
    (void)self;
    if (in->kind == IN_BOOT && mistake != NO_CALLBACKS) {
        fx_post(fx, mistake == STRAY_DATAGRAM ? 1 : 0, span_text("hello"));
        fx_trace(fx, 1, 0, 0, 0, (struct span){0});
    }
}

static bool server_name(const struct guest_value *options, uint32_t index, char name[32])
{
    (void)options;
    memcpy(name, "n1", 3);
    return index == 0;
}

static enum err build(struct guest_run *run, struct text *why)
{
    static const struct process_ops ops = {.name = "n", .make = make, .step = step};

    (void)why;
    sim_add(run->sim, "n1", &ops, (struct span){0});
    return ERR_OK;
}

static void trace(struct guest_run *run, const struct sim_event *event)
{
    uint64_t tag = guest_op_begin(run, event->process, span_text("work"))->tag;

    guest_set_state(run, mistake == STATE_OF_NOBODY ? 1 : 0, mistake == STATE_TOO_HIGH ? 1 : 0);
    guest_op_end(run, mistake == UNKNOWN_TAG ? tag + 1 : tag,
                 mistake == FATE_TOO_HIGH ? (enum guest_fate)(GUEST_OP_UNKNOWN + 1) : GUEST_OP_OK,
                 (struct span){0});
    if (mistake == MISSPELT_CHECK) {
        guest_fail(run, "one_leader", span_text("there are two"));
    }
}

static enum sim_verdict tap(struct guest_run *run, const struct sim_event *event)
{
    (void)run;
    (void)event;
    return SIM_GO;
}

static void resolve(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    (void)run;
    (void)index;
    guest_set_add(set, mistake == ROLE_OF_NOBODY ? 1 : 0);
}

static enum guest_truth ask(struct guest_run *run, const struct guest_value *values,
                            struct guest_answer *answer)
{
    (void)run;
    (void)values;
    answer->process = mistake == CONDITION_OF_NOBODY ? 1 : 0;
    return mistake == TRUTH_TOO_HIGH ? (enum guest_truth)(GUEST_VIOLATED + 1) : GUEST_HOLDS;
}

static struct guest mistaken_guest(void)
{
    static const struct guest_state_kind states[] = {{"idle", "#000000"}};
    static const struct guest_check checks[] = {{"one-leader", "never two"}};
    static const struct guest_role roles[] = {{"leader", false, "the leader", resolve}};
    static const struct guest_condition conditions[] = {{"ready", NULL, 0, "it is ready", ask}};

    return (struct guest){
        .name = "g",
        GUEST_TABLE(state, states),
        GUEST_TABLE(check, checks),
        GUEST_TABLE(role, roles),
        GUEST_TABLE(condition, conditions),
        .sturdy = mistake == MISSPELT_STURDY ? "one_leader" : "one-leader",
        .progress = mistake == MISSPELT_PROGRESS ? "raedy" : "ready",
        .server_name = server_name,
        .build = build,
        .trace = mistake == NO_TRACE_FUNCTION || mistake == NO_CALLBACKS ? NULL : trace,
        .tap = mistake == NO_TAP_MASK ? tap : NULL,
    };
}

static const struct {
    enum mistake mistake;
    enum run_result result;
    const char *warning; /* its code */
} rows[] = {
    {NONE, RUN_GOOD, NULL},
    {STATE_TOO_HIGH, RUN_INVALID, NULL},
    {STATE_OF_NOBODY, RUN_GOOD, "no-such-process"},
    {FATE_TOO_HIGH, RUN_INVALID, NULL},
    {UNKNOWN_TAG, RUN_GOOD, "unknown-tag"},
    {MISSPELT_CHECK, RUN_VIOLATED, "undeclared-name"},
    {MISSPELT_STURDY, RUN_GOOD, "undeclared-name"},
    {MISSPELT_PROGRESS, RUN_GOOD, "undeclared-name"},
    {NO_TRACE_FUNCTION, RUN_INVALID, "checks-idle"},
    {NO_TAP_MASK, RUN_GOOD, "checks-idle"},
    {NO_CALLBACKS, RUN_GOOD, "checks-idle"},
    {STRAY_DATAGRAM, RUN_GOOD, "no-such-process"},
    {ROLE_OF_NOBODY, RUN_INVALID, NULL},
    {TRUTH_TOO_HIGH, RUN_INVALID, NULL},
    {CONDITION_OF_NOBODY, RUN_INVALID, NULL},
};

START_TEST(test_a_mistake_is_reported)
{
    static const char text[] =
        "cluster g\nat 1ms pause leader\nat +50ms\nwithin 1ms expect ready\n";
    struct guest guest;
    const struct guest *guests[] = {&guest};
    struct scenario *scenario = NULL;
    struct run_report report;
    struct run *run;
    bool warned = false;

    mistake = rows[_i].mistake;
    guest = mistaken_guest();
    ck_assert_int_eq(scenario_parse("test", span_text(text), guests, 1, &scenario), ERR_OK);
    ck_assert_uint_eq(scenario->error_count, 0);
    run = run_make(scenario);

    run_play(run, &(struct run_options){0}, &report);

    ck_assert_int_eq(report.result, rows[_i].result);
    ck_assert((report.result == RUN_INVALID) == (report.found && sim_is_misuse(&report.finding)));
    for (uint32_t i = 0; i < report.noop_count; i++) {
        if (report.noops[i].warning) {
            ck_assert_pstr_eq(report.noops[i].code, rows[_i].warning);
            warned = true;
        }
    }
    ck_assert(warned == (rows[_i].warning != NULL));
    run_drop(run);
    scenario_drop(scenario);
}
END_TEST

Suite *suite_misuse(void)
{
    Suite *suite = suite_create("misuse");
    TCase *tcase = tcase_create("guest");

    tcase_add_loop_test(tcase, test_a_mistake_is_reported, 0, ARRAY_COUNT(rows));
    suite_add_tcase(suite, tcase);
    return suite;
}
