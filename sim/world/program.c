#include "sim/world/program.h"

#include "sim/world/world.h"

static void program_step(void *self, const struct input *in, struct fx *fx)
{
    struct sim_program *program = self;

    program->step(program, in, fx);
}

static const struct process_ops program_ops = {.name = "program", .step = program_step};

uint32_t sim_add_program(struct sim *sim, const char *name, struct sim_program *program,
                         struct span config)
{
    uint32_t process = sim_add(sim, name, &program_ops, config);
    struct sim_process *p = sim->processes[process];

    p->ops = &program_ops; /* it needs no isolation */
    p->program = program;
    p->sends_elsewhere = true;
    ring_init(&p->remnants, sim->mem, sizeof(struct sim_tcp_remnant));
    return process;
}

bool sim_is_program(const struct sim *sim, uint32_t process)
{
    return process < sim->process_count && sim->processes[process]->program != NULL;
}

const struct sim_program *sim_get_program(const struct sim *sim, uint32_t process)
{
    return process < sim->process_count ? sim->processes[process]->program : NULL;
}

void sim_note_for(struct sim *sim, uint32_t process, const struct effect *trace)
{
    struct sim_process *p = sim->processes[process];

    if (!p->up || sim->found) {
        return;
    }
    if (sim_traces(sim, SIM_TRACE_ROLES)) {
        sim_trace_effect(sim, p, trace);
    }
    (void)sim_allow(sim, p, SIM_AT_TRACE, trace);
}

bool sim_has_just_resumed(const struct sim *sim, uint32_t process)
{
    return sim->now_us > 0 && sim->processes[process]->program->resumed_us == sim->now_us;
}

bool sim_is_connected(struct sim *sim, uint32_t process, uint32_t conn)
{
    struct sim_conn *found;
    uint32_t side;
    const struct sim_end *end = sim_end_find(sim, sim->processes[process], conn, &found, &side);

    return end != NULL && !end->tcp.ended;
}

bool sim_is_listening(const struct sim *sim, uint32_t process, uint32_t port)
{
    const struct sim_process *p = sim->processes[process];

    for (uint32_t i = 0; i < p->listener_count; i++) {
        if (p->listeners[i].port == port) {
            return true;
        }
    }
    return false;
}

uint32_t sim_program_port(const struct sim *sim, uint32_t process, uint32_t nth)
{
    const struct sim_process *p = sim->processes[process];

    return p->program != NULL && nth < p->listener_count ? p->listeners[nth].port : 0;
}
