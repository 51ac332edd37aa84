#include "sim/browser/browser.h"

#include "base/json.h"
#include "base/minmax.h"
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

static void put_problems(const struct scn_problem *problems, uint32_t count)
{
    struct json json = json_begin(&page.answer);

    json_put_list(&json, "problems");
    for (uint32_t i = 0; i < count; i++) {
        json_put_map(&json, NULL);
        json_put_u64(&json, "line", problems[i].line);
        json_put_u64(&json, "column", problems[i].column);
        json_put_str(&json, "text", problems[i].text);
        json_put_bool(&json, "warning", problems[i].warning);
        json_map_end(&json);
    }
    json_list_end(&json);
    json_map_end(&json);
}

/* ---- a run ---- */

static void put_report(const struct run_report *report)
{
    struct json json = json_begin(&page.answer);
    struct run_found found;

    json_put_str(&json, "result", run_result_word(report->result));
    json_put_hex(&json, "fingerprint", report->fingerprint, 16);
    json_put_u64(&json, "end", report->sim_us);
    json_put_u64(&json, "events_played", report->counts.events);
    if (run_get_found(report, &found)) {
        json_put_map(&json, "finding");
        json_put_str(&json, "check", found.check);
        json_put_str(&json, "why", found.why);
        json_put_u64(&json, "at", found.at_us);
        json_map_end(&json);
    }
    if (report->result == RUN_UNDECIDED) {
        json_put_str(&json, "undecided", report->undecided.why);
    }
    if (report->defect[0] != '\0') {
        json_put_str(&json, "defect", report->defect);
    }
    json_put_list(&json, "verdicts");
    for (uint32_t i = 0; i < report->verdict_count; i++) {
        const struct run_verdict *verdict = &report->verdicts[i];

        json_put_map(&json, NULL);
        json_put_u64(&json, "line", verdict->line->number);
        json_put_str(&json, "mark", run_mark_word(verdict->mark));
        json_put_u64(&json, "at", verdict->at_us);
        json_put_str(&json, "why", verdict->why);
        json_map_end(&json);
    }
    json_list_end(&json);
    json_map_end(&json);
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
        memcpy(&copies[i], terrarium_guests.guests[i], MIN(size, sizeof(*copies)));
        guests[i] = service_guest(&copies[i], &why);
    }
    if (copies == NULL || guests == NULL || why.len > 0 || count == 0) {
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
        put_problems(&problem, 1);
        return answer();
    }
    (void)scenario_parse("scenario", text, page.guests, page.guest_count, &scenario);
    run = scenario == NULL || scenario->error_count > 0 ? NULL : run_make(scenario);
    if (run != NULL && run_builds(run, &problem)) {
        how(run, &options);
    } else if (run != NULL) {
        put_problems(&problem, 1);
    } else if (scenario != NULL) {
        put_problems(scenario->problems, scenario->problem_count);
    } else {
        problem = (struct scn_problem){.line = 1, .column = 1, .text = "out of memory"};
        put_problems(&problem, 1);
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
    struct json json;

    answer_begin();
    json = json_begin(&page.answer);
    json_put_str(&json, "defect", system_said());
    json_map_end(&json);
    return answer();
}
