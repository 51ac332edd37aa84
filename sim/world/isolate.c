#include "sim/world/isolate.h"

#include "base/ensure.h"
#include "base/rand.h"
#include "sim/world/arena.h"
#include "sim/world/libc.h"
#include "sim/world/world.h"

#include <stdlib.h>

#define RANGES_MAX 16u

struct range {
    uint8_t *at;
    size_t len;
};
static struct {
    struct range ranges[RANGES_MAX]; /* writable variables of all objects */
    uint32_t count;
    size_t bytes;         /* of all ranges */
    uint8_t *fresh;       /* their initial values */
    uint8_t *program;     /* their values outside of worlds */
    const struct sim *in; /* whose variables are in use; NULL: the program's */
    struct sim *sim;      /* the world of the running process */
    struct sim_process *process;
    bool any;
} isolate;

/* ---- variables ---- */

static void keep(uint8_t *copy)
{
    for (uint32_t i = 0; i < isolate.count; i++) {
        memcpy(copy, isolate.ranges[i].at, isolate.ranges[i].len);
        copy += isolate.ranges[i].len;
    }
}

static void use(const uint8_t *copy)
{
    for (uint32_t i = 0; i < isolate.count; i++) {
        memcpy(isolate.ranges[i].at, copy, isolate.ranges[i].len);
        copy += isolate.ranges[i].len;
    }
}

void isolate_enter_world(struct sim *sim)
{
    if (isolate.bytes > 0 && isolate.in != sim) {
        keep(isolate.in == NULL ? isolate.program : isolate.in->variables);
        use(sim->variables);
        isolate.in = sim;
    }
}

void isolate_open(struct sim *sim)
{
    if (isolate.bytes > 0) {
        sim->variables = sim_get(sim, isolate.bytes);
        memcpy(sim->variables, isolate.fresh, isolate.bytes);
        isolate_enter_world(sim);
    }
}

void isolate_close(struct sim *sim)
{
    if (isolate.bytes > 0 && isolate.in == sim) {
        use(isolate.program);
        isolate.in = NULL;
    }
}

void isolate_save(const struct sim *sim)
{
    if (isolate.bytes > 0 && isolate.in == sim) {
        keep(sim->variables);
    }
}

void isolate_load(struct sim *sim)
{
    if (isolate.bytes > 0 && isolate.in == sim) {
        use(sim->variables);
    }
}

/* ---- entering and leaving a process ---- */

static void enter(struct sim *sim, struct sim_process *p)
{
    if (isolate.bytes > 0) {
        keep(sim->variables);
        use(p->variables);
    }
    isolate.sim = sim;
    isolate.process = p;
}

void isolate_land(void)
{
    if (isolate.sim != NULL && isolate.bytes > 0) {
        keep(isolate.process->variables);
        use(isolate.sim->variables);
    }
    isolate.sim = NULL;
    isolate.process = NULL;
}

static void *process_make(struct mem *mem, struct span config)
{
    struct sim *sim = isolate.sim;
    struct sim_process *p = isolate.process;
    void *self;

    enter(sim, p);
    self = p->inner->make(mem, config);
    isolate_land();
    return self;
}

static void process_step(void *self, const struct input *in, struct fx *fx)
{
    struct sim *sim = (struct sim *)(void *)((uint8_t *)fx - offsetof(struct sim, fx));
    struct sim_process *p = sim->stepping;

    enter(sim, p);
    p->inner->step(self, in, fx);
    isolate_land();
}

void isolate_process(struct sim *sim, struct sim_process *p)
{
    struct process_ops *ops;

    if (!isolate.any) {
        return;
    }
    ops = sim_get(sim, sizeof(*ops));
    *ops = (struct process_ops){
        .name = p->ops->name, .make = process_make, .step = process_step, .digest = p->ops->digest};
    p->inner = p->ops;
    p->ops = ops;
    p->variables = isolate.bytes == 0 ? NULL : sim_get(sim, isolate.bytes);
}

void isolate_make(struct sim *sim, struct sim_process *p)
{
    if (isolate.any) {
        if (isolate.bytes > 0) {
            memcpy(p->variables, isolate.fresh, isolate.bytes);
        }
        isolate.sim = sim;
        isolate.process = p;
    }
}

/* ---- the values behind the libc replacements: libc.c ---- */

bool libc_is_inside(void)
{
    return isolate.process != NULL;
}

struct mem *libc_mem(void)
{
    return isolate.process->mem;
}

bool libc_owns(const void *at)
{
    return isolate.process != NULL && arena_owns(isolate.sim->arena, isolate.process->index, at);
}

uint64_t libc_mono_us(void)
{
    return sim_clock_mono(isolate.process, isolate.sim->now_us);
}

int64_t libc_wall_ms(void)
{
    return sim_clock_wall_ms(isolate.process, libc_mono_us());
}

uint64_t libc_random(void)
{
    return rand_keyed(isolate.sim->options.seed, DRAW_LIBC, isolate.process->index,
                      isolate.process->libc_draws++);
}

void libc_refuse(const char *name, const char *why)
{
    char buffer[200];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, "a process calls ");
    text_str(&text, name);
    text_str(&text, "(): ");
    text_str(&text, why);
    ensure_failed(buffer, isolate.process->name, 0);
}

/* ---- for object.c ---- */

bool isolate_range(uint8_t *at, size_t len)
{
    ENSURE(isolate.in == NULL);
    if (isolate.count == RANGES_MAX) {
        return false;
    }
    isolate.ranges[isolate.count++] = (struct range){.at = at, .len = len};
    isolate.bytes += len;
    return true;
}

bool isolate_begin(bool good)
{
    isolate.any = isolate.any || good;
    free(isolate.fresh);
    free(isolate.program);
    isolate.fresh = malloc(isolate.bytes + 1);
    isolate.program = malloc(isolate.bytes + 1);
    if (isolate.fresh == NULL || isolate.program == NULL) {
        return false;
    }
    keep(isolate.fresh);
    return true;
}
