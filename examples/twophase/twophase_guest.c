#include "examples/twophase/twophase.h"
#include "sim/guest.h"

/* - two-phase commit as a guest: the scenario vocabulary with its help texts, and the functions
 * that implement it. docs/your-system/protocols.md explains the parts of a guest. */

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* The state of a run. It is zeroed at the start. */
struct world {
    uint64_t tags[TWOPHASE_MAX]; /* tag of the operation that began a transaction; 0: none */
    bool refused[TWOPHASE_MAX];
    uint8_t decided[TWOPHASE_MAX][TWOPHASE_NODES_MAX]; /* 0, TWOPHASE_COMMITTED or _ABORTED */
    uint32_t doubts[TWOPHASE_NODES_MAX];               /* number of transactions in doubt */
};

/* ---- the cluster line ---- */

enum {
    OPTION_NODES,
    OPTION_PATIENCE,
    OPTION_FORGET
};
static const struct guest_param options[] = {
    [OPTION_NODES] =
        {.name = "nodes",
         .kind = GUEST_NUMBER,
         .flags = GUEST_KEYED,
         .standard = "4",
         .help = "number of processes: the coordinator t1 and the participants t2, t3, ..."},
    [OPTION_PATIENCE] = {.name = "patience",
                         .kind = GUEST_TIME,
                         .flags = GUEST_KEYED,
                         .standard = "500ms",
                         .help = "timeout for votes and decisions"},
    [OPTION_FORGET] = {.name = "forget",
                       .kind = GUEST_CHOICE,
                       .flags = GUEST_KEYED | GUEST_PLANTED,
                       .words = "nothing|vote|decision",
                       .standard = "nothing",
                       .help = "a deliberate bug: the message that is sent before it is on disk"},
};

static bool server_name(const struct guest_value *values, uint32_t index, char name[32])
{
    struct text text;

    text_init(&text, name, 32);
    text_char(&text, 't');
    text_u64(&text, index + 1);
    return (int64_t)index < values[OPTION_NODES].number;
}

/* ---- messages: names and fields for traces and events ---- */

static size_t cut(void *state, bool from_dialer, struct span input, struct sim_record *record)
{
    static const char *const names[] = {"?", "PREPARE", "YES", "NO", "COMMIT", "ABORT", "QUERY"};

    (void)state;
    (void)from_dialer;
    if (input.len < TWOPHASE_MESSAGE_BYTES || input.at[0] >= COUNT(names)) {
        return 0;
    }
    *record = (struct sim_record){.name = names[input.at[0]],
                                  .key = (uint64_t)input.at[0] << 8 | input.at[1],
                                  .field_count = 1,
                                  .fields = {{"transaction", input.at[1]}},
                                  .essential = true};
    return TWOPHASE_MESSAGE_BYTES;
}
static const struct sim_codec codec = {.name = "twophase", .cut = cut};

static enum err build(struct guest_run *run, struct text *why)
{
    int64_t count = run->options[OPTION_NODES].number;

    if (count < 2 || count >= (int64_t)TWOPHASE_NODES_MAX) {
        text_str(why, "nodes must be 2 to 31");
        return ERR_RANGE;
    }
    sim_set_codec(run->sim, 0, &codec);
    for (uint32_t i = 0; i < (uint32_t)count; i++) {
        struct twophase_config config = {0};
        char name[32];

        config.id = (uint8_t)i;
        config.count = (uint8_t)count;
        config.forget = (uint8_t)run->options[OPTION_FORGET].number;
        config.patience_us = (uint64_t)run->options[OPTION_PATIENCE].number;
        server_name(run->options, i, name);
        sim_add(run->sim, name, &twophase_ops, span_make(&config, sizeof(config)));
    }
    return ERR_OK;
}

/* ---- tracking a run ---- */

enum {
    STATE_FREE,
    STATE_DOUBT
};
static const struct guest_state_kind states[] = {{"free", "#9dc3e0"}, {"in-doubt", "#f6a14b"}};
static const struct guest_check checks[] = {
    {"atomic", "all processes reach the same decision on a transaction"},
    {"willing", "a transaction is not committed if a participant has voted no"},
};

static void say(struct guest_run *run, uint32_t process, const char *what, uint64_t transaction)
{
    char buffer[80];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, what);
    text_str(&text, " transaction ");
    text_u64(&text, transaction);
    guest_say(run, GUEST_SAY_ROLE, process, span_make(text.at, text.len));
}

static void set_doubts(struct guest_run *run, uint32_t process, uint32_t doubts)
{
    struct world *world = run->state;

    world->doubts[process] = doubts;
    guest_set_state(run, process, doubts > 0 ? STATE_DOUBT : STATE_FREE);
}

static void trace_decided(struct guest_run *run, uint32_t process, uint64_t transaction,
                          bool commit)
{
    struct world *world = run->state;
    uint8_t mine = commit ? TWOPHASE_COMMITTED : TWOPHASE_ABORTED;

    say(run, process, commit ? "commits" : "aborts", transaction);
    guest_mark(run, process, span_text(commit ? "commits" : "aborts"));
    world->decided[transaction][process] = mine;
    for (uint32_t i = 0; i < TWOPHASE_NODES_MAX; i++) {
        if (world->decided[transaction][i] != 0 && world->decided[transaction][i] != mine) {
            guest_fail(
                run, "atomic",
                span_text("one process has committed the transaction, and another has aborted it"));
            return;
        }
    }
    if (commit && world->refused[transaction]) {
        guest_fail(run, "willing",
                   span_text("the transaction is committed, although a participant voted no"));
    }
    if (process == 0) { /* the coordinator has answered its client */
        guest_op_end(run, world->tags[transaction], commit ? GUEST_OP_OK : GUEST_OP_FAILED,
                     span_text(commit ? "committed" : "aborted"));
    } else if (world->doubts[process] > 0) {
        set_doubts(run, process, world->doubts[process] - 1);
    }
}

static void trace(struct guest_run *run, const struct sim_event *event)
{
    struct world *world = run->state;
    const struct effect *effect = event->effect;
    struct guest_op *op;

    switch ((enum twophase_trace)effect->id) {
    case TWOPHASE_TRACE_BEGUN:
        world->tags[effect->a] = effect->b;
        op = guest_op_find(run, effect->b);
        if (op != NULL) {
            op->a = effect->a + 1; /* for `about` */
        }
        say(run, event->process, "asks all participants to prepare", effect->a);
        return;
    case TWOPHASE_TRACE_VOTED:
        say(run, event->process, effect->b == 1 ? "votes yes to" : "refuses", effect->a);
        world->refused[effect->a] = world->refused[effect->a] || effect->b == 0;
        if (effect->b == 1) {
            set_doubts(run, event->process, world->doubts[event->process] + 1);
        }
        return;
    case TWOPHASE_TRACE_DECIDED:
        trace_decided(run, event->process, effect->a, effect->b == 1);
        return;
    case TWOPHASE_TRACE_BACK: /* its last decision may be in the file but never reported */
        set_doubts(run, event->process, (uint32_t)effect->a);
        return;
    }
}

/* When the coordinator crashes, the outcome of its clients' pending operations is unknown. */
static enum sim_verdict tap(struct guest_run *run, const struct sim_event *event)
{
    struct world *world = run->state;

    if (event->process == 0) {
        for (uint32_t i = 0; i < TWOPHASE_MAX; i++) {
            guest_op_end(run, world->tags[i], GUEST_OP_UNKNOWN,
                         span_text("the coordinator crashed"));
        }
    }
    return SIM_GO;
}

/* Does the event concern this operation? Used for patterns such as COMMIT(w1) and decided(w1). */
static bool about(struct guest_run *run, const struct sim_event *event, const struct guest_op *op)
{
    (void)run;
    if (event->record != NULL) {
        return event->record->fields[0].value + 1 == (int64_t)op->a;
    }
    return event->at == SIM_AT_TRACE && event->effect->a + 1 == op->a;
}

/* ---- scenario vocabulary ---- */

static void resolve_coordinator(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    (void)run;
    (void)index;
    guest_set_add(set, 0);
}

static void resolve_participant(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    index = index == 0 ? 1 : index;
    if (index < sim_count(run->sim)) {
        guest_set_add(set, index);
    }
}

static enum err verb_run(struct guest_run *run, const struct guest_call *call)
{
    if (call->process != 0 || !sim_is_up(run->sim, 0)) {
        return ERR_REFUSED;
    }
    sim_ask(run->sim, call->process, call->op->tag, call->values[0].text);
    return ERR_OK;
}

static enum err verb_refuse(struct guest_run *run, const struct guest_call *call)
{
    sim_ask(run->sim, call->process, 0, span_text("refuse"));
    return ERR_OK;
}

static enum guest_truth ask_decided(struct guest_run *run, const struct guest_value *values,
                                    struct guest_answer *answer)
{
    const struct world *world = run->state;
    uint8_t wanted = values[1].number == 0 ? TWOPHASE_COMMITTED : TWOPHASE_ABORTED;
    struct guest_set who = values[2].set;

    if (values[0].op == NULL || values[0].op->a == 0) {
        text_str(answer->why, "the transaction has not begun");
        return GUEST_NOT_YET;
    }
    if (!values[2].given) {
        guest_servers(run, &who);
    }
    for (uint32_t p = guest_set_next(&who, 0); p != SIM_NONE; p = guest_set_next(&who, p + 1)) {
        uint8_t decided = world->decided[values[0].op->a - 1][p];

        if (decided != wanted) {
            text_str(answer->why, sim_name(run->sim, p));
            text_str(answer->why, decided == 0 ? " has not decided" : " decided differently");
            return decided == 0 ? GUEST_NOT_YET : GUEST_VIOLATED;
        }
    }
    return guest_set_count(&who) > 0 ? GUEST_HOLDS : GUEST_NOT_YET;
}

static const struct guest_role roles[] = {
    {"coordinator", false, "t1, which decides", resolve_coordinator},
    {"participant", true, "t2, t3, ..., which vote", resolve_participant},
};
static const struct guest_param run_params[] = {{.name = "TEXT", .kind = GUEST_TEXT}};
static const struct guest_verb verbs[] = {
    {"run", GUEST_ON_SERVER, true, true, run_params, 1,
     "run the transaction {TEXT} on all processes", verb_run},
    {"refuse", GUEST_ON_SERVER, false, false, NULL, 0, "vote no on the next transaction",
     verb_refuse},
};
static const struct guest_param decided_params[] = {
    {.name = "OP", .kind = GUEST_OP},
    {.name = "HOW", .kind = GUEST_CHOICE, .words = "commit|abort"},
    {.name = "WHO", .kind = GUEST_ROLE, .flags = GUEST_OPTIONAL},
};
static const struct guest_condition conditions[] = {
    {"decided", decided_params, COUNT(decided_params), "{OP} has ended with {HOW}[ at {WHO}]",
     ask_decided},
};
static const struct guest_field fields[] = {{.name = "transaction", .at = 1, .bytes = 1}};
static const struct guest_record records[] = {{"PREPARE", fields, 1}, {"YES", fields, 1},
                                              {"NO", fields, 1},      {"COMMIT", fields, 1},
                                              {"ABORT", fields, 1},   {"QUERY", fields, 1}};
static const struct guest_trace_event trace_events[] = {
    {TWOPHASE_TRACE_BEGUN, "begun", "transaction", "tag", NULL, NULL},
    {TWOPHASE_TRACE_VOTED, "voted", "transaction", "yes", NULL, NULL},
    {TWOPHASE_TRACE_DECIDED, "decided", "transaction", "commit", NULL, NULL},
    {TWOPHASE_TRACE_BACK, "back", "doubts", NULL, NULL, NULL},
};

static const char *const worlds[] = {
    "cluster twophase nodes=[2..6] patience=[20ms..1s]",
    "every [20ms..400ms] until [calm] t1 run \"$n\"",
    "50% every [100ms..2s] until [calm] participant refuse",
    "within 10s expect all are free", /* no process stays in doubt forever */
    NULL,
};

/* ---- state inspection (`look`) ---- */

static void look(struct guest_run *run, uint32_t process, struct guest_look *to)
{
    static const char *const names[] = {"", "waits for votes", "voted yes, in doubt", "committed",
                                        "aborted"};

    for (uint32_t i = 0; i < TWOPHASE_MAX; i++) {
        enum twophase_state state = twophase_state_of(sim_self(run->sim, process), i);
        char buffer[16];
        struct text text;

        if (state != TWOPHASE_NONE) {
            text_init(&text, buffer, sizeof(buffer));
            text_u64(&text, i);
            guest_look_field(to, "transaction", span_make(text.at, text.len),
                             span_text(names[state]));
        }
    }
}

const struct guest twophase_guest = {
    .name = "twophase",
    .summary = "two-phase commit",
    GUEST_TABLE(option, options),
    GUEST_TABLE(role, roles),
    GUEST_TABLE(verb, verbs),
    GUEST_TABLE(condition, conditions),
    GUEST_TABLE(record, records),
    GUEST_TABLE(trace_event, trace_events),
    GUEST_TABLE(state, states),
    GUEST_TABLE(check, checks),
    .state_bytes = sizeof(struct world),
    .server_name = server_name,
    .build = build,
    .trace = trace,
    .tap_mask = 1u << SIM_AT_CRASH,
    .tap = tap,
    .about = about,
    .worlds = worlds,
    .look = look,
};
