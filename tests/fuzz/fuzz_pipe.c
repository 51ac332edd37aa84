/* Fuzzes what a guest program sends over the pipe. The first byte selects the parser:
 *
 *   J      a response as a JSON line. If it is accepted, so must the same response in a frame be,
 *          with the same effects.
 *   B      a response in a frame.
 *          Both kinds of response are also read as responses to `test` and `look`.
 *   other  the description. It must be rejected with a reason, or produce tables that the scenario
 *          parser can use. */
#include "base/hash.h"
#include "sim/pipe/pipe_in.h"
#include "sim/runner/runner.h"
#include "sim/scenario/scenario.h"
#include "tests/fuzz/fuzz.h"

/* ---- descriptions ---- */

static void expect_params(const struct guest_param *params, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        ENSURE(params[i].name != NULL);
        ENSURE(params[i].kind != GUEST_CHOICE || params[i].words != NULL);
    }
}

static bool server_name(const struct guest_value *values, uint32_t index, char name[32])
{
    const char text[] = {'l', (char)('1' + index), 0};

    memcpy(name, text, sizeof(text));
    return (int64_t)index < values[0].number && index < 9;
}

static void fuzz_description(struct span line)
{
    static const char lines[] = "cluster lease nodes=3\nat 1s l1 take\nwithin 1s expect l1 is up\n";
    const struct guest *const guests[] = {&pipe_only.guest};
    struct scenario *scenario = NULL;
    char why[200];
    struct text text;

    text_init(&text, why, sizeof(why));
    if (pipe_describe(line, &text)) {
        expect_params(pipe_only.guest.options, pipe_only.guest.option_count);
        for (uint32_t i = 0; i < pipe_only.guest.verb_count; i++) {
            expect_params(pipe_only.guest.verbs[i].params, pipe_only.guest.verbs[i].param_count);
        }
        pipe_only.guest.server_name = server_name;
        (void)scenario_parse("fuzz", span_text(lines), guests, 1, &scenario);
        scenario_drop(scenario);
    } else {
        ENSURE(text.len > 0);
    }
}

/* ---- responses ---- */

static struct {
    struct guest_run *run;
    const struct pipe_value *response;
    bool queried, taken;
    uint64_t hash; /* of the effects */
} trial;

static void expect_utf8(struct span text)
{
    for (size_t at = 0, size; at < text.len; at += size) {
        size = text_utf8_size(span_make(text.at + at, text.len - at));
        ENSURE(size > 0);
    }
}

static void *make(struct mem *mem, struct span config)
{
    (void)config;
    return mem_get(mem, 1);
}

static void expect_field(struct guest_look *look, const char *group, struct span name,
                         struct span value)
{
    (void)look;
    ENSURE(name.len > 0);
    expect_utf8(span_text(group));
    expect_utf8(name);
    expect_utf8(value);
}

/* A response is rejected exactly if there is a reason. */
static void read_as_queries(void)
{
    char buffer[PIPE_WHY_MAX];
    char reason_room[20];
    struct text why;
    struct text reason;
    struct guest_answer answer = {.process = SIM_NONE, .why = &reason};
    bool holds = false;
    bool valid;

    text_init(&why, buffer, sizeof(buffer));
    text_init(&reason, reason_room, sizeof(reason_room));
    valid = pipe_read_test(trial.run, trial.response, &holds, &answer, &why);
    ENSURE(valid == (why.len == 0));
    ENSURE(valid || !holds);
    ENSURE(answer.process == SIM_NONE || answer.process < pipe_nodes(trial.run));
    expect_utf8(span_make(reason.at, reason.len));
    expect_utf8(span_make(why.at, why.len));

    text_init(&why, buffer, sizeof(buffer));
    valid = pipe_read_look(trial.response, expect_field, NULL, &why);
    ENSURE(valid == (why.len == 0));
    expect_utf8(span_make(why.at, why.len));

    for (uint32_t packet = 0; packet < 2; packet++) {
        struct span content = {0};

        text_init(&why, buffer, sizeof(buffer));
        valid = pipe_read_resigned(trial.response, packet == 1, &content, &why);
        ENSURE(valid == (why.len == 0));
        ENSURE(packet == 1 || content.len == 0 || pipe_is_json(content));
        expect_utf8(span_make(why.at, why.len));
    }
}

/* The effects are examined, but not carried out. */
static void step(void *self, const struct input *in, struct fx *fx)
{
    struct pipe_step taking = {.run = trial.run};
    char buffer[PIPE_WHY_MAX];

    (void)self;
    (void)in;
    text_init(&taking.why, buffer, sizeof(buffer));
    read_as_queries();
    trial.queried = true;
    pipe_take_response(&taking, trial.response, fx);
    trial.hash = fx->wake_us;
    for (uint32_t i = 0; i < fx->count; i++) {
        const struct effect *effect = &fx->list[i];
        const uint64_t numbers[] = {effect->kind, effect->id, effect->a, effect->b, effect->c};
        struct sim_record record;

        trial.hash = hash_bytes(span_make(numbers, sizeof(numbers)), trial.hash);
        trial.hash = hash_bytes(effect->bytes, hash_bytes(effect->name, trial.hash));
        expect_utf8(effect->name);
        if (effect->kind == FX_TRACE || effect->kind == FX_ANSWER || effect->kind == FX_HALT) {
            expect_utf8(effect->bytes);
        } else if (effect->kind == FX_POST) {
            ENSURE(pipe_codec.cut(NULL, true, effect->bytes, &record) == effect->bytes.len);
        }
    }
    fx_clear(fx);
    trial.taken = true;
}

/* The last process stands for a client. */
static bool process_name(const struct guest_value *values, uint32_t index, char name[32])
{
    (void)values;
    memcpy(name, index == 0 ? "n1" : index == 1 ? "n2" : "c1", 3);
    return index < 3;
}

static enum err build(struct guest_run *run, struct text *why)
{
    static const struct process_ops ops = {.name = "trial", .make = make, .step = step};
    char name[32];

    (void)why;
    trial.run = run;
    for (uint32_t i = 0; process_name(NULL, i, name); i++) {
        sim_add(run->sim, name, &ops, span_text(""));
    }
    return ERR_OK;
}

static bool waits(const struct guest_run *run, uint32_t process)
{
    (void)run;
    return process > 0;
}

/* True if the response is accepted. The world catches failed assertions, so they are checked. */
static bool take(const struct scenario *scenario, const struct pipe_value *response)
{
    struct run *run = run_make(scenario);
    struct run_report report;
    struct pipe_value error;

    trial.response = response;
    trial.queried = false;
    trial.taken = false;
    run_play(run, &(struct run_options){0}, &report);
    ENSURE(trial.queried);
    ENSURE(trial.taken != report.found);
    if (report.found) {
        ENSURE(sim_is_misuse(&report.finding) ||
               (pipe_peek(response, "error", &error) && !pipe_is_null(&error)));
        expect_utf8(span_text(report.finding.why));
    }
    run_drop(run);
    return trial.taken;
}

static void convert_leaf(struct pipe_writer *writer, struct span name,
                         const struct pipe_value *value)
{
    bool in_effect = writer->depth == 3;
    struct span decoded;
    int64_t number;

    if (in_effect && span_is(name, "message")) {
        pipe_write_json(writer, pipe_raw(value));
    } else if (value->kind == PIPE_IS_NUMBER && pipe_decode_number(value, &number)) {
        pipe_write_number(writer, number);
    } else if (value->kind == PIPE_IS_STRING && in_effect && span_is(name, "bytes") &&
               pipe_decode_bytes(value, &decoded)) {
        pipe_write_bytes(writer, decoded);
    } else if (value->kind == PIPE_IS_STRING && pipe_decode_text(value, &decoded)) {
        pipe_write_text(writer, decoded);
    } else {
        pipe_write_json(writer, pipe_raw(value));
    }
}

/* Write a line in the binary framing; false if a name is too long for it. */
static bool convert(struct pipe_writer *writer, const struct pipe_value *line)
{
    struct pipe_reader open[PIPE_DEPTH_MAX];

    pipe_open(&open[0], line);
    pipe_write_open(writer, false);
    while (writer->depth > 0) {
        struct pipe_reader *reader = &open[writer->depth - 1];
        bool list = writer->open[writer->depth - 1].list;
        struct span name = {0};
        struct pipe_value value;

        if (!(list ? pipe_next_item(reader, &value) : pipe_next_member(reader, &name, &value))) {
            pipe_write_close(writer);
            continue;
        }
        if (name.len > PIPE_NAME_MAX) {
            return false;
        }
        if (!list) {
            pipe_write_name(writer, name);
        }
        if ((value.kind == PIPE_IS_LIST || value.kind == PIPE_IS_MAP) &&
            writer->depth < PIPE_DEPTH_MAX && !span_is(name, "message")) {
            pipe_open(&open[writer->depth], &value);
            pipe_write_open(writer, value.kind == PIPE_IS_LIST);
        } else {
            convert_leaf(writer, name, &value);
        }
    }
    return true;
}

static bool take_first(const struct scenario *scenario, struct span values)
{
    struct pipe_reader reader;
    struct pipe_value response;

    pipe_open(&reader, &(struct pipe_value){.kind = PIPE_IS_LIST, .binary = true, .text = values});
    return pipe_next_item(&reader, &response) && take(scenario, &response);
}

static void fuzz_line(const struct scenario *scenario, struct span text)
{
    const struct pipe_value line = {.kind = PIPE_IS_LINE, .text = text};
    struct pipe_writer writer = {.binary = true};

    bytes_init(&writer.out, &pipe_only.heap.mem);
    if (take(scenario, &line) && convert(&writer, &line)) {
        uint64_t hash = trial.hash;

        ENSURE(take_first(scenario, bytes_span(&writer.out)));
        ENSURE(trial.hash == hash);
    }
    bytes_drop(&writer.out);
}

static void fuzz_response(bool binary, struct span output)
{
    static const char about[] =
        "{\"guest\":\"g\",\"processes\":\"n\",\"messages\":{\"P\":[\"term\"]},\"traces\":{\"t\":"
        "[\"a\"]},\"states\":[\"s\"],\"probes\":[\"p\"],\"service\":{\"kind\":\"log\"}}";
    const struct guest *const guests[] = {&pipe_only.guest};
    struct scenario *scenario = NULL;
    const char *wrong = NULL;
    struct sim_record record;
    char buffer[200];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    ENSURE(pipe_describe(span_text(about), &why));
    pipe_only.guest.server_name = process_name;
    pipe_only.guest.build = build;
    pipe_only.guest.waits = waits;
    ENSURE(scenario_parse("fuzz", span_text("cluster g nodes=2\nrun 1ms\n"), guests, 1,
                          &scenario) == ERR_OK);
    (void)pipe_codec.cut(NULL, true, output, &record); /* as a corrupt datagram */
    if (binary) {
        ENSURE(pipe_frame_size(output, &wrong) <= output.len);
        /* Without the length, so that more mutations reach the effects. */
        (void)take_first(scenario,
                         output.len < 4 ? output : span_make(output.at + 4, output.len - 4));
    } else {
        fuzz_line(scenario, output);
    }
    scenario_drop(scenario);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    memset(&pipe_only, 0, sizeof(pipe_only));
    mem_heap_init(&pipe_only.heap, UINT64_MAX);
    bump_init(&pipe_only.bump);
    bump_init(&pipe_only.decoded);
    bytes_init(&pipe_only.values, &pipe_only.heap.mem);
    if (size > 0 && (data[0] == 'J' || data[0] == 'B')) {
        fuzz_response(data[0] == 'B', span_make(data + 1, size - 1));
    } else {
        fuzz_description(span_make(data, size));
    }
    bytes_drop(&pipe_only.values);
    bump_drop(&pipe_only.bump);
    bump_drop(&pipe_only.decoded);
    return 0;
}
