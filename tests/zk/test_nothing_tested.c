/* A scenario that tests nothing, or that asks for the impossible, must not pass in silence. Each
 * row has one mistake, and names the line and the stable code of its report. */
#include "base/array.h"
#include "sim/runner/runner.h"
#include "sim/zk/zookeeper.h"

#include <check.h>
#include <stdio.h>
#include <string.h>

/* Four lines, so that the first line of a row is line 5. */
#define HEAD "cluster zookeeper\nclient c1\nclient c2\nwhen connected c1\n"
#define DOOR "cluster zookeeper\nclient Outside door=yes"
/* Every repetition fails, but the next one always begins before the response arrives. */
#define FAILING HEAD "every 1ms until 400ms c1 set /missing \"$n\" as w1\nrun 500ms\n"

/* Besides these, an outcome is the code of a warning of the run. */
#define REFUSED  "refused"
#define DOUBTED  "warning of the parser"
#define VIOLATED "violated"
#define CLEAN    "clean"

struct row {
    const char *outcome;
    uint32_t line;
    const char *text;
};

static bool run_has(const struct scenario *scenario, const struct row *row, uint64_t seed)
{
    const struct run_options options = {.seed = seed};
    struct run *run = run_make(scenario);
    struct run_report report;
    struct run_found found;
    bool has = false;

    run_play(run, &options, &report);
    if (run_get_found(&report, &found)) {
        has = strcmp(row->outcome, VIOLATED) == 0 && found.line == row->line;
    } else if (report.result == RUN_GOOD) {
        has = strcmp(row->outcome, CLEAN) == 0 && report.noop_count == 0;
        for (uint32_t i = 0; i < report.noop_count; i++) {
            has = has || (report.noops[i].line == row->line &&
                          strcmp(report.noops[i].code, row->outcome) == 0);
        }
    }
    run_drop(run);
    return has;
}

static void check_row(const struct row *row, uint64_t seed)
{
    static const struct guest *const guests[] = {&zookeeper_guest};
    struct scenario *scenario;
    enum err err = scenario_parse("row.scn", span_text(row->text), guests, 1, &scenario);
    bool has;

    if (scenario->problem_count > 0) {
        has = strcmp(row->outcome, err == ERR_OK ? DOUBTED : REFUSED) == 0 &&
              scenario->problems[0].line == row->line;
    } else {
        has = run_has(scenario, row, seed);
    }
    ck_assert_msg(has, "not \"%s\" in line %u (%s):\n%.400s", row->outcome, row->line,
                  scenario->problems[0].text, row->text);
    scenario_drop(scenario);
}

static const struct row rows[] = {
    /* operations that share a name */
    {VIOLATED, 7, FAILING "never expect w1 is failed\n"},
    {VIOLATED, 7, FAILING "always expect not w1 is failed from 300ms\n"},
    {VIOLATED, 5, HEAD "never expect w1 is failed\nevery 1ms c1 set /no x as w1\nrun 500ms\n"},
    {VIOLATED, 5,
     HEAD "never expect answered w1 NONODE\nevery 1ms c1 set /no x as w1\nrun 500ms\n"},
    {VIOLATED, 5, HEAD "never expect w1 is acknowledged\nevery 1ms c1 get / as w1\nrun 500ms\n"},
    {VIOLATED, 6,
     HEAD "at +0s c1 create /a as w1 \nnever expect w1 is failed\nat +0s c1 create /a as w1\n"
          "at +0s c1 create /b as w1\nrun 500ms\n"},
    {VIOLATED, 7,
     HEAD "at +0s cut c1 -> all\nat +0s clients get / as r1\nwithin 1s expect r1 is over\n"},
    {"last-only", 7,
     HEAD "every 10ms until 400ms c1 set /a x as w1\nat 350ms c1 create /a\n"
          "finally expect w1 is acknowledged\nrun 500ms\n"},
    {CLEAN, 0,
     HEAD "every 1ms c1 set /a x as w1\nat 350ms c1 create /a\n"
          "never expect w1 is failed from 400ms\nrun 500ms\n"},

    /* the end of the run */
    {"cut-short", 5, HEAD "every 10ms until 6s c1 get /\nat +100ms c2 get /\n"},
    {"cut-short", 5, HEAD "every 10ms until 6s c1 get /\nrun 500ms\n"},
    {CLEAN, 0, HEAD "every 10ms until 500ms c1 get /\nrun 500ms\n"},
    {"not-reached", 5, HEAD "every 10ms c1 get /\n"},
    {"too-late", 6, HEAD "at +1s c1 get /\nevery 10ms until 1s c1 get /\nrun 2s\n"},
    {"not-reached", 2, "cluster zookeeper voters=1\nat 200s crash s1\n"},
    {"not-reached", 5, HEAD "at +2s crash s1\nwithin 1s expect s1 is up\nrun 1s\n"},
    {"not-reached", 5, HEAD "at +1s crash s1\nat 900ms end\n"},
    {"not-reached", 5, HEAD "never expect s1 is up from 5s\n"},
    {"ends-at-fault", 5, HEAD "at +1s crash leader\nalways expect acknowledged\n"},
    {CLEAN, 0, HEAD "at +1s crash s1\nfinally expect s1 is down\n"},
    {"nothing-ran", 0, "cluster zookeeper start=none\nalways expect agreement\n"},
    {DOUBTED, 5, HEAD "run 0s\n"},
    {DOUBTED, 5, HEAD "every 1s until 0s c1 get /\n"},

    /* rules and faults that do nothing */
    {"never-fired", 5, HEAD "whenever any sends TRUNC\n  drop\nrun 1s\n"},
    {CLEAN, 0, HEAD "whenever optional any sends TRUNC\n  drop\nrun 1s\n"},
    {"not-leader", 5, HEAD "at +0s follower 1 hand-over\nrun 1s\n"},
    {CLEAN, 0, HEAD "at +0s leader hand-over\nrun 1s\n"},
    {DOUBTED, 5, HEAD "at +0s c1 create /a$n\n"},
    {DOUBTED, 6, HEAD "whenever s1 appends\n  c1 create /a$n\n"},
    {CLEAN, 0, HEAD "at +0s c1 create /a$n times=2\nevery 500ms\n  c1 set /a1 \"$n\"\nrun 1s\n"},
    {"no-action", 5, HEAD "whenever any sends any\nrun 1s\n"},
    {"no-action", 5, HEAD "every 100ms\nrun 1s\n"},
    {DOUBTED, 5, HEAD "at +0s drop\n"},
    {DOUBTED, 6, HEAD "on s1 appends\n  drop\n"},
    {"spared", 6, HEAD "before s3 sends any to s1\n  partition s3 | rest for 100ms\nrun 9s\n"},
    {CLEAN, 0, HEAD "before s3 sends any to s1\n  partition s3 | {rest, peer} for 1s\nrun 9s\n"},
    {"no-link", 5, HEAD "at +0s cut s1 <-> s1\nrun 1s\n"},
    {"no-link", 5, HEAD "at +0s isolate everyone\nrun 1s\n"},
    {"no-role", 5, HEAD "at +0s reroute s1 -> s2 deposed\nrun 1s\n"},
    {"no-seed", 5, HEAD "at +0s drop s1 -> s2 50%\nrun 1s\n"},
    {"no-seed", 5, HEAD "link reset=50%\n"},
    {"no-seed", 5, HEAD "fuzz crash=3\n"},
    {"no-datagrams", 5, HEAD "at +0s dup s1 -> s2 100%\nrun 1s\n"},
    {DOUBTED, 5, HEAD "fuzz seeds=0..9\n"},
    {DOUBTED, 5, HEAD "at +0s drop s1 -> s2 0.5\n"},
    {DOUBTED, 5, HEAD "at +0s narrow s1 -> s2 0\n"},
    {DOUBTED, 5, HEAD "at +0s starve s1 nth=0\n"},
    {DOUBTED, 5, HEAD "at +0s slow s1 2h\n"},
    {DOUBTED, 5, HEAD "link delay=1h..72m\n"},
    {DOUBTED, 5, HEAD "disk s1\n"},

    /* options of which one would win in silence */
    {DOUBTED, 5, HEAD "at +0s crash s1 kill disk=tear\n"},
    {DOUBTED, 5, HEAD "at +0s rot s1 log.* byte=5 record=1\n"},
    {"ignored-setting", 1, "cluster zookeeper config=\"snapcount=5\"\nrun 1ms\n"},
    {"ignored-setting", 1, "cluster zookeeper config=\"nio.numWorkerThreads=4\"\nrun 1ms\n"},
    {"ignored-setting", 1, "cluster zookeeper config=\"snapCount=5\\nsnapCount=6\"\nrun 1ms\n"},
    {"ignored-setting", 1, "cluster zookeeper tick=1s config=\"tickTime=500\"\nrun 1ms\n"},
    {CLEAN, 0, "cluster zookeeper config=\"tickTime=500\\nzookeeper.snapCount=6\"\nrun 1ms\n"},
    {"out-of-range", 5, HEAD "at +0s c1 create /a bytes=-1\n"},

    /* conditions and events without a subject */
    {"no-subject", 5, HEAD "never expect deposed is leading\n"},
    {"no-subject", 5, HEAD "always expect not present /zookeeper at deposed\n"},
    {"check-off", 6, HEAD "at +0s allow-fork\nalways expect history-kept agreement\nrun 1s\n"},
    {"not-judged", 6, HEAD "at +0s allow-fork\nalways expect history-kept\nrun 1s\n"},
    {CLEAN, 0,
     "cluster zookeeper config=\"forceSnapshotSync=true\"\nclient c1\nwhen connected c1\n"
     "at +0s allow-fork\nat +1s restart leader\nalways expect history-kept\nrun 3s\n"},
    {"check-off", 3, DOOR "\nalways expect agreement\nrun 1s\n"},
    {"check-off", 3, DOOR " checks=yes\nalways expect in-turn\nrun 1s\n"},
    {"not-judged", 3, DOOR " checks=yes\nalways expect agreement\nrun 1s\n"},
    {CLEAN, 0, DOOR " checks=yes\nalways expect one-leader\nrun 1s\n"},
    {"unbound-name", 5, HEAD "within 1s expect leader != L\nwhen leader ready as L\n"},
    {"not-seen", 5, HEAD "sometimes expect s1 is down\n"},
    {"not-a-client", 5, HEAD "never expect session s1 expired\n"},
    {"first-only", 5, HEAD "never expect session clients expired\n"},
    {DOUBTED, 5, HEAD "never expect present /zookeeper at c1\n"},
    {DOUBTED, 5, HEAD "never expect present /zookeeper at {s1, clients}\n"},
    {"bad-zxid", 5, HEAD "never expect zxid 1\n"},
    {DOUBTED, 5, HEAD "never expect leader is down\n"},
    {DOUBTED, 5, HEAD "never expect c1 is looking\n"},
    {DOUBTED, 5, HEAD "never expect s1 is expired\n"},
    {DOUBTED, 5, HEAD "on any notes retired(why=quorum-lsot)\n"},
    {DOUBTED, 5, HEAD "on any sends NOTIFICATION(leader>s1)\n"},

    /* values that the simulator cannot run */
    {REFUSED, 5, HEAD "at +0s drift s1 -60%\n"},
    {REFUSED, 5, HEAD "clock s1 rate=+200%\n"},
    {REFUSED, 5, HEAD "fuzz seeds=1 drift=90%\n"},
    {REFUSED, 5, HEAD "fuzz seeds=1 crash=-1\n"},
    {REFUSED, 1, "cluster zookeeper memory=-1\n"},
};

START_TEST(test_each_mistake_is_reported)
{
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        check_row(&rows[i], 0);
    }
}
END_TEST

START_TEST(test_idle_options_of_a_fuzz_line_are_reported)
{
    check_row(&(struct row){"ignored-option", 5, HEAD "fuzz down=1s\nrun 1s\n"}, 1);
    check_row(&(struct row){"no-time", 5, HEAD "fuzz crash=1 from=2s\nrun 1s\n"}, 1);
    check_row(
        &(struct row){
            "not-reached", 6,
            HEAD "at +2s crash s1\nwithin 1s expect s1 is down\nfuzz triggers=optional\nrun 1s\n"},
        1);
    check_row(&(struct row){CLEAN, 0,
                            HEAD "on s1 halts\nat +1s crash s2\nfuzz triggers=optional\nrun 1s\n"},
              1);
    check_row(&(struct row){CLEAN, 0, HEAD "link chop=50%\nrun 1s\n"}, 1);
}
END_TEST

/* Three servers leave room for 253 clients. 1,100 clients also exceed the limit on names. */
START_TEST(test_too_many_clients_are_refused)
{
    static char text[16384];
    size_t len = 0;

    for (uint32_t count = 1; count <= 1100; count++) {
        len += (size_t)snprintf(text + len, sizeof(text) - len, "client c%u\n", count);
        if (count == 254 || count == 1100) {
            check_row(&(struct row){REFUSED, 254, text}, 0);
        }
    }
}
END_TEST

Suite *suite_nothing_tested(void);
Suite *suite_nothing_tested(void)
{
    Suite *suite = suite_create("nothing_tested");
    TCase *cases = tcase_create("rows");

    tcase_set_timeout(cases, 120);
    tcase_add_test(cases, test_each_mistake_is_reported);
    tcase_add_test(cases, test_idle_options_of_a_fuzz_line_are_reported);
    tcase_add_test(cases, test_too_many_clients_are_refused);
    suite_add_tcase(suite, cases);
    return suite;
}
