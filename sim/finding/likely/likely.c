#include "sim/finding/likely/likely.h"

#include "base/ensure.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/rand.h"
#include "sim/finding/shrink/shrink.h"
#include "sim/runner/runner.h"

#include <stdlib.h>
#include <string.h>

/* The budget is in events, not in time, so that the result does not depend on the machine. */
#define EVENTS_MAX   8000000u /* about ten seconds on one core */
#define COPY_COST    1000u    /* cost of restoring a saved run, in events */
#define COPIES_WELL  100u     /* copies per moment, if the budget allows */
#define COPIES_LEAST 20u
#define TRIED        4u /* trial copies from the start, to estimate the cost of one */
#define GRID_LEAST   3u
#define GRID_MAX     16u
#define CHANGE_LEAST 10u /* percent: smaller changes are not investigated */
#define RISE_LEAST   25u /* percent: with a smaller rise it was likely from the start */
#define NAME_ROOM    256u

struct point {
    uint32_t moment;
    uint32_t failed;
};

struct likely {
    const struct scenario *scenario;
    struct run_options options;
    struct mem_heap heap;
    uint64_t *times; /* the moments: every instant with an event, ending with the violation */
    uint32_t time_count, time_room;
    char name[NAME_ROOM]; /* how the run failed */
    uint32_t copies;      /* copies per moment */
    uint32_t grid;        /* number of evenly spaced initial moments */
    uint32_t grid_done;
    uint64_t cost_max, cost;
    uint64_t steps, steps_max; /* steps of the trial copies, and their limit (0: none) */
    struct point points[LIKELY_MOMENTS_MAX + 1]; /* by moment; the violation last */
    uint32_t point_count;

    struct run *run; /* the run that is copied */
    bool open;
    struct run_image *image; /* of `run` at the moment `image_at` */
    uint32_t image_at;
};

/* ---- the run ---- */

static bool fails_so(const struct likely *likely, const struct run_report *report)
{
    char buffer[NAME_ROOM];
    struct text name;

    text_init(&name, buffer, sizeof(buffer));
    finding_put_name(likely->scenario, report, &name);
    return strcmp(buffer, likely->name) == 0;
}

static void world_close(struct likely *likely)
{
    run_image_drop(likely->image);
    likely->image = NULL;
    if (likely->open) {
        run_close(likely->run);
    }
    likely->open = false;
}

static bool world_open(struct likely *likely)
{
    struct run_report report;

    world_close(likely);
    likely->open = run_begin(likely->run, &likely->options, &report);
    return likely->open;
}

static bool add_time(struct likely *likely, uint64_t at_us)
{
    uint32_t count = likely->time_count;

    if (count > 0 && likely->times[count - 1] == at_us) {
        return true;
    }
    if (!mem_reserve(&likely->heap.mem, &likely->times, &likely->time_room, count,
                     sizeof(*likely->times))) {
        return false;
    }
    likely->times[likely->time_count++] = at_us;
    return true;
}

/* List the start, every later instant with an event, and `end_us`. */
static bool list_times(struct likely *likely, uint64_t end_us)
{
    struct sim_finding finding;
    struct sim *sim;
    bool good = world_open(likely) && run_go(likely->run, 0, &finding) && add_time(likely, 0);

    if (good) {
        sim = guest_run_of(likely->run)->sim;
        while (good && end_us > 0 && sim_next(sim, end_us - 1)) {
            good = add_time(likely, sim_now(sim));
        }
    }
    world_close(likely);
    return good && add_time(likely, end_us) && likely->time_count > 1;
}

/* ---- copies ---- */

/* Advance the run to a moment, and save its state. */
static bool go_to(struct likely *likely, uint32_t moment)
{
    struct run_image *earlier = likely->image;
    struct sim_finding finding;

    if (earlier != NULL && likely->image_at <= moment) {
        run_load(likely->run, earlier);
    } else if (!world_open(likely)) {
        return false;
    }
    (void)run_go(likely->run, likely->times[moment], &finding);
    run_image_drop(likely->image);
    likely->image = run_save(likely->run);
    likely->image_at = moment;
    return likely->image != NULL;
}

static enum sim_verdict count_step(void *context, struct sim *sim, const struct sim_event *event)
{
    struct likely *likely = context;

    (void)sim;
    (void)event;
    if (++likely->steps > likely->steps_max) {
        run_interrupt(likely->run);
    }
    return SIM_GO;
}

struct likely_count likely_play(struct likely *likely, uint32_t moment, uint32_t first,
                                uint32_t step)
{
    struct likely_count count = {.broken = !go_to(likely, moment)};
    struct sim *sim = count.broken ? NULL : guest_run_of(likely->run)->sim;

    ENSURE(step > 0);
    for (uint32_t copy = first; !count.broken && copy < likely->copies; copy += step) {
        struct sim_counts before;
        struct run_report report;

        run_load(likely->run, likely->image);
        if (likely->steps_max > 0) {
            sim_add_tap(sim, 1u << SIM_AT_STEPPED, count_step, likely);
        }
        sim_get_counts(sim, &before);
        run_redraw(likely->run, rand_keyed(likely->options.seed, 0x6c696b65u, copy, 0) | 1);
        run_finish(likely->run, &report);
        count.failed += fails_so(likely, &report) ? 1 : 0;
        count.cost += report.counts.events - before.events + COPY_COST;
    }
    return count;
}

/* ---- choosing moments ---- */

/* The cost of one copy, in events; 0 if it is too expensive. */
static uint64_t try_copies(struct likely *likely)
{
    struct likely_count count;

    likely->copies = TRIED;
    likely->steps_max = TRIED * EVENTS_MAX / (COPIES_LEAST * GRID_LEAST * 2);
    count = likely_play(likely, 0, 0, 1);
    world_close(likely);
    if (count.broken || likely->steps > likely->steps_max) {
        return 0;
    }
    likely->steps_max = 0;
    return count.cost / TRIED;
}

/* Choose the number of copies and of initial moments; false if they exceed the budget. */
static bool plan(struct likely *likely, uint32_t copies)
{
    uint64_t moments = LIKELY_MOMENTS_MAX;

    likely->cost_max = UINT64_MAX;
    likely->copies = copies;
    if (copies == 0) {
        uint64_t each = try_copies(likely);
        uint64_t most = each == 0 ? 0 : EVENTS_MAX / each;

        copies = (uint32_t)(most / (LIKELY_MOMENTS_MAX / 2)) / 10 * 10;
        copies = MIN(copies, COPIES_WELL);
        likely->copies = MAX(copies, COPIES_LEAST);
        likely->cost_max = EVENTS_MAX;
        moments = most / likely->copies;
    }
    likely->grid = moments / 2 < GRID_MAX ? (uint32_t)moments / 2 : GRID_MAX;
    return likely->grid >= GRID_LEAST;
}

/* The last moment that is not later than `at_us`. */
static uint32_t moment_at(const struct likely *likely, uint64_t at_us)
{
    uint32_t low = 0;
    uint32_t high = likely->time_count;

    while (high - low > 1) {
        uint32_t middle = low + (high - low) / 2;

        if (likely->times[middle] <= at_us) {
            low = middle;
        } else {
            high = middle;
        }
    }
    return low;
}

static uint32_t change_at(const struct likely *likely, uint32_t i)
{
    uint32_t a = likely->points[i].failed;
    uint32_t b = likely->points[i + 1].failed;

    return a < b ? b - a : a - b;
}

bool likely_is_certain(const struct likely *likely)
{
    return likely->point_count > 1 && likely->points[0].failed == likely->copies;
}

/* The gap between non-adjacent moments across which the failure rate changes most; UINT32_MAX if no
 * change is large enough. */
static uint32_t widest(const struct likely *likely)
{
    uint32_t best = UINT32_MAX;
    uint32_t most = 0; /* between any two */

    for (uint32_t i = 0; i + 1 < likely->point_count; i++) {
        uint32_t change = change_at(likely, i);

        if (likely->points[i + 1].moment - likely->points[i].moment > 1 &&
            change * 100 >= likely->copies * CHANGE_LEAST &&
            (best == UINT32_MAX || change > change_at(likely, best))) {
            best = i;
        }
        most = MAX(change, most);
    }
    /* Once the budget is spent, only the largest change is refined further. */
    return best != UINT32_MAX && likely->cost >= likely->cost_max && change_at(likely, best) < most
               ? UINT32_MAX
               : best;
}

bool likely_next(struct likely *likely, uint32_t *moment)
{
    uint32_t at;

    if (likely->point_count > LIKELY_MOMENTS_MAX || likely->cost / 2 >= likely->cost_max ||
        likely_is_certain(likely)) {
        return false;
    }
    while (likely->grid_done < likely->grid) {
        uint64_t end_us = likely->times[likely->time_count - 1];

        *moment = moment_at(likely, end_us / likely->grid * likely->grid_done++);
        // NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): there is always a point
        if (likely->point_count == 1 || likely->points[likely->point_count - 2].moment < *moment) {
            return true;
        }
    }
    at = widest(likely);
    if (at != UINT32_MAX) {
        *moment = (likely->points[at].moment + likely->points[at + 1].moment) / 2;
    }
    return at != UINT32_MAX;
}

void likely_put(struct likely *likely, uint32_t moment, struct likely_count count)
{
    uint32_t at = likely->point_count;

    ENSURE(at <= LIKELY_MOMENTS_MAX && count.failed <= likely->copies);
    while (at > 0 && likely->points[at - 1].moment > moment) {
        likely->points[at] = likely->points[at - 1];
        at--;
    }
    likely->points[at] = (struct point){.moment = moment, .failed = count.failed};
    likely->point_count++;
    likely->cost += count.cost;
}

/* ---- creation and destruction ---- */

struct likely *likely_make(const struct scenario *scenario, uint64_t seed, uint32_t copies)
{
    struct likely *likely = calloc(1, sizeof(*likely));
    struct run_report report;
    struct text name;

    ENSURE(copies <= LIKELY_COPIES_MAX);
    if (likely == NULL) {
        return NULL;
    }
    likely->scenario = scenario;
    likely->options = (struct run_options){.seed = seed, .stop_at_failure = true};
    mem_heap_init(&likely->heap, UINT64_MAX);
    likely->run = run_make(scenario);
    if (likely->run != NULL) {
        run_play(likely->run, &likely->options, &report);
        text_init(&name, likely->name, sizeof(likely->name));
        finding_put_name(scenario, &report, &name);
    }
    if (likely->name[0] == 0 || !list_times(likely, finding_time_us(&report)) ||
        !plan(likely, copies)) {
        likely_drop(likely);
        return NULL;
    }
    likely->points[0] = (struct point){.moment = likely->time_count - 1, .failed = likely->copies};
    likely->point_count = 1;
    return likely;
}

void likely_drop(struct likely *likely)
{
    if (likely == NULL) {
        return;
    }
    world_close(likely);
    run_drop(likely->run);
    mem_put(&likely->heap.mem, likely->times, likely->time_room * sizeof(*likely->times));
    free(likely);
}

/* ---- the result ---- */

static uint64_t time_of(const struct likely *likely, uint32_t point)
{
    return likely->times[likely->points[point].moment];
}

/* The increase in failed copies from the previous point to this one. */
static int64_t step_at(const struct likely *likely, uint32_t point)
{
    // NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): a rise never ends at point 0
    return (int64_t)likely->points[point].failed - likely->points[point - 1].failed;
}

uint32_t likely_done(const struct likely *likely)
{
    return likely->point_count - 1;
}

/* The shortest interval in which the failure rate makes half of its possible rise. */
struct rise {
    uint32_t from, to; /* points */
    uint32_t most;     /* the point after the largest step between them */
};

/* False: it was likely from the start. */
static bool find_rise(const struct likely *likely, struct rise *rise)
{
    uint32_t left = likely->copies - likely->points[0].failed;
    uint64_t shortest_us = UINT64_MAX;

    if (left * 100 < likely->copies * RISE_LEAST) {
        return false;
    }
    *rise = (struct rise){.to = likely->point_count - 1, .most = likely->point_count - 1};
    for (uint32_t to = 1; to < likely->point_count; to++) {
        uint32_t from = to;

        while (from > 0 &&
               likely->points[from].failed + (left + 1) / 2 > likely->points[to].failed) {
            from--;
        }
        if (likely->points[from].failed + (left + 1) / 2 <= likely->points[to].failed &&
            time_of(likely, to) - time_of(likely, from) < shortest_us) {
            shortest_us = time_of(likely, to) - time_of(likely, from);
            *rise = (struct rise){.from = from, .to = to, .most = to};
        }
    }
    for (uint32_t i = rise->from + 1; i <= rise->to; i++) {
        if (step_at(likely, i) > step_at(likely, rise->most)) {
            rise->most = i;
        }
    }
    return true;
}

bool likely_at(const struct likely *likely, uint64_t *at_us)
{
    struct rise rise;

    if (!find_rise(likely, &rise)) {
        return false;
    }
    *at_us = time_of(likely, rise.most);
    return true;
}

void likely_write(const struct likely *likely, struct bytes *out)
{
    struct json json = json_entries(out);
    uint64_t at_us;

    json_put_list(&json, "likelihood");
    for (uint32_t i = 0; i < likely->point_count; i++) {
        json_put_list(&json, NULL);
        json_put_u64(&json, NULL, time_of(likely, i));
        json_put_fixed(&json, NULL, likely->points[i].failed * 1000 / likely->copies, 3);
        json_put_u64(&json, NULL, likely->copies);
        json_list_end(&json);
    }
    json_list_end(&json);
    if (likely_at(likely, &at_us)) {
        json_put_u64(&json, "likely_at", at_us);
    }
}

/* The timeline's description of one instant. A fault is preferred to a role change, and a role
 * change to anything else. */
struct said {
    struct run *run;
    uint64_t at_us;
    uint32_t rank; /* priority of `words`; 0 if there are none */
    char words[160];
};
#define RANK_RECORD 2u

static bool better(struct said *said, uint64_t at_us, uint32_t rank, struct text *text)
{
    if (at_us != said->at_us || rank <= said->rank) {
        return false;
    }
    said->rank = rank;
    text_init(text, said->words, sizeof(said->words));
    return true;
}

static void hear(void *context, const struct run_line *line)
{
    static const uint32_t ranks[] = {[GUEST_SAY_ROLE] = 4,
                                     [GUEST_SAY_FAULT] = 5,
                                     [GUEST_SAY_CLIENT] = 3,
                                     [GUEST_SAY_DETAIL] = 1};
    struct text text;

    if (better(context, line->at_us, ranks[line->level], &text)) {
        text_str(&text, line->name);
        text_str(&text, line->name[0] == 0 ? "" : " ");
        text_span(&text, line->words);
    }
}

static enum sim_verdict see(void *context, struct sim *sim, const struct sim_event *event)
{
    struct said *said = context;
    struct text text;

    if (!better(said, sim_now(sim), RANK_RECORD, &text)) {
        return SIM_GO;
    }
    text_str(&text, run_process_name(said->run, event->process));
    if (event->at == SIM_AT_SYNCED) {
        text_str(&text, " completes an fsync");
    } else {
        text_str(&text, " receives ");
        text_str(&text, event->record->name);
        text_str(&text, " from ");
        text_str(&text, run_process_name(said->run, event->peer));
    }
    return SIM_GO;
}

static void say_event(struct likely *likely, uint64_t at_us, struct text *text)
{
    struct said said = {.run = likely->run, .at_us = at_us};
    struct run_options options = likely->options;
    struct run_report report;

    world_close(likely);
    options.tell = hear;
    options.context = &said;
    if (run_begin(likely->run, &options, &report)) {
        sim_add_tap(guest_run_of(likely->run)->sim, 1u << SIM_AT_RECEIVE | 1u << SIM_AT_SYNCED, see,
                    &said);
        run_finish(likely->run, &report);
        run_close(likely->run);
    }
    text_str(text, said.rank > 0 ? ": " : "");
    text_str(text, said.words);
}

static void say_time(struct text *text, uint64_t us)
{
    text_u64(text, us / 1000000);
    text_char(text, '.');
    text_padded(text, (int64_t)(us % 1000000), 6);
    text_str(text, " s");
}

void likely_say(struct likely *likely, struct text *text)
{
    struct rise rise;
    bool rises = find_rise(likely, &rise);

    text_u64(text, likely->points[rises ? rise.to : 0].failed);
    text_str(text, " of ");
    text_u64(text, likely->copies);
    text_str(text, " continuations fail in the same way ");
    if (!rises) {
        text_str(text, "from the start of the run");
        return;
    }
    text_str(text, "from ");
    say_time(text, time_of(likely, rise.to));
    text_str(text, " on, ");
    text_u64(text, likely->points[rise.from].failed);
    text_str(text, " before");
    if (rise.from + 1 < rise.to) {
        text_char(text, ' ');
        say_time(text, time_of(likely, rise.from + 1));
        text_str(text, "; the largest step is at ");
        say_time(text, time_of(likely, rise.most));
    }
    // NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): a rise never ends at point 0
    if (likely->points[rise.most].moment == likely->points[rise.most - 1].moment + 1) {
        say_event(likely, time_of(likely, rise.most), text);
    }
}
