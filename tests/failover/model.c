/* model.c - the servers, their memory and timers, and the queue of events. */
#include "base/text.h"
#include "tests/failover/search.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define REGION_BYTES  (16u << 20)
#define ARENA_BYTES   (256u << 20)
#define ALIGNMENT     16u
#define FIRST_US      1000000u
#define FIRST_WALL_MS INT64_C(1700000000000)
#define SETTLE_MAX    10000u

struct world world;
bool model_prints;

alignas(ALIGNMENT) static uint8_t arena[ARENA_BYTES];
static struct {
    alignas(ALIGNMENT) uint8_t bytes[REGION_BYTES];
    struct mem_region *region;
    void *server;
    uint64_t version; /* of the host whose memory this is at present */
} memories[HOSTS_MAX];
static uint64_t last_version;
static char config[1024];
static struct mem_heap heap;
static struct fx fx;

void model_print(uint32_t host, const char *format, ...)
{
    va_list arguments;

    if (!model_prints) {
        return;
    }
    printf("%5u %9.3f  ", world.step, (double)world.now_us / 1e6);
    printf(host < HOSTS_MAX ? "s%u  " : "--  ", host + 1);
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    putchar('\n');
}

/* ---- memory ---- */

static void *arena_get(size_t len)
{
    void *at = arena + world.arena_used;

    world.arena_used += (len + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    ENSURE(world.arena_used <= ARENA_BYTES);
    return at;
}

struct span model_keep(struct span first, struct span second)
{
    uint8_t *at = arena_get(first.len + second.len);

    if (first.len > 0) {
        memcpy(at, first.at, first.len);
    }
    if (second.len > 0) {
        memcpy(at + first.len, second.at, second.len);
    }
    return span_make(at, first.len + second.len);
}

void model_save(void)
{
    for (uint32_t i = 0; i < world.host_count; i++) {
        if (world.hosts[i].up && world.hosts[i].image.len == 0) {
            size_t used = mem_region_used(memories[i].region);
            void *image = arena_get(used);

            ENSURE(memories[i].version == world.hosts[i].version);
            mem_region_save(memories[i].region, image);
            world.hosts[i].image = span_make(image, used);
        }
    }
}

/* ---- steps ---- */

static bool is_barrier(const struct effect *effect)
{
    return effect->kind == FX_REPLACE && effect->no_barrier == 0;
}

/* A barrier is an event of its own, so a crash can fall between the effects around it. */
static void hold_effects(uint32_t host, const struct effect *effects, uint32_t count)
{
    struct effect *held = arena_get(count * sizeof(*held));

    for (uint32_t i = 0; i < count; i++) {
        held[i] = effects[i];
        held[i].name = model_keep(effects[i].name, span_text(""));
        held[i].bytes = model_keep(effects[i].bytes, span_text(""));
    }
    world.hosts[host].held = held;
    world.hosts[host].held_count = count;
    model_post((struct event){.kind = EVENT_BARRIER, .host = host, .bytes = held->name});
}

static void run_effects(uint32_t host, const struct effect *effects, uint32_t count)
{
    world.hosts[host].held_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct effect *effect = &effects[i];

        if (is_barrier(effect)) {
            hold_effects(host, effect, count - i);
            return;
        }
        if (effect->kind == FX_HALT) {
            search_fail("s%u halts: %.*s", host + 1, (int)effect->bytes.len, effect->bytes.at);
        } else if (effect->kind == FX_TRACE) {
            checks_on_trace(host, effect);
        } else if (effect->kind >= FX_READ && effect->kind <= FX_REMOVE) {
            disk_on_effect(host, effect);
        } else if (effect->kind != FX_ANSWER) {
            net_on_effect(host, effect);
        }
    }
}

size_t model_step(uint32_t host, struct input in)
{
    struct host *state = &world.hosts[host];
    struct server_view view;

    ENSURE(state->up && state->held_count == 0);
    if (memories[host].version != state->version) {
        mem_region_load(memories[host].region, state->image.at, state->image.len);
    }
    state->version = memories[host].version = ++last_version;
    state->image.len = 0;
    in.mono_us = world.now_us;
    in.wall_ms = FIRST_WALL_MS + (int64_t)(world.now_us / 1000) + state->starts;
    fx_clear(&fx);
    server_ops.step(memories[host].server, &in, &fx);
    ENSURE(!fx.failed);
    state->wake_us = fx.wake_us;
    server_get_view(memories[host].server, &view);
    state->summary = summary_of_server(memories[host].server, &view);
    for (uint32_t i = 0; i < fx.count; i++) {
        if (fx.list[i].kind == FX_TRACE && fx.list[i].id == TRACE_PROPOSE) {
            checks_on_proposal(history_find(view.history, (int64_t)fx.list[i].a));
        }
    }
    checks_on_step(host, &view);
    run_effects(host, fx.list, fx.count);
    return fx.taken;
}

static void start_host(uint32_t host)
{
    struct host *state = &world.hosts[host];
    struct file_view views[FILES_MAX];
    struct input in = {.kind = IN_BOOT};
    char text[sizeof config + 32];

    model_print(host, "starts");
    snprintf(text, sizeof text, "%smyid=%u\n", config, host + 1);
    memories[host].region = mem_region_init(memories[host].bytes, REGION_BYTES, 0);
    memories[host].server = server_ops.make(mem_region_mem(memories[host].region), span_text(text));
    memories[host].version = state->version;
    state->up = true;
    in.boot.files = views;
    in.boot.count = disk_list(host, views);
    in.boot.seed = ++state->starts * HOSTS_MAX + host;
    model_step(host, in);
}

void model_begin(uint32_t voters, uint32_t observers, const char *settings)
{
    struct text text;

    if (fx.mem == NULL) {
        mem_heap_init(&heap, UINT64_MAX);
        fx_init(&fx, &heap.mem);
    }
    text_init(&text, config, sizeof config);
    text_format(&text, "dataDir=/data\n%s", settings);
    for (uint32_t sid = 1; sid <= voters + observers; sid++) {
        text_format(&text, "server.%u=s%u:%u:3888:%s;%u\n", sid, sid, QUORUM_PORT,
                    sid > voters ? "observer" : "participant", CLIENT_PORT);
    }
    ENSURE(!text.cut);
    world =
        (struct world){.now_us = FIRST_US, .fault_us = FIRST_US, .host_count = voters + observers};
    model_settle();
}

void model_crash(uint32_t host, bool power, uint64_t start_us)
{
    struct host *state = &world.hosts[host];

    net_on_crash(host, power);
    for (uint32_t i = world.event_count; i-- > 0;) {
        if (world.events[i].host == host) {
            model_drop_event(i);
        }
    }
    if (power) {
        disk_lose_power(host);
    }
    state->up = state->serves = state->leads = false;
    state->held_count = 0;
    state->wake_us = start_us;
}

/* ---- events ---- */

void model_post(struct event event)
{
    ENSURE(world.event_count < EVENTS_MAX);
    world.events[world.event_count++] = event;
}

void model_drop_event(uint32_t index)
{
    world.event_count--;
    memmove(&world.events[index], &world.events[index + 1],
            (world.event_count - index) * sizeof(struct event));
}

static bool can_happen(const struct event *event)
{
    if (world.hosts[event->host].held_count > 0) {
        return event->kind == EVENT_BARRIER;
    }
    return (event->kind != EVENT_BYTES && event->kind != EVENT_CLOSED) ||
           !world.ends[event->at].throttled;
}

static bool is_immediate(const struct event *event)
{
    return event->kind >= EVENT_DRAINED && event->kind <= EVENT_DATA;
}

/* Returns world.event_count if there is none. */
static uint32_t find_event(bool only_immediate)
{
    uint32_t i = 0;

    while (i < world.event_count &&
           !(can_happen(&world.events[i]) && (!only_immediate || is_immediate(&world.events[i])))) {
        i++;
    }
    return i;
}

static void deliver(uint32_t index)
{
    const struct event event = world.events[index];
    const struct host *host = &world.hosts[event.host];

    model_drop_event(index);
    if (event.kind == EVENT_BARRIER) {
        model_print(event.host, "has replaced %.*s", (int)event.bytes.len, event.bytes.at);
        disk_on_effect(event.host, host->held);
        run_effects(event.host, host->held + 1, host->held_count - 1);
    } else if (event.kind >= EVENT_DONE) {
        disk_deliver(&event);
    } else {
        net_deliver(&event);
    }
}

uint32_t model_next_event(void)
{
    return find_event(false);
}

bool model_is_busy(void)
{
    return model_next_event() < world.event_count;
}

uint64_t model_next_timer_us(void)
{
    uint64_t next_us = world.silent_until_us != 0 ? world.silent_until_us : WAKE_NEVER;

    for (uint32_t i = 0; i < world.host_count; i++) {
        if (world.hosts[i].held_count == 0 && world.hosts[i].wake_us < next_us) {
            next_us = world.hosts[i].wake_us;
        }
    }
    return next_us;
}

static void run_timers(void)
{
    if (world.silent_until_us != 0 && world.silent_until_us <= world.now_us) {
        net_close_stranded();
    }
    for (uint32_t i = 0; i < world.host_count; i++) {
        if (world.hosts[i].held_count > 0 || world.hosts[i].wake_us > world.now_us) {
            continue;
        }
        if (world.hosts[i].up) {
            model_step(i, (struct input){.kind = IN_WAKE});
        } else {
            start_host(i);
        }
    }
}

void model_settle(void)
{
    for (uint32_t count = 0; count < SETTLE_MAX; count++) {
        uint32_t index = find_event(true);

        if (index < world.event_count) {
            deliver(index);
        } else if (model_next_timer_us() <= world.now_us) {
            run_timers();
        } else {
            return;
        }
    }
    search_fail("a server never stops taking steps");
}

void model_advance(void)
{
    uint32_t index = model_next_event();

    if (index < world.event_count) {
        deliver(index);
    } else {
        world.now_us = model_next_timer_us();
        world.instant_step = world.step;
        checks_on_progress();
    }
    model_settle();
}
