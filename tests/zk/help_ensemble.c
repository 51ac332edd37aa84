#include "zk/ensemble.h"

#include "protocol/trace.h"

#include <check.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *trace_word(uint32_t kind)
{
    switch (kind) {
#define X(name, word, a, b, c, bytes) \
    case TRACE_##name:                \
        return word;
        TRACE_MAP(X)
#undef X
    default:
        return "?";
    }
}

static enum sim_verdict ensemble_tap(void *context, struct sim *sim, const struct sim_event *event)
{
    struct ensemble_world *world = context;
    const struct effect *effect = event->effect;

    if (event->at == SIM_AT_ANSWER) {
        struct client_answer answer;
        ck_assert_uint_lt(effect->b, ENSEMBLE_TAGS);
        ck_assert_int_eq(client_answer_decode(effect->bytes, &answer), ERR_OK);
        world->answered[effect->b] = true;
        world->code[effect->b] = answer.code;
        world->zxid[effect->b] = answer.zxid;
    } else if (event->at == SIM_AT_TRACE && world->print) {
        printf("%10.3f %s %s a=%" PRIx64 " b=%" PRIx64 " c=%" PRIx64 " %.*s\n",
               (double)event->now_us / 1e6, sim_name(sim, event->process), trace_word(effect->id),
               effect->a, effect->b, effect->c, (int)effect->bytes.len,
               (const char *)effect->bytes.at);
    } else if (event->at == SIM_AT_HALT && world->print) {
        printf("%s halts: %.*s\n", sim_name(sim, event->process), (int)effect->bytes.len,
               (const char *)effect->bytes.at);
    }
    return SIM_GO;
}

/* Print the server lines 1..servers, and that of `joiner` unless it is 0. */
static void ensemble_print_members(char *text, size_t capacity, uint32_t servers, uint32_t joiner)
{
    size_t length = 0;

    text[0] = '\0';
    for (uint32_t i = 1; i <= servers; i++) {
        length += (size_t)snprintf(text + length, capacity - length,
                                   "server.%u=s%u:2888:3888;2181\n", i, i);
    }
    if (joiner > 0) {
        snprintf(text + length, capacity - length, "server.%u=s%u:2888:3888;2181\n", joiner,
                 joiner);
    }
}

void ensemble_open_joiners(struct ensemble_world *world, uint32_t servers, uint32_t joiners,
                           uint64_t seed, const char *extra_config)
{
    struct sim_options options = {.seed = seed, .fill = 0xa5};
    uint32_t count = servers + joiners;
    char members[1024];
    char config[4096];
    char name[16];
    int length;

    memset(world, 0, sizeof *world);
    world->print = getenv("ENSEMBLE_PRINT") != NULL;
    world->sim = sim_open(&options);
    world->servers = count;
    world->next_tag = 1;
    ck_assert_ptr_nonnull(world->sim);
    for (uint32_t i = 1; i <= count; i++) {
        ensemble_print_members(members, sizeof members, servers, i <= servers ? 0 : i);
        snprintf(config, sizeof config,
                 "tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=/data\n%s\n%smyid=%u\n",
                 extra_config, members, i);
        snprintf(name, sizeof name, "s%u", i);
        ck_assert_uint_eq(sim_add(world->sim, name, &server_ops, span_text(config)), i - 1);
    }
    length = snprintf(config, sizeof config, "timeout=8000\norder=fixed\nhosts=s1:2181");
    for (uint32_t i = 2; i <= count; i++) {
        length += snprintf(config + length, sizeof config - (size_t)length, ",s%u:2181", i);
    }
    world->client = sim_add(world->sim, "c1", &client_ops, span_text(config));
    sim_add_tap(world->sim, 1u << SIM_AT_TRACE | 1u << SIM_AT_ANSWER | 1u << SIM_AT_HALT,
                ensemble_tap, world);
    for (uint32_t i = 0; i < servers; i++) {
        sim_start(world->sim, i);
    }
    sim_start(world->sim, world->client);
}

void ensemble_open(struct ensemble_world *world, uint32_t servers, uint64_t seed,
                   const char *extra_config)
{
    ensemble_open_joiners(world, servers, 0, seed, extra_config);
}

void ensemble_close(struct ensemble_world *world)
{
    struct sim_finding finding;

    if (sim_get_finding(world->sim, &finding)) {
        ck_abort_msg("%s at %" PRIu64 " us in process %u: %s", finding.check, finding.at_us,
                     finding.process, finding.why);
    }
    sim_close(world->sim);
}

void ensemble_run(struct ensemble_world *world, uint64_t ms)
{
    sim_run(world->sim, sim_now(world->sim) + ms * 1000);
}

void ensemble_view(const struct ensemble_world *world, uint32_t process, struct server_view *view)
{
    const void *self = sim_self(world->sim, process);

    memset(view, 0, sizeof *view);
    if (self != NULL) {
        server_get_view(self, view);
    }
}

uint32_t ensemble_leader(const struct ensemble_world *world)
{
    for (uint32_t i = 0; i < world->servers; i++) {
        struct server_view view;
        ensemble_view(world, i, &view);
        if (view.role == ROLE_LEADING && view.serving) {
            return i;
        }
    }
    return SIM_NONE;
}

static uint64_t ensemble_ask(struct ensemble_world *world, struct bytes *ask)
{
    uint64_t tag = world->next_tag++;

    sim_ask(world->sim, world->client, tag, bytes_span(ask));
    bytes_drop(ask);
    return tag;
}

uint64_t ensemble_create(struct ensemble_world *world, const char *path, const char *data)
{
    struct mem_heap heap;
    struct bytes ask;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&ask, &heap.mem);
    client_ask_create(&ask, span_text(path), span_text(data), MODE_PERSISTENT);
    return ensemble_ask(world, &ask);
}

uint64_t ensemble_set(struct ensemble_world *world, const char *path, const char *data)
{
    struct mem_heap heap;
    struct bytes ask;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&ask, &heap.mem);
    client_ask_set(&ask, span_text(path), span_text(data), -1);
    return ensemble_ask(world, &ask);
}

static struct span ensemble_maybe(const char *text)
{
    return text == NULL ? (struct span){0} : span_text(text);
}

uint64_t ensemble_reconfig(struct ensemble_world *world, const char *joining, const char *leaving,
                           const char *members, int64_t version)
{
    struct wire_request request = {.type = OP_RECONFIG,
                                   .reconfig = {.joining = ensemble_maybe(joining),
                                                .leaving = ensemble_maybe(leaving),
                                                .members = ensemble_maybe(members),
                                                .config_id = version}};
    struct mem_heap heap;
    struct bytes ask;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&ask, &heap.mem);
    client_ask_encode(&ask, &request);
    return ensemble_ask(world, &ask);
}

bool ensemble_converged(const struct ensemble_world *world)
{
    int64_t zxid = -1;
    uint64_t digest = 0;

    for (uint32_t i = 0; i < world->servers; i++) {
        struct server_view view;
        if (!sim_is_up(world->sim, i)) {
            continue;
        }
        ensemble_view(world, i, &view);
        if (!view.serving || view.tree == NULL) {
            return false;
        }
        if (zxid != -1 && (tree_zxid(view.tree) != zxid || tree_digest(view.tree) != digest)) {
            return false;
        }
        zxid = tree_zxid(view.tree);
        digest = tree_digest(view.tree);
    }
    return zxid != -1;
}

void ensemble_cut(struct ensemble_world *world, uint32_t a, uint32_t b, bool cut)
{
    struct sim_link link;

    sim_get_link(world->sim, a, b, &link);
    link.cut = cut;
    sim_set_link(world->sim, a, b, &link);
    sim_set_link(world->sim, b, a, &link);
}

void ensemble_weather(struct ensemble_world *world, uint64_t draw)
{
    struct sim_link link;
    struct sim_disk disk;

    if (draw % 3 == 0) {
        return;
    }
    sim_link_default(&link);
    link.delay_min_us = 100;
    link.delay_max_us = 200 + (uint32_t)(draw >> 8) % 20000;
    link.chop_ppm = (draw >> 16) % 2 == 0 ? 100000 : 0;
    link.reset_ppm = (draw >> 17) % 2 == 0 ? 500 : 0;
    link.lose_ppm = (draw >> 18) % 2 == 0 ? 2000 : 0;
    sim_set_link(world->sim, SIM_ALL, SIM_ALL, &link);
    sim_disk_default(&disk);
    disk.keep_ppm = (uint32_t)(draw >> 20) % 1000000;
    disk.tear_ppm = (uint32_t)(draw >> 30) % 1000000;
    disk.sync_max_us = 1000 + (uint32_t)(draw >> 40) % 50000;
    for (uint32_t i = 0; i < world->servers; i++) {
        sim_set_disk(world->sim, i, &disk);
    }
}

void ensemble_heal(struct ensemble_world *world)
{
    struct sim_link link;

    sim_link_default(&link);
    link.delay_max_us = 2000;
    for (uint32_t i = 0; i < world->servers; i++) {
        for (uint32_t j = 0; j < world->servers; j++) {
            sim_set_link(world->sim, i, j, &link);
        }
        sim_resume(world->sim, i);
        sim_start(world->sim, i);
    }
}
