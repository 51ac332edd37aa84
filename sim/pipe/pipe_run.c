/* pipe_run.c - the guest functions for an external program: cluster setup, events and verbs. */
#include "sim/pipe/pipe_in.h"

#include "base/strings.h"
#include "sim/runner/builtin.h"
#include "sim/world/impact.h"

#include <unistd.h>

struct pipe pipe_only;

/* ---- cluster setup ---- */

static bool server_name(const struct guest_value *values, uint32_t index, char name[32])
{
    struct text text;

    text_init(&text, name, 32);
    text_span(&text, pipe_only.prefix);
    text_u64(&text, index + 1);
    return (int64_t)index < values[0].number;
}

/* A forked simulator (a job that runs many worlds) needs its own child programs. The program is
 * also restarted after a world in which it failed. */
static bool start(struct pipe_child *child, struct text *why)
{
    struct span first;

    if (pipe_only.owner != getpid()) {
        for (uint32_t i = 0; i < ARRAY_COUNT(pipe_only.children); i++) {
            pipe_only.children[i].pid = 0; /* it belongs to the parent, and so does its timer */
            pipe_only.children[i].timed = false;
            pipe_stop(&pipe_only.children[i]);
        }
        pipe_only.owner = getpid();
    }
    pipe_pin(child);
    child->deferred = 0; /* the last world may have left some behind */
    child->foreseen = 0;
    child->later = (struct pipe_reader){0};
    return child->pid > 0 ||
           (pipe_start(child, pipe_only.command, why) && pipe_greet(child, &first, why));
}

void pipe_put_values(struct pipe_writer *writer, const struct guest_param *params, uint32_t count,
                     const struct guest_value *values)
{
    for (uint32_t i = 0; i < count; i++) {
        enum guest_kind kind = params[i].kind;

        if (values[i].given && (kind == GUEST_WORD || kind == GUEST_TEXT || kind == GUEST_CHOICE)) {
            pipe_put_text(writer, params[i].name, values[i].text);
        } else if (values[i].given) {
            pipe_put_number(writer, params[i].name, values[i].number);
        }
    }
}

static enum err build(struct guest_run *run, struct text *why)
{
    int64_t count = run->options[0].number;
    char name[32];

    if (count < 1 || count > 64) {
        text_str(why, "nodes must be 1 to 64");
        return ERR_RANGE;
    }
    pipe_only.now = &pipe_only.children[run->elsewhere];
    pipe_only.twins = NULL;
    if (!start(pipe_only.now, why)) {
        processor_unpin();
        return ERR_IO;
    }
    sim_set_codec(run->sim, 0, &pipe_codec);
    for (uint32_t i = 0; i < (uint32_t)count; i++) {
        const struct pipe_config config = {.run = run};

        (void)server_name(run->options, i, name);
        sim_add(run->sim, name, &pipe_ops, span_make(&config, sizeof(config)));
    }
    return ERR_OK;
}

/* ---- events ---- */

static void warn(struct guest_run *run, const char *code, const char *why)
{
    guest_warn(run, code, span_text(why));
}

static void put_buggify(struct pipe_writer *writer, const struct guest_run *run)
{
    uint32_t enabled = 0;

    for (uint32_t i = 0; i < pipe_only.guest.buggify_site_count; i++) {
        sim_buggify_elsewhere(run->sim);
        if (run->buggify_ppm[i] == 0) {
            continue;
        }
        if (enabled++ == 0) {
            pipe_put_open(writer, "buggify", false);
        }
        pipe_put_number(writer, pipe_only.guest.buggify_sites[i], run->buggify_ppm[i]);
    }
    if (enabled > 0) {
        pipe_write_close(writer);
    }
}

/* The world line resets the program. It is sent even to programs without checks. */
static void send_world(struct guest_run *run)
{
    struct pipe_writer *writer = pipe_begin(pipe_only.now);

    pipe_put_text(writer, "world", span_text(decimal_u64(run->seed).at));
    pipe_put_open(writer, "options", false);
    pipe_put_values(writer, pipe_only.guest.options, pipe_only.guest.option_count, run->options);
    pipe_write_close(writer);
    put_buggify(writer, run);
    pipe_observe(run);
}

static void begin_twins(struct guest_run *run)
{
    struct pipe_child *first = pipe_only.now;
    char buffer[PIPE_WHY_MAX];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_str(&why, "twins need a second instance of the program, but ");
    pipe_only.twins = &pipe_only.children[run->elsewhere ? 3 : 2];
    if (!start(pipe_only.twins, &why)) {
        sim_misuse(run->sim, SIM_NONE, MISUSE_PIPE, span_make(why.at, why.len));
        return;
    }
    pipe_only.now = pipe_only.twins;
    send_world(run);
    pipe_only.now = first;
}

static void begin(struct guest_run *run)
{
    for (uint32_t i = 0; i < pipe_only.warning_count; i++) {
        warn(run, "description", pipe_only.warnings[i]);
    }
    ((struct pipe_run *)run->state)->end_us = guest_end_us(run);
    send_world(run);
    if (sim_is_twin(run->sim, sim_count(run->sim))) { /* the first twin would have this number */
        begin_twins(run);
    }
}

static void say_event(struct guest_run *run, const struct sim_event *event,
                      const struct guest_trace_event *kind)
{
    const struct effect *effect = event->effect;
    const char *names[] = {kind->a, kind->b, kind->c};
    uint64_t numbers[] = {effect->a, effect->b, effect->c};
    char buffer[200];
    struct text text;

    if (!run->telling) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, kind->name);
    for (uint32_t i = 0; i < 3 && names[i] != NULL; i++) {
        text_char(&text, ' ');
        text_str(&text, names[i]);
        text_char(&text, '=');
        text_i64(&text, (int64_t)numbers[i]);
    }
    if (effect->bytes.len > 0) {
        text_str(&text, ": ");
        text_span(&text, pipe_shorten(effect->bytes, sizeof(buffer) - text.len - 1));
    }
    guest_say(run, GUEST_SAY_ROLE, event->process, span_make(text.at, text.len));
    guest_mark(run, event->process, span_text(kind->name));
}

static void trace(struct guest_run *run, const struct sim_event *event)
{
    const struct effect *effect = event->effect;
    const struct guest_trace_event *kind;

    if (effect->id == PIPE_STATE) {
        guest_set_state(run, event->process, (uint32_t)effect->a);
        return;
    }
    kind = &pipe_only.guest.trace_events[effect->id - 1];
    if (pipe_only.guest.size_event != nullptr &&
        strcmp(kind->name, pipe_only.guest.size_event) == 0) {
        return; /* it may come with every step */
    }
    say_event(run, event, kind);
    if (!guest_lies(run, event->process)) {
        pipe_saw(run, kind->name, event->process, effect);
    }
}

static void take_answer(struct guest_run *run, const struct effect *effect)
{
    const struct guest_op *op = guest_op_find(run, effect->tag);
    enum guest_fate fate = effect->bytes.at[0] == 'o'   ? GUEST_OP_OK
                           : effect->bytes.at[0] == 'f' ? GUEST_OP_FAILED
                                                        : GUEST_OP_UNKNOWN;

    if (op == NULL) {
        warn(run, "unknown-tag",
             "an \"answer\" effect was ignored, because no \"ask\" had its tag");
        return;
    }
    if ((op->fate == GUEST_OP_OK && fate == GUEST_OP_FAILED) ||
        (op->fate == GUEST_OP_FAILED && fate == GUEST_OP_OK)) {
        warn(run, "conflicting-answers",
             "an operation was answered both as ok and as failed; only the first answer counts");
    }
    guest_op_end(run, effect->tag, fate, span_make(effect->bytes.at + 1, effect->bytes.len - 1));
}

static enum sim_verdict tap(struct guest_run *run, const struct sim_event *event)
{
    if (event->at == SIM_AT_ANSWER) {
        take_answer(run, event->effect);
        return SIM_GO;
    }
    if (event->at != SIM_AT_START) {
        guest_ops_lost(run, event->process, span_text("the process crashed"));
    }
    if (!guest_hides(run, event->process)) {
        pipe_saw(run, event->at == SIM_AT_START ? "start" : "crash", event->process, NULL);
    }
    return SIM_GO;
}

/* ---- client requests ---- */

enum err pipe_verb(struct guest_run *run, const struct guest_call *call)
{
    const struct guest_verb *verb = &run->guest->verbs[call->op->verb];
    struct pipe_writer ask = {.binary = false}; /* the same text with both framings */

    if (!sim_is_up(run->sim, call->process)) {
        return ERR_REFUSED;
    }
    bytes_init(&ask.out, &pipe_only.heap.mem);
    pipe_write_open(&ask, false);
    pipe_put_text(&ask, "verb", span_text(verb->name));
    pipe_put_values(&ask, verb->params, verb->param_count, call->values);
    pipe_write_close(&ask);
    sim_ask(run->sim, call->process, call->op->tag, bytes_span(&ask.out));
    bytes_drop(&ask.out);
    return ERR_OK;
}

/* ---- the guest ---- */

const struct guest *pipe_guest(const char *command, char *why, size_t size)
{
    struct text text;
    struct span first;
    struct guest *guest = &pipe_only.guest;

    text_init(&text, why, size);
    if (pipe_only.command != NULL) {
        text_str(&text, "only one --guest can be an external program");
        return NULL;
    }
    pipe_only.command = command;
    pipe_only.owner = getpid();
    mem_heap_init(&pipe_only.heap, UINT64_MAX);
    bump_init(&pipe_only.bump);
    bump_init(&pipe_only.decoded);
    bytes_init(&pipe_only.values, &pipe_only.heap.mem);
    for (uint32_t i = 0; i < ARRAY_COUNT(pipe_only.children); i++) {
        bytes_init(&pipe_only.children[i].request.out, &pipe_only.heap.mem);
        bytes_init(&pipe_only.children[i].answer, &pipe_only.heap.mem);
    }
    if (!pipe_start(&pipe_only.children[0], command, &text) ||
        !pipe_greet(&pipe_only.children[0], &first, &text) || !pipe_describe(first, &text)) {
        return NULL;
    }
    guest->state_bytes = sizeof(struct pipe_run);
    guest->server_name = server_name;
    guest->build = build;
    guest->begin = begin;
    guest->trace = trace;
    guest->tap_mask =
        1u << SIM_AT_START | 1u << SIM_AT_CRASH | 1u << SIM_AT_HALT | 1u << SIM_AT_ANSWER;
    guest->tap = tap;
    guest->finish = pipe_finish;
    guest->running_conditions = true;
    pipe_only.byzantine.sees_faulty = true; /* for their states, and for the timeline */
    pipe_only.byzantine.knows_twins = true;
    return guest;
}

bool pipe_guest_set_framing(bool binary)
{
    if (binary && !pipe_only.binary) {
        return false;
    }
    pipe_only.binary = binary;
    return true;
}

void pipe_guest_renew(void)
{
    pipe_stop(&pipe_only.children[1]);
    pipe_stop(&pipe_only.children[3]);
}

bool pipe_guest_end(struct text *why)
{
    for (uint32_t i = 0; pipe_only.owner == getpid() && i < ARRAY_COUNT(pipe_only.children); i++) {
        if (!pipe_end(&pipe_only.children[i], why)) {
            return false;
        }
    }
    return true;
}
