/* A guest that gives every fault something to hit, like beat_guest.py. Every 50 ms, a process
 * allocates, writes files, and sends a datagram and a stream segment. It ignores disk errors. */
#include "sim/byzantine.h"
#include "sim/main.h"

#define NODES   3u
#define BEAT_US 50000u
#define DIALED  1u

struct node {
    struct mem *mem;
    uint32_t peer;
    bool dialed, open;
    uint8_t round;
    uint64_t due_us, size;
};

static void *make(struct mem *mem, struct span config)
{
    struct node *node = mem_get_zero(mem, sizeof(*node));

    if (node != NULL) {
        *node = (struct node){.mem = mem, .peer = config.at[0] == 1 ? 0 : 1};
    }
    return node;
}

static void beat(struct node *node, struct fx *fx)
{
    const uint8_t message[] = {++node->round, 2, 7, 8, 'o', 'l', 'd'};
    uint8_t *record = mem_get_zero(node->mem, 600);

    if (record == NULL) {
        fx_halt(fx, 1, span_text("out of memory"));
        return;
    }
    memset(record, node->round, 600);
    fx_append_lent(fx, DIR_DATA, span_text("log.1"), node->size, span_make(record, 600), 0);
    node->size += 600;
    fx_sync(fx, DIR_DATA, span_text("log.1"), 2);
    fx_replace(fx, DIR_LOG, span_text("round"), span_make(message, 1), 0);
    fx_read(fx, DIR_LOG, span_text("round"), 0, 1, 1);
    if (!guest_buggify("skip")) {
        fx_post(fx, node->peer, span_make(message, sizeof(message)));
    }
    if (node->open) {
        fx_send(fx, DIALED, span_make(message, sizeof(message)));
    } else if (!node->dialed) {
        fx_dial(fx, DIALED, span_text(node->peer == 0 ? "n1:7000" : "n2:7000"));
        node->dialed = true;
    }
}

static void step(void *self, const struct input *in, struct fx *fx)
{
    struct node *node = self;

    if (in->kind == IN_BOOT) {
        fx_listen(fx, 1, span_text("0.0.0.0:7000"));
        node->due_us = in->mono_us + BEAT_US;
        for (uint32_t i = 0; i < in->boot.count; i++) {
            const struct file_view *file = &in->boot.files[i];

            node->size += span_equal(file->name, span_text("log.1")) ? file->size : 0;
        }
    } else if (in->kind == IN_OPENED && in->opened.conn == DIALED) {
        node->open = true;
    } else if (in->kind == IN_CLOSED && in->closed.conn == DIALED) {
        node->open = node->dialed = false;
    } else if (in->kind == IN_BYTES) {
        fx->taken = in->bytes.span.len;
    } else if (in->kind == IN_POST) {
        fx_trace(fx, 1, (uint64_t)in->wall_ms, 0, 0, in->post.span);
    } else if (in->mono_us >= node->due_us) {
        beat(node, fx);
        node->due_us = in->mono_us + BEAT_US;
    }
    fx_wake(fx, node->due_us);
}

static size_t cut(void *state, bool from_dialer, struct span input, struct sim_record *record)
{
    (void)state;
    (void)from_dialer;
    *record = (struct sim_record){
        .name = "BEAT", .key = input.at[0], .field_count = 1, .fields = {{"round", input.at[0]}}};
    return input.len;
}

static bool server_name(const struct guest_value *values, uint32_t index, char name[32])
{
    struct text text;

    (void)values;
    text_init(&text, name, 32);
    text_format(&text, "n%u", index + 1);
    return index < NODES;
}

static enum err build(struct guest_run *run, struct text *why)
{
    static const struct process_ops ops = {.name = "beat", .make = make, .step = step};
    static const struct sim_codec codec = {.name = "beat", .cut = cut};
    char name[32];

    (void)why;
    sim_set_codec(run->sim, 0, &codec);
    for (uint8_t me = 0; server_name(run->options, me, name); me++) {
        sim_add(run->sim, name, &ops, span_make(&me, 1));
    }
    return ERR_OK;
}

static void trace(struct guest_run *run, const struct sim_event *event)
{
    (void)run;
    (void)event;
}

static const struct guest_field fields[] = {{.name = "round", .bytes = 1}};
static const struct guest_record records[] = {{"BEAT", fields, 1}};
static const struct guest_trace_event events[] = {{.kind = 1, .name = "hears", .a = "wall"}};
static const char *const sites[] = {"skip"};
static const struct guest_part vote[] = {{.name = "", .kind = GUEST_PART_VALUE, .bytes = 1}, {0}};
static const struct guest_part parts[] = {
    {.name = "round", .kind = GUEST_PART_COUNTER, .bytes = 1},
    {.name = "votes", .kind = GUEST_PART_LIST, .bytes = 1, .members = vote},
    {0}};
static const struct guest_layout layouts[] = {{"BEAT", parts}};
static const struct guest_byzantine byzantine = {.round = "round", GUEST_TABLE(layout, layouts)};
static const struct guest beat_guest = {.name = "beat",
                                        .summary = "processes that send and write regularly",
                                        GUEST_TABLE(record, records),
                                        GUEST_TABLE(trace_event, events),
                                        GUEST_TABLE(buggify_site, sites),
                                        .server_name = server_name,
                                        .build = build,
                                        .trace = trace,
                                        .byzantine = &byzantine};

SIM_GUESTS(&beat_guest);
