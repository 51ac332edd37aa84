#include "sim/runner/runner_in.h"

#include "base/ensure.h"
#include "sim/runner/builtin.h"
#include "sim/world/program.h"

/* ---- reports ---- */

void run_tell_fault(struct run *run, uint32_t process, const char *code, const char *values,
                    struct span words)
{
    guest_say_line(&run->face, &(struct guest_line){GUEST_SAY_FAULT, process, code, values, words});
    /* The plot shows the end of a fault without a label. */
    if (run->options.record && strcmp(code, RUN_CODE_FAULT_END) != 0) {
        run_record_tick(run, process, GUEST_SAY_FAULT, words);
    }
}

void run_put_value(struct text *values, const char *name, struct span value)
{
    text_format(values, " %s=\"", name);
    text_quoted(values, value);
    text_char(values, '"');
}

void run_hit(struct run *run, uint32_t process, const char *fault)
{
    run_count_fault(run, fault);
    run_states_fault(run, process, fault);
    if (run->scenario->guest->fault != NULL && !sim_is_twin(run->sim, process)) {
        run->scenario->guest->fault(&run->face, process, fault);
    }
}

/* Clock skew does not count as a fault for guest_calm_us: it excuses no missed deadline. */
static void disturb_by(struct run *run, enum scn_fault fault, uint32_t process)
{
    if (fault == SCN_JUMP || fault == SCN_SKEW || fault == SCN_DRIFT) {
        return;
    }
    run_disturb(run);
    if (fault == SCN_DEAF) {
        run->deaf_us[process] = sim_now(run->sim);
    } else if (fault != SCN_REPAIR &&
               fault != SCN_BACKUP) { /* disk_set knows whether it repairs anything */
        run_touch(run, process, sim_now(run->sim));
    }
}

/* "crash disk=tear for 5s (was leading)" */
static void tell_process(struct run *run, uint32_t process, const struct scn_action *action)
{
    char room[200];
    char value_room[300];
    struct text text;
    struct text values;
    size_t args_at = strlen(action->fault->name) + 1;
    uint32_t state = run->state[process];
    bool client = run->process_client[process];

    if (!run->face.telling) {
        return;
    }
    text_init(&text, room, sizeof(room));
    text_str(&text, action->fault->name);
    for (uint32_t i = 0; i < action->fault->param_count; i++) {
        if (action->args[i].given) {
            text_char(&text, ' ');
            if ((action->fault->params[i].flags & GUEST_KEYED) != 0) {
                text_str(&text, action->fault->params[i].name);
                text_char(&text, '=');
            }
            text_span(&text, action->args[i].text);
        }
    }
    if (action->for_us > 0) {
        text_str(&text, " for ");
        scenario_print_time(&text, (int64_t)action->for_us);
    }
    text_init(&values, value_room, sizeof(value_room));
    text_format(&values, "kind=%s", action->fault->name);
    if (text.len > args_at) {
        run_put_value(&values, "args", span_make(text.at + args_at, text.len - args_at));
    }
    if (!client && !run->down[process] && state > 0 && state < run->scenario->guest->state_count) {
        const char *was = run->scenario->guest->states[state].name;

        text_format(&text, " (was %s)", was);
        run_put_value(&values, "was", span_text(was));
    }
    run_tell_fault(run, process, RUN_CODE_FAULT, values.at, span_make(text.at, text.len));
}

/* Faults that have the same effect on the guest are reported to it with the same word. */
static void hit_process(struct run *run, uint32_t process, const struct scn_action *action)
{
    const struct scn_arg *args = action->args;
    const char *word = action->fault->name;

    if (action->fault->fault == SCN_CRASH &&
        (args[SCN_CRASH_DISK].given ||
         (args[SCN_CRASH_KIND].given && args[SCN_CRASH_KIND].number == 1))) {
        word = "power";
    } else if (action->fault->fault == SCN_STOP || action->fault->fault == SCN_RESTART) {
        word = "crash";
    } else if (action->fault->fault == SCN_SKEW) {
        word = "jump";
    }
    run_hit(run, process, word);
    tell_process(run, process, action);
}

/* ---- crashes ---- */

static void crash_disk_back(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;
    struct sim_disk disk;
    uint32_t process = (uint32_t)argument;

    sim_get_disk(sim, process, &disk);
    disk.keep_ppm = run->base_disks[process].keep_ppm;
    disk.tear_ppm = run->base_disks[process].tear_ppm;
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
    run->disk_back[process] = true;
}

void run_crash_prepare(struct run *run, const struct scn_action *action, uint32_t process,
                       enum sim_crash_kind *kind)
{
    const struct scn_arg *disk = &action->args[SCN_CRASH_DISK];
    const struct scn_arg *how = &action->args[SCN_CRASH_KIND];

    *kind = SIM_KILL;
    run->stopped[process] = action->fault->fault == SCN_STOP && action->for_us == 0;
    if (action->fault->fault == SCN_STOP) {
        *kind = SIM_POWER;
        crash_disk(run, process, 1000000, 0);
        return;
    }
    if (action->fault->fault != SCN_CRASH) {
        return;
    }
    *kind = how->given && how->number == 1 ? SIM_POWER : SIM_KILL;
    if (*kind == SIM_POWER || disk->given) {
        run_note_power_loss(run, process);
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

static void crash_now(struct run *run, const struct scn_action *action, uint32_t process)
{
    enum sim_crash_kind kind = SIM_KILL;

    if (!sim_is_up(run->sim, process)) {
        return;
    }
    if (action->fault->fault != SCN_RESTART) {
        run_crash_prepare(run, action, process, &kind);
    }
    sim_crash(run->sim, process, kind);
}

/* ---- ending faults ---- */

struct act_end {
    const struct scn_action *action;
    uint32_t line;
    struct guest_set set;
};

static void start_again(struct run *run, uint32_t process)
{
    if (!run->stopped[process]) {
        run_twins_prepare(run, process);
        sim_start(run->sim, process);
    }
}

static void process_end(struct run *run, const struct scn_action *action, uint32_t process)
{
    switch (action->fault->fault) {
    case SCN_CRASH:
    case SCN_STOP:
        start_again(run, process);
        return;
    case SCN_PAUSE:
        sim_resume(run->sim, process);
        return;
    case SCN_STALL_THREADS:
        run_stall_end(run, process);
        return;
    case SCN_DEAF:
        sim_deafen(run->sim, process, false);
        return;
    case SCN_SKEW:
        run->clocks[process].offset_ms = 0;
        sim_set_clock(run->sim, process, &run->clocks[process]);
        return;
    case SCN_DRIFT:
        run->clocks[process].rate_ppm = 0;
        sim_set_clock(run->sim, process, &run->clocks[process]);
        return;
    case SCN_STARVE: /* restart it, as a supervisor would */
        sim_starve(run->sim, process, 0);
        start_again(run, process);
        return;
    case SCN_FREEZE_CLOCK:
        run->clocks[process].frozen = false;
        sim_set_clock(run->sim, process, &run->clocks[process]);
        return;
    default:
        run_disk_end(run, action, process);
        return;
    }
}

static void tell_process_end(struct run *run, uint32_t process, const struct scn_verb *fault)
{
    bool starts = fault->fault == SCN_CRASH || fault->fault == SCN_STOP;
    char room[80];
    char value_room[80];
    struct text text;
    struct text values;

    text_init(&text, room, sizeof(room));
    text_format(&text, starts ? "start after %s" : "end of %s", fault->name);
    text_init(&values, value_room, sizeof(value_room));
    text_format(&values, starts ? "kind=start after=%s" : "kind=%s", fault->name);
    run_tell_fault(run, process, starts ? RUN_CODE_FAULT : RUN_CODE_FAULT_END, values.at,
                   span_make(text.at, text.len));
}

static void act_end(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;
    const struct act_end *end = (const struct act_end *)(uintptr_t)argument;
    enum scn_fault fault = end->action->fault->fault;

    (void)sim;
    if (run->over) {
        return;
    }
    for (uint32_t p = guest_set_next(&end->set, 0); p != SIM_NONE;
         p = guest_set_next(&end->set, p + 1)) {
        disturb_by(run, fault, p);
        tell_process_end(run, p, end->action->fault);
        run_await_end(run, end->line, 0, p, p);
        process_end(run, end->action, p);
    }
    run_dirty(run);
}

/* ---- faults of processes ---- */

static void starve(struct run *run, const struct scn_arg *args, uint32_t process)
{
    const struct scn_arg *nth = &args[SCN_STARVE_NTH];
    const struct scn_arg *left = &args[SCN_STARVE_LEFT];

    if (sim_is_program(run->sim, process)) {
        guest_refuse(&run->face, process, "starve", "it needs a hook in the allocator");
        return;
    }
    if (left->given) {
        sim_squeeze(run->sim, process, (uint64_t)left->number << 10);
    }
    if (nth->given || !left->given) {
        sim_starve(run->sim, process, nth->given ? (uint64_t)nth->number : 1);
    }
}

static void process_act(struct run *run, const struct scn_line *line,
                        const struct scn_action *action, uint32_t process)
{
    struct sim_clock *clock = &run->clocks[process];

    switch (action->fault->fault) {
    case SCN_CRASH:
    case SCN_STOP:
        crash_now(run, action, process);
        return;
    case SCN_RESTART:
    case SCN_START:
        run->stopped[process] = false;
        if (action->fault->fault == SCN_RESTART) {
            crash_now(run, action, process);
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
        run_stall_end(run, process);
        return;
    case SCN_STALL_THREADS:
        run_stall_begin(run, action->args, process);
        return;
    case SCN_DEAF:
        sim_deafen(run->sim, process, true);
        return;
    case SCN_MOVE:
        sim_move(run->sim, process);
        return;
    case SCN_SKEW:
        clock->offset_ms = action->args[0].number / 1000;
        sim_set_clock(run->sim, process, clock);
        return;
    case SCN_JUMP:
        clock->offset_ms += action->args[0].number / 1000;
        sim_set_clock(run->sim, process, clock);
        return;
    case SCN_DRIFT:
        clock->rate_ppm = (int32_t)action->args[0].number;
        sim_set_clock(run->sim, process, clock);
        return;
    case SCN_FREEZE_CLOCK:
        clock->frozen = true;
        sim_set_clock(run->sim, process, clock);
        return;
    case SCN_STARVE:
        starve(run, action->args, process);
        return;
    default:
        run_disk_fault(run, line, action, process);
        return;
    }
}

/* Why a fault changes nothing, such as a crash of a process that is down; RUN_NOOP_NONE if it
 * has an effect. */
static enum run_noop_reason process_idle(const struct run *run, enum scn_fault fault,
                                         uint32_t process)
{
    bool up = sim_is_up(run->sim, process);

    if ((fault == SCN_CRASH || fault == SCN_STOP || fault == SCN_PAUSE || fault == SCN_DEAF) &&
        !up) {
        return RUN_NOOP_DOWN;
    }
    if (fault == SCN_START && up) {
        return RUN_NOOP_UP;
    }
    if (fault == SCN_RESUME && !run->paused[process] && !sim_is_deaf(run->sim, process) &&
        !run_is_stalling(run, process)) {
        return RUN_NOOP_NOT_PAUSED;
    }
    if (fault == SCN_STALL_THREADS && !sim_is_program(run->sim, process)) {
        return RUN_NOOP_NO_THREADS;
    }
    return RUN_NOOP_NONE;
}

/* A new address shows on the links of the process. */
static void await_process(struct run *run, const struct scn_action *action, uint32_t process)
{
    run_await(run, action, process, process);
    for (uint32_t p = 0; action->fault->fault == SCN_MOVE && p < run->process_count; p++) {
        run_await(run, action, process, p);
        run_await(run, action, p, process);
    }
}

static void process_fault(struct run *run, const struct scn_line *line,
                          const struct scn_action *action, const struct run_where *where)
{
    struct act_end *end = run_get(run, sizeof(*end));
    struct guest_set set;

    if (end == NULL) {
        return;
    }
    run_resolve(run, &action->groups[0], where, NULL, &set);
    if (guest_set_count(&set) == 0) {
        run_noop(run, line, RUN_NOOP_NO_ROLE);
        return;
    }
    if (action->groups[0].count > 1 && !run_roles_filled(run, &action->groups[0], where)) {
        run_noop(run, line, RUN_NOOP_NO_ROLE);
    }
    end->action = action;
    end->line = line->number;
    for (uint32_t p = guest_set_next(&set, 0); p != SIM_NONE; p = guest_set_next(&set, p + 1)) {
        enum run_noop_reason idle = process_idle(run, action->fault->fault, p);

        if (idle != RUN_NOOP_NONE) {
            if (p != where->self) { /* it was already crashed by the verdict */
                run_noop(run, line, idle);
            }
            continue;
        }
        hit_process(run, p, action);
        disturb_by(run, action->fault->fault, p);
        await_process(run, action, p);
        if (!run_is_sabotaged(run, action->fault->name)) {
            process_act(run, line, action, p);
        }
        /* These have had their effect by now, and must not get the credit for a later fault. */
        run_await_end(run, 0, IMPACT(DAMAGED) | (sim_is_up(run->sim, p) ? IMPACT(CLOCK) : 0), p, p);
        guest_set_add(&end->set, p);
    }
    if (action->for_us > 0 && guest_set_count(&end->set) > 0) {
        sim_schedule(run->sim, sim_now(run->sim) + action->for_us, act_end, run,
                     (uint64_t)(uintptr_t)end);
    }
}

enum sim_verdict run_crash_by_verdict(struct run *run, const struct scn_action *action,
                                      uint32_t process, bool before)
{
    enum sim_crash_kind kind = SIM_KILL;

    tell_process(run, process, action);
    if (run->acting != 0 && run->acting <= run->scenario->line_count) {
        run_note_fault(run, &run->scenario->lines[run->acting - 1], NULL, process);
    }
    run->acted_us = sim_now(run->sim);
    run_disturb(run);
    run_await(run, action, process, process);
    if (action->fault->fault != SCN_RESTART) {
        run_crash_prepare(run, action, process, &kind);
    }
    run_count_fault(run,
                    kind == SIM_POWER && action->fault->fault == SCN_CRASH ? "power" : "crash");
    sim_crash_verdict_kind(run->sim, kind);
    if (action->for_us > 0) {
        struct act_end *end = run_get(run, sizeof(*end));

        if (end != NULL) {
            end->action = action;
            guest_set_add(&end->set, process);
            run->crash_end[process] = end;
        }
    }
    return before ? SIM_CRASH_BEFORE : SIM_CRASH_AFTER;
}

void run_crash_happened(struct run *run, uint32_t process)
{
    const struct act_end *end = run->crash_end[process];

    if (run->disk_back[process]) {
        run->disk_back[process] = false;
        sim_schedule(run->sim, sim_now(run->sim), crash_disk_back, run, process);
    }
    if (end != NULL) {
        run->crash_end[process] = NULL;
        sim_schedule(run->sim, sim_now(run->sim) + end->action->for_us, act_end, run,
                     (uint64_t)(uintptr_t)end);
    }
}

static void fault_act(struct run *run, const struct scn_line *line, const struct scn_action *action,
                      const struct run_where *where)
{
    switch (action->fault->scope) {
    case SCN_SCOPE_NONE:
        ENSURE(action->fault->fault == SCN_END);
        guest_say_line(&run->face, &(struct guest_line){GUEST_SAY_FAULT, SIM_NONE, RUN_CODE_END,
                                                        NULL, span_text("end of the run")});
        run_meet(run, line->number, 0);
        run->ended_by_line = true;
        sim_stop(run->sim);
        return;
    case SCN_SCOPE_LINK_MAYBE:
        if (action->fault->fault == SCN_DROP && action->group_count == 0) {
            return; /* already done by the verdict of the tap */
        }
        run_link_fault(run, line, action, where);
        return;
    case SCN_SCOPE_LINK:
    case SCN_SCOPE_GROUPS:
        run_link_fault(run, line, action, where);
        return;
    case SCN_SCOPE_ROLES:
        if (action->fault->fault == SCN_ISOLATE) {
            run_link_fault(run, line, action, where);
        } else {
            process_fault(run, line, action, where);
        }
        return;
    }
}

/* ---- verbs of the guest ---- */

/* `batch` is NULL if the operation has no name. */
static void verb_call(struct run *run, const struct scn_line *line, struct run_batch *batch,
                      const struct run_where *where, uint32_t process)
{
    const struct scn_action *action = line->action;
    const struct guest_verb *verb = action->verb;
    struct guest_value values[GUEST_PARAM_MAX];
    struct guest_call call = {.process = process,
                              .values = values,
                              .words = run_with_round(run, action->words, where->round)};
    uint64_t noops;
    enum err err;

    ENSURE(verb->param_count <= GUEST_PARAM_MAX);
    run_values(run, verb->params, verb->param_count, action->args, where, values);
    if (verb->operation) {
        struct span label = {0};

        if (action->as != SCN_NONE) {
            label = run->scenario->names[action->as].text;
        }
        call.op = run_op_begin(run, process, (uint32_t)(verb - run->scenario->guest->verbs), label,
                               call.words);
        if (call.op == NULL) {
            return;
        }
        /* The first repetition of a named operation is shown, as an example of the others. */
        call.op->routine =
            action->as == SCN_NONE ? where->round > 0 : where->round > 1 && run_acting_repeats(run);
        if (batch != NULL) {
            run_batch_add(run, batch, call.op);
        }
    }
    noops = run->noop_times;
    err = run_twins_call(run, verb, call);
    if (err != ERR_OK) {
        if (call.op != NULL) {
            guest_op_end(&run->face, call.op->tag, GUEST_OP_FAILED, span_text(err_text(err)));
        }
        run_noop_error(run, line, err);
    } else {
        run_note_effect(run, line, noops);
    }
}

/* `times=N`: run the verb N times at the same instant, so that the requests leave together. $n is
 * their number, counted over all rounds of an `every` line. */
static void verb_calls(struct run *run, const struct scn_line *line, struct run_batch *batch,
                       const struct run_where *where, uint32_t process)
{
    const struct scn_action *action = line->action;
    struct run_where each = *where;

    if (action->times == 0) {
        verb_call(run, line, batch, where, process);
        return;
    }
    each.round = (where->round > 0 ? where->round - 1 : 0) * action->times;
    for (uint32_t i = 0; i < action->times && !run->failed; i++) {
        each.round++;
        verb_call(run, line, batch, &each, process);
    }
}

static void verb_act(struct run *run, const struct scn_line *line, const struct scn_action *action,
                     const struct run_where *where)
{
    struct run_batch *batch = run_batch_begin(run, line, action->as);
    struct guest_set set;

    if (action->verb->subject == GUEST_ON_NONE) {
        verb_call(run, line, batch, where, SIM_NONE);
        return;
    }
    run_resolve(run, &action->groups[0], where, NULL, &set);
    if (guest_set_count(&set) == 0) {
        run_noop(run, line, RUN_NOOP_NO_ROLE);
        return;
    }
    for (uint32_t p = guest_set_next(&set, 0); p != SIM_NONE; p = guest_set_next(&set, p + 1)) {
        if (run->process_client[p] != (action->verb->subject == GUEST_ON_CLIENT)) {
            run_noop(run, line,
                     run->process_client[p] ? RUN_NOOP_SERVER_ONLY : RUN_NOOP_CLIENT_ONLY);
        } else if (!sim_is_up(run->sim, p)) {
            run_noop(run, line, RUN_NOOP_DOWN);
        } else if (action->verb->operation && sim_is_program(run->sim, p) &&
                   run->scenario->guest->service == NULL) {
            guest_refuse(&run->face, p, action->verb->name,
                         "an unmodified program makes its own requests; use `input` to direct it");
        } else {
            verb_calls(run, line, batch, where, p);
        }
    }
}

/* Detect endless loops: `whenever X crashes: start X` with `whenever X starts: crash X` would never
 * let time pass. */
static bool is_endless(struct run *run)
{
    uint64_t now = sim_now(run->sim);

    run->instant_count = now == run->instant_us ? run->instant_count + 1 : 0;
    run->instant_us = now;
    if (run->instant_count < RUN_INSTANT_MAX) {
        return false;
    }
    run->endless = true;
    run->over = true;
    sim_stop(run->sim);
    return true;
}

void run_act(struct run *run, const struct scn_line *line, const struct scn_action *action,
             const struct run_where *where)
{
    uint32_t before = run->acting;

    if (line->lost || run->over || run_leaves_out(run, action) || is_endless(run)) {
        return;
    }
    run->acting = line->number;
    run->activity++;
    run_reach(run, line);
    run_workload_acts(run, action);
    /* The verbs of other guests may well change nothing. */
    if (run_disturbs(action) && (action->fault != NULL || run->scenario->guest->maker != NULL) &&
        run->booted && run->later_count == 0) {
        run_ask_before_fault(run, line);
    }
    if (run_disturbs(action) || (action->fault != NULL && scn_repairs(action->fault->fault))) {
        run_note_action(run, line, where);
    }
    if (action->fault != NULL) {
        run->acted_us = sim_now(run->sim);
        run->last_fault = line;
        run->last_fault_us = sim_now(run->sim);
        fault_act(run, line, action, where);
    } else {
        verb_act(run, line, action, where);
    }
    run->acting = before;
    run_dirty(run);
}
