#include "sim/browser/browser.h"

#include "base/json.h"
#include "sim/browser/system.h"
#include "sim/main.h"
#include "sim/report/view/view.h"
#include "sim/runner/runner.h"
#include "sim/service/service_guest.h"

#include <stdlib.h>

extern const struct sim_guests terrarium_guests;

/* State that persists between calls. */
static struct {
    struct mem_heap heap;
    uint8_t *text;
    struct bytes answer; /* begins with its length */
    const struct guest *
        *guests; /* complete copies of the module's guests; NULL before the first call */
    uint32_t guest_count;
} page;

/* ---- responses ---- */

static void put(const char *words)
{
    bytes_raw(&page.answer, words, strlen(words));
}

static void put_text(const char *key, const char *text)
{
    put(key);
    json_quote(&page.answer, span_text(text));
}

static void put_number(const char *key, uint64_t value)
{
    char room[24];
    struct text text;

    put(key);
    text_init(&text, room, sizeof(room));
    text_u64(&text, value);
    bytes_raw(&page.answer, text.at, text.len);
}

static void put_fingerprint(uint64_t value)
{
    char room[24];
    struct text text;

    text_init(&text, room, sizeof(room));
    text_hex(&text, value);
    put("\",\"fingerprint\":\"");
    bytes_raw(&page.answer, "0000000000000000", 16 - text.len);
    bytes_raw(&page.answer, text.at, text.len);
    put("\"");
}

static const struct browser_answer *answer(void)
{
    static const union {
        uint8_t bytes[8];
        struct browser_answer answer;
    } none = {.bytes = {2, 0, 0, 0, '{', '}'}};
    uint32_t len = (uint32_t)page.answer.len - (uint32_t)sizeof(len);

    if (page.answer.failed) {
        return &none.answer;
    }
    memcpy(page.answer.at, &len, sizeof(len));
    return (const struct browser_answer *)(const void *)page.answer.at;
}

static void answer_begin(void)
{
    if (page.answer.mem == NULL) {
        mem_heap_init(&page.heap, UINT64_MAX);
        bytes_init(&page.answer, &page.heap.mem);
    }
    bytes_clear(&page.answer);
    bytes_raw(&page.answer, "\0\0\0\0", sizeof(uint32_t));
}

/* ---- a scenario that cannot be run ---- */

static void put_problem(const struct scn_problem *problem)
{
    put_number("{\"line\":", problem->line);
    put_number(",\"column\":", problem->column);
    put_text(",\"text\":", problem->text);
    put(problem->warning ? ",\"warning\":true}" : ",\"warning\":false}");
}

static void put_problems(const struct scenario *scenario)
{
    put("{\"problems\":[");
    for (uint32_t i = 0; i < scenario->problem_count; i++) {
        put(i == 0 ? "" : ",");
        put_problem(&scenario->problems[i]);
    }
    put("]}");
}

static void put_refusal(const struct scn_problem *problem)
{
    put("{\"problems\":[");
    put_problem(problem);
    put("]}");
}

/* ---- a run ---- */

static void put_report(const struct run_report *report)
{
    struct run_found found;

    put("{\"result\":\"");
    put(run_result_word(report->result));
    put_fingerprint(report->fingerprint);
    put_number(",\"end\":", report->sim_us);
    put_number(",\"events_played\":", report->counts.events);
    if (run_get_found(report, &found)) {
        put_text(",\"finding\":{\"check\":", found.check);
        put_text(",\"why\":", found.why);
        put_number(",\"at\":", found.at_us);
        put("}");
    }
    if (report->result == RUN_UNDECIDED) {
        put_text(",\"undecided\":", report->undecided.why);
    }
    if (report->defect[0] != '\0') {
        put_text(",\"defect\":", report->defect);
    }
    put(",\"verdicts\":[");
    for (uint32_t i = 0; i < report->verdict_count; i++) {
        const struct run_verdict *verdict = &report->verdicts[i];

        put_number(i == 0 ? "{\"line\":" : ",{\"line\":", verdict->line->number);
        put_text(",\"mark\":", run_mark_word(verdict->mark));
        put_number(",\"at\":", verdict->at_us);
        put_text(",\"why\":", verdict->why);
        put("}");
    }
    put("]}");
}

static void judge(struct run *run, const struct run_options *options)
{
    struct run_report report;

    run_play(run, options, &report);
    put_report(&report);
}

static void record(struct run *run, const struct run_options *options)
{
    struct run_report report;

    view_record(run, options, &report, &page.answer);
}

/* A module may have been compiled with a shorter struct guest. Returns false and sets `problem` if
 * a guest has an invalid service. */
static bool take_guests(struct scn_problem *problem)
{
    size_t size = terrarium_guests.guest_size;
    const struct guest **guests;
    struct guest *copies;
    uint32_t count = 0;
    struct text why;

    while (terrarium_guests.guests[count] != NULL) {
        count++;
    }
    *problem = (struct scn_problem){.line = 1, .column = 1};
    text_init(&why, problem->text, sizeof(problem->text));
    copies = calloc(count + 1, sizeof(*copies));
    guests = calloc(count + 1, sizeof(const struct guest *));
    text_str(&why, copies == NULL || guests == NULL ? "out of memory" : "");
    for (uint32_t i = 0; copies != NULL && guests != NULL && why.len == 0 && i < count; i++) {
        memcpy(&copies[i], terrarium_guests.guests[i],
               size < sizeof(*copies) ? size : sizeof(*copies));
        guests[i] = service_guest(&copies[i], &why);
    }
    if (why.len > 0 || count == 0) {
        free(copies);
        free(guests);
        return false;
    }
    page.guests = guests;
    page.guest_count = count;
    return true;
}

typedef void play(struct run *run, const struct run_options *options);

static const struct browser_answer *play_text(struct span text, uint64_t seed, play *how)
{
    const struct run_options options = {.seed = seed};
    struct scenario *scenario = NULL;
    struct scn_problem problem;
    struct run *run;

    system_begin();
    answer_begin();
    if (page.guests == NULL && !take_guests(&problem)) {
        put_refusal(&problem);
        return answer();
    }
    (void)scenario_parse("scenario", text, page.guests, page.guest_count, &scenario);
    run = scenario == NULL || scenario->error_count > 0 ? NULL : run_make(scenario);
    if (run != NULL && run_builds(run, &problem)) {
        how(run, &options);
    } else if (run != NULL) {
        put_refusal(&problem);
    } else if (scenario != NULL) {
        put_problems(scenario);
    } else {
        put("{\"problems\":[{\"line\":1,\"column\":1,\"text\":\"out of "
            "memory\",\"warning\":false}]}");
    }
    run_drop(run);
    scenario_drop(scenario);
    return answer();
}

uint8_t *terrarium_room(uint32_t bytes)
{
    free(page.text);
    page.text = malloc(bytes == 0 ? 1 : bytes);
    return page.text;
}

const struct browser_answer *terrarium_play(const uint8_t *text, uint32_t len, uint32_t seed_low,
                                            uint32_t seed_high)
{
    return play_text(span_make(text, len), (uint64_t)seed_high << 32 | seed_low, record);
}

const struct browser_answer *terrarium_judge(const uint8_t *text, uint32_t len, uint32_t seed_low,
                                             uint32_t seed_high)
{
    return play_text(span_make(text, len), (uint64_t)seed_high << 32 | seed_low, judge);
}

const struct browser_answer *terrarium_why(void)
{
    answer_begin();
    put_text("{\"defect\":", system_said());
    put("}");
    return answer();
}
