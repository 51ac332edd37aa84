#include "sim/search/loop.h"

#include "base/ensure.h"
#include "sim/search/workers.h"

constexpr size_t PROGRESS_BYTES = 600; /* more than a terminal shows */

struct loop {
    struct search_state *search;
    const struct source *source;
    void *self;
    enum search_end end; /* SEARCH_COMPLETE while it continues */
};

struct search_state search_begin(const char *name, const struct search_limits *limits,
                                 enum progress_place place)
{
    const uint64_t now_us = cli_wall_us();

    return (struct search_state){
        .name = name,
        .jobs = workers_count(limits->jobs),
        .findings = limits->findings,
        .start_us = now_us,
        .deadline_us = limits->budget_us == 0 ? UINT64_MAX : now_us + limits->budget_us,
        .progress = progress_begin(limits->json ? PROGRESS_NOWHERE : place)};
}

/* ---- limits ---- */

static bool has_found_enough(const struct loop *loop)
{
    const uint64_t enough = loop->search->findings;

    return enough > 0 && loop->source->count_findings != nullptr &&
           loop->source->count_findings(loop->self) >= enough;
}

static bool is_time_up(const struct loop *loop)
{
    return cli_wall_us() > loop->search->deadline_us;
}

/* The findings come first, because that end is the same on every machine. */
static enum search_end find_end(const struct loop *loop, bool checks_time)
{
    if (has_found_enough(loop)) {
        return SEARCH_FOUND_ENOUGH;
    }
    if (ferror(stdout) != 0) {
        return SEARCH_OUTPUT_FAILED;
    }
    return checks_time && is_time_up(loop) ? SEARCH_TIMED_OUT : SEARCH_COMPLETE;
}

/* ---- the callbacks of the workers ---- */

static void show_progress(const struct loop *loop)
{
    char buffer[PROGRESS_BYTES];
    struct text line;

    if (progress_is_due(&loop->search->progress)) {
        text_init(&line, buffer, sizeof(buffer));
        loop->source->put_progress(loop->self, &line);
        progress_print(&loop->search->progress, "%s", buffer);
    }
}

static void loop_prepare(void *context, uint64_t task, void *slot)
{
    const struct loop *loop = context;

    loop->source->prepare(loop->self, task, slot);
}

static bool loop_work(void *context, uint64_t task, void *slot)
{
    const struct loop *loop = context;

    return loop->source->play(loop->self, task, slot);
}

static bool loop_take(void *context, uint64_t task, void *slot, const char *death)
{
    struct loop *loop = context;

    ENSURE(loop->end == SEARCH_COMPLETE);
    ENSURE(task < loop->source->count);
    if (!loop->source->take(loop->self, task, slot, death)) {
        loop->end = SEARCH_STOPPED;
    } else if (task + 1 < loop->source->count) {
        loop->end = find_end(loop, true);
        show_progress(loop);
    }
    return loop->end == SEARCH_COMPLETE;
}

static bool loop_wait(void *context)
{
    struct loop *loop = context;

    loop->end = find_end(loop, loop->source->has_long_tasks);
    show_progress(loop);
    return loop->end == SEARCH_COMPLETE;
}

enum search_end search_run(struct search_state *search, const struct source *source, void *self)
{
    struct loop loop = {.search = search, .source = source, .self = self};
    const struct workers_plan plan = {.count = source->count,
                                      .jobs = search->jobs,
                                      .window = source->window,
                                      .slot_bytes = source->slot_bytes,
                                      .cpu_s = source->cpu_s,
                                      .grace_ms = source->grace_ms,
                                      .context = &loop,
                                      .prepare =
                                          source->prepare == nullptr ? nullptr : loop_prepare,
                                      .work = loop_work,
                                      .take = loop_take,
                                      .wait = loop_wait};
    const char *why = nullptr;
    enum workers_end end;

    if (source->count == 0 || !loop_wait(&loop)) {
        return loop.end;
    }
    end = workers_run(&plan, &why);
    progress_clear(&search->progress);
    switch (end) {
    case WORKERS_COMPLETE:
    case WORKERS_STOPPED:
        ENSURE((end == WORKERS_COMPLETE) == (loop.end == SEARCH_COMPLETE));
        return loop.end;
    case WORKERS_INTERRUPTED:
        return SEARCH_INTERRUPTED;
    case WORKERS_BROKEN:
        search->broken = why;
        cli_error(search->name, why);
        return SEARCH_BROKEN;
    }
    UNREACHABLE();
}
