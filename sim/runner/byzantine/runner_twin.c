#include "sim/runner/byzantine/runner_twin.h"

#include "sim/byzantine.h"
#include "sim/runner/builtin.h"
#include "sim/runner/byzantine/runner_byz.h"
#include "sim/runner/faults/runner_birth.h"
#include "sim/runner/faults/runner_disk.h"
#include "sim/runner/runner_match.h"
#include "sim/world/program.h"
#include "sim/world/twin.h"

struct run_twins {
    uint32_t (*add_program)(struct guest_run *run, const char *name, uint32_t original);
    struct guest_run *adding_guest_run;
    struct guest_set initialising; /* see guest_set_initialising */
    struct guest_set heard; /* the faulty processes from which an honest server has received data */
};
RUN_STRUCT_SIZE(twins);

static bool knows_twins(const struct run *run)
{
    const struct guest_byzantine *byzantine = run->scenario->guest->byzantine;

    return byzantine != NULL && byzantine->knows_twins;
}

void guest_set_twins(struct guest_run *run,
                     uint32_t (*add)(struct guest_run *run, const char *name, uint32_t original))
{
    run_of(run)->twins->add_program = add;
    run_of(run)->twins->adding_guest_run = run;
}

static enum sim_verdict hear(void *context, struct sim *sim, const struct sim_event *event)
{
    struct run *run = context;

    (void)sim;
    if (event->process < run->server_count && !guest_lies(run->guest_run, event->process) &&
        guest_lies(run->guest_run, event->peer)) {
        guest_set_add(&run->twins->heard, event->peer);
    }
    return SIM_GO;
}

bool run_twins_are_programs(const struct run *run)
{
    return run->twins->add_program != NULL;
}

bool run_twins_are_heard(const struct run *run, uint32_t twin)
{
    return guest_set_has(&run->twins->heard, twin) &&
           guest_set_has(&run->twins->heard, sim_original(run->sim, twin));
}

uint32_t run_twin_of_line(const struct run *run, const struct scn_line *line)
{
    return sim_count(run->sim) + run->scenario->names[line->name].index;
}

bool run_twins_build(struct run *run)
{
    const struct scenario *scenario = run->scenario;

    if (scenario->twin_count > 0 && run->options.outside != NULL) {
        return run_defect(run, "real processes cannot have twins", "");
    }
    for (uint32_t i = 0; scenario->twin_count > 0 && i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        if (line->kind == SCN_TWIN && layers_have(scenario->guest, LAYER_ENSEMBLE)) {
            run->refused = line;
            return run_defect(run, "a cluster with zookeeper= cannot have twins", "");
        }
        if (line->kind == SCN_TWIN) {
            uint32_t original = scenario->names[line->from.at[0].index].index;
            const char *name = (const char *)scenario->names[line->name].text.at;
            uint32_t twin =
                run->twins->add_program != NULL
                    ? run->twins->add_program(run->twins->adding_guest_run, name, original)
                    : sim_add_twin(run->sim, name, original);

            if (twin == SIM_NONE) {
                return run_defect(run, "out of memory while adding a twin", "");
            }
            run_add_liar(run, original);
            run_add_liar(run, twin);
        }
    }
    return true;
}

static void start_twin(struct sim *sim, void *context, uint64_t line_index)
{
    struct run *run = context;
    const struct scn_line *line = &run->scenario->lines[line_index];
    const uint32_t twin = run_twin_of_line(run, line);

    if (run->over || run->processes[twin].born ||
        guest_set_has(&run->twins->initialising, sim_original(sim, twin))) {
        return;
    }
    run_twins_prepare(run, twin);
    if (line->time_us > 0 || sim_is_up(sim, sim_original(sim, twin))) {
        sim_start(sim, twin);
    }
}

void run_twins_keep_first(struct run *run, uint32_t process)
{
    if ((run_has_lies(run) || run->scenario->twin_count > 0) && sim_is_program(run->sim, process) &&
        !guest_set_has(&run->twins->initialising, process)) {
        run_disk_keep_first(run, process);
    }
}

void guest_set_initialising(struct guest_run *run, uint32_t process, bool initialising)
{
    struct run *whole = run_of(run);

    if (initialising) {
        guest_set_add(&whole->twins->initialising, process);
        return;
    }
    whole->twins->initialising.bits[process / 64] &= ~(1ull << process % 64);
    run_twins_keep_first(whole, process);
    for (uint32_t i = 0; whole->scenario->twin_count > 0 && i < whole->scenario->line_count; i++) {
        const struct scn_line *line = &whole->scenario->lines[i];
        const uint32_t twin = line->kind == SCN_TWIN ? run_twin_of_line(whole, line) : SIM_NONE;

        if (sim_original(run->sim, twin) == process && !sim_is_up(run->sim, twin) &&
            (line->time_us == 0 || run_time_us(whole, line->time_us) <= sim_now(run->sim))) {
            run_disk_forget(whole, twin);
            run_twin_is_born(whole, twin);
            sim_start(run->sim, twin);
        }
    }
}

void run_twins_start(struct run *run)
{
    for (uint32_t i = 0; run->scenario->twin_count > 0 && i < run->scenario->line_count; i++) {
        if (run->scenario->lines[i].kind == SCN_TWIN && run->scenario->lines[i].time_us == 0) {
            start_twin(run->sim, run, i);
        }
    }
    if (run->scenario->twin_count > 0 && run->twins->add_program != NULL) {
        sim_add_tap(run->sim, 1u << SIM_AT_RECEIVE, hear, run);
    }
}

void run_twins_schedule(struct run *run)
{
    for (uint32_t i = 0; run->scenario->twin_count > 0 && i < run->scenario->line_count; i++) {
        const struct scn_line *line = &run->scenario->lines[i];

        if (line->kind == SCN_TWIN && line->time_us > 0) {
            sim_schedule(run->sim, run_time_us(run, line->time_us), start_twin, run, i);
        }
    }
}

/* ---- what the guest sees ---- */

void run_twins_hide(struct run *run, const struct scn_roles *roles, struct guest_set *set)
{
    if (run->scenario->twin_count == 0) {
        return;
    }
    for (uint32_t p = sim_count(run->sim); p < GUEST_PROCESS_MAX; p++) {
        set->bits[p / 64] &= ~(1ull << p % 64);
    }
    for (uint32_t i = 0; i < roles->count; i++) {
        if (roles->at[i].kind == SCN_ROLE_NAME &&
            run->scenario->names[roles->at[i].index].kind == SCN_NAME_TWIN) {
            guest_warn(run->guest_run, "twin-ignored",
                       span_text("a twin is left out of a parameter of the protocol, because the "
                                 "protocol cannot tell it from its original"));
        }
    }
}

bool run_twins_lack_states(const struct run *run, uint32_t process)
{
    return !knows_twins(run) && sim_is_twin(run->sim, process);
}

/* The guest cannot describe the trace events of a twin, so they are shown by its tables. */
static void tell_trace(struct run *run, const struct sim_event *event)
{
    const struct guest *guest = run->scenario->guest;
    const struct effect *effect = event->effect;
    const uint64_t numbers[] = {effect->a, effect->b, effect->c};
    char buffer[200];
    struct text text;

    for (uint32_t i = 0; i < guest->trace_event_count; i++) {
        const struct guest_trace_event *kind = &guest->trace_events[i];
        const char *names[] = {kind->a, kind->b, kind->c};

        if (kind->kind != effect->id) {
            continue;
        }
        text_init(&text, buffer, sizeof(buffer));
        text_str(&text, kind->name);
        for (uint32_t k = 0; k < 3; k++) {
            if (names[k] != NULL && names[k][0] != 0) {
                text_format(&text, " %s=", names[k]);
                text_i64(&text, (int64_t)numbers[k]);
            }
        }
        guest_say(run->guest_run, GUEST_SAY_DETAIL, event->process, span_make(text.at, text.len));
    }
}

const struct sim_event *run_twins_mask(struct run *run, const struct sim_event *event,
                                       struct sim_event *buffer)
{
    if (run->scenario->twin_count == 0 || (knows_twins(run) && event->peer == SIM_NONE)) {
        return event;
    }
    if (!sim_is_twin(run->sim, event->process)) {
        /* The guest has already seen this datagram leave for the original. */
        bool copy =
            event->at == SIM_AT_SEND && event->port == 0 && sim_is_twin(run->sim, event->peer);

        return copy ? NULL : run_twins_as_original(run, event, buffer);
    }
    if (event->at == SIM_AT_TRACE && run->guest_run->telling) {
        tell_trace(run, event);
    }
    return event->at == SIM_AT_ANSWER ? run_twins_as_original(run, event, buffer) : NULL;
}

static uint32_t stand_in(struct run *run, uint32_t process)
{
    if (knows_twins(run) || !sim_is_twin(run->sim, process)) {
        return process;
    }
    sim_stand_in(run->sim, process);
    return sim_original(run->sim, process);
}

enum err run_twins_call(struct run *run, const struct guest_verb *verb, struct guest_call call)
{
    enum err err;

    call.process = stand_in(run, call.process);
    err = verb->run(layers_guest_run_of(&run->layers, LAYER_VERBS,
                                        (uint32_t)(verb - run->scenario->guest->verbs)),
                    &call);
    sim_stand_in(run->sim, SIM_NONE);
    return err;
}

void run_look(struct run *run, uint32_t process, struct guest_look *look)
{
    run->scenario->guest->look(run->guest_run, stand_in(run, process), look);
    sim_stand_in(run->sim, SIM_NONE);
}

void run_words(struct run *run, const struct sim_event *event, struct text *text)
{
    struct sim_event buffer;

    run->scenario->guest->words(run->guest_run, run_twins_as_original(run, event, &buffer), text);
}
