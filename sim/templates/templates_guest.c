/* templates_guest.c - the words and checks of the layer, and the commands that a run may use. */
#include "sim/templates/templates_in.h"

#include "base/hash.h"
#include "sim/programs/layer/exits.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_checks.h"
#include "sim/world/program.h"

#define LIMITED        (GUEST_KEYED | PARAM_LIMITED)
#define WIDTH_USUAL    2u
#define EVERY_USUAL_US 500000u
#define MARGIN_US      10000000u

/* ---- the `tests` line ---- */

static const struct guest_param tests_params[TESTS_OPTIONS] = {
    [TESTS_TEMPLATE] = {"template", GUEST_WORD, GUEST_KEYED, NULL, NULL, NULL},
    [TESTS_COMMANDS] = {"commands", GUEST_WORD, GUEST_KEYED, NULL, NULL, NULL},
    [TESTS_WIDTH] = {"width", GUEST_NUMBER, LIMITED, "1..32", NULL, NULL},
    [TESTS_EVERY] = {"every", GUEST_TIME, LIMITED, "1ms..1h", NULL, NULL},
    [TESTS_HOST_FAULTS] = {"host-faults", GUEST_CHOICE, GUEST_KEYED, "off|on", NULL, NULL},
    [TESTS_SEED] = {"seed", GUEST_NUMBER, LIMITED, "1..999999999999", NULL, NULL},
};

/* The generator of worlds and the checks before a run read the same line, through
 * templates_line. */
static enum err take_line(struct guest_run *run, const struct guest_call *call)
{
    struct templates_run *tests = templates_of(run_of(run));

    tests->line = templates_line(run_of(run)->scenario);
    tests->width = (uint32_t)call->values[TESTS_WIDTH].number;
    tests->every_us = (uint64_t)call->values[TESTS_EVERY].number;
    tests->seed = (uint64_t)call->values[TESTS_SEED].number;
    return ERR_OK;
}

static const struct guest_verb setups[] = {
    {TESTS_WORD, GUEST_ON_NONE, .params = tests_params, .param_count = TESTS_OPTIONS,
     .help = "run test commands[ of the template {template}][, only {commands}][, up to {width} of "
             "a kind at once][, in a round about every {every}][, with crashes and disk faults of "
             "their hosts {host-faults}][, chosen with the seed {seed}]",
     .run = take_line},
};

/* ---- a run ---- */

static enum err build(struct guest_run *run, struct text *why)
{
    return templates_fit(run_of(run)->scenario, why) ? ERR_OK : ERR_UNKNOWN;
}

static uint32_t process_of(const struct run *run, const struct scn_name *host)
{
    return host->kind == SCN_NAME_CLIENT ? run->client_process[host->index] : host->index;
}

static void list_offers(struct run *run, bool shelters)
{
    struct templates_run *tests = templates_of(run);

    for (struct test_command it = {0}; templates_next(run->scenario, &it);) {
        const struct scn_name *host = &run->scenario->names[it.host];

        run->processes[process_of(run, host)].sheltered = shelters;
        if (templates_allow(tests->selection, &it) &&
            run_reserve(run, &tests->offers, &tests->offer_room, tests->offer_count,
                        sizeof(*tests->offers))) {
            tests->offers[tests->offer_count++] =
                (struct offer){.command = it,
                               .process = process_of(run, host),
                               .key = hash_bytes(it.name, hash_bytes(host->text, 0))};
            tests->progress.offered[it.kind]++;
        }
    }
}

static void begin(struct guest_run *guest_run)
{
    struct run *run = run_of(guest_run);
    struct templates_run *tests = templates_of(run);

    tests->selection = templates_selection(run->scenario);
    tests->selection.template =
        templates_next_template(run->scenario, tests->selection, (struct span){0});
    tests->width = tests->width == 0 ? WIDTH_USUAL : tests->width;
    tests->every_us = tests->every_us == 0 ? EVERY_USUAL_US : tests->every_us;
    tests->seed = tests->seed == 0 ? guest_run->seed : tests->seed;
    list_offers(run, tests->line == NULL || tests->line->args[TESTS_HOST_FAULTS].number == 0);
    tests->line = tests->line == NULL ? run->scenario->cluster : tests->line;
    guest_check_counts(guest_run, run_find_check(run, OUTPUT_COMMAND_CHECK));
    guest_check_counts(guest_run, run_find_check(run, OUTPUT_SETUP_CHECK));
    if (!run->failed && run_assertions(run) != NULL) {
        templates_declare(run);
        templates_begin(run);
    }
}

static void finish(struct guest_run *run)
{
    templates_review(run_of(run));
}

bool templates_are_ready(const struct guest_run *run, struct text *why)
{
    const struct templates_run *tests = templates_of(run_of(run));
    const bool ready = tests->phase != TESTS_SET_UP && tests->round > 0;

    if (!ready && why != NULL) {
        (void)templates_explain_set_up(run_of(run), why);
    }
    return ready;
}

/* ---- the end of a run ---- */

static enum err run_verify(struct guest_run *run, const struct guest_call *call)
{
    (void)call;
    if (templates_of(run_of(run))->verifies) {
        guest_no_effect(run, "not-applicable", "an earlier `verify` has ended the tests");
    }
    templates_verify(run_of(run));
    return ERR_OK;
}

static enum guest_truth ask_verified(struct guest_run *run, const struct guest_value *values,
                                     struct guest_answer *answer)
{
    const struct templates_run *tests = templates_of(run_of(run));

    (void)values;
    if (tests->phase == TESTS_DONE) {
        return GUEST_HOLDS;
    }
    if (!tests->verifies) {
        text_str(answer->why, "no line has run `verify`");
    } else if (tests->phase == TESTS_SPOILT) {
        text_str(answer->why, "a fault has hit the first or the last command");
    } else if (tests->running != NULL) {
        text_span(answer->why, tests->running->offer->command.name);
        text_str(answer->why, " is still running");
    } else if (templates_are_ready(run, answer->why)) {
        text_str(answer->why, "the last command waits for the end of all faults, and for its host");
    }
    return GUEST_NOT_YET;
}

/* TCP may have to recover before the commands end, and again before the last one starts. */
void templates_put_verified_line(uint64_t recovery_us, struct text *line)
{
    text_str(line, "within ");
    scenario_print_time(line, (int64_t)(2 * templates_patience_us(recovery_us) +
                                        SIM_TCP_BACK_OFF_MAX_US + MARGIN_US));
    text_str(line, " expect verified");
}

struct layer templates_layer(const struct templates_cluster *cluster)
{
    static const struct guest_verb verbs[] = {
        {"verify", GUEST_ON_NONE, .run = run_verify,
         .help = "start no further drivers, and run an eventually_ or finally_ command when all "
                 "faults have ended"}};
    static const struct guest_condition conditions[] = {
        {"verified", NULL, 0, "all test commands have ended, including the last one",
         ask_verified}};
    static const struct guest_check checks[] = {
        {OUTPUT_SETUP_CHECK,
         "a program reports that the set-up is complete, and the first_ command "
         "ends, within the warm-up"},
        {OUTPUT_COMMAND_CHECK, "each test command exits with 0, and the last one ends in time"}};
    static const struct guest guest = {.name = "templates",
                                       GUEST_TABLE(setup, setups),
                                       GUEST_TABLE(verb, verbs),
                                       GUEST_TABLE(condition, conditions),
                                       GUEST_TABLE(check, checks),
                                       .state_bytes = sizeof(struct templates_run),
                                       .build = build,
                                       .begin = begin,
                                       .finish = finish};

    return (struct layer){.kind = LAYER_TEMPLATES, .guest = &guest, .setting = cluster};
}
