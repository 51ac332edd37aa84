/* pipe_check.c - shows the program every trace event, crash and start, and takes its violations.
 *
 * A round trip costs more than most checks, so in a repeatable run these requests wait for the
 * frame of the next step. The world has moved on by then. If such a request finds a violation or
 * fails, or if the world fails before it is sent, the runner therefore repeats the world with one
 * request per frame. Reports are thus the same as without batching. */
#include "sim/pipe/pipe_in.h"

/* Failing worlds come in series, as in shrinking. So many worlds after one are not batched. */
#define PROMPT_WORLDS 16u

static void warn(struct guest_run *run, const char *code, const char *why)
{
    guest_warn(run, code, span_text(why));
}

/* Returns false and sets `why` if the response is invalid. A failed check sets `violated`. */
static bool take_check_result(struct guest_run *run, const struct pipe_value *answer,
                              bool *violated, struct text *why)
{
    const struct pipe_names checks =
        PIPE_NAMES(pipe_only.guest.checks, pipe_only.guest.check_count);
    struct pipe_object response;
    uint32_t check;

    if (!pipe_read_response(answer, &response, why)) {
        return false;
    }
    if (pipe_has(&response, PIPE_ERROR)) {
        text_str(why, "the checks of the guest program failed with an error: ");
        pipe_show_text(why, pipe_get_text(&response, PIPE_ERROR));
        return false;
    }
    if (pipe_has(&response, PIPE_WAKE) ||
        (pipe_has(&response, PIPE_DO) && !pipe_is_empty(&response.values[PIPE_DO]))) {
        warn(run, "ignored-member",
             "\"do\" and \"wake\" are ignored in the response to \"world\" or \"saw\"");
    }
    if (!pipe_has(&response, PIPE_FAIL)) {
        if (pipe_get_text(&response, PIPE_WHY).len > 0) {
            warn(run, "ignored-member",
                 "a response has \"why\" but names no check in \"fail\", so it counts as no "
                 "violation");
        }
        return true;
    }
    check = pipe_find(&checks, pipe_get_text(&response, PIPE_FAIL));
    if (check == SIM_NONE) {
        text_str(why, "violated check not declared in \"checks\": ");
        pipe_show_unknown(why, &checks, pipe_get_text(&response, PIPE_FAIL));
        text_str(why, "; the violation: ");
        pipe_show_text(why, pipe_get_text(&response, PIPE_WHY));
        return false;
    }
    *violated = true;
    guest_fail(run, pipe_only.guest.checks[check].name,
               pipe_shorten(pipe_get_text(&response, PIPE_WHY), PIPE_WHY_MAX - 1));
    return true;
}

/* Returns false if the response ends the world. */
static bool take_check(struct guest_run *run, const struct pipe_value *response)
{
    char buffer[PIPE_WHY_MAX];
    struct text why;
    bool violated = false;

    text_init(&why, buffer, sizeof(buffer));
    if (!take_check_result(run, response, &violated, &why)) {
        sim_misuse(run->sim, SIM_NONE, MISUSE_PIPE, span_make(why.at, why.len));
        return false;
    }
    return !violated;
}

enum pipe_outcome pipe_call(struct guest_run *run, struct pipe_value *response, struct text *why)
{
    bool batched = pipe_only.now->deferred > 0 || pipe_only.now->foreseen > 0;
    struct pipe_value earlier;
    enum pipe_outcome outcome;
    struct pipe_reader list;
    struct pipe_value item;
    bool good;

    if (pipe_has_later(pipe_only.now)) { /* the program has taken a step that did not happen */
        pipe_only.now->deferred = 0;
        pipe_only.now->foreseen = 0;
        run->repeat = true;
        sim_fail(run->sim, SIM_MISPREDICTED, span_text("the run is repeated"));
        return PIPE_GARBLED;
    }
    outcome = pipe_exchange(pipe_only.now, &earlier, response, why);
    good = outcome == PIPE_ANSWERED;
    if (!batched) {
        return outcome;
    }
    pipe_open(&list, &earlier);
    while (good && pipe_next_item(&list, &item)) {
        good = take_check(run, &item);
    }
    run->repeat = run->repeat || !good;
    return outcome;
}

enum pipe_outcome pipe_call_at(struct guest_run *run, uint32_t process, struct pipe_value *response,
                               struct text *why)
{
    struct pipe_value earlier;

    return sim_is_twin(run->sim, process) ? pipe_exchange(pipe_only.twins, &earlier, response, why)
                                          : pipe_call(run, response, why);
}

void pipe_observe(struct guest_run *run)
{
    char buffer[PIPE_WHY_MAX];
    struct text why;
    struct pipe_value response;

    text_init(&why, buffer, sizeof(buffer));
    if (pipe_call(run, &response, &why) == PIPE_ANSWERED) {
        (void)take_check(run, &response);
    } else {
        sim_misuse(run->sim, SIM_NONE, MISUSE_PIPE, span_make(why.at, why.len));
    }
}

static struct pipe_writer *begin_saw(struct guest_run *run, const char *what, uint32_t process)
{
    struct pipe_writer *writer = pipe_begin(pipe_only.now);

    pipe_put_text(writer, "saw", span_text(what));
    if (process != SIM_NONE) {
        pipe_put_text(writer, "process", span_text(sim_name(run->sim, process)));
    }
    pipe_put_number(writer, "now", (int64_t)sim_now(run->sim));
    return writer;
}

static void put_event(struct pipe_writer *writer, const struct effect *event)
{
    const struct guest_trace_event *kind = &pipe_only.guest.trace_events[event->id - 1];
    const char *names[] = {kind->a, kind->b, kind->c};
    uint64_t numbers[] = {event->a, event->b, event->c};

    for (uint32_t i = 0; i < 3 && names[i] != NULL; i++) {
        pipe_put_number(writer, names[i], (int64_t)numbers[i]);
    }
    if (event->bytes.len > 0) {
        pipe_put_text(writer, "text", event->bytes);
    }
}

static void send_saw(struct guest_run *run)
{
    if (!pipe_may_batch(run) || !pipe_defer(pipe_only.now)) {
        pipe_observe(run);
    }
}

/* The checks learn of a faulty process before any later event. */
static void tell_faulty(struct guest_run *run)
{
    struct guest_set *told = &((struct pipe_run *)run->state)->told_faulty;

    for (uint32_t p = 0; pipe_only.tells_faulty && p < sim_count(run->sim); p++) {
        if (guest_lies(run, p) && !guest_set_has(told, p)) {
            guest_set_add(told, p);
            (void)begin_saw(run, "faulty", p);
            send_saw(run);
        }
    }
}

void pipe_saw(struct guest_run *run, const char *what, uint32_t process, const struct effect *event)
{
    struct pipe_writer *writer;

    if (!pipe_only.watches || sim_is_twin(run->sim, process)) {
        return;
    }
    tell_faulty(run);
    writer = begin_saw(run, what, process);
    if (event != NULL) {
        ((struct pipe_run *)run->state)->traced = true;
        put_event(writer, event);
    }
    send_saw(run);
}

void pipe_finish(struct guest_run *run)
{
    const struct pipe_run *state = run->state;
    struct sim_finding finding;
    char buffer[PIPE_WHY_MAX];
    struct text why;

    if (pipe_only.watches && !sim_get_finding(run->sim, &finding)) {
        tell_faulty(run);
        (void)begin_saw(run, "end", SIM_NONE);
        pipe_observe(run);
    }
    text_init(&why, buffer, sizeof(buffer));
    if (pipe_is_ahead(pipe_only.now, &why) ||
        (pipe_only.twins != NULL && pipe_is_ahead(pipe_only.twins, &why))) {
        sim_misuse(run->sim, SIM_NONE, MISUSE_PIPE, span_make(why.at, why.len));
    }
    processor_unpin();
    run->repeat = run->repeat || pipe_only.now->deferred > 0;
    pipe_only.now->deferred = 0;
    if (run->repeat || sim_get_finding(run->sim, &finding)) {
        pipe_only.prompt_worlds = PROMPT_WORLDS;
        return;
    }
    pipe_only.prompt_worlds -= pipe_only.prompt_worlds > 0 ? 1 : 0;
    /* With a seed, random faults may keep a correct protocol from doing anything. */
    if (pipe_only.watches && pipe_only.guest.trace_event_count > 0 && !state->traced &&
        run->seed == 0) {
        warn(run, "checks-idle", "no process reported a trace event, so the checks saw none");
    }
}
