/* `byz` lines on binary records with a layout, their generator, and their shrinking. */
#include "base/rand.h"
#include "sim/finding/shrink/shrink.h"
#include "sim/generate/random/random.h"
#include "sim/scenario/guest_tables.h"
#include "sim/support/parts.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>

/* ---- the guest: `n1 say "V1070"` broadcasts these bytes ----
 *
 * A vote is V, its author, view, value and signature, one character each. A proof is P, its author,
 * a count and that many votes. Signing sets the signature to the author's letter. */

static char
    heard[4096]; /* "n1>n2:V107a " for each message, and "empty " or "files " for each start */

static const struct guest_part vote[] = {{.name = "type", .kind = GUEST_PART_FIXED, .bytes = 1},
                                         {.name = "from", .kind = GUEST_PART_SENDER, .bytes = 1},
                                         {.name = "view", .kind = GUEST_PART_COUNTER, .bytes = 1},
                                         {.name = "value", .kind = GUEST_PART_VALUE, .bytes = 1},
                                         {.name = "seal", .kind = GUEST_PART_FIXED, .bytes = 1},
                                         {0}};
static const struct guest_part proof[] = {
    {.name = "type", .kind = GUEST_PART_FIXED, .bytes = 1},
    {.name = "from", .kind = GUEST_PART_SENDER, .bytes = 1},
    {.name = "votes", .kind = GUEST_PART_LIST, .bytes = 1, .members = vote},
    {0}};
static const struct guest_layout layouts[] = {{"VOTE", vote}, {"PROOF", proof}};
static const struct guest_field view_field[] = {{.name = "view", .at = 2, .bytes = 1}};
static const struct guest_record records[] = {{"VOTE", view_field, 1}, {"PROOF", NULL, 0}};

static void *make(struct mem *mem, struct span config)
{
    (void)config;
    return mem_get_zero(mem, 1);
}

static void step(void *self, const struct input *in, struct fx *fx)
{
    (void)self;
    if (in->kind == IN_BOOT) {
        snprintf(heard + strlen(heard), sizeof(heard) - strlen(heard), "%s",
                 in->boot.count == 0 ? "empty " : "files ");
    } else if (in->kind == IN_ASK) {
        for (uint32_t to = 0; to < 3; to++) {
            if (to + 1 != in->ask.tag % 10) {
                fx_post(fx, to, in->ask.span);
            }
        }
        fx_replace(fx, DIR_DATA, span_text("said"), in->ask.span, 0);
    }
}

static size_t cut(void *state, bool from_dialer, struct span input, struct sim_record *record)
{
    (void)state;
    (void)from_dialer;
    record->name = input.at[0] == 'V' ? "VOTE" : "PROOF";
    return input.len;
}

static bool server_name(const struct guest_value *options, uint32_t index, char name[32])
{
    snprintf(name, 32, "n%u", index + 1);
    return index < options[0].number;
}

static enum err build(struct guest_run *run, struct text *why)
{
    static const struct process_ops ops = {.name = "say", .make = make, .step = step};
    static const struct sim_codec codec = {.name = "say", .cut = cut};
    char name[32];

    (void)why;
    sim_set_codec(run->sim, 0, &codec);
    for (uint32_t i = 0; server_name(run->options, i, name); i++) {
        sim_add(run->sim, name, &ops, span_text(""));
    }
    return ERR_OK;
}

static enum err say(struct guest_run *run, const struct guest_call *call)
{
    sim_ask(run->sim, call->process, call->process + 1, call->values[0].text);
    return ERR_OK;
}

static enum sim_verdict tap(struct guest_run *run, const struct sim_event *event)
{
    struct text text;

    text_init(&text, heard + strlen(heard), sizeof(heard) - strlen(heard));
    text_format(&text, "n%u>n%u:", event->peer + 1, event->process + 1);
    for (size_t i = 0; i < event->bytes.len; i++) {
        text_char(&text, (char)(event->bytes.at[i] + (event->bytes.at[i] < 10 ? '0' : 0)));
    }
    text_char(&text, ' ');
    if (event->process == 2 && span_is(event->bytes, "V108a")) {
        guest_fail(run, "no-eight", span_text("n3 has received an 8"));
    }
    return SIM_GO;
}

static void resign(struct guest_run *run, const struct guest_altered *altered)
{
    struct bytes *record = altered->record;

    for (size_t at = record->at[0] == 'V' ? 0 : 3; at + 5 <= record->len; at += 5) {
        if (guest_lies(run, record->at[at + 1] - (uint32_t)'1')) {
            record->at[at + 4] = (uint8_t)(record->at[at + 1] - '1' + 'a');
        }
    }
}

static int64_t identity(const struct guest_run *run, uint32_t process)
{
    (void)run;
    return '1' + process;
}

static uint32_t tolerates(const struct guest_value *options, uint32_t servers)
{
    (void)options;
    return (servers - 1) / 3;
}

static const struct guest_param options[] = {
    {.name = "nodes", .kind = GUEST_NUMBER, .flags = GUEST_KEYED, .standard = "3"}};
static const struct guest_param text_param = {.name = "TEXT", .kind = GUEST_TEXT};
static const struct guest_verb verbs[] = {
    {"say", GUEST_ON_SERVER, false, false, &text_param, 1, "say {TEXT}", say}};
static const struct guest_check checks[] = {{"no-eight", "n3 does not receive an 8 from n1."}};
static const char *const worlds[] = {
    "cluster say nodes=[4|7] memory=1", "every 20ms until [calm] all say V107-",
    "every 30ms until [calm] all say \"P1\\x02V107aV207b\"", "run [50ms..100ms]", NULL};
static const struct guest_byzantine byzantine = {
    .tolerates = tolerates, .round = "view", GUEST_TABLE(layout, layouts), .resign = resign};
static const struct guest guest = {.name = "say",
                                   GUEST_TABLE(option, options),
                                   GUEST_TABLE(verb, verbs),
                                   GUEST_TABLE(record, records),
                                   GUEST_TABLE(check, checks),
                                   .server_name = server_name,
                                   .build = build,
                                   .tap_mask = 1u << SIM_AT_RECEIVE,
                                   .tap = tap,
                                   .identity = identity,
                                   .worlds = worlds,
                                   .byzantine = &byzantine};
static const struct guest *const guests[] = {&guest};

static struct scenario *parse(struct span text)
{
    struct scenario *scenario;
    enum err err = scenario_parse("test.scn", text, guests, 1, &scenario);

    ck_assert_msg(err == ERR_OK, "%s in:\n%.*s", scenario->problems[0].text, (int)text.len,
                  (const char *)text.at);
    return scenario;
}

static void play(struct span text, uint64_t seed)
{
    struct scenario *scenario = parse(text);
    struct run *run = run_make(scenario);
    struct run_report report;

    heard[0] = 0;
    run_play(run, &(struct run_options){.seed = seed}, &report);
    ck_assert_str_eq(report.defect, "");
    run_drop(run);
    scenario_drop(scenario);
}

/* ---- behaviours ---- */

#define VOTE  "at 1ms n1 say V105a\n"
#define PROOF "at 1ms n1 say \"P1\\x02V105aV205b\"\n"
#define OTHER "at 1ms n2 say V216b\n"

static const struct {
    const char *lines, *heard;
} rows[] = {
    {VOTE "byz n1 on VOTE set value +1 to n3\n", "n1>n2:V105a n1>n3:V106a "},
    {"at 1ms n1 say V105-\nbyz n1 on VOTE set view +2 to n2\n", "n1>n2:V125a n1>n3:V105- "},
    /* A colluder's signature can be made, and that of an honest node cannot. */
    {VOTE "byz {n1, n2} on VOTE set from n2 to n3\n", "n1>n2:V105a n1>n3:V205b "},
    {VOTE "byz n1 on VOTE set from n2 to n3\n", "n1>n2:V105a n1>n3:V205a "},
    {VOTE "byz n1 on any(view=48) set value -1 to n2\nbyz n1 on any(view=49) withhold\n",
     "n1>n2:V104a n1>n3:V105a "},
    {VOTE "byz n1 on VOTE also set value +1 to n3\nbyz n1 on VOTE also set value +2 to n3\n",
     "n1>n2:V105a n1>n3:V105a n1>n3:V106a n1>n3:V107a "},
    {VOTE "byz n1 on VOTE replay 0 to n3\n", "n1>n2:V105a n1>n3:V105a n1>n3:V105a "},
    {VOTE "byz n1 on VOTE delay 5ms to n2\n", "n1>n3:V105a n1>n2:V105a "},
    {VOTE "byz n1 on VOTE swap \"5a\" \"6?\" to n2\n", "n1>n2:V106a n1>n3:V105a "},
    {VOTE "at 5ms n1 say V115a\nbyz n1 on VOTE(view=49) forget\n",
     "n1>n2:V105a n1>n3:V105a empty n1>n2:V115a n1>n3:V115a "},
    {PROOF "byz n1 on PROOF set votes.1.view +1 to n2\nbyz n1 on any set **.value +1 to n3\n",
     "n1>n2:P12V105aV215b n1>n3:P12V106aV206b "},
    {PROOF "byz n1 on PROOF set votes.*.from self to n2\nbyz n1 on any set votes.2.view 1\n",
     "n1>n2:P12V105aV105a n1>n3:P12V105aV205b "},
    {PROOF "byz n1 on PROOF drop votes.0 to n2\nbyz n1 on PROOF drop votes.* to n3\n",
     "n1>n2:P11V205b n1>n3:P10 "},
    {PROOF "byz n1 on PROOF repeat votes.last to n2\nbyz n1 on PROOF fill votes.1 to n3\n",
     "n1>n2:P13V105aV205bV205b n1>n3:P12V205bV205b "},
    /* The list is cut off, so it has no parts. */
    {"at 1ms n1 say \"P1\\x02V105aV2\"\nbyz n1 on PROOF drop votes.0 to n2\n",
     "n1>n2:P12V105aV2 n1>n3:P12V105aV2 "},
    {OTHER "at 3ms n1 say V105a\nbyz n1 on VOTE copy value to n3\n",
     "n2>n1:V216b n2>n3:V216b n1>n2:V105a n1>n3:V106a "},
    /* The Byzantine node does not know what the honest nodes send to each other. */
    {"at 0ms cut n2 -> n1\n" OTHER "at 3ms n1 say V105a\nbyz n1 on VOTE copy value\n",
     "n2>n3:V216b n1>n2:V105a n1>n3:V105a "},
    {PROOF "at 3ms n1 say \"P1\\x00\"\nbyz n1 on PROOF copy votes to n3\n",
     "n1>n2:P12V105aV205b n1>n3:P12V105aV205b n1>n2:P10 n1>n3:P12V105aV205b "},
    {OTHER "byz n1 on VOTE echo\n", "n2>n1:V216b n2>n3:V216b n1>n2:V116a "},
    {OTHER "byz n1 on VOTE echo to n3\n", "n2>n1:V216b n2>n3:V216b "},
    {OTHER "byz n1 on VOTE forward to n3\n", "n2>n1:V216b n2>n3:V216b n1>n3:V216b "},
    /* Only the lines below apply to an extra message. */
    {OTHER "byz n1 on VOTE withhold\nbyz n1 on VOTE relay\nbyz n1 on VOTE set value +1 to n3\n",
     "n2>n1:V216b n2>n3:V216b n1>n2:V116a n1>n3:V117a "},
    {OTHER "at 500us crash n1\nbyz n1 on VOTE echo\n", "n2>n3:V216b "},
};

START_TEST(test_each_behaviour_sends_the_right_bytes)
{
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        char text[512];

        snprintf(text, sizeof(text), "cluster say\nrun 20ms\n%s", rows[i].lines);
        play(span_text(text), 0);
        ck_assert_msg(strcmp(heard + strlen("empty empty empty "), rows[i].heard) == 0,
                      "%s\nheard: %s", rows[i].lines, heard);
    }
}
END_TEST

START_TEST(test_wrong_lines_are_explained)
{
    static const char *const wrong[][2] = {
        {"PROOF set votes.0.valeu +1", "nearest: \"votes.0.value\""},
        {"PROOF set votes +1", "a field that the guest declares"},
        {"VOTE set value \"x\"", "a new value"},
        {"PROOF drop votes", "an element of a list"},
        {"VOTE copy value 8", "from 1 to 7"},
        {"VOTE also withhold", "after `also`"},
        {"VOTE lie", "echo, relay, forward or forget"},
        {"any(veiw=1) echo", "nearest: \"view\""},
        {"VOTE set .value 1", "a field that"},
        {"VOTE delay", "time"}};

    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        struct scenario *scenario;
        char text[128];

        snprintf(text, sizeof(text), "cluster say\nbyz n1 on %s\n", wrong[i][0]);
        ck_assert(scenario_parse("test.scn", span_text(text), guests, 1, &scenario) == ERR_FORMAT);
        ck_assert_msg(strstr(scenario->problems[0].text, wrong[i][1]) != NULL, "%s: %s", text,
                      scenario->problems[0].text);
        scenario_drop(scenario);
    }
}
END_TEST

/* ---- damaged messages ---- */

static void check_parts(const struct parts *parts, size_t len)
{
    for (uint32_t i = 0; i < parts_count(parts); i++) {
        const struct part *part = parts_at(parts, i);
        const struct part *outer = part->parent == SIM_NONE ? NULL : parts_at(parts, part->parent);
        char buffer[64];
        struct text path;

        text_init(&path, buffer, sizeof(buffer));
        parts_put_path(parts, i, NULL, &path);
        if (part->at + part->len > len || !parts_match(parts, i, span_text(buffer)) ||
            (outer != NULL &&
             (part->at < outer->at || part->at + part->len > outer->at + outer->len))) {
            ck_abort_msg("%s is at %zu, with %zu bytes of %zu", buffer, part->at, part->len, len);
        }
    }
}

START_TEST(test_parts_stay_inside_any_message)
{
    static const char *const samples[] = {
        "P1\x03V105aV205bV305c",
        "{\"from\":\"n1\",\"votes\":[{\"view\":1,\"value\":\"a\\\"\"},{\"value\":[null]},7]}"};
    static const char bytes[] = "\x01\x02\xff{}[]\",:\\1 ";
    struct mem_heap heap;
    struct parts parts;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&parts.table, &heap.mem);
    for (uint64_t i = 0; i < 20000; i++) {
        size_t len = strlen(samples[i % 2]);
        uint8_t *message;

        len = i % 3 == 0 ? 1 + rand_keyed(1, 1, i, 0) % len : len;
        message = memcpy(malloc(len), samples[i % 2], len);
        for (uint64_t k = 0; k < i % 4; k++) {
            uint64_t draw = rand_keyed(1, 2, i, k);

            message[draw % len] = (uint8_t)bytes[(draw >> 32) % sizeof(bytes)];
        }
        (i % 2 == 0 ? parts_of_bytes : parts_of_json)(&parts, &guest, &records[1],
                                                      span_make(message, len));
        check_parts(&parts, len);
        free(message);
    }
    bytes_drop(&parts.table);
}
END_TEST

/* ---- random worlds ---- */

static uint32_t index_of(const char *const *names, const char *name)
{
    uint32_t i = 0;

    while (strcmp(names[i], name) != 0) {
        i++;
    }
    return i;
}

/* The number of servers that the `byz` lines name. */
static uint32_t count_faulty(const struct scenario *scenario)
{
    struct guest_set set = {0};

    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        for (uint32_t k = 0; line->kind == SCN_BYZ && k < line->pattern->who.count; k++) {
            guest_set_add(&set, line->pattern->who.at[k].index);
        }
    }
    return guest_set_count(&set);
}

/* Each line of `part` must be in `whole`. */
static void check_subset(struct bytes *part, struct bytes *whole)
{
    bytes_u8(part, 0);
    bytes_u8(whole, 0);
    for (char *line = strtok((char *)part->at, "\n"); line != NULL; line = strtok(NULL, "\n")) {
        ck_assert_msg(strstr((const char *)whole->at, line) != NULL, "new line: %s", line);
    }
}

START_TEST(test_random_worlds_stay_within_the_claim)
{
    struct world_options ask = {.guest = &guest,
                                .profile = index_of(random_any.profiles, "mutation")};
    uint32_t words = 0;
    uint32_t colluding = 0;
    struct mem_heap heap;
    struct bytes whole;
    struct bytes part;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&whole, &heap.mem);
    bytes_init(&part, &heap.mem);
    for (ask.seed = 1; ask.seed <= 300; ask.seed++) {
        struct scenario *scenario;

        ask.omit = 0;
        random_write(&ask, &whole);
        scenario = parse(bytes_span(&whole));
        ck_assert_uint_le(count_faulty(scenario), (scenario->server_count - 1) / 3);
        colluding += count_faulty(scenario) > 1 ? 1 : 0;
        for (uint32_t i = 0; i < scenario->line_count; i++) {
            words |= scenario->lines[i].kind == SCN_BYZ ? 1u << scenario->lines[i].lie->kind : 0;
        }
        scenario_drop(scenario);
        play(bytes_span(&whole), ask.seed);

        ask.omit = random_any.behaviours & rand_keyed(2, 1, ask.seed, 0);
        random_write(&ask, &part);
        check_subset(&part, &whole);
    }
    ck_assert_uint_gt(colluding, 20);
    ck_assert_uint_eq(words, (2u << SCN_BYZ_REUSE) - 1 - (1u << SCN_BYZ_SWAP));
    bytes_drop(&whole);
    bytes_drop(&part);
}
END_TEST

/* ---- shrinking and explaining ---- */

START_TEST(test_shrinking_removes_colluders_receivers_and_tests)
{
    struct scenario *scenario =
        parse(span_text("cluster say nodes=10\nrun 20ms\nat 1ms n1 say V107a\n"
                        "byz {n2, n1, n4} on VOTE(view=48) also set value +1 to {n2, n3}\n"));
    struct shrink_report report;
    struct mem_heap heap;
    struct bytes text;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    ck_assert(shrink_scenario(scenario,
                              &(struct shrink_options){.guests = guests, .guest_count = 1}, &text,
                              &report) == ERR_OK);
    bytes_u8(&text, 0);
    ck_assert_msg(strstr((const char *)text.at, " n1 on VOTE set value +1 to n3\n") != NULL, "%s",
                  (const char *)text.at);
    bytes_drop(&text);
    scenario_drop(scenario);
}
END_TEST

START_TEST(test_lines_are_explained)
{
    struct scenario *scenario = parse(span_text(
        "cluster say\nbyz n1 on VOTE echo to n2\nbyz n1 on PROOF also drop votes.0 to n3\n"));
    struct mem_heap heap;
    struct bytes text;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    scenario_explain(scenario, &text);
    bytes_u8(&text, 0);
    ck_assert_ptr_nonnull(strstr((const char *)text.at,
                                 "n1 receives VOTE, and sends it back as its own, but only to n2"));
    ck_assert_ptr_nonnull(
        strstr((const char *)text.at,
               "n1 sends PROOF to n3, and then again, without the element votes.0"));
    bytes_drop(&text);
    scenario_drop(scenario);
}
END_TEST

START_TEST(test_a_wrong_layout_is_rejected)
{
    static const struct guest_part empty[] = {{.name = "view", .kind = GUEST_PART_COUNTER}, {0}};
    static const struct guest_part hollow[] = {
        {.name = "votes", .kind = GUEST_PART_LIST, .bytes = 1}, {0}};
    static const struct guest_layout wrong[] = {{"VOTE", empty}, {"PROOF", hollow}, {"VOET", vote}};
    static const char *const causes[] = {"has 0 bytes", "has no members", "is not for one of"};
    struct guest_byzantine declared = {.layout_count = 1};
    struct guest other = guest;

    other.byzantine = &declared;
    for (uint32_t i = 0; i < 3; i++) {
        char buffer[200];
        struct text why;

        text_init(&why, buffer, sizeof(buffer));
        declared.layouts = &wrong[i];
        ck_assert(!guest_tables_check(&other, &why));
        ck_assert_msg(strstr(buffer, causes[i]) != NULL, "%s", buffer);
    }
}
END_TEST

Suite *suite_mutation(void);
Suite *suite_mutation(void)
{
    Suite *suite = suite_create("mutation");
    TCase *tcase = tcase_create("mutation");

    tcase_set_timeout(tcase, 120);
    tcase_add_test(tcase, test_each_behaviour_sends_the_right_bytes);
    tcase_add_test(tcase, test_wrong_lines_are_explained);
    tcase_add_test(tcase, test_parts_stay_inside_any_message);
    tcase_add_test(tcase, test_random_worlds_stay_within_the_claim);
    tcase_add_test(tcase, test_shrinking_removes_colluders_receivers_and_tests);
    tcase_add_test(tcase, test_lines_are_explained);
    tcase_add_test(tcase, test_a_wrong_layout_is_rejected);
    suite_add_tcase(suite, tcase);
    return suite;
}
