/* runner_world.c - builds a world from a scenario: processes, set-up lines, taps. */
#include "sim/runner/play/play_in.h"

#include "base/ensure.h"
#include "sim/runner/byzantine/runner_byz.h"
#include "sim/runner/byzantine/runner_claim.h"
#include "sim/runner/byzantine/runner_flood.h"
#include "sim/runner/byzantine/runner_reliable.h"
#include "sim/runner/byzantine/runner_round.h"
#include "sim/runner/byzantine/runner_twin.h"
#include "sim/runner/evidence/runner_inspect.h"
#include "sim/runner/evidence/runner_obligations.h"
#include "sim/runner/evidence/runner_warn.h"
#include "sim/runner/faults/runner_link.h"
#include "sim/runner/lines/runner_chain.h"
#include "sim/runner/lines/runner_fuzz.h"
#include "sim/runner/lines/runner_values.h"
#include "sim/runner/play/runner_tap.h"
#include "sim/runner/runner_hooks.h"
#include "sim/runner/runner_role.h"
#include "sim/scenario/date.h"
#include "sim/world/faults.h"
#include "sim/world/file_system.h"
#include "sim/world/misuse.h"
#include "sim/world/program.h"
#include "sim/world/twin.h"

/* Without memory=, processes are told a small size, so that little data fills their buffers. */
#define TOLD_MEMORY_MIB 16u
#define OWN_MEMORY_MIB  256u

static uint64_t told_memory_bytes(const struct scenario *scenario)
{
    const uint64_t given_mib = (uint64_t)scenario->common_args[SCN_CLUSTER_MEMORY].number;

    return (given_mib == 0 ? TOLD_MEMORY_MIB : given_mib) << 20;
}

static bool open_world(struct run *run)
{
    const struct run_options *options = &run->options;
    struct sim_options sim_options = {
        .seed = options->seed,
        .process_bytes = told_memory_bytes(run->scenario),
        .fill = options->fill,
        .elsewhere = options->elsewhere,
        .journal = options->journal,
        .outside = options->outside,
        .trace = options->trace,
        .trace_line = options->trace_line,
        .trace_context = options->context,
    };

    uint32_t count = run->scenario->server_count + run->scenario->twin_count;

    run->operator_process = SIM_NONE;
    run->sim = sim_open(&sim_options);
    if (run->sim == NULL) {
        return run_defect(run, "out of memory while creating the simulated world", "");
    }
    for (uint32_t i = 0; i < run->scenario->name_count; i++) {
        count += run->scenario->names[i].kind == SCN_NAME_CLIENT ? 1 : 0;
    }
    if (run->scenario->common_args[SCN_CLUSTER_MEMORY].number == 0) {
        sim_own_memory_limit(run->sim, (uint64_t)OWN_MEMORY_MIB << 20, GUEST_PROCESS_MAX);
    }
    sim_expect(run->sim, count);
    return true;
}

/* Before `build`, since a guest may pass the rates on to its processes. */
static bool set_up_buggify(struct run *run, struct guest_run *guest_run)
{
    const struct guest *guest = run->scenario->guest;
    uint32_t *rates_ppm = run_get(run, (guest->buggify_site_count + 1) * sizeof(*rates_ppm));

    if (rates_ppm == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < guest->buggify_site_count; i++) {
        rates_ppm[i] = scenario_buggify_ppm(run->scenario, i);
    }
    guest_run->buggify_ppm = rates_ppm;
    sim_set_buggify(run->sim, guest->buggify_sites, rates_ppm, guest->buggify_site_count);
    return true;
}

static bool set_up_guest_run(struct run *run)
{
    const struct scenario *scenario = run->scenario;
    const struct guest *guest = scenario->guest;
    const struct run_where nowhere = {.self = SIM_NONE, .peer = SIM_NONE};
    struct guest_run guest_run;

    run_inspect_make(run);
    run->options_given = run_get(run, (guest->option_count + 1) * sizeof(*run->options_given));
    guest_run = (struct guest_run){
        .sim = run->sim,
        .mem = &run->bump.mem,
        .seed = run->options.seed,
        .process_bytes = told_memory_bytes(scenario),
        .telling = run->options.tell != NULL || run->options.record || run->options.viewer != NULL,
        .recording = run->options.history != NULL || run_is_inspected(run),
        .guest = guest,
        .elsewhere = run->options.elsewhere,
        .options = run->options_given,
        .reached = guest->probe_count == 0
                       ? NULL
                       : run_get(run, guest->probe_count * sizeof(*run->guest_run->reached)),
    };
    if (run->failed) {
        return false;
    }
    run_values(run, guest->options, guest->option_count, scenario->cluster_args, &nowhere,
               run->options_given);
    run->failed = !set_up_buggify(run, &guest_run) || !layers_open(&run->layers, run, &guest_run);
    for (uint32_t i = 0; !run->failed && i < run->layers.count; i++) {
        const struct run_hooks *hooks = run->layers.at[i].layer.hooks;

        ENSURE(hooks == NULL || run->hooks == NULL);
        run->hooks = hooks == NULL ? run->hooks : hooks;
    }
    return !run->failed;
}

/* The clients and the twins are already added. */
static bool set_up_processes(struct run *run)
{
    uint32_t count = sim_count(run->sim) + run->scenario->twin_count;

    ENSURE(count <= GUEST_PROCESS_MAX);
    run->process_count = count;
    run->processes = run_get(run, (count + 1) * sizeof(*run->processes));
    if (run->failed) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct text text;

        text_init(&text, run->processes[i].name, sizeof(run->processes[i].name));
        text_str(&text, sim_name(run->sim, i));
        run->processes[i].client = i >= run->server_count && !sim_is_twin(run->sim, i);
        run->processes[i].down = true;
    }
    return true;
}

static bool build_servers(struct run *run)
{
    char buffer[160] = "";
    struct text why;
    enum err err;

    text_init(&why, buffer, sizeof(buffer));
    run->acting = run->scenario->cluster == NULL ? 0 : run->scenario->cluster->number;
    err = run->scenario->guest->build(run->guest_run, &why);
    run->acting = 0;
    if (err == ERR_OK && sim_count(run->sim) > GUEST_PROCESS_MAX) {
        text_str(&why, "a run has at most 256 servers and clients together");
        err = ERR_RANGE;
    }
    if (err == ERR_OK) {
        run->server_count = sim_count(run->sim);
        err = run_claim_read_power(run, &why) ? ERR_OK : ERR_RANGE;
    }
    if (err != ERR_OK) {
        run->refused = err == ERR_MEMORY ? NULL : run->scenario->cluster;
        return run_defect(run, "the cluster cannot be built", buffer);
    }
    return run->server_count == run->scenario->server_count ||
           run_defect(
               run, "the guest built a different number of servers than the cluster line specifies",
               "");
}

static bool build_clients(struct run *run)
{
    const struct scenario *scenario = run->scenario;
    const struct guest *guest = scenario->guest;
    const struct run_where nowhere = {.self = SIM_NONE, .peer = SIM_NONE};
    const struct scn_arg no_args[GUEST_PARAM_MAX] = {0}; /* for a client from a set-up line */
    struct guest_value values[GUEST_PARAM_MAX];

    run->client_process = run_get(run, (scenario->name_count + 1) * sizeof(*run->client_process));
    ENSURE(guest->client_option_count <= GUEST_PARAM_MAX);
    for (uint32_t i = 0; !run->failed && i < scenario->name_count; i++) {
        const struct scn_line *line;
        char name[32];
        char buffer[160] = "";
        struct text text;
        struct text why;
        enum err err;

        if (scenario->names[i].kind != SCN_NAME_CLIENT) {
            continue;
        }
        line = &scenario->lines[scenario->names[i].line - 1];
        text_init(&text, name, sizeof(name));
        text_span(&text, scenario->names[i].text);
        text_init(&why, buffer, sizeof(buffer));
        run_values(run, guest->client_options, guest->client_option_count,
                   line->kind == SCN_CLIENT ? line->args : no_args, &nowhere, values);
        run->client_process[run->client_count++] = sim_count(run->sim);
        err = guest->add_client(run->guest_run, name, values, &why);
        if (err != ERR_OK) {
            run->refused = err == ERR_MEMORY ? NULL : line;
            return run_defect(run, name, buffer);
        }
        sim_send_from(run->sim, run->client_process[run->client_count - 1], true);
    }
    return !run->failed && (run->hooks == NULL || run->hooks->add_operator(run));
}

/* ---- set-up lines ---- */

static void set_up_rate(const struct scn_arg *arg, uint32_t *number)
{
    *number = arg->given ? (uint32_t)arg->number : *number;
}

static void set_up_link_args(const struct scn_arg *args, struct sim_link *link)
{
    if (args[SCN_LINK_DELAY].given) {
        link->delay_min_us = (uint32_t)args[SCN_LINK_DELAY].number;
        link->delay_max_us = (uint32_t)args[SCN_LINK_DELAY].number_high;
    }
    set_up_rate(&args[SCN_LINK_LOSE], &link->lose_ppm);
    set_up_rate(&args[SCN_LINK_DUP], &link->double_ppm);
    set_up_rate(&args[SCN_LINK_REORDER], &link->reorder_ppm);
    set_up_rate(&args[SCN_LINK_CHOP], &link->chop_ppm);
    set_up_rate(&args[SCN_LINK_RESET], &link->reset_ppm);
    set_up_rate(&args[SCN_LINK_RETRANSMIT], &link->retransmit_us);
    set_up_rate(&args[SCN_LINK_LATE], &link->late_ppm);
    set_up_rate(&args[SCN_LINK_NARROW], &link->kib_s);
}

static void set_up_link(struct run *run, const struct scn_line *line)
{
    const struct run_where nowhere = {.self = SIM_NONE, .peer = SIM_NONE};
    const struct scn_arg *args = line->args;
    struct guest_set named = {0};
    struct guest_set from;
    struct guest_set to;

    run_resolve(run, &line->from, &nowhere, &named, &from);
    run_resolve(run, &line->to, &nowhere, &named, &to);
    if (line->from.count > 0 && (guest_set_count(&from) == 0 || guest_set_count(&to) == 0)) {
        run_noop(run, line, RUN_NOOP_NO_ROLE_YET);
    }
    run_link_warn_rate(run, line, SCN_DROP, &args[SCN_LINK_LOSE]);
    run_link_warn_rate(run, line, SCN_DUP, &args[SCN_LINK_DUP]);
    run_link_warn_rate(run, line, SCN_REORDER, &args[SCN_LINK_REORDER]);
    run_link_warn_rate(run, line, SCN_CHOP, &args[SCN_LINK_CHOP]);
    run_link_warn_rate(run, line, SCN_RESET, &args[SCN_LINK_RESET]);
    run_link_warn_rate(run, line, SCN_LATE, &args[SCN_LINK_LATE]);
    for (uint32_t a = 0; a < run->process_count; a++) {
        for (uint32_t b = 0; b < run->process_count; b++) {
            bool there = guest_set_has(&from, a) && guest_set_has(&to, b);
            bool back =
                line->link == SCN_LINK_BOTH && guest_set_has(&from, b) && guest_set_has(&to, a);
            struct sim_link link;

            if (a == b || !(line->from.count == 0 || there || back)) {
                continue;
            }
            sim_get_link(run->sim, a, b, &link);
            set_up_link_args(args, &link);
            sim_set_link(run->sim, a, b, &link);
        }
    }
}

static void set_up_disk(struct run *run, const struct scn_line *line, uint32_t process)
{
    const struct scn_arg *args = line->args;
    struct sim_disk disk;

    sim_get_disk(run->sim, process, &disk);
    if (args[SCN_DISK_SYNC].given) {
        disk.sync_min_us = (uint32_t)args[SCN_DISK_SYNC].number;
        disk.sync_max_us = (uint32_t)args[SCN_DISK_SYNC].number_high;
    }
    disk.read_us = args[SCN_DISK_READ].given ? (uint32_t)args[SCN_DISK_READ].number : disk.read_us;
    disk.keep_ppm =
        args[SCN_DISK_KEEP].given ? (uint32_t)args[SCN_DISK_KEEP].number : disk.keep_ppm;
    disk.tear_ppm =
        args[SCN_DISK_TEAR].given ? (uint32_t)args[SCN_DISK_TEAR].number : disk.tear_ppm;
    if (args[SCN_DISK_DEVICES].given) {
        disk.separate = args[SCN_DISK_DEVICES].number == 1;
    }
    sim_set_disk(run->sim, process, &disk);
}

/* Without a role, the rules are for clients too, unlike the other settings. */
static void set_up_rules(struct run *run, const struct scn_line *line, const struct guest_set *set)
{
    for (uint32_t p = 0; p < run->process_count; p++) {
        if (line->from.count == 0 || guest_set_has(set, p)) {
            sim_disk_set_file_system(run->sim, p,
                                     (enum sim_file_system)line->args[SCN_DISK_RULES].number);
        }
    }
}

static void set_up_process(struct run *run, const struct scn_line *line, uint32_t process)
{
    const struct scn_arg *args = line->args;
    enum err err;

    switch (line->kind) {
    case SCN_DISK:
        set_up_disk(run, line, process);
        return;
    case SCN_CLOCK:
        if (args[SCN_CLOCK_OFFSET].given) {
            run->processes[process].clock.offset_ms = args[SCN_CLOCK_OFFSET].number / 1000;
        }
        if (args[SCN_CLOCK_RATE].given) {
            run->processes[process].clock.rate_ppm = (int32_t)args[SCN_CLOCK_RATE].number;
        }
        sim_set_clock(run->sim, process, &run->processes[process].clock);
        return;
    case SCN_FILE:
        err = sim_file_put(run->sim, process, (enum file_dir)args[SCN_FILE_DIR].number,
                           args[SCN_FILE_NAME].text, args[SCN_FILE_BYTES].text);
        if (err != ERR_OK) {
            run_noop_error(run, line, err);
        }
        return;
    default:
        UNREACHABLE();
    }
}

static void set_up_line(struct run *run, const struct scn_line *line)
{
    const struct run_where nowhere = {.self = SIM_NONE, .peer = SIM_NONE};
    struct guest_value values[GUEST_PARAM_MAX];
    struct guest_call call = {.process = SIM_NONE, .values = values};
    struct guest_set set;
    enum err err;

    if (line->kind == SCN_LINK) {
        set_up_link(run, line);
        return;
    }
    if (line->kind == SCN_SETUP) {
        ENSURE(line->setup->param_count <= GUEST_PARAM_MAX);
        run_values(run, line->setup->params, line->setup->param_count, line->args, &nowhere,
                   values);
        err = line->setup->run(
            layers_guest_run_of(&run->layers, LAYER_SETUPS,
                                (uint32_t)(line->setup - run->scenario->guest->setups)),
            &call);
        if (err != ERR_OK) {
            run_noop_error(run, line, err);
        }
        return;
    }
    if (line->from.count == 0) {
        guest_servers(run->guest_run, &set);
        run_twins_add_to(run, &set);
    } else {
        run_resolve(run, &line->from, &nowhere, NULL, &set);
    }
    if (guest_set_count(&set) == 0) {
        run_noop(run, line, RUN_NOOP_NO_ROLE_YET);
    }
    for (uint32_t p = guest_set_next(&set, 0); p != SIM_NONE; p = guest_set_next(&set, p + 1)) {
        set_up_process(run, line, p);
    }
    if (line->kind == SCN_DISK && line->args[SCN_DISK_RULES].given) {
        set_up_rules(run, line, &set);
    }
}

static bool set_up_lines(struct run *run)
{
    const struct scenario *scenario = run->scenario;

    run->bound = run_get(run, (scenario->name_count + 1) * sizeof(*run->bound));
    run->bound_op = run_get(run, (scenario->name_count + 1) * sizeof(struct guest_op *));
    if (run->failed) {
        return false;
    }
    for (uint32_t i = 0; i < scenario->name_count; i++) {
        run->bound[i] = SIM_NONE;
    }
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        if (line->kind >= SCN_SETUP && line->kind <= SCN_FILE) {
            if (line->lost) {
                run_noop(run, line, RUN_NOOP_UNDEFINED);
            } else {
                set_up_line(run, line);
            }
        }
    }
    return !run->failed;
}

/* Trace lines use the names of trace events from scenario files. A guest may have a table of its
 * own. */
static bool set_up_trace_events(struct run *run)
{
    const struct guest *guest = run->scenario->guest;
    struct sim_trace_event *trace_events;

    if (run->options.trace == SIM_TRACE_NONE) {
        return true;
    }
    trace_events = run_get(run, (guest->trace_event_count + 1) * sizeof(*trace_events));
    if (trace_events == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < guest->trace_event_count; i++) {
        const struct guest_trace_event *trace = &guest->trace_events[i];

        trace_events[i] = (struct sim_trace_event){.kind = trace->kind,
                                                   .word = trace->name,
                                                   .a = trace->a,
                                                   .b = trace->b,
                                                   .c = trace->c,
                                                   .bytes = trace->bytes};
    }
    sim_set_trace_events(run->sim, trace_events, guest->trace_event_count);
    return true;
}

bool run_set_up(struct run *run)
{
    const struct scn_arg *date = &run->scenario->common_args[SCN_CLUSTER_DATE];

    run_obligations_make(run);
    if (!open_world(run) || !set_up_guest_run(run) || !set_up_trace_events(run) ||
        !build_servers(run) || !build_clients(run) || !run_twins_build(run) ||
        !set_up_processes(run) || !set_up_lines(run)) {
        if (run->defect[0] == 0) {
            run_defect(run, "out of memory", "");
        }
        return false;
    }
    if (date->given) {
        sim_set_date(run->sim, date_read(date->text));
    }
    run_fuzz_set_up(run);
    run_byz_set_up(run);
    run_chains_make(run);
    for (uint32_t p = 0; p < run->process_count; p++) {
        run->has_program = run->has_program || sim_is_program(run->sim, p);
    }
    if (run->has_program) {
        ENSURE(run->hooks != NULL);
        run->hooks->set_up(run);
    }
    if (run->failed) {
        return run_defect(run, "out of memory", "");
    }
    /* Its taps must see each event before other taps act on it. */
    if (run->options.viewer != NULL) {
        run->options.viewer->open(run->options.viewer->context, run);
    }
    run_tap_add(run);
    run_obligations_begin(run);
    run_rounds_set_up(run);
    run_floods_set_up(run);
    run_reliable_set_up(run);
    if (run->scenario->guest->begin != NULL) {
        run->scenario->guest->begin(run->guest_run);
    }
    return true;
}

bool run_builds(struct run *run, struct scn_problem *problem)
{
    const struct run_options options = {.seed = 0};
    bool good;

    run_reset(run, &options);
    good = open_world(run) && set_up_guest_run(run) && build_servers(run) && build_clients(run) &&
           run_twins_build(run);
    if (run->sim != NULL) {
        sim_close(run->sim);
        run->sim = NULL;
    }
    if (good || run->refused == NULL) {
        return true;
    }
    *problem = (struct scn_problem){.line = run->refused->number, .column = 1};
    memcpy(problem->text, run->defect, sizeof(run->defect));
    return false;
}
