/* process.c - starts and ends processes; the only place where their code runs. */
#include "base/ensure.h"
#include "base/rand.h"
#include "sim/world/faults.h"
#include "sim/world/file_events.h"
#include "sim/world/isolate.h"
#include "sim/world/world.h"

static enum sim_verdict process_tell(struct sim *sim, enum sim_at at, uint32_t process)
{
    struct sim_event event = {.at = at, .process = process, .peer = SIM_NONE};

    return sim_watched(sim, at) ? sim_tell(sim, &event) : SIM_GO;
}

/* ---- steps ---- */
/* The fingerprint of the content of an input. Bytes of streams and datagrams were counted when they
 * were sent. */
static uint64_t process_content(const struct input *in)
{
    switch (in->kind) {
    case IN_BOOT: {
        uint64_t sum = in->boot.seed;

        for (uint32_t i = 0; i < in->boot.count; i++) {
            const struct file_view *file = &in->boot.files[i];

            sum = hash_u64(sim_hash(file->name), sum + file->size + (uint64_t)file->dir);
            sum = hash_u64(sim_hash(file->bytes), sum);
        }
        return sum;
    }
    case IN_WAKE:
        return 0;
    case IN_LISTENING:
        return ((uint64_t)in->listening.listener << 32) | (uint64_t)in->listening.err;
    case IN_OPENED:
        return sim_hash(in->opened.peer) + in->opened.conn;
    case IN_DRAINED:
        return in->drained.conn;
    case IN_BYTES:
        return ((uint64_t)in->bytes.conn << 32) + in->bytes.span.len;
    case IN_CLOSED:
        return ((uint64_t)in->closed.conn << 32) | (uint64_t)in->closed.err;
    case IN_POST:
        return ((uint64_t)in->post.from << 32) + in->post.span.len;
    case IN_DONE:
        return (in->done.tag << 8) + (uint64_t)in->done.err;
    case IN_DATA:
        return sim_hash(in->data.span) + (in->data.tag << 8) + (uint64_t)in->data.err;
    case IN_ASK:
        return sim_hash(in->ask.span) + in->ask.tag;
    }
    UNREACHABLE();
}

void sim_wake_set(struct sim *sim, struct sim_process *p, uint64_t mono_us)
{
    p->wake_mono_us = mono_us;
    if (mono_us == WAKE_NEVER) {
        p->wake_due_us = UINT64_MAX;
        return;
    }
    p->wake_due_us = sim_clock_due(p, mono_us);
    if (p->wake_due_us < sim->now_us) {
        p->wake_due_us = sim->now_us;
    }
    /* If the new time is later, wait for the entry that exists; if it is earlier, schedule a new
     * one. */
    if (p->wake_token == 0 || p->wake_due_us < p->wake_armed_us) {
        p->wake_armed_us = p->wake_due_us;
        sim_arm(sim, &p->wake_token, p->wake_due_us, SOURCE_WAKE, p->index);
    }
}

void sim_wake_due(struct sim *sim, struct sim_process *p)
{
    struct input in = {.kind = IN_WAKE};

    p->wake_token = 0;
    if (!p->up || p->wake_due_us == UINT64_MAX) {
        return;
    }
    if (p->wake_due_us > sim->now_us) {
        p->wake_armed_us = p->wake_due_us;
        sim_arm(sim, &p->wake_token, p->wake_due_us, SOURCE_WAKE, p->index);
        return;
    }
    if (!sim_takes_input(p)) {
        p->wake_armed_us = sim->now_us;
        sim_hold(sim, p, &p->wake_token, SOURCE_WAKE, p->index);
        return;
    }
    sim_step(sim, p, &in, NULL);
}

/* A step in which an allocation may fail. Code that does not expect this may fail an assertion
 * later in the step; that also ends the process, and is not a finding. Nor is any failed
 * assertion of an expendable process, which world_hook turns into a halt. Any other failure is. */
static void process_step_guarded(struct sim *sim, struct sim_process *p, const struct input *in)
{
    jmp_buf *outer = sim->landing;
    jmp_buf landing;

    sim->landing = &landing;
    if (_setjmp(landing) == 0) {
        p->ops->step(p->self, in, &sim->fx);
        sim->landing = outer;
        return;
    }
    sim->landing = outer;
    isolate_land();
    if (p->mem->refused == 0 && (!p->expendable || sim->found)) {
        longjmp(*outer, 1);
    }
}

void sim_feed(struct sim *sim, struct sim_process *p, const struct input *in)
{
    ENSURE(sim->stepping == NULL); /* steps share sim->fx, so they cannot nest */
    sim->counts.events++;
    sim->counts.inputs++;
    p->step_mono_us = in->mono_us;
    if ((in->kind == IN_DONE && in->done.err != ERR_OK) ||
        (in->kind == IN_DATA && in->data.err != ERR_OK)) {
        p->disk_error_us = sim->now_us;
    }
    sim_mix(sim, (uint32_t)in->kind, p->index, process_content(in));
    if (sim_traces(sim, SIM_TRACE_FULL)) {
        sim_trace_input(sim, p, in);
    }
    fx_clear(&sim->fx);
    sim->stepping = p;
    sim->last_stepped = p->index;
    if (__builtin_expect(p->mem->fail_at != 0 || p->expendable, 0)) {
        process_step_guarded(sim, p, in);
    } else {
        p->ops->step(p->self, in, &sim->fx);
    }
    sim->stepping = NULL;
    if (__builtin_expect(p->mem->refused > 0, 0)) {
        /* Like the live driver: none of the effects of this step happen. */
        fx_clear(&sim->fx);
        fx_halt(&sim->fx, 1, span_text("out of memory"));
    }
    if (__builtin_expect(sim->fx.failed, 0)) {
        sim_full(sim);
    }
}

void sim_step(struct sim *sim, struct sim_process *p, struct input *in, struct sim_end *end)
{
    uint64_t refused = p->mem->refused;

    ENSURE(p->up);
    ENSURE(!p->barrier);
    in->mono_us = sim_clock_mono(p, sim->now_us);
    in->wall_ms = sim_clock_wall_ms(p, in->mono_us);
    sim_feed(sim, p, in);
    sim_impact_if(sim, p->mem->refused != refused, SIM_IMPACT_STARVED, p->index, p->index);
    sim_wake_set(sim, p, sim->fx.wake_us);
    if (end != NULL) {
        uint32_t side;
        struct sim_conn *conn = sim_conn_of(end, &side);

        sim_flow_took(sim, conn, 1 - side, sim->fx.taken);
    }
    if (__builtin_expect(p->program != NULL && sim_watched(sim, SIM_AT_STORE), 0)) {
        sim_cache_tell_stores(sim, p);
    }
    if (sim->fx.count > 0 && p->up) {
        sim_carry_out(sim, p, &sim->fx, 0);
    }
    if (__builtin_expect(sim_watched(sim, SIM_AT_STEPPED), 0)) {
        (void)process_tell(sim, SIM_AT_STEPPED, p->index);
    }
}

uint64_t sim_step_mono_us(const struct sim *sim, uint32_t process)
{
    return sim->processes[process]->step_mono_us;
}

uint64_t sim_disk_error_us(const struct sim *sim, uint32_t process)
{
    return sim->processes[process]->disk_error_us;
}

void sim_give(struct sim *sim, struct sim_process *p, struct input *in, bool of_sync)
{
    if (!sim_takes_input(p)) {
        bool data = in->kind == IN_DATA;
        struct sim_scheduled *scheduled =
            sim_scheduled_make(sim, data ? SCHEDULED_DATA : SCHEDULED_DONE, p->index,
                               data ? in->data.span : span_make(NULL, 0));

        ENSURE(data || in->kind == IN_DONE);
        scheduled->tag = data ? in->data.tag : in->done.tag;
        scheduled->err = data ? in->data.err : in->done.err;
        scheduled->of_sync = of_sync;
        sim_hold(sim, p, &scheduled->token, SOURCE_SCHEDULED, scheduled->index);
        return;
    }
    if (of_sync && sim_watched(sim, SIM_AT_SYNCED)) {
        struct effect effect = {.kind = FX_SYNC, .tag = in->done.tag};
        struct sim_event event = {
            .at = SIM_AT_SYNCED, .process = p->index, .peer = SIM_NONE, .effect = &effect};
        enum sim_verdict verdict = sim_tell(sim, &event);

        if (verdict == SIM_CRASH_BEFORE) {
            sim_schedule_crash(sim, p, sim->verdict_kind);
        }
        if (!p->up || verdict == SIM_DROP) {
            return;
        }
        sim_step(sim, p, in, NULL);
        if (verdict == SIM_CRASH_AFTER && p->up) {
            sim_schedule_crash(sim, p, sim->verdict_kind);
        }
        return;
    }
    sim_step(sim, p, in, NULL);
}

bool sim_allow(struct sim *sim, struct sim_process *p, enum sim_at at, const struct effect *effect)
{
    struct sim_event event = {
        .at = at, .process = p->index, .peer = SIM_NONE, .effect = effect, .bytes = effect->bytes};
    enum sim_verdict verdict = sim_watched(sim, at) ? sim_tell(sim, &event) : SIM_GO;

    if (verdict == SIM_CRASH_BEFORE || verdict == SIM_CRASH_AFTER) {
        sim_schedule_crash(sim, p, sim->verdict_kind);
    }
    return verdict != SIM_CRASH_BEFORE;
}

void sim_replace_done(struct sim *sim, struct sim_process *p, enum err err)
{
    struct fx *rest = p->rest;
    uint64_t tag = p->rest_tag;

    ENSURE(p->barrier);
    ENSURE(rest != NULL);
    if (p->paused) {
        p->replaced = true;
        p->replace_err = err;
        return;
    }
    p->replaced = false;
    p->barrier = false;
    p->rest = NULL;
    if (p->crash_after_replace != 0) {
        enum sim_crash_kind kind = (enum sim_crash_kind)(p->crash_after_replace - 1);

        p->rest = rest;
        sim_schedule_crash(sim, p, kind);
        return;
    }
    if (tag != 0 && err == ERR_OK) {
        struct sim_scheduled *scheduled =
            sim_scheduled_make(sim, SCHEDULED_DONE, p->index, span_make(NULL, 0));

        scheduled->tag = tag;
        sim_scheduled_send(sim, scheduled, sim->now_us);
    }
    if (err == ERR_OK) {
        p->finishing = true;
        sim_carry_out(sim, p, rest, p->rest_from);
        p->finishing = false;
    }
    fx_drop(rest);
    sim_put(sim, rest, sizeof(*rest));
    if (err != ERR_OK) { /* before any other input that is due now */
        sim_give(sim, p, &(struct input){.kind = IN_DONE, .done = {.tag = tag, .err = err}}, false);
    }
    sim_release(sim, p);
}

/* ---- starting and crashing ---- */
/* Remove all state of this incarnation, except on the disk, which is handled later. */
static void process_release(struct sim *sim, struct sim_process *p)
{
    if (p->program != NULL) {
        p->program->end(p->program);
    }
    p->up = false;
    p->self = NULL;
    p->pending_crash = 0;
    p->barrier = false;
    p->replaced = false;
    p->crash_after_replace = 0;
    p->paused = false;
    p->wake_token = 0;
    p->wake_due_us = UINT64_MAX;
    p->listener_count = 0;
    if (p->rest != NULL) {
        fx_drop(p->rest);
        sim_put(sim, p->rest, sizeof(*p->rest));
        p->rest = NULL;
    }
    sim_unhold(sim, p);
    p->mem->fail_at = 0;
    p->mem->limit_bytes = UINT64_MAX;
    arena_reset(sim->arena, p->index, sim->options.fill);
}

static void process_crash(struct sim *sim, struct sim_process *p, enum sim_crash_kind kind)
{
    bool reborn = p->reborn;

    ENSURE(sim->current != p); /* its effects may point into its memory */
    sim->counts.crashes++;
    sim->counts.events++;
    sim_mix(sim, 100 + (uint32_t)kind, p->index, 0);
    if (sim_traces(sim, SIM_TRACE_ROLES)) {
        sim_trace_life(sim, p, "crash", kind == SIM_POWER ? "power" : "kill");
    }
    if (sim->options.outside != NULL) {
        sim->options.outside->end(sim->options.outside->context, sim, p->index, false);
    }
    sim_impact_if(sim, true, kind == SIM_POWER ? SIM_IMPACT_POWERED_OFF : SIM_IMPACT_KILLED,
                  p->index, p->index);
    (void)process_tell(sim, SIM_AT_CRASH, p->index);
    p->reborn = false;
    p->power_off = kind == SIM_POWER;
    process_release(sim, p);
    if (sim->options.outside != NULL) {
        sim_outside_died(sim, p);
    } else {
        sim_stream_died(sim, p, kind);
        sim_store_crash(sim, p, kind);
    }
    if (sim_watched(sim, SIM_AT_STEPPED)) {
        (void)process_tell(sim, SIM_AT_STEPPED, p->index);
    }
    if (reborn) {
        sim_start(sim, p->index);
    }
}

void sim_schedule_crash(struct sim *sim, struct sim_process *p, enum sim_crash_kind kind)
{
    if (!p->up) {
        return;
    }
    if (sim->current == p) {
        /* The stronger kind takes precedence. */
        p->pending_crash =
            p->pending_crash > (uint8_t)kind + 1 ? p->pending_crash : (uint8_t)((uint8_t)kind + 1);
    } else {
        process_crash(sim, p, kind);
    }
}

void sim_crash(struct sim *sim, uint32_t process, enum sim_crash_kind kind)
{
    struct sim_process *p = sim_process_at(sim, process);

    if (p->up) {
        sim_schedule_crash(sim, p, kind);
    } else if (kind == SIM_POWER && !p->power_off) {
        /* The process was already dead. Now the machine loses power, too, and with it unsynced
         * data. */
        p->power_off = true;
        sim_tcp_power_off(p);
        sim_store_crash(sim, p, kind);
    }
}

/* Failed assertions are caught as in a step. self is NULL if `make` gave up or failed. */
void sim_make(struct sim *sim, struct sim_process *p)
{
    jmp_buf *outer = sim->landing;
    struct sim_process *stepping = sim->stepping;
    jmp_buf landing;

    p->self = p->program;
    if (p->program != NULL) {
        return;
    }
    sim_set_hook(sim);
    sim->landing = &landing;
    sim->stepping = p;
    isolate_make(sim, p);
    if (_setjmp(landing) == 0) {
        p->self = p->ops->make(p->mem, p->config);
    }
    isolate_land();
    sim->stepping = stepping;
    sim->landing = outer;
    if (outer == NULL) {
        sim_clear_hook();
    }
}

bool sim_is_crash_deferred(const struct sim *sim, uint32_t process)
{
    return sim->processes[process]->crash_after_replace != 0;
}

void sim_start(struct sim *sim, uint32_t process)
{
    struct sim_process *p = sim_process_at(sim, process);

    if (p->up) {
        p->reborn = p->pending_crash != 0 || p->crash_after_replace != 0;
        return;
    }
    p->incarnation++;
    p->power_off = false;
    p->next_accepted = 0;
    p->up = true;
    p->wake_mono_us = WAKE_NEVER;
    sim_store_open(p);
    if (sim->options.outside != NULL) {
        if (!sim->options.outside->start(sim->options.outside->context, sim, process)) {
            p->up = false;
            sim_fault(sim, process, "start", span_text("the process cannot be started"));
        }
        return;
    }
    p->starting = true;
    sim_make(sim, p);
    sim_scheduled_send(sim, sim_scheduled_make(sim, SCHEDULED_BOOT, p->index, span_make(NULL, 0)),
                       sim->now_us);
}

void sim_boot(struct sim *sim, struct sim_process *p)
{
    struct input in = {.kind = IN_BOOT};
    struct file_view *views = NULL;
    uint32_t count;

    ENSURE(p->starting); /* each incarnation boots once */
    /* As in the live driver: the files that a process finds at boot are durable. */
    if (!p->disk.set.lie && p->program == NULL) {
        sim_relinks_settle_all(sim, &p->disk);
    }
    count = p->disk.count;
    p->starting = false;
    if (p->self == NULL) {
        const struct effect effect = {
            .kind = FX_HALT, .code = 1, .bytes = span_text("the configuration is invalid")};

        sim_halt(sim, p, &effect);
        return;
    }
    if (sim_traces(sim, SIM_TRACE_ROLES)) {
        sim_trace_life(sim, p, "start", "");
    }
    (void)process_tell(sim, SIM_AT_START, p->index);
    if (!p->up) {
        return;
    }
    if (count > 0) {
        views = sim_get(sim, count * sizeof(*views));
    }
    for (uint32_t i = 0; i < count; i++) {
        sim_file_forget_holes(p->disk.files[i]);
        views[i] = sim_file_view(p->disk.files[i]);
    }
    in.boot.files = views;
    in.boot.count = count;
    in.boot.seed = rand_keyed(sim->options.seed, DRAW_BOOT, p->index, p->incarnation);
    sim_buggify_boot(p, in.boot.seed);
    sim_impact_if(sim, p->clock.offset_ms != 0 || p->clock.rate_ppm != 0 || p->clock.frozen,
                  SIM_IMPACT_CLOCK, p->index, p->index);
    sim_step(sim, p, &in, NULL);
    sim_put(sim, views, count * sizeof(*views));
}

void sim_halt(struct sim *sim, struct sim_process *p, const struct effect *effect)
{
    if (sim_traces(sim, SIM_TRACE_ROLES)) {
        sim_trace_effect(sim, p, effect);
    }
    (void)sim_allow(sim, p, SIM_AT_HALT, effect);
    if (p->pending_crash == 0 && p->up) {
        process_release(sim, p);
        sim_stream_died(sim, p, SIM_KILL);
        if (p->program != NULL) {
            sim_store_crash(sim, p, SIM_KILL);
        }
        if (p->reborn) {
            p->reborn = false;
            sim_start(sim, p->index);
        }
    }
}

void sim_starve(struct sim *sim, uint32_t process, uint64_t nth)
{
    struct sim_process *p = sim_process_at(sim, process);

    p->mem->fail_at = nth == 0 || !p->up ? 0 : p->mem->get_count + nth;
    p->mem->limit_bytes = nth == 0 ? UINT64_MAX : p->mem->limit_bytes;
}

void sim_squeeze(struct sim *sim, uint32_t process, uint64_t left_bytes)
{
    struct mem *mem = sim_process_at(sim, process)->mem;

    if (sim_process_at(sim, process)->up) {
        mem->limit_bytes = mem->used_bytes + left_bytes;
        mem->fail_at = mem->fail_at == 0 ? UINT64_MAX : mem->fail_at; /* steps may fail */
    }
}

uint64_t sim_used_bytes(const struct sim *sim, uint32_t process)
{
    const struct sim_process *p = sim_process_at(sim, process);

    return p->up && p->mem != nullptr ? p->mem->used_bytes : 0;
}

void sim_set_expendable(struct sim *sim, uint32_t process, bool expendable)
{
    sim_process_at(sim, process)->expendable = expendable;
}

void sim_send_from(struct sim *sim, uint32_t process, bool elsewhere)
{
    sim_process_at(sim, process)->sends_elsewhere = elsewhere;
}

void sim_deafen(struct sim *sim, uint32_t process, bool deaf)
{
    struct sim_process *p = sim_process_at(sim, process);

    if (p->up && p->deaf != deaf) {
        p->deaf = deaf;
        sim_mix(sim, deaf ? 112 : 113, process, 0);
        if (sim_traces(sim, SIM_TRACE_ROLES)) {
            sim_trace_life(sim, p, deaf ? "deaf" : "hears", "");
        }
        sim_impact_if(sim, !deaf, SIM_IMPACT_RESUMED, process, process);
        sim_stream_hears(sim, p);
    }
}

bool sim_is_deaf(const struct sim *sim, uint32_t process)
{
    ENSURE(process < sim->process_count);
    return sim->processes[process]->deaf;
}

void sim_pause(struct sim *sim, uint32_t process)
{
    struct sim_process *p = sim_process_at(sim, process);

    if (p->up && !p->paused) {
        p->paused = true;
        sim_mix(sim, 110, process, 0);
        if (sim_traces(sim, SIM_TRACE_ROLES)) {
            sim_trace_life(sim, p, "pause", "");
        }
        if (sim->options.outside != NULL) {
            sim->options.outside->pause(sim->options.outside->context, process, true);
        }
        (void)process_tell(sim, SIM_AT_PAUSE, process);
    }
}

void sim_resume(struct sim *sim, uint32_t process)
{
    struct sim_process *p = sim_process_at(sim, process);

    if (!p->up || !p->paused) {
        return;
    }
    p->paused = false;
    if (p->program != NULL) {
        p->program->resumed_us = sim->now_us;
    }
    if (sim->options.outside != NULL) {
        sim->options.outside->pause(sim->options.outside->context, process, false);
        sim_outside_resumed(sim, p);
    }
    sim_mix(sim, 111, process, 0);
    if (sim_traces(sim, SIM_TRACE_ROLES)) {
        sim_trace_life(sim, p, "resume", "");
    }
    (void)process_tell(sim, SIM_AT_RESUME, process);
    if (p->replaced) {
        /* Finish the replace in a scheduled event, not re-entrantly inside the caller. */
        sim_scheduled_send(sim,
                           sim_scheduled_make(sim, SCHEDULED_REPLACED, process, span_make(NULL, 0)),
                           sim->now_us);
        return;
    }
    sim_release(sim, p);
}
