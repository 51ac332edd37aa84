/* runner_process.c - the faults of single processes: their life, clock and memory. Faults of their
 * disks are passed on to runner_disk.c. */
#include "sim/runner/faults/faults_in.h"

#include "base/ensure.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/evidence/runner_obligations.h"
#include "sim/runner/faults/runner_birth.h"
#include "sim/runner/faults/runner_disk.h"
#include "sim/runner/faults/runner_fault.h"
#include "sim/runner/faults/runner_fault_free.h"
#include "sim/runner/faults/runner_hit.h"
#include "sim/runner/faults/runner_log.h"
#include "sim/runner/runner_hooks.h"
#include "sim/world/faults.h"
#include "sim/world/program.h"

/* ---- reports ---- */

/* Clock skew does not count as a fault for guest_calm_us: it excuses no missed deadline. */
static void disturb_by(struct run *run, enum scn_fault fault, uint32_t process)
{
    if (fault == SCN_JUMP || fault == SCN_SKEW || fault == SCN_DRIFT) {
        return;
    }
    run_disturb(run);
    if (fault == SCN_DEAF) {
        run->processes[process].deaf_us = sim_now(run->sim);
    } else if (fault == SCN_SLOW) {
        run_touch_slowly(run, process, sim_now(run->sim));
    } else if (fault != SCN_REPAIR &&
               fault != SCN_BACKUP) { /* disk_set knows whether it repairs anything */
        run_touch(run, process, sim_now(run->sim));
    }
}

/* "crash disk=tear for 5s (was leading)" */
static void tell_process(struct run *run, uint32_t process, const struct fault *fault)
{
    char buffer[200];
    char value_room[300];
    struct text text;
    struct text values;
    size_t args_at = strlen(fault->verb->name) + 1;
    uint32_t state = run->processes[process].state;
    bool client = run->processes[process].client;

    if (!run->guest_run->telling) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, fault->verb->name);
    fault_put_args(fault, &text);
    fault_put_duration(fault, &text);
    text_init(&values, value_room, sizeof(value_room));
    text_format(&values, "kind=%s", fault->verb->name);
    if (text.len > args_at) {
        run_put_value(&values, "args", span_make(text.at + args_at, text.len - args_at));
    }
    if (!client && !run->processes[process].down && state > 0 &&
        state < run->scenario->guest->state_count) {
        const char *was = run->scenario->guest->states[state].name;

        text_format(&text, " (was %s)", was);
        run_put_value(&values, "was", span_text(was));
    }
    run_tell_fault(run, process, RUN_CODE_FAULT, values.at, span_make(text.at, text.len));
}

/* Faults that have the same effect on the guest are reported to it with the same word. */
static void hit_process(struct run *run, uint32_t process, const struct fault *fault, bool first)
{
    const struct scn_arg *args = fault->args;
    const char *word = fault->verb->name;

    if (fault->verb->fault == SCN_CRASH &&
        (args[SCN_CRASH_DISK].given ||
         (args[SCN_CRASH_KIND].given && args[SCN_CRASH_KIND].number == 1))) {
        word = "power";
    } else if (fault->verb->fault == SCN_STOP || fault->verb->fault == SCN_RESTART) {
        word = "crash";
    } else if (fault->verb->fault == SCN_SKEW) {
        word = "jump";
    }
    fault_hit(run, fault, process, word, first);
    tell_process(run, process, fault);
}

/* ---- crashes ---- */

static void crash_disk_back(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;
    struct sim_disk disk;
    uint32_t process = (uint32_t)argument;

    sim_get_disk(sim, process, &disk);
    disk.keep_ppm = run_base_disk(run, process)->keep_ppm;
    disk.tear_ppm = run_base_disk(run, process)->tear_ppm;
    sim_set_disk(sim, process, &disk);
}

/* Set what the coming power loss does to unsynced writes; the base settings return after it. */
static void crash_disk(struct run *run, uint32_t process, uint32_t keep_ppm, uint32_t tear_ppm)
{
    struct sim_disk disk;

    if (!run_disk_remember(run)) {
        return;
    }
    sim_get_disk(run->sim, process, &disk);
    disk.keep_ppm = keep_ppm;
    disk.tear_ppm = tear_ppm;
    sim_set_disk(run->sim, process, &disk);
    run->processes[process].disk_back = true;
}

/* Prepare the disk for a crash that follows at once. */
static void crash_prepare(struct run *run, const struct fault *fault, uint32_t process,
                          enum sim_crash_kind *kind)
{
    const struct scn_arg *disk = &fault->args[SCN_CRASH_DISK];
    const struct scn_arg *how = &fault->args[SCN_CRASH_KIND];

    *kind = SIM_KILL;
    run->processes[process].stopped = fault->verb->fault == SCN_STOP && fault->for_us == 0;
    if (fault->verb->fault == SCN_STOP) {
        *kind = SIM_POWER;
        crash_disk(run, process, 1000000, 0);
        return;
    }
    if (fault->verb->fault != SCN_CRASH) {
        return;
    }
    *kind = how->given && how->number == 1 ? SIM_POWER : SIM_KILL;
    if (*kind == SIM_POWER || disk->given) {
        run_note_power_off(run);
    }
    if (run->has_program && (*kind == SIM_POWER || disk->given)) {
        run->hooks->power_loss(run, process);
    }
    if (!disk->given) {
        return;
    }
    *kind = SIM_POWER;
    switch (disk->number) {
    case 0:
        crash_disk(run, process, 0, 0);
        return;
    case 1:
        crash_disk(run, process, 1000000, 0);
        return;
    case 2:
        crash_disk(run, process, 0, 1000000);
        return;
    default:
        UNREACHABLE();
    }
}

static void crash_now(struct run *run, const struct fault *fault, uint32_t process)
{
    enum sim_crash_kind kind = SIM_KILL;

    if (!sim_is_up(run->sim, process)) {
        return;
    }
    if (fault->verb->fault != SCN_RESTART) {
        crash_prepare(run, fault, process, &kind);
    }
    sim_crash(run->sim, process, kind);
}

/* ---- ending faults ---- */

static void start_again(struct run *run, uint32_t process)
{
    if (!run->processes[process].stopped) {
        run_twins_prepare(run, process);
        sim_start(run->sim, process);
    }
}

static void stall_end(struct run *run, uint32_t process)
{
    if (run->processes[process].stalling) {
        run->hooks->stall(run, NULL, process);
    }
}

static void process_end(struct run *run, const struct fault *fault, uint32_t process)
{
    switch (fault->verb->fault) {
    case SCN_CRASH:
    case SCN_STOP:
        start_again(run, process);
        return;
    case SCN_PAUSE:
        sim_resume(run->sim, process);
        return;
    case SCN_STALL_THREADS:
        stall_end(run, process);
        return;
    case SCN_DEAF:
        sim_deafen(run->sim, process, false);
        return;
    case SCN_SKEW:
        run->processes[process].clock.offset_ms = 0;
        sim_set_clock(run->sim, process, &run->processes[process].clock);
        return;
    case SCN_DRIFT:
        run->processes[process].clock.rate_ppm = 0;
        sim_set_clock(run->sim, process, &run->processes[process].clock);
        return;
    case SCN_STARVE: /* restart it, as a supervisor would */
        sim_starve(run->sim, process, 0);
        start_again(run, process);
        return;
    case SCN_FREEZE_CLOCK:
        run->processes[process].clock.frozen = false;
        sim_set_clock(run->sim, process, &run->processes[process].clock);
        return;
    default:
        fault_disk_end(run, fault, process);
        return;
    }
}

static void tell_process_end(struct run *run, uint32_t process, const struct scn_verb *fault)
{
    bool starts = fault->fault == SCN_CRASH || fault->fault == SCN_STOP;
    char buffer[80];
    char value_room[80];
    struct text text;
    struct text values;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, starts ? "start after %s" : "end of %s", fault->name);
    text_init(&values, value_room, sizeof(value_room));
    text_format(&values, starts ? "kind=start after=%s" : "kind=%s", fault->name);
    run_tell_fault(run, process, starts ? RUN_CODE_FAULT : RUN_CODE_FAULT_END, values.at,
                   span_make(text.at, text.len));
}

void fault_process_end(struct run *run, const struct fault *fault)
{
    const struct guest_set *set = &fault->groups[0];

    for (uint32_t p = guest_set_next(set, 0); p != SIM_NONE; p = guest_set_next(set, p + 1)) {
        disturb_by(run, fault->verb->fault, p);
        tell_process_end(run, p, fault->verb);
        fault_await_end(run, fault, p, p);
        process_end(run, fault, p);
    }
}

/* ---- faults of processes ---- */

static void starve(struct run *run, const struct scn_arg *args, uint32_t process)
{
    const struct scn_arg *nth = &args[SCN_STARVE_NTH];
    const struct scn_arg *left = &args[SCN_STARVE_LEFT];

    if (sim_is_program(run->sim, process)) {
        guest_refuse(run->guest_run, process, "starve", "it needs a hook in the allocator");
        return;
    }
    if (left->given) {
        sim_squeeze(run->sim, process, (uint64_t)left->number << 10);
    }
    if (nth->given || !left->given) {
        sim_starve(run->sim, process, nth->given ? (uint64_t)nth->number : 1);
    }
}

static void process_act(struct run *run, const struct fault *fault, uint32_t process)
{
    struct sim_clock *clock = &run->processes[process].clock;

    switch (fault->verb->fault) {
    case SCN_CRASH:
    case SCN_STOP:
        crash_now(run, fault, process);
        return;
    case SCN_RESTART:
    case SCN_START:
        run->processes[process].stopped = false;
        if (fault->verb->fault == SCN_RESTART) {
            crash_now(run, fault, process);
        }
        run_twins_prepare(run, process);
        sim_start(run->sim, process);
        return;
    case SCN_PAUSE:
        sim_pause(run->sim, process);
        return;
    case SCN_RESUME:
        sim_resume(run->sim, process);
        sim_deafen(run->sim, process, false);
        stall_end(run, process);
        return;
    case SCN_STALL_THREADS:
        run->hooks->stall(run, fault, process);
        return;
    case SCN_DEAF:
        sim_deafen(run->sim, process, true);
        return;
    case SCN_MOVE:
        sim_move(run->sim, process);
        return;
    case SCN_SKEW:
        clock->offset_ms = fault->args[0].number / 1000;
        sim_set_clock(run->sim, process, clock);
        return;
    case SCN_JUMP:
        clock->offset_ms += fault->args[0].number / 1000;
        sim_set_clock(run->sim, process, clock);
        return;
    case SCN_DRIFT:
        clock->rate_ppm = (int32_t)fault->args[0].number;
        sim_set_clock(run->sim, process, clock);
        return;
    case SCN_FREEZE_CLOCK:
        run->processes[process].frozen_us =
            clock->frozen ? run->processes[process].frozen_us : sim_now(run->sim);
        clock->frozen = true;
        sim_set_clock(run->sim, process, clock);
        return;
    case SCN_STARVE:
        starve(run, fault->args, process);
        return;
    default:
        fault_disk_begin(run, fault, process);
        return;
    }
}

/* Why a fault changes nothing, such as a crash of a process that is down; RUN_NOOP_NONE if it
 * has an effect. */
static enum run_noop_reason process_idle(const struct run *run, enum scn_fault fault,
                                         uint32_t process)
{
    bool up = sim_is_up(run->sim, process);

    if (run_shelters(run, process, &scn_verbs[fault])) {
        return RUN_NOOP_SHELTERED;
    }
    if (run->processes[process].retired) {
        return RUN_NOOP_RETIRED;
    }
    if ((fault == SCN_CRASH || fault == SCN_STOP || fault == SCN_PAUSE || fault == SCN_DEAF) &&
        !up) {
        return RUN_NOOP_DOWN;
    }
    if (fault == SCN_START && up && !sim_is_crash_deferred(run->sim, process)) {
        return RUN_NOOP_UP;
    }
    if (fault == SCN_RESUME && !run->processes[process].paused && !sim_is_deaf(run->sim, process) &&
        !run->processes[process].stalling) {
        return RUN_NOOP_NOT_PAUSED;
    }
    if (fault == SCN_STALL_THREADS && !sim_is_program(run->sim, process)) {
        return RUN_NOOP_NO_THREADS;
    }
    return RUN_NOOP_NONE;
}

/* A new address shows on the links of the process. */
static void await_process(struct run *run, const struct fault *fault, uint32_t process)
{
    fault_await(run, fault, process, process);
    for (uint32_t p = 0; fault->verb->fault == SCN_MOVE && p < run->process_count; p++) {
        fault_await(run, fault, process, p);
        fault_await(run, fault, p, process);
    }
}

bool fault_process_begin(struct run *run, struct fault *fault)
{
    const struct guest_set set = fault->groups[0];
    struct guest_set *hit = &fault->groups[0];

    ENSURE(fault->group_count == 1);
    *hit = (struct guest_set){0};
    for (uint32_t p = guest_set_next(&set, 0); p != SIM_NONE; p = guest_set_next(&set, p + 1)) {
        enum run_noop_reason idle = process_idle(run, fault->verb->fault, p);

        if (idle != RUN_NOOP_NONE) {
            if (!guest_set_has(&fault->of_event, p) || idle == RUN_NOOP_SHELTERED) {
                fault_noop(run, fault, idle);
            }
            continue;
        }
        hit_process(run, p, fault, guest_set_count(hit) == 0);
        disturb_by(run, fault->verb->fault, p);
        await_process(run, fault, p);
        if (!run_is_sabotaged(run, fault->verb->name)) {
            process_act(run, fault, p);
        }
        /* These have had their effect by now, and must not get the credit for a later fault. */
        run_await_end(run, 0, IMPACT(DAMAGED) | (sim_is_up(run->sim, p) ? IMPACT(CLOCK) : 0), p, p);
        guest_set_add(hit, p);
    }
    return guest_set_count(hit) > 0;
}

enum sim_verdict fault_crash_in_step(struct run *run, const struct fault *fault, uint32_t process,
                                     bool before)
{
    enum sim_crash_kind kind = SIM_KILL;

    tell_process(run, process, fault);
    run_note_fault(run, fault->line, NULL, process);
    run_note_acted(run);
    run_disturb(run);
    fault_await(run, fault, process, process);
    if (fault->verb->fault != SCN_RESTART) {
        crash_prepare(run, fault, process, &kind);
    }
    run_count_fault(run, kind == SIM_POWER && fault->verb->fault == SCN_CRASH ? "power" : "crash");
    sim_crash_verdict_kind(run->sim, kind);
    return before ? SIM_CRASH_BEFORE : SIM_CRASH_AFTER;
}

void run_crash_happened(struct run *run, uint32_t process)
{
    if (run->processes[process].disk_back) {
        run->processes[process].disk_back = false;
        sim_schedule(run->sim, sim_now(run->sim), crash_disk_back, run, process);
    }
}
