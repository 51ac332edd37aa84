/* conform_guest.c - describes the conformance guest, and reports what the pipe reports for the
 * other languages: trace events, outcomes and states. */
#include "conform.h"

#include "sim/main.h"
#include "sim/service.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

struct world {
    int64_t starts, crashes;
};

/* ---- the cluster ---- */

enum {
    OPTION_NODES,
    OPTION_CRASHES,
    OPTION_BUG
};
static const struct guest_param options[] = {
    {"nodes", GUEST_NUMBER, GUEST_KEYED, NULL, "3", NULL},
    {"crashes", GUEST_NUMBER, GUEST_KEYED, NULL, "100", NULL},
    {"bug", GUEST_CHOICE, GUEST_KEYED | GUEST_PLANTED, "none|stale", "none", NULL},
};

static bool server_name(const struct guest_value *values, uint32_t index, char name[32])
{
    struct text text;

    text_init(&text, name, 32);
    text_format(&text, "n%u", index + 1);
    return (int64_t)index < values[OPTION_NODES].number;
}

static const struct guest_field note_fields[] = {{.name = "number"}};
static const struct guest_field blob_fields[] = {{.name = "term"}};
static const struct guest_record records[] = {{"NOTE", note_fields, 1}, {"BLOB", blob_fields, 1}};

static size_t cut(void *state, bool from_dialer, struct span input, struct sim_record *record)
{
    const struct guest_record *kind = &records[input.at[0] == CONFORM_BLOB];

    (void)state;
    (void)from_dialer;
    *record = (struct sim_record){
        .name = kind->name,
        .key = input.at[0],
        .field_count = 1,
        .fields = {{kind->fields[0].name, (int64_t)peek_u64(input.at + 1)}},
        .essential = true,
    };
    return input.len;
}
static const struct sim_codec codec = {.name = "conform", .cut = cut};

static enum err build(struct guest_run *run, struct text *why)
{
    struct conform_config config = {.stale = (uint32_t)run->options[OPTION_BUG].number};
    char name[32];

    (void)why;
    sim_set_codec(run->sim, 0, &codec);
    for (; server_name(run->options, config.index, name); config.index++) {
        sim_add(run->sim, name, &conform_ops, span_make(&config, sizeof(config)));
    }
    return ERR_OK;
}

/* ---- verbs ---- */

static enum err run_verb(struct guest_run *run, const struct guest_call *call)
{
    struct conform_command command = {.verb = (enum conform_verb)call->op->verb,
                                      .count = run->guest->verbs[call->op->verb].param_count};
    struct text text;

    if (!sim_is_up(run->sim, call->process)) {
        return ERR_REFUSED;
    }
    for (uint32_t i = 0; i < command.count; i++) {
        command.numbers[i] = call->values[i].number;
        text_init(&text, command.texts[i], sizeof(command.texts[i]));
        text_span(&text, call->values[i].text);
    }
    sim_ask(run->sim, call->process, call->op->tag, span_make(&command, sizeof(command)));
    return ERR_OK;
}

#define PARAM(text, type)     {.name = #text, .kind = GUEST_##type}
#define CHOICE(text, choices) {.name = #text, .kind = GUEST_CHOICE, .words = (choices)}
#define FOLDER      {"folder", GUEST_CHOICE, GUEST_OPTIONAL, "data|log|conf", "data", NULL}
#define PARAMS(...) ((const struct guest_param[]){__VA_ARGS__})
#define VERB(text, ...)                                                                   \
    {#text, GUEST_ON_SERVER, true, true, PARAMS(__VA_ARGS__), COUNT(PARAMS(__VA_ARGS__)), \
     #text, run_verb}
#define BARE_VERB(text) {#text, GUEST_ON_SERVER, true, true, NULL, 0, #text, run_verb}
#define EXTENT          PARAM(offset, NUMBER), PARAM(size, NUMBER)

static const struct guest_verb verbs[] = {
    [VERB_FREPLACE] = VERB(freplace, PARAM(file, WORD), PARAM(size, NUMBER), FOLDER),
    [VERB_FAPPEND] = VERB(fappend, PARAM(file, WORD), EXTENT, FOLDER),
    [VERB_FSCRIBBLE] = VERB(fscribble, PARAM(file, WORD), EXTENT, FOLDER),
    [VERB_FSYNC] = VERB(fsync, PARAM(file, WORD), FOLDER),
    [VERB_FTRUNCATE] = VERB(ftruncate, PARAM(file, WORD), PARAM(size, NUMBER), FOLDER),
    [VERB_FRENAME] = VERB(frename, PARAM(file, WORD), PARAM(to, WORD), FOLDER),
    [VERB_FREMOVE] = VERB(fremove, PARAM(file, WORD), FOLDER),
    [VERB_FREAD] = VERB(fread, PARAM(file, WORD), EXTENT, FOLDER),
    [VERB_NOTE] = VERB(note, PARAM(to, WORD), PARAM(number, NUMBER), PARAM(text, TEXT)),
    [VERB_BLOB] = VERB(blob, PARAM(to, WORD), PARAM(term, NUMBER), PARAM(size, NUMBER)),
    [VERB_LISTEN] = VERB(listen, PARAM(address, WORD)),
    [VERB_DIAL] = VERB(dial, PARAM(address, WORD), PARAM(limit, TIME)),
    [VERB_STREAM] = VERB(stream, PARAM(size, NUMBER)),
    [VERB_THROTTLE] = VERB(throttle, CHOICE(how, "stop|go")),
    [VERB_DRAIN] = BARE_VERB(drain),
    [VERB_HANGUP] = VERB(hangup, CHOICE(how, "orderly|reset")),
    [VERB_SLEEP] = VERB(sleep, PARAM(time, TIME)),
    [VERB_QUIT] = VERB(quit, PARAM(code, NUMBER), PARAM(why, TEXT)),
    [VERB_ASSIGN] = VERB(assign, PARAM(number, NUMBER)),
    [VERB_ECHO] = VERB(echo, CHOICE(fate, "ok|failed|unknown"), PARAM(text, TEXT)),
    [VERB_ROLL] = VERB(roll, PARAM(count, NUMBER)),
    [VERB_DICE] = BARE_VERB(dice),
    [VERB_EXPLODE] = VERB(explode, CHOICE(where, "own")),
};

/* ---- trace events and checks ---- */

static const struct guest_state_kind states[] = {{"zero", "#9dc3e0"}, {"set", "#f6a14b"}};
static const struct guest_check checks[] = {
    {"harmless", "no process is assigned 666"},
    {"few-crashes", "the crashes do not exceed the option crashes"},
};

/* In the order of enum conform_trace. */
static const struct guest_trace_event trace_events[] = {
    {TRACE_FILE, "file", "folder", "size", "sum", NULL},
    {TRACE_REPLACED, "replaced", NULL, NULL, NULL, NULL},
    {TRACE_UNCLAIMED, "unclaimed", NULL, NULL, NULL, NULL},
    {TRACE_NOTED, "noted", "number", NULL, NULL, NULL},
    {TRACE_UNPACKED, "unpacked", "term", "size", "sum", NULL},
    {TRACE_LISTENING, "listening", NULL, NULL, NULL, NULL},
    {TRACE_OPENED, "opened", "accepted", NULL, NULL, NULL},
    {TRACE_RECEIVED, "received", "size", "sum", NULL, NULL},
    {TRACE_DRAINED, "drained", NULL, NULL, NULL, NULL},
    {TRACE_CLOSED, "closed", NULL, NULL, NULL, NULL},
    {TRACE_WOKE, "woke", "late", NULL, NULL, NULL},
    {TRACE_ASSIGNED, "assigned", "number", NULL, NULL, NULL},
};

static void say_event(struct guest_run *run, const struct sim_event *event)
{
    const struct effect *effect = event->effect;
    const struct guest_trace_event *kind = &trace_events[effect->id - TRACE_FILE];
    const char *names[] = {kind->a, kind->b, kind->c};
    const uint64_t numbers[] = {effect->a, effect->b, effect->c};
    char buffer[200];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, kind->name);
    for (uint32_t i = 0; i < COUNT(names) && names[i] != NULL; i++) {
        text_format(&text, " %s=%lld", names[i], (long long)numbers[i]);
    }
    if (effect->bytes.len > 0) {
        text_str(&text, ": ");
        text_span(&text, effect->bytes);
    }
    guest_say(run, GUEST_SAY_ROLE, event->process, span_text(buffer));
}

static void trace(struct guest_run *run, const struct sim_event *event)
{
    const struct effect *effect = event->effect;
    char buffer[100];
    struct text why;

    if (effect->id == TRACE_REQUEST) {
        run->reached[0]++;
        return;
    }
    if (effect->id == TRACE_ASSIGNED) {
        guest_set_state(run, event->process, effect->a != 0);
    }
    say_event(run, event);
    if (effect->id == TRACE_ASSIGNED && effect->a == 666) {
        text_init(&why, buffer, sizeof(buffer));
        text_format(&why, "%s was assigned 666 %.*s at %llu µs", sim_name(run->sim, event->process),
                    (int)effect->bytes.len, (const char *)effect->bytes.at,
                    (unsigned long long)event->now_us);
        guest_fail(run, "harmless", span_text(buffer));
    }
}

static enum sim_verdict tap(struct guest_run *run, const struct sim_event *event)
{
    struct world *world = run->state;

    if (event->at == SIM_AT_ANSWER) {
        struct span bytes = event->effect->bytes;

        guest_op_end(run, event->effect->tag, (enum guest_fate)bytes.at[0],
                     span_make(bytes.at + 1, bytes.len - 1));
    } else if (event->at == SIM_AT_START) {
        world->starts++;
    } else {
        world->crashes++;
        guest_ops_lost(run, event->process, span_text("the process crashed"));
    }
    return SIM_GO;
}

static void finish(struct guest_run *run)
{
    const struct world *world = run->state;
    char buffer[100];
    struct text why;

    if (world->crashes > run->options[OPTION_CRASHES].number) {
        text_init(&why, buffer, sizeof(buffer));
        text_format(&why, "%lld starts and %lld crashes", (long long)world->starts,
                    (long long)world->crashes);
        guest_fail(run, "few-crashes", span_text(buffer));
    }
}

/* ---- questions about the state ---- */

static void resolve_setter(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    (void)index;
    for (uint32_t p = 0; p < run->options[OPTION_NODES].number; p++) {
        if (guest_state(run, p) == 1) {
            guest_set_add(set, p);
        }
    }
}
static const struct guest_role roles[] = {
    {"setter", false, "the processes whose value is not 0", resolve_setter}};

static enum guest_truth ask_equal(struct guest_run *run, const struct guest_value *values,
                                  struct guest_answer *answer)
{
    for (uint32_t p = 0; p < run->options[OPTION_NODES].number; p++) {
        const struct conform_node *node = sim_is_up(run->sim, p) ? sim_self(run->sim, p) : NULL;

        if (node != NULL && node->value != values[0].number) {
            text_format(answer->why, "%s has %lld", sim_name(run->sim, p), (long long)node->value);
            return GUEST_NOT_YET;
        }
        answer->process = node != NULL ? p : answer->process;
    }
    return GUEST_HOLDS;
}
static const struct guest_condition conditions[] = {{"equal", PARAMS(PARAM(number, NUMBER)), 1,
                                                     "every running process has the value {number}",
                                                     ask_equal}};

static void look(struct guest_run *run, uint32_t process, struct guest_look *fields)
{
    const struct conform_node *node = sim_self(run->sim, process);
    char buffer[24];
    struct text value;

    text_init(&value, buffer, sizeof(buffer));
    text_i64(&value, node->value);
    guest_look_field(fields, "node", span_text("value"), span_text(buffer));
    guest_look_field(fields, "node", span_text("text"), span_text(node->text));
}

static const char *probe(uint32_t index, struct text *name)
{
    text_str(name, index == 0 ? "request" : "never reached");
    return NULL;
}

static const char *const buggify_sites[] = {"rare", "unused"};
static const struct service service = {.kind = CONFORM_SERVICE}; /* run.py defines it */

static const struct guest conform_guest = {
    .name = "conform",
    .summary = "exercises every operation of an SDK",
    GUEST_TABLE(option, options),
    GUEST_TABLE(role, roles),
    GUEST_TABLE(verb, verbs),
    GUEST_TABLE(condition, conditions),
    GUEST_TABLE(record, records),
    GUEST_TABLE(trace_event, trace_events),
    GUEST_TABLE(state, states),
    GUEST_TABLE(check, checks),
    GUEST_TABLE(buggify_site, buggify_sites),
    .state_bytes = sizeof(struct world),
    .server_name = server_name,
    .build = build,
    .trace = trace,
    .tap_mask = 1u << SIM_AT_START | 1u << SIM_AT_CRASH | 1u << SIM_AT_HALT | 1u << SIM_AT_ANSWER,
    .tap = tap,
    .probe_count = 2,
    .probe = probe,
    .finish = finish,
    .look = look,
    .service = &service,
};

SIM_GUESTS(&conform_guest);
