/* pipe_effect.c - checks the program's response to a step, and emits its effects. */
#include "sim/pipe/pipe_effect.h"

#define FILE_NAME_MAX 255u

static const struct pipe_member fields[FIELDS] = {
#define X(name, text, type) {text, type},
    FIELD_MAP(X)
#undef X
};
static_assert(FIELDS <= PIPE_MEMBERS_MAX, "an object has room for every field");
#define HAS(name) (1u << FIELD_##name)

[[noreturn]] void pipe_refuse(const struct pipe_step *step)
{
    sim_misuse(step->run->sim, step->process, MISUSE_PIPE, span_make(step->why.at, step->why.len));
    ensure_failed(MISUSE_PIPE, pipe_only.guest.name, 0); /* leaves the step */
}

void pipe_warn(struct pipe_step *step, const char *code)
{
    guest_warn(step->run, code, span_make(step->why.at, step->why.len));
    text_init(&step->why, step->why.at, step->why.room);
}

/* ---- members ---- */

static uint64_t number(const struct pipe_wanted *wanted, enum pipe_field field)
{
    return (uint64_t)pipe_get_integer(&wanted->object, field);
}

struct span pipe_decode(const struct pipe_wanted *wanted, uint32_t member, bool text)
{
    const struct pipe_value *value = &wanted->object.values[member];
    struct span span = {0};

    if (pipe_has(&wanted->object, member) &&
        !(text ? pipe_decode_text(value, &span) : pipe_decode_bytes(value, &span))) {
        text_str(&wanted->step->why, text ? "invalid escape sequence in this effect: "
                                          : "\"bytes\" may contain only the characters U+0000 to "
                                            "U+00FF, one for each byte: ");
        pipe_show(&wanted->step->why, wanted->whole);
        pipe_refuse(wanted->step);
    }
    return span;
}

/* Like decode, but the result lasts as long as the effects of the step. */
static struct span string(const struct pipe_wanted *wanted, enum pipe_field field)
{
    return fx_copy(wanted->fx, pipe_decode(wanted, field, field != FIELD_BYTES));
}

static struct span file_name(const struct pipe_wanted *wanted, enum pipe_field field)
{
    struct span name = string(wanted, field);

    if (name.len == 0 || name.len > FILE_NAME_MAX) {
        text_format(&wanted->step->why, "the file name in \"%s\" must have 1 to %u bytes",
                    fields[field].name, FILE_NAME_MAX);
        pipe_refuse(wanted->step);
    }
    return name;
}

uint32_t pipe_choose(struct pipe_step *step, const struct pipe_names *names, struct span word,
                     const char *unknown)
{
    uint32_t index = pipe_find(names, word);

    if (index == SIM_NONE) {
        text_str(&step->why, unknown);
        pipe_show_unknown(&step->why, names, word);
        pipe_refuse(step);
    }
    return index;
}

static enum file_dir folder_of(const struct pipe_wanted *wanted)
{
    static const struct pipe_names names = {pipe_folders, DIR_CONF + 1, sizeof(pipe_folders[0])};
    struct span word = pipe_get_text(&wanted->object, FIELD_FOLDER);

    return word.len == 0
               ? DIR_DATA
               : (enum file_dir)pipe_choose(wanted->step, &names, word, "unknown folder: ");
}

/* ---- files ---- */

static void do_replace(const struct pipe_wanted *wanted)
{
    fx_replace(wanted->fx, folder_of(wanted), file_name(wanted, FIELD_FILE),
               string(wanted, FIELD_BYTES), number(wanted, FIELD_TAG));
}

static void do_append(const struct pipe_wanted *wanted)
{
    fx_append_lent(wanted->fx, folder_of(wanted), file_name(wanted, FIELD_FILE),
                   number(wanted, FIELD_OFFSET), string(wanted, FIELD_BYTES),
                   number(wanted, FIELD_TAG));
}

static void do_sync(const struct pipe_wanted *wanted)
{
    fx_sync(wanted->fx, folder_of(wanted), file_name(wanted, FIELD_FILE),
            number(wanted, FIELD_TAG));
}

static void do_truncate(const struct pipe_wanted *wanted)
{
    fx_truncate(wanted->fx, folder_of(wanted), file_name(wanted, FIELD_FILE),
                number(wanted, FIELD_SIZE), number(wanted, FIELD_TAG));
}

static void do_rename(const struct pipe_wanted *wanted)
{
    fx_rename(wanted->fx, folder_of(wanted), file_name(wanted, FIELD_FILE),
              file_name(wanted, FIELD_TO), number(wanted, FIELD_TAG));
}

static void do_remove(const struct pipe_wanted *wanted)
{
    fx_remove(wanted->fx, folder_of(wanted), file_name(wanted, FIELD_FILE),
              number(wanted, FIELD_TAG));
}

static void do_read(const struct pipe_wanted *wanted)
{
    fx_read(wanted->fx, folder_of(wanted), file_name(wanted, FIELD_FILE),
            number(wanted, FIELD_OFFSET), number(wanted, FIELD_LENGTH), number(wanted, FIELD_TAG));
}

/* ---- connections ---- */

static void do_listen(const struct pipe_wanted *wanted)
{
    if (number(wanted, FIELD_LISTENER) == 0) {
        text_str(&wanted->step->why, "\"listener\" in the effect \"listen\" must be 1 or more");
        pipe_refuse(wanted->step);
    }
    fx_listen(wanted->fx, (uint32_t)number(wanted, FIELD_LISTENER), string(wanted, FIELD_ADDRESS));
}

static void do_dial(const struct pipe_wanted *wanted)
{
    if (number(wanted, FIELD_CONN) >= CONN_ACCEPTED) {
        text_str(&wanted->step->why, "\"conn\" in the effect \"dial\" must be less than 2^31");
        pipe_refuse(wanted->step);
    }
    fx_dial_within(wanted->fx, (uint32_t)number(wanted, FIELD_CONN), string(wanted, FIELD_ADDRESS),
                   number(wanted, FIELD_LIMIT));
}

static void do_write(const struct pipe_wanted *wanted)
{
    fx_send_lent(wanted->fx, (uint32_t)number(wanted, FIELD_CONN), string(wanted, FIELD_BYTES));
}

static void do_close(const struct pipe_wanted *wanted)
{
    fx_close(wanted->fx, (uint32_t)number(wanted, FIELD_CONN), number(wanted, FIELD_RESET) != 0);
}

static void do_throttle(const struct pipe_wanted *wanted)
{
    fx_throttle(wanted->fx, (uint32_t)number(wanted, FIELD_CONN), number(wanted, FIELD_STOP) != 0);
}

static void do_drained(const struct pipe_wanted *wanted)
{
    fx_tell_drained(wanted->fx, (uint32_t)number(wanted, FIELD_CONN));
}

/* ---- reports to the simulator ---- */

enum service_fate pipe_fate(const struct pipe_wanted *wanted)
{
    static const char *const fates[] = {
        [SERVICE_OK] = "ok", [SERVICE_FAILED] = "failed", [SERVICE_UNKNOWN] = "unknown"};
    static const struct pipe_names names = {fates, ARRAY_COUNT(fates), sizeof(fates[0])};
    struct span word = pipe_get_text(&wanted->object, FIELD_FATE);

    return word.len == 0
               ? SERVICE_OK
               : (enum service_fate)pipe_choose(wanted->step, &names, word, "unknown fate: ");
}

/* pipe_run.c receives the first letter of the fate, and then the text. */
static void do_answer(const struct pipe_wanted *wanted)
{
    enum service_fate fate = pipe_fate(wanted);
    struct span said = string(wanted, FIELD_TEXT);
    struct bytes *out = fx_out(wanted->fx);

    bytes_u8(out, fate == SERVICE_OK ? 'o' : fate == SERVICE_FAILED ? 'f' : 'u');
    bytes_raw(out, said.at, said.len);
    fx_answer(wanted->fx, number(wanted, FIELD_TAG), fx_copy(wanted->fx, bytes_span(out)));
}

static void do_state(const struct pipe_wanted *wanted)
{
    const struct pipe_names names = PIPE_NAMES(pipe_only.guest.states, pipe_only.guest.state_count);
    uint32_t state = pipe_choose(wanted->step, &names, pipe_get_text(&wanted->object, FIELD_STATE),
                                 "state not declared in \"states\": ");

    fx_trace(wanted->fx, PIPE_STATE, state, 0, 0, (struct span){0});
}

static void do_probe(const struct pipe_wanted *wanted)
{
    const struct pipe_names names = {pipe_only.probes, pipe_only.guest.probe_count,
                                     sizeof(pipe_only.probes[0])};
    uint32_t probe = pipe_choose(wanted->step, &names, pipe_get_text(&wanted->object, FIELD_NAME),
                                 "probe not declared in \"probes\": ");

    wanted->step->run->reached[probe]++;
}

static void do_halt(const struct pipe_wanted *wanted)
{
    fx_halt(wanted->fx, number(wanted, FIELD_CODE), string(wanted, FIELD_WHY));
}

/* A numeric field of a trace event: an integer, true, false, or a process, counted from 1. */
static uint64_t trace_number(const struct pipe_wanted *wanted, const struct pipe_shape *shape,
                             uint32_t member)
{
    const struct pipe_value *value = &wanted->object.values[member];
    const struct pipe_member integer = {shape->members[member].name, PIPE_INTEGER};
    int64_t found = 0;

    if (!pipe_has(&wanted->object, member)) {
        text_format(&wanted->step->why, "\"%s\" is missing from %s, and counts as 0", integer.name,
                    shape->what);
        pipe_warn(wanted->step, "missing-field");
        return 0;
    }
    if (pipe_decode_integer(value, &found)) {
        return (uint64_t)found;
    }
    if (value->kind != PIPE_IS_STRING ||
        pipe_process(pipe_get_text(&wanted->object, member)) == SIM_NONE) {
        (void)pipe_expect(value, &integer, shape->what, &wanted->step->why);
        pipe_refuse(wanted->step);
    }
    return pipe_process(pipe_get_text(&wanted->object, member)) + 1;
}

/* The members of a trace event are the fields that the program has declared for it. */
static void do_trace(struct pipe_wanted *wanted)
{
    enum {
        TRACE_TEXT = 2,
        TRACE_NUMBERS
    };
    const struct guest *guest = &pipe_only.guest;
    const struct pipe_names names = PIPE_NAMES(guest->trace_events, guest->trace_event_count);
    const struct guest_trace_event *event =
        &guest
             ->trace_events[pipe_choose(wanted->step, &names, pipe_peek_text(wanted->whole, "name"),
                                        "trace event not declared in \"traces\": ")];
    const struct pipe_member members[] = {fields[FIELD_DO],        fields[FIELD_NAME],
                                          fields[FIELD_TEXT],      {event->a, PIPE_SCALAR},
                                          {event->b, PIPE_SCALAR}, {event->c, PIPE_SCALAR}};
    char buffer[80];
    struct pipe_shape shape = {.what = buffer, .members = members, .count = TRACE_NUMBERS};
    uint64_t numbers[3] = {0};
    struct text what;

    text_init(&what, buffer, sizeof(buffer));
    text_format(&what, "the trace event \"%s\"", event->name);
    while (shape.count < ARRAY_COUNT(members) && members[shape.count].name != NULL) {
        shape.count++;
    }
    if (!pipe_read_object(wanted->whole, &shape, &wanted->object, &wanted->step->why)) {
        pipe_refuse(wanted->step);
    }
    for (uint32_t i = TRACE_NUMBERS; i < shape.count; i++) {
        numbers[i - TRACE_NUMBERS] = trace_number(wanted, &shape, i);
    }
    fx_trace(wanted->fx, event->kind, numbers[0], numbers[1], numbers[2],
             pipe_decode(wanted, TRACE_TEXT, true));
}

/* ---- the response ---- */

#define ON_FILE (HAS(FOLDER) | HAS(TAG))
#define KIND(name, carry, required, optional) \
    {#name, "the effect \"" #name "\"", carry, HAS(DO) | (required), optional}
#define EFFECT(name, required, optional) KIND(name, do_##name, required, optional)
static const struct effect_kind {
    const char *name, *what;
    void (*carry)(const struct pipe_wanted *wanted); /* NULL: do_trace */
    uint32_t required, optional;
} effects[] = {
    KIND(send, pipe_do_send, HAS(TO) | HAS(MESSAGE), 0),
    KIND(packet, pipe_do_packet, HAS(TO), HAS(TYPE) | HAS(NUMBERS) | HAS(BYTES)),
    KIND(reply, pipe_do_reply, HAS(CLIENT) | HAS(ID),
         HAS(FATE) | HAS(VALUE) | HAS(VALUES) | HAS(LEADER)),
    {.name = "trace"},
    EFFECT(replace, HAS(FILE), ON_FILE | HAS(BYTES)),
    EFFECT(state, HAS(STATE), 0),
    EFFECT(answer, HAS(TAG), HAS(FATE) | HAS(TEXT)),
    EFFECT(append, HAS(FILE), ON_FILE | HAS(BYTES) | HAS(OFFSET)),
    EFFECT(sync, HAS(FILE), ON_FILE),
    EFFECT(probe, HAS(NAME), 0),
    EFFECT(truncate, HAS(FILE), ON_FILE | HAS(SIZE)),
    EFFECT(rename, HAS(FILE) | HAS(TO), ON_FILE),
    EFFECT(remove, HAS(FILE), ON_FILE),
    EFFECT(read, HAS(FILE), ON_FILE | HAS(OFFSET) | HAS(LENGTH)),
    EFFECT(listen, HAS(LISTENER) | HAS(ADDRESS), 0),
    EFFECT(dial, HAS(ADDRESS), HAS(CONN) | HAS(LIMIT)),
    EFFECT(write, 0, HAS(CONN) | HAS(BYTES)),
    EFFECT(close, 0, HAS(CONN) | HAS(RESET)),
    EFFECT(throttle, 0, HAS(CONN) | HAS(STOP)),
    EFFECT(drained, 0, HAS(CONN)),
    EFFECT(halt, 0, HAS(CODE) | HAS(WHY)),
};

static void take_effect(struct pipe_step *step, struct fx *fx, const struct pipe_value *value)
{
    const struct pipe_names names = PIPE_NAMES(effects, ARRAY_COUNT(effects));
    struct span name = value->kind == PIPE_IS_MAP ? pipe_peek_text(value, "do") : span_text("");
    const struct effect_kind *kind;
    struct pipe_wanted wanted; /* not zeroed, because it is large */
    uint32_t ignored;

    wanted.step = step;
    wanted.fx = fx;
    wanted.whole = value;
    if (name.len == 0) {
        text_str(&step->why, "an effect must be an object with its name in \"do\", not ");
        pipe_show(&step->why, value);
        pipe_refuse(step);
    }
    kind = &effects[pipe_choose(step, &names, name, "unknown effect: ")];
    if (kind->carry == NULL) {
        do_trace(&wanted);
        return;
    }
    if (!pipe_read_object(value, &(struct pipe_shape){kind->what, fields, FIELDS, kind->required},
                          &wanted.object, &step->why)) {
        pipe_refuse(step);
    }
    ignored = wanted.object.given & ~(kind->required | kind->optional);
    for (; ignored != 0; ignored &= ignored - 1) {
        text_format(&step->why, "\"%s\" is ignored in %s", fields[__builtin_ctz(ignored)].name,
                    kind->what);
        pipe_warn(step, "ignored-member");
    }
    kind->carry(&wanted);
}

void pipe_take_response(struct pipe_step *step, const struct pipe_value *whole, struct fx *fx)
{
    struct pipe_object response;
    struct pipe_reader list;
    struct pipe_value item;

    if (!pipe_read_response(whole, &response, &step->why)) {
        pipe_refuse(step);
    }
    if (pipe_has(&response, PIPE_ERROR)) { /* a bug in the protocol, like a failed assertion */
        pipe_show_text(&step->why, pipe_get_text(&response, PIPE_ERROR));
        ensure_failed(step->why.at, pipe_only.guest.name, 0);
    }
    if (pipe_has(&response, PIPE_FAIL) || pipe_get_text(&response, PIPE_WHY).len > 0) {
        text_str(&step->why, "only the response to \"saw\" can report a violation; to fail a step, "
                             "use \"error\": ");
        pipe_show(&step->why, whole);
        pipe_refuse(step);
    }
    if (pipe_has(&response, PIPE_WAKE)) {
        int64_t wake = pipe_get_integer(&response, PIPE_WAKE);

        fx_wake(fx, wake < 0 ? 0 : (uint64_t)wake);
    }
    if (!pipe_has(&response, PIPE_DO)) {
        return;
    }
    pipe_open(&list, &response.values[PIPE_DO]);
    while (pipe_next_item(&list, &item)) {
        take_effect(step, fx, &item);
    }
    if (!pipe_is_whole(&list, "do", &step->why)) {
        pipe_refuse(step);
    }
}
