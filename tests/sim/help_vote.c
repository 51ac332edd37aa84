#include "tests/sim/help_vote.h"

#include "sim/byzantine.h"
#include "sim/world/twin.h"

#include <check.h>
#include <stdio.h>

#define NODES_MAX 7u

enum type {
    PROPOSE,
    VOTE,
    PING,
    HELLO
};
struct config {
    const struct sim *sim; /* only for `vote_heard` */
    uint32_t index, nodes, quorum;
};
struct node {
    struct config config;
    bool voted, decided;
    uint8_t proposal;
    uint64_t propose_us;
    uint8_t voters[256]; /* by value */
};
struct checks {
    bool any;
    uint64_t value;
};

char vote_heard[4096];

static const struct guest_field round_field[] = {{.name = "round", .at = 1, .bytes = 1}};
static const struct guest_record records[] = {{"PROPOSE", round_field, 1},
                                              {"VOTE", round_field, 1},
                                              {"PING", round_field, 1},
                                              {"HELLO", NULL, 0}};

/* ---- the process ---- */

static void hear(const struct node *node, const char *what, const char *detail)
{
    const struct sim *sim = node->config.sim;
    size_t len = strlen(vote_heard);

    snprintf(vote_heard + len, sizeof(vote_heard) - len, "%s:%s%s ",
             sim_name(sim, sim_stepping(sim)), what, detail);
}

static void post_all(const struct node *node, struct fx *fx, const uint8_t message[3])
{
    for (uint32_t to = 0; to < node->config.nodes; to++) {
        fx_post(fx, to, span_make(message, 3));
    }
}

static void take_post(struct node *node, const struct input *in, struct fx *fx)
{
    const uint8_t *message = in->post.span.at;
    char detail[32];

    ck_assert_uint_lt(in->post.from, node->config.nodes);
    if (message[0] == PROPOSE && in->post.from == 0 && !node->voted) {
        node->voted = true;
        post_all(node, fx, (const uint8_t[]){VOTE, 0, message[2]});
    } else if (message[0] == VOTE && !node->decided) {
        node->voters[message[2]] |= (uint8_t)(1u << in->post.from);
        node->decided = __builtin_popcount(node->voters[message[2]]) >= (int)node->config.quorum;
        if (node->decided) {
            fx_trace(fx, 1, message[2], 0, 0, span_text(""));
        }
    } else if (message[0] == PING || message[0] == HELLO) {
        snprintf(detail, sizeof(detail), "%u<n%u", message[1], in->post.from + 1);
        hear(node, records[message[0]].name, detail);
    }
}

static void take_ask(struct node *node, const struct input *in, struct fx *fx)
{
    const uint8_t *ask = in->ask.span.at;

    if (ask[0] == 'p') {
        post_all(node, fx, (const uint8_t[]){PING, ask[1], 0});
        post_all(node, fx, (const uint8_t[]){HELLO, ask[1], 0});
    } else if (ask[0] == 'c') {
        fx_dial(fx, (uint32_t)in->ask.tag, span_text("n1:7"));
    } else {
        fx_replace(fx, DIR_DATA, span_text("saved"), span_text("x"), 0);
    }
    fx_answer(fx, in->ask.tag, span_text(""));
}

static void step(void *self, const struct input *in, struct fx *fx)
{
    struct node *node = self;
    char detail[8];

    if (in->kind == IN_BOOT) {
        snprintf(detail, sizeof(detail), "%u", in->boot.count);
        hear(node, "files=", detail);
        fx_listen(fx, 1, span_text(":7"));
        node->proposal = (uint8_t)in->boot.seed;
        node->propose_us = node->config.index == 0 ? in->mono_us + 1000 : WAKE_NEVER;
    } else if (in->kind == IN_WAKE) {
        node->propose_us = WAKE_NEVER;
        post_all(node, fx, (const uint8_t[]){PROPOSE, 0, node->proposal});
    } else if (in->kind == IN_POST) {
        take_post(node, in, fx);
    } else if (in->kind == IN_ASK) {
        take_ask(node, in, fx);
    } else if (in->kind == IN_OPENED && in->opened.listener != 0) {
        snprintf(detail, sizeof(detail), "%.3s", (const char *)in->opened.peer.at);
        hear(node, "call<", detail);
    }
    fx_wake(fx, node->propose_us);
}

static void *make(struct mem *mem, struct span config)
{
    struct node *node = mem_get_zero(mem, sizeof(*node));

    memcpy(&node->config, config.at, sizeof(node->config));
    return node;
}

/* ---- the guest ---- */

static size_t cut(void *state, bool from_dialer, struct span input, struct sim_record *record)
{
    (void)state;
    (void)from_dialer;
    *record = (struct sim_record){.name = records[input.at[0]].name, .key = input.at[0]};
    if (input.at[0] == VOTE) { /* the round of the other records is found by its position */
        record->fields[0].name = "round";
        record->fields[0].value = input.at[1];
        record->field_count = 1;
    }
    return input.len;
}

static bool server_name(const struct guest_value *options, uint32_t index, char name[32])
{
    snprintf(name, 32, "n%u", index + 1);
    return index < options[0].number && index < NODES_MAX;
}

static enum err build(struct guest_run *run, struct text *why)
{
    static const struct process_ops ops = {.name = "vote", .make = make, .step = step};
    static const struct sim_codec codec = {.name = "vote", .cut = cut};
    char name[32];

    (void)why;
    vote_heard[0] = 0;
    sim_set_codec(run->sim, 0, &codec);
    for (uint32_t i = 0; server_name(run->options, i, name); i++) {
        const struct config config = {run->sim, i, (uint32_t)run->options[0].number,
                                      (uint32_t)run->options[1].number};

        sim_add(run->sim, name, &ops, span_make(&config, sizeof(config)));
        (void)sim_file_put(run->sim, i, DIR_DATA, span_text("first"), span_text("x"));
    }
    return ERR_OK;
}

static void expect_node(const struct guest_run *run, uint32_t process)
{
    ck_assert(process == SIM_NONE || process < run->options[0].number);
    ck_assert_uint_eq(sim_count(run->sim), (uint32_t)run->options[0].number);
}

static void trace(struct guest_run *run, const struct sim_event *event)
{
    struct checks *checks = run->state;

    expect_node(run, event->process);
    if (guest_lies(run, event->process)) {
        return;
    }
    if (checks->any && checks->value != event->effect->a) {
        guest_fail(run, "agreement", span_text("two nodes decided different values"));
    }
    *checks = (struct checks){true, event->effect->a};
}

static enum sim_verdict tap(struct guest_run *run, const struct sim_event *event)
{
    expect_node(run, event->process);
    expect_node(run, event->peer);
    if (event->at == SIM_AT_ANSWER) {
        guest_op_end(run, event->effect->tag, GUEST_OP_OK, span_text(""));
    }
    return SIM_GO;
}

static void fault(struct guest_run *run, uint32_t process, const char *word)
{
    (void)word;
    expect_node(run, process);
}

static enum err ask(struct guest_run *run, const struct guest_call *call)
{
    const uint8_t request[] = {call->words.at[0],
                               (uint8_t)(call->op->verb == 0 ? call->values[0].number : 0)};

    expect_node(run, call->process);
    sim_ask(run->sim, call->process, call->op->tag, span_make(request, sizeof(request)));
    return ERR_OK;
}

static enum guest_truth running(struct guest_run *run, const struct guest_value *values,
                                struct guest_answer *answer)
{
    const struct guest_set *set = &values[0].set;

    (void)answer;
    for (uint32_t p = guest_set_next(set, 0); p != SIM_NONE; p = guest_set_next(set, p + 1)) {
        expect_node(run, p);
        if (!sim_is_up(run->sim, p)) {
            return GUEST_NOT_YET;
        }
    }
    return GUEST_HOLDS;
}

static enum guest_truth decided(struct guest_run *run, const struct guest_value *values,
                                struct guest_answer *answer)
{
    (void)values;
    (void)answer;
    return ((const struct checks *)run->state)->any ? GUEST_HOLDS : GUEST_NOT_YET;
}

static uint32_t tolerates(const struct guest_value *options, uint32_t servers)
{
    (void)options;
    return (servers - 1) / 3;
}

static const struct guest_param options[] = {
    {.name = "nodes", .kind = GUEST_NUMBER, .flags = GUEST_KEYED, .standard = "4"},
    {.name = "quorum", .kind = GUEST_NUMBER, .flags = GUEST_KEYED, .standard = "3"}};
static const struct guest_param round_param = {.name = "ROUND", .kind = GUEST_NUMBER};
static const struct guest_param role_param = {.name = "WHO", .kind = GUEST_ROLE};
static const struct guest_verb verbs[] = {
    {"ping", GUEST_ON_SERVER, true, false, &round_param, 1, "ping", ask},
    {"call", GUEST_ON_SERVER, true, false, NULL, 0, "call", ask},
    {"save", GUEST_ON_SERVER, true, false, NULL, 0, "save", ask}};
static const struct guest_condition conditions[] = {
    {"running", &role_param, 1, "up", running},
    {"decided", NULL, 0, "a node has decided", decided}};
static const struct guest_trace_event trace_events[] = {
    {.kind = 1, .name = "decided", .a = "value"}};
static const struct guest_check checks[] = {{"agreement", "Honest nodes decide the same value."}};
static const char *const worlds[] = {"cluster vote memory=1", "run [100ms..200ms]", NULL};
static const struct guest_byzantine byzantine = {.tolerates = tolerates, .round = "round"};

const struct guest vote_guest = {
    .name = "vote",
    GUEST_TABLE(option, options),
    GUEST_TABLE(verb, verbs),
    GUEST_TABLE(condition, conditions),
    GUEST_TABLE(record, records),
    GUEST_TABLE(trace_event, trace_events),
    GUEST_TABLE(check, checks),
    .state_bytes = sizeof(struct checks),
    .server_name = server_name,
    .build = build,
    .trace = trace,
    .tap_mask = UINT32_MAX,
    .tap = tap,
    .fault = fault,
    .worlds = worlds,
    .byzantine = &byzantine,
};
