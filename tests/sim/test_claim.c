/* The runner's side of a guest's claim to tolerate Byzantine servers (docs/byzantine/faults.md). */
#include "base/array.h"
#include "base/ensure.h"
#include "sim/byzantine.h"
#include "sim/finding/shrink/shrink_in.h"
#include "sim/runner/runner.h"

#include <check.h>

/* Each of four processes sends a message to the next one at boot. The verb `emit N` makes it report
 * a trace event, which violates the check N. `emit 9` fails an assertion. From `emit 4` to
 * `emit 7`, it first replaces a file, and then violates the check N - 4. */
#define SERVERS 4u
#define ASSERTS 9u
static const struct guest_check checks[] = {
    {"risk", ""}, {"slow", ""}, {"safe", ""}, {"other", ""}};
static struct guest_set tapped;

static void *make(struct mem *mem, struct span config)
{
    uint8_t *self = mem_get_zero(mem, 1);

    *self = config.at[0];
    return self;
}

static void step(void *self, const struct input *in, struct fx *fx)
{
    if (in->kind == IN_BOOT) {
        fx_post(fx, (*(uint8_t *)self + 1u) % SERVERS, span_text("hello"));
    } else if (in->kind == IN_ASK) {
        ENSURE(in->ask.span.at[0] != ASSERTS);
        if (in->ask.span.at[0] >= 4) {
            fx_replace(fx, DIR_DATA, span_text("state"), in->ask.span, 0);
        }
        fx_trace(fx, 1, in->ask.span.at[0] % 4, 0, 0, (struct span){0});
    }
}

static bool server_name(const struct guest_value *options, uint32_t index, char name[32])
{
    (void)options;
    memcpy(name, "n1", 3);
    name[1] = (char)('1' + index);
    return index < SERVERS;
}

static enum err build(struct guest_run *run, struct text *why)
{
    static const struct process_ops ops = {.name = "n", .make = make, .step = step};
    char name[32];

    (void)why;
    for (uint8_t i = 0; server_name(NULL, i, name); i++) {
        sim_add(run->sim, name, &ops, span_make(&i, 1));
    }
    return ERR_OK;
}

static void trace(struct guest_run *run, const struct sim_event *event)
{
    guest_fail(run, checks[event->effect->a].name, span_text("as asked"));
}

static enum sim_verdict tap(struct guest_run *run, const struct sim_event *event)
{
    (void)run;
    guest_set_add(&tapped, event->process);
    return SIM_GO;
}

static enum err emit(struct guest_run *run, const struct guest_call *call)
{
    uint8_t check = (uint8_t)call->values[0].number;

    sim_ask(run->sim, call->process, 0, span_make(&check, 1));
    return ERR_OK;
}

static enum guest_truth never(struct guest_run *run, const struct guest_value *values,
                              struct guest_answer *answer)
{
    (void)run;
    (void)values;
    (void)answer;
    return GUEST_NOT_YET;
}

static uint32_t one(const struct guest_value *options, uint32_t servers)
{
    (void)options;
    (void)servers;
    return 1;
}

static struct guest_byzantine byzantine;
static struct guest guest;
static const struct guest *const guests[] = {&guest};
static struct scenario *scenario;
static struct run *run;

static void set_up(void)
{
    static const struct guest_param number[] = {{.name = "check", .kind = GUEST_NUMBER}};
    static const struct guest_verb verbs[] = {
        {"emit", GUEST_ON_SERVER, false, false, number, 1, "emit", emit}};
    static const struct guest_condition conditions[] = {{"ready", NULL, 0, "never", never}};
    static const char *const risks[] = {"risk", NULL};
    static const char *const liveness[] = {"slow", NULL};

    tapped = (struct guest_set){0};
    byzantine = (struct guest_byzantine){.tolerates = one, .risks = risks, .liveness = liveness};
    guest = (struct guest){.name = "g",
                           GUEST_TABLE(check, checks),
                           GUEST_TABLE(verb, verbs),
                           GUEST_TABLE(condition, conditions),
                           .progress = "ready",
                           .server_name = server_name,
                           .build = build,
                           .trace = trace,
                           .tap_mask = 1u << SIM_AT_START | 1u << SIM_AT_CRASH,
                           .tap = tap,
                           .byzantine = &byzantine};
}

static void tear_down(void)
{
    run_drop(run);
    scenario_drop(scenario);
    run = NULL;
    scenario = NULL;
}

static void parse(const char *text)
{
    (void)scenario_parse("test", span_text(text), guests, 1, &scenario);
    ck_assert_ptr_nonnull(scenario);
}

static struct run_report play(const char *text)
{
    struct run_report report;

    parse(text);
    ck_assert_uint_eq(scenario->error_count, 0);
    run = run_make(scenario);
    run_play(run, &(struct run_options){0}, &report);
    return report;
}

#define ONE "cluster g\nrun 1s\nbyz n1 on any withhold\n"
#define TWO ONE "byz n2 on any withhold\n"

static const struct {
    const char *text;
    enum run_result result;
    bool lost;
    enum run_harm harm;
    const char *cause;
    uint32_t violations;
} rows[] = {
    {ONE "at 1ms n3 emit 2\n", RUN_VIOLATED, false, RUN_HARM_SAFETY, "safe", 0},
    {TWO "at 1ms n3 emit 2\n", RUN_VIOLATED, true, RUN_HARM_SAFETY, "safe", 1},
    {ONE "at 1ms n1 emit 2\n", RUN_GOOD, false, RUN_HARM_NONE, NULL, 0},
    {ONE "within 1ms expect ready\n", RUN_VIOLATED, false, RUN_HARM_LIVENESS, NULL, 0},
    {TWO "within 1ms expect ready\n", RUN_VIOLATED, true, RUN_HARM_LIVENESS, NULL, 0},
    {ONE "at 1ms n3 emit 9\n", RUN_DEFECT, false, RUN_HARM_DEFECT, "assertion", 0},
    {TWO "at 1ms n3 emit 9\n", RUN_DEFECT, true, RUN_HARM_DEFECT, "assertion", 0},
    /* An assertion only halts a faulty server, and the run continues. */
    {ONE "at 1ms n1 emit 9\nfinally expect n1 is down\n", RUN_GOOD, false, RUN_HARM_NONE, NULL, 0},
    {ONE "at 1ms n1 emit 9\nat 2ms n3 emit 2\n", RUN_VIOLATED, false, RUN_HARM_SAFETY, "safe", 0},
    {"cluster g\nrun 1s\ntwin n1\nat 1ms n1 emit 9\n", RUN_GOOD, false, RUN_HARM_NONE, NULL, 0},
    /* Each check is kept once, and the first of the worst ones is the cause. */
    {TWO "at 1ms n3 emit 0\nat 2ms n3 emit 0\n", RUN_VIOLATED, true, RUN_HARM_RISK, "risk", 1},
    {TWO "at 1ms n3 emit 0\nat 2ms n3 emit 1\n", RUN_VIOLATED, true, RUN_HARM_LIVENESS, "slow", 2},
    {TWO "at 1ms n3 emit 0\nat 2ms n3 emit 3\nat 3ms n3 emit 1\nat 4ms n3 emit 2\n", RUN_VIOLATED,
     true, RUN_HARM_SAFETY, "other", 4},
    {TWO "at 1ms n3 emit 0\nwithin 5ms expect ready\n", RUN_VIOLATED, true, RUN_HARM_LIVENESS, NULL,
     1},
    {TWO "at 1ms n3 emit 3\nat 2ms n3 emit 2\nmust fail safe\n", RUN_GOOD, true, RUN_HARM_SAFETY,
     "safe", 1},
    {TWO "at 1ms n3 emit 3\nmust fail safe\n", RUN_VIOLATED, true, RUN_HARM_SAFETY, "other", 1},
    /* The run ends while a trace event waits for the disk. */
    {ONE "at 1000us n3 emit 6\nat 1001us end\n", RUN_VIOLATED, false, RUN_HARM_SAFETY, "safe", 0},
    {ONE "at 1000us n1 emit 6\nat 1001us end\n", RUN_GOOD, false, RUN_HARM_NONE, NULL, 0},
    {ONE "at 1000us n3 emit 6\nat 1001us crash n3\nat 1002us end\n", RUN_GOOD, false, RUN_HARM_NONE,
     NULL, 0},
    /* A server that holds a message back is faulty before it sends it. */
    {"cluster g\nrun 1s\nbyz all on any delay 2s\nat 1ms n3 emit 2\n", RUN_GOOD, false,
     RUN_HARM_NONE, NULL, 0},
    /* The role `honest`. */
    {ONE "at 1ms crash n1\nfinally expect honest are up\n", RUN_GOOD, false, RUN_HARM_NONE, NULL,
     0},
    {ONE "at 1ms crash n4\nfinally expect honest are up\n", RUN_VIOLATED, false, RUN_HARM_SAFETY,
     NULL, 0},
    {ONE "at 1ms honest emit 2\n", RUN_VIOLATED, false, RUN_HARM_SAFETY, "safe", 0},
};

START_TEST(test_the_claim_decides_the_verdict)
{
    struct run_report report = play(rows[_i].text);

    ck_assert_int_eq(report.result, rows[_i].result);
    ck_assert(report.lost == rows[_i].lost);
    ck_assert_int_eq(report.harm, rows[_i].harm);
    ck_assert_pstr_eq(report.found ? report.finding.check : NULL, rows[_i].cause);
    ck_assert_uint_eq(report.violation_count, rows[_i].violations);
}
END_TEST

START_TEST(test_an_excused_violation_fails_the_line_that_expects_its_check)
{
    struct run_report report =
        play(TWO "at 1ms n3 emit 2\nalways expect safe\nalways expect other\n");

    ck_assert_int_eq(report.verdicts[0].mark, RUN_FAILED);
    ck_assert_int_eq(report.verdicts[1].mark, RUN_HELD);
}
END_TEST

/* With a claim, with a claim and `sees_faulty`, and without a claim. */
START_TEST(test_only_a_claim_hides_faulty_servers)
{
    struct run_report report;

    byzantine.sees_faulty = _i == 1;
    byzantine.tolerates = _i == 2 ? NULL : one;

    report = play(ONE "at 1ms n1 emit 2\nat 2ms crash n1\n");

    ck_assert(guest_set_has(&tapped, 0) == (_i > 0));
    ck_assert(guest_set_has(&tapped, 1));
    ck_assert(report.found == (_i > 0));
}
END_TEST

START_TEST(test_without_a_claim_an_assertion_is_a_finding)
{
    struct run_report report;

    byzantine.tolerates = NULL;

    report = play(_i == 0 ? TWO "at 1ms n3 emit 9\n" : TWO "at 1ms n1 emit 9\n");

    ck_assert_int_eq(report.result, RUN_DEFECT);
    ck_assert(!report.lost);
}
END_TEST

START_TEST(test_the_role_honest_needs_a_claim)
{
    byzantine.tolerates = NULL;

    parse(ONE "finally expect honest are up\n");

    ck_assert_uint_eq(scenario->error_count, 1);
}
END_TEST

static void resolve_first(struct guest_run *guest_run, uint32_t index, struct guest_set *set)
{
    (void)guest_run;
    (void)index;
    guest_set_add(set, 0);
}

START_TEST(test_a_guest_keeps_its_own_role_honest)
{
    static const struct guest_role roles[] = {{"honest", false, "n1", resolve_first}};

    guest.roles = roles;
    guest.role_count = 1;

    ck_assert_int_eq(play(ONE "at 1ms crash n1\nfinally expect honest is down\n").result, RUN_GOOD);
}
END_TEST

/* Without its `byz` line, n1 would be an honest server that is down, which fails trivially. */
START_TEST(test_shrinking_keeps_a_stopped_server_faulty)
{
    const struct shrink_options options = {.guests = guests, .guest_count = 1};
    struct shrink_report report;
    struct mem_heap heap;
    struct bytes out;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&out, &heap.mem);
    parse(ONE "at 1ms crash n1\nat 1ms pause n2\nat 2ms crash n2 for 1ms\n"
              "within 10ms expect n1 is up\n");

    ck_assert_int_eq(shrink_scenario(scenario, &options, &out, &report), ERR_OK);

    ck_assert(report.fails);
    ck_assert_uint_eq(report.claim.faulty, 1);
    ck_assert_uint_eq(report.claim.honest_stopped, 0);
    bytes_drop(&out);
}
END_TEST

static struct finding_signature signature_of(const char *text)
{
    struct run_report report = play(text);
    struct finding_signature signature;

    finding_sign(scenario, &report, &signature);
    tear_down();
    return signature;
}

#define DEADLINE "within 5ms expect ready\n"

START_TEST(test_a_missed_deadline_does_not_shrink_to_an_endless_partition)
{
    struct finding_signature healed = signature_of(ONE "at 1ms isolate n2\nat 2ms heal\n" DEADLINE);
    struct finding_signature cut = signature_of(ONE "at 1ms isolate n2\n" DEADLINE);
    struct finding_signature round = signature_of(ONE "round any isolate n2\n" DEADLINE);
    struct finding_signature faulty = signature_of(ONE "at 1ms isolate n1\n" DEADLINE);

    ck_assert(!finding_is_preserved(&cut, &healed));
    ck_assert(!finding_is_preserved(&round, &healed));
    ck_assert(finding_is_preserved(&faulty, &healed));
    ck_assert(finding_is_preserved(&healed, &cut));
}
END_TEST

Suite *suite_claim(void)
{
    Suite *suite = suite_create("claim");
    TCase *tcase = tcase_create("claim");

    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_loop_test(tcase, test_the_claim_decides_the_verdict, 0, (int)ARRAY_COUNT(rows));
    tcase_add_test(tcase, test_an_excused_violation_fails_the_line_that_expects_its_check);
    tcase_add_loop_test(tcase, test_only_a_claim_hides_faulty_servers, 0, 3);
    tcase_add_loop_test(tcase, test_without_a_claim_an_assertion_is_a_finding, 0, 2);
    tcase_add_test(tcase, test_the_role_honest_needs_a_claim);
    tcase_add_test(tcase, test_a_guest_keeps_its_own_role_honest);
    tcase_add_test(tcase, test_shrinking_keeps_a_stopped_server_faulty);
    tcase_add_test(tcase, test_a_missed_deadline_does_not_shrink_to_an_endless_partition);
    suite_add_tcase(suite, tcase);
    return suite;
}
