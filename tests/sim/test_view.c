#define _GNU_SOURCE /* memmem */
/* Recordings of runs: what is in them is read back from their JSON. */
#include "base/codec/gzip.h"
#include "base/json.h"
#include "sim/help_play.h"
#include "sim/help_pulse.h"
#include "sim/report/view/view_in.h"

#include <check.h>
#include <stdlib.h>
#include <string.h>

#define HEAD       "cluster pulse servers=3\nclient c1\n"
#define EVENTS_MAX 20000u

/* An event as it stands in the recording. */
struct item {
    uint64_t at_us;
    int64_t kind, process, more[VIEW_MORE_MAX];
};
struct taken {
    struct mem_heap heap;
    struct bytes json;
    struct run_report report;
    struct item *events;
    uint32_t count;
    struct span strings[EVENTS_MAX]; /* as written, without quotes */
    uint32_t string_count;
    struct span note, finding, text;
};

static void take_events(struct taken *taken, const struct json_value *list)
{
    struct json_reader in;
    struct json_value event;
    uint64_t now_us = 0;

    json_open(&in, list);
    while (json_next_item(&in, &event)) {
        int64_t numbers[3 + VIEW_MORE_MAX] = {0};
        uint32_t count = 0;
        struct json_reader inside;
        struct json_value number;

        json_open(&inside, &event);
        while (json_next_item(&inside, &number)) {
            ck_assert(count < 3 + VIEW_MORE_MAX && json_number(&number, &numbers[count]));
            count++;
        }
        ck_assert(count >= 4 && numbers[1] >= 0 && taken->count < EVENTS_MAX);
        now_us += (uint64_t)numbers[1];
        taken->events[taken->count] =
            (struct item){.at_us = now_us, .kind = numbers[0], .process = numbers[2]};
        memcpy(taken->events[taken->count++].more, numbers + 3, VIEW_MORE_MAX * sizeof(int64_t));
    }
    ck_assert_ptr_null(in.wrong);
}

static void take_json(struct taken *taken)
{
    struct json_reader in;
    struct span key;
    struct json_value value;

    json_open_line(&in, bytes_span(&taken->json));
    while (json_next_member(&in, &key, &value)) {
        if (span_is(key, "events")) {
            take_events(taken, &value);
        } else if (span_is(key, "strings")) {
            struct json_reader inside;
            struct json_value text;

            json_open(&inside, &value);
            while (json_next_item(&inside, &text)) {
                taken->strings[taken->string_count++] = text.text;
            }
        } else if (span_is(key, "note")) {
            taken->note = value.text;
        } else if (span_is(key, "finding")) {
            taken->finding = value.text;
        } else if (span_is(key, "text")) {
            taken->text = value.text;
        }
    }
    ck_assert_msg(in.wrong == NULL, "%s", in.wrong);
}

/* Play `text` with that protocol; `most` events, 0: the usual limit. */
static struct taken *take(const char *text, const struct guest *guest, uint32_t most)
{
    struct taken *taken = calloc(1, sizeof(*taken));
    struct run_options options = {0};
    struct view *view = view_make();
    struct scenario *scenario;
    struct run *run;

    ck_assert(scenario_parse("test.scn", span_text(text), &guest, 1, &scenario) == ERR_OK);
    run = run_make(scenario);
    mem_heap_init(&taken->heap, UINT64_MAX);
    bytes_init(&taken->json, &taken->heap.mem);
    taken->events = calloc(EVENTS_MAX, sizeof(*taken->events));
    options.viewer = view_follow(view);
    view->most = most == 0 ? view->most : most;
    run_play(run, &options, &taken->report);
    view_write(view, run, &taken->report, &taken->json);
    ck_assert(!taken->json.failed);
    view_drop(view);
    run_drop(run);
    scenario_drop(scenario);
    take_json(taken);
    return taken;
}

static void leave(struct taken *taken)
{
    bytes_drop(&taken->json);
    free(taken->events);
    free(taken);
}

/* The first event from `from` on of this kind, process and text; the test fails without one. */
static uint32_t find(const struct taken *taken, uint32_t from, int64_t kind, int64_t process,
                     uint32_t place, const char *text)
{
    for (uint32_t i = from; i < taken->count; i++) {
        const struct item *event = &taken->events[i];

        if (event->kind == kind && event->process == process &&
            (text == NULL || span_is(taken->strings[event->more[place]], text))) {
            return i;
        }
    }
    ck_abort_msg("no event of kind %d with \"%s\"", (int)kind, text == NULL ? "" : text);
}

/* ---- what happens ---- */

START_TEST(test_each_arrival_names_its_sending)
{
    struct taken *taken = take(HEAD "run 1s\nat 500ms c1 put \"a\"\n", &pulse_guest, 0);
    uint32_t arrivals = 0;

    for (uint32_t i = 0; i < taken->count; i++) {
        const struct item *event = &taken->events[i];

        if (event->kind == VIEW_RECEIVE) {
            const struct item *sent = &taken->events[event->more[0]];

            ck_assert(event->more[0] >= 0 && event->more[0] < (int64_t)i);
            ck_assert_int_eq(sent->kind, VIEW_SEND);
            ck_assert_int_eq(sent->more[0], event->process);
            ck_assert_uint_eq(sent->at_us + (uint64_t)sent->more[3], event->at_us);
            arrivals++;
        }
    }
    ck_assert_uint_gt(arrivals, 50);
    leave(taken);
}
END_TEST

START_TEST(test_what_is_lost_never_arrives)
{
    struct taken *taken = take(HEAD "run 2s\nat 1s cut p3 -> p2 for 300ms\n", &pulse_guest, 0);
    uint32_t cut = find(taken, 0, VIEW_CUT, 2, 0, NULL);
    uint32_t whole = find(taken, cut + 1, VIEW_CUT, 2, 0, NULL);
    uint32_t lost = 0;

    ck_assert(taken->events[cut].more[0] == 1 && taken->events[cut].more[1] == 1);
    ck_assert_uint_eq(taken->events[cut].at_us, 1000000);
    ck_assert(taken->events[whole].more[0] == 1 && taken->events[whole].more[1] == 0);
    ck_assert_uint_eq(taken->events[whole].at_us, 1300000);
    for (uint32_t i = 0; i < taken->count; i++) {
        const struct item *event = &taken->events[i];

        if (event->kind == VIEW_SEND && event->process == 2 && event->more[0] == 1) {
            bool late = event->at_us + 500 >= 1000000 && event->at_us < 1300000;

            ck_assert_msg((event->more[3] < 0) == late, "sent at %d", (int)event->at_us);
            lost += late ? 1 : 0;
        }
    }
    ck_assert_uint_gt(lost, 3);
    leave(taken);
}
END_TEST

START_TEST(test_states_and_operations_begin_and_end)
{
    struct taken *taken =
        take(HEAD "run 2s\nat 1s c1 put \"a\" as w1\nat 1500ms crash p1\n", &pulse_guest, 0);
    int64_t down = (int64_t)pulse_guest.state_count;
    uint32_t begin = find(taken, 0, VIEW_BEGIN, 3, 1, "w1: put \\\"a\\\"");
    uint32_t end = find(taken, begin, VIEW_END, 3, 0, NULL);
    uint32_t at = find(taken, 0, VIEW_STATE, 0, 0, NULL);

    ck_assert_int_eq(taken->events[at].more[0], down); /* before its start */
    ck_assert_uint_eq(taken->events[at].at_us, 0);
    at = find(taken, 0, VIEW_LINE, 0, 1, "crash (was leading)");
    ck_assert_int_eq(taken->events[at].more[2], 5); /* the line that did it */
    ck_assert(span_is(taken->strings[taken->events[at].more[3]], "sim.fault"));
    ck_assert(span_is(taken->strings[taken->events[at].more[4]], "kind=crash was=\\\"leading\\\""));
    at = find(taken, at, VIEW_STATE, 0, 0, NULL);
    ck_assert_int_eq(taken->events[at].more[0], down);
    ck_assert_uint_eq(taken->events[at].at_us, 1500000);
    ck_assert_int_eq(taken->events[end].more[0], taken->events[begin].more[0]);
    ck_assert_int_eq(taken->events[end].more[1], GUEST_OP_OK);
    leave(taken);
}
END_TEST

START_TEST(test_the_violation_is_named)
{
    struct taken *taken = take(HEAD "run 2s\nat 1s cut p1 <-> p2\n", &pulse_guest, 0);
    struct taken *waits = take(HEAD "run 1s\nwhen p2 is leading\n", &pulse_guest, 0);

    ck_assert_int_eq(taken->report.result, RUN_VIOLATED);
    ck_assert_ptr_nonnull(memmem(taken->finding.at, taken->finding.len, "one-leader", 10));
    ck_assert_ptr_nonnull(memmem(waits->finding.at, waits->finding.len, "line 4 waits", 12));
    leave(taken);
    leave(waits);
}
END_TEST

START_TEST(test_equal_runs_have_equal_recordings)
{
    static const char text[] = HEAD "run 1s\nfuzz seeds=7..7 crash=1..2 delay=1ms..9ms\n";
    struct taken *one = take(text, &pulse_guest, 0);
    struct taken *other = take(text, &pulse_guest, 0);
    struct play *play = malloc(sizeof(*play));

    play_begin(play, text, 0);
    ck_assert(span_equal(bytes_span(&one->json), bytes_span(&other->json)));
    ck_assert_uint_eq(one->report.fingerprint, play->report.fingerprint); /* nobody was watching */
    play_end(play);
    free(play);
    leave(one);
    leave(other);
}
END_TEST

/* ---- texts ---- */

#define NASTY "</script>\x01\n\"\\\xff\xc3\xa4"

static void look_nasty(struct guest_run *run, uint32_t process, struct guest_look *to)
{
    (void)run;
    (void)process;
    guest_look_field(to, "a", span_text(NASTY), span_text(NASTY));
}

START_TEST(test_every_text_is_escaped)
{
    struct guest guest = pulse_guest;
    struct taken *taken;
    struct bytes plain;
    uint32_t at;

    guest.look = look_nasty;
    taken = take("# \xc3\xa4 \" \\ </script>\n" HEAD "run 1s\n", &guest, 0);
    for (size_t i = 0; i < taken->json.len; i++) {
        uint8_t byte = taken->json.at[i];

        ck_assert(byte >= 0x20 || byte == '\n');
        ck_assert(byte < 0x80 || byte == 0xc3 || byte == 0xa4);
    }
    bytes_init(&plain, &taken->heap.mem);
    ck_assert(json_unescape(taken->text, &plain));
    ck_assert_int_eq(memcmp(plain.at, "# \xc3\xa4 \" \\ </script>\n", 19), 0);
    bytes_clear(&plain);
    at = find(taken, 0, VIEW_FIELD, 0, 0, NULL);
    while (taken->strings[taken->events[at].more[0]].at[0] != 'a') { /* the disk comes first */
        at = find(taken, at + 1, VIEW_FIELD, 0, 0, NULL);
    }
    ck_assert(json_unescape(taken->strings[taken->events[at].more[1]], &plain));
    /* What is no UTF-8 is written as if it were Latin-1. */
    ck_assert(span_is(bytes_span(&plain), "</script>\x01\n\"\\\xc3\xbf\xc3\xa4"));
    bytes_drop(&plain);
    leave(taken);
}
END_TEST

/* ---- what processes know ---- */

/* A process knows its incarnation, and every second step a secret. */
static void look(struct guest_run *run, uint32_t process, struct guest_look *to)
{
    char buffer[24];
    struct text text;
    bool odd = sim_now(run->sim) / 50000 % 2 == 1;

    text_init(&text, buffer, sizeof(buffer));
    text_u64(&text, sim_incarnation(run->sim, process));
    guest_look_field(to, "life", span_text("number"), span_make(text.at, text.len));
    if (odd) {
        guest_look_field(to, "life", span_text("secret"), span_text("x"));
    }
    if (!guest_look_same(to, "large", span_text(""), 1)) {
        guest_look_field(to, "large", span_text("stays"), span_text("y"));
    }
}

START_TEST(test_changed_fields_are_recorded)
{
    struct guest guest = pulse_guest;
    struct taken *taken;
    int64_t secret = -2;
    uint32_t changes = 0;
    uint32_t large = 0;
    uint32_t at;

    guest.look = look;
    taken = take(HEAD "run 2s\nat 1s restart p3\n", &guest, 0);
    for (uint32_t i = 0; i < taken->count; i++) {
        const struct item *event = &taken->events[i];

        if (event->kind == VIEW_FIELD && event->process == 2 &&
            span_is(taken->strings[event->more[0]], "life secret")) {
            ck_assert_int_ne(event->more[1], secret); /* only changes */
            secret = event->more[1];
            changes++;
        }
        large += event->kind == VIEW_FIELD && event->process == 2 &&
                         span_is(taken->strings[event->more[0]], "large stays")
                     ? 1
                     : 0;
    }
    ck_assert_uint_gt(changes, 10);
    ck_assert_uint_eq(large, 3); /* it comes, goes with the process, and comes again */
    at = find(taken, 0, VIEW_FIELD, 2, 0, "life number");
    ck_assert(span_is(taken->strings[taken->events[at].more[1]], "1"));
    at = find(taken, at + 1, VIEW_FIELD, 2, 0, "life number");
    ck_assert_int_eq(taken->events[at].more[1], -1); /* it died */
    ck_assert_uint_eq(taken->events[at].at_us, 1000000);
    at = find(taken, at + 1, VIEW_FIELD, 2, 0, "life number");
    ck_assert(span_is(taken->strings[taken->events[at].more[1]], "2"));
    leave(taken);
}
END_TEST

START_TEST(test_disks_say_what_is_durable)
{
    struct taken *taken =
        take(HEAD "run 2s\nat 1s c1 put \"abc\"\nat 1500ms crash p1\n", &pulse_guest, 0);
    uint32_t at = find(taken, 0, VIEW_FIELD, 0, 0, "disk puts");
    struct span value = taken->strings[taken->events[at].more[1]];

    ck_assert_ptr_nonnull(memmem(value.at, value.len, ", 0 durable", 11));
    at = find(taken, at + 1, VIEW_FIELD, 0, 0, "disk puts");
    value = taken->strings[taken->events[at].more[1]];
    ck_assert_ptr_null(memmem(value.at, value.len, "durable", 7));
    for (uint32_t i = at + 1; i < taken->count; i++) { /* it survives the process */
        ck_assert(taken->events[i].kind != VIEW_FIELD || taken->events[i].process != 0 ||
                  !span_is(taken->strings[taken->events[i].more[0]], "disk puts"));
    }
    leave(taken);
}
END_TEST

/* ---- long runs ---- */

#define KEYS_MAX 64u
struct known {
    int64_t state[4];
    bool cut[4][4];
    struct span key[4][KEYS_MAX], value[4][KEYS_MAX];
};

/* How things stand after all events of `taken` up to `until_us`. */
static void replay(const struct taken *taken, uint64_t until_us, struct known *known)
{
    memset(known, 0, sizeof(*known));
    for (uint32_t i = 0; i < taken->count && taken->events[i].at_us <= until_us; i++) {
        const struct item *event = &taken->events[i];
        uint32_t k = 0;

        if (event->kind == VIEW_STATE) {
            known->state[event->process] = event->more[0];
        } else if (event->kind == VIEW_CUT) {
            known->cut[event->process][event->more[0]] = event->more[1] == 1;
        } else if (event->kind == VIEW_FIELD) {
            struct span key = taken->strings[event->more[0]];

            while (known->key[event->process][k].len > 0 &&
                   !span_equal(known->key[event->process][k], key)) {
                k++;
            }
            ck_assert(k < KEYS_MAX);
            known->key[event->process][k] = key;
            known->value[event->process][k] =
                event->more[1] < 0 ? span_text("") : taken->strings[event->more[1]];
        }
    }
}

static struct span value_of(const struct known *known, uint32_t process, struct span key)
{
    for (uint32_t k = 0; k < KEYS_MAX; k++) {
        if (span_equal(known->key[process][k], key)) {
            return known->value[process][k];
        }
    }
    return span_text("");
}

START_TEST(test_a_long_run_is_shown_from_the_middle)
{
    static const char text[] = HEAD "run 9s\nevery 100ms c1 put \"v$n\"\nat 1s cut p3 -> p1\nat 2s "
                                    "crash p2\nat 8500ms crash p3\n";
    struct taken *whole = take(text, &pulse_guest, 0);
    struct taken *part = take(text, &pulse_guest, 300);
    struct known *before = malloc(sizeof(*before));
    struct known *after = malloc(sizeof(*after));
    uint64_t at_us = whole->events[whole->count - 1].at_us;

    ck_assert_uint_eq(whole->note.len, 0);
    ck_assert_uint_gt(whole->count, 1000);
    ck_assert_uint_gt(part->note.len, 0);
    ck_assert_uint_lt(part->count, 360);
    ck_assert_uint_lt(part->string_count, whole->string_count / 2);
    for (uint64_t us = part->events[0].at_us + 1; us <= at_us; us += 100000) {
        replay(whole, us, before);
        replay(part, us, after);
        ck_assert_int_eq(memcmp(before->state, after->state, sizeof(before->state)), 0);
        ck_assert_int_eq(memcmp(before->cut, after->cut, sizeof(before->cut)), 0);
        for (uint32_t i = 0; i < 4 * KEYS_MAX; i++) {
            struct span key = before->key[i / KEYS_MAX][i % KEYS_MAX];

            ck_assert(key.len == 0 || span_equal(value_of(before, i / KEYS_MAX, key),
                                                 value_of(after, i / KEYS_MAX, key)));
        }
    }
    for (uint32_t i = 0; i < part->count; i++) { /* places have moved */
        const struct item *event = &part->events[i];

        if (event->kind == VIEW_RECEIVE && event->more[0] >= 0) {
            ck_assert_int_eq(part->events[event->more[0]].kind, VIEW_SEND);
            ck_assert_int_eq(part->events[event->more[0]].more[0], event->process);
        }
    }
    free(before);
    free(after);
    leave(whole);
    leave(part);
}
END_TEST

START_TEST(test_a_long_run_is_shown_until_the_violation)
{
    struct taken *taken =
        take(HEAD "run 20s\nat 3s crash p3\nwithin 1s expect p3 is up\n", &pulse_guest, 200);
    uint32_t violated = find(taken, 0, VIEW_LINE, -1, 1, "VIOLATED: p3 is up (p3 is down)");

    ck_assert_uint_eq(taken->events[violated].at_us, 4000000);
    /* The code survives when the unused strings are dropped. */
    ck_assert(span_is(taken->strings[taken->events[violated].more[3]], "sim.violated"));
    ck_assert(span_is(taken->strings[taken->events[violated].more[4]], "line=5"));
    ck_assert_uint_gt(taken->note.len, 0);
    ck_assert_uint_lt(taken->events[taken->count - 1].at_us, 6000000);
    leave(taken);
}
END_TEST

/* ---- the page ---- */

static void undo_base64(struct span text, struct bytes *out)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    uint32_t bits = 0;
    uint32_t count = 0;

    for (size_t i = 0; i < text.len && text.at[i] != '='; i++) {
        const char *digit = strchr(digits, text.at[i]);

        ck_assert(text.at[i] != 0 && digit != NULL);
        bits = bits << 6 | (uint32_t)(digit - digits);
        count += 6;
        if (count >= 8) {
            count -= 8;
            bytes_u8(out, (uint8_t)(bits >> count));
        }
    }
}

/* Programs without a library that packs store the recording as it is, in the same form. */
START_TEST(test_the_page_has_the_recording)
{
    static const char mark[] = "id=\"run\">\n";
    struct mem_heap heap;
    struct bytes recording;
    struct bytes page;
    struct bytes packed;
    struct gunzip *gunzip;
    struct span rest;
    uint8_t *plain = malloc(200001);
    const uint8_t *from;
    size_t len;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&recording, &heap.mem);
    bytes_init(&page, &heap.mem);
    bytes_init(&packed, &heap.mem);
    for (uint32_t i = 0; i < 200000; i++) { /* more than one block */
        bytes_u8(&recording, (uint8_t)(i * 2654435761u >> 24));
    }
    view_page(bytes_span(&recording), span_text(""), NULL, &page);
    from = memmem(page.at, page.len, mark, sizeof(mark) - 1);
    ck_assert_ptr_nonnull(from);
    from += sizeof(mark) - 1;
    len = (size_t)((const uint8_t *)memchr(from, '\n', page.len - (size_t)(from - page.at)) - from);
    undo_base64(span_make(from, len), &packed);
    rest = bytes_span(&packed);
    gunzip = gunzip_make(&heap.mem);
    ck_assert_int_eq(gunzip_next(gunzip, &rest, plain, 200001, &len), ERR_OK);
    ck_assert(gunzip_is_whole(gunzip));
    ck_assert(span_equal(span_make(plain, len), bytes_span(&recording)));
    gunzip_drop(gunzip);
    free(plain);
    bytes_drop(&recording);
    bytes_drop(&page);
    bytes_drop(&packed);
}
END_TEST

Suite *suite_view(void)
{
    Suite *suite = suite_create("view");
    TCase *tcase = tcase_create("all");

    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, test_each_arrival_names_its_sending);
    tcase_add_test(tcase, test_what_is_lost_never_arrives);
    tcase_add_test(tcase, test_states_and_operations_begin_and_end);
    tcase_add_test(tcase, test_the_violation_is_named);
    tcase_add_test(tcase, test_equal_runs_have_equal_recordings);
    tcase_add_test(tcase, test_every_text_is_escaped);
    tcase_add_test(tcase, test_changed_fields_are_recorded);
    tcase_add_test(tcase, test_disks_say_what_is_durable);
    tcase_add_test(tcase, test_a_long_run_is_shown_from_the_middle);
    tcase_add_test(tcase, test_a_long_run_is_shown_until_the_violation);
    tcase_add_test(tcase, test_the_page_has_the_recording);
    suite_add_tcase(suite, tcase);
    return suite;
}
