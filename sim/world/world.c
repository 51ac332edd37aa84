/* world.c - opens a world, manages its processes and taps, and runs its event loop. */
#include "sim/world/world.h"
#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/support/excerpt.h"
#include "sim/world/abandon.h"
#include "sim/world/isolate.h"
#include "sim/world/twice.h"

#define WORLD_PROCESS_BYTES (16ull << 20)
#define WORLD_POOL_ROOM     16u
#define WORLD_INSTANT_MAX   1000000u /* an instant with more events counts as endless */

/* ---- memory ---- */
void sim_full(struct sim *sim)
{
    sim_misuse(sim, SIM_NONE, MISUSE_MEMORY,
               span_text("the simulator ran out of memory for files and messages; shorten the run, "
                         "or use fewer or smaller operations"));
    if (sim->landing != NULL) {
        longjmp(*sim->landing, 1);
    }
    ensure_failed("the world has memory left", __FILE__, __LINE__);
}

void *sim_get(struct sim *sim, size_t size)
{
    void *at = mem_get(sim->mem, size);

    if (at == NULL) {
        sim_full(sim);
    }
    return at;
}

void *sim_get_zero(struct sim *sim, size_t size)
{
    void *at = sim_get(sim, size);

    memset(at, 0, size);
    return at;
}

void sim_put(struct sim *sim, void *at, size_t size)
{
    mem_put(sim->mem, at, size);
}

void *sim_ring_push(struct sim *sim, struct ring *ring)
{
    void *item = ring_push(ring);

    if (item == NULL) {
        sim_full(sim);
    }
    return item;
}

/* ---- opening ---- */
struct sim *sim_open(const struct sim_options *options)
{
    uint64_t process_bytes =
        options->process_bytes == 0 ? WORLD_PROCESS_BYTES : options->process_bytes;
    struct arena *arena = arena_open(options->elsewhere, process_bytes, options->fill);
    struct sim *sim;

    if (arena == NULL) {
        return NULL;
    }
    sim = mem_get_zero(arena_world_mem(arena), sizeof(*sim));
    if (sim == NULL) {
        arena_close(arena, 0);
        return NULL;
    }
    sim->arena = arena;
    sim->mem = arena_world_mem(arena);
    sim->options = *options;
    sim->options.process_bytes = process_bytes;
    heap_init(&sim->heap, sim->mem);
    ring_init(&sim->port_rules, sim->mem, sizeof(struct sim_port_rule));
    fx_init(&sim->fx, sim->mem);
    sim->conn_free = UINT32_MAX;
    sim->scheduled_free = UINT32_MAX;
    sim->verdict_kind = SIM_KILL;
    sim->last_stepped = SIM_NONE;
    sim->process_room = WORLD_POOL_ROOM;
    sim->processes = sim_get(sim, WORLD_POOL_ROOM * sizeof(*sim->processes));
    sim->conn_room = WORLD_POOL_ROOM;
    sim->conns = sim_get(sim, WORLD_POOL_ROOM * sizeof(*sim->conns));
    sim->scheduled_room = WORLD_POOL_ROOM;
    sim->scheduled = sim_get(sim, WORLD_POOL_ROOM * sizeof(*sim->scheduled));
    sim_link_default(&sim->link_default);
    if (options->seed != 0) {
        sim->cells = sim_get_zero(sim, SIM_CELLS * sizeof(*sim->cells));
        sim_link_vary(&sim->link_default);
    }
    sim->link_self = sim->link_default;
    sim_set_trace(sim, options->trace);
    sim->asked = sim->options;
    isolate_open(sim);
    if (options->journal != NULL) {
        sim_journal_open(options->journal, sim);
    }
    return sim;
}

void sim_own_memory_limit(struct sim *sim, uint64_t bytes, uint32_t process_count)
{
    ENSURE(sim->process_count == 0);
    sim->options.process_bytes = arena_raise(sim->arena, bytes, process_count);
    sim->owns_memory_limit = true;
}

void sim_expect(struct sim *sim, uint32_t process_count)
{
    ENSURE(sim->process_count == 0);
    arena_expect(sim->arena, process_count);
}

void sim_close(struct sim *sim)
{
    if (sim != NULL) {
        ENSURE(sim->landing == NULL);
        for (uint32_t i = 0; i < sim->process_count; i++) {
            if (sim->processes[i]->program != NULL) {
                sim->processes[i]->up = false; /* its disk no longer matters */
                sim->processes[i]->program->end(sim->processes[i]->program);
            }
        }
        for (uint32_t i = 0; i < sim->process_count; i++) {
            if (sim->processes[i]->program != NULL && sim->processes[i]->program->close != NULL) {
                sim->processes[i]->program->close(sim->processes[i]->program);
            }
        }
        isolate_close(sim);
        sim_buggify_close(sim);
        arena_close(sim->arena, sim->process_count);
    }
}

/* ---- processes ---- */
void sim_outgrow(struct sim *sim, const struct sim_process *p)
{
    const unsigned long long limit_mib = sim->options.process_bytes >> 20;
    char buffer[sizeof(sim->finding.why)];
    struct text why;

    ENSURE(sim->owns_memory_limit);
    text_init(&why, buffer, sizeof(buffer));
    text_format(&why,
                "%s needs more than the %llu MiB that the simulator gives each process; add "
                "memory=%llu to the cluster line",
                p->name, limit_mib, 4 * limit_mib);
    sim_misuse(sim, SIM_NONE, MISUSE_MEMORY, span_text(buffer));
}

/* A process needs more than its memory: jump out of the step, as for a failed assertion. */
static void world_exhausted(void *context)
{
    struct sim *sim = context;

    if (sim->stepping != NULL && sim->landing != NULL) {
        if (sim->owns_memory_limit) {
            sim_outgrow(sim, sim->stepping);
        } else {
            sim_fault(sim, sim->stepping->index, "memory",
                      span_text("the process used up its memory"));
        }
        longjmp(*sim->landing, 1);
    }
}

uint32_t sim_add(struct sim *sim, const char *name, const struct process_ops *ops,
                 struct span config)
{
    struct sim_process *p = sim_get_zero(sim, sizeof(*p));
    uint8_t *copy = config.len == 0 ? NULL : sim_get(sim, config.len);

    ENSURE(strlen(name) <= SIM_NAME_MAX);
    if (sim->process_count == sim->process_room) {
        uint32_t capacity = sim->process_room * 2;
        struct sim_process **grown = sim_get(sim, capacity * sizeof(*grown));

        memcpy(grown, sim->processes, sim->process_count * sizeof(*grown));
        sim_put(sim, sim->processes, sim->process_room * sizeof(*grown));
        sim->processes = grown;
        sim->process_room = capacity;
    }
    if (config.len > 0) {
        memcpy(copy, config.at, config.len);
    }
    p->config = span_make(copy, config.len);
    p->ops = ops;
    p->index = sim->process_count;
    p->identity = p->index;
    p->twin = SIM_NONE;
    p->name_len = (uint32_t)strlen(name);
    memcpy(p->name, name, p->name_len);
    p->mem = arena_add(sim->arena, p->index, sim->options.fill, world_exhausted, sim);
    if (p->mem == NULL) {
        sim_full(sim);
    }
    p->wake_due_us = UINT64_MAX;
    p->wake_mono_us = WAKE_NEVER;
    list_init(&p->ends);
    list_init(&p->outside);
    map_init(&p->syncs, sim->mem, 0);
    ring_init(&p->held, sim->mem, sizeof(struct sim_held));
    sim_clock_init(p);
    sim_store_init(sim, p);
    isolate_process(sim, p);
    sim->processes[sim->process_count++] = p;
    sim_pairs_grow(sim);
    return p->index;
}

uint32_t sim_count(const struct sim *sim)
{
    return sim->process_count - sim->twin_count;
}

/* The process, or the twin that stands in for it. */
static struct sim_process *world_copy(const struct sim *sim, uint32_t process)
{
    return sim->stand_in != NULL && sim->stand_in->identity == process
               ? sim->stand_in
               : sim_process_at(sim, process);
}

const char *sim_name(const struct sim *sim, uint32_t process)
{
    return sim_process_at(sim, process)->name;
}

uint32_t sim_find(const struct sim *sim, struct span name)
{
    for (uint32_t i = 0; i < sim->process_count; i++) {
        const struct sim_process *p = sim->processes[i];

        if (p->name_len == name.len && span_equal(span_make(p->name, p->name_len), name)) {
            return i;
        }
    }
    return sim->options.outside == NULL
               ? SIM_NONE
               : sim->options.outside->find(sim->options.outside->context, name);
}

bool sim_is_up(const struct sim *sim, uint32_t process)
{
    return world_copy(sim, process)->up;
}

const void *sim_self(const struct sim *sim, uint32_t process)
{
    const struct sim_process *p = world_copy(sim, process);

    return p->up && p->program == NULL ? p->self : NULL;
}

const struct process_ops *sim_ops(const struct sim *sim, uint32_t process)
{
    return sim_process_at(sim, process)->ops;
}

struct span sim_config(const struct sim *sim, uint32_t process)
{
    return sim_process_at(sim, process)->config;
}

void sim_set_config(struct sim *sim, uint32_t process, struct span config)
{
    struct sim_process *p = sim_process_at(sim, process);
    uint8_t *copy;

    ENSURE(config.len > 0);
    copy = sim_get(sim, config.len);
    memcpy(copy, config.at, config.len);
    p->config =
        span_make(copy, config.len); /* the running process may still refer to the old one */
    if (p->twin != SIM_NONE) {
        sim->processes[p->twin]->config = p->config;
    }
}

uint32_t sim_incarnation(const struct sim *sim, uint32_t process)
{
    return sim_process_at(sim, process)->incarnation;
}

void sim_ask(struct sim *sim, uint32_t process, uint64_t tag, struct span span)
{
    if (sim->options.outside != NULL) {
        sim->options.outside->ask(sim->options.outside->context, process, tag, span);
    } else if (world_copy(sim, process)->up) {
        struct sim_scheduled *scheduled =
            sim_scheduled_make(sim, SCHEDULED_ASK, world_copy(sim, process)->index, span);

        scheduled->tag = tag;
        sim_scheduled_send(sim, scheduled, sim->now_us);
    }
}

/* ---- taps and tables ---- */
void sim_set_codec(struct sim *sim, uint32_t port, const struct sim_codec *codec)
{
    for (uint32_t i = 0; i < sim->port_count; i++) {
        if (sim->ports[i].port == port) {
            sim->ports[i].codec = codec;
            return;
        }
    }
    ENSURE(sim->port_count < SIM_CODECS_MAX);
    sim->ports[sim->port_count++] = (struct sim_port){.port = port, .codec = codec};
}

const struct sim_codec *sim_codec_find(const struct sim *sim, uint32_t port)
{
    for (uint32_t i = 0; i < sim->port_count; i++) {
        if (sim->ports[i].port == port) {
            return sim->ports[i].codec;
        }
    }
    return NULL;
}

void sim_add_tap(struct sim *sim, uint32_t mask, sim_tap *tap, void *context)
{
    ENSURE(sim->tap_count < SIM_TAPS_MAX);
    sim->taps[sim->tap_count++] =
        (struct sim_tap_entry){.mask = mask, .tap = tap, .context = context};
    sim->tap_mask |= mask;
}

enum sim_verdict sim_stronger(enum sim_verdict a, enum sim_verdict b)
{
    static const uint8_t strength[] = {
        [SIM_GO] = 0, [SIM_DROP] = 1, [SIM_CRASH_AFTER] = 2, [SIM_CRASH_BEFORE] = 3};

    return strength[a] >= strength[b] ? a : b;
}

enum sim_verdict sim_tell(struct sim *sim, struct sim_event *event)
{
    enum sim_verdict verdict = SIM_GO;

    event->now_us = sim->now_us;
    for (uint32_t i = 0; i < sim->tap_count; i++) {
        if ((sim->taps[i].mask & (1u << event->at)) != 0) {
            verdict = sim_stronger(verdict, sim->taps[i].tap(sim->taps[i].context, sim, event));
        }
    }
    return verdict;
}

void sim_forge(struct sim *sim, struct span bytes)
{
    ENSURE(bytes.at != NULL);
    sim->forged = bytes;
}

struct span sim_forged(const struct sim *sim)
{
    return sim->forged;
}

void sim_crash_verdict_kind(struct sim *sim, enum sim_crash_kind kind)
{
    sim->verdict_kind = kind;
}

void sim_set_trace_events(struct sim *sim, const struct sim_trace_event *trace_events,
                          uint32_t count)
{
    sim->trace_events = trace_events;
    sim->trace_event_count = count;
}

void sim_set_trace(struct sim *sim, enum sim_trace level)
{
    sim->options.trace = sim->options.trace_line == NULL ? SIM_TRACE_NONE : level;
}

void sim_journal_trace(struct sim *sim, void (*line)(void *context, struct span line),
                       void *context)
{
    sim->options.trace_line = line == NULL ? sim->asked.trace_line : line;
    sim->options.trace_context = line == NULL ? sim->asked.trace_context : context;
    sim_set_trace(sim, line == NULL ? sim->asked.trace : SIM_TRACE_FULL);
}

/* ---- time ---- */
uint64_t sim_now(const struct sim *sim)
{
    return sim->now_us;
}

void sim_schedule(struct sim *sim, uint64_t due_us, sim_call *fn, void *context, uint64_t argument)
{
    struct sim_scheduled *scheduled =
        sim_scheduled_make(sim, SCHEDULED_CALL, SIM_NONE, span_make(NULL, 0));

    scheduled->fn = fn;
    scheduled->context = context;
    scheduled->tag = argument;
    sim_scheduled_send(sim, scheduled, due_us);
}

/* Handle an item from the heap, unless it is outdated. */
static void world_handle(struct sim *sim, const struct heap_item *item)
{
    uint32_t index = (uint32_t)item->payload;

    switch ((enum sim_source)(item->payload >> 32)) {
    case SOURCE_FLOW: {
        struct sim_conn *conn = sim->conns[index / 2];

        if (conn->flows[index % 2].token == item->tie) {
            sim_flow_due(sim, conn, index % 2);
        }
        return;
    }
    case SOURCE_WAKE:
        if (sim->processes[index]->wake_token == item->tie) {
            sim_wake_due(sim, sim->processes[index]);
        }
        return;
    case SOURCE_LANE:
        if (sim->processes[index / LANES]->disk.lanes[index % LANES].token == item->tie) {
            sim_lane_due(sim, sim->processes[index / LANES], index % LANES);
        }
        return;
    case SOURCE_SCHEDULED:
        if (sim->scheduled[index]->token == item->tie) {
            sim_scheduled_due(sim, sim->scheduled[index]);
        }
        return;
    }
}

/* So many events were scheduled for one instant that it will never end. */
static void world_stands_still(struct sim *sim)
{
    sim_fault(sim, sim->last_stepped, "time stands still",
              span_text("a million events were scheduled while simulated time did not advance"));
}

static void world_events(struct sim *sim, uint64_t until_us, uint64_t limit)
{
    uint64_t end =
        limit > UINT64_MAX - sim->counts.events ? UINT64_MAX : sim->counts.events + limit;

    while (!sim->found && !sim->stopped && sim->counts.events < end) {
        const struct heap_item *top = heap_peek(&sim->heap);
        struct heap_item item;
        uint64_t events = sim->counts.events;

        if (top == NULL || top->due > until_us) {
            if (until_us != UINT64_MAX && until_us > sim->now_us) {
                sim->now_us = until_us;
            }
            return;
        }
        (void)heap_pop(&sim->heap, &item);
        if (item.due != sim->now_us) {
            ENSURE(item.due > sim->now_us); /* time never goes back */
            sim->now_us = item.due;
            sim->instant_start = sim->tie;
        }
        world_handle(sim, &item);
        if (__builtin_expect(sim->tie - sim->instant_start > WORLD_INSTANT_MAX, 0)) {
            world_stands_still(sim);
        }
        if (__builtin_expect(sim->options.journal != NULL, 0) && sim->counts.events != events) {
            sim_journal_event(sim->options.journal, sim);
        }
    }
}

/* With real processes: wait in real time for scheduled events and for their messages. */
static void world_outside(struct sim *sim, uint64_t until_us)
{
    const struct sim_outside *outside = sim->options.outside;

    while (!sim->found && !sim->stopped) {
        const struct heap_item *top = heap_peek(&sim->heap);
        uint64_t due_us = top == NULL || top->due > until_us ? until_us : top->due;
        struct outside_event event;
        struct heap_item item;

        sim_outside_read_clock(sim);
        if (due_us > sim->now_us) {
            uint64_t look_us = sim->now_us + OUTSIDE_LOOK_US;

            if (outside->next(outside->context, MIN(due_us, look_us), &event)) {
                sim_outside_read_clock(sim);
                sim_outside_take(sim, &event);
            }
        } else if (top == NULL || top->due > until_us) {
            return;
        } else if (heap_pop(&sim->heap, &item)) {
            world_handle(sim, &item);
        }
    }
}

/* A failed assertion inside a process jumps back to the loop; any other one is a bug in the
 * simulator, and aborts the program. */
static void world_hook(void *context, const char *condition, const char *file, int line)
{
    struct sim *sim = context;
    char why[256];
    struct text text;

    if (sim->stepping == NULL || sim->landing == NULL) {
        return;
    }
    while (strncmp(file, "../", 3) == 0) {
        file += 3;
    }
    text_init(&text, why, sizeof(why));
    text_str(&text, file);
    if (line != 0) { /* 0: `file` names a process of third-party code */
        text_char(&text, ':');
        text_u64(&text, (uint64_t)line);
    }
    text_str(&text, ": ");
    text_str(&text, condition);
    if (sim->stepping->expendable && !sim->stepping->starting) {
        fx_clear(&sim->fx);
        fx_halt(&sim->fx, 1, span_make(text.at, text.len));
    } else if (sim->stepping->mem->refused == 0) { /* otherwise it ends because memory ran out,
                                                    * which is expected */
        sim_fault(sim, sim->stepping->index, "assertion", span_make(text.at, text.len));
    }
    longjmp(*sim->landing, 1);
}

static struct sim *volatile running; /* for signal handlers */

void sim_set_hook(struct sim *sim)
{
    ensure_set_hook(world_hook, sim);
    sim_buggify_enter(sim);
    running = sim;
}

void sim_clear_hook(void)
{
    ensure_set_hook(NULL, NULL);
    running = NULL;
}

bool sim_is_running(void)
{
    return running != NULL && running->landing != NULL;
}

uint64_t sim_step_serial(void)
{
    const struct sim *sim = running;

    return sim_is_running() && sim->stepping != NULL ? (sim->fingerprint + sim->counts.events) | 1
                                                     : 0;
}

void sim_abandon(const char *why)
{
    struct sim *sim = running;

    if (sim_is_running()) {
        sim_fault(sim, sim->stepping == NULL ? SIM_NONE : sim->stepping->index, SIM_CHECK_CRASH,
                  span_text(why));
        longjmp(*sim->landing, 1);
    }
}

/* Clean up after a longjmp out of a step: the process that failed is dead. */
static void world_land(struct sim *sim)
{
    isolate_land();
    if (sim->stepping != NULL) {
        sim->stepping->up = false;
        sim->stepping->self = NULL;
    }
    sim->stepping = NULL;
    sim->current = NULL;
}

/* Handle events until there were `limit` of them, the world stops, or none is due; returns their
 * number. */
static uint64_t world_loop(struct sim *sim, uint64_t until_us, uint64_t limit)
{
    jmp_buf landing;
    uint64_t before = sim->counts.events;

    ENSURE(sim->landing == NULL);
    if (before == 0) { /* the timers of a long scenario are not an endless instant */
        sim->instant_start = sim->tie;
    }
    isolate_enter_world(sim);
    sim_set_hook(sim);
    sim->landing = &landing;
    if (_setjmp(landing) == 0) {
        if (sim->options.outside != NULL) {
            world_outside(sim, until_us);
        } else {
            world_events(sim, until_us, limit);
        }
    } else {
        world_land(sim);
        if (sim->options.journal != NULL) {
            sim_journal_event(sim->options.journal, sim);
        }
    }
    sim->landing = NULL;
    sim_clear_hook();
    return sim->counts.events - before;
}

void sim_guard(struct sim *sim, void (*function)(void *context), void *context)
{
    jmp_buf landing;

    ENSURE(sim->landing == NULL);
    sim_set_hook(sim);
    sim->landing = &landing;
    if (_setjmp(landing) == 0) {
        function(context);
    } else {
        world_land(sim);
    }
    sim->landing = NULL;
    sim_clear_hook();
}

bool sim_next(struct sim *sim, uint64_t until_us)
{
    return world_loop(sim, until_us, 1) > 0;
}

void sim_run(struct sim *sim, uint64_t until_us)
{
    sim->stopped = false;
    (void)world_loop(sim, until_us, UINT64_MAX);
}

void sim_stop(struct sim *sim)
{
    sim->stopped = true;
}

/* ---- results ---- */
void sim_get_counts(const struct sim *sim, struct sim_counts *counts)
{
    *counts = sim->counts;
}

uint64_t sim_fingerprint(const struct sim *sim)
{
    return sim->fingerprint;
}

static void world_find(struct sim *sim, uint32_t process, const char *check, struct span why)
{
    struct text text;

    if (sim->found) {
        return;
    }
    sim->found = true;
    sim->finding.check = check;
    sim->finding.at_us = sim->now_us;
    sim->finding.process = process;
    text_init(&text, sim->finding.why, sizeof(sim->finding.why));
    excerpt_put_plain(&text, why);
}

void sim_fail(struct sim *sim, const char *check, struct span why)
{
    world_find(sim, sim->current == NULL ? SIM_NONE : sim->current->index, check, why);
}

void sim_fault(struct sim *sim, uint32_t process, const char *check, struct span why)
{
    if (!sim->found) {
        world_find(sim, process, check, why);
        sim->finding.assertion = true;
    }
}

void sim_misuse(struct sim *sim, uint32_t process, const char *rules, struct span why)
{
    sim_fault(sim, process, rules, why);
}

bool sim_is_misuse(const struct sim_finding *finding)
{
    return finding->assertion &&
           (strcmp(finding->check, MISUSE_PIPE) == 0 || strcmp(finding->check, MISUSE_GUEST) == 0 ||
            strcmp(finding->check, MISUSE_RECORDING) == 0 ||
            strcmp(finding->check, MISUSE_PROGRAM) == 0 ||
            strcmp(finding->check, MISUSE_CHECKER) == 0 ||
            strcmp(finding->check, MISUSE_SCENARIO) == 0 ||
            strcmp(finding->check, MISUSE_MEMORY) == 0);
}

struct sim_stray sim_get_stray(const struct sim *sim)
{
    return sim->stray;
}

bool sim_get_finding(const struct sim *sim, struct sim_finding *finding)
{
    if (sim->found) {
        *finding = sim->finding;
    }
    return sim->found;
}
